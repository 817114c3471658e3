//! The parts of SQL that need no engine: typed reads of stored columns, the table of a result, and the
//! text of a [`Request`] as SQL. The engine is in `dela-sql`.

mod result;
mod text;

use core::ops::Range;

use chrono::{DateTime, Offset as _};
use chrono_tz::Europe::Stockholm;
use serde::{Deserialize, Serialize};

use crate::model::table::Table;
use crate::model::value::Value;
use crate::query::batch::renumber;
use crate::query::tally::Tally;
use crate::query::{Request, RowSet, coverage, group};
use crate::store::bits::Bits;
use crate::store::scan::Cells;
use crate::store::{QueryError, TableFile};
use crate::text::date::{self, DAY};
use crate::text::days::{DayRange, DaySet};
pub use crate::text::order::collation_key;
use crate::text::sentence::{Refusal, say, trim};
use crate::text::warning::{Warning, WarningCode};
use crate::write::typed::{LOCAL, ZONED};
pub use crate::write::typed::{TypedColumn, typed_columns};
pub use result::ResultBuilder;
pub use text::{identifier, statement};

/// Runs a query on named tables.
pub type Engine = fn(&str, &[(String, TableFile)]) -> Result<(Table, Report), SqlError>;

/// Like [`Engine`], but the checks of joins are left to the caller, which can send the result first.
#[doc(hidden)]
pub type StagedEngine =
    fn(&str, &[(String, TableFile)]) -> Result<(Table, Report, JoinChecks), SqlError>;

/// Checks the joins of a query, and returns their warnings. This may cost more than the query.
#[doc(hidden)]
pub type JoinChecks = Box<dyn FnOnce() -> Vec<Warning>>;

/// Returns the warning for a result whose [`JoinChecks`] did not finish.
#[doc(hidden)]
pub fn joins_not_checked() -> Warning {
    let message = say(
        "Det gick inte att kontrollera om en JOIN upprepar eller tappar rader. Jämför count(*) med och utan den.",
        "A join could not be checked for repeated or lost rows. Compare count(*) with and without it.",
    );
    Warning::from_code(WarningCode::JoinNotChecked, message)
}

/// The warnings about a result, and the facts from which the node derives more.
#[derive(Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Report {
    /// Each warning, with the index of its table if it is about one.
    pub warnings: Vec<(Option<usize>, Warning)>,
    /// The key of each column that the query reads, with the index of its table.
    #[serde(default)]
    pub columns: Vec<(usize, String)>,
    /// Always empty. [`Self::tallies`] replaces it.
    pub requests: Vec<(usize, Vec<(String, String)>)>,
    /// Each use of a table, after its index.
    pub tallies: Vec<(usize, Tally)>,
}

/// Why a query has no result.
#[derive(Debug, Clone, Serialize, Deserialize, thiserror::Error)]
#[error("{refusal}")]
#[non_exhaustive]
pub struct SqlError {
    /// The reason and the remedy.
    pub refusal: Refusal,
    /// The line and the column of the fault, counted from 1.
    pub place: Option<(u32, u32)>,
}

impl SqlError {
    /// Returns the error for a query that would overflow the stack.
    pub fn too_deep() -> Self {
        Self::new(
            ["Frågan har för många nivåer.", "the query is nested too deeply"],
            [
                "Använd färre parenteser och kortare uttryck.",
                "use fewer parentheses and shorter expressions",
            ],
        )
    }

    /// Makes an error of a message and a hint, each in Swedish and English.
    pub fn new([swedish, english]: [&str; 2], hint: [&str; 2]) -> Self {
        Refusal::with_hint(say(swedish, english), say(hint[0], hint[1])).into()
    }
}

impl From<Refusal> for SqlError {
    fn from(refusal: Refusal) -> Self {
        Self { refusal, place: None }
    }
}

/// Returns a query in the normalisation form of cells.
pub fn normalised(sql: &str) -> String {
    crate::model::grid::normalise(sql).into_owned()
}

/// Returns the period of a cell, and the seconds of its time of day as it is written.
pub fn period_of(text: &str, month_first: bool) -> Option<(DayRange, i64)> {
    let seconds = date::span(text, month_first).map_or(0, |span| span.start.rem_euclid(DAY));
    Some((DayRange::parse(text, month_first)?, seconds))
}

/// Returns up to `count` rows of a set, from `first` on.
pub fn rows_from(rows: &RowSet, first: u32, count: usize) -> Vec<u32> {
    rows.0.list_from(first, count)
}

/// Returns the warnings about the aggregates of a request, for these rows instead of its filters.
pub fn cautions(
    table: &TableFile,
    request: &Request,
    rows: &RowSet,
) -> Result<Vec<Warning>, QueryError> {
    let scan = table.scan();
    let warnings = group::cautions(&scan, request, &rows.0);
    scan.finish(warnings)
}

/// Parses evenly spaced timestamps of a column.
fn sample_timestamps(cells: Cells<'_>) -> Vec<date::Span> {
    const SAMPLE: usize = 512;
    let column = cells.column;
    let codes: Vec<u32> = (0..column.ranked).step_by(column.ranked as usize / SAMPLE + 1).collect();
    let spans = cells.map(&codes, |_, text| date::span(text, column.writing.month_first));
    spans.into_iter().flatten().collect()
}

/// Returns whether a timestamp has the offset that Sweden had at that instant.
fn is_in_swedish_time(span: &date::Span) -> bool {
    let Some(instant) = DateTime::from_timestamp(span.start - span.offset, 0) else { return false };
    let swedish_offset = instant.with_timezone(&Stockholm).offset().fix().local_minus_utc();
    i64::from(swedish_offset) == span.offset
}

/// Writes an offset from UTC as `+01:00`.
fn format_offset(seconds: i64) -> String {
    let sign = if seconds < 0 { '-' } else { '+' };
    let minutes = seconds.abs() / 60;
    format!("{sign}{:02}:{:02}", minutes / 60, minutes % 60)
}

/// Typed reads of one column. Texts lack surrounding spaces, as in filters and groups.
#[derive(Debug, Clone)]
pub struct ColumnReader {
    table: TableFile,
    /// Its name and type.
    pub column: TypedColumn,
}

impl ColumnReader {
    /// Returns a reader for each typed column of a table.
    pub fn all(table: &TableFile) -> Vec<Self> {
        typed_columns(table.fields())
            .into_iter()
            .map(|column| Self { table: table.clone(), column })
            .collect()
    }

    fn with_cells<T: Default>(&self, read: impl FnOnce(Cells<'_>) -> T) -> Result<T, QueryError> {
        let scan = self.table.scan();
        let result = scan.column(self.column.index).map_or_default(read);
        scan.finish(Ok(result))
    }

    fn value<'c>(&self, cell: &'c str) -> Value<'c> {
        match self.table.fields().get(self.column.index).map(|field| self.column.value(field, cell))
        {
            Some(Value::Text(text)) => Value::Text(trim(text)),
            other => other.unwrap_or(Value::Missing),
        }
    }

    /// Returns the number and the bytes of its distinct values, and whether its rows are quick to read
    /// without them.
    pub fn dictionary_size(&self) -> (u32, usize, bool) {
        let size = self.with_cells(|cells| {
            let is_stored_by_row = self.has_amounts(cells) || cells.by_row(&[0]).is_some();
            (cells.len(), cells.text_bytes(), is_stored_by_row)
        });
        size.unwrap_or_default()
    }

    /// Returns the time zone that a column's timestamps are written in, judged by a sample. If they have
    /// no common zone, it reads them as local times from now on. Either way, each keeps its day.
    pub fn settle_time_zone(&mut self) -> Result<Option<String>, QueryError> {
        if self.column.value_type != ZONED {
            return Ok(None);
        }

        let sample = self.with_cells(sample_timestamps)?;
        let first_offset = sample.first().map_or(0, |span| span.offset);
        if sample.iter().all(is_in_swedish_time) {
            Ok(Some(Stockholm.name().to_owned()))
        } else if sample.iter().all(|span| span.offset == first_offset) {
            Ok(Some(format_offset(first_offset)))
        } else {
            // Without a common zone, only local times keep each timestamp on its own day.
            self.column.value_type = LOCAL;
            Ok(None)
        }
    }

    /// Returns the whole months of the periods with these codes.
    pub fn months(&self, codes: &[u32]) -> Result<DaySet, QueryError> {
        self.with_cells(|cells| coverage::months_of(cells, &Bits::of(cells.len() as usize, codes)))
    }

    /// Returns whether a sum of its integers could come near the limit of 64 bits.
    pub fn has_huge_integers(&self) -> bool {
        const SUM_MAX: u64 = 1 << 56;
        let rows = self.table.rows() as u64;
        let is_huge = |cells: Cells<'_>, code| match self.value(&cells.text(code)) {
            Value::Integer(number) => number.unsigned_abs().saturating_mul(rows) > SUM_MAX,
            _ => false,
        };

        // The values are sorted, so the first and the last are the extremes.
        let has_huge_extreme = self.with_cells(|cells| {
            is_huge(cells, 0) || is_huge(cells, cells.column.ranked.saturating_sub(1))
        });
        has_huge_extreme.unwrap_or(true)
    }

    fn has_amounts(&self, cells: Cells<'_>) -> bool {
        cells.has_amounts()
            && self.column.value_type.scale().is_some()
            && cells.field().is_some_and(|field| field.value_type() == self.column.value_type)
    }

    /// Visits the values with these codes.
    pub fn dictionary(
        &self,
        codes: Range<u32>,
        visit: &mut dyn FnMut(Value<'_>),
    ) -> Result<(), QueryError> {
        self.with_cells(|cells| cells.each(codes, |_, text| visit(self.value(text))))
    }

    /// Returns the codes of these sorted rows.
    pub fn codes(&self, rows: &[u32]) -> Result<Vec<u32>, QueryError> {
        self.with_cells(|cells| cells.codes_at(rows))
    }

    /// Returns the unscaled numbers of these sorted rows, if they are exact and stored by row. A row
    /// without one has the least `i128`.
    pub fn amounts(&self, rows: &[u32]) -> Result<Option<Vec<i128>>, QueryError> {
        self.with_cells(|cells| self.has_amounts(cells).then(|| cells.amounts_at(rows)))
    }

    /// Visits the values of these sorted rows.
    pub fn values(&self, rows: &[u32], visit: &mut dyn FnMut(Value<'_>)) -> Result<(), QueryError> {
        self.with_cells(|cells| {
            let (texts, text_of_row) = if let Some(in_row_order) = cells.by_row(rows) {
                let texts = in_row_order.values(&in_row_order.spans(rows));
                (texts, (0..).take(rows.len()).collect())
            } else {
                let mut codes = cells.codes_at(rows);
                let distinct_codes = renumber(&mut codes, cells.len());
                (cells.values(&cells.spans(&distinct_codes)), codes)
            };
            for index in text_of_row {
                visit(self.value(texts.text(index)));
            }
        })
    }

    /// Keeps the rows that have one of these codes.
    pub fn keep(&self, rows: &mut RowSet, codes: &[u32]) -> Result<(), QueryError> {
        self.with_cells(|cells| {
            if codes.len() < cells.len() as usize {
                cells.keep_rows(&mut rows.0, &Bits::of(cells.len() as usize, codes));
            }
        })
    }
}
