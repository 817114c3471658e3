//! Generated xls files with embedded charts, comments and caches.

use dela_tables::Hidden;

use crate::privacy::{messages, report};
use crate::workbooks::writer;
use crate::{shown, tables};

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
fn xls(globals: &[Vec<u8>], sheet: &[Vec<u8>]) -> Vec<u8> {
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

fn cells() -> Vec<u8> {
    let names = [label(0, 0, "Ort"), label(0, 1, "Antal"), label(1, 0, "Provby")];
    [names.concat(), number(1, 1, 5.0), number(2, 1, 7.0)].concat()
}

#[test]
fn an_embedded_chart_changes_no_cell_and_the_records_after_it_count() {
    let chart = substream(0x0020, &[number(0, 0, 1.0), label(1, 1, "Serie"), number(5, 0, 3.0)]);
    let comment = record(0x001c, &[0; 8]);
    // This merges one range, rows 1 to 2 of column 0, so "Provby" also fills the last row.
    let merge = record(0x00e5, &words(&[1, 1, 2, 0, 0]));
    let tables = tables(&xls(&[], &[cells(), chart.clone(), chart, comment, merge]));
    assert_eq!(shown(&tables[0]), ["Blad1", "Ort|Antal", "Provby|5", "Provby|7"]);
    assert_eq!(tables[0].hidden(), [Hidden::Comments(1)]);
    assert_eq!(tables[0].notes(), []);
}

#[test]
fn identity_numbers_are_found_outside_the_cells() {
    let wide = words(&"Se 121212–1212".encode_utf16().collect::<Vec<_>>());
    let value = 191_212_121_212.0_f64;
    assert_eq!(messages(&xls(&[], &[cells()]), "a.xls"), [""; 0]);
    for (place, extra) in [
        ("page header", record(0x0014, b"\x0d\0\0&C121212-1212")),
        (
            "text box",
            [record(0x01b6, &[0; 18]), record(0x003c, &[&[1], &wide[..]].concat())].concat(),
        ),
        ("chart", substream(0x0020, &[number(0, 0, value)])),
        ("linked cell", record(0x005a, &[&[0, 0, 0, 0, 1][..], &value.to_le_bytes()].concat())),
    ] {
        let found = messages(&xls(&[], &[cells(), extra]), "a.xls");
        assert_eq!(found, ["The file contains 1 personal identity number."], "{place}");
    }
}

#[test]
fn encryption_and_truncation_are_findings_and_images_are_warnings() {
    // The record 0x002F (FilePass) marks an encrypted workbook.
    assert!(
        messages(&xls(&[record(0x002f, &[0; 6])], &[cells()]), "a.xls")[0].contains("encrypted")
    );
    assert!(messages(&xls(&[], &[cells()])[..1650], "a.xls")[0].contains("damaged"));
    // The record 0x00EB (MsoDrawingGroup) holds the workbook's images.
    let with_image = report(&xls(&[record(0x00eb, b"\x1f\0\x01\xf0")], &[cells()]), "a.xls");
    assert_eq!((with_image.findings.len(), with_image.warnings.len()), (0, 1));
}

#[test]
fn a_truncated_file_gives_its_first_rows_and_is_still_searched() {
    let values = ["Text", "Provby", "19121212-1212"].into_iter().chain(["Exempelby"; 500]);
    let whole = writer::xls(&[("Blad1", values.map(|value| vec![writer::text(value)]).collect())]);
    let cut = &whole[..whole.len() - 4_096];
    let table = &tables(cut)[0];
    assert_eq!(table.columns()[0].value(0), "Provby");
    assert!(table.warnings().iter().any(|warning| warning.code == "sheet-cut-off"));
    assert!(messages(cut, "a.xls")[0].contains("column “Text”"));
}
