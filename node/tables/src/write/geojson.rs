//! Writes rows as the features of a GeoJSON document (RFC 7946), one on each line.
//!
//! Invariants: every row becomes a feature, with a `null` geometry if it has no trusted position.
//! The values of a property have one type, as in Parquet, and no cell's text is lost.

use std::collections::{BTreeSet, VecDeque};
use std::io::{self, Write as _};

use serde_json::{Map, json};

use super::typed_text::write_member_value;
use crate::map::{Location, Locator, Shape};
use crate::model::table::unique_key;
use crate::model::value::Value;
use crate::query::{Batch, Cursor};
use crate::store::QueryError;
use crate::store::field::Field;
use crate::text::sentence::{Refusal, say};

/// A feature collection that is being written.
#[derive(Debug)]
pub(super) struct GeoJsonWriter {
    locator: Locator<'static>,
    properties: Vec<Property>,
    /// The start of the document, until it is written.
    head: Vec<u8>,
    /// The current batch, and its next row.
    batch: Option<(Batch, usize)>,
    /// The locations of the next rows.
    locations: VecDeque<Location>,
    has_features: bool,
}

#[derive(Debug)]
struct Property {
    field: Field,
    /// Its name as JSON.
    name: String,
    /// The name of the property with its odd cells, as JSON.
    odd_name: String,
    is_geometry: bool,
}

impl GeoJsonWriter {
    /// Starts a document. It is refused if the rows are groups, or have no coordinates.
    pub(super) fn new(cursor: &Cursor, metadata: &[(&str, String)]) -> Result<Self, QueryError> {
        let file = cursor.table().ok_or_else(|| QueryError::Refused(grouped()))?;
        let locator = Locator::of_file(file)?.ok_or_else(|| QueryError::Refused(no_places()))?;
        let geometry = locator.geometry_key();

        // A column may be selected twice, but an object has each name once.
        let mut taken: BTreeSet<String> = BTreeSet::new();
        let fields = || cursor.fields().iter().enumerate();
        let names: Vec<String> =
            fields().map(|(index, field)| unique_key(field.key(), index, &mut taken)).collect();

        let mut properties = Vec::new();
        let mut columns = Vec::new();
        for ((index, field), name) in fields().zip(names) {
            let column = field.column();
            columns.push(json!({
                "name": name,
                "kind": column.kind(),
                "title": column.title(),
                "unit": column.unit(),
                "description": column.description(),
            }));
            let odd_name = unique_key(&format!("{name}__text"), index, &mut taken);
            properties.push(Property {
                field: field.clone(),
                name: json!(name).to_string(),
                odd_name: json!(odd_name).to_string(),
                is_geometry: geometry.as_deref() == Some(field.key()),
            });
        }

        let head = document_head(metadata, &columns, cursor);
        let locations = VecDeque::new();
        Ok(Self { locator, properties, head, batch: None, locations, has_features: false })
    }

    /// Appends features until `out` has `chunk_bytes` bytes or the batch ends. Returns `false` once
    /// it has ended the document.
    pub(super) fn write(
        &mut self,
        next_batch: impl FnOnce() -> Result<Option<Batch>, QueryError>,
        out: &mut Vec<u8>,
        chunk_bytes: usize,
    ) -> Result<bool, QueryError> {
        out.append(&mut self.head);
        if self.batch.is_none() {
            self.batch = next_batch()?.map(|batch| (batch, 0));
        }
        let Some((batch, mut row)) = self.batch.take() else {
            out.extend_from_slice(b"\n]}\n");
            return Ok(false);
        };

        while let Some(remaining_rows @ [_, ..]) = batch.places().get(row..) {
            if self.locations.is_empty() {
                let (locations, _) = self.locator.locate(remaining_rows)?;
                self.locations = locations.into();
            }
            let shape = self.locations.pop_front().and_then(Location::into_shape);
            self.write_feature(shape.as_ref(), batch.table().row(row), out)?;
            row += 1;
            if out.len() >= chunk_bytes {
                self.batch = Some((batch, row));
                break;
            }
        }
        Ok(true)
    }

    fn write_feature<'a>(
        &mut self,
        shape: Option<&Shape>,
        cells: impl Iterator<Item = &'a str>,
        out: &mut Vec<u8>,
    ) -> io::Result<()> {
        if self.has_features {
            out.push(b',');
        }
        self.has_features = true;
        out.extend_from_slice(b"\n{\"type\":\"Feature\",\"geometry\":");
        match shape {
            Some(shape) => shape.write_json(out)?,
            None => out.extend_from_slice(b"null"),
        }

        out.extend_from_slice(b",\"properties\":{");
        let properties_start = out.len();
        for (property, cell) in self.properties.iter().zip(cells) {
            let value = property.field.value(cell);
            if property.is_geometry && (shape.is_some() || value == Value::Missing) {
                continue;
            }
            if out.len() > properties_start {
                out.push(b',');
            }
            // A geometry that could not be used keeps its text.
            let name = if property.is_geometry { &property.odd_name } else { &property.name };
            write!(out, "{name}:")?;
            write_member_value(&property.field, cell, &property.odd_name, out)?;
        }
        out.write_all(b"}}")
    }
}

/// Returns the start of a document, up to its first feature.
fn document_head(
    metadata: &[(&str, String)],
    columns: &[serde_json::Value],
    cursor: &Cursor,
) -> Vec<u8> {
    let mut about: Map<_, _> =
        metadata.iter().map(|(key, value)| ((*key).to_owned(), json!(value))).collect();
    about.insert("columns".to_owned(), json!(columns));
    about.insert("warnings".to_owned(), json!(cursor.warnings()));
    format!(r#"{{"type":"FeatureCollection","dela":{},"features":["#, json!(about)).into_bytes()
}

fn grouped() -> Refusal {
    Refusal::with_hint(
        say(
            "Grupper har ingen plats och kan inte skrivas som GeoJSON.",
            "groups have no position, and cannot be written as GeoJSON",
        ),
        say(
            "Ta bort grupperingen, eller välj ett annat format.",
            "remove the groups and aggregates, or use another format, such as csv",
        ),
    )
}

fn no_places() -> Refusal {
    Refusal::with_hint(
        say(
            "Tabellen har inga koordinater och kan inte skrivas som GeoJSON.",
            "the table has no coordinates, and cannot be written as GeoJSON",
        ),
        say(
            "Välj ett annat format. GeoJSON kräver en geometri, eller kolumner som latitud och \
             longitud.",
            "use another format, such as csv; GeoJSON needs a geometry column, or two columns of \
             numbers with names such as latitude and longitude",
        ),
    )
}
