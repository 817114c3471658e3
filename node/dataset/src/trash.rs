//! The entries of the trash: editions that have lost their record, and may be the only copies.

use dela_protocol::id::{EntityId, FileId};
use dela_protocol::removal::name_hash;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::{File, FileKey, OwnEdition, State};

/// The length of an entry's id, in hexadecimal digits.
const ID_DIGITS: usize = 12;

/// Some editions of one file, which are no longer public.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrashEntry {
    /// Its id, which also names the folder with its bytes.
    pub id: String,
    /// Its file, if that is known.
    pub file: Option<FileKey>,
    /// The name that the file had.
    pub name: String,
    /// The editions, newest first.
    pub editions: Vec<OwnEdition>,
    /// Why it is here.
    pub reason: TrashReason,
    /// When it came here.
    pub trashed_at: Timestamp,
    /// The time of the action that put it here. Entries that share it left together.
    pub left_at: Timestamp,
}

/// The file to which a new entry belongs.
#[derive(Debug)]
pub(crate) struct TrashOwner {
    pub(crate) file: Option<FileKey>,
    pub(crate) name: String,
}

impl TrashOwner {
    pub(crate) fn of(file: &File) -> Self {
        Self { file: Some(file.key), name: file.name.clone() }
    }
}

/// Why a file is in the trash.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TrashReason {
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
    /// Returns its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Withdrawn => "withdrawn",
            Self::Restricted => "restricted",
            Self::Unlinked => "unlinked",
            Self::Superseded => "superseded",
            Self::Removed => "removed",
            Self::Unlisted => "unlisted",
        }
    }

    /// Returns whether the file left together with its dataset.
    pub(crate) const fn is_with_dataset(self) -> bool {
        matches!(self, Self::Withdrawn | Self::Restricted)
    }
}

impl TrashEntry {
    /// Returns whether it has an edition.
    pub fn has(&self, hash: FileId) -> bool {
        self.editions.iter().any(|edition| edition.hash == hash)
    }

    /// Returns the hashes of its editions, newest first and each once.
    pub fn hashes(&self) -> Vec<FileId> {
        let mut hashes = Vec::new();
        for edition in &self.editions {
            if !hashes.contains(&edition.hash) {
                hashes.push(edition.hash);
            }
        }
        hashes
    }
}

impl State {
    /// Returns an entry of the trash.
    pub fn trash_entry(&self, id: &str) -> Option<&TrashEntry> {
        self.trash.iter().find(|entry| entry.id == id)
    }

    /// Returns the entries of the file with a name, and those of earlier files with that name.
    pub(crate) fn trash_of<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a TrashEntry> {
        let hash = name_hash(name);
        self.trash.iter().filter(move |entry| {
            match entry.file.and_then(|key| self.file_by_key(key)) {
                Some(owner) if !owner.is_displaced => owner.name_hash == hash,
                _ => entry.name == name,
            }
        })
    }

    /// Returns the superseded editions of the file with a name, newest first.
    pub fn superseded<'a>(&'a self, name: &'a str) -> Vec<&'a TrashEntry> {
        let is_superseded = |entry: &&TrashEntry| entry.reason == TrashReason::Superseded;
        let mut entries: Vec<_> = self.trash_of(name).filter(is_superseded).collect();
        entries.reverse();
        entries
    }

    /// Returns whether an entry's file is public again with all its editions. Another file with the
    /// same bytes does not count, because a person may still want this one back.
    pub fn is_recovered(&self, entry: &TrashEntry) -> bool {
        let is_its_file = |file: &&File| Some(file.key) == entry.file || file.name == entry.name;
        let has_all =
            |file: &File| entry.editions.iter().all(|edition| file.edition(edition.hash).is_some());
        self.public_files().filter(is_its_file).any(has_all)
    }

    /// Returns the entries that left when the dataset was last withdrawn or restricted.
    pub fn last_withdrawal(&self) -> Vec<&TrashEntry> {
        let entries = self.trash.iter().filter(|entry| entry.reason.is_with_dataset());
        let last = entries.clone().next_back().map(|entry| entry.left_at);
        entries.filter(|entry| Some(entry.left_at) == last).collect()
    }

    /// Puts editions of a file into the trash. Doing so again replaces the entry.
    pub(crate) fn add_to_trash(
        &mut self,
        dataset: EntityId,
        TrashOwner { file, name }: TrashOwner,
        editions: Vec<OwnEdition>,
        reason: TrashReason,
        trashed_at: Timestamp,
    ) {
        if editions.is_empty() {
            return;
        }

        // The id follows from the content, so that adding the same editions again replaces the entry.
        let hashes: String = editions.iter().map(|edition| edition.hash.to_string()).collect();
        let mut id = blake3::hash(format!("{dataset}/{name}/{hashes}").as_bytes()).to_string();
        id.truncate(ID_DIGITS);

        self.trash.retain(|entry| entry.id != id);
        self.trash.push(TrashEntry {
            id,
            file,
            name,
            editions,
            reason,
            trashed_at,
            left_at: trashed_at,
        });
    }
}
