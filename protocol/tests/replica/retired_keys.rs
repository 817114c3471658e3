//! Tests of a node that goes back in time after it has replaced a stolen key, while its peers still
//! follow the thief.

use core::time::Duration;
use std::collections::BTreeMap;

use dela_protocol::head::Head;
use dela_protocol::id::HeadId;
use dela_protocol::replica::Retirement;
use dela_protocol::store::MemoryStore;
use dela_protocol::wire::Response;

use super::council::next_key;
use super::harness::{A_FEW_MINUTES, BERG, Cluster, LUFT, SKOG, VATTEN, test_agency};
use super::inspect::Inspect as _;
use super::rekeyed::luft_with_rotated_key;
use crate::agencies::{dataset, position, withdrawal};

/// The node that signs with LUFT's stolen key.
const THIEF: usize = BERG;

/// The peer that follows the thief.
const DECEIVED_PEER: usize = SKOG;

/// The peer that has the last catalogue from before the theft.
const UNAFFECTED_PEER: usize = VATTEN;

/// What LUFT published before the theft.
const LUFTS_TITLES: [&str; 3] = ["A", "B", "C"];

struct Theft {
    cluster: Cluster,
    backup_with_only_a: MemoryStore,
    /// The last head that LUFT signed with the stolen key.
    last_honest_head: Head,
    retired_keys: BTreeMap<u32, Retirement>,
}

impl Theft {
    /// LUFT publishes A, B and C, and replaces its key while it has no connection. The thief then
    /// adds "Tjuv" and withdraws A. No nodes are connected afterwards.
    fn where_thief_replaces_a_with_tjuv() -> Self {
        let mut cluster = Cluster::disconnected(4);
        cluster.connect(LUFT, DECEIVED_PEER);
        cluster.connect(LUFT, UNAFFECTED_PEER);
        cluster.publish(LUFT, vec![dataset("a", "A")]);
        let backup_with_only_a = cluster.copy_store_of(LUFT);
        cluster.publish(LUFT, vec![dataset("b", "B"), dataset("c", "C")]);
        cluster.deliver_all();
        cluster.take_offline(LUFT);
        cluster.turn_into_copy_of(THIEF, LUFT);

        let last_honest_head = cluster[LUFT].head_of(LUFT);
        let rotation = luft_with_rotated_key().key_statements().pop().unwrap();
        cluster.change_key(LUFT, rotation, next_key(LUFT));
        let retired_keys = cluster[LUFT].retired_keys();
        let retirement = Retirement::new(last_honest_head.position(), last_honest_head.id());
        assert_eq!(retired_keys, BTreeMap::from([(0, retirement)]));

        cluster.connect(THIEF, DECEIVED_PEER);
        cluster.publish(THIEF, vec![dataset("tjuv", "Tjuv"), withdrawal("a")]);
        cluster.deliver_all();
        cluster.disconnect(THIEF, DECEIVED_PEER);
        assert_eq!(cluster[DECEIVED_PEER].titles_of(LUFT), ["B", "C", "Tjuv"]);
        Self { cluster, backup_with_only_a, last_honest_head, retired_keys }
    }

    /// Makes LUFT start without knowing at which position it retired the stolen key.
    fn forget_where_the_key_was_retired(&mut self) {
        self.retired_keys.clear();
    }

    fn start_luft_from_backup_with_only_a(&mut self) {
        self.start_luft(self.backup_with_only_a.clone());
    }

    fn start_luft_with_empty_store(&mut self) {
        self.start_luft(MemoryStore::default());
    }

    /// Starts LUFT with its new key and this store.
    fn start_luft(&mut self, store: MemoryStore) {
        self.cluster.reopen_with_keys(LUFT, luft_with_rotated_key(), store);
        self.cluster[LUFT].set_retired_keys(self.retired_keys.clone()).unwrap();
        self.cluster.require_confirmation(LUFT);
    }

    /// Lets LUFT recover, and checks its catalogue and that of the peer that followed the thief.
    #[track_caller]
    fn assert_luft_recovers_titles(&mut self, expected: &[&str]) {
        self.cluster.run_for(A_FEW_MINUTES);
        assert_eq!(self.cluster[LUFT].recovery(), None);
        for node in [LUFT, DECEIVED_PEER] {
            assert_eq!(self.cluster[node].titles_of(LUFT), expected, "node {node}");
            assert_eq!(self.cluster[node].head_of(LUFT).key_index(), 1, "node {node}");
        }
    }
}

#[test]
fn an_old_copy_prefers_the_last_head_of_its_retired_key_to_the_thiefs() {
    let mut theft = Theft::where_thief_replaces_a_with_tjuv();
    theft.start_luft_from_backup_with_only_a();

    theft.cluster.connect(LUFT, DECEIVED_PEER);
    theft.cluster.connect(LUFT, UNAFFECTED_PEER);

    theft.assert_luft_recovers_titles(&LUFTS_TITLES);
    assert!(!theft.cluster[LUFT].take_retired_key_warning());
    assert_eq!(theft.cluster.strikes_given_by(LUFT), []);
}

#[test]
fn an_old_copy_takes_only_its_own_records_from_the_thiefs_catalogue() {
    let mut theft = Theft::where_thief_replaces_a_with_tjuv();
    theft.start_luft_from_backup_with_only_a();

    theft.cluster.connect(LUFT, DECEIVED_PEER);
    theft.cluster.run_for(Duration::from_secs(30));
    assert!(theft.cluster[LUFT].is_recovering(), "another peer may have the last honest head");
    assert_eq!(theft.cluster[LUFT].titles_of(LUFT), ["A"]);

    theft.assert_luft_recovers_titles(&LUFTS_TITLES);
    assert!(theft.cluster[LUFT].take_retired_key_warning(), "a record may have been backdated");
    assert!(!theft.cluster[LUFT].take_retired_key_warning(), "it warns once");
    assert_eq!(theft.cluster.strikes_given_by(LUFT), []);
}

#[test]
fn a_node_without_a_store_takes_its_records_from_the_thiefs_catalogue_and_a_late_peer() {
    let mut theft = Theft::where_thief_replaces_a_with_tjuv();
    theft.start_luft_with_empty_store();

    theft.cluster.connect(LUFT, DECEIVED_PEER);
    theft.assert_luft_recovers_titles(&["B", "C"]);

    theft.cluster.connect(LUFT, UNAFFECTED_PEER);
    theft.assert_luft_recovers_titles(&["A", "B", "C"]);
}

#[test]
fn a_backdated_record_is_not_adopted_if_a_peer_has_the_last_honest_head() {
    let mut theft = Theft::where_thief_replaces_a_with_tjuv();
    // Position 2 lies before the key's retirement, and is free because a head had it.
    let backdated = test_agency(LUFT).sign_dataset(position(2), "tjuv", "Tjuv");
    theft.cluster.alter_responses_of(DECEIVED_PEER, move |mut response| {
        if let Response::Page(page) = &mut response {
            page.records = vec![backdated.bytes().to_vec()];
        }
        Some(response)
    });

    theft.start_luft_with_empty_store();
    theft.cluster.connect(LUFT, DECEIVED_PEER);
    theft.cluster.run_for(Duration::from_secs(30));
    theft.cluster.connect(LUFT, UNAFFECTED_PEER);

    theft.assert_luft_recovers_titles(&LUFTS_TITLES);
}

/// Returns a head of the thief at the position of `honest`, with a greater id, which normally wins.
fn forge_head_that_outranks(honest: &Head) -> Head {
    let thief = test_agency(LUFT);
    let records = [thief.sign_dataset(position(2), "tjuv", "Tjuv")];
    let mut candidates = (1..=u8::MAX).map(|byte| {
        let previous = HeadId::from_bytes([byte; 32]);
        thief.sign_commitment(&thief.commitment(honest.position(), previous, &records))
    });
    candidates.find(|head| head.id() > honest.id()).unwrap()
}

#[test]
fn a_thiefs_head_at_the_position_of_the_last_honest_one_is_refused() {
    let mut theft = Theft::where_thief_replaces_a_with_tjuv();
    let rival = forge_head_that_outranks(&theft.last_honest_head);
    theft.cluster.alter_responses_of(DECEIVED_PEER, move |mut response| {
        if let Response::Heads(heads) = &mut response {
            for shown in heads {
                shown.head = rival.bytes().to_vec();
            }
        }
        Some(response)
    });

    theft.start_luft_from_backup_with_only_a();
    theft.cluster.connect(LUFT, DECEIVED_PEER);
    theft.cluster.connect(LUFT, UNAFFECTED_PEER);
    theft.cluster.run_for(Duration::from_secs(10));

    assert_eq!(theft.cluster[LUFT].recovery(), None, "it does not wait for the thief's head");
    assert_eq!(theft.cluster[LUFT].titles_of(LUFT), LUFTS_TITLES);
    assert!(!theft.cluster[LUFT].take_retired_key_warning());
}

#[test]
fn a_thiefs_record_that_is_added_to_a_page_is_not_republished() {
    let mut theft = Theft::where_thief_replaces_a_with_tjuv();
    // The peer first learns of the new key.
    theft.cluster.connect(LUFT, UNAFFECTED_PEER);
    theft.cluster.run_for(A_FEW_MINUTES);
    theft.cluster.disconnect(LUFT, UNAFFECTED_PEER);

    let signed_with_old_key = test_agency(LUFT).sign_dataset(position(100), "tjuv", "Tjuv");
    theft.cluster.alter_responses_of(UNAFFECTED_PEER, move |mut response| {
        if let Response::Page(page) = &mut response {
            page.records.push(signed_with_old_key.bytes().to_vec());
        }
        Some(response)
    });

    theft.forget_where_the_key_was_retired();
    theft.start_luft_with_empty_store();
    theft.cluster.connect(LUFT, UNAFFECTED_PEER);
    theft.cluster.run_for(A_FEW_MINUTES);

    assert_eq!(theft.cluster[LUFT].recovery(), None);
    assert_eq!(theft.cluster[LUFT].titles_of(LUFT), LUFTS_TITLES);
}

#[test]
fn a_node_that_does_not_know_the_position_warns_of_what_came_back() {
    let mut theft = Theft::where_thief_replaces_a_with_tjuv();
    theft.forget_where_the_key_was_retired();
    theft.start_luft_from_backup_with_only_a();

    theft.cluster.connect(LUFT, DECEIVED_PEER);

    theft.assert_luft_recovers_titles(&["B", "C", "Tjuv"]);
    assert!(theft.cluster[LUFT].take_retired_key_warning());
}
