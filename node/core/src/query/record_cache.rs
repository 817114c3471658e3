//! A cache with an extract of every record of one kind.
//!
//! The first request scans the record labels of the store. Later ones follow the change log, so a
//! request reads nothing from the disk unless the store has changed.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_protocol::catalogue::Catalogue;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{Record, RecordKind};
use dela_store::Reader;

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
        let last = reader.last_change()?;
        let behind = self.through.and_then(|through| last.checked_sub(through));
        if behind == Some(0) {
            return Ok(());
        }

        let behind = behind.and_then(|count| usize::try_from(count).ok());
        let changes = match (self.through, behind) {
            (Some(through), Some(count)) if count <= FOLLOWED_MAX => {
                let changes = reader.changes_after(through, count)?;
                // The log may have dropped the oldest of them.
                let first = changes.first().map(|change| change.number);
                (first == Some(through + 1)).then_some(changes)
            }
            _ => None,
        };

        match changes {
            Some(changes) => {
                for change in changes {
                    let record = reader.newest_of(&change.agency, &change.entity)?;
                    let of_agency = self.records.entry(change.agency).or_default();
                    let relevant = record.filter(|record| record.kind() == T::KIND);
                    match relevant.as_ref().and_then(T::of) {
                        Some(extract) => of_agency.insert(change.entity, extract),
                        None => of_agency.remove(&change.entity),
                    };
                }
            }
            None => self.scan(reader)?,
        }
        self.records.retain(|_, of_agency| !of_agency.is_empty());
        self.through = Some(last);
        Ok(())
    }

    /// Reads the labels of the catalogues that have changed since their last scan.
    fn scan(&mut self, reader: &Reader) -> Result<(), IndexError> {
        for catalogue in reader.catalogues() {
            let agency = catalogue.id();
            if self.scanned.get(&agency).is_some_and(|known| Arc::ptr_eq(known, &catalogue)) {
                continue;
            }
            let mut of_agency = BTreeMap::new();
            for record in reader.records_of_kind(&agency, T::KIND) {
                let record = record?;
                if let Some(extract) = T::of(&record) {
                    of_agency.insert(record.entity(), extract);
                }
            }
            self.records.insert(agency, of_agency);
            self.scanned.insert(agency, catalogue);
        }
        Ok(())
    }
}
