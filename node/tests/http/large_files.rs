//! Files at the size limit, and tables that are too large to be loaded whole.

use std::fmt::Write as _;
use std::fs::{self, File};

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_protocol::api::{DatasetView, Problem};
use dela_protocol::id::EntityId;
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_protocol::record::Statement;
use dela_protocol::table_schema::FileSchemas;
use dela_tables::limits::LOADED_BYTES_MAX;
use serde_json::{Value, json};

use super::fixture::{Node, TOKEN, node_with_catalogues};
use super::requests::{assert_contains_all, expect_json, put_csv};
use super::share::Browser;
use super::{Answer, find_dataset_id, get, send};

const LARGE_TABLE_ROWS: u64 = 2_000;

const SMALL_TABLE: &str = "Ort;Belopp;Text\nProvby;1;a\n";

/// Returns a table whose long texts make it too large to load. Row `n` has the place "Provby n" and
/// the amount `n`, except that row 900 is called "Totalt".
fn large_table() -> String {
    let text = "x".repeat(usize::try_from(LOADED_BYTES_MAX / LARGE_TABLE_ROWS).unwrap());
    let mut file = String::from("Ort;Belopp;Text\n");
    for row in 1..=LARGE_TABLE_ROWS {
        let place = if row == 900 { "Totalt".to_owned() } else { format!("Provby {row}") };
        writeln!(file, "{place};{row};{text} {row}").unwrap();
    }
    file
}

/// Sends an upload without a body, with this header for its length.
async fn declare_upload(node: &Node, path: &str, length_header: &str, bytes: u64) -> Answer {
    let request = Request::post(path).header("authorization", format!("Bearer {TOKEN}"));
    send(&node.router, request.header(length_header, bytes).body(Body::empty()).unwrap()).await
}

#[tokio::test]
async fn a_file_beyond_the_limit_is_refused_by_its_declared_length() {
    let node = node_with_catalogues();
    let dataset = find_dataset_id(&node, "badplatser").await;
    let files_path = format!("/api/v1/datasets/{dataset}/files?name=a.csv");

    for (path, length_header) in [
        (files_path.as_str(), "content-length"),
        ("/api/v1/previews?name=a.csv", "content-length"),
        ("/api/v1/uploads", "upload-length"),
    ] {
        let refused = declare_upload(&node, path, length_header, SHARED_FILE_BYTES_MAX + 1).await;
        let problem: Problem = refused.json();
        assert_eq!(problem.status, 413, "{path}");
        assert_contains_all(&problem.detail, &["1 GiB"]);
        assert_contains_all(&problem.hint.unwrap(), &["split"]);
    }

    // The web form has the same limit.
    let browser = Browser::sign_in(&node).await;
    for (language, reason) in [("sv", "större än 1 GB"), ("en", "the limit of 1 GiB")] {
        let page = browser.announce_file(&dataset, language, SHARED_FILE_BYTES_MAX + 4_096).await;
        assert_eq!(page.status, StatusCode::PAYLOAD_TOO_LARGE);
        assert_contains_all(&page.text(), &[reason]);
    }
    assert_eq!(node.files_in("files"), 0);
}

/// Submits the review's form, and returns the next page.
async fn submit_review(browser: &Browser<'_>, dataset: &str, fields: &[(&str, &str)]) -> String {
    let fields = [&[("dataset", dataset)], fields].concat();
    let submitted = browser.post("/share/files/review?lang=en", &fields).await;
    browser.follow(&submitted).await.text()
}

#[tokio::test]
async fn a_table_that_is_too_large_to_load_can_be_corrected_in_a_review() {
    let node = node_with_catalogues();
    let dataset = find_dataset_id(&node, "badplatser").await;
    put_csv(&node, &dataset, "a.csv", SMALL_TABLE).await;
    let browser = Browser::sign_in(&node).await;

    // The places are "Provby 1" to "Provby 2000", with one "Totalt" among them.
    let sent = browser.send_file(&dataset, "a.csv", &large_table()).await;
    let review = browser.follow(&sent).await.text();
    assert_contains_all(&review, &["too large to compare", "Provby 1<"]);

    let mark_a_total = [("do", "columns"), ("c0-name", "Ort"), ("c0-total", "provby 1999")];
    let corrected = submit_review(&browser, &dataset, &mark_a_total).await;
    assert_contains_all(&corrected, &["class=\"done\""]);

    let layout_view = submit_review(&browser, &dataset, &[("do", "go:view=layout")]).await;
    assert_contains_all(&layout_view, &["name=\"header\"", "Provby 2000 · 2000"]);

    let column_view = submit_review(&browser, &dataset, &[("do", "go:view=column-0")]).await;
    assert_contains_all(&column_view, &[">Totalt", ">Provby 1999"]);
}

/// Release 0.1.0 signed no schema, and refused to load a stored table above 32 MiB.
async fn store_as_first_release_did(node: &Node, dataset: &str, name: &str) {
    let schemas = FileSchemas::iri(&dataset.parse::<EntityId>().unwrap(), name);
    node.world().publish(true, &[Statement::withdraw(&schemas, "")]);

    // The stored tables are replaced by a file of that kind: the length of a JSON head in four
    // bytes, the head, and a table that is as large as the limit.
    let view: DatasetView = get(node, &format!("/api/v1/datasets/{dataset}")).await.json();
    let edition = &view.files[0].editions[0];
    let head = json!({
        "tables": edition.tables, "findings": [], "refusal": null, "lengths": [LOADED_BYTES_MAX],
    });
    let head = head.to_string();
    let length = u32::try_from(head.len()).unwrap();
    let path = node.dir.path().join(format!("files/{}.tables", edition.file));
    fs::write(&path, [&length.to_be_bytes()[..], head.as_bytes()].concat()).unwrap();
    let stored = File::options().write(true).open(path).unwrap();
    stored.set_len(4 + u64::from(length) + LOADED_BYTES_MAX).unwrap();
}

/// Returns one text field of every item in a JSON array.
fn texts_of<'a>(list: &'a Value, field: &str) -> Vec<&'a str> {
    list.as_array().unwrap().iter().map(|item| item[field].as_str().unwrap()).collect()
}

#[tokio::test]
async fn a_table_that_the_release_stored_but_could_not_query_is_rebuilt() {
    let node = node_with_catalogues();
    let dataset = find_dataset_id(&node, "badplatser").await;
    put_csv(&node, &dataset, "a.csv", SMALL_TABLE).await;
    let report: Value = put_csv(&node, &dataset, "a.csv", &large_table()).await.json();
    assert_eq!(report["schemas"][0]["fields"][1]["name"], "Belopp");
    assert!(texts_of(&report["warnings"], "rule").contains(&"not-compared"));
    store_as_first_release_did(&node, &dataset, "a.csv").await;

    let largest_amount = format!("/api/v1/datasets/{dataset}/rows?_sort_desc=Belopp&_limit=1");
    let page = expect_json(&get(&node, &largest_amount).await);

    assert_eq!(texts_of(&page["columns"], "name"), ["Ort", "Belopp", "Text"]);
    assert_eq!(page["total"], LARGE_TABLE_ROWS);
    assert_eq!(page["rows"][0]["Belopp"], LARGE_TABLE_ROWS, "each amount is its row's number");
}
