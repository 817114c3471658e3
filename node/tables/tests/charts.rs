//! Tests of the rule for charts: no arithmetic unless somebody chose or allowed it.

use std::fmt::Write as _;

use dela_tables::limits::LOADED_BYTES_MAX;
use dela_tables::schema::{ChartChoice, ColumnRole, Operation};
use dela_tables::{Chart, How, Query, Step, Table, TableFile, Wish};
use serde_json::{Value, json};

use crate::figures::offered_charts;
use crate::{
    advised_filters, confirmed_schema, read_table, read_with_json_schema, read_with_schema,
};

/// The value of [`Wish::by`] that draws all rows as one series.
pub(super) const ONE_SERIES: Option<&str> = Some("-");

/// The description of a chart that does not exist.
pub(super) const NO_CHART: &str = "nothing";

/// Computes a chart of all rows.
pub(super) fn requested_chart(table: &Table, wish: &Wish<'_>) -> Option<Chart> {
    filtered_chart(table, &[], wish)
}

/// Reads a file by a confirmed schema in which the publisher has chosen the chart.
fn read_with_chart_choice(text: &str, choice: &Value) -> Table {
    read_with_json_schema(text, json!({ "status": "confirmed", "chart": choice }))
}

fn describe_requested_chart(table: &Table, wish: &Wish<'_>) -> String {
    describe(requested_chart(table, wish))
}

fn proposed_roles(table: &Table) -> Vec<ColumnRole> {
    table.columns().iter().map(dela_tables::Column::proposed_role).collect()
}

fn read_confirmed(text: &str, columns: &[Value]) -> Table {
    read_with_json_schema(text, json!({ "status": "confirmed", "columns": columns }))
}

/// Returns the schema of a measure with a rule for sums: `always`, `within_periods` or `never`.
fn measure_with_summing(name: &str, summing: &str) -> Value {
    json!({ "name": name, "role": "measure", "summing": summing })
}

/// Describes a chart: its operation, measure, axis, fixed columns and values.
fn describe(chart: Option<Chart>) -> String {
    let Some(chart) = chart else { return "nothing".to_owned() };
    let measure = chart.measure.as_deref().unwrap_or("rows");
    let mut text = format!("{:?} of {measure} along {}", chart.operation, chart.along);
    for (column, value) in &chart.only {
        write!(text, ", {column} is {value}").unwrap();
    }
    for series in &chart.series {
        let value = |value: &Option<f64>| value.map_or("–".to_owned(), |value| value.to_string());
        let values: Vec<String> = series.values.iter().map(value).collect();
        write!(text, "; {}: {}", series.name.as_deref().unwrap_or("all"), values.join(" "))
            .unwrap();
    }
    text
}

/// Describes the default chart, and checks that an empty request gives the same one.
pub(super) fn describe_default_chart(table: &Table) -> String {
    assert_eq!(table.default_chart(), requested_chart(table, &Wish::default()));
    describe(table.default_chart())
}

/// Returns the first chart of single cells that is offered, for a table that has none unasked.
pub(super) fn first_offered_chart(table: &Table) -> Chart {
    assert_eq!(table.default_chart(), None);
    offered_charts(table).into_iter().find(|chart| chart.operation == Operation::Each).unwrap()
}

fn describe_first_offer(table: &Table) -> String {
    describe(Some(first_offered_chart(table)))
}

/// Computes a chart, and checks that the stored table gives the same one.
fn filtered_chart(table: &Table, filters: &[(&str, &str)], wish: &Wish<'_>) -> Option<Chart> {
    let query = Query::parse(filters.iter().copied()).unwrap();
    let chart = table.chart(&table.matching(&query).unwrap(), wish);
    let file = TableFile::of(table);
    assert_eq!(file.chart(&file.matching_rows(&query).unwrap(), wish).unwrap(), chart);
    chart
}

pub(super) fn along(column: &str) -> Wish<'_> {
    Wish { along: Some(column), ..Wish::default() }
}

/// Returns `År;Område;Antal` for 2022 to 2024. The districts "Del 0" to "Del 7" count 10 to 17 in
/// 2022, and one more in each following year. The yearly sums are 108, 116 and 124.
fn eight_districts_in_three_years() -> String {
    let mut text = "År;Område;Antal\n".to_owned();
    for year in 2022..2025 {
        for district in 0..8 {
            writeln!(text, "{year};Del {district};{}", 10 + district + year - 2022).unwrap();
        }
    }
    text
}

/// Returns `Datum;Leverantör;Belopp` for January to March 2024, with two dates in each month.
fn twelve_invoices_of_100_a_month() -> String {
    ledger_with_february_amounts(&[])
}

/// Returns the same ledger, with other amounts in the first invoices of February.
fn ledger_with_february_amounts(amounts: &[&str]) -> String {
    let mut text = "Datum;Leverantör;Belopp\n".to_owned();
    for month in 1..4 {
        for invoice in 0..12 {
            let day = 2 + invoice / 8 * 7 * month;
            let supplier = invoice % 7;
            let amount = if month == 2 { amounts.get(invoice).unwrap_or(&"100") } else { "100" };
            writeln!(text, "2024-{month:02}-{day:02};Firma {supplier};{amount}").unwrap();
        }
    }
    text
}

#[test]
fn an_inferred_table_shows_single_cells_whatever_its_columns_are_called() {
    for measure in ["Antal", "Vattentemperatur", "Belopp (kr)", "Valdeltagande"] {
        let table = read_table(&eight_districts_in_three_years().replace("Antal", measure));

        let chart = first_offered_chart(&table);

        assert_eq!(chart.operation, Operation::Each);
        assert_eq!(chart.by.as_deref(), Some("Område"));
        // The six largest districts are drawn, and the largest counts 17, 18 and 19.
        assert_eq!(chart.found, 8, "{measure}");
        assert_eq!(chart.series.len(), 6, "{measure}");
        assert_eq!(chart.rows, 6 * 3, "{measure}");
        assert_eq!(chart.series[0].values, [17.0, 18.0, 19.0].map(Some));
    }
}

#[test]
fn an_unconfirmed_rule_for_sums_gives_no_sum() {
    let columns = [measure_with_summing("Antal", "within_periods")];
    let table =
        read_with_json_schema(&eight_districts_in_three_years(), json!({ "columns": columns }));

    assert!(describe_first_offer(&table).starts_with("Each of"));
}

#[test]
fn a_measure_that_is_never_summed_gives_no_sum() {
    let table = read_confirmed(
        &eight_districts_in_three_years(),
        &[measure_with_summing("Antal", "never")],
    );

    assert!(describe_first_offer(&table).starts_with("Each of"));
}

#[test]
fn a_confirmed_rule_for_sums_makes_the_sum_the_default() {
    let columns = [measure_with_summing("Antal", "within_periods")];
    let table = read_confirmed(&eight_districts_in_three_years(), &columns);

    assert_eq!(describe_default_chart(&table), "Sum of Antal along År; all: 108 116 124");
}

#[test]
fn a_ledger_has_no_default_chart() {
    let ledger = twelve_invoices_of_100_a_month().replacen("100", "90", 1);

    assert_eq!(describe_default_chart(&read_table(&ledger)), NO_CHART);
}

#[test]
fn a_list_is_counted_only_on_request() {
    let list = read_table("Namn;Typ\nA;bad\nB;bad\nC;park\nD;park\nE;bad\n");

    assert_eq!(describe_default_chart(&list), NO_CHART);
    assert_eq!(describe_requested_chart(&list, &along("Typ")), "Count of rows along Typ; all: 3 2");
}

const PUPILS_IN_TWO_SCHOOL_YEARS: &str = "Skola;Kön;Läsår;Elever\n\
    Ek;flickor;2023/24;10\nEk;pojkar;2023/24;1\nAl;flickor;2023/24;20\nAl;pojkar;2023/24;1\n\
    Ek;flickor;2024/25;10\nEk;pojkar;2024/25;1\nAl;flickor;2024/25;20\nAl;pojkar;2024/25;1\n";

#[test]
fn a_measure_summed_within_periods_is_drawn_for_the_latest_period() {
    let table = read_confirmed(
        PUPILS_IN_TWO_SCHOOL_YEARS,
        &[measure_with_summing("Elever", "within_periods")],
    );

    let chart = describe_requested_chart(&table, &along("Skola"));

    assert_eq!(chart, "Sum of Elever along Skola, Läsår is 2024/25; all: 21 11");
}

#[test]
fn a_measure_that_is_always_summed_is_added_over_periods() {
    let table =
        read_confirmed(PUPILS_IN_TWO_SCHOOL_YEARS, &[measure_with_summing("Elever", "always")]);

    assert_eq!(describe_default_chart(&table), "Sum of Elever along Skola; all: 42 22");
}

#[test]
fn school_years_are_steps_along_an_axis() {
    let table = read_confirmed(
        PUPILS_IN_TWO_SCHOOL_YEARS,
        &[measure_with_summing("Elever", "within_periods")],
    );

    let chart = requested_chart(&table, &along("Läsår")).unwrap();

    assert_eq!(chart.labels, ["2023/24", "2024/25"]);
    assert_eq!(chart.step, Some(Step::Number));
}

#[test]
fn months_in_a_column_of_their_own_are_periods_too() {
    let csv = "Månad;År;Plats;Antal\n\
        11;2023;A;1\n11;2023;B;10\n\
        12;2023;A;2\n12;2023;B;20\n\
        1;2024;A;3\n1;2024;B;30\n\
        2;2024;A;4\n2;2024;B;40\n";
    let table = read_confirmed(csv, &[measure_with_summing("Antal", "within_periods")]);

    let chart = describe_requested_chart(&table, &along("Plats"));

    assert_eq!(chart, "Each of Antal along Plats, Period is 2024-02; all: 40 4");
}

#[test]
fn days_are_joined_into_months_if_the_measure_is_always_summed() {
    let columns = [measure_with_summing("Belopp", "always")];
    let chart =
        read_confirmed(&twelve_invoices_of_100_a_month(), &columns).default_chart().unwrap();

    assert_eq!(chart.joined_dates, Some(("2024-01-02".into(), "2024-03-23".into())));
    assert_eq!(describe(Some(chart)), "Sum of Belopp along Datum; all: 1200 1200 1200");
}

#[test]
fn days_stay_apart_if_the_measure_is_summed_only_within_periods() {
    let columns = [measure_with_summing("Belopp", "within_periods")];
    let chart =
        read_confirmed(&twelve_invoices_of_100_a_month(), &columns).default_chart().unwrap();

    assert_eq!(chart.step, Some(Step::Day));
    assert_eq!(chart.labels.len(), 6, "the three months have two dates each");
    assert_eq!(chart.joined_dates, None);
}

#[test]
fn a_long_series_shows_its_latest_cells_and_counts_the_earlier_ones() {
    // There is a row every ten minutes, and its value is its index.
    let mut text = "Tid;Totalt antal fall\n".to_owned();
    for step in 0..1_100 {
        let day = 1 + step / 144;
        let hour = step / 6 % 24;
        let minute = step % 6 * 10;
        writeln!(text, "2024-03-{day:02} {hour:02}:{minute:02};{step}").unwrap();
    }

    let chart = first_offered_chart(&read_table(&text));

    assert_eq!(chart.operation, Operation::Each);
    assert_eq!(chart.rows, 1_000);
    assert_eq!(chart.earlier_steps, 100);
    assert_eq!(chart.labels[0], "2024-03-01 16:40");
    assert_eq!(chart.series[0].values[0], Some(100.0));
}

/// Returns the eight districts with rows for their total, "Provby", which the schema states.
fn districts_with_stated_total() -> Table {
    let csv =
        eight_districts_in_three_years() + "2022;Provby;108\n2023;Provby;116\n2024;Provby;124\n";
    let total = json!({"name": "Område", "totals": ["Provby"]});
    read_confirmed(&csv, &[measure_with_summing("Antal", "always"), total])
}

#[test]
fn a_stated_total_is_offered_before_its_parts() {
    let chart = describe_first_offer(&districts_with_stated_total());

    assert_eq!(chart, "Each of Antal along År, Område is Provby; all: 108 116 124");
}

#[test]
fn a_stated_total_gets_no_bar_among_its_parts() {
    let bars = requested_chart(&districts_with_stated_total(), &along("Område")).unwrap();

    assert_eq!(bars.labels.len(), 8);
    assert_eq!(bars.total_names, ["Provby"]);
}

#[test]
fn the_parts_are_added_if_a_filter_removes_their_total() {
    let without_total = [("Område__differs", "Provby")];

    let chart = filtered_chart(&districts_with_stated_total(), &without_total, &Wish::default());

    assert_eq!(describe(chart), "Sum of Antal along År; all: 108 116 124");
}

#[test]
fn a_total_that_only_its_name_shows_is_offered_before_its_parts() {
    let totals = "2022;Kommunen totalt;108\n2023;Kommunen totalt;116\n2024;Kommunen totalt;124\n";
    let csv = eight_districts_in_three_years() + totals;
    let confirmed = read_confirmed(&csv, &[measure_with_summing("Antal", "always")]);
    let inferred = read_table(&csv);
    let single_cells = Wish { how: Some(How::Each), ..Wish::default() };

    let expected = "Each of Antal along År, Område is Kommunen totalt; all: 108 116 124";
    assert_eq!(describe_requested_chart(&confirmed, &single_cells), expected);
    assert_eq!(describe_first_offer(&inferred), expected);
}

#[test]
fn the_total_row_of_a_ledger_is_left_out_of_its_sums() {
    let total_row = "2024-03-23;Årsbelopp;3600";
    let csv = twelve_invoices_of_100_a_month().replacen('\n', &format!("\n{total_row}\n"), 1);
    let suppliers = json!({"name": "Leverantör", "totals": ["Årsbelopp"]});
    let table = read_confirmed(&csv, &[measure_with_summing("Belopp", "always"), suppliers]);

    let chart = table.default_chart().unwrap();

    assert_eq!(chart.totals_left_out, 1);
    assert_eq!(describe(Some(chart)), "Sum of Belopp along Datum; all: 1200 1200 1200");
}

/// Returns the eight districts with a schema which states that they must not be added.
fn overlapping_districts() -> Table {
    let columns =
        [measure_with_summing("Antal", "always"), json!({ "name": "Område", "never_added": true })];
    read_confirmed(&eight_districts_in_three_years(), &columns)
}

#[test]
fn a_line_over_overlapping_categories_needs_one_of_them_fixed() {
    let table = overlapping_districts();

    let requested = describe_requested_chart(&table, &along("År"));

    assert_eq!(requested, "Each of Antal along År, Område is Del 0; all: 10 11 12");
    assert_eq!(describe_default_chart(&table), NO_CHART);
}

#[test]
fn each_overlapping_category_can_be_summed_over_the_years() {
    let chart = describe_requested_chart(&overlapping_districts(), &along("Område"));

    assert_eq!(chart, "Sum of Antal along Område; all: 54 51 48 45 42 39 36 33");
}

#[test]
fn overlapping_categories_get_no_line_that_adds_the_rest() {
    let by_district = Wish { by: Some("Område"), ..Wish::default() };

    let chart = requested_chart(&overlapping_districts(), &by_district).unwrap();

    assert!(chart.series.iter().all(|line| line.name.is_some()));
}

/// A PC-Axis file of a country, its county and their two municipalities, by sex, in two years.
fn statistics_file(keywords: &str) -> String {
    format!(
        r#"CHARSET="ANSI";
MATRIX="F1";
CONTENTS="Population";
UNITS="persons";
STUB="region","sex";
HEADING="period";
VALUES("region")="Provland","County","East","West";
VALUES("sex")="men","women";
VALUES("period")="2023","2024";
TIMEVAL("period")=TLIST(A1),"2023","2024";
{keywords}
DATA=
30 33 40 43
30 33 40 43
20 22 25 27
10 11 15 16;
"#
    )
}

/// PC-Axis keywords: "Provland" is the total of the regions, and the sexes may be added.
const COUNTRY_IS_TOTAL_AND_SEXES_ADD_UP: &str =
    r#"ELIMINATION("region")="Provland";ELIMINATION("sex")=YES;"#;

fn one_line_along(column: &str) -> Wish<'_> {
    Wish { by: ONE_SERIES, ..along(column) }
}

#[test]
fn a_statistics_file_with_several_categories_has_no_default_chart() {
    let table = read_table(&statistics_file(COUNTRY_IS_TOTAL_AND_SEXES_ADD_UP));

    assert_eq!(describe_default_chart(&table), NO_CHART);
}

#[test]
fn a_statistics_file_declares_what_may_be_added() {
    let table = read_table(&statistics_file(COUNTRY_IS_TOTAL_AND_SEXES_ADD_UP));

    let regions = describe_requested_chart(&table, &along("region"));
    let years = describe_requested_chart(&table, &one_line_along("period"));

    // Each value adds the men and the women of one region.
    assert_eq!(regions, "Sum of Population along region, period is 2024; all: 76 49 27");
    assert_eq!(years, "Sum of Population along period, region is Provland; all: 70 76");
}

#[test]
fn a_county_is_not_added_to_its_municipalities_when_the_country_is_filtered_out() {
    // The regions are the country "Provland", its only county, and two municipalities.
    let file = statistics_file(COUNTRY_IS_TOTAL_AND_SEXES_ADD_UP);
    let declared = read_table(&file);
    let confirmed = read_with_schema(&file, confirmed_schema(&declared));
    let without_country = [("region__differs", "Provland")];

    for table in [declared, confirmed] {
        let chart = filtered_chart(&table, &without_country, &one_line_along("period"));

        assert_eq!(describe(chart), "Sum of Population along period, region is County; all: 70 76");
    }
}

#[test]
fn a_statistics_file_that_does_not_allow_sums_is_drawn_as_single_cells() {
    let forbidding_sums = format!("{COUNTRY_IS_TOTAL_AND_SEXES_ADD_UP}AGGREGALLOWED=NO;");
    let men_in_the_country = [Some(30.0), Some(33.0)];
    for keywords in [forbidding_sums.as_str(), ""] {
        let table = read_table(&statistics_file(keywords));

        let chart = requested_chart(&table, &one_line_along("period")).unwrap();

        assert_eq!(chart.series[0].values, men_in_the_country, "{keywords}");
    }
}

#[test]
fn a_chart_has_the_unit_of_the_content_that_it_shows() {
    let csv = "År;Innehåll;Värde\n\
        2022;Folkmängd;1022\n2022;Andel;22\n\
        2023;Folkmängd;1023\n2023;Andel;23\n\
        2024;Folkmängd;1024\n2024;Andel;24\n";
    let units = json!({ "Folkmängd": "personer", "Andel": "procent" });
    let table = read_confirmed(csv, &[json!({ "name": "Innehåll", "units": units })]);

    let population = first_offered_chart(&table);
    assert_eq!(population.unit.as_deref(), Some("personer"));

    let share = filtered_chart(&table, &[("Innehåll", "Andel")], &Wish::default()).unwrap();
    assert_eq!(share.unit.as_deref(), Some("procent"));

    let by_content = Wish { by: Some("Innehåll"), ..Wish::default() };
    let both = requested_chart(&table, &by_content).unwrap();
    assert_eq!(both.unit, None);
    assert_eq!(json!(both.units), units);
}

#[test]
fn a_sum_with_a_missing_part_is_marked() {
    // The complete yearly sums for 2022 to 2024 are 108, 116 and 124.
    for missing in ["..", ""] {
        let csv = eight_districts_in_three_years()
            .replace("2023;Del 5;16", &format!("2023;Del 5;{missing}"));
        let table = read_confirmed(&csv, &[measure_with_summing("Antal", "within_periods")]);

        let chart = table.default_chart().unwrap();

        assert_eq!(chart.rows, 8 * 3 - 1);
        assert_eq!(chart.rows_without_number, 1);
        assert_eq!(chart.series[0].incomplete, [1], "the second year is marked");
        assert_eq!(chart.warnings[0].code, "cells-left-out");
        assert_eq!(describe(Some(chart)), "Sum of Antal along År; all: 108 100 124");
    }
}

#[test]
fn a_ledger_skips_blank_amounts_and_counts_them() {
    // Each month has twelve invoices of 100, apart from the blanks.
    let february = 1;
    for (blanks, february_sum) in [(&[""][..], 1_100.0), (&["", ""], 1_000.0), (&[".."], 1_100.0)] {
        let csv = ledger_with_february_amounts(blanks);
        let table = read_confirmed(&csv, &[measure_with_summing("Belopp", "always")]);

        let chart = table.default_chart().unwrap();

        assert_eq!(chart.series[0].values[february], Some(february_sum));
        assert_eq!(chart.series[0].incomplete, [february]);
        assert_eq!(chart.rows_without_number, blanks.len());
    }
}

#[test]
fn codes_are_not_drawn_as_measures() {
    let rows = "Ek;410071;12,5\nAl;410233;8,5\nBok;520019;30,5\nLind;527104;2,5\n";
    for name in ["Projekt", "Objekt"] {
        let table = read_table(&format!("Skola;{name};Resultat\n{rows}"));

        assert_eq!(table.columns()[1].proposed_role(), ColumnRole::Code);
        assert_eq!(
            describe_default_chart(&table),
            "Each of Resultat along Skola; all: 30.5 12.5 8.5 2.5"
        );
    }
}

#[test]
fn a_stated_code_is_not_drawn_even_if_it_may_be_summed() {
    let code = json!({ "name": "Antal", "role": "code", "summing": "always" });
    let table = read_confirmed(&eight_districts_in_three_years(), &[code]);

    assert_eq!(describe_default_chart(&table), NO_CHART);
}

/// Reads a list of 24 rows, which are numbered from 1.
fn numbered_list(header: &str, row: fn(u32) -> String) -> Table {
    let rows: Vec<String> = (1..25).map(row).collect();
    read_table(&format!("{header}\n{}\n", rows.join("\n")))
}

#[test]
fn numbers_that_identify_rows_are_not_drawn() {
    let evenly_spaced = numbered_list("Namn;Tillstånd", |row| format!("Apotek {row};{}", row * 3));
    let rising_in_first_column =
        numbered_list("Tillstånd;Namn", |row| format!("{};Apotek {row}", row * row));

    assert_eq!(describe_default_chart(&evenly_spaced), NO_CHART);
    assert_eq!(describe_default_chart(&rising_in_first_column), NO_CHART);
}

#[test]
fn samples_with_serial_numbers_get_no_bars() {
    let samples = numbered_list("Prov;Halt", |row| format!("PRV-2024-{row};{row},5"));

    assert_eq!(describe_default_chart(&samples), NO_CHART);
}

#[test]
fn rising_counts_after_a_name_are_drawn() {
    let customers = numbered_list("Namn;Kunder", |row| format!("Apotek {row};{}", row * row));

    assert!(describe_default_chart(&customers).starts_with("Each"));
}

#[test]
fn irregular_years_keep_their_distances() {
    let table = read_table("År;Index\n2008;1,5\n2010;2,5\n2013;..\n2015;3,5\n2018;4,5\n");

    let chart = table.default_chart().unwrap();

    assert_eq!(chart.step, Some(Step::Year));
    assert_eq!(chart.positions, [0, 2, 5, 7, 10]);
    assert_eq!(chart.labels[2], "2013");
    assert_eq!(chart.series[0].gaps, [2], "2013 has no value");
}

#[test]
fn periods_are_labelled_as_the_file_means_them() {
    for periods in [
        ["2023K4", "2024K1", "2024K2"],
        ["2023-10", "2024-01", "2024-04"],
        ["2024-W01", "2024-W02", "2024-W03"],
    ] {
        let [first, second, third] = periods;
        let table = read_table(&format!("Tid;Antal\n{first};1\n{second};2\n{third};3\n"));

        assert_eq!(table.default_chart().unwrap().labels, periods);
    }
}

#[test]
fn a_line_does_not_join_different_things() {
    let schools = "Skola;Invigd;Elever\nEk;1961-08-20;310\nAl;1974-08-19;95\nBok;2003-01-07;540\n";
    assert_eq!(
        describe_default_chart(&read_table(schools)),
        "Each of Elever along Skola; all: 540 310 95"
    );
}

#[test]
fn a_long_list_shows_its_twenty_largest() {
    let mut text = "Namn;Antal\n".to_owned();
    for number in 0..3_000 {
        // The counts are the numbers below 3,000 in a mixed order.
        writeln!(text, "Namn {number};{}", number * 7 % 3_000).unwrap();
    }

    let chart = first_offered_chart(&read_table(&text));

    assert_eq!(chart.found, 3_000);
    assert_eq!(chart.labels.len(), 20);
    assert_eq!(chart.series[0].values[0], Some(2999.0));
    assert_eq!(chart.series[0].values[19], Some(2980.0));
}

#[test]
fn a_reader_may_choose_any_operation() {
    // The districts count 10 to 17 in the first year, and one more in each following year.
    let table = read_table(&eight_districts_in_three_years());

    for (how, expected) in [
        (How::Sum, "Sum of Antal along År; all: 108 116 124"),
        (How::Mean, "Mean of Antal along År; all: 13.5 14.5 15.5"),
        (How::Median, "Median of Antal along År; all: 13.5 14.5 15.5"),
        (How::Count, "Count of rows along År; all: 8 8 8"),
    ] {
        let wish = Wish { how: Some(how), ..Wish::default() };
        assert_eq!(describe_requested_chart(&table, &wish), expected);
    }
}

fn yearly_mean_choice() -> Value {
    json!({ "show": "chosen", "along": "År", "measure": "Antal", "operation": "mean" })
}

/// Returns the eight districts, with a chosen chart of one measure in one district.
fn districts_with_chosen_line(measure: &str, district: &str) -> Table {
    let choice =
        json!({"show": "chosen", "along": "År", "measure": measure, "only": {"Område": district}});
    read_with_chart_choice(&eight_districts_in_three_years(), &choice)
}

#[test]
fn a_reader_can_request_a_chart_although_the_publisher_chose_none() {
    let table =
        read_with_chart_choice(&eight_districts_in_three_years(), &json!({ "show": "none" }));

    assert_eq!(describe_default_chart(&table), NO_CHART);
    assert!(requested_chart(&table, &along("År")).is_some());
}

#[test]
fn the_publisher_chooses_the_default_chart() {
    let table = read_with_chart_choice(&eight_districts_in_three_years(), &yearly_mean_choice());

    assert_eq!(describe_default_chart(&table), "Mean of Antal along År; all: 13.5 14.5 15.5");
}

#[test]
fn the_chosen_chart_follows_the_readers_filter() {
    let table = read_with_chart_choice(&eight_districts_in_three_years(), &yearly_mean_choice());

    let chart = filtered_chart(&table, &[("Område__in", "Del 0,Del 1")], &Wish::default());

    assert_eq!(describe(chart), "Mean of Antal along År; all: 10.5 11.5 12.5");
}

#[test]
fn a_choice_in_an_unconfirmed_schema_gives_no_chart() {
    let unconfirmed = json!({ "chart": yearly_mean_choice() });
    let table = read_with_json_schema(&eight_districts_in_three_years(), unconfirmed);

    assert_eq!(describe_default_chart(&table), NO_CHART);
}

#[test]
fn the_readers_filter_replaces_a_value_that_the_publisher_fixed() {
    let table = districts_with_chosen_line("Antal", "Del 3");

    let filtered = filtered_chart(&table, &[("Område", "Del 1")], &Wish::default());

    assert_eq!(
        describe_default_chart(&table),
        "Each of Antal along År, Område is Del 3; all: 13 14 15"
    );
    assert_eq!(describe(filtered), "Each of Antal along År, Område is Del 1; all: 11 12 13");
}

#[test]
fn a_choice_that_names_a_missing_value_or_column_gives_no_chart() {
    let missing_district = districts_with_chosen_line("Antal", "Del 9");
    let missing_column = districts_with_chosen_line("Borta", "Del 3");

    assert_eq!(describe_default_chart(&missing_district), NO_CHART);
    assert_eq!(describe_default_chart(&missing_column), NO_CHART);
}

#[test]
fn the_spec_of_a_chart_gives_the_same_chart() {
    let csv = eight_districts_in_three_years();
    let table = read_table(&csv);
    let sum = Wish { how: Some(How::Sum), ..Wish::default() };
    for wish in [along("År"), along("Område"), sum, Wish { by: Some("Område"), ..sum }] {
        let requested = requested_chart(&table, &wish).unwrap();

        let choice = ChartChoice::Chosen(requested.spec());
        let table_with_choice = read_with_chart_choice(&csv, &json!(choice));

        assert_eq!(table_with_choice.default_chart(), Some(requested));
    }
}

fn chart_of_six_lines_over_three_years() -> Chart {
    first_offered_chart(&read_table(&eight_districts_in_three_years()))
}

/// Returns a chart as it is decoded after a change to one field of its JSON.
fn with_json_field(chart: &Chart, field: &str, value: Value) -> Chart {
    let mut changed = json!(chart);
    changed[field] = value;
    serde_json::from_value(changed).unwrap()
}

#[test]
fn an_unknown_field_of_a_chart_is_ignored() {
    let chart = chart_of_six_lines_over_three_years();

    assert_eq!(with_json_field(&chart, "from_a_later_version", json!([1])), chart);
}

#[test]
fn an_empty_chart_is_unsound() {
    assert!(!Chart::default().is_sound());
}

#[test]
fn a_chart_with_an_inconsistent_or_oversized_field_is_unsound() {
    let chart = chart_of_six_lines_over_three_years();
    assert!(chart.is_sound());

    for (fault, field, value) in [
        ("too few labels", "labels", json!(["2022", "2023"])),
        ("a long label", "labels", json!(["2022", "2023", "4".repeat(33)])),
        ("a repeated position", "positions", json!([0, 2, 2])),
        ("lines without a step", "step", Value::Null),
        ("a long unit", "unit", json!("m".repeat(2_000))),
        ("too many fixed columns", "only", json!(vec![["a", "b"]; 17])),
        ("cells without a measure", "measure", Value::Null),
        ("more rows than points", "rows", json!(24)),
    ] {
        assert!(!with_json_field(&chart, field, value).is_sound(), "{fault}");
    }
}

#[test]
fn a_chart_with_a_value_that_cannot_be_scaled_is_unsound() {
    for value in [f64::NAN, f64::INFINITY, f64::MIN] {
        let mut chart = chart_of_six_lines_over_three_years();
        chart.series[0].values[0] = Some(value);

        assert!(!chart.is_sound(), "{value}");
    }
}

#[test]
fn roles_are_proposed_unless_they_are_stated() {
    use ColumnRole::{Category, Code, Coordinate, Identifier, Measure, Other, Time};
    let mut text = "Nr;Namn;Typ;Kommunkod;Läsår;lat;Medelinkomst\n".to_owned();
    for row in 1..8 {
        let kind = ["grund", "gymnasium"][row % 2];
        let income = 310_000 + row * 137;
        writeln!(text, "{row};Skola {row};{kind};0114;2023/24;57,{row};{income}").unwrap();
    }

    let inferred = proposed_roles(&read_table(&text));
    assert_eq!(inferred, [Code, Identifier, Category, Code, Time, Coordinate, Measure]);

    let stated =
        proposed_roles(&read_confirmed(&text, &[json!({ "name": "Typ", "role": "other" })]));
    assert_eq!(stated[2], Other);
}

#[test]
fn likely_totals_are_offered() {
    let totals = [
        "00 Provland",
        "00+",
        "Båda könen",
        "Kommunen totalt",
        "Kvinnor och män",
        "Riket",
        "Sverige",
    ];
    let parts = ["00-04", "80+", "Total Måleri", "Alla Bröd", "Provtele Sverige", "0114 Provby"];
    let labels = [&totals[..], &parts].concat();
    let table = read_table(&format!("Grupp;Antal\n{};1\n", labels.join(";1\n")));

    let mut offered = table.columns()[0].likely_totals();
    offered.sort_unstable();

    assert_eq!(offered, totals);
}

pub(super) fn sum_along(column: &str) -> Wish<'_> {
    Wish { how: Some(How::Sum), ..along(column) }
}

const NATIONAL_TOTAL_ROWS: &str = "2022;Riket;1000\n2023;Riket;1100\n2024;Riket;1200\n";

#[test]
fn a_total_beside_some_of_its_parts_prevents_a_default_sum() {
    let csv = eight_districts_in_three_years() + NATIONAL_TOTAL_ROWS;
    let table = read_confirmed(&csv, &[measure_with_summing("Antal", "within_periods")]);

    assert_eq!(describe_default_chart(&table), NO_CHART);
}

#[test]
fn a_requested_sum_with_a_total_advises_selecting_only_the_total() {
    let table = read_table(&(eight_districts_in_three_years() + NATIONAL_TOTAL_ROWS));

    let chart = requested_chart(&table, &sum_along("År")).unwrap();

    assert_eq!(advised_filters(&chart.warnings[0])[0], "Område__exact=Riket");
}

#[test]
fn a_total_beside_some_of_its_parts_gives_a_warning() {
    let table = read_table(
        "Kön;Ort;Antal\nTotalt;Aby;100\nKvinnor;Aby;40\nTotalt;Bby;200\nKvinnor;Bby;90\n",
    );

    let chart = requested_chart(&table, &sum_along("Ort")).unwrap();

    assert_eq!(chart.warnings[0].code, "includes-totals");
    assert_eq!(describe(Some(chart)), "Sum of Antal along Ort; all: 290 140");
}

#[test]
fn timestamps_belong_to_the_day_that_they_are_written_with() {
    let days = read_table("Tid;Antal\n2024-06-01T00:00:00+02:00;5\n2024-06-02T00:00:00+02:00;7\n");

    assert_eq!(days.default_chart().unwrap().labels, ["2024-06-01", "2024-06-02"]);
}

#[test]
fn timestamps_belong_to_the_month_that_they_are_written_with() {
    let text = "Tid;Belopp\n2024-05-10T12:00:00+02:00;1\n2024-06-01T00:30:00+02:00;10\n\
        2024-06-15T12:00:00+02:00;100\n2024-07-01T01:00:00+02:00;1000\n";
    let table = read_confirmed(text, &[measure_with_summing("Belopp", "always")]);

    assert_eq!(describe_default_chart(&table), "Sum of Belopp along Tid; all: 1 110 1000");
}

#[test]
fn the_repeated_hour_at_the_end_of_summer_time_has_two_points() {
    let csv = "Tid;Antal\n\
        2024-10-27T01:00+02:00;1\n\
        2024-10-27T02:00+02:00;2\n\
        2024-10-27T02:00+01:00;4\n\
        2024-10-27T03:00+01:00;8\n";
    for table in [read_table(csv), read_confirmed(csv, &[measure_with_summing("Antal", "always")])]
    {
        let chart = table.default_chart().unwrap();

        assert_eq!(chart.labels, [1, 2, 2, 3].map(|hour| format!("2024-10-27 0{hour}:00")));
        assert_eq!(describe(Some(chart)), "Each of Antal along Tid; all: 1 2 4 8");
    }
}

#[test]
fn a_week_belongs_to_the_month_of_its_thursday() {
    let mut csv = "Vecka;Antal\n".to_owned();
    for year in 2012..=2020 {
        for week in 1..=52 {
            writeln!(csv, "{year}-W{week:02};{}", year - 2010).unwrap();
        }
    }
    let table = read_confirmed(&csv, &[measure_with_summing("Antal", "always")]);

    let months = table.default_chart().unwrap();

    // January 2020 has five Thursdays, and each week of that year has the value 10.
    let january_2020 = (2020 - 2012) * 12;
    assert_eq!(months.labels[january_2020], "2020-01");
    assert_eq!(months.series[0].values[january_2020], Some(50.0));
}

#[test]
fn a_sum_of_indicators_has_a_warning_whether_or_not_the_schema_is_confirmed() {
    let text = "Ort;Indikator;Värde\nAby;Invånare;1000\nAby;Skattesats;32\nBby;Invånare;2000\n\
        Bby;Skattesats;31\n";
    for table in [read_table(text), read_confirmed(text, &[measure_with_summing("Värde", "never")])]
    {
        let chart = requested_chart(&table, &sum_along("Ort")).unwrap();

        assert_eq!(chart.warnings[0].code, "mixed-categories");
        assert_eq!(chart.rows, 4);
    }
}

#[test]
fn a_sum_with_an_absent_row_is_marked() {
    // The complete yearly sums for 2022 to 2024 are 108, 116 and 124.
    let csv = eight_districts_in_three_years().replace("2023;Del 5;16\n", "");
    let confirmed = read_confirmed(&csv, &[measure_with_summing("Antal", "within_periods")]);

    let default_sums = confirmed.default_chart().unwrap();
    let requested_sums = requested_chart(&read_table(&csv), &sum_along("År")).unwrap();

    for chart in [default_sums, requested_sums] {
        assert_eq!(chart.series[0].incomplete, [1], "the second year is marked");
        assert_eq!(describe(Some(chart)), "Sum of Antal along År; all: 108 100 124");
    }
}

#[test]
fn a_measure_that_is_always_summed_is_drawn_despite_an_absent_row() {
    let csv = eight_districts_in_three_years().replace("2023;Del 5;16\n", "");
    let table = read_confirmed(&csv, &[measure_with_summing("Antal", "always")]);

    assert_eq!(describe_default_chart(&table), "Sum of Antal along År; all: 108 100 124");
}

#[test]
fn a_chosen_sum_shows_only_the_latest_period() {
    let text = "Ort;År;Invånare\nAby;2023;100\nBby;2023;200\nAby;2024;110\nBby;2024;210\n";
    let sum = json!({"show": "chosen", "along": "Ort", "measure": "Invånare", "operation": "sum"});

    let chart = read_with_chart_choice(text, &sum).default_chart().unwrap();

    assert_eq!(chart.mixed_periods, None);
    assert_eq!(describe(Some(chart)), "Each of Invånare along Ort, År is 2024; all: 210 110");
}

#[test]
fn bars_from_different_periods_name_the_first_and_last_period() {
    let table =
        read_table("Ort;År;Invånare\nAby;1990;100\nBby;2024;200\nCby;2024;150\nDby;2024;170\n");

    let periods = table.default_chart().unwrap().mixed_periods;

    assert_eq!(periods, Some(("År".into(), "1990".into(), "2024".into())));
}

#[test]
fn sums_are_exact() {
    // As floats, 0.1 + 0.2 is 0.30000000000000004, and the 0.01 beside 900 trillion is lost.
    let table = read_table(
        "Ort;Belopp\nAlby;0,10\nAlby;0,20\n\
        Berga;900000000000000,00\nBerga;0,01\nBerga;-900000000000000,00\n",
    );

    let chart = describe_requested_chart(&table, &sum_along("Ort"));

    assert_eq!(chart, "Sum of Belopp along Ort; all: 0.3 0.01");
}

fn describe_stored_chart(file: &TableFile, filters: &[(&str, &str)], wish: &Wish<'_>) -> String {
    let rows = file.matching_rows(&Query::parse(filters.iter().copied()).unwrap()).unwrap();
    describe(file.chart(&rows, wish).unwrap())
}

#[test]
fn a_table_that_does_not_fit_in_memory_has_charts() {
    // Each of four years has 5,000 rows of 0.10 for Alby, and 5,000 rows of 0.30 for Berga.
    const ROWS: u64 = 40_000;
    let filler = "x".repeat(usize::try_from(LOADED_BYTES_MAX / ROWS).unwrap());
    let mut text = "År;Ort;Belopp;Text\n".to_owned();
    for row in 0..ROWS {
        let (place, amount) = if row % 2 == 0 { ("Alby", "0,10") } else { ("Berga", "0,30") };
        writeln!(text, "{};{place};{amount};{row} {filler}", 2021 + row / 10_000).unwrap();
    }
    let file = TableFile::of(&read_confirmed(&text, &[measure_with_summing("Belopp", "always")]));
    assert!(!file.fits_in_memory());

    let sums = describe_stored_chart(&file, &[], &Wish::default());
    assert_eq!(sums, "Sum of Belopp along År; Berga: 1500 1500 1500 1500; Alby: 500 500 500 500");

    let median = Wish { how: Some(How::Median), ..along("Ort") };
    let medians = describe_stored_chart(&file, &[("År", "2023")], &median);
    assert_eq!(medians, "Median of Belopp along Ort, År is 2023; all: 0.3 0.1");
}

fn yearly_readings_of_six_places(years: u32) -> Table {
    let mut text = "År;Plats;Halt\n".to_owned();
    for year in 1600..1600 + years {
        for place in ["Aby", "Beby", "Ceby", "Deby", "Eby", "Efby"] {
            writeln!(text, "{year};{place};{},5", year % 7).unwrap();
        }
    }
    read_table(&text)
}

#[test]
fn a_table_with_as_many_rows_as_a_chart_has_points_gets_a_default_chart() {
    // Six places in 400 years give exactly the limit of 2,400 points.
    let at_limit = yearly_readings_of_six_places(400);
    let over_limit = yearly_readings_of_six_places(401);

    assert_eq!(at_limit.default_chart().unwrap().rows, dela_tables::limits::CHART_POINTS_MAX);
    assert_eq!(over_limit.default_chart(), None);
}
