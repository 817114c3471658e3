//! Lists the folders that have one state file for each dataset, named by its id.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use dela_os::atomic_file::list_folder;
use dela_protocol::id::EntityId;

/// Returns the datasets that have a file in a folder.
pub(crate) fn datasets(folder: &Path) -> io::Result<BTreeSet<EntityId>> {
    let paths = list_folder(folder)?;
    Ok(paths.iter().filter_map(|path| path.file_name()?.to_str()?.parse().ok()).collect())
}
