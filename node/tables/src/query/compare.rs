//! Finds the values of a column that are equal to, less than or greater than a filter's value.
//!
//! Invariants: a day or period in a filter stands for all of it. Numbers and dates are never
//! compared in text order. Odd and missing cells are equal only to their own text, and have no
//! order.

use core::cmp::Ordering;
use core::ops::Range;
use std::collections::{BTreeMap, BTreeSet, HashSet};

use foldhash::fast::RandomState;

use super::Comparison;
use crate::model::column::{Column, first_where};
use crate::model::exact::Exact;
use crate::store::Unanswerable;
use crate::store::bits::Bits;
use crate::store::scan::Cells;
use crate::text::date::{self, DAY, Span};
use crate::text::days::DayRange;
use crate::text::kind::{Kind, Writing};
use crate::text::number;
use crate::text::sentence::{Refusal, excerpt, say, sentence, trim};

/// Marks the values that are equal to one of the operands. Repeated operands cost no further pass.
pub(super) fn mark_equal<'a>(
    cells: Cells<'_>,
    operands: impl IntoIterator<Item = &'a str>,
    matching_codes: &mut Bits,
) -> Result<(), Unanswerable> {
    let column = cells.column;
    let trimmed_operands: HashSet<&str, RandomState> =
        operands.into_iter().map(str::trim).collect();
    reject_ambiguous(cells, trimmed_operands.iter().copied())?;

    let mut periods = BTreeSet::new();
    let mut ranges = BTreeSet::new();
    for text in &trimmed_operands {
        if let Some(period) = period(column, text) {
            periods.insert(period);
        } else if let Some(range) = possibly_equal(cells, text) {
            ranges.insert((range.start, range.end));
        }
    }

    for period in periods {
        mark_dates(cells, period.start..period.start + period.length, period, matching_codes);
    }

    // A range of ranked values matches as a whole. All other values are compared as text.
    let unranked = (column.ranked, cells.len());
    for (start, end) in ranges.into_iter().chain([unranked]) {
        if column.kind.has_ranks() && start < column.ranked {
            matching_codes.insert_range(start..end);
        } else {
            cells.each(start..end, |code, text| {
                if trimmed_operands.contains(trim(text)) {
                    matching_codes.insert(code);
                }
            });
        }
    }
    Ok(())
}

/// Returns the ranked codes that may be equal to an operand. In an unsorted dictionary, any may.
fn possibly_equal(cells: Cells<'_>, operand: &str) -> Option<Range<u32>> {
    if cells.column.is_unsorted {
        Some(0..cells.column.ranked)
    } else {
        equal_range(cells, operand)
    }
}

/// Returns the operands that are equal to no value, once each and in their order.
pub(super) fn without_cell<'a>(cells: Cells<'_>, operands: &[&'a str]) -> Vec<&'a str> {
    let mut absent: HashSet<&str, RandomState> = operands.iter().copied().collect();

    // An unsorted dictionary has no binary search, so all its values are compared as text.
    let mut compared_as_text = 0..cells.len();
    if !cells.column.is_unsorted {
        absent.retain(|operand| !equals_ranked_value(cells, operand));
        compared_as_text.start = cells.column.ranked;
    }
    if !absent.is_empty() {
        cells.each(compared_as_text, |_, text| {
            absent.remove(trim(text));
        });
    }

    operands.iter().copied().filter(|operand| absent.remove(operand)).collect()
}

fn equals_ranked_value(cells: Cells<'_>, operand: &str) -> bool {
    if let Some(period) = period(cells.column, operand) {
        let mut within = Bits::none(cells.len() as usize);
        mark_dates(cells, period.start..period.start + period.length, period, &mut within);
        return !within.is_empty();
    }

    let mut equal = equal_range(cells, operand).unwrap_or_default();
    equal.any(|code| cells.column.kind.has_ranks() || cells.text(code).trim() == operand)
}

/// Marks the values that satisfy an order comparison.
pub(super) fn mark_ordered(
    cells: Cells<'_>,
    comparison: Comparison,
    operand: &str,
    wanted: &mut Bits,
) -> Result<(), Unanswerable> {
    let column = cells.column;
    if column.kind == Kind::Text && is_amount(operand) && has_amounts_as_text(cells) {
        return Err(read_as_text(column, operand));
    }

    reject_ambiguous(cells, [operand.trim()])?;
    if let Some(period) = period(column, operand) {
        let equal = period.start..period.start + period.length;
        mark_dates(cells, accepted_range(comparison, equal, i64::MIN..i64::MAX), period, wanted);
    } else if column.is_unsorted {
        // As a number, `Less` is -1, `Equal` is 0 and `Greater` is 1.
        let accepted = accepted_range(comparison, 0..1, -1..2);
        cells.each(0..column.ranked, |code, text| {
            if accepted.contains(&(column.collate(text, operand) as i8)) {
                wanted.insert(code);
            }
        });
    } else {
        let equal = equal_range(cells, operand).ok_or_else(|| incomparable(cells, operand))?;
        wanted.insert_range(accepted_range(comparison, equal, 0..column.ranked));
    }
    Ok(())
}

/// Rejects an operand such as `1.201` if the column groups thousands with points, because programs
/// write a decimal point whatever the column has. The text of a cell always means that cell.
fn reject_ambiguous<'a>(
    cells: Cells<'_>,
    operands: impl IntoIterator<Item = &'a str>,
) -> Result<(), Unanswerable> {
    let column = cells.column;
    if column.kind != Kind::Number || !column.writing.decimal_comma {
        return Ok(());
    }

    let has_point = |text: &&str| number::without_unit(text, column.unit()).contains('.');
    let readings = |text: &'a str| {
        let parse_with =
            |decimal_comma| column.parse(text, Writing { decimal_comma, ..column.writing });
        Some((text, (parse_with(true)?, parse_with(false)?)))
    };
    let mut ambiguous: BTreeMap<_, _> =
        operands.into_iter().filter(has_point).filter_map(readings).collect();
    if ambiguous.is_empty() {
        return Ok(());
    }

    let mut groups_with_points = false;
    cells.each(0..column.ranked, |_, cell| {
        if has_point(&cell) {
            groups_with_points = true;
            ambiguous.remove(cell.trim());
        }
    });
    if !groups_with_points {
        return Ok(());
    }
    let Some((operand, (large, small))) = ambiguous.pop_first() else { return Ok(()) };

    let name = excerpt(column.key());
    let value = excerpt(operand);
    Err(Unanswerable(Refusal::with_hint(
        sentence!(
            "”{value}” kan läsas på två sätt, eftersom kolumnen ”{name}” har punkt mellan \
             tusental.",
            "“{value}” has two readings, because the column “{name}” groups thousands with points"
        ),
        sentence!(
            "Skriv {large} för heltalet, eller {small:.4} för decimaltalet.",
            "write {large} for the whole number, or {small:.4} for the decimal number"
        ),
    )))
}

/// Returns whether an operand can be read as a value of a column's type.
pub(crate) fn has_type_of(column: &Column, operand: &str) -> bool {
    let parses = |decimal_comma| {
        column.parse(operand, Writing { decimal_comma, ..column.writing }).is_some()
    };
    !column.kind.has_ranks() || period(column, operand).is_some() || parses(false) || parses(true)
}

/// Returns the part of `all` that a comparison selects, given the part that is equal.
fn accepted_range<T>(comparison: Comparison, equal: Range<T>, all: Range<T>) -> Range<T> {
    match comparison {
        Comparison::Greater => equal.start..all.end,
        Comparison::StrictlyGreater => equal.end..all.end,
        Comparison::Less => all.start..equal.end,
        _ => all.start..equal.start,
    }
}

/// Parses the operand for a date column as a day, week, month, quarter or year.
pub(crate) fn period(column: &Column, operand: &str) -> Option<Span> {
    if column.kind != Kind::Date {
        return None;
    }

    let operand = operand.trim();
    let month_first = column.writing.month_first;
    let is_timestamp = date::span(operand, month_first).is_some_and(|span| span.length < DAY);
    if is_timestamp {
        return None;
    }

    let days = DayRange::parse(operand, month_first)?;
    Some(Span { start: days.first * DAY, length: days.length() * DAY, offset: 0 })
}

/// Marks the dates that lie within `bounds`, which are derived from `period`.
///
/// A timestamp belongs to the day that it is written with, whatever its time zone. A week belongs
/// to the month, quarter and year of its Thursday, as in ISO 8601.
fn mark_dates(cells: Cells<'_>, bounds: Range<i64>, period: Span, wanted: &mut Bits) {
    const WEEK: i64 = 7 * DAY;
    /// Neither rule moves a date this far from its place in the column's order.
    const MARGIN: i64 = 5 * DAY;

    if let Some(runs) = cells.day_runs() {
        let within = runs.filter(|(_, day)| bounds.contains(&(day * DAY)));
        return within.for_each(|(codes, _)| wanted.insert_range(codes));
    }

    let column = cells.column;
    let span = |text: &str| date::span(text, column.writing.month_first);
    let first_code_from = |moment: i64| {
        first_where(column.ranked, |code| {
            span(&cells.text(code)).is_some_and(|cell| cell.start - cell.offset >= moment)
        })
    };
    let [before, start, end, after] = [
        bounds.start.saturating_sub(MARGIN),
        bounds.start.saturating_add(MARGIN),
        bounds.end.saturating_sub(MARGIN),
        bounds.end.saturating_add(MARGIN),
    ]
    .map(first_code_from);

    // The dates between the margins are within the bounds. Those in the margins are tested singly.
    wanted.insert_range(start..end);
    for margin in [before..start, start.max(end)..after] {
        cells.each(margin, |code, text| {
            let is_within = span(text).is_some_and(|cell| {
                let counts_by_thursday = cell.length == WEEK && period.length > WEEK;
                bounds.contains(&(cell.start + if counts_by_thursday { 3 * DAY } else { 0 }))
            });
            if is_within {
                wanted.insert(code);
            }
        });
    }
}

/// Returns the codes that are equal to the operand in a sorted dictionary, or `None` if the operand
/// is not of the column's kind.
fn equal_range(cells: Cells<'_>, operand: &str) -> Option<Range<u32>> {
    let column = cells.column;
    if !column.kind.has_ranks() {
        return Some(binary_search_range(0..column.ranked, |code| {
            column.collate(&cells.text(code), operand)
        }));
    }

    let read_with = |decimal_comma| {
        let writing = Writing { decimal_comma, ..column.writing };
        let rank = column.parse(operand, writing)?;
        let compare =
            |code| cells.number(code).map_or(Ordering::Less, |number| number.total_cmp(&rank));
        let equal_as_floats = binary_search_range(0..column.ranked, compare);
        if column.kind != Kind::Number {
            return Some(equal_as_floats);
        }
        let number = column.exact(operand, writing);
        let compare = |code| column.exact(&cells.text(code), column.writing).cmp(&number);
        let exactly_equal = binary_search_range(equal_as_floats.clone(), compare);
        // A program that has read 0.10000000000000001 as a float writes it as 0.1.
        Some(if exactly_equal.is_empty() && number == Exact::of_float(rank) {
            equal_as_floats
        } else {
            exactly_equal
        })
    };

    let in_column_notation = read_with(column.writing.decimal_comma);
    // Programs write a decimal point whatever the column has, but a cell is equal to its own text.
    if column.writing.decimal_comma && operand.contains('.') {
        let has_same_text =
            |mut codes: Range<u32>| codes.any(|code| cells.text(code).trim() == operand.trim());
        if !in_column_notation.clone().is_some_and(has_same_text) {
            return read_with(false).or(in_column_notation);
        }
    }
    in_column_notation.or_else(|| read_with(!column.writing.decimal_comma))
}

fn binary_search_range(codes: Range<u32>, compare: impl Fn(u32) -> Ordering) -> Range<u32> {
    let first = |holds: fn(Ordering) -> bool| {
        codes.start + first_where(codes.end - codes.start, |at| holds(compare(codes.start + at)))
    };
    first(Ordering::is_ge)..first(Ordering::is_gt)
}

/// Returns whether a text is a number, perhaps with a limit sign or a short unit, or a date.
fn is_amount(text: &str) -> bool {
    const UNIT_CHARS_MAX: usize = 5;
    let text = text.trim();
    let bare = text.trim_end_matches(|last: char| !last.is_ascii_digit());
    let has_short_unit = text.chars().count() - bare.chars().count() <= UNIT_CHARS_MAX;
    // Dates with a two-digit year are not parsed, but they have no text order either.
    let has_three_parts = text.split(['/', '.', '-']).count() == 3;
    (has_short_unit && (number::is_number(bare) || number::is_bound(bare)))
        || number::currency(text).is_some()
        || (has_three_parts && date::day_month_separator(text).is_some())
        || date::span(text, false).is_some()
}

/// Returns whether at least half of the distinct values of a text column are numbers or dates.
pub(crate) fn has_amounts_as_text(cells: Cells<'_>) -> bool {
    const SAMPLE: usize = 1_000;
    let column = cells.column;
    if column.notation.doubt.is_some() {
        return true;
    }

    let codes = (0..column.ranked).step_by(column.ranked as usize / SAMPLE + 1);
    let sample: Vec<_> = codes.map(|code| cells.text(code)).collect();
    // School years such as 2010-11 look like months, and their text order is right.
    let is_season = |text: &str| matches!(text.as_bytes(), [_, _, _, _, b'-', _, _]);
    let amounts = sample.iter().filter(|text| is_amount(text) && !is_season(text)).count();
    amounts > 0 && amounts * 2 >= sample.len()
}

fn read_as_text(column: &Column, operand: &str) -> Unanswerable {
    let name = excerpt(column.key());
    let value = excerpt(operand);
    Unanswerable(Refusal::with_hint(
        sentence!(
            "Kolumnen ”{name}” läses som text och kan inte jämföras med ”{value}” i storlek.",
            "the column “{name}” is read as text, so it cannot be ordered against “{value}”"
        ),
        say(
            "Filtrera på exakta värden, eller be utgivaren att ange kolumnens typ och hur dess tal \
             eller datum är skrivna.",
            "filter by exact values, or ask the publisher to state the column's type and its \
             decimal mark or date order in the schema",
        ),
    ))
}

fn incomparable(cells: Cells<'_>, operand: &str) -> Unanswerable {
    let column = cells.column;
    let name = excerpt(column.key());
    let value = excerpt(operand);
    let message = sentence!(
        "”{value}” kan inte jämföras med värdena i kolumnen ”{name}”.",
        "“{value}” cannot be compared with the values of the column “{name}”"
    );
    let hint = (column.ranked > 0)
        .then(|| excerpt(&cells.text(0)))
        .map(|example| sentence!("Skriv så här: {example}.", "for example, use {example}"));
    Unanswerable(Refusal { message, hint })
}
