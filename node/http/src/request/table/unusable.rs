//! Refuses a table query whose parameters cannot be applied as they are written.
//!
//! The pages do not use this, because their forms send unused fields empty.

use std::collections::BTreeMap;

use dela_tables::is_grouping_parameter;

use super::TableRequest;
use crate::error::{ApiError, ApiResult};
use crate::request::shown;

/// Returns the option that a parameter sets, if a query can have only one value for it.
fn single_option(name: &str) -> Option<&str> {
    match name {
        "_search" | "_after" => Some(name),
        "_limit" | "_size" => Some("_limit"),
        _ => {
            (matches!(name, "_sort" | "_sort_desc") || name.ends_with("__sort")).then_some("_sort")
        }
    }
}

/// Returns why a parameter cannot be applied, and what to do. `is_replaced` says whether a later
/// parameter sets the same option to something else.
fn fault(name: &str, value: &str, is_replaced: bool) -> Option<[&'static str; 2]> {
    let is_one_of = |allowed: &[&str]| allowed.iter().any(|word| word.eq_ignore_ascii_case(value));
    let operator = name.rsplit_once("__").map_or("", |(_, operator)| operator);
    let option = single_option(name);

    if operator.ends_with("null") || operator.ends_with("blank") {
        let is_boolean = is_one_of(&["", "true", "false", "1", "0", "on"]);
        (!is_boolean).then_some(["is neither true nor false", "use true or false"])
    } else if value.is_empty() {
        let selects_columns =
            matches!(name, "_columns" | "_col" | "_then_sort" | "_then_sort_desc");
        let is_filter = option.is_none() && !is_grouping_parameter(name) && !selects_columns;
        let hint = "give it a value or leave it out; COLUMN__isnull finds empty cells";
        is_filter.then_some(["has no value", hint])
    } else if is_replaced {
        let hint = "give it once; _then_sort adds a column to the order";
        Some(["is contradicted by a later parameter", hint])
    } else if operator == "sort" && !is_one_of(&["asc", "desc"]) {
        Some(["is no direction", "use asc or desc"])
    } else {
        None
    }
}

impl TableRequest {
    /// Fails if a parameter, or its value, would be ignored.
    pub(crate) fn refuse_unusable(&self) -> ApiResult<()> {
        let mut last_by_option = BTreeMap::new();
        for (name, value) in self.non_empty_pairs() {
            if let Some(option) = single_option(name) {
                last_by_option.insert(option, (name, value));
            }
        }

        for (name, value) in &self.rest {
            let is_replaced = single_option(name)
                .is_some_and(|option| last_by_option.get(option) != Some(&(name, value)));
            if let Some([reason, hint]) = fault(name, value, is_replaced) {
                let parameter = shown(&format!("{name}={value}"));
                return Err(ApiError::bad_request(format!("{parameter} {reason}"), hint));
            }
        }
        Ok(())
    }
}
