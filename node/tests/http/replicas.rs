//! The reports on replicas, and pins and exclusions, with a real replica service and a mock peer.

use core::time::Duration;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use dela_core::files::cache::FileCache;
use dela_core::replicas::{ReplicaSettings, Replicas, ReplicasParts};
use dela_files::Files;
use dela_node::command::Command;
use dela_node::http::router;
use dela_node::reader::Readers;
use dela_p2p::ReplicaRequest;
use dela_protocol::api::{DatasetView, MadeToken};
use dela_protocol::edition::Editions;
use dela_protocol::file_replicas::wire::{self, Question, Reply};
use dela_protocol::file_replicas::{Offer, Proof};
use dela_protocol::id::{EntityId, FileId, NodeId};
use dela_protocol::pieces::{Leaves, PieceQuestion};
use dela_protocol::record::Statement;
use serde_json::{Value, json};
use tokio::sync::{mpsc, watch};

use super::fixture::{Node, node_with_catalogues};
use super::requests::put_csv;
use super::share::Browser;
use super::{Answer, get, send, send_as_operator};

const BATHS: &str = "https://data.sjovik.example/bad";
const FLOWS: &str = "https://data.alvar.example/floden";
const SAMPLES: &str = "Badplats;E. coli\nÅviken;1200\n";
const OTHER_NAME: &str = "Myndigheten för älvar";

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
    let mut node = node_with_catalogues();
    let confirms = watch::Sender::new(false);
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
    let confirming = confirms.subscribe();
    tokio::spawn(async move {
        while let Some(ReplicaRequest { question, reply: answer, .. }) = asked.recv().await {
            let replies = match question {
                Question::Audit(all) => {
                    all.iter().map(|it| reply(&it.key.file, it.chunk)).collect()
                }
                Question::Removal { files, .. } => {
                    let is_done = *confirming.borrow();
                    vec![if is_done { Reply::Removed } else { Reply::Unlisted }; files.len()]
                }
            };
            answer.send(wire::Answer { agency, replies }).ok();
        }
    });

    (node, confirms)
}

fn other_offers_room(node: &Node) {
    // Node 8 is the fixture's connected peer.
    let offer = Offer::new(NodeId::from_bytes([8; 32]), 1 << 30, true);
    node.world().publish(false, &[offer.statement()]);
}

/// Shares a file with one of the agency's datasets, and returns the dataset's id.
async fn share_with_baths(node: &Node, name: &str, content: &str) -> EntityId {
    let id = EntityId::of(&node.own, BATHS);
    put_csv(node, &id, name, content).await;
    id
}

/// Shares [`SAMPLES`] as the other agency, and returns the dataset's id.
async fn other_shares(node: &Node) -> EntityId {
    let own = share_with_baths(node, "prover.csv", SAMPLES).await;
    let view: DatasetView = get(node, &format!("/api/v1/datasets/{own}")).await.json();
    let dataset = EntityId::of(&node.other, FLOWS);
    let editions = Editions { dataset, files: view.files };
    node.world().publish(false, &[editions.statement()]);
    other_offers_room(node);
    dataset
}

async fn call(node: &Node, method: &str, path: &str, body: &str) -> Answer {
    send_as_operator(node, method, &format!("/api/v1/{path}"), "application/json", body).await
}

/// Repeats a request until the value at `pointer` is as expected, and returns the whole body.
async fn until(node: &Node, path: &str, pointer: &str, expected: Value) -> Value {
    let mut body = Value::Null;
    let polling = async {
        while body.pointer(pointer) != Some(&expected) {
            body = call(node, "GET", path, "").await.json();
        }
    };
    let is_in_time = tokio::time::timeout(Duration::from_secs(60), polling).await.is_ok();
    assert!(is_in_time, "{pointer} of {path} never became {expected}: {body:#}");
    body
}

/// Returns the health check with this name.
async fn check(node: &Node, name: &str) -> Value {
    let health: Value = call(node, "GET", "health", "").await.json();
    let mut checks = health["checks"].as_array().unwrap().iter();
    checks.find(|check| check["part"] == name).unwrap().clone()
}

#[tokio::test]
async fn a_lone_node_states_its_shortfall_without_a_warning() {
    let (node, _) = start();
    let id = share_with_baths(&node, "prover.csv", SAMPLES).await;
    let path = format!("datasets/{id}/replicas");
    let file =
        &until(&node, &path, "/files/0/shortfall", json!("too-few-offers")).await["files"][0];
    assert_eq!((&file["replicas"], &file["is_exhaustive"]), (&json!(0), &json!(true)));
    let page =
        Browser::sign_in(&node).await.get(&format!("/share/files?dataset={id}&lang=en")).await;
    assert!(page.text().contains("No other agency keeps a copy of this file yet."));
    assert!(!get(&node, &format!("/dataset/{id}?lang=en")).await.text().contains("keeps a copy"));
    let check = check(&node, "replicas").await;
    assert_eq!(check["state"], "good");
    assert!(check["message"].as_str().unwrap().contains("1 of 1"), "{check}");
    let metrics = get(&node, "/metrics").await.text();
    assert!(
        metrics.contains("dela_files_below_target{reason=\"too-few-offers\"} 1\n"),
        "{metrics}"
    );
    assert!(metrics.contains("dela_replica_offers 0\n"), "{metrics}");
}

#[tokio::test]
async fn holders_and_shortfalls_are_reported_and_never_reused_from_a_cache() {
    let (node, _) = start();
    other_offers_room(&node);
    let id = share_with_baths(&node, "prover.csv", SAMPLES).await;
    // The other agency holds the first file, and has no space for this one.
    share_with_baths(&node, "platser.csv", "Plats\nAlsjön\n").await;
    let path = format!("datasets/{id}/replicas");
    until(&node, &path, "/files/0/holders/0/name", json!(OTHER_NAME)).await;
    let full = &until(&node, &path, "/files/1/others/0/state", json!("full")).await["files"][1];
    assert_eq!((&full["replicas"], &full["shortfall"]), (&json!(0), &json!("no-room")));
    let public = get(&node, &format!("/api/v1/{path}")).await;
    assert_eq!((public.header("cache-control"), public.header("etag")), ("no-cache", ""));

    let page =
        Browser::sign_in(&node).await.get(&format!("/share/files?dataset={id}&lang=sv")).await;
    assert_eq!((page.header("cache-control"), page.header("etag")), ("no-store", ""));
    for text in ["Finns hos 1 annan organisation, ", "tillräckligt med ledigt utrymme", OTHER_NAME]
    {
        assert!(page.text().contains(text), "{text}: {}", page.text());
    }

    let first: Value = call(&node, "GET", "replicas/shortfalls?limit=1", "").await.json();
    let next = format!("replicas/shortfalls?limit=1&after={}", first["next"].as_str().unwrap());
    let second: Value = call(&node, "GET", &next, "").await.json();
    assert_eq!((&first["total"], &second["next"]), (&json!(2), &Value::Null));
    assert_ne!(first["files"][0]["name"], second["files"][0]["name"]);
    let own = &call(&node, "GET", "replicas", "").await.json::<Value>()["own"];
    assert_eq!(own["shortfalls"], json!({"no-room": 1, "too-few-offers": 1}));
    let admin = Browser::sign_in(&node).await.get("/share/replicas?lang=en").await.text();
    assert!(admin.contains(&format!("{OTHER_NAME}: has no space")), "{admin}");
}

#[tokio::test]
async fn a_removal_waits_until_the_holder_confirms_it() {
    let (node, confirms) = start();
    other_offers_room(&node);
    let id = share_with_baths(&node, "prover.csv", SAMPLES).await;
    until(&node, &format!("datasets/{id}/replicas"), "/files/0/replicas", json!(1)).await;
    call(&node, "DELETE", &format!("datasets/{id}/files?name=prover.csv"), "").await;
    let waiting = format!("replicas/removals?unconfirmed&dataset={}", id.short());
    let list = until(&node, &waiting, "/removals/0/waiting/0/name", json!(OTHER_NAME)).await;
    assert_eq!(list["removals"][0]["name"], "prover.csv");
    assert_eq!(check(&node, "removals").await["state"], "unknown");
    let browser = Browser::sign_in(&node).await;
    let page = browser.get("/share/replicas?lang=en").await.text();
    assert!(page.contains(&format!("Not confirmed yet (1): {OTHER_NAME}")), "{page}");

    confirms.send_replace(true);
    until(&node, "replicas/removals", "/removals/0/confirmed/0/name", json!(OTHER_NAME)).await;
    let list: Value = call(&node, "GET", &waiting, "").await.json();
    assert_eq!(list["removals"][0]["is_erasure_pending"], true, "this node still has the rows");
    let page = browser.get("/share/replicas?lang=en").await.text();
    assert!(page.contains("has not erased the first rows"), "{page}");

    let removals = node.index.reader().removals();
    removals.set_failure(Some("the disk is full".to_owned()));
    let failing = check(&node, "removals").await;
    assert_eq!(failing["state"], "warning");
    assert!(failing["message"].as_str().unwrap().ends_with("the disk is full"), "{failing}");

    // The node's own erasure completes.
    removals.set_failure(None);
    removals.end_erasure(removals.begin_erasure(node.index.reader()));
    assert_eq!(call(&node, "GET", &waiting, "").await.json::<Value>()["total"], 0);
    assert_eq!(check(&node, "removals").await["state"], "good");
}

#[tokio::test]
async fn a_pin_fetches_an_exclusion_deletes_and_both_are_in_the_audit_log() {
    let (node, _) = start();
    let dataset = other_shares(&node).await;
    let of_agency = format!("replicas/rules/agencies/{}", node.other.short());
    let pinned: Value = call(&node, "PUT", &of_agency, r#"{"rule": "pin"}"#).await.json();
    assert_eq!(pinned["subject"]["name"], OTHER_NAME);
    let copies = until(&node, "replicas/copies?language=en", "/total", json!(1)).await;
    let copy = &copies["copies"][0];
    assert_eq!(
        [&copy["name"], &copy["title"], &copy["role"]],
        ["prover.csv", "Water flows", "pinned"]
    );

    let of_dataset = format!("replicas/rules/datasets/{}", dataset.short());
    let excluded: Value = call(&node, "PUT", &of_dataset, r#"{"rule": "exclude"}"#).await.json();
    assert_eq!(excluded["deleted_files"], 1, "{excluded}");
    assert_eq!(excluded["deleted_bytes"], SAMPLES.len());
    let overview: Value = call(&node, "GET", "replicas", "").await.json();
    assert_eq!(overview["files"], 0);
    assert_eq!(overview["exclusions"][0]["id"], dataset.to_string());
    let log: Value = call(&node, "GET", "trace", "").await.json();
    assert_eq!(log["deeds"][0]["about"], format!("{} exclude", dataset.short()));

    // A new pin of the agency warns that the exclusion still applies.
    let again: Value = call(&node, "PUT", &of_agency, r#"{"rule": "pin"}"#).await.json();
    assert!(again["warnings"][0].as_str().unwrap().contains("take precedence"), "{again}");
}

#[tokio::test]
async fn the_rule_of_a_hidden_or_withdrawn_dataset_can_be_removed() {
    let (node, _) = start();
    let dataset = other_shares(&node).await;
    let by_iri = "replicas/rules/datasets/https%3A%2F%2Fdata.alvar.example%2Ffloden";
    let hidden = format!("hidden/{dataset}");
    call(&node, "PUT", &hidden, r#"{"reason": "Personuppgifter"}"#).await;
    let holders = get(&node, &format!("/api/v1/datasets/{dataset}/replicas")).await;
    assert_eq!(holders.status, StatusCode::GONE);
    for is_withdrawn in [false, true] {
        assert_eq!(call(&node, "PUT", by_iri, r#"{"rule": "exclude"}"#).await.status, 200);
        if is_withdrawn {
            call(&node, "DELETE", &hidden, "").await;
            node.world().publish(false, &[Statement::withdraw(FLOWS, "")]);
        }
        let wrong = call(&node, "DELETE", &format!("{by_iri}?rule=pin"), "").await;
        assert!(wrong.status == 404 && wrong.text().contains("is not pinned"), "{}", wrong.text());
        let removed: Value = call(&node, "DELETE", by_iri, "").await.json();
        assert_eq!((&removed["previous"], &removed["rule"]), (&json!("exclude"), &Value::Null));
    }
}

#[tokio::test]
async fn invalid_requests_and_missing_roles_are_rejected() {
    let (node, _) = start();
    let other = format!("replicas/rules/agencies/{}", node.other);
    let pin = r#"{"rule": "pin"}"#;
    let own_dataset = format!("replicas/rules/datasets/{}", EntityId::of(&node.own, BATHS));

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
        let answer = call(&node, method, path, body).await;
        assert_eq!(answer.status, status, "{method} {path}: {}", answer.text());
    }

    for path in ["", "/copies", "/shortfalls", "/removals"] {
        assert_eq!(get(&node, &format!("/api/v1/replicas{path}")).await.status, 401);
    }

    let clerk = call(&node, "POST", "tokens", r#"{"name": "asa", "role": "publish"}"#).await;
    let token = clerk.json::<MadeToken>().token;
    let request = Request::put(format!("/api/v1/{other}"))
        .header(header::AUTHORIZATION, format!("Bearer {token}"));
    assert_eq!(send(&node.router, request.body(Body::from(pin)).unwrap()).await.status, 403);

    let browser = Browser::sign_in_with(&node, &token).await;
    let page = browser.get("/share/replicas").await;
    assert!(page.status == 200 && !page.text().contains("/share/replicas/rule"));
    let form = [("scope", "agency"), ("subject", OTHER_NAME), ("rule", "pin")];
    assert_eq!(browser.post("/share/replicas/rule", &form).await.status, 403);
}

#[tokio::test]
async fn the_form_accepts_a_page_url_and_shows_a_mistake_at_its_field() {
    let (node, _) = start();
    let browser = Browser::sign_in(&node).await;
    let url = format!(" http://localhost/dataset/{}?lang=sv", EntityId::of(&node.other, FLOWS));
    for (scope, subject, action, expected) in [
        ("dataset", url.as_str(), "", "Water flows: The rule has been saved."),
        ("dataset", FLOWS, "undo", "Water flows: The rule has been removed."),
        ("agency", "<Ingen>", "", "value=\"&lt;Ingen&gt;\""),
        ("dataset", "", "", "knows no such agency or dataset"),
        ("agency", "sjöviks kommun", "", "Rules apply only to other"),
    ] {
        let form = [("scope", scope), ("subject", subject), ("rule", "exclude"), ("do", action)];
        let sent = browser.post("/share/replicas/rule?lang=en", &form).await;
        assert_eq!(sent.status, StatusCode::SEE_OTHER, "{}", sent.text());
        let page = browser.get("/share/replicas?lang=en").await.text();
        assert!(page.contains(expected), "{expected}: {page}");
    }
}
