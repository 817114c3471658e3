//! Parses workbooks: xlsx, OpenDocument, pre-2007 xls, and other formats that are named as
//! workbooks.
//!
//! Invariants: each visible, non-empty sheet becomes a table. Hidden content is counted, because
//! people share it unknowingly. A value is the one that the sheet displays, so 164 with the format
//! `0000` is `0164`.
//!
//! docs/decisions/0019-table-readers.md explains why we have our own parsers.

pub(crate) mod format;
pub(crate) mod ods;
pub(crate) mod page;
mod scaling;
pub(crate) mod xls;
pub(crate) mod xlsx;
pub(crate) mod xml;

use core::ops::RangeInclusive;
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::BufReader;

use quick_xml::events::{BytesStart, Event};

use crate::limits::{COLUMNS_MAX, TABLES_MAX};
use crate::model::grid::{Grid, GridBudget};
use crate::model::table::{Hidden, Table};
use crate::read::documentation::put_main_sheet_first;
use crate::read::layout::{self, SheetContext};
use crate::read::zip::{Inflated, Zip, too_large};
use crate::schema::Dialects;
use crate::text::sentence::{Refusal, say, sentence};
use crate::text::warning::{Warning, WarningCode};

use format::Format;
use scaling::ScaledCells;

/// A cell with a value.
#[derive(Debug)]
struct Cell<'a> {
    column: usize,
    text: Cow<'a, str>,
    /// Whether the workbook stores text, so that its decimal mark is unknown.
    is_text: bool,
}

/// Returns whether a text has a point or a comma between digits, as `1,250` and `1.200` do.
/// Headings such as `2024` and footnotes such as `1. Preliminary` cast no doubt on a column.
fn has_number_mark(text: &str) -> bool {
    text.as_bytes().windows(3).any(|bytes| matches!(bytes, [b'0'..=b'9', b'.' | b',', b'0'..=b'9']))
}

/// Returns `name`, with a number added if it is the source of another table.
pub(super) fn unique_source(name: &str, taken: &BTreeSet<String>) -> String {
    let numbered = (2..taken.len() + 2).map(|number| match name {
        "" => number.to_string(),
        name => format!("{name} ({number})"),
    });
    let mut candidates = core::iter::once(name.to_owned()).chain(numbered);
    candidates.find(|candidate| !taken.contains(candidate)).unwrap_or_default()
}

/// A merged cell: its rows and its first column.
#[derive(Debug, Clone)]
struct Merged {
    rows: RangeInclusive<usize>,
    column: usize,
}

/// A visible sheet that is being read.
#[derive(Debug, Default)]
struct Sheet {
    name: String,
    grid: Grid,
    /// The sheet's row index for each row of the grid.
    places: Vec<usize>,
    merged: Vec<Merged>,
    /// The numbers of the hidden rows, as a spreadsheet shows them.
    hidden_rows: Vec<usize>,
    hidden_columns: Vec<RangeInclusive<usize>>,
    comments: usize,
    /// The number of formula cells without a stored result.
    uncomputed: usize,
    /// Whether the file ended before the sheet did.
    is_broken_off: bool,
    scaled: ScaledCells,
}

impl Sheet {
    /// Adds a row with its number in the sheet. Returns whether there is room for more.
    fn add(&mut self, row: usize, is_hidden: bool, cells: &[Cell<'_>]) -> bool {
        self.grid.skip_to(row);
        let before = self.grid.rows;
        let has_room = self.grid.add(cells.iter().map(|cell| (cell.column, &*cell.text)));
        if self.grid.rows > before {
            self.places.push(row);
            self.hidden_rows.extend(is_hidden.then_some(row + 1));
            for cell in cells.iter().filter(|cell| cell.is_text && has_number_mark(&cell.text)) {
                self.grid.mark_text(cell.column, &cell.text);
            }
        }
        has_room
    }

    /// Returns a numeric cell as its format shows it.
    fn number_cell(
        &mut self,
        (row, column): (usize, usize),
        number: &str,
        format: &Format,
        from_1904: bool,
    ) -> Cell<'static> {
        self.scaled.count(format, row, column);
        Cell { column, text: format.show(number, from_1904).into(), is_text: false }
    }

    /// Records a range of hidden columns. Only a malicious file has more ranges than columns.
    fn hide_columns(&mut self, columns: RangeInclusive<usize>) {
        if self.hidden_columns.len() < COLUMNS_MAX {
            self.hidden_columns.push(columns);
        }
    }

    /// Copies the value of each vertically merged cell to all its rows.
    fn spread_merged_cells(&mut self) {
        for Merged { rows, column } in core::mem::take(&mut self.merged) {
            let begin = self.places.partition_point(|place| place < rows.start());
            let end = self.places.partition_point(|place| place <= rows.end());
            let is_top_row_read = self.places.get(begin) == Some(rows.start());
            if !is_top_row_read {
                continue;
            }
            let had_room = self.grid.repeat(begin..end, column);
            if !had_room {
                return;
            }
        }
    }

    fn hidden_columns_with_values(&self) -> usize {
        let is_hidden =
            |column: &usize| self.hidden_columns.iter().any(|range| range.contains(column));
        let drafts = self.grid.drafts.iter().enumerate();
        drafts.filter(|(column, draft)| !draft.codes.is_empty() && is_hidden(column)).count()
    }

    fn table(self, source: String, dialects: &Dialects) -> Option<Table> {
        let hidden_columns = self.hidden_columns_with_values();

        let dialect = dialects.of(&source);
        let name = Some(self.name).filter(|name| !name.is_empty());
        let around = SheetContext { name, dialect, ..SheetContext::default() };
        let mut table = layout::table(self.grid, around)?;
        table.source = source;

        if !table.row_numbers.is_empty() {
            table.hidden_row_numbers.clone_from(&self.hidden_rows);
        }
        self.scaled.report(&mut table);
        for (count, hidden) in [
            (self.hidden_rows.len(), Hidden::Rows(self.hidden_rows.len())),
            (hidden_columns, Hidden::Columns(hidden_columns)),
            (self.comments, Hidden::Comments(self.comments)),
        ] {
            if count > 0 {
                table.hidden.push(hidden);
            }
        }
        if self.is_broken_off {
            let message = say(
                "Filen slutar mitt i bladet: den är skadad eller avkortad, och rader kan saknas.",
                "The file ends in the middle of the sheet: it is damaged or was cut off, and rows \
                 may be missing.",
            );
            table.warn(Warning::from_code(WarningCode::SheetCutOff, message));
        }
        if self.uncomputed > 0 {
            let count = self.uncomputed;
            let message = sentence!(
                "{count} celler har formler utan resultat, och är tomma här. Öppna arbetsboken i \
                 ett kalkylprogram, spara den och dela den igen.",
                "{count} cells have formulas without a result, and are empty here. Open the \
                 workbook in a spreadsheet program, save it and share it again."
            );
            table.warn(Warning::from_code(WarningCode::FormulasWithoutResult, message));
        }
        Some(table)
    }
}

/// The tables read from a workbook so far.
#[derive(Debug, Default)]
struct Sheets {
    tables: Vec<Table>,
    sources: BTreeSet<String>,
    /// The names of the hidden sheets.
    hidden: Vec<String>,
    /// The number of sheets left out because they are too many or too large.
    left_out: usize,
    left: GridBudget,
    dialects: Dialects,
}

impl Sheets {
    /// Starts a workbook whose text is `bytes` long.
    fn new(bytes: usize, dialects: &Dialects) -> Self {
        Self { left: GridBudget::of(bytes), dialects: dialects.clone(), ..Self::default() }
    }

    /// Begins a visible sheet.
    fn begin(&self, name: String) -> Sheet {
        Sheet { name, grid: Grid::new(self.left), ..Sheet::default() }
    }

    /// Adds a sheet that was read.
    fn end(&mut self, mut sheet: Sheet) {
        sheet.spread_merged_cells();
        self.left = sheet.grid.left;
        let had_no_room = sheet.grid.is_cut && sheet.grid.rows == 0;
        if self.tables.len() == TABLES_MAX || had_no_room {
            self.left_out += 1;
        } else {
            let source = unique_source(&sheet.name, &self.sources);
            if let Some(table) = sheet.table(source, &self.dialects) {
                self.sources.insert(table.source.clone());
                self.tables.push(table);
            }
        }
    }

    fn finish(mut self) -> Result<Vec<Table>, Refusal> {
        let left_out = self.left_out;
        put_main_sheet_first(&mut self.tables);
        match self.tables.first_mut() {
            Some(first) => {
                first.hidden.extend(self.hidden.into_iter().map(Hidden::Sheet));
                if left_out > 0 {
                    let message = sentence!(
                        "Arbetsboken är för stor: {left_out} av dess blad visas inte.",
                        "The workbook is too large: {left_out} of its sheets are not shown."
                    );
                    first.warn(Warning::from_code(WarningCode::TablesLeftOut, message));
                }
                Ok(self.tables)
            }
            None if left_out > 0 => Err(too_large()),
            None if self.hidden.is_empty() => {
                Err(Refusal::new(say("Arbetsboken är tom.", "the workbook is empty")))
            }
            None => Err(all_hidden()),
        }
    }
}

/// Returns the refusal for a workbook that has only hidden sheets.
pub(crate) fn all_hidden() -> Refusal {
    Refusal::with_hint(
        say(
            "Arbetsboken visar ingenting: alla blad med innehåll är dolda.",
            "the workbook has no visible data: all sheets with content are hidden",
        ),
        say(
            "Ta bort de dolda bladen, eller visa det som ska publiceras.",
            "delete the hidden sheets, or unhide the ones that should be shared",
        ),
    )
}

/// Returns the refusal for a password-protected workbook.
fn protected() -> Refusal {
    Refusal::with_hint(
        say("Arbetsboken är skyddad med lösenord.", "the workbook is protected by a password"),
        say("Ta bort lösenordet och dela den igen.", "remove the password and share it again"),
    )
}

/// A reader of an XML document in a workbook.
type Xml<'a> = quick_xml::Reader<BufReader<Inflated<'a>>>;

/// Opens an XML document in a workbook. Empty elements give both a start and an end event.
fn open_xml<'a>(zip: &'a Zip<'_>, name: &str) -> Result<Xml<'a>, Refusal> {
    let mut xml =
        quick_xml::Reader::from_reader(BufReader::with_capacity(64 * 1024, zip.open_file(name)?));
    let config = xml.config_mut();
    config.expand_empty_elements = true;
    config.check_end_names = false;
    Ok(xml)
}

/// Calls `each` with every event of an XML document in a workbook.
fn visit_xml(zip: &Zip<'_>, name: &str, mut each: impl FnMut(Event<'_>)) -> Result<(), Refusal> {
    let mut xml = open_xml(zip, name)?;
    let mut buffer = Vec::new();
    loop {
        buffer.clear();
        match xml.read_event_into(&mut buffer).map_err(|_| zip.refusal())? {
            Event::Eof => return Ok(()),
            event => each(event),
        }
    }
}

/// Returns an attribute by its name without prefix.
fn attribute(element: &BytesStart<'_>, name: &str) -> Option<String> {
    // The check for duplicate attributes takes quadratic time.
    let mut attributes = element.attributes();
    let mut attributes = attributes.with_checks(false).flatten();
    let found = attributes.find(|found| found.key.local_name().as_ref() == name.as_bytes())?;
    let text = String::from_utf8_lossy(&found.value);
    Some(quick_xml::escape::unescape(&text).map_or_else(|_| text.to_string(), Cow::into_owned))
}

/// Returns an attribute that is a number.
fn number_attribute(element: &BytesStart<'_>, name: &str) -> Option<usize> {
    attribute(element, name)?.parse().ok()
}

/// Returns whether a Boolean attribute is true.
fn is_set(element: &BytesStart<'_>, name: &str) -> bool {
    matches!(attribute(element, name).as_deref(), Some("1" | "true"))
}
