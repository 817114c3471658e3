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

fn read_table(text: &str) -> Table {
    read(text.as_bytes(), Hint::default()).unwrap().remove(0)
}

/// Returns a request without a limit on its rows.
fn unlimited_request(file: &TableFile, parameters: &[(&str, &str)]) -> Request {
    let mut request = file.request(parameters.iter().copied()).unwrap();
    request.query.limit = usize::MAX;
    request
}

fn export_chunks(table: &Table, parameters: &[(&str, &str)], format: ExportFormat) -> Vec<Vec<u8>> {
    let file = TableFile::of(table);
    let cursor = file.run(&unlimited_request(&file, parameters)).unwrap();
    let mut export = Export::new(cursor, format, &[("edition", "3fa4".to_owned())]).unwrap();
    core::iter::from_fn(|| export.next_chunk().unwrap()).collect()
}

fn export_parquet(table: &Table, parameters: &[(&str, &str)]) -> SerializedFileReader<Bytes> {
    let bytes = export_chunks(table, parameters, ExportFormat::Parquet).concat();
    SerializedFileReader::new(Bytes::from(bytes)).unwrap()
}

fn parquet_rows(file: &SerializedFileReader<Bytes>) -> Vec<Vec<(String, Cell)>> {
    file.get_row_iter(None).unwrap().map(|row| row.unwrap().into_columns()).collect()
}

/// Returns a table of about 12 MB of cells, which takes several batches.
fn table_of_12_000_long_rows() -> Table {
    let mut text = String::from("Nr;Text\n");
    for row in 0..12_000 {
        writeln!(text, "{row};{}{}", "x".repeat(1_000), row % 7).unwrap();
    }
    read_table(&text)
}

/// Writes a page with the page writer that corresponds to a text format.
fn write_page(page: &crate::Page<'_>, format: ExportFormat) -> String {
    let mut out = Vec::new();
    match format {
        ExportFormat::Csv(form) => write_csv(page, form, &mut out),
        ExportFormat::SpreadsheetCsv(form) => write_spreadsheet_csv(page, form, &mut out),
        ExportFormat::JsonLines => write_json_lines(page, &mut out),
        other => panic!("{other:?} has no page writer"),
    }
    .unwrap();
    String::from_utf8(out).unwrap()
}

#[test]
fn exported_text_equals_that_of_the_page_writers() {
    let table = read_table(SAMPLES);
    let forms = [Csv::Comma, Csv::Semicolon, Csv::Tab];
    let mut formats = vec![ExportFormat::JsonLines];
    formats.extend(forms.map(ExportFormat::Csv));
    formats.extend(forms.map(ExportFormat::SpreadsheetCsv));

    for parameters in
        [&[][..], &[("_sort_desc", "Belopp")], &[("_columns", "Namn")], &[("Namn", "none")]]
    {
        let query = Query::parse(parameters.iter().copied()).unwrap();
        let page = table.query(&query).unwrap();

        for &format in &formats {
            let exported =
                String::from_utf8(export_chunks(&table, parameters, format).concat()).unwrap();
            assert_eq!(exported, write_page(&page, format), "{format:?} {parameters:?}");
        }
    }
}

const CSV: ExportFormat = ExportFormat::Csv(Csv::Comma);

fn whole_table_as_csv(table: &Table) -> Vec<u8> {
    let page = table.query(&Query { limit: usize::MAX, ..Query::default() }).unwrap();
    write_page(&page, CSV).into_bytes()
}

#[test]
fn a_long_export_is_complete_and_comes_in_bounded_chunks() {
    let table = table_of_12_000_long_rows();

    let chunks = export_chunks(&table, &[], CSV);

    assert!(chunks.iter().all(|chunk| chunk.len() < 600_000));
    assert!(chunks.concat().eq(&whole_table_as_csv(&table)));
    assert_eq!(parquet_rows(&export_parquet(&table, &[])).len(), 12_000);
}

#[test]
fn an_export_at_once_is_whole_or_nothing() {
    let table = table_of_12_000_long_rows();
    let file = TableFile::of(&table);
    let expected = whole_table_as_csv(&table);
    let export_within = |bytes_max| {
        let cursor = file.run(&unlimited_request(&file, &[])).unwrap();
        Export::at_once(cursor, CSV, &[], bytes_max).unwrap()
    };

    assert!(export_within(expected.len() - 1).is_none());
    assert!(export_within(2 * expected.len()).is_some_and(|bytes| bytes == expected));
}

/// Returns a cell of `SAMPLES` as it is read back from Parquet.
fn exported_cell(column: &str, row: usize) -> Cell {
    let cells = parquet_rows(&export_parquet(&read_table(SAMPLES), &[])).remove(row);
    cells.into_iter().find(|(key, _)| key == column).unwrap().1
}

#[test]
fn parquet_has_codes_and_formulas_as_plain_strings() {
    assert_eq!(exported_cell("Kommunkod", 0), Cell::Str("0164".to_owned()));
    assert_eq!(exported_cell("Namn", 0), Cell::Str("=1+1".to_owned()));
}

#[test]
fn parquet_has_numbers_as_decimals_integers_or_doubles() {
    assert!(matches!(exported_cell("Belopp", 0), Cell::Decimal(_)));
    assert_eq!(exported_cell("Belopp", 0).to_string(), "1200.50");
    assert_eq!(exported_cell("Belopp", 1).to_string(), "-0.05");
    assert_eq!(exported_cell("Andel", 1).to_string(), "-2.5");
    assert_eq!(exported_cell("Antal", 0), Cell::Long(3));
    assert_eq!(exported_cell("Kvot", 0), Cell::Double(1.0 / 3.0));
}

#[test]
fn parquet_has_dates_times_and_booleans_in_their_own_types() {
    // The cells are "1969-12-31", "2026-01-31 08:30:00" and "nej".
    assert_eq!(exported_cell("Datum", 1), Cell::Date(-1));
    assert_eq!(exported_cell("Tid", 0), Cell::TimestampMicros(1_769_848_200_000_000));
    assert_eq!(exported_cell("Öppen", 1), Cell::Bool(false));
}

#[test]
fn parquet_has_empty_cells_as_nulls() {
    assert_eq!(exported_cell("Namn", 2), Cell::Null);
    assert_eq!(exported_cell("Antal", 1), Cell::Null);
    assert_eq!(exported_cell("Datum", 2), Cell::Null);
}

#[test]
fn parquet_keeps_odd_cells_in_a_companion_column() {
    assert_eq!(exported_cell("Halt", 1), Cell::Null);
    assert_eq!(exported_cell("Halt__text", 1), Cell::Str("<0,5".to_owned()));
    assert_eq!(exported_cell("Halt__text", 0), Cell::Null);

    let rows = parquet_rows(&export_parquet(&read_table(SAMPLES), &[]));
    assert_eq!(rows[0].len(), 11, "only one of the ten columns has odd cells");
}

#[test]
fn parquet_has_statistics_and_the_metadata_of_its_export() {
    let file = export_parquet(&read_table(SAMPLES), &[]);

    let metadata = file.metadata();
    assert!(metadata.row_group(0).columns().iter().all(|column| column.statistics().is_some()));

    let pairs = metadata.file_metadata().key_value_metadata().unwrap();
    let value = |key| pairs.iter().find(|pair| pair.key == key).unwrap().value.clone().unwrap();
    assert_eq!(value("dela.edition"), "3fa4");
    assert!(value("dela.columns").contains(r#""unit":"%""#));
}

const AMOUNTS_OF_22_DIGITS: &str = "Namn;Belopp\na;12345678901234567890,12\na;-0,02\nb;-1,50\n";

#[test]
fn parquet_holds_sums_of_long_decimals() {
    let sum_by_name = [("Namn__groupby", ""), ("Belopp__sum", "")];

    let rows = parquet_rows(&export_parquet(&read_table(AMOUNTS_OF_22_DIGITS), &sum_by_name));

    let sums: Vec<String> = rows.iter().map(|row| row[1].1.to_string()).collect();
    assert_eq!(sums, ["12345678901234567890.10", "-1.50"]);
}

#[test]
fn parquet_of_no_rows_keeps_its_columns() {
    let file = export_parquet(&read_table(AMOUNTS_OF_22_DIGITS), &[("Namn", "c")]);

    assert_eq!(file.metadata().file_metadata().schema_descr().num_columns(), 2);
    assert!(parquet_rows(&file).is_empty());
}

/// Returns 200 × 200 cells whose columns `A` and `B` each have labels of 1,000 bytes.
fn cube_that_exports_as_80_mb() -> TableFile {
    let labels = |mark: &str| {
        let labels = (0..200).map(|number| format!("\"{number}{}\"", mark.repeat(1_000)));
        labels.collect::<Vec<_>>().join(",")
    };
    let text = format!(
        "MATRIX=\"X\";\nTITLE=\"X\";\nCONTENTS=\"Antal\";\nSTUB=\"A\",\"B\";\n\
         VALUES(\"A\")={};\nVALUES(\"B\")={};\nDATA=\n{};\n",
        labels("a"),
        labels("b"),
        "1 ".repeat(40_000)
    );
    TableFile::of(&read_table(&text))
}

#[test]
fn a_result_that_repeats_long_text_is_refused_unless_its_file_is_as_large() {
    let cube = cube_that_exports_as_80_mb();
    let everything = unlimited_request(&cube, &[]);
    let half_of_the_labels = unlimited_request(&cube, &[("_columns", "A")]);
    let small_file_bytes = 500_000;
    let large_file_bytes = 8_000_000;

    let from_small_file = check_export_size(&cube, &everything, None, small_file_bytes);
    assert!(matches!(from_small_file, Err(QueryError::Refused(_))));
    assert!(check_export_size(&cube, &half_of_the_labels, None, small_file_bytes).is_ok());
    assert!(check_export_size(&cube, &everything, None, large_file_bytes).is_ok());
}
