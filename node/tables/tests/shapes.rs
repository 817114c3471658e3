//! Tables as offices make them: how they are read, and which of them get a chart unasked.

use dela_tables::Table;
use serde_json::json;

use crate::charts::{NO_CHART, describe_default_chart};
use crate::figures::{assert_charts_are_only_offered, offered_charts};
use crate::{
    assert_has_warning, assert_lacks_warning, column_keys, confirmed_schema, read_table,
    read_with_json_schema, warning_codes,
};

/// Reads a file, and checks that its own schema gives the same header and last row.
fn read_reproducibly(text: &str) -> Table {
    let table = read_table(text);
    let again = read_with_json_schema(text, json!(table.schema()));
    assert_eq!(column_keys(&again), column_keys(&table));
    assert_eq!(last_row(&again), last_row(&table));
    table
}

fn header(table: &Table) -> String {
    column_keys(table).join(";")
}

fn last_row(table: &Table) -> String {
    table.row(table.rows() - 1).collect::<Vec<_>>().join(";")
}

/// Reads a later file by the confirmed schema of an earlier one.
fn read_next_edition(earlier: &Table, text: &str) -> Table {
    read_with_json_schema(text, json!(confirmed_schema(earlier)))
}

/// Checks that a file keeps its columns, and is drawn as 5, 7 and 9 along one axis of periods.
#[track_caller]
fn assert_drawn_as_5_7_9_along(csv: &str, labels: &str) {
    let table = read_reproducibly(csv);
    let chart = describe_default_chart(&table);
    assert!(chart.ends_with("along Period; all: 5 7 9"), "{csv}: {chart}");
    assert_eq!(table.default_chart().unwrap().labels.join(" "), labels);
    assert!(header(&table).starts_with(csv.lines().next().unwrap()), "the columns stay");
}

#[test]
fn parts_of_a_period_in_several_columns_are_one_axis() {
    for (csv, labels) in [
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
    ] {
        assert_drawn_as_5_7_9_along(csv, labels);
    }
}

#[test]
fn periods_in_headings_are_one_axis() {
    for (csv, labels) in [
        ("Ort;2024*;2023;2022;Summa\nAby;9;7;5;21\n", "2022 2023 2024"),
        (
            "Ort;Elever 2021/22;Elever 2022/23;Elever 2023/24\nAby;5;7;9\n",
            "2021/22 2022/23 2023/24",
        ),
        ("År;Jan;Feb;Mar\n2024;5;7;9\n", "2024-01 2024-02 2024-03"),
    ] {
        assert_drawn_as_5_7_9_along(csv, labels);
    }
}

#[test]
fn a_publisher_states_periods_that_no_name_shows() {
    let csv = "Bok;P;Antal\n2024;11;5\n2024;12;7\n2025;1;9\n";
    let columns = json!([
        {"name": "Bok", "period": "year"},
        {"name": "P", "period": "month"},
        {"name": "Antal"},
    ]);

    let table = read_with_json_schema(csv, json!({"status": "confirmed", "columns": columns}));

    assert_eq!(describe_default_chart(&table), "Each of Antal along Period; all: 5 7 9");
}

#[test]
fn the_next_period_column_fits_and_a_lost_one_does_not() {
    let earlier = read_table("Ort;2022;2023;2024\nAby;5;7;9\n");
    for (text, fits) in [
        ("Ort;2022;2023;2024;2025\nAby;5;7;9;4\n", true),
        ("Ort;2023;2024;2025\nAby;7;9;4\n", true),
        ("Ort;2023;2024\nAby;7;9\n", false),
        ("Ort;2022;2023;2024;Prognos 2025\nAby;5;7;9;4\n", false),
    ] {
        assert_eq!(warning_codes(&read_next_edition(&earlier, text)).is_empty(), fits, "{text}");
    }
}

const PIVOT_WITH_BLANK_LABELS: &str =
    "Kommun;Kön;Antal\nAby;män;520\n;kvinnor;505\nBeby;män;320\n;kvinnor;305*\n";

#[test]
fn the_labels_of_a_pivot_table_are_filled_down() {
    let table = read_reproducibly(PIVOT_WITH_BLANK_LABELS);

    assert_eq!(header(&table), "Kommun;Kön;Antal");
    assert_eq!(last_row(&table), "Beby;kvinnor;305*");
    assert_eq!(warning_codes(&table), ["footnote-marks", "labels-filled"]);
}

#[test]
fn a_label_is_not_filled_down_to_a_total_row() {
    let table = read_reproducibly(&format!("{PIVOT_WITH_BLANK_LABELS};Totalt;1650\n"));

    assert_eq!(last_row(&table), ";Totalt;1650");
}

#[test]
fn occasional_remarks_are_not_filled_down() {
    let table =
        read_reproducibly("Anmärkning;Skola;Antal\nny;Ek;5\n;Al;7\nstängd;Bok;9\n;Lind;4\n");

    assert_eq!(last_row(&table), ";Lind;4");
    assert_eq!(warning_codes(&table), ["labels-missing"]);
}

#[test]
fn one_missing_label_is_not_filled_from_above() {
    let table =
        read_reproducibly("Leverantör;Kommun;Belopp\nMat AB;Aby;520\nÖl AB;Beby;505\n;Aby;320\n");

    assert_eq!(last_row(&table), ";Aby;320");
    assert_eq!(warning_codes(&table), ["labels-missing"]);
}

#[test]
fn a_confirmed_schema_that_states_no_repairs_gets_none() {
    // Inference would repair three things: the misread byte order mark "ï»¿", the blank labels,
    // and the footnote mark.
    let csv = "ï»¿Kommun;Kön;Antal\nAby;män;520\n;kvinnor;505\nBeby;män;320\n;kvinnor;305*\n";
    let columns =
        json!([{"name": "ï»¿Kommun"}, {"name": "Kön"}, {"name": "Antal", "kind": "number"}]);

    let table = read_with_json_schema(csv, json!({"status": "confirmed", "columns": columns}));

    assert_eq!(column_keys(&table)[0], "ï»¿Kommun");
    assert_eq!(last_row(&table), ";kvinnor;305*");
    assert_eq!(warning_codes(&table), ["odd-cells"]);
}

#[test]
fn the_header_is_found_below_blocks_of_facts() {
    let facts = "Stationsnamn;Nummer\nProvby;1\n\nParameter;Enhet\nTemperatur;C\n\n\
        Från;Höjd;Latitud;Longitud\n2001-01-01;5.0;60.1;15.1\n2005-01-01;6.0;60.2;15.2\n";
    let readings = "2024-01-01;4.5;G\n".repeat(9);

    let table = read_reproducibly(&format!("{facts}\nDatum;Temperatur;Kvalitet\n{readings}")); // typos: svenska

    assert_eq!(header(&table), "Datum;Temperatur;Kvalitet"); // typos: svenska
    assert_eq!(last_row(&table), "2024-01-01;4.5;G");
}

#[test]
fn a_group_name_above_the_middle_of_its_columns_covers_them_all() {
    let table = read_reproducibly(
        "Skola;;Kvinnor;;;Män;\n;2022;2023;2024;2022;2023;2024\nA;1;2;3;4;5;6\nB;7;8;9;1;2;3\n",
    );

    assert_eq!(
        header(&table),
        "Skola;Kvinnor 2022;Kvinnor 2023;Kvinnor 2024;Män 2022;Män 2023;Män 2024"
    );
    assert_eq!(last_row(&table), "B;7;8;9;1;2;3");
}

#[test]
fn the_header_is_found_below_a_page_heading_of_the_same_width() {
    let table = read_reproducibly(
        "Provby;Uttag 2026-01-05;Sida 1\nSkola;Adress;Stad\nEk;Gatan 1;Aby\nAl;Vägen 2;Beby\n",
    );

    assert_eq!(header(&table), "Skola;Adress;Stad");
    assert_eq!(last_row(&table), "Al;Vägen 2;Beby");
}

#[test]
fn a_header_of_only_years_is_found_below_a_title() {
    let table = read_reproducibly(
        "Folkmängd efter kön\n\n;;2023;2024\nAby;män;510;520\n;kvinnor;500;505\n",
    );

    assert_eq!(header(&table), "column_1;column_2;2023;2024");
    assert_eq!(last_row(&table), "Aby;kvinnor;500;505");
}

#[test]
fn a_group_name_that_is_wrapped_over_two_rows_is_joined() {
    let table = read_reproducibly(
        ";Arbete efter;;Arbete efter;\n;ett år;;tre år;\nLän;Ja;Nej;Ja;Nej\nA;1;2;3;4\nB;5;6;7;8\n",
    );

    assert_eq!(
        header(&table),
        "Län;Arbete efter ett år Ja;Arbete efter ett år Nej;Arbete efter tre år Ja;Arbete efter tre år Nej"
    );
    assert_eq!(last_row(&table), "B;5;6;7;8");
}

#[test]
fn a_misread_byte_order_mark_is_removed_from_the_header() {
    let table = read_reproducibly("ï»¿Namn;Antal\nÅby;1\n");

    assert_eq!(header(&table), "Namn;Antal");
    assert_eq!(last_row(&table), "Åby;1");
}

#[test]
fn a_second_table_below_the_first_gives_a_warning_and_no_chart() {
    let stacked = read_table(
        "Gröda;A;B;C\nVete;1;2;3\nRåg;4;5;6\nKorn;7;8;9\nDjur;Gårdar;Antal;Vikt\nKor;1;2;3\n",
    );

    assert_has_warning(&stacked, "another-table");
    assert_eq!(stacked.default_chart(), None);
}

#[test]
fn days_zero_and_one_can_be_times_of_day() {
    let columns = json!([{"name": "Bad"}, {"name": "Stänger", "convention": "time-of-day"}]);
    let table = read_with_json_schema(
        "Bad;Stänger\nA;21:00\nB;1900-01-01\nC;1899-12-31\n",
        json!({"columns": columns}),
    );
    assert_eq!(table.columns()[1].different().collect::<Vec<_>>(), ["00:00", "21:00", "24:00"]);
}

#[test]
fn a_removed_total_is_found_by_its_label_in_the_next_file() {
    let rows = "Nämnd;Belopp\nSkola;50\nOmsorg;35\n";
    let earlier = read_with_json_schema(
        &format!("{rows}Provby 2024;85\n"),
        json!({"dialect": {"footer_rows": 1}}),
    );

    let note = "Källa: ekonomisystemet;\n";
    let with_total_above_note =
        read_next_edition(&earlier, &format!("{rows}Provby 2025;85\n{note}"));
    assert_eq!(with_total_above_note.rows(), 2);
    assert_lacks_warning(&with_total_above_note, "schema-misfit");

    let without_total = read_next_edition(&earlier, &format!("{rows}Teknik;3\n"));
    assert_eq!(without_total.rows(), 3);
    assert_has_warning(&without_total, "schema-misfit");
}

#[test]
fn a_table_that_may_mix_totals_with_their_parts_only_gets_offers() {
    let total_first = "Område;Invånare\nProvby;10000\nNorr;4000\nSöder;3500\nVäster;2500\n";
    let subtotals_first =
        "Post;Belopp\nSkola;90\nLöner;60\nLokaler;30\nOmsorg;65\nHemtjänst;45\nBoende;20\n";
    let named_totals =
        "Slag;Antal\nTotal cattle;90\nCows;61\nTotal sheep;70\nLambs;33\nWheat;500\n";
    let unlabelled_row = "Ort;Antal\nAby;5\nBeby;7\n;30\nCeby;9\n";

    for csv in [total_first, subtotals_first, named_totals, unlabelled_row] {
        assert_charts_are_only_offered(csv);
    }
}

#[test]
fn a_chart_that_needs_a_choice_is_only_offered() {
    let two_categories = PIVOT_WITH_BLANK_LABELS;
    let two_measures = "År;Kvinnor;Män\n2022;5;6\n2023;7;9\n2024;8;4\n";
    let possible_codes = "Plats;Växel\nA;1480\nB;1280\nC;2480\nD;2584\n";

    for csv in [two_categories, two_measures, possible_codes] {
        assert_charts_are_only_offered(csv);
    }
}

#[test]
fn counties_stay_among_their_municipalities_in_an_offered_chart() {
    let table = read_table(
        "region;Andel\n01 A län;6,1\n0114 Aby;4,5\n0115 Beby;7,2\n03 B län;3,4\n0305 Ceby;3,4\n",
    );

    assert_eq!(describe_default_chart(&table), NO_CHART);
    assert_eq!(offered_charts(&table)[0].labels.len(), 5);
}

#[test]
fn sweden_gets_a_bar_among_other_countries() {
    let table = read_table("Från;Antal\nSverige;9000\nFinland;300\nPolen;250\n");

    assert!(describe_default_chart(&table).ends_with("9000 300 250"));
}
