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

const fn adds(accumulator: &Accumulator<'_>) -> bool {
    matches!(accumulator.aggregate.function, Function::Sum | Function::Avg | Function::Per)
}

fn uses_all(accumulator: &Accumulator<'_>) -> bool {
    adds(accumulator) || accumulator.aggregate.function == Function::Median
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
fn about_mixed(key: &str) -> Warning {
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

impl<'s> Checks<'s> {
    pub(super) fn new(
        scan: &'s Scan<'s>,
        accumulators: &[Accumulator<'_>],
        levels: &[Level<'_>],
        rows: &Bits,
    ) -> Self {
        let periods = scan.snapshot_column().or_else(|| scan.files_as_periods());
        let spanned = if let Some(cells) = periods
            && codes_of_files(scan, cells, rows).len() > 1
        {
            cells.field().map(|field| Input { field, cells })
        } else {
            None
        };
        let mut checks = Self { scan, spreads: Vec::new(), spanned, rows: 0 };

        let is_key = |input: &Input<'_>| {
            levels
                .iter()
                .any(|level| level.period.is_none() && level.input.field.key() == input.field.key())
        };

        // In memory, the facts about a column take a pass over its values.
        let may_matter = |cells: &Cells<'_>| {
            let matters = |accumulator| {
                checks.stays_in_period(accumulator) || checks.keeps_apart(accumulator, cells.column)
            };
            accumulators.iter().any(matters) || checks.is_spanned(*cells)
        };
        let inputs = scan.columns().filter(may_matter);
        let inputs = inputs.filter_map(|cells| Some(Input { field: cells.field()?, cells }));
        let watched = inputs.filter(|input| {
            input.field.distinct() > 1
                && accumulators.iter().any(|accumulator| checks.must_not_span(accumulator, *input))
                && !is_key(input)
        });

        let spreads =
            watched.take(CHART_FIXED_MAX).map(|input| (input, Spread::new(input.cells))).collect();
        checks.spreads = spreads;
        checks
    }

    /// Returns over which rows the column of a sum may be summed, if that is stated.
    fn summing(&self, accumulator: &Accumulator<'_>) -> Option<Summing> {
        accumulator.input?.field.column.meaning().stated_summing(self.scan.table.status)
    }

    fn stays_in_period(&self, accumulator: &Accumulator<'_>) -> bool {
        accumulator.aggregate.function == Function::Sum
            && self.summing(accumulator) == Some(Summing::WithinPeriods)
    }

    fn keeps_apart(&self, accumulator: &Accumulator<'_>, column: &Column) -> bool {
        uses_all(accumulator)
            && accumulator.input.is_some_and(|measure| {
                is_kept_apart(self.scan.table, column, &measure.field.column)
            })
    }

    fn is_spanned(&self, cells: Cells<'_>) -> bool {
        self.spanned.is_some_and(|periods| periods.cells.index == cells.index)
    }

    fn has_periods(&self, input: Input<'_>) -> bool {
        input.field.facts.is_time || self.is_spanned(input.cells)
    }

    /// Returns whether an aggregate misleads if it has rows with different values in a column.
    fn must_not_span(&self, accumulator: &Accumulator<'_>, input: Input<'_>) -> bool {
        if input.field.names_snapshots() {
            return matches!(accumulator.aggregate.function, Function::Sum | Function::Count);
        }
        (self.has_periods(input) && self.stays_in_period(accumulator))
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
        let is_apart = |level: &Level<'_>| {
            self.must_not_span(accumulator, level.input) || warns_of_totals(warnings, level.input)
        };
        if self.spanned.is_some_and(|periods| self.must_not_span(accumulator, periods)) {
            return false;
        }
        match accumulator.aggregate.function {
            Function::Count => !levels.is_empty(),
            Function::Sum | Function::Per => !levels.is_empty() && !levels.iter().any(is_apart),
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
        ids: &[u32],
        groups: usize,
    ) {
        self.rows += ids.len();
        for (_, spread) in &mut self.spreads {
            spread.add(block.clone(), positions, ids, groups);
        }
    }

    pub(super) fn warnings(
        &self,
        accumulators: &[Accumulator<'s>],
        merging: &Merging,
        rows: &Bits,
    ) -> Vec<Warning> {
        let mixed = self
            .spreads
            .iter()
            .filter(|(_, spread)| spread.is_mixed_after(&merging.targets, merging.groups));
        let (snapshots, mixed): (Vec<Input<'_>>, Vec<_>) =
            mixed.map(|(input, _)| *input).partition(|input| input.field.names_snapshots());

        let mut warnings = Vec::new();
        warnings.extend(snapshots.iter().map(|periods| self.about_snapshots(*periods, rows)));
        if !self.scan.table.is_whole() {
            warnings.push(Warning::from_code(WarningCode::PartialTable, partial()));
        }
        if let Some((measure, calculation)) = most_sensitive(accumulators) {
            let detector = Detector::new(self.scan, measure.cells);
            warnings.extend(detector.warnings(self.scan.columns(), rows, calculation));
        }

        for input in &mixed {
            let is_apart = accumulators
                .iter()
                .any(|accumulator| self.keeps_apart(accumulator, &input.field.column));
            if is_apart && !warns_of_totals(&warnings, *input) {
                warnings.push(about_mixed(input.field.key()));
            }
        }

        let time = mixed.iter().find(|input| snapshots.is_empty() && self.has_periods(**input));
        for accumulator in accumulators {
            for (code, message) in self.about(accumulator, time, rows) {
                let warning =
                    Warning::from_code(code, message).about(&accumulator.aggregate.column);
                if !warnings.contains(&warning) {
                    warnings.push(warning);
                }
            }
        }
        warnings
    }

    /// Returns the warning that snapshots were added up, with a filter for the latest of them.
    fn about_snapshots(&self, periods: Input<'_>, rows: &Bits) -> Warning {
        let key = periods.field.key();
        let codes = codes_of_files(self.scan, periods.cells, rows);
        let latest = codes.range(..periods.field.column.ranked).next_back().map(|code| Remedy {
            parameter: format!("{key}__exact"),
            value: periods.cells.text(*code).into_owned(),
        });
        let mut warning = Warning::from_code(WarningCode::SumOverPeriods, over_snapshots(key));
        warning.remedies.extend(latest);
        warning.about(key)
    }

    /// Returns the warnings about one aggregate. `time` has several periods within some group.
    fn about(
        &self,
        accumulator: &Accumulator<'_>,
        time: Option<&Input<'_>>,
        rows: &Bits,
    ) -> Vec<(WarningCode, Sentence)> {
        let Some(Input { field, .. }) = accumulator.input else { return Vec::new() };
        let function = accumulator.aggregate.function;
        let name = excerpt(field.key());

        let mut found = Vec::new();
        if matches!(function, Function::Sum | Function::Per) {
            match self.summing(accumulator) {
                None => found.push((WarningCode::SumUnconfirmed, unconfirmed(&name))),
                Some(Summing::Never) => {
                    found.push((WarningCode::SumNotAllowed, not_allowed(&name)));
                }
                Some(_) => {}
            }
        }
        if let Some(time) = time
            && self.stays_in_period(accumulator)
        {
            found.push((WarningCode::SumOverPeriods, over_periods(&name, time.field.key())));
        }

        let left_out = self.rows - accumulator.included();
        let is_counted = matches!(function, Function::Count | Function::Distinct);
        if left_out > 0 && !is_counted && field.column.kind.has_ranks() {
            let totals = self.uncounted_totals(field.key(), rows).min(left_out);
            if totals > 0 {
                found.push((WarningCode::CellsLeftOut, totals_left_out(totals)));
            }
            if left_out > totals {
                let count = left_out - totals;
                let message = match &accumulator.aggregate.divisor {
                    Some(divisor) => pairs_left_out(&name, divisor, count, self.rows),
                    None => cells_left_out(&name, count, self.rows),
                };
                found.push((WarningCode::CellsLeftOut, message));
            }
        }

        if adds(accumulator) && function != Function::Per && field.value_type().scale().is_none() {
            found.push((WarningCode::Approximate, approximate(&name)));
        }
        found
    }

    /// Counts the rows of a combined table whose number in a column is the total of their file's rows.
    fn uncounted_totals(&self, key: &str, rows: &Bits) -> usize {
        if !self.scan.has_publishers() {
            return 0;
        }
        let filter =
            Filter::parse(&format!("{DEVIATIONS}__contains"), &format!("{key}: total-row"));
        let query = Query { filters: vec![filter], ..Query::default() };
        // A table without the column of deviations has no such rows.
        self.scan.filter(&query, rows.clone(), false).map_or(0, |rows| rows.count())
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
