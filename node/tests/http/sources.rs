//! Harvesting of sources, from the URL to the published records: successive versions of catalogues,
//! every kind of server failure, and several sources at once.

use axum::http::StatusCode;
use dela_protocol::api::{
    ImportReport, Outcome, Problem, Source, SourceList, SourceReport, SourceState, Status,
    Suspicion,
};
use serde_json::{Value, json};

use super::fixture::{Node, empty_node, impatient_node, node_with_catalogues};
use super::requests::{
    assert_contains, assert_contains_all, assert_lacks, assert_status, count_datasets, get_page,
    post_turtle, request_as_operator, rules_of, send_json, url_encode,
};
use super::share::Browser;
use super::site::Site;
use super::{Answer, find_dataset_id, get};

#[path = "../../catalogue/tests/corpus.rs"]
pub(super) mod corpus;

const TURTLE: &str = "text/turtle";
const SERVER_ERROR: &str = "HTTP/1.1 500 Oops\r\nContent-Length: 0\r\n\r\n";

/// Makes a catalogue of datasets that have nothing but a title, "Räkning 1" and so on.
fn numbered_datasets(numbers: impl IntoIterator<Item = u32>) -> String {
    let each = |n| {
        format!(
            "<https://data.example.org/{n}> a <http://www.w3.org/ns/dcat#Dataset> ; \
             <http://purl.org/dc/terms/title> \"Räkning {n}\"@sv .\n"
        )
    };
    numbers.into_iter().map(each).collect::<Vec<_>>().concat()
}

/// Adds a source without a grace period, and returns its id.
async fn add_source(node: &Node, address: &str) -> String {
    let new = json!({ "address": address, "grace_hours": 0 });
    let answer = send_json(node, "POST", "/api/v1/sources", &new).await;
    assert_status(&answer, StatusCode::CREATED);
    answer.json::<Source>().id
}

/// Starts a site that serves a catalogue at `/dcat`, and adds it as a source, whose id it returns.
async fn add_source_serving(node: &Node, catalogue: &str) -> (Site, String) {
    let site = Site::start();
    site.serve("/dcat", TURTLE, catalogue);
    let id = add_source(node, &site.address("/dcat")).await;
    (site, id)
}

/// Posts an action on a source, such as `run` or `accept`.
async fn post_source_action(node: &Node, id: &str, action: &str) -> Answer {
    request_as_operator(node, "POST", &format!("/api/v1/sources/{id}/{action}")).await
}

async fn report_of_action(node: &Node, id: &str, action: &str) -> SourceReport {
    let answer = post_source_action(node, id, action).await;
    assert_status(&answer, StatusCode::OK);
    answer.json()
}

async fn harvest(node: &Node, id: &str) -> SourceReport {
    report_of_action(node, id, "run").await
}

/// Confirms the changes that a source holds back, which harvests it again.
async fn confirm_changes(node: &Node, id: &str) -> SourceReport {
    report_of_action(node, id, "accept").await
}

async fn change_source(node: &Node, id: &str, settings: Value) -> Source {
    let answer = send_json(node, "PATCH", &format!("/api/v1/sources/{id}"), &settings).await;
    assert_status(&answer, StatusCode::OK);
    answer.json()
}

async fn remove_source(node: &Node, id: &str) {
    let answer = request_as_operator(node, "DELETE", &format!("/api/v1/sources/{id}")).await;
    assert_status(&answer, StatusCode::OK);
}

/// Returns the sources as they are stored on disk.
fn stored_sources(node: &Node) -> Vec<Source> {
    node.sources_again().list()
}

fn publication_count(node: &Node) -> u64 {
    node.world().commands
}

/// Describes the numbers of records that a run created, changed, withdrew and left unchanged.
/// It omits those that are zero.
fn counts(report: &SourceReport) -> String {
    let run = &report.run;
    let all = [
        (run.created, "created"),
        (run.changed, "changed"),
        (run.withdrawn, "withdrawn"),
        (run.unchanged, "unchanged"),
    ];
    let nonzero = all.iter().filter(|(count, _)| *count > 0);
    let parts: Vec<_> = nonzero.map(|(count, label)| format!("{count} {label}")).collect();
    if parts.is_empty() { "nothing".to_owned() } else { parts.join(", ") }
}

#[tokio::test]
async fn a_source_keeps_the_catalogue_in_step() {
    let node = empty_node();
    let (site, source) = add_source_serving(&node, &numbered_datasets(0..10)).await;

    let first = harvest(&node, &source).await;
    assert_eq!(counts(&first), "10 created");
    assert_eq!(first.source.state, SourceState::InStep);
    assert_eq!(first.source.records, 10);
    assert_eq!(count_datasets(&node).await, 10);

    // Dataset 0 disappears, 10 and 11 are new, and 5 gets another title.
    site.serve("/dcat", TURTLE, numbered_datasets(1..12).replace("Räkning 5", "Mätning 5"));
    let dry_run = report_of_action(&node, &source, "run?dry_run=true").await;
    assert_eq!(counts(&dry_run), "2 created, 1 changed, 1 withdrawn, 8 unchanged");
    assert_eq!(count_datasets(&node).await, 10);

    let second = harvest(&node, &source).await;
    assert_eq!(counts(&second), counts(&dry_run));
    assert_eq!(count_datasets(&node).await, 11);
    assert_eq!(find_dataset_id(&node, "Mätning").await.len(), 32, "the new title finds an id");

    let third = harvest(&node, &source).await;
    assert_eq!(counts(&third), "11 unchanged");
    assert_eq!(third.source.runs.len(), 3);
    assert_eq!(stored_sources(&node), [third.source]);
}

async fn assert_status_and_metrics_report_missing_datasets(node: &Node, id: &str, missing: u32) {
    let status: Status = get(node, "/api/v1/status").await.json();
    assert_eq!(status.sources.total, 1);
    assert_eq!(status.sources.suspicious, 1);

    let metrics = get_page(node, "/metrics").await;
    assert_contains(&metrics, &format!("dela_source_missing{{source=\"{id}\"}} {missing}"));
    // An alert rule uses this metric.
    assert_contains(&metrics, &format!("dela_source_age_seconds{{source=\"{id}\"}}"));
}

fn start_scheduler(node: &Node) {
    node.keeper.start();
}

#[tokio::test]
async fn a_halved_catalogue_withdraws_nothing_until_that_is_confirmed() {
    let node = empty_node();
    let (site, source) = add_source_serving(&node, &numbered_datasets(0..100)).await;
    harvest(&node, &source).await;

    // The first 50 datasets disappear, and 5 are new.
    site.serve("/dcat", TURTLE, numbered_datasets(50..105));
    for _ in 0..5 {
        let report = harvest(&node, &source).await;
        assert_eq!(report.run.withdrawn, 0);
        assert_eq!(report.source.state, SourceState::Suspicious);
        let waiting = report.source.waiting.unwrap();
        assert_eq!(waiting.datasets, 50);
        assert_eq!(waiting.suspicion, Some(Suspicion::Shrunk));
    }
    assert_eq!(count_datasets(&node).await, 105);

    // The scheduler must not withdraw them either.
    start_scheduler(&node);
    assert_status_and_metrics_report_missing_datasets(&node, &source, 50).await;

    let confirmed = confirm_changes(&node, &source).await;
    assert_eq!(counts(&confirmed), "50 withdrawn, 55 unchanged");
    assert_eq!(confirmed.source.state, SourceState::InStep);
    assert_eq!(confirmed.source.waiting, None);
    assert_eq!(count_datasets(&node).await, 55);

    let second_confirmation = post_source_action(&node, &source, "accept").await;
    assert_status(&second_confirmation, StatusCode::UNPROCESSABLE_ENTITY);
}

#[tokio::test]
async fn a_confirmation_stays_valid_until_the_source_responds() {
    let node = empty_node();
    let (site, source) = add_source_serving(&node, &numbered_datasets(0..40)).await;
    harvest(&node, &source).await;
    site.serve("/dcat", TURTLE, numbered_datasets(0..10));
    harvest(&node, &source).await;

    // The loss of 30 datasets is confirmed while the server does not respond.
    site.send_and_close("/dcat", "");
    let failed = confirm_changes(&node, &source).await;
    assert_eq!(failed.run.outcome, Outcome::Failed);
    assert_eq!(count_datasets(&node).await, 40);

    // Five of them return, and the next harvest withdraws the others.
    site.serve("/dcat", TURTLE, numbered_datasets(0..15));
    let report = harvest(&node, &source).await;
    assert_eq!(report.run.withdrawn, 25);
    assert_eq!(report.source.state, SourceState::InStep);
    assert_eq!(count_datasets(&node).await, 15);
}

#[tokio::test]
async fn no_source_is_fetched_while_the_node_recovers_its_own_catalogue() {
    let node = empty_node();
    node.world().recover();
    let (site, source) = add_source_serving(&node, &numbered_datasets(0..3)).await;
    start_scheduler(&node);

    let report = harvest(&node, &source).await;

    assert_eq!(report.run.outcome, Outcome::Failed);
    assert_contains(&report.run.error.unwrap().reason, "recovered its own catalogue");
    assert_eq!(site.asked("/dcat"), 0);
}

#[tokio::test]
async fn a_stalled_harvest_counts_as_a_failure_if_cancelled_but_not_at_a_shutdown() {
    let node = empty_node();
    let site = Site::start();
    site.stall_before_body("/dcat");
    let source = add_source(&node, &site.address("/dcat")).await;
    let run_path = format!("/api/v1/sources/{source}/run");

    let cancel_once_stalled = async {
        site.wait_for_requests("/dcat", 1).await;
        let second_run = request_as_operator(&node, "POST", &run_path).await;
        assert_eq!(second_run.json::<Problem>().problem_type, "/problems/busy");
        let cancellation = request_as_operator(&node, "DELETE", &run_path).await;
        assert_status(&cancellation, StatusCode::OK);
    };
    let (cancelled, ()) = tokio::join!(harvest(&node, &source), cancel_once_stalled);
    assert_eq!(cancelled.run.error.unwrap().reason, "the run was cancelled");
    assert_eq!(cancelled.source.running_since, None);

    let shut_down_once_stalled = async {
        site.wait_for_requests("/dcat", 2).await;
        node.stop.cancel();
    };
    let next_run = request_as_operator(&node, "POST", &run_path);
    let (interrupted, ()) = tokio::join!(next_run, shut_down_once_stalled);
    assert_status(&interrupted, StatusCode::SERVICE_UNAVAILABLE);

    assert_eq!(stored_sources(&node)[0].failures, 1);
}

#[tokio::test]
async fn a_missing_dataset_that_returns_is_not_withdrawn() {
    let node = empty_node();
    let (site, source) = add_source_serving(&node, &numbered_datasets(0..20)).await;
    harvest(&node, &source).await;
    let publications_before = publication_count(&node);

    for _ in 0..4 {
        site.serve("/dcat", TURTLE, numbered_datasets(0..3));
        let shrunk = harvest(&node, &source).await;
        assert_eq!(shrunk.source.state, SourceState::Suspicious);

        site.serve("/dcat", TURTLE, numbered_datasets(0..20));
        let whole_again = harvest(&node, &source).await;
        assert_eq!(whole_again.source.state, SourceState::InStep);
    }

    assert_eq!(publication_count(&node), publications_before);
}

#[tokio::test]
async fn a_different_catalogue_of_the_same_size_is_held_entirely() {
    let node = empty_node();
    let (site, source) = add_source_serving(&node, &numbered_datasets(0..30)).await;
    harvest(&node, &source).await;

    site.serve("/dcat", TURTLE, numbered_datasets(1000..1030));
    let held = harvest(&node, &source).await;
    assert_eq!(counts(&held), "nothing");
    let waiting = held.source.waiting.unwrap();
    assert_eq!(waiting.suspicion, Some(Suspicion::Replaced));
    assert_eq!(waiting.held_back, 30);
    assert_eq!(count_datasets(&node).await, 30);

    let confirmed = confirm_changes(&node, &source).await;
    assert_eq!(counts(&confirmed), "30 created, 30 withdrawn");
}

/// Returns every kind of faulty response, as its name, its raw bytes, and whether the connection
/// then stalls.
fn faulty_responses() -> Vec<(&'static str, Vec<u8>, bool)> {
    let half = numbered_datasets(0..20).into_bytes();
    let head = |status: &str, length: usize| {
        format!("HTTP/1.1 {status}\r\nContent-Length: {length}\r\n").into_bytes()
    };
    let page = b"<!DOCTYPE html><html><body>Underh\xc3\xa5ll</body></html>".to_vec();

    vec![
        ("nothing at all", Vec::new(), false),
        ("stalls before the head", b"HTTP/1.1 2".to_vec(), true),
        ("stalls in the body", [head("200 OK", 999), b"\r\n<a:".to_vec()].concat(), true),
        ("ends early", [head("200 OK", half.len() + 1), b"\r\n".to_vec(), half].concat(), false),
        ("500", [head("500 Oops", 0), b"\r\n".to_vec()].concat(), false),
        ("404", [head("404 Gone", 0), b"\r\n".to_vec()].concat(), false),
        ("503", [head("503 Later", 0), b"Retry-After: 600\r\n\r\n".to_vec()].concat(), false),
        (
            "a page",
            [head("200 OK", page.len()), b"Content-Type: text/html\r\n\r\n".to_vec(), page.clone()]
                .concat(),
            false,
        ),
        (
            "a page that says it is Turtle",
            [head("200 OK", page.len()), b"Content-Type: text/turtle\r\n\r\n".to_vec(), page]
                .concat(),
            false,
        ),
        (
            "empty",
            [head("200 OK", 0), b"Content-Type: text/turtle\r\n\r\n".to_vec()].concat(),
            false,
        ),
        ("garbage", b"\x00\xff\x13\x37\r\n\r\n".to_vec(), false),
        ("a loop", [head("301 Moved", 0), b"Location: /dcat\r\n\r\n".to_vec()].concat(), false),
        (
            "inside",
            [head("302 Found", 0), b"Location: http://169.254.169.254/latest\r\n\r\n".to_vec()]
                .concat(),
            false,
        ),
    ]
}

#[tokio::test]
async fn a_failure_changes_nothing_and_is_cleared_by_a_successful_run() {
    let node = impatient_node();
    let (site, source) = add_source_serving(&node, &numbered_datasets(0..20)).await;
    harvest(&node, &source).await;
    let publications_before = publication_count(&node);

    for (failures_so_far, (fault, bytes, stalls)) in (1..).zip(faulty_responses()) {
        site.raw("/dcat", bytes, stalls);
        let report = harvest(&node, &source).await;

        assert_eq!(report.run.outcome, Outcome::Failed, "{fault}");
        assert_eq!(report.source.state, SourceState::Failing, "{fault}");
        assert_eq!(report.source.failures, failures_so_far, "{fault}");
        assert!(report.source.next_run_at > report.source.attempted_at, "{fault}");
        assert_eq!(report.source.running_since, None, "{fault}");
        let error = report.source.error.unwrap();
        assert!(error.hint.is_some_and(|hint| !hint.is_empty()), "{fault}: {}", error.reason);
    }
    assert_eq!(publication_count(&node), publications_before);

    site.serve("/dcat", TURTLE, numbered_datasets(0..20));
    let recovered = harvest(&node, &source).await.source;
    assert_eq!(recovered.state, SourceState::InStep);
    assert_eq!(recovered.failures, 0);
    assert_eq!(recovered.error, None);
}

async fn source_ids(node: &Node) -> Vec<String> {
    let list: SourceList = request_as_operator(node, "GET", "/api/v1/sources").await.json();
    list.sources.into_iter().map(|source| source.id).collect()
}

#[tokio::test]
async fn a_source_leaves_other_sources_and_manual_publications_alone() {
    let node = node_with_catalogues();
    let manual_datasets = count_datasets(&node).await;
    let site = Site::start();
    site.serve("/a", TURTLE, numbered_datasets(0..10));
    site.serve("/b", TURTLE, numbered_datasets(5..15).replace("Räkning", "Mätning"));
    let source_a = add_source(&node, &site.address("/a")).await;
    let source_b = add_source(&node, &site.address("/b")).await;

    // Both have the datasets 5 to 9, under different titles. A is first, so B leaves them.
    let first_of_a = harvest(&node, &source_a).await;
    let first_of_b = harvest(&node, &source_b).await;
    assert_eq!(counts(&first_of_a), "10 created");
    assert_eq!(counts(&first_of_b), "5 created");
    assert_eq!(first_of_b.run.left, 5);
    assert_eq!(count_datasets(&node).await, manual_datasets + 15);

    // A drops dataset 9, which passes to B and is not withdrawn.
    site.serve("/a", TURTLE, numbered_datasets(0..9));
    let second_of_a = harvest(&node, &source_a).await;
    let second_of_b = harvest(&node, &source_b).await;
    assert_eq!(counts(&second_of_a), "9 unchanged");
    assert_eq!(counts(&second_of_b), "1 changed, 5 unchanged");

    // An imported file cannot take over dataset 3 from A.
    let import = post_turtle(&node, "/api/v1/imports?dry_run=true", &numbered_datasets([3])).await;
    let import: ImportReport = import.json();
    assert_eq!(import.created, 0);
    assert_eq!(import.changed, 0);
    assert!(import.warnings.iter().any(|warning| warning.rule == "kept-by-source"));

    // The datasets of a removed source stay published.
    remove_source(&node, &source_a).await;
    assert_eq!(count_datasets(&node).await, manual_datasets + 15);
    assert_eq!(source_ids(&node).await, [source_b]);
}

#[tokio::test]
async fn source_urls_are_shown_only_with_a_token() {
    let node = empty_node();
    let id = add_source(&node, "http://ckan.internal.example/dcat").await;

    for path in ["/api/v1/sources".to_owned(), format!("/api/v1/sources/{id}")] {
        assert_eq!(get(&node, &path).await.status, 401, "{path}");
        assert_eq!(request_as_operator(&node, "GET", &path).await.status, 200, "{path}");
    }

    for public_path in ["/metrics", "/sources", "/sources?lang=en", "/api/v1/status"] {
        assert_lacks(&get_page(&node, public_path).await, "internal");
    }
}

#[tokio::test]
async fn the_public_pages_show_each_state_of_a_source() {
    // The pages are in Swedish unless English is requested.
    let node = empty_node();
    assert_contains(&get_page(&node, "/sources").await, "Webbplatsen har inga källor.");

    let (site, source) = add_source_serving(&node, &numbered_datasets(0..1_200)).await;
    harvest(&node, &source).await;
    let in_step = get_page(&node, "/sources?lang=en").await;
    assert_contains_all(&in_step, &["✓ Up to date", "1,200"]);

    site.serve("/dcat", TURTLE, numbered_datasets(0..100));
    harvest(&node, &source).await;
    let suspicious = get_page(&node, "/sources").await;
    assert_contains_all(&suspicious, &["⚠ Misstänkt", "försvann på en gång"]);
    assert_contains_all(&suspicious, &["kan personalen godkänna", "/share/sources"]);

    site.send_and_close("/dcat", SERVER_ERROR);
    harvest(&node, &source).await;
    assert_contains(&get_page(&node, "/?lang=en").await, "1 source cannot be read");
    let failing = get_page(&node, "/sources?lang=en").await;
    assert_contains(&failing, "⚠ Cannot be read");
    assert_lacks(&failing, &site.url);
}

/// Posts to an endpoint of the API that fetches a catalogue from this URL.
async fn post_url_to(node: &Node, endpoint: &str, url: &str) -> Answer {
    request_as_operator(node, "POST", &format!("{endpoint}?address={}", url_encode(url))).await
}

#[tokio::test]
async fn a_url_is_imported_only_if_it_responds_and_is_allowed() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/dcat", TURTLE, numbered_datasets(0..3));
    let url = site.address("/dcat");

    let import: ImportReport = post_url_to(&node, "/api/v1/imports", &url).await.json();
    assert_eq!(import.created, 3);
    assert_eq!(import.datasets, 3);
    assert_status(&post_url_to(&node, "/api/v1/check", &url).await, StatusCode::OK);

    site.send_and_close("/dcat", SERVER_ERROR);
    let failure: Problem = post_url_to(&node, "/api/v1/imports", &url).await.json();
    assert_eq!(failure.status, 502);
    assert_eq!(failure.problem_type, "/problems/bad-source");

    for forbidden in ["http://169.254.169.254/", "http://localhost:1/", "file:///etc/passwd"] {
        let refusal: Problem = post_url_to(&node, "/api/v1/imports", forbidden).await.json();
        assert_eq!(refusal.status, 422, "{forbidden}: {}", refusal.detail);
    }
}

async fn wait_for_first_harvest(node: &Node, id: &str) {
    let harvested = async {
        while node.keeper.sources().source(id).unwrap().runs.is_empty() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(std::time::Duration::from_secs(60), harvested).await.unwrap();
}

#[tokio::test]
async fn the_scheduler_harvests_a_new_source_at_once_but_not_one_that_was_just_harvested() {
    let node = empty_node();
    let (site, source) = add_source_serving(&node, &numbered_datasets(0..3)).await;
    harvest(&node, &source).await;
    let repeated = harvest(&node, &source).await;
    assert_eq!(repeated.run.outcome, Outcome::TakenIn, "a manual run reads an unchanged source");

    start_scheduler(&node);
    change_source(&node, &source, json!({ "every_minutes": 5 })).await;
    assert_eq!(site.asked("/dcat"), 2, "only the two manual runs have fetched it");

    remove_source(&node, &source).await;
    add_source(&node, &site.address("/dcat")).await;
    wait_for_first_harvest(&node, &source).await;
    assert_eq!(site.asked("/dcat"), 3);

    node.stop.cancel();
}

// Replays of catalogue versions: small fixtures, and real catalogues if the corpus is present.

/// Returns the versions of a catalogue, with their names, the oldest first.
fn versions(prefix: &str) -> Vec<(String, Vec<u8>)> {
    let mut found = Vec::new();
    for folder in corpus::folders() {
        let folder = folder.join("versions");
        let entries = std::fs::read_dir(&folder)
            .unwrap_or_else(|error| panic!("{} cannot be read: {error}", folder.display()));
        for entry in entries {
            let entry = entry.expect("a folder can be read to its end");
            let name = entry.file_name().into_string().expect("catalogues have plain names");
            if name.starts_with(prefix) {
                found.push((name, std::fs::read(entry.path()).expect("a catalogue can be read")));
            }
        }
    }
    found.sort();
    found
}

/// Replays a series of versions through one source, and returns a summary of each run.
async fn harvest_each_version(prefix: &str) -> String {
    use std::fmt::Write as _;
    let node = empty_node();
    let site = Site::start();
    let mut shown = String::new();
    let mut id = String::new();
    for (name, bytes) in versions(prefix) {
        site.serve("/dcat", "application/rdf+xml", &bytes);
        if id.is_empty() {
            id = add_source(&node, &site.address("/dcat")).await;
        }
        let report = harvest(&node, &id).await;
        let waiting = report.source.waiting.as_ref();
        let error =
            report.run.error.as_ref().map(|error| error.reason.replace(&site.url, "[SITE]"));
        writeln!(
            shown,
            "{name}: {:?} {:?} waiting {:?} {}",
            report.run.outcome,
            (report.run.created, report.run.changed, report.run.withdrawn, report.run.unchanged),
            waiting.map(|waiting| (waiting.records, waiting.suspicion, waiting.held_back)),
            error.unwrap_or_default()
        )
        .unwrap();
    }
    shown
}

#[tokio::test]
async fn a_recorded_catalogue_that_grows_and_then_shrinks_has_its_withdrawals_held() {
    // The counts are (created, changed, withdrawn, unchanged), and what waits for a confirmation
    // is (missing records, suspicion, records held back).
    let runs = harvest_each_version("raknebyran-").await;

    assert_eq!(
        runs,
        "raknebyran-v01.rdf: TakenIn (2, 0, 0, 0) waiting None \n\
         raknebyran-v02.rdf: TakenIn (9, 0, 0, 2) waiting None \n\
         raknebyran-v03.rdf: TakenIn (0, 1, 0, 3) waiting Some((7, Some(Shrunk), 0)) \n"
    );
}

#[tokio::test]
async fn the_real_versions_of_scbs_catalogue_are_harvested_as_recorded() {
    let shown = harvest_each_version("SCB-").await;

    let is_corpus_present = !shown.is_empty();
    if is_corpus_present {
        insta::assert_snapshot!("replay_scb", shown);
    }
}

#[tokio::test]
async fn a_recorded_catalogue_without_iris_is_harvested_without_suspicion() {
    // The counts are (created, changed, withdrawn, unchanged).
    let runs = harvest_each_version("foremalsbanken-").await;

    assert_eq!(
        runs,
        "foremalsbanken-v01.rdf: TakenIn (12, 0, 0, 0) waiting None \n\
         foremalsbanken-v02.rdf: TakenIn (1, 1, 1, 10) waiting None \n\
         foremalsbanken-v03.rdf: TakenIn (3, 8, 3, 1) waiting None \n"
    );
}

#[tokio::test]
async fn the_real_versions_of_raas_catalogue_are_harvested_as_recorded() {
    let shown = harvest_each_version("RAA-").await;

    let is_corpus_present = !shown.is_empty();
    if is_corpus_present {
        insta::assert_snapshot!("replay_raa", shown);
    }
}

/// Returns a dataset without a description or a publisher, which DCAT-AP-SE requires.
fn dataset_with_only_a_title(number: u32) -> String {
    numbered_datasets([number])
}

/// Returns a dataset with everything that DCAT-AP-SE requires.
fn valid_dataset(number: u32) -> String {
    format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> .\n\
         @prefix dcterms: <http://purl.org/dc/terms/> .\n\
         @prefix foaf: <http://xmlns.com/foaf/0.1/> .\n\
         <https://data.example.org/{number}> a dcat:Dataset ;\n\
         dcterms:title \"Räkning {number}\"@sv ; dcterms:description \"Bilar\"@sv ;\n\
         dcterms:publisher <https://data.example.org/agency> .\n\
         <https://data.example.org/agency> a foaf:Agent ; foaf:name \"Sjöviks kommun\" ;\n\
         dcterms:type <http://purl.org/adms/publishertype/LocalAuthority> .\n"
    )
}

async fn assert_status_and_page_report_a_refused_source(node: &Node) {
    let status: Status = get(node, "/api/v1/status").await.json();
    assert_eq!(status.sources.failing, 0);
    assert_eq!(status.sources.refused, 1);
    assert_contains(&get_page(node, "/sources?lang=sv").await, "Avvisad");
}

#[tokio::test]
async fn a_strict_source_with_errors_changes_nothing_until_it_is_made_lenient() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/dcat", TURTLE, valid_dataset(1));
    let settings = json!({ "address": site.address("/dcat"), "grace_hours": 0, "strict": true });
    let source: Source = send_json(&node, "POST", "/api/v1/sources", &settings).await.json();
    assert!(source.strict);
    let accepted = harvest(&node, &source.id).await;
    assert_eq!(counts(&accepted), "1 created");
    assert_eq!(accepted.run.error, None);

    site.serve("/dcat", TURTLE, dataset_with_only_a_title(2));
    let refused = harvest(&node, &source.id).await;
    assert_eq!(refused.run.outcome, Outcome::Failed);
    assert_eq!(refused.source.state, SourceState::Refused);
    assert_eq!(refused.source.failures, 1);
    assert_eq!(count_datasets(&node).await, 1, "nothing new, and nothing withdrawn");

    let error = refused.source.error.as_ref().unwrap();
    assert_contains(&error.reason, "validation found");
    assert_eq!(rules_of(&error.findings), ["dataset-description", "dataset-publisher"]);
    assert_eq!(error.findings[0].line, Some(1));
    assert_status_and_page_report_a_refused_source(&node).await;
    assert_eq!(stored_sources(&node), [refused.source]);

    let lenient = change_source(&node, &source.id, json!({ "strict": false })).await;
    assert!(!lenient.strict);
    let retried = harvest(&node, &source.id).await;
    assert_eq!(retried.run.created, 1);
    assert_eq!(retried.source.error, None);
}

#[tokio::test]
async fn an_unchanged_response_is_validated_when_its_source_becomes_strict() {
    let node = empty_node();
    let (_site, source) = add_source_serving(&node, &dataset_with_only_a_title(1)).await;
    let while_lenient = harvest(&node, &source).await;
    assert_eq!(while_lenient.run.created, 1);

    change_source(&node, &source, json!({ "strict": true })).await;
    let while_strict = harvest(&node, &source).await;

    assert_eq!(while_strict.source.state, SourceState::Refused);
    assert_eq!(count_datasets(&node).await, 1);
}

#[tokio::test]
async fn a_next_page_in_the_link_header_is_read() {
    let node = empty_node();
    let site = Site::start();
    let body = numbered_datasets(0..2);
    let first_page = format!(
        "HTTP/1.1 200 OK\r\nLink: </about>; rel=help\r\nLink: </andra sidan>; rel=\"next\"\r\n\
         Content-Length: {}\r\nConnection: close\r\n\r\n{body}",
        body.len()
    );
    site.send_and_close("/dcat", first_page);
    site.serve("/andra%20sidan", TURTLE, numbered_datasets(2..5));
    let source = add_source(&node, &site.address("/dcat")).await;

    let report = harvest(&node, &source).await;

    assert_eq!(counts(&report), "5 created");
}

/// Returns a CSW response that announces two records, and has those whose ids end in these digits.
fn csw_response_announcing_two(ids: [&str; 2]) -> String {
    let (_, record) =
        include_str!("../../../testnet/fuzz/corpus/iso/dataset.xml").split_once("?>").unwrap();
    format!(
        "<GetRecordsResponse xmlns='http://www.opengis.net/cat/csw/2.0.2'>\
         <SearchResults numberOfRecordsMatched='2'>{}</SearchResults>\
         </GetRecordsResponse>",
        ids.map(|id| record.replace("000000000001", id)).concat()
    )
}

#[tokio::test]
async fn an_incomplete_harvest_is_shown_until_the_source_is_repaired() {
    let node = empty_node();
    let site = Site::start();
    let source = add_source(&node, &site.address("/csw?service=CSW")).await;
    let browser = Browser::sign_in(&node).await;
    let same_record_twice = ["000000000001", "000000000001"];
    let both_records = ["000000000001", "000000000002"];

    for (record_ids, is_incomplete) in [(same_record_twice, true), (both_records, false)] {
        site.serve("/csw?*", "application/xml", csw_response_announcing_two(record_ids));
        let report = harvest(&node, &source).await;
        assert_eq!(report.run.created, 1);

        let list = request_as_operator(&node, "GET", "/api/v1/sources").await.text();
        assert_eq!(list.contains("\"incomplete\":true"), is_incomplete, "{list}");
        let page = browser.page("/share/sources?lang=en").await;
        assert_eq!(page.contains("did not deliver all its records"), is_incomplete);
    }
}
