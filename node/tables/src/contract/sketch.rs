//! Bottom-k sketches, which estimate how alike two sets are from their smallest hashes.
//!
//! Invariant: hashes are stored, so the hash function never changes.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use twox_hash::XxHash64;

/// Fewer shared hashes than this may be a coincidence.
const SHARED_MIN: usize = 4;

pub(crate) fn hash(seed: u64, bytes: impl AsRef<[u8]>) -> u64 {
    XxHash64::oneshot(seed, bytes.as_ref())
}

/// Returns the upper half of a hash, which keeps the order of hashes.
pub(super) const fn shorten(hash: u64) -> u32 {
    (hash >> 32) as u32
}

/// The `K` smallest hashes of a set, in order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Sketch<const K: usize>(Vec<u32>);

/// A comparison of two sets, by a sample of their union.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Overlap {
    pub(super) sampled: usize,
    /// How many of the sampled items only one set has.
    pub(super) differing: usize,
}

impl<const K: usize> Sketch<K> {
    pub(crate) fn insert(&mut self, hash: u64) {
        let hash = shorten(hash);
        if self.0.get(K - 1).is_none_or(|largest| hash < *largest)
            && let Err(position) = self.0.binary_search(&hash)
        {
            self.0.insert(position, hash);
            self.0.truncate(K);
        }
    }

    /// Returns the size of the set, up to `K`.
    pub(super) const fn size(&self) -> usize {
        self.0.len()
    }

    /// Returns whether the set has at least `K` items.
    pub(super) const fn is_full(&self) -> bool {
        self.0.len() >= K
    }

    pub(super) fn hashes(&self) -> &[u32] {
        &self.0
    }

    pub(super) fn intersects(&self, other: &Self) -> bool {
        self.0.iter().any(|hash| other.0.binary_search(hash).is_ok())
    }

    /// Returns whether most of the smaller set is in the larger.
    pub(super) fn shares_most(&self, other: &Self) -> bool {
        // Both samples are complete up to this hash.
        let bound =
            self.0.get(K - 1).into_iter().chain(other.0.get(K - 1)).min().unwrap_or(&u32::MAX);
        let sampled = |sketch: &Self| sketch.0.partition_point(|hash| hash <= bound);
        self.shares_several(other) && self.shared(other) * 2 > sampled(self).min(sampled(other))
    }

    /// Returns whether the sets share more items than chance explains.
    pub(super) fn shares_several(&self, other: &Self) -> bool {
        self.shared(other) >= SHARED_MIN
    }

    fn shared(&self, other: &Self) -> usize {
        self.0.iter().filter(|hash| other.0.binary_search(hash).is_ok()).count()
    }

    pub(crate) fn overlap(&self, other: &Self) -> Overlap {
        let union: BTreeSet<u32> = self.0.iter().chain(&other.0).copied().collect();
        let differs = |hash: &&u32| {
            self.0.binary_search(hash).is_err() || other.0.binary_search(hash).is_err()
        };
        Overlap {
            sampled: union.len().min(K),
            differing: union.iter().take(K).filter(differs).count(),
        }
    }
}

impl Overlap {
    /// Returns the Jaccard similarity, from 0 to 1.
    pub(crate) fn similarity(self) -> f32 {
        super::share(self.sampled - self.differing, self.sampled)
    }
}
