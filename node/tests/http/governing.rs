//! Governance in the web UI: an action's consequences are previewed, and it runs only after
//! confirmation.

use axum::http::StatusCode;
use dela_node::belonging::card_to_text;
use dela_protocol::api::{AgencySummary, MotionProgress, Resignation, StandingView, Voted};

use super::council::{
    agency_card, council_report, node_with_one_of_two_seats, node_with_only_seat, post_to_council,
};
use super::fixture::{council_key, node_with_catalogues};
use super::get;
use super::share::Browser;

#[tokio::test]
async fn nobody_governs_without_the_secret_of_a_session_and_errors_say_why() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let actions =
        ["vote", "admit", "suspend", "revoke", "quota", "amend", "key", "domain", "join", "resign"];
    for action in actions {
        let path = format!("/share/federation/{action}");
        let fields = [("invitation", "dela:annan"), ("secret", "00")];
        let refused = browser.post_bare(&path, &fields, &[]).await;
        assert_eq!(refused.status, StatusCode::FORBIDDEN, "{action}");
    }
    // The node is in an open federation, where nobody votes.
    let vote = [("motion", "charter"), ("for", "yes")];
    let refused = browser.post("/share/federation/vote", &vote).await;
    assert_eq!(refused.status, StatusCode::CONFLICT);
    assert!(refused.text().contains("has no council"), "{}", refused.text());
    let asked = browser.get("/share/federation/join?lang=en&invitation=dela:annan").await.text();
    assert!(asked.contains("Join another federation?"), "{asked}");
    assert!(asked.contains("move with you") && asked.contains("has no address"), "{asked}");
    let open = get(&node, "/federation/council?lang=en").await.text();
    assert!(open.contains("This is an open federation") && open.contains("dela:test"), "{open}");
}

#[tokio::test]
async fn an_expulsion_shows_its_consequences_and_needs_the_typed_name() {
    let (node, id) = node_with_only_seat();
    // Seed 3 makes Ekby the fixture's other agency, which has datasets.
    let ekby = card_to_text(&agency_card(3, "Ekby", id, &council_key()));
    let admit = format!(r#"{{"kind": "admit", "card": "{ekby}"}}"#);
    assert_eq!(
        post_to_council(&node, "/api/v1/federation/motions", &admit).await.0,
        StatusCode::CREATED
    );
    let summary = get(&node, &format!("/api/v1/agencies/{}", node.other)).await;
    let datasets = summary.json::<AgencySummary>().datasets;
    assert!(datasets > 0);
    let browser = Browser::sign_in(&node).await;
    let agency = node.other.to_string();
    let path = "/share/federation/revoke?lang=en";
    let asked = browser.get(&format!("{path}&agency={agency}&records=purge")).await.text();
    let count = format!("Datasets that will be deleted</dt><dd><strong>{datasets}</strong>");
    for said in ["Expel Ekby?", &count, "Nobody else has to vote", "cannot be undone"] {
        assert!(asked.contains(said), "{said}: {asked}");
    }
    let standing = async || {
        let report = council_report(&node).await;
        report.members.iter().find(|one| one.agency == node.other).unwrap().standing
    };
    assert_eq!(standing().await, StandingView::Member, "it was only asked for");

    let fields = [("agency", agency.as_str()), ("records", "purge"), ("typed", "Ekby stad")];
    let wrong = browser.post(path, &fields).await;
    let again = browser.follow(&wrong).await.text();
    assert!(again.contains("name does not match") && again.contains("Expel Ekby?"), "{again}");
    assert_eq!(standing().await, StandingView::Member);

    // Letter case and surrounding spaces do not matter.
    let fields = [("agency", agency.as_str()), ("records", "purge"), ("typed", "ekby ")];
    let done = browser.post(path, &fields).await;
    let page = browser.follow(&done).await.text();
    assert!(page.contains("Ekby is no longer a member."), "{page}");
    assert_eq!(standing().await, StandingView::Revoked);
}

#[tokio::test]
async fn outstanding_votes_are_shown_before_and_after_voting() {
    let (node, id, _) = node_with_one_of_two_seats();
    let ekby = card_to_text(&agency_card(3, "Ekby", id, &council_key()));
    let admit = format!(r#"{{"kind": "admit", "card": "{ekby}"}}"#);
    let (status, answer) =
        post_to_council(&node, "/api/v1/federation/motions?dry_run", &admit).await;
    assert_eq!(status, StatusCode::OK, "{}", answer.text());
    let foreseen = answer.json::<Voted>();
    assert_eq!(foreseen.foresight.unwrap().loses, None);
    assert!(council_report(&node).await.motions.is_empty(), "nothing was moved");
    let (_, answer) = post_to_council(&node, "/api/v1/federation/motions", &admit).await;
    for motion in [foreseen.motion.unwrap(), answer.json::<Voted>().motion.unwrap()] {
        let names: Vec<&str> = motion.awaited.iter().map(|seat| &*seat.name).collect();
        assert_eq!((motion.progress, motion.missing()), (MotionProgress::Open, 1));
        assert_eq!(names, ["Norrlunda"]);
    }
    let browser = Browser::sign_in(&node).await;
    let page = browser.get("/share/federation?lang=sv").await.text();
    assert!(page.contains("Har inte röstat än: Norrlunda."), "{page}");
}

#[tokio::test]
async fn an_applicant_is_refused_with_a_reason_and_can_still_be_admitted() {
    let (node, id) = node_with_only_seat();
    // Seed 3 makes Ekby the fixture's other agency.
    node.hears_of(agency_card(3, "Ekby", id, &council_key()));
    let browser = Browser::sign_in(&node).await;
    let agency = node.other.to_string();
    let fields = [("agency", agency.as_str()), ("reason", "Ni är ingen myndighet")];
    let done = browser.post("/share/federation/refuse?lang=en", &fields).await;
    let page = browser.follow(&done).await.text();
    assert!(page.contains("Ekby has not been admitted"), "{page}");
    let report = council_report(&node).await;
    assert_eq!(report.applications[0].refused.as_deref(), Some("Ni är ingen myndighet"));
    assert_eq!(report.members.len(), 1, "only the founder is a member");
    let done = browser.post("/share/federation/admit?lang=en", &[("agency", &agency)]).await;
    assert!(browser.follow(&done).await.text().contains("Ekby is now a member."));
    assert_eq!(council_report(&node).await.applications[0].refused, None);
}

const RESIGNATION: &str = "/api/v1/federation/resignation";

#[tokio::test]
async fn an_agency_leaves_by_itself_and_gives_up_its_seat() {
    let (node, _, _) = node_with_one_of_two_seats();
    let (status, answer) = post_to_council(&node, &format!("{RESIGNATION}?dry_run"), "").await;
    assert_eq!(status, StatusCode::OK, "{}", answer.text());
    let foreseen = answer.json::<Resignation>();
    let awaited = foreseen.amendment.unwrap().awaited;
    assert_eq!(awaited.iter().map(|seat| &*seat.name).collect::<Vec<_>>(), ["Norrlunda"]);
    let datasets = foreseen.datasets.unwrap();
    assert!(datasets > 0 && council_report(&node).await.own.is_member, "it was only asked");

    let browser = Browser::sign_in(&node).await;
    let path = "/share/federation/resign?lang=en";
    let asked = browser.get(path).await.text();
    let count = format!("Datasets that will be deleted</dt><dd><strong>{datasets}</strong>");
    for said in ["Leave the federation?", &count, "Norrlunda", "cannot be undone"] {
        assert!(asked.contains(said), "{said}: {asked}");
    }
    browser.post(path, &[("typed", "Norrlunda")]).await;
    assert!(council_report(&node).await.own.is_member, "another name was typed");
    let done = browser.post(path, &[("typed", &foreseen.name)]).await;
    let page = browser.follow(&done).await.text();
    assert!(page.contains("Your agency has left the federation."), "{page}");

    let report = council_report(&node).await;
    let own = report.members.iter().find(|one| one.agency == node.own).unwrap();
    assert_eq!((own.standing, report.own.is_member), (StandingView::Resigned, false));
    assert_eq!((report.motions.len(), own.resigned_at.is_some()), (1, true));
    assert_eq!(post_to_council(&node, RESIGNATION, "").await.0, StatusCode::CONFLICT);
    // The agency keeps its seat until the others have voted, but cannot use it to readmit itself.
    let admit = format!(r#"{{"kind": "admit", "agency": "{}"}}"#, node.own);
    let (status, answer) = post_to_council(&node, "/api/v1/federation/motions", &admit).await;
    assert_eq!(status, StatusCode::CONFLICT);
    assert!(answer.text().contains("new agency card"), "{}", answer.text());
}

#[tokio::test]
async fn the_only_deciding_seat_must_confirm_that_it_leaves() {
    let (node, id) = node_with_only_seat();
    let (status, answer) = post_to_council(&node, RESIGNATION, "").await;
    assert_eq!(status, StatusCode::CONFLICT);
    assert!(answer.text().contains("no other members"), "{}", answer.text());

    // With another member, leaving would end the council.
    let ekby = card_to_text(&agency_card(3, "Ekby", id, &council_key()));
    let admit = format!(r#"{{"kind": "admit", "card": "{ekby}"}}"#);
    assert_eq!(
        post_to_council(&node, "/api/v1/federation/motions", &admit).await.0,
        StatusCode::CREATED
    );
    let (status, answer) = post_to_council(&node, RESIGNATION, "").await;
    assert_eq!(status, StatusCode::CONFLICT);
    assert!(answer.text().contains("the only council seat"), "{}", answer.text());
    let (status, answer) = post_to_council(&node, RESIGNATION, r#"{"anyway": true}"#).await;
    assert_eq!(status, StatusCode::CREATED);
    assert_eq!(answer.json::<Resignation>().amendment, None);
}
