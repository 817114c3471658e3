//! Counts the rows of each value in about one byte, because millions of values may occur once each.

use std::collections::BTreeMap;

pub(super) struct RowCounts {
    /// The count of each code, modulo 256.
    remainders: Vec<u8>,
    /// The rest of the count, for the codes that have 256 rows or more.
    multiples: BTreeMap<u32, usize>,
}

impl RowCounts {
    pub(super) fn new(values: usize) -> Self {
        Self { remainders: vec![0; values], multiples: BTreeMap::new() }
    }

    /// Counts a row, unless no value has its code.
    #[inline]
    pub(super) fn add(&mut self, code: u32) {
        let Some(remainder) = self.remainders.get_mut(code as usize) else { return };
        *remainder = remainder.wrapping_add(1);
        if *remainder == 0 {
            self.carry(code);
        }
    }

    #[cold]
    #[inline(never)]
    fn carry(&mut self, code: u32) {
        *self.multiples.entry(code).or_default() += 256;
    }

    pub(super) fn in_code_order(self) -> impl Iterator<Item = usize> {
        let mut multiples = self.multiples.into_iter().peekable();
        (0..).zip(self.remainders).map(move |(code, remainder)| {
            let multiple = multiples.next_if(|(counted, _)| *counted == code);
            multiple.map_or(0, |(_, rows)| rows) + usize::from(remainder)
        })
    }
}
