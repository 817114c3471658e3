//! API types for changing some fields of a dataset, and for the values that a write has changed.

use serde::{Deserialize, Deserializer, Serialize};

use super::NewDistribution;
use super::short_forms;
use crate::dcat::Text;
use crate::id::EntityId;

/// `PATCH /api/v1/datasets/{id}`: the fields to change. An omitted field keeps its value, and `null`
/// or an empty value removes it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct DatasetPatch {
    /// The titles to change. Other languages keep theirs, and an empty text removes one language.
    #[serde(
        default,
        deserialize_with = "short_forms::present_list",
        skip_serializing_if = "Option::is_none"
    )]
    pub title: Option<Vec<Text>>,
    /// The descriptions to change, in the same way as the titles.
    #[serde(
        default,
        deserialize_with = "short_forms::present_list",
        skip_serializing_if = "Option::is_none"
    )]
    pub description: Option<Vec<Text>>,
    /// All its keywords.
    #[serde(
        default,
        deserialize_with = "short_forms::present_list",
        skip_serializing_if = "Option::is_none"
    )]
    pub keyword: Option<Vec<Text>>,
    /// Keywords to add.
    #[serde(
        default,
        skip_serializing_if = "Vec::is_empty",
        deserialize_with = "short_forms::list"
    )]
    pub add_keyword: Vec<Text>,
    /// Keywords to remove. One without a language is removed in every language.
    #[serde(
        default,
        skip_serializing_if = "Vec::is_empty",
        deserialize_with = "short_forms::list"
    )]
    pub remove_keyword: Vec<Text>,
    /// All its themes, as EU codes (`ENVI`) or IRIs.
    #[serde(
        default,
        deserialize_with = "short_forms::present_list",
        skip_serializing_if = "Option::is_none"
    )]
    pub theme: Option<Vec<String>>,
    /// The licence of all its distributions: a known short name (`CC0-1.0`) or an IRI.
    #[serde(default, deserialize_with = "null_as_empty", skip_serializing_if = "Option::is_none")]
    #[serde(alias = "license")]
    pub licence: Option<String>,
    /// Its access rights: `public`, `restricted` or `non-public`. Only `public` lifts a restriction.
    #[serde(default, deserialize_with = "null_as_empty", skip_serializing_if = "Option::is_none")]
    pub access_rights: Option<String>,
    /// How often it is updated, such as `daily`, `monthly` or `annual`.
    #[serde(default, deserialize_with = "null_as_empty", skip_serializing_if = "Option::is_none")]
    #[serde(alias = "accrual_periodicity")]
    pub frequency: Option<String>,
    /// The name of the contact point.
    #[serde(default, deserialize_with = "null_as_empty", skip_serializing_if = "Option::is_none")]
    pub contact_name: Option<String>,
    /// The email address of the contact point.
    #[serde(default, deserialize_with = "null_as_empty", skip_serializing_if = "Option::is_none")]
    pub contact_email: Option<String>,
    /// The URL of a web page about the dataset.
    #[serde(default, deserialize_with = "null_as_empty", skip_serializing_if = "Option::is_none")]
    pub landing_page: Option<String>,
    /// All specifications that it conforms to, each as an IRI or a specification's id.
    #[serde(
        default,
        deserialize_with = "short_forms::present_list",
        skip_serializing_if = "Option::is_none"
    )]
    pub conforms_to: Option<Vec<String>>,
    /// All its distributions. Shared files are not affected.
    #[serde(default, deserialize_with = "null_as_empty", skip_serializing_if = "Option::is_none")]
    pub distribution: Option<Vec<NewDistribution>>,
    /// Distributions to add.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub add_distribution: Vec<NewDistribution>,
    /// The URLs of distributions to remove.
    #[serde(
        default,
        skip_serializing_if = "Vec::is_empty",
        deserialize_with = "short_forms::list"
    )]
    pub remove_distribution: Vec<String>,
}

/// Reads a field that is present. `null` becomes the empty value, so that it differs from omission.
fn null_as_empty<'de, D, T>(deserializer: D) -> Result<Option<T>, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de> + Default,
{
    Ok(Some(Option::deserialize(deserializer)?.unwrap_or_default()))
}

/// The differences between an entry's description before and after a write.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct DescriptionChanges {
    /// Whether this was a dry run, which changes nothing.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub dry_run: bool,
    /// The values that were removed or replaced.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub removed: Vec<PropertyValue>,
    /// The values that were added to an existing entry.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub added: Vec<PropertyValue>,
}

/// One value in a description.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PropertyValue {
    /// The path to the value, such as `keyword` or `distribution.format`.
    pub property: String,
    /// The URL of the distribution that has the value, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub distribution: Option<String>,
    /// The language of a text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
    /// The text or IRI.
    pub value: String,
}

/// An entry that loses values in an import.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ReducedEntry {
    /// Its id.
    pub id: EntityId,
    /// Its title.
    pub title: String,
    /// The properties that lose values.
    pub properties: Vec<String>,
    /// Whether its access was restricted, and no longer is.
    pub lifts_restriction: bool,
}

impl ReducedEntry {
    /// Creates the entry.
    pub const fn new(
        id: EntityId,
        title: String,
        properties: Vec<String>,
        lifts_restriction: bool,
    ) -> Self {
        Self { id, title, properties, lifts_restriction }
    }
}
