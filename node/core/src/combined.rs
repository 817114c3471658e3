//! Combined tables: the rows of all datasets that follow a specification, as one stored table.
//!
//! `plan` lists the editions that belong. `parts` fetches and conforms each once, and keeps the
//! result in the specification's `folder`. `choice` takes one representation of each dataset, and
//! `merged` joins those. `entry` runs these steps for a request or for `upkeep`.
//!
//! A multi-file table is built by the same steps, with its own columns in place of a specification.
//! Each [`Pool`] has its own queues and disk space, so neither kind evicts or delays the other.
//! `earlier` limits the earlier states of multi-file tables, which citations ask for.
//!
//! Invariants:
//! - A table is current as of the call that returns it, or says since when it is not: see `standby`
//!   and `stand_ins`. It never has rows that were withdrawn, hidden or restricted before that call.
//! - Rows that are shared but not included are listed, and make the table partial. So do records
//!   that the node lacks, because any of them may add or change rows.
//! - An unchanged file is not fetched or read again while its part is on the disk.
//! - A table drops no row of an included file, and its bytes depend only on signed records and
//!   files.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use dela_os::data_folder;
use dela_protocol::id::AgencyId;
use dela_tables::QueryError;
use dela_tables::specification::{Definition, Report};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, Semaphore, watch};
use tokio::task::JoinError;
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::sync::CancellationToken;

use crate::files::keyed_limit::KeyedLimit;
use crate::publish::ReadFile;
use crate::publish::storage::edition_files::EditionFiles;
use crate::query::citation::StateHash;
use crate::query::file_groups::MultiFileTable;
use crate::query::specifications::Specification;
use crate::query::{Index, IndexError};
use crate::sandbox::ReadError;
use crate::sandbox::conform::{TableOutcome, Task, read_outcomes};
use crate::tasks::{Tasks, blocking};
use crate::telemetry::combined::CombinedFigures;

mod basis;
mod choice;
mod coverage;
mod doubts;
mod earlier;
mod entry;
mod folder;
mod merged;
mod multi_file;
mod parts;
mod plan;
mod pool;
mod stand_ins;
mod standby;
mod stated_periods;
mod table;
mod upkeep;
mod warnings;

use entry::{TableEntry, UpdateGoal, UpdateStep};
pub use multi_file::MergedFiles;
use pool::{Pool, TableId};
pub use table::{Absence, CombinedTable, IncludedFile, MissingData, SkippedFile, origin};

/// How long a request waits for files. It then gets a partial table, and the work goes on.
const WAIT_MAX: Duration = Duration::from_secs(15);

/// How long a request waits in all, including merges. It is below the timeouts of pages and tools.
const REQUEST_MAX: Duration = Duration::from_secs(45);

/// The files of one agency that are fetched at the same time. Its node may be slow on purpose.
const FETCHES_OF_AGENCY: usize = 2;

/// The failed files that are tried again at the same time, so that they do not delay new ones.
const RETRIES_AT_ONCE: usize = 3;

/// The format of parts and merged tables. Stored files in another format are made again.
const FORMAT: u32 = 3;

/// The default limit on disk space, which fits the ledgers of all municipalities for a year.
const ROOM_BYTES: u64 = 40 * 1024 * 1024 * 1024;

/// The default limit for multi-file tables. Those that are evicted are built again on request.
const MULTI_FILE_ROOM_BYTES: u64 = 10 * 1024 * 1024 * 1024;

/// The default for `batch_rows`. A smaller table is merged in a fraction of a second.
const BATCH_ROWS: u64 = 50_000;

/// The settings for combined tables.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct CombinedSettings {
    /// The disk space for all combined tables and their parts.
    pub room_bytes: u64,
    /// From this many rows on, changes are merged in batches while the last version answers.
    pub batch_rows: u64,
    /// The further disk space for all multi-file tables and their parts.
    pub multi_file_room_bytes: u64,
}

impl Default for CombinedSettings {
    fn default() -> Self {
        Self {
            room_bytes: ROOM_BYTES,
            batch_rows: BATCH_ROWS,
            multi_file_room_bytes: MULTI_FILE_ROOM_BYTES,
        }
    }
}

/// Why there is no combined table, or no report.
#[derive(Debug, thiserror::Error)]
pub enum CombineError {
    /// The specification or the multi-file table was withdrawn or hidden during the call.
    #[error("the table has just been removed")]
    Gone,
    /// The work takes longer than a request waits, and goes on.
    #[error("this node is still building the combined table")]
    Building,
    /// The disk, or the room for combined tables, is full.
    #[error("this node has too little disk space for the combined table")]
    NoRoom,
    /// The table exceeds the limits of a worker.
    #[error("the table is too large to be compared with the specification")]
    TooLarge,
    /// The store or the search index is not available.
    #[error(transparent)]
    Index(#[from] IndexError),
    /// A stored table cannot be read, or exceeds a limit.
    #[error(transparent)]
    Table(#[from] QueryError),
    /// The worker failed.
    #[error(transparent)]
    Worker(#[from] ReadError),
    /// The disk failed.
    #[error("cannot store the combined table: {0}")]
    Disk(#[from] io::Error),
}

/// The combined tables of one node. Cloning shares them.
#[derive(Debug, Clone)]
pub struct Combiner {
    specifications: Arc<Services>,
    multi_file: Arc<Services>,
}

/// The state that the tables of one pool share.
#[derive(Debug)]
struct Services {
    pool: Pool,
    index: Index,
    files: EditionFiles,
    root: PathBuf,
    batch_rows: u64,
    room_bytes: u64,
    stop: CancellationToken,
    /// The owner of the background tasks, which is set when the first of them starts.
    tasks: OnceLock<Tasks>,
    entries: Mutex<BTreeMap<TableId, Arc<TableEntry>>>,
    /// Wakes the background task.
    wake: Notify,
    /// Changes when a peer connects.
    new_peers: watch::Sender<()>,
    /// The free bytes on the disk, as the background task last measured them.
    free_bytes: watch::Sender<u64>,
    reads: Semaphore,
    fetches: Semaphore,
    fetches_of_agency: KeyedLimit<AgencyId>,
    retries: Semaphore,
    /// Held during a merge, which bounds their memory and processor time.
    merging: Arc<tokio::sync::Mutex<()>>,
    /// Held while an earlier state is built, and during the pause after that.
    earlier_turn: Arc<tokio::sync::Mutex<()>>,
    /// Held during an eviction, so that each sees the room that the previous one made.
    evicting: Mutex<()>,
    parts_made: AtomicU64,
    merges: AtomicU64,
    merge_milliseconds: AtomicU64,
    failures: AtomicU64,
}

impl Combiner {
    /// Creates the service, with its folder beside the agency's files. It does nothing until
    /// [`Self::start`] or the first request.
    pub fn new(
        index: Index,
        files: EditionFiles,
        settings: CombinedSettings,
        stop: CancellationToken,
    ) -> Self {
        Self {
            specifications: Services::new(
                Pool::Specifications,
                index.clone(),
                files.clone(),
                settings,
                stop.clone(),
            ),
            multi_file: Services::new(Pool::MultiFile, index, files, settings, stop),
        }
    }

    /// Starts the background task, which also deletes the withdrawn rows of an earlier process.
    pub fn start(&self) {
        self.start_in(&self.specifications.stop.clone().into());
    }

    /// Like [`Self::start`], with an owner for all background tasks. Only the first start counts.
    #[doc(hidden)]
    pub fn start_in(&self, tasks: &Tasks) {
        for services in [&self.specifications, &self.multi_file] {
            if services.tasks.set(tasks.clone()).is_ok() {
                tasks.spawn_cancellable("combined table upkeep", Arc::clone(services).run_upkeep());
                if services.pool == Pool::Specifications {
                    tasks.spawn_cancellable("missing records", services.index.clone().watch_gaps());
                }
            }
        }
    }

    /// Returns the table if it is up to date. This takes one system call.
    pub fn current(&self, specification: &Specification) -> Option<Arc<CombinedTable>> {
        self.specifications.current(TableId::Specification(specification.id))
    }

    /// Like [`Self::current`], or else the last version of a large table. It reads the disk.
    #[doc(hidden)]
    pub fn at_hand(
        &self,
        specification: &Specification,
    ) -> Result<Option<Arc<CombinedTable>>, IndexError> {
        if let Some(table) = self.current(specification) {
            return Ok(Some(table));
        }

        // The last version answers while the background task builds the next one.
        let id = TableId::Specification(specification.id);
        let entry = self.specifications.entries.lock().get(&id).cloned();
        self.specifications.wake.notify_one();
        match entry {
            Some(entry) => entry.last_version(&self.specifications.index),
            None => Ok(None),
        }
    }

    /// Returns the table as of this call. It is partial if files do not arrive in time.
    ///
    /// Concurrent calls share the work, and it goes on if the caller gives up.
    pub async fn table(
        &self,
        specification: &Specification,
    ) -> Result<Arc<CombinedTable>, CombineError> {
        self.start();
        self.specifications.table(TableId::Specification(specification.id)).await
    }

    /// Returns a multi-file table if it is built and up to date. This takes one system call.
    pub fn current_files(&self, table: &MultiFileTable) -> Option<MergedFiles> {
        let merged = MergedFiles::new(self.multi_file.current(table.into())?)?;
        (merged.description() == table).then_some(merged)
    }

    /// Like [`Self::current_files`], and starts to build a table that is not ready.
    pub fn prepare_files(&self, table: &MultiFileTable) -> Option<MergedFiles> {
        self.start();
        self.multi_file.entry(table.into()).mark_used();
        self.multi_file.wake.notify_one();
        self.current_files(table)
    }

    /// Like [`Self::table`], for a multi-file table.
    pub async fn merge_files(&self, table: &MultiFileTable) -> Result<MergedFiles, CombineError> {
        if let Some(current) = self.current_files(table) {
            return Ok(current);
        }
        self.start();
        let merged = if table.is_earlier() {
            Box::pin(self.multi_file.earlier_state(table)).await?
        } else {
            self.multi_file.table(table.into()).await?
        };
        MergedFiles::new(merged).ok_or(CombineError::Gone)
    }

    /// Returns the hash of a table's state, unless it has just changed. It reads the disk, but needs
    /// only the signed schemas.
    pub(crate) fn state_hash(
        &self,
        table: &MultiFileTable,
    ) -> Result<Option<StateHash>, IndexError> {
        if let Some(merged) = self.current_files(table) {
            return Ok(Some(merged.state_hash()));
        }
        let columns = plan::columns_of_state(&self.multi_file.index, table)?;
        Ok(columns.map(|columns| columns.state_hash))
    }

    /// Returns the columns that some files of a table lack, each with those files. It reads the disk,
    /// but needs only the signed schemas.
    pub fn incomplete_columns(
        &self,
        table: &MultiFileTable,
    ) -> Result<Vec<(String, Vec<String>)>, IndexError> {
        let plan = plan::Plan::update(&self.multi_file.index, table.into(), None, None)?;
        let columns = plan.and_then(|(plan, _)| plan.own_columns.clone());
        Ok(columns.map_or_default(|columns| columns.incomplete_columns()))
    }

    /// Reports how a file follows a definition: first its main table, whatever its columns, and
    /// then each other table that a combined table would include. A worker does the work.
    pub async fn conformance(
        &self,
        definition: &Definition,
        file: &ReadFile,
    ) -> Result<Vec<Report>, CombineError> {
        let publisher = &self.specifications.files.publisher;
        let tables = file.open_tables()?;
        let files = publisher.files();
        files.demand_room(tables.metadata()?.len()).map_err(|_| CombineError::NoRoom)?;

        let output = files.draft();
        let task = Task::UsableAndMain(definition.clone());
        publisher.readers().conform(&task, tables, output.path()).await?;
        blocking(move || read_reports(output.path())).await
    }

    /// Returns the figures for the metrics, of both pools together.
    pub fn figures(&self) -> CombinedFigures {
        let pools = [&self.specifications, &self.multi_file];
        let entries: Vec<_> = pools.iter().flat_map(|pool| pool.tables_by_last_use()).collect();
        let total = |counter: fn(&Services) -> &AtomicU64| {
            pools.iter().map(|pool| counter(pool).load(Ordering::Relaxed)).sum()
        };
        CombinedFigures {
            tables: entries.iter().filter(|entry| entry.folder.bytes() > 0).count() as u64,
            bytes: pools.iter().map(|pool| pool.bytes()).sum(),
            files_waiting: entries.iter().map(|entry| entry.parts.awaited() as u64).sum(),
            parts_made: total(|pool| &pool.parts_made),
            merges: total(|pool| &pool.merges),
            merge_milliseconds: total(|pool| &pool.merge_milliseconds),
            failures: total(|pool| &pool.failures),
        }
    }
}

impl Services {
    fn new(
        pool: Pool,
        index: Index,
        files: EditionFiles,
        settings: CombinedSettings,
        stop: CancellationToken,
    ) -> Arc<Self> {
        Arc::new(Self {
            pool,
            index,
            root: files.publisher.files().folder().with_file_name(data_folder::COMBINED),
            files,
            room_bytes: pool.room_bytes(settings),
            batch_rows: pool.batch_rows(settings),
            stop,
            tasks: OnceLock::new(),
            entries: Mutex::default(),
            wake: Notify::new(),
            new_peers: watch::Sender::new(()),
            free_bytes: watch::Sender::new(0),
            reads: Semaphore::new(pool.reads_at_once()),
            fetches: Semaphore::new(pool.fetches_at_once()),
            fetches_of_agency: KeyedLimit::new(FETCHES_OF_AGENCY),
            retries: Semaphore::new(RETRIES_AT_ONCE),
            merging: Arc::default(),
            earlier_turn: Arc::default(),
            evicting: Mutex::default(),
            parts_made: AtomicU64::new(0),
            merges: AtomicU64::new(0),
            merge_milliseconds: AtomicU64::new(0),
            failures: AtomicU64::new(0),
        })
    }

    fn current(&self, id: TableId) -> Option<Arc<CombinedTable>> {
        let entry = self.entries.lock().get(&id).cloned()?;
        entry.mark_used();
        entry.current(&self.index)
    }

    /// Returns a table. It waits up to `WAIT_MAX` for missing files, and then merges those that it
    /// has.
    async fn table(self: &Arc<Self>, id: TableId) -> Result<Arc<CombinedTable>, CombineError> {
        let entry = self.entry(id);
        let files_deadline = Instant::now() + WAIT_MAX;
        let build = async {
            loop {
                entry.mark_used();
                let may_wait_for_files = Instant::now() < files_deadline;
                let goal = if may_wait_for_files { UpdateGoal::Settled } else { UpdateGoal::Now };
                if let Some(table) = self.advance(&entry, goal).await? {
                    return Ok(table);
                }
                timeout_at(files_deadline, entry.parts.attempted()).await.ok();
            }
        };
        timeout(REQUEST_MAX, build).await.unwrap_or(Err(CombineError::Building))
    }

    fn tasks(&self) -> &Tasks {
        self.tasks.get().expect("all work begins with `Combiner::start_in`")
    }

    fn entry(&self, id: TableId) -> Arc<TableEntry> {
        let new = || Arc::new(TableEntry::new(id, self.root.join(id.to_string())));
        Arc::clone(self.entries.lock().entry(id).or_insert_with(new))
    }

    /// Brings a table as far towards `goal` as is possible without waiting for files.
    async fn advance(
        self: &Arc<Self>,
        entry: &Arc<TableEntry>,
        goal: UpdateGoal,
    ) -> Result<Option<Arc<CombinedTable>>, CombineError> {
        let mut state = Arc::clone(&entry.state).lock_owned().await;
        let services = Arc::clone(self);
        let prepared_entry = Arc::clone(entry);
        // The lock on the state moves to the blocking thread and back.
        let prepare =
            move || prepared_entry.prepare(&services, &mut state, goal).map(|step| (step, state));
        let (step, mut state) = blocking(prepare).await?;
        let chosen = match step {
            UpdateStep::Ready(table) => return Ok(Some(table)),
            UpdateStep::Waiting => return Ok(None),
            UpdateStep::Merge(chosen) => *chosen,
        };

        let merge_lock = Arc::clone(&self.merging).lock_owned().await;
        let services = Arc::clone(self);
        let merged_entry = Arc::clone(entry);
        blocking(move || {
            // The closure owns the lock, because a merge continues even if the request is
            // cancelled.
            let _merge_lock = merge_lock;
            merged_entry.merge(&services, &mut state, chosen)
        })
        .await
    }
}

/// Returns the reports of the tables that a worker has conformed.
fn read_reports(worker_output: &Path) -> Result<Vec<Report>, CombineError> {
    let (outcomes, _) = read_outcomes(worker_output)?;
    let mut reports = Vec::new();
    for outcome in outcomes {
        match outcome {
            TableOutcome::Conformed { report, .. } => reports.push(*report),
            TableOutcome::TooLarge => return Err(CombineError::TooLarge),
            TableOutcome::OtherColumns | TableOutcome::Unreadable => {}
        }
    }
    Ok(reports)
}

fn hash_of(value: &impl Serialize) -> blake3::Hash {
    blake3::hash(&serde_json::to_vec(value).expect("it has only texts, numbers and lists"))
}

impl From<JoinError> for CombineError {
    fn from(error: JoinError) -> Self {
        Self::Disk(error.into())
    }
}
