//! Which requests a node serves while it is empty, recovering or building its search index.

use axum::http::StatusCode;
use dela_protocol::api::Problem;

use super::fixture::{empty_node, node_without_search};
use super::get;

#[tokio::test]
async fn an_empty_node_answers_everywhere() {
    let node = empty_node();
    for path in
        ["/", "/search", "/agencies", "/api/v1/datasets", "/api/v1/agencies", "/api/v1/status"]
    {
        assert_eq!(get(&node, path).await.status, StatusCode::OK, "{path}");
    }
    assert_eq!(get(&node, "/datasets/dcat").await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_node_that_lost_its_store_reports_that_instead_of_empty_results() {
    let node = empty_node();
    node.world().recover();
    let of_own = format!("/api/v1/agencies/{}", node.own);
    let away = [
        "/readyz",
        "/api/v1/datasets",
        "/api/v1/datasets?q=luft",
        "/api/v1/datasets?iri=urn:x:7",
        "/api/v1/datasets/urn:x:7",
        "/api/v1/datasets/0123456789abcdef",
        "/api/v1/agencies",
        &of_own,
        "/datasets/dcat",
        "/dataset/0123456789abcdef.ttl",
    ];
    for path in away {
        let answer = get(&node, path).await;
        assert_eq!(answer.status, StatusCode::SERVICE_UNAVAILABLE, "{path}");
        assert!(!answer.header("retry-after").is_empty(), "{path}");
        let problem: Problem = answer.json();
        assert_eq!(problem.problem_type, "/problems/recovering", "{path}");
    }

    // The start page is unavailable too, but monitoring still works.
    assert_eq!(get(&node, "/").await.status, StatusCode::SERVICE_UNAVAILABLE);
    assert_eq!(get(&node, "/healthz").await.status, StatusCode::OK);
    assert_eq!(get(&node, "/metrics").await.status, StatusCode::OK);
}

#[tokio::test]
async fn an_incomplete_search_index_is_never_served() {
    let node = node_without_search(8);
    for path in ["/api/v1/datasets", "/api/v1/datasets?q=luft", "/api/v1/agencies", "/readyz"] {
        let answer = get(&node, path).await;
        assert_eq!(answer.status, StatusCode::SERVICE_UNAVAILABLE, "{path}");
        assert!(!answer.header("retry-after").is_empty(), "{path}");
        let problem: Problem = answer.json();
        assert!(problem.detail.contains("8 changes remain"), "{}", problem.detail);
    }
    let page = get(&node, "/").await;
    assert_eq!(page.status, StatusCode::SERVICE_UNAVAILABLE);

    // Requests that do not need the search index are served.
    let status: dela_protocol::api::Status = get(&node, "/api/v1/status").await.json();
    assert_eq!(status.state, dela_protocol::api::NodeState::CatchingUp);
    let one = get(&node, "/api/v1/datasets/urn:x:7").await;
    assert_eq!(one.status, StatusCode::OK);

    // A node that was ready stays ready when its index lags behind new records.
    let ready = node_without_search(0);
    assert_eq!(get(&ready, "/readyz").await.status, StatusCode::OK);
    ready
        .world
        .lock()
        .unwrap()
        .other_publishes("<urn:x:9> a <http://www.w3.org/ns/dcat#Dataset> .");
    assert_eq!(get(&ready, "/readyz").await.status, StatusCode::OK);
}
