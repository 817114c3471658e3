//! One answer in every interface: its conditions, its warnings, its charts and its downloads.

use core::fmt::Write as _;

use axum::http::StatusCode;
use serde_json::{Value, json};

use super::ckan::{ckan_result, post_json, url_encode};
use super::combined::field_of_each;
use super::file_distributions::publish_empty_dataset;
use super::fixture::{Node, empty_node};
use super::requests::{assert_contains_all, expect_json};
use super::{Answer, get, send_as_operator};

/// The first page of an API's response, which has one of two rows.
const FIRST_PAGE: &str = r#"{"resultCount": 2, "results": [{"ort": "Aby", "belopp": 10}]}"#;

/// A dataset with one file.
struct Shared {
    node: Node,
    id: String,
}

impl Shared {
    /// `name` may be followed by further parameters of the upload.
    async fn new(name: &str, content: &str) -> Self {
        let node = empty_node();
        let id = publish_empty_dataset(&node, "tabell").await;
        let path = format!("/api/v1/datasets/{id}/files?name={name}");
        expect_json(
            &send_as_operator(&node, "POST", &path, "application/octet-stream", content).await,
        );
        Self { node, id }
    }

    async fn api(&self, query: &str) -> Answer {
        get(&self.node, &format!("/api/v1/datasets/{}/rows?{query}", self.id)).await
    }

    /// Requests the table's page, its embed or the numbers of its chart, in English.
    async fn web(&self, form: &str, query: &str) -> Answer {
        get(&self.node, &format!("/dataset/{}/{form}?lang=en&{query}", self.id)).await
    }

    async fn ckan(&self, mut arguments: Value) -> Answer {
        let package = ckan_result(&self.node, &format!("package_show?id={}", self.id)).await;
        arguments["resource_id"] = package["resources"][0]["id"].clone();
        post_json(&self.node, "/api/3/action/datastore_search", &arguments).await
    }

    async fn rowstore(&self, query: &str) -> Answer {
        get(&self.node, &format!("/rowstore/dataset/{}/json?{query}", self.id)).await
    }

    /// Returns the lines of a chart's numbers, without their headings.
    async fn chart(&self, query: &str) -> Vec<String> {
        let numbers = self.web("chart.csv", query).await;
        assert_eq!(numbers.status, StatusCode::OK, "{}", numbers.text());
        numbers.text().lines().skip(1).map(str::to_owned).collect()
    }
}

/// Returns the URLs of the API that a page links to or shows.
fn download_urls(page: &str) -> Vec<String> {
    let page = page.replace("&amp;", "&").replace("&quot;", "\"");
    let urls = page.split("/api/v1/datasets/").skip(1);
    urls.filter_map(|rest| rest.split(['"', '\'', '<', '#']).next()).map(str::to_owned).collect()
}

/// Returns payments on every day of 2025 up to 5 December. `Plogen` is paid only in two months.
fn ledger() -> String {
    let mut text = "datum,mottagare,belopp,konto\n".to_owned();
    for month in 1..=12 {
        for day in 1..=if month == 12 { 5 } else { 28 } {
            writeln!(text, "2025-{month:02}-{day:02},Bolag {},{},Hyra", day % 3, 100 * month + day)
                .unwrap();
        }
    }
    text + "2025-02-10,Plogen,500,Snö\n2025-02-20,Plogen,100,Snö\n2025-05-10,Plogen,700,Snö\n2025-05-11,Plogen,1,Snö\n"
}

#[tokio::test]
async fn every_interface_refuses_a_partial_table_on_request() {
    let table = Shared::new("sida.json", FIRST_PAGE).await;

    for condition in ["_complete", "_strict"] {
        let query = format!("{condition}=true");
        let refused = table.api(&query).await;
        assert_contains_all(&refused.text(), &["the table is partial"]);
        assert_eq!(table.rowstore(&query).await.status, refused.status);
        assert_eq!(table.web("table", &query).await.status, refused.status);
        assert_eq!(table.web("embed", &query).await.status, refused.status);
        assert_contains_all(
            &table.ckan(json!({ condition: true })).await.text(),
            &["the table is partial"],
        );
    }
    assert_eq!(table.api("").await.header("x-table-partial"), "true");
}

#[tokio::test]
async fn a_column_named_like_a_condition_is_still_filtered() {
    let table = Shared::new("a.csv", "namn,_complete\nAby,ja\nBeby,nej\n").await;

    assert_eq!(
        field_of_each(&expect_json(&table.api("_complete=nej").await)["rows"], "namn"),
        ["Beby"]
    );
    assert_eq!(
        field_of_each(&expect_json(&table.rowstore("_complete=nej").await)["results"], "namn"),
        ["Beby"]
    );
}

#[tokio::test]
async fn every_download_url_of_a_page_asks_for_the_whole_table() {
    let table = Shared::new("a.csv", "ort,latitud,longitud\nAby,59.3,18.0\nBeby,59.4,17.9\n").await;

    let urls = download_urls(&table.web("table", "").await.text());
    assert!(urls.len() > 8, "{urls:?}");
    for url in urls {
        assert!(url.ends_with("&_complete=true"), "{url}");
        let download = get(&table.node, &format!("/api/v1/datasets/{url}")).await;
        assert_eq!(download.status, StatusCode::OK, "{url}");
    }
}

#[tokio::test]
async fn the_downloads_of_a_partial_table_are_labelled() {
    let table = Shared::new("sida.json", FIRST_PAGE).await;

    let page = table.web("table", "").await.text();
    assert_contains_all(&page, &["Download these rows (the table is partial)"]);
    // The buttons download the partial table, but the code samples below them require a whole one.
    let (buttons, samples) = page.split_once("id=\"live\"").unwrap();
    assert!(!download_urls(buttons).is_empty());
    for url in download_urls(buttons) {
        let download = get(&table.node, &format!("/api/v1/datasets/{url}")).await;
        assert_eq!(download.status, StatusCode::OK, "{url}");
    }
    assert!(download_urls(samples).iter().all(|url| url.ends_with("&_complete=true")));
}

#[tokio::test]
async fn ckan_and_rowstore_give_the_warnings_of_the_api() {
    let table = Shared::new("a.csv", "ort,belopp\nAby,1\nBeby,2\nCeby,3\n").await;

    let codes = field_of_each(&expect_json(&table.api("belopp=ett").await)["warnings"], "code");
    assert_eq!(codes, ["filter-unmatched"]);
    let ckan = expect_json(&table.ckan(json!({ "filters": { "belopp": "ett" } })).await);
    assert_eq!(field_of_each(&ckan["result"]["warnings"], "code"), codes);
    assert_eq!(table.rowstore("belopp=ett").await.header("x-table-warnings"), codes.join(", "));

    let strict = table.ckan(json!({ "filters": { "belopp": "ett" }, "_strict": true })).await;
    assert_contains_all(&strict.text(), &["filter-unmatched"]);
}

#[tokio::test]
async fn a_ranking_keeps_a_sum_that_lacks_a_cell_and_marks_it() {
    let mut text = "kommun,skola,elever\nStorstad,A,900\nStorstad,B,..\n".to_owned();
    for number in 0..60 {
        writeln!(text, "Ort {},Skola {number},{}", number / 2, number + 1).unwrap();
    }
    let table = Shared::new("a.csv", &text).await;

    for query in ["_along=kommun&_measure=elever__sum", "kommun__groupby&elever__sum"] {
        let bars = table.chart(query).await;
        // The second municipality has the last two schools, with 59 and 60 pupils.
        assert_eq!(bars[..2], ["Storstad,900,(incomplete sum)", "Ort 29,119,"], "{query}");
    }
}

#[tokio::test]
async fn a_month_without_payments_is_zero() {
    let table = Shared::new("a.csv", &ledger()).await;

    let points = table.chart("mottagare=Plogen&datum__groupby=month&belopp__sum").await;
    assert_eq!(points, ["2025-02,600", "2025-03,0", "2025-04,0", "2025-05,701"]);
}

#[tokio::test]
async fn a_month_is_not_zero_if_its_rows_may_only_be_hidden() {
    let table = Shared::new("a.csv", &ledger()).await;
    let undated = Shared::new("a.csv", &format!("{},Plogen,9,Snö\n", ledger())).await;

    // The filter hides March, whose sum is 28 × 300 + (1 + … + 28) = 8,806.
    let small_sums =
        table.chart("datum__groupby=month&belopp__sum&belopp__sum__differs=8806").await;
    assert_eq!(small_sums[2], "2025-03,");

    // The payment without a date could belong to any month.
    let points = undated.chart("mottagare=Plogen&datum__groupby=month&belopp__sum").await;
    assert_eq!(points, ["2025-02,600", "2025-03,", "2025-04,", "2025-05,701"]);
}

#[tokio::test]
async fn a_total_without_a_date_does_not_spoil_a_monthly_chart() {
    let table = Shared::new("a.csv", &format!("{},Summa,196582,\n", ledger())).await;

    let embed = table.web("embed", "").await.text();
    assert_contains_all(&embed, &["Sum of belopp by month"]);
    assert!(!embed.contains("looks like a total"), "{embed}");
}

#[tokio::test]
async fn a_count_by_an_arbitrary_column_is_not_offered_but_its_embed_still_draws() {
    let mut text = "namn,typ\n".to_owned();
    for number in 0..30 {
        writeln!(text, "Plats {number},{}", if number % 3 == 0 { "bad" } else { "park" }).unwrap();
    }
    let table = Shared::new("a.csv", &text).await;

    assert!(!table.web("table", "").await.text().contains("class=\"offers\""));
    assert_eq!(table.chart("_view=chart").await, ["park,20", "bad,10"]);
}

#[tokio::test]
async fn a_year_that_a_statistic_lacks_is_a_gap() {
    let mut text = "datum,skola,kostnad\n".to_owned();
    for year in [2020, 2021, 2024] {
        writeln!(text, "{year}-12-31,A,10\n{year}-12-31,B,20").unwrap();
    }
    let table = Shared::new("a.csv", &text).await;

    let points = table.chart("datum__groupby=year&kostnad__sum").await;
    assert_eq!(points, ["2020,30", "2021,30", "2022,", "2023,", "2024,30"]);
}

#[tokio::test]
async fn a_date_that_many_rows_lack_shows_missing_months_only_if_the_query_uses_it() {
    let mut text = "nummer,avregistrerad\n".to_owned();
    for (month, day) in (1..=12).flat_map(|month| (1..=28).map(move |day| (month, day))) {
        // August's rows have no date.
        let date = if month == 8 { String::new() } else { format!("2025-{month:02}-{day:02}") };
        writeln!(text, "B{month}-{day},{date}").unwrap();
    }
    let table = Shared::new("a.csv", &text).await;

    assert_eq!(expect_json(&table.api("__count&_strict=true").await)["warnings"], json!([]));
    let of_year = expect_json(&table.api("__count&avregistrerad=2025").await);
    assert_contains_all(&of_year["warnings"].to_string(), &["missing-months"]);
}

#[tokio::test]
async fn a_chart_has_the_warning_of_its_grouped_request() {
    let table = Shared::new("a.csv", &ledger()).await;

    let grouped = expect_json(&table.api("datum__groupby=month&belopp__sum").await);
    // The ledger ends on 5 December, so its last month is incomplete.
    assert_eq!(field_of_each(&grouped["warnings"], "code"), ["partial-period"]);
    let message = grouped["warnings"][0]["message"]["en"].as_str().unwrap();
    for form in ["table", "embed"] {
        let page = table.web(form, "_along=datum&_measure=belopp__sum&_by=-").await.text();
        assert_eq!(page.matches(message).count(), 1, "{form}");
    }
}

#[tokio::test]
async fn equally_many_payments_on_each_day_are_drawn_by_month() {
    let mut text = "datum,mottagare,belopp\n".to_owned();
    for month in 1..=3 {
        for day in 1..=28 {
            writeln!(text, "2025-0{month}-{day:02},Alm,{day}\n2025-0{month}-{day:02},Ek,{month}")
                .unwrap();
        }
    }
    let table = Shared::new("a.csv", &text).await;

    let points = table.chart("_along=datum&_measure=belopp__sum&_by=-").await;
    // Each month has 1 + … + 28 = 406 to Alm, and 28 times its own number to Ek.
    assert_eq!(points, ["2025-01,434", "2025-02,462", "2025-03,490"]);
}

#[tokio::test]
async fn the_chart_form_has_one_list_of_what_to_show() {
    let table = Shared::new("a.csv", &ledger()).await;

    let page = table.web("table", "_along=mottagare&_measure=belopp__avg").await.text();
    assert_contains_all(
        &page,
        &["value=\"belopp__avg\" selected>Mean of belopp", ">Sum of belopp<"],
    );
    assert!(!page.contains("<select id=\"chart_how\""));
}

#[tokio::test]
async fn a_masked_column_is_a_warning_only_where_it_is_shown() {
    let text = "namnd,mottagare,belopp\nSkola,19121212-1212,5\nSkola,Bolag AB,7\nVard,Taxi AB,9\n";
    let rules = url_encode(r#"{"rules": [{"action": "mask", "columns": ["mottagare"]}]}"#);
    let table = Shared::new(&format!("a.csv&redact={rules}"), text).await;

    assert_eq!(field_of_each(&expect_json(&table.api("").await)["warnings"], "code"), ["redacted"]);
    let sums = expect_json(&table.api("namnd__groupby&__count&_strict=true").await);
    assert_eq!(sums["warnings"], json!([]));
    assert!(field_of_each(&sums["notes"], "code").contains(&"redacted".to_owned()), "{sums}");
    let sorted = table.api("_columns=belopp&_sort=mottagare&_strict=true").await;
    assert_eq!(sorted.status, StatusCode::CONFLICT);
    let embed = table.web("embed", "_along=namnd&_measure=belopp__sum").await.text();
    assert!(!embed.contains("class=\"warning\""), "{embed}");
}

#[tokio::test]
async fn a_few_repeated_rows_are_a_note_and_a_repeated_file_is_a_warning() {
    let rows = ledger();
    let once = Shared::new("a.csv", &format!("{rows}2025-05-11,Plogen,1,Snö\n")).await;
    let twice = Shared::new("a.csv", &format!("{rows}{}", rows.split_once('\n').unwrap().1)).await;

    // Repeats are a warning only if they are at least a fifth of the rows that come from a file.
    let few = expect_json(&once.api("belopp__sum").await);
    assert_eq!(few["warnings"], json!([]));
    assert!(field_of_each(&few["notes"], "code").contains(&"repeated-rows".to_owned()), "{few}");
    assert_eq!(
        field_of_each(&expect_json(&twice.api("belopp__sum").await)["warnings"], "code"),
        ["repeated-rows"]
    );
    for table in [once, twice] {
        assert_contains_all(
            &table.api("belopp__sum&_strict=true").await.text(),
            &["(repeated-rows)"],
        );
    }
}
