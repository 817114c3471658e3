//! Writes datastore records as JSON, CSV, TSV or XML.
//!
//! Invariant: fields are written in the requested order. Numbers are plain, and all other cells are
//! as in the file, unless the format cannot hold a character or formulas are to be escaped.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};
use std::io::{self, Write as _};

use dela_tables::{Batch, Column, csv_field, plain_cell, spreadsheet_field, write_json_value};
use serde_json::json;

use super::field::{Field, id_of};
use crate::compat::delimited::write_line;
use crate::compat::export::Layout;

/// A cell of a record.
enum Cell<'a> {
    Id(i64),
    Value(&'a Column, &'a str),
}

impl<'a> Cell<'a> {
    fn text(self) -> Cow<'a, str> {
        match self {
            Self::Id(id) => id.to_string().into(),
            Self::Value(column, value) => plain_cell(column, value),
        }
    }
}

/// Returns for each field whether it is the row number.
fn are_ids(fields: &[Field<'_>]) -> Vec<bool> {
    fields.iter().map(|field| matches!(field, Field::Id)).collect()
}

/// Returns the `_id` of a row in a batch.
fn id(batch: &Batch, row: usize) -> i64 {
    batch.places().get(row).copied().map_or(0, id_of)
}

/// Returns the cells of a row. The batch has a column for each field that is not the row number.
fn cells<'a>(are_ids: &[bool], batch: &'a Batch, row: usize) -> impl Iterator<Item = Cell<'a>> {
    let mut columns = batch.table().columns().iter();
    are_ids.iter().filter_map(move |is_id| {
        if *is_id {
            Some(Cell::Id(id(batch, row)))
        } else {
            columns.next().map(|column| Cell::Value(column, column.value(row)))
        }
    })
}

/// Returns the layout of a JSON array of objects.
pub(super) fn objects(fields: &[Field<'_>]) -> Layout {
    let keys = fields.iter().map(|field| format!("{}:", json!(field.name())));
    json_array(fields, ("{", "}"), keys.collect())
}

/// Returns the layout of a JSON array of arrays.
pub(super) fn lists(fields: &[Field<'_>]) -> Layout {
    json_array(fields, ("[", "]"), vec![String::new(); fields.len()])
}

/// Returns the layout of a JSON array of rows. Each row lies between `open` and `close`, and each
/// cell is preceded by its text in `keys`.
fn json_array(
    fields: &[Field<'_>],
    (open, close): (&'static str, &'static str),
    keys: Vec<String>,
) -> Layout {
    let are_ids = are_ids(fields);
    let name_bytes = keys.iter().map(String::len).sum();
    let row = move |batch: &Batch, row: usize, out: &mut Vec<u8>| -> io::Result<()> {
        out.write_all(open.as_bytes())?;
        for (index, (cell, key)) in cells(&are_ids, batch, row).zip(&keys).enumerate() {
            write!(out, "{}{key}", if index > 0 { "," } else { "" })?;
            match cell {
                Cell::Id(id) => write!(out, "{id}")?,
                Cell::Value(column, value) => write_json_value(column, value, out)?,
            }
        }
        out.write_all(close.as_bytes())
    };
    Layout::lines(row).in_json_array(name_bytes)
}

/// Returns the layout of delimited lines without a header, whose cells pass through `quote`.
pub(super) fn lines(
    fields: &[Field<'_>],
    delimiter: char,
    quote: fn(&str, char) -> Cow<'_, str>,
) -> Layout {
    let are_ids = are_ids(fields);
    Layout::lines(move |batch, row, out| {
        write_line(cells(&are_ids, batch, row).map(Cell::text), delimiter, quote, out)
    })
}

/// Returns the layout of delimited lines below a header.
pub(super) fn delimited(
    fields: &[Field<'_>],
    delimiter: char,
    escapes_formulas: bool,
) -> io::Result<Layout> {
    let quote: fn(&str, char) -> Cow<'_, str> =
        if escapes_formulas { spreadsheet_field } else { csv_field };
    let mut layout = lines(fields, delimiter, quote);
    write_line(fields.iter().map(|field| field.name()), delimiter, quote, &mut layout.opening)?;
    Ok(layout)
}

/// Returns the layout of CKAN's XML: a `row` element for each row. A leading `_id` is an attribute
/// of it.
pub(super) fn xml(fields: &[Field<'_>]) -> Layout {
    let (has_id, fields) = match fields {
        [Field::Id, rest @ ..] => (true, rest),
        all => (false, all),
    };
    let are_ids = are_ids(fields);
    let names = element_names(fields);
    // Each name is written twice, in the start tag and in the end tag.
    let name_bytes = names.iter().map(|name| 2 * name.len()).sum();

    let row = move |batch: &Batch, row: usize, out: &mut Vec<u8>| -> io::Result<()> {
        if has_id {
            write!(out, "<row _id=\"{}\">", id(batch, row))?;
        } else {
            out.write_all(b"<row>")?;
        }
        for (text, name) in cells(&are_ids, batch, row).map(Cell::text).zip(&names) {
            if text.is_empty() {
                write!(out, "<{name} xsi:nil=\"true\" />")?;
            } else {
                write!(out, "<{name}>{}</{name}>", xml_text(&text))?;
            }
        }
        out.write_all(b"</row>\n")
    };

    let opening = b"<data xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\">\n".to_vec();
    Layout { opening, closing: "</data>\n", name_bytes, ..Layout::lines(row) }
}

/// Escapes text, and replaces the characters that XML 1.0 cannot hold.
fn xml_text(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '\r' => escaped.push_str("&#13;"),
            '\t' | '\n' | ' '..='\u{fffd}' | '\u{10000}'.. => escaped.push(character),
            _ => escaped.push(char::REPLACEMENT_CHARACTER),
        }
    }
    escaped
}

/// Returns a valid and unique element name for each field. As in CKAN, spaces become underscores,
/// and other characters that a name cannot have are dropped.
fn element_names(fields: &[Field<'_>]) -> Vec<String> {
    let is_allowed = |c: &char| {
        let is_letter =
            c.is_alphabetic() && matches!(c, '\u{c0}'..='\u{1fff}' | '\u{3041}'..='\u{d7a3}');
        is_letter || c.is_ascii_alphanumeric() || "_.-".contains(*c)
    };

    let mut taken = HashSet::new();
    let mut suffixes = HashMap::<String, usize>::new();
    let names = fields.iter().map(|field| {
        let allowed: String = field.name().replace(' ', "_").chars().filter(is_allowed).collect();
        let is_no_start = |c: char| c.is_ascii_digit() || matches!(c, '.' | '-');
        let mut base = allowed.trim_start_matches(is_no_start);
        if let Some((start, rest)) = base.split_at_checked(3)
            && start.eq_ignore_ascii_case("xml")
        {
            base = rest.trim_start_matches(is_no_start);
        }
        // CKAN writes an empty name for a column such as `2024`, which no parser accepts.
        let base = if base.is_empty() { format!("_{allowed}") } else { base.to_owned() };

        let mut name = base.clone();
        while !taken.insert(name.clone()) {
            let suffix = suffixes.entry(base.clone()).or_default();
            name = format!("{base}_{suffix}");
            *suffix += 1;
        }
        name
    });
    names.collect()
}
