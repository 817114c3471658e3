//! Reads a Parquet file as a table with one column for each leaf of its schema.
//!
//! The `parquet` crate parses the footer and decompresses the pages. It trusts the sizes in them,
//! so [`thrift`] checks those first. Its value decoders panic on damaged pages, and a release build
//! cannot recover from a panic, so [`encoding`] decodes the values instead. The tests compare it
//! with the crate's writer in every encoding.

mod chunk;
mod encoding;
mod leaf;
mod thrift;
mod value;

use super::input::Input;

use ::parquet::basic::LogicalType;
use ::parquet::file::metadata::{
    ParquetMetaData, ParquetMetaDataOptions, ParquetMetaDataReader, ParquetStatisticsPolicy,
};
use serde_json::Value;

use self::leaf::Leaf;
use self::value::Format;
use super::geometry::System;
use crate::limits::{
    CELLS_MAX, COLUMNS_MAX, INFLATED_BYTES_MAX, INFLATED_BYTES_MIN, INFLATION_MAX,
    PARQUET_FOOTER_BYTES_MAX,
};
use crate::model::grid::{Grid, GridBudget};
use crate::model::table::Table;
use crate::text::sentence::{Refusal, say, sentence};

/// Returns whether a file begins as Parquet does, and not as a table with a column named `PAR1`.
pub(super) fn is_parquet(bytes: &[u8]) -> bool {
    // A file that is cut off lacks the final signature, but its first page header begins like this.
    let begins_page_header = |byte: &u8| *byte == 0x15;
    [b"PAR1", b"PARE"].into_iter().any(|signature| {
        bytes.starts_with(signature)
            && (bytes.ends_with(signature) || bytes.get(4).is_some_and(begins_page_header))
    })
}

/// Why a file is not read.
#[derive(Debug)]
enum Failure {
    CutOff,
    Damaged,
    Encrypted,
    TooLarge,
    /// The name of a compression codec or an encoding.
    Unsupported(String),
}

impl From<::parquet::errors::ParquetError> for Failure {
    fn from(_: ::parquet::errors::ParquetError) -> Self {
        Self::Damaged
    }
}

/// The remaining limits on a file's expansion. The three amounts begin equal.
struct Budget {
    page_bytes: usize,
    text_bytes: usize,
    values: usize,
    /// The most cells in the table, and the most values in one page.
    cells_max: usize,
}

impl Budget {
    fn new(file_bytes: usize, was_packed: bool) -> Self {
        // An archive can hold many small files, so each of them gets less.
        let least = if was_packed { INFLATED_BYTES_MIN / 16 } else { INFLATED_BYTES_MIN };
        let bytes = (file_bytes as u64).saturating_mul(INFLATION_MAX);
        let bytes = usize::try_from(bytes.clamp(least, INFLATED_BYTES_MAX)).unwrap_or(usize::MAX);
        let cells_max = CELLS_MAX.min(bytes / size_of::<u32>());
        Self { page_bytes: bytes, text_bytes: bytes, values: bytes, cells_max }
    }
}

/// Subtracts from one amount of a [`Budget`].
fn spend(left: &mut usize, amount: usize) -> Result<(), Failure> {
    *left = left.checked_sub(amount).ok_or(Failure::TooLarge)?;
    Ok(())
}

pub(super) fn read(file: &Input<'_>, was_packed: bool) -> Result<Table, Refusal> {
    read_table(file, &mut Budget::new(file.length, was_packed)).map_err(Failure::into_refusal)
}

fn read_table(file: &Input<'_>, budget: &mut Budget) -> Result<Table, Failure> {
    let metadata = read_footer(file)?;
    let geo = geo_columns(&metadata);
    let mut leaves = leaf::all(metadata.file_metadata().schema_descr(), &geo);
    if leaves.is_empty() {
        return Err(Failure::Damaged);
    }
    let is_narrowed = leaves.len() > COLUMNS_MAX;
    leaves.truncate(COLUMNS_MAX);

    let mut grid = Grid::new(GridBudget::default()).with_columns(leaves.len());
    grid.is_narrowed = is_narrowed;
    let rows_max = budget.cells_max / leaves.len();

    for group in metadata.row_groups() {
        let stated_rows = usize::try_from(group.num_rows()).map_err(|_| Failure::Damaged)?;
        let rows = stated_rows.min(rows_max - grid.rows);
        for (index, (leaf, draft)) in leaves.iter().zip(&mut grid.drafts).enumerate() {
            let column = group.columns().get(index).ok_or(Failure::Damaged)?;
            let rows_read = chunk::read(file, column, leaf, rows, draft, budget)?;
            // A chunk may have more rows than requested only if the table is being cut.
            let is_cut = rows < stated_rows;
            if rows_read < rows || (rows_read > rows && !is_cut) {
                return Err(Failure::Damaged);
            }
            draft.codes.truncate(grid.rows + rows);
        }
        grid.rows += rows;
        if rows < stated_rows {
            grid.is_cut = true;
            break;
        }
    }

    let headings = leaves.iter().zip(&grid.drafts).map(|(leaf, draft)| leaf.heading(draft));
    let headings = headings.collect();
    let mut table = Table::declared(grid, headings);
    for leaf in leaves.iter().filter(|leaf| leaf.format == Format::Geometry) {
        coordinate_system(leaf, &geo).record_for(&mut table, |column| column.name() == leaf.name);
    }
    Ok(table)
}

fn read_footer(file: &Input<'_>) -> Result<ParquetMetaData, Failure> {
    let bytes = file.ends();
    if bytes.starts_with(b"PARE") {
        return Err(Failure::Encrypted);
    }

    // A file ends with its footer, the footer's length in four bytes, and `PAR1`.
    let before_signature = bytes.strip_suffix(b"PAR1").ok_or(Failure::CutOff)?;
    let length_bytes = before_signature.last_chunk().ok_or(Failure::CutOff)?;
    let length = u32::from_le_bytes(*length_bytes) as usize;
    let end = file.length.checked_sub(8).ok_or(Failure::CutOff)?;
    let start = end.checked_sub(length).ok_or(Failure::Damaged)?;
    if length > PARQUET_FOOTER_BYTES_MAX {
        return Err(Failure::TooLarge);
    }

    let footer = &file.part(start..end).unwrap_or_default();
    thrift::check_footer(footer).ok_or(Failure::Damaged)?;
    let options = ParquetMetaDataOptions::new()
        .with_column_stats_policy(ParquetStatisticsPolicy::SkipAll)
        .with_encoding_stats_policy(ParquetStatisticsPolicy::SkipAll)
        .with_size_stats_policy(ParquetStatisticsPolicy::SkipAll);
    Ok(ParquetMetaDataReader::decode_metadata_with_options(footer, Some(&options))?)
}

/// Returns the descriptions of the geometry columns in a `GeoParquet` file, by name.
fn geo_columns(metadata: &ParquetMetaData) -> Value {
    let mut pairs = metadata.file_metadata().key_value_metadata().into_iter().flatten();
    let geo = pairs.find(|pair| pair.key == "geo").and_then(|pair| pair.value.as_deref());
    let geo = geo.and_then(|geo| serde_json::from_str::<Value>(geo).ok());
    geo.and_then(|mut geo| geo.get_mut("columns").map(Value::take)).unwrap_or_default()
}

/// Returns the coordinate system of a geometry column, which is stated by name or as PROJJSON.
fn coordinate_system(leaf: &Leaf, geo: &Value) -> System {
    let type_crs = match leaf.descriptor.logical_type_ref() {
        Some(LogicalType::Geometry(geometry)) => geometry.crs.as_deref(),
        Some(LogicalType::Geography(geography)) => geography.crs.as_deref(),
        _ => None,
    };
    let type_crs =
        type_crs.map(|crs| serde_json::from_str(crs).unwrap_or_else(|_| Value::from(crs)));
    let geoparquet_crs = geo.get(&leaf.name).and_then(|column| column.get("crs"));
    let crs = geoparquet_crs.or(type_crs.as_ref());
    let Some(crs) = crs.filter(|crs| !crs.is_null()) else { return System::Degrees };
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    if let Some(authority) = crs.pointer("/id/authority")
        && let Some(code) = crs.pointer("/id/code")
    {
        System::from_name(&format!("{}:{}", text(authority), text(code)))
    } else if let Some(wkt) = crs.as_str().filter(|crs| crs.contains('[')) {
        System::from_wkt(wkt)
    } else {
        System::from_name(&text(crs.get("name").unwrap_or(crs)))
    }
}

impl Failure {
    fn into_refusal(self) -> Refusal {
        let again = || say("Skapa eller ladda upp den på nytt.", "create or upload the file again");
        let (message, hint) = match self {
            Self::TooLarge => return super::zip::too_large(),
            Self::CutOff => {
                (say("Parquet-filen är avkortad.", "the Parquet file is cut off"), again())
            }
            Self::Damaged => {
                (say("Parquet-filen är skadad.", "the Parquet file is damaged"), again())
            }
            Self::Encrypted => (
                say("Parquet-filen är krypterad.", "the Parquet file is encrypted"),
                say("Spara den utan kryptering.", "save it without encryption"),
            ),
            Self::Unsupported(name) => (
                sentence!(
                    "Parquet-filen är komprimerad med {name}, som inte kan läsas här.",
                    "the Parquet file is compressed with {name}, which is not supported"
                ),
                say(
                    "Spara den med Snappy, Zstandard, gzip eller LZ4, och med standardkodning.",
                    "save it with Snappy, Zstandard, gzip or LZ4, and with the default encoding",
                ),
            ),
        };
        Refusal::with_hint(message, hint)
    }
}
