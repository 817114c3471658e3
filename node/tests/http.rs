//! Tests of the HTTP server without a network: every endpoint, and every kind of invalid input.

use axum::Router;
use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use dela_node::http::ClientAddress;
use dela_protocol::api::{
    DatasetQuality, ImportReport, IndicatorOutcome, Problem, PublishReport, QualityReport,
    SearchPage,
};
use futures::StreamExt as _;
use serde::de::DeserializeOwned;
use tower::ServiceExt as _;

mod answers;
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

use fixture::{Node, OWN, TOKEN, empty_node, node_with_catalogues, node_without_search};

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
async fn a_dataset_is_returned_in_the_format_that_the_client_accepts() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "luftkvalitet").await;
    for (extension, media_type) in [
        ("ttl", "text/turtle; charset=utf-8"),
        ("rdf", "application/rdf+xml"),
        ("jsonld", "application/ld+json"),
        ("nt", "application/n-triples"),
    ] {
        let answer = get(&node, &format!("/dataset/{id}.{extension}")).await;
        assert_eq!((answer.status, answer.header("content-type")), (StatusCode::OK, media_type));
        assert_eq!(answer.header("access-control-allow-origin"), "*");
    }

    // Without an extension, the `Accept` header decides, and the default is HTML.
    let request = Request::get(format!("/dataset/{id}"))
        .header(header::ACCEPT, "text/turtle")
        .body(Body::empty())
        .unwrap();
    let answer = send(&node.router, request).await;
    assert_eq!(answer.header("content-type"), "text/turtle; charset=utf-8");
    let page = get(&node, &format!("/dataset/{id}")).await;
    assert_eq!(page.header("content-type"), "text/html; charset=utf-8");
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

#[tokio::test]
async fn a_node_that_lost_its_store_reports_that_instead_of_empty_results() {
    let node = empty_node();
    node.world().recover();
    let of_own = format!("/api/v1/agencies/{}", node.own);
    let away = [
        "/readyz",
        "/api/v1/datasets",
        "/api/v1/datasets?q=luft",
        "/api/v1/datasets?iri=urn:x:7",
        "/api/v1/datasets/urn:x:7",
        "/api/v1/datasets/0123456789abcdef",
        "/api/v1/agencies",
        &of_own,
        "/datasets/dcat",
        "/dataset/0123456789abcdef.ttl",
    ];
    for path in away {
        let answer = get(&node, path).await;
        assert_eq!(answer.status, StatusCode::SERVICE_UNAVAILABLE, "{path}");
        assert!(!answer.header("retry-after").is_empty(), "{path}");
        let problem: Problem = answer.json();
        assert_eq!(problem.problem_type, "/problems/recovering", "{path}");
    }

    // The start page is unavailable too, but monitoring still works.
    assert_eq!(get(&node, "/").await.status, StatusCode::SERVICE_UNAVAILABLE);
    assert_eq!(get(&node, "/healthz").await.status, StatusCode::OK);
    assert_eq!(get(&node, "/metrics").await.status, StatusCode::OK);
}

#[tokio::test]
async fn an_incomplete_search_index_is_never_served() {
    let node = node_without_search(8);
    for path in ["/api/v1/datasets", "/api/v1/datasets?q=luft", "/api/v1/agencies", "/readyz"] {
        let answer = get(&node, path).await;
        assert_eq!(answer.status, StatusCode::SERVICE_UNAVAILABLE, "{path}");
        assert!(!answer.header("retry-after").is_empty(), "{path}");
        let problem: Problem = answer.json();
        assert!(problem.detail.contains("8 changes remain"), "{}", problem.detail);
    }
    let page = get(&node, "/").await;
    assert_eq!(page.status, StatusCode::SERVICE_UNAVAILABLE);

    // Requests that do not need the search index are served.
    let status: dela_protocol::api::Status = get(&node, "/api/v1/status").await.json();
    assert_eq!(status.state, dela_protocol::api::NodeState::CatchingUp);
    let one = get(&node, "/api/v1/datasets/urn:x:7").await;
    assert_eq!(one.status, StatusCode::OK);

    // A node that was ready stays ready when its index lags behind new records.
    let ready = node_without_search(0);
    assert_eq!(get(&ready, "/readyz").await.status, StatusCode::OK);
    ready
        .world
        .lock()
        .unwrap()
        .other_publishes("<urn:x:9> a <http://www.w3.org/ns/dcat#Dataset> .");
    assert_eq!(get(&ready, "/readyz").await.status, StatusCode::OK);
}

#[tokio::test]
async fn the_token_path_is_shown_only_to_local_clients() {
    let node = node_with_catalogues();
    let ask = async |address: &str, proxied: bool| {
        let mut request = Request::get("/api/v1/token-file");
        if proxied {
            request = request.header("x-forwarded-for", "192.0.2.7");
        }
        let mut request = request.body(Body::empty()).unwrap();
        request.extensions_mut().insert(ClientAddress(address.parse().unwrap()));
        send(&node.router, request).await
    };
    let local = ask("127.0.0.1:50000", false).await;
    assert_eq!(local.text(), r#"{"path":"/var/lib/dela/token"}"#);
    assert_eq!(local.header("access-control-allow-origin"), "");
    assert_eq!(ask("127.0.0.1:50000", true).await.status, StatusCode::FORBIDDEN);
    assert_eq!(ask("192.0.2.7:50000", false).await.status, StatusCode::FORBIDDEN);
}

#[tokio::test]
async fn events_are_followed_from_any_number_and_end_when_the_node_stops() {
    let node = node_with_catalogues();
    let number = |change| node.app.index.reader().event_number(change);
    let id = |change| format!("id: {}\n", number(change));

    // Changes 1 to 4 are the own agency's records, and 5 to 8 are the other agency's.
    let request = Request::get(format!("/api/v1/events?after={}", number(4)))
        .header(header::ACCEPT, "text/event-stream")
        .body(Body::empty())
        .unwrap();
    let response = node.router.clone().oneshot(request).await.unwrap();
    assert_eq!(response.status(), StatusCode::OK);
    let mut stream = response.into_body().into_data_stream();
    let mut seen = String::new();
    while !seen.contains(&id(8)) {
        seen.push_str(core::str::from_utf8(&stream.next().await.unwrap().unwrap()).unwrap());
    }
    // There are four changes, but the agency's profile produces no event.
    assert_eq!(seen.matches("event: published\n").count(), 3, "{seen}");

    // The open stream also gets later events.
    let new = "<https://data.alvar.example/ny> a <http://www.w3.org/ns/dcat#Dataset> ; \
               <http://purl.org/dc/terms/title> \"Ny\"@sv .";
    node.world().other_publishes(new);
    let next = stream.next().await.unwrap().unwrap();
    let next = core::str::from_utf8(&next).unwrap();
    assert!(next.contains(&id(9)) && next.contains("\"title\":\"Ny\""), "{next}");

    node.stop.cancel();
    assert!(stream.next().await.is_none());
}

#[tokio::test]
async fn an_event_number_from_a_lost_log_is_gone() {
    let node = node_with_catalogues();
    // The fixture's log ends with change 8.
    let newest = format!("the newest is {}", node.app.index.reader().event_number(8));
    for path in ["/api/v1/events?after=9", "/api/v1/events?after=18446744073709551615"] {
        let answer = get(&node, path).await;
        assert_eq!(answer.status, StatusCode::GONE, "{path}");
        let problem: Problem = answer.json();
        assert!(problem.detail.contains(&newest), "{}", problem.detail);
    }
}

#[tokio::test]
async fn head_requests_work_and_other_sites_may_read_but_not_write() {
    let node = node_with_catalogues();
    for path in ["/api/v1/status", "/", "/datasets/dcat", "/metrics", "/style.css"] {
        let head = send(&node.router, Request::head(path).body(Body::empty()).unwrap()).await;
        assert_eq!((head.status, head.body.len()), (StatusCode::OK, 0), "{path}");
        assert_eq!(head.header("x-content-type-options"), "nosniff", "{path}");
    }

    assert_eq!(get(&node, "/api/v1/status").await.header("access-control-allow-origin"), "*");
    let import =
        send_as_operator(&node, "POST", "/api/v1/imports?dry_run", "text/turtle", OWN).await;
    assert_eq!(import.header("access-control-allow-origin"), "");
    let page = get(&node, "/").await;
    assert!(page.header("content-security-policy").starts_with("default-src 'none'"));
}

#[tokio::test]
async fn the_web_ui_has_two_languages_and_runs_no_foreign_scripts() {
    let node = node_with_catalogues();
    let swedish = get(&node, "/search").await.text();
    assert!(swedish.contains("<html lang=\"sv\">") && swedish.contains("Luftkvalitet i realtid"));
    let english = get(&node, "/search?lang=en&q=air").await.text();
    assert!(
        english.contains("<html lang=\"en\">")
            && english.contains("<mark>Air</mark> quality in real time")
    );

    // One of this dataset's distributions has a `javascript:` URL.
    let id = find_dataset_id(&node, "luftkvalitet").await;
    let dataset = get(&node, &format!("/dataset/{id}?lang=sv")).await.text();
    assert!(dataset.contains("Tekniska uppgifter"));
    assert!(!dataset.contains("href=\"javascript:"));
    assert!(dataset.contains("<code>javascript:alert(1)</code>"));

    // This dataset's title contains HTML.
    let id = find_dataset_id(&node, "badplatser").await;
    let hostile = get(&node, &format!("/dataset/{id}")).await.text();
    assert!(!hostile.contains("</script><b>"));
    for path in ["/agencies", "/agency/0badc0de", &format!("/agency/{}", node.other)] {
        let page = get(&node, path).await;
        assert_eq!(page.header("content-type"), "text/html; charset=utf-8");
    }

    // The page for a missing dataset does not mention the API.
    let missing = get(&node, "/dataset/0badc0de").await;
    let missing = missing.text();
    assert!(missing.contains("Sidan finns inte") && !missing.contains("/api/v1/"));
    assert!(get(&node, "/dataset/kort").await.text().contains("Gör så här"));
}

#[tokio::test]
async fn an_empty_node_answers_everywhere() {
    let node = empty_node();
    for path in
        ["/", "/search", "/agencies", "/api/v1/datasets", "/api/v1/agencies", "/api/v1/status"]
    {
        assert_eq!(get(&node, path).await.status, StatusCode::OK, "{path}");
    }
    assert_eq!(get(&node, "/datasets/dcat").await.status, StatusCode::NOT_FOUND);
}

const NO_TYPE: &str = "";
const JSON: &str = "application/json";
const TURTLE: &str = "text/turtle";
const FORM: &str = r#"{ "title": [], "description": [] }"#;
const UNKNOWN_FIELD: &str = r#"{ "title": [], "description": [], "color": 1 }"#;
const TWO: &str = "<urn:x:a> a <http://www.w3.org/ns/dcat#Dataset> . <urn:x:b> a \
                   <http://www.w3.org/ns/dcat#Dataset> .";
const TOO_MANY: &str = "<urn:x:too-many> a <http://www.w3.org/ns/dcat#Dataset> .";

/// The method, path, media type and body of each request that must be refused.
const REFUSED: &[(&str, &str, &str, &str)] = &[
    ("GET", "/api/v1/status?verbose=1", NO_TYPE, ""),
    ("POST", "/api/v1/status", NO_TYPE, ""),
    ("PATCH", "/api/v1/datasets", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?limit=0", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?limit=101", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?limit=många", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?limit=1&limit=2", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?sort=best", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?kind=map", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?after=kattskott", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?agency=kattskott", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?query=luft", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?iri=urn:x&q=luft", NO_TYPE, ""),
    ("GET", "/api/v1/datasets/kattskott", NO_TYPE, ""),
    ("GET", "/api/v1/datasets/00000000", NO_TYPE, ""),
    ("GET", "/api/v1/datasets/00000000000000000000000000000000", NO_TYPE, ""),
    ("GET", "/api/v1/datasets/urn:x:none", NO_TYPE, ""),
    ("GET", "/api/v1/datasets/%ff", NO_TYPE, ""),
    ("GET", "/api/v1/datasets/kattskott/proof", NO_TYPE, ""),
    ("GET", "/api/v1/datasets/00000000/record", NO_TYPE, ""),
    ("POST", "/api/v1/datasets", JSON, ""),
    ("POST", "/api/v1/datasets", JSON, "{"),
    ("POST", "/api/v1/datasets", JSON, FORM),
    ("POST", "/api/v1/datasets", JSON, UNKNOWN_FIELD),
    ("POST", "/api/v1/datasets", TURTLE, "<urn:x:a> a ."),
    ("POST", "/api/v1/datasets", TURTLE, TWO),
    ("POST", "/api/v1/datasets", TURTLE, TOO_MANY),
    ("POST", "/api/v1/datasets", "image/png", "x"),
    ("DELETE", "/api/v1/datasets/kattskott", NO_TYPE, ""),
    ("DELETE", "/api/v1/datasets/00000000", NO_TYPE, ""),
    ("GET", "/api/v1/agencies?limit=x", NO_TYPE, ""),
    ("GET", "/api/v1/agencies?after=x", NO_TYPE, ""),
    ("GET", "/api/v1/agencies/kattskott", NO_TYPE, ""),
    ("GET", "/api/v1/agencies/kattskott/catalogue", NO_TYPE, ""),
    ("GET", "/api/v1/agencies/kattskott/catalogue?format=csv", NO_TYPE, ""),
    ("GET", "/datasets/dcat?format=csv", NO_TYPE, ""),
    ("GET", "/datasets/dcat?modified_since=2024", NO_TYPE, ""),
    ("GET", "/api/v1/peers?x=1", NO_TYPE, ""),
    ("GET", "/api/v1/nodes?x=1", NO_TYPE, ""),
    ("POST", "/api/v1/imports", TURTLE, ""),
    ("POST", "/api/v1/imports", TURTLE, "@prefix dcat: <x> .\n<urn:x:a> a ."),
    ("POST", "/api/v1/imports", TURTLE, "<urn:x:a> <urn:x:b> <urn:x:c> ."),
    ("POST", "/api/v1/imports", "application/rdf+xml", "<rdf:RDF>"),
    ("POST", "/api/v1/imports", "application/ld+json", "[1"),
    ("POST", "/api/v1/imports?format=pdf", NO_TYPE, "a;b"),
    ("POST", "/api/v1/imports?base=hit", TURTLE, TWO),
    ("POST", "/api/v1/imports?dry_run=maybe", TURTLE, TWO),
    ("POST", "/api/v1/imports", "image/png", "a;b"),
    ("POST", "/api/v1/check", TURTLE, "<urn:x:a> a ."),
    ("POST", "/api/v1/check?rules=all", TURTLE, TWO),
    ("GET", "/api/v1/events?after=igår", NO_TYPE, ""),
    ("GET", "/api/v1/token-file", NO_TYPE, ""),
    ("GET", "/api/v1/kattskott", NO_TYPE, ""),
    ("GET", "/dataset/kattskott.ttl", NO_TYPE, ""),
    ("GET", "/dataset/00000000.png", NO_TYPE, ""),
    ("DELETE", "/", NO_TYPE, ""),
];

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
