//! Per-client concurrency limits, CORS and request validation: one client cannot starve the others.
//! The tests use real connections.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use dela_node::http::serve;
use serde_json::json;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::fixture::{Node, TOKEN, node_with_catalogues};
use super::requests::{assert_status, get_with_headers, send_json};
use super::{Answer, get, send, send_as_operator};

/// Serves a node on a loopback port.
async fn serve_on_loopback(node: &Node) -> (SocketAddr, CancellationToken) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let stop = CancellationToken::new();
    tokio::spawn(serve(listener, node.router.clone(), stop.clone()));
    (address, stop)
}

/// Opens a connection and sends the beginning of a request.
fn open_and_send(address: SocketAddr, text: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
    stream.write_all(text.replace('\n', "\r\n").as_bytes()).unwrap();
    stream
}

/// Sends a raw request, and returns the status line of the response.
fn status_line_for(address: SocketAddr, text: &str) -> String {
    let mut answer = String::new();
    open_and_send(address, text).read_to_string(&mut answer).unwrap();
    answer.lines().next().unwrap_or_default().to_owned()
}

const SEARCH: &str = "GET /api/v1/datasets?q=luft HTTP/1.1\nHost: localhost\nConnection: close\n\n";

const SMALL_CATALOGUE: &str = "<urn:a> a <http://www.w3.org/ns/dcat#Dataset> .";

/// Returns a whole raw request that posts [`SMALL_CATALOGUE`], with further header lines.
fn raw_post_of_catalogue(path: &str, headers: &[&str]) -> String {
    let length = SMALL_CATALOGUE.len();
    format!(
        "POST {path} HTTP/1.1\nHost: localhost\nConnection: close\n{}\
         Content-Type: text/turtle\nContent-Length: {length}\n\n{SMALL_CATALOGUE}",
        headers.concat()
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn a_half_sent_request_blocks_no_other_response() {
    let node = node_with_catalogues();
    let (address, stop) = serve_on_loopback(&node).await;
    // The requests stop before their first byte, within a header, and within two kinds of body.
    let half_sent = [
        "",
        "GET / HTTP/1.1\nHost: localhost\nX-a",
        "POST /api/v1/check HTTP/1.1\nHost: localhost\nContent-Type: text/turtle\n\
         Content-Length: 1000000\n\n<",
        "POST /api/3/action/package_search HTTP/1.1\nHost: localhost\n\
         Content-Type: application/json\nContent-Length: 1000\n\n{",
    ];
    let authorization = format!("Authorization: Bearer {TOKEN}\n");
    let complete = [
        SEARCH.to_owned(),
        raw_post_of_catalogue("/api/v1/check", &[]),
        raw_post_of_catalogue("/api/v1/imports?dry_run", &[&authorization]),
    ];

    let client = tokio::task::spawn_blocking(move || {
        let stalled = half_sent.iter().cycle().take(200);
        let _open_connections: Vec<_> = stalled.map(|text| open_and_send(address, text)).collect();
        complete.map(|request| status_line_for(address, &request))
    });

    assert_eq!(client.await.unwrap(), ["HTTP/1.1 200 OK"; 3]);
    stop.cancel();
}

/// Sends a request as a browser does for a page of another site.
async fn send_cross_site(node: &Node, method: &str, path: &str, body: &str) -> Answer {
    let request = Request::builder()
        .method(method)
        .uri(path)
        .header("sec-fetch-site", "cross-site")
        .header(header::HOST, "localhost")
        .header("origin", "https://other.example");
    send(&node.router, request.body(Body::from(body.to_owned())).unwrap()).await
}

#[tokio::test]
async fn a_page_of_another_site_reads_what_is_open_and_does_nothing_else() {
    let node = node_with_catalogues();

    let validation = send_cross_site(&node, "POST", "/api/v1/check", SMALL_CATALOGUE).await;
    assert_status(&validation, StatusCode::FORBIDDEN);

    let search = send_cross_site(&node, "GET", "/api/v1/datasets?q=luft", "").await;
    let ckan_search = send_cross_site(&node, "POST", "/api/3/action/package_search", "").await;
    for allowed in [search, ckan_search] {
        assert_status(&allowed, StatusCode::OK);
        assert_eq!(allowed.header("access-control-allow-origin"), "*");
    }
}

#[tokio::test]
async fn a_request_with_two_host_headers_is_refused() {
    let node = node_with_catalogues();
    let two_hosts = [("host", "localhost"), ("host", "127.0.0.1")];

    let answer = get_with_headers(&node, "/api/v1/datasets", &two_hosts).await;

    assert_status(&answer, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn a_body_that_is_not_an_object_changes_nothing() {
    let node = node_with_catalogues();
    let policy_path = "/api/v1/federation/policy";
    let saved = send_json(&node, "PUT", policy_path, &json!({ "blocked": [node.other] })).await;
    assert_status(&saved, StatusCode::OK);
    let policy_before = get(&node, policy_path).await.text();

    for body in ["[]", "null", "\"\"", "0", " [1]"] {
        for (method, path) in [("PUT", policy_path), ("POST", "/api/v1/federation/key")] {
            let answer = send_as_operator(&node, method, path, "application/json", body).await;
            assert_eq!(answer.status, StatusCode::UNPROCESSABLE_ENTITY, "{path} {body}");
        }
    }

    assert_eq!(get(&node, policy_path).await.text(), policy_before);
}

/// Sends a CORS preflight request.
async fn preflight(node: &Node, path: &str, method: &str) -> Answer {
    let request = Request::options(path)
        .header("origin", "https://other.example")
        .header("access-control-request-method", method)
        .header("access-control-request-headers", "if-none-match");
    send(&node.router, request.body(Body::empty()).unwrap()).await
}

async fn assert_preflight_allows_only_reading(node: &Node, path: &str) {
    for requested_method in ["GET", "DELETE"] {
        let answer = preflight(node, path, requested_method).await;
        assert_eq!(answer.status, StatusCode::NO_CONTENT, "{path}");
        assert_eq!(answer.header("access-control-allow-origin"), "*");
        assert_eq!(answer.header("access-control-allow-methods"), "GET, HEAD");

        let allowed: Vec<_> = answer.header("access-control-allow-headers").split(", ").collect();
        for name in ["content-type", "if-none-match", "range"] {
            assert!(allowed.contains(&name), "{allowed:?}");
        }
    }
}

#[tokio::test]
async fn cors_allows_only_reading_public_data() {
    let node = node_with_catalogues();
    let allow_origin = "access-control-allow-origin";

    for public_path in [
        "/api/v1/datasets",
        "/api/v1/datasets.csv",
        "/catalog.ttl",
        "/datasets/dcat",
        "/data.json",
        "/feed",
        "/feeds/dataset.atom",
        "/rowstore/dataset/0123456789abcdef/json",
        "/dataset/0123456789abcdef.ttl",
    ] {
        assert_preflight_allows_only_reading(&node, public_path).await;
    }

    for private_path in ["/share", "/api/v1/token-file", "/metrics"] {
        for answer in [preflight(&node, private_path, "GET").await, get(&node, private_path).await]
        {
            assert_eq!(answer.header(allow_origin), "", "{private_path}");
        }
    }

    let revalidation = [("if-none-match", "*"), ("sec-fetch-site", "cross-site")];
    let not_modified = get_with_headers(&node, "/catalog.ttl", &revalidation).await;
    assert_status(&not_modified, StatusCode::NOT_MODIFIED);
    assert_eq!(not_modified.header(allow_origin), "*");
}
