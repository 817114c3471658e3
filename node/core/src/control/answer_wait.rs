//! The wait of a node that has lost data for more members to answer, which a person can end.

use std::sync::Arc;

use dela_protocol::replica::MissingAnswers;
use parking_lot::Mutex;

/// The wait as the driver reports it, and a person's decision about it. Clones share their state.
#[derive(Debug, Clone, Default)]
pub struct AnswerWait(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    missing: Option<MissingAnswers>,
    is_accepted: bool,
}

impl AnswerWait {
    /// Reports the answers that the node still needs, if it needs any.
    pub fn report(&self, missing: Option<MissingAnswers>) {
        let mut state = self.0.lock();
        // The driver has yet to learn of the decision.
        if !state.is_accepted {
            state.missing = missing;
        }
    }

    /// Returns the driver's last report.
    pub(crate) fn missing(&self) -> Option<MissingAnswers> {
        self.0.lock().missing.clone()
    }

    /// Asks the driver to continue on the answers that it has.
    pub(crate) fn accept(&self) {
        *self.0.lock() = State { missing: None, is_accepted: true };
    }

    /// Returns whether a person has accepted the risk since the last call.
    pub(crate) fn take_acceptance(&self) -> bool {
        core::mem::take(&mut self.0.lock().is_accepted)
    }
}
