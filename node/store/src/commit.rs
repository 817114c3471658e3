//! Commits: each change to a catalogue is computed first and then written in one transaction.
//!
//! Invariant: the transaction's closure only writes precomputed values, so the engine can safely
//! retry it. This is sound because the store has a single writer, so nothing changes between
//! computing and writing.

use core::ops::Bound;
use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{Position, Record};
use dela_protocol::store::{Batch, Standing};
use dela_protocol::time::Timestamp;
use sled::Transactional as _;
use sled::transaction::{
    ConflictableTransactionError, TransactionError, TransactionalTree, UnabortableTransactionError,
};

use crate::bundle::{Bundle, Bundler, RecordHeader};
use crate::compression::Packer;
use crate::latest::PositionUpdates;
use crate::tables::{Commit, Directory, TableError, Tables, Trees, Writes};
use crate::versions::Version;
use crate::{tables, versions};

/// How many old change log entries one commit deletes. It adds only one, so the log shrinks to its
/// limit without slowing any commit noticeably.
const DROPPED_PER_COMMIT_MAX: usize = 8;

/// Record changes by position. `None` deletes the record.
type RecordChanges = BTreeMap<Position, Option<(Record, Standing)>>;

/// The precomputed writes of one commit.
#[derive(Debug)]
pub(crate) struct CommitPlan {
    /// The agency, if this commit assigns its number.
    pub(crate) new_agency: Option<AgencyId>,
    pub(crate) agency_number: u32,
    catalogue: Vec<u8>,
    records: RecordChanges,
    entities: PositionUpdates,
    /// `records` and `entities`, encoded for their tables.
    bundles: Writes,
    rows: Writes,
    /// The new version history of each entity, encoded. `None` deletes the history.
    versions: BTreeMap<EntityId, Option<Vec<u8>>>,
    log_entry: Option<Commit>,
    /// The number of the last change after this commit.
    pub(crate) last_change: u64,
    expired_log_keys: Vec<sled::IVec>,
    /// The records that this commit deletes.
    pub(crate) removed: Vec<Record>,
}

impl CommitPlan {
    /// Computes the writes for a batch.
    pub(crate) fn of(
        batch: &Batch,
        tables: &Tables,
        directory: &Directory,
        packer: &mut Packer,
        changes_max: u64,
    ) -> Result<Self, TableError> {
        let agency = batch.catalogue.id();
        let known_number = directory.agency_number(&agency);
        let agency_number = known_number.unwrap_or_else(|| directory.next_number());

        let mut effects = BatchEffects::default();
        effects.remove_records(tables, agency_number, &batch.remove)?;
        effects.put_records(&batch.put);
        effects.apply_verdicts(tables, agency_number, &batch.judged)?;
        let BatchEffects { records, removed, entities, logged, replaced } = effects;

        let previous_entry = tables.last_commit()?;
        let log_entry = (!logged.is_empty()).then(|| {
            let entities = logged.into_iter().collect();
            next_log_entry(previous_entry.as_ref(), agency_number, entities, batch.at)
        });
        let last_entry = log_entry.as_ref().or(previous_entry.as_ref());
        let last_change = last_entry.map_or(0, Commit::last);

        Ok(Self {
            new_agency: known_number.is_none().then_some(agency),
            agency_number,
            catalogue: batch.catalogue.encode(),
            versions: version_writes(tables, agency_number, replaced, &entities)?,
            bundles: bundle_writes(tables, agency_number, &records, packer)?,
            rows: row_writes(tables, agency_number, &entities)?,
            records,
            entities,
            log_entry,
            last_change,
            removed,
            expired_log_keys: expired_log_keys(tables, last_change.saturating_sub(changes_max))?,
        })
    }

    /// Writes the commit atomically, and updates the in-memory index and cache.
    pub(crate) fn write(&self, tables: &Tables) -> Result<(), TableError> {
        let trees = tables.trees()?;
        // The lock keeps readers from seeing an index that disagrees with the tables.
        let mut latest_positions = tables.latest_positions.write();
        self.write_transaction(&trees)?;
        latest_positions.apply(self.agency_number, &self.entities);

        let mut recent = tables.recent.lock();
        for (position, change) in &self.records {
            if let Some((record, Standing::Verified)) = change {
                recent.add(self.agency_number, record, Standing::Verified);
            } else {
                recent.evict(self.agency_number, *position);
            }
        }
        Ok(())
    }

    fn write_transaction(&self, trees: &Trees) -> Result<(), sled::Error> {
        let Trees { agencies, catalogues, records, rows, versions, changes, .. } = trees;
        let trees = (agencies, catalogues, records, rows, versions, changes);
        let written = trees.transaction(|trees| {
            let (agencies, catalogues, records, rows, versions, changes) = trees;

            let agency_number = self.agency_number.to_be_bytes();
            if let Some(agency) = &self.new_agency {
                agencies.insert(agency.as_bytes(), &agency_number)?;
            }
            catalogues.insert(&agency_number, self.catalogue.as_slice())?;

            for (key, value) in &self.bundles {
                insert_or_remove(records, key, value.as_deref())?;
            }
            for (key, value) in &self.rows {
                insert_or_remove(rows, key, value.as_deref())?;
            }
            for (entity, history) in &self.versions {
                let key = tables::entity_key(entity, self.agency_number);
                insert_or_remove(versions, &key, history.as_deref())?;
            }

            if let Some(commit) = &self.log_entry {
                changes.insert(&commit.first.to_be_bytes(), commit.encode())?;
            }
            for key in &self.expired_log_keys {
                changes.remove(key)?;
            }
            Ok::<(), ConflictableTransactionError<()>>(())
        });

        match written {
            Ok(()) | Err(TransactionError::Abort(())) => Ok(()),
            Err(TransactionError::Storage(error)) => Err(error),
        }
    }
}

/// The effects of a batch on one agency's records, before they are encoded for the tables.
#[derive(Default)]
struct BatchEffects {
    records: RecordChanges,
    /// The records that the batch deletes.
    removed: Vec<Record>,
    entities: PositionUpdates,
    /// The entities for the change log.
    logged: BTreeSet<EntityId>,
    /// The additions to each entity's version history.
    replaced: BTreeMap<EntityId, Vec<Version>>,
}

impl BatchEffects {
    fn remove_records(
        &mut self,
        tables: &Tables,
        agency_number: u32,
        positions: &[Position],
    ) -> Result<(), TableError> {
        for &position in positions {
            let Some((record, standing)) = tables.record(agency_number, position)? else {
                continue;
            };
            let entity = record.entity();

            self.records.insert(position, None);
            if standing != Standing::Quarantined {
                self.replaced.entry(entity).or_default().push(Version::of(&record));
            }

            let latest_position = tables.latest_positions.read().position(agency_number, &entity);
            if latest_position == Some(position) {
                self.entities.insert(entity, None);
                self.logged.insert(entity);
            }
            self.removed.push(record);
        }
        Ok(())
    }

    fn put_records(&mut self, records: &[(Record, Standing)]) {
        for (record, standing) in records {
            self.records.insert(record.position(), Some((record.clone(), *standing)));
            self.entities.insert(record.entity(), Some(record.position()));
            // A new record stays out of the change log until it is verified.
            if *standing == Standing::Verified {
                self.logged.insert(record.entity());
            }
        }
    }

    /// Applies the results of signature checks to records that are already stored.
    fn apply_verdicts(
        &mut self,
        tables: &Tables,
        agency_number: u32,
        verdicts: &[(Record, Standing)],
    ) -> Result<(), TableError> {
        for (record, standing) in verdicts {
            self.logged.insert(record.entity());

            // Only a quarantine is written. A valid signature is implied by the catalogue's
            // `checked` position.
            if *standing != Standing::Quarantined {
                continue;
            }
            let stored = tables.record(agency_number, record.position())?;
            let is_still_stored = stored.is_some_and(|(stored, _)| stored == *record);
            if is_still_stored {
                self.records.insert(record.position(), Some((record.clone(), *standing)));
            }
        }
        Ok(())
    }
}

/// Writes an entry, or deletes it if `value` is `None`.
fn insert_or_remove(
    table: &TransactionalTree,
    key: &[u8],
    value: Option<&[u8]>,
) -> Result<(), UnabortableTransactionError> {
    match value {
        Some(value) => table.insert(key, value)?,
        None => table.remove(key)?,
    };
    Ok(())
}

/// Computes the writes to the table that holds the index of latest positions.
fn row_writes(
    tables: &Tables,
    agency_number: u32,
    entities: &PositionUpdates,
) -> Result<Writes, TableError> {
    tables.latest_positions.read().row_writes(agency_number, entities, &tables.trees()?.rows)
}

/// Computes the writes to the `records` table. Each bundle that covers a changed position is
/// rebuilt, and records after the last bundle go into new ones.
fn bundle_writes(
    tables: &Tables,
    agency_number: u32,
    changes: &RecordChanges,
    packer: &mut Packer,
) -> Result<Writes, TableError> {
    let mut writes = Writes::new();
    let mut bundler = Bundler::new(packer);
    let to_write = |(last, value)| (tables::record_key(agency_number, last), Some(value));

    // Each round rebuilds the bundle that covers the next changed position.
    let mut pending = changes.iter().peekable();
    while let Some(&(&next_position, _)) = pending.peek() {
        let old_bundle = tables.first_bundle(agency_number, Bound::Included(next_position))?;
        let old_last = old_bundle.as_ref().map(|bundle| bundle.last);
        // Past the last stored bundle, all remaining changes belong to this round.
        let is_covered = |position: Position| old_last.is_none_or(|last| position <= last);

        let mut contents = unchanged_records(old_bundle.as_ref(), changes)?;
        while let Some((_, change)) = pending.next_if(|(position, _)| is_covered(**position)) {
            if let Some((record, standing)) = change {
                contents.push((RecordHeader::of(record, *standing), record.bytes()));
            }
        }
        contents.sort_unstable_by_key(|(header, _)| header.position);

        // A bundle's key is its last position, which may change, so the old key is removed.
        if let Some(last) = old_last {
            writes.insert(tables::record_key(agency_number, last), None);
        }
        for (header, bytes) in contents {
            writes.extend(bundler.add(header, bytes).map(to_write));
        }
        writes.extend(bundler.close().map(to_write));
    }
    Ok(writes)
}

/// Returns the header and the bytes of each record of a bundle that `changes` does not touch.
fn unchanged_records<'a>(
    bundle: Option<&'a Bundle>,
    changes: &RecordChanges,
) -> Result<Vec<(RecordHeader, &'a [u8])>, TableError> {
    let mut unchanged = Vec::new();
    for packed in bundle.into_iter().flat_map(Bundle::records) {
        if !changes.contains_key(&packed.header.position) {
            unchanged.push((packed.header, packed.bytes()?));
        }
    }
    Ok(unchanged)
}

/// Builds the change log entry that comes after `previous`.
fn next_log_entry(
    previous: Option<&Commit>,
    agency: u32,
    entities: Vec<EntityId>,
    at: Timestamp,
) -> Commit {
    Commit {
        first: previous.map_or(0, Commit::last) + 1,
        // Log times never decrease, even if the clock does, so that the changes since any given
        // time are a suffix of the log.
        at: previous.map_or(at, |previous| previous.at.max(at)),
        agency,
        entities,
    }
}

/// Appends a change to the log without changing any record, and returns its number.
pub(crate) fn append_to_log(
    tables: &Tables,
    agency: u32,
    entity: EntityId,
    at: Timestamp,
) -> Result<u64, TableError> {
    let commit = next_log_entry(tables.last_commit()?.as_ref(), agency, vec![entity], at);
    tables.trees()?.changes.insert(commit.first.to_be_bytes(), commit.encode())?;
    Ok(commit.last())
}

/// Adds the replaced records to their entities' version histories. An entity that has no record
/// left loses its history.
fn version_writes(
    tables: &Tables,
    agency_number: u32,
    replaced: BTreeMap<EntityId, Vec<Version>>,
    entities: &PositionUpdates,
) -> Result<BTreeMap<EntityId, Option<Vec<u8>>>, TableError> {
    let mut histories = BTreeMap::new();
    for (entity, mut history) in replaced {
        let has_no_record_left = entities.get(&entity) == Some(&None);
        if has_no_record_left {
            histories.insert(entity, None);
            continue;
        }

        let key = tables::entity_key(&entity, agency_number);
        if let Some(stored) = tables.trees()?.versions.get(key)? {
            history.extend(versions::decode(&stored)?);
        }
        histories.insert(entity, Some(versions::encode(history)));
    }
    Ok(histories)
}

/// Returns the keys of the oldest log entries, whose changes are all numbered `last_expired_change`
/// or lower.
fn expired_log_keys(
    tables: &Tables,
    last_expired_change: u64,
) -> Result<Vec<sled::IVec>, TableError> {
    let mut keys = Vec::new();
    if last_expired_change == 0 {
        return Ok(keys);
    }
    for entry in tables.trees()?.changes.iter().take(DROPPED_PER_COMMIT_MAX) {
        let (key, value) = entry?;
        if tables::decode_commit(&key, &value)?.last() > last_expired_change {
            break;
        }
        keys.push(key);
    }
    Ok(keys)
}
