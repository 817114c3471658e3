//! Remembers that the provider rejects the node's client secret, which happens when it expires.
//!
//! Invariant: only a response of the token endpoint changes the state. A restart does not, and
//! neither does a parameter that a browser sends.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use dela_os::state_file::{self, StateFile};
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;

/// The file in the data folder, which exists while the client is rejected.
const FILE_NAME: &str = "oidc-rejected";
const REJECTED_AT: StateFile<Timestamp> = StateFile::declared(FILE_NAME);

/// The provider's rejection of the node's client id or secret, if any. Clones share the state.
#[derive(Debug, Clone)]
pub struct ClientRejection {
    file: PathBuf,
    since: Arc<Mutex<Option<Timestamp>>>,
}

impl ClientRejection {
    /// Reads the state. A damaged file is ignored, because the next rejection replaces it.
    pub(super) fn open(data_folder: &Path) -> Self {
        let file = data_folder.join(FILE_NAME);
        let since = REJECTED_AT.load(&file);
        Self { file, since: Arc::new(Mutex::new(since)) }
    }

    /// Returns the time of the first rejection, unless the provider has accepted the client since.
    pub fn since(&self) -> Option<Timestamp> {
        *self.since.lock()
    }

    /// Records whether the token endpoint rejected the client. This may write to the disk.
    pub(super) fn record(&self, is_rejected: bool, now: Timestamp) {
        let mut since = self.since.lock();
        let saved = if is_rejected {
            REJECTED_AT.write(&self.file, since.get_or_insert(now))
        } else if since.take().is_some() {
            state_file::remove(&self.file)
        } else {
            Ok(())
        };
        if let Err(error) = saved {
            tracing::warn!(%error, file = FILE_NAME, "cannot save the state of single sign-on");
        }
    }
}
