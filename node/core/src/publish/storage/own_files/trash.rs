//! The trash folder: uploaded files that no record names any more.
//!
//! Each entry is a folder with the editions of one file, under their hashes, and a label with the
//! file's origin. Nothing is served to the public. Only superseded editions expire.

use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

use dela_files::{Files, contents_beside};
use dela_os::atomic_file;
use dela_os::atomic_file::{list_folder, unless_missing};
use dela_os::clock::now;
use dela_os::data_folder::damage::expected_editions;
use dela_os::state_file::StateFile;
use dela_protocol::api::TrashedFile;
use dela_protocol::description::Description;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::publish::title_of;

const METADATA: StateFile<TrashMetadata> = StateFile::declared("trash/*/label");
const LABEL: &str = "label";

/// The length of an entry's id, in hexadecimal digits.
const ID_DIGITS: usize = 12;

/// How many column names are listed for an entry: enough to recognise a table.
const COLUMNS_LISTED: usize = 8;

/// Why a file is in the trash.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum TrashReason {
    /// Its dataset was withdrawn.
    Withdrawn,
    /// Its dataset is not public.
    Restricted,
    /// It was fetched from a link that is gone.
    Unlinked,
    /// It is an earlier edition of a redacted file, and shows more than the newest.
    Superseded,
    /// A person removed it, and may want it back.
    Removed,
    /// The catalogue has no record of it, as after a lost store.
    #[default]
    Unlisted,
}

impl TrashReason {
    const fn name(self) -> &'static str {
        match self {
            Self::Withdrawn => "withdrawn",
            Self::Restricted => "restricted",
            Self::Unlinked => "unlinked",
            Self::Superseded => "superseded",
            Self::Removed => "removed",
            Self::Unlisted => "unlisted",
        }
    }
}

/// Where a file in the trash came from.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct TrashOrigin {
    pub(crate) dataset: EntityId,
    /// The dataset's last encoded description, in Base64.
    pub(super) description: Option<String>,
    pub(crate) file: DataFile,
}

impl TrashOrigin {
    /// Returns the last description of the dataset, if it is known.
    pub(crate) fn description(&self) -> Option<Description> {
        let body = data_encoding::BASE64.decode(self.description.as_ref()?.as_bytes()).ok()?;
        Description::decode(&body).ok()
    }
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct TrashMetadata {
    origin: Option<TrashOrigin>,
    reason: TrashReason,
    trashed_at: Timestamp,
    /// The editions that were put beside it and not deleted since.
    #[serde(default)]
    stored: Vec<FileId>,
}

/// One file in the trash.
#[derive(Debug, Clone)]
pub(crate) struct TrashEntry {
    pub(crate) id: String,
    /// The editions in the entry, newest first. One whose bytes are missing is listed too, so that
    /// a removal reaches its tables.
    pub(crate) editions: Vec<FileId>,
    folder: PathBuf,
    label: TrashMetadata,
}

impl TrashEntry {
    fn read(folder: PathBuf) -> io::Result<Self> {
        // Without a readable label the bytes are still listed, as of unknown origin.
        let label = METADATA.load(&folder.join(LABEL)).unwrap_or_default();
        let mut editions = Vec::from_iter(expected_editions(&folder)?);
        let listed = label.origin.as_ref().map(|origin| origin.file.editions.as_slice());
        let order = |file: &FileId| listed?.iter().position(|one| one.file == *file);
        editions.sort_by_key(|file| (order(file), *file));
        let id = folder.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Ok(Self { id, editions, folder, label })
    }

    pub(crate) fn origin(&self) -> Option<&TrashOrigin> {
        self.label.origin.as_ref()
    }

    /// Returns when the entry was made, if that was only because the catalogue lacked its file.
    pub(crate) fn unlisted_at(&self) -> Option<Timestamp> {
        (self.label.reason == TrashReason::Unlisted).then_some(self.label.trashed_at)
    }

    /// Returns whether it is an earlier edition of a file that is still shared, and so needs no decision.
    pub(crate) fn is_superseded(&self) -> bool {
        self.label.reason == TrashReason::Superseded
    }

    /// Returns whether a removal put it here, so that only a later erasure deletes it.
    pub(crate) fn is_kept_by_removal(&self) -> bool {
        self.label.reason == TrashReason::Removed
    }

    /// Returns the path of one edition.
    pub(crate) fn path(&self, edition: &FileId) -> PathBuf {
        self.folder.join(edition.to_string())
    }

    /// Deletes the entry permanently.
    pub(crate) fn delete(&self) -> io::Result<()> {
        fs::remove_dir_all(&self.folder)?;
        atomic_file::sync_folder(atomic_file::folder_of(&self.folder))
    }

    /// Deletes some of its editions, with the files that are derived from them.
    pub(crate) fn delete_editions(&self, editions: &[FileId]) -> io::Result<()> {
        for edition in editions.iter().map(FileId::to_string) {
            for path in list_folder(&self.folder)? {
                if path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(&edition))
                {
                    fs::remove_file(path)?;
                }
            }
        }
        let mut label = self.label.clone();
        label.stored.retain(|stored| !editions.contains(stored));
        if label.stored == self.label.stored {
            return Ok(());
        }
        let data = atomic_file::folder_of(atomic_file::folder_of(&self.folder));
        dela_os::disk::with_reserve(data, || METADATA.write(&self.folder.join(LABEL), &label))
    }

    /// Returns the size of all its editions.
    pub(crate) fn bytes(&self) -> u64 {
        let sizes = self.editions.iter().filter_map(|one| self.path(one).metadata().ok());
        sizes.map(|metadata| metadata.len()).sum()
    }

    /// Describes the entry for the API.
    pub(crate) fn view(&self) -> TrashedFile {
        let contents = self.editions.first().and_then(|one| contents_beside(&self.path(one)).ok());
        let table = contents.and_then(|contents| contents.tables.into_iter().next());
        let columns = table.into_iter().flat_map(|table| table.columns).take(COLUMNS_LISTED);
        let mut view = TrashedFile::default();
        view.id.clone_from(&self.id);
        view.name = self.origin().map(|origin| origin.file.name.clone());
        view.dataset = self.origin().map(|origin| origin.dataset);
        view.title = self.origin().and_then(TrashOrigin::description).as_ref().map(title_of);
        view.editions.clone_from(&self.editions);
        view.bytes = self.bytes();
        view.columns = columns.map(|column| column.name).collect();
        self.label.reason.name().clone_into(&mut view.reason);
        view.trashed_at = self.label.trashed_at;
        view
    }
}

/// The trash folder.
#[derive(Debug, Clone)]
pub(crate) struct Trash(pub(super) PathBuf);

impl Trash {
    /// Returns all entries, newest first.
    pub(crate) fn entries(&self) -> io::Result<Vec<TrashEntry>> {
        let mut entries = Vec::new();
        for folder in list_folder(&self.0)? {
            if unless_missing(folder.symlink_metadata())?.is_some_and(|metadata| metadata.is_dir())
            {
                entries.extend(unless_missing(TrashEntry::read(folder))?);
            }
        }
        entries.retain(|entry| !entry.editions.is_empty());
        entries.sort_by(|a, b| (b.label.trashed_at, &a.id).cmp(&(a.label.trashed_at, &b.id)));
        Ok(entries)
    }

    /// Replaces the description with which a dataset's entries would publish it again.
    pub(super) fn redescribe(&self, dataset: &EntityId, body: &[u8]) -> io::Result<()> {
        let description = Some(data_encoding::BASE64.encode(body));
        for TrashEntry { folder, mut label, .. } in self.entries()? {
            let origin = label.origin.as_mut().filter(|origin| origin.dataset == *dataset);
            if let Some(origin) = origin.filter(|origin| origin.description != description) {
                origin.description.clone_from(&description);
                let write = || METADATA.write(&folder.join(LABEL), &label);
                dela_os::disk::with_reserve(atomic_file::folder_of(&self.0), write)?;
            }
        }
        Ok(())
    }

    /// Adds the editions of one file, durably, and leaves them in `files` too. Repeating this
    /// after a crash completes the same entry.
    pub(super) fn add(
        &self,
        files: &Files,
        editions: &[FileId],
        origin: Option<TrashOrigin>,
        reason: TrashReason,
    ) -> io::Result<()> {
        if editions.iter().all(|edition| files.find(edition).is_none()) {
            return Ok(());
        }

        let folder = self.0.join(id_of(editions, origin.as_ref()));
        create_private(&folder)?;
        let name = origin.as_ref().map(|origin| origin.file.name.clone());
        let mut label = TrashMetadata { origin, reason, trashed_at: now(), stored: Vec::new() };
        METADATA.write(&folder.join(LABEL), &label)?;

        for edition in editions {
            files.link_into(edition, &folder)?;
        }
        label.stored.extend(expected_editions(&folder)?);
        METADATA.write(&folder.join(LABEL), &label)?;

        for made in [&folder, &self.0, atomic_file::folder_of(&self.0)] {
            atomic_file::sync_folder(made)?;
        }
        if !matches!(reason, TrashReason::Superseded | TrashReason::Removed) {
            tracing::warn!(
                name, reason = reason.name(), folder = %folder.display(),
                "moved a file to the trash; `dela trash` lists it"
            );
        }
        Ok(())
    }
}

/// Returns the id of an entry. That of a file of unknown origin is the start of its hash.
fn id_of(editions: &[FileId], origin: Option<&TrashOrigin>) -> String {
    let mut id = editions.iter().map(FileId::to_string).collect::<String>();
    if let Some(TrashOrigin { dataset, file, .. }) = origin {
        id = blake3::hash(format!("{dataset}/{}/{id}", file.name).as_bytes()).to_string();
    }
    id.truncate(ID_DIGITS);
    id
}

/// Creates a folder that only its owner can read: the trash may hold private data.
pub(crate) fn create_private(folder: &Path) -> io::Result<()> {
    fs::DirBuilder::new().mode(0o700).recursive(true).create(folder)
}
