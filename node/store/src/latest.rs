//! An in-memory index from each entity to the position of its newest record.
//!
//! Entity ids are hashes, and small random keys are the engine's worst case: it reads and writes a
//! page for each. Lookups therefore use memory, at about 65 bytes per entity, and the ids are
//! stored on disk in arrival order, in rows of [`ROW`] positions.
//!
//! Invariant: the in-memory index matches the stored rows whenever a reader can see it.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::id::EntityId;
use dela_protocol::record::Position;

use crate::tables;
use crate::tables::{TableError, Writes};

/// The number of positions in a row. A full row is one kilobyte, and is rewritten whenever one of
/// its positions changes.
const ROW: u64 = 64;

/// The table, keyed by entity, that held this index in format 1.
const FORMAT_1_TABLE: &str = "entities";

/// An offset within the row, followed by an entity id.
type Cell = [u8; 1 + EntityId::BYTES];

/// An entity id and an agency number. The id is split into integers, which sort in the same order
/// as its bytes and compare faster.
type Key = (u64, u64, u32);

/// The cells of the rows that a commit changes, by row key.
type EditedRows = BTreeMap<[u8; 16], BTreeSet<Cell>>;

/// The position of the newest record, by entity and agency number.
#[derive(Debug, Default)]
pub(crate) struct LatestPositions(BTreeMap<Key, Position>);

/// The new positions of one agency's changed entities. `None` means that no record is left.
pub(crate) type PositionUpdates = BTreeMap<EntityId, Option<Position>>;

impl LatestPositions {
    /// Builds the index from the stored rows.
    pub(crate) fn read(rows: &sled::Tree) -> Result<Self, TableError> {
        let mut entries = Vec::new();
        for entry in rows {
            let (key, value) = entry?;
            let agency_number = tables::agency_number_in_key(&key)?;
            let row_start = tables::position_in_key(&key)?;
            for [offset, entity @ ..] in decode_row(&value)? {
                let seq = row_start.seq.saturating_add(u64::from(*offset));
                let entity_key = index_key(&EntityId::from_bytes(*entity), agency_number);
                entries.push((entity_key, Position { seq, ..row_start }));
            }
        }

        entries.sort_unstable();
        Ok(Self(entries.into_iter().collect()))
    }

    /// Returns the position of an agency's newest record about an entity.
    pub(crate) fn position(&self, agency_number: u32, entity: &EntityId) -> Option<Position> {
        self.0.get(&index_key(entity, agency_number)).copied()
    }

    /// Iterates over the entities from `first` on, each with an agency number and a position.
    pub(crate) fn iter_from(
        &self,
        first: EntityId,
    ) -> impl Iterator<Item = (EntityId, u32, Position)> {
        self.0.range(index_key(&first, 0)..).map(|((high, low, agency_number), position)| {
            let entity = u128::from(*high) << 64 | u128::from(*low);
            (EntityId::from_bytes(entity.to_be_bytes()), *agency_number, *position)
        })
    }

    /// Computes the row writes that `updates` require.
    pub(crate) fn row_writes(
        &self,
        agency_number: u32,
        updates: &PositionUpdates,
        rows: &sled::Tree,
    ) -> Result<Writes, TableError> {
        let mut edited_rows = EditedRows::new();
        for (entity, new_position) in updates {
            if let Some(old_position) = self.position(agency_number, entity) {
                let (key, cell) = row_key_and_cell(agency_number, old_position, entity);
                row_to_edit(&mut edited_rows, key, rows)?.remove(&cell);
            }
            if let Some(new_position) = *new_position {
                let (key, cell) = row_key_and_cell(agency_number, new_position, entity);
                row_to_edit(&mut edited_rows, key, rows)?.insert(cell);
            }
        }

        Ok(edited_rows.into_iter().map(|(key, row)| (key, encode_unless_empty(row))).collect())
    }

    /// Applies `updates` to the index, after their rows have been written.
    pub(crate) fn apply(&mut self, agency_number: u32, updates: &PositionUpdates) {
        for (entity, position) in updates {
            match position {
                Some(position) => self.0.insert(index_key(entity, agency_number), *position),
                None => self.0.remove(&index_key(entity, agency_number)),
            };
        }
    }
}

/// Migrates the entity table of format 1 to rows, if it exists. The table is dropped only after the
/// rows are flushed, so an interrupted migration is repeated.
pub(crate) fn migrate_format_1(db: &sled::Db, rows: &sled::Tree) -> Result<(), TableError> {
    if !db.tree_names().iter().any(|name| name == FORMAT_1_TABLE.as_bytes()) {
        return Ok(());
    }

    let mut migrated_rows: BTreeMap<[u8; 16], Vec<u8>> = BTreeMap::new();
    for entry in &db.open_tree(FORMAT_1_TABLE)? {
        let (key, value) = entry?;
        let (entity, agency_number) = tables::decode_entity_key(&key)?;
        let (key, cell) =
            row_key_and_cell(agency_number, tables::decode_position(&value)?, &entity);
        migrated_rows.entry(key).or_default().extend(cell);
    }

    for (key, row) in migrated_rows {
        rows.insert(key, row)?;
    }

    // The old table goes only once the rows are flushed, so an interrupted migration is repeated.
    db.flush()?;
    db.drop_tree(FORMAT_1_TABLE)?;
    db.flush()?;
    Ok(())
}

fn index_key(entity: &EntityId, agency_number: u32) -> Key {
    let half = |bytes: Option<&[u8; 8]>| bytes.copied().map_or(0, u64::from_be_bytes);
    (half(entity.as_bytes().first_chunk()), half(entity.as_bytes().last_chunk()), agency_number)
}

/// Returns the key of the row that covers `position`, and the entity's cell in it.
fn row_key_and_cell(agency_number: u32, position: Position, entity: &EntityId) -> ([u8; 16], Cell) {
    let offset = (position.seq % ROW) as u8;
    let mut cell = [offset; size_of::<Cell>()];
    cell[1..].copy_from_slice(entity.as_bytes());
    let row_start = Position { seq: position.seq - u64::from(offset), ..position };
    (tables::record_key(agency_number, row_start), cell)
}

/// Returns a row of `edited_rows`, which is read from the table when it is first needed.
fn row_to_edit<'a>(
    edited_rows: &'a mut EditedRows,
    key: [u8; 16],
    table: &sled::Tree,
) -> Result<&'a mut BTreeSet<Cell>, TableError> {
    match edited_rows.entry(key) {
        Entry::Occupied(row) => Ok(row.into_mut()),
        Entry::Vacant(row) => {
            let stored = table.get(key)?.unwrap_or_default();
            Ok(row.insert(decode_row(&stored)?.iter().copied().collect()))
        }
    }
}

fn encode_unless_empty(row: BTreeSet<Cell>) -> Option<Vec<u8>> {
    (!row.is_empty()).then(|| row.into_iter().flatten().collect())
}

fn decode_row(row: &[u8]) -> Result<&[Cell], TableError> {
    match row.as_chunks() {
        (cells, []) => Ok(cells),
        _ => Err(tables::damaged("a row of entities is invalid")),
    }
}
