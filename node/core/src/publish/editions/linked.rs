//! Sharing and retiring the files that were fetched from links.
//!
//! Invariants: a manually uploaded file is never replaced or removed automatically. A fetched file
//! whose link is gone moves to the trash, because it may be the only copy. A listed file is
//! deleted, because its owner has the last word.

use std::collections::BTreeMap;

use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};

use super::without_files;
use crate::publish::storage::own_files::{FileIntent, hashes};
use crate::publish::{CommitError, EditionPlan, PublishError, Publisher};

/// A file that was fetched from a link.
#[derive(Debug, Clone)]
pub(crate) struct LinkedFile {
    pub(crate) dataset: EntityId,
    pub(crate) name: String,
    /// The link's latest editions.
    pub(crate) editions: Vec<FileId>,
}

/// The origin of a file's newest edition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Supplier {
    /// The dataset has no such file.
    Nobody,
    Link,
    Upload,
}

impl Publisher {
    /// Returns the origin of the newest edition under a link's file name.
    pub(crate) async fn supplier(&self, linked: LinkedFile) -> Result<Supplier, PublishError> {
        self.blocking(move |this| {
            let own_files = &this.own_files;
            let file = own_files
                .signed(&linked.dataset)?
                .into_iter()
                .find(|file| file.name == linked.name);
            let Some(newest) = file.as_ref().and_then(DataFile::newest) else {
                return Ok(Supplier::Nobody);
            };
            // Staff may have made an edition current that the link no longer remembers.
            let is_linked = linked.editions.contains(&newest.file)
                || own_files.is_linked(&linked.dataset, &newest.file)?
                || this.is_listed(&linked.dataset)?;
            Ok(if is_linked { Supplier::Link } else { Supplier::Upload })
        })
        .await
    }

    /// Commits a file from a link, unless someone has replaced it, or has removed it after it
    /// `was_shared`. Returns whether it is a new edition.
    pub(crate) async fn commit_linked(
        &self,
        mut plan: EditionPlan,
        linked: LinkedFile,
        was_shared: bool,
        editions_max: usize,
    ) -> Result<bool, CommitError> {
        let locked = self.lock_for_publishing().await?;
        let dataset = linked.dataset;
        // The file may have been removed while it was being fetched.
        if self.is_link_paused(dataset, &linked.name) {
            return Err(PublishError::NoFile(linked.name).into());
        }
        match self.supplier(linked).await? {
            Supplier::Upload => return Err(PublishError::OtherFile.into()),
            Supplier::Nobody if was_shared => return Err(PublishError::OtherFile.into()),
            Supplier::Nobody | Supplier::Link => {}
        }
        plan.file.editions_max = editions_max;
        Ok(Box::pin(locked.commit(None, dataset, plan)).await?.0.is_new)
    }

    /// Returns how many bytes a file takes on the disk, with all its editions.
    pub(crate) async fn bytes_of(
        &self,
        dataset: EntityId,
        name: &str,
    ) -> Result<u64, PublishError> {
        let name = name.to_owned();
        self.blocking(move |this| {
            let shared = this.own_files.signed(&dataset)?.into_iter();
            let editions = shared.filter(|file| file.name == name).flat_map(|file| file.editions);
            Ok(editions.map(|edition| this.files.bytes_of(&edition.file)).sum())
        })
        .await
    }

    /// Withdraws files that still come from their links, and moves them to the trash.
    pub(crate) async fn retire_linked(&self, linked: Vec<LinkedFile>) -> Result<(), PublishError> {
        if linked.is_empty() {
            return Ok(());
        }

        let locked = self.lock_for_publishing().await?;
        let mut by_dataset: BTreeMap<EntityId, Vec<String>> = BTreeMap::new();
        for file in linked {
            if self.supplier(file.clone()).await? == Supplier::Link {
                by_dataset.entry(file.dataset).or_default().push(file.name);
            }
        }

        let mut statements = Vec::new();
        let mut intent = FileIntent::default();
        for (dataset, names) in by_dataset {
            let mut editions = locked.editions(dataset).await?;
            let retired: Vec<DataFile> =
                editions.files.extract_if(.., |file| names.contains(&file.name)).collect();
            intent.released.extend(hashes(&retired));
            let retire = move |this: &Self| {
                if !this.is_listed(&dataset)? {
                    this.own_files.trash_unlinked(&dataset, retired.clone())?;
                }
                this.storage.retract_files(dataset, &retired)
            };
            self.blocking(retire).await?;
            statements.push(without_files(&editions));
        }

        if statements.is_empty() {
            return Ok(());
        }
        locked.send_with(statements, intent).await.map(drop)
    }
}
