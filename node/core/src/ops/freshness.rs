//! Whether a dataset is up to date, by its deadline and by this node's checks of its source.
//!
//! Invariant: checks are not signed, so only the agency's own node calls a shared file overdue.

use std::collections::BTreeMap;

use dela_protocol::api::{DatasetKind, DatasetView};
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;

use crate::jobs::Jobs;
use crate::query::Index;
use crate::query::deadline::UpdateDeadline;

/// The state of a dataset that has not changed as often as its description states.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Freshness {
    /// It is up to date, because its source was found unchanged at this time.
    Confirmed(Timestamp),
    /// An update was expected by this time.
    Overdue(Timestamp),
    /// An update was expected by this time, but another agency may have found its source unchanged.
    Unconfirmed(Timestamp),
}

impl Freshness {
    /// Returns `None` if a dataset has no deadline, or has changed in time.
    pub fn of(
        view: &DatasetView,
        index: &Index,
        jobs: Option<&Jobs>,
        now: Timestamp,
    ) -> Option<Self> {
        let deadline = UpdateDeadline::of(&view.resource, &view.files)?;
        if view.summary.kind != DatasetKind::Dataset || !deadline.is_missed(now) {
            return None;
        }
        let Some(file) = leading_file(&view.files) else {
            return Some(Self::Overdue(deadline.expected_at));
        };
        if view.summary.agency != index.own() {
            return Some(Self::Unconfirmed(deadline.expected_at));
        }

        let checked_at = SourceChecks::gather(index, jobs, now).get(view.summary.id, file);
        let deadline = checked_at.map_or(deadline, |at| deadline.renewed(at));
        Some(match checked_at {
            Some(checked_at) if !deadline.is_missed(now) => Self::Confirmed(checked_at),
            _ => Self::Overdue(deadline.expected_at),
        })
    }
}

/// Returns the file whose source can show that a dataset is up to date: the table that changed last. An
/// unchanged code list or manual is no evidence about the table beside it.
pub(crate) fn leading_file(files: &[DataFile]) -> Option<&str> {
    let rank = |file: &&DataFile| {
        file.newest().map(|newest| (!newest.tables.is_empty(), newest.issued_at))
    };
    files.iter().max_by_key(rank).map(|file| &*file.name)
}

/// The times at which jobs and links last found the sources of the agency's files unchanged.
pub(crate) struct SourceChecks<'a> {
    /// By dataset, and by the source's own name for the file.
    times: BTreeMap<(EntityId, String), Timestamp>,
    jobs: Option<&'a Jobs>,
}

impl<'a> SourceChecks<'a> {
    /// Collects the checks, except those that a wrong clock has dated in the future.
    pub(crate) fn gather(index: &Index, jobs: Option<&'a Jobs>, now: Timestamp) -> Self {
        let time = index.clock().bounds(now);
        let of_jobs = jobs.into_iter().flat_map(Jobs::source_checks);
        let all = index.links().source_checks().into_iter().chain(of_jobs);
        Self { times: all.filter(|(_, at)| !time.is_future(*at)).collect(), jobs }
    }

    pub(crate) fn get(&self, dataset: EntityId, file: &str) -> Option<Timestamp> {
        let (first, _) = self.times.range((dataset, String::new())..).next()?;
        if first.0 != dataset {
            return None;
        }
        let name = self.jobs.and_then(|jobs| jobs.source_name(dataset, file));
        self.times.get(&(dataset, name.unwrap_or_else(|| file.to_owned()))).copied()
    }
}
