//! Sorts the dictionary of a column by its type, or leaves a large one for a query to sort.
//!
//! Sorting takes longer than all other work on a column of invoice numbers or free text, and few
//! queries need their order. Such a dictionary keeps the order of the file, and
//! [`ranking`](crate::store::ranking) orders it on demand.
//!
//! Invariant: numbers, dates and periods are always sorted, and odd and missing values always come
//! last.

use core::cmp::{Ordering, Reverse};
use core::ops::Range;

use super::{Cell, Column, NONE};
use crate::limits::{UNSORTED_VALUE_BYTES_MAX, UNSORTED_VALUES};
use crate::model::infer::Typing;
use crate::text::kind::Kind;
use crate::text::order;

/// The codes of the values that have no place in the column's order.
#[derive(Default)]
struct Unranked {
    odd: Vec<u32>,
    missing: Vec<u32>,
}

/// The new code of each value of a dictionary that has been rearranged.
struct NewCodes {
    /// The new codes of the first values.
    listed: Vec<u32>,
    /// How much lower the codes of all later values become.
    shift: u32,
}

impl NewCodes {
    #[inline]
    fn of(&self, old_code: u32) -> u32 {
        let listed = self.listed.get(old_code as usize).copied();
        listed.unwrap_or(old_code.saturating_sub(self.shift))
    }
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
        let new_codes = match self.ranked_values_in_order() {
            Some((is_ranked, unranked)) => self.move_unranked_last(&is_ranked, unranked),
            None => self.sort_values(),
        };
        self.codes.replace_each(self.values.len(), |code| new_codes.of(code));
        if self.rest != NONE {
            self.rest = new_codes.of(self.rest);
        }
    }

    /// Flags the ranked values in use, unless they need sorting. Row numbers and timestamps often
    /// come in order, and sorting them would take more memory than their text.
    ///
    /// The flags end with the last value that is not ranked. That is usually the header, which comes first.
    fn ranked_values_in_order(&self) -> Option<(Vec<bool>, Unranked)> {
        if !self.kind.has_ranks() && !self.is_unsorted {
            return None;
        }

        let mut is_ranked = Vec::new();
        let mut ranked_end = 0;
        let mut unranked = Unranked::default();
        let mut previous_rank = f64::NEG_INFINITY;
        let mut previous_text = "";
        for (code, text, _) in self.used() {
            match self.classify(text) {
                Cell::Odd => unranked.odd.push(code),
                Cell::Missing => unranked.missing.push(code),
                Cell::Ranked(rank) => {
                    let is_in_order = self.is_unsorted
                        || previous_rank < rank
                        || self.compare_cells(previous_text, text).is_lt();
                    if !is_in_order {
                        return None;
                    }
                    flag_gap(&mut is_ranked, ranked_end..code as usize);
                    ranked_end = code as usize + 1;
                    previous_rank = rank;
                    previous_text = text;
                }
            }
        }
        flag_gap(&mut is_ranked, ranked_end..self.values.ends.len());
        Some((is_ranked, unranked))
    }

    /// Keeps the ranked values in their order, before the others. Returns each value's new code.
    fn move_unranked_last(&mut self, is_ranked: &[bool], unranked: Unranked) -> NewCodes {
        let mut listed = Vec::with_capacity(is_ranked.len());
        let mut shift = 0;
        for (old_code, is_ranked) in (0..).zip(is_ranked) {
            if *is_ranked {
                listed.push(old_code - shift);
            } else {
                listed.push(NONE);
                shift += 1;
            }
        }
        self.ranked = self.values.len() - shift;

        let unranked_codes = self.order_unranked(unranked);
        set_new_codes(&mut listed, &unranked_codes, self.ranked);

        let unranked_values = self.values.select(&unranked_codes, 0);
        self.values.retain(is_ranked);
        for text in unranked_values.iter() {
            self.values.add(text);
        }
        NewCodes { listed, shift }
    }

    /// Sorts the values in use. Returns each value's new code.
    fn sort_values(&mut self) -> NewCodes {
        let (mut order, unranked) = self.sorted_ranked_codes();
        self.ranked = u32::try_from(order.len()).unwrap_or(u32::MAX);
        order.extend(self.order_unranked(unranked));

        let mut new_codes = vec![NONE; self.values.ends.len()];
        set_new_codes(&mut new_codes, &order, 0);
        self.values.reorder(&order, &new_codes);
        NewCodes { listed: new_codes, shift: 0 }
    }

    /// Returns the codes of the ranked values in use, in order, and those of the other values.
    fn sorted_ranked_codes(&self) -> (Vec<u32>, Unranked) {
        let has_ranks = self.kind.has_ranks();
        let mut codes = Vec::with_capacity(self.values.ends.len());
        let mut ranks = Vec::with_capacity(if has_ranks { self.values.ends.len() } else { 0 });
        let mut unranked = Unranked::default();
        for (code, text, _) in self.used() {
            match self.classify(text) {
                Cell::Odd => unranked.odd.push(code),
                Cell::Missing => unranked.missing.push(code),
                Cell::Ranked(rank) => {
                    codes.push(code);
                    ranks.extend(has_ranks.then_some(rank));
                }
            }
        }

        let text = |code: u32| self.values.text(code);
        let rank = |code: u32| self.parse(text(code), self.writing).unwrap_or_default();
        match self.kind {
            Kind::Number => {
                let exact = |code| (self.exact(text(code), self.writing), text(code));
                order::sort_by_rank(&mut codes, ranks, &rank, &exact);
            }
            Kind::Date | Kind::Boolean => order::sort_by_rank(&mut codes, ranks, &rank, &text),
            Kind::Text | Kind::Code | Kind::Geometry => self.sort_texts(&mut codes, text),
        }
        (codes, unranked)
    }

    /// Counts the odd values, and returns them in order, followed by the missing ones.
    fn order_unranked(&mut self, Unranked { mut odd, mut missing }: Unranked) -> Vec<u32> {
        self.odd = u32::try_from(odd.len()).unwrap_or(u32::MAX);

        let text = |code: u32| self.values.text(code);
        order::sort_texts(&mut odd, text);
        // The empty value is the very last.
        missing.sort_unstable_by_key(|code| Reverse(text(*code)));

        odd.append(&mut missing);
        odd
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

/// Flags the values between two ranked ones as not ranked. Those before it that have no flag yet are ranked.
#[inline]
fn flag_gap(is_ranked: &mut Vec<bool>, gap: Range<usize>) {
    if !gap.is_empty() {
        is_ranked.resize(gap.start, true);
        is_ranked.resize(gap.end, false);
    }
}

/// Gives the values with these old codes consecutive new codes, from `first`.
fn set_new_codes(new_codes: &mut [u32], old_codes: &[u32], first: u32) {
    for (old_code, new_code) in old_codes.iter().zip(first..) {
        if let Some(slot) = new_codes.get_mut(*old_code as usize) {
            *slot = new_code;
        }
    }
}
