//! Saves last month's figures soon after they arrive, because their signer may be about to leave.

use std::io;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_os::clock::now;
use dela_protocol::counts::Counts;
use dela_protocol::id::EntityId;
use dela_protocol::summary::MonthlySummary;
use tokio_util::sync::CancellationToken;

use crate::query::statistics::months::Month;
use crate::query::{Index, IndexError};
use crate::tasks::{Backoff, Work};

/// How often the change log is read. The summaries that arrive in between are saved together.
const PERIOD: Duration = Duration::from_secs(5);

/// The most changes that are read at once.
const CHANGES_MAX: usize = 10_000;

static SAVING: Work = Work {
    id: "finished-months",
    what: words("spara avslutade månaders siffror", "save the figures of finished months"),
    backoff: Backoff::new(PERIOD, Duration::from_secs(10 * 60)),
};

/// Saves the figures that arrive until `stop` is cancelled.
pub(in crate::query::statistics) async fn follow(index: Index, stop: &CancellationToken) {
    let mut examined = None;
    let step = move || -> io::Result<Duration> {
        examined = Some(index.save_arrived_figures(examined)?);
        Ok(PERIOD)
    };
    SAVING.repeat(stop, step).await;
}

impl Index {
    /// Saves the finished months if a change after `examined` has last month's summary or usage
    /// counts. Returns the last change that needs no further attention.
    #[doc(hidden)]
    pub fn save_arrived_figures(&self, examined: Option<u64>) -> io::Result<u64> {
        // The daily task covers what the store had at startup.
        let last_change = self.last_change().map_err(io::Error::other)?;
        let examined = examined.map_or(last_change, |examined| examined.min(last_change));
        match self.demand_ready() {
            Ok(()) => {}
            Err(IndexError::Rebuilding { .. } | IndexError::Recovering { .. }) => {
                return Ok(examined);
            }
            Err(error) => return Err(io::Error::other(error)),
        }

        // After downtime the date is in doubt for hours, while members already sign for the month
        // that has ended. Saving a month too early is harmless, because later records update it.
        let now = now();
        let month = Month::of(now).before(1).to_string();
        let iris = [MonthlySummary::iri(&month), Counts::iri(&month)];
        let changes =
            self.reader().changes_after(examined, CHANGES_MAX).map_err(io::Error::other)?;
        let has_figures = changes.iter().any(|change| {
            iris.iter().any(|iri| change.entity == EntityId::of(&change.agency, iri))
        });

        if has_figures {
            self.keep_finished_months(now)?;
        }
        Ok(changes.last().map_or(examined, |change| change.number))
    }
}
