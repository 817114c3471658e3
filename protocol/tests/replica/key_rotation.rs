//! Tests of a member that replaces its key at its running node, and of thieves of the old key.

use core::time::Duration;

use dela_protocol::federation::charter::Guests;
use dela_protocol::head::Head;
use dela_protocol::id::HeadId;
use dela_protocol::record::Position;
use dela_protocol::replica::{ChangeKeyError, PublishError, Verdict};

use super::council::{federation_of_three_founders, next_key};
use super::harness::{A_FEW_MINUTES, Cluster, LUFT, SKOG, VATTEN, test_agency};
use super::inspect::Inspect as _;
use crate::agencies::dataset;

#[test]
fn a_key_is_not_replaced_before_recovery_has_finished() {
    let mut cluster = Cluster::with_one_dataset_of_member_luft(Guests::Read);
    cluster.restart_with_empty_store(LUFT);
    cluster.require_confirmation(LUFT);
    let rotation = cluster.sign_rotation_of(LUFT);

    let alone = cluster.replicas[LUFT].change_key(rotation.clone(), next_key(LUFT), cluster.now);
    assert!(matches!(alone, Err(ChangeKeyError::Unconfirmed)), "{alone:?}");

    // The peers report a head, so the node goes from confirming to recovering.
    cluster.connect_all();
    while !cluster[LUFT].is_recovering() {
        cluster.run_for(Duration::from_millis(10));
    }
    let recovering = cluster.replicas[LUFT].change_key(rotation, next_key(LUFT), cluster.now);
    assert!(matches!(recovering, Err(ChangeKeyError::Recovering)), "{recovering:?}");

    cluster.run_for(A_FEW_MINUTES);
    cluster.rotate_key_of(LUFT);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[LUFT].shown_count_of(LUFT), 1);
    assert_eq!(cluster[SKOG].shown_count_of(LUFT), 1);
    assert!(cluster.has_converged());
}

#[test]
fn a_thief_of_a_key_that_was_replaced_adds_nothing_however_far_it_runs_ahead() {
    let mut cluster = Cluster::with_one_dataset_of_member_luft(Guests::Read);

    // The thief has LUFT's first key, and signs an empty head at that key's last position.
    let thief = test_agency(LUFT);
    let far_ahead = thief.commitment(Position::last_of_key(0), HeadId::NONE, &[]);
    let thiefs_head = Head::sign(&thief.signer, &cluster.federation_id(), &far_ahead);
    let thiefs_gossip = thief.head_only_announcement(&thiefs_head);
    cluster.as_node(VATTEN).gossip_to(SKOG, &thiefs_gossip);

    cluster.rotate_key_of(LUFT);
    cluster.run_for(A_FEW_MINUTES);
    for peer in [SKOG, VATTEN] {
        assert_eq!(cluster[peer].head_of(LUFT).key_index(), 1, "the new key's head wins");
        assert_eq!(cluster[peer].shown_count_of(LUFT), 1, "old records stay valid");
    }
    assert!(cluster.has_converged());

    assert_eq!(cluster.as_node(VATTEN).gossip_to(SKOG, &thiefs_gossip), Verdict::Ignore);
    cluster.publish(LUFT, vec![dataset("nytt", "Nytt")]);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[VATTEN].shown_count_of(LUFT), 2);
}

#[test]
fn the_old_key_adds_nothing_even_where_the_new_one_is_not_known_yet() {
    let mut cluster = Cluster::with_one_dataset_of_member_luft(Guests::Read);
    let last_head = cluster[VATTEN].head_of(LUFT);
    cluster.take_offline(LUFT);
    let rotated = cluster.rotate_key_of(LUFT);

    // A head of the old key arrives together with the statement that replaces that key.
    let thief = test_agency(LUFT);
    let successor = thief.commitment(last_head.position().next(), last_head.id(), &[]);
    let thiefs_head = Head::sign(&thief.signer, &cluster.federation_id(), &successor);
    cluster.as_node(SKOG).gossip_to(VATTEN, &rotated.head_only_announcement(&thiefs_head));
    assert_eq!(cluster[VATTEN].head_of(LUFT), last_head);
    assert_eq!(cluster[VATTEN].behind(), 0, "it does not wait for the thief's head");

    cluster.connect(LUFT, VATTEN);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[VATTEN].head_of(LUFT).key_index(), 1);
    assert_eq!(cluster[VATTEN].shown_count_of(LUFT), 1);
}

#[test]
fn a_node_with_the_old_key_stops_signing_once_it_learns_of_the_new_one() {
    let mut cluster = Cluster::disconnected_in(3, federation_of_three_founders(Guests::Read));
    cluster.connect(LUFT, SKOG);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.deliver_all();
    let old_key_node = VATTEN;
    cluster.turn_into_copy_of(old_key_node, LUFT);

    cluster.rotate_key_of(LUFT);
    cluster.deliver_all();
    cluster.connect(old_key_node, SKOG);
    cluster.run_for(A_FEW_MINUTES);
    let refused = cluster.try_publish(old_key_node, vec![dataset("tjuv", "Tjuv")]);

    assert!(
        matches!(refused, Err(PublishError::KeyReplaced | PublishError::Recovering)),
        "{refused:?}"
    );
    assert_eq!(cluster[SKOG].titles_of(LUFT), ["Luft"]);
}
