//! The folder of held editions: one subfolder for each file, with a label and the bytes.
//!
//! Invariants: nothing here is signed or served to the public. A file has at most one held edition,
//! the latest. Callers hold the publishing lock for everything that changes the disk.

use std::path::{Path, PathBuf};
use std::{fs, io};

use dela_os::atomic_file::{self, list_folder};
use dela_os::state_file::StateFile;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_protocol::time::Timestamp;
use dela_tables::schema::TableSchema;
use serde::{Deserialize, Serialize};

use crate::publish::grouping::Membership;
use crate::publish::storage::own_files::create_private;
use crate::publish::{Concern, ConcernKind};

const HELD: StateFile<HeldEdition> = StateFile::declared("held/*/label");
const LABEL: &str = "label";

/// The length of an id, in hexadecimal digits.
const ID_DIGITS: usize = 12;

/// The maximum number of held editions. Each needs a person's attention, and the list is read for
/// every metrics request.
const HELD_MAX: usize = 1_000;

/// The most bytes of held editions. Beyond it, an edition is listed but its bytes are not kept.
const HELD_BYTES_MAX: u64 = 4 * SHARED_FILE_BYTES_MAX;

/// An edition that waits for a person's decision.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct HeldEdition {
    /// The dataset.
    pub dataset: EntityId,
    /// The name of the file.
    pub name: String,
    /// The hash of its bytes.
    pub edition: FileId,
    /// Its size.
    pub bytes: u64,
    /// Its media type.
    pub media_type: String,
    /// The name of the file that it replaces, if that is another name.
    pub replaces: Option<String>,
    /// Whether it was fetched from a link. Otherwise a program uploaded it.
    pub is_linked: bool,
    /// Whether its bytes are kept.
    pub is_stored: bool,
    /// The reasons that it is held.
    pub concerns: Vec<Concern>,
    /// The reason among those that reading the file again would not find.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) review: Option<Concern>,
    /// Since when the file has had a held edition, this one or an earlier one.
    pub since: Timestamp,
    /// The time of the agency's latest removal when it was held. Release 0.3.0 did not record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) known_removal: Option<Timestamp>,
    /// The editions that its file had then.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) known_editions: Vec<FileId>,
    /// Whether its bytes are an original that must be redacted.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub(crate) is_original: bool,
    /// The file whose schema, contract and redaction rules it starts from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) series: Option<String>,
    /// The multi-file table that it joins if it is accepted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) membership: Option<Membership>,
    /// Whether its URL is that of a paged API.
    pub(crate) is_paged: bool,
    /// The schemas that were supplied with it.
    pub(crate) schemas: Option<Vec<TableSchema>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) declared: Option<TableSchema>,
    /// The IRIs of the specifications that its dataset was to join.
    pub(crate) conforms_to: Vec<String>,
}

impl HeldEdition {
    /// Returns its id, which depends on its bytes.
    pub fn id(&self) -> String {
        id_of(&self.dataset, &self.name, &self.edition)
    }

    /// Returns whether a file in the folder of held editions may leave this machine in a backup:
    /// only if its label shows that the privacy check has passed exactly these bytes.
    pub fn may_back_up(bytes: &Path) -> bool {
        HELD.peek(&bytes.with_file_name(LABEL)).is_ok_and(|held| {
            bytes.ends_with(held.edition.to_string())
                && !held.is_original
                && held.concerns.iter().all(|concern| concern.kind != ConcernKind::Privacy)
        })
    }
}

pub(super) fn id_of(dataset: &EntityId, name: &str, edition: &FileId) -> String {
    let hash = blake3::hash(format!("{dataset}/{name}/{edition}").as_bytes()).to_hex();
    hash.chars().take(ID_DIGITS).collect()
}

#[derive(Debug, Clone)]
pub(crate) struct HeldFolder(pub(in crate::publish) PathBuf);

impl HeldFolder {
    fn folder(&self, dataset: &EntityId, name: &str) -> PathBuf {
        self.0.join(blake3::hash(format!("{dataset}/{name}").as_bytes()).to_hex().as_str())
    }

    /// Returns the path of an edition's bytes.
    pub(super) fn path(&self, held: &HeldEdition) -> PathBuf {
        self.folder(&held.dataset, &held.name).join(held.edition.to_string())
    }

    fn load(&self, folder: &Path) -> Option<HeldEdition> {
        let mut held = HELD.load(&folder.join(LABEL))?;
        // A backup may have left the bytes out.
        held.is_stored &= self.path(&held).exists();
        Some(held)
    }

    /// Returns the held edition of a file.
    pub(crate) fn find(&self, dataset: &EntityId, name: &str) -> Option<HeldEdition> {
        self.load(&self.folder(dataset, name))
    }

    /// Returns all held editions, oldest first.
    pub(crate) fn all(&self) -> io::Result<Vec<HeldEdition>> {
        let folders = list_folder(&self.0)?;
        let mut all: Vec<_> = folders.iter().filter_map(|folder| self.load(folder)).collect();
        all.sort_by(|a, b| (a.since, &a.name).cmp(&(b.since, &b.name)));
        Ok(all)
    }

    /// Holds the bytes at `from`, in place of the file's earlier held edition.
    pub(crate) fn hold(&self, mut held: HeldEdition, from: &Path) -> io::Result<HeldEdition> {
        let is_same_file = |one: &HeldEdition| one.dataset == held.dataset && one.name == held.name;
        let (earlier, others): (Vec<_>, Vec<_>) = self.all()?.into_iter().partition(is_same_file);
        if others.len() >= HELD_MAX {
            return Err(io::Error::other(format!(
                "{HELD_MAX} editions are already held; accept or discard some with `dela held`"
            )));
        }

        let used: u64 = others.iter().filter(|one| one.is_stored).map(|one| one.bytes).sum();
        held.is_stored = used + held.bytes <= HELD_BYTES_MAX;
        held.since = earlier.first().map_or(held.since, |earlier| earlier.since);

        let folder = self.folder(&held.dataset, &held.name);
        let path = self.path(&held);
        create_private(&folder)?;
        if held.is_stored {
            let draft = path.with_extension("draft");
            fs::remove_file(&draft).ok();
            fs::hard_link(from, &draft).or_else(|_| {
                fs::copy(from, &draft)?;
                fs::File::open(&draft)?.sync_all()
            })?;
            fs::rename(&draft, &path)?;
        }

        HELD.write(&folder.join(LABEL), &held)?;
        for entry in fs::read_dir(&folder)? {
            let other = entry?.path();
            if other != path && !other.ends_with(LABEL) {
                fs::remove_file(other)?;
            }
        }
        atomic_file::sync_folder(&self.0)?;
        Ok(held)
    }

    /// Notes that a file has got redaction rules, which apply to its held edition too.
    pub(crate) fn mark_as_original(&self, dataset: &EntityId, name: &str) -> io::Result<()> {
        let Some(held) = self.find(dataset, name).filter(|held| !held.is_original) else {
            return Ok(());
        };
        HELD.write(
            &self.folder(dataset, name).join(LABEL),
            &HeldEdition { is_original: true, ..held },
        )
    }

    /// Deletes the held edition of a file, if it has one.
    pub(crate) fn delete(&self, dataset: &EntityId, name: &str) -> io::Result<()> {
        match fs::remove_dir_all(self.folder(dataset, name)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed.and_then(|()| atomic_file::sync_folder(&self.0)),
        }
    }
}
