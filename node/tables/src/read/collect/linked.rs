//! Reads the pages of an API of no known kind, as JSON or as delimited text.

use serde_json::json;
use url::Url;

use super::page::{Page, decode, members, no_rows};
use super::writer::hash;
use super::{Api, Failure, PageResponse};
use crate::read::json::is_json;
use crate::read::json::paging::page::{JsonPage, OtherRows};
use crate::read::{Hint, read_with};
use crate::schema::{Dialect, TableSchema};
use crate::text::warning::WarningCode;

/// The form that all pages must share. Delimited text has no syntax to show that it is whole.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum PageForm {
    /// JSON with its rows under these keys.
    Json(Vec<String>),
    Delimited {
        header: Vec<String>,
        ends_with_newline: bool,
    },
}

/// One response, with the statements of both its body and its headers.
pub(super) struct LinkedPage {
    /// The URL that it was served at.
    pub(super) url: Url,
    /// JSON with the rows in `value`, or GeoJSON.
    pub(super) json: String,
    pub(super) rows: u64,
    pub(super) has_no_body: bool,
    /// The hashes of all its rows, of the first and of the last.
    pub(super) hash: u64,
    pub(super) first_row: Option<u64>,
    pub(super) last_row: Option<u64>,
    pub(super) others: OtherRows,
    /// The unit of its `Content-Range`.
    pub(super) range_unit: Option<String>,
}

impl LinkedPage {
    /// Reads the response to a request for `url`. The first one sets `form`.
    pub(super) fn read(
        response: &PageResponse,
        url: &Url,
        form: &mut Option<PageForm>,
    ) -> Result<Self, Failure> {
        let (json, mut others) = read_body(&response.body, form)?;
        let headers = &response.headers;
        others.next = others.next.or_else(|| response.next.clone());
        others.total = others.total.max(response.total);
        others.pages = others.pages.max(headers.pages);
        others.token = others.token.or_else(|| headers.token.clone());
        others.has_later |= headers.token.is_some();
        others.has_earlier |= headers.starts_later;
        others.has_number |= headers.has_number;
        others.is_paged |= headers.is_paged();

        let page = Page::parse(Api::Linked, &json)?;
        let texts: Vec<&str> = page.rows.iter().map(|row| row.get()).collect();
        Ok(Self {
            url: Url::parse(&response.url).unwrap_or_else(|_| url.clone()),
            rows: texts.len() as u64,
            has_no_body: without_leading_space(&response.body).is_empty(),
            hash: hash(&texts),
            first_row: texts.first().map(hash),
            last_row: texts.last().map(hash),
            others,
            range_unit: headers.range_unit.clone(),
            json,
        })
    }

    /// Returns whether a cell is an object.
    pub(super) fn has_objects(&self) -> bool {
        let Ok(page) = Page::parse(Api::Linked, &self.json) else { return false };
        page.cells().any(|row| row.entries.iter().any(|(_, cell)| cell.get().starts_with('{')))
    }
}

/// Returns the rows of a body as JSON, and its statements about the others.
fn read_body(body: &[u8], form: &mut Option<PageForm>) -> Result<(String, OtherRows), Failure> {
    let as_value = |rows: &[String]| format!(r#"{{"value":[{}]}}"#, rows.join(","));
    let is_blank = match form {
        Some(PageForm::Json(_)) => {
            matches!(without_leading_space(body).trim_ascii_end(), b"[]" | b"{}" | b"null")
        }
        Some(PageForm::Delimited { .. }) => without_leading_space(body).is_empty(),
        None => false,
    };
    if is_blank {
        return Ok((as_value(&[]), OtherRows::default()));
    }

    if !is_json_body(body) {
        if matches!(without_leading_space(body).first(), None | Some(b'<' | b'[' | b'{')) {
            return Err(no_rows());
        }
        let rows = delimited_rows(body, form).ok_or_else(no_rows)?;
        return Ok((as_value(&rows), OtherRows::default()));
    }

    let path = match form {
        Some(PageForm::Json(path)) => Some(path.as_slice()),
        Some(PageForm::Delimited { .. }) => return Err(no_rows()),
        None => None,
    };
    let json = decode(body.to_vec(), None)?;
    let page = JsonPage::read(&json, path).ok_or_else(no_rows)?;
    *form = Some(PageForm::Json(page.path));
    let is_geojson = members(&json).text("type") == "FeatureCollection";
    Ok((if is_geojson { json } else { as_value(&page.rows) }, page.others))
}

fn without_leading_space(body: &[u8]) -> &[u8] {
    body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body).trim_ascii_start()
}

pub(super) fn is_json_body(body: &[u8]) -> bool {
    is_json(&String::from_utf8_lossy(without_leading_space(body)))
}

fn delimited_rows(body: &[u8], first_form: &mut Option<PageForm>) -> Option<Vec<String>> {
    let dialect =
        Dialect { header_rows: Some(vec![1]), footer_rows: Some(0), ..Dialect::default() };
    let tables =
        read_with(body, Hint::default(), &[TableSchema { dialect, ..TableSchema::default() }])
            .ok()?;
    let table = tables.first().filter(|table| table.is_whole())?;

    let form = PageForm::Delimited {
        header: table.columns().iter().map(|column| column.key().to_owned()).collect(),
        ends_with_newline: body.ends_with(b"\n"),
    };
    let damage = [WarningCode::RowsUneven, WarningCode::QuoteUnclosed];
    let is_damaged = table.warnings().iter().any(|warning| warning.is_any_of(&damage));
    // Every page must have the same header and the same kind of ending as the first.
    if is_damaged || *first_form.get_or_insert_with(|| form.clone()) != form {
        return None;
    }

    let rows = (0..table.rows()).map(|row| {
        let cells = table
            .columns()
            .iter()
            .map(|column| format!("{}:{}", json!(column.key()), json!(column.value(row))));
        format!("{{{}}}", cells.collect::<Vec<_>>().join(","))
    });
    Some(rows.collect())
}
