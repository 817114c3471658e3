//! Parses a server's JSON description of a table, in version 1 or 2 of the API.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::METADATA_BYTES_MAX;
use crate::limits::COLUMNS_MAX;
use crate::text::date::begins_with_year;

/// The version of a server's API.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Version {
    One,
    Two,
}

/// A table's variables.
pub(super) struct Description {
    pub(super) version: Version,
    pub(super) variables: Vec<Variable>,
}

#[derive(Deserialize)]
pub(super) struct Variable {
    pub(super) code: String,
    pub(super) text: String,
    /// Version 1 omits the values if there are more than its setting `maxValues`.
    pub(super) values: Option<Vec<String>>,
    #[serde(rename = "valueTexts")]
    names: Option<Vec<String>>,
    #[serde(default)]
    pub(super) time: bool,
}

/// The description in version 1.
#[derive(Deserialize)]
struct Metadata {
    variables: Vec<Variable>,
}

/// The description in version 2: a JSON-stat dataset without numbers.
#[derive(Deserialize)]
struct Dataset {
    /// The codes of the variables, in order.
    id: Vec<String>,
    dimension: BTreeMap<String, Dimension>,
    #[serde(default)]
    role: Roles,
}

#[derive(Default, Deserialize)]
struct Roles {
    time: Option<Vec<String>>,
}

#[derive(Deserialize)]
struct Dimension {
    label: Option<String>,
    category: Category,
}

#[derive(Deserialize)]
struct Category {
    index: Option<Places>,
    #[serde(default)]
    label: BTreeMap<String, String>,
}

/// Codes in order, or with their positions.
#[derive(Deserialize)]
#[serde(untagged)]
enum Places {
    Listed(Vec<String>),
    Numbered(BTreeMap<String, u64>),
}

impl Dataset {
    fn variables(self) -> Option<Vec<Variable>> {
        let Self { id: codes, dimension: mut dimensions, role } = self;
        let mut variables = Vec::new();
        for code in codes {
            let Dimension { label, category } = dimensions.remove(&code)?;
            let (values, names) = category.into_codes_and_names();
            variables.push(Variable {
                text: label.unwrap_or_else(|| code.clone()),
                names: Some(names),
                values: Some(values),
                time: role.time.iter().flatten().any(|time_code| *time_code == code),
                code,
            });
        }
        Some(variables)
    }
}

impl Category {
    fn into_codes_and_names(self) -> (Vec<String>, Vec<String>) {
        let Self { index, label: mut labels } = self;
        let codes = match index {
            Some(Places::Listed(codes)) => codes,
            Some(Places::Numbered(places)) => {
                let mut codes: Vec<_> = places.into_iter().collect();
                codes.sort_by_key(|(_, place)| *place);
                codes.into_iter().map(|(code, _)| code).collect()
            }
            // A variable with one value may have no index.
            None => labels.keys().cloned().collect(),
        };
        let label_or_code = |code: &String| labels.remove(code).unwrap_or_else(|| code.clone());
        let names = codes.iter().map(label_or_code).collect();
        (codes, names)
    }
}

impl Description {
    /// Returns `None` for anything else, such as a folder's listing or an error.
    pub(super) fn parse(json: &[u8]) -> Option<Self> {
        let json = bounded_json(json)?;
        let (mut variables, version) = match serde_json::from_slice(json) {
            Ok(Metadata { variables }) => (variables, Version::One),
            Err(_) => (serde_json::from_slice::<Dataset>(json).ok()?.variables()?, Version::Two),
        };
        let is_empty = |variable: &Variable| variable.values.as_ref().is_some_and(Vec::is_empty);
        if !(1..COLUMNS_MAX).contains(&variables.len()) || variables.iter().any(is_empty) {
            return None;
        }
        let declared_time = variables.iter().position(|variable| variable.time);
        // Tables from hand-written files often do not declare their time variable.
        let time_index =
            declared_time.or_else(|| variables.iter().rposition(Variable::has_periods));
        for (place, variable) in variables.iter_mut().enumerate() {
            variable.time = time_index == Some(place);
        }
        Some(Self { version, variables })
    }

    /// Returns the variables whose values the server omitted.
    pub(super) fn unlisted(&self) -> impl Iterator<Item = &Variable> {
        self.variables.iter().filter(|variable| variable.values.is_none())
    }
}

impl Variable {
    /// Returns the labels of its values. Some servers use mere numbers as codes.
    pub(super) fn names(&self) -> &[String] {
        let values = self.values.as_deref().unwrap_or_default();
        self.names.as_deref().filter(|names| names.len() == values.len()).unwrap_or(values)
    }

    /// Returns whether all its values begin with a year.
    fn has_periods(&self) -> bool {
        !self.names().is_empty() && self.names().iter().all(|name| begins_with_year(name))
    }
}

/// Returns whether a file is only a server's description of a table, without any numbers.
pub fn is_description(file: &[u8]) -> bool {
    /// Version 1 writes these two fields and no others.
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct One {
        #[serde(rename = "title")]
        _title: IgnoredAny,
        #[serde(rename = "variables")]
        _variables: IgnoredAny,
    }

    #[derive(Deserialize)]
    struct Two {
        value: Option<Vec<IgnoredAny>>,
    }

    let Some(json) = bounded_json(file) else { return false };
    match Description::parse(json).map(|description| description.version) {
        Some(Version::One) => serde_json::from_slice::<One>(json).is_ok(),
        Some(Version::Two) => serde_json::from_slice::<Two>(json)
            .is_ok_and(|dataset| dataset.value.is_none_or(|numbers| numbers.is_empty())),
        None => false,
    }
}

/// Returns JSON without the byte order mark that some servers send, unless it is too long.
pub(super) fn bounded_json(json: &[u8]) -> Option<&[u8]> {
    let json = json.strip_prefix(b"\xef\xbb\xbf").unwrap_or(json);
    Some(json).filter(|json| json.len() <= METADATA_BYTES_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_description_is_distinguished_from_data() {
        let variables = r#""variables": [{"code": "a", "text": "a", "valueTexts": null}]"#;
        let cube = r#""id": ["a"], "dimension": {"a": {"category": {"index": ["x"]}}}"#;
        for (json, expected) in [
            (format!(r#"{{"title": "t", {variables}}}"#), true),
            (format!("\u{feff}{{\"title\": \"t\", {variables}}}"), true),
            (format!(r#"{{"title": "t", {variables}, "rows": [1]}}"#), false),
            (format!(r#"{{{cube}, "value": []}}"#), true),
            (format!(r#"{{{cube}, "value": [1]}}"#), false),
            (format!(r#"{{{cube}, "value": {{"0": 1}}}}"#), false),
            (r#"{"title": "t", "variables": ["a"]}"#.to_owned(), false),
        ] {
            assert_eq!(is_description(json.as_bytes()), expected, "{json}");
        }
    }
}
