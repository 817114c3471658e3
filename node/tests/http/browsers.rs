//! What browsers rely on: content negotiation, security headers and escaped pages.

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use dela_node::http::ClientAddress;

use super::fixture::{OWN, node_with_catalogues};
use super::{find_dataset_id, get, send, send_as_operator};

#[tokio::test]
async fn a_dataset_is_returned_in_the_format_that_the_client_accepts() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "luftkvalitet").await;
    for (extension, media_type) in [
        ("ttl", "text/turtle; charset=utf-8"),
        ("rdf", "application/rdf+xml"),
        ("jsonld", "application/ld+json"),
        ("nt", "application/n-triples"),
    ] {
        let answer = get(&node, &format!("/dataset/{id}.{extension}")).await;
        assert_eq!((answer.status, answer.header("content-type")), (StatusCode::OK, media_type));
        assert_eq!(answer.header("access-control-allow-origin"), "*");
    }

    // Without an extension, the `Accept` header decides, and the default is HTML.
    let request = Request::get(format!("/dataset/{id}"))
        .header(header::ACCEPT, "text/turtle")
        .body(Body::empty())
        .unwrap();
    let answer = send(&node.router, request).await;
    assert_eq!(answer.header("content-type"), "text/turtle; charset=utf-8");
    let page = get(&node, &format!("/dataset/{id}")).await;
    assert_eq!(page.header("content-type"), "text/html; charset=utf-8");
}

#[tokio::test]
async fn the_token_path_is_shown_only_to_local_clients() {
    let node = node_with_catalogues();
    let ask = async |address: &str, proxied: bool| {
        let mut request = Request::get("/api/v1/token-file");
        if proxied {
            request = request.header("x-forwarded-for", "192.0.2.7");
        }
        let mut request = request.body(Body::empty()).unwrap();
        request.extensions_mut().insert(ClientAddress(address.parse().unwrap()));
        send(&node.router, request).await
    };
    let local = ask("127.0.0.1:50000", false).await;
    assert_eq!(local.text(), r#"{"path":"/var/lib/dela/token"}"#);
    assert_eq!(local.header("access-control-allow-origin"), "");
    assert_eq!(ask("127.0.0.1:50000", true).await.status, StatusCode::FORBIDDEN);
    assert_eq!(ask("192.0.2.7:50000", false).await.status, StatusCode::FORBIDDEN);
}

#[tokio::test]
async fn head_requests_work_and_other_sites_may_read_but_not_write() {
    let node = node_with_catalogues();
    for path in ["/api/v1/status", "/", "/datasets/dcat", "/metrics", "/style.css"] {
        let head = send(&node.router, Request::head(path).body(Body::empty()).unwrap()).await;
        assert_eq!((head.status, head.body.len()), (StatusCode::OK, 0), "{path}");
        assert_eq!(head.header("x-content-type-options"), "nosniff", "{path}");
    }

    assert_eq!(get(&node, "/api/v1/status").await.header("access-control-allow-origin"), "*");
    let import =
        send_as_operator(&node, "POST", "/api/v1/imports?dry_run", "text/turtle", OWN).await;
    assert_eq!(import.header("access-control-allow-origin"), "");
    let page = get(&node, "/").await;
    assert!(page.header("content-security-policy").starts_with("default-src 'none'"));
}

#[tokio::test]
async fn the_web_ui_has_two_languages_and_runs_no_foreign_scripts() {
    let node = node_with_catalogues();
    let swedish = get(&node, "/search").await.text();
    assert!(swedish.contains("<html lang=\"sv\">") && swedish.contains("Luftkvalitet i realtid"));
    let english = get(&node, "/search?lang=en&q=air").await.text();
    assert!(
        english.contains("<html lang=\"en\">")
            && english.contains("<mark>Air</mark> quality in real time")
    );

    // One of this dataset's distributions has a `javascript:` URL.
    let id = find_dataset_id(&node, "luftkvalitet").await;
    let dataset = get(&node, &format!("/dataset/{id}?lang=sv")).await.text();
    assert!(dataset.contains("Tekniska uppgifter"));
    assert!(!dataset.contains("href=\"javascript:"));
    assert!(dataset.contains("<code>javascript:alert(1)</code>"));

    // This dataset's title contains HTML.
    let id = find_dataset_id(&node, "badplatser").await;
    let hostile = get(&node, &format!("/dataset/{id}")).await.text();
    assert!(!hostile.contains("</script><b>"));
    for path in ["/agencies", "/agency/0badc0de", &format!("/agency/{}", node.other)] {
        let page = get(&node, path).await;
        assert_eq!(page.header("content-type"), "text/html; charset=utf-8");
    }

    // The page for a missing dataset does not mention the API.
    let missing = get(&node, "/dataset/0badc0de").await;
    let missing = missing.text();
    assert!(missing.contains("Sidan finns inte") && !missing.contains("/api/v1/"));
    assert!(get(&node, "/dataset/kort").await.text().contains("Gör så här"));
}
