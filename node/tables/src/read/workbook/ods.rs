//! Parses OpenDocument spreadsheets (ods), as written by LibreOffice and others.
//!
//! Invariant: repeated rows and cells are expanded only if they have values, so the million empty
//! rows at the end of a sheet cost nothing.

mod styles;

use std::borrow::Cow;
use std::collections::BTreeMap;

use quick_xml::events::{BytesStart, Event};

use super::format::Format;
use super::{
    Cell, Merged, Sheet, Sheets, attribute, is_set, number_attribute, protected, visit_xml,
};
use crate::limits::COLUMNS_MAX;
use crate::model::table::Table;
use crate::read::zip::Zip;
use crate::schema::Dialects;
use crate::text::sentence::{Refusal, is_blank};

use styles::Styles;

/// Reads all visible sheets.
pub(crate) fn read(zip: &Zip<'_>, dialects: &Dialects) -> Result<Vec<Table>, Refusal> {
    let manifest = zip.read("META-INF/manifest.xml").unwrap_or_default();
    if manifest.array_windows().any(|part| part == b"encryption-data") {
        return Err(protected());
    }
    let mut reader = Reader { sheets: Sheets::new(zip.length(), dialects), ..Reader::default() };
    if zip.has("styles.xml") {
        reader.read(zip, "styles.xml")?;
    }
    reader.is_content = true;
    reader.read(zip, "content.xml")?;
    if let Some(mut sheet) = reader.sheet {
        sheet.is_broken_off = true;
        reader.sheets.end(sheet);
    }
    reader.sheets.finish()
}

/// The typed value of a cell.
#[derive(Debug, Default)]
enum Value {
    #[default]
    Text,
    Boolean(bool),
    Date(String),
    Number(String),
    Percentage(String),
}

/// A cell that is being read.
#[derive(Debug, Default)]
struct OpenCell {
    /// The displayed text.
    text: String,
    value: Value,
    style: Option<String>,
    repeated: usize,
    rows: usize,
    paragraphs: usize,
}

impl OpenCell {
    fn begin(element: &BytesStart<'_>) -> Self {
        let value = match attribute(element, "value-type").as_deref() {
            Some("boolean") => Some(Value::Boolean(is_set(element, "boolean-value"))),
            Some("date") => attribute(element, "date-value").map(Value::Date),
            Some("float" | "currency") => attribute(element, "value").map(Value::Number),
            Some("percentage") => attribute(element, "value").map(Value::Percentage),
            _ => None,
        };
        let number = |name| number_attribute(element, name).unwrap_or(1).max(1);
        Self {
            value: value.unwrap_or_default(),
            style: attribute(element, "style-name"),
            repeated: number("number-columns-repeated"),
            rows: number("number-rows-spanned"),
            ..Self::default()
        }
    }

    /// Returns the cell. Its typed value is preferred, because the displayed text is rounded.
    fn finish(self, sheet: &mut Sheet, place: (usize, usize), format: &Format) -> Cell<'static> {
        let (_, column) = place;
        let typed_cell = |text: String| Cell { column, text: text.into(), is_text: false };
        // Dates are stored as text here, so no date system applies.
        let from_1904 = false;
        match (self.value, format) {
            (Value::Text, _) => Cell { column, text: self.text.into(), is_text: true },
            (Value::Boolean(value), _) => typed_cell(value.to_string().to_uppercase()),
            (Value::Date(date), _) => typed_cell(date.replace('T', " ")),
            (Value::Number(_), Format::Plain) if is_code(&self.text) => typed_cell(self.text),
            (Value::Percentage(number), Format::Plain | Format::Code(_)) => {
                sheet.number_cell(place, &number, &Format::PERCENT, from_1904)
            }
            (Value::Number(number) | Value::Percentage(number), _) => {
                sheet.number_cell(place, &number, format, from_1904)
            }
        }
    }
}

/// Returns whether a number is shown with leading zeros, as in `0164` and `012 34`.
fn is_code(text: &str) -> bool {
    let digits: Vec<u8> = text.bytes().filter(|byte| !b" -".contains(byte)).collect();
    digits.len() > 1 && digits.starts_with(b"0") && digits.iter().all(u8::is_ascii_digit)
}

/// A workbook that is being read.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
struct Reader {
    sheets: Sheets,
    styles: Styles,
    /// Whether tables are sheets. In the styles they belong to page headers.
    is_content: bool,
    /// The default cell style of the columns from each index on, and that of the current row.
    column_styles: BTreeMap<usize, Option<String>>,
    row_style: Option<String>,
    sheet: Option<Sheet>,
    /// The nesting depth of tables, because a cell may contain one.
    depth: usize,
    row: usize,
    rows_repeated: usize,
    is_hidden: bool,
    column: usize,
    /// The cells of the row, each with the column after its last repetition.
    cells: Vec<(Cell<'static>, usize)>,
    cell: Option<OpenCell>,
    is_comment: bool,
    is_full: bool,
}

impl Reader {
    fn read(&mut self, zip: &Zip<'_>, path: &str) -> Result<(), Refusal> {
        visit_xml(zip, path, |event| match event {
            Event::Start(element) => self.begin(&element),
            Event::End(end) => self.end(end.local_name().as_ref()),
            Event::Text(text) => {
                let raw = String::from_utf8_lossy(&text);
                self.text(&quick_xml::escape::unescape(&raw).unwrap_or(raw.clone()));
            }
            Event::CData(text) => self.text(&String::from_utf8_lossy(&text)),
            _ => {}
        })
    }

    fn begin(&mut self, element: &BytesStart<'_>) {
        match element.local_name().as_ref() {
            b"table" if self.is_content => self.begin_sheet(element),
            _ if self.depth == 0 => self.styles.begin(element),
            // Hidden sheets, and tables nested in a cell, are skipped.
            _ if self.sheet.is_none() || self.depth > 1 => {}
            b"table-column" => self.add_columns(element),
            b"table-row" => {
                self.rows_repeated =
                    number_attribute(element, "number-rows-repeated").unwrap_or(1).max(1);
                self.is_hidden = is_collapsed(element);
                self.row_style = attribute(element, "default-cell-style-name");
                self.column = 0;
            }
            b"table-cell" | b"covered-table-cell" => self.cell = Some(OpenCell::begin(element)),
            b"annotation" => {
                self.is_comment = true;
                if let Some(sheet) = &mut self.sheet {
                    sheet.comments += 1;
                }
            }
            name => self.begin_text(name, element),
        }
    }

    fn add_columns(&mut self, element: &BytesStart<'_>) {
        let repeated = number_attribute(element, "number-columns-repeated").unwrap_or(1);
        let start = self.column;
        let end = start.saturating_add(repeated);
        if is_collapsed(element)
            && let Some(sheet) = &mut self.sheet
        {
            sheet.hide_columns(start..=end.saturating_sub(1));
        }
        // A style applies up to the next entry.
        let style = attribute(element, "default-cell-style-name");
        self.column_styles.insert(start.min(COLUMNS_MAX), style);
        self.column_styles.insert(end.min(COLUMNS_MAX), None);
        self.column = end;
    }

    /// Handles paragraphs, spaces, tabs and line breaks inside a cell.
    fn begin_text(&mut self, name: &[u8], element: &BytesStart<'_>) {
        if self.is_comment {
            return;
        }
        let Some(cell) = self.cell.as_mut() else { return };
        match name {
            b"p" => {
                if cell.paragraphs > 0 {
                    cell.text.push('\n');
                }
                cell.paragraphs += 1;
            }
            b"s" => {
                let spaces = number_attribute(element, "c").unwrap_or(1).min(1_000);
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
        self.row = 0;
        self.column = 0;
        self.is_full = false;
        self.column_styles.clear();
        if self.styles.hides_sheet(&style) {
            self.sheets.hidden.push(name);
        } else {
            self.sheet = Some(self.sheets.begin(name));
        }
    }

    fn text(&mut self, text: &str) {
        self.styles.text(text);
        if let Some(cell) =
            self.cell.as_mut().filter(|cell| cell.paragraphs > 0 && !self.is_comment)
        {
            cell.text.push_str(text);
        }
    }

    fn end(&mut self, name: &[u8]) {
        self.styles.end(name);
        match name {
            b"table" => {
                self.depth = self.depth.saturating_sub(1);
                if self.depth == 0
                    && let Some(sheet) = self.sheet.take()
                {
                    self.sheets.end(sheet);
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
        let (Some(open), Some(sheet)) = (self.cell.take(), &mut self.sheet) else { return };
        let column = self.column;
        if open.rows > 1 {
            let rows = self.row..=self.row.saturating_add(open.rows - 1);
            sheet.merged.push(Merged { rows, column });
        }
        self.column = column.saturating_add(open.repeated);
        let column_style = || {
            let (_, style) = self.column_styles.range(..=column).next_back()?;
            style.as_ref()
        };
        let style = open.style.as_ref().or(self.row_style.as_ref()).or_else(column_style);
        let format = style.and_then(|style| self.styles.format(style)).unwrap_or(&Format::Plain);
        let cell = open.finish(sheet, (self.row, column), format);
        if !cell.text.is_empty() && column < COLUMNS_MAX {
            self.cells.push((cell, self.column.min(COLUMNS_MAX)));
        }
    }

    fn end_row(&mut self) {
        let repeated = core::mem::replace(&mut self.rows_repeated, 1);
        let has_value = self.cells.iter().any(|(cell, _)| !is_blank(&cell.text));
        if has_value
            && !self.is_full
            && let Some(sheet) = self.sheet.as_mut()
        {
            let cells = self.cells.iter().flat_map(|(cell, end)| {
                let text = Cow::Borrowed(&*cell.text);
                (cell.column..*end).map(move |column| Cell { column, text: text.clone(), ..*cell })
            });
            let cells: Vec<Cell<'_>> = cells.collect();
            for row in self.row..self.row.saturating_add(repeated) {
                if !sheet.add(row, self.is_hidden, &cells) {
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
