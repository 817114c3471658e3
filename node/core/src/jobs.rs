//! Jobs: each fetches one file on a schedule, and submits it as an edition.
//!
//! `source` parses where a job fetches from, `settings` has the operator's definitions, and `run`
//! starts the jobs that are due. `deliver` gets the bytes from `fetch`, and submits them if `decision`
//! finds a change. `entry` has a job's stored state, its schedule and its retries, and `interruption`
//! keeps a job from undoing a person's change.
//!
//! Invariants:
//! - A run that fails or has a finding leaves the previous edition public.
//! - Staff choose a database, folder or command by name, and never see its definition.
//! - A removal of the file stops its job until a person resumes it, also after a restore.
//! - A restored job fetches nothing until a person resumes it, because its definition may be outdated.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use dela_os::clock::now;
use dela_os::data_folder::{self, review};
use dela_os::disk;
use dela_os::state_file::{self, StateFile};
use dela_protocol::api::{Job, JobChange, JobList, JobLog, JobState, NewJob};
use dela_protocol::id::EntityId;
use parking_lot::Mutex;
use tokio::sync::{Semaphore, watch};

use self::entry::{Delivery, JobEntry};
use self::interruption::Interruption;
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
mod folder;
mod interruption;
mod postgres;
mod run;
mod settings;
mod source;

pub use error::{JobError, Reason};
pub use fetch::{Fetched, RunHandle};
pub use settings::{JobAccess, JobSettings};
pub use source::{suggested_name, without_parameters};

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
            if review::is_required(&folder.join(&entry.id)) {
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

    /// Lists the jobs, and the sources that the operator has defined.
    pub fn list(&self) -> JobList {
        let mut list = JobList::default();
        list.jobs = self.0.entries.lock().values().map(|entry| self.view(entry)).collect();
        list.jobs.sort_by_cached_key(|job| {
            (!job.known_state().is_some_and(JobState::needs_attention), job.title.clone())
        });
        list.sources = self.0.access.names();
        list
    }

    /// Returns whether a job waits for a person after a restore. One that is paused anyway does not.
    pub(crate) fn awaits_review(&self, id: &str) -> bool {
        self.read(id, |entry| entry.is_restored && !entry.is_paused).unwrap_or(false)
    }

    /// Returns whether the file that a job last fetched was held and then discarded, so that the
    /// public one is outdated. Reads the disk.
    pub(crate) fn has_discarded_file(&self, id: &str) -> bool {
        let Ok(mut job) = self.read(id, Clone::clone) else { return false };
        let Ok(editions) = self.follow_editions(&mut job) else { return false };
        if job.held.is_none()
            || self.0.publisher.has_held_edition(&job.dataset, &job.definition.file)
        {
            return false;
        }
        // Any other edition was uploaded by a person.
        editions
            .first()
            .is_none_or(|public| job.delivered.is_some_and(|last| last.file == public.file))
    }

    /// Returns a job.
    pub fn get(&self, id: &str) -> Result<Job, JobError> {
        self.read(id, |entry| self.view(entry))
    }

    /// Returns a job's latest runs.
    pub fn log(&self, id: &str) -> Result<JobLog, JobError> {
        let mut log = JobLog::default();
        log.runs = self.read(id, |entry| entry.runs.clone())?;
        Ok(log)
    }

    fn read<T>(&self, id: &str, read: impl FnOnce(&JobEntry) -> T) -> Result<T, JobError> {
        let found = self.0.entries.lock().get(id).map(read);
        found.ok_or_else(|| {
            Reason::NotFound.because(format!("there is no job with the id {id:.40}"))
        })
    }

    fn is_removed(&self, entry: &JobEntry) -> bool {
        self.0.publisher.last_removal(entry.dataset, &entry.definition.file) > entry.known_removal
    }

    fn view(&self, entry: &JobEntry) -> Job {
        entry.view(
            self.0.running.lock().get(&entry.id).map(RunHandle::progress),
            self.is_removed(entry),
        )
    }

    /// Validates a new job. `dataset` is `None` for one that is yet to be published.
    pub fn check(&self, new: &NewJob, dataset: Option<EntityId>) -> Result<(), JobError> {
        Source::parse(new, &self.0.access)?;
        let entries = self.0.entries.lock();
        if let Some(other) = entries
            .values()
            .find(|job| Some(job.dataset) == dataset && job.definition.file == new.file)
        {
            return Err(
                Reason::Exists.because(format!("the job {} already publishes this file", other.id))
            );
        }
        if entries.len() >= JOBS_MAX {
            return Err(
                Reason::Exists.because(format!("the node has {JOBS_MAX} jobs, which is the limit"))
            );
        }
        Ok(())
    }

    /// Adds a job. It runs at once, unless its first file `is_published` after a review.
    pub async fn add(
        &self,
        new: NewJob,
        dataset: EntityId,
        is_published: bool,
    ) -> Result<Job, JobError> {
        if self.0.publisher.is_restricted(dataset).await? {
            return Err(
                Reason::Dataset.because("the dataset is not public, so it cannot have files")
            );
        }
        let jobs = self.clone();
        blocking(move || {
            let _saving = jobs.0.saving.lock();
            let publisher = &jobs.0.publisher;
            jobs.check(&new, Some(dataset))?;
            let mut entry = JobEntry::new(new, dataset, publisher.dataset_title(dataset))?;
            jobs.acknowledge_removals(&mut entry);
            let editions = jobs.editions(&entry)?;
            entry.first_editions = Some(editions.iter().map(|edition| edition.file).collect());
            if is_published {
                entry.delivered =
                    editions.first().map(|first| Delivery::reviewed(first.file, first.issued_at));
                entry.interruption = None;
            }
            entry.next_at = if is_published { entry.next_regular(now()) } else { now() };
            JOB.write(&jobs.0.folder.join(&entry.id), &entry)?;
            Ok(jobs.insert(entry))
        })
        .await
    }

    fn insert(&self, entry: JobEntry) -> Job {
        let view = self.view(&entry);
        self.0.entries.lock().insert(entry.id.clone(), entry);
        self.0.changed.send_replace(());
        view
    }

    /// Changes and saves a job. If `change` returns true, its current run is cancelled.
    fn update(
        &self,
        id: &str,
        change: impl FnOnce(&mut JobEntry) -> Result<bool, JobError>,
    ) -> Result<Job, JobError> {
        let _saving = self.0.saving.lock();
        let mut entry = self.read(id, Clone::clone)?;
        let is_outdated = change(&mut entry)?;
        let path = self.0.folder.join(id);
        if entry.is_paused {
            disk::with_reserve(&self.0.access.data, || JOB.write(&path, &entry))?;
        } else {
            JOB.write(&path, &entry)?;
        }
        if !entry.is_restored {
            review::end(&path)?;
        }
        let job = self.insert(entry);
        if is_outdated {
            self.cancel(id);
        }
        Ok(job)
    }

    /// Changes a job. A pause or another source cancels its current run. Writes to the disk.
    pub fn change(&self, id: &str, change: JobChange) -> Result<Job, JobError> {
        self.update(id, |entry| {
            // A pause must work while the catalogue is unavailable. The job then counts as overruled.
            let is_unknown = self.follow_editions(entry).is_err();
            let is_overruled =
                is_unknown || (entry.delivered.is_some() && self.delivery_age(entry) != Some(0));
            if change.is_paused == Some(false) {
                self.acknowledge_removals(entry);
                // A file that is gone is fetched again, even from an unchanged source.
                if self.delivery_age(entry).is_none()
                    && !self.0.index.driver_status().is_recovering()
                {
                    entry.delivered = None;
                }
            }
            let before = entry.definition.clone();
            let is_outdated = entry.apply(change, now());
            if is_overruled && entry.delivered.is_none() {
                entry.interruption = entry.interruption.max(Some(Interruption::Change));
            }
            if entry.definition != before {
                Source::parse(&entry.definition, &self.0.access)?;
            }
            Ok(is_outdated)
        })
    }

    /// Returns whether a restored job's source differs from the public file, and no person has chosen
    /// between them.
    pub(crate) fn has_diverged(&self, id: &str) -> bool {
        self.read(id, Clone::clone)
            .is_ok_and(|job| job.may_have_diverged && self.delivery_age(&job) != Some(0))
    }

    /// Returns how many editions are newer than the job's last delivery, if that is still listed.
    fn delivery_age(&self, job: &JobEntry) -> Option<usize> {
        let delivery = job.delivered.as_ref()?;
        let files = self.0.index.public_files(&self.0.index.own(), &job.dataset);
        let named = files.iter().flatten().filter(|file| file.name == job.definition.file);
        named.flat_map(|file| &file.editions).position(|edition| edition.file == delivery.file)
    }

    /// Removes a job. Its file stays published. Writes to the disk.
    pub fn remove(&self, id: &str) -> Result<Job, JobError> {
        let _saving = self.0.saving.lock();
        let job = self.get(id)?;
        state_file::remove(&self.0.folder.join(id))?;
        review::end(&self.0.folder.join(id))?;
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
