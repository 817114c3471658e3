//! Figures are reused only while their data is the same, and public text is compressed.

use serde_json::json;

use super::file_distributions::publish_empty_dataset;
use super::fixture::{Node, TOKEN, empty_node};
use super::hiding::{hide_dataset, unhide_dataset};
use super::requests::{get_with_headers, put_csv};
use super::{assert_contains, get, remove_file};

const VISITS: &str = "Bad;Besök\nViken;120\nUdden;45\nNäset;8\n";

/// Starts a node that shares [`VISITS`] as `bad.csv`, and returns it with the id of the dataset.
async fn node_with_visits() -> (Node, String) {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "bad").await;
    put_csv(&node, &id, "bad.csv", VISITS).await;
    (node, id)
}

#[tokio::test]
async fn a_cached_figure_is_reused_only_while_its_edition_is_public() {
    for view in ["embed", "chart.svg", "chart.csv", "table"] {
        let (node, id) = node_with_visits().await;
        let figure = format!("/dataset/{id}/{view}");
        let first = get(&node, &figure).await;
        let first_tag = [("if-none-match", first.header("etag"))];
        assert_eq!(get_with_headers(&node, &figure, &first_tag).await.status, 304, "{view}");

        put_csv(&node, &id, "bad.csv", &VISITS.replace("Viken", "Holmen")).await;
        assert_contains(&get_with_headers(&node, &figure, &first_tag).await.text(), "Holmen");

        hide_dataset(&node, &id, &json!({ "reason": "Test" })).await;
        assert!(get(&node, &figure).await.status.is_client_error(), "{view}");
        unhide_dataset(&node, &id).await;
        assert_eq!(get(&node, &figure).await.status, 200);

        remove_file(&node, &id, "bad.csv").await;
        let removed = get_with_headers(&node, &figure, &[("if-none-match", "*")]).await;
        assert!(removed.status.is_client_error(), "{view}");
    }
}

#[tokio::test]
async fn a_figure_is_cached_for_each_language() {
    let (node, id) = node_with_visits().await;
    let embed = format!("/dataset/{id}/embed");
    let embed_in = async |language| {
        get_with_headers(&node, &embed, &[("accept-language", language)]).await.text()
    };
    let swedish = embed_in("sv").await;
    let english = embed_in("en").await;
    assert_contains(&swedish, "Källa");
    assert_contains(&english, "Source");

    // Without the stored files, only the cache can answer.
    std::fs::remove_dir_all(node.dir.path().join("files")).unwrap();

    assert_eq!(embed_in("sv").await, swedish);
    assert_eq!(embed_in("en").await, english);
}

#[tokio::test]
async fn only_public_text_without_ranges_is_compressed() {
    let (node, id) = node_with_visits().await;
    let gzip = ("accept-encoding", "gzip");

    let embed = format!("/dataset/{id}/embed");
    for public_text in ["/", "/style.css", "/api/v1/datasets", "/catalog.rdf", &embed] {
        assert!(is_compressed(&node, public_text, &[gzip]).await, "{public_text}");
        assert!(!is_compressed(&node, public_text, &[]).await, "{public_text}");
    }

    let served_in_ranges = format!("/dataset/{id}/file/bad.csv");
    assert!(!is_compressed(&node, &served_in_ranges, &[gzip]).await);

    let staff_page = "/share";
    let bearer = format!("Bearer {TOKEN}");
    assert!(!is_compressed(&node, staff_page, &[gzip]).await);
    assert!(!is_compressed(&node, "/api/v1/datasets", &[gzip, ("authorization", &bearer)]).await);
}

async fn is_compressed(node: &Node, path: &str, headers: &[(&str, &str)]) -> bool {
    let answer = get_with_headers(node, path, headers).await;
    assert_eq!(answer.status, 200, "{path}");
    answer.headers.contains_key("content-encoding")
}
