//! Client methods that check, import, publish and withdraw catalogue entries.

use std::io::Read;

use dela_protocol::api::{CheckReport, ImportReport, NewDataset, PublishReport};
use ureq::http::{Method, Request, header};

use super::{Answer, Client, ClientError, Upload};
use crate::format::Profile;

/// How to check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CheckOptions {
    /// By whose rules.
    pub profile: Profile,
    /// The language to tell in what is found: `sv` or `en`.
    pub language: &'static str,
}

impl CheckOptions {
    /// Returns what to ask for; the node's own defaults need not be said.
    pub(super) fn query(self) -> Vec<(&'static str, &'static str)> {
        let language = Some(self.language).filter(|language| *language != "en");
        let language = language.map(|language| ("language", language));
        self.profile.query().iter().copied().chain(language).collect()
    }
}

/// How to import.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ImportOptions {
    /// Only tell what would change.
    pub dry_run: bool,
    /// Also when much of the catalogue would be withdrawn.
    pub allow_shrink: bool,
    /// Not when a check finds errors.
    pub strict: bool,
    /// The language to tell in what is found: `sv` or `en`; the node's own where
    /// it is `None`.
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

/// What an import withdraws of the entries that its input lacks.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Withdrawing {
    /// Nothing: the import only adds and changes.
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

/// How to publish one dataset.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PublishOptions {
    /// Not when a check finds errors.
    pub strict: bool,
    /// The language to tell in what is found: `sv` or `en`; the node's own where
    /// it is `None`.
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
    /// `POST /api/v1/imports`: makes the agency's catalogue equal to a file.
    pub fn import(
        &self,
        upload: Upload<'_>,
        options: ImportOptions,
    ) -> Result<Answer<ImportReport>, ClientError> {
        self.import_with(upload, options, Withdrawing::default())
    }

    /// Like [`Self::import`], with a choice of what to withdraw.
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

    /// `POST /api/v1/check`: tells what should be mended in a file.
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

    pub(super) fn publish_as(
        &self,
        dataset: &NewDataset,
        options: PublishOptions,
        mut query: Vec<(&str, &str)>,
    ) -> Result<Answer<PublishReport>, ClientError> {
        let json = serde_json::to_vec(dataset).expect("a new dataset has only texts");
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

    /// `POST /api/v1/withdrawals`: withdraws everything, but what a source keeps.
    pub fn withdraw_all(&self, dry_run: bool) -> Result<Answer<ImportReport>, ClientError> {
        let dry_run = dry_run.then_some(("dry_run", "true"));
        self.with_the_token(Method::POST, &["withdrawals"], dry_run.as_slice(), None::<&()>)
    }
}
