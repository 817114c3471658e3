//! The link checker: a few tasks that each fetch one link at a time, with a rate limit per host.
//!
//! Invariants:
//! - A local failure on the node never counts against a link.
//! - A file is not shared if its link has left the description during the download.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use dela_catalogue::cause::FetchCause;
use dela_catalogue::cause::from_message::fetch_cause;
use dela_catalogue::fetch::{FetchError, Validators};
use dela_catalogue::language::words;
use dela_catalogue::links::LeadsTo;

use dela_os::clock::now;
use dela_protocol::api::LinkState;

use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_protocol::record::Position;
use dela_protocol::time::Timestamp;
use tokio::sync::{Mutex, RwLock};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use self::declared::declared_links;
use self::fetch::{LinkContent, LinkRequest};
use self::share::{not_shared, share};
use crate::fetch::{Limits, Networks, Outbound, Robots, RobotsCache, Web};
use crate::links::Links;
use crate::links::entry::{CheckOutcome, LinkEntry};
use crate::links::listed::{Allowance, Priority};
use crate::links::paging::is_paged;
use crate::publish::{PublishError, Publisher, blocking};
use crate::query::Index;
use crate::tasks::{Backoff, Tasks, Work};

mod declared;
mod fetch;
mod share;

/// The minimum time between listings of the links after a publication. New links are fetched within
/// minutes of an import, and listing thousands takes a tenth of a second.
const LISTED_EVERY: Duration = Duration::from_secs(5 * 60);

/// How many hosts are fetched from at once. A few slow servers then do not stop the others.
const HOSTS_AT_ONCE: usize = 6;

/// The records of the quota that are kept for listed files that follow a specification.
const RESERVED_RECORDS: u64 = 1_000;

/// The records that a dataset's first file takes: its list of files, and its schema.
const FILE_RECORDS: u64 = 2;

/// The longest sleep, so that changes of the clock are noticed.
const SLEEP_MAX: Duration = Duration::from_secs(60);

/// How often a full disk is measured again. No link is fetched meanwhile.
const FULL_DISK_PAUSE: Duration = Duration::from_secs(5);

/// A link that takes longer could starve the others, so its host is then paused for as long as it
/// took.
const SLOW: Duration = Duration::from_secs(10);

/// The pause for an unreachable host, whose other links would fail too.
const UNREACHABLE_PAUSE: Duration = Duration::from_secs(10 * 60);

/// How long a table with unchanged metadata is assumed to be unchanged. Its numbers are then
/// fetched anyway, since they are sometimes corrected.
const TABLE_CACHED_FOR: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// How long conditional requests are used for a file. It is then downloaded anyway, in case the
/// server's validators are wrong.
const FILE_CACHED_FOR: Duration = Duration::from_secs(30 * 24 * 60 * 60);

static LISTING: Work = Work {
    id: "link-listing",
    what: words("lista datamängdernas länkar", "list the links in the agency's datasets"),
    backoff: Backoff::new(SLEEP_MAX, SLEEP_MAX),
};

/// It fails for reasons on this node, which do not count against a link. Each link keeps its own
/// schedule.
static CHECKING: Work = Work {
    id: "link-checks",
    what: words("kontrollera länkar", "check links"),
    backoff: Backoff::new(super::entry::LATER, super::entry::LATER),
};

/// The network settings for fetching links.
#[derive(Debug, Clone)]
pub struct LinkAccess {
    /// The private networks that links may point to.
    pub networks: Networks,
    /// The timeouts of a request.
    pub limits: Limits,
    /// The pause between two requests to one host. Statistics servers allow at most ten requests in
    /// ten seconds.
    pub pause: Duration,
    /// The contact information that is sent to servers.
    pub contact: Option<String>,
}

impl Default for LinkAccess {
    fn default() -> Self {
        // The largest shared file takes 36 minutes at 4 Mbit/s.
        let limits = Limits { document: Duration::from_secs(40 * 60), ..Limits::default() };
        let pause = Duration::from_secs(2);
        Self { networks: Networks::default(), limits, pause, contact: None }
    }
}

/// Fetches the links of the agency's datasets. Clones share their state.
#[derive(Debug, Clone)]
pub struct LinkChecker {
    links: Links,
    index: Index,
    publisher: Publisher,
    access: Arc<LinkAccess>,
    outbound: Outbound,
    robots: RobotsCache,
    followed: Arc<Mutex<Option<LastLookup>>>,
    /// Held for reading while a result is applied, and for writing while the links are listed.
    applying: Arc<RwLock<()>>,
    stop: CancellationToken,
}

/// A check that failed on this node's side.
struct LocalFailure {
    /// The pause for the link's host.
    pause: Duration,
    error: String,
}

impl LocalFailure {
    fn new(error: impl std::fmt::Display) -> Self {
        Self { pause: Duration::ZERO, error: error.to_string() }
    }
}

/// The state at the last listing of the links.
#[derive(Debug, Clone, Copy)]
struct LastLookup {
    at: Timestamp,
    /// The position of the agency's head.
    position: Option<Position>,
    /// The revisions of [`Links`] and of the sources. A change triggers a new listing at once.
    revision: (u64, u64),
}

impl LinkChecker {
    /// Creates a checker. It sends no requests until [`start`](Self::start) is called.
    pub fn new(
        links: Links,
        index: Index,
        publisher: Publisher,
        access: LinkAccess,
        stop: CancellationToken,
    ) -> Self {
        Self {
            links,
            index,
            publisher,
            access: Arc::new(access),
            outbound: Outbound::default(),
            robots: RobotsCache::default(),
            followed: Arc::default(),
            applying: Arc::default(),
            stop,
        }
    }

    /// Uses the operator's proxy and certificate authorities.
    #[must_use]
    pub fn with_outbound(self, outbound: Outbound) -> Self {
        Self { outbound, ..self }
    }

    /// Returns the state of the links.
    pub fn links(&self) -> &Links {
        &self.links
    }

    /// Starts the task that checks links as they become due, until the node stops.
    pub fn start(&self) {
        self.start_in(&self.stop.clone().into());
    }

    /// Like [`Self::start`], with an owner that waits for the task at shutdown.
    #[doc(hidden)]
    pub fn start_in(&self, tasks: &Tasks) {
        for checker in core::iter::repeat_n(self.clone(), HOSTS_AT_ONCE) {
            tasks.spawn("link checker", async move {
                while !checker.stop.is_cancelled() {
                    let Some(wait) = checker.step(now()).await else { continue };
                    let changed =
                        timeout(wait.min(SLEEP_MAX), checker.links.inner.changed.notified());
                    checker.stop.run_until_cancelled(changed).await;
                }
            });
        }
    }

    /// Checks the next link that is due at `now` and returns `None`. If none can be checked,
    /// returns how long to wait.
    pub async fn step(&self, now: Timestamp) -> Option<Duration> {
        if self.publisher.refuse_while_recovering().is_err() {
            return Some(SLEEP_MAX);
        }
        match self.list_links(now).await {
            Ok(()) => LISTING.reporter().succeeded(),
            Err(error) if error.is_not_ready() => return Some(SLEEP_MAX),
            Err(error) => return Some(LISTING.reporter().failed(&error)),
        }
        if self.publisher.files().demand_room(0).is_err() {
            return Some(FULL_DISK_PAUSE);
        }
        match self.links.claim_due(now) {
            Err(wait) => Some(wait),
            Ok((entry, _host)) => {
                self.check_link(entry, now).await;
                None
            }
        }
    }

    /// Lists the links again if they may have changed, and retires the files that none needs.
    async fn list_links(&self, now: Timestamp) -> Result<(), PublishError> {
        let mut last_lookup = self.followed.lock().await;
        let index = self.index.clone();
        let position = blocking(move || Ok(index.own_position()?)).await?;
        let (is_on, revision) = self.links.revision();
        let revision = (revision, self.publisher.shares().revision());
        let is_up_to_date = |last: &LastLookup| {
            // After a publication, the links are listed again only at intervals.
            let is_recent = now.since(last.at) < LISTED_EVERY;
            last.revision == revision && (last.position == position || is_recent)
        };
        if last_lookup.as_ref().is_some_and(is_up_to_date) {
            return Ok(());
        }

        let declared =
            self.publisher.blocking(move |publisher| declared_links(publisher, is_on)).await?;
        let _exclusive = self.applying.write().await;
        let links = self.links.clone();
        let gone =
            blocking(move || links.follow(declared, now).map_err(PublishError::Disk)).await?;

        let obsolete = self.links.obsolete_files(&gone);
        let linked = obsolete.iter().map(|(dataset, file)| (*dataset, file.name.clone()));
        self.publisher.retire_linked(linked.collect()).await?;

        let retired: Vec<_> = obsolete.into_iter().map(|(_, file)| file).collect();
        let links = self.links.clone();
        blocking(move || links.forget(&gone, &retired).map_err(PublishError::Disk)).await?;
        self.publisher.discard_holds_of_other_links(self.links.file_names()).await?;
        *last_lookup = Some(LastLookup { at: now, position, revision });
        Ok(())
    }

    /// Checks a link, pauses its host and saves the result.
    async fn check_link(&self, entry: LinkEntry, now: Timestamp) {
        let begun = Instant::now();
        let downloaded = Arc::new(AtomicU64::new(0));
        let allowance = self.links.allowance(&entry, now);
        let fetched = match self.reason_to_skip(&entry, allowance) {
            Some(outcome) => Err(outcome),
            None => Ok(self.fetch(&entry, allowance, Arc::clone(&downloaded), now).await),
        };
        let took = begun.elapsed();
        let is_requested = fetched.is_ok();

        // The links are not listed again while the result is applied.
        let _applying = self.applying.read().await;
        let is_current = self.links.is_current(&entry);
        let mut checked = match fetched {
            _ if !is_current => Ok(CheckOutcome::NotNow(self.access.pause)),
            Ok(fetched) => self.apply(&entry, fetched, allowance, now).await,
            Err(outcome) => Ok(outcome),
        };
        let is_taken_down =
            entry.is_listed() && checked.as_ref().is_ok_and(CheckOutcome::takes_down);
        if is_taken_down && let Err(error) = self.take_down(&entry).await {
            checked = Err(LocalFailure::new(error));
        }
        if self.stop.is_cancelled() {
            // A check that shutdown interrupted must not count against the link.
            return;
        }
        let (outcome, failure) = match checked {
            Ok(outcome) => (outcome, None),
            Err(LocalFailure { pause: Duration::ZERO, error }) => {
                (CheckOutcome::NotStored, Some(error))
            }
            Err(LocalFailure { pause, error }) => (CheckOutcome::NotNow(pause), Some(error)),
        };
        let host_pause =
            if is_requested { self.host_pause(&entry, &outcome, took) } else { Duration::ZERO };
        if !host_pause.is_zero() {
            self.links.rest(entry.host(), now.after(begun.elapsed() + host_pause));
        }
        tracing::debug!(address = entry.wanted.address, seen = ?outcome, "checked a link");
        if !is_current {
            return;
        }

        // One problem covers the thousands of listed links.
        let subject = if entry.is_listed() { "listed files" } else { &entry.wanted.file_name };
        let reporter = CHECKING.reporter().about(subject);
        let saved = self.save_check(entry.id, outcome, downloaded, now).await;
        reporter.record(match failure {
            Some(error) => Err(error),
            None => saved.map_err(|error| error.to_string()),
        });
    }

    /// Returns how long a link's host gets no request, after one that took `took`.
    fn host_pause(&self, entry: &LinkEntry, outcome: &CheckOutcome, took: Duration) -> Duration {
        match outcome {
            // A pause after each of thousands of tables would delay their successors for weeks. The
            // cache of `robots.txt` limits the requests to the unreachable host instead.
            CheckOutcome::Failed(FetchError::Unreachable { .. })
                if self.robots.note_failure(&entry.wanted.address)
                    && !entry.has_successor_elsewhere() =>
            {
                UNREACHABLE_PAUSE
            }
            CheckOutcome::NotNow(wait) => *wait,
            // A slow host leaves as much time to the others as it took.
            _ if took > SLOW => took,
            _ => self.access.pause,
        }
    }

    async fn save_check(
        &self,
        link_id: String,
        outcome: CheckOutcome,
        downloaded: Arc<AtomicU64>,
        now: Timestamp,
    ) -> Result<(), PublishError> {
        let jitter = getrandom::u64().unwrap_or_default();
        let links = self.links.clone();
        blocking(move || {
            let saved = links.update(&link_id, |entry| {
                entry.count_traffic(downloaded.load(Ordering::Relaxed), now);
                entry.record_check(outcome, now, jitter);
            });
            saved.map_err(PublishError::Disk)
        })
        .await
    }

    /// Returns the outcome for a link that is not requested at all.
    fn reason_to_skip(&self, entry: &LinkEntry, allowance: Allowance) -> Option<CheckOutcome> {
        if entry.file_names().any(|name| self.publisher.is_link_paused(entry.wanted.dataset, name))
        {
            return Some(CheckOutcome::NotNow(Duration::ZERO));
        }
        if entry.has_file() {
            return None;
        }

        let listed = entry.wanted.listed?;
        let (room, quota) = self.publisher.listing_quota();
        // Up to 2 % of the quota is reserved for datasets that follow a specification.
        let reserved = if listed.priority == Priority::FollowsSpecification {
            0
        } else {
            RESERVED_RECORDS.min(quota / 50)
        };
        let reason = if room < reserved + FILE_RECORDS {
            "the agency's quota of records has no room for more listed files"
        } else if allowance.disk_bytes == 0 {
            "the disk budget for listed files is used up"
        } else {
            return None;
        };
        Some(CheckOutcome::Other(LinkState::NoRoom, Some(reason.to_owned()), Validators::default()))
    }

    /// Withdraws and deletes the copy of a listed file, if there is one.
    async fn take_down(&self, entry: &LinkEntry) -> Result<(), PublishError> {
        let dataset = entry.wanted.dataset;
        let copies = entry.file_names().map(|name| (dataset, name.clone()));
        self.publisher.retire_linked(copies.collect()).await?;

        let links = self.links.clone();
        let id = entry.id.clone();
        blocking(move || Ok(links.update(&id, LinkEntry::forget_file)?)).await
    }

    /// Shares what a link has returned, if that is a file, and returns the outcome.
    async fn apply(
        &self,
        entry: &LinkEntry,
        fetched: std::io::Result<Result<LinkContent, FetchError>>,
        allowance: Allowance,
        now: Timestamp,
    ) -> Result<CheckOutcome, LocalFailure> {
        // Other downloads may have taken room since this one began.
        let room = self.links.allowance(entry, now).disk_bytes;
        Ok(match fetched {
            Ok(Ok(LinkContent::Same)) => CheckOutcome::Unchanged(None),
            Ok(Ok(LinkContent::NoFile(validators))) => {
                CheckOutcome::Other(LinkState::Page, None, validators)
            }
            Ok(Ok(LinkContent::Failed(reason))) => CheckOutcome::BadResponse(reason),
            Ok(Ok(LinkContent::NoTable(cause))) => CheckOutcome::NoTable(cause.message()),
            Ok(Ok(LinkContent::File(file))) if file.received.bytes > room => {
                CheckOutcome::Other(LinkState::NoRoom, None, Validators::default())
            }
            Ok(Ok(LinkContent::File(file))) => {
                let validators = file.validators.clone();
                let is_public = entry.is_listed() || self.access.networks.is_empty();
                let shared =
                    Box::pin(share(&self.publisher, &self.links, entry, *file, is_public, now))
                        .await;
                shared.or_else(|error| not_shared(error, validators)).map_err(LocalFailure::new)?
            }
            Ok(Err(error)) => self.outcome_of_error(error, allowance)?,
            Err(error) => return Err(LocalFailure::new(error)),
        })
    }

    /// Returns the outcome of a failed request, unless the fault is this node's.
    fn outcome_of_error(
        &self,
        error: FetchError,
        allowance: Allowance,
    ) -> Result<CheckOutcome, LocalFailure> {
        let cause = fetch_cause(&error);
        match error {
            FetchError::TooLong { .. } => Ok(self.outcome_of_large_file(allowance)),
            _ if cause == Some(FetchCause::NotSaved) => Err(LocalFailure::new(error)),
            FetchError::Refused { .. } => Ok(CheckOutcome::Refused(error)),
            FetchError::Status { status: 429, retry_after, .. } => {
                Ok(CheckOutcome::NotNow(retry_after.map_or(UNREACHABLE_PAUSE, Duration::from_secs)))
            }
            _ if cause == Some(FetchCause::ProxyDown) => {
                Err(LocalFailure { pause: UNREACHABLE_PAUSE, error: error.to_string() })
            }
            _ => Ok(CheckOutcome::Failed(error)),
        }
    }

    /// Returns the outcome for a file that exceeds its allowance. The tightest limit decides it.
    fn outcome_of_large_file(&self, allowance: Allowance) -> CheckOutcome {
        let file_bytes = allowance.file_bytes.min(SHARED_FILE_BYTES_MAX);
        let is_out_of_traffic = allowance.traffic_bytes < file_bytes.min(allowance.disk_bytes);
        if is_out_of_traffic {
            return CheckOutcome::NotNow(self.access.pause);
        }

        let state =
            if allowance.disk_bytes < file_bytes { LinkState::NoRoom } else { LinkState::TooLarge };
        CheckOutcome::Other(state, None, Validators::default())
    }

    /// Fetches a link, with a conditional request if possible. The outer error is a local failure.
    async fn fetch(
        &self,
        entry: &LinkEntry,
        allowance: Allowance,
        downloaded: Arc<AtomicU64>,
        now: Timestamp,
    ) -> std::io::Result<Result<LinkContent, FetchError>> {
        let Allowance { disk_bytes, traffic_bytes, file_bytes } = allowance;
        let bytes_max = SHARED_FILE_BYTES_MAX.min(disk_bytes).min(traffic_bytes).min(file_bytes);
        let files = self.publisher.files().clone();
        let linked_file =
            self.publisher.linked_file(entry.wanted.dataset, &entry.wanted.file_name, None);
        let delivered = linked_file.await.map_err(std::io::Error::other)?.delivered;

        let is_table = entry.wanted.leads_to == LeadsTo::Table;
        let validators_age_max = if is_table { TABLE_CACHED_FOR } else { FILE_CACHED_FOR };
        // A page may be unchanged although its table has grown.
        let known = if is_paged(&entry.wanted.address) {
            None
        } else {
            entry.known(now, validators_age_max).cloned()
        };

        let visit = LinkRequest {
            web: self.client_for(&entry.wanted.address, now),
            address: entry.wanted.address.clone(),
            known,
            bytes_max,
            pause: self.access.pause,
            files,
            entry: entry.clone(),
            delivered,
            links: self.links.clone(),
            now,
            downloaded: Arc::clone(&downloaded),
        };

        let content = visit.fetch(self.publisher.readers()).await;
        // A table that is joined from the pages of an API counts with its own size.
        if let Ok(Ok(LinkContent::File(file))) = &content {
            downloaded.fetch_max(file.received.bytes, Ordering::Relaxed);
        }
        content
    }

    fn client_for(&self, address: &str, now: Timestamp) -> Web {
        let LinkAccess { networks, limits, contact, .. } = &*self.access;
        let deadline = Instant::now() + limits.document;
        let web = Web::new(
            address,
            networks.clone(),
            *limits,
            deadline,
            self.stop.clone(),
            contact.as_deref(),
        );
        web.with_outbound(&self.outbound).for_link(self.robots_at(now))
    }

    fn robots_at(&self, now: Timestamp) -> Robots {
        let sandbox = self.publisher.readers().clone();
        let evaluate = Box::new(move |file: &[u8], path: &str| sandbox.robots_allow(file, path));
        Robots { cache: self.robots.clone(), evaluate, now, pause: self.access.pause }
    }
}
