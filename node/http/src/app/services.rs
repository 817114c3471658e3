//! Access to the optional services, which fails with an error response if one is missing.

use core::time::Duration;
use dela_core::harvest::source::SourceFault;
use dela_protocol::api::Source;
use dela_protocol::api::{ListingSettings, SourceChange};

use axum::extract::Request;
use axum::response::Response;
use dela_catalogue::language::Language;
use dela_core::federation::council::Council;
use dela_core::harvest::source::{Scheduler, Sources};
use dela_core::jobs::Jobs;
use dela_core::links::Links;
use dela_core::ops::mail::Mailer;
use dela_core::publish::ImportOutcome;
use dela_core::query::DatasetName;
use dela_core::replicas::Replicas;
use dela_core::reports::replicas::rules::{RuleChange, SubjectName};
use dela_core::reports::replicas::{Coverage, ReplicaReporter};
use dela_core::tasks::spawn_blocking;
use dela_os::clock::now;
use dela_protocol::api::{LinkList, MailReport, ReplicaRuleReport};

use crate::app::App;
use crate::error::{ApiError, ApiResult, HINT_API, Kind};
use crate::request::{blocking, run_to_completion};
use crate::response::attachment::send_private;

#[doc(hidden)]
impl App {
    /// Returns the harvest scheduler.
    pub fn scheduler(&self) -> ApiResult<&Scheduler> {
        self.scheduler.as_ref().ok_or_else(|| {
            ApiError::unavailable(
                "this node cannot fetch from URLs",
                "send the file in the request body instead: POST /api/v1/imports",
            )
        })
    }

    pub fn sources(&self) -> ApiResult<Sources> {
        Ok(self.scheduler()?.sources().clone())
    }

    /// Changes a source's settings, and lets the link checker follow them. It writes to the disk.
    #[doc(hidden)]
    pub fn change_source(
        &self,
        name: &str,
        change: &SourceChange,
        listing: &ListingSettings,
    ) -> ApiResult<Result<Source, SourceFault>> {
        let sources = self.sources()?;
        let changed = sources
            .change(name, change, now())
            .and_then(|_| sources.set_listing(name, listing, now()));
        self.links.iter().for_each(Links::refresh);
        Ok(changed)
    }

    /// Removes a source. Its entries are withdrawn too if they are listed, or if `withdraw` is set.
    #[doc(hidden)]
    pub async fn remove_source(&self, name: String, withdraw: bool) -> ApiResult<Source> {
        let scheduler = self.scheduler()?.clone();
        if withdraw || scheduler.sources().listing(&name).base.listed == Some(true) {
            let remove = async move { scheduler.remove_with_entries::<ApiError>(&name).await };
            return run_to_completion(remove).await;
        }
        blocking(move || scheduler.sources().remove(&name)).await
    }

    pub(crate) fn replica_service(&self) -> ApiResult<&Replicas> {
        self.replicas.as_ref().ok_or_else(|| {
            let hint = "this node was started without one; `delad` always has one";
            ApiError::unavailable("this node has no replica service", hint)
        })
    }

    /// Returns a reporter for one request. Its methods block.
    pub fn replica_reporter(&self, language: Language) -> ApiResult<ReplicaReporter<'_>> {
        Ok(ReplicaReporter::new(&self.index, self.replica_service()?, language))
    }

    /// Starts the checks of a dataset's holders that are due, and waits at most `wait` for holders
    /// that have not responded before.
    pub async fn check_holders(
        &self,
        dataset: DatasetName,
        coverage: Coverage,
        wait: Duration,
    ) -> ApiResult<()> {
        let replicas = self.replica_service()?;
        let index = self.index.clone();
        let keys = blocking(move || {
            let record = index.record(&dataset)?;
            let files = index.public_files(&record.agency(), &record.entity())?;
            Ok::<_, ApiError>(coverage.keys(record.agency(), &files))
        });

        let keys = keys.await?;
        if !keys.is_empty() {
            replicas.inspect(&keys, wait).await;
        }
        Ok(())
    }

    /// Changes a pin or an exclusion. The change completes even if the client disconnects.
    pub async fn change_replica_rule(
        &self,
        subject: SubjectName,
        change: RuleChange,
        language: Language,
    ) -> ApiResult<ReplicaRuleReport> {
        let app = self.clone();
        let replicas = self.replica_service()?.clone();
        let plan = blocking(move || {
            Ok::<_, ApiError>(app.replica_reporter(language)?.plan(&subject, change)?)
        });
        let plan = plan.await?;
        run_to_completion(async move { plan.apply(&replicas).await }).await
    }

    /// Returns the council service.
    pub fn council(&self) -> ApiResult<Council> {
        self.council
            .clone()
            .ok_or_else(|| ApiError::unavailable("this node is not part of a federation", HINT_API))
    }

    #[must_use]
    pub fn with_jobs(self, jobs: Jobs) -> Self {
        self.with_state_change(|state| state.jobs = Some(jobs))
    }

    #[must_use]
    pub fn with_mailer(self, mailer: Option<Mailer>) -> Self {
        self.with_state_change(|state| state.mailer = mailer.map(Into::into))
    }

    pub fn jobs(&self) -> ApiResult<Jobs> {
        self.jobs.clone().ok_or_else(|| ApiError::unavailable("this node runs no jobs", HINT_API))
    }

    /// Sends a test message to the recipients of e-mail.
    pub async fn test_mail(&self) -> ApiResult<MailReport> {
        const HINT: &str = "check `[mail]` in delad.toml, and reload the node";
        let unset = || ApiError::new(Kind::NotFound, "no mail server is set", HINT);
        let mailer = self.mailer.clone().ok_or_else(unset)?;
        let mut report = MailReport::default();
        report.recipients = mailer.recipients();
        spawn_blocking(move || mailer.test())
            .await?
            .map_err(|error| ApiError::new(Kind::BadSource, error, HINT))?;
        Ok(report)
    }

    /// Fetches the link with a URL now, or those of a dataset, or else all.
    pub async fn fetch_links(&self, name: Option<&str>) -> ApiResult<LinkList> {
        // The name is that of a dataset, or a link's URL.
        let mut named_dataset = None;
        if let Some(dataset_name) = name.and_then(|name| name.parse().ok()) {
            named_dataset = self.publisher.own_dataset(dataset_name).await.ok();
        }

        let is_selected = |dataset, url: &str| match name {
            Some(name) => named_dataset == Some(dataset) || name == url,
            None => true,
        };
        let list = self.links()?.fetch_now(is_selected);
        if list.links.is_empty() {
            let hint = "`dela links` lists the links, and `dela links on` finds new ones";
            return Err(ApiError::new(Kind::NotFound, "no such link is being checked", hint));
        }
        Ok(list)
    }

    /// Returns the link checker.
    pub fn links(&self) -> ApiResult<&Links> {
        self.links.as_ref().ok_or_else(|| {
            let hint = "upload the files instead: POST /api/v1/datasets/{id}/files";
            ApiError::unavailable("this node has no link checker", hint)
        })
    }

    /// Turns link checking on or off. Turning it on checks all links now, including those that an
    /// ordinary removal has paused.
    pub async fn set_link_checking(&self, is_on: bool) -> ApiResult<()> {
        let links = self.links()?.clone();
        if is_on {
            self.publisher.resume_ordinary_links().await?;
        }
        blocking(move || links.turn(is_on, now()).map_err(|error| ApiError::internal(&error))).await
    }

    /// Takes over the datasets that other members list for the agency, and fetches their files.
    pub async fn take_over(
        &self,
        address: Option<String>,
    ) -> ApiResult<dela_protocol::api::TakeoverReport> {
        let report = self.scheduler()?.take_over::<ApiError>(address).await?;
        if report.without_files > 0 {
            self.set_link_checking(true).await?;
        }
        Ok(report)
    }

    /// Clears a report's count of unread links, unless the node has a link checker that could be
    /// turned on.
    pub fn clear_unread_links(&self, mut report: ImportOutcome) -> ImportOutcome {
        let is_possible = self.links.as_ref().is_some_and(|links| !links.is_on());
        if !is_possible {
            report.base.unread_links = 0;
        }
        report
    }

    /// Responds with a file in the trash.
    pub async fn send_trashed(&self, id: &str, request: Request) -> ApiResult<Response> {
        let (file, path) = self.publisher.trashed_file(id).await?;
        send_private(&path, file.name.as_ref().unwrap_or(&file.id), request).await
    }

    /// Responds with the file of a held edition.
    pub async fn send_held(&self, id: &str, request: Request) -> ApiResult<Response> {
        let (name, file) = self.publisher.held_download(id).await?;
        send_private(file.path(), &name, request).await
    }
}
