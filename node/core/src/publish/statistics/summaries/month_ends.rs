//! Counts the catalogue as it stood when a month ended, and keeps the count until it is signed.
//!
//! Counting trusts the system clock, because a count that proves premature is simply replaced.

use core::sync::atomic::Ordering;
use std::collections::BTreeMap;
use std::path::PathBuf;

use dela_os::atomic_file;
use dela_os::clock::now;
use dela_os::state_file::StateFile;
use dela_protocol::id::EntityId;
use dela_protocol::listing::CountedOrganisation;
use dela_protocol::record::Position;
use dela_protocol::summary::MonthlySummary;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::{MonthCount, OwnHistory, SummaryStanding, count_month};
use crate::publish::{PublishError, Publisher};
use crate::query::Index;
use crate::query::statistics::months::Month;

const FILE_NAME: &str = "month-ends";
const FILE: StateFile<Vec<MonthEnd>> = StateFile::declared(FILE_NAME);

/// The most months that are counted at once: those of one annual report.
const MONTHS_MAX: u32 = 12;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct MonthEnd {
    month: u32,
    /// The agency's last record when it was counted.
    position: Option<Position>,
    figures: Vec<u32>,
    specifications: Vec<(EntityId, u32)>,
    #[serde(default)]
    organisations: Vec<CountedOrganisation>,
}

fn path(publisher: &Publisher) -> PathBuf {
    atomic_file::folder_of(publisher.files.folder()).join(FILE_NAME)
}

impl Publisher {
    /// Counts the months that have ended since the last call. The caller holds the publishing lock.
    pub(in crate::publish) async fn count_ended_months(&self) {
        let now = now();
        let month = Month::of(now).0;
        // A failure must not stop a publication. The monthly task repeats this, and reports it.
        if self.counted_month.load(Ordering::Relaxed) != month
            && self.blocking(move |this| count_and_store(this, now)).await.is_ok()
        {
            self.counted_month.store(month, Ordering::Relaxed);
        }
    }
}

/// Counts each unsigned month since whose end the catalogue has not changed. Reads the disk.
pub(super) fn count_and_store(publisher: &Publisher, now: Timestamp) -> Result<(), PublishError> {
    let index = &publisher.index;
    let current = Month::of(now);
    let signed_months = index.own_summary_months()?;
    let own_member = index.members(now)?.into_iter().find(|member| member.id == index.own());
    let is_unsigned = |month: &Month| {
        !signed_months.contains(month)
            && own_member.as_ref().is_some_and(|member| member.belonged_in(*month))
    };
    let unsigned_months: Vec<Month> = (1..=MONTHS_MAX)
        .map(|months_ago| current.before(months_ago))
        .take_while(is_unsigned)
        .collect();

    let stored = FILE.read(&path(publisher))?.present().unwrap_or_default();
    let mut counts = stored.clone();
    counts.retain(|count| unsigned_months.contains(&Month(count.month)));
    if !unsigned_months.is_empty() {
        let changed_at = last_counted_change(index, now)?;
        for month in unsigned_months.into_iter().filter(|month| changed_at < Some(month.end())) {
            let MonthCount { summary, organisations } = count_month(index, month)?;
            counts.retain(|count| count.month != month.0);
            counts.push(MonthEnd {
                month: month.0,
                position: index.own_position()?,
                figures: summary.figures,
                specifications: summary.specifications,
                organisations,
            });
        }
    }

    if counts != stored {
        FILE.write(&path(publisher), &counts)?;
    }
    Ok(())
}

/// Returns when the figures last changed. Records that are dated in the future do not count.
fn last_counted_change(index: &Index, now: Timestamp) -> Result<Option<Timestamp>, PublishError> {
    let OwnHistory(records) = OwnHistory::read(index)?;
    let time = index.clock().bounds(now);
    let changes =
        records.iter().filter(|record| record.is_counted && !time.is_future(record.issued_at));
    Ok(changes.map(|record| record.issued_at).max())
}

/// Returns the counts up to the month `last` that are still true and unsigned. Reads the disk.
pub(super) fn unsigned_counts(
    publisher: &Publisher,
    history: &OwnHistory,
    last: Month,
) -> Result<BTreeMap<Month, MonthCount>, PublishError> {
    let mut summaries = BTreeMap::new();
    for count in FILE.read(&path(publisher))?.present().unwrap_or_default() {
        let month = Month(count.month);
        if month > last || history.has_changed_within(month, count.position) {
            continue;
        }
        if history.standing(&publisher.index, month)? != SummaryStanding::Signed {
            let mut summary = MonthlySummary::new(month.to_string(), count.figures);
            summary.specifications = count.specifications;
            summaries.insert(month, MonthCount { summary, organisations: count.organisations });
        }
    }
    Ok(summaries)
}
