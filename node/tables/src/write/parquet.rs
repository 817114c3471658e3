//! Writes batches of rows as Parquet, with the `parquet` crate's column writers.
//!
//! Invariants: a column has the type that [`parquet_columns`] gives it, and missing values are null. No
//! odd cell is lost: it is null in its column, and its text is in a companion column. The same rows
//! and metadata always give the same bytes.

use std::io::{self, Write};
use std::sync::Arc;

use ::parquet::basic::{
    Compression, LogicalType, Repetition, TimeUnit, Type as Physical, ZstdLevel,
};
use ::parquet::data_type::{
    BoolType, DataType, DoubleType, FixedLenByteArrayType, Int32Type, Int64Type,
};
use ::parquet::errors::{ParquetError, Result};
use ::parquet::file::metadata::KeyValue;
use ::parquet::file::properties::{EnabledStatistics, WriterProperties};
use ::parquet::file::writer::{SerializedFileWriter, SerializedRowGroupWriter};
use ::parquet::schema::types::{ColumnDescPtr, Type};
use serde_json::json;

use super::export::text_bytes;
use super::typed::{TypedColumn, parquet_columns};
use crate::limits::EXPORT_ROW_GROUP_BYTES;
use crate::model::value::{Value, ValueType};
use crate::query::Batch;
use crate::store::field::Field;
use crate::text::warning::Warning;

mod geo;
mod text;

pub(super) use geo::GeoColumn;

/// A row group is closed when it has this many rows. It is DuckDB's own size: smaller groups cost
/// a reader more requests, and larger ones let it skip fewer rows.
const ROW_GROUP_ROWS: usize = 122_880;

/// A row group is also closed when its cells have this much text, which bounds its encoded size.
const ROW_GROUP_TEXT_BYTES: u64 = 32 * 1024 * 1024;

/// The number of values that are passed to a column writer at a time.
const VALUES_AT_A_TIME: usize = 4_096;

/// The precision of decimals that are stored in 64 bits. Others have 128 bits and 38 digits. A
/// fixed precision keeps a column's type the same across editions.
const SHORT_DECIMAL_DIGITS: u8 = 18;

/// A Parquet file that is being written.
#[derive(Debug)]
pub(super) struct ParquetWriter<W: Write> {
    file: SerializedFileWriter<W>,
    fields: Vec<Field>,
    leaves: Vec<TypedColumn>,
    geo: Option<GeoColumn>,
    group: RowGroup,
}

/// The rows that wait to be written, and their size.
#[derive(Debug, Default)]
struct RowGroup {
    batches: Vec<Batch>,
    rows: usize,
    memory_bytes: usize,
    text_bytes: u64,
}

impl RowGroup {
    fn add(&mut self, batch: Batch) {
        // Each distinct value has an offset, and each cell a code, of four bytes.
        let table = batch.table();
        let values = table.columns().iter().flat_map(crate::model::column::Column::different);
        let dictionary_bytes: usize = values.map(|value| value.len() + 4).sum();
        let code_bytes = 4 * table.rows() * table.columns().len();

        self.rows += table.rows();
        self.memory_bytes += dictionary_bytes + code_bytes;
        self.text_bytes += text_bytes(&batch);
        self.batches.push(batch);
    }

    const fn is_full(&self) -> bool {
        self.rows >= ROW_GROUP_ROWS
            || self.memory_bytes >= EXPORT_ROW_GROUP_BYTES
            || self.text_bytes >= ROW_GROUP_TEXT_BYTES
    }
}

impl<W: Write + Send> ParquetWriter<W> {
    pub(super) fn new(
        out: W,
        fields: &[Field],
        warnings: &[Warning],
        geo: Option<GeoColumn>,
        metadata: &[(&str, String)],
    ) -> io::Result<Self> {
        let leaves = parquet_columns(fields);
        let types = leaves.iter().map(|leaf| leaf.parquet_type().map(Arc::new));
        let types = types.chain(geo.iter().map(GeoColumn::parquet_type));
        let schema = Type::group_type_builder("schema").with_fields(types.collect::<Result<_>>()?);

        let table_metadata = [
            ("columns", describe(fields, &leaves)),
            ("warnings", serde_json::to_string(warnings)?),
        ];
        let entries = metadata.iter().chain(&table_metadata);
        let entries =
            entries.map(|(key, value)| KeyValue::new(format!("dela.{key}"), value.clone()));

        let properties = WriterProperties::builder()
            .set_compression(Compression::ZSTD(ZstdLevel::default()))
            .set_statistics_enabled(EnabledStatistics::Chunk)
            .set_offset_index_disabled(true)
            // A column of mostly distinct values then soon stops paying for a dictionary.
            .set_dictionary_page_size_limit(256 * 1024)
            .set_key_value_metadata(Some(
                entries.chain(geo.iter().map(GeoColumn::metadata)).collect(),
            ))
            .build();

        let file = SerializedFileWriter::new(out, Arc::new(schema.build()?), Arc::new(properties))?;
        Ok(Self { file, fields: fields.to_vec(), leaves, geo, group: RowGroup::default() })
    }

    /// Adds rows, and writes a row group if they complete one.
    pub(super) fn push(&mut self, batch: Batch) -> io::Result<()> {
        self.group.add(batch);
        if self.group.is_full() {
            self.write_row_group()?;
        }
        Ok(())
    }

    /// Writes the remaining rows and the footer.
    pub(super) fn finish(&mut self) -> io::Result<()> {
        self.write_row_group()?;
        self.file.finish()?;
        self.file.flush()
    }

    /// Returns the output, so that the bytes written so far can be taken from it.
    pub(super) fn output(&mut self) -> &mut W {
        self.file.inner_mut()
    }

    fn write_row_group(&mut self) -> Result<()> {
        let RowGroup { batches, rows, .. } = core::mem::take(&mut self.group);
        if rows == 0 {
            return Ok(());
        }
        let columns = self.file.schema_descr().columns().to_vec();
        let mut group = self.file.next_row_group()?;
        for (leaf, column) in self.leaves.iter().zip(columns) {
            let field = self.fields.get(leaf.index).ok_or_else(no_column)?;
            Cells { leaf, field, batches: &batches }.write(column, &mut group)?;
        }
        if let Some((geo, column)) = self.geo.as_ref().zip(group.next_column()?) {
            geo.write(&batches, column)?;
        }
        group.close()?;
        Ok(())
    }
}

fn no_column() -> ParquetError {
    ParquetError::General("a column is missing".to_owned())
}

/// Returns the titles, units and descriptions of the columns as JSON.
fn describe(fields: &[Field], leaves: &[TypedColumn]) -> String {
    let described = leaves.iter().filter_map(|leaf| {
        let column = fields.get(leaf.index)?.column();
        Some(if leaf.is_companion {
            json!({ "name": leaf.name, "odd_cells_of": column.key() })
        } else {
            json!({
                "name": leaf.name,
                "kind": column.kind(),
                "title": column.title(),
                "unit": column.unit(),
                "description": column.description(),
            })
        })
    });
    serde_json::Value::Array(described.collect()).to_string()
}

impl TypedColumn {
    fn parquet_type(&self) -> Result<Type> {
        let optional = |physical, logical| {
            Type::primitive_type_builder(&self.name, physical)
                .with_repetition(Repetition::OPTIONAL)
                .with_logical_type(logical)
        };
        let decimal = |physical, precision: i32, scale: u8| {
            optional(physical, Some(LogicalType::decimal(scale.into(), precision)))
                .with_precision(precision)
                .with_scale(scale.into())
        };

        match self.value_type {
            ValueType::Text => optional(Physical::BYTE_ARRAY, Some(LogicalType::String)),
            ValueType::Integer => optional(Physical::INT64, None),
            ValueType::Decimal { precision, scale } if precision <= SHORT_DECIMAL_DIGITS => {
                decimal(Physical::INT64, SHORT_DECIMAL_DIGITS.into(), scale)
            }
            ValueType::Decimal { scale, .. } => {
                // Sixteen bytes hold any decimal of 38 digits.
                decimal(Physical::FIXED_LEN_BYTE_ARRAY, 38, scale).with_length(16)
            }
            ValueType::Float => optional(Physical::DOUBLE, None),
            ValueType::Boolean => optional(Physical::BOOLEAN, None),
            ValueType::Day => optional(Physical::INT32, Some(LogicalType::Date)),
            ValueType::Moment { is_utc } => {
                optional(Physical::INT64, Some(LogicalType::timestamp(is_utc, TimeUnit::MICROS)))
            }
        }
        .build()
    }
}

/// The cells of one column in a row group.
struct Cells<'a> {
    leaf: &'a TypedColumn,
    field: &'a Field,
    batches: &'a [Batch],
}

impl Cells<'_> {
    fn write(
        &self,
        column: ColumnDescPtr,
        out: &mut SerializedRowGroupWriter<'_, impl Write + Send>,
    ) -> Result<()> {
        match self.leaf.value_type {
            ValueType::Text => text::write(&self.text_pages()?, column, out),
            ValueType::Decimal { precision, .. } if precision > SHORT_DECIMAL_DIGITS => {
                self.write_as::<FixedLenByteArrayType>(out, |value| match value {
                    Value::Decimal(unscaled) => Some(unscaled.to_be_bytes().to_vec().into()),
                    _ => None,
                })
            }
            ValueType::Integer | ValueType::Decimal { .. } | ValueType::Moment { .. } => {
                self.write_as::<Int64Type>(out, |value| match value {
                    Value::Integer(number) | Value::Moment(number) => Some(number),
                    Value::Decimal(unscaled) => unscaled.try_into().ok(),
                    _ => None,
                })
            }
            ValueType::Float => self.write_as::<DoubleType>(out, |value| match value {
                Value::Float(number) => Some(number),

                _ => None,
            }),
            ValueType::Boolean => self.write_as::<BoolType>(out, |value| match value {
                Value::Boolean(yes) => Some(yes),
                _ => None,
            }),
            ValueType::Day => self.write_as::<Int32Type>(out, |value| match value {
                Value::Day(day) => Some(day),
                _ => None,
            }),
        }
    }

    /// Returns one page of text for each batch.
    fn text_pages(&self) -> Result<Vec<text::TextPage<'_>>> {
        let as_text = |value| if let Value::Text(text) = value { Some(text) } else { None };
        let mut pages = Vec::new();
        for table in self.batches.iter().map(Batch::table) {
            let column = table.columns().get(self.leaf.index).ok_or_else(no_column)?;
            let values = column.different().map(|cell| self.convert(cell, as_text));
            pages.push(text::TextPage {
                column,
                rows: table.rows(),
                values: values.collect::<Result<_>>()?,
            });
        }
        Ok(pages)
    }

    /// Returns a cell's value in this column. A value that would be lost is an error.
    fn convert<'c, T>(
        &self,
        cell: &'c str,
        to_physical: impl Fn(Value<'c>) -> Option<T>,
    ) -> Result<Option<T>> {
        let value = self.leaf.value(self.field, cell);
        if value == Value::Missing {
            return Ok(None);
        }
        to_physical(value).map(Some).ok_or_else(|| {
            ParquetError::General(format!("a cell does not fit the type of {}", self.leaf.name))
        })
    }

    fn write_as<T: DataType>(
        &self,
        group: &mut SerializedRowGroupWriter<'_, impl Write + Send>,
        to_physical: impl Fn(Value<'_>) -> Option<T::T>,
    ) -> Result<()> {
        let mut writer = group.next_column()?.ok_or_else(no_column)?;
        let out = writer.typed::<T>();
        let mut values = Vec::new();
        let mut definition_levels = Vec::new();

        for table in self.batches.iter().map(Batch::table) {
            let column = table.columns().get(self.leaf.index).ok_or_else(no_column)?;
            let value_of_code = column.different().map(|cell| self.convert(cell, &to_physical));
            let value_of_code: Vec<Option<T::T>> = value_of_code.collect::<Result<_>>()?;
            for start in (0..table.rows()).step_by(VALUES_AT_A_TIME) {
                values.clear();
                definition_levels.clear();
                for row in start..table.rows().min(start + VALUES_AT_A_TIME) {
                    let value =
                        value_of_code.get(column.code(row) as usize).and_then(Option::as_ref);
                    definition_levels.push(i16::from(value.is_some()));
                    values.extend(value.cloned());
                }
                out.write_batch(&values, Some(&definition_levels), None)?;
            }
        }
        writer.close()
    }
}
