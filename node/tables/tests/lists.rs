//! The lists of `__in` and `__notin`: values with commas, and the warnings about them.

use dela_tables::{TableFile, Warning, sql};

use crate::stored::{request, run, stored};

const STATIONS: &str = "Station;Ton;Dag\nEkby, torget;40;2025-01-15\nAlvik;2;2025-01-16\n\
    Ekby;100;2025-03-01\nBjörkö, norra, bryggan;7,5;2025-03-02\n\"\"\"Ön\"\"\";300;2025-03-03\n\
    Alvik,Ekby;1000;2025-03-04\n\"Kajen \"\"A\"\", öst\";5000;2025-03-05\n";

fn warnings(file: &TableFile, parameters: &str) -> Vec<Warning> {
    file.run(&request(file, parameters)).unwrap().warnings().to_vec()
}

fn codes(file: &TableFile, parameters: &str) -> Vec<String> {
    warnings(file, parameters).into_iter().map(|warning| warning.code).collect()
}

#[test]
fn a_list_takes_values_with_commas() {
    let file = stored(STATIONS);
    for (filter, expected) in [
        ("Station__in=Ekby, torget,Alvik", "40 2"),
        ("Station__in=Alvik, \"Ekby, torget\"", "40 2"),
        ("Station__in=Ekby, torget\u{1f}Alvik", "40 2"),
        ("Station__in=Ekby,Björkö, norra, bryggan,Ekby, torget", "40 100 7,5"),
        ("Station__in=Alvik,Ekby", "2 100"),
        ("Station__in=\"Alvik,Ekby\"", "1000"),
        ("Station__in=\"Alvik\",\"Ön\"", "2 300"),
        ("Station__in=\"Kajen \"\"A\"\", öst\"", "5000"),
        ("Station__notin=Ekby, torget,Alvik,Kajen \"A\", öst", "100 7,5 300 1000"),
        ("Ton__in=\"7,5\",2", "2 7,5"),
        ("Dag__in=2025-01,2025-03-01,", "40 2 100"),
    ] {
        let parameters = format!("{filter}&_columns=Ton");
        let rows = run(&file, &request(&file, &parameters)).unwrap();
        let tons: Vec<String> = rows.into_iter().map(|(_, cells)| cells).collect();
        assert_eq!(tons.join(" "), expected, "{filter}");
        assert_eq!(warnings(&file, &parameters), [], "{filter}");
    }
}

#[test]
fn sql_has_the_same_values_as_the_list() {
    let file = stored(STATIONS);
    let statement = sql::statement(&file, "t", &request(&file, "Station__in=Ekby, torget,Alvik"));
    let expected = r#"("Station" = 'Ekby, torget' OR "Station" = 'Alvik')"#;
    assert!(statement.contains(expected), "{statement}");
}

#[test]
fn a_list_has_one_warning_about_the_values_that_no_cell_has() {
    let file = stored(STATIONS);
    for (filter, named) in [
        ("Station__in=Alvik,Ekbo,Ekbo", ": “Ekbo”."),
        ("Station__notin=alvik", ": “alvik”."),
        ("Station__in=A,B,Alvik,C,D,E", ": “A”, “B”, “C” and 2 more."),
        ("Station__in=\"Alvik,Ekby", ": “\"Alvik”."),
        ("Ton__in=7,5", ": “7”, “5”."),
        ("Dag__in=2025-01,2025-02", ": “2025-02”."),
    ] {
        assert_eq!(codes(&file, filter), ["filter-unmatched"], "{filter}");
        let message = warnings(&file, filter).remove(0).message.english;
        assert!(message.contains(named), "{message}");
    }
}

#[test]
fn a_value_of_more_than_sixteen_entries_needs_quotes() {
    let [longest, too_long] = [16, 17].map(|count| vec![format!("del {count}"); count].join(", "));
    let file = stored(&format!("Namn;Antal\n{longest};1\n{too_long};2\nAlm;3\n"));
    assert_eq!(warnings(&file, &format!("Namn__in={longest},\"{too_long}\"")), []);
    assert_eq!(codes(&file, &format!("Namn__in={too_long}")), ["filter-unmatched"]);
}

#[test]
fn lists_that_share_no_cell_are_in_conflict() {
    let file = stored(STATIONS);
    for filters in ["Station__in=Alvik&station__in=Ekby", "Station=Alvik&Station__in=Ekby, torget"]
    {
        assert_eq!(codes(&file, filters), ["filters-conflict"], "{filters}");
    }
    assert_eq!(warnings(&file, "Station__in=Alvik,Ekby&Station__in=Ekby&Ton=2"), []);
}
