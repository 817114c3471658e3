//! The handler of the table page, and the choice of chart and map for a table of any size.
//!
//! Invariants:
//! - A table is loaded into memory only for its chart or map, and only if it fits.
//! - A chart or map is drawn from all matching rows, or not at all.

use std::sync::Arc;

use axum::extract::State;
use axum::response::{IntoResponse as _, Redirect, Response};
use dela_tables::{Query, QueryError, Request, Table};
use maud::Markup;

use super::components::layout::{Frame, Masthead};
use super::components::map;
use super::components::visualisation::Picture;
use super::public::dataset::decimals::Decimals;
use super::public::table::grouping::Choice;
use super::public::table::sheet::Sheet;
use super::public::table::{self, Contents};
use super::{PageRequest, respond};
use crate::api::rows::Question;
use crate::api::{datasets, rows};
use crate::app::App;
use crate::error::ApiError;
use crate::request::{Segment, blocking, blocking_large, blocking_query};

/// The largest table that is loaded like any query, in some milliseconds. Larger ones take turns.
const SMALL_BYTES_MAX: u64 = 2 * 1024 * 1024;

/// The most cells and bytes of the rows on a map of a table that does not fit in memory.
const MAP_CELLS_MAX: usize = 1_000_000;
const MAP_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Serves the page of a table in a dataset's file.
pub(crate) async fn table(
    State(app): State<App>,
    segment: Result<Segment, ApiError>,
    visit: PageRequest,
) -> Response {
    let shown = Box::pin(show(&app, segment, &visit)).await;
    shown.unwrap_or_else(|refusal| respond(Err(refusal), &visit))
}

async fn show(
    app: &App,
    segment: Result<Segment, ApiError>,
    visit: &PageRequest,
) -> Result<Response, ApiError> {
    let name = datasets::name(&segment?.0)?;
    let mut question = Question::read(&visit.query)?;
    question.take("lang");
    let choice = Choice::take(&mut question);
    let (shared, file) = rows::find(app, name.clone(), &question).await?;
    let (reader, masthead, language) = (app.clone(), Masthead::from(visit), visit.language);
    let look_up = move || {
        let frame = Frame::new(&reader.index, masthead)?;
        let frame = frame.with_sources(reader.reporter().sources_status());
        Ok::<_, ApiError>((frame, reader.index.dataset(&name)?))
    };
    let (frame, view) = blocking(look_up).await?;
    if let Some(choice) = choice {
        let location = choice.location(&frame, &Sheet::new(view, shared, file, question));
        return Ok(Redirect::to(&location).into_response());
    }
    let run = move || {
        Decimals::new(language, Some(file.schema())).rewrite_question(&file, &mut question)?;
        let sheet = Sheet::new(view, shared, file, question);
        Ok::<_, QueryError>((Contents::new(&sheet, language)?, Arc::new(sheet)))
    };
    let (mut contents, sheet) = blocking_query(run).await?;
    if let Ok(listing) = &contents.listing
        && !listing.request.is_grouped()
        && listing.total > 0
    {
        let (query, map) = (listing.request.query.clone(), Some((frame.clone(), listing.total)));
        contents.picture = Some(picture(app, &sheet, query, map).await?);
    }
    let page = blocking(move || Ok::<_, ApiError>(table::page(&frame, &sheet, &contents))).await;
    Ok(respond(page, visit))
}

/// Returns the chart of the rows that match a query. With `map`, which has the page's frame and the
/// number of those rows, it also draws their map.
pub(super) async fn picture(
    app: &App,
    sheet: &Arc<Sheet>,
    query: Query,
    map: Option<(Frame, usize)>,
) -> Result<Picture, ApiError> {
    let file = &sheet.table;
    let map = map.filter(|_| file.outline().may_have_places());
    let is_default = sheet.question.table == 0
        && query.filters.is_empty()
        && query.search.trim().is_empty()
        && sheet.chart.pairs().next().is_none();
    let (reader, source) = (app.clone(), Arc::clone(sheet));
    let read_schema = move || {
        let (named, shared) = (source.shared.named, &source.shared);
        reader.edition_schema(named.agency, named.dataset, &shared.name, &shared.edition.file)
    };
    if !file.fits_in_memory() {
        let schema = if is_default { blocking(read_schema).await? } else { None };
        let map = map.filter(|(_, rows)| rows.saturating_mul(file.fields().len()) <= MAP_CELLS_MAX);
        let map = match map {
            Some((frame, _)) => map_of_batch(sheet, query, frame).await?,
            None => None,
        };
        return Ok(Picture { chart: schema.and_then(|it| it.chart), map, is_adjustable: false });
    }
    let is_small = file.loaded_bytes() <= SMALL_BYTES_MAX;
    // Paging and sorting do not change the chart. Only the newest edition has a signed one.
    if !is_small
        && is_default
        && map.is_none()
        && sheet.question.edition()?.is_none()
        && let Some(schema) = blocking(read_schema).await?
    {
        return Ok(Picture { chart: schema.chart, map: None, is_adjustable: true });
    }
    let sheet = Arc::clone(sheet);
    let draw = move || {
        let table = sheet.table.load()?;
        let rows = table.matching(&query)?;
        Ok::<_, QueryError>(Picture {
            chart: table.chart(&rows, &sheet.chart.wish()),
            map: map.and_then(|(frame, _)| draw_map(&frame, &table, &rows)),
            is_adjustable: rows.len() > 1,
        })
    };
    if is_small { blocking_query(draw).await } else { blocking_large(draw).await }
}

/// Draws a map of the rows that match a query, if they fit in one batch.
async fn map_of_batch(
    sheet: &Sheet,
    query: Query,
    frame: Frame,
) -> Result<Option<Markup>, ApiError> {
    let (file, Query { filters, search, .. }) = (sheet.table.clone(), query);
    let draw = move || {
        let request =
            Request::from(Query { filters, search, limit: usize::MAX, ..Query::default() });
        let batch = file.run(&request)?.into_batch(MAP_BYTES_MAX)?;
        Ok::<_, QueryError>(batch.and_then(|batch| {
            let rows: Vec<u32> = (0..).take(batch.table().rows()).collect();
            draw_map(&frame, batch.table(), &rows)
        }))
    };
    blocking_query(draw).await
}

fn draw_map(frame: &Frame, table: &Table, rows: &[u32]) -> Option<Markup> {
    Some(map::places(frame, &table.places(rows)?, rows.len()))
}
