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
fn id_flags(fields: &[Field<'_>]) -> Vec<bool> {
    fields.iter().map(|field| matches!(field, Field::Id)).collect()
}

/// Returns the `_id` of a row in a batch.
fn row_id(batch: &Batch, row: usize) -> i64 {
    batch.places().get(row).copied().map_or(0, id_of)
}

/// Returns the cells of a row. The batch has a column for each field that is not the row number.
fn row_cells<'a>(
    id_flags: &[bool],
    batch: &'a Batch,
    row: usize,
) -> impl Iterator<Item = Cell<'a>> {
    let mut columns = batch.table().columns().iter();
    id_flags.iter().filter_map(move |is_id| {
        if *is_id {
            Some(Cell::Id(row_id(batch, row)))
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
    let id_flags = id_flags(fields);
    let name_bytes = keys.iter().map(String::len).sum();
    let row = move |batch: &Batch, row: usize, out: &mut Vec<u8>| -> io::Result<()> {
        out.write_all(open.as_bytes())?;
        for (index, (cell, key)) in row_cells(&id_flags, batch, row).zip(&keys).enumerate() {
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
    let id_flags = id_flags(fields);
    Layout::lines(move |batch, row, out| {
        write_line(row_cells(&id_flags, batch, row).map(Cell::text), delimiter, quote, out)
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
    // A leading `_id` is an attribute of the row, and the other fields are its elements.
    let (has_id, fields) = match fields {
        [Field::Id, others @ ..] => (true, others),
        all => (false, all),
    };
    let id_flags = id_flags(fields);
    let names = element_names(fields);
    // Each name is written twice, in the start tag and in the end tag.
    let name_bytes = names.iter().map(|name| 2 * name.len()).sum();

    let row = move |batch: &Batch, row: usize, out: &mut Vec<u8>| -> io::Result<()> {
        if has_id {
            write!(out, "<row _id=\"{}\">", row_id(batch, row))?;
        } else {
            out.write_all(b"<row>")?;
        }
        for (text, name) in row_cells(&id_flags, batch, row).map(Cell::text).zip(&names) {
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
    let mut taken = HashSet::new();
    let mut next_suffixes = HashMap::<String, usize>::new();
    let unique_names = fields.iter().map(|field| {
        let base = element_name(field.name());
        let mut name = base.clone();
        while !taken.insert(name.clone()) {
            let suffix = next_suffixes.entry(base.clone()).or_default();
            name = format!("{base}_{suffix}");
            *suffix += 1;
        }
        name
    });
    unique_names.collect()
}

fn element_name(field_name: &str) -> String {
    let allowed: String =
        field_name.replace(' ', "_").chars().filter(|c| is_name_character(*c)).collect();

    // XML forbids a name that starts with a digit, a full stop, a hyphen or `xml`.
    let cannot_start_name = |c: char| c.is_ascii_digit() || matches!(c, '.' | '-');
    let mut name = allowed.trim_start_matches(cannot_start_name);
    if let Some((prefix, after_prefix)) = name.split_at_checked("xml".len())
        && prefix.eq_ignore_ascii_case("xml")
    {
        name = after_prefix.trim_start_matches(cannot_start_name);
    }

    // CKAN writes an empty name for a column such as `2024`, which no parser accepts.
    if name.is_empty() { format!("_{allowed}") } else { name.to_owned() }
}

fn is_name_character(c: char) -> bool {
    let is_letter =
        c.is_alphabetic() && matches!(c, '\u{c0}'..='\u{1fff}' | '\u{3041}'..='\u{d7a3}');
    is_letter || c.is_ascii_alphanumeric() || "_.-".contains(c)
}
