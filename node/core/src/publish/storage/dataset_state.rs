//! Reads the folders that have one state file for each dataset, named by its id.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use dela_os::atomic_file::list_folder;
use dela_os::state_file::{self, StateFileError};
use dela_protocol::id::EntityId;
use serde::de::DeserializeOwned;

/// Reads a state file. A missing one gives the default, and a damaged one the result of `fallback`.
pub(crate) fn read<T: Default + DeserializeOwned>(
    path: &Path,
    form: &str,
    fallback: impl FnOnce(StateFileError) -> T,
) -> io::Result<T> {
    state_file::read_or_default(path, form).or_else(|error| match error {
        StateFileError::System(error) if error.kind() != io::ErrorKind::InvalidData => Err(error),
        damage => Ok(fallback(damage)),
    })
}

/// Returns the datasets that have a file in a folder.
pub(crate) fn datasets(folder: &Path) -> io::Result<BTreeSet<EntityId>> {
    let paths = list_folder(folder)?;
    Ok(paths.iter().filter_map(|path| path.file_name()?.to_str()?.parse().ok()).collect())
}
