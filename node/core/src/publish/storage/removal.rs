//! Removal of the agency's files.
//!
//! A removal takes effect in this order: the node stops serving the editions, signs and stores the
//! removal, deletes the bytes, and publishes the catalogue without them. Only the last step needs
//! peers and disk space. [`Publisher::settle_removals`] completes any remaining steps, also for the
//! removals that peers return after a restore.
//!
//! Invariant: the publishing lock is held from choosing the editions until they are deleted.

use std::collections::BTreeSet;
use std::io;

use dela_dataset::{Event, Target};
use dela_protocol::api::{KeptBackup, RemovalReport, RemovedEdition};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::record::Statement;
use dela_protocol::removal::Removal;
use dela_protocol::table_schema::FileSchemas;
use dela_protocol::time::Timestamp;
use dela_store::CoveredRecords;

use self::choice::Chosen;
use self::former::FormerHolder;
use crate::control::command::{Command, request};
use crate::publish::backup_receipt::kept_since;
use crate::publish::editions::without_files;
use crate::publish::review::contracts;
use crate::publish::state::Change;
use crate::publish::state::import::delete_old_hold;
use crate::publish::storage::own_files::TrashOrigin;
use crate::publish::{CommitError, Precondition, PublishError, PublishGuard, Publisher};
use crate::query::DatasetName;

mod choice;
mod entries;
pub(crate) mod former;
mod paused_links;
mod settle;
pub(crate) mod shared_edition;
pub(crate) mod whole_dataset;

/// The effect of a removal on the publisher's own copy. Personal data are always erased. Other nodes
/// delete their copies in either case.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Disposal {
    /// It is deleted.
    Erase,
    /// It moves to the trash, from which it can be published again.
    Trash,
}

/// The file or edition to remove.
#[derive(Debug, Clone)]
pub struct RemovalRequest {
    /// The dataset. It may be withdrawn, with the file in the trash.
    pub dataset: DatasetName,
    /// The name of the file.
    pub name: String,
    /// The one edition to remove, instead of all.
    pub edition: Option<FileId>,
    /// Whether the file has personal data. The same bytes are then removed from all the agency's
    /// datasets and from the trash, and a later upload of them is a privacy finding.
    pub is_personal_data: bool,
}

impl Publisher {
    /// Removes a file or one of its editions from every node.
    #[doc(hidden)]
    pub async fn remove(&self, request: RemovalRequest) -> Result<RemovalReport, PublishError> {
        self.remove_in(self.lock().await, request, Disposal::Erase).await
    }

    /// Like [`Self::remove`], if the file meets a precondition.
    #[doc(hidden)]
    pub async fn remove_if(
        &self,
        precondition: &Precondition,
        request: RemovalRequest,
        disposal: Disposal,
    ) -> Result<RemovalReport, CommitError> {
        let locked = self.lock().await;
        locked.require(precondition, &request.dataset, Some(&request.name)).await?;
        Ok(self.remove_in(locked, request, disposal).await?)
    }

    pub(crate) async fn remove_in(
        &self,
        locked: PublishGuard,
        request: RemovalRequest,
        disposal: Disposal,
    ) -> Result<RemovalReport, PublishError> {
        self.refuse_while_held_for_twin()?;
        let disposal = match disposal {
            _ if request.is_personal_data => dela_dataset::Disposal::PersonalData,
            Disposal::Erase => dela_dataset::Disposal::Erase,
            Disposal::Trash => dela_dataset::Disposal::Trash,
        };
        let chosen = self.blocking(move |this| this.own_files.choose(&request, disposal)).await?;
        self.remove_chosen(&locked, chosen, disposal).await
    }

    /// Erases the editions in an entry of the trash as personal data, wherever the same bytes are.
    pub(super) async fn remove_trashed_personal_data(
        &self,
        locked: &PublishGuard,
        origin: TrashOrigin,
    ) -> Result<RemovalReport, PublishError> {
        let chosen = self.blocking(move |this| this.own_files.choose_trashed(&origin)).await?;
        self.remove_chosen(locked, chosen, dela_dataset::Disposal::PersonalData).await
    }

    async fn remove_chosen(
        &self,
        locked: &PublishGuard,
        chosen: Vec<Chosen>,
        disposal: dela_dataset::Disposal,
    ) -> Result<RemovalReport, PublishError> {
        let mut backups = Vec::new();
        if disposal == dela_dataset::Disposal::PersonalData {
            let chosen = chosen.clone();
            backups = self.blocking(move |this| Ok(this.backups_with(&chosen))).await?;
        }

        let is_pending = locked.remove(&chosen, disposal).await?;
        let mut report = self.blocking(move |this| Ok(this.report_removal(&chosen))).await?;
        report.is_pending = is_pending;
        report.is_in_trash = disposal == dela_dataset::Disposal::Trash;
        report.backups = backups;
        report.has_twin = self.index.driver_status().has_twin();
        Ok(report)
    }

    /// Returns whether these bytes were removed from one of the agency's datasets as personal data.
    #[doc(hidden)]
    pub fn is_removed_as_personal_data(&self, file: &FileId) -> bool {
        let is_match = |removal: &Removal| removal.is_personal_data && removal.file == *file;
        self.own_files.own_removals().is_some_and(|set| set.removals().any(is_match))
    }

    /// Waits until the driver has signed and stored the removals.
    pub(in crate::publish) async fn save_removals(&self) -> Result<(), PublishError> {
        request(&self.commands, |reply| Command::Turn { reply }).await.ok_or(PublishError::Stopped)
    }

    /// Returns the known backups that may have any of the chosen editions.
    fn backups_with(&self, chosen: &[Chosen]) -> Vec<KeptBackup> {
        let set = self.own_files.own_removals();
        // An edition that came back after a removal has lost its first date.
        let was_removed =
            |file| set.iter().flat_map(|set| set.removals()).any(|removal| removal.file == file);
        let first_shared = chosen.iter().flat_map(|chosen| &chosen.targets).map(|target| {
            if was_removed(target.hash) { Timestamp::default() } else { target.issued_at }
        });
        kept_since(&self.own_files.data, first_shared.min().unwrap_or_default())
    }

    /// Deletes the copies of removed editions that no state describes.
    fn delete_loose_copies(
        &self,
        chosen: &[Chosen],
        is_personal_data: bool,
    ) -> Result<(), PublishError> {
        for Target { hash, bytes, .. } in chosen.iter().flat_map(|chosen| &chosen.targets) {
            if let Ok(upload) = format!("{hash}-{bytes}").parse() {
                self.uploads.forget(&upload);
            }
        }

        // A state that was damaged has left its holds and contracts behind.
        let own_files = &self.own_files;
        for Chosen { dataset, targets, .. } in chosen {
            let is_removed = |hash| targets.iter().any(|target| Some(target.hash) == hash);
            // Their names are unknown, and any of them may have the same personal data.
            own_files.delete_stray_holds(|owner, _, hash| {
                owner == *dataset && (is_personal_data || is_removed(hash))
            })?;
            for Target { name, .. } in targets {
                delete_old_hold(&own_files.data, *dataset, name)?;
            }
        }
        if is_personal_data {
            for Chosen { dataset, .. } in chosen {
                contracts::delete_strays(
                    &own_files.data,
                    *dataset,
                    &own_files.states.read(*dataset),
                )?;
            }
        }
        own_files.purge()
    }

    fn report_removal(&self, chosen: &[Chosen]) -> RemovalReport {
        let set = self.own_files.own_removals();
        let mut report = RemovalReport::default();
        for Chosen { dataset, targets, .. } in chosen {
            for Target { name, hash, .. } in targets {
                report.is_link_paused |=
                    set.as_ref().is_some_and(|set| set.is_paused(*dataset, name));
                let removed = RemovedEdition::new(*dataset, name.clone(), *hash);
                if !report.editions.contains(&removed) {
                    report.editions.push(removed);
                }
            }
        }

        if let Some(set) = set {
            let datasets: Vec<EntityId> = chosen.iter().map(|chosen| chosen.dataset).collect();
            let files: Vec<FileId> = chosen
                .iter()
                .flat_map(|chosen| &chosen.targets)
                .map(|target| target.hash)
                .collect();
            let former = FormerHolder::all(&self.own_files.data, &set);
            let views = former.iter().filter_map(|former| former.view(&datasets, &files));
            report.former_federations.extend(views);
        }
        report
    }
}

impl PublishGuard {
    /// Removes the chosen editions. Returns whether the catalogue is yet to be published without them.
    async fn remove(
        &self,
        chosen: &[Chosen],
        disposal: dela_dataset::Disposal,
    ) -> Result<bool, PublishError> {
        let change = |chosen: &Chosen| {
            let Chosen { dataset, targets, whole_file } = chosen.clone();
            Change::new(dataset, vec![Event::Remove { targets, whole_file, disposal }])
        };
        let mut deleted = self.transact(chosen.iter().map(change).collect()).await;
        if deleted.is_ok() {
            let copies = chosen.to_vec();
            let is_personal_data = disposal == dela_dataset::Disposal::PersonalData;
            deleted = self
                .blocking(move |this| this.delete_loose_copies(&copies, is_personal_data))
                .await;
        }

        // The catalogue is updated even if deleting has failed.
        let published = self.publish_removals().await;
        if let Err(error) = &published {
            tracing::warn!(%error, "a file is removed here, but the catalogue is not updated yet");
            self.stop_showing(chosen.iter().map(|chosen| chosen.dataset).collect()).await?;
        }

        let is_pending = published.is_err();
        match deleted {
            Ok(()) => Ok(is_pending),
            // The bytes are gone, and the upkeep stores the state when there is room.
            Err(error) if error.is_disk_full() => Ok(is_pending),
            Err(error) => Err(error),
        }
    }

    /// Updates the search and the events for removals that no record shows yet.
    async fn stop_showing(&self, datasets: BTreeSet<EntityId>) -> Result<(), PublishError> {
        let publisher = &self.publisher;
        let agency = publisher.index.own();
        for entity in datasets {
            let command = |reply| Command::Shown { agency, entity, reply };
            drop(request(&publisher.commands, command).await.ok_or(PublishError::Stopped)?);
        }

        // The deleted bytes may have made room for it.
        publisher.save_removals().await?;
        if !publisher.index.reader().removals().is_stored(&agency) {
            return Err(PublishError::Disk(io::Error::other(
                "the file is no longer served, but its removal could not be recorded; do not \
                 restart the node until the data folder is writable",
            )));
        }
        Ok(())
    }
}

/// Returns the statements that replace covered records, without the schemas of affected files.
pub(crate) fn superseding(covered: &CoveredRecords) -> Vec<Statement> {
    let schemas = covered.records.iter().filter_map(dela_protocol::record::Record::file_schemas);
    let iris = schemas.map(|schemas| FileSchemas::iri(&schemas.dataset, &schemas.name));
    let withdrawals = iris.map(|iri| Statement::withdraw(&iri, "its file was removed or replaced"));
    withdrawals.chain([without_files(&covered.remaining)]).collect()
}
