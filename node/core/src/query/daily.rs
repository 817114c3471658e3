//! The background task that records each day's statistics in the history.

use std::time::Duration;

use dela_catalogue::calendar::Day;
use dela_os::clock::now;
use tokio_util::sync::CancellationToken;

use super::Index;
use super::history::History;

/// How often the day's line is brought up to date. What changes is a trend over
/// months, and a node that is stopped loses no more than this.
const PERIOD: Duration = Duration::from_secs(10 * 60);

/// How soon to look again while the search is being built.
const RETRY: Duration = Duration::from_secs(30);

/// Keeps the history of an index until `stop` is cancelled.
pub async fn follow(index: Index, history: History, stop: CancellationToken) {
    let mut seen = None;
    loop {
        let (asked, kept, before) = (index.clone(), history.clone(), seen.clone());
        let looked =
            tokio::task::spawn_blocking(move || look(&asked, &kept, before.as_ref())).await;
        let pause = match looked {
            Ok(Ok(now)) => {
                seen = Some(now);
                PERIOD
            }
            // Not ready yet, or a disk that is full: both pass.
            Ok(Err(_)) | Err(_) => RETRY,
        };
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(pause) => {}
        }
    }
}

/// What a look was at: the day, and the last change in the index.
type DailyCacheKey = (String, u64);

/// Keeps the state of today, unless it was seen already.
fn look(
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
