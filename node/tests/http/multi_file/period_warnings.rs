//! What readers see of a table's stated periods, and of snapshots.

use core::fmt::Write as _;

use super::*;
use crate::http::mcp;

const ABOUT_PERIODS: [&str; 4] =
    ["missing-months", "partial-period", "overlapping-periods", "sum-over-periods"];

/// Returns a payment on each of a month's first days. `Plogen` is paid in January and April.
fn ledger(month: u32, days: u32) -> String {
    let mut text = HEADER.to_owned();
    for day in 1..=days {
        let supplier = if day == 1 && month % 3 == 1 { "Plogen" } else { "Taxi AB" };
        writeln!(text, "2025-{month:02}-{day:02};{supplier};Inköp;{}", 100 * month + day).unwrap();
    }
    text
}

/// Returns four schools. Each has one more pupil for every year after 2020.
fn schools(year: u32) -> String {
    let mut text = "Skola;Område;Elever\n".to_owned();
    for (place, school) in (1..).zip(["Alm;Norr", "Ek;Norr", "Lind;Söder", "Tall;Söder"]) {
        writeln!(text, "{school};{}", 100 * place + year - 2020).unwrap();
    }
    text
}

impl<'a> Dataset<'a> {
    /// Shares files that are named after their periods, and states those.
    async fn dated(node: &'a Node, statement: Value, files: &[(&str, String)]) -> Self {
        let dataset = Self::new(node, "dated").await;
        let mut change = statement;
        for (period, content) in files {
            dataset.add(&format!("{period}.csv"), content.clone()).await;
            change["period_of"][format!("{period}.csv")] = json!(period);
        }
        dataset.change(change).await;
        dataset
    }

    async fn monthly(node: &'a Node, files: &[(&str, String)]) -> Self {
        Self::dated(node, json!({ "periods": "month" }), files).await
    }

    async fn snapshots(node: &'a Node, content: impl Fn(u32) -> String) -> Self {
        let files = [("2021", content(2021)), ("2022", content(2022)), ("2023", content(2023))];
        Self::dated(node, json!({ "periods": "year", "snapshots": true }), &files).await
    }

    /// Returns the codes of a query's warnings about periods.
    async fn about_periods(self, query: &str) -> String {
        let mut codes = codes(&self.rows(&query.replace('å', "%C3%A5")).await);
        codes.retain(|code| ABOUT_PERIODS.contains(&code.as_str()));
        codes.join(" ")
    }

    async fn web(self, form: &str, query: &str) -> String {
        let query = query.replace('å', "%C3%A5").replace('ö', "%C3%B6");
        let answer = get(self.node, &format!("/dataset/{}/{form}?lang=en&{query}", self.id)).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
        answer.text()
    }

    /// Returns the lines of a chart's CSV, without the header.
    async fn points(self, query: &str) -> Vec<String> {
        self.web("chart.csv", query).await.lines().skip(1).map(str::to_owned).collect()
    }
}

#[tokio::test]
async fn stray_dates_neither_hide_a_missing_month_nor_cause_a_warning() {
    let node = empty_node();
    // February's file has two rows with other dates, one of them in the missing March.
    let strays = "2025-03-03;Taxi AB;Inköp;7\n2023-06-09;Taxi AB;Inköp;8\n";
    let files = [
        ("2025-01", ledger(1, 28)),
        ("2025-02", ledger(2, 28) + strays),
        ("2025-04", ledger(4, 28)),
    ];
    let table = Dataset::monthly(&node, &files).await;

    let sum = table.rows("Belopp__sum").await;
    assert_eq!(sum["basis"][0]["days"], json!(["2025-01-01/2025-02-28", "2025-04-01/2025-04-30"]));
    assert_warns(&sum, "missing-months", &["2025-03"]);
    for (query, expected) in [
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
        assert_eq!(table.about_periods(query).await, expected, "{query}");
    }

    for form in ["table", "embed"] {
        let page = table.web(form, "Leverantör__groupby&Belopp__sum").await;
        assert_contains_all(
            &page,
            &["Periods included: 2025-01 – 2025-02, 2025-04.", "Missing: 2025-03"],
        );
    }
}

#[tokio::test]
async fn a_calendar_reaches_a_ledger_without_dates_and_keeps_its_version() {
    let node = empty_node();
    let table = Dataset::new(&node, "undated").await;
    for (name, rent) in [("a.csv", 100), ("b.csv", 200), ("c.csv", 300)] {
        table.add(name, format!("Lokal;Belopp\nSkolan;{rent}\nBadet;{}\n", rent + 5)).await;
    }
    let before = table.rows("Belopp__sum").await;
    assert!(before["version"].is_string());

    for ([a, b, c], expected) in [
        (["2025-01", "2025-02", "2025-03"], ""),
        (["2025-01", "2025-02", "2025-04"], "missing-months"),
        (["2025-01", "2025-02-01/2025-02-12", "2025-03"], "partial-period"),
        (["2025-01", "2025-02", "2025-03"], ""),
    ] {
        let periods = json!({ "a.csv": a, "b.csv": b, "c.csv": c });
        table.change(json!({ "periods": "month", "period_of": periods })).await;
        assert_eq!(table.about_periods("Belopp__sum").await, expected, "{b} {c}");
        assert_eq!(table.rows("Belopp__sum").await["version"], before["version"]);
    }
    let days = table.rows("Belopp__sum").await["basis"][0]["days"].take();
    assert_eq!(days, json!(["2025-01-01/2025-03-31"]));
}

#[tokio::test]
async fn a_doubled_month_warns_only_the_queries_that_have_both_files() {
    let node = empty_node();
    let table = Dataset::new(&node, "doubled").await;
    for (name, month) in [("2025-01.csv", 1), ("2025-02.csv", 2), ("2025-02-ny.csv", 2)] {
        let content = ledger(month, 28).replace("Inköp", name);
        table.add(name, content).await;
    }
    table.change(json!({ "periods": "month" })).await;

    let sum = table.rows("Belopp__sum").await;
    assert_warns(&sum, "overlapping-periods", &["2025-02.csv", "2025-02-ny.csv"]);
    for query in ["Datum=2025-01", "source_file__differs=2025-02.csv"] {
        assert_eq!(table.about_periods(&format!("Belopp__sum&{query}")).await, "", "{query}");
    }
}

#[tokio::test]
async fn a_date_that_does_not_follow_the_calendar_selects_no_period() {
    let node = empty_node();
    let grants = |amount: u32| format!("Född;Belopp\n1950-03-01;{amount}\n1961-07-09;5\n");
    let table = Dataset::monthly(&node, &[("2025-01", grants(10)), ("2025-03", grants(20))]).await;
    assert_eq!(table.about_periods("Belopp__sum&Född=1950").await, "missing-months");
}

#[tokio::test]
async fn a_line_is_zero_in_a_whole_month_and_has_a_gap_in_a_missing_one() {
    let node = empty_node();
    let files =
        [("2025-01", ledger(1, 28)), ("2025-02", ledger(2, 28)), ("2025-04", ledger(4, 28))];
    let table = Dataset::monthly(&node, &files).await;
    let points = table.points("Leverantör=Plogen&Datum__groupby=month&Belopp__sum").await;
    assert_eq!(points, ["2025-01,101", "2025-02,0", "2025-03,", "2025-04,401"]);
}

#[tokio::test]
async fn the_api_has_all_snapshots_and_warns_of_sums_and_counts_across_them() {
    let node = empty_node();
    let table = Dataset::snapshots(&node, schools).await;

    let all = table.rows("").await;
    assert_eq!((&all["total"], &all["rows"][0]["source_period"]), (&json!(12), &json!(2021)));
    for (query, expected) in [
        ("", ""),
        ("Elever__sum", "sum-over-periods"),
        ("__count&Område__groupby", "sum-over-periods"),
        ("Elever__avg", ""),
        ("Elever__sum&source_period=2022", ""),
        ("Elever__sum&source_period__groupby", ""),
        ("__count&source_file__groupby", ""),
    ] {
        assert_eq!(table.about_periods(query).await, expected, "{query}");
    }
    let sum = table.rows("Elever__sum").await;
    assert_warns(&sum, "sum-over-periods", &["source_period__exact", "2023"]);

    let arguments = json!({ "dataset": table.id, "aggregates": [{ "function": "count" }] });
    assert_contains_all(
        &mcp::call_tool(&node, "query_rows", arguments).await.to_string(),
        &["sum-over-periods"],
    );
}

#[tokio::test]
async fn snapshots_use_their_own_year_and_are_no_copies_of_each_other() {
    let node = empty_node();
    let with_year = |year| format!("År;Skola;Elever\n{year};Alm;100\n{year};Ek;200\n");
    let table = Dataset::snapshots(&node, with_year).await;
    let all = table.rows("").await;
    assert_eq!(field_of_each(&all["columns"], "name"), ["År", "Skola", "Elever", "source_file"]);
    assert_eq!(table.about_periods("__count").await, "sum-over-periods");

    let node = empty_node();
    // This register is the same every year, and already has a column named `source_period`.
    let register = "Skola;Startdatum;source_period;Belopp\nAlm;1990-08-20;a;1\nEk;1995-08-21;b;2\nLind;2001-08-20;c;4\n";
    let unchanged = Dataset::snapshots(&node, |_| register.to_owned()).await;
    let counts = unchanged.rows("source_period_2__groupby&__count").await;
    assert_eq!((&counts["total"], codes(&counts)), (&json!(3), Vec::new()));
}

#[tokio::test]
async fn pages_open_on_the_latest_snapshot_and_add_no_periods_up() {
    let node = empty_node();
    let table = Dataset::snapshots(&node, schools).await;

    let latest = table.web("table", "").await;
    assert_contains_all(
        &latest,
        &["4 rows", "from the latest period", "source_period__exact=2023"],
    );
    assert_contains_all(
        &table.web("table", "_period=2021").await,
        &["4 rows", "source_period__exact=2021"],
    );
    assert_contains_all(&table.web("table", "_period=all").await, &["12 rows", "from all periods"]);

    let by_area = "Område__groupby&Elever__sum";
    // In 2023, Norr has 103 + 203 pupils and Söder has 303 + 403.
    assert_eq!(table.points(by_area).await, ["Norr,306", "Söder,706"]);
    assert_eq!(table.points(&format!("{by_area}&_period=2021")).await, ["Norr,302", "Söder,702"]);
    assert_contains_all(
        &table.web("embed", by_area).await,
        &["from the latest period", "All periods"],
    );
    let by_year = table.web("table", "source_period__groupby&Elever__sum").await;
    assert!(by_year.contains("3 groups") && !by_year.contains("id=\"total\""));

    let line = table.points("").await;
    assert_eq!(line.iter().map(|point| &point[..4]).collect::<Vec<_>>(), ["2021", "2022", "2023"]);
    let bars = table.points("_period=all&_along=Område&_measure=Elever__sum").await;
    assert_eq!(bars, ["Söder,706", "Norr,306"]);
}

#[tokio::test]
async fn files_are_periods_if_a_sum_must_stay_within_one_and_nothing_else_dates_the_rows() {
    let node = empty_node();
    let table = Dataset::new(&node, "pupils").await;
    for year in [2021, 2022] {
        table.add(&format!("{year}.csv"), schools(year)).await;
    }
    let pupils = json!({ "name": "Elever", "type": "number", "dela:summing": "within_periods" });
    let schema = json!({ "fields": [{ "name": "Skola" }, { "name": "Område" }, pupils] });
    let path = table.path("/schema?_file=2022.csv");
    expect_json(
        &send_as_operator(&node, "PUT", &path, "application/json", &schema.to_string()).await,
    );

    assert_eq!(table.about_periods("Elever__sum").await, "sum-over-periods");
    assert_eq!(table.about_periods("Elever__sum&source_file__groupby").await, "");
    assert_eq!(table.about_periods("__count").await, "");
    assert!(!table.web("table", "Område=Norr").await.contains("id=\"total\""));
    let bars = table.points("_along=Område&_measure=Elever__sum").await;
    // The bars are those of the last file, 2022.
    assert_eq!(bars, ["Söder,704", "Norr,304"]);
}

#[tokio::test]
async fn a_map_has_the_places_of_the_latest_snapshot() {
    let node = empty_node();
    let places =
        |year| format!("Namn;Latitud;Longitud\nBad{year};59,3312;18,0611\nUdden;59,4012;18,1022\n");
    let table = Dataset::snapshots(&node, places).await;
    let embed = table.web("embed", "").await;
    let dataset = get(&node, &format!("/dataset/{}?lang=en", table.id)).await.text();
    for page in [embed, dataset] {
        assert_contains_all(&page, &["Bad2023", "the latest period"]);
        assert!(!page.contains("Bad2022"));
    }
}
