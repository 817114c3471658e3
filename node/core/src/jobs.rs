//! Jobs: each fetches a file, or a folder's files, on a schedule, and submits them as editions.
//!
//! `source` parses where a job fetches from, `settings` has the operator's definitions, and `run`
//! starts the jobs that are due. `deliver` gets the bytes from `fetch`, and submits them if `decision`
//! finds a change. `entry` has a job's stored state, its schedule and its retries, and `interruption`
//! keeps a job from undoing a person's change. `target` has the state of one file, `series` delivers
//! every file of a folder, and `arrivals` notices an export that has stopped. `status` describes a job as
//! it is now.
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

use dela_os::clock::now;
use dela_os::data_folder::{self, went_back};
use dela_os::disk;
use dela_os::state_file::{self, StateFile};
use dela_protocol::api::{Job, JobChange, JobList, JobLog, JobState, NewJob};
use dela_protocol::id::EntityId;
use parking_lot::Mutex;
use tokio::sync::{Semaphore, watch};

use self::entry::JobEntry;
use self::interruption::{Interruption, delivery_age, editions_of};
use self::source::Source;
use self::target::Delivery;
use crate::publish::Publisher;
use crate::query::Index;
use crate::tasks::{Tasks, blocking};

mod arrivals;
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
mod interruption;
mod postgres;
mod run;
mod series;
mod settings;
mod source;
mod status;
mod target;

pub use error::{JobError, Reason};
pub use fetch::{Fetched, RunHandle};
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
            entry.upgrade();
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
        let all: Vec<_> =
            self.0.entries.lock().values().map(|entry| self.snapshot(entry)).collect();
        list.jobs = all.into_iter().map(|snapshot| self.view(snapshot)).collect();
        list.jobs.sort_by_cached_key(|job| {
            (!job.known_state().is_some_and(JobState::needs_attention), job.title.clone())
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

    /// Returns whether a job is defined with this file name, which may be that for every file.
    pub fn has_file(&self, dataset: EntityId, name: &str) -> bool {
        self.0
            .entries
            .lock()
            .values()
            .any(|job| job.dataset == dataset && job.definition.file == name)
    }

    /// Returns the files that a dataset has from the jobs that publish every file of a folder.
    pub fn folder_files(&self, dataset: EntityId) -> Vec<String> {
        let entries = self.0.entries.lock();
        let folders = entries.values().filter(|job| job.dataset == dataset);
        let members = folders.filter_map(|job| job.series.as_ref()).flat_map(|job| &job.members);
        let submitted = members.filter(|(_, member)| member.was_submitted());
        submitted.map(|(name, _)| name.clone()).collect()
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

    /// Validates a new job whose file replaces the file `former`. Returns the id of that file's job.
    #[doc(hidden)]
    pub fn check_in_place_of(
        &self,
        new: &NewJob,
        dataset: Option<EntityId>,
        former: Option<&str>,
    ) -> Result<Option<String>, JobError> {
        let is_replaced =
            |job: &JobEntry| Some(job.dataset) == dataset && Some(&*job.definition.file) == former;
        // A job may have the only copy of its query.
        self.refuse_rival(|job| {
            is_replaced(job) && job.definition.query.is_some() && job.definition.query != new.query
        })?;
        Source::parse(new, &self.0.access)?;
        if let Some(dataset) = dataset {
            self.refuse_rival(|other| {
                let is_twin = other.dataset == dataset
                    && other.definition.file == new.file
                    && other.definition.from == new.from;
                !is_replaced(other) && (is_twin || other.publishes(dataset, &new.file))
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
        blocking(move || {
            let _saving = jobs.0.saving.lock();
            let publisher = &jobs.0.publisher;
            let replaced = jobs.check_in_place_of(&new, Some(dataset), former.as_deref())?;
            let mut entry = JobEntry::new(new, dataset, publisher.dataset_title(dataset))?;
            entry.id = replaced.unwrap_or(entry.id);
            entry.next_at = now();
            if let Some(mut target) = entry.only_target() {
                jobs.acknowledge_removals(&mut target);
                let files = jobs.public_files(dataset)?;
                let editions = editions_of(&files, &target.name);
                let state = &mut target.state;
                state.first_editions = Some(editions.iter().map(|edition| edition.file).collect());
                if is_published {
                    state.delivered = editions
                        .first()
                        .map(|first| Delivery::reviewed(first.file, first.issued_at));
                    state.interruption = None;
                    entry.next_at = entry.next_regular(now());
                }
                entry.store(target);
            }
            if is_published && let Some(series) = &mut entry.series {
                series.known_removal = Some(publisher.own_files().latest_removal());
            }
            let path = jobs.0.folder.join(&entry.id);
            JOB.write(&path, &entry)?;
            let job = jobs.insert(entry);
            if former.is_some() {
                jobs.cancel(&job.id);
                went_back::release(&jobs.0.access.data, &state_name(&job.id))?;
            }
            Ok(job)
        })
        .await
    }

    fn insert(&self, entry: JobEntry) -> Job {
        let view = self.view(self.snapshot(&entry));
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
            went_back::release(&self.0.access.data, &state_name(id))?;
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
            let files = self.follow_editions(entry).ok();
            let mut overruled = Vec::new();
            for mut target in entry.targets() {
                let age = files.as_ref().and_then(|files| delivery_age(&target, files));
                if files.is_none() || (target.state.delivered.is_some() && age != Some(0)) {
                    overruled.push(target.name.clone());
                }
                if change.is_paused == Some(false) && entry.has_source_for(&target.name) {
                    self.acknowledge_removals(&mut target);
                    // A file that is gone is fetched again, even from an unchanged source.
                    if age.is_none() && !self.0.index.driver_status().is_recovering() {
                        target.state.delivered = None;
                    }
                    entry.store(target);
                }
            }
            let before = entry.definition.clone();
            let is_outdated = entry.apply(change, now());
            for mut target in entry.targets() {
                let state = &mut target.state;
                if state.delivered.is_none() && overruled.contains(&target.name) {
                    state.interruption = state.interruption.max(Some(Interruption::Change));
                    entry.store(target);
                }
            }
            if entry.definition != before {
                Source::parse(&entry.definition, &self.0.access)?;
            }
            Ok(is_outdated)
        })
    }

    /// Lets the jobs run that wait because the node went back in time. A job that is paused, or that
    /// a removal has stopped, stays so. Writes to the disk.
    pub(crate) fn stop_waiting(&self) -> Result<(), JobError> {
        let entries = self.0.entries.lock().clone();
        for id in entries.values().filter(|entry| entry.is_restored).map(|entry| &entry.id) {
            self.update(id, |entry| {
                (entry.is_restored, entry.next_at) = (false, now());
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
