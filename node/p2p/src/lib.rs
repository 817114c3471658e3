//! The peer-to-peer network layer. It wraps one libp2p swarm in Dela's own events, so the driver
//! handles nodes, announcements, requests and responses without depending on libp2p.
//!
//! Only [`Network::next`] polls the swarm. A busy driver therefore applies backpressure to its
//! peers instead of filling a queue: the connection tasks, which read and decompress messages, wait
//! for it.
//!
//! # Invariants
//!
//! - No libp2p type is exposed outside this crate.
//! - Each connected node produces one [`NetworkEvent::Connected`] and later one
//!   [`NetworkEvent::Disconnected`], however many connections it has.
//! - Each [`Network::request`] is followed by exactly one [`NetworkEvent::Answered`] or
//!   [`NetworkEvent::Failed`].
//! - An announcement is not forwarded until it has been validated. Requests and announcements that
//!   wait for the driver are held in tables with size limits.

mod address;
mod address_book;
mod answer_slots;
mod behaviour;
mod buffered;
mod codec;
mod config;
mod confirmations;
mod connection_manager;
mod dial_back;
mod dialler;
mod events;
mod files;
#[cfg(feature = "fuzz")]
pub mod fuzz;
mod handshakes;
mod http_proxy;
mod known_nodes;
mod leaf;
mod listeners;
mod mute;
mod on_demand;
mod outbox;
mod peer_exchange;
mod pending;
mod presence;
mod removals;
mod replicas;
mod resolving;
mod rng;
mod roles;
mod serving;
mod tls;
mod topology;
mod traffic;
mod transport;
pub mod ws_inbound;
mod ws_transport;

use core::fmt;
use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use address::Purpose;
pub use address::{check_peer_address, stays_on_this_machine, widest_first};
use address_book::AddressBook;
use answer_slots::PeerSlots;
use behaviour::Behaviour;
pub use config::{Limits, NetworkConfig, NetworkError, Pace, TransportKind};
use connection_manager::{BookDial, BookFile, ClockJumpDetector};
use dela_outbound::{Policy, Proxy};
use dela_protocol::id::{AgencyId, FederationId, NodeId};
use dela_protocol::key::SecretKey;
use dela_protocol::replica::Verdict;
use dela_protocol::wire::{Request, Response, membership};
use dialler::Dialler;
use futures::StreamExt as _;
use known_nodes::KnownNodesPublisher;
use libp2p::core::transport::ListenerId;
use libp2p::gossipsub::{IdentTopic, MessageAcceptance};
use libp2p::swarm::{ConnectionId, SwarmEvent};
use libp2p::{Multiaddr, PeerId, Swarm, identity};
use mute::MutedPeers;
use on_demand::OnDemand;
use outbox::Outbox;
use peer_exchange::Exchange;
use pending::{Announcements, BlockList, PendingRequests};
use presence::Presences;
pub use presence::Reflection;
pub use removals::{RemovalRequest, RemovalService};
pub use replicas::ReplicaRequest;
use rng::Rng;
use serving::Serving;
pub use serving::{FileService, RelayedPiece};
use tokio::sync::{mpsc, watch};
use tokio::time::{Interval, MissedTickBehavior, interval, timeout};
#[doc(hidden)]
pub use topology::{NodeView, Topology, web_origin};
pub use traffic::Bytes;
use traffic::Traffic;

use crate::ws_inbound::Call;

/// How long [`Network::shutdown`] waits for connections to close.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(3);

/// The capacity of the channel for requests about replicas: twice as many as a node sends at once.
const REPLICA_REQUESTS_MAX: usize = 16;

/// An event from the network.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NetworkEvent {
    /// This node is listening on a new address.
    Listening {
        /// The address, with our `/p2p/<id>`.
        address: String,
    },
    /// A listener has failed and closed.
    ListenFailed {
        /// The operating system's error.
        reason: String,
    },
    /// A node is now connected.
    Connected {
        /// The node.
        node: NodeId,
        /// Its libp2p peer id.
        peer_id: String,
        /// Its address, without `/p2p/<id>`.
        address: String,
        /// Whether we dialled it.
        outbound: bool,
        /// The id of its subnet. Configured peers have none.
        network: Option<u64>,
    },
    /// The last connection to a node has closed. Its outstanding requests fail shortly before or
    /// after this event.
    Disconnected {
        /// The node.
        node: NodeId,
    },
    /// A peer has sent a presence response; see [`Network::reflection`].
    Reflected,
    /// A node has reported its software version.
    Identified {
        /// The node.
        node: NodeId,
        /// The software and its version, at most 64 characters.
        software: String,
    },
    /// A node belongs to another federation or is not a Dela node, and is being disconnected.
    Foreign {
        /// The node.
        node: NodeId,
        /// The reason.
        reason: String,
        /// Whether it is a configured peer.
        is_configured: bool,
    },
    /// An announcement has arrived. It is forwarded only after [`Network::judge`] accepts it.
    Announced {
        /// The node that passed it to us.
        from: NodeId,
        /// The token for [`Network::judge`].
        token: u64,
        /// The announcement.
        bytes: Vec<u8>,
    },
    /// A node has sent a request.
    Requested {
        /// The node.
        from: NodeId,
        /// The token for [`Network::respond`].
        token: u64,
        /// The request.
        request: Request,
    },
    /// A response to one of this node's requests has arrived.
    Answered {
        /// The id that was passed to [`Network::request`].
        id: u64,
        /// The response.
        response: Response,
    },
    /// One of this node's requests has failed.
    Failed {
        /// The id that was passed to [`Network::request`].
        id: u64,
        /// Whether the peer violated the protocol.
        malformed: bool,
        /// The reason.
        reason: String,
    },
    /// A node has violated the protocol.
    Misbehaved {
        /// The node.
        node: NodeId,
        /// The violation.
        reason: String,
    },
    /// A node reads announcements too slowly, so some were not sent to it.
    SlowPeer {
        /// The node.
        node: NodeId,
        /// The number of dropped announcements.
        dropped: usize,
    },
    /// A configured peer could not be reached; it will be tried again, unless
    /// the address is our own.
    DialFailed {
        /// The address.
        address: String,
        /// The reason.
        reason: String,
    },
}

/// A node that is connected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Peer {
    /// The node.
    pub node: NodeId,
    /// Its libp2p peer id.
    pub peer_id: String,
    /// Its address.
    pub address: String,
    /// Whether we dialled it.
    pub outbound: bool,
    /// Its software version, once it has reported it.
    pub software: Option<String>,
}

/// Counts of dropped and rejected messages from all peers since the start.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Dropped {
    /// Requests dropped because their table was full.
    pub questions: u64,
    /// Announcements evicted before they were validated.
    pub announcements: u64,
    /// Messages rejected as too long, wrongly compressed or undecodable.
    pub malformed: u64,
    /// How many times a peer's gossip was muted.
    pub hushed: u64,
}

/// The state of a connected peer.
#[derive(Debug)]
struct Link {
    node: NodeId,
    address: Multiaddr,
    outbound: bool,
    /// The connection, if it was made for a request and not by this node's own choice.
    on_demand: Option<ConnectionId>,
    since: Instant,
    /// When a request for a piece or a question about replicas last passed, in either direction.
    used_at: Instant,
    /// Our greeting, while it has no response. The greeting and its response carry the two nodes'
    /// proofs of membership.
    greeting: Option<u64>,
    slots: PeerSlots,
    /// The first connection.
    connection: ConnectionId,
    role: roles::PeerRole,
    software: Option<String>,
}

impl Link {
    /// Returns whether this node or its operator chose the peer.
    const fn is_chosen(&self) -> bool {
        self.outbound && self.on_demand.is_none()
    }
}

/// The network of one node.
pub struct Network {
    swarm: Box<Swarm<Behaviour>>,
    listeners: Vec<ListenerId>,
    own: NodeId,
    key: SecretKey,
    federation: FederationId,
    agency: Option<AgencyId>,
    topic: IdentTopic,
    sync_protocol: libp2p::StreamProtocol,
    transport: TransportKind,
    discover: bool,
    limits: Limits,
    pace: Pace,
    events: VecDeque<NetworkEvent>,
    links: BTreeMap<PeerId, Link>,
    announcements: Announcements,
    questions: PendingRequests,
    traffic: Traffic,
    mutes: MutedPeers,
    dropped: Dropped,
    requests: HashMap<libp2p::request_response::OutboundRequestId, u64>,
    blocked: BlockList,
    dialler: Dialler,
    role: roles::OwnRole,
    leaf: leaf::Leaf,
    dial_backs: dial_back::DialBacks,
    topology: watch::Sender<Arc<Topology>>,
    book: AddressBook,
    book_dials: HashMap<ConnectionId, BookDial>,
    dials_in_tick: usize,
    book_file: BookFile,
    exchange: Exchange,
    presences: Presences,
    serving: Serving,
    outbox: Outbox,
    on_demand: OnDemand,
    replica_requests: (mpsc::Sender<ReplicaRequest>, mpsc::Receiver<ReplicaRequest>),
    removal_requests: (mpsc::Sender<RemovalRequest>, mpsc::Receiver<RemovalRequest>),
    known_nodes: KnownNodesPublisher,
    clock_jumps: ClockJumpDetector,
    rotate_at: Option<Instant>,
    rng: Rng,
    tick: Interval,
}

/// Creates an interval that delays missed ticks instead of firing them in a burst.
fn steady_interval(every: Duration) -> Interval {
    let mut tick = interval(every);
    tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
    tick
}

impl fmt::Debug for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Network")
            .field("node", &self.own)
            .field("connected", &self.links.len())
            .finish_non_exhaustive()
    }
}

/// The parsed addresses from the settings.
#[derive(Debug)]
pub struct Places {
    listen: Vec<Multiaddr>,
    peers: Vec<Multiaddr>,
    external: Vec<Multiaddr>,
}

impl Places {
    /// Parses and validates the addresses, as at startup.
    pub fn read(
        listen: &[String],
        peers: &[String],
        external: &[String],
        kind: TransportKind,
    ) -> Result<Self, NetworkError> {
        let parse_all = |texts: &[String], purpose| {
            let parsed = texts.iter().map(|text| address::parse(text, purpose, kind));
            parsed.collect::<Result<Vec<_>, _>>()
        };

        let peers = parse_all(peers, Purpose::Dial)?;
        if peers.len() > config::TARGETS_MAX {
            return Err(NetworkError::TooManyPeers);
        }
        let listen = parse_all(listen, Purpose::Listen)?;
        let external = parse_all(external, Purpose::External)?;
        Ok(Self { listen, peers, external })
    }
}

impl Network {
    /// Starts listening. Dialling begins with the first [`Network::next`]. Must be called within a
    /// tokio runtime.
    pub fn start(config: NetworkConfig) -> Result<Self, NetworkError> {
        Self::start_with_calls(config).map(|(network, _)| network)
    }

    /// Like [`Network::start`], and also returns the channel through which the HTTP server hands
    /// over inbound WebSocket connections.
    pub fn start_with_calls(
        config: NetworkConfig,
    ) -> Result<(Self, mpsc::Sender<Call>), NetworkError> {
        let proxy = config.proxy.as_deref().map(Proxy::parse).transpose();
        let mut policy = Policy::default();
        policy.proxy = proxy.map_err(|error| NetworkError::Setup(error.to_string()))?;
        Self::start_with_policy(config, &policy)
    }

    /// Like [`Network::start_with_calls`], with the proxy and the certificate authorities of
    /// `policy`. It ignores [`NetworkConfig::proxy`].
    #[expect(clippy::needless_pass_by_value, reason = "a network owns its settings")]
    pub fn start_with_policy(
        config: NetworkConfig,
        policy: &Policy,
    ) -> Result<(Self, mpsc::Sender<Call>), NetworkError> {
        let kind = config.transport;
        let addresses = Places::read(&config.listen, &config.peers, &config.external, kind)?;
        let Places { listen, peers, external } = addresses;

        let key = identity::Keypair::ed25519_from_bytes(config.secret)
            .map_err(|error| NetworkError::Setup(error.to_string()))?;
        let peer = key.public().to_peer_id();
        let own = address::node_of(&peer)
            .ok_or_else(|| NetworkError::Setup("the node key has no node id".to_owned()))?;

        let behaviour = Behaviour::new(&config, &key)?;
        let traffic = Traffic::default();
        let (mut swarm, caller) = transport::swarm(&config, policy, &key, behaviour, &traffic)?;
        let listeners = listen
            .into_iter()
            .map(|address| listeners::open(&mut swarm, address::without_peer(address)))
            .collect::<Result<_, _>>()?;
        for address in external {
            swarm.add_external_address(address::without_peer(address));
        }

        let mut book = AddressBook::new(peer, kind);
        let book_file = BookFile::open(config.book.clone(), &mut book, &config.federation);
        let mut network = Self {
            swarm: Box::new(swarm),
            listeners,
            own,
            key: SecretKey::from_bytes(&config.secret),
            federation: config.federation,
            agency: config.agency,
            topic: behaviour::topic(&config.federation),
            sync_protocol: behaviour::sync_protocol(&config.federation)?,
            transport: kind,
            discover: config.discover,
            limits: config.limits,
            pace: config.pace,
            events: VecDeque::new(),
            links: BTreeMap::new(),
            announcements: Announcements::default(),
            questions: PendingRequests::default(),
            traffic,
            mutes: MutedPeers::default(),
            dropped: Dropped::default(),
            requests: HashMap::new(),
            blocked: BlockList::default(),
            dialler: Dialler::default(),
            role: roles::OwnRole::open(&config, !book.is_empty()),
            leaf: leaf::Leaf::new(&config.secret),
            dial_backs: dial_back::DialBacks::new(kind, policy)?,
            topology: watch::Sender::default(),
            book,
            book_dials: HashMap::new(),
            dials_in_tick: 0,
            book_file,
            exchange: Exchange::default(),
            presences: Presences::begin(),
            serving: Serving::new(&config.shelves),
            outbox: Outbox::default(),
            on_demand: OnDemand::default(),
            replica_requests: mpsc::channel(REPLICA_REQUESTS_MAX),
            removal_requests: mpsc::channel(REPLICA_REQUESTS_MAX),
            known_nodes: KnownNodesPublisher::default(),
            clock_jumps: ClockJumpDetector::default(),
            rotate_at: None,
            rng: Rng::new(),
            tick: steady_interval(config.pace.tick),
        };
        for address in peers {
            network.add_configured_peer(address);
        }
        network.renew_own_record();
        network.publish_known_nodes();
        Ok((network, caller))
    }

    /// Waits for the next event. This method is cancel safe.
    ///
    /// Every peer may download the files of [`NetworkConfig::shelves`] meanwhile; see
    /// [`Network::next_gated`].
    pub async fn next(&mut self) -> NetworkEvent {
        self.next_gated(|_| true).await
    }

    /// Like [`Network::next`], but serves files only to the peers that `may_read` accepts.
    pub async fn next_gated(&mut self, may_read: impl Fn(&NodeId) -> bool) -> NetworkEvent {
        loop {
            if let Some(event) = self.events.pop_front() {
                return event;
            }
            self.answer_waiting(&may_read);
            self.send_waiting(Instant::now());
            tokio::select! {
                event = self.swarm.select_next_some() => self.on_swarm(event),
                Some(request) = self.replica_requests.1.recv() => self.ask_replicas(request),
                Some(request) = self.removal_requests.1.recv() => self.ask_removals(request),
                Some(unanswered) = self.outbox.open_questions.next() => {
                    if let Some(request) = unanswered {
                        self.ask_through_hubs(request);
                    }
                }
                Some((peer, has_reached)) = self.dial_backs.running.next() => {
                    self.on_dialled_back(peer, has_reached);
                }
                _ = self.tick.tick() => self.on_tick(),
            }
        }
    }

    /// Publishes an announcement by gossip. Returns false if it was sent to no peer, for example
    /// because none is connected or it is a duplicate.
    pub fn announce(&mut self, bytes: Vec<u8>) -> bool {
        let length = bytes.len();
        match self.swarm.behaviour_mut().gossip.publish(self.topic.hash(), bytes) {
            Ok(_) => true,
            Err(error) => {
                tracing::debug!(%error, length, "cannot publish an announcement");
                false
            }
        }
    }

    /// Reports the result of validating an announcement, which is forwarded if accepted. An expired
    /// token is ignored.
    pub fn judge(&mut self, token: u64, verdict: Verdict) {
        let acceptance = match verdict {
            Verdict::Accept => MessageAcceptance::Accept,
            Verdict::Ignore => MessageAcceptance::Ignore,
            Verdict::Reject => MessageAcceptance::Reject,
        };
        if let Some(announcement) = self.announcements.take(token) {
            self.report_validation(&announcement, acceptance);
        }
    }

    fn report_validation(
        &mut self,
        waiting: &pending::PendingAnnouncement,
        acceptance: MessageAcceptance,
    ) {
        let gossip = &mut self.swarm.behaviour_mut().gossip;
        gossip.report_message_validation_result(&waiting.message, &waiting.from, acceptance);
    }

    /// Sends a request to a connected node. [`NetworkEvent::Answered`] or [`NetworkEvent::Failed`]
    /// follows, with this `id`.
    pub fn request(&mut self, to: NodeId, id: u64, request: Request) {
        let Some(peer) = address::peer_of(&to).filter(|peer| self.links.contains_key(peer)) else {
            let reason = "the node is not connected".to_owned();
            self.events.push_back(NetworkEvent::Failed { id, malformed: false, reason });
            return;
        };

        // Requests about files wait for the response to our greeting.
        let is_greeting = matches!(request, Request::Membership(membership::Question::Hello(_)));
        if is_greeting && let Some(link) = self.links.get_mut(&peer) {
            link.greeting = Some(id);
        }
        let outbound_id = self.swarm.behaviour_mut().sync.send_request(&peer, Ok(request));
        self.requests.insert(outbound_id, id);
    }

    /// Responds to a request. The response is dropped if the peer has stopped waiting.
    pub fn respond(&mut self, token: u64, response: Response) {
        if let Some(channel) = self.questions.take(token) {
            let late = self.swarm.behaviour_mut().sync.send_response(channel, response).is_err();
            if late {
                tracing::debug!(token, "dropped a response: the peer stopped waiting");
            }
        }
    }

    /// Closes all connections to a node. It may connect again.
    pub fn disconnect(&mut self, node: NodeId) {
        if let Some(peer) = address::peer_of(&node) {
            // This fails if the node is already disconnected.
            self.swarm.disconnect_peer_id(peer).ok();
        }
    }

    /// Closes all connections to a node and rejects new ones, until a thousand others have been
    /// blocked or this node restarts.
    pub fn block(&mut self, node: NodeId) {
        let Some(peer) = address::peer_of(&node) else { return };
        let behaviour = self.swarm.behaviour_mut();
        behaviour.blocked.block_peer(peer);
        if let Some(unblocked) = self.blocked.push(peer) {
            behaviour.blocked.unblock_peer(unblocked);
        }
    }

    /// Mutes a node's gossip for a while, without disconnecting it.
    pub fn hush(&mut self, node: NodeId, time: Duration) {
        let Some(peer) = address::peer_of(&node) else { return };
        let received = self.traffic.of(&peer).received;
        if self.mutes.begin(peer, time, received, Instant::now()) {
            self.dropped.hushed += 1;
        }
        self.swarm.behaviour_mut().gossip.set_application_score(&peer, mute::SCORE);
    }

    /// Ends the mutes that have expired, and disconnects muted peers that keep flooding.
    fn on_mute_tick(&mut self) {
        for peer in self.mutes.ended(Instant::now()) {
            self.swarm.behaviour_mut().gossip.set_application_score(&peer, 0.0);
        }
        let traffic = self.traffic.clone();
        for peer in self.mutes.flooding(|peer| traffic.of(peer).received) {
            tracing::info!(%peer, "disconnecting a peer that keeps flooding this node");
            self.swarm.disconnect_peer_id(peer).ok();
        }
    }

    /// Returns the traffic with a node since it connected.
    pub fn bytes(&self, node: &NodeId) -> Bytes {
        address::peer_of(node).map_or_default(|peer| self.traffic.of(&peer))
    }

    /// Returns the traffic with all nodes since the start.
    pub fn bytes_total(&self) -> Bytes {
        self.traffic.total()
    }

    /// Returns the counts of dropped and rejected messages since the start.
    pub fn dropped(&self) -> Dropped {
        self.dropped
    }

    /// Adds a peer to stay connected to, and dials it.
    pub fn dial(&mut self, text: &str) -> Result<(), NetworkError> {
        let address = address::parse(text, Purpose::Dial, self.transport)?;
        if self.dialler.count() >= config::TARGETS_MAX {
            return Err(NetworkError::TooManyPeers);
        }
        self.add_configured_peer(address);
        self.dial_due();
        Ok(())
    }

    fn add_configured_peer(&mut self, address: Multiaddr) {
        let (address, expected_peer) = address::split(address);
        if expected_peer.as_ref() == Some(self.swarm.local_peer_id()) {
            self.events.push_back(NetworkEvent::DialFailed {
                address: address.to_string(),
                reason: events::OURSELVES.to_owned(),
            });
        } else {
            if let Some(peer) = &expected_peer {
                // Configured peers are exempt from the connection limits.
                self.swarm.behaviour_mut().limits.bypass_peer_id(peer);
            }
            self.dialler.add(address, expected_peer, Instant::now());
        }
    }

    /// Returns our node id.
    pub fn node_id(&self) -> NodeId {
        self.own
    }

    /// Returns this node's libp2p peer id.
    pub fn peer_id(&self) -> String {
        self.swarm.local_peer_id().to_string()
    }

    /// Returns the addresses we can be dialled at, with `/p2p/<id>`: the
    /// external ones first, then those we listen on.
    pub fn addresses(&self) -> Vec<String> {
        self.own_addresses().map(|address| address.to_string()).collect()
    }

    fn own_addresses(&self) -> impl Iterator<Item = Multiaddr> {
        let own = *self.swarm.local_peer_id();
        let addresses = self.swarm.external_addresses().chain(self.swarm.listeners());
        addresses.filter_map(move |address| address.clone().with_p2p(own).ok())
    }

    /// Returns the nodes that are connected.
    pub fn connections(&self) -> Vec<Peer> {
        let peers = self.links.iter().map(|(peer, link)| Peer {
            node: link.node,
            peer_id: peer.to_string(),
            address: link.address.to_string(),
            outbound: link.outbound,
            software: link.software.clone(),
        });
        peers.collect()
    }

    /// Unsubscribes from gossip, closes all listeners and connections, and saves the address book.
    /// Waits at most three seconds for the connections to close.
    pub async fn shutdown(mut self) {
        self.swarm.behaviour_mut().gossip.unsubscribe(&self.topic);
        for listener in std::mem::take(&mut self.listeners) {
            self.swarm.remove_listener(listener);
        }

        let peers: Vec<_> = self.swarm.connected_peers().copied().collect();
        for peer in peers {
            // This fails if the peer has already disconnected.
            self.swarm.disconnect_peer_id(peer).ok();
        }

        let closed = timeout(SHUTDOWN_TIMEOUT, async {
            while self.swarm.network_info().num_peers() > 0 {
                if let SwarmEvent::ConnectionEstablished { peer_id, .. } =
                    self.swarm.select_next_some().await
                {
                    self.swarm.disconnect_peer_id(peer_id).ok();
                }
            }
        });
        if closed.await.is_err() {
            tracing::info!("some connections did not close in time");
        }

        self.book_file.close(&self.book).await;
    }
}
