//! The copies of a removed file at its publisher: the trash, and the backups.
//!
//! Other nodes delete their copies whatever the publisher keeps.

use dela_protocol::api::KeptBackup;
use dela_protocol::id::FileId;
use dela_protocol::time::Timestamp;

use super::{Placed, trashed_editions};
use crate::publish::backup_receipt::kept_since;
use crate::publish::storage::Storage;
use crate::publish::{PublishError, refused};

/// The effect of a removal on the publisher's own copy. Personal data are always erased.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Disposal {
    /// It is deleted.
    Erase,
    /// It moves to the trash, from which it can be published again.
    Trash,
}

impl Storage {
    /// Puts those of a file's `chosen` editions that are shared into the trash, and returns them.
    pub(super) fn put_in_trash(&self, chosen: Vec<Placed>) -> Result<Vec<Placed>, PublishError> {
        let Some((dataset, name, _)) = chosen.first().cloned() else { return Ok(chosen) };
        let is_chosen = |hash: FileId| chosen.iter().any(|(.., edition)| edition.file == hash);
        let mut file = self.own_files.signed(&dataset)?.into_iter().find(|file| file.name == name);
        if let Some(file) = &mut file {
            file.editions.retain(|edition| is_chosen(edition.file));
        }
        let Some(file) = file.filter(|file| !file.editions.is_empty()) else {
            let hint = "it is not published; `dela trash empty NAME` deletes it for good";
            return Err(refused(format!("{name} is in the trash already"), hint));
        };
        let shared = super::placed(dataset, &file).collect();
        self.own_files.trash_removed(dataset, file)?;
        Ok(shared)
    }

    /// Deletes the `chosen` editions from the entries that earlier removals have put into the trash.
    pub(super) fn erase_from_trash(&self, chosen: &[Placed]) -> Result<(), PublishError> {
        for entry in self.own_files.trash().entries()?.iter().filter(|it| it.is_kept_by_removal()) {
            let erased = trashed_editions(entry).into_iter().filter(|it| chosen.contains(it));
            let erased: Vec<FileId> = erased.map(|(.., edition)| edition.file).collect();
            if entry.editions.iter().all(|edition| erased.contains(edition)) {
                entry.delete()?;
            } else {
                entry.delete_editions(&erased)?;
            }
        }
        Ok(())
    }

    /// Returns the known backups that may have any of the `chosen` editions.
    pub(super) fn backups_with(&self, chosen: &[Placed]) -> Vec<KeptBackup> {
        let set = self.own_files.own_removals();
        // An edition that came back after a removal has lost its first date.
        let was_removed =
            |file| set.iter().flat_map(|set| set.removals()).any(|it| it.file == file);
        let first_shared = chosen.iter().map(|(.., edition)| {
            if was_removed(edition.file) { Timestamp::default() } else { edition.issued_at }
        });
        let reader = self.index.reader();
        kept_since(reader.removals().data_folder(), first_shared.min().unwrap_or_default())
    }
}
