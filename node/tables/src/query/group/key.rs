//! The grouping columns of a request, and the columns of the result that name its groups.
//!
//! Invariant: two cells are in one group if a filter for one of them selects the other: numbers
//! and dates by value, and text apart from surrounding spaces. Missing values are one group.

use std::borrow::Cow;
use std::collections::HashMap;

use foldhash::fast::RandomState;

use super::numbering::{Classes, DIRECT_MAX, Key, Numbering};
use super::{Input, Merging, fewer_groups, too_many_groups};
use crate::limits::{GROUP_TEXT_BYTES_MAX, GROUPS_MAX};
use crate::model::column::{Column, Heading, Values};
use crate::model::exact::Exact;
use crate::model::infer::{Notation, Typing};
use crate::model::role::Role;
use crate::query::batch::renumber;
use crate::query::{GroupBy, Period};
use crate::schema::ColumnRole;
use crate::store::Unanswerable;
use crate::store::field::Field;
use crate::text::date;
use crate::text::days::DayRange;
use crate::text::kind::Kind;
use crate::text::sentence::{Refusal, excerpt, sentence, trim};

/// One grouping column, which splits the groups of the columns before it.
pub(super) struct Level<'s> {
    pub(super) input: Input<'s>,
    pub(super) period: Option<Period>,
    pub(super) ignores_case: bool,
    /// With a period: the first code of each run of dates in one period.
    runs: Vec<u32>,
    /// The run of each code, or of every `1 << shift` codes if there are many.
    run_of: Vec<u32>,
    shift: u32,
}

impl<'s> Level<'s> {
    pub(super) fn new(input: Input<'s>, group: &GroupBy) -> Result<Self, Unanswerable> {
        let GroupBy { period, ignores_case, .. } = *group;
        let runs =
            period.map(|period| period_run_starts(input, period)).transpose()?.unwrap_or_default();

        let values = input.cells.len();
        let mut run_of = Vec::new();
        let shift = if values as usize <= DIRECT_MAX { 0 } else { values.ilog2() - 14 };
        for (run, end) in (0..).zip(runs.iter().chain([&values]).skip(1)) {
            run_of.resize(end.div_ceil(1 << shift) as usize, run);
        }
        Ok(Self { input, period, ignores_case, runs, run_of, shift })
    }

    pub(super) fn key(&self) -> Key<'_> {
        let classes = match self.period {
            None => return Key::new(self.input.cells),
            Some(_) if self.shift > 0 => {
                Classes::Runs { firsts: &self.runs, near: &self.run_of, shift: self.shift }
            }
            Some(_) => Classes::Listed(&self.run_of),
        };
        Key { cells: self.input.cells, classes, width: self.runs.len() }
    }

    /// Builds its column of the result, with one row for each of these codes or runs.
    fn column(&self, mut codes: Vec<u32>, text_budget: &mut u64) -> Result<Column, Unanswerable> {
        let Input { field, cells } = self.input;
        if self.period.is_some() {
            for run in &mut codes {
                *run = *self.runs.get(*run as usize).unwrap_or(&0);
            }
        }

        let distinct_codes = renumber(&mut codes, cells.len());
        let texts = read_within(self.input, &distinct_codes, text_budget)?;

        let mut values = Values::default();
        let mut first_codes = Vec::new();
        let mut code_by_identity = HashMap::with_hasher(RandomState::default());
        let mut new_codes = vec![0; distinct_codes.len()];
        // The first spelling in the column's order names a group, and gives it its place.
        for index in indices_in_order(&field.column, &distinct_codes, &texts) {
            let code = distinct_codes.get(index as usize).copied().unwrap_or_default();
            let (identity, name) = identify(&field.column, code, texts.text(index), self.period);
            let new_code =
                *code_by_identity.entry(identity.folded(self.ignores_case)).or_insert_with(|| {
                    first_codes.push(code);
                    values.add(&name).unwrap_or_default()
                });
            if let Some(slot) = new_codes.get_mut(index as usize) {
                *slot = new_code;
            }
        }
        for code in &mut codes {
            *code = *new_codes.get(*code as usize).unwrap_or(&0);
        }

        let Some(period) = self.period else {
            let classes = field.column.count_classes(&first_codes);
            return Ok(Column {
                is_unsorted: false,
                ..field.column.with_cells(values, codes, classes)
            });
        };

        let mut heading = Heading { name: field.column.name().to_owned(), ..Heading::default() };
        heading.meaning.role = Some(ColumnRole::Time);
        let mut column = Column::unsorted(heading, values, codes, false);
        column.key.clone_from(&field.column.key);
        column.title.clone_from(&field.column.title);
        let kind = if period == Period::Year { Kind::Number } else { Kind::Date };
        column.set_type(Typing { kind, notation: Notation::default() });
        Ok(column)
    }
}

/// Returns the indices of some ascending codes, in the column's order of their texts.
fn indices_in_order(column: &Column, codes: &[u32], texts: &Values) -> Vec<u32> {
    let (ranked, _) = column.count_classes(codes);
    let mut indices: Vec<u32> = (0..ranked).collect();
    if column.is_unsorted {
        column.sort_texts(&mut indices, |index| texts.text(index));
    }
    indices.extend((0..).take(codes.len()).skip(ranked as usize));
    indices
}

/// Reads the values with these sorted codes, and takes their length from `text_budget`.
pub(super) fn read_within(
    input: Input<'_>,
    codes: &[u32],
    text_budget: &mut u64,
) -> Result<Values, Unanswerable> {
    let spans = input.cells.spans(codes);
    let bytes = spans.iter().map(|span| span.end.saturating_sub(span.start)).sum();
    *text_budget = text_budget.checked_sub(bytes).ok_or_else(|| {
        let size = GROUP_TEXT_BYTES_MAX >> 20;
        let message = sentence!(
            "Resultatet har mer än {size} MiB text.",
            "the result has more than {size} MiB of text"
        );
        Unanswerable(Refusal::with_hint(message, fewer_groups()))
    })?;
    Ok(input.cells.values(&spans))
}

/// The value that the cells of one group have in common.
#[derive(PartialEq, Eq, Hash)]
enum Identity<'a> {
    Missing,
    Text(Cow<'a, str>),
    Number(Exact),
    Boolean(bool),
    /// A timestamp has its negated nanoseconds in place of a length.
    Date {
        start: i64,
        length: i64,
    },
}

impl Identity<'_> {
    fn folded(self, ignores_case: bool) -> Self {
        match self {
            Self::Text(text) if ignores_case => Self::Text(text.to_lowercase().into()),
            other => other,
        }
    }
}

/// Returns a hash that is equal for the cells of one group.
pub(super) fn hash(
    state: &RandomState,
    column: &Column,
    code: u32,
    text: &str,
    ignores_case: bool,
) -> u64 {
    let (identity, _) = identify(column, code, text, None);
    core::hash::BuildHasher::hash_one(state, identity.folded(ignores_case))
}

/// Returns the identity of a cell's group, and the group's name.
fn identify<'a>(
    column: &Column,
    code: u32,
    text: &'a str,
    period: Option<Period>,
) -> (Identity<'a>, Cow<'a, str>) {
    let text = trim(text);
    let month_first = column.writing.month_first;
    if code >= column.odd_codes().end {
        return (Identity::Missing, "".into());
    }

    if let Some(period) = period
        && code < column.ranked
        && let Some(range) = DayRange::parse(text, month_first)
        && let Some((year, part, day)) = period_of(range, period)
    {
        let name = match period {
            Period::Year => format!("{year}"),
            Period::Quarter => format!("{year}-Q{part}"),
            Period::Month => format!("{year}-{part:02}"),
            Period::Day => format!("{year}-{part:02}-{day:02}"),
        };
        return (Identity::Text(name.clone().into()), name.into());
    }

    let identity = match column.kind {
        _ if code >= column.ranked => None,
        Kind::Number => column.exact(text, column.writing).map(Identity::Number),
        Kind::Boolean => {
            column.parse(text, column.writing).map(|rank| Identity::Boolean(rank > 0.0))
        }
        Kind::Date => date::span(text, month_first).map(|span| {
            let (nanos, ..) = crate::model::value::time_details(text);
            let length = if span.length > 1 { span.length } else { -nanos };
            Identity::Date { start: span.start - span.offset, length }
        }),
        Kind::Text | Kind::Code | Kind::Geometry => None,
    };
    (identity.unwrap_or(Identity::Text(text.into())), text.into())
}

/// Returns the year, the quarter or month, and the day of the period that a date lies in; `None` if
/// the date is longer than the period.
///
/// As in filters, a timestamp belongs to the day that it is written with, and a week to the period
/// of its Thursday.
fn period_of(range: DayRange, period: Period) -> Option<(i64, i64, i64)> {
    let days = range.length();
    let (year, month, day) = date::year_month_day(range.anchor());
    match period {
        Period::Year => (days <= 366).then_some((year, 0, 0)),
        Period::Quarter => (days <= 92).then_some((year, (month + 2) / 3, 0)),
        Period::Month => (days <= 31).then_some((year, month, 0)),
        Period::Day => (days <= 1).then_some((year, month, day)),
    }
}

/// Returns the first code of each run of cells in one period. Any other cell is a run of its own.
fn period_run_starts(input: Input<'_>, period: Period) -> Result<Vec<u32>, Unanswerable> {
    let column = &input.field.column;
    if column.kind != Kind::Date {
        let name = excerpt(column.key());
        return Err(Unanswerable(Refusal::with_hint(
            sentence!(
                "Kolumnen ”{name}” läses inte som datum och har inga perioder.",
                "the column “{name}” is not read as dates, so it has no periods"
            ),
            sentence!(
                "Gruppera efter dess värden i stället.",
                "group by its values, with {name}__groupby alone"
            ),
        )));
    }

    let mut runs = Vec::new();
    let mut previous_period = None;
    input.cells.each_period(|codes, range| {
        let current_period = range.and_then(|range| period_of(range, period));
        if (current_period.is_none() || current_period != previous_period)
            && runs.len() <= 4 * GROUPS_MAX
        {
            runs.push(codes.start);
        }
        previous_period = current_period;
    });
    runs.extend((column.ranked..input.cells.len()).take(4 * GROUPS_MAX + 1));
    if runs.len() > 4 * GROUPS_MAX { Err(too_many_groups(GROUPS_MAX)) } else { Ok(runs) }
}

/// Builds the columns that name the groups, and finds the row of the result for each group.
pub(super) fn columns(
    levels: &[Level<'_>],
    numbering: Numbering,
    text_budget: &mut u64,
) -> Result<(Vec<(Column, Field)>, Merging), Unanswerable> {
    let mut columns = Vec::new();
    let group_count = numbering.count;
    for (level, classes) in levels.iter().zip(numbering.into_classes()) {
        let column = level.column(classes, text_budget)?;
        let source = level.input.field;
        let (value_type, role) = match level.period {
            Some(_) => (column.typed_values().0, Role::Time),
            None => (source.value_type(), source.role()),
        };
        columns.push((column, value_type, role));
    }

    // Groups with the same codes in all columns become one row of the result.
    let codes_of_group = |group: usize| columns.iter().map(move |(column, ..)| column.code(group));
    let mut order: Vec<usize> = (0..group_count).collect();
    order.sort_unstable_by(|one, other| codes_of_group(*one).cmp(codes_of_group(*other)));

    let mut targets = vec![0; group_count];
    let mut first_group_of_row = Vec::new();
    for (equal_groups, target) in
        order.chunk_by(|one, next| codes_of_group(*one).eq(codes_of_group(*next))).zip(0..)
    {
        first_group_of_row.extend(equal_groups.first().copied());
        for group in equal_groups {
            if let Some(slot) = targets.get_mut(*group) {
                *slot = target;
            }
        }
    }

    let columns = columns.into_iter().map(|(mut column, value_type, role)| {
        column.codes =
            first_group_of_row.iter().map(|group| column.code(*group)).collect::<Vec<_>>().into();
        // A chart of the result must see its groups as categories, whatever they look like.
        if role != Role::Time {
            column.heading.meaning.role = Some(ColumnRole::Category);
        }
        let field = Field::in_memory(&column, value_type, role);
        (column, field)
    });
    Ok((columns.collect(), Merging { targets, groups: first_group_of_row.len() }))
}
