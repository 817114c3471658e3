//! Tests of the rule for charts: no arithmetic unless somebody chose or allowed it.

use std::fmt::Write as _;

use dela_tables::limits::LOADED_BYTES_MAX;
use dela_tables::schema::{ChartChoice, ColumnRole, Operation, Status, TableSchema};
use dela_tables::{Chart, Hint, How, Query, Step, Table, TableFile, Wish, read_with};
use serde_json::{Value, json};

use super::tables;

pub(super) fn inferred(text: &str) -> Table {
    tables(text.as_bytes()).remove(0)
}

/// Reads a file by a schema in its JSON form.
pub(super) fn read_by(text: &str, schema: Value) -> Table {
    let schema: TableSchema = serde_json::from_value(schema).unwrap();
    read_with(text.as_bytes(), Hint::default(), &[schema]).unwrap().remove(0)
}

fn confirmed(text: &str, columns: &[Value]) -> Table {
    read_by(text, json!({ "status": "confirmed", "columns": columns }))
}

/// Returns the schema of a measure with a rule for sums: `always`, `within_periods` or `never`.
fn summed(name: &str, summing: &str) -> Value {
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
pub(super) fn default(table: &Table) -> String {
    assert_eq!(table.default_chart(), chart(table, &[], &Wish::default()));
    describe(table.default_chart())
}

/// Returns the first chart of single cells that is offered, for a table that has none unasked.
pub(super) fn offered(table: &Table) -> Chart {
    assert_eq!(table.default_chart(), None);
    super::figures::offers(table).into_iter().find(|it| it.operation == Operation::Each).unwrap()
}

fn first_offer(table: &Table) -> String {
    describe(Some(offered(table)))
}

/// Computes a chart, and checks that the stored table gives the same one.
fn chart(table: &Table, filters: &[(&str, &str)], wish: &Wish<'_>) -> Option<Chart> {
    let query = Query::parse(filters.iter().copied()).unwrap();
    let chart = table.chart(&table.matching(&query).unwrap(), wish);
    let file = TableFile::of(table);
    assert_eq!(file.chart(&file.matching_rows(&query).unwrap(), wish).unwrap(), chart);
    chart
}

fn along(column: &str) -> Wish<'_> {
    Wish { along: Some(column), ..Wish::default() }
}

/// Eight districts with 10 to 17 inhabitants in 2022, and one more in each following year.
/// `cell` can replace the count of a year and district. The yearly sums are 108, 116 and 124.
fn districts(cell: impl Fn(u32, u32) -> Option<&'static str>) -> String {
    let mut text = "År;Område;Antal\n".to_owned();
    for year in 2022..2025 {
        for district in 0..8 {
            let count = (10 + district + year - 2022).to_string();
            let count = cell(year, district).unwrap_or(&count);
            writeln!(text, "{year};Del {district};{count}").unwrap();
        }
    }
    text
}

/// Twelve invoices of 100 in each of three months, from seven suppliers.
/// `cell` can replace the amount of a month and invoice.
fn ledger(cell: impl Fn(u32, u32) -> Option<&'static str>) -> String {
    let mut text = "Datum;Leverantör;Belopp\n".to_owned();
    for month in 1..4 {
        for invoice in 0..12 {
            let day = 2 + invoice / 8 * 7 * month;
            let supplier = invoice % 7;
            let amount = cell(month, invoice).unwrap_or("100");
            writeln!(text, "2024-{month:02}-{day:02};Firma {supplier};{amount}").unwrap();
        }
    }
    text
}

#[test]
fn an_inferred_table_shows_single_cells_whatever_its_columns_are_called() {
    for name in ["Antal", "Vattentemperatur", "Belopp (kr)", "Valdeltagande"] {
        let table = inferred(&districts(|_, _| None).replace("Antal", name));
        let chart = offered(&table);
        assert_eq!((chart.operation, chart.by.as_deref()), (Operation::Each, Some("Område")));
        // The six largest of the eight districts are drawn, with three years each.
        assert_eq!((chart.series.len(), chart.found, chart.rows), (6, 8, 18), "{name}");
        assert_eq!(chart.series[0].values, [Some(17.0), Some(18.0), Some(19.0)]);
    }
}

#[test]
fn a_meaning_allows_no_sum_until_it_is_confirmed() {
    let text = districts(|_, _| None);
    let columns = [summed("Antal", "within_periods")];
    let unconfirmed = read_by(&text, json!({ "columns": columns }));
    assert!(first_offer(&unconfirmed).starts_with("Each of"));
    assert!(first_offer(&confirmed(&text, &[summed("Antal", "never")])).starts_with("Each of"));
    assert_eq!(default(&confirmed(&text, &columns)), "Sum of Antal along År; all: 108 116 124");
}

#[test]
fn lists_and_ledgers_have_no_default_chart() {
    assert_eq!(default(&inferred(&ledger(|_, _| None).replacen("100", "90", 1))), "nothing");
    let list = inferred("Namn;Typ\nA;bad\nB;bad\nC;park\nD;park\nE;bad\n");
    assert_eq!(default(&list), "nothing");
    assert_eq!(describe(chart(&list, &[], &along("Typ"))), "Count of rows along Typ; all: 3 2");
}

#[test]
fn periods_are_added_only_if_the_measure_allows_it() {
    let mut text = "Skola;Kön;Läsår;Elever\n".to_owned();
    for year in ["2023/24", "2024/25"] {
        for (school, pupils) in [("Ek", 10), ("Al", 20)] {
            writeln!(text, "{school};flickor;{year};{pupils}\n{school};pojkar;{year};1").unwrap();
        }
    }
    let within = confirmed(&text, &[summed("Elever", "within_periods")]);
    assert_eq!(
        describe(chart(&within, &[], &along("Skola"))),
        "Sum of Elever along Skola, Läsår is 2024/25; all: 21 11"
    );

    let always = confirmed(&text, &[summed("Elever", "always")]);
    assert_eq!(default(&always), "Sum of Elever along Skola; all: 42 22");

    let years = chart(&within, &[], &along("Läsår")).unwrap();
    assert_eq!(
        (years.labels.join(" "), years.step),
        ("2023/24 2024/25".into(), Some(Step::Number))
    );
}

#[test]
fn months_in_a_column_of_their_own_are_periods_too() {
    let mut text = "Månad;År;Plats;Antal\n".to_owned();
    for (year, month, count) in [(2023, 11, 1), (2023, 12, 2), (2024, 1, 3), (2024, 2, 4)] {
        writeln!(text, "{month};{year};A;{count}\n{month};{year};B;{}", count * 10).unwrap();
    }
    let table = confirmed(&text, &[summed("Antal", "within_periods")]);
    let places = describe(chart(&table, &[], &along("Plats")));
    assert_eq!(places, "Each of Antal along Plats, Period is 2024-02; all: 40 4");
}

#[test]
fn days_are_joined_into_months_only_if_the_measure_allows_it() {
    let text = ledger(|_, _| None);
    let months = confirmed(&text, &[summed("Belopp", "always")]).default_chart().unwrap();
    assert_eq!(months.joined_dates, Some(("2024-01-02".into(), "2024-03-23".into())));
    assert_eq!(describe(Some(months)), "Sum of Belopp along Datum; all: 1200 1200 1200");
    let days = confirmed(&text, &[summed("Belopp", "within_periods")]).default_chart().unwrap();
    assert_eq!((days.step, days.labels.len(), days.joined_dates), (Some(Step::Day), 6, None));
}

#[test]
fn a_long_series_shows_its_latest_cells_and_counts_the_earlier_ones() {
    let mut text = "Tid;Totalt antal fall\n".to_owned();
    for step in 0..1_100 {
        let day = 1 + step / 144;
        let hour = step / 6 % 24;
        let minute = step % 6 * 10;
        writeln!(text, "2024-03-{day:02} {hour:02}:{minute:02};{step}").unwrap();
    }
    let chart = offered(&inferred(&text));
    // A chart keeps the last 1,000 of the 1,100 steps.
    assert_eq!((chart.operation, chart.earlier_steps, chart.rows), (Operation::Each, 100, 1_000));
    assert_eq!((&*chart.labels[0], chart.series[0].values[0]), ("2024-03-01 16:40", Some(100.0)));
}

#[test]
fn a_total_is_preferred_and_never_added_to_its_parts() {
    let mut text = districts(|_, _| None);
    text.push_str("2022;Provby;108\n2023;Provby;116\n2024;Provby;124\n");
    let measure = summed("Antal", "always");
    let table =
        confirmed(&text, &[measure.clone(), json!({"name": "Område", "totals": ["Provby"]})]);
    assert_eq!(first_offer(&table), "Each of Antal along År, Område is Provby; all: 108 116 124");
    let bars = chart(&table, &[], &along("Område")).unwrap();
    assert_eq!((bars.labels.len(), bars.total_names), (8, vec!["Provby".to_owned()]));
    let parts = chart(&table, &[("Område__differs", "Provby")], &Wish::default());
    assert_eq!(describe(parts), "Sum of Antal along År; all: 108 116 124");

    // The publisher forgot to mark it, or nobody has looked.
    let text = text.replace("Provby", "Kommunen totalt");
    let each = Wish { how: Some(How::Each), ..Wish::default() };
    let expected = "Each of Antal along År, Område is Kommunen totalt; all: 108 116 124";
    assert_eq!(describe(chart(&confirmed(&text, &[measure]), &[], &each)), expected);
    assert_eq!(first_offer(&inferred(&text)), expected);
}

#[test]
fn the_total_row_of_a_ledger_is_left_out_of_its_sums() {
    let text = ledger(|_, _| None).replacen('\n', "\n2024-03-23;Årsbelopp;3600\n", 1);
    let columns =
        [summed("Belopp", "always"), json!({"name": "Leverantör", "totals": ["Årsbelopp"]})];
    let chart = confirmed(&text, &columns).default_chart().unwrap();
    assert_eq!(chart.totals_left_out, 1);
    assert_eq!(describe(Some(chart)), "Sum of Belopp along Datum; all: 1200 1200 1200");
}

#[test]
fn overlapping_categories_are_fixed() {
    let columns = [summed("Antal", "always"), json!({ "name": "Område", "never_added": true })];
    let table = confirmed(&districts(|_, _| None), &columns);
    assert_eq!(default(&table), "nothing", "a line over the years needs a choice of district");
    assert_eq!(
        describe(chart(&table, &[], &along("Område"))),
        "Sum of Antal along Område; all: 54 51 48 45 42 39 36 33"
    );
    assert_eq!(
        describe(chart(&table, &[], &along("År"))),
        "Each of Antal along År, Område is Del 0; all: 10 11 12"
    );
    let lines = chart(&table, &[], &Wish { by: Some("Område"), ..Wish::default() }).unwrap();
    assert!(lines.series.iter().all(|line| line.name.is_some()), "no line adds the others");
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

#[test]
fn a_statistics_file_declares_what_may_be_added() {
    let allowed = r#"ELIMINATION("region")="Provland";ELIMINATION("sex")=YES;"#;
    let table = inferred(&statistics_file(allowed));
    assert_eq!(default(&table), "nothing");
    assert_eq!(
        describe(chart(&table, &[], &along("region"))),
        "Sum of Population along region, period is 2024; all: 76 49 27"
    );
    let years = Wish { by: Some("-"), ..along("period") };
    let country = "Sum of Population along period, region is Provland; all: 70 76";
    assert_eq!(describe(chart(&table, &[], &years)), country);
    // Without the total, the county must still not be added to its municipalities.
    let rest = chart(&table, &[("region__differs", "Provland")], &years);
    assert_eq!(describe(rest), country.replace("Provland", "County"));

    let mut schema = table.schema();
    schema.status = Status::Confirmed;
    let table = read_by(&statistics_file(allowed), json!(schema));
    let rest = chart(&table, &[("region__differs", "Provland")], &years);
    assert_eq!(describe(rest), country.replace("Provland", "County"), "nor once it is confirmed");

    for keywords in [format!("{allowed}AGGREGALLOWED=NO;"), String::new()] {
        let chart = chart(&inferred(&statistics_file(&keywords)), &[], &years).unwrap();
        assert_eq!(chart.series[0].values, [Some(30.0), Some(33.0)], "{keywords}");
    }
}

#[test]
fn each_content_has_its_unit() {
    let mut text = "År;Innehåll;Värde\n".to_owned();
    for year in 2022..2025 {
        writeln!(text, "{year};Folkmängd;{}\n{year};Andel;{}", year - 1000, year - 2000).unwrap();
    }
    let units = json!({ "Folkmängd": "personer", "Andel": "procent" });
    let table = confirmed(&text, &[json!({ "name": "Innehåll", "units": units })]);
    assert_eq!(offered(&table).unit.as_deref(), Some("personer"));
    let share = chart(&table, &[("Innehåll", "Andel")], &Wish::default()).unwrap();
    assert_eq!(share.unit.as_deref(), Some("procent"));
    let both = chart(&table, &[], &Wish { by: Some("Innehåll"), ..Wish::default() }).unwrap();
    assert_eq!((both.unit, json!(both.units)), (None, units));
}

#[test]
fn a_sum_with_a_missing_part_is_marked() {
    for missing in ["..", ""] {
        // The missing count is 16, which lowers the sum for 2023 from 116 to 100.
        let text = districts(|year, district| (year == 2023 && district == 5).then_some(missing));
        let chart = confirmed(&text, &[summed("Antal", "within_periods")]).default_chart().unwrap();
        assert_eq!((chart.rows, chart.rows_without_number), (23, 1));
        assert_eq!(chart.series[0].incomplete, [1]);
        assert_eq!(chart.warnings[0].code, "cells-left-out");
        assert_eq!(describe(Some(chart)), "Sum of Antal along År; all: 108 100 124");
    }
}

#[test]
fn a_ledger_skips_blank_amounts_and_counts_them() {
    let months = |cell: &'static str, count: u32| {
        let text = ledger(|month, invoice| (month == 2 && invoice < count).then_some(cell));
        let chart = confirmed(&text, &[summed("Belopp", "always")]).default_chart().unwrap();
        assert_eq!(chart.series[0].incomplete, [1]);
        (chart.series[0].values[1], chart.rows_without_number)
    };
    assert_eq!(months("", 1), (Some(1_100.0), 1));
    assert_eq!(months("", 2), (Some(1_000.0), 2));
    assert_eq!(months("..", 1), (Some(1_100.0), 1));
}

#[test]
fn codes_are_not_drawn_as_measures() {
    let rows = "Ek;410071;12,5\nAl;410233;8,5\nBok;520019;30,5\nLind;527104;2,5\n";
    for name in ["Projekt", "Objekt"] {
        let table = inferred(&format!("Skola;{name};Resultat\n{rows}"));
        assert_eq!(table.columns()[1].proposed_role(), ColumnRole::Code);
        assert_eq!(default(&table), "Each of Resultat along Skola; all: 30.5 12.5 8.5 2.5");
    }
    let code = json!({ "name": "Antal", "role": "code", "summing": "always" });
    assert_eq!(default(&confirmed(&districts(|_, _| None), &[code])), "nothing");
}

#[test]
fn numbers_that_identify_rows_are_not_drawn() {
    let list = |header: &str, row: fn(u32) -> String| {
        let rows: Vec<String> = (1..25).map(row).collect();
        default(&inferred(&format!("{header}\n{}\n", rows.join("\n"))))
    };
    assert_eq!(list("Namn;Tillstånd", |row| format!("Apotek {row};{}", row * 3)), "nothing");
    assert_eq!(list("Tillstånd;Namn", |row| format!("{};Apotek {row}", row * row)), "nothing");
    assert_eq!(list("Prov;Halt", |row| format!("PRV-2024-{row};{row},5")), "nothing");
    assert!(list("Namn;Kunder", |row| format!("Apotek {row};{}", row * row)).starts_with("Each"));
}

#[test]
fn irregular_years_keep_their_distances() {
    let table = inferred("År;Index\n2008;1,5\n2010;2,5\n2013;..\n2015;3,5\n2018;4,5\n");
    let chart = table.default_chart().unwrap();
    assert_eq!((chart.step, &chart.positions), (Some(Step::Year), &vec![0, 2, 5, 7, 10]));
    assert_eq!((&*chart.labels[2], &chart.series[0].gaps), ("2013", &vec![2]));
}

#[test]
fn periods_are_labelled_as_the_file_means_them() {
    for (periods, labels) in [
        (["2023K4", "2024K1", "2024K2"], "2023K4 2024K1 2024K2"),
        (["2023-10", "2024-01", "2024-04"], "2023-10 2024-01 2024-04"),
        (["2024-W01", "2024-W02", "2024-W03"], "2024-W01 2024-W02 2024-W03"),
    ] {
        let [first, second, third] = periods;
        let table = inferred(&format!("Tid;Antal\n{first};1\n{second};2\n{third};3\n"));
        assert_eq!(table.default_chart().unwrap().labels.join(" "), labels);
    }
}

#[test]
fn a_line_does_not_join_different_things() {
    let schools = "Skola;Invigd;Elever\nEk;1961-08-20;310\nAl;1974-08-19;95\nBok;2003-01-07;540\n";
    assert_eq!(default(&inferred(schools)), "Each of Elever along Skola; all: 540 310 95");
}

#[test]
fn a_long_list_shows_its_twenty_largest() {
    let mut text = "Namn;Antal\n".to_owned();
    for number in 0..3_000 {
        // The counts are the numbers below 3,000 in a mixed order.
        writeln!(text, "Namn {number};{}", number * 7 % 3_000).unwrap();
    }
    let chart = offered(&inferred(&text));
    assert_eq!((chart.labels.len(), chart.found), (20, 3_000));
    assert_eq!(
        (chart.series[0].values[0], chart.series[0].values[19]),
        (Some(2999.0), Some(2980.0))
    );
}

#[test]
fn a_reader_may_choose_any_operation() {
    let table = inferred(&districts(|_, _| None));
    for (how, expected) in [
        (How::Sum, "Sum of Antal along År; all: 108 116 124"),
        (How::Mean, "Mean of Antal along År; all: 13.5 14.5 15.5"),
        (How::Median, "Median of Antal along År; all: 13.5 14.5 15.5"),
        (How::Count, "Count of rows along År; all: 8 8 8"),
    ] {
        let wish = Wish { how: Some(how), ..Wish::default() };
        assert_eq!(describe(chart(&table, &[], &wish)), expected);
    }
}

#[test]
fn the_publisher_chooses_the_default_chart_or_none() {
    let text = districts(|_, _| None);
    let with = |chart: Value| read_by(&text, json!({ "status": "confirmed", "chart": chart }));
    let none = with(json!({ "show": "none" }));
    assert_eq!(default(&none), "nothing");
    assert!(chart(&none, &[], &along("År")).is_some());

    let mean = json!({ "show": "chosen", "along": "År", "measure": "Antal", "operation": "mean" });
    assert_eq!(default(&with(mean.clone())), "Mean of Antal along År; all: 13.5 14.5 15.5");
    let filtered = chart(&with(mean.clone()), &[("Område__in", "Del 0,Del 1")], &Wish::default());
    assert_eq!(describe(filtered), "Mean of Antal along År; all: 10.5 11.5 12.5");
    assert_eq!(default(&read_by(&text, json!({ "chart": mean }))), "nothing", "not confirmed");

    let district = |measure: &str, name: &str| {
        with(json!({"show": "chosen", "along": "År", "measure": measure, "only": {"Område": name}}))
    };
    let third = district("Antal", "Del 3");
    assert_eq!(default(&third), "Each of Antal along År, Område is Del 3; all: 13 14 15");

    let other = chart(&third, &[("Område", "Del 1")], &Wish::default());
    assert_eq!(describe(other), "Each of Antal along År, Område is Del 1; all: 11 12 13");

    // A choice that names a missing value or column gives no chart.
    assert_eq!(default(&district("Antal", "Del 9")), "nothing");
    assert_eq!(default(&district("Borta", "Del 3")), "nothing");
}

#[test]
fn the_spec_of_a_chart_gives_the_same_chart() {
    let text = districts(|_, _| None);
    let table = inferred(&text);
    let sum = Wish { how: Some(How::Sum), ..Wish::default() };
    for wish in [along("År"), along("Område"), sum, Wish { by: Some("Område"), ..sum }] {
        let wished = chart(&table, &[], &wish).unwrap();
        let choice = ChartChoice::Chosen(wished.spec());
        let chosen = read_by(&text, json!({ "status": "confirmed", "chart": choice }));
        assert_eq!(chosen.default_chart(), Some(wished));
    }
}

#[test]
fn a_chart_from_another_node_is_checked() {
    let chart = offered(&inferred(&districts(|_, _| None)));
    let with = |field: &str, value: Value| {
        let mut changed = json!(chart);
        changed[field] = value;
        serde_json::from_value::<Chart>(changed).unwrap()
    };
    assert_eq!(with("from_a_later_version", json!([1])), chart);
    assert!(chart.is_sound() && !Chart::default().is_sound());

    // The real chart has three labels, six lines and 18 rows, and each change is inconsistent or
    // too long.
    for (field, value) in [
        ("labels", json!(["2022", "2023"])),
        ("labels", json!(["2022", "2023", "4".repeat(33)])),
        ("positions", json!([0, 2, 2])),
        ("step", Value::Null),
        ("unit", json!("m".repeat(2_000))),
        ("only", json!(vec![["a", "b"]; 17])),
        ("measure", Value::Null),
        ("rows", json!(24)),
    ] {
        assert!(!with(field, value).is_sound(), "{field}");
    }
    for value in [f64::NAN, f64::INFINITY, f64::MIN] {
        let mut broken = chart.clone();
        broken.series[0].values[0] = Some(value);
        assert!(!broken.is_sound(), "{value}");
    }
}

#[test]
fn roles_are_proposed_unless_they_are_stated() {
    let mut text = "Nr;Namn;Typ;Kommunkod;Läsår;lat;Medelinkomst\n".to_owned();
    for row in 1..8 {
        let kind = ["grund", "gymnasium"][row % 2];
        let income = 310_000 + row * 137;
        writeln!(text, "{row};Skola {row};{kind};0114;2023/24;57,{row};{income}").unwrap();
    }
    let roles = |table: &Table| -> Vec<String> {
        table.columns().iter().map(|column| format!("{:?}", column.proposed_role())).collect()
    };
    let expected = "Code Identifier Category Code Time Coordinate Measure";
    assert_eq!(roles(&inferred(&text)).join(" "), expected);
    assert_eq!(roles(&confirmed(&text, &[json!({ "name": "Typ", "role": "other" })]))[2], "Other");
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
    let table =
        inferred(&format!("Grupp;Antal\n{};1\n", [&totals[..], &parts].concat().join(";1\n")));
    let mut offered = table.columns()[0].likely_totals();
    offered.sort_unstable();
    assert_eq!(offered, totals);
}

fn sum_along(column: &str) -> Wish<'_> {
    Wish { how: Some(How::Sum), ..along(column) }
}

#[test]
fn a_total_beside_some_of_its_parts_gives_a_warning() {
    let text = districts(|_, _| None) + "2022;Riket;1000\n2023;Riket;1100\n2024;Riket;1200\n";
    assert_eq!(default(&confirmed(&text, &[summed("Antal", "within_periods")])), "nothing");
    let sums = chart(&inferred(&text), &[], &sum_along("År")).unwrap();
    let remedy = &sums.warnings[0].remedies[0];
    assert_eq!((&*remedy.parameter, &*remedy.value), ("Område__exact", "Riket"));

    let text = "Kön;Ort;Antal\nTotalt;Aby;100\nKvinnor;Aby;40\nTotalt;Bby;200\nKvinnor;Bby;90\n";
    let sums = chart(&inferred(text), &[], &sum_along("Ort")).unwrap();
    assert_eq!(sums.warnings[0].code, "includes-totals");
    assert_eq!(describe(Some(sums)), "Sum of Antal along Ort; all: 290 140");
}

#[test]
fn timestamps_belong_to_the_day_that_they_are_written_with() {
    let days = inferred("Tid;Antal\n2024-06-01T00:00:00+02:00;5\n2024-06-02T00:00:00+02:00;7\n");
    assert_eq!(days.default_chart().unwrap().labels, ["2024-06-01", "2024-06-02"]);
    let text = "Tid;Belopp\n2024-05-10T12:00:00+02:00;1\n2024-06-01T00:30:00+02:00;10\n\
        2024-06-15T12:00:00+02:00;100\n2024-07-01T01:00:00+02:00;1000\n";
    let table = confirmed(text, &[summed("Belopp", "always")]);
    assert_eq!(default(&table), "Sum of Belopp along Tid; all: 1 110 1000");
}

#[test]
fn the_repeated_hour_at_the_end_of_summer_time_has_two_points() {
    let text = "Tid;Antal\n2024-10-27T01:00+02:00;1\n2024-10-27T02:00+02:00;2\n\
        2024-10-27T02:00+01:00;4\n2024-10-27T03:00+01:00;8\n";
    for table in [inferred(text), confirmed(text, &[summed("Antal", "always")])] {
        let chart = table.default_chart().unwrap();
        assert_eq!(chart.labels, [1, 2, 2, 3].map(|hour| format!("2024-10-27 0{hour}:00")));
        assert_eq!(describe(Some(chart)), "Each of Antal along Tid; all: 1 2 4 8");
    }
}

#[test]
fn a_week_belongs_to_the_month_of_its_thursday() {
    let mut text = "Vecka;Antal\n".to_owned();
    for (year, week) in (2012..2021).flat_map(|year| (1..53).map(move |week| (year, week))) {
        writeln!(text, "{year}-W{week:02};{}", year - 2010).unwrap();
    }
    let months = confirmed(&text, &[summed("Antal", "always")]).default_chart().unwrap();
    // January 2020 has five Thursdays, and each week of that year has the value 10.
    assert_eq!((&*months.labels[96], months.series[0].values[96]), ("2020-01", Some(50.0)));
}

#[test]
fn a_sum_of_indicators_has_a_warning_whether_or_not_the_schema_is_confirmed() {
    let text = "Ort;Indikator;Värde\nAby;Invånare;1000\nAby;Skattesats;32\nBby;Invånare;2000\n\
        Bby;Skattesats;31\n";
    for table in [inferred(text), confirmed(text, &[summed("Värde", "never")])] {
        let sums = chart(&table, &[], &sum_along("Ort")).unwrap();
        assert_eq!((&*sums.warnings[0].code, sums.rows), ("mixed-categories", 4));
    }
}

#[test]
fn a_sum_with_an_absent_row_is_marked() {
    let text = districts(|_, _| None).replace("2023;Del 5;16\n", "");
    let within = confirmed(&text, &[summed("Antal", "within_periods")]).default_chart();
    for sums in [within, chart(&inferred(&text), &[], &sum_along("År"))] {
        assert_eq!(sums.as_ref().unwrap().series[0].incomplete, [1]);
        assert_eq!(describe(sums), "Sum of Antal along År; all: 108 100 124");
    }
    let ledger = confirmed(&text, &[summed("Antal", "always")]);
    assert_eq!(default(&ledger), "Sum of Antal along År; all: 108 100 124");
}

#[test]
fn periods_are_kept_apart_or_named() {
    let text = "Ort;År;Invånare\nAby;2023;100\nBby;2023;200\nAby;2024;110\nBby;2024;210\n";
    let sum = json!({"show": "chosen", "along": "Ort", "measure": "Invånare", "operation": "sum"});
    let latest = read_by(text, json!({ "status": "confirmed", "chart": sum })).default_chart();
    assert_eq!(latest.as_ref().unwrap().mixed_periods, None);
    assert_eq!(describe(latest), "Each of Invånare along Ort, År is 2024; all: 210 110");

    let table =
        inferred("Ort;År;Invånare\nAby;1990;100\nBby;2024;200\nCby;2024;150\nDby;2024;170\n");
    let periods = table.default_chart().unwrap().mixed_periods;
    assert_eq!(periods, Some(("År".into(), "1990".into(), "2024".into())));
}

#[test]
fn sums_are_exact() {
    // As floats, 0.1 + 0.2 is 0.30000000000000004, and the 0.01 beside 900 trillion is lost.
    let table = inferred(
        "Ort;Belopp\nAlby;0,10\nAlby;0,20\n\
        Berga;900000000000000,00\nBerga;0,01\nBerga;-900000000000000,00\n",
    );
    assert_eq!(
        describe(chart(&table, &[], &sum_along("Ort"))),
        "Sum of Belopp along Ort; all: 0.3 0.01"
    );
}

#[test]
fn a_table_that_does_not_fit_in_memory_has_charts() {
    const ROWS: u64 = 40_000;
    let filler = "x".repeat(usize::try_from(LOADED_BYTES_MAX / ROWS).unwrap());
    let mut text = "År;Ort;Belopp;Text\n".to_owned();
    for row in 0..ROWS {
        let (place, amount) = if row % 2 == 0 { ("Alby", "0,10") } else { ("Berga", "0,30") };
        writeln!(text, "{};{place};{amount};{row} {filler}", 2021 + row / 10_000).unwrap();
    }
    let file = TableFile::of(&confirmed(&text, &[summed("Belopp", "always")]));
    assert!(!file.fits_in_memory());
    let chart = |filters: &[(&str, &str)], wish: &Wish<'_>| {
        let rows = file.matching_rows(&Query::parse(filters.iter().copied()).unwrap()).unwrap();
        describe(file.chart(&rows, wish).unwrap())
    };
    assert_eq!(
        chart(&[], &Wish::default()),
        "Sum of Belopp along År; Berga: 1500 1500 1500 1500; Alby: 500 500 500 500"
    );
    let median = Wish { how: Some(How::Median), ..along("Ort") };
    assert_eq!(
        chart(&[("År", "2023")], &median),
        "Median of Belopp along Ort, År is 2023; all: 0.3 0.1"
    );
}

#[test]
fn a_table_with_as_many_rows_as_a_chart_has_points_gets_a_default_chart() {
    let readings = |years: u32| {
        let mut text = "År;Plats;Halt\n".to_owned();
        for year in 1600..1600 + years {
            for place in ["Aby", "Beby", "Ceby", "Deby", "Eby", "Efby"] {
                writeln!(text, "{year};{place};{},5", year % 7).unwrap();
            }
        }
        inferred(&text).default_chart().map(|chart| chart.rows)
    };
    // Six places in 400 years give exactly the limit of 2,400 points.
    assert_eq!(readings(400), Some(dela_tables::limits::CHART_POINTS_MAX));
    assert_eq!(readings(401), None);
}
