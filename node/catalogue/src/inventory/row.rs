//! A row of text cells, and its form as a provisional statement.
//!
//! The statement's IRI has the row's number. Each cell is a literal, also an empty one, and its
//! predicate has the field and the name of the column.

use std::collections::BTreeMap;

use dela_protocol::dcat::term;
use dela_protocol::description::Description;

use super::cells::is_empty_cell;
use super::columns::Field;
use crate::import::ImportError;
use crate::rdf::{Builder, ParseError};

const ROW: &str = "urn:dela:inventory:row:";
const CELL: &str = "urn:dela:inventory:cell:";

/// Returns whether an IRI is that of a provisional statement.
pub(super) fn is_row(iri: &str) -> bool {
    iri.starts_with(ROW)
}

#[derive(Debug)]
struct Cell {
    /// The column's letters and header, for messages.
    column: String,
    text: String,
}

/// The cells of one dataset.
#[derive(Debug)]
pub(super) struct Row {
    /// Its number in the spreadsheet.
    pub(super) number: usize,
    cells: BTreeMap<Field, Cell>,
}

impl Row {
    pub(super) const fn new(number: usize) -> Self {
        Self { number, cells: BTreeMap::new() }
    }

    pub(super) fn insert(&mut self, field: Field, column: String, text: String) {
        self.cells.insert(field, Cell { column, text });
    }

    pub(super) fn remove(&mut self, field: Field) {
        self.cells.remove(&field);
    }

    /// Returns the text of a cell, or `None` if the file has no such column.
    pub(super) fn text(&self, field: Field) -> Option<&str> {
        self.cells.get(&field).map(|cell| cell.text.as_str())
    }

    /// Returns the text of a cell that has a value.
    pub(super) fn value(&self, field: Field) -> Option<&str> {
        self.text(field).filter(|text| !is_empty_cell(text))
    }

    pub(super) fn column(&self, field: Field) -> Option<&str> {
        self.cells.get(&field).map(|cell| cell.column.as_str())
    }

    /// Reduces the row to the cells that find its dataset, which is to be withdrawn.
    pub(super) fn make_private(&mut self) {
        let naming = [Field::Iri, Field::Identifier, Field::Title, Field::TitleEn];
        self.cells.retain(|field, _| naming.contains(field));
        self.insert(Field::Publish, String::new(), "no".to_owned());
    }

    pub(super) fn is_private(&self) -> bool {
        self.cells.contains_key(&Field::Publish)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.cells.values().all(|cell| is_empty_cell(&cell.text))
    }

    pub(super) fn write(self, builder: &mut Builder) -> Result<(), ParseError> {
        let row = builder.iri(format!("{ROW}{}", self.number));
        let [rdf_type, class] =
            [term::RDF_TYPE, term::DCAT_CLASS_DATASET].map(|iri| builder.iri(iri.to_owned()));
        builder.add([row, rdf_type, class])?;
        for (field, Cell { column, text }) in self.cells {
            // The column's name is in hexadecimal, so that any header is valid in an IRI.
            let column = data_encoding::HEXLOWER.encode(column.as_bytes());
            let predicate = builder.iri(format!("{CELL}{}:{column}", field.key()));
            let text = builder.plain(text);
            builder.add([row, predicate, text])?;
        }
        Ok(())
    }

    fn read(description: &Description) -> Option<Self> {
        let mut row = Self::new(description.iri().strip_prefix(ROW)?.parse().ok()?);
        for (_, predicate, object) in description.triples() {
            // A cell's predicate ends with `key:column`, where the column's name is in hexadecimal.
            let Some(name) = predicate.strip_prefix(CELL) else { continue };
            let (key, column) = name.split_once(':')?;
            let column = data_encoding::HEXLOWER.decode(column.as_bytes()).ok()?;
            let field = Field::from_key(key).filter(|field| row.text(*field).is_none())?;
            let text = object.text().filter(|text| super::sheet::fits(text))?;
            row.insert(field, String::from_utf8(column).ok()?, text.to_owned());
        }
        Some(row)
    }

    /// Reads the rows of one sheet, in their order.
    pub(super) fn all(
        descriptions: impl Iterator<Item = Option<Description>>,
    ) -> Result<Vec<Self>, ImportError> {
        let rows: Option<Vec<Self>> =
            descriptions.map(|description| Self::read(&description?)).collect();
        let mut rows = rows.filter(|rows| rows.len() <= super::ROWS_MAX).ok_or_else(|| {
            let message = "an inventory cannot be combined with other documents";
            ParseError::new(None, message, "put all rows in one sheet of one file")
        })?;
        rows.sort_by_key(|row| row.number);
        Ok(rows)
    }
}
