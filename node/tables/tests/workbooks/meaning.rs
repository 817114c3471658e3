//! Number formats, text cells and the choice of the main sheet, in every workbook format.

use dela_tables::{Kind, Table};

use super::{xlsx_with_sheet, zip_archive};
use crate::workbooks::writer::{Cell, Sheet, Style, text_cell, workbook_in_each_format, xlsx};
use crate::{
    assert_contains, assert_has_warning, column_kind, data_rows, read_table, read_tables,
    read_with_schema, table_sources, title_header_and_rows, warning_codes,
};

/// Returns a sheet with names of places in its first column, and `values` in its second.
fn sheet_with_values(values: impl IntoIterator<Item = Cell>) -> Sheet<'static> {
    let places = ["Ort", "Provby", "Exempelby", "Ängsby"].map(text_cell);
    let values = [text_cell("Värde")].into_iter().chain(values);
    ("Blad1", places.into_iter().zip(values).map(|pair| <[Cell; 2]>::from(pair).into()).collect())
}

fn sheet_with_numbers(values: [f64; 3], style: Style) -> Sheet<'static> {
    sheet_with_values(values.map(|value| Cell::Number(value, style)))
}

fn second_column(table: &Table) -> Vec<&str> {
    (0..table.rows()).map(|row| table.columns()[1].value(row)).collect()
}

fn sheet_order(bytes: &[u8]) -> Vec<String> {
    table_sources(&read_tables(bytes))
}

#[test]
fn percentages_and_codes_are_read_as_shown() {
    for (style, stored, shown, kind) in [
        (Style::Percent, [0.875, 0.57, 1.0], ["87.5%", "57%", "100%"], Kind::Number),
        (Style::Industry, [1.11, 62.01, 47.1], ["01.110", "62.010", "47.100"], Kind::Code),
        (Style::General, [1.25, 1.125, 3.0], ["1.25", "1.125", "3"], Kind::Number),
    ] {
        for (format, bytes) in workbook_in_each_format(&[sheet_with_numbers(stored, style)]) {
            let table = read_table(&bytes);

            let column = &table.columns()[1];
            assert_eq!(second_column(&table), shown, "{format}");
            assert_eq!(column.kind(), kind, "{format}");
            assert_eq!(column.unit(), (style == Style::Percent).then_some("%"), "{format}");
            assert_eq!(table.notes(), [], "{format}");
        }
    }
}

#[test]
fn postal_codes_are_read_as_shown() {
    let sheet = sheet_with_numbers([1234.0, 98_765.0, 0.0], Style::PostalCode);

    for (format, bytes) in workbook_in_each_format(&[sheet]) {
        assert_eq!(second_column(&read_table(&bytes)), ["012 34", "987 65", "000 00"], "{format}");
    }
}

#[test]
fn scaled_numbers_have_the_magnitude_of_the_sheet_or_a_warning() {
    let stored = [1_234_567.0, -2_000.0, 500.0];
    let in_thousands = ["1234.567", "-2", "0.5"];
    let unscaled = ["1234567", "-2000", "500"];

    for (style, expected, warnings) in [
        (Style::Thousands, in_thousands, &[][..]),
        (Style::ThousandsWithUnit, in_thousands, &["scaled-numbers"]),
        (Style::Abbreviated, unscaled, &["scaled-numbers"]),
    ] {
        for (format, bytes) in workbook_in_each_format(&[sheet_with_numbers(stored, style)]) {
            let table = read_table(&bytes);

            assert_eq!(second_column(&table), expected, "{format}, {style:?}");
            assert_eq!(warning_codes(&table), warnings, "{format}, {style:?}");
            assert_contains(&table.notes()[0].english, "cells: 3, starting at B2");
        }
    }
}

#[test]
fn formats_are_inherited_from_columns_and_parent_styles() {
    // The second column has the style "c", which leads through "Tkr" and "N" to "P": thousands.
    let styles = r#"<number-style name="P"><number display-factor="1000"/></number-style>
        <text-style name="N"><text-content/><map condition="value()&gt;0" apply-style-name="P"/></text-style>
        <style name="Tkr" family="table-cell" data-style-name="N"/>"#;
    let content = r#"<style name="c" family="table-cell" parent-style-name="Tkr"/>
        <table name="Blad1"><table-column/><table-column default-cell-style-name="c"/>
        <table-row><table-cell><p>Antal</p></table-cell><table-cell><p>Belopp</p></table-cell></table-row>
        <table-row><table-cell value-type="float" value="2500" number-columns-repeated="1"/>
        <table-cell value-type="float" value="2500"/></table-row></table>"#;
    let ods =
        zip_archive(&[("styles.xml", styles.as_bytes()), ("content.xml", content.as_bytes())]);

    assert_eq!(data_rows(&read_table(&ods)), ["2500|2.5"]);
}

#[test]
fn formats_are_inherited_in_spreadsheet_xml() {
    let xml = r#"<Workbook xmlns="urn:schemas-microsoft-com:office:spreadsheet">
        <Style ID="p"><NumberFormat Format="Percent"/></Style><Style ID="c" Parent="p"/>
        <Worksheet Name="Blad1"><Column Index="2" StyleID="c"/>
        <Row><Cell><Data Type="String">Kvot</Data></Cell><Cell><Data Type="String">Andel</Data></Cell></Row>
        <Row><Cell><Data Type="Number">0.5</Data></Cell><Cell><Data Type="Number">0.5</Data></Cell></Row>
        </Worksheet></Workbook>"#;
    assert_eq!(title_header_and_rows(&read_tables(xml.as_bytes())[0])[2], "0.5|50%");
}

#[test]
fn text_with_an_ambiguous_mark_is_not_taken_for_a_number() {
    let page = "<table><tr><th>Ort<th>Värde<tr><td>Provby<td>1,250<tr><td>Ängsby<td>2,375</table>";
    let files =
        workbook_in_each_format(&[sheet_with_values(["1,250", "2,375", "3"].map(text_cell))]);

    for (format, bytes) in files.into_iter().chain([("html", page.as_bytes().to_vec())]) {
        let table = read_table(&bytes);

        assert_eq!(column_kind(&table, "Värde"), Kind::Text, "{format}");
        assert_eq!(warning_codes(&table), ["ambiguous-number"], "{format}");
    }
}

#[test]
fn a_year_as_a_text_heading_casts_no_doubt_on_numeric_cells() {
    let (name, mut rows) = sheet_with_numbers([1.125, 2.375, 3.625], Style::General);
    rows[0][1] = text_cell("2024 års kvot");

    for (format, bytes) in workbook_in_each_format(&[(name, rows)]) {
        let table = read_table(&bytes);

        assert_eq!(table.columns()[1].kind(), Kind::Number, "{format}");
        assert_eq!(table.warnings(), [], "{format}");
    }
}

#[test]
fn the_workbook_part_may_be_anywhere_in_the_package() {
    let sheets = [sheet_with_numbers([0.5, 0.25, 1.0], Style::Percent)];
    for path in ["workbook.xml", "xl/bok.xml", "a/b/c.xml"] {
        let table = read_table(&xlsx(&sheets, path));

        assert_eq!(second_column(&table), ["50%", "25%", "100%"], "{path}");
    }
}

fn text_rows(lines: &[&str]) -> Vec<Vec<Cell>> {
    lines.iter().map(|line| line.split('|').map(text_cell).collect()).collect()
}

/// Returns a sheet of data with the columns `Ort` and `Värde`.
fn data_sheet(name: &str) -> Sheet<'_> {
    (name, sheet_with_numbers([1.0, 2.0, 3.0], Style::General).1)
}

#[test]
fn a_first_sheet_of_documentation_changes_places_with_the_first_sheet_of_data() {
    let column_descriptions = text_rows(&["Namn|Text", "ORT|Platsens namn", "Värde|Antal besök"]);
    let prose =
        text_rows(&["Besök på badplatserna i Provby", "Frågor besvaras av kommunens växel."]);
    let facts = text_rows(&["Uppgift|Svar", "Källa|Provby kommun", "Kontakt|Växeln"]);

    for (name, rows) in [
        ("Blad0", column_descriptions),
        ("Blad0", prose),
        ("Om statistiken", facts.clone()),
        ("Blad0", facts),
    ] {
        let sheets = [(name, rows), data_sheet("B"), data_sheet("A")];

        for (format, bytes) in workbook_in_each_format(&sheets) {
            assert_eq!(sheet_order(&bytes), ["B", name, "A"], "{format}");
        }
    }
}

#[test]
fn a_first_sheet_with_numbers_keeps_its_place_whatever_its_name() {
    let summary = ("Blad0", text_rows(&["Mått|Summa", "Ort|3", "Värde|6"]));

    for (name, rows) in [summary, data_sheet("Information")] {
        let sheets = [(name, rows), data_sheet("B"), data_sheet("A")];

        for (format, bytes) in workbook_in_each_format(&sheets) {
            assert_eq!(sheet_order(&bytes), [name, "B", "A"], "{format}");
        }
    }
}

#[test]
fn sheets_with_the_same_name_have_sources_of_their_own() {
    let ones = sheet_with_numbers([1.0; 3], Style::General);
    let twos = sheet_with_numbers([2.0; 3], Style::General);

    for (format, bytes) in workbook_in_each_format(&[ones, twos]) {
        assert_eq!(sheet_order(&bytes), ["Blad1", "Blad1 (2)"], "{format}");

        let schema_of_second = read_tables(&bytes)[1].schema();
        assert_eq!(second_column(&read_with_schema(&bytes, schema_of_second)), ["2"; 3]);
    }
}

#[test]
fn the_tables_of_a_web_page_are_numbered() {
    let page = "<table><tr><th>Ort<th>Antal<tr><td>Provby<td>1</table>".repeat(3);

    assert_eq!(sheet_order(page.as_bytes()), ["", "2", "3"]);
}

#[test]
fn a_sheet_that_ends_early_gives_its_rows_and_a_warning() {
    // Both sheets have a header and one row, but no closing tags.
    let xlsx_row =
        |text| format!(r#"<row><c t="str"><v>{text}</v></c><c t="str"><v>{text}2</v></c></row>"#);
    let xlsx_sheet = format!("<worksheet><sheetData>{}{}", xlsx_row("a"), xlsx_row("b"));
    let ods_row = |text| format!("<table-row><table-cell><p>{text}</p></table-cell></table-row>");
    let ods_sheet = format!("<table>{}{}", ods_row("a"), ods_row("b"));

    let xlsx = xlsx_with_sheet(xlsx_sheet.as_bytes());
    let ods = zip_archive(&[("content.xml", ods_sheet.as_bytes())]);
    for table in [read_table(&xlsx), read_table(&ods)] {
        assert_eq!(table.rows(), 1);
        assert_has_warning(&table, "sheet-cut-off");
    }
}

#[test]
fn inline_strings_line_ends_and_iso_dates_are_read_as_excel_reads_them() {
    let sheet = "<row><c t='str'><v>Nr</v></c><c t='str'><v>Text</v></c><c t='str'><v>Tid</v></c></row>\
        <row><c t='inlineStr'><v>1.0</v><is><t>1.</t></is></c><c t='str'><v>a\r\nb</v></c>\
        <c t='d'><v>2024-01-31T10:10:10</v></c></row>";
    assert_eq!(
        title_header_and_rows(&read_tables(&xlsx_with_sheet(sheet.as_bytes()))[0])[2],
        "1.|a\nb|2024-01-31 10:10:10"
    );
}
