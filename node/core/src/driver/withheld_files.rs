//! Serves the agency's files again after a restore, once the node knows which have been taken down.

use dela_os::data_folder::went_back::{self, WentBack};
use dela_store::StoreError;

use super::Driver;

impl Driver {
    pub(super) fn read_withholding(&mut self) -> Result<(), StoreError> {
        let data = self.reader.removals().data_folder();
        let flag = WentBack::read(data).map_err(|error| StoreError::io(data, error))?;
        self.withholds_files = flag.withholds_files;
        Ok(())
    }

    /// Ends the withholding if every other member has answered, or a person has resumed the node.
    pub(super) fn release_files_if_known(&mut self) -> Result<(), StoreError> {
        if !self.withholds_files {
            return Ok(());
        }
        if self.replica.has_heard_all_members() {
            let data = self.reader.removals().data_folder();
            went_back::withhold_files(data, false).map_err(|error| StoreError::io(data, error))?;
        }

        self.read_withholding()?;
        if self.withholds_files {
            return Ok(());
        }
        // Whatever follows the change log must see the new status first.
        self.send_status()?;
        self.check_own_agency()
    }
}
