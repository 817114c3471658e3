//! Finds the reasons why an aggregate may mislead.
//!
//! Invariant: a sum has no warning only if a confirmed or declared schema allows it, every selected
//! row has a number, and no total is selected together with other values.

use core::ops::Range;

use super::aggregate::Accumulator;
use super::key::Level;
use super::{Input, Merging};
use crate::bits::Bits;
use crate::limits::CHART_FIXED_MAX;
use crate::query::Function;
use crate::schema::{Status, Summing};
use crate::sentence::{Sentence, excerpt, say};
use crate::stored::TableFile;
use crate::stored::scan::{BLOCK, Scan};
use crate::table::Table;
use crate::warning::Warning;

/// The columns that are watched while rows are added.
pub(super) struct Checks<'s> {
    table: &'s Table,
    spreads: Vec<Spread<'s>>,
    with_totals: Vec<Input<'s>>,
}

/// Finds out whether some group has several values of a column.
struct Spread<'s> {
    input: Input<'s>,
    /// The first code in each group.
    firsts: Vec<Option<u32>>,
    is_mixed: bool,
}

const fn adds(accumulator: &Accumulator<'_>) -> bool {
    matches!(accumulator.aggregate.function, Function::Sum | Function::Avg)
}

/// Returns the column of a sum, and over which rows the schema allows that sum.
fn summing<'s>(table: &Table, accumulator: &Accumulator<'s>) -> Option<(Input<'s>, Summing)> {
    let input = accumulator.input.filter(|_| accumulator.aggregate.function == Function::Sum)?;
    let is_stated = table.status != Status::Inferred;
    Some((input, if is_stated { input.field.column.meaning().summing } else { Summing::Never }))
}

/// Returns whether rows with different values in a column may overlap or measure different things.
fn is_kept_apart(table: &Table, input: Input<'_>) -> bool {
    let (column, meaning) = (&input.field.column, input.field.column.meaning());
    meaning.never_added
        || !meaning.units.is_empty()
        // A statistics file that names a total does not promise that the other values are disjoint.
        || (table.status == Status::Declared && !meaning.totals.is_empty())
        || (table.status == Status::Inferred && column.is_named_contents())
}

impl<'s> Checks<'s> {
    pub(super) fn new(
        file: &'s TableFile,
        scan: &'s Scan<'s>,
        accumulators: &[Accumulator<'_>],
        levels: &[Level<'_>],
    ) -> Self {
        let table = file.outline();
        let adds_any = accumulators.iter().any(adds);
        let mut sums = accumulators.iter().filter_map(|one| summing(table, one));
        let watches_time = sums.any(|(_, summing)| summing == Summing::WithinPeriods);
        let inputs = file.fields().iter().zip(scan.columns()).filter(|_| adds_any);
        let inputs: Vec<_> = inputs.map(|(field, cells)| Input { field, cells }).collect();
        let is_watched = |input: &&Input<'_>| {
            let is_key =
                |it: &Level<'_>| it.period.is_none() && it.input.field.key() == input.field.key();
            input.field.distinct() > 1
                && ((watches_time && input.field.facts.is_time) || is_kept_apart(table, **input))
                && !levels.iter().any(is_key)
        };
        let spreads = inputs.iter().filter(is_watched).take(CHART_FIXED_MAX);
        let spreads = spreads.map(|it| Spread { input: *it, firsts: Vec::new(), is_mixed: false });
        let has_totals = |input: &&Input<'_>| {
            !input.field.facts.stated_totals.is_empty()
                || !input.field.facts.likely_totals.is_empty()
        };
        let with_totals = inputs.iter().filter(has_totals).take(CHART_FIXED_MAX).copied().collect();
        Self { table, spreads: spreads.collect(), with_totals }
    }

    pub(super) fn add(
        &mut self,
        block: &Range<usize>,
        positions: &[u32],
        ids: &[u32],
        groups: usize,
    ) {
        let mut codes = Vec::new();
        for spread in self.spreads.iter_mut().filter(|spread| !spread.is_mixed) {
            spread.input.cells.codes_in(block.clone(), positions, &mut codes);
            spread.firsts.resize(groups, None);
            spread.is_mixed = differ(&mut spread.firsts, ids.iter().copied().zip(codes.drain(..)));
        }
    }

    pub(super) fn warnings(
        self,
        accumulators: &[Accumulator<'s>],
        merging: &Merging,
        rows: &Bits,
    ) -> Vec<Warning> {
        let is_mixed = |spread: &&Spread<'_>| {
            let merged = merging.targets.iter().zip(&spread.firsts);
            let merged = merged.filter_map(|(target, first)| Some((*target, (*first)?)));
            spread.is_mixed || differ(&mut vec![None; merging.groups], merged)
        };
        let mixed: Vec<Input<'_>> =
            self.spreads.iter().filter(is_mixed).map(|it| it.input).collect();
        let mut warnings = Vec::new();
        if !self.table.is_whole() {
            warnings.push(Warning::new("partial-table", partial()));
        }
        let measure = accumulators.iter().find(|one| adds(one)).and_then(|one| one.input);
        for input in &self.with_totals {
            warnings.extend(measure.and_then(|measure| self.totals(*input, measure, rows)));
        }
        for input in mixed.iter().filter(|input| is_kept_apart(self.table, **input)) {
            let key = input.field.key();
            warnings.push(Warning::new("mixed-categories", mixed_categories(key)).about(key));
        }
        let time = mixed.iter().find(|input| input.field.facts.is_time);
        for accumulator in accumulators {
            for (code, message) in self.about(accumulator, time, rows.count()) {
                let warning = Warning::new(code, message).about(&accumulator.aggregate.column);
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
    ) -> Vec<(&'static str, Sentence)> {
        let Some(Input { field, .. }) = accumulator.input else { return Vec::new() };
        let (name, mut found) = (excerpt(field.key()), Vec::new());
        match (summing(self.table, accumulator), time) {
            (Some((_, Summing::Never)), _) if self.table.status == Status::Inferred => {
                found.push(("sum-unconfirmed", unconfirmed(&name)));
            }
            (Some((_, Summing::Never)), _) => found.push(("sum-not-allowed", not_allowed(&name))),
            (Some((_, Summing::WithinPeriods)), Some(time)) => {
                found.push(("sum-over-periods", over_periods(&name, time.field.key())));
            }
            _ => {}
        }
        let left_out = rows - accumulator.included();
        let is_counted = accumulator.aggregate.function == Function::Count;
        if left_out > 0 && !is_counted && field.column.kind.has_ranks() {
            found.push(("cells-left-out", cells_left_out(&name, left_out, rows)));
        }
        if adds(accumulator) && field.value_type().scale().is_none() {
            found.push(("approximate", approximate(&name)));
        }
        found
    }

    /// Returns a warning if the rows have a total in this column, and another value too.
    fn totals(&self, input: Input<'s>, measure: Input<'s>, rows: &Bits) -> Option<Warning> {
        let facts = &input.field.facts;
        let mut seen = Bits::none(input.field.distinct());
        let mut sums = Accumulator::new(Some(measure), Function::Sum).ok()?;
        // In a confirmed table, a name alone is not enough: a supplier may be called Bygg Total.
        let needs_evidence =
            self.table.status == Status::Confirmed && !facts.likely_totals.is_empty();
        let mut codes = Vec::new();
        rows.each_block(BLOCK, |block, positions| {
            input.cells.codes_in(block.clone(), positions, &mut codes);
            for code in &mut codes {
                seen.insert(*code);
                *code = facts.likely_totals.binary_search(code).is_ok().into();
            }
            if needs_evidence {
                sums.add(block, positions, &codes, 2);
            }
        });
        let is_evident = match sums.magnitudes()[..] {
            [parts, totals] => totals * 4.0 >= parts,
            _ => true,
        };
        let stated = facts.stated_totals.iter().find(|code| seen.contains(**code));
        let likely = facts.likely_totals.iter().find(|code| is_evident && seen.contains(**code));
        let total = stated.or(likely).filter(|_| seen.count() > 1)?;
        let message =
            includes_total(input.field.key(), &input.cells.text(*total), stated.is_some());
        Some(Warning::new("includes-totals", message).about(input.field.key()))
    }
}

/// Records the first code of each group, and returns whether a group has another code too.
fn differ(firsts: &mut [Option<u32>], mut cells: impl Iterator<Item = (u32, u32)>) -> bool {
    cells.any(|(id, code)| {
        firsts.get_mut(id as usize).is_some_and(|it| *it.get_or_insert(code) != code)
    })
}

fn partial() -> Sentence {
    say(
        "Tabellen har bara filens första rader, så resultatet gäller inte hela filen.",
        "The table has only the file's first rows, so the result does not cover the whole file.",
    )
}

fn unconfirmed(name: &str) -> Sentence {
    say(
        format!("Utgivaren har inte bekräftat att ”{name}” kan summeras."),
        format!("The publisher has not confirmed that “{name}” can be summed."),
    )
}

fn not_allowed(name: &str) -> Sentence {
    say(
        format!("Enligt tabellens schema ska ”{name}” inte summeras, så summan kan sakna mening."),
        format!(
            "The table's schema does not allow “{name}” to be summed, so the sum may be meaningless."
        ),
    )
}

fn over_periods(name: &str, time: &str) -> Sentence {
    let time = excerpt(time);
    say(
        format!(
            "”{name}” kan bara summeras inom en period, men summan omfattar flera. Filtrera eller \
             gruppera efter ”{time}”."
        ),
        format!(
            "“{name}” can be summed only within one period, but the sum covers several. Filter or \
             group by “{time}”."
        ),
    )
}

fn mixed_categories(key: &str) -> Sentence {
    let name = excerpt(key);
    say(
        format!(
            "Rader med olika värden i ”{name}” har lagts ihop, men de kan överlappa eller mäta \
             olika saker. Filtrera eller gruppera efter den kolumnen."
        ),
        format!(
            "Rows with different values in “{name}” were added, but they may overlap or measure \
             different things. Filter or group by that column."
        ),
    )
}

fn includes_total(key: &str, total: &str, is_stated: bool) -> Sentence {
    let (name, total) = (excerpt(key), excerpt(total));
    let (swedish, english) = if is_stated { ("är", "is") } else { ("ser ut som", "looks like") };
    say(
        format!(
            "Raderna omfattar ”{total}” i kolumnen ”{name}”, som {swedish} en totalsumma. Läggs \
             den ihop med andra rader räknas värden två gånger. Filtrera bort den, eller välj bara den."
        ),
        format!(
            "The rows include “{total}” in the column “{name}”, which {english} a total. Adding it \
             to other rows counts values twice. Filter it out, or select only it."
        ),
    )
}

fn cells_left_out(name: &str, count: usize, rows: usize) -> Sentence {
    say(
        format!("I {count} av {rows} rader saknar ”{name}” ett läsbart värde. De ingår inte."),
        format!("In {count} of {rows} rows, “{name}” has no readable value. They are left out."),
    )
}

fn approximate(name: &str) -> Sentence {
    say(
        format!(
            "Talen i ”{name}” är för olika stora för att läggas ihop exakt. Resultatet är avrundat \
             till omkring 15 siffror."
        ),
        format!(
            "The numbers in “{name}” differ too much in size to be added exactly. The result is \
             rounded to about 15 digits."
        ),
    )
}
