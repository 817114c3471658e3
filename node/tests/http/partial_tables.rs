//! One page of an API's response, whose table is marked as partial wherever it is shown.

use axum::http::StatusCode;
use serde_json::{Value, json};

use super::damaged_tables::sharing;
use super::mcp::{call_tool, has_note};
use super::{get, send_as_operator};

const ENGLISH: &str = "the file has 3 of 250 rows";

/// A response of RowStore, which always links to a next page.
fn response(total: usize) -> String {
    let rows = [("Prov AB", 10), ("Test AB", 25), ("Mall AB", 70)];
    let rows = rows.map(|(supplier, amount)| json!({ "leverantor": supplier, "belopp": amount }));
    json!({ "results": rows, "resultCount": total, "limit": 3, "next": "https://a.example/2" })
        .to_string()
}

#[tokio::test]
async fn the_warning_follows_the_table_everywhere_and_outlasts_a_confirmation() {
    // The three rows are the whole table at first.
    let (node, api) = sharing("fakturor.json", &response(3)).await;
    let id = api.rsplit('/').next().unwrap();
    let rows = format!("{api}/rows");
    let files = format!("{api}/files?name=fakturor.json");
    assert_eq!(get(&node, &rows).await.header("x-table-warnings"), "");

    // The next edition has the same rows, but states a total of 250.
    let report: Value =
        send_as_operator(&node, "POST", &files, "application/json", &response(250)).await.json();
    let mut warnings = report["warnings"].as_array().unwrap().iter();
    assert!(warnings.any(|it| it["rule"] == "partial-table"), "{report}");
    let fields =
        json!({ "fields": [{ "name": "belopp", "type": "number" }, { "name": "leverantor" }] });
    let schema = format!("{api}/schema");
    let confirmed =
        send_as_operator(&node, "PUT", &schema, "application/json", &fields.to_string()).await;
    assert_eq!(confirmed.status, StatusCode::OK, "{}", confirmed.text());

    let sum: Value = get(&node, &format!("{rows}?belopp__sum")).await.json();
    assert_eq!(sum["schema_status"], "confirmed");
    assert_eq!(sum["warnings"][0]["code"], "partial-table");
    let package: Value = get(&node, &format!("/api/3/action/package_show?id={id}")).await.json();
    let resource = package["result"]["resources"][0]["id"].as_str().unwrap();
    for (path, words) in [
        (format!("/dataset/{id}?lang=sv"), "filen har 3 av 250 rader"),
        (format!("/dataset/{id}/table?lang=en"), ENGLISH),
        (format!("/dataset/{id}/chart.svg?lang=en"), "The table is partial"),
        (format!("{rows}.parquet"), ENGLISH),
        (format!("/api/3/action/datastore_search?resource_id={resource}"), ENGLISH),
    ] {
        let body = get(&node, &path).await.body;
        assert!(String::from_utf8_lossy(&body).contains(words), "{path}");
    }
    for format in ["csv", "jsonl", "parquet", "xlsx"] {
        let download = get(&node, &format!("{rows}?_format={format}")).await;
        assert_eq!(download.header("x-table-warnings"), "partial-table");
        let name = download.header("content-disposition");
        assert!(name.ends_with(&format!("fakturor-partial.{format}")), "{name}");
    }
    for path in [
        format!("/rowstore/dataset/{id}"),
        format!("/rowstore/dataset/{id}/export"),
        format!("/datastore/dump/{resource}"),
    ] {
        assert_eq!(get(&node, &path).await.header("x-table-warnings"), "partial-table", "{path}");
    }
    let described = call_tool(&node, "get_dataset", json!({ "dataset": id })).await;
    assert!(described.to_string().contains(ENGLISH), "{described}");
    let queried = call_tool(&node, "query_rows", json!({ "dataset": id })).await;
    assert!(has_note(&queried, "is partial") && queried.to_string().contains(ENGLISH), "{queried}");

    // A whole table ends the warning.
    send_as_operator(&node, "POST", &files, "application/json", &response(3).replace("70", "71"))
        .await;
    assert_eq!(get(&node, &rows).await.header("x-table-warnings"), "");
}
