//! Downloads files from other nodes, for visitors and in the background. This is the I/O around
//! [`dela_protocol::file_replicas::transfer`].
//!
//! Invariants:
//! - A piece is hashed once, on a blocking thread, and written only if its hash matches.
//! - Background downloads yield to visitors' downloads and to catalogue catch-up, but never stop.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use dela_protocol::file_replicas::transfer::IN_FLIGHT_MAX;
use dela_protocol::file_replicas::{FileKey, Offers};
use dela_protocol::id::NodeId;
use dela_protocol::pieces::{Leaves, PieceQuestion};
use parking_lot::Mutex;
use tokio::sync::{broadcast, mpsc, oneshot};
use tokio::time::{Duration, Instant, sleep, sleep_until};

use super::blocking;
use super::keyed_limit::KeyedLimit;
use crate::control::command::Command;
use crate::erased::Erased;
use crate::query::Index;

mod peer_load;
mod priority;
mod runner;

use peer_load::PeerLoad;
use priority::{Priority, Throttle};
use runner::Runner;

/// Background requests in flight to one node. The rest of [`IN_FLIGHT_MAX`] is left for visitors.
const BACKGROUND_IN_FLIGHT_MAX: usize = 4;

/// Requests to one peer within a minute, after which background downloads wait: three quarters of
/// its rate limit, which leaves the rest for visitors.
const BACKGROUND_PER_MINUTE: usize = 1_536;

/// The same for a node without an offer, which may be of release 0.1.0 and have half the limit.
const BACKGROUND_PER_MINUTE_OLD: usize = 768;

/// The pause before a request is repeated that the peer's rate limit may have dropped.
const RETRY_PAUSE: Duration = Duration::from_secs(2);

/// How long after a restart a visitor's download waits for sources, and how often it looks for them.
/// The node serves its catalogue before it has connected to anyone, or has loaded the offers.
const RECONNECTED_WITHIN: Duration = Duration::from_secs(10);
const RECONNECTING_PAUSE: Duration = Duration::from_millis(250);

/// Nodes that are tried early because they claim to be the publisher's. Any node can claim that.
const CLAIMANTS_FIRST: usize = 2;

/// Reports of liars that wait for a slow subscriber, which misses earlier ones.
const LIARS_QUEUED_MAX: usize = 64;

/// Why a download failed.
#[derive(Debug, thiserror::Error)]
pub enum DownloadError {
    /// No source delivered the file in time.
    #[error("no node that could be reached has the file")]
    NoSource,
    /// The file cannot be written.
    #[error("cannot store the file: {0}")]
    Disk(#[from] io::Error),
    /// The node is stopping.
    #[error("the node is stopping")]
    Stopped,
}

/// Totals since the node started.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DownloadCounters {
    /// Verified bytes of background downloads.
    pub background_bytes: u64,
    /// Verified bytes of downloads into the cache.
    pub visitor_bytes: u64,
    /// Responses that contradicted a signed hash.
    pub wrong_pieces: u64,
}

/// Downloads files from other nodes. Clones share their state.
#[derive(Debug, Clone)]
pub struct Downloader(Erased<Shared>);

#[derive(Debug)]
struct Shared {
    index: Index,
    commands: mpsc::Sender<Command>,
    offers: Mutex<Arc<Offers>>,
    liars: broadcast::Sender<NodeId>,
    load: PeerLoad,
    throttle: Throttle,
    /// All downloads share a connection's streams.
    slots: KeyedLimit<NodeId>,
    background_slots: KeyedLimit<NodeId>,
    background_bytes: AtomicU64,
    visitor_bytes: AtomicU64,
    wrong_pieces: AtomicU64,
    /// The start of a node that had other agencies' catalogues already.
    restarted_at: Option<Instant>,
}

impl Downloader {
    pub(super) fn new(index: Index, commands: mpsc::Sender<Command>) -> Self {
        let (catalogues, _) = index.reader().catalogues_through();
        let knows_other_agencies = catalogues.len() > 1;
        let (liars, _) = broadcast::channel(LIARS_QUEUED_MAX);
        Self(Erased::new(Shared {
            restarted_at: knows_other_agencies.then(Instant::now),
            index,
            commands,
            offers: Mutex::default(),
            liars,
            load: PeerLoad::default(),
            throttle: Throttle::default(),
            slots: KeyedLimit::new(IN_FLIGHT_MAX),
            background_slots: KeyedLimit::new(BACKGROUND_IN_FLIGHT_MAX),
            background_bytes: AtomicU64::new(0),
            visitor_bytes: AtomicU64::new(0),
            wrong_pieces: AtomicU64::new(0),
        }))
    }

    /// Sets the offers of room, from which later downloads take their sources.
    pub fn set_offers(&self, offers: Arc<Offers>) {
        *self.0.offers.lock() = offers;
    }

    /// Subscribes to the nodes that send wrong bytes.
    pub fn liars(&self) -> broadcast::Receiver<NodeId> {
        self.0.liars.subscribe()
    }

    /// Returns the totals since the node started.
    pub fn counters(&self) -> DownloadCounters {
        DownloadCounters {
            background_bytes: self.0.background_bytes.load(Ordering::Relaxed),
            visitor_bytes: self.0.visitor_bytes.load(Ordering::Relaxed),
            wrong_pieces: self.0.wrong_pieces.load(Ordering::Relaxed),
        }
    }

    /// Downloads a file into `path` at low priority, and syncs it to the disk.
    ///
    /// Verified pieces that `path` has already are kept. The partial file stays after a failure.
    pub async fn fetch_in_background(
        &self,
        key: FileKey,
        bytes: u64,
        path: &Path,
    ) -> Result<Leaves, DownloadError> {
        let path = path.to_owned();
        let (part, has_content) = blocking(move || {
            let part =
                File::options().read(true).write(true).create(true).truncate(false).open(path)?;
            let length = part.metadata()?.len();
            if length > bytes {
                part.set_len(bytes)?;
            }
            Ok((Arc::new(part), length > 0))
        })
        .await?;

        let runner = Runner::new(self, key, bytes, Arc::clone(&part), Priority::Background);
        let leaves = runner.resuming(has_content).run(|_| {}).await?;
        blocking(move || part.sync_all()).await?;
        Ok(leaves)
    }

    /// Downloads a file into the empty `part`. Until it is whole, `on_progress` gets the length of
    /// its verified start.
    pub(super) async fn fetch_for_visitor(
        &self,
        key: FileKey,
        bytes: u64,
        part: Arc<File>,
        on_progress: impl Fn(u64) + Send + Sync,
    ) -> Result<Leaves, DownloadError> {
        let _visit = self.0.throttle.visit();
        loop {
            // Just after a restart, the node may not have connected to any source yet.
            let is_just_restarted =
                self.0.restarted_at.is_some_and(|at| at.elapsed() < RECONNECTED_WITHIN);
            let runner = Runner::new(self, key, bytes, Arc::clone(&part), Priority::Visitor);
            match runner.run(&on_progress).await {
                Err(DownloadError::NoSource)
                    if is_just_restarted && part.metadata()?.len() == 0 =>
                {
                    sleep(RECONNECTING_PAUSE).await;
                }
                result => return result,
            }
        }
    }

    /// Returns the other nodes that may have a file, the likeliest first: the publisher's, those
    /// that offer room, and then the connected peers, which may have cached it or pass it on.
    pub(crate) fn sources(&self, key: &FileKey) -> Vec<NodeId> {
        let offers = self.offers();
        let mut agency_nodes = self.0.index.nodes().nodes;
        agency_nodes.retain(|node| node.agency == Some(key.agency));
        agency_nodes.sort_by_key(|node| !node.connected);
        let claimants = || agency_nodes.iter().map(|claimant| claimant.node);

        let live = self.0.index.driver_status();
        let mut seen = BTreeSet::from([live.node]);
        let publisher = offers.get(&key.agency).map(|offer| offer.node);
        let topology = self.0.index.topology();
        let is_reachable = |node: &NodeId| {
            let may_listen = topology.nodes.get(node).is_none_or(|view| view.host.is_some());
            may_listen || live.peers.iter().any(|peer| peer.node == *node)
        };

        publisher
            .into_iter()
            .chain(claimants().take(CLAIMANTS_FIRST))
            .chain(offers.sources(key))
            .chain(live.peers.iter().map(|peer| peer.node))
            .chain(claimants())
            .filter(|node| seen.insert(*node) && is_reachable(node))
            .collect()
    }

    /// Sends one request on behalf of a peer. The response is not verified.
    pub(crate) async fn ask(&self, node: NodeId, question: PieceQuestion) -> Option<Vec<u8>> {
        self.request(node, question, Priority::Visitor).await.ok()?
    }

    fn offers(&self) -> Arc<Offers> {
        Arc::clone(&self.0.offers.lock())
    }

    /// Sends a request, and repeats it while the peer's rate limit may be why it is not answered.
    async fn request(
        &self,
        node: NodeId,
        question: PieceQuestion,
        priority: Priority,
    ) -> Result<Option<Vec<u8>>, DownloadError> {
        let Shared { commands, load, slots, background_slots, .. } = &*self.0;
        let _background_slot = match priority {
            Priority::Visitor => None,
            Priority::Background => {
                let slot = background_slots.acquire(node).await;
                self.leave_room(node).await;
                Some(slot)
            }
        };
        let _slot = slots.acquire(node).await;

        loop {
            let (reply, answer) = oneshot::channel();
            let sent = commands.send(Command::Piece { node, question, reply }).await;
            sent.map_err(|_| DownloadError::Stopped)?;
            if let Ok(answer) = answer.await {
                load.count(node, Instant::now());
                return Ok(answer);
            }
            if !load.may_be_limited(&node, Instant::now()) {
                return Ok(None);
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    /// Waits until a background request leaves visitors their part of a peer's rate limit.
    async fn leave_room(&self, node: NodeId) {
        let has_offer = self.offers().agency_of(&node).is_some();
        let per_minute = if has_offer { BACKGROUND_PER_MINUTE } else { BACKGROUND_PER_MINUTE_OLD };
        while let Some(until) = self.0.load.busy_until(&node, per_minute, Instant::now()) {
            sleep_until(until).await;
        }
    }
}
