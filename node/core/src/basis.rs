//! The basis of a result: the rows and the days that it rests on, for each publisher.
//!
//! The table engine counts the rows in a [`Tally`]. The warnings about a result follow from those
//! counts, so they concern only the rows that its query met.

pub(crate) mod messages;
mod periods;

use std::collections::BTreeMap;

use dela_protocol::api::PublisherBasis;
use dela_tables::basis::{DayRange, DaySet, FileTally, Portion, Repeat, Tally};
use dela_tables::{Field, Kind, Period, QueryError, TableFile, Warning, WarningCode};

use self::messages::{Doubted, warning_naming, with_row_count};
pub(crate) use self::periods::{Coverage, Dating, StatedGaps, other_periods};
pub use self::periods::{Periods, period_names};

/// Rows that equal another row of their file are common in a ledger. They are a warning only if
/// they are at least one in this many of the rows that a result has from the file.
const ROWS_PER_REPEAT: u64 = 5;

/// A date that a query does not use shows the table's periods only if at most one in this many rows
/// lacks it.
const ROWS_PER_UNDATED: usize = 20;

/// What a result rests on.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Basis {
    /// The publishers whose rows the query met. It is empty for a plain list of one file's rows.
    pub publishers: Vec<PublisherBasis>,
    /// The days that they cover.
    pub periods: Periods,
    /// The doubts about those rows and days.
    pub warnings: Vec<Warning>,
    /// The doubts that seldom make a figure wrong. Only a strict request is refused for them.
    pub notes: Vec<Warning>,
    /// The warning about publishers that have only other days. It concerns sums of all publishers.
    pub(crate) absent: Option<Warning>,
    /// Whether a warning counts the rows that could not be judged because they are masked.
    pub(crate) counts_masked_rows: bool,
    /// Whether its days are those of one table's calendar.
    pub(crate) is_stated: bool,
    /// Whether its groups are by a date that follows that calendar.
    pub(crate) is_by_stated_date: bool,
}

impl Basis {
    /// Returns the days that it covers, if they are of one table whose periods are stated.
    pub fn stated_days(&self) -> Option<&DaySet> {
        if self.is_stated { self.periods.shared() } else { None }
    }

    /// Moves the warnings that are only notes to [`Self::notes`].
    pub(crate) fn set_notes_apart(mut self) -> Self {
        self.notes.extend(self.warnings.extract_if(.., |warning| warning.is_note()));
        self
    }

    /// Makes the warning about repeated rows a note, if those are a few within their own files.
    pub(crate) fn note_few_repeats(&mut self, tally: &Tally) {
        let has_many = |file: &FileTally| {
            let repeated = file.repeats.get(&Repeat::InFile).map_or(0, |portion| portion.rows);
            repeated > 0 && repeated.saturating_mul(ROWS_PER_REPEAT) >= file.selected
        };
        if !tally.files.iter().any(has_many) {
            let is_about_repeats = |warning: &mut Warning| warning.is(WarningCode::RepeatedRows);
            self.notes.extend(self.warnings.extract_if(.., is_about_repeats));
        }
    }

    /// Describes a query of one file's table, or of a multi-file table whose periods are not stated. It
    /// reads the disk.
    pub(crate) fn of_file(table: &TableFile, tally: &Tally) -> Result<Self, QueryError> {
        let publishers = vec![""; tally.files.len()];
        let Some(time) = time_column(table, tally)? else {
            return Ok(Self::new(table, tally, &publishers, None));
        };
        let time_extent = table.covered_days(time.key())?;
        let (dates, extent) = match dates_beside_years(table, time, time_extent)? {
            Some((finer, days)) => (finer.key(), Some(days)),
            None => (time.key(), time_extent),
        };

        let days = DaySet::from_iter(extent).without(&table.missing_months(dates)?);
        let file_coverage = Coverage { with_rows: days.clone(), days, stated: None };
        let coverage = BTreeMap::from([(String::new(), file_coverage)]);
        let mut dating = Dating::new(&[time.key()], tally, &coverage);
        let time_has_years = dates != time.key();
        if time_has_years && let Some(group) = dating.by_time.as_mut() {
            group.period = Some(Period::Year);
        }
        Ok(Self::new(table, tally, &publishers, Some(&dating)))
    }

    /// Describes a query of a multi-file table whose periods are stated.
    pub(crate) fn of_calendar(table: &TableFile, tally: &Tally, dating: &Dating<'_>) -> Self {
        let mut basis = Self::new(table, tally, &vec![""; tally.files.len()], Some(dating));
        basis.is_stated = true;
        basis.is_by_stated_date = dating.by_time.is_some();
        // A query for a missing month has no rows, and must still be warned.
        if basis.periods.0.is_empty() {
            basis.warnings.extend(dating.warnings(tally, &dating.periods([""].into_iter())));
        }
        basis
    }

    /// Adds up a tally by publisher. `publishers` has the name for each file, which is empty unless
    /// the table is combined.
    pub(crate) fn new(
        table: &TableFile,
        tally: &Tally,
        publishers: &[&str],
        dating: Option<&Dating<'_>>,
    ) -> Self {
        let mut files_by_publisher: BTreeMap<&str, Vec<&FileTally>> = BTreeMap::new();
        for (publisher, file) in publishers.iter().zip(&tally.files) {
            if file.selected > 0 || file.unjudged.rows > 0 {
                files_by_publisher.entry(publisher).or_default().push(file);
            }
        }

        let counts_masked_rows = !tally.masked_columns.is_empty();
        let mut basis = Self { counts_masked_rows, ..Self::default() };
        basis.warnings.extend(unjudged_rows_warning(table, tally, publishers));
        // Only a table that is not combined has no publishers' names.
        if publishers.iter().all(|name| name.is_empty()) {
            basis.warnings.extend(repeated_rows_warning(table, tally));
            basis.note_few_repeats(tally);
        }

        if let Some(dating) = dating {
            let with_selected_rows = files_by_publisher
                .iter()
                .filter(|(_, files)| files.iter().any(|file| file.selected > 0));
            basis.periods = dating.periods(with_selected_rows.map(|(publisher, _)| *publisher));
            basis.warnings.extend(dating.warnings(tally, &basis.periods));
            basis.absent = dating.absence(tally, publishers);
            if tally.has_totals && !dating.is_by_publisher {
                basis.warnings.extend(basis.absent.clone());
            }
        }

        for (publisher, files) in files_by_publisher {
            let mut totals = publisher_basis(publisher, &files, basis.periods.of(publisher));
            if !table.knows_copies() {
                totals.repeated = None;
            }
            basis.publishers.push(totals);
        }
        basis
    }
}

/// Returns the column that dates the rows of a query: one that it uses, or else one that nearly every
/// row has. It reads the disk.
fn time_column<'t>(table: &'t TableFile, tally: &Tally) -> Result<Option<&'t Field>, QueryError> {
    let time_fields = || table.fields().iter().filter(|field| field.is_time());
    let grouped = tally.groups.iter().filter_map(|group| table.field(&group.column));
    let selected_days = |field: &Field| tally.scope.days(field.key());
    let bounded = time_fields().filter(|field| selected_days(field).is_bounded());
    let filtered = time_fields().filter(|field| !selected_days(field).complement().is_empty());
    if let Some(used) = grouped.chain(bounded).chain(filtered).find(|field| field.is_time()) {
        return Ok(Some(used));
    }

    for field in time_fields() {
        if dates_most_rows(table, field)? {
            return Ok(Some(field));
        }
    }
    Ok(None)
}

/// Returns a column of dates and its days, if `time` has only their years. Such dates show how much of
/// each year there is.
fn dates_beside_years<'t>(
    table: &'t TableFile,
    time: &Field,
    time_extent: Option<DayRange>,
) -> Result<Option<(&'t Field, DayRange)>, QueryError> {
    let is_date = |field: &Field| field.column().kind() == Kind::Date;
    if is_date(time) {
        return Ok(None);
    }
    let Some(dates) = table.fields().iter().find(|field| is_date(field)) else { return Ok(None) };
    let Some(days) = table.covered_days(dates.key())? else { return Ok(None) };

    let has_same_years = Some(days.widened(12)) == time_extent;
    Ok((has_same_years && dates_most_rows(table, dates)?).then_some((dates, days)))
}

fn dates_most_rows(table: &TableFile, field: &Field) -> Result<bool, QueryError> {
    let undated = table.rows() - table.rows_with_value(field.key())?;
    Ok(undated * ROWS_PER_UNDATED <= table.rows())
}

/// Adds up the tallies of one publisher's files.
fn publisher_basis(publisher: &str, files: &[&FileTally], days: Option<&DaySet>) -> PublisherBasis {
    let unjudged: Portion = files.iter().map(|file| file.unjudged).sum();
    let repeated: Portion = files.iter().flat_map(|file| file.repeats.values().copied()).sum();
    let mut basis = PublisherBasis::default();
    basis.publisher = (!publisher.is_empty()).then(|| publisher.to_owned());
    basis.used = files.iter().map(|file| file.selected.saturating_sub(file.unread)).sum();
    basis.unread = files.iter().map(|file| file.unread).sum();
    basis.unjudged = unjudged.rows;
    basis.unjudged_sum = messages::known_sum(unjudged);
    basis.repeated = Some(repeated.rows);
    basis.repeated_sum = messages::known_sum(repeated);
    basis.days = days.map_or_default(intervals);
    basis
}

/// Writes days as the API does.
pub fn intervals(days: &DaySet) -> Vec<String> {
    days.ranges().map(|range| range.iso_days().join("/")).collect()
}

/// Returns a warning if a figure counts equal rows of one file.
fn repeated_rows_warning(table: &TableFile, tally: &Tally) -> Option<Warning> {
    let repeats = tally.files.iter().filter_map(|file| file.repeats.get(&Repeat::InFile));
    let repeated: Portion = repeats.copied().sum();
    let affects_figure = repeated.rows > 0 && (tally.has_totals || tally.has_averages);
    if !affects_figure {
        return None;
    }

    let message = messages::sentence(
        "Vissa rader är exakt lika en tidigare rad, och alla är med.",
        "Some rows are exactly the same as an earlier row, and all are included.",
    );
    let warning = Warning::from_code(WarningCode::RepeatedRows, message);
    Some(with_row_count(warning, &[("", repeated)], table, tally))
}

/// Returns a warning about rows that cannot be placed because a value is masked or unreadable.
fn unjudged_rows_warning(table: &TableFile, tally: &Tally, publishers: &[&str]) -> Option<Warning> {
    let portions = publishers.iter().copied().zip(tally.files.iter().map(|file| file.unjudged));
    let doubted: Vec<Doubted<'_>> = portions.filter(|(_, portion)| portion.rows > 0).collect();
    let texts = if tally.masked_columns == tally.unjudged_columns {
        (
            "På vissa rader är {} maskerat (***), så det går inte att avgöra vart de hör.",
            "In some rows, {} is masked (***), so it is not known where they belong.",
        )
    } else {
        (
            "Vissa rader saknar ett läsbart värde för {}, så det går inte att avgöra vart de hör.",
            "Some rows have no readable value for {}, so it is not known where they belong.",
        )
    };

    let mut warning = warning_naming(WarningCode::RowsUnjudged, &tally.unjudged_columns, texts)?;
    let publisher_names =
        doubted.iter().map(|(publisher, _)| publisher).filter(|name| !name.is_empty());
    if let Some(origin) = warning_naming(
        WarningCode::RowsUnjudged,
        publisher_names,
        ("De kommer från {}.", "They are from {}."),
    ) {
        messages::append(&mut warning.message, &origin.message);
    }
    Some(with_row_count(warning, &doubted, table, tally).about(tally.unjudged_columns.first()?))
}
