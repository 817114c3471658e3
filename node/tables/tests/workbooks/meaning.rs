//! Number formats, text cells and the choice of the main sheet, in every workbook format.

use dela_tables::{Hint, Kind, Table, read_with};

use super::writer::{Cell, Sheet, Style, text, workbooks, xlsx};
use super::{packed, workbook};
use crate::{shown, tables, warning_codes};

/// Returns a sheet with names of places in its first column, and `values` in its second.
fn sheet(values: impl IntoIterator<Item = Cell>) -> Sheet<'static> {
    let places = ["Ort", "Provby", "Exempelby", "Ängsby"].map(text);
    let values = [text("Värde")].into_iter().chain(values);
    ("Blad1", places.into_iter().zip(values).map(|pair| <[Cell; 2]>::from(pair).into()).collect())
}

fn numbers(values: [f64; 3], style: Style) -> Sheet<'static> {
    sheet(values.map(|value| Cell::Number(value, style)))
}

fn values(table: &Table) -> Vec<&str> {
    (0..table.rows()).map(|row| table.columns()[1].value(row)).collect()
}

fn sources(bytes: &[u8]) -> Vec<String> {
    tables(bytes).iter().map(|table| table.schema().source).collect()
}

#[test]
fn percentages_and_codes_are_read_as_shown() {
    for (style, stored, expected, kind) in [
        (Style::Percent, [0.875, 0.57, 1.0], ["87.5%", "57%", "100%"], Kind::Number),
        (Style::Industry, [1.11, 62.01, 47.1], ["01.110", "62.010", "47.100"], Kind::Code),
        (Style::General, [1.25, 1.125, 3.0], ["1.25", "1.125", "3"], Kind::Number),
    ] {
        for (format, bytes) in workbooks(&[numbers(stored, style)]) {
            let table = &tables(&bytes)[0];
            let column = &table.columns()[1];
            assert_eq!((values(table), column.kind()), (expected.to_vec(), kind), "{format}");
            assert_eq!(column.unit(), (style == Style::Percent).then_some("%"), "{format}");
            assert_eq!(table.notes(), [], "{format}");
        }
    }
    for (format, bytes) in workbooks(&[numbers([1234.0, 98_765.0, 0.0], Style::PostalCode)]) {
        assert_eq!(values(&tables(&bytes)[0]), ["012 34", "987 65", "000 00"], "{format}");
    }
}

#[test]
fn scaled_numbers_have_the_magnitude_of_the_sheet_or_a_warning() {
    let scaled = ["1234.567", "-2", "0.5"];
    let stored = ["1234567", "-2000", "500"];
    for (style, expected, warnings) in [
        (Style::Thousands, scaled, &[][..]),
        (Style::ThousandsWithUnit, scaled, &["scaled-numbers"]),
        (Style::Abbreviated, stored, &["scaled-numbers"]),
    ] {
        for (format, bytes) in workbooks(&[numbers([1_234_567.0, -2_000.0, 500.0], style)]) {
            let table = &tables(&bytes)[0];
            assert_eq!(values(table), expected, "{format}, {style:?}");
            assert_eq!(warning_codes(table), warnings, "{format}, {style:?}");
            assert!(table.notes()[0].english.contains("cells: 3, starting at B2"), "{format}");
        }
    }
}

#[test]
fn formats_are_inherited_from_columns_and_parent_styles() {
    let styles = r#"<number-style name="P"><number display-factor="1000"/></number-style>
        <text-style name="N"><text-content/><map condition="value()&gt;0" apply-style-name="P"/></text-style>
        <style name="Tkr" family="table-cell" data-style-name="N"/>"#;
    let content = r#"<style name="c" family="table-cell" parent-style-name="Tkr"/>
        <table name="Blad1"><table-column/><table-column default-cell-style-name="c"/>
        <table-row><table-cell><p>Antal</p></table-cell><table-cell><p>Belopp</p></table-cell></table-row>
        <table-row><table-cell value-type="float" value="2500" number-columns-repeated="1"/>
        <table-cell value-type="float" value="2500"/></table-row></table>"#;
    let ods = packed(&[("styles.xml", styles.as_bytes()), ("content.xml", content.as_bytes())]);
    assert_eq!(shown(&tables(&ods)[0])[2], "2500|2.5");
}

#[test]
fn formats_are_inherited_in_spreadsheet_xml() {
    let xml = r#"<Workbook xmlns="urn:schemas-microsoft-com:office:spreadsheet">
        <Style ID="p"><NumberFormat Format="Percent"/></Style><Style ID="c" Parent="p"/>
        <Worksheet Name="Blad1"><Column Index="2" StyleID="c"/>
        <Row><Cell><Data Type="String">Kvot</Data></Cell><Cell><Data Type="String">Andel</Data></Cell></Row>
        <Row><Cell><Data Type="Number">0.5</Data></Cell><Cell><Data Type="Number">0.5</Data></Cell></Row>
        </Worksheet></Workbook>"#;
    assert_eq!(shown(&tables(xml.as_bytes())[0])[2], "0.5|50%");
}

#[test]
fn text_with_an_ambiguous_mark_is_not_taken_for_a_number() {
    let page = "<table><tr><th>Ort<th>Värde<tr><td>Provby<td>1,250<tr><td>Ängsby<td>2,375</table>";
    let files = workbooks(&[sheet(["1,250", "2,375", "3"].map(text))]);
    for (format, bytes) in files.into_iter().chain([("html", page.as_bytes().to_vec())]) {
        let table = &tables(&bytes)[0];
        let found = (table.columns()[1].kind(), warning_codes(table));
        assert_eq!(found, (Kind::Text, vec!["ambiguous-number"]), "{format}");
    }
}

#[test]
fn a_year_as_a_text_heading_casts_no_doubt_on_numeric_cells() {
    let (name, mut rows) = numbers([1.125, 2.375, 3.625], Style::General);
    rows[0][1] = text("2024 års kvot");
    for (format, bytes) in workbooks(&[(name, rows)]) {
        let table = &tables(&bytes)[0];
        assert_eq!(
            (table.columns()[1].kind(), warning_codes(table)),
            (Kind::Number, vec![]),
            "{format}"
        );
    }
}

#[test]
fn the_workbook_part_may_be_anywhere_in_the_package() {
    let sheets = [numbers([0.5, 0.25, 1.0], Style::Percent)];
    for path in ["workbook.xml", "xl/bok.xml", "a/b/c.xml"] {
        assert_eq!(values(&tables(&xlsx(&sheets, path))[0]), ["50%", "25%", "100%"], "{path}");
    }
}

#[test]
fn documentation_is_not_the_main_table_and_other_sheets_keep_their_order() {
    let rows = |lines: &[&str]| -> Vec<Vec<Cell>> {
        lines.iter().map(|line| line.split('|').map(text).collect()).collect()
    };
    let data = |name| (name, numbers([1.0, 2.0, 3.0], Style::General).1);
    let fields = rows(&["Namn|Text", "ORT|Platsens namn", "Värde|Antal besök"]);
    let prose = rows(&["Besök på badplatserna i Provby", "Frågor besvaras av kommunens växel."]);
    let facts = rows(&["Uppgift|Svar", "Källa|Provby kommun", "Kontakt|Växeln"]);
    let summary = rows(&["Mått|Summa", "Ort|3", "Värde|6"]);
    for (first, is_moved) in [
        (("Blad0", fields), true),
        (("Blad0", prose), true),
        (("Om statistiken", facts.clone()), true),
        (("Blad0", facts), true),
        (("Blad0", summary), false),
        (data("Information"), false),
    ] {
        let name = first.0;
        // Documentation changes places with the first sheet of data.
        let expected = if is_moved { ["B", name, "A"] } else { [name, "B", "A"] };
        for (format, bytes) in workbooks(&[first, data("B"), data("A")]) {
            assert_eq!(sources(&bytes), expected, "{format}");
        }
    }
}

#[test]
fn tables_with_the_same_name_have_sources_of_their_own() {
    for (format, bytes) in workbooks(&[1.0, 2.0].map(|value| numbers([value; 3], Style::General))) {
        assert_eq!(sources(&bytes), ["Blad1", "Blad1 (2)"], "{format}");
        let second = tables(&bytes)[1].schema();
        assert_eq!(values(&read_with(&bytes, Hint::default(), &[second]).unwrap()[0]), ["2"; 3]);
    }
    let page = "<table><tr><th>Ort<th>Antal<tr><td>Provby<td>1</table>".repeat(3);
    assert_eq!(sources(page.as_bytes()), ["", "2", "3"]);
}

#[test]
fn a_sheet_that_ends_early_gives_its_rows_and_a_warning() {
    let row =
        |text| format!(r#"<row><c t="str"><v>{text}</v></c><c t="str"><v>{text}2</v></c></row>"#);
    let xlsx = workbook(format!("<worksheet><sheetData>{}{}", row("a"), row("b")).as_bytes());
    let row = |text| format!("<table-row><table-cell><p>{text}</p></table-cell></table-row>");
    let ods = packed(&[("content.xml", format!("<table>{}{}", row("a"), row("b")).as_bytes())]);
    for bytes in [xlsx, ods] {
        let table = &tables(&bytes)[0];
        assert_eq!(table.rows(), 1);
        assert!(warning_codes(table).contains(&"sheet-cut-off"), "{:?}", table.warnings());
    }
}

#[test]
fn inline_strings_line_ends_and_iso_dates_are_read_as_excel_reads_them() {
    let sheet = "<row><c t='str'><v>Nr</v></c><c t='str'><v>Text</v></c><c t='str'><v>Tid</v></c></row>\
        <row><c t='inlineStr'><v>1.0</v><is><t>1.</t></is></c><c t='str'><v>a\r\nb</v></c>\
        <c t='d'><v>2024-01-31T10:10:10</v></c></row>";
    assert_eq!(shown(&tables(&workbook(sheet.as_bytes()))[0])[2], "1.|a\nb|2024-01-31 10:10:10");
}
