//! Sets of a stored table's rows, for query languages that have more than a [`Request`] can state:
//! alternatives, conditions on row numbers, distinct rows, and a choice of where missing values sort.
//!
//! Invariant: spellings of one number, such as `1.5` and `1.50`, are equal in sorting and in
//! distinct rows, in columns of up to [`SPELLINGS_MAX`] values.
//!
//! [`Request`]: crate::Request
//! [`SPELLINGS_MAX`]: crate::limits::SPELLINGS_MAX

use core::ops::Range;
use std::collections::HashMap;

use foldhash::fast::RandomState;

use crate::limits::DISTINCT_ROWS_MAX;
use crate::query::cursor::Selection;
use crate::query::sort::{Order, SortColumn, first_spellings};
use crate::query::{Cursor, Query};
use crate::store::bits::Bits;
use crate::store::scan::{BLOCK, Scan};
use crate::store::{QueryError, TableFile, Unanswerable};
use crate::text::sentence::{Refusal, say, sentence};

/// Some rows of one table. It takes one bit for each of the table's rows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RowSet(pub(crate) Bits);

impl RowSet {
    /// Returns the number of rows.
    pub fn count(&self) -> usize {
        self.0.count()
    }

    /// Adds the rows of another set of the same table.
    pub fn union(&mut self, other: &Self) {
        self.0.union(&other.0);
    }

    /// Adds a row.
    #[doc(hidden)]
    pub fn insert(&mut self, row: u32) {
        self.0.insert(row);
    }

    /// Removes the rows of another set of the same table.
    #[doc(hidden)]
    pub fn subtract(&mut self, other: &Self) {
        self.0.subtract(&other.0);
    }

    /// Keeps the rows that another set of the same table has too.
    pub fn intersect(&mut self, other: &Self) {
        self.0.intersect(&other.0);
    }
}

impl TableFile {
    /// Returns the rows with these numbers, counted from zero.
    pub fn numbered_rows(&self, ranges: impl IntoIterator<Item = Range<u32>>) -> RowSet {
        let mut rows = Bits::none(self.rows());
        for range in ranges {
            rows.insert_range(range);
        }
        RowSet(rows)
    }

    /// Returns the rows that pass the filters and the search of a query.
    pub fn matching_rows(&self, query: &Query) -> Result<RowSet, QueryError> {
        let scan = self.scan();
        let rows = scan.matching(query);
        scan.finish(rows.map(RowSet))
    }

    /// Returns the rows that have an [odd](crate::Column::is_odd) cell in a column.
    pub fn odd_rows(&self, column: &str) -> Result<RowSet, QueryError> {
        let scan = self.scan();
        let mut rows = Bits::all(self.rows());
        let cells = scan.named(column)?;
        cells.keep_where(&mut rows, |code| cells.column.odd_codes().contains(&code));
        scan.finish(Ok(RowSet(rows)))
    }

    /// Keeps the first of the rows that are equal in all of some columns. It takes four bytes for
    /// each row of the set.
    pub fn distinct_rows(&self, rows: &RowSet, columns: &[&str]) -> Result<RowSet, QueryError> {
        let scan = self.scan();
        let firsts = distinct(&scan, &rows.0, columns);
        scan.finish(firsts.map(RowSet))
    }

    /// Prepares to read some columns of a set, in the order of `sort`. Ties are in the order of the
    /// file, or in the reverse order with `ties_descend`. `page` has the positions to read.
    pub fn read_rows(
        &self,
        rows: RowSet,
        columns: &[&str],
        (sort, ties_descend): (&[SortColumn<'_>], bool),
        page: Range<usize>,
    ) -> Result<Cursor, QueryError> {
        let scan = self.scan();
        let columns = columns.iter().map(|name| self.outline().demand_column(name));
        let columns = columns.collect::<Result<Vec<usize>, _>>()?;
        let order = if ties_descend || !sort.is_empty() {
            Order::new(&scan, &rows.0, sort, ties_descend).map(|order| Some(order.by_value(&scan)))
        } else {
            Ok(None)
        };
        let order = scan.finish(order)?;
        Ok(Cursor::of_rows(self, Selection::new(rows.0, columns, order, page)))
    }
}

fn distinct(scan: &Scan<'_>, rows: &Bits, columns: &[&str]) -> Result<Bits, Unanswerable> {
    // A group of equal rows is named by its first row, and each column splits the groups further.
    let mut group_of_row = vec![rows.iter_from(0).next().unwrap_or_default(); rows.count()];
    let mut codes = Vec::new();
    for name in columns {
        let cells = scan.named(name)?;
        let spellings = first_spellings(cells);
        let mut first_rows: HashMap<(u32, u32), u32, RandomState> = HashMap::default();
        let mut members = group_of_row.iter_mut().zip(rows.iter_from(0));
        rows.each_block(BLOCK, |block, positions| {
            if first_rows.len() <= DISTINCT_ROWS_MAX {
                cells.codes_in(block, positions, &mut codes);
                for (code, (group, row)) in codes.iter().zip(&mut members) {
                    let code = *spellings.get(*code as usize).unwrap_or(code);
                    *group = *first_rows.entry((*group, code)).or_insert(row);
                }
            }
        });

        if first_rows.len() > DISTINCT_ROWS_MAX {
            return Err(Unanswerable(Refusal::with_hint(
                sentence!(
                    "Fler än {DISTINCT_ROWS_MAX} rader är olika.",
                    "more than {DISTINCT_ROWS_MAX} rows are distinct"
                ),
                say("Välj färre kolumner, eller filtrera.", "use fewer columns, or a filter"),
            )));
        }
    }

    let mut first_rows = Bits::none(scan.rows);
    for first in group_of_row {
        first_rows.insert(first);
    }
    Ok(first_rows)
}

#[cfg(test)]
mod tests {
    use core::fmt::Write as _;

    use super::*;
    use crate::query::sort::WINDOW;
    use crate::{Hint, read};

    fn stored_table(file: &str) -> TableFile {
        TableFile::of(&read(file.as_bytes(), Hint::default()).unwrap()[0])
    }

    fn row_numbers(mut reader: Cursor) -> Vec<u32> {
        let mut places = Vec::new();
        while let Some(batch) = reader.next_batch().unwrap() {
            places.extend(batch.places());
        }
        places
    }

    const ASCENDING_TIES: bool = false;
    const DESCENDING_TIES: bool = true;

    /// Rows 0 and 2 have the number 1.5, rows 1 and 5 have 10, row 4 has 100, and row 3 has none.
    const NUMBERS_IN_TWO_SPELLINGS: &str = "Plats;Halt\na;1,50\nb;10\nc;1,5\nd;\ne;100\nf;10,0\n";

    const fn ascending(column: &str) -> SortColumn<'_> {
        SortColumn::new(column, false, false)
    }

    const fn descending(column: &str) -> SortColumn<'_> {
        SortColumn::new(column, true, false)
    }

    fn sorted_rows(file: &TableFile, sort: &[SortColumn<'_>], ties_descend: bool) -> Vec<u32> {
        let all = file.matching_rows(&Query::default()).unwrap();
        row_numbers(file.read_rows(all, &["Plats"], (sort, ties_descend), 0..9).unwrap())
    }

    #[test]
    fn spellings_of_one_number_are_ties_in_a_sort() {
        // Rows 0 and 2 have the number 1.5, rows 1 and 5 have 10, row 4 has 100, and row 3 has none.
        let file = stored_table(NUMBERS_IN_TWO_SPELLINGS);
        let missing_first = SortColumn { missing_first: true, ..descending("Halt") };
        let then_by_place = [ascending("Halt"), descending("Plats")];

        assert_eq!(sorted_rows(&file, &[ascending("Halt")], ASCENDING_TIES), [0, 2, 1, 5, 4, 3]);
        assert_eq!(sorted_rows(&file, &[descending("Halt")], DESCENDING_TIES), [4, 5, 1, 2, 0, 3]);
        assert_eq!(sorted_rows(&file, &[missing_first], ASCENDING_TIES), [3, 4, 1, 5, 0, 2]);
        assert_eq!(sorted_rows(&file, &then_by_place, ASCENDING_TIES), [2, 0, 5, 1, 4, 3]);
    }

    #[test]
    fn only_the_first_spelling_of_a_number_is_a_distinct_row() {
        let file = stored_table(NUMBERS_IN_TWO_SPELLINGS);
        let all = file.matching_rows(&Query::default()).unwrap();

        let distinct = file.distinct_rows(&all, &["Halt"]).unwrap();

        assert_eq!(distinct, file.numbered_rows([0..2, 3..5]));
    }

    #[test]
    fn pages_beyond_one_window_are_in_order() {
        let count = u32::try_from(WINDOW).unwrap() + 1_000;
        let mut text = "Plats;Halt\n".to_owned();
        for row in 0..count {
            writeln!(text, "a;{}", row % 7).unwrap();
        }
        let file = stored_table(&text);
        let rows = file.numbered_rows([0..5, 9..u32::MAX]);

        let forwards: Vec<u32> = (0..5).chain(9..count).collect();
        let backwards: Vec<u32> = forwards.iter().rev().copied().collect();
        let mut largest_first = backwards.clone();
        largest_first.sort_by_key(|row| core::cmp::Reverse(row % 7));

        for (sort, ties, all_rows) in [
            (&[descending("Halt")][..], DESCENDING_TIES, largest_first),
            (&[], DESCENDING_TIES, backwards),
            (&[], ASCENDING_TIES, forwards),
        ] {
            for page in [3..usize::MAX, WINDOW + 10..WINDOW + 20] {
                let expected = &all_rows[page.start..page.end.min(all_rows.len())];

                let cursor = file.read_rows(rows.clone(), &[], (sort, ties), page).unwrap();

                assert_eq!(row_numbers(cursor), expected);
            }
        }
    }
}
