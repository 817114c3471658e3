//! Remembers that a dataset was restricted, so that only an explicit statement opens it for files.
//!
//! Invariant: a description that merely omits the access rights is published as it came, but its dataset
//! takes no file.

use dela_catalogue::vocabulary::{self, is_restricted, is_stated_public};
use dela_os::{atomic_file, disk};
use dela_protocol::dcat::Resource;
use dela_protocol::description::Description;
use dela_protocol::id::EntityId;
use dela_protocol::record::RecordKind;

use super::{PublishError, Publisher, refused};

impl Publisher {
    /// Stores a dataset's access rights before its record is replaced or withdrawn. The caller holds the
    /// publishing lock.
    pub(super) fn remember_access_rights(&self, id: &EntityId) -> Result<(), PublishError> {
        let Some((RecordKind::Dataset, published)) = self.published_entry(id)? else {
            return Ok(());
        };
        let rights = if is_restricted(&published) {
            let stated = Resource::of(&published).access_rights;
            let restricted = vocabulary::access_right_iri("restricted");
            restricted
                .filter(|iri| stated.contains(iri))
                .or_else(|| vocabulary::access_right_iri("non-public"))
        } else if is_stated_public(&published) || !self.own_files.signed(id)?.is_empty() {
            None
        } else {
            return Ok(());
        };

        let store = || {
            self.states.update(id, |state| {
                state.may_be_restricted = rights.is_some();
                state.withdrawn_rights.clone_from(&rights);
            })
        };
        // A withdrawal must also work on a full disk.
        Ok(disk::with_reserve(atomic_file::folder_of(&self.states.0), store)?)
    }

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
        let state = self.states.read(id)?;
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
