//! What readers see of a table's stated periods, and of snapshots.

use core::fmt::Write as _;

use super::*;

const PERIOD_WARNINGS: [&str; 4] =
    ["missing-months", "partial-period", "overlapping-periods", "sum-over-periods"];

/// Returns a payment on each of a month's first 28 days, whose amount is `100 × month + day`.
/// `Plogen` is paid only on 1 January and 1 April.
fn daily_payments(month: u32) -> String {
    let mut text = HEADER.to_owned();
    for day in 1..=28 {
        let supplier = if day == 1 && month % 3 == 1 { "Plogen" } else { "Taxi AB" };
        writeln!(text, "2025-{month:02}-{day:02};{supplier};Inköp;{}", 100 * month + day).unwrap();
    }
    text
}

/// Returns two schools in Norr and two in Söder. Each gains one pupil a year.
fn four_schools(year: u32) -> String {
    let mut text = "Skola;Område;Elever\n".to_owned();
    for (place, school) in (1..).zip(["Alm;Norr", "Ek;Norr", "Lind;Söder", "Tall;Söder"]) {
        writeln!(text, "{school};{}", 100 * place + year - 2020).unwrap();
    }
    text
}

/// Returns the chart's point for the pupils of [`four_schools`] in Norr.
fn pupils_in_norr(year: u32) -> String {
    format!("Norr,{}", 100 + 200 + 2 * (year - 2020))
}

fn pupils_in_soder(year: u32) -> String {
    format!("Söder,{}", 300 + 400 + 2 * (year - 2020))
}

impl<'a> Dataset<'a> {
    /// Shares files that are named after their periods, and states those.
    async fn with_stated_periods(
        node: &'a Node,
        statement: Value,
        files: &[(&str, String)],
    ) -> Self {
        let dataset = Self::new(node, "dated").await;
        let mut change = statement;
        for (period, content) in files {
            dataset.upload_part(&format!("{period}.csv"), content.clone()).await;
            change["period_of"][format!("{period}.csv")] = json!(period);
        }
        dataset.change_tables(change).await;
        dataset
    }

    async fn with_stated_months(node: &'a Node, files: &[(&str, String)]) -> Self {
        Self::with_stated_periods(node, json!({ "periods": "month" }), files).await
    }

    async fn with_snapshots_2021_to_2023(node: &'a Node, content: impl Fn(u32) -> String) -> Self {
        let files = [("2021", content(2021)), ("2022", content(2022)), ("2023", content(2023))];
        Self::with_stated_periods(node, json!({ "periods": "year", "snapshots": true }), &files)
            .await
    }

    /// Returns the codes of a query's warnings about periods, separated by spaces.
    async fn period_warnings(self, query: &str) -> String {
        let mut codes = warning_codes(&self.query(query).await);
        codes.retain(|code| PERIOD_WARNINGS.contains(&code.as_str()));
        codes.join(" ")
    }

    /// Returns the lines of a chart's CSV, without the header.
    async fn chart_points(self, query: &str) -> Vec<String> {
        self.page(&format!("chart.csv?{query}")).await.lines().skip(1).map(str::to_owned).collect()
    }
}

/// Only a table page with a row of totals has this attribute.
const TOTAL_ROW: &str = "id=\"total\"";

#[tokio::test]
async fn stray_dates_neither_hide_a_missing_month_nor_cause_a_warning() {
    let node = empty_node();
    let stray_rows = "2025-03-03;Taxi AB;Inköp;7\n2023-06-09;Taxi AB;Inköp;8\n";
    let files = [
        ("2025-01", daily_payments(JANUARY)),
        ("2025-02", daily_payments(FEBRUARY) + stray_rows),
        ("2025-04", daily_payments(APRIL)),
    ];
    let table = Dataset::with_stated_months(&node, &files).await;

    let sum = table.query("Belopp__sum").await;
    assert_eq!(sum["basis"][0]["days"], json!(["2025-01-01/2025-02-28", "2025-04-01/2025-04-30"]));
    assert_warns(&sum, "missing-months", &["2025-03"]);

    // Only a query that spans March is warned.
    for (query, expected_warnings) in [
        ("", "missing-months"),
        ("Belopp__sum&Datum__groupby=month", "missing-months"),
        ("Belopp__sum&Datum__groupby=month&Datum__less=2025-02", ""),
        ("Belopp__sum&Datum__groupby=year", "missing-months partial-period"),
        ("Belopp__sum&Datum=2025-03-20", "missing-months"),
        ("Belopp__sum&Datum=2025-04", ""),
        ("Belopp__sum&source_file=2025-02.csv", ""),
        ("Belopp__sum&source_file__differs=2025-02.csv", ""),
        ("Belopp__sum&source_file__differs=2025-01.csv", "missing-months"),
    ] {
        assert_eq!(table.period_warnings(query).await, expected_warnings, "{query}");
    }

    for view in ["table", "embed"] {
        let page = table.page(&format!("{view}?Leverantör__groupby&Belopp__sum")).await;
        assert_contains_all(
            &page,
            &["Periods included: 2025-01 – 2025-02, 2025-04.", "Missing: 2025-03"],
        );
    }
}

#[tokio::test]
async fn stated_periods_change_the_warnings_of_an_undated_table_but_not_its_version() {
    let node = empty_node();
    let table = Dataset::new(&node, "undated").await;
    for (name, rent) in [("a.csv", 100), ("b.csv", 200), ("c.csv", 300)] {
        table.upload_part(name, format!("Lokal;Belopp\nSkolan;{rent}\nBadet;{}\n", rent + 5)).await;
    }
    let version = table.query("Belopp__sum").await["version"].take();
    assert!(version.is_string());

    for (period_of_b, period_of_c, expected_warnings) in [
        ("2025-02", "2025-03", ""),
        ("2025-02", "2025-04", "missing-months"),
        ("2025-02-01/2025-02-12", "2025-03", "partial-period"),
        ("2025-02", "2025-03", ""),
    ] {
        let periods = json!({ "a.csv": "2025-01", "b.csv": period_of_b, "c.csv": period_of_c });
        table.change_tables(json!({ "periods": "month", "period_of": periods })).await;

        assert_eq!(table.period_warnings("Belopp__sum").await, expected_warnings, "{periods}");
        assert_eq!(table.query("Belopp__sum").await["version"], version);
    }

    let final_sum = table.query("Belopp__sum").await;
    assert_eq!(final_sum["basis"][0]["days"], json!(["2025-01-01/2025-03-31"]));
}

#[tokio::test]
async fn a_doubled_month_warns_only_the_queries_that_have_both_files() {
    let node = empty_node();
    let table = Dataset::new(&node, "doubled").await;
    for (name, month) in
        [("2025-01.csv", JANUARY), ("2025-02.csv", FEBRUARY), ("2025-02-ny.csv", FEBRUARY)]
    {
        let with_distinct_rows = daily_payments(month).replace("Inköp", name);
        table.upload_part(name, with_distinct_rows).await;
    }
    table.change_tables(json!({ "periods": "month" })).await;

    let sum_of_all = table.query("Belopp__sum").await;
    assert_warns(&sum_of_all, "overlapping-periods", &["2025-02.csv", "2025-02-ny.csv"]);
    assert_eq!(table.period_warnings("Belopp__sum&Datum=2025-01").await, "");
    assert_eq!(table.period_warnings("Belopp__sum&source_file__differs=2025-02.csv").await, "");
}

#[tokio::test]
async fn a_filter_on_dates_of_birth_does_not_hide_a_missing_month() {
    let node = empty_node();
    let grants = |amount: u32| format!("Född;Belopp\n1950-03-01;{amount}\n1961-07-09;5\n");
    let without_february = [("2025-01", grants(10)), ("2025-03", grants(20))];
    let table = Dataset::with_stated_months(&node, &without_february).await;

    let warnings = table.period_warnings("Belopp__sum&Född=1950").await;

    assert_eq!(warnings, "missing-months");
}

#[tokio::test]
async fn a_line_is_zero_in_a_month_without_matches_but_has_a_gap_in_a_missing_month() {
    let node = empty_node();
    let without_march = [
        ("2025-01", daily_payments(JANUARY)),
        ("2025-02", daily_payments(FEBRUARY)),
        ("2025-04", daily_payments(APRIL)),
    ];
    let table = Dataset::with_stated_months(&node, &without_march).await;

    // Plogen is paid 101 in January and 401 in April.
    let points = table.chart_points("Leverantör=Plogen&Datum__groupby=month&Belopp__sum").await;

    assert_eq!(points, ["2025-01,101", "2025-02,0", "2025-03,", "2025-04,401"]);
}

#[tokio::test]
async fn the_api_warns_of_sums_and_counts_across_snapshots() {
    let node = empty_node();
    let table = Dataset::with_snapshots_2021_to_2023(&node, four_schools).await;

    let all = table.all_rows().await;
    assert_eq!(all["total"], 3 * 4);
    assert_eq!(all["rows"][0]["source_period"], 2021);

    for (query, expected_warnings) in [
        ("", ""),
        ("Elever__sum", "sum-over-periods"),
        ("__count&Område__groupby", "sum-over-periods"),
        ("Elever__avg", ""),
        ("Elever__sum&source_period=2022", ""),
        ("Elever__sum&source_period__groupby", ""),
        ("__count&source_file__groupby", ""),
    ] {
        assert_eq!(table.period_warnings(query).await, expected_warnings, "{query}");
    }
    let sum = table.query("Elever__sum").await;
    assert_warns(&sum, "sum-over-periods", &["source_period__exact", "2023"]);

    let count = json!({ "dataset": table.id, "aggregates": [{ "function": "count" }] });
    let for_assistant = mcp::call_tool(&node, "query_rows", count).await;
    assert_contains_all(&for_assistant.to_string(), &["sum-over-periods"]);
}

#[tokio::test]
async fn snapshots_with_their_own_year_get_no_column_for_the_period() {
    let node = empty_node();
    let with_year_column = |year| format!("År;Skola;Elever\n{year};Alm;100\n{year};Ek;200\n");

    let table = Dataset::with_snapshots_2021_to_2023(&node, with_year_column).await;

    let columns = field_of_each(&table.all_rows().await["columns"], "name");
    assert_eq!(columns, ["År", "Skola", "Elever", "source_file"]);
    assert_eq!(table.period_warnings("__count").await, "sum-over-periods");
}

#[tokio::test]
async fn equal_snapshots_are_not_taken_for_copies_of_each_other() {
    let node = empty_node();
    let register = "Skola;Startdatum;source_period;Belopp\n\
        Alm;1990-08-20;a;1\nEk;1995-08-21;b;2\nLind;2001-08-20;c;4\n";
    let table = Dataset::with_snapshots_2021_to_2023(&node, |_year| register.to_owned()).await;

    // The files have a column `source_period`, so that of the table is `source_period_2`.
    let rows_per_year = table.query("source_period_2__groupby&__count").await;

    assert_eq!(rows_per_year["total"], 3);
    assert_no_warnings(&rows_per_year);
}

#[tokio::test]
async fn pages_show_the_latest_snapshot_instead_of_adding_them_up() {
    let node = empty_node();
    let table = Dataset::with_snapshots_2021_to_2023(&node, four_schools).await;

    let by_default = table.page("table").await;
    assert_contains_all(
        &by_default,
        &["4 rows", "from the latest period", "source_period__exact=2023"],
    );
    let chosen_year = table.page("table?_period=2021").await;
    assert_contains_all(&chosen_year, &["4 rows", "source_period__exact=2021"]);
    let all_years = table.page("table?_period=all").await;
    assert_contains_all(&all_years, &["12 rows", "from all periods"]);

    let sums_by_year = table.page("table?source_period__groupby&Elever__sum").await;
    assert_contains_all(&sums_by_year, &["3 groups"]);
    assert!(!sums_by_year.contains(TOTAL_ROW));

    assert_charts_add_no_snapshots_up(table).await;
}

async fn assert_charts_add_no_snapshots_up(table: Dataset<'_>) {
    let by_area = "Område__groupby&Elever__sum";
    assert_eq!(table.chart_points(by_area).await, [pupils_in_norr(2023), pupils_in_soder(2023)]);
    let chosen_year = table.chart_points(&format!("{by_area}&_period=2021")).await;
    assert_eq!(chosen_year, [pupils_in_norr(2021), pupils_in_soder(2021)]);
    let embedded = table.page(&format!("embed?{by_area}")).await;
    assert_contains_all(&embedded, &["from the latest period", "All periods"]);

    let default_chart = table.chart_points("").await;
    let years: Vec<_> = default_chart.iter().map(|point| &point[..4]).collect();
    assert_eq!(years, ["2021", "2022", "2023"]);
    let bars = table.chart_points("_period=all&_along=Område&_measure=Elever__sum").await;
    assert_eq!(bars, [pupils_in_soder(2023), pupils_in_norr(2023)]);
}

#[tokio::test]
async fn undated_files_are_the_periods_of_a_column_that_is_summed_only_within_periods() {
    let node = empty_node();
    let table = Dataset::new(&node, "pupils").await;
    table.upload_part("2021.csv", four_schools(2021)).await;
    table.upload_part("2022.csv", four_schools(2022)).await;
    let pupils = json!({ "name": "Elever", "type": "number", "dela:summing": "within_periods" });
    let schema = json!({ "fields": [{ "name": "Skola" }, { "name": "Område" }, pupils] });

    table.set_schema_of("2022.csv", &schema).await;

    assert_eq!(table.period_warnings("Elever__sum").await, "sum-over-periods");
    assert_eq!(table.period_warnings("Elever__sum&source_file__groupby").await, "");
    assert_eq!(table.period_warnings("__count").await, "");
    assert!(!table.page("table?Område=Norr").await.contains(TOTAL_ROW));
    let bars = table.chart_points("_along=Område&_measure=Elever__sum").await;
    assert_eq!(bars, [pupils_in_soder(2022), pupils_in_norr(2022)]);
}

#[tokio::test]
async fn a_map_has_the_places_of_the_latest_snapshot() {
    let node = empty_node();
    let places =
        |year| format!("Namn;Latitud;Longitud\nBad{year};59,3312;18,0611\nUdden;59,4012;18,1022\n");

    let table = Dataset::with_snapshots_2021_to_2023(&node, places).await;

    for page in [table.page("embed").await, table.front_page().await] {
        assert_contains_all(&page, &["Bad2023", "the latest period"]);
        assert!(!page.contains("Bad2022"));
    }
}
