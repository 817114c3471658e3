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
use super::requests::{expect_json, get_with_headers, request_as_operator};
use super::{Answer, get, send};

const DATASETS: &str = "/api/v1/datasets";
const IRI: &str = "https://provby.example/fakturor";

/// Sends a write. Its body is JSON unless `headers` has another type.
async fn change(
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

fn fields() -> Value {
    json!({"iri": IRI, "title": swedish("Fakturor"), "description": swedish("Varje natt.")})
}

/// Publishes a dataset, and returns its path in the API.
async fn publish(node: &Node, fields: &Value) -> String {
    let report = expect_json(&change(node, "POST", DATASETS, &[], fields).await);
    format!("{DATASETS}/{}", report["id"].as_str().unwrap())
}

fn invoices(numbers: std::ops::Range<u32>) -> String {
    let rows: Vec<_> = numbers.map(|number| format!("F{number},{number}\n")).collect();
    format!("namn,belopp\n{}", rows.concat())
}

/// Uploads a table as the dataset's file `f.csv`.
async fn share(node: &Node, dataset: &str, table: &str, headers: &[(&str, &str)]) -> Answer {
    let headers = [headers, &[("content-type", "text/csv")]].concat();
    change(node, "POST", &format!("{dataset}/files?name=f.csv"), &headers, table).await
}

/// Returns a node with a table of twenty rows, and the path of its dataset.
async fn node_with_table() -> (Node, String) {
    let node = node_with_catalogues();
    let dataset = publish(&node, &fields()).await;
    expect_json(&share(&node, &dataset, &invoices(0..20), &[]).await);
    (node, dataset)
}

/// Makes the amounts text, which changes the rows without a new edition.
async fn change_schema(node: &Node, dataset: &str) {
    let columns = json!([{"name": "namn", "type": "string"}, {"name": "belopp", "type": "string"}]);
    expect_json(
        &change(node, "PUT", &format!("{dataset}/schema"), &[], json!({"fields": columns})).await,
    );
}

async fn read(node: &Node, path: &str) -> Value {
    expect_json(&get(node, path).await)
}

/// Returns one text field of each item in a list.
fn each<'a>(list: &'a Value, field: &str) -> Vec<&'a str> {
    list.as_array().into_iter().flatten().map(|item| item[field].as_str().unwrap()).collect()
}
