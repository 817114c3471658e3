//! The unpacked backup within a data folder, until it takes the place of the folder's contents.
//!
//! The data folder and each folder at its top may be a mount point, so nothing here renames them, and
//! every file is written to the volume on which it will stay.
//!
//! Invariant: nothing that the data folder had is deleted or overwritten.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, symlink};
use std::path::{Path, PathBuf};

use dela_core::identity;
use dela_os::atomic_file::{self, unless_missing};
use dela_os::data_folder::{self, BEFORE_RESTORE, RESTORING};
use dela_os::{disk, transfer};
use dela_protocol::time::Timestamp;

use super::{BackupError, file_error, is_identity_file, sorted_names};

/// The name of the draft's part on another volume, to which the draft has a link.
const ON_VOLUME: &str = "restoring.draft";

/// The lock that keeps a node from starting during the restore.
const STORE_LOCK: &str = "store.lock";

pub(super) struct Draft {
    data: PathBuf,
    pub(super) path: PathBuf,
    /// The folders at the top of the data folder that are on other volumes.
    volumes: Vec<PathBuf>,
}

impl Draft {
    /// Creates an empty draft, in place of one that an interrupted restore has left.
    pub(super) fn create(data: &Path) -> io::Result<Self> {
        fs::create_dir_all(data)?;
        let data = std::path::absolute(data)?;
        let device = data.metadata()?.dev();
        let mut volumes = data_folder::folders(&data);
        volumes.retain(|folder| folder.metadata().is_ok_and(|folder| folder.dev() != device));

        let draft = Self { path: data.join(RESTORING), data, volumes };
        draft.delete()?;
        fs::create_dir(&draft.path)?;
        // Each other volume has its own part of the draft, to which the draft has a link.
        for volume in &draft.volumes {
            fs::create_dir(volume.join(ON_VOLUME))?;
            symlink(
                volume.join(ON_VOLUME),
                draft.path.join(volume.file_name().unwrap_or_default()),
            )?;
        }
        Ok(draft)
    }

    fn parts(&self) -> impl Iterator<Item = PathBuf> {
        self.volumes.iter().map(|volume| volume.join(ON_VOLUME)).chain([self.path.clone()])
    }

    pub(super) fn delete(&self) -> io::Result<()> {
        self.parts().try_for_each(|part| unless_missing(fs::remove_dir_all(part)).map(drop))
    }

    pub(super) fn sync(&self) -> io::Result<()> {
        self.parts().try_for_each(|part| atomic_file::sync_all(&part))
    }

    /// Returns whether the whole draft is on the data folder's own volume.
    pub(super) fn is_on_one_volume(&self) -> bool {
        self.volumes.is_empty()
    }

    /// Fails unless each volume has room for its share. `bytes` are by name at the top of the backup.
    pub(super) fn require_room(&self, bytes: &BTreeMap<String, u64>) -> Result<(), BackupError> {
        let mut by_device: BTreeMap<u64, (&Path, u64)> = BTreeMap::new();
        for (name, bytes) in bytes {
            let volume = self.volumes.iter().find(|volume| **volume == self.data.join(name));
            let volume = volume.unwrap_or(&self.data);
            let device = volume.metadata().map_err(file_error(volume))?.dev();
            let (_, needed) = by_device.entry(device).or_insert((volume, 0));
            *needed = needed.saturating_add(*bytes);
        }

        for (volume, needed) in by_device.into_values() {
            let (free, _) = disk::space(volume).map_err(file_error(volume))?;
            if free < needed {
                return Err(BackupError::NoRoomToRestore { path: volume.to_owned(), needed, free });
            }
        }
        Ok(())
    }

    /// Moves the node's data out of the way, and returns the folders that now have them. The operator's
    /// own files stay, unless the backup has the same names.
    pub(super) fn set_old_contents_aside(&self, now: Timestamp) -> io::Result<Vec<PathBuf>> {
        let mut old = sorted_names(&self.data)?;
        old.retain(|name| name != RESTORING && name != STORE_LOCK);
        old.retain(|name| data_folder::is_declared_at_top(name) || self.path.join(name).exists());
        // Without this statement, no node starts on what an interruption leaves.
        old.sort_by_key(|name| name != identity::INCEPTION);

        let aside_name = format!("{BEFORE_RESTORE}{}", now.to_string().replace(':', ""));
        let mut aside_folders = Vec::new();
        for name in old {
            self.set_aside(&name, &aside_name, &mut aside_folders)?;
        }
        aside_folders.iter().try_for_each(|folder| atomic_file::sync_folder(folder))?;
        Ok(aside_folders)
    }

    /// Moves an entry of the data folder into a folder called `aside_name`, and notes new such folders.
    fn set_aside(
        &self,
        name: &str,
        aside_name: &str,
        created: &mut Vec<PathBuf>,
    ) -> io::Result<()> {
        let path = self.data.join(name);
        let is_linked_folder = path.is_symlink() && path.is_dir();
        if !is_linked_folder {
            let moved = move_into(&path, &self.data.join(aside_name), created);
            let is_mounted_folder = moved.as_ref().is_err_and(is_mount_point) && path.is_dir();
            if !is_mounted_folder {
                return moved;
            }
        }

        // A folder on another volume stays in place, and its contents are set aside within it.
        for child in sorted_names(&path)?.into_iter().filter(|child| child != ON_VOLUME) {
            move_into(&path.join(child), &path.join(aside_name), created)?;
        }
        Ok(())
    }

    /// Moves the unpacked files into the data folder. The inception statement comes last, because it
    /// makes the folder an agency. Returns the names given to files whose own names were taken.
    pub(super) fn place(&self) -> io::Result<Vec<String>> {
        let mut renamed = Vec::new();
        let mut names = sorted_names(&self.path)?;
        // The inception statement comes last, because it makes the folder an agency.
        names.sort_by_key(|name| name == identity::INCEPTION);

        for name in names {
            let source = self.path.join(&name).canonicalize()?;
            let target = self.data.join(&name);
            // An existing folder, such as a mounted disk, receives the backup's files.
            if target.is_dir() && source.is_dir() && move_missing_entries(&source, &target)? {
                continue;
            }

            if target.exists() && !is_identity_file(&name) {
                let other_name = format!("{name}.restored");
                transfer::transfer(&source, &self.data.join(&other_name))?;
                renamed.push(other_name);
            } else {
                fs::rename(source, target)?;
            }
            atomic_file::sync_folder(&self.data)?;
        }
        self.delete()?;
        Ok(renamed)
    }
}

fn is_mount_point(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::ResourceBusy | ErrorKind::CrossesDevices)
}

/// Moves a path into a private folder, which is created and added to `created` if it is new.
fn move_into(path: &Path, folder: &Path, created: &mut Vec<PathBuf>) -> io::Result<()> {
    if !created.iter().any(|known| known == folder) {
        fs::DirBuilder::new().mode(0o700).create(folder)?;
        created.push(folder.to_owned());
    }
    fs::rename(path, folder.join(path.file_name().unwrap_or_default()))
}

/// Moves into `target` the entries of a folder that it lacks. Returns whether that was all.
fn move_missing_entries(folder: &Path, target: &Path) -> io::Result<bool> {
    for name in sorted_names(folder)?.into_iter().filter(|name| !target.join(name).exists()) {
        let from = folder.join(&name);
        let to = target.join(&name);
        // Nothing can be renamed to another volume, so it is copied there.
        match fs::rename(&from, &to) {
            Err(error) if error.kind() == ErrorKind::CrossesDevices && from.is_file() => {
                fs::copy(&from, &to)?;
                File::open(&to)?.sync_all()?;
                fs::remove_file(&from)?;
            }
            Err(error) if error.kind() == ErrorKind::CrossesDevices => {
                fs::create_dir(&to)?;
                fs::set_permissions(&to, from.metadata()?.permissions())?;
                move_missing_entries(&from, &to)?;
            }
            moved => moved?,
        }
    }
    atomic_file::sync_folder(target)?;
    let has_moved_all = fs::remove_dir(folder).is_ok();
    Ok(has_moved_all)
}
