//! The errors of queries.

use std::io;

use crate::limits::CELL_BYTES_MAX;
use crate::model::column::Column;
use crate::model::table::Table;
use crate::text::sentence::{Refusal, excerpt, say, sentence};

/// Why a query is refused, with a hint about valid ones.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Unanswerable(pub Refusal);

/// Why a query of a stored table has no result.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum QueryError {
    /// The query is invalid, or exceeds a limit.
    #[error("{0}")]
    Refused(Refusal),
    /// The stored table cannot be read, or is damaged.
    #[error("cannot read the stored table: {0}")]
    Storage(#[source] io::Error),
}

impl From<Unanswerable> for QueryError {
    fn from(error: Unanswerable) -> Self {
        Self::Refused(error.0)
    }
}

impl From<io::Error> for QueryError {
    fn from(error: io::Error) -> Self {
        if error.kind() != io::ErrorKind::FileTooLarge {
            return Self::Storage(error);
        }
        let size = CELL_BYTES_MAX >> 20;
        Self::Refused(Refusal::with_hint(
            sentence!(
                "En cell eller rad i tabellen är större än {size} MiB.",
                "a cell or row of the table is larger than {size} MiB"
            ),
            say(
                "Välj färre kolumner, eller hämta filen.",
                "select fewer columns with _columns, or download the file",
            ),
        ))
    }
}

impl Table {
    pub(crate) fn demand_column(&self, name: &str) -> Result<usize, Unanswerable> {
        self.column_index(name).ok_or_else(|| self.no_column(name))
    }

    pub(crate) fn no_column(&self, name: &str) -> Unanswerable {
        let names: Vec<&str> = self.columns.iter().map(Column::key).collect();
        let name = excerpt(name);
        let names = excerpt(&names.join(", "));
        Unanswerable(Refusal::with_hint(
            sentence!("Det finns ingen kolumn ”{name}”.", "there is no column “{name}”"),
            sentence!("Kolumnerna är: {names}", "the columns are: {names}"),
        ))
    }
}
