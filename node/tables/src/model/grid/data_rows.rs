//! The rows of a grid that become the rows of a table.

use core::ops::Range;

/// A range of rows, without those that repeat the header. A list of all would take eight bytes for
/// each row of a large file.
#[derive(Debug, Clone)]
pub(crate) struct DataRows {
    pub(crate) range: Range<usize>,
    /// The rows in the range that are left out, in ascending order.
    pub(crate) skipped: Vec<usize>,
}

impl From<Range<usize>> for DataRows {
    fn from(range: Range<usize>) -> Self {
        Self { range, skipped: Vec::new() }
    }
}

impl DataRows {
    pub(crate) fn len(&self) -> usize {
        self.range.len() - self.skipped.len()
    }

    /// Returns the runs of consecutive rows, some of which may be empty.
    pub(crate) fn runs(&self) -> impl Iterator<Item = Range<usize>> {
        let starts = [self.range.start].into_iter().chain(self.skipped.iter().map(|row| row + 1));
        let ends = self.skipped.iter().copied().chain([self.range.end]);
        starts.zip(ends).map(|(start, end)| start..end)
    }

    /// Returns the index in the table of one of the grid's rows, if it is data.
    pub(crate) fn position(&self, row: usize) -> Option<usize> {
        let skipped_before = self.skipped.binary_search(&row).err()?;
        self.range.contains(&row).then(|| row - self.range.start - skipped_before)
    }
}
