//! The handlers of the list of specifications, and of each specification's pages.
//!
//! Invariant: a page shows one version of the combined table, and a browser must revalidate it.

use std::sync::Arc;

use axum::Extension;
use axum::response::{IntoResponse as _, Redirect, Response};
use dela_catalogue::calendar::Day;
use dela_core::combined::CombinedTable;
use dela_core::query::Index;
use dela_http::app::App;
use dela_http::error::{ApiError, Kind};
use dela_http::request::{Parameters, Segment, Segments, blocking};
use dela_http::tables::cached::Unsettled;
use dela_os::clock::now;
use dela_protocol::id::EntityId;

use super::components::layout::Frame;
use super::page::{PageResult, PathId, page_not_found};
use super::public::specification::comparison::{self, Comparison};
use super::public::specification::{self, Tab, about, coverage, list, participant};
use super::table_page::{Opened, cached_page, contents};
use super::{PageRequest, respond};
use crate::public::table::picture::Purpose;

/// Serves the list of specifications.
pub(crate) async fn all(app: App, request: PageRequest) -> PageResult {
    let after = items_to_skip(&request)?;
    let campaigns =
        request.parse(|query| query.parsed("campaigns", "a number"))?.unwrap_or_default();
    Ok(request.show(app, move |index, frame| Ok(list::page(frame, index, after, campaigns)?)).await)
}

/// Serves the rows and the map of a combined table.
pub(crate) async fn rows(app: App, id: PathId, request: PageRequest) -> Response {
    Box::pin(async { cached_page(app, id?.0, Some(Tab::Rows), request, show_rows).await })
        .await
        .into_response()
}

async fn show_rows(app: App, id: String, mut request: PageRequest) -> PageResult {
    let Opened { sheet, frame, state, location } =
        Opened::new(&app, &id, Some(Tab::Rows), &mut request).await?;
    if let Some(location) = location {
        return Ok(Redirect::to(&location).into_response());
    }
    let sheet = Arc::new(sheet);
    let contents = contents(&app, &sheet, state, Purpose::Page).await?;
    let render = move || {
        sheet
            .combined()
            .map(|source| specification::page(&frame, source, &sheet, &contents))
            .ok_or_else(page_not_found)
    };
    Ok(respond(blocking(render).await, &request))
}

/// Serves the comparison of a combined table's publishers.
pub(crate) async fn compare(app: App, id: PathId, request: PageRequest) -> Response {
    let page =
        async { cached_page(app, id?.0, Some(Tab::Comparison), request, show_comparison).await };
    Box::pin(page).await.into_response()
}

async fn show_comparison(app: App, id: String, mut request: PageRequest) -> PageResult {
    let Opened { sheet, frame, state, location } =
        Opened::new(&app, &id, Some(Tab::Comparison), &mut request).await?;
    if let Some(location) = location {
        return Ok(Redirect::to(&location).into_response());
    }
    let (sheet, compared) = Box::pin(Comparison::run(&app, &frame, sheet, state)).await?;
    // Without a figure, it may only lack a population table that is still being fetched.
    let unsettled = compared.picture.figures.is_empty().then_some(Extension(Unsettled));
    let render = move || {
        sheet
            .combined()
            .map(|source| comparison::page(&frame, source, &sheet, &compared))
            .ok_or_else(page_not_found)
    };
    Ok((unsettled, respond(blocking(render).await, &request)).into_response())
}

/// Serves the coverage of a combined table.
pub(crate) async fn coverage(app: App, id: PathId, request: PageRequest) -> Response {
    let parsed =
        Box::pin(async { Ok((items_to_skip(&request)?, app.combined(&id?.0).await?)) }).await;
    let today = Day::of(now());
    let render = move |_: &Index, frame: &Frame, (after, source): (usize, Arc<CombinedTable>)| {
        Ok(coverage::page(frame, &source, after, today))
    };
    request.show_parsed(app, parsed, render).await.into_response()
}

/// Serves the page about one dataset's part in a combined table.
pub(crate) async fn participant(
    app: App,
    segments: Result<Segments, ApiError>,
    request: PageRequest,
) -> Response {
    let parsed = async {
        let Segments(segments) = segments?;
        let [id, dataset] = segments.as_slice() else { return Err(not_joined()) };
        let dataset: EntityId = dataset.parse().map_err(|_| not_joined())?;
        Ok((items_to_skip(&request)?, dataset, app.combined(id).await?))
    };
    let parsed = Box::pin(parsed).await;
    let render = |_: &Index, frame: &Frame, parsed: (usize, EntityId, Arc<CombinedTable>)| {
        let (after, dataset, source) = parsed;
        participant::page(frame, &source, dataset, after).ok_or_else(not_joined)
    };
    request.show_parsed(app, parsed, render).await.into_response()
}

/// Serves the columns of a specification.
pub(crate) async fn columns(app: App, id: PathId, request: PageRequest) -> Response {
    let render = |index: &Index, frame: &Frame, Segment(id): Segment| {
        let specification = index.specification(&id)?;
        Ok(about::page(frame, &specification))
    };
    request.show_parsed(app, id, render).await
}

fn not_joined() -> ApiError {
    let hint = "the specification's coverage lists the datasets that have joined it";
    ApiError::new(Kind::NotFound, "this dataset has not joined the specification", hint)
}

/// Returns the number of items that a list skips.
fn items_to_skip(request: &PageRequest) -> Result<usize, ApiError> {
    let after = Parameters::read(&request.query)?.parsed("after", "a number of items to skip")?;
    Ok(after.unwrap_or(0))
}
