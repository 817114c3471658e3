//! A member of staff leaves: their tokens expire, and one action ends their sessions and tokens.

use core::time::Duration;

use axum::http::StatusCode;
use dela_catalogue::calendar::Day;
use dela_node::tokens::Tokens;
use dela_os::clock::now;
use dela_protocol::api::{MadeToken, SessionList, UserAccess};
use serde_json::{Value, json};

use super::provider::{Session, node_with_provider};
use crate::http::Answer;
use crate::http::fixture::{Node, TOKEN};
use crate::http::requests::{
    assert_contains, assert_status, expect_json, request_as_operator, url_encode,
};
use crate::http::roles::{newest_audit_entry, send_with_token, token_shown_on};
use crate::http::share::Browser;

fn date_in_days(days: u64) -> String {
    Day::of(now().after(Duration::from_secs(days * 24 * 60 * 60))).to_string()
}

/// The value of a date field that is left empty.
const NO_DATE: &str = "";

/// Creates a token in the web UI that is valid until this date, and returns it.
async fn create_token_on_page(node: &Node, session: &Session, name: &str, until: &str) -> String {
    let fields = [("name", name), ("role", "govern"), ("until", until)];
    token_shown_on(&session.submit(node, "/share/access", &fields).await)
}

/// Creates a token through the API, with another token as its creator.
async fn create_token_by(node: &Node, creator: &str, name: &str) -> MadeToken {
    let body = json!({"name": name, "role": "govern"}).to_string();
    send_with_token(node, creator, "POST", "/api/v1/tokens", &body).await.json()
}

async fn token_works(node: &Node, token: &str) -> bool {
    send_with_token(node, token, "GET", "/api/v1/tokens", "").await.status == StatusCode::OK
}

/// Returns the node's list of tokens, by their names.
async fn tokens_by_name(node: &Node) -> Value {
    let list = expect_json(&request_as_operator(node, "GET", "/api/v1/tokens").await);
    let tokens = list["tokens"].as_array().unwrap().iter();
    tokens.map(|token| (token["name"].as_str().unwrap(), token.clone())).collect()
}

#[tokio::test]
async fn a_token_that_stems_from_a_work_account_expires() {
    let (node, provider) = node_with_provider().await;
    let asa = provider.sign_in(&node, "Åsa Berg", "7").await;
    let in_a_month = date_in_days(30);
    let in_a_year = date_in_days(365);

    let monthly = create_token_on_page(&node, &asa, "monthly", &in_a_month).await;
    create_token_on_page(&node, &asa, "undated", NO_DATE).await;
    create_token_on_page(&node, &asa, "distant", "9999-12-31").await;
    let child_of_monthly = create_token_by(&node, &monthly, "child").await;
    let operators = create_token_by(&node, TOKEN, "operators").await;
    let child_of_operators = create_token_by(&node, &operators.token, "lasting").await;

    // A token inherits the expiry of its creator. The operator's tokens have none.
    assert_eq!(child_of_monthly.named.until, Some(in_a_month));
    assert_eq!(child_of_operators.named.until, None);

    // A person's token lasts at most a year. The day may change during the test.
    let tokens = tokens_by_name(&node).await;
    for name in ["undated", "distant"] {
        let until = &tokens[name]["until"];
        assert!(*until == in_a_year || *until == date_in_days(365), "{name}: {until}");
    }

    for name in ["monthly", "undated", "distant"] {
        assert_eq!(tokens[name]["made_by"], "Åsa Berg (sso:7)");
    }
    assert_eq!(tokens["child"]["made_by"], "monthly");
    assert_eq!(tokens["operators"]["made_by"], Value::Null);
    assert_eq!(tokens["lasting"]["made_by"], "operators");
    assert_eq!(tokens.as_object().unwrap().len(), 6);
}

async fn end_access_of(node: &Node, user: &str) -> Answer {
    request_as_operator(node, "DELETE", &format!("/api/v1/sessions?user={}", url_encode(user)))
        .await
}

/// Returns a line with the id and the number of sessions of each user who is signed in.
async fn session_counts(node: &Node) -> Vec<String> {
    let list: SessionList = request_as_operator(node, "GET", "/api/v1/sessions").await.json();
    list.users.iter().map(|user| format!("{} has {}", user.id, user.sessions.len())).collect()
}

async fn assert_unclear_requests_are_refused(node: &Node, name_of_two_people: &str) {
    assert_status(&end_access_of(node, name_of_two_people).await, StatusCode::CONFLICT);
    assert_status(&end_access_of(node, "nobody").await, StatusCode::NOT_FOUND);
    let without_user = request_as_operator(node, "DELETE", "/api/v1/sessions").await;
    assert_status(&without_user, StatusCode::BAD_REQUEST);
}

fn stored_token_count(node: &Node) -> usize {
    Tokens::open(node.dir.path()).unwrap().list(now()).tokens.len()
}

#[tokio::test]
async fn one_request_ends_a_persons_sessions_and_every_token_that_stems_from_them() {
    // Åsa creates a token, and two more with it. The name of one then passes to the operator.
    let (node, provider) = node_with_provider().await;
    let asas_subject = "a/b=";
    let old_session = provider.sign_in(&node, "Åsa Ek", asas_subject).await;
    let first = create_token_on_page(&node, &old_session, "first", NO_DATE).await;
    let third = create_token_by(&node, &first, "third").await.token;
    create_token_by(&node, &first, "second").await;
    request_as_operator(&node, "DELETE", "/api/v1/tokens/second").await;
    let unrelated = create_token_by(&node, TOKEN, "second").await.token;

    // She signs in again under a new name, which a colleague also has.
    let new_session = provider.sign_in(&node, "Åsa Berg", asas_subject).await;
    let colleague = provider.sign_in(&node, "Åsa Berg", "8").await;
    let token_session = Browser::sign_in_with(&node, &third).await;
    assert_eq!(
        session_counts(&node).await,
        ["token:first has 0", "token:third has 1", "sso:8 has 1", "sso:a/b= has 2"]
    );
    assert_unclear_requests_are_refused(&node, "Åsa Berg").await;
    assert!(new_session.is_open(&node).await);

    let ended: UserAccess = end_access_of(&node, "sso:a/b=").await.json();

    assert_eq!(ended.sessions.len(), 2);
    assert!(!old_session.is_open(&node).await);
    assert!(!new_session.is_open(&node).await);
    token_session.assert_signed_out().await;
    assert!(colleague.is_open(&node).await);

    assert_eq!(ended.tokens, ["first", "third"]);
    assert!(!token_works(&node, &first).await);
    assert!(!token_works(&node, &third).await);
    assert!(token_works(&node, &unrelated).await);
    assert_eq!(stored_token_count(&node), 1);

    assert_eq!(
        newest_audit_entry(&node).await["sentence"],
        "The node's operator ended the access of the user “Åsa Berg (work account)”. Revoked \
         tokens: “first”, “third”."
    );
}

#[tokio::test]
async fn the_access_page_ends_sessions_even_while_it_cannot_revoke_tokens() {
    let (node, provider) = node_with_provider().await;
    let admin = provider.sign_in(&node, "Åsa Berg", "7").await;
    let bos_token = create_token_by(&node, TOKEN, "Bo").await.token;
    let bo = Browser::sign_in_with(&node, &bos_token).await;
    let operator = Browser::sign_in(&node).await;
    let access_page = admin.get(&node, "/share/access?lang=en").await.text();
    assert_contains(&access_page, r#"name="user" value="token:Bo""#);
    let end_access = async |user| admin.submit(&node, "/share/access/end", &[("user", user)]).await;

    // A folder in the place of the file makes every write fail.
    let tokens_file = node.dir.path().join("tokens");
    std::fs::remove_file(&tokens_file).unwrap();
    std::fs::create_dir(&tokens_file).unwrap();

    let partly_ended = end_access("token:Bo").await;
    assert_contains(&partly_ended, "The tokens still work");
    assert!(token_works(&node, &bos_token).await);
    bo.assert_signed_out().await;

    let operator_ended = end_access("operator").await;
    assert_contains(&operator_ended, "access has ended");
    operator.assert_signed_out().await;

    // Once the file can be written, a second attempt revokes the token.
    std::fs::remove_dir(&tokens_file).unwrap();
    let fully_ended = end_access("token:Bo").await;
    assert_contains(
        &fully_ended,
        "ended the access of the user “Bo (token)”. Revoked tokens: “Bo”.",
    );
    assert!(!token_works(&node, &bos_token).await);
    assert!(token_works(&node, TOKEN).await);

    let third_attempt = end_access("token:Bo").await;
    assert_contains(&third_attempt, "no longer has a session or a token");
}
