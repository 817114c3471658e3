//! The editions that a person keeps from expiring.
//!
//! Invariant: only the limit on editions spares them. A removal or a mask takes them like any other.

use dela_protocol::id::FileId;
use dela_protocol::limits::EDITIONS_PER_FILE_MAX;

use super::Change;
use crate::{File, Refusal, State, TrashEntry, TrashReason};

/// The most kept editions of a file. They count among its twelve, so the other half stays free for new
/// editions, and for going back after a bad one.
pub const KEPT_EDITIONS_MAX: usize = EDITIONS_PER_FILE_MAX / 2;

impl Change<'_> {
    pub(super) fn keep(&mut self, name: &str, hash: FileId, is_kept: bool) -> Result<(), Refusal> {
        let position = self.public_position(name)?;
        let file = &mut self.state.files[position];
        if file.edition(hash).is_none() {
            return Err(Refusal::NoEdition(name.to_owned(), hash));
        }

        if !is_kept {
            file.kept.remove(&hash);
            return Ok(());
        }

        // A refusal discards the whole change, including this insertion.
        let is_newly_kept = file.kept.insert(hash);
        if is_newly_kept && file.kept.len() > KEPT_EDITIONS_MAX {
            return Err(Refusal::TooManyKept(name.to_owned()));
        }
        Ok(())
    }

    /// Stops keeping the editions that are no longer public. Those of a closed dataset stay kept while
    /// they are in the trash, because they return with it.
    pub(super) fn release_kept_editions(&mut self) {
        let State { files, trash, .. } = &mut *self.state;
        for file in files.iter_mut().filter(|file| !file.kept.is_empty()) {
            let mut kept = core::mem::take(&mut file.kept);
            kept.retain(|hash| file.has_edition(*hash) || returns_with_file(trash, file, *hash));
            file.kept = kept;
        }
    }
}

/// Returns whether an edition is in the trash only because its whole file is not public at present.
fn returns_with_file(trash: &[TrashEntry], file: &File, hash: FileId) -> bool {
    let will_return = |entry: &TrashEntry| {
        let is_taken_down = matches!(entry.reason, TrashReason::Removed | TrashReason::Superseded);
        entry.file == Some(file.key) && !is_taken_down && entry.has(hash)
    };
    !file.is_public() && trash.iter().any(will_return)
}
