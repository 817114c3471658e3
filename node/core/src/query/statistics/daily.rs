//! The background task that records each day's statistics in the history, and the trusted time.
//!
//! Invariant: nothing is recorded while the date is in doubt. The changes are counted afterwards.

use std::time::Duration;

use dela_catalogue::calendar::Day;
use dela_os::clock::now;
use tokio_util::sync::CancellationToken;

use super::history::History;
use crate::query::Index;
use crate::tasks;

/// How often the day's statistics are updated. Trends span months, so it is acceptable that a
/// killed node loses this much.
const PERIOD: Duration = Duration::from_secs(10 * 60);

/// The delay after a failure, such as while the search index is being built.
const RETRY: Duration = Duration::from_secs(30);

/// Records the daily statistics of an index until `stop` is cancelled.
pub async fn follow(index: Index, history: History, stop: CancellationToken) {
    let (last_index, last_history) = (index.clone(), history.clone());
    let mut seen = None;
    let step = move || match record_today(&index, &history, seen.as_ref()) {
        Some(now) => {
            seen = Some(now);
            PERIOD
        }
        // The index is not ready, the date is in doubt or the disk is full. All are temporary.
        None => RETRY,
    };
    tasks::repeat(&stop, step).await;
    // The node may stay off past the end of the month, whose figures would lack the last changes.
    // This fails only if the runtime is shutting down.
    drop(tasks::spawn_blocking(move || record_today(&last_index, &last_history, None)).await);
}

/// The date and the last change at the time of an update.
type DailyCacheKey = (String, u64);

/// Records today's statistics, unless the date and the last change are the same as in `seen`.
/// Returns `None` on failure.
fn record_today(
    index: &Index,
    history: &History,
    seen: Option<&DailyCacheKey>,
) -> Option<DailyCacheKey> {
    if let Err(error) = index.clock().save() {
        tracing::warn!(%error, "could not save the trusted time");
    }
    let time = index.clock().bounds(now());
    if Day::of(time.earliest) != Day::of(time.latest) {
        return None;
    }
    let date = Day::of(time.earliest).to_string();
    let last_change = index.last_change().ok()?;
    let now = (date, last_change);
    if seen == Some(&now) {
        return Some(now);
    }
    index.demand_ready().and_then(|()| index.await_search()).ok()?;
    let (since, held) = history.counted();
    let today = index.today(&now.0, since, &held).ok()?;
    if let Err(error) = history.record(today) {
        tracing::warn!(%error, "could not save today's history");
        return None;
    }
    Some(now)
}
