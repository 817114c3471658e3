//! Groups the rows of a chart by their values, to find the columns that tell them apart.

use crate::limits::CHART_GROUPS_MAX;
use crate::query::group::numbering::{Key, Numbering, Spread, count_groups};
use crate::store::bits::Bits;
use crate::store::scan::Cells;

/// Rows, grouped by their values in up to two columns. Rows with a blank there are left out.
pub(super) struct Groups<'t> {
    rows: Bits,
    keys: Vec<Key<'t>>,
    /// A count that needs more groups in memory than this is `None`.
    limit: usize,
}

impl<'t> Groups<'t> {
    pub(super) fn new(rows: &Bits, columns: [Option<Cells<'t>>; 2], limit: usize) -> Self {
        let mut rows = rows.clone();
        let columns = columns.into_iter().flatten();
        for cells in columns.clone() {
            cells.remove_rows(&mut rows, &cells.blanks());
        }
        Self { rows, keys: columns.map(Key::new).collect(), limit }
    }

    pub(super) fn count(&self) -> Option<usize> {
        count_groups(&self.rows, &self.keys, self.limit)
    }

    pub(super) fn rows(&self) -> usize {
        self.rows.count()
    }

    /// Returns how many groups there would be if they were also grouped by a column.
    pub(super) fn count_with(&self, cells: Cells<'t>) -> Option<usize> {
        if cells.is_unique() {
            return Some(self.rows());
        }
        // This is asked of every column, so it is limited even for a table in memory.
        let limit = self.limit.min(CHART_GROUPS_MAX);
        count_groups(&self.rows, &[&self.keys[..], &[Key::new(cells)]].concat(), limit)
    }

    /// Returns whether the rows of some group differ in a column. With too many groups to check,
    /// they are assumed to.
    pub(super) fn differ_in(&self, cells: Cells<'_>) -> bool {
        let mut spread = Spread::new(cells);
        let add =
            |block, positions: &[u32], ids: &[u32], count| spread.add(block, positions, ids, count);
        Numbering::new(&self.rows, &self.keys, self.limit, add).is_none() || spread.is_mixed
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::read::{Hint, read};
    use crate::store::scan::Scan;

    /// Returns five columns with two to 600 distinct values. One of them has empty cells.
    fn table_of_600_rows() -> crate::Table {
        let line = |n: u32| {
            let half = if n.is_multiple_of(5) { String::new() } else { format!("h{}", n / 2) };
            format!("a{};b{};c{};{half};u{n}\n", n % 2, n % 6, n * n % 397)
        };
        let file = ["A;B;C;H;U\n".to_owned(), (0..600).map(line).collect()].concat();
        read(file.as_bytes(), Hint::default()).unwrap().remove(0)
    }

    fn cell(cells: Cells<'_>, row: u32) -> &str {
        cells.column.value(row as usize)
    }

    /// Checks the groups of `rows` by up to two columns against a set of their values.
    fn assert_groups_match_a_set<'t>(
        scan: &'t Scan<'t>,
        rows: &Bits,
        pair: [Option<Cells<'t>>; 2],
    ) {
        let key = |row: u32| pair.map(|column| column.map(|cells| cell(cells, row)));
        let rows_with_key: Vec<u32> =
            rows.iter_from(0).filter(|row| !key(*row).contains(&Some(""))).collect();
        let keys: BTreeSet<_> = rows_with_key.iter().map(|row| key(*row)).collect();

        let groups = Groups::new(rows, pair, usize::MAX);

        assert_eq!(groups.rows(), rows_with_key.len());
        assert_eq!(groups.count(), Some(keys.len()));
        for extra in scan.columns() {
            let finer_keys: BTreeSet<_> =
                rows_with_key.iter().map(|row| (key(*row), cell(extra, *row))).collect();
            assert_eq!(groups.count_with(extra), Some(finer_keys.len()));
            assert_eq!(groups.differ_in(extra), finer_keys.len() > keys.len());
        }
    }

    #[test]
    fn groups_by_any_two_columns_are_counted_as_a_set_of_their_values_is() {
        let table = table_of_600_rows();
        let scan = Scan::in_memory(&table);
        let mut most_rows = Bits::none(600);
        (0..600).filter(|row| row % 7 != 0).for_each(|row| most_rows.insert(row));
        let each_column_or_none = || scan.columns().map(Some).chain([None]);

        for first in each_column_or_none() {
            for second in each_column_or_none() {
                assert_groups_match_a_set(&scan, &most_rows, [first, second]);
            }
        }
    }
}
