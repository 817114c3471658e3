//! Atomic, durable file writes. After a crash at any point, a file has either its old or its new
//! content.

use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

/// The suffix of a temporary file that is still being written.
pub const DRAFT: &str = ".new";

/// Replaces a file that others on this machine may read.
pub fn replace(path: &Path, content: &[u8]) -> io::Result<()> {
    replace_as(path, content, 0o666)
}

/// Replaces a file that only its owner may read.
pub fn replace_private(path: &Path, content: &[u8]) -> io::Result<()> {
    replace_as(path, content, 0o600)
}

/// Replaces a file. It gets the permissions `mode`, restricted by the umask.
pub fn replace_as(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    let folder = folder_of(path);
    fs::create_dir_all(folder)?;
    let draft = with_suffix(path, DRAFT);
    write(&draft, content, mode)?;
    fs::rename(&draft, path)?;
    sync_folder(folder)
}

/// Writes and syncs a file in place. A new file is durable only after [`sync_folder`].
pub fn write(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    let mut file = File::options().write(true).create(true).truncate(true).mode(mode).open(path)?;
    file.write_all(content)?;
    file.sync_all()
}

/// Syncs a folder, which makes its entries durable.
pub fn sync_folder(folder: &Path) -> io::Result<()> {
    File::open(folder)?.sync_all()
}

/// Syncs a folder and everything in it, recursively.
pub fn sync_all(folder: &Path) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            sync_all(&entry.path())?;
        } else {
            File::open(entry.path())?.sync_all()?;
        }
    }
    sync_folder(folder)
}

/// Returns a path's parent folder, or `.` if it has none.
pub fn folder_of(path: &Path) -> &Path {
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    parent.unwrap_or_else(|| Path::new("."))
}

/// Appends a suffix to a path's file name, keeping any extension that it has.
#[doc(hidden)]
#[must_use]
pub fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(suffix);
    name.into()
}

/// Converts the error for a missing file into `None`.
#[doc(hidden)]
pub fn unless_missing<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}

/// Returns whether a folder at the top of a volume is no part of the node's data: the file system's
/// own, which only root can read, or the contents that a restore has replaced.
pub(crate) fn is_foreign(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    name == "lost+found" || name.starts_with(crate::data_folder::BEFORE_RESTORE)
}

/// Returns the paths in a folder, in no particular order, without `lost+found` and the contents that
/// a restore has replaced. A missing folder counts as empty.
#[doc(hidden)]
pub fn list_folder(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = unless_missing(fs::read_dir(folder))?.into_iter().flatten();
    let mut paths = entries.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.retain(|path| !is_foreign(path));
    Ok(paths)
}

/// Reads at most `bytes_max` bytes from the start of a file.
#[doc(hidden)]
pub fn read_prefix(path: &Path, bytes_max: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(bytes_max).read_to_end(&mut bytes).map(|_| bytes)
}

/// Opens a path below `root` for reading, without following a link or waiting for a pipe's writer.
#[doc(hidden)]
pub fn open_beneath(root: &Path, relative: &Path) -> io::Result<File> {
    use rustix::fs::{Mode, OFlags, openat};
    let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    relative.iter().try_fold(File::open(root)?, |folder, name| {
        Ok(openat(folder, name, flags, Mode::empty())?.into())
    })
}
