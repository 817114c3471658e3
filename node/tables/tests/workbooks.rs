//! Tests with workbooks from various programs, and with zip bombs.

mod meaning;
pub(crate) mod writer;

use std::fmt::Write as _;
use std::io::Write as _;

use dela_tables::{Column, Hidden, Hint, Kind, findings, read};

use crate::{shown, tables};

/// Packs files as a workbook does.
pub(crate) fn packed(files: &[(&str, &[u8])]) -> Vec<u8> {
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

/// Written by openpyxl and xlwt.
#[test]
fn a_workbook_gives_displayed_values_and_reports_hidden_content() {
    // Both files have a hidden row, a hidden column and the hidden sheet "Löner". The xlsx file
    // also has a comment, and the xls file has a second sheet with long texts.
    let new = tables(include_bytes!("fixtures/badplatser.xlsx"));
    let old = tables(include_bytes!("fixtures/badplatser.xls"));
    assert_eq!((new.len(), old.len()), (1, 2), "hidden and empty sheets are no tables");
    for table in [&new[0], &old[0]] {
        assert_eq!(shown(table), BATHS);
        let kinds: Vec<Kind> = table.columns().iter().map(Column::kind).collect();
        assert_eq!(
            kinds,
            [Kind::Text, Kind::Code, Kind::Date, Kind::Number, Kind::Number, Kind::Boolean]
        );
        assert!(table.notes()[0].english.contains("Badplatser 2024"), "{:?}", table.notes());
        for hidden in [Hidden::Rows(1), Hidden::Columns(1), Hidden::Sheet("Löner".to_owned())] {
            assert!(table.hidden().contains(&hidden), "{:?}", table.hidden());
        }
    }
    assert!(new[0].hidden().contains(&Hidden::Comments(1)));
    assert_eq!(findings(&new).len(), 4);

    // A text that goes on in the next record, and changes the width of its letters.
    assert_eq!(old[1].rows(), 60);
    for row in 0..60 {
        let expected = if row % 2 == 0 { "ab" } else { "å–" }.repeat(90) + &row.to_string();
        assert_eq!(old[1].columns()[1].value(row), expected);
    }
}

const SHEET: &str = r#"<worksheet><sheetData>
    <row r="1"><c r="A1" t="inlineStr"><is><t>Kommun</t></is></c><c r="B1" t="inlineStr"><is><t>2023</t></is></c>
        <c r="D1" t="inlineStr"><is><t>2024</t></is></c></row>
    <row r="2"><c r="B2" t="inlineStr"><is><t>Kvinnor</t></is></c><c r="C2" t="inlineStr"><is><t>Män</t></is></c>
        <c r="D2" t="inlineStr"><is><t>Kvinnor</t></is></c><c r="E2" t="inlineStr"><is><t>Män</t></is></c></row>
    <row r="3"><c r="A3" t="inlineStr"><is><t>Provby</t></is></c><c r="B3"><v>1</v></c><c r="C3"><v>2</v></c><c r="D3"><v>3</v></c><c r="E3"><v>4</v></c></row>
    <row r="4"><c r="B4"><v>5</v></c><c r="C4"><v>6</v></c><c r="D4"><v>7</v></c><c r="E4"><v>8</v></c></row>
    </sheetData><mergeCells><mergeCell ref="A1:A2"/><mergeCell ref="B1:C1"/><mergeCell ref="D1:E1"/><mergeCell ref="A3:A4"/></mergeCells></worksheet>"#;

pub(crate) fn workbook(sheet: &[u8]) -> Vec<u8> {
    workbook_with("", "", sheet)
}

/// Returns a workbook with something before its list of sheets, and some shared texts.
fn workbook_with(before: &str, texts: &str, sheet: &[u8]) -> Vec<u8> {
    let book = format!(
        r#"<workbook>{before}<sheets><sheet name="Blad1" sheetId="1" r:id="rId1"/><sheet name="Module1" r:id=""/></sheets></workbook>"#
    );
    packed(&[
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
fn sheet(rows: &[&[(&str, &str, &str)]]) -> String {
    let cell = |(place, form, value): &(&str, &str, &str)| {
        format!(r#"<c r="{place}" {form}><v>{value}</v></c>"#)
    };
    let row = |cells: &&[_]| format!("<row>{}</row>", cells.iter().map(cell).collect::<String>());
    format!(
        "<worksheet><sheetData>{}</sheetData></worksheet>",
        rows.iter().map(row).collect::<String>()
    )
}

const SHARED: &str = r#"t="s""#;
const DAY: &str = r#"s="1""#;

#[test]
fn days_count_from_1900_or_1904_as_the_workbook_says() {
    let days = sheet(&[
        &[("A1", SHARED, "0"), ("B1", SHARED, "1")],
        &[("A2", SHARED, "2"), ("B2", DAY, "45292")],
        &[("A3", SHARED, "2"), ("B3", DAY, "61.5")],
    ]);
    let texts = "<sst><si><t>Kod</t></si><si><t>Dag</t></si><si><r><t>01</t></r><r><t>64</t></r></si></sst>";
    for (before, first, second) in [
        ("", "2024-01-01", "1900-03-01 12:00"),
        (r#"<workbookPr date1904="1"/>"#, "2028-01-02", "1904-03-02 12:00"),
    ] {
        let book = workbook_with(before, texts, days.as_bytes());
        let expected = ["Blad1", "Kod|Dag", &format!("0164|{first}"), &format!("0164|{second}")];
        assert_eq!(shown(&tables(&book)[0]), expected);
    }
}

#[test]
fn a_workbook_that_lacks_a_text_or_was_changed_on_its_way_is_refused() {
    // The cell A2 refers to the eighth shared text, but there is only one.
    let cells = sheet(&[
        &[("A1", SHARED, "0"), ("B1", SHARED, "0")],
        &[("A2", SHARED, "7"), ("B2", "", "1")],
    ]);
    let texts = "<sst><si><t>a_x000D_b_x005F_x000D_</t></si></sst>";
    let refusal = read(&workbook_with("", texts, cells.as_bytes()), Hint::default()).unwrap_err();
    assert!(refusal.to_string().contains("damaged"), "{refusal}");

    let whole = workbook_with("", texts, cells.replace(">7<", ">0<").as_bytes());
    assert_eq!(tables(&whole)[0].columns()[0].value(0), "a\rb_x000D_");

    // Flipping a bit in any byte almost always gives a refusal or the same table.
    let mut wrong = 0;
    for at in 0..whole.len() {
        let mut changed = whole.clone();
        changed[at] ^= 1;
        if let Ok(read) = read(&changed, Hint::default()) {
            wrong +=
                usize::from(read.iter().any(|table| shown(table) != shown(&tables(&whole)[0])));
        }
    }
    assert!(wrong < 20, "{wrong} of {} changes give other tables", whole.len());
}

#[test]
fn formulas_without_results_are_reported() {
    let cells = r#"<worksheet><sheetData><row><c r="A1" t="inlineStr"><is><t>Plats</t></is></c><c r="B1" t="inlineStr"><is><t>Summa</t></is></c></row>
        <row><c r="A2" t="inlineStr"><is><t>X</t></is></c><c r="B2"><f>SUM(C1:C9)</f></c></row>
        <row><c r="A3" t="inlineStr"><is><t>Y</t></is></c><c r="B3"><f>1+1</f><v>2</v></c></row></sheetData></worksheet>"#;
    let tables = tables(&workbook(cells.as_bytes()));
    assert_eq!(shown(&tables[0]), ["Blad1", "Plats|Summa", "X|", "Y|2"]);
    assert!(
        tables[0].notes()[0].english.contains("1 cells have formulas"),
        "{:?}",
        tables[0].notes()
    );
}

/// Excel writes them where a format was given to whole columns.
#[test]
fn empty_rows_to_the_very_last_and_all_columns_cost_nothing() {
    let mut rows = String::from("<worksheet><sheetData>");
    for (row, text) in [(1, "namn"), (2, "värde"), (3, "värde")] {
        write!(rows, r#"<row r="{row}">"#).unwrap();
        for column in 0..16_384 {
            write!(rows, "<c t=\"inlineStr\"><is><t>{text} {column}</t></is></c>").unwrap();
        }
        rows.push_str("</row>");
    }
    for row in (16..=1_048_576).step_by(20) {
        write!(rows, r#"<row r="{row}" s="7"/>"#).unwrap();
    }
    rows.push_str("</sheetData></worksheet>");
    let tables = tables(&workbook(rows.as_bytes()));
    assert_eq!((tables[0].rows(), tables[0].columns().len()), (2, 16_384));
    assert_eq!(tables[0].columns()[16_383].value(1), "värde 16383");
    assert!(tables[0].notes().is_empty(), "{:?}", tables[0].notes());
}

#[test]
fn merged_cells_count_for_all_that_they_cover() {
    let tables = tables(&workbook(SHEET.as_bytes()));
    let expected = [
        "Blad1",
        "Kommun|2023 Kvinnor|2023 Män|2024 Kvinnor|2024 Män",
        "Provby|1|2|3|4",
        "Provby|5|6|7|8",
    ];
    assert_eq!(shown(&tables[0]), expected);
    assert!(tables[0].notes().is_empty(), "{:?}", tables[0].notes());
}

#[test]
fn an_open_document_gives_displayed_values() {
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
    let tables = tables(&packed(&[("mimetype", b"x"), ("content.xml", content.as_bytes())]));
    let expected = ["Synligt", "Kod|Dag & tid", "0164|2024-01-31", "0164|2024-01-31", "1234.567|"];
    assert_eq!(shown(&tables[0]), expected);
    let hidden = [
        Hidden::Rows(1),
        Hidden::Columns(1),
        Hidden::Comments(1),
        Hidden::Sheet("Dolt".to_owned()),
    ];
    assert_eq!(tables[0].hidden(), hidden);
}

#[test]
fn tables_packed_together_are_read_one_by_one() {
    let file = packed(&[
        ("gtfs/stops.txt", b"stop_id,stop_name\n01,X\n"),
        ("gtfs/routes.txt", b"route_id,route_name\n1,Y\n"),
        ("README.txt", b"Hej"),
        ("karta.png", b"\x89PNG"),
    ]);
    let titles: Vec<String> = tables(&file).iter().map(|table| shown(table)[0].clone()).collect();
    assert_eq!(titles, ["routes.txt", "stops.txt"]);
    let refusal = read(&packed(&[("a.shp", b"x")]), Hint::default()).unwrap_err();
    assert!(refusal.to_string().contains("“a.shp”"), "{refusal}");
}

#[test]
fn files_that_expand_too_much_are_refused() {
    // 20 MB of spaces in 20 KB.
    let bomb = workbook(&b" ".repeat(20_000_000));
    let refusal = read(&bomb, Hint::default()).unwrap_err();
    assert!(refusal.to_string().contains("too large"), "{refusal}");
}

#[test]
fn repeated_cells_on_many_sheets_are_cut_off_with_a_note() {
    // A million cells in a hundred bytes, on each of a thousand sheets.
    let sheet = r#"<table:table table:name="x"><table:table-row table:number-rows-repeated="1000">
        <table:table-cell table:number-columns-repeated="1000"><text:p>1</text:p></table:table-cell>
        </table:table-row></table:table>"#;
    let many = tables(&packed(&[("content.xml", sheet.repeat(1_000).as_bytes())]));
    let cells: usize = many.iter().map(|table| table.rows() * table.columns().len()).sum();
    assert!(cells < 10_000_000 && many.len() < 400, "{cells} cells on {} sheets", many.len());
    assert!(many[0].notes().iter().any(|note| note.english.contains("sheets are not shown")));
}

#[test]
fn a_long_text_in_endlessly_repeated_cells_is_refused() {
    // One long text, in every cell of a row that is repeated for ever.
    let content = format!(
        r#"<table:table table:name="x"><table:table-row table:number-rows-repeated="1048576">
        <table:table-cell table:number-columns-repeated="16384"><text:p>{}</text:p></table:table-cell>
        </table:table-row></table:table>"#,
        "x".repeat(100_000)
    );
    let refusal =
        read(&packed(&[("content.xml", content.as_bytes())]), Hint::default()).unwrap_err();
    assert!(refusal.to_string().contains("too large"), "{refusal}");
}

#[test]
fn a_repetitive_sheet_is_read_and_checked_to_its_last_row() {
    let cell = |text: &str| {
        format!(
            r#"<table:table-cell office:value-type="string" calcext:value-type="string"><text:p>{text}</text:p></table:table-cell>"#
        )
    };
    let row = |first: &str, rest: &str| {
        format!("<table:table-row>{}{}</table:table-row>", cell(first), rest.repeat(3))
    };
    let rows = row("Provby", &cell("Inköp")).repeat(40_000);
    // Only the search of the XML sees an attribute.
    let last = row("Havsvik", r#"<table:table-cell office:string-value="19121212-1212"/>"#);
    let header = row("Ort", &cell("Konto"));
    let content = format!(r#"<table:table table:name="x">{header}{rows}{last}</table:table>"#);
    let file = packed(&[("mimetype", b"spreadsheet"), ("content.xml", content.as_bytes())]);
    assert!(content.len() > (17 << 20).max(100 * file.len()), "it could be held in memory");

    let table = tables(&file).remove(0);
    assert!(table.is_whole() && table.rows() >= 40_000, "{} rows", table.rows());
    let found = crate::privacy::messages(&file, "a.ods");
    assert!(matches!(&found[..], [only] if only.contains("1 personal")), "{found:?}");
}
