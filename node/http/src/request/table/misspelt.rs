//! Suggests the right parameter of a table query, in place of one that other APIs have.

use axum::http::StatusCode;
use dela_tables::TableFile;
use dela_tables::collect::PageParameter;

use super::TableRequest;
use crate::error::ApiError;
use crate::request::shown;

/// The options, each with its names elsewhere. Those for pages are in [`PageParameter`].
const OPTIONS: [(&str, &[&str]); 9] = [
    ("_sort", &["sort", "order", "orderby", "ordering"]),
    ("_columns", &["columns", "fields", "select"]),
    ("_search", &["search", "q"]),
    ("_format", &["format", "f"]),
    ("_typed", &["typed"]),
    ("_file", &["file"]),
    ("_table", &["table", "sheet"]),
    ("_edition", &["edition"]),
    ("_strict", &["strict"]),
];

impl TableRequest {
    /// Explains a query that failed because an option was taken for a column.
    pub(crate) fn misspelt_option(&self, table: &TableFile, error: &ApiError) -> Option<ApiError> {
        let reason = error.problem.detail.as_str();
        let is_unknown =
            |name: &str| table.field(name).is_none() && reason.contains(&format!("“{name}”"));
        let pairs = self.non_empty_pairs();
        pairs.filter(|_| error.status() == StatusCode::BAD_REQUEST).find_map(|(name, value)| {
            if name == "_sort" && is_unknown(value) {
                let hint = format!(
                    "for descending order, use _sort_desc={}",
                    shown(value.strip_prefix('-')?)
                );
                return Some(ApiError::bad_request(reason, hint));
            }
            let hint = if is_unknown(name) { hint_for(name, value)? } else { return None };
            Some(ApiError::bad_request(format!("{reason}, and no such parameter"), hint))
        })
    }
}

fn hint_for(name: &str, value: &str) -> Option<String> {
    let letters = name.replace(|letter: char| !letter.is_alphanumeric(), "").to_lowercase();
    let option = match PageParameter::from_name(name) {
        Some(PageParameter::Size) => Some("_limit"),
        Some(PageParameter::Offset) => Some("_after"),
        Some(_) => {
            return Some("follow `next` in the response, or use _limit and _after".to_owned());
        }
        None => {
            OPTIONS.iter().find(|(_, names)| names.contains(&&*letters)).map(|(option, _)| *option)
        }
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
