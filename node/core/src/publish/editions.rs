//! The signed editions of the agency's files: reading and adding them.
//!
//! Invariant: a dataset with restricted access gets no files.

use dela_catalogue::language::Language;
use dela_files::Files;
use dela_protocol::api::{EditionReport, Extended, UploadNotices};
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::record::{Record, RecordKind, Statement};

use super::storage::own_files::{DatasetVisibility, hashes};
use super::{PublishError, PublishGuard, Publisher, description_of};
use crate::files::uploads::Uploads;
use crate::query::{DatasetName, Index};

mod closed_periods;
mod column_settings;
pub(super) mod commit;
mod events;
pub(super) mod file_warnings;
mod going_back;
mod holding;
pub(super) mod inheritance;
mod keeping;
pub(super) mod linked;
pub(super) mod mappings;
pub(super) mod prepare;
pub(super) mod reading;
pub(super) mod schemas;
pub(super) mod table_schema;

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

/// Returns the text of a bilingual sentence in one language.
pub fn in_language(sentence: &dela_tables::Sentence, language: Language) -> String {
    match language {
        Language::Swedish => sentence.swedish.clone(),
        Language::English => sentence.english.clone(),
    }
}
