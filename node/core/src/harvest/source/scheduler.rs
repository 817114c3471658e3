//! The harvest scheduler: one task that wakes when the next source is due, and runs a few harvests
//! concurrently.
//!
//! Invariants:
//! - The task checks the clock at least twice a minute, so neither a system suspend nor a clock
//!   change makes it miss a source that is due.
//! - A slow server delays neither the next run nor shutdown beyond the timeout.

use core::time::Duration;
use std::sync::Arc;
use std::time::Instant;

use dela_catalogue::check::CheckOptions;
use dela_catalogue::fetch::FetchError;
use dela_catalogue::reading::{Place, Reading, Task, Unreadable};
use dela_protocol::api::{SourceKind, SourceReport};
use dela_protocol::id::AgencyId;
use dela_protocol::time::Timestamp;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio_util::sync::CancellationToken;

use super::run::{Attempt, RunOutcome, apart, moment};
use super::{SourceFault, Sources};
use crate::fetch::{Limits, Networks, Outbound, Web};
use crate::publish::{Publisher, UploadPolicy};
use crate::sandbox::{ReadError, Sandbox};

/// How many sources are asked at a time. Each may have a catalogue in memory,
/// with its graph ten times the 64 MiB it may be long.
const RUNS_MAX: usize = 2;

/// How long a run may read: 1,000 pages of a site that takes a second for each.
const READING_MAX: Duration = Duration::from_secs(30 * 60);

/// How long to wait for a reading thread beyond its deadline: for what it has
/// read to be parsed.
const PARSING_MAX: Duration = Duration::from_secs(10 * 60);

/// How long reading an address takes at most.
pub const READ_MAX: Duration = READING_MAX.saturating_add(PARSING_MAX);

/// How long the task sleeps at most.
const LOOK_EVERY: Duration = Duration::from_secs(30);

/// How soon it looks again at least: a task that has just been spawned has not
/// begun yet.
const LOOK_AGAIN_MIN: Duration = Duration::from_millis(100);

/// How often it looks whether the node may publish again: a peer confirms
/// within seconds.
const RECOVERING_LOOK_EVERY: Duration = Duration::from_secs(5);

/// How long a source rests of which nothing can be written down: the disk is
/// full, and somebody has to make room.
const UNWRITTEN_PAUSE: Duration = Duration::from_secs(5 * 60);

/// How sources are reached.
#[derive(Debug, Clone, Default)]
pub struct SourceAccess {
    /// Which private addresses they may be at.
    pub networks: Networks,
    /// How long the parts of an answer may take.
    pub limits: Limits,
    /// Where those who are asked can read who asks.
    pub contact: Option<String>,
}

impl SourceAccess {
    /// Returns the HTTP client for a source, which gives up after `time`.
    pub(super) fn web(
        &self,
        address: &str,
        outbound: &Outbound,
        time: Duration,
        stop: CancellationToken,
    ) -> Web {
        let (networks, contact) = (self.networks.clone(), self.contact.as_deref());
        let web = Web::new(address, networks, self.limits, Instant::now() + time, stop, contact);
        web.with_outbound(outbound).for_source()
    }

    /// Reads an address, until `stop` is cancelled or it has taken too long.
    pub(super) async fn read(
        &self,
        outbound: &Outbound,
        readers: &Sandbox,
        task: Task,
        stop: CancellationToken,
    ) -> Result<Result<Option<Reading>, Unreadable>, SourceFault> {
        let Place::Address { address, .. } = &task.place else { return Err(SourceFault::Stopped) };
        let address = address.clone();
        let web = self.web(&address, outbound, READING_MAX, stop.clone());
        tokio::select! {
            read = readers.address(task, Arc::new(web)) => match read {
                Ok(read) => Ok(Ok(read)),
                Err(ReadError::Unreadable(error)) => Ok(Err(error)),
                Err(ReadError::NotStarted(error)) => Err(SourceFault::Reader(error)),
                Err(ReadError::Stopped) => Err(SourceFault::Stopped),
            },
            () = stop.cancelled() => Err(SourceFault::Cancelled),
            () = tokio::time::sleep(READ_MAX) => {
                let reason = "the harvest timed out".to_owned();
                Ok(Err(FetchError::Unreachable { address, reason }.into()))
            }
        }
    }
}

/// Keeps the catalogue in step with its sources. Cloning shares it.
#[derive(Debug, Clone)]
pub struct Scheduler {
    sources: Sources,
    publisher: Publisher,
    own: AgencyId,
    reach: Arc<SourceAccess>,
    outbound: Outbound,
    slots: Arc<Semaphore>,
    stop: CancellationToken,
}

impl Scheduler {
    /// Joins what a keeper needs; it asks nobody by itself until
    /// [`start`](Self::start).
    pub fn new(
        sources: Sources,
        publisher: Publisher,
        own: AgencyId,
        reach: SourceAccess,
        stop: CancellationToken,
    ) -> Self {
        let slots = Arc::new(Semaphore::new(RUNS_MAX));
        Self {
            sources,
            publisher,
            own,
            reach: Arc::new(reach),
            outbound: Outbound::default(),
            slots,
            stop,
        }
    }

    /// Uses the operator's proxy, certificate authorities and credentials.
    #[must_use]
    pub fn with_outbound(self, outbound: Outbound) -> Self {
        Self { outbound, ..self }
    }

    /// Returns the sources.
    pub fn sources(&self) -> &Sources {
        &self.sources
    }

    /// Begins to ask the sources when they are due, until the node stops.
    pub fn start(&self) {
        let keeper = self.clone();
        tokio::spawn(async move { keeper.keep().await });
    }

    async fn keep(&self) {
        while !self.stop.is_cancelled() {
            let wait = self.ask_who_is_due(moment());
            tokio::select! {
                () = self.stop.cancelled() => {}
                () = self.sources.inner.changed.notified() => {}
                () = tokio::time::sleep(wait) => {}
            }
        }
    }

    /// Begins to ask the sources that are due, as many as may be asked at a
    /// time, and returns when to look again.
    fn ask_who_is_due(&self, now: Timestamp) -> Duration {
        // That the node cannot publish yet, as after a start, is no fault of a
        // source, and is not told as one.
        if self.publisher.refuse_while_recovering().is_err() {
            return RECOVERING_LOOK_EVERY;
        }
        for id in self.sources.due(now) {
            let Ok(slot) = Arc::clone(&self.slots).try_acquire_owned() else {
                // The end of a run wakes the task.
                return LOOK_EVERY;
            };
            let keeper = self.clone();
            tokio::spawn(async move { keeper.ask(&id, slot).await });
        }
        let next = self.sources.next().map(|next| next.since(now));
        next.unwrap_or(LOOK_EVERY).clamp(LOOK_AGAIN_MIN, LOOK_EVERY)
    }

    /// Asks a source because it is due.
    async fn ask(&self, id: &str, slot: OwnedSemaphorePermit) {
        match self.run_in(id, false, false, UploadPolicy::Keep, slot).await {
            // How it went is written down, and logged; or somebody was quicker, or
            // the source is no more.
            Ok(_)
            | Err(SourceFault::Busy { .. } | SourceFault::NotFound(_) | SourceFault::Stopped) => {}
            Err(fault) => {
                tracing::error!(
                    source = id, error = %fault,
                    "could not save the result of a harvest"
                );
                // It would be due still, and asked without end while the disk is full.
                self.sources.postpone(id, moment().after(UNWRITTEN_PAUSE));
            }
        }
    }

    /// Asks a source because somebody wants it, and returns how it went. A dry
    /// run only tells what would change.
    pub async fn run(&self, name: &str, dry_run: bool) -> Result<SourceReport, SourceFault> {
        Ok(self.run_with(name, dry_run, UploadPolicy::Keep).await?.base)
    }

    /// Like [`Self::run`]. [`UploadPolicy::Withdraw`] overrides the source's own setting.
    pub async fn run_with(
        &self,
        name: &str,
        dry_run: bool,
        uploads: UploadPolicy,
    ) -> Result<RunOutcome, SourceFault> {
        // Looked up first: who asks for what is not there need not wait.
        self.sources.source(name)?;
        let slot = Arc::clone(&self.slots).acquire_owned().await;
        let slot = slot.map_err(|_| SourceFault::Stopped)?;
        self.run_in(name, dry_run, true, uploads, slot).await
    }

    /// Takes somebody's word for it that what vanished is gone, and asks the
    /// source again, after the run that may be going on.
    pub async fn accept(&self, name: &str) -> Result<SourceReport, SourceFault> {
        Ok(self.accept_with(name, UploadPolicy::Keep).await?.base)
    }

    /// Like [`Self::accept`]. [`UploadPolicy::Withdraw`] overrides the source's own setting.
    pub async fn accept_with(
        &self,
        name: &str,
        uploads: UploadPolicy,
    ) -> Result<RunOutcome, SourceFault> {
        let (sources, agreed) = (self.sources.clone(), name.to_owned());
        // First, so that it is about what somebody saw and not about what a run
        // finds meanwhile.
        apart(move || sources.agree(&agreed)).await?;
        loop {
            self.sources.idle(name).await?;
            match self.run_with(name, false, uploads).await {
                Err(SourceFault::Busy { .. }) => {}
                ended => return ended,
            }
        }
    }

    async fn run_in(
        &self,
        name: &str,
        dry_run: bool,
        whole: bool,
        uploads: UploadPolicy,
        slot: OwnedSemaphorePermit,
    ) -> Result<RunOutcome, SourceFault> {
        let begun = self.sources.begin(name, moment(), &self.stop)?;
        let attempt = Attempt {
            begun,
            publisher: &self.publisher,
            own: self.own,
            reach: &self.reach,
            outbound: &self.outbound,
            dry_run,
            whole: whole || dry_run,
            withdraw_files: uploads == UploadPolicy::Withdraw,
            chance: getrandom::u64().unwrap_or_default(),
        };
        let ended = attempt.complete(&self.stop).await;
        drop(slot);
        ended
    }

    /// Reads what an address describes, for who wants it once, and checks it by the
    /// rules given.
    pub async fn read_once(
        &self,
        address: &str,
        check: Option<CheckOptions>,
    ) -> Result<Result<Reading, Unreadable>, SourceFault> {
        let slot = self.slots.acquire().await.map_err(|_| SourceFault::Stopped)?;
        let place =
            Place::Address { address: address.to_owned(), kind: SourceKind::Auto, known: None };
        let language = check.unwrap_or_default().language;
        let task = self.publisher.task(place, language, check.map(|check| check.profile));
        let read = self
            .reach
            .read(&self.outbound, self.publisher.readers(), task, self.stop.child_token())
            .await?;
        drop(slot);
        // Nothing was known that could be as it was.
        read.transpose().ok_or(SourceFault::Stopped)
    }
}
