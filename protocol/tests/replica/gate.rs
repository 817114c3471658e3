//! Tests of the publishing gate: after a restart, after data loss, after restoring an old backup,
//! and while another node signs with the same key.

use core::time::Duration;

use dela_protocol::limits::{EPOCH_GAP, RECOVERY_PATIENCE, RECOVERY_SETTLE};
use dela_protocol::record::Statement;
use dela_protocol::replica::{GateState, Input, PublishError, Verdict};
use dela_protocol::store::{HighWater, MemoryStore, Store as _};
use dela_protocol::wire::Response;

use super::harness::{A_FEW_MINUTES, BERG, Cluster, LUFT, SKOG, VATTEN, test_agency};
use super::inspect::Inspect as _;
use crate::agencies::{dataset, datasets, position, withdrawal};

/// Returns datasets whose records exceed the 16 KiB of an announcement.
fn forty_datasets_too_large_for_gossip() -> Vec<Statement> {
    datasets(40, &"x".repeat(2000))
}

/// Leaves a store without any sign of how far its agency has published.
fn lose_records_and_high_water_mark(store: &mut MemoryStore) {
    store.set_high_water(HighWater::default()).unwrap();
    store.lose();
}

#[test]
fn a_restarted_node_publishes_once_a_peer_has_confirmed_its_head() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.deliver_all();

    cluster.restart_after_crash(LUFT);
    cluster.require_confirmation(LUFT);
    assert_eq!(cluster[LUFT].recovery().unwrap().state, GateState::Confirming);
    let refused = cluster.try_publish(LUFT, vec![dataset("luft", "Luft igen")]);
    assert!(matches!(refused, Err(PublishError::Unconfirmed)));

    cluster.connect(LUFT, SKOG);
    cluster.deliver_all();
    assert_eq!(cluster[LUFT].recovery(), None);

    let published = cluster.publish(LUFT, vec![dataset("luft", "Luft igen")]);
    cluster.deliver_all();
    assert_eq!(published.epoch, 0, "nothing was lost, so the epoch continues");
    assert!(cluster.has_converged());
}

#[test]
fn an_old_copy_that_skips_confirmation_still_recovers_from_a_late_peer() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    let old_copy = cluster.copy_store_of(LUFT);
    cluster.publish(LUFT, vec![dataset("vind", "Vind")]);
    cluster.deliver_all();

    cluster.restart_with_store(LUFT, old_copy);
    cluster.require_confirmation(LUFT);
    cluster[LUFT].skip_confirmation();
    assert_eq!(cluster[LUFT].recovery(), None);

    cluster.connect(LUFT, SKOG);
    cluster.run_for(Duration::from_secs(2));
    cluster[LUFT].skip_confirmation();
    assert!(cluster[LUFT].is_recovering(), "a recovery cannot be skipped");

    cluster.run_for(RECOVERY_SETTLE);
    assert_eq!(cluster[LUFT].titles_of(LUFT), ["Luft", "Vind"]);
    assert!(cluster.has_converged());
}

#[test]
fn a_failed_request_for_confirmation_is_retried() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.deliver_all();
    cluster.restart_after_crash(LUFT);
    cluster.require_confirmation(LUFT);

    cluster.connect(LUFT, SKOG);
    cluster.drop_messages_in_flight();
    let ids_of_dropped_requests = 1..=4;
    for id in ids_of_dropped_requests {
        cluster.handle(LUFT, Input::Failed { id, malformed: false });
    }
    assert!(cluster[LUFT].recovery().is_some());

    // A peer is retried 10 seconds after a failed request.
    cluster.run_for(Duration::from_secs(20));
    assert_eq!(cluster[LUFT].recovery(), None);
}

/// Restores a copy of LUFT that has the dataset "Luft" but lacks "Vind". VATTEN has only what the
/// copy has. SKOG has both and shows its summaries, but its further responses are lost.
fn restore_luft_while_skog_sends_only_summaries() -> Cluster {
    let mut cluster = Cluster::connected(3);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.deliver_all();
    let old_copy = cluster.copy_store_of(LUFT);
    cluster.take_offline(VATTEN);
    cluster.publish(LUFT, vec![dataset("vind", "Vind")]);
    cluster.deliver_all();

    cluster.restart_with_store(LUFT, old_copy);
    cluster.require_confirmation(LUFT);
    cluster.drop_responses_of(SKOG, |response| {
        !matches!(response, Response::Buckets(_) | Response::Summaries(_))
    });
    cluster.bring_online(LUFT);
    cluster.run_for(2 * RECOVERY_SETTLE);
    cluster
}

#[test]
fn a_restarted_node_waits_for_a_peer_whose_summary_is_newer() {
    // The restored copy has the dataset "Luft". Only SKOG has the later "Vind".
    let mut cluster = restore_luft_while_skog_sends_only_summaries();
    let refused = cluster.try_publish(LUFT, vec![dataset("regn", "Regn")]);
    assert!(matches!(refused, Err(PublishError::Unconfirmed)), "{refused:?}");

    cluster.restore_responses_of(SKOG);
    cluster.reconnect(LUFT, SKOG);
    cluster.run_for(RECOVERY_SETTLE);

    let published = cluster.publish(LUFT, vec![dataset("regn", "Regn")]);
    assert_eq!(published.epoch, 1, "a recovery begins a new epoch");
    assert_eq!(cluster[LUFT].titles_of(LUFT), ["Luft", "Regn", "Vind"]);
}

#[test]
fn a_summary_alone_does_not_stop_a_node_from_publishing_for_long() {
    let mut cluster = restore_luft_while_skog_sends_only_summaries();

    cluster.run_for(RECOVERY_PATIENCE);

    assert_eq!(cluster[LUFT].recovery(), None);
}

#[test]
fn restoring_an_old_backup_does_not_fork() {
    let mut cluster = Cluster::connected(3);
    cluster.publish(LUFT, vec![dataset("a", "A"), dataset("b", "B"), dataset("c", "C")]);
    cluster.deliver_all();
    let backup = cluster.copy_store_of(LUFT);
    cluster.publish(LUFT, vec![dataset("a", "A2"), withdrawal("b")]);
    let newest = cluster.publish(LUFT, vec![dataset("d", "D")]);
    cluster.deliver_all();

    cluster.restart_with_store(LUFT, backup);
    cluster.require_confirmation(LUFT);
    let refused = cluster.try_publish(LUFT, vec![dataset("e", "E")]);
    assert!(matches!(refused, Err(PublishError::Unconfirmed)));

    // The peers have a newer head than the backup, so LUFT recovers.
    cluster.bring_online(LUFT);
    cluster.deliver_all();
    let recovery = cluster[LUFT].recovery().unwrap();
    assert_eq!(recovery.state, GateState::Recovering);
    assert_eq!(recovery.newest, newest);
    cluster.run_for(RECOVERY_SETTLE);
    assert_eq!(cluster[LUFT].titles_of(LUFT), ["A2", "C", "D"]);

    // LUFT continues in a new epoch, beyond every position that it may have used.
    let continued = cluster.publish(LUFT, vec![dataset("e", "E")]);
    cluster.deliver_all();
    assert_eq!(continued.epoch, 1);
    assert!(continued.seq > newest.seq + EPOCH_GAP);
    cluster.assert_converged_on_titles_of(LUFT, &["A2", "C", "D", "E"]);
    for node in [LUFT, SKOG, VATTEN] {
        assert_eq!(cluster.count_forks_reported_by(node), 0, "node {node}");
    }
}

/// Returns two partitions that have LUFT's datasets "A", "B" and "C". One is LUFT and SKOG. The
/// other is VATTEN and the node `BERG`, which is a second node of LUFT's agency.
fn two_partitions_that_both_sign_for_luft_from_a_b_c() -> Cluster {
    let mut cluster = Cluster::disconnected(4);
    cluster.connect(LUFT, SKOG);
    cluster.publish(LUFT, vec![dataset("a", "A"), dataset("b", "B"), dataset("c", "C")]);
    cluster.deliver_all();

    cluster.turn_into_copy_of(BERG, LUFT);
    cluster.connect(BERG, VATTEN);
    cluster.deliver_all();
    cluster
}

/// The node that signs for LUFT's agency in the second partition.
const COPY_OF_LUFT: usize = BERG;

#[test]
fn a_fork_between_two_nodes_with_one_key_is_merged_without_losing_a_change() {
    let mut cluster = two_partitions_that_both_sign_for_luft_from_a_b_c();
    cluster.publish(LUFT, vec![dataset("luft", "Luft"), dataset("a", "A hos Luft")]);
    cluster.publish(LUFT, vec![withdrawal("b")]);
    cluster.publish(COPY_OF_LUFT, vec![dataset("berg", "Berg"), withdrawal("c")]);
    cluster.deliver_all();
    assert_ne!(cluster[SKOG].head_of(LUFT), cluster[VATTEN].head_of(LUFT));

    // The partitions meet.
    cluster.clear_log();
    cluster.connect(SKOG, VATTEN);
    cluster.run_for(Duration::from_secs(120));

    cluster.assert_converged_on_titles_of(LUFT, &["A hos Luft", "Berg", "Luft"]);
    for node in [LUFT, SKOG, VATTEN, COPY_OF_LUFT] {
        assert_eq!(cluster[node].records_of(LUFT), cluster[SKOG].records_of(LUFT), "node {node}");
        assert_eq!(cluster.count_forks_reported_by(node), 1, "node {node}");
    }
}

#[test]
fn a_fork_between_two_nodes_with_one_key_ends_in_a_new_epoch() {
    let mut cluster = two_partitions_that_both_sign_for_luft_from_a_b_c();
    cluster.publish(LUFT, vec![dataset("luft", "Luft"), dataset("a", "A hos Luft")]);
    cluster.publish(LUFT, vec![withdrawal("b")]);
    cluster.publish(COPY_OF_LUFT, vec![dataset("berg", "Berg"), withdrawal("c")]);
    cluster.deliver_all();

    // The partitions meet, and the node whose branch loses republishes its records.
    cluster.connect(SKOG, VATTEN);
    cluster.run_for(Duration::from_secs(120));
    assert_ne!(cluster[SKOG].head_of(LUFT).position().epoch, 0);
    assert!(cluster[VATTEN].catalogue_of(LUFT).fork.is_some(), "the proof is kept");
    assert!(!cluster[VATTEN].catalogue_of(LUFT).is_conflicting());

    cluster.publish(LUFT, vec![dataset("e", "E")]);
    cluster.run_for(Duration::from_secs(60));
    assert!(cluster.has_converged(), "publishing still works");
}

#[test]
fn a_fork_whose_loser_is_gone_ends_when_the_winner_publishes() {
    let mut cluster = Cluster::disconnected(3);
    cluster.connect(LUFT, SKOG);
    let published = cluster.publish(LUFT, vec![dataset("a", "A")]);
    cluster.deliver_all();

    // Another holder of LUFT's key once signed a head for the same position.
    let luft = test_agency(LUFT);
    let rival = luft.sign_head(published, &[luft.sign_dataset(position(1), "x", "X")]);
    let proof = luft.fork_proof(&rival, &cluster[LUFT].head_of(LUFT));
    cluster.connect_stranger_to(SKOG);
    cluster.as_stranger().gossip_to(SKOG, &proof);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster.count_forks_reported_by(LUFT), 1);
    assert_eq!(cluster.count_forks_reported_by(SKOG), 1);

    let after_fork = cluster.publish(LUFT, vec![dataset("a", "A2")]);
    cluster.deliver_all();
    assert_eq!(after_fork.epoch, 1, "a new epoch outranks both sides of the fork");
    assert!(cluster[SKOG].catalogue_of(LUFT).fork.is_some(), "the proof is kept");
    assert!(!cluster[SKOG].catalogue_of(LUFT).is_conflicting());
    assert_eq!(cluster[SKOG].titles_of(LUFT), ["A2"]);
}

#[test]
fn a_fork_proof_that_gossip_did_not_deliver_spreads_by_reconciliation() {
    let mut cluster = Cluster::disconnected(3);
    cluster.connect(LUFT, SKOG);
    let vatten = test_agency(VATTEN);
    for statement in [dataset("a", "A"), dataset("b", "B")] {
        let head = vatten.sign_head(position(2), &[vatten.sign_record(position(1), &statement)]);
        cluster.connect_stranger_to(LUFT);
        cluster.as_stranger().gossip_to(LUFT, &vatten.head_only_announcement(&head));
    }

    // LUFT has seen two heads at one position, but its gossip about them is lost.
    cluster.drop_messages_in_flight();
    cluster.run_for(Duration::from_secs(100));

    let proof = &cluster[LUFT].catalogue_of(VATTEN).fork;
    assert!(proof.is_some());
    assert_eq!(&cluster[SKOG].catalogue_of(VATTEN).fork, proof);
    assert_eq!(cluster.count_forks_reported_by(SKOG), 1);
    assert_eq!(cluster[LUFT].known(), cluster[SKOG].known());
}

#[test]
fn a_fork_proof_is_accepted_only_if_it_is_true_and_new() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let skog = test_agency(SKOG);
    let version = |seq, title| [skog.sign_dataset(position(seq), "a", title)];
    let parent = skog.sign_head(position(2), &version(1, "A"));
    let child = skog.sign_head_after(&parent, position(4), &version(3, "A2"));
    let sibling = skog.sign_head_after(&parent, position(5), &version(3, "A3"));
    let mut gossip_proof =
        |first, second| cluster.as_stranger().gossip_to(LUFT, &skog.fork_proof(first, second));

    // Only two different heads with the same predecessor or position are a fork.
    assert_eq!(gossip_proof(&parent, &child), Verdict::Reject);
    assert_eq!(gossip_proof(&child, &child), Verdict::Reject);
    assert_eq!(gossip_proof(&child, &sibling), Verdict::Accept);

    // The fork is now known, in either order.
    assert_eq!(gossip_proof(&child, &sibling), Verdict::Ignore);
    assert_eq!(gossip_proof(&sibling, &child), Verdict::Ignore);
}

/// Delivers messages until a node has heard of LUFT's newest head, and drops all the others.
fn deliver_only_lufts_head_to(cluster: &mut Cluster, index: usize) {
    while cluster[index].complete_head_of(LUFT).is_some() && cluster[index].behind() == 0 {
        assert!(cluster.deliver_one(), "the head was not announced");
    }
    cluster.drop_messages_in_flight();
}

#[test]
fn recovery_eventually_gives_up_on_records_that_nobody_has() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, vec![dataset("a", "A")]);
    cluster.deliver_all();
    let lost = cluster.publish(LUFT, forty_datasets_too_large_for_gossip());
    deliver_only_lufts_head_to(&mut cluster, SKOG);
    cluster.restart_after(LUFT, lose_records_and_high_water_mark);

    cluster.require_confirmation(LUFT);
    cluster.connect(LUFT, SKOG);
    cluster.run_for(RECOVERY_SETTLE + Duration::from_secs(1));
    assert!(cluster[LUFT].is_recovering(), "another peer may yet have the records");

    cluster.run_for(RECOVERY_PATIENCE + Duration::from_secs(60));
    assert_eq!(cluster[LUFT].recovery(), None);

    let continued = cluster.publish(LUFT, vec![dataset("b", "B")]);
    cluster.run_for(Duration::from_secs(60));
    assert_eq!(continued.epoch, 1);
    assert!(continued.seq > lost.seq, "{continued:?} after {lost:?}");
    assert!(cluster.has_converged());
    assert_eq!(cluster[SKOG].titles_of(LUFT), ["A", "B"]);
}

#[test]
fn own_records_from_a_returning_peer_are_republished() {
    let mut cluster = Cluster::connected(3);
    cluster.publish(LUFT, vec![dataset("a", "A"), dataset("b", "B")]);
    cluster.deliver_all();
    cluster.take_offline(SKOG);
    cluster.publish(LUFT, vec![dataset("c", "C"), dataset("a", "A2"), withdrawal("b")]);
    cluster.deliver_all();

    // LUFT recovers from SKOG alone, which has missed the second publication.
    cluster.restart_after(LUFT, lose_records_and_high_water_mark);
    cluster.require_confirmation(LUFT);
    cluster.connect(LUFT, SKOG);
    cluster.run_for(Duration::from_secs(10));
    cluster.publish(LUFT, vec![dataset("d", "D")]);
    cluster.deliver_all();
    assert_eq!(cluster[SKOG].titles_of(LUFT), ["A", "B", "D"]);

    // VATTEN has the second publication.
    cluster.connect(LUFT, VATTEN);
    cluster.connect(SKOG, VATTEN);
    cluster.run_for(Duration::from_secs(60));
    cluster.assert_converged_on_titles_of(LUFT, &["A2", "C", "D"]);
}

#[test]
fn a_restart_before_the_end_of_a_recovery_does_not_skip_the_new_epoch() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, vec![dataset("a", "A")]);
    cluster.deliver_all();
    let unsent = cluster.publish(LUFT, vec![dataset("b", "B")]);
    cluster.drop_messages_in_flight();

    cluster.restart_with_empty_store(LUFT);
    cluster.require_confirmation(LUFT);
    cluster.connect(LUFT, SKOG);
    cluster.deliver_all();
    assert_eq!(cluster[LUFT].titles_of(LUFT), ["A"]);
    assert!(cluster[LUFT].is_recovering(), "it waits for more responses");

    cluster[LUFT].flush().unwrap();
    cluster.restart_after_crash(LUFT);
    assert!(cluster[LUFT].is_recovering());

    cluster.connect(LUFT, SKOG);
    cluster.run_for(RECOVERY_SETTLE);
    let continued = cluster.publish(LUFT, vec![dataset("c", "C")]);
    assert_eq!(continued.epoch, 1);
    assert!(continued.seq > unsent.seq, "{continued:?} after {unsent:?}");
}

/// Delivers messages until a peer has reported its head to LUFT, and drops all the others.
fn deliver_head_but_no_records_to_luft(cluster: &mut Cluster) {
    while cluster[LUFT].recovery().is_some_and(|recovery| recovery.answers == 0) {
        assert!(cluster.deliver_one());
    }
    cluster.drop_messages_in_flight();
}

#[test]
fn a_machine_that_sleeps_does_not_time_out_its_recovery() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, forty_datasets_too_large_for_gossip());
    cluster.deliver_all();
    cluster.restart_after_losing_records(LUFT);
    cluster.connect(LUFT, SKOG);
    deliver_head_but_no_records_to_luft(&mut cluster);

    // Eight hours are far beyond the 90 seconds that a recovery waits.
    cluster.advance_clock(Duration::from_hours(8));
    cluster.wake(LUFT);
    assert!(cluster[LUFT].is_recovering());

    cluster.reconnect(LUFT, SKOG);
    cluster.run_for(Duration::from_secs(30));
    assert_eq!(cluster[LUFT].recovery(), None);
    assert_eq!(cluster[LUFT].datasets_of(LUFT).len(), 40);
}

#[test]
fn a_node_without_known_peers_needs_no_confirmation() {
    let mut cluster = Cluster::disconnected(1);
    cluster.publish(LUFT, vec![dataset("a", "A")]);
    cluster.restart_after_crash(LUFT);

    let published = cluster.publish(LUFT, vec![dataset("a", "A2")]);

    // Each publication takes one position for its record and one for its head.
    assert_eq!(published, position(4));
    assert_eq!(cluster[LUFT].recovery(), None);
}
