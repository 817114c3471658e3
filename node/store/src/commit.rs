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
use sled::transaction::{ConflictableTransactionError, TransactionError};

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
type Records = BTreeMap<Position, Option<(Record, Standing)>>;

/// The precomputed writes of one commit.
#[derive(Debug)]
pub(crate) struct CommitPlan {
    /// The agency, if this commit assigns its number.
    pub(crate) new_agency: Option<AgencyId>,
    pub(crate) number: u32,
    catalogue: Vec<u8>,
    records: Records,
    entities: PositionUpdates,
    /// `records` and `entities`, encoded for their tables.
    bundles: Writes,
    rows: Writes,
    /// The new version history of each entity, encoded. `None` deletes the history.
    versions: BTreeMap<EntityId, Option<Vec<u8>>>,
    log: Option<Commit>,
    /// The number of the last change after this commit.
    pub(crate) last_change: u64,
    drop_log: Vec<sled::IVec>,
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
        let known_number = directory.number(&agency);
        let number = known_number.unwrap_or_else(|| directory.next());

        let mut records = BTreeMap::new();
        let mut removed = Vec::new();
        let mut entities = BTreeMap::new();
        // The entities for the change log. A new record is left out until it is verified.
        let mut changed = BTreeSet::new();
        let mut replaced: BTreeMap<EntityId, Vec<Version>> = BTreeMap::new();

        for position in &batch.remove {
            let stored = tables.record(number, *position)?;
            let Some((record, standing)) = stored else { continue };
            if standing != Standing::Quarantined {
                replaced.entry(record.entity()).or_default().push(Version::of(&record));
            }
            records.insert(*position, None);
            if tables.newest.read().position(number, &record.entity()) == Some(*position) {
                entities.insert(record.entity(), None);
                changed.insert(record.entity());
            }
            removed.push(record);
        }

        for (record, standing) in &batch.put {
            records.insert(record.position(), Some((record.clone(), *standing)));
            entities.insert(record.entity(), Some(record.position()));
            if *standing == Standing::Verified {
                changed.insert(record.entity());
            }
        }

        for (record, standing) in &batch.judged {
            changed.insert(record.entity());
            // Only a quarantine is written. A valid signature is implied by the catalogue's
            // `checked` position.
            if *standing == Standing::Quarantined
                && tables
                    .record(number, record.position())?
                    .is_some_and(|(stored, _)| stored == *record)
            {
                records.insert(record.position(), Some((record.clone(), *standing)));
            }
        }

        let newest = tables.last_commit()?;
        let previous_change = newest.as_ref().map_or(0, Commit::last);
        let log = (!changed.is_empty()).then(|| {
            next_log_entry(newest.as_ref(), number, changed.into_iter().collect(), batch.at)
        });
        let last_change = log.as_ref().map_or(previous_change, Commit::last);

        Ok(Self {
            new_agency: known_number.is_none().then_some(agency),
            number,
            catalogue: batch.catalogue.encode(),
            versions: versions(tables, number, replaced, &entities)?,
            bundles: bundles(tables, number, &records, packer)?,
            rows: tables.newest.read().rows_after(number, &entities, &tables.trees()?.rows)?,
            records,
            entities,
            log,
            last_change,
            removed,
            drop_log: expired_log_keys(tables, last_change.saturating_sub(changes_max))?,
        })
    }

    /// Writes the commit atomically, and updates the in-memory index and cache.
    pub(crate) fn write(&self, tables: &Tables) -> Result<(), TableError> {
        let trees = tables.trees()?;
        let mut newest = tables.newest.write();
        self.transact(&trees)?;
        newest.apply(self.number, &self.entities);

        let mut recent = tables.recent.lock();
        for (position, put) in &self.records {
            match put {
                Some((record, standing @ Standing::Verified)) => {
                    recent.add(self.number, record, *standing);
                }
                Some(_) | None => drop(recent.take(self.number, *position)),
            }
        }
        Ok(())
    }

    fn transact(&self, trees: &Trees) -> Result<(), sled::Error> {
        let Trees { agencies, catalogues, records, rows, versions, changes, .. } = trees;
        let trees = (agencies, catalogues, records, rows, versions, changes);
        let written = trees.transaction(|trees| {
            let (agencies, catalogues, records, rows, versions, changes) = trees;

            let number = self.number.to_be_bytes();
            if let Some(agency) = &self.new_agency {
                agencies.insert(agency.as_bytes(), &number)?;
            }
            catalogues.insert(&number, self.catalogue.as_slice())?;

            for (table, writes) in [(records, &self.bundles), (rows, &self.rows)] {
                for (key, value) in writes {
                    match value {
                        Some(value) => table.insert(key, value.as_slice())?,
                        None => table.remove(key)?,
                    };
                }
            }
            for (entity, value) in &self.versions {
                let key = tables::entity_key(entity, self.number);
                match value {
                    Some(value) => versions.insert(&key, value.as_slice())?,
                    None => versions.remove(&key)?,
                };
            }

            if let Some(commit) = &self.log {
                changes.insert(&commit.first.to_be_bytes(), commit.encode())?;
            }
            for key in &self.drop_log {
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

/// Computes the writes to the `records` table. Each bundle that covers a changed position is
/// rebuilt, and records after the last bundle go into new ones.
fn bundles(
    tables: &Tables,
    number: u32,
    records: &Records,
    packer: &mut Packer,
) -> Result<Writes, TableError> {
    let mut writes = Writes::new();
    let mut bundler = Bundler::new(packer);
    let to_write = |(last, value)| (tables::record_key(number, last), Some(value));

    let mut changes = records.iter().peekable();
    while let Some((first, _)) = changes.peek() {
        let stored = tables.bundle(number, Bound::Included(**first))?;
        let end = stored.as_ref().map(|bundle| bundle.last);

        let mut contents = Vec::new();
        for packed in stored.iter().flat_map(Bundle::records) {
            if !records.contains_key(&packed.header.position) {
                contents.push((packed.header, packed.bytes()?));
            }
        }
        while let Some((_, put)) = changes.next_if(|(at, _)| end.is_none_or(|end| **at <= end)) {
            if let Some((record, standing)) = put {
                contents.push((RecordHeader::of(record, *standing), record.bytes()));
            }
        }

        contents.sort_unstable_by_key(|(header, _)| header.position);
        // A bundle's key is its last position, which may change, so the old key is removed.
        if let Some(end) = end {
            writes.insert(tables::record_key(number, end), None);
        }
        for (header, bytes) in contents {
            writes.extend(bundler.add(header, bytes).map(to_write));
        }
        writes.extend(bundler.close().map(to_write));
    }
    Ok(writes)
}

/// Builds the change log entry that comes after `newest`.
fn next_log_entry(
    newest: Option<&Commit>,
    agency: u32,
    entities: Vec<EntityId>,
    at: Timestamp,
) -> Commit {
    Commit {
        first: newest.map_or(0, Commit::last) + 1,
        // Log times never decrease, even if the clock does, so that the changes since any given
        // time are a suffix of the log.
        at: newest.map_or(at, |newest| newest.at.max(at)),
        agency,
        entities,
    }
}

/// Appends a change to the log without changing any record, and returns its number.
pub(crate) fn note(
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
fn versions(
    tables: &Tables,
    number: u32,
    replaced: BTreeMap<EntityId, Vec<Version>>,
    entities: &PositionUpdates,
) -> Result<BTreeMap<EntityId, Option<Vec<u8>>>, TableError> {
    let mut histories = BTreeMap::new();
    for (entity, mut history) in replaced {
        let is_gone = entities.get(&entity).is_some_and(Option::is_none);
        let value = if is_gone {
            None
        } else {
            let key = tables::entity_key(&entity, number);
            if let Some(stored) = tables.trees()?.versions.get(key)? {
                history.extend(versions::decode(&stored)?);
            }
            Some(versions::encode(history))
        };
        histories.insert(entity, value);
    }
    Ok(histories)
}

/// Returns the keys of the oldest log entries, whose changes are all numbered `through` or lower.
fn expired_log_keys(tables: &Tables, through: u64) -> Result<Vec<sled::IVec>, TableError> {
    let mut keys = Vec::new();
    if through == 0 {
        return Ok(keys);
    }
    for entry in tables.trees()?.changes.iter().take(DROPPED_PER_COMMIT_MAX) {
        let (key, value) = entry?;
        if tables::commit(&key, &value)?.last() > through {
            break;
        }
        keys.push(key);
    }
    Ok(keys)
}
