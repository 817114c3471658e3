//! Sorts the dictionary of a column by its type.

use core::cmp::{Ordering, Reverse};

use super::{Cell, Column, NONE};
use crate::model::infer::Typing;
use crate::text::kind::Kind;
use crate::text::order::{self, Keyed};

impl Column {
    /// Sets the type, sorts the dictionary by it and drops unused values.
    pub(crate) fn set_type(&mut self, typing: Typing) {
        self.set_notation(typing);
        let order;
        (order, self.ranked, self.odd) = self.sort_order();
        let mut new_codes = vec![NONE; self.values.ends.len()];
        for (code, new) in order.iter().zip(0..) {
            if let Some(code) = new_codes.get_mut(*code as usize) {
                *code = new;
            }
        }
        self.codes.translate(&new_codes, self.values.len());
        self.rest = new_codes.get(self.rest as usize).copied().unwrap_or(NONE);
        self.values.reorder(&order, &new_codes);
    }

    /// Returns the codes in use in sort order, and the numbers of ranked and odd values.
    fn sort_order(&self) -> (Vec<u32>, u32, u32) {
        let mut order = Vec::new();
        let mut odd = Vec::new();
        let mut missing = Vec::new();
        let mut ranks = Vec::new();
        order.reserve_exact(self.values.ends.len());
        ranks.reserve_exact(if self.kind.has_ranks() { self.values.ends.len() } else { 0 });

        for (code, text, _) in self.used() {
            match self.classify(text) {
                Cell::Ranked(rank) if self.kind.has_ranks() => ranks.push(Keyed::new(rank, code)),
                Cell::Ranked(_) => order.push(code),
                Cell::Odd => odd.push(code),
                Cell::Missing => missing.push(code),
            }
        }

        let text = |code: u32| self.values.text(code);
        match self.kind {
            Kind::Text | Kind::Code => order::sort_texts(&mut order, text),
            Kind::Geometry => order.sort_unstable_by_key(|code| text(*code)),
            Kind::Number => {
                let exact = |code| (self.exact(text(code), self.writing), text(code));
                order.extend(order::by_rank(ranks, exact));
            }
            Kind::Date | Kind::Boolean => order.extend(order::by_rank(ranks, text)),
        }
        order::sort_texts(&mut odd, text);
        // The empty value is the very last.
        missing.sort_unstable_by_key(|code| Reverse(text(*code)));

        let count = |length: usize| u32::try_from(length).unwrap_or(u32::MAX);
        let ranked_count = count(order.len());
        let odd_count = count(odd.len());
        order.extend(odd.into_iter().chain(missing));
        (order, ranked_count, odd_count)
    }

    /// Compares two cells in the order of the dictionary.
    pub(crate) fn compare_cells(&self, one: &str, other: &str) -> Ordering {
        if one == other {
            return Ordering::Equal;
        }
        let order = match (self.classify(one), self.classify(other)) {
            (Cell::Ranked(first), Cell::Ranked(second)) => match self.kind {
                Kind::Text | Kind::Code => order::compare(one, other),
                Kind::Number => first.total_cmp(&second).then_with(|| {
                    self.exact(one, self.writing).cmp(&self.exact(other, self.writing))
                }),
                Kind::Date | Kind::Boolean | Kind::Geometry => first.total_cmp(&second),
            },
            (Cell::Odd, Cell::Odd) => order::compare(one, other),
            (Cell::Missing, Cell::Missing) => other.cmp(one),
            (Cell::Ranked(_), _) | (_, Cell::Missing) => Ordering::Less,
            (_, Cell::Ranked(_)) | (Cell::Missing, _) => Ordering::Greater,
        };
        order.then_with(|| one.cmp(other))
    }
}
