//! A column without its cells, with the facts about them that queries and writers need.
//!
//! Invariant: the facts hold for the whole column, whichever rows a query returns.

use super::scan::BLOCK;
use crate::model::codes::Codes;
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::limits::TOTALS_SEARCHED_MAX;
use crate::model::aggregate::Aggregate;
use crate::model::column::{Column, Values, first_where};
use crate::model::role::{Contents, Likeness, Role, likeness};
use crate::model::value::{Amount, Value, ValueType};
use crate::schema::ColumnRole;
use crate::store::day_index::DayIndex;
use crate::store::format::is_default;
use crate::text::kind::Kind;
use crate::text::sentence::trim;
use crate::text::{date, order};

/// The places in a long dictionary where totals are searched for.
pub(crate) const TOTAL_WORDS: [&str; 7] =
    ["delsumma", "grand total", "s:a", "slutsumma", "subtotal", "sum", "tot"];

/// How many values are searched at each of those places.
pub(crate) const SEARCHED_AT_WORD: u32 = 100;

/// A column of a stored table or of a result.
#[derive(Debug, Clone)]
pub struct Field {
    /// Has no values and no codes, but counts its ranked and odd values.
    pub(crate) column: Column,
    pub(crate) facts: Facts,
    pub(crate) aggregate: Option<Aggregate>,
    pub(crate) cells_left_out: usize,
    /// For a sum, the rows of the result in which it lacks some cells, in ascending order.
    pub(crate) incomplete_sums: Vec<u32>,
}

/// The facts that are derived from all cells of a column.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Facts {
    #[serde(with = "StoredRole")]
    pub(crate) role: Role,
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) is_time: bool,
    /// Whether it has the period of each part in a table of snapshots.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) names_snapshots: bool,
    pub(crate) distinct: u32,
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) odd_cells: usize,
    pub(crate) value_type: ValueType,
    /// The codes of the values that the schema states to be totals.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) stated_totals: Vec<u32>,
    /// The codes of other values that look at all like totals.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) likely_totals: Vec<u32>,
    /// The row whose number is the sum of all the others, if it is the first or the last.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) sum_row: Option<u32>,
    /// In a combined table, the rows that are such a sum within their own file.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) part_sum_rows: Vec<u32>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) days: Option<Box<DayIndex>>,
    /// The number of cells without a number, if a long column of numbers has any.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) gaps: Option<u64>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Role")]
enum StoredRole {
    Time,
    Scale,
    Category,
    Measure,
    Other,
}

impl Field {
    /// Returns whether any cell is neither empty nor a marker for a missing value.
    #[doc(hidden)]
    pub fn has_values(&self) -> bool {
        self.column.odd_codes().end > 0
    }

    /// Returns its name, kind, unit and meaning. The column has no cells.
    pub const fn column(&self) -> &Column {
        &self.column
    }

    /// Returns its name in queries.
    pub fn key(&self) -> &str {
        self.column.key()
    }

    /// Returns the part that it can play in a chart.
    pub const fn role(&self) -> Role {
        self.facts.role
    }

    /// Returns whether its values are dates, years or other periods.
    #[doc(hidden)]
    pub const fn is_time(&self) -> bool {
        self.facts.is_time
    }

    /// Returns whether it has the period of each part in a table of snapshots, which must not be added up.
    #[doc(hidden)]
    pub const fn names_snapshots(&self) -> bool {
        self.facts.names_snapshots
    }

    /// Returns how many distinct cells it has.
    pub const fn distinct(&self) -> usize {
        self.facts.distinct as usize
    }

    /// Returns how many rows have an [odd](Column::is_odd) cell.
    pub const fn odd_cells(&self) -> usize {
        self.facts.odd_cells
    }

    /// Returns whether its numbers are written with a percent sign.
    pub const fn is_percent(&self) -> bool {
        self.column.notation.is_percent
    }

    /// Returns what it computes, if it is an aggregate in a grouped result.
    pub const fn aggregate(&self) -> Option<&Aggregate> {
        self.aggregate.as_ref()
    }

    /// For an aggregate, returns how many of the matching rows had no value to include.
    pub const fn cells_left_out(&self) -> usize {
        self.cells_left_out
    }

    /// Returns whether it is a sum that lacks some cells in the group at one of a batch's places.
    #[doc(hidden)]
    pub fn is_incomplete_at(&self, place: u32) -> bool {
        self.incomplete_sums.binary_search(&place).is_ok()
    }

    /// Returns whether its name shows amounts of money that can be added, unlike a cost per pupil.
    #[doc(hidden)]
    pub fn has_payments(&self) -> bool {
        self.role() == Role::Measure && self.column.is_named_payments()
    }

    /// Returns the type of its values.
    pub const fn value_type(&self) -> ValueType {
        self.facts.value_type
    }

    /// Returns the value of one of its cells. `12 %` has the value 12.
    pub fn value<'a>(&self, cell: &'a str) -> Value<'a> {
        self.column.typed(cell, self.facts.value_type)
    }

    /// Like [`Self::value`], but a timestamp has the day and the time that it is written with.
    #[doc(hidden)]
    pub fn local_value<'a>(&self, cell: &'a str) -> Value<'a> {
        let offset =
            || date::span(cell, self.column.writing.month_first).map_or(0, |span| span.offset);
        match self.value(cell) {
            Value::Moment(micros) => Value::Moment(micros + 1_000_000 * offset()),
            other => other,
        }
    }

    pub(crate) const fn new(column: Column, facts: Facts) -> Self {
        Self { column, facts, aggregate: None, cells_left_out: 0, incomplete_sums: Vec::new() }
    }

    /// Describes a column in memory, without searching it for totals.
    pub(crate) fn in_memory(column: &Column, value_type: ValueType, role: Role) -> Self {
        let mut heading = column.with_cells(Values::default(), Vec::new(), (0, 0));
        heading.ranked = column.ranked;
        heading.odd = column.odd;
        Self::new(heading, Facts::counted(column, value_type, role))
    }
}

/// Returns whether a count of the cells without a number spares a query from reading them twice.
pub(crate) fn stores_gaps(column: &Column, distinct: u32, rows: usize) -> bool {
    column.kind == Kind::Number && column.ranked < distinct && rows > BLOCK
}

fn gaps(column: &Column) -> Option<u64> {
    let rows = column.codes.len();
    stores_gaps(column, column.values.len(), rows)
        .then(|| (0..rows).filter(|row| column.code(*row) >= column.ranked).count() as u64)
}

impl Facts {
    /// Derives the facts of a column. `amounts` has the amount of each ranked number.
    pub(crate) fn of(column: &Column, value_type: ValueType, amounts: &[Amount]) -> Self {
        let (role, is_time) = Self::role(column, column);
        let mut stated_totals = column.stated_totals();
        let mut likely_totals = likely_totals(column);
        likely_totals.retain(|code| stated_totals.binary_search(code).is_err());
        stated_totals.truncate(TOTALS_SEARCHED_MAX as usize);
        Self {
            is_time,
            stated_totals,
            likely_totals,
            sum_row: value_type.scale().and_then(|_| sum_row(&column.codes, amounts)),
            days: DayIndex::of(column).map(Box::new),
            gaps: gaps(column),
            ..Self::counted(column, value_type, role)
        }
    }

    /// Returns the role of a column with these cells, and whether it dates the rows.
    pub(crate) fn role(column: &Column, cells: &impl Contents) -> (Role, bool) {
        let role = column.role_with(cells);
        let is_time = column.kind == Kind::Date
            || column.meaning().role == Some(ColumnRole::Time)
            || role == Role::Time
            || (role == Role::Scale && column.proposed_role_with(cells) == ColumnRole::Time);
        (role, is_time)
    }

    fn counted(column: &Column, value_type: ValueType, role: Role) -> Self {
        Self {
            role,
            is_time: false,
            names_snapshots: false,
            distinct: column.values.len(),
            odd_cells: column.odd_cells(),
            value_type,
            stated_totals: Vec::new(),
            likely_totals: Vec::new(),
            sum_row: None,
            part_sum_rows: Vec::new(),
            days: None,
            gaps: None,
        }
    }
}

/// Finds the values that look like totals. In a long dictionary, only those places are searched
/// where a ledger's `Summa` or `Totalt` would be.
fn likely_totals(column: &Column) -> Vec<u32> {
    if column.values.len() <= TOTALS_SEARCHED_MAX {
        return column.codes_like_totals(Likeness::Name);
    }

    let text = |code| column.values.text(code);
    let words: &[&str] = if column.kind.has_ranks() { &[] } else { &TOTAL_WORDS };
    let codes_near_total_words = if column.is_unsorted {
        codes_beginning_with(column, words)
    } else {
        words.iter().flat_map(|word| codes_from(column, word)).collect()
    };

    let odd = column.odd_codes().take(TOTALS_SEARCHED_MAX as usize);
    let candidates = codes_near_total_words.into_iter().chain(odd);
    let totals = candidates.filter(|code| likeness(text(*code)).is_some());
    Vec::from_iter(totals.collect::<BTreeSet<u32>>())
}

/// Returns the first codes from the place of a word in a sorted dictionary.
fn codes_from(column: &Column, word: &str) -> impl Iterator<Item = u32> {
    let is_after = |code| order::compare(column.values.text(code), word).is_ge();
    (first_where(column.ranked, is_after)..column.ranked).take(SEARCHED_AT_WORD as usize)
}

/// Returns the codes of the first values in sort order that begin with each of some ASCII words.
fn codes_beginning_with(column: &Column, words: &[&str]) -> Vec<u32> {
    let text = |code| column.values.text(code);
    let initials: Vec<u8> = words.iter().filter_map(|word| word.bytes().next()).collect();

    let mut codes_by_word = vec![Vec::new(); words.len()];
    for code in 0..column.ranked {
        let value = trim(text(code)).as_bytes();
        if value.first().is_none_or(|first| !initials.contains(&first.to_ascii_lowercase())) {
            continue;
        }
        let is_prefix = |word: &&str| {
            value.get(..word.len()).is_some_and(|start| start.eq_ignore_ascii_case(word.as_bytes()))
        };
        if let Some(codes) =
            words.iter().position(is_prefix).and_then(|at| codes_by_word.get_mut(at))
        {
            codes.push(code);
        }
    }

    for codes in &mut codes_by_word {
        column.sort_texts(codes, text);
        codes.truncate(SEARCHED_AT_WORD as usize);
    }
    codes_by_word.concat()
}

/// Finds a total whatever its label is, as when a spreadsheet's `SUM` stands alone below a column.
/// `amounts` are exact and in order.
fn sum_row(codes: &Codes, amounts: &[Amount]) -> Option<u32> {
    /// Fewer numbers, or a smaller sum, too often add up by chance.
    const PARTS_MIN: usize = 3;
    const SUM_MIN: u128 = 20;
    /// A spreadsheet adds floats, so its sum may be off by one part in this many.
    const ACCURACY: u128 = 1_000_000_000_000;

    let has_number = |code: u32| (code as usize) < amounts.len();
    let is_sum = |row: &usize| {
        // Nearly every column is settled here, without a pass over its rows.
        let is_extreme = |code: &u32| *code == 0 || *code as usize + 1 == amounts.len();
        let candidate =
            codes.get(*row).filter(is_extreme).and_then(|code| amounts.get(code as usize));
        candidate.is_some_and(|candidate| {
            let mut column_sum: Amount = 0;
            let mut nonzero_count: usize = 0;
            for amount in codes.iter().filter_map(|code| amounts.get(code as usize)) {
                column_sum = column_sum.wrapping_add(*amount);
                nonzero_count += usize::from(*amount != 0);
            }
            let magnitude = candidate.unsigned_abs();
            let error = column_sum.wrapping_sub(*candidate).abs_diff(*candidate);
            nonzero_count > PARTS_MIN && magnitude >= SUM_MIN && error <= magnitude / ACCURACY
        })
    };

    let last_and_first_rows =
        [codes.iter().rposition(has_number)?, codes.iter().position(has_number)?];
    last_and_first_rows.into_iter().find(is_sum)?.try_into().ok()
}

impl Column {
    /// Returns a column with the same heading and type, and other cells. `values` are in the
    /// order of its dictionary, with this many ranked and odd ones.
    pub(crate) fn with_cells(
        &self,
        values: Values,
        codes: Vec<u32>,
        (ranked, odd): (u32, u32),
    ) -> Self {
        Self {
            key: self.key.clone(),
            kind: self.kind,
            writing: self.writing,
            ranked,
            odd,
            is_unsorted: self.is_unsorted,
            notation: self.notation,
            clues: self.clues,
            header: self.header.clone(),
            title: self.title.clone(),
            maps_to: self.maps_to.clone(),
            file_unit: self.file_unit.clone(),
            missing_values: self.missing_values.clone(),
            ..Self::unsorted(self.heading.clone(), values, codes, false)
        }
    }

    /// Counts the ranked and the odd values among sorted codes.
    pub(crate) fn count_classes(&self, codes: &[u32]) -> (u32, u32) {
        let below = |end| u32::try_from(codes.partition_point(|code| *code < end)).unwrap_or(0);
        (below(self.ranked), below(self.odd_codes().end) - below(self.ranked))
    }
}
