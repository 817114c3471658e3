//! A person's confirmation that this is the agency's only node.

use dela_os::data_folder::twin::Provenance;

use super::{PublishError, Publisher};

impl Publisher {
    /// Records that no other node uses the agency's keys. A node that was held because of a twin then
    /// publishes again, and is not held again by what a peer reports.
    #[doc(hidden)]
    pub async fn confirm_only_node(&self) -> Result<(), PublishError> {
        let confirm = |this: &Self| {
            let data = this.index.reader().removals().data_folder();
            Provenance::Original.write(data).map_err(PublishError::Disk)
        };
        self.blocking(confirm).await?;

        self.take_turn().await
    }

    /// Waits until the driver has read a person's decisions from the data folder.
    pub async fn take_turn(&self) -> Result<(), PublishError> {
        self.save_removals().await
    }
}
