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
struct Found<'s> {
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
            match self.among(cells, rows) {
                Some(totals) => found.push(totals),
                None if calculation == Calculation::Sum => {
                    warnings.extend(self.about_hidden_level(cells, rows));
                }
                None => {}
            }
            found.extend(self.blanks_among(cells, rows));
        }

        // A code and a name may mark the same rows, and one warning is then enough.
        found.sort_by_key(|totals| totals.evidence);
        let mut reported: Vec<&Bits> = Vec::new();
        for totals in &found {
            if !reported.iter().any(|rows| is_subset(&totals.rows, rows)) {
                reported.push(&totals.rows);
                warnings.push(self.about(totals, rows, calculation));
            }
        }
        if warnings.is_empty() && rows.count() > 1 {
            warnings.extend(self.about_sum_row(rows, calculation));
        }
        warnings
    }

    /// Returns whether some rows have both a total and another value in a column.
    pub(crate) fn finds_any(&self, cells: Cells<'s>, rows: &Bits) -> bool {
        self.among(cells, rows).is_some()
    }

    /// Returns the values of a column that the numbers of the whole table show to be totals.
    pub(crate) fn unlabelled(&self, cells: Cells<'s>) -> Parts {
        if !self.is_compared(cells) {
            return Parts::new();
        }

        let all = Bits::all(self.scan.rows);
        let mut totals = unlabelled::by_level(cells);
        let codes: Vec<u32> = totals.keys().copied().collect();
        if !self.reaches(LABELLED_SHARE, &rows_with(cells, &codes, &all), &all) {
            totals.clear();
        }

        for (code, parts) in unlabelled::by_arithmetic(cells, &all, &self.measure) {
            totals.entry(code).or_default().extend(parts);
        }
        totals.retain(|code, _| {
            *code < cells.column.ranked && !cells.column.denies_total(&cells.text(*code))
        });
        totals
    }

    /// Finds the totals that have an empty cell in a column, as a county's row has in the column of
    /// municipalities. They are few, and add up to the other rows, or to twice that with a grand total.
    fn blanks_among(&self, cells: Cells<'s>, rows: &Bits) -> Option<Found<'s>> {
        let codes = if self.is_compared(cells) { cells.blanks() } else { Vec::new() };
        let selected = rows_with(cells, &codes, rows);
        if selected.is_empty() || selected.count() == rows.count() {
            return None;
        }

        let mut others = Bits::all(self.scan.rows);
        let blanks = rows_with(cells, &codes, &others);
        let labelled = [cells.stated_totals(), cells.named_like_totals()].concat();
        others.subtract(&rows_with(cells, &labelled, &others));
        others.subtract(&blanks);

        let ratio = self.size(&blanks) / self.size(&others);
        let adds_up = [1.0, 2.0].iter().any(|levels| (ratio / levels - 1.0_f64).abs() < TOLERANCE);
        // A single such row is found by its amount.
        let are_few = (2..=others.count() / 2).contains(&blanks.count());
        (adds_up && are_few).then(|| Found {
            cells,
            codes,
            rows: selected,
            evidence: Evidence::Blanks,
            parts: Parts::new(),
        })
    }

    /// Returns whether the sums of a column's values are compared with each other.
    fn is_compared(&self, cells: Cells<'_>) -> bool {
        matches!(cells.column.kind, Kind::Text | Kind::Code)
            && (3..=COMPARED_MAX).contains(&cells.len())
            && self.scan.rows <= HANDMADE_ROWS_MAX
            && !self.scan.is_added(cells.column.key())
    }

    fn may_have_totals(&self, cells: Cells<'_>) -> bool {
        self.is_compared(cells)
            || !cells.stated_totals().is_empty()
            || !cells.named_like_totals().is_empty()
    }

    /// Finds the totals in a column, if the rows have one and a value that may be part of it.
    fn among(&self, cells: Cells<'s>, rows: &Bits) -> Option<Found<'s>> {
        let mut stated = cells.stated_totals();
        let mut named = cells.named_like_totals();
        let parts = self.unlabelled(cells);
        let mut by_numbers: Vec<u32> = parts.keys().copied().collect();
        if stated.is_empty() && named.is_empty() && by_numbers.is_empty() {
            return None;
        }

        let seen = values_in(cells, rows);
        if seen.count() < 2 {
            return None;
        }

        let meets_part = |code: &u32| {
            parts
                .get(code)
                .is_none_or(|own_parts| own_parts.iter().any(|part| seen.contains(*part)))
        };
        named.retain(|code| {
            !stated.contains(code) && !cells.column.denies_total(&cells.text(*code))
        });
        let mut labelled = Vec::new();
        if named.iter().any(|code| seen.contains(*code)) {
            labelled = self.labelled(cells, &named, rows);
        }
        for codes in [&mut stated, &mut labelled, &mut by_numbers] {
            codes.retain(|code| seen.contains(*code) && meets_part(code));
        }

        let kinds = [
            (Evidence::Stated, stated),
            (Evidence::Label, labelled),
            (Evidence::Numbers, by_numbers),
        ];

        // The kinds are listed from the strongest evidence to the weakest.
        let evidence = kinds.iter().find(|(_, codes)| !codes.is_empty())?.0;
        let codes: BTreeSet<u32> = kinds.into_iter().flat_map(|(_, codes)| codes).collect();
        let codes = Vec::from_iter(codes);
        Some(Found { cells, rows: rows_with(cells, &codes, rows), codes, evidence, parts })
    }

    /// Returns whether some rows amount to a share of the other rows among `all`. In a combined
    /// table, it is enough that they do so within one file.
    fn reaches(&self, share: f64, totals: &Bits, all: &Bits) -> bool {
        if totals.is_empty() {
            return false;
        }

        let mut others = all.clone();
        others.subtract(totals);
        let totals = self.sizes_by_file(totals);
        let others = self.sizes_by_file(&others);
        let reaches_overall = totals.iter().sum::<f64>() >= others.iter().sum::<f64>() * share;
        let mut by_file = totals.iter().zip(&others);
        reaches_overall
            || by_file.any(|(totals, others)| *others > 0.0 && *totals >= others * share)
    }

    /// Returns the rows of each file. Only a combined table has several.
    fn files(&self) -> Vec<Range<u32>> {
        let ends = self.scan.part_ends().iter().copied().chain([u32::MAX]);
        let starts = [0].into_iter().chain(ends.clone());
        starts.zip(ends).map(|(start, end)| start..end).collect()
    }

    /// Returns the magnitude of the sum of some rows in each file.
    fn sizes_by_file(&self, rows: &Bits) -> Vec<f64> {
        self.measure.sums_in(rows, &self.files()).into_iter().map(f64::abs).collect()
    }

    /// Returns the magnitude of the sum of some rows.
    fn size(&self, rows: &Bits) -> f64 {
        let groups = self.measure.group(rows, &[], false).unwrap_or_default();
        groups.first().map_or(0.0, |all| all.sum.abs())
    }
}

/// Returns the codes of the values that some rows have.
fn values_in(cells: Cells<'_>, rows: &Bits) -> Bits {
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
