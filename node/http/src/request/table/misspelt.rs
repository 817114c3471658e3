//! Suggests the right parameter of a table query, in place of one that other APIs have.

use axum::http::StatusCode;
use dela_core::tables::OpenTable;
use dela_tables::collect::PageParameter;

use super::TableRequest;
use crate::error::ApiError;
use crate::request::shown;

/// The options, each with its names elsewhere. Those for pages are in [`PageParameter`].
const OPTIONS: [(&str, &[&str]); 10] = [
    ("_sort", &["sort", "order", "orderby", "ordering"]),
    ("_columns", &["columns", "fields", "select"]),
    ("_search", &["search", "q"]),
    ("_format", &["format", "f"]),
    ("_typed", &["typed"]),
    ("_file", &["file"]),
    ("_table", &["table", "sheet"]),
    ("_edition", &["edition"]),
    ("_strict", &["strict"]),
    ("_complete", &["complete"]),
];

/// The most characters of a parameter that an error repeats.
const NAME_CHARS_MAX: usize = 60;

impl TableRequest {
    /// Explains a query that failed because an option was taken for a column.
    pub(crate) fn misspelt_option(&self, table: &OpenTable, error: &ApiError) -> Option<ApiError> {
        if error.status() != StatusCode::BAD_REQUEST {
            return None;
        }
        let is_unknown = |column: &str| table.field(column).is_none();
        let is_unknown_filter = |name, value| {
            let request = table.request([(name, value)]);
            let filters = request.map_or_default(|request| request.query.filters);
            is_unknown(name) && filters.iter().any(|filter| filter.column == name)
        };

        // The table refuses the first unknown column, and filters before it sorts.
        let mut pairs = self.non_empty_pairs();
        if let Some((name, value)) = pairs.find(|(name, value)| is_unknown_filter(name, value)) {
            let detail = format!("{}, and no such parameter", no_column_message(name));
            return Some(ApiError::bad_request(detail, suggest_parameter(name, value)?));
        }

        // Other APIs write a descending order as `_sort=-COLUMN`.
        let mut pairs = self.non_empty_pairs();
        let (_, sort_value) = pairs.find(|(name, value)| *name == "_sort" && is_unknown(value))?;
        let column = sort_value.strip_prefix('-')?;
        let hint = format!("for descending order, use _sort_desc={}", shown(column));
        Some(ApiError::bad_request(no_column_message(sort_value), hint))
    }
}

fn no_column_message(name: &str) -> String {
    format!("there is no column “{}”", name.chars().take(NAME_CHARS_MAX).collect::<String>())
}

/// Returns the option that has this name in other APIs, ignoring case and punctuation.
fn option_known_as(name: &str) -> Option<&'static str> {
    let letters = name.replace(|letter: char| !letter.is_alphanumeric(), "").to_lowercase();
    let (option, _) = OPTIONS.iter().find(|(_, names)| names.contains(&letters.as_str()))?;
    Some(option)
}

fn suggest_parameter(name: &str, value: &str) -> Option<String> {
    let option = match PageParameter::from_name(name) {
        Some(PageParameter::Size) => Some("_limit"),
        Some(PageParameter::Offset) => Some("_after"),
        Some(_) => {
            return Some("follow `next` in the response, or use _limit and _after".to_owned());
        }
        None => option_known_as(name),
    };

    match (option, value.strip_prefix('-')) {
        (Some("_sort"), Some(column)) => Some(format!("use _sort_desc={}", shown(column))),
        (Some(option), _) if option != name => Some(format!("use {option}={}", shown(value))),
        _ if name.starts_with('_') => {
            let options = OPTIONS.map(|(option, _)| option).join(", ");
            Some(format!("the usual parameters are _limit, _after, _sort_desc, {options}"))
        }
        _ => None,
    }
}
