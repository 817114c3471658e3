//! A job that publishes every matching file in a folder, each under its own name.
//!
//! Invariants:
//! - Each file follows the rules for the file of any other job, and its failure stops no other.
//! - A file that leaves the folder stays published.
//! - No file is added while the first waits for review, because it would have nothing to be compared with.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::api::{JobOutcome, JobRun};
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use dela_protocol::limits::FILES_PER_DATASET_MAX;
use dela_protocol::removal::name_hash;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::deliver::Attempt;
use super::entry::JobEntry;
use super::fetch::cancelled;
use super::folder::Listing;
use super::interruption::{Interruption, editions_of};
use super::run::end_run;
use super::source::check_file_name;
use super::target::{Target, TargetState};
use super::{JobError, Jobs, Reason, RunHandle};
use crate::publish::PublishError;
use crate::tasks::blocking;

/// The most matching files. Each is part of the job's stored state, and a dataset has room for far fewer.
const MATCHES_MAX: usize = 1_000;

/// How many files the message of a run names. The job's list of files has all.
const FILES_LOGGED: usize = 3;

/// The stored state of the files.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Series {
    pub(super) members: BTreeMap<String, Member>,
    /// Why every new edition waits for a person, until one of them is accepted.
    pub(super) interruption: Option<Interruption>,
    /// The last removal for personal data that has caused an interruption.
    pub(super) known_removal: Option<Timestamp>,
}

/// A file in a series.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Member {
    pub(super) state: TargetState,
    /// Whether it was in the folder at the last run.
    pub(super) is_present: bool,
    /// Its part of that run, or `None` if it waits for the review of the first file.
    pub(super) last_run: Option<JobRun>,
}

impl Member {
    pub(super) fn target(&self, dataset: EntityId, name: &str) -> Target {
        Target { dataset, name: name.to_owned(), state: self.state.clone() }
    }

    pub(super) const fn was_submitted(&self) -> bool {
        self.state.delivered.is_some() || self.state.held.is_some()
    }
}

impl Series {
    pub(super) fn targets(&self, dataset: EntityId) -> impl Iterator<Item = Target> {
        self.members.iter().map(move |(name, member)| member.target(dataset, name))
    }

    pub(super) fn owns(&self, name: &str) -> bool {
        self.members.get(name).is_some_and(|member| member.is_present && member.was_submitted())
    }

    pub(super) fn has_waiting_files(&self) -> bool {
        self.members.values().any(|member| member.is_present && member.last_run.is_none())
    }

    fn has_delivered(&self) -> bool {
        self.members.values().any(|member| member.state.delivered.is_some())
    }

    /// Returns the published file that a new one must resemble: the last that the job has added, or
    /// else the last that matches its pattern. A table comes before a document.
    ///
    /// A new edition of an old month does not count, since that may lack the rules of later months.
    fn predecessor<'a>(&self, files: &'a [DataFile], listing: &Listing) -> Option<&'a str> {
        let is_delivered = |file: &DataFile| {
            self.members.get(&file.name).is_some_and(|member| member.state.delivered.is_some())
        };
        let has_table =
            |file: &DataFile| file.newest().is_some_and(|newest| !newest.tables.is_empty());
        let siblings =
            files.iter().filter(|file| is_delivered(file) || listing.matches(&file.name));
        // A dataset lists its files in the order of their addition, and the last maximum wins.
        siblings.max_by_key(|file| (has_table(file), is_delivered(file))).map(|file| &*file.name)
    }
}

/// The files of a dataset at one moment of a run.
struct Inventory {
    public: Vec<DataFile>,
    /// The members of the series that have a held edition.
    held: BTreeSet<String>,
}

impl Inventory {
    fn is_new(&self, name: &str) -> bool {
        editions_of(&self.public, name).is_empty()
    }

    /// Returns whether the dataset has room for a file, also if the held ones are accepted.
    fn has_room_for(&self, name: &str) -> bool {
        let reserved = self.held.iter().filter(|held| *held != name && self.is_new(held)).count();
        !self.is_new(name) || self.public.len() + reserved < FILES_PER_DATASET_MAX
    }
}

impl Jobs {
    /// Delivers each file in a folder's listing.
    pub(super) async fn deliver_series(
        &self,
        job: &mut JobEntry,
        listing: &Listing,
        run: &mut JobRun,
        handle: &RunHandle,
    ) -> Result<JobOutcome, JobError> {
        let series = job.series.get_or_insert_default();
        let mut inventory = self.follow_listing(series, job.dataset, listing).await?;
        let mut names: Vec<&str> = listing.files.iter().map(|file| &*file.name).collect();
        // The files that a person has seen come first, and then the oldest.
        names.sort_by_key(|name| (inventory.is_new(name), !inventory.held.contains(*name)));
        let mut parts = Vec::new();
        for name in names {
            if handle.stop.is_cancelled() {
                return Err(cancelled());
            }
            // People may change the dataset during a long run.
            inventory.public = self.take_inventory(job.dataset, Vec::new()).await?.public;
            self.follow_personal_data(series, job.dataset);
            let is_new = inventory.is_new(name);
            let predecessor = series.predecessor(&inventory.public, listing);
            let has_begun = predecessor.is_some() && series.has_delivered();
            let is_all_removed = predecessor.is_none() && series.has_delivered();
            let member = series.members.entry(name.to_owned()).or_default();
            let is_unseen = is_new && member.state.delivered.is_none();
            let is_other_held = !inventory.held.is_empty() && !inventory.held.contains(name);
            if is_unseen && is_other_held && !has_begun {
                member.last_run = None;
                continue;
            }
            let is_by_hand = !is_new && member.state.delivered.is_none();
            let overruled = (is_by_hand || is_all_removed).then_some(Interruption::Change);
            let attempt = Attempt {
                definition: &job.definition,
                handle,
                files: &inventory.public,
                is_requested: job.requests > 0,
                predecessor: predecessor.filter(|_| is_new),
                interruption: series.interruption.max(overruled),
            };
            let mut target = member.target(job.dataset, name);
            let mut part = JobRun::default();
            part.started_at = run.started_at;
            let result = match self.admit(&job.id, &target, &inventory) {
                Ok(()) => self.deliver_file(&mut target, attempt, &mut part).await,
                Err(error) => Err(error),
            };
            end_run(&mut part, &result);
            if let Ok(JobOutcome::Held) = result {
                inventory.held.insert(name.to_owned());
            } else if result.is_ok() {
                inventory.held.remove(name);
            }
            member.state = target.state;
            member.last_run = Some(part.clone());
            parts.push((name, part));
        }
        summarise(&parts, series.has_waiting_files(), run)
    }

    /// Adds the folder's new files to a series, and forgets those that have left without a trace.
    async fn follow_listing(
        &self,
        series: &mut Series,
        dataset: EntityId,
        listing: &Listing,
    ) -> Result<Inventory, JobError> {
        if listing.files.len() > MATCHES_MAX {
            return Err(Reason::Full.because(format!("more than {MATCHES_MAX} files match")));
        }
        series.members.values_mut().for_each(|member| member.is_present = false);
        for file in &listing.files {
            let member = series.members.entry(file.name.clone()).or_insert_with(|| {
                let mut target = Member::default().target(dataset, &file.name);
                self.acknowledge_removals(&mut target);
                Member { state: target.state, ..Member::default() }
            });
            member.is_present = true;
        }
        self.follow_personal_data(series, dataset);
        let inventory =
            self.take_inventory(dataset, series.members.keys().cloned().collect()).await?;
        series.members.retain(|name, member| {
            member.is_present || member.state.delivered.is_some() || inventory.held.contains(name)
        });
        if series.members.is_empty() {
            return Err(listing.no_match());
        }
        Ok(inventory)
    }

    /// Interrupts a series if one of its files had personal data, since the next is likely to as well.
    fn follow_personal_data(&self, series: &mut Series, dataset: EntityId) {
        for removal in self.removals(dataset) {
            if removal.is_personal_data
                && Some(removal.removed_at) > series.known_removal
                && series.members.keys().any(|name| name_hash(name) == removal.name)
            {
                series.known_removal = Some(removal.removed_at);
                series.interruption = Some(Interruption::PersonalData);
            }
        }
    }

    /// Reads a dataset's files, and which of `names` are held.
    async fn take_inventory(
        &self,
        dataset: EntityId,
        names: Vec<String>,
    ) -> Result<Inventory, JobError> {
        let jobs = self.clone();
        blocking(move || {
            let is_held =
                |name: &String| jobs.0.publisher.review().has_held_edition(&dataset, name);
            let held = names.into_iter().filter(is_held).collect();
            Ok(Inventory { public: jobs.public_files(dataset)?, held })
        })
        .await
    }

    /// Checks that the job `id` can publish a file under its name.
    fn admit(&self, id: &str, target: &Target, inventory: &Inventory) -> Result<(), JobError> {
        check_file_name(&target.name)?;
        self.refuse_rival(|other| other.id != id && other.publishes(target.dataset, &target.name))?;
        if target.state.delivered.is_none() && !inventory.has_room_for(&target.name) {
            return Err(PublishError::TooManyFiles.into());
        }
        Ok(())
    }
}

/// Describes a run by the files with its most serious outcome. A removed file does not fail it.
fn summarise(
    parts: &[(&str, JobRun)],
    has_waiting_files: bool,
    run: &mut JobRun,
) -> Result<JobOutcome, JobError> {
    let having = |outcome: JobOutcome| {
        parts.iter().filter(move |(_, part)| {
            part.known_outcome() == Some(outcome) && Reason::of_run(part) != Some(Reason::Removed)
        })
    };
    let describe = |outcome: JobOutcome| {
        let named = having(outcome).take(FILES_LOGGED).map(|(name, part)| match &part.message {
            Some(message) => format!("{name}: {message}"),
            None => (*name).to_owned(),
        });
        let rest = having(outcome).count().saturating_sub(FILES_LOGGED);
        let texts: Vec<_> = named.chain((rest > 0).then(|| format!("and {rest} more"))).collect();
        texts.join(if outcome == JobOutcome::Published { ", " } else { "; " })
    };
    let rows = having(JobOutcome::Published).filter_map(|(_, part)| part.rows);
    run.rows = rows.reduce(u64::saturating_add);
    // A temporary failure decides, so that the run is retried soon.
    let reasons = having(JobOutcome::Failed).filter_map(|(_, part)| Reason::of_run(part));
    if let Some(reason) = reasons.max_by_key(|reason| reason.is_transient()) {
        return Err(reason.because(describe(JobOutcome::Failed)));
    }
    for outcome in [JobOutcome::Held, JobOutcome::Published] {
        if let Some((_, first)) = having(outcome).next() {
            run.message = Some(describe(outcome));
            run.hint.clone_from(&first.hint);
            return Ok(outcome);
        }
    }
    if has_waiting_files {
        run.message = Some("The files wait for the review of the job's first file.".to_owned());
        return Ok(JobOutcome::Held);
    }
    Ok(JobOutcome::Unchanged)
}
