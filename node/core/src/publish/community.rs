//! Working with other agencies and the public: notes, the inbox, specifications and campaigns.

pub(super) mod campaigns;
pub mod inbox;
pub mod messages;
pub(super) mod notes;
pub mod specifications;
