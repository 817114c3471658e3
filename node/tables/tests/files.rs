//! Tests of whole files on disk: their tables, default charts and map locations.
//!
//! The fictional files in `fixtures/` are always tested. If `DELA_FILES` is set, it must name a
//! folder with the real agency files listed in `FILES`, and those are tested too.

use std::fs;
use std::path::{Path, PathBuf};

use dela_tables::{Column, Hint, Kind, Wish, findings, read};

use super::summaries::told;

/// The expected result: the file, its widest table's rows and columns, and one cell by its row and
/// the key of its column.
type Expected = (&'static str, usize, usize, (usize, &'static str, &'static str));

/// The file, its default chart, and the number of rows that have a map location.
type Picture = (&'static str, &'static str, usize);

const FIXTURES: [Expected; 5] = [
    ("andelar.txt", 4, 2, (0, "Plats", "Åviken")),
    ("badplatser.geojson", 3, 2, (1, "namn", "Alsjön")),
    ("badplatser.xlsx", 3, 6, (0, "Kod", "0164")),
    ("befolkning.csv", 6, 3, (3, "Kommunkod", "0020")),
    ("flyttningar.px", 18, 4, (17, "Flyttningar", "2")),
];

const FIXTURE_PICTURES: [Picture; 4] = [
    ("andelar.txt", "nothing", 0),
    ("badplatser.geojson", "nothing", 3),
    ("befolkning.csv", "Each of Antal along År", 0),
    ("flyttningar.px", "nothing", 0),
];

const FILES: [Expected; 18] = [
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
    ("file.xlsx", 5, 36, (0, "", "01")),
    ("mapping_station.txt", 794, 3, (0, "Stnreg", "13/9 VISBY/VÄSTERV")),
    ("parameeter.csv", 3536, 21, (0, "vaartus", "0.80")), // typos: svenska
    ("sharkweb_data_2017_B1.txt", 225, 125, (0, "Checked by", "Leverantör och Datavärd")),
    ("sparse_with_column_errors.csv", 2200, 4, (2, "Kapitel/Titel", "300368540")),
    ("station.txt", 3377, 17, (0, "STATION_NAME", "N7 OST NIDINGEN")),
    ("utf-16le_encoded.csv", 327, 19, (0, "Organisation_name", "Enfield PCT")),
    ("viario.csv", 852, 7, (0, "DUF", "Citta' Nuova")),
];

/// The expected chart of all rows, and the number of rows on the map.
const PICTURES: [Picture; 18] = [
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
fn cases<T: Copy>(fixtures: &[T], extra: &[T]) -> Vec<(PathBuf, T)> {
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

#[test]
fn files_get_the_expected_chart_and_map() {
    let mut wrong = Vec::new();
    for (folder, (name, chart, places)) in cases(&FIXTURE_PICTURES, &PICTURES) {
        let bytes = fs::read(folder.join(name)).unwrap_or_else(|error| panic!("{name}: {error}"));
        let tables = read(&bytes, Hint { name: Some(name), media_type: None }).unwrap();
        let table = tables.iter().max_by_key(|table| table.columns().len()).unwrap();
        let rows: Vec<u32> = (0..u32::try_from(table.rows()).unwrap()).collect();
        let summary = table.summary(&rows, &Wish::default());
        let told = summary.map_or_else(|| "nothing".to_owned(), |summary| told(&summary));
        // The plotted values are not compared.
        let told = told.split(';').next().unwrap_or_default();
        let found = table.places(&rows).map_or(0, |places| places.rows);
        if (told, found) != (chart, places) {
            wrong.push(format!("{name}: {told}; {found} places"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn files_give_the_expected_tables() {
    let mut wrong = Vec::new();
    for (folder, (name, rows, columns, (row, key, value))) in cases(&FIXTURES, &FILES) {
        let bytes = fs::read(folder.join(name)).unwrap_or_else(|error| panic!("{name}: {error}"));
        let tables = read(&bytes, Hint { name: Some(name), media_type: None });
        let tables = tables.unwrap_or_else(|error| panic!("{name}: {error}"));
        let table = tables.iter().max_by_key(|table| table.columns().len()).unwrap();

        println!("{name}: {:?}", table.title());
        for column in table.columns() {
            println!("    {:?} {:?}", column.kind(), column.key());
        }
        for note in table.notes() {
            println!("    {}", note.swedish);
        }

        // An empty key stands for the first column.
        let column = match table.column(key) {
            None if key.is_empty() => table.columns().first(),
            named => named,
        };
        let found = column.map_or("no such column", |column| column.value(row));
        if (table.rows(), table.columns().len(), found) != (rows, columns, value) {
            wrong.push(format!(
                "{name}: {} rows, {} columns, {found:?}",
                table.rows(),
                table.columns().len()
            ));
        }

        for finding in findings(&tables) {
            println!("    finding: {}", finding.message.swedish);
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn codes_of_real_files_stay_codes() {
    let bytes = b"Region_Id,Antal\n01,5\n16,7\n";
    let tables = read(bytes, Hint::default()).unwrap();
    let kinds: Vec<Kind> = tables[0].columns().iter().map(Column::kind).collect();
    assert_eq!(kinds, [Kind::Code, Kind::Number]);
}
