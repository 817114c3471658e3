//! Finds the rows of delimited text that an unquoted delimiter or line break has damaged.

use super::Layout;

/// How many rows decide the usual number of cells.
const SAMPLE_ROWS: usize = 1_000;

/// Returns the rows that have too many cells, or that are pieces of a row. Some programs leave out the
/// empty cells at the end of a row, so one that is a little short does not count by itself.
pub(super) fn find<'a>(
    layout: &Layout,
    lengths: &'a [u16],
) -> impl Iterator<Item = usize> + use<'a> {
    let length = move |row: usize| lengths.get(row).map_or(0, |cells| usize::from(*cells));
    let step = layout.data.len().div_ceil(SAMPLE_ROWS).max(1);
    let mut sample: Vec<usize> = layout.data.clone().step_by(step).map(length).collect();
    sample.sort_unstable();
    let median = sample.get(sample.len() / 2).copied().unwrap_or_default();
    let longest_expected = layout.header.iter().map(|row| length(*row)).fold(median, usize::max);
    layout.data.clone().filter(move |row| {
        let cells = length(*row);
        let is_far_too_short = || cells * 2 < median;
        // A line break splits one cell in two, so the pieces have one cell more than a row.
        let is_completed_by_next = || cells + length(row + 1) == median + 1;
        cells > longest_expected
            || (cells < median && (is_far_too_short() || is_completed_by_next()))
    })
}
