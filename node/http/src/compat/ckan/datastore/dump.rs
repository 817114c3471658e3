//! CKAN's `/datastore/dump/ID`: a whole table, or the rows of a query, as one download.
//!
//! Invariants:
//! - The table is found in the same way as for `datastore_search`, so the same data is public.
//! - A dump is complete or an error. It has the size limit of every table query.

use std::io::{self, Write as _};

use axum::extract::State;
use axum::http::Uri;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::{IntoResponse as _, Response};
use dela_tables::Table;
use serde_json::Value;

use super::field::Field;
use super::records::Records;
use super::selection::RowSelection;
use crate::api::files::saved_as;
use crate::api::rows::{Answer, TOTAL, too_long};
use crate::app::App;
use crate::compat::ckan::arguments::Arguments;
use crate::compat::ckan::failure::Failure;
use crate::compat::ckan::{help, parameters};
use crate::public_url::PublicAddress;
use crate::request::{Segment, blocking_large, shown};

const PARAMETERS: &str =
    "format bom limit offset filters q full_text plain language distinct fields sort";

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
    State(app): State<App>,
    address: PublicAddress,
    Segment(id): Segment,
    uri: Uri,
) -> Response {
    let response = find_and_write(&app, &address, id, uri.query().unwrap_or_default()).await;
    response.unwrap_or_else(|failure| {
        let failure = match failure {
            Failure::Validation("__junk", why) => Failure::BadRequest(why),
            Failure::Validation(name, why) => Failure::BadRequest(format!("{name}: {why}")),
            other => other,
        };
        failure.respond(&help(&address, "datastore_search"))
    })
}

async fn find_and_write(
    app: &App,
    address: &PublicAddress,
    id: String,
    query: &str,
) -> Result<Response, Failure> {
    let arguments = Arguments::of_pairs(query.as_bytes())?;
    parameters::check_among(PARAMETERS, &arguments)?;
    if arguments.value("callback").is_some() {
        return Err(Failure::BadRequest("callback is not supported for a dump".to_owned()));
    }
    let table = super::table(app, address, id.clone()).await?;
    blocking_large(move || Ok::<_, core::convert::Infallible>(respond(&table, &id, &arguments)))
        .await?
}

fn respond(table: &Table, id: &str, arguments: &Arguments) -> Result<Response, Failure> {
    let name = arguments.text("format")?.unwrap_or_else(|| "csv".to_owned());
    let known = FORMATS.into_iter().find(|(_, known, _)| *known == name);
    let (format, extension, media_type) = known.ok_or_else(|| {
        Failure::Validation("format", format!("{} is not one of csv, tsv, json, xml", shown(&name)))
    })?;
    let (offset, limit) = (arguments.natural("offset")?, arguments.natural("limit")?);
    if limit.is_none() && !table.is_whole() {
        let why = "the file is too large or too irregular to be read in full; download the \
                   resource's url instead";
        return Err(Failure::BadRequest(why.to_owned()));
    }
    let has_bom = arguments.flag("bom", false)?;
    let selection = RowSelection::new(table, arguments)?;
    let records = selection.page(offset.unwrap_or(0), limit.unwrap_or(usize::MAX));
    let body = write(records, format, has_bom).map_err(|_| {
        let detail = too_long("limit").problem.detail;
        Failure::BadRequest(format!(
            "{detail}; use limit and offset, or download the resource's url"
        ))
    })?;
    let headers = [
        (CONTENT_TYPE, media_type.to_owned()),
        (CONTENT_DISPOSITION, saved_as(&format!("{id}.{extension}"))),
        (TOTAL, selection.rows.len().to_string()),
    ];
    Ok((headers, body).into_response())
}

fn write(records: Records<'_>, format: Format, has_bom: bool) -> io::Result<Vec<u8>> {
    let mut out = Answer::default();
    if has_bom {
        out.write_all("\u{feff}".as_bytes())?;
    }
    match format {
        // The byte order mark is for spreadsheets, which would run formulas.
        Format::Delimited(delimiter) => records.write_delimited(delimiter, has_bom, &mut out)?,
        Format::Xml => records.write_xml(&mut out)?,
        Format::Json => {
            let fields: Value = records.fields.iter().copied().map(Field::describe).collect();
            write!(out, "{{\"fields\":{fields},\n\"records\":")?;
            records.write_lists(&mut out)?;
            out.write_all(b"}\n")?;
        }
    }
    Ok(out.0)
}
