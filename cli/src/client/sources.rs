//! Client methods for harvest sources, and for importing or checking a URL. All of them need a
//! token.

use dela_protocol::api::{
    CheckReport, ImportReport, NewSource, Source, SourceChange, SourceList, SourceReport,
};
use ureq::http::Method;

use super::{ApiResult, CheckOptions, Client, ImportOptions, Withdrawing, flag_parameter};

impl Client {
    /// `GET /api/v1/sources`: lists the sources.
    pub fn sources(&self) -> ApiResult<SourceList> {
        self.call(Method::GET, &["sources"], &[])
    }

    /// `GET /api/v1/sources/{id}`: returns one source.
    pub fn source(&self, id: &str) -> ApiResult<Source> {
        self.call(Method::GET, &["sources", id], &[])
    }

    /// `POST /api/v1/sources`: adds a source.
    pub fn add_source(&self, new: &NewSource) -> ApiResult<Source> {
        self.call_with(Method::POST, &["sources"], &[], new)
    }

    /// `PATCH /api/v1/sources/{id}`: changes a source's settings.
    pub fn change_source(&self, id: &str, change: &SourceChange) -> ApiResult<Source> {
        self.call_with(Method::PATCH, &["sources", id], &[], change)
    }

    /// `PATCH /api/v1/sources/{id}?withdraw_files=`: sets whether a source withdraws vanished
    /// datasets that have uploaded files.
    pub fn set_source_withdraws_files(&self, id: &str, is_set: bool) -> ApiResult<Source> {
        let query = [("withdraw_files", if is_set { "true" } else { "false" })];
        self.call_with(Method::PATCH, &["sources", id], &query, &SourceChange::default())
    }

    /// `DELETE /api/v1/sources/{id}`: removes a source.
    pub fn remove_source(&self, id: &str) -> ApiResult<Source> {
        self.call(Method::DELETE, &["sources", id], &[])
    }

    /// `POST /api/v1/sources/{id}/run`: harvests a source now.
    pub fn run_source(&self, id: &str, dry_run: bool) -> ApiResult<SourceReport> {
        self.call(
            Method::POST,
            &["sources", id, "run"],
            flag_parameter("dry_run", dry_run).as_slice(),
        )
    }

    /// Like [`Self::run_source`], and also withdraws vanished datasets that have uploaded files.
    pub fn run_source_withdrawing_files(&self, id: &str, dry_run: bool) -> ApiResult<SourceReport> {
        let mut query = vec![("withdraw_files", "true")];
        query.extend(flag_parameter("dry_run", dry_run));
        self.call(Method::POST, &["sources", id, "run"], &query)
    }

    /// `DELETE /api/v1/sources/{id}/run`: cancels a running harvest.
    pub fn cancel_source(&self, id: &str) -> ApiResult<Source> {
        self.call(Method::DELETE, &["sources", id, "run"], &[])
    }

    /// `POST /api/v1/sources/{id}/accept`: confirms the withdrawal of the datasets that have
    /// vanished from a source.
    pub fn accept_source(&self, id: &str) -> ApiResult<SourceReport> {
        self.call(Method::POST, &["sources", id, "accept"], &[])
    }

    /// Like [`Self::accept_source`], and also withdraws datasets that have uploaded files.
    pub fn accept_source_withdrawing_files(&self, id: &str) -> ApiResult<SourceReport> {
        self.call(Method::POST, &["sources", id, "accept"], &[("withdraw_files", "true")])
    }

    /// `POST /api/v1/imports?address=`: imports a catalogue that the node fetches from a URL.
    pub fn import_from(&self, address: &str, options: ImportOptions) -> ApiResult<ImportReport> {
        self.import_from_with(address, options, Withdrawing::default())
    }

    /// Like [`Self::import_from`], with a choice of which missing entries to withdraw.
    pub fn import_from_with(
        &self,
        address: &str,
        options: ImportOptions,
        withdrawing: Withdrawing,
    ) -> ApiResult<ImportReport> {
        let mut query = vec![("address", address)];
        query.extend(options.parameters());
        query.extend(withdrawing.parameter());
        self.call(Method::POST, &["imports"], &query)
    }

    /// `POST /api/v1/check?address=`: validates a catalogue that the node fetches from a URL.
    pub fn check_at(&self, address: &str, options: CheckOptions) -> ApiResult<CheckReport> {
        let mut query = vec![("address", address)];
        query.extend(options.query());
        self.call(Method::POST, &["check"], &query)
    }
}
