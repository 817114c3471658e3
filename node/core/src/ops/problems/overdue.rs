//! Datasets that have not been updated as often as their descriptions state.
//!
//! Invariant: a dataset is overdue only if both its frequency and its last change are known.

use std::sync::Arc;

use dela_catalogue::vocabulary;
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::id::{Digest, EntityId};

use dela_protocol::time::Timestamp;

use super::{Problem, day, quoted};
use crate::jobs::Jobs;
use crate::ops::freshness::{SourceChecks, leading_file};
use crate::ops::health::Localiser;
pub use crate::query::deadline::UpdateDeadline;
use crate::query::{Index, IndexError, VersionedCache};

pub(crate) const KIND: &str = "overdue";

#[derive(Debug)]
struct ScheduledDataset {
    id: EntityId,
    title: Vec<Text>,
    deadline: UpdateDeadline,
    /// The time of its newest edition, or zero.
    edition_at: Timestamp,
    leading_file: Option<String>,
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

/// Returns the agency's datasets that state an update frequency, with their deadlines.
fn read_deadlines(index: &Index) -> Result<Vec<ScheduledDataset>, IndexError> {
    let mut datasets = Vec::new();
    for record in index.own_datasets()? {
        let record = record?;
        let Ok(Some(description)) = record.description() else { continue };
        let resource = Resource::of(&description);
        if vocabulary::frequencies_of(&resource).is_empty() {
            continue;
        }
        let id = record.entity();
        let files = index.recorded_files(&id)?;
        if let Some(deadline) = UpdateDeadline::of(&resource, &files) {
            let times = files.iter().filter_map(|file| Some(file.newest()?.issued_at));
            let edition_at = times.max().unwrap_or_default();
            datasets.push(ScheduledDataset {
                id,
                title: resource.title,
                deadline,
                edition_at,
                leading_file: leading_file(&files).map(str::to_owned),
            });
        }
    }
    Ok(datasets)
}

/// Returns the agency's overdue datasets, and those whose deadline a wrong clock has moved.
///
/// # Errors
///
/// Fails if the agency's catalogue is incomplete or cannot be read.
pub(crate) fn find(
    index: &Index,
    jobs: Option<&Jobs>,
    cache: &DeadlineCache,
    now: Timestamp,
    say: Localiser,
) -> Result<Vec<Problem>, IndexError> {
    index.ensure_recovered()?;
    let datasets = cache.get(index)?;
    let time = index.clock().bounds(now);
    let checks = SourceChecks::gather(index, jobs, now);

    let mut problems = Vec::new();
    for dataset in datasets.iter().filter(|dataset| !index.hidden().hides(&dataset.id)) {
        if time.is_future(dataset.edition_at) {
            problems.push(misdated_problem(dataset, say));
            continue;
        }

        let checked_at =
            dataset.leading_file.as_ref().and_then(|file| checks.get(dataset.id, file));
        let deadline = checked_at.map_or(dataset.deadline, |at| dataset.deadline.renewed(at));
        if deadline.is_missed(now) {
            problems.push(overdue_problem(dataset, deadline, say));
        }
    }
    Ok(problems)
}

fn title_of(dataset: &ScheduledDataset, say: Localiser) -> String {
    let title = Text::in_languages(&dataset.title, &say.0.preferred());
    title.map_or_else(|| dataset.id.short(), quoted)
}

fn misdated_problem(dataset: &ScheduledDataset, say: Localiser) -> Problem {
    let title = title_of(dataset, say);
    let date = day(dataset.edition_at);
    let cause = say.of(
        format!("En fil i ”{title}” är daterad i framtiden ({date}), så en försening märks inte."),
        format!("A file in \"{title}\" is dated in the future ({date}), so a late update goes unnoticed."),
    );
    let remedy = say.of(
        "Kontrollera klockan och publicera en ny utgåva, under ett annat namn om datumet står kvar.",
        "Check the clock, and publish a new edition. If the date stays, give it another name.",
    );
    Problem::new(KIND, &dataset.id.to_string(), cause, remedy).about(dataset.id)
}

fn overdue_problem(
    dataset: &ScheduledDataset,
    deadline: UpdateDeadline,
    say: Localiser,
) -> Problem {
    let title = title_of(dataset, say);
    let expected = day(deadline.expected_at);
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
    problem.since(deadline.overdue_at).about(dataset.id)
}
