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
    likely_if_few_values: Vec<u32>,
    likely_if_many_values: BTreeSet<u32>,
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
            let is_first_ranked = self.column.ranked == 0;
            self.profile.add(piece, is_first_ranked);
            self.widen_type(piece);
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
    fn widen_type(&mut self, piece: &Column) {
        if piece.kind == Kind::Number {
            for number in piece.decimals() {
                self.scale.add(number);
            }
            self.value_type = Some(self.scale.value_type());
            return;
        }

        let (piece_type, _) = piece.typed_values();
        let type_so_far = self.value_type.unwrap_or(piece_type);
        let local_moment = ValueType::Moment { is_utc: false };
        let types = [type_so_far, piece_type];

        self.value_type = Some(if type_so_far == piece_type {
            piece_type
        } else if types.contains(&ValueType::Day) && types.contains(&local_moment) {
            local_moment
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
        let Totals { stated, likely_if_few_values, likely_if_many_values, .. } =
            self.totals.unwrap_or_default();
        let mut likely_totals = match self.values {
            0 | 1 => Vec::new(),
            2..=TOTALS_SEARCHED_MAX => likely_if_few_values,
            _ => Vec::from_iter(likely_if_many_values),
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
                // The pieces are in order: the first has the least number, and the last the greatest.
                let least = self.range.or(piece.range()).map(|(least, _)| least);
                let greatest = piece.range().map(|(_, greatest)| greatest);
                self.range = least.zip(greatest);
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
        self.add_stated(piece, base);
        if base + piece.values.len() <= TOTALS_SEARCHED_MAX {
            self.search_all_values(piece, base);
        }
        self.search_some_values(piece, base, odd_before);
    }

    fn add_stated(&mut self, piece: &Column, base: u32) {
        let stated: BTreeSet<&str> =
            piece.meaning().totals.iter().map(|total| total.trim()).collect();
        if stated.is_empty() {
            return;
        }

        let is_stated = |code: &u32| stated.contains(piece.values.text(*code).trim());
        self.stated.extend((0..piece.values.len()).filter(is_stated).map(|code| base + code));
        self.stated.truncate(TOTALS_SEARCHED_MAX as usize);
    }

    fn search_all_values(&mut self, piece: &Column, base: u32) {
        let is_text = matches!(piece.kind, Kind::Text | Kind::Code);
        let first_text = if is_text { 0 } else { piece.ranked };
        let is_total = |code: &u32| piece.is_like_total(piece.values.text(*code), Likeness::Name);
        let total_codes = (first_text..piece.values.len()).filter(is_total);
        self.likely_if_few_values.extend(total_codes.map(|code| base + code));
    }

    /// Searches the odd values, and the texts that sort just after each of [`TOTAL_WORDS`].
    fn search_some_values(&mut self, piece: &Column, base: u32, odd_before: u32) {
        let text = |code: u32| piece.values.text(code);
        let odd_room = TOTALS_SEARCHED_MAX.saturating_sub(odd_before);
        let mut candidates: Vec<u32> = piece.odd_codes().take(odd_room as usize).collect();

        // The values are sorted, so those that begin with a word for a total follow that word.
        let words: &[_] = if piece.kind.has_ranks() { &[] } else { &TOTAL_WORDS };
        for (word, word_code) in words.iter().zip(&mut self.word_codes) {
            if word_code.is_none() {
                let code =
                    first_where(piece.ranked, |code| order::compare(text(code), word).is_ge());
                *word_code = (code < piece.ranked).then_some(base + code);
            }
            if let Some(word_code) = *word_code {
                let start_in_piece = word_code.saturating_sub(base);
                let end_in_piece = (word_code + SEARCHED_AT_WORD).saturating_sub(base);
                candidates.extend(start_in_piece..end_in_piece.min(piece.ranked));
            }
        }

        let total_codes = candidates.into_iter().filter(|code| likeness(text(*code)).is_some());
        self.likely_if_many_values.extend(total_codes.map(|code| base + code));
    }
}
