//! The ids of the suggestions that staff have dismissed.

use std::io;

use dela_os::state_file::StateFile;
use parking_lot::Mutex;

use crate::ops::health::DataFolder;

const FILE_NAME: &str = "dismissed-suggestions";
const DISMISSED: StateFile<Vec<String>> = StateFile::declared(FILE_NAME);

/// The most ids that are kept. The oldest are forgotten.
const IDS_MAX: usize = 2_000;

/// Held from reading the file until it is replaced.
static WRITING: Mutex<()> = Mutex::new(());

/// Returns the ids, oldest first. A damaged file counts as empty.
pub(super) fn read(folder: &DataFolder) -> io::Result<Vec<String>> {
    let Some(folder) = folder.path() else { return Ok(Vec::new()) };
    Ok(DISMISSED.read(&folder.join(FILE_NAME))?.present().unwrap_or_default())
}

/// Adds or removes an id.
pub(super) fn set(folder: &DataFolder, id: &str, is_dismissed: bool) -> io::Result<()> {
    let path = folder.path().ok_or_else(|| io::Error::other("the node has no data folder"))?;
    let _writing = WRITING.lock();
    let mut ids = read(folder)?;
    ids.retain(|known| known != id);
    ids.extend(is_dismissed.then(|| id.to_owned()));
    ids.drain(..ids.len().saturating_sub(IDS_MAX));
    DISMISSED.write(&path.join(FILE_NAME), &ids)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dismiss(folder: &DataFolder, id: &str) {
        set(folder, id, true).unwrap();
    }

    #[test]
    fn a_damaged_list_starts_again() {
        let data = tempfile::tempdir().unwrap();
        let folder = DataFolder::new(data.path());
        std::fs::write(data.path().join(FILE_NAME), "cut o").unwrap();

        dismiss(&folder, "a");

        assert_eq!(read(&folder).unwrap(), ["a"]);
    }

    #[test]
    fn a_full_list_forgets_the_oldest() {
        let data = tempfile::tempdir().unwrap();
        let folder = DataFolder::new(data.path());
        let ids: Vec<_> = (0..=IDS_MAX).map(|number| number.to_string()).collect();
        let (newest, full_list) = ids.split_last().unwrap();
        DISMISSED.write(&data.path().join(FILE_NAME), &full_list.to_vec()).unwrap();

        dismiss(&folder, newest);

        assert_eq!(read(&folder).unwrap(), ids[1..]);
    }
}
