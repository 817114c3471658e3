//! Tables as offices make them: how they are read, and which of them get a chart unasked.

use dela_tables::Table;
use dela_tables::schema::Status;
use serde_json::json;

use super::charts::{default, inferred, read_by};
use crate::warning_codes;

/// Returns the names and the last row of a file, which its own schema must reproduce.
fn ends(text: &str) -> String {
    let show = |it: &Table| {
        format!(
            "{} | {}",
            it.columns().iter().map(dela_tables::Column::key).collect::<Vec<_>>().join(";"),
            it.row(it.rows() - 1).collect::<Vec<_>>().join(";")
        )
    };
    let table = inferred(text);
    assert_eq!(show(&read_by(text, json!(table.schema()))), show(&table));
    show(&table)
}

/// Reads a later file by the confirmed schema of an earlier one.
fn next(earlier: &Table, text: &str) -> Table {
    let mut schema = earlier.schema();
    schema.status = Status::Confirmed;
    read_by(text, json!(schema))
}

#[test]
fn periods_in_several_columns_or_in_headings_are_one_axis() {
    for (text, labels) in [
        ("År;Månad;Antal\n2024;11;5\n2024;12;7\n2025;1;9\n", "2024-11 2024-12 2025-01"),
        ("Mån;Ar;Antal\njan;2025;9\nDec.;2024;7\nnovember;2024;5\n", "2024-11 2024-12 2025-01"),
        ("År;Kvartal;Antal\n2024;Q3;5\n2024;Q4;7\n2025;Q1;9\n", "2024-K3 2024-K4 2025-K1"),
        ("År;Vecka;Antal\n2020;v. 52;5\n2020;v. 53;7\n2021;v. 1;9\n", "2020-W52 2020-W53 2021-W01"),
        (
            "År;Månad;Dag;Antal\n2024;2;28;5\n2024;2;29;7\n2024;3;1;9\n",
            "2024-02-28 2024-02-29 2024-03-01",
        ),
        (
            "Datum;Tid;Antal\n2024-01-01;12:00;5\n2024-01-01;18:00;7\n2024-01-02;00:00;9\n",
            "2024-01-01 12:00 2024-01-01 18:00 2024-01-02 00:00",
        ),
        ("Ort;2024*;2023;2022;Summa\nAby;9;7;5;21\n", "2022 2023 2024"),
        (
            "Ort;Elever 2021/22;Elever 2022/23;Elever 2023/24\nAby;5;7;9\n",
            "2021/22 2022/23 2023/24",
        ),
        ("År;Jan;Feb;Mar\n2024;5;7;9\n", "2024-01 2024-02 2024-03"),
    ] {
        let table = inferred(text);
        assert!(
            default(&table).ends_with("along Period; all: 5 7 9"),
            "{text}: {}",
            default(&table)
        );
        assert_eq!(table.default_chart().unwrap().labels.join(" "), labels);
        assert!(ends(text).starts_with(text.lines().next().unwrap()), "the columns stay");
    }
}

#[test]
fn a_publisher_states_periods_that_no_name_shows() {
    let columns = json!([{"name": "Bok", "period": "year"}, {"name": "P", "period": "month"}, {"name": "Antal"}]);
    let table = read_by(
        "Bok;P;Antal\n2024;11;5\n2024;12;7\n2025;1;9\n",
        json!({"status": "confirmed", "columns": columns}),
    );
    assert_eq!(default(&table), "Each of Antal along Period; all: 5 7 9");
}

#[test]
fn the_next_period_column_fits_and_a_lost_one_does_not() {
    let earlier = inferred("Ort;2022;2023;2024\nAby;5;7;9\n");
    for (text, fits) in [
        ("Ort;2022;2023;2024;2025\nAby;5;7;9;4\n", true),
        ("Ort;2023;2024;2025\nAby;7;9;4\n", true),
        ("Ort;2023;2024\nAby;7;9\n", false),
        ("Ort;2022;2023;2024;Prognos 2025\nAby;5;7;9;4\n", false),
    ] {
        assert_eq!(warning_codes(&next(&earlier, text)).is_empty(), fits, "{text}");
    }
}

const PIVOT: &str = "Kommun;Kön;Antal\nAby;män;520\n;kvinnor;505\nBeby;män;320\n;kvinnor;305*\n";

#[test]
fn labels_are_filled_down_only_where_that_is_clear() {
    assert_eq!(ends(PIVOT), "Kommun;Kön;Antal | Beby;kvinnor;305*");
    assert_eq!(warning_codes(&inferred(PIVOT)), ["footnote-marks", "labels-filled"]);
    assert!(ends(&format!("{PIVOT};Totalt;1650\n")).ends_with("| ;Totalt;1650"));
    let unclear = "Anmärkning;Skola;Antal\nny;Ek;5\n;Al;7\nstängd;Bok;9\n;Lind;4\n";
    assert!(ends(unclear).ends_with("| ;Lind;4"));
    assert_eq!(warning_codes(&inferred(unclear)), ["labels-missing"]);
}

#[test]
fn one_missing_label_is_not_filled_from_above() {
    let text = "Leverantör;Kommun;Belopp\nMat AB;Aby;520\nÖl AB;Beby;505\n;Aby;320\n";
    assert!(ends(text).ends_with("| ;Aby;320"), "{}", ends(text));
    assert_eq!(warning_codes(&inferred(text)), ["labels-missing"]);
}

#[test]
fn a_schema_without_conventions_keeps_its_cells_and_names() {
    // "ï»¿" is a UTF-8 byte order mark that was once read as Windows-1252.
    let columns =
        json!([{"name": "ï»¿Kommun"}, {"name": "Kön"}, {"name": "Antal", "kind": "number"}]);
    let table = read_by(&format!("ï»¿{PIVOT}"), json!({"status": "confirmed", "columns": columns}));
    assert_eq!(
        (table.columns()[0].key(), table.columns()[0].value(3), warning_codes(&table)),
        ("ï»¿Kommun", "", vec!["odd-cells"])
    );
}

#[test]
fn headers_are_found_below_titles_facts_and_group_names() {
    let station = format!(
        "Stationsnamn;Nummer\nProvby;1\n\nParameter;Enhet\nTemperatur;C\n\nFrån;Höjd;Latitud;Longitud\n2001-01-01;5.0;60.1;15.1\n2005-01-01;6.0;60.2;15.2\n\nDatum;Temperatur;Kvalitet\n{}",
        "2024-01-01;4.5;G\n".repeat(9)
    );
    for (text, expected) in [
        (&*station, "Datum;Temperatur;Kvalitet | 2024-01-01;4.5;G"), // typos: svenska
        (
            "Skola;;Kvinnor;;;Män;\n;2022;2023;2024;2022;2023;2024\nA;1;2;3;4;5;6\nB;7;8;9;1;2;3\n",
            "Skola;Kvinnor 2022;Kvinnor 2023;Kvinnor 2024;Män 2022;Män 2023;Män 2024 | B;7;8;9;1;2;3",
        ),
        (
            "Provby;Uttag 2026-01-05;Sida 1\nSkola;Adress;Stad\nEk;Gatan 1;Aby\nAl;Vägen 2;Beby\n",
            "Skola;Adress;Stad | Al;Vägen 2;Beby",
        ),
        (
            "Folkmängd efter kön\n\n;;2023;2024\nAby;män;510;520\n;kvinnor;500;505\n",
            "column_1;column_2;2023;2024 | Aby;kvinnor;500;505",
        ),
        (
            ";Arbete efter;;Arbete efter;\n;ett år;;tre år;\nLän;Ja;Nej;Ja;Nej\nA;1;2;3;4\nB;5;6;7;8\n",
            "Län;Arbete efter ett år Ja;Arbete efter ett år Nej;Arbete efter tre år Ja;Arbete efter tre år Nej | B;5;6;7;8",
        ),
        ("ï»¿Namn;Antal\nÅby;1\n", "Namn;Antal | Åby;1"),
    ] {
        assert_eq!(ends(text), expected);
    }
}

#[test]
fn a_second_table_below_the_first_gives_a_warning_and_no_chart() {
    let stacked = inferred(
        "Gröda;A;B;C\nVete;1;2;3\nRåg;4;5;6\nKorn;7;8;9\nDjur;Gårdar;Antal;Vikt\nKor;1;2;3\n",
    );
    assert!(
        warning_codes(&stacked).contains(&"another-table") && stacked.default_chart().is_none()
    );
}

#[test]
fn days_zero_and_one_can_be_times_of_day() {
    let columns = json!([{"name": "Bad"}, {"name": "Stänger", "convention": "time-of-day"}]);
    let table =
        read_by("Bad;Stänger\nA;21:00\nB;1900-01-01\nC;1899-12-31\n", json!({"columns": columns}));
    assert_eq!(table.columns()[1].different().collect::<Vec<_>>(), ["00:00", "21:00", "24:00"]);
}

#[test]
fn a_removed_total_is_found_by_its_label_in_the_next_file() {
    let rows = "Nämnd;Belopp\nSkola;50\nOmsorg;35\n";
    let earlier =
        read_by(&format!("{rows}Provby 2024;85\n"), json!({"dialect": {"footer_rows": 1}}));
    let moved = next(&earlier, &format!("{rows}Provby 2025;85\nKälla: ekonomisystemet;\n"));
    assert!(moved.rows() == 2 && !warning_codes(&moved).contains(&"schema-misfit"));
    let gone = next(&earlier, &format!("{rows}Teknik;3\n"));
    assert!(gone.rows() == 3 && warning_codes(&gone).contains(&"schema-misfit"));
}

#[test]
fn a_chart_that_needs_a_choice_is_only_offered() {
    for text in [
        PIVOT,
        "Område;Invånare\nProvby;10000\nNorr;4000\nSöder;3500\nVäster;2500\n",
        "Post;Belopp\nSkola;90\nLöner;60\nLokaler;30\nOmsorg;65\nHemtjänst;45\nBoende;20\n",
        "Slag;Antal\nTotal cattle;90\nCows;61\nTotal sheep;70\nLambs;33\nWheat;500\n",
        "Ort;Antal\nAby;5\nBeby;7\n;30\nCeby;9\n",
        "År;Kvinnor;Män\n2022;5;6\n2023;7;9\n2024;8;4\n",
        "Plats;Växel\nA;1480\nB;1280\nC;2480\nD;2584\n",
    ] {
        let table = inferred(text);
        assert_eq!(default(&table), "nothing", "{text}");
        assert!((1..=3).contains(&super::figures::offers(&table).len()), "{text}");
    }
}

#[test]
fn counties_stay_among_municipalities_and_sweden_is_no_total_among_countries() {
    let levels =
        "region;Andel\n01 A län;6,1\n0114 Aby;4,5\n0115 Beby;7,2\n03 B län;3,4\n0305 Ceby;3,4\n";
    assert_eq!(default(&inferred(levels)), "nothing");
    assert_eq!(super::figures::offers(&inferred(levels))[0].labels.len(), 5);
    assert!(
        default(&inferred("Från;Antal\nSverige;9000\nFinland;300\nPolen;250\n"))
            .ends_with("9000 300 250")
    );
}
