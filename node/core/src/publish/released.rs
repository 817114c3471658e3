//! The released methods that share a file. Each is a call of `prepare` and `commit`.

use dela_catalogue::check::CheckOptions;
use dela_catalogue::language::Language;
use dela_files::Received;
use dela_protocol::api::{EditionReport, NewDataset, NewDatasetDetails, PublishReport};
use dela_protocol::description::Description;
use dela_protocol::id::EntityId;
use dela_protocol::record::RecordKind;

use super::{
    EditionOptions, EditionPlan, EditionSource, FileOptions, PublishError, Publisher, ReadFile,
    Submitter, UploadReport, blocking,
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
    /// Shares a completed upload.
    pub async fn put_waiting(
        &self,
        upload: UploadId,
        new: NewEdition,
    ) -> Result<EditionReport, PublishError> {
        let uploads = self.uploads.clone();
        self.put(blocking(move || Ok(uploads.whole(&upload)?)).await?, new).await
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
        self.publish_with(dataset, NewDatasetDetails::default(), options, strict, file).await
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
        let description = self.compose(dataset, details, options, strict).await?;
        self.publish_description(RecordKind::Dataset, description, options, file).await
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
        let is_submitted = file.is_uploaded;
        self.plan(file, EditionOptions { anyway: true, ..options }, is_submitted).await
    }
}
