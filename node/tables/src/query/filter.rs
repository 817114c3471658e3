//! Finds the rows that match the filters and the search words of a query.
//!
//! A condition is first tested on each distinct value of its column. The rows are then selected by
//! their codes alone.

use memchr::memmem::Finder;
use unicode_normalization::UnicodeNormalization as _;

use super::{Comparison, Filter, Query, Request, compare, expression, too_many};
use crate::limits::{EXPRESSION_BYTES_MAX, EXPRESSION_WORK_MAX, FILTERS_MAX, SEARCH_WORDS_MAX};
use crate::model::reserved_columns;
use crate::store::Unanswerable;
use crate::store::bits::Bits;
use crate::store::scan::{Cells, Scan};

/// The most bits of the row sets of the words that are searched for in one pass: 8 MB.
const SEARCH_BITS: usize = 64 * 1024 * 1024;

/// Whether odd cells pass order comparisons.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OddCells {
    Fail,
    Pass,
}

impl Scan<'_> {
    /// Returns the rows that match a query.
    pub(crate) fn matching(&self, query: &Query) -> Result<Bits, Unanswerable> {
        self.keep_matching(query, Bits::all(self.rows))
    }

    /// Returns the rows that a request lists or groups.
    pub(super) fn selected(&self, request: &Request) -> Result<Bits, Unanswerable> {
        let within = request.within.as_ref().map(|(_, rows)| rows.0.clone());
        let (query, _) = request.split_filters(self.table);
        self.keep_matching(&query, within.unwrap_or_else(|| Bits::all(self.rows)))
    }

    /// Counts the rows that fail a query only because an order comparison meets an odd cell.
    pub(crate) fn count_left_out(&self, query: &Query) -> Result<usize, Unanswerable> {
        let order_filters =
            query.filters.iter().take(FILTERS_MAX).filter(|filter| filter.comparison.is_order());
        let compared_columns = order_filters.filter_map(|filter| self.named(&filter.column).ok());

        let mut odd_rows: Option<Bits> = None;
        for cells in compared_columns.filter(|cells| cells.column.odd > 0) {
            let rows = with_odd_cell(cells, Bits::all(self.rows));
            odd_rows.get_or_insert_with(|| Bits::none(self.rows)).union(&rows);
        }

        let Some(odd_rows) = odd_rows else { return Ok(0) };
        Ok(self.apply_query(query, odd_rows, OddCells::Pass)?.count())
    }

    /// Keeps the rows that match a query.
    pub(super) fn keep_matching(&self, query: &Query, rows: Bits) -> Result<Bits, Unanswerable> {
        self.apply_query(query, rows, OddCells::Fail)
    }

    fn apply_query(
        &self,
        query: &Query,
        mut rows: Bits,
        odd_cells: OddCells,
    ) -> Result<Bits, Unanswerable> {
        if query.filters.len() > FILTERS_MAX {
            return Err(too_many(FILTERS_MAX, "villkor", "conditions"));
        }

        let expression_bytes_max = self.expression_bytes_max(query);
        for filter in &query.filters {
            let cells = self.named(&filter.column)?;
            let mut codes = filter.matching_codes_with_limit(cells, expression_bytes_max)?;
            if odd_cells == OddCells::Pass && filter.comparison.is_order() {
                codes.insert_range(cells.column.odd_codes());
            }
            cells.keep_rows(&mut rows, &codes);
        }

        self.keep_rows_with_words(&query.search, &mut rows)?;
        Ok(rows)
    }

    /// Keeps the rows that have all words, each in any column.
    fn keep_rows_with_words(&self, search: &str, rows: &mut Bits) -> Result<(), Unanswerable> {
        let search: String = search.nfc().collect();
        let words: Vec<String> = search.split_whitespace().map(str::to_lowercase).collect();
        if words.len() > SEARCH_WORDS_MAX {
            return Err(too_many(SEARCH_WORDS_MAX, "ord", "words"));
        }

        // Each word needs a bit for every row, so a large table is searched for a few at a time.
        let words_per_pass = (SEARCH_BITS / self.rows.max(1)).max(1);
        for words in words.chunks(words_per_pass) {
            for rows_with_word in &self.rows_with_each_word(words, rows) {
                rows.intersect(rows_with_word);
            }
        }
        Ok(())
    }

    /// Returns, for each word, those of some rows that have it in any column.
    fn rows_with_each_word(&self, words: &[String], rows: &Bits) -> Vec<Bits> {
        let finders: Vec<Finder<'_>> = words.iter().map(Finder::new).collect();
        let mut rows_by_word = vec![Bits::none(self.rows); words.len()];
        if rows.is_empty() {
            return rows_by_word;
        }

        for cells in self.columns().filter(|cells| self.is_searched(cells.column.key())) {
            let codes_by_word = codes_with_each_word(cells, &finders);
            for (codes, rows_with_word) in codes_by_word.iter().zip(&mut rows_by_word) {
                if !codes.is_empty() {
                    let mut rows_in_column = rows.clone();
                    cells.keep_rows(&mut rows_in_column, codes);
                    rows_with_word.union(&rows_in_column);
                }
            }
        }
        rows_by_word
    }

    /// The technical columns of a combined table are skipped, because a word in a file's name or
    /// hash would match all of its rows.
    fn is_searched(&self, key: &str) -> bool {
        key == reserved_columns::PUBLISHER || !self.is_added(key)
    }

    /// Returns how large a regular expression may be without an automaton: the more text all of
    /// them are tried on, the smaller.
    fn expression_bytes_max(&self, query: &Query) -> usize {
        let expressions =
            query.filters.iter().filter(|filter| filter.comparison == Comparison::Matches);
        let columns = expressions.filter_map(|filter| self.named(&filter.column).ok());
        let text_bytes: usize = columns.map(|cells| cells.text_bytes()).sum();
        (EXPRESSION_WORK_MAX / text_bytes.max(1)).min(EXPRESSION_BYTES_MAX)
    }
}

/// Keeps the rows whose cell is odd.
pub(super) fn with_odd_cell(cells: Cells<'_>, mut rows: Bits) -> Bits {
    let mut odd_codes = Bits::none(cells.len() as usize);
    odd_codes.insert_range(cells.column.odd_codes());
    cells.keep_rows(&mut rows, &odd_codes);
    rows
}

/// Returns, for each word in lower case, the codes of the values that contain it.
fn codes_with_each_word(cells: Cells<'_>, finders: &[Finder<'_>]) -> Vec<Bits> {
    let mut codes_by_word = vec![Bits::none(cells.len() as usize); finders.len()];
    each_lowercase(cells, |code, value| {
        for (finder, codes) in finders.iter().zip(&mut codes_by_word) {
            if finder.find(value.as_bytes()).is_some() {
                codes.insert(code);
            }
        }
    });
    codes_by_word
}

/// Marks the values that pass a test when they are in lower case.
fn mark_lowercase(cells: Cells<'_>, codes: &mut Bits, passes: &dyn Fn(&str) -> bool) {
    each_lowercase(cells, |code, value| {
        if passes(value) {
            codes.insert(code);
        }
    });
}

/// Calls `visit` with each code of a column and its value in lower case.
fn each_lowercase(cells: Cells<'_>, mut visit: impl FnMut(u32, &str)) {
    let mut lowercase = String::new();
    cells.each(0..cells.len(), |code, value| {
        if value.is_ascii() {
            value.clone_into(&mut lowercase);
            lowercase.make_ascii_lowercase();
        } else {
            lowercase = value.to_lowercase();
        }
        visit(code, &lowercase);
    });
}

impl Filter {
    /// Returns the codes that satisfy a filter which is not a regular expression.
    pub(super) fn matching_codes(&self, cells: Cells<'_>) -> Result<Bits, Unanswerable> {
        self.matching_codes_with_limit(cells, 0)
    }

    /// Returns the codes that satisfy the filter. See [`expression::mark`] for the limit.
    pub(super) fn matching_codes_with_limit(
        &self,
        cells: Cells<'_>,
        expression_bytes_max: usize,
    ) -> Result<Bits, Unanswerable> {
        // Cells are stored in this form.
        let operand: String = self.value.nfc().collect();
        let lowercase = operand.to_lowercase();

        // A negated comparison is evaluated as its opposite, and then inverted.
        let mut codes = Bits::none(cells.len() as usize);
        match self.comparison {
            Comparison::Exact | Comparison::Differs => {
                compare::mark_equal(cells, [&*operand], &mut codes)?;
            }
            Comparison::In | Comparison::NotIn => {
                let operands = self.operands(Some(cells));
                compare::mark_equal(cells, operands.iter().map(String::as_str), &mut codes)?;
            }
            Comparison::Contains | Comparison::NotContains => {
                let finder = Finder::new(&lowercase);
                mark_lowercase(cells, &mut codes, &|value| finder.find(value.as_bytes()).is_some());
            }
            Comparison::StartsWith => {
                mark_lowercase(cells, &mut codes, &|value| value.starts_with(&lowercase));
            }
            Comparison::EndsWith => {
                mark_lowercase(cells, &mut codes, &|value| value.ends_with(&lowercase));
            }
            Comparison::Matches => {
                expression::mark(cells, &operand, expression_bytes_max, &mut codes)?;
            }
            Comparison::IsNull | Comparison::IsNotNull => {
                let blank_codes = cells.column.odd_codes().end..cells.len();
                codes.insert_range(blank_codes);
            }
            Comparison::Greater
            | Comparison::Less
            | Comparison::StrictlyGreater
            | Comparison::StrictlyLess => {
                compare::mark_ordered(cells, self.comparison, &operand, &mut codes)?;
            }
        }

        if self.is_negated() {
            codes.invert();
        }
        Ok(codes)
    }

    const fn is_negated(&self) -> bool {
        matches!(
            self.comparison,
            Comparison::Differs
                | Comparison::NotContains
                | Comparison::NotIn
                | Comparison::IsNotNull
        )
    }
}
