//! The handlers of the list of specifications, and of each specification's pages.
//!
//! Invariant: a page shows one version of the combined table, and is never served from a cache.

use std::sync::Arc;

use axum::http::HeaderValue;
use axum::http::header::CACHE_CONTROL;
use axum::response::{IntoResponse as _, Redirect, Response};
use dela_catalogue::calendar::Day;
use dela_core::combined::CombinedTable;
use dela_core::query::Index;
use dela_http::app::App;
use dela_http::error::{ApiError, Kind};
use dela_http::request::table::TableRequest;
use dela_http::request::{Parameters, Segment, Segments, blocking, blocking_query};
use dela_os::clock::now;
use dela_protocol::id::EntityId;
use dela_tables::QueryError;
use maud::Markup;

use super::components::layout::Frame;
use super::components::map::MapState;
use super::components::visualisation::Picture;
use super::i18n::language::Language;
use super::public::specification::comparison::{self, Comparison};
use super::public::specification::{self, Tab, about, coverage, list, participant};
use super::public::table::Contents;
use super::public::table::grouping::Choice;
use super::public::table::sheet::TableView;
use super::table_page::{draw_map, frame_of, pictured_rows};
use super::{PageRequest, respond};

/// Serves the list of specifications.
pub(crate) async fn all(app: App, request: PageRequest) -> Response {
    let after = after(&request);
    request
        .show_parsed(app, after, |index, frame, after| Ok(list::page(frame, index, after)?))
        .await
}

/// Serves the rows and the map of a combined table.
pub(crate) async fn rows(
    app: App,
    segment: Result<Segment, ApiError>,
    mut request: PageRequest,
) -> Response {
    let shown = Box::pin(show_rows(&app, segment, &mut request)).await;
    uncached(shown.unwrap_or_else(|error| respond(Err(error), &request)))
}

async fn show_rows(
    app: &App,
    segment: Result<Segment, ApiError>,
    request: &mut PageRequest,
) -> Result<Response, ApiError> {
    let mut question = read_question(request)?;
    let (choice, state) = (Choice::take(&mut question), MapState::take(&mut question)?);
    let source = app.combined(&segment?.0).await?;
    let (language, queried) = (request.language, Arc::clone(&source));
    let open = move || open_sheet(queried, Tab::Rows, question, language).map(Arc::new);
    let sheet = blocking_query(open).await?;
    request.here = sheet.for_other_language(&request.here);
    let frame = frame_of(app, request).await?;
    if let Some(choice) = choice {
        return Ok(Redirect::to(&choice.location(&frame, &sheet)).into_response());
    }
    let queried = Arc::clone(&sheet);
    let mut contents = blocking_query(move || Contents::new(&queried)).await?;
    if let Some(query) = pictured_rows(&contents) {
        let map = draw_map(&frame, &sheet, query, state).await?;
        contents.picture =
            map.map(|map| Picture { chart: None, map: Some(map), is_adjustable: false });
    }
    let render = move || Ok::<_, ApiError>(specification::page(&frame, &source, &sheet, &contents));
    Ok(respond(blocking(render).await, &*request))
}

/// Serves the comparison of a combined table's publishers.
pub(crate) async fn compare(
    app: App,
    segment: Result<Segment, ApiError>,
    mut request: PageRequest,
) -> Response {
    let shown = Box::pin(show_comparison(&app, segment, &mut request)).await;
    uncached(respond(shown, &request))
}

async fn show_comparison(
    app: &App,
    segment: Result<Segment, ApiError>,
    request: &mut PageRequest,
) -> Result<Markup, ApiError> {
    let mut question = read_question(request)?;
    MapState::take(&mut question)?;
    let source = app.combined(&segment?.0).await?;
    let (language, queried) = (request.language, Arc::clone(&source));
    let open = move || open_sheet(queried, Tab::Comparison, question, language);
    let mut sheet = blocking_query(open).await?;
    request.here = sheet.for_other_language(&request.here);
    let frame = frame_of(app, request).await?;
    let render = move || {
        let compared = Comparison::new(&mut sheet, &source)?;
        Ok::<_, QueryError>(comparison::page(&frame, &source, &sheet, &compared))
    };
    blocking_query(render).await
}

/// Serves the coverage of a combined table.
pub(crate) async fn coverage(
    app: App,
    segment: Result<Segment, ApiError>,
    request: PageRequest,
) -> Response {
    let parsed = Box::pin(async { Ok((after(&request)?, app.combined(&segment?.0).await?)) }).await;
    let today = Day::of(now());
    let make = move |_: &Index, frame: &Frame, (after, source): (usize, Arc<CombinedTable>)| {
        Ok(coverage::page(frame, &source, after, today))
    };
    uncached(request.show_parsed(app, parsed, make).await)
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
        Ok((after(&request)?, dataset, app.combined(id).await?))
    };
    let parsed = Box::pin(parsed).await;
    let make = |_: &Index, frame: &Frame, parsed: (usize, EntityId, Arc<CombinedTable>)| {
        let (after, dataset, source) = parsed;
        participant::page(frame, &source, dataset, after).ok_or_else(not_joined)
    };
    uncached(request.show_parsed(app, parsed, make).await)
}

/// Serves the columns of a specification.
pub(crate) async fn columns(
    app: App,
    segment: Result<Segment, ApiError>,
    request: PageRequest,
) -> Response {
    let make = |index: &Index, frame: &Frame, Segment(id): Segment| {
        let specification = index.specification(&id)?;
        Ok(about::page(frame, &specification))
    };
    request.show_parsed(app, segment, make).await
}

fn not_joined() -> ApiError {
    let hint = "the specification's coverage lists the datasets that have joined it";
    ApiError::new(Kind::NotFound, "this dataset has not joined the specification", hint)
}

/// Returns the number of items that a list skips.
fn after(request: &PageRequest) -> Result<usize, ApiError> {
    let after = Parameters::read(&request.query)?.parsed("after", "a number of items to skip")?;
    Ok(after.unwrap_or(0))
}

fn read_question(request: &PageRequest) -> Result<TableRequest, ApiError> {
    let mut question = TableRequest::read(&request.query)?;
    question.take("lang");
    Ok(question)
}

/// Creates the view for one of a combined table's pages. It reads the disk.
fn open_sheet(
    source: Arc<CombinedTable>,
    tab: Tab,
    question: TableRequest,
    language: Language,
) -> Result<TableView, QueryError> {
    let path = tab.path(&source.specification);
    TableView::of_combined(source, path, question, language)
}

/// Marks a page that changes whenever a participant publishes or becomes reachable.
fn uncached(mut response: Response) -> Response {
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    response
}
