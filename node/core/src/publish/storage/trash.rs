//! Listing, finding and deleting the files in the trash.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use dela_catalogue::language::Language;
use dela_dataset::{Event, TrashReason};
use dela_files::has_hash;
use dela_protocol::api::{RemovalReport, TrashList, TrashedFile};
use dela_protocol::edition::Editions;
use dela_protocol::id::EntityId;

use super::own_files::{OwnFiles, TrashOrigin, Trashed};
use crate::publish::state::Change;
use crate::publish::{PublishError, Publisher, blocking};
use crate::query::{DatasetName, IndexError};

mod redacted;
mod restore;

/// The shortest prefix that names an entry by its id or by the hash of an edition.
const PREFIX_DIGITS_MIN: usize = 8;

/// Why an operation on the trash failed.
#[derive(Debug, thiserror::Error)]
pub enum TrashError {
    /// No file in the trash has this id or name.
    #[error("the trash has no file \"{0}\"")]
    NotFound(String),
    /// Several files match.
    #[error("several files in the trash match \"{name}\": {}", ids.join(", "))]
    Ambiguous {
        /// The name that was given.
        name: String,
        /// The ids of the matching files.
        ids: Vec<String>,
    },
    /// The request must name the dataset and the file.
    #[error("the name or the dataset of this file is not known")]
    UnknownOrigin,
    /// The dataset has a different file with this name.
    #[error("the dataset already has another file named \"{0}\"")]
    NameTaken(String),
    /// The file does not match its hash.
    #[error("the file in the trash is damaged: {} does not match its hash", .0.display())]
    Damaged(PathBuf),
    /// An edition has the same bytes as one that was removed as personal data.
    #[error("the same content was removed because it contains personal data")]
    PersonalData,
    /// Publishing the file failed.
    #[error(transparent)]
    Publish(#[from] PublishError),
}

/// Where a file is recovered to. By default that is where it came from.
#[derive(Debug, Clone)]
pub struct RecoverRequest {
    /// The dataset to restore the file to.
    pub dataset: Option<DatasetName>,
    /// The name to give the file.
    pub name: Option<String>,
    /// Whether to share it despite privacy findings.
    pub anyway: bool,
    /// The language of the report.
    pub language: Language,
}

impl Publisher {
    /// Lists the trash. Reads the disk.
    pub fn trash(&self) -> Result<TrashList, PublishError> {
        let mut views = Vec::new();
        for trashed in self.own_files.trashed()? {
            let mut view = trashed.view();
            if let Some(origin) = &trashed.origin
                && self.own_files.was_dropped(origin)?
            {
                TrashReason::Removed.name().clone_into(&mut view.reason);
            }
            views.push(view);
        }
        Ok(views.into())
    }

    /// Returns the groups of files in the trash that return together with their dataset: each dataset
    /// with the ids of its entries. Reads the disk.
    #[doc(hidden)]
    pub fn trashed_datasets(&self) -> Result<Vec<(EntityId, Vec<String>)>, PublishError> {
        let group = |dataset: EntityId| {
            let entries = self.own_files.last_withdrawal(dataset);
            let ids: Vec<String> = entries.into_iter().map(|trashed| trashed.id).collect();
            (!ids.is_empty()).then_some((dataset, ids))
        };
        let datasets = self.own_files.states.find(|summary| !summary.trash.is_empty())?;
        Ok(datasets.into_iter().filter_map(group).collect())
    }

    /// Finds an entry by its id, the name of its file, or the hash of an edition.
    async fn trashed(&self, name: &str) -> Result<Trashed, TrashError> {
        let mut entries = self.blocking(|this| Ok(this.own_files.trashed()?)).await?;
        let has_prefix = |id: &str| name.len() >= PREFIX_DIGITS_MIN && id.starts_with(name);
        // An id takes precedence over the names of files and the hashes of editions.
        if entries.iter().any(|trashed| has_prefix(&trashed.id)) {
            entries.retain(|trashed| has_prefix(&trashed.id));
        } else {
            entries.retain(|trashed| {
                trashed.origin.as_ref().is_some_and(|origin| origin.entry.name == name)
                    || trashed.editions.iter().any(|edition| has_prefix(&edition.to_string()))
            });
        }
        if entries.len() > 1 {
            let ids = entries.into_iter().map(|trashed| trashed.id).collect();
            return Err(TrashError::Ambiguous { name: name.to_owned(), ids });
        }
        entries.pop().ok_or_else(|| TrashError::NotFound(name.to_owned()))
    }

    /// Returns an entry and the verified path of its newest edition.
    pub async fn trashed_file(&self, name: &str) -> Result<(TrashedFile, PathBuf), TrashError> {
        let entry = self.trashed(name).await?;
        let newest =
            *entry.editions.first().ok_or_else(|| TrashError::NotFound(name.to_owned()))?;
        let path = entry.path(&newest);
        let path_to_verify = path.clone();
        let view_if_intact =
            blocking(move || Ok(has_hash(&path_to_verify, &newest).then(|| entry.view())));
        match view_if_intact.await? {
            Some(view) => Ok((view, path)),
            None => Err(TrashError::Damaged(path)),
        }
    }

    /// Erases one entry as personal data. Of the public editions, only those with the same bytes go too.
    pub async fn erase_trashed_personal_data(
        &self,
        name: &str,
    ) -> Result<(TrashedFile, RemovalReport), TrashError> {
        let locked = self.lock().await;
        self.refuse_while_held_for_twin().map_err(PublishError::from)?;
        let trashed = self.trashed(name).await?;
        let origin = trashed.origin.clone().ok_or(TrashError::UnknownOrigin)?;

        let view = blocking(move || Ok(trashed.view())).await?;
        Ok((view, self.remove_trashed_personal_data(&locked, origin).await?))
    }

    /// Permanently deletes one entry, or all of them. Returns the deleted entries. The files of
    /// withdrawn and restricted datasets get signed removals, so that other nodes erase their rows.
    pub async fn delete_trashed(&self, name: Option<&str>) -> Result<TrashList, TrashError> {
        let locked = self.lock().await;
        self.refuse_while_held_for_twin().map_err(PublishError::from)?;
        let entries = match name {
            Some(name) => vec![self.trashed(name).await?],
            None => self.blocking(|this| Ok(this.own_files.trashed()?)).await?,
        };

        let planned = self.blocking(move |Self { own_files, .. }| {
            let views: Vec<TrashedFile> = entries.iter().map(Trashed::view).collect();
            let mut by_dataset: BTreeMap<EntityId, BTreeSet<String>> = BTreeMap::new();
            for Trashed { id, origin, .. } in entries {
                // An entry that belongs to no dataset has no state to update, and is deleted at
                // once.
                let Some(TrashOrigin { dataset, .. }) = origin else {
                    own_files.trash.delete(&id)?;
                    continue;
                };
                by_dataset.entry(dataset).or_default().insert(id);
            }
            own_files.forget_check();

            let change =
                |(dataset, entries)| Change::new(dataset, vec![Event::EmptyTrash { entries }]);
            Ok((views, by_dataset.into_iter().map(change).collect()))
        });

        let (views, changes) = planned.await?;
        locked.transact(changes).await?;
        Ok(views.into())
    }
}

impl OwnFiles {
    /// Returns the files that left when a dataset was last withdrawn or restricted, in their order.
    fn last_withdrawal(&self, dataset: EntityId) -> Vec<Trashed> {
        let state = self.states.read(dataset);
        let group = state.last_withdrawal();
        let mut trashed = self.trashed_of(dataset);
        trashed.retain(|trashed| group.iter().any(|entry| entry.id == trashed.id));
        trashed
    }

    /// Returns whether a file lacks its record because the agency had signed a later list without it,
    /// as after a restore. Release 0.2.0 leaves no other trace of a removal.
    fn was_dropped(&self, origin: &TrashOrigin) -> Result<bool, IndexError> {
        let TrashOrigin { dataset, entry, .. } = origin;
        if entry.reason != TrashReason::Unlisted {
            return Ok(false);
        }

        let own = self.index.own();
        let list = EntityId::of(&own, &Editions::iri(dataset));
        let Some(list_record) = self.index.reader().newest_of(&own, &list)? else {
            return Ok(false);
        };

        // The list lacks the file, although it was signed after all its editions.
        let listed_at = list_record.issued_at();
        let postdates_editions = entry.editions.iter().all(|edition| edition.issued_at < listed_at);
        Ok(postdates_editions && listed_at <= entry.trashed_at)
    }
}
