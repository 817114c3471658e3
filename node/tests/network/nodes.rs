//! Peer discovery: the exchange of node records and the address book, over the in-memory transport.

use std::borrow::BorrowMut;
use std::time::Duration;

use dela_node::network::{Network, NetworkConfig, NetworkEvent, Pace};
use dela_protocol::api::KnownNode;
use dela_protocol::id::{AgencyId, FederationId, NodeId};
use dela_protocol::key::SecretKey;
use dela_protocol::limits::{NODE_RECORD_LIFETIME_MAX, NODES_MAX};
use dela_protocol::node_record::{NodeRecord, NodeStatement};
use dela_protocol::node_wire::{BUCKETS, NodesRequest, NodesResponse, PROTOCOL};
use dela_protocol::time::Timestamp;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use libp2p::request_response::{self, Message};
use libp2p::swarm::SwarmEvent;
use tokio::time::timeout;

use super::hostile::{Hostile, PLAIN, connect_hostile_peer_on, frame, node_of};
use super::{
    PATIENCE, connect, is_connected_to, memory_config, poll_until, start_listening, without_peer_id,
};

/// Returns shortened intervals for the discovery tasks.
fn fast_pace() -> Pace {
    Pace {
        tick: Duration::from_millis(100),
        exchange: Duration::from_millis(500),
        exchange_news: Duration::from_millis(50),
        presence: Duration::from_secs(60),
        rotate: Duration::from_secs(60 * 60),
        save: Duration::from_millis(50),
    }
}

/// Returns the settings of a node with its own agency and shortened intervals.
fn fast_config(number: u8) -> NetworkConfig {
    let agency = Some(AgencyId::from_bytes([number; 32]));
    NetworkConfig { pace: fast_pace(), agency, ..memory_config(number) }
}

fn known_nodes(network: &Network) -> Vec<KnownNode> {
    network.known().borrow().to_vec()
}

fn book_entry(network: &Network, node: NodeId) -> Option<KnownNode> {
    known_nodes(network).into_iter().find(|entry| entry.node == node)
}

/// Starts a node whose only configured peer is at `seed_address`.
async fn start_with_seed(seed_address: &str, config: NetworkConfig) -> Network {
    start_listening(NetworkConfig { peers: vec![seed_address.to_owned()], ..config }).await.0
}

/// Starts a node that accepts no connections, and whose only configured peer is at `seed_address`.
fn start_without_listening(seed_address: &str, config: NetworkConfig) -> Network {
    let peers = vec![seed_address.to_owned()];
    Network::start(NetworkConfig { listen: Vec::new(), peers, ..config }).unwrap()
}

/// Polls the networks until `holds` is true of them.
async fn wait_until<const N: usize>(
    mut networks: [&mut Network; N],
    holds: impl Fn([&Network; N]) -> bool,
) {
    wait_until_all(&mut networks, |all| holds(std::array::from_fn(|index| &*all[index]))).await;
}

/// Polls the networks until `holds` is true. It is checked at intervals, because listing the
/// connections of many nodes after each event would take most of the CPU time.
async fn wait_until_all<T: BorrowMut<Network>>(networks: &mut [T], holds: impl Fn(&[T]) -> bool) {
    let search = async {
        while !holds(networks) {
            // Unlike `poll_until`, this polls only the networks that have work, and each gets its
            // turn.
            let all = networks.iter_mut().map(|network| async move {
                loop {
                    network.borrow_mut().next().await;
                }
            });
            timeout(fast_pace().tick, all.collect::<FuturesUnordered<_>>().next()).await.ok();
        }
    };
    let ended = timeout(PATIENCE, search).await;

    let shown: Vec<_> = networks
        .iter()
        .map(T::borrow)
        .map(|node| (known_nodes(node).len(), node.connections().len(), outbound_count(node)))
        .collect();
    ended.unwrap_or_else(|_| panic!("known, connected, outbound: {shown:?}"));
}

fn outbound_count(network: &Network) -> usize {
    network.connections().iter().filter(|peer| peer.outbound).count()
}

fn is_duplicated(network: &Network) -> bool {
    network.reflection().is_double
}

fn has_clock_estimate(network: &Network) -> bool {
    network.reflection().clock.is_some()
}

#[tokio::test]
async fn two_nodes_with_one_identity_are_both_warned_and_clocks_are_compared() {
    let pace = Pace { presence: Duration::from_millis(100), ..fast_pace() };
    let with_key = |number| NetworkConfig { pace, ..fast_config(number) };
    let (mut seed, address) = start_listening(fast_config(1)).await;
    let mut original = start_with_seed(&address, with_key(2)).await;
    let mut copy = start_with_seed(&address, with_key(2)).await;
    let mut other = start_with_seed(&address, with_key(3)).await;

    wait_until([&mut seed, &mut original, &mut copy, &mut other], |[_, original, copy, _]| {
        is_duplicated(original) && is_duplicated(copy)
    })
    .await;
    // The seed dialled no peer, and two inbound peers are too few for a clock estimate.
    wait_until([&mut seed, &mut original, &mut copy, &mut other], |[_seed, diallers @ ..]| {
        diallers.into_iter().all(has_clock_estimate)
    })
    .await;

    assert!(!is_duplicated(&seed));
    assert!(!is_duplicated(&other));
    let clock = other.reflection().clock.unwrap();
    assert!(clock.off() < PATIENCE, "one machine has one clock: {clock}");
}

#[tokio::test]
async fn a_duplicate_node_is_detected_on_connecting_and_forgotten_when_it_stops() {
    // No periodic request is due while the test runs.
    let pace = Pace { presence: Duration::from_secs(60 * 60), ..fast_pace() };
    let with_key = |number| NetworkConfig { pace, ..fast_config(number) };
    let (mut seed, address) = start_listening(with_key(1)).await;
    let mut original = start_with_seed(&address, with_key(2)).await;
    wait_until([&mut seed, &mut original], |[_, original]| has_clock_estimate(original)).await;
    assert!(!is_duplicated(&original));

    let mut copy = start_with_seed(&address, with_key(2)).await;
    wait_until([&mut seed, &mut original, &mut copy], |[_, original, copy]| {
        is_duplicated(original) && is_duplicated(copy)
    })
    .await;

    copy.shutdown().await;
    wait_until([&mut seed, &mut original], |[_, original]| !is_duplicated(original)).await;
    assert_eq!(original.connections().len(), 1, "the original is still connected");
}

#[tokio::test]
async fn nodes_that_know_one_seed_all_learn_of_each_other_and_mix_slowly() {
    let node_count = 24;
    let all_others = usize::from(node_count) - 1;
    // At the usual pace of these tests, the timers of so many nodes would fill a slow core.
    let pace =
        Pace { tick: Duration::from_millis(500), exchange: Duration::from_secs(5), ..fast_pace() };
    let (seed, address) = start_listening(NetworkConfig { pace, ..fast_config(1) }).await;
    let seed_id = seed.node_id();
    let mut nodes = vec![seed];
    for number in 2..=node_count {
        nodes.push(start_with_seed(&address, NetworkConfig { pace, ..fast_config(number) }).await);
    }

    wait_until_all(&mut nodes, |nodes| {
        nodes.iter().all(|node| known_nodes(node).len() == all_others)
    })
    .await;
    assert_book_entries_are_complete(&nodes[5], seed_id);
    wait_until_all(&mut nodes, |nodes| {
        nodes.iter().all(|node| is_well_connected(node, all_others))
    })
    .await;

    // If all the others dialled the newcomer first, it would have no outbound connection to replace.
    let pace = Pace { rotate: Duration::from_millis(500), ..fast_pace() };
    let rotating = NetworkConfig { pace, ..fast_config(node_count + 1) };
    let mut newcomer = start_without_listening(&address, rotating);
    let dropped_peers = wait_for_three_disconnections(&mut newcomer, &mut nodes).await;
    assert!(!dropped_peers.contains(&seed_id));
    assert!(newcomer.connections().len() >= 11);
}

fn assert_book_entries_are_complete(network: &Network, seed: NodeId) {
    for entry in known_nodes(network) {
        assert_eq!(entry.addresses.len(), 1);
        assert!(entry.addresses[0].starts_with("/memory/"));
        assert!(entry.agency.is_some());
        assert!(entry.expires_at > entry.issued_at);
        assert_eq!(entry.configured, entry.node == seed);
    }
}

/// A node aims for 7 outbound connections. A seed that every node has dialled has nobody left to dial.
fn is_well_connected(network: &Network, all_others: usize) -> bool {
    let connections = network.connections().len();
    connections >= 12 && (outbound_count(network) >= 7 || connections == all_others)
}

/// Returns the next three peers that disconnect from `network`.
async fn wait_for_three_disconnections(
    network: &mut Network,
    others: &mut [Network],
) -> Vec<NodeId> {
    let watched = others.len();
    let mut all: Vec<&mut Network> = others.iter_mut().chain([network]).collect();
    let mut disconnected = Vec::new();
    poll_until(&mut all, |index, event| match event {
        NetworkEvent::Disconnected { node } if index == watched => {
            disconnected.push(node);
            (disconnected.len() == 3).then_some(())
        }
        _ => None,
    })
    .await;
    disconnected
}

#[tokio::test]
async fn a_node_that_can_only_dial_out_learns_of_all_and_is_known() {
    let (mut seed, address) = start_listening(fast_config(1)).await;
    let mut other = start_with_seed(&address, fast_config(2)).await;

    let mut hidden = start_without_listening(&address, fast_config(3));
    wait_until([&mut seed, &mut other, &mut hidden], |[seed, other, hidden]| {
        [seed, other].iter().all(|peer| {
            is_connected_to(hidden, peer.node_id()) && book_entry(peer, hidden.node_id()).is_some()
        })
    })
    .await;

    for peer in [&seed, &other] {
        let entry = book_entry(peer, hidden.node_id()).unwrap();
        assert!(entry.addresses.is_empty());
        assert!(entry.agency.is_some());
        assert_eq!(entry.next_try_at, None, "it is never dialled");
        assert_eq!(entry.failures, 0);
    }
    assert!(hidden.connections().iter().all(|peer| peer.outbound));
}

#[tokio::test]
async fn a_node_finds_the_federation_in_its_book_when_its_seed_is_dead() {
    let (mut seed, address) = start_listening(fast_config(1)).await;
    let mut second = start_with_seed(&address, fast_config(2)).await;
    let mut third = start_with_seed(&address, fast_config(3)).await;
    let folder = tempfile::tempdir().unwrap();
    let book_only =
        NetworkConfig { book: Some(folder.path().join("address-book")), ..fast_config(4) };
    let book_and_seed = NetworkConfig { peers: vec![address], ..book_only.clone() };
    assert!(!book_only.knows_others(), "a first start");
    assert!(book_and_seed.knows_others());

    let (mut node, _) = start_listening(book_and_seed).await;
    wait_until([&mut seed, &mut second, &mut third, &mut node], |[.., node]| {
        known_nodes(node).len() == 3
    })
    .await;
    node.shutdown().await;
    drop(seed);
    assert!(book_only.knows_others());

    let (mut restarted, _) = start_listening(book_only).await;
    assert!(restarted.knows_others());
    wait_until([&mut second, &mut third, &mut restarted], |[.., restarted]| {
        restarted.connections().len() == 2
    })
    .await;
}

#[tokio::test]
async fn the_book_is_written_while_the_node_runs() {
    let folder = tempfile::tempdir().unwrap();
    let book = folder.path().join("address-book");
    let book_only = NetworkConfig { book: Some(book.clone()), ..fast_config(2) };
    let (mut seed, address) = start_listening(fast_config(1)).await;

    let mut node = start_with_seed(&address, book_only.clone()).await;

    // `knows_others` reads the book on disk, as a start after kill -9 would.
    wait_until([&mut seed, &mut node], |_| book_only.knows_others()).await;
    assert!(!book.with_extension("partial").exists(), "replaced whole");
}

#[tokio::test]
async fn a_node_starts_despite_a_damaged_address_book() {
    let folder = tempfile::tempdir().unwrap();
    let book = folder.path().join("address-book");
    let with_wrong_checksum = "dela address book 1 00\n[]";
    std::fs::write(&book, with_wrong_checksum).unwrap();
    let config = NetworkConfig { book: Some(book), ..fast_config(1) };
    assert!(!config.knows_others());

    let (node, _) = start_listening(config).await;

    assert!(!node.knows_others());
}

#[tokio::test]
async fn a_node_that_moved_is_found_at_its_new_address() {
    let (mut seed, seed_address) = start_listening(fast_config(1)).await;
    let mut observer = start_with_seed(&seed_address, fast_config(2)).await;
    let mover_config = NetworkConfig { peers: vec![seed_address], ..fast_config(3) };
    let (mut mover, old_address) = start_listening(mover_config.clone()).await;
    let mover_id = mover.node_id();
    wait_until([&mut seed, &mut observer, &mut mover], |[_, observer, _]| {
        book_entry(observer, mover_id).is_some_and(|entry| !entry.addresses.is_empty())
    })
    .await;

    drop(mover);
    let (mut mover, new_address) = start_listening(mover_config).await;
    assert_ne!(old_address, new_address);

    let expected = without_peer_id(&new_address);
    wait_until([&mut seed, &mut observer, &mut mover], |[_, observer, _]| {
        book_entry(observer, mover_id).is_some_and(|entry| entry.addresses.contains(&expected))
            && is_connected_to(observer, mover_id)
    })
    .await;
}

fn now() -> Timestamp {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap();
    Timestamp::from_millis(u64::try_from(since.as_millis()).unwrap())
}

/// Returns the record of a node that does not exist, issued now in the tests' federation.
fn fictional_record(number: u32) -> NodeRecord {
    fictional_record_in("test", number, Duration::ZERO)
}

fn fictional_record_in(federation: &str, number: u32, age: Duration) -> NodeRecord {
    let mut secret = [9; 32];
    secret[..4].copy_from_slice(&number.to_be_bytes());
    let issued_at = Timestamp::from_millis(now().as_millis() - age.as_secs() * 1_000);
    let statement = NodeStatement {
        agency: None,
        addresses: vec![format!("/memory/{}", 1_000_000 + u64::from(number))],
        issued_at,
        expires_at: issued_at.after(NODE_RECORD_LIFETIME_MAX),
    };
    let key = SecretKey::from_bytes(&secret);
    NodeRecord::sign(&key, &FederationId::open(federation), &statement).unwrap()
}

fn last_page_of(records: &[&[u8]]) -> Vec<u8> {
    let records = records.iter().map(|record| record.to_vec()).collect();
    framed(&NodesResponse::Records { records, more: false })
}

fn framed(response: &NodesResponse) -> Vec<u8> {
    let payload = response.encode();
    frame(PLAIN, &payload, payload.len())
}

fn unframed(frame: &[u8]) -> Vec<u8> {
    // The header has nine bytes, and kind 0 is uncompressed.
    match frame.split_at_checked(9) {
        Some(([0, ..], payload)) => payload.to_vec(),
        Some((_, packed)) => zstd::bulk::decompress(packed, 1024 * 1024).unwrap(),
        None => Vec::new(),
    }
}

/// Polls a network and a hostile peer that responds to peer exchange requests with `page`. Returns
/// when `found` yields a value, for an event or after a change of the address book.
async fn run_against<T>(
    network: &mut Network,
    hostile: &mut Hostile,
    mut page: impl FnMut() -> Vec<u8>,
    mut found: impl FnMut(&Network, Option<NetworkEvent>) -> Option<T>,
) -> T {
    let mut book = network.known();
    let search = async {
        loop {
            tokio::select! {
                event = network.next() => {
                    if let Some(found) = found(network, Some(event)) {
                        return found;
                    }
                }
                event = hostile.select_next_some() => {
                    let SwarmEvent::Behaviour(request_response::Event::Message {
                        message: Message::Request { request, channel, .. }, ..
                    }) = event else { continue };
                    let asked = NodesRequest::decode(&unframed(&request));
                    let answer = match asked {
                        Ok(NodesRequest::Newer { .. }) => page(),
                        // Made-up digests differ from the node's own, so it goes on to request
                        // records.
                        _ => framed(&NodesResponse::Buckets(vec![[7; 8]; BUCKETS])),
                    };
                    hostile.behaviour_mut().send_response(channel, answer).ok();
                }
                _ = book.changed() => {
                    if let Some(found) = found(network, None) {
                        return found;
                    }
                }
            }
        }
    };
    let ended = timeout(PATIENCE, search).await;
    ended.unwrap_or_else(|_| panic!("not found; {} nodes are known", known_nodes(network).len()))
}

/// Responds to peer exchange requests with `page`, until the network blames a node for a reason
/// that contains `expected`. Returns that node.
async fn wait_for_blame(
    network: &mut Network,
    hostile: &mut Hostile,
    page: &[u8],
    expected: &str,
) -> NodeId {
    run_against(
        network,
        hostile,
        || page.to_vec(),
        |_, event| match event {
            Some(NetworkEvent::Misbehaved { node, reason }) if reason.contains(expected) => {
                Some(node)
            }
            _ => None,
        },
    )
    .await
}

#[tokio::test]
async fn forged_and_oversized_node_records_are_refused_and_blamed() {
    let valid = fictional_record(1);
    let mut forged = valid.bytes().to_vec();
    *forged.last_mut().unwrap() ^= 1;
    let foreign = fictional_record_in("other", 2, Duration::ZERO);
    // A record has at most 1,024 bytes, and a response at most 256 records.
    let pages_with_reasons = [
        (last_page_of(&[&forged]), "the signature does not match"),
        (last_page_of(&[foreign.bytes()]), "does not match"),
        (last_page_of(&[&[0xd2; 1025 + 1]]), "at most 1024"),
        (last_page_of(&[valid.bytes(); 257]), "exceeds its length limit"),
        (frame(PLAIN, &[], 1024 * 1024), "exceeds the limit"),
        (framed(&NodesResponse::Same), "does not match the request"),
    ];
    let (mut network, address) = start_listening(fast_config(1)).await;
    let mut hostile = connect_hostile_peer_on(&mut network, &address, PROTOCOL).await;

    for (page, reason) in pages_with_reasons {
        let blamed = wait_for_blame(&mut network, &mut hostile, &page, reason).await;
        assert_eq!(blamed, node_of(hostile.local_peer_id()), "{reason}");
    }

    assert!(known_nodes(&network).is_empty(), "nothing of it was taken in");
}

#[tokio::test]
async fn expired_node_records_are_refused_and_nobody_is_blamed() {
    let record_lifetime = Duration::from_secs(7 * 24 * 60 * 60);
    let expired = fictional_record_in("test", 1, record_lifetime);
    let current = fictional_record(2);
    let page = || last_page_of(&[expired.bytes(), current.bytes()]);
    let (mut network, address) = start_listening(fast_config(1)).await;
    let mut hostile = connect_hostile_peer_on(&mut network, &address, PROTOCOL).await;

    serve_pages_until(&mut network, &mut hostile, page, |network, event| {
        assert!(!matches!(event, Some(NetworkEvent::Misbehaved { .. })), "{event:?}");
        !known_nodes(network).is_empty()
    })
    .await;

    let learnt: Vec<NodeId> = known_nodes(&network).iter().map(|entry| entry.node).collect();
    assert_eq!(learnt, [current.node()]);
}

/// Responds to peer exchange requests with `page`, until `is_done` after an event or a change of
/// the address book.
async fn serve_pages_until(
    network: &mut Network,
    hostile: &mut Hostile,
    page: impl FnMut() -> Vec<u8>,
    is_done: impl Fn(&Network, Option<NetworkEvent>) -> bool,
) {
    run_against(network, hostile, page, |network, event| is_done(network, event).then_some(()))
        .await;
}

/// Returns a source of full pages, each with records of new nodes and a promise of more.
fn endless_pages_of_fictional_nodes() -> impl FnMut() -> Vec<u8> {
    let mut next = 0;
    move || {
        let records = (next..next + 256).map(|number| fictional_record(number).bytes().to_vec());
        next += 256;
        framed(&NodesResponse::Records { records: records.collect(), more: true })
    }
}

#[tokio::test]
async fn a_flood_of_node_records_takes_half_the_book_and_pushes_nobody_out() {
    let (mut network, address) = start_listening(fast_config(1)).await;
    let (mut friend, friend_address) = start_listening(fast_config(2)).await;
    connect(&mut network, &mut friend, &friend_address).await;
    let mut hostile = connect_hostile_peer_on(&mut network, &address, PROTOCOL).await;
    let half_the_book_and_the_friend = NODES_MAX / 2 + 1;

    let flood = endless_pages_of_fictional_nodes();
    serve_pages_until(&mut network, &mut hostile, flood, |network, _| {
        known_nodes(network).len() >= half_the_book_and_the_friend
    })
    .await;

    assert_eq!(known_nodes(&network).len(), half_the_book_and_the_friend);
    let entry = book_entry(&network, friend.node_id()).expect("not pushed out");
    assert!(entry.reached_at.is_some());
    assert!(entry.connected);
    assert!(is_connected_to(&network, friend.node_id()));
}

#[tokio::test]
async fn leaves_learn_that_a_new_node_has_become_a_leaf_without_a_periodic_round() {
    let never = Duration::from_secs(60 * 60);
    let pace = Pace { exchange: never, exchange_news: never, ..fast_pace() };
    let without_rounds = |number| NetworkConfig { pace, ..fast_config(number) };
    let (mut hub, address) = start_listening(without_rounds(1)).await;

    // Nothing listens at the address that the newcomer advertises.
    let unreachable = NetworkConfig { external: vec!["/memory/1".to_owned()], ..without_rounds(2) };
    let mut newcomer = start_without_listening(&address, unreachable);
    let newcomer_id = newcomer.node_id();
    wait_until([&mut hub, &mut newcomer], |[hub, _]| lists_as_hub(hub, newcomer_id)).await;

    let mut leaf = start_without_listening(&address, without_rounds(3));
    leaf.decline_hub_role();
    wait_until([&mut hub, &mut newcomer, &mut leaf], |[.., leaf]| lists_as_hub(leaf, newcomer_id))
        .await;

    newcomer.decline_hub_role();
    wait_until([&mut hub, &mut newcomer, &mut leaf], |[.., leaf]| lists_as_leaf(leaf, newcomer_id))
        .await;
    assert_eq!(leaf.connections().len(), 1, "it has learnt that from the hub");
}

fn lists_as_hub(network: &Network, node: NodeId) -> bool {
    book_entry(network, node).is_some_and(|entry| !entry.addresses.is_empty())
}

fn lists_as_leaf(network: &Network, node: NodeId) -> bool {
    book_entry(network, node).is_some_and(|entry| entry.addresses.is_empty())
}
