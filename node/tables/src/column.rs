//! A dictionary-encoded column: each distinct value is stored once, and each row holds an index.
//!
//! Invariants: the dictionary is in sort order with missing values last, so rows are sorted and
//! compared by small integers. Each value is stored exactly as written.

use core::cmp::Ordering;
use core::ops::Range;

use crate::kind::{Kind, Tally, Writing, rank};
use crate::order;
use crate::schema::Meaning;
use crate::sentence::is_blank;

/// Texts, one after the other.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Values {
    pub(crate) text: String,
    /// Where each ends.
    pub(crate) ends: Vec<u32>,
}

impl Values {
    pub(crate) fn len(&self) -> u32 {
        u32::try_from(self.ends.len()).unwrap_or(u32::MAX)
    }

    /// Returns a text; an empty one for a number that is not there.
    pub(crate) fn text(&self, number: u32) -> &str {
        let number = number as usize;
        let start = number.checked_sub(1).and_then(|before| self.ends.get(before));
        let start = start.copied().unwrap_or(0) as usize;
        let end = self.ends.get(number).copied().unwrap_or(0) as usize;
        self.text.get(start..end).unwrap_or_default()
    }

    /// Adds a text, unless there is no more room for its end.
    pub(crate) fn add(&mut self, text: &str) -> Option<u32> {
        let number = self.len();
        let end = u32::try_from(self.text.len() + text.len()).ok()?;
        self.text.push_str(text);
        self.ends.push(end);
        Some(number)
    }
}

/// The number of no value, whose text is empty.
const NONE: u32 = u32::MAX;

/// A column of a table.
#[derive(Debug, Clone, PartialEq)]
pub struct Column {
    pub(crate) heading: Heading,
    pub(crate) key: String,
    pub(crate) kind: Kind,
    pub(crate) writing: Writing,
    pub(crate) values: Values,
    /// For each row up to the last with a value the number of its value. A few long rows
    /// among many short ones take no memory for those.
    pub(crate) codes: Vec<u32>,
    /// The number of the empty value, which all later rows have.
    pub(crate) rest: u32,
    /// How many values have a place in the column's order; the others are missing.
    pub(crate) ranked: u32,
}

/// What stands above a column, or is said of it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Heading {
    pub(crate) name: String,
    pub(crate) unit: Option<String>,
    pub(crate) description: Option<String>,
    /// What the column means, where the file or a schema says so.
    pub(crate) meaning: Meaning,
    /// The type that the file declares, if it does.
    pub(crate) declared: Option<Kind>,
}

impl Column {
    /// Returns its name as written, which may be empty.
    pub fn name(&self) -> &str {
        &self.heading.name
    }

    /// Returns the name by which it is asked for: on one line, and no other column's.
    pub fn key(&self) -> &str {
        &self.key
    }

    /// Returns what its values are.
    pub const fn kind(&self) -> Kind {
        self.kind
    }

    /// Returns in what its numbers are measured, where the file says so.
    pub fn unit(&self) -> Option<&str> {
        self.heading.unit.as_deref()
    }

    /// Returns what it means, as far as the file or a schema says so.
    pub const fn meaning(&self) -> &Meaning {
        &self.heading.meaning
    }

    /// Returns what the file says of it.
    pub fn description(&self) -> Option<&str> {
        self.heading.description.as_deref()
    }

    /// Returns its value in a row, to the letter; an empty one beyond the last row.
    pub fn value(&self, row: usize) -> &str {
        self.values.text(self.code(row))
    }

    /// Returns the number of its value in a row.
    pub(crate) fn code(&self, row: usize) -> u32 {
        self.codes.get(row).copied().unwrap_or(self.rest)
    }

    /// Returns the value with a number as what it is sorted by: an amount, or seconds since
    /// 1970; `None` where it is missing.
    pub(crate) fn number(&self, code: u32) -> Option<f64> {
        if code < self.ranked {
            rank(self.values.text(code), self.kind, self.writing)
        } else {
            None
        }
    }

    /// Returns each of its different values once, in the column's order.
    pub fn different(&self) -> impl Iterator<Item = &str> {
        (0..self.values.len()).map(|number| self.values.text(number))
    }

    /// Makes a column of the values that are in use, and puts them in order.
    ///
    /// After the rows with codes come so many `empty` ones; the first value is the empty
    /// one. `comma` says what a comma in numbers is, where the column leaves it open.
    pub(crate) fn new(
        heading: Heading,
        values: &Values,
        mut codes: Vec<u32>,
        empty: usize,
        comma: bool,
    ) -> (Self, Tally) {
        let mut rows_with = vec![0_u32; values.ends.len()];
        if let Some(rows) = rows_with.first_mut() {
            *rows = u32::try_from(empty).unwrap_or(u32::MAX);
        }
        for code in &codes {
            if let Some(rows) = rows_with.get_mut(*code as usize) {
                *rows += 1;
            }
        }
        let used = || (0..values.len()).zip(&rows_with).filter(|(_, rows)| **rows > 0);
        let mut tally = Tally::default();
        for (number, rows) in used() {
            tally.add(values.text(number), *rows as usize);
        }
        let (kind, writing) = tally.kind(&heading.name, comma);
        let (order, ranked) = sorted(values, used().map(|(number, _)| number), kind, writing);
        let mut sorted = Values::default();
        // The table of rows with each value becomes the one of its new number.
        let mut new_codes = rows_with;
        for number in order {
            let new = sorted.add(values.text(number)).unwrap_or_default();
            if let Some(code) = new_codes.get_mut(number as usize) {
                *code = new;
            }
        }
        for code in &mut codes {
            *code = new_codes.get(*code as usize).copied().unwrap_or_default();
        }
        let rest = new_codes.first().copied().filter(|_| empty > 0).unwrap_or(NONE);
        let mut heading = heading;
        if kind == Kind::Number && tally.percents > 0 {
            heading.unit.get_or_insert_with(|| "%".to_owned());
        }
        let key = String::new();
        (Self { heading, key, kind, writing, values: sorted, codes, rest, ranked }, tally)
    }

    /// Returns whether no row has a value.
    pub(crate) fn is_empty(&self) -> bool {
        self.different().all(is_blank)
    }

    /// Compares a value of this column with one that is asked for.
    fn compare(&self, number: u32, wanted: &str, wanted_rank: Option<f64>) -> Ordering {
        let value = self.values.text(number);
        match (rank(value, self.kind, self.writing), wanted_rank) {
            (Some(value), Some(wanted)) => value.total_cmp(&wanted),
            _ if self.kind == Kind::Geometry => value.cmp(wanted),
            _ => order::compare(value, wanted),
        }
    }

    /// Returns which values are equal to the one asked for in the order of the column;
    /// those before are less, those after up to `ranked` greater. Nothing, if a column
    /// of amounts is asked for what is none.
    pub(crate) fn equal_range(&self, wanted: &str) -> Option<Range<u32>> {
        let wanted_rank = self.rank_of(wanted);
        if wanted_rank.is_none() && matches!(self.kind, Kind::Number | Kind::Date | Kind::Boolean) {
            return None;
        }
        let first = self.first_where(|number| self.compare(number, wanted, wanted_rank).is_ge());
        let end = self.first_where(|number| self.compare(number, wanted, wanted_rank).is_gt());
        Some(first..end)
    }

    /// Reads what somebody asks for: `2.5` and `2,5` both are numbers in a question.
    fn rank_of(&self, wanted: &str) -> Option<f64> {
        let other = Writing { decimal_comma: !self.writing.decimal_comma, ..self.writing };
        // A point is a decimal mark in every address that a program writes.
        let point = Writing { decimal_comma: false, ..self.writing };
        let first = if wanted.contains('.') { point } else { self.writing };
        rank(wanted, self.kind, first).or_else(|| rank(wanted, self.kind, other))
    }

    /// Finds the first ranked value for which something holds that holds for all after it.
    fn first_where(&self, holds: impl Fn(u32) -> bool) -> u32 {
        let (mut low, mut high) = (0, self.ranked);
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
}

/// Puts values in the order of their kind; returns how many have a place in it.
fn sorted(
    values: &Values,
    used: impl Iterator<Item = u32>,
    kind: Kind,
    writing: Writing,
) -> (Vec<u32>, u32) {
    let has_ranks = matches!(kind, Kind::Number | Kind::Date | Kind::Boolean);
    let mut ranked = Vec::new();
    let mut missing = Vec::new();
    for number in used {
        let text = values.text(number);
        let rank = if has_ranks { rank(text, kind, writing) } else { Some(0.0) };
        match rank.filter(|_| !is_blank(text)) {
            Some(rank) => ranked.push((rank, text, number)),
            None => missing.push((text, number)),
        }
    }
    ranked.sort_unstable_by(|(one, a, _), (other, b, _)| {
        let order = match kind {
            Kind::Text | Kind::Code => order::compare(a, b),
            Kind::Geometry => Ordering::Equal,
            Kind::Number | Kind::Date | Kind::Boolean => one.total_cmp(other),
        };
        order.then_with(|| a.cmp(b))
    });
    // Empty ones are the very last.
    missing.sort_unstable_by(|(a, _), (b, _)| b.cmp(a));
    let count = u32::try_from(ranked.len()).unwrap_or(u32::MAX);
    let missing = missing.into_iter().map(|(_, number)| number);
    (ranked.into_iter().map(|(_, _, number)| number).chain(missing).collect(), count)
}
