//! The current state of jobs, for the API and for the list of problems.
//!
//! A job's stored state is that of its last run, so people's later decisions are applied to a copy.

use dela_protocol::api::{Job, JobFile, JobOutcome, JobProgress, JobRun, JobState};
use dela_protocol::dcat::Resource;
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;

use super::entry::JobEntry;
use super::interruption::{delivery_age, editions_of};
use super::source::masked;
use super::target::Target;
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
    /// The day of its folder's last export, if the next should have come.
    pub(crate) missing_since: Option<Timestamp>,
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
        .map(|(name, member)| (member.target(job.dataset, name), member.last_run.as_ref()))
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
    /// Returns an up-to-date copy of a job, and its dataset's files if they were needed for that. After
    /// an error, which [`Self::health`] reports, the copy has the stored state.
    fn current(&self, stored: &JobEntry) -> (JobEntry, Result<Vec<DataFile>, PublishError>) {
        let mut job = stored.clone();
        let awaits_person = job
            .targets()
            .iter()
            .any(|target| target.state.held.is_some() || self.is_removed(target));
        let files = if awaits_person { self.follow_editions(&mut job) } else { Ok(Vec::new()) };
        (job, files)
    }

    /// Returns whether the removal of its only file has stopped a job.
    pub(super) fn is_stopped(&self, stored: &JobEntry) -> bool {
        let is_removed =
            |job: &JobEntry| job.only_target().is_some_and(|target| self.is_removed(&target));
        is_removed(stored) && is_removed(&self.current(stored).0)
    }

    /// Returns a copy of a job with the progress of its run. It reads no disk, so it can be taken
    /// under a lock.
    pub(super) fn snapshot(&self, entry: &JobEntry) -> Snapshot {
        let progress = self.0.running.lock().get(&entry.id).map(RunHandle::progress);
        Snapshot { entry: entry.clone(), progress }
    }

    pub(super) fn view(&self, snapshot: Snapshot) -> Job {
        let (entry, _) = self.current(&snapshot.entry);
        let is_stopped = self.is_stopped(&entry);
        let state = if snapshot.progress.is_some() || entry.requests > 0 {
            JobState::Running
        } else if is_stopped && !entry.is_paused {
            JobState::Removed
        } else if entry.is_scheduled() {
            let has_hold = entry.targets().iter().any(|target| target.state.held.is_some());
            idle_state(entry.runs.first(), has_hold)
        } else {
            JobState::Paused
        };
        let mut job = Job::default();
        job.state = state.as_str().into();
        job.next_at = (entry.is_scheduled() && !is_stopped).then_some(entry.next_at);
        job.progress = snapshot.progress;
        job.last_run = entry.runs.first().cloned();
        if entry.series.is_some() {
            let files = present_files(&entry).into_iter();
            job.files = files.map(|(target, run)| self.file_view(target, run)).collect();
        }
        job.id = entry.id;
        job.title = entry.title;
        job.definition = entry.definition;
        job.definition.from = masked(&job.definition.from);
        job
    }

    fn file_view(&self, target: Target, run: Option<&JobRun>) -> JobFile {
        let is_removed =
            self.is_removed(&target) || run.and_then(Reason::of_run) == Some(Reason::Removed);
        let state = if is_removed {
            JobState::Removed
        } else {
            idle_state(run, target.state.held.is_some())
        };
        let mut file = JobFile::default();
        file.name = target.name;
        file.state = state.as_str().into();
        file.last_run = run.cloned();
        file
    }

    /// Returns when the sources of the jobs' files were last found unchanged.
    pub(crate) fn source_checks(&self) -> Vec<((EntityId, String), Timestamp)> {
        let entries = self.0.entries.lock();
        let targets = entries.values().flat_map(JobEntry::targets);
        targets
            .filter_map(|target| Some(((target.dataset, target.name), target.state.unchanged_at?)))
            .collect()
    }

    /// Examines every job.
    pub(crate) fn health(&self) -> Vec<JobHealth> {
        let entries: Vec<_> = self.0.entries.lock().values().cloned().collect();
        entries.iter().map(|entry| self.job_health(entry)).collect()
    }

    fn job_health(&self, stored: &JobEntry) -> JobHealth {
        let (job, public) = self.current(stored);
        let present = present_files(&job);
        let is_explained_by_file = |run: &JobRun| {
            let mut parts = present.iter().filter_map(|(_, part)| *part);
            parts.any(|part| part.started_at == run.started_at && part.reason == run.reason)
        };
        let failure =
            job.runs.first().filter(|run| !is_explained_by_file(run)).and_then(Fault::of_run);
        let files = present
            .into_iter()
            .map(|(target, run)| self.file_health(target, run, public.as_deref().ok()));
        let missing = self.missing_export(&job);
        JobHealth {
            id: job.id.clone(),
            dataset: job.dataset,
            title: job.title.clone(),
            name: job.definition.label().to_owned(),
            is_paused: job.is_paused,
            fault: if job.is_restored { Some(Fault::new(Reason::Restored)) } else { failure },
            files: files.collect(),
            is_series: job.series.is_some(),
            missing_since: missing.as_ref().ok().copied().flatten(),
            error: public.err().or(missing.err().map(PublishError::from)),
        }
    }

    fn missing_export(&self, job: &JobEntry) -> Result<Option<Timestamp>, IndexError> {
        let missing_since = |interval| job.arrivals.as_ref()?.missing_since(interval);
        if missing_since(job.every()).is_none() {
            return Ok(None);
        }
        match self.0.index.described(&DatasetName::Id(job.dataset)) {
            Ok(dataset) => {
                Ok(stated_interval(&Resource::of(&dataset.description)).and_then(missing_since))
            }
            // The job's runs report that its dataset is gone.
            Err(
                IndexError::NotFound(_) | IndexError::Withdrawn { .. } | IndexError::Hidden { .. },
            ) => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn file_health(
        &self,
        target: Target,
        run: Option<&JobRun>,
        public: Option<&[DataFile]>,
    ) -> FileHealth {
        let was_held = target.state.held.is_some();
        let is_waiting =
            was_held && self.0.publisher.review().has_held_edition(&target.dataset, &target.name);
        // Any other edition was uploaded by a person.
        let is_outdated = |files: &[DataFile]| {
            editions_of(files, &target.name).is_empty() || delivery_age(&target, files) == Some(0)
        };
        let is_discarded = was_held && !is_waiting && public.is_some_and(is_outdated);
        let fault = match run.and_then(JobRun::known_outcome) {
            _ if self.is_removed(&target) => Some(Fault::new(Reason::Removed)),
            Some(JobOutcome::Held) if is_discarded => Some(Fault::new(Reason::Discarded)),
            _ => run.and_then(Fault::of_run),
        };
        FileHealth { name: target.name, is_withheld: is_waiting || is_discarded, fault }
    }
}
