//! A cache with an extract of every record of one kind.
//!
//! The first request scans the record labels of the store. Later ones follow the change log, so a
//! request reads nothing from the disk unless the store has changed.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_protocol::catalogue::Catalogue;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{Record, RecordKind};
use dela_store::{Change, Reader};

use super::IndexError;

/// After more changes than this, a scan of the labels is cheaper than reading each changed record.
const FOLLOWED_MAX: usize = 2_000;

/// The part of a record that is kept in memory.
pub(super) trait Extract: Sized {
    const KIND: RecordKind;

    fn of(record: &Record) -> Option<Self>;
}

#[derive(Debug)]
pub(super) struct RecordCache<T> {
    /// The last change that is included, once the store has been scanned.
    through: Option<u64>,
    /// The extracts, including those of hidden records.
    pub(super) records: BTreeMap<AgencyId, BTreeMap<EntityId, T>>,
    /// Each catalogue as of its last scan. The store replaces it with every commit.
    scanned: BTreeMap<AgencyId, Arc<Catalogue>>,
}

impl<T> Default for RecordCache<T> {
    fn default() -> Self {
        Self { through: None, records: BTreeMap::new(), scanned: BTreeMap::new() }
    }
}

impl<T: Extract> RecordCache<T> {
    pub(super) fn of(&self, agency: &AgencyId) -> impl Iterator<Item = &T> {
        self.records.get(agency).into_iter().flat_map(BTreeMap::values)
    }

    /// Brings `records` up to date with the store.
    pub(super) fn update(&mut self, reader: &Reader) -> Result<(), IndexError> {
        let last_change = reader.last_change()?;
        if self.through == Some(last_change) {
            return Ok(());
        }

        match self.missed_changes(reader, last_change)? {
            Some(changes) => self.apply(reader, &changes)?,
            None => self.scan(reader)?,
        }
        self.records.retain(|_, extracts| !extracts.is_empty());
        self.through = Some(last_change);
        Ok(())
    }

    /// Returns the changes since the last update, unless they are too many or no longer in the log.
    fn missed_changes(
        &self,
        reader: &Reader,
        last_change: u64,
    ) -> Result<Option<Vec<Change>>, IndexError> {
        let Some(through) = self.through else { return Ok(None) };
        let missed_count =
            last_change.checked_sub(through).and_then(|count| usize::try_from(count).ok());
        let Some(missed_count) = missed_count.filter(|count| *count <= FOLLOWED_MAX) else {
            return Ok(None);
        };

        let changes = reader.changes_after(through, missed_count)?;
        // The log may have dropped the oldest of them.
        let is_complete = changes.first().is_some_and(|first| first.number == through + 1);
        Ok(is_complete.then_some(changes))
    }

    /// Reads the records that these changes concern.
    fn apply(&mut self, reader: &Reader, changes: &[Change]) -> Result<(), IndexError> {
        for change in changes {
            let record = reader.newest_of(&change.agency, &change.entity)?;
            let extracts = self.records.entry(change.agency).or_default();
            let relevant = record.filter(|record| record.kind() == T::KIND);
            match relevant.as_ref().and_then(T::of) {
                Some(extract) => extracts.insert(change.entity, extract),
                None => extracts.remove(&change.entity),
            };
        }
        Ok(())
    }

    /// Reads the labels of the catalogues that have changed since their last scan.
    fn scan(&mut self, reader: &Reader) -> Result<(), IndexError> {
        for catalogue in reader.catalogues() {
            let agency = catalogue.id();
            if self.scanned.get(&agency).is_some_and(|known| Arc::ptr_eq(known, &catalogue)) {
                continue;
            }
            let mut extracts = BTreeMap::new();
            for record in reader.records_of_kind(&agency, T::KIND) {
                let record = record?;
                if let Some(extract) = T::of(&record) {
                    extracts.insert(record.entity(), extract);
                }
            }
            self.records.insert(agency, extracts);
            self.scanned.insert(agency, catalogue);
        }
        Ok(())
    }
}
