//! Single sign-on with providers that deviate from the usual, or that refuse.

use axum::http::StatusCode;
use serde_json::{Value, json};

use super::provider::{MockProvider, node_with_provider};
use crate::http::fixture::{Node, node_with_catalogues};
use crate::http::get;
use crate::http::requests::{assert_contains, assert_status};

async fn assert_sign_in_succeeds(provider: &MockProvider, node: &Node) {
    let page = provider.return_from_provider(node, "code=1").await;
    assert_status(&page, StatusCode::OK);
    assert_contains(&page.text(), "You are signed in");
    assert_ne!(page.header("set-cookie"), "");
}

/// Attempts a sign-in that must fail with this status, and returns the page.
async fn expect_failed_sign_in(provider: &MockProvider, node: &Node, status: u16) -> String {
    let page = provider.return_from_provider(node, "code=1").await;
    assert_eq!(page.status, status, "{}", page.text());
    assert_eq!(page.header("set-cookie"), "");
    page.text()
}

async fn assert_sign_in_fails(provider: &MockProvider, node: &Node, status: u16, message: &str) {
    assert_contains(&expect_failed_sign_in(provider, node, status).await, message);
}

#[tokio::test]
async fn a_sign_in_tolerates_odd_responses_but_needs_an_id_token_and_a_role() {
    let (mut node, provider) = node_with_provider().await;

    for odd_unused_fields in [
        json!({"expires_in": "3599"}),
        json!({"expires_in": -1.5, "scope": ["openid"], "refresh_token": 7, "error": null}),
        json!({"token_type": null, "access_token": null}),
    ] {
        provider.script().token_response = odd_unused_fields;
        assert_sign_in_succeeds(&provider, &node).await;
    }

    provider.script().token_response = json!({"id_token": null});
    assert_sign_in_fails(&provider, &node, 403, "the provider sent none").await;

    // The required role is in a nested claim from the userinfo endpoint, which the node calls
    // because the ID token has no name.
    provider.script().token_response = Value::Null;
    provider.script().userinfo = json!({"realm_access": {"roles": ["it"]}});
    provider.connect_with(&mut node, &json!({"groups_claim": "realm_access.roles"}));
    for without_roles in [json!({}), json!({"roles": null})] {
        provider.script().claims = json!({"realm_access": without_roles, "name": null});
        assert_sign_in_succeeds(&provider, &node).await;
    }

    // An empty list in the ID token overrides those roles.
    provider.script().claims = json!({"realm_access": {"roles": []}, "name": null});
    expect_failed_sign_in(&provider, &node, 403).await;
}

#[tokio::test]
async fn settings_adapt_the_node_to_a_provider_with_an_unusual_method_and_discovery_url() {
    let provider = MockProvider::start().await;
    provider.script().needs_secret_in_body = true;
    provider.script().lists_key_only_for_app_id = true;
    let mut node = node_with_catalogues();

    let mut settings = json!({"token_endpoint_auth_method": "client_secret_basic"});
    provider.connect_with(&mut node, &settings);
    assert_sign_in_fails(&provider, &node, 403, "oidc.token_endpoint_auth_method").await;

    settings["token_endpoint_auth_method"] = "client_secret_post".into();
    provider.connect_with(&mut node, &settings);
    assert_sign_in_fails(&provider, &node, 403, "No matching key").await;

    let url_with_app_id = format!("{}/.well-known/openid-configuration?appid=dela", provider.url);
    settings["discovery_url"] = url_with_app_id.into();
    provider.connect_with(&mut node, &settings);
    assert_sign_in_succeeds(&provider, &node).await;

    // The discovery document must still name the configured issuer.
    settings["issuer"] = format!("{}/other", provider.url).into();
    provider.connect_with(&mut node, &settings);
    assert_status(&get(&node, "/share/sign-in/oidc").await, StatusCode::SERVICE_UNAVAILABLE);
}

#[tokio::test]
async fn cancelled_sign_ins_lock_nobody_out_but_invented_codes_do() {
    let (node, provider) = node_with_provider().await;
    let failures_max = 10;

    for _ in 0..failures_max + 2 {
        let cancelled = provider.return_from_provider(&node, "error=access_denied").await;
        assert_status(&cancelled, StatusCode::FORBIDDEN);
    }
    assert_sign_in_succeeds(&provider, &node).await;

    provider.script().token_response = json!({"error": "invalid_grant"});
    for _ in 0..failures_max {
        assert_sign_in_fails(&provider, &node, 403, "invalid_grant").await;
    }
    assert_sign_in_fails(&provider, &node, 429, "Too many attempts").await;
}

#[tokio::test]
async fn a_rejected_secret_is_remembered_until_the_provider_accepts_it() {
    let provider = MockProvider::start().await;
    let mut node = node_with_catalogues();
    let rejection = provider.connect(&mut node);
    let set_token_response = |status: StatusCode, error: &str| {
        provider.script().token_status = status;
        provider.script().token_response = json!({"error": error});
    };

    // Neither an error in the callback's URL nor a refused code says anything about the secret.
    provider.return_from_provider(&node, "error=invalid_client").await;
    set_token_response(StatusCode::BAD_REQUEST, "invalid_grant");
    assert_sign_in_fails(&provider, &node, 403, "refused the code").await;
    assert_eq!(rejection.since(), None);

    set_token_response(StatusCode::BAD_REQUEST, "unauthorized_client");
    assert_sign_in_fails(&provider, &node, 403, "Your account is not the cause").await;
    let first_rejected_at = rejection.since();
    assert!(first_rejected_at.is_some());

    // Connecting again restarts the node's sign-on.
    let after_restart = provider.connect(&mut node);
    set_token_response(StatusCode::UNAUTHORIZED, "invalid_client");
    assert_sign_in_fails(&provider, &node, 403, "if the secret has expired").await;
    set_token_response(StatusCode::BAD_GATEWAY, "");
    assert_sign_in_fails(&provider, &node, 503, "not working right now").await;
    assert_eq!(after_restart.since(), first_rejected_at);

    set_token_response(StatusCode::OK, "");
    assert_sign_in_succeeds(&provider, &node).await;
    assert_eq!(after_restart.since(), None);
    let after_second_restart = provider.connect(&mut node);
    assert_eq!(after_second_restart.since(), None);
}

/// Signs in at a provider that accepts the secret in only one place, `body` or `header`. Returns
/// the places in which the node sent it.
async fn attempts_when_accepted_in(
    provider: &MockProvider,
    node: &Node,
    place: &str,
) -> Vec<&'static str> {
    provider.script().needs_secret_in_body = place == "body";
    assert_sign_in_succeeds(provider, node).await;
    let attempts = core::mem::take(&mut provider.script().sent_in_body).into_iter();
    attempts.map(|is_in_body| if is_in_body { "body" } else { "header" }).collect()
}

#[tokio::test]
async fn the_secret_is_sent_first_in_the_body_and_afterwards_where_it_last_worked() {
    let (node, provider) = node_with_provider().await;

    // Each row is one sign-in, in this order.
    for (accepted_place, expected_attempts) in [
        ("body", vec!["body"]),
        ("header", vec!["body", "header"]),
        ("header", vec!["header"]),
        ("body", vec!["header", "body"]),
    ] {
        let attempts = attempts_when_accepted_in(&provider, &node, accepted_place).await;
        assert_eq!(attempts, expected_attempts);
    }
}
