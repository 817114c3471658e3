//! Writes the rows of a table as an xlsx workbook, with a second sheet about their source.
//!
//! Invariants: no cell is a formula, and no value is changed. A cell that a spreadsheet cannot hold
//! as a number or a date is text: a code, a number of over 15 digits, a date before March 1900, an
//! odd cell, or a marker for a missing value. Rows that do not fit a sheet are refused, never cut.

use std::borrow::Cow;
use std::io::Write;

use dela_catalogue::language::{Language, Words, words};
use dela_tables::{
    Batch, Cursor, Field, Kind as ColumnKind, Value, ValueType, decimal_to_float, export_type,
    plain_cell,
};
use rust_xlsxwriter::{
    DocProperties, ExcelDateTime, Format, FormatAlign, IgnoreError, Workbook, Worksheet, XlsxError,
};

use super::download::{CHECK_EVERY_BYTES, Watchdog};
use crate::error::{ApiError, ApiResult};
use crate::request::shown;

/// The media type of a workbook.
pub(crate) const MEDIA_TYPE: &str =
    "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";

/// The rows of a sheet, apart from the header.
const ROWS_MAX: u32 = 1_048_575;

/// The columns of a sheet.
const COLUMNS_MAX: u16 = 16_384;

/// The length of a cell, in UTF-16 code units.
const CELL_CHARS_MAX: usize = 32_767;

/// Spreadsheets keep 15 digits, so an integer must be below this.
const EXACT_BELOW: u128 = 1_000_000_000_000_000;

/// The serial number of 1970-01-01.
const UNIX_EPOCH_SERIAL: f64 = 25_569.0;

/// The days since 1970 that all spreadsheets agree on: 1900-03-01 to 9999-12-31.
const DAYS: core::ops::RangeInclusive<i64> = -25_508..=2_932_896;

const MICROSECONDS_PER_DAY: i64 = 86_400_000_000;

/// The XML around a cell's value.
const CELL_MARKUP_BYTES: usize = 64;

/// A sheet with this much XML may need ZIP64, which is otherwise avoided for older readers.
const ZIP64_FROM_BYTES: usize = 3 << 30;

/// The narrowest and the widest column, in characters.
const WIDTH_CHARS_MIN: u8 = 8;
const WIDTH_CHARS_MAX: u8 = 60;

/// The cells of the sheet about the source are cut to this length, which always fits.
const ABOUT_CHARS_MAX: usize = CELL_CHARS_MAX / 2;

const ABOUT_SHEET: Words = words("Om", "About");
const WARNINGS_SHEET: Words = words("Om och varningar", "About and warnings");
const WARNING: Words = words("Varning", "Warning"); // typos: svenska
const COLUMN: Words = words("Kolumn", "Column");

/// Refuses a result with more rows or columns than a sheet has.
pub(crate) fn check_fit(cursor: &Cursor) -> ApiResult<()> {
    let rows = cursor.remaining();
    let columns = cursor.fields().len();
    if rows > ROWS_MAX as usize {
        let detail = format!("the result has {rows} rows, and a sheet holds {ROWS_MAX}");
        return Err(does_not_fit(detail, "filter or group the rows, or request fewer with _limit"));
    }
    if columns > COLUMNS_MAX.into() {
        let detail = format!("the result has {columns} columns, and a sheet holds {COLUMNS_MAX}");
        return Err(does_not_fit(detail, "select columns with _columns"));
    }
    Ok(())
}

fn does_not_fit(detail: String, remedy: &str) -> ApiError {
    let hint = format!("download it as csv or parquet instead, or {remedy}");
    ApiError::bad_request(detail, hint)
}

/// A workbook that is being written.
pub(crate) struct WorkbookWriter<'w> {
    workbook: Workbook,
    fields: Vec<Field>,
    /// The longest value so far in each column, in characters.
    widths: Vec<usize>,
    rows: u32,
    /// The estimated size of the sheet's XML.
    bytes: usize,
    watchdog: Option<&'w Watchdog>,
}

impl<'w> WorkbookWriter<'w> {
    /// Starts a workbook for the rows of `cursor`. `source` has the labels and values of the second
    /// sheet. With a watchdog the rows go to a temporary file, and without one they stay in memory.
    pub(crate) fn new(
        cursor: &Cursor,
        source: &[(&str, &str)],
        language: Language,
        watchdog: Option<&'w Watchdog>,
    ) -> ApiResult<Self> {
        check_fit(cursor)?;
        let fields = cursor.fields().to_vec();
        // The filter button covers three characters.
        let widths = fields.iter().map(|field| field.key().chars().count() + 3).collect();
        let mut writer =
            Self { workbook: Workbook::new(), fields, widths, rows: 0, bytes: 0, watchdog };
        for field in &writer.fields {
            check_length(field, field.key())?;
        }

        writer.start_data_sheet().map_err(|error| write_error(watchdog, &error))?;
        let about = about_sheet(cursor, source, language);
        writer.workbook.push_worksheet(about.map_err(|error| ApiError::internal(&error))?);
        Ok(writer)
    }

    fn start_data_sheet(&mut self) -> Result<(), XlsxError> {
        // A fixed date instead of the clock, so that the same rows always give the same bytes.
        let created = ExcelDateTime::from_ymd(2000, 1, 1)?;
        self.workbook.set_properties(&DocProperties::new().set_creation_datetime(&created));

        let sheet = match self.watchdog {
            Some(watchdog) => self
                .workbook
                .set_tempdir(watchdog.files.folder())?
                .add_worksheet_with_constant_memory()?,
            None => self.workbook.add_worksheet(),
        };
        sheet.set_name("Data")?.set_freeze_panes(1, 0)?;

        let bold = Format::new().set_bold();
        for (column, field) in (0..COLUMNS_MAX).zip(&self.fields) {
            if let Some(format) = number_format(field) {
                sheet.set_column_format(column, &Format::new().set_num_format(format))?;
            }
            sheet.write_string_with_format(0, column, field.key(), &bold)?;
        }
        Ok(())
    }

    /// Appends rows.
    pub(crate) fn push(&mut self, batch: &Batch) -> ApiResult<()> {
        let table = batch.table();
        let watchdog = self.watchdog;
        let to_api_error = |error: XlsxError| write_error(watchdog, &error);
        let sheet = self.workbook.worksheet_from_index(0).map_err(to_api_error)?;

        widen_to_fit(&mut self.widths, batch);

        let mut unchecked_bytes = CHECK_EVERY_BYTES;
        for row in 0..table.rows() {
            self.rows += 1;
            for ((column, field), text) in (0..COLUMNS_MAX).zip(&self.fields).zip(table.row(row)) {
                // The library panics if it cannot write its temporary file, so the disk space is
                // checked first.
                if unchecked_bytes >= CHECK_EVERY_BYTES {
                    if let Some(watchdog) = watchdog {
                        watchdog.check()?;
                    }
                    unchecked_bytes = 0;
                }
                unchecked_bytes += text.len() + CELL_MARKUP_BYTES;
                self.bytes += text.len() + CELL_MARKUP_BYTES;

                match Cell::of(field, text) {
                    Cell::Number(number) => sheet.write_number(self.rows, column, number),
                    Cell::Boolean(value) => sheet.write_boolean(self.rows, column, value),
                    Cell::Text(text) => {
                        check_length(field, &text)?;
                        sheet.write_string(self.rows, column, text)
                    }
                }
                .map_err(to_api_error)?;
            }
        }
        Ok(())
    }

    /// Compresses the workbook into `out`.
    pub(crate) fn finish(mut self, out: impl Write + Send) -> ApiResult<()> {
        self.save(out).map_err(|error| write_error(self.watchdog, &error))
    }

    fn save(&mut self, out: impl Write + Send) -> Result<(), XlsxError> {
        let sheet = self.workbook.worksheet_from_index(0)?;
        let mut last_column = 0;
        for ((column, field), chars) in (0..COLUMNS_MAX).zip(&self.fields).zip(&self.widths) {
            let width = (*chars).max(formatted_width(field, *chars)) + 2;
            let width =
                u8::try_from(width).unwrap_or(u8::MAX).clamp(WIDTH_CHARS_MIN, WIDTH_CHARS_MAX);
            sheet.set_column_width(column, width)?;
            last_column = column;
        }
        sheet.autofilter(0, 0, self.rows, last_column)?;
        // Otherwise Excel offers to convert codes to numbers, which drops their zeros.
        sheet.ignore_error_range(0, 0, self.rows, last_column, IgnoreError::NumberStoredAsText)?;
        // The client waits for the whole file, so speed matters more than size.
        self.workbook.set_zip_compression_level(2);
        self.workbook.use_zip_large_file(self.bytes >= ZIP64_FROM_BYTES).save_to_writer(out)
    }
}

/// Raises each column's width to that of its longest value in a batch.
fn widen_to_fit(widths: &mut [usize], batch: &Batch) {
    let width_of = |value: &str| value.chars().take(WIDTH_CHARS_MAX.into()).count();
    for (column, width) in batch.table().columns().iter().zip(widths) {
        *width = column.different().map(width_of).fold(*width, usize::max);
    }
}

fn write_error(watchdog: Option<&Watchdog>, error: &XlsxError) -> ApiError {
    watchdog.map_or_else(|| ApiError::internal(error), |watchdog| watchdog.explain(error))
}

fn check_length(field: &Field, text: &str) -> ApiResult<()> {
    if text.len() <= CELL_CHARS_MAX || text.encode_utf16().count() <= CELL_CHARS_MAX {
        return Ok(());
    }
    let detail = format!(
        "the column “{}” has a value that is longer than the {CELL_CHARS_MAX} characters of a cell",
        shown(field.key())
    );
    Err(does_not_fit(detail, "select the other columns with _columns"))
}

/// Returns the number format of a column. A percentage keeps its value: 12 % is 12, not 0.12.
fn number_format(field: &Field) -> Option<String> {
    let percent = if field.is_percent() { "\" %\"" } else { "" };
    Some(match export_type(field) {
        ValueType::Text if field.column().kind() == ColumnKind::Code => "@".to_owned(),
        ValueType::Integer | ValueType::Decimal { scale: 0, .. } => format!("0{percent}"),
        ValueType::Decimal { scale, .. } => format!("#,##0.{}{percent}", "0".repeat(scale.into())),
        ValueType::Float if field.is_percent() => format!("General{percent}"),
        ValueType::Day => "yyyy-mm-dd".to_owned(),
        ValueType::Moment { .. } => "yyyy-mm-dd hh:mm:ss".to_owned(),
        _ => return None,
    })
}

/// Returns the width that a column's number format needs for values of `chars` characters. A
/// number that does not fit is shown as `####`.
fn formatted_width(field: &Field, chars: usize) -> usize {
    match export_type(field) {
        ValueType::Decimal { scale, .. } => chars + chars / 3 + usize::from(scale),
        ValueType::Day => "2026-01-31".len(),
        ValueType::Moment { .. } => "2026-01-31 08:30:00 UTC".len(),
        _ => chars,
    }
}

/// A value as a sheet stores it. Empty text leaves the cell blank.
#[derive(Debug, PartialEq)]
enum Cell<'a> {
    Number(f64),
    Boolean(bool),
    Text(Cow<'a, str>),
}

impl<'a> Cell<'a> {
    fn of(field: &Field, text: &'a str) -> Self {
        // A sheet would round a number of more than 15 digits, so such a number stays text.
        let number_or_text = |unscaled: i128| {
            if has_15_digits(unscaled) || export_type(field) == ValueType::Float {
                Self::Number(decimal_to_float(field, unscaled))
            } else {
                Self::Text(plain_cell(field.column(), text))
            }
        };
        match field.local_value(text) {
            Value::Integer(number) => number_or_text(number.into()),
            Value::Decimal(unscaled) => number_or_text(unscaled),
            Value::Float(number) => Self::Number(number),
            Value::Boolean(value) => Self::Boolean(value),
            Value::Day(day) if DAYS.contains(&i64::from(day)) => {
                Self::Number(UNIX_EPOCH_SERIAL + f64::from(day))
            }
            Value::Moment(time) if DAYS.contains(&time.div_euclid(MICROSECONDS_PER_DAY)) => {
                #[expect(clippy::cast_precision_loss, reason = "a sheet keeps only milliseconds")]
                let days = time as f64 / MICROSECONDS_PER_DAY as f64;
                Self::Number(UNIX_EPOCH_SERIAL + days)
            }
            Value::Missing => Self::Text(text.trim().into()),
            _ => Self::Text(text.into()),
        }
    }
}

/// Returns whether a number has at most 15 digits, apart from trailing zeros.
const fn has_15_digits(number: i128) -> bool {
    let mut digits = number.unsigned_abs();
    while digits >= EXACT_BELOW && digits.is_multiple_of(10) {
        digits /= 10;
    }
    digits < EXACT_BELOW
}

/// Returns the sheet with the warnings, the source, and the columns' units and descriptions.
fn about_sheet(
    cursor: &Cursor,
    source: &[(&str, &str)],
    language: Language,
) -> Result<Worksheet, XlsxError> {
    let warnings = cursor.warnings().iter().map(|warning| {
        let message = &warning.message;
        let text = if language == Language::Swedish { &message.swedish } else { &message.english };
        (WARNING.text(language), text.clone())
    });
    let source = source.iter().map(|(label, value)| (*label, (*value).to_owned()));
    let columns = cursor.fields().iter().map(Field::column).filter_map(|column| {
        let facts = [column.title(), column.unit(), column.description()];
        let facts = facts.into_iter().flatten().collect::<Vec<_>>().join("; ");
        (!facts.is_empty()).then(|| (COLUMN.text(language), format!("{}: {facts}", column.key())))
    });

    let text = Format::new().set_text_wrap().set_align(FormatAlign::Top);
    let bold = text.clone().set_bold();
    let mut sheet = Worksheet::new();
    let name = if cursor.warnings().is_empty() { ABOUT_SHEET } else { WARNINGS_SHEET };
    sheet.set_name(name.text(language))?.set_column_width(0, 14)?.set_column_width(1, 110)?;
    for (row, (label, value)) in (0..ROWS_MAX).zip(warnings.chain(source).chain(columns)) {
        let value: String = value.chars().take(ABOUT_CHARS_MAX).collect();
        sheet.write_string_with_format(row, 0, label, &bold)?;
        sheet.write_string_with_format(row, 1, value, &text)?;
    }
    Ok(sheet)
}

#[cfg(test)]
mod tests {
    use dela_tables::{Hint, TableFile, read};

    use super::*;

    /// Returns the cells that a sheet gets for a CSV column with these values.
    fn sheet_cells(heading: &str, values: [&'static str; 2]) -> [Cell<'static>; 2] {
        let [first, second] = values;
        let csv = format!("Rad;{heading}\nA;{first}\nB;{second}\n");
        let file = TableFile::of(&read(csv.as_bytes(), Hint::default()).unwrap()[0]);
        values.map(|value| Cell::of(file.field(heading).unwrap(), value))
    }

    fn text(text: &'static str) -> Cell<'static> {
        Cell::Text(text.into())
    }

    #[test]
    fn codes_and_formulas_stay_text() {
        assert_eq!(sheet_cells("Kommunkod", ["0164", "1480"]), [text("0164"), text("1480")]);
        assert_eq!(sheet_cells("Namn", ["=1+1", "Å"]), [text("=1+1"), text("Å")]);
    }

    #[test]
    fn a_value_is_a_number_only_if_a_sheet_keeps_it_unchanged() {
        let [amount, too_many_digits] =
            sheet_cells("Belopp", ["1 200,50", "12 345 678 901 234,56"]);
        assert_eq!(amount, Cell::Number(1200.5));
        assert_eq!(too_many_digits, text("12345678901234.56"));

        assert_eq!(sheet_cells("Halt", ["2,5", ".."]), [Cell::Number(2.5), text("..")]);
    }

    #[test]
    fn a_date_is_a_serial_number_unless_it_is_too_early_for_a_sheet() {
        let [in_1900, in_1899] = sheet_cells("Datum", ["1900-03-01", "1899-12-31"]);
        assert_eq!(in_1900, Cell::Number(61.0));
        assert_eq!(in_1899, text("1899-12-31"));
    }

    #[test]
    fn yes_and_no_are_booleans() {
        assert_eq!(
            sheet_cells("Öppen", ["ja", "nej"]),
            [Cell::Boolean(true), Cell::Boolean(false)]
        );
    }
}
