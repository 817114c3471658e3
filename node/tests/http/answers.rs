//! One answer in every interface: its conditions, its warnings, its charts and its downloads.

use core::fmt::Write as _;

use axum::http::StatusCode;
use serde_json::{Value, json};

use super::ckan::{ckan_result, post_json, url_encode};
use super::combined::{field_of_each, warning_codes};
use super::file_distributions::publish_empty_dataset;
use super::fixture::{Node, empty_node};
use super::requests::{assert_contains_all, expect_json};
use super::{Answer, assert_contains, assert_lacks, get, send_as_operator};

/// The first page of an API's response, which has one of two rows.
const JSON_WITH_ONE_OF_TWO_ROWS: &str =
    r#"{"resultCount": 2, "results": [{"ort": "Aby", "belopp": 10}]}"#;

/// A dataset with one file.
struct SharedTable {
    node: Node,
    id: String,
}

impl SharedTable {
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

    async fn api_rows(&self, query: &str) -> Answer {
        get(&self.node, &format!("/api/v1/datasets/{}/rows?{query}", self.id)).await
    }

    /// Requests the table's page, its embed or the numbers of its chart, in English.
    async fn web_page(&self, form: &str, query: &str) -> Answer {
        get(&self.node, &format!("/dataset/{}/{form}?lang=en&{query}", self.id)).await
    }

    async fn ckan_search(&self, mut arguments: Value) -> Answer {
        let package = ckan_result(&self.node, &format!("package_show?id={}", self.id)).await;
        arguments["resource_id"] = package["resources"][0]["id"].clone();
        post_json(&self.node, "/api/3/action/datastore_search", &arguments).await
    }

    async fn rowstore_rows(&self, query: &str) -> Answer {
        get(&self.node, &format!("/rowstore/dataset/{}/json?{query}", self.id)).await
    }

    /// Returns the lines of a chart's numbers, without their headings.
    async fn chart_lines(&self, query: &str) -> Vec<String> {
        let numbers = self.web_page("chart.csv", query).await;
        assert_eq!(numbers.status, StatusCode::OK, "{}", numbers.text());
        numbers.text().lines().skip(1).map(str::to_owned).collect()
    }
}

/// Returns the URLs of the API that a page links to or shows.
fn download_urls(page: &str) -> Vec<String> {
    let page = page.replace("&amp;", "&").replace("&quot;", "\"");
    let starts = page.match_indices("/api/v1/datasets/").map(|(start, _)| &page[start..]);
    starts.filter_map(|rest| rest.split(['"', '\'', '<', '#']).next()).map(str::to_owned).collect()
}

fn has_note_code(result: &Value, code: &str) -> bool {
    field_of_each(&result["notes"], "code").iter().any(|found| found == code)
}

/// Returns payments on every day of 2025 up to 5 December. `Plogen` is paid only in two months.
fn daily_ledger() -> String {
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
    let table = SharedTable::new("sida.json", JSON_WITH_ONE_OF_TWO_ROWS).await;
    assert_eq!(table.api_rows("").await.header("x-table-partial"), "true");

    for condition in ["_complete", "_strict"] {
        let query = format!("{condition}=true");

        let api = table.api_rows(&query).await;
        assert_contains(&api.text(), "the table is partial");
        assert_eq!(table.rowstore_rows(&query).await.status, api.status);
        assert_eq!(table.web_page("table", &query).await.status, api.status);
        assert_eq!(table.web_page("embed", &query).await.status, api.status);

        let ckan = table.ckan_search(json!({ condition: true })).await;
        assert_contains(&ckan.text(), "the table is partial");
    }
}

#[tokio::test]
async fn a_column_named_like_a_condition_is_still_filtered() {
    let table = SharedTable::new("a.csv", "namn,_complete\nAby,ja\nBeby,nej\n").await;

    let api = expect_json(&table.api_rows("_complete=nej").await);
    let rowstore = expect_json(&table.rowstore_rows("_complete=nej").await);

    assert_eq!(field_of_each(&api["rows"], "namn"), ["Beby"]);
    assert_eq!(field_of_each(&rowstore["results"], "namn"), ["Beby"]);
}

#[tokio::test]
async fn every_download_url_of_a_page_asks_for_the_whole_table() {
    let places = "ort,latitud,longitud\nAby,59.3,18.0\nBeby,59.4,17.9\n";
    let table = SharedTable::new("a.csv", places).await;

    let page = table.web_page("table", "").await.text();

    let urls = download_urls(&page);
    assert!(urls.len() > 8, "the page has a URL for each format and code sample: {urls:?}");
    for url in urls {
        assert!(url.ends_with("&_complete=true"), "{url}");
        assert_eq!(get(&table.node, &url).await.status, StatusCode::OK, "{url}");
    }
}

#[tokio::test]
async fn a_partial_table_has_labelled_downloads_but_its_code_samples_require_a_whole_one() {
    let table = SharedTable::new("sida.json", JSON_WITH_ONE_OF_TWO_ROWS).await;

    let page = table.web_page("table", "").await.text();
    let (buttons, code_samples) = page.split_once("id=\"live\"").unwrap();

    assert_contains(&page, "Download these rows (the table is partial)");
    assert!(!download_urls(buttons).is_empty());
    for url in download_urls(buttons) {
        assert_eq!(get(&table.node, &url).await.status, StatusCode::OK, "{url}");
    }
    for url in download_urls(code_samples) {
        assert!(url.ends_with("&_complete=true"), "{url}");
    }
}

#[tokio::test]
async fn ckan_and_rowstore_give_the_warnings_of_the_api() {
    let table = SharedTable::new("a.csv", "ort,belopp\nAby,1\nBeby,2\nCeby,3\n").await;

    let api = expect_json(&table.api_rows("belopp=ett").await);
    assert_eq!(warning_codes(&api), ["filter-unmatched"]);

    let rowstore = table.rowstore_rows("belopp=ett").await;
    assert_eq!(rowstore.header("x-table-warnings"), "filter-unmatched");

    let ckan = expect_json(&table.ckan_search(json!({ "filters": { "belopp": "ett" } })).await);
    assert_eq!(warning_codes(&ckan["result"]), ["filter-unmatched"]);

    let strict = json!({ "filters": { "belopp": "ett" }, "_strict": true });
    assert_contains(&table.ckan_search(strict).await.text(), "filter-unmatched");
}

#[tokio::test]
async fn a_ranking_keeps_a_sum_that_lacks_a_cell_and_marks_it() {
    let mut csv = "kommun,skola,elever\nStorstad,A,900\nStorstad,B,..\n".to_owned();
    // Thirty towns have two schools each. The largest is Ort 29, with 59 + 60 pupils.
    for school in 0..60 {
        writeln!(csv, "Ort {},Skola {school},{}", school / 2, school + 1).unwrap();
    }
    let table = SharedTable::new("a.csv", &csv).await;

    for query in ["_along=kommun&_measure=elever__sum", "kommun__groupby&elever__sum"] {
        let bars = table.chart_lines(query).await;
        assert_eq!(bars[..2], ["Storstad,900,(incomplete sum)", "Ort 29,119,"], "{query}");
    }
}

#[tokio::test]
async fn a_month_without_payments_is_zero() {
    let table = SharedTable::new("a.csv", &daily_ledger()).await;

    let points = table.chart_lines("mottagare=Plogen&datum__groupby=month&belopp__sum").await;
    assert_eq!(points, ["2025-02,600", "2025-03,0", "2025-04,0", "2025-05,701"]);
}

#[tokio::test]
async fn a_month_that_a_filter_hides_is_not_zero() {
    let table = SharedTable::new("a.csv", &daily_ledger()).await;
    let sum_of_march = 8806;

    let query = format!("datum__groupby=month&belopp__sum&belopp__sum__differs={sum_of_march}");
    let months = table.chart_lines(&query).await;

    assert_eq!(months[2], "2025-03,");
}

#[tokio::test]
async fn a_month_is_not_zero_if_an_undated_payment_could_belong_to_it() {
    let undated_payment = ",Plogen,9,Snö\n";
    let table = SharedTable::new("a.csv", &(daily_ledger() + undated_payment)).await;

    let months = table.chart_lines("mottagare=Plogen&datum__groupby=month&belopp__sum").await;

    assert_eq!(months, ["2025-02,600", "2025-03,", "2025-04,", "2025-05,701"]);
}

#[tokio::test]
async fn a_total_without_a_date_does_not_spoil_a_monthly_chart() {
    let table = SharedTable::new("a.csv", &format!("{},Summa,196582,\n", daily_ledger())).await;

    let embed = table.web_page("embed", "").await.text();
    assert_contains_all(&embed, &["Sum of belopp by month"]);
    assert!(!embed.contains("looks like a total"), "{embed}");
}

#[tokio::test]
async fn a_count_by_an_arbitrary_column_is_not_offered_but_is_drawn_on_request() {
    let mut csv = "namn,typ\n".to_owned();
    for number in 0..30 {
        let kind = if number % 3 == 0 { "bad" } else { "park" };
        writeln!(csv, "Plats {number},{kind}").unwrap();
    }
    let table = SharedTable::new("a.csv", &csv).await;

    let page = table.web_page("table", "").await.text();
    assert_lacks(&page, "class=\"offers\"");

    assert_eq!(table.chart_lines("_view=chart").await, ["park,20", "bad,10"]);
}

#[tokio::test]
async fn a_year_that_a_statistic_lacks_is_a_gap() {
    let mut text = "datum,skola,kostnad\n".to_owned();
    for year in [2020, 2021, 2024] {
        writeln!(text, "{year}-12-31,A,10\n{year}-12-31,B,20").unwrap();
    }
    let table = SharedTable::new("a.csv", &text).await;

    let points = table.chart_lines("datum__groupby=year&kostnad__sum").await;
    assert_eq!(points, ["2020,30", "2021,30", "2022,", "2023,", "2024,30"]);
}

#[tokio::test]
async fn a_date_that_many_rows_lack_shows_missing_months_only_if_the_query_uses_it() {
    let undated_month = 8;
    let mut csv = "nummer,avregistrerad\n".to_owned();
    for month in 1..=12 {
        for day in 1..=28 {
            let date = format!("2025-{month:02}-{day:02}");
            let date = if month == undated_month { "" } else { &date };
            writeln!(csv, "B{month}-{day},{date}").unwrap();
        }
    }
    let table = SharedTable::new("a.csv", &csv).await;

    let all_rows = expect_json(&table.api_rows("__count&_strict=true").await);
    assert_eq!(all_rows["warnings"], json!([]));

    let filtered_by_date = expect_json(&table.api_rows("__count&avregistrerad=2025").await);
    assert_contains(&filtered_by_date["warnings"].to_string(), "missing-months");
}

#[tokio::test]
async fn a_chart_has_the_warning_of_its_grouped_request() {
    // The ledger ends on 5 December, so its last month is incomplete.
    let table = SharedTable::new("a.csv", &daily_ledger()).await;
    let grouped = expect_json(&table.api_rows("datum__groupby=month&belopp__sum").await);
    assert_eq!(warning_codes(&grouped), ["partial-period"]);
    let warning = grouped["warnings"][0]["message"]["en"].as_str().unwrap();

    for view in ["table", "embed"] {
        let page = table.web_page(view, "_along=datum&_measure=belopp__sum&_by=-").await.text();
        assert_eq!(page.matches(warning).count(), 1, "{view}");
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
    let table = SharedTable::new("a.csv", &text).await;

    let points = table.chart_lines("_along=datum&_measure=belopp__sum&_by=-").await;
    // Each month has 1 + … + 28 = 406 to Alm, and 28 times its own number to Ek.
    assert_eq!(points, ["2025-01,434", "2025-02,462", "2025-03,490"]);
}

#[tokio::test]
async fn the_chart_form_has_one_list_of_what_to_show() {
    let table = SharedTable::new("a.csv", &daily_ledger()).await;

    let page = table.web_page("table", "_along=mottagare&_measure=belopp__avg").await.text();
    assert_contains_all(
        &page,
        &["value=\"belopp__avg\" selected>Mean of belopp", ">Sum of belopp<"],
    );
    assert_lacks(&page, "<select id=\"chart_how\"");
}

#[tokio::test]
async fn a_masked_column_is_a_warning_only_where_it_is_used() {
    let csv = "namnd,mottagare,belopp\nSkola,19121212-1212,5\nSkola,Bolag AB,7\nVard,Taxi AB,9\n";
    let rules = url_encode(r#"{"rules": [{"action": "mask", "columns": ["mottagare"]}]}"#);
    let table = SharedTable::new(&format!("a.csv&redact={rules}"), csv).await;

    let all_columns = expect_json(&table.api_rows("").await);
    assert_eq!(warning_codes(&all_columns), ["redacted"]);
    let sorted_by_masked = table.api_rows("_columns=belopp&_sort=mottagare&_strict=true").await;
    assert_eq!(sorted_by_masked.status, StatusCode::CONFLICT);

    let other_column = expect_json(&table.api_rows("namnd__groupby&__count&_strict=true").await);
    assert_eq!(other_column["warnings"], json!([]));
    assert!(has_note_code(&other_column, "redacted"), "{other_column}");
    let chart_of_other_columns = table.web_page("embed", "_along=namnd&_measure=belopp__sum").await;
    assert_lacks(&chart_of_other_columns.text(), "class=\"warning\"");
}

#[tokio::test]
async fn one_repeated_row_is_a_note_that_a_strict_query_refuses() {
    let ledger = daily_ledger();
    let last_row = ledger.lines().last().unwrap();
    let table = SharedTable::new("a.csv", &format!("{ledger}{last_row}\n")).await;

    let sum = expect_json(&table.api_rows("belopp__sum").await);
    assert_eq!(sum["warnings"], json!([]));
    assert!(has_note_code(&sum, "repeated-rows"), "{sum}");

    let strict = table.api_rows("belopp__sum&_strict=true").await;
    assert_contains(&strict.text(), "(repeated-rows)");
}

#[tokio::test]
async fn a_file_that_repeats_all_its_rows_has_a_warning() {
    let ledger = daily_ledger();
    let (_header, rows) = ledger.split_once('\n').unwrap();
    let table = SharedTable::new("a.csv", &format!("{ledger}{rows}")).await;

    let sum = expect_json(&table.api_rows("belopp__sum").await);
    assert_eq!(warning_codes(&sum), ["repeated-rows"]);

    let strict = table.api_rows("belopp__sum&_strict=true").await;
    assert_contains(&strict.text(), "(repeated-rows)");
}
