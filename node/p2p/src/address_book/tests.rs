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

fn place(text: &str) -> Multiaddr {
    text.parse().unwrap()
}

/// A node's record, issued `seconds` after [`WALL`].
fn record(number: u16, seconds: u64, addresses: &[&str]) -> NodeRecord {
    let issued_at = WALL.after(Duration::from_secs(seconds));
    let statement = NodeStatement {
        agency: None,
        addresses: addresses.iter().map(|address| (*address).to_owned()).collect(),
        issued_at,
        expires_at: issued_at.after(NODE_RECORD_LIFETIME_MAX),
    };
    NodeRecord::sign(&secret(number), &federation(), &statement).unwrap()
}

/// Returns the address of a node, in a /24 network of its own.
fn at(number: u16) -> String {
    let [high, low] = number.to_be_bytes();
    format!("/ip4/198.{high}.{low}.1/tcp/4801")
}

/// The record of a node in a network of its own.
fn ordinary(number: u16) -> NodeRecord {
    record(number, 0, &[&at(number)])
}

/// Returns the empty address book of peer 0.
fn book() -> AddressBook {
    AddressBook::new(peer(0), TransportKind::Tcp)
}

fn now() -> Now {
    Now { wall: WALL, instant: Instant::now() }
}

/// Adds a record sent by peer number `sender` from the address `from`.
fn learn(book: &mut AddressBook, record: NodeRecord, sender: u16, from: &str) -> LearnOutcome {
    book.learn(record, (peer(sender), &place(from)), |_| false, now())
}

// A sender's address on the public internet.
const FAR: &str = "/ip4/192.0.2.9/tcp/1";

#[test]
fn a_record_is_accepted_if_it_is_new_valid_and_in_scope() {
    let mut book = book();
    assert_eq!(learn(&mut book, ordinary(1), 9, FAR), LearnOutcome::News);
    assert_eq!(learn(&mut book, ordinary(1), 9, FAR), LearnOutcome::Nothing, "told before");
    let moved = record(1, 60, &["/ip4/192.0.2.44/tcp/1"]);
    assert_eq!(learn(&mut book, moved, 9, FAR), LearnOutcome::News);
    assert_eq!(learn(&mut book, ordinary(1), 9, FAR), LearnOutcome::Nothing, "older");
    let again = record(1, 90, &["/ip4/192.0.2.44/tcp/1"]);
    assert_eq!(learn(&mut book, again, 9, FAR), LearnOutcome::Renewed);

    // A private address is accepted only from a sender on a private network.
    let private = record(2, 0, &["/ip4/10.0.0.1/tcp/1"]);
    assert_eq!(
        learn(&mut book, private.clone(), 9, FAR),
        LearnOutcome::Nothing,
        "not theirs to know"
    );
    assert_eq!(learn(&mut book, private, 9, "/ip4/10.0.0.7/tcp/1"), LearnOutcome::News);

    let week = 7 * 24 * 60 * 60;
    let late = Now { wall: WALL.after(Duration::from_secs(week)), ..now() };
    let learnt = book.learn(ordinary(3), (peer(9), &place(FAR)), |_| false, late);
    assert_eq!(learnt, LearnOutcome::Nothing, "ended");
    let future = record(3, week, &[]);
    assert_eq!(learn(&mut book, future, 9, FAR), LearnOutcome::Nothing, "of next week");

    // Peer 0 is the book's own node.
    let own = record(0, 5, &[]);
    assert_eq!(learn(&mut book, own.clone(), 9, FAR), LearnOutcome::Ours(own.issued_at()));
    book.set_own_record(own.clone());
    assert_eq!(learn(&mut book, own, 9, FAR), LearnOutcome::Nothing);
    assert_eq!(book.entries.len(), 2);
}

#[test]
fn addresses_that_cannot_be_dialled_are_kept_for_others_and_not_dialled() {
    let mut book = book();
    let odd = record(1, 0, &["/ip4/192.0.2.1/udp/1/quic-v1", "/pigeon/post", "/ip4/0.0.0.0/tcp/1"]);
    assert_eq!(learn(&mut book, odd.clone(), 9, FAR), LearnOutcome::News);
    let chosen = book.choose(|_| false, &BTreeSet::new(), &mut Rng::seeded(1), Instant::now());
    assert_eq!(chosen, None);
    let result = book.answer(&everything(), &place(FAR), WALL);
    assert_eq!(result, NodesResponse::Records { records: vec![odd.bytes().to_vec()], more: false });
}

/// Returns a request for the records in all buckets.
fn everything() -> NodesRequest {
    NodesRequest::Newer { buckets: (0..=255).collect(), known: Vec::new() }
}

#[test]
fn a_flood_from_one_network_takes_half_the_book_and_gives_way_to_others() {
    let mut book = book();
    let half = u16::try_from(NODES_PER_SOURCE_MAX).unwrap();
    book.reached(peer(1), &place(&at(1)), WALL);
    // Many peers in one network count as one source, since keys cost nothing.
    for number in 2..half + 100 {
        let from = format!("/ip4/192.0.{}.1/tcp/1", number % 250);
        learn(&mut book, ordinary(number), number, &from);
    }
    assert_eq!(book.entries.len(), NODES_PER_SOURCE_MAX + 1);

    // The other half is filled by another network, so that there is no room.
    for number in 10_000..10_000 + half {
        learn(&mut book, ordinary(number), 9, "/ip4/203.0.113.1/tcp/1");
    }
    assert_eq!(book.entries.len(), NODES_MAX);

    // A third source still gets entries, and the reached node stays.
    for number in 20_000..20_100 {
        assert_eq!(
            learn(&mut book, ordinary(number), 8, "/ip4/198.51.100.1/tcp/1"),
            LearnOutcome::News
        );
    }
    assert_eq!(book.entries.len(), NODES_MAX);
    assert!(book.entries.contains_key(&peer(1)), "reached");
    assert_eq!((20_000..20_100).filter(|n| book.entries.contains_key(&peer(*n))).count(), 100);

    // A node that this node reaches also gets an entry.
    book.reached(peer(30_000), &place(&at(30_000)), WALL);
    assert!(book.entries.contains_key(&peer(30_000)));
}

#[test]
fn failing_nodes_are_evicted_first_and_seeds_never() {
    let mut book = book();
    let mut rng = Rng::seeded(1);
    for number in 1..=u16::try_from(NODES_MAX).unwrap() {
        // Peers on the private network count as separate sources.
        let learnt = learn(&mut book, ordinary(number), number, "/ip4/10.0.0.7/tcp/1");
        assert_eq!(learnt, LearnOutcome::News);
    }

    // Nodes 17 and 18 both fail, but 17 is a seed.
    for failing in [17, 18] {
        for _ in 0..FAILURES_MAX {
            book.failed(&peer(failing), &mut rng, now());
        }
    }
    let seed = |it: &PeerId| *it == peer(17);
    let sender = (peer(60_000), &place("/ip4/10.0.0.7/tcp/1"));
    assert_eq!(book.learn(ordinary(50_000), sender, seed, now()), LearnOutcome::News);
    assert!(book.entries.contains_key(&peer(17)) && !book.entries.contains_key(&peer(18)));

    // No evictable node is failing and no source has more than one entry, so there is no room.
    let sender = (peer(60_000), &place("/ip4/10.0.0.7/tcp/1"));
    assert_eq!(book.learn(ordinary(50_001), sender, seed, now()), LearnOutcome::Nothing);
}

#[test]
fn a_reached_address_is_not_replaced_by_unverified_ones() {
    let mut book = book();
    let good = place("/ip4/192.0.2.1/tcp/4001");
    book.reached(peer(1), &good, WALL);
    for port in 1..50 {
        book.saw(peer(1), place(&format!("/ip4/192.0.2.1/tcp/{port}")), WALL);
    }
    learn(&mut book, record(1, 9, &["/ip4/192.0.2.77/tcp/1"]), 9, FAR);
    let addresses = book.entries[&peer(1)].addresses();
    assert_eq!(addresses, [good, place("/ip4/192.0.2.77/tcp/1")]);
    for port in 1..50 {
        book.reached(peer(1), &place(&format!("/ip4/192.0.2.1/tcp/{port}")), WALL);
    }
    assert_eq!(book.entries[&peer(1)].places.len(), PLACES_MAX);
}

/// Counts the dials until a node is forgotten, for at most two days.
fn tries(book: &mut AddressBook) -> (u32, Duration) {
    let mut rng = Rng::seeded(1);
    let start = now();
    let mut tries = 0;
    let mut after = Duration::ZERO;
    while !book.entries.is_empty() && after < Duration::from_secs(2 * 24 * 60 * 60) {
        let then = Now { wall: start.wall.after(after), instant: start.instant + after };
        if book.choose(|_| false, &BTreeSet::new(), &mut rng, then.instant).is_some() {
            tries += 1;
            book.failed(&peer(1), &mut rng, then);
        }
        after += Duration::from_secs(1);
    }
    (tries, after)
}

#[test]
fn a_node_that_never_answers_is_tried_less_and_less() {
    let mut book = book();
    book.saw(peer(1), place("/ip4/10.0.0.1/tcp/1"), WALL);
    let (count, after) = tries(&mut book);
    assert_eq!(count, FAILURES_MAX, "without a record it is forgotten");
    assert!(after > Duration::from_secs(10 * 60), "{after:?}");

    learn(&mut book, ordinary(1), 9, FAR);
    let (result, _) = tries(&mut book);
    assert!((40..80).contains(&result), "{result} tries in two days");

    let mut met = AddressBook::new(peer(0), TransportKind::Tcp);
    met.reached(peer(1), &place(&at(1)), WALL);
    assert!(tries(&mut met).0 > 200, "who answered before is tried more often");
}

#[test]
fn an_address_change_on_either_side_ends_the_backoff() {
    let mut book = book();
    let mut rng = Rng::seeded(1);
    learn(&mut book, ordinary(1), 9, FAR);
    book.foreign(&peer(2), Instant::now());
    let due = |book: &AddressBook| {
        book.choose(|_| false, &BTreeSet::new(), &mut Rng::seeded(1), Instant::now()).is_some()
    };

    // A change of this node's own address resets every backoff.
    book.failed(&peer(1), &mut rng, now());
    assert!(!due(&book));
    book.reset_backoff();
    assert!(due(&book));

    book.failed(&peer(1), &mut rng, now());
    learn(&mut book, record(1, 60, &[&at(1)]), 9, FAR);
    assert!(!due(&book), "signed again and no other place");
    learn(&mut book, record(1, 90, &["/ip4/192.0.2.1/tcp/1"]), 9, FAR);
    assert!(due(&book));

    // A node of another federation stays excluded.
    book.foreign(&peer(1), Instant::now());
    book.reset_backoff();
    assert!(!due(&book), "none of ours wherever we are");
}

#[test]
fn a_node_that_hangs_up_at_once_is_not_dialled_at_once_again() {
    let mut book = book();
    let mut rng = Rng::seeded(1);
    let due = |book: &AddressBook, now: Now| {
        let mut rng = Rng::seeded(1);
        book.choose(|_| false, &BTreeSet::new(), &mut rng, now.instant).is_some()
    };
    let start = now();
    book.reached(peer(1), &place(&at(1)), WALL);
    book.ended(&peer(1), Duration::from_secs(1), &mut rng, start);
    assert!(!due(&book, start));

    let later = Now { instant: start.instant + 2 * RETRY_AFTER_MAX, ..start };
    book.reached(peer(1), &place(&at(1)), WALL);
    book.ended(&peer(1), LASTING, &mut rng, later);
    assert!(due(&book, later));
}

#[test]
fn dials_are_spread_over_networks_and_half_go_to_reached_nodes() {
    let mut book = book();
    let mut rng = Rng::seeded(3);
    book.reached(peer(1), &place(&at(1)), WALL);
    // A flood of fake nodes in one network.
    for number in 2..1_000 {
        learn(&mut book, record(number, 0, &["/ip4/203.0.113.5/tcp/1"]), 9, FAR);
    }
    let mut met = 0;
    for _ in 0..1_000 {
        let choice = book.choose(|_| false, &BTreeSet::new(), &mut rng, Instant::now());
        met += usize::from(choice.unwrap().0 == peer(1));
    }
    assert!((400..600).contains(&met), "{met} of 1000");

    // Once one of them is connected, other networks are preferred.
    let near = book.groups([peer(2)].iter());
    for _ in 0..100 {
        let choice = book.choose(|_| false, &near, &mut rng, Instant::now());
        assert_eq!(choice.unwrap().0, peer(1));
    }

    // If no other network is available, the same one is used.
    let choice = book.choose(|it| *it == peer(1), &near, &mut rng, Instant::now());
    assert!(choice.is_some());
}

/// Copies all available records from one book to another, and returns the number of requests.
/// `see` is the address at which each book sees the other.
fn fetch(to: &mut AddressBook, from: &AddressBook, see: &str) -> usize {
    let see = place(see);
    let NodesResponse::Buckets(theirs) = from.answer(&to.compare(&see, WALL), &see, WALL) else {
        return 1;
    };
    let buckets = to.differing(&theirs, &see, WALL);
    for requests in 2.. {
        let request = to.request_newer(buckets.clone());
        let NodesResponse::Records { records, more } = from.answer(&request, &see, WALL) else {
            panic!("another answer");
        };
        for bytes in records {
            let record = NodeRecord::decode(bytes).unwrap();
            to.learn(record, (peer(9), &see), |_| false, now());
        }
        if !more {
            return requests;
        }
    }
    unreachable!()
}

#[test]
fn two_books_converge_and_then_nothing_is_sent() {
    let mut one = book();
    let mut other = AddressBook::new(peer(1), TransportKind::Tcp);
    for number in 2..600 {
        learn(&mut one, ordinary(number), 9, FAR);
    }
    // Nodes 500 to 599 are in both books, and the odd ones have a newer record in this one.
    for number in 500..900 {
        let record = record(number, u64::from(number % 2), &[&at(number)]);
        learn(&mut other, record, 9, FAR);
    }
    learn(&mut one, record(901, 0, &["/ip4/10.0.0.1/tcp/1"]), 9, "/ip4/10.0.0.2/tcp/1");
    one.set_own_record(record(0, 0, &[]));
    other.set_own_record(record(1, 0, &[]));

    assert_eq!(fetch(&mut other, &one, FAR), 3, "499 records are two pages");
    assert!(fetch(&mut one, &other, FAR) > 1);
    assert_eq!(fetch(&mut one, &other, FAR), 1, "the same");
    assert_eq!(fetch(&mut other, &one, FAR), 1, "the same");
    let result = one.answer(&everything(), &place(FAR), WALL);
    assert!(matches!(result, NodesResponse::Records { more: true, .. }));
    // Each book has the 899 other nodes below 900, and the first also has the private node 901.
    assert_eq!(one.entries.len(), 899 + 1);
    assert_eq!(other.entries.len(), 899, "all but the private one");

    // After a week all records have expired, and none is shared.
    let late = WALL.after(Duration::from_secs(8 * 24 * 60 * 60));
    let result = one.answer(&everything(), &place(FAR), late);
    assert_eq!(result, NodesResponse::Records { records: Vec::new(), more: false });
}

/// Returns a book with a reached node (1), a failing one (2) and one without an address (3).
fn saved() -> AddressBook {
    let mut book = book();
    let mut rng = Rng::seeded(1);
    book.reached(peer(1), &place(&at(1)), WALL);
    learn(&mut book, ordinary(2), 9, FAR);
    book.failed(&peer(2), &mut rng, now());
    learn(&mut book, record(3, 0, &[]), 9, FAR);
    book
}

#[test]
fn a_book_round_trips_through_its_file_without_its_backoff() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("address-book");
    let saved = saved();
    dela_os::atomic_file::replace(&path, saved.text().as_bytes()).unwrap();
    assert_eq!(file::count(&path).unwrap(), 3);
    let mut loaded = book();
    loaded.load(&path, &federation()).unwrap();
    assert_eq!(loaded.text(), saved.text());
    for number in [1, 2] {
        let taken = |it: &PeerId| *it != peer(number);
        let near = BTreeSet::new();
        let chosen = loaded.choose(taken, &near, &mut Rng::seeded(1), Instant::now());
        assert_eq!(chosen.unwrap().1, [place(&at(number))]);
    }

    // In another federation the records are dropped, and only the addresses are loaded.
    let mut elsewhere = book();
    elsewhere.load(&path, &FederationId::open("other")).unwrap();
    assert!(elsewhere.entries.values().all(|entry| entry.record.is_none()));
}

#[test]
fn a_book_that_is_missing_is_empty_and_a_damaged_one_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("address-book");
    let load = || {
        let mut loaded = book();
        let result = loaded.load(&path, &federation()).map_err(|error| error.to_string());
        (result, loaded.entries.len())
    };
    assert_eq!(load(), (Ok(()), 0));

    let text = saved().text();
    let damage: [(String, &str); 5] = [
        (text.replace("4801", "4802"), "damaged"),
        (text[..text.len() - 1].to_owned(), "damaged"),
        (String::new(), "truncated"),
        (text.replace("book 1", "book 2"), "format is unknown"),
        ("x".repeat(20 << 20), "larger than"),
    ];
    for (text, reason) in damage {
        std::fs::write(&path, &text).unwrap();
        let (result, count) = load();
        let error = result.unwrap_err();
        assert!(error.contains(reason), "{error}");
        assert_eq!(count, 0);
    }
    std::fs::write(&path, [0xff, 0xfe]).unwrap();
    assert!(load().0.is_err());
}

#[test]
fn the_file_format_is_stable() {
    let mut book = book();
    book.reached(peer(1), &place("/ip4/192.0.2.1/tcp/4801"), WALL);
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
    let mut book = book();
    learn(&mut book, ordinary(1), 9, FAR);
    book.reached(peer(1), &place(&at(1)), WALL);
    learn(&mut book, record(1, 60, &[&at(2)]), 9, FAR);
    assert_eq!(book.nodes().next().unwrap().1.current_addresses(), [place(&at(2))]);
}
