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
use libp2p::request_response::{Message, OutboundRequestId};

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

/// A request that has no response yet.
#[derive(Debug)]
struct OpenRequest {
    peer: PeerId,
    sent_at: Now,
    /// Whether it was sent after the peer's life changed. A response from the former life then
    /// proves that both are running.
    is_probe: bool,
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

        let reports = match (chosen.len(), others.len()) {
            (0, REPORTS_MIN..) => others,
            _ => chosen,
        };
        Reflection {
            clock: Clock::median(reports.iter().filter_map(|report| report.clock)),
            is_double: reports.iter().any(|report| report.is_double),
        }
    }

    /// Sends a presence request to a peer.
    pub(crate) fn send_presence_to(&mut self, peer: PeerId) {
        self.send_presence(peer, false);
    }

    fn send_presence(&mut self, peer: PeerId, is_probe: bool) {
        let now = self.now();
        let lives = &self.presences.lives;
        let is_double =
            address::node_of(&peer).is_some_and(|node| lives.is_double(&node, now.wall));
        // `life` identifies this run of the node. `is_double` reports that two nodes seem to use
        // the peer's identity.
        let own = Presence { at: now.wall, life: self.presences.life, is_double };
        let id = self.swarm.behaviour_mut().presence.send_request(&peer, Ok(own));
        self.presences.open.insert(id, OpenRequest { peer, sent_at: now, is_probe });

        let last = self.presences.last.entry(peer);
        let unknown =
            LastPresence { sent_at: now.instant, reflection: Reflection::default(), life: None };
        last.or_insert(unknown).sent_at = now.instant;
    }

    /// Sends requests that a peer has triggered, unless too many to it are open.
    fn send_triggered(&mut self, peer: PeerId, count: usize, is_probe: bool) {
        let open = self.presences.open.values().filter(|open| open.peer == peer).count();
        if open + count <= OPEN_MAX && self.links.contains_key(&peer) {
            for _ in 0..count {
                self.send_presence(peer, is_probe);
            }
        }
    }

    /// Handles the end of one of a peer's connections, which may have been that of a copy.
    pub(crate) fn on_fewer_connections(&mut self, peer: PeerId) {
        let Some(node) = address::node_of(&peer) else { return };
        let was_double = self.presences.lives.is_double(&node, self.now().wall);
        self.presences.lives.forget(&node);
        if was_double {
            self.send_triggered(peer, 1, false);
        }
    }

    /// Follows up on a peer's request: probes a new life, and refreshes a changed verdict on us.
    fn follow_up(&mut self, peer: PeerId, request: &Presence, is_double: bool) {
        let Some(last) = self.presences.last.get_mut(&peer) else { return };
        let has_new_life = last.life.replace(request.life).is_some_and(|life| life != request.life);
        if has_new_life && !is_double {
            self.send_triggered(peer, CONNECTIONS, true);
        } else if request.is_double != last.reflection.is_double {
            self.send_triggered(peer, 1, false);
        }
    }

    /// Notes the life that answered a probe, and notifies both nodes if there are two.
    fn on_probed(&mut self, peer: PeerId, node: NodeId, life: u64) {
        let now = self.now().wall;
        let was_double = self.presences.lives.is_double(&node, now);
        if self.presences.lives.see(node, life, now) && !was_double {
            self.send_triggered(peer, CONNECTIONS, false);
        }
    }

    /// Sends presence requests to the peers for which one is due.
    pub(crate) fn send_due_presences(&mut self) {
        let now = Instant::now();
        let interval = self.pace.presence;
        let is_due = |peer: &&PeerId| {
            let last = self.presences.last.get(peer);
            let has_leaf =
                self.role.is_leaf() || self.links.get(peer).is_some_and(|link| link.role.is_leaf());
            last.is_none_or(|LastPresence { sent_at, reflection, .. }| {
                let is_healthy = !reflection.is_double
                    && reflection.clock.is_some_and(|clock| clock.off() < interval);
                let factor = if has_leaf && is_healthy { LEAF_INTERVAL_FACTOR } else { 1 };
                now.duration_since(*sent_at) >= interval * factor
            })
        };

        let due: Vec<PeerId> = self.links.keys().filter(is_due).copied().collect();
        for peer in due {
            self.send_presence_to(peer);
        }
    }

    pub(crate) fn on_presence(&mut self, event: EventOf<PresenceCodec>) {
        use libp2p::request_response::Event;
        match event {
            Event::Message { peer, message: Message::Request { request, channel, .. }, .. } => {
                let Some(node) = address::node_of(&peer) else { return };
                let request = match request {
                    Ok(request) => request,
                    Err(malformed) => return self.misbehaved(&peer, &malformed),
                };

                let now = self.now().wall;
                let is_double = self.presences.lives.see(node, request.life, now);
                let own = Presence { at: now, life: self.presences.life, is_double };
                // This fails if the peer has already disconnected.
                self.swarm.behaviour_mut().presence.send_response(channel, own).ok();
                self.follow_up(peer, &request, is_double);
            }
            Event::Message { message: Message::Response { request_id, response }, .. } => {
                let Some(open) = self.presences.open.remove(&request_id) else { return };
                let OpenRequest { peer, sent_at, is_probe } = open;
                if is_probe && let Some(node) = address::node_of(&peer) {
                    self.on_probed(peer, node, response.life);
                }

                // Assume that the peer read its clock halfway through the round trip.
                let at = sent_at.wall.after(sent_at.instant.elapsed() / 2);
                let clock = Some(Clock::beside(at, response.at));
                if let Some(last) = self.presences.last.get_mut(&peer) {
                    last.reflection = Reflection { clock, is_double: response.is_double };
                    self.events.push_back(NetworkEvent::Reflected);
                }
            }
            Event::OutboundFailure { request_id, .. } => {
                // Older versions do not support the protocol.
                self.presences.open.remove(&request_id);
            }
            Event::InboundFailure { .. } | Event::ResponseSent { .. } => {}
        }
    }
}
