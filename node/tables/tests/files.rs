//! Tests of whole files on disk: their tables, default charts and map locations.
//!
//! The fictional files in `fixtures/` are always tested. If `DELA_FILES` is set, it must name a
//! folder with the real agency files listed in `REAL_TABLES`, and those are tested too.

use std::fs;
use std::path::{Path, PathBuf};

use dela_tables::{Hint, Kind, Table, Wish, findings, read};

use crate::summaries::{all_rows, describe_summary};
use crate::{column_kinds, read_table};

/// The expected result: the file, its widest table's rows and columns, and one cell by its row and
/// the key of its column.
type Expected = (&'static str, usize, usize, (usize, &'static str, &'static str));

/// The file, its default chart, and the number of rows that have a map location.
type ChartAndMap = (&'static str, &'static str, usize);

/// Stands for the key of a table's first column.
const FIRST_COLUMN: &str = "";

const FIXTURE_TABLES: [Expected; 5] = [
    ("andelar.txt", 4, 2, (0, "Plats", "Åviken")),
    ("badplatser.geojson", 3, 2, (1, "namn", "Alsjön")),
    ("badplatser.xlsx", 3, 6, (0, "Kod", "0164")),
    ("befolkning.csv", 6, 3, (3, "Kommunkod", "0020")),
    ("flyttningar.px", 18, 4, (17, "Flyttningar", "2")),
];

const FIXTURE_CHARTS_AND_MAPS: [ChartAndMap; 4] = [
    ("andelar.txt", "nothing", 0),
    ("badplatser.geojson", "nothing", 3),
    ("befolkning.csv", "Each of Antal along År", 0),
    ("flyttningar.px", "nothing", 0),
];

const REAL_TABLES: [Expected; 18] = [
    ("BE0101A1hier.px", 9984, 5, (9983, "Population", "986")),
    ("COVID-19-Todesfaelle_Bundeslaender.csv", 5376, 5, (0, "Region_Id", "01")),
    ("Fotnoter.px", 3240, 6, (3239, "region", "0115 Vallentuna")),
    ("Fylker-S.geojson", 15, 5, (0, "fylkesnummer", "33")),
    ("a_test_file.csv", 404, 11, (0, "NUMCOM", "01001")),
    ("allmarkusedfootnotes.csv", 43, 3, (0, "column_3", "Art 11(6) of Fertilisers Act")),
    ("ctd_profile_SBE09_0745_20181209_1122_34_01_0173.txt", 147, 54, (0, "STATION", "HANOBUKTEN")),
    ("dataset_popolazione.csv", 6, 21, (0, "Anno", " 2019")),
    ("excel_pasting.csv", 14, 9, (0, "2000", "2,666")),
    ("file.xls", 5, 8, (0, "CP", "75005")),
    ("file.xlsx", 5, 36, (0, FIRST_COLUMN, "01")),
    ("mapping_station.txt", 794, 3, (0, "Stnreg", "13/9 VISBY/VÄSTERV")),
    ("parameeter.csv", 3536, 21, (0, "vaartus", "0.80")), // typos: svenska
    ("sharkweb_data_2017_B1.txt", 225, 125, (0, "Checked by", "Leverantör och Datavärd")),
    ("sparse_with_column_errors.csv", 2200, 4, (2, "Kapitel/Titel", "300368540")),
    ("station.txt", 3377, 17, (0, "STATION_NAME", "N7 OST NIDINGEN")),
    ("utf-16le_encoded.csv", 327, 19, (0, "Organisation_name", "Enfield PCT")),
    ("viario.csv", 852, 7, (0, "DUF", "Citta' Nuova")),
];

/// The expected chart of all rows, and the number of rows on the map.
const REAL_CHARTS_AND_MAPS: [ChartAndMap; 18] = [
    ("BE0101A1hier.px", "nothing", 0),
    ("COVID-19-Todesfaelle_Bundeslaender.csv", "nothing", 0),
    ("Fotnoter.px", "nothing", 0),
    ("Fylker-S.geojson", "nothing", 15),
    // All its rows have the same invented position.
    ("a_test_file.csv", "nothing", 0),
    ("allmarkusedfootnotes.csv", "nothing", 0),
    ("ctd_profile_SBE09_0745_20181209_1122_34_01_0173.txt", "nothing", 0),
    ("dataset_popolazione.csv", "nothing", 0),
    ("excel_pasting.csv", "nothing", 0),
    ("file.xls", "nothing", 0),
    ("file.xlsx", "nothing", 0),
    ("mapping_station.txt", "nothing", 0),
    (
        "parameeter.csv", // typos: svenska
        "nothing",
        0,
    ),
    ("sharkweb_data_2017_B1.txt", "nothing", 0),
    ("sparse_with_column_errors.csv", "nothing", 0),
    ("station.txt", "nothing", 3377),
    ("utf-16le_encoded.csv", "nothing", 0),
    ("viario.csv", "nothing", 0),
];

/// Pairs each case with its folder: the fixtures, then the extra cases if `DELA_FILES` is set.
fn cases_with_folders<T: Copy>(fixtures: &[T], extra: &[T]) -> Vec<(PathBuf, T)> {
    let within = |folder: &Path, cases: &[T]| -> Vec<(PathBuf, T)> {
        let has_files = fs::read_dir(folder).is_ok_and(|mut files| files.next().is_some());
        assert!(
            has_files,
            "the folder `{}` is missing or empty; if DELA_FILES names it, correct or unset it",
            folder.display()
        );
        assert!(!cases.is_empty(), "no files are listed for `{}`", folder.display());
        cases.iter().map(|case| (folder.to_owned(), *case)).collect()
    };
    let mut all = within(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures"), fixtures);
    if let Some(folder) = std::env::var_os("DELA_FILES") {
        all.extend(within(Path::new(&folder), extra));
    }
    all
}

/// Reads a file, and returns the table with most columns. Prints it, for the case of a failure.
fn read_widest_table(folder: &Path, name: &str) -> Table {
    let bytes = fs::read(folder.join(name)).unwrap_or_else(|error| panic!("{name}: {error}"));
    let tables = read(&bytes, Hint { name: Some(name), media_type: None });
    let tables = tables.unwrap_or_else(|error| panic!("{name}: {error}"));
    let findings = findings(&tables);
    let table = tables.into_iter().max_by_key(|table| table.columns().len()).unwrap();

    println!("{name}: {:?}", table.title());
    for column in table.columns() {
        println!("    {:?} {:?}", column.kind(), column.key());
    }
    for note in table.notes() {
        println!("    {}", note.swedish);
    }
    for finding in findings {
        println!("    finding: {}", finding.message.swedish);
    }
    table
}

/// Describes the default summary of a table, without the plotted values.
fn describe_axes(table: &Table) -> String {
    let summary = table.summary(&all_rows(table), &Wish::default());
    let description = summary.map_or("nothing".to_owned(), |summary| describe_summary(&summary));
    description.split(';').next().unwrap_or_default().to_owned()
}

fn cell_at<'t>(table: &'t Table, row: usize, key: &str) -> &'t str {
    let column = if key == FIRST_COLUMN { table.columns().first() } else { table.column(key) };
    column.map_or("no such column", |column| column.value(row))
}

#[test]
fn files_get_the_expected_chart_and_map() {
    let cases = cases_with_folders(&FIXTURE_CHARTS_AND_MAPS, &REAL_CHARTS_AND_MAPS);
    for (folder, (name, expected_chart, expected_rows_on_map)) in cases {
        let table = read_widest_table(&folder, name);

        let rows_on_map = table.places(&all_rows(&table)).map_or(0, |places| places.rows);

        assert_eq!(describe_axes(&table), expected_chart, "{name}");
        assert_eq!(rows_on_map, expected_rows_on_map, "{name}");
    }
}

#[test]
fn files_give_the_expected_tables() {
    for (folder, expected) in cases_with_folders(&FIXTURE_TABLES, &REAL_TABLES) {
        let (name, row_count, column_count, (row, key, value)) = expected;

        let table = read_widest_table(&folder, name);

        assert_eq!(table.rows(), row_count, "{name}");
        assert_eq!(table.columns().len(), column_count, "{name}");
        assert_eq!(cell_at(&table, row, key), value, "{name}");
    }
}

#[test]
fn codes_of_real_files_stay_codes() {
    let table = read_table("Region_Id,Antal\n01,5\n16,7\n");

    assert_eq!(column_kinds(&table), [Kind::Code, Kind::Number]);
}
