//! Tests of the inference of column types: odd cells, decimal marks and the order of dates.

use dela_tables::limits::WARNED_COLUMNS_MAX;
use dela_tables::{Csv, Kind, Query, Table, Warning, write_json_value};

use crate::questions::page_as_csv;
use crate::stored::stored_table;
use crate::{NO_WARNINGS, assert_contains, column_kind, read_table, warning_messages};

/// Returns the cells of a column as JSON, separated by spaces.
pub(crate) fn cells_as_json(table: &Table, key: &str) -> String {
    let column = table.column(key).unwrap();
    let cell = |row| {
        let mut out = Vec::new();
        write_json_value(column, column.value(row), &mut out).unwrap();
        String::from_utf8(out).unwrap()
    };
    (0..table.rows()).map(cell).collect::<Vec<_>>().join(" ")
}

/// Returns the code and column of each warning.
pub(crate) fn warned_columns(table: &Table) -> Vec<String> {
    let describe = |warning: &Warning| {
        format!("{} {}", warning.code, warning.column.as_deref().unwrap_or("-"))
    };
    table.warnings().iter().map(describe).collect()
}

/// Makes a CSV file with a column of names, a column `A`, and a column `B` with one value.
fn csv_with_columns_a_and_b(delimiter: char, a: &[&str], b: &str) -> String {
    let rows = a.iter().enumerate().map(|(row, a)| [format!("P{row}"), (*a).into(), b.into()]);
    let lines = [["Plats", "A", "B"].map(String::from)].into_iter().chain(rows);
    let line =
        |cells: [String; 3]| cells.map(|it| format!("\"{it}\"")).join(&delimiter.to_string());
    lines.map(line).collect::<Vec<_>>().join("\n")
}

/// Reads a file with semicolons, whose column `A` has these cells and whose column `B` is text.
fn table_with_column_a(cells: &[&str]) -> Table {
    read_table(&csv_with_columns_a_and_b(';', cells, "x"))
}

const NUMBERS_WITH_THREE_ODD_CELLS: [&str; 8] =
    ["0,45", "<0,5", "12,1", "..", "12 kr", "", "<0,5", "3"];

#[test]
fn odd_cells_among_numbers_are_marked() {
    let table = table_with_column_a(&["0,45", "<0,5", "12,1", "..", "12 kr", "", "<0,5", "3"]);
    let column = table.column("A").unwrap();

    let odd_values: Vec<&str> = column.different().filter(|value| column.is_odd(value)).collect();

    // The blank and ".." are missing values, which are not odd.
    assert_eq!(odd_values, ["12 kr", "<0,5"]);
    assert_eq!(column.odd_cells(), 3);
    assert_eq!(column.kind(), Kind::Number);
}

#[test]
fn a_text_column_has_no_odd_cells() {
    let table = table_with_column_a(&NUMBERS_WITH_THREE_ODD_CELLS);

    assert!(!table.column("B").unwrap().is_odd("<0,5"));
}

#[test]
fn odd_cells_are_strings_in_json() {
    let table = table_with_column_a(&NUMBERS_WITH_THREE_ODD_CELLS);

    assert_eq!(cells_as_json(&table, "A"), r#"0.45 "<0,5" 12.1 ".." "12 kr" null "<0,5" 3"#);
}

#[test]
fn odd_cells_are_counted_in_a_warning() {
    let table = table_with_column_a(&NUMBERS_WITH_THREE_ODD_CELLS);

    assert_eq!(warned_columns(&table), ["odd-cells A"]);
    assert_contains(warning_messages(&table)[0], "“A”, 3 cells");
    assert_contains(warning_messages(&table)[0], "12 kr");
}

#[test]
fn odd_cells_survive_storage() {
    let table = table_with_column_a(&NUMBERS_WITH_THREE_ODD_CELLS);

    assert_eq!(Table::decode(&table.encode()).as_ref(), Ok(&table));
}

#[test]
fn csv_has_odd_cells_and_missing_markers_as_they_stand() {
    let table = table_with_column_a(&["1 200,5", "2,5", "3,5", "4,5", "4.5", "7 %", ".."]);
    let only_a = Query::parse([("_columns", "A")]).unwrap();

    let csv = page_as_csv(&table.query(&only_a).unwrap(), Csv::Comma);

    let lines: Vec<&str> = csv.lines().collect();
    assert_eq!(lines, ["A", "1200.5", "2.5", "3.5", "4.5", "4.5", "7 %", ".."]);
    // The odd cells are "4.5", with the other decimal mark, and "7 %".
    assert_eq!(table.column("A").unwrap().odd_cells(), 2);
}

#[test]
fn a_bare_number_among_percentages_is_odd() {
    let table = table_with_column_a(&["12 %", "13,5 %", "0,5"]);
    let column = table.column("A").unwrap();

    assert_eq!(column.kind(), Kind::Number);
    assert_eq!(column.unit(), Some("%"));
    assert!(column.is_odd("0,5"));
    assert!(!column.is_odd("12 %"));
    assert_eq!(cells_as_json(&table, "A"), r#""12 %" "13,5 %" "0,5""#);
}

/// Checks the numbers that are read from `cells`, beside a column that has `neighbour` in each row.
#[track_caller]
fn assert_read_without_warning(delimiter: char, cells: &[&str], neighbour: &str, numbers: &str) {
    let csv = csv_with_columns_a_and_b(delimiter, cells, neighbour);
    let table = read_table(&csv);
    assert_eq!(cells_as_json(&table, "A"), numbers, "{csv}");
    assert_eq!(warned_columns(&table), NO_WARNINGS, "{csv}");
}

#[test]
fn the_delimiter_settles_the_decimal_mark() {
    assert_read_without_warning(';', &["1,250", "3"], "x", "1.250 3");
    assert_read_without_warning(',', &["1.250", "3"], "x", "1.250 3");
}

#[test]
fn other_cells_of_the_column_settle_the_decimal_mark() {
    let grouped = ["2,666", "498", "3,108", "22,927", "577", "1,611", "14,230"];
    let neighbour = "x";
    for (delimiter, cells, numbers) in [
        (',', &["1,250", "18,5"][..], "1.250 18.5"),
        (',', &["1,250", "18.5"], "1250 18.5"),
        (';', &["1.200", "18,5"], "1200 18.5"),
        (';', &["1.200", "18.5"], "1.200 18.5"),
        (';', &["1,250", "1,234,567"], "1250 1234567"),
        (',', &grouped, "2666 498 3108 22927 577 1611 14230"),
    ] {
        assert_read_without_warning(delimiter, cells, neighbour, numbers);
    }
}

#[test]
fn a_number_in_another_column_settles_the_decimal_mark() {
    for (delimiter, cells, neighbour, numbers) in [
        (',', ["1,250", "3"], "18,5", "1.250 3"),
        (',', ["1,250", "2,500"], "18.5", "1250 2500"),
        (';', ["1.200", "850"], "18,5", "1200 850"),
        (';', ["1.200", "2.500"], "1.234,5", "1200 2500"),
        (';', ["1.200", "850"], "18.5", "1.200 850"),
        (',', ["566,216", "1176"], "1,130,345", "566216 1176"),
    ] {
        assert_read_without_warning(delimiter, &cells, neighbour, numbers);
    }
}

#[test]
fn a_number_with_two_readings_stays_text() {
    for (delimiter, cells_of_a, value_of_b) in [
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
        let csv = csv_with_columns_a_and_b(delimiter, cells_of_a, value_of_b);

        let table = read_table(&csv);

        assert_eq!(column_kind(&table, "A"), Kind::Text, "{csv}");
        assert_eq!(warned_columns(&table), ["ambiguous-number A"], "{csv}");
        let message = &table.warnings()[0].message;
        assert_contains(&message.english, "1.25 or 1250");
        assert_contains(&message.swedish, "1,25 eller 1250");
    }
}

#[test]
fn json_numbers_keep_their_point_beside_strings_with_a_decimal_comma() {
    let table = read_table(r#"[{"A":1.234,"B":"18,5"},{"A":2.345,"B":"3"}]"#);

    assert_eq!(cells_as_json(&table, "A"), "1.234 2.345");
    assert_eq!(table.warnings(), []);
}

#[test]
fn json_numbers_do_not_settle_the_decimal_mark_of_strings() {
    for file in [
        r#"[{"A":"1,250","B":18.5},{"A":"3","B":2}]"#,
        r#"[{"A":"1,250","B":1},{"A":18.5,"B":2}]"#,
        r#"[{"A":1.234,"B":1},{"A":"18,5","B":2}]"#,
    ] {
        assert_eq!(warned_columns(&read_table(file)), ["ambiguous-number A"], "{file}");
    }
}

#[test]
fn evidence_settles_the_order_of_day_and_month() {
    for (cells_of_a, value_of_b, earliest_in_a) in [
        (["01/02/2025", "02/01/2025", "13/03/2025"], "x", "02/01/2025"),
        (["01/02/2025", "02/01/2025", "03/13/2025"], "x", "01/02/2025"),
        (["01/02/2025", "02/01/2025", "03/03/2025"], "31/12/2024", "02/01/2025"),
        (["01/02/2025", "02/01/2025", "03/03/2025"], "12/31/2024", "01/02/2025"),
        (["1.2.2025", "2.1.2025", "3.3.2025"], "x", "2.1.2025"),
        (["02/02/2025", "01/01/2025", "2025-03-04"], "x", "01/01/2025"),
        (["1 maj 2025", "March 3, 2025", "12 dec. 2024"], "x", "12 dec. 2024"),
    ] {
        let csv = csv_with_columns_a_and_b(';', &cells_of_a, value_of_b);

        let table = read_table(&csv);

        let mut sorted_values = table.column("A").unwrap().different();
        assert_eq!(sorted_values.next(), Some(earliest_in_a), "{csv}");
        assert_eq!(column_kind(&table, "A"), Kind::Date, "{csv}");
        assert_eq!(table.warnings(), [], "{csv}");
    }
}

#[test]
fn a_date_with_two_readings_stays_text() {
    let without_evidence = ["01/02/2025", "03/03/2025"];
    let with_both_orders = ["01-02-2025", "13-02-2025", "02-13-2025"];
    for cells in [&without_evidence[..], &with_both_orders] {
        let table = table_with_column_a(cells);

        assert_eq!(column_kind(&table, "A"), Kind::Text);
        assert_eq!(warned_columns(&table), ["ambiguous-date A"]);
        assert_contains(warning_messages(&table)[0], "2025-02-01 or 2025-01-02");
    }
}

#[test]
fn a_warning_says_why_numbers_or_dates_are_read_as_text() {
    for (cells, warning) in [
        (["1,5", "2.5"], "mixed-numbers A"),
        (["13/02/2025", "02/13/2025"], "mixed-dates A"),
        (["1 200 kr", "900 kr"], "currency-in-cells A"),
    ] {
        let table = table_with_column_a(&cells);

        assert_eq!(column_kind(&table, "A"), Kind::Text);
        assert_eq!(warned_columns(&table), [warning]);
    }
}

#[test]
fn columns_beyond_the_limit_of_warnings_are_counted_in_a_last_one() {
    let odd_columns = 40;
    let names: Vec<String> = (0..=odd_columns).map(|column| format!("Halt {column}")).collect();
    let row_of = |cell: &str| format!("x{}\n", format!(";{cell}").repeat(odd_columns));
    let csv = [names.join(";") + "\n", row_of("1"), row_of("<1"), row_of("2")].concat();

    let table = read_table(&csv);

    let messages = warning_messages(&table);
    assert_eq!(messages.len(), WARNED_COLUMNS_MAX + 1);
    let unnamed = odd_columns - WARNED_COLUMNS_MAX;
    assert_contains(messages[WARNED_COLUMNS_MAX], &format!("{unnamed} more columns"));
}

#[test]
fn missing_and_repeated_names_are_warnings() {
    let table = read_table("Plats;Antal;Antal;;Djup\nÅviken;1;2;3;4\nAlsjön;5;6;7;8\n");
    assert_eq!(warned_columns(&table), ["unnamed-columns -", "duplicate-names Antal_3"]);
}

#[test]
fn tabs_say_nothing_about_the_decimal_mark() {
    let table = read_table("Plats\tHalt\nA\t1,250\nB\t2,500\n");

    assert_eq!(column_kind(&table, "Halt"), Kind::Text);
    assert_eq!(table.warnings()[0].code, "ambiguous-number");
}

#[test]
fn another_column_settles_the_decimal_mark_in_a_file_with_tabs() {
    let table = read_table("Djup\tHalt\n0,5\t1,250\n1,5\t2,500\n");

    assert_eq!(column_kind(&table, "Halt"), Kind::Number);
    assert_eq!(table.warnings(), []);
}

#[test]
fn dates_saved_as_serial_numbers_get_a_warning() {
    for name in ["Datum", "Provdatum", "Sample date", "Uppdaterad"] {
        let table = read_table(&format!("Plats;{name}\nA;45444\nB;45451,5\n"));

        assert_eq!(warned_columns(&table), [format!("serial-dates {name}")]);
        assert_contains(warning_messages(&table)[0], "“45444” would be 2024-06-01");
    }
}

#[test]
fn counts_and_days_of_the_month_are_not_taken_for_serial_dates() {
    for (name, value) in [("Antal per dag", 45444), ("Invånare", 45444), ("Dag", 17)] {
        let table = read_table(&format!("Plats;{name}\nA;{value}\nB;{}\n", value + 1));

        assert_eq!(table.warnings(), [], "{name}");
    }
}

#[test]
fn the_majority_of_cells_decides_the_type_even_if_text_comes_first() {
    for (text_rows, number_rows, expected) in [(49, 51, Kind::Number), (51, 49, Kind::Text)] {
        let texts = (0..text_rows).map(|row| format!("Plats {row};se bilaga {row}\n"));
        let numbers = (text_rows..).take(number_rows).map(|row| format!("Plats {row};{row},5\n"));
        let rows: String = texts.chain(numbers).collect();

        let table = read_table(&format!("Plats;Halt\n{rows}"));

        assert_eq!(column_kind(&table, "Halt"), expected);
    }
}

#[test]
fn a_ledgers_columns_are_told_apart_as_codes_quantities_and_payments() {
    let ledger = stored_table(
        "Supplier,Transaction Number,Total (excludes VAT),Number of items\n\
         Alm,1907259897,1200.50,3\nBerg,5100234,(75.25),1200\nDal,1907259911,310,14\n",
    );

    let payments = ledger.fields().iter().filter(|field| field.has_payments());
    let payment_keys: Vec<&str> = payments.map(dela_tables::Field::key).collect();

    assert_eq!(ledger.field("Transaction Number").unwrap().column().kind(), Kind::Code);
    assert_eq!(ledger.quantities().unwrap(), ["Total (excludes VAT)", "Number of items"]);
    assert_eq!(payment_keys, ["Total (excludes VAT)"]);
}
