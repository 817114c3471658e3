//! Tests of the limit on agencies in an open federation, where anyone can create them.

use core::time::Duration;

use dela_protocol::federation::Federation;
use dela_protocol::id::NodeId;
use dela_protocol::limits::AGENCIES_PER_NETWORK_MAX;
use dela_protocol::replica::{Input, Quota, Replica};
use dela_protocol::store::MemoryStore;
use dela_protocol::time::Timestamp;

use super::harness::{Cluster, LUFT, SKOG};
use super::inspect::Inspect as _;
use crate::agencies::{DAY, START, TestAgency, dataset, federation, position};

/// A replica to which peers announce made-up agencies, one at a time.
struct Listener {
    replica: Replica<MemoryStore>,
    now: Timestamp,
    peer_count: u8,
    agency_count: usize,
}

impl Listener {
    fn new() -> Self {
        let federation = Federation::open(federation());
        let replica = Replica::open(MemoryStore::default(), federation, None, 1, START).unwrap();
        Self { replica, now: START, peer_count: 0, agency_count: 0 }
    }

    fn connect_peer_from(&mut self, network: u64) -> NodeId {
        self.connect_peer(Some(network))
    }

    /// Connects a peer that the operator has configured, which belongs to no network.
    fn connect_configured_peer(&mut self) -> NodeId {
        self.connect_peer(None)
    }

    fn connect_peer(&mut self, network: Option<u64>) -> NodeId {
        self.peer_count += 1;
        let peer = NodeId::from_bytes([self.peer_count; 32]);
        self.replica.locate(peer, network);
        self.replica.handle(Input::Connected(peer), self.now).unwrap();
        peer
    }

    /// Makes a peer announce an agency that is new, and returns whether the replica stores it.
    fn accepts_new_agency_from(&mut self, from: NodeId) -> bool {
        let mut key = [200; 32];
        key[..8].copy_from_slice(&self.agency_count.to_be_bytes());
        let agency = TestAgency::with_keys(key, [201; 32]);
        self.agency_count += 1;

        let bytes = agency.head_only_announcement(&agency.sign_head(position(9), &[]));
        // Advance time to stay within the budgets, which are not under test.
        self.now = self.now.after(Duration::from_secs(1));
        self.replica.handle(Input::Announced { from, token: 1, bytes }, self.now).unwrap();
        self.replica.catalogue_with_id(agency.id()).is_some()
    }

    /// Makes a peer announce `count` new agencies, and returns how many the replica stores.
    fn announce_new_agencies(&mut self, from: NodeId, count: usize) -> usize {
        (0..count).filter(|_| self.accepts_new_agency_from(from)).count()
    }
}

#[test]
fn a_network_that_floods_new_agencies_uses_only_its_own_share() {
    let mut listener = Listener::new();
    let flooded_network = 4;
    let other_network = 5;

    let flooder = listener.connect_peer_from(flooded_network);
    listener.announce_new_agencies(flooder, AGENCIES_PER_NETWORK_MAX + 10);
    assert_eq!(listener.replica.catalogues().count(), AGENCIES_PER_NETWORK_MAX);
    assert_eq!(listener.replica.turned_away().times, 10);
    assert_eq!(listener.replica.turned_away().last_at, Some(listener.now));

    // A new node on the same network may introduce one agency.
    let neighbour = listener.connect_peer_from(flooded_network);
    assert!(listener.accepts_new_agency_from(neighbour));
    assert!(!listener.accepts_new_agency_from(neighbour));

    // Other networks and configured peers are unaffected.
    for peer in [listener.connect_peer_from(other_network), listener.connect_configured_peer()] {
        let accepted = listener.announce_new_agencies(peer, 3);
        assert_eq!(accepted, 3);
    }
}

#[test]
fn while_the_disk_is_full_nothing_of_others_is_taken_in_and_what_is_here_goes_on() {
    let mut cluster = Cluster::connected(3);
    cluster.publish(SKOG, vec![dataset("1", "Skog")]);
    cluster.deliver_all();

    cluster[LUFT].set_short_of_room(true);
    cluster.publish(SKOG, vec![dataset("2", "Skog")]);
    cluster.publish(LUFT, vec![dataset("3", "Luft")]);
    cluster.run_for(DAY / 2);

    assert_eq!(cluster[LUFT].datasets_of(SKOG).len(), 1, "the second is not taken in");
    assert_eq!(cluster[SKOG].datasets_of(LUFT).len(), 1, "LUFT still publishes");
    let throttled = cluster[LUFT].throttled_agencies();
    assert_eq!(throttled.len(), 1);
    assert_eq!(throttled[0].quota, Quota::Disk);
    assert_eq!(cluster.strikes_given_by(LUFT), []);

    cluster[LUFT].set_short_of_room(false);
    cluster.run_for(Duration::from_hours(1));
    assert_eq!(cluster[LUFT].datasets_of(SKOG).len(), 2);
    assert!(cluster.has_converged());
}
