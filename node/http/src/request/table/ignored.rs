//! Names the parameters of a table query that have no effect.

use std::collections::BTreeMap;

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

impl TableRequest {
    /// Returns a warning for each parameter that is ignored, or whose value is.
    pub(crate) fn ignored(&self) -> Vec<Warning> {
        // For each option that takes a single value, the last pair that sets it.
        let last: BTreeMap<_, _> = self
            .non_empty_pairs()
            .filter_map(|pair| Some((single_option(pair.0)?, pair)))
            .collect();

        let warnings = self.rest.iter().filter_map(|(name, value)| {
            let option = single_option(name);
            let is_one_of =
                |words: &[&str]| words.iter().any(|word| word.eq_ignore_ascii_case(value));
            let operator = name.rsplit_once("__").map_or("", |(_, operator)| operator);
            let reason = if operator.ends_with("null") || operator.ends_with("blank") {
                (!is_one_of(&["", "true", "false", "1", "on"]))
                    .then_some(["har lästs som true", "was read as true; use true or false"])
            } else if value.is_empty() {
                let is_filter = option.is_none()
                    && !is_grouping_parameter(name)
                    && !matches!(name.as_str(), "_columns" | "_col" | "_then_sort" | "_then_sort_desc");
                is_filter.then_some([
                    "saknar värde och används inte",
                    "has no value, so it filters nothing; COLUMN__isnull finds empty cells",
                ])
            } else if option == Some("_sort") && last.get("_sort") != Some(&(name, value)) {
                Some([
                    "används inte, eftersom en senare parameter ersätter den; _then_sort lägger till en kolumn",
                    "is not applied, because a later parameter replaces it; _then_sort adds a column",
                ])
            } else if last.get(option?) != Some(&(name, value)) {
                Some([
                    "används inte, eftersom en senare parameter ersätter den",
                    "is not applied, because a later parameter replaces it",
                ])
            } else {
                (operator == "sort" && !is_one_of(&["asc", "desc"]))
                    .then_some(["har lästs som asc", "was read as asc; use asc or desc"])
            };

            let parameter = shown(&format!("{name}={value}"));
            let [swedish, english] = reason?.map(|reason| format!("{parameter} {reason}."));
            Some(Warning::from_code(WarningCode::ParameterIgnored, Sentence { swedish, english }))
        });
        warnings.take(WARNINGS_MAX).collect()
    }
}
