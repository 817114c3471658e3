//! Writes the same sheets as xlsx, xls and ods. The containers come from `zip` and `cfb`.

use std::fmt::Write as _;
use std::io::{Cursor, Write as _};

use zip::write::SimpleFileOptions;

use crate::old_workbooks::{record, substream, words};

/// A number format, as an index into [`FORMATS`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Style {
    General,
    Percent,
    Date,
    PostalCode,
    Industry,
    Thousands,
    ThousandsWithUnit,
    Abbreviated,
}

/// The Excel code of each style, and its OpenDocument element and content.
const FORMATS: [(&str, &str, &str); 8] = [
    ("General", "number", r#"<number:number number:min-integer-digits="1"/>"#),
    (
        "0.0%",
        "percentage",
        r#"<number:number number:decimal-places="1"/><number:text> %</number:text>"#,
    ),
    ("yyyy-mm-dd", "date", "<number:year/>"),
    (
        r"000\ 00",
        "number",
        r#"<number:number number:min-integer-digits="5">
        <number:embedded-text number:position="2"> </number:embedded-text></number:number>"#,
    ),
    (
        "00.000",
        "number",
        r#"<number:number number:decimal-places="3" number:min-integer-digits="2"/>"#,
    ),
    ("#,##0,", "number", r#"<number:number number:grouping="true" number:display-factor="1000"/>"#),
    (
        r#"#,##0," tkr""#,
        "number",
        r#"<number:number number:display-factor="1000"/><number:text> tkr</number:text>"#,
    ),
    (
        "[>=1000]#,##0,;0",
        "number",
        r#"<number:number/><style:map style:condition="value()&gt;=1000" style:apply-style-name="N5"/>"#,
    ),
];

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Cell {
    Empty,
    Text(String),
    Number(f64, Style),
    Boolean(bool),
}

pub(crate) fn text_cell(text: &str) -> Cell {
    Cell::Text(text.to_owned())
}

/// A name, and rows of at most 26 cells.
pub(crate) type Sheet<'a> = (&'a str, Vec<Vec<Cell>>);

/// Returns the workbook in each format, with its extension.
pub(crate) fn workbook_in_each_format(sheets: &[Sheet<'_>]) -> [(&'static str, Vec<u8>); 3] {
    [("xlsx", xlsx(sheets, "xl/workbook.xml")), ("xls", xls(sheets)), ("ods", ods(sheets))]
}

fn escape(text: &str) -> String {
    quick_xml::escape::escape(text).into_owned()
}

fn zip(members: &[(String, String)]) -> Vec<u8> {
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in members {
        zip.start_file(name.as_str(), SimpleFileOptions::default()).unwrap();
        zip.write_all(content.as_bytes()).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

/// Returns an xlsx file whose workbook part is at `path`.
pub(crate) fn xlsx(sheets: &[Sheet<'_>], path: &str) -> Vec<u8> {
    const TYPES: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    let relation = |id: &str, kind: &str, target: &str| {
        format!(r#"<Relationship Id="{id}" Type="{TYPES}/{kind}" Target="{target}"/>"#)
    };

    let (folder, file) = path.split_at(path.rfind('/').map_or(0, |slash| slash + 1));
    let mut members = Vec::new();
    let mut list = String::new();
    let mut relations = relation("s", "styles", "styles.xml");
    for (index, (name, rows)) in sheets.iter().enumerate() {
        let id = format!("r{index}");
        let part = format!("worksheets/sheet{index}.xml");
        write!(list, r#"<sheet name="{name}" sheetId="{}" r:id="{id}"/>"#, index + 1).unwrap();
        relations += &relation(&id, "worksheet", &part);
        members.push((format!("{folder}{part}"), xlsx_sheet(rows)));
    }

    let mut codes = String::new();
    let mut styles = String::new();
    // Custom number formats have ids from 164 on.
    for (id, (code, ..)) in (164..).zip(FORMATS) {
        write!(codes, r#"<numFmt numFmtId="{id}" formatCode="{}"/>"#, escape(code)).unwrap();
        write!(styles, r#"<xf numFmtId="{id}"/>"#).unwrap();
    }

    let list_of = |relations: &str| format!("<Relationships>{relations}</Relationships>");
    members.extend([
        ("_rels/.rels".to_owned(), list_of(&relation("w", "officeDocument", path))),
        (format!("{folder}_rels/{file}.rels"), list_of(&relations)),
        (
            path.to_owned(),
            format!(r#"<workbook xmlns:r="{TYPES}"><sheets>{list}</sheets></workbook>"#),
        ),
        (
            format!("{folder}styles.xml"),
            format!(
                "<styleSheet><numFmts>{codes}</numFmts><cellXfs>{styles}</cellXfs></styleSheet>"
            ),
        ),
    ]);
    zip(&members)
}

fn xlsx_sheet(rows: &[Vec<Cell>]) -> String {
    let mut xml = String::from("<worksheet><sheetData>");
    for (row, cells) in (1..).zip(rows) {
        write!(xml, r#"<row r="{row}">"#).unwrap();
        for (column, cell) in ('A'..='Z').zip(cells) {
            let rest = match cell {
                Cell::Empty => continue,
                Cell::Text(text) => {
                    format!(
                        r#"t="inlineStr"><is><t xml:space="preserve">{}</t></is>"#,
                        escape(text)
                    )
                }
                Cell::Number(value, style) => format!(r#"s="{}"><v>{value}</v>"#, *style as u8),
                Cell::Boolean(value) => format!(r#"t="b"><v>{}</v>"#, u8::from(*value)),
            };
            write!(xml, r#"<c r="{column}{row}" {rest}</c>"#).unwrap();
        }
        xml += "</row>";
    }
    xml + "</sheetData></worksheet>"
}

/// Returns a string of the binary format, whose length has one or two bytes.
fn wide(text: &str, length_bytes: usize) -> Vec<u8> {
    let units: Vec<u16> = text.encode_utf16().collect();
    [&units.len().to_le_bytes()[..length_bytes], &[1], &words(&units)].concat()
}

pub(crate) fn xls(sheets: &[Sheet<'_>]) -> Vec<u8> {
    let streams: Vec<Vec<u8>> = sheets.iter().map(|(_, rows)| xls_sheet(rows)).collect();
    // The records are the code page (UTF-16), the number formats, the cell formats and the sheets.
    // They state where each sheet begins, so they are written once to find their length.
    let globals = |mut at: usize| {
        let mut records = vec![record(0x0042, &words(&[1200]))];
        for (id, (code, ..)) in (164..).zip(FORMATS) {
            records.push(record(0x041e, &[words(&[id]), wide(code, 2)].concat()));
        }
        let ids = (164..).take(FORMATS.len());
        records.extend(ids.map(|id| record(0x00e0, &words(&[0, id, 0, 0, 0, 0, 0, 0, 0, 0]))));
        for ((name, _), stream) in sheets.iter().zip(&streams) {
            let entry = [&at.to_le_bytes()[..4], &[0, 0], &wide(name, 1)].concat();
            records.push(record(0x0085, &entry));
            at += stream.len();
        }
        substream(0x0005, &records)
    };
    let stream = [globals(globals(0).len()), streams.concat()].concat();
    let empty = Cursor::new(Vec::new());
    let mut file = cfb::CompoundFile::create_with_version(cfb::Version::V3, empty).unwrap();
    file.create_stream("/Workbook").unwrap().write_all(&stream).unwrap();
    file.flush().unwrap();
    file.into_inner().into_inner()
}

fn xls_sheet(rows: &[Vec<Cell>]) -> Vec<u8> {
    let mut records = Vec::new();
    for (row, cells) in (0..).zip(rows) {
        for (column, cell) in (0..).zip(cells) {
            let (kind, style, value) = match cell {
                Cell::Empty => continue,
                Cell::Text(text) => (0x0204, 0, wide(text, 2)),
                Cell::Number(value, style) => (0x0203, *style as u16, value.to_le_bytes().to_vec()),
                Cell::Boolean(value) => (0x0205, 0, vec![u8::from(*value), 0]),
            };
            records.push(record(kind, &[words(&[row, column, style]), value].concat()));
        }
    }
    substream(0x0010, &records)
}

fn ods(sheets: &[Sheet<'_>]) -> Vec<u8> {
    let mut xml = String::from("<office:document-content><office:automatic-styles>");
    for (index, (_, kind, content)) in FORMATS.iter().enumerate() {
        write!(
            xml,
            r#"<number:{kind}-style style:name="N{index}">{content}</number:{kind}-style>
            <style:style style:name="c{index}" style:family="table-cell" style:data-style-name="N{index}"/>"#
        )
        .unwrap();
    }
    xml += "</office:automatic-styles><office:body><office:spreadsheet>";

    for (name, rows) in sheets {
        write!(xml, r#"<table:table table:name="{name}">"#).unwrap();
        for cells in rows {
            xml += "<table:table-row>";
            for run in cells.chunk_by(|a, b| a == b) {
                let count = run.len();
                let rest = ods_cell(&run[0]);
                write!(xml, r#"<table:table-cell table:number-columns-repeated="{count}" {rest}"#)
                    .unwrap();
                xml += "</table:table-cell>";
            }
            xml += "</table:table-row>";
        }
        xml += "</table:table>";
    }

    xml += "</office:spreadsheet></office:body></office:document-content>";
    zip(&[
        ("mimetype".to_owned(), "application/vnd.oasis.opendocument.spreadsheet".to_owned()),
        ("META-INF/manifest.xml".to_owned(), "<manifest:manifest/>".to_owned()),
        ("content.xml".to_owned(), xml),
    ])
}

/// Returns the attributes and the content of a cell.
fn ods_cell(cell: &Cell) -> String {
    let (kind, value, shown) = match cell {
        Cell::Empty => return ">".to_owned(),
        Cell::Text(text) => ("string", String::new(), escape(text)),
        Cell::Boolean(value) => (
            "boolean",
            format!(r#"office:boolean-value="{value}""#),
            value.to_string().to_uppercase(),
        ),
        Cell::Number(days, Style::Date) => {
            let start = time::Date::from_calendar_date(1899, time::Month::December, 30).unwrap();
            let date = start + time::Duration::seconds_f64(days * 86_400.0);
            ("date", format!(r#"office:date-value="{date}""#), "###".to_owned())
        }
        Cell::Number(value, style) => (
            if *style == Style::Percent { "percentage" } else { "float" },
            format!(r#"office:value="{value}" table:style-name="c{}""#, *style as u8),
            "###".to_owned(),
        ),
    };
    format!(r#"office:value-type="{kind}" {value}><text:p>{shown}</text:p>"#)
}
