//! Parses the workbooks of Excel 2007 and later (xlsx).
//!
//! Invariant: a sheet is parsed cell by cell while it is decompressed, and its XML is never held in
//! memory.

use std::borrow::Cow;
use std::collections::BTreeMap;

use quick_xml::events::{BytesStart, Event};

use super::format::Format;
use super::{
    Cell, Merged, Sheet, Sheets, attribute, is_set, number_attribute, open_xml, visit_xml,
};
use crate::limits::COLUMNS_MAX;
use crate::model::table::Table;
use crate::read::zip::{Zip, broken};
use crate::schema::Dialects;
use crate::text::sentence::Refusal;

/// Returns the path of the workbook part, if the archive is an xlsx file.
pub(crate) fn find_workbook(zip: &Zip<'_>) -> Option<String> {
    const USUAL: &str = "xl/workbook.xml";
    let mut parts = relations(zip, "").unwrap_or_default().into_values();
    let main_part = parts.find(|(kind, _)| kind.ends_with("/officeDocument")).map(|(_, path)| path);
    main_part
        .filter(|path| has_workbook_root(zip, path))
        .or_else(|| zip.has(USUAL).then(|| USUAL.to_owned()))
}

fn has_workbook_root(zip: &Zip<'_>, path: &str) -> bool {
    let Ok(mut xml) = open_xml(zip, path) else { return false };
    let mut buffer = Vec::new();
    loop {
        buffer.clear();
        match xml.read_event_into(&mut buffer) {
            Ok(Event::Start(root)) => return root.local_name().as_ref() == b"workbook",
            Ok(Event::Eof) | Err(_) => return false,
            Ok(_) => {}
        }
    }
}

/// Reads all visible sheets of the workbook part at `path`.
pub(crate) fn read(zip: &Zip<'_>, path: &str, dialects: &Dialects) -> Result<Vec<Table>, Refusal> {
    let targets = relations(zip, path)?;
    let book = Book::open(zip, path, &targets)?;
    let mut sheets = Sheets::new(zip.length(), dialects);
    // A macro module is listed as a sheet without a part.
    for (name, id, is_hidden) in book.sheets.iter().filter(|(_, id, _)| !id.is_empty()) {
        let (kind, path) = targets.get(id).ok_or_else(broken)?;
        if *is_hidden {
            sheets.hidden.push(name.clone());
        } else if kind.ends_with("/worksheet") {
            let mut sheet = Reader::new(&book, sheets.begin(name.clone())).read(zip, path)?;
            sheet.comments = count_comments(zip, path)?;
            sheets.end(sheet);
        }
    }
    sheets.finish()
}

/// Calls a function with each element.
fn visit_elements(
    zip: &Zip<'_>,
    path: &str,
    mut each: impl FnMut(&BytesStart<'_>),
) -> Result<(), Refusal> {
    visit_xml(zip, path, |event| {
        if let Event::Start(element) = event {
            each(&element);
        }
    })
}

/// The relationships of a part: the type and the target's path, by id.
type Relations = BTreeMap<String, (String, String)>;

/// Returns the relationships of a part, or with `""` those of the package.
fn relations(zip: &Zip<'_>, part: &str) -> Result<Relations, Refusal> {
    let (folder, file) = part.rsplit_once('/').unwrap_or(("", part));
    let path = resolve(folder, &format!("_rels/{file}.rels"));
    let mut targets = BTreeMap::new();
    if zip.has(&path) {
        visit_elements(zip, &path, |element| {
            let [id, kind, target] = ["Id", "Type", "Target"].map(|name| attribute(element, name));
            if let (Some(id), Some(target)) = (id, target) {
                targets.insert(id, (kind.unwrap_or_default(), resolve(folder, &target)));
            }
        })?;
    }
    Ok(targets)
}

/// Returns the path in the archive of a target that is absolute or relative to a folder.
fn resolve(folder: &str, target: &str) -> String {
    let folder = if target.starts_with(['/', '\\']) { "" } else { folder };
    let mut path = Vec::new();
    for segment in folder.split('/').chain(target.split(['/', '\\'])) {
        match segment {
            "" | "." => {}
            ".." => _ = path.pop(),
            name => path.push(name),
        }
    }
    path.join("/")
}

/// Counts the comments of a sheet.
fn count_comments(zip: &Zip<'_>, sheet: &str) -> Result<usize, Refusal> {
    let mut comments = 0;
    for (kind, path) in relations(zip, sheet)?.into_values() {
        if kind.ends_with("/comments") && zip.has(&path) {
            visit_elements(zip, &path, |element| {
                comments += usize::from(element.local_name().as_ref() == b"comment");
            })?;
        }
    }
    Ok(comments)
}

/// The data that all sheets share.
#[derive(Debug, Default)]
struct Book {
    /// Name, id, and whether it is hidden.
    sheets: Vec<(String, String, bool)>,
    strings: Vec<String>,
    formats: Vec<Format>,
    from_1904: bool,
}

impl Book {
    fn open(zip: &Zip<'_>, path: &str, targets: &Relations) -> Result<Self, Refusal> {
        let mut book = Self::default();
        visit_elements(zip, path, |element| match element.local_name().as_ref() {
            b"sheet" => {
                let is_hidden = attribute(element, "state").is_some_and(|state| state != "visible");
                let [name, id] = ["name", "id"].map(|name| attribute(element, name));
                book.sheets.push((name.unwrap_or_default(), id.unwrap_or_default(), is_hidden));
            }
            b"workbookPr" => book.from_1904 = is_set(element, "date1904"),
            _ => {}
        })?;
        for (kind, path) in targets.values() {
            if kind.ends_with("/styles") {
                book.read_formats(zip, path)?;
            } else if kind.ends_with("/sharedStrings") {
                book.read_strings(zip, path)?;
            }
        }
        Ok(book)
    }

    fn read_formats(&mut self, zip: &Zip<'_>, path: &str) -> Result<(), Refusal> {
        let mut custom_formats = BTreeMap::new();
        let mut is_in_cell_styles = false;
        visit_elements(zip, path, |element| match element.local_name().as_ref() {
            b"numFmt" => {
                if let (Some(id), Some(code)) =
                    (number_attribute(element, "numFmtId"), attribute(element, "formatCode"))
                {
                    custom_formats.insert(id, Format::parse(&code));
                }
            }
            // Named styles have `xf` elements too, but cells refer only to those in `cellXfs`.
            b"cellXfs" => is_in_cell_styles = true,
            b"cellStyles" | b"dxfs" => is_in_cell_styles = false,
            b"xf" if is_in_cell_styles => {
                let id = number_attribute(element, "numFmtId").unwrap_or(0);
                self.formats
                    .push(custom_formats.get(&id).cloned().unwrap_or_else(|| Format::built_in(id)));
            }
            _ => {}
        })
    }

    fn read_strings(&mut self, zip: &Zip<'_>, path: &str) -> Result<(), Refusal> {
        let mut text = Runs::default();
        visit_xml(zip, path, |event| {
            text.take(&event);
            if matches!(event, Event::End(end) if end.local_name().as_ref() == b"si") {
                self.strings.push(text.finish());
            }
        })
    }
}

/// Collects a rich text string from its formatting runs.
#[derive(Debug, Default)]
struct Runs {
    text: String,
    is_inside: bool,
    /// Whether the current run is a Japanese phonetic guide, which is not part of the text.
    is_phonetic: bool,
}

impl Runs {
    fn take(&mut self, event: &Event<'_>) {
        match event {
            Event::Start(start) => match start.local_name().as_ref() {
                b"t" | b"v" => self.is_inside = !self.is_phonetic,
                b"rPh" => self.is_phonetic = true,
                // An inline string replaces a value that some programs write before it.
                b"is" => self.text.clear(),
                _ => {}
            },
            Event::End(end) => match end.local_name().as_ref() {
                b"t" | b"v" => self.is_inside = false,
                b"rPh" => self.is_phonetic = false,
                _ => {}
            },
            Event::Text(text) if self.is_inside => {
                let mut raw = String::from_utf8_lossy(text);
                // XML reads CR LF as LF. A literal carriage return is escaped.
                if raw.contains('\r') {
                    raw = raw.replace("\r\n", "\n").into();
                }
                self.text.push_str(&quick_xml::escape::unescape(&raw).unwrap_or(raw.clone()));
            }
            Event::CData(text) if self.is_inside => {
                self.text.push_str(&String::from_utf8_lossy(text));
            }
            _ => {}
        }
    }

    fn finish(&mut self) -> String {
        let text = core::mem::take(&mut self.text);
        if text.contains("_x") { unescape(&text) } else { text }
    }
}

/// Decodes Excel's escapes by character number: `_x000D_` is a carriage return, and `_x005F_` is an
/// underscore.
fn unescape(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("_x") {
        plain.push_str(before);
        if let Some((digits, next)) = after.split_once('_')
            && digits.len() == 4
            && let Ok(number) = u32::from_str_radix(digits, 16)
            && let Some(character) = char::from_u32(number)
        {
            plain.push(character);
            rest = next;
        } else {
            plain.push_str("_x");
            rest = after;
        }
    }
    plain + rest
}

/// A sheet that is being read.
struct Reader<'a> {
    book: &'a Book,
    sheet: Sheet,
    text: Runs,
    row: usize,
    is_hidden: bool,
    cells: Vec<Cell<'a>>,
    column: usize,
    value_type: String,
    format: usize,
    has_formula: bool,
    /// Whether a cell refers to a shared string that does not exist.
    is_damaged: bool,
}

impl<'a> Reader<'a> {
    fn new(book: &'a Book, sheet: Sheet) -> Self {
        Self {
            book,
            sheet,
            text: Runs::default(),
            row: 0,
            is_hidden: false,
            cells: Vec::new(),
            column: 0,
            value_type: String::new(),
            format: 0,
            has_formula: false,
            is_damaged: false,
        }
    }

    fn read(mut self, zip: &Zip<'_>, path: &str) -> Result<Sheet, Refusal> {
        let mut xml = open_xml(zip, path)?;
        let mut buffer = Vec::new();
        loop {
            buffer.clear();
            let event = xml.read_event_into(&mut buffer).map_err(|_| zip.refusal())?;
            self.text.take(&event);
            match event {
                Event::Start(element) => self.begin(&element),
                Event::End(end) => match end.local_name().as_ref() {
                    b"c" => self.end_cell(),
                    // The grid is full, which is not damage to the file.
                    b"row" if !self.end_row() => {
                        self.sheet.is_broken_off = false;
                        return Ok(self.sheet);
                    }
                    b"sheetData" => self.sheet.is_broken_off = false,
                    _ => {}
                },
                Event::Eof if self.is_damaged => return Err(broken()),
                Event::Eof => return Ok(self.sheet),
                _ => {}
            }
        }
    }

    fn begin(&mut self, element: &BytesStart<'_>) {
        match element.local_name().as_ref() {
            b"row" => {
                self.row = number_attribute(element, "r")
                    .and_then(|row| row.checked_sub(1))
                    .unwrap_or(self.row);
                self.is_hidden = is_set(element, "hidden");
                self.column = 0;
            }
            b"c" => {
                let place = attribute(element, "r").and_then(|place| parse_place(&place));
                self.column = place.map_or(self.column, |(column, _)| column);
                self.value_type = attribute(element, "t").unwrap_or_default();
                self.format = number_attribute(element, "s").unwrap_or(0);
                self.has_formula = false;
            }
            b"f" => self.has_formula = true,
            // The sheet counts as cut off until this element ends.
            b"sheetData" => self.sheet.is_broken_off = true,
            b"col" if is_set(element, "hidden") => {
                let [first, last] =
                    ["min", "max"].map(|name| number_attribute(element, name).unwrap_or(1));
                self.sheet.hide_columns(first.saturating_sub(1)..=last.saturating_sub(1));
            }
            b"mergeCell" => {
                let reference = attribute(element, "ref").unwrap_or_default();
                let Some((first, last)) = reference.split_once(':') else { return };
                if let (Some((left, top)), Some((_, bottom))) =
                    (parse_place(first), parse_place(last))
                {
                    self.sheet.merged.push(Merged { rows: top..=bottom, column: left });
                }
            }
            _ => {}
        }
    }

    fn end_cell(&mut self) {
        let text = self.text.finish();
        let book = self.book;
        // A formula whose result is an empty string has the type `str`.
        let is_computed = !self.has_formula || !text.is_empty() || self.value_type == "str";
        self.sheet.uncomputed += usize::from(!is_computed);

        let column = self.column;
        let text_cell = |text| Cell { column, text, is_text: true };
        let cell = match &*self.value_type {
            // A shared string, which is stored once for all its cells.
            "s" if !text.is_empty() => {
                let shared =
                    text.trim().parse().ok().and_then(|index: usize| book.strings.get(index));
                self.is_damaged |= shared.is_none();
                text_cell(shared.map_or("", String::as_str).into())
            }
            "b" if !text.is_empty() => {
                text_cell(if matches!(&*text, "1" | "true") { "TRUE" } else { "FALSE" }.into())
            }
            "" | "n" if !text.is_empty() => {
                let format = book.formats.get(self.format).unwrap_or(&Format::Plain);
                self.sheet.number_cell((self.row, column), text.trim(), format, book.from_1904)
            }
            "d" => Cell { column, text: text.replace('T', " ").into(), is_text: false },
            _ => text_cell(Cow::Owned(text)),
        };

        if column < COLUMNS_MAX && !cell.text.is_empty() {
            self.cells.push(cell);
        }
        self.column += 1;
    }

    fn end_row(&mut self) -> bool {
        let has_room = self.sheet.add(self.row, self.is_hidden, &self.cells);
        self.cells.clear();
        self.row = self.row.saturating_add(1);
        has_room
    }
}

/// Parses a reference such as `AB12` into a zero-based column and row.
fn parse_place(place: &str) -> Option<(usize, usize)> {
    let digits = place.find(|character: char| character.is_ascii_digit())?;
    let (letters, row) = place.split_at(digits);
    let mut column = 0_usize;
    for letter in letters.bytes().filter(u8::is_ascii_alphabetic).take(4) {
        column = column * 26 + usize::from(letter.to_ascii_uppercase() - b'A') + 1;
    }
    Some((column.checked_sub(1)?, row.parse::<usize>().ok()?.checked_sub(1)?))
}
