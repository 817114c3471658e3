//! Parses a workbook or a CSV file, finds the header of the inventory, and returns its rows.
//!
//! Invariants: a table that was not read in full is rejected. Every column and sheet that is not
//! imported is reported. Of a row that is marked as not public, only its name leaves the parser.

use std::collections::BTreeMap;

use dela_protocol::api::Finding;
use dela_tables::{Hidden, Table, WarningCode, read_cells};

use super::cells::{self, CELL_CHARS_MAX};
use super::columns::{
    Field, Heading, INSTRUCTIONS_SHEET, LISTS_SHEET, TRANSLATED, recognise_header,
};
use super::marks::MarkColumn;
use super::problems::{self, Problems, excerpt};
use super::row::Row;
use super::{FORMAT, ROWS_MAX};
use crate::cause::CellFault;
use crate::cause::phrase::{
    MORE_THAN_LIMIT, NO_ROW_MARKED, NO_ROWS, NOT_AN_INVENTORY, PARTLY_READ, SEVERAL_SHEETS,
};
use crate::import::count;
use crate::language::Language;
use crate::rdf::{Annotations, Builder, Graph, Notice, ParseError};
use crate::vocabulary::marks::Mark;

/// The maximum number of rows above the header, for a title, instructions and a legend.
const HEAD_ROWS_MAX: usize = 40;

/// How many columns are searched for headers. The template has 28.
const HEAD_COLUMNS_MAX: usize = 200;

/// The number of bytes examined to detect RDF or JSON.
const SNIFFED_BYTES: usize = 16 * 1024;

/// The warnings of the table reader which mean that cells are missing or may be wrong.
const DOUBTS: [WarningCode; 9] = [
    WarningCode::RowsLeftOut,
    WarningCode::ColumnsLeftOut,
    WarningCode::TablesLeftOut,
    WarningCode::SheetCutOff,
    WarningCode::FormulasWithoutResult,
    WarningCode::QuoteUnclosed,
    WarningCode::QuotesIrregular,
    WarningCode::EncodingMixed,
    WarningCode::SchemaMisfit,
];

/// The fields that few other tables have.
const DISTINCTIVE: [Field; 9] = [
    Field::Licence,
    Field::Access,
    Field::Frequency,
    Field::DownloadUrl,
    Field::Keywords,
    Field::KeywordsEn,
    Field::Theme,
    Field::LandingPage,
    Field::HighValue,
];

/// Returns whether a text fits in a cell of a spreadsheet.
pub(super) fn fits(text: &str) -> bool {
    text.len() <= CELL_CHARS_MAX || text.encode_utf16().count() <= CELL_CHARS_MAX
}

fn is_workbook(bytes: &[u8]) -> bool {
    let has = |mark: &[u8]| bytes.windows(mark.len()).any(|window| window == mark);
    bytes.starts_with(b"\xd0\xcf\x11\xe0")
        || (bytes.starts_with(b"PK\x03\x04") && (has(b"xl/") || has(b"opendocument.spreadsheet")))
}

/// Returns whether a file may be delimited text, and does not begin like RDF, JSON or an archive.
fn may_be_delimited(bytes: &[u8]) -> bool {
    // Only ASCII is kept, which drops a byte order mark and the zero bytes of UTF-16.
    let start = bytes.iter().take(SNIFFED_BYTES).filter(|byte| (1..128).contains(*byte));
    let start: String = start.map(|byte| char::from(*byte).to_ascii_lowercase()).collect();
    let mut lines = start.split(['\n', '\r']).map(str::trim);
    let first_line = lines.find(|line| !line.is_empty() && !line.starts_with('#'));
    let other_format_starts = ["<", "{", "[", "@", "_:", "prefix ", "base ", "pk\x03", "\x1f"];
    first_line.is_some_and(|line| !other_format_starts.iter().any(|mark| line.starts_with(mark)))
        && !start.contains("@prefix")
}

/// A table with the header of an inventory.
struct Sheet<'a> {
    table: &'a Table,
    /// The index of the header among the table's rows.
    header: usize,
    /// The recognised headers, by the index of their column.
    headings: Vec<(usize, Heading)>,
}

/// Returns whether these headers, together with `unknown` unrecognised ones, are those of an
/// inventory.
fn is_inventory(headings: &[(usize, Heading)], unknown: usize) -> bool {
    let headings_for = |fields: &'static [Field]| {
        headings
            .iter()
            .map(|(_, heading)| heading)
            .filter(move |heading| fields.contains(&heading.field))
    };
    let has = |fields| headings_for(fields).next().is_some();

    let titles = &[Field::Title, Field::TitleEn];
    if !has(titles) {
        // Without titles, the file can only edit datasets that it names by IRI.
        return has(&[Field::Iri]) && headings.len() > 1 && unknown == 0;
    }

    let has_exact_title = headings_for(titles).any(|heading| !heading.is_vague);
    let has_description = has(&[Field::Description, Field::DescriptionEn]);
    let has_address = has(&[Field::AccessUrl, Field::DownloadUrl]);
    let is_mostly_known = headings.len() > unknown.max(1);

    // The fewer distinctive headers there are, the more other signs are needed.
    match headings_for(&DISTINCTIVE).filter(|heading| !heading.is_vague).count() {
        0 if has_exact_title => is_mostly_known && (has_description || has_address),
        0 => is_mostly_known && has_address && has(&[Field::Format]),
        1 => is_mostly_known || (has_description && has_exact_title),
        _ => true,
    }
}

impl<'a> Sheet<'a> {
    /// Finds the first row near the top of a table that has the headers of an inventory.
    fn find(table: &'a Table) -> Option<Self> {
        for header in 0..table.row_numbers().len().min(HEAD_ROWS_MAX) {
            let mut headings = Vec::new();
            let mut unknown = 0;
            let cells = table.row(header).take(HEAD_COLUMNS_MAX).enumerate();
            for (column, text) in cells.filter(|(_, text)| !text.trim().is_empty()) {
                match recognise_header(text) {
                    Some(heading) => headings.push((column, heading)),
                    None => unknown += 1,
                }
            }
            if is_inventory(&headings, unknown) {
                return Some(Self { table, header, headings });
            }
        }
        None
    }

    fn cell(&self, row: usize, column: usize) -> &'a str {
        self.table.columns().get(column).map_or("", |cells| cells.value(row).trim())
    }

    fn row_number(&self, row: usize) -> usize {
        self.table.row_numbers().get(row).copied().unwrap_or_default()
    }

    /// Returns the visible rows below the header, without repetitions of it.
    fn rows(&self) -> impl Iterator<Item = usize> {
        let differs = |row: &usize| {
            self.headings.iter().any(|(at, _)| self.cell(*row, *at) != self.cell(self.header, *at))
        };
        let visible =
            (self.header + 1..self.table.rows()).filter(|row| !self.table.is_row_hidden(*row));
        visible.filter(differs)
    }

    /// Names a column by its letters and its header, such as `C (Licence)`.
    fn column_name(&self, column: usize) -> String {
        // The letters count in base 26 without a zero, so that `AA` follows `Z`.
        let mut place = column + 1;
        let mut letters = String::new();
        while let Some(rest) = place.checked_sub(1) {
            letters.insert(0, ('A'..='Z').nth(rest % 26).unwrap_or('A'));
            place = rest / 26;
        }
        match self.cell(self.header, column) {
            "" => letters,
            header => format!("{letters} ({})", excerpt(header)),
        }
    }

    /// Chooses the column of each field.
    fn choose_columns(&self, problems: &mut Problems) -> BTreeMap<Field, usize> {
        let mut headings = self.headings.clone();
        // Exact headers choose before vague ones, and those that state a language before the
        // others.
        headings.sort_by_key(|(_, heading)| (heading.is_vague, !heading.has_language));
        let has_email = headings.iter().any(|(_, heading)| heading.field == Field::ContactEmail);
        let mut chosen: BTreeMap<Field, (usize, Heading)> = BTreeMap::new();

        for (column, heading) in headings {
            let mut field = heading.field;
            // An English header, such as `Title`, means the main language beside `Title (English)`.
            let is_taken_by_stated_language =
                chosen.get(&field).is_some_and(|(_, other)| other.has_language);
            if is_taken_by_stated_language
                && !heading.has_language
                && let Some((main, _)) = TRANSLATED.iter().find(|(_, english)| *english == field)
            {
                field = *main;
            }
            if field == Field::ContactName && !has_email && self.has_only_emails(column) {
                field = Field::ContactEmail;
            }

            match chosen.get(&field) {
                None => drop(chosen.insert(field, (column, heading))),
                Some((_, first)) if heading.is_vague && !first.is_vague => {}
                Some((first, _)) => {
                    let message = CellFault::RepeatedColumn.with(&[&self.column_name(*first)]);
                    problems.error(
                        self.row_number(self.header),
                        Some(&self.column_name(column)),
                        message,
                    );
                }
            }
        }

        chosen.into_iter().map(|(field, (column, _))| (field, column)).collect()
    }

    fn has_only_emails(&self, column: usize) -> bool {
        let values =
            || self.rows().map(|row| self.cell(row, column)).filter(|cell| !cell.is_empty());
        values().next().is_some() && values().all(|cell| cell.contains('@') && !cell.contains(' '))
    }

    /// Reports the columns that are not imported.
    fn report_columns(
        &self,
        fields: &BTreeMap<Field, usize>,
        annotations: &mut Annotations,
        problems: &mut Problems,
    ) {
        let columns = 0..self.table.columns().len();
        let last_with_header =
            columns.clone().rfind(|column| !self.cell(self.header, *column).is_empty());
        for column in columns.filter(|column| !fields.values().any(|known| known == column)) {
            let mut filled_rows = self.rows().filter(|row| !self.cell(*row, column).is_empty());
            // Delimited text has no sheet name, and there a cell beyond the header is a split
            // value.
            if self.table.source().is_empty() && Some(column) > last_with_header {
                for row in filled_rows {
                    problems.error(
                        self.row_number(row),
                        Some(&self.column_name(column)),
                        CellFault::NoHeader,
                    );
                }
            } else if !self.cell(self.header, column).is_empty() || filled_rows.next().is_some() {
                let notice =
                    Notice::new(&problems::UNKNOWN_COLUMN, "").with(self.column_name(column));
                annotations.notice(notice.at_line(count(self.row_number(self.header))));
            }
        }
    }

    /// Returns the columns that are not imported, and how each may mark a row.
    fn mark_columns(&self, fields: &BTreeMap<Field, usize>) -> Vec<(usize, MarkColumn)> {
        let has_values =
            |row: &usize| fields.values().any(|column| !self.cell(*row, *column).is_empty());
        let rows: Vec<usize> = self.rows().filter(has_values).collect();
        let not_imported = 0..self.table.columns().len();
        let not_imported =
            not_imported.filter(|column| !fields.values().any(|known| known == column));
        let judged = not_imported.filter_map(|column| {
            let cells = rows.iter().map(|row| self.cell(*row, column));
            Some((column, MarkColumn::new(self.cell(self.header, column), cells)?))
        });
        judged.collect()
    }

    /// Returns the strictest mark that keeps a row from being published, with its column and value.
    /// A yes in the column for publishing settles the values that are only unknown.
    fn holding_mark(
        &self,
        row: usize,
        columns: &[(usize, MarkColumn)],
        is_approved: bool,
    ) -> Option<(Mark, String)> {
        let marks =
            columns.iter().map(|(index, column)| (column.mark(self.cell(row, *index)), *index));
        let (mark, index) = marks.max()?;
        let is_settled = is_approved && mark == Mark::Unknown;
        (mark.holds() && !is_settled).then(|| {
            (mark, format!("{} = \"{}\"", self.column_name(index), excerpt(self.cell(row, index))))
        })
    }

    /// Reads the imported cells of a row. Each of `columns` has its field, its index and its name.
    fn read_row(
        &self,
        index: usize,
        columns: &[(Field, usize, String)],
        problems: &mut Problems,
    ) -> Row {
        let mut row = Row::new(self.row_number(index));
        for (field, column, name) in columns {
            let text = cells::tidy(cells::unescape(self.cell(index, *column)));
            if !fits(&text) {
                let message = CellFault::CellTooLong.with(&[&CELL_CHARS_MAX]);
                problems.error(row.number, Some(name), message);
            }
            row.insert(*field, name.clone(), text);
        }
        row
    }

    fn write_rows(&self, builder: &mut Builder) -> Result<(), ParseError> {
        let mut problems = Problems::default();
        let fields = self.choose_columns(&mut problems);
        self.report_columns(&fields, &mut builder.annotations, &mut problems);
        let mark_columns = self.mark_columns(&fields);
        let columns: Vec<_> = fields
            .iter()
            .map(|(field, column)| (*field, *column, self.column_name(*column)))
            .collect();

        let mut written = 0;
        let mut left_out = 0_usize;
        let mut held = Vec::new();
        for index in self.rows() {
            let mut row = self.read_row(index, &columns, &mut problems);
            let publish_answer = row.value(Field::Publish).and_then(cells::yes_or_no);
            let is_published = apply_yes_or_no_columns(&mut row, &mut problems);
            if row.is_empty() {
                continue;
            }

            let is_approved = publish_answer == Some(true);
            let mark = self.holding_mark(index, &mark_columns, is_approved);
            let is_private =
                publish_answer == Some(false) || matches!(mark, Some((Mark::Closed, _)));
            let is_wanted = is_published && mark.is_none();
            if !is_published {
                left_out += 1;
            } else if let Some((_, detail)) = mark {
                let kind = if is_private { &problems::MARKED } else { &problems::UNCLEAR };
                held.push(Notice::new(kind, "").with(detail).at_line(count(row.number)));
            }

            // A private row is written with only its name, so that its dataset is withdrawn.
            if is_private {
                row.make_private();
            } else if !is_wanted {
                continue;
            }

            if written == ROWS_MAX {
                let message = format!("the inventory has {MORE_THAN_LIMIT} of {ROWS_MAX} rows");
                let hint = "import a catalogue of this size as RDF";
                return Err(ParseError::new(None, message, hint));
            }
            written += 1;
            row.write(builder)?;
        }

        problems.refuse()?;
        if written == 0 {
            return Err(no_rows(held.first().map(|notice| notice.finding(Language::English))));
        }
        if left_out > 0 {
            let notice = Notice::new(&problems::LEFT_OUT, "").with(left_out.to_string());
            builder.annotations.notice(notice);
        }
        builder.annotations.extend(Notice::first_of_each_kind(held));
        Ok(())
    }

    fn refuse_partly_read(&self, tables: &[Table]) -> Result<(), ParseError> {
        // Rows are measured against the first one, which means something only for the header.
        let sheet_doubts = self.table.warnings().iter().filter(|warning| {
            warning.is_any_of(&DOUBTS) || warning.is(WarningCode::RowsUneven) && self.header == 0
        });
        let file_doubts = tables
            .iter()
            .flat_map(Table::warnings)
            .filter(|warning| warning.is(WarningCode::TablesLeftOut));
        let Some(doubt) = sheet_doubts.chain(file_doubts).next() else { return Ok(()) };
        let message = format!("{PARTLY_READ}. {}", doubt.message.english);
        let hint =
            "nothing was changed; check the file in a spreadsheet program, and save it again";
        Err(ParseError::new(None, message.trim_end_matches('.'), hint))
    }

    /// Reports other sheets, hidden cells and a guessed encoding.
    fn report_surroundings(&self, tables: &[Table], annotations: &mut Annotations) {
        let is_template = |name: &str| {
            [INSTRUCTIONS_SHEET, LISTS_SHEET]
                .iter()
                .any(|sheet| [sheet.swedish, sheet.english].contains(&name))
        };

        let hidden_sheets =
            tables.iter().flat_map(Table::hidden).filter_map(|hidden| match hidden {
                Hidden::Sheet(name) => Some(name.as_str()),
                Hidden::Rows(_) | Hidden::Columns(_) | Hidden::Comments(_) => None,
            });
        for name in tables.iter().map(Table::source).chain(hidden_sheets) {
            if name != self.table.source() && !is_template(name) {
                annotations.notice(Notice::new(&problems::OTHER_SHEET, "").with(excerpt(name)));
            }
        }

        for hidden in self.table.hidden() {
            match hidden {
                Hidden::Rows(_) => annotations.notice(Notice::new(&problems::HIDDEN_ROWS, "")),
                Hidden::Columns(_) => annotations.notice(Notice::new(&problems::HIDDEN, "")),
                Hidden::Sheet(_) | Hidden::Comments(_) => {}
            }
        }
        if self.table.warnings().iter().any(|warning| warning.is(WarningCode::EncodingGuessed)) {
            annotations.notice(Notice::new(&problems::ENCODING, ""));
        }
    }
}

/// The error for an inventory with nothing to publish. `held` is the warning about a held row.
pub(super) fn no_rows(held: Option<Finding>) -> ParseError {
    let Some(Finding { line, message: why, remedy, .. }) = held else {
        return ParseError::new(None, NO_ROWS, "add one row per dataset below the header");
    };
    ParseError { line, message: format!("{NO_ROW_MARKED}{why}"), hint: remedy }
}

/// Applies and removes the yes-or-no columns. Returns whether the row is to be published.
fn apply_yes_or_no_columns(row: &mut Row, problems: &mut Problems) -> bool {
    let publish = read_yes_or_no(row, Field::Publish, problems);
    let confidential = read_yes_or_no(row, Field::Confidential, problems);
    let is_published = publish != Some(false);

    if confidential == Some(true) && is_published {
        let column = row.column(Field::Confidential).unwrap_or_default().to_owned();
        match row.value(Field::Access) {
            None => row.insert(Field::Access, column, "NON_PUBLIC".to_owned()),
            Some(access) if super::values::is_public(access) => {
                let why = CellFault::Contradiction.with(&[&column]);
                problems.value(row, Field::Access, access, why);
            }
            Some(_) => {}
        }
    }
    row.remove(Field::Publish);
    row.remove(Field::Confidential);
    is_published
}

/// Returns the answer in a column, if the file has it. An empty cell means no.
fn read_yes_or_no(row: &Row, field: Field, problems: &mut Problems) -> Option<bool> {
    let text = row.text(field)?;
    let answer = if cells::is_empty_cell(text) { Some(false) } else { cells::yes_or_no(text) };
    if answer.is_none() {
        problems.value(row, field, text, CellFault::NotYesOrNo);
    }
    answer
}

/// Returns whether a file has the header of an inventory.
pub(super) fn has_header(bytes: &[u8]) -> bool {
    (is_workbook(bytes) || may_be_delimited(bytes))
        && read_cells(bytes).is_ok_and(|all| all.iter().any(|table| Sheet::find(table).is_some()))
}

/// Parses an inventory into provisional statements. Returns `None` if the file is not a table.
pub(crate) fn parse(bytes: &[u8]) -> Option<Result<Graph, ParseError>> {
    let is_workbook = is_workbook(bytes);
    if !is_workbook && !may_be_delimited(bytes) {
        return None;
    }

    let tables = match read_cells(bytes) {
        Ok(tables) => tables,
        Err(error) => {
            let hint = "open it in a spreadsheet program, and save it as xlsx without a password";
            return is_workbook.then(|| Err(ParseError::new(None, error.0.message.english, hint)));
        }
    };

    let mut sheets: Vec<Sheet<'_>> = tables.iter().filter_map(Sheet::find).collect();
    // Sheets that have rows come first.
    sheets.sort_by_key(|sheet| sheet.rows().next().is_none());
    match sheets.as_slice() {
        [] if is_workbook || tables.iter().any(is_data) => Some(Err(not_an_inventory())),
        [] => None,
        [first, second, ..] if second.rows().next().is_some() => {
            let [first, second] = [first, second].map(|sheet| excerpt(sheet.table.source()));
            let message = format!("the sheets \"{first}\" and \"{second}\" {SEVERAL_SHEETS}");
            Some(Err(ParseError::new(None, message, "move all rows to one sheet, or hide one")))
        }
        [sheet, ..] => Some(provisional_graph(sheet, &tables)),
    }
}

/// Returns whether delimited text is a table, and not prose or broken Turtle.
fn is_data(table: &Table) -> bool {
    let is_split = |row: &usize| table.row(*row).filter(|cell| !cell.is_empty()).count() > 1;
    let rows = table.rows().min(HEAD_ROWS_MAX);
    let is_turtle =
        |row| table.row(row).any(|cell| cell.contains("<http") || cell.contains("dcat:"));
    rows > 1 && (0..rows).filter(is_split).count() * 2 > rows && !(0..rows).any(is_turtle)
}

fn not_an_inventory() -> ParseError {
    ParseError::new(
        None,
        NOT_AN_INVENTORY,
        "to share it as data, use `dela put`; an inventory has one dataset per row and columns \
         such as Title, Description and Licence, as in `dela export --template -o inventory.xlsx`",
    )
}

fn provisional_graph(sheet: &Sheet<'_>, tables: &[Table]) -> Result<Graph, ParseError> {
    sheet.refuse_partly_read(tables)?;
    let mut builder = Builder::new(None)?;
    builder.annotations.format = Some(FORMAT);
    sheet.write_rows(&mut builder)?;
    sheet.report_surroundings(tables, &mut builder.annotations);
    Ok(builder.finish())
}
