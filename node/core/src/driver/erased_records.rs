//! Ends a recovery that waits for records which the agency's own removals have erased at its peers.
//!
//! That happens if the agency loses its store before their replacements have reached anybody, as
//! while it is suspended.
//!
//! Invariant: the recovery gives up no more records than the signed removals can explain.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use dela_protocol::edition::Editions;
use dela_protocol::id::EntityId;
use dela_protocol::limits::DATASET_FILES_MAX;
use dela_protocol::record::RecordKind;
use dela_store::StoreError;

use super::Driver;

/// How long the records are still requested. Every connected peer is tried several times by then.
const STALL_TIMEOUT: Duration = Duration::from_secs(20);

/// The most records that an erasure drops for one dataset: its list, and the schemas of each file.
const DROPPED_PER_DATASET_MAX: u64 = 1 + DATASET_FILES_MAX as u64;

impl Driver {
    /// Gives up on the missing records once recovery has stalled for `STALL_TIMEOUT`, provided that
    /// erased file lists can account for all of them.
    pub(super) fn recover_without_erased_records(&mut self) -> Result<(), StoreError> {
        let missing = if self.peers.is_empty() { None } else { self.replica.unrecovered_records() };
        let Some(missing) = missing else {
            self.recovery_stalled_since = None;
            return Ok(());
        };
        let stalled_since = *self.recovery_stalled_since.get_or_insert_with(Instant::now);
        if stalled_since.elapsed() < STALL_TIMEOUT {
            return Ok(());
        }
        self.recovery_stalled_since = None;

        let erased_lists = self.count_erased_lists()?;
        let erasures_explain_all =
            erased_lists > 0 && missing <= erased_lists * DROPPED_PER_DATASET_MAX;
        if erasures_explain_all {
            tracing::warn!(missing, "recovering without the lists of files that removals erased");
            let now = self.now();
            let outputs = self.replica.recover_without_dropped(now)?;
            self.perform_outputs(outputs);
        }
        Ok(())
    }

    /// Counts the published datasets that have a removal or a retraction, and whose list of files is
    /// missing or still has the removed editions.
    fn count_erased_lists(&self) -> Result<u64, StoreError> {
        let Some(agency) = self.replica.own_agency() else { return Ok(0) };
        let Some(removal_set) = self.reader.removals().of(&agency) else { return Ok(0) };
        let mut datasets: BTreeSet<_> =
            removal_set.removals().map(|removal| removal.dataset).collect();
        datasets.extend(removal_set.retractions().map(|retraction| retraction.dataset));

        let mut count = 0;
        for dataset in &datasets {
            let record = self.reader.newest_of(&agency, dataset)?;
            let is_published = record.is_some_and(|record| record.kind() == RecordKind::Dataset);
            let file_list =
                self.reader.newest_of(&agency, &EntityId::of(&agency, &Editions::iri(dataset)))?;
            let is_erased = file_list
                .is_none_or(|file_list| !removal_set.exposure(&file_list).files.is_empty());
            if is_published && is_erased {
                count += 1;
            }
        }
        Ok(count)
    }
}
