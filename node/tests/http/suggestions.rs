//! What the agency is advised to do next.

use axum::http::StatusCode;
use dela_protocol::agency::profile_iri;
use dela_protocol::id::EntityId;
use dela_protocol::note::{Note, NoteKind, RequestState};
use serde_json::json;

use super::file_distributions::{dataset_turtle, publish_dataset, upload_file};
use super::fixture::{Node, agency_profile, empty_node, node_with_catalogues};
use super::notes::{answer, note, sign_notes};
use super::requests::{
    assert_contains, assert_contains_all, assert_status, create_token, expect_json, send_json,
    text_between,
};
use super::share::{Browser, hidden_field};
use super::specifications::{
    IRI, other_shares_tables, sign_as_other_agency, specification_body, specification_definition,
};

const SUGGESTIONS_PAGE: &str = "/share/suggestions?lang=en";
const OVERVIEW_PAGE: &str = "/share?lang=en";
const DISMISS: &str = "/share/suggestions/dismiss";

/// Returns the open suggestions on a page, as HTML.
async fn suggestions_on(browser: &Browser<'_>, path: &str) -> Vec<String> {
    let page = browser.page(path).await;
    let list = text_between(&page, "id=\"suggestions\"", "</ul>");
    list.split("<li>").skip(1).map(str::to_owned).collect()
}

async fn count_suggestions_with(browser: &Browser<'_>, text: &str) -> usize {
    let suggestions = suggestions_on(browser, SUGGESTIONS_PAGE).await;
    suggestions.iter().filter(|suggestion| suggestion.contains(text)).count()
}

async fn follow_suggestion(browser: &Browser<'_>, suggestion: &str) -> String {
    browser.page(&text_between(suggestion, "href=\"", "\"").replace("&amp;", "&")).await
}

/// Returns a request for data with this title, about the agencies and themes with these IRIs.
fn data_request(title: &str, about: &[&str]) -> Note {
    let about = about.iter().map(|iri| (*iri).to_owned()).collect();
    Note { about, ..note(title, NoteKind::Request, title) }
}

fn sign_own_notes(node: &Node, notes: &[Note]) {
    sign_notes(node, true, notes);
}

fn sign_other_agencys_notes(node: &Node, notes: &[Note]) {
    sign_notes(node, false, notes);
}

/// Lets the other agency publish a specification that claims [`IRI`], and returns its id.
fn other_agency_specifies(node: &Node, title: &str) -> EntityId {
    let body = specification_body(title, specification_definition());
    sign_as_other_agency(node, &[body.statement(&node.other)]);
    EntityId::of(&node.other, &body.iri(&node.other))
}

#[tokio::test]
async fn a_specification_is_suggested_until_it_is_followed_or_hidden() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    other_agency_specifies(&node, "<b>Beaches");
    let spam = other_agency_specifies(&node, "Spam");
    assert_eq!(count_suggestions_with(&browser, "No other member shares").await, 2);

    let reason = json!({ "reason": "Spam" });
    expect_json(&send_json(&node, "PUT", &format!("/api/v1/hidden/{spam}"), &reason).await);
    assert_eq!(count_suggestions_with(&browser, "Spam").await, 0);

    // Another agency counts as a follower once its datasets have tables.
    let conforms = format!("dct:conformsTo <{IRI}>");
    let two_datasets = [dataset_turtle("a", &conforms), dataset_turtle("b", &conforms)].join("\n");
    node.world().other_publishes(&two_datasets);
    assert_eq!(count_suggestions_with(&browser, "No other member shares").await, 1);
    other_shares_tables(&node).await;
    assert_contains(&suggestions_on(&browser, OVERVIEW_PAGE).await[1], "One other member shares");

    // The suggestion moves to the top when that follower is a municipality too.
    sign_as_other_agency(&node, &[agency_profile(&node.other, "Aby kommun")]);
    let ranked = suggestions_on(&browser, OVERVIEW_PAGE).await;
    assert_contains_all(
        &ranked[0],
        &["Publish “&lt;b&gt;Beaches”", "One other municipality shares"],
    );
    assert_contains(&ranked[1], "Read the files that you link to");
    let how_to_start = follow_suggestion(&browser, &ranked[0]).await;
    assert_contains_all(&how_to_start, &["template.xlsx", "type=\"file\"", "/share/jobs"]);

    // The suggestion ends once the agency's own dataset has a table.
    let own_dataset = publish_dataset(&node, "ours", &conforms).await;
    assert_eq!(count_suggestions_with(&browser, "Beaches").await, 1);
    upload_file(&node, &own_dataset, "a.csv", "text/csv", "name;depth\nEast;4\nWest;5\n").await;
    assert_eq!(count_suggestions_with(&browser, "Beaches").await, 0);
}

#[tokio::test]
async fn only_open_requests_that_concern_the_agency_are_suggested() {
    // The fixture's own datasets are about the environment, and give three other suggestions.
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let environment = "http://publications.europa.eu/resource/authority/data-theme/ENVI";
    let justice = "http://publications.europa.eu/resource/authority/data-theme/JUST";
    let to_us = data_request("Ours", &[&profile_iri(&node.own), environment]);
    let in_our_theme = data_request("Noise", &[environment]);
    let in_another_theme = data_request("Courts", &[justice]);
    let to_another_agency = data_request("Theirs", &[&profile_iri(&node.other), environment]);

    sign_other_agencys_notes(
        &node,
        &[to_us.clone(), in_our_theme, in_another_theme, to_another_agency],
    );
    let suggestions = suggestions_on(&browser, SUGGESTIONS_PAGE).await;
    assert_eq!(suggestions.len(), 3 + 2, "{suggestions:?}");
    assert_contains_all(&suggestions[0], &["Answer “Ours”", "addressed to you"]);
    assert_contains_all(&suggestions[3], &["Answer “Noise”", "in its theme"]);

    sign_own_notes(&node, &[answer("yes", &to_us, Some(RequestState::Planned))]);
    assert_eq!(count_suggestions_with(&browser, "Ours").await, 0);
}

#[tokio::test]
async fn one_member_cannot_flood_the_suggestions() {
    let mut node = node_with_catalogues();
    node.reopen_data_folder();
    let browser = Browser::sign_in(&node).await;
    let us = profile_iri(&node.own);
    let old_request =
        Note { created: Some("2020-01-01".to_owned()), ..data_request("Resident", &[&us]) };
    sign_own_notes(&node, &[old_request]);
    let flood: Vec<_> =
        (0..200).map(|number| data_request(&format!("Spam{number}"), &[&us])).collect();
    sign_other_agencys_notes(&node, &flood);

    // The flood gets one of the overview's three places, and ten in the whole list.
    let overview = suggestions_on(&browser, OVERVIEW_PAGE).await;
    let spam: Vec<_> = overview.iter().filter(|suggestion| suggestion.contains("Spam")).collect();
    assert_eq!(overview.len(), 3, "{overview:?}");
    assert_eq!(spam.len(), 1, "{overview:?}");
    assert_contains(&overview.concat(), "Resident");
    assert_eq!(count_suggestions_with(&browser, "Spam").await, 10);

    // A dismissed one is not replaced by the next.
    browser.post(DISMISS, &[("suggestion", &hidden_field(spam[0], "suggestion"))]).await;
    assert_eq!(count_suggestions_with(&browser, "Spam").await, 9);
}

#[tokio::test]
async fn an_overdue_dataset_is_suggested_first_and_mentioned_once_on_the_overview() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let monthly_until_2020 = "dct:modified \"2020-01-01\" ; \
        dct:accrualPeriodicity <http://publications.europa.eu/resource/authority/frequency/MONTHLY>";

    let id = publish_dataset(&node, "late", monthly_until_2020).await;

    let suggestions = suggestions_on(&browser, SUGGESTIONS_PAGE).await;
    assert_contains_all(&suggestions[0], &["is overdue", &format!("/share/files?dataset={id}")]);
    let overview = browser.page(OVERVIEW_PAGE).await;
    assert_eq!(overview.matches("is overdue").count(), 1);
}

#[tokio::test]
async fn a_new_agency_gets_suggestions_that_only_publishers_can_dismiss() {
    let mut node = empty_node();
    node.reopen_data_folder();
    let operator = Browser::sign_in(&node).await;
    let reader = Browser::sign_in_with(&node, &create_token(&node, "reader", "read").await).await;
    let first_dataset = [("suggestion", "first-dataset")];
    let title = "Publish a list";

    let by_reader = reader.post(DISMISS, &first_dataset).await;
    let without_csrf_token = operator.post_bare(DISMISS, &first_dataset, &[]).await;
    assert_status(&by_reader, StatusCode::FORBIDDEN);
    assert_status(&without_csrf_token, StatusCode::FORBIDDEN);
    assert_eq!(count_suggestions_with(&reader, title).await, 1);
    assert_eq!(count_suggestions_with(&reader, "<form").await, 0, "a reader gets no buttons");

    operator.post(DISMISS, &first_dataset).await;
    assert_eq!(count_suggestions_with(&reader, title).await, 0);
    let page = operator.page(SUGGESTIONS_PAGE).await;
    assert_contains(text_between(&page, "id=\"dismissed\"", "</ul>"), title);

    operator.post("/share/suggestions/restore", &first_dataset).await;
    assert_eq!(count_suggestions_with(&reader, title).await, 1);
}
