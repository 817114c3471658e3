//! Tests of the address book with hostile peers, expiry and damaged files.

use dela_protocol::id::FederationId;
use dela_protocol::key::SecretKey;
use dela_protocol::limits::NODE_RECORD_LIFETIME_MAX;
use dela_protocol::node_record::NodeStatement;
use dela_protocol::node_wire::{NodesRequest, NodesResponse};

use super::*;

const WALL: Timestamp = Timestamp::from_millis(1_790_000_000_000);

fn federation() -> FederationId {
    FederationId::open("test")
}

fn secret(number: u16) -> SecretKey {
    let mut secret = [1; 32];
    secret[..2].copy_from_slice(&number.to_be_bytes());
    SecretKey::from_bytes(&secret)
}

fn peer(number: u16) -> PeerId {
    let node = dela_protocol::id::NodeId::from_bytes(*secret(number).public().as_bytes());
    address::peer_of(&node).unwrap()
}

fn multiaddr(text: &str) -> Multiaddr {
    text.parse().unwrap()
}

/// Returns a node's record, issued this long after [`WALL`].
fn record_issued_after(delay: Duration, node: u16, addresses: &[&str]) -> NodeRecord {
    let issued_at = WALL.after(delay);
    let statement = NodeStatement {
        agency: None,
        addresses: addresses.iter().map(|address| (*address).to_owned()).collect(),
        issued_at,
        expires_at: issued_at.after(NODE_RECORD_LIFETIME_MAX),
    };
    NodeRecord::sign(&secret(node), &federation(), &statement).unwrap()
}

fn record_with_addresses(node: u16, addresses: &[&str]) -> NodeRecord {
    record_issued_after(Duration::ZERO, node, addresses)
}

/// Returns the usual address of a node, in a public /24 network of its own.
fn address_of(node: u16) -> String {
    let [high, low] = node.to_be_bytes();
    format!("/ip4/198.{high}.{low}.1/tcp/4801")
}

/// Returns the record of a node at its usual address.
fn record_of(node: u16) -> NodeRecord {
    record_with_addresses(node, &[&address_of(node)])
}

/// The node to which the book belongs.
const OWN_NODE: u16 = 0;

/// The node that sends records, unless a test names another.
const SENDER: u16 = 9;

const PUBLIC_ADDRESS: &str = "/ip4/192.0.2.9/tcp/1";
const PRIVATE_ADDRESS: &str = "/ip4/10.0.0.7/tcp/1";

const MINUTE: Duration = Duration::from_secs(60);
const WEEK: Duration = Duration::from_secs(7 * 24 * 60 * 60);

fn empty_book() -> AddressBook {
    AddressBook::new(peer(OWN_NODE), TransportKind::Tcp)
}

fn now() -> Now {
    Now { wall: WALL, instant: Instant::now() }
}

/// Selects no node, as the seeds to keep or as the connected peers to skip.
fn nobody(_: &PeerId) -> bool {
    false
}

impl AddressBook {
    /// Adds a record from a sender on the public internet.
    fn receive(&mut self, record: NodeRecord) -> LearnOutcome {
        self.receive_from(SENDER, PUBLIC_ADDRESS, record)
    }

    fn receive_from(&mut self, sender: u16, address: &str, record: NodeRecord) -> LearnOutcome {
        self.learn(record, (peer(sender), &multiaddr(address)), nobody, now())
    }

    /// Notes a successful dial of a node at its usual address.
    fn mark_reached(&mut self, node: u16) {
        self.reached(peer(node), &multiaddr(&address_of(node)), WALL);
    }

    fn mark_failed(&mut self, node: u16) {
        self.failed(&peer(node), &mut Rng::seeded(1), now());
    }

    fn has_node(&self, node: u16) -> bool {
        self.entries.contains_key(&peer(node))
    }

    fn has_dial_due_at(&self, instant: Instant) -> bool {
        self.choose(nobody, &BTreeSet::new(), &mut Rng::seeded(1), instant).is_some()
    }

    fn has_dial_due(&self) -> bool {
        self.has_dial_due_at(Instant::now())
    }

    /// Returns the addresses at which a node would be dialled now.
    fn addresses_to_dial(&self, node: u16) -> Vec<Multiaddr> {
        let all_others = |other: &PeerId| *other != peer(node);
        self.choose(all_others, &BTreeSet::new(), &mut Rng::seeded(1), Instant::now()).unwrap().1
    }

    /// Returns the response to a public peer that requests all records.
    fn answer_request_for_all(&self, wall: Timestamp) -> NodesResponse {
        let request = NodesRequest::Newer { buckets: (0..=255).collect(), known: Vec::new() };
        self.answer(&request, &multiaddr(PUBLIC_ADDRESS), wall)
    }
}

#[test]
fn a_record_is_accepted_only_if_it_is_newer_than_the_known_one() {
    let mut book = empty_book();
    let original = record_of(1);
    let moved = record_issued_after(MINUTE, 1, &["/ip4/192.0.2.44/tcp/1"]);
    let signed_again = record_issued_after(Duration::from_secs(90), 1, &["/ip4/192.0.2.44/tcp/1"]);

    for (step, record, expected) in [
        ("first", original.clone(), LearnOutcome::News),
        ("repeated", original.clone(), LearnOutcome::Nothing),
        ("moved", moved, LearnOutcome::News),
        ("outdated", original, LearnOutcome::Nothing),
        ("signed again", signed_again, LearnOutcome::Renewed),
    ] {
        let outcome = book.receive(record);
        assert_eq!(outcome, expected, "{step}");
    }
    assert_eq!(book.entries.len(), 1);
}

#[test]
fn a_private_address_is_accepted_only_from_a_sender_on_a_private_network() {
    let mut book = empty_book();
    let record = record_with_addresses(2, &["/ip4/10.0.0.1/tcp/1"]);

    let from_public = book.receive_from(SENDER, PUBLIC_ADDRESS, record.clone());
    let from_private = book.receive_from(SENDER, PRIVATE_ADDRESS, record);

    assert_eq!(from_public, LearnOutcome::Nothing);
    assert_eq!(from_private, LearnOutcome::News);
    assert_eq!(book.entries.len(), 1);
}

#[test]
fn a_record_is_ignored_outside_its_lifetime() {
    let mut book = empty_book();
    let sender = (peer(SENDER), &multiaddr(PUBLIC_ADDRESS));
    let a_week_later = Now { wall: WALL.after(WEEK), ..now() };

    let expired = book.learn(record_of(3), sender, nobody, a_week_later);
    let from_the_future = book.receive(record_issued_after(WEEK, 3, &[]));

    assert_eq!(expired, LearnOutcome::Nothing);
    assert_eq!(from_the_future, LearnOutcome::Nothing);
    assert!(book.entries.is_empty());
}

#[test]
fn an_unknown_record_of_the_own_node_is_reported_and_not_stored() {
    let mut book = empty_book();
    let own = record_issued_after(Duration::from_secs(5), OWN_NODE, &[]);

    let while_unknown = book.receive(own.clone());
    assert_eq!(while_unknown, LearnOutcome::Ours(own.issued_at()));

    book.set_own_record(own.clone());
    let once_known = book.receive(own);
    assert_eq!(once_known, LearnOutcome::Nothing);
    assert!(book.entries.is_empty());
}

#[test]
fn addresses_that_cannot_be_dialled_are_kept_for_others_and_not_dialled() {
    let mut book = empty_book();
    let undiallable = ["/ip4/192.0.2.1/udp/1/quic-v1", "/pigeon/post", "/ip4/0.0.0.0/tcp/1"];
    let record = record_with_addresses(1, &undiallable);

    let outcome = book.receive(record.clone());

    assert_eq!(outcome, LearnOutcome::News);
    assert!(!book.has_dial_due());
    let records = vec![record.bytes().to_vec()];
    assert_eq!(book.answer_request_for_all(WALL), NodesResponse::Records { records, more: false });
}

#[test]
fn a_flood_from_one_network_takes_half_the_book_and_gives_way_to_others() {
    let mut book = empty_book();
    let half = u16::try_from(NODES_PER_SOURCE_MAX).unwrap();
    let reached_node = 1;
    book.mark_reached(reached_node);

    // Many senders in one network count as one source, since keys cost nothing.
    for node in 2..half + 100 {
        book.receive_from(node, &format!("/ip4/192.0.{}.1/tcp/1", node % 250), record_of(node));
    }
    assert_eq!(book.entries.len(), NODES_PER_SOURCE_MAX + 1);

    // A second network fills the other half.
    for node in 10_000..10_000 + half {
        book.receive_from(SENDER, "/ip4/203.0.113.1/tcp/1", record_of(node));
    }
    assert_eq!(book.entries.len(), NODES_MAX);

    // A third network still gets entries.
    for node in 20_000..20_100 {
        let outcome = book.receive_from(8, "/ip4/198.51.100.1/tcp/1", record_of(node));
        assert_eq!(outcome, LearnOutcome::News);
    }
    assert!((20_000..20_100).all(|node| book.has_node(node)));
    assert!(book.has_node(reached_node));
    assert_eq!(book.entries.len(), NODES_MAX);

    // So does a node that this node reaches itself.
    book.mark_reached(30_000);
    assert!(book.has_node(30_000));
}

/// Returns a full book with the nodes from 1. Peers on the private network count as separate sources.
fn full_book_with_one_node_per_source() -> AddressBook {
    let mut book = empty_book();
    for node in 1..=u16::try_from(NODES_MAX).unwrap() {
        let outcome = book.receive_from(node, PRIVATE_ADDRESS, record_of(node));
        assert_eq!(outcome, LearnOutcome::News);
    }
    book
}

#[test]
fn failing_nodes_are_evicted_first_and_seeds_never() {
    let mut book = full_book_with_one_node_per_source();
    let [failing_seed, failing_node] = [17, 18];
    for _ in 0..FAILURES_MAX {
        book.mark_failed(failing_seed);
        book.mark_failed(failing_node);
    }
    let is_seed = |other: &PeerId| *other == peer(failing_seed);
    let sender = (peer(60_000), &multiaddr(PRIVATE_ADDRESS));

    let first_newcomer = book.learn(record_of(50_000), sender, is_seed, now());
    assert_eq!(first_newcomer, LearnOutcome::News);
    assert!(book.has_node(failing_seed));
    assert!(!book.has_node(failing_node));

    let second_newcomer = book.learn(record_of(50_001), sender, is_seed, now());
    assert_eq!(second_newcomer, LearnOutcome::Nothing, "nobody is left to evict");
}

#[test]
fn a_reached_address_is_not_replaced_by_unverified_ones() {
    let mut book = empty_book();
    let reached = multiaddr("/ip4/192.0.2.1/tcp/4001");
    let signed = "/ip4/192.0.2.77/tcp/1";
    book.reached(peer(1), &reached, WALL);

    for port in 1..50 {
        book.note_unverified_address(
            peer(1),
            multiaddr(&format!("/ip4/192.0.2.1/tcp/{port}")),
            WALL,
        );
    }
    book.receive(record_issued_after(Duration::from_secs(9), 1, &[signed]));

    assert_eq!(book.entries[&peer(1)].addresses(), [reached, multiaddr(signed)]);
}

#[test]
fn the_number_of_reached_addresses_of_a_node_is_limited() {
    let mut book = empty_book();

    for port in 1..50 {
        book.reached(peer(1), &multiaddr(&format!("/ip4/192.0.2.1/tcp/{port}")), WALL);
    }

    assert_eq!(book.entries[&peer(1)].observed.len(), OBSERVED_MAX);
}

struct FailedDials {
    count: u32,
    elapsed: Duration,
}

/// Fails every dial of node 1 until it is forgotten, for at most two days.
fn fail_dials_for_up_to_two_days(book: &mut AddressBook) -> FailedDials {
    let mut rng = Rng::seeded(1);
    let start = now();
    let mut count = 0;
    let mut elapsed = Duration::ZERO;
    while !book.entries.is_empty() && elapsed < Duration::from_secs(2 * 24 * 60 * 60) {
        let then = Now { wall: start.wall.after(elapsed), instant: start.instant + elapsed };
        if book.choose(nobody, &BTreeSet::new(), &mut rng, then.instant).is_some() {
            count += 1;
            book.failed(&peer(1), &mut rng, then);
        }
        elapsed += Duration::from_secs(1);
    }
    FailedDials { count, elapsed }
}

#[test]
fn a_node_without_a_record_that_never_answers_is_forgotten() {
    let mut book = empty_book();
    book.note_unverified_address(peer(1), multiaddr("/ip4/10.0.0.1/tcp/1"), WALL);

    let dials = fail_dials_for_up_to_two_days(&mut book);

    assert_eq!(dials.count, FAILURES_MAX);
    assert!(dials.elapsed > 10 * MINUTE, "{:?}", dials.elapsed);
    assert!(!book.has_node(1));
}

#[test]
fn a_node_with_a_record_that_never_answers_is_tried_about_once_an_hour() {
    let mut book = empty_book();
    book.receive(record_of(1));

    let dials = fail_dials_for_up_to_two_days(&mut book);

    assert!((40..80).contains(&dials.count), "{} dials", dials.count);
}

#[test]
fn a_node_that_has_answered_before_is_tried_several_times_an_hour() {
    let mut book = empty_book();
    book.mark_reached(1);

    let dials = fail_dials_for_up_to_two_days(&mut book);

    assert!(dials.count > 200, "{} dials", dials.count);
}

#[test]
fn a_reset_ends_the_backoff_except_for_a_node_of_another_federation() {
    let mut book = empty_book();
    book.receive(record_of(1));
    let unknown_node = peer(2);
    book.foreign(&unknown_node, Instant::now());

    book.mark_failed(1);
    assert!(!book.has_dial_due());
    book.reset_backoff();
    assert!(book.has_dial_due());

    book.foreign(&peer(1), Instant::now());
    book.reset_backoff();
    assert!(!book.has_dial_due());
}

#[test]
fn a_newer_record_ends_the_backoff_only_if_the_address_has_changed() {
    let mut book = empty_book();
    book.receive(record_of(1));
    book.mark_failed(1);

    book.receive(record_issued_after(MINUTE, 1, &[&address_of(1)]));
    assert!(!book.has_dial_due());

    book.receive(record_issued_after(Duration::from_secs(90), 1, &["/ip4/192.0.2.1/tcp/1"]));
    assert!(book.has_dial_due());
}

#[test]
fn a_node_is_dialled_again_at_once_only_after_a_lasting_connection() {
    let mut book = empty_book();
    let mut rng = Rng::seeded(1);
    let start = now();

    let short = Duration::from_secs(1);
    book.mark_reached(1);
    book.ended(&peer(1), short, &mut rng, start);
    assert!(!book.has_dial_due_at(start.instant));

    let later = Now { instant: start.instant + 2 * RETRY_AFTER_MAX, ..start };
    book.mark_reached(1);
    book.ended(&peer(1), LASTING, &mut rng, later);
    assert!(book.has_dial_due_at(later.instant));
}

#[test]
fn a_flood_of_fake_nodes_in_one_network_does_not_crowd_out_a_reached_node() {
    let mut book = empty_book();
    let real_node = peer(1);
    book.mark_reached(1);
    for fake_node in 2..1_000 {
        book.receive(record_with_addresses(fake_node, &["/ip4/203.0.113.5/tcp/1"]));
    }
    let mut rng = Rng::seeded(3);
    let mut next_dial = |networks_in_use: &BTreeSet<Group>| {
        book.choose(nobody, networks_in_use, &mut rng, Instant::now()).unwrap().0
    };

    // The reached node gets half of the dials.
    let dials_to_real_node =
        (0..1_000).filter(|_| next_dial(&BTreeSet::new()) == real_node).count();
    assert!((400..600).contains(&dials_to_real_node), "{dials_to_real_node} of 1000");

    // Once a fake node is connected, other networks get all of them.
    let fakes_network = book.groups([peer(2)].iter());
    for _ in 0..100 {
        assert_eq!(next_dial(&fakes_network), real_node);
    }

    // If no other network is left, the same one is used.
    let is_connected = |other: &PeerId| *other == real_node;
    assert!(book.choose(is_connected, &fakes_network, &mut rng, Instant::now()).is_some());
}

impl AddressBook {
    /// Copies all records that a public peer gets from `source`, and returns the number of requests.
    fn sync_from(&mut self, source: &Self) -> usize {
        let address = multiaddr(PUBLIC_ADDRESS);
        let comparison = source.answer(&self.compare(&address, WALL), &address, WALL);
        let NodesResponse::Buckets(theirs) = comparison else { return 1 };

        let buckets = self.differing(&theirs, &address, WALL);
        for requests in 2.. {
            let response = source.answer(&self.request_newer(buckets.clone()), &address, WALL);
            let NodesResponse::Records { records, more } = response else { panic!("{response:?}") };
            for bytes in records {
                self.receive(NodeRecord::decode(bytes).unwrap());
            }
            if !more {
                return requests;
            }
        }
        unreachable!()
    }
}

/// Returns the books of the nodes 0 and 1, which together know the nodes below 900.
///
/// The first has 499 records that the second lacks, and also a private node. The nodes 500 to 599 are
/// in both, and the odd ones have a newer record in the second.
fn two_books_that_share_900_public_nodes_between_them() -> [AddressBook; 2] {
    let mut first = empty_book();
    first.set_own_record(record_with_addresses(0, &[]));
    for node in 2..600 {
        first.receive(record_of(node));
    }
    let private = record_with_addresses(901, &["/ip4/10.0.0.1/tcp/1"]);
    first.receive_from(SENDER, "/ip4/10.0.0.2/tcp/1", private);

    let mut second = AddressBook::new(peer(1), TransportKind::Tcp);
    second.set_own_record(record_with_addresses(1, &[]));
    for node in 500..900 {
        let delay = Duration::from_secs(u64::from(node % 2));
        second.receive(record_issued_after(delay, node, &[&address_of(node)]));
    }
    [first, second]
}

#[test]
fn two_books_converge_and_then_nothing_is_sent() {
    let [mut first, mut second] = two_books_that_share_900_public_nodes_between_them();

    let requests_by_second = second.sync_from(&first);
    let requests_by_first = first.sync_from(&second);
    assert_eq!(requests_by_second, 3, "a comparison, and two pages for 499 records");
    assert!(requests_by_first > 1);
    assert_eq!(second.entries.len(), 899, "all but itself");
    assert_eq!(first.entries.len(), 899 + 1, "it also has a private node, which is not shared");

    let requests_when_equal = [first.sync_from(&second), second.sync_from(&first)];
    assert_eq!(requests_when_equal, [1, 1], "only the comparison");
}

#[test]
fn records_are_shared_in_pages_until_they_expire() {
    let mut book = empty_book();
    book.set_own_record(record_with_addresses(OWN_NODE, &[]));
    for node in 2..600 {
        book.receive(record_of(node));
    }

    let today = book.answer_request_for_all(WALL);
    let after_expiry = book.answer_request_for_all(WALL.after(Duration::from_hours(8 * 24)));

    assert!(matches!(today, NodesResponse::Records { more: true, .. }));
    assert_eq!(after_expiry, NodesResponse::Records { records: Vec::new(), more: false });
}

fn book_with_a_reached_a_failing_and_an_addressless_node() -> AddressBook {
    let mut book = empty_book();
    book.mark_reached(1);
    book.receive(record_of(2));
    book.mark_failed(2);
    book.receive(record_with_addresses(3, &[]));
    book
}

fn temporary_file_with(content: impl AsRef<[u8]>) -> tempfile::NamedTempFile {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), content).unwrap();
    file
}

#[test]
fn a_book_round_trips_through_its_file_without_its_backoff() {
    let saved = book_with_a_reached_a_failing_and_an_addressless_node();
    let [reached, failing] = [1, 2];
    let book_file = temporary_file_with(saved.text());

    let mut loaded = empty_book();
    loaded.load(book_file.path(), &federation()).unwrap();

    assert_eq!(file::count(book_file.path()).unwrap(), 3);
    assert_eq!(loaded.text(), saved.text());
    for node in [reached, failing] {
        assert_eq!(loaded.addresses_to_dial(node), [multiaddr(&address_of(node))]);
    }
}

#[test]
fn a_book_from_another_federation_is_loaded_without_its_records() {
    let saved = book_with_a_reached_a_failing_and_an_addressless_node();
    let book_file = temporary_file_with(saved.text());

    let mut loaded = empty_book();
    loaded.load(book_file.path(), &FederationId::open("other")).unwrap();

    assert!(loaded.entries.values().all(|entry| entry.record.is_none()));
}

#[test]
fn a_missing_book_is_empty() {
    let folder = tempfile::tempdir().unwrap();
    let mut book = empty_book();

    book.load(&folder.path().join("address-book"), &federation()).unwrap();

    assert!(book.entries.is_empty());
}

#[test]
fn a_damaged_book_is_refused_with_the_reason() {
    let valid = book_with_a_reached_a_failing_and_an_addressless_node().text();
    let with_changed_port = valid.replace("4801", "4802");
    let without_last_byte = valid[..valid.len() - 1].to_owned();
    let of_next_version = valid.replace("book 1", "book 2");

    for (text, reason) in [
        (with_changed_port, "damaged"),
        (without_last_byte, "damaged"),
        (String::new(), "truncated"),
        (of_next_version, "format is unknown"),
        ("x".repeat(20 << 20), "larger than"),
    ] {
        let mut book = empty_book();
        let error = book.load(temporary_file_with(text).path(), &federation()).unwrap_err();

        assert!(error.to_string().contains(reason), "{error}");
        assert!(book.entries.is_empty());
    }
}

#[test]
fn a_book_that_is_not_utf_8_is_refused() {
    let book_file = temporary_file_with([0xff, 0xfe]);
    assert!(empty_book().load(book_file.path(), &federation()).is_err());
}

#[test]
fn the_file_format_is_stable() {
    let mut book = empty_book();
    book.reached(peer(1), &multiaddr("/ip4/192.0.2.1/tcp/4801"), WALL);

    assert_eq!(
        book.text(),
        "dela address book 1 d376df4c524ba8e3a56fba072e94c2c42c1d3af93a29905c92bd2d9f08ca906d\n\
         [{\"node\":\"307b3bad651dcbd7741d4dabd2154d874b8ae7d5e1d14001541fcdba121eaec7\",\
         \"record\":\"\",\"places\":[\"/ip4/192.0.2.1/tcp/4801\"],\
         \"reached_at\":\"2026-09-21T14:13:20Z\",\"failed_at\":null,\"failures\":0}]",
        "another form needs another number in the first line, and the old one read beside it"
    );
}

#[test]
fn an_address_that_a_node_has_given_up_is_not_passed_on() {
    let mut book = empty_book();
    book.receive(record_of(1));
    book.mark_reached(1);

    let new_address = address_of(2);
    book.receive(record_issued_after(MINUTE, 1, &[&new_address]));

    let (_, entry) = book.nodes().next().unwrap();
    assert_eq!(entry.current_addresses(), [multiaddr(&new_address)]);
}
