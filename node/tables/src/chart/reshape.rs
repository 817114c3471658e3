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
        let Some(Self { table, factor, left_out }) = unpivot(scan, count) else {
            return Some(Self { table: join(scan, count)?, factor: 1, left_out: Vec::new() });
        };
        Some(Self {
            table: join(&Scan::in_memory(&table), table.rows).unwrap_or(table),
            factor,
            left_out,
        })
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
fn copy(cells: Cells<'_>, rows: usize, times: usize) -> Column {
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

    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for (name, cells) in dated.iter().filter(|(_, it)| it.column.kind() == Kind::Number) {
        // Two columns are a series only if the publisher says so.
        *counts.entry(name.subject).or_default() +=
            1 + usize::from(cells.column.meaning().period.is_some());
    }
    dated.retain(|(name, _)| counts.get(name.subject) >= Some(&3));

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
    let (first_name, first_cells) = dated.first()?;
    let form = first_name.form;

    let mut periods = Vec::new();
    let mut subjects = Vec::new();
    let mut places = BTreeMap::new();
    let mut seen_periods = BTreeSet::new();
    let mut seen_subjects = BTreeSet::new();
    for (name, cells) in &dated {
        if seen_periods.insert(name.period) {
            periods.push(name.period);
        }
        if seen_subjects.insert(name.subject) {
            subjects.push(name.subject);
        }
        if places.insert((name.subject, name.period), *cells).is_some() {
            return None;
        }
    }

    // The labels of the rows stand before the periods.
    let labels = scan
        .columns()
        .take(first_cells.index)
        .map(|cells| (cells, cells.column.proposed_role_with(&cells)));
    let labels: Vec<_> =
        labels.filter(|(cells, role)| *role != ColumnRole::Measure || cells.index == 0).collect();
    let has_own_years = labels
        .iter()
        .any(|(cells, _)| cells.column.ranked > 1 && part(*cells) == Some(PeriodPart::Year));

    let rows = count * periods.len();
    if (has_own_years && form != Form::Season)
        || rows.saturating_mul(labels.len() + subjects.len()) > CHART_RESHAPED_CELLS_MAX
    {
        return None;
    }

    let label = |(cells, role): (Cells<'_>, ColumnRole)| {
        let mut column = copy(cells, count, periods.len());
        column.heading.meaning.role = Some(match role {
            ColumnRole::Identifier | ColumnRole::Other if column.kind == Kind::Text => {
                ColumnRole::Category
            }
            ColumnRole::Identifier | ColumnRole::Measure => ColumnRole::Code,
            role => role,
        });
        column
    };
    let mut columns: Vec<Column> = labels.into_iter().map(label).collect();
    columns.push(time_column(periods.iter().cycle().take(rows)));

    for subject in subjects {
        let parts = periods.iter().map(|period| {
            let cells = places.get(&(subject, *period))?;
            Some(copy(*cells, count, 1))
        });
        columns.push(measure(subject, &parts.collect::<Vec<_>>(), count)?);
    }

    let is_left_out = |cells: &Cells<'_>| {
        cells.column.kind() == Kind::Number
            && dated.iter().all(|(_, used)| used.index != cells.index)
    };
    let left_out = scan.columns().skip(first_cells.index).filter(is_left_out);
    let left_out = left_out.map(|cells| cells.column.key.clone()).collect();
    Some(Reshaped {
        table: assemble(scan, columns, rows),
        left_out,
        factor: periods.len().try_into().ok()?,
    })
}

/// Interleaves the columns of one subject. Returns `None` if their units differ.
fn measure(subject: &str, parts: &[Option<Column>], rows: usize) -> Option<Column> {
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

    let cell = |row: usize, part: &Column| {
        let text = part.value(row);
        let plain =
            part.plain_number(text).map(|number| number.trim_end_matches(['%', ' ']).to_owned());
        // `..` is the statistical mark for a missing value.
        plain.unwrap_or_else(|| if is_blank(text) { "" } else { ".." }.to_owned())
    };
    let cells = (0..rows)
        .flat_map(|row| parts.iter().map(move |it| it.as_ref().map_or_default(|it| cell(row, it))));
    let mut column = unsorted(heading, cells);
    column.set_type(Typing { kind: Kind::Number, notation: Notation::default() });
    Some(column)
}

/// Returns the part of a period that a column's cells are.
fn part(cells: Cells<'_>) -> Option<PeriodPart> {
    let column = cells.column;
    if column.meaning().period.is_some() || !(1..=1_500).contains(&column.ranked) {
        return column.meaning().period;
    }

    let all_values = |test: &dyn Fn(&str) -> bool| {
        test(&cells.text(0)) && cells.count(1, |text| !test(text) && likeness(text).is_none()) == 0
    };
    // Plain numbers need a heading, but "mars" and "Q1" do not.
    let has_part = |names: &str, read: fn(&str) -> Option<i64>| {
        (column.kind() == Kind::Text || column.is_called(names))
            && all_values(&|text| read(text).is_some())
    };

    if (column.is_called("år ar year årtal kalenderår period jahr vuosi aar")
        || is_blank(column.name()))
        && all_values(&|text| period::year(text).is_some())
    {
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
fn join(scan: &Scan<'_>, count: usize) -> Option<Table> {
    use PeriodPart::{Day, Month, Quarter, Time, Week, Year};
    let period_columns: Vec<_> = scan
        .columns()
        .take(CHART_COLUMNS_EXAMINED)
        .filter_map(|cells| Some((part(cells)?, cells)))
        .collect();
    let find = |wanted: &PeriodPart| {
        period_columns
            .iter()
            .copied()
            .filter(|(part, _)| part == wanted)
            .min_by_key(|(_, cells)| cells.column.meaning().period.is_none())
    };

    // A column of dates that is at least as detailed is the better axis.
    let detail = period_columns
        .iter()
        .filter(|(part, _)| *part != Time)
        .map(|(_, cells)| cells.column.ranked)
        .max();
    let dates = scan
        .columns()
        .find(|cells| cells.column.kind() == Kind::Date && Some(cells.column.ranked) >= detail);

    let ways: [&[PeriodPart]; 5] = [
        &[Year, Month, Day, Time],
        &[Year, Month, Day],
        &[Year, Week],
        &[Year, Month],
        &[Year, Quarter],
    ];
    let parts: Vec<(PeriodPart, Cells<'_>)> = match (dates, find(&Time)) {
        (Some(dates), Some((_, times)))
            if times.column.ranked > 1
                && (times.index == dates.index + 1 || times.column.meaning().period.is_some()) =>
        {
            vec![(PeriodPart::None, dates), (Time, times)]
        }
        (Some(_), _)
            if period_columns.iter().all(|(_, cells)| cells.column.meaning().period.is_none()) =>
        {
            return None;
        }
        _ => ways.iter().find_map(|way| way.iter().map(find).collect())?,
    };

    let pieces = parts.iter().map(|(part, cells)| {
        let column = copy(*cells, count, 1);
        let texts: Vec<_> = column.different().map(|text| piece(*part, text, &column)).collect();
        (column, texts)
    });
    let pieces: Vec<_> = pieces.collect();
    let text = |row| -> Option<String> {
        pieces
            .iter()
            .map(|(column, texts)| texts.get(column.code(row) as usize)?.as_deref())
            .collect()
    };

    if has_broken_year((0..count).filter_map(text)) {
        return None;
    }
    // A year's total keeps its label, and so is not taken for a lost row.
    let label = |row| {
        let mut texts = pieces.iter().map(|(column, _)| column.value(row));
        texts.find(|text| likeness(text).is_some()).unwrap_or_default().to_owned()
    };

    let mut time = time_column((0..count).map(|row| text(row).unwrap_or_else(|| label(row))));
    if time.kind != Kind::Date {
        time.set_type(Typing { kind: Kind::Date, notation: Notation::default() });
    }

    let mut columns = vec![time];
    let others =
        scan.columns().filter(|cells| parts.iter().all(|(_, part)| part.index != cells.index));
    columns.extend(others.map(|cells| copy(cells, count, 1)));
    Some(assemble(scan, columns, count))
}

/// Returns a cell as its piece of a date in ISO 8601.
fn piece(part: PeriodPart, text: &str, column: &Column) -> Option<String> {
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
