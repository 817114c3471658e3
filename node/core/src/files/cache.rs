//! The cache of other agencies' files. A file is taken on demand from this node's replicas or from
//! other nodes, and cached within a size limit, so that its URL works on every node. It is parsed
//! only when its tables are needed.
//!
//! Invariants:
//! - A file is requested by the hash that its agency signed, and each piece is verified before it
//!   is written.
//! - Concurrent requests for a dataset's file share one download.
//! - A cached file is removed when no dataset that it was requested for may serve it any more.

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use dela_files::{Condition, Files};
use dela_protocol::edition::Edition;
use dela_protocol::id::{AgencyId, EntityId, FileId};
use parking_lot::Mutex;
use tokio::sync::{Semaphore, mpsc};
use tokio::time::timeout;

use super::download::Downloader;
use super::keyed_limit::KeyedLimit;
use crate::control::command::Command;
use crate::query::Index;
use crate::sandbox::Sandbox;
use crate::tasks::Tasks;

mod arriving;
mod fill;
mod jobs;
mod notes;
mod tidy;
mod withdrawal;

pub use arriving::ArrivingFile;
use jobs::Jobs;
pub(crate) use withdrawal::Revision;
use withdrawal::{WithdrawalWatch, is_shared};

/// The maximum number of concurrent downloads. Each has a few pieces in memory.
const FETCHED_AT_ONCE: usize = 4;

/// The maximum for one agency, whose own nodes may be slow on purpose.
const FETCHED_OF_AGENCY: usize = 2;

/// Files of one agency that are parsed at the same time, which leaves workers for other agencies.
const PARSED_OF_AGENCY: usize = 2;

/// How long a request waits for a download, which then continues in the background. It is a little
/// less than the HTTP timeout, so that the response can state when to retry.
pub const WAIT_MAX: Duration = Duration::from_secs(55);

/// Why a file is not in the cache.
#[derive(Debug, thiserror::Error)]
pub enum CacheError {
    /// None of this number of sources delivered it.
    #[error("no node has the file at the moment ({0} tried)")]
    Nowhere(usize),
    /// The wait timed out, and the download continues.
    #[error("the file is still being downloaded to this node")]
    Coming,
    /// Its agency no longer shares it.
    #[error("the agency has just removed the file")]
    TakenBack,
    /// It cannot be stored.
    #[error("cannot cache the file on this node: {0}")]
    Disk(#[from] std::io::Error),
    /// The node is stopping.
    #[error("the node is stopping")]
    Stopped,
}

impl CacheError {
    /// Returns the same error, for another visitor of the same download.
    fn duplicate(&self) -> Self {
        match self {
            Self::Nowhere(nodes) => Self::Nowhere(*nodes),
            Self::Coming => Self::Coming,
            Self::TakenBack => Self::TakenBack,
            Self::Disk(error) => Self::Disk(match error.raw_os_error() {
                Some(code) => std::io::Error::from_raw_os_error(code),
                None => std::io::Error::new(error.kind(), error.to_string()),
            }),
            Self::Stopped => Self::Stopped,
        }
    }
}

/// The dataset that lists an edition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DatasetRef {
    /// Its publisher.
    pub agency: AgencyId,
    /// The dataset.
    pub dataset: EntityId,
}

/// The cache of one node. Clones share their state.
#[derive(Debug, Clone)]
pub struct FileCache {
    files: Files,
    replicas: Option<Files>,
    index: Index,
    readers: Sandbox,
    downloader: Downloader,
    downloads: Jobs,
    /// Jobs that wait for a download and then parse the file.
    parses: Jobs,
    limits: Arc<Limits>,
    tasks: Tasks,
}

#[derive(Debug)]
struct Limits {
    downloads: Semaphore,
    downloads_of_agency: KeyedLimit<AgencyId>,
    parses_of_agency: KeyedLimit<AgencyId>,
    /// Held while a note is rewritten.
    notes: Mutex<()>,
}

impl FileCache {
    /// Caches the files that `index` lists in `files`. `commands` reaches the other nodes.
    pub fn new(
        files: Files,
        index: Index,
        readers: Sandbox,
        commands: mpsc::Sender<Command>,
    ) -> Self {
        let limits = Arc::new(Limits {
            downloads: Semaphore::new(FETCHED_AT_ONCE),
            downloads_of_agency: KeyedLimit::new(FETCHED_OF_AGENCY),
            parses_of_agency: KeyedLimit::new(PARSED_OF_AGENCY),
            notes: Mutex::default(),
        });
        let downloader = Downloader::new(index.clone(), commands);
        let (downloads, parses, tasks) = Default::default();
        Self { files, replicas: None, index, readers, downloader, downloads, parses, limits, tasks }
    }

    /// Uses this node's replicas before the network.
    #[must_use]
    pub fn with_replicas(self, replicas: Files) -> Self {
        Self { replicas: Some(replicas), ..self }
    }

    /// Makes `tasks` the owner of downloads and parsing, which continue when a request gives up.
    #[doc(hidden)]
    #[must_use]
    pub fn with_tasks(self, tasks: &Tasks) -> Self {
        Self { tasks: tasks.clone(), ..self }
    }

    /// Returns the cached files.
    pub fn files(&self) -> &Files {
        &self.files
    }

    /// Returns the downloader, which background transfers share with the cache.
    pub fn downloader(&self) -> &Downloader {
        &self.downloader
    }

    /// Returns whether a cached copy may be served to a peer now. Reads the disk.
    pub fn may_serve(&self, file: &FileId) -> bool {
        let mut datasets = self.datasets_of(file).into_iter();
        datasets.any(|named| is_shared(&self.index, named, file) == Some(true))
    }

    /// Returns whether an intact copy is cached, and records its use for a dataset. A damaged copy
    /// is removed. May read the whole file.
    pub fn has_intact(&self, named: DatasetRef, file: &FileId) -> io::Result<bool> {
        match self.files.condition(file) {
            Condition::Intact => {
                self.files.mark_used(file);
                // If this fails, as on a full disk, the copy is only removed sooner.
                self.add_to_note(named, file).ok();
                Ok(true)
            }
            Condition::Missing => Ok(false),
            Condition::Incomplete | Condition::Damaged => {
                self.files.remove(&BTreeSet::from([*file])).map(|()| false)
            }
        }
    }

    /// Returns the path of this node's replica of a file, if it is intact. May read the whole file.
    pub fn intact_replica(&self, file: &FileId, bytes: u64) -> Option<PathBuf> {
        let replicas = self.replicas.as_ref()?;
        let path = replicas.find(file)?;
        let has_size = replicas.length(file) == bytes;
        (has_size && replicas.condition(file) == Condition::Intact).then_some(path)
    }

    /// Caches an edition with its tables, or waits for the work that is in progress.
    ///
    /// The work continues if the caller gives up, so that a later request finds the file.
    pub async fn fetch(
        &self,
        named: DatasetRef,
        name: &str,
        edition: &Edition,
    ) -> Result<(), CacheError> {
        let cache = self.clone();
        let name = name.to_owned();
        let owned_edition = edition.clone();
        let job = self.parses.join_or_start(&self.tasks, named, edition, |_| async move {
            cache.store(named, &owned_edition).finished().await?;
            cache.parse(named, &name, &owned_edition).await
        });
        timeout(WAIT_MAX, job.finished()).await.map_err(|_| CacheError::Coming)?
    }

    /// Caches an edition without parsing it, and returns as soon as the byte at `offset` is
    /// verified. Returns `None` if the whole file is in [`Self::files`] by then.
    pub async fn open(
        &self,
        named: DatasetRef,
        edition: &Edition,
        offset: u64,
    ) -> Result<Option<ArrivingFile>, CacheError> {
        let mut job = self.store(named, edition);
        let verified = timeout(WAIT_MAX, job.verified_beyond(offset)).await;
        let is_still_arriving = verified.map_err(|_| CacheError::Coming)??.is_some();
        let part = if is_still_arriving { job.part() } else { None };
        let withdrawal = WithdrawalWatch::new(&self.index, named, edition.file);
        Ok(part.map(|part| ArrivingFile { job, part, withdrawal }))
    }
}
