//! One page of an API's response, whose table is marked as partial wherever it is shown.

use serde_json::{Value, json};

use super::damaged_tables::sharing;
use super::fixture::Node;
use super::get;
use super::mcp::{call_tool, has_note};
use super::requests::{
    assert_contains, expect_json, field_of_each, get_json, send_json, try_put_file,
};

/// Returns a response of RowStore with three rows. It always links to a next page.
fn three_rows_out_of(total: usize) -> String {
    let rows = [("Prov AB", 10), ("Test AB", 25), ("Mall AB", 70)];
    let rows = rows.map(|(supplier, amount)| json!({ "leverantor": supplier, "belopp": amount }));
    json!({ "results": rows, "resultCount": total, "limit": 3, "next": "https://a.example/2" })
        .to_string()
}

/// Starts a node that shares `fakturor.json`, and returns it with the id of the dataset.
async fn node_with_invoices(content: &str) -> (Node, String) {
    let (node, path) = sharing("fakturor.json", content).await;
    (node, path.rsplit('/').next().unwrap().to_owned())
}

async fn upload_invoices(node: &Node, id: &str, content: &str) -> Value {
    expect_json(&try_put_file(node, &id, "name=fakturor.json", "application/json", content).await)
}

async fn confirm_schema(node: &Node, id: &str) {
    let schema =
        json!({ "fields": [{ "name": "belopp", "type": "number" }, { "name": "leverantor" }] });
    expect_json(&send_json(node, "PUT", &format!("/api/v1/datasets/{id}/schema"), &schema).await);
}

async fn assert_pages_and_apis_warn_of_3_of_250_rows(node: &Node, id: &str) {
    let warning = "the file has 3 of 250 rows";
    let resource = ckan_resource_id(node, id).await;
    for (path, words) in [
        (format!("/dataset/{id}?lang=sv"), "filen har 3 av 250 rader"),
        (format!("/dataset/{id}/table?lang=en"), warning),
        (format!("/dataset/{id}/chart.svg?lang=en"), "The table is partial"),
        (format!("/api/v1/datasets/{id}/rows.parquet"), warning),
        (format!("/api/3/action/datastore_search?resource_id={resource}"), warning),
    ] {
        let body = get(node, &path).await.body;
        assert!(String::from_utf8_lossy(&body).contains(words), "{path}");
    }

    let described = call_tool(node, "get_dataset", json!({ "dataset": id })).await;
    assert_contains(&described.to_string(), warning);
    let queried = call_tool(node, "query_rows", json!({ "dataset": id })).await;
    assert!(has_note(&queried, "is partial"), "{queried}");
    assert_contains(&queried.to_string(), warning);
}

async fn assert_downloads_are_marked_as_partial(node: &Node, id: &str) {
    for format in ["csv", "jsonl", "parquet", "xlsx"] {
        let download = get(node, &format!("/api/v1/datasets/{id}/rows?_format={format}")).await;
        assert_eq!(download.header("x-table-warnings"), "partial-table");
        let name = download.header("content-disposition");
        assert!(name.ends_with(&format!("fakturor-partial.{format}")), "{name}");
    }

    for path in [
        format!("/rowstore/dataset/{id}"),
        format!("/rowstore/dataset/{id}/export"),
        format!("/datastore/dump/{}", ckan_resource_id(node, id).await),
    ] {
        assert_eq!(get(node, &path).await.header("x-table-warnings"), "partial-table", "{path}");
    }
}

async fn ckan_resource_id(node: &Node, dataset: &str) -> String {
    let package = get_json(node, &format!("/api/3/action/package_show?id={dataset}")).await;
    package["result"]["resources"][0]["id"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn a_partial_table_has_a_warning_everywhere_until_a_whole_one_replaces_it() {
    let (node, id) = node_with_invoices(&three_rows_out_of(3)).await;
    let rows = format!("/api/v1/datasets/{id}/rows");
    assert_eq!(get(&node, &rows).await.header("x-table-warnings"), "");

    let report = upload_invoices(&node, &id, &three_rows_out_of(250)).await;
    let rules = field_of_each(&report["warnings"], "rule");
    assert!(rules.contains(&"partial-table".to_owned()), "{report}");

    // Confirming the schema does not end the warning.
    confirm_schema(&node, &id).await;
    let sum = get_json(&node, &format!("{rows}?belopp__sum")).await;
    assert_eq!(sum["schema_status"], "confirmed");
    assert_eq!(sum["warnings"][0]["code"], "partial-table");
    assert_pages_and_apis_warn_of_3_of_250_rows(&node, &id).await;
    assert_downloads_are_marked_as_partial(&node, &id).await;

    let whole_with_new_amount = three_rows_out_of(3).replace("70", "71");
    upload_invoices(&node, &id, &whole_with_new_amount).await;
    assert_eq!(get(&node, &rows).await.header("x-table-warnings"), "");
}
