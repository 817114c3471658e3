//! Detects the format of a file and parses it into tables.
//!
//! Invariant: the format is detected from the content. The file name and media type only resolve
//! ambiguous cases, because half of all names are wrong.

pub(crate) mod delimited;
pub(crate) mod json;
pub(crate) mod layout;
pub(crate) mod px;
pub(crate) mod text;
pub(crate) mod workbook;
pub(crate) mod zip;

use crate::grid::{Grid, Left};
use crate::kind::Kind;
use crate::limits::{FILE_BYTES_MAX, TABLES_MAX};
use crate::sentence::{Refusal, beginning, is_blank, say};
use crate::table::Table;

use layout::Surroundings;
use zip::Room;

/// What a file was said to be.
#[derive(Debug, Clone, Copy, Default)]
pub struct Hint<'a> {
    /// Its name, or the last part of its address.
    pub name: Option<&'a str>,
    /// Its media type, as a server or a catalogue has it.
    pub media_type: Option<&'a str>,
}

/// Why a file has no tables that can be shown, and what to do.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Unreadable(pub Refusal);

impl From<Refusal> for Unreadable {
    fn from(refusal: Refusal) -> Self {
        Self(refusal)
    }
}

/// Reads the tables of a file: one for each visible sheet of a workbook, one for other
/// files.
pub fn read(bytes: &[u8], hint: Hint<'_>) -> Result<Vec<Table>, Unreadable> {
    if bytes.len() > FILE_BYTES_MAX {
        return Err(too_large().into());
    }
    let mut tables = file(bytes, hint, false, &Room::of(bytes.len()))?;
    tables.truncate(TABLES_MAX);
    Ok(tables)
}

/// Reads a file of any form. What was packed has no packed files but workbooks.
fn file(
    bytes: &[u8],
    hint: Hint<'_>,
    was_packed: bool,
    room: &Room,
) -> Result<Vec<Table>, Refusal> {
    if bytes.iter().all(u8::is_ascii_whitespace) {
        Err(Refusal::new(say("Filen är tom.", "the file is empty")))
    } else if bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"PK\x05\x06") {
        packed(bytes, was_packed, room)
    } else if bytes.starts_with(b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1") {
        workbook::xls::read(bytes)
    } else if bytes.starts_with(b"\x1f\x8b") && !was_packed {
        file(&room.unpack(bytes)?, hint, true, room)
    } else {
        plain(bytes, hint)
    }
}

fn too_large() -> Refusal {
    let size = FILE_BYTES_MAX >> 20;
    Refusal::with_hint(
        say(
            format!("Filen är större än {size} MB, det mesta som läses som tabell."),
            format!("the file is larger than {size} MB, the limit for reading it as a table"),
        ),
        say("Filen kan hämtas som den är.", "the file can still be downloaded"),
    )
}

/// Reads a file that has others in it: a workbook, or tables packed together.
fn packed(bytes: &[u8], was_packed: bool, room: &Room) -> Result<Vec<Table>, Refusal> {
    let zip = zip::Zip::open(bytes, room).ok_or_else(|| {
        Refusal::with_hint(
            say("Filen är packad, men skadad.", "the compressed file is damaged"),
            say("Skapa eller ladda upp den på nytt.", "create or upload the file again"),
        )
    })?;
    if zip.has("xl/workbook.xml") {
        return workbook::xlsx::read(&zip);
    }
    if zip.has("content.xml") {
        return workbook::ods::read(&zip);
    }
    if was_packed {
        return Err(no_tables_inside(&zip));
    }
    let (mut tables, mut refusal) = (Vec::new(), None);
    for name in zip.names().filter(|name| may_be_table(name)) {
        let short = name.rsplit('/').next().unwrap_or(name);
        let hint = Hint { name: Some(short), media_type: None };
        match zip.read(name).and_then(|bytes| file(&bytes, hint, true, room)) {
            Ok(found) => tables.extend(found.into_iter().map(|table| table.within(short))),
            Err(why) => refusal = refusal.or(Some(why)),
        }
        if tables.len() >= TABLES_MAX {
            break;
        }
    }
    match refusal {
        _ if !tables.is_empty() => Ok(tables),
        Some(refusal) => Err(refusal),
        None => Err(no_tables_inside(&zip)),
    }
}

/// Returns whether a file in a packed one is read.
pub(crate) fn may_be_table(name: &str) -> bool {
    const ENDS: [&str; 12] =
        ["csv", "tsv", "tab", "txt", "px", "json", "geojson", "xlsx", "xlsm", "xls", "ods", "skv"];
    let name = name.to_ascii_lowercase();
    let extension = name.rsplit('.').next().unwrap_or_default();
    ENDS.contains(&extension) && !name.contains("__macosx") && !name.contains("readme")
}

fn no_tables_inside(zip: &zip::Zip<'_>) -> Refusal {
    let has = |end: &str| zip.names().any(|name| name.to_ascii_lowercase().ends_with(end));
    let message = if has(".shp") {
        say(
            "Filen är kartdata i formatet Shapefile, som inte kan visas som tabell.",
            "the file is a Shapefile, which cannot be shown as a table",
        )
    } else if has("workbook.bin") {
        say(
            "Filen är en arbetsbok i det binära formatet xlsb, som inte kan läsas här.",
            "the file is a binary workbook (xlsb), which is not supported",
        )
    } else if has("word/document.xml") || has("ppt/presentation.xml") {
        say("Filen är ett dokument, inte en tabell.", "the file is a document, not a table")
    } else if zip.has_locked {
        say(
            "Den packade filen är skyddad med lösenord, eller packad på ett ovanligt sätt.",
            "the archive is protected by a password or uses an unsupported compression method",
        )
    } else {
        say("Den packade filen innehåller ingen tabell.", "the archive contains no table")
    };
    Refusal::with_hint(message, as_other())
}

fn as_other() -> crate::Sentence {
    say(
        "Filen kan hämtas som den är; tabeller visas om de delas som CSV, Excel (xlsx), PC-Axis eller GeoJSON.",
        "the file can still be downloaded; to show a table, share it as CSV, Excel (xlsx), \
         PC-Axis or GeoJSON",
    )
}

/// Reads a file that is text.
fn plain(bytes: &[u8], hint: Hint<'_>) -> Result<Vec<Table>, Refusal> {
    if let Some(message) = known_form(bytes) {
        return Err(Refusal::with_hint(message, as_other()));
    }
    let Some(decoded) = text::decode(bytes) else {
        let message = say(
            "Filen är varken text eller en arbetsbok.",
            "the file is neither text nor a workbook",
        );
        return Err(Refusal::with_hint(message, as_other()));
    };
    // The last byte of texts on a disk of DOS.
    let file = decoded.text.trim_end_matches('\u{1a}');
    let begin = file.trim_start();
    let mut tables = if px::is_px(begin) {
        vec![px::read(begin)?]
    } else if begin.starts_with(['{', '[']) {
        match json::read(begin) {
            // The first cell may begin so.
            Err(_) if is_named_csv(hint) => vec![separated(file)?],
            read => vec![read?],
        }
    } else if is_markup(begin) {
        marked_up(begin)?
    } else {
        vec![separated(file)?]
    };
    for note in decoded.notes {
        for table in &mut tables {
            table.note(note.clone());
        }
    }
    Ok(tables)
}

fn is_named_csv(hint: Hint<'_>) -> bool {
    let name = hint.name.unwrap_or_default().to_ascii_lowercase();
    let mut ends = name.rsplit('.').filter(|end| *end != "gz");
    ends.next() == Some("csv")
        || hint.media_type.is_some_and(|media_type| media_type.starts_with("text/csv"))
}

/// Recognises what people upload instead of a table.
fn known_form(bytes: &[u8]) -> Option<crate::Sentence> {
    let begins = |form: &[u8]| bytes.starts_with(form);
    if begins(b"%PDF") {
        Some(say(
            "Filen är en PDF: tabeller i den kan inte läsas av program.",
            "the file is a PDF, and tables in a PDF are not machine-readable",
        ))
    } else if begins(b"7z\xbc\xaf")
        || begins(b"Rar!")
        || begins(b"BZh")
        || begins(b"\x28\xb5\x2f\xfd")
        || begins(b"\xfd7zXZ")
        || begins(b"\x1f\x8b")
        || bytes.get(257..262) == Some(b"ustar")
    {
        Some(say(
            "Filen är packad på ett sätt som inte läses här.",
            "the file uses an unsupported compression format",
        ))
    } else if begins(b"\x89PNG")
        || begins(b"\xff\xd8\xff")
        || begins(b"GIF8")
        || begins(b"II*\0")
        || begins(b"MM\0*")
    {
        Some(say("Filen är en bild.", "the file is an image"))
    } else if begins(b"SQLite format 3") {
        Some(say(
            "Filen är en databas (SQLite eller GeoPackage).",
            "the file is a database (SQLite or GeoPackage)",
        ))
    } else if begins(b"PAR1") {
        Some(say(
            "Filen är i formatet Parquet, som inte läses här.",
            "the file is in Parquet format, which is not supported",
        ))
    } else if begins(b"{\\rtf") || begins(b"MIME-Version:") || begins(b"BEGIN:VC") {
        Some(say("Filen är ett dokument, inte en tabell.", "the file is a document, not a table"))
    } else if begins(b"@prefix") || begins(b"PREFIX ") {
        Some(say(
            "Filen är länkade data (RDF), som inte kan visas som tabell.",
            "the file is linked data (RDF), which cannot be shown as a table",
        ))
    } else {
        None
    }
}

/// Returns whether a text is a page or other markup: a name in angle brackets at the very
/// beginning.
pub(crate) fn is_markup(text: &str) -> bool {
    let name = text.strip_prefix('<').and_then(|name| name.chars().next());
    name.is_some_and(|first| first.is_ascii_alphabetic() || ['!', '?'].contains(&first))
}

/// Reads what is handed out under the name of a workbook, and says of other markup what it is.
fn marked_up(text: &str) -> Result<Vec<Table>, Refusal> {
    let begin = beginning(text, 1_000).to_ascii_lowercase();
    if begin.contains("urn:schemas-microsoft-com:office:spreadsheet") {
        return workbook::xml::read(text);
    }
    let tags = ["<html", "<!doctype html", "<table", "<body", "<div", "<meta", "<style"];
    if !tags.iter().any(|tag| begin.contains(tag)) {
        let message = say(
            "Filen är XML, som inte kan visas som tabell.",
            "the file is XML, which cannot be shown as a table",
        );
        return Err(Refusal::with_hint(message, as_other()));
    }
    workbook::page::read(text).unwrap_or_else(|| {
        let message = say(
            "Filen är en webbsida, inte en tabell: adressen leder troligen till en sida om filen \
             eller till en inloggning.",
            "the file is a web page, not a table: its URL probably leads to a page about the file \
             or to a login page",
        );
        Err(Refusal::with_hint(message, as_other()))
    })
}

/// Reads rows of cells with marks between them.
fn separated(file: &str) -> Result<Table, Refusal> {
    let (comments, named, body) = preamble(file);
    let delimiter = named.or_else(|| delimited::delimiter(body));
    if delimiter.is_none()
        && body.starts_with('"')
        && let Some(lines) = delimited::unwrapped(body)
    {
        return separated(&lines);
    }
    let mut grid = Grid::new(Left::of(body.len()));
    let mut rows = delimited::Rows::new(body, delimiter.unwrap_or(b'\0'));
    let mut cells = Vec::new();
    while rows.read(&mut cells) {
        if !grid.add(cells.iter().map(|cell| &**cell).enumerate()) {
            break;
        }
    }
    let is_prose = delimiter.is_none() && body.len() > 300 * grid.rows.max(1);
    if grid.rows == 0 || is_prose {
        let message = say("Filen är text utan kolumner.", "the file is text without columns");
        return Err(Refusal::with_hint(message, as_other()));
    }
    let comma = delimiter != Some(b',');
    let around = Surroundings { name: None, comma, above: comments };
    let mut table = layout::table(grid, around)
        .ok_or_else(|| Refusal::new(say("Filen är tom.", "the file is empty")))?;
    if delimiter == Some(b',') && has_divided_numbers(&table) {
        table.note(say(
            "Raderna har fler värden än det finns namn på kolumner: tal med decimalkomma har nog \
             delats. Sätt semikolon mellan kolumnerna, eller citattecken runt talen.",
            "The rows have more values than there are column names: numbers with a decimal comma \
             were probably split. Separate the columns with semicolons, or put the numbers in \
             quotation marks.",
        ));
    }
    if rows.has_open_quote {
        table.note(say(
            "Ett citattecken öppnas men stängs aldrig; det lästes som ett vanligt tecken.",
            "A quotation mark is opened and never closed; it was read as an ordinary character.",
        ));
    }
    Ok(table)
}

/// Returns whether commas may have divided numbers, not columns: the last ones have numbers and
/// no names, though others have, or something stands above them.
fn has_divided_numbers(table: &Table) -> bool {
    let columns = table.columns();
    let nameless = columns.iter().rev().take_while(|column| is_blank(column.name())).count();
    let has_names = nameless < columns.len() || table.title().is_some();
    let mut last = columns.iter().rev().take(nameless);
    nameless > 0 && has_names && last.all(|column| column.kind() == Kind::Number)
}

/// Divides a file into comments above its table, the delimiter if it names one, and the rest.
fn preamble(file: &str) -> (Vec<String>, Option<u8>, &str) {
    let mut rest = file;
    let (mut comments, mut named) = (Vec::new(), None);
    loop {
        let end = rest.find(['\n', '\r']).unwrap_or(rest.len());
        let line = rest.get(..end).unwrap_or_default();
        let next = rest.get(end..).unwrap_or_default().trim_start_matches(['\n', '\r']);
        let says = line.trim_matches('"').strip_prefix("sep=").filter(|_| comments.is_empty());
        if let Some(mark) = says {
            named = mark.bytes().next().filter(u8::is_ascii);
        } else if line.starts_with("//") || is_comment(line, next) {
            comments.push(line.trim_start_matches(['/', '#', ' ']).to_owned());
        } else {
            return (comments, named, rest);
        }
        if next.is_empty() {
            return (Vec::new(), named, file); // All of it are comments: show them.
        }
        rest = next;
    }
}

/// Returns whether a line that begins with `#` is a comment, not the names of columns: those
/// have the marks that the next line has.
fn is_comment(line: &str, next: &str) -> bool {
    let next = next.lines().next().unwrap_or_default();
    let count = |text: &str| {
        [b'\t', b';', b'|', b','].map(|mark| text.bytes().filter(|byte| *byte == mark).count())
    };
    line.starts_with('#') && (next.starts_with('#') || count(line) != count(next))
}
