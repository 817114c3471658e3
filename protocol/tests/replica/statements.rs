//! Tests of key statements that reach nodes differently: in another form, partially, late, or from
//! a chain that was superseded.

use dela_protocol::catalogue::Catalogue;
use dela_protocol::federation::charter::Guests;
use dela_protocol::federation::decision::Disposition;
use dela_protocol::fork::Fork;
use dela_protocol::head::Head;
use dela_protocol::replica::Verdict;
use dela_protocol::wire::Announcement;

use super::harness::{A_FEW_MINUTES, BERG, Cluster, LUFT, SKOG, VATTEN};
use super::inspect::Inspect as _;
use super::rekeyed::KeyHistory;
use crate::agencies::{TestAgency, corrupt_signature, dataset, federation, position};

/// Signs a successor of the head that VATTEN has of LUFT, over the same records.
fn sign_next_head_of_luft(cluster: &Cluster, luft: &TestAgency) -> Head {
    let previous = cluster[VATTEN].head_of(LUFT);
    let records = cluster[VATTEN].records_of(LUFT);
    let commitment = luft.commitment(previous.position().next(), previous.id(), &records);
    Head::sign(&luft.signer, &cluster.federation_id(), &commitment)
}

/// A node that knows the agency could accept its statements without verifying them. A new node to
/// which it forwarded them could not, and would give it a strike.
#[test]
fn records_that_a_newcomer_would_refuse_are_not_forwarded() {
    let mut cluster = Cluster::with_one_dataset_of_member_luft(Guests::Read);
    let rotated = cluster.rotate_key_of(LUFT);
    cluster.run_for(A_FEW_MINUTES);
    let head = sign_next_head_of_luft(&cluster, &rotated);

    let [inception, rotation] = rotated.key_statements().try_into().unwrap();
    let with_bad_signature = vec![inception.clone(), corrupt_signature(&rotation)];
    assert!(rotated.agency.has_stated(&with_bad_signature), "only the signature differs");

    // VATTEN already knows the new key, but judges the statements as a newcomer would.
    for (statements, verdict) in [
        (with_bad_signature, Verdict::Reject),
        (vec![inception.clone()], Verdict::Reject),
        (vec![inception, rotation], Verdict::Accept),
    ] {
        let announcement =
            Announcement { statements, head: head.bytes().to_vec(), records: vec![] };
        assert_eq!(cluster.as_node(SKOG).gossip_to(VATTEN, &announcement.encode()), verdict);
    }
}

#[test]
fn a_node_that_missed_a_key_rotation_gets_the_pinned_catalogue() {
    let mut cluster = Cluster::with_one_dataset_of_member_berg();
    cluster.take_offline(VATTEN);
    cluster.rotate_key_of(BERG);
    cluster.publish(BERG, vec![dataset("mer", "Mer")]);
    cluster.run_for(A_FEW_MINUTES);
    cluster.council_revokes(BERG, Disposition::Keep);
    cluster.take_offline(BERG);
    assert_eq!(cluster[VATTEN].shown_count_of(BERG), 1);

    cluster.connect(VATTEN, LUFT);
    cluster.run_for(A_FEW_MINUTES);

    assert_eq!(cluster[VATTEN].shown_count_of(BERG), 2);
    assert_eq!(cluster[VATTEN].head_of(BERG), cluster[LUFT].head_of(BERG));
}

#[test]
fn a_newcomer_that_blocks_a_pinned_member_gets_the_same_root_as_its_peer() {
    let mut cluster = Cluster::with_one_dataset_of_member_berg();
    cluster.rotate_key_of(BERG);
    cluster.run_for(A_FEW_MINUTES);
    cluster.council_revokes(BERG, Disposition::Keep);
    cluster.take_offline(BERG);

    cluster.restart_after_losing_records(VATTEN);
    cluster.set_block_list(VATTEN, &[BERG]);
    cluster.connect(VATTEN, LUFT);
    cluster.run_for(A_FEW_MINUTES);

    assert_eq!(cluster[VATTEN].shown_count_of(BERG), 0);
    assert_eq!(cluster[VATTEN].root(), cluster[LUFT].root());
}

/// Otherwise an agency that forks and then recovers its key would make every node set its store
/// aside at the next start.
#[test]
fn a_saved_catalogue_opens_without_the_heads_of_an_overruled_key() {
    let KeyHistory { stolen, recovered, .. } = KeyHistory::with_theft_and_recovery();
    let records = stolen.sign_datasets_at(1..=2);
    let thiefs_head = stolen.sign_head(position(7), &records[..1]);
    let thiefs_rival_head = stolen.sign_head(position(7), &records);
    let saved = Catalogue {
        agency: recovered.agency.clone(),
        fork: Some(Fork::between(&thiefs_head, &thiefs_rival_head).unwrap()),
        head: Some(thiefs_head),
        ..Catalogue::new(stolen.agency)
    };

    let opened = Catalogue::decode(&saved.encode(), &federation()).unwrap();

    assert_eq!(opened.agency, recovered.agency);
    assert_eq!(opened.head, None);
    assert_eq!(opened.fork, None);
}
