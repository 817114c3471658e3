//! Derives the facts of a column from consecutive pieces of its dictionary.
//!
//! Invariant: the facts equal those that [`Facts::of`] derives from the whole column, except for
//! the rows that are sums, which the parts supply.

use std::collections::BTreeSet;

use crate::limits::{PARSED_NUMBERS_MAX, TOTALS_SEARCHED_MAX};
use crate::model::column::{Column, Values, first_where};
use crate::model::decimal::ScaleSurvey;
use crate::model::role::{Contents, Likeness, likeness};
use crate::model::value::ValueType;
use crate::store::day_index::DayIndexer;
use crate::store::field::{Facts, SEARCHED_AT_WORD, TOTAL_WORDS, stores_gaps};
use crate::store::format::amount_width;
use crate::text::kind::Kind;
use crate::text::order;

/// The facts of the values so far.
pub(super) struct Survey {
    /// The heading, the type, and the counts of ranked and odd values.
    pub(super) column: Column,
    /// The number of cells without a ranked value, if they were counted.
    pub(super) unranked_cells: Option<u64>,
    values: u32,
    profile: Profile,
    /// `None` before the first ranked value.
    value_type: Option<ValueType>,
    /// Only for a column of numbers.
    scale: ScaleSurvey,
    /// `None` in a column whose values cannot be totals.
    totals: Option<Totals>,
    days: DayIndexer,
}

/// The evidence for the role.
struct Profile {
    rows: usize,
    text_bytes: usize,
    range: Option<(f64, f64)>,
    are_whole: bool,
    common_length: Option<usize>,
    may_be_periods: bool,
    are_year_spans: bool,
    non_references: usize,
}

/// The codes of totals. Which list of likely ones applies depends on the final number of values.
#[derive(Default)]
struct Totals {
    stated: Vec<u32>,
    if_short: Vec<u32>,
    if_long: BTreeSet<u32>,
    /// The first code that is not before each of [`TOTAL_WORDS`].
    word_codes: [Option<u32>; TOTAL_WORDS.len()],
}

impl Survey {
    pub(super) fn new(blank: &Column, rows: usize, has_totals: bool) -> Self {
        let profile = Profile {
            rows,
            text_bytes: 0,
            range: None,
            are_whole: true,
            common_length: None,
            may_be_periods: true,
            are_year_spans: true,
            non_references: 0,
        };
        Self {
            column: blank.with_cells(Values::default(), Vec::new(), (0, 0)),
            unranked_cells: None,
            values: 0,
            profile,
            value_type: None,
            scale: ScaleSurvey::default(),
            totals: has_totals.then(Totals::default),
            days: DayIndexer::default(),
        }
    }

    pub(super) fn add(&mut self, piece: &Column) {
        self.profile.text_bytes += piece.text_bytes();
        if piece.ranked > 0 {
            self.profile.add(piece, self.column.ranked == 0);
            self.add_type(piece);
            self.days.add(piece);
        }
        if let Some(totals) = &mut self.totals {
            totals.add(piece, self.values, self.column.odd);
        }
        self.values += piece.values.len();
        self.column.ranked += piece.ranked;
        self.column.odd += piece.odd;
    }

    /// Widens the type so that it holds the values of a piece too.
    fn add_type(&mut self, piece: &Column) {
        if piece.kind == Kind::Number {
            for number in piece.decimals() {
                self.scale.add(number);
            }
            self.value_type = Some(self.scale.value_type());
            return;
        }

        let (new, _) = piece.typed_values();
        let old = self.value_type.unwrap_or(new);
        let local = ValueType::Moment { is_utc: false };
        self.value_type = Some(if old == new {
            old
        } else if [old, new].contains(&ValueType::Day) && [old, new].contains(&local) {
            local
        } else {
            ValueType::Text
        });
    }

    pub(super) fn value_type(&self) -> ValueType {
        self.value_type.unwrap_or_else(|| self.column.typed_values().0)
    }

    /// Returns the bytes of each amount, if the column stores amounts.
    pub(super) fn amount_width(&self) -> Option<u8> {
        let is_stored = self.column.kind == Kind::Number && self.column.ranked > PARSED_NUMBERS_MAX;
        is_stored.then(|| self.scale.exact().map_or(8, |(_, greatest)| amount_width(greatest)))
    }

    pub(super) fn finish(self, odd_cells: usize, part_sum_rows: Vec<u32>) -> (Column, Facts) {
        let (role, is_time) = Facts::role(&self.column, &self.profile);
        let value_type = self.value_type();
        let Totals { stated, if_short, if_long, .. } = self.totals.unwrap_or_default();
        let mut likely_totals = match self.values {
            0 | 1 => Vec::new(),
            2..=TOTALS_SEARCHED_MAX => if_short,
            _ => Vec::from_iter(if_long),
        };
        likely_totals.retain(|code| stated.binary_search(code).is_err());

        let gaps_are_stored = stores_gaps(&self.column, self.values, self.profile.rows);
        let facts = Facts {
            gaps: if gaps_are_stored { self.unranked_cells } else { None },
            role,
            is_time,
            names_snapshots: false,
            distinct: self.values,
            odd_cells,
            value_type,
            stated_totals: stated,
            likely_totals,
            sum_row: None,
            days: self.days.finish().map(Box::new),
            part_sum_rows,
        };
        (self.column, facts)
    }
}

impl Profile {
    /// Adds a piece that has ranked values.
    fn add(&mut self, piece: &Column, is_first: bool) {
        match piece.kind {
            Kind::Number => {
                let least = self.range.or(piece.range()).map(|(least, _)| least);
                self.range = least.zip(piece.range().map(|(_, greatest)| greatest));
                self.are_whole = self.are_whole && piece.are_whole();
                self.common_length = if is_first {
                    piece.common_length()
                } else {
                    self.common_length.filter(|length| piece.common_length() == Some(*length))
                };
            }
            Kind::Text | Kind::Code if piece.meaning().role.is_none() => {
                self.may_be_periods = self.may_be_periods && piece.may_be_periods();
                self.are_year_spans = self.are_year_spans && piece.are_year_spans();
                self.non_references += piece.non_references(usize::MAX);
            }
            _ => {}
        }
    }
}

impl Contents for Profile {
    fn coded_rows(&self) -> usize {
        self.rows
    }

    fn text_bytes(&self) -> usize {
        self.text_bytes
    }

    fn range(&self) -> Option<(f64, f64)> {
        self.range
    }

    fn are_whole(&self) -> bool {
        self.are_whole
    }

    fn common_length(&self) -> Option<usize> {
        self.common_length
    }

    fn may_be_periods(&self) -> bool {
        self.may_be_periods
    }

    fn are_year_spans(&self) -> bool {
        self.are_year_spans
    }

    fn non_references(&self, _: usize) -> usize {
        self.non_references
    }
}

impl Totals {
    /// Searches a piece whose first value has the code `base`, and follows `odd_before` odd values.
    fn add(&mut self, piece: &Column, base: u32, odd_before: u32) {
        let text = |code: u32| piece.values.text(code);
        let count = piece.values.len();
        let stated: BTreeSet<&str> =
            piece.meaning().totals.iter().map(|total| total.trim()).collect();
        if !stated.is_empty() {
            let stated_codes = (0..count).filter(|code| stated.contains(text(*code).trim()));
            self.stated.extend(stated_codes.map(|code| base + code));
            self.stated.truncate(TOTALS_SEARCHED_MAX as usize);
        }

        if base + count <= TOTALS_SEARCHED_MAX {
            let first =
                if matches!(piece.kind, Kind::Text | Kind::Code) { 0 } else { piece.ranked };
            let total_codes =
                (first..count).filter(|code| piece.is_like_total(text(*code), Likeness::Name));
            self.if_short.extend(total_codes.map(|code| base + code));
        }

        let room = TOTALS_SEARCHED_MAX.saturating_sub(odd_before);
        let mut searched: Vec<u32> = piece.odd_codes().take(room as usize).collect();
        let words: &[_] = if piece.kind.has_ranks() { &[] } else { &TOTAL_WORDS };
        for (word, word_code) in words.iter().zip(&mut self.word_codes) {
            if word_code.is_none() {
                let at = first_where(piece.ranked, |code| order::compare(text(code), word).is_ge());
                *word_code = (at < piece.ranked).then_some(base + at);
            }
            if let Some(first) = *word_code {
                let end = (first + SEARCHED_AT_WORD).saturating_sub(base).min(piece.ranked);
                searched.extend(first.saturating_sub(base)..end);
            }
        }

        let total_codes = searched.into_iter().filter(|code| likeness(text(*code)).is_some());
        self.if_long.extend(total_codes.map(|code| base + code));
    }
}
