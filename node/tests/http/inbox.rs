//! Private answers to the public, publishing a message, and taking it down.

use axum::http::StatusCode;

use super::fixture::{Node, node_with_catalogues};
use super::notes::submit_question;
use super::requests::{assert_contains_all, text_between};
use super::share::{Browser, hidden_field};
use super::{Answer, assert_contains, assert_lacks, get};

const INBOX: &str = "/share/notes?lang=en";
const IDENTITY_NUMBER: &str = "121212-1212";

/// A message from the public in a node's inbox, and a clerk who handles it.
struct Message<'a> {
    node: &'a Node,
    clerk: Browser<'a>,
    id: String,
}

impl<'a> Message<'a> {
    /// Sends a request with the title "Depths", whose text is an identity number.
    async fn with_identity_number(node: &'a Node) -> Self {
        let fields = [("kind", "request"), ("title", "Depths"), ("text", IDENTITY_NUMBER)];
        let sent = submit_question(node, &fields).await;
        let id = text_between(sent.header("location"), "/ask/", "?").to_owned();
        Self { node, clerk: Browser::sign_in(node).await, id }
    }

    /// Submits the message's form in the inbox.
    async fn submit(&self, fields: &[(&str, &str)]) -> Answer {
        self.clerk.post(INBOX, &[fields, &[("id", &self.id)]].concat()).await
    }

    async fn answer_privately(&self, text: &str) -> Answer {
        self.submit(&[("answer", text)]).await
    }

    /// Publishes the message as the agency's own note. Its text is erased, unless `edits` has one.
    async fn publish_without_text(&self, edits: &[(&str, &str)]) -> Answer {
        self.submit(&[edits, &[("deed", "own"), ("text", "")]].concat()).await
    }

    /// Returns the page on which the sender follows the message.
    async fn receipt(&self) -> String {
        get(self.node, &format!("/ask/{}?lang=en", self.id)).await.text()
    }

    async fn assert_is_in_the_inbox(&self) {
        assert_contains(&self.clerk.get(INBOX).await.text(), &self.id);
    }
}

/// Returns the id of the note that a publication redirects to.
fn note_id(publication: &Answer) -> &str {
    text_between(publication.header("location"), "/note/", "?")
}

async fn public_notes(node: &Node) -> String {
    get(node, "/api/v1/notes?kind=request&kind=answer").await.text()
}

#[tokio::test]
async fn a_private_answer_reaches_only_the_sender_and_is_not_overwritten_unseen() {
    let node = node_with_catalogues();
    let message = Message::with_identity_number(&node).await;
    let position_before = node.index.own_position().unwrap();

    let blank = message.answer_privately(" ").await;
    assert_contains_all(&blank.text(), &["Enter an answer", IDENTITY_NUMBER]);

    message.answer_privately("<b>In May").await;
    let receipt = message.receipt().await;
    assert_contains_all(&receipt, &["&lt;b&gt;In May", "not been published", IDENTITY_NUMBER]);

    // The field `shown` identifies the answer that a colleague's form showed.
    let from_old_form = message.submit(&[("shown", "earlier"), ("answer", "In June")]).await.text();
    assert_contains_all(&from_old_form, &["answered meanwhile", "In May", "In June"]);
    let current = hidden_field(&from_old_form, "shown");
    message.submit(&[("shown", &current), ("answer", "In June")]).await;
    assert_contains(&message.receipt().await, "In June");

    assert_eq!(node.index.own_position().unwrap(), position_before, "nothing was signed");
}

#[tokio::test]
async fn every_field_is_checked_for_personal_data_before_a_message_is_published() {
    let node = node_with_catalogues();
    let message = Message::with_identity_number(&node).await;
    let position_before = node.index.own_position().unwrap();

    for (field, personal_data) in [
        ("title", IDENTITY_NUMBER),
        ("text", IDENTITY_NUMBER),
        ("creator", "prov@provby.example"),
        ("page", &format!("https://provby.example/{IDENTITY_NUMBER}")),
        ("answer", "Call 070-174 06 05"),
    ] {
        let stopped = message.publish_without_text(&[(field, personal_data)]).await;
        let has_number = personal_data.contains(IDENTITY_NUMBER);
        let advice =
            if has_number { "number. Remove it." } else { "confirm that it may be public" };
        assert_contains_all(&stopped.text(), &[advice, personal_data]);
    }
    let declined = message.publish_without_text(&[("state", "declined")]).await;
    assert_contains(&declined.text(), "cannot be published");
    assert_eq!(node.index.own_position().unwrap(), position_before, "nothing was signed");

    message.publish_without_text(&[("text", IDENTITY_NUMBER), ("anyway", "yes")]).await;
    assert_eq!(node.index.own_position().unwrap(), position_before, "no confirmation allows it");

    message.publish_without_text(&[("text", "prov@provby.example"), ("anyway", "yes")]).await;
    assert_contains(&public_notes(&node).await, "prov@provby.example");
}

#[tokio::test]
async fn a_published_message_is_corrected_and_taken_down_with_its_answer() {
    let node = node_with_catalogues();
    let message = Message::with_identity_number(&node).await;
    let clerk = &message.clerk;
    message.answer_privately("For you").await;

    let published = message.publish_without_text(&[("answer", "For all")]).await;
    let note_page = published.header("location");
    let staff_view = clerk.follow(&published).await.text();
    assert_eq!(staff_view.matches("Edit or take down").count(), 2, "the message and its answer");
    assert_lacks(&get(&node, note_page).await.text(), "take down");

    // The title "Depths" is corrected, but a second edit is stopped by its identity number.
    let note = ("id", note_id(&published));
    clerk.post("/share/note/edit", &[note, ("title0", "Lakes")]).await;
    clerk.post("/share/note/edit", &[note, ("title0", IDENTITY_NUMBER)]).await;
    let notes = public_notes(&node).await;
    assert_contains_all(&notes, &["Lakes", "For all"]);
    for not_public in ["Depths", "For you", IDENTITY_NUMBER] {
        assert_lacks(&notes, not_public);
    }

    clerk.post("/share/note/withdraw", &[note]).await;
    assert_eq!(get(&node, note_page).await.status, StatusCode::GONE);
    assert_contains(&public_notes(&node).await, "\"notes\":[]");
    assert_contains_all(&message.receipt().await, &["no longer published", "For you"]);
    message.assert_is_in_the_inbox().await;

    message.answer_privately("Corrected").await;
    assert_contains_all(&message.receipt().await, &["no longer published", "Corrected"]);
}

#[tokio::test]
async fn a_message_that_was_taken_down_can_be_answered_and_published_again() {
    let node = node_with_catalogues();
    let message = Message::with_identity_number(&node).await;
    let title = "Depths";
    let published = message.publish_without_text(&[]).await;

    message.clerk.post("/share/note/withdraw", &[("id", note_id(&published))]).await;
    message.assert_is_in_the_inbox().await;

    message.answer_privately("In May").await;
    assert_contains(&message.receipt().await, "In May");

    let republished = message.publish_without_text(&[]).await;
    assert_contains(&message.clerk.follow(&republished).await.text(), title);
}

#[tokio::test]
async fn a_public_answer_with_a_phone_number_needs_confirmation() {
    let node = node_with_catalogues();
    let message = Message::with_identity_number(&node).await;
    let published = message.publish_without_text(&[]).await;

    let answer = [("answers", note_id(&published)), ("text", "We will call 070-174 06 05")];
    let page = message.clerk.post("/share/note?lang=en", &answer).await.text();

    assert_contains(&page, "confirm that it may be public");
    assert_lacks(&public_notes(&node).await, "070-174");
}
