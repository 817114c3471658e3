//! Pauses signing when a restored or copied node hears of a twin, until a person confirms the node.

use dela_os::data_folder::twin::Provenance;
use dela_store::StoreError;

use super::Driver;

impl Driver {
    /// Holds the node if it is a copy, and a peer reports a second node with its identity.
    pub(super) fn hold_if_twin(&mut self) -> Result<(), StoreError> {
        if self.replica.is_paused() || !self.network.reflection().is_double {
            return Ok(());
        }

        let data_folder = self.reader.removals().data_folder();
        let store_error = |error| StoreError::io(data_folder, error);
        // Of two nodes with one identity, the original goes on signing and the copy pauses.
        if Provenance::read(data_folder).map_err(store_error)? == Provenance::Original {
            return Ok(());
        }
        self.replica.pause_signing();
        Provenance::Held.write(data_folder).map_err(store_error)?;
        self.send_status()
    }

    /// Ends the hold if a person has confirmed that this is the agency's only node.
    pub(super) fn release_if_confirmed(&mut self) -> Result<(), StoreError> {
        if !self.replica.is_paused() {
            return Ok(());
        }

        let data_folder = self.reader.removals().data_folder();
        let provenance =
            Provenance::read(data_folder).map_err(|error| StoreError::io(data_folder, error))?;
        if provenance != Provenance::Original {
            return Ok(());
        }
        let outputs = self.replica.resume_signing();
        // As at a start, a node without peers waits for no confirmation.
        if !self.network.knows_others() {
            self.replica.skip_confirmation();
        }
        self.perform_outputs(outputs);
        self.send_status()
    }
}
