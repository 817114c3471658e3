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

/// So many of those that connected to us are heard together, and no fewer.
const HEARD_MIN: usize = 3;

/// Connections to one peer. Consecutive requests take turns on them, so this many reach all.
const CONNECTIONS: usize = 2;

/// Open requests to one peer beyond which it triggers no more: a periodic one, a probe and a
/// notification on each connection.
const OPEN_MAX: usize = 1 + 2 * CONNECTIONS;

/// How peers see this node.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Reflection {
    /// How its clock stands beside theirs, by most of them.
    pub clock: Option<Clock>,
    /// Whether one of them sees two nodes with its identity.
    pub is_double: bool,
}

/// What was said, and is being asked.
#[derive(Debug)]
pub(crate) struct Presences {
    life: u64,
    lives: Lives,
    asked: HashMap<OutboundRequestId, OpenRequest>,
    said: BTreeMap<PeerId, LastPresence>,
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

/// What a peer said last.
#[derive(Debug)]
struct LastPresence {
    asked_at: Instant,
    of_us: Reflection,
    /// The life in its last request.
    life: Option<u64>,
}

impl Presences {
    /// Begins a life.
    pub(crate) fn begin() -> Self {
        // Where the system has no chance to give, a second node goes unnoticed.
        let life = getrandom::u64().unwrap_or_default();
        Self { life, lives: Lives::default(), asked: HashMap::new(), said: BTreeMap::new() }
    }

    /// Forgets what a peer said that is gone.
    pub(crate) fn forget(&mut self, peer: &PeerId) {
        self.said.remove(peer);
    }
}

impl Network {
    /// Returns how peers see this node.
    pub fn reflection(&self) -> Reflection {
        let said = self.presences.said.iter().filter(|(_, said)| said.of_us.clock.is_some());
        let is_chosen = |peer| self.links.get(peer).is_some_and(Link::is_chosen);
        let (chosen, others): (Vec<_>, Vec<_>) =
            said.map(|(peer, said)| (is_chosen(peer), said.of_us)).partition(|(chosen, _)| *chosen);
        let heard = match (chosen.len(), others.len()) {
            (0, HEARD_MIN..) => others,
            _ => chosen,
        };
        Reflection {
            clock: Clock::median(heard.iter().filter_map(|(_, said)| said.clock)),
            is_double: heard.iter().any(|(_, said)| said.is_double),
        }
    }

    /// Shows this node to a peer, and asks what it sees.
    pub(crate) fn show_to(&mut self, peer: PeerId) {
        self.send_presence(peer, false);
    }

    fn send_presence(&mut self, peer: PeerId, is_probe: bool) {
        let now = self.now();
        let lives = &self.presences.lives;
        let is_double =
            address::node_of(&peer).is_some_and(|node| lives.is_double(&node, now.wall));
        let own = Presence { at: now.wall, life: self.presences.life, is_double };
        let id = self.swarm.behaviour_mut().presence.send_request(&peer, Ok(own));
        self.presences.asked.insert(id, OpenRequest { peer, sent_at: now, is_probe });
        let said = self.presences.said.entry(peer);
        let unknown =
            LastPresence { asked_at: now.instant, of_us: Reflection::default(), life: None };
        said.or_insert(unknown).asked_at = now.instant;
    }

    /// Sends requests that a peer has triggered, unless too many to it are open.
    fn send_triggered(&mut self, peer: PeerId, count: usize, is_probe: bool) {
        let open = self.presences.asked.values().filter(|open| open.peer == peer).count();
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
        let Some(said) = self.presences.said.get_mut(&peer) else { return };
        let has_new_life = said.life.replace(request.life).is_some_and(|life| life != request.life);
        if has_new_life && !is_double {
            self.send_triggered(peer, CONNECTIONS, true);
        } else if request.is_double != said.of_us.is_double {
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

    /// Shows this node to those that have not seen it for a while.
    pub(crate) fn show_due(&mut self) {
        let (now, every) = (Instant::now(), self.pace.presence);
        let is_due = |peer: &&PeerId| {
            let said = self.presences.said.get(peer);
            said.is_none_or(|said| now.duration_since(said.asked_at) >= every)
        };
        let due: Vec<PeerId> = self.links.keys().filter(is_due).copied().collect();
        for peer in due {
            self.show_to(peer);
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
                // Fails where the peer has gone already.
                self.swarm.behaviour_mut().presence.send_response(channel, own).ok();
                self.follow_up(peer, &request, is_double);
            }
            Event::Message { message: Message::Response { request_id, response }, .. } => {
                let Some(open) = self.presences.asked.remove(&request_id) else { return };
                let OpenRequest { peer, sent_at: asked, is_probe } = open;
                if let Some(node) = address::node_of(&peer).filter(|_| is_probe) {
                    self.on_probed(peer, node, response.life);
                }
                // It was said about halfway between question and answer.
                let at = asked.wall.after(asked.instant.elapsed() / 2);
                let clock = Some(Clock::beside(at, response.at));
                if let Some(said) = self.presences.said.get_mut(&peer) {
                    said.of_us = Reflection { clock, is_double: response.is_double };
                    self.events.push_back(NetworkEvent::Reflected);
                }
            }
            Event::OutboundFailure { request_id, .. } => {
                // An older version does not know the question.
                self.presences.asked.remove(&request_id);
            }
            Event::InboundFailure { .. } | Event::ResponseSent { .. } => {}
        }
    }
}
