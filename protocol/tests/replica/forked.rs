//! Tests of a node that has forked its own catalogue unawares, and whose branch outranks the other.

use core::time::Duration;

use dela_protocol::head::Head;
use dela_protocol::record::Statement;
use dela_protocol::replica::Event;
use dela_protocol::store::MemoryStore;
use dela_protocol::wire::ForkProof;

use super::gate::titles;
use super::harness::{LUFT, SKOG, Town, VATTEN, scribe};
use crate::agencies::{dataset, federation, withdrawal};

const MINUTES: Duration = Duration::from_secs(200);

/// Replaces LUFT's store, and lets it continue from the catalogue that `peer` has.
fn go_back(town: &mut Town, copy: MemoryStore, peer: usize) {
    town.restart(LUFT, |store| *store = copy);
    town.replicas[LUFT].confirm();
    town.connect(LUFT, peer);
    town.pass(Duration::from_secs(10));
    assert_eq!(town.replicas[LUFT].recovery(), None);
}

/// Returns a town in which LUFT has lost its store twice, and has chosen epoch 1 both times. Only
/// VATTEN has the `lost` publications from in between, and it is not connected.
fn forked_town(lost: Vec<Vec<Statement>>) -> Town {
    let mut town = Town::connected(3);
    town.publish(LUFT, vec![dataset("a", "A"), dataset("b", "B")]);
    town.settle();
    town.disconnect(SKOG, VATTEN);

    go_back(&mut town, MemoryStore::default(), VATTEN);
    for statements in lost {
        assert_eq!(town.publish(LUFT, statements).epoch, 1);
    }
    town.settle();

    go_back(&mut town, MemoryStore::default(), SKOG);
    // Five publications put this branch's head above that of the lost one.
    for edition in 1..=5 {
        assert_eq!(town.publish(LUFT, vec![dataset("d", &format!("D{edition}"))]).epoch, 1);
    }
    town.settle();
    assert!(town.head(LUFT, LUFT).unwrap().rank() > town.head(VATTEN, LUFT).unwrap().rank());
    town
}

/// Connects LUFT to the peer with the lost branch, and checks LUFT's titles at every node.
fn assert_everywhere(town: &mut Town, expected: &[&str]) {
    town.connect(LUFT, VATTEN);
    town.pass(MINUTES);
    assert!(town.agrees());
    for index in [LUFT, SKOG, VATTEN] {
        assert_eq!(titles(town, index, LUFT), expected, "{index}");
        assert_eq!(town.blamed(index), [], "{index}");
    }
}

#[test]
fn a_node_that_lost_its_store_twice_takes_back_the_other_branch() {
    let mut town = forked_town(vec![vec![dataset("c", "C"), withdrawal("b")]]);
    assert_everywhere(&mut town, &["A", "C", "D5"]);
    assert!(town.events(LUFT).any(|event| matches!(event, Event::Forked { .. })));
}

/// The other branch's last head shares neither a position nor a predecessor with one of ours.
#[test]
fn the_other_branch_is_taken_back_without_a_proof() {
    let second = vec![dataset("a", "A2"), dataset("e", "E")];
    let mut town = forked_town(vec![vec![dataset("c", "C")], second]);
    assert_everywhere(&mut town, &["A2", "B", "C", "D5", "E"]);
    assert!(!town.events(LUFT).any(|event| matches!(event, Event::Forked { .. })));
}

#[test]
fn the_other_branch_is_taken_back_after_a_restart() {
    let mut town = forked_town(vec![vec![dataset("c", "C")]]);

    // LUFT learns of the other branch only from a proof, and crashes before it can fetch it.
    let theirs = town.head(VATTEN, LUFT).unwrap();
    let luft = scribe(LUFT);
    let mut commitment = theirs.commitment();
    commitment.position = commitment.position.next();
    let sibling = Head::sign(&luft.signer, &federation(), &commitment);
    let heads = [theirs, sibling].map(|head| head.bytes().to_vec());
    let proof = ForkProof { statements: luft.agency.statements().to_vec(), heads };
    town.announced(LUFT, proof.encode());
    town.settle();
    town.replicas[LUFT].flush().unwrap();

    town.restart(LUFT, MemoryStore::crash);
    town.replicas[LUFT].confirm();
    town.connect(LUFT, SKOG);
    assert_everywhere(&mut town, &["A", "B", "C", "D5"]);
}

#[test]
fn a_catalogue_that_the_operator_has_given_up_is_not_taken_back() {
    let mut town = Town::connected(3);
    town.publish(LUFT, vec![dataset("a", "A")]);
    town.settle();
    town.restart(LUFT, MemoryStore::lose);
    town.replicas[LUFT].begin_anew().unwrap();
    town.publish(LUFT, vec![dataset("b", "B")]);
    assert_everywhere(&mut town, &["B"]);
}
