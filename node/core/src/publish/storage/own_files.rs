//! Keeps the agency's own files on disk consistent with its signed records.
//!
//! Invariants:
//! - An uploaded edition is deleted only if the publication that dropped it also releases it, by an
//!   explicit removal or by the limit on editions. Otherwise it moves to the trash.
//! - Files of a dataset with restricted access are not in the served folder.
//! - Every step can be repeated after a crash. The order is: trash, manifest, delete.
//!
//! Callers hold the publisher's lock for everything that changes the disk.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use dela_catalogue::vocabulary::is_restricted;
use dela_files::{Condition, Files};
use dela_os::{atomic_file, data_folder, disk};
use dela_protocol::description::Description;
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::record::{Record, RecordKind};
use parking_lot::Mutex;

use super::dataset_state;
use crate::publish::PublishError;
use crate::query::{Index, IndexError, decoded};

mod check;
mod damage;
mod lookup;
mod manifest;
mod superseded;
mod trash;

pub use check::{BadFile, Depth, FileCheck};
pub(crate) use damage::{DamageWatch, RecoveryFailure, RecoveryState};
use manifest::{Manifest, Manifests};
pub(crate) use trash::create_private;
pub(crate) use trash::{Trash, TrashEntry, TrashOrigin, TrashReason};

/// The intended effects of a publication on files, which its statements do not show.
#[derive(Debug, Clone, Default)]
pub(crate) struct FileIntent {
    /// Editions that may be deleted once they are no longer signed.
    pub(crate) released: BTreeSet<FileId>,
    /// An edition that a person uploaded, even if a link has the same bytes.
    pub(crate) uploaded: Option<FileId>,
}

/// The state of one of the agency's datasets.
#[derive(Debug)]
pub(crate) enum DatasetVisibility {
    /// It is published, and may have files.
    Public(Record),
    /// It is published with restricted access.
    Restricted,
    /// It was withdrawn, or is no longer a dataset.
    Withdrawn,
    /// The catalogue has no record of it.
    Unknown,
}

/// The agency's own files, their manifests and the trash. Clones share their state.
#[derive(Debug, Clone)]
pub struct OwnFiles {
    index: Index,
    files: Files,
    manifests: Manifests,
    trash: Trash,
    copies: PathBuf,
    last_check: Arc<Mutex<Option<FileCheck>>>,
    damage: Arc<DamageWatch>,
}

impl OwnFiles {
    pub(crate) fn new(index: Index, files: Files) -> Self {
        let data = atomic_file::folder_of(files.folder()).to_owned();
        let damage = Arc::new(DamageWatch::default());
        let observer = Arc::clone(&damage);
        files.on_fault(move |file| observer.report(file));
        Self {
            index,
            files,
            manifests: Manifests(data.join(data_folder::MANIFESTS)),
            trash: Trash(data.join(data_folder::TRASH)),
            copies: data.join(data_folder::COPIES),
            last_check: Arc::default(),
            damage,
        }
    }

    pub(crate) const fn trash(&self) -> &Trash {
        &self.trash
    }

    pub(crate) fn damage(&self) -> &DamageWatch {
        &self.damage
    }

    /// Returns the state of one of the agency's datasets.
    pub(crate) fn standing(&self, dataset: &EntityId) -> Result<DatasetVisibility, IndexError> {
        Ok(match self.index.reader().newest_of(&self.index.own(), dataset)? {
            None => DatasetVisibility::Unknown,
            Some(record) if record.kind() != RecordKind::Dataset => DatasetVisibility::Withdrawn,
            Some(record) if restricts(record.body()) => DatasetVisibility::Restricted,
            Some(record) => DatasetVisibility::Public(record),
        })
    }

    /// Returns the signed files of a dataset.
    pub(crate) fn signed(&self, dataset: &EntityId) -> Result<Vec<DataFile>, IndexError> {
        let editions = self.index.signed_editions(&self.index.own(), dataset)?;
        Ok(editions.map(|editions| editions.files).unwrap_or_default())
    }

    /// Returns the signed files of all the agency's datasets. Reads all its records.
    pub(crate) fn all_signed(&self) -> Result<BTreeMap<EntityId, Vec<DataFile>>, IndexError> {
        let mut all = BTreeMap::new();
        for record in self.index.reader().records_of_kind(&self.index.own(), RecordKind::Editions) {
            let record = record?;
            let mut editions = decoded(&record, Editions::decode(record.body()))?;
            if let Some(removals) = self.index.reader().removals().of(&record.agency()) {
                removals.strip_list(&mut editions, record.issued_at());
            }
            all.insert(editions.dataset, without_outlines(editions.files));
        }
        Ok(all)
    }

    /// Returns the files of withdrawn and restricted datasets that have yet to reach the trash, as on
    /// a full disk.
    pub(crate) fn awaiting_trash(&self) -> Result<Vec<(EntityId, DataFile)>, PublishError> {
        let mut waiting = Vec::new();
        for dataset in dataset_state::datasets(&self.manifests.0)? {
            if matches!(
                self.standing(&dataset)?,
                DatasetVisibility::Withdrawn | DatasetVisibility::Restricted
            ) {
                let files = self.manifests.read(&dataset)?.files;
                waiting.extend(files.into_iter().map(|file| (dataset, file)));
            }
        }
        Ok(waiting)
    }

    /// Returns the names of a dataset's signed files that a person uploaded.
    pub fn uploaded(&self, dataset: &EntityId) -> Result<Vec<String>, PublishError> {
        let signed = self.signed(dataset)?;
        if signed.is_empty() {
            return Ok(Vec::new());
        }
        let before = self.manifests.read(dataset)?;
        Ok(self.manifest_of(dataset, signed, &before).uploaded())
    }

    /// Returns whether an edition of one of a dataset's files was fetched from a link.
    pub(crate) fn is_linked(
        &self,
        dataset: &EntityId,
        file: &FileId,
    ) -> Result<bool, PublishError> {
        Ok(self.manifests.read(dataset)?.linked.contains(file))
    }

    /// Puts files whose links are gone into the trash, before their records are withdrawn.
    pub(crate) fn trash_unlinked(
        &self,
        dataset: &EntityId,
        files: Vec<DataFile>,
    ) -> Result<(), PublishError> {
        let DatasetVisibility::Public(record) = self.standing(dataset)? else { return Ok(()) };
        let description = Some(data_encoding::BASE64.encode(record.body()));
        let before =
            Manifest { description, files: without_outlines(files), ..Manifest::default() };
        let after = Manifest::default();
        let released = BTreeSet::new();
        self.trash_lost(dataset, &before, &after, &released, TrashReason::Unlinked)
            .map_err(PublishError::Disk)
    }

    /// Records in the trash that a dataset is restricted, if it is, before a withdrawal ends that record.
    pub(crate) fn keep_restriction(&self, dataset: &EntityId) -> Result<(), PublishError> {
        let record = self.index.reader().newest_of(&self.index.own(), dataset)?;
        if let Some(record) =
            record.filter(|record| record.kind() == RecordKind::Dataset && restricts(record.body()))
        {
            self.trash.redescribe(dataset, record.body())?;
        }
        Ok(())
    }

    /// Makes the manifest of these files, carrying over the origin of each known edition.
    fn manifest_of(&self, dataset: &EntityId, files: Vec<DataFile>, before: &Manifest) -> Manifest {
        let known = hashes(&before.files);
        let mut linked = BTreeSet::new();
        for file in &files {
            let is_read = |hash: &FileId| self.index.links().has_fetched(dataset, &file.name, hash);
            // A link remembers only its latest editions, and never adds to an uploaded file.
            let is_new = before.files.iter().all(|old| old.name != file.name);
            let is_all_read = is_new && file.newest().is_some_and(|one| is_read(&one.file));
            linked.extend(file.editions.iter().map(|one| one.file).filter(|hash| {
                if known.contains(hash) {
                    before.linked.contains(hash)
                } else {
                    is_all_read || is_read(hash)
                }
            }));
        }
        Manifest { description: None, files: without_outlines(files), linked }
    }

    /// Brings the manifest of a dataset up to date, and puts the uploaded editions that it loses
    /// into the trash. Returns all lost editions, for [`Self::delete_unused`].
    pub(crate) fn update(
        &self,
        dataset: &EntityId,
        intent: &FileIntent,
    ) -> Result<BTreeSet<FileId>, PublishError> {
        self.forget_check();
        let stored = self.manifests.read(dataset)?;
        let signed = self.manifest_of(dataset, self.signed(dataset)?, &stored);
        let mut before = stored.clone();

        let standing = self.standing(dataset)?;
        let reason = match standing {
            DatasetVisibility::Restricted => TrashReason::Restricted,
            DatasetVisibility::Withdrawn => TrashReason::Withdrawn,
            DatasetVisibility::Public(_) | DatasetVisibility::Unknown => TrashReason::Unlisted,
        };
        let after = if let DatasetVisibility::Public(record) = standing {
            let mut after = signed;
            after.linked.retain(|hash| Some(*hash) != intent.uploaded);
            let has_uploads = !after.uploaded().is_empty();
            after.description = has_uploads.then(|| data_encoding::BASE64.encode(record.body()));
            after
        } else {
            // Editions that are still signed are lost too. Release 0.1.0 wrote no manifests.
            before.files.retain(|old| signed.files.iter().all(|file| file.name != old.name));
            before.files.extend(signed.files);
            before.linked.extend(signed.linked);
            if reason == TrashReason::Restricted {
                let record = self.index.reader().newest(dataset)?;
                before.description =
                    record.map(|record| data_encoding::BASE64.encode(record.body()));
            }
            Manifest::default()
        };

        self.trash_lost(dataset, &before, &after, &intent.released, reason)?;
        if after != stored {
            self.manifests.write(dataset, &after)?;
            self.damage.track(hashes(&after.files));
        }
        Ok(&hashes(&before.files) - &hashes(&after.files))
    }

    fn trash_lost(
        &self,
        dataset: &EntityId,
        before: &Manifest,
        after: &Manifest,
        released: &BTreeSet<FileId>,
        reason: TrashReason,
    ) -> io::Result<()> {
        let may_go = &(&hashes(&after.files) | released) | &before.linked;
        for file in &before.files {
            let mut file = file.clone();
            file.editions.retain(|edition| !may_go.contains(&edition.file));
            let lost: Vec<FileId> = file.editions.iter().map(|edition| edition.file).collect();
            let description = before.description.clone();
            let origin = TrashOrigin { dataset: *dataset, description, file };
            // The editions become hard links, so on a full disk only the label needs room.
            let add = || self.trash.add(&self.files, &lost, Some(origin.clone()), reason);
            disk::with_spare_reserve(atomic_file::folder_of(&self.trash.0), add)?;
        }
        Ok(())
    }

    /// Puts some editions of a shared file into the trash, before their removal.
    pub(crate) fn trash_removed(
        &self,
        dataset: EntityId,
        file: DataFile,
    ) -> Result<(), PublishError> {
        let editions: Vec<FileId> = file.editions.iter().map(|edition| edition.file).collect();
        let origin = self.origin_of(dataset, file)?;
        let add =
            || self.trash.add(&self.files, &editions, Some(origin.clone()), TrashReason::Removed);
        Ok(disk::with_spare_reserve(atomic_file::folder_of(&self.trash.0), add)?)
    }

    /// Describes a file that goes to the trash while its dataset stays.
    fn origin_of(
        &self,
        dataset: EntityId,
        mut file: DataFile,
    ) -> Result<TrashOrigin, PublishError> {
        let description = match self.standing(&dataset)? {
            DatasetVisibility::Public(record) => Some(data_encoding::BASE64.encode(record.body())),
            _ => None,
        };
        for edition in &mut file.editions {
            edition.tables.clear();
        }
        Ok(TrashOrigin { dataset, description, file })
    }

    /// Deletes those of the `lost` editions that no other dataset uses.
    pub(crate) fn delete_unused(&self, lost: &BTreeSet<FileId>) -> Result<(), PublishError> {
        if lost.is_empty() {
            return Ok(());
        }
        let unused = lost - &self.in_use()?;
        self.damage.untrack(&unused);
        self.files.remove(&unused).map_err(PublishError::Disk)
    }

    /// Returns the editions that a public dataset or a manifest names.
    fn in_use(&self) -> Result<BTreeSet<FileId>, PublishError> {
        let mut used = BTreeSet::new();
        for (dataset, files) in self.all_signed()? {
            if matches!(self.standing(&dataset)?, DatasetVisibility::Public(_)) {
                used.extend(hashes(&files));
            }
        }
        for dataset in dataset_state::datasets(&self.manifests.0)? {
            used.extend(hashes(&self.manifests.read(&dataset)?.files));
        }
        Ok(used)
    }

    /// Moves the files of restricted datasets to the trash. Returns the datasets whose editions
    /// are still signed and must be withdrawn. Safe while the catalogue is incomplete.
    pub(crate) fn secure_restricted(&self) -> Result<Vec<EntityId>, PublishError> {
        let mut restricted = Vec::new();
        let mut lost = BTreeSet::new();
        for dataset in self.all_signed()?.into_keys() {
            if matches!(self.standing(&dataset)?, DatasetVisibility::Restricted) {
                lost.extend(self.update(&dataset, &FileIntent::default())?);
                restricted.push(dataset);
            }
        }
        self.delete_unused(&lost)?;
        Ok(restricted)
    }

    /// Updates every manifest, and moves files that nothing names to the trash. The agency's
    /// catalogue must be complete.
    pub(crate) fn update_all(&self) -> Result<(), PublishError> {
        let mut datasets = dataset_state::datasets(&self.manifests.0)?;
        datasets.extend(self.all_signed()?.into_keys());
        let mut lost = BTreeSet::new();
        for dataset in &datasets {
            lost.extend(self.update(dataset, &FileIntent::default())?);
        }
        let unused = &self.files.all()? - &self.in_use()?;
        for orphan in &unused - &lost {
            self.trash.add(&self.files, &[orphan], None, TrashReason::Unlisted)?;
        }
        Ok(self.files.remove(&unused)?)
    }

    /// Deletes the trash entries that a dataset shares again, intact and with every edition.
    pub(crate) fn drop_recovered(&self, dataset: &EntityId) -> Result<(), PublishError> {
        let shared = hashes(&self.signed(dataset)?);
        let is_back =
            |one: &FileId| shared.contains(one) && self.files.condition(one) == Condition::Intact;
        for entry in self.trash.entries()? {
            let is_of_it = entry.origin().is_none_or(|origin| origin.dataset == *dataset);
            if is_of_it && entry.editions.iter().all(is_back) {
                entry.delete()?;
            }
        }
        self.forget_check();
        Ok(())
    }

    /// Returns the places on this disk that may hold the bytes of a lost or damaged edition.
    pub(crate) fn spare_copies(&self, file: &FileId) -> io::Result<Vec<PathBuf>> {
        let own = self.files.find(file);
        let own = own.filter(|_| self.files.condition(file) == Condition::Incomplete);
        let trashed = self.trash.entries()?.into_iter().map(|entry| entry.path(file));
        let places = own.into_iter().chain(trashed).chain([self.copies.join(file.to_string())]);
        Ok(places.filter(|path| path.is_file()).collect())
    }
}

/// Returns whether the encoded description of a dataset restricts access to it.
pub(crate) fn restricts(body: &[u8]) -> bool {
    Description::decode(body).is_ok_and(|description| is_restricted(&description))
}

/// Returns the hashes of all editions of these files.
pub(crate) fn hashes(files: &[DataFile]) -> BTreeSet<FileId> {
    files.iter().flat_map(|file| &file.editions).map(|edition| edition.file).collect()
}

fn without_outlines(mut files: Vec<DataFile>) -> Vec<DataFile> {
    for edition in files.iter_mut().flat_map(|file| &mut file.editions) {
        edition.tables = Vec::new();
    }
    files
}
