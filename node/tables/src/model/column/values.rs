//! The texts of a column's dictionary, stored end to end in one buffer.

use core::hint::black_box;
use core::ops::Range;

/// A list of strings, stored end to end in one buffer.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Values {
    pub(crate) text: String,
    /// The end offset of each string.
    pub(crate) ends: Vec<u32>,
}

impl Values {
    pub(crate) fn len(&self) -> u32 {
        u32::try_from(self.ends.len()).unwrap_or(u32::MAX)
    }

    /// Returns a string by its number, or an empty one if the number is out of range.
    #[inline]
    pub(crate) fn text(&self, number: u32) -> &str {
        self.text.get(self.range(number)).unwrap_or_default()
    }

    /// Returns the strings in order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &str> {
        let mut start = 0;
        self.ends.iter().map(move |end| {
            let end = *end as usize;
            self.text.get(core::mem::replace(&mut start, end)..end).unwrap_or_default()
        })
    }

    /// Returns the bytes of a string, which avoids the check for character boundaries.
    #[inline]
    pub(crate) fn bytes(&self, number: u32) -> &[u8] {
        self.text.as_bytes().get(self.range(number)).unwrap_or_default()
    }

    #[inline]
    fn range(&self, number: u32) -> Range<usize> {
        let end_of = |number: u32| self.ends.get(number as usize).copied().unwrap_or(0) as usize;
        number.checked_sub(1).map_or(0, end_of)..end_of(number)
    }

    /// Returns the texts with these numbers. Their expected length is `bytes`.
    pub(crate) fn select(&self, numbers: &[u32], bytes: usize) -> Self {
        let text = String::with_capacity(bytes);
        let mut selected = Self { text, ends: Vec::with_capacity(numbers.len()) };
        let mut ranges = Vec::new();
        for numbers in numbers.chunks(AT_ONCE) {
            ranges.extend(numbers.iter().map(|number| self.range(*number)));
            prefetch(self.text.as_bytes(), &ranges);
            for range in ranges.drain(..) {
                selected.add(self.text.get(range).unwrap_or_default());
            }
        }
        selected
    }

    /// Returns the length of the longest string.
    pub(crate) fn longest(&self) -> u32 {
        let starts = [0].iter().chain(&self.ends);
        starts.zip(&self.ends).map(|(start, end)| end - start).max().unwrap_or(0)
    }

    /// Keeps the texts in `order`. `positions` has each text's position there.
    pub(super) fn reorder(&mut self, order: &[u32], positions: &[u32]) {
        const COPIED_BYTES_MAX: usize = if cfg!(test) { 16 } else { 64 << 20 };

        // Unsorted texts, and timestamps that came in order, are followed only by missing values.
        let first = order.first().copied().unwrap_or(0);
        let consecutive =
            order.iter().zip(first..).take_while(|(code, next)| *code == next).count();
        let (run, others) = order.split_at(consecutive);

        if let Some(last) = run.last()
            && others.len() <= run.len() / 16
        {
            let moved = self.select(others, 0);
            self.keep_range(first..last + 1);
            for number in 0..moved.len() {
                self.add(moved.text(number));
            }
        } else if self.text.len() <= COPIED_BYTES_MAX {
            *self = self.select(order, self.text.len());
        } else {
            self.reorder_in_place(order, positions);
        }
    }

    /// Drops the texts before and after a range of numbers, which is not empty.
    fn keep_range(&mut self, numbers: Range<u32>) {
        let start = self.range(numbers.start).start;
        self.text.truncate(self.range(numbers.end - 1).end);
        self.text.drain(..start);

        self.ends.truncate(numbers.end as usize);
        self.ends.drain(..numbers.start as usize);
        let dropped_bytes = u32::try_from(start).unwrap_or_default();
        for end in &mut self.ends {
            *end -= dropped_bytes;
        }
    }

    /// Moves the texts to the end of their buffer a quarter at a time, because a copy would double
    /// their memory.
    fn reorder_in_place(&mut self, order: &[u32], positions: &[u32]) {
        let mut bytes = core::mem::take(&mut self.text).into_bytes();
        let mut lengths = vec![0; order.len()];
        let mut ranges = Vec::new();
        let mut sorted_from = bytes.len();
        let mut left = order.len();
        let mut moved = Vec::with_capacity(bytes.len() / 3);

        for part in order.rchunks(order.len() / 4 + 1) {
            left -= part.len();
            let mut slots = lengths.iter_mut().skip(left);
            for numbers in part.chunks(AT_ONCE) {
                ranges.extend(numbers.iter().map(|number| self.range(*number)));
                prefetch(&bytes, &ranges);
                for (range, length) in ranges.drain(..).zip(&mut slots) {
                    *length = u32::try_from(range.len()).unwrap_or_default();
                    moved.extend_from_slice(bytes.get(range).unwrap_or_default());
                }
            }

            // The texts that have not moved yet are packed at the start, which frees room at the
            // end.
            let mut start = 0;
            let mut kept = 0;
            for (end, position) in self.ends.iter_mut().zip(positions) {
                if (*position as usize) < left {
                    bytes.copy_within(start as usize..*end as usize, kept as usize);
                    kept += *end - start;
                }
                start = *end;
                *end = kept;
            }

            sorted_from -= moved.len();
            if let Some(target) = bytes.get_mut(sorted_from..sorted_from + moved.len()) {
                target.copy_from_slice(&moved);
            }
            moved.clear();
        }

        bytes.drain(..sorted_from);

        // The lengths become end offsets.
        let mut end = 0;
        for length in &mut lengths {
            end += *length;
            *length = end;
        }
        *self = Self { text: String::from_utf8(bytes).unwrap_or_default(), ends: lengths };
    }

    /// Appends a string and returns its number. Returns `None` if its end offset would exceed 32
    /// bits.
    #[inline]
    pub(crate) fn add(&mut self, text: &str) -> Option<u32> {
        let number = self.len();
        let end = u32::try_from(self.text.len() + text.len()).ok()?;
        self.text.push_str(text);
        self.ends.push(end);
        Some(number)
    }
}

/// Texts are far apart in memory. Loading this many at once saves most of the waiting.
pub(crate) const AT_ONCE: usize = 256;

/// Loads parts of a text into the processor's cache.
pub(crate) fn prefetch(text: &[u8], ranges: &[Range<usize>]) {
    let byte = |at: usize| text.get(at).copied().unwrap_or_default();
    black_box(ranges.iter().fold(0, |sum, range| sum ^ byte(range.start) ^ byte(range.end)));
}
