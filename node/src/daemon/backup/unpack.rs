//! Writes the files of a backup into a folder.

use std::fs::{self, File, Permissions};
use std::io::{self, Read};
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _};
use std::path::Path;

use dela_os::atomic_file::folder_of;

use super::BackupError;
use super::reader::{Entry, Sink};

/// The bits of a mode that are restored.
const PERMISSIONS: u32 = 0o777;

/// A sink that writes to this folder.
pub(super) struct Unpacker<'a>(pub(super) &'a Path);

impl Sink for Unpacker<'_> {
    fn folder(&mut self, entry: &Entry) -> Result<(), BackupError> {
        let path = self.0.join(&entry.name);
        fs::create_dir_all(&path)
            .and_then(|()| fs::set_permissions(&path, permissions(entry)))
            .map_err(|error| write_error(&path, error))
    }

    fn file(&mut self, entry: &Entry, content: &mut dyn Read) -> Result<(), BackupError> {
        let path = self.0.join(&entry.name);
        write(&path, entry, content).map_err(|error| write_error(&path, error))
    }
}

fn write(path: &Path, entry: &Entry, content: &mut dyn Read) -> io::Result<()> {
    fs::create_dir_all(folder_of(path))?;
    // An earlier file of the same name may be read-only.
    dela_os::atomic_file::unless_missing(fs::remove_file(path))?;
    let mut file = File::options().write(true).create_new(true).mode(0o600).open(path)?;

    io::copy(content, &mut file)?;
    file.set_permissions(permissions(entry))?;
    file.set_modified(entry.modified)
}

fn permissions(entry: &Entry) -> Permissions {
    Permissions::from_mode(entry.mode & PERMISSIONS)
}

fn write_error(path: &Path, source: io::Error) -> BackupError {
    match source.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
            BackupError::DiskFull(path.to_owned())
        }
        _ => BackupError::File { path: path.to_owned(), source },
    }
}
