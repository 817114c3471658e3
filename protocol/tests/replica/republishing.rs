//! Tests of a node that publishes after it has gone back in time, before any peer has told it so.

use core::time::Duration;

use dela_protocol::limits::WITHDRAWAL_KEPT;

use super::harness::{A_FEW_MINUTES, Cluster, LUFT, SKOG};
use super::inspect::Inspect as _;
use crate::agencies::{dataset, withdrawal};

const HOUR: Duration = Duration::from_hours(1);

#[test]
fn a_later_change_wins_over_a_lost_one_with_a_higher_position() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, vec![dataset("a", "A"), dataset("b", "B"), dataset("c", "C")]);
    let backup = cluster.copy_store_of(LUFT);
    cluster.publish(LUFT, vec![dataset("d", "D")]);
    cluster.publish(LUFT, vec![dataset("e", "E")]);
    cluster.publish(LUFT, vec![dataset("a", "A lost")]);
    cluster.publish(LUFT, vec![dataset("b", "B lost")]);
    cluster.publish(LUFT, vec![withdrawal("c")]);
    cluster.run_for(A_FEW_MINUTES);

    // LUFT publishes from the backup before it meets SKOG, which has the lost changes.
    cluster.restart_with_store(LUFT, backup);
    cluster.publish(LUFT, vec![dataset("a", "A new"), withdrawal("b"), dataset("c", "C new")]);
    cluster.connect(LUFT, SKOG);
    cluster.run_for(A_FEW_MINUTES);

    cluster.assert_converged_on_titles_of(LUFT, &["A new", "C new", "D", "E"]);
}

#[test]
fn a_later_change_wins_over_a_lost_one_even_after_a_restart() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, vec![dataset("b", "B")]);
    cluster.publish(LUFT, vec![dataset("a", "A lost")]);
    cluster.run_for(A_FEW_MINUTES);

    cluster.restart_with_empty_store(LUFT);
    cluster.publish(LUFT, vec![dataset("a", "A new")]);
    cluster.run_for(A_FEW_MINUTES);
    cluster.restart_after_crash(LUFT);

    cluster.connect(LUFT, SKOG);
    cluster.run_for(A_FEW_MINUTES);
    cluster.assert_converged_on_titles_of(LUFT, &["A new", "B"]);
}

#[test]
fn a_later_change_wins_if_its_branch_has_the_higher_head() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, vec![dataset("b", "B")]);
    cluster.publish(LUFT, vec![dataset("a", "A lost")]);
    cluster.run_for(A_FEW_MINUTES);

    cluster.restart_with_empty_store(LUFT);
    cluster.publish(LUFT, vec![dataset("a", "A new"), dataset("c", "C")]);
    cluster.publish(LUFT, vec![dataset("c", "C2")]);
    assert!(cluster[LUFT].head_of(LUFT).rank() > cluster[SKOG].head_of(LUFT).rank());

    cluster.connect(LUFT, SKOG);
    cluster.run_for(A_FEW_MINUTES);
    cluster.assert_converged_on_titles_of(LUFT, &["A new", "B", "C2"]);
}

#[test]
fn a_new_dataset_at_a_position_that_the_lost_catalogue_has_pruned_is_kept() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, vec![dataset("a", "A"), dataset("b", "B")]);
    cluster.publish(LUFT, vec![withdrawal("b")]);
    cluster.sleep_for(WITHDRAWAL_KEPT + HOUR);
    let pruned_up_to = cluster[SKOG].head_of(LUFT).commitment().floor;
    assert!(pruned_up_to > 1);
    cluster.run_for(A_FEW_MINUTES);

    // With an empty store, LUFT starts again from position 1.
    cluster.restart_with_empty_store(LUFT);
    cluster.publish(LUFT, vec![dataset("c", "C")]);
    cluster.connect(LUFT, SKOG);
    cluster.run_for(A_FEW_MINUTES);

    cluster.assert_converged_on_titles_of(LUFT, &["A", "C"]);
}

#[test]
fn a_withdrawn_dataset_does_not_return_from_a_backup_because_the_clock_was_ahead() {
    let mut cluster = Cluster::connected(2);
    let right_time = cluster.now;
    cluster.advance_clock(HOUR);
    cluster.publish(LUFT, vec![dataset("a", "A")]);
    let backup = cluster.copy_store_of(LUFT);

    // The withdrawal comes after the record, but has an earlier time.
    cluster.now = right_time;
    cluster.publish(LUFT, vec![withdrawal("a")]);
    cluster.sleep_for(2 * HOUR);
    cluster.publish(LUFT, vec![dataset("b", "B")]);
    cluster.run_for(A_FEW_MINUTES);

    cluster.restart_with_store(LUFT, backup);
    cluster.connect(LUFT, SKOG);
    cluster.run_for(A_FEW_MINUTES);
    cluster.assert_converged_on_titles_of(LUFT, &["B"]);
}
