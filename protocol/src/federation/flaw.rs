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

impl Federation {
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
