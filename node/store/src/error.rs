//! Store errors, with advice for the operator.

use std::io;
use std::path::{Path, PathBuf};

/// A failure of the store.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// Another process has the folder open.
    #[error("another delad is using {}: stop it, or choose another data folder", dir.display())]
    InUse {
        /// The folder.
        dir: PathBuf,
    },
    /// The path exists and is not a folder.
    #[error("{} is not a folder: move it away, or choose another data folder", dir.display())]
    NotADirectory {
        /// The path.
        dir: PathBuf,
    },
    /// A newer version of the program wrote the folder.
    #[error(
        "{} was written in format {found}, and this delad knows formats up to {known}: \
         upgrade delad, or restore the folder from before the upgrade", dir.display()
    )]
    NewerFormat {
        /// The folder.
        dir: PathBuf,
        /// The folder's format version.
        found: u32,
        /// The newest format version that this program supports.
        known: u32,
    },
    /// The disk is full.
    #[error("no space left on the disk of {}: free some space and restart delad", dir.display())]
    DiskFull {
        /// The folder.
        dir: PathBuf,
    },
    /// A file operation failed.
    #[error("{}: {source}{}", path.display(), permission_hint(source))]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// The operating system's error.
        source: io::Error,
    },
    /// The stored data is corrupt.
    #[error(
        "the store in {} is damaged ({what}): restart delad, which moves it aside and fetches \
         everything again from its peers", dir.display()
    )]
    Damaged {
        /// The folder.
        dir: PathBuf,
        /// A description of the damage.
        what: String,
    },
    /// The high-water mark cannot be read.
    #[error(
        "the high-water mark in {} is damaged ({what}): restore the file from a backup, or delete \
         it so that the node fetches the agency's catalogue from peers before it signs anything",
        path.display()
    )]
    HighWater {
        /// The file.
        path: PathBuf,
        /// A description of the damage.
        what: String,
    },
    /// The storage engine failed for a reason other than corruption or I/O.
    #[error("the storage engine failed: {0}")]
    Engine(String),
}

/// Returns whether the engine failed because its files are locked.
pub(crate) fn is_locked(error: &sled::Error) -> bool {
    matches!(error, sled::Error::Io(error) if error.to_string().contains("could not acquire lock"))
}

/// Returns a function that converts an I/O error at `path`, for use with `map_err`.
pub(crate) fn io_error_at(path: &Path) -> impl Fn(io::Error) -> StoreError {
    move |error| StoreError::io(path, error)
}

fn permission_hint(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => {
            ": the user that runs delad must be able to write there"
        }
        _ => "",
    }
}

impl StoreError {
    /// Classifies an I/O error at `path`.
    #[doc(hidden)]
    pub fn io(path: &Path, source: io::Error) -> Self {
        match source.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
                Self::DiskFull { dir: path.to_owned() }
            }
            io::ErrorKind::NotADirectory => Self::NotADirectory { dir: path.to_owned() },
            _ => Self::Io { path: path.to_owned(), source },
        }
    }

    /// Classifies an error of the storage engine.
    pub(crate) fn engine(dir: &Path, error: sled::Error) -> Self {
        match error {
            error if is_locked(&error) => Self::InUse { dir: dir.to_owned() },
            // The engine only reads lengths that it wrote, so an early end means truncation.
            sled::Error::Io(source) if source.kind() == io::ErrorKind::UnexpectedEof => {
                Self::damaged(dir, "a file is truncated")
            }
            sled::Error::Io(source) => Self::io(dir, source),
            sled::Error::Corruption { at, .. } => {
                let location = at.map_or_else(|| "a file".to_owned(), |at| format!("page {at:?}"));
                Self::damaged(dir, format!("{location} has a wrong checksum"))
            }
            // Corrupt files cause both: an internal error, or a settings file that seems to belong
            // to another version or to none.
            sled::Error::ReportableBug(what) | sled::Error::Unsupported(what) => {
                Self::damaged(dir, what)
            }
            sled::Error::CollectionNotFound(_) => Self::damaged(dir, "a table is missing"),
        }
    }

    /// Creates a [`Self::Damaged`] error.
    pub(crate) fn damaged(dir: &Path, what: impl Into<String>) -> Self {
        Self::Damaged { dir: dir.to_owned(), what: what.into() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_name_the_folder_and_advise_the_operator() {
        let dir = Path::new("/srv/dela/store");
        let full = || io::Error::from(io::ErrorKind::StorageFull);
        let denied = io::Error::from(io::ErrorKind::PermissionDenied);
        let truncated = io::Error::from(io::ErrorKind::UnexpectedEof);

        let cases = [
            (StoreError::io(dir, full()), "free some space and restart delad"),
            (StoreError::engine(dir, sled::Error::Io(full())), "free some space and restart delad"),
            (StoreError::io(dir, denied), "the user that runs delad must be able to write there"),
            (StoreError::engine(dir, sled::Error::Io(truncated)), "is damaged"),
            (StoreError::engine(dir, sled::Error::ReportableBug("oops".to_owned())), "(oops)"),
        ];

        for (error, advice) in cases {
            assert!(error.to_string().contains(advice), "{error}");
            assert!(error.to_string().contains("/srv/dela/store"), "{error}");
        }
    }
}
