//! Grouping on the table page, and the page and the compatible APIs for a table that does not fit
//! in memory.

use std::fmt::Write as _;

use axum::http::StatusCode;
use dela_tables::limits::LOADED_BYTES_MAX;
use serde_json::{Value, json};

use super::ckan::{first_resource_id, post_json};
use super::file_distributions::{publish_empty_dataset, upload_file};
use super::fixture::{Node, empty_node, node_with_catalogues};
use super::requests::{address_of, assert_contains_all, get_page, put_csv, text_between};
use super::{assert_contains, assert_lacks, get};

const LEDGER: &str = "Leverantör;Enhet;Datum;Belopp\n\
    Alfa AB;Skola;2024-12-30;1 000,50\n\
    Beta <AB>;Skola;2025-01-15;2 000 000,25\n\
    Alfa AB;Vård;2025-01-20;300,00\n\
    ;Vård;2025-02-01;7,00\n\
    Alfa AB;Skola;2025-03-03;-0,25\n";

const BY_SUPPLIER: &str = "Leverant%C3%B6r__groupby&Belopp__sum&_sort_desc=Belopp__sum";

/// Starts a node that shares [`LEDGER`], and returns it with the path of the table page.
async fn node_with_ledger() -> (Node, String) {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "reskontra").await;
    upload_file(&node, &id, "reskontra.csv", "text/csv", LEDGER).await;
    (node, format!("/dataset/{id}/table"))
}

/// Returns the rows of the listed table, each as the visible texts of its cells.
pub(super) fn cells(page: &str) -> Vec<String> {
    let body = text_between(text_between(page, "id=\"rows\"", "</table>"), "<tbody>", "</tbody>");
    let body = body.replace("Show the rows: ", "").replace("Visa raderna: ", "");
    let row = |row: &str| {
        let texts = row.split('<').filter_map(|part| Some(part.split_once('>')?.1));
        texts.filter(|text| !text.is_empty()).collect::<Vec<_>>().join("|")
    };
    body.split_terminator("</tr>").map(row).collect()
}

/// Returns the URL of the last link that begins before a text.
pub(super) fn link(page: &str, text: &str) -> String {
    let (before, _) = page.rsplit_once(text).unwrap_or_else(|| panic!("no {text} in {page}"));
    let (_, href) = before.rsplit_once("href=\"").unwrap();
    href.split('"').next().unwrap().replace("&amp;", "&")
}

/// Returns the page behind the last link that begins before a text.
pub(super) async fn follow_link(node: &Node, page: &str, text: &str) -> String {
    get_page(node, &link(page, text)).await
}

#[tokio::test]
async fn the_form_sums_by_supplier_with_the_largest_first() {
    let (node, table) = node_with_ledger().await;
    let form = "_group=%3ALeverant%C3%B6r&_then_group=&_calculate=sum&_of=Belopp";

    // The redirect drops the earlier sort order and page.
    let submitted = get(&node, &format!("{table}?lang=sv&_sort=Datum&_after=2&{form}")).await;
    let file = address_of("reskontra.csv");
    let query = "Leverant%C3%B6r__groupby=&Belopp__sum=&__count=&_sort_desc=Belopp__sum";
    let result_url = format!("{table}?lang=sv&_file={file}&{query}#result");
    assert_eq!(submitted.status, StatusCode::SEE_OTHER);
    assert_eq!(submitted.header("location"), result_url);

    let swedish = get_page(&node, &result_url).await;
    let supplier_sum_and_count =
        ["Beta &lt;AB&gt;|2\u{a0}000\u{a0}000,25|1", "Alfa AB|1\u{a0}300,25|3", "(tomt)|7,00|1"];
    assert_eq!(cells(&swedish), supplier_sum_and_count);
    assert_page_explains_the_sums_by_supplier(&swedish);

    let english = get_page(&node, &result_url.replace("lang=sv", "lang=en")).await;
    assert_eq!(cells(&english)[0], "Beta &lt;AB&gt;|2,000,000.25|1");
    let smallest_first = follow_link(&node, &english, "</span>Sum of Belopp").await;
    assert_eq!(cells(&smallest_first)[0], "(empty)|7.00|1");
}

fn assert_page_explains_the_sums_by_supplier(page: &str) {
    assert_contains_all(page, &[">3 grupper av 5 rader<", "Summa av Belopp efter Leverantör"]);
    assert_contains_all(page, &["value=\":Leverantör\" selected", "value=\"sum\" selected"]);
    assert_lacks(page, "Värden som i filen");

    // Nobody has forbidden sums, so the doubt is stated in the basis and not as a warning.
    let above_chart = text_between(page, "id=\"result\"", "id=\"picture\"");
    let basis = text_between(page, "id=\"basis\"", "</details>");
    assert_lacks(above_chart, "Tänk på det här");
    assert_contains(basis, "har inte angett om ”Belopp” kan summeras");
}

#[tokio::test]
async fn each_group_links_to_its_rows() {
    // The five invoices are from 2024-12, 2025-01 (two), 2025-02 and 2025-03. Three are from
    // Alfa AB, and three are for the unit Skola.
    let (node, table) = node_with_ledger().await;

    for (grouping, rows_per_group) in [
        ("Leverant%C3%B6r__groupby&__count__greater=1", vec![3, 1, 1]),
        ("Datum__groupby=year&Enhet__groupby&_view=table", vec![1, 2, 2]),
        ("Datum__groupby=quarter", vec![1, 4]),
        ("Datum__groupby=month&_search=alfa", vec![1, 1, 1]),
        ("Datum__groupby=year&Datum=2025-01", vec![2]),
    ] {
        let page = get_page(&node, &format!("{table}?lang=en&__count&{grouping}")).await;
        assert_eq!(count_rows_behind_each_group(&node, &page).await, rows_per_group, "{grouping}");
    }

    let filtered = get_page(&node, &format!("{table}?lang=en&Enhet=Skola&{BY_SUPPLIER}")).await;
    let ungrouped = follow_link(&node, &filtered, "Back to the rows").await;
    assert_contains_all(&ungrouped, &[">3 rows</h2>", "Enhet = Skola"]);
}

async fn count_rows_behind_each_group(node: &Node, page: &str) -> Vec<usize> {
    let mut counts = Vec::new();
    for group in text_between(page, "id=\"rows\"", "</table>").split("<tr>").skip(2) {
        counts.push(cells(&follow_link(node, group, "Show the rows").await).len());
    }
    counts
}

#[tokio::test]
async fn the_downloads_and_the_chart_have_all_groups_of_a_paged_result() {
    // Skola has three invoices: 2,000,000.25 from Beta, and 1,000.25 in all from Alfa.
    let (node, table) = node_with_ledger().await;
    let from_second_group = format!("{table}?lang=en&Enhet=Skola&{BY_SUPPLIER}&_after=1");

    let page = get_page(&node, &from_second_group).await;
    assert_eq!(cells(&page), ["Alfa AB|1,000.25"]);

    let csv = follow_link(&node, &page, ">CSV</a>").await;
    assert_eq!(csv, "Leverantör,Belopp__sum\r\nBeta <AB>,2000000.25\r\nAlfa AB,1000.25\r\n");
    assert_eq!(follow_link(&node, &page, ">JSON Lines</a>").await.lines().count(), 2);
    assert!(get(&node, &link(&page, ">Parquet</a>")).await.body.starts_with(b"PAR1"));
    assert!(get(&node, &link(&page, ">Excel (xlsx)</a>")).await.body.starts_with(b"PK"));

    let caption = [
        "Sum of Belopp by Leverantör",
        "Selection: Enhet = Skola. Periods included: ",
        "Based on 3 rows.",
    ];
    assert_contains_all(&page, &caption);
    assert_contains_all(&page, &["Exact values", ">2,000,000.25<", ">1,000.25<"]);

    let quote_page = follow_link(&node, &page, ">Quote or embed<").await;
    let image = follow_link(&node, &quote_page, "Picture (SVG)").await;
    assert_contains_all(&image, &caption);
    assert_contains_all(&image, &[">2.00\u{a0}million<", ">1,000<"]);
}

#[tokio::test]
async fn the_page_computes_and_names_other_aggregates_than_sums() {
    // The five invoices total 2,001,307.50. The first is of 1,000.50, from 2024-12-30.
    let (node, table) = node_with_ledger().await;

    let form = "_group=month%3ADatum&_calculate=max&_of=Belopp";
    let submitted = get(&node, &format!("{table}?lang=en&{form}")).await;
    let monthly_maxima = get_page(&node, submitted.header("location")).await;
    assert_eq!(cells(&monthly_maxima)[..2], ["2024-12|1,000.50|1", "2025-01|2,000,000.25|2"]);
    assert_contains_all(&monthly_maxima, &["Maximum of Belopp by month", "drawing lines"]);

    let overall =
        get_page(&node, &format!("{table}?lang=sv&Belopp__avg&Datum__min&Enhet__count")).await;
    assert_eq!(cells(&overall), ["400\u{a0}261,50|2024-12-30|5"]);
    let headings = ["Medelvärde av Belopp", "Minsta värde av Datum", "Antal värden i Enhet"];
    assert_contains_all(&overall, &headings);

    let sum_of_text = get_page(&node, &format!("{table}?lang=sv&Enhet__sum")).await;
    assert_contains_all(&sum_of_text, &["role=\"alert\"", "Tillbaka till raderna"]);
}

#[tokio::test]
async fn the_filter_form_keeps_the_grouping_and_the_filters_that_it_has_no_field_for() {
    // In 2025, Skola has two suppliers, and one of their sums is below 5.
    let (node, table) = node_with_ledger().await;
    let query = format!("lang=en&Enhet=Skola&Datum=2025&Belopp__sum__greater=5&{BY_SUPPLIER}");

    let page = get_page(&node, &format!("{table}?{query}")).await;

    let form = text_between(&page, "<details class=\"filters\"", "</details>");
    for name in ["Datum", "Leverantör__groupby", "Belopp__sum", "Belopp__sum__greater"] {
        assert_contains(form, &format!("type=\"hidden\" name=\"{name}\""));
    }
    assert_eq!(form.matches("name=\"Enhet\"").count(), 1, "Enhet has a field of its own: {form}");
    assert_eq!(cells(&page).len(), 1);

    let removable_filters = text_between(&page, "class=\"chosen\"", "</ul>");
    let without_minimum = follow_link(&node, removable_filters, "Sum of Belopp ≥ 5").await;
    assert_eq!(cells(&without_minimum).len(), 2);
}

#[tokio::test]
async fn a_warning_about_a_total_links_to_the_right_sums() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "orter").await;
    put_csv(&node, &id, "orter.csv", "Ort;Antal\nÅby;10\nBerga;25\nTotalt;35\n").await;
    let doubled_sum = get_page(&node, &format!("/dataset/{id}/table?lang=en&Antal__sum")).await;

    for remedy in ["Show only Totalt", "Leave out the totals in Ort"] {
        let corrected = follow_link(&node, &doubled_sum, remedy).await;

        assert_eq!(cells(&corrected), ["35"]);
        assert_lacks(&corrected, "looks like a total");
    }
}

/// The number of rows in a table whose texts take more than fits in memory.
const LARGE_ROWS: usize = 4_000;

fn large_table() -> String {
    let mut file = "Ort;Antal;lat;lon;Text\n".to_owned();
    // The texts together are just over the limit for a table in memory.
    let filler = "ord ".repeat(usize::try_from(LOADED_BYTES_MAX).unwrap() / LARGE_ROWS / 4 + 1);
    for row in 0..LARGE_ROWS {
        let place = ["Åby", "Berga"][row % 2];
        let count = row % 100;
        writeln!(file, "{place};{count};57,{};12,{count};{filler}rad {row}", row % 7 + 1).unwrap();
    }
    file
}

#[tokio::test]
async fn a_table_that_does_not_fit_in_memory_has_a_page_and_the_compatible_apis() {
    let node = node_with_catalogues();
    let id = publish_empty_dataset(&node, "stor").await;

    put_csv(&node, &id, "stor.csv", &large_table()).await;

    assert_large_table_has_a_short_page_with_a_map(&node, &id).await;
    assert_large_table_is_charted_only_when_summed(&node, &id).await;
    assert_large_table_is_served_by_rowstore(&node, &id).await;
    assert_large_table_is_served_by_the_datastore(&node, &id).await;
}

async fn assert_large_table_has_a_short_page_with_a_map(node: &Node, id: &str) {
    let table = format!("/dataset/{id}/table?lang=en");
    let last_page = get_page(node, &format!("{table}&_after=3950")).await;
    assert_contains_all(&last_page, &[">4,000 rows</h2>", "3,951–4,000", "Sum of Antal</option>"]);
    assert_eq!(last_page.matches("<figure").count(), 1, "a map, and no chart");
    assert_contains(&last_page, "<figcaption>");
    assert!(last_page.len() < 100_000, "{}", last_page.len());

    // 40 rows have this count, and they share 7 latitudes.
    let filtered = get_page(node, &format!("{table}&Antal=7")).await;
    assert_contains(&filtered, "<figcaption>7 places");
}

async fn assert_large_table_is_charted_only_when_summed(node: &Node, id: &str) {
    let table = format!("/dataset/{id}/table?lang=en");
    let unsummed = get(node, &format!("/dataset/{id}/chart.svg?Ort=Berga")).await;
    assert_eq!(unsummed.status, StatusCode::NOT_FOUND);

    // Berga has the odd counts below 100 and Åby the even ones, 40 times each.
    let chart = get_page(node, &format!("{table}&_along=Ort&_measure=Antal&_how=sum")).await;
    assert_contains_all(&chart, &["100,000", "98,000"]);
    let grouped = get_page(node, &format!("{table}&Ort__groupby&Antal__sum")).await;
    assert_eq!(cells(&grouped), ["Berga|100,000", "Åby|98,000"]);
    assert_contains_all(&grouped, &["Sum of Antal by Ort", "Based on 4,000 rows."]);
}

async fn assert_large_table_is_served_by_rowstore(node: &Node, id: &str) {
    let rowstore = format!("/rowstore/dataset/{id}");
    let found: Value = get(node, &format!("{rowstore}?antal=7&_limit=1")).await.json();
    assert_eq!(found["resultCount"], 40);
    assert_eq!(found["results"][0]["ort"], "Berga");

    let export: Vec<Value> = get(node, &format!("{rowstore}/export")).await.json();
    assert_eq!(export.len(), LARGE_ROWS);
}

async fn assert_large_table_is_served_by_the_datastore(node: &Node, id: &str) {
    let resource = first_resource_id(node, id).await;
    let either = json!([{ "Antal": 99 }, { "_id": 5 }]);
    for (mut arguments, total, records) in [
        (json!({ "fields": "_id", "sort": "Ort desc, Antal desc" }), 4_000, json!([[99], [199]])),
        (json!({ "fields": "_id", "sort": "_id desc" }), 4_000, json!([[4_000], [3_999]])),
        (json!({ "fields": "_id", "filters": either }), 41, json!([[5], [100]])),
        (json!({ "fields": "Ort", "distinct": true }), 2, json!([["Åby"], ["Berga"]])),
    ] {
        arguments["resource_id"] = json!(resource);
        arguments["limit"] = json!(2);
        arguments["records_format"] = json!("lists");
        let found: Value =
            post_json(node, "/api/3/action/datastore_search", &arguments).await.json();
        assert_eq!(found["result"]["total"], total, "{arguments}");
        assert_eq!(found["result"]["records"], records, "{arguments}");
    }

    let dump = format!("/datastore/dump/{resource}?format=json&offset=3500");
    let last_rows: Value = get(node, &dump).await.json();
    assert_eq!(last_rows["records"][499][0], LARGE_ROWS);
}
