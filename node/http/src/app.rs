//! The state that all handlers share: the services of the node, its access rules and its limits.

mod services;

use core::convert::Infallible;
use core::ops::Deref;
use dela_core::tables::sql::SqlSettings;
use dela_tables::specification::PopulationTable;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use dela_catalogue::language::Language;
use dela_core::combined::{CombinedSettings, Combiner};
use dela_core::config::FullConfig;
use dela_core::erased::Erased;
use dela_core::federation::council::Council;
use dela_core::federation::own_details::OwnDetails;
use dela_core::files::cache::FileCache;
use dela_core::files::keyed_limit::KeyedLimit;
use dela_core::harvest::source::Scheduler;
use dela_core::jobs::Jobs;
use dela_core::links::Links;
use dela_core::oidc::Provider;
use dela_core::ops::disk_usage::DiskMeter;
use dela_core::ops::health::DataFolder;
use dela_core::ops::mail::Mailer;
use dela_core::ops::problems::ProblemTracker;
use dela_core::ops::problems::next_start::StartCheck;
use dela_core::ops::problems::settings::SettingFault;
use dela_core::ops::webhook::{Notice, Notifications};
use dela_core::publish::community::inbox::Inbox;
use dela_core::publish::storage::edition_files::EditionFiles;
use dela_core::publish::{Publisher, Withdrawals};
use dela_core::query::{Index, IndexError};
use dela_core::replicas::Replicas;
use dela_core::reports::health::HealthReporter;
use dela_core::site::Site;
use dela_core::tables::Tables;
use dela_core::tasks::TaskMonitor;
use dela_core::telemetry::Metrics;
use dela_core::usage::UsageCounter;
use dela_p2p::ws_inbound::Call;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use crate::access::Access;
use crate::limits::Limits;
use crate::response::cache::ResponseCache;
use crate::response::results::ResultCache;
use crate::session::{AnyWorkspace, Sessions};

/// A handle to the state that all handlers share. It is a single pointer, because axum clones it
/// for every route, layer and request.
#[derive(Debug, Clone)]
pub struct App(Erased<AppState>);

impl Deref for App {
    type Target = AppState;

    fn deref(&self) -> &AppState {
        &self.0
    }
}

/// Lets a handler take the state as `app: App`.
impl FromRequestParts<Self> for App {
    type Rejection = Infallible;

    async fn from_request_parts(_: &mut Parts, app: &Self) -> Result<Self, Infallible> {
        Ok(app.clone())
    }
}

/// The sign-in sessions of a node, which outlast its move to another federation.
#[derive(Debug, Clone)]
pub struct SignIns(Sessions<AnyWorkspace>);

impl SignIns {
    /// Discards unfinished drafts and uploads, which refer to the previous store.
    pub fn discard_work(&self) {
        self.0.for_each_workspace(|workspace| *workspace = AnyWorkspace::default());
    }
}

/// The contents of an [`App`].
#[doc(hidden)]
#[derive(Debug, Clone)]
pub struct AppState {
    pub index: Index,
    pub publisher: Publisher,
    pub scheduler: Option<Scheduler>,
    pub access: Access,
    pub(crate) metrics: Metrics,
    pub stop: CancellationToken,
    pub limits: Arc<Limits>,
    pub(crate) response_cache: ResponseCache,
    pub(crate) results: ResultCache,
    /// One permit for each export, so that concurrent requests write it once.
    pub(crate) export_writers: Arc<KeyedLimit<[u8; 32]>>,
    pub sessions: Sessions<AnyWorkspace>,
    pub withdrawals: Option<Withdrawals>,
    pub council: Option<Council>,
    pub(crate) file_cache: Option<FileCache>,
    pub tables: Tables,
    pub sql: SqlSettings,
    pub population: PopulationTable,
    pub replicas: Option<Replicas>,
    pub links: Option<Links>,
    pub(crate) jobs: Option<Jobs>,
    pub mailer: Option<Arc<Mailer>>,
    pub inbox: Option<Inbox>,
    pub usage_counter: Option<UsageCounter>,
    /// The site as the settings describe it. Pages use [`App::current_site`].
    pub site: Arc<Site>,
    pub own_details: Option<OwnDetails>,
    pub oidc: Option<Arc<Provider>>,
    pub(crate) folder: DataFolder,
    pub(crate) disk: Option<DiskMeter>,
    setting_faults: Vec<SettingFault>,
    start_check: Option<StartCheck>,
    pub problems: ProblemTracker,
    task_monitor: TaskMonitor,
    pub(crate) inbound_peers: Option<mpsc::Sender<Call>>,
}

impl App {
    /// Creates the shared state. Event streams and downloads end when `stop` is cancelled.
    pub fn new(
        index: Index,
        publisher: Publisher,
        access: Access,
        metrics: Metrics,
        stop: CancellationToken,
    ) -> Self {
        let files = EditionFiles::new(publisher.clone(), None);
        let settings = CombinedSettings::default();
        Self(Erased::new(AppState {
            tables: Tables::new(index.clone(), files, settings, stop.clone()),
            index,
            publisher,
            scheduler: None,
            access,
            metrics,
            stop,
            limits: Arc::default(),
            response_cache: ResponseCache::default(),
            results: ResultCache::default(),
            export_writers: Arc::new(KeyedLimit::new(1)),
            sessions: Sessions::default(),
            withdrawals: None,
            council: None,
            file_cache: None,
            sql: SqlSettings::default(),
            population: PopulationTable::default(),
            replicas: None,
            links: None,
            jobs: None,
            mailer: None,
            inbox: None,
            usage_counter: None,
            site: Arc::default(),
            own_details: None,
            oidc: None,
            folder: DataFolder::default(),
            disk: None,
            setting_faults: Vec::new(),
            start_check: None,
            problems: ProblemTracker::default(),
            task_monitor: TaskMonitor::default(),
            inbound_peers: None,
        }))
    }

    fn with_state_change(self, change: impl FnOnce(&mut AppState)) -> Self {
        let mut state = AppState::clone(&self);
        change(&mut state);
        Self(Erased::new(state))
    }

    /// Lets staff change the agency's details in the web UI.
    #[must_use]
    pub fn with_own_details(self, own_details: OwnDetails) -> Self {
        self.with_state_change(|state| state.own_details = Some(own_details))
    }

    /// Returns the site, with the details that were saved in the web UI.
    #[doc(hidden)]
    pub fn current_site(&self) -> Arc<Site> {
        self.own_details.as_ref().map_or_else(|| Arc::clone(&self.site), OwnDetails::site)
    }

    /// Enables single sign-on, if there is an identity provider.
    #[must_use]
    pub fn with_oidc(self, provider: Option<Provider>) -> Self {
        self.with_state_change(|state| state.oidc = provider.map(Arc::new))
    }

    /// Returns the sign-in sessions, for [`Self::with_sign_ins`].
    pub fn sign_ins(&self) -> SignIns {
        SignIns(self.sessions.clone())
    }

    /// Continues the sign-in sessions from before a move, if there was one.
    #[must_use]
    pub fn with_sign_ins(self, sign_ins: Option<SignIns>) -> Self {
        let Some(SignIns(sessions)) = sign_ins else { return self };
        self.with_state_change(|state| state.sessions = sessions)
    }

    /// Sets the agency's branding and its own pages in the web UI.
    #[must_use]
    pub fn with_site(self, site: Site) -> Self {
        self.with_state_change(|state| state.site = Arc::new(site))
    }

    /// Enables imports from URLs and the harvesting of sources.
    #[must_use]
    pub fn with_scheduler(self, scheduler: Scheduler) -> Self {
        self.with_state_change(|state| state.scheduler = Some(scheduler))
    }

    /// Includes the data folder in the health checks.
    #[must_use]
    pub fn with_data_folder(self, folder: DataFolder) -> Self {
        self.with_state_change(|state| {
            state.problems = ProblemTracker::open(&folder);
            state.folder = folder;
        })
    }

    /// Reports the faults of the settings, and the use of the disk against their limits.
    #[doc(hidden)]
    #[must_use]
    pub fn reporting_on(self, config: &FullConfig) -> Self {
        self.with_state_change(|state| {
            state.disk = Some(DiskMeter::new(&config.base.data, config.disk_limits()));
            state.setting_faults = config.faults();
        })
    }

    /// Reports as a problem that the node could not start again.
    #[must_use]
    pub fn with_start_check(self, check: StartCheck) -> Self {
        self.with_state_change(|state| state.start_check = Some(check))
    }

    /// Reports background work that keeps failing as a problem.
    #[doc(hidden)]
    #[must_use]
    pub fn with_task_monitor(self, monitor: TaskMonitor) -> Self {
        self.access.audit_log().report_to(monitor.clone());
        self.with_state_change(|state| state.task_monitor = monitor)
    }

    /// Accepts WebSocket connections from peers and passes them to the network.
    #[must_use]
    pub fn with_inbound_peers(self, inbound_peers: mpsc::Sender<Call>) -> Self {
        self.with_state_change(|state| state.inbound_peers = Some(inbound_peers))
    }

    /// Enables serving other agencies' files from the cache.
    #[must_use]
    pub fn with_file_cache(self, file_cache: FileCache) -> Self {
        self.with_state_change(|state| state.file_cache = Some(file_cache))
            .with_combined_settings(CombinedSettings::default())
    }

    /// Sets the disk space for combined tables. Call it after [`Self::with_file_cache`].
    #[must_use]
    pub fn with_combined_settings(self, settings: CombinedSettings) -> Self {
        let index = self.index.clone();
        let stop = self.stop.clone();
        let files = EditionFiles::new(self.publisher.clone(), self.file_cache.clone());
        self.with_state_change(|state| state.tables = Tables::new(index, files, settings, stop))
    }

    /// Sets the limits of SQL, and the operator's population table.
    #[doc(hidden)]
    #[must_use]
    pub fn with_analysis(self, sql: SqlSettings, population: PopulationTable) -> Self {
        self.with_state_change(|state| (state.sql, state.population) = (sql, population))
    }

    /// Returns the service that builds combined tables.
    pub fn combiner(&self) -> &Combiner {
        self.tables.combiner()
    }

    /// Enables the reports on replicas, and the operator's pins and exclusions.
    #[must_use]
    pub fn with_replicas(self, replicas: Replicas) -> Self {
        self.with_state_change(|state| state.replicas = Some(replicas))
    }

    /// Enables the checking of this agency's links.
    #[must_use]
    pub fn with_links(self, links: Links) -> Self {
        self.with_state_change(|state| state.links = Some(links))
    }

    /// Accepts submissions from the public.
    #[must_use]
    pub fn with_inbox(self, inbox: Inbox) -> Self {
        self.with_state_change(|state| state.inbox = Some(inbox))
    }

    /// Sets the counter that records how data is used.
    #[must_use]
    pub fn with_usage_counter(self, usage_counter: Option<UsageCounter>) -> Self {
        self.with_state_change(|state| state.usage_counter = usage_counter)
    }

    /// Enables the council's endpoints and pages, including motions and votes.
    #[must_use]
    pub fn with_council(self, council: Council) -> Self {
        self.with_state_change(|state| state.council = Some(council))
    }

    /// Lists pending withdrawals in the web UI, where staff confirm or cancel them.
    #[must_use]
    pub fn with_withdrawals(self, withdrawals: Withdrawals) -> Self {
        self.with_state_change(|state| state.withdrawals = Some(withdrawals))
    }

    /// Returns all notifications: problems, motions and applications.
    ///
    /// # Errors
    ///
    /// Fails if the node's status cannot be read.
    pub fn waiting(&self, language: Language) -> Result<Vec<Notice>, IndexError> {
        Ok(self.notifications(language)?.notices)
    }

    /// Like [`Self::waiting`], with the problems that cannot be confirmed at the moment.
    #[doc(hidden)]
    pub fn notifications(&self, language: Language) -> Result<Notifications, IndexError> {
        self.reporter().notifications(language)
    }

    /// Returns the services that report the node's status and health.
    #[doc(hidden)]
    pub fn reporter(&self) -> HealthReporter<'_> {
        HealthReporter {
            index: &self.index,
            publisher: &self.publisher,
            folder: &self.folder,
            disk: self.disk.as_ref(),
            setting_faults: &self.setting_faults,
            start_check: self.start_check.as_ref(),
            tracker: &self.problems,
            tasks: &self.task_monitor,
            tokens: self.access.tokens(),
            oidc: self.oidc.as_deref(),
            jobs: self.jobs.as_ref(),
            withdrawals: self.withdrawals.as_ref(),
            mailer: self.mailer.as_deref(),
            details: self.own_details.as_ref(),
            scheduler: self.scheduler.as_ref(),
            council: self.council.as_ref(),
            inbox: self.inbox.as_ref(),
            replicas: self.replicas.as_ref(),
        }
    }
}

/// The released names of the builder methods, which existing programs use.
#[doc(hidden)]
impl App {
    /// An alias of [`Self::with_site`].
    #[must_use]
    pub fn looking_like(self, site: Site) -> Self {
        self.with_site(site)
    }

    /// An alias of [`Self::with_scheduler`].
    #[must_use]
    pub fn keeping(self, scheduler: Scheduler) -> Self {
        self.with_scheduler(scheduler)
    }

    /// An alias of [`Self::with_data_folder`].
    #[must_use]
    pub fn examining(self, folder: DataFolder) -> Self {
        self.with_data_folder(folder)
    }

    /// An alias of [`Self::with_inbound_peers`].
    #[must_use]
    pub fn taking(self, inbound_peers: mpsc::Sender<Call>) -> Self {
        self.with_inbound_peers(inbound_peers)
    }

    /// An alias of [`Self::with_file_cache`].
    #[must_use]
    pub fn copying(self, file_cache: FileCache) -> Self {
        self.with_file_cache(file_cache)
    }

    /// An alias of [`Self::with_links`].
    #[must_use]
    pub fn linking(self, links: Links) -> Self {
        self.with_links(links)
    }

    /// An alias of [`Self::with_inbox`].
    #[must_use]
    pub fn receiving(self, inbox: Inbox) -> Self {
        self.with_inbox(inbox)
    }

    /// An alias of [`Self::with_usage_counter`].
    #[must_use]
    pub fn counting(self, usage_counter: Option<UsageCounter>) -> Self {
        self.with_usage_counter(usage_counter)
    }

    /// An alias of [`Self::with_council`].
    #[must_use]
    pub fn governing(self, council: Council) -> Self {
        self.with_council(council)
    }

    /// An alias of [`Self::with_withdrawals`].
    #[must_use]
    pub fn withdrawing(self, withdrawals: Withdrawals) -> Self {
        self.with_withdrawals(withdrawals)
    }
}
