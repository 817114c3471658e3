//! Client methods that search, read and export datasets.

use std::io::Read;

use dela_protocol::api::{DatasetView, Proof, SearchPage};
use ureq::http::Request;

use super::{ApiResult, Client, ClientError, Token, media_type};
use crate::format::{OutputFormat, Profile};

/// The maximum size of a downloaded signed record. It is twice the protocol's limit, so that an
/// oversized record is reported by validation and not as a failed download.
const RECORD_BYTES_MAX: u64 = 2 * dela_protocol::limits::RECORD_BYTES_MAX as u64;

/// The parameters of a search with `GET /api/v1/datasets`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SearchQuery {
    /// The search words. An empty query matches everything.
    pub words: String,
    /// The filters, as pairs of a facet name and a value. Values of the same facet are combined
    /// with OR, and different facets with AND.
    pub filters: Vec<(&'static str, String)>,
    /// The sort order, or `None` for the node's default.
    pub sort: Option<&'static str>,
    /// The page size.
    pub limit: Option<usize>,
    /// The pagination cursor: `next` of the previous page.
    pub after: Option<String>,
}

/// A streaming download from a node.
pub struct Rdf {
    /// The response body.
    pub body: Box<dyn Read + Send>,
    /// The length in bytes, if the node sent it.
    pub bytes: Option<u64>,
}

impl core::fmt::Debug for Rdf {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("Rdf").field("bytes", &self.bytes).finish_non_exhaustive()
    }
}

impl Client {
    /// `GET /api/v1/datasets`: searches the datasets.
    pub fn search(&self, query: &SearchQuery) -> ApiResult<SearchPage> {
        let limit = query.limit.map(|limit| limit.to_string());
        let mut parameters = Vec::new();
        if !query.words.is_empty() {
            parameters.push(("q", query.words.as_str()));
        }
        parameters.extend(query.filters.iter().map(|(name, value)| (*name, value.as_str())));
        if let Some(sort) = query.sort {
            parameters.push(("sort", sort));
        }
        if let Some(limit) = limit.as_deref() {
            parameters.push(("limit", limit));
        }
        if let Some(after) = query.after.as_deref() {
            parameters.push(("after", after));
        }
        self.get(&["datasets"], &parameters)
    }

    /// `GET /api/v1/datasets?iri=`: returns the datasets with this IRI, usually only one.
    pub fn datasets_with_iri(&self, iri: &str) -> ApiResult<SearchPage> {
        self.get(&["datasets"], &[("iri", iri)])
    }

    /// `GET /api/v1/datasets/{id}`: returns one dataset, by its id or an id prefix.
    pub fn dataset(&self, id: &str) -> ApiResult<DatasetView> {
        self.get(&["datasets", id], &[])
    }

    /// `GET /api/v1/datasets/{id}/proof`: returns the proof of who published a dataset.
    pub fn proof(&self, id: &str) -> ApiResult<Proof> {
        self.get(&["datasets", id, "proof"], &[])
    }

    /// `GET /api/v1/datasets/{id}/record`: returns the exact signed bytes of a dataset's record.
    pub fn record(&self, id: &str) -> Result<Vec<u8>, ClientError> {
        let url = self.api_url(&["datasets", id, "record"], &[]);
        let mut response = self.get_as(&url, "application/cose")?;
        let body = response.body_mut().with_config().limit(RECORD_BYTES_MAX);
        body.read_to_vec().map_err(|error| self.interruption_error(&error))
    }

    /// `GET /dataset/{id}.ttl`, or another extension: downloads one dataset as RDF.
    pub fn dataset_rdf(
        &self,
        id: &str,
        format: OutputFormat,
        profile: Profile,
    ) -> Result<Rdf, ClientError> {
        let file = format!("{id}.{}", format.extension());
        self.download_document(&self.node.url(&["dataset", &file], profile.query()), None)
    }

    /// `GET /api/v1/agencies/{id}/catalogue`: downloads an agency's catalogue as RDF.
    pub fn catalogue_rdf(
        &self,
        agency: &str,
        format: OutputFormat,
        profile: Profile,
    ) -> Result<Rdf, ClientError> {
        let query = [&[("format", format.name())], profile.query()].concat();
        self.download_document(&self.api_url(&["agencies", agency, "catalogue"], &query), None)
    }

    /// `GET /api/v1/inventory`: downloads the agency's datasets as `xlsx` or `csv`, or only the
    /// template.
    pub fn inventory(
        &self,
        format: &str,
        language: &str,
        is_template: bool,
    ) -> Result<Box<dyn Read + Send>, ClientError> {
        let token = self.token.find(self)?;
        let template = if is_template { "true" } else { "false" };
        let query = [("format", format), ("language", language), ("template", template)];
        Ok(self.download_document(&self.api_url(&["inventory"], &query), Some(&token))?.body)
    }

    /// Starts a download that is never HTML, so a web page means that the server is not a node.
    fn download_document(&self, url: &str, token: Option<&Token>) -> Result<Rdf, ClientError> {
        let mut response = self.download(Request::get(url), token)?;
        if media_type(&response) == "text/html" {
            return Err(self.error_from_response(&mut response, token));
        }
        Ok(Rdf { bytes: response.body().content_length(), body: self.body_reader(response) })
    }
}
