//! A job that publishes every matching file in a folder, each under its own name.
//!
//! Invariants:
//! - Each file follows the rules for the file of any other job, and its failure stops no other.
//! - A file that leaves the folder stays published.
//! - No file is added while the first waits for review, because it would have nothing to be compared with.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use dela_dataset::{Interruption, JobFile};
use dela_protocol::api::{JobOutcome, JobRun};
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use dela_protocol::limits::DATASET_FILES_MAX;
use serde::{Deserialize, Serialize};

use super::deliver::Attempt;
use super::entry::JobEntry;
use super::fetch::cancelled;
use super::folder::Listing;
use super::run::end_run;
use super::source::check_file_name;
use super::target::{DatasetFiles, SourceState, Target};
use super::{JobError, Jobs, Reason, RunHandle};
use crate::publish::PublishError;

/// The most matching files. Each is part of the job's stored state, and a dataset has room for fewer.
const MATCHES_MAX: usize = 1_000;

/// How many files the message of a run names. The job's list of files has all.
const FILES_LOGGED: usize = 3;

/// How long a run goes on with one reading of its dataset while it changes nothing. People may change the
/// dataset during a long run, but reading it for each of hundreds of files would take quadratic time.
const INVENTORY_AGE_MAX: Duration = Duration::from_secs(1);

/// The stored state of the files.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Series {
    pub(super) members: BTreeMap<String, Member>,
}

/// A file in a series.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Member {
    pub(super) state: SourceState,
    /// Whether it was in the folder at the last run.
    pub(super) is_present: bool,
    /// Its part of that run, or `None` if it waits for the review of the first file.
    pub(super) last_run: Option<JobRun>,
}

impl Member {
    pub(super) fn target(&self, job: &str, dataset: EntityId, name: &str) -> Target {
        Target {
            job: job.to_owned(),
            dataset,
            name: name.to_owned(),
            source: self.state.clone(),
            changed_at: None,
        }
    }
}

impl Series {
    pub(super) fn targets(&self, job: &str, dataset: EntityId) -> impl Iterator<Item = Target> {
        self.members.iter().map(move |(name, member)| member.target(job, dataset, name))
    }

    pub(super) fn has_waiting_files(&self) -> bool {
        self.members.values().any(|member| member.is_present && member.last_run.is_none())
    }
}

/// The files of a dataset at one moment of a folder job's run.
struct Inventory {
    job: String,
    files: DatasetFiles,
    signed: Vec<DataFile>,
    read_at: Instant,
}

impl Inventory {
    /// Returns the names of the files that the job has published.
    fn delivered(&self) -> impl Iterator<Item = &str> {
        let is_delivered =
            |feed: &dela_dataset::JobFeed| feed.job == self.job && feed.delivered.is_some();
        let files = self.files.state.files.iter();
        files
            .filter(move |file| file.job.as_ref().is_some_and(is_delivered))
            .map(|file| file.name.as_str())
    }

    /// Returns the held files of a series, other than `own`.
    fn other_holds(&self, series: &Series, own: &JobFile) -> Vec<&dela_dataset::File> {
        let is_member = |file: &&dela_dataset::File| {
            series.members.contains_key(&file.name)
                || file.job.as_ref().is_some_and(|feed| feed.job == self.job)
        };
        let held = self.files.state.holds().map(|(file, _)| file);
        held.filter(|file| file.name != own.name).filter(is_member).collect()
    }

    /// Returns the published file that a new one must resemble: the last that the job has added, or
    /// else the last that matches its pattern. A table comes before a document.
    ///
    /// A new edition of an old month does not count, since that may lack the rules of later months.
    fn predecessor(&self, listing: &Listing) -> Option<&str> {
        let delivered: BTreeSet<&str> = self.delivered().collect();
        let is_delivered = |file: &DataFile| delivered.contains(&*file.name);
        let has_table =
            |file: &DataFile| file.newest().is_some_and(|newest| !newest.tables.is_empty());
        let siblings =
            self.signed.iter().filter(|file| is_delivered(file) || listing.matches(&file.name));
        // A dataset lists its files in the order of their addition, and the last maximum wins.
        siblings.max_by_key(|file| (has_table(file), is_delivered(file))).map(|file| &*file.name)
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
        let mut inventory = self.inventory(job).await?;
        let series = job.series.get_or_insert_default();
        follow_listing(series, &job.id, &inventory.files, listing)?;

        // The files that a person has seen come first, and then the oldest.
        let mut names: Vec<&str> = listing.files.iter().map(|file| &*file.name).collect();
        names.sort_by_cached_key(|name| {
            let file = inventory.files.file(&job.id, name);
            (file.editions.is_empty(), !file.has_hold)
        });

        let mut file_runs = Vec::new();
        for name in names {
            if handle.stop.is_cancelled() {
                return Err(cancelled());
            }
            let file_run =
                Box::pin(self.deliver_member(job, name, (listing, &inventory), run, handle))
                    .await?;
            let outcome = file_run.as_ref().and_then(JobRun::known_outcome);
            let is_unchanged = outcome.is_none_or(|outcome| outcome == JobOutcome::Unchanged);
            let had_hold = inventory.files.file(&job.id, name).has_hold;
            if !is_unchanged || had_hold || inventory.read_at.elapsed() > INVENTORY_AGE_MAX {
                inventory = self.inventory(job).await?;
            }

            let member =
                job.series.get_or_insert_default().members.entry(name.to_owned()).or_default();
            member.last_run.clone_from(&file_run);
            file_runs.extend(file_run.map(|file_run| (name, file_run)));
        }
        summarise_run(&file_runs, job.series.as_ref().is_some_and(Series::has_waiting_files), run)
    }

    async fn inventory(&self, job: &JobEntry) -> Result<Inventory, JobError> {
        let files = self.read_files(job.dataset).await?;
        let signed = self.signed_files(job.dataset).await?;
        Ok(Inventory { job: job.id.clone(), files, signed, read_at: Instant::now() })
    }

    /// Delivers one file, and returns its part of the run. That is `None` if the file must wait.
    async fn deliver_member(
        &self,
        job: &mut JobEntry,
        name: &str,
        (listing, inventory): (&Listing, &Inventory),
        run: &JobRun,
        handle: &RunHandle,
    ) -> Result<Option<JobRun>, JobError> {
        let Some(series) = &job.series else { return Ok(None) };
        let mut target = series.members[name].target(&job.id, job.dataset, name);

        let file = inventory.files.file_of(&target);
        let is_new = file.editions.is_empty();
        let is_delivered = file.feed.delivered.is_some();
        let predecessor = if is_new { inventory.predecessor(listing) } else { None };
        let has_delivered = inventory.delivered().next().is_some();

        // A new file waits while another is held for review, unless the series is already under
        // way.
        let has_begun = predecessor.is_some() && has_delivered;
        let is_other_held = !file.has_hold && !inventory.other_holds(series, &file).is_empty();
        let is_first_delivery = is_new && !is_delivered;
        if is_first_delivery && is_other_held && !has_begun {
            return Ok(None);
        }

        let DatasetFiles { state, removals } = &inventory.files;
        let was_uploaded_by_hand = !is_new && !is_delivered;
        let is_all_removed = is_new && predecessor.is_none() && has_delivered;
        let names: Vec<&String> = series.members.keys().collect();
        let interruption = if state.is_folder_interrupted(&job.id, &names, removals) {
            Some(Interruption::PersonalData)
        } else {
            (was_uploaded_by_hand || is_all_removed).then_some(Interruption::Change)
        };
        let attempt = Attempt {
            definition: &job.definition,
            handle,
            file: &file,
            state,
            is_requested: job.requests > 0,
            predecessor,
            interruption,
        };

        let mut file_run = JobRun::default();
        file_run.started_at = run.started_at;
        let result = match self.require_admissible(job, &target, &file, inventory) {
            Ok(()) => self.deliver_file(&mut target, attempt, &mut file_run).await,
            Err(error) => Err(error),
        };
        end_run(&mut file_run, &result);
        job.store(target);
        Ok(Some(file_run))
    }

    /// Checks that a job can publish one of its folder's files.
    fn require_admissible(
        &self,
        job: &JobEntry,
        target: &Target,
        file: &JobFile,
        inventory: &Inventory,
    ) -> Result<(), JobError> {
        check_file_name(&target.name)?;
        // The job is its own rival if a person has given this name to another of its files.
        self.refuse_rival(|other| {
            let is_other_source = other.id != job.id || !file.is_known;
            let up_to_date = if other.id == job.id { job } else { other };
            other.dataset == job.dataset
                && is_other_source
                && up_to_date.publishes(&inventory.files, &file.name)
        })?;

        // The held files need room too.
        let held = job.series.iter().flat_map(|series| inventory.other_holds(series, file));
        let reserved_count = held.filter(|held| !held.is_public()).count();
        let is_added = file.editions.is_empty() && file.feed.delivered.is_none();
        if is_added && inventory.signed.len() + reserved_count >= DATASET_FILES_MAX {
            return Err(PublishError::TooManyFiles.into());
        }
        Ok(())
    }
}

/// Adds the folder's new files to a series, and forgets those that have left without a trace.
fn follow_listing(
    series: &mut Series,
    job: &str,
    files: &DatasetFiles,
    listing: &Listing,
) -> Result<(), JobError> {
    if listing.files.len() > MATCHES_MAX {
        return Err(Reason::Full.because(format!("more than {MATCHES_MAX} files match")));
    }

    for member in series.members.values_mut() {
        member.is_present = false;
    }
    for file in &listing.files {
        series.members.entry(file.name.clone()).or_default().is_present = true;
    }

    series.members.retain(|name, member| {
        let has_trace = |file: JobFile| file.feed.delivered.is_some() || file.has_hold;
        member.is_present || has_trace(files.file(job, name))
    });
    if series.members.is_empty() {
        return Err(listing.no_match());
    }
    Ok(())
}

/// Describes a run by the files with its most serious outcome. A removed file does not fail it.
fn summarise_run(
    file_runs: &[(&str, JobRun)],
    has_waiting_files: bool,
    run: &mut JobRun,
) -> Result<JobOutcome, JobError> {
    let with_outcome = |outcome: JobOutcome| {
        file_runs.iter().filter(move |(_, file_run)| {
            file_run.known_outcome() == Some(outcome)
                && Reason::of_run(file_run) != Some(Reason::Removed)
        })
    };
    let describe = |outcome: JobOutcome| {
        let named =
            with_outcome(outcome).take(FILES_LOGGED).map(|(name, file_run)| {
                match &file_run.message {
                    Some(message) => format!("{name}: {message}"),
                    None => (*name).to_owned(),
                }
            });
        let mut texts: Vec<_> = named.collect();
        let omitted_count = with_outcome(outcome).count().saturating_sub(FILES_LOGGED);
        if omitted_count > 0 {
            texts.push(format!("and {omitted_count} more"));
        }
        texts.join(if outcome == JobOutcome::Published { ", " } else { "; " })
    };

    let rows = with_outcome(JobOutcome::Published).filter_map(|(_, file_run)| file_run.rows);
    run.rows = rows.reduce(u64::saturating_add);
    // A temporary failure decides, so that the run is retried soon.
    let reasons =
        with_outcome(JobOutcome::Failed).filter_map(|(_, file_run)| Reason::of_run(file_run));
    if let Some(reason) = reasons.max_by_key(|reason| reason.is_transient()) {
        return Err(reason.because(describe(JobOutcome::Failed)));
    }

    for outcome in [JobOutcome::Held, JobOutcome::Published] {
        if let Some((_, first)) = with_outcome(outcome).next() {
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
