//! Parses HTML tables, which many systems export under a workbook's file name.
//!
//! Invariant: an ordinary web page that happens to contain a table is rejected. Most of the text
//! must be inside tables, and the page must have no scripts or forms, as a login page does.

use html_escape::NAMED_ENTITIES;

use super::{Cell, Merged, Sheet, Sheets};
use crate::limits::COLUMNS_MAX;
use crate::model::table::Table;
use crate::schema::Dialects;
use crate::text::sentence::Refusal;

/// The most columns or rows that one cell can span.
const SPAN_MAX: usize = 1_000;

/// Elements that occur in web pages but not in exported tables.
const PAGE_ELEMENTS: [&str; 8] =
    ["script", "form", "input", "button", "select", "iframe", "frame", "nav"];

/// Elements whose text is not shown.
const HIDDEN_ELEMENTS: [&str; 4] = ["style", "title", "xml", "head"];

/// Reads all tables of a page. Returns `None` for an ordinary web page.
pub(crate) fn read(text: &str, dialects: &Dialects) -> Option<Result<Vec<Table>, Refusal>> {
    let mut reader = Reader { sheets: Sheets::new(text.len(), dialects), ..Reader::default() };
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('<') {
        reader.add_text(before);
        if let Some(comment) = after.strip_prefix("!--") {
            rest = comment.split_once("-->").map_or("", |(_, rest)| rest);
        } else if after.starts_with(|first: char| first.is_ascii_alphabetic() || first == '/') {
            let (tag, next) = split_tag(after);
            let tag = tag.to_ascii_lowercase();
            let name = tag_name(&tag);
            if PAGE_ELEMENTS.contains(&name) {
                return None;
            }
            reader.handle_tag(name, &tag);
            rest = next;
        } else if after.starts_with(['!', '?']) {
            // A doctype or a processing instruction.
            (_, rest) = split_tag(after);
        } else {
            reader.add_text("<");
            rest = after;
        }
    }

    reader.add_text(rest);
    // A table that is still open means that the file was cut off.
    if let Some(sheet) = &mut reader.sheet {
        sheet.is_broken_off = true;
        reader.end_table();
    }
    let is_export = !reader.is_page && reader.bytes_in_cells > reader.bytes_outside_cells;
    is_export.then(|| reader.sheets.finish())
}

/// Returns the name in a tag. That of an end tag keeps its slash.
fn tag_name(tag: &str) -> &str {
    let name = tag.split(|mark: char| mark.is_ascii_whitespace()).next().unwrap_or_default();
    name.trim_end_matches('/')
}

/// Splits a text after its first tag. Quoted attribute values may contain `>`.
pub(crate) fn split_tag(text: &str) -> (&str, &str) {
    let mut open_quote = None;
    for (position, byte) in text.bytes().enumerate() {
        match (open_quote, byte) {
            (Some(quote), _) if byte == quote => open_quote = None,
            (None, b'"' | b'\'') => open_quote = Some(byte),
            (None, b'>') => {
                let tag = text.get(..position).unwrap_or_default();
                return (tag, text.get(position + 1..).unwrap_or_default());
            }
            _ => {}
        }
    }
    (text, "")
}

/// Returns how many columns or rows a cell covers.
fn span(tag: &str, name: &str) -> usize {
    let value = tag.split_once(name).map_or("", |(_, value)| value);
    let value = value.trim_start_matches(['=', ' ', '"', '\'']);
    let end = value.bytes().position(|byte| !byte.is_ascii_digit()).unwrap_or(value.len());
    value.get(..end).and_then(|digits| digits.parse().ok()).unwrap_or(1).clamp(1, SPAN_MAX)
}

/// Collapses runs of white space within each line, as a browser does.
fn collapse_white_space(text: &str) -> String {
    let lines = text.split('\n');
    let lines = lines.map(|line| line.split_ascii_whitespace().collect::<Vec<_>>().join(" "));
    lines.collect::<Vec<_>>().join("\n").trim().to_owned()
}

/// Decodes a named or numeric character reference.
fn decode_reference(name: &str) -> Option<char> {
    if let Some(number) = name.strip_prefix('#') {
        let number = match number.strip_prefix(['x', 'X']) {
            Some(number) => u32::from_str_radix(number, 16),
            None => number.parse(),
        };
        let number = number.ok()?;
        // Browsers read these numbers as Windows-1252, not as Unicode.
        return match u8::try_from(number) {
            Ok(byte @ 0x80..=0x9f) => {
                encoding_rs::WINDOWS_1252.decode_without_bom_handling(&[byte]).0.chars().next()
            }
            _ => char::from_u32(number),
        };
    }
    let index = NAMED_ENTITIES.binary_search_by_key(&name.as_bytes(), |(name, _)| name).ok()?;
    let (_, characters) = NAMED_ENTITIES.get(index)?;
    characters.chars().next()
}

/// Appends text with its HTML entities decoded.
///
/// The decoder of `html_escape` is not used, because it misses an entity that follows a bare `&`
/// and does not read the numbers 128 to 159 as Windows-1252.
pub(crate) fn unescape(text: &str, to: &mut String) {
    let mut parts = text.split('&');
    to.push_str(parts.next().unwrap_or_default());
    for part in parts {
        let named =
            part.split_once(';').and_then(|(name, rest)| Some((decode_reference(name)?, rest)));
        let (character, rest) = named.unwrap_or(('&', part));
        to.push(character);
        to.push_str(rest);
    }
}

/// A cell that is being read.
#[derive(Debug)]
struct OpenCell {
    text: String,
    columns: usize,
    rows: usize,
}

/// A page that is being read.
#[derive(Debug, Default)]
struct Reader {
    sheets: Sheets,
    sheet: Option<Sheet>,
    row: usize,
    column: usize,
    cells: Vec<Cell<'static>>,
    cell: Option<OpenCell>,
    /// For each column, the first row that no cell from above spans.
    covered_until: Vec<usize>,
    /// The open element whose text is not shown, if any.
    hidden_element: Option<&'static str>,
    /// Whether a table with rows contains another table, as in page layouts.
    is_page: bool,
    /// The number of non-space bytes inside and outside table cells.
    bytes_in_cells: usize,
    bytes_outside_cells: usize,
}

impl Reader {
    fn add_text(&mut self, text: &str) {
        if self.hidden_element.is_some() {
            return;
        }
        let visible_bytes = text.bytes().filter(|byte| !byte.is_ascii_whitespace()).count();
        match &mut self.cell {
            Some(cell) => {
                self.bytes_in_cells += visible_bytes;
                let length_before = cell.text.len();
                unescape(text, &mut cell.text);
                // Only elements end a line.
                let added = cell.text.split_off(length_before).replace(['\n', '\r', '\t'], " ");
                cell.text.push_str(&added);
            }
            None => self.bytes_outside_cells += visible_bytes,
        }
    }

    fn handle_tag(&mut self, name: &str, tag: &str) {
        if let Some(hidden_element) = self.hidden_element {
            if name.strip_prefix('/') == Some(hidden_element) {
                self.hidden_element = None;
            }
            return;
        }

        self.hidden_element =
            HIDDEN_ELEMENTS.into_iter().find(|hidden_element| *hidden_element == name);
        match name {
            "table" => {
                // An outer table without rows is only a layout wrapper.
                self.is_page |= self.sheet.as_ref().is_some_and(|sheet| sheet.grid.rows > 0);
                self.cell = None;
                self.row = 0;
                self.column = 0;
                self.cells.clear();
                self.covered_until.clear();
                self.sheet = Some(self.sheets.begin(String::new()));
            }
            "/table" => self.end_table(),
            "tr" | "/tr" | "/caption" => self.end_row(),
            "td" | "th" | "caption" => self.begin_cell(tag),
            "/td" | "/th" => self.end_cell(),
            "br" | "p" | "div" | "li" => {
                self.cell.iter_mut().for_each(|cell| cell.text.push('\n'));
            }
            _ => {}
        }
    }

    fn begin_cell(&mut self, tag: &str) {
        self.end_cell();
        while self.covered_until.get(self.column).is_some_and(|until| *until > self.row) {
            self.column += 1;
        }
        if self.sheet.is_some() {
            let [columns, rows] = ["colspan", "rowspan"].map(|name| span(tag, name));
            self.cell = Some(OpenCell { text: String::new(), columns, rows });
        }
    }

    fn end_cell(&mut self) {
        let (Some(cell), Some(sheet)) = (self.cell.take(), &mut self.sheet) else { return };
        let begin = self.column;
        let end = (self.column + cell.columns).min(COLUMNS_MAX);
        if cell.rows > 1 {
            self.covered_until.resize(self.covered_until.len().max(end), 0);
            let covered_until = self.covered_until.get_mut(begin..end).unwrap_or_default();
            covered_until.fill(self.row + cell.rows);
            let rows = self.row..=self.row + cell.rows - 1;
            sheet.merged.push(Merged { rows, column: begin });
        }

        let text = collapse_white_space(&cell.text);
        if !text.is_empty() && begin < end {
            self.cells.push(Cell { column: begin, text: text.into(), is_text: true });
        }
        self.column = end;
    }

    fn end_row(&mut self) {
        self.end_cell();
        let Some(sheet) = &mut self.sheet else { return };
        if self.column > 0 {
            sheet.add(self.row, false, &self.cells);
            self.row += 1;
        }
        self.cells.clear();
        self.column = 0;
    }

    fn end_table(&mut self) {
        self.end_row();
        if let Some(sheet) = self.sheet.take() {
            self.sheets.end(sheet);
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn characters_are_read_by_name_and_by_number() {
        let mut text = String::new();
        super::unescape("5&nbsp;&#150;&#x20AC;&#128;&aring; &hej; &", &mut text);
        assert_eq!(text, "5\u{a0}–€€å &hej; &");
    }
}
