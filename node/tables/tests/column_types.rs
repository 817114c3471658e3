//! Tests of the inference of column types: odd cells, decimal marks and the order of dates.

use dela_tables::limits::WARNED_COLUMNS_MAX;
use dela_tables::{Csv, Kind, Query, Table, write_csv, write_json_value};

use crate::first_table;

/// Returns the cells of a column as JSON, separated by spaces.
pub(crate) fn json(table: &Table, key: &str) -> String {
    let column = table.column(key).unwrap();
    let cell = |row| {
        let mut out = Vec::new();
        write_json_value(column, column.value(row), &mut out).unwrap();
        String::from_utf8(out).unwrap()
    };
    (0..table.rows()).map(cell).collect::<Vec<_>>().join(" ")
}

/// Returns the code and column of each warning.
pub(crate) fn warnings(table: &Table) -> Vec<String> {
    let warnings = table.warnings().iter();
    warnings.map(|one| format!("{} {}", one.code, one.column.as_deref().unwrap_or("-"))).collect()
}

/// Makes a CSV file with a column of names, a column `A`, and a column `B` with one value.
fn csv(delimiter: char, a: &[&str], b: &str) -> String {
    let rows = a.iter().enumerate().map(|(row, a)| [format!("P{row}"), (*a).into(), b.into()]);
    let lines = [["Plats", "A", "B"].map(String::from)].into_iter().chain(rows);
    let line =
        |cells: [String; 3]| cells.map(|it| format!("\"{it}\"")).join(&delimiter.to_string());
    lines.map(line).collect::<Vec<_>>().join("\n")
}

#[test]
fn odd_cells_are_kept_marked_and_counted() {
    let table =
        first_table(&csv(';', &["0,45", "<0,5", "12,1", "..", "12 kr", "", "<0,5", "3"], "x"));
    let column = table.column("A").unwrap();
    // Only "12 kr" and the two "<0,5" are odd. The blank and ".." are missing values.
    assert_eq!((column.kind(), column.odd_cells()), (Kind::Number, 3));
    let odd: Vec<&str> = column.different().filter(|value| column.is_odd(value)).collect();
    assert_eq!(odd, ["12 kr", "<0,5"]);
    assert_eq!(json(&table, "A"), r#"0.45 "<0,5" 12.1 ".." "12 kr" null "<0,5" 3"#);
    assert_eq!(warnings(&table), ["odd-cells A"]);
    let message = &table.warnings()[0].message.english;
    assert!(message.contains("“A”, 3 cells") && message.contains("12 kr"), "{message}");
    assert!(!table.column("B").unwrap().is_odd("<0,5"), "a text column has no odd cells");
    assert_eq!(Table::decode(&table.encode()).as_ref(), Ok(&table));
}

#[test]
fn csv_has_odd_cells_and_missing_markers_as_they_stand() {
    let table = first_table(&csv(';', &["1 200,5", "2,5", "3,5", "4,5", "4.5", "7 %", ".."], "x"));
    let query = Query::parse([("_columns", "A")]).unwrap();
    let mut out = Vec::new();
    write_csv(&table.query(&query).unwrap(), Csv::Comma, &mut out).unwrap();
    let out = String::from_utf8(out).unwrap();
    let expected = ["A", "1200.5", "2.5", "3.5", "4.5", "4.5", "7 %", ".."];
    assert_eq!(out.lines().collect::<Vec<_>>(), expected);
    // The odd cells are "4.5", with the other decimal mark, and "7 %".
    assert_eq!(table.column("A").unwrap().odd_cells(), 2);
}

#[test]
fn a_bare_number_among_percentages_is_odd() {
    let table = first_table(&csv(';', &["12 %", "13,5 %", "0,5"], "x"));
    let column = table.column("A").unwrap();
    assert_eq!((column.kind(), column.unit()), (Kind::Number, Some("%")));
    assert_eq!(json(&table, "A"), r#""12 %" "13,5 %" "0,5""#);
    assert!(column.is_odd("0,5") && !column.is_odd("12 %"));
}

#[test]
fn evidence_settles_the_decimal_mark_without_a_warning() {
    let grouped = ["2,666", "498", "3,108", "22,927", "577", "1,611", "14,230"];
    // Each case has the delimiter, the cells of A, the value of B, and the numbers read from A.
    for (delimiter, a, b, expected) in [
        (';', &["1,250", "3"][..], "x", "1.250 3"),
        (',', &["1.250", "3"], "x", "1.250 3"),
        (',', &["1,250", "18,5"], "x", "1.250 18.5"),
        (',', &["1,250", "18.5"], "x", "1250 18.5"),
        (';', &["1.200", "18,5"], "x", "1200 18.5"),
        (';', &["1.200", "18.5"], "x", "1.200 18.5"),
        (';', &["1,250", "1,234,567"], "x", "1250 1234567"),
        (',', &["1,250", "3"], "18,5", "1.250 3"),
        (',', &["1,250", "2,500"], "18.5", "1250 2500"),
        (';', &["1.200", "850"], "18,5", "1200 850"),
        (';', &["1.200", "2.500"], "1.234,5", "1200 2500"),
        (';', &["1.200", "850"], "18.5", "1.200 850"),
        (',', &["566,216", "1176"], "1,130,345", "566216 1176"),
        (',', &grouped, "x", "2666 498 3108 22927 577 1611 14230"),
    ] {
        let table = first_table(&csv(delimiter, a, b));
        assert_eq!(json(&table, "A"), expected, "{delimiter} {a:?} {b}");
        assert_eq!(warnings(&table), [""; 0], "{delimiter} {a:?} {b}");
    }
}

#[test]
fn a_number_with_two_readings_stays_text() {
    for (delimiter, a, b) in [
        (',', &["1,250", "2,375", "3"][..], "x"),
        (';', &["1.250", "850"], "x"),
        (';', &["1,250", "3"], "18.5"),
        (',', &["1.250", "3"], "18,5"),
        (';', &["1.250", "59.329"], "18,5"),
        (';', &["1.250", "1300"], "18,5"),
        (';', &["1,250", "1.250"], "x"),
        (';', &["1,250", "18.5"], "x"),
        (';', &["1.250", "18,5", "19,5", "2.5"], "x"),
        (';', &["1.250", "850"], "01,5"),
    ] {
        let table = first_table(&csv(delimiter, a, b));
        assert_eq!(table.column("A").unwrap().kind(), Kind::Text, "{delimiter} {a:?} {b}");
        assert_eq!(warnings(&table), ["ambiguous-number A"], "{delimiter} {a:?} {b}");
        let message = &table.warnings()[0].message;
        assert!(message.english.contains("1.25 or 1250"), "{message}");
        assert!(message.swedish.contains("1,25 eller 1250"), "{message:?}");
    }
}

#[test]
fn typed_numbers_say_nothing_about_numbers_in_text_cells() {
    let typed = first_table(r#"[{"A":1.234,"B":"18,5"},{"A":2.345,"B":"3"}]"#);
    assert_eq!((json(&typed, "A"), warnings(&typed)), ("1.234 2.345".to_owned(), vec![]));
    for file in [
        r#"[{"A":"1,250","B":18.5},{"A":"3","B":2}]"#,
        r#"[{"A":"1,250","B":1},{"A":18.5,"B":2}]"#,
        r#"[{"A":1.234,"B":1},{"A":"18,5","B":2}]"#,
    ] {
        assert_eq!(warnings(&first_table(file)), ["ambiguous-number A"], "{file}");
    }
}

#[test]
fn evidence_settles_the_order_of_day_and_month() {
    // Each case has the cells of A, the value of B, and the earliest date in A.
    for (a, b, first) in [
        (["01/02/2025", "02/01/2025", "13/03/2025"], "x", "02/01/2025"),
        (["01/02/2025", "02/01/2025", "03/13/2025"], "x", "01/02/2025"),
        (["01/02/2025", "02/01/2025", "03/03/2025"], "31/12/2024", "02/01/2025"),
        (["01/02/2025", "02/01/2025", "03/03/2025"], "12/31/2024", "01/02/2025"),
        (["1.2.2025", "2.1.2025", "3.3.2025"], "x", "2.1.2025"),
        (["02/02/2025", "01/01/2025", "2025-03-04"], "x", "01/01/2025"),
        (["1 maj 2025", "March 3, 2025", "12 dec. 2024"], "x", "12 dec. 2024"),
    ] {
        let table = first_table(&csv(';', &a, b));
        let column = table.column("A").unwrap();
        assert_eq!((column.kind(), column.different().next()), (Kind::Date, Some(first)), "{a:?}");
        assert_eq!(warnings(&table), [""; 0], "{a:?}");
    }
}

#[test]
fn a_date_with_two_readings_stays_text() {
    for a in [&["01/02/2025", "03/03/2025"][..], &["01-02-2025", "13-02-2025", "02-13-2025"]] {
        let table = first_table(&csv(';', a, "x"));
        assert_eq!(table.column("A").unwrap().kind(), Kind::Text);
        assert_eq!(warnings(&table), ["ambiguous-date A"]);
        assert!(table.warnings()[0].message.english.contains("2025-02-01 or 2025-01-02"));
    }
}

#[test]
fn other_reasons_for_text_are_named() {
    for (a, warning) in [
        (["1,5", "2.5"], "mixed-numbers A"),
        (["13/02/2025", "02/13/2025"], "mixed-dates A"),
        (["1 200 kr", "900 kr"], "currency-in-cells A"),
    ] {
        let table = first_table(&csv(';', &a, "x"));
        assert_eq!(table.column("A").unwrap().kind(), Kind::Text);
        assert_eq!(warnings(&table), [warning]);
    }
}

#[test]
fn the_warnings_of_a_wide_table_count_all_columns() {
    let row = |cell: &str| format!("x{}\n", format!(";{cell}").repeat(40));
    let names: Vec<String> = (0..=40).map(|column| format!("Halt {column}")).collect();
    let table = first_table(&[names.join(";") + "\n", row("1"), row("<1"), row("2")].concat());
    assert_eq!(table.warnings().len(), WARNED_COLUMNS_MAX + 1);
    let last = &table.warnings()[WARNED_COLUMNS_MAX].message.english;
    assert!(last.contains(&format!("{} more columns", 40 - WARNED_COLUMNS_MAX)), "{last}");
}

#[test]
fn missing_and_repeated_names_are_warnings() {
    let table = first_table("Plats;Antal;Antal;;Djup\nÅviken;1;2;3;4\nAlsjön;5;6;7;8\n");
    assert_eq!(warnings(&table), ["unnamed-columns -", "duplicate-names Antal_3"]);
}

#[test]
fn tabs_say_nothing_about_the_decimal_mark() {
    let alone = &crate::tables(b"Plats\tHalt\nA\t1,250\nB\t2,500\n")[0];
    assert_eq!(
        (alone.columns()[1].kind(), &*alone.warnings()[0].code),
        (Kind::Text, "ambiguous-number")
    );
    let beside = &crate::tables(b"Djup\tHalt\n0,5\t1,250\n1,5\t2,500\n")[0];
    assert_eq!((beside.columns()[1].kind(), beside.warnings()), (Kind::Number, &[][..]));
}

#[test]
fn dates_saved_as_serial_numbers_get_a_warning() {
    for name in ["Datum", "Provdatum", "Sample date", "Uppdaterad"] {
        let table = first_table(&format!("Plats;{name}\nA;45444\nB;45451,5\n"));
        assert_eq!(warnings(&table), [format!("serial-dates {name}")]);
        assert!(table.warnings()[0].message.english.contains("“45444” would be 2024-06-01"));
    }

    for (name, value) in [("Antal per dag", 45444), ("Invånare", 45444), ("Dag", 17)] {
        let table = first_table(&format!("Plats;{name}\nA;{value}\nB;{}\n", value + 1));
        assert_eq!(warnings(&table), [""; 0], "{name}");
    }
}

#[test]
fn numbers_that_follow_much_text_still_decide_the_type() {
    let kind = |texts: usize| {
        let cell = |row| if row < texts { format!("se bilaga {row}") } else { format!("{row},5") };
        let rows: Vec<String> = (0..100).map(|row| format!("Plats {row};{}", cell(row))).collect();
        let file = format!("Plats;Halt\n{}\n", rows.join("\n"));
        first_table(&file).columns()[1].kind()
    };
    // The type follows the majority of the 100 cells.
    assert_eq!(kind(49), Kind::Number);
    assert_eq!(kind(51), Kind::Text);
}

#[test]
fn a_ledger_has_codes_and_payments() {
    let file = crate::stored::stored(
        "Supplier,Transaction Number,Total (excludes VAT),Number of items\n\
         Alm,1907259897,1200.50,3\nBerg,5100234,(75.25),1200\nDal,1907259911,310,14\n",
    );
    assert_eq!(file.field("Transaction Number").unwrap().column().kind(), Kind::Code);
    assert_eq!(file.quantities().unwrap(), ["Total (excludes VAT)", "Number of items"]);

    let payments = file.fields().iter().filter(|field| field.has_payments());
    assert!(payments.map(dela_tables::Field::key).eq(["Total (excludes VAT)"]));
}
