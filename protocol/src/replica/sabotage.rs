//! Fault injection: known bugs that can be planted in a replica to test that the simulator finds
//! them.
//!
//! Invariant: without the `sim` feature no bug can be planted, and the checks for one compile to a
//! constant.

use super::Replica;

/// A bug that can be planted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(
    not(feature = "sim"),
    expect(unreachable_pub, reason = "public for the simulator, which plants them")
)]
pub enum Sabotage {
    /// Treats an older head as newer.
    AcceptOlderHeads,
    /// Treats a set as complete without checking its digest.
    SkipDigest,
    /// Treats every record's signature as valid.
    SkipSignatures,
    /// Accepts records from before the cursor, including those that a withdrawal superseded.
    TakeInSuperseded,
    /// Signs without first reserving the positions on disk.
    ForgetPositions,
    /// Acknowledges a publication before it is on disk.
    SkipFlush,
    /// Signs without checking with peers for newer heads.
    SkipGate,
    /// Accepts gossip from agencies that the council has not admitted.
    AdmitByGossip,
    /// Fetches agencies that the council has not admitted, during reconciliation.
    AdmitByRound,
    /// Accepts heads that an agency signs after its pinned head.
    IgnorePin,
    /// Accepts heads signed with a replaced key.
    AcceptOldKeys,
}

#[cfg(feature = "sim")]
impl Sabotage {
    /// The bugs that have an effect in any federation.
    pub const ANYWHERE: &[Self] = &[
        Self::AcceptOlderHeads,
        Self::SkipDigest,
        Self::SkipSignatures,
        Self::TakeInSuperseded,
        Self::ForgetPositions,
        Self::SkipFlush,
        Self::SkipGate,
    ];

    /// The bugs that have an effect only in a federation with a charter.
    pub const CHARTERED: &[Self] =
        &[Self::AdmitByGossip, Self::AdmitByRound, Self::IgnorePin, Self::AcceptOldKeys];
}

impl<S> Replica<S> {
    /// Plants a bug.
    #[cfg(feature = "sim")]
    pub fn plant(&mut self, sabotage: Sabotage) {
        self.sabotage = Some(sabotage);
    }

    /// Returns whether this bug was planted.
    #[cfg(feature = "sim")]
    pub(super) fn has(&self, sabotage: Sabotage) -> bool {
        self.sabotage == Some(sabotage)
    }

    /// Returns `false`, because no bug can be planted without the simulator.
    #[cfg(not(feature = "sim"))]
    #[expect(clippy::unused_self, reason = "the call is the same with and without the simulator")]
    pub(super) const fn has(&self, _: Sabotage) -> bool {
        false
    }
}
