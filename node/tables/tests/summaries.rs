//! Tests of summaries and maps of typical agency tables.

use std::fmt::Write as _;

use dela_tables::{How, Step, Summary, Table, Wish};

use super::tables;

/// Reads the first table of a file, and returns it with all its rows.
fn table(text: &str) -> (Table, Vec<u32>) {
    let table = tables(text.as_bytes()).remove(0);
    let rows = (0..u32::try_from(table.rows()).unwrap()).collect();
    (table, rows)
}

/// Describes a summary: its operation, measure, axis, fixed columns and values.
pub(super) fn told(summary: &Summary<'_>) -> String {
    let name =
        |column: Option<&dela_tables::Column>| column.map_or("-", |one| one.key()).to_owned();
    let mut said =
        format!("{:?} of {} along {}", summary.how, name(summary.measure), summary.along.key());
    for (column, value) in &summary.only {
        write!(said, ", {} is {value}", column.key()).unwrap();
    }
    for line in &summary.series {
        let value = |value: &Option<f64>| value.map_or("–".to_owned(), |value| value.to_string());
        let values: Vec<String> = line.values.iter().map(value).collect();
        write!(said, "; {}: {}", line.name.unwrap_or("all"), values.join(" ")).unwrap();
    }
    said
}

fn shown(text: &str) -> String {
    let (table, rows) = table(text);
    table.summary(&rows, &Wish::default()).map_or("nothing".to_owned(), |summary| told(&summary))
}

const EACH: Wish<'_> = Wish { along: None, measure: None, how: Some(How::Each), by: None };

fn single_cells(text: &str) -> String {
    let (table, rows) = table(text);
    told(&table.summary(&rows, &EACH).unwrap())
}

#[test]
fn codes_and_years_are_never_measured() {
    // The codes would be the greater numbers.
    let text = "Kommunkod;År;Antal\n1480;2022;5\n1480;2023;6\n1480;2024;7\n\
                1490;2022;1\n1490;2023;1\n1490;2024;2\n";
    assert_eq!(shown(text), "Each of Antal along År; 1480: 5 6 7; 1490: 1 1 2");
    let (table, rows) = table(text);
    for measure in ["Kommunkod", "År"] {
        let wish = Wish { measure: Some(measure), how: Some(How::Sum), ..Wish::default() };
        let summary = table.summary(&rows, &wish).unwrap();
        assert_eq!((summary.how, summary.measure), (How::Count, None), "{measure}");
    }
}

#[test]
fn a_total_is_not_added_to_its_parts() {
    let mut text = "Region;Kön;År;Folkmängd\n".to_owned();
    for (region, people) in [("00 Riket", 50), ("01 Norrvik", 20), ("02 Sjövik", 30)] {
        for year in [2022, 2023, 2024] {
            for (sex, share) in [("Båda könen", 2), ("kvinnor", 1), ("män", 1)] {
                writeln!(text, "{region};{sex};{year};{}", people * share).unwrap();
            }
        }
    }
    let national =
        "Each of Folkmängd along År, Region is 00 Riket, Kön is Båda könen; all: 100 100 100";
    assert_eq!((&*shown(&text), &*single_cells(&text)), ("nothing", national));
    // Where the reader has filtered the total away, each part has its line.
    let (table, rows) = table(&text);
    let rows: Vec<u32> = rows
        .into_iter()
        .filter(|row| table.row(*row as usize).next() != Some("00 Riket"))
        .collect();
    let parts = told(&table.summary(&rows, &EACH).unwrap());
    let regions = "02 Sjövik: 60 60 60; 01 Norrvik: 40 40 40";
    assert_eq!(parts, format!("Each of Folkmängd along År, Kön is Båda könen; {regions}"));
}

#[test]
fn a_name_that_only_begins_like_a_total_is_an_ordinary_category() {
    let suppliers =
        "Leverantör;Belopp\nTotal Måleri;10\nAlla Bröd;20\nNorrviks Glas;70\nSjöviks El;5\n";
    assert!(shown(suppliers).contains("70 20 10 5"), "{}", shown(suppliers));
}

#[test]
fn a_reader_can_choose_the_median() {
    let text = "Plats;Dag;Temp (°C)\nA;2024-06-01;10\nB;2024-06-01;11\nC;2024-06-01;90\n\
                A;2024-06-02;12\nB;2024-06-02;\nC;2024-06-02;14\nA;2024-06-04;1\nB;2024-06-04;1\nC;2024-06-04;1\n";
    let (table, rows) = table(text);
    let wish = Wish { by: Some("-"), how: Some(How::Median), ..Wish::default() };
    let summary = table.summary(&rows, &wish).unwrap();
    // The third is a gap, not a zero.
    assert_eq!(told(&summary), "Median of Temp (°C) along Dag; all: 11 13 – 1");
    assert_eq!((summary.step, summary.rows), (Some(Step::Day), 8));
    // No column distinguishes the rows of one place, and no operation was chosen.
    assert_eq!(shown("Plats;Andel (%)\nA;10\nA;20\nB;30\nB;40\n"), "nothing");
}

#[test]
fn a_readers_sum_has_all_periods_unless_the_schema_keeps_them_apart() {
    let mut text = "Hållplats;Månad;Resor per dygn\n".to_owned();
    for (month, trips) in [("2024-01", 10), ("2024-02", 20), ("2024-03", 30)] {
        writeln!(text, "Torget;{month};{trips}\nHamnen;{month};{}", trips * 2).unwrap();
    }
    assert!(shown(&text).starts_with("Each of Resor per dygn along Månad"));
    let (table, rows) = table(&text);
    let sum = Wish { how: Some(How::Sum), ..Wish::default() };
    let all = table.summary(&rows, &Wish { by: Some("-"), ..sum }).unwrap();
    assert_eq!(told(&all), "Sum of Resor per dygn along Månad; all: 30 60 90");
    let stops = table.summary(&rows, &Wish { along: Some("Hållplats"), ..sum }).unwrap();
    assert_eq!(told(&stops), "Sum of Resor per dygn along Hållplats; all: 120 60");
}

#[test]
fn statistics_files_declare_their_additive_columns() {
    let text = r#"CHARSET="ANSI";
MATRIX="F1";
CONTENTS="Flyttningar";
UNITS="antal";
STUB="region";
HEADING="period","typ";
CONTVARIABLE="typ";
VALUES("region")="Hela kommunen","Norrvik","Sjövik";
VALUES("period")="2022","2023","2024";
VALUES("typ")="Inflyttade","Överskott";
ELIMINATION("region")="Hela kommunen";
DATA=
9 1 8 2 7 3
5 1 4 1 3 1
4 0 4 1 4 2;
"#;
    let said = "Each of Flyttningar along period, region is Hela kommunen; Inflyttade: 9 8 7; Överskott: 1 2 3";
    assert_eq!(single_cells(text), said);
    // The result is the same after the table is stored and loaded.
    let (read, rows) = table(text);
    let kept = Table::decode(&read.encode()).unwrap();
    assert_eq!(told(&kept.summary(&rows, &EACH).unwrap()), said);
}

#[test]
fn a_table_without_a_clear_subject_has_no_summary() {
    let names = "Namn;Adress\nTorget;Storgatan 1\nHamnen;Kajen 2\nParken;Lindvägen 3\n";
    assert_eq!(shown(names), "nothing");
    let mut wide = "Dag".to_owned();
    (0..12).for_each(|number| write!(wide, ";Q{number}").unwrap());
    for day in 1..9 {
        write!(wide, "\n2024-05-0{day}{}", format!(";{day},5").repeat(12)).unwrap();
    }
    assert_eq!(shown(&wide), "nothing");
}

#[test]
fn a_map_needs_places_that_differ() {
    let (table, rows) = table(
        "namn;lat;lon\nTorget;57,5;12,1\nHamnen;57,6;12,2\nOkänd;;\nNoll;0;0\nFel;570;12\nSamma;57,5;12,1\n",
    );
    let places = table.places(&rows).unwrap();
    // An empty position, the point (0, 0) and an impossible latitude are no places.
    assert_eq!((places.rows, places.least, places.greatest), (3, (12.1, 57.5), (12.2, 57.6)));
    assert_eq!((places.title.unwrap().key(), places.different()), ("namn", 2));
    assert!(table.places(&[0, 5]).is_none(), "two rows at one place");
    assert_eq!(table.places(&[0]).unwrap().points, [(0, (12.1, 57.5))]);
}
