//! A seeded random number generator (RNG) for scenarios, for example to choose which node to kill
//! and when. It is not taken from a library because its released `const` functions rule that out.
//!
//! Invariant: the same seed gives the same choices. Their effect on the processes depends on the
//! machine and differs from run to run.

use std::time::Duration;

/// A source of random numbers (`SplitMix64`).
#[derive(Debug, Clone)]
pub struct Chance(u64);

impl Chance {
    /// Creates a generator from a seed.
    pub const fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// Returns the next random number.
    pub const fn number(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// Returns a number below `bound`, or 0 if `bound` is 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        self.number().checked_rem(bound).unwrap_or(0)
    }

    /// Returns a random index into a list of this length.
    pub fn index(&mut self, length: usize) -> usize {
        let bound = u64::try_from(length).unwrap_or(u64::MAX);
        usize::try_from(self.below(bound)).unwrap_or(0)
    }

    /// Returns a duration between `least` and `most`, inclusive.
    pub fn time(&mut self, least: Duration, most: Duration) -> Duration {
        let span = u64::try_from(most.saturating_sub(least).as_micros()).unwrap_or(u64::MAX);
        least + Duration::from_micros(self.below(span.saturating_add(1)))
    }

    /// Returns random bytes.
    pub fn bytes(&mut self, length: usize) -> Vec<u8> {
        let words = (0..length.div_ceil(8)).flat_map(|_| self.number().to_be_bytes());
        words.take(length).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_gives_the_same_choices() {
        let mut first = Chance::new(7);
        let mut second = Chance::new(7);

        for length in 1..100 {
            assert_eq!(first.index(length), second.index(length));
        }
    }

    #[test]
    fn choices_stay_within_their_bounds() {
        let mut chance = Chance::new(7);
        let (shortest, longest) = (Duration::from_millis(50), Duration::from_millis(200));

        for length in 1..100 {
            assert!(chance.index(length) < length);
            assert_eq!(chance.bytes(length).len(), length);
        }
        for _ in 0..1_000 {
            assert!((shortest..=longest).contains(&chance.time(shortest, longest)));
        }
        assert_eq!(chance.below(0), 0);
    }
}
