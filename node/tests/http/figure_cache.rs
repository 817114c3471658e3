//! Figures are reused only while their data is the same, and public text is compressed.

use axum::body::Body;
use axum::http::Request;

use super::file_distributions::{publish_empty_dataset, upload_file};
use super::fixture::{Node, empty_node};
use super::{Answer, TOKEN, get, send, send_as_operator};

const VISITS: &str = "Bad;Besök\nViken;120\nUdden;45\nNäset;8\n";

pub(super) async fn get_with(node: &Node, path: &str, headers: &[(&str, &str)]) -> Answer {
    let request = headers
        .iter()
        .fold(Request::get(path), |request, (name, value)| request.header(*name, *value));
    send(&node.router, request.body(Body::empty()).unwrap()).await
}

#[tokio::test]
async fn a_figure_keeps_its_tag_until_its_edition_changes_or_is_removed() {
    for form in ["embed", "chart.svg", "chart.csv", "table"] {
        let node = empty_node();
        let id = publish_empty_dataset(&node, "bad").await;
        upload_file(&node, &id, "bad.csv", "text/csv", VISITS).await;
        let path = format!("/dataset/{id}/{form}");
        let first = get(&node, &path).await;
        let known = [("if-none-match", first.header("etag"))];
        assert_eq!(get_with(&node, &path, &known).await.status, 304, "{form}");

        upload_file(&node, &id, "bad.csv", "text/csv", &VISITS.replace("Viken", "Holmen")).await;
        assert!(get_with(&node, &path, &known).await.text().contains("Holmen"), "{form}");

        // The cached figure goes while the dataset is hidden, and when its file is removed.
        let hidden = format!("/api/v1/hidden/{id}");
        send_as_operator(&node, "PUT", &hidden, "application/json", r#"{"reason": "Test"}"#).await;
        assert!(get(&node, &path).await.status.is_client_error(), "{form}");
        send_as_operator(&node, "DELETE", &hidden, "text/plain", "").await;
        assert_eq!(get(&node, &path).await.status, 200);
        send_as_operator(
            &node,
            "DELETE",
            &format!("/api/v1/datasets/{id}/files?name=bad.csv"),
            "text/plain",
            "",
        )
        .await;
        assert!(get_with(&node, &path, &[("if-none-match", "*")]).await.status.is_client_error());
    }
}

#[tokio::test]
async fn a_repeated_figure_does_not_read_the_table_and_has_its_own_language() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "bad").await;
    upload_file(&node, &id, "bad.csv", "text/csv", VISITS).await;
    let path = format!("/dataset/{id}/embed");
    let embed =
        async |language| get_with(&node, &path, &[("accept-language", language)]).await.text();
    let before = [embed("sv").await, embed("en").await];
    assert!(before[0].contains("Källa") && before[1].contains("Source"));

    // Without the stored files, only the cache can answer.
    std::fs::remove_dir_all(node.dir.path().join("files")).unwrap();
    assert_eq!([embed("sv").await, embed("en").await], before);
}

#[tokio::test]
async fn only_public_text_without_ranges_is_compressed() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "bad").await;
    upload_file(&node, &id, "bad.csv", "text/csv", VISITS).await;
    let gzip = ("accept-encoding", "gzip");
    let is_compressed = async |path: &str, headers: &[(&str, &str)]| {
        let answer = get_with(&node, path, headers).await;
        assert_eq!(answer.status, 200, "{path}");
        answer.headers.contains_key("content-encoding")
    };
    for path in
        ["/", "/style.css", "/api/v1/datasets", "/catalog.rdf", &format!("/dataset/{id}/embed")]
    {
        assert!(is_compressed(path, &[gzip]).await && !is_compressed(path, &[]).await, "{path}");
    }

    // A file is served in ranges, and the other two responses are not public.
    assert!(!is_compressed(&format!("/dataset/{id}/file/bad.csv"), &[gzip]).await);
    assert!(!is_compressed("/share", &[gzip]).await);
    assert!(
        !is_compressed("/api/v1/datasets", &[gzip, ("authorization", &format!("Bearer {TOKEN}"))])
            .await
    );
}
