//! Finds the reasons why an aggregate may mislead.
//!
//! Invariant: a sum has no warning only if a confirmed or declared schema allows it, every selected
//! row has a number, and no total is selected together with other values.

use core::ops::Range;

use super::aggregate::Accumulator;
use super::key::Level;
use super::numbering::Spread;
use super::{Input, Merging};
use crate::limits::CHART_FIXED_MAX;
use crate::model::aggregate::Function;
use crate::model::column::Column;
use crate::model::role::{Likeness, Role, likeness};
use crate::model::table::Table;
use crate::schema::{Status, Summing};
use crate::store::TableFile;
use crate::store::bits::Bits;
use crate::store::scan::{BLOCK, Scan};
use crate::text::kind::Kind;
use crate::text::sentence::{Sentence, excerpt, say, sentence};
use crate::text::warning::{Warning, WarningCode};

/// The columns that are watched while rows are added.
pub(super) struct Checks<'s> {
    table: &'s Table,
    /// In a combined table, the row after the last of each file.
    part_ends: &'s [u32],
    spreads: Vec<(Input<'s>, Spread<'s>)>,
    with_totals: Vec<Input<'s>>,
    /// The number of rows that were added.
    rows: usize,
}

const fn adds(accumulator: &Accumulator<'_>) -> bool {
    matches!(accumulator.aggregate.function, Function::Sum | Function::Avg)
}

fn uses_all(accumulator: &Accumulator<'_>) -> bool {
    adds(accumulator) || accumulator.aggregate.function == Function::Median
}

/// Returns the columns whose aggregates a total would distort: those that are added, or else the
/// quantities whose maximum is taken.
fn measures<'s>(accumulators: &[Accumulator<'s>]) -> Vec<Input<'s>> {
    if accumulators.iter().any(uses_all) {
        return accumulators
            .iter()
            .filter(|one| uses_all(one))
            .filter_map(|one| one.input)
            .collect();
    }
    let maximums = accumulators.iter().filter(|one| one.aggregate.function == Function::Max);
    let is_quantity =
        |it: &Input<'_>| it.field.column.kind == Kind::Number && it.field.role() == Role::Measure;
    maximums.filter_map(|one| one.input).filter(is_quantity).collect()
}

/// Returns the column of a sum, and over which rows the schema allows that sum.
fn summing<'s>(table: &Table, accumulator: &Accumulator<'s>) -> Option<(Input<'s>, Summing)> {
    let input = accumulator.input.filter(|_| accumulator.aggregate.function == Function::Sum)?;
    let is_stated = table.status != Status::Inferred;
    Some((input, if is_stated { input.field.column.meaning().summing } else { Summing::Never }))
}

/// Returns whether nobody has said what a column means. A database or an API declares only its type.
fn is_unstated(table: &Table, column: &Column) -> bool {
    table.status == Status::Inferred
        || (table.status == Status::Declared && column.meaning().role.is_none())
}

/// Returns whether rows with different values in a column may overlap or measure different things.
fn is_kept_apart(table: &Table, input: Input<'_>) -> bool {
    let (column, meaning) = (&input.field.column, input.field.column.meaning());
    column.may_overlap(table.status)
        || !meaning.units.is_empty()
        || (is_unstated(table, column)
            && (column.is_named_contents() || column.is_named_currency()))
}

impl<'s> Checks<'s> {
    pub(super) fn new(
        file: &'s TableFile,
        scan: &'s Scan<'s>,
        accumulators: &[Accumulator<'_>],
        levels: &[Level<'_>],
    ) -> Self {
        let table = file.outline();
        let adds_any = accumulators.iter().any(uses_all);
        let mut sums = accumulators.iter().filter_map(|one| summing(table, one));
        let watches_time = sums.any(|(_, summing)| summing == Summing::WithinPeriods);
        let has_measures = !measures(accumulators).is_empty();
        let inputs = file.fields().iter().zip(scan.columns()).filter(|_| has_measures);
        let inputs: Vec<_> = inputs.map(|(field, cells)| Input { field, cells }).collect();
        let is_watched = |input: &&Input<'_>| {
            let is_key =
                |it: &Level<'_>| it.period.is_none() && it.input.field.key() == input.field.key();
            adds_any
                && input.field.distinct() > 1
                && ((watches_time && input.field.facts.is_time) || is_kept_apart(table, **input))
                && !levels.iter().any(is_key)
        };
        let spreads = inputs.iter().filter(is_watched).take(CHART_FIXED_MAX);
        let spreads = spreads.map(|it| (*it, Spread::new(it.cells)));
        let has_totals = |input: &&Input<'_>| {
            !input.field.facts.stated_totals.is_empty()
                || !input.field.facts.likely_totals.is_empty()
        };
        let with_totals = inputs.iter().filter(has_totals).take(CHART_FIXED_MAX).copied().collect();
        Self {
            table,
            part_ends: file.part_ends(),
            spreads: spreads.collect(),
            with_totals,
            rows: 0,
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
        self,
        accumulators: &[Accumulator<'s>],
        merging: &Merging,
        rows: &Bits,
    ) -> Vec<Warning> {
        let mixed = self
            .spreads
            .iter()
            .filter(|(_, it)| it.is_mixed_after(&merging.targets, merging.groups));
        let mixed: Vec<Input<'_>> = mixed.map(|(input, _)| *input).collect();
        let mut warnings = Vec::new();
        if !self.table.is_whole() {
            warnings.push(Warning::from_code(WarningCode::PartialTable, partial()));
        }
        warnings.extend(self.about_totals(accumulators, rows));
        for input in mixed.iter().filter(|input| is_kept_apart(self.table, **input)) {
            let key = input.field.key();
            warnings.push(
                Warning::from_code(WarningCode::MixedCategories, mixed_categories(key)).about(key),
            );
        }
        let time = mixed.iter().find(|input| input.field.facts.is_time);
        for accumulator in accumulators {
            for (code, message) in self.about(accumulator, time, self.rows) {
                let warning =
                    Warning::from_code(code, message).about(&accumulator.aggregate.column);
                if !warnings.contains(&warning) {
                    warnings.push(warning);
                }
            }
        }
        warnings
    }

    /// Returns the warnings about one aggregate. `time` has several periods within some group.
    fn about(
        &self,
        accumulator: &Accumulator<'_>,
        time: Option<&Input<'_>>,
        rows: usize,
    ) -> Vec<(WarningCode, Sentence)> {
        let Some(Input { field, .. }) = accumulator.input else { return Vec::new() };
        let (name, mut found) = (excerpt(field.key()), Vec::new());
        // A source that declares only types says nothing about sums.
        let is_unstated = is_unstated(self.table, field.column());
        match (summing(self.table, accumulator), time) {
            (Some((_, Summing::Never)), _) if is_unstated => {
                found.push((WarningCode::SumUnconfirmed, unconfirmed(&name)));
            }
            (Some((_, Summing::Never)), _) => {
                found.push((WarningCode::SumNotAllowed, not_allowed(&name)));
            }
            (Some((_, Summing::WithinPeriods)), Some(time)) => {
                found.push((WarningCode::SumOverPeriods, over_periods(&name, time.field.key())));
            }
            _ => {}
        }
        let left_out = rows - accumulator.included();
        let is_counted =
            matches!(accumulator.aggregate.function, Function::Count | Function::Distinct);
        if left_out > 0 && !is_counted && field.column.kind.has_ranks() {
            found.push((WarningCode::CellsLeftOut, cells_left_out(&name, left_out, rows)));
        }
        if adds(accumulator) && field.value_type().scale().is_none() {
            found.push((WarningCode::Approximate, approximate(&name)));
        }
        found
    }

    /// Returns the warnings about totals among the rows.
    fn about_totals(&self, accumulators: &[Accumulator<'s>], rows: &Bits) -> Vec<Warning> {
        let (measures, is_added) = (measures(accumulators), accumulators.iter().any(uses_all));
        let warning = |input: Input<'_>, total: Sentence| {
            Warning::from_code(WarningCode::IncludesTotals, includes_total(&total, is_added))
                .about(input.field.key())
        };
        let named = |input: &Input<'s>| {
            Some(warning(*input, self.named_total(*input, *measures.first()?, rows)?))
        };
        let mut warnings: Vec<Warning> = self.with_totals.iter().filter_map(named).collect();
        if warnings.is_empty() && rows.count() > 1 {
            warnings.extend(measures.iter().find_map(|input| {
                let facts = &input.field.facts;
                let mut sum_rows = facts.sum_row.iter().chain(&facts.part_sum_rows).copied();
                let row = sum_rows.find(|row| rows.contains(*row))?;
                let sum = input.cells.text(*input.cells.codes_at(&[row]).first()?);
                Some(warning(
                    *input,
                    sum_of_others(input.field.key(), &sum, !self.part_ends.is_empty()),
                ))
            }));
        }
        warnings
    }

    /// Describes a total in this column, if the rows have one and another value too.
    fn named_total(&self, input: Input<'s>, measure: Input<'s>, rows: &Bits) -> Option<Sentence> {
        let (facts, key) = (&input.field.facts, input.field.key());
        let mut seen = Bits::none(input.field.distinct());
        input.cells.each_code(rows, |code| seen.insert(code));
        if seen.count() < 2 {
            return None;
        }
        if let Some(code) = facts.stated_totals.iter().find(|code| seen.contains(**code)) {
            return Some(total_value(key, &input.cells.text(*code), true));
        }
        let likely = facts.likely_totals.iter().filter(|code| seen.contains(**code));
        let likely = likely.rev().map(|code| input.cells.text(*code));
        let (level, text) =
            likely.map(|text| (likeness(&text), text)).max_by_key(|(level, _)| *level)?;
        // A name alone is not always enough: a supplier may be called Bygg Total.
        let is_evident = match level? {
            Likeness::Label if self.table.status != Status::Confirmed => true,
            Likeness::Label | Likeness::Beginning => self.totals_reach(0.25, input, measure, rows),
            Likeness::Name => self.totals_reach(0.9, input, measure, rows),
        };
        is_evident.then(|| total_value(key, &text, false))
    }

    /// Returns whether the rows that look like totals in a column amount to this share of the
    /// others. In a combined table, it is enough that they do so within one file.
    fn totals_reach(&self, share: f64, input: Input<'s>, measure: Input<'s>, rows: &Bits) -> bool {
        let Ok(mut sums) = Accumulator::new(Some(measure), Function::Sum) else { return true };
        let mut codes = Vec::new();
        rows.each_block(BLOCK, |block, positions| {
            input.cells.codes_in(block.clone(), positions, &mut codes);
            let mut part = 0_u32;
            for (code, position) in codes.iter_mut().zip(positions) {
                let row = block.start + *position as usize;
                while self.part_ends.get(part as usize).is_some_and(|end| *end as usize <= row) {
                    part += 1;
                }
                let is_total = input.field.facts.likely_totals.binary_search(code).is_ok();
                *code = 2 * part + u32::from(is_total);
            }
            sums.add(block, positions, &codes, 2 * (self.part_ends.len() + 1));
        });
        let magnitudes: Vec<f64> = sums.sums().into_iter().map(f64::abs).collect();
        let (files, _) = magnitudes.as_chunks::<2>();
        let all = |index: usize| files.iter().filter_map(|file| file.get(index)).sum::<f64>();
        all(1) >= all(0) * share
            || files.iter().any(|[others, totals]| *others > 0.0 && *totals >= others * share)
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
        "Utgivaren har inte bekräftat att ”{name}” kan summeras.",
        "The publisher has not confirmed that “{name}” can be summed."
    )
}

fn not_allowed(name: &str) -> Sentence {
    sentence!(
        "Enligt tabellens schema ska ”{name}” inte summeras, så summan kan sakna mening.",
        "The table's schema does not allow “{name}” to be summed, so the sum may be meaningless."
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

fn mixed_categories(key: &str) -> Sentence {
    let name = excerpt(key);
    sentence!(
        "Rader med olika värden i ”{name}” har lagts ihop, men de kan överlappa eller mäta olika \
         saker. Filtrera eller gruppera efter den kolumnen.",
        "Rows with different values in “{name}” were added, but they may overlap or measure \
         different things. Filter or group by that column."
    )
}

fn total_value(key: &str, total: &str, is_stated: bool) -> Sentence {
    let (name, total) = (excerpt(key), excerpt(total));
    let (swedish, english) = if is_stated { ("är", "is") } else { ("ser ut som", "looks like") };
    sentence!(
        "Raderna omfattar ”{total}” i kolumnen ”{name}”, som {swedish} en totalsumma.",
        "The rows include “{total}” in the column “{name}”, which {english} a total."
    )
}

fn sum_of_others(key: &str, sum: &str, is_combined: bool) -> Sentence {
    let (name, sum) = (excerpt(key), excerpt(sum));
    let (swedish, english) = if is_combined { (" i samma fil", " of its file") } else { ("", "") };
    sentence!(
        "En rad ser ut som en totalsumma: ”{sum}” i kolumnen ”{name}” är summan av alla andra \
         rader{swedish}.",
        "One row looks like a total: “{sum}” in the column “{name}” is the sum of all other \
         rows{english}."
    )
}

/// Adds the consequence and the remedy to the description of a total.
fn includes_total(total: &Sentence, is_added: bool) -> Sentence {
    let (swedish, english) = if is_added {
        (
            "Läggs den ihop med andra rader räknas värden två gånger.",
            "Adding it to other rows counts values twice.",
        )
    } else {
        ("Det största värdet kan vara den summan.", "The maximum may be that total.")
    };
    say(
        format!("{} {swedish} Filtrera bort den, eller välj bara den.", total.swedish),
        format!("{} {english} Filter it out, or select only it.", total.english),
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
