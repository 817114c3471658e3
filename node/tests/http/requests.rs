//! Requests and assertions that several test modules share.

use axum::body::Body;
use axum::http::{Request, StatusCode};
use serde_json::Value;

use super::fixture::Node;
use super::{Answer, get, send, write};

/// Sends a request with these headers and no body.
pub(super) async fn request_with(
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
pub(super) async fn get_with(node: &Node, path: &str, headers: &[(&str, &str)]) -> Answer {
    request_with(node, "GET", path, headers).await
}

/// Sends a request with the operator's token and no body.
pub(super) async fn call(node: &Node, method: &str, path: &str) -> Answer {
    write(node, method, path, "application/json", "").await
}

/// Follows a link, which may have a fragment, and returns the page. The status must be 200.
pub(super) async fn page(node: &Node, link: &str) -> String {
    let answer = get(node, link.split('#').next().unwrap()).await;
    assert_eq!(answer.status, StatusCode::OK, "{link}: {}", answer.text());
    answer.text()
}

/// Returns the JSON body of a response, whose status must be 200.
pub(super) fn ok(answer: &Answer) -> Value {
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    answer.json()
}

/// Asserts that a page contains each of these texts.
#[track_caller]
pub(super) fn assert_has(page: &str, texts: &[&str]) {
    for text in texts {
        assert!(page.contains(text), "{text} is missing from {page}");
    }
}

/// Returns the text between the first `start` and the next `end`.
pub(super) fn between<'a>(text: &'a str, start: &str, end: &str) -> &'a str {
    let (_, rest) = text.split_once(start).unwrap_or_else(|| panic!("no {start} in {text}"));
    rest.split_once(end).unwrap().0
}

/// Returns the lasting address of a file that has had this name from the start.
pub(super) fn address_of(name: &str) -> String {
    let hash = dela_protocol::removal::name_hash(name);
    format!("t-{}", data_encoding::HEXLOWER.encode(&hash.as_bytes()[..5]))
}
