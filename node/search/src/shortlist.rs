//! The entries that are scored for a question. Their scores are plain arrays, in the order of the list.

use tantivy::Score;

use crate::bits::Bits;

/// The position of an entry among those of all segments.
pub(crate) type Entry = u32;

/// Some entries, in order.
pub(crate) struct Shortlist {
    /// Each word of the entries' bit set, after the number of entries before it.
    words: Vec<(u32, u64)>,
    count: u32,
}

impl Shortlist {
    pub(crate) fn new(entries: &Bits) -> Self {
        let mut count = 0;
        let words = entries.words().iter().map(|bits| {
            let before = count;
            count += bits.count_ones();
            (before, *bits)
        });
        Self { words: words.collect(), count }
    }

    /// Returns the position of an entry on the list.
    pub(crate) fn position(&self, entry: Entry) -> Option<usize> {
        let (before, bits) = self.words.get((entry / u64::BITS) as usize)?;
        let own = 1 << (entry % u64::BITS);
        (bits & own != 0).then(|| (before + (bits & (own - 1)).count_ones()) as usize)
    }

    /// Returns a score of zero for each entry.
    pub(crate) fn zero_scores(&self) -> Vec<Score> {
        vec![0.0; self.count as usize]
    }

    /// Keeps the higher of a new score and the one that an entry has, if the entry is on the list.
    pub(crate) fn raise(&self, scores: &mut [Score], entry: Entry, score: impl FnOnce() -> Score) {
        if let Some(before) = self.position(entry).and_then(|position| scores.get_mut(position)) {
            *before = higher(*before, score());
        }
    }
}

/// Like [`f32::max`] for numbers. That one also provides for NaN, which makes it slower.
pub(crate) fn higher(one: Score, other: Score) -> Score {
    if one > other { one } else { other }
}

/// Adds a multiple of each score to its sum.
pub(crate) fn add_weighted(sums: &mut [Score], scores: &[Score], times: Score) {
    for (sum, score) in sums.iter_mut().zip(scores) {
        *sum += times * score;
    }
}
