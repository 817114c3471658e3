//! Makes an earlier edition of a file the current one.
//!
//! Invariant: an edition that a person replaced with a file of another name gets its own name back,
//! so that last year's rows are not shown under this year's name.

use dela_catalogue::language::Language;
use dela_protocol::id::{EntityId, FileId};

use crate::publish::{
    CommitError, EditionOptions, EditionSource, PublishError, Publisher, Submitter, UploadReport,
};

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
        let mut options = EditionOptions::new(Some(dataset), name, Submitter::Reviewer, language);
        if let Some(former) = self.former_name(dataset, edition).await? {
            options.file.replaces = Some(core::mem::replace(&mut options.name, former));
        }
        self.commit(self.prepare(EditionSource::Earlier(edition), options).await?).await
    }

    /// Gives a file the name of the edition that a removal has made its newest.
    #[doc(hidden)]
    pub async fn restore_name(
        &self,
        dataset: EntityId,
        name: &str,
        language: Language,
    ) -> Result<(), CommitError> {
        let files = self.blocking(move |this| Ok(this.own_files.signed(&dataset)?)).await?;
        if let Some(newest) =
            files.iter().find(|file| file.name == name).and_then(|file| file.newest())
            && self.former_name(dataset, newest.file).await?.is_some()
        {
            Box::pin(self.make_current(dataset, name, newest.file, language)).await?;
        }
        Ok(())
    }

    /// Returns an edition's former name, unless a file has it now.
    async fn former_name(
        &self,
        dataset: EntityId,
        edition: FileId,
    ) -> Result<Option<String>, PublishError> {
        self.blocking(move |this| {
            let files = this.own_files.signed(&dataset)?;
            let former = this.guards.read(&dataset)?.former_names.remove(&edition);
            Ok(former.filter(|former| files.iter().all(|file| file.name != *former)))
        })
        .await
    }
}
