//! Detects that a file may no longer be served, while it is being downloaded or read.

use std::sync::Arc;
use std::time::Duration;

use dela_protocol::federation::{Admittance, Federation};
use dela_protocol::id::FileId;
use dela_protocol::replica::Policy;

use super::{CacheError, DatasetRef};
use crate::control::status::DriverStatus;
use crate::files::availability::servable_editions;
use crate::files::blocking;
use crate::query::Index;

/// How often a download checks whether its file was withdrawn.
const CHECKED_EVERY: Duration = Duration::from_millis(250);

/// Identifies the records and rules that a node has at one moment.
#[derive(Debug)]
pub(crate) struct Revision {
    pub(crate) last_change: u64,
    council: Arc<Federation>,
    policy: Arc<Policy>,
}

impl Revision {
    pub(crate) fn of(live: &DriverStatus) -> Self {
        let council = Arc::clone(&live.council);
        let policy = Arc::clone(&live.policy);
        Self { last_change: live.last_change, council, policy }
    }

    pub(crate) fn has_same_rules(&self, live: &DriverStatus) -> bool {
        Arc::ptr_eq(&live.council, &self.council) && Arc::ptr_eq(&live.policy, &self.policy)
    }

    pub(crate) fn is_current(&self, live: &DriverStatus) -> bool {
        live.last_change == self.last_change && self.has_same_rules(live)
    }
}

/// Watches whether one edition may still be served.
#[derive(Debug)]
pub(super) struct WithdrawalWatch {
    index: Index,
    named: DatasetRef,
    file: FileId,
    checked: Option<Revision>,
}

impl WithdrawalWatch {
    pub(super) fn new(index: &Index, named: DatasetRef, file: FileId) -> Self {
        Self { index: index.clone(), named, file, checked: None }
    }

    /// Fails if the edition may no longer be served. Reads the store only after a change.
    pub(super) async fn check(&mut self) -> Result<(), CacheError> {
        let revision = {
            let live = self.index.driver_status();
            if self.checked.as_ref().is_some_and(|checked| checked.is_current(&live)) {
                return Ok(());
            }
            Revision::of(&live)
        };

        let index = self.index.clone();
        let named = self.named;
        let file = self.file;
        if blocking(move || Ok(is_shared(&index, named, &file))).await? == Some(false) {
            return Err(CacheError::TakenBack);
        }
        self.checked = Some(revision);
        Ok(())
    }

    /// Waits until [`Self::check`] fails.
    pub(super) async fn withdrawn(mut self) -> CacheError {
        loop {
            tokio::time::sleep(CHECKED_EVERY).await;
            if let Err(error) = self.check().await {
                return error;
            }
        }
    }
}

/// Returns whether a dataset shares a file that may be cached; `None` if that is not known now.
pub(super) fn is_shared(index: &Index, named: DatasetRef, file: &FileId) -> Option<bool> {
    // A non-member's catalogue never arrives, so its copies would stay until they are evicted.
    let is_stranger = index.live_federation().admittance(&named.agency) == Admittance::None;
    if is_stranger && named.agency != index.own() {
        return Some(false);
    }
    let files = servable_editions(index, named)?;
    Some(files.iter().flat_map(|file| &file.editions).any(|edition| edition.file == *file))
}
