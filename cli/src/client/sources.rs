//! Client methods for harvest sources, and for importing or checking a URL. All of them need a
//! token.

use dela_protocol::api::{
    CheckReport, ImportReport, NewSource, Source, SourceChange, SourceList, SourceReport,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use ureq::http::{Method, Request, header};

use super::{Answer, CheckOptions, Client, ClientError, EMPTY_BODY, ImportOptions, Withdrawing};

impl Client {
    /// `GET /api/v1/sources`: lists the sources.
    pub fn sources(&self) -> Result<Answer<SourceList>, ClientError> {
        self.with_the_token(Method::GET, &["sources"], &[], None::<&()>)
    }

    /// `GET /api/v1/sources/{id}`: returns one source.
    pub fn source(&self, id: &str) -> Result<Answer<Source>, ClientError> {
        self.with_the_token(Method::GET, &["sources", id], &[], None::<&()>)
    }

    /// `POST /api/v1/sources`: adds a source.
    pub fn add_source(&self, new: &NewSource) -> Result<Answer<Source>, ClientError> {
        self.with_the_token(Method::POST, &["sources"], &[], Some(new))
    }

    /// `PATCH /api/v1/sources/{id}`: changes a source's settings.
    pub fn change_source(
        &self,
        id: &str,
        change: &SourceChange,
    ) -> Result<Answer<Source>, ClientError> {
        self.with_the_token(Method::PATCH, &["sources", id], &[], Some(change))
    }

    /// `PATCH /api/v1/sources/{id}?withdraw_files=`: sets whether a source withdraws vanished
    /// datasets that have uploaded files.
    pub fn set_source_withdraws_files(
        &self,
        id: &str,
        is_set: bool,
    ) -> Result<Answer<Source>, ClientError> {
        let query = [("withdraw_files", if is_set { "true" } else { "false" })];
        self.with_the_token(Method::PATCH, &["sources", id], &query, Some(&SourceChange::default()))
    }

    /// `DELETE /api/v1/sources/{id}`: removes a source.
    pub fn remove_source(&self, id: &str) -> Result<Answer<Source>, ClientError> {
        self.with_the_token(Method::DELETE, &["sources", id], &[], None::<&()>)
    }

    /// `POST /api/v1/sources/{id}/run`: harvests a source now.
    pub fn run_source(&self, id: &str, dry_run: bool) -> Result<Answer<SourceReport>, ClientError> {
        let dry_run: &[_] = if dry_run { &[("dry_run", "true")] } else { &[] };
        self.with_the_token(Method::POST, &["sources", id, "run"], dry_run, None::<&()>)
    }

    /// Like [`Self::run_source`], and also withdraws vanished datasets that have uploaded files.
    pub fn run_source_withdrawing_files(
        &self,
        id: &str,
        dry_run: bool,
    ) -> Result<Answer<SourceReport>, ClientError> {
        let mut query = vec![("withdraw_files", "true")];
        query.extend(dry_run.then_some(("dry_run", "true")));
        self.with_the_token(Method::POST, &["sources", id, "run"], &query, None::<&()>)
    }

    /// `DELETE /api/v1/sources/{id}/run`: cancels a running harvest.
    pub fn cancel_source(&self, id: &str) -> Result<Answer<Source>, ClientError> {
        self.with_the_token(Method::DELETE, &["sources", id, "run"], &[], None::<&()>)
    }

    /// `POST /api/v1/sources/{id}/accept`: confirms the withdrawal of the datasets that have
    /// vanished from a source.
    pub fn accept_source(&self, id: &str) -> Result<Answer<SourceReport>, ClientError> {
        self.with_the_token(Method::POST, &["sources", id, "accept"], &[], None::<&()>)
    }

    /// Like [`Self::accept_source`], and also withdraws datasets that have uploaded files.
    pub fn accept_source_withdrawing_files(
        &self,
        id: &str,
    ) -> Result<Answer<SourceReport>, ClientError> {
        let query = [("withdraw_files", "true")];
        self.with_the_token(Method::POST, &["sources", id, "accept"], &query, None::<&()>)
    }

    /// `POST /api/v1/imports?address=`: imports a catalogue that the node fetches from a URL.
    pub fn import_from(
        &self,
        address: &str,
        options: ImportOptions,
    ) -> Result<Answer<ImportReport>, ClientError> {
        self.import_from_with(address, options, Withdrawing::default())
    }

    /// Like [`Self::import_from`], with a choice of which missing entries to withdraw.
    pub fn import_from_with(
        &self,
        address: &str,
        options: ImportOptions,
        withdrawing: Withdrawing,
    ) -> Result<Answer<ImportReport>, ClientError> {
        let mut query = vec![("address", address)];
        query.extend(options.parameters());
        query.extend(withdrawing.parameter());
        self.with_the_token(Method::POST, &["imports"], &query, None::<&()>)
    }

    /// `POST /api/v1/check?address=`: validates a catalogue that the node fetches from a URL.
    pub fn check_at(
        &self,
        address: &str,
        options: CheckOptions,
    ) -> Result<Answer<CheckReport>, ClientError> {
        let mut query = vec![("address", address)];
        query.extend(options.query());
        self.with_the_token(Method::POST, &["check"], &query, None::<&()>)
    }

    pub(super) fn with_the_token<T: DeserializeOwned + Serialize>(
        &self,
        method: Method,
        path: &[&str],
        query: &[(&str, &str)],
        body: Option<&impl Serialize>,
    ) -> Result<Answer<T>, ClientError> {
        let token = self.token.find(self)?;
        let path: Vec<&str> = ["api", "v1"].iter().chain(path).copied().collect();
        let needs_body = method == Method::POST || method == Method::PUT;
        let request = Request::builder()
            .method(method)
            .uri(self.node.url(&path, query))
            .header(header::ACCEPT, "application/json");
        let response = match body {
            None if needs_body => self.send(request, EMPTY_BODY, Some(&token))?,
            None => self.send(request, (), Some(&token))?,
            Some(body) => {
                let json =
                    serde_json::to_vec(body).expect("request bodies serialise without errors");
                let request = request.header(header::CONTENT_TYPE, "application/json");
                self.send(request, json, Some(&token))?
            }
        };
        self.read(response, Some(&token))
    }
}
