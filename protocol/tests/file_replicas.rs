//! Seeded simulations of file replicas. `scripts/pre-release` runs 1,000 seeds.

use dela_protocol::file_replicas::{Flaw, transfer};
use dela_protocol::sim::file_replicas::{Bug, Simulation, Tally, Violation};

fn run_seeds(seeds: impl IntoIterator<Item = u64>) -> Tally {
    let mut tally = Tally::default();
    for seed in seeds {
        match Simulation::new(seed).run() {
            Ok(outcome) => tally.add(&outcome.tally),
            Err(failure) => panic!("{failure}"),
        }
    }
    tally
}

/// A run proves nothing about a fault or a lie that did not occur in it.
#[test]
fn the_invariants_hold_while_every_fault_and_lie_occurs() {
    let rows = run_seeds(0..9).rows();
    let missing: Vec<_> = rows.iter().filter(|(_, count)| *count == 0).collect();
    assert!(missing.is_empty(), "never occurred: {missing:?}, of {rows:#?}");
}

/// In this seed a node's pins do not all fit, and the newest edition of one is lost everywhere.
#[test]
fn a_pinned_earlier_edition_may_wait_behind_a_newest_one() {
    run_seeds([517_465_233]);
}

#[test]
fn a_seed_replays_exactly_with_or_without_a_trace() {
    let mut traced = Simulation::new(1).traced();
    assert_eq!(traced.run(), Simulation::new(1).run());
    assert!(traced.trace().iter().any(|line| line.contains("true proof")));
}

/// Asserts that the first seed to fail with a bug violates the expected invariant.
fn assert_caught(bug: Bug, expected: Violation) {
    assert_caught_from_seed(0, bug, expected);
}

fn assert_caught_from_seed(first: u64, bug: Bug, expected: Violation) {
    let failure =
        (first..first + 40).find_map(|seed| Simulation::new(seed).planted(bug).run().err());
    assert_eq!(failure.as_ref().map(|it| it.violation), Some(expected), "{failure:?}");
}

#[test]
fn a_download_that_gives_up_on_a_liar_is_caught() {
    assert_caught(Bug::Transfer(transfer::Flaw::GivesUpOnLiar), Violation::Unavailable);
}

#[test]
fn a_download_that_skips_verification_is_caught() {
    assert_caught(Bug::Transfer(transfer::Flaw::SkipsVerification), Violation::WrongBytes);
}

#[test]
fn a_release_without_audits_is_caught() {
    // Few seeds lower the room of a last honest holder, so the search skips the first ones.
    assert_caught_from_seed(25, Bug::Planner(Flaw::ReleasesUnchecked), Violation::LastCopyReleased);
}

#[test]
fn a_count_with_failed_holders_is_caught() {
    assert_caught(Bug::Planner(Flaw::CountsFailedHolders), Violation::Miscounted);
}

#[test]
fn a_count_of_unverified_claims_is_caught() {
    assert_caught(Bug::Planner(Flaw::TrustsClaims), Violation::Miscounted);
}

#[test]
fn an_ignored_removal_is_caught() {
    assert_caught(Bug::Planner(Flaw::IgnoresRemovals), Violation::RemovalIgnored);
}

#[test]
fn an_ignored_share_is_caught() {
    assert_caught(Bug::Planner(Flaw::IgnoresShares), Violation::Overfilled);
}
