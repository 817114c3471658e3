//! Client methods for resumable uploads (tus 1.0).

use std::io::Read;

use dela_protocol::api::{EditionReport, NewDataset, PublishReport};
use dela_protocol::id::FileId;
use ureq::SendBody;
use ureq::http::{Request, StatusCode, header};

use super::{ApiResult, Client, ClientError, EMPTY_BODY, UploadedFile, flag_parameter};

/// An upload in progress.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Begun {
    /// The upload's id, which is used to share the file once it is complete.
    pub id: String,
    /// The number of bytes that the node has received.
    pub offset: u64,
}

/// The options for sharing a file.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PutOptions {
    /// Whether to share the file despite privacy findings.
    pub anyway: bool,
    /// Whether to return a preview without sharing the file.
    pub dry_run: bool,
    /// The language of the findings: `sv` or `en`, or `None` for the node's default.
    pub language: Option<&'static str>,
}

impl PutOptions {
    pub(super) fn parameters(self) -> Vec<(&'static str, &'static str)> {
        let language = self.language.map(|language| ("language", language));
        let all = [
            flag_parameter("anyway", self.anyway),
            flag_parameter("dry_run", self.dry_run),
            language,
        ];
        all.into_iter().flatten().collect()
    }
}

impl Client {
    /// `POST /api/v1/uploads`: starts an upload, or returns the offset of an interrupted one.
    pub fn begin_upload(&self, file: &FileId, bytes: u64) -> Result<Begun, ClientError> {
        let url = self.api_url(&["uploads"], &[("blake3", &file.to_string())]);
        let token = self.token.find(self)?;
        let request = Request::post(url).header("upload-length", bytes);
        let mut response = self.send(request, EMPTY_BODY, Some(&token))?;

        let header_text = |name| response.headers().get(name)?.to_str().ok();
        // The upload's URL ends with its id.
        let id = header_text(header::LOCATION.as_str()).and_then(|url| url.rsplit('/').next());
        let offset = header_text("upload-offset").and_then(|offset| offset.parse().ok());
        match (response.status(), id, offset) {
            (StatusCode::CREATED, Some(id), Some(offset)) => {
                Ok(Begun { id: id.to_owned(), offset })
            }
            _ => Err(self.error_from_response(&mut response, Some(&token))),
        }
    }

    /// `PATCH /api/v1/uploads/{upload}`: sends the remaining `bytes` bytes of a file.
    pub fn go_on(&self, begun: &Begun, rest: &mut dyn Read, bytes: u64) -> Result<(), ClientError> {
        let token = self.token.find(self)?;
        let request = Request::patch(self.api_url(&["uploads", &begun.id], &[]))
            .header(header::CONTENT_TYPE, "application/offset+octet-stream")
            .header(header::CONTENT_LENGTH, bytes)
            .header("upload-offset", begun.offset);
        let response = self.send(request, SendBody::from_reader(rest), Some(&token))?;
        self.require_status(response, StatusCode::NO_CONTENT, Some(&token)).map(drop)
    }

    /// `POST /api/v1/datasets/{id}/files?upload=`: shares an uploaded file.
    pub fn put_upload(
        &self,
        dataset: &str,
        name: &str,
        upload: &str,
        options: PutOptions,
    ) -> ApiResult<EditionReport> {
        self.share_uploaded(dataset, UploadedFile::new(name, upload, options))
    }

    /// `POST /api/v1/datasets?upload=`: publishes a dataset with an uploaded file.
    pub fn publish_with(
        &self,
        dataset: &NewDataset,
        name: &str,
        upload: &str,
        options: PutOptions,
    ) -> ApiResult<PublishReport> {
        self.publish_uploaded(dataset, UploadedFile::new(name, upload, options))
    }
}
