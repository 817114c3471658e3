//! Client methods that check, import, publish and withdraw catalogue entries.

use std::io::Read;

use dela_protocol::api::{CheckReport, ImportReport, NewDataset, PublishReport};
use ureq::http::{Method, Request, header};

use super::{Answer, Client, ClientError, Upload};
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
        let flags = [
            ("dry_run", self.dry_run),
            ("allow_shrink", self.allow_shrink),
            ("strict", self.strict),
        ];
        let flags = flags.into_iter().filter(|(_, is_set)| *is_set).map(|(name, _)| (name, "true"));
        flags.chain(self.language.map(|language| ("language", language))).collect()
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
        let strict = self.strict.then_some(("strict", "true"));
        let language = self.language.map(|language| ("language", language));
        strict.into_iter().chain(language).collect()
    }
}

impl Client {
    /// `POST /api/v1/imports`: updates the agency's catalogue to match a file.
    pub fn import(
        &self,
        upload: Upload<'_>,
        options: ImportOptions,
    ) -> Result<Answer<ImportReport>, ClientError> {
        self.import_with(upload, options, Withdrawing::default())
    }

    /// Like [`Self::import`], with a choice of which missing entries to withdraw.
    pub fn import_with(
        &self,
        upload: Upload<'_>,
        options: ImportOptions,
        withdrawing: Withdrawing,
    ) -> Result<Answer<ImportReport>, ClientError> {
        let mut query = options.parameters();
        query.extend(withdrawing.parameter());
        self.post(&["imports"], query, upload, true)
    }

    /// `POST /api/v1/check`: validates a file and returns the findings.
    pub fn check(
        &self,
        upload: Upload<'_>,
        options: CheckOptions,
    ) -> Result<Answer<CheckReport>, ClientError> {
        self.post(&["check"], options.query(), upload, false)
    }

    /// `POST /api/v1/datasets`: publishes one dataset.
    pub fn publish(
        &self,
        dataset: &NewDataset,
        options: PublishOptions,
    ) -> Result<Answer<PublishReport>, ClientError> {
        self.publish_as(dataset, options, Vec::new())
    }

    /// Like [`Self::publish`], but accepts the fields that were added after [`NewDataset`] was
    /// released, and extra query parameters.
    pub(crate) fn publish_as(
        &self,
        dataset: &impl serde::Serialize,
        options: PublishOptions,
        mut query: Vec<(&str, &str)>,
    ) -> Result<Answer<PublishReport>, ClientError> {
        let json = serde_json::to_vec(dataset).expect("a new dataset serialises without errors");
        let bytes = u64::try_from(json.len()).unwrap_or(u64::MAX);
        let media_type = "application/json";
        let body: &mut dyn Read = &mut json.as_slice();
        query.extend(options.parameters());
        let upload = Upload { body, bytes, media_type, format: None, base: None };
        self.post(&["datasets"], query, upload, true)
    }

    /// `POST /api/v1/datasets`: publishes one dataset, described in RDF.
    pub fn publish_rdf(
        &self,
        upload: Upload<'_>,
        options: PublishOptions,
    ) -> Result<Answer<PublishReport>, ClientError> {
        self.post(&["datasets"], options.parameters(), upload, true)
    }

    /// `DELETE /api/v1/datasets/{id}`: withdraws one dataset.
    pub fn withdraw(&self, id: &str, reason: &str) -> Result<Answer<PublishReport>, ClientError> {
        let url = self.node.url(&["api", "v1", "datasets", id], &[("reason", reason)]);
        let token = self.token.find(self)?;
        let request = Request::delete(url).header(header::ACCEPT, "application/json");
        let response = self.send(request, (), Some(&token))?;
        self.read(response, Some(&token))
    }

    /// `POST /api/v1/withdrawals`: withdraws all entries except those that a source manages.
    pub fn withdraw_all(&self, dry_run: bool) -> Result<Answer<ImportReport>, ClientError> {
        let dry_run = dry_run.then_some(("dry_run", "true"));
        self.with_the_token(Method::POST, &["withdrawals"], dry_run.as_slice(), None::<&()>)
    }
}
