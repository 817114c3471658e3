//! API types for searching, reading and publishing datasets.

use serde::{Deserialize, Serialize};

use super::short_forms;
use crate::dcat::{Resource, Text};
use crate::edition::DataFile;
use crate::id::{AgencyId, EntityId, RecordId};
use crate::record::Position;
use crate::time::Timestamp;

/// `GET /api/v1/datasets`: one page of search results.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SearchPage {
    /// The total number of results.
    pub total: u64,
    /// The number of results that match all search terms. They come first when sorting by
    /// relevance. Absent if every result matches all terms.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub with_all_words: Option<u64>,
    /// The results on this page.
    pub datasets: Vec<DatasetSummary>,
    /// The result counts for each facet. Only returned on the first page.
    pub facets: Vec<Facet>,
    /// The cursor to pass as `after` for the next page. Absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub next: Option<String>,
    /// The query that was used instead, because a word matched nothing and is a likely slip for one
    /// that does.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub corrected: Option<String>,
}

/// The result counts for the values of one property.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Facet {
    /// The name of the query parameter: `agency`, `theme`, `format`, `licence`,
    /// `api`, `access_rights`, `frequency`, `high_value`, `language`, `quality`,
    /// `kind` or `listed_by`.
    pub name: String,
    /// The most frequent values.
    pub values: Vec<FacetValue>,
}

/// One value of a facet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FacetValue {
    /// The value to pass in the query parameter.
    pub value: String,
    /// The display label.
    pub label: String,
    /// The number of results with this value.
    pub count: u64,
}

/// The sort order of search results.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Sort {
    /// Best match first. Without search terms, most recently modified first.
    #[default]
    Relevance,
    /// Most recently modified first.
    Modified,
    /// By title.
    Title,
}

/// The kind of a catalogue entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum DatasetKind {
    /// A `dcat:Dataset`.
    Dataset,
    /// A `dcat:DataService`.
    DataService,
    /// A `dcat:DatasetSeries`.
    DatasetSeries,
    /// A `dcat:Catalog`.
    Catalogue,
    /// A note about data.
    Note,
}

/// A summary of a catalogue entry, as shown in search results.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DatasetSummary {
    /// Its id in the federation.
    pub id: EntityId,
    /// The IRI its agency gave it.
    pub iri: String,
    /// The kind of entry.
    pub kind: DatasetKind,
    /// Its titles.
    pub title: Vec<Text>,
    /// Its descriptions, each shortened to 500 characters.
    pub description: Vec<Text>,
    /// Its keywords. Search results include at most 30.
    pub keyword: Vec<Text>,
    /// The agency that signed it.
    pub agency: AgencyId,
    /// That agency's name.
    pub agency_name: String,
    /// The formats it is available in, normalised, such as `CSV` or `GeoJSON`.
    pub formats: Vec<String>,
    /// Its licences, normalised, such as `CC-BY-4.0`. Unknown licences appear as published.
    pub licences: Vec<String>,
    /// Its themes, as codes from the EU vocabulary, such as `ENVI`.
    pub themes: Vec<String>,
    /// The column names of its shared tables, at most 100.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub columns: Vec<String>,
    /// The original publishers, if the agency lists the entry or publishes it on behalf of others.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub publisher: Vec<String>,
    /// The modification date in its metadata, or else the issue date. Empty if it has neither.
    pub modified: String,
    /// Whether the record's signature has been verified. A node only serves verified records, so
    /// this is always true. It is included so that clients can rely on it.
    pub verified: bool,
    /// The origin of the record.
    pub provenance: Provenance,
}

impl DatasetSummary {
    /// Returns the name of the organisation that the data belong to.
    pub fn publisher_name(&self) -> &str {
        self.publisher.first().unwrap_or(&self.agency_name)
    }
}

/// The origin of a record: its signature, and the agency's latest confirmation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Provenance {
    /// The id of the signed record: the BLAKE3 hash of its exact bytes.
    pub record: RecordId,
    /// The record's position in the agency's sequence.
    pub position: Position,
    /// The key that signed it: an Ed25519 public key in hexadecimal.
    pub key: String,
    /// When the record was signed, according to the agency.
    pub issued_at: Timestamp,
    /// Whether the signature passed strict verification.
    pub signature_valid: bool,
    /// When the agency last confirmed its catalogue.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub confirmed_at: Option<Timestamp>,
    /// Whether the agency's next confirmation is overdue.
    pub stale: bool,
}

/// `GET /api/v1/datasets/{id}`: one dataset and its provenance.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DatasetView {
    /// The fields of a search result, with full descriptions.
    #[serde(flatten)]
    pub summary: DatasetSummary,
    /// The DCAT properties, with values as published.
    pub resource: Resource,
    /// The number of RDF triples in the record. The complete record is available as RDF.
    pub triples: u64,
    /// Related entries in the index, at most 50 of each kind.
    pub related: Vec<Related>,
    /// The data files that the agency shares through the federation, in addition to the metadata.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub files: Vec<DataFile>,
    /// Earlier versions of the record that this node has seen, newest first, at most 20. Nodes that
    /// joined later have seen fewer.
    pub earlier: Vec<EarlierVersion>,
}

/// A related catalogue entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Related {
    /// The type of relation.
    pub relation: Relation,
    /// Its id.
    pub id: EntityId,
    /// The kind of entry.
    pub kind: DatasetKind,
    /// Its titles.
    pub title: Vec<Text>,
}

/// The relation of another entry to this one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Relation {
    /// The other entry is the series that contains this one (`dcat:inSeries`).
    Series,
    /// The other entry is part of this series.
    Member,
    /// The other entry is a service that serves this one (`dcat:servesDataset`,
    /// `dcat:accessService`).
    Service,
    /// The other entry is served by this service.
    Served,
}

/// A record that was replaced. Its content is not kept.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct EarlierVersion {
    /// The id of the signed record.
    pub record: RecordId,
    /// The record's position in the agency's sequence.
    pub position: Position,
    /// When the record was signed, according to the agency.
    pub issued_at: Timestamp,
}

/// `GET /api/v1/datasets/{id}/proof`: everything needed to verify the record's signature without
/// Dela.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Proof {
    /// The exact signed bytes, a tagged `COSE_Sign1` (RFC 9052), in hexadecimal.
    pub cose_sign1: String,
    /// The external additional data the signature covers, in hexadecimal.
    pub external_aad: String,
    /// The Ed25519 public key, in hexadecimal.
    pub key: String,
    /// The agency that owns the key.
    pub agency: AgencyId,
    /// The agency's key statements, each a `COSE_Sign1` in hexadecimal. The first is the inception,
    /// whose hash is the agency's id.
    pub statements: Vec<String>,
    /// The agency's head, which commits to the record, in hexadecimal.
    pub head: String,
    /// The id of the record.
    pub record: RecordId,
}

/// `POST /api/v1/datasets` as JSON: a simple dataset description, as entered in a form or with
/// command-line flags.
///
/// To publish existing DCAT, send it as Turtle, RDF/XML or JSON-LD instead.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewDataset {
    /// The dataset's IRI. By default it is derived from the agency and the title.
    #[serde(default)]
    pub iri: Option<String>,
    /// Its titles; at least one.
    #[serde(deserialize_with = "short_forms::list")]
    pub title: Vec<Text>,
    /// Its descriptions; at least one.
    #[serde(deserialize_with = "short_forms::list")]
    pub description: Vec<Text>,
    /// Its keywords.
    #[serde(default, deserialize_with = "short_forms::list")]
    pub keyword: Vec<Text>,
    /// Its themes, as EU codes (`ENVI`) or IRIs.
    #[serde(default, deserialize_with = "short_forms::list")]
    pub theme: Vec<String>,
    /// The licence of all its distributions: a known short name (`CC0-1.0`,
    /// `CC-BY-4.0`) or an IRI.
    #[serde(default, alias = "license")]
    pub licence: Option<String>,
    /// The name of the contact point.
    #[serde(default)]
    pub contact_name: Option<String>,
    /// The email address of the contact point.
    #[serde(default)]
    pub contact_email: Option<String>,
    /// The URL of a web page about the dataset.
    #[serde(default)]
    pub landing_page: Option<String>,
    /// The dataset's distributions.
    #[serde(default)]
    pub distribution: Vec<NewDistribution>,
}

/// A distribution of a [`NewDataset`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewDistribution {
    /// The URL at which the data can be accessed or requested.
    pub access_url: String,
    /// The direct download URL of the file, if there is one.
    #[serde(default)]
    pub download_url: Option<String>,
    /// The format, as a media type or a short name, such as `text/csv` or `CSV`.
    #[serde(default)]
    pub format: Option<String>,
    /// Its title.
    #[serde(default, deserialize_with = "short_forms::list")]
    pub title: Vec<Text>,
}
