//! The store's folder: locking, marker files, and moving a damaged store aside.
//!
//! Invariant: nothing is deleted except the engine's snapshots, which it rebuilds from its log. A
//! damaged folder is kept under another name, until a removal calls for [`delete_set_aside`].
//!
//! A panic in the store ends the process, so such failures must be detected at the next
//! start. Marker files make that possible:
//!
//! - `opening` counts the attempts to open the store that did not finish.
//! - `damaged` is written when a read fails.
//! - `witness` records which change log was flushed, and how far, because the engine silently
//!   treats a truncated log as an older one.
//! - `version` holds the store's format version.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use dela_os::atomic_file::{replace, sync_folder};
use dela_os::atomic_file::{unless_missing, with_suffix};
use dela_os::data_folder::RESERVE;
use dela_os::transfer::transfer;

use crate::error::StoreError;
use crate::error::io_error_at;
use crate::swap;

/// The current format version. Increase it for any change that an older delad would misread.
const FORMAT: u32 = 2;

/// This many unfinished opens count as damage. A machine may lose power during an open once or
/// twice, but an engine that panics or runs out of memory does so every time.
const UNFINISHED_MAX: u32 = 3;

const LOCK: &str = ".lock";
const VERSION: &str = "version";
const OPENING: &str = "opening";
const DAMAGED: &str = "damaged";
pub(crate) const WITNESS: &str = "witness";

/// How far the change log had been written at the last flush.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct FlushMarker {
    /// The random id of the store's change log.
    pub(crate) origin: u64,
    /// The number of the last change.
    pub(crate) last_change: u64,
}

/// A store's folder, locked exclusively by this process.
#[derive(Debug)]
pub(crate) struct Folder {
    dir: PathBuf,
    /// The lock file is next to the folder, so the lock survives when the folder is moved.
    _lock: File,
}

/// Deletes the damaged stores that were moved aside from `dir`.
pub fn delete_set_aside(dir: &Path) -> io::Result<()> {
    let prefix = format!("{}.damaged-", dir.file_name().unwrap_or_default().to_string_lossy());
    for entry in fs::read_dir(dela_os::atomic_file::folder_of(dir))? {
        let entry = entry?;
        if entry.file_name().to_string_lossy().starts_with(&prefix) {
            let path = entry.path();
            fs::remove_dir_all(&path)?;
            let folder = path.display();
            tracing::warn!(%folder, "deleted a damaged store that may have held a removed file");
        }
    }
    Ok(())
}

/// The state of a folder, judged from its marker files without opening the store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Condition {
    /// There is no sign of damage.
    Sound,
    /// An earlier open did not finish.
    Doubtful,
    /// It must be moved aside.
    Damaged,
}

impl Folder {
    /// Locks the folder, creating it if necessary, and completes an interrupted rewrite.
    pub(crate) fn lock(dir: &Path) -> Result<Self, StoreError> {
        if dir.exists() && !dir.is_dir() {
            return Err(StoreError::NotADirectory { dir: dir.to_owned() });
        }
        fs::create_dir_all(dir).map_err(io_error_at(dir))?;

        let path = with_suffix(dir, LOCK);
        let lock = File::create(&path).map_err(io_error_at(&path))?;
        match lock.try_lock() {
            Ok(()) => {
                swap::recover(dir).map_err(io_error_at(dir))?;
                Ok(Self { dir: dir.to_owned(), _lock: lock })
            }
            Err(TryLockError::WouldBlock) => Err(StoreError::InUse { dir: dir.to_owned() }),
            Err(TryLockError::Error(error)) => Err(StoreError::io(&path, error)),
        }
    }

    /// Returns a folder that the parent process has already locked.
    pub(crate) fn locked_by_parent(dir: PathBuf) -> Result<Self, StoreError> {
        let path = with_suffix(&dir, LOCK);
        let lock = File::open(&path).map_err(io_error_at(&path))?;
        Ok(Self { dir, _lock: lock })
    }

    /// Returns whether the engine has written something here.
    pub(crate) fn holds_store(&self) -> bool {
        self.has_file("db")
    }

    pub(crate) fn dir(&self) -> &Path {
        &self.dir
    }

    /// Records the start of an open, and returns the folder's condition.
    pub(crate) fn begin_open(&self) -> Result<Condition, StoreError> {
        if self.has_file(DAMAGED) || !self.accept_and_update_format()? {
            return Ok(Condition::Damaged);
        }

        let unfinished_opens = match self.read_marker(OPENING)? {
            // Even an unreadable marker shows that an open has begun.
            Some(count) => count.trim().parse().unwrap_or(1),
            None => 0,
        };
        self.write_marker(OPENING, &format!("{}\n", unfinished_opens + 1))?;

        Ok(match unfinished_opens {
            0 => Condition::Sound,
            1..UNFINISHED_MAX => Condition::Doubtful,
            _ => Condition::Damaged,
        })
    }

    /// Records that the open succeeded.
    pub(crate) fn finish_open(&self) -> Result<(), StoreError> {
        let path = self.dir.join(OPENING);
        fs::remove_file(&path).map_err(io_error_at(&path))
    }

    /// Records damage found at run time, so that the next open moves the folder aside. If this
    /// write fails too, the damage will be detected again later.
    pub(crate) fn mark_damaged(&self, what: &str) {
        if let Err(error) = replace(&self.dir.join(DAMAGED), what.as_bytes()) {
            tracing::error!(%error, "cannot mark the store as damaged");
        }
    }

    /// Writes the flush marker. Call this after the flush. The file is not synced: a power cut may
    /// leave an older marker or none, which weakens the check but causes no false alarm.
    pub(crate) fn write_flush_marker(&self, marker: FlushMarker) -> Result<(), StoreError> {
        let mut bytes = [marker.origin.to_be_bytes(), marker.last_change.to_be_bytes()].concat();
        let checksum = blake3::hash(&bytes);
        bytes.extend(checksum.as_bytes());
        let path = self.dir.join(WITNESS);
        // Overwrite in place, with a single write that is smaller than a sector.
        OpenOptions::new()
            .write(true)
            .create(true)
            .truncate(false)
            .open(&path)
            .and_then(|mut file| file.write_all(&bytes))
            .map_err(io_error_at(&path))
    }

    /// Reads the flush marker. Returns `None` if it is missing or corrupt.
    pub(crate) fn read_flush_marker(&self) -> Option<FlushMarker> {
        let bytes = fs::read(self.dir.join(WITNESS)).ok()?;
        let (body, checksum) = bytes.split_at_checked(2 * size_of::<u64>())?;
        if blake3::hash(body).as_bytes() != checksum {
            return None;
        }

        let (origin, last_change) = body.split_first_chunk::<8>()?;
        Some(FlushMarker {
            origin: u64::from_be_bytes(*origin),
            last_change: u64::from_be_bytes(last_change.try_into().ok()?),
        })
    }

    /// Deletes the engine's snapshots, which forces it to replay its log. Returns whether there
    /// were any.
    pub(crate) fn remove_snapshots(&self) -> Result<bool, StoreError> {
        let mut removed = false;
        for name in self.file_names()? {
            if name.starts_with("snap.") {
                let path = self.dir.join(name);
                fs::remove_file(&path).map_err(io_error_at(&path))?;
                removed = true;
            }
        }
        Ok(removed)
    }

    /// Moves the folder aside and creates an empty one. Returns the old folder's new path.
    pub(crate) fn set_aside(&self) -> Result<PathBuf, StoreError> {
        let aside = self.unused_path_for_damaged_store();
        transfer(&self.dir, &aside).map_err(io_error_at(&self.dir))?;
        fs::create_dir_all(&self.dir).map_err(io_error_at(&self.dir))?;
        if let Some(parent) = self.dir.parent() {
            sync_folder(parent).map_err(io_error_at(&self.dir))?;
        }
        Ok(aside)
    }

    fn unused_path_for_damaged_store(&self) -> PathBuf {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs());
        let path_with = |suffix: &str| with_suffix(&self.dir, &format!(".damaged-{now}{suffix}"));

        let plain_path = path_with("");
        if !plain_path.exists() {
            return plain_path;
        }

        // The name is only taken if this happens twice in a second, in tests or restart loops.
        let mut numbered_paths = (2..=1_000).map(|number| path_with(&format!("-{number}")));
        numbered_paths.find(|path| !path.exists()).unwrap_or_else(|| path_with("-more"))
    }

    /// Returns whether the folder is empty or has a supported format, and updates its version file.
    fn accept_and_update_format(&self) -> Result<bool, StoreError> {
        let Some(text) = self.read_marker(VERSION)? else {
            // The version file is written first. Files without one therefore belong to another
            // program, unless they include the engine's log, in which case the version file was
            // lost.
            let names = self.file_names()?;
            let is_foreign = !names.is_empty() && !names.iter().any(|name| name == "db");
            if !is_foreign {
                self.write_marker(VERSION, &format!("{FORMAT}\n"))?;
            }
            return Ok(!is_foreign);
        };

        match text.trim().parse::<u32>() {
            Ok(found) if found > FORMAT => {
                Err(StoreError::NewerFormat { dir: self.dir.clone(), found, known: FORMAT })
            }
            // Format 1 records are read as they are, and the entity table is migrated when the
            // tables are opened. The version must be raised first, so that an older delad never
            // reads migrated data.
            Ok(1) => {
                self.write_marker(VERSION, &format!("{FORMAT}\n"))?;
                tracing::warn!(
                    store = %self.dir.display(),
                    "migrating the store from format 1 to format {FORMAT}; to run an earlier \
                     version again, restore the data folder from before the upgrade"
                );
                Ok(true)
            }
            Ok(found) => Ok(found == FORMAT),
            Err(_) => Ok(false),
        }
    }

    fn has_file(&self, name: &str) -> bool {
        self.dir.join(name).exists()
    }

    fn file_names(&self) -> Result<Vec<String>, StoreError> {
        let paths = dela_os::atomic_file::list_folder(&self.dir).map_err(io_error_at(&self.dir))?;
        let names = paths.iter().filter_map(|path| path.file_name());
        Ok(names
            .filter(|name| *name != RESERVE)
            .map(|name| name.to_string_lossy().into())
            .collect())
    }

    /// Reads a marker file, or returns `None` if it is missing. Invalid UTF-8 is replaced, so that
    /// a corrupt file fails when it is parsed.
    fn read_marker(&self, name: &str) -> Result<Option<String>, StoreError> {
        let path = self.dir.join(name);
        let bytes = unless_missing(fs::read(&path)).map_err(io_error_at(&path))?;
        Ok(bytes.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()))
    }

    fn write_marker(&self, name: &str, text: &str) -> Result<(), StoreError> {
        let path = self.dir.join(name);
        replace(&path, text.as_bytes()).map_err(io_error_at(&path))
    }
}
