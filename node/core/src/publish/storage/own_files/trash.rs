//! The trash folder: the bytes of editions that no record names any more.
//!
//! Each entry is a folder with the editions of one file, under their hashes. The state of its dataset
//! describes it. A folder that no state describes is a *stray*, and is listed without a name. Nothing
//! here is served to the public.

use std::collections::BTreeSet;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;
use std::{fs, io};

use dela_dataset::{TrashEntry, TrashReason};
use dela_files::{Files, contents_beside};
use dela_os::atomic_file::{self, folder_of, list_folder, unless_missing};
use dela_os::data_folder::damage::{TABLES, editions_in};
use dela_protocol::api::TrashedFile;
use dela_protocol::description::Description;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::time::Timestamp;

use super::OwnFiles;
use crate::publish::state::{DatasetState, link_privately};
use crate::publish::title_of;

/// The length of a stray's id, which is the start of its hash.
const ID_DIGITS: usize = 12;

/// How many column names are listed for an entry: enough to recognise a table.
const COLUMNS_LISTED: usize = 8;

/// One file in the trash.
#[derive(Debug, Clone)]
pub(crate) struct Trashed {
    pub(crate) id: String,
    /// Its editions, newest first. One whose bytes are missing is listed too.
    pub(crate) editions: Vec<FileId>,
    /// `None` for a stray.
    pub(crate) origin: Option<TrashOrigin>,
    since: Timestamp,
    folder: PathBuf,
}

/// Where a file in the trash came from.
#[derive(Debug, Clone)]
pub(crate) struct TrashOrigin {
    pub(crate) dataset: EntityId,
    pub(crate) state: DatasetState,
    pub(crate) entry: TrashEntry,
}

impl TrashOrigin {
    /// Returns the last description of the dataset, if it is known.
    pub(crate) fn description(&self) -> Option<Description> {
        let body =
            data_encoding::BASE64.decode(self.state.description.as_ref()?.as_bytes()).ok()?;
        Description::decode(&body).ok()
    }
}

impl Trashed {
    pub(crate) fn reason(&self) -> TrashReason {
        self.origin.as_ref().map_or_default(|origin| origin.entry.reason)
    }

    /// Returns the path of one edition.
    pub(crate) fn path(&self, edition: &FileId) -> PathBuf {
        self.folder.join(edition.to_string())
    }

    /// Returns the size of all its editions.
    pub(crate) fn bytes(&self) -> u64 {
        let sizes = self.editions.iter().filter_map(|edition| self.path(edition).metadata().ok());
        sizes.map(|metadata| metadata.len()).sum()
    }

    /// Describes the entry for the API.
    pub(crate) fn view(&self) -> TrashedFile {
        let contents =
            self.editions.first().and_then(|hash| contents_beside(&self.path(hash)).ok());
        let table = contents.and_then(|contents| contents.tables.into_iter().next());
        let columns = table.into_iter().flat_map(|table| table.columns).take(COLUMNS_LISTED);
        let origin = self.origin.as_ref();

        let mut view = TrashedFile::default();
        view.id.clone_from(&self.id);
        view.name = origin.map(|origin| origin.entry.name.clone());
        view.dataset = origin.map(|origin| origin.dataset);
        view.title = origin.and_then(TrashOrigin::description).as_ref().map(title_of);
        view.editions.clone_from(&self.editions);
        view.bytes = self.bytes();
        view.columns = columns.map(|column| column.name).collect();
        self.reason().name().clone_into(&mut view.reason);
        view.trashed_at = self.since;
        view
    }
}

impl OwnFiles {
    /// Returns all files in the trash, newest first.
    pub(crate) fn trashed(&self) -> io::Result<Vec<Trashed>> {
        let mut all = self.strays()?;
        for dataset in self.states.find(|summary| !summary.trash.is_empty())? {
            all.extend(self.trashed_of(dataset));
        }
        all.sort_by(|a, b| (b.since, &a.id).cmp(&(a.since, &b.id)));
        Ok(all)
    }

    /// Returns a dataset's files in the trash, oldest first. A folder that a person has deleted by hand
    /// counts as emptied.
    pub(crate) fn trashed_of(&self, dataset: EntityId) -> Vec<Trashed> {
        let state = self.states.read(dataset);
        let describe = |entry: &TrashEntry| Trashed {
            id: entry.id.clone(),
            editions: entry.hashes(),
            origin: Some(TrashOrigin { dataset, state: state.clone(), entry: entry.clone() }),
            since: entry.trashed_at,
            folder: self.trash.folder(&entry.id),
        };
        state.trash.iter().map(describe).filter(|trashed| trashed.folder.is_dir()).collect()
    }

    /// Returns the files in the trash that no state describes.
    pub(crate) fn strays(&self) -> io::Result<Vec<Trashed>> {
        let folders = list_folder(&self.trash.0)?;
        if folders.is_empty() {
            return Ok(Vec::new());
        }

        let described_ids =
            BTreeSet::from_iter(self.states.collect(|_, summary| summary.trash.clone())?);
        let mut strays = Vec::new();
        for folder in folders {
            let id = folder.file_name().unwrap_or_default().to_string_lossy().into_owned();
            if described_ids.contains(&id) {
                continue;
            }
            let metadata = unless_missing(folder.symlink_metadata())?.filter(fs::Metadata::is_dir);
            let Some(metadata) = metadata else { continue };
            // The folder's modification time stands in for the time at which it entered the trash.
            let since_epoch = metadata.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default();

            let editions = Vec::from_iter(editions_in(&folder)?);
            if !editions.is_empty() {
                let since = Timestamp::default().after(since_epoch);
                strays.push(Trashed { id, editions, origin: None, since, folder });
            }
        }
        Ok(strays)
    }

    /// Returns the hashes of a file's superseded editions, newest first.
    #[doc(hidden)]
    pub fn superseded_editions(&self, dataset: EntityId, name: &str) -> Vec<FileId> {
        let state = self.states.read(dataset);
        state.superseded(name).into_iter().flat_map(TrashEntry::hashes).collect()
    }
}

/// The trash folder.
#[derive(Debug, Clone)]
pub(crate) struct Trash(pub(super) PathBuf);

impl Trash {
    pub(crate) fn folder(&self, id: &str) -> PathBuf {
        self.0.join(id)
    }

    /// Adds an edition to an entry, durably, from the shared files or from one of the entries
    /// in `former_ids`. Returns whether the entry has it afterwards.
    pub(crate) fn add<'a>(
        &self,
        files: &Files,
        id: &str,
        hash: FileId,
        former_ids: impl Iterator<Item = &'a str>,
    ) -> io::Result<bool> {
        let folder = self.folder(id);
        let name = hash.to_string();
        if files.find(&hash).is_some() {
            // The editions become hard links, so on a full disk only the folder needs room.
            dela_os::disk::with_spare_reserve(folder_of(&self.0), || {
                create_private(&folder)?;
                files.link_into(&hash, &folder)
            })?;
            for changed_folder in [&folder, &self.0, folder_of(&self.0)] {
                atomic_file::sync_folder(changed_folder)?;
            }
            return Ok(true);
        }

        for source in former_ids.map(|id| self.folder(id)) {
            for name in [format!("{name}{TABLES}"), name.clone()] {
                if source.join(&name).exists() {
                    link_privately(&source.join(&name), &folder.join(&name))?;
                }
            }
        }
        Ok(folder.join(name).exists())
    }

    /// Adds a shared file that nothing names, as a stray.
    pub(crate) fn add_stray(&self, files: &Files, hash: FileId) -> io::Result<()> {
        let id = format!("{:.ID_DIGITS$}", hash.to_string());
        tracing::warn!(id, "moved a file without a record to the trash; `dela trash` lists it");
        self.add(files, &id, hash, core::iter::empty()).map(drop)
    }

    /// Deletes an edition from an entry, with the files that are derived from it.
    pub(crate) fn delete_edition(&self, id: &str, hash: FileId) -> io::Result<()> {
        let folder = self.folder(id);
        let name = hash.to_string();
        for path in list_folder(&folder)? {
            if path
                .file_name()
                .is_some_and(|file_name| file_name.to_string_lossy().starts_with(&name))
            {
                fs::remove_file(path)?;
            }
        }
        unless_missing(atomic_file::sync_folder(&folder)).map(drop)
    }

    /// Like [`Self::delete_edition`], and deletes the entry once it has no edition left.
    pub(crate) fn delete_last(&self, id: &str, hash: FileId) -> io::Result<()> {
        self.delete_edition(id, hash)?;
        if editions_in(&self.folder(id))?.is_empty() { self.delete(id) } else { Ok(()) }
    }

    /// Deletes an entry with all its editions.
    pub(crate) fn delete(&self, id: &str) -> io::Result<()> {
        match unless_missing(fs::remove_dir_all(self.folder(id)))? {
            Some(()) => atomic_file::sync_folder(&self.0),
            None => Ok(()),
        }
    }
}

/// Creates a folder that only its owner can read: the trash may hold private data.
pub(crate) fn create_private(folder: &Path) -> io::Result<()> {
    fs::DirBuilder::new().mode(0o700).recursive(true).create(folder)
}
