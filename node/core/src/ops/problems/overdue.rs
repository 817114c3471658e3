//! Datasets that have not been updated as often as their descriptions state.
//!
//! Invariant: a dataset is overdue only if both its frequency and its last change are known.

use core::time::Duration;
use std::sync::Arc;

use dela_catalogue::shared_files::with_files;
use dela_catalogue::vocabulary;
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::edition::DataFile;
use dela_protocol::id::{Digest, EntityId};
use dela_protocol::record::RecordKind;
use dela_protocol::time::Timestamp;

use super::{Problem, day, quoted};
use crate::ops::health::Localiser;
use crate::query::{Index, IndexError, VersionedCache};

pub(crate) const KIND: &str = "overdue";

/// An update may be late by half its interval, within these bounds: a long weekend, and a quarter.
const GRACE_DAYS_MIN: u64 = 3;
const GRACE_DAYS_MAX: u64 = 90;

/// The time by which a dataset should be updated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct UpdateDeadline {
    /// When the next update is expected.
    pub expected_at: Timestamp,
    /// When the grace period ends.
    overdue_at: Timestamp,
}

impl UpdateDeadline {
    /// Returns the deadline of a dataset with these files, if it has one.
    pub fn of(resource: &Resource, files: &[DataFile]) -> Option<Self> {
        let intervals = vocabulary::frequencies_of(resource).into_iter().map(interval_days);
        let interval = intervals.collect::<Option<Vec<_>>>()?.into_iter().max()?;
        // The data behind a service change without any change to its description.
        if files.is_empty() && vocabulary::has_api(resource) {
            return None;
        }
        let expected_at = last_change(resource, files)?.after(days(interval));
        let grace = (interval / 2).clamp(GRACE_DAYS_MIN, GRACE_DAYS_MAX);
        Some(Self { expected_at, overdue_at: expected_at.after(days(grace)) })
    }

    /// Returns whether the deadline and its grace period have passed.
    pub fn is_missed(self, now: Timestamp) -> bool {
        now > self.overdue_at
    }
}

const fn days(count: u64) -> Duration {
    Duration::from_secs(count * 24 * 60 * 60)
}

/// Returns the longest interval that a frequency allows. Links are checked daily, so no interval
/// is shorter than a day.
fn interval_days(frequency: &str) -> Option<u64> {
    Some(match frequency {
        "1MIN" | "5MIN" | "10MIN" | "15MIN" | "30MIN" | "HOURLY" | "BIHOURLY" | "TRIHOURLY"
        | "12HRS" | "CONT_DAY" | "DAILY_2" | "DAILY" => 1,
        "WEEKLY_5" | "WEEKLY_3" => 3,
        "WEEKLY_2" => 4,
        "WEEKLY" => 7,
        "MONTHLY_3" => 11,
        "BIWEEKLY" => 14,
        "MONTHLY_2" => 16,
        "MONTHLY" => 31,
        "BIMONTHLY" => 62,
        "QUARTERLY" => 92,
        "ANNUAL_3" => 123,
        "ANNUAL_2" => 184,
        "ANNUAL" => 366,
        "BIENNIAL" => 2 * 366,
        "TRIENNIAL" => 3 * 366,
        "QUADRENNIAL" => 4 * 366,
        "QUINQUENNIAL" => 5 * 366,
        "DECENNIAL" => 10 * 366,
        _ => return None,
    })
}

/// Returns the latest change of the dataset, its distributions and its files. If none is stated, a
/// linked file is known to be unchanged since it was first fetched.
fn last_change(resource: &Resource, files: &[DataFile]) -> Option<Timestamp> {
    let resource = with_files(resource, files);
    let dates = resource.distribution.iter().map(|it| &it.modified).chain([&resource.modified]);
    let stated = dates.flatten().filter_map(|date| {
        // A year or a month alone may mean its last day.
        let span = match date.trim().len() {
            4 => 365,
            7 => 30,
            _ => 0,
        };
        Some(vocabulary::moment(date)?.after(days(span)))
    });
    stated.max().or_else(|| files.iter().filter_map(|it| Some(it.newest()?.issued_at)).max())
}

#[derive(Debug)]
struct ScheduledDataset {
    id: EntityId,
    title: Vec<Text>,
    deadline: UpdateDeadline,
}

/// The deadlines of the agency's datasets, with the digest of the catalogue that they are from.
#[derive(Debug, Default)]
pub(crate) struct DeadlineCache(VersionedCache<Digest, (), Arc<[ScheduledDataset]>>);

impl DeadlineCache {
    fn get(&self, index: &Index) -> Result<Arc<[ScheduledDataset]>, IndexError> {
        let Some(catalogue) = index.reader().catalogue(&index.own()) else {
            return Ok(Arc::default());
        };
        self.0.get(catalogue.set.digest(), (), || read_deadlines(index).map(Arc::from))
    }
}

fn read_deadlines(index: &Index) -> Result<Vec<ScheduledDataset>, IndexError> {
    let (own, mut datasets) = (index.own(), Vec::new());
    for record in index.reader().records_of_kind(&own, RecordKind::Dataset) {
        let record = record?;
        let Ok(Some(description)) = record.description() else { continue };
        let resource = Resource::of(&description);
        if vocabulary::frequencies_of(&resource).is_empty() {
            continue;
        }
        let id = record.entity();
        let files = index.recorded_files(&id)?;
        if let Some(deadline) = UpdateDeadline::of(&resource, &files) {
            datasets.push(ScheduledDataset { id, title: resource.title, deadline });
        }
    }
    Ok(datasets)
}

/// Returns the agency's overdue datasets.
///
/// # Errors
///
/// Fails if the agency's catalogue is incomplete or cannot be read.
pub(crate) fn find(
    index: &Index,
    cache: &DeadlineCache,
    now: Timestamp,
    say: Localiser,
) -> Result<Vec<Problem>, IndexError> {
    index.ensure_recovered()?;
    let datasets = cache.get(index)?;
    let overdue = datasets.iter().filter(|it| it.deadline.is_missed(now));
    Ok(overdue.filter(|it| !index.hidden().hides(&it.id)).map(|it| problem(it, say)).collect())
}

fn problem(dataset: &ScheduledDataset, say: Localiser) -> Problem {
    let title = Text::in_languages(&dataset.title, &say.0.preferred());
    let title = title.map_or_else(|| dataset.id.short(), quoted);
    let expected = day(dataset.deadline.expected_at);
    let cause = say.of(
        format!("Datamängden ”{title}” är försenad: en uppdatering väntades {expected}."),
        format!("The dataset \"{title}\" is overdue: an update was expected by {expected}."),
    );
    let remedy = say.of(
        "Publicera nya data, eller rätta ändringsdatumet eller uppdateringsfrekvensen i \
         beskrivningen.",
        "Publish new data, or correct the modification date or the update frequency in the \
         description.",
    );
    let problem = Problem::new(KIND, &dataset.id.to_string(), cause, remedy);
    problem.since(dataset.deadline.overdue_at).about(dataset.id)
}
