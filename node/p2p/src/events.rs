//! Translates libp2p swarm events into network events for the driver.
//!
//! Invariant: this code is synchronous. An event taken from the swarm is fully translated before
//! anything is awaited, so cancelling [`Network::next`] loses no events.

use std::io;
use std::time::Instant;

use dela_protocol::id::NodeId;
use dela_protocol::removal::wire::Kind;
use dela_protocol::wire::{Request, Response};
use libp2p::core::ConnectedPoint;
use libp2p::core::transport::TransportError;
use libp2p::gossipsub::{self, MessageAcceptance};
use libp2p::request_response::{
    self, Message, OutboundFailure, OutboundRequestId, ResponseChannel,
};
use libp2p::swarm::{ConnectionId, DialError, SwarmEvent};
use libp2p::{PeerId, identify, mdns, ping};

use crate::behaviour::BehaviourEvent;
use crate::codec::{Malformed, SyncCodec};
use crate::connection_manager::BookDial;
use crate::outbox::{Lane, Outgoing};
use crate::pending::{PendingAnnouncement, PushOutcome, ReleasedRequest};
use crate::roles::PeerRole;
use crate::serving::Incoming;
use crate::{Link, Network, NetworkEvent, address, codec};

/// The reason reported for a peer address that is this node's own.
pub(crate) const OURSELVES: &str = "it is this node's own address and will not be dialled again";

/// The length to which a peer's software name is truncated.
const SOFTWARE_CHARS_MAX: usize = 64;

impl Network {
    pub(crate) fn on_swarm(&mut self, event: SwarmEvent<BehaviourEvent>) {
        match event {
            SwarmEvent::Behaviour(event) => self.on_behaviour(event),
            SwarmEvent::ConnectionEstablished { peer_id, connection_id, endpoint, .. } => {
                self.on_connected(peer_id, connection_id, &endpoint);
            }
            SwarmEvent::ConnectionClosed { peer_id, connection_id, num_established, .. } => {
                self.on_closed(peer_id, connection_id, num_established);
            }
            SwarmEvent::OutgoingConnectionError { connection_id, error, peer_id } => {
                if let Some(peer) = peer_id.filter(|peer| !self.links.contains_key(peer)) {
                    self.book.set_down(&peer, true);
                }
                self.on_dial_failed(connection_id, &error);
            }
            SwarmEvent::NewListenAddr { address, .. } => {
                let own = *self.swarm.local_peer_id();
                let address = address.with_p2p(own).unwrap_or_else(|address| address).to_string();
                self.events.push_back(NetworkEvent::Listening { address });
            }
            SwarmEvent::ListenerClosed { listener_id, reason: Err(error), .. } => {
                self.listeners.retain(|listener| *listener != listener_id);
                self.events.push_back(NetworkEvent::ListenFailed { reason: error.to_string() });
            }
            SwarmEvent::ListenerError { error, .. } => {
                tracing::warn!(%error, "a connection could not be accepted");
            }
            SwarmEvent::IncomingConnectionError { send_back_addr, error, .. } => {
                tracing::debug!(%send_back_addr, %error, "an incoming connection failed");
            }
            _ => {}
        }
    }

    fn on_behaviour(&mut self, event: BehaviourEvent) {
        match event {
            BehaviourEvent::Gossip(event) => self.on_gossip(event),
            BehaviourEvent::Sync(event) => self.on_sync(event),
            BehaviourEvent::Peers(event) => self.on_peers(event),
            BehaviourEvent::Presence(event) => self.on_presence(event),
            BehaviourEvent::Roles(event) => self.on_roles(event),
            BehaviourEvent::Files(event) => self.on_files(event),
            BehaviourEvent::Replicas(event) => self.on_replicas(event),
            BehaviourEvent::Removals(event) => self.on_removals(Kind::Removals, event),
            BehaviourEvent::Retractions(event) => self.on_removals(Kind::Retractions, event),
            BehaviourEvent::Confirmations(event) => self.on_confirmations(event),
            BehaviourEvent::Identify(identify::Event::Received { peer_id, info, .. }) => {
                self.on_identified(peer_id, &info);
            }
            BehaviourEvent::Ping(ping::Event {
                connection,
                result: Err(ping::Failure::Timeout | ping::Failure::Other { .. }),
                ..
            }) => {
                // This is reported from the second failure in a row. The peer is gone, even if the
                // socket is still open.
                self.swarm.close_connection(connection);
            }
            BehaviourEvent::Mdns(mdns::Event::Discovered(discovered)) => {
                let now = self.now().wall;
                for (peer, address) in discovered {
                    self.book.note_unverified_address(peer, address::without_peer(address), now);
                }
                self.dial_from_book();
            }
            _ => {}
        }
    }

    fn on_connected(&mut self, peer: PeerId, connection: ConnectionId, endpoint: &ConnectedPoint) {
        let now = self.now();
        let outbound = endpoint.is_dialer();
        let address = match endpoint {
            ConnectedPoint::Dialer { address, .. } => address::without_peer(address.clone()),
            ConnectedPoint::Listener { send_back_addr, .. } => send_back_addr.clone(),
        };
        let Some(node) = address::node_of(&peer) else {
            // Cannot happen while libp2p is built with Ed25519 only.
            self.swarm.disconnect_peer_id(peer).ok();
            return;
        };
        self.finish_book_dial(connection);

        let is_configured = self.dialler.connected(connection, peer, now.instant);
        if is_configured {
            self.swarm.behaviour_mut().limits.bypass_peer_id(&peer);
        }
        let is_on_demand = self.on_demand.connected(&peer, connection, is_configured);
        self.book.set_down(&peer, false);
        if outbound && !is_on_demand {
            self.book.reached(peer, &address, now.wall);
        }

        let is_first_connection = !self.links.contains_key(&peer);
        if is_first_connection {
            let link = Link {
                node,
                address,
                outbound,
                on_demand: is_on_demand.then_some(connection),
                since: now.instant,
                used_at: now.instant,
                greeting: None,
                slots: self.serving.slots_for_peer(),
                software: None,
                connection,
                role: PeerRole::default(),
            };
            self.add_link(peer, link, is_configured);
        }
    }

    /// Disconnects the peer that a new connection replaces, if it was dialled for that.
    fn finish_book_dial(&mut self, connection: ConnectionId) {
        let replaced = self.book_dials.remove(&connection).and_then(|dial| dial.replaces);
        if let Some(replaced) = replaced {
            // This fails if the peer has already disconnected.
            self.swarm.disconnect_peer_id(replaced).ok();
        }
    }

    /// Reports a newly connected peer to the driver, and starts the exchanges with it.
    fn add_link(&mut self, peer: PeerId, link: Link, is_configured: bool) {
        self.events.push_back(NetworkEvent::Connected {
            node: link.node,
            peer_id: peer.to_string(),
            address: link.address.to_string(),
            outbound: link.outbound,
            network: if is_configured { None } else { address::subnet_id(&link.address) },
        });
        self.links.insert(peer, link);

        if self.mutes.is_muted(&peer) {
            self.swarm.behaviour_mut().gossip.set_application_score(&peer, crate::mute::SCORE);
        }
        self.send_role(peer);
        self.send_presence_to(peer);
        self.compare_node_records(peer);
    }

    fn on_closed(&mut self, peer: PeerId, connection: ConnectionId, remaining: u32) {
        self.on_demand.closed(&peer, connection);
        if remaining == 0 {
            return self.on_disconnected(peer);
        }
        if let Some(link) = self.links.get_mut(&peer)
            && link.on_demand == Some(connection)
        {
            // The peer made the connection that remains.
            link.on_demand = None;
            link.outbound = false;
        }
        self.on_fewer_connections(peer);
    }

    fn on_disconnected(&mut self, peer: PeerId) {
        let Some(link) = self.links.remove(&peer) else { return };
        let has_enough_peers = self.has_enough_peers();
        let now = self.now();

        self.dialler.disconnected(&peer, has_enough_peers, &mut self.rng, now.instant);
        if link.on_demand.is_none() {
            let lasted = now.instant.duration_since(link.since);
            self.book.ended(&peer, lasted, &mut self.rng, now);
        }

        self.outbox.disconnected(&peer, now.instant);
        self.end_rounds(&peer);
        // A leaf that has lost a hub needs current addresses to find another.
        let was_chosen_hub = link.is_to_hub() && link.on_demand.is_none();
        if self.role.is_leaf() && was_chosen_hub {
            self.compare_node_records_with_all();
        }

        self.presences.forget(&peer);
        self.events.push_back(NetworkEvent::Disconnected { node: link.node });
        self.dial_from_book();
    }

    pub(crate) fn on_dial_failed(&mut self, connection: ConnectionId, error: &DialError) {
        let now = self.now();
        if let Some(peer) = self.on_demand.failed(connection, now.instant) {
            tracing::debug!(%peer, %error, "cannot reach a node for a request about files");
            return;
        }

        if let Some(BookDial { peer, .. }) = self.book_dials.remove(&connection) {
            tracing::debug!(%peer, %error, "cannot reach a node in the address book");
            self.book.failed(&peer, &mut self.rng, now);
            if let DialError::WrongPeerId { obtained, address } = error {
                // The node may have lost its data folder, and with it its key and its peers.
                self.book.note_unverified_address(
                    *obtained,
                    address::without_peer(address.clone()),
                    now.wall,
                );
            }
            self.dial_from_book();
            return;
        }

        let has_enough_peers = self.has_enough_peers();
        let failed = self.dialler.failed(connection, has_enough_peers, &mut self.rng, now.instant);
        let Some(address) = failed else { return };

        let reason = match error {
            DialError::LocalPeerId { .. } | DialError::NoAddresses => {
                self.dialler.give_up(&address);
                OURSELVES.to_owned()
            }
            // The peer is already connected another way, which the dialler will notice.
            DialError::DialPeerConditionFalse(_) => return,
            _ => dial_reason(error),
        };
        self.events.push_back(NetworkEvent::DialFailed { address: address.to_string(), reason });
    }

    /// Records a peer's software, or disconnects the peer if it lacks this federation's protocol.
    fn on_identified(&mut self, peer: PeerId, info: &identify::Info) {
        let now = self.now().instant;
        let Some(link) = self.links.get_mut(&peer) else { return };
        let node = link.node;
        if !info.protocols.contains(&self.sync_protocol) {
            self.book.foreign(&peer, now);
            let reason = if info.protocol_version == "/dela/1" {
                "it belongs to another federation"
            } else {
                "it is not a Dela node"
            };
            let reason = reason.to_owned();
            let is_configured = self.dialler.is_configured(&peer);
            self.events.push_back(NetworkEvent::Foreign { node, reason, is_configured });
            self.swarm.disconnect_peer_id(peer).ok();
            return;
        }

        let printable = info.agent_version.chars().filter(|c| !c.is_control());
        let software: String = printable.take(SOFTWARE_CHARS_MAX).collect();
        if link.software.as_ref() != Some(&software) {
            link.software = Some(software.clone());
            self.events.push_back(NetworkEvent::Identified { node, software });
        }
    }

    /// Returns a peer's node id, from its link if possible, because decoding a peer id takes a
    /// square root on the curve.
    fn node_of(&self, peer: &PeerId) -> Option<NodeId> {
        self.links.get(peer).map(|link| link.node).or_else(|| address::node_of(peer))
    }

    fn on_gossip(&mut self, event: gossipsub::Event) {
        match event {
            gossipsub::Event::Message { propagation_source, message_id, message } => {
                let announcement =
                    PendingAnnouncement { message: message_id, from: propagation_source };
                let Some(from) = self.node_of(&propagation_source) else {
                    self.report_validation(&announcement, MessageAcceptance::Ignore);
                    return;
                };
                let (token, evicted) = self.announcements.push(announcement);
                if let Some(evicted) = evicted {
                    self.dropped.announcements += 1;
                    self.report_validation(&evicted, MessageAcceptance::Ignore);
                }
                let bytes = message.data;
                self.events.push_back(NetworkEvent::Announced { from, token, bytes });
            }
            gossipsub::Event::SlowPeer { peer_id, failed_messages } => {
                if let Some(node) = self.node_of(&peer_id) {
                    let dropped = failed_messages.priority + failed_messages.non_priority;
                    self.events.push_back(NetworkEvent::SlowPeer { node, dropped });
                }
            }
            _ => {}
        }
    }

    fn on_sync(&mut self, event: EventOf<SyncCodec>) {
        match event {
            request_response::Event::Message { peer, message, .. } => match message {
                Message::Request { request_id, request: Ok(request), channel } => {
                    self.on_sync_request(peer, request_id, request, channel);
                }
                Message::Request { request: Err(malformed), .. } => {
                    self.misbehaved(&peer, &malformed);
                }
                Message::Response { request_id, response } => {
                    if let Some(id) = self.end_request(&peer, request_id) {
                        self.events.push_back(NetworkEvent::Answered { id, response });
                    }
                }
            },
            request_response::Event::OutboundFailure { peer, request_id, error, .. } => {
                if let Some(id) = self.end_request(&peer, request_id) {
                    let RequestFailure { malformed, reason } = describe_failure(&error);
                    self.dropped.malformed += u64::from(malformed);
                    self.events.push_back(NetworkEvent::Failed { id, malformed, reason });
                }
            }
            request_response::Event::InboundFailure { request_id, .. }
            | request_response::Event::ResponseSent { request_id, .. } => {
                self.questions.ended(request_id);
                self.release_held_requests();
            }
        }
    }

    fn on_sync_request(
        &mut self,
        peer: PeerId,
        id: request_response::InboundRequestId,
        request: Request,
        channel: ResponseChannel<Response>,
    ) {
        let Some(from) = self.node_of(&peer) else { return };
        match self.questions.push(id, peer, request, channel) {
            PushOutcome::Ask(token, request) => {
                self.events.push_back(NetworkEvent::Requested { from, token, request });
            }
            PushOutcome::Held => {}
            PushOutcome::Dropped => self.dropped.questions += 1,
        }
    }

    /// Passes to the driver the held requests for pages for which there is room now.
    fn release_held_requests(&mut self) {
        while let Some(ReleasedRequest { peer, token, request }) = self.questions.next_held() {
            if let Some(from) = self.node_of(&peer) {
                self.events.push_back(NetworkEvent::Requested { from, token, request });
            }
        }
    }

    /// Handles an event of the piece, replica or removal protocol. For a response, returns it with
    /// its request.
    pub(crate) fn on_lane_event<Q, A>(
        &mut self,
        lane: Lane,
        event: request_response::Event<Q, A>,
        wrap_request: impl FnOnce(Q, ResponseChannel<A>) -> Incoming,
    ) -> Option<(Outgoing, A)> {
        match event {
            request_response::Event::Message { peer, message, .. } => match message {
                Message::Request { request, channel, .. } => {
                    self.serving.push(peer, wrap_request(request, channel), Instant::now());
                }
                Message::Response { request_id, response } => {
                    // Responses about removals do not keep an on-demand connection open.
                    if !matches!(lane, Lane::Removals(_)) {
                        self.mark_used(&peer);
                    }
                    let request = self.outbox.answered(lane, request_id)?;
                    return Some((request, response));
                }
            },
            request_response::Event::OutboundFailure { request_id, error, .. } => {
                self.outbox.failed(lane, request_id, &error, Instant::now());
            }
            _ => {}
        }
        None
    }

    /// Forgets a sync request that was answered or has failed, and returns the driver's id for it.
    fn end_request(&mut self, peer: &PeerId, sent: OutboundRequestId) -> Option<u64> {
        let id = self.requests.remove(&sent)?;
        if let Some(link) = self.links.get_mut(peer)
            && link.greeting == Some(id)
        {
            link.greeting = None;
        }
        Some(id)
    }

    pub(crate) fn misbehaved(&mut self, peer: &PeerId, malformed: &Malformed) {
        if let Some(node) = self.node_of(peer) {
            self.dropped.malformed += 1;
            let reason = malformed.to_string();
            self.events.push_back(NetworkEvent::Misbehaved { node, reason });
        }
    }
}

/// The libp2p event type of a request-response protocol.
pub(crate) type EventOf<C> = request_response::Event<
    <C as request_response::Codec>::Request,
    <C as request_response::Codec>::Response,
>;

struct RequestFailure {
    /// Whether the peer sent a malformed response, and is therefore at fault.
    malformed: bool,
    reason: String,
}

fn describe_failure(error: &OutboundFailure) -> RequestFailure {
    let reason = match error {
        OutboundFailure::Io(error) => match codec::protocol_violation(error) {
            Some(malformed) => {
                return RequestFailure { malformed: true, reason: malformed.to_string() };
            }
            None if error.kind() == io::ErrorKind::UnexpectedEof => {
                "the node closed the stream without a response".to_owned()
            }
            None => error.to_string(),
        },
        OutboundFailure::UnsupportedProtocols => {
            "the node does not support this federation's protocol".to_owned()
        }
        OutboundFailure::Timeout => "the request timed out".to_owned(),
        OutboundFailure::ConnectionClosed | OutboundFailure::DialFailure => {
            "the connection closed before the response arrived".to_owned()
        }
    };
    RequestFailure { malformed: false, reason }
}

fn dial_reason(error: &DialError) -> String {
    match error {
        DialError::WrongPeerId { obtained, .. } => {
            format!("a different node is at that address: {obtained}")
        }
        DialError::Transport(attempts) => {
            let reasons = attempts.iter().map(|(_, error)| transport_reason(error));
            reasons.collect::<Vec<_>>().join("; ")
        }
        DialError::Denied { .. } => "there are too many connections, or it is blocked".to_owned(),
        DialError::LocalPeerId { .. }
        | DialError::NoAddresses
        | DialError::DialPeerConditionFalse(_)
        | DialError::Aborted => error.to_string(),
    }
}

/// Returns the message of a transport error's root cause.
pub(crate) fn transport_reason(error: &TransportError<io::Error>) -> String {
    match error {
        TransportError::MultiaddrNotSupported(_) => "no transport for this address".to_owned(),
        TransportError::Other(error) => {
            let mut innermost: &dyn std::error::Error = error;
            while let Some(source) = innermost.source() {
                innermost = source;
            }
            innermost.to_string()
        }
    }
}
