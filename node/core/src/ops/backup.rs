//! The record of the latest backup in the data folder, and temporary files for making one.
//!
//! `delad backup` may run as another user than the node, so these files are readable by all. They
//! contain no secrets.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use dela_os::{atomic_file, data_folder};
use dela_protocol::agency::Agency;
use dela_protocol::id::FederationId;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::membership::CurrentFederation;

/// The file with the [`BackupReceipt`]. A backup contains its own receipt.
pub const RECEIPT: &str = "backup-receipt";

/// The file that exists while the latest attempt has failed, with its time and its error.
pub const FAILURE: &str = "backup-failed";

/// The file with the time of a backup that was once seen to be in the future.
const MISDATED: &str = "backup-misdated";

/// A record of a backup, with which the node detects that the backup is out of date.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct BackupReceipt {
    pub(crate) made_at: Timestamp,
    /// The agency's public key.
    pub(crate) key: String,
    pub(crate) federation: Option<FederationId>,
}

impl BackupReceipt {
    /// Describes a backup of a data folder that has this agency's keys.
    pub fn new(folder: &Path, agency: &Agency, made_at: Timestamp) -> Self {
        let home = CurrentFederation::of(folder).ok().flatten();
        let federation = home.map(|home| home.federation.id());
        Self { made_at, key: agency.current().key.to_string(), federation }
    }

    pub(crate) fn read(folder: &Path) -> Option<Self> {
        serde_json::from_slice(&fs::read(folder.join(RECEIPT)).ok()?).ok()
    }

    /// Records that the backup is complete.
    pub fn save(&self, folder: &Path) -> io::Result<()> {
        atomic_file::unless_missing(fs::remove_file(folder.join(FAILURE)))?;
        atomic_file::replace(&folder.join(RECEIPT), &serde_json::to_vec(self)?)?;
        let made_at = format!("{}\n", self.made_at);
        atomic_file::replace(&folder.join(data_folder::BACKED_UP), made_at.as_bytes())
    }
}

/// Returns the time of the latest backup.
pub(crate) fn made_at(folder: &Path) -> Option<Timestamp> {
    Timestamp::parse_rfc3339(fs::read_to_string(folder.join(data_folder::BACKED_UP)).ok()?.trim())
}

/// Records that the time of a backup is wrong, so that it is not believed once it has come.
pub(crate) fn mark_misdated(folder: &Path, made_at: Timestamp) -> io::Result<()> {
    atomic_file::replace(&folder.join(MISDATED), made_at.to_string().as_bytes())
}

/// Returns whether the time of a backup is known to be wrong.
pub(crate) fn is_misdated(folder: &Path, made_at: Timestamp) -> bool {
    fs::read_to_string(folder.join(MISDATED)).is_ok_and(|time| time == made_at.to_string())
}

/// Records a failed attempt, because nobody may read the output of a scheduled backup.
pub fn save_failure(folder: &Path, at: Timestamp, error: &str) -> io::Result<()> {
    atomic_file::replace(&folder.join(FAILURE), format!("{at}\n{error}\n").as_bytes())
}

/// Returns the time and the error of the latest attempt, if it failed.
pub(crate) fn last_failure(folder: &Path) -> Option<(Timestamp, String)> {
    let text = fs::read_to_string(folder.join(FAILURE)).ok()?;
    let (at, error) = text.split_once('\n')?;
    Some((Timestamp::parse_rfc3339(at)?, error.trim().to_owned()))
}

/// Returns the folders for temporary files: the preferred ones, and then the system's. The last is
/// in memory, for a machine whose only disk is full.
pub fn scratch_folders<'a>(preferred: impl IntoIterator<Item = &'a Path>) -> Vec<PathBuf> {
    let system = [std::env::temp_dir(), PathBuf::from("/dev/shm")];
    preferred.into_iter().map(Path::to_owned).chain(system).collect()
}

/// Fills a nameless temporary file in the first of the folders that has room for it. `write` is
/// called once for each attempt.
pub fn spool(
    folders: &[PathBuf],
    mut write: impl FnMut(&mut File) -> io::Result<()>,
) -> io::Result<File> {
    for folder in folders {
        let Ok(mut file) = tempfile::tempfile_in(folder) else { continue };
        match write(&mut file) {
            Err(error)
                if matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded) => {}
            written => return written.map(|()| file),
        }
    }
    Err(io::Error::new(ErrorKind::StorageFull, "no disk has room for a temporary file"))
}
