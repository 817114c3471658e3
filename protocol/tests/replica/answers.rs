//! Tests of how many answers a node needs once it knows that it has lost data.

use core::time::Duration;

use dela_protocol::federation::charter::Guests;
use dela_protocol::limits::RECOVERY_PATIENCE;
use dela_protocol::replica::PublishError;
use dela_protocol::store::MemoryStore;

use super::council::FOUNDERS;
use super::harness::{A_FEW_MINUTES, BERG, Cluster, LUFT, SKOG, VATTEN, agency_id, node_id};
use super::inspect::Inspect as _;
use crate::agencies::{DAY, dataset, withdrawal};

const JUST_BEFORE_THE_TIMEOUT: Duration = RECOVERY_PATIENCE.saturating_sub(Duration::from_secs(5));

/// Makes LUFT replace its dataset "Gammal" with "Ny" while SKOG is offline. Returns a copy of LUFT's
/// store from before the update.
fn publish_luft_update_that_skog_misses(cluster: &mut Cluster) -> MemoryStore {
    cluster.publish(SKOG, vec![dataset("skog", "Skog")]);
    cluster.publish(VATTEN, vec![dataset("vatten", "Vatten")]);
    cluster.publish(LUFT, vec![dataset("gammal", "Gammal")]);
    cluster.run_for(A_FEW_MINUTES);
    let old_copy = cluster.copy_store_of(LUFT);

    cluster.take_offline(SKOG);
    cluster.publish(LUFT, vec![dataset("ny", "Ny"), withdrawal("gammal")]);
    cluster.run_for(A_FEW_MINUTES);
    old_copy
}

fn assert_luft_recovers_the_update_once_all_connect(mut cluster: Cluster) {
    cluster.connect_all();
    cluster.run_for(A_FEW_MINUTES);

    assert_eq!(cluster[LUFT].recovery(), None);
    for node in [LUFT, SKOG, VATTEN] {
        assert_eq!(cluster[node].titles_of(LUFT), ["Ny"], "node {node}");
    }
}

#[test]
fn a_recovering_node_with_only_one_answer_signs_nothing() {
    let open_federation = Cluster::connected(3);
    let chartered_federation = Cluster::of_three_members(Guests::Read);
    for mut cluster in [open_federation, chartered_federation] {
        publish_luft_update_that_skog_misses(&mut cluster);
        cluster.restart_after_losing_records(LUFT);
        cluster.clear_log();

        cluster.connect(LUFT, SKOG);
        cluster.run_for(A_FEW_MINUTES);
        // LUFT would normally sign and announce a heartbeat every day.
        cluster.sleep_for(2 * DAY);
        let refused = cluster.try_publish(LUFT, vec![dataset("regn", "Regn")]);

        assert!(matches!(refused, Err(PublishError::Recovering)));
        assert!(cluster.announcements_sent_by(LUFT).is_empty());
        let answers = cluster[LUFT].missing_answers().unwrap();
        assert_eq!(answers.answered, [node_id(SKOG)].into());
        assert!(answers.silent.contains(&agency_id(VATTEN)));
        assert_luft_recovers_the_update_once_all_connect(cluster);
    }
}

#[test]
fn a_peer_that_answers_just_before_the_timeout_gets_time_to_deliver() {
    let mut cluster = Cluster::connected(3);
    publish_luft_update_that_skog_misses(&mut cluster);
    cluster.restart_after_losing_records(LUFT);
    cluster.connect(LUFT, SKOG);
    cluster.deliver_all();
    cluster[LUFT].accept_missing_answers();
    cluster.run_for(JUST_BEFORE_THE_TIMEOUT);

    // VATTEN reports its newer head, but has sent no records when the timeout passes.
    cluster.withhold_pages_of(VATTEN);
    cluster.connect(LUFT, VATTEN);
    cluster.run_for(Duration::from_secs(20));
    assert!(cluster[LUFT].is_recovering());

    cluster.restore_responses_of(VATTEN);
    assert_luft_recovers_the_update_once_all_connect(cluster);
}

#[test]
fn a_peer_that_returns_just_before_the_timeout_gets_time_to_deliver() {
    let mut cluster = Cluster::connected(3);
    publish_luft_update_that_skog_misses(&mut cluster);
    cluster.restart_after_losing_records(LUFT);

    // VATTEN reports its newer head, but leaves without delivering the records.
    cluster.withhold_pages_of(VATTEN);
    cluster.bring_online(LUFT);
    cluster.deliver_all();
    cluster.disconnect(LUFT, VATTEN);
    cluster.run_for(JUST_BEFORE_THE_TIMEOUT);

    cluster.connect(LUFT, VATTEN);
    cluster.run_for(Duration::from_secs(20));
    assert!(cluster[LUFT].is_recovering(), "it waits beyond the timeout");

    cluster.restore_responses_of(VATTEN);
    assert_luft_recovers_the_update_once_all_connect(cluster);
}

#[test]
fn a_paused_node_signs_nothing_until_it_is_resumed() {
    let mut cluster = Cluster::connected(3);
    cluster.publish(LUFT, vec![dataset("gammal", "Gammal")]);
    cluster[LUFT].pause_signing();

    // Neither a peer's answer nor the passing of time ends the pause.
    cluster.reconnect(LUFT, SKOG);
    cluster.sleep_for(2 * DAY);
    cluster.run_for(A_FEW_MINUTES);
    let while_paused = cluster.try_publish(LUFT, vec![dataset("ny", "Ny")]);
    assert!(while_paused.is_err());
    assert!(cluster[LUFT].recovery().is_some());

    drop(cluster[LUFT].resume_signing());
    cluster.run_for(A_FEW_MINUTES);
    cluster.wake(LUFT);
    let after_resuming = cluster.try_publish(LUFT, vec![dataset("ny", "Ny")]);
    assert!(after_resuming.is_ok());
}

#[test]
fn a_guests_answer_does_not_replace_that_of_a_second_member() {
    let mut cluster = Cluster::of_three_members_and_guest_berg(Guests::Read);
    publish_luft_update_that_skog_misses(&mut cluster);
    cluster.restart_after_losing_records(LUFT);
    cluster.restart_with_empty_store(BERG);

    cluster.connect(LUFT, SKOG);
    cluster.connect(LUFT, BERG);
    cluster.run_for(A_FEW_MINUTES);

    let answers = cluster[LUFT].missing_answers().expect("LUFT still waits");
    assert_eq!(answers.answered, [node_id(SKOG), node_id(BERG)].into());
    assert_eq!(answers.silent, [agency_id(VATTEN)].into());
}

#[test]
fn a_restart_does_not_end_the_wait_for_a_second_answer() {
    let mut cluster = Cluster::of_three_members(Guests::Read);
    publish_luft_update_that_skog_misses(&mut cluster);
    cluster.restart_with_empty_store(LUFT);

    for _ in 0..3 {
        cluster.restart(LUFT);
        cluster.require_confirmation(LUFT);
        cluster.connect(LUFT, SKOG);
        cluster.run_for(A_FEW_MINUTES);
        assert!(cluster[LUFT].missing_answers().is_some());
    }

    assert_luft_recovers_the_update_once_all_connect(cluster);
}

#[test]
fn a_node_that_knows_its_store_is_an_old_copy_needs_two_answers() {
    let mut cluster = Cluster::of_three_members(Guests::Read);
    let old_copy = publish_luft_update_that_skog_misses(&mut cluster);
    cluster.restart_with_store(LUFT, old_copy);
    cluster.require_confirmation(LUFT);
    cluster[LUFT].note_old_copy();

    cluster.connect(LUFT, SKOG);
    cluster.run_for(A_FEW_MINUTES);

    assert!(cluster[LUFT].recovery().is_some(), "one answer is not enough");
    assert_luft_recovers_the_update_once_all_connect(cluster);
}

#[test]
fn an_operator_can_accept_missing_answers_only_after_a_peer_has_answered() {
    let mut cluster = Cluster::of_three_members(Guests::Read);
    publish_luft_update_that_skog_misses(&mut cluster);
    cluster.restart_after_losing_records(LUFT);

    cluster[LUFT].accept_missing_answers();
    cluster.connect(LUFT, SKOG);
    cluster.run_for(A_FEW_MINUTES);
    assert!(cluster[LUFT].is_recovering(), "accepting before any answer has no effect");

    cluster[LUFT].accept_missing_answers();
    cluster.run_for(A_FEW_MINUTES);
    cluster.publish(LUFT, vec![dataset("regn", "Regn")]);
    // LUFT continues from SKOG's outdated copy, which has only "Gammal".
    assert_eq!(cluster[LUFT].titles_of(LUFT), ["Gammal", "Regn"]);
}

#[test]
fn members_that_are_all_restored_continue_from_their_backups_once_the_others_have_answered() {
    let mut cluster = Cluster::of_three_members(Guests::Read);
    for member in FOUNDERS {
        cluster.publish(member, vec![dataset("a", "A")]);
    }
    cluster.run_for(A_FEW_MINUTES);
    for member in FOUNDERS {
        cluster.restart_after_losing_records(member);
    }
    cluster[LUFT].recover_from_backup();
    cluster[SKOG].recover_from_backup();

    cluster.connect(LUFT, SKOG);
    cluster.run_for(A_FEW_MINUTES);
    for member in FOUNDERS {
        assert!(cluster[member].recovery().is_some(), "VATTEN has not answered");
    }

    cluster.connect(LUFT, VATTEN);
    cluster.connect(SKOG, VATTEN);
    cluster.run_for(A_FEW_MINUTES);
    for restored in [LUFT, SKOG] {
        let published = cluster.publish(restored, vec![dataset("a", "A")]);
        assert_eq!(published.epoch, 1, "a recovery begins a new epoch");
    }
    assert!(cluster[VATTEN].is_recovering(), "it has no backup to continue from");
}

#[test]
fn in_an_open_federation_a_restored_node_waits_for_the_agencies_that_it_expects() {
    let mut cluster = Cluster::disconnected(3);
    cluster[LUFT].recover_from_backup();
    cluster[LUFT].expect_answers_from([agency_id(SKOG), agency_id(VATTEN)]);

    cluster.connect(LUFT, SKOG);
    cluster.run_for(A_FEW_MINUTES);
    assert!(cluster[LUFT].is_recovering());

    cluster.connect(LUFT, VATTEN);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[LUFT].recovery(), None);
}
