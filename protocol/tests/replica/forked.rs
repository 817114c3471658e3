//! Tests of a node that has forked its own catalogue unawares, and whose branch outranks the other.

use core::time::Duration;

use dela_protocol::head::Commitment;

use super::harness::{A_FEW_MINUTES, Cluster, LUFT, SKOG, VATTEN, test_agency};
use super::inspect::Inspect as _;
use crate::agencies::{dataset, withdrawal};

/// Empties LUFT's store, and lets it continue from the catalogue that `peer` has.
fn recover_luft_from(cluster: &mut Cluster, peer: usize) {
    cluster.restart_with_empty_store(LUFT);
    cluster.require_confirmation(LUFT);
    cluster.connect(LUFT, peer);
    cluster.run_for(Duration::from_secs(10));
    assert_eq!(cluster[LUFT].recovery(), None);
}

/// Returns a cluster whose nodes all have LUFT's datasets "A" and "B". LUFT has since lost its store,
/// and what it publishes next reaches only VATTEN.
fn cluster_with_a_and_b_where_only_vatten_hears_luft() -> Cluster {
    let mut cluster = Cluster::connected(3);
    cluster.publish(LUFT, vec![dataset("a", "A"), dataset("b", "B")]);
    cluster.deliver_all();
    cluster.disconnect(SKOG, VATTEN);
    recover_luft_from(&mut cluster, VATTEN);
    cluster
}

/// Makes LUFT lose its store again, recover from SKOG and choose epoch 1 a second time. It then
/// publishes five editions of a dataset, which puts its head above the one that VATTEN has.
fn lose_store_and_publish_higher_branch_up_to(cluster: &mut Cluster, last_title: &str) {
    cluster.deliver_all();
    let lost_head = cluster[VATTEN].head_of(LUFT);
    assert_eq!(lost_head.position().epoch, 1);

    recover_luft_from(cluster, SKOG);
    for title in ["D1", "D2", "D3", "D4", last_title] {
        assert_eq!(cluster.publish(LUFT, vec![dataset("d", title)]).epoch, 1);
    }
    cluster.deliver_all();
    assert!(cluster[LUFT].head_of(LUFT).rank() > lost_head.rank());
}

#[test]
fn a_node_that_lost_its_store_twice_takes_back_the_other_branch() {
    let mut cluster = cluster_with_a_and_b_where_only_vatten_hears_luft();
    cluster.publish(LUFT, vec![dataset("c", "C"), withdrawal("b")]);
    lose_store_and_publish_higher_branch_up_to(&mut cluster, "D5");

    cluster.connect(LUFT, VATTEN);
    cluster.run_for(A_FEW_MINUTES);

    cluster.assert_converged_on_titles_of(LUFT, &["A", "C", "D5"]);
    assert!(cluster.count_forks_reported_by(LUFT) > 0);
}

#[test]
fn the_other_branch_is_taken_back_even_if_no_fork_can_be_proved() {
    let mut cluster = cluster_with_a_and_b_where_only_vatten_hears_luft();
    // The second head shares neither a position nor a predecessor with a head of the higher branch.
    cluster.publish(LUFT, vec![dataset("c", "C")]);
    cluster.publish(LUFT, vec![dataset("a", "A2"), dataset("e", "E")]);
    lose_store_and_publish_higher_branch_up_to(&mut cluster, "D5");

    cluster.connect(LUFT, VATTEN);
    cluster.run_for(A_FEW_MINUTES);

    cluster.assert_converged_on_titles_of(LUFT, &["A2", "B", "C", "D5", "E"]);
    assert_eq!(cluster.count_forks_reported_by(LUFT), 0);
}

#[test]
fn the_other_branch_is_taken_back_after_a_restart() {
    let mut cluster = cluster_with_a_and_b_where_only_vatten_hears_luft();
    cluster.publish(LUFT, vec![dataset("c", "C")]);
    lose_store_and_publish_higher_branch_up_to(&mut cluster, "D5");

    // LUFT learns of the other branch only from a proof, and crashes before it can fetch it.
    let luft = test_agency(LUFT);
    let lost_head = cluster[VATTEN].head_of(LUFT);
    let position = lost_head.position().next();
    let sibling = luft.sign_commitment(&Commitment { position, ..lost_head.commitment() });
    cluster.as_stranger().gossip_to(LUFT, &luft.fork_proof(&lost_head, &sibling));
    cluster.deliver_all();
    cluster[LUFT].flush().unwrap();
    cluster.restart_after_crash(LUFT);

    cluster.require_confirmation(LUFT);
    cluster.bring_online(LUFT);
    cluster.run_for(A_FEW_MINUTES);

    cluster.assert_converged_on_titles_of(LUFT, &["A", "B", "C", "D5"]);
}

#[test]
fn a_catalogue_that_the_operator_has_given_up_is_not_taken_back() {
    let mut cluster = Cluster::connected(3);
    cluster.publish(LUFT, vec![dataset("a", "A")]);
    cluster.deliver_all();
    cluster.restart_after_losing_records(LUFT);

    cluster[LUFT].begin_anew().unwrap();
    cluster.publish(LUFT, vec![dataset("b", "B")]);
    cluster.connect(LUFT, VATTEN);
    cluster.run_for(A_FEW_MINUTES);

    cluster.assert_converged_on_titles_of(LUFT, &["B"]);
}
