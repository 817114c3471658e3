//! Tests of a node that publishes after it has gone back in time, before any peer has told it so.

use core::time::Duration;

use dela_protocol::limits::WITHDRAWAL_KEPT;
use dela_protocol::record::Statement;
use dela_protocol::store::MemoryStore;

use super::gate::titles;
use super::harness::{LUFT, SKOG, Town};
use crate::agencies::{dataset, withdrawal};

const MINUTES: Duration = Duration::from_secs(200);
const HOUR: Duration = Duration::from_secs(60 * 60);

/// Publishes `lost`, one statement at a time. Then restarts LUFT with `copy`, without its peer.
fn lose(town: &mut Town, lost: Vec<Statement>, copy: MemoryStore) {
    for statement in lost {
        town.publish(LUFT, vec![statement]);
    }
    town.pass(MINUTES);
    town.restart(LUFT, |store| *store = copy);
}

/// Connects LUFT to its peer again, and checks LUFT's titles at both.
fn assert_everywhere(town: &mut Town, expected: &[&str]) {
    town.connect(LUFT, SKOG);
    town.pass(MINUTES);
    assert!(town.agrees());
    for index in [LUFT, SKOG] {
        assert_eq!(titles(town, index, LUFT), expected, "{index}");
        assert_eq!(town.blamed(index), [], "{index}");
    }
}

#[test]
fn a_later_change_wins_over_a_lost_one_with_a_higher_position() {
    let mut town = Town::connected(2);
    town.publish(LUFT, vec![dataset("a", "A"), dataset("b", "B"), dataset("c", "C")]);
    let backup = town.replicas[LUFT].store().clone();
    let lost = vec![
        dataset("d", "D"),
        dataset("e", "E"),
        dataset("a", "A lost"),
        dataset("b", "B lost"),
        withdrawal("c"),
    ];
    lose(&mut town, lost, backup);

    town.publish(LUFT, vec![dataset("a", "A new"), withdrawal("b"), dataset("c", "C new")]);
    assert_everywhere(&mut town, &["A new", "C new", "D", "E"]);
}

#[test]
fn a_later_change_wins_after_a_restart() {
    let mut town = Town::connected(2);
    lose(&mut town, vec![dataset("b", "B"), dataset("a", "A lost")], MemoryStore::default());
    town.publish(LUFT, vec![dataset("a", "A new")]);
    town.pass(MINUTES);
    town.restart(LUFT, MemoryStore::crash);
    assert_everywhere(&mut town, &["A new", "B"]);
}

#[test]
fn a_later_change_wins_if_its_branch_has_the_higher_head() {
    let mut town = Town::connected(2);
    lose(&mut town, vec![dataset("b", "B"), dataset("a", "A lost")], MemoryStore::default());
    town.publish(LUFT, vec![dataset("a", "A new"), dataset("c", "C")]);
    town.publish(LUFT, vec![dataset("c", "C2")]);
    assert!(town.head(LUFT, LUFT).unwrap().rank() > town.head(SKOG, LUFT).unwrap().rank());
    assert_everywhere(&mut town, &["A new", "B", "C2"]);
}

#[test]
fn a_new_dataset_below_the_floor_of_the_lost_catalogue_is_kept() {
    let mut town = Town::connected(2);
    town.publish(LUFT, vec![dataset("a", "A"), dataset("b", "B")]);
    town.publish(LUFT, vec![withdrawal("b")]);
    town.sleep(WITHDRAWAL_KEPT + HOUR);
    // The floor is the last pruned position. After the loss, LUFT starts again from 1.
    assert!(town.head(SKOG, LUFT).unwrap().commitment().floor > 1);
    lose(&mut town, Vec::new(), MemoryStore::default());

    town.publish(LUFT, vec![dataset("c", "C")]);
    assert_everywhere(&mut town, &["A", "C"]);
}

#[test]
fn an_earlier_version_does_not_return_because_the_clock_was_ahead() {
    let mut town = Town::connected(2);
    let right_time = town.now;
    town.now = right_time.after(HOUR);
    town.publish(LUFT, vec![dataset("a", "A")]);
    let backup = town.replicas[LUFT].store().clone();
    town.now = right_time;
    town.publish(LUFT, vec![withdrawal("a")]);
    town.sleep(2 * HOUR);
    lose(&mut town, vec![dataset("b", "B")], backup);
    assert_everywhere(&mut town, &["B"]);
}
