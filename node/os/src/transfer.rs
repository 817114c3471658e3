//! Moves one file or folder, also to or from a volume of its own.
//!
//! Invariant: after an interruption, the same call completes the move, and the source is deleted
//! only once the copy is durable.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use crate::atomic_file::{self, list_folder, with_suffix};
use crate::state_file;

/// The suffix of a marker beside the destination, which is then an incomplete copy.
const COPYING: &str = ".copying.partial";

/// The same, for a complete copy whose source may not be deleted yet.
const COPIED: &str = ".copied.partial";

/// Moves `from` to `to`, unless `from` is missing or `to` is taken. An empty folder is not: locking
/// a store creates one, and a mount point always exists.
pub fn transfer(from: &Path, to: &Path) -> io::Result<()> {
    let copying_marker = with_suffix(to, COPYING);
    let copied_marker = with_suffix(to, COPIED);

    // Where a rename is impossible, markers record the stages of a copy, so that it can resume.
    let is_resuming = copying_marker.exists() || copied_marker.exists();
    if !is_resuming {
        let is_empty_folder = to.is_dir() && list_folder(to)?.is_empty();
        let is_taken = to.exists() && !is_empty_folder;
        if is_taken || !from.exists() {
            return Ok(());
        }
        if to.is_dir() && !from.is_dir() {
            fs::remove_dir(to)?;
        }
        match fs::rename(from, to) {
            Err(error) if from.is_dir() && needs_copy(&error) => {
                atomic_file::replace(&copying_marker, &[])?;
            }
            renamed => return renamed,
        }
    }

    if copying_marker.exists() {
        fs::create_dir_all(to)?;
        delete_contents(to)?;
        copy_contents(from, to)?;
        fs::rename(&copying_marker, &copied_marker)?;
        atomic_file::sync_folder(atomic_file::folder_of(to))?;
    }

    if from.exists() {
        delete_contents(from)?;
        atomic_file::sync_folder(from)?;
        // This fails for a mount point, which stays empty.
        fs::remove_dir(from).ok();
    }
    state_file::remove(&copied_marker)
}

fn needs_copy(error: &io::Error) -> bool {
    use ErrorKind::{CrossesDevices, DirectoryNotEmpty, NotADirectory, ResourceBusy};
    matches!(error.kind(), ResourceBusy | CrossesDevices | DirectoryNotEmpty | NotADirectory)
}

fn delete_contents(folder: &Path) -> io::Result<()> {
    let remove = |path: PathBuf| {
        if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }
    };
    list_folder(folder)?.into_iter().try_for_each(remove)
}

/// Copies a folder's contents recursively, and syncs them to the disk.
fn copy_contents(from: &Path, to: &Path) -> io::Result<()> {
    for path in list_folder(from)? {
        let target = to.join(path.file_name().unwrap_or_default());
        if path.is_dir() {
            fs::create_dir(&target)?;
            copy_contents(&path, &target)?;
        } else {
            fs::copy(&path, &target)?;
            fs::File::open(&target)?.sync_all()?;
        }
    }
    atomic_file::sync_folder(to)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_interrupted_transfer_is_completed_from_any_step() {
        // Nothing can be renamed onto a folder with `lost+found`, as onto a mount point.
        for (step, files_on_disk) in [
            ("the start", &["from/db", "from/blobs/1", "to/lost+found/x"][..]),
            ("copying", &["from/db", "from/blobs/1", "to/half", "to.copying.partial"]),
            ("deleting", &["from/db", "to/db", "to/blobs/1", "to.copied.partial"]),
            ("the end", &["to/db", "to/blobs/1", "to.copied.partial"]),
        ] {
            let root = tempfile::tempdir().unwrap();
            for name in files_on_disk {
                atomic_file::replace(&root.path().join(name), b"x").unwrap();
            }
            let target = root.path().join("to");

            transfer(&root.path().join("from"), &target).unwrap();

            assert!(target.join("db").exists(), "{step}");
            assert!(target.join("blobs/1").exists(), "{step}");
            assert_eq!(list_folder(&target).unwrap().len(), 2, "{step}");
            assert_eq!(list_folder(root.path()).unwrap(), [target], "{step}");
        }
    }
}
