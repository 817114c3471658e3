//! Joins the pages of a list for `--json`, keeping fields and values this version does not know.

use std::collections::BTreeMap;

use serde_json::value::{RawValue, to_raw_value};

type Fields = BTreeMap<String, Box<RawValue>>;

/// Returns the elements of the array `list` in a page, as the node wrote them.
pub(crate) fn elements(page: &str, list: &str) -> serde_json::Result<Vec<Box<RawValue>>> {
    let fields: Fields = serde_json::from_str(page)?;
    serde_json::from_str(fields.get(list).map_or("[]", |elements| elements.get()))
}

/// Returns the first page with the elements of all pages in `list`, and `next` as its cursor.
pub(crate) fn join(pages: &[String], list: &str, next: Option<&str>) -> serde_json::Result<String> {
    let mut joined: Fields = match pages {
        [] => Fields::new(),
        [only] => return Ok(only.clone()),
        [first, ..] => serde_json::from_str(first)?,
    };
    let mut all = Vec::new();
    for page in pages {
        all.extend(elements(page, list)?);
    }
    joined.insert(list.to_owned(), to_raw_value(&all)?);
    match next {
        Some(next) => joined.insert("next".to_owned(), to_raw_value(next)?),
        None => joined.remove("next"),
    };
    serde_json::to_string(&joined)
}
