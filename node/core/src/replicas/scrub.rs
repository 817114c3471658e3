//! Verifies each replica against its hash every week, and a suspect one at once.
//!
//! An audit reads only one piece of a file, so it may miss damage for a long time.

use std::io;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use dela_catalogue::language::words;
use dela_files::Condition;
use dela_os::clock::now;
use dela_protocol::id::FileId;
use tokio::time::Instant;

use super::Shared;
use crate::tasks::{Backoff, Work};

/// How often each replica is verified.
const SCRUB_EVERY: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// The shortest time between two searches for replicas that are due.
const SEARCH_EVERY: Duration = Duration::from_secs(6 * 60 * 60);

/// The average pace, which leaves most of a slow disk to visitors: the default room takes a quarter
/// of an hour.
const BYTES_PER_MILLISECOND: u64 = 12 * 1024;

/// The pause after each file in addition, for the seeks.
const PAUSE_PER_FILE: Duration = Duration::from_millis(20);

static SCRUBBER: Work = Work {
    id: "replica-scrubber",
    what: words(
        "kontrollera kopiorna av andras filer",
        "verify the replicas of other agencies' files",
    ),
    backoff: Backoff::new(PAUSE_PER_FILE, Duration::from_secs(10 * 60)),
};

/// Schedules an immediate scrub of any replica that a visitor's request finds damaged.
pub(super) fn watch_for_damage(shared: &Arc<Shared>) {
    let weak = Arc::downgrade(shared);
    shared.storage.files().on_fault(move |file| {
        let Some(shared) = weak.upgrade() else { return };
        let known = shared.storage.files().known_condition(file, Duration::MAX);
        if matches!(known, Some(Condition::Damaged | Condition::Incomplete)) {
            shared.state().suspects.insert(*file);
            shared.suspicion.notify_one();
        }
    });
}

/// Scrubs replicas until the runtime stops.
pub(super) async fn keep_scrubbing(shared: Arc<Shared>) {
    let mut due = Vec::new();
    let mut search_at = Instant::now();
    let reporter = SCRUBBER.reporter();
    loop {
        let suspect = shared.state().suspects.pop_first();
        if let Some(file) = suspect.or_else(|| due.pop()) {
            let Some(scrubbed) = shared.blocking(move |shared| scrub(shared, &file)).await else {
                return;
            };
            let bytes_read = scrubbed.as_ref().copied().unwrap_or_default();
            let throttle = Duration::from_millis(bytes_read / BYTES_PER_MILLISECOND);
            let pause = reporter.record(scrubbed).unwrap_or(throttle);
            tokio::time::sleep(pause + PAUSE_PER_FILE).await;
        } else if search_at <= Instant::now() {
            let Some(plan) = shared.blocking(plan_scrubs).await else { return };
            due = plan.due;
            search_at = Instant::now() + plan.until_next_due.max(SEARCH_EVERY);
        } else {
            tokio::time::timeout_at(search_at, shared.suspicion.notified()).await.ok();
        }
    }
}

struct ScrubPlan {
    /// The replicas that are due, the most overdue last.
    due: Vec<FileId>,
    until_next_due: Duration,
}

/// Finds the replicas that are due.
fn plan_scrubs(shared: &Shared) -> ScrubPlan {
    let held: Vec<FileId> = shared.state().planner.copies().map(|copy| copy.key.file).collect();
    let mut due = Vec::new();
    let mut until_next_due = SCRUB_EVERY;
    for file in held {
        let since_verified = time_since(shared.storage.files().verified_at(&file));
        match SCRUB_EVERY.checked_sub(since_verified) {
            Some(until_due) => until_next_due = until_next_due.min(until_due),
            None => due.push((since_verified, file)),
        }
    }

    // The most overdue comes last, since the caller pops. A file may be held for several agencies.
    due.sort_unstable();
    due.dedup_by_key(|(_, file)| *file);
    ScrubPlan { due: due.into_iter().map(|(_, file)| file).collect(), until_next_due }
}

/// Returns the time since a verification. One that is unknown or in the future counts as none.
fn time_since(verified_at: Option<SystemTime>) -> Duration {
    verified_at.and_then(|at| at.elapsed().ok()).unwrap_or(Duration::MAX)
}

/// Verifies a replica, and schedules a new download if it is damaged. Returns the number of bytes
/// read.
fn scrub(shared: &Shared, file: &FileId) -> io::Result<u64> {
    let files = shared.storage.files();
    let bytes = files.length(file);
    if !files.scrub(file)? {
        discard(shared, file)?;
    }
    Ok(bytes)
}

fn discard(shared: &Shared, file: &FileId) -> io::Result<()> {
    // It may have been deleted on purpose since it was chosen.
    if !shared.state().planner.copies().any(|copy| copy.key.file == *file) {
        return Ok(());
    }
    tracing::warn!(%file, "a replica is damaged or missing; fetching it again");
    shared.storage.discard(file)?;
    let mut state = shared.state();
    state.counters.damaged_files += 1;
    state.planner.lost(file, now());
    shared.wake.notify_one();
    Ok(())
}
