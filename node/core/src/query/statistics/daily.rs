//! The background task that records each day's statistics, the finished months and the trusted time.
//!
//! Invariant: nothing is recorded while the date is in doubt. The changes are counted afterwards.

use std::io;
use std::time::Duration;

use dela_catalogue::calendar::Day;
use dela_catalogue::language::words;
use dela_os::clock::now;
use tokio_util::sync::CancellationToken;

use super::finished_months::arrivals;
use super::history::History;
use crate::query::{Index, IndexError};
use crate::tasks::{Backoff, Work, blocking};

/// How often the day's statistics are updated. Trends span months, so it is acceptable that a
/// killed node loses this much.
const PERIOD: Duration = Duration::from_secs(10 * 60);

/// The delay while the search index is being built or the date is in doubt, and after a failure.
const RETRY: Duration = Duration::from_secs(30);

static RECORDING: Work = Work {
    id: "daily-statistics",
    what: words("spara dagens statistik", "save the day's statistics"),
    backoff: Backoff::new(RETRY, PERIOD),
};

/// Records the daily statistics of an index until `stop` is cancelled.
pub async fn follow(index: Index, history: History, stop: CancellationToken) {
    let arrivals = arrivals::follow(index.clone(), &stop);
    let mut recorder = Recorder { index, history, last_recorded: None };
    let mut last = recorder.clone();
    tokio::join!(arrivals, RECORDING.repeat(&stop, move || recorder.step()));

    // The node may stay off past the end of the month, whose figures would lack the last changes.
    RECORDING.reporter().record(blocking(move || last.step()).await);
}

#[derive(Debug, Clone)]
struct Recorder {
    index: Index,
    history: History,
    /// The date and the last change at the time of the last update.
    last_recorded: Option<(String, u64)>,
}

impl Recorder {
    /// Records today's statistics if they may have changed. Returns the time until the next step.
    fn step(&mut self) -> io::Result<Duration> {
        let clock = self.index.clock();
        clock.save()?;
        let time = clock.bounds(now());
        let day = Day::of(time.earliest);
        // The date is in doubt if the bounds of the trusted time fall on different days.
        if day != Day::of(time.latest) {
            return Ok(RETRY);
        }

        let date = day.to_string();
        let state = (date.clone(), self.index.last_change().map_err(io::Error::other)?);
        if self.last_recorded.as_ref() == Some(&state) {
            return Ok(PERIOD);
        }

        let (since, sizes_before) = self.history.counted();
        let indexed = self.index.demand_ready().and_then(|()| self.index.await_search());
        if matches!(indexed, Ok(false)) {
            return Ok(RETRY);
        }
        match indexed.and_then(|_| self.index.today(&date, since, &sizes_before)) {
            Ok(today) => self.history.record(today)?,
            Err(IndexError::Rebuilding { .. } | IndexError::Recovering { .. }) => return Ok(RETRY),
            Err(error) => return Err(io::Error::other(error)),
        }

        self.index.keep_finished_months(time.earliest)?;
        self.last_recorded = Some(state);
        Ok(PERIOD)
    }
}
