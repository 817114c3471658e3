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
            let number = tables::key_number(&key)?;
            let first = tables::key_position(&key)?;
            for [offset, entity @ ..] in cells(&value)? {
                let seq = first.seq.saturating_add(u64::from(*offset));
                let entity_key = key_of(&EntityId::from_bytes(*entity), number);
                entries.push((entity_key, Position { seq, ..first }));
            }
        }

        entries.sort_unstable();
        Ok(Self(entries.into_iter().collect()))
    }

    /// Returns the position of an agency's newest record about an entity.
    pub(crate) fn position(&self, number: u32, entity: &EntityId) -> Option<Position> {
        self.0.get(&key_of(entity, number)).copied()
    }

    /// Iterates over the entities from `first` on, each with an agency number and a position.
    pub(crate) fn onwards(
        &self,
        first: EntityId,
    ) -> impl Iterator<Item = (EntityId, u32, Position)> {
        self.0.range(key_of(&first, 0)..).map(|((high, low, number), position)| {
            let entity = u128::from(*high) << 64 | u128::from(*low);
            (EntityId::from_bytes(entity.to_be_bytes()), *number, *position)
        })
    }

    /// Computes the row writes that `moves` require.
    pub(crate) fn rows_after(
        &self,
        number: u32,
        moves: &PositionUpdates,
        rows: &sled::Tree,
    ) -> Result<Writes, TableError> {
        let mut changed: BTreeMap<[u8; 16], BTreeSet<Cell>> = BTreeMap::new();
        for (entity, new_position) in moves {
            let old_position = self.position(number, entity);
            // An entity's cell is removed at its old position and inserted at its new one.
            for (position, is_insertion) in [(old_position, false), (*new_position, true)] {
                let Some(position) = position else { continue };
                let (key, cell) = cell(number, position, entity);
                let row = match changed.entry(key) {
                    Entry::Occupied(row) => row.into_mut(),
                    Entry::Vacant(row) => {
                        let stored = rows.get(key)?.unwrap_or_default();
                        row.insert(cells(&stored)?.iter().copied().collect())
                    }
                };
                if is_insertion {
                    row.insert(cell);
                } else {
                    row.remove(&cell);
                }
            }
        }

        let encode_unless_empty =
            |row: BTreeSet<Cell>| (!row.is_empty()).then(|| row.into_iter().flatten().collect());
        Ok(changed.into_iter().map(|(key, row)| (key, encode_unless_empty(row))).collect())
    }

    /// Applies `moves` to the index, after their rows have been written.
    pub(crate) fn apply(&mut self, number: u32, moves: &PositionUpdates) {
        for (entity, to) in moves {
            match to {
                Some(to) => self.0.insert(key_of(entity, number), *to),
                None => self.0.remove(&key_of(entity, number)),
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
        let (entity, number) = tables::key_entity(&key)?;
        let (key, cell) = cell(number, tables::read_position(&value)?, &entity);
        migrated_rows.entry(key).or_default().extend(cell);
    }

    for (key, row) in migrated_rows {
        rows.insert(key, row)?;
    }
    db.flush()?;
    db.drop_tree(FORMAT_1_TABLE)?;
    db.flush()?;
    Ok(())
}

fn key_of(entity: &EntityId, number: u32) -> Key {
    let half = |bytes: Option<&[u8; 8]>| bytes.copied().map_or(0, u64::from_be_bytes);
    (half(entity.as_bytes().first_chunk()), half(entity.as_bytes().last_chunk()), number)
}

/// Returns the key of the row that covers `position`, and the entity's cell in it.
fn cell(number: u32, position: Position, entity: &EntityId) -> ([u8; 16], Cell) {
    let place = (position.seq % ROW) as u8;
    let mut cell = [place; size_of::<Cell>()];
    cell[1..].copy_from_slice(entity.as_bytes());
    let first = Position { seq: position.seq - u64::from(place), ..position };
    (tables::record_key(number, first), cell)
}

fn cells(row: &[u8]) -> Result<&[Cell], TableError> {
    match row.as_chunks() {
        (cells, []) => Ok(cells),
        _ => Err(tables::damaged("a row of entities is invalid")),
    }
}
