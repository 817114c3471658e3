//! Private answers to the public, publishing a message, and taking it down.

use axum::http::StatusCode;

use super::fixture::{Node, node_with_catalogues};
use super::get;
use super::notes::submit_question;
use super::requests::{assert_contains_all, text_between};
use super::share::{Browser, hidden_field};

const INBOX: &str = "/share/notes?lang=en";
const NUMBER: &str = "121212-1212";

/// Sends a request with an identity number, and returns its id.
async fn send(node: &Node) -> String {
    let sent =
        submit_question(node, &[("kind", "request"), ("title", "Depths"), ("text", NUMBER)]).await;
    text_between(sent.header("location"), "/ask/", "?").to_owned()
}

async fn receipt(node: &Node, id: &str) -> String {
    get(node, &format!("/ask/{id}?lang=en")).await.text()
}

async fn public_notes(node: &Node) -> String {
    get(node, "/api/v1/notes?kind=request&kind=answer").await.text()
}

#[tokio::test]
async fn an_answer_reaches_only_the_sender_and_does_not_replace_a_colleagues_unseen() {
    let node = node_with_catalogues();
    let id = send(&node).await;
    let desk = Browser::sign_in(&node).await;
    let position = node.index.own_position().unwrap();
    let empty = desk.post(INBOX, &[("id", &id), ("answer", " ")]).await;
    assert_contains_all(&empty.text(), &["Enter an answer", NUMBER]);
    desk.post(INBOX, &[("id", &id), ("answer", "<b>In May")]).await;
    assert_contains_all(
        &receipt(&node, &id).await,
        &["&lt;b&gt;In May", "not been published", NUMBER],
    );

    // A colleague answers from a form that did not show the current answer.
    let late =
        desk.post(INBOX, &[("id", &id), ("shown", "earlier"), ("answer", "In June")]).await.text();
    assert_contains_all(&late, &["answered meanwhile", "In May", "In June"]);
    let shown = hidden_field(&late, "shown");
    desk.post(INBOX, &[("id", &id), ("shown", &shown), ("answer", "In June")]).await;
    assert_contains_all(&receipt(&node, &id).await, &["In June"]);
    // Nothing was signed.
    assert_eq!(node.index.own_position().unwrap(), position);
}

#[tokio::test]
async fn every_field_is_checked_before_a_message_is_published() {
    let node = node_with_catalogues();
    let id = send(&node).await;
    let desk = Browser::sign_in(&node).await;
    let position = node.index.own_position().unwrap();
    let link = format!("https://provby.example/{NUMBER}");
    for field in [
        ("title", NUMBER),
        ("text", NUMBER),
        ("creator", "prov@provby.example"),
        ("page", &link),
        ("answer", "Call 070-174 06 05"),
    ] {
        // The deed `own` publishes the message as the agency's own note. The empty text replaces
        // the one with the number.
        let page = desk.post(INBOX, &[field, ("id", &id), ("deed", "own"), ("text", "")]).await;
        assert_contains_all(&page.text(), &["confirm that it may be public", field.1]);
    }
    let refused = [("id", &*id), ("deed", "own"), ("text", ""), ("state", "declined")];
    assert_contains_all(&desk.post(INBOX, &refused).await.text(), &["cannot be published"]);
    assert_eq!(node.index.own_position().unwrap(), position);

    desk.post(INBOX, &[("id", &id), ("deed", "own"), ("anyway", "yes")]).await;
    assert_contains_all(&public_notes(&node).await, &[NUMBER]);
}

#[tokio::test]
async fn a_published_message_is_corrected_and_taken_down_with_its_answer() {
    let node = node_with_catalogues();
    let id = send(&node).await;
    let desk = Browser::sign_in(&node).await;
    desk.post(INBOX, &[("id", &id), ("answer", "For you")]).await;
    let edited = [("id", &*id), ("deed", "own"), ("text", ""), ("answer", "For all")];
    let published = desk.post(INBOX, &edited).await;
    let note = text_between(published.header("location"), "/note/", "?");
    // The message and its answer each have the link.
    assert_eq!(desk.follow(&published).await.text().matches("Edit or take down").count(), 2);
    assert!(!get(&node, published.header("location")).await.text().contains("take down"));

    desk.post("/share/note/edit", &[("id", note), ("title0", "Lakes")]).await;
    // This edit has an identity number, so it must not be published.
    desk.post("/share/note/edit", &[("id", note), ("title0", NUMBER)]).await;
    let notes = public_notes(&node).await;
    assert_contains_all(&notes, &["Lakes", "For all"]);
    assert!(["Depths", "For you", NUMBER].iter().all(|text| !notes.contains(text)), "{notes}");

    desk.post("/share/note/withdraw", &[("id", note)]).await;
    assert_eq!(get(&node, published.header("location")).await.status, StatusCode::GONE);
    assert_contains_all(&public_notes(&node).await, &["\"notes\":[]"]);
    assert_contains_all(&receipt(&node, &id).await, &["no longer published", "For you"]);
    assert_contains_all(&desk.get(INBOX).await.text(), &[&id]);
    desk.post(INBOX, &[("id", &id), ("answer", "Corrected")]).await;
    assert_contains_all(&receipt(&node, &id).await, &["no longer published", "Corrected"]);
}

#[tokio::test]
async fn a_message_that_was_taken_down_can_be_answered_and_published_again() {
    let node = node_with_catalogues();
    let id = send(&node).await;
    let desk = Browser::sign_in(&node).await;
    let form = [("id", &*id), ("deed", "own"), ("text", "")];
    let published = desk.post(INBOX, &form).await;
    let note = text_between(published.header("location"), "/note/", "?");
    desk.post("/share/note/withdraw", &[("id", note)]).await;
    assert_contains_all(&desk.get(INBOX).await.text(), &[&id]);
    desk.post(INBOX, &[("id", &id), ("answer", "In May")]).await;
    assert_contains_all(&receipt(&node, &id).await, &["In May"]);
    assert_contains_all(&desk.follow(&desk.post(INBOX, &form).await).await.text(), &["Depths"]);
}

#[tokio::test]
async fn a_public_answer_stops_at_contact_details() {
    let node = node_with_catalogues();
    let id = send(&node).await;
    let desk = Browser::sign_in(&node).await;
    let published = desk.post(INBOX, &[("id", &id), ("deed", "own"), ("text", "")]).await;
    let note = text_between(published.header("location"), "/note/", "?");
    let answer = [("answers", note), ("text", "We will call 070-174 06 05")];
    let page = desk.post("/share/note?lang=en", &answer).await.text();
    assert_contains_all(&page, &["confirm that it may be public"]);
    assert!(!public_notes(&node).await.contains("070-174"));
}
