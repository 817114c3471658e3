//! Tests of the limit on agencies in an open federation, where anyone can create them.

use dela_protocol::federation::Federation;
use dela_protocol::head::Head;
use dela_protocol::id::{HeadId, NodeId};
use dela_protocol::limits::AGENCIES_PER_NETWORK_MAX;
use dela_protocol::record::Record;
use dela_protocol::replica::{Input, Quota, Replica};
use dela_protocol::store::MemoryStore;
use dela_protocol::time::Timestamp;

use super::harness::{LUFT, SKOG, Town, node, stranger};
use crate::agencies::{DAY, START, Scribe, dataset, federation};

/// The network of the strangers.
const NETWORK: u64 = 4;

/// A replica to which strangers announce agencies, one at a time.
struct Listener {
    replica: Replica<MemoryStore>,
    now: Timestamp,
}

impl Listener {
    fn new() -> Self {
        let federation = Federation::open(federation());
        let replica = Replica::open(MemoryStore::default(), federation, None, 1, START).unwrap();
        Self { replica, now: START }
    }

    /// Connects a peer from a network, or a configured peer if `network` is `None`.
    fn connect(&mut self, peer: NodeId, network: Option<u64>) {
        self.replica.locate(peer, network);
        self.replica.handle(Input::Connected(peer), self.now).unwrap();
    }

    /// Makes peer `from` announce a catalogue of agency `of` with these records.
    fn hears(&mut self, from: NodeId, of: &Scribe, records: &[Record]) -> Head {
        let head = of.head(9, HeadId::NONE, records);
        let bytes = of.announcement(&head, records);
        // Advance time to stay within the budgets, which are not under test.
        self.now = self.now.after(core::time::Duration::from_secs(1));
        self.replica.handle(Input::Announced { from, token: 1, bytes }, self.now).unwrap();
        head
    }

    fn knows(&self, agency: &Scribe) -> bool {
        self.replica.catalogues().any(|held| held.id() == agency.agency.id())
    }
}

/// Returns one of an unlimited number of made-up agencies.
fn made_up(number: usize) -> Scribe {
    let mut key = [200; 32];
    key[..8].copy_from_slice(&number.to_be_bytes());
    Scribe::with_keys(key, [201; 32])
}

#[test]
fn a_network_that_floods_new_agencies_uses_only_its_own_share() {
    let mut listener = Listener::new();
    listener.connect(stranger(), Some(NETWORK));
    for number in 0..AGENCIES_PER_NETWORK_MAX + 10 {
        listener.hears(stranger(), &made_up(number), &[]);
    }
    assert_eq!(listener.replica.catalogues().count(), AGENCIES_PER_NETWORK_MAX);
    assert_eq!(listener.replica.turned_away().times, 10);
    assert_eq!(listener.replica.turned_away().last_at, Some(listener.now));

    // A new node on the same network may introduce one agency.
    listener.connect(node(1), Some(NETWORK));
    listener.hears(node(1), &made_up(90_000), &[]);
    listener.hears(node(1), &made_up(90_001), &[]);
    assert!(listener.knows(&made_up(90_000)));
    assert!(!listener.knows(&made_up(90_001)));

    // Other networks and configured peers are unaffected.
    for (peer, network) in [(node(2), Some(NETWORK + 1)), (node(3), None)] {
        listener.connect(peer, network);
        for number in 0..3 {
            let agency = made_up(usize::from(peer.as_bytes()[0]) * 100_000 + number);
            listener.hears(peer, &agency, &[]);
            assert!(listener.knows(&agency));
        }
    }
}

#[test]
fn while_the_disk_is_full_nothing_of_others_is_taken_in_and_what_is_here_goes_on() {
    let mut town = Town::connected(3);
    town.publish(SKOG, vec![dataset("1", "Skog")]);
    town.settle();
    town.replicas[LUFT].set_short_of_room(true);
    town.publish(SKOG, vec![dataset("2", "Skog")]);
    town.publish(LUFT, vec![dataset("3", "Luft")]);
    town.pass(DAY / 2);
    assert_eq!(town.live(LUFT, SKOG).len(), 1);
    assert_eq!(town.live(SKOG, LUFT).len(), 1, "our own agency publishes");
    let waits = town.replicas[LUFT].throttled_agencies();
    assert_eq!(waits.iter().map(|waits| waits.quota).collect::<Vec<_>>(), [Quota::Disk]);
    assert_eq!(town.blamed(LUFT), []);

    town.replicas[LUFT].set_short_of_room(false);
    town.pass(DAY / 24);
    assert_eq!(town.live(LUFT, SKOG).len(), 2);
    assert!(town.agrees());
}
