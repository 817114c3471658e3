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

    #[test]
    fn a_damaged_list_starts_again_and_a_full_one_forgets_the_oldest() {
        let data = tempfile::tempdir().unwrap();
        let folder = DataFolder::new(data.path());
        let file = data.path().join(FILE_NAME);
        std::fs::write(&file, "cut o").unwrap();
        set(&folder, "a", true).unwrap();
        assert_eq!(read(&folder).unwrap(), ["a"]);

        let ids: Vec<_> = (0..=IDS_MAX).map(|number| number.to_string()).collect();
        DISMISSED.write(&file, &ids[..IDS_MAX].to_vec()).unwrap();
        set(&folder, &ids[IDS_MAX], true).unwrap();
        assert_eq!(read(&folder).unwrap(), ids[1..]);
    }
}
