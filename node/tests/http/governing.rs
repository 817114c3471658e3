//! Governance in the web UI: an action's consequences are previewed, and it runs only after
//! confirmation.

use axum::http::StatusCode;
use dela_protocol::api::{
    AgencySummary, MotionProgress, MotionView, Resignation, StandingView, Voted,
};
use serde_json::json;

use super::council::{
    card_of_ekby, council_report, member_named, motion_to_admit, node_with_one_of_two_seats,
    node_with_only_seat, post_to_federation, propose, try_propose,
};
use super::files::submit;
use super::fixture::{Node, node_with_catalogues};
use super::requests::{assert_contains_all, request_as_operator};
use super::share::Browser;
use super::{Answer, assert_contains, get};

#[tokio::test]
async fn nobody_governs_without_the_secret_of_a_session_and_errors_say_why() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let with_wrong_secret = [("invitation", "dela:annan"), ("secret", "00")];

    for action in
        ["vote", "admit", "suspend", "revoke", "quota", "amend", "key", "domain", "join", "resign"]
    {
        let path = format!("/share/federation/{action}");
        let refused = browser.post_bare(&path, &with_wrong_secret, &[]).await;
        assert_eq!(refused.status, StatusCode::FORBIDDEN, "{action}");
    }

    // The node is in an open federation, where nobody votes.
    let vote =
        browser.post("/share/federation/vote", &[("motion", "charter"), ("for", "yes")]).await;
    assert_eq!(vote.status, StatusCode::CONFLICT);
    assert_contains(&vote.text(), "has no council");
    let council_page = get(&node, "/federation/council?lang=en").await.text();
    assert_contains_all(&council_page, &["This is an open federation", "dela:test"]);

    let join_page =
        browser.get("/share/federation/join?lang=en&invitation=dela:annan").await.text();
    assert_contains_all(
        &join_page,
        &["Join another federation?", "move with you", "has no address"],
    );
}

async fn standing_of(node: &Node, member: &str) -> StandingView {
    member_named(&council_report(node).await, member).standing
}

fn awaited_seats(motion: &MotionView) -> Vec<&str> {
    motion.awaited.iter().map(|seat| &*seat.name).collect()
}

/// Returns the part of a confirmation page that counts the datasets to be deleted.
fn deletion_count(datasets: u64) -> String {
    format!("Datasets that will be deleted</dt><dd><strong>{datasets}</strong>")
}

#[tokio::test]
async fn an_expulsion_shows_its_consequences_and_needs_the_typed_name() {
    let (node, federation) = node_with_only_seat();
    let card = card_of_ekby(federation);
    propose(&node, &motion_to_admit(&card)).await;
    let ekby = card.id().to_string();
    let summary: AgencySummary = get(&node, &format!("/api/v1/agencies/{ekby}")).await.json();
    assert!(summary.datasets > 0);
    let browser = Browser::sign_in(&node).await;
    let expel = "/share/federation/revoke?lang=en";
    let form_with_name =
        |typed| [("agency", ekby.as_str()), ("records", "purge"), ("typed", typed)];

    let question = browser.get(&format!("{expel}&agency={ekby}&records=purge")).await.text();
    assert_contains_all(&question, &["Expel Ekby?", "Nobody else has to vote", "cannot be undone"]);
    assert_contains(&question, &deletion_count(summary.datasets));
    assert_eq!(standing_of(&node, "Ekby").await, StandingView::Member);

    let mistyped = submit(&browser, expel, &form_with_name("Ekby stad")).await;
    assert_contains_all(&mistyped, &["name does not match", "Expel Ekby?"]);
    assert_eq!(standing_of(&node, "Ekby").await, StandingView::Member);

    // Letter case and surrounding spaces do not matter.
    let confirmed = submit(&browser, expel, &form_with_name("ekby ")).await;
    assert_contains(&confirmed, "Ekby is no longer a member.");
    assert_eq!(standing_of(&node, "Ekby").await, StandingView::Revoked);
}

#[tokio::test]
async fn a_motions_reason_is_shown_as_a_public_statement_before_it_is_signed() {
    let (node, federation) = node_with_only_seat();
    let card = card_of_ekby(federation);
    propose(&node, &motion_to_admit(&card)).await;

    let path = format!("/share/federation/suspend?lang=en&agency={}&reason=Unpaid", card.id());
    let question = Browser::sign_in(&node).await.page(&path).await;

    assert_contains_all(&question, &["Public statement", "<q>Unpaid</q>"]);
}

#[tokio::test]
async fn outstanding_votes_are_shown_before_and_after_voting() {
    // Norrlunda has the other seat.
    let (node, federation, _) = node_with_one_of_two_seats();
    let admission = motion_to_admit(&card_of_ekby(federation));

    let dry_run = post_to_federation(&node, "motions?dry_run", &admission).await;
    assert_eq!(dry_run.status, StatusCode::OK, "{}", dry_run.text());
    let preview: Voted = dry_run.json();
    assert_eq!(preview.foresight.unwrap().loses, None);
    assert!(council_report(&node).await.motions.is_empty());

    let proposed = propose(&node, &admission).await;

    for motion in [preview.motion.unwrap(), proposed] {
        assert_eq!(motion.progress, MotionProgress::Open);
        assert_eq!(motion.missing(), 1);
        assert_eq!(awaited_seats(&motion), ["Norrlunda"]);
    }
    let page = Browser::sign_in(&node).await.get("/share/federation?lang=sv").await.text();
    assert_contains(&page, "Har inte röstat än: Norrlunda.");
}

#[tokio::test]
async fn an_applicant_is_refused_with_a_reason_and_can_still_be_admitted() {
    let (node, federation) = node_with_only_seat();
    let application = card_of_ekby(federation);
    let ekby = application.id().to_string();
    node.hears_of(application);
    let browser = Browser::sign_in(&node).await;
    let reason = "Ni är ingen myndighet";

    let refusal = [("agency", ekby.as_str()), ("reason", reason)];
    let refused = submit(&browser, "/share/federation/refuse?lang=en", &refusal).await;
    assert_contains(&refused, "Ekby has not been admitted");
    let report = council_report(&node).await;
    assert_eq!(report.applications[0].refused.as_deref(), Some(reason));
    assert_eq!(report.members.len(), 1, "only the founder is a member");

    let admitted = submit(&browser, "/share/federation/admit?lang=en", &[("agency", &ekby)]).await;
    assert_contains(&admitted, "Ekby is now a member.");
    assert_eq!(council_report(&node).await.applications[0].refused, None);
}

const RESIGNATION: &str = "/api/v1/federation/resignation";

/// Resigns through the API, with no body.
async fn try_resign(node: &Node) -> Answer {
    request_as_operator(node, "POST", RESIGNATION).await
}

async fn preview_resignation(node: &Node) -> Resignation {
    let answer = request_as_operator(node, "POST", &format!("{RESIGNATION}?dry_run")).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    answer.json()
}

#[tokio::test]
async fn an_agency_leaves_after_a_preview_by_typing_its_own_name() {
    // Norrlunda has the other seat.
    let (node, _, _) = node_with_one_of_two_seats();
    let browser = Browser::sign_in(&node).await;
    let resign = "/share/federation/resign?lang=en";

    let preview = preview_resignation(&node).await;
    let datasets = preview.datasets.unwrap();
    assert!(datasets > 0);
    assert_eq!(awaited_seats(&preview.amendment.unwrap()), ["Norrlunda"]);
    assert!(council_report(&node).await.own.is_member);

    let question = browser.get(resign).await.text();
    assert_contains_all(&question, &["Leave the federation?", "Norrlunda", "cannot be undone"]);
    assert_contains(&question, &deletion_count(datasets));

    browser.post(resign, &[("typed", "Norrlunda")]).await;
    assert!(council_report(&node).await.own.is_member, "another name was typed");

    let confirmed = submit(&browser, resign, &[("typed", &preview.name)]).await;
    assert_contains(&confirmed, "Your agency has left the federation.");
    assert_has_resigned_for_good(&node).await;
}

async fn assert_has_resigned_for_good(node: &Node) {
    let report = council_report(node).await;
    let own = report.members.iter().find(|member| member.agency == node.own).unwrap();
    assert_eq!(own.standing, StandingView::Resigned);
    assert!(own.resigned_at.is_some());
    assert!(!report.own.is_member);
    assert_eq!(report.motions.len(), 1, "the amendment that gives up its seat");

    let second_resignation = try_resign(node).await;
    assert_eq!(second_resignation.status, StatusCode::CONFLICT);

    // The agency keeps its seat until the others have voted, but cannot use it to readmit itself.
    let readmission = try_propose(node, &json!({ "kind": "admit", "agency": node.own })).await;
    assert_eq!(readmission.status, StatusCode::CONFLICT);
    assert_contains(&readmission.text(), "new agency card");
}

#[tokio::test]
async fn the_only_deciding_seat_must_confirm_that_it_leaves() {
    let (node, federation) = node_with_only_seat();

    let as_only_member = try_resign(&node).await;
    assert_eq!(as_only_member.status, StatusCode::CONFLICT);
    assert_contains(&as_only_member.text(), "no other members");

    propose(&node, &motion_to_admit(&card_of_ekby(federation))).await;
    let unconfirmed = try_resign(&node).await;
    assert_eq!(unconfirmed.status, StatusCode::CONFLICT);
    assert_contains(&unconfirmed.text(), "the only council seat");

    let confirmed = post_to_federation(&node, "resignation", &json!({ "anyway": true })).await;
    assert_eq!(confirmed.status, StatusCode::CREATED);
    assert_eq!(confirmed.json::<Resignation>().amendment, None);
}

#[tokio::test]
async fn a_recovery_key_is_new_each_time_and_another_file_is_refused() {
    let (node, _) = node_with_only_seat();
    let browser = Browser::sign_in(&node).await;
    let download = async || browser.get("/share/recovery-key/new").await;
    let register = async |file: &str| {
        browser.send_files("/share/recovery-key?lang=en", &[], &[("key", file)]).await
    };

    let key = download().await;
    assert_eq!(key.header("cache-control"), "no-store");
    assert_ne!(key.text(), download().await.text());

    assert_contains(&register("Bad;Besök").await.text(), "not a recovery key");
}
