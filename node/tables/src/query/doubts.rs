//! Warns about filters that probably do not mean what their author intended.
//!
//! Invariant: a value that a cell has never gets a warning.

use super::{Comparison, Filter, Query, compare};
use crate::store::Unanswerable;
use crate::store::scan::{Cells, Scan};
use crate::text::sentence::{excerpt, sentence};
use crate::text::warning::{Warning, WarningCode};

/// The most doubtful values of a filter that are looked up. Each may take a pass over a column.
const LOOKUPS_MAX: usize = 4;

impl Scan<'_> {
    /// Returns the warnings about the filters of a query that matches this many rows.
    pub(super) fn filter_warnings(
        &self,
        query: &Query,
        matching: usize,
    ) -> Result<Vec<Warning>, Unanswerable> {
        let mut warnings = Vec::new();
        for filter in &query.filters {
            warnings.extend(unmatched(filter, self.named(&filter.column)?)?);
        }
        warnings.extend(conflict(&query.filters).filter(|_| matching == 0));
        Ok(warnings)
    }
}

/// Warns about a value that no cell has, if it is of another type or looks like query syntax.
fn unmatched(filter: &Filter, cells: Cells<'_>) -> Result<Option<Warning>, Unanswerable> {
    use Comparison::{Contains, Differs, EndsWith, Exact, In, NotContains, NotIn, StartsWith};
    let comparison = match filter.comparison {
        Exact | Differs | In | NotIn => Exact,
        Contains | NotContains | StartsWith | EndsWith => Contains,
        order if order.is_order() => Exact,
        _ => return Ok(None),
    };

    let is_doubtful = |value: &&str| {
        let is_of_another_type = comparison == Exact && !compare::has_type_of(cells.column, value);
        !value.is_empty() && (is_of_another_type || looks_like_syntax(value))
    };
    for value in filter.operands().filter(is_doubtful).take(LOOKUPS_MAX) {
        let lookup = Filter { column: filter.column.clone(), comparison, value: value.to_owned() };
        if lookup.wanted(cells, 0)?.is_empty() {
            let column = excerpt(cells.column.key());
            let value = excerpt(value);
            let message = sentence!(
                "Ingen cell i kolumnen ”{column}” har texten ”{value}”. Ett villkor tar ett enda \
                 värde, skrivet som i tabellen och utan citattecken.",
                "No cell in the column “{column}” has the text “{value}”. A filter takes one \
                 value, written as in the table, without quotes, wildcards or further conditions."
            );
            let warning = Warning::from_code(WarningCode::FilterUnmatched, message);
            return Ok(Some(warning.about(cells.column.key())));
        }
    }
    Ok(None)
}

fn looks_like_syntax(value: &str) -> bool {
    let lowercase = value.to_lowercase();
    value.starts_with(['\'', '"', '“', '”', '(', '[', '%'])
        || value.contains(['=', '<', '>', '~', '*', '|'])
        || value.strip_suffix('%').is_some_and(|rest| rest.ends_with(char::is_alphabetic))
        || [" and ", " or "].iter().any(|word| lowercase.contains(word))
        || lowercase == "null"
        // A list has no space after its commas, unlike a name.
        || value.split(',').skip(1).any(|rest| rest.starts_with(char::is_alphabetic))
}

/// Warns if a column must equal two values, which in a search for datasets means either of them.
fn conflict(filters: &[Filter]) -> Option<Warning> {
    let exact = || filters.iter().filter(|filter| filter.comparison == Comparison::Exact);
    let repeated = exact().find(|first| {
        exact().any(|second| second.column == first.column && second.value != first.value)
    })?;
    let column = excerpt(&repeated.column);
    let message = sentence!(
        "Alla villkor måste gälla, och kolumnen ”{column}” kan inte ha två värden på samma rad.",
        "All filters must hold, and the column “{column}” cannot have two values in one row. For \
         either value, use {column}__in=a,b (--where '{column} in a,b')."
    );
    Some(Warning::from_code(WarningCode::FiltersConflict, message).about(&repeated.column))
}
