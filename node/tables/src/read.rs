//! Detects the format of a file and parses it into tables.
//!
//! Invariant: the format is detected from the content. The file name and media type only resolve
//! ambiguous cases, because half of all names are wrong.

mod archive;
pub mod collect;
mod cube;
pub(crate) mod delimited;
mod documentation;
mod footnotes;
mod geometry;
pub(crate) mod geopackage;
pub(crate) mod input;
pub(crate) mod json;
pub(crate) mod layout;
mod parquet;
pub(crate) mod px;
pub mod pxweb;
pub(crate) mod scalar;
mod separated;
mod shape;
pub(crate) mod text;
pub(crate) mod workbook;
pub(crate) mod zip;

use crate::limits::{FILE_BYTES_MAX, TABLES_MAX};
use crate::model::apply_schema;
use crate::model::column::Column;
use crate::model::table::Table;
use crate::schema::{Dialects, TableSchema};
use crate::text::sentence::{Refusal, Sentence, beginning, say, sentence};

pub(crate) use archive::may_be_table;
use input::Input;
use zip::UnpackBudget;

/// The name and media type that were given for a file.
#[derive(Debug, Clone, Copy, Default)]
pub struct Hint<'a> {
    /// The file name, or the last segment of its URL.
    pub name: Option<&'a str>,
    /// The media type that a server or a catalogue reported.
    pub media_type: Option<&'a str>,
}

/// The reason that a file has no tables to show, with a suggested remedy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Unreadable(pub Refusal);

impl From<Refusal> for Unreadable {
    fn from(refusal: Refusal) -> Self {
        Self(refusal)
    }
}

/// Reads the tables of a file: one for each visible sheet of a workbook, each list in a JSON file,
/// each layer of a GeoPackage and each table in an archive.
pub fn read(bytes: &[u8], hint: Hint<'_>) -> Result<Vec<Table>, Unreadable> {
    read_with(bytes, hint, &[])
}

/// Reads the tables of a file by their schemas, in the order of the schemas. Other tables of the
/// file follow, as [`read`] reads them. A table that does not fit its schema gets a warning with
/// the code `schema-misfit`.
pub fn read_with(
    bytes: &[u8],
    hint: Hint<'_>,
    schemas: &[TableSchema],
) -> Result<Vec<Table>, Unreadable> {
    read_input(&bytes.into(), hint, schemas).map(finish_tables)
}

/// Prepares tables for a caller that keeps them in memory. Every column is sorted, as
/// [`Column::different`] promises, and the file's text is dropped.
fn finish_tables(mut tables: Vec<Table>) -> Vec<Table> {
    for table in &mut tables {
        table.columns.iter_mut().for_each(Column::sort);
        table.leftovers.give_up();
    }
    tables
}

/// Like [`read_with`], for tables that are to be stored. A large CSV or Parquet file is never in
/// memory as a whole, and nearly unique texts are not sorted.
pub fn read_input(
    input: &Input<'_>,
    hint: Hint<'_>,
    schemas: &[TableSchema],
) -> Result<Vec<Table>, Unreadable> {
    if input.length > FILE_BYTES_MAX {
        return Err(too_large().into());
    }

    let read_with_schemas = |schemas: &[TableSchema]| {
        let dialects = Dialects::new(schemas);
        if input.is_streamed() && parquet::is_parquet(&input.ends()) {
            return Ok(vec![parquet::read(input, false)?]);
        }
        if let Some(table) = separated::read_pieces(input, &dialects.of("")) {
            return Ok(vec![table]);
        }
        let mut tables =
            file(input.whole(), hint, false, &UnpackBudget::of(input.length), &dialects)?;
        tables.truncate(TABLES_MAX);
        Ok::<_, Refusal>(tables)
    };

    let tables = read_with_schemas(schemas)?;
    if let Some(renamed) = &apply_schema::renamed(&tables, schemas) {
        drop(tables);
        return Ok(apply_schema::all(read_with_schemas(renamed)?, renamed));
    }
    Ok(apply_schema::all(tables, schemas))
}

/// Reads sheets and delimited text for a caller that finds the header itself. Every non-blank row
/// is data, [`Table::row_numbers`] has its number, and empty columns keep their places.
pub fn read_cells(bytes: &[u8]) -> Result<Vec<Table>, Unreadable> {
    if bytes.len() > FILE_BYTES_MAX {
        return Err(too_large().into());
    }

    let budget = UnpackBudget::of(bytes.len());
    let tables = file(bytes, Hint::default(), false, &budget, &Dialects::without_layout())?;
    Ok(finish_tables(tables))
}

/// Detects the encoding of a text file and decodes it. Returns `None` if it is not text.
pub fn read_text(bytes: &[u8]) -> Option<String> {
    text::decode(bytes).map(|decoded| decoded.text.into_owned())
}

/// Reads a file of any format. Inside a compressed file, the only archives read are workbooks.
fn file(
    bytes: &[u8],
    hint: Hint<'_>,
    was_packed: bool,
    budget: &UnpackBudget,
    dialects: &Dialects,
) -> Result<Vec<Table>, Refusal> {
    let is_zip = bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"PK\x05\x06");
    let is_gzip = bytes.starts_with(b"\x1f\x8b");

    if bytes.iter().all(u8::is_ascii_whitespace) {
        Err(Refusal::new(say("Filen är tom.", "the file is empty")))
    } else if is_zip {
        archive::read(bytes, was_packed, budget, dialects)
    } else if bytes.starts_with(b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1") {
        // The signature is that of a compound file, the container of Office before 2007.
        workbook::xls::read(bytes, dialects)
    } else if parquet::is_parquet(bytes) {
        Ok(vec![parquet::read(&bytes.into(), was_packed)?])
    } else if bytes.starts_with(geopackage::database::SIGNATURE) {
        geopackage::read(bytes)
    } else if bytes.starts_with(shape::SIGNATURE) {
        Err(unpacked_shapefile())
    } else if is_gzip && !was_packed {
        file(&budget.unpack(bytes)?, hint, true, budget, dialects)
    } else {
        read_text_formats(bytes, hint, dialects)
    }
}

/// Returns how many bytes a file may take in memory once it is unpacked, judged by its first four
/// bytes and its length. Nothing is parsed, so the result is safe to compute outside a sandbox.
///
/// ```
/// use dela_tables::unpacked_bytes_max;
///
/// assert_eq!(unpacked_bytes_max(b"Ort;", 1_000_000), 1_000_000);
/// assert_eq!(unpacked_bytes_max(b"PK\x03\x04", 1_000_000), 100_000_000);
/// ```
pub fn unpacked_bytes_max(beginning: &[u8], length: u64) -> u64 {
    let signatures: [&[u8]; 3] = [b"PK\x03\x04", b"\x1f\x8b", b"PAR1"];
    if signatures.iter().any(|signature| beginning.starts_with(signature)) {
        zip::inflated_bytes_max(length)
    } else {
        length
    }
}

fn too_large() -> Refusal {
    let size = FILE_BYTES_MAX >> 30;
    Refusal::with_hint(
        sentence!(
            "Filen är större än {size} GiB, det mesta som läses som tabell.",
            "the file is larger than {size} GiB, the limit for reading it as a table"
        ),
        say("Dela upp den i flera filer.", "split it into several files"),
    )
}

fn as_other() -> Sentence {
    say(
        "Filen kan hämtas som den är; tabeller visas om de publiceras som CSV, Excel (xlsx), JSON, \
         Parquet, PC-Axis, GeoJSON, GeoPackage eller zippad shapefil.",
        "the file can still be downloaded; to show a table, share it as CSV, Excel (xlsx), JSON, \
         Parquet, PC-Axis, GeoJSON, GeoPackage or a zipped shapefile",
    )
}

fn unpacked_shapefile() -> Refusal {
    Refusal::with_hint(
        say("Filen är bara en del av en shapefil.", "the file is only one part of a shapefile"),
        say(
            "Packa filerna .shp, .shx, .dbf, .prj och .cpg i en zip-fil och dela den.",
            "put the .shp, .shx, .dbf, .prj and .cpg files in one zip archive and share that",
        ),
    )
}

/// Reads a text file.
fn read_text_formats(
    bytes: &[u8],
    hint: Hint<'_>,
    dialects: &Dialects,
) -> Result<Vec<Table>, Refusal> {
    if let Some(message) = unsupported_format_message(bytes) {
        return Err(Refusal::with_hint(message, as_other()));
    }

    let encoding = dialects.of("").encoding;
    let Some(mut decoded) = text::decode_as(bytes, encoding.as_deref()) else {
        let message = say(
            "Filen är varken text eller en arbetsbok.",
            "the file is neither text nor a workbook",
        );
        return Err(Refusal::with_hint(message, as_other()));
    };
    let mut tables = parse_text(&decoded.text, hint, dialects)?;

    // The schema of a list or a sheet can be found only after the file has been parsed.
    let stated_encoding = tables.iter().find_map(|table| dialects.of(&table.source).encoding);
    if encoding.is_none()
        && let Some(redecoded) =
            stated_encoding.and_then(|label| text::decode_as(bytes, Some(&label)))
    {
        if redecoded.text != decoded.text {
            tables = parse_text(&redecoded.text, hint, dialects)?;
        }
        decoded = redecoded;
    }

    for table in &mut tables {
        decoded.record_in(table);
    }
    Ok(tables)
}

/// Returns whether the beginning of a file without NUL bytes leaves no other format than delimited text.
pub(crate) fn is_delimited(bytes: &[u8], text: &str) -> bool {
    let trimmed = text.trim_start();
    unsupported_format_message(bytes).is_none()
        && bytes.iter().take(8).all(|byte| *byte >= b'\t')
        && !trimmed.is_empty()
        && !trimmed.starts_with(['{', '[', '<', '`'])
        && !px::is_px(trimmed)
        && !json::is_json(trimmed)
}

fn parse_text(text: &str, hint: Hint<'_>, dialects: &Dialects) -> Result<Vec<Table>, Refusal> {
    // DOS ends text files with this character.
    let file = text.trim_end_matches('\u{1a}');
    let trimmed = file.trim_start();
    if px::is_px(trimmed) {
        Ok(vec![px::read(trimmed)?])
    } else if json::is_json(trimmed) {
        match json::read(file, dialects) {
            // The first cell may begin with a bracket.
            Err(_) if is_named_csv(hint) => Ok(vec![separated::read(file, dialects.of(""))?]),
            read => read,
        }
    } else if is_markup(trimmed) {
        read_markup(trimmed, dialects)
    } else {
        let text = without_code_fence(file);
        let mut table = separated::read(text, dialects.of(""))?;
        if text.len() < file.len() {
            table.leftovers.give_up();
        }
        Ok(vec![table])
    }
}

/// Removes the Markdown code fence around pasted text. The lines keep their numbers.
fn without_code_fence(text: &str) -> &str {
    let inside = text.strip_prefix("```").and_then(|rest| rest.trim_end().strip_suffix("```"));
    let body = inside.map(|rest| rest.trim_start_matches(char::is_alphanumeric));
    body.filter(|body| body.starts_with(['\r', '\n']) && body.ends_with(['\r', '\n']))
        .unwrap_or(text)
}

fn is_named_csv(hint: Hint<'_>) -> bool {
    let name = hint.name.unwrap_or_default().to_ascii_lowercase();
    let mut ends = name.rsplit('.').filter(|end| *end != "gz");
    ends.next() == Some("csv")
        || hint.media_type.is_some_and(|media_type| media_type.starts_with("text/csv"))
}

/// Recognises the formats that people often upload instead of a table.
fn unsupported_format_message(bytes: &[u8]) -> Option<Sentence> {
    let starts_with_any =
        |signatures: &[&[u8]]| signatures.iter().any(|signature| bytes.starts_with(signature));
    if starts_with_any(&[b"%PDF"]) {
        Some(say(
            "Filen är en PDF: tabeller i den kan inte läsas av program.",
            "the file is a PDF, and tables in a PDF are not machine-readable",
        ))
    } else if starts_with_any(&[
        b"7z\xbc\xaf",
        b"Rar!",
        b"BZh",
        b"\x28\xb5\x2f\xfd",
        b"\xfd7zXZ",
        b"\x1f\x8b",
    ]) || bytes.get(257..262) == Some(b"ustar")
    {
        // The signatures are those of 7-Zip, RAR, bzip2, Zstandard, xz, gzip and tar.
        Some(say(
            "Filen är packad på ett sätt som inte läses här.",
            "the file uses an unsupported compression format",
        ))
    } else if starts_with_any(&[b"\x89PNG", b"\xff\xd8\xff", b"GIF8", b"II*\0", b"MM\0*"]) {
        Some(say("Filen är en bild.", "the file is an image"))
    } else if starts_with_any(&[b"{\\rtf", b"MIME-Version:", b"BEGIN:VC"]) {
        Some(say("Filen är ett dokument, inte en tabell.", "the file is a document, not a table"))
    } else if starts_with_any(&[b"@prefix", b"PREFIX "]) {
        Some(say(
            "Filen är länkade data (RDF), som inte kan visas som tabell.",
            "the file is linked data (RDF), which cannot be shown as a table",
        ))
    } else {
        None
    }
}

/// Returns whether a text is HTML or XML, which means that it begins with a tag.
pub(crate) fn is_markup(text: &str) -> bool {
    let name = text.strip_prefix('<').and_then(|name| name.chars().next());
    name.is_some_and(|first| first.is_ascii_alphabetic() || ['!', '?'].contains(&first))
}

/// Reads the XML and HTML files that are exported as workbooks. Other markup is refused with a
/// message that names its format.
fn read_markup(text: &str, dialects: &Dialects) -> Result<Vec<Table>, Refusal> {
    let lowercase_start = beginning(text, 1_000).to_ascii_lowercase();
    if lowercase_start.contains("urn:schemas-microsoft-com:office:spreadsheet") {
        return workbook::xml::read(text, dialects);
    }

    let html_tags = ["<html", "<!doctype html", "<table", "<body", "<div", "<meta", "<style"];
    if !html_tags.iter().any(|tag| lowercase_start.contains(tag)) {
        let message = say(
            "Filen är XML, som inte kan visas som tabell.",
            "the file is XML, which cannot be shown as a table",
        );
        return Err(Refusal::with_hint(message, as_other()));
    }

    workbook::page::read(text, dialects).unwrap_or_else(|| {
        let message = say(
            "Filen är en webbsida, inte en tabell: adressen leder troligen till en sida om filen \
             eller till en inloggning.",
            "the file is a web page, not a table: its URL probably leads to a page about the file \
             or to a login page",
        );
        Err(Refusal::with_hint(message, as_other()))
    })
}
