//! Tests of the layouts of population tables. The numbers are made up.

use super::*;

/// Reads a table as of 2025. Returns the year that was used, and the inhabitants of the `places`
/// that were found, in alphabetical order.
fn read_population(
    file: &str,
    chosen: &PopulationTable,
    places: &[&str],
) -> Result<(Option<i64>, Vec<f64>), String> {
    let table = TableFile::of(
        &dela_tables::read(file.as_bytes(), dela_tables::Hint::default()).unwrap()[0],
    );
    let areas = places.iter().map(|name| (*name, Area::of_label(name).unwrap())).collect();
    let found =
        Population::read(&table, chosen, &areas, 2025).map_err(|error| error.to_string())?;
    Ok((found.year, found.inhabitants.into_values().collect()))
}

#[test]
fn the_usual_layouts_give_the_same_figures() {
    let row_per_year = "region;år;Folkmängd\n\
        0114 Upplands Väsby;2023;1\n0114 Upplands Väsby;2024;50 000\n\
        1480 Göteborg;2024;600 000\n1480 Göteborg;2026;2\n";
    let column_per_year = "Kommun;2023;2024;Befolkningsökning\n\
        Upplands Väsby;49000;50000;1000\nGöteborg;590000;600000;10000\n";
    let column_per_month = "region;2024M11;2024M12\n\
        0114 Upplands Väsby;49990;50000\n1480 Göteborg;599000;600000\n";
    let only_codes = "kommunkod,areal,Invånare 2024-12-31\n114,75,50000\n1480,448,600000\n";
    let places = ["Göteborgs Stad", "Upplands Väsby", "Provby"];

    for csv in [row_per_year, column_per_year, column_per_month, only_codes] {
        let (year, inhabitants) =
            read_population(csv, &PopulationTable::default(), &places).unwrap();
        assert_eq!(year, Some(2024), "{csv}");
        assert_eq!(inhabitants, [600_000.0, 50_000.0], "{csv}");
    }
}

#[test]
fn a_table_with_several_rows_for_a_place_counts_each_inhabitant_once() {
    // The code of Upplands Väsby is 0114, and that of Göteborg is 1480.
    let by_sex = "region;kön;2024\n\
        0114;män;24000\n0114;kvinnor;26000\n1480;män;299000\n1480;kvinnor;301000\n";
    let with_totals = "region;kön;2024\n\
        0114;totalt;50000\n0114;män;24000\n1480;totalt;600000\n1480;män;299000\n";
    let by_age = "region;ålder;2024\n\
        0114;0-64 år;40000\n0114;65+ år;10000\n1480;0-64 år;500000\n1480;65+ år;100000\n";
    let with_density = "region;tabellinnehåll;2024\n\
        0114;Folkmängd;50000\n0114;Invånare per km2;660\n\
        1480;Folkmängd;600000\n1480;Invånare per km2;1340\n";
    let places = ["Göteborgs Stad", "Upplands Väsby", "Provby"];

    for csv in [by_sex, with_totals, by_age, with_density] {
        let (year, inhabitants) =
            read_population(csv, &PopulationTable::default(), &places).unwrap();
        assert_eq!(year, Some(2024), "{csv}");
        assert_eq!(inhabitants, [600_000.0, 50_000.0], "{csv}");
    }
}

#[test]
fn a_region_gets_its_county_and_not_the_town_of_that_name() {
    // A county has a code of two digits, and a municipality has one of four.
    let csv = "Kod;Namn;Folkmängd\n03;Uppsala;400000\n0380;Uppsala;240000\n0980;Gotland;61000\n";
    let places = ["Gotlands län", "Region Uppsala", "Uppsala kommun"];

    let (year, inhabitants) = read_population(csv, &PopulationTable::default(), &places).unwrap();

    assert_eq!(inhabitants, [61_000.0, 400_000.0, 240_000.0]);
    assert_eq!(year, None);
}

#[test]
fn numbers_that_are_not_all_inhabitants_are_refused() {
    let densities = "region;2024\nGöteborg;1340\nHeby;12\n";
    let only_women = "region;kön;2024\nGöteborg;kvinnor;301000\nHeby;kvinnor;7000\n";
    let some_ages = "region;ålder;2024\nGöteborg;0-19 år;130000\nGöteborg;65+ år;100000\n";

    for (csv, expected) in [
        (densities, "plausible"),
        (only_women, "every inhabitant"),
        (some_ages, "every inhabitant"),
    ] {
        let error = read_population(csv, &PopulationTable::default(), &["Göteborg"]).unwrap_err();
        assert!(error.contains(expected), "{csv}: {error}");
    }
}

#[test]
fn an_ambiguous_table_needs_its_column_and_filters() {
    let csv = "kommun;typ;antal;hushåll\nGöteborg;prognos;620000;2\nGöteborg;utfall;610000;5\n";
    let read_with = |choices: &PopulationTable| read_population(csv, choices, &["Göteborg"]);

    let mut choices = PopulationTable::default();
    assert!(read_with(&choices).unwrap_err().contains("which column"));

    choices.column = "antal".to_owned();
    assert!(read_with(&choices).unwrap_err().contains("several rows"));

    choices.filters.insert("typ".to_owned(), "utfall".to_owned());
    let (year, inhabitants) = read_with(&choices).unwrap();
    assert_eq!(inhabitants, [610_000.0]);
    assert_eq!(year, None);
}
