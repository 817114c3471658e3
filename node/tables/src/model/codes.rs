//! The code of each row of a column, in as few bytes as the greatest code needs.

use core::ops::Range;

/// A list of codes. Most columns have few distinct values, and then take one byte for each row.
#[derive(Debug, Clone)]
pub(crate) enum Codes {
    One(Vec<u8>),
    Two(Vec<u16>),
    Four(Vec<u32>),
}

/// Evaluates an expression with the list, whatever its width is.
macro_rules! with {
    ($codes:expr, $list:ident => $body:expr) => {
        match $codes {
            Codes::One($list) => $body,
            Codes::Two($list) => $body,
            Codes::Four($list) => $body,
        }
    };
}

fn wide(code: impl Into<u32>) -> u32 {
    code.into()
}

fn narrow<T: TryFrom<u32> + Default>(code: u32) -> T {
    code.try_into().unwrap_or_default()
}

fn append<T: TryFrom<u32> + Default>(list: &mut Vec<T>, codes: impl Iterator<Item = u32>) {
    list.extend(codes.map(narrow::<T>));
}

impl Default for Codes {
    fn default() -> Self {
        Self::One(Vec::new())
    }
}

impl From<Vec<u32>> for Codes {
    fn from(codes: Vec<u32>) -> Self {
        Self::Four(codes)
    }
}

impl PartialEq for Codes {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl Codes {
    #[inline]
    pub(crate) const fn len(&self) -> usize {
        with!(self, list => list.len())
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    #[inline]
    pub(crate) fn get(&self, row: usize) -> Option<u32> {
        with!(self, list => list.get(row).copied().map(wide))
    }

    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = u32> + ExactSizeIterator {
        (0..self.len()).map(|row| self.get(row).unwrap_or_default())
    }

    /// Appends the codes of those of the rows that exist to `out`.
    pub(crate) fn copy_to(&self, rows: Range<usize>, out: &mut Vec<u32>) {
        let rows = rows.start..rows.end.min(self.len());
        with!(self, list => out.extend(list.get(rows).unwrap_or_default().iter().copied().map(wide)));
    }

    /// Widens the list so that it can hold a code.
    #[inline]
    fn admit(&mut self, code: u32) {
        let mut wider = match (&*self, code) {
            (Self::One(_), 0x100..0x1_0000) => Self::Two(Vec::new()),
            (Self::One(_) | Self::Two(_), 0x1_0000..) => Self::Four(Vec::new()),
            _ => return,
        };
        wider.reserve_exact(with!(&*self, list => list.capacity()));
        with!(&mut wider, list => append(list, self.iter()));
        *self = wider;
    }

    pub(crate) fn reserve_exact(&mut self, more: usize) {
        with!(self, list => list.reserve_exact(more));
    }

    #[inline]
    pub(crate) fn push(&mut self, code: u32) {
        self.admit(code);
        with!(self, list => list.push(narrow(code)));
    }

    pub(crate) fn extend_from_slice(&mut self, codes: &[u32]) {
        self.admit(codes.iter().fold(0, |all, code| all | code));
        with!(self, list => append(list, codes.iter().copied()));
    }

    /// Sets the length. New rows get the code 0.
    pub(crate) fn resize(&mut self, rows: usize) {
        with!(self, list => list.resize(rows, 0));
    }

    pub(crate) fn truncate(&mut self, rows: usize) {
        self.resize(rows.min(self.len()));
    }

    /// Gives some rows the code of the first of them.
    pub(crate) fn repeat_first(&mut self, rows: Range<usize>) {
        with!(self, list => if let Some([first, rest @ ..]) = list.get_mut(rows) { rest.fill(*first); });
    }

    /// Keeps only those rows of some ascending runs that exist.
    pub(crate) fn keep(&mut self, runs: impl Iterator<Item = Range<usize>>) {
        let mut kept_rows = 0;
        for run in runs {
            let existing = run.start..run.end.min(self.len());
            if !existing.is_empty() {
                with!(self, list => list.copy_within(existing.clone(), kept_rows));
                kept_rows += existing.len();
            }
        }
        self.truncate(kept_rows);
    }

    /// Calls `visit` with each code. It is quicker than [`Self::iter`].
    #[inline]
    pub(crate) fn each(&self, mut visit: impl FnMut(u32)) {
        with!(self, list => for code in list { visit(wide(*code)); });
    }

    /// Replaces each code with its entry in a table, which is below `bound`.
    pub(crate) fn translate(&mut self, table: &[u32], bound: u32) {
        self.replace_each(bound, |code| table.get(code as usize).copied().unwrap_or(u32::MAX));
    }

    /// Replaces each code with the result of a function, which is below `bound`.
    pub(crate) fn replace_each(&mut self, bound: u32, new_code: impl Fn(u32) -> u32) {
        self.admit(bound.saturating_sub(1));
        with!(self, list => for code in list {
            *code = narrow(new_code(wide(*code)));
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_keep_their_values_as_the_list_widens() {
        let mut codes = Codes::default();
        let all = [1, 255, 256, 65_535, 65_536, 0];
        for code in all {
            codes.push(code);
        }
        assert!(codes.iter().eq(all));

        codes.keep([1..3, 4..5].into_iter());
        assert!(codes.iter().eq([255, 256, 65_536]));
    }

    #[test]
    fn a_translation_to_larger_codes_widens_the_list() {
        let mut codes = Codes::default();
        codes.extend_from_slice(&[0, 1]);

        codes.translate(&[256, 3], 257);

        assert!(codes.iter().eq([256, 3]));
    }
}
