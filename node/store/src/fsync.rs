//! Calls `fsync` on the storage engine's files to make them durable.
//!
//! On Linux, sled's `flush` only calls `sync_file_range`, which flushes neither metadata nor the
//! disk's cache, and sled never syncs its blobs (the files that hold its large pages).
//!
//! Invariant: when [`EngineFiles::sync`] returns, everything that was committed before the call to
//! [`EngineFiles::blobs`], and flushed since, survives a power cut.

use std::collections::HashSet;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use dela_os::atomic_file::{folder_of, sync_folder};

/// The engine's log.
const LOG: &str = "db";

/// The folder of its blobs, each of which is written once.
const BLOBS: &str = "blobs";

/// The names of blobs.
pub(crate) type Blobs = HashSet<OsString>;

/// The files of an open engine.
#[derive(Debug)]
pub(crate) struct EngineFiles {
    dir: PathBuf,
    /// Kept open, because a write error is reported to the descriptors that were open at the time.
    log: File,
    /// Empty at first: the process before this one may have left blobs that are not synced.
    synced: Blobs,
}

impl EngineFiles {
    /// Opens the files of the engine in `dir`, and makes their names durable.
    pub(crate) fn open(dir: &Path) -> io::Result<Self> {
        let log = File::options().write(true).open(dir.join(LOG))?;
        sync_folder(dir)?;
        sync_folder(folder_of(dir))?;
        Ok(Self { dir: dir.to_owned(), log, synced: Blobs::new() })
    }

    /// Lists the blobs. Call this before the engine's flush, which waits until they are complete.
    pub(crate) fn blobs(&self) -> io::Result<Blobs> {
        fs::read_dir(self.dir.join(BLOBS))?.map(|entry| Ok(entry?.file_name())).collect()
    }

    /// Syncs the blobs that are not yet synced, then the log that refers to them. Returns how many
    /// blobs were synced.
    pub(crate) fn sync(&mut self, blobs: Blobs) -> io::Result<usize> {
        let blob_folder = self.dir.join(BLOBS);
        let mut count = 0;
        for name in blobs.difference(&self.synced) {
            match File::options().write(true).open(blob_folder.join(name)) {
                Ok(blob) => blob.sync_data()?,
                // The engine has replaced the page since.
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                Err(error) => return Err(error),
            }
            count += 1;
        }

        if count > 0 {
            sync_folder(&blob_folder)?;
        }

        self.log.sync_data()?;
        self.synced = blobs;
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_blob_of_the_engine_is_synced_once() {
        let dir = tempfile::tempdir().unwrap();
        let db = sled::Config::new().path(dir.path()).flush_every_ms(None).open().unwrap();
        let mut files = EngineFiles::open(dir.path()).unwrap();
        let mut flush_and_count_synced_blobs = || {
            let blobs = files.blobs().unwrap();
            db.flush().unwrap();
            files.sync(blobs).unwrap()
        };

        // The engine makes a blob file only for a large value.
        db.insert("small", &[1]).unwrap();
        assert_eq!(flush_and_count_synced_blobs(), 0);

        db.insert("large", vec![1; 1024 * 1024]).unwrap();
        assert_eq!(flush_and_count_synced_blobs(), 1);
        assert_eq!(flush_and_count_synced_blobs(), 0);
    }
}
