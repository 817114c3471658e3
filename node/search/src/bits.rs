//! A set of entries, with one bit for each.

/// A set of the numbers below some end.
#[derive(Debug, Clone, Default)]
pub(crate) struct Bits(Vec<u64>);

impl Bits {
    pub(crate) fn with_capacity(end: u32) -> Self {
        Self(vec![0; end.div_ceil(u64::BITS) as usize])
    }

    pub(crate) fn insert(&mut self, number: u32) {
        self.extend([number]);
    }

    pub(crate) fn extend(&mut self, numbers: impl IntoIterator<Item = u32>) {
        let words = self.0.as_mut_slice();
        for number in numbers {
            if let Some(bits) = words.get_mut((number / u64::BITS) as usize) {
                *bits |= 1 << (number % u64::BITS);
            }
        }
    }

    pub(crate) fn contains(&self, number: u32) -> bool {
        let bits = self.0.get((number / u64::BITS) as usize);
        bits.is_some_and(|bits| bits >> (number % u64::BITS) & 1 == 1)
    }

    /// Returns the words of the set. The lowest bit of the first stands for zero.
    pub(crate) fn words(&self) -> &[u64] {
        &self.0
    }

    /// Adds the members of a set with the same end.
    pub(crate) fn union_with(&mut self, other: &Self) {
        self.0.iter_mut().zip(&other.0).for_each(|(own, other)| *own |= other);
    }

    /// Keeps the members of a set with the same end.
    pub(crate) fn intersect_with(&mut self, other: &Self) {
        self.0.iter_mut().zip(&other.0).for_each(|(own, other)| *own &= other);
    }

    pub(crate) fn count(&self) -> u32 {
        self.0.iter().map(|bits| bits.count_ones()).sum()
    }

    pub(crate) fn clear(&mut self) {
        self.0.fill(0);
    }

    /// Iterates over the members from `first` on.
    pub(crate) fn iter_from(&self, first: u32) -> impl Iterator<Item = u32> {
        let mut word = first / u64::BITS;
        let from_first = u64::MAX << (first % u64::BITS);
        let mut bits = self.0.get(word as usize).map_or(0, |bits| bits & from_first);

        core::iter::from_fn(move || {
            while bits == 0 {
                word += 1;
                bits = *self.0.get(word as usize)?;
            }
            let lowest = bits.trailing_zeros();
            // This clears the lowest set bit.
            bits &= bits - 1;
            Some(word * u64::BITS + lowest)
        })
    }
}
