//! Finds the live records that have cells of removed editions.

use std::collections::BTreeSet;

use dela_protocol::edition::Editions;
use dela_protocol::id::EntityId;
use dela_protocol::record::{Record, RecordKind};
use dela_protocol::removal::retraction::complement;
use dela_protocol::removal::{Exposure, RemovalSet};
use dela_protocol::table_schema::FileSchemas;
use dela_protocol::time::Timestamp;

use super::FileList;
use crate::{Reader, StoreError};

/// The live records of one dataset that have cells of removed editions.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct CoveredRecords {
    /// The dataset's editions without the removed ones.
    pub remaining: Editions,
    /// When the list of editions was signed.
    pub signed_at: Timestamp,
    /// The record of the editions, unless it was dropped before, and those of the schemas of the
    /// affected files.
    pub records: Vec<Record>,
    /// The removed editions.
    pub exposure: Exposure,
}

/// Returns whether a record has the schema of one of the removed editions.
fn describes_exposed_edition(record: &Record, exposure: &Exposure) -> bool {
    let Some(schemas) = record.file_schemas() else { return false };
    schemas.editions.iter().any(|(file, _)| exposure.files.contains(file))
}

impl Reader {
    /// Returns the live records that list editions which `set` removes.
    #[doc(hidden)]
    pub fn covered_records(&self, set: &RemovalSet) -> Result<Vec<CoveredRecords>, StoreError> {
        let mut datasets: BTreeSet<EntityId> =
            set.removals().map(|removal| removal.dataset).collect();
        datasets.extend(set.retractions().map(|retraction| retraction.dataset));
        let covered = datasets.iter().map(|dataset| self.covered_records_of_dataset(set, dataset));
        covered.filter_map(Result::transpose).collect()
    }

    /// Returns the live records of the entries that `set` retracts.
    pub fn retracted_entries(&self, set: &RemovalSet) -> Result<Vec<Record>, StoreError> {
        let agency = set.agency().id();
        let mut records = Vec::new();
        for retraction in set.retractions().filter(|retraction| retraction.name().is_none()) {
            let record = self.newest_of(&agency, &complement(retraction.dataset))?;
            records.extend(record.filter(|record| set.retracts_entry(record)));
        }
        Ok(records)
    }

    /// Returns whether a record describes an entry whose withdrawal is known only from a retraction.
    pub fn is_retracted(&self, record: &Record) -> bool {
        self.removals().of(&record.agency()).is_some_and(|set| set.retracts_entry(record))
    }

    /// Returns whether a live record has cells of a removed edition.
    #[doc(hidden)]
    pub fn is_covered(&self, record: &Record) -> Result<bool, StoreError> {
        let Some(set) = self.removals().of(&record.agency()) else { return Ok(false) };
        let Some(schemas) = record.file_schemas() else {
            return Ok(!set.exposure(record).files.is_empty());
        };
        // The same bytes may have been shared again, with a new schema.
        let covered = self.covered_records_of_dataset(&set, &schemas.dataset)?;
        Ok(covered.is_some_and(|covered| covered.records.contains(record)))
    }

    fn covered_records_of_dataset(
        &self,
        set: &RemovalSet,
        dataset: &EntityId,
    ) -> Result<Option<CoveredRecords>, StoreError> {
        let agency = set.agency().id();
        let mut records = Vec::new();
        let (mut remaining, signed_at) = match self.record_or_remainder(&agency, dataset)? {
            Some(FileList::Signed(record)) if record.kind() == RecordKind::Editions => {
                let Ok(editions) = Editions::decode(record.body()) else { return Ok(None) };
                let signed_at = record.issued_at();
                records.push(record);
                (editions, signed_at)
            }
            Some(FileList::Remainder(editions, signed_at)) => (editions, signed_at),
            Some(FileList::Signed(_)) | None => return Ok(None),
        };

        let listed_files = remaining.files.clone();
        let exposure = set.strip_list(&mut remaining, signed_at);
        if exposure.files.is_empty() {
            return Ok(None);
        }

        // The schemas of a file that has lost editions may quote their cells.
        let affected_files = listed_files.iter().filter(|file| !remaining.files.contains(file));
        for file in affected_files {
            let entity = EntityId::of(&agency, &FileSchemas::iri(dataset, &file.name));
            if let Some(schemas) = self.newest_of(&agency, &entity)?
                && describes_exposed_edition(&schemas, &exposure)
            {
                records.push(schemas);
            }
        }
        Ok(Some(CoveredRecords { remaining, signed_at, records, exposure }))
    }
}
