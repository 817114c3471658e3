//! Recognises a file by its bytes, unpacks it, and passes each part to the search for its format.
//!
//! Invariant: the depth, the number of parts and the unpacked bytes are bounded for the file as a
//! whole, and reaching a bound is reported.

use crate::read::input::Input;
use flate2::bufread::GzDecoder;

use super::dbase::DbaseFile;
use super::markup::Dialect;
use super::report::{Gap, Log, Place};
use super::tally::{CellNumbers, Field, Judged, Tally};
use super::{binary, has_identity_number, json, lines, markup, sheet, single_pass, sqlite, tar};
use crate::limits::{COLUMNS_MAX, PRIVACY_DEPTH_MAX, PRIVACY_PARTS_MAX};
use crate::model::table::Table;
use crate::read::geopackage::database;
use crate::read::workbook::xls::{self, Content};
use crate::read::zip::{UnpackBudget, Zip, place};
use crate::read::{Hint, is_markup, may_be_table, read, text};
use crate::text::sentence::beginning;

/// The signatures of images, whose first bytes can pass for text.
const OPAQUE: [&[u8]; 4] = [b"\x89PNG", b"\xff\xd8\xff", b"GIF87a", b"GIF89a"];

/// The signatures of text formats that encode some of their content.
const ENCODED: [&str; 5] = ["{\\rtf", "%!PS", "MIME-Version:", "Received:", "-----BEGIN "];

/// The extensions of formats that can be checked. Unrecognisable bytes mean that they are damaged.
const CHECKABLE: [&str; 20] = [
    "csv", "tsv", "skv", "txt", "px", "json", "geojson", "xml", "html", "xlsx", "xlsm", "xls",
    "ods", "docx", "odt", "pptx", "odp", "zip", "gz", "tgz",
];

/// The parts by which an Office Open XML package is recognised.
const OFFICE_PARTS: [&str; 5] = [
    "[Content_Types].xml",
    "_rels/.rels",
    "xl/workbook.xml",
    "word/document.xml",
    "ppt/presentation.xml",
];

/// The first bytes of a gzip file.
const GZIP_SIGNATURE: [u8; 2] = [0x1f, 0x8b];

/// Searches a file and its name. `numbers` are those in the cells of its `tables`.
pub(super) fn search(
    input: &Input<'_>,
    name: &str,
    tables: &[Table],
    numbers: &CellNumbers,
) -> Log {
    let is_text_searched = single_pass::is_enough(tables, numbers);
    let is_gzip = input.ends().starts_with(&GZIP_SIGNATURE);
    let cells = if is_text_searched && !is_gzip { Judged::default() } else { numbers.judged() };

    let room = UnpackBudget::of(input.length);
    let mut walk = Walk { room: &room, tables, cells: &cells, parts: 0, log: Log::default() };
    if has_identity_number(name) {
        walk.log.add_file_name();
    }

    let place = Place::default();
    let part = SearchedFile { name, place, depth: 0, has_cells: true, package: None };
    if is_text_searched {
        if is_gzip {
            walk.search_gzip_header(input.whole(), &part);
        }
    } else if input.is_streamed() && is_parquet(&input.ends()) {
        walk.search_parquet(input, &part);
    } else if walk.search_in_pieces(input, &part).is_none() {
        walk.search_file(input.whole(), &part);
    }
    walk.log
}

/// The file itself, or a file inside it.
#[derive(Clone)]
struct SearchedFile<'a> {
    name: &'a str,
    place: Place,
    depth: usize,
    /// Whether the table readers may have taken cells from it.
    has_cells: bool,
    /// The kind of office document that it is a part of.
    package: Option<Dialect>,
}

impl SearchedFile<'_> {
    fn member<'a>(&self, name: &'a str, package: Option<Dialect>) -> SearchedFile<'a> {
        let has_cells = if package.is_some() { is_sheet(name) } else { may_be_table(name) };
        SearchedFile {
            name,
            place: self.place.member(name, package.is_some()),
            depth: self.depth + 1,
            has_cells: self.has_cells && has_cells,
            package,
        }
    }

    /// Returns whether a program added it for its own use, so that a warning would not help.
    fn is_housekeeping(&self) -> bool {
        let name = self.name.to_ascii_lowercase();
        let in_package = ["printersettings", "thumbnail", "layout-cache", "fonts/"];
        (self.package.is_some() && in_package.iter().any(|part| name.contains(part)))
            || (self.depth > 0 && (name.starts_with("__macosx/") || name.ends_with(".ds_store")))
    }

    fn has_checkable_name(&self) -> bool {
        let extension = self.name.rsplit_once('.').unwrap_or_default().1;
        CHECKABLE.iter().any(|known| known.eq_ignore_ascii_case(extension))
    }
}

struct Walk<'a> {
    room: &'a UnpackBudget,
    tables: &'a [Table],
    cells: &'a Judged,
    parts: usize,
    log: Log,
}

impl<'a> Walk<'a> {
    fn tally(&self, part: &SearchedFile<'_>) -> Tally<'a> {
        Tally::after(self.cells, part.has_cells)
    }

    /// Counts a part. Returns false, and reports it once, when there are too many.
    fn admit_member(&mut self) -> bool {
        self.parts += 1;
        if self.parts == PRIVACY_PARTS_MAX + 1 {
            self.log.add_gap(&Place::default(), Gap::TooManyFiles);
        }
        self.parts <= PRIVACY_PARTS_MAX
    }

    fn search_file(&mut self, bytes: &[u8], part: &SearchedFile<'_>) {
        let search_container: Option<fn(&mut Self, &[u8], &SearchedFile<'_>)> = match bytes {
            // The second signature is that of an empty zip archive.
            [b'P', b'K', 3, 4, ..] | [b'P', b'K', 5, 6, ..] => Some(Self::search_zip),
            [0x1f, 0x8b, ..] => Some(Self::search_gzip),
            [0xd0, 0xcf, 0x11, 0xe0, ..] => Some(Self::search_compound_file),
            [b'%', b'P', b'D', b'F', b'-', ..] => Some(Self::search_pdf),
            _ if tar::is_tar(bytes) => Some(Self::search_tar),
            _ if is_parquet(bytes) => {
                return self.search_parquet(&bytes.into(), part);
            }
            _ if bytes.starts_with(database::SIGNATURE) => {
                return self.search_geopackage(bytes, part);
            }
            _ if is_geometry(bytes, part.name) => return self.search_binary_strings(bytes, part),
            _ => None,
        };

        if search_container.is_none()
            && let Some(file) = DbaseFile::parse(bytes)
        {
            return self.search_dbase(&file, part);
        }

        match search_container {
            Some(_) if part.depth >= PRIVACY_DEPTH_MAX => {
                self.log.add_gap(&part.place, Gap::TooDeep);
            }
            Some(search_members) => search_members(self, bytes, part),
            None if OPAQUE.iter().any(|signature| bytes.starts_with(signature)) => {
                self.search_unknown_format(bytes, part);
            }
            None => match text::decode(bytes).filter(|decoded| is_readable(&decoded.text)) {
                Some(decoded) => self.search_text(&decoded.text, part),
                None if part.has_checkable_name() && !part.is_housekeeping() => {
                    self.search_binary_strings(bytes, part);
                    self.log.add_gap(&part.place, Gap::Damaged);
                }
                None => self.search_unknown_format(bytes, part),
            },
        }
    }

    fn search_pdf(&mut self, bytes: &[u8], part: &SearchedFile<'_>) {
        let content = match super::pdf::read(bytes) {
            Ok(content) => content,
            // Without streams, nothing in it is compressed.
            Err(_) if memchr::memmem::find(bytes, b"stream").is_none() => {
                return self.search_unknown_format(bytes, part);
            }
            Err(gap) => {
                self.search_binary_strings(bytes, part);
                return self.log.add_gap(&part.place, gap);
            }
        };

        // Both readings have most numbers, which are reported once.
        let search = |text: &String| {
            let mut tally = self.tally(part);
            text.lines().for_each(|line| tally.add(line, Field::default(), 0));
            tally.finish()
        };
        let readings = [&content.joined, &content.separated].into_iter().map(search);
        let hits = readings.max_by_key(Vec::len).unwrap_or_default();
        self.log.add_numbers(&part.place, hits, None);

        if content.has_unread_parts {
            self.log.add_unsupported(&part.place);
        }
        for attachment in &content.attachments {
            if self.admit_member() {
                let inner =
                    SearchedFile { depth: part.depth + 1, has_cells: false, ..part.clone() };
                self.search_file(attachment, &inner);
            }
        }
    }

    fn search_unknown_format(&mut self, bytes: &[u8], part: &SearchedFile<'_>) {
        self.search_binary_strings(bytes, part);
        if !part.is_housekeeping() {
            self.log.add_unsupported(&part.place);
        }
    }

    fn search_binary_strings(&mut self, bytes: &[u8], part: &SearchedFile<'_>) {
        let mut tally = self.tally(part);
        binary::search(bytes, Field { is_technical: true, ..Field::default() }, &mut tally);
        self.log.add_numbers(&part.place, tally.finish(), None);
    }

    fn search_text(&mut self, text: &str, part: &SearchedFile<'_>) {
        let mut tally = self.tally(part);
        let start = text.trim_start();
        let is_encoded = is_encoded(start);
        if is_markup(start) {
            let head = beginning(start, 1_000).to_ascii_lowercase();
            let html_tags = ["<html", "<!doctype html", "<body", "<table", "<div", "<p>"];
            let is_html = html_tags.iter().any(|tag| head.contains(tag));
            let dialect =
                part.package.unwrap_or(if is_html { Dialect::Html } else { Dialect::Xml });
            markup::search(text, dialect, &mut tally);
        } else if start.starts_with(['{', '[']) && !is_encoded {
            json::search(text, &mut tally);
        } else {
            lines::search(text, &mut tally);
        }

        // Line numbers inside an office document would mean nothing to its author.
        self.log.add_numbers(&part.place, tally.finish(), part.package.is_none().then_some(text));
        if is_encoded || (part.package.is_none() && has_base64(text)) {
            self.log.add_unsupported(&part.place);
        }
    }

    /// Searches a large file of delimited text. Returns `None` if it must be searched whole.
    fn search_in_pieces(&mut self, input: &Input<'_>, part: &SearchedFile<'_>) -> Option<()> {
        let mut pieces = input.pieces(None).filter(|first_piece| is_readable(&first_piece.text))?;
        let mut tally = self.tally(part);
        let mut lines = lines::Lines::new(&pieces.text);
        let mut is_encoded = is_encoded(pieces.text.trim_start());
        loop {
            let searched_bytes = lines.search(&pieces.text, pieces.is_last(), &mut tally);
            is_encoded |= has_base64(&pieces.text);
            if pieces.is_last() {
                break;
            }
            pieces.advance(searched_bytes)?;
        }
        self.log.add_numbers_at(&part.place, tally.finish(), |offset| {
            input.pieces(None)?.line_at(offset)
        });
        if is_encoded {
            self.log.add_unsupported(&part.place);
        }
        Some(())
    }

    fn search_dbase(&mut self, file: &DbaseFile<'_>, part: &SearchedFile<'_>) {
        let mut tally = self.tally(part);
        file.search(&mut tally);
        self.log.add_numbers(&part.place, tally.finish(), None);
        if !file.is_text() {
            self.log.add_unsupported(&part.place);
        }
    }

    /// Searches the cells of a Parquet file, which are compressed, and the text in its footer.
    fn search_parquet(&mut self, input: &Input<'_>, part: &SearchedFile<'_>) {
        let reread_tables;
        let tables = if part.depth == 0 && !self.tables.is_empty() {
            self.tables
        } else {
            reread_tables = read(input.whole(), Hint::default()).unwrap_or_default();
            &reread_tables
        };
        let [table] = tables else { return self.search_unknown_format(input.whole(), part) };

        let mut tally = self.tally(part);
        for (index, column) in table.columns().iter().enumerate() {
            let field = Field { name: column.name(), index, is_technical: false };
            column.different().for_each(|value| tally.add(value, field, 0));
        }

        // The file ends with the footer, its length in four bytes, and the signature.
        let footer_end = input.length.saturating_sub(8);
        let footer_start =
            footer_end.saturating_sub(place::<4>(&input.ends(), 8).unwrap_or(footer_end));
        let footer = &input.part(footer_start..footer_end).unwrap_or_default();
        binary::search(footer, Field { is_technical: true, ..Field::default() }, &mut tally);
        self.log.add_numbers(&part.place, tally.finish(), None);

        // The reader writes binary values in hexadecimal, which hides any text in them.
        let is_binary = |value: &str| value.len() >= 20 && value.starts_with("0x");
        if table.columns().iter().any(|column| column.different().any(is_binary)) {
            self.log.add_unsupported(&part.place);
        }
        if !table.is_whole() || table.columns().len() >= COLUMNS_MAX {
            self.log.add_gap(&part.place, Gap::TooLarge);
        }
    }

    fn search_geopackage(&mut self, bytes: &[u8], part: &SearchedFile<'_>) {
        let mut tally = self.tally(part);
        let Some(outcome) = sqlite::search(bytes, &mut tally) else {
            return self.search_unknown_format(bytes, part);
        };
        self.log.add_numbers(&part.place, tally.finish(), None);
        if outcome.has_deleted_rows {
            self.log.add_deleted_rows(&part.place);
        }
        if outcome.has_unchecked {
            self.log.add_unsupported(&part.place);
        }
        if outcome.is_too_large {
            self.log.add_gap(&part.place, Gap::TooLarge);
        }
    }

    /// Searches bytes that were unpacked, even if unpacking stopped early.
    fn search_unpacked(&mut self, (bytes, is_whole): (Vec<u8>, bool), part: &SearchedFile<'_>) {
        if !is_whole {
            let gap = if self.room.is_used_up() { Gap::TooLarge } else { Gap::Damaged };
            self.log.add_gap(&part.place, gap);
        }
        // A character that was cut in two would make all the text look like another encoding.
        let end = if is_whole { None } else { bytes.iter().rposition(u8::is_ascii) };
        self.search_file(end.and_then(|end| bytes.get(..=end)).unwrap_or(&bytes), part);
    }

    /// Searches the original file name and the comment that a gzip file's header may hold.
    fn search_gzip_header(&mut self, bytes: &[u8], part: &SearchedFile<'_>) {
        let decoder = GzDecoder::new(bytes);
        let header = decoder.header().map(|header| [header.filename(), header.comment()]);
        let mut names = self.tally(part);
        for name in header.into_iter().flatten().flatten() {
            names.add(&String::from_utf8_lossy(name), Field::default(), 0);
        }
        self.log.add_numbers(&part.place.names(), names.finish(), None);
    }

    fn search_gzip(&mut self, bytes: &[u8], part: &SearchedFile<'_>) {
        self.search_gzip_header(bytes, part);

        // The content is named like the file without its last extension, such as `.gz`.
        let name = part.name.rsplit_once('.').map_or("", |(stem, _)| stem);
        let inner = SearchedFile { name, depth: part.depth + 1, ..part.clone() };
        self.search_unpacked(self.room.salvage_gzip(bytes), &inner);
    }

    fn search_zip(&mut self, bytes: &[u8], part: &SearchedFile<'_>) {
        let Some(zip) = Zip::open(bytes, self.room) else {
            return self.log.add_gap(&part.place, Gap::Damaged);
        };
        let package = if OFFICE_PARTS.iter().any(|name| zip.has(name)) {
            Some(Dialect::OfficeOpenXml)
        } else {
            (zip.has("content.xml") && zip.has("mimetype")).then_some(Dialect::OpenDocument)
        };

        if zip.names().any(|name| zip.is_locked(name)) {
            self.log.add_gap(&part.place, Gap::Locked);
        }
        if zip.is_cut {
            self.log.add_gap(&part.place, Gap::TooManyFiles);
        }

        let mut names = Tally::after(self.cells, false);
        for name in zip.names().chain(zip.remarks.iter().map(String::as_str)) {
            names.add(name, Field::default(), 0);
        }
        self.log.add_numbers(&part.place.names(), names.finish(), None);

        for name in zip.names().filter(|name| !zip.is_locked(name)) {
            if !self.admit_member() {
                return;
            }
            self.search_zip_member(&zip, &part.member(name, package));
            if self.room.is_used_up() {
                return self.log.add_gap(&part.place, Gap::TooLarge);
            }
        }
    }

    /// Searches a member of a zip file. A sheet is searched while it is unpacked.
    fn search_zip_member(&mut self, zip: &Zip<'_>, part: &SearchedFile<'_>) {
        if let Some(dialect) = part.package
            && is_sheet(part.name)
            && zip.open_file(part.name).is_ok_and(sheet::is_narrow_markup)
            && let Ok(xml) = zip.open_file(part.name)
        {
            let mut tally = self.tally(part);
            let outcome = sheet::search(xml, dialect, &mut tally);
            if outcome.is_split || (outcome.is_broken && self.room.is_used_up()) {
                self.log.add_gap(&part.place, Gap::TooLarge);
            } else if outcome.is_broken {
                self.log.add_gap(&part.place, Gap::Damaged);
            }
            return self.log.add_numbers(&part.place, tally.finish(), None);
        }

        let unpacked = zip.salvage(part.name);
        let is_encrypted = part.name == "META-INF/manifest.xml"
            && unpacked.0.windows(15).any(|word| word == b"encryption-data");
        if is_encrypted {
            self.log.add_gap(&part.place, Gap::Locked);
        }
        self.search_unpacked(unpacked, part);
    }

    fn search_tar(&mut self, bytes: &[u8], part: &SearchedFile<'_>) {
        let mut names = Tally::after(self.cells, false);
        for member in tar::members(bytes) {
            match member {
                _ if !self.admit_member() => break,
                Some(member) if member.is_file => {
                    // The rest of the header has octal numbers, and the folder of a long name.
                    names.add(&member.name, Field::default(), 0);
                    let rest = member.header.get(157..).unwrap_or_default();
                    binary::search(rest, Field::default(), &mut names);
                    self.search_file(member.content, &part.member(&member.name, None));
                }
                Some(member) => binary::search(member.content, Field::default(), &mut names),
                None => self.log.add_gap(&part.place, Gap::Damaged),
            }
        }
        self.log.add_numbers(&part.place.names(), names.finish(), None);
    }

    /// Searches an xls file, or another file of Office before 2007.
    fn search_compound_file(&mut self, bytes: &[u8], part: &SearchedFile<'_>) {
        let mut tally = self.tally(part);
        let mut is_understood = true;
        xls::visit(bytes, &mut |content| match content {
            Content::Cell { column, text } => {
                tally.add(text, Field { index: column + 1, ..Field::default() }, 0);
            }
            Content::Bytes(bytes) => binary::search(bytes, Field::default(), &mut tally),
            Content::Embedded { name, bytes } if self.admit_member() => {
                self.search_file(bytes, &part.member(name, Some(Dialect::Xml)));
            }
            Content::Embedded { .. } => {}
            Content::Unknown(bytes) => {
                is_understood = false;
                binary::search(bytes, Field { is_technical: true, ..Field::default() }, &mut tally);
            }
            Content::Encrypted => self.log.add_gap(&part.place, Gap::Locked),
            Content::Damaged => self.log.add_gap(&part.place, Gap::Damaged),
        });

        self.log.add_numbers(&part.place, tally.finish(), None);
        if !is_understood {
            self.log.add_unsupported(&part.place);
        }
    }
}

fn is_parquet(bytes: &[u8]) -> bool {
    bytes.starts_with(b"PAR1") && bytes.ends_with(b"PAR1")
}

pub(super) fn is_encoded(start: &str) -> bool {
    ENCODED.iter().any(|signature| start.starts_with(signature))
}

fn has_base64(text: &str) -> bool {
    memchr::memmem::find(text.as_bytes(), b";base64,").is_some()
}

/// Returns whether a part of an office document holds the cells of a workbook.
fn is_sheet(name: &str) -> bool {
    name.starts_with("xl/worksheets/")
        || name.eq_ignore_ascii_case("xl/sharedStrings.xml")
        || name == "content.xml"
}

/// Returns whether a file holds the coordinates of a shapefile or an index of them, and no text.
fn is_geometry(bytes: &[u8], name: &str) -> bool {
    match &*name.rsplit_once('.').unwrap_or_default().1.to_ascii_lowercase() {
        "shp" | "shx" | "sbn" | "sbx" => matches!(bytes, [0, 0, 0x27, 0x0a | 0x0d, ..]),
        "qix" => bytes.starts_with(b"SQT"),
        _ => false,
    }
}

/// Returns whether decoded bytes are text: binary data has control characters throughout.
pub(super) fn is_readable(text: &str) -> bool {
    let sample = beginning(text, 4_096);
    let is_control = |byte: &u8| matches!(byte, 1..=8 | 14..=25 | 27);
    sample.bytes().filter(is_control).count() * 32 <= sample.len()
}
