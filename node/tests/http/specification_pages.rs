//! The public pages of specifications: the combined table, the comparison and the coverage.

use serde_json::{Value, json};

use super::file_distributions::{publish_dataset, publish_empty_dataset, upload_file};
use super::fixture::{Node, empty_node};
use super::requests::{assert_contains_all, get_page, text_between};
use super::{get, send_as_operator};

const IRI: &str = "https://specs.example/ledger";

const ABY: &str = "Id;Datum;Mottagare;Belopp;Kommentar\n\
    1;2025-01-10;Skolmat AB;100,50;\n\
    2;2025-02-11;Bygg AB;2000;\n\
    2;2025-03-12;Skolmat AB;200;\n\
    4;2025-03-13;Skolmat AB;cirka fem;\n";

const BEBY: &str = "id,datum,mottagare,belopp,Handläggare\n\
    1,2025-01-20,Skolmat AB,5000,Kim\n\
    2,2025-02-21,Skolmat AB,-1000.25,Kim\n";

const CEBY: &str = "id,datum,mottagare,belopp\n\
    1,2025-01-05,Bygg AB,7\n\
    2,2025-02-05,Bygg AB,8\n";

fn schema() -> Value {
    json!({ "primaryKey": "id", "fields": [
        { "name": "id", "type": "string" },
        { "name": "datum", "title": "Datum", "type": "date", "dela:role": "time" },
        { "name": "mottagare", "title": "Mottagare", "type": "string",
          "constraints": { "required": true } },
        { "name": "belopp", "title": "Belopp", "type": "number", "dela:unit": "kr",
          "dela:role": "measure", "dela:summing": "always" },
        { "name": "avtal", "title": "Avtal", "type": "string" },
    ] })
}

/// Publishes a specification, and returns the path of its page.
async fn specify(node: &Node, title: &str, iris: &[&str], schema: Value) -> String {
    let body = json!({ "title": title, "description": title, "iris": iris, "schema": schema });
    let answer = send_as_operator(
        node,
        "POST",
        "/api/v1/specifications",
        "application/json",
        &body.to_string(),
    )
    .await;
    assert!(answer.status.is_success(), "{}", answer.text());
    format!("/specification/{}", answer.json::<Value>()["id"].as_str().unwrap())
}

/// Publishes a dataset that follows [`IRI`], with a file unless `rows` is empty. Returns its id.
async fn join(node: &Node, name: &str, publisher: &str, rows: &str) -> String {
    let properties = format!(
        "dct:conformsTo <{IRI}> ; dct:license <http://creativecommons.org/publicdomain/zero/1.0/> ;
         dct:publisher [ <http://xmlns.com/foaf/0.1/name> {} ]",
        json!(publisher)
    );
    let id = publish_dataset(node, name, &properties).await;
    if !rows.is_empty() {
        upload_file(node, &id, &format!("{name}.csv"), "text/csv", rows).await;
    }
    id
}

/// Starts a node with a ledger from three municipalities. Returns the path of its page, and the id
/// of the first one's dataset.
async fn ledger() -> (Node, String, String) {
    let node = empty_node();
    let path = specify(&node, "Fakturor", &[IRI], schema()).await;
    let first = join(&node, "aby", "Aby kommun", ABY).await;
    join(&node, "beby", "Beby kommun", BEBY).await;
    join(&node, "ceby", "Ceby kommun", CEBY).await;
    (node, path, first)
}

/// Returns the URL of the first link whose text begins with `text`.
fn link(page: &str, text: &str) -> String {
    let mut links = page.split("<a ").skip(1).filter_map(|tag| tag.split_once('>'));
    let (tag, _) = links
        .find(|(_, rest)| rest.starts_with(text) && !rest.starts_with("Compare municipalities"))
        .unwrap_or_else(|| panic!("no link {text}: {page}"));
    let (_, url) = tag.split_once("href=\"").unwrap();
    url.split('"').next().unwrap().replace("&amp;", "&")
}

#[tokio::test]
async fn rows_have_their_source_and_their_deviations_in_words() {
    let (node, path, _) = ledger().await;
    let rows = get_page(&node, &format!("{path}?lang=en")).await;
    assert_contains_all(
        &rows,
        &[
            "8 rows from 3 municipalities: Aby kommun, Beby kommun and Ceby kommun.",
            "<mark class=\"odd\">cirka fem</mark>",
            "not a number</small>",
            "Duplicate</small>",
            "Columns that nobody has filled in are not shown: Avtal.",
        ],
    );
    assert!(!rows.contains("id=\"partial\""), "{rows}");
    let head = text_between(text_between(&rows, "id=\"rows\"", "</table>"), "<thead>", "</thead>");
    // The five are the publisher and the four columns that have values.
    assert_eq!(head.matches("Sort by").count(), 5, "{head}");
    assert_eq!(rows.matches("class=\"origin\"").count(), 8);
    assert_contains_all(
        &get_page(&node, &format!("{path}?lang=sv")).await,
        &[">−1\u{a0}000,25<", ">100,5"],
    );

    let found = get_page(&node, &format!("{path}?lang=en&_search=bygg+2000")).await;
    let source = get_page(&node, &link(&found, "Source")).await;
    assert_contains_all(&source, &["aby.csv", "2–4 of 4"]);
}

#[tokio::test]
async fn a_search_does_not_match_the_names_and_hashes_of_sources() {
    let (node, path, dataset) = ledger().await;
    for word in ["csv", dataset.as_str(), "false"] {
        let found = get_page(&node, &format!("{path}?lang=en&_search={word}")).await;
        assert_contains_all(&found, &["No rows match."]);
    }
    assert_contains_all(
        &get_page(&node, &format!("{path}?lang=en&_search=beby")).await,
        &[">2 rows</h2>"],
    );
}

#[tokio::test]
async fn the_downloads_are_above_the_table_and_keep_the_filters() {
    let (node, path, _) = ledger().await;
    let rows = get_page(&node, &format!("{path}?lang=en&mottagare=Bygg+AB&_after=1")).await;
    let top = text_between(&rows, "<summary>Download<", "id=\"rows\"");
    assert!(!top.contains("GeoJSON"), "{top}");
    for format in ["Excel (xlsx)", "CSV for Excel", "CSV<", "Parquet"] {
        assert_eq!(get(&node, &link(top, format)).await.header("x-total-count"), "3", "{format}");
    }
    assert_contains_all(&rows, &["Mottagare = Bygg AB"]);
}

#[tokio::test]
async fn the_comparison_keeps_the_filters_and_leads_to_the_rows() {
    let (node, path, _) = ledger().await;
    let rows = get_page(&node, &format!("{path}?lang=en&mottagare=Skolmat+AB&_sort=datum")).await;
    let compared = get_page(&node, &link(&rows, "Compare")).await;
    assert_contains_all(
        &compared,
        &["<h2>Sum of Belopp (kr) by municipality</h2>", "Based on 5 rows."],
    );
    // Skolmat AB gets 5000 − 1000.25 from Beby, and 100.50 + 200 from Aby.
    let bars = text_between(&compared, "class=\"comparison\"", "</table>");
    assert!(bars.find("3,999.75").unwrap() < bars.find("300.50").unwrap(), "{bars}");
    assert!(!bars.contains("Ceby"), "{bars}");
    assert_contains_all(
        text_between(&compared, "id=\"unmatched\"", "</details>"),
        &["Ceby kommun"],
    );
    let own = get_page(&node, &link(bars, "Aby kommun")).await;
    assert_contains_all(
        &own,
        &[">3 rows</h2>", "Municipality = Aby kommun", "Mottagare = Skolmat AB"],
    );
    let csv = get(&node, &link(&compared, "CSV<")).await.text();
    assert_contains_all(&csv, &["Beby kommun,3999.75,2", "Aby kommun,300.50,3"]);

    // Aby's row with 200 repeats the id 2.
    assert_contains_all(&compared, &["the same key as an earlier row"]);
    let once = get_page(&node, &link(&compared, "Leave out the duplicates")).await;
    assert_contains_all(&once, &["Without duplicates", ">100.50<"]);
    assert!(!once.contains("the same key as an earlier row"), "{once}");

    let other = |measure: &str| format!("{path}/compare?lang=en&_measure={measure}");
    assert_contains_all(
        &get_page(&node, &other("__count")).await,
        &["Number of rows by municipality"],
    );
    assert_contains_all(
        &get_page(&node, &other("belopp__avg")).await,
        &["Average of Belopp", "7.50"],
    );
    assert_contains_all(&get_page(&node, &other("mottagare__sum")).await, &["cannot be compared"]);
}

#[tokio::test]
async fn the_comparison_states_periods_that_differ_and_offers_the_common_one() {
    let (node, path, _) = ledger().await;
    let compared = get_page(&node, &format!("{path}/compare?lang=en")).await;
    // Only Aby has rows in March.
    assert_contains_all(&compared, &["cover different periods", "4 rows · 2025-01 – 2025-03"]);
    let common = get_page(&node, &link(&compared, "Compare only the common period")).await;
    assert_contains_all(&common, &["Period: 2025-01 – 2025-02.", "2,100.50"]);
    assert!(!common.contains("cover different periods"), "{common}");
}

#[tokio::test]
async fn the_coverage_names_deviating_and_missing_publishers() {
    let (node, path, dataset) = ledger().await;
    join(&node, "deby", "Deby kommun", "").await;
    let coverage = get_page(&node, &format!("{path}/coverage?lang=en")).await;
    assert_contains_all(
        &coverage,
        &["1 row deviates, 1 duplicate", "No deviations", "CC0 1.0", "Retrieved"],
    );
    assert_contains_all(
        text_between(&coverage, "id=\"missing\"", "</section>"),
        &["shares no file", "Deby kommun"],
    );
    assert!(!coverage.contains("id=\"partial\""), "{coverage}");
    let deviating = get_page(&node, &link(&coverage, "Show the rows")).await;
    assert_contains_all(&deviating, &[">1 row</h2>", "Rows with deviations"]);

    let own = get_page(&node, &format!("{path}/coverage/{dataset}?lang=en")).await;
    assert_contains_all(&own, &["<q>cirka fem</q>", "Missing optional columns</dt><dd>Avtal"]);
    assert_contains_all(
        &get_page(&node, &link(&own, "Duplicates")).await,
        &[">1 row</h2>", "Dataset = aby"],
    );
    assert_contains_all(&get_page(&node, &link(&coverage, "Beby kommun")).await, &["Handläggare"]);
    assert_eq!(get(&node, &format!("{path}/coverage/{}", "0".repeat(32))).await.status, 404);
}

#[tokio::test]
async fn every_page_of_a_partial_table_says_so() {
    let (node, path, _) = ledger().await;
    // Deby's file has none of the specification's columns.
    join(&node, "deby", "Deby kommun", "Art;Antal\nGädda;3\nAbborre;5\n").await;
    for tab in ["", "/compare", "/coverage"] {
        let shown = get_page(&node, &format!("{path}{tab}?lang=en")).await;
        assert_contains_all(
            &shown,
            &["This table is incomplete.", "Rows are missing from Deby kommun."],
        );
    }
}

#[tokio::test]
async fn real_municipalities_have_the_others_listed_by_county() {
    let node = empty_node();
    let path = specify(&node, "Fakturor", &[IRI], schema()).await;
    join(&node, "aby", "Umeå kommun", CEBY).await;
    let coverage = get_page(&node, &format!("{path}/coverage?lang=en")).await;
    let absent = text_between(&coverage, "id=\"municipalities\"", "</details>");
    assert_contains_all(absent, &["(289 of 290)", "Västerbottens län", "Skellefteå"]);
    assert!(!absent.contains("Umeå"), "{absent}");
}

#[tokio::test]
async fn the_start_page_the_list_and_datasets_link_to_the_table() {
    let (node, path, dataset) = ledger().await;
    let start = get_page(&node, "/?lang=en").await;
    assert_eq!(link(&start, "Compare"), format!("{path}/compare?lang=en"));
    for end in ["", "/table"] {
        let own = get_page(&node, &format!("/dataset/{dataset}{end}?lang=en")).await;
        assert_eq!(link(&own, "The same data from 2 other publishers"), format!("{path}?lang=en"));
    }
    assert_contains_all(&get_page(&node, "/sitemap/0.xml").await, &[&format!("{path}</loc>")]);

    let unjoined = publish_empty_dataset(&node, "eby").await;
    upload_file(&node, &unjoined, "eby.csv", "text/csv", CEBY).await;
    let similar = get_page(&node, &format!("/dataset/{unjoined}?lang=en")).await;
    assert_contains_all(&similar, &["Similar tables:", "This dataset is not included there."]);
    assert_contains_all(&get_page(&node, &format!("{path}?lang=en")).await, &["8 rows from"]);

    // A second specification claims the same IRI, so the list has each text twice.
    specify(&node, "Inköp", &["https://specs.example/other", IRI], schema()).await;
    let list = get_page(&node, "/specifications?lang=en").await;
    for text in ["3 datasets", "Specification by", "uses the same address"] {
        assert_eq!(list.matches(text).count(), 2, "{text}: {list}");
    }
}

#[tokio::test]
async fn a_specification_without_rows_explains_how_to_join() {
    let node = empty_node();
    assert_contains_all(
        &get_page(&node, "/specifications?lang=en").await,
        &["Nobody has published"],
    );
    let path = specify(&node, "Fakturor", &[IRI], schema()).await;
    for tab in ["/coverage", "/compare"] {
        assert_contains_all(
            &get_page(&node, &format!("{path}{tab}?lang=en")).await,
            &["no rows yet"],
        );
    }
    let rows = get_page(&node, &format!("{path}?lang=en")).await;
    let columns = get_page(&node, &link(&rows, "How to join")).await;
    assert_contains_all(&columns, &[IRI, "<strong>Mottagare</strong>", "required", "number, kr"]);
    for download in ["Empty template", "The columns as JSON"] {
        assert_eq!(get(&node, &link(&columns, download)).await.status, 200, "{download}");
    }
    let unknown = get(&node, "/specification/0badc0de").await;
    assert_eq!(
        (unknown.status.as_u16(), unknown.header("content-type")),
        (404, "text/html; charset=utf-8")
    );
}

#[tokio::test]
async fn places_have_a_map_and_download_as_geojson() {
    let node = empty_node();
    let fields = [("namn", "string"), ("latitude", "number"), ("longitude", "number")];
    let fields = fields.map(|(name, kind)| json!({ "name": name, "type": kind }));
    let path = specify(&node, "Bad", &[IRI], json!({ "fields": fields })).await;
    join(&node, "aby", "Aby kommun", "namn,latitude,longitude\nViken,63.8,20.2\nUdden,63.9,20.3\n")
        .await;
    join(
        &node,
        "beby",
        "Beby kommun",
        "namn,latitude,longitude\nHällan,20.1,63.7\nNäset,20.0,63.6\n",
    )
    .await;
    let rows = get_page(&node, &format!("{path}?lang=en")).await;
    // Beby's coordinates are swapped, and the download has them corrected.
    assert_contains_all(&rows, &["id=\"picture\"", "swapped coordinates"]);
    let places: Value = get(&node, &link(&rows, "GeoJSON")).await.json();
    assert_eq!(places["features"][2]["geometry"]["coordinates"], json!([20.1, 63.7]));
    let compared = get_page(&node, &format!("{path}/compare?lang=en")).await;
    assert!(!compared.contains("latitude__sum"), "{compared}");
}

#[tokio::test]
async fn hostile_text_stays_text_on_every_page() {
    const ATTACK: &str = "<script>alert('x')</script><img src=x onerror=alert(1)>";
    let node = empty_node();
    let mut schema = schema();
    schema["fields"][3]["title"] = ATTACK.into();
    schema["fields"][3]["description"] = ATTACK.into();
    let path = specify(&node, &format!("\">{ATTACK}"), &[IRI], schema).await;
    let rows = format!(
        "id;datum;mottagare;belopp;{ATTACK}\n1;2025-01-10;{ATTACK};5;x\n2;2025-01-11;B;{ATTACK};y\n\
         3;2025-01-12;C;7;z\n"
    );
    let dataset = join(&node, "aby", &format!("\">{ATTACK}"), &rows).await;
    let own = ["", "/compare", "/coverage", &format!("/coverage/{dataset}"), "/columns"];
    let own = own.map(|tab| format!("{path}{tab}"));
    let others = ["/".to_owned(), "/specifications".to_owned(), format!("/dataset/{dataset}")];
    for path in own.iter().chain(&others) {
        let shown = get_page(&node, &format!("{path}?lang=en&_search=%3Cscript%3E")).await;
        assert!(shown.contains("&lt;script&gt;alert"), "{path}: {shown}");
        assert!(
            !shown.contains("<script>alert") && !shown.contains("<img src=x"),
            "{path}: {shown}"
        );
    }
}

#[tokio::test]
async fn yes_and_no_are_in_the_language_of_the_page() {
    let node = empty_node();
    let fields = json!([{ "name": "namn" }, { "name": "brygga", "type": "boolean" }]);
    let path = specify(&node, "Bad", &[IRI], json!({ "fields": fields })).await;
    join(&node, "aby", "Aby kommun", "namn;brygga\nViken;Ja\nUdden;Nej\n").await;
    let rows = get_page(&node, &format!("{path}?lang=sv&brygga=true")).await;
    assert_contains_all(
        &rows,
        &[">1 rad</h2>", "brygga = ja", ">ja</td>", "value=\"false\">nej</option>"],
    );
}
