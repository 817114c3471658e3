//! Client methods that check, import, publish and withdraw catalogue entries.

use std::io::Read;

use dela_protocol::api::{CheckReport, DatasetPatch, ImportReport, NewDataset, PublishReport};
use ureq::http::Method;

use super::{ApiResult, Client, Upload, build_query, flag_parameter};
use crate::format::Profile;

/// The options for validating a catalogue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CheckOptions {
    /// The profile to validate against.
    pub profile: Profile,
    /// The language of the findings: `sv` or `en`.
    pub language: &'static str,
}

impl CheckOptions {
    /// Returns the query parameters, omitting those that have the node's default value.
    pub(super) fn query(self) -> Vec<(&'static str, &'static str)> {
        let language = Some(self.language).filter(|language| *language != "en");
        let language = language.map(|language| ("language", language));
        self.profile.query().iter().copied().chain(language).collect()
    }
}

/// The options for an import.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ImportOptions {
    /// Whether to report the changes without applying them.
    pub dry_run: bool,
    /// Whether to import even if much of the catalogue would be withdrawn.
    pub allow_shrink: bool,
    /// Whether to reject the import if validation finds errors.
    pub strict: bool,
    /// The language of the findings: `sv` or `en`, or `None` for the node's default.
    pub language: Option<&'static str>,
}

impl ImportOptions {
    pub(super) fn parameters(self) -> Vec<(&'static str, &'static str)> {
        let mut query = Vec::from_iter(flag_parameter("dry_run", self.dry_run));
        query.extend(flag_parameter("allow_shrink", self.allow_shrink));
        query.extend(PublishOptions { strict: self.strict, language: self.language }.parameters());
        query
    }
}

/// Selects the entries to withdraw among those that are missing from an import's input.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Withdrawing {
    /// None of them: the import only adds and updates entries.
    Nothing,
    /// All of them, except datasets that have uploaded files.
    #[default]
    WithoutFiles,
    /// All of them. Uploaded files move to the trash.
    All,
}

impl Withdrawing {
    pub(super) fn parameter(self) -> Option<(&'static str, &'static str)> {
        match self {
            Self::Nothing => Some(("add_only", "true")),
            Self::WithoutFiles => None,
            Self::All => Some(("withdraw_files", "true")),
        }
    }
}

/// The options for publishing one dataset.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PublishOptions {
    /// Whether to reject the dataset if validation finds errors.
    pub strict: bool,
    /// The language of the findings: `sv` or `en`, or `None` for the node's default.
    pub language: Option<&'static str>,
}

impl PublishOptions {
    fn parameters(self) -> Vec<(&'static str, &'static str)> {
        build_query(&[("strict", self.strict.then_some("true")), ("language", self.language)])
    }
}

impl Client {
    /// `POST /api/v1/imports`: updates the agency's catalogue to match a file.
    pub fn import(&self, upload: Upload<'_>, options: ImportOptions) -> ApiResult<ImportReport> {
        self.import_with(upload, options, Withdrawing::default())
    }

    /// Like [`Self::import`], with a choice of which missing entries to withdraw.
    pub fn import_with(
        &self,
        upload: Upload<'_>,
        options: ImportOptions,
        withdrawing: Withdrawing,
    ) -> ApiResult<ImportReport> {
        let mut query = options.parameters();
        query.extend(withdrawing.parameter());
        self.post(&["imports"], query, upload)
    }

    /// `POST /api/v1/check`: validates a file and returns the findings.
    pub fn check(&self, upload: Upload<'_>, options: CheckOptions) -> ApiResult<CheckReport> {
        self.post_upload(&["check"], options.query(), upload, None)
    }

    /// `POST /api/v1/datasets`: publishes one dataset.
    pub fn publish(
        &self,
        dataset: &NewDataset,
        options: PublishOptions,
    ) -> ApiResult<PublishReport> {
        self.publish_as(dataset, options, Vec::new())
    }

    /// Like [`Self::publish`], but accepts the fields that were added after [`NewDataset`] was
    /// released, and extra query parameters.
    pub(crate) fn publish_as(
        &self,
        dataset: &impl serde::Serialize,
        options: PublishOptions,
        mut query: Vec<(&str, &str)>,
    ) -> ApiResult<PublishReport> {
        let json = serde_json::to_vec(dataset).expect("a new dataset serialises without errors");
        let bytes = json.len() as u64;
        let media_type = "application/json";
        let body: &mut dyn Read = &mut json.as_slice();
        query.extend(options.parameters());
        let upload = Upload { body, bytes, media_type, format: None, base: None };
        self.post(&["datasets"], query, upload)
    }

    /// `POST /api/v1/datasets`: publishes one dataset, described in RDF.
    pub fn publish_rdf(
        &self,
        upload: Upload<'_>,
        options: PublishOptions,
    ) -> ApiResult<PublishReport> {
        self.publish_rdf_with(upload, options, Vec::new())
    }

    /// Like [`Self::publish_rdf`], with extra query parameters.
    pub(crate) fn publish_rdf_with(
        &self,
        upload: Upload<'_>,
        options: PublishOptions,
        query: Vec<(&'static str, &'static str)>,
    ) -> ApiResult<PublishReport> {
        self.post(&["datasets"], [query, options.parameters()].concat(), upload)
    }

    /// `PATCH /api/v1/datasets/{id}`: changes some fields of a dataset.
    pub(crate) fn edit(
        &self,
        id: &str,
        patch: &DatasetPatch,
        options: PublishOptions,
        dry_run: bool,
    ) -> ApiResult<PublishReport> {
        let mut query = options.parameters();
        query.extend(flag_parameter("dry_run", dry_run));
        self.call_with(Method::PATCH, &["datasets", id], &query, patch)
    }

    /// `DELETE /api/v1/datasets/{id}`: withdraws one dataset.
    pub fn withdraw(&self, id: &str, reason: &str) -> ApiResult<PublishReport> {
        self.call(Method::DELETE, &["datasets", id], &[("reason", reason)])
    }

    /// `POST /api/v1/withdrawals`: withdraws all entries except those that a source manages.
    pub fn withdraw_all(&self, dry_run: bool) -> ApiResult<ImportReport> {
        self.call(Method::POST, &["withdrawals"], flag_parameter("dry_run", dry_run).as_slice())
    }
}
