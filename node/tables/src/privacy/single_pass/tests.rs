//! Compares the check that may leave out its second pass with the check that always makes it.

use std::io::Write as _;

use super::{is_as_inferred, is_enough};
use crate::privacy::findings;
use crate::schema::{Status, TableSchema};
use crate::text::bytes::random_texts;
use crate::{Hint, Input, PrivacyCheck, PrivacyReport, check_privacy, read_input, read_with};

/// The result of checking a file as a node does.
struct Outcome {
    took_one_pass: bool,
    report: PrivacyReport,
}

/// Checks a file in both ways, and asserts that they agree.
#[track_caller]
fn check_by(file: &[u8], schemas: &[TableSchema]) -> Outcome {
    let input = Input::from(file);
    let tables = read_input(&input, Hint::default(), schemas);
    let given = tables.as_deref().unwrap_or_default();
    let took_one_pass = is_enough(given, &findings::in_tables(given).1);
    let report = PrivacyCheck::start(&input, "a.csv", None).finish(&tables);

    // `read_with` keeps no leftovers.
    let with_two_passes = check_privacy(file, "a.csv", &read_with(file, Hint::default(), schemas));
    assert_eq!(report, with_two_passes, "{:?}", String::from_utf8_lossy(file));
    Outcome { took_one_pass, report }
}

#[track_caller]
fn check(file: &str) -> Outcome {
    check_by(file.as_bytes(), &[])
}

/// Returns a header and twenty ordinary rows, followed by `last_lines`.
fn ledger(last_lines: &str) -> String {
    let rows: Vec<String> = (1..=20).map(|row| format!("{row};Penna;{row},50\n")).collect();
    format!("nr;text;belopp\n{}{last_lines}", rows.concat())
}

fn gzip(file_name: &str, text: &str) -> Vec<u8> {
    let builder = flate2::GzBuilder::new().filename(file_name);
    let mut encoder = builder.write(Vec::new(), flate2::Compression::fast());
    encoder.write_all(text.as_bytes()).unwrap();
    encoder.finish().unwrap()
}

#[test]
fn ordinary_files_take_one_pass() {
    for file in [
        ledger(""),
        format!("# En kommentar\nFakturor 2024\n\n{}", ledger("\nKälla: ekonomisystemet\n")),
        ledger("21;\"Två\nrader; \"\"citat\"\"\";1,00\n"),
        ledger("21;https://provby.example/bild/123;1,00\n").replace('\n', "\r\n"),
    ] {
        assert!(check(&file).took_one_pass, "{file}");
    }
}

#[test]
fn a_number_in_a_cell_is_found_in_one_pass() {
    let outcome = check(&ledger("21;\"Beslut om\n19121212-1212\";1,00\n"));

    assert!(outcome.took_one_pass);
    assert_eq!(outcome.report.findings.len(), 1);
}

#[test]
fn a_number_that_no_cell_shows_is_found_by_the_second_pass() {
    for file in [
        format!("# Uttag för 19121212-1212\n{}", ledger("")),
        format!("Uttag för 19121212-1212\n\n{}", ledger("")),
        ledger("\nAttesterad av 19121212-1212\n"),
        ledger("21;Penna;121212-\n1212;Penna;1,00\n"),
    ] {
        let outcome = check(&file);

        assert!(!outcome.took_one_pass, "{file}");
        assert_eq!(outcome.report.findings.len(), 1, "{file}");
    }
}

#[test]
fn numbers_in_urls_and_embedded_files_are_still_warned_of() {
    for last_line in
        ["21;https://provby.example/191212121212;1,00\n", "21;data:image/png;base64,AAAA\n"]
    {
        assert_eq!(check(&ledger(last_line)).report.warnings.len(), 1, "{last_line}");
    }
}

#[test]
fn a_gzip_file_takes_one_pass_and_its_header_is_searched() {
    let outcome = check_by(&gzip("19121212-1212.csv", &ledger("")), &[]);

    assert!(outcome.took_one_pass);
    assert_eq!(outcome.report.findings.len(), 1);
}

#[test]
fn a_dash_that_the_stated_encoding_hides_is_found() {
    // The byte 0x96 is a dash in Windows-1252, and `û` in code page 850.
    let file = [ledger("").as_bytes(), b"21;K\xf6p p\xe5 121212\x961212;1,00\n"].concat();
    let mut schema = TableSchema::default();
    schema.dialect.encoding = Some("ibm850".to_owned());

    assert_eq!(check_by(&file, &[schema]).report.findings.len(), 1);
}

/// Returns the schema that is inferred for a file, as a publisher confirms it.
fn confirmed_schema(file: &str) -> TableSchema {
    let tables = read_with(file.as_bytes(), Hint::default(), &[]).unwrap();
    TableSchema { status: Status::Confirmed, ..tables[0].schema() }
}

#[test]
fn a_schema_that_repeats_the_inference_needs_no_second_reading() {
    let file = ledger("");

    let tables = read_input(&file.as_bytes().into(), Hint::default(), &[confirmed_schema(&file)]);

    assert!(is_as_inferred(&tables.unwrap()[0]));
}

#[test]
fn a_label_that_the_schema_renames_or_skips_still_counts() {
    // The number has lost its leading zeros, so only its long label shows what it is.
    let file = "Den sökandes personnummer;belopp\n1011238;5\n1011239;6\n";
    let mut renaming = confirmed_schema(file);
    renaming.columns[0].header =
        Some(core::mem::replace(&mut renaming.columns[0].name, "nr".into()));
    let mut without_header = confirmed_schema(file);
    without_header.dialect.header_rows = Some(Vec::new());
    without_header.columns.clear();

    for schema in [renaming, without_header] {
        assert_eq!(check_by(file.as_bytes(), &[schema]).report.findings.len(), 1);
    }
}

#[test]
fn random_lines_give_the_same_report_in_both_ways() {
    let mut parts = vec![";", ";", ";", ",", "\n", "\n", "\r\n", "\"", "\"", "\\", " ", "=", "#"];
    parts.extend(["121212", "-", "1212", "1212121212", "19121212-1212", "1011238", "1212121213"]);
    parts.extend([
        "pnr",
        "orgnr",
        "a",
        "A\u{30a}",
        "\u{212a}",
        ".5",
        "www.",
        "base64",
        "POINT(1 2)",
    ]);

    let mut single_passes = 0;
    let mut with_findings = 0;
    for lines in random_texts(&parts, 12, 300) {
        for file in
            [ledger(&lines), format!("{lines}\n{}", ledger("")), ledger(&(lines + &ledger("")))]
        {
            let outcome = check(&file);
            single_passes += usize::from(outcome.took_one_pass);
            with_findings += usize::from(!outcome.report.findings.is_empty());
        }
    }

    assert!(single_passes > 200, "{single_passes} single passes");
    assert!(with_findings > 100, "{with_findings} files with findings");
}
