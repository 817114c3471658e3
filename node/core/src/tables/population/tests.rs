//! Tests of the layouts of population tables. The numbers are made up.

use super::*;

/// Reads a table as of 2025. Returns the year that was used, and the inhabitants of the `places`
/// that were found, in alphabetical order.
fn read(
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
    for file in [
        "region;år;Folkmängd\n0114 Upplands Väsby;2023;1\n0114 Upplands Väsby;2024;50 000\n1480 Göteborg;2024;600 000\n1480 Göteborg;2026;2\n",
        "Kommun;2023;2024;Befolkningsökning\nUpplands Väsby;49000;50000;1000\nGöteborg;590000;600000;10000\n",
        "kommunkod,areal,Invånare 2024-12-31\n114,75,50000\n1480,448,600000\n",
        "region;2024M11;2024M12\n0114 Upplands Väsby;49990;50000\n1480 Göteborg;599000;600000\n",
        "region;kön;2024\n0114;män;24000\n0114;kvinnor;26000\n1480;män;299000\n1480;kvinnor;301000\n",
        "region;kön;2024\n0114;totalt;50000\n0114;män;24000\n1480;totalt;600000\n1480;män;299000\n",
        "region;ålder;2024\n0114;0-64 år;40000\n0114;65+ år;10000\n1480;0-64 år;500000\n1480;65+ år;100000\n",
        "region;tabellinnehåll;2024\n0114;Folkmängd;50000\n0114;Invånare per km2;660\n1480;Folkmängd;600000\n1480;Invånare per km2;1340\n",
    ] {
        let found = read(
            file,
            &PopulationTable::default(),
            &["Göteborgs Stad", "Upplands Väsby", "Provby"],
        );
        assert_eq!(found, Ok((Some(2024), vec![600_000.0, 50_000.0])), "{file}");
    }
}

#[test]
fn a_region_gets_its_county_and_not_the_town_of_that_name() {
    let file = "Kod;Namn;Folkmängd\n03;Uppsala;400000\n0380;Uppsala;240000\n0980;Gotland;61000\n";
    let found = read(
        file,
        &PopulationTable::default(),
        &["Gotlands län", "Region Uppsala", "Uppsala kommun"],
    );
    assert_eq!(found, Ok((None, vec![61_000.0, 400_000.0, 240_000.0])));
}

#[test]
fn numbers_that_are_not_all_inhabitants_are_refused() {
    for (file, expected) in [
        ("region;2024\nGöteborg;1340\nHeby;12\n", "plausible"),
        ("region;kön;2024\nGöteborg;kvinnor;301000\nHeby;kvinnor;7000\n", "every inhabitant"),
        (
            "region;ålder;2024\nGöteborg;0-19 år;130000\nGöteborg;65+ år;100000\n",
            "every inhabitant",
        ),
    ] {
        let error = read(file, &PopulationTable::default(), &["Göteborg"]).unwrap_err();
        assert!(error.contains(expected), "{file}: {error}");
    }
}

#[test]
fn an_ambiguous_table_needs_its_column_and_filters() {
    let file = "kommun;typ;antal;hushåll\nGöteborg;prognos;620000;2\nGöteborg;utfall;610000;5\n";
    let mut chosen = PopulationTable::default();
    assert!(read(file, &chosen, &["Göteborg"]).unwrap_err().contains("which column"));
    chosen.column = "antal".to_owned();
    assert!(read(file, &chosen, &["Göteborg"]).unwrap_err().contains("several rows"));
    chosen.filters.insert("typ".to_owned(), "utfall".to_owned());
    assert_eq!(read(file, &chosen, &["Göteborg"]), Ok((None, vec![610_000.0])));
}
