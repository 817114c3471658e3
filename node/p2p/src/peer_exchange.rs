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
    last_round_at: Option<Instant>,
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
    own_record_seen_at: Timestamp,
}

impl Exchange {
    /// Counts a request, and returns whether it is within the peer's rate limit.
    fn admits_request(&mut self, peer: PeerId, now: Instant) -> bool {
        self.served.add(peer, now) <= SERVED_MAX
    }

    fn has_recent_round(&self, peer: &PeerId, now: Instant) -> bool {
        let started_at = self.round_started_at.get(peer);
        started_at.is_some_and(|started_at| now.duration_since(*started_at) < ROUND_INTERVAL_MIN)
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
    pub(crate) fn compare_node_records(&mut self, peer: PeerId) {
        if !self.discover {
            return;
        }
        let Some(link) = self.links.get(&peer) else { return };

        let now = self.now();
        if self.exchange.has_recent_round(&peer, now.instant) {
            self.exchange.postponed.insert(peer);
            return;
        }
        self.exchange.round_started_at.insert(peer, now.instant);
        self.exchange.last_round_at = Some(now.instant);
        let request = self.book.compare(&link.address, now.wall);
        self.request_nodes(peer, request, PendingExchange { buckets: Vec::new(), pages: 0 });
    }

    /// Starts a round with a random peer if one is due.
    pub(crate) fn compare_node_records_if_due(&mut self) {
        for peer in core::mem::take(&mut self.exchange.postponed) {
            self.compare_node_records(peer);
        }
        self.announce_hubs_to_leaves();

        let now = self.now().instant;
        let interval = self.round_interval();
        let is_due = self
            .exchange
            .last_round_at
            .is_none_or(|started_at| now.duration_since(started_at) >= interval);

        let random_index = self.rng.below(self.links.len());
        if is_due && let Some(peer) = self.links.keys().nth(random_index).copied() {
            self.exchange.has_news = false;
            self.compare_node_records_now(peer);
        }
    }

    /// Returns the time between two periodic rounds.
    fn round_interval(&self) -> Duration {
        if self.exchange.has_news {
            return self.pace.exchange_news;
        }
        // A leaf that has its hubs needs other addresses only for files, and can wait for them.
        let is_settled_leaf = self.role.is_leaf() && self.links.len() >= HUBS_PER_LEAF;
        if is_settled_leaf { self.pace.exchange * 2 } else { self.pace.exchange }
    }

    /// Starts a round with a peer, however recent the last one was.
    fn compare_node_records_now(&mut self, peer: PeerId) {
        self.exchange.round_started_at.remove(&peer);
        self.compare_node_records(peer);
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

        let hubs = self.proven_hub_addresses();
        let has_new_hub = !hubs.is_subset(&self.exchange.announced_hubs);
        if !has_new_hub && !self.exchange.has_new_leaf {
            return;
        }

        self.exchange.has_new_leaf = false;
        self.exchange.announced_hubs = hubs;
        self.exchange.announced_at = Some(Instant::now());
        let leaves = self.links.iter().filter(|(_, link)| link.role.is_leaf());
        for peer in leaves.map(|(peer, _)| *peer).collect::<Vec<_>>() {
            self.compare_node_records_now(peer);
        }
    }

    fn proven_hub_addresses(&self) -> BTreeSet<String> {
        let topology = std::sync::Arc::clone(&self.topology.borrow());
        let proven = topology.nodes.values().filter(|view| view.is_proven && view.agency.is_some());
        proven.filter_map(|view| view.address.clone()).collect()
    }

    /// Starts a round with every peer, after this node's own record has changed or a leaf has lost a hub.
    pub(crate) fn compare_node_records_with_all(&mut self) {
        let peers: Vec<PeerId> = self.links.keys().copied().collect();
        for peer in peers {
            self.compare_node_records_now(peer);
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
                    && let Some(malformed) = codec::protocol_violation(&error)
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
        let Some(address) = self.links.get(&peer).map(|link| link.address.clone()) else { return };
        if !self.exchange.admits_request(peer, now.instant) {
            // Drop the request without a penalty. The peer may retry later.
            tracing::debug!(%peer, "peer exceeded the rate limit for node record requests");
            return;
        }

        let answer = self.book.answer(request, &address, now.wall);
        let differs = matches!(answer, NodesResponse::Buckets(_));
        // This fails if the peer has already disconnected.
        self.swarm.behaviour_mut().peers.send_response(channel, answer).ok();

        let NodesRequest::Compare { root } = request else { return };
        let is_new_root = self.exchange.roots.insert(peer, *root) != Some(*root);
        // A request with a known root may only be the peer's reaction to our own round.
        let is_echo = !is_new_root && self.exchange.has_recent_round(&peer, Instant::now());
        if differs && !is_echo {
            self.compare_node_records(peer);
        }
    }

    fn on_nodes_response(
        &mut self,
        peer: PeerId,
        pending: PendingExchange,
        response: NodesResponse,
    ) {
        let now = self.now();
        let Some(address) = self.links.get(&peer).map(|link| link.address.clone()) else { return };
        // A round compares roots first, and then requests pages of records.
        let expects_records = pending.pages > 0;
        match response {
            NodesResponse::Same if !expects_records => {}
            NodesResponse::Buckets(their_digests) if !expects_records => {
                let buckets = self.book.differing(&their_digests, &address, now.wall);
                if !buckets.is_empty() {
                    let request = self.book.request_newer(buckets.clone());
                    self.request_nodes(peer, request, PendingExchange { buckets, pages: 1 });
                }
            }
            NodesResponse::Records { records, more } if expects_records => {
                let has_learnt = self.learn_nodes(peer, records);
                if has_learnt && more && pending.pages < PAGES_MAX {
                    let request = self.book.request_newer(pending.buckets.clone());
                    let next = PendingExchange { pages: pending.pages + 1, ..pending };
                    self.request_nodes(peer, request, next);
                }
            }
            NodesResponse::Same | NodesResponse::Buckets(_) | NodesResponse::Records { .. } => {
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
            let has_become_leaf = self.gives_up_addresses(&record);
            let is_protected =
                |peer: &PeerId| self.links.contains_key(peer) || self.dialler.is_configured(peer);
            match self.book.learn(record, (sender, &link.address), is_protected, now) {
                LearnOutcome::News => {
                    self.exchange.has_news = true;
                    self.exchange.has_new_leaf |= has_become_leaf;
                    has_learnt = true;
                }
                LearnOutcome::Renewed => has_learnt = true,
                LearnOutcome::Ours(issued_at) => {
                    self.exchange.own_record_seen_at =
                        self.exchange.own_record_seen_at.max(issued_at);
                }
                LearnOutcome::Nothing => {}
            }
        }

        self.copy_roles_to_book();
        self.dial_from_book();
        has_learnt
    }

    /// Returns whether a record has no addresses, although the book has some for its node.
    fn gives_up_addresses(&self, record: &NodeRecord) -> bool {
        record.addresses().is_empty()
            && address::peer_of(&record.node())
                .is_some_and(|peer| !self.book.addresses_of(&peer).is_empty())
    }

    /// Copies the peers' roles to the book. A report can arrive before the record that creates its entry.
    fn copy_roles_to_book(&mut self) {
        for (peer, link) in &self.links {
            let is_role_known = link.role.is_old || link.role.report.is_some();
            if is_role_known {
                self.book.note_role(peer, link.role.report.as_ref());
            }
        }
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
            let is_old = now.since(current.issued_at()) >= NODE_RECORD_RENEWED;
            let is_outranked_at_peer = current.issued_at() <= self.exchange.own_record_seen_at;
            is_old || is_outranked_at_peer
        });
        if !has_moved && !is_renewal_due {
            return false;
        }

        // The new record must be later than all earlier ones, even if the clock has gone back.
        let last_issued_at =
            current.map_or_default(NodeRecord::issued_at).max(self.exchange.own_record_seen_at);
        let issued_at = now.max(last_issued_at.after(Duration::from_millis(1)));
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
            assert!(exchange.admits_request(peer, now));
        }
        assert!(!exchange.admits_request(peer, now));

        // The peer disconnects.
        exchange.forget(&peer, now);

        assert!(!exchange.admits_request(peer, now));
        assert!(exchange.admits_request(PeerId::random(), now), "other peers are unaffected");
        assert!(exchange.admits_request(peer, now + RATE_WINDOW));
    }

    #[test]
    fn a_disconnection_clears_the_counts_of_past_windows() {
        let mut exchange = Exchange::default();
        let peer = PeerId::random();
        let now = Instant::now();
        exchange.admits_request(PeerId::random(), now);
        exchange.admits_request(peer, now + RATE_WINDOW);

        exchange.forget(&peer, now + 3 * RATE_WINDOW);

        assert!(exchange.served.0.is_empty());
    }
}
