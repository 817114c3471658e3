//! Tests of summaries and maps of typical agency tables.

use std::fmt::Write as _;

use dela_tables::{How, Step, Summary, Table, Wish};

use crate::charts::{NO_CHART, ONE_SERIES, sum_along};
use crate::{assert_contains, read_table};

/// Reads the first table of a file, and returns it with all its rows.
pub(super) fn all_rows(table: &Table) -> Vec<u32> {
    (0..u32::try_from(table.rows()).unwrap()).collect()
}

fn summary_of<'t>(table: &'t Table, wish: &Wish<'_>) -> Option<Summary<'t>> {
    table.summary(&all_rows(table), wish)
}

/// Describes a summary: its operation, measure, axis, fixed columns and values.
pub(super) fn describe_summary(summary: &Summary<'_>) -> String {
    let name =
        |column: Option<&dela_tables::Column>| column.map_or("-", |column| column.key()).to_owned();
    let mut description =
        format!("{:?} of {} along {}", summary.how, name(summary.measure), summary.along.key());
    for (column, value) in &summary.only {
        write!(description, ", {} is {value}", column.key()).unwrap();
    }
    for line in &summary.series {
        let value = |value: &Option<f64>| value.map_or("–".to_owned(), |value| value.to_string());
        let values: Vec<String> = line.values.iter().map(value).collect();
        write!(description, "; {}: {}", line.name.unwrap_or("all"), values.join(" ")).unwrap();
    }
    description
}

fn describe_default_summary(text: &str) -> String {
    let table = read_table(text);
    summary_of(&table, &Wish::default())
        .map_or(NO_CHART.to_owned(), |summary| describe_summary(&summary))
}

const SINGLE_CELLS: Wish<'_> = Wish { along: None, measure: None, how: Some(How::Each), by: None };

fn describe_single_cells(table: &Table) -> String {
    describe_summary(&summary_of(table, &SINGLE_CELLS).unwrap())
}

const COUNTS_BY_CODE_AND_YEAR: &str = "Kommunkod;År;Antal\n1480;2022;5\n1480;2023;6\n1480;2024;7\n\
                1490;2022;1\n1490;2023;1\n1490;2024;2\n";

#[test]
fn codes_and_years_are_not_chosen_as_the_measure() {
    let summary = describe_default_summary(COUNTS_BY_CODE_AND_YEAR);

    assert_eq!(summary, "Each of Antal along År; 1480: 5 6 7; 1490: 1 1 2");
}

#[test]
fn a_requested_sum_of_codes_or_years_becomes_a_count() {
    let table = read_table(COUNTS_BY_CODE_AND_YEAR);
    for measure in ["Kommunkod", "År"] {
        let wish = Wish { measure: Some(measure), how: Some(How::Sum), ..Wish::default() };

        let summary = summary_of(&table, &wish).unwrap();

        assert_eq!(summary.how, How::Count, "{measure}");
        assert_eq!(summary.measure, None, "{measure}");
    }
}

/// Returns three years in which the country has 100 people, and its regions 40 and 60. There are
/// rows for each sex and for both.
fn population_with_totals() -> String {
    let mut text = "Region;Kön;År;Folkmängd\n".to_owned();
    for (region, people) in [("00 Riket", 50), ("01 Norrvik", 20), ("02 Sjövik", 30)] {
        for year in [2022, 2023, 2024] {
            for (sex, share) in [("Båda könen", 2), ("kvinnor", 1), ("män", 1)] {
                writeln!(text, "{region};{sex};{year};{}", people * share).unwrap();
            }
        }
    }
    text
}

#[test]
fn a_total_is_not_added_to_its_parts() {
    let csv = population_with_totals();

    assert_eq!(describe_default_summary(&csv), NO_CHART);
    let national =
        "Each of Folkmängd along År, Region is 00 Riket, Kön is Båda könen; all: 100 100 100";
    assert_eq!(describe_single_cells(&read_table(&csv)), national);
}

#[test]
fn each_part_has_a_line_once_the_total_is_filtered_out() {
    // The two regions have 60 and 40 people in each of three years.
    let table = read_table(&population_with_totals());
    let without_country = dela_tables::Query::parse([("Region__differs", "00 Riket")]).unwrap();
    let rows = table.matching(&without_country).unwrap();

    let summary = describe_summary(&table.summary(&rows, &SINGLE_CELLS).unwrap());

    let regions = "02 Sjövik: 60 60 60; 01 Norrvik: 40 40 40";
    assert_eq!(summary, format!("Each of Folkmängd along År, Kön is Båda könen; {regions}"));
}

#[test]
fn a_name_that_only_begins_like_a_total_is_an_ordinary_category() {
    let suppliers =
        "Leverantör;Belopp\nTotal Måleri;10\nAlla Bröd;20\nNorrviks Glas;70\nSjöviks El;5\n";

    assert_contains(&describe_default_summary(suppliers), "70 20 10 5");
}

#[test]
fn a_reader_can_choose_the_median() {
    let table = read_table(
        "Plats;Dag;Temp (°C)\n\
         A;2024-06-01;10\nB;2024-06-01;11\nC;2024-06-01;90\n\
         A;2024-06-02;12\nB;2024-06-02;\nC;2024-06-02;14\n\
         A;2024-06-04;1\nB;2024-06-04;1\nC;2024-06-04;1\n",
    );
    let median = Wish { by: ONE_SERIES, how: Some(How::Median), ..Wish::default() };

    let summary = summary_of(&table, &median).unwrap();

    // The third of June is a gap, not a zero.
    assert_eq!(describe_summary(&summary), "Median of Temp (°C) along Dag; all: 11 13 – 1");
    assert_eq!(summary.step, Some(Step::Day));
    assert_eq!(summary.rows, 8);
}

#[test]
fn rows_that_no_column_distinguishes_have_no_default_summary() {
    assert_eq!(describe_default_summary("Plats;Andel (%)\nA;10\nA;20\nB;30\nB;40\n"), NO_CHART);
}

#[test]
fn a_reader_can_sum_over_places_or_periods_although_the_default_does_not() {
    let csv = "Hållplats;Månad;Resor per dygn\n\
        Torget;2024-01;10\nHamnen;2024-01;20\n\
        Torget;2024-02;20\nHamnen;2024-02;40\n\
        Torget;2024-03;30\nHamnen;2024-03;60\n";
    let table = read_table(csv);
    assert!(describe_default_summary(csv).starts_with("Each of Resor per dygn along Månad"));

    let as_one_series = Wish { how: Some(How::Sum), by: ONE_SERIES, ..Wish::default() };
    let months = summary_of(&table, &as_one_series).unwrap();
    assert_eq!(describe_summary(&months), "Sum of Resor per dygn along Månad; all: 30 60 90");

    let stops = summary_of(&table, &sum_along("Hållplats")).unwrap();
    assert_eq!(describe_summary(&stops), "Sum of Resor per dygn along Hållplats; all: 120 60");
}

#[test]
fn a_statistics_file_is_summarised_by_its_declared_total_also_after_storage() {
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

    let table = read_table(text);
    let decoded = Table::decode(&table.encode()).unwrap();

    let expected = "Each of Flyttningar along period, region is Hela kommunen; \
        Inflyttade: 9 8 7; Överskott: 1 2 3";
    assert_eq!(describe_single_cells(&table), expected);
    assert_eq!(describe_single_cells(&decoded), expected);
}

#[test]
fn a_list_of_addresses_has_no_summary() {
    let names = "Namn;Adress\nTorget;Storgatan 1\nHamnen;Kajen 2\nParken;Lindvägen 3\n";

    assert_eq!(describe_default_summary(names), NO_CHART);
}

#[test]
fn a_table_of_twelve_measures_has_no_summary() {
    let mut wide = "Dag".to_owned();
    (0..12).for_each(|number| write!(wide, ";Q{number}").unwrap());
    for day in 1..9 {
        write!(wide, "\n2024-05-0{day}{}", format!(";{day},5").repeat(12)).unwrap();
    }

    assert_eq!(describe_default_summary(&wide), NO_CHART);
}

#[test]
fn empty_zero_and_impossible_positions_are_no_places() {
    let table = read_table(
        "namn;lat;lon\n\
         Torget;57,5;12,1\nHamnen;57,6;12,2\n\
         Okänd;;\nNoll;0;0\nFel;570;12\n\
         Samma;57,5;12,1\n",
    );

    let places = table.places(&all_rows(&table)).unwrap();

    assert_eq!(places.rows, 3);
    assert_eq!(places.different(), 2);
    assert_eq!(places.least, (12.1, 57.5));
    assert_eq!(places.greatest, (12.2, 57.6));
    assert_eq!(places.title.unwrap().key(), "namn");
}

#[test]
fn one_row_has_a_map_but_two_rows_at_one_place_have_none() {
    let table = read_table(
        "namn;lat;lon\nTorget;57,5;12,1\nHamnen;57,6;12,2\nOkänd;;\nNoll;0;0\nFel;570;12\nSamma;57,5;12,1\n",
    );
    let [first_row, last_row] = [0, 5];

    assert_eq!(table.places(&[first_row]).unwrap().points, [(first_row, (12.1, 57.5))]);
    assert!(table.places(&[first_row, last_row]).is_none());
}
