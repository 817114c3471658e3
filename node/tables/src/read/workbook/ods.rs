//! Parses OpenDocument spreadsheets (ods), as written by LibreOffice and others.
//!
//! Invariant: repeated rows and cells are expanded only if they have values, so the million empty
//! rows at the end of a sheet cost nothing.

use std::collections::BTreeSet;

use quick_xml::events::{BytesStart, Event};

use super::{Merged, Sheet, Sheets, attribute, count, open_xml, protected};
use crate::limits::COLUMNS_MAX;
use crate::read::zip::Zip;
use crate::schema::Dialects;
use crate::sentence::Refusal;
use crate::table::Table;

/// Reads all visible sheets.
pub(crate) fn read(zip: &Zip<'_>, dialects: &Dialects) -> Result<Vec<Table>, Refusal> {
    let manifest = zip.read("META-INF/manifest.xml").unwrap_or_default();
    if manifest.windows(15).any(|part| part == b"encryption-data") {
        return Err(protected());
    }
    let mut xml = open_xml(zip, "content.xml")?;
    let mut reader = Reader { sheets: Sheets::new(zip.length(), dialects), ..Reader::default() };
    let mut buffer = Vec::new();
    loop {
        buffer.clear();
        match xml.read_event_into(&mut buffer).map_err(|_| zip.refusal())? {
            Event::Start(element) => reader.begin(&element),
            Event::End(end) => reader.end(end.local_name().as_ref()),
            Event::Text(text) => {
                let raw = String::from_utf8_lossy(&text);
                reader.text(&quick_xml::escape::unescape(&raw).unwrap_or(raw.clone()));
            }
            Event::Eof => break,
            _ => {}
        }
    }
    reader.sheets.finish()
}

/// A cell while it is read.
#[derive(Debug, Default)]
struct Cell {
    /// What the sheet shows.
    text: String,
    /// What it stands for, where that is a number, a day or a truth.
    value: Option<String>,
    repeated: usize,
    rows: usize,
    paragraphs: usize,
}

impl Cell {
    fn begin(element: &BytesStart<'_>) -> Self {
        let form = attribute(element, "value-type").unwrap_or_default();
        let value = match &*form {
            "date" => attribute(element, "date-value").map(|date| date.replace('T', " ")),
            "float" | "percentage" | "currency" => attribute(element, "value"),
            _ => None,
        };
        let number = |name| count(element, name).unwrap_or(1).max(1);
        Self {
            value,
            repeated: number("number-columns-repeated"),
            rows: number("number-rows-spanned"),
            ..Self::default()
        }
    }

    /// Returns what it has: the value, which has all digits, unless the text is a code.
    fn finish(self) -> String {
        match self.value {
            Some(value) if !is_code(&self.text) => value,
            _ => self.text,
        }
    }
}

/// Returns whether a number is shown with zeros in front, also in places: `0164`, `012 34`.
fn is_code(text: &str) -> bool {
    let digits: Vec<u8> = text.bytes().filter(|byte| !b" -".contains(byte)).collect();
    digits.len() > 1 && digits.starts_with(b"0") && digits.iter().all(u8::is_ascii_digit)
}

/// A workbook while it is read.
#[derive(Debug, Default)]
struct Reader {
    sheets: Sheets,
    /// Styles of sheets that are not shown.
    hiding: BTreeSet<String>,
    style: String,
    sheet: Option<Sheet>,
    /// How deep in tables: a cell may have one.
    depth: usize,
    row: usize,
    rows_repeated: usize,
    is_hidden: bool,
    column: usize,
    cells: Vec<(usize, usize, String)>,
    cell: Option<Cell>,
    is_comment: bool,
    is_full: bool,
}

impl Reader {
    fn begin(&mut self, element: &BytesStart<'_>) {
        match element.local_name().as_ref() {
            b"style" => self.style = attribute(element, "name").unwrap_or_default(),
            b"table-properties" => {
                if attribute(element, "display").as_deref() == Some("false") {
                    self.hiding.insert(core::mem::take(&mut self.style));
                }
            }
            b"table" => self.begin_sheet(element),
            _ if self.sheet.is_none() || self.depth > 1 => {}
            b"table-column" => {
                let repeated = count(element, "number-columns-repeated").unwrap_or(1);
                if let (true, Some(sheet)) = (is_collapsed(element), &mut self.sheet) {
                    let end = self.column.saturating_add(repeated);
                    sheet.hide_columns(self.column..=end.saturating_sub(1));
                }
                self.column = self.column.saturating_add(repeated);
            }
            b"table-row" => {
                self.rows_repeated = count(element, "number-rows-repeated").unwrap_or(1).max(1);
                self.is_hidden = is_collapsed(element);
                self.column = 0;
            }
            b"table-cell" | b"covered-table-cell" => self.cell = Some(Cell::begin(element)),
            b"annotation" => {
                self.is_comment = true;
                if let Some(sheet) = &mut self.sheet {
                    sheet.comments += 1;
                }
            }
            name => self.begin_text(name, element),
        }
    }

    /// Takes marks inside the text of a cell.
    fn begin_text(&mut self, name: &[u8], element: &BytesStart<'_>) {
        let Some(cell) = self.cell.as_mut().filter(|_| !self.is_comment) else { return };
        match name {
            b"p" => {
                if cell.paragraphs > 0 {
                    cell.text.push('\n');
                }
                cell.paragraphs += 1;
            }
            b"s" => {
                let spaces = count(element, "c").unwrap_or(1).min(1_000);
                cell.text.extend(core::iter::repeat_n(' ', spaces));
            }
            b"tab" => cell.text.push('\t'),
            b"line-break" => cell.text.push('\n'),
            _ => {}
        }
    }

    fn begin_sheet(&mut self, element: &BytesStart<'_>) {
        self.depth += 1;
        if self.depth > 1 {
            return;
        }
        let [name, style] =
            ["name", "style-name"].map(|name| attribute(element, name).unwrap_or_default());
        (self.row, self.column, self.is_full) = (0, 0, false);
        if self.hiding.contains(&style) {
            self.sheets.hidden.push(name);
        } else {
            self.sheet = Some(self.sheets.begin(name));
        }
    }

    fn text(&mut self, text: &str) {
        if let Some(cell) =
            self.cell.as_mut().filter(|cell| cell.paragraphs > 0 && !self.is_comment)
        {
            cell.text.push_str(text);
        }
    }

    fn end(&mut self, name: &[u8]) {
        match name {
            b"table" => {
                self.depth = self.depth.saturating_sub(1);
                if self.depth == 0 {
                    self.sheet.take().into_iter().for_each(|sheet| self.sheets.end(sheet));
                }
            }
            b"annotation" => self.is_comment = false,
            _ if self.sheet.is_none() || self.depth > 1 => {}
            b"table-cell" | b"covered-table-cell" => self.end_cell(),
            b"table-row" => self.end_row(),
            _ => {}
        }
    }

    fn end_cell(&mut self) {
        let Some(cell) = self.cell.take() else { return };
        if let Some(sheet) = self.sheet.as_mut().filter(|_| cell.rows > 1) {
            let merged = Merged {
                rows: self.row..=self.row.saturating_add(cell.rows - 1),
                column: self.column,
            };
            sheet.merged.push(merged);
        }
        let (begin, repeated) = (self.column, cell.repeated);
        let text = cell.finish();
        self.column = begin.saturating_add(repeated);
        if !text.is_empty() && begin < COLUMNS_MAX {
            self.cells.push((begin, self.column.min(COLUMNS_MAX), text));
        }
    }

    fn end_row(&mut self) {
        let repeated = core::mem::replace(&mut self.rows_repeated, 1);
        if let Some(sheet) = self.sheet.as_mut().filter(|_| !self.cells.is_empty() && !self.is_full)
        {
            for row in self.row..self.row.saturating_add(repeated) {
                let cells = self.cells.iter();
                let cells =
                    cells.flat_map(|(begin, end, text)| (*begin..*end).map(|at| (at, &**text)));
                if !sheet.add(row, self.is_hidden, cells) {
                    self.is_full = true;
                    break;
                }
            }
        }
        self.cells.clear();
        self.row = self.row.saturating_add(repeated);
    }
}

fn is_collapsed(element: &BytesStart<'_>) -> bool {
    matches!(attribute(element, "visibility").as_deref(), Some("collapse" | "filter"))
}
