//! Sign-in with a one-time link, and single sign-on with a mock provider. `scripts/try-oidc` signs
//! in at a real one.

mod leaving;
mod provider;
mod quirks;

use std::net::TcpListener;

use self::provider::Session;
use axum::http::StatusCode;
use dela_core::fetch::OutboundSettings;
use dela_core::identity::sign_in_links::SignInLinks;
use dela_core::oidc::{OidcSettings, Provider};
use dela_node::http::router;
use dela_os::clock::now;

use super::fixture::{Node, TOKEN, node_with_catalogues};
use super::requests::{assert_contains, assert_lacks, assert_status};
use super::roles::token_shown_on;
use super::share::{Browser, encode_form, hidden_field, post};
use super::{Answer, get, send};

async fn open_link(node: &Node, code: &str) -> Answer {
    get(node, &format!("/share/sign-in/link?code={code}&lang=en")).await
}

async fn redeem_link(node: &Node, code: &str) -> Answer {
    let request = post("/share/sign-in/link?lang=en").body(encode_form(&[("code", code)]).into());
    send(&node.router, request.unwrap()).await
}

async fn assert_opening_the_link_does_not_use_it_up(node: &Node, code: &str) {
    for _ in 0..2 {
        let page = open_link(node, code).await;
        assert_eq!(hidden_field(&page.text(), "code"), code);
        assert_eq!(page.header("set-cookie"), "");
        assert_eq!(page.header("referrer-policy"), "strict-origin");
    }
}

async fn assert_another_site_cannot_redeem_the_link(node: &Node, code: &str) {
    let request = post("/share/sign-in/link").header("origin", "https://evil.example");
    let request = request.body(encode_form(&[("code", code)]).into()).unwrap();
    assert_status(&send(&node.router, request).await, StatusCode::FORBIDDEN);
}

/// Makes two attempts with a used link, which count as failures.
async fn assert_two_more_attempts_fail(node: &Node, code: &str) {
    for refused in [open_link(node, code).await, redeem_link(node, code).await] {
        assert_status(&refused, StatusCode::GONE);
        assert_eq!(refused.header("set-cookie"), "");
        assert_contains(&refused.text(), "for a new link");
        assert_lacks(&refused.text(), code);
    }
}

/// Creates a personal token for Eva Ek and revokes the unused links. Returns the access page.
async fn create_own_token_and_revoke_links(node: &Node, session: &Session) -> String {
    let own_token = [("own", "yes"), ("role", "govern"), ("name", "Eva Ek")];
    assert_status(&session.post(node, "/share/access", &own_token).await, StatusCode::SEE_OTHER);
    let revoked = session.post(node, "/share/access/revoke-links", &[]).await;
    assert_status(&revoked, StatusCode::SEE_OTHER);
    session.get(node, "/share/access?lang=en").await.text()
}

#[tokio::test]
async fn a_link_signs_in_once_and_leads_to_a_personal_token() {
    let node = node_with_catalogues();
    let links = SignInLinks::new(node.dir.path());
    let code = links.create(now()).unwrap();
    let spare_code = links.create(now()).unwrap();
    assert_opening_the_link_does_not_use_it_up(&node, &code).await;
    assert_another_site_cannot_redeem_the_link(&node, &code).await;

    let signed_in = redeem_link(&node, &code).await;
    assert_eq!(signed_in.header("location"), "/share?lang=en");
    assert_two_more_attempts_fail(&node, &code).await;

    // The overview asks for a personal token until the user has one.
    let session = Session::from_response(&signed_in);
    let overview = async || session.get(&node, "/share?lang=en").await.text();
    assert_contains(&overview().await, "so that you can sign in tomorrow");
    let access_page = create_own_token_and_revoke_links(&node, &session).await;
    assert_lacks(&overview().await, "sign in tomorrow");
    Browser::sign_in_with(&node, &token_shown_on(&access_page)).await;

    assert_contains(&access_page, "The user of one-time link");
    assert_contains(&access_page, "Eva Ek (token) revoked the unused one-time links.");
    let audit_log = std::fs::read_to_string(node.dir.path().join("trace")).unwrap();
    assert_lacks(&audit_log, &code);

    // Eight more failures reach the limit of ten, which blocks links but not tokens.
    for _ in 0..8 {
        assert_status(&redeem_link(&node, &spare_code).await, StatusCode::GONE);
    }
    assert_status(&redeem_link(&node, &spare_code).await, StatusCode::TOO_MANY_REQUESTS);
    Browser::sign_in(&node).await;
}

/// Starts a node whose provider, on 127.0.0.1, closes every connection without a response.
fn node_with_dead_provider() -> Node {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut settings = OidcSettings::default();
    settings.issuer = Some(format!("http://{}", listener.local_addr().unwrap()));
    settings.client_id = Some("dela".to_owned());
    settings.read_groups = vec!["staff".to_owned()];
    std::thread::spawn(move || listener.incoming().for_each(drop));

    let mut node = node_with_catalogues();
    let public_url = Some("http://localhost:4800");
    let outbound = OutboundSettings::default();
    let provider = Provider::new(&settings, node.dir.path(), public_url, &outbound).unwrap();
    node.router = router(node.app.clone().with_oidc(provider));
    node
}

#[tokio::test]
async fn tokens_and_public_pages_work_while_the_provider_is_down() {
    let node = node_with_dead_provider();

    assert_status(&get(&node, "/").await, StatusCode::OK);

    for (path, status) in [
        ("/share?lang=en", StatusCode::OK),
        ("/share/sign-in/oidc?lang=en", StatusCode::SERVICE_UNAVAILABLE),
    ] {
        let page = get(&node, path).await;
        assert_status(&page, status);
        assert_contains(&page.text(), "is not working right now");
        assert!(!page.text().contains("127.0.0.1"), "the provider's address is not public");
    }

    let forged_callback = get(&node, "/share/sign-in/callback?code=1&state=2&lang=en").await;
    assert_status(&forged_callback, StatusCode::FORBIDDEN);
    assert_eq!(forged_callback.header("set-cookie"), "");
    assert_contains(&forged_callback.text(), "the state is unknown");

    // This asserts that the sign-in succeeds.
    Browser::sign_in_with(&node, TOKEN).await;
}
