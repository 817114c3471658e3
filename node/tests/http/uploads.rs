//! Resumable uploads, including the responses to a hostile client.

use axum::body::{Body, Bytes};
use axum::http::{Request, StatusCode};
use dela_protocol::api::{EditionReport, Problem, PublishReport};
use futures::stream;
use serde_json::json;

use super::fixture::{Node, TOKEN, node_with_catalogues};
use super::requests::{
    assert_lacks, assert_status, dataset_view, download_file, get_page, request_with_headers,
    send_json,
};
use super::{Answer, find_dataset_id, send, send_as_operator};

/// Sends a request of the tus protocol with the operator's token.
async fn send_tus(
    node: &Node,
    method: &str,
    path: &str,
    headers: &[(&str, &str)],
    body: Body,
) -> Answer {
    let mut request = Request::builder().method(method).uri(path);
    let always = [("authorization", format!("Bearer {TOKEN}")), ("tus-resumable", "1.0.0".into())];
    for (name, value) in &always {
        request = request.header(*name, value);
    }
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    send(&node.router, request.body(body).unwrap()).await
}

async fn create_upload_with_query(node: &Node, length: usize, query: &str) -> Answer {
    let length = length.to_string();
    let path = format!("/api/v1/uploads?{query}");
    send_tus(node, "POST", &path, &[("upload-length", &length)], Body::empty()).await
}

async fn try_create_upload(node: &Node, length: usize) -> Answer {
    create_upload_with_query(node, length, "").await
}

/// Creates an upload of this many bytes, and returns its URL.
async fn create_upload(node: &Node, length: usize) -> String {
    try_create_upload(node, length).await.header("location").to_owned()
}

async fn append_at(node: &Node, url: &str, offset: usize, body: impl Into<Body>) -> Answer {
    let offset = offset.to_string();
    let headers =
        [("upload-offset", offset.as_str()), ("content-type", "application/offset+octet-stream")];
    send_tus(node, "PATCH", url, &headers, body.into()).await
}

async fn head_upload(node: &Node, url: &str) -> Answer {
    send_tus(node, "HEAD", url, &[], Body::empty()).await
}

async fn delete_upload(node: &Node, url: &str) -> Answer {
    send_tus(node, "DELETE", url, &[], Body::empty()).await
}

async fn bytes_received(node: &Node, url: &str) -> usize {
    let answer = head_upload(node, url).await;
    assert_eq!(answer.header("cache-control"), "no-store");
    answer.header("upload-offset").parse().unwrap()
}

fn upload_id(url: &str) -> &str {
    url.rsplit('/').next().unwrap()
}

/// Sends a complete resumable upload, and returns its id.
pub(super) async fn upload_whole(node: &Node, content: &str) -> String {
    let url = create_upload(node, content.len()).await;
    assert_status(&append_at(node, &url, 0, content.to_owned()).await, StatusCode::NO_CONTENT);
    upload_id(&url).to_owned()
}

/// Returns a body whose connection breaks after these bytes.
fn body_that_breaks_after(start: &'static str) -> Body {
    let chunks = [Ok(Bytes::from(start)), Err(std::io::Error::other("the line is cut"))];
    Body::from_stream(stream::iter(chunks))
}

/// Returns an endless body without a declared length.
fn endless_body() -> Body {
    Body::from_stream(stream::repeat_with(|| Ok::<_, std::io::Error>(Bytes::from_static(b"xyz"))))
}

/// Sends a request without a body or a media type, which shares an upload that its path names.
async fn share_upload(node: &Node, path: &str) -> Answer {
    send_as_operator(node, "POST", path, "", "").await
}

#[tokio::test]
async fn an_interrupted_upload_is_resumed_and_shared() {
    let node = node_with_catalogues();
    let dataset = find_dataset_id(&node, "badplatser").await;
    let file = "Badplats;Halt\nÅviken;12\nAlsjön;15\n";
    let with_hash = format!("blake3={}", blake3::hash(file.as_bytes()).to_hex());
    let created = create_upload_with_query(&node, file.len(), &with_hash).await;
    assert_status(&created, StatusCode::CREATED);
    assert_eq!(created.header("tus-resumable"), "1.0.0");
    let url = created.header("location");
    let share_path =
        format!("/api/v1/datasets/{dataset}/files?name=a.csv&upload={}", upload_id(url));

    let interrupted = append_at(&node, url, 0, body_that_breaks_after(&file[..9])).await;
    assert_status(&interrupted, StatusCode::BAD_REQUEST);
    let too_early = share_upload(&node, &share_path).await;
    assert_status(&too_early, StatusCode::UNPROCESSABLE_ENTITY);
    assert_eq!(bytes_received(&node, url).await, 9);

    // Starting again with the same hash finds the unfinished upload.
    let resumed = create_upload_with_query(&node, file.len(), &with_hash).await;
    assert_eq!(resumed.header("location"), url);
    assert_eq!(resumed.header("upload-offset"), "9");
    let finished = append_at(&node, url, 9, &file[9..]).await;
    assert_status(&finished, StatusCode::NO_CONTENT);
    assert_eq!(finished.header("upload-offset"), file.len().to_string());

    let dry_run: EditionReport =
        share_upload(&node, &format!("{share_path}&dry_run=true")).await.json();
    assert!(dry_run.is_new);
    assert_eq!(dry_run.edition.tables[0].rows, 2);
    assert_eq!(dataset_view(&node, &dataset).await.files, []);

    let shared = share_upload(&node, &share_path).await;
    assert_status(&shared, StatusCode::OK);
    assert_eq!(download_file(&node, &dataset, "a.csv").await.text(), file);
    let repeated: EditionReport = share_upload(&node, &share_path).await.json();
    assert!(!repeated.is_new);
    assert_eq!(node.files_in("files"), 3, "the file, its tables and its pieces, and no upload");
}

#[tokio::test]
async fn a_dataset_is_published_with_a_file_or_not_at_all() {
    let node = node_with_catalogues();
    let with_identity_number = upload_whole(&node, "Personnummer;Namn\n19121212-1212;Eva\n").await;
    let path = format!("/api/v1/datasets?upload={with_identity_number}&name=a.csv");
    let dataset = json!({
        "title": [{ "text": "Isläget" }],
        "description": [{ "text": "När isen lägger sig." }],
    });

    let refused: Problem = send_json(&node, "POST", &path, &dataset).await.json();
    assert_eq!(refused.findings.len(), 1);
    assert_lacks(&get_page(&node, "/search?q=isläget").await, "class=\"hit\"");

    let confirmed = send_json(&node, "POST", &format!("{path}&anyway=true"), &dataset).await;
    let id = confirmed.json::<PublishReport>().id;
    assert_eq!(dataset_view(&node, &id).await.files.len(), 1);
}

async fn assert_invalid_creations_are_refused(node: &Node) {
    let too_long = try_create_upload(node, usize::MAX).await;
    assert_status(&too_long, StatusCode::PAYLOAD_TOO_LARGE);

    let invalid_hash = create_upload_with_query(node, 1, "blake3=0").await;
    assert_status(&invalid_hash, StatusCode::BAD_REQUEST);

    let length = [("upload-length", "1")];
    let without_token = request_with_headers(node, "POST", "/api/v1/uploads", &length).await;
    assert_status(&without_token, StatusCode::UNAUTHORIZED);

    let without_length = send_tus(node, "POST", "/api/v1/uploads", &[], Body::empty()).await;
    assert_status(&without_length, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn false_claims_about_an_upload_change_nothing() {
    let node = node_with_catalogues();
    let length = 5;
    let url = create_upload(&node, length).await;
    let first_three_bytes = append_at(&node, &url, 0, "abc").await;
    assert_status(&first_three_bytes, StatusCode::NO_CONTENT);

    // Each of these has a wrong offset, or more than the two bytes that remain.
    for (offset, body, status) in [
        (0, Body::from("x"), StatusCode::CONFLICT),
        (4, Body::from("x"), StatusCode::CONFLICT),
        (9, Body::from("x"), StatusCode::CONFLICT),
        (3, Body::from("xyz"), StatusCode::PAYLOAD_TOO_LARGE),
        (3, endless_body(), StatusCode::PAYLOAD_TOO_LARGE),
    ] {
        let refused = append_at(&node, &url, offset, body).await;
        assert_eq!(refused.status, status, "at {offset}: {}", refused.text());
        assert!(refused.json::<Problem>().hint.is_some());
        assert_eq!(bytes_received(&node, &url).await, 3);
    }

    let path_traversal = append_at(&node, "/api/v1/uploads/..%2Ftoken-5", 0, "x").await;
    assert_status(&path_traversal, StatusCode::NOT_FOUND);
    assert_invalid_creations_are_refused(&node).await;

    let deleted = delete_upload(&node, &url).await;
    assert_status(&deleted, StatusCode::NO_CONTENT);
    assert_eq!(node.files_in("files"), 0, "the refused requests have left nothing");
}

#[tokio::test]
async fn an_empty_chunked_body_is_read_to_its_end_so_that_the_connection_stays_open() {
    let node = node_with_catalogues();
    let (report_read, was_read) = std::sync::mpsc::channel();
    let empty_body = Body::from_stream(stream::poll_fn(move |_| {
        report_read.send(()).unwrap();
        std::task::Poll::Ready(None::<std::io::Result<Bytes>>)
    }));

    let headers = [("upload-length", "9")];
    let created = send_tus(&node, "POST", "/api/v1/uploads", &headers, empty_body).await;

    assert_status(&created, StatusCode::CREATED);
    assert_eq!(was_read.try_recv(), Ok(()));
}

/// Sends a request with the method `actual`, and a header that overrides it with `named`.
async fn send_with_override(
    node: &Node,
    url: &str,
    actual: &str,
    named: &str,
    body: Body,
) -> Answer {
    let headers = [
        ("x-http-method-override", named),
        ("upload-offset", "0"),
        ("content-type", "application/offset+octet-stream"),
    ];
    send_tus(node, actual, url, &headers, body).await
}

#[tokio::test]
async fn post_stands_in_for_the_method_that_its_override_header_names() {
    let node = node_with_catalogues();
    let length = 5;
    let url = create_upload(&node, length).await;
    let post_as =
        async |method| send_with_override(&node, &url, "POST", method, Body::empty()).await;

    let appended = send_with_override(&node, &url, "POST", "PATCH", "abc".into()).await;
    assert_status(&appended, StatusCode::NO_CONTENT);
    assert_eq!(appended.header("upload-offset"), "3");
    assert_eq!(post_as("HEAD").await.header("upload-offset"), "3");

    let unsupported = post_as("PUT").await;
    let not_a_post = send_with_override(&node, &url, "DELETE", "HEAD", Body::empty()).await;
    let as_delete = [("x-http-method-override", "DELETE")];
    let without_token = request_with_headers(&node, "POST", &url, &as_delete).await;
    assert_status(&unsupported, StatusCode::METHOD_NOT_ALLOWED);
    assert_status(&not_a_post, StatusCode::BAD_REQUEST);
    assert_status(&without_token, StatusCode::UNAUTHORIZED);
    assert_eq!(bytes_received(&node, &url).await, 3);

    let deleted = post_as("DELETE").await;
    assert_status(&deleted, StatusCode::NO_CONTENT);
    assert_status(&post_as("HEAD").await, StatusCode::NOT_FOUND);
}

async fn create_upload_with_metadata(node: &Node, metadata: &str) -> Answer {
    let headers = [("upload-length", "5"), ("upload-metadata", metadata)];
    send_tus(node, "POST", "/api/v1/uploads", &headers, Body::empty()).await
}

#[tokio::test]
async fn an_upload_keeps_up_to_8_kib_of_metadata() {
    let node = node_with_catalogues();
    let longest = format!("key {}", "A".repeat(8 * 1024 - "key ".len()));

    for metadata in ["filename cHJvdmVyLmNzdg==,draft", "", longest.as_str()] {
        let created = create_upload_with_metadata(&node, metadata).await;
        let head = head_upload(&node, created.header("location")).await;
        assert_eq!(head.header("upload-metadata"), metadata);
        assert_eq!(head.headers.contains_key("upload-metadata"), !metadata.is_empty());
        delete_upload(&node, created.header("location")).await;
    }

    let too_long = create_upload_with_metadata(&node, &format!("{longest}A")).await;
    assert_status(&too_long, StatusCode::BAD_REQUEST);
    assert_eq!(node.files_in("files"), 0);
}
