//! Publishing and withdrawing the descriptions of datasets.
//!
//! `plan` compares an import with the published entries, `shrink` and `strict` may refuse it, and
//! `postponed` keeps withdrawals that are not signed yet. `write` changes one entry.

pub(crate) mod filled_in;
pub mod identity_numbers;
mod imported;
pub(super) mod inventory;
pub(super) mod losses;
pub(super) mod messages;
pub(super) mod other_publisher;
pub(super) mod plan;
pub mod postponed;
pub(crate) mod shares;
pub(super) mod shrink;
pub(super) mod strict;
mod titles;
pub(super) mod write;
