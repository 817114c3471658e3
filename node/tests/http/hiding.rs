//! Moderation: a dataset that the operator hides appears in no response, and a direct request for
//! it returns the reason.

use axum::http::StatusCode;
use dela_protocol::api::{HiddenList, Problem, SearchPage};
use dela_protocol::id::EntityId;
use serde_json::{Value, json};

use super::files::submit;
use super::fixture::{Node, node_with_catalogues};
use super::requests::{assert_contains_all, expect_json, request_as_operator};
use super::share::Browser;
use super::{Answer, assert_contains, get, search_datasets, send_as_operator};

const REASON: &str = "Innehåller personuppgifter";

/// Searches for all datasets of the other agency.
async fn other_agencys_datasets(node: &Node) -> SearchPage {
    search_datasets(node, &format!("agency={}&kind=dataset&limit=100", node.other)).await
}

pub(super) async fn hide_dataset(node: &Node, id: &str, body: &Value) -> Answer {
    let path = format!("/api/v1/hidden/{id}");
    send_as_operator(node, "PUT", &path, "application/json", &body.to_string()).await
}

pub(super) async fn unhide_dataset(node: &Node, id: &str) -> Answer {
    request_as_operator(node, "DELETE", &format!("/api/v1/hidden/{id}")).await
}

async fn assert_each_export_lists(node: &Node, iri: &str, is_listed: bool) {
    for export in [
        "/catalog.ttl",
        &format!("/api/v1/agencies/{}/catalogue", node.other),
        "/api/3/action/package_search?rows=100",
        "/api/v1/datasets?limit=100",
        &format!("/api/v1/datasets?iri={iri}"),
    ] {
        assert_eq!(get(node, export).await.text().contains(iri), is_listed, "{export}");
    }
}

async fn assert_is_in_every_export(node: &Node, iri: &str) {
    assert_each_export_lists(node, iri, true).await;
}

async fn assert_is_in_no_export(node: &Node, iri: &str) {
    assert_each_export_lists(node, iri, false).await;
}

#[tokio::test]
async fn a_hidden_dataset_is_in_no_response_until_it_is_shown_again() {
    let node = node_with_catalogues();
    let iri = "https://data.alvar.example/floden";
    let id = EntityId::of(&node.other, iri).to_string();
    let hits_before = other_agencys_datasets(&node).await.total;
    assert_is_in_every_export(&node, iri).await;

    for without_reason in [json!({ "reason": " " }), json!({})] {
        let refused = hide_dataset(&node, &id, &without_reason).await;
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY);
    }

    expect_json(&hide_dataset(&node, &id, &json!({ "reason": REASON })).await);
    assert_eq!(other_agencys_datasets(&node).await.total, hits_before - 1);
    assert_is_in_no_export(&node, iri).await;
    assert_its_urls_give_the_reason(&node, &id).await;
    assert_is_saved_as_the_only_hidden_dataset(&node, &id).await;

    expect_json(&unhide_dataset(&node, &id).await);
    assert_eq!(other_agencys_datasets(&node).await.total, hits_before);
    assert_eq!(get(&node, &format!("/api/v1/datasets/{id}")).await.status, StatusCode::OK);

    let already_shown = unhide_dataset(&node, &id).await;
    assert_eq!(already_shown.status, StatusCode::NOT_FOUND);
}

async fn assert_its_urls_give_the_reason(node: &Node, id: &str) {
    for path in [format!("/api/v1/datasets/{id}"), format!("/api/v1/datasets/{}", &id[..10])] {
        let gone = get(node, &path).await;
        assert_eq!(gone.status, StatusCode::GONE, "{path}");
        assert_contains(&gone.json::<Problem>().detail, REASON);
    }
    for path in [format!("/dataset/{id}?lang=sv"), format!("/dataset/{id}.ttl")] {
        let gone = get(node, &path).await;
        assert_eq!(gone.status, StatusCode::GONE, "{path}");
        assert_contains(&gone.text(), REASON);
    }
}

async fn assert_is_saved_as_the_only_hidden_dataset(node: &Node, id: &str) {
    let list: HiddenList = get(node, "/api/v1/hidden").await.json();
    assert_eq!(list.hidden.len(), 1);
    assert_eq!(list.hidden[0].id.to_string(), id);
    assert!(node.files().iter().any(|name| name == "hidden.json"));
}

#[tokio::test]
async fn staff_hide_a_dataset_by_the_url_of_its_page_and_can_show_it_again() {
    let node = node_with_catalogues();
    let first_hit = async || other_agencys_datasets(&node).await.datasets[0].id.to_string();
    let id = first_hit().await;
    let browser = Browser::sign_in(&node).await;
    let hide = "/share/federation/hide?lang=en";
    let url = format!("http://nod.example/dataset/{id}");

    let question = browser.get(&format!("{hide}&reason=x&dataset={url}")).await.text();
    assert_contains(&question, "Other sites will still show it");
    assert_eq!(first_hit().await, id, "nothing is hidden before the confirmation");

    let url_with_query = format!("{url}?lang=sv");
    let hidden = submit(&browser, hide, &[("dataset", &url_with_query), ("reason", REASON)]).await;
    assert_contains_all(&hidden, &["no longer shows the dataset", REASON]);

    let shown = submit(&browser, "/share/federation/show?lang=en", &[("dataset", &id)]).await;
    assert_contains(&shown, "is visible again");
    assert_eq!(first_hit().await, id);
}
