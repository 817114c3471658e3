//! The router: all routes with their timeouts, and the order of the middleware.

use core::time::Duration;
use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::Response;
use axum::routing::{MethodRouter, get, post};
use dela_core::harvest::source;
use futures::future::BoxFuture;
use tower::ServiceBuilder;
use tower_http::timeout::TimeoutLayer;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::api::{
    admissions, agencies, campaigns, check, council, dataset_table, datasets, editions, events,
    federation, files, health, hidden, imports, inventory, links, nodes, notes, openapi,
    operations, own_details, own_records, peers, publish, quality, rdf, removals, replicas, report,
    rows, schemas, sources, statistics, status, suggestions, tokens, trash, uploads, usage,
};
use crate::app::App;
use crate::compat::{ckan, data_json, rowstore};
use crate::feeds::{atom, hydra, ldes, sitemap};
use crate::limits::IMPORT_TIMEOUT;
use crate::middleware::{
    auth, compression, cors, request_context, request_log, security_headers, staff_networks,
    websocket,
};
use crate::{error, mcp, middleware, paths};

mod description;

/// The request timeout. A search over a million records takes tens of milliseconds, so a request
/// that runs this long is stuck.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// The timeout for a request that fetches and imports a source. It also covers uploading the largest
/// file at 4 Mbit/s and reading it.
const RUN_TIMEOUT: Duration = source::READ_MAX.saturating_add(IMPORT_TIMEOUT);

fn timeout(limit: Duration) -> TimeoutLayer {
    TimeoutLayer::with_status_code(StatusCode::REQUEST_TIMEOUT, limit)
}

/// Returns the routes that may take as long as an import.
fn slow_routes() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(imports::import))
        .routes(routes!(check::check))
        .routes(routes!(inventory::export_inventory))
        .merge(shared_files())
        .routes(routes!(sources::run, sources::cancel))
        .routes(routes!(sources::accept))
        .routes(routes!(sources::preview))
        .routes(routes!(sources::remove))
        .merge(crate::api::listings::routes())
        .routes(routes!(own_records::export_records))
        .routes(routes!(crate::api::handover::take_over))
        .routes(routes!(crate::api::handover::hand_over))
        .merge(trash::routes())
        .merge(campaigns::routes())
        .merge(crate::api::notices::routes())
        .merge(crate::api::contacts::routes())
        .merge(report::routes())
        .merge(crate::api::held::routes())
        .merge(crate::api::kept_editions::routes())
        .merge(crate::api::contracts::routes())
        .merge(crate::api::multi_file::routes())
        .merge(crate::api::redaction::routes())
        .merge(crate::api::jobs::routes())
        .routes(routes!(health::test_mail))
        .merge(crate::api::specifications::routes())
        .merge(resumable_uploads())
        .layer(timeout(RUN_TIMEOUT))
}

/// Returns the routes of the API, with their description.
fn api_routes() -> OpenApiRouter<App> {
    let quick = OpenApiRouter::new()
        .routes(routes!(status::status))
        .routes(routes!(health::health))
        .routes(routes!(health::problems))
        .routes(routes!(health::accept_single_copy))
        .routes(routes!(datasets::search))
        .routes(routes!(dataset_table::table))
        .routes(routes!(datasets::dataset, publish::edit, publish::withdraw))
        .routes(routes!(publish::withdraw_all))
        .routes(routes!(rowstore::rows))
        .routes(routes!(rowstore::form))
        .routes(routes!(files::file))
        .routes(routes!(datasets::proof))
        .routes(routes!(datasets::record))
        .routes(routes!(quality::quality))
        .routes(routes!(quality::dataset_quality))
        .routes(routes!(sources::sources, sources::add))
        .routes(routes!(sources::source, sources::change))
        .routes(routes!(links::links, links::set_link_checking))
        .routes(routes!(links::fetch_links))
        .routes(routes!(agencies::agencies))
        .routes(routes!(agencies::agency))
        .routes(routes!(agencies::catalogue))
        .routes(routes!(own_details::get, own_details::change))
        .merge(suggestions::routes())
        .routes(routes!(peers::peers))
        .routes(routes!(nodes::nodes))
        .merge(notes::routes())
        .merge(replicas::routes())
        .routes(routes!(events::events))
        .routes(routes!(events::latest))
        .routes(routes!(events::batch))
        .routes(routes!(federation::federation))
        .routes(routes!(hidden::list))
        .routes(routes!(hidden::hide, hidden::unhide))
        .routes(routes!(council::council))
        .routes(routes!(council::acts))
        .routes(routes!(council::card))
        .routes(routes!(council::motion))
        .routes(routes!(council::vote))
        .routes(routes!(council::withdraw))
        .routes(routes!(admissions::admit))
        .routes(routes!(admissions::expected, admissions::set_expected))
        .routes(routes!(council::resignation))
        .routes(routes!(council::key))
        .routes(routes!(council::invitation))
        .routes(routes!(council::domain))
        .routes(routes!(council::policy, council::set_policy))
        .routes(routes!(council::join))
        .routes(routes!(council::found))
        .merge(statistics_routes())
        .merge(tokens::api())
        .routes(routes!(description::openapi))
        .routes(routes!(rdf::own_catalogue))
        .routes(routes!(data_json::data_json))
        .routes(routes!(hydra::pages))
        .routes(routes!(ldes::root))
        .routes(routes!(operations::healthz))
        .routes(routes!(operations::readyz))
        .routes(routes!(operations::metrics))
        .layer(timeout(REQUEST_TIMEOUT));
    OpenApiRouter::with_openapi(openapi::base_document()).merge(slow_routes()).merge(quick)
}

/// Returns the routes of the tus protocol.
fn resumable_uploads() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(uploads::begin, uploads::tus_options))
        .routes(routes!(
            uploads::offset,
            uploads::append_upload,
            uploads::abort_upload,
            uploads::override_method
        ))
        .layer(from_fn(uploads::require_tus_version))
}

/// Returns the routes that may have to read a shared file.
fn shared_files() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(publish::publish))
        .routes(routes!(editions::list, files::put, removals::remove))
        .merge(removals::routes())
        .merge(rows::routes())
        .routes(routes!(crate::api::sql::get, crate::api::sql::post))
        .merge(crate::api::combined::routes())
        .routes(routes!(editions::changes))
        .routes(routes!(schemas::get, schemas::set))
        .routes(routes!(schemas::preview))
}

/// Returns the routes of statistics and usage counts.
fn statistics_routes() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(statistics::insight))
        .routes(routes!(statistics::agencies))
        .routes(routes!(usage::counts))
        .routes(routes!(usage::searches))
        .routes(routes!(usage::days))
}

/// The parts of the router that the web UI supplies.
#[derive(Debug)]
pub struct WebUi {
    /// The pages.
    pub pages: Router<App>,
    /// The pages that may receive a file or fetch a source, and have a longer timeout.
    pub slow_pages: Router<App>,
    /// The handler of unknown paths.
    pub not_found: MethodRouter<App>,
    /// The middleware that renders an error as a page, if a browser made the request.
    pub error_pages: fn(State<App>, Request, Next) -> BoxFuture<'static, Response>,
}

/// Returns the router of the whole server.
pub fn router(app: App, web: WebUi) -> Router {
    let (api, document) = api_routes().split_for_parts();

    let export_routes = hydra::EXTENSIONS.iter().fold(Router::new(), |router, extension| {
        router.route(&format!("/catalog.{extension}"), get(hydra::pages))
    });
    let page_routes = export_routes
        .route("/feed/{part}", get(ldes::part))
        .route("/.well-known/dela.json", get(council::well_known))
        .route("/robots.txt", get(sitemap::robots))
        .route("/sitemap.xml", get(sitemap::index))
        .route("/sitemap/{part}", get(sitemap::part))
        .route("/insight/{table}", get(statistics::table))
        .merge(web.pages)
        .layer(timeout(REQUEST_TIMEOUT))
        .merge(web.slow_pages.layer(timeout(RUN_TIMEOUT)));

    let requirements = Arc::new(description::requirements(&document));
    let middleware_stack = ServiceBuilder::new()
        .map_response(middleware::header_size::omit_long_links)
        // It comes before the limits on memory, so that they see the size of the uncompressed body.
        .map_request(compression::skip_for_http_10)
        .layer(from_fn(compression::adjust_validators))
        .layer(compression::layer())
        .layer(from_fn(compression::mark_public_text))
        .layer(from_fn(middleware::caching::set))
        // This one covers the outer layers. The inner one lets them log and explain other panics.
        .layer(from_fn(middleware::panics::recover))
        .layer(from_fn_with_state(app.clone(), request_log::trace))
        .layer(from_fn_with_state(app.clone(), security_headers::set))
        .layer(from_fn(cors::allow_public_reads))
        .layer(from_fn_with_state(app.clone(), staff_networks::drop_outside_credentials))
        .layer(from_fn_with_state(app.clone(), web.error_pages))
        .layer(from_fn(error::explain))
        .layer(from_fn(middleware::panics::recover))
        .layer(from_fn_with_state(app.clone(), auth::check_host))
        .layer(from_fn(staff_networks::refuse_outsiders))
        .layer(from_fn_with_state(app.clone(), request_context::limit_per_client))
        .layer(from_fn_with_state((app.clone(), requirements), auth::authorise))
        .layer(from_fn_with_state(app.clone(), middleware::usage::count))
        .layer(from_fn_with_state(app.clone(), middleware::gaps::mark))
        .layer(from_fn_with_state(app.clone(), middleware::moved::redirect))
        .layer(axum::middleware::from_fn(middleware::ended_citation::link_to_latest))
        .layer(from_fn_with_state(app.clone(), middleware::edition_prefix::expand))
        .layer(from_fn_with_state(app.clone(), websocket::accept_peers));

    let compatibility_routes = ckan::routes()
        .merge(atom::routes())
        .route(paths::MCP, post(mcp::post))
        .layer(timeout(REQUEST_TIMEOUT));
    api.merge(page_routes)
        .merge(compatibility_routes)
        .fallback(web.not_found)
        .layer(middleware_stack)
        .with_state(app)
}

/// Returns the description of the API.
pub fn api_description() -> utoipa::openapi::OpenApi {
    openapi::complete(api_routes().into_openapi())
}
