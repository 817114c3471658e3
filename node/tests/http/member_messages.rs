//! Reaching the members: their addresses, notices, and questions with their answers.

use axum::http::StatusCode;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{CampaignProgress, NoticeList};
use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node as Name, Object};
use dela_protocol::note::NoteKind;
use dela_protocol::notice::NoticeBody;
use dela_protocol::record::{RecordKind, Statement};
use serde_json::{Value, json};

use super::file_distributions::{publish_dataset, upload_file};
use super::fixture::{Node, empty_node, node_with_catalogues};
use super::network::announce_campaign;
use super::notes::{answer_without_state, note, other_agency_signs, own_agency_signs};
use super::requests::{
    assert_contains_all, expect_json, get_page, request_as_operator, request_with_headers,
};
use super::share::Browser;
use super::specifications::{IRI, publish_specification, sign_as_other_agency};
use super::{Answer, assert_contains, get, send_as_operator};

const NOTICES: &str = "/api/v1/notices";
const EMAIL: &str = "data@habo.example";

/// Gives the other agency a profile with a name and an address, and no catalogue record.
fn give_other_agency_profile_with_email(node: &Node, name: &str) {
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

async fn try_post_notice(node: &Node, day: &str, title: &str) -> Answer {
    let new = json!({"day": day, "title": title});
    send_as_operator(node, "POST", NOTICES, "application/json", &new.to_string()).await
}

async fn post_notice(node: &Node, day: &str, title: &str) -> Value {
    expect_json(&try_post_notice(node, day, title).await)
}

async fn notice_titles(node: &Node) -> Vec<String> {
    let list: NoticeList = get(node, NOTICES).await.json();
    list.notices.into_iter().map(|notice| notice.title).collect()
}

/// Returns the staff's start page, which has the to-do list.
async fn to_do_list(node: &Node) -> String {
    Browser::sign_in(node).await.get("/share?lang=en").await.text()
}

#[tokio::test]
async fn a_members_address_is_shown_wherever_it_is_named() {
    let node = empty_node();
    give_other_agency_profile_with_email(&node, "Habo kommun");
    publish_specification(&node).await;
    let campaign = expect_json(&announce_campaign(&node, "Beaches", "2099-03").await);
    let campaign_id = campaign["id"].as_str().unwrap();

    for path in [
        format!("/agency/{}", node.other),
        "/agencies".to_owned(),
        format!("/campaign/{campaign_id}"),
        format!("/api/v1/agencies/{}", node.other),
        "/api/v1/members.csv".to_owned(),
        format!("/api/v1/campaigns/{campaign_id}/missing.csv"),
    ] {
        let page = get_page(&node, &path).await;
        assert!(page.contains(EMAIL), "{path}");
    }
}

#[tokio::test]
async fn a_members_name_is_no_formula_in_the_list_of_addresses() {
    let node = empty_node();
    give_other_agency_profile_with_email(&node, "=1+1");

    let csv = get_page(&node, "/api/v1/members.csv?language=sv").await;

    assert_contains_all(&csv, &["\u{feff}name;email;", "'=1+1", EMAIL]);
}

/// Announces a campaign for the specification with the columns `name` and `depth`, and returns its
/// API path.
async fn start_campaign_for_name_and_depth(node: &Node) -> String {
    publish_specification(node).await;
    let new = json!({"specification": IRI, "title": "Beaches", "deadline": "2099-03"}).to_string();
    let added = send_as_operator(node, "POST", "/api/v1/campaigns", "application/json", &new).await;
    format!("/api/v1/campaigns/{}", expect_json(&added)["id"].as_str().unwrap())
}

#[tokio::test]
async fn a_table_with_other_columns_does_not_join_a_campaign() {
    let node = node_with_catalogues();
    let campaign_path = start_campaign_for_name_and_depth(&node).await;
    let dataset = publish_dataset(&node, "a", &format!("dct:conformsTo <{IRI}>")).await;

    upload_file(&node, &dataset, "a.csv", "text/csv", "colour;count\nRed;2\nBlue;3\n").await;
    let with_other_columns: CampaignProgress = get(&node, &campaign_path).await.json();
    assert_eq!(with_other_columns.joined.len(), 0);
    assert_eq!(with_other_columns.describing.len(), 1);

    upload_file(&node, &dataset, "b.csv", "text/csv", "name;depth\nNorth;2\nSouth;3\n").await;
    let with_right_columns: CampaignProgress = get(&node, &campaign_path).await.json();
    assert_eq!(with_right_columns.joined.len(), 1);
    assert_eq!(with_right_columns.describing.len(), 0);
}

#[tokio::test]
async fn a_notice_is_on_the_to_do_list_until_its_day_has_passed() {
    let node = node_with_catalogues();
    let coming = notice("2099-03-12", "<b>Spring meeting");
    let past = notice("2020-01-01", "Old");

    sign_as_other_agency(&node, &[coming, past]);

    assert_eq!(notice_titles(&node).await, ["<b>Spring meeting"]);
    let text_and_sender = "At ten. From Mynd";
    assert_contains_all(
        &to_do_list(&node).await,
        &["2099-03-12: &lt;b&gt;Spring meeting", text_and_sender],
    );
}

#[tokio::test]
async fn a_notice_with_the_same_title_is_one_notice_until_the_operator_withdraws_it() {
    let node = node_with_catalogues();

    let first = post_notice(&node, "2099-03-12", "Meeting").await;
    let second = post_notice(&node, "2099/3/13", "Meeting").await;
    assert_eq!(second["id"], first["id"]);
    assert_eq!(second["day"], "2099-03-13");
    assert_eq!(notice_titles(&node).await, ["Meeting"]);

    let path = format!("{NOTICES}/{}", first["id"].as_str().unwrap());
    let without_token = request_with_headers(&node, "DELETE", &path, &[]).await;
    assert_eq!(without_token.status, StatusCode::UNAUTHORIZED);

    expect_json(&request_as_operator(&node, "DELETE", &path).await);
    assert!(notice_titles(&node).await.is_empty());
}

#[tokio::test]
async fn a_notice_can_be_withdrawn_by_its_title() {
    let node = node_with_catalogues();
    post_notice(&node, "2099-03-12", "Spring meeting").await;

    expect_json(
        &request_as_operator(&node, "DELETE", &format!("{NOTICES}/Spring%20meeting")).await,
    );

    assert!(notice_titles(&node).await.is_empty());
}

#[tokio::test]
async fn a_notice_needs_a_coming_day_and_a_title_without_personal_data() {
    let node = node_with_catalogues();

    for (fault, day, title) in [
        ("a past day", "2020-01-01", "A"),
        ("no date", "soon", "A"),
        ("a blank title", "2099-03-12", " "),
        ("an identity number", "2099-03-12", "19121212-1212"),
    ] {
        let refused = try_post_notice(&node, day, title).await;
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{fault}");
    }
}

#[tokio::test]
async fn a_clerk_posts_a_notice_after_correcting_its_day() {
    let node = node_with_catalogues();
    let clerk = Browser::sign_in(&node).await;
    let form = "/share/notices?lang=en";

    let refused = clerk.post(form, &[("title", "Meeting"), ("day", "2020-01-01")]).await;
    assert_contains_all(&refused.text(), &["not a future date", "value=\"Meeting\""]);

    let posted = clerk.post(form, &[("title", "Meeting"), ("day", "2099-03-12")]).await;
    let receipt = clerk.follow(&posted).await.text();
    assert_contains_all(&receipt, &["has been posted", "2099-03-12: Meeting"]);
}

#[tokio::test]
async fn one_member_cannot_flood_the_to_do_list_with_notices() {
    let node = node_with_catalogues();
    let shown_per_member_max = 5;
    let flood: Vec<_> = (0..30).map(|n| notice("2099-03-12", &format!("Urgent {n}"))).collect();

    sign_as_other_agency(&node, &flood);
    post_notice(&node, "2099-12-01", "Meeting").await;

    assert_eq!(notice_titles(&node).await.len(), shown_per_member_max + 1);
    assert_contains_all(&to_do_list(&node).await, &["2099-12-01: Meeting"]);
}

#[tokio::test]
async fn the_to_do_list_has_only_the_questions_and_answers_of_others() {
    let node = node_with_catalogues();
    node.world().now = dela_os::clock::now();
    let ours = note("ours", NoteKind::Question, "Which licence?");
    let theirs = note("theirs", NoteKind::Question, "Which format?");
    let our_answer = answer_without_state("a", &theirs);
    let their_answer = answer_without_state("b", &ours);

    own_agency_signs(&node, &[ours]);
    other_agency_signs(&node, &[theirs]);
    let before_answers = to_do_list(&node).await;
    assert_contains_all(&before_answers, &["Which format?"]);
    assert!(!before_answers.contains("Which licence?"), "{before_answers}");

    own_agency_signs(&node, &[our_answer]);
    other_agency_signs(&node, &[their_answer]);
    let after_answers = to_do_list(&node).await;
    assert_contains_all(&after_answers, &["Answer to your question", "Which licence?"]);
    assert!(!after_answers.contains("Which format?"), "{after_answers}");
}

#[tokio::test]
async fn the_form_for_a_new_campaign_leaves_the_running_one() {
    let node = empty_node();
    let specification = publish_specification(&node).await;
    let running = expect_json(&announce_campaign(&node, "Beaches", "2099-03").await);
    let browser = Browser::sign_in(&node).await;

    let form = [("specification", &*specification), ("title", "Lakes"), ("deadline", "2099-06")];
    let refused = browser.post("/share/campaigns?lang=en", &form).await;

    assert_contains(&refused.text(), "already has a campaign");
    let path = format!("/api/v1/campaigns/{}", running["id"].as_str().unwrap());
    assert_contains(&get(&node, &path).await.text(), "2099-03");
}
