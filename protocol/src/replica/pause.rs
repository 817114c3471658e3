//! Stops all signing while another node may be using the agency's keys.
//!
//! Invariant: the gate is closed during a pause, and no answer from a peer opens it.

use super::{Output, Replica};
use crate::store::Store;

impl<S: Store> Replica<S> {
    /// Closes the gate until [`Self::resume_signing`]. Replication continues.
    #[doc(hidden)]
    pub fn pause_signing(&mut self) {
        self.confirm();
        if let Some(own) = &mut self.own {
            own.is_paused = true;
        }
    }

    /// Ends a pause. The gate opens once the peers have reported their heads, as after a start.
    #[doc(hidden)]
    pub fn resume_signing(&mut self) -> Vec<Output> {
        if let Some(own) = &mut self.own {
            own.is_paused = false;
        }
        for peer in self.peer_ids() {
            self.request_own_head(peer);
        }
        core::mem::take(&mut self.outputs)
    }

    /// Returns whether signing is paused.
    #[doc(hidden)]
    pub fn is_paused(&self) -> bool {
        self.own.as_ref().is_some_and(|own| own.is_paused)
    }
}
