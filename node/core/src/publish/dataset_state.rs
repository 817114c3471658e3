//! Reads the folders that have one state file for each dataset, named by its id.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use dela_os::state_file::{self, StateFileError};
use dela_protocol::id::EntityId;
use serde::de::DeserializeOwned;

/// Reads a state file. A missing one gives the default, and a damaged one the result of `fallback`.
pub(super) fn read<T: Default + DeserializeOwned>(
    path: &Path,
    form: &str,
    fallback: impl FnOnce(StateFileError) -> T,
) -> io::Result<T> {
    state_file::read(path, form).or_else(|error| match error {
        StateFileError::System(error) if error.kind() == io::ErrorKind::NotFound => {
            Ok(T::default())
        }
        StateFileError::System(error) if error.kind() != io::ErrorKind::InvalidData => Err(error),
        damage => Ok(fallback(damage)),
    })
}

/// Returns the datasets that have a file in a folder.
pub(super) fn datasets(folder: &Path) -> io::Result<BTreeSet<EntityId>> {
    Ok(paths(folder)?.iter().filter_map(|path| path.file_name()?.to_str()?.parse().ok()).collect())
}

/// Returns the paths in a folder, or none if it does not exist.
pub(super) fn paths(folder: &Path) -> io::Result<Vec<PathBuf>> {
    match fs::read_dir(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        entries => entries?.map(|entry| Ok(entry?.path())).collect(),
    }
}
