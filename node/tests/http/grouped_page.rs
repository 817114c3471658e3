//! Grouping on the table page, and the page and the compatible APIs for a table that does not fit
//! in memory.

use std::fmt::Write as _;

use axum::http::StatusCode;
use dela_tables::limits::LOADED_BYTES_MAX;
use serde_json::{Value, json};

use super::ckan::{ckan_result, post_json};
use super::file_distributions::{publish_empty_dataset, upload_file};
use super::fixture::{Node, empty_node, node_with_catalogues};
use super::get;
use super::requests::{assert_contains_all, get_page, text_between};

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

#[tokio::test]
async fn the_form_sums_by_supplier_with_the_largest_first() {
    let (node, table) = node_with_ledger().await;
    let form = "_group=%3ALeverant%C3%B6r&_then_group=&_calculate=sum&_of=Belopp";
    let sent = get(&node, &format!("{table}?lang=sv&_sort=Datum&_after=2&{form}")).await;
    assert_eq!(sent.status, StatusCode::SEE_OTHER);
    let query = "Leverant%C3%B6r__groupby=&Belopp__sum=&__count=&_sort_desc=Belopp__sum";
    let address = crate::http::requests::address_of("reskontra.csv");
    let location = format!("{table}?lang=sv&_file={address}&{query}#result");
    assert_eq!(sent.header("location"), location);

    let swedish = get_page(&node, &location).await;
    let rows =
        ["Beta &lt;AB&gt;|2\u{a0}000\u{a0}000,25|1", "Alfa AB|1\u{a0}300,25|3", "(tomt)|7,00|1"];
    assert_eq!(cells(&swedish), rows);
    assert_contains_all(&swedish, &[">3 grupper av 5 rader<", "Summa av Belopp efter Leverantör"]);
    assert_contains_all(&swedish, &["value=\":Leverantör\" selected", "value=\"sum\" selected"]);
    let above_chart = text_between(&swedish, "id=\"result\"", "id=\"picture\"");
    assert!(!above_chart.contains("Tänk på det här"), "nobody has forbidden sums: {above_chart}");
    assert_contains_all(
        text_between(&swedish, "id=\"basis\"", "</details>"),
        &["har inte angett om ”Belopp” kan summeras"],
    );
    assert!(!swedish.contains("Värden som i filen"), "{swedish}");

    let english = get_page(&node, &location.replace("lang=sv", "lang=en")).await;
    assert_eq!(cells(&english)[0], "Beta &lt;AB&gt;|2,000,000.25|1");
    let smallest_first = get_page(&node, &link(&english, "</span>Sum of Belopp")).await;
    assert_eq!(cells(&smallest_first)[0], "(empty)|7.00|1");
}

#[tokio::test]
async fn each_group_links_to_its_rows() {
    let (node, table) = node_with_ledger().await;
    // Each count is the number of rows behind one group's link.
    for (query, counts) in [
        ("Leverant%C3%B6r__groupby&__count__greater=1", vec![3, 1, 1]),
        ("Datum__groupby=year&Enhet__groupby&_view=table", vec![1, 2, 2]),
        ("Datum__groupby=quarter", vec![1, 4]),
        ("Datum__groupby=month&_search=alfa", vec![1, 1, 1]),
        ("Datum__groupby=year&Datum=2025-01", vec![2]),
    ] {
        let grouped = get_page(&node, &format!("{table}?lang=en&__count&{query}")).await;
        let mut found = Vec::new();
        for row in text_between(&grouped, "id=\"rows\"", "</table>").split("<tr>").skip(2) {
            found.push(cells(&get_page(&node, &link(row, "Show the rows")).await).len());
        }
        assert_eq!(found, counts, "{query}");
    }

    let grouped = get_page(&node, &format!("{table}?lang=en&Enhet=Skola&{BY_SUPPLIER}")).await;
    let rows = get_page(&node, &link(&grouped, "Back to the rows")).await;
    assert_contains_all(&rows, &[">3 rows</h2>", "Enhet = Skola"]);
}

#[tokio::test]
async fn the_downloads_and_the_chart_have_the_result_that_is_shown() {
    let (node, table) = node_with_ledger().await;
    // The page starts at the second group, but the downloads and the chart have both.
    let shown =
        get_page(&node, &format!("{table}?lang=en&Enhet=Skola&{BY_SUPPLIER}&_after=1")).await;
    assert_eq!(cells(&shown), ["Alfa AB|1,000.25"]);
    let csv = "Leverantör,Belopp__sum\r\nBeta <AB>,2000000.25\r\nAlfa AB,1000.25\r\n";
    assert_eq!(get_page(&node, &link(&shown, ">CSV</a>")).await, csv);
    assert_eq!(get_page(&node, &link(&shown, ">JSON Lines</a>")).await.lines().count(), 2);
    for (button, magic) in [(">Parquet</a>", "PAR1"), (">Excel (xlsx)</a>", "PK")] {
        assert!(get(&node, &link(&shown, button)).await.body.starts_with(magic.as_bytes()));
    }
    let quote = get_page(&node, &link(&shown, ">Quote or embed<")).await;
    let image = get_page(&node, &link(&quote, "Picture (SVG)")).await;
    let caption = [
        "Sum of Belopp by Leverantör",
        "Selection: Enhet = Skola. Periods included: ",
        "Based on 3 rows.",
    ];
    assert_contains_all(&shown, &caption);
    assert_contains_all(&image, &caption);
    assert_contains_all(&image, &[">2.00\u{a0}million<", ">1,000<"]);
    assert_contains_all(&shown, &["Exact values", ">2,000,000.25<", ">1,000.25<"]);
}

#[tokio::test]
async fn periods_are_drawn_as_a_line_and_aggregates_have_names() {
    let (node, table) = node_with_ledger().await;
    let form = "_group=month%3ADatum&_calculate=max&_of=Belopp";
    let sent = get(&node, &format!("{table}?lang=en&{form}")).await;
    let months = get_page(&node, sent.header("location")).await;
    assert_eq!(cells(&months)[..2], ["2024-12|1,000.50|1", "2025-01|2,000,000.25|2"]);
    assert_contains_all(&months, &["Maximum of Belopp by month", "drawing lines"]);

    let all =
        get_page(&node, &format!("{table}?lang=sv&Belopp__avg&Datum__min&Enhet__count")).await;
    assert_eq!(cells(&all), ["400\u{a0}261,50|2024-12-30|5"]);
    assert_contains_all(
        &all,
        &["Medelvärde av Belopp", "Minsta värde av Datum", "Antal värden i Enhet"],
    );

    let refused = get_page(&node, &format!("{table}?lang=sv&Enhet__sum")).await;
    assert_contains_all(&refused, &["role=\"alert\"", "Tillbaka till raderna"]);
}

#[tokio::test]
async fn the_filter_form_keeps_the_grouping_and_the_filters_that_it_has_no_field_for() {
    let (node, table) = node_with_ledger().await;
    let query = format!("lang=en&Enhet=Skola&Datum=2025&Belopp__sum__greater=5&{BY_SUPPLIER}");
    let shown = get_page(&node, &format!("{table}?{query}")).await;
    let form = text_between(&shown, "<details class=\"filters\"", "</details>");
    for name in ["Datum", "Leverantör__groupby", "Belopp__sum", "Belopp__sum__greater"] {
        assert!(form.contains(&format!("type=\"hidden\" name=\"{name}\"")), "{name}: {form}");
    }
    assert_eq!(form.matches("name=\"Enhet\"").count(), 1, "{form}");
    assert_eq!(cells(&shown).len(), 1);
    let list = text_between(&shown, "class=\"chosen\"", "</ul>");
    assert_eq!(cells(&get_page(&node, &link(list, "Sum of Belopp ≥ 5")).await).len(), 2);
}

#[tokio::test]
async fn a_warning_about_a_total_links_to_the_right_sums() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "orter").await;
    upload_file(&node, &id, "orter.csv", "text/csv", "Ort;Antal\nÅby;10\nBerga;25\nTotalt;35\n")
        .await;
    let doubled = get_page(&node, &format!("/dataset/{id}/table?lang=en&Antal__sum")).await;
    for remedy in ["Show only Totalt", "Leave out the totals in Ort"] {
        let right = get_page(&node, &link(&doubled, remedy)).await;
        assert_eq!(cells(&right), ["35"]);
        assert!(!right.contains("looks like a total"), "{right}");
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
    upload_file(&node, &id, "stor.csv", "text/csv", &large_table()).await;
    let table = format!("/dataset/{id}/table?lang=en");
    let all = get_page(&node, &format!("{table}&_after=3950")).await;
    assert_contains_all(&all, &[">4,000 rows</h2>", "3,951–4,000", "Sum of Antal</option>"]);
    assert_eq!(all.matches("<figure").count(), 1, "a map, and no chart");
    assert!(all.contains("<figcaption>") && all.len() < 100_000, "{}", all.len());
    // 40 rows have this count, and they share 7 latitudes.
    assert_contains_all(
        &get_page(&node, &format!("{table}&Antal=7")).await,
        &["<figcaption>7 places"],
    );
    let image = get(&node, &format!("/dataset/{id}/chart.svg?Ort=Berga")).await;
    assert_eq!(image.status, StatusCode::NOT_FOUND);
    let summed = get_page(&node, &format!("{table}&_along=Ort&_measure=Antal&_how=sum")).await;
    // Berga has the odd counts below 100 and Åby the even ones, 40 times each.
    assert_contains_all(&summed, &["100,000", "98,000"]);
    let sums = get_page(&node, &format!("{table}&Ort__groupby&Antal__sum")).await;
    assert_eq!(cells(&sums), ["Berga|100,000", "Åby|98,000"]);
    assert_contains_all(&sums, &["Sum of Antal by Ort", "Based on 4,000 rows."]);

    let rowstore = format!("/rowstore/dataset/{id}");
    let found: Value = get(&node, &format!("{rowstore}?antal=7&_limit=1")).await.json();
    assert_eq!((&found["resultCount"], &found["results"][0]["ort"]), (&json!(40), &json!("Berga")));
    let export: Vec<Value> = get(&node, &format!("{rowstore}/export")).await.json();
    assert_eq!(export.len(), LARGE_ROWS);

    let resource =
        ckan_result(&node, &format!("package_show?id={id}")).await["resources"][0]["id"].take();
    for (mut arguments, total, records) in [
        (json!({ "fields": "_id", "sort": "Ort desc, Antal desc" }), 4_000, json!([[99], [199]])),
        (json!({ "fields": "_id", "sort": "_id desc" }), 4_000, json!([[4_000], [3_999]])),
        (
            json!({ "fields": "_id", "filters": [{ "Antal": 99 }, { "_id": 5 }] }),
            41,
            json!([[5], [100]]),
        ),
        (json!({ "fields": "Ort", "distinct": true }), 2, json!([["Åby"], ["Berga"]])),
    ] {
        arguments["resource_id"] = resource.clone();
        arguments["limit"] = json!(2);
        arguments["records_format"] = json!("lists");
        let found: Value =
            post_json(&node, "/api/3/action/datastore_search", &arguments).await.json();
        let found = (&found["result"]["total"], &found["result"]["records"]);
        assert_eq!(found, (&json!(total), &records), "{arguments}");
    }
    let dump = format!("/datastore/dump/{}", resource.as_str().unwrap());
    let dumped: Value = get(&node, &format!("{dump}?format=json&offset=3500")).await.json();
    assert_eq!(dumped["records"][499][0], LARGE_ROWS);
}
