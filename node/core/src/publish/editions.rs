//! The signed editions of the agency's files: reading and adding them.
//!
//! Invariant: a dataset with restricted access gets no files.

use dela_catalogue::language::Language;
use dela_files::{Draft, Files};
use dela_protocol::api::{EditionReport, Extended, UploadNotices};
use dela_protocol::edition::{DataFile, Edition, Editions};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::limits::{EDITIONS_PER_FILE_MAX, FILES_PER_DATASET_MAX};
use dela_protocol::record::{Record, RecordKind, Statement};

use super::storage::own_files::{DatasetVisibility, hashes};
use super::{PublishError, PublishGuard, Publisher, ReadFile, description_of};
use crate::files::uploads::Uploads;
use crate::query::{DatasetName, Index};

pub(super) mod commit;
pub(super) mod file_warnings;
mod going_back;
pub(super) mod linked;
pub(super) mod mappings;
pub(super) mod prepare;
pub(super) mod reading;
pub(super) mod schemas;

/// The full report of an upload.
pub type UploadReport = Extended<EditionReport, UploadNotices>;

impl Publisher {
    /// Returns the storage for the agency's shared files.
    pub fn files(&self) -> &Files {
        &self.files
    }

    /// Returns the uploads that are in progress or waiting for confirmation.
    pub fn uploads(&self) -> &Uploads {
        &self.uploads
    }

    /// Returns whether access to one of the agency's datasets is restricted.
    pub async fn is_restricted(&self, dataset: EntityId) -> Result<bool, PublishError> {
        self.blocking(move |this| {
            Ok(matches!(this.own_files.standing(&dataset)?, DatasetVisibility::Restricted))
        })
        .await
    }

    pub(super) async fn refuse_restricted(&self, dataset: EntityId) -> Result<(), PublishError> {
        self.blocking(move |this| this.require_open(&dataset, None)).await
    }

    /// Resolves a name to the id of one of this agency's datasets. Fails for any other entry.
    pub async fn own_dataset(&self, name: DatasetName) -> Result<EntityId, PublishError> {
        let find = |Self { index, .. }: &Self| Ok(index.record(&index.own_first(name)?)?);
        own_dataset_id(&self.index, &self.blocking(find).await?)
    }
}

/// Returns the id of a record's entity. Fails unless it is one of this agency's datasets.
pub(super) fn own_dataset_id(index: &Index, record: &Record) -> Result<EntityId, PublishError> {
    if record.agency() != index.own() {
        return Err(PublishError::NotOwn(record.entity()));
    }
    if record.kind() != RecordKind::Dataset {
        return Err(PublishError::NoDataset(record.entity()));
    }
    Ok(record.entity())
}

impl PublishGuard {
    /// Refuses a file if the dataset is restricted, or `entry` is about to make it so.
    pub(super) async fn refuse_restricted(
        &self,
        entry: Option<&Statement>,
        dataset: EntityId,
    ) -> Result<(), PublishError> {
        let new = entry.map(description_of);
        self.blocking(move |this| this.require_open(&dataset, new.as_ref())).await
    }

    /// Stores a file among the agency's own, and returns the upload that it came from.
    pub(super) async fn store(&self, file: ReadFile) -> Result<Draft, PublishError> {
        self.blocking(move |this| {
            this.files.keep(&file.received, &file.tables)?;
            Ok(file.into_submitted().draft)
        })
        .await
    }

    /// Returns the published editions of a dataset's files.
    pub(super) async fn editions(&self, dataset: EntityId) -> Result<Editions, PublishError> {
        self.blocking(move |this| Ok(Editions { dataset, files: this.own_files.signed(&dataset)? }))
            .await
    }
}

/// Returns the earlier editions of a file that had privacy findings when they were shared.
pub fn earlier_with_findings(files: &Files, file: &DataFile) -> Vec<FileId> {
    let mut earlier = earlier_editions(file);
    earlier.retain(|hash| files.contents(hash).is_ok_and(|contents| !contents.findings.is_empty()));
    earlier
}

/// Returns the editions of a file other than the newest.
pub(super) fn earlier_editions(file: &DataFile) -> Vec<FileId> {
    let newest = file.newest().map(|newest| newest.file);
    hashes(core::slice::from_ref(file)).into_iter().filter(|hash| Some(*hash) != newest).collect()
}

/// Returns the statement to sign after files were removed: the remaining editions, or a withdrawal
/// if there are none.
pub(super) fn without_files(editions: &Editions) -> Statement {
    if editions.files.is_empty() {
        let iri = Editions::iri(&editions.dataset);
        return Statement::withdraw(&iri, "its last file was taken back");
    }
    editions.statement()
}

/// Adds an edition to the file `name`. Returns `false`, and changes nothing, if it has the same
/// bytes as the newest one.
pub(super) fn add(editions: &mut Editions, name: &str, new: Edition) -> Result<bool, PublishError> {
    let Some(file) = editions.files.iter_mut().find(|file| file.name == name) else {
        if editions.files.len() >= FILES_PER_DATASET_MAX {
            return Err(PublishError::TooManyFiles);
        }
        editions.files.push(DataFile { name: name.to_owned(), editions: vec![new] });
        return Ok(true);
    };
    if file.newest().is_some_and(|newest| newest.file == new.file) {
        return Ok(false);
    }
    for former in &mut file.editions {
        former.tables.clear();
    }
    file.editions.insert(0, new);
    // A revert lists the same bytes twice. That entry gives way before the only copy of others does.
    if file.editions.len() > EDITIONS_PER_FILE_MAX {
        let mut seen = std::collections::BTreeSet::new();
        let is_repeated: Vec<_> =
            file.editions.iter().map(|edition| !seen.insert(edition.file)).collect();
        if let Some(oldest) = is_repeated.iter().rposition(|is_repeated| *is_repeated) {
            file.editions.remove(oldest);
        }
    }
    file.editions.truncate(EDITIONS_PER_FILE_MAX);
    Ok(true)
}

/// Returns the text of a bilingual sentence in one language.
pub fn in_language(sentence: &dela_tables::Sentence, language: Language) -> String {
    match language {
        Language::Swedish => sentence.swedish.clone(),
        Language::English => sentence.english.clone(),
    }
}

#[cfg(test)]
mod tests {
    use dela_protocol::id::Sha256;
    use dela_protocol::time::Timestamp;

    use super::*;

    fn edition(number: u8) -> Edition {
        Edition {
            file: FileId::from_bytes([number; 32]),
            sha256: Sha256::from_bytes([number; 32]),
            bytes: 1,
            media_type: "text/csv".to_owned(),
            issued_at: Timestamp::default(),
            tables: vec![dela_protocol::edition::TableOutline::default()],
        }
    }

    #[test]
    fn a_file_keeps_its_latest_editions_and_only_the_newest_has_outlines() {
        let mut editions = Editions { dataset: EntityId::from_bytes([1; 16]), files: Vec::new() };
        for number in 0..20 {
            assert!(add(&mut editions, "a.csv", edition(number)).unwrap());
            assert!(!add(&mut editions, "a.csv", edition(number)).unwrap(), "as it was");
        }
        let [file] = editions.files.as_slice() else { panic!("{editions:?}") };
        assert_eq!(file.editions.len(), EDITIONS_PER_FILE_MAX);
        assert_eq!(file.newest().unwrap().file, edition(19).file);
        assert_eq!(file.editions.iter().map(|one| one.tables.len()).sum::<usize>(), 1);
    }

    #[test]
    fn the_number_of_files_in_a_dataset_is_limited() {
        let mut editions = Editions { dataset: EntityId::from_bytes([1; 16]), files: Vec::new() };
        for number in 0..FILES_PER_DATASET_MAX {
            add(&mut editions, &format!("{number}.csv"), edition(1)).unwrap();
        }
        assert!(matches!(add(&mut editions, "x", edition(1)), Err(PublishError::TooManyFiles)));
    }
}
