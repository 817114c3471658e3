//! A set of small numbers, such as rows or codes, that takes one bit for each possible member.

use core::ops::Range;

/// A subset of `0..len`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Bits {
    words: Vec<u64>,
    len: usize,
}

impl Bits {
    /// Returns the empty subset of `0..len`.
    pub(crate) fn none(len: usize) -> Self {
        Self { words: vec![0; len.div_ceil(64)], len }
    }

    /// Returns all of `0..len`.
    pub(crate) fn all(len: usize) -> Self {
        let mut bits = Self::none(len);
        bits.invert();
        bits
    }

    /// Returns the subset of `0..len` that has these members.
    pub(crate) fn of(len: usize, members: &[u32]) -> Self {
        let mut bits = Self::none(len);
        for member in members {
            bits.insert(*member);
        }
        bits
    }

    pub(crate) fn contains(&self, member: u32) -> bool {
        self.words.get(member as usize / 64).is_some_and(|word| word >> (member % 64) & 1 == 1)
    }

    pub(crate) fn insert(&mut self, member: u32) {
        let is_possible = (member as usize) < self.len;
        if is_possible && let Some(word) = self.words.get_mut(member as usize / 64) {
            *word |= 1 << (member % 64);
        }
    }

    pub(crate) fn insert_range(&mut self, members: Range<u32>) {
        let start = members.start as usize;
        let end = self.len.min(members.end as usize);
        let words = self.words.iter_mut().enumerate().take(end.div_ceil(64)).skip(start / 64);
        for (index, word) in words {
            *word |= lowest_bits(end - index * 64) & !lowest_bits(start.saturating_sub(index * 64));
        }
    }

    pub(crate) fn invert(&mut self) {
        for (index, word) in self.words.iter_mut().enumerate() {
            *word = !*word & lowest_bits(self.len - index * 64);
        }
    }

    /// Adds the members of a set of the same length.
    pub(crate) fn union(&mut self, other: &Self) {
        self.words.iter_mut().zip(&other.words).for_each(|(word, other)| *word |= other);
    }

    /// Keeps the members that a set of the same length has too.
    pub(crate) fn intersect(&mut self, other: &Self) {
        self.words.iter_mut().zip(&other.words).for_each(|(word, other)| *word &= other);
    }

    /// Removes the members of a set of the same length.
    pub(crate) fn subtract(&mut self, other: &Self) {
        self.words.iter_mut().zip(&other.words).for_each(|(word, other)| *word &= !other);
    }

    /// Counts the members in a range.
    pub(crate) fn count_in(&self, range: &Range<u32>) -> u64 {
        let start = range.start as usize;
        let end = range.end as usize;
        let words = self.words.iter().enumerate().take(end.div_ceil(64)).skip(start / 64);
        let mask = |index: usize| {
            lowest_bits(end - index * 64) & !lowest_bits(start.saturating_sub(index * 64))
        };
        words.map(|(index, word)| u64::from((word & mask(index)).count_ones())).sum()
    }

    pub(crate) fn count(&self) -> usize {
        self.words.iter().map(|word| word.count_ones() as usize).sum()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.words.iter().all(|word| *word == 0)
    }

    /// Returns the members from `first` on, in order.
    pub(crate) fn iter_from(&self, first: u32) -> impl Iterator<Item = u32> {
        let words = self.words.get(first as usize / 64..).unwrap_or_default();
        let members =
            (first / 64..).zip(words).flat_map(|(index, word)| members_of_word(index, *word));
        members.skip_while(move |member| *member < first)
    }

    /// Returns up to `count` members from `first` on, in order.
    pub(crate) fn list_from(&self, first: u32, count: usize) -> Vec<u32> {
        let mut list = Vec::with_capacity(count + 64);
        let words = self.words.get(first as usize / 64..).unwrap_or_default();
        // Only the first word has bits before `first`.
        let mut mask = !lowest_bits(first as usize % 64);
        for (index, word) in (first / 64..).zip(words) {
            if list.len() >= count {
                break;
            }
            match word & mask {
                u64::MAX => list.extend(index * 64..index * 64 + 64),
                partial => list.extend(members_of_word(index, partial)),
            }
            mask = u64::MAX;
        }
        list.truncate(count);
        list
    }

    /// Returns the member that has `count` smaller ones.
    pub(crate) fn nth(&self, mut count: usize) -> Option<u32> {
        for (index, word) in (0..).zip(&self.words) {
            match count.checked_sub(word.count_ones() as usize) {
                Some(left) => count = left,
                None => return members_of_word(index, *word).nth(count),
            }
        }
        None
    }

    /// Calls `visit` with each block of `size` numbers that has members, and with the positions of
    /// the members in it. `size` is a multiple of 64.
    pub(crate) fn each_block(&self, size: usize, mut visit: impl FnMut(Range<usize>, &[u32])) {
        let mut positions = Vec::with_capacity(size.min(self.len));
        for (words, start) in self.words.chunks(size / 64).zip((0..).step_by(size)) {
            positions.clear();
            for (index, word) in (0..).zip(words) {
                if *word == u64::MAX {
                    positions.extend(index * 64..index * 64 + 64);
                } else {
                    positions.extend(members_of_word(index, *word));
                }
            }
            if !positions.is_empty() {
                visit(start..self.len.min(start + size), &positions);
            }
        }
    }

    /// Calls `narrow` with the words of each block of `size` numbers that has members. It may only
    /// clear bits. `size` is a multiple of 64.
    pub(crate) fn narrow(&mut self, size: usize, mut narrow: impl FnMut(Range<usize>, &mut [u64])) {
        for (words, start) in self.words.chunks_mut(size / 64).zip((0..).step_by(size)) {
            if words.iter().any(|word| *word != 0) {
                narrow(start..self.len.min(start + size), words);
            }
        }
    }
}

/// Returns a word whose lowest `count` bits are set.
const fn lowest_bits(count: usize) -> u64 {
    if count >= 64 { u64::MAX } else { (1 << count) - 1 }
}

/// Returns the members in the word with this index.
fn members_of_word(index: u32, mut word: u64) -> impl Iterator<Item = u32> {
    core::iter::from_fn(move || {
        let bit = word.trailing_zeros();
        word &= word.checked_sub(1)?;
        Some(index * 64 + bit)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_has_exactly_its_members_at_every_word_boundary() {
        // The set spans three words of 64 bits, and some ranges reach beyond its end.
        let size = 130;
        for start in 0..135 {
            for end in 0..135 {
                let members: Vec<u32> = (start..end.min(130)).collect();
                let first_in_second_word = members.iter().copied().find(|member| *member >= 65);

                let mut bits = Bits::none(size);
                bits.insert_range(start..end);

                assert_eq!(bits.iter_from(0).collect::<Vec<_>>(), members);
                assert_eq!(bits.nth(70), members.get(70).copied());
                assert_eq!(bits.iter_from(65).next(), first_in_second_word);

                bits.invert();
                assert_eq!(bits.count(), size - members.len());
            }
        }
    }
}
