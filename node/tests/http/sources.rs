//! Harvesting of sources, from the URL to the published records: successive versions of catalogues,
//! every kind of server failure, and several sources at once.

use dela_protocol::api::{
    ImportReport, Outcome, Problem, SearchPage, Source, SourceList, SourceReport, SourceState,
    Status, Suspicion,
};

use super::fixture::{Node, empty_node, impatient_node, node_with_catalogues};
use super::share::Browser;
use super::site::Site;
use super::{find_dataset_id, get, send_as_operator};

#[path = "../../catalogue/tests/corpus.rs"]
pub(super) mod corpus;

const JSON: &str = "application/json";
const TURTLE: &str = "text/turtle";

/// Makes a catalogue of numbered datasets.
fn catalogue(numbers: impl IntoIterator<Item = u32>) -> String {
    let each = |n| {
        format!(
            "<https://data.example.org/{n}> a <http://www.w3.org/ns/dcat#Dataset> ; \
             <http://purl.org/dc/terms/title> \"Räkning {n}\"@sv .\n"
        )
    };
    numbers.into_iter().map(each).collect::<Vec<_>>().concat()
}

/// Adds a source without a grace period, and returns its id.
async fn add(node: &Node, address: &str) -> String {
    let body = format!("{{\"address\": \"{address}\", \"grace_hours\": 0}}");
    let answer = send_as_operator(node, "POST", "/api/v1/sources", JSON, &body).await;
    assert_eq!(answer.status, 201, "{}", answer.text());
    answer.json::<Source>().id
}

/// Posts an action on a source, such as `run` or `accept`.
async fn post(node: &Node, id: &str, what: &str) -> SourceReport {
    let path = format!("/api/v1/sources/{id}/{what}");
    let answer = send_as_operator(node, "POST", &path, JSON, "").await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    answer.json()
}

async fn run(node: &Node, id: &str) -> SourceReport {
    post(node, id, "run").await
}

/// Returns the numbers of records that a run created, changed, withdrew and left unchanged.
fn counts(report: &SourceReport) -> (u64, u64, u64, u64) {
    let run = &report.run;
    (run.created, run.changed, run.withdrawn, run.unchanged)
}

async fn datasets(node: &Node) -> u64 {
    get(node, "/api/v1/datasets").await.json::<SearchPage>().total
}

#[tokio::test]
async fn a_source_keeps_the_catalogue_in_step() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/dcat", TURTLE, catalogue(0..10));
    let id = add(&node, &site.address("/dcat")).await;
    let report = run(&node, &id).await;
    assert_eq!(counts(&report), (10, 0, 0, 0));
    assert_eq!((report.source.state, report.source.records), (SourceState::InStep, 10));
    assert_eq!(datasets(&node).await, 10);

    // Dataset 0 disappears, 10 and 11 are new, and 5 gets another title.
    site.serve("/dcat", TURTLE, catalogue(1..12).replace("Räkning 5", "Mätning 5"));
    let dry: SourceReport = post(&node, &id, "run?dry_run=true").await;
    assert_eq!(counts(&dry), (2, 1, 1, 8));
    assert_eq!(datasets(&node).await, 10, "a dry run changes nothing");
    assert_eq!(counts(&run(&node, &id).await), (2, 1, 1, 8));
    assert_eq!(datasets(&node).await, 11);
    assert_eq!(find_dataset_id(&node, "Mätning").await.len(), 32);

    let report = run(&node, &id).await;
    assert_eq!(counts(&report), (0, 0, 0, 11));
    assert_eq!(report.source.runs.len(), 3);
    assert_eq!(node.sources_again().list(), [report.source], "what is told is written down");
}

#[tokio::test]
async fn a_halved_catalogue_withdraws_nothing_until_that_is_confirmed() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/dcat", TURTLE, catalogue(0..100));
    let id = add(&node, &site.address("/dcat")).await;
    run(&node, &id).await;

    // The first 50 datasets disappear, and 5 are new.
    site.serve("/dcat", TURTLE, catalogue(50..105));
    for _ in 0..5 {
        let report = run(&node, &id).await;
        assert_eq!(report.run.withdrawn, 0);
        assert_eq!(report.source.state, SourceState::Suspicious);
        let waiting = report.source.waiting.unwrap();
        assert_eq!((waiting.datasets, waiting.suspicion), (50, Some(Suspicion::Shrunk)));
    }
    assert_eq!(datasets(&node).await, 105, "what is new went through");
    // The same holds with the scheduler running, which must not withdraw them any sooner.
    node.keeper.start();
    let status: Status = get(&node, "/api/v1/status").await.json();
    assert_eq!((status.sources.total, status.sources.suspicious), (1, 1));
    let metrics = get(&node, "/metrics").await.text();
    assert!(metrics.contains(&format!("dela_source_missing{{source=\"{id}\"}} 50")), "{metrics}");
    // An alert rule uses this metric.
    assert!(metrics.contains(&format!("dela_source_age_seconds{{source=\"{id}\"}}")));

    let report = post(&node, &id, "accept").await;
    assert_eq!(counts(&report), (0, 0, 50, 55));
    assert_eq!((report.source.state, report.source.waiting), (SourceState::InStep, None));
    assert_eq!(datasets(&node).await, 55);
    let again =
        send_as_operator(&node, "POST", &format!("/api/v1/sources/{id}/accept"), JSON, "").await;
    assert_eq!(again.status, 422, "there is nothing to agree to");
}

#[tokio::test]
async fn a_confirmation_stays_valid_until_the_source_responds() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/dcat", TURTLE, catalogue(0..40));
    let id = add(&node, &site.address("/dcat")).await;
    run(&node, &id).await;
    site.serve("/dcat", TURTLE, catalogue(0..10));
    run(&node, &id).await;

    // The confirmation comes while the server closes its connections without a response.
    site.raw("/dcat", Vec::new(), false);
    assert_eq!(post(&node, &id, "accept").await.run.outcome, Outcome::Failed);
    assert_eq!(datasets(&node).await, 40);
    // The datasets that have returned are not withdrawn.
    site.serve("/dcat", TURTLE, catalogue(0..15));
    let report = run(&node, &id).await;
    assert_eq!((report.run.withdrawn, report.source.state), (25, SourceState::InStep));
    assert_eq!(datasets(&node).await, 15);
}

#[tokio::test]
async fn no_source_is_fetched_or_blamed_while_the_node_may_not_publish() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/dcat", TURTLE, catalogue(0..3));
    node.world().recover();
    let id = add(&node, &site.address("/dcat")).await;
    node.keeper.start();
    let report = run(&node, &id).await;
    assert_eq!(report.run.outcome, Outcome::Failed);
    assert!(report.run.error.unwrap().reason.contains("recovered its own catalogue"));
    assert_eq!(site.asked("/dcat"), 0);
}

#[tokio::test]
async fn a_stalled_run_can_be_cancelled() {
    let node = empty_node();
    let site = Site::start();
    site.raw("/dcat", b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n".to_vec(), true);
    let id = add(&node, &site.address("/dcat")).await;
    let running = run(&node, &id);
    let cancelled = async {
        while site.asked("/dcat") == 0 {
            tokio::task::yield_now().await;
        }
        let path = format!("/api/v1/sources/{id}/run");
        let again = send_as_operator(&node, "POST", &path, JSON, "").await;
        assert_eq!(again.json::<Problem>().problem_type, "/problems/busy");
        assert_eq!(send_as_operator(&node, "DELETE", &path, JSON, "").await.status, 200);
    };
    let (report, ()) = tokio::join!(running, cancelled);
    let reason = report.run.error.unwrap().reason;
    assert_eq!(reason, "the run was cancelled");

    // A node shutdown does not count as a failure of the source.
    let running = run_until_stopped(&node, &id);
    let stopped = async {
        while site.asked("/dcat") == 1 {
            tokio::task::yield_now().await;
        }
        node.stop.cancel();
    };
    assert_eq!(tokio::join!(running, stopped).0, 503);
    assert_eq!(node.sources_again().list()[0].failures, 1);
    assert_eq!(report.source.running_since, None);
}

/// Harvests a source, and returns the status of the response.
async fn run_until_stopped(node: &Node, id: &str) -> u16 {
    let path = format!("/api/v1/sources/{id}/run");
    send_as_operator(node, "POST", &path, JSON, "").await.status.as_u16()
}

#[tokio::test]
async fn a_missing_dataset_that_returns_is_not_withdrawn() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/dcat", TURTLE, catalogue(0..20));
    let id = add(&node, &site.address("/dcat")).await;
    run(&node, &id).await;
    let commands = node.world().commands;
    for _ in 0..4 {
        site.serve("/dcat", TURTLE, catalogue(0..3));
        assert_eq!(run(&node, &id).await.source.state, SourceState::Suspicious);
        site.serve("/dcat", TURTLE, catalogue(0..20));
        assert_eq!(run(&node, &id).await.source.state, SourceState::InStep);
    }
    assert_eq!(node.world().commands, commands, "nothing was signed");
}

#[tokio::test]
async fn a_different_catalogue_of_the_same_size_is_held_entirely() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/dcat", TURTLE, catalogue(0..30));
    let id = add(&node, &site.address("/dcat")).await;
    run(&node, &id).await;
    site.serve("/dcat", TURTLE, catalogue(1000..1030));
    let report = run(&node, &id).await;
    assert_eq!(counts(&report), (0, 0, 0, 0));
    let waiting = report.source.waiting.unwrap();
    assert_eq!((waiting.suspicion, waiting.held_back), (Some(Suspicion::Replaced), 30));
    assert_eq!(datasets(&node).await, 30);
    assert_eq!(counts(&post(&node, &id, "accept").await), (30, 0, 30, 0));
}

#[tokio::test]
async fn a_failure_changes_nothing_and_is_cleared_by_a_successful_run() {
    let node = impatient_node();
    let site = Site::start();
    site.serve("/dcat", TURTLE, catalogue(0..20));
    let id = add(&node, &site.address("/dcat")).await;
    run(&node, &id).await;
    let commands = node.world().commands;

    let half = catalogue(0..20).into_bytes();
    let head = |status: &str, length: usize| {
        format!("HTTP/1.1 {status}\r\nContent-Length: {length}\r\n").into_bytes()
    };
    let page = b"<!DOCTYPE html><html><body>Underh\xc3\xa5ll</body></html>".to_vec();
    // Each fault has a name, the raw response, and whether the connection then stalls.
    let faults: Vec<(&str, Vec<u8>, bool)> = vec![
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
    ];

    for (count, (what, bytes, stalls)) in (1..).zip(faults) {
        site.raw("/dcat", bytes, stalls);
        let report = run(&node, &id).await;
        assert_eq!(report.run.outcome, Outcome::Failed, "{what}");
        let source = report.source;
        let error = source.error.unwrap();
        assert!(error.hint.is_some_and(|hint| !hint.is_empty()), "{what}: {}", error.reason);
        assert_eq!((source.state, source.failures), (SourceState::Failing, count));
        assert!(source.next_run_at > source.attempted_at, "{what}");
        assert_eq!(source.running_since, None, "{what}");
    }
    assert_eq!(node.world().commands, commands, "nothing was signed");

    site.serve("/dcat", TURTLE, catalogue(0..20));
    let source = run(&node, &id).await.source;
    assert_eq!((source.state, source.failures, source.error), (SourceState::InStep, 0, None));
}

#[tokio::test]
async fn a_source_leaves_other_sources_and_manual_publications_alone() {
    let node = node_with_catalogues();
    let site = Site::start();
    let by_hand = datasets(&node).await;
    site.serve("/a", TURTLE, catalogue(0..10));
    site.serve("/b", TURTLE, catalogue(5..15).replace("Räkning", "Mätning"));
    let a = add(&node, &site.address("/a")).await;
    let b = add(&node, &site.address("/b")).await;
    assert_eq!(counts(&run(&node, &a).await), (10, 0, 0, 0));
    let report = run(&node, &b).await;
    // Datasets 5 to 9 already belong to A, so B leaves them.
    assert_eq!((counts(&report), report.run.left), ((5, 0, 0, 0), 5));
    assert_eq!(datasets(&node).await, by_hand + 15);

    // A drops a dataset that B also has. It passes to B, and is not withdrawn.
    site.serve("/a", TURTLE, catalogue(0..9));
    assert_eq!(counts(&run(&node, &a).await), (0, 0, 0, 9));
    assert_eq!(counts(&run(&node, &b).await), (0, 1, 0, 5));

    // An imported file replaces only the manually published datasets.
    let answer =
        send_as_operator(&node, "POST", "/api/v1/imports?dry_run=true", TURTLE, &catalogue(3..4))
            .await;
    let report: ImportReport = answer.json();
    assert_eq!((report.created, report.changed), (0, 0));
    assert!(report.warnings.iter().any(|warning| warning.rule == "kept-by-source"));

    // The datasets of a removed source stay published, and count as manually published.
    let answer = send_as_operator(&node, "DELETE", &format!("/api/v1/sources/{a}"), JSON, "").await;
    assert_eq!(answer.status, 200);
    assert_eq!(datasets(&node).await, by_hand + 15);
    let list: SourceList = authorised(&node, "/api/v1/sources").await.json();
    assert_eq!(list.sources.iter().map(|source| &source.id).collect::<Vec<_>>(), [&b]);
}

/// Sends a GET request with the operator's token.
async fn authorised(node: &Node, path: &str) -> super::Answer {
    send_as_operator(node, "GET", path, JSON, "").await
}

#[tokio::test]
async fn source_urls_are_shown_only_with_a_token() {
    let node = empty_node();
    let id = add(&node, "http://ckan.internal.example/dcat").await;
    for path in ["/api/v1/sources".to_owned(), format!("/api/v1/sources/{id}")] {
        assert_eq!(get(&node, &path).await.status, 401, "{path}");
        assert_eq!(authorised(&node, &path).await.status, 200, "{path}");
    }
    for path in ["/metrics", "/sources", "/sources?lang=en", "/api/v1/status"] {
        let shown = get(&node, path).await;
        assert_eq!(shown.status, 200, "{path}");
        assert!(!shown.text().contains("internal"), "{path}");
    }
}

#[tokio::test]
async fn the_page_shows_the_state_of_sources_in_two_languages() {
    let node = empty_node();
    let site = Site::start();
    assert!(get(&node, "/sources").await.text().contains("Webbplatsen har inga källor."));
    site.serve("/dcat", TURTLE, catalogue(0..1_200));
    let id = add(&node, &site.address("/dcat")).await;
    run(&node, &id).await;
    let page = get(&node, "/sources?lang=en").await.text();
    assert!(page.contains("✓ Up to date") && page.contains("1,200"), "{page}");

    site.serve("/dcat", TURTLE, catalogue(0..100));
    run(&node, &id).await;
    let page = get(&node, "/sources").await.text();
    assert!(page.contains("⚠ Misstänkt") && page.contains("försvann på en gång"), "{page}");
    assert!(page.contains("kan personalen godkänna") && page.contains("/share/sources"), "{page}");

    site.raw("/dcat", b"HTTP/1.1 500 Oops\r\nContent-Length: 0\r\n\r\n".to_vec(), false);
    run(&node, &id).await;
    let page = get(&node, "/?lang=en").await.text();
    assert!(page.contains("1 source cannot be read"), "{page}");
    let page = get(&node, "/sources?lang=en").await.text();
    assert!(page.contains("⚠ Cannot be read"), "{page}");
    assert!(!page.contains(&site.url), "{page}");
}

#[tokio::test]
async fn the_node_imports_and_checks_a_url() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/dcat", TURTLE, catalogue(0..3));
    let address: String =
        form_urlencoded::byte_serialize(site.address("/dcat").as_bytes()).collect();
    let path = format!("/api/v1/imports?address={address}");
    let report: ImportReport = send_as_operator(&node, "POST", &path, JSON, "").await.json();
    assert_eq!((report.created, report.datasets), (3, 3));
    let check = format!("/api/v1/check?address={address}");
    assert_eq!(send_as_operator(&node, "POST", &check, JSON, "").await.status, 200);

    site.raw("/dcat", b"HTTP/1.1 500 Oops\r\nContent-Length: 0\r\n\r\n".to_vec(), false);
    let answer = send_as_operator(&node, "POST", &path, JSON, "").await;
    let problem: Problem = answer.json();
    assert_eq!((problem.status, &*problem.problem_type), (502, "/problems/bad-source"));

    // The fixture's node refuses each of these addresses.
    for inside in ["http://169.254.169.254/", "http://localhost:1/", "file:///etc/passwd"] {
        let address: String = form_urlencoded::byte_serialize(inside.as_bytes()).collect();
        let path = format!("/api/v1/imports?address={address}");
        let problem: Problem = send_as_operator(&node, "POST", &path, JSON, "").await.json();
        assert_eq!(problem.status, 422, "{inside}: {}", problem.detail);
    }
}

#[tokio::test]
async fn a_scheduled_run_skips_an_unchanged_source() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/dcat", TURTLE, catalogue(0..3));
    let id = add(&node, &site.address("/dcat")).await;
    run(&node, &id).await;
    // A manual run reads the whole source, while a scheduled run sends a conditional request.
    assert_eq!(run(&node, &id).await.run.outcome, Outcome::TakenIn);
    node.keeper.start();
    let soon = "{\"every_minutes\": 5}";
    let path = format!("/api/v1/sources/{id}");
    assert_eq!(send_as_operator(&node, "PATCH", &path, JSON, soon).await.status, 200);
    assert_eq!(site.asked("/dcat"), 2, "it is not due for minutes");
    // Only a confirmation would make the source due early, and there is nothing to confirm, so it
    // is added again.
    send_as_operator(&node, "DELETE", &path, JSON, "").await;
    add(&node, &site.address("/dcat")).await;
    let read = async {
        while node.keeper.sources().source(&id).unwrap().runs.is_empty() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(std::time::Duration::from_secs(60), read).await.unwrap();
    assert_eq!(site.asked("/dcat"), 3);
    node.stop.cancel();
}

// Replays of catalogue versions: small fixtures, and real catalogues if the corpus is present.

/// Returns the versions of a catalogue, with their names, the oldest first.
fn versions(of: &str) -> Vec<(String, Vec<u8>)> {
    let mut found = Vec::new();
    for folder in corpus::folders() {
        let folder = folder.join("versions");
        let entries = std::fs::read_dir(&folder)
            .unwrap_or_else(|error| panic!("{} cannot be read: {error}", folder.display()));
        for entry in entries {
            let entry = entry.expect("a folder can be read to its end");
            let name = entry.file_name().into_string().expect("catalogues have plain names");
            if name.starts_with(of) {
                found.push((name, std::fs::read(entry.path()).expect("a catalogue can be read")));
            }
        }
    }
    found.sort();
    found
}

/// Replays a series of versions through one source, and returns a summary of each run.
async fn replay(of: &str, media_type: &str) -> String {
    use std::fmt::Write as _;
    let node = empty_node();
    let site = Site::start();
    let mut shown = String::new();
    let mut id = String::new();
    for (name, bytes) in versions(of) {
        site.serve("/dcat", media_type, &bytes);
        if id.is_empty() {
            id = add(&node, &site.address("/dcat")).await;
        }
        let report = run(&node, &id).await;
        let waiting = report.source.waiting.as_ref();
        let error =
            report.run.error.as_ref().map(|error| error.reason.replace(&site.url, "[SITE]"));
        writeln!(
            shown,
            "{name}: {:?} {:?} waiting {:?} {}",
            report.run.outcome,
            counts(&report),
            waiting.map(|waiting| (waiting.records, waiting.suspicion, waiting.held_back)),
            error.unwrap_or_default()
        )
        .unwrap();
    }
    shown
}

#[tokio::test]
async fn a_catalogue_that_grows_and_shrinks_is_replayed() {
    let shown = replay("raknebyran-", "application/rdf+xml").await;
    assert_eq!(
        shown,
        "raknebyran-v01.rdf: TakenIn (2, 0, 0, 0) waiting None \n\
         raknebyran-v02.rdf: TakenIn (9, 0, 0, 2) waiting None \n\
         raknebyran-v03.rdf: TakenIn (0, 1, 0, 3) waiting Some((7, Some(Shrunk), 0)) \n"
    );

    // The real catalogue is replayed only if the corpus is present.
    let shown = replay("SCB-", "application/rdf+xml").await;
    if !shown.is_empty() {
        insta::assert_snapshot!("replay_scb", shown);
    }
}

#[tokio::test]
async fn a_catalogue_without_names_is_replayed() {
    let shown = replay("foremalsbanken-", "application/rdf+xml").await;
    assert_eq!(
        shown,
        "foremalsbanken-v01.rdf: TakenIn (12, 0, 0, 0) waiting None \n\
         foremalsbanken-v02.rdf: TakenIn (1, 1, 1, 10) waiting None \n\
         foremalsbanken-v03.rdf: TakenIn (3, 8, 3, 1) waiting None \n"
    );

    // The real catalogue is replayed only if the corpus is present.
    let shown = replay("RAA-", "application/rdf+xml").await;
    if !shown.is_empty() {
        insta::assert_snapshot!("replay_raa", shown);
    }
}

/// Returns a dataset without a description, which DCAT-AP-SE requires.
fn faulty(number: u32) -> String {
    catalogue([number])
}

/// Returns a dataset with everything that DCAT-AP-SE requires.
fn faultless(number: u32) -> String {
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

#[tokio::test]
async fn a_strict_source_is_refused_for_its_errors_and_withdraws_nothing() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/dcat", TURTLE, faultless(1));
    let address = site.address("/dcat");
    let body = format!("{{\"address\": \"{address}\", \"grace_hours\": 0, \"strict\": true}}");
    let answer = send_as_operator(&node, "POST", "/api/v1/sources", JSON, &body).await;
    let source = answer.json::<Source>();
    assert!(source.strict);
    let id = source.id;
    let report = run(&node, &id).await;
    assert_eq!((counts(&report), report.run.error), ((1, 0, 0, 0), None));

    site.serve("/dcat", TURTLE, faulty(2));
    let report = run(&node, &id).await;
    assert_eq!(report.run.outcome, Outcome::Failed);
    assert_eq!((report.source.state, report.source.failures), (SourceState::Refused, 1));
    let error = report.source.error.clone().unwrap();
    assert!(error.reason.contains("validation found"), "{}", error.reason);
    let found: Vec<&str> = error.findings.iter().map(|finding| &*finding.rule).collect();
    assert_eq!(found, ["dataset-description", "dataset-publisher"]);
    assert_eq!(error.findings[0].line, Some(1));
    assert_eq!(datasets(&node).await, 1, "nothing new, and nothing withdrawn");
    let status = get(&node, "/api/v1/status").await.json::<Status>();
    assert_eq!((status.sources.failing, status.sources.refused), (0, 1));
    let page = get(&node, "/sources?lang=sv").await;
    assert!(page.text().contains("Avvisad"), "{}", page.text());
    assert_eq!(node.sources_again().list(), [report.source], "what is told is written down");

    // The unchanged response is validated again as soon as errors are allowed.
    let path = format!("/api/v1/sources/{id}");
    let lenient: Source =
        send_as_operator(&node, "PATCH", &path, JSON, "{\"strict\": false}").await.json();
    assert!(!lenient.strict);
    let report = run(&node, &id).await;
    assert_eq!((report.run.created, report.source.error), (1, None));
}

#[tokio::test]
async fn an_unchanged_response_is_validated_when_its_source_becomes_strict() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/dcat", TURTLE, faulty(1));
    let id = add(&node, &site.address("/dcat")).await;
    assert_eq!(run(&node, &id).await.run.created, 1);
    let path = format!("/api/v1/sources/{id}");
    send_as_operator(&node, "PATCH", &path, JSON, "{\"strict\": true}").await;
    let report = run(&node, &id).await;
    assert_eq!(report.source.state, SourceState::Refused);
    assert_eq!(datasets(&node).await, 1);
}

#[tokio::test]
async fn a_next_page_in_the_link_header_is_read() {
    let node = empty_node();
    let site = Site::start();
    let body = catalogue(0..2);
    let first = format!(
        "HTTP/1.1 200 OK\r\nLink: </about>; rel=help\r\nLink: </andra sidan>; rel=\"next\"\r\n\
         Content-Length: {}\r\nConnection: close\r\n\r\n{body}",
        body.len()
    );
    site.raw("/dcat", first.into_bytes(), false);
    site.serve("/andra%20sidan", TURTLE, catalogue(2..5));
    let id = add(&node, &site.address("/dcat")).await;
    assert_eq!(counts(&run(&node, &id).await), (5, 0, 0, 0));
}

#[tokio::test]
async fn an_incomplete_harvest_is_shown_until_the_source_is_repaired() {
    let node = empty_node();
    let site = Site::start();
    let (_, record) =
        include_str!("../../../testnet/fuzz/corpus/iso/dataset.xml").split_once("?>").unwrap();
    let id = add(&node, &site.address("/csw?service=CSW")).await;
    let browser = Browser::sign_in(&node).await;
    // A server that cannot sort sends one record in place of another.
    for (second, is_incomplete) in [("000000000001", true), ("000000000002", false)] {
        let response = format!(
            "<GetRecordsResponse xmlns='http://www.opengis.net/cat/csw/2.0.2'>\
             <SearchResults numberOfRecordsMatched='2'>{record}{}</SearchResults>\
             </GetRecordsResponse>",
            record.replace("000000000001", second)
        );
        site.serve("/csw?*", "application/xml", response);
        assert_eq!(run(&node, &id).await.run.created, 1);
        let list = send_as_operator(&node, "GET", "/api/v1/sources", JSON, "").await.text();
        assert_eq!(list.contains("\"incomplete\":true"), is_incomplete, "{list}");
        let page = browser.get("/share/sources?lang=en").await.text();
        assert_eq!(page.contains("did not deliver all its records"), is_incomplete);
    }
}
