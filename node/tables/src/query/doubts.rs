//! Warns about filters that probably do not mean what their author intended.
//!
//! Invariant: a value that a cell has never gets a warning.

use std::collections::BTreeMap;

use super::{Comparison, Filter, Query, compare};
use crate::store::Unanswerable;
use crate::store::bits::Bits;
use crate::store::scan::{Cells, Scan};
use crate::text::sentence::{Sentence, excerpt, sentence};
use crate::text::warning::{Warning, WarningCode};

/// How many values of a list a warning names.
const NAMED_MAX: usize = 3;

impl Scan<'_> {
    /// Returns the warnings about the filters of a query that matches this many rows.
    pub(super) fn filter_warnings(
        &self,
        query: &Query,
        matching_rows: usize,
    ) -> Result<Vec<Warning>, Unanswerable> {
        let mut warnings = Vec::new();
        for filter in &query.filters {
            let cells = self.named(&filter.column)?;
            if filter.is_list() {
                warnings.extend(unmatched_in_list(filter, cells));
            } else {
                warnings.extend(unmatched_value(filter, cells)?);
            }
        }
        if matching_rows == 0 {
            warnings.extend(self.conflict_warning(&query.filters)?);
        }
        Ok(warnings)
    }

    /// Warns if a column must equal two values, or be in two lists that share no cell. In a search for
    /// datasets, a repeated parameter means either value.
    fn conflict_warning(&self, filters: &[Filter]) -> Result<Option<Warning>, Unanswerable> {
        // For each column, this has the value of its first filter and the codes that pass all so
        // far.
        let mut by_column = BTreeMap::<usize, (&str, Bits)>::new();
        for filter in filters {
            if !matches!(filter.comparison, Comparison::Exact | Comparison::In) {
                continue;
            }
            let cells = self.named(&filter.column)?;
            let codes = filter.matching_codes(cells)?;
            let (first_value, common_codes) =
                by_column.entry(cells.index).or_insert_with(|| (&filter.value, codes.clone()));
            common_codes.intersect(&codes);
            if common_codes.is_empty() && *first_value != filter.value {
                return Ok(Some(contradictory_filters(&filter.column)));
            }
        }
        Ok(None)
    }
}

/// Warns about the values of a list that no cell has.
fn unmatched_in_list(filter: &Filter, cells: Cells<'_>) -> Option<Warning> {
    let operands = filter.operands(Some(cells));
    let values: Vec<&str> =
        operands.iter().map(String::as_str).filter(|value| !value.is_empty()).collect();
    let absent = compare::without_cell(cells, &values);
    if absent.is_empty() {
        return None;
    }

    let Sentence { swedish, english } =
        quoted_list(absent.iter().copied().take(NAMED_MAX).map(excerpt), absent.len());

    let column = excerpt(cells.column.key());
    let message = sentence!(
        "Listan har värden som ingen cell i kolumnen ”{column}” har: {swedish}. Skriv dem som i \
         tabellen, och sätt raka citattecken runt ett värde som har kommatecken.",
        "The list has values that no cell in the column “{column}” has: {english}. Write them as \
         in the table, and put double quotes around a value that has a comma."
    );
    Some(Warning::from_code(WarningCode::FilterUnmatched, message).about(cells.column.key()))
}

/// Quotes the first values of a list that has `count` in all, and states how many more there are.
pub(super) fn quoted_list(first_values: impl Iterator<Item = String>, count: usize) -> Sentence {
    let named: Vec<String> = first_values.collect();
    let swedish = format!("”{}”", named.join("”, ”"));
    let english = format!("“{}”", named.join("”, “"));
    match count - named.len() {
        0 => Sentence { swedish, english },
        more => Sentence {
            swedish: format!("{swedish} och {more} till"),
            english: format!("{english} and {more} more"),
        },
    }
}

/// Warns about a value that no cell has, if it is of another type or looks like query syntax.
fn unmatched_value(filter: &Filter, cells: Cells<'_>) -> Result<Option<Warning>, Unanswerable> {
    use Comparison::{Contains, Differs, EndsWith, Exact, NotContains, StartsWith};

    // This comparison finds the cells that have the filter's value at all.
    let lookup_comparison = match filter.comparison {
        Exact | Differs => Exact,
        Contains | NotContains | StartsWith | EndsWith => Contains,
        order if order.is_order() => Exact,
        _ => return Ok(None),
    };

    let value = filter.value.trim();
    let has_other_type = lookup_comparison == Exact && !compare::has_type_of(cells.column, value);
    let is_doubtful = !value.is_empty() && (has_other_type || looks_like_syntax(value));
    if !is_doubtful {
        return Ok(None);
    }

    let lookup = Filter {
        column: filter.column.clone(),
        comparison: lookup_comparison,
        value: value.to_owned(),
    };
    let some_cell_has_value = !lookup.matching_codes(cells)?.is_empty();
    if some_cell_has_value {
        return Ok(None);
    }

    let column = excerpt(cells.column.key());
    let value = excerpt(value);
    let message = sentence!(
        "Ingen cell i kolumnen ”{column}” har texten ”{value}”. Ett villkor tar ett enda \
         värde, skrivet som i tabellen och utan citattecken.",
        "No cell in the column “{column}” has the text “{value}”. A filter takes one \
         value, written as in the table, without quotes, wildcards or further conditions."
    );
    Ok(Some(Warning::from_code(WarningCode::FilterUnmatched, message).about(cells.column.key())))
}

fn looks_like_syntax(value: &str) -> bool {
    let lowercase = value.to_lowercase();
    let opens_with_delimiter = value.starts_with(['\'', '"', '“', '”', '(', '[', '%']);
    let has_operator = value.contains(['=', '<', '>', '~', '*', '|']);
    let ends_with_wildcard =
        value.strip_suffix('%').is_some_and(|stem| stem.ends_with(char::is_alphabetic));
    let has_keyword =
        lowercase == "null" || [" and ", " or "].iter().any(|word| lowercase.contains(word));
    // A list has no space after its commas, unlike a name.
    let is_list = value.split(',').skip(1).any(|entry| entry.starts_with(char::is_alphabetic));

    opens_with_delimiter || has_operator || ends_with_wildcard || has_keyword || is_list
}

fn contradictory_filters(key: &str) -> Warning {
    let column = excerpt(key);
    let message = sentence!(
        "Alla villkor måste gälla, och kolumnen ”{column}” kan inte ha två värden på samma rad.",
        "All filters must hold, and the column “{column}” cannot have two values in one row. For \
         either value, use {column}__in=a,b (--where '{column} in a,b')."
    );
    Warning::from_code(WarningCode::FiltersConflict, message).about(key)
}
