//! Scrubs the agency's own files, and recovers those that are missing or damaged.
//!
//! A round checks all signed editions and then tries to recover each bad one. Rounds run every
//! hour, when a request or a health check finds damage, and with backoff while files are missing.
//!
//! Invariant: nothing is fetched while the agency's catalogue is incomplete, because a record that
//! has not arrived yet may remove the file.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_files::Condition;
use dela_protocol::file_replicas::Offer;
use dela_protocol::id::{FileId, NodeId};
use dela_protocol::time::Timestamp;
use futures::StreamExt as _;
use tokio::sync::Mutex;
use tokio::time::sleep;

use super::own_files::{BadFile, Depth, FileCheck, RecoveryFailure};
use crate::control::status::DriverStatus;
use crate::files::cache::FileCache;
use crate::publish::{PublishError, Publisher};
use crate::tasks::{Backoff, Work};

/// How often all files are checked. A check hashes those that were not hashed within a day.
const CHECK_EVERY: Duration = Duration::from_secs(60 * 60);

/// Its backoff also applies to rounds that leave files missing, which are a problem of their own.
static CHECKING: Work = Work {
    id: "file-check",
    what: words("kontrollera myndighetens filer", "check the agency's files"),
    backoff: Backoff::new(Duration::from_secs(5), CHECK_EVERY),
};

/// The pause between an alarm, or a new source, and the round that it starts. Reports arrive in
/// bursts, and a new peer must first learn that this node may read.
const SETTLE: Duration = Duration::from_secs(1);

/// New peers and offers are ignored this long after a round, for each file that is still missing.
/// Peers that come and go can then cause at most 20 attempts per second on average.
const REST_PER_FILE: Duration = Duration::from_millis(50);

/// How many editions are recovered at once: enough to parse one while another is downloaded.
const RECOVERED_AT_ONCE: usize = 3;

/// Larger editions are recovered one at a time, so that they cannot evict each other from the
/// smallest cache.
const CONCURRENT_BYTES_MAX: u64 = 64 * 1024 * 1024;

/// How many failures of one round are logged as errors. The others are logged at debug level.
const LOGGED_MAX: usize = 10;

/// How many changes are searched for a new offer. More are assumed to contain one.
const CHANGES_MAX: usize = 1_000;

/// The result of a round.
#[derive(Debug, Default)]
struct RoundOutcome {
    recovered: usize,
    /// The editions that are still missing or damaged.
    failed: BTreeSet<FileId>,
}

/// The possible sources of files that a round could use.
#[derive(Debug)]
struct KnownSources {
    connections: BTreeSet<(NodeId, Timestamp)>,
    last_change: u64,
    /// Whether the agency's own catalogue was complete and confirmed.
    is_whole: bool,
}

impl KnownSources {
    fn from_status(live: &DriverStatus) -> Self {
        let connections = live.peers.iter().map(|peer| (peer.node, peer.connected_at)).collect();
        Self { connections, last_change: live.last_change, is_whole: live.is_whole() }
    }

    fn lacks_a_peer_of(&self, live: &DriverStatus) -> bool {
        live.peers.iter().any(|peer| !self.connections.contains(&(peer.node, peer.connected_at)))
    }
}

impl Publisher {
    /// Runs rounds until the driver has stopped.
    pub(crate) async fn run_recovery(&self, cache: Option<&FileCache>) {
        let mut status = self.index.live();
        let damage = self.own_files.damage();
        let mut failed = BTreeSet::new();
        let reporter = CHECKING.reporter();
        let mut fruitless_rounds = 0_u32;
        let mut has_new_sources = true;

        loop {
            if has_new_sources && cache.is_some() {
                damage.start_recovery();
            }
            let is_complete = |status: &DriverStatus| !status.is_recovering();
            let sources =
                status.wait_for(is_complete).await.map(|status| KnownSources::from_status(&status));
            let Ok(sources) = sources else { return };

            let outcome = self.run_round(cache, &failed).await;
            let are_all_intact = outcome.as_ref().is_ok_and(|outcome| outcome.failed.is_empty());
            match outcome {
                Ok(outcome) => {
                    reporter.succeeded();
                    if are_all_intact || outcome.recovered > 0 {
                        fruitless_rounds = 0;
                    }
                    failed = outcome.failed;
                }
                Err(error) if error.is_not_ready() => {}
                Err(error) => drop(reporter.failed(&error)),
            }
            if !are_all_intact {
                fruitless_rounds = fruitless_rounds.saturating_add(1);
            }

            let pause =
                if are_all_intact { CHECK_EVERY } else { CHECKING.backoff.pause(fruitless_rounds) };
            let quiet_time =
                REST_PER_FILE.saturating_mul(failed.len().try_into().unwrap_or(u32::MAX));
            // The catalogue may have been replaced by a newer one from peers or a backup.
            let was_whole = sources.is_whole;
            let has_changed = |status: &DriverStatus| status.is_whole() != was_whole;
            let completeness_changed = async { status.wait_for(has_changed).await.map(drop) };
            has_new_sources = tokio::select! {
                () = sleep(pause) => false,
                () = damage.alarm() => false,
                () = self.wait_for_new_source(sources, quiet_time), if !are_all_intact => true,
                changed = completeness_changed => match changed {
                    Ok(()) => true,
                    Err(_) => return,
                },
            };
            sleep(SETTLE).await;
        }
    }

    /// Checks all editions and tries to recover the bad ones. Failures that are in `reported` have
    /// been logged before.
    async fn run_round(
        &self,
        cache: Option<&FileCache>,
        reported: &BTreeSet<FileId>,
    ) -> Result<RoundOutcome, PublishError> {
        let mut bad = self.check_all().await?.bad;
        bad.sort_by_key(|bad| (!bad.is_newest, Reverse(bad.edition.issued_at)));
        let editions = bad.iter().filter(|bad| !reported.contains(&bad.edition.file)).count();
        if editions > 0 {
            tracing::warn!(editions, "shared files are missing or damaged; recovering them");
        }

        // Large files are recovered one at a time.
        let large_file_lock = &Mutex::new(());
        let attempts = futures::stream::iter(bad).map(|bad: BadFile| async move {
            let is_large = bad.edition.bytes > CONCURRENT_BYTES_MAX;
            let _alone = if is_large { Some(large_file_lock.lock().await) } else { None };
            let failure = self.recover_edition(&bad, cache).await.err();
            (bad, failure)
        });
        let mut attempts = attempts.buffer_unordered(RECOVERED_AT_ONCE).boxed();

        let mut outcome = RoundOutcome::default();
        let mut new_failures = 0;
        while let Some((bad, failure)) = attempts.next().await {
            let file = bad.edition.file;
            if let Some(failure) = &failure {
                let is_new = outcome.failed.insert(file) && !reported.contains(&file);
                new_failures += usize::from(is_new);
                let logs_as_error = is_new && new_failures <= LOGGED_MAX;
                log_failure(&bad, failure, logs_as_error);
            } else {
                outcome.recovered += 1;
            }
            self.own_files.damage().record(file, failure);
            self.own_files.forget_check();
        }

        let recovered = outcome.recovered;
        let missing = outcome.failed.len();
        if recovered > 0 || new_failures > LOGGED_MAX {
            tracing::info!(recovered, missing, "finished a round of file recovery");
        }
        if let Some(cache) = cache {
            self.remove_second_copies(cache).await?;
        }
        Ok(outcome)
    }

    /// Checks all the agency's files, in steps.
    async fn check_all(&self) -> Result<FileCheck, PublishError> {
        let mut unchecked_before = usize::MAX;
        loop {
            let check = self.blocking(move |this| this.own_files.check(Depth::Step)).await?;
            let has_stalled = check.unchecked >= unchecked_before;
            if check.unchecked == 0 || has_stalled {
                return Ok(check);
            }
            unchecked_before = check.unchecked;
        }
    }

    /// Removes the cached copies that remain after a visitor's request has repaired a file.
    async fn remove_second_copies(&self, cache: &FileCache) -> Result<(), PublishError> {
        let cached_files = cache.files().clone();
        let agency = self.index.own().to_string();
        self.blocking(move |this| {
            let notes = cached_files.notes()?.into_iter();
            let own_copies =
                notes.filter(|(_, note)| note.starts_with(&agency)).map(|(file, _)| file);
            let repaired =
                own_copies.filter(|file| this.files.condition(file) == Condition::Intact);
            cached_files.remove(&repaired.collect()).map_err(PublishError::Disk)
        })
        .await
    }

    /// Waits for `pause`, and then until a peer has connected or an offer of room has arrived.
    async fn wait_for_new_source(&self, mut known: KnownSources, pause: Duration) {
        let mut live = self.index.live();
        sleep(pause).await;
        loop {
            let has_news = |live: &DriverStatus| {
                known.lacks_a_peer_of(live) || live.last_change > known.last_change
            };
            let (has_new_peer, last_change) = match live.wait_for(has_news).await {
                Ok(live) => (known.lacks_a_peer_of(&live), live.last_change),
                Err(_) => return,
            };
            if has_new_peer {
                return;
            }

            let since = known.last_change;
            let has_offer = self
                .blocking(move |this| Ok(this.may_have_offer_since(since)))
                .await
                .unwrap_or(false);
            // The downloader learns of an offer about this much later.
            sleep(SETTLE).await;
            if has_offer {
                return;
            }
            known.last_change = last_change;
        }
    }

    /// Returns whether the changes after a number include an offer of room, or are too many to search.
    fn may_have_offer_since(&self, change: u64) -> bool {
        let changes = self.index.reader().changes_after(change, CHANGES_MAX).unwrap_or_default();
        let has_offer = changes.iter().any(|change| change.entity == Offer::entity(&change.agency));
        has_offer || changes.len() >= CHANGES_MAX
    }
}

fn log_failure(bad: &BadFile, failure: &RecoveryFailure, is_error: bool) {
    let reason = match failure {
        RecoveryFailure::NoSource => "no reachable node has a copy",
        RecoveryFailure::Hidden => "its dataset is hidden on this node",
        RecoveryFailure::Local(error) => error.as_str(),
    };
    let dataset = bad.dataset;
    let name = bad.name.as_str();
    let edition = bad.edition.file;
    if is_error {
        tracing::error!(
            %dataset, name, %edition, reason,
            "a shared file is missing or damaged; will retry, or upload it again with `dela put`"
        );
    } else {
        tracing::debug!(%dataset, name, %edition, reason, "could not recover a shared file");
    }
}
