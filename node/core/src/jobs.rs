//! Jobs: each fetches a file, or a folder's files, on a schedule, and submits them as editions.
//!
//! `source` parses where a job fetches from, `settings` has the operator's definitions, and `run`
//! starts the jobs that are due. `deliver` gets the bytes from `fetch`, and submits them if `decision`
//! finds a change. `entry` has a job's stored state, its schedule and its retries. `target` has its memory
//! of one file's source, `series` delivers every file of a folder, and `rhythm` notices a source that has
//! stopped. `status` describes a job as it is now. The dataset's state knows what became of each file.
//!
//! Invariants:
//! - A run that fails or has a finding leaves the previous edition public.
//! - Staff choose a database, folder or command by name, and never see its definition.
//! - A removed file is not fetched until a person resumes its job, also after a restore.
//! - A restored job fetches nothing until a person resumes it, because its definition may be outdated.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use dela_dataset::{Event, JobEvent};
use dela_os::clock::now;
use dela_os::data_folder::{self, went_back};
use dela_os::disk;
use dela_os::state_file::{self, StateFile};
use dela_protocol::api::{Job, JobChange, JobList, JobLog, JobState, NewJob};
use dela_protocol::id::EntityId;
use parking_lot::Mutex;
use tokio::sync::{Semaphore, watch};

use self::entry::JobEntry;
use self::source::Source;
use crate::publish::Publisher;
use crate::query::Index;
use crate::tasks::{Tasks, blocking};

mod command;
mod decision;
mod deliver;
mod entry;
mod erasure;
mod error;
mod fetch;
mod file_names;
mod folder;
#[cfg(feature = "fuzz")]
#[doc(hidden)]
pub mod fuzz;
mod postgres;
mod rhythm;
mod run;
mod series;
mod settings;
mod source;
mod status;
mod target;

pub use error::{JobError, Reason};
pub use fetch::{Fetched, RunHandle};
pub(crate) use rhythm::Standstill;
pub use settings::{JobAccess, JobSettings};
pub use source::{suggested_name, without_parameters};
pub(crate) use status::{Fault, JobHealth};

/// The most jobs. At a minute each, two at a time, they finish within a day.
const JOBS_MAX: usize = 2_000;

/// The most first runs that are fetched for review at once.
const PREVIEWS_MAX: usize = 2;

const JOB: StateFile<JobEntry> = StateFile::declared("jobs/*");

/// The agency's jobs. Clones share them.
#[derive(Debug, Clone)]
pub struct Jobs(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    folder: PathBuf,
    access: JobAccess,
    index: Index,
    publisher: Publisher,
    tasks: Tasks,
    entries: Mutex<BTreeMap<String, JobEntry>>,
    /// Held while a job is saved, so that readers of `entries` never wait for the disk.
    saving: Mutex<()>,
    running: Mutex<BTreeMap<String, RunHandle>>,
    previews: Semaphore,
    changed: watch::Sender<()>,
}

/// Returns the name of a job's file in the data folder.
fn state_name(id: &str) -> String {
    format!("{}/{id}", data_folder::JOBS)
}

impl Jobs {
    /// Loads the jobs, and starts to run them.
    pub fn start(
        access: JobAccess,
        index: Index,
        publisher: Publisher,
        tasks: &Tasks,
    ) -> io::Result<Self> {
        let folder = access.data.join(data_folder::JOBS);
        if let Err(error) = command::delete_leftovers(&access) {
            // Anyone can create such a name in the shared folder, so this must not stop the node.
            tracing::warn!(%error, "cannot delete the temporary files of an interrupted command");
        }

        let mut entries = BTreeMap::new();
        for mut entry in JOB.load_all(&folder)? {
            if went_back::waits(&access.data, &state_name(&entry.id)) {
                entry.is_restored = true;
                entry.requests = 0;
            }
            entries.insert(entry.id.clone(), entry);
        }

        let jobs = Self(Arc::new(Shared {
            folder,
            access,
            index,
            publisher,
            tasks: tasks.clone(),
            entries: Mutex::new(entries),
            saving: Mutex::default(),
            running: Mutex::default(),
            previews: Semaphore::new(PREVIEWS_MAX),
            changed: watch::Sender::new(()),
        }));

        tasks.spawn_cancellable("job scheduler", jobs.clone().schedule());
        tasks.spawn("job log erasure", jobs.clone().follow_removals());
        Ok(jobs)
    }

    /// Lists the jobs, and the sources that the operator has defined. Reads the disk.
    pub fn list(&self) -> JobList {
        let mut list = JobList::default();
        let snapshots: Vec<_> =
            self.0.entries.lock().values().map(|entry| self.snapshot(entry)).collect();
        list.jobs = snapshots.into_iter().map(|snapshot| self.view(snapshot)).collect();
        list.jobs.sort_by_cached_key(|job| {
            let needs_attention = job.known_state().is_some_and(JobState::needs_attention);
            (!needs_attention, job.title.clone())
        });
        list.sources = self.sources();
        list
    }

    /// Returns the sources that the operator has defined.
    pub fn sources(&self) -> Vec<String> {
        self.0.access.names()
    }

    /// Returns a job. Reads the disk.
    pub fn get(&self, id: &str) -> Result<Job, JobError> {
        Ok(self.view(self.read(id, |entry| self.snapshot(entry))?))
    }

    /// Returns whether a job has the file with this name, which may be that for every file.
    pub fn has_file(&self, dataset: EntityId, name: &str) -> bool {
        let files = self.known_files(dataset);
        let entries = self.0.entries.lock();
        let mut dataset_jobs = entries.values().filter(|job| job.dataset == dataset);
        dataset_jobs.any(|job| match job.series {
            Some(_) => job.definition.file == name,
            None => job.publishes(&files, name),
        })
    }

    /// Returns the files that a dataset has from the jobs that publish every file of a folder.
    pub fn folder_files(&self, dataset: EntityId) -> Vec<String> {
        let files = self.known_files(dataset);
        let entries = self.0.entries.lock();
        let folders = entries.values().filter(|job| job.dataset == dataset && job.series.is_some());
        folders
            .flat_map(|job| files.submitted_by(&job.id))
            .map(|(name, _)| name.to_owned())
            .collect()
    }

    /// Returns a job's latest runs.
    pub fn log(&self, id: &str) -> Result<JobLog, JobError> {
        let mut log = JobLog::default();
        log.runs = self.read(id, |entry| entry.runs.clone())?;
        self.0.index.acknowledge_background_writes();
        Ok(log)
    }

    fn read<T>(&self, id: &str, read: impl FnOnce(&JobEntry) -> T) -> Result<T, JobError> {
        let found = self.0.entries.lock().get(id).map(read);
        found.ok_or_else(|| {
            Reason::NotFound.because(format!("there is no job with the id {id:.40}"))
        })
    }

    /// Fails if any job `is_rival` for a file.
    fn refuse_rival(&self, is_rival: impl Fn(&JobEntry) -> bool) -> Result<(), JobError> {
        match self.0.entries.lock().values().find(|other| is_rival(other)) {
            Some(other) => {
                Err(Reason::Exists
                    .because(format!("the job {} already publishes this file", other.id)))
            }
            None => Ok(()),
        }
    }

    /// Validates a new job. `dataset` is `None` for one that is yet to be published.
    pub fn check(&self, new: &NewJob, dataset: Option<EntityId>) -> Result<(), JobError> {
        self.check_in_place_of(new, dataset, None).map(drop)
    }

    /// Validates a new job whose file replaces `former_name`. Returns the id of that file's job.
    #[doc(hidden)]
    pub fn check_in_place_of(
        &self,
        new: &NewJob,
        dataset: Option<EntityId>,
        former_name: Option<&str>,
    ) -> Result<Option<String>, JobError> {
        let files = dataset.map(|dataset| self.known_files(dataset));
        let publishes = |job: &JobEntry, name: &str| {
            Some(job.dataset) == dataset
                && files.as_ref().is_some_and(|files| job.publishes(files, name))
        };
        let is_replaced = |job: &JobEntry| {
            job.series.is_none() && former_name.is_some_and(|name| publishes(job, name))
        };

        // A job may have the only copy of its query.
        self.refuse_rival(|job| {
            is_replaced(job) && job.definition.query.is_some() && job.definition.query != new.query
        })?;
        Source::parse(new, &self.0.access)?;
        if let Some(dataset) = dataset {
            self.refuse_rival(|other| {
                let is_same_job = other.dataset == dataset
                    && other.definition.file == new.file
                    && other.definition.from == new.from;
                !is_replaced(other) && (is_same_job || publishes(other, &new.file))
            })?;
        }

        let entries = self.0.entries.lock();
        let replaced = entries.values().find(|job| is_replaced(job)).map(|job| job.id.clone());
        if replaced.is_none() && entries.len() >= JOBS_MAX {
            return Err(
                Reason::Exists.because(format!("the node has {JOBS_MAX} jobs, which is the limit"))
            );
        }
        Ok(replaced)
    }

    /// Adds a job. It runs at once, unless its only file `is_published` after a review.
    pub async fn add(
        &self,
        new: NewJob,
        dataset: EntityId,
        is_published: bool,
    ) -> Result<Job, JobError> {
        self.add_in_place_of(new, dataset, is_published, None).await
    }

    /// Like [`Self::add`]. If the file `former` has a job, one write replaces that with the new one.
    #[doc(hidden)]
    pub async fn add_in_place_of(
        &self,
        new: NewJob,
        dataset: EntityId,
        is_published: bool,
        former: Option<String>,
    ) -> Result<Job, JobError> {
        if self.0.publisher.is_restricted(dataset).await? {
            return Err(
                Reason::Dataset.because("the dataset is not public, so it cannot have files")
            );
        }

        let jobs = self.clone();
        blocking(move || jobs.save_new(new, dataset, is_published, former.as_deref())).await
    }

    /// Validates and stores a new job, in place of any job of the file `former`. Writes to the disk.
    fn save_new(
        &self,
        new: NewJob,
        dataset: EntityId,
        is_published: bool,
        former: Option<&str>,
    ) -> Result<Job, JobError> {
        let _saving = self.0.saving.lock();
        let replaced_id = self.check_in_place_of(&new, Some(dataset), former)?;

        let mut entry = JobEntry::new(new, dataset, self.0.publisher.dataset_title(dataset))?;
        entry.id = replaced_id.unwrap_or(entry.id);
        let name = entry.only_target().map(|target| target.name);
        // A job whose only file has just been published has nothing to fetch yet.
        let is_up_to_date = is_published && name.is_some();
        entry.next_at = if is_up_to_date { entry.next_regular(now()) } else { now() };
        self.note(&entry, JobEvent::Add { name, is_published })?;

        JOB.write(&self.0.folder.join(&entry.id), &entry)?;
        let job = self.view(self.snapshot(&entry));
        self.insert(entry);
        if former.is_some() {
            self.cancel(&job.id);
            went_back::release(&self.0.access.data, &state_name(&job.id))?;
        }
        Ok(job)
    }

    /// Tells a job's dataset of a change to the job. Writes to the disk.
    fn note(&self, job: &JobEntry, event: JobEvent) -> Result<(), JobError> {
        let event = Event::Job { job: job.id.clone(), event };
        Ok(self.0.publisher.own_files().note(job.dataset, event)?)
    }

    fn insert(&self, entry: JobEntry) {
        self.0.entries.lock().insert(entry.id.clone(), entry);
        self.0.changed.send_replace(());
    }

    /// Changes and saves a job. If `change` returns true, its current run is cancelled.
    fn update(
        &self,
        id: &str,
        change: impl FnOnce(&mut JobEntry) -> Result<bool, JobError>,
    ) -> Result<Job, JobError> {
        let _saving = self.0.saving.lock();
        let mut entry = self.read(id, Clone::clone)?;
        let cancels_run = change(&mut entry)?;

        let path = self.0.folder.join(id);
        // A pause must be saved even if the disk is full, so it may use the reserved space.
        if entry.is_paused {
            disk::with_reserve(&self.0.access.data, || JOB.write(&path, &entry))?;
        } else {
            JOB.write(&path, &entry)?;
        }
        if !entry.is_restored {
            went_back::release(&self.0.access.data, &state_name(id))?;
        }

        let job = self.view(self.snapshot(&entry));
        self.insert(entry);
        if cancels_run {
            self.cancel(id);
        }
        Ok(job)
    }

    /// Changes a job. A pause or another source cancels its current run. Writes to the disk.
    pub fn change(&self, id: &str, change: JobChange) -> Result<Job, JobError> {
        self.update(id, |entry| {
            let is_resumed = change.is_paused == Some(false);
            let before = entry.definition.clone();
            let cancels_run = entry.apply(change, now())?;
            if entry.definition != before {
                Source::parse(&entry.definition, &self.0.access)?;
            }

            let has_new_source =
                entry.definition.from != before.from || entry.definition.query != before.query;
            if has_new_source && let Some(target) = entry.only_target() {
                self.note(entry, JobEvent::ChangeSource { name: target.name })?;
            }
            if is_resumed {
                let names = self.resumable_files(entry);
                self.note(entry, JobEvent::Resume { names })?;
            }
            Ok(cancels_run)
        })
    }

    /// Returns the names of the files that a job has fetched or published, and that its source
    /// still has.
    fn resumable_files(&self, entry: &JobEntry) -> Vec<String> {
        let files = self.known_files(entry.dataset);
        let mut targets = entry.targets();
        targets.retain(|target| {
            let is_used = target.source.last_fetch.is_some() || files.file_of(target).is_known;
            is_used && entry.has_source_for(&target.name)
        });
        targets.into_iter().map(|target| target.name).collect()
    }

    /// Lets the jobs run that wait because the node went back in time. A job that is paused, or that
    /// a removal has stopped, stays so. Writes to the disk.
    pub(crate) fn stop_waiting(&self) -> Result<(), JobError> {
        let entries = self.0.entries.lock().clone();
        for id in entries.values().filter(|entry| entry.is_restored).map(|entry| &entry.id) {
            self.update(id, |entry| {
                entry.is_restored = false;
                entry.next_at = now();
                Ok(false)
            })?;
        }
        Ok(())
    }

    /// Removes a job. Its file stays published. Writes to the disk.
    pub fn remove(&self, id: &str) -> Result<Job, JobError> {
        let _saving = self.0.saving.lock();
        let job = self.get(id)?;
        state_file::remove(&self.0.folder.join(id))?;
        went_back::release(&self.0.access.data, &state_name(id))?;
        self.0.entries.lock().remove(id);
        self.cancel(id);
        Ok(job)
    }

    fn cancel(&self, id: &str) {
        if let Some(run) = self.0.running.lock().get(id) {
            run.stop.cancel();
        }
    }
}
