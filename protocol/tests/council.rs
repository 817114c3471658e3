//! Seeded council simulations. Regardless of how a minority of seats behaves, all honest nodes
//! agree on the members and charters, each backed by enough votes.

use dela_protocol::federation::{Flaw, RuleFlaw};
use dela_protocol::sim::council::{Deed, Failure, Simulation, Tally, Violation};

/// Runs seeds and returns the counts of their events.
fn run_seeds(seeds: core::ops::Range<u64>) -> Tally {
    let mut tally = Tally::default();
    for seed in seeds {
        match Simulation::new(seed).run() {
            Ok(happened) => tally.add(&happened),
            Err(failure) => panic!("{failure}"),
        }
    }
    tally
}

/// `scripts/pre-release` runs 300 seeds.
#[test]
fn a_dishonest_minority_decides_nothing() {
    run_seeds(0..20);
}

/// A run proves nothing about an event that did not occur in it.
#[test]
fn every_council_event_occurs() {
    let tally = run_seeds(1_000..1_050);
    let missing: Vec<String> = Deed::ALL
        .iter()
        .filter(|deed| tally.deeds.get(deed).is_none_or(|count| *count == 0))
        .map(ToString::to_string)
        .collect();
    assert!(missing.is_empty(), "nobody did: {missing:?}, of {tally:#?}");
}

#[test]
fn the_same_seed_gives_the_same_council() {
    assert_eq!(Simulation::new(7).run(), Simulation::new(7).run());
}

/// The number of seeds within which a bug in the tally must be found.
const SEEDS_TO_FIND_IT: u64 = 30;

/// Checks that some seed reports `violation` when `flaw` is planted in the tally.
fn assert_simulator_catches(flaw: Flaw, violation: Violation) {
    let found = |failure: Failure| failure.violation == violation;
    let is_found = (0..SEEDS_TO_FIND_IT)
        .any(|seed| Simulation::new(seed).planted(flaw).run().err().is_some_and(found));
    assert!(is_found, "{flaw:?} was found by no seed");
}

#[test]
fn counting_votes_against_as_in_favour_is_caught() {
    assert_simulator_catches(Flaw::CountAgainst, Violation::TooFewVotes);
}

#[test]
fn passing_with_one_vote_too_few_is_caught() {
    assert_simulator_catches(Flaw::OneFewer, Violation::TooFewVotes);
}

#[test]
fn amending_without_the_new_council_is_caught() {
    assert_simulator_catches(Flaw::OldCouncilAlone, Violation::TooFewVotes);
}

#[test]
fn keeping_lapsed_decisions_is_caught() {
    assert_simulator_catches(Flaw::CarryAll, Violation::NotCarried);
}

#[test]
fn resigning_for_another_agency_is_caught() {
    assert_simulator_catches(Flaw::ResignAnyone, Violation::Forged);
}

#[test]
fn counting_keys_without_a_seat_is_caught() {
    assert_simulator_catches(Flaw::CountAnyone, Violation::TooFewVotes);
}

#[test]
fn a_council_stays_right_under_old_and_concurrent_motions() {
    for seed in
        (0..16).chain([1_184, 443_554_022, 591_064_090, 591_064_113, 591_064_162, 818_665_674])
    {
        Simulation::lasting(seed, None).run().unwrap_or_else(|failure| panic!("{failure}"));
    }
}

#[test]
fn each_bug_in_the_lasting_rules_breaks_its_invariant() {
    for (planted_bug, invariant) in [
        (RuleFlaw::EndsUnlisted, "a decision lasts"),
        (RuleFlaw::IgnoresClosings, "a closed council decides nothing"),
        (RuleFlaw::ShowsVoteCount, "the effect is shown"),
        (RuleFlaw::NeverExpires, "motions close"),
        (RuleFlaw::IgnoresWithdrawals, "a motion can be withdrawn"),
        (RuleFlaw::CountsClosed, "no motion is dropped"),
        (RuleFlaw::WeakThreshold, " seats of "),
        (RuleFlaw::IgnoresCompetitors, "a seat supports one successor"),
        (RuleFlaw::SkipsRecovery, "only a recovery replaces a key"),
        (RuleFlaw::IgnoresUnanimity, "a fragile council is reported"),
    ] {
        let breaks_invariant = |seed| {
            let result = Simulation::lasting(seed, Some(planted_bug)).run();
            result.is_err_and(|failure| failure.what.contains(invariant))
        };

        assert!((0..SEEDS_TO_FIND_IT).any(breaks_invariant), "no seed found {planted_bug:?}");
    }
}

/// Some of these take many seeds to find, so each has a seed that does.
#[test]
fn each_bug_in_the_rules_for_signing_breaks_its_invariant() {
    for (flaw, seed, invariant) in [
        (RuleFlaw::TrustsOpponents, 33, "has another charter"),
        (RuleFlaw::TrustsOpponents, 63, "a minority cannot split the federation"),
        (RuleFlaw::CardPardons, 1, "a new card changes nothing else"),
        (RuleFlaw::IgnoresRivals, 7, "no late vote reverses a decision"),
        (RuleFlaw::VouchesForUnpassed, 0, "an expired motion stays closed"),
        (RuleFlaw::PinsProposedHead, 28, "keep keeps every record"),
    ] {
        let failure = Simulation::lasting(seed, Some(flaw)).run().unwrap_err();
        assert!(failure.what.contains(invariant), "{flaw:?}: {failure}");
    }
}
