//! Harvest sources: URLs from which the node keeps its agency's catalogue in sync.
//!
//! Each source is harvested periodically. New and changed entries are published immediately.
//! Missing entries are withdrawn once they have been absent for long enough (`shrink_guard`).
//! [`Scheduler`] runs the harvests, and [`Sources`] stores their state.
//!
//! Invariants:
//! - A source withdraws only entries that it published, and only if no other source has them.
//! - Every run ends, by timeout, by cancellation or with the process, and leaves nothing that would
//!   block the next run.
//! - A response with validation errors is imported like any other, unless the source is strict. It
//!   is then rejected before planning.
//! - A restored source is not harvested until a person resumes it. It may have been removed since.
//! - The reported status of a source is the result of its last run.
//! - The entries that a source will manage are saved before they are published, so every harvested
//!   entry has a source that can withdraw it.
//! - A dataset is not withdrawn because a single response lacks it, unless its source marks it as
//!   private, it has a new IRI, someone accepts the withdrawal, or the grace period is zero.
//! - A harvest that lacks some of its source's records withdraws nothing.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use dela_catalogue::cause::phrase::SOURCE_RESTORED;
use dela_os::atomic_file::{folder_of, list_folder};
use dela_os::data_folder::{self, damage, went_back};
use dela_os::disk;
use dela_os::state_file::{self, StateFile};
use dela_protocol::api::{
    Extended, ListingSettings, NewSource, Source, SourceChange, SourceFiles, SourcePublishers,
    SourceState, SourcesStatus,
};
use dela_protocol::time::Timestamp;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;
use tokio::task::JoinError;
use tokio_util::sync::CancellationToken;

use crate::fetch;
use crate::publish::Shares;

mod choice;
mod doubles;
mod entry;
pub(super) mod listing;
mod organisations;
mod private;
mod run;
mod scheduler;
mod shrink_guard;
mod takeover;
pub(crate) use entry::LostAttachment;
use entry::SourceEntry;
pub use scheduler::{READ_MAX, Scheduler, SourceAccess};

use crate::fetch::backoff;

/// The maximum number of sources. A lister may have one for each of Sweden's 650 catalogues, and
/// each source costs a file, three metrics and a place in the schedule.
pub const SOURCES_MAX: usize = 1_000;

/// The default interval. A change in the morning is published in the afternoon, and four requests a
/// day, mostly answered with 304, put no load on a server.
const EVERY_MINUTES: u32 = 6 * 60;

/// The permitted intervals: from five minutes, which suits a server on the same machine, to a
/// month.
const EVERY_MINUTES_RANGE: core::ops::RangeInclusive<u32> = 5..=30 * 24 * 60;

/// The default grace period. It lets a source that breaks on a Friday evening be fixed on Monday.
const GRACE_HOURS: u32 = 72;

/// The longest grace period: three months.
const GRACE_HOURS_MAX: u32 = 90 * 24;

const SOURCE: StateFile<SourceEntry> = StateFile::declared("sources/*");

/// The reason that an operation on a source failed.
#[derive(Debug, thiserror::Error)]
pub enum SourceFault {
    /// No source has that id or URL.
    #[error("there is no source {0}")]
    NotFound(String),
    /// The URL is already a source.
    #[error("that URL is already registered as the source {0}")]
    Known(String),
    /// The URL is invalid or not permitted.
    #[error("{0}")]
    BadAddress(String),
    /// A setting is out of range.
    #[error("{name} is {found}, but must be from {least} to {most}")]
    OutOfRange {
        /// The name of the setting.
        name: &'static str,
        /// The value that was given.
        found: u32,
        /// The minimum.
        least: u32,
        /// The maximum.
        most: u32,
    },
    /// The limit on sources has been reached.
    #[error("the limit of {SOURCES_MAX} sources has been reached")]
    TooMany,
    /// The source is being harvested.
    #[error("a harvest of the source {id} has been running since {since}")]
    Busy {
        /// The id of the source.
        id: String,
        /// When the harvest started.
        since: Timestamp,
    },
    /// The source has no pending withdrawals to accept.
    #[error("the source {0} has no pending withdrawals")]
    NothingWaits(String),
    /// The file of a source cannot be written.
    #[error("cannot save the source: {0}")]
    File(#[from] io::Error),
    /// The parser sandbox cannot be started.
    #[error("the node cannot start a parser process: {0}")]
    Reader(#[source] io::Error),
    /// The run was cancelled.
    #[error("the run was cancelled")]
    Cancelled,
    /// The node is stopping.
    #[error("the node is stopping")]
    Stopped,
}

/// A blocking task panicked or the runtime is shutting down. Either way, the node is stopping.
impl From<JoinError> for SourceFault {
    fn from(_: JoinError) -> Self {
        Self::Stopped
    }
}

/// The sources of a node. Clones share their state.
#[derive(Debug, Clone)]
pub struct Sources {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    folder: PathBuf,
    shares: Shares,
    state: Mutex<State>,
    /// Wakes the scheduler when a source may be due earlier than it planned.
    pub(crate) changed: Notify,
}

#[derive(Debug, Default)]
struct State {
    entries: BTreeMap<String, SourceEntry>,
    running: BTreeMap<String, ActiveRun>,
}

#[derive(Debug, Clone)]
struct ActiveRun {
    since: Timestamp,
    stop: CancellationToken,
    /// Cancelled when the run has ended.
    ended: CancellationToken,
}

/// Returns the name of a source's file in the data folder.
fn state_name(id: &str) -> String {
    format!("{}/{id}", data_folder::SOURCES)
}

impl Sources {
    /// Loads the sources in a folder, and registers their entries in `shares`. The entries of a
    /// damaged source stay published.
    pub fn open(folder: &Path, shares: Shares) -> io::Result<Self> {
        std::fs::create_dir_all(folder)?;
        let mut entries = BTreeMap::new();
        for path in list_folder(folder)?.into_iter().filter(|path| path.extension().is_none()) {
            let Some(mut entry) = SOURCE.load(&path) else { continue };
            if path.file_name() != Some(entry.id.as_ref()) {
                damage::set_aside(&path, &"its name is not the id of its source");
                continue;
            }
            if went_back::waits(folder_of(folder), &state_name(&entry.id)) {
                entry.is_restored = true;
                // The catalogue may have changed since this response was published.
                entry.validators = None;
            }
            if entry.unended > 0 {
                tracing::warn!(
                    source = entry.id, again_at = %entry.next_run_at,
                    "the node stopped while harvesting a source; its next harvest is delayed"
                );
            }
            entries.insert(entry.id.clone(), entry);
        }

        let mut oldest_first: Vec<&SourceEntry> = entries.values().collect();
        oldest_first.sort_by_key(|entry| (entry.added_at, entry.id.clone()));
        for entry in oldest_first {
            entry.register(&shares);
        }

        let state = Mutex::new(State { entries, running: BTreeMap::new() });
        let folder = folder.to_owned();
        Ok(Self { inner: Arc::new(Inner { folder, shares, state, changed: Notify::new() }) })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.inner.state.lock()
    }

    fn file(&self, id: &str) -> PathBuf {
        self.inner.folder.join(id)
    }

    /// Returns all sources, in the order they were added.
    pub fn list(&self) -> Vec<Source> {
        let state = self.state();
        let mut sources: Vec<Source> =
            state.entries.values().map(|entry| state.view(entry)).collect();
        sources.sort_by_key(|source| (source.added_at, source.id.clone()));
        sources
    }

    /// Lets the sources run that wait because the node went back in time. Writes to the disk.
    pub(crate) fn stop_waiting(&self) -> Result<(), SourceFault> {
        let mut state = self.state();
        let waiting: Vec<_> =
            state.entries.values().filter(|entry| entry.is_restored).cloned().collect();
        for entry in waiting {
            self.save(&mut state, SourceEntry { is_restored: false, ..entry })?;
        }
        Ok(())
    }

    /// Fails if a source waits for a person after a restore. A script may request a harvest too.
    #[doc(hidden)]
    pub fn refuse_if_restored(&self, name: &str) -> Result<(), SourceFault> {
        let is_restored = self.state().find(name)?.is_restored;
        if is_restored { Err(SourceFault::BadAddress(SOURCE_RESTORED.to_owned())) } else { Ok(()) }
    }

    /// Returns one source by its id or URL.
    pub fn source(&self, name: &str) -> Result<Source, SourceFault> {
        let state = self.state();
        state.find(name).map(|entry| state.view(entry))
    }

    /// Returns the number of sources, and how many have each kind of problem.
    pub fn status(&self) -> SourcesStatus {
        let mut status = SourcesStatus::default();
        for source in self.list() {
            status.total += 1;
            status.failing += u64::from(source.state == SourceState::Failing);
            status.refused += u64::from(source.state == SourceState::Refused);
            let suspicion = source.waiting.as_ref().and_then(|waiting| waiting.suspicion);
            status.suspicious += u64::from(suspicion.is_some());
        }
        status
    }

    /// Adds a source, which is due at once.
    pub fn add(&self, new: &NewSource, now: Timestamp) -> Result<Source, SourceFault> {
        self.add_with(new, &ListingSettings::default(), now)
    }

    /// Like [`Self::add`], with the settings that say whose catalogue it is.
    #[doc(hidden)]
    pub fn add_with(
        &self,
        new: &NewSource,
        listing: &ListingSettings,
        now: Timestamp,
    ) -> Result<Source, SourceFault> {
        fetch::check_address(&new.address)
            .map_err(|error| SourceFault::BadAddress(error.to_string()))?;

        let id = id_of(&new.address);
        let mut state = self.state();
        if state.entries.contains_key(&id) {
            return Err(SourceFault::Known(id));
        }
        if state.entries.len() >= SOURCES_MAX {
            return Err(SourceFault::TooMany);
        }

        // `added_at` orders the sources, so it must differ even within one millisecond.
        let latest = state.entries.values().map(|entry| entry.added_at).max();
        let tick = core::time::Duration::from_millis(1);
        let added_at = latest.map_or(now, |latest| now.max(latest.after(tick)));
        let entry = SourceEntry {
            id,
            address: new.address.clone(),
            kind: new.kind.unwrap_or_default(),
            every_minutes: validated_interval(new.every_minutes.unwrap_or(EVERY_MINUTES))?,
            grace_hours: validated_grace(new.grace_hours.unwrap_or(GRACE_HOURS))?,
            strict: new.strict.unwrap_or_default(),
            listing: listing::merged(&ListingSettings::default(), listing)?,
            added_at,
            next_run_at: now,
            ..SourceEntry::default()
        };
        self.save(&mut state, entry)
    }

    /// Changes the settings of a source.
    pub fn change(
        &self,
        name: &str,
        change: &SourceChange,
        now: Timestamp,
    ) -> Result<Source, SourceFault> {
        let mut state = self.state();
        let mut entry = state.find(name)?.clone();

        if let Some(kind) = change.kind.filter(|kind| *kind != entry.kind) {
            entry.kind = kind;
            // The validators belong to a response in another format.
            entry.validators = None;
        }
        if let Some(strict) = change.strict.filter(|strict| *strict != entry.strict) {
            entry.strict = strict;
            // An unchanged response must be fetched again to be validated by the new rule.
            entry.validators = None;
        }

        if let Some(minutes) = change.every_minutes {
            entry.every_minutes = validated_interval(minutes)?;
            entry.next_run_at = entry.next_run_at.min(now.after(entry.every()));
        }
        if let Some(hours) = change.grace_hours {
            entry.grace_hours = validated_grace(hours)?;
        }
        if let Some(paused) = change.paused {
            entry.paused = paused;
            entry.is_restored = false;
        }
        self.save(&mut state, entry)
    }

    /// Changes whose catalogue a source is, or which of its publishers are wanted. It is then due at once.
    #[doc(hidden)]
    pub fn set_listing(
        &self,
        name: &str,
        change: &ListingSettings,
        now: Timestamp,
    ) -> Result<Source, SourceFault> {
        let mut state = self.state();
        let mut entry = state.find(name)?.clone();
        let listing = listing::merged(&entry.listing, change)?;
        if listing != entry.listing {
            entry.listing = listing;
            entry.publishers.other_publishers.clear();
            entry.repeat_harvest(now);
        }
        self.save(&mut state, entry)
    }

    /// Returns whose catalogue a source is, and the publishers in its last harvest.
    #[doc(hidden)]
    pub fn listing(&self, name: &str) -> Extended<ListingSettings, SourcePublishers> {
        let state = self.state();
        let found = state
            .find(name)
            .map(|entry| Extended { base: entry.listing.clone(), more: entry.publishers.clone() });
        found.unwrap_or_default()
    }

    /// Adds to a source its setting for uploaded files, and the datasets that it keeps for them.
    pub fn with_files(&self, source: Source) -> Extended<Source, SourceFiles> {
        let mut more = SourceFiles::default();
        if let Ok(entry) = self.state().find(&source.id) {
            more.withdraw_files = entry.withdraw_files;
            more.kept_for_files.clone_from(&entry.kept_for_files);
        }
        Extended { base: source, more }
    }

    /// Returns whether a source's last successful harvest lacked records, and so withdrew nothing.
    pub fn is_incomplete(&self, name: &str) -> bool {
        self.state().find(name).is_ok_and(|entry| entry.incomplete)
    }

    /// Returns the attached datasets that have gone from their sources.
    pub(crate) fn lost_attachments(&self) -> Vec<LostAttachment> {
        self.state().entries.values().flat_map(|entry| entry.lost_attachments.clone()).collect()
    }

    /// Sets whether a source withdraws vanished datasets that have uploaded files.
    pub fn set_withdraw_files(&self, name: &str, is_set: bool) -> Result<Source, SourceFault> {
        self.update(name, |entry| entry.withdraw_files = is_set)
    }

    /// Accepts the pending withdrawals of a source. The entries that are still missing at the next
    /// run are withdrawn.
    pub fn agree(&self, name: &str) -> Result<Source, SourceFault> {
        let mut state = self.state();
        let mut entry = state.find(name)?.clone();
        if entry.memory.missing.is_empty() {
            return Err(SourceFault::NothingWaits(entry.id));
        }
        entry.memory.agree();
        self.save(&mut state, entry)
    }

    /// Removes a source. Its entries stay published, and count as published manually.
    pub fn remove(&self, name: &str) -> Result<Source, SourceFault> {
        let mut state = self.state();
        let entry = state.find(name)?.clone();
        state_file::remove(&self.file(&entry.id))?;
        went_back::release(folder_of(&self.inner.folder), &state_name(&entry.id))?;
        if let Some(running) = state.running.get(&entry.id) {
            running.stop.cancel();
        }
        state.entries.remove(&entry.id);
        self.inner.shares.remove(&entry.id);
        Ok(state.view(&entry))
    }

    /// Cancels the source's current run, if there is one.
    pub fn cancel(&self, name: &str) -> Result<Source, SourceFault> {
        let state = self.state();
        let entry = state.find(name)?;
        if let Some(running) = state.running.get(&entry.id) {
            running.stop.cancel();
        }
        Ok(state.view(entry))
    }

    /// Saves a source to disk, and then updates the state in memory.
    fn save(&self, state: &mut State, entry: SourceEntry) -> Result<Source, SourceFault> {
        let data_folder = folder_of(&self.inner.folder);
        let write = || SOURCE.write(&self.file(&entry.id), &entry);
        if entry.paused {
            // It must be possible to pause a source on a full disk.
            disk::with_reserve(data_folder, write)?;
        } else {
            write()?;
        }
        if !entry.is_restored {
            went_back::release(data_folder, &state_name(&entry.id))?;
        }
        entry.register(&self.inner.shares);
        let view = state.view(&entry);
        state.entries.insert(entry.id.clone(), entry);
        self.inner.changed.notify_one();
        Ok(view)
    }

    /// Marks a source as running until the returned guard is dropped.
    fn begin(
        &self,
        name: &str,
        now: Timestamp,
        stop: &CancellationToken,
    ) -> Result<RunGuard, SourceFault> {
        let mut state = self.state();
        let entry = state.find(name)?.clone();
        if let Some(running) = state.running.get(&entry.id) {
            return Err(SourceFault::Busy { id: entry.id, since: running.since });
        }
        let stop = stop.child_token();
        let ended = CancellationToken::new();
        let running = ActiveRun { since: now, stop: stop.clone(), ended: ended.clone() };
        state.running.insert(entry.id.clone(), running);
        Ok(RunGuard { sources: self.clone(), entry, started_at: now, stop, ended })
    }

    /// Saves that a run is starting, with the time of the retry in case the process dies during it.
    fn record_start(&self, id: &str, now: Timestamp, jitter: u64) -> Result<(), SourceFault> {
        let postpone = |entry: &mut SourceEntry| {
            entry.unended = entry.unended.saturating_add(1);
            let failures = entry.failures.saturating_add(entry.unended);
            let ended =
                backoff::RunResult::Failure { failures, is_transient: true, retry_after: None };
            entry.next_run_at = backoff::next(now, entry.every(), ended, jitter);
        };
        self.update(id, postpone).map(drop)
    }

    /// Waits until the source's current run has ended, if there is one.
    async fn idle(&self, name: &str) -> Result<(), SourceFault> {
        let ended = {
            let state = self.state();
            let id = &state.find(name)?.id;
            state.running.get(id).map(|running| running.ended.clone())
        };
        if let Some(ended) = ended {
            ended.cancelled().await;
        }
        Ok(())
    }

    /// Changes and saves the current state of a source, so concurrent changes are kept. Fails if it
    /// has been removed.
    fn update(
        &self,
        id: &str,
        update: impl FnOnce(&mut SourceEntry),
    ) -> Result<Source, SourceFault> {
        let mut state = self.state();
        let mut entry = state.find(id)?.clone();
        update(&mut entry);
        self.save(&mut state, entry)
    }

    /// Delays a source's next run in memory only, for when its file cannot be written.
    fn postpone(&self, id: &str, until: Timestamp) {
        if let Some(entry) = self.state().entries.get_mut(id) {
            entry.next_run_at = until;
        }
    }

    /// Returns the ids of the sources that are due, the most overdue first.
    fn due(&self, now: Timestamp) -> Vec<String> {
        let state = self.state();
        let is_due = |entry: &&SourceEntry| backoff::is_due(now, entry.next_run_at, entry.every());
        let mut due: Vec<&SourceEntry> = state.scheduled().filter(is_due).collect();
        due.sort_by_key(|entry| entry.next_run_at);
        due.into_iter().map(|entry| entry.id.clone()).collect()
    }

    /// Returns when the next source is due.
    fn next(&self) -> Option<Timestamp> {
        self.state().scheduled().map(|entry| entry.next_run_at).min()
    }
}

impl State {
    /// Returns the sources that are neither paused nor running.
    fn scheduled(&self) -> impl Iterator<Item = &SourceEntry> {
        self.entries
            .values()
            .filter(|entry| entry.is_scheduled() && !self.running.contains_key(&entry.id))
    }

    fn find(&self, name: &str) -> Result<&SourceEntry, SourceFault> {
        let found = self.entries.get(name);
        let found = found.or_else(|| self.entries.values().find(|entry| entry.address == name));
        found.ok_or_else(|| SourceFault::NotFound(name.chars().take(80).collect()))
    }

    fn view(&self, entry: &SourceEntry) -> Source {
        entry.view(self.running.get(&entry.id).map(|running| running.since))
    }
}

/// Marks a source as running until it is dropped.
#[derive(Debug)]
struct RunGuard {
    sources: Sources,
    /// The source's state at the start of the run.
    entry: SourceEntry,
    started_at: Timestamp,
    stop: CancellationToken,
    ended: CancellationToken,
}

impl Drop for RunGuard {
    fn drop(&mut self) {
        self.sources.state().running.remove(&self.entry.id);
        self.ended.cancel();
        self.sources.inner.changed.notify_one();
    }
}

/// Derives the id of a source from its URL.
fn id_of(address: &str) -> String {
    let hash = blake3::hash(address.as_bytes()).to_hex();
    hash.chars().take(8).collect()
}

fn validated_interval(minutes: u32) -> Result<u32, SourceFault> {
    let least = *EVERY_MINUTES_RANGE.start();
    let most = *EVERY_MINUTES_RANGE.end();
    if EVERY_MINUTES_RANGE.contains(&minutes) {
        return Ok(minutes);
    }
    Err(SourceFault::OutOfRange { name: "every_minutes", found: minutes, least, most })
}

fn validated_grace(hours: u32) -> Result<u32, SourceFault> {
    if hours <= GRACE_HOURS_MAX {
        return Ok(hours);
    }
    let least = 0;
    let most = GRACE_HOURS_MAX;
    Err(SourceFault::OutOfRange { name: "grace_hours", found: hours, least, most })
}

/// Returns whether a source needs the publisher's attention.
pub fn needs_somebody(source: &Source) -> bool {
    matches!(source.state, SourceState::Failing | SourceState::Refused | SourceState::Suspicious)
}

#[cfg(test)]
mod tests;
