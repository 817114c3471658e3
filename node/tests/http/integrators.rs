//! The guarantees that programs rely on: safe writes, exact reads and complete events.

mod caching;
mod dataset_tokens;
mod events;
mod first_requests;
mod reads;
mod writes;

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};

use super::fixture::{Node, TOKEN, node_with_catalogues};
use super::requests::{expect_json, get_with_headers, request_as_operator, try_put_csv};
use super::{Answer, assert_contains, get, send};

const DATASETS: &str = "/api/v1/datasets";
const IRI: &str = "https://provby.example/fakturor";

/// Sends a request as the operator. Its body is JSON unless `headers` has another type.
async fn send_with_headers(
    node: &Node,
    method: &str,
    path: &str,
    headers: &[(&str, &str)],
    body: impl ToString,
) -> Answer {
    let mut request = Request::builder().method(method).uri(path);
    request = request.header("authorization", format!("Bearer {TOKEN}"));
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    if headers.iter().all(|(name, _)| *name != "content-type") {
        request = request.header("content-type", "application/json");
    }
    send(&node.router, request.body(Body::from(body.to_string())).unwrap()).await
}

fn swedish(text: &str) -> Value {
    json!([{"text": text, "language": "sv"}])
}

fn invoice_dataset_fields() -> Value {
    json!({"iri": IRI, "title": swedish("Fakturor"), "description": swedish("Varje natt.")})
}

/// Publishes a dataset, and returns its path in the API.
async fn publish(node: &Node, fields: &Value) -> String {
    path_in(&expect_json(&post(node, DATASETS, fields).await))
}

/// Returns the path in the API of the dataset that a report is about.
fn path_in(report: &Value) -> String {
    format!("{DATASETS}/{}", report["id"].as_str().unwrap())
}

fn id_of(dataset: &str) -> &str {
    dataset.rsplit('/').next().unwrap()
}

async fn post(node: &Node, path: &str, body: &Value) -> Answer {
    send_with_headers(node, "POST", path, &[], body).await
}

async fn withdraw(node: &Node, dataset: &str) {
    expect_json(&request_as_operator(node, "DELETE", dataset).await);
}

async fn row_count(node: &Node, dataset: &str) -> Value {
    get_json(node, &format!("{dataset}/rows")).await["total"].take()
}

fn invoices_csv(numbers: std::ops::Range<u32>) -> String {
    let rows: Vec<_> = numbers.map(|number| format!("F{number},{number}\n")).collect();
    format!("namn,belopp\n{}", rows.concat())
}

/// Uploads a table as the dataset's file `f.csv`.
async fn try_upload(node: &Node, dataset: &str, table: &str) -> Answer {
    try_put_csv(node, &id_of(dataset), "name=f.csv", table).await
}

/// Uploads a table as the dataset's file `f.csv`. The status must be 200.
async fn upload(node: &Node, dataset: &str, table: &str) {
    expect_json(&try_upload(node, dataset, table).await);
}

async fn try_remove_file(node: &Node, dataset: &str) -> Answer {
    request_as_operator(node, "DELETE", &format!("{dataset}/files?name=f.csv")).await
}

/// Returns a node with a table of twenty rows, and the path of its dataset.
async fn node_with_twenty_invoices() -> (Node, String) {
    let node = node_with_catalogues();
    let dataset = publish(&node, &invoice_dataset_fields()).await;
    upload(&node, &dataset, &invoices_csv(0..20)).await;
    (node, dataset)
}

/// Makes the amounts text, which changes the rows without a new edition.
async fn change_schema(node: &Node, dataset: &str) {
    let columns = json!([{"name": "namn", "type": "string"}, {"name": "belopp", "type": "string"}]);
    expect_json(
        &send_with_headers(
            node,
            "PUT",
            &format!("{dataset}/schema"),
            &[],
            json!({"fields": columns}),
        )
        .await,
    );
}

async fn get_json(node: &Node, path: &str) -> Value {
    expect_json(&get(node, path).await)
}

/// Returns one text field of each item in a list.
fn field_of_each<'a>(list: &'a Value, field: &str) -> Vec<&'a str> {
    list.as_array().into_iter().flatten().map(|item| item[field].as_str().unwrap()).collect()
}
