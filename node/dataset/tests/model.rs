//! A property test of `apply`: random events, with a crash before any effect.
//!
//! `machine` plays the node, with its disk and its signed records. `operations` plays the people, the
//! job and the link, and keeps their expectations. `DELA_SEED` and `DELA_SEEDS` choose other sequences.

use std::collections::BTreeMap;

pub(crate) mod machine;
mod operations;

use operations::World;

/// `scripts/pre-release` runs 100,000.
const SEQUENCES: u64 = 10_000;
const STEPS: usize = 16;

/// The seeds beyond the usual ones that have once failed.
const FOUND_SEEDS: [u64; 10] = [
    39_482_800,
    39_503_200,
    39_519_200,
    183_070_600,
    36_696_200,
    1_018_924_600,
    713_328_600,
    713_333_400,
    645_108_600,
    645_152_000,
];

#[expect(clippy::disallowed_methods, reason = "a longer run chooses its seeds")]
fn env_or(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |value| value.parse().unwrap())
}

/// Runs one sequence of random events, checks the invariants after each, and returns its world.
fn run_and_check_invariants(seed: u64) -> World {
    let mut world = World::new(seed);
    // A few sequences are long enough for editions to expire and names to be used again.
    let steps = if seed.is_multiple_of(200) { 20 * STEPS } else { STEPS };
    for _ in 0..steps {
        if let Err(violation) = world.step() {
            panic!("seed {seed}: {violation}\n{}", world.log());
        }
    }
    world
}

#[test]
fn no_upload_is_lost_nothing_removed_or_masked_returns_and_no_file_is_public_twice() {
    let first_seed = env_or("DELA_SEED", 0);
    let seed_count = env_or("DELA_SEEDS", SEQUENCES);
    println!("seeds from {first_seed}");

    let mut occurrences: BTreeMap<&str, u64> = BTreeMap::new();
    for seed in (first_seed..first_seed + seed_count).chain(FOUND_SEEDS) {
        let world = run_and_check_invariants(seed);
        for happening in world.happenings() {
            *occurrences.entry(happening).or_default() += 1;
        }
    }
    println!("{occurrences:#?}");

    // A full run proves little about something that hardly happened in it.
    if seed_count >= SEQUENCES {
        for happening in operations::EXPECTED {
            let count = occurrences.get(happening).copied().unwrap_or(0);
            assert!(count >= seed_count / 1_000, "{happening} happened only {count} times");
        }
    }
}
