//! A dictionary-encoded column: each distinct value is stored once, and each row holds an index.
//!
//! Invariants: the dictionary holds the values of the column's kind in sort order, then the odd
//! values, then the missing ones, so rows are sorted and compared by small integers. Each value is
//! stored exactly as written.

use crate::model::codes::Codes;
use core::cmp::{Ordering, Reverse};
use core::hint::black_box;
use core::ops::Range;
use std::borrow::Cow;
use std::collections::BTreeSet;

use crate::model::crs::Crs;
use crate::model::infer::{Clues, Notation, Tally, Typing};
use crate::schema::Meaning;
use crate::text::kind::{Kind, Writing, is_missing, rank};
use crate::text::order::Keyed;
use crate::text::sentence::{is_blank, trim};
use crate::text::{number, order};

/// A list of strings, stored end to end in one buffer.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Values {
    pub(crate) text: String,
    /// The end offset of each string.
    pub(crate) ends: Vec<u32>,
}

impl Values {
    pub(crate) fn len(&self) -> u32 {
        u32::try_from(self.ends.len()).unwrap_or(u32::MAX)
    }

    /// Returns a string by its number, or an empty one if the number is out of range.
    #[inline]
    pub(crate) fn text(&self, number: u32) -> &str {
        self.text.get(self.range(number)).unwrap_or_default()
    }

    /// Returns the bytes of a string, which avoids the check for character boundaries.
    #[inline]
    pub(crate) fn bytes(&self, number: u32) -> &[u8] {
        self.text.as_bytes().get(self.range(number)).unwrap_or_default()
    }

    #[inline]
    fn range(&self, number: u32) -> Range<usize> {
        let end_of = |number: u32| self.ends.get(number as usize).copied().unwrap_or(0) as usize;
        number.checked_sub(1).map_or(0, end_of)..end_of(number)
    }

    /// Returns the texts with these numbers. Their expected length is `bytes`.
    pub(crate) fn select(&self, numbers: &[u32], bytes: usize) -> Self {
        let text = String::with_capacity(bytes);
        let mut selected = Self { text, ends: Vec::with_capacity(numbers.len()) };
        let mut ranges = Vec::new();
        for numbers in numbers.chunks(AT_ONCE) {
            ranges.extend(numbers.iter().map(|number| self.range(*number)));
            prefetch(self.text.as_bytes(), &ranges);
            for range in ranges.drain(..) {
                selected.add(self.text.get(range).unwrap_or_default());
            }
        }
        selected
    }

    /// Keeps the texts in `order`. `positions` has each text's position there. Many texts are moved to
    /// the end of their buffer a quarter at a time, because a copy would double their memory.
    fn reorder(&mut self, order: &[u32], positions: &[u32]) {
        const COPIED_BYTES_MAX: usize = if cfg!(test) { 16 } else { 64 << 20 };
        if self.text.len() <= COPIED_BYTES_MAX {
            *self = self.select(order, self.text.len());
            return;
        }

        let mut bytes = core::mem::take(&mut self.text).into_bytes();
        let mut lengths = vec![0; order.len()];
        let mut ranges = Vec::new();
        let mut sorted_from = bytes.len();
        let mut left = order.len();
        let mut moved = Vec::with_capacity(bytes.len() / 3);

        for part in order.rchunks(order.len() / 4 + 1) {
            left -= part.len();
            let mut slots = lengths.iter_mut().skip(left);
            for numbers in part.chunks(AT_ONCE) {
                ranges.extend(numbers.iter().map(|number| self.range(*number)));
                prefetch(&bytes, &ranges);
                for (range, length) in ranges.drain(..).zip(&mut slots) {
                    *length = u32::try_from(range.len()).unwrap_or_default();
                    moved.extend_from_slice(bytes.get(range).unwrap_or_default());
                }
            }

            // The texts that have not moved yet are packed at the start, which frees room at the
            // end.
            let mut start = 0;
            let mut kept = 0;
            for (end, position) in self.ends.iter_mut().zip(positions) {
                if (*position as usize) < left {
                    bytes.copy_within(start as usize..*end as usize, kept as usize);
                    kept += *end - start;
                }
                start = *end;
                *end = kept;
            }

            sorted_from -= moved.len();
            if let Some(target) = bytes.get_mut(sorted_from..sorted_from + moved.len()) {
                target.copy_from_slice(&moved);
            }
            moved.clear();
        }

        bytes.drain(..sorted_from);

        // The lengths become end offsets.
        let mut end = 0;
        for length in &mut lengths {
            end += *length;
            *length = end;
        }
        *self = Self { text: String::from_utf8(bytes).unwrap_or_default(), ends: lengths };
    }

    /// Appends a string and returns its number. Returns `None` if its end offset would exceed 32
    /// bits.
    #[inline]
    pub(crate) fn add(&mut self, text: &str) -> Option<u32> {
        let number = self.len();
        let end = u32::try_from(self.text.len() + text.len()).ok()?;
        self.text.push_str(text);
        self.ends.push(end);
        Some(number)
    }
}

/// Texts are far apart in memory. Loading this many at once saves most of the waiting.
pub(crate) const AT_ONCE: usize = 256;

/// Loads parts of a text into the processor's cache.
pub(crate) fn prefetch(text: &[u8], ranges: &[Range<usize>]) {
    let byte = |at: usize| text.get(at).copied().unwrap_or_default();
    black_box(ranges.iter().fold(0, |sum, range| sum ^ byte(range.start) ^ byte(range.end)));
}

/// A code that no value has. Its text is empty.
const NONE: u32 = u32::MAX;

/// A column of a table.
#[derive(Debug, Clone, PartialEq)]
pub struct Column {
    pub(crate) heading: Heading,
    pub(crate) key: String,
    pub(crate) kind: Kind,
    pub(crate) writing: Writing,
    pub(crate) values: Values,
    /// The code of each row's value, up to the last row that has one. A few long rows among many
    /// short ones therefore take no memory for the short ones.
    pub(crate) codes: Codes,
    /// The code of the empty value, which all later rows have.
    pub(crate) rest: u32,
    /// How many values have a place in the column's order.
    pub(crate) ranked: u32,
    /// How many odd values follow the ranked ones. The remaining values are missing.
    pub(crate) odd: u32,
    pub(crate) notation: Notation,
    /// The evidence from the rest of the table, kept for when a schema changes the type.
    pub(crate) clues: Clues,
    /// The key that the reader gave it, if a schema has renamed it.
    pub(crate) header: Option<String>,
    pub(crate) title: Option<String>,
    /// See [`ColumnSchema::maps_to`](crate::schema::ColumnSchema::maps_to).
    pub(crate) maps_to: Option<String>,
    /// The unit in the file, if a schema has replaced it.
    pub(crate) file_unit: Option<String>,
    /// The markers for missing values that a schema adds to the usual ones.
    pub(crate) missing_values: BTreeSet<String>,
}

/// A column's header and other metadata.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Heading {
    pub(crate) name: String,
    pub(crate) unit: Option<String>,
    pub(crate) description: Option<String>,
    /// The column's meaning, if the file or a schema states it.
    pub(crate) meaning: Meaning,
    /// The type that the file declares, if it does.
    pub(crate) declared: Option<Kind>,
    /// The coordinate system that the file states, unless that is WGS 84.
    pub(crate) crs: Option<Crs>,
    /// A better name than the one by which signed schemas know the column. It is applied as a
    /// rename, unless a schema describes the column.
    pub(crate) corrected_name: Option<String>,
}

impl Column {
    /// Returns its name in the file or the schema, which may be empty.
    pub fn name(&self) -> &str {
        &self.heading.name
    }

    /// Returns the unique, single-line name by which queries refer to the column.
    pub fn key(&self) -> &str {
        &self.key
    }

    /// Returns its display name, if a schema gives one.
    pub fn title(&self) -> Option<&str> {
        self.title.as_deref()
    }

    /// Returns the type of its values.
    pub const fn kind(&self) -> Kind {
        self.kind
    }

    /// Returns the unit of its numbers, if the file states one.
    pub fn unit(&self) -> Option<&str> {
        self.heading.unit.as_deref().filter(|unit| !unit.is_empty())
    }

    /// Returns the coordinate system that the file states, or else the schema.
    pub(crate) fn crs(&self) -> Option<Crs> {
        let named =
            self.meaning().crs.as_deref().map(|name| Crs::parse(name).unwrap_or(Crs::UNKNOWN));
        self.heading.crs.filter(|crs| *crs != Crs::UNKNOWN).or(named).or(self.heading.crs)
    }

    /// Returns its meaning, as far as the file or a schema states it.
    pub const fn meaning(&self) -> &Meaning {
        &self.heading.meaning
    }

    /// Returns its description, if it has one.
    pub fn description(&self) -> Option<&str> {
        self.heading.description.as_deref().filter(|text| !text.is_empty())
    }

    /// Returns its value in a row, exactly as written. Beyond the last row, the value is empty.
    pub fn value(&self, row: usize) -> &str {
        self.values.text(self.code(row))
    }

    /// Returns the code of its value in a row.
    #[inline]
    pub(crate) fn code(&self, row: usize) -> u32 {
        self.codes.get(row).unwrap_or(self.rest)
    }

    /// Returns the sort key of the value with this code: an amount, or seconds since 1970. Odd and
    /// missing values have none.
    pub(crate) fn number(&self, code: u32) -> Option<f64> {
        if code < self.ranked { self.parse(self.values.text(code), self.writing) } else { None }
    }

    /// Returns each ranked value as a number, or as NaN if it is not one.
    pub(crate) fn numbers(&self) -> Vec<f64> {
        (0..self.ranked).map(|code| self.number(code).unwrap_or(f64::NAN)).collect()
    }

    /// Parses a text as a value of the column's kind. A number may have the column's unit.
    pub(crate) fn parse(&self, text: &str, writing: Writing) -> Option<f64> {
        rank(&self.bare(text), self.kind, writing)
    }

    /// Returns a number without the column's unit, and with its sign first.
    #[inline]
    pub(crate) fn bare<'t>(&self, text: &'t str) -> Cow<'t, str> {
        let unit = if self.kind == Kind::Number { self.unit() } else { None };
        let bare = number::without_unit(self.unmarked(text), unit);
        if self.notation.is_accounting {
            number::without_unit(&number::with_leading_minus(bare), unit).to_owned().into()
        } else {
            bare.into()
        }
    }

    /// Returns whether a cell is odd, as `<0,5` is among numbers: it is neither a value of the
    /// column's kind, nor blank, nor a marker for a missing value.
    pub fn is_odd(&self, value: &str) -> bool {
        self.classify(value) == Cell::Odd
    }

    /// Returns how many rows have an [odd](Column::is_odd) cell.
    pub fn odd_cells(&self) -> usize {
        let odd = self.odd_codes();
        if odd.is_empty() { 0 } else { self.codes.iter().filter(|code| odd.contains(code)).count() }
    }

    /// Returns the codes of the odd values.
    pub(crate) const fn odd_codes(&self) -> Range<u32> {
        self.ranked..self.ranked + self.odd
    }

    /// Returns the distinct cells that stand for a missing value, including blank ones.
    pub(crate) fn missing_markers(&self) -> Vec<&str> {
        (self.odd_codes().end..self.values.len()).map(|code| self.values.text(code)).collect()
    }

    #[inline]
    fn is_stated_missing(&self, text: &str) -> bool {
        !self.missing_values.is_empty() && self.missing_values.contains(trim(text))
    }

    fn classify(&self, text: &str) -> Cell {
        if is_blank(text) || self.is_stated_missing(text) {
            return Cell::Missing;
        }
        if !self.kind.has_ranks() {
            return Cell::Ranked(0.0);
        }
        // 0,5 and 50 % cannot be compared.
        let has_same_scale = trim(self.unmarked(text)).ends_with('%') == self.notation.is_percent;
        match self.parse(text, self.writing) {
            Some(rank) if has_same_scale => Cell::Ranked(rank),
            _ if is_missing(text) => Cell::Missing,
            _ => Cell::Odd,
        }
    }

    /// Returns a cell as a plain number, if it is a value in a column of numbers.
    pub(crate) fn plain_number(&self, text: &str) -> Option<String> {
        let is_number = self.kind == Kind::Number
            && !self.is_stated_missing(text)
            && (self.odd == 0 || !self.is_odd(text));
        let bare = is_number.then(|| self.bare(text))?;
        number::plain(&bare, self.writing.decimal_comma)
    }

    /// Returns its distinct values, in the column's order.
    pub fn different(&self) -> impl Iterator<Item = &str> {
        (0..self.values.len()).map(|number| self.values.text(number))
    }

    /// Makes a column that is not ready for use until [`Column::set_type`] has sorted it.
    ///
    /// The first of `values` is the empty one. `has_empty_tail` is true if empty rows follow those
    /// that have codes.
    pub(crate) fn unsorted(
        heading: Heading,
        values: Values,
        codes: impl Into<Codes>,
        has_empty_tail: bool,
    ) -> Self {
        Self {
            heading,
            key: String::new(),
            kind: Kind::Text,
            writing: Writing::default(),
            values,
            codes: codes.into(),
            rest: if has_empty_tail { 0 } else { NONE },
            ranked: 0,
            odd: 0,
            notation: Notation::default(),
            clues: Clues::default(),
            header: None,
            file_unit: None,
            title: None,
            maps_to: None,
            missing_values: BTreeSet::new(),
        }
    }

    /// Returns the code and text of each value in use, and how many rows have it. The empty tail
    /// counts as one row.
    fn used(&self) -> impl Iterator<Item = (u32, &str, usize)> {
        let mut rows_with = vec![0_u32; self.values.ends.len()];
        self.codes.iter().chain([self.rest]).for_each(|code| {
            if let Some(rows) = rows_with.get_mut(code as usize) {
                *rows += 1;
            }
        });
        let used = (0..).zip(rows_with).filter(|(_, rows)| *rows > 0);
        used.map(|(code, rows)| (code, self.values.text(code), rows as usize))
    }

    /// Counts the cells of each kind, reading numbers without this unit.
    pub(crate) fn tally(&self, unit: Option<&str>) -> Tally {
        self.tally_until(unit, |_| false)
    }

    /// Counts as many cells as inference needs. In a column of prose, that is half of them.
    pub(crate) fn tally_for_inference(&self) -> Tally {
        // The empty tail counts as one row.
        let rows = self.codes.len() + 1;
        self.tally_until(self.unit(), |tally| tally.other_texts() * 2 > rows)
    }

    fn tally_until(&self, unit: Option<&str>, is_enough: impl Fn(&Tally) -> bool) -> Tally {
        let mut tally = Tally::default();
        let is_money = self.is_money();
        for (_, text, rows) in self.used() {
            if is_enough(&tally) {
                break;
            }
            if !self.is_stated_missing(text) {
                let text = self.unmarked(text);
                let signed =
                    is_money.then(|| number::with_leading_minus(number::without_unit(text, unit)));
                // The text is owned only if its sign had to be rewritten.
                let signed = signed.filter(|it| matches!(it, Cow::Owned(_)));
                tally.is_accounting |= signed.is_some();
                tally.add(signed.as_deref().unwrap_or(text), unit, rows);
            }
        }
        tally
    }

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

    /// Sets a type that leaves the order of the dictionary as it is.
    pub(crate) fn set_notation(&mut self, Typing { kind, notation }: Typing) {
        self.kind = kind;
        self.writing = notation.writing();
        self.notation = notation;
        if notation.is_percent {
            self.heading.unit.get_or_insert_with(|| "%".to_owned());
        }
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

    /// Returns whether no row has a value.
    pub(crate) fn is_empty(&self) -> bool {
        self.different().all(is_blank)
    }
}

/// How a cell relates to the kind of its column.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Cell {
    /// A value of the kind, with its sort key. All texts have the key 0.
    Ranked(f64),
    Odd,
    Missing,
}

/// Finds the first code below `end` that satisfies a condition, which all later ones satisfy too.
pub(crate) fn first_where(end: u32, holds: impl Fn(u32) -> bool) -> u32 {
    let mut low = 0;
    let mut high = end;
    while low < high {
        let middle = low + (high - low) / 2;
        if holds(middle) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    low
}
