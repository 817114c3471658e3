//! Notices that the data folder is an old copy, as after the rollback of a volume.
//!
//! Its jobs, sources and links may be outdated, so they wait for a person as after `delad restore`.
//! Only a peer can reveal this, and none of them runs before a peer has responded.

use dela_os::data_folder::review;
use dela_protocol::replica::GateState;
use dela_store::StoreError;

use super::Driver;

impl Driver {
    /// Marks the state that needs a review, if a peer has just shown a newer catalogue than the folder
    /// has. Returns whether the services must restart to see the marks.
    pub(super) fn detect_rollback(&mut self) -> Result<bool, StoreError> {
        let state = self.replica.recovery().map(|recovery| recovery.state);
        // After a move, the newer catalogue is from an earlier stay.
        let is_confirming = state == Some(GateState::Confirming) && !self.opening.has_moved();
        let was_confirming = core::mem::replace(&mut self.is_confirming, is_confirming);
        if !was_confirming || state != Some(GateState::Recovering) {
            return Ok(false);
        }
        tracing::warn!("the data folder is an old copy; jobs, sources and links wait for a person");
        let data = self.reader.removals().data_folder();
        review::require_anew(data).map_err(|error| StoreError::io(data, error))
    }
}
