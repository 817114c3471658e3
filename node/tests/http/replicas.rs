//! The reports on replicas, and pins and exclusions, with a real replica service and a mock peer.

use core::time::Duration;

use axum::http::StatusCode;
use dela_core::files::cache::FileCache;
use dela_core::replicas::{ReplicaSettings, Replicas, ReplicasParts};
use dela_files::Files;
use dela_node::clock::now;
use dela_node::command::Command;
use dela_node::http::router;
use dela_node::reader::Readers;
use dela_p2p::ReplicaRequest;
use dela_protocol::api::HealthState;
use dela_protocol::edition::Editions;
use dela_protocol::file_replicas::wire::{self, Question, Reply};
use dela_protocol::file_replicas::{Offer, Proof};
use dela_protocol::id::{EntityId, FileId, NodeId};
use dela_protocol::pieces::{Leaves, PieceQuestion};
use dela_protocol::record::{Position, Statement};
use dela_protocol::removal::Removal;
use serde_json::{Value, json};
use tokio::sync::{mpsc, watch};

use super::fixture::{Node, agency_from_seed, node_with_catalogues};
use super::requests::{
    assert_contains, assert_contains_all, assert_lacks, assert_status, create_token, dataset_view,
    expect_json, get_page, health_check, put_csv, remove_file, request_as_operator, send_json,
    url_encode,
};
use super::roles::send_with_token;
use super::share::Browser;
use super::specifications::sign_as_other_agency;
use super::{Answer, get, send_as_operator};

const OWN_DATASET: &str = "https://data.sjovik.example/bad";
const WATER_FLOWS: &str = "https://data.alvar.example/floden";
const SAMPLES: &str = "Badplats;E. coli\nÅviken;1200\n";
const OTHER_AGENCY_NAME: &str = "Myndigheten för älvar";

fn leaves() -> Leaves {
    let mut leaves = Leaves::default();
    leaves.push(SAMPLES.as_bytes());
    leaves
}

/// The other agency's reply about a file. It holds [`SAMPLES`], and has no space for anything else.
fn reply(file: &FileId, chunk: u32) -> Reply {
    if file.as_bytes() != blake3::hash(SAMPLES.as_bytes()).as_bytes() {
        return Reply::Full;
    }
    let bytes = u64::try_from(SAMPLES.len()).unwrap();
    Reply::Proof(Proof::build(&leaves(), bytes, chunk, SAMPLES.as_bytes()).unwrap())
}

/// Starts a node with a replica service. The other agency confirms removals once the returned
/// flag is set.
pub(super) fn start() -> (Node, watch::Sender<bool>) {
    let confirms = watch::Sender::new(false);
    let confirming = confirms.subscribe();
    (start_with_holder(move |_| *confirming.borrow()), confirms)
}

/// Like [`start`]. `confirms` gets the position in each question about removals, and decides the reply.
fn start_with_holder(confirms: impl Fn(Position) -> bool + Send + 'static) -> Node {
    let mut node = node_with_catalogues();
    let (commands, mut sent) = mpsc::channel(8);
    let (requests, mut asked) = mpsc::channel(8);

    let data = node.dir.path();
    let index = node.index.clone();
    let copies = Files::copies(data).unwrap();
    let files = Files::replicas(data).unwrap();
    let cache = FileCache::new(copies, index.clone(), Readers::in_this_process(), commands.clone());
    let mut settings = ReplicaSettings::default();
    settings.replace_after_seconds = 1;
    let publisher = node.publisher.clone();
    let parts = ReplicasParts { settings, files, index, publisher, cache, commands, requests };
    let replicas = Replicas::start(data, parts, node.stop.clone()).unwrap();
    node.router = router(node.app.clone().with_replicas(replicas));

    // The mock peer serves `SAMPLES`, whichever file is requested.
    tokio::spawn(async move {
        while let Some(command) = sent.recv().await {
            if let Command::Piece { question, reply, .. } = command {
                let is_piece = matches!(question, PieceQuestion::Piece(..));
                reply.send(Some(if is_piece { SAMPLES.into() } else { leaves().bytes() })).ok();
            }
        }
    });

    // It also answers audits and requests for removal.
    let agency = node.other;
    tokio::spawn(async move {
        while let Some(ReplicaRequest { question, reply: answer, .. }) = asked.recv().await {
            let replies = match question {
                Question::Audit(all) => {
                    all.iter().map(|it| reply(&it.key.file, it.chunk)).collect()
                }
                Question::Removal { position, files, .. } => {
                    let is_done = confirms(position);
                    vec![if is_done { Reply::Removed } else { Reply::Unlisted }; files.len()]
                }
            };
            answer.send(wire::Answer { agency, replies }).ok();
        }
    });

    node
}

pub(super) fn node_with_replica_service() -> Node {
    start().0
}

fn other_agency_offers_room(node: &Node) {
    // Node 8 is the fixture's connected peer.
    let offer = Offer::new(NodeId::from_bytes([8; 32]), 1 << 30, true);
    sign_as_other_agency(node, &[offer.statement()]);
}

/// Shares a file with one of the agency's datasets, and returns the dataset's id.
async fn share_own_file(node: &Node, name: &str, content: &str) -> EntityId {
    let id = EntityId::of(&node.own, OWN_DATASET);
    put_csv(node, &id, name, content).await;
    id
}

/// Shares [`SAMPLES`] as `prover.csv` of the other agency, and returns the dataset's id.
async fn other_agency_shares_water_flows(node: &Node) -> EntityId {
    let own = share_own_file(node, "prover.csv", SAMPLES).await;
    let view = dataset_view(node, &own).await;
    let dataset = EntityId::of(&node.other, WATER_FLOWS);
    let editions = Editions { dataset, files: view.files };
    sign_as_other_agency(node, &[editions.statement()]);
    other_agency_offers_room(node);
    dataset
}

/// Sends a request without a body, as the operator, to a path below `/api/v1`.
async fn call_api(node: &Node, method: &str, path: &str) -> Answer {
    request_as_operator(node, method, &format!("/api/v1/{path}")).await
}

async fn read_api(node: &Node, path: &str) -> Value {
    expect_json(&call_api(node, "GET", path).await)
}

/// Sets a rule for a scope such as `agencies/ID` or `datasets/ID`, and returns the report.
async fn set_rule(node: &Node, scope: &str, rule: &str) -> Value {
    let path = format!("/api/v1/replicas/rules/{scope}");
    expect_json(&send_json(node, "PUT", &path, &json!({ "rule": rule })).await)
}

/// Repeats a request until the value at `pointer` is as expected, and returns the whole body.
async fn wait_for_field(
    node: &Node,
    path: &str,
    pointer: &str,
    expected: impl Into<Value>,
) -> Value {
    let expected = expected.into();
    let mut body = Value::Null;
    let polling = async {
        while body.pointer(pointer) != Some(&expected) {
            body = call_api(node, "GET", path).await.json();
        }
    };
    let is_in_time = tokio::time::timeout(Duration::from_secs(60), polling).await.is_ok();
    assert!(is_in_time, "{pointer} of {path} never became {expected}: {body:#}");
    body
}

#[tokio::test]
async fn a_lone_node_states_its_shortfall_without_a_warning() {
    let node = node_with_replica_service();
    let id = share_own_file(&node, "prover.csv", SAMPLES).await;

    let path = format!("datasets/{id}/replicas");
    let report = wait_for_field(&node, &path, "/files/0/shortfall", "too-few-offers").await;
    assert_eq!(report["files"][0]["replicas"], 0);
    assert_eq!(report["files"][0]["is_exhaustive"], true);

    let staff = Browser::sign_in(&node).await;
    let staff_page = staff.page(&format!("/share/files?dataset={id}&lang=en")).await;
    assert_contains(&staff_page, "No other agency keeps a copy of this file yet.");
    let public_page = get_page(&node, &format!("/dataset/{id}?lang=en")).await;
    assert_lacks(&public_page, "keeps a copy");

    let health = health_check(&node, "replicas").await;
    assert_eq!(health.state, HealthState::Good);
    assert_contains(&health.message, "1 of 1");

    let metrics = get_page(&node, "/metrics").await;
    assert_contains(&metrics, "dela_files_below_target{reason=\"too-few-offers\"} 1\n");
    assert_contains(&metrics, "dela_replica_offers 0\n");
}

async fn assert_two_shortfalls_fill_two_pages_of_one(node: &Node) {
    let first = read_api(node, "replicas/shortfalls?limit=1").await;
    let cursor = first["next"].as_str().unwrap();
    let second = read_api(node, &format!("replicas/shortfalls?limit=1&after={cursor}")).await;

    assert_eq!(first["total"], 2);
    assert_eq!(second["next"], Value::Null);
    assert_ne!(first["files"][0]["name"], second["files"][0]["name"]);
}

#[track_caller]
fn assert_not_cacheable(answer: &Answer, cache_control: &str) {
    assert_eq!(answer.header("cache-control"), cache_control);
    assert_eq!(answer.header("etag"), "");
}

#[tokio::test]
async fn holders_and_shortfalls_are_reported_and_never_reused_from_a_cache() {
    // The mock of the other agency holds the first file, and has no space for the second.
    let node = node_with_replica_service();
    other_agency_offers_room(&node);
    let id = share_own_file(&node, "prover.csv", SAMPLES).await;
    share_own_file(&node, "platser.csv", "Plats\nAlsjön\n").await;

    let path = format!("datasets/{id}/replicas");
    wait_for_field(&node, &path, "/files/0/holders/0/name", OTHER_AGENCY_NAME).await;
    let report = wait_for_field(&node, &path, "/files/1/others/0/state", "full").await;
    assert_eq!(report["files"][1]["replicas"], 0);
    assert_eq!(report["files"][1]["shortfall"], "no-room");
    assert_not_cacheable(&get(&node, &format!("/api/v1/{path}")).await, "no-cache");

    // One holder is too few, so the first file has a shortfall too.
    let overview = read_api(&node, "replicas").await;
    assert_eq!(overview["own"]["shortfalls"], json!({"no-room": 1, "too-few-offers": 1}));
    assert_two_shortfalls_fill_two_pages_of_one(&node).await;

    let staff = Browser::sign_in(&node).await;
    let files_page = staff.get(&format!("/share/files?dataset={id}&lang=sv")).await;
    assert_not_cacheable(&files_page, "no-store");
    assert_contains_all(
        &files_page.text(),
        &["Finns hos 1 annan organisation, ", OTHER_AGENCY_NAME],
    );
    assert_contains(&files_page.text(), "tillräckligt med ledigt utrymme");
    let replicas_page = staff.page("/share/replicas?lang=en").await;
    assert_contains(&replicas_page, &format!("{OTHER_AGENCY_NAME}: has no space"));
}

async fn assert_failing_erasure_gives_a_health_warning(node: &Node) {
    let removals = node.index.reader().removals();
    removals.set_failure(Some("the disk is full".to_owned()));
    let health = health_check(node, "removals").await;
    assert_eq!(health.state, HealthState::Warning);
    assert!(health.message.ends_with("the disk is full"), "{}", health.message);
    removals.set_failure(None);
}

fn finish_own_erasure(node: &Node) {
    let removals = node.index.reader().removals();
    removals.end_erasure(removals.begin_erasure(node.index.reader()));
}

#[tokio::test]
async fn a_removal_is_pending_until_both_the_holder_and_the_node_have_erased_the_file() {
    let (node, holder_confirms) = start();
    other_agency_offers_room(&node);
    let id = share_own_file(&node, "prover.csv", SAMPLES).await;
    wait_for_field(&node, &format!("datasets/{id}/replicas"), "/files/0/replicas", 1).await;
    let staff = Browser::sign_in(&node).await;
    let pending = format!("replicas/removals?unconfirmed&dataset={}", id.short());

    remove_file(&node, &id, "prover.csv").await;
    let list =
        wait_for_field(&node, &pending, "/removals/0/waiting/0/name", OTHER_AGENCY_NAME).await;
    assert_eq!(list["removals"][0]["name"], "prover.csv");
    assert_eq!(health_check(&node, "removals").await.state, HealthState::Unknown);
    let page = staff.page("/share/replicas?lang=en").await;
    assert_contains(&page, &format!("Not confirmed yet (1): {OTHER_AGENCY_NAME}"));

    // The holder confirms, but this node still has the file's first rows in its store.
    holder_confirms.send_replace(true);
    wait_for_field(&node, "replicas/removals", "/removals/0/confirmed/0/name", OTHER_AGENCY_NAME)
        .await;
    assert_eq!(read_api(&node, &pending).await["removals"][0]["is_erasure_pending"], true);
    assert_contains(&staff.page("/share/replicas?lang=en").await, "has not erased the first rows");
    assert_failing_erasure_gives_a_health_warning(&node).await;

    finish_own_erasure(&node);
    assert_eq!(read_api(&node, &pending).await["total"], 0);
    assert_eq!(health_check(&node, "removals").await.state, HealthState::Good);
}

#[tokio::test]
async fn a_holder_is_not_asked_to_confirm_a_removal_at_a_position_that_still_lists_the_file() {
    let (asked_sender, mut asked) = mpsc::unbounded_channel();
    let node = start_with_holder(move |position| asked_sender.send(position).is_ok());
    other_agency_offers_room(&node);
    let id = share_own_file(&node, "prover.csv", SAMPLES).await;
    wait_for_field(&node, &format!("datasets/{id}/replicas"), "/files/0/replicas", 1).await;
    let with_file = node.index.own_position().unwrap().unwrap();

    // The removal is signed, but the record that lists the file has not been replaced yet.
    let view = dataset_view(&node, &id).await;
    let removal = Removal::new(id, "prover.csv", &view.files[0].editions[0], now());
    let (own_agency, _) = agency_from_seed(1);
    node.index.reader().removals().change(&own_agency, |set| set.add_own(removal));
    node.world().log_change(&node.own, id);
    wait_for_field(&node, "replicas/removals", "/removals/0/confirmed/0/name", OTHER_AGENCY_NAME)
        .await;

    assert!(asked.recv().await.unwrap() > with_file);
}

#[tokio::test]
async fn the_exclusion_of_a_dataset_overrides_the_pin_of_its_agency() {
    let node = node_with_replica_service();
    let dataset = other_agency_shares_water_flows(&node).await;
    let agency_scope = format!("agencies/{}", node.other.short());
    let dataset_scope = format!("datasets/{}", dataset.short());

    // The pin fetches the dataset's only file.
    let pin = set_rule(&node, &agency_scope, "pin").await;
    assert_eq!(pin["subject"]["name"], OTHER_AGENCY_NAME);
    let list = wait_for_field(&node, "replicas/copies?language=en", "/total", 1).await;
    assert_eq!(list["copies"][0]["name"], "prover.csv");
    assert_eq!(list["copies"][0]["title"], "Water flows");
    assert_eq!(list["copies"][0]["role"], "pinned");

    // The exclusion deletes it.
    let exclusion = set_rule(&node, &dataset_scope, "exclude").await;
    assert_eq!(exclusion["deleted_files"], 1, "{exclusion}");
    assert_eq!(exclusion["deleted_bytes"], SAMPLES.len());
    let overview = read_api(&node, "replicas").await;
    assert_eq!(overview["files"], 0);
    assert_eq!(overview["exclusions"][0]["id"], dataset.to_string());
    let audit_log = read_api(&node, "trace").await;
    assert_eq!(audit_log["deeds"][0]["about"], format!("{} exclude", dataset.short()));

    let second_pin = set_rule(&node, &agency_scope, "pin").await;
    assert_contains(second_pin["warnings"][0].as_str().unwrap(), "take precedence");
}

async fn assert_exclusion_can_be_removed(node: &Node, scope: &str) {
    let path = format!("replicas/rules/{scope}");
    let wrong_rule = call_api(node, "DELETE", &format!("{path}?rule=pin")).await;
    assert_status(&wrong_rule, StatusCode::NOT_FOUND);
    assert_contains(&wrong_rule.text(), "is not pinned");

    let removed = expect_json(&call_api(node, "DELETE", &path).await);
    assert_eq!(removed["previous"], "exclude");
    assert_eq!(removed["rule"], Value::Null);
}

#[tokio::test]
async fn the_rule_of_a_hidden_or_withdrawn_dataset_can_be_removed() {
    let node = node_with_replica_service();
    let dataset = other_agency_shares_water_flows(&node).await;
    let scope = format!("datasets/{}", url_encode(WATER_FLOWS));
    let hidden = format!("/api/v1/hidden/{dataset}");

    // The dataset is hidden.
    send_json(&node, "PUT", &hidden, &json!({ "reason": "Personuppgifter" })).await;
    let holders = get(&node, &format!("/api/v1/datasets/{dataset}/replicas")).await;
    assert_status(&holders, StatusCode::GONE);
    set_rule(&node, &scope, "exclude").await;
    assert_exclusion_can_be_removed(&node, &scope).await;

    // The dataset is no longer hidden, but its agency withdraws it.
    set_rule(&node, &scope, "exclude").await;
    request_as_operator(&node, "DELETE", &hidden).await;
    sign_as_other_agency(&node, &[Statement::withdraw(WATER_FLOWS, "")]);
    assert_exclusion_can_be_removed(&node, &scope).await;
}

async fn assert_invalid_requests_are_rejected(node: &Node) {
    let other = format!("replicas/rules/agencies/{}", node.other);
    let pin = r#"{"rule": "pin"}"#;
    let own_dataset = format!("replicas/rules/datasets/{}", EntityId::of(&node.own, OWN_DATASET));

    for (method, path, body, status) in [
        ("GET", "replicas?limit=1", "", 400),
        ("GET", "replicas/copies?limit=101", "", 400),
        ("GET", "replicas/copies?agency=Ingen", "", 404),
        ("GET", "replicas/shortfalls?after=7", "", 400),
        ("GET", "replicas/removals?dataset=x", "", 400),
        ("GET", "datasets/00000000/replicas", "", 404),
        ("PUT", other.as_str(), r#"{"rule": "keep"}"#, 422),
        ("PUT", other.as_str(), r#"{"rule": "pin", "why": ""}"#, 422),
        ("DELETE", other.as_str(), "", 404),
        ("PUT", own_dataset.as_str(), pin, 422),
        ("PUT", "replicas/rules/datasets/00000000", pin, 404),
        ("PUT", format!("replicas/rules/agencies/{}", "0".repeat(64)).as_str(), pin, 404),
    ] {
        let url = format!("/api/v1/{path}");
        let answer = send_as_operator(node, method, &url, "application/json", body).await;
        assert_eq!(answer.status, status, "{method} {path}: {}", answer.text());
    }
}

#[tokio::test]
async fn invalid_requests_and_missing_roles_are_rejected() {
    let node = node_with_replica_service();

    assert_invalid_requests_are_rejected(&node).await;

    for report in ["", "/copies", "/shortfalls", "/removals"] {
        let anonymous = get(&node, &format!("/api/v1/replicas{report}")).await;
        assert_status(&anonymous, StatusCode::UNAUTHORIZED);
    }

    // The role `publish` may read the page, but cannot set a rule there or through the API.
    let token = create_token(&node, "asa", "publish").await;
    let rule_path = format!("/api/v1/replicas/rules/agencies/{}", node.other);
    let by_api = send_with_token(&node, &token, "PUT", &rule_path, r#"{"rule": "pin"}"#).await;
    assert_status(&by_api, StatusCode::FORBIDDEN);

    let clerk = Browser::sign_in_with(&node, &token).await;
    assert_lacks(&clerk.page("/share/replicas").await, "/share/replicas/rule");
    let form = [("scope", "agency"), ("subject", OTHER_AGENCY_NAME), ("rule", "pin")];
    let on_page = clerk.post("/share/replicas/rule", &form).await;
    assert_status(&on_page, StatusCode::FORBIDDEN);
}

/// Submits the form for rules with an exclusion, and returns the page of replicas.
async fn submit_exclusion(
    browser: &Browser<'_>,
    scope: &str,
    subject: &str,
    button: &str,
) -> String {
    let form = [("scope", scope), ("subject", subject), ("rule", "exclude"), ("do", button)];
    let sent = browser.post("/share/replicas/rule?lang=en", &form).await;
    assert_status(&sent, StatusCode::SEE_OTHER);
    browser.page("/share/replicas?lang=en").await
}

#[tokio::test]
async fn the_form_for_rules_reports_the_outcome_of_each_submission() {
    let node = node_with_replica_service();
    let browser = Browser::sign_in(&node).await;
    let dataset = EntityId::of(&node.other, WATER_FLOWS);
    let pasted_url = format!(" http://localhost/dataset/{dataset}?lang=sv");
    let own_agency = "sjöviks kommun";
    let save = "";

    for (scope, subject, button, outcome) in [
        ("dataset", pasted_url.as_str(), save, "Water flows: The rule has been saved."),
        ("dataset", WATER_FLOWS, "undo", "Water flows: The rule has been removed."),
        // An unknown name stays in its field.
        ("agency", "<Ingen>", save, "value=\"&lt;Ingen&gt;\""),
        ("dataset", "", save, "knows no such agency or dataset"),
        ("agency", own_agency, save, "Rules apply only to other"),
    ] {
        let page = submit_exclusion(&browser, scope, subject, button).await;
        assert_contains(&page, outcome);
    }
}
