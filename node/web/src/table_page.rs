//! The handler of the table page, and the steps that all pages of tables share.

use std::sync::Arc;

use axum::response::{IntoResponse as _, Redirect, Response};
use dela_catalogue::calendar::Day;
use dela_core::query::DatasetName;
use dela_core::tables::{DefaultChart, TableError, Tables, Target};
use dela_http::app::App;
use dela_http::error::ApiError;
use dela_http::request::table::{EDITION, TableRequest};
use dela_http::request::{blocking, blocking_chart, blocking_query};
use dela_http::response::conditional::Version;
use dela_http::tables::cached::Subject;
use dela_os::clock::now;
use dela_protocol::id::FileId;
use dela_tables::{Query, Wish};
use maud::html;

use super::components::layout::{Frame, Masthead};
use super::components::map::MapState;
use super::components::visualisation::home::Home;
use super::page::{PageResult, PathId};
use super::public::specification::{Tab, related};
use super::public::table::grouping::Choice;
use super::public::table::picker::Picked;
use super::public::table::picture::{Picture, Purpose};
use super::public::table::sheet::TableView;
use super::public::table::{self, Contents};
use super::{PageRequest, respond};

/// Serves the page of a table in a dataset's file.
pub(crate) async fn table(app: App, id: PathId, request: PageRequest) -> PageResult {
    cached_page(app, id?.0, None, request, show_table).await
}

/// Computes a figure once for each version of a dataset's table, or with `tab` of a combined table.
pub(super) async fn cached<F>(
    app: App,
    (id, tab): (String, Option<Tab>),
    request: PageRequest,
    version: Version,
    compute: impl FnOnce(App, String, PageRequest) -> F,
) -> Response
where
    F: Future<Output: axum::response::IntoResponse> + Send + 'static,
{
    let subject = match tab {
        None => Subject::Dataset(id.clone(), request.query.clone()),
        Some(Tab::Comparison) => Subject::Comparison(id.clone()),
        Some(_) => Subject::Combined(id.clone()),
    };

    // A combined table is cited with today's date.
    let today = tab.map_or_default(|_| Day::of(now()).to_string());
    let version =
        version.with(request.address.of(&request.here)).with(request.language.tag()).with(today);

    let headers = request.headers.clone();
    let response = compute(app.clone(), id, request);
    Box::pin(app.once_per_version(
        subject,
        version,
        &headers,
        Box::pin(async { response.await.into_response() }),
    ))
    .await
}

/// Like [`cached`], for a whole page. That also depends on its frame, and may link to other datasets.
pub(super) async fn cached_page<F>(
    app: App,
    id: String,
    tab: Option<Tab>,
    request: PageRequest,
    compute: impl FnOnce(App, String, PageRequest) -> F,
) -> PageResult
where
    F: Future<Output: axum::response::IntoResponse> + Send + 'static,
{
    let empty_page = frame_of(&app, &request).await?.in_layout("", &html! {}, &html! {});
    let index = app.index.clone();
    let version = blocking(move || {
        Version::of("page").with(empty_page.into_string()).with_index_state(&index)
    })
    .await?;
    Ok(Box::pin(cached(app, (id, tab), request, version, compute)).await)
}

async fn show_table(app: App, id: String, mut request: PageRequest) -> PageResult {
    let Opened { sheet, frame, state, location } =
        Box::pin(Opened::new(&app, &id, None, &mut request)).await?;
    if let Some(location) = location {
        return Ok(Redirect::to(&location).into_response());
    }
    let sheet = Arc::new(sheet);
    let mut contents = Box::pin(contents(&app, &sheet, state, Purpose::Page)).await?;
    if let Ok(listing) = &mut contents.listing {
        table::files::drop_repeated_notice(&sheet, &mut listing.warnings);
    }

    let render = move || {
        let view = app.index.dataset(&id.parse::<DatasetName>()?)?;
        let related = related::same_data(&frame, &app.index, &view, Some(sheet.table.schema()));
        let files = table::files::switch(&frame, &app.index.file_groups(&view)?, &sheet);
        Ok::<_, ApiError>(table::page(&frame, &view, (&sheet, &contents), &files, &related))
    };
    Ok(respond(blocking(render).await, &request))
}

/// The table that a request is for.
pub(super) struct Opened {
    pub(super) sheet: TableView,
    pub(super) frame: Frame,
    pub(super) state: MapState,
    /// The URL of the result, if a form with parameters of its own was submitted.
    pub(super) location: Option<String>,
}

impl Opened {
    /// Opens a dataset's table, or with `tab` a specification's combined table.
    pub(super) async fn new(
        app: &App,
        id: &str,
        tab: Option<Tab>,
        request: &mut PageRequest,
    ) -> Result<Self, ApiError> {
        let mut table_request = request.table_request()?;
        let language = request.language;
        let grouping_form = Choice::take(&mut table_request);
        let picker_form = Picked::take(&mut table_request);
        let state = MapState::take(&mut table_request)?;

        let mut sheet = if let Some(tab) = tab {
            let source = app.combined_if(id, &table_request.conditions()?).await?;
            let path = tab.path(&source.specification);
            blocking_query(move || TableView::of_combined(source, path, table_request, language))
                .await?
        } else {
            let dataset = id.parse::<DatasetName>()?;
            pin_paged_edition(app, &dataset, &mut table_request).await?;
            let table = app.find_table(dataset, &table_request).await?;
            blocking_query(move || TableView::of_dataset(table, table_request, language)).await?
        };

        request.here = sheet.for_other_language(&request.here);
        let frame = frame_of(app, request).await?;
        sheet.home = Home::of(&frame);
        sheet.has_streets = state.has_streets();

        let location = grouping_form
            .map(|selection| selection.location(&frame, &sheet))
            .or_else(|| picker_form.map(|selection| selection.location(&frame, &sheet)));
        Ok(Self { sheet, frame, state, location })
    }
}

/// Keeps a visitor who turns the page on the same edition, even if a newer one has arrived.
async fn pin_paged_edition(
    app: &App,
    dataset: &DatasetName,
    table_request: &mut TableRequest,
) -> Result<(), ApiError> {
    let pin = table_request.rest.iter().find(|(name, _)| name == table::PAGED_FROM);
    let paged_file = pin.and_then(|(_, pin)| pin.split('-').next()?.parse::<FileId>().ok());
    let Some(paged_file) = paged_file else { return Ok(()) };

    let is_already_selected = matches!(
        app.select(dataset.clone(), table_request, Tables::select).await?.target,
        Target::File(shared, _) if shared.edition.file == paged_file
    );
    if !is_already_selected {
        table_request.rest.push((EDITION.to_owned(), paged_file.to_string()));
    }
    Ok(())
}

/// Looks up the frame of a page.
pub(super) async fn frame_of(app: &App, request: &PageRequest) -> Result<Frame, ApiError> {
    let app = app.clone();
    let masthead = Masthead::from(request);
    let look_up = move || {
        let mut frame = Frame::new(&app.index, masthead)?;
        frame.sql = Some(app.sql);
        Ok::<_, ApiError>(frame.with_sources(app.reporter().sources_status()))
    };
    blocking(look_up).await
}

/// Runs a page's query and computes its figures. The charts of large tables take turns.
pub(super) async fn contents(
    app: &App,
    sheet: &Arc<TableView>,
    state: MapState,
    purpose: Purpose,
) -> Result<Contents, ApiError> {
    let queried = Arc::clone(sheet);
    let mut contents = blocking_query(move || Contents::new(&queried, purpose)).await?;
    let is_large_dataset = !sheet.table.is_small() && sheet.table.dataset().is_some();
    let lists_rows = contents.listing.as_ref().is_ok_and(|listing| !listing.request.is_grouped());
    let is_slow = is_large_dataset && lists_rows;

    let tables = app.tables.clone();
    let sheet = Arc::clone(sheet);
    let is_newest = !sheet.table_request.is_fixed();
    let add_picture = move || {
        if let Ok(listing) = &contents.listing {
            let mut default_chart = DefaultChart::Unknown;
            if is_slow && has_default_chart(&sheet, &listing.request.query) {
                default_chart = tables.default_chart(&sheet.table, is_newest)?;
            }
            contents.picture = Picture::new(&sheet, listing, state, default_chart, purpose)?;
        }
        Ok::<_, TableError>(contents)
    };
    if is_slow { blocking_chart(add_picture).await } else { blocking_query(add_picture).await }
}

/// Returns whether a page has the chart of all rows, which paging and sorting do not change.
fn has_default_chart(sheet: &TableView, listed: &Query) -> bool {
    let query = sheet.charted(listed);
    query.filters.is_empty()
        && query.search.trim().is_empty()
        && sheet.chart.wish() == Wish::default()
}
