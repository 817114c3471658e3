//! Removal of the agency's files, and pausing the links that delivered them.
//!
//! A removal takes effect in this order: the node stops serving the editions, signs and stores the
//! removal, deletes the bytes, and publishes the catalogue without them. Only the last step needs
//! peers and disk space. [`Publisher::settle_removals`] completes any remaining steps, also for the
//! removals that peers return after a restore.
//!
//! Invariant: the publishing lock is held from choosing the editions until they are deleted.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

use dela_os::clock::now;
use dela_protocol::api::{PausedLink, PausedLinkList, RemovalReport, RemovedEdition};
use dela_protocol::edition::{DataFile, Edition, Editions};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::record::{RecordKind, Statement};
use dela_protocol::removal::retraction::Retraction;
use dela_protocol::removal::{Removal, RemovalSet, name_hash};
use dela_protocol::table_schema::FileSchemas;
use dela_protocol::time::Timestamp;
use dela_store::CoveredRecords;

use super::own_files::{FileIntent, TrashEntry, hashes};
use crate::control::command::{Command, request};
use crate::files::cache::DatasetRef;
use crate::files::tables::file_schemas;
use crate::publish::editions::{own_dataset_id, without_files};
use crate::publish::storage::Storage;
use crate::publish::{
    CommitError, EditionPlan, HeldEdition, Precondition, PublishError, PublishGuard, Publisher,
    blocking,
};
use crate::query::{DatasetName, IndexError};

mod disposal;
mod expired;
pub(crate) mod former;
mod settle;
pub(crate) mod shared_edition;
pub(crate) mod whole_dataset;
mod whole_file;

pub use disposal::Disposal;
use former::FormerHolder;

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

/// An edition with its dataset and the name of its file.
pub(crate) type Placed = (EntityId, String, Edition);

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
        let is_personal_data = request.is_personal_data;
        let is_trashed = disposal == Disposal::Trash && !is_personal_data;
        let chosen = self.blocking(move |Self { storage, .. }| {
            let mut chosen = storage.choose(&request)?;
            let retractions = storage.retractions_for(&request, &chosen)?;
            if is_trashed {
                chosen = storage.put_in_trash(chosen)?;
            } else {
                storage.erase_from_trash(&chosen)?;
            }
            let backups = if is_personal_data { storage.backups_with(&chosen) } else { Vec::new() };
            Ok((chosen, retractions, backups))
        });
        let (chosen, retractions, backups) = chosen.await?;
        let mut report = locked.remove(chosen, retractions, is_personal_data).await?;
        (report.is_in_trash, report.backups) = (is_trashed, backups);
        Ok(report)
    }

    /// Returns whether these bytes were removed from one of the agency's datasets as personal data.
    #[doc(hidden)]
    pub fn is_removed_as_personal_data(&self, file: &FileId) -> bool {
        let is_it = |removal: &Removal| removal.is_personal_data && removal.file == *file;
        self.own_files.own_removals().is_some_and(|set| set.removals().any(is_it))
    }

    /// Returns whether the link that delivers a file must not be fetched, because the file was
    /// removed and nobody has resumed the link.
    #[doc(hidden)]
    pub fn is_link_paused(&self, dataset: EntityId, name: &str) -> bool {
        self.own_files.own_removals().is_some_and(|set| set.is_paused(dataset, name))
    }

    /// Commits a job's file if that `is_wanted` under the publishing lock, which removals take too.
    /// Returns whether it is a new edition.
    pub(crate) async fn commit_if(
        &self,
        dataset: EntityId,
        plan: EditionPlan,
        is_wanted: impl FnOnce() -> bool,
    ) -> Result<Option<bool>, CommitError> {
        let locked = self.lock_for_publishing().await?;
        self.own_dataset(DatasetName::Id(dataset)).await?;
        if !is_wanted() {
            return Ok(None);
        }
        Ok(Some(Box::pin(locked.commit(None, dataset, plan)).await?.0.is_new))
    }

    /// Lists the paused links.
    #[doc(hidden)]
    pub fn paused_links(&self) -> PausedLinkList {
        if self.own_files.own_removals().is_none() {
            return PausedLinkList::default();
        }
        let links = self.index.links().declared().into_iter();
        let paused = links.filter(|link| self.is_link_paused(link.dataset, &link.file_name));
        let mut list = PausedLinkList::default();
        list.links
            .extend(paused.map(|link| PausedLink::new(link.dataset, link.file_name, link.address)));
        list
    }

    /// Resumes the paused links of a dataset, or the one that delivers the file `name`. Returns
    /// those links.
    #[doc(hidden)]
    pub async fn resume_links(
        &self,
        dataset: DatasetName,
        name: Option<String>,
    ) -> Result<PausedLinkList, PublishError> {
        let dataset = self.own_dataset(dataset).await?;
        let mut list = self.paused_links();
        list.links.retain(|link| {
            link.dataset == dataset && name.as_ref().is_none_or(|n| *n == link.name)
        });
        self.resume(&list.links).await?;
        Ok(list)
    }

    /// Resumes the paused links, except those whose files were removed as personal data.
    #[doc(hidden)]
    pub async fn resume_ordinary_links(&self) -> Result<(), PublishError> {
        let mut links = self.paused_links().links;
        let set = self.own_files.own_removals();
        links.retain(|link| {
            let mut removals = set.iter().flat_map(|set| set.removals());
            let dataset = link.dataset;
            let name = name_hash(&link.name);
            !removals.any(|removal| {
                removal.is_personal_data && (removal.dataset, removal.name) == (dataset, name)
            })
        });
        self.resume(&links).await
    }

    async fn resume(&self, links: &[PausedLink]) -> Result<(), PublishError> {
        if links.is_empty() {
            return Ok(());
        }
        self.storage.change_removals(|set| {
            for link in links {
                set.resume(link.dataset, &link.name);
            }
        })?;
        self.save_removals().await?;
        let state = self.index.links().clone();
        let links = links.to_vec();
        blocking(move || {
            for link in links {
                state.update_file(&link.dataset, &link.name, |entry| entry.resume(now()))?;
            }
            state.refresh();
            Ok(())
        })
        .await
    }

    /// Waits until the driver has signed and stored the removals.
    async fn save_removals(&self) -> Result<(), PublishError> {
        request(&self.commands, |reply| Command::Turn { reply }).await.ok_or(PublishError::Stopped)
    }
}

impl Storage {
    fn next_removal_time(&self) -> Timestamp {
        now().max(self.own_files.latest_removal().after(core::time::Duration::from_millis(1)))
    }

    fn change_removals(&self, change: impl Fn(&mut RemovalSet)) -> Result<(), PublishError> {
        let reader = self.index.reader();
        let own = self.index.own();
        let catalogue = reader.catalogue(&own).ok_or(IndexError::Incomplete(own))?;
        reader.removals().change(&catalogue.agency, change);
        Ok(())
    }

    /// Fails for a name that still leads visitors to a renamed file, so that the file does not seem to
    /// be gone. Removing it instead could delete editions that the request did not mean.
    fn refuse_former_name(&self, dataset: EntityId, name: &str) -> Result<(), PublishError> {
        let named = DatasetRef { agency: self.index.own(), dataset };
        let files = self.own_files.signed(&dataset)?;
        if files.iter().any(|file| file.name == name) {
            return Ok(());
        }
        for file in files {
            let schemas = file_schemas(&self.index, named, &file.name)?;
            if schemas
                .is_some_and(|schemas| schemas.former_names.iter().any(|former| former == name))
            {
                return Err(crate::publish::refused(
                    format!("{name} is still shared, and is now named {}", file.name),
                    "nothing was removed; use its current name, with an edition to remove only that",
                ));
            }
        }
        Ok(())
    }

    /// Returns the editions that a request removes, among the shared files and in the trash.
    fn choose(&self, request: &RemovalRequest) -> Result<Vec<Placed>, PublishError> {
        let RemovalRequest { name, edition, is_personal_data, .. } = request;
        let dataset = self.dataset_to_remove_from(&request.dataset)?;
        let is_named = |(of, file, one): &Placed| {
            *of == dataset && file == name && edition.is_none_or(|only| only == one.file)
        };

        let mut shared = Vec::new();
        for (dataset, files) in self.own_files.all_signed()? {
            shared.extend(files.iter().flat_map(|file| placed(dataset, file)));
        }
        let entries = self.own_files.trash().entries()?;
        let mut trashed: Vec<Placed> = entries.iter().flat_map(trashed_editions).collect();
        for (dataset, file) in self.own_files.awaiting_trash()? {
            trashed.extend(placed(dataset, &file));
        }

        let mut chosen: Vec<Placed> =
            shared.iter().filter(|candidate| is_named(candidate)).cloned().collect();
        if chosen.is_empty() || *is_personal_data {
            chosen.extend(trashed.iter().filter(|candidate| is_named(candidate)).cloned());
        } else {
            // These are still editions of the shared file.
            let superseded = entries.iter().filter(|entry| entry.is_superseded());
            chosen.extend(superseded.flat_map(trashed_editions).filter(is_named));
        }
        if chosen.is_empty() && *is_personal_data {
            let removed = self.ordinarily_removed(dataset, name).into_iter().filter(is_named);
            trashed.extend(removed.clone());
            chosen.extend(removed);
            let past = self.past_editions(|file| Some(file) == edition.as_ref())?;
            chosen.extend(past.into_iter().filter(|(of, ..)| *of == dataset));
        }

        if chosen.is_empty() {
            self.refuse_former_name(dataset, name)?;
            let what =
                edition.map_or_else(|| name.clone(), |hash| format!("{name}, edition {hash}"));
            return Err(PublishError::NoFile(what));
        }

        if *is_personal_data {
            let mut files: BTreeSet<FileId> = chosen.iter().map(|(.., one)| one.file).collect();
            let kept: BTreeSet<FileId> =
                shared.iter().chain(&trashed).map(|(.., one)| one.file).collect();
            // Other files may have the bytes of this file's expired editions.
            let copied = self.past_editions(|file| kept.contains(file))?.into_iter();
            let copied = copied.filter(|past| is_named(past) && !self.is_of_removed_file(past));
            files.extend(copied.map(|(.., one)| one.file));
            let past = self.past_editions(|file| files.contains(file))?;
            let all = shared.into_iter().chain(trashed).chain(past);
            chosen = all.filter(|(.., one)| files.contains(&one.file)).collect();
        }
        Ok(chosen)
    }

    /// Returns whether an edition belongs to an earlier file of its name, which was removed.
    fn is_of_removed_file(&self, (dataset, name, edition): &Placed) -> bool {
        self.own_files.own_removals().is_some_and(|set| {
            set.retracting(*dataset, name, edition.issued_at).any(|found| found.name().is_some())
        })
    }

    /// Returns the editions of a file that were removed, but not as personal data.
    fn ordinarily_removed(&self, dataset: EntityId, name: &str) -> Vec<Placed> {
        let set = self.own_files.own_removals();
        let removals = set.iter().flat_map(|set| set.removals()).filter(|removal| {
            !removal.is_personal_data
                && removal.dataset == dataset
                && removal.name == name_hash(name)
        });
        let edition = |removal: &Removal| expired::bare_edition(removal.file, removal.through);
        removals.map(|removal| (dataset, name.to_owned(), edition(removal))).collect()
    }

    /// Finds one of the agency's datasets, also if it is withdrawn or hidden, or only the trash has it.
    fn dataset_to_remove_from(&self, name: &DatasetName) -> Result<EntityId, PublishError> {
        let own = self.index.own();
        match self.index.record(&self.index.own_first(name.clone())?) {
            Ok(record) => own_dataset_id(&self.index, &record),
            Err(IndexError::Withdrawn { iri, .. } | IndexError::Hidden { iri, .. }) => {
                Ok(EntityId::of(&own, &iri))
            }
            // A move does not carry withdrawals over.
            Err(error @ IndexError::NotFound(_)) => self.trashed_dataset(name)?.ok_or(error.into()),
            Err(error) => Err(error.into()),
        }
    }

    /// Returns the dataset with this name, if it is the only such one with files in the trash.
    fn trashed_dataset(&self, name: &DatasetName) -> Result<Option<EntityId>, PublishError> {
        let entries = self.own_files.trash().entries()?;
        let datasets = entries.iter().filter_map(|entry| Some(entry.origin()?.dataset));
        let is_named = |dataset: &EntityId| match name {
            DatasetName::Id(id) => dataset == id,
            DatasetName::Prefix(prefix) => dataset.to_string().starts_with(prefix),
            DatasetName::Iri(iri) => *dataset == EntityId::of(&self.index.own(), iri),
        };
        let mut found: BTreeSet<EntityId> = datasets.filter(is_named).collect();
        Ok(if found.len() == 1 { found.pop_first() } else { None })
    }

    /// Stops serving editions, by adding their removals and retractions.
    fn add_removals(
        &self,
        chosen: &[Placed],
        retractions: &[Retraction],
        is_personal_data: bool,
    ) -> Result<(), PublishError> {
        let removed_at = self.next_removal_time();
        let mut removals = Vec::new();
        let mut uploaded = BTreeMap::new();
        for (dataset, ..) in chosen {
            uploaded.insert(*dataset, self.own_files.uploaded(dataset)?);
        }

        for (dataset, name, edition) in chosen {
            let is_shared = self.own_files.signed(dataset)?.iter().any(|file| file.name == *name);
            let is_uploaded = uploaded.get(dataset).is_some_and(|names| names.contains(name));
            let mut removal = Removal::new(*dataset, name, edition, removed_at);
            removal.is_personal_data = is_personal_data;
            if !retractions.iter().any(|retraction| {
                retraction.dataset == *dataset && retraction.name() == Some(removal.name)
            }) {
                for former in self.former_names_of(*dataset, name, edition)? {
                    let mut renamed = removal;
                    renamed.name = name_hash(&former);
                    removals.push(renamed);
                }
            }
            removal.is_linked = (is_shared && !is_uploaded)
                || self.index.links().has_fetched(dataset, name, &edition.file);
            removals.push(removal);
        }

        self.change_removals(|set| {
            for removal in &removals {
                set.add_own(*removal);
            }
            set.retract(retractions, now());
        })
    }

    /// Deletes the bytes of removed editions, unless another file shares them. It writes nothing,
    /// so it also works on a full disk.
    fn delete_bytes(
        &self,
        chosen: &[Placed],
        retractions: &[Retraction],
    ) -> Result<(), PublishError> {
        let mut unused: BTreeSet<FileId> = chosen.iter().map(|(.., one)| one.file).collect();
        for files in self.own_files.all_signed()?.values() {
            unused = &unused - &hashes(files);
        }
        for (dataset, file) in self.own_files.awaiting_trash()? {
            if !chosen.iter().any(|(of, name, _)| *of == dataset && *name == file.name) {
                unused = &unused - &hashes(&[file]);
            }
        }

        // While the catalogue is incomplete, a record that shares the bytes may be missing.
        if !self.is_incomplete() {
            self.files.remove(&unused)?;
        }
        for (.., edition) in chosen {
            if let Ok(upload) = format!("{}-{}", edition.file, edition.bytes).parse() {
                self.uploads.forget(&upload);
            }
        }

        for HeldEdition { dataset, name, .. } in self.held.all()? {
            let is_retracted = retractions.iter().any(|retraction| {
                retraction.dataset == dataset && retraction.name() == Some(name_hash(&name))
            });
            // Another file may have taken an earlier name of the removed one.
            if is_retracted && self.own_files.signed(&dataset)?.iter().all(|file| file.name != name)
            {
                self.held.delete(&dataset, &name)?;
            }
        }

        for (dataset, name, _) in chosen {
            // A held edition whose label is damaged may be a copy of the removed one.
            if self.held.find(dataset, name).is_none() {
                self.held.delete(dataset, name)?;
            }
        }
        self.purge_trash()
    }

    /// Gives an edition that is shared again after its removal a later time than that removal
    /// covers. It may come from the trash, or the clock may have been set back.
    pub(crate) fn reissue_removed(&self, statement: &mut Statement) -> Result<(), PublishError> {
        if statement.kind != RecordKind::Editions {
            return Ok(());
        }
        let set = self.own_files.own_removals();
        let Some((set, mut editions)) = set.zip(Editions::decode(&statement.body).ok()) else {
            return Ok(());
        };

        let recorded = self.index.recorded_files(&editions.dataset)?;
        for DataFile { name, editions: listed } in &mut editions.files {
            let before = recorded.iter().filter(|file| file.name == *name);
            for edition in listed {
                let is_same = |listed: &Edition| {
                    (listed.file, listed.issued_at) == (edition.file, edition.issued_at)
                };
                let is_recorded = before.clone().flat_map(|file| &file.editions).any(is_same);
                if is_recorded {
                    continue;
                }
                let after =
                    |through: Timestamp| through.after(core::time::Duration::from_millis(1));
                if let Some(removal) = set.covering(editions.dataset, name, edition) {
                    edition.issued_at = after(removal.through).max(now());
                }
                // The trash deletes all copies of personal data from before their removal.
                for removal in set.removals().filter(|removal| removal.is_personal_data) {
                    if removal.file == edition.file {
                        edition.issued_at = edition.issued_at.max(after(removal.removed_at));
                    }
                }
                let retractions = set.retracting(editions.dataset, name, edition.issued_at);
                if let Some(through) = retractions.map(|retraction| retraction.through).max() {
                    edition.issued_at = after(through);
                }
            }
        }
        *statement = editions.statement();
        Ok(())
    }
}

impl PublishGuard {
    /// Signs removals for editions that are no longer published.
    pub(crate) async fn sign_removals(&self, deleted: Vec<Placed>) -> Result<(), PublishError> {
        if deleted.is_empty() {
            return Ok(());
        }
        let removed_at = self.publisher.storage.next_removal_time();
        self.publisher.storage.change_removals(|set| {
            for (dataset, name, edition) in &deleted {
                set.add_own(Removal::new(*dataset, name, edition, removed_at));
            }
        })?;
        self.publisher.save_removals().await
    }

    /// Removes editions that the agency shares or has in the trash.
    async fn remove(
        &self,
        chosen: Vec<Placed>,
        retractions: Vec<Retraction>,
        is_personal_data: bool,
    ) -> Result<RemovalReport, PublishError> {
        let publisher = &self.publisher;
        let chosen = Arc::new(chosen);
        let of = publisher.clone();
        let editions = Arc::clone(&chosen);
        let added = retractions.clone();
        blocking(move || of.storage.add_removals(&editions, &added, is_personal_data)).await?;
        publisher.save_removals().await?;

        let of = publisher.clone();
        let editions = Arc::clone(&chosen);
        let deleted = blocking(move || of.storage.delete_bytes(&editions, &retractions)).await;

        let released = chosen.iter().map(|(.., edition)| edition.file).collect();
        let published = self.publish_removals(FileIntent { released, uploaded: None }).await;
        if let Err(error) = &published {
            tracing::warn!(%error, "a file is removed here, but the catalogue is not updated yet");
            let datasets: BTreeSet<EntityId> =
                chosen.iter().map(|(dataset, ..)| *dataset).collect();
            for entity in datasets {
                let command =
                    |reply| Command::Shown { agency: publisher.index.own(), entity, reply };
                drop(request(&publisher.commands, command).await.ok_or(PublishError::Stopped)?);
            }
            // The deleted bytes may have made room for it.
            publisher.save_removals().await?;
            if !publisher.index.reader().removals().is_stored(&publisher.index.own()) {
                return Err(PublishError::Disk(io::Error::other(
                    "the file is no longer served, but its removal could not be recorded; do not \
                     restart the node until the data folder is writable",
                )));
            }
        }

        deleted?;
        let publisher = publisher.clone();
        blocking(move || Ok(report(&publisher, &chosen, published.is_err()))).await
    }
}

fn report(publisher: &Publisher, chosen: &[Placed], is_pending: bool) -> RemovalReport {
    let mut report = RemovalReport::default();
    report.is_pending = is_pending;
    for (dataset, name, edition) in chosen {
        report.is_link_paused |= publisher.is_link_paused(*dataset, name);
        let removed = RemovedEdition::new(*dataset, name.clone(), edition.file);
        if !report.editions.contains(&removed) {
            report.editions.push(removed);
        }
    }
    let files: Vec<FileId> = chosen.iter().map(|(.., edition)| edition.file).collect();
    if let Some(set) = publisher.own_files.own_removals() {
        let datasets: Vec<EntityId> = chosen.iter().map(|(dataset, ..)| *dataset).collect();
        let former = FormerHolder::all(publisher.index.reader().removals().data_folder(), &set);
        let views = former.iter().filter_map(|former| former.view(&datasets, &files));
        report.former_federations.extend(views);
    }
    report
}

fn placed(dataset: EntityId, file: &DataFile) -> impl Iterator<Item = Placed> {
    file.editions.iter().map(move |edition| (dataset, file.name.clone(), edition.clone()))
}

/// Returns the editions in an entry of the trash, if their origin is known.
pub(crate) fn trashed_editions(entry: &TrashEntry) -> Vec<Placed> {
    let listed = entry.origin().into_iter().flat_map(|origin| placed(origin.dataset, &origin.file));
    listed.filter(|(.., edition)| entry.editions.contains(&edition.file)).collect()
}

/// Returns the statements that replace covered records, without the schemas of affected files.
pub(crate) fn superseding(covered: &CoveredRecords) -> Vec<Statement> {
    let schemas = covered.records.iter().filter_map(dela_protocol::record::Record::file_schemas);
    let iris = schemas.map(|schemas| FileSchemas::iri(&schemas.dataset, &schemas.name));
    let withdrawals = iris.map(|iri| Statement::withdraw(&iri, "its file was removed or replaced"));
    withdrawals.chain([without_files(&covered.remaining)]).collect()
}
