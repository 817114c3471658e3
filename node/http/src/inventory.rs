//! The agency's datasets as a spreadsheet, and its empty template.
//!
//! Invariant: every cell of a workbook is a string in text format, so none is a formula.

use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::{IntoResponse as _, Response};
use dela_catalogue::inventory::{self, INSTRUCTIONS_SHEET, LISTS_SHEET, ROWS_MAX, TemplateColumn};
use dela_catalogue::language::{Language, Words, words};
use rust_xlsxwriter::utility::column_number_to_name;
use rust_xlsxwriter::{
    DataValidation, Format, FormatAlign, Formula, Workbook, Worksheet, XlsxError,
};

use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::request::blocking_large;
use crate::response::csv;

const XLSX: &str = crate::response::workbook::MEDIA_TYPE;

/// The media types with which an inventory may be sent. Its format is detected from its content.
pub(crate) const MEDIA_TYPES: [&str; 6] = [
    XLSX,
    "application/vnd.ms-excel",
    "application/vnd.oasis.opendocument.spreadsheet",
    "application/csv",
    "text/csv",
    "text/tab-separated-values",
];

/// The values of `format` that mean an inventory.
pub(crate) const FORMAT_NAMES: [&str; 6] = [inventory::FORMAT, "xlsx", "xls", "ods", "csv", "tsv"];

const DATASETS_SHEET: Words = words("Datamängder", "Datasets");
const INSTRUCTIONS: [Words; 4] = [
    words(
        "Skriv en datamängd per rad på det första bladet, och importera filen när du är inloggad.",
        "Enter one dataset per row in the first sheet, and import the file when you are signed in.",
    ),
    words(
        "En tom cell tar bort uppgiften. Tar du bort en hel kolumn lämnas uppgiften som den är.",
        "An empty cell removes the value. If you delete a whole column, the value is left as it is.",
    ),
    words(
        "En datamängd som saknar rad avpubliceras. Du ser alla ändringar innan de publiceras.",
        "A dataset without a row is withdrawn. You see all changes before they are published.",
    ),
    words(
        "Utan IRI och identifierare känns en datamängd igen på titeln, så en ny titel ersätter den.",
        "Without an IRI or identifier, a dataset is known by its title, so a new title replaces it.",
    ),
];

/// The file to download.
#[derive(Debug, Clone, Copy)]
pub struct Download {
    /// Whether it is CSV instead of a workbook.
    pub is_csv: bool,
    /// Whether it has no rows.
    pub is_template: bool,
    /// The language of its headings and instructions.
    pub language: Language,
}

/// Responds with the inventory as an attachment.
pub async fn download(app: &App, wanted: Download) -> ApiResult<Response> {
    let Download { is_csv, is_template, language } = wanted;
    let publisher = app.publisher.clone();
    let file = blocking_large(move || -> ApiResult<Vec<u8>> {
        let rows = if is_template { Vec::new() } else { publisher.inventory_rows(language)? };
        if is_csv {
            return Ok(inventory::to_csv(&rows, language).into_bytes());
        }
        workbook(&rows, language).map_err(|error| ApiError::internal(&error))
    })
    .await?;
    let name = if is_template { words("mall", "template") } else { words("katalog", "inventory") };
    let (extension, media_type) = if is_csv { ("csv", csv::MEDIA_TYPE) } else { ("xlsx", XLSX) };
    let disposition = format!("attachment; filename=\"{}.{extension}\"", name.text(language));
    let headers = [(CONTENT_TYPE, media_type.to_owned()), (CONTENT_DISPOSITION, disposition)];
    Ok((headers, file).into_response())
}

fn text_format() -> Format {
    Format::new().set_num_format("@").set_text_wrap().set_align(FormatAlign::Top)
}

fn workbook(rows: &[Vec<String>], language: Language) -> Result<Vec<u8>, XlsxError> {
    let columns = inventory::template(language);
    let text = text_format();
    let bold = text_format().set_bold();

    let mut datasets = Worksheet::new();
    let mut lists = Worksheet::new();
    let lists_name = LISTS_SHEET.text(language);
    datasets.set_name(DATASETS_SHEET.text(language))?.set_freeze_panes(1, 1)?;
    lists.set_name(lists_name)?;

    let mut list_index = 0_u16;
    for (index, column) in (0_u16..).zip(&columns) {
        datasets.set_column_format(index, &text)?.set_column_width(index, 32)?;
        datasets.write_string_with_format(0, index, column.name, &bold)?;
        if column.choices.is_empty() {
            continue;
        }

        let choice_cells = write_choices(&mut lists, lists_name, list_index, column)?;
        list_index += 1;
        // The list only suggests: a cell may have several values, or a URL.
        let suggestions =
            DataValidation::new().allow_list_formula(choice_cells).show_error_message(false);
        let last_row = u32::try_from(ROWS_MAX).unwrap_or(u32::MAX);
        datasets.add_data_validation(1, index, last_row, index, &suggestions)?;
    }

    for (row, cells) in (1_u32..).zip(rows) {
        for (index, cell) in (0_u16..).zip(cells).filter(|(_, cell)| !cell.is_empty()) {
            datasets.write_string_with_format(row, index, cell, &text)?;
        }
    }

    let mut workbook = Workbook::new();
    workbook.push_worksheet(datasets);
    workbook.push_worksheet(instructions(&columns, language)?);
    workbook.push_worksheet(lists);
    workbook.save_to_buffer()
}

/// Writes a column's choices into the column `index` of a sheet, and returns a reference to them.
fn write_choices(
    sheet: &mut Worksheet,
    sheet_name: &str,
    index: u16,
    column: &TemplateColumn,
) -> Result<Formula, XlsxError> {
    let text = text_format();
    let bold = text_format().set_bold();
    sheet.set_column_width(index, 40)?.write_string_with_format(0, index, column.name, &bold)?;
    for (row, choice) in (1_u32..).zip(&column.choices) {
        sheet.write_string_with_format(row, index, choice, &text)?;
    }

    // Row numbers in a formula start at 1, and the heading comes first.
    let letter = column_number_to_name(index);
    let last_row = column.choices.len() + 1;
    Ok(Formula::new(format!("={sheet_name}!${letter}$2:${letter}${last_row}")))
}

fn instructions(columns: &[TemplateColumn], language: Language) -> Result<Worksheet, XlsxError> {
    let text = text_format();
    let bold = text_format().set_bold();
    let mut sheet = Worksheet::new();
    sheet.set_name(INSTRUCTIONS_SHEET.text(language))?;
    sheet.set_column_width(0, 28)?.set_column_width(1, 100)?;

    let general = INSTRUCTIONS.iter().map(|line| ("", line.text(language)));
    let blank_line = ("", "");
    let of_columns = columns.iter().map(|column| (column.name, column.instruction));
    let lines = general.chain([blank_line]).chain(of_columns);
    for (row, (name, instruction)) in (0_u32..).zip(lines) {
        sheet.write_string_with_format(row, 0, name, &bold)?;
        sheet.write_string_with_format(row, 1, instruction, &text)?;
    }
    Ok(sheet)
}
