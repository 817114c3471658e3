//! Which requests a node serves while it is empty, recovering or building its search index.

use axum::http::StatusCode;
use dela_protocol::api::{NodeState, Problem, Status};

use super::fixture::{empty_node, node_without_search};
use super::{assert_contains, get};

#[tokio::test]
async fn an_empty_node_answers_everywhere() {
    let node = empty_node();
    let paths =
        ["/", "/search", "/agencies", "/api/v1/datasets", "/api/v1/agencies", "/api/v1/status"];

    for path in paths {
        assert_eq!(get(&node, path).await.status, StatusCode::OK, "{path}");
    }
    let own_catalogue = get(&node, "/datasets/dcat").await;
    assert_eq!(own_catalogue.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_node_that_lost_its_store_reports_that_instead_of_empty_results() {
    let node = empty_node();
    node.world().recover();
    let own_agency = format!("/api/v1/agencies/{}", node.own);

    for path in [
        "/readyz",
        "/api/v1/datasets",
        "/api/v1/datasets?q=luft",
        "/api/v1/datasets?iri=urn:x:7",
        "/api/v1/datasets/urn:x:7",
        "/api/v1/datasets/0123456789abcdef",
        "/api/v1/agencies",
        &own_agency,
        "/datasets/dcat",
        "/dataset/0123456789abcdef.ttl",
    ] {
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
    let unindexed_datasets = 8;
    let node = node_without_search(unindexed_datasets);

    for path in ["/api/v1/datasets", "/api/v1/datasets?q=luft", "/api/v1/agencies", "/readyz"] {
        let answer = get(&node, path).await;
        assert_eq!(answer.status, StatusCode::SERVICE_UNAVAILABLE, "{path}");
        assert!(!answer.header("retry-after").is_empty(), "{path}");
        assert_contains(&answer.json::<Problem>().detail, "8 changes remain");
    }
    assert_eq!(get(&node, "/").await.status, StatusCode::SERVICE_UNAVAILABLE);

    // Requests that do not need the search index are served.
    let status: Status = get(&node, "/api/v1/status").await.json();
    assert_eq!(status.state, NodeState::CatchingUp);
    let dataset_by_iri = get(&node, "/api/v1/datasets/urn:x:7").await;
    assert_eq!(dataset_by_iri.status, StatusCode::OK);
}

#[tokio::test]
async fn a_ready_node_stays_ready_when_its_search_index_lags() {
    let node = node_without_search(0);
    assert_eq!(get(&node, "/readyz").await.status, StatusCode::OK);

    node.world().other_publishes("<urn:x:9> a <http://www.w3.org/ns/dcat#Dataset> .");

    assert_eq!(get(&node, "/readyz").await.status, StatusCode::OK);
}
