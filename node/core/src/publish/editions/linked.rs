//! Sharing and retiring the files that were fetched from links.
//!
//! Invariant: a manually uploaded file is never replaced or removed automatically.

use std::collections::{BTreeMap, BTreeSet};

use dela_dataset::{Event, File, Supplier};
use dela_protocol::id::{EntityId, FileId};

use crate::publish::state::Change;
use crate::publish::{CommitError, EditionPlan, PublishError, Publisher};

/// The file that a link delivers, as it is now.
#[derive(Debug, Clone)]
pub(crate) struct LinkedFile {
    /// Its name in the dataset, which a person may have changed.
    pub(crate) name: String,
    pub(crate) owner: FileOwner,
    /// The link's last file that was published.
    pub(crate) delivered: Option<FileId>,
    /// The link's file that is held.
    pub(crate) held: Option<FileId>,
}

/// The origin of a file's newest edition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FileOwner {
    /// The dataset has no such file.
    Nobody,
    Link,
    Upload,
}

impl Publisher {
    /// Returns the file that a link knows by a name. `fetched` is the file that it has just returned.
    pub(crate) async fn linked_file(
        &self,
        dataset: EntityId,
        name: &str,
        fetched: Option<FileId>,
    ) -> Result<LinkedFile, PublishError> {
        let name = name.to_owned();
        self.blocking(move |this| {
            let state = this.own_files.state(dataset)?;
            let file = state.link_file(&name);
            // A state that was rebuilt from the records does not know where its editions came from.
            let has_fetched_bytes = |file: &File| {
                let newest = &file.editions[0];
                file.link.is_none()
                    && newest.supplier == Supplier::Unknown
                    && Some(newest.hash) == fetched
            };
            let owner = match file.filter(|file| file.is_public()) {
                None => FileOwner::Nobody,
                Some(file) if file.is_from_link() || has_fetched_bytes(file) => FileOwner::Link,
                Some(_) if this.is_listed(&dataset)? => FileOwner::Link,
                Some(_) => FileOwner::Upload,
            };

            let hold = file.and_then(|file| file.hold.as_ref());
            Ok(LinkedFile {
                name: state.present_name(file.map(|file| file.key), &name).to_owned(),
                owner,
                delivered: file.and_then(|file| file.link.as_ref()?.delivered),
                held: hold.filter(|hold| hold.supplier == Supplier::Link).map(|hold| hold.hash),
            })
        })
        .await
    }

    /// Commits a file from the link `name`, unless someone has replaced it, or has removed it after it
    /// `was_shared`. Returns whether it is a new edition.
    pub(crate) async fn commit_linked(
        &self,
        plan: EditionPlan,
        (dataset, name): (EntityId, &str),
        was_shared: bool,
    ) -> Result<bool, CommitError> {
        let locked = self.lock_for_publishing().await?;
        // The file may have been removed while it was being fetched.
        if self.is_link_paused(dataset, name) {
            return Err(PublishError::NoFile(name.to_owned()).into());
        }

        match self.linked_file(dataset, name, Some(plan.file.edition.file)).await?.owner {
            FileOwner::Upload => return Err(PublishError::OtherFile.into()),
            FileOwner::Nobody if was_shared => return Err(PublishError::OtherFile.into()),
            FileOwner::Nobody | FileOwner::Link => {}
        }

        let (report, _) = Box::pin(locked.commit(None, dataset, plan)).await?;
        Ok(report.is_new)
    }

    /// Returns how many bytes a file takes on the disk, with all its editions. Reads the disk.
    pub(crate) fn bytes_of(&self, dataset: EntityId, name: &str) -> u64 {
        let state = self.own_files.states.read(dataset);
        let editions = state.file(name).into_iter().flat_map(|file| &file.editions);
        editions.map(|edition| self.files.bytes_of(&edition.hash)).sum()
    }

    /// Withdraws the files that still come from these links, which are gone.
    pub(crate) async fn retire_linked(
        &self,
        links: Vec<(EntityId, String)>,
    ) -> Result<(), PublishError> {
        if links.is_empty() {
            return Ok(());
        }
        let mut by_dataset: BTreeMap<EntityId, Vec<String>> = BTreeMap::new();
        for (dataset, name) in links {
            by_dataset.entry(dataset).or_default().push(name);
        }

        let locked = self.lock_for_publishing().await?;
        let changes = self.blocking(move |this| {
            let mut changes = Vec::new();
            for (dataset, names) in by_dataset {
                let state = this.own_files.follow(dataset)?;
                let has_public_file =
                    names.iter().any(|name| state.link_file(name).is_some_and(File::is_public));
                if has_public_file {
                    let event = Event::Unlink { names, is_listed: this.is_listed(&dataset)? };
                    changes.push(Change::new(dataset, vec![event]));
                }
            }
            Ok(changes)
        });
        locked.transact(changes.await?).await
    }

    /// Discards the held files of all links except these.
    pub(crate) async fn discard_holds_of_other_links(
        &self,
        links: BTreeSet<(EntityId, String)>,
    ) -> Result<(), PublishError> {
        let _lock = self.lock().await;
        self.blocking(move |Self { own_files, .. }| {
            let datasets_with_holds = own_files.states.find(|summary| summary.held.0 > 0)?;
            for dataset in datasets_with_holds {
                for (file, hold) in own_files.states.read(dataset).holds() {
                    let link_name = file.link.as_ref().map_or(&hold.name, |link| &link.name);
                    let is_of_other_link = hold.supplier == Supplier::Link
                        && !links.contains(&(dataset, link_name.clone()));
                    if is_of_other_link {
                        own_files.discard(dataset, &hold.name, hold.hash)?;
                    }
                }
            }
            Ok(())
        })
        .await
    }
}
