//! The council API: its reports, and the motions and votes that this node's users may submit.

use axum::body::Body;
use axum::http::header::RETRY_AFTER;
use axum::http::{Request, StatusCode};
use dela_node::belonging::{Founding, card_from_text, card_to_text};
use dela_node::live::Arrival;
use dela_protocol::api::{
    CardText, CouncilReport, DomainCheck, DomainOutcome, DomainProof, InvitationText, MemberView,
    MotionKind, MotionProgress, MotionView, Moving, NodePolicy, NodeState, Problem, StandingView,
    Status, Voted,
};
use dela_protocol::federation::card::{Card, CardStatement};
use dela_protocol::federation::charter::{Charter, CharterStatement, Guests, Thresholds};
use dela_protocol::federation::decision::{Decision, Motion, MotionStatement, Vote};
use dela_protocol::federation::{Act, Federation};
use dela_protocol::id::{FederationId, MotionId};
use dela_protocol::key::SecretKey;
use dela_protocol::time::Timestamp;
use serde_json::{Value, json};

use super::ckan::post_json;
use super::fixture::{Node, agency_from_seed, council_key, node_with_catalogues};
use super::{Answer, assert_contains, assert_lacks, get, send, send_as_operator};

const NOW: Timestamp = Timestamp::from_millis(1_790_000_000_000);

/// Returns the card of the agency whose keys come from `seed`. Seed 1 is the fixture's own agency,
/// and seed 3 is its other one.
pub(super) fn agency_card(
    seed: u8,
    name: &str,
    federation: FederationId,
    council_key: &SecretKey,
) -> Card {
    let (agency, key) = agency_from_seed(seed);
    let statement = CardStatement {
        federation,
        name: name.to_owned(),
        organisation_number: "212000-0142".to_owned(),
        // This name resolves locally on any network (RFC 6761, section 6.3).
        domain: "ekby.localhost".to_owned(),
        council_key: council_key.public(),
        issued_at: NOW,
    };
    Card::sign(&agency, &key, statement).unwrap()
}

/// Returns a node whose agency has the only seat on its federation's council.
pub(super) fn node_with_only_seat() -> (Node, FederationId) {
    found_federation(node_with_catalogues(), "Provet")
}

/// Founds a federation in which a node's agency has the only seat.
pub(super) fn found_federation(node: Node, name: &str) -> (Node, FederationId) {
    let id = found_with_only_seat(&node, name, (1, "Älvars kommun"), &council_key());
    (node, id)
}

/// Puts the node in a new federation. Its only seat is the agency with this seed and name.
fn found_with_only_seat(
    node: &Node,
    name: &str,
    (seed, founder): (u8, &str),
    key: &SecretKey,
) -> FederationId {
    let founding = Founding {
        name: name.to_owned(),
        purpose: String::new(),
        cards: vec![agency_card(seed, founder, FederationId::ANY, key)],
        thresholds: Thresholds::usual(1),
        guests: Guests::Read,
    };
    let (id, acts) = founding.acts(key, NOW).unwrap();
    let mut federation = Federation::chartered(id);
    federation.take(&acts).unwrap();
    node.govern(federation);
    id
}

/// Returns the card of Ekby, which is the fixture's other agency.
pub(super) fn card_of_ekby(federation: FederationId) -> Card {
    agency_card(3, "Ekby", federation, &council_key())
}

pub(super) fn motion_to_admit(card: &Card) -> Value {
    json!({ "kind": "admit", "card": card_to_text(card) })
}

pub(super) async fn council_report(node: &Node) -> CouncilReport {
    get(node, "/api/v1/federation/council").await.json()
}

pub(super) async fn post_to_council(node: &Node, path: &str, body: &str) -> (StatusCode, Answer) {
    let answer = send_as_operator(node, "POST", path, "application/json", body).await;
    (answer.status, answer)
}

/// Posts JSON to an endpoint below `/api/v1/federation/`, as the operator.
pub(super) async fn post_to_federation(node: &Node, endpoint: &str, body: &Value) -> Answer {
    post_to_council(node, &format!("/api/v1/federation/{endpoint}"), &body.to_string()).await.1
}

pub(super) async fn try_propose(node: &Node, motion: &Value) -> Answer {
    post_to_federation(node, "motions", motion).await
}

/// Makes a motion, which must be accepted for voting.
pub(super) async fn propose(node: &Node, motion: &Value) -> MotionView {
    let answer = try_propose(node, motion).await;
    assert_eq!(answer.status, StatusCode::CREATED, "{motion}: {}", answer.text());
    answer.json::<Voted>().motion.unwrap()
}

async fn try_vote(node: &Node, vote: &Value) -> Answer {
    post_to_federation(node, "votes", vote).await
}

/// Asserts that a response is a problem with this status, whose detail contains `reason`.
#[track_caller]
pub(super) fn assert_refused(answer: &Answer, status: StatusCode, reason: &str) {
    assert_eq!(answer.status, status, "{}", answer.text());
    assert_contains(&answer.json::<Problem>().detail, reason);
}

pub(super) fn member_named<'a>(report: &'a CouncilReport, name: &str) -> &'a MemberView {
    report.members.iter().find(|member| member.name == name).unwrap()
}

#[tokio::test]
async fn an_open_federation_has_no_council_to_vote_in() {
    let node = node_with_catalogues();

    let report = council_report(&node).await;
    assert!(report.is_open);
    assert!(report.charter.is_none());
    assert!(report.members.is_empty());

    let vote = try_vote(&node, &json!({ "motion": "charter", "for": true })).await;
    assert_refused(&vote, StatusCode::CONFLICT, "open");
    assert_eq!(vote.json::<Problem>().problem_type, "/problems/no-say");
}

#[tokio::test]
async fn governing_needs_the_token_and_a_seat() {
    let (node, federation) = node_with_only_seat();
    let motion = json!({ "kind": "suspend", "agency": "00", "reason": "" });

    for endpoint in ["motions", "votes", "key", "join", "found", "domains", "resignation"] {
        let without_token =
            post_json(&node, &format!("/api/v1/federation/{endpoint}"), &motion).await;
        assert_eq!(without_token.status, StatusCode::UNAUTHORIZED, "{endpoint}");
    }

    let charter_not_yet_received = Federation::chartered(federation);
    node.govern(charter_not_yet_received);
    let without_charter = try_propose(&node, &motion).await;
    assert_eq!(without_charter.status, StatusCode::SERVICE_UNAVAILABLE);

    give_the_only_seat_to_another_agency(&node);
    let without_seat = try_propose(&node, &motion).await;
    assert_refused(&without_seat, StatusCode::CONFLICT, "no seat");
}

fn give_the_only_seat_to_another_agency(node: &Node) {
    found_with_only_seat(node, "Andras", (3, "Ekby"), &SecretKey::from_bytes(&[44; 32]));
}

#[tokio::test]
async fn the_decisions_of_the_only_seat_pass_at_once_and_outlast_an_amendment() {
    let (node, federation) = node_with_only_seat();
    let admit_itself = try_propose(&node, &json!({ "kind": "admit", "agency": node.own })).await;
    assert_refused(&admit_itself, StatusCode::CONFLICT, "was a founder");

    assert_admission_of_ekby_passes_at_once(&node, federation).await;

    let prefix_of_ekbys_id = &node.other.to_string()[..8];
    propose(&node, &json!({ "kind": "quota", "agency": prefix_of_ekbys_id, "records_max": 7 }))
        .await;
    propose(&node, &json!({ "kind": "amend", "seats": [node.own], "name": "Provet två" })).await;

    let report = council_report(&node).await;
    assert_eq!(report.federation.name, "Provet två");
    assert_eq!(report.federation.id, federation);
    assert_eq!(member_named(&report, "Ekby").records_max, 7);
    assert_eq!(report.charter.unwrap().number, 2);
}

async fn assert_admission_of_ekby_passes_at_once(node: &Node, federation: FederationId) {
    let card = card_to_text(&card_of_ekby(federation));
    let motion = json!({ "kind": "admit", "card": card, "reason": "De har ansökt" });

    let admission = propose(node, &motion).await;
    assert_eq!(admission.kind, MotionKind::Admit);
    assert_eq!(admission.progress, MotionProgress::Passed);

    let report = council_report(node).await;
    let ekby = member_named(&report, "Ekby");
    assert_eq!(ekby.standing, StandingView::Member);
    assert_eq!(ekby.generation, 1);
    assert!(ekby.organisation_number_is_sound);
    assert_eq!(report.own.agency, node.own);
    assert_eq!(report.federation.id, federation);
    assert_eq!(report.federation.name, "Provet");
}

/// Returns a node whose agency has one of two council seats, and the key of the other seat.
pub(super) fn node_with_one_of_two_seats() -> (Node, FederationId, SecretKey) {
    let node = node_with_catalogues();
    let other = SecretKey::from_bytes(&[9; 32]);
    let founding = Founding {
        name: "Provet".to_owned(),
        purpose: String::new(),
        cards: vec![
            agency_card(1, "Älvars kommun", FederationId::ANY, &council_key()),
            agency_card(4, "Norrlunda", FederationId::ANY, &other),
        ],
        thresholds: Thresholds::usual(2),
        guests: Guests::Read,
    };
    let (id, acts) = founding.acts(&council_key(), NOW).unwrap();
    let mut federation = Federation::chartered(id);
    federation.take(&acts).unwrap();
    let founded = MotionId::founding(&federation.first_charter().unwrap().id());
    federation.take(&[Act::Vote(Vote::sign(&other, &id, founded, true, NOW)).encode()]).unwrap();
    node.govern(federation);
    (node, id, other)
}

/// Delivers an act that the other seat has signed.
pub(super) fn deliver_act(node: &Node, act: &Act) {
    let mut federation = Federation::clone(&node.index.live().borrow().council);
    assert_eq!(federation.take(&[act.encode()]).unwrap().len(), 1);
    node.govern(federation);
}

/// Puts the node under a copy of its charter as an earlier release wrote it. Only under such a
/// charter does an amendment end earlier decisions.
fn adopt_charter_whose_amendments_end_decisions(node: &Node, other_seat: &SecretKey) -> Charter {
    let terms = node.index.live().borrow().council.charter().unwrap().statement().clone();
    // Setting `review_by` drops the mark by which a charter adopts the lasting rules.
    let charter = Charter::write(&CharterStatement { review_by: NOW, ..terms }).unwrap();
    node.govern(Federation::chartered(charter.federation()));
    deliver_act(node, &Act::Charter(charter.clone()));
    for seat in [&council_key(), other_seat] {
        deliver_vote_for(node, seat, &charter, MotionId::founding(&charter.id()));
    }
    charter
}

fn deliver_vote_for(node: &Node, seat: &SecretKey, charter: &Charter, motion: MotionId) {
    deliver_act(node, &Act::Vote(Vote::sign(seat, &charter.federation(), motion, true, NOW)));
}

fn deliver_amendment(node: &Node, seat: &SecretKey, charter: &Charter) -> MotionId {
    let terms = CharterStatement {
        name: "Provet två".to_owned(),
        number: 2,
        previous: Some(charter.id()),
        founders: Vec::new(),
        ..charter.statement().clone()
    };
    let statement = MotionStatement {
        charter: charter.id(),
        decision: Decision::Amend(Charter::write(&terms).unwrap()),
        reason: String::new(),
        issued_at: NOW,
    };
    let amendment = Motion::sign(seat, &charter.federation(), &statement).unwrap();
    let id = amendment.id();
    deliver_act(node, &Act::Motion(amendment));
    id
}

#[tokio::test]
async fn a_vote_for_an_amendment_that_ends_an_admission_needs_confirmation() {
    let (node, _, other_seat) = node_with_one_of_two_seats();
    let charter = adopt_charter_whose_amendments_end_decisions(&node, &other_seat);
    let amendment = deliver_amendment(&node, &other_seat, &charter);
    let admission = propose(&node, &motion_to_admit(&card_of_ekby(charter.federation()))).await.id;
    deliver_vote_for(&node, &other_seat, &charter, admission);
    assert_pending_amendment_would_end_ekbys_admission(&node, amendment, admission).await;

    let unconfirmed = try_vote(&node, &json!({ "motion": amendment, "for": true })).await;
    assert_refused(&unconfirmed, StatusCode::CONFLICT, "admit Ekby");
    assert_settled_motions_cannot_be_opposed(&node, admission).await;
    assert_a_concurrent_amendment_needs_confirmation(&node).await;

    let confirmed =
        try_vote(&node, &json!({ "motion": amendment, "for": true, "anyway": true })).await;
    assert_eq!(confirmed.status, StatusCode::CREATED, "{}", confirmed.text());
    let report = council_report(&node).await;
    assert_eq!(report.charters.len(), 2);
    assert!(report.members.iter().all(|member| member.name != "Ekby"));
}

async fn assert_pending_amendment_would_end_ekbys_admission(
    node: &Node,
    amendment: MotionId,
    admission: MotionId,
) {
    let report = council_report(node).await;
    assert_eq!(report.charters.len(), 1);
    let ends = &report.motions.iter().find(|motion| motion.id == amendment).unwrap().ends;
    assert_eq!(ends.len(), 1);
    assert_eq!(ends[0].id, admission);
    assert_eq!(ends[0].name, "Ekby");
}

async fn assert_settled_motions_cannot_be_opposed(node: &Node, passed: MotionId) {
    let against_charter = try_vote(node, &json!({ "motion": "charter", "for": false })).await;
    assert_refused(&against_charter, StatusCode::CONFLICT, "cannot be voted against");

    let retraction = try_vote(node, &json!({ "motion": passed, "for": false })).await;
    assert_refused(&retraction, StatusCode::CONFLICT, "cannot be retracted");
}

async fn assert_a_concurrent_amendment_needs_confirmation(node: &Node) {
    propose(node, &json!({ "kind": "amend", "name": "Provet igen" })).await;

    let mut concurrent = json!({ "kind": "amend", "name": "Provet igen", "purpose": "Annat" });
    let unconfirmed = try_propose(node, &concurrent).await;
    assert_refused(&unconfirmed, StatusCode::CONFLICT, "already voted for the amendment");

    concurrent["anyway"] = json!(true);
    propose(node, &concurrent).await;
}

#[tokio::test]
async fn a_proposed_council_has_the_given_threshold_and_each_seats_newest_key() {
    let (node, federation) = node_with_only_seat();
    let new_key = SecretKey::from_bytes(&[77; 32]);
    let card_with_new_key = agency_card(3, "Ekby", federation, &new_key);
    propose(&node, &motion_to_admit(&card_of_ekby(federation))).await;
    propose(&node, &motion_to_admit(&card_with_new_key)).await;

    let members: Vec<_> = council_report(&node).await.members.iter().map(|it| it.agency).collect();
    propose(&node, &json!({ "kind": "amend", "seats": members, "admit": 1 })).await;

    let motions = council_report(&node).await.motions;
    let proposed = motions.into_iter().find_map(|motion| motion.charter).unwrap();
    assert_eq!(proposed.seats.len(), 2);
    assert_eq!(proposed.admit, 1);
    assert_eq!(proposed.amend, 2, "the usual threshold for two seats");
    let ekby = proposed.seats.iter().find(|seat| seat.name == "Ekby").unwrap();
    assert_eq!(ekby.key, new_key.public().to_string());
}

#[tokio::test]
async fn an_invalid_motion_is_refused_with_its_reason() {
    let (node, federation) = node_with_only_seat();

    for (motion, status, reason) in [
        (motion_to_admit(&card_of_ekby(FederationId::ANY)), 422, "another federation"),
        (json!({ "kind": "admit", "card": "ett kort" }), 422, "is not an agency card"),
        (json!({ "kind": "suspend", "agency": "ab" }), 404, "no member has an id"),
        (json!({ "kind": "suspend", "agency": "" }), 404, "no member has an id"),
        (json!({ "kind": "quota", "agency": node.own, "records_max": 99_999_999 }), 422, "quota"),
        (json!({ "kind": "amend", "amend": 9 }), 422, "cannot reach"),
        (json!({ "kind": "abolish" }), 422, "abolish"),
    ] {
        let answer = try_propose(&node, &motion).await;

        let problem: Problem = answer.json();
        assert_eq!(answer.status, status, "{motion}: {}", problem.detail);
        assert_contains(&problem.detail, reason);
        assert!(!problem.hint.unwrap().is_empty(), "{motion}");
    }
    let vote_on_unknown_motion = try_vote(&node, &json!({ "motion": "abcdef", "for": true })).await;
    assert_eq!(vote_on_unknown_motion.status, StatusCode::NOT_FOUND);

    // Nothing was half done.
    assert!(council_report(&node).await.motions.is_empty());
    let own: CardText = get(&node, "/api/v1/federation/card").await.json();
    assert_eq!(card_from_text(&own.card).unwrap().statement().federation, federation);
}

const POLICY: &str = "/api/v1/federation/policy";

async fn put_policy(node: &Node, policy: &Value) -> Answer {
    send_as_operator(node, "PUT", POLICY, "application/json", &policy.to_string()).await
}

#[tokio::test]
async fn the_policy_decides_which_agencies_are_shown() {
    let node = node_with_catalogues();
    let other_agency = format!("/api/v1/agencies/{}", node.other);
    assert_eq!(get(&node, POLICY).await.json::<NodePolicy>(), NodePolicy::default());
    assert_eq!(get(&node, &other_agency).await.status, StatusCode::OK);

    let blocking = put_policy(&node, &json!({ "blocked": [node.other] })).await;
    assert_eq!(blocking.status, StatusCode::OK, "{}", blocking.text());
    let saved: NodePolicy = get(&node, POLICY).await.json();
    assert_eq!(saved.blocked, [node.other]);
    assert_eq!(saved.allowed, None);
    assert_eq!(get(&node, &other_agency).await.status, StatusCode::NOT_FOUND);
    assert_lacks(&get(&node, "/api/v1/agencies").await.text(), &node.other.to_string());

    let allowing_nobody = put_policy(&node, &json!({ "allowed": [] })).await;
    assert_eq!(allowing_nobody.status, StatusCode::OK);
    assert_eq!(get(&node, &other_agency).await.status, StatusCode::NOT_FOUND);

    assert_invalid_changes_of_policy_are_refused(&node).await;
}

async fn assert_invalid_changes_of_policy_are_refused(node: &Node) {
    let blocking_itself = put_policy(node, &json!({ "blocked": [node.own] })).await;
    assert_refused(&blocking_itself, StatusCode::UNPROCESSABLE_ENTITY, "its own agency");

    for malformed in [json!({ "blocked": ["x"] }), json!({ "barred": [] })] {
        let answer = put_policy(node, &malformed).await;
        assert_eq!(answer.status, StatusCode::UNPROCESSABLE_ENTITY, "{malformed}");
    }

    let without_token = Request::put(POLICY).body(Body::from("{}")).unwrap();
    assert_eq!(send(&node.router, without_token).await.status, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn a_domain_check_is_run_and_its_result_reported() {
    let (node, _) = node_with_only_seat();
    let proof: DomainProof = get(&node, "/.well-known/dela.json").await.json();
    assert_eq!(proof.agencies, [node.own.to_string()]);
    assert_eq!(proof.text, format!("dela-agency={}", node.own));

    // The agency's domain resolves to a private address, which the node refuses to fetch.
    let answer = post_to_federation(&node, "domains", &json!({ "agency": node.own })).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    let check: DomainCheck = answer.json();
    assert!(!check.holds());
    assert_eq!(check.web.outcome, DomainOutcome::Failed);
    assert_eq!(council_report(&node).await.members[0].domain_check, Some(check));

    let unknown_agency = post_to_federation(&node, "domains", &json!({ "agency": "x" })).await;
    assert_eq!(unknown_agency.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_node_moves_only_on_a_valid_invitation_to_another_federation() {
    let node = node_with_catalogues();
    let own: InvitationText = get(&node, "/api/v1/federation/invitation").await.json();
    assert_eq!(own.federation, "test");
    assert!(own.invitation.starts_with("dela:test?name=test"), "{}", own.invitation);

    for (invitation, status, reason) in [
        (own.invitation.as_str(), StatusCode::CONFLICT, "already"),
        // The node already has a peer, so it needs no more.
        ("dela:test?peer=/ip4/192.0.2.99/tcp/4801", StatusCode::CONFLICT, "already"),
        ("nothing", StatusCode::UNPROCESSABLE_ENTITY, "is not an invitation"),
        ("dela:x?peer=nowhere", StatusCode::UNPROCESSABLE_ENTITY, "nowhere is not a valid peer"),
    ] {
        let answer = post_to_federation(&node, "join", &json!({ "invitation": invitation })).await;
        assert_refused(&answer, status, reason);
        assert!(answer.json::<Problem>().hint.is_some(), "{invitation}");
    }

    let accepted = post_to_federation(&node, "join", &json!({ "invitation": "dela:annan" })).await;
    assert_eq!(accepted.status, StatusCode::ACCEPTED);
    let moving: Moving = accepted.json();
    assert_eq!(moving.from, "test");
    assert_eq!(moving.to, "annan");
}

#[tokio::test]
async fn a_node_that_waits_for_its_own_catalogue_does_not_move() {
    let node = node_with_catalogues();
    node.world().recover();

    let joining = post_to_federation(&node, "join", &json!({ "invitation": "dela:annan" })).await;
    let founding = post_to_federation(&node, "found", &json!({ "name": "Alla tillsammans" })).await;

    assert_refused(&joining, StatusCode::SERVICE_UNAVAILABLE, "cannot leave");
    assert_refused(&founding, StatusCode::SERVICE_UNAVAILABLE, "cannot leave");
}

#[tokio::test]
async fn a_node_that_has_moved_responds_once_its_catalogue_is_complete() {
    let node = node_with_catalogues();

    node.world().arrive(Arrival::Waiting);
    assert_is_unavailable_because(&node, "moved from another federation").await;

    let over_quota = "60000 records, where the agency may have at most 50000";
    node.world().arrive(Arrival::Refused(over_quota.to_owned()));
    assert_is_unavailable_because(&node, over_quota).await;

    node.world().arrive(Arrival::Complete);
    assert_eq!(get(&node, "/readyz").await.status, StatusCode::OK);
}

async fn assert_is_unavailable_because(node: &Node, reason: &str) {
    for path in ["/readyz", "/api/v1/datasets", "/datasets/dcat", "/catalog.ttl", "/"] {
        let answer = get(node, path).await;
        assert_eq!(answer.status, StatusCode::SERVICE_UNAVAILABLE, "{path}");
        assert_contains(&answer.text(), reason);
    }
    let status: Status = get(node, "/api/v1/status").await.json();
    assert_eq!(status.state, NodeState::Recovering);
    assert_contains(&status.reason.unwrap(), reason);
}

#[tokio::test]
async fn a_key_change_before_any_peer_has_confirmed_the_node_is_refused() {
    let node = node_with_catalogues();
    let files_before = node.make_keys();

    let answer = post_to_federation(&node, "key", &json!({})).await;

    assert_eq!(answer.status, StatusCode::SERVICE_UNAVAILABLE, "{}", answer.text());
    assert!(answer.headers.contains_key(RETRY_AFTER));
    let problem: Problem = answer.json();
    assert!(problem.detail.starts_with("not possible yet: "), "{}", problem.detail);
    assert_contains(&problem.hint.unwrap(), "/api/v1/status");
    assert_eq!(node.files(), files_before, "nothing of the new key is left");
}

#[tokio::test]
async fn a_federation_is_founded_only_with_cards_that_name_no_federation() {
    let node = node_with_catalogues();
    let found_with = async |card: &Card| {
        let founding = json!({ "name": "Alla tillsammans", "cards": [card_to_text(card)] });
        post_to_federation(&node, "found", &founding).await
    };
    let member_card = card_of_ekby(FederationId::open("test"));
    let founder_card = agency_card(3, "Ekby", FederationId::ANY, &SecretKey::from_bytes(&[9; 32]));

    let refused = found_with(&member_card).await;
    assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{}", refused.text());

    let accepted = found_with(&founder_card).await;
    assert_eq!(accepted.status, StatusCode::ACCEPTED);
    assert_eq!(accepted.json::<Moving>().to.len(), 64, "the hash of its charter, in hexadecimal");
}
