//! The handler of the table page, and the choice of chart and map for a table of any size.
//!
//! Invariant: a chart or map is drawn from all matching rows of the stored table, or not at all.

use std::sync::Arc;

use axum::response::{IntoResponse as _, Redirect};
use dela_core::publish::edition_files::SharedEdition;
use dela_core::query::DatasetName;
use dela_http::app::App;
use dela_http::error::ApiError;
use dela_http::request::{blocking, blocking_large, blocking_query};
use dela_tables::{Query, QueryError, Request};
use maud::Markup;

use super::components::layout::{Frame, Masthead};
use super::components::map::{self, MapData, MapState};
use super::components::visualisation::Picture;
use super::page::{PageResult, PathId};
use super::public::specification::related;
use super::public::table::grouping::Choice;
use super::public::table::sheet::TableView;
use super::public::table::{self, Contents};
use super::{PageRequest, respond};

/// The largest table that is charted like any query, in some milliseconds. Larger ones take turns.
const SMALL_BYTES_MAX: u64 = 2 * 1024 * 1024;

/// Serves the page of a table in a dataset's file.
pub(crate) async fn table(app: App, id: PathId, mut request: PageRequest) -> PageResult {
    let name = id?.0.parse::<DatasetName>()?;
    let mut question = request.table_request()?;
    let choice = Choice::take(&mut question);
    let state = MapState::take(&mut question)?;
    let (shared, file) = app.find_table(name.clone(), &question).await?;
    let (language, source) = (request.language, shared.clone());
    let open = move || TableView::of_file(&source, file, question, language).map(Arc::new);
    let sheet = blocking_query(open).await?;
    request.here = sheet.for_other_language(&request.here);
    let (frame, index) = (frame_of(&app, &request).await?, app.index.clone());
    if let Some(choice) = choice {
        return Ok(Redirect::to(&choice.location(&frame, &sheet)).into_response());
    }
    let queried = Arc::clone(&sheet);
    let mut contents = blocking_query(move || Contents::new(&queried)).await?;
    if let Some(query) = pictured_rows(&contents) {
        let map = draw_map(&frame, &sheet, query.clone(), state).await?;
        contents.picture = Some(Picture { map, ..picture(&app, &shared, &sheet, query).await? });
    }
    let render = move || {
        let view = index.dataset(&name)?;
        let related = related::same_data(&frame, &index, &view, Some(sheet.table.schema()));
        Ok::<_, ApiError>(table::page(&frame, &view, (&sheet, &contents), &related))
    };
    Ok(respond(blocking(render).await, &request))
}

/// Looks up the frame of a page.
pub(super) async fn frame_of(app: &App, request: &PageRequest) -> Result<Frame, ApiError> {
    let (app, masthead) = (app.clone(), Masthead::from(request));
    let look_up = move || {
        let mut frame = Frame::new(&app.index, masthead)?;
        frame.has_sql = app.sql.enabled;
        Ok::<_, ApiError>(frame.with_sources(app.reporter().sources_status()))
    };
    blocking(look_up).await
}

/// Returns the query of the rows that a chart and a map show, if the page lists any rows.
pub(super) fn pictured_rows(contents: &Contents) -> Option<Query> {
    let listing = contents.listing.as_ref().ok()?;
    (!listing.request.is_grouped() && listing.total > 0).then(|| listing.request.query.clone())
}

/// Returns the chart of the rows that match a query, without a map.
pub(super) async fn picture(
    app: &App,
    shared: &SharedEdition,
    sheet: &Arc<TableView>,
    query: Query,
) -> Result<Picture, ApiError> {
    let file = &sheet.table;
    let is_default = sheet.question.table == 0
        && query.filters.is_empty()
        && query.search.trim().is_empty()
        && sheet.chart.pairs().next().is_none();
    let (reader, shared) = (app.clone(), shared.clone());
    let read_schema = move || reader.tables.schema(&shared);
    let is_small = file.fits_in_memory() && file.loaded_bytes() <= SMALL_BYTES_MAX;
    // Paging and sorting do not change the chart. Only the newest edition has a signed one.
    if !is_small
        && is_default
        && sheet.question.edition()?.is_none()
        && let Some(schema) = blocking(read_schema).await?
    {
        return Ok(Picture { chart: schema.chart, map: None, is_adjustable: true });
    }
    let sheet = Arc::clone(sheet);
    let draw = move || {
        let rows = sheet.table.matching_rows(&query)?;
        let chart = sheet.table.chart(&rows, &sheet.chart.wish())?;
        Ok::<_, QueryError>(Picture { chart, map: None, is_adjustable: rows.count() > 1 })
    };
    if is_small { blocking_query(draw).await } else { blocking_large(draw).await }
}

/// Draws the map of the rows that match a query, if the table has coordinates.
pub(super) async fn draw_map(
    frame: &Frame,
    sheet: &Arc<TableView>,
    Query { filters, search, .. }: Query,
    state: MapState,
) -> Result<Option<Markup>, ApiError> {
    let (frame, sheet) = (frame.clone(), Arc::clone(sheet));
    let request = Request::from(Query { filters, search, limit: usize::MAX, ..Query::default() });
    let draw = move || {
        let data = MapData::read(&sheet.table, &request, &state)?;
        let draw = |data: MapData| map::interactive(&frame, &data, sheet.path(), &sheet.question);
        Ok::<_, QueryError>(data.map(draw))
    };
    blocking_query(draw).await
}
