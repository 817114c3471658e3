//! The HTTP server: the API, the web UI and the operations endpoints, built on axum.
//!
//! Each resource has its own file, and each handler carries its own OpenAPI annotation. Handlers
//! call [`Index`] and [`Publisher`], and do not depend on how data is stored, searched or
//! replicated.
//!
//! Invariants:
//! - No axum type is used outside the HTTP layer.
//! - Every error response is a problem with a hint.
//! - Connections, work, time and memory are limited, both per client and in total (`allowance`).
//! - Every feature works without JavaScript.

use core::time::Duration;
use std::sync::Arc;

use axum::Router;
use axum::extract::Request;
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use dela_core::federation::council::Council;
use dela_core::files::cache::FileCache;
use dela_core::harvest::source;
use dela_core::harvest::source::Scheduler;
use dela_core::links::Links;
use dela_core::ops::health::DataFolder;
use dela_core::publish::inbox::Inbox;
use dela_core::publish::{Publisher, Withdrawals};
use dela_core::query::Index;
use dela_core::site::Site;
use dela_core::telemetry::Metrics;
use dela_core::usage::UsageCounter;
use dela_p2p::ws_inbound::Call;
use middleware::auth;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use tower::ServiceBuilder;
use tower_http::catch_panic::CatchPanicLayer;
use tower_http::timeout::TimeoutLayer;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;
mod api;
mod compat;
mod feeds;
mod middleware;
mod public_url;
mod response;
use api::agencies;
mod limits;
use api::check;
use compat::ckan;
use feeds::atom;
use middleware::request_context;
mod connection;
use api::{council, dataset_table, datasets, usage};
use compat::data_json;
mod error;
use api::{events, federation, files};
#[cfg(feature = "fuzz")]
pub mod fuzz;
use api::{health, hidden, imports, rdf, statistics};
use feeds::{hydra, ldes};
mod url;
use api::{links, nodes, notes};
mod notices;
use api::{openapi, operations, own_records};
use middleware::cors;
mod request;
mod ui;
use api::{peers, publish, quality, rows};
use compat::rowstore;
mod session;
use api::{sources, status, tokens, trash, uploads};
pub use connection::serve;
use feeds::sitemap;
use limits::Allowances;
pub use middleware::auth::{Access, ClientAddress};
use middleware::{request_log, websocket};
use response::cache::Answers;

/// The request timeout. A search over a million records takes tens of milliseconds, so a request
/// that runs this long is stuck.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// How long an import of what a client sends may take: a million records are
/// parsed and signed in some minutes.
const IMPORT_TIMEOUT: Duration = Duration::from_secs(10 * 60);

/// How long it may take where the node fetches it: as long as reading an
/// address may, so that who waits hears how it went, and an import beside.
const RUN_TIMEOUT: Duration = source::READ_MAX.saturating_add(IMPORT_TIMEOUT);

/// The longest JSON body: a dataset with a thousand distributions.
const JSON_BYTES_MAX: usize = 1024 * 1024;

/// What the handlers share. Cloning shares it.
#[derive(Debug, Clone)]
pub struct App {
    index: Index,
    publisher: Publisher,
    keeper: Option<Scheduler>,
    access: Access,
    metrics: Metrics,
    stop: CancellationToken,
    allowances: Arc<Allowances>,
    answers: Answers,
    sessions: session::Sessions<ui::Workspace>,
    withdrawals: Option<Withdrawals>,
    council: Option<Council>,
    copies: Option<FileCache>,
    links: Option<Links>,
    inbox: Option<Inbox>,
    counting: Option<UsageCounter>,
    site: Arc<Site>,
    folder: DataFolder,
    calls: Option<mpsc::Sender<Call>>,
}

impl App {
    /// Joins what the handlers share; when `stop` is cancelled, streams end.
    pub fn new(
        index: Index,
        publisher: Publisher,
        access: Access,
        metrics: Metrics,
        stop: CancellationToken,
    ) -> Self {
        Self {
            index,
            publisher,
            keeper: None,
            access,
            metrics,
            stop,
            allowances: Arc::default(),
            answers: Answers::default(),
            sessions: session::Sessions::default(),
            withdrawals: None,
            council: None,
            copies: None,
            links: None,
            inbox: None,
            counting: None,
            site: Arc::default(),
            folder: DataFolder::default(),
            calls: None,
        }
    }

    /// Gives the page the agency's own face.
    #[must_use]
    pub fn looking_like(self, site: Site) -> Self {
        Self { site: Arc::new(site), ..self }
    }

    /// Lets clients fetch from addresses, and keep in step with them.
    #[must_use]
    pub fn keeping(self, keeper: Scheduler) -> Self {
        Self { keeper: Some(keeper), ..self }
    }

    /// Tells also how the data folder is.
    #[must_use]
    pub fn examining(self, folder: DataFolder) -> Self {
        Self { folder, ..self }
    }

    /// Takes peers that come here, and passes them on.
    #[must_use]
    pub fn taking(self, calls: mpsc::Sender<Call>) -> Self {
        Self { calls: Some(calls), ..self }
    }

    /// Serves files of other agencies too.
    #[must_use]
    pub fn copying(self, copies: FileCache) -> Self {
        Self { copies: Some(copies), ..self }
    }

    /// Lets the agency have its links read.
    #[must_use]
    pub fn linking(self, links: Links) -> Self {
        Self { links: Some(links), ..self }
    }

    /// Takes letters from the public.
    #[must_use]
    pub fn receiving(self, inbox: Inbox) -> Self {
        Self { inbox: Some(inbox), ..self }
    }

    /// Counts how data are used.
    #[must_use]
    pub fn counting(self, counting: Option<UsageCounter>) -> Self {
        Self { counting, ..self }
    }

    /// Tells of the council, and lets the agency's seat move and vote.
    #[must_use]
    pub fn governing(self, council: Council) -> Self {
        Self { council: Some(council), ..self }
    }

    /// Lets people withdraw from the page, with time to undo it.
    #[must_use]
    pub fn withdrawing(self, withdrawals: Withdrawals) -> Self {
        Self { withdrawals: Some(withdrawals), ..self }
    }
}

/// Returns the routes of the API, with their description.
fn api_routes() -> OpenApiRouter<App> {
    let slow = OpenApiRouter::new()
        .routes(routes!(imports::import))
        .routes(routes!(check::check))
        .routes(routes!(files::put, files::take_back))
        .routes(routes!(sources::run, sources::cancel))
        .routes(routes!(sources::accept))
        .routes(routes!(own_records::export_records))
        .merge(trash::routes())
        .merge(
            OpenApiRouter::new()
                .routes(routes!(uploads::begin, uploads::ability))
                .routes(routes!(uploads::offset, uploads::go_on, uploads::give_up))
                .layer(from_fn(uploads::speak_tus)),
        )
        .layer(TimeoutLayer::with_status_code(StatusCode::REQUEST_TIMEOUT, RUN_TIMEOUT));
    let quick = OpenApiRouter::new()
        .routes(routes!(status::status))
        .routes(routes!(health::health))
        .routes(routes!(datasets::search, publish::publish))
        .routes(routes!(dataset_table::table))
        .routes(routes!(datasets::dataset, publish::withdraw))
        .routes(routes!(publish::withdraw_all))
        .routes(routes!(rows::rows))
        .routes(routes!(rowstore::rows))
        .routes(routes!(rowstore::form))
        .routes(routes!(files::file))
        .routes(routes!(datasets::proof))
        .routes(routes!(datasets::record))
        .routes(routes!(quality::quality))
        .routes(routes!(quality::dataset_quality))
        .routes(routes!(sources::sources, sources::add))
        .routes(routes!(sources::source, sources::change, sources::remove))
        .routes(routes!(links::links, links::turn))
        .routes(routes!(agencies::agencies))
        .routes(routes!(agencies::agency))
        .routes(routes!(agencies::catalogue))
        .routes(routes!(peers::peers))
        .routes(routes!(nodes::nodes))
        .merge(notes::routes())
        .routes(routes!(events::events))
        .routes(routes!(events::latest))
        .routes(routes!(federation::federation))
        .routes(routes!(hidden::list))
        .routes(routes!(hidden::hide, hidden::show))
        .routes(routes!(council::council))
        .routes(routes!(council::acts))
        .routes(routes!(council::card))
        .routes(routes!(council::motion))
        .routes(routes!(council::vote))
        .routes(routes!(council::resignation))
        .routes(routes!(council::key))
        .routes(routes!(council::invitation))
        .routes(routes!(council::domain))
        .routes(routes!(council::policy, council::set_policy))
        .routes(routes!(council::join))
        .routes(routes!(council::found))
        .merge(figures())
        .merge(tokens::api())
        .routes(routes!(openapi::openapi))
        .routes(routes!(rdf::own_catalogue))
        .routes(routes!(data_json::data_json))
        .routes(routes!(hydra::pages))
        .routes(routes!(ldes::root))
        .routes(routes!(operations::healthz))
        .routes(routes!(operations::readyz))
        .routes(routes!(operations::metrics))
        .layer(TimeoutLayer::with_status_code(StatusCode::REQUEST_TIMEOUT, REQUEST_TIMEOUT));
    OpenApiRouter::with_openapi(openapi::frame()).merge(slow).merge(quick)
}

/// Returns the routes of what is counted.
fn figures() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(statistics::insight))
        .routes(routes!(statistics::agencies))
        .routes(routes!(usage::counts))
        .routes(routes!(usage::searches))
        .routes(routes!(usage::days))
}

/// Returns the router of the whole HTTP side.
pub fn router(app: App) -> Router {
    let (api, _) = api_routes().split_for_parts();
    let by_extension = hydra::EXTENSIONS.iter().fold(Router::new(), |router, extension| {
        router.route(&format!("/catalog.{extension}"), get(hydra::pages))
    });
    let page = by_extension
        .route("/feed/{part}", get(ldes::part))
        .route("/.well-known/dela.json", get(council::well_known))
        .route("/robots.txt", get(sitemap::robots))
        .route("/sitemap.xml", get(sitemap::index))
        .route("/sitemap/{part}", get(sitemap::part))
        .route("/", get(ui::start))
        .route("/search", get(ui::search))
        .route("/dataset/{id}", get(ui::dataset_or_graph))
        .route("/dataset/{id}/table", get(ui::table))
        .route("/notes", get(ui::notes))
        .route("/note/{id}", get(ui::note))
        .route("/agencies", get(ui::agency_list))
        .route("/agency/{id}", get(ui::agency))
        .route("/agency/{id}/year", get(ui::year))
        .route("/agency/{id}/year.svg", get(ui::year_picture))
        .route("/federation", get(ui::federation))
        .route("/federation/council", get(ui::council))
        .route("/insight", get(ui::insight))
        .route("/insight/agencies", get(ui::side_by_side))
        .route("/insight/uses", get(ui::uses))
        .route("/insight/sought", get(ui::sought))
        .route("/insight/{table}", get(statistics::table))
        .route("/quality", get(ui::quality))
        .route("/sources", get(ui::sources))
        .route("/about", get(ui::about))
        .route("/accessibility", get(ui::accessibility))
        .route("/privacy", get(ui::privacy))
        .route("/style.css", get(ui::style))
        .route("/script.js", get(ui::script))
        .route("/icon.svg", get(ui::icon))
        .route("/logo", get(ui::logo))
        .merge(ui::share_routes())
        .layer(TimeoutLayer::with_status_code(StatusCode::REQUEST_TIMEOUT, REQUEST_TIMEOUT))
        .merge(
            ui::share_slow_routes()
                .layer(TimeoutLayer::with_status_code(StatusCode::REQUEST_TIMEOUT, IMPORT_TIMEOUT)),
        );
    let outside = ServiceBuilder::new()
        .layer(from_fn_with_state(app.clone(), request_log::trace))
        .layer(from_fn(headers))
        .layer(from_fn(cors::let_read))
        .layer(from_fn(error::explain))
        .layer(CatchPanicLayer::custom(|_| error::panicked()))
        .layer(from_fn_with_state(app.clone(), auth::check_host))
        .layer(from_fn_with_state(app.clone(), request_context::within_share))
        .layer(from_fn_with_state(app.clone(), auth::within_role))
        .layer(from_fn_with_state(app.clone(), middleware::usage::count))
        .layer(from_fn_with_state(app.clone(), websocket::take_calls));
    let others = ckan::routes()
        .merge(atom::routes())
        .layer(TimeoutLayer::with_status_code(StatusCode::REQUEST_TIMEOUT, REQUEST_TIMEOUT));
    api.merge(page).merge(others).fallback(nothing_there).layer(outside).with_state(app)
}

/// Returns the description of the API.
pub fn api_description() -> utoipa::openapi::OpenApi {
    openapi::narrow(api_routes().into_openapi())
}

async fn nothing_there(visit: ui::PageRequest) -> Response {
    ui::nothing_there(&visit).unwrap_or_else(|| StatusCode::NOT_FOUND.into_response())
}

/// Sets the headers that keep browsers from doing what they need not.
async fn headers(request: Request, next: Next) -> Response {
    let is_shared = ui::is_behind_sign_in(request.uri().path());
    let mut response = next.run(request).await;
    let is_shared = is_shared || response.extensions().get::<ui::ForOne>().is_some();
    let is_page = response
        .headers()
        .get(header::CONTENT_TYPE)
        .is_some_and(|found| found.as_bytes().starts_with(b"text/html"));
    // A shared HTML file is no page of this site, and keeps its stricter policy.
    let is_page = is_page && !response.headers().contains_key(header::CONTENT_SECURITY_POLICY);
    let headers = response.headers_mut();
    let mut set = |name: HeaderName, value: &'static str| {
        headers.insert(name, HeaderValue::from_static(value));
    };
    set(header::X_CONTENT_TYPE_OPTIONS, "nosniff");
    set(header::REFERRER_POLICY, "no-referrer");
    if is_shared {
        // Kept by no cache, and its forms name where they come from: under
        // `no-referrer` a browser sends `Origin: null`.
        set(header::REFERRER_POLICY, "same-origin");
        set(header::CACHE_CONTROL, "no-store");
    }
    if is_page {
        set(header::CONTENT_SECURITY_POLICY, ui::CONTENT_SECURITY_POLICY);
        set(header::X_FRAME_OPTIONS, "DENY");
    }
    response
}
