//! A restricted dataset takes files again only once somebody states that it is public.

use std::fs;

use axum::http::StatusCode;
use dela_protocol::id::EntityId;

use super::Answer;
use super::fixture::{Node, empty_node};
use super::requests::{
    assert_contains, assert_status, expect_json, post_turtle, request_as_operator, try_put_csv,
};

const IRI: &str = "https://data.example/akter";

/// Imports the dataset with these access rights.
async fn import_with_rights(node: &Node, rights: &str) {
    let authority = "http://publications.europa.eu/resource/authority/access-right";
    import_with_property(node, &format!("; dct:accessRights <{authority}/{rights}>")).await;
}

async fn import_without_rights(node: &Node) {
    import_with_property(node, "").await;
}

async fn import_with_property(node: &Node, property: &str) {
    let turtle = format!(
        "@prefix dct: <http://purl.org/dc/terms/> . <{IRI}> a <http://www.w3.org/ns/dcat#Dataset> ; \
         dct:title \"Akter\"@sv {property} ."
    );
    expect_json(&post_turtle(node, "/api/v1/imports", &turtle).await);
}

async fn try_upload_file(node: &Node) -> Answer {
    try_put_csv(node, &EntityId::of(&node.own, IRI), "name=a.csv", "akt;sidor\nA;1\nB;2\n").await
}

#[tokio::test]
async fn an_import_that_omits_the_access_rights_keeps_the_last_stated_ones() {
    let node = empty_node();

    import_with_rights(&node, "NON_PUBLIC").await;
    import_without_rights(&node).await;
    let refused = try_upload_file(&node).await;
    assert_contains(&refused.text(), "nobody has stated that it is public");

    import_with_rights(&node, "PUBLIC").await;
    import_without_rights(&node).await;
    let accepted = try_upload_file(&node).await;
    expect_json(&accepted);
}

#[tokio::test]
async fn a_restriction_outlasts_the_damage_and_loss_of_its_state_file() {
    let node = empty_node();
    let id = EntityId::of(&node.own, IRI);
    import_with_rights(&node, "RESTRICTED").await;
    let withdrawal = request_as_operator(&node, "DELETE", &format!("/api/v1/datasets/{id}")).await;
    expect_json(&withdrawal);

    // After the withdrawal, only the state file records the restriction.
    let state_file = node.dir.path().join(format!("datasets/{id}"));
    fs::write(&state_file, "trasig").unwrap();
    import_without_rights(&node).await;
    let after_damage = try_upload_file(&node).await;
    assert_status(&after_damage, StatusCode::UNPROCESSABLE_ENTITY);

    // The node has set the damaged file aside.
    fs::remove_file(state_file.with_extension("damaged")).unwrap();
    let after_loss = try_upload_file(&node).await;
    assert_status(&after_loss, StatusCode::UNPROCESSABLE_ENTITY);

    import_with_rights(&node, "PUBLIC").await;
    let once_public = try_upload_file(&node).await;
    expect_json(&once_public);
}
