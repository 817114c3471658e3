//! Moderation: a dataset that the operator hides appears in no response, and a direct request for
//! it returns the reason.

use axum::http::StatusCode;
use dela_protocol::api::{HiddenList, Problem, SearchPage};

use super::fixture::{Node, node_with_catalogues};
use super::share::Browser;
use super::{get, send_as_operator};

const REASON: &str = "Innehåller personuppgifter";

async fn found(node: &Node) -> SearchPage {
    get(node, &format!("/api/v1/datasets?agency={}&kind=dataset&limit=100", node.other))
        .await
        .json()
}

#[tokio::test]
async fn a_hidden_dataset_is_in_no_response_and_its_url_gives_the_reason() {
    let node = node_with_catalogues();
    let before = found(&node).await;
    // Skip the dataset that another agency also describes.
    let one = before.datasets.iter().find(|one| one.iri.contains("alvar")).unwrap();
    let path = format!("/api/v1/hidden/{}", one.id);
    let iri = one.iri.as_str();
    let exports = [
        "/catalog.ttl".to_owned(),
        format!("/api/v1/agencies/{}/catalogue", node.other),
        "/api/3/action/package_search?rows=100".to_owned(),
        "/api/v1/datasets?limit=100".to_owned(),
        format!("/api/v1/datasets?iri={iri}"),
    ];
    for export in &exports {
        assert!(get(&node, export).await.text().contains(iri), "{export} has it before");
    }
    let put =
        async |body: &str| send_as_operator(&node, "PUT", &path, "application/json", body).await;
    for without in [r#"{"reason": " "}"#, "{}"] {
        assert_eq!(put(without).await.status, StatusCode::UNPROCESSABLE_ENTITY);
    }
    let hidden = put(&format!(r#"{{"reason": "{REASON}"}}"#)).await;
    assert_eq!(hidden.status, StatusCode::OK, "{}", hidden.text());

    assert_eq!(found(&node).await.total, before.total - 1, "the search has forgotten it");
    for export in &exports {
        assert!(!get(&node, export).await.text().contains(iri), "{export} has it still");
    }
    let id = one.id.to_string();
    for address in [format!("/api/v1/datasets/{id}"), format!("/api/v1/datasets/{}", &id[..10])] {
        let gone = get(&node, &address).await;
        assert_eq!(gone.status, StatusCode::GONE);
        assert!(gone.json::<Problem>().detail.contains(REASON));
    }
    for address in [format!("/dataset/{id}?lang=sv"), format!("/dataset/{id}.ttl")] {
        let gone = get(&node, &address).await;
        assert_eq!(gone.status, StatusCode::GONE, "{address}");
        assert!(gone.text().contains(REASON), "{address}");
    }
    let list: HiddenList = get(&node, "/api/v1/hidden").await.json();
    assert_eq!((list.hidden.len(), list.hidden[0].id), (1, one.id));
    assert!(node.files().iter().any(|name| name == "hidden.json"));

    let again = send_as_operator(&node, "DELETE", &path, "application/json", "").await;
    assert_eq!(again.status, StatusCode::OK, "{}", again.text());
    assert_eq!(found(&node).await.total, before.total);
    assert_eq!(get(&node, &format!("/api/v1/datasets/{id}")).await.status, StatusCode::OK);
    let nothing = send_as_operator(&node, "DELETE", &path, "application/json", "").await;
    assert_eq!(nothing.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_dataset_is_hidden_from_the_page_by_the_address_of_its_page() {
    let node = node_with_catalogues();
    let one = found(&node).await.datasets.remove(0);
    let browser = Browser::sign_in(&node).await;
    let address = format!("http://nod.example/dataset/{}?lang=sv", one.id);
    let fields = [("dataset", address.as_str()), ("reason", REASON)];
    let asked = format!("/share/federation/hide?lang=en&reason=x&dataset={address}");
    let asked = browser.get(asked.trim_end_matches("?lang=sv"));
    assert!(asked.await.text().contains("Other sites will still show it"));
    assert_eq!(found(&node).await.datasets[0].id, one.id, "it was only asked for");
    let done = browser.post("/share/federation/hide?lang=en", &fields).await;
    let page = browser.follow(&done).await.text();
    assert!(page.contains("no longer shows the dataset") && page.contains(REASON), "{page}");
    let id = one.id.to_string();
    let again = browser.post("/share/federation/show?lang=en", &[("dataset", &id)]).await;
    assert!(browser.follow(&again).await.text().contains("is visible again"));
    assert_eq!(found(&node).await.datasets[0].id, one.id);
}
