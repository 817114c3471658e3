//! Client methods for table schemas, previews and the differences between editions.

use dela_protocol::api::{EditionReport, FileConformance, Finding, PublishReport};
use dela_protocol::edition::Edition;
use dela_tables::diff::Difference;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use ureq::http::Method;

use super::{
    ApiBody, ApiResult, Client, ClientError, FileRedaction, PublishOptions, PutOptions, Upload,
};

/// A completed upload, with the options for reading and sharing it.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct UploadedFile<'a> {
    pub(crate) name: &'a str,
    /// The id of the upload. It is empty if the file is the body of the request.
    pub(crate) upload: &'a str,
    /// The id of a completed upload with its schema.
    pub(crate) schema: Option<&'a str>,
    /// The name of the file that it replaces.
    pub(crate) replaces: Option<&'a str>,
    /// The IRIs or ids of specifications that an existing dataset joins.
    pub(crate) conforms_to: &'a [String],
    /// The multi-file table that it joins, or another file of that.
    pub(crate) part_of: Option<&'a str>,
    /// Its period in that table.
    pub(crate) period: Option<&'a str>,
    /// A change to its redaction rules, as JSON.
    pub(crate) redact: Option<&'a str>,
    pub(crate) options: PutOptions,
    /// The query flag that selects how a sharp change is handled: `guard` or `ask`.
    pub(crate) on_change: Option<&'static str>,
}

impl<'a> UploadedFile<'a> {
    pub(super) fn new(name: &'a str, upload: &'a str, options: PutOptions) -> Self {
        Self { name, upload, options, ..Self::default() }
    }

    fn query(self) -> Vec<(&'a str, &'a str)> {
        let mut query = vec![("name", self.name)];
        if !self.upload.is_empty() {
            query.push(("upload", self.upload));
        }
        query.extend(self.schema.map(|schema| ("schema", schema)));
        query.extend(self.replaces.map(|replaced| ("replaces", replaced)));
        query.extend(self.conforms_to.iter().map(|name| ("conforms_to", name.as_str())));
        query.extend(self.part_of.map(|table| ("part_of", table)));
        query.extend(self.period.map(|period| ("period", period)));
        query.extend(self.redact.map(|change| ("redact", change)));
        query.extend(self.options.parameters());
        query.extend(self.on_change.map(|flag| (flag, "true")));
        query
    }
}

/// The fields of a report that describe how a file's tables are parsed.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct TableNotices {
    pub(crate) schemas: Vec<Value>,
    pub(crate) difference: Option<Difference>,
    pub(crate) conformance: Vec<FileConformance>,
    pub(crate) redaction: FileRedaction,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) corrected_parts: Vec<String>,
}

/// A preview of a file that has not been shared.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct FilePreview {
    pub(crate) name: String,
    pub(crate) edition: Edition,
    #[serde(default)]
    pub(crate) no_table: Option<String>,
    pub(crate) warnings: Vec<Finding>,
}

/// A dataset's files, with the status and warnings of their tables.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct FileList {
    pub(crate) files: Vec<ListedFile>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ListedFile {
    pub(crate) name: String,
    pub(crate) schema_status: Option<String>,
    pub(crate) warnings: Vec<Finding>,
    pub(crate) no_table: Option<String>,
    pub(crate) editions: Vec<ListedEdition>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ListedEdition {
    pub(crate) citation: String,
    pub(crate) changes: Option<dela_tables::diff::Counts>,
}

/// The difference between two editions of a file.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct TableChanges {
    pub(crate) name: String,
    pub(crate) edition: String,
    pub(crate) since: String,
    pub(crate) difference: dela_tables::diff::Difference,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) warnings: Vec<dela_tables::Warning>,
}

impl Client {
    pub(crate) fn table_changes(
        &self,
        dataset: &str,
        query: &[(&str, &str)],
    ) -> ApiResult<TableChanges> {
        self.get(&["datasets", dataset, "changes"], query)
    }

    /// `POST /api/v1/datasets/{id}/files?upload=`: shares an uploaded file.
    pub(crate) fn share_uploaded(
        &self,
        dataset: &str,
        file: UploadedFile<'_>,
    ) -> ApiResult<EditionReport> {
        self.post_empty(&["datasets", dataset, "files"], file.query())
    }

    /// `POST /api/v1/datasets/{id}/files`: shares the file in `body`, which has this many bytes.
    pub(crate) fn share_content(
        &self,
        dataset: &str,
        file: UploadedFile<'_>,
        body: &mut dyn std::io::Read,
        bytes: u64,
    ) -> ApiResult<EditionReport> {
        let upload = Upload {
            body,
            bytes,
            media_type: "application/octet-stream",
            format: None,
            base: None,
        };
        self.post(&["datasets", dataset, "files"], file.query(), upload)
    }

    /// `POST /api/v1/datasets?upload=`: publishes a dataset with an uploaded file.
    pub(crate) fn publish_uploaded(
        &self,
        dataset: &impl Serialize,
        file: UploadedFile<'_>,
    ) -> ApiResult<PublishReport> {
        // A new dataset names its specifications in the body.
        let query = UploadedFile { conforms_to: &[], on_change: None, ..file }.query();
        self.publish_as(dataset, PublishOptions::default(), query)
    }

    /// `POST /api/v1/previews`: reads an uploaded file without sharing it.
    pub(crate) fn preview(&self, file: UploadedFile<'_>) -> ApiResult<FilePreview> {
        // A preview shares nothing, so the parameters about sharing are left out.
        let options = PutOptions { dry_run: false, ..file.options };
        let file = UploadedFile { options, on_change: None, part_of: None, period: None, ..file };
        self.post_empty(&["previews"], file.query())
    }

    fn post_empty<T: ApiBody>(&self, path: &[&str], query: Vec<(&str, &str)>) -> ApiResult<T> {
        let body = &mut std::io::empty();
        let media_type = "application/octet-stream";
        let upload = Upload { body, bytes: 0, media_type, format: None, base: None };
        self.post(path, query, upload)
    }

    /// `GET /api/v1/datasets/{id}/files`: lists a dataset's files with their warnings. Release
    /// 0.1.0 lacks the route, so a 401, 404 or 405 gives an empty list.
    pub(crate) fn file_list(&self, dataset: &str, language: &str) -> Result<FileList, ClientError> {
        match self.get(&["datasets", dataset, "files"], &[("language", language)]) {
            Err(error) if matches!(error.status(), Some(401 | 404 | 405)) => {
                Ok(FileList::default())
            }
            answer => answer.map(|answer| answer.value),
        }
    }

    /// `GET /api/v1/datasets/{id}/schema`: returns the Table Schema of a table.
    pub(crate) fn schema(&self, dataset: &str, query: &[(&str, &str)]) -> ApiResult<Value> {
        self.get(&["datasets", dataset, "schema"], query)
    }

    /// `PUT /api/v1/datasets/{id}/schema`: signs a schema for a shared file.
    pub(crate) fn set_schema(
        &self,
        dataset: &str,
        query: &[(&str, &str)],
        schema: &[u8],
    ) -> ApiResult<EditionReport> {
        self.call_url(
            Method::PUT,
            &self.api_url(&["datasets", dataset, "schema"], query),
            Some(schema),
        )
    }
}
