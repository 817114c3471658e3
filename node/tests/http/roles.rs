//! Named API tokens: the permissions of each role, expiry and revocation, and the audit log.

use std::collections::BTreeSet;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use dela_protocol::api::{HealthPart, HealthReport, MadeToken, Problem, TokenList, Trace};
use futures::FutureExt as _;
use tower::ServiceExt as _;

use super::fixture::{Node, TOKEN, node_with_catalogues};
use super::notes::submit_question;
use super::share::{Browser, hidden_field};
use super::{Answer, get, send, send_as_operator};

const DATASET: &str = r#"{"title": [{"text": "Räknade cyklar", "language": "sv"}],
    "description": [{"text": "Antal per dygn", "language": "sv"}]}"#;

async fn create_token(node: &Node, name: &str, role: &str) -> String {
    let body = format!(r#"{{"name": "{name}", "role": "{role}"}}"#);
    let answer = send_as_operator(node, "POST", "/api/v1/tokens", "application/json", &body).await;
    assert_eq!(answer.status, StatusCode::CREATED, "{}", answer.text());
    answer.json::<MadeToken>().token
}

fn request(token: &str, method: &str, path: &str, body: impl Into<Body>) -> Request<Body> {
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
    send(&node.router, request(token, method, path, body.to_owned())).await
}

async fn trace(node: &Node) -> Trace {
    send_as_operator(node, "GET", "/api/v1/trace", "text/plain", "").await.json()
}

#[tokio::test]
async fn a_token_has_the_rights_of_its_role_until_revoked_and_its_use_is_audited() {
    let node = node_with_catalogues();
    let watch = create_token(&node, "övervakning", "read").await;
    let asa = create_token(&node, "Åsa", "publish").await;
    let hide = "/api/v1/hidden/urn:x:1";
    for (token, method, path, body, status) in [
        (&watch, "GET", "/api/v1/health", "", 200),
        (&watch, "HEAD", "/api/v1/sources", "", 200),
        (&watch, "POST", "/api/v1/datasets", DATASET, 403),
        (&watch, "GET", "/api/v1/tokens", "", 403),
        (&asa, "GET", "/api/v1/health", "", 200),
        (&asa, "POST", "/api/v1/datasets", DATASET, 200),
        (&asa, "PUT", hide, r#"{"reason": "x"}"#, 403),
        (&asa, "POST", "/api/v1/tokens", r#"{"name": "mer", "role": "govern"}"#, 403),
        (&asa, "POST", "/api/v1/imports?dry_run=true", "", 400),
    ] {
        let answer = send_with_token(&node, token, method, path, body).await;
        assert_eq!(answer.status.as_u16(), status, "{method} {path}: {}", answer.text());
    }

    let refused =
        send_with_token(&node, &watch, "POST", "/api/v1/datasets", DATASET).await.json::<Problem>();
    assert!(refused.detail.contains("`övervakning` has the role `read`"), "{refused:?}");
    assert!(refused.hint.unwrap().contains("dela token add NAME --role publish"));
    let list: TokenList =
        send_as_operator(&node, "GET", "/api/v1/tokens", "text/plain", "").await.json();
    assert_eq!(
        list.tokens.iter().map(|one| &*one.name).collect::<Vec<_>>(),
        ["Åsa", "övervakning"]
    );

    let revoke = "/api/v1/tokens/%C3%85sa";
    assert_eq!(
        send_as_operator(&node, "DELETE", revoke, "text/plain", "").await.status,
        StatusCode::OK
    );
    assert_eq!(
        send_with_token(&node, &asa, "GET", "/api/v1/health", "").await.status,
        StatusCode::FORBIDDEN
    );

    let audit_log = trace(&node).await;
    let audit_log: Vec<String> = audit_log
        .deeds
        .iter()
        .rev()
        .map(|deed| {
            let about = deed.about.as_deref().unwrap_or("-");
            let trial = deed.dry_run;
            let status = deed.status.unwrap();
            format!("{} {} {} {about} {trial} {status}", deed.who, deed.method, deed.path)
        })
        .collect();
    // The fourth entry is Åsa's publication, and its fourth word is the dataset's id.
    let id = audit_log[3].split(' ').nth(3).unwrap().to_owned();
    assert_eq!(get(&node, &format!("/api/v1/datasets/{id}")).await.status, StatusCode::OK);
    assert_eq!(
        audit_log,
        [
            "operator POST /api/v1/tokens övervakning: read false 201".to_owned(),
            "operator POST /api/v1/tokens Åsa: publish false 201".to_owned(),
            "övervakning POST /api/v1/datasets - false 403".to_owned(),
            format!("Åsa POST /api/v1/datasets {id} false 200"),
            "Åsa PUT /api/v1/hidden/{id} urn:x:1 false 403".to_owned(),
            "Åsa POST /api/v1/tokens - false 403".to_owned(),
            "Åsa POST /api/v1/imports - true 400".to_owned(),
            "övervakning POST /api/v1/datasets - false 403".to_owned(),
            "operator DELETE /api/v1/tokens/{name} Åsa false 200".to_owned(),
        ]
    );

    // No token is stored in plain text.
    for name in ["tokens", "trace"] {
        let text = std::fs::read_to_string(node.dir.path().join(name)).unwrap();
        assert!(![&*watch, &*asa, TOKEN].iter().any(|token| text.contains(token)), "{name}");
    }
}

#[tokio::test]
async fn a_read_token_sees_nothing_of_unpublished_submissions() {
    let node = node_with_catalogues();
    let read = create_token(&node, "vakt", "read").await;
    let publish = create_token(&node, "Åsa", "publish").await;
    let reader = Browser::sign_in_with(&node, &read).await;
    let questions = async |token: &str| {
        let report: HealthReport =
            send_with_token(&node, token, "GET", "/api/v1/health", "").await.json();
        report.parts.into_iter().find(|one| one.part == HealthPart::Questions).unwrap()
    };
    let seen = async || {
        let mut seen = vec![format!("{:?}", questions(&read).await)];
        for path in ["/share?lang=en", "/share/notes?lang=en", "/feeds/search.atom?kind=note"] {
            let page = reader.get(path).await;
            assert_eq!(page.status, StatusCode::OK, "{path}");
            seen.push(page.text());
        }
        seen
    };
    let before = seen().await;
    let sent = submit_question(&node, &[("kind", "question"), ("title", "Min färdtjänst")]).await;
    assert_eq!(sent.status, StatusCode::SEE_OTHER);

    assert_eq!(seen().await, before);
    let health = reader.get("/share/health?lang=en").await.text();
    assert!(health.contains("No question has waited a week"), "{health}");
    let publisher = Browser::sign_in_with(&node, &publish).await;
    assert!(publisher.get("/share/notes").await.text().contains("Min färdtjänst"));
    assert!(questions(&publish).await.message.contains("reply: 1."));
}

#[tokio::test]
async fn a_client_that_disconnects_early_is_still_audited() {
    let node = node_with_catalogues();
    let never = Body::from_stream(futures::stream::pending::<Result<Vec<u8>, std::io::Error>>());
    let asked = node.router.clone().oneshot(request(TOKEN, "POST", "/api/v1/datasets", never));
    assert!(asked.now_or_never().is_none(), "the body has no end");
    let deed = trace(&node).await.deeds.remove(0);
    assert_eq!((&*deed.who, &*deed.path, deed.status), ("operator", "/api/v1/datasets", None));
}

#[tokio::test]
async fn a_token_is_made_on_the_page_shown_once_and_its_session_ends_with_it() {
    let node = node_with_catalogues();
    let operator = Browser::sign_in(&node).await;
    let fields = [("name", "Björn"), ("role", "read"), ("until", "")];
    let done = operator.post("/share/access?lang=sv", &fields).await;
    let page = operator.follow(&done).await.text();
    let (_, rest) = page.split_once("id=\"made\"").expect("the token is shown");
    let token = rest.split("<code>").nth(1).unwrap().split('<').next().unwrap().to_owned();
    assert_eq!(token.len(), 64);
    assert!(!operator.get("/share/access?lang=sv").await.text().contains(&token), "once only");
    let again = operator.post("/share/access?lang=sv", &fields).await;
    assert!(operator.follow(&again).await.text().contains("Namnet är upptaget"));

    let reader = Browser::sign_in_with(&node, &token).await;
    let home = reader.get("/share?lang=sv").await.text();
    assert!(home.contains("Björn") && home.contains("inte ändra något"), "{home}");
    assert!(!home.contains("/share/federation") && !home.contains("/share/access"), "{home}");
    assert_eq!(reader.get("/share/sources").await.status, StatusCode::OK);
    for path in ["/share/dataset?lang=sv", "/share/access?lang=sv", "/share/federation?lang=sv"] {
        let refused = reader.get(path).await;
        assert_eq!(refused.status, StatusCode::FORBIDDEN, "{path}");
        assert!(refused.text().contains("Din behörighet räcker inte"), "{path}");
    }
    let refused = reader.post("/share/links", &[("is_on", "yes")]).await;
    assert_eq!(refused.status, StatusCode::FORBIDDEN);

    let page = operator.get("/share/access?lang=sv").await.text();
    for sentence in [
        "Driftansvarig skapade nyckeln ”Björn” med rollen read.",
        "Driftansvarig försökte skapa nyckeln ”Björn” med rollen read, men inget ändrades.",
        "Björn (nyckel) loggade in.",
        "Björn (nyckel) försökte ändra inställningen för länkkontroll, men nekades.",
    ] {
        assert!(page.contains(sentence), "{sentence}: {page}");
    }
    assert!(!page.contains("POST"), "{page}");
    assert_eq!(hidden_field(&page, "name"), "Björn");
    let revoked = operator.post("/share/access/revoke", &[("name", "Björn")]).await;
    assert!(operator.follow(&revoked).await.text().contains("inga nycklar utöver huvudnyckeln"));
    assert_eq!(reader.get("/share/sources").await.status, StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn a_request_that_panics_is_audited_with_its_status() {
    let node = node_with_catalogues();
    let token = create_token(&node, "clerk", "publish").await;
    let planted = || -> std::io::Result<String> { panic!("a planted bug") };
    let body = Body::from_stream(futures::stream::repeat_with(planted));
    let response = send(&node.router, request(&token, "POST", "/api/v1/datasets", body)).await;
    assert_eq!(response.status, 500);
    let newest = &trace(&node).await.deeds[0];
    assert_eq!((newest.who.as_str(), newest.status), ("clerk", Some(500)));
}

/// Returns the sentences of the audit log, newest first.
async fn sentences(node: &Node) -> Vec<String> {
    let log: serde_json::Value =
        send_as_operator(node, "GET", "/api/v1/trace", "text/plain", "").await.json();
    let entries = log["deeds"].as_array().unwrap().iter();
    entries.map(|entry| entry["sentence"].as_str().unwrap().to_owned()).collect()
}

#[tokio::test]
async fn the_audit_log_keeps_the_titles_of_removed_items() {
    let node = node_with_catalogues();
    let published =
        send_as_operator(&node, "POST", "/api/v1/datasets", "application/json", DATASET).await;
    let id = published.json::<serde_json::Value>()["id"].as_str().unwrap().to_owned();
    let dataset = format!("/api/v1/datasets/{id}");
    let file = format!("/api/v1/datasets/{id}/files?name=a.csv");
    for (method, path) in [("POST", &file), ("DELETE", &file), ("DELETE", &dataset)] {
        let body = if method == "POST" { "day,count\n2026-01-01,7\n" } else { "" };
        let answer = send_as_operator(&node, method, path, "text/csv", body).await;
        assert!(answer.status.is_success(), "{method} {path}: {}", answer.text());
    }
    assert_eq!(
        sentences(&node).await,
        [
            "The node's operator withdrew the dataset “Räknade cyklar”.",
            "The node's operator removed the file “a.csv” from the dataset “Räknade cyklar”.",
            "The node's operator shared the file “a.csv” in the dataset “Räknade cyklar”.",
            "The node's operator published the dataset “Räknade cyklar”.",
        ]
    );
}

/// Sends a request to every route that the router has, and expects each to be refused and recorded.
#[tokio::test]
async fn every_route_that_changes_something_has_a_sentence() {
    let node = node_with_catalogues();
    let for_api = create_token(&node, "api", "read").await;
    let for_page = create_token(&node, "page", "read").await;
    let browser = Browser::sign_in_with(&node, &for_page).await;

    // The router lists its paths only in its debug output.
    let router = format!("{:?}", node.router);
    let is_route = |text: &&str| text.starts_with("/api/v1/") || text.starts_with("/share/");
    let routes: BTreeSet<&str> = router.split('"').filter(is_route).collect();

    let mut recorded = trace(&node).await.deeds[0].number;
    let mut checked = 0;
    for route in routes {
        let path = route.replace(['{', '}'], "");
        let is_form = route.starts_with("/share/");
        let methods: &[&str] =
            if is_form { &["POST"] } else { &["POST", "PUT", "PATCH", "DELETE"] };
        for method in methods {
            let answer = if is_form {
                browser.post_bare(&path, &[], &[]).await
            } else {
                send_with_token(&node, &for_api, method, &path, "").await
            };

            let log =
                send_as_operator(&node, "GET", "/api/v1/trace?limit=1", "text/plain", "").await;
            let entry = &log.json::<serde_json::Value>()["deeds"][0];
            let previous = core::mem::replace(&mut recorded, entry["number"].as_u64().unwrap());
            // The request left no entry, or the route does not have this method.
            if recorded == previous || answer.status == StatusCode::METHOD_NOT_ALLOWED {
                continue;
            }

            let sentence = entry["sentence"].as_str().unwrap();
            let is_plain =
                !sentence.contains("unknown kind") && !sentence.contains(['/', '{', '|']);
            assert!(is_plain, "add {method} {route} to audit_actions.rs: {sentence}");
            checked += 1;
        }
    }
    assert!(checked > 60, "only {checked} routes were found");

    // Refusals beyond 100 an hour for one token are not recorded, and would hide routes.
    let log = std::fs::read_to_string(node.dir.path().join("trace")).unwrap();
    assert!(
        ["api", "page"].iter().all(|who| log.matches(&format!(r#""who":"{who}""#)).count() < 100)
    );
}
