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

impl Scan<'_> {
    /// Returns the rows that match a query.
    pub(crate) fn matching(&self, query: &Query) -> Result<Bits, Unanswerable> {
        self.filter(query, Bits::all(self.rows), false)
    }

    /// Returns the rows that a request lists or groups.
    pub(super) fn selected(&self, request: &Request) -> Result<Bits, Unanswerable> {
        let within = request.within.as_ref().map(|(_, rows)| rows.0.clone());
        let (query, _) = request.split_filters(self.table);
        self.filter(&query, within.unwrap_or_else(|| Bits::all(self.rows)), false)
    }

    /// Counts the rows that fail a query only because an order comparison meets an odd cell.
    pub(crate) fn count_left_out(&self, query: &Query) -> Result<usize, Unanswerable> {
        let ordered =
            query.filters.iter().take(FILTERS_MAX).filter(|filter| filter.comparison.is_order());
        let columns = ordered.filter_map(|filter| self.named(&filter.column).ok());

        let mut odd_rows: Option<Bits> = None;
        for cells in columns.filter(|cells| cells.column.odd > 0) {
            let mut rows = Bits::all(self.rows);
            let mut odd = Bits::none(cells.len() as usize);
            odd.insert_range(cells.column.odd_codes());
            cells.keep_rows(&mut rows, &odd);
            odd_rows.get_or_insert_with(|| Bits::none(self.rows)).union(&rows);
        }
        odd_rows.map_or(Ok(0), |rows| Ok(self.filter(query, rows, true)?.count()))
    }

    /// Keeps the rows that match a query. With `passes_odd`, odd cells pass order comparisons.
    pub(super) fn filter(
        &self,
        query: &Query,
        mut rows: Bits,
        passes_odd: bool,
    ) -> Result<Bits, Unanswerable> {
        if query.filters.len() > FILTERS_MAX {
            return Err(too_many(FILTERS_MAX, "villkor", "conditions"));
        }

        let expression_bytes = self.expression_bytes_max(query);
        for filter in &query.filters {
            let cells = self.named(&filter.column)?;
            let mut wanted = filter.wanted(cells, expression_bytes)?;
            if passes_odd && filter.comparison.is_order() {
                wanted.insert_range(cells.column.odd_codes());
            }
            cells.keep_rows(&mut rows, &wanted);
        }
        self.search(&query.search, &mut rows)?;
        Ok(rows)
    }

    /// Keeps the rows that have all words, each in any column. The technical columns of a combined
    /// table are skipped, because a word in a file's name or hash would match all of its rows.
    fn search(&self, text: &str, rows: &mut Bits) -> Result<(), Unanswerable> {
        let text: String = text.nfc().collect();
        let words: Vec<String> = text.split_whitespace().map(str::to_lowercase).collect();
        if words.len() > SEARCH_WORDS_MAX {
            return Err(too_many(SEARCH_WORDS_MAX, "ord", "words"));
        }

        let is_searched = |cells: &Cells<'_>| {
            let key = cells.column.key();
            key == reserved_columns::PUBLISHER || !self.is_added(key)
        };
        for words in words.chunks((SEARCH_BITS / self.rows.max(1)).max(1)) {
            let finders: Vec<Finder<'_>> = words.iter().map(Finder::new).collect();
            let mut rows_by_word = vec![Bits::none(self.rows); words.len()];
            for cells in self.columns().filter(is_searched).take_while(|_| !rows.is_empty()) {
                let mut codes_by_word = vec![Bits::none(cells.len() as usize); words.len()];
                each_lowercase(cells, |code, value| {
                    for (finder, values) in finders.iter().zip(&mut codes_by_word) {
                        if finder.find(value.as_bytes()).is_some() {
                            values.insert(code);
                        }
                    }
                });

                let words = codes_by_word.iter().zip(&mut rows_by_word);
                for (values, found) in words.filter(|(values, _)| !values.is_empty()) {
                    let mut matching = rows.clone();
                    cells.keep_rows(&mut matching, values);
                    found.union(&matching);
                }
            }

            for found in &rows_by_word {
                rows.intersect(found);
            }
        }
        Ok(())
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
    /// Returns the codes that satisfy the filter. See [`expression::mark`] for the limit.
    pub(super) fn wanted(
        &self,
        cells: Cells<'_>,
        expression_bytes: usize,
    ) -> Result<Bits, Unanswerable> {
        let mut wanted = Bits::none(cells.len() as usize);
        let mark_by_text = |wanted: &mut Bits, holds: &dyn Fn(&str) -> bool| {
            each_lowercase(cells, |code, value| {
                if holds(value) {
                    wanted.insert(code);
                }
            });
        };

        // Cells are stored in this form.
        let operand: String = self.value.nfc().collect();
        let lowercase = operand.to_lowercase();
        match self.comparison {
            Comparison::Exact | Comparison::Differs => {
                compare::mark_equal(cells, [&*operand], &mut wanted)?;
            }
            Comparison::In | Comparison::NotIn => {
                let operands = self.operands(Some(cells));
                compare::mark_equal(cells, operands.iter().map(String::as_str), &mut wanted)?;
            }
            Comparison::Contains | Comparison::NotContains => {
                let finder = Finder::new(&lowercase);
                mark_by_text(&mut wanted, &|value| finder.find(value.as_bytes()).is_some());
            }
            Comparison::StartsWith => {
                mark_by_text(&mut wanted, &|value| value.starts_with(&lowercase));
            }
            Comparison::EndsWith => mark_by_text(&mut wanted, &|value| value.ends_with(&lowercase)),
            Comparison::Matches => {
                expression::mark(cells, &operand, expression_bytes, &mut wanted)?;
            }
            Comparison::IsNull | Comparison::IsNotNull => {
                wanted.insert_range(cells.column.odd_codes().end..cells.len());
            }
            Comparison::Greater
            | Comparison::Less
            | Comparison::StrictlyGreater
            | Comparison::StrictlyLess => {
                compare::mark_ordered(cells, self.comparison, &operand, &mut wanted)?;
            }
        }

        let is_negated = matches!(
            self.comparison,
            Comparison::Differs
                | Comparison::NotContains
                | Comparison::NotIn
                | Comparison::IsNotNull
        );
        if is_negated {
            wanted.invert();
        }
        Ok(wanted)
    }
}
