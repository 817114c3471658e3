//! Disk space monitoring for the data folder.
//!
//! The node stops replicating other agencies' records when free space falls below `SPARE_BYTES`, or
//! below a quarter of a small disk. The remainder is left for its own agency. Because other
//! programs can still fill the disk completely, the node also keeps a reserve file, which it
//! deletes when it needs the space to start.
//!
//! Invariant: a running node keeps at least half of the reserve for its next start.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io};

use crate::data_folder::{self, RESERVE, STORE};

/// The space that is left free for other programs: a day's logs on a busy server.
const SPARE_BYTES: u64 = 512 * 1024 * 1024;

/// The space that replicas leave free, or a third of a small disk. It is enough to publish a file
/// of the maximum size, which needs four times that, and to go on replicating records.
const PUBLISHING_BYTES: u64 = 5 * 1024 * 1024 * 1024;

/// The size of the reserve file, which covers the writes of opening the store and the search index.
const RESERVE_BYTES: u64 = 16 * 1024 * 1024;

/// The part of the reserve that one urgent write may use. Such files take a few kilobytes.
const URGENT_WRITE_BYTES: u64 = 256 * 1024;

/// How long a measurement of the free space is cached. The store writes a few megabytes in that
/// time.
const MEASURE_EVERY: Duration = Duration::from_millis(100);

/// Whether the disk has enough free space.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DiskSpace {
    /// There is enough for replication.
    Ample,
    /// The remaining space is kept for this node's own agency, and replication pauses.
    Short {
        /// The free bytes.
        free: u64,
        /// The free bytes needed to resume replication.
        wanted: u64,
    },
}

/// Monitors the disk that holds the data folder.
#[derive(Debug)]
pub struct Disk {
    folder: PathBuf,
    measured: Option<(Instant, DiskSpace)>,
}

impl Disk {
    /// Creates a monitor for the disk of a folder.
    pub fn of(folder: &Path) -> Self {
        Self { folder: folder.to_owned(), measured: None }
    }

    /// Returns the folder, and the store in it if that is on another volume. Each has a reserve.
    fn folders(&self) -> impl Iterator<Item = PathBuf> {
        let device = |path: &Path| fs::metadata(path).ok().map(|metadata| metadata.dev());
        let store = self.folder.join(STORE);
        let is_separate = device(&store).is_some_and(|own| Some(own) != device(&self.folder));
        [self.folder.clone()].into_iter().chain(is_separate.then_some(store))
    }

    /// Deletes the reserve file if the disk has too little space to start.
    pub fn make_room(&self) {
        for folder in self.folders() {
            let Ok((free, total)) = space(&folder) else { continue };
            if free < reserve_of(total) && fs::remove_file(folder.join(RESERVE)).is_ok() {
                tracing::warn!(free, "the disk is full; using the reserved space to start");
            }
        }
    }

    /// Grows the reserve file to its full size, or as far as the free space allows.
    pub fn keep_reserve(&self) {
        for folder in self.folders() {
            let Ok((free, total)) = space(&folder) else { continue };
            let path = folder.join(RESERVE);
            let reserved = fs::metadata(&path).map_or(0, |metadata| metadata.len());
            let wanted = reserve_of(total).min(reserved.saturating_add(free));
            if reserved < wanted
                && let Err(error) = allocate(&path, wanted)
            {
                tracing::debug!(%error, "cannot reserve disk space for the next start");
            }
        }
    }

    /// Returns whether there is enough free space, and restores the reserve after a shortage.
    pub fn room(&mut self) -> DiskSpace {
        if let Some((measured_at, room)) = self.measured
            && measured_at.elapsed() < MEASURE_EVERY
        {
            return room;
        }

        let room = self.measure();
        let was_short = self.measured.is_some_and(|(_, before)| before != DiskSpace::Ample);
        if was_short && room == DiskSpace::Ample {
            self.keep_reserve();
        }
        self.measured = Some((Instant::now(), room));
        room
    }

    fn measure(&self) -> DiskSpace {
        let short = self.volumes().find_map(|(free, total)| {
            let wanted = SPARE_BYTES.min(total / 4);
            (free < wanted).then_some(DiskSpace::Short { free, wanted })
        });
        short.unwrap_or(DiskSpace::Ample)
    }

    /// Returns the free and total bytes for the folder, and for a store in it, which may have its own
    /// volume. If the space cannot be measured, a failing write will reveal a full disk.
    #[doc(hidden)]
    pub fn volumes(&self) -> impl Iterator<Item = (u64, u64)> {
        self.folders().filter_map(|folder| space(&folder).ok())
    }

    /// Returns whether storing `bytes` of replicas would leave enough space for the node's own
    /// work.
    pub fn takes_replicas(&self, bytes: u64) -> bool {
        space(&self.folder).map_or(true, |(free, total)| {
            free.saturating_sub(bytes) >= PUBLISHING_BYTES.min(total / 3)
        })
    }

    /// Returns whether there is space to publish `bytes` of data.
    pub fn takes(&self, bytes: u64) -> bool {
        // The data coexists with the version that it replaces, and is copied when the store
        // compacts.
        let wanted = bytes.saturating_mul(3);
        self.volumes().all(|(free, total)| free >= wanted.saturating_add(reserve_of(total)))
    }
}

/// Runs a small write that must succeed on a full disk too, such as revoking a token. If there is
/// no space, it frees a part of the reserve in the data folder `data`, and tries once more.
pub fn with_reserve<T>(data: &Path, write: impl Fn() -> io::Result<T>) -> io::Result<T> {
    with_reserve_leaving(0, data, write)
}

/// Like [`with_reserve`], for writes that can be many and can wait for room. They leave enough of
/// the reserve for four of the others.
pub fn with_spare_reserve<T>(data: &Path, write: impl Fn() -> io::Result<T>) -> io::Result<T> {
    with_reserve_leaving(4 * URGENT_WRITE_BYTES, data, write)
}

/// Runs `write`. If the disk is full, frees a part of the reserve and tries once more. At least
/// half of the reserve plus `left_bytes` must remain.
fn with_reserve_leaving<T>(
    left_bytes: u64,
    data: &Path,
    write: impl Fn() -> io::Result<T>,
) -> io::Result<T> {
    write().or_else(|error| {
        let is_full =
            matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded);
        if is_full && shrink_reserve(data, left_bytes).unwrap_or(false) {
            write()
        } else {
            Err(error)
        }
    })
}

/// Frees room for one urgent write, and returns whether the reserve could spare it.
fn shrink_reserve(data: &Path, left_bytes: u64) -> io::Result<bool> {
    let reserve = fs::OpenOptions::new().write(true).open(data.join(RESERVE))?;
    let shrunk_bytes = reserve.metadata()?.len().saturating_sub(URGENT_WRITE_BYTES);
    let (_, total) = space(data)?;
    if shrunk_bytes < reserve_of(total) / 2 + left_bytes {
        return Ok(false);
    }
    reserve.set_len(shrunk_bytes)?;
    reserve.sync_all().map(|()| true)
}

/// Returns the size of the reserve on a disk of `total` bytes.
fn reserve_of(total: u64) -> u64 {
    RESERVE_BYTES.min(total / 20)
}

/// Returns the bytes available to this user, and the size of the disk.
pub fn space(folder: &Path) -> io::Result<(u64, u64)> {
    let disk = rustix::fs::statvfs(folder)?;
    Ok((disk.f_bavail.saturating_mul(disk.f_frsize), disk.f_blocks.saturating_mul(disk.f_frsize)))
}

/// Returns the folder whose volume has the smallest share of free space, with its free and total
/// bytes. That is `data` itself, unless a folder in it is on a fuller volume.
pub fn fullest_volume(data: &Path) -> Option<(PathBuf, u64, u64)> {
    let volumes = data_folder::folders(data).into_iter().filter_map(|folder| {
        let (free, total) = space(&folder).ok().filter(|(_, total)| *total > 0)?;
        Some((folder, free, total))
    });
    volumes.min_by_key(|(_, free, total)| free.saturating_mul(100) / total)
}

/// Allocates the reserve file, or deletes it if that fails.
fn allocate(path: &Path, bytes: u64) -> io::Result<()> {
    let file = fs::OpenOptions::new().write(true).create(true).truncate(false).open(path)?;
    let taken = rustix::fs::fallocate(&file, rustix::fs::FallocateFlags::empty(), 0, bytes);
    if taken.is_err() {
        // Not every file system supports `fallocate`, and an empty file reserves nothing.
        fs::remove_file(path)?;
    }
    Ok(())
}

/// Returns the total length of the files in a folder and its subfolders, without a reserve.
#[doc(hidden)]
pub fn folder_bytes(folder: &Path) -> io::Result<u64> {
    let mut bytes = 0;
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if crate::atomic_file::is_foreign(&entry.path()) || entry.file_name() == RESERVE {
            continue;
        }
        let metadata = entry.metadata()?;
        bytes += if metadata.is_dir() { folder_bytes(&entry.path())? } else { metadata.len() };
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reserve_size(folder: &Path) -> u64 {
        fs::metadata(folder.join(RESERVE)).map_or(0, |reserve| reserve.len())
    }

    fn set_reserve_size(folder: &Path, bytes: u64) {
        fs::File::create(folder.join(RESERVE)).unwrap().set_len(bytes).unwrap();
    }

    /// Returns a folder and the size of its reserve.
    fn folder_with_full_reserve() -> (tempfile::TempDir, u64) {
        let folder = tempfile::tempdir().unwrap();
        let (_, total) = space(folder.path()).unwrap();
        set_reserve_size(folder.path(), reserve_of(total));
        (folder, reserve_of(total))
    }

    fn fail_with_full_disk() -> io::Result<()> {
        Err(io::ErrorKind::StorageFull.into())
    }

    #[test]
    fn a_write_that_fails_for_another_reason_does_not_use_the_reserve() {
        let (folder, full_size) = folder_with_full_reserve();

        let result =
            with_reserve(folder.path(), || Err::<(), _>(io::ErrorKind::PermissionDenied.into()));

        assert!(result.is_err());
        assert_eq!(reserve_size(folder.path()), full_size);
    }

    #[test]
    fn writes_that_can_wait_leave_room_for_an_urgent_one() {
        let (folder, _) = folder_with_full_reserve();
        for _ in 0..100 {
            with_spare_reserve(folder.path(), fail_with_full_disk).unwrap_err();
        }
        let size_before = reserve_size(folder.path());
        let write_once_room_is_freed = || {
            if reserve_size(folder.path()) < size_before { Ok(()) } else { fail_with_full_disk() }
        };

        let result = with_reserve(folder.path(), write_once_room_is_freed);

        assert!(result.is_ok());
    }

    #[test]
    fn urgent_writes_use_at_most_half_of_the_reserve() {
        let (folder, full_size) = folder_with_full_reserve();

        for _ in 0..100 {
            with_reserve(folder.path(), fail_with_full_disk).unwrap_err();
        }

        let remaining = reserve_size(folder.path());
        assert!(remaining >= full_size / 2);
        assert!(remaining < full_size / 2 + URGENT_WRITE_BYTES);
    }

    #[test]
    fn the_reserve_is_kept_while_there_is_room() {
        let folder = tempfile::tempdir().unwrap();
        let disk = Disk::of(folder.path());

        disk.keep_reserve();
        let reserved = reserve_size(folder.path());
        let (free, total) = space(folder.path()).unwrap();
        assert!(reserved <= reserve_of(total));

        // The test uses the real disk, which may be full or unable to reserve space.
        let has_reserve_and_room = reserved > 0 && free >= reserve_of(total);
        disk.make_room();
        assert_eq!(folder.path().join(RESERVE).exists(), has_reserve_and_room);
    }

    #[test]
    fn a_small_reserve_grows_once_there_is_space() {
        let folder = tempfile::tempdir().unwrap();
        let disk = Disk::of(folder.path());
        disk.keep_reserve();
        let can_reserve_space = reserve_size(folder.path()) > 1;
        if !can_reserve_space {
            return;
        }
        set_reserve_size(folder.path(), 1);

        disk.keep_reserve();

        assert!(reserve_size(folder.path()) > 1);
    }

    #[test]
    fn room_is_ample_if_the_spare_space_is_free() {
        let folder = tempfile::tempdir().unwrap();
        let (free, total) = space(folder.path()).unwrap();

        let is_ample = Disk::of(folder.path()).room() == DiskSpace::Ample;

        assert_eq!(is_ample, free >= SPARE_BYTES.min(total / 4));
    }

    #[test]
    fn a_disk_does_not_take_more_than_it_can_hold() {
        let folder = tempfile::tempdir().unwrap();
        let (_, total) = space(folder.path()).unwrap();
        let disk = Disk::of(folder.path());

        assert!(!disk.takes(u64::MAX));
        assert!(!disk.takes_replicas(total));
    }
}
