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

/// How many old entries of the log one commit drops: more than the one it
/// adds, so the log shrinks to its bound, and few enough not to be felt.
const DROPPED_PER_COMMIT_MAX: usize = 8;

/// Records by position; `None` where one goes.
type Records = BTreeMap<Position, Option<(Record, Standing)>>;

/// All that one commit writes.
#[derive(Debug)]
pub(crate) struct Plan {
    /// The agency, if it gets a number by this.
    pub(crate) new_agency: Option<AgencyId>,
    pub(crate) number: u32,
    catalogue: Vec<u8>,
    records: Records,
    entities: PositionUpdates,
    /// The same two, as their tables have them.
    bundles: Writes,
    rows: Writes,
    /// What each entity had before, as it is kept; `None` where nothing is.
    versions: BTreeMap<EntityId, Option<Vec<u8>>>,
    log: Option<Commit>,
    /// The number of the last change there is after this.
    pub(crate) last_change: u64,
    drop_log: Vec<sled::IVec>,
    /// The records that go.
    pub(crate) removed: Vec<Record>,
}

impl Plan {
    /// Works out what a batch writes.
    pub(crate) fn of(
        batch: &Batch,
        tables: &Tables,
        directory: &Directory,
        packer: &mut Packer,
        changes_max: u64,
    ) -> Result<Self, TableError> {
        let agency = batch.catalogue.id();
        let known = directory.number(&agency);
        let number = known.unwrap_or_else(|| directory.next());
        let (mut records, mut removed) = (BTreeMap::new(), Vec::new());
        let mut entities = BTreeMap::new();
        // What is new and not yet to be shown is no change to who follows them.
        let mut changed = BTreeSet::new();
        let mut replaced: BTreeMap<EntityId, Vec<Version>> = BTreeMap::new();
        for position in &batch.remove {
            let held = tables.record(number, *position)?;
            let Some((record, standing)) = held else { continue };
            if standing != Standing::Quarantined {
                replaced.entry(record.entity()).or_default().push(Version::of(&record));
            }
            records.insert(*position, None);
            if tables.newest().position(number, &record.entity()) == Some(*position) {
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
            // That one holds is said by how far its catalogue is checked.
            if *standing == Standing::Quarantined
                && tables
                    .record(number, record.position())?
                    .is_some_and(|(held, _)| held == *record)
            {
                records.insert(record.position(), Some((record.clone(), *standing)));
            }
        }
        let newest = tables.last_commit()?;
        let last = newest.as_ref().map_or(0, Commit::last);
        let log = (!changed.is_empty())
            .then(|| following(newest.as_ref(), number, changed.into_iter().collect(), batch.at));
        let end = log.as_ref().map_or(last, Commit::last);
        Ok(Self {
            new_agency: known.is_none().then_some(agency),
            number,
            catalogue: batch.catalogue.encode(),
            versions: versions(tables, number, replaced, &entities)?,
            bundles: bundles(tables, number, &records, packer)?,
            rows: tables.newest().rows_after(number, &entities, &tables.trees()?.rows)?,
            records,
            entities,
            log,
            last_change: end,
            removed,
            drop_log: outdated(tables, end.saturating_sub(changes_max))?,
        })
    }

    /// Writes everything, or nothing.
    pub(crate) fn write(&self, tables: &Tables) -> Result<(), TableError> {
        let trees = tables.trees()?;
        let mut newest = tables.newest_mut();
        self.transact(&trees)?;
        newest.apply(self.number, &self.entities);
        let mut recent = tables.recent();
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

/// Returns the bundles that are to be written when records come and go: those that have one of
/// their positions, anew, and new ones for what comes after the last.
fn bundles(
    tables: &Tables,
    number: u32,
    records: &Records,
    packer: &mut Packer,
) -> Result<Writes, TableError> {
    let (mut writes, mut bundler) = (Writes::new(), Bundler::new(packer));
    let written = |(last, value)| (tables::record_key(number, last), Some(value));
    let mut changes = records.iter().peekable();
    while let Some((first, _)) = changes.peek() {
        let held = tables.bundle(number, Bound::Included(**first))?;
        let end = held.as_ref().map(|bundle| bundle.last);
        let mut all = Vec::new();
        for packed in held.iter().flat_map(Bundle::records) {
            if !records.contains_key(&packed.label.position) {
                all.push((packed.label, packed.bytes()?));
            }
        }
        while let Some((_, put)) = changes.next_if(|(at, _)| end.is_none_or(|end| **at <= end)) {
            all.extend(
                put.iter().map(|(record, standing)| {
                    (RecordHeader::of(record, *standing), record.bytes())
                }),
            );
        }
        all.sort_unstable_by_key(|(label, _)| label.position);
        writes.extend(end.map(|end| (tables::record_key(number, end), None)));
        for (label, bytes) in all {
            writes.extend(bundler.add(label, bytes).map(written));
        }
        writes.extend(bundler.close().map(written));
    }
    Ok(writes)
}

/// Returns the commit of the log that follows the newest there is.
fn following(
    newest: Option<&Commit>,
    agency: u32,
    entities: Vec<EntityId>,
    at: Timestamp,
) -> Commit {
    Commit {
        first: newest.map_or(0, Commit::last) + 1,
        // The times of the log never go back, though clocks do: what changed
        // since a moment is what follows one place in the log.
        at: newest.map_or(at, |newest| newest.at.max(at)),
        agency,
        entities,
    }
}

/// Adds a change to the log that changes no record, and returns its number.
pub(crate) fn note(
    tables: &Tables,
    agency: u32,
    entity: EntityId,
    at: Timestamp,
) -> Result<u64, TableError> {
    let commit = following(tables.last_commit()?.as_ref(), agency, vec![entity], at);
    tables.trees()?.changes.insert(commit.first.to_be_bytes(), commit.encode())?;
    Ok(commit.last())
}

/// Returns what is kept of the records that are replaced; nothing of entities
/// that are gone altogether.
fn versions(
    tables: &Tables,
    number: u32,
    replaced: BTreeMap<EntityId, Vec<Version>>,
    entities: &PositionUpdates,
) -> Result<BTreeMap<EntityId, Option<Vec<u8>>>, TableError> {
    let mut kept = BTreeMap::new();
    for (entity, mut now) in replaced {
        let is_gone = entities.get(&entity).is_some_and(Option::is_none);
        let value = if is_gone {
            None
        } else {
            let before = tables.trees()?.versions.get(tables::entity_key(&entity, number))?;
            now.extend(
                before.map(|value| versions::decode(&value)).transpose()?.unwrap_or_default(),
            );
            Some(versions::encode(now))
        };
        kept.insert(entity, value);
    }
    Ok(kept)
}

/// Returns the keys of commits whose changes all have numbers up to `through`.
fn outdated(tables: &Tables, through: u64) -> Result<Vec<sled::IVec>, TableError> {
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
