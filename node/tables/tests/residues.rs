//! A spreadsheet's residues do not change the scale of a column, but small measurements do.

use std::fmt::Write as _;

use dela_tables::{ValueType, export_type};

use crate::stored::{query_rows, query_warnings, stored_table};

/// Returns the sum of some cells. It must have no warning.
fn sum_of(cells: &str) -> String {
    let mut text = "Ort,Värde\n".to_owned();
    for cell in cells.split(' ') {
        writeln!(text, "Aby,{cell}").unwrap();
    }
    let file = stored_table(&text);
    assert_eq!(query_warnings(&file, "Värde__sum"), [], "{cells}");
    query_rows(&file, "Värde__sum").remove(0)
}

#[test]
fn a_floating_point_residue_is_rounded_to_the_scale_of_the_other_cells() {
    for (cells, expected) in [
        ("8999999.25 -3.46945E-18 100.50", "9000099.75"),
        ("12 1.1E-13 30 -7.27596E-12", "42"),
        ("12.25 0.000000000000000003 1.0E-45 1", "13.25"),
        ("0.30000000000000004 0.1 0.7999999999999999", "1.2"),
        ("12.3399999999965 -170.49999999999997 2000", "1841.84"),
        ("84341727423.43999 168102467.73000243 0.05", "84509829891.22"),
        ("0.500000000000000 1234.560000000000173", "1235.06"),
        ("0.3333333333333333 -3.46945E-18 1", "1.3333333333333333"),
    ] {
        assert_eq!(sum_of(cells), expected, "{cells}");
    }
}

#[test]
fn small_and_precise_measurements_keep_their_values() {
    for (cells, expected) in [
        ("1.5E-18 2.5E-18 0", "0.0000000000000000040"),
        ("1 1.0E-18 2.0E-18", "1.0000000000000000030"),
        ("0.0005 0.002 3.0E-12", "0.0025000000030"),
        ("1000 0.001 0.000000001 1e-12", "1000.001000001001"),
        ("1.0000000001 1.0000000002", "2.0000000003"),
        ("0.123456789012 5", "5.123456789012"),
        ("1.5000000000 2.2500000000", "3.7500000000"),
    ] {
        assert_eq!(sum_of(cells), expected, "{cells}");
    }
}

#[test]
fn a_long_column_with_a_residue_is_exact_in_sql_and_keeps_its_cells() {
    let mut text = "Ort,Belopp\nBeby,-3.46945E-18\n".to_owned();
    for row in 1..=20_000 {
        writeln!(text, "Aby,{row}000.01").unwrap();
    }
    let file = stored_table(&text);

    assert_eq!(query_rows(&file, "Belopp__sum"), ["200010000200.00"]);
    assert_eq!(query_rows(&file, "Ort=Beby"), ["Beby|-3.46945E-18"]);
    let expected = ValueType::Decimal { precision: 10, scale: 2 };
    assert_eq!(export_type(file.field("Belopp").unwrap()), expected);
}
