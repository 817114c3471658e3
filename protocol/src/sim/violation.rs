//! Invariant violations found in a run.

use core::fmt;

/// The invariant that was violated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Violation {
    /// A record was accepted that its agency did not sign for this federation.
    Forged,
    /// A replica that stayed up went back to an older head.
    RolledBack,
    /// A removed record was shown again.
    Resurrected,
    /// An honest agency signed two records for one position.
    SignedTwice,
    /// A set was treated as complete although it does not match its head, or acknowledged data is
    /// missing.
    Omission,
    /// An honest replica gave another a strike.
    HonestBlamed,
    /// A fork was reported for an honest agency that had not forked, or a real one went unreported.
    Fork,
    /// A node never became able to publish again.
    Stuck,
    /// The replicas did not converge on the honest agencies.
    Diverged,
    /// The replicas did not agree on a dishonest agency's newest head.
    Torn,
    /// An agency's data was stored, served or forwarded beyond the terms of its admission.
    Intruded,
    /// The run did not end.
    Livelock,
}

/// A violated invariant, with the seed that reproduces it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The seed.
    pub seed: u64,
    /// Whether the federation had a charter.
    pub is_chartered: bool,
    /// The invariant.
    pub violation: Violation,
    /// A description of the violation.
    pub what: String,
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { seed, is_chartered, violation, what } = self;
        let charter = if *is_chartered { "--charter " } else { "" };
        write!(
            f,
            "seed {seed}: {violation:?}: {what}. Run it again: cargo run --bin dela-testnet -- \
             sim {charter}--seed {seed}, with the same other options"
        )
    }
}

impl core::error::Error for Failure {}
