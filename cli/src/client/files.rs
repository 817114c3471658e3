//! Client methods that share, download and remove the files of a dataset.

use std::io::{self, Read};

use dela_protocol::api::EditionReport;
use dela_protocol::id::FileId;
use ureq::http::{Request, StatusCode, header};

use super::{ApiResult, Client, ClientError, ResponseReader, Upload, flag_parameter};

impl Client {
    /// `POST /api/v1/datasets/{id}/files`: shares a file as part of a dataset.
    pub fn put<'a>(
        &self,
        dataset: &str,
        name: &'a str,
        anyway: bool,
        language: Option<&'static str>,
        upload: Upload<'a>,
    ) -> ApiResult<EditionReport> {
        let mut query = vec![("name", name)];
        query.extend(flag_parameter("anyway", anyway));
        query.extend(language.map(|language| ("language", language)));
        self.post(&["datasets", dataset, "files"], query, upload)
    }

    /// `GET /dataset/{id}/file/{name}`: downloads the newest edition of a file.
    pub fn file(&self, dataset: &str, name: &str) -> Result<Box<dyn Read>, ClientError> {
        self.download_file(&self.node.url(&["dataset", dataset, "file", name], &[]), None)
    }

    /// `GET /dataset/{id}/file/{name}?edition=`: downloads an edition from `offset` on.
    pub(crate) fn edition_from(
        &self,
        dataset: &str,
        name: &str,
        edition: &FileId,
        offset: u64,
    ) -> Result<Box<dyn Read>, ClientError> {
        let edition = edition.to_string();
        let query = [("edition", edition.as_str())];
        let mut request = Request::get(self.node.url(&["dataset", dataset, "file", name], &query));
        if offset > 0 {
            request = request.header(header::RANGE, format!("bytes={offset}-"));
        }

        let mut response = self.send(request, (), None)?;
        let bytes_to_skip = match response.status() {
            // A proxy may ignore the range, and send the file from its start.
            StatusCode::OK => offset,
            StatusCode::PARTIAL_CONTENT if offset > 0 => 0,
            _ => return Err(self.error_from_response(&mut response, None)),
        };

        let mut body = response.into_body().into_reader();
        io::copy(&mut body.by_ref().take(bytes_to_skip), &mut io::sink())
            .map_err(|error| self.interruption_error(&error.into()))?;
        Ok(Box::new(ResponseReader { body, node: self.node.to_string() }))
    }

    /// `DELETE /api/v1/datasets/{id}/files`: removes a file with all its editions.
    pub fn take_back(&self, dataset: &str, name: &str) -> Result<(), ClientError> {
        self.delete_files(dataset, &[("name", name)])
    }

    /// `DELETE /api/v1/datasets/{id}/files?edition=`: erases one edition of a file.
    pub fn take_back_edition(
        &self,
        dataset: &str,
        name: &str,
        edition: &FileId,
    ) -> Result<(), ClientError> {
        let edition = edition.to_string();
        self.delete_files(dataset, &[("name", name), ("edition", &edition), ("trash", "false")])
    }

    fn delete_files(&self, dataset: &str, query: &[(&str, &str)]) -> Result<(), ClientError> {
        let url = self.api_url(&["datasets", dataset, "files"], query);
        let token = Some(&self.token.find(self)?);
        let response = self.send(Request::delete(url), (), token)?;
        self.require_status(response, StatusCode::NO_CONTENT, token).map(drop)
    }
}
