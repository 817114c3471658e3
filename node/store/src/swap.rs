//! Replaces the engine's files with those of a copy, by plain renames inside the store's folder.
//!
//! The folder itself stays, so this also works if it is a mount point, and on network file systems,
//! which cannot exchange two folders. The name of the copy's subfolder records the progress:
//!
//! | Name       | State                                       | After a crash                  |
//! | ---------- | ------------------------------------------- | ------------------------------ |
//! | `copy`     | The copy is being written.                  | It is deleted.                 |
//! | `complete` | The old files are being deleted.            | The swap continues.            |
//! | `moving`   | The copy's files are being moved in place.  | The remaining files are moved. |
//!
//! Invariant: the old files are deleted only after the copy is durable.

use std::path::{Path, PathBuf};
use std::{fs, io};

use dela_os::atomic_file::{
    DRAFT, list_folder, sync_all, sync_folder, unless_missing, with_suffix,
};

const COPY: &str = "copy";
const COMPLETE: &str = "complete";
const MOVING: &str = "moving";

/// Creates the empty folder for a copy of the store in `dir`, and returns it.
pub(crate) fn begin(dir: &Path) -> io::Result<PathBuf> {
    abandon(dir)?;
    let copy = dir.join(COPY);
    fs::create_dir(&copy)?;
    Ok(copy)
}

/// Deletes a copy that has not been committed.
pub(crate) fn abandon(dir: &Path) -> io::Result<()> {
    unless_missing(fs::remove_dir_all(dir.join(COPY))).map(drop)
}

/// Makes the copy durable. The engine never syncs its blobs.
pub(crate) fn sync(dir: &Path) -> io::Result<()> {
    sync_all(&dir.join(COPY))
}

/// Replaces the store with its synced copy. Both must be closed. After a failure, the store must
/// not be opened before [`recover`] has succeeded.
pub(crate) fn commit(dir: &Path) -> io::Result<()> {
    fs::rename(dir.join(COPY), dir.join(COMPLETE))?;
    finish(dir)
}

/// Completes or abandons a swap that was interrupted. The caller must hold the folder's lock.
pub(crate) fn recover(dir: &Path) -> io::Result<()> {
    // Releases up to 0.3.0 wrote the copy beside the folder.
    let beside = with_suffix(&fs::canonicalize(dir)?, DRAFT);
    if beside.exists() {
        fs::remove_dir_all(beside)?;
    }
    abandon(dir)?;
    finish(dir)
}

/// Completes a swap from the stage that the subfolder's name records.
fn finish(dir: &Path) -> io::Result<()> {
    // The name of the copy's folder records the stage, so that a swap resumes after a crash.
    let complete = dir.join(COMPLETE);
    let moving = dir.join(MOVING);

    if complete.try_exists()? {
        sync_folder(dir)?;
        delete_engine_files(dir)?;
        sync_folder(dir)?;
        fs::rename(complete, &moving)?;
    }

    if moving.try_exists()? {
        sync_folder(dir)?;
        move_contents(&moving, dir)?;
        sync_folder(dir)?;
        fs::remove_dir(moving)?;
    }
    Ok(())
}

fn delete_engine_files(dir: &Path) -> io::Result<()> {
    for path in list_folder(dir)?.into_iter().filter(|path| is_engine_file(path)) {
        if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }?;
    }
    Ok(())
}

fn move_contents(from: &Path, to: &Path) -> io::Result<()> {
    for entry in fs::read_dir(from)?.collect::<io::Result<Vec<_>>>()? {
        fs::rename(entry.path(), to.join(entry.file_name()))?;
    }
    Ok(())
}

/// Returns whether a path is one of the engine's own files, and not a marker file or `lost+found`.
pub(crate) fn is_engine_file(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    ["db", "conf", "blobs"].contains(&&*name) || name.starts_with("snap.")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Recovers a folder with these files, each of which has the content `old` or `new`. Returns
    /// the files that it then has.
    fn files_after_recovery(files: &str) -> String {
        let dir = tempfile::tempdir().unwrap();
        for (name, content) in files.split(' ').filter_map(|file| file.split_once('=')) {
            let path = dir.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, content).unwrap();
        }
        recover(dir.path()).unwrap();
        let mut paths = list_folder(dir.path()).unwrap();
        paths.extend(list_folder(&dir.path().join("blobs")).unwrap());
        paths.retain(|path| !path.ends_with("blobs"));
        paths.sort();
        let describe = |path: &PathBuf| {
            let name = path.strip_prefix(dir.path()).unwrap().display();
            format!("{name}={}", fs::read_to_string(path).unwrap())
        };
        paths.iter().map(describe).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_crash_while_the_copy_is_written_leaves_the_old_store() {
        let old_store = "blobs/1=old db=old snap.1=old version=old";

        assert_eq!(files_after_recovery(&format!("{old_store} copy/db=new")), old_store);
    }

    #[test]
    fn a_crash_after_the_copy_is_complete_leaves_the_new_store() {
        // Each file is written as `path=content`. The swap does not replace `version`.
        for files_at_crash in [
            "blobs/1=old db=old snap.1=old complete/blobs/2=new complete/db=new",
            "snap.1=old complete/blobs/2=new complete/db=new",
            "moving/blobs/2=new moving/db=new",
            "db=new moving/blobs/2=new",
            "db=new blobs/2=new",
        ] {
            let files = files_after_recovery(&format!("{files_at_crash} version=old"));

            assert_eq!(files, "blobs/2=new db=new version=old", "{files_at_crash}");
        }
    }
}
