//! Recognises dated amounts, such as the lines of a ledger, in a specification or a table.

use super::conform::blank;
use super::{Definition, Term, coordinates};
use crate::schema::{ColumnRole, ColumnSchema, Summing, TableSchema};
use crate::text::kind::Kind;

/// Words for dates that describe a record or a term of validity, not an event.
const OTHER_DATES: [&str; 14] = [
    "update", "uppdat", "modif", "ändrad", "creat", "skapad", "added", "start", "slut", "end",
    "giltig", "valid", "due", "förfall",
];

fn names_event(name: &str) -> bool {
    !coordinates::words(name).iter().any(|word| OTHER_DATES.iter().any(|it| word.starts_with(it)))
}

impl Definition {
    /// Returns the columns with the date and the main amount, if the rows are dated amounts.
    #[doc(hidden)]
    pub fn event_columns(&self) -> Option<(&str, &str)> {
        let is_amount = |term: &&Term| {
            term.meaning.summing != Summing::Never
                || term.kind == Kind::Number
                    && self.position.is_none()
                    && blank(term).is_named_amount()
        };
        let dates = self.columns.iter().filter(|it| it.kind == Kind::Date && names_event(&it.name));
        let date = dates.min_by_key(|term| (term.meaning.role.is_none(), !term.is_required))?;
        Some((&date.name, &self.columns.iter().find(is_amount)?.name))
    }

    /// Returns whether a table has dated amounts like the specification's, but too few of its columns.
    #[doc(hidden)]
    pub fn loses_events_of(&self, table: &TableSchema) -> bool {
        let mapping = self.mapping(table);
        let columns = || table.columns.iter().filter(|it| it.maps_to.as_deref() != Some(""));
        let is_amount = |it: &ColumnSchema| {
            it.kind == Some(Kind::Number)
                && it.meaning.role.is_none_or(|role| role == ColumnRole::Measure)
        };
        // Two columns are a summary by month.
        !mapping.is_usable(self)
            && !mapping.is_example
            && columns().count() > 2
            && columns().any(|it| it.kind == Some(Kind::Date) && names_event(&it.name))
            && columns().any(is_amount)
            && self.event_columns().is_some()
    }
}
