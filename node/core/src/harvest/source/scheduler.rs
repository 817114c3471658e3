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
use dela_catalogue::language::words;
use dela_catalogue::reading::{Place, Reading, Task, Unreadable};
use dela_os::clock::now;
use dela_protocol::api::{Source, SourceKind, SourceReport};
use dela_protocol::id::AgencyId;
use dela_protocol::time::Timestamp;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::run::{Attempt, RunOutcome};
use super::{SourceFault, Sources};
use crate::fetch::{Limits, Networks, Outbound, Web};
use crate::publish::{PublishError, Publisher, UploadPolicy};
use crate::sandbox::{ReadError, Sandbox};
use crate::tasks::{Backoff, Tasks, Work, blocking};

/// The maximum number of concurrent harvests. Each may hold a document of 256 MiB in memory, and a
/// graph of several times that size.
const RUNS_MAX: usize = 2;

/// How long a run may spend fetching: enough for 1,000 pages at one second each.
const READING_MAX: Duration = Duration::from_secs(30 * 60);

/// The extra time after the fetching deadline, for parsing the responses.
const PARSING_MAX: Duration = Duration::from_secs(10 * 60);

/// The timeout for fetching and parsing a source.
pub const READ_MAX: Duration = READING_MAX.saturating_add(PARSING_MAX);

/// The scheduler's longest sleep.
const SLEEP_MAX: Duration = Duration::from_secs(30);

/// The scheduler's shortest sleep. A run that was just spawned still looks due.
const SLEEP_MIN: Duration = Duration::from_millis(100);

/// The polling interval while the node cannot publish. A peer confirms the catalogue within
/// seconds.
const RECOVERY_POLL_INTERVAL: Duration = Duration::from_secs(5);

/// It fails if a source cannot be saved, or its parser cannot start. The disk is probably full, and
/// someone must free up space.
static HARVESTING: Work = Work {
    id: "harvests",
    what: words("läsa in sina källor", "harvest its sources"),
    backoff: Backoff::new(Duration::from_secs(5 * 60), Duration::from_secs(30 * 60)),
};

/// The cause of a run. Only a scheduled one makes a conditional request.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RunKind {
    Scheduled,
    OnDemand,
    DryRun,
}

/// The network settings for fetching sources.
#[derive(Debug, Clone, Default)]
pub struct SourceAccess {
    /// The private networks that sources may be in.
    pub networks: Networks,
    /// The timeouts of a request.
    pub limits: Limits,
    /// The contact information that is sent to servers.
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
        let networks = self.networks.clone();
        let contact = self.contact.as_deref();
        let web = Web::new(address, networks, self.limits, Instant::now() + time, stop, contact);
        web.with_outbound(outbound).for_source()
    }

    /// Fetches and parses the URL of `task`, until `stop` is cancelled or [`READ_MAX`] has passed.
    /// Returns `None` if it has not been modified.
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
            read = readers.address_skipping(task, Arc::new(web)) => match read {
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

/// Runs the harvests that keep the catalogue in sync with its sources. Clones share their state.
#[derive(Debug, Clone)]
pub struct Scheduler {
    sources: Sources,
    publisher: Publisher,
    own: AgencyId,
    access: Arc<SourceAccess>,
    outbound: Outbound,
    slots: Arc<Semaphore>,
    stop: CancellationToken,
}

impl Scheduler {
    /// Creates a scheduler. It runs no scheduled harvests until [`start`](Self::start) is called.
    pub fn new(
        sources: Sources,
        publisher: Publisher,
        own: AgencyId,
        access: SourceAccess,
        stop: CancellationToken,
    ) -> Self {
        let access = Arc::new(access);
        let slots = Arc::new(Semaphore::new(RUNS_MAX));
        Self { sources, publisher, own, access, outbound: Outbound::default(), slots, stop }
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

    pub(in crate::harvest) const fn publisher(&self) -> &Publisher {
        &self.publisher
    }

    /// Starts the task that harvests sources as they become due, until the node stops.
    pub fn start(&self) {
        self.start_in(&self.stop.clone().into());
    }

    /// Like [`Self::start`], with an owner that waits for the task and its harvests at shutdown.
    #[doc(hidden)]
    pub fn start_in(&self, tasks: &Tasks) {
        tasks.spawn_cancellable("listed members", self.clone().follow_members());
        // The link checker may have listed the links before it knew the sources.
        self.publisher.index().links().refresh();

        let scheduler = self.clone();
        let owner = tasks.clone();
        tasks.spawn("harvest scheduler", async move {
            while !scheduler.stop.is_cancelled() {
                let wait = scheduler.start_due_harvests(&owner, now());
                let changed = timeout(wait, scheduler.sources.inner.changed.notified());
                scheduler.stop.run_until_cancelled(changed).await;
            }
        });
    }

    /// Starts harvests of the sources that are due, up to the concurrency limit. Returns the time
    /// until the next check.
    fn start_due_harvests(&self, tasks: &Tasks, now: Timestamp) -> Duration {
        // The node may be unable to publish, as just after startup. That must not count as a
        // failure of a source.
        if self.publisher.refuse_while_recovering().is_err() {
            return RECOVERY_POLL_INTERVAL;
        }
        for id in self.sources.due(now) {
            let Ok(slot) = Arc::clone(&self.slots).try_acquire_owned() else {
                // The end of a run wakes the task.
                return SLEEP_MAX;
            };
            let scheduler = self.clone();
            tasks.spawn("harvest", async move { scheduler.run_scheduled(&id, slot).await });
        }
        let next = self.sources.next().map(|next| next.since(now));
        next.unwrap_or(SLEEP_MAX).clamp(SLEEP_MIN, SLEEP_MAX)
    }

    /// Runs a scheduled harvest.
    async fn run_scheduled(&self, id: &str, slot: OwnedSemaphorePermit) {
        let ended = self.run_in_slot(id, RunKind::Scheduled, UploadPolicy::Keep, slot).await;
        self.report_outcome(id, ended.map(drop));
    }

    /// Harvests a source for someone who does not wait for the result. With `accepts`, its pending
    /// withdrawals are accepted first. A failure to start becomes a problem.
    #[doc(hidden)]
    pub async fn run_unattended(&self, id: &str, accepts: bool) {
        let ended = if accepts { self.accept(id).await } else { self.run(id, false).await };
        self.report_outcome(id, ended.map(drop));
    }

    fn report_outcome(&self, id: &str, ended: Result<(), SourceFault>) {
        let reporter = HARVESTING.reporter().about(format!("source {id}"));
        match ended {
            // The source has its own result.
            Ok(()) => reporter.succeeded(),
            // Another run started first, or the source was removed.
            Err(
                SourceFault::Busy { .. }
                | SourceFault::NothingWaits(_)
                | SourceFault::NotFound(_)
                | SourceFault::Stopped,
            ) => {}
            Err(fault) => {
                let pause = reporter.failed(&fault);
                // Otherwise it would stay due, and be harvested in a loop while the disk is full.
                self.sources.postpone(id, now().after(pause));
            }
        }
    }

    /// Harvests a source on demand, and returns the report. A dry run only reports the changes.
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
        // An unknown source fails at once, without waiting for a slot.
        self.sources.source(name)?;
        if !dry_run {
            self.sources.refuse_if_restored(name)?;
        }
        let slot = Arc::clone(&self.slots).acquire_owned().await;
        let slot = slot.map_err(|_| SourceFault::Stopped)?;
        let kind = if dry_run { RunKind::DryRun } else { RunKind::OnDemand };
        self.run_in_slot(name, kind, uploads, slot).await
    }

    /// Accepts the source's pending withdrawals, and harvests it again once any current run has
    /// ended.
    pub async fn accept(&self, name: &str) -> Result<SourceReport, SourceFault> {
        Ok(self.accept_with(name, UploadPolicy::Keep).await?.base)
    }

    /// Like [`Self::accept`]. [`UploadPolicy::Withdraw`] overrides the source's own setting.
    pub async fn accept_with(
        &self,
        name: &str,
        uploads: UploadPolicy,
    ) -> Result<RunOutcome, SourceFault> {
        self.sources.refuse_if_restored(name)?;
        let sources = self.sources.clone();
        let source_name = name.to_owned();
        // This comes first, so that it applies to the entries that the user saw, and not to those
        // that a current run finds missing.
        blocking(move || sources.agree(&source_name)).await?;
        loop {
            self.sources.idle(name).await?;
            match self.run_with(name, false, uploads).await {
                Err(SourceFault::Busy { .. }) => {}
                ended => return ended,
            }
        }
    }

    /// Removes a source, and withdraws the entries that no other source has. If the withdrawal
    /// fails, the source stays.
    #[doc(hidden)]
    pub async fn remove_with_entries<E>(&self, name: &str) -> Result<Source, E>
    where
        E: From<SourceFault> + From<PublishError>,
    {
        // While the source counts as running, no harvest can publish its entries again.
        let guard = loop {
            self.sources.cancel(name)?;
            self.sources.idle(name).await?;
            match self.sources.begin(name, now(), &self.stop) {
                Err(SourceFault::Busy { .. }) => {}
                begun => break begun?,
            }
        };
        self.publisher.withdraw_share(guard.entry.id.clone()).await?;
        let remove = move || guard.sources.remove(&guard.entry.id);
        Ok(blocking(remove).await?)
    }

    async fn run_in_slot(
        &self,
        name: &str,
        kind: RunKind,
        uploads: UploadPolicy,
        slot: OwnedSemaphorePermit,
    ) -> Result<RunOutcome, SourceFault> {
        let begun = self.sources.begin(name, now(), &self.stop)?;
        let dry_run = kind == RunKind::DryRun;
        let attempt = Attempt {
            begun,
            publisher: &self.publisher,
            own: self.own,
            access: &self.access,
            outbound: &self.outbound,
            dry_run,
            is_unconditional: kind != RunKind::Scheduled,
            withdraw_files: uploads == UploadPolicy::Withdraw,
            jitter: getrandom::u64().unwrap_or_default(),
        };
        let ended = attempt.complete(&self.stop).await;
        drop(slot);

        // The links of a few new datasets would otherwise wait for minutes.
        if !dry_run {
            self.publisher.index().links().refresh();
        }
        ended
    }

    /// Fetches and parses a URL once, without adding a source. Validates it if `check` is given.
    pub async fn read_once(
        &self,
        address: &str,
        check: Option<CheckOptions>,
    ) -> Result<Result<Reading, Unreadable>, SourceFault> {
        let reading = self.read_skipping(address, check).await?;
        Ok(reading.and_then(|reading| reading.account.require_all_entries().map(|()| reading)))
    }

    /// Like [`Self::read_once`], but leaves out the entries that cannot be records.
    pub(in crate::harvest) async fn read_skipping(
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
            .access
            .read(&self.outbound, self.publisher.readers(), task, self.stop.child_token())
            .await?;
        drop(slot);
        // The request was unconditional, so there is always a reading.
        read.transpose().ok_or(SourceFault::Stopped)
    }
}
