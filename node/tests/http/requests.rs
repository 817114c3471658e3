//! Requests and assertions that several test modules share.

use std::fmt::Display;
use std::path::PathBuf;

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_protocol::api::{
    DatasetView, Finding, HealthCheck, HealthChecks, MadeToken, Problem, SearchPage, TrashList,
    TrashedFile,
};
use dela_protocol::id::{EntityId, FileId};
use serde_json::{Value, json};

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

/// Asserts that a text contains another.
#[track_caller]
pub(super) fn assert_contains(text: &str, expected: &str) {
    assert!(text.contains(expected), "{expected} is missing from {text}");
}

/// Asserts that a text does not contain another.
#[track_caller]
pub(super) fn assert_lacks(text: &str, unexpected: &str) {
    assert!(!text.contains(unexpected), "{unexpected} is in {text}");
}

/// Asserts that a page contains none of these texts.
#[track_caller]
pub(super) fn assert_contains_none(page: &str, texts: &[&str]) {
    for text in texts {
        assert_lacks(page, text);
    }
}

/// Asserts that a page contains both texts, and that `earlier` occurs first.
#[track_caller]
pub(super) fn assert_in_order(page: &str, [earlier, later]: [&str; 2]) {
    assert_contains_all(page, &[earlier, later]);
    assert!(page.find(earlier) < page.find(later), "{later} precedes {earlier} in {page}");
}

/// Asserts the status of a response, and prints its body if that fails.
#[track_caller]
pub(super) fn assert_status(answer: &Answer, expected: StatusCode) {
    assert_eq!(answer.status, expected, "{}", String::from_utf8_lossy(&answer.body));
}

/// Sends a GET request, and returns the JSON body. The status must be 200.
pub(super) async fn get_json(node: &Node, path: &str) -> Value {
    let answer = get(node, path).await;
    assert_eq!(answer.status, StatusCode::OK, "{path}: {}", answer.text());
    answer.json()
}

/// Sends a JSON body with the operator's token.
pub(super) async fn send_json(node: &Node, method: &str, path: &str, body: &Value) -> Answer {
    send_as_operator(node, method, path, "application/json", &body.to_string()).await
}

/// Posts a Turtle document with the operator's token.
pub(super) async fn post_turtle(node: &Node, path: &str, turtle: &str) -> Answer {
    send_as_operator(node, "POST", path, "text/turtle", turtle).await
}

/// Returns the hint of a response that is a problem document.
pub(super) fn problem_hint(answer: &Answer) -> String {
    answer.json::<Problem>().hint.expect("the problem has a hint")
}

/// Returns the cookie that a response sets, without its attributes.
pub(super) fn cookie_of(answer: &Answer) -> String {
    answer.header("set-cookie").split(';').next().unwrap().to_owned()
}

/// Returns a text field of each object in a JSON list. A missing list counts as empty.
pub(super) fn field_of_each(list: &Value, field: &str) -> Vec<String> {
    let objects = list.as_array().into_iter().flatten();
    objects.map(|object| object[field].as_str().unwrap().to_owned()).collect()
}

/// Returns the rule of each finding.
pub(super) fn rules_of(findings: &[Finding]) -> Vec<&str> {
    findings.iter().map(|finding| &*finding.rule).collect()
}

/// Encodes a text as a value in a query.
pub(super) fn url_encode(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

/// Creates an API token with this name and role, and returns it.
pub(super) async fn create_token(node: &Node, name: &str, role: &str) -> String {
    let new = json!({ "name": name, "role": role });
    let answer = send_json(node, "POST", "/api/v1/tokens", &new).await;
    assert_status(&answer, StatusCode::CREATED);
    answer.json::<MadeToken>().token
}

/// Returns the health check of one part of the node.
pub(super) async fn health_check(node: &Node, part: &str) -> HealthCheck {
    let health: HealthChecks = request_as_operator(node, "GET", "/api/v1/health").await.json();
    health.checks.into_iter().find(|check| check.part == part).unwrap()
}

/// The Turtle property of a dataset that is not public.
pub(super) const NON_PUBLIC: &str = "<http://purl.org/dc/terms/accessRights> \
    <http://publications.europa.eu/resource/authority/access-right/NON_PUBLIC>";

/// The Turtle property of a dataset that is public.
pub(super) const PUBLIC: &str = "<http://purl.org/dc/terms/accessRights> \
    <http://publications.europa.eu/resource/authority/access-right/PUBLIC>";

/// Describes the dataset of [`dataset_id`] in Turtle, with its name as its title.
pub(super) fn turtle_of(name: &str) -> String {
    turtle_with(name, &[])
}

/// Describes a dataset as [`turtle_of`] does, with further properties.
pub(super) fn turtle_with(name: &str, properties: &[&str]) -> String {
    let title = format!("<http://purl.org/dc/terms/title> \"{name}\"@sv");
    let properties = [&[title.as_str()], properties].concat().join(" ; ");
    format!(
        "<https://data.example.org/{name}> a <http://www.w3.org/ns/dcat#Dataset> ; {properties} .\n"
    )
}

/// Returns the number of datasets and data services that the node has.
pub(super) async fn count_datasets(node: &Node) -> u64 {
    get(node, "/api/v1/datasets").await.json::<SearchPage>().total
}

/// Returns the number of hits of a search.
pub(super) async fn count_hits(node: &Node, words: &str) -> u64 {
    get(node, &format!("/api/v1/datasets?q={words}")).await.json::<SearchPage>().total
}

/// Requests a dataset from the API.
pub(super) async fn get_dataset(node: &Node, dataset: &impl Display) -> Answer {
    get(node, &format!("/api/v1/datasets/{dataset}")).await
}

/// Returns a dataset as the API shows it.
pub(super) async fn dataset_view(node: &Node, dataset: &impl Display) -> DatasetView {
    get_dataset(node, dataset).await.json()
}

/// Uploads these editions of a CSV file, the oldest first.
pub(super) async fn put_editions(
    node: &Node,
    dataset: &impl Display,
    name: &str,
    editions: &[&str],
) {
    for content in editions {
        put_csv(node, dataset, name, content).await;
    }
}

/// Downloads the current edition of a file.
pub(super) async fn download_file(node: &Node, dataset: &impl Display, name: &str) -> Answer {
    get(node, &format!("/dataset/{dataset}/file/{}", name.replace(' ', "%20"))).await
}

/// Downloads one edition of a file.
pub(super) async fn download_edition(
    node: &Node,
    dataset: &impl Display,
    name: &str,
    edition: FileId,
) -> Answer {
    get(node, &format!("/dataset/{dataset}/file/{name}?edition={edition}")).await
}

/// Sends a request to remove a file. The query names the file, and may have options.
pub(super) async fn try_remove_file(node: &Node, dataset: &impl Display, query: &str) -> Answer {
    request_as_operator(node, "DELETE", &format!("/api/v1/datasets/{dataset}/files?{query}")).await
}

/// Removes the file with this name, which options may follow. The status must be 204.
pub(super) async fn remove_file(node: &Node, dataset: &impl Display, name: &str) {
    let erase = if name.contains("&trash=") { "" } else { "&trash=false" };
    let answer = try_remove_file(node, dataset, &format!("name={name}{erase}")).await;
    assert_status(&answer, StatusCode::NO_CONTENT);
}

/// Erases one edition of a file. The status must be 204.
pub(super) async fn remove_edition(
    node: &Node,
    dataset: &impl Display,
    name: &str,
    edition: FileId,
) {
    remove_file(node, dataset, &format!("{name}&edition={edition}")).await;
}

/// Returns the path at which the node stores its own file with this content.
pub(super) fn stored_path(node: &Node, content: &str) -> PathBuf {
    node.dir.path().join("files").join(file_id(content).to_string())
}

/// Returns the files in the trash.
pub(super) async fn trashed_files(node: &Node) -> Vec<TrashedFile> {
    request_as_operator(node, "GET", "/api/v1/trash").await.json::<TrashList>().files
}

/// Sends a request to restore the file with this name from the trash.
pub(super) async fn restore_from_trash(node: &Node, name: &str) -> Answer {
    request_as_operator(node, "POST", &format!("/api/v1/trash/{name}/restore")).await
}
