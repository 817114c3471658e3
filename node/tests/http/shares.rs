//! Per-client concurrency limits, CORS and request validation: one client cannot starve the others.
//! The tests use real connections.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use dela_node::http::serve;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::fixture::{Node, TOKEN, node_with_catalogues};
use super::{Answer, get, send, send_as_operator};

/// Serves a node on a loopback port.
async fn served(node: &Node) -> (SocketAddr, CancellationToken) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let stop = CancellationToken::new();
    tokio::spawn(serve(listener, node.router.clone(), stop.clone()));
    (address, stop)
}

/// Opens a connection and sends the beginning of a request.
fn begin(address: SocketAddr, text: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
    stream.write_all(text.replace('\n', "\r\n").as_bytes()).unwrap();
    stream
}

/// Sends a raw request, and returns the status line of the response.
fn ask(address: SocketAddr, text: &str) -> String {
    let mut answer = String::new();
    begin(address, text).read_to_string(&mut answer).unwrap();
    answer.lines().next().unwrap_or_default().to_owned()
}

const SEARCH: &str = "GET /api/v1/datasets?q=luft HTTP/1.1\nHost: localhost\nConnection: close\n\n";

#[tokio::test(flavor = "multi_thread")]
async fn a_half_sent_request_blocks_no_other_response() {
    let node = node_with_catalogues();
    let (address, stop) = served(&node).await;
    // The requests stop before their first byte, within a header, and within two kinds of body.
    let halves = [
        "",
        "GET / HTTP/1.1\nHost: localhost\nX-a",
        "POST /api/v1/check HTTP/1.1\nHost: localhost\nContent-Type: text/turtle\n\
         Content-Length: 1000000\n\n<",
        "POST /api/3/action/package_search HTTP/1.1\nHost: localhost\n\
         Content-Type: application/json\nContent-Length: 1000\n\n{",
    ];

    let asked = tokio::task::spawn_blocking(move || {
        let held: Vec<_> = (0..200).map(|n| begin(address, halves[n % halves.len()])).collect();
        let turtle = "<urn:a> a <http://www.w3.org/ns/dcat#Dataset> .";
        let with = |path: &str, more: &str| {
            let length = turtle.len();
            format!(
                "POST {path} HTTP/1.1\nHost: localhost\nConnection: close\n{more}\
                 Content-Type: text/turtle\nContent-Length: {length}\n\n{turtle}"
            )
        };
        let token = format!("Authorization: Bearer {TOKEN}\n");
        let answers = [
            ask(address, SEARCH),
            ask(address, &with("/api/v1/check", "")),
            ask(address, &with("/api/v1/imports?dry_run", &token)),
        ];
        drop(held);
        answers
    });

    for answer in asked.await.unwrap() {
        assert_eq!(answer, "HTTP/1.1 200 OK");
    }
    stop.cancel();
}

#[tokio::test]
async fn a_page_of_another_site_reads_what_is_open_and_does_nothing_else() {
    let node = node_with_catalogues();
    let from_elsewhere = |method: &str, path: &str, body: &str| {
        let request = Request::builder().method(method).uri(path);
        let request = request.header("sec-fetch-site", "cross-site");
        let request = request.header(header::HOST, "localhost");
        request.header("origin", "https://other.example").body(Body::from(body.to_owned())).unwrap()
    };
    let turtle = "<urn:a> a <http://www.w3.org/ns/dcat#Dataset> .";
    let refused = send(&node.router, from_elsewhere("POST", "/api/v1/check", turtle)).await;
    assert_eq!(refused.status, StatusCode::FORBIDDEN);
    for (method, path) in
        [("GET", "/api/v1/datasets?q=luft"), ("POST", "/api/3/action/package_search")]
    {
        let read = send(&node.router, from_elsewhere(method, path, "")).await;
        assert_eq!(read.status, StatusCode::OK, "{path}: {}", read.text());
        assert_eq!(read.header("access-control-allow-origin"), "*");
    }
}

#[tokio::test]
async fn a_request_names_one_host() {
    let request = Request::get("/api/v1/datasets").header(header::HOST, "localhost");
    let request = request.header(header::HOST, "127.0.0.1").body(Body::empty()).unwrap();
    assert_eq!(send(&node_with_catalogues().router, request).await.status, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn a_body_that_is_not_an_object_changes_nothing() {
    let node = node_with_catalogues();
    let policy = format!("{{\"blocked\":[\"{}\"]}}", node.other);
    let path = "/api/v1/federation/policy";
    let before = send_as_operator(&node, "PUT", path, "application/json", &policy).await;
    let held = get(&node, path).await.text();
    for body in ["[]", "null", "\"\"", "0", " [1]"] {
        for (method, path) in [("PUT", path), ("POST", "/api/v1/federation/key")] {
            let answer = send_as_operator(&node, method, path, "application/json", body).await;
            assert_eq!(answer.status, StatusCode::UNPROCESSABLE_ENTITY, "{path} {body}");
        }
    }
    assert_eq!((get(&node, path).await.text(), before.status), (held, StatusCode::OK));
}

/// Sends a CORS preflight request.
async fn preflight(node: &Node, path: &str, method: &str) -> Answer {
    let request = Request::options(path)
        .header("origin", "https://other.example")
        .header("access-control-request-method", method)
        .header("access-control-request-headers", "if-none-match");
    send(&node.router, request.body(Body::empty()).unwrap()).await
}

#[tokio::test]
async fn preflight_requests_allow_only_reading_public_data() {
    let node = node_with_catalogues();
    for path in [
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
        for method in ["GET", "DELETE"] {
            let answer = preflight(&node, path, method).await;
            assert_eq!(answer.status, StatusCode::NO_CONTENT, "{path}");
            assert_eq!(answer.header("access-control-allow-origin"), "*");
            assert_eq!(answer.header("access-control-allow-methods"), "GET, HEAD");
            let headers = answer.header("access-control-allow-headers");
            for name in ["content-type", "if-none-match", "range"] {
                assert!(headers.split(", ").any(|one| one == name), "{headers}");
            }
        }
    }

    for path in ["/share", "/api/v1/token-file", "/metrics"] {
        let answer = preflight(&node, path, "GET").await;
        assert_eq!(answer.header("access-control-allow-origin"), "", "{path}");
        assert_eq!(get(&node, path).await.header("access-control-allow-origin"), "", "{path}");
    }

    let held = [("if-none-match", "*"), ("sec-fetch-site", "cross-site")];
    let answer = super::requests::get_with_headers(&node, "/catalog.ttl", &held).await;
    assert_eq!(answer.status, StatusCode::NOT_MODIFIED);
    assert_eq!(answer.header("access-control-allow-origin"), "*");
}
