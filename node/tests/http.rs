//! Tests of the HTTP server without a network: every endpoint, and every kind of invalid input.

use axum::Router;
use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use dela_protocol::api::{
    DatasetQuality, ImportReport, IndicatorOutcome, Problem, PublishReport, QualityReport,
    SearchPage,
};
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
    body: &str,
) -> Answer {
    let request = Request::builder()
        .method(method)
        .uri(path)
        .header(header::AUTHORIZATION, format!("Bearer {TOKEN}"))
        .header(header::CONTENT_TYPE, media_type)
        .body(Body::from(body.to_owned()))
        .unwrap();
    send(&node.router, request).await
}

/// Returns the id of a search's only hit.
async fn find_dataset_id(node: &Node, words: &str) -> String {
    let page: SearchPage = get(node, &format!("/api/v1/datasets?q={words}")).await.json();
    assert_eq!(page.total, 1, "{words}");
    page.datasets[0].id.to_string()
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
async fn the_status_describes_the_node() {
    let node = node_with_catalogues();
    snapshot!("status", get(&node, "/api/v1/status").await);
    snapshot!("peers", get(&node, "/api/v1/peers").await);
    snapshot!("nodes", get(&node, "/api/v1/nodes").await);
    assert_eq!(get(&node, "/healthz").await.text(), "ok\n");
    assert_eq!(get(&node, "/readyz").await.text(), "ready\n");
    let metrics = get(&node, "/metrics").await.text();
    assert!(metrics.contains("dela_agencies 2\n"), "{metrics}");
    assert!(metrics.contains("path=\"/api/v1/status\""), "{metrics}");
}

#[tokio::test]
async fn a_search_has_facets_filters_and_pages() {
    let node = node_with_catalogues();
    snapshot!("search", get(&node, "/api/v1/datasets?q=luftkvalitet").await);

    // The fixture has four datasets, one data service and one catalogue.
    let all: SearchPage = get(&node, "/api/v1/datasets").await.json();
    assert_eq!(all.total, 5, "a catalogue is found where it is asked for");

    // The other agency has two datasets, and is late in confirming its catalogue.
    let path = format!("/api/v1/datasets?agency={}&kind=dataset", node.other);
    let filtered: SearchPage = get(&node, &path).await.json();
    assert_eq!(filtered.total, 2);
    assert!(filtered.datasets.iter().all(|hit| hit.provenance.stale && hit.verified));
    let path = format!("/api/v1/datasets?agency={}", node.own.short());
    assert_eq!(get(&node, &path).await.json::<SearchPage>().total, 2);
    assert_eq!(
        get(&node, "/api/v1/datasets?kind=dataset&kind=data_service")
            .await
            .json::<SearchPage>()
            .total,
        5
    );

    // The five hits fill one page of four, and only the first page has facets.
    let first: SearchPage = get(&node, "/api/v1/datasets?limit=4").await.json();
    let next = first.next.unwrap();
    let second: SearchPage =
        get(&node, &format!("/api/v1/datasets?limit=4&after={next}")).await.json();
    assert_eq!((first.datasets.len(), second.datasets.len(), second.next), (4, 1, None));
    assert!(second.facets.is_empty());
}

#[tokio::test]
async fn a_dataset_is_found_by_id_by_id_prefix_and_by_iri() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "luftkvalitet").await;
    let whole = get(&node, &format!("/api/v1/datasets/{id}")).await;
    snapshot!("dataset", whole);

    let short = get(&node, &format!("/api/v1/datasets/{}", &id[..9])).await;
    assert_eq!(short.text(), whole.text());
    let iri = "https%3A%2F%2Fdata.sjovik.example%2Fbad";
    let by_iri = get(&node, &format!("/api/v1/datasets/{iri}")).await;
    assert_eq!(by_iri.status, StatusCode::OK);

    // Two agencies describe a dataset with the same IRI.
    let both: SearchPage =
        get(&node, "/api/v1/datasets?iri=https://data.sjovik.example/luft").await.json();
    assert_eq!(both.total, 2);
    let ambiguous = get(&node, "/api/v1/datasets/https%3A%2F%2Fdata.sjovik.example%2Fluft").await;
    assert_eq!(ambiguous.status, StatusCode::CONFLICT);
}

#[tokio::test]
async fn quality_scores_are_reported_for_a_dataset_an_agency_and_the_federation() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "luftkvalitet&kind=dataset").await;
    let one: DatasetQuality = get(&node, &format!("/api/v1/datasets/{id}/quality")).await.json();
    let met = one.indicators.iter().filter(|one| one.outcome == IndicatorOutcome::Met);
    assert_eq!(one.points, met.map(|one| one.points).sum::<u32>());
    // This is the highest score in the EU's Metadata Quality Assessment.
    assert_eq!(one.points_max, 405);
    snapshot!("quality", get(&node, "/api/v1/quality?language=sv").await);

    // The figures of the two agencies add up to those of the federation.
    let own: QualityReport =
        get(&node, &format!("/api/v1/quality?agency={}", node.own)).await.json();
    let other: QualityReport =
        get(&node, &format!("/api/v1/quality?agency={}", node.other)).await.json();
    let all: QualityReport = get(&node, "/api/v1/quality").await.json();
    assert_eq!(own.datasets + other.datasets, all.datasets);
    assert_eq!(own.distributions + other.distributions, all.distributions);
    for (name, score) in all.indicators.iter().map(|one| (&one.name, one)) {
        let of = |report: &QualityReport| {
            report.indicators.iter().find(|one| one.name == *name).unwrap().met
        };
        assert_eq!(of(&own) + of(&other), score.met, "{name}");
    }

    let page = get(&node, &format!("/quality?agency={}&lang=sv", node.own)).await.text();
    assert!(page.contains("Det här ger mest"), "{page}");
    assert_eq!(get(&node, "/api/v1/quality?agency=00000000").await.status, 404);
}

#[tokio::test]
async fn the_proof_and_the_signed_bytes_are_those_of_the_record() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "luftkvalitet").await;
    snapshot!("proof", get(&node, &format!("/api/v1/datasets/{id}/proof")).await);
    let record = get(&node, &format!("/api/v1/datasets/{id}/record")).await;
    assert_eq!(record.header("content-type"), "application/cose; cose-type=\"cose-sign1\"");
    let record = dela_protocol::record::Record::decode(record.body).unwrap();
    assert_eq!(record.entity().to_string(), id);
}

#[tokio::test]
async fn agencies_are_listed_and_their_catalogues_exported() {
    let node = node_with_catalogues();
    snapshot!("agencies", get(&node, "/api/v1/agencies").await);

    let first: dela_protocol::api::AgencyList = get(&node, "/api/v1/agencies?limit=1").await.json();
    let next = first.next.unwrap();
    let second: dela_protocol::api::AgencyList =
        get(&node, &format!("/api/v1/agencies?limit=1&after={next}")).await.json();
    assert_eq!(second.agencies.len(), 1);
    assert_eq!(second.next, None);

    snapshot!("agency", get(&node, &format!("/api/v1/agencies/{}", node.own)).await);
    let path = format!("/api/v1/agencies/{}/catalogue?format=turtle", node.other.short());
    snapshot!("agency_catalogue", get(&node, &path).await);
    let own = get(&node, "/datasets/dcat").await;
    assert_eq!(own.header("content-type"), "application/rdf+xml");
    assert!(
        own.text().contains("https://data.sjovik.example/luft.csv")
            || own.text().contains("sjovik.example/luft.csv")
    );
}

#[tokio::test]
async fn the_same_import_twice_changes_nothing() {
    let node = empty_node();
    let first = send_as_operator(&node, "POST", "/api/v1/imports", "text/turtle", OWN).await;
    snapshot!("import", first);

    // The file has three records: the catalogue and two datasets.
    let again: ImportReport =
        send_as_operator(&node, "POST", "/api/v1/imports", "text/turtle", OWN).await.json();
    assert_eq!((again.created, again.changed, again.withdrawn, again.unchanged), (0, 0, 0, 3));
    assert_eq!(again.position, first.json::<ImportReport>().position);
    assert_eq!(node.world().commands, 1);
}

#[tokio::test]
async fn an_import_withdraws_missing_datasets_and_a_dry_run_only_reports_them() {
    let node = node_with_catalogues();
    // One dataset gets a new IRI, so it counts as one created and one withdrawn.
    let smaller = OWN.replace("bad>", "badet>");
    let dry: ImportReport =
        send_as_operator(&node, "POST", "/api/v1/imports?dry_run=true", "text/turtle", &smaller)
            .await
            .json();
    assert_eq!((dry.created, dry.changed, dry.withdrawn, dry.unchanged), (1, 0, 1, 2));
    assert_eq!(node.world().commands, 0);

    let id = find_dataset_id(&node, "badplatser").await;
    let done: ImportReport =
        send_as_operator(&node, "POST", "/api/v1/imports", "text/turtle", &smaller).await.json();
    assert_eq!(done.changes, dry.changes);
    let gone = get(&node, &format!("/api/v1/datasets/{id}")).await;
    assert_eq!(gone.status, StatusCode::GONE);

    // The profile is not part of the file, so it is not withdrawn.
    let agency: dela_protocol::api::AgencySummary =
        get(&node, &format!("/api/v1/agencies/{}", node.own)).await.json();
    assert_eq!(agency.name, "Sjöviks kommun");
}

#[tokio::test]
async fn import_warnings_are_in_the_requested_language() {
    let node = empty_node();
    let bad = OWN.replace("sjovik.example/luft.csv", "sjovik.example/luft data.csv");
    let noticed = async |query: &str| {
        let path = format!("/api/v1/imports?dry_run=true{query}");
        let report: ImportReport =
            send_as_operator(&node, "POST", &path, "text/turtle", &bad).await.json();
        let found = report.warnings.into_iter().find(|found| found.rule == "iri-characters");
        found.expect("an IRI has a space in it")
    };
    let english = noticed("").await;
    let swedish = noticed("&language=sv").await;
    assert!(english.message.contains("is not a valid IRI"), "{english:?}");
    assert!(swedish.message.contains("är ingen giltig IRI"), "{swedish:?}");
    assert!(!english.why.is_empty() && !swedish.why.is_empty());
    // The download URL is on line 27 of `own.ttl`.
    assert_eq!((english.line, swedish.line), (Some(27), Some(27)));
}

#[tokio::test]
async fn a_catalogue_that_shrinks_suspiciously_is_refused_unless_allowed() {
    let node = empty_node();
    let many = |count: usize| {
        let each = |n| {
            format!(
                "<https://data.sjovik.example/{n}> a <http://www.w3.org/ns/dcat#Dataset> ; \
                 <http://purl.org/dc/terms/title> \"{n}\"@sv .\n"
            )
        };
        (0..count).map(each).collect::<String>()
    };
    let status = async |count, query: &str| {
        let path = format!("/api/v1/imports{query}");
        send_as_operator(&node, "POST", &path, "text/turtle", &many(count)).await
    };

    // An import is refused if it loses at least 5 datasets and keeps less than 80 %.
    assert_eq!(status(30, "").await.status, StatusCode::OK);
    assert_eq!(status(24, "").await.status, StatusCode::OK);
    let refused = status(10, "").await;
    snapshot!("shrink", refused);
    assert_eq!(node.world().commands, 2);

    let dry: ImportReport = status(10, "?dry_run").await.json();
    assert_eq!((dry.withdrawn, dry.warnings[0].rule.as_str()), (14, "shrink"));
    assert_eq!(status(10, "?allow_shrink=true").await.status, StatusCode::OK);
}

#[tokio::test]
async fn a_catalogue_that_loses_its_last_dataset_is_refused_however_small() {
    let node = empty_node();
    let catalogue = "<https://data.sjovik.example/> a <http://www.w3.org/ns/dcat#Catalog> .\n";
    let dataset = "<https://data.sjovik.example/1> a <http://www.w3.org/ns/dcat#Dataset> .\n";
    let import = async |file: &str, query: &str| {
        let path = format!("/api/v1/imports{query}");
        send_as_operator(&node, "POST", &path, "text/turtle", file).await.status
    };
    assert_eq!(import(&[catalogue, dataset].concat(), "").await, StatusCode::OK);
    assert_eq!(import(catalogue, "").await, StatusCode::CONFLICT);
    assert_eq!(import(catalogue, "?allow_shrink").await, StatusCode::OK);
    assert_eq!(import(catalogue, "").await, StatusCode::OK, "nothing is left to lose");
}

#[tokio::test]
async fn one_dataset_is_published_changed_and_withdrawn() {
    let node = node_with_catalogues();
    let form = r#"{ "title": [{ "text": "Cykelräkning", "language": "sv" }],
        "description": [{ "text": "Passager per dygn", "language": "sv" }],
        "licence": "CC0-1.0", "theme": ["TRAN"],
        "contact_name": "Trafik", "contact_email": "trafik@sjovik.example",
        "distribution": [{ "access_url": "https://sjovik.example/cykel", "format": "CSV" }] }"#;
    let created =
        send_as_operator(&node, "POST", "/api/v1/datasets", "application/json", form).await;
    snapshot!("publish", created);
    let created: PublishReport = created.json();

    // The same form again changes nothing.
    let again: PublishReport =
        send_as_operator(&node, "POST", "/api/v1/datasets", "application/json", form).await.json();
    assert_eq!((again.change, again.position), (None, created.position));

    // The fixture already has a dataset with this IRI.
    let turtle = "<https://data.sjovik.example/bad> a <http://www.w3.org/ns/dcat#Dataset> ; \
                  <http://purl.org/dc/terms/title> \"Bad\"@sv .";
    let changed: PublishReport =
        send_as_operator(&node, "POST", "/api/v1/datasets", "text/turtle", turtle).await.json();
    assert_eq!(changed.change, Some(dela_protocol::api::ChangeKind::Changed));

    let path = format!("/api/v1/datasets/{}?reason=Ersatt", created.id);
    let withdrawn = send_as_operator(&node, "DELETE", &path, "text/plain", "").await;
    assert_eq!(withdrawn.status, StatusCode::OK);
    let path = format!("/api/v1/datasets/{}", created.id);
    let problem: Problem = get(&node, &path).await.json();
    assert!(problem.detail.ends_with(": Ersatt"), "{}", problem.detail);
}

#[tokio::test]
async fn a_file_is_checked_without_token_and_without_change() {
    let node = node_with_catalogues();
    let request = Request::post("/api/v1/check").body(Body::from(OWN)).unwrap();
    snapshot!("check", send(&node.router, request).await);
    assert_eq!(node.world().commands, 0);
}

#[tokio::test]
async fn nothing_is_published_or_exported_during_recovery() {
    let node = node_with_catalogues();
    node.world().recover();
    let import = send_as_operator(&node, "POST", "/api/v1/imports", "text/turtle", OWN).await;
    snapshot!("recovering", import);
    assert!(!import.header("retry-after").is_empty());
    assert_eq!(get(&node, "/datasets/dcat").await.status, StatusCode::SERVICE_UNAVAILABLE);
    let status: dela_protocol::api::Status = get(&node, "/api/v1/status").await.json();
    assert_eq!(status.state, dela_protocol::api::NodeState::Recovering);
}

/// Every endpoint with every kind of input it must refuse.
#[tokio::test]
async fn wrong_input_gives_a_problem_with_a_hint() {
    let node = node_with_catalogues();
    let own = find_dataset_id(&node, "luftkvalitet").await;
    // This finds a dataset of the other agency, which this node may not withdraw.
    let other = find_dataset_id(&node, "vattenfl").await;
    let foreign = format!("/api/v1/datasets/{other}");
    // A reason may have at most 1,000 characters.
    let long_reason = format!("/api/v1/datasets/{own}?reason={}", "x".repeat(1_001));
    let of_this_node =
        [("DELETE", foreign.as_str(), NO_TYPE, ""), ("DELETE", long_reason.as_str(), NO_TYPE, "")];

    let mut responses: Vec<String> = Vec::new();
    for (method, path, media_type, body) in REFUSED.iter().chain(&of_this_node) {
        let path = path.replace('å', "%C3%A5").replace('ä', "%C3%A4");
        let answer = send_as_operator(&node, method, &path, media_type, body).await;
        let what = format!("{method} {path}");
        assert!(answer.status.is_client_error(), "{what}: {}", answer.status);
        assert_eq!(answer.header("content-type"), "application/problem+json", "{what}");

        let problem: Problem = answer.json();
        assert_eq!(problem.status, answer.status.as_u16());
        if answer.status == StatusCode::METHOD_NOT_ALLOWED {
            assert!(!answer.header("allow").is_empty(), "{what}");
        }

        let line = problem.line.map_or(String::new(), |line| format!(" (line {line})"));
        let hint = problem.hint.unwrap_or_else(|| panic!("{what}: no hint"));
        let shown: String = what.chars().take(70).collect();
        let Problem { status, problem_type, detail, .. } = problem;
        responses.push(format!(
            "{shown}\n  {status} {problem_type}{line}\n  {detail}\n  hint: {hint}\n"
        ));
    }

    insta::with_settings!({ omit_expression => true }, {
        insta::assert_snapshot!("wrong_input", responses.concat());
    });
    assert_eq!(node.world().commands, 1, "only the one the driver refuses");
}

#[tokio::test]
async fn wrong_headers_give_a_problem_with_a_hint() {
    let node = node_with_catalogues();
    let mut responses: Vec<String> = Vec::new();
    for (method, path, name, value) in [
        ("POST", "/api/v1/imports", "x-nothing", ""),
        ("DELETE", "/api/v1/datasets/00000000", "authorization", "Bearer fel"),
        ("POST", "/api/v1/datasets", "authorization", "Basic aGVtbGln"),
        ("GET", "/api/v1/status", "host", "ondskan.example:4800"),
        ("GET", "/datasets/dcat", "accept", "image/png"),
        ("GET", "/dataset/00000000", "accept", "image/png"),
        ("GET", "/api/v1/events", "last-event-id", "x"),
    ] {
        let request = Request::builder().method(method).uri(path).header(name, value);
        let answer = send(&node.router, request.body(Body::empty()).unwrap()).await;
        let problem: Problem = answer.json();
        let Problem { status, problem_type, detail, hint, .. } = problem;
        let hint = hint.unwrap();
        responses.push(format!(
            "{method} {path} {name}: {value}\n  {status} {problem_type}\n  {detail}\n  hint: {hint}\n"
        ));
    }

    insta::with_settings!({ omit_expression => true }, {
        insta::assert_snapshot!("wrong_headers", responses.concat());
    });

    // The fixture allows this host name.
    let named = Request::get("/api/v1/status").header("host", "data.example.org:80");
    let answer = send(&node.router, named.body(Body::empty()).unwrap()).await;
    assert_eq!(answer.status, StatusCode::OK);

    let long = Request::post("/api/v1/imports")
        .header(header::AUTHORIZATION, format!("Bearer {TOKEN}"))
        .header(header::CONTENT_LENGTH, "99999999999");
    let answer = send(&node.router, long.body(Body::empty()).unwrap()).await;
    assert_eq!(answer.status, StatusCode::PAYLOAD_TOO_LARGE);
}

#[test]
fn the_description_of_the_api_is_current() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/openapi.json");
    let current = dela_node::http::api_description().to_pretty_json().unwrap() + "\n";
    if std::env::var_os("DELA_UPDATE").is_some() {
        std::fs::write(path, &current).unwrap();
    }
    let written = std::fs::read_to_string(path).unwrap_or_default();
    assert!(
        written == current,
        "docs/reference/openapi.json is not current: run DELA_UPDATE=1 scripts/test -p \
         dela-node description_of_the_api"
    );
}
