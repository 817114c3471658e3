//! Writes the empty workbook that a publisher fills in to follow a specification.
//!
//! Invariants: no cell is a formula. No sheet is hidden, because the privacy check would refuse the
//! filled-in file. Only the first sheet has the specification's columns as its header, so the
//! others never join a combined table.

use dela_catalogue::language::{Language, Words, words};
use dela_tables::Kind;
use dela_tables::specification::{Definition, Format as Form, Term};
use rust_xlsxwriter::{
    DataValidation, DataValidationErrorStyle, Format, FormatAlign, Formula, IgnoreError, Workbook,
    Worksheet, XlsxError,
};

/// The index of a sheet's last row.
const LAST_ROW: u32 = 1_048_575;

/// Texts are cut to this many characters, which always fit a cell.
const CELL_CHARS_MAX: usize = 16_000;

/// The narrowest and the widest column of the data sheet, in characters.
const WIDTH_CHARS_MIN: u8 = 20;
const WIDTH_CHARS_MAX: u8 = 50;

/// The number format that keeps a cell as text.
const TEXT_FORMAT: &str = "@";

const GUIDE_SHEET: Words = words("Instruktioner", "Instructions");
const LISTS_SHEET: Words = words("Teckenförklaring", "Legend");
const GUIDE_HEADER: [Words; 4] = [
    words("Kolumn i mallen", "Template column"),
    words("Måste fyllas i", "Must be filled in"),
    words("Så skrivs värdet", "How to write the value"),
    words("Förklaring till kolumnen", "Explanation of the column"),
];
const LISTS_HEADER: [Words; 2] =
    [words("Kolumn i mallen", "Template column"), words("Tillåtet värde", "Allowed value")];
const YES: Words = words("ja", "yes");
const NO: Words = words("nej", "no");

/// Returns the workbook: a data sheet, a sheet that explains its columns, and the allowed values.
/// `about` names the specification.
pub(super) fn workbook(
    definition: &Definition,
    about: &str,
    language: Language,
) -> Result<Workbook, XlsxError> {
    let mut data = Worksheet::new();
    data.set_name("Data")?.set_freeze_panes(1, 0)?;
    let mut legend = Legend::new(language)?;

    for (column, term) in (0_u16..).zip(&definition.columns) {
        add_data_column(&mut data, column, term)?;
        let choices = choices(term, language);
        if choices.is_empty() {
            continue;
        }

        let choice_cells = legend.add_choices(term, &choices)?;
        // A deviating value is marked in the combined table, so the list only warns.
        let drop_down = DataValidation::new()
            .allow_list_formula(choice_cells)
            .set_error_style(DataValidationErrorStyle::Warning);
        data.add_data_validation(1, column, LAST_ROW, column, &drop_down)?;
    }

    let mut workbook = Workbook::new();
    workbook.push_worksheet(data);
    workbook.push_worksheet(guide_sheet(definition, about, language)?);
    if legend.choice_count > 0 {
        workbook.push_worksheet(legend.sheet);
    }
    Ok(workbook)
}

/// Sets a column's heading, width and cell format.
fn add_data_column(sheet: &mut Worksheet, column: u16, term: &Term) -> Result<(), XlsxError> {
    let heading_format = Format::new().set_num_format(TEXT_FORMAT).set_bold();
    let padded_width = u8::try_from(term.name.chars().count() + 3).unwrap_or(u8::MAX);
    sheet.set_column_width(column, padded_width.clamp(WIDTH_CHARS_MIN, WIDTH_CHARS_MAX))?;
    sheet.set_column_format(column, &Format::new().set_num_format(number_format(term)))?;
    sheet.write_string_with_format(0, column, cut_to_cell(&term.name), &heading_format)?;

    if number_format(term) == TEXT_FORMAT {
        // Otherwise Excel offers to convert codes to numbers, which drops their zeros.
        sheet.ignore_error_range(1, column, LAST_ROW, column, IgnoreError::NumberStoredAsText)?;
    }
    Ok(())
}

/// The sheet with the allowed values, which the drop-down lists refer to.
struct Legend {
    sheet: Worksheet,
    name: &'static str,
    choice_count: u32,
}

impl Legend {
    fn new(language: Language) -> Result<Self, XlsxError> {
        let name = LISTS_SHEET.text(language);
        let mut sheet = Worksheet::new();
        sheet.set_name(name)?.set_column_width(0, 32)?.set_column_width(1, 60)?;
        write_row(&mut sheet, 0, &LISTS_HEADER.map(|heading| heading.text(language)))?;
        Ok(Self { sheet, name, choice_count: 0 })
    }

    /// Appends a column's allowed values, and returns a reference to their cells.
    fn add_choices(&mut self, term: &Term, choices: &[&str]) -> Result<Formula, XlsxError> {
        // Row numbers in a formula start at 1, and the header comes first.
        let first_row = self.choice_count + 2;
        for choice in choices {
            self.choice_count += 1;
            write_row(&mut self.sheet, self.choice_count, &[&term.name, choice])?;
        }
        let last_row = self.choice_count + 1;
        Ok(Formula::new(format!("='{}'!$B${first_row}:$B${last_row}", self.name)))
    }
}

/// Returns a column's cell format. A year or a month typed into a date cell would become a day.
fn number_format(term: &Term) -> &'static str {
    match (term.kind, term.format) {
        _ if !term.allowed.is_empty() => TEXT_FORMAT,
        (Kind::Number, _) => "General",
        (Kind::Date, Form::Day) => "yyyy-mm-dd",
        (Kind::Date, Form::Moment) => "yyyy-mm-dd hh:mm:ss",
        _ => TEXT_FORMAT,
    }
}

fn choices(term: &Term, language: Language) -> Vec<&str> {
    if term.allowed.is_empty() && term.kind == Kind::Boolean {
        return vec![YES.text(language), NO.text(language)];
    }
    term.allowed.iter().map(String::as_str).collect()
}

fn guide_sheet(
    definition: &Definition,
    about: &str,
    language: Language,
) -> Result<Worksheet, XlsxError> {
    let mut sheet = Worksheet::new();
    sheet.set_name(GUIDE_SHEET.text(language))?.set_freeze_panes(1, 0)?;
    for (column, width) in (0_u16..).zip([32, 18, 36, 90]) {
        sheet.set_column_width(column, width)?;
    }
    write_row(&mut sheet, 0, &GUIDE_HEADER.map(|name| name.text(language)))?;

    let mut row = 0;
    for term in &definition.columns {
        row += 1;
        let required = if term.is_required { YES } else { NO }.text(language);
        let texts = term.title.iter().chain(&term.description).map(String::as_str);
        let text = texts.collect::<Vec<_>>().join("\n");
        write_row(&mut sheet, row, &[&term.name, required, &notation(term, language), &text])?;
    }

    let label = words("(specifikation)", "(specification)").text(language);
    write_row(&mut sheet, row + 1, &[label, "", "", about])?;
    Ok(sheet)
}

/// Describes how a column's values are written.
fn notation(term: &Term, language: Language) -> String {
    let form = match (term.kind, term.format) {
        _ if !term.allowed.is_empty() => words("välj i listan", "choose from the list"),
        (Kind::Boolean, _) => words("ja eller nej", "yes or no"),
        (Kind::Code, _) => words("kod, med inledande nollor", "code, with any leading zeros"),
        (_, Form::Integer) => words("heltal", "whole number"),
        (Kind::Number, _) => words("tal", "number"),
        (_, Form::Moment) => {
            words("datum och tid: 2026-01-31 08:30", "date and time: 2026-01-31 08:30")
        }
        (_, Form::Month) => words("månad: 2026-01", "month: 2026-01"),
        (Kind::Date, _) => words("datum: 2026-01-31", "date: 2026-01-31"),
        (_, Form::Uri) => words("webbadress", "URL"),
        (_, Form::Email) => words("e-postadress", "email address"),
        (_, Form::Point) => words("longitud, latitud", "longitude, latitude"),
        (Kind::Geometry, _) => words("GeoJSON eller WKT", "GeoJSON or WKT"),
        _ => words("text", "text"),
    };

    let mut parts = vec![form.text(language).to_owned()];
    if let Some(unit) = &term.unit {
        parts.push(format!("({unit})"));
    }
    if let Some(minimum) = &term.constraints.minimum {
        parts.push(format!("≥ {minimum}"));
    }
    if let Some(maximum) = &term.constraints.maximum {
        parts.push(format!("≤ {maximum}"));
    }
    parts.join(" ")
}

/// Writes a row of text cells. The first row is bold.
fn write_row(sheet: &mut Worksheet, row: u32, cells: &[&str]) -> Result<(), XlsxError> {
    let text =
        Format::new().set_num_format(TEXT_FORMAT).set_text_wrap().set_align(FormatAlign::Top);
    let format = if row == 0 { text.set_bold() } else { text };
    for (column, cell) in (0_u16..).zip(cells) {
        sheet.write_string_with_format(row, column, cut_to_cell(cell), &format)?;
    }
    Ok(())
}

fn cut_to_cell(text: &str) -> String {
    text.chars().take(CELL_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use dela_tables::{Hint, TableFile, findings, read};

    use super::*;

    const SCHEMA: &str = r#"{"fields": [
        {"name": "source", "type": "string", "constraints": {"required": true}},
        {"name": "name", "type": "string", "description": "=1+1"},
        {"name": "depth", "type": "number"},
        {"name": "updated", "type": "date"},
        {"name": "pier", "type": "boolean"},
        {"name": "water", "type": "string", "constraints": {"enum": ["lake", "sea", "=A1"]}}
    ]}"#;

    /// Enters one row in the template for [`SCHEMA`], and returns the tables of the saved workbook.
    fn fill_in_template(definition: &Definition, language: Language) -> Vec<dela_tables::Table> {
        let mut workbook = workbook(definition, "Beaches", language).unwrap();
        let sheet = workbook.worksheet_from_index(0).unwrap();
        sheet.write_string(1, 0, "0163").unwrap().write_string(1, 1, "Ekudden").unwrap();
        // As in a spreadsheet, the cells take the formats of their columns. 46,053 is 2026-01-31.
        sheet.write_number(1, 2, 2.5).unwrap().write_number(1, 3, 46_053).unwrap();
        sheet.write_string(1, 4, YES.text(language)).unwrap();
        sheet.write_string(1, 5, "lake").unwrap();
        read(&workbook.save_to_buffer().unwrap(), Hint::default()).unwrap()
    }

    fn has_cell(table: &dela_tables::Table, text: &str) -> bool {
        (0..table.rows()).any(|row| table.row(row).any(|cell| cell == text))
    }

    #[test]
    fn a_filled_in_template_conforms() {
        let (definition, _) = Definition::import(SCHEMA.as_bytes(), &[]).unwrap();
        let entered_row = ["0163", "Ekudden", "2.5", "2026-01-31", "true", "lake"];

        for language in [Language::Swedish, Language::English] {
            let sheets = fill_in_template(&definition, language);
            assert_eq!(findings(&sheets), []);

            let conformed = definition.conform(&TableFile::of(&sheets[0])).unwrap();
            assert_eq!(conformed.report.rows, 1);
            assert_eq!(conformed.report.deviating_rows, 0);
            let row: Vec<&str> = conformed.part.row(0).take(entered_row.len()).collect();
            assert_eq!(row, entered_row);
        }
    }

    #[test]
    fn the_help_sheets_of_a_template_are_plain_text_and_never_taken_for_data() {
        let (definition, _) = Definition::import(SCHEMA.as_bytes(), &[]).unwrap();

        for language in [Language::Swedish, Language::English] {
            let sheets = fill_in_template(&definition, language);
            let [_data, descriptions, choices] = &sheets[..] else { panic!("not three sheets") };

            // The schema has a description and a choice that look like formulas.
            assert!(has_cell(descriptions, "=1+1"));
            assert!(has_cell(choices, "=A1"));
            for sheet in [descriptions, choices] {
                let mapping = definition.mapping(TableFile::of(sheet).schema());
                assert!(!mapping.is_usable(&definition), "{}", sheet.source());
            }
        }
    }
}
