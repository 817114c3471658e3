//! Gives a chart one time column, where the table has its periods in headings or in several columns.
//!
//! Invariant: the result is a copy for the chart alone. Its numbers are the table's cells.

use std::collections::{BTreeMap, BTreeSet};

use crate::limits::{CHART_COLUMNS_EXAMINED, CHART_RESHAPED_CELLS_MAX};
use crate::model::column::{Column, Heading, Values};
use crate::model::grid::Draft;
use crate::model::infer::{Notation, Stated, Typing};
use crate::model::role::{Dictionary as _, likeness};
use crate::model::table::{Table, unique_key};
use crate::schema::{ColumnRole, Meaning, PeriodPart, TableSchema};
use crate::store::bits::Bits;
use crate::store::scan::{Cells, Scan};
use crate::text::date;
use crate::text::kind::Kind;
use crate::text::period::{self, Dated, Form};
use crate::text::sentence::is_blank;

/// The name of the time column.
const PERIOD: &str = "Period";
/// The name of numbers whose headings are only periods.
pub const UNNAMED_MEASURE: &str = "Värde";

/// Returns whether a chart's column may be one that reshaping adds to those of a schema.
pub(crate) fn may_be_derived(name: &str, schema: &TableSchema) -> bool {
    let mut dated = schema.columns.iter().filter_map(|column| Dated::parse(&column.name));
    name.starts_with(PERIOD)
        || dated.any(|heading| name == heading.subject || name == UNNAMED_MEASURE)
}

/// A table with one time column.
pub(super) struct Reshaped {
    pub(super) table: Table,
    /// The number of its rows for each row of the original.
    factor: u32,
    /// The columns of numbers that stand among the periods, but are not part of them.
    pub(super) left_out: Vec<String>,
}

impl Reshaped {
    /// Reshapes the first `count` rows. Returns `None` if the table needs no reshaping, or is too large for it.
    pub(super) fn new(scan: &Scan<'_>, count: usize) -> Option<Self> {
        if scan.rows.saturating_mul(scan.table.columns.len()) > CHART_RESHAPED_CELLS_MAX {
            return None;
        }
        let Some(unpivoted) = unpivot(scan, count) else {
            let table = join_period_parts(scan, count)?;
            return Some(Self { table, factor: 1, left_out: Vec::new() });
        };

        // Months in the headings may still have their year in a column.
        let joined = join_period_parts(&Scan::in_memory(&unpivoted.table), unpivoted.table.rows);
        Some(Self { table: joined.unwrap_or(unpivoted.table), ..unpivoted })
    }

    /// Returns the rows that come from some rows of the original.
    pub(super) fn rows(&self, original: &Bits) -> Bits {
        let mut rows = Bits::none(self.table.rows);
        for row in original.iter_from(0) {
            rows.insert_range(row * self.factor..(row + 1) * self.factor);
        }
        rows
    }
}

/// Reads a column into memory, with each row repeated.
fn repeat_rows(cells: Cells<'_>, rows: usize, times: usize) -> Column {
    let mut values = Values::default();
    let mut codes = Vec::new();
    cells.each(0..cells.len(), |_, text| {
        values.add(text);
    });
    cells.codes(0..rows, &mut codes);
    let codes = codes.into_iter().flat_map(|code| core::iter::repeat_n(code, times)).collect();
    cells.column.with_cells(values, codes, (cells.column.ranked, cells.column.odd))
}

fn unsorted(heading: Heading, texts: impl Iterator<Item = impl AsRef<str>>) -> Column {
    let mut draft = Draft::default();
    let codes: Vec<u32> = texts.map(|text| draft.number(text.as_ref())).collect();
    Column::unsorted(heading, draft.values, codes, false)
}

fn time_column(texts: impl Iterator<Item = impl AsRef<str>>) -> Column {
    let meaning = Meaning { role: Some(ColumnRole::Time), ..Meaning::default() };
    let mut column =
        unsorted(Heading { name: PERIOD.to_owned(), meaning, ..Heading::default() }, texts);
    column.set_type(column.tally(None).infer(&column.heading, column.clues, Stated::default()));
    column
}

/// Makes a table of columns, and gives the new ones their keys.
fn assemble(scan: &Scan<'_>, mut columns: Vec<Column>, rows: usize) -> Table {
    let mut taken: BTreeSet<String> = columns.iter().map(|column| column.key.clone()).collect();
    for column in columns.iter_mut().filter(|it| it.key.is_empty()) {
        column.key = unique_key(column.name(), 1, &mut taken);
    }
    scan.table.with_columns(columns, rows)
}

/// Returns the columns of numbers with a period of the most common kind in their names.
fn dated_columns<'s>(scan: &'s Scan<'s>) -> Option<Vec<(Dated<'s>, Cells<'s>)>> {
    let mut by_form: BTreeMap<Form, Vec<_>> = BTreeMap::new();
    let may_be_dated = |cells: &Cells<'_>| {
        matches!(cells.column.meaning().period, None | Some(PeriodPart::Heading))
    };
    for cells in scan.columns().filter(may_be_dated) {
        if let Some(dated) = Dated::parse(cells.column.key()) {
            by_form.entry(dated.form).or_default().push((dated, cells));
        }
    }
    let mut dated = by_form.into_values().max_by_key(Vec::len)?;

    // A subject needs three columns of numbers. Two are a series only if the publisher says so.
    let mut weight_by_subject: BTreeMap<&str, usize> = BTreeMap::new();
    for (heading, cells) in dated.iter().filter(|(_, cells)| cells.column.kind() == Kind::Number) {
        let is_stated = cells.column.meaning().period.is_some();
        *weight_by_subject.entry(heading.subject).or_default() += if is_stated { 2 } else { 1 };
    }
    dated.retain(|(heading, _)| weight_by_subject.get(heading.subject) >= Some(&3));

    let is_stated = dated.iter().any(|(_, cells)| cells.column.meaning().period.is_some());
    let years: BTreeSet<i64> =
        dated.iter().filter_map(|(name, _)| period::year(name.period)).collect();
    (is_stated || are_plausible_years(&years)).then_some(dated)
}

/// Returns whether numbers are spaced as years are: evenly, closely, or with leaps between round
/// years. The codes of the municipalities in a county are not.
fn are_plausible_years(years: &BTreeSet<i64>) -> bool {
    let pairs = || years.iter().zip(years.iter().skip(1));
    let steps: BTreeSet<i64> = pairs().map(|(year, next)| next - year).collect();
    steps.len() < 3 || pairs().all(|(year, next)| next - year <= 10 || year % 5 == 0)
}

/// Returns whether the first year of a table runs past December, as a season or a financial year
/// does. The calendar year of each month is then unknown.
fn has_broken_year(periods: impl Iterator<Item = String>) -> bool {
    let mut periods: Vec<String> = periods.take(1_000).collect();
    periods.dedup();
    let Some(year) = periods.first().and_then(|first| first.get(..4)) else { return false };
    let months =
        periods.iter().map_while(|text| text.strip_prefix(year)?.strip_prefix('-')?.parse().ok());
    let months: Vec<u8> = months.take(12).collect();
    months.first() > months.last() && months.is_sorted_by(|month, next| month % 12 + 1 == *next)
}

/// Turns one column for each period into one row for each.
fn unpivot(scan: &Scan<'_>, count: usize) -> Option<Reshaped> {
    let dated = dated_columns(scan)?;
    let (first_heading, first_dated) = dated.first()?;
    let Pivot { periods, subjects, cells_by_heading } = Pivot::of(&dated)?;

    let labels = label_columns(scan, first_dated.index);
    let has_own_years = labels
        .iter()
        .any(|(cells, _)| cells.column.ranked > 1 && period_part(*cells) == Some(PeriodPart::Year));
    let has_two_time_axes = has_own_years && first_heading.form != Form::Season;
    let rows = count * periods.len();
    let cell_count = rows.saturating_mul(labels.len() + subjects.len());
    if has_two_time_axes || cell_count > CHART_RESHAPED_CELLS_MAX {
        return None;
    }

    let mut columns = Vec::new();
    for (cells, role) in labels {
        let mut column = repeat_rows(cells, count, periods.len());
        column.heading.meaning.role = Some(role_when_repeated(role, column.kind));
        columns.push(column);
    }
    columns.push(time_column(periods.iter().cycle().take(rows)));
    for subject in subjects {
        let column_of =
            |period| Some(repeat_rows(*cells_by_heading.get(&(subject, period))?, count, 1));
        let by_period: Vec<_> = periods.iter().copied().map(column_of).collect();
        columns.push(interleaved_measure(subject, &by_period, count)?);
    }

    let is_left_out = |cells: &Cells<'_>| {
        cells.column.kind() == Kind::Number
            && dated.iter().all(|(_, used)| used.index != cells.index)
    };
    let left_out = scan.columns().skip(first_dated.index).filter(is_left_out);
    let left_out = left_out.map(|cells| cells.column.key.clone()).collect();
    let factor = periods.len().try_into().ok()?;
    Some(Reshaped { table: assemble(scan, columns, rows), left_out, factor })
}

/// The columns whose headings have a subject and a period. The lists are in the table's order.
#[derive(Default)]
struct Pivot<'s> {
    periods: Vec<&'s str>,
    subjects: Vec<&'s str>,
    cells_by_heading: BTreeMap<(&'s str, &'s str), Cells<'s>>,
}

impl<'s> Pivot<'s> {
    /// Returns `None` if two columns have the same subject and period.
    fn of(dated: &[(Dated<'s>, Cells<'s>)]) -> Option<Self> {
        let mut pivot = Self::default();
        let mut seen_periods = BTreeSet::new();
        let mut seen_subjects = BTreeSet::new();
        for (heading, cells) in dated {
            if seen_periods.insert(heading.period) {
                pivot.periods.push(heading.period);
            }
            if seen_subjects.insert(heading.subject) {
                pivot.subjects.push(heading.subject);
            }
            if pivot.cells_by_heading.insert((heading.subject, heading.period), *cells).is_some() {
                return None;
            }
        }
        Some(pivot)
    }
}

/// Returns the columns that name the rows, with their roles. They stand before the periods.
fn label_columns<'s>(scan: &'s Scan<'s>, first_period: usize) -> Vec<(Cells<'s>, ColumnRole)> {
    scan.columns()
        .take(first_period)
        .map(|cells| (cells, cells.column.proposed_role_with(&cells)))
        .filter(|(cells, role)| *role != ColumnRole::Measure || cells.index == 0)
        .collect()
}

/// Returns the role of a label once each of its rows is repeated for every period.
fn role_when_repeated(role: ColumnRole, kind: Kind) -> ColumnRole {
    match role {
        ColumnRole::Identifier | ColumnRole::Other if kind == Kind::Text => ColumnRole::Category,
        ColumnRole::Identifier | ColumnRole::Measure => ColumnRole::Code,
        role => role,
    }
}

/// Interleaves the columns of one subject. Returns `None` if their units differ.
fn interleaved_measure(subject: &str, parts: &[Option<Column>], rows: usize) -> Option<Column> {
    let numeric = || parts.iter().flatten().filter(|part| part.kind == Kind::Number);
    let mut heading = numeric().next_back()?.heading.clone();
    if numeric().any(|part| part.heading.unit != heading.unit) {
        return None;
    }

    let name = if subject.is_empty() { UNNAMED_MEASURE } else { subject };
    name.clone_into(&mut heading.name);
    heading.meaning = Meaning {
        role: Some(ColumnRole::Measure),
        summing: heading.meaning.summing,
        forbids_sums: heading.meaning.forbids_sums,
        ..Meaning::default()
    };

    let cells = (0..rows).flat_map(|row| {
        parts.iter().map(move |part| part.as_ref().map_or_default(|part| plain_cell(part, row)))
    });
    let mut column = unsorted(heading, cells);
    column.set_type(Typing { kind: Kind::Number, notation: Notation::default() });
    Some(column)
}

/// Returns a cell as a plain number, as blank, or as `..`, the statistical mark for a missing
/// value.
fn plain_cell(column: &Column, row: usize) -> String {
    let text = column.value(row);
    match column.plain_number(text) {
        Some(number) => number.trim_end_matches(['%', ' ']).to_owned(),
        None if is_blank(text) => String::new(),
        None => "..".to_owned(),
    }
}

/// Returns the part of a period that a column's cells are.
fn period_part(cells: Cells<'_>) -> Option<PeriodPart> {
    let column = cells.column;
    if column.meaning().period.is_some() || !(1..=1_500).contains(&column.ranked) {
        return column.meaning().period;
    }

    // The label of a total, such as `Hela året`, may stand among the periods.
    let all_values = |test: &dyn Fn(&str) -> bool| {
        test(&cells.text(0)) && cells.count(1, |text| !test(text) && likeness(text).is_none()) == 0
    };
    // Plain numbers need a heading, but "mars" and "Q1" do not.
    let has_part = |names: &str, read: fn(&str) -> Option<i64>| {
        (column.kind() == Kind::Text || column.is_called(names))
            && all_values(&|text| read(text).is_some())
    };

    let may_have_years = column.is_called("år ar year årtal kalenderår period jahr vuosi aar")
        || is_blank(column.name());
    if may_have_years && all_values(&|text| period::year(text).is_some()) {
        Some(PeriodPart::Year)
    } else if has_part("månad manad mån månadsnummer month måned monat", period::month) {
        Some(PeriodPart::Month)
    } else if has_part("kvartal kv quarter", period::quarter) {
        Some(PeriodPart::Quarter)
    } else if has_part("vecka veckonummer veckonr week uke uge", period::week) {
        Some(PeriodPart::Week)
    } else if has_part("dag day", day) {
        Some(PeriodPart::Day)
    } else {
        all_values(&period::is_time_of_day).then_some(PeriodPart::Time)
    }
}

fn day(text: &str) -> Option<i64> {
    period::ordinal(text, "", 31)
}

/// Joins a year with its quarter, month, week or day, and a day with its time.
fn join_period_parts(scan: &Scan<'_>, count: usize) -> Option<Table> {
    let parts = parts_to_join(scan)?;
    let mut pieces_by_part = Vec::new();
    for (part, cells) in &parts {
        let column = repeat_rows(*cells, count, 1);
        let pieces: Vec<_> =
            column.different().map(|text| iso_piece(*part, text, &column)).collect();
        pieces_by_part.push((column, pieces));
    }

    let iso_period = |row| -> Option<String> {
        pieces_by_part
            .iter()
            .map(|(column, pieces)| pieces.get(column.code(row) as usize)?.as_deref())
            .collect()
    };
    if has_broken_year((0..count).filter_map(iso_period)) {
        return None;
    }

    // A year's total keeps its label, and so is not taken for a lost row.
    let total_label = |row| {
        let mut texts = pieces_by_part.iter().map(|(column, _)| column.value(row));
        texts.find(|text| likeness(text).is_some()).unwrap_or_default().to_owned()
    };
    let mut time =
        time_column((0..count).map(|row| iso_period(row).unwrap_or_else(|| total_label(row))));
    if time.kind != Kind::Date {
        time.set_type(Typing { kind: Kind::Date, notation: Notation::default() });
    }

    let mut columns = vec![time];
    let others =
        scan.columns().filter(|cells| parts.iter().all(|(_, part)| part.index != cells.index));
    columns.extend(others.map(|cells| repeat_rows(cells, count, 1)));
    Some(assemble(scan, columns, count))
}

/// The parts that form a period together, the most detailed first.
const PERIOD_FORMS: [&[PeriodPart]; 5] = {
    use PeriodPart::{Day, Month, Quarter, Time, Week, Year};
    [
        &[Year, Month, Day, Time],
        &[Year, Month, Day],
        &[Year, Week],
        &[Year, Month],
        &[Year, Quarter],
    ]
};

/// Returns the columns that form a period together, in the order of ISO 8601.
fn parts_to_join<'s>(scan: &'s Scan<'s>) -> Option<Vec<(PeriodPart, Cells<'s>)>> {
    let part_columns: Vec<_> = scan
        .columns()
        .take(CHART_COLUMNS_EXAMINED)
        .filter_map(|cells| Some((period_part(cells)?, cells)))
        .collect();
    let is_stated = |cells: Cells<'_>| cells.column.meaning().period.is_some();
    let column_for = |wanted: &PeriodPart| {
        let candidates = part_columns.iter().copied().filter(|(part, _)| part == wanted);
        candidates.min_by_key(|(_, cells)| !is_stated(*cells))
    };

    // A column of dates that is at least as detailed is the better axis.
    let date_parts = part_columns.iter().filter(|(part, _)| *part != PeriodPart::Time);
    let most_values = date_parts.map(|(_, cells)| cells.column.ranked).max();
    let is_detailed_date = |cells: &Cells<'_>| {
        cells.column.kind() == Kind::Date && Some(cells.column.ranked) >= most_values
    };
    if let Some(dates) = scan.columns().find(is_detailed_date) {
        if let Some((_, times)) = column_for(&PeriodPart::Time)
            && times.column.ranked > 1
            && (times.index == dates.index + 1 || is_stated(times))
        {
            return Some(vec![(PeriodPart::None, dates), (PeriodPart::Time, times)]);
        }
        if !part_columns.iter().any(|(_, cells)| is_stated(*cells)) {
            return None;
        }
    }
    PERIOD_FORMS.iter().find_map(|form| form.iter().map(column_for).collect())
}

/// Returns a cell as its piece of a date in ISO 8601.
fn iso_piece(part: PeriodPart, text: &str, column: &Column) -> Option<String> {
    Some(match part {
        PeriodPart::Year => period::year(text)?.to_string(),
        PeriodPart::Quarter => format!("-K{}", period::quarter(text)?),
        PeriodPart::Month => format!("-{:02}", period::month(text)?),
        PeriodPart::Week => format!("-W{:02}", period::week(text)?),
        PeriodPart::Day => format!("-{:02}", day(text)?),
        PeriodPart::Time if text.contains(':') => format!(" {}", text.trim()),
        PeriodPart::Time => format!(" {}:00", text.trim().parse::<u8>().ok()?),
        PeriodPart::Heading | PeriodPart::None => date::plain(text, column.writing.month_first)?,
    })
}
