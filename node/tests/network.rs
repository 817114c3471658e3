//! Tests of the peer-to-peer network layer in one process, over the in-memory transport and TCP.

mod events;
mod hostile;
mod nodes;
mod raw_codec;

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use dela_node::network::{
    Bytes, Dropped, Limits, Network, NetworkConfig, NetworkEvent, TransportKind,
};
use dela_protocol::id::{AgencyId, Digest, FederationId, NodeId};
use dela_protocol::limits::ANNOUNCEMENT_BYTES_MAX;
use dela_protocol::record::Position;
use dela_protocol::replica::Verdict;
use dela_protocol::wire::{Page, Request, Response};
use futures::future::select_all;
use tokio::time::timeout;

use events::{ReceivedRequest, record_events_until};

/// The timeout of every wait. Only a failing test reaches it.
const PATIENCE: Duration = Duration::from_secs(60);

/// Returns the settings of a node on the in-memory transport, whose key is made from `number`.
fn memory_config(number: u8) -> NetworkConfig {
    NetworkConfig {
        transport: TransportKind::Memory,
        listen: vec!["/memory/0".to_owned()],
        ..NetworkConfig::new([number; 32], FederationId::open("test"))
    }
}

/// Starts a network and returns it with the address it listens on.
async fn start_listening(config: NetworkConfig) -> (Network, String) {
    let mut network = Network::start(config).unwrap();
    let address = poll_until(&mut [&mut network], |_, event| match event {
        NetworkEvent::Listening { address } => Some(address),
        _ => None,
    })
    .await;
    (network, address)
}

/// Polls the networks until `found` returns a value for an event. Each iteration cancels the other
/// networks' `next` futures, so this also tests that `next` is cancellation safe.
async fn poll_until<T>(
    networks: &mut [&mut Network],
    mut found: impl FnMut(usize, NetworkEvent) -> Option<T>,
) -> T {
    let search = async {
        loop {
            let waits = networks.iter_mut().map(|network| Box::pin(network.next()));
            let (event, index, _) = select_all(waits).await;
            if let Some(found) = found(index, event) {
                return found;
            }
        }
    };
    timeout(PATIENCE, search).await.expect("the expected event arrives in time")
}

/// Runs two networks until each has seen the other connect.
async fn connect(a: &mut Network, b: &mut Network, address_of_b: &str) {
    a.dial(address_of_b).unwrap();
    let mut missing = vec![(0, b.node_id()), (1, a.node_id())];
    poll_until(&mut [a, b], |index, event| {
        if let NetworkEvent::Connected { node, .. } = event {
            missing.retain(|expected| *expected != (index, node));
        }
        missing.is_empty().then_some(())
    })
    .await;
}

/// Starts two nodes, and connects the first to the second.
async fn connected_pair() -> (Network, Network) {
    let (mut a, _) = start_listening(memory_config(1)).await;
    let (mut b, address) = start_listening(memory_config(2)).await;
    connect(&mut a, &mut b, &address).await;
    (a, b)
}

/// Returns the settings of a node that listens on a free TCP port on loopback.
fn tcp_config(number: u8) -> NetworkConfig {
    NetworkConfig {
        transport: TransportKind::Tcp,
        listen: vec!["/ip4/127.0.0.1/tcp/0".to_owned()],
        ..memory_config(number)
    }
}

fn without_peer_id(address: &str) -> String {
    address.split_once("/p2p/").unwrap().0.to_owned()
}

fn is_connected_to(network: &Network, node: NodeId) -> bool {
    network.connections().iter().any(|peer| peer.node == node)
}

fn page_request(after: Position) -> Request {
    Request::Since { agency: AgencyId::from_bytes([5; 32]), after }
}

fn status_request() -> Request {
    Request::Status { root: Digest::from_bytes([3; 32]) }
}

/// Returns incompressible bytes.
fn incompressible_bytes(length: usize) -> Vec<u8> {
    let mut random = oorandom::Rand32::new(1);
    (0..length).map(|_| random.rand_u32().to_be_bytes()[0]).collect()
}

/// Sends a request from `a` to `b`, responds to it, and checks that both arrive unchanged.
async fn assert_round_trip(a: &mut Network, b: &mut Network, request: Request, response: Response) {
    static NEXT_REQUEST_ID: AtomicU64 = AtomicU64::new(1);
    let id = NEXT_REQUEST_ID.fetch_add(1, Ordering::Relaxed);

    a.request(b.node_id(), id, request.clone());
    let [at_a, at_b] = record_events_until([a, b], |[_, at_b]| !at_b.requests.is_empty()).await;
    assert!(at_a.requests.is_empty());
    let received = &at_b.requests[0];
    assert_eq!(received.from, a.node_id());
    assert_eq!(received.request, request);

    b.respond(received.token, response.clone());
    let answer = poll_until(&mut [a, b], |_, event| match event {
        NetworkEvent::Answered { id: answered, response } => {
            assert_eq!(answered, id);
            Some(response)
        }
        NetworkEvent::Failed { reason, .. } => panic!("{reason}"),
        _ => None,
    })
    .await;
    assert_eq!(answer, response);
}

#[tokio::test]
async fn two_nodes_exchange_requests_and_responses_up_to_large_pages() {
    let page_of_three = |record: Vec<u8>| {
        Response::Page(Page { head: vec![9; 300], records: vec![record; 3], more: true })
    };
    let uncompressed_page = page_of_three(incompressible_bytes(512 * 1024));
    let compressed_page = page_of_three(vec![b'x'; 512 * 1024]);
    let request = page_request(Position { epoch: 0, seq: 7 });
    let (mut a, mut b) = connected_pair().await;

    assert_round_trip(&mut a, &mut b, status_request(), Response::Same).await;
    assert_round_trip(&mut a, &mut b, request.clone(), uncompressed_page).await;
    assert_round_trip(&mut b, &mut a, request, compressed_page).await;
}

#[tokio::test]
async fn waiting_for_addresses_finds_those_of_all_listeners_and_keeps_their_events() {
    let two_free_ports = vec!["/ip4/127.0.0.1/tcp/0".to_owned(); 2];
    let config = NetworkConfig { listen: two_free_ports, ..tcp_config(1) };
    let mut network = Network::start(config).unwrap();

    network.wait_for_addresses().await;

    let addresses = network.addresses();
    assert_eq!(addresses.len(), 2);
    let [events] =
        record_events_until([&mut network], |[events]| events.listen_addresses.len() == 2).await;
    for address in &addresses {
        assert!(events.listen_addresses.contains(address), "{address}");
    }
}

#[tokio::test]
async fn two_nodes_communicate_over_tcp_and_disconnect_gracefully() {
    let (mut dialler, _) = start_listening(tcp_config(1)).await;
    let (mut listener, address) = start_listening(tcp_config(2)).await;
    let listener_id = listener.node_id();
    assert!(address.starts_with("/ip4/127.0.0.1/tcp/"), "{address}");
    assert!(address.ends_with(&format!("/p2p/{}", listener.peer_id())), "{address}");
    assert_eq!(listener.addresses(), [address.as_str()]);

    connect(&mut dialler, &mut listener, &address).await;
    assert!(dialler.connections()[0].outbound);
    assert!(!listener.connections()[0].outbound);

    let software = wait_for_identified_software(&mut dialler, &mut listener).await;
    assert!(software.starts_with("dela/"), "{software}");
    assert_round_trip(&mut dialler, &mut listener, status_request(), Response::NotReady).await;

    let listener_shutdown = tokio::spawn(listener.shutdown());
    assert_eq!(wait_for_disconnection(&mut dialler).await, listener_id);
    timeout(PATIENCE, listener_shutdown).await.unwrap().unwrap();
    timeout(PATIENCE, dialler.shutdown()).await.unwrap();
}

/// Returns the name of the software that either node reports first.
async fn wait_for_identified_software(a: &mut Network, b: &mut Network) -> String {
    poll_until(&mut [a, b], |_, event| match event {
        NetworkEvent::Identified { software, .. } => Some(software),
        _ => None,
    })
    .await
}

/// Returns the next peer that disconnects.
async fn wait_for_disconnection(network: &mut Network) -> NodeId {
    let [events] = record_events_until([network], |[events]| !events.disconnected.is_empty()).await;
    events.disconnected[0]
}

#[tokio::test]
async fn nodes_that_dial_each_other_are_connected_once() {
    let (mut a, address_of_a) = start_listening(memory_config(1)).await;
    let (mut b, address_of_b) = start_listening(memory_config(2)).await;

    a.dial(&address_of_b).unwrap();
    b.dial(&address_of_a).unwrap();

    let events_of_both = record_events_until([&mut a, &mut b], |both| {
        both.iter().all(|events| events.identified.len() == 1)
    })
    .await;
    for events in events_of_both {
        assert_eq!(events.connected.len(), 1);
        assert_eq!(events.disconnected, []);
    }
    assert_round_trip(&mut a, &mut b, status_request(), Response::Same).await;

    a.disconnect(b.node_id());

    record_events_until([&mut a, &mut b], |both| {
        both.iter().all(|events| events.disconnected.len() == 1)
    })
    .await;
}

/// Announces from `nodes[from]` until every node in `to` has received something, which shows that
/// the subscriptions are known. Every message is accepted.
async fn wait_until_gossip_arrives(nodes: &mut [Network], from: usize, to: &[usize]) {
    let mut missing = to.to_vec();
    for round in 0_u32.. {
        nodes[from].announce(format!("hello {from} {round}").into_bytes());
        let mut judgements = Vec::new();
        let mut all: Vec<&mut Network> = nodes.iter_mut().collect();
        // An announcement reaches nobody until the subscriptions are known. No event signals that,
        // so retry periodically.
        let heard = poll_until(&mut all, |index, event| {
            if let NetworkEvent::Announced { token, .. } = event {
                judgements.push((index, token));
                missing.retain(|expected| *expected != index);
            }
            missing.is_empty().then_some(())
        });
        let done = timeout(Duration::from_millis(100), heard).await.is_ok();
        for (index, token) in judgements {
            nodes[index].judge(token, Verdict::Accept);
        }
        if done {
            return;
        }
        assert!(round < 600, "nobody listens");
    }
}

/// Runs until `nodes[at]` receives `expected`, and returns its token. Any other announcement, apart
/// from the warm-up messages, fails the test.
async fn wait_for_announcement(nodes: &mut [Network], at: usize, expected: &[u8]) -> u64 {
    let mut all: Vec<&mut Network> = nodes.iter_mut().collect();
    poll_until(&mut all, |index, event| match event {
        NetworkEvent::Announced { token, bytes, .. } if !bytes.starts_with(b"hello") => {
            assert_eq!(String::from_utf8_lossy(&bytes), String::from_utf8_lossy(expected));
            assert_eq!(index, at);
            Some(token)
        }
        _ => None,
    })
    .await
}

/// Starts three nodes that gossip in a line: the first and the last are not connected.
async fn three_nodes_in_a_line() -> Vec<Network> {
    let mut nodes = Vec::new();
    let mut addresses = Vec::new();
    for number in 1..=3 {
        let config = NetworkConfig { discover: false, ..memory_config(number) };
        let (network, address) = start_listening(config).await;
        nodes.push(network);
        addresses.push(address);
    }

    for (from, to) in [(0, 1), (1, 2)] {
        let [a, b] = nodes.get_disjoint_mut([from, to]).unwrap();
        connect(a, b, &addresses[to]).await;
    }
    assert!(!is_connected_to(&nodes[0], nodes[2].node_id()));

    wait_until_gossip_arrives(&mut nodes, 1, &[0, 2]).await;
    wait_until_gossip_arrives(&mut nodes, 0, &[1]).await;
    nodes
}

/// Announces from the first node of a line, and returns the token that the middle one receives.
async fn announce_to_middle(line: &mut [Network], message: &[u8]) -> u64 {
    assert!(line[0].announce(message.to_vec()));
    wait_for_announcement(line, 1, message).await
}

/// A connection preserves order, so any message that had been forwarded earlier would arrive first.
async fn assert_last_receives_next(line: &mut [Network], message: &[u8]) {
    wait_for_announcement(line, 2, message).await;
}

#[tokio::test]
async fn an_announcement_is_forwarded_only_once_it_is_accepted() {
    let mut line = three_nodes_in_a_line().await;
    let (first, middle) = (0, 1);

    let ignored = announce_to_middle(&mut line, b"ignored").await;
    line[middle].judge(ignored, Verdict::Ignore);
    let late = announce_to_middle(&mut line, b"judged late").await;
    let soon = announce_to_middle(&mut line, b"judged soon").await;
    line[middle].judge(soon, Verdict::Accept);
    assert_last_receives_next(&mut line, b"judged soon").await;

    line[middle].judge(late, Verdict::Accept);
    line[middle].judge(late, Verdict::Reject); // A second verdict has no effect.
    assert_last_receives_next(&mut line, b"judged late").await;

    let rejected = announce_to_middle(&mut line, b"rejected").await;
    line[middle].judge(rejected, Verdict::Reject);
    let fine = announce_to_middle(&mut line, b"fine again").await;
    line[middle].judge(fine, Verdict::Accept);
    assert_last_receives_next(&mut line, b"fine again").await;

    let is_sent_twice = line[first].announce(b"fine again".to_vec());
    assert!(!is_sent_twice);
}

#[tokio::test]
async fn an_announcement_is_sent_only_to_a_peer_and_within_the_size_limit() {
    let (mut a, _) = start_listening(memory_config(1)).await;
    let (mut b, address) = start_listening(memory_config(2)).await;
    let is_sent_without_peers = a.announce(b"to nobody".to_vec());
    assert!(!is_sent_without_peers);

    connect(&mut a, &mut b, &address).await;
    let mut nodes = [a, b];
    let (sender, receiver) = (0, 1);
    wait_until_gossip_arrives(&mut nodes, sender, &[receiver]).await;

    let largest = incompressible_bytes(ANNOUNCEMENT_BYTES_MAX);
    let is_largest_sent = nodes[sender].announce(largest.clone());
    assert!(is_largest_sent);
    wait_for_announcement(&mut nodes, receiver, &largest).await;

    let is_oversized_sent = nodes[sender].announce(incompressible_bytes(64 * 1024));
    assert!(!is_oversized_sent);
}

#[tokio::test]
async fn nodes_of_different_federations_disconnect_with_a_reason() {
    let foreign = NetworkConfig { federation: FederationId::open("other"), ..memory_config(2) };
    let (mut a, _) = start_listening(memory_config(1)).await;
    let (mut b, address) = start_listening(foreign).await;
    connect(&mut a, &mut b, &address).await;

    let request_id = 1;
    a.request(b.node_id(), request_id, status_request());

    let [at_a, at_b] = record_events_until([&mut a, &mut b], |[at_a, at_b]| {
        let has_reason = !at_a.foreign_reasons.is_empty() || !at_b.foreign_reasons.is_empty();
        has_reason && !at_a.failures.is_empty() && !at_a.disconnected.is_empty()
    })
    .await;
    for reason in [at_a.foreign_reasons, at_b.foreign_reasons].concat() {
        assert_eq!(reason, "it belongs to another federation");
    }
    assert!(!at_a.failures[0].malformed);
    assert!(at_b.requests.is_empty(), "the request came through");
}

#[tokio::test]
async fn a_request_to_a_node_that_disconnects_fails() {
    let (mut a, mut b) = connected_pair().await;
    let id_of_b = b.node_id();
    let (pending_request, request_of_b, later_request) = (7, 8, 9);
    a.request(id_of_b, pending_request, status_request());
    b.request(a.node_id(), request_of_b, status_request());
    let [at_a, _] = record_events_until([&mut a, &mut b], |both| {
        both.iter().all(|events| !events.requests.is_empty())
    })
    .await;

    drop(b);
    let [after_drop] = record_events_until([&mut a], |[events]| {
        !events.failures.is_empty() && !events.disconnected.is_empty()
    })
    .await;
    assert_eq!(after_drop.disconnected, [id_of_b]);
    assert_eq!(after_drop.failures[0].id, pending_request);
    assert!(!after_drop.failures[0].malformed);

    // The requester has gone, so this response is dropped.
    a.respond(at_a.requests[0].token, Response::Same);

    a.request(id_of_b, later_request, status_request());
    let [later] = record_events_until([&mut a], |[events]| !events.failures.is_empty()).await;
    assert_eq!(later.failures[0].id, later_request);
    assert!(!later.failures[0].malformed);
    assert_eq!(later.failures[0].reason, "the node is not connected");
}

#[tokio::test]
async fn a_configured_peer_is_dialled_again_when_it_comes_back() {
    let (mut peer, full_address) = start_listening(memory_config(2)).await;
    let peer_id = peer.node_id();
    // The node learns the peer's id from the connection.
    let address = without_peer_id(&full_address);
    let dialling = NetworkConfig { peers: vec![address.clone()], ..memory_config(1) };
    let (mut node, _) = start_listening(dialling).await;
    let same_peer = NetworkConfig { listen: vec![address], ..memory_config(2) };

    for _ in 0..2 {
        record_events_until([&mut node, &mut peer], |[at_node, _]| {
            at_node.connected.contains(&peer_id)
        })
        .await;

        let ((), disconnected) = tokio::join!(peer.shutdown(), wait_for_disconnection(&mut node));
        assert_eq!(disconnected, peer_id);

        (peer, _) = start_listening(same_peer.clone()).await;
    }
}

#[tokio::test]
async fn a_node_does_not_dial_itself_and_reports_that_once() {
    let (first_run, full_address) = start_listening(memory_config(1)).await;
    let own_address = without_peer_id(&full_address);
    let other_address_with_own_id = format!("/memory/77/p2p/{}", first_run.peer_id());
    timeout(PATIENCE, first_run.shutdown()).await.unwrap();

    let mut node = Network::start(NetworkConfig {
        listen: vec![own_address.clone()],
        peers: vec![own_address.clone(), other_address_with_own_id],
        ..memory_config(1)
    })
    .unwrap();

    let [events] =
        record_events_until([&mut node], |[events]| events.failed_dials.len() == 2).await;
    for address in [own_address.as_str(), "/memory/77"] {
        let dial = events.failed_dials.iter().find(|dial| dial.address == address).expect(address);
        assert!(dial.reason.contains("this node's own"), "{dial:?}");
    }
}

#[tokio::test]
async fn nodes_that_only_know_the_first_become_a_mesh_that_outlives_it() {
    let (mut first, address) = start_listening(memory_config(1)).await;
    let join = async |number| {
        let config = NetworkConfig { peers: vec![address.clone()], ..memory_config(number) };
        start_listening(config).await.0
    };
    let mut others = [join(2).await, join(3).await, join(4).await, join(5).await];

    let [b, c, d, e] = others.each_mut();
    record_events_until([&mut first, b, c, d, e], |all| {
        all.iter().all(|events| events.connected.len() - events.disconnected.len() == 4)
    })
    .await;

    drop(first);
    record_events_until(others.each_mut(), |all| {
        all.iter().all(|events| !events.disconnected.is_empty())
    })
    .await;

    for node in &others {
        assert_eq!(node.connections().len(), 3);
    }
    let (sender, receivers) = (0, [1, 2, 3]);
    wait_until_gossip_arrives(&mut others, sender, &receivers).await;
}

#[tokio::test]
async fn a_blocked_node_stays_out() {
    let (mut blocked, mut blocker) = connected_pair().await;

    blocker.block(blocked.node_id());

    // The blocked node sees its connection close, and the same when it retries.
    let [_, at_blocker] =
        record_events_until([&mut blocked, &mut blocker], |[at_blocked, at_blocker]| {
            at_blocked.disconnected.len() + at_blocker.disconnected.len() >= 3
        })
        .await;
    assert_eq!(at_blocker.connected, [], "let in again");
    assert!(blocker.connections().is_empty());
}

#[tokio::test]
async fn a_node_that_is_full_keeps_the_connections_it_has() {
    let limits = Limits { inbound: 1, ..Limits::default() };
    let room_for_one = NetworkConfig { limits, discover: false, ..memory_config(1) };
    let (mut full, address) = start_listening(room_for_one).await;
    let (mut early, _) = start_listening(memory_config(2)).await;
    connect(&mut early, &mut full, &address).await;

    let (mut late, _) =
        start_listening(NetworkConfig { peers: vec![address], ..memory_config(3) }).await;

    // The late node is refused, and refused again when it retries.
    let [_, at_full, at_early] =
        record_events_until([&mut late, &mut full, &mut early], |[at_late, ..]| {
            at_late.disconnected.len() + at_late.failed_dials.len() == 2
        })
        .await;
    for events in [at_full, at_early] {
        assert_eq!(events.connected, []);
        assert_eq!(events.disconnected, []);
    }
    assert_round_trip(&mut early, &mut full, status_request(), Response::Same).await;
}

/// Returns the error of a node that cannot start once `change` is made to the default settings.
fn start_error(change: impl FnOnce(&mut NetworkConfig)) -> String {
    let mut config = NetworkConfig::new([1; 32], FederationId::open("test"));
    change(&mut config);
    Network::start(config).unwrap_err().to_string()
}

#[tokio::test]
async fn the_error_for_an_invalid_address_names_it_and_the_reason() {
    assert_eq!(
        start_error(|config| config.listen = vec!["0.0.0.0:4001".to_owned()]),
        "0.0.0.0:4001 is not a valid listen address: invalid multiaddr; \
         use an address like /ip4/0.0.0.0/tcp/4001"
    );
    assert_eq!(
        start_error(|config| config.peers = vec!["vattnet".to_owned()]),
        "vattnet is not a valid peer address: invalid multiaddr; \
         use an address like /dns/node.example.org/tcp/4001"
    );
    assert_eq!(
        start_error(|config| config.external = vec!["/ip4/0.0.0.0/tcp/4001".to_owned()]),
        "/ip4/0.0.0.0/tcp/4001 is not a valid external address: it is not a specific host \
         and port; use an address like /dns/node.example.org/tcp/4001"
    );
}

#[tokio::test]
async fn the_error_for_a_port_in_use_names_the_address() {
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port();

    let error = start_error(|config| config.listen = vec![format!("/ip4/127.0.0.1/tcp/{port}")]);

    assert!(error.starts_with(&format!("cannot listen on /ip4/127.0.0.1/tcp/{port}: ")), "{error}");
}

#[tokio::test]
async fn an_address_that_another_node_listens_at_is_refused() {
    let (_first, full_address) = start_listening(tcp_config(1)).await;
    let taken = without_peer_id(&full_address);

    let second = Network::start(NetworkConfig { listen: vec![taken.clone()], ..tcp_config(2) });

    let error = second.unwrap_err().to_string();
    assert!(error.contains(&taken), "{error}");
}

#[tokio::test]
async fn bytes_are_counted_on_both_sides_and_by_peer() {
    let (mut client, mut server) = connected_pair().await;
    let received_before = client.bytes(&server.node_id()).received;
    let sent_before = server.bytes(&client.node_id()).sent;
    let records = vec![incompressible_bytes(500_000)];
    let page = Response::Page(Page { head: vec![9; 300], records, more: false });

    assert_round_trip(&mut client, &mut server, page_request(Position::START), page).await;

    let received = client.bytes(&server.node_id()).received - received_before;
    let sent = server.bytes(&client.node_id()).sent - sent_before;
    let page_with_overhead = 500_000..520_000;
    assert!(page_with_overhead.contains(&received), "{received}");
    assert!(page_with_overhead.contains(&sent), "{sent}");
    assert!(client.bytes_total().received >= received);
    assert_eq!(client.bytes(&client.node_id()), Bytes::default(), "a node is not its own peer");
}

#[tokio::test]
async fn only_two_page_requests_of_one_peer_are_delivered_at_a_time() {
    let (mut greedy, _) = start_listening(memory_config(1)).await;
    let (mut server, address) = start_listening(memory_config(2)).await;
    let (mut other, _) = start_listening(memory_config(3)).await;
    connect(&mut greedy, &mut server, &address).await;
    connect(&mut other, &mut server, &address).await;

    let page_count = 6;
    for request_id in 0..page_count {
        greedy.request(server.node_id(), request_id, page_request(Position::START));
    }
    let first_pages = wait_for_two_requests([&mut server, &mut greedy]).await;

    // Other kinds of request are not held back, and neither are other peers' page requests.
    greedy.request(server.node_id(), page_count, status_request());
    other.request(server.node_id(), 1, page_request(Position::START));
    for next in wait_for_two_requests([&mut server, &mut greedy, &mut other]).await {
        let is_third_page = next.from != other.node_id() && next.request != status_request();
        assert!(!is_third_page);
    }

    respond_until_answered(&mut greedy, &mut server, &first_pages, page_count).await;
    assert_eq!(server.dropped(), Dropped::default());
}

/// Returns the next two requests that the first of the networks receives.
async fn wait_for_two_requests<const N: usize>(
    networks: [&mut Network; N],
) -> Vec<ReceivedRequest> {
    let mut events = record_events_until(networks, |all| all[0].requests.len() == 2).await;
    std::mem::take(&mut events[0].requests)
}

/// Responds to the pending requests and to all that follow, until the client has `count` answers.
async fn respond_until_answered(
    client: &mut Network,
    server: &mut Network,
    pending: &[ReceivedRequest],
    count: u64,
) {
    for request in pending {
        server.respond(request.token, Response::NotReady);
    }

    let mut answered = 0;
    while answered < count {
        match poll_until(&mut [client, server], |_, event| Some(event)).await {
            NetworkEvent::Requested { token, .. } => server.respond(token, Response::NotReady),
            NetworkEvent::Answered { .. } => answered += 1,
            NetworkEvent::Failed { reason, .. } => panic!("{reason}"),
            _ => {}
        }
    }
}

#[tokio::test]
async fn a_muted_peers_gossip_is_dropped_but_its_requests_are_served() {
    let (mut talker, mut listener) = connected_pair().await;
    // Gossip takes a moment to learn the subscriptions, so announce until a message arrives.
    let mut number = 1;
    while announce_and_request(&mut talker, &mut listener, number).await.announcements_heard == 0 {
        number += 1;
        assert!(number < 1_000_000, "nothing is ever heard");
    }

    listener.hush(talker.node_id(), PATIENCE * 10);

    let mut heard = 0;
    for _ in 0..50 {
        number += 1;
        heard += announce_and_request(&mut talker, &mut listener, number).await.announcements_heard;
    }
    assert!(heard <= 1, "{heard} heard: one may have been on its way");
    assert_eq!(listener.dropped().hushed, 1);
}

struct ServedRequest {
    announcements_heard: u32,
}

/// Announces `number` from `a`, completes one request to `b`, and counts the announcements that
/// arrived meanwhile.
async fn announce_and_request(a: &mut Network, b: &mut Network, number: u32) -> ServedRequest {
    a.announce(number.to_be_bytes().to_vec());
    a.request(b.node_id(), u64::from(number), status_request());

    let mut announcements_heard = 0;
    loop {
        let event = poll_until(&mut [a, b], |_, event| {
            announcements_heard += u32::from(matches!(event, NetworkEvent::Announced { .. }));
            match event {
                NetworkEvent::Requested { .. } | NetworkEvent::Answered { .. } => Some(event),
                NetworkEvent::Failed { reason, .. } => panic!("{reason}"),
                _ => None,
            }
        })
        .await;
        match event {
            NetworkEvent::Requested { token, .. } => b.respond(token, Response::Same),
            _ => return ServedRequest { announcements_heard },
        }
    }
}
