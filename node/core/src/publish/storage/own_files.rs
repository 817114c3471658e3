//! The agency's own files: their signed records, their state and their bytes.
//!
//! Invariant: files of a dataset with restricted access are not in the served folder.
//!
//! Callers hold the publisher's lock for everything that moves or deletes bytes.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use dela_catalogue::vocabulary::is_restricted;
use dela_files::{Condition, Files};
use dela_os::{atomic_file, data_folder};
use dela_protocol::description::Description;
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::record::RecordKind;
use parking_lot::Mutex;

use crate::publish::PublishError;
use crate::publish::state::StateStore;
use crate::query::{Index, IndexError, decoded};

mod check;
mod damage;
mod lookup;
mod trash;

pub use check::{BadFile, Depth, FileCheck};
pub(crate) use damage::{DamageWatch, RecoveryFailure, RecoveryState};
pub(crate) use trash::{Trash, TrashOrigin, Trashed, create_private};

/// The state of one of the agency's datasets.
#[derive(Debug)]
pub(crate) enum DatasetVisibility {
    /// It is published, and may have files.
    Public,
    /// It is published with restricted access.
    Restricted,
    /// It was withdrawn, or is no longer a dataset.
    Withdrawn,
    /// The catalogue has no record of it.
    Unknown,
}

/// The agency's own files, their states and the trash. Clones share them.
#[derive(Debug, Clone)]
pub struct OwnFiles {
    pub(in crate::publish) index: Index,
    pub(in crate::publish) files: Files,
    pub(in crate::publish) data: PathBuf,
    pub(in crate::publish) states: StateStore,
    pub(in crate::publish) trash: Trash,
    last_check: Arc<Mutex<Option<FileCheck>>>,
    pub(in crate::publish) damage: Arc<DamageWatch>,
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
            states: StateStore::new(&data),
            trash: Trash(data.join(data_folder::TRASH)),
            data,
            last_check: Arc::default(),
            damage,
        }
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
            Some(_) => DatasetVisibility::Public,
        })
    }

    /// Returns the signed files of a dataset.
    pub(crate) fn signed(&self, dataset: &EntityId) -> Result<Vec<DataFile>, IndexError> {
        let editions = self.index.signed_editions(&self.index.own(), dataset)?;
        Ok(editions.map_or_default(|editions| editions.files))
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

    /// Returns the names of a dataset's signed files that a person uploaded.
    pub fn uploaded(&self, dataset: &EntityId) -> Result<Vec<String>, PublishError> {
        let state = self.state(*dataset)?;
        Ok(state
            .files
            .iter()
            .filter(|file| file.has_upload())
            .map(|file| file.name.clone())
            .collect())
    }

    /// Returns the places on this disk that may hold the bytes of a lost or damaged edition.
    pub(crate) fn spare_copies(&self, file: &FileId) -> io::Result<Vec<PathBuf>> {
        let mut paths = Vec::new();
        if let Some(own_path) = self.files.find(file)
            && self.files.condition(file) == Condition::Incomplete
        {
            paths.push(own_path);
        }
        paths.extend(self.trashed()?.into_iter().map(|entry| entry.path(file)));
        paths.push(self.data.join(data_folder::COPIES).join(file.to_string()));

        paths.retain(|path| path.is_file());
        Ok(paths)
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
