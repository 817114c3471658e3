//! Specifications, and the fields with which datasets join them.

use serde::{Deserialize, Serialize};

use super::short_forms;
use super::{ChangeKind, Finding};
use crate::id::{AgencyId, EntityId};
use crate::time::Timestamp;

/// `GET /api/v1/specifications`: a page of specifications.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct SpecificationList {
    /// The number of specifications on all pages.
    pub total: u64,
    /// The specifications on this page.
    pub specifications: Vec<SpecificationSummary>,
    /// The value of `after` for the next page, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<EntityId>,
}

/// A specification without its columns.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct SpecificationSummary {
    /// Its id in the federation, which stays across versions.
    pub id: EntityId,
    /// Its main IRI.
    pub iri: String,
    /// All IRIs by which a dataset can join it. The main one is first, and the one that only this
    /// specification has is last.
    pub iris: Vec<String>,
    /// Its title.
    pub title: String,
    /// Its description.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// The author's label for this version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// The agency that signed it.
    pub agency: AgencyId,
    /// That agency's name.
    pub agency_name: String,
    /// When this version was signed.
    pub issued_at: Timestamp,
    /// The number of datasets that have joined it. It is absent while the search index is being
    /// built.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub datasets: Option<u64>,
}

impl SpecificationSummary {
    /// Creates a summary with empty texts.
    pub const fn new(id: EntityId, agency: AgencyId, issued_at: Timestamp) -> Self {
        Self {
            id,
            iri: String::new(),
            iris: Vec::new(),
            title: String::new(),
            description: None,
            version: None,
            agency,
            agency_name: String::new(),
            issued_at,
            datasets: None,
        }
    }
}

/// `GET /api/v1/specifications/{id}`: a specification with its columns.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct SpecificationView {
    /// Its identity and description.
    #[serde(flatten)]
    pub summary: SpecificationSummary,
    /// Its columns, in order.
    pub columns: Vec<SpecificationColumn>,
    /// The columns that together identify a row within one publisher's data.
    pub key: Vec<String>,
    /// In the response to `POST`, the change that was made, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change: Option<ChangeKind>,
    /// In the response to `POST`, the problems to review.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Finding>,
}

impl From<SpecificationSummary> for SpecificationView {
    fn from(summary: SpecificationSummary) -> Self {
        Self { summary, columns: Vec::new(), key: Vec::new(), change: None, warnings: Vec::new() }
    }
}

impl core::ops::Deref for SpecificationView {
    type Target = SpecificationSummary;

    fn deref(&self) -> &SpecificationSummary {
        &self.summary
    }
}

/// A column of a specification.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct SpecificationColumn {
    /// Its name.
    pub name: String,
    /// Its title.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Its description.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// The type of its values: `text`, `number`, `date`, `boolean`, `code` or `geometry`.
    #[serde(rename = "type")]
    pub value_type: String,
    /// The unit of its values.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unit: Option<String>,
    /// Whether every row must have a value.
    pub required: bool,
    /// The allowed values, if they are restricted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allowed: Vec<String>,
    /// Other names under which a file may have it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub aliases: Vec<String>,
}

/// The fields of a dataset's response that name its specifications.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct DatasetSpecifications {
    /// The specifications that the dataset has joined by `dcterms:conformsTo`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub specifications: Vec<SpecificationSummary>,
}

/// Further fields of a new dataset. An existing dataset keeps the values of those that are omitted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct NewDatasetDetails {
    /// The specifications that it conforms to, each as an IRI or a specification's id.
    #[serde(
        default,
        skip_serializing_if = "Vec::is_empty",
        deserialize_with = "short_forms::list"
    )]
    pub conforms_to: Vec<String>,
    /// The name of its publisher, if the agency publishes it for another organisation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub publisher: Option<String>,
    /// The IRI of that publisher (default: derived from the agency and the name).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub publisher_iri: Option<String>,
    /// The ADMS code for that publisher's type, such as `RegionalAuthority` (default:
    /// `LocalAuthority` for a Swedish municipality, and otherwise none).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub publisher_type: Option<String>,
    /// Its access rights: `public`, `restricted` or `non-public`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access_rights: Option<String>,
    /// How often it is updated, such as `daily`, `monthly` or `annual`.
    #[serde(default, skip_serializing_if = "Option::is_none", alias = "accrual_periodicity")]
    pub frequency: Option<String>,
}

impl NewDatasetDetails {
    /// The names in JSON of the fields about specifications and the publisher.
    pub const FIELDS: [&str; 4] = ["conforms_to", "publisher", "publisher_iri", "publisher_type"];

    /// Returns whether one of the fields has this name in JSON.
    pub fn has_field(name: &str) -> bool {
        Self::FIELDS.contains(&name)
            || matches!(name, "access_rights" | "frequency" | "accrual_periodicity")
    }
}

/// How a file conforms to a specification.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct FileConformance {
    /// The specification's id.
    pub specification: EntityId,
    /// The specification's title.
    pub title: String,
    /// Whether the file has enough of the columns to be part of the combined table.
    pub usable: bool,
    /// The number of rows in the file's usable tables, or else in its main table.
    pub rows: u64,
    /// The number of rows with a deviation.
    pub deviating_rows: u64,
    /// The required columns that the file lacks.
    pub missing_required: Vec<String>,
    /// The file's columns that the specification lacks. The combined table leaves them out.
    pub unmatched: Vec<String>,
    /// The kinds of deviation, the most frequent first.
    pub deviations: Vec<ColumnDeviation>,
}

impl FileConformance {
    /// Creates the entry for a file without a usable table.
    pub const fn new(specification: EntityId, title: String) -> Self {
        Self {
            specification,
            title,
            usable: false,
            rows: 0,
            deviating_rows: 0,
            missing_required: Vec::new(),
            unmatched: Vec::new(),
            deviations: Vec::new(),
        }
    }
}

/// One kind of deviation in one column.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ColumnDeviation {
    /// The specification's column.
    pub column: String,
    /// The kind of deviation, as in the combined table's column `deviations`.
    pub code: String,
    /// The deviation, for people.
    pub message: String,
    /// The number of cells.
    pub cells: u64,
}
