//! Disk space monitoring for the data folder.
//!
//! The node stops replicating other agencies' records when free space falls below `SPARE_BYTES`, or
//! below a quarter of a small disk. The remainder is left for its own agency. Because other
//! programs can still fill the disk completely, the node also keeps a reserve file, which it
//! deletes when it needs the space to start.
//!
//! Invariant: a running node keeps the reserve for its next start.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io};

use crate::data_folder::RESERVE;

/// Room that is left for whatever else is on the disk: the day's log of a busy server.
const SPARE_BYTES: u64 = 512 * 1024 * 1024;

/// The space that replicas leave free, or a third of a small disk. It is enough to publish a file
/// of the maximum size, which needs four times that, and to go on replicating records.
const PUBLISHING_BYTES: u64 = 5 * 1024 * 1024 * 1024;

/// What the reserve holds: what the store and the search write when they are opened.
const RESERVE_BYTES: u64 = 16 * 1024 * 1024;

/// How often is looked: the store writes some megabytes in that time.
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// How much room there is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DiskSpace {
    /// Enough for everybody.
    Ample,
    /// Enough for this node, and not for what others publish.
    Short {
        /// Bytes that are free.
        free: u64,
        /// Bytes that must be, before others' records are taken in again.
        wanted: u64,
    },
}

/// The disk of the data folder.
#[derive(Debug)]
pub struct Disk {
    folder: PathBuf,
    looked: Option<(Instant, DiskSpace)>,
}

impl Disk {
    /// Looks after the disk of a data folder.
    pub fn of(folder: &Path) -> Self {
        Self { folder: folder.to_owned(), looked: None }
    }

    /// Gives up the reserve where there is no other room to start.
    pub fn make_room(&self) {
        let Ok((free, total)) = space(&self.folder) else { return };
        let path = self.folder.join(RESERVE);
        if free < reserve_of(total) && fs::remove_file(&path).is_ok() {
            tracing::warn!(free, "the disk is full; using the reserved space to start");
        }
    }

    /// Keeps as much for the next start as there is, up to what it takes.
    pub fn keep_reserve(&self) {
        let Ok((free, total)) = space(&self.folder) else { return };
        let path = self.folder.join(RESERVE);
        let kept = fs::metadata(&path).map_or(0, |kept| kept.len());
        let wanted = reserve_of(total).min(kept.saturating_add(free));
        if kept < wanted
            && let Err(error) = keep(&path, wanted)
        {
            tracing::debug!(%error, "cannot reserve disk space for the next start");
        }
    }

    /// Returns how much room there is.
    pub fn room(&mut self) -> DiskSpace {
        if let Some((at, room)) = self.looked
            && at.elapsed() < LOOK_EVERY
        {
            return room;
        }
        // Where the system does not say, writing will.
        let room = self.look().unwrap_or(DiskSpace::Ample);
        if room == DiskSpace::Ample && self.looked.is_some_and(|(_, before)| before != room) {
            self.keep_reserve();
        }
        self.looked = Some((Instant::now(), room));
        room
    }

    fn look(&self) -> io::Result<DiskSpace> {
        let (free, total) = space(&self.folder)?;
        let wanted = SPARE_BYTES.min(total / 4);
        Ok(if free < wanted { DiskSpace::Short { free, wanted } } else { DiskSpace::Ample })
    }

    /// Returns whether so many bytes of replicas would leave enough space for the node's own work.
    pub fn takes_replicas(&self, bytes: u64) -> bool {
        space(&self.folder).map_or(true, |(free, total)| {
            free.saturating_sub(bytes) >= PUBLISHING_BYTES.min(total / 3)
        })
    }

    /// Returns whether there is room to publish so many bytes.
    pub fn takes(&self, bytes: u64) -> bool {
        // Written with what it replaces, and again when the store tidies up.
        let wanted = bytes.saturating_mul(3);
        space(&self.folder)
            .map_or(true, |(free, total)| free >= wanted.saturating_add(reserve_of(total)))
    }
}

/// Returns how large the reserve is on a disk of this size.
fn reserve_of(total: u64) -> u64 {
    RESERVE_BYTES.min(total / 20)
}

/// Returns how many bytes are free for us, and how many there are.
#[cfg(unix)]
pub fn space(folder: &Path) -> io::Result<(u64, u64)> {
    let disk = rustix::fs::statvfs(folder)?;
    Ok((disk.f_bavail.saturating_mul(disk.f_frsize), disk.f_blocks.saturating_mul(disk.f_frsize)))
}

/// Other systems do not report their free space.
#[cfg(not(unix))]
pub fn space(_: &Path) -> io::Result<(u64, u64)> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Takes room for the reserve; where that fails, there is none.
#[cfg(unix)]
fn keep(path: &Path, bytes: u64) -> io::Result<()> {
    let file = fs::OpenOptions::new().write(true).create(true).truncate(false).open(path)?;
    let taken = rustix::fs::fallocate(&file, rustix::fs::FallocateFlags::empty(), 0, bytes);
    if taken.is_err() {
        // Not every file system can, and an empty file would keep nothing.
        fs::remove_file(path)?;
    }
    Ok(())
}

#[cfg(not(unix))]
fn keep(_: &Path, _: u64) -> io::Result<()> {
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reserve_is_kept_while_there_is_room() {
        let folder = tempfile::tempdir().unwrap();
        let mut disk = Disk::of(folder.path());
        disk.keep_reserve();
        let (free, total) = space(folder.path()).unwrap();
        let size = || fs::metadata(folder.path().join(RESERVE)).map_or(0, |kept| kept.len());
        let kept = size();
        assert!(kept <= reserve_of(total));
        if kept > 1 {
            // What was kept on a disk that was nearly full is not enough for ever.
            let reserve = fs::File::options().write(true).open(folder.path().join(RESERVE));
            reserve.unwrap().set_len(1).unwrap();
            disk.keep_reserve();
            assert!(size() > 1);
        }
        disk.make_room();
        assert_eq!(folder.path().join(RESERVE).exists(), kept > 0 && free >= reserve_of(total));
        assert_eq!(disk.room() == DiskSpace::Ample, free >= SPARE_BYTES.min(total / 4));
        assert!(!disk.takes(u64::MAX));
        assert!(!disk.takes_replicas(total));
    }
}
