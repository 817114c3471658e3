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
        let data_folder = self.reader.removals().data_folder();
        let store_error = |error| StoreError::io(data_folder, error);
        if self.replica.take_retired_key_warning() {
            tracing::warn!("a retired key signed the recovered records; check the catalogue");
            went_back::note_retired_key(data_folder).map_err(store_error)?;
        }

        // A recovery that starts while the catalogue seems current means that a peer has a newer one.
        let is_recovering = self.replica.is_recovering();
        let starts_recovery = self.rollback.seems_current && is_recovering;
        // After a move, the newer catalogue is from an earlier stay.
        self.rollback.seems_current = !is_recovering && !self.startup.has_moved();

        let has_forked = core::mem::take(&mut self.rollback.has_forked);
        if has_forked || starts_recovery {
            tracing::warn!("the data folder is an old copy; `dela doctor` says what to check");
            let is_newly_flagged = went_back::set(data_folder, None).map_err(store_error)?;
            if is_newly_flagged {
                self.rollback.flagged_at.get_or_insert_with(Instant::now);
            }
        }

        let Some(flagged_at) = self.rollback.flagged_at else { return Ok(false) };
        let awaits_rescue = self.replica.is_rescuing() && flagged_at.elapsed() < RESCUE_WAIT_MAX;
        // Once a recovery is under way, some of the agency's records may be only in memory.
        let would_lose_records = is_recovering || awaits_rescue;
        Ok(starts_recovery || !would_lose_records)
    }

    /// Saves the positions at which the agency's keys were retired, which outlast the store.
    pub(super) fn save_retired_keys(&self) -> Result<(), StoreError> {
        let own_agency = self.replica.own_agency();
        let Some(catalogue) =
            self.replica.catalogues().find(|catalogue| Some(catalogue.id()) == own_agency)
        else {
            return Ok(());
        };
        let data_folder = self.reader.removals().data_folder();
        let federation = self.replica.federation().id();
        retired_keys::write(
            data_folder,
            &catalogue.agency,
            federation,
            &self.replica.retired_keys(),
        )
        .map_err(|error| StoreError::io(data_folder, error))
    }
}
