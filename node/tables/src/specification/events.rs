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
    !coordinates::words(name)
        .iter()
        .any(|word| OTHER_DATES.iter().any(|prefix| word.starts_with(prefix)))
}

impl Definition {
    /// Returns the columns with the date and the main amount, if the rows are dated amounts.
    #[doc(hidden)]
    pub fn event_columns(&self) -> Option<(&str, &str)> {
        let dates =
            self.columns.iter().filter(|term| term.kind == Kind::Date && names_event(&term.name));
        let date = dates.min_by_key(|term| (term.meaning.role.is_none(), !term.is_required))?;
        Some((&date.name, self.amount_column()?))
    }

    /// Returns the column with the main amount.
    #[doc(hidden)]
    pub fn amount_column(&self) -> Option<&str> {
        let is_amount = |term: &&Term| {
            term.meaning.summing != Summing::Never
                || term.kind == Kind::Number
                    && self.position.is_none()
                    && blank(term).is_named_amount()
        };
        Some(&self.columns.iter().find(is_amount)?.name)
    }

    /// Returns the column with the period of each row: its date, its month or its year.
    #[doc(hidden)]
    pub fn time_column(&self) -> Option<&str> {
        let is_period = |term: &&Term| {
            let column = blank(term);
            let is_time =
                term.meaning.role == Some(ColumnRole::Time) || column.is_called("år ar year");
            // The number of a month is no period without its year.
            let is_ordinal = term.kind == Kind::Number
                && column.mentions("månad manad month kvartal quarter vecka week");
            is_time && !is_ordinal && names_event(&term.name)
        };

        if let Some((date, _)) = self.event_columns() {
            return Some(date);
        }
        // In a list of places, a date describes the place and not the coverage of the list.
        if self.position.is_some() {
            return None;
        }
        Some(&self.columns.iter().find(is_period)?.name)
    }

    /// Returns the column with the code of each row's own municipality.
    #[doc(hidden)]
    pub fn municipality_column(&self) -> Option<&str> {
        const NAMES: [&str; 6] = [
            "kommunid",
            "kommunkod",
            "kommunnummer",
            "municipalityid",
            "municipalitycode",
            "municipalcode",
        ];
        let mut names = self.columns.iter().map(|term| &*term.name);
        names.find(|name| NAMES.contains(&&*coordinates::words(name).concat()))
    }

    /// Returns whether a table has dated amounts like the specification's, but too few of its columns.
    #[doc(hidden)]
    pub fn loses_events_of(&self, table: &TableSchema) -> bool {
        let mapping = self.mapping(table);
        let columns =
            || table.columns.iter().filter(|column| column.maps_to.as_deref() != Some(""));
        let is_amount = |column: &ColumnSchema| {
            column.kind == Some(Kind::Number)
                && column.meaning.role.is_none_or(|role| role == ColumnRole::Measure)
        };
        let is_event_date =
            |column: &ColumnSchema| column.kind == Some(Kind::Date) && names_event(&column.name);

        let has_too_few_terms = !mapping.is_usable(self) && !mapping.is_example;
        // Two columns are a summary by month.
        let has_events =
            columns().count() > 2 && columns().any(is_event_date) && columns().any(is_amount);
        has_too_few_terms && has_events && self.event_columns().is_some()
    }
}
