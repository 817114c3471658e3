//! Fork proofs: evidence that an agency signed conflicting heads (equivocation).
//!
//! An honest agency signs heads in sequence, each referring to the previous one. It never signs two
//! heads for the same position or with the same predecessor. If such heads exist, its keys are in
//! use in two places or were restored together with old data.
//!
//! Invariant: the proof is self-contained. The agency signed both heads, so the peer that forwards
//! them does not have to be trusted.

use crate::agency::Agency;
use crate::head::{Head, HeadError, Rank};
use crate::id::{AgencyId, FederationId, HeadId};
use crate::record::Position;

/// Two heads of one agency that contradict each other.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fork([Head; 2]);

impl Fork {
    /// Returns a proof if two different heads conflict: they have the same agency, epoch and key,
    /// and either the same position or the same predecessor.
    ///
    /// Heads signed by different keys do not conflict, because only the later key counts.
    ///
    /// Nor do heads in different epochs. A recovering agency continues from the head that it got
    /// back, which may not be its last.
    pub fn between(one: &Head, other: &Head) -> Option<Self> {
        let is_same_signer = one.agency() == other.agency() && one.key_index() == other.key_index();
        let is_same_epoch = one.position().epoch == other.position().epoch;
        if !is_same_signer || !is_same_epoch || one.id() == other.id() {
            return None;
        }

        let previous = one.commitment().previous;
        let has_same_predecessor =
            previous != HeadId::NONE && previous == other.commitment().previous;
        let contradicts = one.position() == other.position() || has_same_predecessor;
        if !contradicts {
            return None;
        }
        let mut heads = [one.clone(), other.clone()];
        heads.sort_by_key(Head::rank);
        Some(Self(heads))
    }

    /// Returns the two heads, the winner last ([`Head::rank`]).
    pub fn heads(&self) -> [&Head; 2] {
        self.0.each_ref()
    }

    /// Returns the agency that signed the heads.
    pub fn agency(&self) -> AgencyId {
        let [one, _] = &self.0;
        one.agency()
    }

    /// Returns the losing head.
    pub fn loser(&self) -> &Head {
        let [loser, _] = &self.0;
        loser
    }

    /// Returns the sort key of proofs about one agency. All replicas keep the greatest.
    pub fn rank(&self) -> [Rank; 2] {
        let [loser, winner] = &self.0;
        [winner.rank(), loser.rank()]
    }

    /// Returns the position of the winning head.
    pub fn position(&self) -> Position {
        let [_, winner] = &self.0;
        winner.position()
    }

    /// Checks that `agency` signed both in `federation`.
    pub fn verify(&self, agency: &Agency, federation: &FederationId) -> Result<(), HeadError> {
        self.0.iter().try_for_each(|head| head.verify(agency, federation))
    }
}
