//! The public pages of specifications: the combined table, the comparison and the coverage.

use axum::http::StatusCode;
use serde_json::{Value, json};

use super::file_distributions::{publish_dataset, publish_empty_dataset, upload_file};
use super::fixture::{Node, empty_node};
use super::get;
use super::requests::{
    assert_contains, assert_contains_all, assert_contains_none, assert_in_order, assert_lacks,
    assert_status, expect_json, get_json, get_page, send_json, text_between,
};

const LEDGER_IRI: &str = "https://specs.example/ledger";

const ABY_INVOICES: &str = "Id;Datum;Mottagare;Belopp;Kommentar\n\
    1;2025-01-10;Skolmat AB;100,50;\n\
    2;2025-02-11;Bygg AB;2000;\n\
    2;2025-03-12;Skolmat AB;200;\n\
    4;2025-03-13;Skolmat AB;cirka fem;\n";

const BEBY_INVOICES: &str = "id,datum,mottagare,belopp,Handläggare\n\
    1,2025-01-20,Skolmat AB,5000,Kim\n\
    2,2025-02-21,Skolmat AB,-1000.25,Kim\n";

const CEBY_INVOICES: &str = "id,datum,mottagare,belopp\n\
    1,2025-01-05,Bygg AB,7\n\
    2,2025-02-05,Bygg AB,8\n";

fn invoice_schema() -> Value {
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
async fn publish_specification(node: &Node, title: &str, iris: &[&str], schema: Value) -> String {
    let body = json!({ "title": title, "description": title, "iris": iris, "schema": schema });
    let report = expect_json(&send_json(node, "POST", "/api/v1/specifications", &body).await);
    format!("/specification/{}", report["id"].as_str().unwrap())
}

/// Publishes a dataset without files that follows [`LEDGER_IRI`], and returns its id.
async fn join_without_file(node: &Node, name: &str, publisher: &str) -> String {
    let properties = format!(
        "dct:conformsTo <{LEDGER_IRI}> ;
         dct:license <http://creativecommons.org/publicdomain/zero/1.0/> ;
         dct:publisher [ <http://xmlns.com/foaf/0.1/name> {} ]",
        json!(publisher)
    );
    publish_dataset(node, name, &properties).await
}

/// Publishes a dataset that follows [`LEDGER_IRI`] with the file `{name}.csv`, and returns its id.
async fn join_with_file(node: &Node, name: &str, publisher: &str, rows: &str) -> String {
    let id = join_without_file(node, name, publisher).await;
    upload_file(node, &id, &format!("{name}.csv"), "text/csv", rows).await;
    id
}

/// A node with a specification of invoices, which Aby, Beby and Ceby follow with 4, 2 and 2 rows.
struct Ledger {
    node: Node,
    /// The path of the specification's page.
    path: String,
    aby_dataset: String,
}

impl Ledger {
    async fn of_aby_beby_and_ceby() -> Self {
        let node = empty_node();
        let path = publish_specification(&node, "Fakturor", &[LEDGER_IRI], invoice_schema()).await;
        let aby_dataset = join_with_file(&node, "aby", "Aby kommun", ABY_INVOICES).await;
        join_with_file(&node, "beby", "Beby kommun", BEBY_INVOICES).await;
        join_with_file(&node, "ceby", "Ceby kommun", CEBY_INVOICES).await;
        Self { node, path, aby_dataset }
    }

    /// Returns the specification's page of rows, with this query.
    async fn rows_page(&self, query: &str) -> String {
        get_page(&self.node, &format!("{}?{query}", self.path)).await
    }

    /// Returns a page below the specification's own.
    async fn subpage(&self, path: &str) -> String {
        get_page(&self.node, &format!("{}/{path}", self.path)).await
    }

    /// Follows the first link whose text begins with `text`.
    async fn follow_link(&self, page: &str, text: &str) -> String {
        get_page(&self.node, &link_target(page, text)).await
    }
}

/// Returns the URL of the first link whose text begins with `text`.
fn link_target(page: &str, text: &str) -> String {
    let mut links = page.split("<a ").skip(1).filter_map(|tag| tag.split_once('>'));
    let (tag, _) = links
        .find(|(_, rest)| rest.starts_with(text) && !rest.starts_with("Compare municipalities"))
        .unwrap_or_else(|| panic!("no link {text}: {page}"));
    let (_, url) = tag.split_once("href=\"").unwrap();
    url.split('"').next().unwrap().replace("&amp;", "&")
}

#[tokio::test]
async fn the_combined_rows_show_their_source_and_their_deviations() {
    // Aby has 4 of the 8 rows, among them a repeated id and the amount "cirka fem".
    let ledger = Ledger::of_aby_beby_and_ceby().await;

    let page = ledger.rows_page("lang=en").await;
    assert_contains(
        &page,
        "8 rows from 3 municipalities: Aby kommun, Beby kommun and Ceby kommun.",
    );
    assert_lacks(&page, "id=\"partial\"");
    assert_eq!(page.matches("class=\"origin\"").count(), 8);
    assert_contains_all(&page, &["<mark class=\"odd\">cirka fem</mark>", "not a number</small>"]);
    assert_contains(&page, "Duplicate</small>");

    // The columns are the publisher, and the four of the specification's five that have values.
    let table = text_between(&page, "id=\"rows\"", "</table>");
    let header = text_between(table, "<thead>", "</thead>");
    assert_eq!(header.matches("Sort by").count(), 5, "{header}");
    assert_contains(&page, "Columns that nobody has filled in are not shown: Avtal.");

    // Beby wrote -1000.25 and Aby 100,50, but the page has one notation.
    let swedish = ledger.rows_page("lang=sv").await;
    assert_contains_all(&swedish, &[">−1\u{a0}000,25<", ">100,5"]);

    let abys_second_row = ledger.rows_page("lang=en&_search=bygg+2000").await;
    let source = ledger.follow_link(&abys_second_row, "Source").await;
    assert_contains_all(&source, &["aby.csv", "2–4 of 4"]);
}

#[tokio::test]
async fn a_search_matches_a_rows_publisher_but_not_the_technical_details_of_its_source() {
    let ledger = Ledger::of_aby_beby_and_ceby().await;

    for technical in ["csv", ledger.aby_dataset.as_str(), "false"] {
        let found = ledger.rows_page(&format!("lang=en&_search={technical}")).await;
        assert_contains(&found, "No rows match.");
    }

    // Beby has two rows.
    let by_publisher = ledger.rows_page("lang=en&_search=beby").await;
    assert_contains(&by_publisher, ">2 rows</h2>");
}

#[tokio::test]
async fn the_downloads_above_the_table_keep_the_filter_but_not_the_offset() {
    let ledger = Ledger::of_aby_beby_and_ceby().await;
    let invoices_from_bygg_ab = "3";

    let page = ledger.rows_page("lang=en&mottagare=Bygg+AB&_after=1").await;
    assert_contains(&page, "Mottagare = Bygg AB");

    let download_menu = text_between(&page, "<summary>Download<", "id=\"rows\"");
    assert_lacks(download_menu, "GeoJSON");
    for format in ["Excel (xlsx)", "CSV for Excel", "CSV<", "Parquet"] {
        let download = get(&ledger.node, &link_target(download_menu, format)).await;
        assert_eq!(download.header("x-total-count"), invoices_from_bygg_ab, "{format}");
    }
}

async fn assert_other_measures_can_be_compared(ledger: &Ledger) {
    let by_count = ledger.subpage("compare?lang=en&_measure=__count").await;
    assert_contains(&by_count, "Number of rows by municipality");

    // Ceby's amounts are 7 and 8.
    let by_average = ledger.subpage("compare?lang=en&_measure=belopp__avg").await;
    assert_contains_all(&by_average, &["Average of Belopp", "7.50"]);

    let by_sum_of_text = ledger.subpage("compare?lang=en&_measure=mottagare__sum").await;
    assert_contains(&by_sum_of_text, "cannot be compared");
}

#[tokio::test]
async fn the_comparison_keeps_the_filters_and_leads_to_the_rows() {
    // Skolmat AB gets 5000 and −1000.25 from Beby, and nothing from Ceby. From Aby it gets 100.50,
    // 200 in a row that repeats an id, and an amount that is not a number.
    let ledger = Ledger::of_aby_beby_and_ceby().await;
    let filtered = ledger.rows_page("lang=en&mottagare=Skolmat+AB&_sort=datum").await;

    let comparison = ledger.follow_link(&filtered, "Compare").await;
    assert_contains(&comparison, "<h2>Sum of Belopp (kr) by municipality</h2>");
    assert_contains_all(&comparison, &["Based on 5 rows.", "the same key as an earlier row"]);
    let bars = text_between(&comparison, "class=\"comparison\"", "</table>");
    assert_in_order(bars, ["3,999.75", "300.50"]);
    assert_lacks(bars, "Ceby");
    let without_matches = text_between(&comparison, "id=\"unmatched\"", "</details>");
    assert_contains(without_matches, "Ceby kommun");

    let abys_rows = ledger.follow_link(bars, "Aby kommun").await;
    assert_contains(&abys_rows, ">3 rows</h2>");
    assert_contains_all(&abys_rows, &["Municipality = Aby kommun", "Mottagare = Skolmat AB"]);

    let csv = ledger.follow_link(&comparison, "CSV<").await;
    assert_contains_all(&csv, &["Beby kommun,3999.75,2", "Aby kommun,300.50,3"]);

    let deduplicated = ledger.follow_link(&comparison, "Leave out the duplicates").await;
    assert_contains_all(&deduplicated, &["Without duplicates", ">100.50<"]);
    assert_lacks(&deduplicated, "the same key as an earlier row");

    assert_other_measures_can_be_compared(&ledger).await;
}

#[tokio::test]
async fn a_comparison_of_different_periods_offers_the_common_one() {
    // Only Aby has rows in March. Before that, its amounts are 100.50 and 2000.
    let ledger = Ledger::of_aby_beby_and_ceby().await;

    let comparison = ledger.subpage("compare?lang=en").await;
    assert_contains_all(&comparison, &["cover different periods", "4 rows · 2025-01 – 2025-03"]);

    let common = ledger.follow_link(&comparison, "Compare only the common period").await;
    assert_contains_all(&common, &["Period: 2025-01 – 2025-02.", "2,100.50"]);
    assert_lacks(&common, "cover different periods");
}

#[tokio::test]
async fn the_coverage_names_deviating_and_missing_publishers() {
    // Aby has a repeated id and the amount "cirka fem". Beby has the extra column Handläggare.
    let ledger = Ledger::of_aby_beby_and_ceby().await;
    join_without_file(&ledger.node, "deby", "Deby kommun").await;

    let coverage = ledger.subpage("coverage?lang=en").await;
    assert_contains_all(&coverage, &["1 row deviates, 1 duplicate", "No deviations"]);
    assert_contains_all(&coverage, &["CC0 1.0", "Retrieved"]);
    let missing = text_between(&coverage, "id=\"missing\"", "</section>");
    assert_contains_all(missing, &["shares no file", "Deby kommun"]);
    assert_lacks(&coverage, "id=\"partial\"");

    let deviating_rows = ledger.follow_link(&coverage, "Show the rows").await;
    assert_contains_all(&deviating_rows, &[">1 row</h2>", "Rows with deviations"]);

    let aby = ledger.subpage(&format!("coverage/{}?lang=en", ledger.aby_dataset)).await;
    assert_contains_all(&aby, &["<q>cirka fem</q>", "Missing optional columns</dt><dd>Avtal"]);
    let duplicates = ledger.follow_link(&aby, "Duplicates").await;
    assert_contains_all(&duplicates, &[">1 row</h2>", "Dataset = aby"]);

    let beby = ledger.follow_link(&coverage, "Beby kommun").await;
    assert_contains(&beby, "Handläggare");

    let unknown_dataset = format!("{}/coverage/{}", ledger.path, "0".repeat(32));
    assert_status(&get(&ledger.node, &unknown_dataset).await, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn every_page_says_that_the_table_is_incomplete_if_a_publishers_file_does_not_fit() {
    let ledger = Ledger::of_aby_beby_and_ceby().await;
    let unrelated_columns = "Art;Antal\nGädda;3\nAbborre;5\n";
    join_with_file(&ledger.node, "deby", "Deby kommun", unrelated_columns).await;

    for tab in ["", "/compare", "/coverage"] {
        let page = get_page(&ledger.node, &format!("{}{tab}?lang=en", ledger.path)).await;
        assert_contains(&page, "This table is incomplete.");
        assert_contains(&page, "Rows are missing from Deby kommun.");
    }
}

#[tokio::test]
async fn once_a_real_municipality_has_joined_the_absent_ones_are_listed_by_county() {
    let node = empty_node();
    let path = publish_specification(&node, "Fakturor", &[LEDGER_IRI], invoice_schema()).await;
    join_with_file(&node, "aby", "Umeå kommun", CEBY_INVOICES).await;

    let coverage = get_page(&node, &format!("{path}/coverage?lang=en")).await;

    let absent = text_between(&coverage, "id=\"municipalities\"", "</details>");
    assert_contains_all(absent, &["(289 of 290)", "Västerbottens län", "Skellefteå"]);
    assert_lacks(absent, "Umeå");
}

#[tokio::test]
async fn other_pages_of_the_site_point_to_the_combined_table() {
    let Ledger { node, path, aby_dataset } = Ledger::of_aby_beby_and_ceby().await;

    let start_page = get_page(&node, "/?lang=en").await;
    assert_eq!(link_target(&start_page, "Compare"), format!("{path}/compare?lang=en"));
    assert_contains(&get_page(&node, "/sitemap/0.xml").await, &format!("{path}</loc>"));

    for subpage in ["", "/table"] {
        let page = get_page(&node, &format!("/dataset/{aby_dataset}{subpage}?lang=en")).await;
        let target = link_target(&page, "The same data from 2 other publishers");
        assert_eq!(target, format!("{path}?lang=en"));
    }

    // A dataset with the same columns mentions the table, but does not add to its 8 rows.
    let unjoined = publish_empty_dataset(&node, "eby").await;
    upload_file(&node, &unjoined, "eby.csv", "text/csv", CEBY_INVOICES).await;
    let similar = get_page(&node, &format!("/dataset/{unjoined}?lang=en")).await;
    assert_contains_all(&similar, &["Similar tables:", "This dataset is not included there."]);
    assert_contains(&get_page(&node, &format!("{path}?lang=en")).await, "8 rows from");

    // A second specification claims the same IRI, so the list has each text twice.
    let iris = ["https://specs.example/other", LEDGER_IRI];
    publish_specification(&node, "Inköp", &iris, invoice_schema()).await;
    let list = get_page(&node, "/specifications?lang=en").await;
    for text in ["3 datasets", "Specification by", "uses the same address"] {
        assert_eq!(list.matches(text).count(), 2, "{text}: {list}");
    }
}

#[tokio::test]
async fn the_pages_explain_how_to_join_while_there_is_nothing_to_show() {
    let node = empty_node();
    assert_contains(&get_page(&node, "/specifications?lang=en").await, "Nobody has published");

    // The schema has the required column Mottagare, and an amount in kr.
    let path = publish_specification(&node, "Fakturor", &[LEDGER_IRI], invoice_schema()).await;
    for tab in ["/coverage", "/compare"] {
        assert_contains(&get_page(&node, &format!("{path}{tab}?lang=en")).await, "no rows yet");
    }

    let rows_page = get_page(&node, &format!("{path}?lang=en")).await;
    let guide = get_page(&node, &link_target(&rows_page, "How to join")).await;
    assert_contains(&guide, LEDGER_IRI);
    assert_contains_all(&guide, &["<strong>Mottagare</strong>", "required", "number, kr"]);
    for download in ["Empty template", "The columns as JSON"] {
        assert_eq!(get(&node, &link_target(&guide, download)).await.status, 200, "{download}");
    }

    let unknown = get(&node, "/specification/0badc0de").await;
    assert_status(&unknown, StatusCode::NOT_FOUND);
    assert_eq!(unknown.header("content-type"), "text/html; charset=utf-8");
}

#[tokio::test]
async fn latitudes_and_longitudes_are_treated_as_places() {
    let node = empty_node();
    let schema = json!({ "fields": [
        { "name": "namn", "type": "string" },
        { "name": "latitude", "type": "number" },
        { "name": "longitude", "type": "number" },
    ] });
    let path = publish_specification(&node, "Bad", &[LEDGER_IRI], schema).await;
    let correct = "namn,latitude,longitude\nViken,63.8,20.2\nUdden,63.9,20.3\n";
    let swapped = "namn,latitude,longitude\nHällan,20.1,63.7\nNäset,20.0,63.6\n";
    join_with_file(&node, "aby", "Aby kommun", correct).await;
    join_with_file(&node, "beby", "Beby kommun", swapped).await;

    let page = get_page(&node, &format!("{path}?lang=en")).await;
    assert_contains_all(&page, &["id=\"picture\"", "swapped coordinates"]);

    // GeoJSON has the longitude first, so Hällan's coordinates have been corrected.
    let geojson = get_json(&node, &link_target(&page, "GeoJSON")).await;
    assert_eq!(geojson["features"][2]["geometry"]["coordinates"], json!([20.1, 63.7]));

    let comparison = get_page(&node, &format!("{path}/compare?lang=en")).await;
    assert_lacks(&comparison, "latitude__sum");
}

#[tokio::test]
async fn hostile_text_stays_text_on_every_page() {
    // The attack is in the specification, the publisher's name, a column name and two cells.
    let attack = "<script>alert('x')</script><img src=x onerror=alert(1)>";
    let attribute_attack = format!("\">{attack}");
    let node = empty_node();
    let mut schema = invoice_schema();
    schema["fields"][3]["title"] = attack.into();
    schema["fields"][3]["description"] = attack.into();
    let specification =
        publish_specification(&node, &attribute_attack, &[LEDGER_IRI], schema).await;
    let rows = format!(
        "id;datum;mottagare;belopp;{attack}\n\
         1;2025-01-10;{attack};5;x\n\
         2;2025-01-11;B;{attack};y\n\
         3;2025-01-12;C;7;z\n"
    );
    let dataset = join_with_file(&node, "aby", &attribute_attack, &rows).await;

    for path in [
        &specification,
        &format!("{specification}/compare"),
        &format!("{specification}/coverage"),
        &format!("{specification}/coverage/{dataset}"),
        &format!("{specification}/columns"),
        &format!("/dataset/{dataset}"),
        "/",
        "/specifications",
    ] {
        let page = get_page(&node, &format!("{path}?lang=en&_search=%3Cscript%3E")).await;
        assert_contains(&page, "&lt;script&gt;alert");
        assert_contains_none(&page, &["<script>alert", "<img src=x"]);
    }
}

#[tokio::test]
async fn yes_and_no_are_in_the_language_of_the_page() {
    let node = empty_node();
    let schema = json!({ "fields": [{ "name": "namn" }, { "name": "brygga", "type": "boolean" }] });
    let path = publish_specification(&node, "Bad", &[LEDGER_IRI], schema).await;
    join_with_file(&node, "aby", "Aby kommun", "namn;brygga\nViken;Ja\nUdden;Nej\n").await;

    let swedish = get_page(&node, &format!("{path}?lang=sv&brygga=true")).await;

    assert_contains_all(&swedish, &[">1 rad</h2>", "brygga = ja", ">ja</td>"]);
    assert_contains(&swedish, "value=\"false\">nej</option>");
}
