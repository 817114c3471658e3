//! Work on a cached file that concurrent requests share, and that continues when they give up.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::fs::File;
use std::sync::Arc;

use dela_protocol::edition::Edition;
use dela_protocol::id::{EntityId, FileId};
use parking_lot::Mutex;
use tokio::sync::watch;

use super::{CacheError, DatasetRef};
use crate::tasks::Tasks;

/// Each dataset has its own job, even for the same bytes. Otherwise one agency's wrong size,
/// missing sources or withdrawal would fail another's download.
type Key = (EntityId, FileId, u64);

/// The jobs of one kind that are running.
#[derive(Debug, Clone, Default)]
pub(super) struct Jobs(Arc<Mutex<BTreeMap<Key, Job>>>);

/// A handle for waiting on a job.
#[derive(Debug, Clone)]
pub(super) struct Job(watch::Receiver<JobState>);

/// The progress of a job.
#[derive(Debug, Default)]
pub(super) struct JobState {
    /// The file that is being downloaded.
    pub(super) part: Option<Arc<File>>,
    /// The length of its verified start. Less than the whole, which only the outcome confirms.
    pub(super) verified_bytes: u64,
    outcome: Option<Result<(), CacheError>>,
}

/// Removes a job from the running ones when it is dropped, also after a panic.
struct Registration(Jobs, Key);

impl Drop for Registration {
    fn drop(&mut self) {
        self.0.0.lock().remove(&self.1);
    }
}

impl Jobs {
    /// Returns the job for an edition, and starts `work` if there is none.
    pub(super) fn join_or_start<F>(
        &self,
        tasks: &Tasks,
        named: DatasetRef,
        edition: &Edition,
        work: impl FnOnce(watch::Sender<JobState>) -> F,
    ) -> Job
    where
        F: Future<Output = Result<(), CacheError>> + Send + 'static,
    {
        let key = (named.dataset, edition.file, edition.bytes);
        let (state, receiver) = watch::channel(JobState::default());
        let job = match self.0.lock().entry(key) {
            Entry::Occupied(running) => return running.get().clone(),
            Entry::Vacant(place) => place.insert(Job(receiver)).clone(),
        };

        let registration = Registration(self.clone(), key);
        let work = work(state.clone());
        tasks.spawn_cancellable("caching a file", async move {
            let outcome = work.await;
            // First, so that a visitor who tries again starts a new job.
            drop(registration);
            state.send_modify(|state| state.outcome = Some(outcome));
        });
        job
    }
}

impl Job {
    /// Waits until the job ends.
    pub(super) async fn finished(mut self) -> Result<(), CacheError> {
        self.verified_beyond(u64::MAX).await.map(drop)
    }

    /// Waits until the byte at `offset` is verified. Returns the length of the verified start, or
    /// `None` once the job has succeeded.
    pub(super) async fn verified_beyond(&mut self, offset: u64) -> Result<Option<u64>, CacheError> {
        let state =
            self.0.wait_for(|state| state.outcome.is_some() || state.verified_bytes > offset).await;
        let state = state.map_err(|_| CacheError::Stopped)?;
        match &state.outcome {
            None => Ok(Some(state.verified_bytes)),
            Some(Ok(())) => Ok(None),
            Some(Err(error)) => Err(error.duplicate()),
        }
    }

    /// Returns the file that is being downloaded.
    pub(super) fn part(&self) -> Option<Arc<File>> {
        self.0.borrow().part.clone()
    }
}
