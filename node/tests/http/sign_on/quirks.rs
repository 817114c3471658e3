//! Single sign-on with providers that deviate from the usual, or that refuse.

use axum::http::StatusCode;
use serde_json::{Value, json};

use super::provider::MockProvider;
use crate::http::fixture::{Node, node_with_catalogues};
use crate::http::get;

/// Attempts a sign-in, and asserts the status and a text of the page that follows.
async fn expect(provider: &MockProvider, node: &Node, status: u16, text: &str) {
    let page = provider.return_with(node, "code=1").await;
    assert!(page.status == status && page.text().contains(text), "{text}: {}", page.text());
    assert_eq!(page.header("set-cookie").is_empty(), status != 200);
}

#[tokio::test]
async fn unused_fields_are_ignored_and_nested_claims_are_merged() {
    let provider = MockProvider::start().await;
    let mut node = node_with_catalogues();
    provider.connect(&mut node, &Value::Null);
    for fields in [
        json!({"expires_in": "3599"}),
        json!({"expires_in": -1.5, "scope": ["openid"], "refresh_token": 7, "error": null}),
        json!({"token_type": null, "access_token": null}),
    ] {
        provider.script().token_response = fields;
        expect(&provider, &node, 200, "You are signed in").await;
    }
    provider.script().token_response = json!({"id_token": null});
    expect(&provider, &node, 403, "the provider sent none").await;

    provider.script().token_response = Value::Null;
    provider.script().userinfo = json!({"realm_access": {"roles": ["it"]}});
    provider.connect(&mut node, &json!({"groups_claim": "realm_access.roles"}));
    // An empty list of roles in the ID token overrides the roles from the userinfo endpoint.
    for (signed, status) in
        [(json!({}), 200), (json!({"roles": null}), 200), (json!({"roles": []}), 403)]
    {
        // Without a name claim, the node always calls the userinfo endpoint.
        provider.script().claims = json!({"realm_access": signed, "name": null});
        expect(&provider, &node, status, "").await;
    }
}

#[tokio::test]
async fn settings_name_the_discovery_url_and_the_authentication_method() {
    let provider = MockProvider::start().await;
    let mut node = node_with_catalogues();
    provider.script().has_own_key = true;
    provider.script().needs_post = true;
    provider.connect(&mut node, &json!({"token_endpoint_auth_method": "client_secret_basic"}));
    expect(&provider, &node, 403, "oidc.token_endpoint_auth_method").await;

    // With the right method, the signing key is still missing.
    let mut settings = json!({"token_endpoint_auth_method": "client_secret_post"});
    provider.connect(&mut node, &settings);
    expect(&provider, &node, 403, "No matching key").await;

    let url = format!("{}/.well-known/openid-configuration?appid=dela", provider.url);
    settings["discovery_url"] = url.into();
    provider.connect(&mut node, &settings);
    expect(&provider, &node, 200, "You are signed in").await;

    // The document must still name the configured issuer.
    settings["issuer"] = format!("{}/other", provider.url).into();
    provider.connect(&mut node, &settings);
    assert_eq!(get(&node, "/share/sign-in/oidc").await.status, StatusCode::SERVICE_UNAVAILABLE);
}

#[tokio::test]
async fn cancelled_sign_ins_lock_nobody_out_but_invented_codes_do() {
    let provider = MockProvider::start().await;
    let mut node = node_with_catalogues();
    provider.connect(&mut node, &Value::Null);
    // The limit is ten failed attempts.
    for _ in 0..12 {
        let page = provider.return_with(&node, "error=access_denied").await;
        assert_eq!(page.status, StatusCode::FORBIDDEN);
    }
    expect(&provider, &node, 200, "You are signed in").await;

    provider.script().token_response = json!({"error": "invalid_grant"});
    for _ in 0..10 {
        expect(&provider, &node, 403, "invalid_grant").await;
    }
    expect(&provider, &node, 429, "Too many attempts").await;
}

#[tokio::test]
async fn a_rejected_secret_is_remembered_until_the_provider_accepts_it() {
    let provider = MockProvider::start().await;
    let mut node = node_with_catalogues();
    let rejection = provider.connect(&mut node, &Value::Null);
    let fail_with = |status: StatusCode, error: &str| {
        provider.script().token_status = status;
        provider.script().token_response = json!({"error": error});
    };

    // Neither an error in the callback's URL nor a refused code says anything about the secret.
    provider.return_with(&node, "error=invalid_client").await;
    fail_with(StatusCode::BAD_REQUEST, "invalid_grant");
    expect(&provider, &node, 403, "refused the code").await;
    assert_eq!(rejection.since(), None);

    fail_with(StatusCode::BAD_REQUEST, "unauthorized_client");
    expect(&provider, &node, 403, "Your account is not the cause").await;
    let since = rejection.since();
    assert!(since.is_some());

    // The time of the first rejection outlasts a restart and further failures.
    let restarted = provider.connect(&mut node, &Value::Null);
    fail_with(StatusCode::UNAUTHORIZED, "invalid_client");
    expect(&provider, &node, 403, "if the secret has expired").await;
    fail_with(StatusCode::BAD_GATEWAY, "");
    expect(&provider, &node, 503, "not working right now").await;
    assert_eq!(restarted.since(), since);

    fail_with(StatusCode::OK, "");
    expect(&provider, &node, 200, "You are signed in").await;
    assert_eq!(restarted.since(), None);
    assert_eq!(provider.connect(&mut node, &Value::Null).since(), None);
}

#[tokio::test]
async fn the_secret_goes_in_the_body_unless_the_client_is_registered_for_basic_only() {
    let provider = MockProvider::start().await;
    let mut node = node_with_catalogues();
    provider.connect(&mut node, &Value::Null);

    // The node starts with the method that worked last, and tries the other after a refusal.
    for (needs_post, sent_in_body) in
        [(true, &[true][..]), (false, &[true, false]), (false, &[false]), (true, &[false, true])]
    {
        provider.script().needs_post = needs_post;
        expect(&provider, &node, 200, "You are signed in").await;
        assert_eq!(core::mem::take(&mut provider.script().sent_in_body), sent_in_body);
    }
}
