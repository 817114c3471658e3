//! Tests of exports. Text is compared with the page writers, and Parquet is read by its crate.

use core::fmt::Write as _;

use ::parquet::file::reader::{FileReader as _, SerializedFileReader};
use ::parquet::record::Field as Cell;
use bytes::Bytes;

use super::*;
use crate::{Hint, Query, QueryError, Request, Table, TableFile, read};

const SAMPLES: &str = "Kommunkod;Namn;Belopp;Antal;Halt;Datum;Öppen;Andel;Kvot;Tid\n\
    0164;=1+1;1 200,50;3;1,5;2026-01-31;ja;12 %;0,3333333333333333;2026-01-31 08:30:00\n\
    0020;\"a,=b \"\"c\"\"\";-0,05;;<0,5;1969-12-31;nej;-2,5 %;1,5;2026-02-01 00:00:00\n\
    0180;;7;12;2;;ja;1 %;2;\n\
    0181;Å;8;13;3;2026-02-02;ja;2 %;3;2026-02-01 00:00:01\n\
    0182;Ä;9;14;4;2026-02-03;ja;3 %;4;2026-02-01 00:00:02\n";

fn table(text: &str) -> Table {
    read(text.as_bytes(), Hint::default()).unwrap().remove(0)
}

/// Returns a request without a limit on its rows.
fn all(file: &TableFile, parameters: &[(&str, &str)]) -> Request {
    let mut request = file.request(parameters.iter().copied()).unwrap();
    request.query.limit = usize::MAX;
    request
}

fn chunks(table: &Table, parameters: &[(&str, &str)], format: ExportFormat) -> Vec<Vec<u8>> {
    let file = TableFile::of(table);
    let cursor = file.run(&all(&file, parameters)).unwrap();
    let mut export = Export::new(cursor, format, &[("edition", "3fa4".to_owned())]).unwrap();
    core::iter::from_fn(|| export.next_chunk().unwrap()).collect()
}

fn parquet(table: &Table, parameters: &[(&str, &str)]) -> SerializedFileReader<Bytes> {
    let bytes = chunks(table, parameters, ExportFormat::Parquet).concat();
    SerializedFileReader::new(Bytes::from(bytes)).unwrap()
}

fn rows(file: &SerializedFileReader<Bytes>) -> Vec<Vec<(String, Cell)>> {
    file.get_row_iter(None).unwrap().map(|row| row.unwrap().into_columns()).collect()
}

/// Returns a table of about 12 MB of cells, which takes several batches.
fn long_table() -> Table {
    let mut text = String::from("Nr;Text\n");
    for row in 0..12_000 {
        writeln!(text, "{row};{}{}", "x".repeat(1_000), row % 7).unwrap();
    }
    table(&text)
}

#[test]
fn exported_text_equals_that_of_the_page_writers() {
    let table = table(SAMPLES);
    for parameters in
        [&[][..], &[("_sort_desc", "Belopp")], &[("_columns", "Namn")], &[("Namn", "none")]]
    {
        let query = Query::parse(parameters.iter().copied()).unwrap();
        let page = table.query(&query).unwrap();
        let compare = |format, write: &dyn Fn(&mut Vec<u8>) -> io::Result<()>| {
            let mut expected = Vec::new();
            write(&mut expected).unwrap();
            let written = String::from_utf8(chunks(&table, parameters, format).concat()).unwrap();
            assert_eq!(written.as_bytes(), expected, "{format:?} {parameters:?}: {written}");
        };
        for form in [Csv::Comma, Csv::Semicolon, Csv::Tab] {
            compare(ExportFormat::Csv(form), &|out| write_csv(&page, form, out));
            let escaped = ExportFormat::SpreadsheetCsv(form);
            compare(escaped, &|out| write_spreadsheet_csv(&page, form, out));
        }
        compare(ExportFormat::JsonLines, &|out| write_json_lines(&page, out));
    }
}

#[test]
fn a_long_export_is_complete_and_comes_in_bounded_chunks() {
    let table = long_table();
    let csv = ExportFormat::Csv(Csv::Comma);
    let written = chunks(&table, &[], csv);
    assert!(written.iter().all(|chunk| chunk.len() < 600_000));
    let mut expected = Vec::new();
    let page = table.query(&Query { limit: usize::MAX, ..Query::default() }).unwrap();
    write_csv(&page, Csv::Comma, &mut expected).unwrap();
    assert!(written.concat().eq(&expected));
    assert_eq!(rows(&parquet(&table, &[])).len(), 12_000);

    let file = TableFile::of(&table);
    let at_once = |bytes| Export::at_once(file.run(&all(&file, &[])).unwrap(), csv, &[], bytes);
    assert!(at_once(expected.len() - 1).unwrap().is_none());
    assert!(at_once(2 * expected.len()).unwrap().is_some_and(|bytes| bytes == expected));
}

#[test]
fn parquet_has_true_types_and_keeps_odd_cells() {
    let file = parquet(&table(SAMPLES), &[]);
    let rows = rows(&file);
    let cell = |row: usize, name: &str| {
        rows[row].iter().find(|(key, _)| key == name).map(|(_, cell)| cell.clone()).unwrap()
    };
    assert_eq!(cell(0, "Kommunkod"), Cell::Str("0164".to_owned()));
    assert_eq!((cell(0, "Namn"), cell(2, "Namn")), (Cell::Str("=1+1".to_owned()), Cell::Null));
    assert!(matches!(cell(0, "Belopp"), Cell::Decimal(_)));
    assert_eq!([0, 1].map(|row| cell(row, "Belopp").to_string()), ["1200.50", "-0.05"]);
    assert_eq!((cell(0, "Antal"), cell(1, "Antal")), (Cell::Long(3), Cell::Null));
    assert_eq!((cell(1, "Halt"), cell(0, "Halt__text")), (Cell::Null, Cell::Null));
    assert_eq!(cell(1, "Halt__text"), Cell::Str("<0,5".to_owned()));
    // A date is the number of days since 1970-01-01.
    assert_eq!((cell(1, "Datum"), cell(2, "Datum")), (Cell::Date(-1), Cell::Null));
    assert_eq!(cell(1, "Öppen"), Cell::Bool(false));
    assert_eq!(cell(1, "Andel").to_string(), "-2.5");
    assert_eq!(cell(0, "Kvot"), Cell::Double(1.0 / 3.0));
    assert_eq!(cell(0, "Tid"), Cell::TimestampMicros(1_769_848_200_000_000));
    assert_eq!(rows[0].len(), 11, "only a column with odd cells has a companion");

    let metadata = file.metadata();
    assert!(metadata.row_group(0).columns().iter().all(|column| column.statistics().is_some()));
    let pairs = metadata.file_metadata().key_value_metadata().unwrap();
    let value = |key| pairs.iter().find(|pair| pair.key == key).unwrap().value.clone().unwrap();
    assert_eq!(value("dela.edition"), "3fa4");
    assert!(value("dela.columns").contains(r#""unit":"%""#));
}

#[test]
fn parquet_holds_sums_long_decimals_and_no_rows() {
    let table = table("Namn;Belopp\na;12345678901234567890,12\na;-0,02\nb;-1,50\n");
    let sums = rows(&parquet(&table, &[("Namn__groupby", ""), ("Belopp__sum", "")]));
    let sums: Vec<String> = sums.iter().map(|row| row[1].1.to_string()).collect();
    assert_eq!(sums, ["12345678901234567890.10", "-1.50"]);
    let none = parquet(&table, &[("Namn", "c")]);
    assert_eq!(none.metadata().file_metadata().schema_descr().num_columns(), 2);
    assert!(rows(&none).is_empty());
}

#[test]
fn a_result_that_repeats_long_text_is_refused_unless_its_file_is_as_large() {
    let labels = |mark: &str| {
        let labels = (0..200).map(|number| format!("\"{number}{}\"", mark.repeat(1_000)));
        labels.collect::<Vec<_>>().join(",")
    };
    // The cube has 200 × 200 cells with two labels of 1,000 bytes each, so it exports as 80 MB.
    let text = format!(
        "MATRIX=\"X\";\nTITLE=\"X\";\nCONTENTS=\"Antal\";\nSTUB=\"A\",\"B\";\n\
         VALUES(\"A\")={};\nVALUES(\"B\")={};\nDATA=\n{};\n",
        labels("a"),
        labels("b"),
        "1 ".repeat(40_000)
    );
    let file = TableFile::of(&table(&text));
    let check = |parameters: &[(&str, &str)], file_bytes| {
        check_export_size(&file, &all(&file, parameters), None, file_bytes)
    };
    // The number is the size of the original file.
    assert!(matches!(check(&[], 500_000), Err(QueryError::Refused(_))));
    assert!(check(&[("_columns", "A")], 500_000).is_ok());
    assert!(check(&[], 8_000_000).is_ok());
}
