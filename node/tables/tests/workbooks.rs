//! Tests with workbooks from various programs, and with zip bombs.

mod meaning;
pub(crate) mod writer;

use std::fmt::Write as _;
use std::io::Write as _;

use dela_tables::{Hidden, Hint, Kind, Table, findings, read};

use crate::privacy::privacy_findings;
use crate::{
    assert_contains, assert_has_note, assert_single_message, column_kinds, read_error, read_table,
    read_tables, title_header_and_rows,
};

/// Returns a zip archive of these files, which may have the same name.
pub(crate) fn zip_archive(files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut list = Vec::new();
    for (name, content) in files {
        let mut encoder =
            flate2::write::DeflateEncoder::new(Vec::new(), flate2::Compression::best());
        encoder.write_all(content).unwrap();
        let content_packed = encoder.finish().unwrap();

        let lengths = [content_packed.len(), content.len()]
            .map(|length| u32::try_from(length).unwrap().to_le_bytes());
        let name_length = u16::try_from(name.len()).unwrap().to_le_bytes();
        let at = u32::try_from(bytes.len()).unwrap().to_le_bytes();
        let mut checksum = flate2::Crc::new();
        checksum.update(content);
        // The local header and the directory share these fields: the version, the flags, the method
        // (8 is deflate), the time, the checksum, both sizes, and the lengths of the name and the
        // extra field.
        let shared = [
            &[20, 0, 0, 0, 8, 0, 0, 0, 0, 0][..],
            &checksum.sum().to_le_bytes(),
            &lengths.concat(),
            &name_length,
            &[0, 0],
        ]
        .concat();

        bytes.extend([b"PK\x03\x04", &*shared, name.as_bytes(), &content_packed].concat());
        list.extend([b"PK\x01\x02\x14\0", &*shared, &[0; 10], &at, name.as_bytes()].concat());
    }

    let count = u16::try_from(files.len()).unwrap().to_le_bytes();
    let length = u32::try_from(list.len()).unwrap();
    let at = u32::try_from(bytes.len()).unwrap();
    bytes.extend(list);
    bytes.extend(
        [
            b"PK\x05\x06\0\0\0\0",
            &count[..],
            &count,
            &length.to_le_bytes(),
            &at.to_le_bytes(),
            &[0, 0],
        ]
        .concat(),
    );
    bytes
}

const BATHS: [&str; 5] = [
    "Badplatser",
    "Kommun|Kod|Dag|Antal|Andel|Öppen",
    "Provby|0164|2024-01-31|1234.5|0.3|TRUE",
    "Exempelby|0020|2024-02-29|7|0.5|FALSE",
    "Ängsby|1480|1999-12-31|-3|1|TRUE",
];

// Written by openpyxl and xlwt. Both files have a hidden row, a hidden column and the hidden sheet
// "Löner". The xlsx file also has a comment, and the xls file has a second sheet with long texts.
const BATHS_XLSX: &[u8] = include_bytes!("fixtures/badplatser.xlsx");
const BATHS_XLS: &[u8] = include_bytes!("fixtures/badplatser.xls");

#[test]
fn hidden_and_empty_sheets_are_no_tables() {
    assert_eq!(read_tables(BATHS_XLSX).len(), 1);
    assert_eq!(read_tables(BATHS_XLS).len(), 2);
}

#[test]
fn a_workbook_gives_its_displayed_values() {
    use Kind::{Boolean, Code, Date, Number, Text};
    for table in [read_table(BATHS_XLSX), read_table(BATHS_XLS)] {
        assert_eq!(title_header_and_rows(&table), BATHS);
        assert_eq!(column_kinds(&table), [Text, Code, Date, Number, Number, Boolean]);
        assert_contains(&table.notes()[0].english, "Badplatser 2024");
    }
}

#[test]
fn a_workbook_reports_its_hidden_row_column_and_sheet() {
    for table in [read_table(BATHS_XLSX), read_table(BATHS_XLS)] {
        for hidden in [Hidden::Rows(1), Hidden::Columns(1), Hidden::Sheet("Löner".to_owned())] {
            assert!(table.hidden().contains(&hidden), "{:?}", table.hidden());
        }
    }
}

#[test]
fn a_comment_is_a_finding_like_the_three_other_kinds_of_hidden_content() {
    let tables = read_tables(BATHS_XLSX);

    assert!(tables[0].hidden().contains(&Hidden::Comments(1)));
    assert_eq!(findings(&tables).len(), 4);
}

#[test]
fn an_xls_text_may_continue_in_the_next_record_with_letters_of_another_width() {
    let long_texts = &read_tables(BATHS_XLS)[1];

    assert_eq!(long_texts.rows(), 60);
    for row in 0..60 {
        let expected = if row % 2 == 0 { "ab" } else { "å–" }.repeat(90) + &row.to_string();
        assert_eq!(long_texts.columns()[1].value(row), expected);
    }
}

const SHEET_WITH_MERGED_CELLS: &str = r#"<worksheet><sheetData>
    <row r="1"><c r="A1" t="inlineStr"><is><t>Kommun</t></is></c><c r="B1" t="inlineStr"><is><t>2023</t></is></c>
        <c r="D1" t="inlineStr"><is><t>2024</t></is></c></row>
    <row r="2"><c r="B2" t="inlineStr"><is><t>Kvinnor</t></is></c><c r="C2" t="inlineStr"><is><t>Män</t></is></c>
        <c r="D2" t="inlineStr"><is><t>Kvinnor</t></is></c><c r="E2" t="inlineStr"><is><t>Män</t></is></c></row>
    <row r="3"><c r="A3" t="inlineStr"><is><t>Provby</t></is></c><c r="B3"><v>1</v></c><c r="C3"><v>2</v></c><c r="D3"><v>3</v></c><c r="E3"><v>4</v></c></row>
    <row r="4"><c r="B4"><v>5</v></c><c r="C4"><v>6</v></c><c r="D4"><v>7</v></c><c r="E4"><v>8</v></c></row>
    </sheetData><mergeCells><mergeCell ref="A1:A2"/><mergeCell ref="B1:C1"/><mergeCell ref="D1:E1"/><mergeCell ref="A3:A4"/></mergeCells></worksheet>"#;

pub(crate) fn xlsx_with_sheet(sheet: &[u8]) -> Vec<u8> {
    xlsx_with("", "", sheet)
}

/// Returns a workbook with something before its list of sheets, and some shared texts.
fn xlsx_with(before: &str, texts: &str, sheet: &[u8]) -> Vec<u8> {
    let book = format!(
        r#"<workbook>{before}<sheets><sheet name="Blad1" sheetId="1" r:id="rId1"/><sheet name="Module1" r:id=""/></sheets></workbook>"#
    );
    zip_archive(&[
        ("xl/workbook.xml", book.as_bytes()),
        ("xl/_rels/workbook.xml.rels", br#"<Relationships><Relationship Id="rId1" Type="x/worksheet" Target="worksheets/sheet1.xml"/>
            <Relationship Id="rId2" Type="x/sharedStrings" Target="SharedStrings.xml"/>
            <Relationship Id="rId3" Type="x/styles" Target="styles.xml"/></Relationships>"#),
        ("xl/sharedStrings.xml", texts.as_bytes()),
        ("xl/styles.xml", br#"<styleSheet><cellXfs><xf numFmtId="0"/><xf numFmtId="14"/></cellXfs></styleSheet>"#),
        ("xl/worksheets/sheet1.xml", sheet),
    ])
}

/// Returns the rows of a sheet; a cell is its place, its form and its value.
fn sheet_xml(rows: &[&[(&str, &str, &str)]]) -> String {
    let cell = |(place, form, value): &(&str, &str, &str)| {
        format!(r#"<c r="{place}" {form}><v>{value}</v></c>"#)
    };
    let row = |cells: &&[_]| format!("<row>{}</row>", cells.iter().map(cell).collect::<String>());
    format!(
        "<worksheet><sheetData>{}</sheetData></worksheet>",
        rows.iter().map(row).collect::<String>()
    )
}

const SHARED_TEXT: &str = r#"t="s""#;
const DATE_FORMAT: &str = r#"s="1""#;

/// Returns a workbook with these settings, whose rows have the code "0164" and a serial date.
fn workbook_of_serial_dates(settings: &str, [first, second]: [&str; 2]) -> Vec<u8> {
    let days = sheet_xml(&[
        &[("A1", SHARED_TEXT, "0"), ("B1", SHARED_TEXT, "1")],
        &[("A2", SHARED_TEXT, "2"), ("B2", DATE_FORMAT, first)],
        &[("A3", SHARED_TEXT, "2"), ("B3", DATE_FORMAT, second)],
    ]);
    let texts = "<sst><si><t>Kod</t></si><si><t>Dag</t></si><si><r><t>01</t></r><r><t>64</t></r></si></sst>";
    xlsx_with(settings, texts, days.as_bytes())
}

#[test]
fn days_count_from_1900_or_1904_as_the_workbook_says() {
    let serial_dates = ["45292", "61.5"];
    let from_1900 = read_table(&workbook_of_serial_dates("", serial_dates));
    let from_1904 =
        read_table(&workbook_of_serial_dates(r#"<workbookPr date1904="1"/>"#, serial_dates));

    assert_eq!(
        title_header_and_rows(&from_1900),
        ["Blad1", "Kod|Dag", "0164|2024-01-01", "0164|1900-03-01 12:00"]
    );
    assert_eq!(
        title_header_and_rows(&from_1904),
        ["Blad1", "Kod|Dag", "0164|2028-01-02", "0164|1904-03-02 12:00"]
    );
}

/// Returns a workbook with one shared text, whose cell A2 refers to the text at `index`.
fn workbook_with_one_shared_text(text: &str, index: &str) -> Vec<u8> {
    let cells = sheet_xml(&[
        &[("A1", SHARED_TEXT, "0"), ("B1", SHARED_TEXT, "0")],
        &[("A2", SHARED_TEXT, index), ("B2", "", "1")],
    ]);
    xlsx_with("", &format!("<sst><si><t>{text}</t></si></sst>"), cells.as_bytes())
}

const TEXT_WITH_ESCAPES: &str = "a_x000D_b_x005F_x000D_";

#[test]
fn a_workbook_that_refers_to_a_missing_shared_text_is_refused() {
    assert_contains(&read_error(&workbook_with_one_shared_text(TEXT_WITH_ESCAPES, "7")), "damaged");
}

#[test]
fn escapes_in_a_shared_text_are_decoded_once() {
    let table = read_table(&workbook_with_one_shared_text(TEXT_WITH_ESCAPES, "0"));

    assert_eq!(table.columns()[0].value(0), "a\rb_x000D_");
}

#[test]
fn a_flipped_bit_almost_always_gives_a_refusal_or_the_same_table() {
    let workbook = workbook_with_one_shared_text(TEXT_WITH_ESCAPES, "0");
    let original = title_header_and_rows(&read_table(&workbook));
    let differs = |table: &Table| title_header_and_rows(table) != original;

    let mut unnoticed = 0;
    for at in 0..workbook.len() {
        let mut changed = workbook.clone();
        changed[at] ^= 1;
        if read(&changed, Hint::default()).is_ok_and(|tables| tables.iter().any(differs)) {
            unnoticed += 1;
        }
    }

    assert!(unnoticed < 20, "{unnoticed} of {} changes give other tables", workbook.len());
}

#[test]
fn formulas_without_results_are_reported() {
    let cells = r#"<worksheet><sheetData><row><c r="A1" t="inlineStr"><is><t>Plats</t></is></c><c r="B1" t="inlineStr"><is><t>Summa</t></is></c></row>
        <row><c r="A2" t="inlineStr"><is><t>X</t></is></c><c r="B2"><f>SUM(C1:C9)</f></c></row>
        <row><c r="A3" t="inlineStr"><is><t>Y</t></is></c><c r="B3"><f>1+1</f><v>2</v></c></row></sheetData></worksheet>"#;

    let table = read_table(&xlsx_with_sheet(cells.as_bytes()));

    assert_eq!(title_header_and_rows(&table), ["Blad1", "Plats|Summa", "X|", "Y|2"]);
    assert_contains(&table.notes()[0].english, "1 cells have formulas");
}

/// Returns the XML of a row whose cells have `text` and the index of their column.
fn row_xml(row: u32, text: &str, columns: usize) -> String {
    let mut xml = format!(r#"<row r="{row}">"#);
    for column in 0..columns {
        write!(xml, "<c t=\"inlineStr\"><is><t>{text} {column}</t></is></c>").unwrap();
    }
    xml + "</row>"
}

#[test]
fn empty_rows_to_the_end_of_the_widest_sheet_are_ignored() {
    let all_columns = 16_384;
    let mut rows = row_xml(1, "namn", all_columns);
    rows += &row_xml(2, "värde", all_columns);
    rows += &row_xml(3, "värde", all_columns);
    // Excel writes such rows where a format was given to whole columns.
    for row in (16..=1_048_576).step_by(20) {
        write!(rows, r#"<row r="{row}" s="7"/>"#).unwrap();
    }
    let sheet = format!("<worksheet><sheetData>{rows}</sheetData></worksheet>");

    let table = read_table(&xlsx_with_sheet(sheet.as_bytes()));

    assert_eq!(table.rows(), 2);
    assert_eq!(table.columns().len(), all_columns);
    assert_eq!(table.columns()[all_columns - 1].value(1), "värde 16383");
    assert_eq!(table.notes(), []);
}

#[test]
fn merged_cells_count_for_all_that_they_cover() {
    // Each year is merged over two columns, and "Kommun" and "Provby" over two rows.
    let table = read_table(&xlsx_with_sheet(SHEET_WITH_MERGED_CELLS.as_bytes()));

    let expected = [
        "Blad1",
        "Kommun|2023 Kvinnor|2023 Män|2024 Kvinnor|2024 Män",
        "Provby|1|2|3|4",
        "Provby|5|6|7|8",
    ];
    assert_eq!(title_header_and_rows(&table), expected);
    assert_eq!(table.notes(), []);
}

/// Returns an ods file with a repeated row that has a comment, a hidden row, a hidden column, empty
/// rows to the end of the sheet, and the hidden sheet "Dolt".
fn ods_with_hidden_content() -> Vec<u8> {
    let content = r#"<office:document-content><office:automatic-styles>
        <style:style style:name="ta1"><style:table-properties table:display="true"/></style:style>
        <style:style style:name="ta2"><style:table-properties table:display="false"/></style:style>
        </office:automatic-styles><office:spreadsheet>
        <table:table table:name="Synligt" table:style-name="ta1"><table:table-column/><table:table-column table:visibility="collapse"/>
        <table:table-row><table:table-cell office:value-type="string"><text:p>Kod</text:p></table:table-cell>
            <table:table-cell office:value-type="string"><text:p>Dag &amp; tid</text:p></table:table-cell></table:table-row>
        <table:table-row table:number-rows-repeated="2"><table:table-cell office:value-type="float" office:value="164"><text:p>0164</text:p></table:table-cell>
            <table:table-cell office:value-type="date" office:date-value="2024-01-31"><office:annotation><text:p>Ring Anna</text:p></office:annotation><text:p>31 jan</text:p></table:table-cell></table:table-row>
        <table:table-row table:visibility="collapse"><table:table-cell office:value-type="float" office:value="1234.567"><text:p>1 234,6</text:p></table:table-cell>
            <table:table-cell table:number-columns-repeated="16383"/></table:table-row>
        <table:table-row table:number-rows-repeated="1048572"><table:table-cell table:number-columns-repeated="16384"/></table:table-row>
        </table:table><table:table table:name="Dolt" table:style-name="ta2"><table:table-row/></table:table>
        </office:spreadsheet></office:document-content>"#;
    zip_archive(&[("mimetype", b"x"), ("content.xml", content.as_bytes())])
}

#[test]
fn an_open_document_gives_displayed_values() {
    let table = read_table(&ods_with_hidden_content());

    let expected = ["Synligt", "Kod|Dag & tid", "0164|2024-01-31", "0164|2024-01-31", "1234.567|"];
    assert_eq!(title_header_and_rows(&table), expected);
}

#[test]
fn an_open_document_reports_its_hidden_content() {
    let table = read_table(&ods_with_hidden_content());

    let hidden = [
        Hidden::Rows(1),
        Hidden::Columns(1),
        Hidden::Comments(1),
        Hidden::Sheet("Dolt".to_owned()),
    ];
    assert_eq!(table.hidden(), hidden);
}

#[test]
fn each_table_in_an_archive_has_its_file_name_as_its_title() {
    let file = zip_archive(&[
        ("gtfs/stops.txt", b"stop_id,stop_name\n01,X\n"),
        ("gtfs/routes.txt", b"route_id,route_name\n1,Y\n"),
        ("README.txt", b"Hej"),
        ("karta.png", b"\x89PNG"),
    ]);

    let tables = read_tables(&file);

    let titles: Vec<_> = tables.iter().map(Table::title).collect();
    assert_eq!(titles, [Some("routes.txt"), Some("stops.txt")]);
}

#[test]
fn an_archive_with_only_a_broken_shapefile_is_refused_by_that_name() {
    assert_contains(&read_error(&zip_archive(&[("a.shp", b"x")])), "“a.shp”");
}

#[test]
fn files_that_expand_too_much_are_refused() {
    // 20 MB of spaces in 20 KB.
    let bomb = xlsx_with_sheet(&b" ".repeat(20_000_000));

    assert_contains(&read_error(&bomb), "too large");
}

#[test]
fn repeated_cells_on_many_sheets_are_cut_off_with_a_note() {
    // A million cells in a hundred bytes, on each of a thousand sheets.
    let sheet = r#"<table:table table:name="x"><table:table-row table:number-rows-repeated="1000">
        <table:table-cell table:number-columns-repeated="1000"><text:p>1</text:p></table:table-cell>
        </table:table-row></table:table>"#;
    let ods = zip_archive(&[("content.xml", sheet.repeat(1_000).as_bytes())]);

    let tables = read_tables(&ods);

    let cells: usize = tables.iter().map(|table| table.rows() * table.columns().len()).sum();
    assert!(cells < 10_000_000, "{cells} cells");
    assert!(tables.len() < 400, "{} sheets", tables.len());
    assert_has_note(&tables[0], "sheets are not shown");
}

#[test]
fn a_long_text_in_endlessly_repeated_cells_is_refused() {
    let content = format!(
        r#"<table:table table:name="x"><table:table-row table:number-rows-repeated="1048576">
        <table:table-cell table:number-columns-repeated="16384"><text:p>{}</text:p></table:table-cell>
        </table:table-row></table:table>"#,
        "x".repeat(100_000)
    );
    let ods = zip_archive(&[("content.xml", content.as_bytes())]);

    assert_contains(&read_error(&ods), "too large");
}

fn ods_cell(text: &str) -> String {
    format!(
        r#"<table:table-cell office:value-type="string" calcext:value-type="string"><text:p>{text}</text:p></table:table-cell>"#
    )
}

/// Returns the XML of a row that has a text, and then the cell `repeated` three times.
fn ods_row(text: &str, repeated: &str) -> String {
    format!("<table:table-row>{}{}</table:table-row>", ods_cell(text), repeated.repeat(3))
}

#[test]
fn a_repetitive_sheet_is_read_and_checked_to_its_last_row() {
    let header = ods_row("Ort", &ods_cell("Konto"));
    let rows = ods_row("Provby", &ods_cell("Inköp")).repeat(40_000);
    // The identity number is in an attribute, which only the search of the XML sees.
    let last = ods_row("Havsvik", r#"<table:table-cell office:string-value="19121212-1212"/>"#);
    let content = format!(r#"<table:table table:name="x">{header}{rows}{last}</table:table>"#);
    let file = zip_archive(&[("mimetype", b"spreadsheet"), ("content.xml", content.as_bytes())]);
    let too_large_to_hold = (17 << 20).max(100 * file.len());
    assert!(content.len() > too_large_to_hold);

    let table = read_table(&file);

    assert!(table.is_whole());
    assert!(table.rows() >= 40_000, "{} rows", table.rows());
    assert_single_message(&privacy_findings(&file, "a.ods"), "1 personal");
}
