//! The background task that records each day's statistics in the history.

use std::time::Duration;

use dela_catalogue::calendar::Day;
use dela_os::clock::now;
use tokio_util::sync::CancellationToken;

use super::Index;
use super::history::History;

/// How often the day's statistics are updated. Trends span months, so it is acceptable that a
/// stopped node loses this much.
const PERIOD: Duration = Duration::from_secs(10 * 60);

/// The delay after a failure, such as while the search index is being built.
const RETRY: Duration = Duration::from_secs(30);

/// Records the daily statistics of an index until `stop` is cancelled.
pub async fn follow(index: Index, history: History, stop: CancellationToken) {
    let mut seen = None;
    loop {
        let (asked, kept, before) = (index.clone(), history.clone(), seen.clone());
        let looked =
            tokio::task::spawn_blocking(move || record_today(&asked, &kept, before.as_ref())).await;
        let pause = match looked {
            Ok(Ok(now)) => {
                seen = Some(now);
                PERIOD
            }
            // The index is not ready or the disk is full. Both are temporary.
            Ok(Err(_)) | Err(_) => RETRY,
        };
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(pause) => {}
        }
    }
}

/// The date and the last change at the time of an update.
type DailyCacheKey = (String, u64);

/// Records today's statistics, unless the date and the last change are the same as in `seen`.
fn record_today(
    index: &Index,
    history: &History,
    seen: Option<&DailyCacheKey>,
) -> Result<DailyCacheKey, String> {
    let date = Day::of(now()).to_string();
    let last_change = index.last_change().map_err(|error| error.to_string())?;
    let now = (date, last_change);
    if seen == Some(&now) {
        return Ok(now);
    }
    let (since, held) = history.counted();
    let today = index.today(&now.0, since, &held).map_err(|error| error.to_string())?;
    history.record(today).map_err(|error| {
        tracing::warn!(%error, "could not save today's history");
        error.to_string()
    })?;
    Ok(now)
}
