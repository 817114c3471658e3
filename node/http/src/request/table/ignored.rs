//! Names the parameters of a table query that have no effect.

use std::collections::BTreeMap;

use dela_catalogue::language::{Words, words};
use dela_tables::{Sentence, Warning, WarningCode, is_grouping_parameter};

use super::TableRequest;
use crate::request::shown;

/// The most warnings about one query.
const WARNINGS_MAX: usize = 5;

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

/// Returns why a parameter or its value has no effect. `is_replaced` says whether a later parameter
/// sets the same option.
fn reason_ignored(name: &str, value: &str, is_replaced: bool) -> Option<Words> {
    let is_one_of = |allowed: &[&str]| allowed.iter().any(|word| word.eq_ignore_ascii_case(value));
    let operator = name.rsplit_once("__").map_or("", |(_, operator)| operator);
    let option = single_option(name);

    if operator.ends_with("null") || operator.ends_with("blank") {
        let is_boolean = is_one_of(&["", "true", "false", "1", "on"]);
        (!is_boolean).then_some(words("har lästs som true", "was read as true; use true or false"))
    } else if value.is_empty() {
        let selects_columns =
            matches!(name, "_columns" | "_col" | "_then_sort" | "_then_sort_desc");
        let is_filter = option.is_none() && !is_grouping_parameter(name) && !selects_columns;
        is_filter.then_some(words(
            "saknar värde och används inte",
            "has no value, so it filters nothing; COLUMN__isnull finds empty cells",
        ))
    } else if is_replaced && option == Some("_sort") {
        Some(words(
            "används inte, eftersom en senare parameter ersätter den; _then_sort lägger till en kolumn",
            "is not applied, because a later parameter replaces it; _then_sort adds a column",
        ))
    } else if is_replaced {
        Some(words(
            "används inte, eftersom en senare parameter ersätter den",
            "is not applied, because a later parameter replaces it",
        ))
    } else if operator == "sort" && !is_one_of(&["asc", "desc"]) {
        Some(words("har lästs som asc", "was read as asc; use asc or desc"))
    } else {
        None
    }
}

impl TableRequest {
    /// Returns a warning for each parameter that is ignored, or whose value is.
    pub(crate) fn ignored(&self) -> Vec<Warning> {
        let mut last_by_option = BTreeMap::new();
        for (name, value) in self.non_empty_pairs() {
            if let Some(option) = single_option(name) {
                last_by_option.insert(option, (name, value));
            }
        }

        let warnings = self.rest.iter().filter_map(|(name, value)| {
            let is_replaced = single_option(name)
                .is_some_and(|option| last_by_option.get(option) != Some(&(name, value)));
            let reason = reason_ignored(name, value, is_replaced)?;

            let parameter = shown(&format!("{name}={value}"));
            let message = Sentence {
                swedish: format!("{parameter} {}.", reason.swedish),
                english: format!("{parameter} {}.", reason.english),
            };
            Some(Warning::from_code(WarningCode::ParameterIgnored, message))
        });
        warnings.take(WARNINGS_MAX).collect()
    }
}
