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
    fn a_seed_gives_the_same_choices_within_their_bounds() {
        let mut one = Chance::new(7);
        let mut other = Chance::new(7);
        for length in 1..100 {
            assert_eq!(one.index(length), other.index(length));
            assert!(one.index(length) < length);
            assert_eq!(one.bytes(length).len(), length);
            other = one.clone();
        }
        let least = Duration::from_millis(50);
        let most = Duration::from_millis(200);
        assert!((0..1_000).map(|_| one.time(least, most)).all(|t| t >= least && t <= most));
        assert_eq!(one.below(0), 0);
    }
}
