//! Passes pieces on between nodes that cannot reach each other. Nothing is stored, so this also
//! works at a hub without room.
//!
//! Invariants:
//! - A piece is passed on only if this node could serve it from its own disk, and only after it has
//!   been verified, because the requester would blame this node.
//! - A leaf's request may go on to another hub, but a hub's goes only to the publishing leaf. A
//!   piece therefore passes at most two hubs.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use dela_p2p::{RelayedPiece, Topology};
use dela_protocol::file_replicas::FileKey;
use dela_protocol::id::{FileId, NodeId};
use dela_protocol::pieces::{Leaves, PieceQuestion};
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::Shared;

/// The most requests from leaves that are passed on at once, and separately from hubs, which must
/// not wait for each other. Each takes 1 MiB of memory.
const RELAYED_MAX: usize = 24;

/// How long one may take, which is half of the requester's timeout.
const RELAYED_WITHIN: Duration = Duration::from_secs(30);

/// The most nodes that are asked for a file: its publisher, and all hubs of a national federation.
const SOURCES_MAX: usize = 12;

/// The most files whose source is remembered. Each takes up to 32 KiB.
const ROUTES_MAX: usize = 64;

/// The node that has a file, and the file's verified piece hashes.
#[derive(Debug)]
struct Route {
    file: FileId,
    source: NodeId,
    leaves: Leaves,
}

#[derive(Debug)]
pub(super) struct Relay {
    for_leaves: Semaphore,
    for_hubs: Semaphore,
    routes: Mutex<VecDeque<Arc<Route>>>,
}

impl Relay {
    pub(super) fn new() -> Self {
        let [for_leaves, for_hubs] = [RELAYED_MAX; 2].map(Semaphore::new);
        Self { for_leaves, for_hubs, routes: Mutex::default() }
    }
}

/// A node to ask, with the listing and the size under which it may have the file.
#[derive(Clone, Copy)]
struct Source {
    node: NodeId,
    key: FileKey,
    bytes: u64,
}

/// Returns the work of answering a peer from another node, if there is one to ask. Blocks.
pub(super) fn start(
    shared: &Arc<Shared>,
    from: NodeId,
    question: PieceQuestion,
) -> Option<RelayedPiece> {
    let (PieceQuestion::Leaves(file) | PieceQuestion::Piece(file, _)) = question;
    let topology = shared.index.topology();
    if topology.is_hub == Some(false) || !shared.state().planner.may_serve(&file) {
        return None;
    }

    let is_for_leaf = is_leaf(&topology, &from);
    let sources = find_sources(shared, &topology, from, file)?;
    if sources.is_empty() {
        return None;
    }

    let shared = Arc::clone(shared);
    let work = async move {
        let slots = if is_for_leaf { &shared.relay.for_leaves } else { &shared.relay.for_hubs };
        let _slot = slots.acquire().await.ok()?;
        fetch_verified(&shared, sources, question).await
    };
    Some(Box::pin(async move { timeout(RELAYED_WITHIN, work).await.ok()? }))
}

fn is_leaf(topology: &Topology, node: &NodeId) -> bool {
    topology.host_of(node).is_none()
}

/// Returns the connected nodes that may be asked for a file, or `None` if its listing has just gone.
fn find_sources(
    shared: &Shared,
    topology: &Topology,
    requester: NodeId,
    file: FileId,
) -> Option<Vec<Source>> {
    let is_for_leaf = is_leaf(topology, &requester);
    let connected = super::runner::connected(&shared.index.driver_status());
    let keys: Vec<FileKey> = shared.state().planner.keys_of(file).take(SOURCES_MAX).collect();

    let mut sources = Vec::new();
    for key in keys.into_iter().filter(|key| shared.is_servable(key)) {
        let (_, bytes) = shared.state().planner.listing(&key)?;
        let offering_node = shared.state().offers.get(&key.agency).map(|offer| offer.node);
        let is_publisher = |node: &NodeId| match offering_node {
            Some(offering_node) => offering_node == *node,
            None => topology.nodes.get(node).is_some_and(|view| view.agency == Some(key.agency)),
        };

        for node in shared.cache.downloader().sources(&key) {
            // A leaf is asked only for its own agency's files, and a hub only on behalf of a leaf.
            let may_ask = if is_leaf(topology, &node) { is_publisher(&node) } else { is_for_leaf };
            if may_ask && node != requester && connected.contains_key(&node) {
                sources.push(Source { node, key, bytes });
            }
        }
    }
    sources.truncate(SOURCES_MAX);
    Some(sources)
}

async fn fetch_verified(
    shared: &Arc<Shared>,
    mut sources: Vec<Source>,
    question: PieceQuestion,
) -> Option<Vec<u8>> {
    let PieceQuestion::Piece(file, number) = question else {
        // The question is for the piece hashes, which a route has.
        return Some(find_route(shared, &sources).await?.leaves.bytes());
    };

    let is_usable = |route: &&Arc<Route>| {
        route.file == file && sources.iter().any(|source| source.node == route.source)
    };
    let mut remembered_route = shared.relay.routes.lock().iter().find(is_usable).cloned();
    // Each round uses up one source.
    loop {
        let route = match remembered_route.take() {
            Some(route) => route,
            None => find_route(shared, &sources).await?,
        };
        let position = sources.iter().position(|source| source.node == route.source)?;
        let Source { key, .. } = sources.remove(position);

        let piece = shared.cache.downloader().ask(route.source, question).await;
        let verified = shared.blocking(move |shared| {
            // The file may have been removed meanwhile.
            piece.filter(|bytes| {
                route.leaves.has(number as usize, bytes, &file) && shared.is_servable(&key)
            })
        });
        if let Some(piece) = verified.await? {
            return Some(piece);
        }
    }
}

/// Asks all sources for the piece hashes, and remembers the first that has them.
async fn find_route(shared: &Shared, sources: &[Source]) -> Option<Arc<Route>> {
    let mut answers = FuturesUnordered::new();
    for &Source { node: source, key: FileKey { file, .. }, bytes } in sources {
        answers.push(async move {
            let answer = shared.cache.downloader().ask(source, PieceQuestion::Leaves(file)).await?;
            Some(Arc::new(Route { file, source, leaves: Leaves::read(&answer, &file, bytes)? }))
        });
    }
    loop {
        let answer = answers.next().await?;
        let Some(route) = answer else { continue };
        let mut routes = shared.relay.routes.lock();
        routes.push_front(Arc::clone(&route));
        routes.truncate(ROUTES_MAX);
        return Some(route);
    }
}
