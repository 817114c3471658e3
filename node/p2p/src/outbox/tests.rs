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
struct TestFiles(Mutex<mpsc::Receiver<()>>);

/// Returns 1 MiB of content that is unique to the piece's number.
fn large_piece(number: u32) -> Vec<u8> {
    format!("{number:015}\n").into_bytes().repeat(1024 * 1024 / 16)
}

impl FileService for TestFiles {
    fn piece(&self, question: &PieceQuestion) -> Option<Vec<u8>> {
        let PieceQuestion::Piece(file, number) = *question else { return None };
        if file == STUCK {
            self.0.lock().unwrap().recv().ok();
        }
        if file == LARGE {
            return Some(large_piece(number));
        }
        (file != MISSING).then(|| small_piece(number))
    }

    fn answer(&self, from: NodeId, question: Question) -> Answer {
        let Question::Audit(challenges) = question else { panic!("only audits are sent") };
        // Echo the requester's id as the agency, so that tests can check it.
        let agency = AgencyId::from_bytes(*from.as_bytes());
        Answer { agency, replies: challenges.iter().map(|_| Reply::Absent).collect() }
    }
}

/// Returns a service whose reads never block.
fn test_files() -> Arc<TestFiles> {
    Arc::new(TestFiles(Mutex::new(mpsc::channel().1)))
}

/// Returns a service, and the sender whose drop releases its reads of [`STUCK`].
fn test_files_with_stuck_reads() -> (Arc<TestFiles>, mpsc::Sender<()>) {
    let (release, blocked) = mpsc::channel();
    (Arc::new(TestFiles(Mutex::new(blocked))), release)
}

/// Returns a piece of [`SMALL`], which consists of its own number.
fn small_piece(number: u32) -> Vec<u8> {
    number.to_be_bytes().to_vec()
}

fn config_of_node(number: u8) -> NetworkConfig {
    NetworkConfig {
        transport: TransportKind::Memory,
        ..NetworkConfig::new([number; 32], FederationId::open("test"))
    }
}

/// Starts a node that accepts no connections.
fn start_dial_only(config: NetworkConfig) -> Network {
    let mut network = Network::start(config).unwrap();
    network.serve_files(test_files());
    network
}

/// Starts a node that listens and dials nobody, and returns it with its address.
async fn start_listening(config: NetworkConfig, at: &str) -> (Network, Multiaddr) {
    let config = NetworkConfig { listen: vec![at.to_owned()], discover: false, ..config };
    let mut network = start_dial_only(config);
    loop {
        if let NetworkEvent::Listening { address } = network.next().await {
            return (network, address::split(address.parse().unwrap()).0);
        }
    }
}

async fn start_holder(number: u8) -> (Network, Multiaddr) {
    start_listening(config_of_node(number), "/memory/0").await
}

fn peer_id(network: &Network) -> PeerId {
    *network.swarm.local_peer_id()
}

/// Adds a node to the address book, but excludes it from the random peer selection.
fn add_to_address_book(network: &mut Network, peer: PeerId, address: &Multiaddr) {
    let now = network.now();
    network.book.note_unverified_address(peer, address.clone(), now.wall);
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

async fn run_until_done<T>(networks: &mut [&mut Network], until: impl Future<Output = T>) -> T {
    run_with(networks, until, |_, _| {}).await
}

/// Runs networks until `find` returns something for an event.
async fn run_until_event<T>(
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

async fn run_until_disconnected(networks: &mut [&mut Network], from: NodeId) {
    let gone = NetworkEvent::Disconnected { node: from };
    run_until_event(networks, |_, event| (event == gone).then_some(())).await;
}

type PieceReceiver = oneshot::Receiver<Option<Vec<u8>>>;

fn request_piece(network: &mut Network, node: NodeId, file: FileId, number: u32) -> PieceReceiver {
    let (reply, piece) = oneshot::channel();
    network.ask_piece(node, PieceQuestion::Piece(file, number), reply);
    piece
}

/// Sends an audit with `count` challenges to a node.
fn send_audit(network: &Network, node: NodeId, count: usize) -> oneshot::Receiver<Answer> {
    let key = FileKey { file: SMALL, agency: AgencyId::from_bytes([9; 32]) };
    let challenges = (0..count).map(|_| Challenge { key, chunk: 0, is_wanted: true }).collect();
    let (reply, answer) = oneshot::channel();
    let request = ReplicaRequest { node, question: Question::Audit(challenges), reply };
    network.replica_requests().try_send(request).unwrap();
    answer
}

/// Runs two networks until the first has the second's answer to an audit.
async fn audit(auditor: &mut Network, audited: &mut Network, challenges: usize) -> Option<Answer> {
    let answer = send_audit(auditor, audited.node_id(), challenges);
    run_until_done(&mut [auditor, audited], answer).await.ok()
}

/// Runs two networks until the first has the second's response to a request for a file's first piece.
async fn download_first_piece(
    to: &mut Network,
    from: &mut Network,
    file: FileId,
) -> Option<Vec<u8>> {
    let piece = request_piece(to, from.node_id(), file, 0);
    run_until_done(&mut [to, from], piece).await.unwrap()
}

/// Downloads a small piece from `from`, and checks its content.
async fn download_a_piece(to: &mut Network, from: &mut Network) {
    let piece = request_piece(to, from.node_id(), SMALL, 7);
    assert_eq!(run_until_done(&mut [to, from], piece).await, Ok(Some(small_piece(7))));
}

/// Returns a client, a holder that it knows but has not dialled, and the holder's address.
async fn client_that_knows_a_holder() -> (Network, Network, Multiaddr) {
    let mut client = start_dial_only(config_of_node(1));
    let (holder, address) = start_holder(2).await;
    add_to_address_book(&mut client, peer_id(&holder), &address);
    (client, holder, address)
}

/// Returns a client, a holder to which it has an on-demand connection, and the holder's address.
async fn client_connected_on_demand() -> (Network, Network, Multiaddr) {
    let (mut client, mut holder, address) = client_that_knows_a_holder().await;
    download_a_piece(&mut client, &mut holder).await;
    (client, holder, address)
}

#[tokio::test]
async fn a_connection_that_is_dialled_for_an_audit_serves_downloads_in_the_other_direction() {
    let (mut client, mut holder, _) = client_that_knows_a_holder().await;

    let answer = audit(&mut client, &mut holder, CHALLENGES_MAX).await.unwrap();
    assert_eq!(answer.agency.as_bytes(), client.node_id().as_bytes(), "it echoes the auditor");
    assert_eq!(answer.replies.len(), CHALLENGES_MAX);

    // The client does not listen, so the holder can use only the existing connection.
    download_a_piece(&mut holder, &mut client).await;
    let missing = download_first_piece(&mut holder, &mut client, MISSING).await;
    assert_eq!(missing, None);
}

/// Returns a shelf in `folder` with one file, and the file's id.
fn shelf_with_file(folder: &std::path::Path, content: &[u8]) -> (Files, FileId) {
    let shelf = Files::own(folder).unwrap();
    let draft = shelf.draft();
    let tables = shelf.draft();
    std::fs::write(draft.path(), content).unwrap();
    Contents::default().write(&[], &mut std::fs::File::create(tables.path()).unwrap()).unwrap();
    let received = Files::received(draft).unwrap();
    shelf.keep(&received, &tables).unwrap();
    (shelf, received.file)
}

#[tokio::test]
async fn the_shelves_are_served_until_there_is_a_service() {
    let folder = tempfile::tempdir().unwrap();
    let content = b"a;b\n1;2\n";
    let (shelf, file) = shelf_with_file(folder.path(), content);
    let config = NetworkConfig { shelves: vec![shelf], ..config_of_node(1) };
    let mut owner = Network::start(config).unwrap();
    let (mut peer, address) = start_holder(2).await;
    add_to_address_book(&mut owner, peer_id(&peer), &address);
    // This opens the connection.
    download_a_piece(&mut owner, &mut peer).await;

    let piece = download_first_piece(&mut peer, &mut owner, file).await;
    assert_eq!(piece, Some(content.to_vec()));
    let answer = audit(&mut peer, &mut owner, 1).await;
    assert!(answer.is_none(), "only a service answers audits");

    owner.serve_files(test_files());
    download_a_piece(&mut peer, &mut owner).await;
}

#[tokio::test]
async fn large_pieces_arrive_intact_over_tcp_in_both_directions_at_once() {
    let over_tcp = |node| NetworkConfig { transport: TransportKind::Tcp, ..config_of_node(node) };
    let mut client = start_dial_only(over_tcp(1));
    let (mut holder, address) = start_listening(over_tcp(2), "/ip4/127.0.0.1/tcp/0").await;
    add_to_address_book(&mut client, peer_id(&holder), &address);
    download_a_piece(&mut client, &mut holder).await;

    let mut requests = Vec::new();
    for number in 0..16 {
        let to_holder = request_piece(&mut client, holder.node_id(), LARGE, number);
        let to_client = request_piece(&mut holder, client.node_id(), LARGE, number);
        requests.push(join_all([to_holder, to_client]));
    }
    let responses = run_until_done(&mut [&mut client, &mut holder], join_all(requests)).await;

    for (number, both_directions) in (0..).zip(responses) {
        let expected = Ok(Some(large_piece(number)));
        assert!(both_directions.iter().all(|piece| *piece == expected), "piece {number}");
    }
}

#[track_caller]
fn assert_request_fails_at_once(client: &mut Network, to: NodeId) {
    let mut piece = request_piece(client, to, SMALL, 0);
    client.send_waiting(Instant::now());
    assert_eq!(piece.try_recv(), Err(TryRecvError::Closed));
}

#[tokio::test]
async fn a_request_needs_an_address_that_may_be_dialled() {
    let (mut holder, address) = start_holder(2).await;

    let mut without_address = start_dial_only(config_of_node(1));
    assert_request_fails_at_once(&mut without_address, holder.node_id());

    // Without discovery, an entry in the address book is not enough.
    let mut client = start_dial_only(NetworkConfig { discover: false, ..config_of_node(1) });
    add_to_address_book(&mut client, peer_id(&holder), &address);
    assert_request_fails_at_once(&mut client, holder.node_id());

    // A configured peer is dialled even during its backoff, and not as an on-demand connection.
    let end_of_backoff = Instant::now() + 2 * PATIENCE;
    client.dialler.add(address, Some(peer_id(&holder)), end_of_backoff);
    download_a_piece(&mut client, &mut holder).await;
    assert_eq!(client.ordinary_count(), 1);
    assert_eq!(client.chosen_count(), 1);
}

#[tokio::test]
async fn a_request_expires_if_the_handshake_never_ends() {
    // The holder is never polled, so it does not accept the connection.
    let (mut client, holder, _) = client_that_knows_a_holder().await;
    let mut piece = request_piece(&mut client, holder.node_id(), SMALL, 0);

    client.send_waiting(Instant::now());
    assert_eq!(piece.try_recv(), Err(TryRecvError::Empty));

    client.send_waiting(Instant::now() + CONNECT_TIMEOUT);
    assert_eq!(piece.try_recv(), Err(TryRecvError::Closed));
}

#[tokio::test]
async fn a_restarted_node_is_reached_again() {
    let (mut client, holder, address) = client_connected_on_demand().await;
    let holder_id = holder.node_id();

    holder.shutdown().await;
    let request = request_piece(&mut client, holder_id, SMALL, 0);
    let while_down = run_until_done(&mut [&mut client], request).await;
    assert!(while_down.is_err());

    let (mut restarted, _) = start_listening(config_of_node(2), &address.to_string()).await;
    let retry = request_piece(&mut client, holder_id, SMALL, 1);
    client.send_waiting(Instant::now() + RETRY_AFTER);
    let after_restart = run_until_done(&mut [&mut client, &mut restarted], retry).await;
    assert_eq!(after_restart, Ok(Some(small_piece(1))));
}

#[tokio::test]
async fn a_node_is_not_dialled_again_right_after_a_failure() {
    let mut client = start_dial_only(config_of_node(1));
    let (holder, _) = start_holder(2).await;
    let wrong_address = "/memory/1".parse().unwrap();
    add_to_address_book(&mut client, peer_id(&holder), &wrong_address);
    let start = Instant::now();
    let first = request_piece(&mut client, holder.node_id(), SMALL, 0);
    let first_result = run_until_done(&mut [&mut client], first).await;
    assert!(first_result.is_err());

    let mut second = request_piece(&mut client, holder.node_id(), SMALL, 0);
    client.send_waiting(start);

    assert_eq!(second.try_recv(), Err(TryRecvError::Closed));
    assert!(!client.on_demand.has(&peer_id(&holder)), "no dial has begun");
}

#[tokio::test]
async fn a_request_survives_a_connection_that_closes_under_it() {
    let (mut client, mut holder, _) = client_connected_on_demand().await;
    holder.disconnect(client.node_id());
    download_a_piece(&mut client, &mut holder).await;
}

#[tokio::test]
async fn an_on_demand_connection_counts_only_once_the_random_choice_falls_on_it() {
    let (mut client, holder, address) = client_connected_on_demand().await;
    client.publish_known_nodes();
    assert_eq!(client.links.len(), 1);
    assert_eq!(client.ordinary_count(), 0);
    assert_eq!(client.chosen_count(), 0);
    assert_eq!(client.reflection().clock, None, "the holder's clock is not trusted");
    assert_eq!(client.known().borrow()[0].reached_at, None);

    // In a new book, the holder is the only candidate for the random choice.
    let now = client.now();
    client.book = crate::AddressBook::new(peer_id(&client), TransportKind::Memory);
    client.book.note_unverified_address(peer_id(&holder), address, now.wall);
    client.dial_from_book();

    assert_eq!(client.links.len(), 1);
    assert!(client.book_dials.is_empty(), "the existing connection is used");
    assert_eq!(client.ordinary_count(), 1);
    assert_eq!(client.chosen_count(), 1);
    assert!(!client.on_demand.has(&peer_id(&holder)));
}

#[tokio::test]
async fn a_connection_is_closed_once_it_is_idle_in_both_directions() {
    let (mut client, mut holder, _) = client_connected_on_demand().await;
    let holder_id = holder.node_id();
    let last_own_use = Instant::now();

    download_a_piece(&mut holder, &mut client).await;
    client.close_idle_on_demand(last_own_use + IDLE_TIMEOUT);
    assert!(client.on_demand.has(&peer_id(&holder)), "the holder has used it since");

    audit(&mut client, &mut holder, 0).await.unwrap();
    client.close_idle_on_demand(Instant::now() + IDLE_TIMEOUT);
    run_until_disconnected(&mut [&mut client, &mut holder], holder_id).await;
}

async fn start_holders_known_to(client: &mut Network, count: u8) -> Vec<Network> {
    let mut holders = Vec::new();
    for number in 2..2 + count {
        let (holder, address) = start_holder(number).await;
        add_to_address_book(client, peer_id(&holder), &address);
        holders.push(holder);
    }
    holders
}

/// Returns the indices of the holders to which a client has an on-demand connection.
fn connected_holders(client: &Network, holders: &[Network]) -> Vec<usize> {
    (0..holders.len()).filter(|&index| client.on_demand.has(&peer_id(&holders[index]))).collect()
}

#[tokio::test]
async fn the_least_recently_used_connection_makes_room_for_a_new_one() {
    // Three fifths of the outbound limit, here three connections, may be on demand.
    let limits = Limits { outbound: 5, ..Limits::default() };
    let mut client = start_dial_only(NetworkConfig { limits, ..config_of_node(1) });
    let mut holders = start_holders_known_to(&mut client, 4).await;
    let start = Instant::now();
    for index in [0, 1, 2, 0] {
        download_a_piece(&mut client, &mut holders[index]).await;
    }

    // The fourth connection must wait for `EVICT_AFTER` before it replaces another.
    let request = request_piece(&mut client, holders[3].node_id(), SMALL, 0);
    client.send_waiting(start);
    assert_eq!(connected_holders(&client, &holders), [0, 1, 2]);

    client.send_waiting(Instant::now() + EVICT_AFTER);
    assert_eq!(connected_holders(&client, &holders), [0, 2, 3]);
    let piece = run_until_done(&mut [&mut client, &mut holders[3]], request).await;
    assert_eq!(piece, Ok(Some(small_piece(0))));
}

#[tokio::test]
async fn the_queue_has_a_limit_for_each_node() {
    let (mut client, mut holder, _) = client_connected_on_demand().await;

    let requests: Vec<_> = (0..=WAITING_PER_PEER_MAX)
        .map(|_| request_piece(&mut client, holder.node_id(), SMALL, 0))
        .collect();
    let results = run_until_done(&mut [&mut client, &mut holder], join_all(requests)).await;

    let (over_limit, within_limit) = results.split_last().unwrap();
    assert!(within_limit.iter().all(Result::is_ok));
    assert!(over_limit.is_err());
    assert!(client.outbox.sent.is_empty());
    assert!(client.outbox.in_flight.is_empty());
}

fn greet(network: &mut Network, node: NodeId) {
    let hello = membership::Question::Hello(membership::Introduction::default());
    network.request(node, 1, Request::Membership(hello));
}

fn hello() -> Response {
    Response::Membership(membership::Answer::Hello(membership::Introduction::default()))
}

/// Makes the client greet the holder as soon as they connect, and returns the token with which the
/// holder can respond.
async fn run_until_greeting_reaches(holder: &mut Network, client: &mut Network) -> u64 {
    let holder_id = holder.node_id();
    run_until_event(&mut [client, holder], |network, event| match event {
        NetworkEvent::Connected { node, .. } if node == holder_id => {
            greet(network, node);
            None
        }
        NetworkEvent::Requested { token, .. } => Some(token),
        _ => None,
    })
    .await
}

#[tokio::test]
async fn a_request_is_not_sent_before_the_greeting_is_answered() {
    let (mut client, mut holder, _) = client_that_knows_a_holder().await;

    let request = request_piece(&mut client, holder.node_id(), SMALL, 0);
    let greeting = run_until_greeting_reaches(&mut holder, &mut client).await;
    assert_eq!(client.outbox.waiting.len(), 1);
    assert_eq!(client.outbox.sent.len(), 0);

    holder.respond(greeting, hello());
    let piece = run_until_done(&mut [&mut client, &mut holder], request).await;
    assert_eq!(piece, Ok(Some(small_piece(0))));
}

/// Sends a request for a piece and an audit to a holder, which greets the client and decides on its
/// membership only when the answer arrives, after the requests. Returns the responses.
async fn request_before_membership_is_proved(is_member: bool) -> (Option<Vec<u8>>, Option<Answer>) {
    let (mut client, mut holder, _) = client_connected_on_demand().await;
    greet(&mut holder, client.node_id());
    let token = run_until_event(&mut [&mut client, &mut holder], |_, event| match event {
        NetworkEvent::Requested { token, .. } => Some(token),
        _ => None,
    })
    .await;
    let piece = request_piece(&mut client, holder.node_id(), SMALL, 0);
    let answer = send_audit(&client, holder.node_id(), 1);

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
                client.respond(token.take().unwrap(), hello());
            }
            _ = client.next() => {}
            event = holder.next_gated(&gate) => {
                if matches!(event, NetworkEvent::Answered { .. }) {
                    may_read.set(is_member);
                }
            }
        }
    }
}

#[tokio::test]
async fn a_request_that_overtakes_the_proof_of_membership_is_served() {
    let is_member = true;
    let (piece, answer) = request_before_membership_is_proved(is_member).await;

    assert_eq!(piece, Some(small_piece(0)));
    assert_eq!(answer.unwrap().replies.len(), 1);
}

#[tokio::test]
async fn a_peer_that_may_not_read_learns_nothing() {
    let is_member = false;
    let (piece, answer) = request_before_membership_is_proved(is_member).await;

    assert_eq!(piece, None);
    assert!(answer.is_none());
}

/// Sends a status request, to which the holder responds with `Same`, and returns the response.
async fn exchange_status(client: &mut Network, holder: &mut Network) -> Response {
    client.request(holder.node_id(), 1, Request::Status { root: Digest::from_bytes([0; 32]) });
    run_until_event(&mut [client, holder], |network, event| match event {
        NetworkEvent::Requested { token, .. } => {
            network.respond(token, Response::Same);
            None
        }
        NetworkEvent::Answered { response, .. } => Some(response),
        _ => None,
    })
    .await
}

#[tokio::test]
async fn stuck_pieces_delay_neither_sync_nor_audits_nor_other_peers() {
    let (mut client, mut holder, address) = client_connected_on_demand().await;
    let (files, release) = test_files_with_stuck_reads();
    holder.serve_files(files);
    let stuck: Vec<_> =
        (0..20).map(|number| request_piece(&mut client, holder.node_id(), STUCK, number)).collect();

    let answer = audit(&mut client, &mut holder, 1).await;
    assert!(answer.is_some());

    let status = exchange_status(&mut client, &mut holder).await;
    assert_eq!(status, Response::Same);

    let mut other_client = start_dial_only(config_of_node(3));
    add_to_address_book(&mut other_client, peer_id(&holder), &address);
    download_a_piece(&mut other_client, &mut holder).await;

    drop(release);
    let released = run_until_done(&mut [&mut client, &mut holder], join_all(stuck)).await;
    assert!(released.iter().all(Result::is_ok));
}

/// Starts a node that, like those of 7a183b7, accepts eight streams for files and does not know the
/// replica protocol.
async fn start_old_node() -> (PeerId, Multiaddr) {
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
    let multiaddr = loop {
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
    (peer, multiaddr)
}

#[tokio::test]
async fn an_old_node_that_knows_no_audits_still_serves_pieces_on_the_same_connection() {
    let mut client = start_dial_only(config_of_node(1));
    let (old_peer, address) = start_old_node().await;
    let old_node = address::node_of(&old_peer).unwrap();
    add_to_address_book(&mut client, old_peer, &address);
    let assert_stays_connected = |_: &mut Network, event: NetworkEvent| {
        assert_ne!(event, NetworkEvent::Disconnected { node: old_node });
    };

    let audit = send_audit(&client, old_node, 1);
    let answer = run_with(&mut [&mut client], audit, assert_stays_connected).await;
    assert!(answer.is_err());

    // The old node accepts only eight streams at once, and responds to every request with `[1]`.
    let requests: Vec<_> =
        (0..40).map(|number| request_piece(&mut client, old_node, SMALL, number)).collect();
    let pieces = run_with(&mut [&mut client], join_all(requests), assert_stays_connected).await;
    assert!(pieces.iter().all(|piece| *piece == Ok(Some(vec![1]))));
    assert_eq!(client.dropped(), crate::Dropped::default());
}
