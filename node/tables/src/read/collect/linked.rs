//! Reads a page of an API of no known kind, whose `Link` header names the next page.

use serde_json::json;

use super::Failure;
use super::page::{decode, members, no_rows};
use crate::read::geometry::list;
use crate::read::json::raw::{self, Members};
use crate::read::{Hint, read_with};
use crate::schema::{Dialect, TableSchema};
use crate::text::warning::WarningCode;

/// The form that all pages must share. Delimited text has no syntax to show that it is whole.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum PageForm {
    Json,
    Delimited { header: Vec<String>, ends_with_newline: bool },
}

/// Returns a page as JSON with its rows in `value`, or as GeoJSON. The first page sets `form`.
pub(super) fn to_json(body: Vec<u8>, form: &mut Option<PageForm>) -> Result<String, Failure> {
    let text = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&body).trim_ascii_start();
    let rows = match text.first() {
        None | Some(b'<') => None,
        Some(b'[' | b'{') if *form.get_or_insert(PageForm::Json) != PageForm::Json => None,
        Some(b'[') => Some(decode(body, None)?),
        Some(b'{') => {
            let json = decode(body, None)?;
            if members(&json).text("type") == "FeatureCollection" {
                return Ok(json);
            }
            only_list(&json)
        }
        Some(_) => delimited_rows(&body, form),
    };
    Ok(format!(r#"{{"value":{}}}"#, rows.ok_or_else(no_rows)?))
}

/// Returns the list of objects in a document, unless several could be its rows.
fn only_list(json: &str) -> Option<String> {
    let root = members(json);
    let named =
        root.0.iter().filter(|(name, _)| !["links", "errors", "messages"].contains(&&**name));
    let mut lists = named.map(|(_, value)| *value).filter(|value| {
        raw::items(value)
            .is_some_and(|items| items.first().is_none_or(|row| Members::of(row).is_some()))
    });
    lists.next().filter(|_| lists.next().is_none()).map(|rows| rows.get().to_owned())
}

fn delimited_rows(body: &[u8], first: &mut Option<PageForm>) -> Option<String> {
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
    if is_damaged || *first.get_or_insert_with(|| form.clone()) != form {
        return None;
    }
    list((0..table.rows()).map(|row| {
        let cells = table
            .columns()
            .iter()
            .map(|column| format!("{}:{}", json!(column.key()), json!(column.value(row))));
        Some(format!("{{{}}}", cells.collect::<Vec<_>>().join(",")))
    }))
}
