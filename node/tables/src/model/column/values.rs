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

        if self.text.len() <= COPIED_BYTES_MAX {
            *self = self.select(order, self.text.len());
        } else {
            self.reorder_in_place(order, positions);
        }
    }

    /// Keeps the texts that are flagged, and all after the last flag, in their order and without a copy.
    pub(crate) fn retain(&mut self, is_kept: &[bool]) {
        let mut kept_byte_ranges = Vec::new();
        let mut run_start = 0;
        for flags in is_kept.chunk_by(bool::eq) {
            let end = run_start + u32::try_from(flags.len()).unwrap_or_default();
            if flags.first() == Some(&true) {
                kept_byte_ranges.push(self.range(run_start).start..self.range(end - 1).end);
            }
            run_start = end;
        }
        if run_start < self.len() {
            kept_byte_ranges.push(self.range(run_start).start..self.text.len());
        }
        self.text = keep_ranges(core::mem::take(&mut self.text), &kept_byte_ranges);

        let mut old_start = 0;
        let mut new_end = 0;
        let mut is_kept = is_kept.iter();
        self.ends.retain_mut(|end| {
            let length = *end - core::mem::replace(&mut old_start, *end);
            let is_kept = is_kept.next().is_none_or(|is_kept| *is_kept);
            new_end += if is_kept { length } else { 0 };
            *end = new_end;
            is_kept
        });
    }

    /// Moves the texts to the end of their buffer a quarter at a time, because a copy would double
    /// their memory.
    fn reorder_in_place(&mut self, order: &[u32], positions: &[u32]) {
        let mut bytes = core::mem::take(&mut self.text).into_bytes();
        let mut lengths = vec![0; order.len()];
        let mut ranges = Vec::new();
        let mut sorted_from = bytes.len();
        let mut unmoved_count = order.len();
        let mut moved_text = Vec::with_capacity(bytes.len() / 3);

        for quarter in order.rchunks(order.len() / 4 + 1) {
            unmoved_count -= quarter.len();
            let mut length_slots = lengths.iter_mut().skip(unmoved_count);
            for numbers in quarter.chunks(AT_ONCE) {
                ranges.extend(numbers.iter().map(|number| self.range(*number)));
                prefetch(&bytes, &ranges);
                for (range, length) in ranges.drain(..).zip(&mut length_slots) {
                    *length = u32::try_from(range.len()).unwrap_or_default();
                    moved_text.extend_from_slice(bytes.get(range).unwrap_or_default());
                }
            }

            // The texts that have not moved yet are packed at the start, which frees room at the
            // end.
            let mut start = 0;
            let mut packed_end = 0;
            for (end, position) in self.ends.iter_mut().zip(positions) {
                if (*position as usize) < unmoved_count {
                    bytes.copy_within(start as usize..*end as usize, packed_end as usize);
                    packed_end += *end - start;
                }
                start = *end;
                *end = packed_end;
            }

            sorted_from -= moved_text.len();
            if let Some(target) = bytes.get_mut(sorted_from..sorted_from + moved_text.len()) {
                target.copy_from_slice(&moved_text);
            }
            moved_text.clear();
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

/// Returns a text with only these ascending ranges, which end at character boundaries.
fn keep_ranges(mut text: String, ranges: &[Range<usize>]) -> String {
    /// Moving the text once for each of so many ranges is quicker than validating Swedish text.
    const FEW_RANGES: usize = 12;

    if ranges.len() <= FEW_RANGES {
        let mut gap_end = text.len();
        for range in ranges.iter().rev() {
            text.drain(range.end..gap_end);
            gap_end = range.start;
        }
        text.drain(..gap_end);
        return text;
    }

    let mut bytes = text.into_bytes();
    let mut kept_length = 0;
    for range in ranges {
        bytes.copy_within(range.clone(), kept_length);
        kept_length += range.len();
    }
    bytes.truncate(kept_length);
    String::from_utf8(bytes).unwrap_or_default()
}

/// Texts are far apart in memory. Loading this many at once saves most of the waiting.
pub(crate) const AT_ONCE: usize = 256;

/// Loads parts of a text into the processor's cache.
pub(crate) fn prefetch(text: &[u8], ranges: &[Range<usize>]) {
    let byte = |at: usize| text.get(at).copied().unwrap_or_default();
    black_box(ranges.iter().fold(0, |sum, range| sum ^ byte(range.start) ^ byte(range.end)));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_are_retained_between_few_or_many_gaps() {
        let texts = crate::text::bytes::random_texts(&["a", "å", "€"], 12, 2_000);

        for dropped_every in [1, 2, 50, 500, 5_000] {
            let is_kept: Vec<bool> = (0..texts.len()).map(|at| at % dropped_every != 0).collect();
            let mut values = Values::default();
            for text in &texts {
                values.add(text);
            }

            values.retain(&is_kept);

            let kept = texts.iter().zip(&is_kept).filter(|(_, is_kept)| **is_kept);
            let expected: Vec<&str> = kept.map(|(text, _)| text.as_str()).collect();
            assert_eq!(values.iter().collect::<Vec<_>>(), expected);
            assert_eq!(values.text, expected.concat());
        }
    }
}
