//! Makes an earlier edition of a file the current one.
//!
//! Invariant: an edition that a person replaced with a file of another name gets its own name back,
//! so that last year's rows are not shown under this year's name. Only a person's request renames a
//! file, because a program goes on addressing it by the name that it knows.

use dela_catalogue::language::Language;
use dela_protocol::api::RemovalReport;
use dela_protocol::id::{EntityId, FileId};

use crate::publish::Disposal;
use crate::publish::RemovalRequest;
use crate::publish::{
    CommitError, EditionOptions, EditionSource, PublishError, Publisher, Submitter, UploadReport,
    refused,
};
use crate::query::DatasetName;

impl Publisher {
    /// Publishes an earlier edition of a file again, as its newest.
    #[doc(hidden)]
    pub async fn make_current(
        &self,
        dataset: EntityId,
        name: &str,
        edition: FileId,
        language: Language,
    ) -> Result<UploadReport, CommitError> {
        let options = EditionOptions::new(Some(dataset), name, Submitter::Reviewer, language);
        self.revert(options, edition).await
    }

    /// Like [`Self::make_current`]. An edition that shows what later ones hide needs `options.anyway`.
    #[doc(hidden)]
    pub async fn revert(
        &self,
        options: EditionOptions,
        edition: FileId,
    ) -> Result<UploadReport, CommitError> {
        let plan = Box::pin(self.prepare(EditionSource::Earlier(edition), options)).await?;
        Box::pin(self.commit(plan)).await
    }

    /// Like [`Self::make_current`], for a person: the edition also gets its name back.
    #[doc(hidden)]
    pub async fn go_back(
        &self,
        dataset: EntityId,
        name: &str,
        edition: FileId,
        language: Language,
    ) -> Result<UploadReport, CommitError> {
        let mut options = EditionOptions::new(Some(dataset), name, Submitter::Reviewer, language);
        if let Some(former) = self.former_name(dataset, name, edition).await? {
            options.file.replaces = Some(core::mem::replace(&mut options.name, former));
        }
        self.revert(options, edition).await
    }

    /// Removes a file or an edition for a person. An edition that becomes the newest gets its name
    /// back.
    #[doc(hidden)]
    pub async fn remove_and_go_back(
        &self,
        request: RemovalRequest,
        disposal: Disposal,
        language: Language,
    ) -> Result<RemovalReport, PublishError> {
        let report = self.remove_in(self.lock().await, request.clone(), disposal).await?;
        if let DatasetName::Id(dataset) = request.dataset
            && request.edition.is_some()
            && !report.is_pending
        {
            let restored = Box::pin(self.restore_name(dataset, &request.name, language)).await;
            restored.map_err(|error| {
                refused(
                    format!("the edition was deleted, but the file still has its name: {error}"),
                    "upload the earlier file again under its own name",
                )
            })?;
        }
        Ok(report)
    }

    /// Gives a file its former name back, if its newest edition had another one.
    async fn restore_name(
        &self,
        dataset: EntityId,
        name: &str,
        language: Language,
    ) -> Result<(), CommitError> {
        let files = self.blocking(move |this| Ok(this.own_files.signed(&dataset)?)).await?;
        if let Some(file) = files.iter().find(|file| file.name == name)
            && let Some(newest) = file.newest()
            && self.former_name(dataset, name, newest.file).await?.is_some()
        {
            Box::pin(self.go_back(dataset, name, newest.file, language)).await?;
        }
        Ok(())
    }

    /// Returns an edition's former name, unless a file has it now.
    async fn former_name(
        &self,
        dataset: EntityId,
        name: &str,
        edition: FileId,
    ) -> Result<Option<String>, PublishError> {
        let name = name.to_owned();
        self.blocking(move |this| {
            let state = this.own_files.state(dataset)?;
            let former =
                state.file(&name).and_then(|file| file.edition(edition)?.former_name.clone());
            Ok(former.filter(|former| state.public_file(former).is_none()))
        })
        .await
    }
}
