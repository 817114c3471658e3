//! Finds the reasons why an aggregate may mislead.
//!
//! Invariant: a doubt never changes a figure.

use core::ops::Range;
use std::collections::BTreeSet;

use super::aggregate::Accumulator;
use super::key::Level;
use super::numbering::Spread;
use super::totals::{Calculation, Detector};
use super::{Input, Merging};
use crate::limits::CHART_FIXED_MAX;
use crate::model::aggregate::Function;
use crate::model::column::Column;
use crate::model::reserved_columns::DEVIATIONS;
use crate::model::role::Role;
use crate::model::table::Table;
use crate::query::{Filter, Query};
use crate::schema::Summing;
use crate::store::bits::Bits;
use crate::store::scan::{Cells, Scan};
use crate::text::kind::Kind;
use crate::text::sentence::{Sentence, excerpt, say, sentence};
use crate::text::warning::{Remedy, Warning, WarningCode};

/// The columns that are watched while rows are added.
pub(super) struct Checks<'s> {
    scan: &'s Scan<'s>,
    spreads: Vec<(Input<'s>, Spread<'s>)>,
    /// The column that tells the periods of a multi-file table's parts apart, if the rows are of several.
    spanned: Option<Input<'s>>,
    /// The number of rows that were added.
    rows: usize,
}

const fn is_additive(accumulator: &Accumulator<'_>) -> bool {
    matches!(accumulator.aggregate.function, Function::Sum | Function::Avg | Function::Per)
}

fn is_sum_or_average(accumulator: &Accumulator<'_>) -> bool {
    is_additive(accumulator) || accumulator.aggregate.function == Function::Median
}

/// Returns the column whose aggregate a total would distort most, and how it is computed.
fn most_sensitive<'s>(accumulators: &[Accumulator<'s>]) -> Option<(Input<'s>, Calculation)> {
    let calculated = accumulators.iter().filter_map(|accumulator| {
        let input = accumulator.input?;
        let is_quantity =
            input.field.column.kind == Kind::Number && input.field.role() == Role::Measure;
        match accumulator.aggregate.function {
            Function::Sum | Function::Per => Some((input, Calculation::Sum)),
            Function::Avg | Function::Median => Some((input, Calculation::Average)),
            Function::Max if is_quantity => Some((input, Calculation::Maximum)),
            _ => None,
        }
    });
    calculated.min_by_key(|(_, calculation)| *calculation)
}

/// Returns whether rows with different values in a column may overlap, or measure different things.
fn is_kept_apart(table: &Table, column: &Column, measure: &Column) -> bool {
    let may_be_summed = measure
        .meaning()
        .stated_summing(table.status)
        .is_some_and(|summing| summing != Summing::Never);
    column.may_overlap(table.status)
        || !column.meaning().units.is_empty()
        || (!may_be_summed && column.may_qualify(measure))
}

/// Returns whether some warning is about the totals in a column.
fn warns_of_totals(warnings: &[Warning], input: Input<'_>) -> bool {
    warnings.iter().any(|warning| {
        warning.is(WarningCode::IncludesTotals)
            && warning.column.as_deref() == Some(input.field.key())
    })
}

/// Returns the warning that rows with different values in a column were added.
fn mixed_categories_warning(key: &str) -> Warning {
    Warning::from_code(WarningCode::MixedCategories, mixed_categories(key)).about(key)
}

/// Returns the codes that some rows have in a column with one value for each file, in order.
fn codes_of_files(scan: &Scan<'_>, cells: Cells<'_>, rows: &Bits) -> BTreeSet<u32> {
    let ends = scan.part_ends();
    let parts = [&0].into_iter().chain(ends).zip(ends).map(|(start, end)| *start..*end);
    let starts: Vec<u32> =
        parts.filter(|part| rows.count_in(part) > 0).map(|part| part.start).collect();
    cells.codes_at(&starts).into_iter().collect()
}

/// Returns the column with the period of each file, if some rows are of several periods.
fn spanned_periods<'s>(scan: &'s Scan<'s>, rows: &Bits) -> Option<Input<'s>> {
    let cells = scan.snapshot_column().or_else(|| scan.files_as_periods())?;
    if codes_of_files(scan, cells, rows).len() <= 1 {
        return None;
    }
    Some(Input { field: cells.field()?, cells })
}

impl<'s> Checks<'s> {
    pub(super) fn new(
        scan: &'s Scan<'s>,
        accumulators: &[Accumulator<'_>],
        levels: &[Level<'_>],
        rows: &Bits,
    ) -> Self {
        let spanned = spanned_periods(scan, rows);
        let mut checks = Self { scan, spreads: Vec::new(), spanned, rows: 0 };

        // `may_matter` comes first, because in memory a column's facts take a pass over its values.
        checks.spreads = scan
            .columns()
            .filter(|cells| checks.may_matter(*cells, accumulators))
            .filter_map(|cells| Some(Input { field: cells.field()?, cells }))
            .filter(|input| checks.needs_watching(*input, accumulators, levels))
            .take(CHART_FIXED_MAX)
            .map(|input| (input, Spread::new(input.cells)))
            .collect();
        checks
    }

    /// A cheap first test for [`Self::needs_watching`], which reads no facts of the column.
    fn may_matter(&self, cells: Cells<'_>, accumulators: &[Accumulator<'_>]) -> bool {
        let matters_to = |accumulator| {
            self.sums_only_within_period(accumulator) || self.keeps_apart(accumulator, cells.column)
        };
        accumulators.iter().any(matters_to) || self.is_spanned_period(cells)
    }

    /// Returns whether a group may have several values of a column, and an aggregate then misleads.
    fn needs_watching(
        &self,
        input: Input<'_>,
        accumulators: &[Accumulator<'_>],
        levels: &[Level<'_>],
    ) -> bool {
        let groups_by_value = |level: &Level<'_>| {
            level.period.is_none() && level.input.field.key() == input.field.key()
        };

        input.field.distinct() > 1
            && accumulators.iter().any(|accumulator| self.must_not_span(accumulator, input))
            && !levels.iter().any(groups_by_value)
    }

    /// Returns over which rows the column of a sum may be summed, if that is stated.
    fn summing(&self, accumulator: &Accumulator<'_>) -> Option<Summing> {
        accumulator.input?.field.column.meaning().stated_summing(self.scan.table.status)
    }

    fn sums_only_within_period(&self, accumulator: &Accumulator<'_>) -> bool {
        accumulator.aggregate.function == Function::Sum
            && self.summing(accumulator) == Some(Summing::WithinPeriods)
    }

    fn keeps_apart(&self, accumulator: &Accumulator<'_>, column: &Column) -> bool {
        is_sum_or_average(accumulator)
            && accumulator.input.is_some_and(|measure| {
                is_kept_apart(self.scan.table, column, &measure.field.column)
            })
    }

    fn is_spanned_period(&self, cells: Cells<'_>) -> bool {
        self.spanned.is_some_and(|periods| periods.cells.index == cells.index)
    }

    fn has_periods(&self, input: Input<'_>) -> bool {
        input.field.facts.is_time || self.is_spanned_period(input.cells)
    }

    /// Returns whether an aggregate misleads if it has rows with different values in a column.
    fn must_not_span(&self, accumulator: &Accumulator<'_>, input: Input<'_>) -> bool {
        if input.field.names_snapshots() {
            return matches!(accumulator.aggregate.function, Function::Sum | Function::Count);
        }
        (self.has_periods(input) && self.sums_only_within_period(accumulator))
            || self.keeps_apart(accumulator, &input.field.column)
    }

    /// Returns whether an aggregate has a meaningful total over all groups. `warnings` are those of the
    /// result.
    pub(super) fn has_total(
        &self,
        accumulator: &Accumulator<'_>,
        levels: &[Level<'_>],
        warnings: &[Warning],
    ) -> bool {
        if self.spanned.is_some_and(|periods| self.must_not_span(accumulator, periods)) {
            return false;
        }

        let has_groups = !levels.is_empty();
        let forbids_adding_groups = |level: &Level<'_>| {
            self.must_not_span(accumulator, level.input) || warns_of_totals(warnings, level.input)
        };
        match accumulator.aggregate.function {
            Function::Count => has_groups,
            Function::Sum | Function::Per => {
                has_groups && !levels.iter().any(forbids_adding_groups)
            }
            _ => false,
        }
    }

    /// Returns whether the warnings depend on the groups.
    pub(super) const fn needs_groups(&self) -> bool {
        !self.spreads.is_empty()
    }

    pub(super) fn add(
        &mut self,
        block: &Range<usize>,
        positions: &[u32],
        group_ids: &[u32],
        group_count: usize,
    ) {
        self.rows += group_ids.len();
        for (_, spread) in &mut self.spreads {
            spread.add(block.clone(), positions, group_ids, group_count);
        }
    }

    pub(super) fn warnings(
        &self,
        accumulators: &[Accumulator<'s>],
        merging: &Merging,
        rows: &Bits,
    ) -> Vec<Warning> {
        let (mixed_snapshots, mixed_columns): (Vec<Input<'_>>, Vec<_>) =
            self.columns_mixed_in_a_group(merging).partition(|input| input.field.names_snapshots());

        let mut warnings: Vec<Warning> =
            mixed_snapshots.iter().map(|periods| self.snapshot_warning(*periods, rows)).collect();
        if !self.scan.table.is_whole() {
            warnings.push(Warning::from_code(WarningCode::PartialTable, partial()));
        }
        if let Some((measure, calculation)) = most_sensitive(accumulators) {
            let detector = Detector::new(self.scan, measure.cells);
            warnings.extend(detector.warnings(self.scan.columns(), rows, calculation));
        }

        for input in &mixed_columns {
            let must_stay_apart = accumulators
                .iter()
                .any(|accumulator| self.keeps_apart(accumulator, &input.field.column));
            if must_stay_apart && !warns_of_totals(&warnings, *input) {
                warnings.push(mixed_categories_warning(input.field.key()));
            }
        }

        // A warning about snapshots already covers sums over periods.
        let mixed_periods = if mixed_snapshots.is_empty() {
            mixed_columns.iter().find(|input| self.has_periods(**input))
        } else {
            None
        };
        for accumulator in accumulators {
            for (code, message) in self.aggregate_doubts(accumulator, mixed_periods, rows) {
                let warning =
                    Warning::from_code(code, message).about(&accumulator.aggregate.column);
                if !warnings.contains(&warning) {
                    warnings.push(warning);
                }
            }
        }
        warnings
    }

    /// Returns the watched columns of which some group has several values.
    fn columns_mixed_in_a_group(&self, merging: &Merging) -> impl Iterator<Item = Input<'s>> {
        self.spreads
            .iter()
            .filter(|(_, spread)| spread.is_mixed_after(&merging.targets, merging.groups))
            .map(|(input, _)| *input)
    }

    /// Returns the warning that snapshots were added up, with a filter for the latest of them.
    fn snapshot_warning(&self, periods: Input<'_>, rows: &Bits) -> Warning {
        let key = periods.field.key();
        let codes = codes_of_files(self.scan, periods.cells, rows);
        let latest_code = codes.range(..periods.field.column.ranked).next_back();
        let only_latest = latest_code.map(|code| Remedy {
            parameter: format!("{key}__exact"),
            value: periods.cells.text(*code).into_owned(),
        });
        let mut warning = Warning::from_code(WarningCode::SumOverPeriods, over_snapshots(key));
        warning.remedies.extend(only_latest);
        warning.about(key)
    }

    /// Returns the warnings about one aggregate. `mixed_periods` has several periods in some group.
    fn aggregate_doubts(
        &self,
        accumulator: &Accumulator<'_>,
        mixed_periods: Option<&Input<'_>>,
        rows: &Bits,
    ) -> Vec<(WarningCode, Sentence)> {
        let Some(input) = accumulator.input else { return Vec::new() };
        let function = accumulator.aggregate.function;
        let name = excerpt(input.field.key());

        let mut doubts = Vec::new();
        if matches!(function, Function::Sum | Function::Per) {
            match self.summing(accumulator) {
                None => doubts.push((WarningCode::SumUnconfirmed, unconfirmed(&name))),
                Some(Summing::Never) => {
                    doubts.push((WarningCode::SumNotAllowed, not_allowed(&name)));
                }
                Some(_) => {}
            }
        }
        if let Some(periods) = mixed_periods
            && self.sums_only_within_period(accumulator)
        {
            doubts.push((WarningCode::SumOverPeriods, over_periods(&name, periods.field.key())));
        }

        for message in self.explain_left_out_rows(accumulator, input, rows) {
            doubts.push((WarningCode::CellsLeftOut, message));
        }

        let adds_numbers = is_additive(accumulator) && function != Function::Per;
        let is_exact = input.field.value_type().scale().is_some();
        if adds_numbers && !is_exact {
            doubts.push((WarningCode::Approximate, approximate(&name)));
        }
        doubts
    }

    /// Explains why an aggregate has not included some of its rows.
    fn explain_left_out_rows(
        &self,
        accumulator: &Accumulator<'_>,
        input: Input<'_>,
        rows: &Bits,
    ) -> Vec<Sentence> {
        let left_out = self.rows - accumulator.included();
        let is_count =
            matches!(accumulator.aggregate.function, Function::Count | Function::Distinct);
        if left_out == 0 || is_count || !input.field.column.kind.has_ranks() {
            return Vec::new();
        }

        let mut messages = Vec::new();
        let total_rows = self.count_total_rows(input.field.key(), rows).min(left_out);
        if total_rows > 0 {
            messages.push(totals_left_out(total_rows));
        }

        let unreadable = left_out - total_rows;
        if unreadable > 0 {
            let name = excerpt(input.field.key());
            messages.push(match &accumulator.aggregate.divisor {
                Some(divisor) => pairs_left_out(&name, divisor, unreadable, self.rows),
                None => cells_left_out(&name, unreadable, self.rows),
            });
        }
        messages
    }

    /// Counts the rows of a combined table whose number in a column is the total of their file's rows.
    fn count_total_rows(&self, key: &str, rows: &Bits) -> usize {
        if !self.scan.has_publishers() {
            return 0;
        }
        let filter =
            Filter::parse(&format!("{DEVIATIONS}__contains"), &format!("{key}: total-row"));
        let query = Query { filters: vec![filter], ..Query::default() };
        // A table without the column of deviations has no such rows.
        self.scan.keep_matching(&query, rows.clone()).map_or(0, |rows| rows.count())
    }
}

fn partial() -> Sentence {
    say(
        "Tabellen har bara filens första rader, så resultatet gäller inte hela filen.",
        "The table has only the file's first rows, so the result does not cover the whole file.",
    )
}

fn unconfirmed(name: &str) -> Sentence {
    sentence!(
        "Utgivaren har inte angett om ”{name}” kan summeras.",
        "The publisher has not stated whether “{name}” can be summed."
    )
}

fn not_allowed(name: &str) -> Sentence {
    sentence!(
        "Enligt utgivarens beskrivning av tabellen ska ”{name}” inte summeras, så summan kan sakna mening.",
        "The publisher's description of the table does not allow “{name}” to be summed, so the sum may be meaningless."
    )
}

fn over_periods(name: &str, time: &str) -> Sentence {
    let time = excerpt(time);
    sentence!(
        "”{name}” kan bara summeras inom en period, men summan omfattar flera. Filtrera eller \
         gruppera efter ”{time}”.",
        "“{name}” can be summed only within one period, but the sum covers several. Filter or \
         group by “{time}”."
    )
}

fn over_snapshots(key: &str) -> Sentence {
    let name = excerpt(key);
    sentence!(
        "Varje fil visar läget för en period, men summan eller antalet omfattar flera perioder. \
         Filtrera eller gruppera efter ”{name}”.",
        "Each file is a snapshot of one period, but the sum or count covers several periods. \
         Filter or group by “{name}”."
    )
}

fn mixed_categories(key: &str) -> Sentence {
    let name = excerpt(key);
    sentence!(
        "Rader med olika värden i ”{name}” har lagts ihop, men de kan överlappa eller mäta olika \
         saker. Filtrera eller gruppera efter den kolumnen.",
        "Rows with different values in “{name}” were added, but they may overlap or measure \
         different things. Filter or group by that column."
    )
}

fn totals_left_out(count: usize) -> Sentence {
    sentence!(
        "Summarader i utgivarnas filer räknas inte med. Antal sådana rader: {count}.",
        "Rows of totals in the publishers' files are not counted. Number of such rows: {count}."
    )
}

fn pairs_left_out(name: &str, divisor: &str, count: usize, rows: usize) -> Sentence {
    let divisor = excerpt(divisor);
    sentence!(
        "I {count} av {rows} rader saknar ”{name}” eller ”{divisor}” ett läsbart värde. De ingår inte i kvoten.",
        "In {count} of {rows} rows, “{name}” or “{divisor}” has no readable value. They are left out of the ratio."
    )
}

fn cells_left_out(name: &str, count: usize, rows: usize) -> Sentence {
    sentence!(
        "I {count} av {rows} rader saknar ”{name}” ett läsbart värde. De ingår inte.",
        "In {count} of {rows} rows, “{name}” has no readable value. They are left out."
    )
}

fn approximate(name: &str) -> Sentence {
    sentence!(
        "Talen i ”{name}” är för olika stora för att läggas ihop exakt. Resultatet är avrundat \
         till omkring 15 siffror.",
        "The numbers in “{name}” differ too much in size to be added exactly. The result is \
         rounded to about 15 digits."
    )
}
