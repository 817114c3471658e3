//! Notices that the data folder is an old copy, as after a return to a snapshot.
//!
//! Only a peer can reveal this, by showing a newer catalogue of the agency than the node has signed.

use dela_os::data_folder::went_back;
use dela_protocol::replica::GateState;
use dela_store::StoreError;

use super::Driver;

impl Driver {
    /// Sets the flag that the node has gone back in time, if a peer has just revealed that. Returns
    /// whether the services must restart to see it.
    pub(super) fn detect_rollback(&mut self) -> Result<bool, StoreError> {
        let state = self.replica.recovery().map(|recovery| recovery.state);
        let is_recovering = state == Some(GateState::Recovering);
        // After a move, the newer catalogue is from an earlier stay.
        let seems_current = !is_recovering && !self.opening.has_moved();
        if !core::mem::replace(&mut self.seems_current, seems_current) || !is_recovering {
            return Ok(false);
        }
        tracing::warn!("the data folder is an old copy; `dela doctor` says what to check");
        let data = self.reader.removals().data_folder();
        went_back::set(data, None).map_err(|error| StoreError::io(data, error))
    }
}
