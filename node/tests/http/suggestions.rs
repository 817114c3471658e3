//! What the agency is advised to do next.

use axum::http::StatusCode;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::MadeToken;
use dela_protocol::id::EntityId;
use dela_protocol::note::{Note, NoteKind, RequestState};

use super::file_distributions::{dataset_turtle, publish_dataset, upload_file};
use super::fixture::{agency_profile, empty_node, node_with_catalogues};
use super::notes::{answer, note, sign_notes};
use super::requests::{assert_contains_all, expect_json, text_between};
use super::send_as_operator;
use super::share::{Browser, hidden_field};
use super::specifications::{
    IRI, other_shares_tables, sign_as_other_agency, specification_body, specification_definition,
};

const ALL: &str = "/share/suggestions?lang=en";
const OVERVIEW: &str = "/share?lang=en";
const DISMISS: &str = "/share/suggestions/dismiss";

/// Returns the open suggestions on a page, as HTML.
async fn open(browser: &Browser<'_>, path: &str) -> Vec<String> {
    let page = browser.get(path).await.text();
    text_between(&page, "id=\"suggestions\"", "</ul>")
        .split("<li>")
        .skip(1)
        .map(str::to_owned)
        .collect()
}

/// Returns how many open suggestions contain `text`.
async fn count(browser: &Browser<'_>, text: &str) -> usize {
    open(browser, ALL).await.iter().filter(|it| it.contains(text)).count()
}

fn request(name: &str, about: &[&str]) -> Note {
    let about = about.iter().map(|it| (*it).to_owned()).collect();
    Note { about, ..note(name, NoteKind::Request, name) }
}

#[tokio::test]
async fn a_specification_is_suggested_until_it_is_followed_or_hidden() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let follows = format!("dct:conformsTo <{IRI}>");
    let [beaches, spam] =
        ["<b>Beaches", "Spam"].map(|name| specification_body(name, specification_definition()));
    sign_as_other_agency(&node, &[beaches.statement(&node.other), spam.statement(&node.other)]);
    assert_eq!(count(&browser, "No other member shares").await, 2);
    let hide = format!("/api/v1/hidden/{}", EntityId::of(&node.other, &spam.iri(&node.other)));
    expect_json(
        &send_as_operator(&node, "PUT", &hide, "application/json", r#"{"reason": "Spam"}"#).await,
    );
    assert_eq!(count(&browser, "Spam").await, 0);

    let two = format!("{}\n{}", dataset_turtle("a", &follows), dataset_turtle("b", &follows));
    node.world().other_publishes(&two);
    // The other agency's datasets do not count until they have tables.
    assert_eq!(count(&browser, "No other member shares").await, 1);
    other_shares_tables(&node).await;
    assert_contains_all(&open(&browser, OVERVIEW).await[1], &["One other member shares"]);
    sign_as_other_agency(&node, &[agency_profile(&node.other, "Aby kommun")]);
    let shown = open(&browser, OVERVIEW).await;
    assert_contains_all(
        &shown[0],
        &["Publish “&lt;b&gt;Beaches”", "One other municipality shares"],
    );
    assert_contains_all(&shown[1], &["Read the files that you link to"]);
    let start = browser.get(&text_between(&shown[0], "href=\"", "\"").replace("&amp;", "&")).await;
    assert_contains_all(&start.text(), &["template.xlsx", "type=\"file\"", "/share/jobs"]);

    // Nor does the node's own dataset.
    let ours = publish_dataset(&node, "ours", &follows).await;
    assert_eq!(count(&browser, "Beaches").await, 1);
    upload_file(&node, &ours, "a.csv", "text/csv", "name;depth\nEast;4\nWest;5\n").await;
    assert_eq!(count(&browser, "Beaches").await, 0);
}

#[tokio::test]
async fn only_open_requests_that_concern_the_agency_are_suggested() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let theme =
        |code| format!("http://publications.europa.eu/resource/authority/data-theme/{code}");
    // The fixture's own datasets have the theme ENVI.
    let requests = [
        request("Ours", &[&profile_iri(&node.own), &theme("ENVI")]),
        request("Noise", &[&theme("ENVI")]),
        request("Courts", &[&theme("JUST")]),
        request("Theirs", &[&profile_iri(&node.other), &theme("ENVI")]),
    ];
    sign_notes(&node, false, &requests);
    let shown = open(&browser, ALL).await;
    assert_eq!(shown.len(), 5, "{shown:?}");
    assert_contains_all(&shown[0], &["Answer “Ours”", "addressed to you"]);
    assert_contains_all(&shown[3], &["Answer “Noise”", "in its theme"]);
    sign_notes(&node, true, &[answer("yes", &requests[0], Some(RequestState::Planned))]);
    assert_eq!(count(&browser, "Ours").await, 0);
}

#[tokio::test]
async fn one_member_cannot_flood_the_list() {
    let mut node = node_with_catalogues();
    node.reopen_data_folder();
    let browser = Browser::sign_in(&node).await;
    let own = profile_iri(&node.own);
    sign_notes(
        &node,
        true,
        &[Note { created: Some("2020-01-01".to_owned()), ..request("Resident", &[&own]) }],
    );
    sign_notes(
        &node,
        false,
        &(0..200).map(|it| request(&format!("Spam{it}"), &[&own])).collect::<Vec<_>>(),
    );
    let first = open(&browser, OVERVIEW).await;
    let spam: Vec<_> = first.iter().filter(|it| it.contains("Spam")).collect();
    assert_eq!((first.len(), spam.len()), (3, 1), "{first:?}");
    assert_contains_all(&first.concat(), &["Resident"]);
    // At most ten suggestions of a kind come from one member.
    assert_eq!(count(&browser, "Spam").await, 10);
    browser.post(DISMISS, &[("suggestion", &hidden_field(spam[0], "suggestion"))]).await;
    assert_eq!(count(&browser, "Spam").await, 9);
}

#[tokio::test]
async fn an_overdue_dataset_is_on_the_overview_once() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let monthly = "<http://publications.europa.eu/resource/authority/frequency/MONTHLY>";
    let id = publish_dataset(
        &node,
        "late",
        &format!("dct:modified \"2020-01-01\" ; dct:accrualPeriodicity {monthly}"),
    )
    .await;
    assert_contains_all(
        &open(&browser, ALL).await[0],
        &["is overdue", &format!("/share/files?dataset={id}")],
    );
    assert_eq!(browser.get(OVERVIEW).await.text().matches("is overdue").count(), 1);
}

#[tokio::test]
async fn a_new_agency_gets_suggestions_that_only_publishers_can_dismiss() {
    let mut node = empty_node();
    node.reopen_data_folder();
    let browser = Browser::sign_in(&node).await;
    let token = send_as_operator(
        &node,
        "POST",
        "/api/v1/tokens",
        "application/json",
        r#"{"name": "reader", "role": "read"}"#,
    )
    .await;
    let reader = Browser::sign_in_with(&node, &token.json::<MadeToken>().token).await;
    let fields = [("suggestion", "first-dataset")];
    let title = "Publish a list";
    assert_eq!(reader.post(DISMISS, &fields).await.status, StatusCode::FORBIDDEN);
    assert_eq!(browser.post_bare(DISMISS, &fields, &[]).await.status, StatusCode::FORBIDDEN);
    assert_eq!((count(&reader, title).await, count(&reader, "<form").await), (1, 0));

    browser.post(DISMISS, &fields).await;
    assert_eq!(count(&reader, title).await, 0);
    assert_contains_all(
        text_between(&browser.get(ALL).await.text(), "id=\"dismissed\"", "</ul>"),
        &[title],
    );
    browser.post("/share/suggestions/restore", &fields).await;
    assert_eq!(count(&reader, title).await, 1);
}
