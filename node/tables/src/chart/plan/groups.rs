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

    #[test]
    fn groups_are_counted_as_sets_of_values_are() {
        let line = |n: u32| {
            let half = if n.is_multiple_of(5) { String::new() } else { format!("h{}", n / 2) };
            format!("a{};b{};c{};{half};u{n}\n", n % 2, n % 6, n * n % 397)
        };
        let file = ["A;B;C;H;U\n".to_owned(), (0..600).map(line).collect()].concat();
        let table = read(file.as_bytes(), Hint::default()).unwrap().remove(0);
        let scan = Scan::in_memory(&table);
        let mut rows = Bits::none(600);
        (0..600).filter(|row| row % 7 != 0).for_each(|row| rows.insert(row));
        let columns = || scan.columns().map(Some).chain([None]);
        for pair in columns().flat_map(|first| columns().map(move |second| [first, second])) {
            let key = |row: u32| pair.map(|cells| cells.map(|it| it.column.value(row as usize)));
            let kept = || rows.iter_from(0).filter(|row| !key(*row).contains(&Some("")));
            let groups = Groups::new(&rows, pair, usize::MAX);
            let count = kept().map(key).collect::<BTreeSet<_>>().len();
            assert_eq!((groups.rows(), groups.count()), (kept().count(), Some(count)));
            for cells in scan.columns() {
                let keys = kept().map(|row| (key(row), cells.column.value(row as usize)));
                let split = keys.collect::<BTreeSet<_>>().len();
                assert_eq!(
                    (groups.count_with(cells), groups.differ_in(cells)),
                    (Some(split), split > count)
                );
            }
        }
    }
}
