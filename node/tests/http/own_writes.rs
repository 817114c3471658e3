//! A search finds the writes that its node has acknowledged.

use serde_json::json;

use super::fixture::{Node, node_with_catalogues};
use super::{get, mcp, send_as_operator};

/// Returns a node that has acknowledged a dataset without waking its indexer.
async fn node_after_write() -> Node {
    let node = node_with_catalogues();
    node.world().stop_notifying_indexer();

    let turtle = r#"<https://data.sjovik.example/igelkott> a <http://www.w3.org/ns/dcat#Dataset> ;
        <http://purl.org/dc/terms/title> "Igelkottar i parken"@sv ."#;
    let answer = send_as_operator(&node, "POST", "/api/v1/datasets", "text/turtle", turtle).await;
    assert!(answer.status.is_success(), "{}", answer.text());
    node
}

#[tokio::test]
async fn the_api_the_page_and_ckan_find_a_write_at_once() {
    for path in ["/api/v1/datasets", "/search", "/api/3/action/package_search"] {
        let node = node_after_write().await;
        let found = get(&node, &format!("{path}?q=igelkottar")).await.text();
        assert!(found.contains(" i parken"), "{path}: {found}");
    }
}

#[tokio::test]
async fn an_assistant_finds_a_write_at_once() {
    let node = node_after_write().await;
    let found = mcp::call_tool(&node, "search_datasets", json!({ "query": "igelkottar" })).await;
    assert!(found.to_string().contains(" i parken"), "{found}");
}
