//! Client methods that remove a file with a report, and resume paused links.

use dela_protocol::api::{PausedLinkList, RemovalReport};
use dela_protocol::id::FileId;
use ureq::http::{Method, Request, StatusCode};

use super::{ApiResult, Client, ClientError, build_query, flag_parameter};

impl Client {
    /// `DELETE /api/v1/datasets/{id}/files`: removes a file or one edition. Nodes of release 0.2.0
    /// return no report.
    pub(crate) fn remove_file(
        &self,
        dataset: &str,
        name: &str,
        edition: Option<FileId>,
        is_personal_data: bool,
        to_trash: bool,
    ) -> Result<RemovalReport, ClientError> {
        let mut query = vec![("name", name)];
        let edition = edition.map(|hash| hash.to_string());
        query.extend(edition.as_deref().map(|hash| ("edition", hash)));
        query.extend(flag_parameter("personal_data", is_personal_data));
        query.push(("trash", if to_trash { "true" } else { "false" }));

        let url = self.api_url(&["datasets", dataset, "files"], &query);
        let token = self.token.find(self)?;
        let request = Request::delete(url).header("prefer", "return=representation");
        let response = self.send(request, (), Some(&token))?;
        if response.status() == StatusCode::NO_CONTENT {
            return Ok(RemovalReport::default());
        }
        Ok(self.read_json(response, Some(&token))?.value)
    }

    /// `GET /api/v1/links/paused`: lists the paused links.
    pub(crate) fn paused_links(&self) -> ApiResult<PausedLinkList> {
        self.call(Method::GET, &["links", "paused"], &[])
    }

    /// `POST /api/v1/datasets/{id}/links/resume`: resumes a dataset's paused links.
    pub(crate) fn resume_links(
        &self,
        dataset: &str,
        name: Option<&str>,
    ) -> ApiResult<PausedLinkList> {
        self.call(
            Method::POST,
            &["datasets", dataset, "links", "resume"],
            &build_query(&[("name", name)]),
        )
    }
}
