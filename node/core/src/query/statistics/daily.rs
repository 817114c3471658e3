//! The background task that records each day's statistics in the history.

use std::time::Duration;

use dela_catalogue::calendar::Day;
use dela_os::clock::now;
use tokio_util::sync::CancellationToken;

use super::history::History;
use crate::query::Index;
use crate::tasks;

/// How often the day's statistics are updated. Trends span months, so it is acceptable that a
/// stopped node loses this much.
const PERIOD: Duration = Duration::from_secs(10 * 60);

/// The delay after a failure, such as while the search index is being built.
const RETRY: Duration = Duration::from_secs(30);

/// Records the daily statistics of an index until `stop` is cancelled.
pub async fn follow(index: Index, history: History, stop: CancellationToken) {
    let mut seen = None;
    let step = move || match record_today(&index, &history, seen.as_ref()) {
        Some(now) => {
            seen = Some(now);
            PERIOD
        }
        // The index is not ready or the disk is full. Both are temporary.
        None => RETRY,
    };
    tasks::repeat(&stop, step).await;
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
    let date = Day::of(now()).to_string();
    let last_change = index.last_change().ok()?;
    let now = (date, last_change);
    if seen == Some(&now) {
        return Some(now);
    }
    let (since, held) = history.counted();
    let today = index.today(&now.0, since, &held).ok()?;
    if let Err(error) = history.record(today) {
        tracing::warn!(%error, "could not save today's history");
        return None;
    }
    Some(now)
}
