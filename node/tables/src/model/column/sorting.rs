//! Sorts the dictionary of a column by its type, or leaves a large one for a query to sort.
//!
//! Sorting takes longer than all other work on a column of invoice numbers or free text, and few
//! queries need their order. Such a dictionary keeps the order of the file, and
//! [`ranking`](crate::store::ranking) orders it on demand.
//!
//! Invariant: numbers, dates and periods are always sorted, and odd and missing values always come
//! last.

use core::cmp::{Ordering, Reverse};

use super::{Cell, Column, NONE};
use crate::limits::{UNSORTED_VALUE_BYTES_MAX, UNSORTED_VALUES};
use crate::model::infer::Typing;
use crate::text::kind::Kind;
use crate::text::order::{self, Keyed};

/// The codes that are in use, by their class.
#[derive(Default)]
struct Classes {
    ranked: Vec<u32>,
    odd: Vec<u32>,
    missing: Vec<u32>,
}

impl Column {
    /// Sets the type, sorts the dictionary by it and drops unused values.
    pub(crate) fn set_type(&mut self, typing: Typing) {
        self.set_notation(typing);
        self.is_unsorted = false;
        self.arrange();
    }

    /// Like [`Self::set_type`], but leaves nearly unique texts in their present order.
    pub(crate) fn set_type_lazily(&mut self, typing: Typing) {
        self.set_notation(typing);
        self.is_unsorted = self.may_stay_unsorted();
        self.arrange();
    }

    /// Sorts the dictionary, unless it is sorted already.
    pub(crate) fn sort(&mut self) {
        if core::mem::take(&mut self.is_unsorted) {
            self.arrange();
        }
    }

    fn may_stay_unsorted(&self) -> bool {
        let distinct = self.values.len();
        let is_nearly_unique = 2 * distinct as usize >= self.codes.len();
        !self.kind.has_ranks()
            && is_nearly_unique
            && UNSORTED_VALUES.contains(&distinct)
            && self.values.longest() <= UNSORTED_VALUE_BYTES_MAX
    }

    /// Puts the ranked values first, then the odd and the missing ones, and renumbers the rows.
    fn arrange(&mut self) {
        let Classes { ranked: mut order, odd, missing } = self.ordered_classes();
        let count = |codes: &[u32]| u32::try_from(codes.len()).unwrap_or(u32::MAX);
        self.ranked = count(&order);
        self.odd = count(&odd);
        order.extend(odd.into_iter().chain(missing));

        let mut new_codes = vec![NONE; self.values.ends.len()];
        for (old_code, new_code) in order.iter().zip(0..) {
            if let Some(slot) = new_codes.get_mut(*old_code as usize) {
                *slot = new_code;
            }
        }

        self.codes.translate(&new_codes, self.values.len());
        self.rest = new_codes.get(self.rest as usize).copied().unwrap_or(NONE);
        self.values.reorder(&order, &new_codes);
    }

    /// Returns the codes in use, in the order that the dictionary is to have.
    fn ordered_classes(&self) -> Classes {
        let mut classes = Classes::default();
        let mut ranks = Vec::new();
        classes.ranked.reserve_exact(self.values.ends.len());
        ranks.reserve_exact(if self.kind.has_ranks() { self.values.ends.len() } else { 0 });

        for (code, text, _) in self.used() {
            match self.classify(text) {
                Cell::Ranked(rank) if self.kind.has_ranks() => ranks.push(Keyed::new(rank, code)),
                Cell::Ranked(_) => classes.ranked.push(code),
                Cell::Odd => classes.odd.push(code),
                Cell::Missing => classes.missing.push(code),
            }
        }

        let text = |code: u32| self.values.text(code);
        match self.kind {
            Kind::Number => {
                let exact = |code| (self.exact(text(code), self.writing), text(code));
                classes.ranked.extend(order::by_rank(ranks, exact));
            }
            Kind::Date | Kind::Boolean => classes.ranked.extend(order::by_rank(ranks, text)),
            _ if self.is_unsorted => {}
            Kind::Text | Kind::Code | Kind::Geometry => self.sort_texts(&mut classes.ranked, text),
        }
        order::sort_texts(&mut classes.odd, text);
        // The empty value is the very last.
        classes.missing.sort_unstable_by_key(|code| Reverse(text(*code)));
        classes
    }

    /// Sorts the codes of values in a column of text, codes or geometries.
    pub(crate) fn sort_texts<'t>(&self, codes: &mut Vec<u32>, text: impl Fn(u32) -> &'t str) {
        if self.kind == Kind::Geometry {
            codes.sort_unstable_by_key(|code| text(*code));
        } else {
            order::sort_texts(codes, text);
        }
    }

    /// Compares two values of such a column. Texts that differ only in case or accents are equal.
    pub(crate) fn collate(&self, one: &str, other: &str) -> Ordering {
        if self.kind == Kind::Geometry { one.cmp(other) } else { order::compare(one, other) }
    }

    /// Compares two cells in the order of the dictionary.
    pub(crate) fn compare_cells(&self, one: &str, other: &str) -> Ordering {
        if one == other {
            return Ordering::Equal;
        }
        let order = match (self.classify(one), self.classify(other)) {
            (Cell::Ranked(first), Cell::Ranked(second)) => match self.kind {
                Kind::Text | Kind::Code | Kind::Geometry => self.collate(one, other),
                Kind::Number => first.total_cmp(&second).then_with(|| {
                    self.exact(one, self.writing).cmp(&self.exact(other, self.writing))
                }),
                Kind::Date | Kind::Boolean => first.total_cmp(&second),
            },
            (Cell::Odd, Cell::Odd) => order::compare(one, other),
            (Cell::Missing, Cell::Missing) => other.cmp(one),
            (Cell::Ranked(_), _) | (_, Cell::Missing) => Ordering::Less,
            (_, Cell::Ranked(_)) | (Cell::Missing, _) => Ordering::Greater,
        };
        order.then_with(|| one.cmp(other))
    }
}
