//! A table through the API, SQL, MCP and the compatibility APIs.

use super::*;
use crate::http::mcp;

/// Returns the path and the query of a URL.
pub(super) fn local(url: &Value) -> String {
    let url = url.as_str().unwrap();
    format!("/{}", url.splitn(4, '/').last().unwrap())
}

#[tokio::test]
async fn every_interface_has_all_months_and_can_choose_one() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 3).await;
    // The three months add up to 603.75 + 606.75 + 609.75.
    assert_eq!(ledger.sum().await, 1820.25);
    let february = ledger.rows("Datum=2025-02&_strict=true").await;
    assert_eq!(field_of_each(&february["rows"], "source_file"), ["02.csv"; 3]);
    assert_eq!((&february["file"], &february["partial"]), (&json!("year"), &json!(false)));
    assert_eq!(ledger.rows("_file=02.csv").await["total"], 3);
    assert_eq!(ledger.rows("_search=csv").await["total"], 0, "names of files are not searched");
    assert_eq!(ledger.status("_file=year&_table=1").await, StatusCode::BAD_REQUEST);

    for format in ["csv", "jsonl", "parquet", "xlsx"] {
        let download = ledger.get(&format!("/rows?_format={format}")).await;
        assert_eq!(download.header("x-total-count"), "9");
        // JSON Lines has no file name, as for one file.
        let is_named = download.header("content-disposition").contains(&format!("year.{format}"));
        assert_eq!(is_named, format != "jsonl");
        assert_eq!(download.header("x-table-version"), "", "released clients rely on that");
    }

    // The fifth field is `source_file`.
    assert_eq!(
        field_of_each(&expect_json(&ledger.get("/schema").await)["fields"], "name").len(),
        5
    );

    let sum =
        json!({ "dataset": ledger.id, "aggregates": [{ "function": "sum", "column": "Belopp" }] });
    let result = mcp::call_tool(&node, "query_rows", sum).await;
    assert_contains_all(&result.to_string(), &["1820.25", "table?_file=year&_edition="]);
    let described = mcp::call_tool(&node, "get_dataset", json!({ "dataset": ledger.id })).await;
    assert!(mcp::has_note(&described, "several files") && !mcp::has_note(&described, "only one"));

    // The rowstore API serves only one file, and warns of that.
    let rowstore = get(&node, &format!("/rowstore/dataset/{}/json", ledger.id)).await;
    assert_eq!(expect_json(&rowstore)["resultCount"], 3);
    assert_eq!(rowstore.header("x-table-warnings"), "one-of-several");
}

#[tokio::test]
async fn a_choice_of_file_reaches_downloads_assistants_and_caches() {
    let node = empty_node();
    let ledger = Dataset::with_months(&node, 1, "").await;
    let alone = ledger.get("/rows?__count").await;
    ledger.put("02.csv", month(2)).await;
    let one_of_two = ledger.get("/rows?__count").await;
    assert_ne!(alone.header("etag"), one_of_two.header("etag"));
    assert_warns(&expect_json(&one_of_two), "one-of-several", &["02.csv"]);
    for path in ["/rows.csv", "/rows.parquet", "/rows?_format=xlsx"] {
        assert_eq!(ledger.get(path).await.header("x-table-warnings"), "one-of-several", "{path}");
    }
    for tool in ["query_rows", "get_dataset"] {
        let result = mcp::call_tool(&node, tool, json!({ "dataset": ledger.id })).await;
        assert_contains_all(&result.to_string(), &["one-of-several"]);
    }
}

#[tokio::test]
async fn a_continuation_stays_on_its_rows_or_is_gone() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    let changes = [
        json!({ "add": ["03.csv"] }),
        json!({ "rename": { "Konto": "Slag" } }),
        json!({ "dissolve": true }),
    ];
    ledger.put("03.csv", month(3)).await;
    for change in changes {
        let first = ledger.rows("_limit=4").await;
        let [edition, version] = ["edition", "version"].map(|field| first[field].as_str().unwrap());
        // The released client sends no name.
        let unnamed = ledger.path(&format!("/rows?_after=4&_edition={edition}&_version={version}"));
        let continuations = [local(&first["next"]), unnamed];
        for path in &continuations {
            // The fifth row is February's second payment.
            assert_eq!(expect_json(&get(&node, path).await)["rows"][0]["Datum"], "2025-02-15");
        }

        let keeps_state = change["add"].is_array();
        ledger.change(change).await;
        let [named, unnamed] = &continuations;
        assert_eq!(get(&node, unnamed).await.status, StatusCode::GONE);
        let answer = get(&node, named).await;
        if keeps_state {
            assert_eq!(expect_json(&answer)["total"], first["total"]);
        } else {
            assert_eq!(answer.status, StatusCode::GONE, "{named}");
        }
    }
}

#[tokio::test]
async fn a_dataset_and_each_file_give_urls_that_work() {
    let node = empty_node();
    let ledger = Dataset::with_months(&node, 1, "").await;
    ledger.put("f%C3%B6r%20%26%20%23.csv", month(2)).await;
    assert!(expect_json(&ledger.get("").await)["download_url"].is_null(), "no file is the whole");
    let tag = ledger.get("").await.header("etag").to_owned();
    ledger.change(json!({ "add": ["*"] })).await;
    assert_ne!(ledger.get("").await.header("etag"), tag);

    let dataset = expect_json(&ledger.get("").await);
    let files = expect_json(&ledger.get("/files").await);
    assert_eq!(field_of_each(&files["files"], "part_of"), ["fakturor-2025"; 2]);
    for (owner, rows) in [
        (&dataset, 6),
        (&dataset["tables"][0], 6),
        (&dataset["files"][1], 3),
        (&files["files"][1], 3),
    ] {
        assert_eq!(expect_json(&get(&node, &local(&owner["rows_url"])).await)["total"], rows);
        assert_eq!(
            get(&node, &local(&owner["download_url"])).await.text().lines().count(),
            rows + 1
        );
        assert_contains_all(
            &get(&node, &local(&owner["page_url"])).await.text(),
            &["Fakturor 2025"],
        );
    }
}

#[tokio::test]
async fn a_comparison_of_editions_says_which_files_it_leaves_out() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    ledger.put("01.csv", month(1).replace("101,25", "111,25")).await;

    assert_warns(
        &expect_json(&ledger.get("/changes").await),
        "one-of-several",
        &["01.csv", "02.csv"],
    );
    assert_eq!(expect_json(&ledger.get("/changes?_file=01.csv").await)["warnings"], Value::Null);
    let page = get(&node, &format!("/dataset/{}/changes?lang=en", ledger.id)).await;
    assert_contains_all(&page.text(), &["not included: 02.csv"]);
}
