//! Requests and assertions that several test modules share.

use std::fmt::Display;

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_protocol::id::{EntityId, FileId};
use serde_json::Value;

use super::fixture::Node;
use super::{Answer, get, send, send_as_operator};

/// Sends a request with these headers and no body.
pub(super) async fn request_with_headers(
    node: &Node,
    method: &str,
    path: &str,
    headers: &[(&str, &str)],
) -> Answer {
    let request = Request::builder().method(method).uri(path);
    let request = headers.iter().fold(request, |it, (name, value)| it.header(*name, *value));
    send(&node.router, request.body(Body::empty()).unwrap()).await
}

/// Sends a GET request with these headers.
pub(super) async fn get_with_headers(node: &Node, path: &str, headers: &[(&str, &str)]) -> Answer {
    request_with_headers(node, "GET", path, headers).await
}

/// Sends a request with the operator's token and no body.
pub(super) async fn request_as_operator(node: &Node, method: &str, path: &str) -> Answer {
    send_as_operator(node, method, path, "application/json", "").await
}

/// Uploads a file with the operator's token. The query names the file, and may have options.
pub(super) async fn try_put_file(
    node: &Node,
    dataset: &impl Display,
    query: &str,
    media_type: &str,
    content: &str,
) -> Answer {
    let path = format!("/api/v1/datasets/{dataset}/files?{query}");
    send_as_operator(node, "POST", &path, media_type, content).await
}

/// Uploads a CSV file, as [`try_put_file`] does.
pub(super) async fn try_put_csv(
    node: &Node,
    dataset: &impl Display,
    query: &str,
    content: &str,
) -> Answer {
    try_put_file(node, dataset, query, "text/csv", content).await
}

/// Uploads a CSV file under this name, which options may follow. The status must be 200.
pub(super) async fn put_csv(
    node: &Node,
    dataset: &impl Display,
    name: &str,
    content: &str,
) -> Answer {
    let answer = try_put_csv(node, dataset, &format!("name={name}"), content).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    answer
}

/// Follows a link, which may have a fragment, and returns the page. The status must be 200.
pub(super) async fn get_page(node: &Node, link: &str) -> String {
    let answer = get(node, link.split('#').next().unwrap()).await;
    assert_eq!(answer.status, StatusCode::OK, "{link}: {}", answer.text());
    answer.text()
}

/// Returns the JSON body of a response, whose status must be 200.
pub(super) fn expect_json(answer: &Answer) -> Value {
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    answer.json()
}

/// Asserts that a page contains each of these texts.
#[track_caller]
pub(super) fn assert_contains_all(page: &str, texts: &[&str]) {
    for text in texts {
        assert!(page.contains(text), "{text} is missing from {page}");
    }
}

/// Returns the text between the first `start` and the next `end`.
pub(super) fn text_between<'a>(text: &'a str, start: &str, end: &str) -> &'a str {
    let (_, rest) = text.split_once(start).unwrap_or_else(|| panic!("no {start} in {text}"));
    rest.split_once(end).unwrap().0
}

/// Returns the lasting address of a file that has had this name from the start.
pub(super) fn address_of(name: &str) -> String {
    let hash = dela_protocol::removal::name_hash(name);
    format!("t-{}", data_encoding::HEXLOWER.encode(&hash.as_bytes()[..5]))
}

/// Returns the id of the node's own dataset with the IRI `https://data.example.org/{name}`.
pub(super) fn dataset_id(node: &Node, name: &str) -> EntityId {
    EntityId::of(&node.own, &format!("https://data.example.org/{name}"))
}

/// Returns the id of a file with this content.
pub(super) fn file_id(content: &str) -> FileId {
    FileId::from_bytes(*blake3::hash(content.as_bytes()).as_bytes())
}
