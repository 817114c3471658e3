//! The removed editions whose cells a record has, and how urgently they must be erased.

use std::collections::BTreeSet;

use super::{Removal, RemovalSet, name_hash};
use crate::edition::Editions;
use crate::id::FileId;
use crate::record::{Record, RecordKind};
use crate::table_schema::FileSchemas;
use crate::time::Timestamp;

/// Removed editions whose cells are in some records.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Exposure {
    /// The hashes of the editions.
    pub files: BTreeSet<FileId>,
    /// Whether one of them was removed as personal data.
    pub is_personal_data: bool,
}

impl Exposure {
    /// Adds an edition.
    pub fn add(&mut self, file: FileId, is_personal_data: bool) {
        self.files.insert(file);
        self.is_personal_data |= is_personal_data;
    }

    /// Adds the editions of another exposure.
    pub fn merge(&mut self, other: Self) {
        self.files.extend(other.files);
        self.is_personal_data |= other.is_personal_data;
    }
}

impl RemovalSet {
    /// Returns the editions that this set removes and `before` did not.
    #[doc(hidden)]
    pub fn added_since(&self, before: &Self) -> Exposure {
        let is_new = |removal: &&Removal| {
            before.entries.get(&removal.key()).is_none_or(|earlier| earlier.removal != **removal)
        };
        let mut exposure = Exposure::default();
        for removal in self.removals().filter(is_new) {
            exposure.add(removal.file, removal.is_personal_data);
        }
        exposure
    }

    /// Returns the removed editions whose cells a record has.
    #[doc(hidden)]
    pub fn exposure(&self, record: &Record) -> Exposure {
        let exposure = if record.kind() == RecordKind::Editions {
            let editions = Editions::decode(record.body()).ok();
            editions.map(|mut editions| self.strip_list(&mut editions, record.issued_at()))
        } else {
            record.file_schemas().map(|schemas| self.in_schemas(&schemas, record.issued_at()))
        };
        exposure.unwrap_or_default()
    }

    /// Drops the removed and retracted editions from a list that was signed at `signed_at`, and
    /// returns them.
    #[doc(hidden)]
    pub fn strip_list(&self, editions: &mut Editions, signed_at: Timestamp) -> Exposure {
        self.strip_files(editions, self.retracts_list(editions.dataset, signed_at))
    }

    pub(super) fn strip_files(&self, editions: &mut Editions, is_list_retracted: bool) -> Exposure {
        let dataset = editions.dataset;
        let mut exposure = Exposure::default();
        for file in &mut editions.files {
            file.editions.retain(|edition| {
                let removal = self.covering(dataset, &file.name, edition);
                let mut is_removed = is_list_retracted || removal.is_some();
                let mut is_personal_data = removal.is_some_and(|removal| removal.is_personal_data);
                for retraction in self.retracting(dataset, &file.name, edition.issued_at) {
                    is_removed = true;
                    is_personal_data |= retraction.is_personal_data();
                }

                if is_removed {
                    exposure.add(edition.file, is_personal_data);
                }
                !is_removed
            });
        }
        editions.files.retain(|file| !file.editions.is_empty());
        exposure
    }

    /// Schemas that were signed after a removal belong to a later upload of the same bytes.
    fn in_schemas(&self, schemas: &FileSchemas, signed_at: Timestamp) -> Exposure {
        let name = name_hash(&schemas.name);
        let mut exposure = Exposure::default();
        for (file, _) in &schemas.editions {
            if let Some(entry) = self.entries.get(&(schemas.dataset, name, *file))
                && signed_at <= entry.removal.removed_at
            {
                exposure.add(*file, entry.removal.is_personal_data);
            }
            for retraction in self.retracting(schemas.dataset, &schemas.name, signed_at) {
                exposure.add(*file, retraction.is_personal_data());
            }
        }
        exposure
    }
}
