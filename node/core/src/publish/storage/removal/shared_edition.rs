//! The editions that the list of removals records as shared. A node that moves leaves that list
//! behind, so it also shows what a former federation may hold.

use dela_protocol::id::{EntityId, FileId};
use dela_protocol::removal::RemovalSet;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

/// An edition of one of the agency's files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SharedEdition {
    pub(crate) file: FileId,
    pub(crate) name: String,
    pub(crate) bytes: u64,
    /// The lists of releases up to 0.3.0 lack it.
    #[serde(default)]
    pub(crate) issued_at: Timestamp,
}

impl SharedEdition {
    /// Returns whether the file of this edition is still shared, perhaps under another name.
    pub(crate) fn is_continued(&self, before: &[Self], after: &[Self]) -> bool {
        let is_of_file =
            |file: &FileId| before.iter().any(|old| old.name == self.name && old.file == *file);
        let is_new_name = |name: &str| before.iter().all(|old| old.name != name);
        after
            .iter()
            .any(|new| new.name == self.name || (is_new_name(&new.name) && is_of_file(&new.file)))
    }

    /// Returns whether the agency has signed the removal of this edition.
    pub(crate) fn is_removed(&self, dataset: EntityId, signed: Option<&RemovalSet>) -> bool {
        signed.into_iter().flat_map(RemovalSet::removals).any(|removal| {
            removal.dataset == dataset
                && removal.file == self.file
                && self.issued_at <= removal.through
        })
    }
}
