//! Generated xls files with embedded charts, comments and caches.

use dela_tables::Hidden;

use crate::privacy::{NO_FINDINGS, privacy_findings, privacy_report};
use crate::workbooks::writer::{text_cell, xls};
use crate::{
    assert_contains, assert_has_warning, column_values, read_table, title_header_and_rows,
};

// The types of records.
const PAGE_HEADER: u16 = 0x0014;
const COMMENT: u16 = 0x001c;
const FILE_PASSWORD: u16 = 0x002f;
const CONTINUATION: u16 = 0x003c;
const LINKED_CELL: u16 = 0x005a;
const MERGED_CELLS: u16 = 0x00e5;
const IMAGES: u16 = 0x00eb;
const TEXT_BOX: u16 = 0x01b6;

/// Returns a record of Excel's binary format (BIFF): its type, its length and its body.
pub(crate) fn record(form: u16, body: &[u8]) -> Vec<u8> {
    [&form.to_le_bytes(), &u16::try_from(body.len()).unwrap().to_le_bytes(), body].concat()
}

pub(crate) fn words(values: &[u16]) -> Vec<u8> {
    values.iter().flat_map(|value| value.to_le_bytes()).collect()
}

/// Encloses records in BOF and EOF. `kind` is 0x05 for the globals, 0x10 for a sheet, and 0x20 for
/// a chart.
pub(crate) fn substream(kind: u16, records: &[Vec<u8>]) -> Vec<u8> {
    [record(0x0809, &words(&[0x0600, kind])), records.concat(), record(0x000a, &[])].concat()
}

fn label(row: u16, column: u16, text: &str) -> Vec<u8> {
    let head = words(&[row, column, 0, u16::try_from(text.len()).unwrap()]);
    record(0x0204, &[&head[..], &[0], text.as_bytes()].concat())
}

fn number(row: u16, column: u16, value: f64) -> Vec<u8> {
    record(0x0203, &[&words(&[row, column, 0])[..], &value.to_le_bytes()].concat())
}

/// Returns an xls file with one sheet, and `globals` before it.
fn xls_with(globals: &[Vec<u8>], sheet: &[Vec<u8>]) -> Vec<u8> {
    // The globals state where the sheet begins, so they are written once to find their length.
    let head = |at: u32| {
        let entry = record(0x0085, &[&at.to_le_bytes()[..], b"\0\0\x05\0Blad1"].concat());
        substream(0x0005, &[entry, globals.concat()])
    };
    let mut stream =
        [head(u32::try_from(head(0).len()).unwrap()), substream(0x0010, sheet)].concat();

    // A shorter stream would belong in the container's mini stream.
    assert!(stream.len() <= 4096);
    stream.resize(4096, 0);

    // A header, then sectors of 512 bytes: the allocation table, the directory, the stream.
    let mut file = vec![0; 3 * 512];
    let mut put = |at: usize, bytes: &[u8]| file[at..at + bytes.len()].copy_from_slice(bytes);
    let end = 0xffff_fffe_u32;
    put(0, b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1");
    put(80, &[0xff; 432]);
    // The header has the sector size as a power of two, the directory's sector, the limit of the
    // mini stream, and no mini or extra allocation tables. The root entry has no stream.
    for (at, value) in [(30, 9), (48, 1), (56, 4096), (60, end), (68, end), (1024 + 116, end)] {
        put(at, &value.to_le_bytes());
    }
    // The workbook's stream is the chain of sectors 2 to 9.
    put(512, &[end, end, 3, 4, 5, 6, 7, 8, 9, end].map(u32::to_le_bytes).concat());
    // Its directory entry has its name, the name's length in bytes, its first sector and its size.
    put(1152, &words(&"Workbook".encode_utf16().collect::<Vec<_>>()));
    put(1152 + 64, &[18]);
    put(1152 + 116, &[2, 4096].map(u32::to_le_bytes).concat());
    [file, stream].concat()
}

fn xls_of_records(sheet: &[Vec<u8>]) -> Vec<u8> {
    xls_with(&[], sheet)
}

fn chart(records: &[Vec<u8>]) -> Vec<u8> {
    substream(0x0020, records)
}

fn text_box(text: &str) -> Vec<u8> {
    let wide = words(&text.encode_utf16().collect::<Vec<_>>());
    [record(TEXT_BOX, &[0; 18]), record(CONTINUATION, &[&[1], &wide[..]].concat())].concat()
}

/// Returns the records of the rows `Ort|Antal`, `Provby|5` and `|7`.
fn two_row_table() -> Vec<u8> {
    let names = [label(0, 0, "Ort"), label(0, 1, "Antal"), label(1, 0, "Provby")];
    [names.concat(), number(1, 1, 5.0), number(2, 1, 7.0)].concat()
}

#[test]
fn an_embedded_chart_changes_no_cell_and_the_records_after_it_count() {
    // The sheet has the rows "Provby|5" and "|7". The chart has cells of its own.
    let chart = chart(&[number(0, 0, 1.0), label(1, 1, "Serie"), number(5, 0, 3.0)]);
    let comment = record(COMMENT, &[0; 8]);
    let merge_of_a2_and_a3 = record(MERGED_CELLS, &words(&[1, 1, 2, 0, 0]));
    let records = [two_row_table(), chart.clone(), chart, comment, merge_of_a2_and_a3];

    let table = read_table(&xls_of_records(&records));

    assert_eq!(title_header_and_rows(&table), ["Blad1", "Ort|Antal", "Provby|5", "Provby|7"]);
    assert_eq!(table.hidden(), [Hidden::Comments(1)]);
    assert_eq!(table.notes(), []);
}

#[test]
fn a_plain_xls_file_has_no_privacy_findings() {
    assert_eq!(privacy_findings(&xls_of_records(&[two_row_table()]), "a.xls"), NO_FINDINGS);
}

#[test]
fn identity_numbers_are_found_outside_the_cells() {
    let as_number = 191_212_121_212.0_f64;
    let linked_cell = [&[0, 0, 0, 0, 1][..], &as_number.to_le_bytes()].concat();
    for (place, extra_record) in [
        ("page header", record(PAGE_HEADER, b"\x0d\0\0&C121212-1212")),
        ("text box", text_box("Se 121212–1212")),
        ("chart", chart(&[number(0, 0, as_number)])),
        ("linked cell", record(LINKED_CELL, &linked_cell)),
    ] {
        let findings = privacy_findings(&xls_of_records(&[two_row_table(), extra_record]), "a.xls");

        assert_eq!(findings, ["The file contains 1 personal identity number."], "{place}");
    }
}

#[test]
fn an_encrypted_xls_file_is_a_finding() {
    let file = xls_with(&[record(FILE_PASSWORD, &[0; 6])], &[two_row_table()]);

    assert_contains(&privacy_findings(&file, "a.xls")[0], "encrypted");
}

#[test]
fn a_truncated_xls_file_is_a_finding() {
    let file = xls_of_records(&[two_row_table()]);

    assert_contains(&privacy_findings(&file[..1650], "a.xls")[0], "damaged");
}

#[test]
fn an_image_in_an_xls_file_is_only_a_warning() {
    let file = xls_with(&[record(IMAGES, b"\x1f\0\x01\xf0")], &[two_row_table()]);

    let report = privacy_report(&file, "a.xls");

    assert_eq!(report.findings, []);
    assert_eq!(report.warnings.len(), 1);
}

#[test]
fn a_truncated_file_gives_its_first_rows_and_is_still_searched() {
    let values = ["Text", "Provby", "19121212-1212"].into_iter().chain(["Exempelby"; 500]);
    let whole = xls(&[("Blad1", values.map(|value| vec![text_cell(value)]).collect())]);
    let cut = &whole[..whole.len() - 4_096];

    let table = read_table(cut);

    assert_eq!(column_values(&table, "Text")[0], "Provby");
    assert_has_warning(&table, "sheet-cut-off");
    assert_contains(&privacy_findings(cut, "a.xls")[0], "column “Text”");
}
