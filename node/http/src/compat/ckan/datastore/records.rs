//! Writes datastore records as JSON, CSV, TSV or XML.
//!
//! Invariant: fields are written in the requested order. Numbers are plain, and all other cells are
//! as in the file, unless the format cannot hold a character or formulas are to be escaped.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};
use std::io::{self, Write};

use dela_tables::{plain_cell, spreadsheet_field, write_json_value};
use serde_json::json;

use super::field::{Field, id_of};
use crate::api::rows::Answer;
use crate::compat::delimited::{quoted, write_line};

/// Some rows of a table.
#[derive(Debug, Clone, Copy)]
pub(super) struct Records<'a> {
    pub(super) fields: &'a [Field<'a>],
    pub(super) rows: &'a [u32],
}

impl Records<'_> {
    /// Writes a JSON array of objects.
    pub(super) fn write_objects(self, out: &mut impl Write) -> io::Result<()> {
        let keys = self.fields.iter().map(|field| format!("{}:", json!(field.name())));
        self.write_json(("{", "}"), &keys.collect::<Vec<_>>(), out)
    }

    /// Writes a JSON array of arrays.
    pub(super) fn write_lists(self, out: &mut impl Write) -> io::Result<()> {
        self.write_json(("[", "]"), &vec![String::new(); self.fields.len()], out)
    }

    fn write_json(
        self,
        (open, close): (&str, &str),
        keys: &[String],
        out: &mut impl Write,
    ) -> io::Result<()> {
        out.write_all(b"[")?;
        for (number, row) in self.rows.iter().enumerate() {
            write!(out, "{}{open}", if number > 0 { ",\n" } else { "" })?;
            for (index, (field, key)) in self.fields.iter().zip(keys).enumerate() {
                write!(out, "{}{key}", if index > 0 { "," } else { "" })?;
                match field {
                    Field::Id => write!(out, "{}", id_of(*row))?,
                    Field::Column(column) => {
                        write_json_value(column, column.value(*row as usize), out)?;
                    }
                }
            }
            out.write_all(close.as_bytes())?;
        }
        out.write_all(b"]")
    }

    /// Writes delimited lines without a header, as one JSON string.
    pub(super) fn write_as_string(self, delimiter: char, out: &mut impl Write) -> io::Result<()> {
        let mut text = Answer::default();
        for row in self.rows {
            let cells = self.fields.iter().map(|field| cell(*field, *row));
            write_line(cells, delimiter, quoted, &mut text)?;
        }
        let text = String::from_utf8(text.0).map_err(io::Error::other)?;
        Ok(serde_json::to_writer(out, &text)?)
    }

    /// Writes delimited lines below a header.
    pub(super) fn write_delimited(
        self,
        delimiter: char,
        escapes_formulas: bool,
        out: &mut impl Write,
    ) -> io::Result<()> {
        let quote: fn(&str, char) -> Cow<'_, str> =
            if escapes_formulas { spreadsheet_field } else { quoted };
        write_line(self.fields.iter().map(|field| field.name()), delimiter, quote, out)?;
        for row in self.rows {
            write_line(self.fields.iter().map(|field| cell(*field, *row)), delimiter, quote, out)?;
        }
        Ok(())
    }

    /// Writes CKAN's XML: a `row` element for each row. A leading `_id` is an attribute of it.
    pub(super) fn write_xml(self, out: &mut impl Write) -> io::Result<()> {
        let (has_id, fields) = match self.fields {
            [Field::Id, rest @ ..] => (true, rest),
            all => (false, all),
        };
        let names = element_names(fields);
        out.write_all(b"<data xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\">\n")?;
        for row in self.rows {
            if has_id {
                write!(out, "<row _id=\"{}\">", id_of(*row))?;
            } else {
                out.write_all(b"<row>")?;
            }
            for (field, name) in fields.iter().zip(&names) {
                let text = cell(*field, *row);
                if text.is_empty() {
                    write!(out, "<{name} xsi:nil=\"true\" />")?;
                } else {
                    write!(out, "<{name}>{}</{name}>", xml_text(&text))?;
                }
            }
            out.write_all(b"</row>\n")?;
        }
        out.write_all(b"</data>\n")
    }
}

fn cell(field: Field<'_>, row: u32) -> Cow<'_, str> {
    match field {
        Field::Id => id_of(row).to_string().into(),
        Field::Column(column) => plain_cell(column, column.value(row as usize)),
    }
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
    let (mut taken, mut suffixes) = (HashSet::new(), HashMap::<String, usize>::new());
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
