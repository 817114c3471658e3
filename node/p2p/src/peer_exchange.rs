//! Peer discovery: exchanges node records with connected peers.
//!
//! A round is a sequence of requests to one peer. It compares root hashes and, if they differ,
//! fetches the newer records in the differing buckets, page by page. A round starts on connection,
//! periodically with a random peer (sooner while there are new records to spread), and when a
//! peer's request shows that its records differ.
//!
//! Invariants: a rate limit applies both to the rounds that a peer can trigger and to its requests.
//! A round continues only while it yields new records.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::{Duration, Instant};

use dela_protocol::hubs::HUBS_PER_LEAF;
use dela_protocol::id::Digest;
use dela_protocol::limits::{NODE_RECORD_LIFETIME_MAX, NODE_RECORD_RENEWED};
use dela_protocol::node_record::{NodeRecord, NodeStatement};
use dela_protocol::node_wire::{NodesRequest, NodesResponse};
use dela_protocol::time::Timestamp;
use libp2p::PeerId;
use libp2p::request_response::{self, Message, OutboundFailure, OutboundRequestId};

use crate::address_book::LearnOutcome;
use crate::codec::{Malformed, PeersCodec};
use crate::events::EventOf;
use crate::serving::RequestCounts;
use crate::{Network, address, codec};

/// The minimum time between two rounds that a peer's differing root triggers. It is longer than a
/// round, so that two nodes that never converge do not keep each other busy.
const ROUND_INTERVAL_MIN: Duration = Duration::from_secs(10);

/// The maximum number of requests from one peer within a rate limit window. A new node sends 18 in
/// its first round.
const SERVED_MAX: u32 = 64;

/// The maximum number of pages in a round: enough for a full address book, at 256 records a page.
const PAGES_MAX: u32 = 16;

/// A request that awaits its response.
#[derive(Debug)]
struct PendingExchange {
    /// The requested buckets. Empty for the initial comparison of roots.
    buckets: Vec<u8>,
    pages: u32,
}

/// The state of the node record exchange.
#[derive(Debug, Default)]
pub(crate) struct Exchange {
    pending: HashMap<OutboundRequestId, PendingExchange>,
    round_started_at: BTreeMap<PeerId, Instant>,
    served: RequestCounts,
    /// When a round with any peer last started.
    last: Option<Instant>,
    /// Whether there are new records that should spread quickly.
    has_news: bool,
    /// The hub addresses that this hub has announced to its leaves, and when it last did so.
    announced_hubs: BTreeSet<String>,
    announced_at: Option<Instant>,
    /// Whether a node has given up its addresses since this hub last prompted its leaves.
    has_new_leaf: bool,
    /// The root in each peer's last request.
    roots: BTreeMap<PeerId, Digest>,
    /// The peers that offered other records too soon after the last round with them.
    postponed: BTreeSet<PeerId>,
    /// The issue time of the newest record of this node seen at a peer. The next own record must be
    /// newer.
    newer_than: Timestamp,
}

impl Exchange {
    /// Counts a request, and returns whether it is within the peer's rate limit.
    fn serves(&mut self, peer: PeerId, now: Instant) -> bool {
        self.served.add(peer, now) <= SERVED_MAX
    }

    /// Forgets a disconnected peer. Its request count is kept, so that reconnecting does not reset
    /// the rate limit.
    fn forget(&mut self, peer: &PeerId, now: Instant) {
        self.round_started_at.remove(peer);
        self.roots.remove(peer);
        self.served.expire(now);
    }
}

impl Network {
    /// Starts a round with a peer, or postpones it if one was started recently.
    pub(crate) fn compare_nodes(&mut self, peer: PeerId) {
        if !self.discover {
            return;
        }
        let Some(link) = self.links.get(&peer) else { return };

        let now = self.now();
        let started_at = self.exchange.round_started_at.get(&peer);
        if started_at.is_some_and(|at| now.instant.duration_since(*at) < ROUND_INTERVAL_MIN) {
            self.exchange.postponed.insert(peer);
            return;
        }
        self.exchange.round_started_at.insert(peer, now.instant);
        self.exchange.last = Some(now.instant);
        let request = self.book.compare(&link.place, now.wall);
        self.request_nodes(peer, request, PendingExchange { buckets: Vec::new(), pages: 0 });
    }

    /// Starts a round with a random peer if one is due.
    pub(crate) fn compare_nodes_due(&mut self) {
        for peer in core::mem::take(&mut self.exchange.postponed) {
            self.compare_nodes(peer);
        }
        self.announce_hubs_to_leaves();

        let now = self.now().instant;
        let pace = &self.pace;
        // A leaf that has its hubs needs other addresses only for files, and can wait for them.
        let is_settled = self.role.is_leaf() && self.links.len() >= HUBS_PER_LEAF;
        let usual = pace.exchange * if is_settled { 2 } else { 1 };
        let interval = if self.exchange.has_news { pace.exchange_news } else { usual };
        let is_due = self.exchange.last.is_none_or(|at| now.duration_since(at) >= interval);

        let choice = self.rng.below(self.links.len());
        if is_due && let Some(peer) = self.links.keys().nth(choice).copied() {
            self.exchange.has_news = false;
            self.exchange.round_started_at.remove(&peer);
            self.compare_nodes(peer);
        }
    }

    /// Prompts the leaves to fetch the address of a hub that is new or has moved. This hub may be
    /// the next to go, and they would then know none. Also prompts them when a node has become a
    /// leaf, which they would otherwise count as a hub that is down.
    fn announce_hubs_to_leaves(&mut self) {
        let is_too_soon =
            self.exchange.announced_at.is_some_and(|at| at.elapsed() < ROUND_INTERVAL_MIN);
        if self.role.is_leaf() || is_too_soon {
            return;
        }

        let topology = std::sync::Arc::clone(&self.topology.borrow());
        let hubs = topology.nodes.values().filter(|view| view.is_proven && view.agency.is_some());
        let hubs: BTreeSet<String> = hubs.filter_map(|view| view.address.clone()).collect();
        if hubs.is_subset(&self.exchange.announced_hubs) && !self.exchange.has_new_leaf {
            return;
        }

        self.exchange.has_new_leaf = false;
        self.exchange.announced_hubs = hubs;
        self.exchange.announced_at = Some(Instant::now());
        let leaves = self.links.iter().filter(|(_, link)| link.role.is_leaf());
        for peer in leaves.map(|(peer, _)| *peer).collect::<Vec<_>>() {
            self.exchange.round_started_at.remove(&peer);
            self.compare_nodes(peer);
        }
    }

    /// Starts a round with every peer, after this node's own record has changed or a leaf has lost a hub.
    pub(crate) fn compare_nodes_with_all(&mut self) {
        let peers: Vec<PeerId> = self.links.keys().copied().collect();
        for peer in peers {
            self.exchange.round_started_at.remove(&peer);
            self.compare_nodes(peer);
        }
    }

    /// Forgets the rounds with a disconnected peer.
    pub(crate) fn end_rounds(&mut self, peer: &PeerId) {
        let now = self.now().instant;
        self.exchange.forget(peer, now);
    }

    fn request_nodes(&mut self, peer: PeerId, request: NodesRequest, pending: PendingExchange) {
        let id = self.swarm.behaviour_mut().peers.send_request(&peer, Ok(request));
        self.exchange.pending.insert(id, pending);
    }

    pub(crate) fn on_peers(&mut self, event: EventOf<PeersCodec>) {
        match event {
            request_response::Event::Message { peer, message, .. } => match message {
                Message::Request { request: Ok(request), channel, .. } => {
                    self.answer_nodes(peer, &request, channel);
                }
                Message::Request { request: Err(malformed), .. } => {
                    self.misbehaved(&peer, &malformed);
                }
                Message::Response { request_id, response } => {
                    if let Some(pending) = self.exchange.pending.remove(&request_id) {
                        self.on_nodes_response(peer, pending, response);
                    }
                }
            },
            request_response::Event::OutboundFailure { peer, request_id, error, .. } => {
                self.exchange.pending.remove(&request_id);
                if let OutboundFailure::Io(error) = error
                    && let Some(malformed) = codec::blame(&error)
                {
                    self.misbehaved(&peer, malformed);
                }
            }
            _ => {}
        }
    }

    fn answer_nodes(
        &mut self,
        peer: PeerId,
        request: &NodesRequest,
        channel: request_response::ResponseChannel<NodesResponse>,
    ) {
        let now = self.now();
        let Some(place) = self.links.get(&peer).map(|link| link.place.clone()) else { return };
        if !self.exchange.serves(peer, now.instant) {
            // Drop the request without a penalty. The peer may retry later.
            tracing::debug!(%peer, "peer exceeded the rate limit for node record requests");
            return;
        }

        let answer = self.book.answer(request, &place, now.wall);
        let differs = matches!(answer, NodesResponse::Buckets(_));
        // This fails if the peer has already disconnected.
        self.swarm.behaviour_mut().peers.send_response(channel, answer).ok();

        let NodesRequest::Compare { root } = request else { return };
        let is_new_root = self.exchange.roots.insert(peer, *root) != Some(*root);
        // A request with a known root may only be the peer's reaction to our own round.
        let started_at = self.exchange.round_started_at.get(&peer);
        let is_echo =
            !is_new_root && started_at.is_some_and(|at| at.elapsed() < ROUND_INTERVAL_MIN);
        if differs && !is_echo {
            self.compare_nodes(peer);
        }
    }

    fn on_nodes_response(
        &mut self,
        peer: PeerId,
        pending: PendingExchange,
        response: NodesResponse,
    ) {
        let now = self.now();
        let Some(place) = self.links.get(&peer).map(|link| link.place.clone()) else { return };
        // `pages` is 0 for the comparison of roots, and then counts the pages of records.
        match (response, pending.pages) {
            (NodesResponse::Same, 0) => {}
            (NodesResponse::Buckets(theirs), 0) => {
                let buckets = self.book.differing(&theirs, &place, now.wall);
                if !buckets.is_empty() {
                    let request = self.book.request_newer(buckets.clone());
                    self.request_nodes(peer, request, PendingExchange { buckets, pages: 1 });
                }
            }
            (NodesResponse::Records { records, more }, 1..) => {
                let learnt = self.learn_nodes(peer, records);
                if learnt && more && pending.pages < PAGES_MAX {
                    let request = self.book.request_newer(pending.buckets.clone());
                    let next = PendingExchange { pages: pending.pages + 1, ..pending };
                    self.request_nodes(peer, request, next);
                }
            }
            (
                NodesResponse::Same | NodesResponse::Buckets(_) | NodesResponse::Records { .. },
                _,
            ) => {
                let problem = "the response does not match the request for node records".to_owned();
                self.misbehaved(&peer, &Malformed::Message(problem));
            }
        }
    }

    /// Adds records that the codec has already validated. Returns whether any was new.
    fn learn_nodes(&mut self, sender: PeerId, records: Vec<Vec<u8>>) -> bool {
        let now = self.now();
        let Some(link) = self.links.get(&sender) else { return false };

        let mut has_learnt = false;
        for bytes in records {
            let Ok(record) = NodeRecord::decode(bytes) else { continue };
            let has_become_leaf = record.addresses().is_empty()
                && address::peer_of(&record.node())
                    .is_some_and(|peer| !self.book.places_of(&peer).is_empty());
            let keep = |peer: &PeerId| self.links.contains_key(peer) || self.dialler.wants(peer);
            match self.book.learn(record, (sender, &link.place), keep, now) {
                LearnOutcome::News => {
                    self.exchange.has_news = true;
                    self.exchange.has_new_leaf |= has_become_leaf;
                    has_learnt = true;
                }
                LearnOutcome::Renewed => has_learnt = true,
                LearnOutcome::Ours(at) => {
                    self.exchange.newer_than = self.exchange.newer_than.max(at);
                }
                LearnOutcome::Nothing => {}
            }
        }

        let with_known_role =
            self.links.iter().filter(|(_, link)| link.role.is_old || link.role.report.is_some());
        for (peer, link) in with_known_role {
            // A report can arrive before the record that creates its entry.
            self.book.note_role(peer, link.role.report.as_ref());
        }
        self.dial_from_book();
        has_learnt
    }

    /// Signs a new record for this node if a renewal is due or its addresses have changed. Returns
    /// whether they have changed.
    pub(crate) fn renew_own_record(&mut self) -> bool {
        let now = self.now().wall;
        let addresses =
            if self.role.is_leaf() { Vec::new() } else { address::widest(self.own_addresses()) };

        let current = self.book.own_record();
        let has_moved = current.is_none_or(|current| current.addresses() != addresses);
        let is_renewal_due = current.is_none_or(|current| {
            now.since(current.issued_at()) >= NODE_RECORD_RENEWED
                || current.issued_at() <= self.exchange.newer_than
        });
        if !has_moved && !is_renewal_due {
            return false;
        }

        // The new record must be later than all earlier ones, even if the clock has gone back.
        let latest = current.map(NodeRecord::issued_at).max(Some(self.exchange.newer_than));
        let after = latest.unwrap_or_default().after(Duration::from_millis(1));
        let issued_at = now.max(after);
        let statement = NodeStatement {
            agency: self.agency,
            addresses,
            issued_at,
            expires_at: issued_at.after(NODE_RECORD_LIFETIME_MAX),
        };

        match NodeRecord::sign(&self.key, &self.federation, &statement) {
            Ok(record) => self.book.set_own_record(record),
            Err(error) => tracing::error!(%error, "cannot sign this node's node record"),
        }
        has_moved
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::serving::RATE_WINDOW;

    #[test]
    fn reconnecting_does_not_reset_the_rate_limit() {
        let mut exchange = Exchange::default();
        let peer = PeerId::random();
        let now = Instant::now();
        for _ in 0..SERVED_MAX {
            assert!(exchange.serves(peer, now));
        }
        assert!(!exchange.serves(peer, now));

        // The peer disconnects.
        exchange.forget(&peer, now);

        assert!(!exchange.serves(peer, now));
        assert!(exchange.serves(PeerId::random(), now), "other peers are unaffected");
        assert!(exchange.serves(peer, now + RATE_WINDOW));
    }

    #[test]
    fn a_disconnection_clears_the_counts_of_past_windows() {
        let mut exchange = Exchange::default();
        let peer = PeerId::random();
        let now = Instant::now();
        exchange.serves(PeerId::random(), now);
        exchange.serves(peer, now + RATE_WINDOW);

        exchange.forget(&peer, now + 3 * RATE_WINDOW);

        assert!(exchange.served.0.is_empty());
    }
}
