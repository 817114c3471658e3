//! Groups the selected rows of a stored table, and computes aggregates for each group.
//!
//! Rows are first grouped by their codes, in one pass. Groups that differ only in spelling, such as
//! `1,5` and `1,50`, are then merged.
//!
//! Invariant: the result has all groups, in the order of their values, or it is refused. The caller
//! may then find one page of it through `partitions`.

mod aggregate;
pub(crate) mod cautions;
mod key;
mod listed;
pub(crate) mod measure;
pub(crate) mod numbering;
pub(crate) mod partitions;
mod ratio;
pub(crate) mod totals;

use aggregate::Accumulator;
use cautions::Checks;
use key::Level;
use numbering::Numbering;

use crate::limits::{
    FILTERS_MAX, GROUP_CELLS_MAX, GROUP_TEXT_BYTES_MAX, GROUPS_MAX, RANKED_VALUES_MAX,
};
use crate::model::aggregate::{Aggregate, Function};
use crate::model::column::Column;
use crate::model::table::Table;
use crate::query::{Request, too_many};
use crate::schema::ChartChoice;
use crate::store::Unanswerable;
use crate::store::bits::Bits;
use crate::store::field::Field;
use crate::store::scan::{Cells, Scan};
use crate::text::sentence::{Refusal, excerpt, say, sentence};
use crate::text::warning::Warning;

/// The result of grouping.
pub(crate) struct Grouped {
    /// One row for each group.
    pub(crate) table: Table,
    pub(crate) fields: Vec<Field>,
    pub(crate) cautions: Vec<Warning>,
    /// The sums, ratios and counts of all groups together, each with its cell.
    pub(crate) totals: Vec<(Field, String)>,
}

/// A column of the table that is grouped.
#[derive(Clone, Copy)]
struct Input<'s> {
    field: &'s Field,
    cells: Cells<'s>,
}

impl<'s> Input<'s> {
    fn named(scan: &'s Scan<'s>, name: &str) -> Result<Self, Unanswerable> {
        let cells = scan.named(name)?;
        let field = cells.field().ok_or_else(|| scan.table.no_column(name))?;
        Ok(Self { field, cells })
    }
}

/// The groups of the first pass, and the group of the result that each belongs to.
struct Merging {
    targets: Vec<u32>,
    groups: usize,
}

pub(crate) fn run<'s>(
    scan: &'s Scan<'s>,
    request: &Request,
    rows: &Bits,
) -> Result<Grouped, Unanswerable> {
    let columns = request.groups.len() + request.aggregates.len();
    if columns > FILTERS_MAX {
        return Err(too_many(FILTERS_MAX, "grupper och beräkningar", "groups and aggregates"));
    }

    let groups_max = groups_max(request);
    let levels = levels(scan, request)?;
    let mut accumulators = build_accumulators(scan, request)?;
    rank_values(&mut accumulators, rows)?;
    let mut checks = Checks::new(scan, &accumulators, &levels, rows);
    let keys: Vec<_> = levels.iter().map(Level::key).collect();

    // The rows of each group are counted only if some cell may be missing from it.
    let may_lack_cells = !levels.is_empty() && accumulators.iter().any(Accumulator::may_lack_cells);
    let mut row_counts =
        if may_lack_cells { Some(Accumulator::new(None, Function::Count)?) } else { None };
    let numbering = Numbering::new(rows, &keys, groups_max, |block, positions, ids, count| {
        for accumulator in accumulators.iter_mut().chain(&mut row_counts) {
            accumulator.add(block.clone(), positions, ids, count);
        }
        checks.add(&block, positions, ids, count);
    });
    let numbering = numbering.ok_or_else(|| too_many_groups(groups_max))?;

    let mut text_budget = GROUP_TEXT_BYTES_MAX;
    let (mut results, merging) = key::columns(&levels, numbering, &mut text_budget)?;
    let cautions = checks.warnings(&accumulators, &merging, rows);

    let single_group = Merging { targets: vec![0; merging.targets.len()], groups: 1 };
    let mut totals = Vec::new();
    for accumulator in accumulators {
        if checks.has_total(&accumulator, &levels, &cautions) {
            let (column, field) =
                accumulator.clone().into_column(&single_group, rows.count(), &mut text_budget)?;
            totals.push((field, column.value(0).to_owned()));
        }
        let incomplete = row_counts.as_ref().map(|all| accumulator.incomplete_sums(all, &merging));
        let (column, mut field) =
            accumulator.into_column(&merging, rows.count(), &mut text_budget)?;
        field.incomplete_sums = incomplete.unwrap_or_default();
        results.push((column, field));
    }

    let (columns, fields): (Vec<Column>, Vec<Field>) = results.into_iter().unzip();
    let mut table = scan.table.with_columns(columns, merging.groups);
    table.primary_key = Vec::new();
    table.chart = ChartChoice::Automatic;
    Ok(Grouped { table, fields, cautions, totals })
}

/// Returns only the warnings of a request. Most need no groups, and many no pass over the rows.
pub(crate) fn cautions(
    scan: &Scan<'_>,
    request: &Request,
    rows: &Bits,
) -> Result<Vec<Warning>, Unanswerable> {
    let levels = levels(scan, request)?;
    let mut accumulators = build_accumulators(scan, request)?;
    let mut checks = Checks::new(scan, &accumulators, &levels, rows);
    if checks.needs_groups()
        && let Ok(grouped) = run(scan, request, rows)
    {
        return Ok(grouped.cautions);
    }

    let has_gaps = |input: Input<'_>| input.field.column.ranked < input.cells.len();
    let needs_pass = checks.needs_groups()
        || accumulators.iter().filter_map(|accumulator| accumulator.input).any(has_gaps);
    if needs_pass {
        // Without keys, all rows form one group.
        Numbering::new(rows, &[], 1, |block, positions, ids, count| {
            for accumulator in &mut accumulators {
                accumulator.add(block.clone(), positions, ids, count);
            }
            checks.add(&block, positions, ids, count);
        });
    }
    Ok(checks.warnings(&accumulators, &Merging { targets: vec![0], groups: 1 }, rows))
}

fn groups_max(request: &Request) -> usize {
    GROUPS_MAX.min(GROUP_CELLS_MAX / (request.groups.len() + request.aggregates.len()).max(1))
}

fn levels<'s>(scan: &'s Scan<'s>, request: &Request) -> Result<Vec<Level<'s>>, Unanswerable> {
    let mut levels: Vec<Level<'_>> = Vec::new();
    for group in &request.groups {
        let input = Input::named(scan, &group.column)?;
        match levels.iter().find(|level| level.input.field.key() == input.field.key()) {
            Some(existing)
                if existing.period == group.period
                    && existing.ignores_case == group.ignores_case => {}
            Some(_) => return Err(grouped_twice(input.field.key())),
            None => levels.push(Level::new(input, group)?),
        }
    }
    Ok(levels)
}

fn build_accumulators<'s>(
    scan: &'s Scan<'s>,
    request: &Request,
) -> Result<Vec<Accumulator<'s>>, Unanswerable> {
    let mut accumulators: Vec<Accumulator<'_>> = Vec::new();
    for Aggregate { column, function, divisor } in &request.aggregates {
        let counts_rows = column.is_empty() && *function == Function::Count;
        let input = if counts_rows { None } else { Some(Input::named(scan, column)?) };
        let accumulator = match (input, divisor) {
            (Some(input), Some(divisor)) => {
                Accumulator::ratio(input, Input::named(scan, divisor)?)?
            }
            _ if *function == Function::Per => return Err(needs_divisor(column)),
            _ => Accumulator::new(input, *function)?,
        };

        let key = accumulator.aggregate.key();
        match accumulators.iter().find(|other| other.aggregate.key() == key) {
            Some(existing) if existing.aggregate == accumulator.aggregate => {}
            Some(_) => return Err(needs_divisor(column)),
            None => accumulators.push(accumulator),
        }
    }

    // The aggregates that hold values share one limit equally.
    let holder_count = accumulators.iter_mut().filter_map(Accumulator::room).count();
    accumulators.iter_mut().filter_map(Accumulator::room).for_each(|room| *room /= holder_count);
    Ok(accumulators)
}

/// Finds the order of the values whose minimum or maximum is wanted.
fn rank_values(accumulators: &mut [Accumulator<'_>], rows: &Bits) -> Result<(), Unanswerable> {
    let mut ranked_values = 0;
    for accumulator in accumulators {
        ranked_values += accumulator.rank_values(rows);
        if ranked_values > RANKED_VALUES_MAX {
            return Err(Unanswerable(Refusal::with_hint(
                say(
                    "För många olika texter att finna minsta och största värde bland.",
                    "there are too many distinct texts to find the least and greatest among",
                ),
                say("Välj färre kolumner, eller filtrera.", "use fewer columns, or a filter"),
            )));
        }
    }
    Ok(())
}

fn too_many_groups(most: usize) -> Unanswerable {
    Unanswerable(Refusal::with_hint(
        sentence!(
            "Resultatet har fler än {most} grupper.",
            "the result has more than {most} groups"
        ),
        fewer_groups(),
    ))
}

fn fewer_groups() -> crate::text::sentence::Sentence {
    say(
        "Filtrera raderna, gruppera efter färre kolumner eller längre perioder, eller hämta \
         tabellen som Parquet.",
        "filter the rows, group by fewer columns or longer periods, or download the table as \
         Parquet",
    )
}

fn needs_divisor(key: &str) -> Unanswerable {
    let name = excerpt(key);
    Unanswerable(Refusal::with_hint(
        sentence!(
            "Summan av ”{name}” måste delas med exakt en kolumn.",
            "the sum of “{name}” must be divided by exactly one column"
        ),
        sentence!("Skriv så här: {name}__per=KOLUMN.", "use {name}__per=COLUMN, once"),
    ))
}

fn grouped_twice(key: &str) -> Unanswerable {
    let name = excerpt(key);
    Unanswerable(Refusal::with_hint(
        sentence!(
            "Kolumnen ”{name}” grupperas efter två olika perioder.",
            "the column “{name}” is grouped by two different periods"
        ),
        say(
            "Välj den kortare: en månad skrivs med sitt år.",
            "use the shorter one: a month is written with its year",
        ),
    ))
}
