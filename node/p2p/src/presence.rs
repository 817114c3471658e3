//! Detects clock skew and duplicate node identities by exchanging presence messages with peers. See
//! [`dela_protocol::presence`].
//!
//! Only peers that this node chose are trusted, because the others may be one attacker with many
//! identities. A node with no chosen peers requires reports from three.
//!
//! Two nodes with the same identity appear as two connections to one peer. When a peer's life (its
//! process instance) changes, both connections are probed and both are notified of the result. A
//! copy thus learns of the original when it connects, and the original recovers when the copy
//! disconnects.

use std::collections::{BTreeMap, HashMap};
use std::time::Instant;

use dela_protocol::id::NodeId;
use dela_protocol::presence::{Clock, Lives, Presence};
use libp2p::PeerId;
use libp2p::request_response::{Message, OutboundRequestId, ResponseChannel};

use crate::address_book::Now;
use crate::codec::PresenceCodec;
use crate::events::EventOf;
use crate::{Link, Network, NetworkEvent, address};

/// The minimum number of reports that are needed if none comes from a chosen peer.
const REPORTS_MIN: usize = 3;

/// Connections to one peer. Consecutive requests take turns on them, so this many reach all.
const CONNECTIONS: usize = 2;

/// Open requests to one peer beyond which it triggers no more: a periodic one, a probe and a
/// notification on each connection.
const OPEN_MAX: usize = 1 + 2 * CONNECTIONS;

/// How many times longer the interval is between a leaf and its hub while nothing is wrong. A copy
/// of a node is noticed when it connects, so the later exchanges only follow the clock.
const LEAF_INTERVAL_FACTOR: u32 = 15;

/// How peers see this node.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Reflection {
    /// The offset of its clock from theirs, as the median of their reports.
    pub clock: Option<Clock>,
    /// Whether one of them sees two nodes with its identity.
    pub is_double: bool,
}

/// The state of the presence protocol.
#[derive(Debug)]
pub(crate) struct Presences {
    life: u64,
    lives: Lives,
    open: HashMap<OutboundRequestId, OpenRequest>,
    last: BTreeMap<PeerId, LastPresence>,
}

/// Why a presence request is sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reason {
    /// To exchange clocks and verdicts.
    Update,
    /// Because the peer's life has changed. A response from the former life then proves that both
    /// are running.
    Probe,
}

/// A request that has no response yet.
#[derive(Debug)]
struct OpenRequest {
    peer: PeerId,
    sent_at: Now,
    reason: Reason,
}

/// The state of the last presence exchange with a peer.
#[derive(Debug)]
struct LastPresence {
    sent_at: Instant,
    reflection: Reflection,
    /// The life in its last request.
    life: Option<u64>,
}

impl Presences {
    /// Creates the state, with a random id for this life.
    pub(crate) fn begin() -> Self {
        // Without a random number, a duplicate node goes undetected.
        let life = getrandom::u64().unwrap_or_default();
        Self { life, lives: Lives::default(), open: HashMap::new(), last: BTreeMap::new() }
    }

    /// Forgets the report of a disconnected peer.
    pub(crate) fn forget(&mut self, peer: &PeerId) {
        self.last.remove(peer);
    }
}

impl Network {
    /// Returns how peers see this node.
    pub fn reflection(&self) -> Reflection {
        let mut chosen = Vec::new();
        let mut others = Vec::new();
        for (peer, last) in &self.presences.last {
            if last.reflection.clock.is_none() {
                continue;
            }
            if self.links.get(peer).is_some_and(Link::is_chosen) {
                chosen.push(last.reflection);
            } else {
                others.push(last.reflection);
            }
        }

        // Peers that dialled us may all be one attacker, so they count only as a last resort.
        let relies_on_others = chosen.is_empty() && others.len() >= REPORTS_MIN;
        let reports = if relies_on_others { others } else { chosen };
        Reflection {
            clock: Clock::median(reports.iter().filter_map(|report| report.clock)),
            is_double: reports.iter().any(|report| report.is_double),
        }
    }

    /// Sends a presence request to a peer.
    pub(crate) fn send_presence_to(&mut self, peer: PeerId) {
        self.send_presence(peer, Reason::Update);
    }

    fn send_presence(&mut self, peer: PeerId, reason: Reason) {
        let now = self.now();
        let lives = &self.presences.lives;
        let is_double =
            address::node_of(&peer).is_some_and(|node| lives.is_double(&node, now.wall));
        // `life` identifies this run of the node. `is_double` reports that two nodes seem to use
        // the peer's identity.
        let request = Presence { at: now.wall, life: self.presences.life, is_double };
        let id = self.swarm.behaviour_mut().presence.send_request(&peer, Ok(request));
        self.presences.open.insert(id, OpenRequest { peer, sent_at: now, reason });

        let first_exchange =
            LastPresence { sent_at: now.instant, reflection: Reflection::default(), life: None };
        let last = self.presences.last.entry(peer).or_insert(first_exchange);
        last.sent_at = now.instant;
    }

    /// Sends requests that a peer has triggered, unless too many to it are open.
    fn send_triggered(&mut self, peer: PeerId, count: usize, reason: Reason) {
        let open = self.presences.open.values().filter(|open| open.peer == peer).count();
        if open + count <= OPEN_MAX && self.links.contains_key(&peer) {
            for _ in 0..count {
                self.send_presence(peer, reason);
            }
        }
    }

    /// Handles the end of one of a peer's connections, which may have been that of a copy.
    pub(crate) fn on_fewer_connections(&mut self, peer: PeerId) {
        let Some(node) = address::node_of(&peer) else { return };
        let was_double = self.presences.lives.is_double(&node, self.now().wall);
        self.presences.lives.forget(&node);
        if was_double {
            self.send_triggered(peer, 1, Reason::Update);
        }
    }

    /// Follows up on a peer's request: probes a new life, and refreshes a changed verdict on us.
    fn follow_up(&mut self, peer: PeerId, request: &Presence, is_double: bool) {
        let Some(last) = self.presences.last.get_mut(&peer) else { return };
        let previous_life = last.life.replace(request.life);
        let has_new_life = previous_life.is_some_and(|life| life != request.life);
        let has_changed_verdict = request.is_double != last.reflection.is_double;
        if has_new_life && !is_double {
            // The peer has either restarted or been copied, so ask on each of its connections.
            self.send_triggered(peer, CONNECTIONS, Reason::Probe);
        } else if has_changed_verdict {
            self.send_triggered(peer, 1, Reason::Update);
        }
    }

    /// Notes the life that answered a probe, and notifies both nodes if there are two.
    fn on_probed(&mut self, peer: PeerId, node: NodeId, life: u64) {
        let now = self.now().wall;
        let was_double = self.presences.lives.is_double(&node, now);
        if self.presences.lives.see(node, life, now) && !was_double {
            self.send_triggered(peer, CONNECTIONS, Reason::Update);
        }
    }

    /// Sends presence requests to the peers for which one is due.
    pub(crate) fn send_due_presences(&mut self) {
        let now = Instant::now();
        let due: Vec<PeerId> =
            self.links.keys().filter(|peer| self.is_presence_due(peer, now)).copied().collect();
        for peer in due {
            self.send_presence_to(peer);
        }
    }

    fn is_presence_due(&self, peer: &PeerId, now: Instant) -> bool {
        let Some(last) = self.presences.last.get(peer) else { return true };
        let interval = self.pace.presence;

        let is_peer_leaf = self.links.get(peer).is_some_and(|link| link.role.is_leaf());
        let involves_leaf = self.role.is_leaf() || is_peer_leaf;
        let is_clock_close = last.reflection.clock.is_some_and(|clock| clock.off() < interval);
        let is_healthy = is_clock_close && !last.reflection.is_double;

        let factor = if involves_leaf && is_healthy { LEAF_INTERVAL_FACTOR } else { 1 };
        now.duration_since(last.sent_at) >= interval * factor
    }

    pub(crate) fn on_presence(&mut self, event: EventOf<PresenceCodec>) {
        use libp2p::request_response::Event;
        match event {
            Event::Message { peer, message, .. } => match message {
                Message::Request { request: Ok(request), channel, .. } => {
                    self.on_presence_request(peer, &request, channel);
                }
                Message::Request { request: Err(malformed), .. } => {
                    self.misbehaved(&peer, &malformed);
                }
                Message::Response { request_id, response } => {
                    if let Some(request) = self.presences.open.remove(&request_id) {
                        self.on_presence_response(&request, &response);
                    }
                }
            },
            Event::OutboundFailure { request_id, .. } => {
                // Older versions do not support the protocol.
                self.presences.open.remove(&request_id);
            }
            Event::InboundFailure { .. } | Event::ResponseSent { .. } => {}
        }
    }

    fn on_presence_request(
        &mut self,
        peer: PeerId,
        request: &Presence,
        channel: ResponseChannel<Presence>,
    ) {
        let Some(node) = address::node_of(&peer) else { return };
        let now = self.now().wall;
        let is_double = self.presences.lives.see(node, request.life, now);
        let response = Presence { at: now, life: self.presences.life, is_double };
        // This fails if the peer has already disconnected.
        self.swarm.behaviour_mut().presence.send_response(channel, response).ok();
        self.follow_up(peer, request, is_double);
    }

    fn on_presence_response(&mut self, request: &OpenRequest, response: &Presence) {
        let OpenRequest { peer, sent_at, reason } = *request;
        if reason == Reason::Probe
            && let Some(node) = address::node_of(&peer)
        {
            self.on_probed(peer, node, response.life);
        }

        // Assume that the peer read its clock halfway through the round trip.
        let our_time = sent_at.wall.after(sent_at.instant.elapsed() / 2);
        let clock = Some(Clock::beside(our_time, response.at));
        if let Some(last) = self.presences.last.get_mut(&peer) {
            last.reflection = Reflection { clock, is_double: response.is_double };
            self.events.push_back(NetworkEvent::Reflected);
        }
    }
}
