//! Tests of requests for pieces and questions about replicas, between real swarms.

use std::cell::Cell;
use std::pin::pin;
use std::sync::{Arc, Mutex, mpsc};

use dela_files::{Contents, Files};
use dela_protocol::file_replicas::FileKey;
use dela_protocol::file_replicas::wire::{Challenge, Reply};
use dela_protocol::id::{AgencyId, Digest, FederationId, FileId};
use dela_protocol::limits::CHALLENGES_MAX;
use dela_protocol::pieces;
use dela_protocol::wire::{Request, Response, membership};
use futures::StreamExt as _;
use futures::future::{join_all, select_all};
use libp2p::core::Transport as _;
use libp2p::core::transport::MemoryTransport;
use libp2p::core::upgrade::Version;
use libp2p::request_response::{self, Event, Message, ProtocolSupport};
use libp2p::swarm::SwarmEvent;
use libp2p::{Multiaddr, StreamProtocol, Swarm, identity, noise, swarm, yamux};
use tokio::sync::oneshot::error::TryRecvError;
use tokio::time::timeout;

use super::*;
use crate::files::{FilesCodec, PieceAnswer};
use crate::on_demand::{EVICT_AFTER, IDLE_TIMEOUT, RETRY_AFTER};
use crate::{FileService, Limits, NetworkConfig, NetworkEvent, ReplicaRequest, TransportKind};

/// The time after which a test fails. No passing test waits for it.
const PATIENCE: Duration = Duration::from_secs(60);

const SMALL: FileId = FileId::from_bytes([1; 32]);
const LARGE: FileId = FileId::from_bytes([2; 32]);
const STUCK: FileId = FileId::from_bytes([3; 32]);
const MISSING: FileId = FileId::from_bytes([4; 32]);

/// Serves three files. Reading [`STUCK`] blocks until the channel's sender is dropped.
#[derive(Debug)]
struct Holder(Mutex<mpsc::Receiver<()>>);

/// Returns 1 MiB of content that is unique to the piece's number.
fn large_piece(number: u32) -> Vec<u8> {
    format!("{number:015}\n").into_bytes().repeat(1024 * 1024 / 16)
}

impl FileService for Holder {
    fn piece(&self, question: &PieceQuestion) -> Option<Vec<u8>> {
        let PieceQuestion::Piece(file, number) = *question else { return None };
        if file == STUCK {
            self.0.lock().unwrap().recv().ok();
        }
        if file == LARGE {
            return Some(large_piece(number));
        }
        // Any other piece consists of its own number.
        (file != MISSING).then(|| number.to_be_bytes().to_vec())
    }

    fn answer(&self, from: NodeId, question: Question) -> Answer {
        let Question::Audit(challenges) = question else { panic!("only audits are sent") };
        // Echo the requester's id as the agency, so that tests can check it.
        let agency = AgencyId::from_bytes(*from.as_bytes());
        Answer { agency, replies: challenges.iter().map(|_| Reply::Absent).collect() }
    }
}

fn config(number: u8) -> NetworkConfig {
    NetworkConfig {
        transport: TransportKind::Memory,
        ..NetworkConfig::new([number; 32], FederationId::open("test"))
    }
}

/// Starts a node that accepts no connections.
fn start(config: NetworkConfig) -> Network {
    let mut network = Network::start(config).unwrap();
    network.serve_files(Arc::new(Holder(Mutex::new(mpsc::channel().1))));
    network
}

/// Starts a node that listens and dials nobody, and returns it with its address.
async fn listen(config: NetworkConfig, at: &str) -> (Network, Multiaddr) {
    let config = NetworkConfig { listen: vec![at.to_owned()], discover: false, ..config };
    let mut network = start(config);
    loop {
        if let NetworkEvent::Listening { address } = network.next().await {
            return (network, address::split(address.parse().unwrap()).0);
        }
    }
}

async fn holder(number: u8) -> (Network, Multiaddr) {
    listen(config(number), "/memory/0").await
}

fn peer_id(network: &Network) -> PeerId {
    *network.swarm.local_peer_id()
}

/// Adds a node to the address book, but excludes it from the random peer selection.
fn introduce(network: &mut Network, peer: PeerId, place: &Multiaddr) {
    let now = network.now();
    network.book.saw(peer, place.clone(), now.wall);
    network.book.foreign(&peer, now.instant);
}

/// Runs networks until `until` completes, and passes their events to `handle`.
async fn run_with<T>(
    networks: &mut [&mut Network],
    until: impl Future<Output = T>,
    mut handle: impl FnMut(&mut Network, NetworkEvent),
) -> T {
    let mut until = pin!(timeout(PATIENCE, until));
    loop {
        let (event, index) = {
            let waits = networks.iter_mut().map(|network| Box::pin(network.next()));
            tokio::select! {
                done = &mut until => return done.expect("the test timed out"),
                (event, index, _) = select_all(waits) => (event, index),
            }
        };
        assert!(!matches!(event, NetworkEvent::Misbehaved { .. }), "{event:?}");
        handle(&mut *networks[index], event);
    }
}

async fn run<T>(networks: &mut [&mut Network], until: impl Future<Output = T>) -> T {
    run_with(networks, until, |_, _| {}).await
}

/// Runs networks until `find` returns something for an event.
async fn run_until<T>(
    networks: &mut [&mut Network],
    mut find: impl FnMut(&mut Network, NetworkEvent) -> Option<T>,
) -> T {
    let (sender, mut found) = tokio::sync::mpsc::unbounded_channel();
    let handle = |network: &mut Network, event: NetworkEvent| {
        if let Some(value) = find(network, event) {
            assert!(sender.send(value).is_ok());
        }
    };
    run_with(networks, found.recv(), handle).await.unwrap()
}

async fn until_disconnected(networks: &mut [&mut Network], from: NodeId) {
    let gone = NetworkEvent::Disconnected { node: from };
    run_until(networks, |_, event| (event == gone).then_some(())).await;
}

type PieceReceiver = oneshot::Receiver<Option<Vec<u8>>>;

fn ask(network: &mut Network, node: NodeId, file: FileId, number: u32) -> PieceReceiver {
    let (reply, piece) = oneshot::channel();
    network.ask_piece(node, PieceQuestion::Piece(file, number), reply);
    piece
}

/// Sends an audit with `count` challenges to a node.
fn audit(network: &Network, node: NodeId, count: usize) -> oneshot::Receiver<Answer> {
    let key = FileKey { file: SMALL, agency: AgencyId::from_bytes([9; 32]) };
    let challenges = (0..count).map(|_| Challenge { key, chunk: 0, is_wanted: true }).collect();
    let (reply, answer) = oneshot::channel();
    let request = ReplicaRequest { node, question: Question::Audit(challenges), reply };
    network.replica_requests().try_send(request).unwrap();
    answer
}

/// Downloads a small piece from `from`.
async fn download(network: &mut Network, from: &mut Network) {
    let piece = ask(network, from.node_id(), SMALL, 7);
    assert_eq!(run(&mut [network, from], piece).await, Ok(Some(vec![0, 0, 0, 7])));
}

/// Returns a node and a holder to which it has an on-demand connection.
async fn connected_on_demand() -> (Network, Network, Multiaddr) {
    let mut a = start(config(1));
    let (mut b, place) = holder(2).await;
    introduce(&mut a, peer_id(&b), &place);
    download(&mut a, &mut b).await;
    (a, b, place)
}

#[tokio::test]
async fn a_node_is_dialled_for_an_audit_and_downloads_over_the_same_connection() {
    let mut a = start(config(1));
    let (mut b, place) = holder(2).await;
    introduce(&mut a, peer_id(&b), &place);
    let answer = audit(&a, b.node_id(), CHALLENGES_MAX);
    let answer = run(&mut [&mut a, &mut b], answer).await.unwrap();
    assert_eq!(answer.agency.as_bytes(), a.node_id().as_bytes());
    assert_eq!(answer.replies.len(), CHALLENGES_MAX);

    download(&mut b, &mut a).await;
    let missing = ask(&mut b, a.node_id(), MISSING, 0);
    assert_eq!(run(&mut [&mut a, &mut b], missing).await, Ok(None));
}

#[tokio::test]
async fn the_shelves_are_served_until_there_is_a_service() {
    let folder = tempfile::tempdir().unwrap();
    let shelf = Files::own(folder.path()).unwrap();
    let draft = shelf.draft();
    let tables = shelf.draft();
    std::fs::write(draft.path(), b"a;b\n1;2\n").unwrap();
    Contents::default().write(&[], &mut std::fs::File::create(tables.path()).unwrap()).unwrap();
    let received = Files::received(draft).unwrap();
    shelf.keep(&received, &tables).unwrap();

    let (mut b, place) = holder(2).await;
    let mut a = Network::start(NetworkConfig { shelves: vec![shelf], ..config(1) }).unwrap();
    introduce(&mut a, peer_id(&b), &place);
    download(&mut a, &mut b).await;
    let piece = ask(&mut b, a.node_id(), received.file, 0);
    assert_eq!(run(&mut [&mut a, &mut b], piece).await, Ok(Some(b"a;b\n1;2\n".to_vec())));
    let answer = audit(&b, a.node_id(), 1);
    assert!(run(&mut [&mut a, &mut b], answer).await.is_err());

    a.serve_files(Arc::new(Holder(Mutex::new(mpsc::channel().1))));
    download(&mut b, &mut a).await;
}

#[tokio::test]
async fn large_pieces_arrive_intact_over_tcp_in_both_directions_at_once() {
    let over_tcp = |number: u8| NetworkConfig { transport: TransportKind::Tcp, ..config(number) };
    let mut a = start(over_tcp(1));
    let (mut b, place) = listen(over_tcp(2), "/ip4/127.0.0.1/tcp/0").await;
    introduce(&mut a, peer_id(&b), &place);
    download(&mut a, &mut b).await;
    let mut pieces = Vec::new();
    for number in 0..16 {
        pieces.push(ask(&mut a, b.node_id(), LARGE, number));
        pieces.push(ask(&mut b, a.node_id(), LARGE, number));
    }
    let pieces = run(&mut [&mut a, &mut b], join_all(pieces)).await;
    for (index, piece) in (0_u32..).zip(pieces) {
        let is_intact = piece == Ok(Some(large_piece(index / 2)));
        assert!(is_intact, "response {index}");
    }
}

#[tokio::test]
async fn a_request_fails_at_once_without_an_address_that_may_be_dialled() {
    let (mut b, place) = holder(2).await;
    let mut a = start(config(1));
    let mut unknown = ask(&mut a, b.node_id(), SMALL, 0);
    a.send_waiting(Instant::now());
    assert_eq!(unknown.try_recv(), Err(TryRecvError::Closed));

    let mut a = start(NetworkConfig { discover: false, ..config(1) });
    introduce(&mut a, peer_id(&b), &place);
    let mut unconfigured = ask(&mut a, b.node_id(), SMALL, 0);
    a.send_waiting(Instant::now());
    assert_eq!(unconfigured.try_recv(), Err(TryRecvError::Closed));

    // A configured peer is dialled even during its backoff.
    a.dialler.add(place, Some(peer_id(&b)), Instant::now() + 2 * PATIENCE);
    download(&mut a, &mut b).await;
    // The connection counts as an ordinary one that this node chose, and not as on demand.
    assert_eq!((a.ordinary(), a.chosen()), (1, 1));
}

#[tokio::test]
async fn a_request_expires_if_the_handshake_never_ends() {
    // The holder is never polled, so it does not accept the connection.
    let mut a = start(config(1));
    let (b, place) = holder(2).await;
    introduce(&mut a, peer_id(&b), &place);
    let mut piece = ask(&mut a, b.node_id(), SMALL, 0);
    a.send_waiting(Instant::now());
    assert_eq!(piece.try_recv(), Err(TryRecvError::Empty));
    a.send_waiting(Instant::now() + CONNECT_TIMEOUT);
    assert_eq!(piece.try_recv(), Err(TryRecvError::Closed));
}

#[tokio::test]
async fn a_restarted_node_is_reached_again() {
    let (mut a, b, place) = connected_on_demand().await;
    let node = b.node_id();
    b.shutdown().await;
    // This is sent on the closed connection first, and then dials.
    let piece = ask(&mut a, node, SMALL, 0);
    assert!(run(&mut [&mut a], piece).await.is_err());

    let (mut b, _) = listen(config(2), &place.to_string()).await;
    let piece = ask(&mut a, node, SMALL, 1);
    a.send_waiting(Instant::now() + RETRY_AFTER);
    assert_eq!(run(&mut [&mut a, &mut b], piece).await, Ok(Some(vec![0, 0, 0, 1])));
}

#[tokio::test]
async fn a_node_is_not_dialled_again_right_after_a_failure() {
    let mut a = start(config(1));
    let (b, _) = holder(2).await;
    introduce(&mut a, peer_id(&b), &"/memory/1".parse().unwrap());
    let before = Instant::now();
    let piece = ask(&mut a, b.node_id(), SMALL, 0);
    assert!(run(&mut [&mut a], piece).await.is_err());
    let mut piece = ask(&mut a, b.node_id(), SMALL, 0);
    a.send_waiting(before);
    assert_eq!(piece.try_recv(), Err(TryRecvError::Closed));
    assert!(!a.on_demand.has(&peer_id(&b)));
}

#[tokio::test]
async fn a_request_survives_a_connection_that_closes_under_it() {
    let (mut a, mut b, _) = connected_on_demand().await;
    b.disconnect(a.node_id());
    download(&mut a, &mut b).await;
}

#[tokio::test]
async fn an_on_demand_connection_counts_only_once_the_random_choice_falls_on_it() {
    let (mut a, b, place) = connected_on_demand().await;
    assert_eq!((a.links.len(), a.ordinary(), a.chosen()), (1, 0, 0));
    assert_eq!(a.reflection().clock, None, "its clock is not trusted");
    a.publish_known_nodes();
    assert_eq!(a.known().borrow()[0].reached_at, None);

    // A new book, in which the holder is not excluded, lets the random selection pick it.
    let now = a.now();
    a.book = crate::AddressBook::new(peer_id(&a), TransportKind::Memory);
    a.book.saw(peer_id(&b), place, now.wall);
    a.dial_from_book();
    assert_eq!((a.links.len(), a.ordinary(), a.chosen()), (1, 1, 1));
    assert!(a.book_dials.is_empty() && !a.on_demand.has(&peer_id(&b)));
}

#[tokio::test]
async fn a_connection_is_closed_once_it_is_idle_in_both_directions() {
    let (mut a, mut b, _) = connected_on_demand().await;
    let own_use = Instant::now();
    download(&mut b, &mut a).await;
    a.close_idle_on_demand(own_use + IDLE_TIMEOUT);
    assert!(a.on_demand.has(&peer_id(&b)), "the peer has used it since");

    let node = b.node_id();
    let answer = audit(&a, node, 0);
    run(&mut [&mut a, &mut b], answer).await.unwrap();
    a.close_idle_on_demand(Instant::now() + IDLE_TIMEOUT);
    until_disconnected(&mut [&mut a, &mut b], node).await;
}

#[tokio::test]
async fn the_least_recently_used_connection_makes_room_for_a_new_one() {
    // Three fifths of the outbound limit, here three connections, may be on demand.
    let limits = Limits { outbound: 5, ..Limits::default() };
    let mut a = start(NetworkConfig { limits, ..config(1) });
    let mut holders = Vec::new();
    for number in 2..6 {
        let (other, place) = holder(number).await;
        introduce(&mut a, peer_id(&other), &place);
        holders.push(other);
    }

    let before = Instant::now();
    // Holder 0 is used again at the end, which leaves holder 1 as the least recently used.
    for index in [0, 1, 2, 0] {
        download(&mut a, &mut holders[index]).await;
    }
    let open = |a: &Network, holders: &[Network]| -> Vec<bool> {
        holders.iter().map(|other| a.on_demand.has(&peer_id(other))).collect()
    };

    // The fourth connection must wait for `EVICT_AFTER` before it replaces another.
    let piece = ask(&mut a, holders[3].node_id(), SMALL, 0);
    a.send_waiting(before);
    assert_eq!(open(&a, &holders), [true, true, true, false]);
    a.send_waiting(Instant::now() + EVICT_AFTER);
    assert_eq!(open(&a, &holders), [true, false, true, true]);
    assert_eq!(run(&mut [&mut a, &mut holders[3]], piece).await, Ok(Some(vec![0; 4])));
}

#[tokio::test]
async fn the_queue_has_a_limit_for_each_node() {
    let (mut a, mut b, _) = connected_on_demand().await;
    let pieces: Vec<_> =
        (0..=WAITING_PER_PEER_MAX).map(|_| ask(&mut a, b.node_id(), SMALL, 0)).collect();
    let mut pieces = run(&mut [&mut a, &mut b], join_all(pieces)).await;
    assert!(pieces.pop().unwrap().is_err());
    assert!(pieces.iter().all(Result::is_ok));
    assert!(a.outbox.sent.is_empty() && a.outbox.in_flight.is_empty());
}

fn greet(network: &mut Network, node: NodeId) {
    let hello = membership::Question::Hello(membership::Introduction::default());
    network.request(node, 1, Request::Membership(hello));
}

fn hello() -> Response {
    Response::Membership(membership::Answer::Hello(membership::Introduction::default()))
}

#[tokio::test]
async fn a_request_is_not_sent_before_the_greeting_is_answered() {
    let mut a = start(config(1));
    let (mut b, place) = holder(2).await;
    introduce(&mut a, peer_id(&b), &place);
    let holder = b.node_id();
    let piece = ask(&mut a, holder, SMALL, 0);
    let token = run_until(&mut [&mut a, &mut b], |network, event| match event {
        NetworkEvent::Connected { node, .. } if node == holder => {
            greet(network, node);
            None
        }
        NetworkEvent::Requested { token, .. } => Some(token),
        _ => None,
    })
    .await;
    assert_eq!((a.outbox.waiting.len(), a.outbox.sent.len()), (1, 0));
    b.respond(token, hello());
    assert_eq!(run(&mut [&mut a, &mut b], piece).await, Ok(Some(vec![0; 4])));
}

/// Sends a request for a piece and an audit from `a` to `b`, which greets `a` and decides on its
/// membership only when the answer arrives, after the requests. Returns the responses.
async fn ask_before_the_proof(is_member: bool) -> (Option<Vec<u8>>, Option<Answer>) {
    let (mut a, mut b, _) = connected_on_demand().await;
    greet(&mut b, a.node_id());
    let token = run_until(&mut [&mut a, &mut b], |_, event| match event {
        NetworkEvent::Requested { token, .. } => Some(token),
        _ => None,
    })
    .await;
    let piece = ask(&mut a, b.node_id(), SMALL, 0);
    let answer = audit(&a, b.node_id(), 1);
    let may_read = Cell::new(false);
    let was_checked = tokio::sync::Notify::new();
    // The gate decides whether a peer may read. Its first use triggers the delayed answer.
    let gate = |_: &NodeId| {
        was_checked.notify_one();
        may_read.get()
    };
    let mut responses = pin!(timeout(PATIENCE, futures::future::join(piece, answer)));
    let mut token = Some(token);
    loop {
        tokio::select! {
            responses = &mut responses => {
                let (piece, answer) = responses.unwrap();
                return (piece.unwrap(), answer.ok());
            }
            () = was_checked.notified(), if token.is_some() => {
                a.respond(token.take().unwrap(), hello());
            }
            _ = a.next() => {}
            event = b.next_gated(&gate) => {
                if matches!(event, NetworkEvent::Answered { .. }) {
                    may_read.set(is_member);
                }
            }
        }
    }
}

#[tokio::test]
async fn a_request_that_overtakes_the_proof_of_membership_is_served() {
    let (piece, answer) = ask_before_the_proof(true).await;
    assert_eq!(piece, Some(vec![0; 4]));
    assert_eq!(answer.unwrap().replies.len(), 1);
}

#[tokio::test]
async fn a_peer_that_may_not_read_learns_nothing() {
    let (piece, answer) = ask_before_the_proof(false).await;
    assert_eq!(piece, None);
    assert!(answer.is_none());
}

#[tokio::test]
async fn stuck_pieces_delay_neither_sync_nor_audits_nor_other_peers() {
    let (mut a, mut b, place) = connected_on_demand().await;
    let (release, blocked) = mpsc::channel();
    b.serve_files(Arc::new(Holder(Mutex::new(blocked))));
    let stuck: Vec<_> = (0..20).map(|number| ask(&mut a, b.node_id(), STUCK, number)).collect();
    let answer = audit(&a, b.node_id(), 1);
    run(&mut [&mut a, &mut b], answer).await.unwrap();

    a.request(b.node_id(), 1, Request::Status { root: Digest::from_bytes([0; 32]) });
    let response = run_until(&mut [&mut a, &mut b], |network, event| match event {
        NetworkEvent::Requested { token, .. } => {
            network.respond(token, Response::Same);
            None
        }
        NetworkEvent::Answered { response, .. } => Some(response),
        _ => None,
    })
    .await;
    assert_eq!(response, Response::Same);

    let mut c = start(config(3));
    introduce(&mut c, peer_id(&b), &place);
    download(&mut c, &mut b).await;

    drop(release);
    assert!(run(&mut [&mut a, &mut b], join_all(stuck)).await.iter().all(Result::is_ok));
}

/// Starts a node that, like those of 7a183b7, accepts eight streams for files and does not know the
/// replica protocol.
async fn old_node() -> (PeerId, Multiaddr) {
    let key = identity::Keypair::ed25519_from_bytes([7; 32]).unwrap();
    let transport = MemoryTransport::new()
        .upgrade(Version::V1Lazy)
        .authenticate(noise::Config::new(&key).unwrap())
        .multiplex(yamux::Config::default())
        .boxed();
    let name = format!("{}/{}", pieces::PROTOCOL, FederationId::open("test"));
    let files = request_response::Behaviour::with_codec(
        FilesCodec::new(FederationId::open("test")),
        [(StreamProtocol::try_from_owned(name).unwrap(), ProtocolSupport::Full)],
        request_response::Config::default().with_max_concurrent_streams(8),
    );
    let settings = swarm::Config::with_tokio_executor().with_idle_connection_timeout(PATIENCE);
    let peer = key.public().to_peer_id();
    let mut old = Swarm::new(transport, files, peer, settings);
    old.listen_on("/memory/0".parse().unwrap()).unwrap();
    let place = loop {
        if let SwarmEvent::NewListenAddr { address, .. } = old.select_next_some().await {
            break address;
        }
    };
    tokio::spawn(async move {
        while let Some(event) = old.next().await {
            if let SwarmEvent::Behaviour(Event::Message { message, .. }) = event
                && let Message::Request { channel, .. } = message
            {
                let piece = PieceAnswer::Ready(Some(vec![1]));
                old.behaviour_mut().send_response(channel, piece).unwrap();
            }
        }
    });
    (peer, place)
}

#[tokio::test]
async fn an_old_node_rejects_audits_stays_connected_and_gets_no_more_streams_than_it_accepts() {
    let mut a = start(config(1));
    let (peer, place) = old_node().await;
    let node = address::node_of(&peer).unwrap();
    introduce(&mut a, peer, &place);
    let stays = |_: &mut Network, event: NetworkEvent| {
        assert_ne!(event, NetworkEvent::Disconnected { node });
    };
    let answer = audit(&a, node, 1);
    assert!(run_with(&mut [&mut a], answer, stays).await.is_err());

    let pieces: Vec<_> = (0..40).map(|number| ask(&mut a, node, SMALL, number)).collect();
    let pieces = run_with(&mut [&mut a], join_all(pieces), stays).await;
    assert!(pieces.iter().all(|piece| *piece == Ok(Some(vec![1]))));
    assert_eq!(a.dropped(), crate::Dropped::default());
}
