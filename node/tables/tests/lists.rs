//! The lists of `__in` and `__notin`: values with commas, and the warnings about them.

use dela_tables::sql;

use crate::stored::{parse_request, query_rows, query_warning_codes, query_warnings, stored_table};
use crate::{assert_contains, codes_of};

const STATIONS: &str = r#"Station;Ton;Dag
Ekby, torget;40;2025-01-15
Alvik;2;2025-01-16
Ekby;100;2025-03-01
Björkö, norra, bryggan;7,5;2025-03-02
"""Ön""";300;2025-03-03
Alvik,Ekby;1000;2025-03-04
"Kajen ""A"", öst";5000;2025-03-05
"#;

/// Checks the cells of one column in the rows that a filter selects, and that it has no warning.
#[track_caller]
fn assert_selects(filter: &str, column: &str, expected: &[&str]) {
    let file = stored_table(STATIONS);
    let query = format!("{filter}&_columns={column}");
    assert_eq!(query_rows(&file, &query), expected, "{filter}");
    assert_eq!(query_warnings(&file, &query), [], "{filter}");
}

#[test]
fn a_list_keeps_a_comma_that_belongs_to_the_name_in_a_cell() {
    for (filter, stations) in [
        ("Station__in=Ekby, torget,Alvik", &["Ekby, torget", "Alvik"][..]),
        ("Station__in=Ekby, torget\u{1f}Alvik", &["Ekby, torget", "Alvik"]),
        (
            "Station__in=Ekby,Björkö, norra, bryggan,Ekby, torget",
            &["Ekby, torget", "Ekby", "Björkö, norra, bryggan"],
        ),
        ("Station__in=Alvik,Ekby", &["Alvik", "Ekby"]),
    ] {
        assert_selects(filter, "Station", stations);
    }
}

#[test]
fn a_list_takes_quoted_values() {
    assert_selects(r#"Station__in=Alvik, "Ekby, torget""#, "Station", &["Ekby, torget", "Alvik"]);
    assert_selects(r#"Station__in="Alvik,Ekby""#, "Station", &["Alvik,Ekby"]);
    assert_selects(r#"Station__in="Alvik","Ön""#, "Station", &["Alvik", r#""Ön""#]);
    assert_selects(r#"Station__in="Kajen ""A"", öst""#, "Station", &[r#"Kajen "A", öst"#]);
}

#[test]
fn a_negated_list_takes_values_with_commas() {
    let the_rest = ["Ekby", "Björkö, norra, bryggan", r#""Ön""#, "Alvik,Ekby"];

    assert_selects(r#"Station__notin=Ekby, torget,Alvik,Kajen "A", öst"#, "Station", &the_rest);
}

#[test]
fn a_list_takes_decimal_numbers_and_periods() {
    assert_selects(r#"Ton__in="7,5",2"#, "Ton", &["2", "7,5"]);
    assert_selects(
        "Dag__in=2025-01,2025-03-01,",
        "Dag",
        &["2025-01-15", "2025-01-16", "2025-03-01"],
    );
}

#[test]
fn sql_has_the_same_values_as_the_list() {
    let file = stored_table(STATIONS);
    let statement =
        sql::statement(&file, "t", &parse_request(&file, "Station__in=Ekby, torget,Alvik"));
    let expected = r#"("Station" = 'Ekby, torget' OR "Station" = 'Alvik')"#;
    assert!(statement.contains(expected), "{statement}");
}

#[test]
fn a_list_has_one_warning_about_the_values_that_no_cell_has() {
    // The table has the station "Alvik", the weight "7,5", and days in January but not February.
    let file = stored_table(STATIONS);

    for (filter, named) in [
        ("Station__in=Alvik,Ekbo,Ekbo", ": “Ekbo”."),
        ("Station__notin=alvik", ": “alvik”."),
        ("Station__in=A,B,Alvik,C,D,E", ": “A”, “B”, “C” and 2 more."),
        ("Station__in=\"Alvik,Ekby", ": “\"Alvik”."),
        ("Ton__in=7,5", ": “7”, “5”."),
        ("Dag__in=2025-01,2025-02", ": “2025-02”."),
    ] {
        let warnings = query_warnings(&file, filter);

        assert_eq!(codes_of(&warnings), ["filter-unmatched"], "{filter}");
        assert_contains(&warnings[0].message.english, named);
    }
}

#[test]
fn a_value_of_more_than_sixteen_entries_needs_quotes() {
    let [longest, too_long] = [16, 17].map(|count| vec![format!("del {count}"); count].join(", "));
    let file = stored_table(&format!("Namn;Antal\n{longest};1\n{too_long};2\nAlm;3\n"));
    assert_eq!(query_warnings(&file, &format!("Namn__in={longest},\"{too_long}\"")), []);
    assert_eq!(query_warning_codes(&file, &format!("Namn__in={too_long}")), ["filter-unmatched"]);
}

#[test]
fn lists_that_share_no_cell_are_in_conflict() {
    let file = stored_table(STATIONS);
    let two_lists = "Station__in=Alvik&station__in=Ekby";
    let value_and_list = "Station=Alvik&Station__in=Ekby, torget";

    assert_eq!(query_warning_codes(&file, two_lists), ["filters-conflict"]);
    assert_eq!(query_warning_codes(&file, value_and_list), ["filters-conflict"]);
}

#[test]
fn lists_that_share_a_cell_are_not_in_conflict() {
    let file = stored_table(STATIONS);

    assert_eq!(query_warnings(&file, "Station__in=Alvik,Ekby&Station__in=Ekby&Ton=2"), []);
}
