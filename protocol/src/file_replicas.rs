//! File replicas: which agencies keep copies of a file, and how they check each other.
//!
//! Each agency signs an [`Offer`] of room. For every file, [`Offers::order`] ranks the offering
//! agencies by rendezvous hashing. The publisher and the holders of a file walk that order, audit
//! each candidate with a [`Proof`] of a random chunk, and ask candidates to hold the file until
//! [`REPLICAS_TARGET`](crate::limits::REPLICAS_TARGET) do. The [`Planner`] makes these decisions
//! for one node, and [`transfer`] downloads a file from several nodes. See
//! docs/decisions/0022-file-replicas.md.
//!
//! # Invariants
//!
//! - An agency counts as a holder only while it has passed its last audit.
//! - A node takes on no more than its room, and no more than an agency's share of it.
//! - A copy that is still wanted by its publisher is released only after fresh audits of other
//!   copies, unless the operator excludes it.

mod offer;
mod placement;
mod planner;
mod proof;
mod room;
mod status;
pub mod transfer;
pub mod wire;

use serde::{Deserialize, Serialize};

use crate::id::{AgencyId, FileId};

pub use offer::{Offer, Rules, Scope};
pub use placement::Offers;
#[cfg(feature = "sim")]
pub use planner::Flaw;
pub use planner::{Action, Audited, Deletion, FetchOutcome, ListedFile, Planner, Timing};
pub use proof::Proof;
pub use room::Role;
pub use status::{FileStatus, HeldCopy, HolderState, Shortfall, Usage};

/// A file as one agency publishes it. Several agencies may publish the same bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct FileKey {
    /// The hash of the content.
    pub file: FileId,
    /// The publisher.
    pub agency: AgencyId,
}

impl FileKey {
    /// Returns the range of the keys of all agencies for one file.
    fn all_of(file: FileId) -> core::ops::RangeInclusive<Self> {
        let with = |byte| Self { file, agency: AgencyId::from_bytes([byte; AgencyId::BYTES]) };
        with(0)..=with(u8::MAX)
    }
}
