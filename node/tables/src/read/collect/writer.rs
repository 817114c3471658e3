//! Writes rows as CSV, JSON or GeoJSON, in constant memory.
//!
//! A later page may add columns, so rows first go to a spool. In it, a CSV row is its number of cells
//! and its text, each followed by [`END`].

use std::borrow::Cow;
use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher as _};
use std::io::{self, BufRead, Write};

use serde::{Deserialize, Serialize};
use serde_json::json;
use serde_json::value::RawValue;

use super::Ending;
use crate::limits::COLUMNS_MAX;
use crate::model::crs::Crs;
use crate::read::json::raw;
use crate::schema::{ColumnSchema, Dialect, Status, TableSchema};

/// A byte that UTF-8 never has.
const END: u8 = 0xff;

/// The format of a collected table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum FileFormat {
    /// CSV with commas, in UTF-8.
    Csv,
    /// A list of objects, or GeoJSON if the first row has a geometry.
    Json,
    /// A feature collection.
    GeoJson,
}

impl FileFormat {
    /// Returns the format that a file's extension names.
    pub fn of_name(name: &str) -> Option<Self> {
        match &*name.rsplit_once('.')?.1.to_ascii_lowercase() {
            "csv" => Some(Self::Csv),
            "json" => Some(Self::Json),
            "geojson" => Some(Self::GeoJson),
            _ => None,
        }
    }
}

/// A value to write.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub enum Cell<'a> {
    /// A string.
    Text(&'a str),
    /// Any JSON value.
    Json(&'a RawValue),
    /// A GeoJSON geometry or `null`, and its system unless that is WGS 84.
    Geometry(&'a str, Option<Crs>),
}

/// The description of a spool.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Collected {
    /// The number of rows.
    pub rows: u64,
    /// A checksum of the columns and rows that does not depend on the order of the rows.
    pub digest: Option<u64>,
    /// How its end was recognised, if it comes from pages.
    #[doc(hidden)]
    pub ending: Option<Ending>,
    /// Whether the first response is the file, in place of the spool.
    #[doc(hidden)]
    pub is_download: bool,
    /// Whether it has pages that no link, total or flag announced.
    #[doc(hidden)]
    pub has_unannounced_rows: bool,
    /// `None` if the spool is a PC-Axis file.
    pub(super) format: Option<FileFormat>,
    pub(super) columns: Vec<String>,
    pub(super) crs: Option<Crs>,
    /// The description of all columns from the source. Empty if it has none.
    pub(super) declared: Vec<ColumnSchema>,
}

/// Writes rows to a spool.
#[expect(missing_debug_implementations, reason = "it holds any writer")]
pub struct RowWriter<'a> {
    spool: &'a mut dyn Write,
    table: Collected,
    places: HashMap<String, usize>,
    digest: u64,
}

pub(super) fn hash(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

fn crs_member(crs: Crs) -> String {
    format!(r#""crs":{{"type":"name","properties":{{"name":"{crs}"}}}},"#)
}

/// Joins cells. Text that a reader could take for another delimiter or a comment is quoted too.
fn csv_line(cells: &[impl AsRef<str>]) -> String {
    let mut line = String::new();
    for (index, cell) in cells.iter().map(AsRef::as_ref).enumerate() {
        if index > 0 {
            line.push(',');
        }
        let has_special = cell.bytes().any(|byte| b",\"\r\n;\t|#".contains(&byte));
        if cells.len() == 1 || has_special || cell.trim() != cell {
            line.extend(["\"", &cell.replace('"', "\"\""), "\""]);
        } else {
            line.push_str(cell);
        }
    }
    line
}

impl<'a> RowWriter<'a> {
    /// Starts a table.
    pub fn new(format: FileFormat, spool: &'a mut dyn Write) -> Self {
        let table = Collected { format: Some(format), ..Collected::default() };
        Self { spool, table, places: HashMap::new(), digest: 0 }
    }

    /// Returns the number of rows so far.
    pub const fn rows(&self) -> u64 {
        self.table.rows
    }

    pub(super) fn is_geojson(&self) -> bool {
        self.table.format == Some(FileFormat::GeoJson)
    }

    /// Returns the index of a column, and adds it if it is new.
    pub fn column(&mut self, name: &str) -> io::Result<usize> {
        if let Some(place) = self.places.get(name) {
            return Ok(*place);
        }
        if self.places.len() >= COLUMNS_MAX {
            return Err(io::Error::other(format!("the table has more than {COLUMNS_MAX} columns")));
        }
        self.places.insert(name.to_owned(), self.places.len());
        self.table.columns.push(name.to_owned());
        Ok(self.places.len() - 1)
    }

    /// Writes a row of named cells.
    pub fn row<'c>(&mut self, cells: impl Iterator<Item = (&'c str, Cell<'c>)>) -> io::Result<()> {
        let line = if self.table.format == Some(FileFormat::Csv) {
            let line = self.csv_row(cells)?;
            // The spool has the row's number of cells and its text, each followed by `END`.
            write!(self.spool, "{}", self.places.len())?;
            self.spool.write_all(&[END])?;
            self.spool.write_all(line.as_bytes())?;
            self.spool.write_all(&[END])?;
            line
        } else {
            let line = self.json_row(cells)?;
            write!(self.spool, "{}\n{line}", if self.table.rows > 0 { "," } else { "" })?;
            line
        };
        self.digest = self.digest.wrapping_add(hash(&line));
        self.table.rows += 1;
        Ok(())
    }

    fn csv_row<'c>(
        &mut self,
        cells: impl Iterator<Item = (&'c str, Cell<'c>)>,
    ) -> io::Result<String> {
        let mut texts = vec![Cow::Borrowed(""); self.places.len()];
        for (index, (name, cell)) in cells.enumerate() {
            let is_in_place = self.table.columns.get(index).is_some_and(|column| column == name);
            let place = if is_in_place { index } else { self.column(name)? };
            texts.resize(self.places.len(), Cow::Borrowed(""));
            let Some(slot) = texts.get_mut(place) else { continue };
            *slot = match cell {
                Cell::Text(text) => text.into(),
                Cell::Json(value) => raw::text(value),
                Cell::Geometry("null", _) => continue,
                Cell::Geometry(shape, crs) => {
                    // The coordinate system becomes the first member of the geometry's object.
                    let start = format!("{{{}", crs.map_or_default(crs_member));
                    shape.replace([' ', '\n', '\r'], "").replacen('{', &start, 1).into()
                }
            };
        }
        Ok(csv_line(&texts))
    }

    fn json_row<'c>(
        &mut self,
        cells: impl Iterator<Item = (&'c str, Cell<'c>)>,
    ) -> io::Result<String> {
        let mut members = Vec::new();
        let mut geometry = None;
        let table = &mut self.table;
        for (name, cell) in cells {
            // The first row decides whether the file is GeoJSON.
            let takes_geometry = table.rows == 0 || table.format == Some(FileFormat::GeoJson);
            match cell {
                Cell::Geometry(shape, crs) if geometry.is_none() && takes_geometry => {
                    geometry = Some(shape);
                    table.format = Some(FileFormat::GeoJson);
                    let crs = crs.unwrap_or(Crs::WGS84);
                    if shape != "null" && *table.crs.get_or_insert(crs) != crs {
                        return Err(io::Error::other(
                            "the pages have different coordinate systems",
                        ));
                    }
                }
                Cell::Geometry(shape, _) => members.push(format!("{}:{shape}", json!(name))),
                Cell::Json(value) => members.push(format!("{}:{value}", json!(name))),
                Cell::Text(text) => members.push(format!("{}:{}", json!(name), json!(text))),
            }
        }

        let members = members.join(",");
        let geometry = geometry.unwrap_or("null");
        Ok(match table.format {
            Some(FileFormat::GeoJson) => {
                format!(r#"{{"type":"Feature","properties":{{{members}}},"geometry":{geometry}}}"#)
            }
            _ => format!("{{{members}}}"),
        })
    }

    /// Ends the table.
    pub fn finish(self) -> Collected {
        let digest = hash(&(self.digest, &self.table.columns, self.table.crs.map(|crs| crs.0)));
        Collected { digest: Some(digest), ..self.table }
    }
}

impl Collected {
    /// Returns the media type of the file.
    pub const fn media_type(&self) -> &'static str {
        match self.format {
            Some(FileFormat::Csv) => "text/csv",
            Some(FileFormat::Json) => "application/json",
            Some(FileFormat::GeoJson) => "application/geo+json",
            None => "text/x-px",
        }
    }

    /// Returns a schema with the file's layout, so that no row is taken for a title or a note, and
    /// with the source's statements about its columns.
    pub fn schema(&self) -> TableSchema {
        let dialect = (self.format == Some(FileFormat::Csv)).then(|| Dialect {
            encoding: Some("utf-8".to_owned()),
            delimiter: Some(','),
            backslash_escapes: Some(false),
            header_rows: Some(vec![1]),
            footer_rows: Some(0),
            ..Dialect::default()
        });
        let has_types = self.declared.iter().any(|column| column.kind.is_some());
        let status = if has_types { Status::Declared } else { Status::Inferred };
        TableSchema {
            status,
            columns: self.declared.clone(),
            dialect: dialect.unwrap_or_default(),
            ..TableSchema::default()
        }
    }

    /// Names the columns of a table whose source returned neither rows nor columns.
    pub fn or_columns(&mut self, columns: &[String]) {
        if self.columns.is_empty() {
            self.columns = columns.to_vec();
        }
    }

    /// Writes the file from its spool.
    pub fn assemble(&self, spool: &mut dyn BufRead, out: &mut dyn Write) -> io::Result<()> {
        let crs = self.crs.filter(|crs| *crs != Crs::WGS84).map_or_default(crs_member);
        let (start, end) = match self.format {
            None => (String::new(), ""),
            Some(FileFormat::Json) => ("[".to_owned(), "\n]\n"),
            Some(FileFormat::GeoJson) => {
                (format!(r#"{{"type":"FeatureCollection",{crs}"features":["#), "\n]}\n")
            }
            Some(FileFormat::Csv) => return self.assemble_csv(spool, out),
        };

        out.write_all(start.as_bytes())?;
        io::copy(spool, out)?;
        out.write_all(end.as_bytes())
    }

    fn assemble_csv(&self, spool: &mut dyn BufRead, out: &mut dyn Write) -> io::Result<()> {
        writeln!(out, "{}", csv_line(&self.columns))?;

        let mut parts = spool.split(END);
        while let (Some(cell_count), Some(line)) = (parts.next(), parts.next()) {
            let cell_count: usize = String::from_utf8_lossy(&cell_count?).parse().unwrap_or(0);
            out.write_all(&line?)?;

            // Rows that were written before a column was added are padded with empty cells.
            let missing_cells = self.columns.len().saturating_sub(cell_count.max(1));
            writeln!(out, "{}", ",".repeat(missing_cells))?;
        }
        Ok(())
    }
}
