//! A set of entry numbers, as a bit set.

/// A set of the numbers below some end.
#[derive(Debug, Default)]
pub(crate) struct Bits(Vec<u64>);

impl Bits {
    pub(crate) fn below(end: u32) -> Self {
        Self(vec![0; end.div_ceil(u64::BITS) as usize])
    }

    pub(crate) fn insert(&mut self, number: u32) {
        if let Some(bits) = self.0.get_mut((number / u64::BITS) as usize) {
            *bits |= 1 << (number % u64::BITS);
        }
    }

    pub(crate) fn count(&self) -> u32 {
        self.0.iter().map(|bits| bits.count_ones()).sum()
    }

    pub(crate) fn clear(&mut self) {
        self.0.fill(0);
    }

    /// Iterates over the members from `first` on.
    pub(crate) fn onwards(&self, first: u32) -> impl Iterator<Item = u32> {
        let mut at = first / u64::BITS;
        let mut bits =
            self.0.get(at as usize).map_or(0, |bits| bits & u64::MAX << (first % u64::BITS));
        core::iter::from_fn(move || {
            while bits == 0 {
                at += 1;
                bits = *self.0.get(at as usize)?;
            }
            let lowest = bits.trailing_zeros();
            bits &= bits - 1;
            Some(at * u64::BITS + lowest)
        })
    }
}
