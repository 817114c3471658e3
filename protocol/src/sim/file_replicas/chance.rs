//! The seeded random numbers of a run.

use oorandom::Rand64;

/// The only source of randomness in a run.
#[derive(Debug)]
pub(super) struct Chance(Rand64);

impl Chance {
    pub(super) fn new(seed: u64) -> Self {
        Self(Rand64::new(u128::from(seed)))
    }

    pub(super) fn below(&mut self, bound: u64) -> u64 {
        self.0.rand_range(0..bound.max(1))
    }

    pub(super) fn between(&mut self, low: u64, high: u64) -> u64 {
        low + self.below(high - low + 1)
    }

    pub(super) fn index(&mut self, bound: usize) -> usize {
        usize::try_from(self.below(u64::try_from(bound).unwrap_or(u64::MAX))).unwrap_or(0)
    }

    pub(super) fn per_mille(&mut self, of_1000: u64) -> bool {
        self.below(1000) < of_1000
    }

    pub(super) fn pick<T: Copy>(&mut self, items: &[T]) -> Option<T> {
        items.get(self.index(items.len())).copied()
    }

    pub(super) fn bytes(&mut self) -> [u8; 32] {
        *blake3::hash(&self.0.rand_u64().to_be_bytes()).as_bytes()
    }
}
