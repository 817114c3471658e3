//! Notices that the data folder is an old copy, as after a return to a snapshot.
//!
//! Only a peer can reveal this, by showing a newer catalogue of the agency than the node has
//! signed, or one that contradicts it.

use std::time::{Duration, Instant};

use dela_os::data_folder::went_back;
use dela_store::StoreError;

use super::Driver;
use crate::identity::retired_keys;

/// The longest delay of a restart while peers return the other branch of a fork. They drop it
/// within seconds, so it cannot be fetched after the restart.
const RESCUE_WAIT_MAX: Duration = Duration::from_secs(10);

/// The driver's state between two checks.
#[derive(Debug, Default)]
pub(super) struct RollbackWatch {
    /// Whether the catalogue was believed to be the newest at the last check.
    seems_current: bool,
    /// Whether the agency's own catalogue has forked since the last check.
    pub(super) has_forked: bool,
    /// Since when the services have needed a restart to see the flag.
    flagged_at: Option<Instant>,
}

impl Driver {
    /// Sets the flag that the node has gone back in time, if a peer has just revealed that. Returns
    /// whether the services must restart now to see it.
    pub(super) fn detect_rollback(&mut self) -> Result<bool, StoreError> {
        let data = self.reader.removals().data_folder();
        let failed = |error| StoreError::io(data, error);
        if self.replica.take_retired_key_warning() {
            tracing::warn!("a retired key signed the recovered records; check the catalogue");
            went_back::note_retired_key(data).map_err(failed)?;
        }

        let watch = &mut self.rollback;
        let is_recovering = self.replica.is_recovering();
        let starts_recovery = watch.seems_current && is_recovering;
        // After a move, the newer catalogue is from an earlier stay.
        watch.seems_current = !is_recovering && !self.startup.has_moved();

        if core::mem::take(&mut watch.has_forked) || starts_recovery {
            tracing::warn!("the data folder is an old copy; `dela doctor` says what to check");
            if went_back::set(data, None).map_err(failed)? {
                watch.flagged_at.get_or_insert_with(Instant::now);
            }
        }

        let Some(flagged_at) = watch.flagged_at else { return Ok(false) };
        let awaits_rescue = self.replica.is_rescuing() && flagged_at.elapsed() < RESCUE_WAIT_MAX;
        // Once a recovery is under way, some of the agency's records may be only in memory.
        Ok(starts_recovery || !(is_recovering || awaits_rescue))
    }

    /// Saves the positions at which the agency's keys were retired, which outlast the store.
    pub(super) fn save_retired_keys(&self) -> Result<(), StoreError> {
        let own = self.replica.own_agency();
        let Some(catalogue) =
            self.replica.catalogues().find(|catalogue| Some(catalogue.id()) == own)
        else {
            return Ok(());
        };
        let data = self.reader.removals().data_folder();
        let federation = self.replica.federation().id();
        retired_keys::write(data, &catalogue.agency, federation, &self.replica.retired_keys())
            .map_err(|error| StoreError::io(data, error))
    }
}
