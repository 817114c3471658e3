//! The [`convergence`](super::convergence) simulations in a federation with a charter. The council
//! admits and expels members while faults are injected, and no honest node stores, serves or
//! forwards data that is not admitted.

use dela_protocol::replica::Sabotage;
use dela_protocol::sim::{Faults, Lie, Simulation, Tally, Turn, Violation};

/// Runs seeds and returns the counts of their events.
fn run_seeds(seeds: impl Iterator<Item = u64>) -> Tally {
    let mut tally = Tally::default();
    for seed in seeds {
        match Simulation::chartered(seed, Faults::default()).run() {
            Ok(outcome) => tally.add(&outcome.tally),
            Err(failure) => panic!("{failure}"),
        }
    }
    tally
}

#[test]
fn a_council_and_a_third_dishonest_00_to_12() {
    let tally = run_seeds(0..13);
    // A run proves nothing about an event that did not occur in it.
    for turn in Turn::ALL {
        assert!(tally.turns.get(turn).is_some_and(|count| *count > 0), "nobody was {turn}");
    }
    assert!(tally.lies.get(&Lie::StolenKey).is_some_and(|count| *count > 0), "no theft");
}

#[test]
fn a_council_and_a_third_dishonest_13_to_19() {
    run_seeds(13..20);
}

/// Regression seeds:
///
/// - 41, 72: a readmitted agency's records did not return.
/// - 145: an agency that had lost everything replaced its key, superseding records that peers held.
/// - 162: an agency could not replace its key although it had given up its lost records.
/// - 213: an agency that had lost its disk accepted a thief's head as its own, and forwarded it.
/// - 164496386: the check expected a withdrawal whose only copy had been lost.
/// - 364808169: a lost catalogue was left only in part, at one node.
/// - 364808779: what an agency published after it had lost everything gave way to older records.
/// - 364809627: a disk became full in the middle of a purge.
/// - 395920061: a restart at the end of a recovery skipped the new epoch.
/// - 455256287: the check expected a peer to show a catalogue that it had just purged.
/// - 455256696: the check expected records that were out of reach for longer than a recovery waits.
/// - 677547186: an agency that had lost everything withdrew an entity that it no longer knew.
/// - 827221395: a peer purged a catalogue between its summary and the request for the head.
/// - 906138065: an agency that had gone back adopted what a thief signed with its retired key.
/// - 906139010: an agency that had lost its store twice did not take back its fork's other branch.
#[test]
fn regression_seeds_pass() {
    let seeds = [
        41,
        72,
        145,
        162,
        213,
        164_496_386,
        364_808_169,
        364_808_779,
        364_809_627,
        395_920_061,
        455_256_287,
        455_256_696,
        677_547_186,
        827_221_395,
        276_975_134,
        816_162_337,
        816_162_683,
        906_138_065,
        906_139_010,
        928_517_991,
        525_696_480,
        525_696_770,
    ];

    run_seeds(seeds.into_iter());
}

/// The guarantee proves nothing unless recoveries rely on answers, and the count unless data is lost.
#[test]
fn losses_outside_the_guarantee_of_recovery_are_counted() {
    let seed = 3;
    let no_data_loss =
        Faults { disk_losses: 0, total_losses: 0, old_copies: 0, ..Faults::default() };

    let mut with_losses = Simulation::chartered(seed, Faults::default());
    with_losses.run().unwrap();
    assert!(with_losses.witnesses() > 0, "no recovery relied on a peer's answer");
    assert!(with_losses.losses() > 0);

    let mut without_losses = Simulation::chartered(seed, no_data_loss);
    without_losses.run().unwrap();
    assert_eq!(without_losses.witnesses(), 0);
    assert_eq!(without_losses.losses(), 0);
}

#[test]
fn the_same_seed_gives_the_same_run_with_a_council_too() {
    let run = || Simulation::chartered(7, Faults::default()).run();
    assert_eq!(run(), run());
}

/// The number of seeds within which a planted bug must be found.
const SEEDS_TO_FIND_IT: u64 = 40;

/// Generates a test for each planted bug. A simulator that misses one proves nothing.
macro_rules! planted {
    ($($name:ident: $sabotage:ident),* $(,)?) => {
        $(
            #[test]
            fn $name() {
                let is_found = (0..SEEDS_TO_FIND_IT).any(|seed| {
                    let simulation = Simulation::chartered(seed, Faults::default());
                    let failure = simulation.sabotaged(Sabotage::$sabotage).run().err();
                    failure.is_some_and(|failure| failure.violation == Violation::Intruded)
                });
                assert!(is_found, "{:?} was found by no seed", Sabotage::$sabotage);
            }
        )*

        #[test]
        fn every_bug_that_a_charter_makes_possible_is_looked_for() {
            assert_eq!(Sabotage::CHARTERED, [$(Sabotage::$sabotage),*]);
        }
    };
}

planted! {
    admitting_non_members_by_gossip_is_caught: AdmitByGossip,
    admitting_non_members_by_reconciliation_is_caught: AdmitByRound,
    ignoring_a_pinned_head_is_caught: IgnorePin,
    accepting_old_keys_is_caught: AcceptOldKeys,
}
