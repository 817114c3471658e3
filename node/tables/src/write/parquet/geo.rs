//! The column and the metadata that make a Parquet file GeoParquet 1.1.
//!
//! Invariant: the column is added last, so the table's own geometries keep their text and system.

use std::sync::Arc;

use ::parquet::basic::{Repetition, Type as Physical};
use ::parquet::data_type::{ByteArray, ByteArrayType};
use ::parquet::errors::{ParquetError, Result};
use ::parquet::file::metadata::KeyValue;
use ::parquet::file::writer::SerializedColumnWriter;
use ::parquet::schema::types::Type;
use serde_json::json;

use crate::map::Locator;
use crate::query::{Batch, Cursor};
use crate::store::QueryError;
use crate::text::kind::Kind;

/// The rows' geometries in WGS 84, as well-known binary.
#[derive(Debug)]
pub(in crate::write) struct GeoColumn {
    name: String,
    locator: Locator<'static>,
}

impl GeoColumn {
    /// Returns `None` unless the result has the geometries that locate its rows.
    pub(in crate::write) fn of(cursor: &Cursor) -> Result<Option<Self>, QueryError> {
        let has_column = |key: &str| cursor.fields().iter().any(|field| field.key() == key);
        let has_geometry =
            cursor.fields().iter().any(|field| field.column().kind() == Kind::Geometry);
        if !has_geometry {
            return Ok(None);
        }

        let Some(table) = cursor.table() else { return Ok(None) };
        let Some(locator) = Locator::of_file(table)? else { return Ok(None) };
        let Some(key) = locator.geometry_key().filter(|key| has_column(key)) else {
            return Ok(None);
        };

        let mut name = key + "__wkb";
        while has_column(&name) {
            name.push('2');
        }
        Ok(Some(Self { name, locator }))
    }

    pub(super) fn parquet_type(&self) -> Result<Arc<Type>> {
        let column = Type::primitive_type_builder(&self.name, Physical::BYTE_ARRAY);
        column.with_repetition(Repetition::OPTIONAL).build().map(Arc::new)
    }

    pub(super) fn metadata(&self) -> KeyValue {
        let columns = json!({ &self.name: { "encoding": "WKB", "geometry_types": [] } });
        let geo = json!({ "version": "1.1.0", "primary_column": self.name, "columns": columns });
        KeyValue::new("geo".to_owned(), geo.to_string())
    }

    pub(super) fn write(
        &self,
        batches: &[Batch],
        mut out: SerializedColumnWriter<'_>,
    ) -> Result<()> {
        for mut rows in batches.iter().map(Batch::places) {
            while !rows.is_empty() {
                // The locator may take only the first rows at a time.
                let (locations, _) = self
                    .locator
                    .locate(rows)
                    .map_err(|error| ParquetError::External(error.into()))?;
                rows = rows.get(locations.len()..).unwrap_or_default();

                let shapes: Vec<Option<ByteArray>> = locations
                    .into_iter()
                    .map(|location| location.into_shape().map(|shape| shape.to_wkb().into()))
                    .collect();
                // The definition level is 1 for a value and 0 for null.
                let levels: Vec<i16> = shapes.iter().map(|shape| shape.is_some().into()).collect();
                let values: Vec<ByteArray> = shapes.into_iter().flatten().collect();
                out.typed::<ByteArrayType>().write_batch(&values, Some(&levels), None)?;
            }
        }
        out.close()
    }
}
