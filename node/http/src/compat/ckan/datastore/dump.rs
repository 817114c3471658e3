//! CKAN's `/datastore/dump/ID`: a whole table, or the rows of a query, as one download.
//!
//! Invariants:
//! - The table is found in the same way as for `datastore_search`, so the same data is public.
//! - A dump is complete or fails visibly, whatever its size.

use core::convert::Infallible;
use std::io;

use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::http::{HeaderMap, Uri, Version};
use axum::response::{IntoResponse as _, Response};
use dela_core::tables::{AnswerReader, OpenTable};
use serde_json::Value;

use super::field::Field;
use super::records;
use super::selection::RowSelection;
use crate::app::App;
use crate::ckan_query::failure::Failure;
use crate::compat::ckan::arguments::Arguments;
use crate::compat::ckan::{help_url, parameters};
use crate::compat::export::{Export, Layout};
use crate::error::ApiError;
use crate::public_url::PublicAddress;
use crate::request::{Segment, blocking_large, blocking_query, shown};
use crate::response::attachment::attachment_disposition;
use crate::tables::response::{TOTAL, answer_headers};

const PARAMETERS: &str = "format bom limit offset filters q full_text plain language distinct fields sort _complete _strict";

#[derive(Debug, Clone, Copy)]
enum Format {
    Delimited(char),
    Json,
    Xml,
}

/// The formats with their names, which are also the file extensions, and their media types.
const FORMATS: [(Format, &str, &str); 4] = [
    (Format::Delimited(','), "csv", "text/csv; charset=utf-8"),
    (Format::Delimited('\t'), "tsv", "text/tab-separated-values; charset=utf-8"),
    (Format::Json, "json", "application/json; charset=utf-8"),
    (Format::Xml, "xml", "text/xml; charset=utf-8"),
];

/// Serves a dump.
pub(crate) async fn dump(
    app: App,
    address: PublicAddress,
    Segment(id): Segment,
    uri: Uri,
    version: Version,
) -> Response {
    let query = uri.query().unwrap_or_default();
    let response = Box::pin(find_and_write(&app, &address, id, query, version)).await;
    response.unwrap_or_else(|failure| {
        let failure = match failure {
            Failure::Validation(parameters::UNKNOWN_PARAMETERS, why) => Failure::BadRequest(why),
            Failure::Validation(name, why) => Failure::BadRequest(format!("{name}: {why}")),
            other => other,
        };
        failure.respond(&help_url(&address, "datastore_search"))
    })
}

async fn find_and_write(
    app: &App,
    address: &PublicAddress,
    id: String,
    query: &str,
    version: Version,
) -> Result<Response, Failure> {
    let arguments = Arguments::of_pairs(query.as_bytes())?;
    parameters::check_among(PARAMETERS, &arguments)?;
    if arguments.value("callback").is_some() {
        return Err(Failure::BadRequest("callback is not supported for a dump".to_owned()));
    }

    let table = super::find_resource_table(app, address, id.clone(), &arguments).await?;
    let name = arguments.text("format")?.unwrap_or_else(|| "csv".to_owned());
    let known = FORMATS.into_iter().find(|(_, known, _)| *known == name);
    let (format, extension, media_type) = known.ok_or_else(|| {
        Failure::Validation("format", format!("{} is not one of csv, tsv, json, xml", shown(&name)))
    })?;

    let is_distinct = arguments.flag("distinct", false)?;
    let prepare = move || Ok::<_, Infallible>(prepare_dump(&table, &arguments, format));
    // Finding the distinct rows is costly.
    let prepared =
        if is_distinct { blocking_large(prepare).await } else { blocking_query(prepare).await };
    let (export, reader, row_headers) = prepared??;

    let headers = [
        (CONTENT_TYPE, media_type.to_owned()),
        (CONTENT_DISPOSITION, attachment_disposition(&format!("{id}.{extension}"))),
    ];
    let body = export.respond(app, reader, version).await?;
    Ok((headers, row_headers, body).into_response())
}

/// Runs the query. Returns the rows to write, and the headers with their number and warnings.
fn prepare_dump(
    table: &OpenTable,
    arguments: &Arguments,
    format: Format,
) -> Result<(Export, AnswerReader, HeaderMap), Failure> {
    let offset = arguments.natural_number("offset")?;
    let limit = arguments.natural_number("limit")?;
    if limit.is_none() && !table.outline().is_whole() {
        let why = "the file is too large or too irregular to be read in full; download the \
                   resource's url instead";
        return Err(Failure::BadRequest(why.to_owned()));
    }
    let has_bom = arguments.flag("bom", false)?;
    let selection = RowSelection::new(table, arguments)?;
    let page = selection.page(offset.unwrap_or(0), limit.unwrap_or(usize::MAX))?;
    let layout = dump_layout(&selection.fields, format, has_bom);
    let layout = layout.map_err(|error| ApiError::internal(&error))?;

    let mut headers = answer_headers(table, &selection.answer);
    headers.insert(TOTAL, selection.rows.count().into());
    Ok((Export::new(page, layout), selection.answer.reader, headers))
}

fn dump_layout(fields: &[Field<'_>], format: Format, has_bom: bool) -> io::Result<Layout> {
    let mut layout = match format {
        // The byte order mark is for spreadsheets, which would run formulas.
        Format::Delimited(delimiter) => records::delimited(fields, delimiter, has_bom)?,
        Format::Xml => records::xml(fields),
        Format::Json => {
            let described: Value = fields.iter().copied().map(Field::describe).collect();
            let opening = format!("{{\"fields\":{described},\n\"records\":[").into_bytes();
            Layout { opening, closing: "]}\n", ..records::lists(fields) }
        }
    };
    if has_bom {
        layout.opening.splice(0..0, "\u{feff}".bytes());
    }
    Ok(layout)
}
