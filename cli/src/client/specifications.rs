//! Client methods for specifications.

use std::io::Read;

use dela_protocol::api::{
    CombinedEdition, DataOrigin, MissingRows, PublishReport, SpecificationList, SpecificationView,
};
use dela_protocol::time::Timestamp;
use dela_tables::Warning;
use serde::{Deserialize, Serialize};
use ureq::http::Method;

use super::{ApiResult, Client, ClientError};

/// The body of `POST /api/v1/specifications`.
#[derive(Debug, Default, Serialize)]
pub(crate) struct NewSpecification {
    pub(crate) title: String,
    pub(crate) description: Option<String>,
    pub(crate) version: Option<String>,
    pub(crate) iris: Vec<String>,
    /// The JSON text of the schema.
    pub(crate) schema: Option<String>,
    pub(crate) aliases: Vec<String>,
    pub(crate) from: Option<SourceTable>,
}

/// The shared table that a specification takes its columns from.
#[derive(Debug, Serialize)]
pub(crate) struct SourceTable {
    pub(crate) dataset: String,
    pub(crate) file: Option<String>,
    pub(crate) table: Option<u64>,
}

/// The datasets that take part in a combined table.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Coverage {
    pub(crate) partial: bool,
    pub(crate) rows: u64,
    pub(crate) publishers: u64,
    pub(crate) licences: Vec<String>,
    pub(crate) editions: Vec<CoveredEdition>,
    /// Only the short form has these.
    #[serde(default)]
    pub(crate) datasets: Vec<CoveredDataset>,
    pub(crate) missing: Vec<MissingRows>,
    pub(crate) warnings: Vec<Warning>,
}

/// A file whose rows are in a combined table.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct CoveredEdition {
    #[serde(flatten)]
    pub(crate) edition: CombinedEdition,
    pub(crate) report: RowCounts,
}

/// The included tables of one dataset, added up.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct CoveredDataset {
    #[serde(flatten)]
    pub(crate) origin: DataOrigin,
    pub(crate) editions: u64,
    pub(crate) rows: u64,
    pub(crate) deviating_rows: u64,
    pub(crate) issued_at: Timestamp,
}

/// The part of a file's report that is printed.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct RowCounts {
    pub(crate) deviating_rows: u64,
}

impl Client {
    /// `GET /api/v1/specifications`: returns a page of specifications.
    pub(crate) fn specifications(&self, query: &[(&str, &str)]) -> ApiResult<SpecificationList> {
        self.get(&["specifications"], query)
    }

    /// `GET /api/v1/specifications/{id}`: returns a specification by its id or IRI.
    pub(crate) fn specification(&self, name: &str) -> ApiResult<SpecificationView> {
        self.get(&["specifications", name], &[])
    }

    /// `GET /api/v1/specifications/{id}/schema.json`: returns a specification as a Table Schema.
    pub(crate) fn specification_schema(&self, name: &str) -> ApiResult<serde_json::Value> {
        self.get(&["specifications", name, "schema.json"], &[])
    }

    /// `GET /api/v1/specifications/{id}/coverage`: returns the datasets that take part.
    pub(crate) fn specification_coverage(
        &self,
        name: &str,
        query: &[(&str, &str)],
    ) -> ApiResult<Coverage> {
        self.get(&["specifications", name, "coverage"], query)
    }

    /// `POST /api/v1/specifications`: publishes a specification.
    pub(crate) fn add_specification(
        &self,
        new: &NewSpecification,
        language: &str,
    ) -> ApiResult<SpecificationView> {
        self.call_with(Method::POST, &["specifications"], &[("language", language)], new)
    }

    /// `DELETE /api/v1/specifications/{id}`: withdraws a specification.
    pub(crate) fn withdraw_specification(
        &self,
        name: &str,
        reason: &str,
    ) -> ApiResult<PublishReport> {
        self.call(Method::DELETE, &["specifications", name], &[("reason", reason)])
    }

    /// `GET /api/v1/specifications/{id}/template.xlsx`: downloads the empty workbook.
    pub(crate) fn specification_template(
        &self,
        name: &str,
        language: &str,
    ) -> Result<Box<dyn Read>, ClientError> {
        let path = ["specifications", name, "template.xlsx"];
        self.download_file(&self.api_url(&path, &[("language", language)]), None)
    }
}
