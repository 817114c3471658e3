//! Tests of the publishing gate: after a restart, after data loss, after restoring an old backup,
//! and while another node signs with the same key.

use core::time::Duration;

use dela_protocol::id::HeadId;
use dela_protocol::limits::{EPOCH_GAP, RECOVERY_PATIENCE, RECOVERY_SETTLE};
use dela_protocol::replica::{Event, GateState, PublishError, Verdict};
use dela_protocol::store::{MemoryStore, Store as _};
use dela_protocol::wire::{ForkProof, Response};

use super::harness::{BERG, LUFT, SKOG, Town, VATTEN, scribe};
use crate::agencies::{at, dataset, withdrawal};

/// Returns the sorted titles of an agency's datasets at a replica.
pub(super) fn titles(town: &Town, index: usize, agency: usize) -> Vec<String> {
    let title = |record: &dela_protocol::record::Record| {
        let description = record.description().unwrap().unwrap();
        dela_protocol::dcat::Resource::of(&description).title[0].text.clone()
    };
    let mut titles: Vec<String> = town.live(index, agency).iter().map(title).collect();
    titles.sort();
    titles
}

#[test]
fn a_restarted_node_publishes_once_a_peer_has_confirmed_its_head() {
    let mut town = Town::connected(2);
    town.publish(LUFT, vec![dataset("luft", "Luft")]);
    town.settle();

    // `confirm` closes the gate: nothing is signed until a peer has reported the newest head.
    town.restart(LUFT, MemoryStore::crash);
    town.replicas[LUFT].confirm();
    let state = town.replicas[LUFT].recovery().map(|recovery| recovery.state);
    assert_eq!(state, Some(GateState::Confirming));
    let refused = town.try_publish(LUFT, vec![dataset("luft", "Luft igen")]);
    assert!(matches!(refused, Err(PublishError::Unconfirmed)));

    town.connect(LUFT, SKOG);
    town.settle();
    assert_eq!(town.replicas[LUFT].recovery(), None);
    assert_eq!(town.publish(LUFT, vec![dataset("luft", "Luft igen")]).epoch, 0);
    town.settle();
    assert!(town.agrees());
}

#[test]
fn an_old_copy_that_skips_confirmation_still_recovers_from_a_late_peer() {
    let mut town = Town::connected(2);
    town.publish(LUFT, vec![dataset("luft", "Luft")]);
    let old_copy = town.replicas[LUFT].store().clone();
    town.publish(LUFT, vec![dataset("vind", "Vind")]);
    town.settle();

    town.restart(LUFT, |store| *store = old_copy);
    town.replicas[LUFT].confirm();
    town.replicas[LUFT].skip_confirmation();
    assert_eq!(town.replicas[LUFT].recovery(), None);

    town.connect(LUFT, SKOG);
    town.pass(Duration::from_secs(2));
    town.replicas[LUFT].skip_confirmation();
    assert!(town.replicas[LUFT].is_recovering(), "a recovery cannot be skipped");
    town.pass(RECOVERY_SETTLE);
    assert_eq!(titles(&town, LUFT, LUFT), ["Luft", "Vind"]);
    assert!(town.agrees());
}

#[test]
fn a_peer_that_falls_silent_is_asked_again() {
    let mut town = Town::connected(2);
    town.publish(LUFT, vec![dataset("luft", "Luft")]);
    town.settle();
    town.restart(LUFT, MemoryStore::crash);
    town.replicas[LUFT].confirm();
    town.connect(LUFT, SKOG);
    town.lose_messages();
    // Request ids are counted from 1, so this fails the lost requests.
    for id in 1..=4 {
        town.handle(LUFT, dela_protocol::replica::Input::Failed { id, malformed: false });
    }
    assert!(town.replicas[LUFT].recovery().is_some());
    // A peer is retried 10 seconds after a failed request.
    town.pass(Duration::from_secs(20));
    assert_eq!(town.replicas[LUFT].recovery(), None);
}

/// Restores an old copy of a node. One peer has only what the copy has. The other shows its summaries,
/// but its further responses are lost.
fn restored_beside_a_slow_peer() -> Town {
    let mut town = Town::connected(3);
    town.publish(LUFT, vec![dataset("luft", "Luft")]);
    town.settle();
    let old_copy = town.replicas[LUFT].store().clone();
    town.disconnect(VATTEN, LUFT);
    town.disconnect(VATTEN, SKOG);
    town.publish(LUFT, vec![dataset("vind", "Vind")]);
    town.settle();

    town.restart(LUFT, |store| *store = old_copy);
    town.replicas[LUFT].confirm();
    town.lie(SKOG, |it| matches!(it, Response::Buckets(_) | Response::Summaries(_)).then_some(it));
    town.connect(LUFT, SKOG);
    town.connect(LUFT, VATTEN);
    town.pass(2 * RECOVERY_SETTLE);
    town
}

#[test]
fn a_restarted_node_waits_for_a_peer_whose_summary_is_newer() {
    let mut town = restored_beside_a_slow_peer();
    let refused = town.try_publish(LUFT, vec![dataset("regn", "Regn")]);
    assert!(matches!(refused, Err(PublishError::Unconfirmed)), "{refused:?}");

    // SKOG's responses arrive again.
    town.lie(SKOG, Some);
    town.disconnect(LUFT, SKOG);
    town.connect(LUFT, SKOG);
    town.pass(RECOVERY_SETTLE);
    assert_eq!(town.publish(LUFT, vec![dataset("regn", "Regn")]).epoch, 1);
    assert_eq!(titles(&town, LUFT, LUFT), ["Luft", "Regn", "Vind"]);
}

#[test]
fn a_summary_alone_does_not_stop_a_node_from_publishing_for_long() {
    let mut town = restored_beside_a_slow_peer();
    town.pass(RECOVERY_PATIENCE);
    assert_eq!(town.replicas[LUFT].recovery(), None);
}

#[test]
fn restoring_an_old_backup_does_not_fork() {
    let mut town = Town::connected(3);
    town.publish(LUFT, vec![dataset("a", "A"), dataset("b", "B"), dataset("c", "C")]);
    town.settle();
    let backup = town.replicas[LUFT].store().clone();
    town.publish(LUFT, vec![dataset("a", "A2"), withdrawal("b")]);
    let newest = town.publish(LUFT, vec![dataset("d", "D")]);
    town.settle();

    town.restart(LUFT, |store| *store = backup);
    town.replicas[LUFT].confirm();
    let refused = town.try_publish(LUFT, vec![dataset("e", "E")]);
    assert!(matches!(refused, Err(PublishError::Unconfirmed)));

    // The peers have a newer head than the backup, so LUFT recovers.
    town.connect(LUFT, SKOG);
    town.connect(LUFT, VATTEN);
    town.settle();
    let recovery = town.replicas[LUFT].recovery().unwrap();
    assert_eq!((recovery.state, recovery.newest), (GateState::Recovering, newest));
    town.pass(RECOVERY_SETTLE);
    assert_eq!(titles(&town, LUFT, LUFT), ["A2", "C", "D"]);

    // LUFT continues in a new epoch, beyond every position that it may have used.
    let again = town.publish(LUFT, vec![dataset("e", "E")]);
    assert!(again.epoch == 1 && again.seq > newest.seq + EPOCH_GAP);
    town.settle();
    assert!(town.agrees());
    assert_eq!(titles(&town, VATTEN, LUFT), ["A2", "C", "D", "E"]);
    let forked = |event: &&Event| matches!(event, Event::Forked { .. });
    assert!((0..3).all(|index| town.events(index).find(forked).is_none()));
}

/// Two disconnected nodes sign with one key. Once they are connected, all nodes choose the same
/// head, the fork is proved and reported, both nodes' records survive, and one more publication
/// resolves it.
#[test]
fn a_forced_fork_ends_in_one_state_and_nothing_published_is_lost() {
    let mut town = Town::of(4);
    town.connect(LUFT, SKOG);
    town.publish(LUFT, vec![dataset("a", "A"), dataset("b", "B"), dataset("c", "C")]);
    town.settle();

    // BERG's node becomes a second node of LUFT's agency, and only VATTEN hears it.
    let copy = town.replicas[LUFT].store().clone();
    town.impersonate(BERG, LUFT, copy);
    town.connect(BERG, VATTEN);
    town.settle();
    town.publish(LUFT, vec![dataset("luft", "Luft"), dataset("a", "A hos Luft")]);
    town.publish(LUFT, vec![withdrawal("b")]);
    town.publish(BERG, vec![dataset("berg", "Berg"), withdrawal("c")]);
    town.settle();
    assert_ne!(town.head(SKOG, LUFT), town.head(VATTEN, LUFT));

    town.clear_log();
    town.connect(SKOG, VATTEN);
    town.pass(Duration::from_secs(120));
    assert!(town.agrees());
    // The changes of both branches survive. Records that both kept appear once, and those that
    // either withdrew are gone.
    assert_eq!(titles(&town, VATTEN, LUFT), ["A hos Luft", "Berg", "Luft"]);
    for index in 0..4 {
        assert_eq!(town.held(index, LUFT), town.held(SKOG, LUFT), "{index}");
        assert_eq!(town.blamed(index), [], "{index}");
        let told = town.events(index).filter(|event| matches!(event, Event::Forked { .. }));
        assert_eq!(told.count(), 1, "{index} is told once");
    }

    // The losing node republished its own records in a new epoch.
    let head = town.head(SKOG, LUFT).unwrap();
    assert_ne!(head.position().epoch, 0);
    let catalogue = |town: &Town, index: usize| {
        let mut all = town.replicas[index].catalogues();
        all.find(|one| one.id() == scribe(LUFT).agency.id()).unwrap().clone()
    };
    assert!(catalogue(&town, VATTEN).fork.is_some(), "the proof is kept");
    assert!(!catalogue(&town, VATTEN).is_conflicting(), "and it is over");

    // Publishing still works after the fork.
    town.publish(LUFT, vec![dataset("e", "E")]);
    town.pass(Duration::from_secs(60));
    assert!(town.agrees());
}

#[test]
fn a_fork_whose_loser_is_gone_is_shown_until_the_winner_publishes() {
    let mut town = Town::of(3);
    town.connect(LUFT, SKOG);
    town.publish(LUFT, vec![dataset("a", "A")]);
    town.settle();

    let skog = scribe(LUFT);
    // Someone else signed a head for the same position, long ago.
    let record = skog.record(1, &dataset("x", "X"));
    let other = skog.head(2, HeadId::NONE, &[record]);
    let ours = town.head(LUFT, LUFT).unwrap();
    assert_eq!(ours.position(), other.position());
    let proof = ForkProof {
        statements: skog.agency.statements().to_vec(),
        heads: [other.bytes().to_vec(), ours.bytes().to_vec()],
    };

    town.stranger_connects(SKOG);
    town.announced(SKOG, proof.encode());
    town.pass(Duration::from_secs(200));

    let told = |town: &Town, index| {
        town.events(index).filter(|event| matches!(event, Event::Forked { .. })).count()
    };
    assert_eq!((told(&town, LUFT), told(&town, SKOG)), (1, 1));

    // A head in a new epoch outranks both sides of the fork.
    let position = town.publish(LUFT, vec![dataset("a", "A2")]);
    assert_eq!(position.epoch, 1);
    town.settle();
    let agency = scribe(LUFT).agency.id();
    let held = town.replicas[SKOG].catalogues().find(|one| one.id() == agency).unwrap();
    assert!(held.fork.is_some() && !held.is_conflicting());
    assert_eq!(titles(&town, SKOG, LUFT), ["A2"]);
}

/// A node that missed the gossiped proof learns of it through reconciliation.
#[test]
fn a_missed_fork_proof_spreads_by_reconciliation() {
    let mut town = Town::of(3);
    town.connect(LUFT, SKOG);
    let vatten = scribe(VATTEN);
    let one = vatten.head(2, HeadId::NONE, &[vatten.record(1, &dataset("a", "A"))]);
    let other = vatten.head(2, HeadId::NONE, &[vatten.record(1, &dataset("b", "B"))]);
    for head in [&one, &other] {
        town.stranger_connects(LUFT);
        town.announced(LUFT, vatten.announcement(head, &[]));
    }
    // SKOG never gets the proof by gossip.
    town.lose_messages();
    town.pass(Duration::from_secs(100));
    let told = |event: &&Event| matches!(event, Event::Forked { .. });
    assert_eq!(town.events(SKOG).filter(told).count(), 1);
    let agency = vatten.agency.id();
    let fork = |index: usize| {
        let mut all = town.replicas[index].catalogues();
        all.find(|one| one.id() == agency).unwrap().fork.clone()
    };
    assert!(fork(LUFT).is_some());
    assert_eq!(fork(LUFT), fork(SKOG));
    assert_eq!(town.replicas[LUFT].known(), town.replicas[SKOG].known());
}

#[test]
fn a_false_fork_proof_is_rejected_and_a_known_one_is_ignored() {
    let mut town = Town::of(1);
    town.stranger_connects(LUFT);
    let skog = scribe(SKOG);
    let first = skog.head(2, HeadId::NONE, &[skog.record(1, &dataset("a", "A"))]);
    let later = skog.head(4, first.id(), &[skog.record(3, &dataset("a", "A2"))]);
    let sibling = skog.head(5, first.id(), &[skog.record(3, &dataset("a", "A3"))]);
    let proof = |one: &dela_protocol::head::Head, other: &dela_protocol::head::Head| {
        let heads = [one.bytes().to_vec(), other.bytes().to_vec()];
        ForkProof { statements: skog.agency.statements().to_vec(), heads }.encode()
    };

    // Only two different heads with the same predecessor or position are a fork.
    assert_eq!(town.announced(LUFT, proof(&first, &later)), Verdict::Reject);
    assert_eq!(town.announced(LUFT, proof(&later, &later)), Verdict::Reject);
    assert_eq!(town.announced(LUFT, proof(&later, &sibling)), Verdict::Accept);
    assert_eq!(town.announced(LUFT, proof(&later, &sibling)), Verdict::Ignore);
    assert_eq!(town.announced(LUFT, proof(&sibling, &later)), Verdict::Ignore);
}

#[test]
fn recovery_eventually_gives_up_on_lost_records() {
    let mut town = Town::connected(2);
    town.publish(LUFT, vec![dataset("a", "A")]);
    town.settle();
    // The next head is announced, and its records are lost with the disk.
    // The records are too large for an announcement, which has at most 16 KiB.
    let large: Vec<_> = (0..40).map(|n| dataset(&n.to_string(), &"x".repeat(2000))).collect();
    let lost = town.publish(LUFT, large);
    while town.head(SKOG, LUFT).is_some() && town.replicas[SKOG].behind() == 0 {
        assert!(town.deliver(), "the head was not announced");
    }
    town.lose_messages();

    // Without its high-water mark, LUFT learns of the lost head only from SKOG.
    town.restart(LUFT, |store| {
        store.set_high_water(dela_protocol::store::HighWater::default()).unwrap();
        store.lose();
    });
    town.replicas[LUFT].confirm();
    town.connect(LUFT, SKOG);
    town.pass(RECOVERY_SETTLE + Duration::from_secs(1));
    assert!(town.replicas[LUFT].is_recovering(), "someone may yet have it");
    town.pass(RECOVERY_PATIENCE + Duration::from_secs(60));
    assert_eq!(town.replicas[LUFT].recovery(), None);
    let again = town.publish(LUFT, vec![dataset("b", "B")]);
    assert!(again.epoch == 1 && again.seq > lost.seq, "{again:?} after {lost:?}");
    town.pass(Duration::from_secs(60));
    assert!(town.agrees());
    assert_eq!(titles(&town, SKOG, LUFT), ["A", "B"]);
}

/// The disk is lost along with the high-water mark, and the only reachable peer has missed the last
/// publication. A peer that has it returns later.
#[test]
fn own_records_from_a_returning_peer_are_republished() {
    let mut town = Town::connected(3);
    town.publish(LUFT, vec![dataset("a", "A"), dataset("b", "B")]);
    town.settle();
    town.disconnect(LUFT, SKOG);
    town.disconnect(SKOG, VATTEN);
    town.publish(LUFT, vec![dataset("c", "C"), dataset("a", "A2"), withdrawal("b")]);
    town.settle();

    town.restart(LUFT, |store| {
        store.set_high_water(dela_protocol::store::HighWater::default()).unwrap();
        store.lose();
    });
    town.replicas[LUFT].confirm();
    town.connect(LUFT, SKOG);
    town.pass(Duration::from_secs(10));
    town.publish(LUFT, vec![dataset("d", "D")]);
    town.settle();
    assert_eq!(titles(&town, SKOG, LUFT), ["A", "B", "D"]);

    town.connect(LUFT, VATTEN);
    town.connect(SKOG, VATTEN);
    town.pass(Duration::from_secs(60));
    assert!(town.agrees());
    for index in 0..3 {
        assert_eq!(titles(&town, index, LUFT), ["A2", "C", "D"], "{index}");
        assert_eq!(town.blamed(index), []);
    }
}

#[test]
fn a_restart_before_the_end_of_a_recovery_does_not_skip_the_new_epoch() {
    let mut town = Town::connected(2);
    town.publish(LUFT, vec![dataset("a", "A")]);
    town.settle();
    let unsent = town.publish(LUFT, vec![dataset("b", "B")]);
    town.lose_messages();
    town.restart(LUFT, |store| *store = MemoryStore::default());
    town.replicas[LUFT].confirm();
    town.connect(LUFT, SKOG);
    town.settle();
    assert_eq!(titles(&town, LUFT, LUFT), ["A"]);
    assert!(town.replicas[LUFT].is_recovering(), "it waits for more responses");
    town.replicas[LUFT].flush().unwrap();

    town.restart(LUFT, MemoryStore::crash);
    assert!(town.replicas[LUFT].is_recovering());
    town.connect(LUFT, SKOG);
    town.pass(RECOVERY_SETTLE);
    let next = town.publish(LUFT, vec![dataset("c", "C")]);
    assert!(next.epoch == 1 && next.seq > unsent.seq, "{next:?} after {unsent:?}");
}

/// The machine sleeps, or its clock is set, during recovery.
#[test]
fn sleep_does_not_time_out_a_recovery() {
    let mut town = Town::connected(2);
    // The records are too large for an announcement, which has at most 16 KiB.
    let large: Vec<_> = (0..40).map(|n| dataset(&n.to_string(), &"x".repeat(2000))).collect();
    town.publish(LUFT, large);
    town.settle();
    town.restart(LUFT, MemoryStore::lose);
    town.connect(LUFT, SKOG);
    // Deliver the heads, and nothing else.
    while town.replicas[LUFT].recovery().is_some_and(|it| it.answers == 0) {
        assert!(town.deliver());
    }
    town.lose_messages();

    // The jump of eight hours is far beyond the 90 seconds that a recovery waits.
    town.now = town.now.after(Duration::from_secs(8 * 60 * 60));
    town.handle(LUFT, dela_protocol::replica::Input::Wake);
    assert!(town.replicas[LUFT].is_recovering());

    town.disconnect(LUFT, SKOG);
    town.connect(LUFT, SKOG);
    town.pass(Duration::from_secs(30));
    assert_eq!(town.replicas[LUFT].recovery(), None);
    assert_eq!(town.live(LUFT, LUFT).len(), 40);
}

#[test]
fn a_node_without_known_peers_needs_no_confirmation() {
    let mut town = Town::of(1);
    town.publish(LUFT, vec![dataset("a", "A")]);
    town.restart(LUFT, MemoryStore::crash);
    // Each publication takes one position for its record and one for its head.
    assert_eq!(town.publish(LUFT, vec![dataset("a", "A2")]), at(4));
    assert_eq!(town.replicas[LUFT].recovery(), None);
}
