//! Collects the result of a query as a table, so that it is shown and downloaded like any other.
//!
//! Invariant: a result is whole or refused.

use std::collections::BTreeSet;

use super::SqlError;
use crate::model::column::{Column, Heading};
use crate::model::grid::Draft;
use crate::model::infer::{Notation, Typing};
use crate::model::table::{Table, unique_key};
use crate::text::date;
use crate::text::kind::Kind;

/// The limits of a result, which the node holds in memory.
const CELLS_MAX: usize = 1_000_000;
const TEXT_BYTES_MAX: usize = 16 * 1024 * 1024;

fn has_only_periods(column: &Column) -> bool {
    !column.is_empty() && column.different().all(|text| text.is_empty() || is_iso_period(text))
}

/// Returns whether a text is a period of several days, such as `2025-01` or `2025-Q1`.
fn is_iso_period(text: &str) -> bool {
    text.get(4..5) == Some("-")
        && date::span(text, false).is_some_and(|span| span.length > date::DAY)
}

/// A result that is being collected.
#[derive(Debug)]
pub struct ResultBuilder {
    columns: Vec<(String, Kind, Draft)>,
    cells: usize,
    bytes: usize,
}

impl ResultBuilder {
    /// Starts a result with columns of these names and kinds.
    pub fn new(columns: Vec<(String, Kind)>) -> Self {
        Self {
            columns: columns
                .into_iter()
                .map(|(name, kind)| (name, kind, Draft::default()))
                .collect(),
            cells: 0,
            bytes: 0,
        }
    }

    /// Adds the next cell of a column. Numbers have a decimal point, and `NULL` is empty.
    pub fn add(&mut self, column: usize, text: &str) -> Result<(), SqlError> {
        self.cells += 1;
        self.bytes += text.len();
        if self.cells > CELLS_MAX || self.bytes > TEXT_BYTES_MAX {
            let size = TEXT_BYTES_MAX >> 20;
            return Err(SqlError::new(
                [
                    &format!("Resultatet har mer än {CELLS_MAX} celler eller {size} MiB text."),
                    &format!("the result has more than {CELLS_MAX} cells or {size} MiB of text"),
                ],
                [
                    "Använd WHERE, GROUP BY eller LIMIT, eller hämta tabellerna som Parquet.",
                    "use WHERE, GROUP BY or LIMIT, or download the tables as Parquet",
                ],
            ));
        }

        if let Some((.., draft)) = self.columns.get_mut(column) {
            let code = draft.number(text);
            draft.codes.push(code);
        }
        Ok(())
    }

    /// Returns the table.
    pub fn finish(self) -> Table {
        let mut table = Table::empty();
        let mut taken = BTreeSet::new();
        for (index, (name, kind, draft)) in self.columns.into_iter().enumerate() {
            let key = unique_key(&name, index, &mut taken);
            table.rows = draft.codes.len();
            let heading = Heading { name, ..Heading::default() };
            let has_empty_tail = false;
            let mut column = Column::unsorted(heading, draft.values, draft.codes, has_empty_tail);

            // Months and quarters are text in SQL, but a chart needs them as periods.
            let kind =
                if kind == Kind::Text && has_only_periods(&column) { Kind::Date } else { kind };
            column.set_type(Typing {
                kind,
                notation: Notation { decimal_comma: Some(false), ..Notation::default() },
            });
            table.columns.push(Column { key, ..column });
        }
        table
    }
}
