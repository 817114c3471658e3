//! A restricted dataset takes files again only once somebody states that it is public.

use std::fs;

use dela_protocol::id::EntityId;

use super::fixture::{Node, empty_node};
use super::requests::{assert_contains_all, expect_json, request_as_operator};
use super::{Answer, send_as_operator};

const IRI: &str = "https://data.example/akter";

async fn import(node: &Node, rights: Option<&str>) {
    let authority = "http://publications.europa.eu/resource/authority/access-right";
    let rights = rights.map(|name| format!("; dct:accessRights <{authority}/{name}>"));
    let turtle = format!(
        "@prefix dct: <http://purl.org/dc/terms/> . <{IRI}> a <http://www.w3.org/ns/dcat#Dataset> ; \
         dct:title \"Akter\"@sv {} .",
        rights.unwrap_or_default()
    );
    expect_json(&send_as_operator(node, "POST", "/api/v1/imports", "text/turtle", &turtle).await);
}

async fn upload(node: &Node) -> Answer {
    let path = format!("/api/v1/datasets/{}/files?name=a.csv", EntityId::of(&node.own, IRI));
    send_as_operator(node, "POST", &path, "text/csv", "akt;sidor\nA;1\nB;2\n").await
}

#[tokio::test]
async fn an_import_that_omits_the_access_rights_does_not_open_the_dataset() {
    let node = empty_node();
    import(&node, Some("NON_PUBLIC")).await;
    import(&node, None).await;
    assert_contains_all(&upload(&node).await.text(), &["nobody has stated that it is public"]);

    import(&node, Some("PUBLIC")).await;
    import(&node, None).await;
    expect_json(&upload(&node).await);
}

#[tokio::test]
async fn a_lost_state_does_not_open_a_withdrawn_dataset() {
    let node = empty_node();
    let id = EntityId::of(&node.own, IRI);
    import(&node, Some("RESTRICTED")).await;
    expect_json(&request_as_operator(&node, "DELETE", &format!("/api/v1/datasets/{id}")).await);

    // The state file is what remembers the restriction after the withdrawal.
    let state = node.dir.path().join(format!("datasets/{id}"));
    fs::write(&state, "trasig").unwrap();

    import(&node, None).await;
    assert_eq!(upload(&node).await.status, 422);
    // The node has set the damaged file aside. Deleting it does not open the dataset either.
    fs::remove_file(state.with_extension("damaged")).unwrap();
    assert_eq!(upload(&node).await.status, 422);
    import(&node, Some("PUBLIC")).await;
    expect_json(&upload(&node).await);
}
