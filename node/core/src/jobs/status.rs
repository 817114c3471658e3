//! The current state of jobs, for the API and for the list of problems.

use std::time::Duration;

use dela_protocol::api::{Job, JobFile, JobOutcome, JobProgress, JobRun, JobState};
use dela_protocol::dcat::Resource;
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;

use super::entry::JobEntry;
use super::rhythm::{Expectation, Standstill};
use super::source::{is_folder, masked};
use super::target::{DatasetFiles, Target};
use super::{Jobs, Reason, RunHandle};
use crate::publish::PublishError;
use crate::query::deadline::stated_interval;
use crate::query::{DatasetName, IndexError};

/// A job as it is stored, and the progress of its run.
pub(super) struct Snapshot {
    entry: JobEntry,
    progress: Option<JobProgress>,
}

/// The reasons that a job needs a person.
pub(crate) struct JobHealth {
    pub(crate) id: String,
    pub(crate) dataset: EntityId,
    pub(crate) title: String,
    /// The name of its file, or the pattern of its files.
    pub(crate) name: String,
    pub(crate) is_paused: bool,
    /// A fault of the job as a whole.
    pub(crate) fault: Option<Fault>,
    pub(crate) files: Vec<FileHealth>,
    pub(crate) is_series: bool,
    /// Present if its source should have delivered by now.
    pub(crate) standstill: Option<Standstill>,
    /// Why it could not be examined in full, if so.
    pub(crate) error: Option<PublishError>,
}

pub(crate) struct FileHealth {
    pub(crate) name: String,
    /// Whether its last edition was held and nothing has been published since, even if it was discarded.
    pub(crate) is_withheld: bool,
    pub(crate) fault: Option<Fault>,
}

pub(crate) struct Fault {
    pub(crate) reason: Reason,
    pub(crate) detail: Option<String>,
}

impl Fault {
    const fn new(reason: Reason) -> Self {
        Self { reason, detail: None }
    }

    fn of_run(run: &JobRun) -> Option<Self> {
        Some(Self { reason: Reason::of_run(run)?, detail: run.message.clone() })
    }
}

/// Returns the files that a job's source has, each with its last run.
fn present_files(job: &JobEntry) -> Vec<(Target, Option<&JobRun>)> {
    let members = job.series.iter().flat_map(|series| &series.members);
    members
        .filter(|(_, member)| member.is_present)
        .map(|(name, member)| (member.target(&job.id, job.dataset, name), member.last_run.as_ref()))
        .chain(job.only_target().map(|target| (target, job.runs.first())))
        .collect()
}

/// Returns the state after a run. A hold that a person has accepted counts as published.
fn idle_state(run: Option<&JobRun>, has_hold: bool) -> JobState {
    match run.and_then(JobRun::known_outcome) {
        Some(JobOutcome::Held) if !has_hold => JobState::Idle(JobOutcome::Published),
        outcome => outcome.map_or(JobState::New, JobState::Idle),
    }
}

impl Jobs {
    /// Returns whether the removal of its only file has stopped a job. Reads the disk.
    pub(super) fn is_stopped(&self, job: &JobEntry) -> bool {
        let is_stopped =
            |target: Target| self.known_files(job.dataset).file_of(&target).feed.is_stopped;
        job.only_target().is_some_and(is_stopped)
    }

    /// Returns a copy of a job with the progress of its run. It reads no disk, so it can be taken
    /// under a lock.
    pub(super) fn snapshot(&self, entry: &JobEntry) -> Snapshot {
        let progress = self.0.running.lock().get(&entry.id).map(RunHandle::progress);
        Snapshot { entry: entry.clone(), progress }
    }

    /// Describes a job to a client, whose searches must then find its editions.
    pub(super) fn view(&self, snapshot: Snapshot) -> Job {
        self.0.index.acknowledge_background_writes();
        let entry = snapshot.entry;
        let files = self.known_files(entry.dataset);
        let only_file = entry.only_target().map(|target| files.file_of(&target));
        let is_stopped = only_file.as_ref().is_some_and(|file| file.feed.is_stopped);

        let state = if snapshot.progress.is_some() || entry.requests > 0 {
            JobState::Running
        } else if is_stopped && !entry.is_paused {
            JobState::Removed
        } else if entry.is_scheduled() {
            let has_hold =
                entry.targets().iter().any(|target| files.file_of(target).feed.withheld.is_some());
            idle_state(entry.runs.first(), has_hold)
        } else {
            JobState::Paused
        };

        let mut job = Job::default();
        job.state = state.as_str().into();
        job.next_at = (entry.is_scheduled() && !is_stopped).then_some(entry.next_at);
        job.progress = snapshot.progress;
        job.changed_at =
            entry.rhythm.changed_at().or_else(|| files.edition_times(&entry.id).into_iter().max());
        job.last_run = entry.runs.first().cloned();
        if entry.series.is_some() {
            let present = present_files(&entry).into_iter();
            job.files = present.map(|(target, run)| file_view(target, &files, run)).collect();
        }

        job.id = entry.id;
        job.title = entry.title;
        job.definition = entry.definition;
        job.published_as =
            only_file.map(|file| file.name).filter(|name| *name != job.definition.file);
        job.definition.from = masked(&job.definition.from);
        job
    }

    /// Returns when the sources of the jobs' files were last found unchanged.
    pub(crate) fn source_checks(&self) -> Vec<((EntityId, String), Timestamp)> {
        let entries = self.0.entries.lock();
        let targets = entries.values().flat_map(JobEntry::targets);
        targets
            .filter_map(|target| Some(((target.dataset, target.name), target.source.unchanged_at?)))
            .collect()
    }

    /// Returns the name that a file's link or job has for it. Reads the disk.
    pub(crate) fn source_name(&self, dataset: EntityId, name: &str) -> Option<String> {
        let state = self.0.publisher.own_files().stored_state(dataset);
        let file = state.file(name)?;
        let of_job = file.job.as_ref().map(|feed| &feed.name).filter(|name| !name.is_empty());
        file.link.as_ref().map(|link| &link.name).or(of_job).cloned()
    }

    /// Examines every job.
    pub(crate) fn health(&self) -> Vec<JobHealth> {
        let entries: Vec<_> = self.0.entries.lock().values().cloned().collect();
        entries.iter().map(|entry| self.job_health(entry, &entries)).collect()
    }

    fn job_health(&self, job: &JobEntry, all_jobs: &[JobEntry]) -> JobHealth {
        let error = self.files(job.dataset).err();
        let dataset_files = self.known_files(job.dataset);
        let mut present = present_files(job);
        let is_explained_by_file = |run: &JobRun| {
            let mut parts = present.iter().filter_map(|(_, part)| *part);
            parts.any(|part| part.started_at == run.started_at && part.reason == run.reason)
        };
        let mut failure =
            job.runs.first().filter(|run| !is_explained_by_file(run)).and_then(Fault::of_run);

        // The first export of a new year comes weeks after its job was added.
        let awaits_new_year = job.rhythm.awaits_first_export()
            && all_jobs.iter().any(|earlier| job.succeeds(earlier));
        if awaits_new_year {
            failure.take_if(|fault| fault.reason == Reason::Folder);
            present.retain(|(_, run)| run.and_then(Reason::of_run) != Some(Reason::Folder));
        }

        let files =
            present.into_iter().map(|(target, run)| file_health(&target, &dataset_files, run));
        let (standstill, standstill_error) = match self.standstill(job, all_jobs) {
            Ok(standstill) => (standstill, None),
            Err(error) => (None, Some(PublishError::from(error))),
        };
        JobHealth {
            id: job.id.clone(),
            dataset: job.dataset,
            title: job.title.clone(),
            name: job.definition.label().to_owned(),
            is_paused: job.is_paused,
            fault: if job.is_restored { Some(Fault::new(Reason::Restored)) } else { failure },
            files: files.collect(),
            is_series: job.series.is_some(),
            standstill,
            error: error.or(standstill_error),
        }
    }

    /// Finds that a job's source has stopped. Of the jobs for successive years, the last answers for all.
    fn standstill(
        &self,
        job: &JobEntry,
        all_jobs: &[JobEntry],
    ) -> Result<Option<Standstill>, IndexError> {
        let is_pattern =
            is_folder(&job.definition) && job.definition.from.contains(['*', '?', '[']);
        let mut rhythm = job.rhythm.clone();
        if job.rhythm.is_young()
            && let Some(earlier) = all_jobs.iter().find(|earlier| job.succeeds(earlier))
        {
            rhythm.continue_from(&earlier.rhythm);
        }

        let expecting = |stated| Expectation { every: job.every(), stated, is_pattern };
        // No stated frequency is shorter than a day.
        let may_be_late = rhythm.standstill(expecting(Duration::from_secs(24 * 60 * 60))).is_some();
        let has_successor = || all_jobs.iter().any(|later| !later.is_paused && later.succeeds(job));
        if !may_be_late || has_successor() {
            return Ok(None);
        }

        match self.0.index.described(&DatasetName::Id(job.dataset)) {
            Ok(dataset) => {
                let stated = stated_interval(&Resource::of(&dataset.description));
                Ok(stated.and_then(|stated| rhythm.standstill(expecting(stated))))
            }
            // The job's runs report that its dataset is gone.
            Err(
                IndexError::NotFound(_) | IndexError::Withdrawn { .. } | IndexError::Hidden { .. },
            ) => Ok(None),
            Err(error) => Err(error),
        }
    }
}

fn file_view(target: Target, files: &DatasetFiles, run: Option<&JobRun>) -> JobFile {
    let feed = files.file_of(&target).feed;
    let state = if feed.is_stopped || run.and_then(Reason::of_run) == Some(Reason::Removed) {
        JobState::Removed
    } else {
        idle_state(run, feed.withheld.is_some())
    };

    let mut file = JobFile::default();
    file.name = target.name;
    file.state = state.as_str().into();
    file.last_run = run.cloned();
    file
}

fn file_health(target: &Target, files: &DatasetFiles, run: Option<&JobRun>) -> FileHealth {
    let file = files.file_of(target);
    let was_held = file.feed.withheld.is_some();
    let is_waiting = was_held && file.has_hold;
    // Any other edition was uploaded by a person.
    let is_outdated = file
        .newest()
        .is_none_or(|newest| file.feed.delivered.is_some_and(|last| last.edition == newest));
    let is_discarded = was_held && !is_waiting && is_outdated;

    let fault = match run.and_then(JobRun::known_outcome) {
        _ if file.feed.is_stopped => Some(Fault::new(Reason::Removed)),
        Some(JobOutcome::Held) if is_discarded => Some(Fault::new(Reason::Discarded)),
        _ => run.and_then(Fault::of_run),
    };
    FileHealth { name: file.name, is_withheld: is_waiting || is_discarded, fault }
}
