//! Namespaces that import and export share, such as those of pagination and feeds.

/// Activity Streams 2.0, in which feeds describe changes.
pub const AS: &str = "https://www.w3.org/ns/activitystreams#";
/// Hydra, in which catalogues are divided into pages.
pub const HYDRA: &str = "http://www.w3.org/ns/hydra/core#";
/// Linked Data Event Streams.
pub const LDES: &str = "https://w3id.org/ldes#";
/// TREE, in which event streams are divided into pages.
pub const TREE: &str = "https://w3id.org/tree#";

/// The authority tables of the EU's Publications Office.
pub(crate) const AUTHORITY: &str = "http://publications.europa.eu/resource/authority/";
/// The EU's language vocabulary.
pub(crate) const LANGUAGE: &str = "http://publications.europa.eu/resource/authority/language/";
