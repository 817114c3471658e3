//! Signs the agency's monthly summary.
//!
//! Invariant: a month is signed once, and only while the catalogue still stands for its end.

use core::cmp::Reverse;
use core::time::Duration;

use dela_os::clock::now;
use dela_protocol::counts::Counts;
use dela_protocol::id::EntityId;
use dela_protocol::limits::SUMMARY_SPECIFICATIONS_MAX;
use dela_protocol::record::RecordKind;
use dela_protocol::summary::MonthlySummary;
use dela_protocol::time::Timestamp;
use tokio_util::sync::CancellationToken;

use crate::publish::{PublishError, Publisher};
use crate::query::statistics::figures::Totals;
use crate::query::statistics::months::Month;
use crate::query::{Index, IndexError};

/// How often the month is checked. The first check waits too, so that the node can catch up.
const PERIOD: Duration = Duration::from_secs(2 * 60);
/// Changes this soon after a month's end may be counted in it: a node can be down for a weekend.
const GRACE: Duration = Duration::from_secs(3 * 24 * 60 * 60);

impl Publisher {
    /// Signs a summary after each month, until `stop` is cancelled.
    #[doc(hidden)]
    pub async fn follow_months(self, stop: CancellationToken) {
        let mut done = None;
        while stop.run_until_cancelled(tokio::time::sleep(PERIOD)).await.is_some() {
            let now = now();
            if done != Some(Month::of(now)) {
                match self.sign_summary(now).await {
                    Ok(()) => done = Some(Month::of(now)),
                    Err(error) => tracing::debug!(%error, "could not sign the summary; will retry"),
                }
            }
        }
    }

    /// Signs the summary of the month before `now`, if one is due.
    #[doc(hidden)]
    pub async fn sign_summary(&self, now: Timestamp) -> Result<(), PublishError> {
        let turn = self.turn().await?;
        if let Some(summary) = self.blocking(move |this| Ok(due(&this.index, now)?)).await? {
            turn.send(vec![summary.statement()]).await?;
        }
        Ok(())
    }
}

fn due(index: &Index, now: Timestamp) -> Result<Option<MonthlySummary>, IndexError> {
    let own = index.own();
    let month = Month::of(now).before(1);
    let entity = EntityId::of(&own, &MonthlySummary::iri(&month.to_string()));
    let was_member =
        index.members(now)?.iter().any(|member| member.id == own && member.joined <= month);
    if !was_member || index.reader().newest_of(&own, &entity)?.is_some() {
        return Ok(None);
    }
    let too_late = month.end().after(GRACE);
    for record in index.reader().records(&own) {
        let record = record?;
        let is_counted = match record.kind() {
            RecordKind::Dataset | RecordKind::Editions | RecordKind::Note => true,
            // Usage counts expire by themselves.
            RecordKind::Withdrawal => {
                !matches!(record.iri(), Ok(Some(iri)) if iri.starts_with(&Counts::iri("")))
            }
            _ => false,
        };
        if is_counted && record.issued_at() > too_late {
            return Ok(None);
        }
    }
    let totals = index.census(month.end())?.totals.get(&own).cloned().unwrap_or(Totals::ZERO);
    let mut summary =
        MonthlySummary::new(month.to_string(), totals.figures.into_iter().flatten().collect());
    summary.specifications.extend(totals.specifications.unwrap_or_default());
    summary.specifications.sort_by_key(|(_, count)| Reverse(*count));
    summary.specifications.truncate(SUMMARY_SPECIFICATIONS_MAX);
    summary.specifications.sort();
    Ok(Some(summary))
}
