//! Working with other agencies and the public: notes, the inbox, specifications, campaigns and
//! notices.

pub(super) mod campaigns;
pub mod inbox;
pub mod messages;
pub(super) mod notes;
pub(super) mod notices;
pub mod specifications;
