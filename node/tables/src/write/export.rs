//! Writes the whole result of a query in chunks, as CSV, JSON Lines, GeoJSON or Parquet.
//!
//! Invariants: the memory in use does not grow with the number of rows, and no chunk takes more
//! work than one batch or one row group. The last chunk is returned only after every row was
//! written; a result that is too large is refused by [`check_export_size`] before the first.

use core::mem;

use super::geojson::GeoJsonWriter;
use super::parquet::{GeoColumn, ParquetWriter};
use super::text::{FormattedBatch, Lines, TypedField};
use super::{Csv, Dialect};
use crate::limits::{
    EXPORT_BYTES_MIN, EXPORT_BYTES_PER_CELL, EXPORT_BYTES_PER_FILE_BYTE, EXPORT_COLUMN_CHUNKS_MAX,
    EXPORT_ROW_GROUP_BYTES,
};
use crate::query::{Batch, Cursor, Request};
use crate::store::field::Field;
use crate::store::{QueryError, TableFile};
use crate::text::kind::Kind;
use crate::text::sentence::{Refusal, say, sentence};

/// The size of a chunk of text. It is large enough that handing it to another thread costs nothing.
const CHUNK_BYTES: usize = 512 * 1024;

/// The format of an [`Export`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ExportFormat {
    /// CSV, as [`write_csv`](super::write_csv) writes it.
    Csv(Csv),
    /// CSV, as [`write_spreadsheet_csv`](super::write_spreadsheet_csv) writes it.
    SpreadsheetCsv(Csv),
    /// One JSON object per line.
    JsonLines,
    /// Parquet, with typed columns.
    Parquet,
    /// A GeoJSON feature for each row, with typed properties.
    GeoJson,
    /// Like [`Self::JsonLines`], with the values that the cells have in Parquet.
    TypedJsonLines,
    /// CSV with plain numbers, ISO 8601 dates, `true` and `false`, and no markers for missing values.
    TypedCsv {
        /// The variant of CSV.
        form: Csv,
        /// Whether text that a spreadsheet would run as a formula is escaped.
        escapes_formulas: bool,
    },
}

impl ExportFormat {
    /// Returns the variant that writes each value by the type of its column.
    #[must_use]
    pub fn typed(self) -> Self {
        match self {
            Self::Csv(form) => {
                Self::TypedCsv { form, escapes_formulas: Dialect::of(form).escapes_formulas }
            }
            Self::SpreadsheetCsv(form) => Self::TypedCsv { form, escapes_formulas: true },
            Self::JsonLines => Self::TypedJsonLines,
            Self::Parquet | Self::GeoJson | Self::TypedJsonLines | Self::TypedCsv { .. } => self,
        }
    }
}

/// A result that is being written.
#[derive(Debug)]
pub struct Export {
    cursor: Cursor,
    encoder: Encoder,
}

/// Converts batches to chunks.
#[derive(Debug)]
enum Encoder {
    Text {
        lines: Lines,
        typed: Vec<TypedField>,
        header: Vec<u8>,
        batch: Option<Box<FormattedBatch>>,
    },
    Parquet(Box<ParquetWriter<Vec<u8>>>),
    GeoJson(Box<GeoJsonWriter>),
    Finished,
}

impl Export {
    /// Starts to write the remaining rows of `cursor`. `metadata` describes their source, in the
    /// formats that have a place for it.
    pub fn new(
        cursor: Cursor,
        format: ExportFormat,
        metadata: &[(&str, String)],
    ) -> Result<Self, QueryError> {
        let encoder = Encoder::new(&cursor, format, metadata)?;
        Ok(Self { cursor, encoder })
    }

    /// Writes a small result at once. Returns `None` if it has more than `bytes_max` bytes.
    pub fn at_once(
        cursor: Cursor,
        format: ExportFormat,
        metadata: &[(&str, String)],
        bytes_max: usize,
    ) -> Result<Option<Vec<u8>>, QueryError> {
        let mut encoder = Encoder::new(&cursor, format, metadata)?;
        let mut batch = cursor.into_batch(bytes_max)?;
        if batch.is_none() {
            return Ok(None);
        }
        let mut bytes = Vec::new();
        while let Some(chunk) = encoder.next_chunk(|| Ok(batch.take()))? {
            bytes.extend_from_slice(&chunk);
            if bytes.len() > bytes_max {
                return Ok(None);
            }
        }
        Ok(Some(bytes))
    }

    /// Returns the next chunk, which may be empty, or `None` when the output is complete. After an
    /// error the output is incomplete, and the export must be dropped.
    pub fn next_chunk(&mut self) -> Result<Option<Vec<u8>>, QueryError> {
        self.encoder.next_chunk(|| self.cursor.next_batch())
    }
}

impl Encoder {
    fn new(
        cursor: &Cursor,
        format: ExportFormat,
        metadata: &[(&str, String)],
    ) -> Result<Self, QueryError> {
        let lines = match format {
            ExportFormat::Csv(form) => Lines::Csv(Dialect::of(form)),
            ExportFormat::SpreadsheetCsv(form) => {
                Lines::Csv(Dialect { form, escapes_formulas: true })
            }
            ExportFormat::TypedCsv { form, escapes_formulas } => {
                Lines::Csv(Dialect { form, escapes_formulas })
            }
            ExportFormat::JsonLines | ExportFormat::TypedJsonLines => Lines::Json,
            ExportFormat::GeoJson => {
                return Ok(Self::GeoJson(Box::new(GeoJsonWriter::new(cursor, metadata)?)));
            }
            ExportFormat::Parquet => {
                let writer = ParquetWriter::new(
                    Vec::new(),
                    cursor.fields(),
                    cursor.warnings(),
                    GeoColumn::of(cursor)?,
                    metadata,
                );
                return Ok(Self::Parquet(Box::new(writer?)));
            }
        };

        let mut header = Vec::new();
        if let Lines::Csv(dialect) = lines {
            let columns = cursor.fields().iter().map(Field::column);
            dialect.write_header(columns, &mut header)?;
        }
        let is_typed = format == format.typed();
        let typed = if is_typed { TypedField::from_fields(cursor.fields()) } else { Vec::new() };
        Ok(Self::Text { lines, typed, header, batch: None })
    }

    fn next_chunk(
        &mut self,
        next_batch: impl FnOnce() -> Result<Option<Batch>, QueryError>,
    ) -> Result<Option<Vec<u8>>, QueryError> {
        // Each arm returns early unless its chunk ends the output.
        let last_chunk = match self {
            Self::Finished => return Ok(None),
            Self::Text { lines, typed, header, batch } => {
                if batch.is_none() {
                    let next = next_batch()?.map(|next| FormattedBatch::new(*lines, typed, next));
                    *batch = next.transpose()?.map(Box::new);
                }
                let mut chunk = mem::take(header);
                if let Some(rows) = batch {
                    chunk.reserve(CHUNK_BYTES + CHUNK_BYTES / 16);
                    let has_more_rows = rows.write(&mut chunk, CHUNK_BYTES);
                    if !has_more_rows {
                        *batch = None;
                    }
                    return Ok(Some(chunk));
                }
                chunk
            }
            Self::GeoJson(writer) => {
                let mut chunk = Vec::new();
                let has_more_chunks = writer.write(next_batch, &mut chunk, CHUNK_BYTES)?;
                if has_more_chunks {
                    return Ok(Some(chunk));
                }
                chunk
            }
            Self::Parquet(writer) => {
                if let Some(batch) = next_batch()? {
                    writer.push(batch)?;
                    return Ok(Some(mem::take(writer.output())));
                }
                writer.finish()?;
                mem::take(writer.output())
            }
        };

        *self = Self::Finished;
        Ok(Some(last_chunk))
    }
}

/// Refuses a result that is out of all proportion to its file of `file_bytes` bytes and to its
/// number of cells, or too wide for its format. `format` is `None` for a format of another crate.
pub fn check_export_size(
    table: &TableFile,
    request: &Request,
    format: Option<ExportFormat>,
    file_bytes: u64,
) -> Result<(), QueryError> {
    let mut request = request.clone();
    if request.query.after == 0 && request.query.limit == usize::MAX {
        // The order does not change the size.
        request.query.sort = None;
    }
    let is_geojson = format == Some(ExportFormat::GeoJson);
    if is_geojson && !request.is_grouped() && !request.query.columns.is_empty() {
        // A feature has its geometry, whichever columns are selected.
        let geometry = table.fields().iter().find(|field| field.column().kind() == Kind::Geometry);
        request.query.columns.extend(geometry.map(|field| field.key().to_owned()));
    }

    let cursor = table.run(&request)?;
    if format == Some(ExportFormat::Parquet) {
        check_parquet_width(&cursor)?;
    }

    // These formats repeat the names of the columns in each row.
    let repeats_names = is_geojson
        || matches!(format, Some(ExportFormat::JsonLines | ExportFormat::TypedJsonLines));
    let name_lengths = cursor.fields().iter().map(|field| field.key().len());
    let name_bytes = if repeats_names { name_lengths.sum() } else { 0 };
    let source = if request.is_grouped() { None } else { Some(table) };
    check_text_size(cursor, source, name_bytes, file_bytes)
}

/// Refuses a result whose footer would describe too many column chunks.
fn check_parquet_width(cursor: &Cursor) -> Result<(), QueryError> {
    const CODE_BYTES: u64 = 4;
    let columns = cursor.fields().len() as u64;
    let cells = (cursor.remaining() as u64).saturating_mul(columns);
    let row_groups = cells.saturating_mul(CODE_BYTES).div_ceil(EXPORT_ROW_GROUP_BYTES as u64);
    if row_groups.saturating_mul(columns) > EXPORT_COLUMN_CHUNKS_MAX {
        return Err(QueryError::Refused(too_wide(columns)));
    }
    Ok(())
}

/// Refuses the remaining rows of `cursor` if their text is out of all proportion to their file and
/// to their number of cells. `table` is their source, unless they are groups. `name_bytes` is the
/// length of the column names that the format repeats in each row.
pub fn check_text_size(
    mut cursor: Cursor,
    table: Option<&TableFile>,
    name_bytes: usize,
    file_bytes: u64,
) -> Result<(), QueryError> {
    let rows = cursor.remaining() as u64;
    let cells = rows.saturating_mul(cursor.fields().len() as u64);
    let bytes_max = EXPORT_BYTES_MIN
        .max(file_bytes.saturating_mul(EXPORT_BYTES_PER_FILE_BYTE))
        .max(cells.saturating_mul(EXPORT_BYTES_PER_CELL));

    let mut bytes = rows.saturating_mul(name_bytes as u64);
    if let Some(table) = table {
        // For nearly every table this settles it, without reading the rows.
        let bound = rows.saturating_mul(longest_row(table, cursor.fields())?);
        if bytes.saturating_add(bound) <= bytes_max {
            return Ok(());
        }
    }

    while bytes <= bytes_max {
        let Some(batch) = cursor.next_batch()? else { return Ok(()) };
        bytes = bytes.saturating_add(text_bytes(&batch));
    }
    Err(QueryError::Refused(too_repetitive(bytes_max)))
}

/// Returns the length of a row that has the longest value of each of these columns.
fn longest_row(table: &TableFile, fields: &[Field]) -> Result<u64, QueryError> {
    let scan = table.scan();
    let mut bytes = 0;
    for field in fields {
        bytes += u64::from(scan.named(field.key())?.longest());
    }
    scan.finish(Ok(bytes))
}

/// Returns the length of all cells of a batch.
pub(super) fn text_bytes(batch: &Batch) -> u64 {
    let table = batch.table();
    let of_column = |column: &crate::model::column::Column| -> u64 {
        let lengths: Vec<usize> = column.different().map(str::len).collect();
        let length = |row| lengths.get(column.code(row) as usize).copied().unwrap_or(0) as u64;
        (0..table.rows()).map(length).sum()
    };
    table.columns().iter().map(of_column).sum()
}

fn too_repetitive(bytes_max: u64) -> Refusal {
    let size = bytes_max >> 20;
    Refusal::with_hint(
        sentence!(
            "Tabellen upprepar så långa texter att hämtningen blir över {size} MiB.",
            "the table repeats such long values that the download would exceed {size} MiB"
        ),
        say(
            "Välj färre rader eller kolumner, eller hämta originalfilen.",
            "request fewer rows or columns (_limit and _columns in /api/v1), or download the file",
        ),
    )
}

fn too_wide(columns: u64) -> Refusal {
    Refusal::with_hint(
        sentence!(
            "Så många rader med {columns} kolumner kan inte skrivas som Parquet.",
            "so many rows of {columns} columns cannot be written as Parquet"
        ),
        say(
            "Välj färre rader eller kolumner, eller hämta CSV.",
            "request fewer rows (_limit) or columns (_columns), or use _format=csv",
        ),
    )
}
