//! No row is dropped on a guess, and a warning concerns only the cells that a result used.

use std::fmt::Write as _;

use dela_tables::schema::Operation;
use dela_tables::{Chart, How, Query, Table, TableFile, Wish, exchange};
use oorandom::Rand32;
use serde_json::json;

use crate::charts::{NO_CHART, ONE_SERIES, describe_default_chart, requested_chart, sum_along};
use crate::stored::{
    parse_request, query_rows, query_warning_codes, query_warnings, run_query, stored_table,
};
use crate::{
    advised_filters, codes_of, column_keys, confirmed_schema, read_table, read_with_json_schema,
};

pub(super) fn offered_charts(table: &Table) -> Vec<Chart> {
    TableFile::of(table).chart_candidates().unwrap()
}

fn sum_chart(table: &Table, along: &str) -> Chart {
    requested_chart(table, &sum_along(along)).unwrap()
}

fn offered_measures(table: &Table) -> Vec<String> {
    offered_charts(table).into_iter().filter_map(|chart| chart.measure).collect()
}

/// Checks that a table has no default chart, but one to three charts on offer.
#[track_caller]
pub(super) fn assert_charts_are_only_offered(csv: &str) {
    let table = read_table(csv);
    assert_eq!(describe_default_chart(&table), NO_CHART, "{csv}");
    assert!((1..=3).contains(&offered_charts(&table).len()), "{csv}");
}

/// Checks that a sum has a warning about totals. Returns the sum that each piece of its advice
/// leads to, none of which may have a warning.
fn sums_after_following_advice(file: &TableFile, query: &str) -> Vec<String> {
    let warnings = query_warnings(file, query);
    assert_eq!(codes_of(&warnings), ["includes-totals"]);

    let aggregate = query.rsplit('&').next().unwrap();
    let mut sums = Vec::new();
    for filter in advised_filters(&warnings[0]) {
        let advised_query = format!("{filter}&{aggregate}");
        assert_eq!(query_warnings(file, &advised_query), []);
        sums.extend(query_rows(file, &advised_query));
    }
    sums
}

const NATIONAL_TOTAL: &str = "49602";

/// Writes the label of a region from its code and name.
type LabelStyle = fn(&str, &str) -> String;

fn code_and_name(code: &str, name: &str) -> String {
    format!("{code} {name}")
}

fn name_only(_code: &str, name: &str) -> String {
    name.to_owned()
}

/// Returns `Region;Antal` for the country "Riket", its counties "Norra", "Södra" and "Östra", and
/// their municipalities, such as "Norraby 1".
fn country_counties_and_municipalities(label: LabelStyle) -> TableFile {
    regions_with_some_withheld_as(label, "")
}

/// Returns the same regions. Unless `withheld` is empty, it replaces the number of each county's
/// first municipality.
fn regions_with_some_withheld_as(label: LabelStyle, withheld: &str) -> TableFile {
    let mut text = format!("Region;Antal\n{};{NATIONAL_TOTAL}\n", label("00", "Riket"));
    for (county, name) in [(1, "Norra"), (3, "Södra"), (4, "Östra")] {
        let sizes = [1_013, 2_177, 4_051, 8_269].map(|size| size + 96 * county);
        let total: i32 = sizes.iter().sum();
        writeln!(text, "{};{total}", label(&format!("0{county}"), name)).unwrap();
        for (number, size) in sizes.iter().enumerate() {
            let size = if number == 0 && !withheld.is_empty() {
                withheld.to_owned()
            } else {
                size.to_string()
            };
            let municipality = label(&format!("0{county}8{number}"), &format!("{name}by {number}"));
            writeln!(text, "{municipality};{size}").unwrap();
        }
    }
    stored_table(&text)
}

#[test]
fn the_advice_about_totals_leads_to_the_right_sum() {
    for label in [code_and_name, name_only] {
        let regions = country_counties_and_municipalities(label);

        assert_eq!(sums_after_following_advice(&regions, "Antal__sum"), [NATIONAL_TOTAL; 2]);
    }
}

#[test]
fn counties_are_totals_also_without_the_country() {
    for label in [code_and_name, name_only] {
        let regions = country_counties_and_municipalities(label);
        let without_country = format!("Region__differs={}&Antal__sum", label("00", "Riket"));

        assert_eq!(query_warning_codes(&regions, &without_country), ["includes-totals"]);
    }
}

#[test]
fn only_the_national_row_is_advised_if_withheld_parts_do_not_add_up_to_it() {
    let regions = regions_with_some_withheld_as(code_and_name, "..");

    let warnings = query_warnings(&regions, "Region__differs=00 Riket&Antal__sum");

    assert_eq!(advised_filters(&warnings[0]), ["Region__exact=00 Riket"]);
}

#[test]
fn only_the_national_row_is_advised_if_neither_codes_nor_sums_show_the_counties() {
    let regions = regions_with_some_withheld_as(name_only, "0");

    for query in ["Antal__sum", "Region__differs=Riket&Antal__sum"] {
        assert_eq!(sums_after_following_advice(&regions, query), [NATIONAL_TOTAL]);
    }
    assert_eq!(query_warnings(&regions, "Region__in=Norraby 1,Norraby 2&Antal__sum"), []);
}

#[test]
fn a_total_counts_twice_only_with_its_own_parts() {
    for label in [code_and_name, name_only] {
        let regions = country_counties_and_municipalities(label);
        let north = label("01", "Norra");
        let south = label("03", "Södra");
        let town_in_north = label("0181", "Norraby 1");
        let town_in_south = label("0381", "Södraby 1");

        for unrelated in [&south, &town_in_south] {
            let query = format!("Region__in={north},{unrelated}&Antal__sum");
            assert_eq!(query_warnings(&regions, &query), []);
        }

        let with_own_town =
            format!("Region__in={north},{town_in_north},{town_in_south}&Antal__sum");
        let warnings = query_warnings(&regions, &with_own_town);
        assert_eq!(advised_filters(&warnings[0]), [format!("Region__differs={north}")]);
    }
}

/// Each county has a row without a municipality, which is the sum of the next three. All sum to 158.
const COUNTIES_WITH_SUBTOTALS: &str = "Län;Kommun;Antal\nNorr;;83\nNorr;Aby;10\nNorr;Beby;61\nNorr;Ceby;12\n\
        Syd;;75\nSyd;Deby;26\nSyd;Eby;40\nSyd;Feby;9\n";

#[test]
fn subtotals_with_an_empty_cell_get_a_warning() {
    let with_grand_total = format!("{COUNTIES_WITH_SUBTOTALS};;158\n");
    for csv in [COUNTIES_WITH_SUBTOTALS, &with_grand_total] {
        let file = stored_table(csv);

        assert_eq!(sums_after_following_advice(&file, "Antal__sum"), ["158"]);
        assert_eq!(query_warning_codes(&file, "Län__groupby&Antal__sum"), ["includes-totals"]);
    }
}

#[test]
fn a_sum_of_only_subtotals_has_no_warning() {
    let file = stored_table(COUNTIES_WITH_SUBTOTALS);

    assert_eq!(query_warnings(&file, "Kommun__isnull=true&Antal__sum"), []);
}

#[test]
fn a_number_that_is_not_the_sum_of_the_rows_below_it_is_no_subtotal() {
    let file = stored_table(&COUNTIES_WITH_SUBTOTALS.replace("Norr;;83", "Norr;;8"));

    assert_eq!(query_warnings(&file, "Antal__sum"), []);
}

/// Returns three counties, each named only on its first row and on its subtotal of 106.
fn counties_named_on_first_row_and_subtotal() -> String {
    let rows = |name| {
        format!("{name};{name}a;10\n;{name}b;21\n;{name}c;32\n;{name}d;43\n{name};Delsumma;106\n")
    };
    ["Norr", "Mitt", "Syd"].map(rows).concat()
}

#[test]
fn a_named_column_with_labels_only_on_some_rows_gets_a_warning() {
    let file =
        stored_table(&format!("Län;Kommun;Antal\n{}", counties_named_on_first_row_and_subtotal()));

    let codes = query_warning_codes(&file, "Kommun__differs=Delsumma&Län__groupby&Antal__sum");

    assert_eq!(codes, ["labels-missing"]);
}

#[test]
fn a_label_that_is_repeated_on_its_subtotal_holds_for_the_rows_between() {
    let rows_with_share = counties_named_on_first_row_and_subtotal().replace('\n', ";1,5\n");
    let file = stored_table(&format!(";;Antal;Andel\n{rows_with_share}"));

    let sums = query_rows(&file, "column_2__differs=Delsumma&column_1__groupby&Antal__sum");

    assert_eq!(sums, ["Mitt|106", "Norr|106", "Syd|106"]);
}

#[test]
fn a_reader_can_draw_four_digit_water_levels_but_not_account_codes() {
    let mut text = "Datum;Vattenstånd;Konto\n".to_owned();
    for day in 0..336 {
        let month = day / 28 + 1;
        let level = 5370 + day % 23;
        let account = 4010 + day % 7 * 130;
        writeln!(text, "2025-{month:02}-{:02};{level};{account}", day % 28 + 1).unwrap();
    }
    let table = read_table(&text);
    let mean_of =
        |measure| Wish { measure: Some(measure), how: Some(How::Mean), ..Wish::default() };

    let levels = requested_chart(&table, &mean_of("Vattenstånd")).unwrap();
    let accounts = requested_chart(&table, &mean_of("Konto"));

    assert_eq!(levels.measure.as_deref(), Some("Vattenstånd"));
    assert_eq!(accounts.and_then(|chart| chart.measure), None);
}

#[test]
fn the_advice_leaves_subtotals_out_and_never_selects_them() {
    let file = stored_table(
        "Post;Belopp\nHyra;700\nEl;320\nSumma;1020\nMat;450\nResor;110\nSumma;560\nSumma;1580\n",
    );

    assert_eq!(sums_after_following_advice(&file, "Belopp__sum"), ["1580"]);
}

#[test]
fn the_advice_leaves_an_unlabelled_total_out() {
    let file = stored_table("Post;Belopp\nHyra;700\nEl;320\nMat;450\n;1470\n");

    assert_eq!(sums_after_following_advice(&file, "Belopp__sum"), ["1470"]);
}

/// Returns 48 invoices from six suppliers, of which the first has the name `first`.
fn ledger_with_supplier(first: &str) -> String {
    let mut text = "Datum;Leverantör;Enhet;Belopp\n".to_owned();
    let suppliers =
        [first, "Aby Bygg AB", "Beby Mat AB", "Ceby El AB", "Deby Total", "Eby Data AB"];
    for row in 0..48 {
        let month = 1 + row / 12;
        let day = 1 + 2 * (row % 12);
        let department = ["Skola", "Omsorg"][row % 5 % 2];
        let amount = 1_000 + row * row * 37 % 5_000;
        writeln!(text, "2025-{month:02}-{day:02};{};{department};{amount}", suppliers[row % 6])
            .unwrap();
    }
    text
}

#[test]
fn a_supplier_is_no_total_whatever_its_name() {
    // The ledger has 48 invoices, and another of its suppliers is called "Deby Total".
    let table = read_table(&ledger_with_supplier("Region Provby län"));
    let file = TableFile::of(&table);

    let chart = sum_chart(&table, "Enhet");

    assert_eq!(chart.rows, 48);
    assert_eq!(chart.totals_left_out, 0);
    assert_eq!(chart.warnings, []);
    assert_eq!(query_warnings(&file, "Belopp__sum"), []);
    assert_eq!(file.possible_totals("Leverantör").unwrap(), ["Deby Total"]);
}

const TWO_TOWNS_WITH_TOTALS_85_AND_47: &str = "Ort;Kön;Antal\nAby;män;40\nAby;kvinnor;45\nAby;totalt;85\nBeby;män;20\nBeby;kvinnor;27\nBeby;totalt;47\n";

#[test]
fn a_chart_keeps_a_suspected_total_and_has_the_warning_of_the_same_sum() {
    let table = read_table(TWO_TOWNS_WITH_TOTALS_85_AND_47);
    let same_sum = run_query(&TableFile::of(&table), "Ort__groupby&Antal__sum");

    let chart = sum_chart(&table, "Ort");

    assert_eq!(chart.series[0].values, [Some(2.0 * 85.0), Some(2.0 * 47.0)]);
    assert_eq!(codes_of(&chart.warnings), ["includes-totals"]);
    assert_eq!(chart.warnings, same_sum.result_warnings());
}

#[test]
fn no_offered_chart_adds_a_total_to_its_parts() {
    let offers = offered_charts(&read_table(TWO_TOWNS_WITH_TOTALS_85_AND_47));

    let all_series = offers.into_iter().flat_map(|offer| offer.series);
    let largest = all_series.flat_map(|series| series.values).flatten().reduce(f64::max).unwrap();

    assert!(largest <= 85.0 + 47.0, "{largest}");
}

fn list_of_counties(count: usize) -> String {
    let letters = ('A'..='Z').take(count).enumerate();
    let rows: Vec<_> =
        letters.map(|(row, letter)| format!("Län {letter};{}\n", 100 + row * row)).collect();
    format!("Namn;Antal\n{}", rows.concat())
}

#[test]
fn a_chart_appears_unasked_if_it_can_show_all_rows() {
    let chart = read_table(&list_of_counties(21)).default_chart().unwrap();

    assert_eq!(chart.labels.len(), 21);
    assert!(chart.is_automatic);
}

#[test]
fn a_list_that_is_too_long_for_one_chart_only_gets_offers() {
    assert_charts_are_only_offered(&list_of_counties(26));
}

#[test]
fn a_table_with_two_categories_only_gets_offers() {
    let two_categories = "År;Ort;Kön;Antal\n2023;Aby;m;4\n2023;Aby;k;5\n2023;Beby;m;7\n2023;Beby;k;2\n\
        2024;Aby;m;9\n2024;Aby;k;8\n2024;Beby;m;17\n2024;Beby;k;12\n";

    assert_charts_are_only_offered(two_categories);
}

#[test]
fn a_table_with_two_measures_gets_an_offer_for_each() {
    let two_measures = "Skola;Elever;Lärare\nAby;412;31\nBeby;95;9\nCeby;230;22\n";

    assert_charts_are_only_offered(two_measures);
    assert_eq!(offered_measures(&read_table(two_measures)), ["Elever", "Lärare"]);
}

#[test]
fn zeros_at_the_end_are_drawn() {
    let chart = read_table("År;Antal\n2021;50\n2022;70\n2023;0\n2024;0\n").default_chart().unwrap();
    assert_eq!(chart.series[0].values, [50.0, 70.0, 0.0, 0.0].map(Some));
}

#[test]
fn a_code_is_not_offered_as_a_measure() {
    for name in ["NACE Kode", "SNI-kod", "Industry code"] {
        let rows = "Aby,20.130,1510.5\nBeby,24.101,877.25\nCeby,46.693,96.4\n";
        let table = read_table(&format!("Verk,{name},Utsläpp\n{rows}"));

        assert_eq!(offered_measures(&table), ["Utsläpp"], "{name}");
        assert_eq!(table.default_chart().unwrap().measure.unwrap(), "Utsläpp", "{name}");
    }
}

#[test]
fn bars_follow_the_order_of_the_sorted_column() {
    // The first of the 40 schools has most points, and the last has fewest.
    let school = |row| format!("Skola {row}a;{};{}\n", 100 + row * 7, 500 - row * row / 5);
    let schools: String = (1..=40).map(school).collect();
    let file = stored_table(&format!("Skola;Elever;Poäng\n{schools}"));
    let rows = file.matching_rows(&Query::default()).unwrap();
    let wish = Wish { measure: Some("Poäng"), ..Wish::default() };

    for (is_descending, first_bar) in [(true, "Skola 1a"), (false, "Skola 40a")] {
        let chart = file.sorted_chart(&rows, &wish, is_descending).unwrap().unwrap();

        assert_eq!(chart.labels[0], first_bar);
        assert_eq!(chart.labels.len(), 20);
        assert_eq!(chart.is_ascending, !is_descending);
    }
}

const SCHOOLS: &str = "Län;Skola;Kostnad;Elever;Andel\nNorr;Aby;1000;10;81,5\nNorr;Beby;5000;30;~100\n\
    Syd;Ceby;900;4;77,2\nSyd;Deby;700;;90,1\nÖst;Eby;300;0;68,4\n";

#[test]
fn a_warning_concerns_only_the_cells_that_were_used() {
    // The only odd cell is "~100", in the column "Andel" of a school in "Norr".
    let file = stored_table(SCHOOLS);

    for (query, expected) in [
        ("Kostnad__sum", &[][..]),
        ("_columns=Skola,Kostnad", &[]),
        ("Län=Syd", &[]),
        ("Län=Syd&Andel__avg", &[]),
        ("Län=Norr", &["odd-cells"]),
        ("Andel__greater=80&_columns=Skola", &["odd-cells"]),
        ("Andel__avg", &["cells-left-out"]),
    ] {
        assert_eq!(query_warning_codes(&file, query), expected, "{query}");
    }
}

#[track_caller]
fn assert_sum_of_costs_is_only_noted(table: &Table) {
    let sum = run_query(&TableFile::of(table), "Kostnad__sum");
    assert_eq!(sum.warnings(), []);
    assert_eq!(codes_of(sum.notes()), ["sum-unconfirmed"]);
}

fn confirmed_schools() -> Table {
    read_with_json_schema(SCHOOLS, json!(confirmed_schema(&read_table(SCHOOLS))))
}

/// Imports a schema, exports the table that it gives, and reads the schools by that export.
fn schools_after_two_imports(schema: &serde_json::Value) -> Table {
    let read_by_import = |schema: &serde_json::Value| {
        let mut imported = exchange::import(schema.to_string().as_bytes()).unwrap();
        read_with_json_schema(SCHOOLS, json!(imported.tables.remove(0)))
    };
    read_by_import(&exchange::export(&read_by_import(schema)))
}

#[test]
fn a_sum_that_nobody_has_decided_on_is_only_noted() {
    assert_sum_of_costs_is_only_noted(&read_table(SCHOOLS));
    assert_sum_of_costs_is_only_noted(&confirmed_schools());
}

#[test]
fn a_confirmed_schema_of_release_0_4_0_forbids_the_sum() {
    // That form of schema has no way to leave a sum undecided.
    let columns = json!([{ "name": "Kostnad", "kind": "number" }]);
    let table =
        read_with_json_schema(SCHOOLS, json!({ "status": "confirmed", "columns": columns }));

    let sum = run_query(&TableFile::of(&table), "Kostnad__sum");

    let mut codes = codes_of(sum.warnings());
    codes.retain(|code| *code != "schema-misfit");
    assert_eq!(codes, ["sum-not-allowed"]);
    assert_eq!(sum.notes(), []);
}

#[test]
fn an_undecided_sum_stays_undecided_through_export_and_import() {
    let schema = exchange::export(&confirmed_schools());

    assert_sum_of_costs_is_only_noted(&schools_after_two_imports(&schema));
}

#[test]
fn a_forbidden_sum_stays_forbidden_through_export_and_import() {
    let mut schema = exchange::export(&confirmed_schools());
    let cost_column = 2;
    schema["fields"][cost_column]["dela:summing"] = json!("never");

    let table = schools_after_two_imports(&schema);

    let sum = run_query(&TableFile::of(&table), "Kostnad__sum");
    assert_eq!(codes_of(sum.warnings()), ["sum-not-allowed"]);
    assert_eq!(sum.notes(), []);
}

#[test]
fn a_ratio_divides_two_sums_of_the_same_rows() {
    let file = stored_table(
        "Län;Skola;Kostnad;Elever;Andel\nNorr;Aby;1000;10;81,5\nNorr;Beby;5000;30;~100\n\
    Syd;Ceby;900;4;77,2\nSyd;Deby;700;;90,1\nÖst;Eby;300;0;68,4\n",
    );
    let cost_per_pupil = "Län__groupby&Kostnad__per=Elever&_sort_desc=Kostnad__per";

    // Deby has no number of pupils, so its cost of 700 is left out too.
    let ratios = query_rows(&file, cost_per_pupil).join(" ").replace(',', ".");
    assert_eq!(ratios, "Syd|225.0 Norr|150.0 Öst|");

    let cursor = run_query(&file, cost_per_pupil);
    assert_eq!(codes_of(cursor.warnings()), ["cells-left-out"]);
    let (_, total) = &cursor.totals()[0];
    let total: f64 = total.replace(',', ".").parse().unwrap();
    assert!((total - 7_200.0 / 44.0).abs() < 1e-9, "{total}");
}

#[test]
fn a_ratio_needs_exactly_one_divisor_of_numbers() {
    let file = stored_table(SCHOOLS);
    for query in ["Kostnad__per=", "Kostnad__per=Skola", "Kostnad__per=Elever&Kostnad__per=Andel"] {
        assert!(file.run(&parse_request(&file, query)).is_err(), "{query}");
    }
}

const NO_TOTALS: [&str; 0] = [];

/// Returns the total of all groups for each aggregate that has one, after the aggregate's key.
fn totals_of_groups(file: &TableFile, query: &str) -> Vec<String> {
    let cursor = run_query(file, query);
    cursor.totals().iter().map(|(field, cell)| format!("{} {cell}", field.key())).collect()
}

#[test]
fn sums_and_counts_have_a_total_over_all_groups_but_means_do_not() {
    let query = "Län__groupby&Kostnad__sum&Kostnad__avg&__count&_limit=1";

    assert_eq!(totals_of_groups(&stored_table(SCHOOLS), query), ["Kostnad__sum 7900", "__count 5"]);
}

#[test]
fn groups_have_no_total_across_periods_if_the_measure_forbids_it() {
    let text = "År;Ort;Antal\n2023;Aby;40\n2023;Beby;25\n2024;Aby;42\n2024;Beby;27\n";
    let columns = json!([{ "name": "År" }, { "name": "Ort" }, { "name": "Antal", "summing": "within_periods" }]);
    let table = read_with_json_schema(text, json!({ "status": "confirmed", "columns": columns }));
    let file = TableFile::of(&table);

    assert_eq!(totals_of_groups(&file, "År=2024&Ort__groupby&Antal__sum"), ["Antal__sum 69"]);
    assert_eq!(totals_of_groups(&file, "År__groupby&Antal__sum"), NO_TOTALS);
}

#[test]
fn groups_that_include_their_own_totals_have_no_total() {
    let regions = country_counties_and_municipalities(name_only);

    assert_eq!(totals_of_groups(&regions, "Region__groupby&Antal__sum"), NO_TOTALS);
}

#[test]
fn rows_are_sorted_by_several_columns() {
    let file = stored_table("Ort;Halt;Prov\nAby;1,5;c\nBeby;1,50;a\nAby;2;b\nBeby;1,5;d\n");
    let order = |query: &str| query_rows(&file, &format!("{query}&_columns=Prov")).concat();

    assert_eq!(order("_sort=Ort&_then_sort_desc=Halt"), "bcad");
    assert_eq!(order("_sort=Halt&_then_sort=Prov"), "acdb");
    assert_eq!(order("_sort_desc=Halt&_then_sort_desc=Ort&_then_sort_desc=Prov"), "bdac");
}

const LEDGER_WITH_ONE_MASKED_SUPPLIER: &str = "Leverantör;Orgnr;Belopp\n\
    Aby AB;556001-0001;100\n***;***;70\nBeby AB;556002-0002;200\nAby AB;556001-0001;50\n";

#[test]
fn a_masked_row_is_counted_as_unjudged_by_a_query_that_needs_its_masked_cells() {
    let file = stored_table(LEDGER_WITH_ONE_MASKED_SUPPLIER);

    for (query, unjudged_rows) in [
        ("Leverantör=Aby AB", 1),
        ("Leverantör__differs=Aby AB", 1),
        ("Orgnr=556001-0001", 1),
        ("Leverantör__groupby", 1),
        ("_search=Aby", 1),
        ("Leverantör=***", 0),
        ("Belopp__greater=60", 0),
    ] {
        let request = parse_request(&file, &format!("{query}&Belopp__sum"));
        let (_, tally) = file.tally(&request).unwrap();

        assert_eq!(tally.files[0].unjudged.rows, unjudged_rows, "{query}");
        assert_eq!(tally.masked_columns, tally.unjudged_columns);
    }
}

#[test]
fn a_chart_along_a_masked_column_has_a_warning() {
    let chart = sum_chart(&read_table(LEDGER_WITH_ONE_MASKED_SUPPLIER), "Leverantör");

    assert_eq!(codes_of(&chart.warnings), ["rows-unjudged"]);
}

/// Returns a weather station's file: blocks about the station, its parameter and its positions, and
/// then a block of 29 daily readings.
fn station_file_with_29_readings(positions: usize, value: &str) -> String {
    let moves = "2001-01-01 00:00:00;2005-01-01 00:00:00;5.0;60.1;15.1\n".repeat(positions);
    let days = (1..=28).map(|day| format!("2024-02-{day:02};06:00:00;{value};G\n"));
    format!(
        "Stationsnamn;Nummer;Mäthöjd\nProvby;1;2.0\n\nParameter;Beskrivning;Enhet\nTemp;varje timme;C\n\n\
         Från;Till;Höjd;Latitud;Longitud\n{moves}\nDatum;Tid;Temp;Kvalitet;;Tidsutsnitt:\n\
         2024-01-31;06:00:00;{value};G;;Historiska data\n{}",
        days.collect::<String>()
    )
}

#[test]
fn a_file_with_blocks_of_facts_is_read_by_its_largest_block() {
    for (positions, temperature) in [(1, "4.5"), (15, "4.5"), (2, "")] {
        let file = station_file_with_29_readings(positions, temperature);

        let table = read_table(&file);

        assert_eq!(column_keys(&table)[0], "Datum", "{file}");
        assert_eq!(table.rows(), 29, "{file}");
        assert_eq!(table.warnings(), [], "{file}");
        assert_eq!(table.title(), None);
    }
}

/// Generates statistics or a ledger, with totals, gaps and perhaps a schema.
fn random_table(random: &mut Rand32) -> Table {
    let mut chance = |one_in: u32| random.rand_range(0..one_in) == 0;
    let [is_ledger, has_totals, is_stated, has_gaps, is_long] = [2, 2, 2, 2, 4].map(&mut chance);

    let mut places = vec!["Aby", "Beby", "Region Ceby län"];
    if is_long {
        places.extend(["Deby", "Eby", "Feby", "Geby", "Heby"]);
    }
    places.extend(has_totals.then_some("Riket"));

    let mut text = "Tid;Ort;Kön;Antal\n".to_owned();
    for step in 0..random.rand_range(3..14) {
        for place in &places {
            for sex in ["kvinnor", "män", "totalt"].iter().take(2 + usize::from(has_totals)) {
                let time = match random.rand_range(1..29) {
                    day if is_ledger => format!("2024-{:02}-{day:02}", 1 + step % 12),
                    _ => (2010 + step).to_string(),
                };
                let amount = match random.rand_range(0..400) {
                    0..=9 if has_gaps => ["", "..", "<5"][step as usize % 3].to_owned(),
                    size => format!("{},{}", size * 7, size % 10),
                };
                writeln!(text, "{time};{place};{sex};{amount}").unwrap();
            }
        }
    }

    if !is_stated {
        return read_table(&text);
    }

    let summing = ["always", "within_periods", "never"][random.rand_range(0..3) as usize];
    let totals = if random.rand_range(0..2) == 0 { json!(["Riket"]) } else { json!([]) };
    let columns = json!([
        { "name": "Tid" },
        { "name": "Ort", "totals": totals },
        { "name": "Kön" },
        { "name": "Antal", "role": "measure", "summing": summing },
    ]);
    read_with_json_schema(&text, json!({ "status": "confirmed", "columns": columns }))
}

/// Checks each mark against the query that the chart's own description gives. Returns their number.
fn assert_marks_match_their_queries(file: &TableFile, filter: &str, chart: &Chart) -> usize {
    let mut common = vec![filter.to_owned()];
    common.extend(chart.only.iter().map(|(key, value)| format!("{key}={value}")));
    common.extend(chart.total_names.iter().map(|total| format!("Ort__differs={total}")));
    common.push(match (chart.operation, chart.measure.as_deref()) {
        (Operation::Each, Some(measure)) => format!("_columns={measure}"),
        (Operation::Sum, Some(measure)) => format!("{measure}__sum"),
        (Operation::Mean, Some(measure)) => format!("{measure}__avg"),
        (Operation::Median, Some(measure)) => format!("{measure}__median"),
        _ => "__count".to_owned(),
    });

    let named: Vec<&str> = chart.series.iter().filter_map(|line| line.name.as_deref()).collect();
    let mut checked = 0;
    for line in &chart.series {
        let of_line = match (&chart.by, &line.name) {
            (Some(by), Some(name)) => format!("{by}={name}"),
            (Some(by), None) => format!("{by}__notin={}", named.join(",")),
            (None, _) => String::new(),
        };

        for (label, value) in chart.labels.iter().zip(&line.values) {
            let Some(value) = value else { continue };
            let query = format!("{}&{of_line}&{}={label}", common.join("&"), chart.along);
            let found = query_rows(file, &query);
            let [cell] = found.as_slice() else { panic!("{query}: {found:?} for {chart:?}") };
            let expected: f64 = cell.replace(',', ".").parse().unwrap();
            assert!(
                (expected - value).abs() < 1e-6,
                "{query}: {expected}, but {value} in {chart:?}"
            );
            checked += 1;
        }
    }
    checked
}

/// Returns 40 seeds from 1, unless `DELA_SEEDS` and `DELA_SEED` give another number and start.
#[expect(clippy::disallowed_methods, reason = "a longer run chooses its seeds")]
fn seeds() -> std::ops::Range<u64> {
    let number = |name, default| std::env::var(name).map_or(default, |text| text.parse().unwrap());
    let first: u64 = number("DELA_SEED", 1);
    first..first + number("DELA_SEEDS", 40)
}

fn pick<T: Copy, const N: usize>(random: &mut Rand32, choices: [T; N]) -> T {
    choices[random.rand_range(0..u32::try_from(N).unwrap()) as usize]
}

/// Returns the offers and the default chart of the filtered rows, and a random chart for each operation.
fn random_charts(file: &TableFile, filter: &str, random: &mut Rand32) -> Vec<Chart> {
    let query = Query::parse(filter.split_once('=')).unwrap();
    let rows = file.matching_rows(&query).unwrap();

    let mut charts = file.chart_offers(&rows).unwrap();
    charts.extend(file.chart(&rows, &Wish::default()).unwrap());
    for how in [
        None,
        Some(How::Each),
        Some(How::Count),
        Some(How::Sum),
        Some(How::Mean),
        Some(How::Median),
    ] {
        let along = pick(random, [None, Some("Tid"), Some("Ort"), Some("Kön")]);
        let by = pick(random, [None, ONE_SERIES, Some("Ort"), Some("Kön")]);
        let wish = Wish { along, measure: Some("Antal"), how, by };
        let is_sorted = pick(random, [true, false, false, false]);
        charts.extend(if is_sorted {
            file.sorted_chart(&rows, &wish, pick(random, [true, false])).unwrap()
        } else {
            file.chart(&rows, &wish).unwrap()
        });
    }
    charts
}

#[test]
fn every_mark_of_a_chart_equals_the_query_that_its_caption_describes() {
    let mut checked_marks = 0;
    for seed in seeds() {
        println!("seed {seed}");
        let random = &mut Rand32::new(seed);
        let table = random_table(random);
        let file = TableFile::of(&table);
        let filter = pick(random, ["", "Kön=män", "Ort__differs=Aby", "Antal__greater=300"]);
        let has_stated_totals = !table.column("Ort").unwrap().meaning().totals.is_empty();

        for chart in random_charts(&file, filter, random) {
            checked_marks += assert_marks_match_their_queries(&file, filter, &chart);
            if !has_stated_totals {
                assert_eq!(chart.totals_left_out, 0, "{chart:?}");
            }
        }
    }

    assert!(checked_marks > 40, "only {checked_marks} marks were checked");
}
