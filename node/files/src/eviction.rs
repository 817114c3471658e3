//! Eviction from the cache of other agencies' files: the least recently used go first.
//!
//! Invariant: a file is never evicted to make room for itself, however large it is.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::time::SystemTime;

use dela_os::disk;
use dela_protocol::id::FileId;

use crate::exports::EXPORTS_BYTES_MAX;
use crate::{Files, NOTE, with_suffix};

const GIB: u64 = 1024 * 1024 * 1024;

/// The smallest budget. It holds a few hundred ordinary tables, and a small server can spare it.
const BUDGET_BYTES_MIN: u64 = 2 * GIB;

/// The default for the largest budget: four files of the maximum size with the largest possible tables.
const BUDGET_BYTES_MAX: u64 = 16 * GIB;

/// The most disk space for the two caches.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CacheLimits {
    /// The space for other agencies' files, with their tables.
    pub file_bytes: u64,
    /// The space for exports.
    pub export_bytes: u64,
}

impl Default for CacheLimits {
    fn default() -> Self {
        Self { file_bytes: BUDGET_BYTES_MAX, export_bytes: EXPORTS_BYTES_MAX }
    }
}

impl Files {
    /// Replaces the default limits of the caches.
    #[doc(hidden)]
    #[must_use]
    pub fn with_cache_limits(self, limits: CacheLimits) -> Self {
        Self { limits, ..self }
    }

    /// Records that a cached file was used. The time is kept on its note, because a change to the
    /// file's own metadata would cause it to be hashed again.
    pub fn mark_used(&self, file: &FileId) {
        let note = File::options().write(true).open(with_suffix(&self.path_of(file), NOTE));
        // If this fails, the file is only evicted sooner.
        note.and_then(|note| note.set_modified(SystemTime::now())).ok();
    }

    /// Evicts files until the rest take at most `bytes_max` bytes.
    pub fn shrink(&self, bytes_max: u64) -> io::Result<()> {
        self.evict(bytes_max, None)
    }

    /// Evicts files other than `spared`, until the cache takes at most half of the space that is
    /// available to it. The budget is at least 2 GiB, but never above the cache's limit.
    pub fn shrink_to_budget(&self, spared: &FileId) -> io::Result<()> {
        let budget = (self.available()? / 2).max(BUDGET_BYTES_MIN).min(self.limits.file_bytes);
        self.evict(budget, Some(spared))
    }

    /// Evicts files if the disk lacks room for a new one and its tables. Nothing is evicted if that
    /// would not be enough.
    pub fn make_room(&self, bytes: u64) -> io::Result<()> {
        self.make_room_sparing(bytes, None)
    }

    /// Like [`Self::make_room`], for the tables of a cached file whose size is `bytes`.
    pub fn make_room_for_tables(&self, file: &FileId, bytes: u64) -> io::Result<()> {
        self.make_room_sparing(bytes - bytes / 4, Some(file))
    }

    fn make_room_sparing(&self, bytes: u64, spared: Option<&FileId>) -> io::Result<()> {
        /// More than the reserve that [`Files::demand_room`] leaves free.
        const MARGIN_BYTES: u64 = 32 * 1024 * 1024;
        let Err(disk_full) = self.demand_room(bytes) else { return Ok(()) };

        // A file needs four times its size with its tables. If even an empty cache leaves too
        // little room, nothing is evicted.
        let needed = bytes.saturating_mul(4).saturating_add(MARGIN_BYTES);
        let cache_bytes_max = self.available()?.checked_sub(needed).ok_or(disk_full)?;
        self.evict(cache_bytes_max, spared)?;
        self.demand_room(bytes)
    }

    /// Returns the bytes that are free, or that emptying this cache would free. A file that is
    /// linked from the replicas frees only its tables.
    fn available(&self) -> io::Result<u64> {
        let free = disk::space(&self.folder).map_or(0, |(free, _)| free);
        Ok(self.all()?.iter().map(|file| self.freed_by(file)).fold(free, u64::saturating_add))
    }

    fn freed_by(&self, file: &FileId) -> u64 {
        let linked = self.path_of(file).metadata().ok().filter(|metadata| metadata.nlink() > 1);
        self.bytes_of(file).saturating_sub(linked.map_or(0, |metadata| metadata.len()))
    }

    /// Returns the time of a file's last use, which is kept on its note, or else when it was
    /// stored.
    fn last_used_at(&self, file: &FileId) -> Option<SystemTime> {
        let path = self.path_of(file);
        let metadata = with_suffix(&path, NOTE).metadata().or_else(|_| path.metadata()).ok()?;
        metadata.modified().ok()
    }

    /// Removes the least recently used files, except `spared`, until the rest fit in `bytes_max`.
    fn evict(&self, bytes_max: u64, spared: Option<&FileId>) -> io::Result<()> {
        let stored = self.all()?.into_iter();
        let mut by_last_use: Vec<_> =
            stored.map(|file| (self.last_used_at(&file), file, self.bytes_of(&file))).collect();
        by_last_use.sort_unstable();

        let mut total_bytes: u64 = by_last_use.iter().map(|(_, _, bytes)| bytes).sum();
        let mut evicted = BTreeSet::new();
        for (_, file, bytes) in by_last_use {
            if total_bytes > bytes_max && Some(&file) != spared {
                total_bytes -= bytes;
                evicted.insert(file);
            }
        }
        self.remove(&evicted)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// Adds a sparse file that was last used `number` seconds after 1970.
    fn add_file(files: &Files, number: u8, bytes: u64) -> FileId {
        let file = FileId::from_bytes([number; 32]);
        File::create(files.path_of(&file)).unwrap().set_len(bytes).unwrap();
        let note = File::create(with_suffix(&files.path_of(&file), NOTE)).unwrap();
        note.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(number.into())).unwrap();
        file
    }

    /// Adds three files, and returns them from the least to the most recently used.
    fn add_three_files_of_100_bytes(files: &Files) -> [FileId; 3] {
        [1, 2, 3].map(|number| add_file(files, number, 100))
    }

    fn change_time(path: &std::path::Path) -> (i64, i64) {
        let metadata = path.metadata().unwrap();
        (metadata.ctime(), metadata.ctime_nsec())
    }

    #[test]
    fn the_least_recently_used_file_goes_first() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::copies(folder.path()).unwrap();
        let [oldest, _middle, newest] = add_three_files_of_100_bytes(&files);
        files.mark_used(&oldest);

        files.shrink(200).unwrap();

        assert_eq!(files.all().unwrap(), BTreeSet::from([oldest, newest]));
    }

    #[test]
    fn a_file_beyond_the_budget_evicts_the_others_and_stays() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::copies(folder.path()).unwrap();
        let large = add_file(&files, 1, BUDGET_BYTES_MAX + 1);
        let _small = add_file(&files, 2, 100);

        files.shrink_to_budget(&large).unwrap();

        assert_eq!(files.all().unwrap(), BTreeSet::from([large]));
    }

    #[test]
    fn a_limit_below_the_smallest_budget_applies() {
        let folder = tempfile::tempdir().unwrap();
        let limits = CacheLimits { file_bytes: 200, ..CacheLimits::default() };
        let files = Files::copies(folder.path()).unwrap().with_cache_limits(limits);
        let [_oldest, middle, newest] = add_three_files_of_100_bytes(&files);

        files.shrink_to_budget(&newest).unwrap();

        assert_eq!(files.all().unwrap(), BTreeSet::from([middle, newest]));
    }

    #[test]
    fn a_file_that_is_linked_as_a_replica_frees_no_room() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::copies(folder.path()).unwrap();
        let bytes = 100;
        let file = add_file(&files, 1, bytes);
        assert_eq!(files.freed_by(&file), bytes);

        std::fs::hard_link(files.path_of(&file), folder.path().join("replica")).unwrap();

        assert_eq!(files.freed_by(&file), 0);
    }

    #[test]
    fn the_cache_does_not_touch_a_linked_replica() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::copies(folder.path()).unwrap();
        let file = add_file(&files, 1, 100);
        let replica = folder.path().join("replica");
        std::fs::hard_link(files.path_of(&file), &replica).unwrap();
        let changed_at = change_time(&replica);

        files.mark_used(&file);
        assert_eq!(change_time(&replica), changed_at);

        files.shrink(0).unwrap();
        assert!(replica.exists());
    }

    #[test]
    fn a_file_that_can_never_fit_evicts_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::copies(folder.path()).unwrap();
        let cached = add_file(&files, 1, 100);

        let error = files.make_room(u64::MAX).unwrap_err();

        assert_eq!(error.kind(), io::ErrorKind::StorageFull);
        assert_eq!(files.all().unwrap(), BTreeSet::from([cached]));
    }
}
