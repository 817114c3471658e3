//! Signs the agency's monthly summary.
//!
//! Invariants:
//! - A month is counted before the first later change, however long the node was off. It is signed
//!   after it has certainly ended.
//! - It is signed once, unless the summary proves premature. That one is withdrawn, or replaced.

use core::cmp::Reverse;
use core::time::Duration;

use dela_catalogue::language::words;
use dela_os::clock::{TimeBounds, now};
use dela_protocol::counts::Counts;
use dela_protocol::id::EntityId;
use dela_protocol::limits::{LISTING_BYTES_MAX, SUMMARY_SPECIFICATIONS_MAX};
use dela_protocol::listing::{
    Attachment, CountedOrganisation, ListingBody as _, MarkBatch, MonthlyOrganisations,
};
use dela_protocol::record::{Position, Record, RecordKind, Statement};
use dela_protocol::summary::MonthlySummary;
use dela_protocol::time::Timestamp;
use tokio_util::sync::CancellationToken;

use crate::publish::{PublishError, Publisher};
use crate::query::statistics::figures::Totals;
use crate::query::statistics::months::Month;
use crate::query::{Index, IndexError};
use crate::tasks::{Backoff, Work};

mod month_ends;

/// How often the month is checked. The first check waits too, so that the node can catch up.
const PERIOD: Duration = Duration::from_secs(2 * 60);
/// Changes this soon after a month's end may be counted in it, if it could not be counted before
/// them, as while the search index is rebuilt.
const GRACE: Duration = Duration::from_secs(3 * 24 * 60 * 60);

static SIGNING: Work = Work {
    id: "monthly-summary",
    what: words("signera månadssumman", "sign the monthly summary"),
    backoff: Backoff::new(PERIOD, PERIOD),
};

impl Publisher {
    /// Signs a summary after each month, until `stop` is cancelled.
    #[doc(hidden)]
    pub async fn follow_months(self, stop: CancellationToken) {
        let reporter = SIGNING.reporter();
        let mut last_done = None;
        while stop.run_until_cancelled(tokio::time::sleep(PERIOD)).await.is_some() {
            match self.update_summaries(now(), last_done).await {
                Ok(month) => {
                    last_done = month.or(last_done);
                    reporter.succeeded();
                }
                Err(error) if error.is_not_ready() => {}
                Err(error) => drop(reporter.failed(&error)),
            }
        }
    }

    /// Signs the summary of the month before `now`, if one is due, and withdraws premature ones.
    #[doc(hidden)]
    pub async fn sign_summary(&self, now: Timestamp) -> Result<(), PublishError> {
        self.update_summaries(now, None).await.map(drop)
    }

    /// Returns the month that is done, or `None` while the clock leaves the month in doubt.
    async fn update_summaries(
        &self,
        now: Timestamp,
        last_done: Option<Month>,
    ) -> Result<Option<Month>, PublishError> {
        let mut time = self.index.clock().bounds(now);
        if time.latest == now && is_month_confirmed(&self.index, now) {
            time.earliest = now;
        }
        let current = Month::of(time.earliest);
        if current != Month::of(time.latest) {
            return Ok(None);
        }

        let previous = current.before(1);
        let mut signed_too_early =
            self.blocking(|this| Ok(this.index.own_summary_months()?)).await?;
        signed_too_early.retain(|month| *month >= current);
        if last_done == Some(previous) && signed_too_early.is_empty() {
            return Ok(last_done);
        }

        let locked = self.lock_for_publishing().await?;
        let statements = self
            .blocking(move |this| {
                month_ends::count_and_store(this, now)?;
                this.summary_statements(previous, last_done == Some(previous), time)
            })
            .await?;
        if !statements.is_empty() {
            locked.send(statements).await?;
        }
        Ok(Some(previous))
    }

    /// Returns the statements that withdraw premature summaries, and sign those up to the month
    /// `previous`. Reads the disk.
    fn summary_statements(
        &self,
        previous: Month,
        is_previous_done: bool,
        time: TimeBounds,
    ) -> Result<Vec<Statement>, PublishError> {
        let index = &self.index;
        let history = OwnHistory::read(index)?;
        let mut statements = Vec::new();

        // Months that a wrong clock had signed early may have ended since.
        for month in index.own_summary_months()?.into_iter().filter(|month| *month != previous) {
            if history.standing(index, month)? == SummaryStanding::Premature {
                let iri = MonthlySummary::iri(&month.to_string());
                statements.push(Statement::withdraw(&iri, "signed while the clock was wrong"));
            }
        }

        let stored_counts = month_ends::unsigned_counts(self, &history, previous)?;
        for count in stored_counts.values() {
            statements.extend(count.statements(index)?);
        }

        let lacks_previous = !is_previous_done && !stored_counts.contains_key(&previous);
        if lacks_previous && is_summary_due(index, &history, previous, time)? {
            statements.extend(count_month(index, previous)?.statements(index)?);
        }
        Ok(statements)
    }
}

/// The state of the agency's summary of a month.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SummaryStanding {
    Unsigned,
    Signed,
    /// The catalogue changed after it was signed, but before the month had ended.
    Premature,
}

/// The position and the date of one of the agency's records.
#[derive(Debug)]
struct DatedRecord {
    position: Position,
    issued_at: Timestamp,
    is_counted: bool,
}

/// The agency's records. Their positions give the order of signing, whatever the clock showed.
#[derive(Debug)]
struct OwnHistory(Vec<DatedRecord>);

impl OwnHistory {
    fn read(index: &Index) -> Result<Self, IndexError> {
        let mut records = Vec::new();
        for record in index.reader().records(&index.own()) {
            let record = record?;
            records.push(DatedRecord {
                position: record.position(),
                issued_at: record.issued_at(),
                is_counted: is_counted(&record),
            });
        }
        Ok(Self(records))
    }

    fn standing(&self, index: &Index, month: Month) -> Result<SummaryStanding, IndexError> {
        let own = index.own();
        let entity = EntityId::of(&own, &MonthlySummary::iri(&month.to_string()));
        let record = index.reader().newest_of(&own, &entity)?;
        let Some(summary) = record.filter(|record| record.kind() == MonthlySummary::KIND) else {
            return Ok(SummaryStanding::Unsigned);
        };
        let is_premature = self.has_changed_within(month, Some(summary.position()));
        Ok(if is_premature { SummaryStanding::Premature } else { SummaryStanding::Signed })
    }

    /// Returns whether the catalogue changed after a position, but before a month had ended.
    fn has_changed_within(&self, month: Month, position: Option<Position>) -> bool {
        let end = month.end();
        let (earlier, later): (Vec<_>, Vec<_>) = self
            .0
            .iter()
            .filter(|record| record.issued_at < end)
            .partition(|record| Some(record.position) <= position);
        // A later record that is dated before an earlier one comes from a slow clock, and proves
        // nothing about the summary.
        let newest = earlier.iter().map(|record| record.issued_at).max();
        later.iter().any(|record| record.is_counted && Some(record.issued_at) > newest)
    }
}

/// Returns whether a record can change the figures of a summary.
fn is_counted(record: &Record) -> bool {
    match record.kind() {
        RecordKind::Dataset
        | RecordKind::Editions
        | RecordKind::Note
        | MarkBatch::KIND
        | Attachment::KIND => true,
        // The node withdraws usage counts and summaries by itself.
        RecordKind::Withdrawal => !matches!(
            record.iri(),
            Ok(Some(iri))
                if iri.starts_with(&Counts::iri("")) || iri.starts_with(&MonthlySummary::iri(""))
        ),
        _ => false,
    }
}

fn is_summary_due(
    index: &Index,
    history: &OwnHistory,
    month: Month,
    time: TimeBounds,
) -> Result<bool, IndexError> {
    let members = index.members(time.latest)?;
    let was_member =
        members.iter().any(|member| member.id == index.own() && member.belonged_in(month));
    let grace_end = month.end().after(GRACE);
    // A change that a fast clock has dated would otherwise block all summaries until that date.
    let has_changed_since = history.0.iter().any(|record| {
        record.is_counted && record.issued_at > grace_end && !time.is_future(record.issued_at)
    });
    Ok(was_member
        && !has_changed_since
        && history.standing(index, month)? != SummaryStanding::Signed)
}

/// Returns whether another member has signed its head in the month that this node's clock shows.
fn is_month_confirmed(index: &Index, now: Timestamp) -> bool {
    let catalogues = index.catalogues();
    let others = catalogues.iter().filter(|catalogue| catalogue.id() != index.own());
    let mut heads = others.filter_map(|catalogue| catalogue.head.as_ref());
    heads.any(|head| Month::of(head.commitment().issued_at) == Month::of(now))
}

/// The figures that an agency signs for a month.
#[derive(Debug)]
struct MonthCount {
    summary: MonthlySummary,
    organisations: Vec<CountedOrganisation>,
}

impl MonthCount {
    fn statements(&self, index: &Index) -> Result<Vec<Statement>, IndexError> {
        let mut body =
            MonthlyOrganisations::new(self.summary.month.clone(), self.organisations.clone());
        while body.statement().body.len() > LISTING_BYTES_MAX {
            body.organisations.pop();
        }

        // A premature count is replaced even by an empty one.
        let organisations = body.statement();
        let is_signed =
            index.reader().newest_of(&index.own(), &organisations.entity(&index.own()))?.is_some();
        if is_signed || !body.organisations.is_empty() {
            return Ok(vec![organisations, self.summary.statement()]);
        }
        Ok(vec![self.summary.statement()])
    }
}

fn count_month(index: &Index, month: Month) -> Result<MonthCount, IndexError> {
    // A count in an index that lags would be signed for good. It lags briefly after a start, and
    // the publication that asks for this count would make a later one impossible, so wait first.
    if !index.await_search()? {
        return Err(IndexError::Rebuilding { behind: index.search_behind()? });
    }
    index.demand_ready()?;

    let own = index.own();
    let totals = index.census(month.end())?.totals.get(&own).cloned().unwrap_or(Totals::ZERO);
    let mut summary =
        MonthlySummary::new(month.to_string(), totals.figures.into_iter().flatten().collect());
    summary.specifications.extend(totals.specifications.unwrap_or_default());
    // A summary has the most used specifications, in the order of their ids.
    summary.specifications.sort_by_key(|(_, count)| Reverse(*count));
    summary.specifications.truncate(SUMMARY_SPECIFICATIONS_MAX);
    summary.specifications.sort();
    Ok(MonthCount { summary, organisations: index.own_organisations()? })
}
