//! Finds the rows that are totals of other rows. Sums, charts and the review all use this.
//!
//! Invariant: it only warns. A row is left out only if a person filters it out or marks it.

mod advice;
mod labelled;
mod runs;
mod unlabelled;

use core::ops::Range;
use std::collections::BTreeSet;

use self::unlabelled::Parts;
use super::measure::Measure;
use crate::limits::{CHART_FIXED_MAX, HANDMADE_ROWS_MAX, TOTALS_SEARCHED_MAX};
use crate::store::bits::Bits;
use crate::store::scan::{Cells, Scan};
use crate::text::kind::Kind;
use crate::text::warning::Warning;

/// The most values of a column whose sums are compared: more than all municipalities and counties.
const COMPARED_MAX: u32 = 1_000;

/// Rows with the label of a total are taken for totals if they amount to this share of the others.
const LABELLED_SHARE: f64 = 0.25;

/// Two sums that differ by less than this share are equal, apart from rounding.
const TOLERANCE: f64 = 0.02;

/// The calculations that a total would distort, from the most to the least.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Calculation {
    Sum,
    Average,
    Maximum,
}

/// The search for totals of one measure.
pub(crate) struct Detector<'s> {
    scan: &'s Scan<'s>,
    measure: Measure<'s>,
}

/// The totals in one column, among some rows.
struct ColumnTotals<'s> {
    cells: Cells<'s>,
    /// Their codes, in ascending order.
    codes: Vec<u32>,
    rows: Bits,
    evidence: Evidence,
    /// The parts of those totals whose parts are known.
    parts: Parts,
}

/// The best reason to take some values for totals, from the strongest to the weakest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    Stated,
    Label,
    Numbers,
    /// The rows that leave the column empty add up to the others.
    Blanks,
}

impl<'s> Detector<'s> {
    pub(crate) const fn new(scan: &'s Scan<'s>, measure: Cells<'s>) -> Self {
        Self { scan, measure: Measure::new(Some(measure), TOTALS_SEARCHED_MAX as usize) }
    }

    /// Returns the warnings about totals among some rows, in some columns.
    pub(crate) fn warnings(
        &self,
        columns: impl Iterator<Item = Cells<'s>>,
        rows: &Bits,
        calculation: Calculation,
    ) -> Vec<Warning> {
        let mut found = Vec::new();
        let mut warnings = Vec::new();
        for cells in columns.filter(|cells| self.may_have_totals(*cells)).take(CHART_FIXED_MAX) {
            match self.find_totals(cells, rows) {
                Some(totals) => found.push(totals),
                None if calculation == Calculation::Sum => {
                    warnings.extend(self.hidden_level_warning(cells, rows));
                }
                None => {}
            }
            found.extend(self.find_blank_totals(cells, rows));
        }

        // A code and a name may mark the same rows, and one warning is then enough.
        found.sort_by_key(|totals| totals.evidence);
        let mut reported: Vec<&Bits> = Vec::new();
        for totals in &found {
            let is_reported = reported.iter().any(|reported| is_subset(&totals.rows, reported));
            if !is_reported {
                reported.push(&totals.rows);
                warnings.push(self.totals_warning(totals, rows, calculation));
            }
        }
        if warnings.is_empty() && rows.count() > 1 {
            warnings.extend(self.sum_row_warning(rows, calculation));
        }
        warnings
    }

    /// Returns whether some rows have both a total and another value in a column.
    pub(crate) fn finds_any(&self, cells: Cells<'s>, rows: &Bits) -> bool {
        self.find_totals(cells, rows).is_some()
    }

    /// Returns the values of a column that the numbers of the whole table show to be totals.
    pub(crate) fn unlabelled(&self, cells: Cells<'s>) -> Parts {
        if !self.has_comparable_sums(cells) {
            return Parts::new();
        }

        // Short codes, such as those of counties, are totals only if their amounts are large
        // enough.
        let all_rows = Bits::all(self.scan.rows);
        let mut totals = unlabelled::by_level(cells);
        let parent_codes: Vec<u32> = totals.keys().copied().collect();
        let parent_rows = rows_with(cells, &parent_codes, &all_rows);
        if !self.amounts_to_share(LABELLED_SHARE, &parent_rows, &all_rows) {
            totals.clear();
        }

        for (code, parts) in unlabelled::by_arithmetic(cells, &all_rows, &self.measure) {
            totals.entry(code).or_default().extend(parts);
        }
        totals.retain(|code, _| {
            *code < cells.column.ranked && !cells.column.denies_total(&cells.text(*code))
        });
        totals
    }

    /// Finds the totals that have an empty cell in a column, as a county's row has in the column of
    /// municipalities. They are few, and add up to the other rows, or to twice that with a grand total.
    fn find_blank_totals(&self, cells: Cells<'s>, rows: &Bits) -> Option<ColumnTotals<'s>> {
        let blank_codes = if self.has_comparable_sums(cells) { cells.blanks() } else { Vec::new() };
        let selected_blanks = rows_with(cells, &blank_codes, rows);
        if selected_blanks.is_empty() || selected_blanks.count() == rows.count() {
            return None;
        }

        self.blanks_add_up(cells, &blank_codes).then(|| ColumnTotals {
            cells,
            codes: blank_codes,
            rows: selected_blanks,
            evidence: Evidence::Blanks,
            parts: Parts::new(),
        })
    }

    /// Returns whether the table's rows with an empty cell are few, and add up to its ordinary
    /// rows.
    fn blanks_add_up(&self, cells: Cells<'_>, blank_codes: &[u32]) -> bool {
        let mut ordinary = Bits::all(self.scan.rows);
        let blanks = rows_with(cells, blank_codes, &ordinary);
        let labelled_codes = [cells.stated_totals(), cells.named_like_totals()].concat();
        ordinary.subtract(&rows_with(cells, &labelled_codes, &ordinary));
        ordinary.subtract(&blanks);

        // With a grand total beside the subtotals, they add up to twice the ordinary rows.
        let ratio = self.magnitude(&blanks) / self.magnitude(&ordinary);
        let adds_up = [1.0, 2.0].iter().any(|levels| (ratio / levels - 1.0_f64).abs() < TOLERANCE);
        // A single such row is found by its amount.
        let are_few = (2..=ordinary.count() / 2).contains(&blanks.count());
        adds_up && are_few
    }

    /// Returns whether the sums of a column's values are compared with each other.
    fn has_comparable_sums(&self, cells: Cells<'_>) -> bool {
        matches!(cells.column.kind, Kind::Text | Kind::Code)
            && (3..=COMPARED_MAX).contains(&cells.len())
            && self.scan.rows <= HANDMADE_ROWS_MAX
            && !self.scan.is_added(cells.column.key())
    }

    fn may_have_totals(&self, cells: Cells<'_>) -> bool {
        self.has_comparable_sums(cells)
            || !cells.stated_totals().is_empty()
            || !cells.named_like_totals().is_empty()
    }

    /// Finds the totals in a column, if the rows have one and a value that may be part of it.
    fn find_totals(&self, cells: Cells<'s>, rows: &Bits) -> Option<ColumnTotals<'s>> {
        let mut by_statement = cells.stated_totals();
        let mut named_like_totals = cells.named_like_totals();
        let parts = self.unlabelled(cells);
        let mut by_numbers: Vec<u32> = parts.keys().copied().collect();
        if by_statement.is_empty() && named_like_totals.is_empty() && by_numbers.is_empty() {
            return None;
        }

        let selected_codes = codes_in_rows(cells, rows);
        if selected_codes.count() < 2 {
            return None;
        }
        let is_selected = |code: &u32| selected_codes.contains(*code);

        named_like_totals.retain(|code| {
            !by_statement.contains(code) && !cells.column.denies_total(&cells.text(*code))
        });
        let mut by_label = Vec::new();
        if named_like_totals.iter().any(is_selected) {
            by_label = self.confirm_labels(cells, &named_like_totals, rows);
        }

        // A total is counted twice only together with one of its parts, if those are known.
        let has_selected_part =
            |code: &u32| parts.get(code).is_none_or(|parts| parts.iter().any(is_selected));
        for codes in [&mut by_statement, &mut by_label, &mut by_numbers] {
            codes.retain(|code| is_selected(code) && has_selected_part(code));
        }

        let evidence = if !by_statement.is_empty() {
            Evidence::Stated
        } else if !by_label.is_empty() {
            Evidence::Label
        } else if !by_numbers.is_empty() {
            Evidence::Numbers
        } else {
            return None;
        };
        let codes: BTreeSet<u32> =
            [by_statement, by_label, by_numbers].into_iter().flatten().collect();
        let codes = Vec::from_iter(codes);
        Some(ColumnTotals { cells, rows: rows_with(cells, &codes, rows), codes, evidence, parts })
    }

    /// Returns whether some rows amount to a share of the other rows among `all`. In a combined
    /// table, it is enough that they do so within one file.
    fn amounts_to_share(&self, share: f64, total_rows: &Bits, all: &Bits) -> bool {
        if total_rows.is_empty() {
            return false;
        }

        let mut other_rows = all.clone();
        other_rows.subtract(total_rows);
        let totals_by_file = self.magnitudes_by_file(total_rows);
        let others_by_file = self.magnitudes_by_file(&other_rows);

        let does_overall =
            totals_by_file.iter().sum::<f64>() >= others_by_file.iter().sum::<f64>() * share;
        let does_in_one_file = totals_by_file
            .iter()
            .zip(&others_by_file)
            .any(|(totals, others)| *others > 0.0 && *totals >= others * share);
        does_overall || does_in_one_file
    }

    /// Returns the rows of each file. Only a combined table has several.
    fn file_ranges(&self) -> Vec<Range<u32>> {
        let ends = self.scan.part_ends().iter().copied().chain([u32::MAX]);
        let starts = [0].into_iter().chain(ends.clone());
        starts.zip(ends).map(|(start, end)| start..end).collect()
    }

    /// Returns the magnitude of the sum of some rows in each file.
    fn magnitudes_by_file(&self, rows: &Bits) -> Vec<f64> {
        self.measure.sums_in(rows, &self.file_ranges()).into_iter().map(f64::abs).collect()
    }

    /// Returns the magnitude of the sum of some rows.
    fn magnitude(&self, rows: &Bits) -> f64 {
        let groups = self.measure.group_sums(rows, &[]).unwrap_or_default();
        groups.first().map_or(0.0, |all| all.sum.abs())
    }
}

/// Returns the codes of the values that some rows have.
fn codes_in_rows(cells: Cells<'_>, rows: &Bits) -> Bits {
    let mut seen = Bits::none(cells.len() as usize);
    cells.each_code(rows, |code| seen.insert(code));
    seen
}

/// Returns those of some rows that have one of these values.
fn rows_with(cells: Cells<'_>, codes: &[u32], rows: &Bits) -> Bits {
    if codes.is_empty() {
        return Bits::default();
    }
    let mut kept = rows.clone();
    cells.keep_rows(&mut kept, &Bits::of(cells.len() as usize, codes));
    kept
}

fn is_subset(some: &Bits, all: &Bits) -> bool {
    let mut rest = some.clone();
    rest.subtract(all);
    rest.is_empty()
}
