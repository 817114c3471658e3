//! Client methods that remove a file with a report, and resume paused links.

use dela_protocol::api::{PausedLinkList, RemovalReport};
use dela_protocol::id::FileId;
use ureq::http::{Method, Request, StatusCode};

use super::{Answer, Client, ClientError};

impl Client {
    /// `DELETE /api/v1/datasets/{id}/files`: removes a file or one edition. Nodes of release 0.2.0
    /// return no report.
    pub(crate) fn remove_file(
        &self,
        dataset: &str,
        name: &str,
        edition: Option<FileId>,
        is_personal_data: bool,
    ) -> Result<RemovalReport, ClientError> {
        let (mut query, edition) = (vec![("name", name)], edition.map(|hash| hash.to_string()));
        query.extend(edition.as_deref().map(|hash| ("edition", hash)));
        query.extend(is_personal_data.then_some(("personal_data", "true")));
        let url = self.node.url(&["api", "v1", "datasets", dataset, "files"], &query);
        let token = self.token.find(self)?;
        let request = Request::delete(url).header("prefer", "return=representation");
        let response = self.send(request, (), Some(&token))?;
        if response.status() == StatusCode::NO_CONTENT {
            return Ok(RemovalReport::default());
        }
        Ok(self.read(response, Some(&token))?.value)
    }

    /// `GET /api/v1/links/paused`: lists the paused links.
    pub(crate) fn paused_links(&self) -> Result<Answer<PausedLinkList>, ClientError> {
        self.with_the_token(Method::GET, &["links", "paused"], &[], None::<&()>)
    }

    /// `POST /api/v1/datasets/{id}/links/resume`: resumes a dataset's paused links.
    pub(crate) fn resume_links(
        &self,
        dataset: &str,
        name: Option<&str>,
    ) -> Result<Answer<PausedLinkList>, ClientError> {
        let query = Vec::from_iter(name.map(|name| ("name", name)));
        let path = ["datasets", dataset, "links", "resume"];
        self.with_the_token(Method::POST, &path, &query, None::<&()>)
    }
}
