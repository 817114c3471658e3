//! Remainders: the other files of a dataset whose signed list was dropped to erase a removed file.
//!
//! One record lists all files of a dataset, and its replacement may take long to arrive. Meanwhile
//! the remainder stands in for it. It is not signed, so it is never sent to peers.
//!
//! Invariant: a remainder counts only while the store has no record of the list.

use dela_protocol::edition::Editions;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{Record, RecordKind};
use dela_protocol::time::Timestamp;

use crate::tables::{TableError, damaged};
use crate::{Reader, SledStore, StoreError};

/// The start of each key in the table `meta`. The agency and the dataset follow. The value has the
/// time of the dropped record, and then the encoded editions, unless none remain.
const PREFIX: &[u8] = b"remainder/";

/// A dataset's list of files as the store has it, which may include removed editions.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum FileList {
    /// The agency's newest record, which is a withdrawal if the dataset has no files.
    Signed(Record),
    /// The rest of a record that was dropped, and the time at which that was signed.
    Remainder(Editions, Timestamp),
}

fn remainder_key(agency: &AgencyId, dataset: &EntityId) -> Vec<u8> {
    [PREFIX, agency.as_bytes(), dataset.as_bytes()].concat()
}

fn decode_key(key: &[u8]) -> Option<(AgencyId, EntityId)> {
    let (agency, dataset) = key.strip_prefix(PREFIX)?.split_first_chunk()?;
    Some((AgencyId::from_bytes(*agency), EntityId::from_bytes(dataset.try_into().ok()?)))
}

fn decode_remainder(dataset: EntityId, value: &[u8]) -> Option<FileList> {
    let (millis, body) = value.split_first_chunk()?;
    let files = if body.is_empty() { Vec::new() } else { Editions::decode(body).ok()?.files };
    let signed_at = Timestamp::from_millis(u64::from_be_bytes(*millis));
    Some(FileList::Remainder(Editions { dataset, files }, signed_at))
}

impl Reader {
    /// Returns a dataset's list of files, or `None` if the store has none.
    #[doc(hidden)]
    pub fn file_list(
        &self,
        agency: &AgencyId,
        dataset: &EntityId,
    ) -> Result<Option<FileList>, StoreError> {
        if self.removals().of(agency).is_some() {
            self.record_or_remainder(agency, dataset)
        } else {
            Ok(self.list_record(agency, dataset)?.map(FileList::Signed))
        }
    }

    /// Like [`Self::file_list`], also in a former federation's store, which has no removals.
    pub(super) fn record_or_remainder(
        &self,
        agency: &AgencyId,
        dataset: &EntityId,
    ) -> Result<Option<FileList>, StoreError> {
        if let Some(record) = self.list_record(agency, dataset)? {
            return Ok(Some(FileList::Signed(record)));
        }
        if let Some(remainder) = self.read_remainder(agency, dataset)? {
            return Ok(Some(remainder));
        }
        // A new record may have replaced the remainder since the first lookup.
        Ok(self.list_record(agency, dataset)?.map(FileList::Signed))
    }

    fn read_remainder(
        &self,
        agency: &AgencyId,
        dataset: &EntityId,
    ) -> Result<Option<FileList>, StoreError> {
        self.shared.read(|| {
            let stored = self.shared.tables.trees()?.meta.get(remainder_key(agency, dataset))?;
            let Some(value) = stored else { return Ok(None) };
            let remainder = decode_remainder(*dataset, &value)
                .ok_or_else(|| damaged("the rest of a list of files is invalid"))?;
            Ok(Some(remainder))
        })
    }

    fn list_record(
        &self,
        agency: &AgencyId,
        dataset: &EntityId,
    ) -> Result<Option<Record>, StoreError> {
        self.newest_of(agency, &EntityId::of(agency, &Editions::iri(dataset)))
    }

    /// Returns the datasets that have a remainder, with their agencies.
    #[doc(hidden)]
    pub fn remainders(&self) -> Result<Vec<(AgencyId, EntityId)>, StoreError> {
        self.shared.read(|| {
            let trees = self.shared.tables.trees()?;
            let keys = trees.meta.scan_prefix(PREFIX).keys();
            let invalid = || damaged("the key of the rest of a list of files is invalid");
            keys.map(|key| decode_key(&key?).ok_or_else(invalid)).collect()
        })
    }

    /// Returns the remainders that are no longer needed: a new list has arrived, or the catalogue
    /// shows that the dataset has none.
    #[doc(hidden)]
    pub fn outdated_remainders(&self) -> Result<Vec<(AgencyId, EntityId)>, StoreError> {
        let mut outdated = Vec::new();
        for (agency, dataset) in self.remainders()? {
            // A remainder stands in for a signed list, so it is useless if none is still to come.
            let is_catalogue_complete = self.is_catalogue_complete(&agency);
            let is_dataset_gone = self.is_dataset_gone(&agency, &dataset)?;
            if is_catalogue_complete
                || is_dataset_gone
                || self.list_record(&agency, &dataset)?.is_some()
            {
                outdated.push((agency, dataset));
            }
        }
        Ok(outdated)
    }

    /// Returns whether all records of an agency's head are stored and verified.
    fn is_catalogue_complete(&self, agency: &AgencyId) -> bool {
        let Some(catalogue) = self.catalogue(agency) else { return false };
        let head = catalogue.head.as_ref();
        catalogue.is_checked() && head.is_some_and(|head| catalogue.fulfils(head))
    }

    fn is_dataset_gone(&self, agency: &AgencyId, dataset: &EntityId) -> Result<bool, StoreError> {
        if self.catalogue(agency).is_none_or(|catalogue| catalogue.live_count == 0) {
            return Ok(true);
        }
        let newest = self.newest_of(agency, dataset)?;
        Ok(newest.is_some_and(|record| record.kind() != RecordKind::Dataset))
    }
}

impl SledStore {
    /// Stores the editions that remain of a list. Call this before its record is dropped.
    #[doc(hidden)]
    pub fn keep_remainder(
        &self,
        agency: &AgencyId,
        remaining: &Editions,
        signed_at: Timestamp,
    ) -> Result<(), StoreError> {
        let mut value = signed_at.as_millis().to_be_bytes().to_vec();
        if !remaining.files.is_empty() {
            value.extend(remaining.encode());
        }
        let key = remainder_key(agency, &remaining.dataset);
        let write = || Ok::<_, TableError>(self.shared.tables.trees()?.meta.insert(key, value)?);
        self.shared.note_damage(write()).map(drop)
    }

    /// Deletes the remainder of a dataset's list.
    #[doc(hidden)]
    pub fn drop_remainder(&self, agency: &AgencyId, dataset: &EntityId) -> Result<(), StoreError> {
        let key = remainder_key(agency, dataset);
        let write = || Ok::<_, TableError>(self.shared.tables.trees()?.meta.remove(key)?);
        self.shared.note_damage(write()).map(drop)
    }
}
