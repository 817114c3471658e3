//! Tests of how many answers a node needs once it knows that it has lost data.

use core::time::Duration;

use dela_protocol::federation::charter::Guests;
use dela_protocol::limits::RECOVERY_PATIENCE;
use dela_protocol::replica::{Output, PublishError};
use dela_protocol::store::MemoryStore;
use dela_protocol::wire::Response;

use super::gate::titles;
use super::harness::{BERG, LUFT, SKOG, Town, VATTEN, node, scribe};
use super::membership::{MINUTES, town};
use crate::agencies::{DAY, dataset, withdrawal};

/// Makes LUFT publish one dataset and withdraw another while SKOG is away. It then has an accident, and
/// reaches only SKOG.
fn beside_a_stale_peer(mut town: Town, accident: fn(&mut MemoryStore, MemoryStore)) -> Town {
    town.publish(SKOG, vec![dataset("skog", "Skog")]);
    town.publish(VATTEN, vec![dataset("vatten", "Vatten")]);
    town.publish(LUFT, vec![dataset("gammal", "Gammal")]);
    town.pass(MINUTES);
    let old_copy = town.replicas[LUFT].store().clone();
    for other in (0..town.replicas.len()).filter(|other| *other != SKOG) {
        town.disconnect(SKOG, other);
    }
    town.publish(LUFT, vec![dataset("ny", "Ny"), withdrawal("gammal")]);
    town.pass(MINUTES);

    town.restart(LUFT, |store| accident(store, old_copy));
    town.clear_log();
    town
}

fn lose_store(store: &mut MemoryStore, _: MemoryStore) {
    store.lose();
}

/// Returns whether LUFT has announced anything since the log was cleared.
fn has_signed(town: &Town) -> bool {
    town.log.iter().any(|(from, output)| *from == LUFT && matches!(output, Output::Announce(_)))
}

/// Connects all nodes, and checks that they have the changes that SKOG missed.
fn assert_nothing_is_lost_when_vatten_returns(mut town: Town) {
    town.connect_all();
    town.pass(MINUTES);
    assert_eq!(town.replicas[LUFT].recovery(), None);
    for index in [LUFT, SKOG, VATTEN] {
        assert_eq!(titles(&town, index, LUFT), ["Ny"], "{index}");
    }
}

#[test]
fn one_answer_is_not_enough_even_for_a_heartbeat() {
    // The first federation is open, and the second has a charter.
    for town in [Town::connected(3), town(3, Guests::Read)] {
        let mut town = beside_a_stale_peer(town, lose_store);
        town.connect(LUFT, SKOG);
        town.pass(MINUTES);
        // A heartbeat is due every day.
        town.sleep(2 * DAY);

        let refused = town.try_publish(LUFT, vec![dataset("regn", "Regn")]);
        assert!(matches!(refused, Err(PublishError::Recovering)) && !has_signed(&town));
        let missing = town.replicas[LUFT].missing_answers().unwrap();
        assert_eq!(Vec::from_iter(missing.answered), [node(SKOG)]);
        assert!(missing.silent.contains(&scribe(VATTEN).agency.id()));
        assert_nothing_is_lost_when_vatten_returns(town);
    }
}

#[test]
fn a_peer_that_answers_just_before_the_timeout_gets_time_to_deliver() {
    let mut town = beside_a_stale_peer(Town::connected(3), lose_store);
    town.connect(LUFT, SKOG);
    town.settle();
    town.replicas[LUFT].accept_missing_answers();
    town.pass(RECOVERY_PATIENCE.saturating_sub(Duration::from_secs(5)));

    // VATTEN reports its newer head, but does not deliver the records yet.
    town.lie(VATTEN, |response| match response {
        Response::Page(_) => Some(Response::NotReady),
        other => Some(other),
    });
    town.connect(LUFT, VATTEN);
    town.pass(Duration::from_secs(20));
    assert!(town.replicas[LUFT].is_recovering());

    // VATTEN stops withholding the records.
    town.lie(VATTEN, Some);
    assert_nothing_is_lost_when_vatten_returns(town);
}

#[test]
fn a_peer_that_returns_just_before_the_timeout_gets_time_to_deliver() {
    let mut town = beside_a_stale_peer(Town::connected(3), lose_store);
    // VATTEN reports its newer head, but leaves without delivering the records.
    town.lie(VATTEN, |response| match response {
        Response::Page(_) => Some(Response::NotReady),
        other => Some(other),
    });
    town.connect(LUFT, SKOG);
    town.connect(LUFT, VATTEN);
    town.settle();
    town.disconnect(LUFT, VATTEN);
    town.pass(RECOVERY_PATIENCE.saturating_sub(Duration::from_secs(5)));

    town.connect(LUFT, VATTEN);
    town.pass(Duration::from_secs(20));
    assert!(town.replicas[LUFT].is_recovering());

    // VATTEN stops withholding the records.
    town.lie(VATTEN, Some);
    assert_nothing_is_lost_when_vatten_returns(town);
}

#[test]
fn a_paused_node_signs_nothing_until_it_is_resumed() {
    let mut town = Town::connected(3);
    town.publish(LUFT, vec![dataset("gammal", "Gammal")]);
    town.replicas[LUFT].pause_signing();
    town.clear_log();
    town.disconnect(LUFT, SKOG);
    town.connect(LUFT, SKOG);
    town.sleep(2 * DAY);
    town.pass(MINUTES);
    assert!(town.try_publish(LUFT, vec![dataset("ny", "Ny")]).is_err());
    assert!(town.replicas[LUFT].recovery().is_some());

    // The node asks its peers again, and SKOG has already answered.
    drop(town.replicas[LUFT].resume_signing());
    town.pass(MINUTES);
    town.handle(LUFT, dela_protocol::replica::Input::Wake);
    town.publish(LUFT, vec![dataset("ny", "Ny")]);
}

#[test]
fn a_guest_is_no_second_answer() {
    // BERG, the fourth node, is not one of the three members.
    let mut town = beside_a_stale_peer(town(4, Guests::Read), lose_store);
    town.disconnect(BERG, VATTEN);
    town.restart(BERG, |store| *store = MemoryStore::default());
    town.connect(LUFT, SKOG);
    town.connect(LUFT, BERG);
    town.pass(MINUTES);

    let missing = town.replicas[LUFT].missing_answers().unwrap();
    assert_eq!(missing.answered.len(), 2);
    assert_eq!(Vec::from_iter(missing.silent), [scribe(VATTEN).agency.id()]);
}

#[test]
fn a_restart_does_not_end_the_wait() {
    let lose_all = |store: &mut MemoryStore, _| *store = MemoryStore::default();
    let mut town = beside_a_stale_peer(town(3, Guests::Read), lose_all);
    for _ in 0..3 {
        town.restart(LUFT, |_| {});
        town.replicas[LUFT].confirm();
        town.connect(LUFT, SKOG);
        town.pass(MINUTES);
        assert!(town.replicas[LUFT].missing_answers().is_some());
    }
    assert_nothing_is_lost_when_vatten_returns(town);
}

#[test]
fn a_known_old_copy_needs_two_answers_too() {
    let mut town = beside_a_stale_peer(town(3, Guests::Read), |store, copy| *store = copy);
    town.replicas[LUFT].confirm();
    town.replicas[LUFT].note_old_copy();
    town.connect(LUFT, SKOG);
    town.pass(MINUTES);
    assert!(town.replicas[LUFT].recovery().is_some());
    assert_nothing_is_lost_when_vatten_returns(town);
}

#[test]
fn a_person_can_accept_the_risk_once_a_peer_has_answered() {
    let mut town = beside_a_stale_peer(town(3, Guests::Read), lose_store);
    // No peer has answered yet, so this has no effect.
    town.replicas[LUFT].accept_missing_answers();
    town.connect(LUFT, SKOG);
    town.pass(MINUTES);
    assert!(town.replicas[LUFT].is_recovering());

    town.replicas[LUFT].accept_missing_answers();
    town.pass(MINUTES);
    town.publish(LUFT, vec![dataset("regn", "Regn")]);
    // SKOG missed both the dataset "Ny" and the withdrawal of "Gammal".
    assert_eq!(titles(&town, LUFT, LUFT), ["Gammal", "Regn"]);
}

#[test]
fn members_that_are_all_restored_continue_from_their_backups_once_the_others_have_answered() {
    let mut town = town(3, Guests::Read);
    for index in 0..3 {
        town.publish(index, vec![dataset("a", "A")]);
    }
    town.pass(MINUTES);
    for index in 0..3 {
        town.restart(index, MemoryStore::lose);
    }
    town.replicas[LUFT].recover_from_backup();
    town.replicas[SKOG].recover_from_backup();
    town.connect(LUFT, SKOG);
    town.pass(MINUTES);
    assert!(town.replicas.iter().all(|replica| replica.recovery().is_some()));

    town.connect(LUFT, VATTEN);
    town.connect(SKOG, VATTEN);
    town.pass(MINUTES);
    for index in [LUFT, SKOG] {
        assert_eq!(town.publish(index, vec![dataset("a", "A")]).epoch, 1);
    }
    assert!(town.replicas[VATTEN].is_recovering(), "it has no backup to continue from");
}

#[test]
fn an_open_federation_also_counts_the_agencies_of_known_nodes() {
    let mut town = Town::of(3);
    town.replicas[LUFT].recover_from_backup();
    town.replicas[LUFT].expect_answers_from([SKOG, VATTEN].map(|it| scribe(it).agency.id()));
    town.connect(LUFT, SKOG);
    town.pass(MINUTES);
    assert!(town.replicas[LUFT].is_recovering());

    town.connect(LUFT, VATTEN);
    town.pass(MINUTES);
    assert_eq!(town.replicas[LUFT].recovery(), None);
}
