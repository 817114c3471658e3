//! Verifies stored files against the hashes that name them.
//!
//! A file is hashed before it is first served, whenever its size, inode or change time differs,
//! and again once the last result is too old. The checksums of the agency's own tables are verified
//! at the same times.

use std::collections::HashMap;
use std::fs::{File, Metadata};
use std::io::{self, Seek as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use std::time::{Duration, Instant, SystemTime};

use dela_os::stored_file::StoredFile;
use dela_protocol::id::FileId;
use parking_lot::Mutex;

use crate::repair::FaultObserver;
use crate::{CheckedFile, Contents, Files, PIECES, Parsing, TABLES, with_suffix};

/// How long a result is trusted when serving. This bounds how long corruption that leaves the
/// metadata unchanged goes unnoticed, and how often a visitor can cause a file to be hashed.
const SERVED_FOR: Duration = Duration::from_secs(60);

/// A result is trusted one second longer for each this many bytes of its file. Hashing then takes
/// about 1 % of the time of even a slow disk, and rarely delays a query of a large table.
const BYTES_PER_SECOND_SERVED: u64 = 1024 * 1024;

/// The largest file that can be hashed without noticeably delaying other requests.
const SMALL_FILE_BYTES_MAX: u64 = 32 * 1024 * 1024;

/// A result for a file that changed this recently is not cached: file times are coarse, so a
/// second write could leave them the same.
const SETTLED_AFTER: Duration = Duration::from_millis(50);

/// The state of a stored file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Condition {
    /// Its bytes match its hash.
    Intact,
    /// Its bytes match, but its tables or piece hashes must be rebuilt from them.
    Incomplete,
    /// Its bytes differ from its hash, or cannot be read.
    Damaged,
    /// It is not on the disk.
    Missing,
}

/// Cached results, one for each stored file.
#[derive(Debug, Default)]
pub(crate) struct Verdicts {
    cache: Mutex<HashMap<FileId, Verdict>>,
    /// Held while hashing, so that concurrent requests read a file once.
    hashing: Mutex<()>,
    /// The same for large files, so that small ones do not wait for them.
    hashing_large: Mutex<()>,
    pub(crate) observer: FaultObserver,
}

#[derive(Debug, Clone, Copy)]
struct Verdict {
    stamps: [Option<Stamp>; 3],
    condition: Condition,
    at: Instant,
}

/// The metadata that change when a file is written or replaced.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Stamp {
    bytes: u64,
    inode: u64,
    changed: Option<SystemTime>,
}

impl Stamp {
    fn of(metadata: &Metadata) -> Self {
        // Unlike the modification time, the change time cannot be set back.
        let since = Duration::new(
            metadata.ctime().try_into().unwrap_or_default(),
            metadata.ctime_nsec().try_into().unwrap_or_default(),
        );
        let changed = SystemTime::UNIX_EPOCH.checked_add(since);
        Self { bytes: metadata.len(), inode: metadata.ino(), changed }
    }

    fn is_settled(self) -> bool {
        // A time in the future, after the clock was set back, counts as settled.
        let age = self.changed.and_then(|changed| changed.elapsed().ok());
        age.is_none_or(|age| age >= SETTLED_AFTER)
    }
}

impl Verdicts {
    pub(crate) fn forget(&self, file: &FileId) {
        self.cache.lock().remove(file);
    }
}

impl Files {
    /// Returns the state of a file that is about to be served. May read the whole file.
    pub fn condition(&self, file: &FileId) -> Condition {
        let longer = Duration::from_secs(self.verified_bytes(file) / BYTES_PER_SECOND_SERVED);
        let condition = self.condition_within(file, SERVED_FOR + longer);
        if condition != Condition::Intact {
            self.verdicts.observer.notify(file);
        }
        condition
    }

    /// Returns the size of a file, or 0 if it is missing.
    pub fn length(&self, file: &FileId) -> u64 {
        self.open_stored(file).map_or(0, |stored| stored.length())
    }

    /// Returns the number of bytes that are read to find the state of a file.
    fn verified_bytes(&self, file: &FileId) -> u64 {
        let tables = (self.parsing == Parsing::Always).then(|| self.table_bytes(file));
        self.length(file) + tables.flatten().unwrap_or(0)
    }

    /// Returns the state of a file, hashing it unless that was done within `age_max`.
    pub fn condition_within(&self, file: &FileId, age_max: Duration) -> Condition {
        if let Some(known) = self.known_condition(file, age_max) {
            return known;
        }

        let is_large = self.verified_bytes(file) > SMALL_FILE_BYTES_MAX;
        let lock = if is_large { &self.verdicts.hashing_large } else { &self.verdicts.hashing };
        let _guard = lock.lock();
        // Another thread may have hashed the file while this one waited.
        if let Some(known) = self.known_condition(file, age_max) {
            return known;
        }

        let stamps = self.stamps(file);
        // File times are coarse, so after a very recent write the stamps could miss another.
        let is_cacheable = stamps.into_iter().flatten().all(Stamp::is_settled);
        let condition = self.verify_on_disk(file);
        if is_cacheable && condition != Condition::Missing {
            let verdict = Verdict { stamps, condition, at: Instant::now() };
            self.verdicts.cache.lock().insert(*file, verdict);
        }
        condition
    }

    /// Determines the state of a file by reading it and its sidecars.
    fn verify_on_disk(&self, file: &FileId) -> Condition {
        let path = self.path_of(file);
        if !has_hash(&path, file) {
            // It may have been removed while it was read.
            if !path.exists() {
                return Condition::Missing;
            }
            tracing::error!(path = %path.display(), "a stored file is damaged and is not served");
            return Condition::Damaged;
        }

        if self.leaves(file).is_err() {
            return Condition::Incomplete;
        }
        let lacks_tables = self.parsing == Parsing::Always && !has_tables(&path).unwrap_or(false);
        if lacks_tables { Condition::Incomplete } else { Condition::Intact }
    }

    /// Returns the state of a file if it is known without reading the file.
    pub fn known_condition(&self, file: &FileId, age_max: Duration) -> Option<Condition> {
        let stamps = self.stamps(file);
        if let [None, ..] = stamps {
            return Some(Condition::Missing);
        }
        let verdict = self.verdicts.cache.lock().get(file).copied()?;
        (verdict.stamps == stamps && verdict.at.elapsed() < age_max).then_some(verdict.condition)
    }

    fn stamps(&self, file: &FileId) -> [Option<Stamp>; 3] {
        let path = self.path_of(file);
        ["", TABLES, PIECES]
            .map(|end| with_suffix(&path, end).metadata().ok().as_ref().map(Stamp::of))
    }
}

/// Returns whether the file at `path` can be read and has this hash.
pub fn has_hash(path: &Path, file: &FileId) -> bool {
    StoredFile::open(path, file).and_then(|stored| stored.verify()).is_ok()
}

/// Returns whether the tables next to a file are complete. Reads all of them.
fn has_tables(path: &Path) -> io::Result<bool> {
    let path = with_suffix(path, TABLES);
    if let Ok(tables) = CheckedFile::open(&path) {
        return Ok(tables.verify().is_ok());
    }
    // Releases up to 0.2.0 wrote no checksums. Such tables do not count as damaged, because they
    // are rebuilt before their first query.
    let mut tables = File::open(path)?;
    let contents = Contents::read(&mut tables)?;
    let header_end = tables.stream_position()?;
    let expected_length = contents.lengths.iter().copied().fold(header_end, u64::saturating_add);
    Ok(expected_length == tables.metadata()?.len())
}
