//! A random number generator for jitter and tie-breaking. It is not used for secrets.

use std::time::Duration;

use oorandom::Rand64;

/// A non-cryptographic random number generator.
#[derive(Debug)]
pub(crate) struct Rng(Rand64);

impl Rng {
    /// Seeded by the operating system; should that fail, by a constant, which
    /// only costs nodes that start together their spread.
    pub(crate) fn new() -> Self {
        Self::seeded(getrandom::u64().unwrap_or(0x5eed))
    }

    pub(crate) fn seeded(seed: u64) -> Self {
        Self(Rand64::new(seed.into()))
    }

    /// A number below `count`; 0 where there is none.
    pub(crate) fn below(&mut self, count: usize) -> usize {
        let count = u64::try_from(count).unwrap_or(u64::MAX).max(1);
        usize::try_from(self.0.rand_range(0..count)).unwrap_or(0)
    }

    /// A time between half of `around` and one and a half of it.
    pub(crate) fn jittered(&mut self, around: Duration) -> Duration {
        let thousandths = u32::try_from(self.0.rand_range(500..1_501)).unwrap_or(1_000);
        around.saturating_mul(thousandths) / 1_000
    }
}
