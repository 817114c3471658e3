//! Reaching the members: their addresses, notices, and questions with their answers.

use axum::http::StatusCode;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{CampaignProgress, NoticeList};
use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node as Name, Object};
use dela_protocol::note::NoteKind;
use dela_protocol::notice::NoticeBody;
use dela_protocol::record::{RecordKind, Statement};
use serde_json::json;

use super::file_distributions::{publish_dataset, upload_file};
use super::fixture::{Node, empty_node, node_with_catalogues};
use super::network::announce_campaign;
use super::notes::{answer, note, sign_notes};
use super::requests::{assert_contains_all, expect_json, get_page, request_with_headers};
use super::share::Browser;
use super::specifications::{IRI, publish_specification, sign_as_other_agency};
use super::{Answer, get, send_as_operator};

const NOTICES: &str = "/api/v1/notices";
const EMAIL: &str = "data@habo.example";

/// Gives the other agency a profile with a name and an address, and no catalogue record.
fn other_has_address(node: &Node, name: &str) {
    let iri = profile_iri(&node.other);
    let properties = [
        (term::FOAF_NAME, Object::in_language(name, "sv")),
        (term::FOAF_MBOX, Object::Iri(format!("mailto:{EMAIL}"))),
    ];
    let triples = properties.map(|(term, value)| (Name::Iri(iri.clone()), term.to_owned(), value));
    let profile = Description::new(&iri, triples).unwrap();
    sign_as_other_agency(node, &[Statement::describe(RecordKind::Profile, &profile)]);
}

fn notice(day: &str, title: &str) -> Statement {
    NoticeBody::new(day.to_owned(), title.to_owned(), "At ten.".to_owned()).statement()
}

async fn post_notice(node: &Node, day: &str, title: &str) -> Answer {
    let new = json!({"day": day, "title": title});
    send_as_operator(node, "POST", NOTICES, "application/json", &new.to_string()).await
}

async fn titles(node: &Node) -> Vec<String> {
    let list: NoticeList = get(node, NOTICES).await.json();
    list.notices.into_iter().map(|notice| notice.title).collect()
}

/// Returns the staff's start page, which has the to-do list.
async fn to_do(node: &Node) -> String {
    Browser::sign_in(node).await.get("/share?lang=en").await.text()
}

#[tokio::test]
async fn a_members_address_is_shown_wherever_it_is_named() {
    let node = empty_node();
    other_has_address(&node, "Habo kommun");
    publish_specification(&node).await;
    let campaign = expect_json(&announce_campaign(&node, "Beaches", "2099-03").await);
    let campaign = campaign["id"].as_str().unwrap();

    for path in [
        format!("/agency/{}", node.other),
        "/agencies".to_owned(),
        format!("/campaign/{campaign}"),
        format!("/api/v1/agencies/{}", node.other),
        "/api/v1/members.csv".to_owned(),
        format!("/api/v1/campaigns/{campaign}/missing.csv"),
    ] {
        assert!(get_page(&node, &path).await.contains(EMAIL), "{path}");
    }
}

#[tokio::test]
async fn a_members_name_is_no_formula_in_the_list_of_addresses() {
    let node = empty_node();
    other_has_address(&node, "=1+1");
    let csv = get_page(&node, "/api/v1/members.csv?language=sv").await;
    assert_contains_all(&csv, &["\u{feff}name;email;", "'=1+1", EMAIL]);
}

#[tokio::test]
async fn a_table_with_other_columns_does_not_join_a_campaign() {
    let node = node_with_catalogues();
    publish_specification(&node).await;
    let new = json!({"specification": IRI, "title": "Beaches", "deadline": "2099-03"});
    let added =
        send_as_operator(&node, "POST", "/api/v1/campaigns", "application/json", &new.to_string())
            .await;
    let path = format!("/api/v1/campaigns/{}", expect_json(&added)["id"].as_str().unwrap());
    let dataset = publish_dataset(&node, "a", &format!("dct:conformsTo <{IRI}>")).await;

    upload_file(&node, &dataset, "a.csv", "text/csv", "colour;count\nRed;2\nBlue;3\n").await;
    let progress: CampaignProgress = get(&node, &path).await.json();
    assert_eq!((progress.joined.len(), progress.describing.len()), (0, 1));

    upload_file(&node, &dataset, "b.csv", "text/csv", "name;depth\nNorth;2\nSouth;3\n").await;
    let progress: CampaignProgress = get(&node, &path).await.json();
    assert_eq!((progress.joined.len(), progress.describing.len()), (1, 0));
}

#[tokio::test]
async fn a_notice_is_on_the_to_do_list_until_its_day_has_passed() {
    let node = node_with_catalogues();
    sign_as_other_agency(
        &node,
        &[notice("2099-03-12", "<b>Spring meeting"), notice("2020-01-01", "Old")],
    );
    assert_eq!(titles(&node).await, ["<b>Spring meeting"]);
    assert_contains_all(
        &to_do(&node).await,
        &["2099-03-12: &lt;b&gt;Spring meeting", "At ten. From Mynd"],
    );
}

#[tokio::test]
async fn a_notice_is_replaced_by_its_title_and_can_be_withdrawn() {
    let node = node_with_catalogues();
    let first = expect_json(&post_notice(&node, "2099-03-12", "Meeting").await);
    let second = expect_json(&post_notice(&node, "2099/3/13", "Meeting").await);
    assert_eq!(second["id"], first["id"]);
    assert_eq!(second["day"], "2099-03-13");
    assert_eq!(titles(&node).await, ["Meeting"]);

    let path = format!("{NOTICES}/{}", first["id"].as_str().unwrap());
    assert_eq!(
        request_with_headers(&node, "DELETE", &path, &[]).await.status,
        StatusCode::UNAUTHORIZED
    );
    expect_json(&send_as_operator(&node, "DELETE", &path, "", "").await);
    assert_eq!(titles(&node).await, [] as [&str; 0]);
}

#[tokio::test]
async fn a_notice_can_be_withdrawn_by_its_title() {
    let node = node_with_catalogues();
    expect_json(&post_notice(&node, "2099-03-12", "Spring meeting").await);
    expect_json(
        &send_as_operator(&node, "DELETE", &format!("{NOTICES}/Spring%20meeting"), "", "").await,
    );
    assert_eq!(titles(&node).await, [] as [&str; 0]);
}

#[tokio::test]
async fn a_notice_needs_a_coming_day_and_a_title_without_personal_data() {
    let node = node_with_catalogues();
    for (day, title) in
        [("2020-01-01", "A"), ("soon", "A"), ("2099-03-12", " "), ("2099-03-12", "19121212-1212")]
    {
        let refused = post_notice(&node, day, title).await;
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{day} {title}");
    }
}

#[tokio::test]
async fn a_clerk_posts_a_notice_on_the_page() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let form = "/share/notices?lang=en";
    let refused = browser.post(form, &[("title", "Meeting"), ("day", "2020-01-01")]).await;
    assert_contains_all(&refused.text(), &["not a future date", "value=\"Meeting\""]);

    let posted = browser.post(form, &[("title", "Meeting"), ("day", "2099-03-12")]).await;
    assert_contains_all(
        &browser.follow(&posted).await.text(),
        &["has been posted", "2099-03-12: Meeting"],
    );
}

#[tokio::test]
async fn one_member_cannot_flood_the_to_do_list_with_notices() {
    let node = node_with_catalogues();
    let notices: Vec<_> = (0..30).map(|n| notice("2099-03-12", &format!("Urgent {n}"))).collect();
    sign_as_other_agency(&node, &notices);
    expect_json(&post_notice(&node, "2099-12-01", "Meeting").await);
    // Five of the other member's 30 notices are shown, beside the node's own.
    assert_eq!(titles(&node).await.len(), 6);
    assert_contains_all(&to_do(&node).await, &["2099-12-01: Meeting"]);
}

#[tokio::test]
async fn a_question_to_everybody_and_an_answer_to_ours_are_on_the_to_do_list() {
    let node = node_with_catalogues();
    node.world().now = dela_os::clock::now();
    let ours = note("ours", NoteKind::Question, "Which licence?");
    let theirs = note("theirs", NoteKind::Question, "Which format?");
    sign_notes(&node, true, core::slice::from_ref(&ours));
    sign_notes(&node, false, core::slice::from_ref(&theirs));
    let list = to_do(&node).await;
    assert!(list.contains("Which format?") && !list.contains("Which licence?"), "{list}");

    // Each agency answers the other's question.
    sign_notes(&node, true, &[answer("a", &theirs, None)]);
    sign_notes(&node, false, &[answer("b", &ours, None)]);
    let list = to_do(&node).await;
    assert_contains_all(&list, &["Answer to your question", "Which licence?"]);
    assert!(!list.contains("Which format?"), "{list}");
}
