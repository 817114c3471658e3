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
pub(crate) fn join(
    pages: &[String],
    list_field: &str,
    next_cursor: Option<&str>,
) -> serde_json::Result<String> {
    // The other fields are those of the first page.
    let mut joined: Fields = match pages {
        [] => Fields::new(),
        [only] => return Ok(only.clone()),
        [first, ..] => serde_json::from_str(first)?,
    };

    let mut all_elements = Vec::new();
    for page in pages {
        all_elements.extend(elements(page, list_field)?);
    }
    joined.insert(list_field.to_owned(), to_raw_value(&all_elements)?);

    match next_cursor {
        Some(cursor) => joined.insert("next".to_owned(), to_raw_value(cursor)?),
        None => joined.remove("next"),
    };
    serde_json::to_string(&joined)
}
