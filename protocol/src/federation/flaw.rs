//! Fault injection: known bugs that can be planted in the tally.
//!
//! Invariant: without the `sim` feature no bug can be planted, and the checks for one compile to a
//! constant.

use super::Federation;

/// A bug that can be planted in the tally, to test that the simulator finds it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(not(feature = "sim"), expect(unreachable_pub, reason = "only the simulator plants one"))]
pub enum Flaw {
    /// Counts votes against as votes in favour.
    CountAgainst,
    /// Passes a motion with one vote too few.
    OneFewer,
    /// Adopts a charter without the consent of its own council.
    OldCouncilAlone,
    /// Keeps the decisions of a replaced council that were not carried over.
    CarryAll,
    /// Counts the votes of keys that hold no seat.
    CountAnyone,
    /// Admits every agency, regardless of the decisions.
    AdmitAnyone,
    /// Lets anyone resign on behalf of any agency.
    ResignAnyone,
}

/// A bug that can be planted in the rules for old and concurrent motions.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
#[cfg_attr(not(feature = "sim"), expect(unreachable_pub, reason = "only the simulator plants one"))]
pub enum RuleFlaw {
    /// Ends a decision that passed after the next charter was written.
    EndsUnlisted,
    /// Lets a replaced council decide after its closing.
    IgnoresClosings,
    /// Shows a motion as passed although another decision outranks it.
    ShowsVoteCount,
    /// Leaves the motions of a replaced council open.
    NeverExpires,
    /// Leaves a withdrawn motion open.
    IgnoresWithdrawals,
    /// Counts closed motions against a seat's limit.
    CountsClosed,
    /// Lets the admission threshold undo a revocation or lower a quota.
    WeakThreshold,
    /// Lets a seat support two successors of one charter.
    IgnoresCompetitors,
    /// Accepts a new council key without a recovery.
    SkipsRecovery,
    /// Calls a council safe that needs every seat.
    IgnoresUnanimity,
    /// Frees the supporters of an amendment on the word of opponents that may change their votes.
    TrustsOpponents,
    /// Gives a member's new card a new generation.
    CardPardons,
    /// Proposes and votes without regard to the other motions about the agency.
    IgnoresRivals,
    /// Lets a closing vouch for every motion that its seat supported.
    VouchesForUnpassed,
    /// Drops the records that an agency published after the motion to keep them.
    PinsProposedHead,
}

impl Federation {
    /// Plants a bug.
    #[cfg(feature = "sim")]
    pub(crate) fn plant_in_rules(&mut self, flaw: Option<RuleFlaw>) {
        self.rule_flaw = flaw;
    }

    pub(super) fn breaks(&self, flaw: RuleFlaw) -> bool {
        cfg!(feature = "sim") && self.rule_flaw == Some(flaw)
    }

    /// Plants a bug.
    #[cfg(feature = "sim")]
    pub fn plant(&mut self, flaw: Flaw) {
        self.flaw = Some(flaw);
    }

    #[cfg(feature = "sim")]
    pub(super) fn has(&self, flaw: Flaw) -> bool {
        self.flaw == Some(flaw)
    }

    #[cfg(not(feature = "sim"))]
    #[expect(clippy::unused_self, reason = "the call is the same with and without the simulator")]
    pub(super) const fn has(&self, _: Flaw) -> bool {
        false
    }
}
