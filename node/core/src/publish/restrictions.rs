//! Keeps a dataset that was restricted closed to files, until an explicit statement opens it.
//!
//! Invariants:
//! - A description that merely omits the access rights is published as it came, but its dataset
//!   takes no file.
//! - Fields are merged with the published description under the publishing lock, and omitting one
//!   never lifts a restriction.

use dela_catalogue::vocabulary::{is_restricted, is_stated_public};
use dela_protocol::description::Description;
use dela_protocol::id::EntityId;

use super::{PublishError, Publisher, refused};

impl Publisher {
    /// Fails unless a dataset may take a file. `new` is a description that is signed with the file.
    /// Reads the disk.
    pub(super) fn require_open(
        &self,
        id: &EntityId,
        new: Option<&Description>,
    ) -> Result<(), PublishError> {
        let published = self.published_entry(id)?.map(|(_, description)| description);
        let Some(description) = new.or(published.as_ref()) else { return Ok(()) };
        if is_restricted(description) {
            return Err(refused(
                "the dataset's access rights are restricted or non-public, but shared files are public",
                "nothing was shared; if the data are open, set the access rights to PUBLIC first",
            ));
        }

        // A restriction takes all files away, so a dataset that has one is open.
        let is_open = is_stated_public(description)
            || published.as_ref().is_some_and(is_stated_public)
            || !self.own_files.signed(id)?.is_empty();
        if is_open {
            return Ok(());
        }
        let state = self.own_files.states.read(*id);
        let was_restricted = state.may_be_restricted
            || state.withdrawn_rights.is_some()
            || published.as_ref().is_some_and(is_restricted);
        if was_restricted {
            return Err(refused(
                "the dataset may have been restricted, and nobody has stated that it is public",
                "nothing was shared; if the data are open, set the access rights to PUBLIC first",
            ));
        }
        Ok(())
    }
}
