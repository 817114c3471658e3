//! The routes of the web UI.

use axum::Router;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::{any, get};
use dela_http::{App, WebUi};

use crate::{PageRequest, admin, chart_download, error_page, specification_page, table_page};

/// Returns the router of the whole server: the web UI, the APIs and the feeds.
pub fn router(app: App) -> Router {
    let web = WebUi {
        pages: pages(),
        slow_pages: admin::slow_routes(),
        not_found: any(not_found),
        error_pages: |app, request, next| Box::pin(error_page::render(app, request, next)),
    };
    dela_http::router(app, web)
}

fn pages() -> Router<App> {
    Router::new()
        .route("/", get(crate::start))
        .route("/search", get(crate::search))
        .route("/dataset/{id}", get(crate::dataset_or_graph))
        .route("/dataset/{id}/table", get(table_page::table))
        .route("/dataset/{id}/changes", get(crate::changes))
        .route("/dataset/{id}/chart.svg", get(chart_download::chart_image))
        .merge(specification_pages())
        .route("/notes", get(crate::notes))
        .route("/note/{id}", get(crate::note))
        .route("/agencies", get(crate::agency_list))
        .route("/agency/{id}", get(crate::agency))
        .route("/agency/{id}/year", get(crate::year))
        .route("/agency/{id}/year.svg", get(crate::year_picture))
        .route("/federation", get(crate::federation))
        .route("/federation/council", get(crate::council))
        .route("/insight", get(crate::insight))
        .route("/insight/agencies", get(crate::side_by_side))
        .route("/insight/uses", get(crate::uses))
        .route("/insight/sought", get(crate::sought))
        .route("/quality", get(crate::quality))
        .route("/sources", get(crate::sources))
        .route("/about", get(crate::about))
        .route("/accessibility", get(crate::accessibility))
        .route("/privacy", get(crate::privacy))
        .route("/style.css", get(crate::style))
        .route("/script.js", get(crate::script))
        .route("/icon.svg", get(crate::icon))
        .route("/logo", get(crate::logo))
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

async fn not_found(visit: PageRequest) -> Response {
    crate::nothing_there(&visit).unwrap_or_else(|| StatusCode::NOT_FOUND.into_response())
}
