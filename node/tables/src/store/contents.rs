//! The role, the totals and the blanks of a column, whether it is stored or in memory.
//!
//! Invariant: both forms of a table give the same answers.

use std::borrow::Cow;

use super::bits::Bits;
use super::field::Facts;
use super::scan::Cells;
use crate::limits::TOTALS_SEARCHED_MAX;
use crate::model::column::Column;
use crate::model::role::{Dictionary, Likeness, Role};
use crate::model::value::ValueType;
use crate::text::sentence::{is_blank, trim};

/// How many values are read before a search checks whether it can stop.
const SEARCHED_AT_ONCE: u32 = 1_024;

impl Cells<'_> {
    fn stored_facts(&self) -> Option<&Facts> {
        self.extent?;
        Some(&self.field()?.facts)
    }

    pub(crate) fn role(&self) -> Role {
        self.stored_facts().map_or_else(|| self.column.role(), |facts| facts.role)
    }

    /// Returns the codes of the values that the schema states to be totals.
    pub(crate) fn stated_totals(&self) -> Vec<u32> {
        let stored = self.stored_facts().map(|facts| facts.stated_totals.clone());
        stored.unwrap_or_else(|| self.column.stated_totals())
    }

    /// Returns the codes of the values of [`Column::likely_totals`]. Stated totals may be absent.
    pub(crate) fn likely_totals(&self) -> Vec<u32> {
        let Some(facts) = self.stored_facts() else {
            return self.column.codes_like_totals(Likeness::Beginning);
        };
        let is_like = |code: &u32| {
            self.len() <= TOTALS_SEARCHED_MAX
                && self.column.is_like_total(&self.text(*code), Likeness::Beginning)
        };
        facts.likely_totals.iter().copied().filter(is_like).collect()
    }

    /// Returns the codes of the values that look at all like totals, also if they may be names.
    pub(crate) fn named_like_totals(&self) -> Vec<u32> {
        let stored = self.stored_facts().map(|facts| facts.likely_totals.clone());
        stored.unwrap_or_else(|| self.column.codes_like_totals(Likeness::Name))
    }

    /// Returns the codes of the blank values, in ascending order.
    pub(crate) fn blanks(&self) -> Vec<u32> {
        let mut blanks = Vec::new();
        let missing = self.column.odd_codes().end..self.len();
        self.each(missing, |code, text| {
            if is_blank(text) {
                blanks.push(code);
            }
        });
        blanks
    }

    /// Removes the rows that have one of these ascending codes.
    pub(crate) fn remove_rows(&self, rows: &mut Bits, codes: &[u32]) {
        if !codes.is_empty() {
            self.keep_where(rows, |code| codes.binary_search(&code).is_err());
        }
    }
}

impl Dictionary for Cells<'_> {
    fn column(&self) -> &Column {
        self.column
    }

    fn sizes(&self) -> (usize, usize) {
        let stored =
            self.extent.map(|extent| (extent.coded_rows as usize, extent.text_bytes as usize));
        stored.unwrap_or_else(|| self.column.sizes())
    }

    fn value(&self, code: u32) -> Cow<'_, str> {
        self.text(code)
    }

    fn count(&self, enough: usize, test: impl Fn(&str) -> bool) -> usize {
        let mut count = 0;
        let mut first = 0;
        while count < enough && first < self.column.ranked {
            let end = self.column.ranked.min(first.saturating_add(SEARCHED_AT_ONCE));
            self.each(first..end, |_, text| count += usize::from(test(trim(text))));
            first = end;
        }
        count
    }

    fn has_integers(&self) -> bool {
        let stored = self.stored_facts().map(|facts| facts.value_type == ValueType::Integer);
        stored.unwrap_or_else(|| self.column.has_integers())
    }
}
