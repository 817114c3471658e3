//! The last version of a large table, which answers while the next one is built.
//!
//! Invariant: it is returned only for a current plan in which all its editions may still be served.

use std::sync::Arc;
use std::time::{Duration, Instant};

use blake3::Hash;
use dela_os::clock::now;
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;

use super::plan::Plan;
use super::table::CombinedTable;

/// The pause after a merge, as a multiple of its duration. Merges then take a fifth of a core.
const REST_FACTOR: u32 = 4;
/// The longest wait for more changes after a first one.
const FIRST_WAIT_MAX: Duration = Duration::from_secs(20);
/// How long after its pause a merge still waits for files that keep arriving.
const GATHERING_MAX: Duration = Duration::from_secs(60);

#[derive(Debug, Default)]
pub(super) struct Standby(Mutex<Option<Version>>);

#[derive(Debug)]
struct Version {
    table: Arc<CombinedTable>,
    /// The last time at which it was known to be current.
    current_at: Timestamp,
    /// The last plan that it was compared with.
    checked_plan: Arc<Plan>,
    /// The table as it is described under that plan.
    checked_table: Arc<CombinedTable>,
    /// When the plan first changed.
    outdated_at: Option<Instant>,
    rests_until: Instant,
    /// The length of the pause after its merge.
    pause: Duration,
}

impl Version {
    /// Returns whether a plan has the same specification, and still allows all its editions.
    fn may_be_served_under(&self, plan: &Plan) -> bool {
        let servable = plan.newest_by_edition();
        let mut editions =
            self.table.sources.iter().map(|file| (file.participant.named.dataset, file.edition));
        self.table.specification.digest == plan.specification.digest
            && editions.all(|edition| servable.contains_key(&edition))
    }

    /// Compares it with a plan. Returns whether it may still be served.
    fn check(&mut self, plan: &Arc<Plan>) -> bool {
        if Arc::ptr_eq(&self.checked_plan, plan) {
            return true;
        }

        if !self.may_be_served_under(plan) {
            return false;
        }

        let mut table = CombinedTable::clone(&self.table);
        table.as_of.get_or_insert(self.current_at);
        table.gaps.clone_from(&plan.gaps);
        table.gap_message.clone_from(&plan.gap_message);

        // The name of a removed file may be sensitive too.
        table.missing.retain(|absent| plan.lists(&absent.participant, absent.file.as_deref()));
        for files in [&mut table.skipped, &mut table.differing] {
            files.retain(|file| plan.lists(&file.participant, Some(&file.file)));
        }

        self.checked_table = table.finish();
        self.checked_plan = Arc::clone(plan);
        self.outdated_at.get_or_insert_with(Instant::now);
        true
    }
}

impl Standby {
    /// Keeps a table that followed a plan at some time, and whose merge has just taken `merge_duration`.
    pub(super) fn set(
        &self,
        table: &Arc<CombinedTable>,
        plan: Arc<Plan>,
        current_at: Timestamp,
        merge_duration: Duration,
    ) {
        let mut version = self.0.lock();
        // A table that is only described again has had no new merge, and keeps its pause.
        let (pause, rests_until) = match &*version {
            Some(same) if same.table.file.key == table.file.key => (same.pause, same.rests_until),
            _ => (REST_FACTOR * merge_duration, Instant::now() + REST_FACTOR * merge_duration),
        };
        *version = Some(Version {
            table: Arc::clone(table),
            current_at,
            checked_plan: plan,
            checked_table: Arc::clone(table),
            outdated_at: None,
            rests_until,
            pause,
        });
    }

    pub(super) fn clear(&self) {
        *self.0.lock() = None;
    }

    /// Returns the key of its file.
    pub(super) fn key(&self) -> Option<Hash> {
        self.0.lock().as_ref().map(|version| version.table.file.key)
    }

    /// Notes that a table is still current.
    pub(super) fn confirm(&self, table: &Arc<CombinedTable>) {
        if let Some(version) =
            self.0.lock().as_mut().filter(|version| Arc::ptr_eq(&version.checked_table, table))
        {
            version.current_at = now();
        }
    }

    /// Returns the table if the current plan allows it, and otherwise forgets it.
    pub(super) fn table_under_plan(&self, plan: &Arc<Plan>) -> Option<Arc<CombinedTable>> {
        let mut version = self.0.lock();
        version.take_if(|version| !(version.table.file.is_unchanged() && version.check(plan)));
        version.as_ref().map(|version| Arc::clone(&version.checked_table))
    }

    /// Returns whether the next merge should wait, so that more changes can gather.
    pub(super) fn is_resting(&self) -> bool {
        self.0.lock().as_ref().is_some_and(|version| {
            let is_first_change = version
                .outdated_at
                .is_some_and(|at| at.elapsed() < version.pause.min(FIRST_WAIT_MAX));
            is_first_change || Instant::now() < version.rests_until
        })
    }

    /// Returns whether the next merge should no longer wait for files.
    pub(super) fn is_overdue(&self) -> bool {
        let since = self
            .0
            .lock()
            .as_ref()
            .and_then(|version| Some(version.outdated_at?.max(version.rests_until)));
        since.is_some_and(|since| since.elapsed() > GATHERING_MAX)
    }
}
