//! Links that deliver an error, a part or nothing, with a successful status.

use serde_json::Value;

use super::super::held::{only_waiting, table, waiting};
use super::{
    CSV, DAY, JSON, LinkState, Node, Site, begin, dataset, empty_node, get, links, publish, read,
    turn, write,
};

const ERROR: &str = r#"{"error":{"code":499,"message":"Token Required","details":[]}}"#;
const LOGIN_PAGE: &str = "<!DOCTYPE html>\n<title>Logga in</title>";

/// Returns the response of the table API.
async fn rows(node: &Node) -> Value {
    get(node, &format!("/api/v1/datasets/{}/rows", dataset(node).await.summary.id)).await.json()
}

/// Returns a node that has fetched `content` from `path`.
async fn linked(path: &str, content: &str) -> (Node, Site) {
    let (node, site) = (empty_node(), Site::start());
    site.serve(path, CSV, content);
    publish(&node, &[site.address(path)]).await;
    turn(&node, true).await;
    read(&node.link_reader, begin()).await;
    (node, site)
}

#[tokio::test]
async fn an_error_document_is_not_shared_as_a_first_edition() {
    let (node, _site) = linked("/lekplatser.geojson", ERROR).await;
    assert!(dataset(&node).await.files.is_empty());
    let link = links(&node).await.remove(0);
    assert_eq!(link.state, LinkState::Failing);
    assert!(link.reason.unwrap().contains("an error message instead of data"));
}

#[tokio::test]
async fn a_link_goes_on_after_its_held_edition_is_accepted_or_discarded() {
    let (node, site) = linked("/a.csv", &table(50, 0)).await;
    site.serve("/a.csv", CSV, table(10, 0));
    read(&node.link_reader, begin().after(DAY)).await;
    assert_eq!(links(&node).await[0].state, LinkState::Sensitive);
    write(&node, "DELETE", &only_waiting(&node).await.0, JSON, "").await;
    assert_eq!(links(&node).await[0].state, LinkState::Shared);

    read(&node.link_reader, begin().after(DAY * 2)).await;
    let accept = format!("{}/accept", only_waiting(&node).await.0);
    assert_eq!(write(&node, "POST", &accept, JSON, "").await.status, 200);
    assert_eq!(rows(&node).await["total"], 10);

    site.serve("/a.csv", CSV, table(11, 0));
    read(&node.link_reader, dela_os::clock::now().after(DAY)).await;
    assert_eq!(rows(&node).await["total"], 11);
    assert!(
        node.publisher.own_files().uploaded(&dataset(&node).await.summary.id).unwrap().is_empty()
    );
}

#[tokio::test]
async fn a_held_failed_export_needs_force() {
    let (node, site) = linked("/a.csv", &table(50, 0)).await;
    site.serve("/a.csv", CSV, LOGIN_PAGE);
    read(&node.link_reader, begin().after(DAY)).await;
    let (path, rule) = only_waiting(&node).await;
    assert_eq!(rule, "failed-export");
    assert_eq!(write(&node, "POST", &format!("{path}/accept"), JSON, "").await.status, 422);

    publish(&node, &[]).await;
    read(&node.link_reader, begin().after(DAY)).await;
    assert_eq!(node.files_in("held"), 0, "its link is gone");
}

#[tokio::test]
async fn a_page_of_an_api_is_held_and_stays_marked_once_it_is_accepted() {
    const ITEMS: &str = "/collections/bad/items";
    let (node, site) = linked(ITEMS, &table(10, 0)).await;
    assert!(dataset(&node).await.files.is_empty());
    let (path, rule) = only_waiting(&node).await;
    assert_eq!(rule, "partial-table");
    write(&node, "POST", &format!("{path}/accept"), JSON, "").await;
    let is_marked = async || rows(&node).await["warnings"].to_string().contains("partial-table");
    assert!(is_marked().await, "{}", rows(&node).await);

    let schema = format!("/api/v1/datasets/{}/schema", dataset(&node).await.summary.id);
    let confirmed = write(&node, "PUT", &schema, JSON, &get(&node, &schema).await.text()).await;
    assert!(confirmed.status == 200 && is_marked().await);

    site.serve(ITEMS, CSV, table(10, 1));
    read(&node.link_reader, dela_os::clock::now().after(DAY)).await;
    assert!(waiting(&node).await.is_empty() && is_marked().await);
    assert_eq!(dataset(&node).await.files[0].editions.len(), 2);
}
