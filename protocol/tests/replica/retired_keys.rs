//! Tests of a node that goes back in time after it has replaced a stolen key, while its peers still
//! follow the thief.

use core::time::Duration;
use std::collections::BTreeMap;

use dela_protocol::id::HeadId;
use dela_protocol::replica::Retirement;
use dela_protocol::store::MemoryStore;
use dela_protocol::wire::Response;

use super::gate::titles;
use super::harness::{BERG, LUFT, SKOG, Town, VATTEN, scribe};
use super::rekeyed::{next, rotated};
use crate::agencies::{dataset, withdrawal};

const MINUTES: Duration = Duration::from_secs(200);

/// The peer that follows the thief, who runs BERG's node.
const DECEIVED: usize = SKOG;

/// The peer that has the last catalogue from before the theft.
const OFFLINE: usize = VATTEN;

struct Theft {
    town: Town,
    /// A copy of LUFT's store that has only dataset A.
    old_copy: MemoryStore,
    retired: BTreeMap<u32, Retirement>,
}

impl Theft {
    /// LUFT publishes A, B and C, and replaces its key while it has no connection. The thief then
    /// adds a dataset and withdraws A. No nodes are connected afterwards.
    fn new() -> Self {
        let mut town = Town::of(4);
        town.connect(LUFT, DECEIVED);
        town.connect(LUFT, OFFLINE);
        town.publish(LUFT, vec![dataset("a", "A")]);
        let old_copy = town.replicas[LUFT].store().clone();
        town.publish(LUFT, vec![dataset("b", "B"), dataset("c", "C")]);
        town.settle();
        town.disconnect(LUFT, DECEIVED);
        town.disconnect(LUFT, OFFLINE);

        let last = town.head(LUFT, LUFT).unwrap();
        let stolen = town.replicas[LUFT].store().clone();
        let statement = rotated().agency.statements().last().unwrap().clone();
        town.replicas[LUFT].change_key(statement, next(), town.now).unwrap();
        let retired = town.replicas[LUFT].retired_keys();
        assert_eq!(retired, BTreeMap::from([(0, Retirement::new(last.position(), last.id()))]));

        town.impersonate(BERG, LUFT, stolen);
        town.connect(BERG, DECEIVED);
        town.publish(BERG, vec![dataset("tjuv", "Tjuv"), withdrawal("a")]);
        town.settle();
        town.disconnect(BERG, DECEIVED);
        assert_eq!(titles(&town, DECEIVED, LUFT), ["B", "C", "Tjuv"]);
        Self { town, old_copy, retired }
    }

    /// Starts LUFT with its new keys and this store, and connects it to these peers.
    fn go_back(&mut self, store: MemoryStore, peers: &[usize]) {
        self.town.rekey(LUFT, rotated(), store);
        self.town.replicas[LUFT].set_retired_keys(self.retired.clone()).unwrap();
        self.town.replicas[LUFT].confirm();
        for peer in peers {
            self.town.connect(LUFT, *peer);
        }
    }

    /// Lets LUFT recover, and checks its catalogue and that of the peer that followed the thief.
    fn assert_recovers(&mut self, expected: &[&str]) {
        self.town.pass(MINUTES);
        assert_eq!(self.town.replicas[LUFT].recovery(), None);
        for index in [LUFT, DECEIVED] {
            assert_eq!(titles(&self.town, index, LUFT), expected, "{index}");
            assert_eq!(self.town.head(index, LUFT).unwrap().key_index(), 1, "{index}");
        }
    }

    /// Returns whether LUFT warns that recovered records may be the thief's, and clears the
    /// warning.
    fn warns(&mut self) -> bool {
        self.town.replicas[LUFT].take_retired_key_warning()
    }
}

#[test]
fn an_old_copy_prefers_the_last_head_of_its_retired_key_to_the_thiefs() {
    let mut theft = Theft::new();
    theft.go_back(theft.old_copy.clone(), &[DECEIVED, OFFLINE]);
    theft.assert_recovers(&["A", "B", "C"]);
    assert!(!theft.warns());
    assert_eq!(theft.town.blamed(LUFT), []);
}

#[test]
fn an_old_copy_takes_only_its_own_records_from_the_thiefs_catalogue() {
    let mut theft = Theft::new();
    theft.go_back(theft.old_copy.clone(), &[DECEIVED]);
    theft.town.pass(Duration::from_secs(30));
    assert!(theft.town.replicas[LUFT].is_recovering(), "another peer may have the last head");
    assert_eq!(titles(&theft.town, LUFT, LUFT), ["A"]);

    theft.assert_recovers(&["A", "B", "C"]);
    assert!(theft.warns(), "the thief could have backdated a record");
    assert!(!theft.warns());
    assert_eq!(theft.town.blamed(LUFT), []);
}

#[test]
fn a_node_without_a_store_takes_its_records_from_the_thiefs_catalogue_and_a_late_peer() {
    let mut theft = Theft::new();
    theft.go_back(MemoryStore::default(), &[DECEIVED]);
    // The thief has withdrawn A, so only the offline peer has it.
    theft.assert_recovers(&["B", "C"]);
    theft.town.connect(LUFT, OFFLINE);
    theft.assert_recovers(&["A", "B", "C"]);
}

#[test]
fn a_backdated_record_is_not_adopted_beside_the_last_head() {
    let mut theft = Theft::new();
    // This position was a head's, so no record has it.
    let backdated = scribe(LUFT).record(2, &dataset("tjuv", "Tjuv"));
    theft.town.lie(DECEIVED, move |mut response| {
        if let Response::Page(page) = &mut response {
            page.records = vec![backdated.bytes().to_vec()];
        }
        Some(response)
    });
    theft.go_back(MemoryStore::default(), &[DECEIVED]);
    theft.town.pass(Duration::from_secs(30));
    theft.town.connect(LUFT, OFFLINE);
    theft.assert_recovers(&["A", "B", "C"]);
}

#[test]
fn a_thiefs_head_at_the_position_of_the_last_one_is_refused() {
    let mut theft = Theft::new();
    let last = theft.retired[&0];
    let thief = scribe(LUFT);
    let records = [thief.record(2, &dataset("tjuv", "Tjuv"))];
    // Of two heads at one position, the one with the greater id wins.
    let mut heads = (1..=u8::MAX)
        .map(|byte| thief.head(last.position.seq, HeadId::from_bytes([byte; 32]), &records));
    let rival = heads.find(|head| head.id() > last.head).unwrap();
    theft.town.lie(DECEIVED, move |mut response| {
        if let Response::Heads(heads) = &mut response {
            for shown in heads {
                shown.head = rival.bytes().to_vec();
            }
        }
        Some(response)
    });
    theft.go_back(theft.old_copy.clone(), &[DECEIVED, OFFLINE]);
    theft.town.pass(Duration::from_secs(10));
    assert_eq!(theft.town.replicas[LUFT].recovery(), None, "it does not wait for the thief's");
    assert_eq!(titles(&theft.town, LUFT, LUFT), ["A", "B", "C"]);
    assert!(!theft.warns());
}

#[test]
fn a_thiefs_record_in_a_page_is_not_republished_after_the_repair() {
    let mut theft = Theft::new();
    // The offline peer first learns of the new key.
    theft.town.connect(LUFT, OFFLINE);
    theft.town.pass(MINUTES);
    theft.town.disconnect(LUFT, OFFLINE);

    // Its pages then carry an extra record, signed with the old key.
    let stolen = scribe(LUFT).record(100, &dataset("tjuv", "Tjuv"));
    theft.town.lie(OFFLINE, move |mut response| {
        if let Response::Page(page) = &mut response {
            page.records.push(stolen.bytes().to_vec());
        }
        Some(response)
    });
    // LUFT no longer knows at which position it retired the old key.
    theft.retired.clear();
    theft.go_back(MemoryStore::default(), &[OFFLINE]);
    theft.town.pass(MINUTES);
    assert_eq!(theft.town.replicas[LUFT].recovery(), None);
    assert_eq!(titles(&theft.town, LUFT, LUFT), ["A", "B", "C"]);
}

#[test]
fn a_node_that_does_not_know_the_position_warns_of_what_came_back() {
    let mut theft = Theft::new();
    theft.retired.clear();
    theft.go_back(theft.old_copy.clone(), &[DECEIVED]);
    theft.assert_recovers(&["B", "C", "Tjuv"]);
    assert!(theft.warns());
}
