//! Reads a page of an API of no known kind, whose `Link` header names the next page.

use serde_json::json;

use super::Failure;
use super::page::{decode, members, no_rows};
use crate::read::geometry::list;
use crate::read::json::raw::{self, Members};
use crate::read::{Hint, read_with};
use crate::schema::{Dialect, TableSchema};

/// Returns a page as JSON with its rows in `value`, or as GeoJSON.
pub(super) fn to_json(body: Vec<u8>) -> Result<String, Failure> {
    let text = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&body).trim_ascii_start();
    let rows = match text.first() {
        None | Some(b'<') => None,
        Some(b'[') => Some(decode(body, None)?),
        Some(b'{') => {
            let json = decode(body, None)?;
            if members(&json).text("type") == "FeatureCollection" {
                return Ok(json);
            }
            only_list(&json)
        }
        Some(_) => delimited_rows(&body),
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

fn delimited_rows(body: &[u8]) -> Option<String> {
    let dialect =
        Dialect { header_rows: Some(vec![1]), footer_rows: Some(0), ..Dialect::default() };
    let tables =
        read_with(body, Hint::default(), &[TableSchema { dialect, ..TableSchema::default() }])
            .ok()?;
    // A line of text is an error message, and not an empty page.
    let table = tables.first().filter(|table| table.is_whole() && table.columns().len() > 1)?;
    list((0..table.rows()).map(|row| {
        let cells = table
            .columns()
            .iter()
            .map(|column| format!("{}:{}", json!(column.key()), json!(column.value(row))));
        Some(format!("{{{}}}", cells.collect::<Vec<_>>().join(",")))
    }))
}
