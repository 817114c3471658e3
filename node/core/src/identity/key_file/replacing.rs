//! Atomic replacement of several files in the data folder.
//!
//! The files are written to a staging folder, which is then renamed to mark it as complete. The
//! rename is the commit point: the next process to open the data folder first moves the files into
//! place, which needs no passphrase.

use std::path::Path;
use std::{fs, io};

use dela_os::atomic_file;
use dela_os::atomic_file::unless_missing;

use super::{KeyFileError, file_error, is_whole_key};
use crate::identity::COMING_KEY;

/// The staging folder, in the data folder, once all its files are written.
pub const COMING: &str = "keys-coming";

/// The staging folder while it is being written.
const PARTIAL: &str = "keys-coming.partial";

/// The suffix of the kept copies of replaced files.
const REPLACED: &str = "replaced";

/// Returns whether a file is a replaced key. Earlier releases kept those after a recovery, although
/// a key and its successor can fork the agency's key statements.
pub fn is_replaced_key(name: &str) -> bool {
    name.strip_suffix(REPLACED).is_some_and(|start| start.ends_with(".key."))
}

/// Files that are replaced together, atomically.
#[derive(Debug, Default)]
pub struct FileSet {
    /// Name, content and mode. Empty content means that the file is deleted.
    files: Vec<(String, zeroize::Zeroizing<Vec<u8>>, u32)>,
}

impl FileSet {
    /// Adds a file that only its owner may read.
    pub fn add_secret(&mut self, name: &str, content: &[u8]) {
        self.files.push((name.to_owned(), content.to_vec().into(), 0o600));
    }

    /// Adds a file that everyone may read.
    pub fn add(&mut self, name: &str, content: &[u8]) {
        self.files.push((name.to_owned(), content.to_vec().into(), 0o644));
    }

    /// Marks a file for deletion.
    pub fn remove(&mut self, name: &str) {
        self.files.push((name.to_owned(), Vec::new().into(), 0o600));
    }

    /// Keeps the files in `folder` that the set changes, under another name. Keys are not kept.
    pub fn keeping_what_they_replace(mut self, folder: &Path) -> Result<Self, KeyFileError> {
        let mut copies = Vec::new();
        for (name, content, _) in &self.files {
            let path = folder.join(name);
            let copy_name = format!("{name}.{REPLACED}");
            if is_replaced_key(&copy_name) {
                continue;
            }
            let old_content =
                unless_missing(fs::read(&path)).map_err(file_error(&path))?.unwrap_or_default();
            let old_content = zeroize::Zeroizing::new(old_content);
            if old_content != *content && !old_content.is_empty() {
                copies.push((copy_name, old_content, 0o600));
            }
        }
        self.files.extend(copies);
        Ok(self)
    }

    /// Writes the files into `folder`.
    ///
    /// # Errors
    ///
    /// After a failure, either nothing has changed, or the next [`finish`] completes the
    /// replacement.
    pub fn put(&self, folder: &Path) -> Result<(), KeyFileError> {
        finish(folder)?;
        let partial = folder.join(PARTIAL);
        let coming = folder.join(COMING);
        let write = || -> io::Result<()> {
            fs::create_dir_all(&partial)?;
            for (name, content, mode) in &self.files {
                atomic_file::write(&partial.join(name), content, *mode)?;
            }
            atomic_file::sync_folder(&partial)?;
            fs::rename(&partial, &coming)?;
            atomic_file::sync_folder(folder)
        };
        if let Err(error) = write() {
            // Delete the partial folder, which may contain unencrypted keys.
            drop(fs::remove_dir_all(&partial));
            return Err(file_error(&partial)(error));
        }
        finish(folder)
    }
}

/// Completes or discards a replacement that a crash interrupted, and deletes replaced keys.
pub fn finish(folder: &Path) -> Result<(), KeyFileError> {
    move_into_place(folder)?;
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        if entry.file_name().to_str().is_some_and(is_replaced_key) {
            fs::remove_file(entry.path()).map_err(file_error(&entry.path()))?;
        }
    }
    Ok(())
}

/// Fails if a staged file that is no whole key would replace one, which may be the only copy.
fn refuse_damaged_keys(coming: &Path, folder: &Path) -> Result<(), KeyFileError> {
    for staged in atomic_file::list_folder(coming).map_err(file_error(coming))? {
        let name = staged.file_name().unwrap_or_default();
        // This is the only key that a set deletes.
        if name != COMING_KEY && is_whole_key(&folder.join(name)) && !is_whole_key(&staged) {
            let remedy = format!(
                "it is damaged; delete the folder {COMING} and repeat the change of the keys, or \
                 restore a backup"
            );
            return Err(file_error(&staged)(io::Error::new(io::ErrorKind::InvalidData, remedy)));
        }
    }
    Ok(())
}

/// Completes a replacement whose files are all staged, and discards one that is only partly staged.
fn move_into_place(folder: &Path) -> Result<(), KeyFileError> {
    let partial = folder.join(PARTIAL);
    let coming = folder.join(COMING);
    if partial.exists() {
        fs::remove_dir_all(&partial).map_err(file_error(&partial))?;
    }
    if !coming.exists() {
        return Ok(());
    }

    refuse_damaged_keys(&coming, folder)?;
    let move_staged_files = || -> io::Result<()> {
        for entry in fs::read_dir(&coming)? {
            let entry = entry?;
            let target = folder.join(entry.file_name());
            if entry.metadata()?.len() > 0 {
                fs::rename(entry.path(), target)?;
                continue;
            }

            // An empty staged file means that its target is to be deleted.
            unless_missing(fs::remove_file(target))?;
            fs::remove_file(entry.path())?;
        }
        atomic_file::sync_folder(folder)?;
        fs::remove_dir(&coming)?;
        atomic_file::sync_folder(folder)
    };
    move_staged_files().map_err(file_error(&coming))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_text(folder: &Path, name: &str) -> Option<String> {
        fs::read_to_string(folder.join(name)).ok()
    }

    #[test]
    fn files_are_replaced_together() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path();
        fs::write(folder.join("one.key"), "old one").unwrap();
        fs::write(folder.join("three.cose"), "old three").unwrap();
        let mut changes = FileSet::default();
        changes.add_secret("one.key", b"new one");
        changes.add("two.cose", b"new two");
        changes.remove("three.cose");

        changes.keeping_what_they_replace(folder).unwrap().put(folder).unwrap();

        assert_eq!(read_text(folder, "one.key").as_deref(), Some("new one"));
        assert_eq!(read_text(folder, "two.cose").as_deref(), Some("new two"));
        assert_eq!(read_text(folder, "three.cose"), None);
        assert_eq!(read_text(folder, "three.cose.replaced").as_deref(), Some("old three"));
        assert_eq!(read_text(folder, "one.key.replaced"), None, "an old secret is not kept");
        assert!(!folder.join(COMING).exists());
        assert!(!folder.join(PARTIAL).exists());
    }

    #[test]
    fn a_replacement_interrupted_before_its_commit_is_discarded() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path();
        fs::write(folder.join("one.key"), "old one").unwrap();
        fs::create_dir(folder.join(PARTIAL)).unwrap();
        fs::write(folder.join(PARTIAL).join("one.key"), "half").unwrap();

        finish(folder).unwrap();
        assert!(!folder.join(PARTIAL).exists(), "half of it may be a key in the clear");
        assert_eq!(read_text(folder, "one.key").as_deref(), Some("old one"));

        let mut retry = FileSet::default();
        retry.add_secret("one.key", b"new one");
        retry.add("two.cose", b"new two");
        retry.remove("three.cose");
        retry.put(folder).unwrap();
        assert_eq!(read_text(folder, "one.key").as_deref(), Some("new one"));
    }

    #[test]
    fn a_replacement_interrupted_after_its_commit_is_completed() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path();
        fs::write(folder.join("one.key"), "old one").unwrap();
        fs::write(folder.join("three.cose"), "old three").unwrap();
        // Two committed files are still to be moved into place. An empty one stands for a removal.
        let committed = folder.join(COMING);
        fs::create_dir(&committed).unwrap();
        fs::write(committed.join("two.cose"), "new two").unwrap();
        fs::write(committed.join("three.cose"), "").unwrap();

        finish(folder).unwrap();

        assert_eq!(read_text(folder, "two.cose").as_deref(), Some("new two"));
        assert_eq!(read_text(folder, "three.cose"), None);
        finish(folder).expect("finishing again is harmless");
    }
}
