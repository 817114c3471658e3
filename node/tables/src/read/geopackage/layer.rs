//! Reads one table of a GeoPackage: its attributes, and then its geometries as GeoJSON.
//!
//! Invariant: SQLite lets any column hold any value, so a value is formatted by how it is stored.
//! The declared type only distinguishes booleans and single-precision numbers.

use std::borrow::Cow;

use encoding_rs::WINDOWS_1252;
use rusqlite::types::ValueRef;

use super::database::{Database, Declaration, Failure};
use crate::model::column::Heading;
use crate::model::grid::{Grid, GridBudget};
use crate::model::table::Table;
use crate::read::geometry::{self, wkb};
use crate::read::scalar;
use crate::text::kind::Kind;
use crate::text::sentence::{excerpt, sentence};
use crate::text::warning::{Warning, WarningCode};

/// A table and its entries in the metadata tables.
pub(super) struct Layer<'a> {
    pub(super) name: &'a str,
    pub(super) geometry_column: Option<&'a str>,
    /// The names and descriptions of columns.
    pub(super) descriptions: Vec<(&'a str, &'a str)>,
}

/// Counts of values that are not shown as they are stored.
#[derive(Default)]
struct Doubts {
    geometries: usize,
    legacy_texts: usize,
}

impl Layer<'_> {
    /// Reads as many rows as fit within `budget`, and subtracts them from it.
    pub(super) fn read(
        &self,
        database: &Database,
        budget: &mut GridBudget,
    ) -> Result<Table, Failure> {
        let (mut columns, computed): (Vec<_>, Vec<_>) =
            database.columns(self.name)?.into_iter().partition(|column| column.is_stored);
        let is_geometry = |column: &Declaration| {
            self.geometry_column.is_some_and(|name| name.eq_ignore_ascii_case(&column.name))
        };
        // The sort is stable, so it only moves the geometry column last.
        columns.sort_by_key(is_geometry);
        let attribute_count = columns.iter().take_while(|column| !is_geometry(column)).count();

        let mut grid = Grid::new(*budget).with_columns(columns.len());
        let mut doubts = Doubts::default();
        let scanned = database.scan(self.name, &columns, |values| {
            let mut cells = Vec::with_capacity(values.len());
            for (index, (value, column)) in values.iter().zip(&columns).enumerate() {
                let cell = if index < attribute_count {
                    doubts.attribute(*value, &column.type_name)
                } else {
                    doubts.geometry(*value).into()
                };
                if matches!(value, ValueRef::Text(_)) {
                    grid.mark_text(index, &cell);
                }
                cells.push(cell);
            }
            grid.add(cells.iter().map(|cell| &**cell).enumerate())
        });

        *budget = grid.left;
        match scanned {
            Err(Failure::TooLarge) => grid.is_cut = true,
            other => other?,
        }
        if grid.is_cut && grid.rows == 0 {
            return Err(Failure::TooLarge);
        }

        let headings = self.headings(&columns, attribute_count, &grid);
        let mut table = Table::declared(grid, headings);
        doubts.record_in(&mut table);
        warn_of_computed(&mut table, &computed);
        Ok(table)
    }

    /// Returns the headings of the first `attribute_count` columns, and of the geometry column
    /// after them.
    fn headings(
        &self,
        columns: &[Declaration],
        attribute_count: usize,
        grid: &Grid,
    ) -> Vec<Heading> {
        let heading = |(index, column): (usize, &Declaration)| {
            let (name, declared) = if index < attribute_count {
                let is_long = grid.drafts.get(index).is_some_and(scalar::has_long_integers);
                (column.name.as_str(), kind(&column.type_name, is_long))
            } else {
                let is_taken = columns
                    .iter()
                    .take(attribute_count)
                    .any(|column| column.name == geometry::COLUMN);
                let name = if is_taken { geometry::OTHER_COLUMN } else { geometry::COLUMN };
                (name, Some(Kind::Geometry))
            };
            let mut descriptions = self.descriptions.iter();
            let described = descriptions.find(|(name, _)| name.eq_ignore_ascii_case(&column.name));
            let description = described.map(|(_, description)| excerpt(description));
            Heading { name: name.to_owned(), description, declared, ..Heading::default() }
        };
        columns.iter().enumerate().map(heading).collect()
    }
}

/// Returns the kind of a declared type, or `None` if the values must decide.
fn kind(type_name: &str, has_long_integers: bool) -> Option<Kind> {
    match type_name {
        "BOOLEAN" | "BOOL" => Some(Kind::Boolean),
        "DATE" | "DATETIME" | "TIMESTAMP" => Some(Kind::Date),
        "TEXT" | "VARCHAR" | "CHAR" | "BLOB" => Some(Kind::Text),
        "FLOAT" | "DOUBLE" | "REAL" => Some(Kind::Number),
        "TINYINT" | "SMALLINT" | "MEDIUMINT" | "INT" | "INTEGER" | "BIGINT" => {
            (!has_long_integers).then_some(Kind::Number)
        }
        _ => None,
    }
}

impl Doubts {
    fn attribute<'a>(&mut self, value: ValueRef<'a>, type_name: &str) -> Cow<'a, str> {
        match (value, type_name) {
            (ValueRef::Null, _) => "".into(),
            (ValueRef::Integer(0), "BOOLEAN" | "BOOL") => "false".into(),
            (ValueRef::Integer(1), "BOOLEAN" | "BOOL") => "true".into(),
            (ValueRef::Integer(number), _) => number.to_string().into(),
            (ValueRef::Real(number), "FLOAT") => single_precision(number).into(),
            (ValueRef::Real(number), _) => scalar::float(number).into(),
            (ValueRef::Text(bytes), _) => core::str::from_utf8(bytes).map_or_else(
                |_| {
                    self.legacy_texts += 1;
                    WINDOWS_1252.decode_without_bom_handling(bytes).0
                },
                Cow::Borrowed,
            ),
            (ValueRef::Blob(bytes), _) => scalar::binary(bytes),
        }
    }

    fn geometry(&mut self, value: ValueRef<'_>) -> String {
        let text = match value {
            ValueRef::Null | ValueRef::Blob([]) => Some(String::new()),
            ValueRef::Blob(bytes) => geojson(bytes),
            _ => None,
        };
        self.geometries += usize::from(text.is_none());
        text.unwrap_or_default()
    }

    fn record_in(&self, table: &mut Table) {
        if let count @ 1.. = self.geometries {
            let message = sentence!(
                "{count} av geometrierna är bågar, 3D-ytor eller ogiltiga och visas inte.",
                "{count} of the geometries are arcs, 3D surfaces or invalid, and are not shown."
            );
            table.warn(Warning::from_code(WarningCode::ValuesLeftOut, message));
        }
        if let count @ 1.. = self.legacy_texts {
            let message = sentence!(
                "{count} av texterna är inte i UTF-8 och har lästs som Windows-1252.",
                "{count} of the texts are not in UTF-8, and were read as Windows-1252."
            );
            table.warn(Warning::from_code(WarningCode::EncodingMixed, message));
        }
    }
}

/// SQLite stores a 32-bit number with 64 bits, so that 1.1 would be shown as 1.100000023841858.
fn single_precision(number: f64) -> String {
    #[expect(clippy::cast_possible_truncation, reason = "it is used only if nothing was lost")]
    let single = number as f32;
    // Up to this size, the shortest text of a 32-bit number has all its integer digits.
    let is_single = f64::from(single).to_bits() == number.to_bits() && number.abs() < 1e7;
    if is_single { scalar::float(single) } else { scalar::float(number) }
}

/// Converts a geometry: a header with an optional bounding box, and then well-known binary. An
/// empty geometry gives an empty text.
fn geojson(bytes: &[u8]) -> Option<String> {
    const IS_EMPTY: u8 = 0x10;
    let [b'G', b'P', 0, flags, _, _, _, _, rest @ ..] = bytes else { return None };
    if flags & IS_EMPTY != 0 {
        return Some(String::new());
    }

    // Three bits state which dimensions the bounding box has.
    let box_kind = usize::from(flags >> 1 & 7);
    let box_bytes = *[0, 32, 48, 48, 64].get(box_kind)?;
    let text = wkb::geojson(rest.get(box_bytes..)?)?;
    Some(if text.contains(|mark: char| mark.is_ascii_digit()) { text } else { String::new() })
}

fn warn_of_computed(table: &mut Table, computed: &[Declaration]) {
    if computed.is_empty() {
        return;
    }
    let names = computed.iter().map(|column| column.name.as_str()).collect::<Vec<_>>();
    let names = excerpt(&names.join(", "));
    let message = sentence!(
        "Beräknade kolumner som inte är sparade i filen visas inte: {names}.",
        "Computed columns that are not stored in the file are not shown: {names}."
    );
    table.warn(Warning::from_code(WarningCode::ValuesLeftOut, message));
}
