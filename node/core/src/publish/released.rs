//! The released variants of [`Publisher`]'s methods, kept for compatibility.
//!
//! Each is a thin wrapper over the method that the node itself calls: `prepare` and `commit` for
//! files, and otherwise the one that its comment names.

use std::path::PathBuf;
use std::sync::Arc;

use dela_catalogue::check::{self, CheckOptions};
use dela_catalogue::language::Language;
use dela_catalogue::reading::{Place, Reading};
use dela_files::{Instructions, Received};
use dela_protocol::api::{
    EditionReport, ImportReport, NewDataset, NewDatasetDetails, NewNote, NoteReport, PublishReport,
};
use dela_protocol::description::Description;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::record::RecordKind;
use tokio_util::sync::CancellationToken;

use super::community::specifications;
use super::descriptions::other_publisher;
use super::{
    CommitError, EditionOptions, EditionPlan, EditionSource, EntryChange, FileOptions, HeldEdition,
    ImportRequest, PendingEdition, PublishError, Publisher, ReadFile, RemovalRequest, Submitter,
    UploadPolicy, UploadReport, WriteOptions, refuse_errors, refused,
};
use crate::files::uploads::UploadId;
use crate::query::DatasetName;

const PROGRAM: Submitter = Submitter::Program { is_guarded: false };

/// A file to share with a dataset.
#[derive(Debug, Clone)]
pub struct NewEdition {
    /// The dataset.
    pub dataset: DatasetName,
    /// The name of the file. An existing file with that name gets a new edition.
    pub name: String,
    /// Its media type, according to its sender.
    pub media_type: Option<String>,
    /// Whether to share it despite privacy findings or a failed export.
    pub anyway: bool,
    /// The language of findings.
    pub language: Language,
}

impl Publisher {
    /// Like [`Self::import_with`], but keeps datasets that have uploaded files, and omits the
    /// report on files.
    pub async fn import(
        &self,
        bytes: impl AsRef<[u8]> + Send + 'static,
        request: ImportRequest,
    ) -> Result<ImportReport, PublishError> {
        Ok(self.import_with(bytes, request, UploadPolicy::Keep).await?.base)
    }

    /// Like [`Self::import_read_with`], but keeps datasets that have uploaded files, and omits the
    /// report on files.
    pub async fn import_read(
        &self,
        reading: impl Into<Arc<Reading>>,
        request: &ImportRequest,
    ) -> Result<ImportReport, PublishError> {
        Ok(self.import_read_with(reading, request, UploadPolicy::Keep).await?.base)
    }

    /// Like [`Self::withdraw_all_with_files`], without the report on files.
    pub async fn withdraw_all(&self, dry_run: bool) -> Result<ImportReport, PublishError> {
        Ok(self.withdraw_all_with_files(dry_run).await?.base)
    }

    /// Like [`Self::note_with_warnings`], without the warnings.
    pub async fn note(&self, new: NewNote, dry_run: bool) -> Result<NoteReport, PublishError> {
        Ok(self.note_with_warnings(new, dry_run).await?.base)
    }

    /// Withdraws a file with all its editions, and deletes them.
    pub async fn take_back(&self, dataset: DatasetName, name: String) -> Result<(), PublishError> {
        self.take_back_editions(dataset, name, None).await
    }

    /// Withdraws one edition of a file, or all of them, and deletes the bytes.
    pub async fn take_back_editions(
        &self,
        dataset: DatasetName,
        name: String,
        only: Option<FileId>,
    ) -> Result<(), PublishError> {
        let request = RemovalRequest { dataset, name, edition: only, is_personal_data: false };
        self.remove(request).await.map(drop)
    }

    /// Like [`Self::tidy_with`], but repairs files only from copies on this disk.
    pub async fn tidy(self, stop: CancellationToken) {
        self.maintain(None, &stop).await;
    }

    /// Reads a new file by inference.
    pub async fn read(
        &self,
        received: Received,
        name: &str,
        media_type: Option<&str>,
    ) -> Result<ReadFile, PublishError> {
        self.read_by(received, (name, media_type), &Instructions::INFER).await
    }

    /// Reads a completed upload by inference.
    pub async fn read_waiting(
        &self,
        upload: UploadId,
        name: &str,
        media_type: Option<&str>,
    ) -> Result<ReadFile, PublishError> {
        let received = self.blocking(move |this| Ok(this.uploads.whole(&upload)?)).await?;
        self.read(received, name, media_type).await
    }

    /// Shares a completed upload.
    pub async fn put_waiting(
        &self,
        upload: UploadId,
        new: NewEdition,
    ) -> Result<EditionReport, PublishError> {
        self.put(self.blocking(move |this| Ok(this.uploads.whole(&upload)?)).await?, new).await
    }

    /// Shares a file.
    pub async fn put(
        &self,
        received: Received,
        new: NewEdition,
    ) -> Result<EditionReport, PublishError> {
        Ok(self.put_or_foresee(received, new, false).await?.base)
    }

    /// Reports the result of sharing a file, and shares nothing.
    pub async fn foresee(
        &self,
        received: Received,
        new: NewEdition,
    ) -> Result<EditionReport, PublishError> {
        Ok(self.put_or_foresee(received, new, true).await?.base)
    }

    /// Shares a file, or with `dry_run` only reports the result.
    pub async fn put_or_foresee(
        &self,
        received: Received,
        new: NewEdition,
        dry_run: bool,
    ) -> Result<UploadReport, PublishError> {
        let (_, mut plan) = self.prepare_new(received, new, FileOptions::default()).await?;
        plan.options.dry_run = dry_run;
        Ok(self.commit(plan).await?)
    }

    /// Reads a file for a dataset, and refuses it if it has findings that are not overridden.
    pub async fn read_edition(
        &self,
        received: Received,
        new: NewEdition,
        options: &FileOptions,
    ) -> Result<(EntityId, ReadFile), PublishError> {
        let (dataset, plan) = self.prepare_new(received, new, options.clone()).await?;
        plan.verdict()?;
        Ok((dataset, plan.file))
    }

    /// Shares a file that was read, or with `dry_run` only reports the result.
    pub async fn put_read(
        &self,
        dataset: EntityId,
        file: ReadFile,
        language: Language,
        dry_run: bool,
    ) -> Result<UploadReport, PublishError> {
        let mut plan = self.plan_read(Some(dataset), file, language).await?;
        plan.options.dry_run = dry_run;
        Ok(self.commit(plan).await?)
    }

    /// Publishes one dataset from a form, with a `file` of it. With `strict`, a validation error
    /// refuses it.
    pub async fn publish(
        &self,
        dataset: NewDataset,
        options: CheckOptions,
        strict: bool,
        file: Option<ReadFile>,
    ) -> Result<PublishReport, PublishError> {
        let details = NewDatasetDetails::default();
        Box::pin(self.publish_with(dataset, details, options, strict, file)).await
    }

    /// Like [`Self::publish`], with a publisher and specifications. `details.conforms_to` must
    /// hold IRIs, as [`Self::plan_joining`] returns them.
    pub async fn publish_with(
        &self,
        dataset: NewDataset,
        details: NewDatasetDetails,
        options: CheckOptions,
        strict: bool,
        file: Option<ReadFile>,
    ) -> Result<PublishReport, PublishError> {
        let mut fields = self.dataset_fields(dataset, details).await?;
        fields.file = file.as_ref().map(|file| file.edition.file);
        let plan = match file {
            Some(file) => Some(self.plan_read(None, file, options.language).await?),
            None => None,
        };

        let options = WriteOptions { check: options, strict, ..WriteOptions::default() };
        let written = self.write_entry(EntryChange::Fields(fields), options, plan);
        Ok(Box::pin(written).await?.report.base)
    }

    /// Composes the description of a dataset from a form. With `strict`, a validation error refuses
    /// it. `details.conforms_to` must hold IRIs, as [`Self::plan_joining`] returns them.
    #[doc(hidden)]
    pub async fn compose(
        &self,
        dataset: NewDataset,
        details: NewDatasetDetails,
        options: CheckOptions,
        strict: bool,
    ) -> Result<Description, PublishError> {
        let description = self.blocking(move |this| {
            let description = other_publisher::compose(dataset, &details, &this.index)?;
            specifications::with_conforms_to(description, &details.conforms_to)
        });
        let description = description.await?;
        if strict {
            let findings = check::description(RecordKind::Dataset, &description, options);
            refuse_errors(&findings, options.profile)?;
        }
        Ok(description)
    }

    /// Publishes the one entry of a file. With `strict`, a validation error refuses it.
    pub async fn publish_rdf(
        &self,
        bytes: impl AsRef<[u8]> + Send + 'static,
        place: Place,
        options: CheckOptions,
        strict: bool,
    ) -> Result<PublishReport, PublishError> {
        let change = self.read_entry(bytes, place, options, strict).await?;
        let options = WriteOptions { check: options, ..WriteOptions::default() };
        Ok(Box::pin(self.write_entry(change, options, None)).await?.report.base)
    }

    /// Publishes one entry that was composed already, together with a `file` of it.
    pub async fn publish_description(
        &self,
        kind: RecordKind,
        description: Description,
        options: CheckOptions,
        file: Option<ReadFile>,
    ) -> Result<PublishReport, PublishError> {
        let plan = match file {
            Some(file) => Some(self.plan_read(None, file, options.language).await?),
            None => None,
        };
        Ok(Box::pin(self.publish_entry(kind, description, options, plan)).await?)
    }

    /// See [`Review::pending_editions`](super::Review::pending_editions).
    #[doc(hidden)]
    pub fn pending_editions(&self) -> Result<Vec<PendingEdition>, PublishError> {
        self.review.pending_editions()
    }

    /// Returns a held edition and the path of its bytes. Unlike [`Self::held_download`], it cannot
    /// redact, and so refuses an original.
    #[doc(hidden)]
    pub async fn held_file(&self, id: &str) -> Result<(HeldEdition, PathBuf), CommitError> {
        let (held, path) = self.find_held(id).await?;
        if held.is_original {
            return Err(refused("the held edition must be redacted", "use `held_download`").into());
        }
        Ok((held, path))
    }

    /// Like [`Self::prepare_held_with`], under the redaction rules that the file has.
    #[doc(hidden)]
    pub async fn prepare_held(
        &self,
        id: &str,
        anyway: bool,
        language: Language,
    ) -> Result<EditionPlan, CommitError> {
        self.prepare_held_with(id, anyway, None, language).await
    }

    /// Like [`Self::accept_edition_with`], under the redaction rules that the file has.
    #[doc(hidden)]
    pub async fn accept_edition(
        &self,
        id: &str,
        anyway: bool,
        language: Language,
    ) -> Result<PendingEdition, CommitError> {
        self.accept_edition_with(id, anyway, None, language).await
    }

    async fn prepare_new(
        &self,
        received: Received,
        new: NewEdition,
        file: FileOptions,
    ) -> Result<(EntityId, EditionPlan), PublishError> {
        let NewEdition { dataset, name, media_type, anyway, language } = new;
        let dataset = self.own_dataset(dataset).await?;
        let options = EditionOptions::new(Some(dataset), &name, PROGRAM, language);
        let options = EditionOptions { media_type, file, anyway, ..options };
        Ok((dataset, self.prepare(EditionSource::New(received), options).await?))
    }

    /// Plans a file whose findings the caller has already answered.
    async fn plan_read(
        &self,
        dataset: Option<EntityId>,
        file: ReadFile,
        language: Language,
    ) -> Result<EditionPlan, PublishError> {
        let options = EditionOptions::new(dataset, file.name(), PROGRAM, language);
        let is_submitted = !file.is_shared;
        self.plan(file, EditionOptions { anyway: true, ..options }, is_submitted).await
    }
}
