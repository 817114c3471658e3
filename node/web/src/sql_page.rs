//! The handler of the SQL page. The whole query is in the URL, so a result is shared as a link.

use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Redirect};
use dela_core::query::{DatasetName, Index};
use dela_core::tables::{DefaultChart, OpenTable};
use dela_http::app::App;
use dela_http::error::ApiError;
use dela_http::request::lists::search_request;
use dela_http::request::table::TableRequest;
use dela_http::request::{Parameters, blocking, blocking_query};
use dela_http::tables::sql::{link, take_query};
use dela_http::url;
use dela_protocol::api::SqlQuery;

use crate::components::layout::Frame;
use crate::components::map::MapState;
use crate::page::{PageRequest, PageResult, respond, with_status};
use crate::public::sql::{self, Candidate, Editor, PATH};
use crate::public::table::Contents;
use crate::public::table::picture::{Picture, Purpose};
use crate::public::table::sheet::TableView;
use crate::table_page::frame_of;

/// The most datasets, files of each and specifications that a search offers.
const FOUND_MAX: usize = 8;

/// Serves the page. `_find` searches for tables, and `_add` and `_remove` change those of the query.
pub(crate) async fn page(app: App, request: PageRequest) -> PageResult {
    let mut parameters = request.table_request()?;
    let mut query = take_query(&mut parameters);
    let [find, add, remove] = ["_find", "_add", "_remove"]
        .map(|name| parameters.take(name).filter(|value| !value.is_empty()));

    // The redirect keeps `_add` and `_remove` out of the URL that is shared.
    if add.is_some() || remove.is_some() {
        change_tables(&mut query, add.as_deref(), remove.as_ref())?;
        let location = link(PATH, &query, &[("lang", request.language.tag())]);
        return Ok(Redirect::to(&location).into_response());
    }

    let tables =
        Box::pin(app.sql_tables(&query, parameters.conditions()?.needs_all_rows())).await?;
    let frame = frame_of(&app, &request).await?;

    let mut result = None;
    let mut error = None;
    if !query.sql.trim().is_empty() {
        match Box::pin(app.run_sql(query.clone(), tables.clone())).await? {
            Ok(table) => {
                let frame = frame.clone();
                result =
                    Some(blocking_query(move || result_view(&frame, table, parameters)).await?);
            }
            Err(refused) => error = Some(refused),
        }
    }

    let status = if error.is_some() { StatusCode::BAD_REQUEST } else { StatusCode::OK };
    let render = move || {
        let sources =
            tables.into_iter().map(|(name, table)| Ok((app.tables.source(&name, &table)?, table)));
        let tables = sources.collect::<Result<_, ApiError>>()?;
        let found =
            find.map(|words| search_tables(&app.index, &frame, &query, &words)).transpose()?;
        Ok::<_, ApiError>(sql::page(&frame, &Editor { query, tables, error, result, found }))
    };
    Ok(with_status(respond(blocking(render).await, &request), status))
}

/// Removes a table by its name, and adds the tables in the query string `add`.
fn change_tables(
    query: &mut SqlQuery,
    add: Option<&str>,
    remove: Option<&String>,
) -> Result<(), ApiError> {
    query.tables.retain(|name, _| Some(name) != remove);
    let mut added = take_query(&mut TableRequest::read(add.unwrap_or_default())?);
    query.tables.append(&mut added.tables);

    if query.sql.trim().is_empty()
        && let Some(name) = query.tables.keys().next()
    {
        query.sql = format!("SELECT *\nFROM {name}\nLIMIT 100");
    }
    Ok(())
}

fn result_view(
    frame: &Frame,
    table: OpenTable,
    parameters: TableRequest,
) -> Result<(TableView, Contents), ApiError> {
    let sheet = TableView::new(PATH.to_owned(), table, parameters, frame.language)?;
    let mut contents = Contents::new(&sheet, Purpose::Page)?;
    if let Ok(listing) = &contents.listing {
        contents.picture = Picture::new(
            &sheet,
            listing,
            MapState::default(),
            DefaultChart::Unknown,
            Purpose::Page,
        )?;
    }
    Ok((sheet, contents))
}

/// Searches for combined tables and for files with tables.
fn search_tables(
    index: &Index,
    frame: &Frame,
    query: &SqlQuery,
    words: &str,
) -> Result<Vec<Candidate>, ApiError> {
    let mut results = Vec::new();
    for specification in index.find_specifications(words)?.iter().take(FOUND_MAX) {
        let detail = frame.text(crate::i18n::sql::COMBINED).to_owned();
        results.push(Candidate::new(
            query,
            &specification.title,
            detail,
            &[("specification", &specification.id.to_string())],
        ));
    }

    let search =
        url::query([("q", words), ("has_table", "true"), ("limit", &FOUND_MAX.to_string())]);
    for hit in index.search(&search_request(&mut Parameters::read(&search)?)?)?.datasets {
        let files = index.dataset(&DatasetName::Id(hit.id))?.files;
        let id = hit.id.to_string();
        let (title, _) = frame.title(&hit.title);
        let tables = files.iter().flat_map(|file| {
            let latest_tables = file.editions.iter().take(1).flat_map(|edition| &edition.tables);
            latest_tables.enumerate().map(move |(number, table)| (file, number, table))
        });
        for (file, number, table) in tables.take(FOUND_MAX) {
            let detail = format!("{}, {} {}", hit.publisher_name(), file.name, table.title);
            results.push(Candidate::new(
                query,
                title,
                detail,
                &[("dataset", &id), ("file", &file.name), ("table", &number.to_string())],
            ));
        }
    }
    Ok(results)
}
