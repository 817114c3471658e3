//! Specifications: the columns that many publishers' tables share, and how a table conforms.
//!
//! A [`Definition`] is [imported](Definition::import) from a Table Schema or CSVW file.
//! [`Definition::mapping`] matches a file's columns to it, and [`Definition::conform`] rewrites
//! the file's cells in one form, so that the tables of all publishers can be combined.
//!
//! Invariants:
//! - The JSON form of a definition is signed. Fields are only added, and unknown ones are ignored.
//! - Conforming keeps every row, and gives the same result wherever it runs.
//! - A cell that deviates keeps its text, and is never read as a number or a date.

mod aliases;
mod cell;
mod conform;
mod context;
mod coordinates;
mod events;
mod export;
mod import;
mod mapping;
#[doc(hidden)]
pub mod multi_file;
mod notation;
mod patterns;
mod report;
mod spellings;
mod totals;
mod units;
mod validate;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub use crate::model::reserved_columns as columns;
use crate::schema::Meaning;
use crate::store::format::is_default;
use crate::text::kind::Kind;

pub use crate::limits::DEFINITION_BYTES_MAX;
pub use conform::Conformed;
pub use mapping::{Mapping, Matched, MatchedBy};
pub use report::{Deviation, Example, Report};
#[doc(hidden)]
pub use units::mentioned_units;

/// The columns of a specification, and the rules for their cells.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Definition {
    /// The columns, in the order of the combined table.
    pub columns: Vec<Term>,
    /// The names of the columns that together identify a row of one publisher.
    #[serde(skip_serializing_if = "is_default")]
    pub key: Vec<String>,
    /// The aliases of values in any column.
    #[serde(skip_serializing_if = "is_default")]
    pub value_aliases: ValueAliases,
    /// See [`Definition::coordinates`].
    #[serde(skip_serializing_if = "is_default")]
    position: Option<(String, String)>,
    /// The population table that the author has chosen for comparisons.
    #[serde(skip_serializing_if = "is_default")]
    pub population: PopulationTable,
}

/// The property of a schema file that names a [`PopulationTable`].
const POPULATION: &str = "dela:population";

/// A table in the federation with the number of inhabitants of each place. Empty texts are defaults.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct PopulationTable {
    /// The id or IRI of its dataset.
    pub dataset: String,
    /// The name of the file, if the dataset has several.
    pub file: String,
    /// The column with the inhabitants, if several have numbers.
    pub column: String,
    /// The values that the rows must have in other columns, such as the total of both sexes.
    pub filters: BTreeMap<String, String>,
}

/// One column of a specification.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Term {
    /// The name in files and queries.
    pub name: String,
    /// A name for people. It also counts as an alias.
    #[serde(skip_serializing_if = "is_default")]
    pub title: Option<String>,
    /// A description of the column's contents.
    #[serde(skip_serializing_if = "is_default")]
    pub description: Option<String>,
    /// The type of its values.
    pub kind: Kind,
    /// The form of its values, within their type.
    #[serde(skip_serializing_if = "is_default")]
    pub format: Format,
    /// The unit of its numbers.
    #[serde(skip_serializing_if = "is_default")]
    pub unit: Option<String>,
    /// Whether every row must have a value.
    #[serde(skip_serializing_if = "is_default")]
    pub is_required: bool,
    /// The only values that it may have. Empty if it may have any.
    #[serde(skip_serializing_if = "is_default")]
    pub allowed: Vec<String>,
    /// Other names that the column has in files, the preferred one first.
    #[serde(skip_serializing_if = "is_default")]
    pub aliases: Vec<String>,
    /// The meaning of the column, which decides how it may be drawn and summed.
    #[serde(skip_serializing_if = "is_default")]
    pub meaning: Meaning,
    /// Further limits on its values.
    #[serde(skip_serializing_if = "is_default")]
    pub constraints: Constraints,
    /// Texts that stand for a missing value.
    #[serde(skip_serializing_if = "is_default")]
    pub missing_values: Vec<String>,
    /// Other spellings of its values.
    #[serde(skip_serializing_if = "is_default")]
    pub value_aliases: ValueAliases,
    /// Whether the specification prescribes a decimal comma. It applies where a file is ambiguous.
    #[serde(skip_serializing_if = "is_default")]
    pub decimal_comma: Option<bool>,
    /// Whether it prescribes the month before the day. It applies where a file is ambiguous.
    #[serde(skip_serializing_if = "is_default")]
    pub month_first: Option<bool>,
}

impl Default for Term {
    fn default() -> Self {
        Self {
            name: String::new(),
            title: None,
            description: None,
            kind: Kind::Text,
            format: Format::Any,
            unit: None,
            is_required: false,
            allowed: Vec::new(),
            aliases: Vec::new(),
            meaning: Meaning::default(),
            constraints: Constraints::default(),
            missing_values: Vec::new(),
            value_aliases: ValueAliases::default(),
            decimal_comma: None,
            month_first: None,
        }
    }
}

/// The form of a column's values, within their [`Kind`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Format {
    /// A whole number, or a code of digits.
    Integer,
    /// A calendar day.
    Day,
    /// A day and a time.
    Moment,
    /// A month of a year.
    Month,
    /// An absolute URI.
    Uri,
    /// An email address.
    Email,
    /// A UUID.
    Uuid,
    /// A position as `longitude, latitude`.
    Point,
    /// Any value of the kind.
    #[default]
    #[serde(other)]
    Any,
}

/// Limits on the values of a column. Bounds are numbers with a decimal point, or ISO dates.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Constraints {
    /// The least value.
    #[serde(skip_serializing_if = "is_default")]
    pub minimum: Option<String>,
    /// The greatest value.
    #[serde(skip_serializing_if = "is_default")]
    pub maximum: Option<String>,
    /// A bound that every value is above.
    #[serde(skip_serializing_if = "is_default")]
    pub exclusive_minimum: Option<String>,
    /// A bound that every value is below.
    #[serde(skip_serializing_if = "is_default")]
    pub exclusive_maximum: Option<String>,
    /// The fewest characters.
    #[serde(skip_serializing_if = "is_default")]
    pub min_length: Option<u32>,
    /// The most characters.
    #[serde(skip_serializing_if = "is_default")]
    pub max_length: Option<u32>,
    /// A regular expression that the whole value matches.
    #[serde(skip_serializing_if = "is_default")]
    pub pattern: Option<String>,
}

/// Other spellings of values. An empty value means that the cell has none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ValueAliases {
    /// For each value, the texts that stand for it, in any letter case.
    #[serde(skip_serializing_if = "is_default")]
    pub spellings: BTreeMap<String, Vec<String>>,
    /// Regular expressions for whole cells, each with its replacement, in which `\1` is the first
    /// group. The first that matches applies.
    #[serde(skip_serializing_if = "is_default")]
    pub patterns: Vec<(String, String)>,
}

impl ValueAliases {
    /// Returns the number of aliases.
    pub fn count(&self) -> usize {
        self.spellings.values().map(Vec::len).sum::<usize>() + self.patterns.len()
    }
}

impl Definition {
    /// Returns the column with exactly this name.
    pub fn term(&self, name: &str) -> Option<&Term> {
        self.columns.iter().find(|term| term.name == name)
    }

    /// Returns the columns that locate a row: the latitude or northing, then the longitude or
    /// easting. If one column of geometries locates the rows, it is returned as both.
    pub fn coordinates(&self) -> Option<(&str, &str)> {
        self.position.as_ref().map(|(north, east)| (north.as_str(), east.as_str()))
    }
}

/// Returns the form in which the IRIs of specifications are compared: without the scheme, `www.`
/// and trailing slashes, and with the host in lower case.
pub fn iri_key(iri: &str) -> String {
    let iri = iri.trim();
    let is_scheme = |scheme: &str| !scheme.contains(['/', '?', '#']);
    let without_scheme = match iri.split_once("://") {
        Some((scheme, rest)) if is_scheme(scheme) => rest,
        _ => iri,
    };
    let had_scheme = without_scheme.len() < iri.len();
    let host_end = without_scheme.find(['/', '?', '#']).unwrap_or(without_scheme.len());
    let (host, path) = without_scheme.split_at(host_end);

    // An IRI such as `urn:x:Name` has no host, and its case matters.
    let is_host = had_scheme || !host.contains(':');
    let host = if is_host { host.to_lowercase() } else { host.to_owned() };
    format!("{}{}", host.strip_prefix("www.").unwrap_or(&host), path.trim_end_matches('/'))
}
