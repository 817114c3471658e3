//! A member of staff leaves: their tokens expire, and one action ends their sessions and tokens.

use core::time::Duration;

use axum::http::StatusCode;
use dela_catalogue::calendar::Day;
use dela_node::tokens::Tokens;
use dela_os::clock::now;
use dela_protocol::api::{MadeToken, SessionList, UserAccess};
use serde_json::{Value, json};

use super::provider::{MockProvider, Session};
use crate::http::Answer;
use crate::http::fixture::{Node, TOKEN, node_with_catalogues};
use crate::http::roles::send_with_token;
use crate::http::share::Browser;

fn in_days(days: u64) -> String {
    Day::of(now().after(Duration::from_secs(days * 24 * 60 * 60))).to_string()
}

/// Creates a token in the web UI that is valid until this date, and returns it.
async fn create_on_page(node: &Node, session: &Session, name: &str, until: &str) -> String {
    let fields = [("name", name), ("role", "govern"), ("until", until)];
    let page = session.submit(node, "/share/access", &fields).await;
    let (_, token) = page.split_once("id=\"made\"").unwrap().1.split_once("<code>").unwrap();
    token[..64].to_owned()
}

/// Creates a token through the API, with `token` as the creator.
async fn create(node: &Node, token: &str, name: &str) -> MadeToken {
    let body = json!({"name": name, "role": "govern"}).to_string();
    send_with_token(node, token, "POST", "/api/v1/tokens", &body).await.json()
}

async fn api(node: &Node, method: &str, path: &str) -> Answer {
    send_with_token(node, TOKEN, method, &format!("/api/v1/{path}"), "").await
}

async fn works(node: &Node, token: &str) -> bool {
    send_with_token(node, token, "GET", "/api/v1/tokens", "").await.status == StatusCode::OK
}

#[tokio::test]
async fn a_token_that_stems_from_a_work_account_expires() {
    let provider = MockProvider::start().await;
    let mut node = node_with_catalogues();
    provider.connect(&mut node, &Value::Null);
    let session = provider.sign_in(&node, "Åsa Berg", "7").await;
    let month = in_days(30);
    let year = in_days(365);
    let token = create_on_page(&node, &session, "a", &month).await;
    // Without a date, or with a distant one, the token is limited to a year.
    create_on_page(&node, &session, "b", "").await;
    create_on_page(&node, &session, "c", "9999-12-31").await;
    // A token inherits the expiry of its creator. The operator's tokens have none.
    assert_eq!(create(&node, &token, "d").await.named.until.as_ref(), Some(&month));
    let own = create(&node, TOKEN, "e").await;
    assert_eq!(create(&node, &own.token, "f").await.named.until, None);

    let list: Value = api(&node, "GET", "tokens").await.json();
    let tokens = list["tokens"].as_array().unwrap();
    let creators: Vec<&Value> = tokens.iter().map(|one| &one["made_by"]).collect();
    let person = "Åsa Berg (sso:7)";
    assert_eq!(json!(creators), json!([person, person, person, "a", null, "e"]));
    for limited in &tokens[1..3] {
        // The day may change during the test.
        assert!([&year, &in_days(365)].iter().any(|day| limited["until"] == **day), "{limited}");
    }
}

#[tokio::test]
async fn one_request_ends_a_persons_sessions_and_every_token_that_stems_from_them() {
    let provider = MockProvider::start().await;
    let mut node = node_with_catalogues();
    provider.connect(&mut node, &Value::Null);
    // The provider's subject has characters that must be escaped in a URL.
    let before = provider.sign_in(&node, "Åsa Ek", "a/b=").await;
    let first = create_on_page(&node, &before, "first", "").await;
    let second = create(&node, &first, "second").await.token;
    let third = create(&node, &second, "third").await.token;
    // The name of a revoked token passes to someone else, but its descendants do not.
    api(&node, "DELETE", "tokens/second").await;
    let unrelated = create(&node, TOKEN, "second").await.token;
    let renamed = provider.sign_in(&node, "Åsa Berg", "a/b=").await;
    let namesake = provider.sign_in(&node, "Åsa Berg", "8").await;
    let by_token = Browser::sign_in_with(&node, &third).await;

    let list: SessionList = api(&node, "GET", "sessions").await.json();
    let users = list.users.iter().map(|user| (user.id.as_str(), user.sessions.len()));
    assert_eq!(users.collect::<Vec<_>>(), [("token:third", 1), ("sso:8", 1), ("sso:a/b=", 2)]);
    // The name alone is ambiguous, since two people have it.
    for (query, status) in [("?user=%C3%85sa+Berg", 409), ("?user=nobody", 404), ("", 400)] {
        assert_eq!(api(&node, "DELETE", &format!("sessions{query}")).await.status, status);
    }
    assert!(renamed.is_open(&node).await);

    let ended: UserAccess = api(&node, "DELETE", "sessions?user=sso:a%2Fb%3D").await.json();
    assert_eq!((ended.sessions.len(), ended.tokens.join(" ").as_str()), (2, "first third"));
    assert!(!before.is_open(&node).await && !renamed.is_open(&node).await);
    assert_eq!(by_token.get("/share/sources").await.status, StatusCode::SEE_OTHER);
    assert!(!works(&node, &first).await && !works(&node, &third).await);
    assert!(namesake.is_open(&node).await && works(&node, &unrelated).await);
    assert_eq!(Tokens::open(node.dir.path()).unwrap().list(now()).tokens.len(), 1);
    let log: Value = api(&node, "GET", "trace?limit=1").await.json();
    assert_eq!(
        log["deeds"][0]["sentence"],
        "The node's operator ended the access of the user “Åsa Berg (work account)”. Revoked \
         tokens: “first”, “third”."
    );
}

#[tokio::test]
async fn the_access_page_ends_a_user_and_reports_tokens_that_it_could_not_revoke() {
    let provider = MockProvider::start().await;
    let mut node = node_with_catalogues();
    provider.connect(&mut node, &Value::Null);
    let admin = provider.sign_in(&node, "Åsa Berg", "7").await;
    let token = create(&node, TOKEN, "Bo").await.token;
    let holder = Browser::sign_in_with(&node, &token).await;
    let operator = Browser::sign_in(&node).await;
    let page = admin.get(&node, "/share/access?lang=en").await.text();
    assert!(page.contains(r#"name="user" value="token:Bo""#), "{page}");
    let end = async |user: &str| admin.submit(&node, "/share/access/end", &[("user", user)]).await;

    // A folder in the place of the file makes every write fail.
    let file = node.dir.path().join("tokens");
    std::fs::remove_file(&file).unwrap();
    std::fs::create_dir(&file).unwrap();
    let page = end("token:Bo").await;
    assert!(page.contains("The tokens still work") && works(&node, &token).await);
    assert_eq!(holder.get("/share/sources").await.status, StatusCode::SEE_OTHER);
    assert!(end("operator").await.contains("access has ended"));
    assert_eq!(operator.get("/share/sources").await.status, StatusCode::SEE_OTHER);
    std::fs::remove_dir(&file).unwrap();

    let page = end("token:Bo").await;
    assert!(
        page.contains("ended the access of the user “Bo (token)”. Revoked tokens: “Bo”."),
        "{page}"
    );
    assert!(!works(&node, &token).await && works(&node, TOKEN).await);
    assert!(end("token:Bo").await.contains("no longer has a session or a token"));
}
