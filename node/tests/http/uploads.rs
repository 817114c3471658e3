//! Resumable uploads, including the responses to a hostile client.

use axum::body::{Body, Bytes};
use axum::http::{Request, StatusCode};
use dela_protocol::api::{DatasetView, EditionReport, Problem, PublishReport};
use futures::stream;

use super::fixture::{Node, TOKEN, node_with_catalogues};
use super::{Answer, find_dataset_id, get, send, send_as_operator};

const FILE: &str = "Badplats;Halt\nÅviken;12\nAlsjön;15\n";

async fn tus(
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

async fn begin(node: &Node, bytes: usize, query: &str) -> Answer {
    let length = bytes.to_string();
    let path = format!("/api/v1/uploads{query}");
    tus(node, "POST", &path, &[("upload-length", &length)], Body::empty()).await
}

async fn append(node: &Node, place: &str, offset: usize, body: Body) -> Answer {
    let offset = offset.to_string();
    let headers =
        [("upload-offset", offset.as_str()), ("content-type", "application/offset+octet-stream")];
    tus(node, "PATCH", place, &headers, body).await
}

async fn offset(node: &Node, place: &str) -> String {
    let answer = tus(node, "HEAD", place, &[], Body::empty()).await;
    assert_eq!(answer.header("cache-control"), "no-store");
    answer.header("upload-offset").to_owned()
}

#[tokio::test]
async fn an_interrupted_upload_is_resumed_and_shared() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "badplatser").await;
    let hash = format!("?blake3={}", blake3::hash(FILE.as_bytes()).to_hex());
    let begun = begin(&node, FILE.len(), &hash).await;
    assert_eq!((begun.status, begun.header("tus-resumable")), (StatusCode::CREATED, "1.0.0"));
    let place = begun.header("location").to_owned();
    // The connection breaks after nine bytes.
    let broken = [Ok(Bytes::from(&FILE[..9])), Err(std::io::Error::other("the line is cut"))];
    let broken = append(&node, &place, 0, Body::from_stream(stream::iter(broken))).await;
    assert_eq!(broken.status, StatusCode::BAD_REQUEST);

    let upload = place.rsplit('/').next().unwrap();
    let share = format!("/api/v1/datasets/{id}/files?name=a.csv&upload={upload}");
    let early = send_as_operator(&node, "POST", &share, "", "").await;
    assert_eq!(early.status, StatusCode::UNPROCESSABLE_ENTITY, "{}", early.text());
    assert_eq!(offset(&node, &place).await, "9");

    // Starting again with the same hash finds the unfinished upload.
    let again = begin(&node, FILE.len(), &hash).await;
    assert_eq!((again.header("location"), again.header("upload-offset")), (place.as_str(), "9"));
    let rest = append(&node, &place, 9, Body::from(&FILE[9..])).await;
    assert_eq!(rest.status, StatusCode::NO_CONTENT, "{}", rest.text());
    assert_eq!(rest.header("upload-offset"), FILE.len().to_string());

    // A dry run previews the edition without publishing it.
    let seen: EditionReport =
        send_as_operator(&node, "POST", &format!("{share}&dry_run=true"), "", "").await.json();
    assert_eq!((seen.is_new, seen.edition.tables[0].rows), (true, 2));
    let view = format!("/api/v1/datasets/{id}");
    assert!(get(&node, &view).await.json::<DatasetView>().files.is_empty());
    let shared = send_as_operator(&node, "POST", &share, "", "").await;
    assert_eq!(shared.status, StatusCode::OK, "{}", shared.text());
    assert_eq!(get(&node, &format!("/dataset/{id}/file/a.csv")).await.text(), FILE);
    assert!(!send_as_operator(&node, "POST", &share, "", "").await.json::<EditionReport>().is_new);
    assert_eq!(node.files_in("files"), 3, "the file, its tables and its pieces, and no upload");
}

#[tokio::test]
async fn a_dataset_is_published_with_a_file_or_not_at_all() {
    let node = node_with_catalogues();
    let file = "Personnummer;Namn\n19121212-1212;Eva\n";
    let place = begin(&node, file.len(), "").await.header("location").to_owned();
    append(&node, &place, 0, Body::from(file)).await;
    let upload = place.rsplit('/').next().unwrap();
    let path = format!("/api/v1/datasets?upload={upload}&name=a.csv");
    let dataset =
        r#"{"title":[{"text":"Isläget"}],"description":[{"text":"När isen lägger sig."}]}"#;
    let refused = send_as_operator(&node, "POST", &path, "application/json", dataset).await;
    assert_eq!(refused.json::<Problem>().findings.len(), 1);
    assert_eq!(get(&node, "/search?q=isläget").await.text().matches("class=\"hit\"").count(), 0);
    let path = format!("{path}&anyway=true");
    let report: PublishReport =
        send_as_operator(&node, "POST", &path, "application/json", dataset).await.json();
    let view = get(&node, &format!("/api/v1/datasets/{}", report.id)).await;
    assert_eq!(view.json::<DatasetView>().files.len(), 1);
}

#[tokio::test]
async fn false_claims_about_an_upload_change_nothing() {
    let node = node_with_catalogues();
    let begun = begin(&node, 5, "").await;
    let place = begun.header("location").to_owned();
    assert_eq!(append(&node, &place, 0, Body::from("abc")).await.status, StatusCode::NO_CONTENT);

    // The upload has 3 of its 5 bytes, so these have a wrong offset or too many bytes.
    for (at, body, status) in [
        (0, Body::from("x"), StatusCode::CONFLICT),
        (4, Body::from("x"), StatusCode::CONFLICT),
        (9, Body::from("x"), StatusCode::CONFLICT),
        (3, Body::from("xyz"), StatusCode::PAYLOAD_TOO_LARGE),
        (3, endless(), StatusCode::PAYLOAD_TOO_LARGE),
    ] {
        let refused = append(&node, &place, at, body).await;
        assert_eq!(refused.status, status, "at {at}: {}", refused.text());
        assert!(refused.json::<Problem>().hint.is_some());
        assert_eq!(offset(&node, &place).await, "3");
    }

    let too_long = begin(&node, usize::MAX, "").await;
    assert_eq!(too_long.status, StatusCode::PAYLOAD_TOO_LARGE);
    assert_eq!(begin(&node, 1, "?blake3=0").await.status, StatusCode::BAD_REQUEST);

    let elsewhere = append(&node, "/api/v1/uploads/..%2Ftoken-5", 0, Body::from("x")).await;
    assert_eq!(elsewhere.status, StatusCode::NOT_FOUND);
    let anonymous = Request::post("/api/v1/uploads").header("upload-length", "1");
    let anonymous = send(&node.router, anonymous.body(Body::empty()).unwrap()).await;
    assert_eq!(anonymous.status, StatusCode::UNAUTHORIZED);
    let version = tus(&node, "POST", "/api/v1/uploads", &[], Body::empty()).await;
    assert_eq!(version.status, StatusCode::BAD_REQUEST, "it has no length");

    assert_eq!(
        tus(&node, "DELETE", &place, &[], Body::empty()).await.status,
        StatusCode::NO_CONTENT
    );
    assert_eq!(node.files_in("files"), 0);
}

/// Returns an endless body without a declared length.
fn endless() -> Body {
    Body::from_stream(stream::repeat_with(|| Ok::<_, std::io::Error>(Bytes::from_static(b"xyz"))))
}

#[tokio::test]
async fn an_empty_chunked_body_is_read_to_its_end_so_that_the_connection_stays_open() {
    let node = node_with_catalogues();
    let (ended, has_ended) = std::sync::mpsc::channel();
    let body = stream::poll_fn(move |_| {
        ended.send(()).unwrap();
        std::task::Poll::Ready(None::<std::io::Result<Bytes>>)
    });
    let length = [("upload-length", "9")];
    let begun = tus(&node, "POST", "/api/v1/uploads", &length, Body::from_stream(body)).await;
    assert_eq!(begun.status, StatusCode::CREATED);
    assert_eq!(has_ended.try_recv(), Ok(()));
}

#[tokio::test]
async fn post_stands_in_for_the_method_that_it_names() {
    let node = node_with_catalogues();
    let place = begin(&node, 5, "").await.header("location").to_owned();
    let send_as = async |actual: &str, named: &str, body: &'static str| {
        let headers = [
            ("x-http-method-override", named),
            ("upload-offset", "0"),
            ("content-type", "application/offset+octet-stream"),
        ];
        tus(&node, actual, &place, &headers, Body::from(body)).await
    };
    let sent = send_as("POST", "PATCH", "abc").await;
    assert_eq!((sent.status, sent.header("upload-offset")), (StatusCode::NO_CONTENT, "3"));
    assert_eq!(send_as("POST", "HEAD", "").await.header("upload-offset"), "3");
    assert_eq!(send_as("POST", "PUT", "").await.status, StatusCode::METHOD_NOT_ALLOWED);
    assert_eq!(send_as("DELETE", "HEAD", "").await.status, StatusCode::BAD_REQUEST);
    let without_token = Request::post(&place).header("x-http-method-override", "DELETE");
    let refused = send(&node.router, without_token.body(Body::empty()).unwrap()).await;
    assert_eq!(refused.status, StatusCode::UNAUTHORIZED);
    assert_eq!(offset(&node, &place).await, "3");
    assert_eq!(send_as("POST", "DELETE", "").await.status, StatusCode::NO_CONTENT);
    assert_eq!(send_as("POST", "HEAD", "").await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn head_returns_the_metadata_of_an_upload() {
    let node = node_with_catalogues();
    let create = async |metadata: &str| {
        let headers = [("upload-length", "5"), ("upload-metadata", metadata)];
        tus(&node, "POST", "/api/v1/uploads", &headers, Body::empty()).await
    };
    // The limit on the metadata is 8 KiB.
    let longest = format!("key {}", "A".repeat(8 * 1024 - 4));
    for metadata in ["filename cHJvdmVyLmNzdg==,draft", "", longest.as_str()] {
        let place = create(metadata).await.header("location").to_owned();
        let head = tus(&node, "HEAD", &place, &[], Body::empty()).await;
        assert_eq!(head.header("upload-metadata"), metadata);
        assert_eq!(head.headers.contains_key("upload-metadata"), !metadata.is_empty());
        tus(&node, "DELETE", &place, &[], Body::empty()).await;
    }
    assert_eq!(create(&format!("{longest}A")).await.status, StatusCode::BAD_REQUEST);
    assert_eq!(node.files_in("files"), 0);
}
