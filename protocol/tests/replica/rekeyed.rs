//! Tests of a key change made while the agency's node was offline, when no peer knows of it yet or
//! a thief has made a rival key statement.

use dela_protocol::agency::{Agency, Keys, Signer};
use dela_protocol::catalogue::Catalogue;
use dela_protocol::head::Head;
use dela_protocol::key::{PublicKey, SecretKey};
use dela_protocol::limits::{RECONCILE_INTERVAL_MIN, RECOVERY_SETTLE};
use dela_protocol::replica::PublishError;
use dela_protocol::store::{HighWater, MemoryStore, Store as _};
use dela_protocol::time::Timestamp;
use dela_protocol::wire::{AgencyHead, Request, Response, Summary};

use super::council::{first_key, next_key};
use super::harness::{A_FEW_MINUTES, Cluster, LUFT, SKOG, VATTEN, test_agency};
use super::inspect::Inspect as _;
use super::messages::{is_page_request, last_page, status_with_unknown_root};
use crate::agencies::{TestAgency, dataset, position};

/// Returns LUFT after rotating to its next key.
pub(super) fn luft_with_rotated_key() -> TestAgency {
    let mut agency = test_agency(LUFT).agency;
    let keys = keys(&next_key(LUFT), Vec::new());
    agency.follow(agency.sign_rotation(&keys, &first_key(LUFT), &next_key(LUFT))).unwrap();
    let signer = Signer::new(&agency, next_key(LUFT)).unwrap();
    TestAgency { agency, signer }
}

fn secret(byte: u8) -> SecretKey {
    SecretKey::from_bytes(&[byte; 32])
}

/// Returns the keys of a statement, which commits to `secret(202)` as the next key.
fn keys(key: &SecretKey, recovery_keys: Vec<PublicKey>) -> Keys {
    Keys {
        key: key.public(),
        next_key_commitment: secret(202).public().commitment(),
        recovery_threshold: u8::from(!recovery_keys.is_empty()),
        recovery_keys,
        issued_at: Timestamp::from_millis(1),
    }
}

/// Three versions of one agency that has a recovery key.
pub(super) struct KeyHistory {
    pub(super) original: TestAgency,
    /// The agency after a thief's rotation.
    pub(super) stolen: TestAgency,
    /// The agency after a recovery, which overrules the rotation.
    pub(super) recovered: TestAgency,
}

impl KeyHistory {
    pub(super) fn with_theft_and_recovery() -> Self {
        let [first, next, recovery, recovered] = [201, 202, 203, 204].map(secret);
        let inception = keys(&first, vec![recovery.public()]).sign_inception(&first);
        let original = Agency::open(vec![inception]).unwrap();
        let rotation = original.sign_rotation(&keys(&next, Vec::new()), &first, &next);
        let recovered_keys = keys(&recovered, vec![recovery.public()]);
        let recovery = original.sign_recovery(&recovered_keys, &[recovery]);

        let version = |statement: Option<Vec<u8>>, key| {
            let mut agency = original.clone();
            if let Some(statement) = statement {
                agency.follow(statement).unwrap();
            }
            TestAgency { signer: Signer::new(&agency, key).unwrap(), agency }
        };
        Self {
            original: version(None, first),
            stolen: version(Some(rotation), next),
            recovered: version(Some(recovery), recovered),
        }
    }

    /// Returns a node's catalogue of the agency.
    fn catalogue_at(&self, cluster: &Cluster, index: usize) -> Catalogue {
        cluster[index].catalogue_with_id(self.original.id()).unwrap().clone()
    }
}

/// Returns the store of a new machine, which knows only that something was published.
fn store_with_only_a_high_water_mark() -> MemoryStore {
    let mut store = MemoryStore::default();
    store.set_high_water(HighWater { reserved: position(1), published: position(1) }).unwrap();
    store
}

#[test]
fn a_new_machine_with_a_new_key_recovers_records_signed_with_the_old_one() {
    let mut cluster = Cluster::connected(3);
    cluster.publish(LUFT, vec![dataset("luft", "Luft"), dataset("buller", "Buller")]);
    cluster.deliver_all();
    cluster.take_offline(LUFT);

    let rotated = luft_with_rotated_key();
    cluster.reopen_with_keys(LUFT, rotated.clone(), store_with_only_a_high_water_mark());
    assert!(cluster[LUFT].is_recovering());

    cluster.bring_online(LUFT);
    cluster.run_for(RECOVERY_SETTLE + A_FEW_MINUTES);
    assert_eq!(cluster[LUFT].recovery(), None);
    assert_eq!(cluster[LUFT].titles_of(LUFT), ["Buller", "Luft"]);

    cluster.publish(LUFT, vec![dataset("nytt", "Nytt")]);
    cluster.run_for(A_FEW_MINUTES);
    cluster.assert_converged_on_titles_of(LUFT, &["Buller", "Luft", "Nytt"]);
    for node in [LUFT, SKOG, VATTEN] {
        assert_eq!(cluster[node].catalogue_of(LUFT).agency, rotated.agency, "it knows the new key");
    }
}

/// Returns three nodes, of which LUFT runs the agency of `keys`. A thief has rotated the key and
/// published on that machine, and the peers have followed.
fn cluster_where_a_thief_published_from_lufts_machine(keys: &KeyHistory) -> Cluster {
    let mut cluster = Cluster::disconnected(3);
    cluster.reopen_with_keys(LUFT, keys.original.clone(), MemoryStore::default());
    cluster.connect_all();
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.deliver_all();

    let rotation = keys.stolen.key_statements().pop().unwrap();
    cluster.change_key(LUFT, rotation, secret(202));
    cluster.publish(LUFT, vec![dataset("tjuv", "Tjuv")]);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(keys.catalogue_at(&cluster, SKOG).agency, keys.stolen.agency);
    assert_eq!(keys.catalogue_at(&cluster, SKOG).live_count, 2);
    cluster
}

#[test]
fn a_key_recovery_voids_stolen_heads_without_blaming_honest_peers() {
    let keys = KeyHistory::with_theft_and_recovery();
    let mut cluster = cluster_where_a_thief_published_from_lufts_machine(&keys);

    // The agency regains the machine, with all its data.
    cluster.take_offline(LUFT);
    cluster.reopen_with_keys(LUFT, keys.recovered.clone(), cluster.copy_store_of(LUFT));
    assert_eq!(keys.catalogue_at(&cluster, LUFT).head, None, "the thief's head is void");

    // No peer has a catalogue that is signed with a valid key, so the operator must begin anew.
    cluster.bring_online(LUFT);
    cluster.run_for(A_FEW_MINUTES);
    let refused = cluster.try_publish(LUFT, vec![dataset("nytt", "Nytt")]);
    assert!(matches!(refused, Err(PublishError::Recovering)), "{refused:?}");
    cluster[LUFT].begin_anew().unwrap();
    cluster.publish(LUFT, vec![dataset("luft", "Luft"), dataset("nytt", "Nytt")]);
    cluster.run_for(A_FEW_MINUTES);

    let new_head = keys.catalogue_at(&cluster, LUFT).head.unwrap();
    for node in [LUFT, SKOG, VATTEN] {
        let catalogue = keys.catalogue_at(&cluster, node);
        assert_eq!(catalogue.agency, keys.recovered.agency, "node {node}");
        assert_eq!(catalogue.head.as_ref(), Some(&new_head), "node {node}");
        assert!(catalogue.fulfils(&new_head), "node {node}");
        assert!(catalogue.is_complete(), "node {node}");
    }
    cluster.assert_nobody_gave_a_strike();
}

/// A later key outranks an earlier one at any position. It must not be able to make nodes serve
/// records beyond their head, for which every new node would give them a strike.
#[test]
fn a_later_key_cannot_commit_to_records_beyond_its_head() {
    let keys = KeyHistory::with_theft_and_recovery();
    let KeyHistory { original: first_key, stolen: later_key, .. } = &keys;
    let mut cluster = Cluster::disconnected(2);
    cluster.connect_stranger_to(LUFT);
    let records = [
        first_key.sign_dataset(position(1), "luft", "Luft"),
        first_key.sign_dataset(position(100), "buller", "Buller"),
    ];
    let head = first_key.sign_head(position(120), &records);
    cluster.as_stranger().gossip_to(LUFT, &first_key.announcement(&head, &records));
    assert_eq!(keys.catalogue_at(&cluster, LUFT).head.as_ref(), Some(&head));

    let too_early = later_key.sign_head_after(&head, position(50), &records);
    cluster.as_stranger().gossip_to(LUFT, &later_key.head_only_announcement(&too_early));
    assert_eq!(keys.catalogue_at(&cluster, LUFT).live_count, 1, "the record at 100 is dropped");
    assert_ne!(keys.catalogue_at(&cluster, LUFT).head, Some(too_early));

    // A new node joins, and the later key then commits to exactly the remaining record.
    cluster.connect(LUFT, SKOG);
    cluster.run_for(A_FEW_MINUTES);
    let valid = later_key.sign_head_after(&head, position(60), &records[..1]);
    cluster.as_stranger().gossip_to(LUFT, &later_key.head_only_announcement(&valid));
    cluster.run_for(A_FEW_MINUTES);

    assert_eq!(keys.catalogue_at(&cluster, LUFT).head.as_ref(), Some(&valid));
    assert_eq!(keys.catalogue_at(&cluster, SKOG).head.as_ref(), Some(&valid));
    cluster.assert_nobody_gave_a_strike();
}

/// Makes the stranger present an agency's heads to LUFT through reconciliation, the newest first.
fn present_heads_in_a_round(cluster: &mut Cluster, agency: &TestAgency, heads: &[&Head]) {
    let newest = heads[0];
    let position = newest.position();
    let id: [u8; 8] = newest.id().as_bytes()[..8].try_into().unwrap();
    let summary = Summary(agency.id(), newest.key_index(), position.epoch, position.seq, id.into());

    cluster.as_stranger().send_request_to(LUFT, status_with_unknown_root());
    cluster.run_for(RECONCILE_INTERVAL_MIN);
    cluster.requests_to_stranger.retain(|it| matches!(it.request, Request::Status { .. }));
    cluster.stranger_responds(Response::Summaries(vec![summary]));
    if cluster.pending_requests().last().is_some_and(is_page_request) {
        cluster.stranger_responds(last_page(newest, &[]));
    }

    // Only the first head comes with the key statements.
    let mut statements = agency.key_statements();
    let heads = heads.iter().map(|head| AgencyHead {
        statements: core::mem::take(&mut statements),
        head: head.bytes().to_vec(),
    });
    cluster.stranger_responds(Response::Heads(heads.collect()));
}

#[test]
fn a_response_with_heads_of_an_overruled_key_is_ignored_without_a_strike() {
    let keys = KeyHistory::with_theft_and_recovery();
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let records = [keys.recovered.sign_dataset(position(1), "luft", "Luft")];
    let valid_head = keys.recovered.sign_head(position(2), &records);
    cluster.as_stranger().gossip_to(LUFT, &keys.recovered.announcement(&valid_head, &records));

    let older = keys.stolen.sign_head(position(5), &[]);
    let newer = keys.stolen.sign_head(position(6), &[]);
    present_heads_in_a_round(&mut cluster, &keys.stolen, &[&newer, &older]);

    cluster.assert_nobody_gave_a_strike();
    assert_eq!(keys.catalogue_at(&cluster, LUFT).head, Some(valid_head));
}

#[test]
fn a_newcomer_learns_of_a_fork_that_has_a_later_head() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let skog = test_agency(SKOG);
    let left = skog.sign_head(position(2), &[skog.sign_dataset(position(1), "en", "en")]);
    let right = skog.sign_head(position(2), &[skog.sign_dataset(position(1), "annan", "annan")]);
    let newest = skog.sign_head_after(&right, position(4), &[]);

    present_heads_in_a_round(&mut cluster, &skog, &[&newest, &left, &right]);

    assert!(cluster[LUFT].catalogue_of(SKOG).fork.is_some());
}
