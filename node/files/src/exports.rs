//! A disk cache of exports: files that are derived from stored tables, such as Parquet files.
//!
//! Exports are in the data folder's `exports`, which the agency's files and the cached files share.
//! The folder is emptied at startup and is not backed up, because any export can be written again.
//!
//! The caller writes an export with [checksums](crate::ChecksumWriter).
//!
//! Invariants: an export is visible only when it is complete, and is removed with its file.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use dela_os::atomic_file::{list_folder, unless_missing};
use dela_os::data_folder;
use dela_protocol::id::FileId;

use crate::{Draft, Files};

/// The default space for exports. The least recently used are removed beyond it. A ledger of 1 GiB is
/// about 100 MB as Parquet.
pub(crate) const EXPORTS_BYTES_MAX: u64 = 2 * 1024 * 1024 * 1024;

/// The most exports. Each filter can give another, and the folder is listed for every new one.
const EXPORTS_MAX: usize = 1_000;

/// The extension of a complete export.
const EXTENSION: &str = "export";

/// Returns the folder of exports, given a folder of files.
fn folder(files: &Path) -> PathBuf {
    files.with_file_name(data_folder::EXPORTS)
}

/// Removes all exports, given a folder of files.
pub(crate) fn clear(files: &Path) -> io::Result<()> {
    unless_missing(fs::remove_dir_all(folder(files))).map(drop)
}

impl Files {
    fn export_path(&self, file: &FileId, key: &blake3::Hash) -> PathBuf {
        folder(self.folder()).join(format!("{file}.{key}.{EXTENSION}"))
    }

    /// Returns the path of a file's export if it exists, and marks it as used. `key` is the hash of
    /// everything else that determines its bytes.
    pub fn export(&self, file: &FileId, key: &blake3::Hash) -> Option<PathBuf> {
        let path = self.export_path(file, key);
        let opened = File::open(&path).ok()?;
        if let Err(error) = opened.set_modified(SystemTime::now()) {
            tracing::debug!(%error, "cannot mark an export as used");
        }
        Some(path)
    }

    /// Returns the draft to write an export to. It must have only one writer at a time.
    pub fn export_draft(&self, file: &FileId, key: &blake3::Hash) -> io::Result<Draft> {
        fs::create_dir_all(folder(self.folder()))?;
        Draft::beside(&self.export_path(file, key))
    }

    /// Stores a complete export, evicts others if they exceed the budget, and returns its path.
    pub fn keep_export(
        &self,
        file: &FileId,
        key: &blake3::Hash,
        draft: &Draft,
    ) -> io::Result<PathBuf> {
        let path = self.export_path(file, key);
        let draft_bytes = draft.path().metadata()?.len();
        self.shrink_exports(self.limits.export_bytes.saturating_sub(draft_bytes))?;
        fs::rename(draft.path(), &path)?;
        // The file may have been removed while the export was written.
        if self.find(file).is_none() {
            unless_missing(fs::remove_file(&path))?;
            return Err(io::ErrorKind::NotFound.into());
        }
        Ok(path)
    }

    /// Removes the least recently used exports, until the others have at most `bytes_max` bytes.
    pub fn shrink_exports(&self, bytes_max: u64) -> io::Result<()> {
        let mut exports = Vec::new();
        for path in self.exports()? {
            if let Some(metadata) = unless_missing(path.metadata())? {
                exports.push((metadata.modified()?, metadata.len(), path));
            }
        }
        exports.sort_unstable();

        let newest_first = exports.into_iter().rev();
        let mut total_bytes = 0;
        for (newer_count, (_, bytes, path)) in newest_first.enumerate() {
            total_bytes += bytes;
            if total_bytes > bytes_max || newer_count >= EXPORTS_MAX {
                unless_missing(fs::remove_file(path))?;
            }
        }
        Ok(())
    }

    /// Removes the exports of these files.
    pub(crate) fn remove_exports(&self, removed_files: &BTreeSet<FileId>) -> io::Result<()> {
        for path in self.exports()? {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            let file = name.split('.').next().and_then(|hash| hash.parse::<FileId>().ok());
            if file.is_some_and(|file| removed_files.contains(&file)) {
                unless_missing(fs::remove_file(&path))?;
            }
        }
        Ok(())
    }

    /// Returns the paths of all complete exports.
    fn exports(&self) -> io::Result<Vec<PathBuf>> {
        let mut paths = list_folder(&folder(self.folder()))?;
        paths.retain(|path| path.extension().is_some_and(|extension| extension == EXTENSION));
        Ok(paths)
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, UNIX_EPOCH};

    use super::*;

    fn store_export_of_100_bytes(
        files: &Files,
        file: &FileId,
        key: &blake3::Hash,
    ) -> io::Result<PathBuf> {
        let draft = files.export_draft(file, key)?;
        fs::write(draft.path(), [0; 100])?;
        assert_eq!(files.export(file, key), None, "a draft is not served");
        files.keep_export(file, key, &draft)
    }

    fn store_with_one_file() -> (tempfile::TempDir, Files, FileId) {
        let data = tempfile::tempdir().unwrap();
        let files = Files::own(data.path()).unwrap();
        let file = FileId::from_bytes([7; 32]);
        fs::write(files.path_of(&file), "a").unwrap();
        (data, files, file)
    }

    #[test]
    fn the_least_recently_used_export_is_evicted() {
        let (_data, files, file) = store_with_one_file();
        let [oldest, middle, newest] = [b"a", b"b", b"c"].map(|key| blake3::hash(key));
        for (key, used_at) in [(oldest, 1), (middle, 2), (newest, 3)] {
            let path = store_export_of_100_bytes(&files, &file, &key).unwrap();
            File::open(path)
                .unwrap()
                .set_modified(UNIX_EPOCH + Duration::from_secs(used_at))
                .unwrap();
        }

        // Looking an export up counts as a use.
        files.export(&file, &oldest).unwrap();
        files.shrink_exports(250).unwrap();

        assert!(files.export(&file, &oldest).is_some());
        assert!(files.export(&file, &middle).is_none());
        assert!(files.export(&file, &newest).is_some());
    }

    #[test]
    fn a_removed_file_keeps_no_export_not_even_a_late_one() {
        let (_data, files, file) = store_with_one_file();
        store_export_of_100_bytes(&files, &file, &blake3::hash(b"a")).unwrap();

        files.remove(&BTreeSet::from([file])).unwrap();
        let late_export = store_export_of_100_bytes(&files, &file, &blake3::hash(b"b"));

        assert_eq!(late_export.unwrap_err().kind(), io::ErrorKind::NotFound);
        let exports_folder = folder(files.folder());
        assert_eq!(fs::read_dir(exports_folder).unwrap().count(), 0);
    }
}
