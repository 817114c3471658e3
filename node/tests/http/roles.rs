//! Named API tokens: the permissions of each role, expiry and revocation, and the audit log.

use std::collections::BTreeSet;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use dela_protocol::api::{Deed, HealthPart, HealthReport, Problem, TokenList, Trace};
use futures::FutureExt as _;
use serde_json::{Value, json};
use tower::ServiceExt as _;

use super::fixture::{Node, TOKEN, node_with_catalogues};
use super::notes::submit_question;
use super::requests::{
    assert_contains, assert_contains_all, assert_contains_none, assert_lacks, assert_status,
    create_token, expect_json, field_of_each, get_dataset, problem_hint, put_csv, remove_file,
    request_as_operator, send_json, text_between, url_encode,
};
use super::share::{Browser, hidden_field};
use super::{Answer, send};

const BICYCLE_DATASET: &str = r#"{"title": [{"text": "Räknade cyklar", "language": "sv"}],
    "description": [{"text": "Antal per dygn", "language": "sv"}]}"#;

fn request_with_token(
    token: &str,
    method: &str,
    path: &str,
    body: impl Into<Body>,
) -> Request<Body> {
    Request::builder()
        .method(method)
        .uri(path)
        .header(header::AUTHORIZATION, format!("Bearer {token}"))
        .header(header::CONTENT_TYPE, "application/json")
        .body(body.into())
        .unwrap()
}

pub(super) async fn send_with_token(
    node: &Node,
    token: &str,
    method: &str,
    path: &str,
    body: &str,
) -> Answer {
    send(&node.router, request_with_token(token, method, path, body.to_owned())).await
}

/// Returns the entries of the audit log, newest first.
async fn audit_log(node: &Node) -> Vec<Deed> {
    request_as_operator(node, "GET", "/api/v1/trace").await.json::<Trace>().deeds
}

/// Returns the audit log, oldest first, as lines of who, method, path, subject, dry run and status.
async fn audit_lines(node: &Node) -> Vec<String> {
    let line = |deed: &Deed| {
        let about = deed.about.as_deref().unwrap_or("-");
        let dry_run = deed.dry_run;
        let status = deed.status.unwrap();
        format!("{} {} {} {about} {dry_run} {status}", deed.who, deed.method, deed.path)
    };
    audit_log(node).await.iter().rev().map(line).collect()
}

async fn token_names(node: &Node) -> Vec<String> {
    let list: TokenList = request_as_operator(node, "GET", "/api/v1/tokens").await.json();
    list.tokens.into_iter().map(|token| token.name).collect()
}

async fn assert_each_role_has_only_its_rights(node: &Node, reader: &str, publisher: &str) {
    for (token, method, path, body, status) in [
        (reader, "GET", "/api/v1/health", "", 200),
        (reader, "HEAD", "/api/v1/sources", "", 200),
        (reader, "POST", "/api/v1/datasets", BICYCLE_DATASET, 403),
        (reader, "GET", "/api/v1/tokens", "", 403),
        (publisher, "GET", "/api/v1/health", "", 200),
        (publisher, "POST", "/api/v1/datasets", BICYCLE_DATASET, 200),
        (publisher, "PUT", "/api/v1/hidden/urn:x:1", r#"{"reason": "x"}"#, 403),
        (publisher, "POST", "/api/v1/tokens", r#"{"name": "mer", "role": "govern"}"#, 403),
        (publisher, "POST", "/api/v1/imports?dry_run=true", "", 400),
    ] {
        let answer = send_with_token(node, token, method, path, body).await;
        assert_eq!(answer.status.as_u16(), status, "{method} {path}: {}", answer.text());
    }
}

async fn assert_audit_log_lists_every_attempted_change(node: &Node) {
    let lines = audit_lines(node).await;
    // The fourth entry is Åsa's publication, and its fourth word is the dataset's id.
    let id = lines[3].split(' ').nth(3).unwrap();
    assert_status(&get_dataset(node, &id).await, StatusCode::OK);
    assert_eq!(
        lines,
        [
            "operator POST /api/v1/tokens övervakning: read false 201",
            "operator POST /api/v1/tokens Åsa: publish false 201",
            "övervakning POST /api/v1/datasets - false 403",
            &format!("Åsa POST /api/v1/datasets {id} false 200"),
            "Åsa PUT /api/v1/hidden/{id} urn:x:1 false 403",
            "Åsa POST /api/v1/tokens - false 403",
            "Åsa POST /api/v1/imports - true 400",
            "övervakning POST /api/v1/datasets - false 403",
            "operator DELETE /api/v1/tokens/{name} Åsa false 200",
        ]
    );
}

#[tokio::test]
async fn a_token_has_the_rights_of_its_role_until_revoked_and_its_use_is_audited() {
    let node = node_with_catalogues();
    let reader = create_token(&node, "övervakning", "read").await;
    let publisher = create_token(&node, "Åsa", "publish").await;
    assert_eq!(token_names(&node).await, ["Åsa", "övervakning"]);

    assert_each_role_has_only_its_rights(&node, &reader, &publisher).await;
    let refusal =
        send_with_token(&node, &reader, "POST", "/api/v1/datasets", BICYCLE_DATASET).await;
    assert_contains(&refusal.json::<Problem>().detail, "`övervakning` has the role `read`");
    assert_contains(&problem_hint(&refusal), "dela token add NAME --role publish");

    let path = format!("/api/v1/tokens/{}", url_encode("Åsa"));
    let revocation = request_as_operator(&node, "DELETE", &path).await;
    assert_status(&revocation, StatusCode::OK);
    let once_revoked = send_with_token(&node, &publisher, "GET", "/api/v1/health", "").await;
    assert_status(&once_revoked, StatusCode::FORBIDDEN);

    assert_audit_log_lists_every_attempted_change(&node).await;

    // No token is stored in plain text.
    for file in ["tokens", "trace"] {
        let stored = std::fs::read_to_string(node.dir.path().join(file)).unwrap();
        assert_contains_none(&stored, &[&reader, &publisher, TOKEN]);
    }
}

/// Returns the part of the health report that is about questions, as this token gets it.
async fn health_of_questions(node: &Node, token: &str) -> dela_protocol::api::PartHealth {
    let report: HealthReport =
        send_with_token(node, token, "GET", "/api/v1/health", "").await.json();
    report.parts.into_iter().find(|part| part.part == HealthPart::Questions).unwrap()
}

/// Returns the pages and the feed on which a question from the public could appear.
async fn pages_that_list_questions(browser: &Browser<'_>) -> [String; 3] {
    [
        browser.page("/share?lang=en").await,
        browser.page("/share/notes?lang=en").await,
        browser.page("/feeds/search.atom?kind=note").await,
    ]
}

#[tokio::test]
async fn a_read_token_sees_nothing_of_unpublished_submissions() {
    let node = node_with_catalogues();
    let read_token = create_token(&node, "vakt", "read").await;
    let publish_token = create_token(&node, "Åsa", "publish").await;
    let reader = Browser::sign_in_with(&node, &read_token).await;
    let health_before = health_of_questions(&node, &read_token).await;
    let pages_before = pages_that_list_questions(&reader).await;

    let sent = submit_question(&node, &[("kind", "question"), ("title", "Min färdtjänst")]).await;
    assert_status(&sent, StatusCode::SEE_OTHER);

    assert_eq!(health_of_questions(&node, &read_token).await, health_before);
    assert_eq!(pages_that_list_questions(&reader).await, pages_before);
    assert_contains(&reader.page("/share/health?lang=en").await, "No question has waited a week");

    let publisher = Browser::sign_in_with(&node, &publish_token).await;
    assert_contains(&publisher.page("/share/notes").await, "Min färdtjänst");
    assert_contains(&health_of_questions(&node, &publish_token).await.message, "reply: 1.");
}

#[tokio::test]
async fn a_client_that_disconnects_early_is_still_audited() {
    let node = node_with_catalogues();
    let body_that_never_comes =
        Body::from_stream(futures::stream::pending::<std::io::Result<Vec<u8>>>());
    let request = request_with_token(TOKEN, "POST", "/api/v1/datasets", body_that_never_comes);

    // The request is polled once and then dropped, as when its client disconnects.
    let response = node.router.clone().oneshot(request).now_or_never();
    assert!(response.is_none());

    let newest = &audit_log(&node).await[0];
    assert_eq!(newest.who, "operator");
    assert_eq!(newest.path, "/api/v1/datasets");
    assert_eq!(newest.status, None);
}

/// Returns the new token that the access page shows.
pub(super) fn token_shown_on(page: &str) -> String {
    let (_, notice) = page.split_once("id=\"made\"").expect("the token is shown");
    text_between(notice, "<code>", "<").to_owned()
}

async fn assert_session_may_only_read(reader: &Browser<'_>, name: &str) {
    let overview = reader.page("/share?lang=sv").await;
    assert_contains_all(&overview, &[name, "inte ändra något"]);
    assert_contains_none(&overview, &["/share/federation", "/share/access"]);
    assert_status(&reader.get("/share/sources").await, StatusCode::OK);

    for path in ["/share/dataset?lang=sv", "/share/access?lang=sv", "/share/federation?lang=sv"] {
        let refused = reader.get(path).await;
        assert_eq!(refused.status, StatusCode::FORBIDDEN, "{path}");
        assert_contains(&refused.text(), "Din behörighet räcker inte");
    }

    let link_checking = reader.post("/share/links", &[("is_on", "yes")]).await;
    assert_status(&link_checking, StatusCode::FORBIDDEN);
}

#[track_caller]
fn assert_page_tells_bjorns_history_in_plain_swedish(page: &str) {
    assert_contains_all(
        page,
        &[
            "Driftansvarig skapade nyckeln ”Björn” med rollen read.",
            "Driftansvarig försökte skapa nyckeln ”Björn” med rollen read, men inget ändrades.",
            "Björn (nyckel) loggade in.",
            "Björn (nyckel) försökte ändra inställningen för länkkontroll, men nekades.",
        ],
    );
    assert_lacks(page, "POST");
}

#[tokio::test]
async fn a_token_from_the_access_page_is_shown_once_and_signs_in_until_it_is_revoked() {
    let node = node_with_catalogues();
    let operator = Browser::sign_in(&node).await;
    let access_page = "/share/access?lang=sv";
    let new_token = [("name", "Björn"), ("role", "read"), ("until", "")];

    let token = token_shown_on(&operator.submit(access_page, &new_token).await);
    assert_eq!(token.len(), 64);
    assert_lacks(&operator.page(access_page).await, &token);

    let with_same_name = operator.submit(access_page, &new_token).await;
    assert_contains(&with_same_name, "Namnet är upptaget");

    let reader = Browser::sign_in_with(&node, &token).await;
    assert_session_may_only_read(&reader, "Björn").await;

    let page = operator.page(access_page).await;
    assert_page_tells_bjorns_history_in_plain_swedish(&page);
    assert_eq!(hidden_field(&page, "name"), "Björn", "the page has a form to revoke the token");

    let once_revoked = operator.submit("/share/access/revoke", &[("name", "Björn")]).await;
    assert_contains(&once_revoked, "inga nycklar utöver huvudnyckeln");
    reader.assert_signed_out().await;
}

#[tokio::test]
async fn a_request_that_panics_is_audited_with_its_status() {
    let node = node_with_catalogues();
    let token = create_token(&node, "clerk", "publish").await;
    let panic_when_read = || -> std::io::Result<String> { panic!("a planted bug") };
    let body = Body::from_stream(futures::stream::repeat_with(panic_when_read));

    let request = request_with_token(&token, "POST", "/api/v1/datasets", body);
    let response = send(&node.router, request).await;

    assert_eq!(response.status, 500);
    let newest = &audit_log(&node).await[0];
    assert_eq!(newest.who, "clerk");
    assert_eq!(newest.status, Some(500));
}

/// Returns the sentences of the audit log, newest first.
async fn audit_sentences(node: &Node) -> Vec<String> {
    let log = expect_json(&request_as_operator(node, "GET", "/api/v1/trace").await);
    field_of_each(&log["deeds"], "sentence")
}

#[tokio::test]
async fn the_audit_log_keeps_the_titles_of_removed_items() {
    let node = node_with_catalogues();
    let dataset = json!({
        "title": [{ "text": "Räknade cyklar", "language": "sv" }],
        "description": [{ "text": "Antal per dygn", "language": "sv" }],
    });
    let published = expect_json(&send_json(&node, "POST", "/api/v1/datasets", &dataset).await);
    let id = published["id"].as_str().unwrap();
    put_csv(&node, &id, "a.csv", "day,count\n2026-01-01,7\n").await;

    remove_file(&node, &id, "a.csv").await;
    let withdrawal = request_as_operator(&node, "DELETE", &format!("/api/v1/datasets/{id}")).await;
    assert_status(&withdrawal, StatusCode::OK);

    assert_eq!(
        audit_sentences(&node).await,
        [
            "The node's operator withdrew the dataset “Räknade cyklar”.",
            "The node's operator removed the file “a.csv” from the dataset “Räknade cyklar”.",
            "The node's operator shared the file “a.csv” in the dataset “Räknade cyklar”.",
            "The node's operator published the dataset “Räknade cyklar”.",
        ]
    );
}

/// Returns each route of the API and the staff pages, with each method that could change something.
fn routes_with_changing_methods(node: &Node) -> Vec<(&'static str, String)> {
    // The router lists its paths only in its debug output.
    let router = format!("{:?}", node.router);
    let is_route = |text: &&str| text.starts_with("/api/v1/") || text.starts_with("/share/");
    let routes: BTreeSet<&str> = router.split('"').filter(is_route).collect();

    let mut pairs = Vec::new();
    for route in routes {
        let is_form = route.starts_with("/share/");
        let methods: &[&str] =
            if is_form { &["POST"] } else { &["POST", "PUT", "PATCH", "DELETE"] };
        pairs.extend(methods.iter().map(|method| (*method, route.to_owned())));
    }
    pairs
}

pub(super) async fn newest_audit_entry(node: &Node) -> Value {
    expect_json(&request_as_operator(node, "GET", "/api/v1/trace?limit=1").await)["deeds"][0].take()
}

fn count_audit_entries_by(node: &Node, who: &str) -> usize {
    let log = std::fs::read_to_string(node.dir.path().join("trace")).unwrap();
    log.matches(&format!(r#""who":"{who}""#)).count()
}

#[tokio::test]
async fn every_route_that_changes_something_has_a_plain_sentence_in_the_audit_log() {
    // Both tokens may only read, so their requests are refused and recorded.
    let node = node_with_catalogues();
    let api_token = create_token(&node, "api", "read").await;
    let page_token = create_token(&node, "page", "read").await;
    let browser = Browser::sign_in_with(&node, &page_token).await;

    let mut audited_routes = 0;
    for (method, route) in routes_with_changing_methods(&node) {
        let previous_entry = newest_audit_entry(&node).await;
        let path = route.replace(['{', '}'], "");
        let answer = if route.starts_with("/share/") {
            browser.post_bare(&path, &[], &[]).await
        } else {
            send_with_token(&node, &api_token, method, &path, "").await
        };

        let entry = newest_audit_entry(&node).await;
        let was_audited = entry["number"] != previous_entry["number"];
        if was_audited && answer.status != StatusCode::METHOD_NOT_ALLOWED {
            let sentence = entry["sentence"].as_str().unwrap();
            let is_technical =
                sentence.contains("unknown kind") || sentence.contains(['/', '{', '|']);
            assert!(!is_technical, "add {method} {route} to audit_actions.rs: {sentence}");
            audited_routes += 1;
        }
    }

    assert!(audited_routes > 60, "only {audited_routes} routes were found");
    // Refusals beyond 100 an hour for one token are not recorded, and would hide routes.
    assert!(count_audit_entries_by(&node, "api") < 100);
    assert!(count_audit_entries_by(&node, "page") < 100);
}
