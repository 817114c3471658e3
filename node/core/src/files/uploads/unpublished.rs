//! Reminders of the files that staff have uploaded, and neither published nor discarded.
//!
//! Invariant: a reminder outlasts the session and the upload itself, so that a clerk who returns
//! next month learns that the file never became public. It holds nothing of the file's content.

use std::io;
use std::path::PathBuf;

use dela_os::atomic_file::folder_of;
use dela_os::state_file::{self, StateFile};
use serde::{Deserialize, Serialize};

use super::{UploadId, Uploads};

const FILE_NAME: &str = "unpublished-files";
const FILE: StateFile<Vec<UnpublishedFile>> = StateFile::declared(FILE_NAME);

/// The most reminders, which is as many as there can be uploads. The oldest are forgotten.
const REMINDERS_MAX: usize = 80;

/// A file whose review was not finished.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UnpublishedFile {
    /// The id of its upload, which may have expired.
    pub upload: String,
    /// Its name.
    pub name: String,
    /// The id of its dataset, which is empty for a new one.
    pub dataset: String,
}

impl Uploads {
    fn reminders_path(&self) -> PathBuf {
        folder_of(self.files.folder()).join(FILE_NAME)
    }

    /// Returns the unpublished files, the latest first. Reads the disk.
    #[doc(hidden)]
    pub fn unpublished(&self) -> io::Result<Vec<UnpublishedFile>> {
        Ok(FILE.read(&self.reminders_path())?.present().unwrap_or_default())
    }

    /// Adds a reminder, in place of any for the same bytes, or for the same name in its dataset.
    #[doc(hidden)]
    pub fn remind_of(&self, upload: &UploadId, name: &str, dataset: &str) -> io::Result<()> {
        let new = UnpublishedFile {
            upload: upload.to_string(),
            name: name.to_owned(),
            dataset: dataset.to_owned(),
        };
        self.change_reminders(|reminders| {
            reminders.retain(|old| {
                old.upload != new.upload && (old.name != name || old.dataset != dataset)
            });
            reminders.insert(0, new);
            reminders.truncate(REMINDERS_MAX);
        })
    }

    /// Deletes the reminder of a file that was published or discarded.
    #[doc(hidden)]
    pub fn end_reminder(&self, upload: &UploadId) -> io::Result<()> {
        let upload = upload.to_string();
        self.change_reminders(|all| all.retain(|old| old.upload != upload))
    }

    fn change_reminders(&self, change: impl FnOnce(&mut Vec<UnpublishedFile>)) -> io::Result<()> {
        let _alone = self.beginning.lock();
        let before = self.unpublished()?;
        let mut after = before.clone();
        change(&mut after);
        if after == before {
            Ok(())
        } else if after.is_empty() {
            state_file::remove(&self.reminders_path())
        } else {
            FILE.write(&self.reminders_path(), &after)
        }
    }
}
