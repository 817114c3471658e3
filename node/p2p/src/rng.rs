//! A random number generator for jitter and tie-breaking. It is not used for secrets.

use std::time::Duration;

use oorandom::Rand64;

/// A non-cryptographic random number generator.
#[derive(Debug)]
pub(crate) struct Rng(Rand64);

impl Rng {
    /// Seeds the generator from the operating system. If that fails, it uses a constant, and nodes
    /// that start together merely get the same jitter.
    pub(crate) fn new() -> Self {
        Self::seeded(getrandom::u64().unwrap_or(0x5eed))
    }

    pub(crate) fn seeded(seed: u64) -> Self {
        Self(Rand64::new(seed.into()))
    }

    /// Returns a number below `count`, or 0 if `count` is 0.
    pub(crate) fn below(&mut self, count: usize) -> usize {
        let count = u64::try_from(count).unwrap_or(u64::MAX).max(1);
        usize::try_from(self.0.rand_range(0..count)).unwrap_or(0)
    }

    /// Returns a duration between 0.5 and 1.5 times `around`.
    pub(crate) fn jittered(&mut self, around: Duration) -> Duration {
        let thousandths = u32::try_from(self.0.rand_range(500..1_501)).unwrap_or(1_000);
        around.saturating_mul(thousandths) / 1_000
    }
}
