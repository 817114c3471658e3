//! Seeded convergence simulations. After chaos and healing, all honest replicas have the same data
//! even if a third of the peers lie.
//!
//! A failing seed is printed with the command that reproduces it. `scripts/pre-release` runs the
//! same simulations with many more seeds.

use dela_protocol::replica::Sabotage;
use dela_protocol::sim::{Fault, Faults, Lie, Simulation, Tally, Violation};

/// Runs seeds and returns the counts of their events.
fn run_seeds(seeds: impl Iterator<Item = u64>, faults: &Faults) -> Tally {
    let mut tally = Tally::default();
    for seed in seeds {
        match Simulation::new(seed, faults.clone()).run() {
            Ok(outcome) => tally.add(&outcome.tally),
            Err(failure) => panic!("{failure}"),
        }
    }
    tally
}

#[test]
fn honest_replicas_converge_under_every_fault() {
    run_seeds(10_000..10_010, &Faults::honest());
}

/// Regression seeds from beyond the first thousand: overlapping losses, and a publication whose
/// last step failed.
#[test]
fn losses_that_come_together_are_survived() {
    run_seeds([6_361, 6_437].into_iter(), &Faults::default());
}

/// A restored node gets several messages between an hour's sleep and its next wake-up.
#[test]
fn a_sleep_during_recovery_is_counted_once() {
    run_seeds([677_547_544].into_iter(), &Faults::default());
}

#[test]
fn replicas_that_lose_their_disks_get_everything_back() {
    let losses =
        Faults { crashes: 0, disk_losses: 4, total_losses: 3, old_copies: 3, ..Faults::default() };
    run_seeds(20_000..20_010, &losses);
}

/// Runs 12 replicas, four of them dishonest. A run proves nothing about a fault or a lie that did
/// not occur in it.
#[test]
fn every_fault_and_every_lie_occurs_within_25_seeds() {
    let tally = run_seeds(0..25, &Faults::default());

    for fault in Fault::ALL {
        assert!(tally.faults.get(fault).is_some_and(|count| *count > 0), "no {fault}");
    }
    // A stolen key occurs only in the simulations with a charter.
    for lie in Lie::ALL.iter().filter(|lie| **lie != Lie::StolenKey) {
        assert!(tally.lies.get(lie).is_some_and(|count| *count > 0), "nobody did: {lie}");
    }
    assert!(tally.blames > 0, "no liar got a strike");
    assert!(tally.cut_offs > 0, "no liar was cut off");
}

#[test]
fn the_same_seed_gives_the_same_run_to_the_byte() {
    let mut first = Simulation::new(7, Faults::default()).traced();
    let mut second = Simulation::new(7, Faults::default()).traced();
    let first_outcome = first.run().unwrap();
    let second_outcome = second.run().unwrap();
    assert!(first.trace() == second.trace(), "two runs of seed 7 differ");
    assert_eq!(first_outcome, second_outcome);

    let untraced = Simulation::new(7, Faults::default()).run().unwrap();
    assert_eq!(untraced, first_outcome, "tracing changes the run");

    let other_seed = Simulation::new(8, Faults::default()).run().unwrap();
    assert_ne!(other_seed.digest, first_outcome.digest);
}

/// The number of seeds within which a planted bug must be found.
const SEEDS_TO_FIND_IT: usize = 200;

/// Generates a test for each planted bug. A simulator that misses one proves nothing.
///
/// Each search starts at a seed that found the bug. It goes on if a change has altered that run.
macro_rules! planted {
    ($($name:ident: $sabotage:ident breaks $violation:ident from $first:literal),* $(,)?) => {
        $(
            #[test]
            fn $name() {
                let is_found = ($first..).take(SEEDS_TO_FIND_IT).any(|seed| {
                    println!("seed {seed}");
                    let simulation = Simulation::new(seed, Faults::default());
                    let failure = simulation.sabotaged(Sabotage::$sabotage).run().err();
                    failure.is_some_and(|failure| failure.violation == Violation::$violation)
                });
                assert!(is_found, "{:?} was found by no seed", Sabotage::$sabotage);
            }
        )*

        #[test]
        fn every_bug_that_can_be_planted_is_looked_for() {
            assert_eq!(Sabotage::ANYWHERE, [$(Sabotage::$sabotage),*]);
        }
    };
}

planted! {
    accepting_older_heads_is_caught: AcceptOlderHeads breaks RolledBack from 0,
    skipping_the_digest_is_caught: SkipDigest breaks Omission from 0,
    skipping_signatures_is_caught: SkipSignatures breaks Forged from 0,
    accepting_superseded_records_is_caught: TakeInSuperseded breaks Resurrected from 11,
    signing_unreserved_positions_is_caught: ForgetPositions breaks SignedTwice from 0,
    skipping_the_flush_is_caught: SkipFlush breaks Omission from 2,
    skipping_the_gate_is_caught: SkipGate breaks SignedTwice from 4,
}

/// `scripts/pre-release` runs 300 and 1,000 agencies.
#[test]
fn leaves_with_two_withholding_hubs_find_another() {
    let seed = 1;
    let agencies = 60;
    let run_with_rotations_max = |max| Simulation::with_hubs(seed, agencies).run_with_hubs(max);

    let (isolated_leaves, rotations) = run_with_rotations_max(6).unwrap();
    assert!(isolated_leaves > 0);
    assert!(rotations > 0);

    let stuck = run_with_rotations_max(0).unwrap_err();
    assert!(stuck.what.starts_with("not the same after healing"), "{stuck}");
}
