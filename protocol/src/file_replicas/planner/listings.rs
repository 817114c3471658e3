//! The editions that each dataset shares, indexed by dataset and by file.
//!
//! Invariant: the editions of other agencies are bounded for each agency and in total. Those beyond
//! the limits are not replicated by this node.

use std::collections::{BTreeMap, BTreeSet};

use smallvec::SmallVec;

use super::ListedFile;
use crate::file_replicas::FileKey;
use crate::id::{AgencyId, EntityId, FileId};
use crate::limits::{LISTED_FILES_MAX, LISTED_FILES_PER_AGENCY_MAX, SMALL_FILE_BYTES_MAX};

/// The datasets of one file that are checked against rules. This bounds the work when an agency
/// names one file in all its datasets.
const DATASETS_PER_FILE_MAX: usize = 1_000;

const FIRST: EntityId = EntityId::from_bytes([0; EntityId::BYTES]);
const LAST: EntityId = EntityId::from_bytes([u8::MAX; EntityId::BYTES]);

/// The combined listing of one file in all its publisher's datasets.
#[derive(Debug)]
pub(super) struct Listing {
    pub(super) bytes: u64,
    /// The first of `datasets`.
    pub(super) dataset: EntityId,
    pub(super) datasets: SmallVec<[EntityId; 2]>,
    pub(super) is_newest: bool,
}

impl Listing {
    /// Returns whether every node should have a copy.
    pub(super) const fn is_small(&self) -> bool {
        self.is_newest && self.bytes <= SMALL_FILE_BYTES_MAX
    }
}

#[derive(Debug, Default)]
pub(super) struct Listings {
    /// The size of each file in each dataset, and whether it is the newest edition there.
    files: BTreeMap<(FileKey, EntityId), (u64, bool)>,
    datasets: BTreeMap<(AgencyId, EntityId), Box<[FileId]>>,
    /// The number of entries in `files` for each agency.
    counts: BTreeMap<AgencyId, usize>,
}

impl Listings {
    /// Replaces the files of a dataset, and returns the keys whose listing has changed. The limits
    /// do not apply to the first dataset of a key that `is_exempt`.
    pub(super) fn replace(
        &mut self,
        agency: AgencyId,
        dataset: EntityId,
        files: &[ListedFile],
        is_exempt: impl Fn(&FileKey) -> bool,
    ) -> Vec<FileKey> {
        let key = |file| FileKey { file, agency };
        let before = self.remove_dataset(agency, dataset);
        let in_other_datasets = self.counts.remove(&agency).unwrap_or(0) - before.len();
        let room_in_agency = LISTED_FILES_PER_AGENCY_MAX.saturating_sub(in_other_datasets);
        let room = room_in_agency.min(LISTED_FILES_MAX.saturating_sub(self.files.len()));
        let mut after = BTreeMap::new();
        for ListedFile { file, bytes, is_newest } in files.iter().copied() {
            // An exempt file passes the limits, but only for the first dataset that lists it.
            let passes_limits = || is_exempt(&key(file)) && self.get(&key(file)).is_none();
            if after.len() < room || passes_limits() {
                let (_, is_any_newest) = after.entry(file).or_insert((bytes, false));
                *is_any_newest |= is_newest;
            }
        }

        self.files.extend(after.iter().map(|(file, entry)| ((key(*file), dataset), *entry)));
        if !after.is_empty() {
            self.datasets.insert((agency, dataset), after.keys().copied().collect());
        }
        let agency_count = in_other_datasets + after.len();
        if agency_count > 0 {
            self.counts.insert(agency, agency_count);
        }

        let affected: BTreeSet<&FileId> = before.keys().chain(after.keys()).collect();
        let changed = affected.into_iter().filter(|file| before.get(file) != after.get(file));
        changed.map(|file| key(*file)).collect()
    }

    /// Removes a dataset's files, and returns the size of each and whether it was a newest edition.
    fn remove_dataset(
        &mut self,
        agency: AgencyId,
        dataset: EntityId,
    ) -> BTreeMap<FileId, (u64, bool)> {
        let mut removed = BTreeMap::new();
        for file in self.datasets.remove(&(agency, dataset)).unwrap_or_default() {
            if let Some(entry) = self.files.remove(&(FileKey { file, agency }, dataset)) {
                removed.insert(file, entry);
            }
        }
        removed
    }

    pub(super) fn get(&self, key: &FileKey) -> Option<Listing> {
        // The file has an entry for each dataset that lists it.
        let mut entries = self.files.range((*key, FIRST)..=(*key, LAST));
        let (&(_, dataset), &(bytes, is_newest)) = entries.next()?;
        let mut listing = Listing { bytes, dataset, datasets: SmallVec::new(), is_newest };
        listing.datasets.push(dataset);
        for ((_, dataset), (_, is_newest)) in entries.take(DATASETS_PER_FILE_MAX) {
            listing.datasets.push(*dataset);
            listing.is_newest |= is_newest;
        }
        Some(listing)
    }

    /// Returns the first key, or the one that follows `after`.
    pub(super) fn next_key(&self, after: Option<FileKey>) -> Option<FileKey> {
        use core::ops::Bound::{Excluded, Unbounded};
        let start = after.map_or(Unbounded, |key| Excluded((key, LAST)));
        self.files.range((start, Unbounded)).next().map(|((key, _), _)| *key)
    }

    /// Returns the keys of all agencies that list a file.
    pub(super) fn keys_of(&self, file: FileId) -> impl Iterator<Item = FileKey> {
        let (first, last) = FileKey::all_of(file).into_inner();
        let first =
            self.files.range((first, FIRST)..=(last, LAST)).next().map(|((key, _), _)| *key);
        core::iter::successors(first, |key| self.next_key(Some(*key)))
            .take_while(move |key| key.file == file)
    }

    /// Returns the files of an agency.
    pub(super) fn files_of(&self, agency: &AgencyId) -> BTreeSet<FileId> {
        let datasets = self.datasets.range((*agency, FIRST)..=(*agency, LAST));
        datasets.flat_map(|(_, files)| files.iter().copied()).collect()
    }

    pub(super) fn datasets(&self) -> impl Iterator<Item = (AgencyId, EntityId)> {
        self.datasets.keys().copied()
    }

    pub(super) fn datasets_of(&self, agency: &AgencyId) -> Vec<EntityId> {
        let datasets = self.datasets.range((*agency, FIRST)..=(*agency, LAST));
        datasets.map(|((_, dataset), _)| *dataset).collect()
    }

    /// Returns the number of agencies with files, except `own`.
    pub(super) fn publishers(&self, own: &AgencyId) -> usize {
        self.counts.len() - usize::from(self.counts.contains_key(own))
    }
}
