//! Parses the single-file XML workbooks of Excel 2002 and 2003. Many systems still write them,
//! usually with the extension `.xls`.

use std::collections::BTreeMap;

use quick_xml::events::{BytesStart, Event};

use super::format::Format;
use super::{Cell, Merged, Sheet, Sheets, attribute, is_set, number_attribute};
use crate::limits::COLUMNS_MAX;
use crate::model::table::Table;
use crate::read::zip::broken;
use crate::schema::Dialects;
use crate::text::sentence::Refusal;

/// Reads all visible sheets.
pub(crate) fn read(text: &str, dialects: &Dialects) -> Result<Vec<Table>, Refusal> {
    let mut xml = quick_xml::Reader::from_str(text);
    let config = xml.config_mut();
    config.expand_empty_elements = true;
    config.check_end_names = false;

    let mut reader = Reader { sheets: Sheets::new(text.len(), dialects), ..Reader::default() };
    loop {
        match xml.read_event().map_err(|_| broken())? {
            Event::Start(element) => reader.begin(&element),
            Event::End(end) => reader.end(end.local_name().as_ref()),
            Event::Text(text) => {
                let raw = String::from_utf8_lossy(&text);
                reader.text(&quick_xml::escape::unescape(&raw).unwrap_or(raw.clone()));
            }
            Event::CData(text) => reader.text(&String::from_utf8_lossy(&text)),
            Event::Eof => {
                if let Some(sheet) = &mut reader.sheet {
                    sheet.is_broken_off = true;
                    reader.end_sheet();
                }
                return reader.sheets.finish();
            }
            _ => {}
        }
    }
}

/// The element that the current text belongs to.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
enum Inside {
    #[default]
    Nothing,
    Cell,
    Comment,
    /// The element that states whether a sheet is hidden.
    Visible,
}

/// A cell that is being read.
#[derive(Debug, Default)]
struct OpenCell {
    style: Option<String>,
    /// The number of further columns that it spans.
    merged_across: usize,
    value_type: String,
}

/// A workbook that is being read.
#[derive(Debug, Default)]
struct Reader {
    sheets: Sheets,
    formats: BTreeMap<String, Format>,
    style: String,
    /// The style of the columns from each index on, and that of the current row.
    column_styles: BTreeMap<usize, Option<String>>,
    row_style: Option<String>,
    sheet: Option<Sheet>,
    is_hidden: bool,
    row: usize,
    is_row_hidden: bool,
    column: usize,
    cells: Vec<Cell<'static>>,
    cell: OpenCell,
    inside: Inside,
    text: String,
}

impl Reader {
    fn begin(&mut self, element: &BytesStart<'_>) {
        // `Index` counts from 1, and may be left out if the element follows the previous one.
        let index_or = |next: usize| {
            number_attribute(element, "Index").map_or(next, |index| index.saturating_sub(1))
        };
        let further = |name| number_attribute(element, name).unwrap_or(0);
        match element.local_name().as_ref() {
            b"Style" => {
                self.style = attribute(element, "ID").unwrap_or_default();
                let parent = attribute(element, "Parent").and_then(|id| self.formats.get(&id));
                if let Some(format) = parent.cloned() {
                    self.formats.insert(self.style.clone(), format);
                }
            }
            b"NumberFormat" => {
                let code = attribute(element, "Format").unwrap_or_default();
                let format = if code == "Percent" { Format::PERCENT } else { Format::parse(&code) };
                self.formats.insert(self.style.clone(), format);
            }
            b"Worksheet" => {
                let name = attribute(element, "Name").unwrap_or_default();
                self.sheet = Some(self.sheets.begin(name));
                self.row = 0;
                self.column = 0;
                self.is_hidden = false;
                self.column_styles.clear();
            }
            b"Column" => {
                let begin = index_or(self.column);
                self.column = begin.saturating_add(further("Span")).saturating_add(1);
                self.column_styles.insert(begin, attribute(element, "StyleID"));
                self.column_styles.insert(self.column, None);
                if is_set(element, "Hidden")
                    && let Some(sheet) = &mut self.sheet
                {
                    sheet.hide_columns(begin..=self.column - 1);
                }
            }
            b"Row" => {
                self.row = index_or(self.row);
                self.column = 0;
                self.is_row_hidden = is_set(element, "Hidden");
                self.row_style = attribute(element, "StyleID");
            }
            b"Cell" => {
                self.column = index_or(self.column);
                let style = attribute(element, "StyleID");
                let merged_across = further("MergeAcross");
                self.cell = OpenCell { style, merged_across, value_type: String::new() };
                let merged_down = further("MergeDown");
                if merged_down > 0
                    && let Some(sheet) = &mut self.sheet
                {
                    let rows = self.row..=self.row.saturating_add(merged_down);
                    sheet.merged.push(Merged { rows, column: self.column });
                }
            }
            b"Comment" => {
                self.inside = Inside::Comment;
                self.sheet.iter_mut().for_each(|sheet| sheet.comments += 1);
            }
            b"Data" if self.inside != Inside::Comment => {
                self.inside = Inside::Cell;
                self.cell.value_type = attribute(element, "Type").unwrap_or_default();
            }
            b"Visible" => self.inside = Inside::Visible,
            _ => {}
        }
    }

    fn text(&mut self, text: &str) {
        match self.inside {
            Inside::Cell => self.text.push_str(text),
            Inside::Visible => self.is_hidden = text.trim() != "SheetVisible",
            Inside::Comment | Inside::Nothing => {}
        }
    }

    fn end(&mut self, name: &[u8]) {
        match name {
            b"Comment" | b"Visible" => self.inside = Inside::Nothing,
            b"Data" if self.inside == Inside::Cell => self.inside = Inside::Nothing,
            b"Cell" => {
                let cell = self.finish_cell();
                if !cell.text.is_empty() && self.column < COLUMNS_MAX {
                    self.cells.push(cell);
                }
                self.column = self.column.saturating_add(self.cell.merged_across).saturating_add(1);
            }
            b"Row" => {
                if let Some(sheet) = &mut self.sheet {
                    sheet.add(self.row, self.is_row_hidden, &self.cells);
                }
                self.cells.clear();
                self.row = self.row.saturating_add(1);
            }
            b"Worksheet" => self.end_sheet(),
            _ => {}
        }
    }

    fn end_sheet(&mut self) {
        match self.sheet.take() {
            Some(sheet) if self.is_hidden => self.sheets.hidden.push(sheet.name),
            Some(sheet) => self.sheets.end(sheet),
            None => {}
        }
    }

    /// Returns the current cell as it is shown.
    fn finish_cell(&mut self) -> Cell<'static> {
        let text = core::mem::take(&mut self.text);
        if self.cell.value_type == "Number"
            && let Some(sheet) = &mut self.sheet
        {
            let column_style = || {
                let (_, style) = self.column_styles.range(..=self.column).next_back()?;
                style.as_ref()
            };
            let style = self.cell.style.as_ref().or(self.row_style.as_ref()).or_else(column_style);
            let format = style.and_then(|style| self.formats.get(style)).unwrap_or(&Format::Plain);
            return sheet.number_cell((self.row, self.column), text.trim(), format, false);
        }

        let text = match self.cell.value_type.as_str() {
            "Boolean" => if text == "1" { "TRUE" } else { "FALSE" }.to_owned(),
            "DateTime" => {
                let text = text.trim_end_matches(".000");
                // A time without a date is stored on day zero.
                let time = text.strip_prefix("1899-12-31T");
                let text = time.unwrap_or(text).trim_end_matches("T00:00:00");
                text.replace('T', " ")
            }
            _ => text,
        };
        Cell { column: self.column, text: text.into(), is_text: true }
    }
}
