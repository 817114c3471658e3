//! What browsers rely on: content negotiation, security headers and escaped pages.

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_node::http::ClientAddress;

use super::fixture::{Node, OWN, node_with_catalogues};
use super::requests::{get_with_headers, request_with_headers};
use super::{Answer, assert_contains, assert_lacks, find_dataset_id, get, import_with, send};

#[tokio::test]
async fn a_dataset_is_returned_in_the_format_that_the_client_accepts() {
    let node = node_with_catalogues();
    let dataset = format!("/dataset/{}", find_dataset_id(&node, "luftkvalitet").await);

    for (extension, media_type) in [
        ("ttl", "text/turtle; charset=utf-8"),
        ("rdf", "application/rdf+xml"),
        ("jsonld", "application/ld+json"),
        ("nt", "application/n-triples"),
    ] {
        let answer = get(&node, &format!("{dataset}.{extension}")).await;
        assert_eq!(answer.status, StatusCode::OK);
        assert_eq!(answer.header("content-type"), media_type);
        assert_eq!(answer.header("access-control-allow-origin"), "*");
    }

    let negotiated = get_with_headers(&node, &dataset, &[("accept", "text/turtle")]).await;
    assert_eq!(negotiated.header("content-type"), "text/turtle; charset=utf-8");

    let by_default = get(&node, &dataset).await;
    assert_eq!(by_default.header("content-type"), "text/html; charset=utf-8");
}

/// Requests the token's path as a client with this address.
async fn get_token_path_from(node: &Node, client: &str, headers: &[(&str, &str)]) -> Answer {
    let mut request = Request::get("/api/v1/token-file");
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let request = request.extension(ClientAddress(client.parse().unwrap()));
    send(&node.router, request.body(Body::empty()).unwrap()).await
}

#[tokio::test]
async fn the_token_path_is_shown_only_to_local_clients() {
    let node = node_with_catalogues();
    let proxy_header = ("x-forwarded-for", "192.0.2.7");

    let local = get_token_path_from(&node, "127.0.0.1:50000", &[]).await;
    let proxied = get_token_path_from(&node, "127.0.0.1:50000", &[proxy_header]).await;
    let remote = get_token_path_from(&node, "192.0.2.7:50000", &[]).await;

    assert_eq!(local.text(), r#"{"path":"/var/lib/dela/token"}"#);
    assert_eq!(local.header("access-control-allow-origin"), "");
    assert_eq!(proxied.status, StatusCode::FORBIDDEN);
    assert_eq!(remote.status, StatusCode::FORBIDDEN);
}

#[tokio::test]
async fn responses_have_the_headers_that_protect_browsers() {
    let node = node_with_catalogues();

    for path in ["/api/v1/status", "/", "/datasets/dcat", "/metrics", "/style.css"] {
        let head = request_with_headers(&node, "HEAD", path, &[]).await;
        assert_eq!(head.status, StatusCode::OK, "{path}");
        assert!(head.body.is_empty(), "{path}");
        assert_eq!(head.header("x-content-type-options"), "nosniff", "{path}");
    }

    // Other sites may read, but not write.
    let read = get(&node, "/api/v1/status").await;
    let write = import_with(&node, "dry_run", OWN).await;
    assert_eq!(read.header("access-control-allow-origin"), "*");
    assert_eq!(write.header("access-control-allow-origin"), "");

    let page = get(&node, "/").await;
    assert!(page.header("content-security-policy").starts_with("default-src 'none'"));
}

#[tokio::test]
async fn the_public_pages_are_readable_and_safe() {
    let node = node_with_catalogues();

    assert_search_page_is_in_swedish_or_english(&node).await;
    assert_javascript_url_is_shown_but_not_linked(&node).await;
    assert_html_in_a_title_is_escaped(&node).await;
    assert_agency_pages_are_html(&node).await;
    assert_error_pages_are_written_for_visitors(&node).await;
}

async fn assert_search_page_is_in_swedish_or_english(node: &Node) {
    let swedish = get(node, "/search").await.text();
    assert_contains(&swedish, "<html lang=\"sv\">");
    assert_contains(&swedish, "Luftkvalitet i realtid");

    let english = get(node, "/search?lang=en&q=air").await.text();
    assert_contains(&english, "<html lang=\"en\">");
    assert_contains(&english, "<mark>Air</mark> quality in real time");
}

async fn assert_javascript_url_is_shown_but_not_linked(node: &Node) {
    let id = find_dataset_id(node, "luftkvalitet").await;
    let page = get(node, &format!("/dataset/{id}?lang=sv")).await.text();
    assert_contains(&page, "Tekniska uppgifter");
    assert_contains(&page, "<code>javascript:alert(1)</code>");
    assert_lacks(&page, "href=\"javascript:");
}

async fn assert_html_in_a_title_is_escaped(node: &Node) {
    let id = find_dataset_id(node, "badplatser").await;
    let page = get(node, &format!("/dataset/{id}")).await.text();
    assert_lacks(&page, "</script><b>");
}

async fn assert_agency_pages_are_html(node: &Node) {
    for path in ["/agencies", "/agency/0badc0de", &format!("/agency/{}", node.other)] {
        let page = get(node, path).await;
        assert_eq!(page.header("content-type"), "text/html; charset=utf-8");
    }
}

async fn assert_error_pages_are_written_for_visitors(node: &Node) {
    let unknown_id = get(node, "/dataset/0badc0de").await.text();
    assert_contains(&unknown_id, "Sidan finns inte");
    assert_lacks(&unknown_id, "/api/v1/");

    let invalid_id = get(node, "/dataset/kort").await.text();
    assert_contains(&invalid_id, "Gör så här");
}
