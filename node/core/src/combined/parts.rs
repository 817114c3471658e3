//! Makes the parts of a combined table: each file is fetched and conformed once, by its own task.
//!
//! Invariant: a task lives only as long as its file is in the plan, and a part that arrives later
//! is deleted. A task that fails tries again by itself, and no request waits for that.

use std::cell::LazyCell;
use std::collections::HashMap;
use std::fs::File;
use std::io::{self, Seek as _};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use blake3::Hash;
use dela_files::{Contents, Draft, Files, Instructions};
use dela_tables::WarningCode;
use dela_tables::combine::Profile;
use dela_tables::limits::COMBINED_PARTS_MAX;
use dela_tables::specification::Report;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tokio_util::sync::{CancellationToken, DropGuard};

use super::entry::TableEntry;
use super::folder::{PART, SealedFile};
use super::plan::{Plan, PlannedFile};
use super::table::Absence;
use super::upkeep::Shortage;
use super::{Services, WAIT_MAX};
use crate::files::availability::servable_editions;
use crate::files::cache::CacheError;
use crate::files::tables::instructions;
use crate::publish::storage::edition_files::{EditionError, SharedEdition};
use crate::sandbox::ReadError;
use crate::sandbox::conform::{TableOutcome, Task, read_outcomes};
use crate::tasks::{Backoff, spawn_blocking};

/// The pauses after temporary failures, such as an unreachable file.
const RETRY: Backoff = Backoff::new(Duration::from_secs(2), RETRY_MAX);

/// The longest such pause, and the pause after any other failure, which costs a whole reading.
const RETRY_MAX: Duration = Duration::from_secs(10 * 60);

/// How much space must be freed before a file that failed on a full disk is tried again early. Less
/// than this comes and goes with logs and temporary files.
const FREED_BYTES_MIN: u64 = 4 * 1024 * 1024;

/// The most bytes of reports of one table, which stay in memory: 8 KiB for each of its parts.
const REPORT_BYTES_MAX: u64 = 8 * 1024 * COMBINED_PARTS_MAX as u64;

/// A conformed table in a part's file.
#[derive(Debug, Clone)]
pub(super) struct PartTable {
    pub(super) range: Range<u64>,
    pub(super) profile: Arc<Profile>,
    pub(super) report: Arc<Report>,
}

impl PartTable {
    pub(super) fn has_warning(&self, code: WarningCode) -> bool {
        self.report.warnings.iter().any(|warning| warning.is(code))
    }
}

/// The conformed tables of one edition.
#[derive(Debug)]
pub(super) struct Part {
    pub(super) file: SealedFile,
    /// Each table of the edition, or the reason why it is not conformed.
    pub(super) tables: Vec<Result<PartTable, Absence>>,
    report_bytes: u64,
}

impl Part {
    /// Reads the outcomes of a part's tables. Deletes the file if they cannot be read.
    fn read(file: SealedFile) -> io::Result<Self> {
        let (outcomes, report_bytes) = read_outcomes(file.path()).inspect_err(|_| file.remove())?;
        let tables = outcomes.into_iter().map(|outcome| match outcome {
            TableOutcome::Conformed { range, profile, report } => {
                Ok(PartTable { range, profile: profile.into(), report: report.into() })
            }
            TableOutcome::OtherColumns => Err(Absence::OtherColumns),
            TableOutcome::TooLarge => Err(Absence::TooLarge),
            TableOutcome::Unreadable => Err(Absence::Unreadable),
        });
        Ok(Self { file, tables: tables.collect(), report_bytes })
    }

    /// Returns the tables that are conformed, with their indices in the edition.
    pub(super) fn conformed_tables(&self) -> impl Iterator<Item = (usize, &PartTable)> {
        self.tables
            .iter()
            .enumerate()
            .filter_map(|(index, table)| Some((index, table.as_ref().ok()?)))
    }

    /// Returns whether a table, or some of its rows, is left out because of a limit.
    pub(super) fn exceeds_limit(&self) -> bool {
        self.tables.iter().any(|table| match table {
            Ok(table) => table.has_warning(WarningCode::RowsLeftOut),
            Err(reason) => *reason == Absence::TooLarge,
        })
    }

    /// Returns whether the edition, or a member of it, cannot be read as a table.
    pub(super) fn is_partly_unreadable(&self) -> bool {
        self.tables.is_empty()
            || self.tables.iter().any(|table| matches!(table, Err(Absence::Unreadable)))
    }
}

/// A file's part, or the reason why it has none now.
pub(super) type Outcome = Result<Arc<Part>, Absence>;

#[derive(Debug)]
struct Slot {
    outcome: Outcome,
    /// Whether the first attempt is still going on.
    is_awaited: bool,
    /// Stops the task.
    _task: DropGuard,
}

#[derive(Debug, Default)]
struct Slots {
    by_key: HashMap<Hash, Slot>,
    /// Increases whenever an outcome changes.
    generation: u64,
    awaited: usize,
    /// The sizes of all parts together.
    sizes: Sizes,
    /// The last time that a first attempt began or ended.
    progress_at: Option<Instant>,
}

/// The parts of one combined table.
#[derive(Debug, Default)]
pub(super) struct Parts(watch::Sender<Slots>);

impl Slots {
    fn recount(&mut self) {
        self.generation += 1;
        self.awaited = self.by_key.values().filter(|slot| slot.is_awaited).count();
        let sizes = self.by_key.values().map(|slot| Sizes::of(&slot.outcome));
        self.sizes = sizes.fold(Sizes::default(), Sizes::plus);
    }
}

/// The space that some parts take: their files on the disk, and their reports in memory.
#[derive(Debug, Clone, Copy, Default)]
struct Sizes {
    file_bytes: u64,
    report_bytes: u64,
}

impl Sizes {
    fn of(outcome: &Outcome) -> Self {
        let Ok(part) = outcome else { return Self::default() };
        Self { file_bytes: part.file.bytes(), report_bytes: part.report_bytes }
    }

    const fn plus(self, other: Self) -> Self {
        Self {
            file_bytes: self.file_bytes + other.file_bytes,
            report_bytes: self.report_bytes + other.report_bytes,
        }
    }

    const fn minus(self, other: Self) -> Self {
        Self {
            file_bytes: self.file_bytes - other.file_bytes,
            report_bytes: self.report_bytes - other.report_bytes,
        }
    }
}

impl Parts {
    pub(super) fn generation(&self) -> u64 {
        self.0.borrow().generation
    }

    /// Returns the size of their files.
    pub(super) fn bytes(&self) -> u64 {
        self.0.borrow().sizes.file_bytes
    }

    /// Returns the number of files whose first attempt is still going on.
    pub(super) fn awaited(&self) -> usize {
        self.0.borrow().awaited
    }

    /// Returns whether waiting is likely to bring more parts. A download that has stalled, or that
    /// takes minutes, does not delay every request.
    pub(super) fn is_progressing(&self) -> bool {
        let slots = self.0.borrow();
        slots.awaited > 0 && slots.progress_at.is_some_and(|at| at.elapsed() < WAIT_MAX)
    }

    /// Waits until every file has had its first attempt.
    pub(super) async fn attempted(&self) {
        self.0.subscribe().wait_for(|slots| slots.awaited == 0).await.map(drop).ok();
    }

    /// Returns the outcomes, and their generation.
    pub(super) fn outcomes(&self) -> (HashMap<Hash, Outcome>, u64) {
        let slots = self.0.borrow();
        let outcomes = slots.by_key.iter().map(|(key, slot)| (*key, slot.outcome.clone()));
        (outcomes.collect(), slots.generation)
    }

    /// Forgets the files whose keys are rejected, and stops their tasks.
    pub(super) fn retain(&self, is_kept: impl Fn(&Hash) -> bool) {
        self.0.send_if_modified(|slots| {
            let before = slots.by_key.len();
            slots.by_key.retain(|key, _| is_kept(key));
            let is_changed = slots.by_key.len() < before;
            if is_changed {
                slots.recount();
            }
            is_changed
        });
    }

    /// Gives each file of the plan a slot unless it has one. Returns those files, each with the token that
    /// is cancelled when its slot is dropped.
    fn add_slots(
        &self,
        plan: &Plan,
        node_stop: &CancellationToken,
    ) -> Vec<(PlannedFile, CancellationToken)> {
        let mut new_files = Vec::new();
        self.0.send_if_modified(|slots| {
            for file in plan.wanted_files() {
                slots.by_key.entry(file.key).or_insert_with(|| {
                    let stop = node_stop.child_token();
                    new_files.push((file.clone(), stop.clone()));
                    Slot {
                        outcome: Err(Absence::Pending),
                        is_awaited: true,
                        _task: stop.drop_guard(),
                    }
                });
            }
            let is_changed = !new_files.is_empty();
            if is_changed {
                slots.recount();
                slots.progress_at = Some(Instant::now());
            }
            is_changed
        });
        new_files
    }

    /// Records an outcome. Returns whether the file is still wanted.
    fn record(&self, key: &Hash, outcome: Outcome) -> bool {
        let mut is_wanted = false;
        self.0.send_if_modified(|slots| {
            let Some(slot) = slots.by_key.get_mut(key) else { return false };
            is_wanted = true;

            let is_same_failure =
                matches!((&slot.outcome, &outcome), (Err(old), Err(new)) if old == new);
            let was_awaited = core::mem::take(&mut slot.is_awaited);
            slots.sizes = slots.sizes.minus(Sizes::of(&slot.outcome)).plus(Sizes::of(&outcome));
            slot.outcome = outcome;
            if was_awaited {
                slots.awaited -= 1;
                slots.progress_at = Some(Instant::now());
            }
            if was_awaited || !is_same_failure {
                slots.generation += 1;
            }
            true
        });
        is_wanted
    }
}

/// Starts a task for each file of the plan that has none. `stored` has the parts on the disk.
pub(super) fn start(
    services: &Arc<Services>,
    entry: &Arc<TableEntry>,
    plan: &Plan,
    stored: &HashMap<Hash, PathBuf>,
) {
    let new_files = entry.parts.add_slots(plan, &services.stop);

    let default_task =
        LazyCell::new(|| Arc::new(Task::Usable((*plan.specification.definition).clone())));
    for (file, stop) in new_files {
        let job = PartJob {
            services: Arc::clone(services),
            entry: Arc::clone(entry),
            task: file.task.clone().unwrap_or_else(|| Arc::clone(&default_task)),
            stored: stored.get(&file.key).cloned(),
            file,
        };
        let task = stop.run_until_cancelled_owned(Arc::new(job).run());
        services.tasks().spawn_cancellable("combined table part", task);
    }
}

/// The work on one file.
#[derive(Debug)]
struct PartJob {
    services: Arc<Services>,
    entry: Arc<TableEntry>,
    task: Arc<Task>,
    file: PlannedFile,
    /// The path of its part, if one was already on the disk.
    stored: Option<PathBuf>,
}

/// The result of searching for a file on this node.
enum LocalSource {
    /// Its part was on the disk, and is recorded.
    Part,
    /// Its stored tables.
    Tables(File),
    /// It must be fetched, or read again.
    Edition(Box<(SharedEdition, Instructions)>),
}

/// The result of an attempt that did not fail.
enum Attempt {
    /// The part is recorded.
    Recorded,
    /// The file exceeds the small allowance, so it waits for a request for the table.
    NeedsRequest,
}

/// Waits for a new measurement with clearly more than `before` bytes, or for ever if there was no
/// shortage.
async fn space_freed(mut free_bytes: watch::Receiver<u64>, before: Option<u64>) {
    if let Some(before) = before {
        while free_bytes.changed().await.is_ok() {
            if free_bytes.borrow().saturating_sub(before) >= FREED_BYTES_MIN {
                return;
            }
        }
    }
    std::future::pending::<()>().await;
}

impl PartJob {
    async fn run(self: Arc<Self>) {
        let mut new_peers = self.services.new_peers.subscribe();
        let mut failures = 0_u32;
        let mut retry_permit = None;
        let mut is_requested = false;
        loop {
            // A peer or a request that arrives during the attempt must end the wait after it.
            new_peers.mark_unchanged();
            is_requested |= self.entry.is_requested();
            let next_request = self.entry.requested.notified();

            let attempt = Box::pin(self.attempt(is_requested)).await;
            drop(retry_permit.take());
            let reason = match attempt {
                Ok(Attempt::Recorded) => return,
                Ok(Attempt::NeedsRequest) => {
                    self.record_absence(Absence::Pending);
                    next_request.await;
                    is_requested = true;
                    continue;
                }
                Err(reason) => reason,
            };

            // A full disk fails any step, also in a worker, whose error does not name the cause.
            let low_free_bytes = self.services.free_bytes_if_short(self.file.bytes);
            let blames_disk = low_free_bytes.is_some() && !reason.is_temporary();
            let reason = if blames_disk { Absence::LowDisk } else { reason };
            self.record_absence(reason);

            if reason.is_temporary() {
                failures = failures.saturating_add(1);
                tokio::select! {
                    () = sleep(RETRY.pause(failures)) => {}
                    Ok(()) = new_peers.changed() => {}
                    () = space_freed(self.services.free_bytes.subscribe(), low_free_bytes) => {}
                }
            } else {
                sleep(RETRY_MAX).await;
            }
            retry_permit = self.services.retries.acquire().await.ok();
        }
    }

    /// Records why the file has no part. Anything but a wait counts as a failure.
    fn record_absence(&self, reason: Absence) {
        self.entry.parts.record(&self.file.key, Err(reason));
        self.services.wake.notify_one();
        if reason != Absence::Pending {
            self.services.failures.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Makes and records the part. Unless the table was requested, another agency's file is
    /// parsed with the small allowance.
    async fn attempt(self: &Arc<Self>, is_requested: bool) -> Result<Attempt, Absence> {
        let services = &self.services;
        let read_permits = (self.entry.reads.acquire().await, services.reads.acquire().await);
        let (edition, instructions) = match self.blocking(Self::find_local_source).await? {
            LocalSource::Part => return Ok(Attempt::Recorded),
            LocalSource::Tables(tables) => return self.conform(tables).await,
            LocalSource::Edition(edition) => *edition,
        };
        drop(read_permits);

        // These are held to the end, so that the cache does not fill with files that wait.
        let _agency_permit = services.fetches_of_agency.acquire(self.file.named.agency).await;
        let _fetch_permit = services.fetches.acquire().await;
        if !is_requested {
            let is_parsed = Box::pin(services.files.prefetch(&edition, &instructions)).await;
            if !is_parsed.map_err(|error| self.absence_reason(&error))? {
                return Ok(Attempt::NeedsRequest);
            }
        }

        let first_table = 0;
        let read = Box::pin(services.files.read(&edition, instructions, first_table)).await;
        let (files, _) = read.map_err(|error| self.absence_reason(&error))?;
        let tables = self.blocking(move |job| job.open_tables(&files)).await?;
        let _read_permit = services.reads.acquire().await;
        self.conform(tables.ok_or(Absence::Pending)?).await
    }

    fn find_local_source(&self) -> Result<LocalSource, Absence> {
        if let Some(part) = self.stored_part() {
            self.record(part)?;
            return Ok(LocalSource::Part);
        }
        self.demand_room(Sizes::default())?;

        // If the edition or its schema has just changed, the next plan replaces this task.
        let (edition, instructions) = self.planned_edition().ok_or(Absence::Pending)?;
        let folder = self
            .services
            .files
            .local_folder(&edition)
            .map_err(|error| self.absence_reason(&error))?;
        if let Some(folder) = folder
            && let Ok(Some(tables)) = self.open_tables(&folder)
        {
            return Ok(LocalSource::Tables(tables));
        }
        Ok(LocalSource::Edition(Box::new((edition, instructions))))
    }

    /// Returns the part that was already on the disk, if it is intact.
    fn stored_part(&self) -> Option<Part> {
        let file = SealedFile::verify(self.stored.as_deref()?)?;
        Part::read(file).ok()
    }

    /// Returns the edition and its instructions, if both are still those of the plan.
    fn planned_edition(&self) -> Option<(SharedEdition, Instructions)> {
        let index = &self.services.index;
        let planned = &self.file;
        let servable_files = servable_editions(index, planned.named)?;
        let file = servable_files.into_iter().find(|file| file.name == planned.name)?;
        let edition = file.editions.into_iter().find(|edition| edition.file == planned.edition)?;

        let instructions = instructions(index, planned.named, &planned.name, &edition).ok()?;
        if instructions.key() != planned.instructions {
            return None;
        }
        Some((
            SharedEdition { named: planned.named, name: planned.name.clone(), edition },
            instructions,
        ))
    }

    /// Opens the stored tables, if they are intact and were read by the planned instructions.
    fn open_tables(&self, files: &Files) -> Result<Option<File>, Absence> {
        let Ok(mut file) = files.open_tables(&self.file.edition) else { return Ok(None) };
        let Ok(contents) = Contents::read(&mut file) else { return Ok(None) };
        if file.rewind().is_err() || contents.key != self.file.instructions {
            return Ok(None);
        }
        if contents.is_interrupted {
            return Err(Absence::Pending);
        }
        Ok(Some(file))
    }

    /// Conforms a file's tables in the sandbox, and stores and records the result as a part.
    async fn conform(self: &Arc<Self>, tables: File) -> Result<Attempt, Absence> {
        let bytes = tables.metadata().map_or(0, |metadata| metadata.len());
        let draft = self.blocking(move |job| job.draft_with_room(bytes)).await?;

        let sandbox = self.services.files.publisher.readers();
        let conformed = sandbox.conform(&self.task, tables, draft.path());
        conformed.await.map_err(|error| match error {
            ReadError::NotStarted(cause) if cause.kind() == io::ErrorKind::InvalidData => {
                Absence::Unreadable
            }
            error => self.passing_failure(&error),
        })?;
        self.services.parts_made.fetch_add(1, Ordering::Relaxed);

        self.blocking(move |job| job.seal_and_record(&draft)).await?;
        Ok(Attempt::Recorded)
    }

    /// Makes room for a part of `bytes`, and returns the place to write it to.
    fn draft_with_room(&self, bytes: u64) -> Result<Draft, Absence> {
        self.demand_room(Sizes { file_bytes: bytes, report_bytes: 0 })?;
        if !self.services.has_room(bytes) {
            self.entry.delete_standby().map_err(|error| self.passing_failure(&error))?;
        }
        self.services.make_room(&self.entry, bytes).map_err(|shortage| match shortage {
            Shortage::Temporary => Absence::Pending,
            Shortage::Lasting => Absence::TooLarge,
        })?;
        self.entry.folder.draft().map_err(|error| self.passing_failure(&error))
    }

    fn seal_and_record(&self, draft: &Draft) -> Result<(), Absence> {
        let sealed = self.entry.folder.seal(draft, &self.file.key, PART);
        let part = sealed.and_then(Part::read).map_err(|error| self.passing_failure(&error))?;
        self.record(part)
    }

    /// Fails if the parts would take more than half of the room. The merged table needs the rest.
    fn demand_room(&self, added: Sizes) -> Result<(), Absence> {
        let used = self.entry.parts.0.borrow().sizes;
        let fits = used.file_bytes.saturating_add(added.file_bytes) < self.services.room_bytes / 2
            && used.report_bytes + added.report_bytes <= REPORT_BYTES_MAX;
        if fits { Ok(()) } else { Err(Absence::TooLarge) }
    }

    fn record(&self, part: Part) -> Result<(), Absence> {
        let file = part.file.clone();
        let room =
            self.demand_room(Sizes { file_bytes: file.bytes(), report_bytes: part.report_bytes });
        if room.is_err() || !self.entry.parts.record(&self.file.key, Ok(Arc::new(part))) {
            file.remove();
        }
        self.services.wake.notify_one();
        room
    }

    /// Converts a failure to read an edition to the reason why its file is absent from the table.
    fn absence_reason(&self, error: &EditionError) -> Absence {
        match error {
            EditionError::Cache(CacheError::Nowhere(_)) | EditionError::Lost => {
                Absence::Unreachable
            }
            EditionError::Cache(CacheError::Disk(error)) | EditionError::Disk(error) => {
                match error.kind() {
                    io::ErrorKind::NotFound => Absence::Pending,
                    io::ErrorKind::FileTooLarge | io::ErrorKind::StorageFull => Absence::TooLarge,
                    _ => self.passing_failure(error),
                }
            }
            EditionError::Cache(_) | EditionError::Reading => Absence::Pending,
            EditionError::NoTable(..) => Absence::Unreadable,
            other => self.passing_failure(other),
        }
    }

    /// Returns the reason for a failure of the machine, which says nothing about the file.
    fn passing_failure(&self, error: &dyn std::error::Error) -> Absence {
        let dataset = self.file.named.dataset;
        let name = self.file.name.as_str();
        tracing::warn!(%error, %dataset, name, "cannot add a file to a combined table yet");
        if self.services.free_bytes_if_short(self.file.bytes).is_some() {
            return Absence::LowDisk;
        }
        self.services.failures.fetch_add(1, Ordering::Relaxed);
        Absence::Pending
    }

    async fn blocking<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Self) -> Result<T, Absence> + Send + 'static,
    ) -> Result<T, Absence> {
        let job = Arc::clone(self);
        spawn_blocking(move || work(&job)).await.unwrap_or(Err(Absence::Pending))
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    /// Polls a future once.
    fn is_ready(future: &mut (impl Future<Output = ()> + Unpin)) -> bool {
        future.now_or_never().is_some()
    }

    #[test]
    fn a_file_that_failed_on_a_full_disk_is_retried_when_space_is_freed() {
        let free_at_failure = 100;
        let free_bytes = watch::Sender::new(u64::MAX);
        let mut retry = Box::pin(space_freed(free_bytes.subscribe(), Some(free_at_failure)));
        assert!(!is_ready(&mut retry), "the measurement is from before the disk was full");

        free_bytes.send_replace(FREED_BYTES_MIN);
        assert!(!is_ready(&mut retry), "too little has been freed since the failure");

        free_bytes.send_replace(free_at_failure + FREED_BYTES_MIN);
        assert!(is_ready(&mut retry));
    }

    #[test]
    fn freed_space_does_not_retry_a_file_that_failed_for_another_reason() {
        let no_shortage = None;
        let free_bytes = watch::Sender::new(u64::MAX);
        let mut retry = Box::pin(space_freed(free_bytes.subscribe(), no_shortage));

        free_bytes.send_replace(FREED_BYTES_MIN + 100);

        assert!(!is_ready(&mut retry));
    }
}
