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
use axum::middleware::{self, Next};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use tower::ServiceBuilder;
use tower_http::catch_panic::CatchPanicLayer;
use tower_http::timeout::TimeoutLayer;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::calls::Call;
use crate::copies::Copies;
use crate::council::Council;
use crate::counting::Counting;
use crate::health::DataFolder;
use crate::inbox::Inbox;
use crate::index::Index;
use crate::links::Links;
use crate::publish::{Publisher, Withdrawals};
use crate::site::Site;
use crate::source::{self, Keeper};
use crate::telemetry::Metrics;

mod access;
mod address;
mod agencies;
mod allowance;
mod answers;
mod asking;
mod atom;
mod check;
mod ckan;
mod connection;
mod council;
mod counts;
mod csv;
mod data_json;
mod dataset_table;
mod datasets;
mod error;
mod events;
mod federation;
mod files;
#[cfg(feature = "fuzz")]
pub(crate) mod fuzz;
mod graph;
mod health;
mod hidden;
mod hydra;
mod imports;
mod insight;
mod ldes;
mod link;
mod links;
mod nodes;
mod notes;
mod notices;
mod openapi;
mod operations;
mod other_sites;
mod own_records;
mod page;
mod parameters;
mod peers;
mod publish;
mod quality;
mod rows;
mod rowstore;
mod session;
mod sitemap;
mod sources;
mod status;
mod token;
mod trace;
mod trash;
mod uploads;
mod used;
mod version;
mod websocket;

pub use access::{Access, ClientAddress};
pub use connection::serve;

use allowance::Allowances;
use answers::Answers;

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
    keeper: Option<Keeper>,
    access: Access,
    metrics: Metrics,
    stop: CancellationToken,
    allowances: Arc<Allowances>,
    answers: Answers,
    sessions: session::Sessions<page::Workspace>,
    withdrawals: Option<Withdrawals>,
    council: Option<Council>,
    copies: Option<Copies>,
    links: Option<Links>,
    inbox: Option<Inbox>,
    counting: Option<Counting>,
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
    pub fn keeping(self, keeper: Keeper) -> Self {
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
    pub fn copying(self, copies: Copies) -> Self {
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
    pub fn counting(self, counting: Option<Counting>) -> Self {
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
fn api() -> OpenApiRouter<App> {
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
                .layer(middleware::from_fn(uploads::speak_tus)),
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
        .merge(token::api())
        .routes(routes!(openapi::openapi))
        .routes(routes!(graph::own_catalogue))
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
        .routes(routes!(insight::insight))
        .routes(routes!(insight::agencies))
        .routes(routes!(counts::counts))
        .routes(routes!(counts::searches))
        .routes(routes!(counts::days))
}

/// Returns the router of the whole HTTP side.
pub fn router(app: App) -> Router {
    let (api, _) = api().split_for_parts();
    let by_extension = hydra::EXTENSIONS.iter().fold(Router::new(), |router, extension| {
        router.route(&format!("/catalog.{extension}"), get(hydra::pages))
    });
    let page = by_extension
        .route("/feed/{part}", get(ldes::part))
        .route("/.well-known/dela.json", get(council::well_known))
        .route("/robots.txt", get(sitemap::robots))
        .route("/sitemap.xml", get(sitemap::index))
        .route("/sitemap/{part}", get(sitemap::part))
        .route("/", get(page::start))
        .route("/search", get(page::search))
        .route("/dataset/{id}", get(page::dataset_or_graph))
        .route("/dataset/{id}/table", get(page::table))
        .route("/notes", get(page::notes))
        .route("/note/{id}", get(page::note))
        .route("/agencies", get(page::agency_list))
        .route("/agency/{id}", get(page::agency))
        .route("/agency/{id}/year", get(page::year))
        .route("/agency/{id}/year.svg", get(page::year_picture))
        .route("/federation", get(page::federation))
        .route("/federation/council", get(page::council))
        .route("/insight", get(page::insight))
        .route("/insight/agencies", get(page::side_by_side))
        .route("/insight/uses", get(page::uses))
        .route("/insight/sought", get(page::sought))
        .route("/insight/{table}", get(insight::table))
        .route("/quality", get(page::quality))
        .route("/sources", get(page::sources))
        .route("/about", get(page::about))
        .route("/accessibility", get(page::accessibility))
        .route("/privacy", get(page::privacy))
        .route("/style.css", get(page::style))
        .route("/script.js", get(page::script))
        .route("/icon.svg", get(page::icon))
        .route("/logo", get(page::logo))
        .merge(page::share_routes())
        .layer(TimeoutLayer::with_status_code(StatusCode::REQUEST_TIMEOUT, REQUEST_TIMEOUT))
        .merge(
            page::share_slow_routes()
                .layer(TimeoutLayer::with_status_code(StatusCode::REQUEST_TIMEOUT, IMPORT_TIMEOUT)),
        );
    let outside = ServiceBuilder::new()
        .layer(middleware::from_fn_with_state(app.clone(), trace::trace))
        .layer(middleware::from_fn(headers))
        .layer(middleware::from_fn(other_sites::let_read))
        .layer(middleware::from_fn(error::explain))
        .layer(CatchPanicLayer::custom(|_| error::panicked()))
        .layer(middleware::from_fn_with_state(app.clone(), access::check_host))
        .layer(middleware::from_fn_with_state(app.clone(), asking::within_share))
        .layer(middleware::from_fn_with_state(app.clone(), access::within_role))
        .layer(middleware::from_fn_with_state(app.clone(), used::count))
        .layer(middleware::from_fn_with_state(app.clone(), websocket::take_calls));
    let others = ckan::routes()
        .merge(atom::routes())
        .layer(TimeoutLayer::with_status_code(StatusCode::REQUEST_TIMEOUT, REQUEST_TIMEOUT));
    api.merge(page).merge(others).fallback(nothing_there).layer(outside).with_state(app)
}

/// Returns the description of the API.
pub fn api_description() -> utoipa::openapi::OpenApi {
    openapi::narrow(api().into_openapi())
}

async fn nothing_there(visit: page::PageRequest) -> Response {
    page::nothing_there(&visit).unwrap_or_else(|| StatusCode::NOT_FOUND.into_response())
}

/// Sets the headers that keep browsers from doing what they need not.
async fn headers(request: Request, next: Next) -> Response {
    let is_shared = page::is_behind_sign_in(request.uri().path());
    let mut response = next.run(request).await;
    let is_shared = is_shared || response.extensions().get::<page::ForOne>().is_some();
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
        set(header::CONTENT_SECURITY_POLICY, page::CONTENT_SECURITY_POLICY);
        set(header::X_FRAME_OPTIONS, "DENY");
    }
    response
}
