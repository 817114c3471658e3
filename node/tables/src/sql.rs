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

    fn with<T: Default>(&self, read: impl FnOnce(Cells<'_>) -> T) -> Result<T, QueryError> {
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
        self.with(|cells| {
            (
                cells.len(),
                cells.text_bytes(),
                self.has_amounts(cells) || cells.by_row(&[0]).is_some(),
            )
        })
        .unwrap_or_default()
    }

    /// Returns the time zone that a column's timestamps are written in, judged by a sample. If they have
    /// no common zone, it reads them as local times from now on. Either way, each keeps its day.
    pub fn settle_time_zone(&mut self) -> Result<Option<String>, QueryError> {
        const SAMPLE: usize = 512;
        if self.column.value_type != ZONED {
            return Ok(None);
        }

        let spans = self.with(|cells| {
            let codes: Vec<u32> = (0..cells.column.ranked)
                .step_by(cells.column.ranked as usize / SAMPLE + 1)
                .collect();
            cells.map(&codes, |_, text| date::span(text, cells.column.writing.month_first))
        })?;
        let spans: Vec<_> = spans.into_iter().flatten().collect();

        let is_swedish = |span: &date::Span| {
            DateTime::from_timestamp(span.start - span.offset, 0).is_some_and(|instant| {
                i64::from(instant.with_timezone(&Stockholm).offset().fix().local_minus_utc())
                    == span.offset
            })
        };

        let offset = spans.first().map_or(0, |span| span.offset);
        Ok(if spans.iter().all(is_swedish) {
            Some(Stockholm.name().to_owned())
        } else if spans.iter().all(|span| span.offset == offset) {
            let minutes = offset.abs() / 60;
            Some(format!(
                "{}{:02}:{:02}",
                if offset < 0 { '-' } else { '+' },
                minutes / 60,
                minutes % 60
            ))
        } else {
            self.column.value_type = LOCAL;
            None
        })
    }

    /// Returns the whole months of the periods with these codes.
    pub fn months(&self, codes: &[u32]) -> Result<DaySet, QueryError> {
        self.with(|cells| coverage::months_of(cells, &Bits::of(cells.len() as usize, codes)))
    }

    /// Returns whether a sum of its integers could come near the limit of 64 bits.
    pub fn has_huge_integers(&self) -> bool {
        let is_huge = |cells: Cells<'_>, code| matches!(self.value(&cells.text(code)), Value::Integer(it) if it.unsigned_abs().saturating_mul(self.table.rows() as u64) > 1 << 56);
        self.with(|cells| {
            is_huge(cells, 0) || is_huge(cells, cells.column.ranked.saturating_sub(1))
        })
        .unwrap_or(true)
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
        self.with(|cells| cells.each(codes, |_, text| visit(self.value(text))))
    }

    /// Returns the codes of these sorted rows.
    pub fn codes(&self, rows: &[u32]) -> Result<Vec<u32>, QueryError> {
        self.with(|cells| cells.codes_at(rows))
    }

    /// Returns the unscaled numbers of these sorted rows, if they are exact and stored by row. A row
    /// without one has the least `i128`.
    pub fn amounts(&self, rows: &[u32]) -> Result<Option<Vec<i128>>, QueryError> {
        self.with(|cells| self.has_amounts(cells).then(|| cells.amounts_at(rows)))
    }

    /// Visits the values of these sorted rows.
    pub fn values(&self, rows: &[u32], visit: &mut dyn FnMut(Value<'_>)) -> Result<(), QueryError> {
        self.with(|cells| {
            let (texts, codes) = if let Some(in_order) = cells.by_row(rows) {
                (in_order.values(&in_order.spans(rows)), (0..).take(rows.len()).collect())
            } else {
                let mut codes = cells.codes_at(rows);
                (cells.values(&cells.spans(&renumber(&mut codes, cells.len()))), codes)
            };
            for code in codes {
                visit(self.value(texts.text(code)));
            }
        })
    }

    /// Keeps the rows that have one of these codes.
    pub fn keep(&self, rows: &mut RowSet, codes: &[u32]) -> Result<(), QueryError> {
        self.with(|cells| {
            if codes.len() < cells.len() as usize {
                cells.keep_rows(&mut rows.0, &Bits::of(cells.len() as usize, codes));
            }
        })
    }
}
