//! The invariants that a run can violate, and the failure that names one.

use core::fmt;

use crate::sim::tally::named;

named!(
    /// A violated invariant.
    #[non_exhaustive]
    Violation {
        /// A download failed although an honest, reachable node held the file.
        Unavailable => "held file unavailable",
        /// A download accepted bytes that are not the file's.
        WrongBytes => "wrong bytes accepted",
        /// An honest node released the last honest copy of an honest publisher's file.
        LastCopyReleased => "last copy released",
        /// An honest node deleted a copy as removed or excluded that was neither.
        DeletedWrongly => "wanted file deleted",
        /// A count included a holder that had not passed its last audit.
        Miscounted => "failed holder counted",
        /// An honest node served or kept a file that it knew to be removed or excluded.
        RemovalIgnored => "removed file served or kept",
        /// An honest node fetched more than its room, a share or its rules allow.
        Overfilled => "room or share exceeded",
        /// A file stayed below its target although an honest node had room for it.
        BelowTarget => "target not reached",
        /// Honest nodes kept asking, fetching or deleting after the faults had stopped.
        Restless => "never quiet",
    }
);

/// A violated invariant, with the seed that reproduces it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Failure {
    /// The seed.
    pub seed: u64,
    /// The invariant.
    pub violation: Violation,
    /// A description of the violation.
    pub what: String,
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { seed, violation, what } = self;
        write!(
            f,
            "seed {seed}: {violation}: {what}. Run it again: cargo run --bin dela-testnet -- \
             sim --files --seed {seed}"
        )
    }
}

impl core::error::Error for Failure {}
