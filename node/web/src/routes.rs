//! The routes of the web UI.

use axum::Router;
use axum::response::Redirect;
use axum::routing::{any, get};
use dela_core::site::OwnPage;
use dela_http::{App, WebUi};

use crate::page::{PageRequest, not_found};
use crate::public::{campaigns, handlers, members, network_report, organisations};
use crate::{admin, assets, error_page, quote, specification_page, sql_page, table_page};

/// Returns the router of the whole server: the web UI, the APIs and the feeds.
pub fn router(app: App) -> Router {
    let web = WebUi {
        pages: pages(),
        slow_pages: admin::slow_routes(),
        not_found: any(async |request: PageRequest| not_found(&request)),
        error_pages: |app, request, next| Box::pin(error_page::render(app, request, next)),
    };
    dela_http::router(app, web)
}

fn pages() -> Router<App> {
    let moved =
        |path: &'static str| get(async move |request: PageRequest| handlers::moved(path, &request));
    let about = |page: OwnPage| get(move |app, request| handlers::about_site(app, request, page));
    Router::new()
        .route("/", get(handlers::start))
        .route("/search", get(handlers::search))
        .route("/dataset/{id}", get(handlers::dataset_or_graph))
        .route("/dataset/{id}/table", get(table_page::table))
        .route("/dataset/{id}/changes", get(handlers::changes))
        .merge(quote::routes())
        .merge(specification_pages())
        .route("/api", get(crate::public::api_reference::page))
        .route("/api/v1", get(async || Redirect::to("/api")))
        .route("/docs", get(async || Redirect::to("/api")))
        .route("/sql", get(sql_page::page))
        .route("/notes", get(handlers::notes))
        .route("/note/{id}", get(handlers::note))
        .route("/agencies", get(members::page))
        .route(organisations::PATH, get(organisations::page))
        .route("/agency/{id}", get(handlers::agency))
        .route("/agency/{id}/year", get(handlers::annual_report))
        .route("/agency/{id}/year.svg", get(handlers::annual_report_chart))
        .route("/federation", get(handlers::federation))
        .route("/federation/council", get(handlers::council))
        .route("/insight", get(handlers::statistics))
        .route("/insight/agencies", moved("/agencies"))
        .route("/insight/uses", get(handlers::uses))
        .route("/insight/sought", get(handlers::failed_searches))
        .route("/report", get(network_report::page))
        .route("/report/{figure}", get(network_report::entries))
        .route("/campaigns", moved("/specifications"))
        .route("/campaign/{id}", get(campaigns::page))
        .route("/quality", get(handlers::quality))
        .route("/sources", get(handlers::sources))
        .route("/about", about(OwnPage::About))
        .route("/accessibility", about(OwnPage::Accessibility))
        .route("/privacy", about(OwnPage::Privacy))
        .route("/style.css", get(assets::style))
        .route("/script.js", get(assets::script))
        .route("/embed.js", get(assets::embed_script))
        .route("/icon.svg", get(assets::icon))
        .route("/logo", get(assets::logo))
        .merge(admin::routes())
}

/// Returns the pages of specifications and their combined tables.
fn specification_pages() -> Router<App> {
    Router::new()
        .route("/specifications", get(specification_page::all))
        .route("/specification/{id}", get(specification_page::rows))
        .route("/specification/{id}/compare", get(specification_page::compare))
        .route("/specification/{id}/coverage", get(specification_page::coverage))
        .route("/specification/{id}/coverage/{dataset}", get(specification_page::participant))
        .route("/specification/{id}/columns", get(specification_page::columns))
}
