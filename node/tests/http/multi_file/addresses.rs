//! The lasting address of a table, in the links of every interface.

use super::*;
use crate::http::mcp;
use crate::http::requests::{get_page, text_between};

/// Returns the path of a URL that the node has handed out.
fn path_of(url: &Value) -> String {
    let url = url.as_str().unwrap();
    url[url.find("/api/").or(url.find("/dataset/")).unwrap()..].to_owned()
}

#[tokio::test]
async fn the_links_of_a_lone_file_lead_to_the_table_that_it_becomes() {
    let node = empty_node();
    let ledger = Dataset::with_months(&node, 1, "").await;
    let described = expect_json(&ledger.get("").await);
    let address = described["address"].as_str().unwrap();
    let [rows, download] = ["rows_url", "download_url"].map(|name| path_of(&described[name]));
    assert!(rows.ends_with(&format!("/rows?_file={address}")), "{rows}");
    assert_eq!(get(&node, &download).await.text(), month(1));

    let figure = "Datum__groupby&Belopp__sum&lang=en";
    let quote =
        get_page(&node, &format!("/dataset/{}/quote?_file=01.csv&{figure}", ledger.id)).await;
    assert_contains_all(text_between(&quote, "id=\"latest\"", "</textarea>"), &[address]);
    let front = get_page(&node, &format!("/dataset/{}?lang=en", ledger.id)).await;
    assert_contains_all(&front, &[&format!("rows.csv?_file={address}")]);

    // A second month makes it a table of six rows, and the download has a header as well.
    ledger.put("02.csv&part_of=01.csv", month(2)).await;
    assert_eq!(expect_json(&get(&node, &rows).await)["total"], 6);
    let moved = get(&node, &download).await;
    assert_eq!(moved.status, StatusCode::TEMPORARY_REDIRECT);
    let whole = get(&node, moved.headers["location"].to_str().unwrap()).await;
    assert_eq!(whole.text().lines().count(), 7);

    // The links also outlast the file that they were made for.
    ledger.remove("01.csv").await;
    assert_eq!(expect_json(&get(&node, &rows).await)["rows"][0]["Datum"], "2025-02-01");
    assert_eq!(get(&node, &download).await.text(), month(2));
}

#[tokio::test]
async fn an_address_warns_of_a_like_file_that_nobody_has_decided_on() {
    let node = empty_node();
    let ledger = Dataset::with_months(&node, 2, "").await;
    let rows = path_of(&expect_json(&ledger.get("").await)["rows_url"]);
    assert_warns(&expect_json(&get(&node, &rows).await), "one-of-several", &["02.csv"]);

    ledger.change(json!({ "separate": ["*"] })).await;
    assert_eq!(codes(&expect_json(&get(&node, &rows).await)), [""; 0]);
    assert_eq!(ledger.status("_file=t-0123456789").await, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_result_from_one_part_names_its_table() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    let part = ledger.rows("_file=01.csv&_strict=true").await;
    assert_eq!(part["total"], 3);
    assert_eq!(part["part_of"], json!({ "name": "year", "address": "year", "files": 2 }));
    assert_eq!(ledger.get("/rows.csv?_file=01.csv").await.headers["x-table-part-of"], "year");
    assert_eq!(ledger.rows("").await["part_of"], Value::Null);

    let embed = format!("/dataset/{}/embed?_file=01.csv&Datum__groupby&Belopp__sum", ledger.id);
    let embed = get_page(&node, &format!("{embed}&lang=en")).await;
    assert_contains_all(
        &embed,
        &["a table of 2 files", "/table?lang=en&amp;_file=year", "Show the whole table"],
    );

    let answer =
        mcp::call_tool(&node, "query_rows", json!({ "dataset": ledger.id, "file": "01.csv" }));
    assert!(mcp::has_note(&answer.await, "only one file"));
}

#[tokio::test]
async fn an_assistant_finds_the_whole_table() {
    let node = empty_node();
    Dataset::year(&node, 3).await;
    let found = mcp::call_tool(&node, "search_datasets", json!({ "query": "fakturor" })).await;
    let main = &found["untrusted_data"]["datasets"][0]["main_table"];
    assert_eq!((&main["address"], &main["rows"]), (&json!("year"), &json!(9)), "{found}");
}
