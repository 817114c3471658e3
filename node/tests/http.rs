//! Tests of the HTTP server without a network: every endpoint, and every kind of invalid input.

use std::fmt::Write as _;

use axum::Router;
use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use dela_protocol::api::{
    AgencyList, AgencySummary, ChangeKind, DatasetQuality, ImportReport, IndicatorOutcome,
    NodeState, Problem, PublishReport, QualityReport, SearchPage, Status,
};
use dela_protocol::record::Record;
use serde::de::DeserializeOwned;
use tower::ServiceExt as _;

mod answers;
mod availability;
mod browsers;
mod charts;
mod ckan;
mod ckan_search;
mod combined;
mod council;
mod counts;
mod damaged_tables;
mod dataset_page;
mod dataset_state;
mod datastore;
mod described;
mod downloads;
mod earlier_editions;
mod events;
mod expected_members;
mod exploring;
mod face;
mod feed;
mod feeds;
mod figure_cache;
mod figures;
mod file_distributions;
mod files;
mod filters;
mod first_run;
mod fixture;
mod governing;
mod grouped_page;
mod harvest;
mod health;
mod held;
mod hiding;
mod identity_numbers;
mod inbox;
mod insight;
mod integrators;
mod invalid_requests;
mod inventory;
mod jobs;
mod joining;
mod large_files;
mod links;
mod listings;
mod many_files;
mod maps;
mod marks;
mod mcp;
mod member_messages;
mod membership_history;
mod multi_file;
mod network;
mod notes;
mod notices;
mod own_files;
mod own_writes;
mod page_errors;
mod panics;
mod partial_tables;
mod peer_downloads;
mod places;
mod pxweb;
mod quoting;
mod removal;
mod replicas;
mod requests;
mod restrictions;
mod roles;
mod safe_defaults;
mod schema_pages;
mod second_time;
mod share;
mod shares;
mod short_form;
mod sign_on;
mod site;
mod sources;
mod specification_pages;
mod specifications;
mod spellings;
mod staff_networks;
mod strict;
mod suggestions;
mod table_downloads;
mod table_page;
mod table_schemas;
mod tables;
mod uploads;
mod without_sql;

use fixture::{Node, OWN, TOKEN, empty_node, node_with_catalogues};
use invalid_requests::{NO_TYPE, REFUSED};
use requests::{get_with_headers, request_as_operator, request_with_headers};

/// A response with its whole body.
struct Answer {
    status: StatusCode,
    headers: axum::http::HeaderMap,
    body: Vec<u8>,
}

impl Answer {
    fn text(&self) -> String {
        String::from_utf8(self.body.clone()).unwrap()
    }

    fn json<T: DeserializeOwned>(&self) -> T {
        serde_json::from_slice(&self.body)
            .unwrap_or_else(|error| panic!("{error}: {}", self.text()))
    }

    fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }

    /// Formats the status, media type and body for a snapshot. JSON is pretty-printed.
    fn shown(&self) -> String {
        let media_type = self.header("content-type");
        let body = if media_type.ends_with("json") {
            serde_json::to_string_pretty(&self.json::<serde_json::Value>()).unwrap()
        } else {
            self.text()
        };
        let body = body.replace(dela_node::VERSION, "[VERSION]");
        format!("{} {media_type}\n{body}", self.status.as_u16())
    }
}

async fn send(router: &Router, request: Request<Body>) -> Answer {
    let response = router.clone().oneshot(request).await.unwrap();
    let (parts, body) = response.into_parts();
    let body = axum::body::to_bytes(body, usize::MAX).await.unwrap().to_vec();
    Answer { status: parts.status, headers: parts.headers, body }
}

async fn get(node: &Node, path: &str) -> Answer {
    send(&node.router, Request::get(path).body(Body::empty()).unwrap()).await
}

/// Sends a request with a body and the operator's token.
async fn send_as_operator(
    node: &Node,
    method: &str,
    path: &str,
    media_type: &str,
    body: &(impl AsRef<[u8]> + ?Sized),
) -> Answer {
    let request = Request::builder()
        .method(method)
        .uri(path)
        .header(header::AUTHORIZATION, format!("Bearer {TOKEN}"))
        .header(header::CONTENT_TYPE, media_type)
        .body(Body::from(body.as_ref().to_vec()))
        .unwrap();
    send(&node.router, request).await
}

/// Returns the id of a search's only hit.
async fn find_dataset_id(node: &Node, words: &str) -> String {
    let page: SearchPage = get(node, &format!("/api/v1/datasets?q={words}")).await.json();
    assert_eq!(page.total, 1, "{words}");
    page.datasets[0].id.to_string()
}

/// Searches the datasets with this query string.
async fn search_datasets(node: &Node, query: &str) -> SearchPage {
    get(node, &format!("/api/v1/datasets?{query}")).await.json()
}

/// Imports a catalogue as the operator, with this query string.
async fn import_with(node: &Node, query: &str, turtle: &str) -> Answer {
    send_as_operator(node, "POST", &format!("/api/v1/imports?{query}"), "text/turtle", turtle).await
}

async fn import_turtle(node: &Node, turtle: &str) -> Answer {
    send_as_operator(node, "POST", "/api/v1/imports", "text/turtle", turtle).await
}

async fn post_dataset(node: &Node, media_type: &str, description: &str) -> Answer {
    send_as_operator(node, "POST", "/api/v1/datasets", media_type, description).await
}

/// Withdraws one of the node's own datasets. The status must be 200.
async fn withdraw_dataset(node: &Node, id: &str) {
    let answer = request_as_operator(node, "DELETE", &format!("/api/v1/datasets/{id}")).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
}

/// Removes a file from a dataset. The status must be 204.
async fn remove_file(node: &Node, dataset: &str, name: &str) {
    let path = format!("/api/v1/datasets/{dataset}/files?name={name}&trash=false");
    let answer = request_as_operator(node, "DELETE", &path).await;
    assert_eq!(answer.status, StatusCode::NO_CONTENT, "{}", answer.text());
}

/// Saves the schema that the node has inferred for a dataset's table, which confirms it.
async fn confirm_inferred_schema(node: &Node, dataset: &str) {
    let path = format!("/api/v1/datasets/{dataset}/schema");
    let schema = get(node, &path).await.text();
    let answer = send_as_operator(node, "PUT", &path, "application/json", &schema).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
}

/// Returns the number of publications that have reached the driver.
fn publication_count(node: &Node) -> u64 {
    node.world().commands
}

#[track_caller]
fn assert_contains(text: &str, part: &str) {
    assert!(text.contains(part), "{part} is missing from {text}");
}

#[track_caller]
fn assert_lacks(text: &str, part: &str) {
    assert!(!text.contains(part), "{part} is unexpected in {text}");
}

macro_rules! snapshot {
    ($name:literal, $answer:expr) => {
        let shown = $answer.shown();
        insta::with_settings!({ omit_expression => true }, {
            insta::assert_snapshot!($name, shown);
        });
    };
}

#[tokio::test]
async fn the_monitoring_endpoints_describe_a_node_with_two_agencies() {
    let node = node_with_catalogues();

    snapshot!("status", get(&node, "/api/v1/status").await);
    snapshot!("peers", get(&node, "/api/v1/peers").await);
    snapshot!("nodes", get(&node, "/api/v1/nodes").await);
    assert_eq!(get(&node, "/healthz").await.text(), "ok\n");
    assert_eq!(get(&node, "/readyz").await.text(), "ready\n");

    let metrics = get(&node, "/metrics").await.text();
    assert_contains(&metrics, "dela_agencies 2\n");
    assert_contains(&metrics, "path=\"/api/v1/status\"");
}

#[tokio::test]
async fn a_search_can_be_narrowed_and_paged() {
    let node = node_with_catalogues();

    snapshot!("search", get(&node, "/api/v1/datasets?q=luftkvalitet").await);
    assert_search_filters_by_kind(&node).await;
    assert_search_filters_by_agency(&node).await;
    assert_search_continues_on_a_page_without_facets(&node).await;
}

/// The fixture has four datasets, one data service and one catalogue.
async fn assert_search_filters_by_kind(node: &Node) {
    let unfiltered = search_datasets(node, "").await;
    assert_eq!(unfiltered.total, 5, "a catalogue is found where it is asked for");

    let filtered = search_datasets(node, "kind=dataset&kind=data_service").await;
    assert_eq!(filtered.total, 5);
}

/// Each agency has two datasets, and the other agency is late in confirming its catalogue.
async fn assert_search_filters_by_agency(node: &Node) {
    let others = search_datasets(node, &format!("agency={}&kind=dataset", node.other)).await;
    assert_eq!(others.total, 2);
    assert!(others.datasets.iter().all(|hit| hit.provenance.stale));
    assert!(others.datasets.iter().all(|hit| hit.verified));

    let own = search_datasets(node, &format!("agency={}", node.own.short())).await;
    assert_eq!(own.total, 2);
}

/// The fixture gives five hits.
async fn assert_search_continues_on_a_page_without_facets(node: &Node) {
    let first = search_datasets(node, "limit=4").await;
    assert_eq!(first.datasets.len(), 4);

    let second = search_datasets(node, &format!("limit=4&after={}", first.next.unwrap())).await;
    assert_eq!(second.datasets.len(), 1);
    assert_eq!(second.next, None);
    assert!(second.facets.is_empty());
}

#[tokio::test]
async fn a_dataset_is_found_by_any_unambiguous_reference() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "luftkvalitet").await;
    let id_prefix = &id[..9];
    let unique_iri = "https%3A%2F%2Fdata.sjovik.example%2Fbad";
    let iri_used_by_two_agencies = "https%3A%2F%2Fdata.sjovik.example%2Fluft";
    let look_up = async |reference| get(&node, &format!("/api/v1/datasets/{reference}")).await;

    let by_id = look_up(id.as_str()).await;
    snapshot!("dataset", by_id);
    assert_eq!(look_up(id_prefix).await.text(), by_id.text());
    assert_eq!(look_up(unique_iri).await.status, StatusCode::OK);

    assert_eq!(look_up(iri_used_by_two_agencies).await.status, StatusCode::CONFLICT);
    let candidates = search_datasets(&node, "iri=https://data.sjovik.example/luft").await;
    assert_eq!(candidates.total, 2);
}

#[tokio::test]
async fn quality_is_reported_at_every_level() {
    let node = node_with_catalogues();

    assert_a_dataset_scores_the_indicators_that_it_meets(&node).await;
    snapshot!("quality", get(&node, "/api/v1/quality?language=sv").await);
    assert_quality_of_the_agencies_adds_up_to_the_federation(&node).await;

    let agency_page = get(&node, &format!("/quality?agency={}&lang=sv", node.own)).await;
    assert_contains(&agency_page.text(), "Det här ger mest");

    let unknown_agency = get(&node, "/api/v1/quality?agency=00000000").await;
    assert_eq!(unknown_agency.status, 404);
}

async fn assert_a_dataset_scores_the_indicators_that_it_meets(node: &Node) {
    let id = find_dataset_id(node, "luftkvalitet&kind=dataset").await;

    let quality: DatasetQuality = get(node, &format!("/api/v1/datasets/{id}/quality")).await.json();

    let met = quality.indicators.iter().filter(|it| it.outcome == IndicatorOutcome::Met);
    let points_of_met: u32 = met.map(|indicator| indicator.points).sum();
    assert_eq!(quality.points, points_of_met);
    // This is the highest score in the EU's Metadata Quality Assessment.
    assert_eq!(quality.points_max, 405);
}

async fn assert_quality_of_the_agencies_adds_up_to_the_federation(node: &Node) {
    let report_of = async |agency| -> QualityReport {
        get(node, &format!("/api/v1/quality?agency={agency}")).await.json()
    };
    let own = report_of(node.own).await;
    let other = report_of(node.other).await;
    let federation: QualityReport = get(node, "/api/v1/quality").await.json();

    assert_eq!(own.datasets + other.datasets, federation.datasets);
    assert_eq!(own.distributions + other.distributions, federation.distributions);
    for indicator in &federation.indicators {
        let met_in = |report: &QualityReport| {
            report.indicators.iter().find(|it| it.name == indicator.name).unwrap().met
        };
        assert_eq!(met_in(&own) + met_in(&other), indicator.met, "{}", indicator.name);
    }
}

#[tokio::test]
async fn the_proof_and_the_signed_bytes_are_those_of_the_record() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "luftkvalitet").await;

    let proof = get(&node, &format!("/api/v1/datasets/{id}/proof")).await;
    let signed = get(&node, &format!("/api/v1/datasets/{id}/record")).await;

    snapshot!("proof", proof);
    assert_eq!(signed.header("content-type"), "application/cose; cose-type=\"cose-sign1\"");
    let record = Record::decode(signed.body).unwrap();
    assert_eq!(record.entity().to_string(), id);
}

#[tokio::test]
async fn agencies_are_served_with_their_catalogues() {
    let node = node_with_catalogues();
    let own_agency = format!("/api/v1/agencies/{}", node.own);
    let other_catalogue =
        format!("/api/v1/agencies/{}/catalogue?format=turtle", node.other.short());

    snapshot!("agencies", get(&node, "/api/v1/agencies").await);
    assert_two_agencies_fill_two_pages_of_one(&node).await;
    snapshot!("agency", get(&node, &own_agency).await);
    snapshot!("agency_catalogue", get(&node, &other_catalogue).await);

    let own_catalogue = get(&node, "/datasets/dcat").await;
    assert_eq!(own_catalogue.header("content-type"), "application/rdf+xml");
    assert_contains(&own_catalogue.text(), "sjovik.example/luft.csv");
}

async fn assert_two_agencies_fill_two_pages_of_one(node: &Node) {
    let first: AgencyList = get(node, "/api/v1/agencies?limit=1").await.json();
    let next = format!("/api/v1/agencies?limit=1&after={}", first.next.unwrap());

    let second: AgencyList = get(node, &next).await.json();

    assert_eq!(second.agencies.len(), 1);
    assert_eq!(second.next, None);
}

#[tokio::test]
async fn the_same_import_twice_changes_nothing() {
    let node = empty_node();
    let catalogue_and_two_datasets = OWN;
    let first = import_turtle(&node, catalogue_and_two_datasets).await;
    snapshot!("import", first);

    let again: ImportReport = import_turtle(&node, catalogue_and_two_datasets).await.json();

    assert_eq!(again.unchanged, 3);
    assert_eq!(again.created, 0);
    assert_eq!(again.changed, 0);
    assert_eq!(again.withdrawn, 0);
    assert_eq!(again.position, first.json::<ImportReport>().position);
    assert_eq!(publication_count(&node), 1);
}

#[tokio::test]
async fn an_import_withdraws_missing_datasets_and_a_dry_run_only_reports_them() {
    let node = node_with_catalogues();
    import_turtle(&node, OWN).await;
    // Of the three published records, the dataset "Badplatser" gets a new IRI.
    let catalogue = OWN.replace("bad>", "badet>");

    let dry_run: ImportReport = import_with(&node, "dry_run=true", &catalogue).await.json();
    assert_eq!(dry_run.created, 1);
    assert_eq!(dry_run.withdrawn, 1);
    assert_eq!(dry_run.changed, 0);
    assert_eq!(dry_run.unchanged, 2);
    assert_eq!(publication_count(&node), 0);

    let old_id = find_dataset_id(&node, "badplatser").await;
    let real_run: ImportReport = import_turtle(&node, &catalogue).await.json();
    assert_eq!(real_run.changes, dry_run.changes);
    assert_eq!(get(&node, &format!("/api/v1/datasets/{old_id}")).await.status, StatusCode::GONE);

    // The agency's profile is never part of a catalogue file, so it is not withdrawn.
    let agency: AgencySummary = get(&node, &format!("/api/v1/agencies/{}", node.own)).await.json();
    assert_eq!(agency.name, "Sjöviks kommun");
}

#[tokio::test]
async fn import_warnings_are_in_the_requested_language() {
    let node = empty_node();
    let space_in_url = OWN.replace("sjovik.example/luft.csv", "sjovik.example/luft data.csv");
    let line_of_url = 27;

    for (query, message) in [
        ("dry_run=true", "is not a valid IRI"),
        ("dry_run=true&language=sv", "är ingen giltig IRI"),
    ] {
        let report: ImportReport = import_with(&node, query, &space_in_url).await.json();

        let warning = report.warnings.iter().find(|it| it.rule == "iri-characters").unwrap();
        assert_contains(&warning.message, message);
        assert!(!warning.why.is_empty(), "{query}");
        assert_eq!(warning.line, Some(line_of_url), "{query}");
    }
}

/// Returns a catalogue in Turtle with this many datasets.
fn catalogue_of_size(datasets: usize) -> String {
    let dataset = |n| {
        format!(
            "<https://data.sjovik.example/{n}> a <http://www.w3.org/ns/dcat#Dataset> ; \
             <http://purl.org/dc/terms/title> \"{n}\"@sv .\n"
        )
    };
    (0..datasets).map(dataset).collect()
}

#[tokio::test]
async fn a_catalogue_that_shrinks_suspiciously_is_refused_unless_allowed() {
    let node = empty_node();
    let original = import_turtle(&node, &catalogue_of_size(30)).await;
    assert_eq!(original.status, StatusCode::OK);

    // An import is refused if it loses at least 5 datasets and keeps less than 80 %.
    let slightly_smaller = import_turtle(&node, &catalogue_of_size(24)).await;
    assert_eq!(slightly_smaller.status, StatusCode::OK);

    let much_smaller = catalogue_of_size(10);
    let refused = import_turtle(&node, &much_smaller).await;
    snapshot!("shrink", refused);
    assert_eq!(publication_count(&node), 2);

    let dry_run: ImportReport = import_with(&node, "dry_run", &much_smaller).await.json();
    assert_eq!(dry_run.withdrawn, 24 - 10);
    assert_eq!(dry_run.warnings[0].rule, "shrink");

    let allowed = import_with(&node, "allow_shrink=true", &much_smaller).await;
    assert_eq!(allowed.status, StatusCode::OK);
}

#[tokio::test]
async fn a_catalogue_that_loses_its_last_dataset_is_refused_however_small() {
    let node = empty_node();
    let empty = "<https://data.sjovik.example/> a <http://www.w3.org/ns/dcat#Catalog> .\n";
    let dataset = "<https://data.sjovik.example/1> a <http://www.w3.org/ns/dcat#Dataset> .\n";
    let with_dataset = import_turtle(&node, &format!("{empty}{dataset}")).await;
    assert_eq!(with_dataset.status, StatusCode::OK);

    let refused = import_turtle(&node, empty).await;
    assert_eq!(refused.status, StatusCode::CONFLICT);

    let allowed = import_with(&node, "allow_shrink", empty).await;
    assert_eq!(allowed.status, StatusCode::OK);

    let repeated = import_turtle(&node, empty).await;
    assert_eq!(repeated.status, StatusCode::OK, "nothing is left to lose");
}

#[tokio::test]
async fn a_single_dataset_goes_from_publication_to_withdrawal() {
    let node = node_with_catalogues();
    let form = r#"{ "title": [{ "text": "Cykelräkning", "language": "sv" }],
        "description": [{ "text": "Passager per dygn", "language": "sv" }],
        "licence": "CC0-1.0", "theme": ["TRAN"],
        "contact_name": "Trafik", "contact_email": "trafik@sjovik.example",
        "distribution": [{ "access_url": "https://sjovik.example/cykel", "format": "CSV" }] }"#;

    let answer = post_dataset(&node, "application/json", form).await;
    snapshot!("publish", answer);
    let created: PublishReport = answer.json();

    let repeated: PublishReport = post_dataset(&node, "application/json", form).await.json();
    assert_eq!(repeated.change, None);
    assert_eq!(repeated.position, created.position);

    assert_posting_a_known_iri_changes_its_dataset(&node).await;

    let dataset = format!("/api/v1/datasets/{}", created.id);
    let withdrawal =
        request_as_operator(&node, "DELETE", &format!("{dataset}?reason=Ersatt")).await;
    assert_eq!(withdrawal.status, StatusCode::OK);
    let gone: Problem = get(&node, &dataset).await.json();
    assert!(gone.detail.ends_with(": Ersatt"), "{}", gone.detail);
}

async fn assert_posting_a_known_iri_changes_its_dataset(node: &Node) {
    let turtle = "<https://data.sjovik.example/bad> a <http://www.w3.org/ns/dcat#Dataset> ; \
                  <http://purl.org/dc/terms/title> \"Bad\"@sv .";

    let report: PublishReport = post_dataset(node, "text/turtle", turtle).await.json();

    assert_eq!(report.change, Some(ChangeKind::Changed));
}

#[tokio::test]
async fn a_file_is_checked_without_token_and_without_change() {
    let node = node_with_catalogues();
    let request = Request::post("/api/v1/check").body(Body::from(OWN)).unwrap();

    snapshot!("check", send(&node.router, request).await);
    assert_eq!(publication_count(&node), 0);
}

#[tokio::test]
async fn nothing_is_published_or_exported_during_recovery() {
    let node = node_with_catalogues();
    node.world().recover();

    let import = import_turtle(&node, OWN).await;
    snapshot!("recovering", import);
    assert!(!import.header("retry-after").is_empty());

    let export = get(&node, "/datasets/dcat").await;
    assert_eq!(export.status, StatusCode::SERVICE_UNAVAILABLE);

    let status: Status = get(&node, "/api/v1/status").await.json();
    assert_eq!(status.state, NodeState::Recovering);
}

/// Every endpoint with every kind of input it must refuse.
#[tokio::test]
async fn wrong_input_gives_a_problem_with_a_hint() {
    let node = node_with_catalogues();
    let own_id = find_dataset_id(&node, "luftkvalitet").await;
    let other_agencys_id = find_dataset_id(&node, "vattenfl").await;
    let too_long_reason = "x".repeat(1_001);
    let invalid_withdrawals = [
        format!("/api/v1/datasets/{other_agencys_id}"),
        format!("/api/v1/datasets/{own_id}?reason={too_long_reason}"),
    ];

    let mut refusals = String::new();
    for (method, path, media_type, body) in REFUSED {
        refusals += &expect_refusal(&node, method, path, media_type, body).await;
    }
    for path in invalid_withdrawals {
        refusals += &expect_refusal(&node, "DELETE", &path, NO_TYPE, "").await;
    }

    insta::with_settings!({ omit_expression => true }, {
        insta::assert_snapshot!("wrong_input", refusals);
    });
    assert_eq!(publication_count(&node), 1, "only the dataset over quota reaches the driver");
}

/// Sends a request that must give a problem with a hint, and formats both for a snapshot.
async fn expect_refusal(
    node: &Node,
    method: &str,
    path: &str,
    media_type: &str,
    body: &str,
) -> String {
    let path = path.replace('å', "%C3%A5").replace('ä', "%C3%A4");
    let answer = send_as_operator(node, method, &path, media_type, body).await;
    let request = format!("{method} {path}");
    assert!(answer.status.is_client_error(), "{request}: {}", answer.status);
    assert_eq!(answer.header("content-type"), "application/problem+json", "{request}");
    if answer.status == StatusCode::METHOD_NOT_ALLOWED {
        assert!(!answer.header("allow").is_empty(), "{request}");
    }

    let Problem { status, problem_type, detail, line, hint, .. } = answer.json();
    assert_eq!(status, answer.status.as_u16());
    let line = line.map_or(String::new(), |line| format!(" (line {line})"));
    let hint = hint.unwrap_or_else(|| panic!("{request}: no hint"));
    format!("{request:.70}\n  {status} {problem_type}{line}\n  {detail}\n  hint: {hint}\n")
}

#[tokio::test]
async fn wrong_headers_give_a_problem_with_a_hint() {
    let node = node_with_catalogues();

    let mut refusals = String::new();
    for (method, path, name, value) in [
        ("POST", "/api/v1/imports", "x-nothing", ""),
        ("DELETE", "/api/v1/datasets/00000000", "authorization", "Bearer fel"),
        ("POST", "/api/v1/datasets", "authorization", "Basic aGVtbGln"),
        ("GET", "/api/v1/status", "host", "ondskan.example:4800"),
        ("GET", "/datasets/dcat", "accept", "image/png"),
        ("GET", "/dataset/00000000", "accept", "image/png"),
        ("GET", "/api/v1/events", "last-event-id", "x"),
    ] {
        let answer = request_with_headers(&node, method, path, &[(name, value)]).await;
        writeln!(refusals, "{method} {path} {name}: {value}").unwrap();
        refusals += &format_problem_with_hint(&answer);
    }
    insta::with_settings!({ omit_expression => true }, {
        insta::assert_snapshot!("wrong_headers", refusals);
    });

    assert_the_configured_host_is_accepted(&node).await;
    assert_a_huge_content_length_is_refused(&node).await;
}

fn format_problem_with_hint(answer: &Answer) -> String {
    let Problem { status, problem_type, detail, hint, .. } = answer.json();
    format!("  {status} {problem_type}\n  {detail}\n  hint: {}\n", hint.unwrap())
}

async fn assert_the_configured_host_is_accepted(node: &Node) {
    let answer = get_with_headers(node, "/api/v1/status", &[("host", "data.example.org:80")]).await;
    assert_eq!(answer.status, StatusCode::OK);
}

async fn assert_a_huge_content_length_is_refused(node: &Node) {
    let bearer = format!("Bearer {TOKEN}");
    let headers = [("authorization", bearer.as_str()), ("content-length", "99999999999")];
    let answer = request_with_headers(node, "POST", "/api/v1/imports", &headers).await;
    assert_eq!(answer.status, StatusCode::PAYLOAD_TOO_LARGE);
}

#[test]
fn the_description_of_the_api_is_current() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/openapi.json");
    let generated = dela_node::http::api_description().to_pretty_json().unwrap() + "\n";
    if std::env::var_os("DELA_UPDATE").is_some() {
        std::fs::write(path, &generated).unwrap();
    }

    let committed = std::fs::read_to_string(path).unwrap_or_default();

    assert!(
        committed == generated,
        "docs/reference/openapi.json is not current: run DELA_UPDATE=1 scripts/test -p \
         dela-node description_of_the_api"
    );
}
