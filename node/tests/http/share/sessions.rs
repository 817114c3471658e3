//! Signing in and out, and the protection of forms against other sites.

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_node::http::ClientAddress;

use super::{Browser, encode_form, post};
use crate::http::fixture::{Node, OWN, TOKEN, node_with_catalogues, node_with_public_url};
use crate::http::requests::{
    assert_contains, assert_lacks, assert_status, get_dataset, request_with_headers,
};
use crate::http::{Answer, find_dataset_id, get, send};

async fn post_sign_in(node: &Node, token: &str, headers: &[(&str, &str)]) -> Answer {
    let mut request = post("/share/sign-in?lang=sv");
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    send(&node.router, request.body(encode_form(&[("token", token)]).into()).unwrap()).await
}

async fn try_sign_in(node: &Node, token: &str) -> Answer {
    post_sign_in(node, token, &[]).await
}

async fn get_from_localhost(node: &Node, path: &str) -> Answer {
    let request = Request::get(path).extension(ClientAddress("127.0.0.1:5000".parse().unwrap()));
    send(&node.router, request.body(Body::empty()).unwrap()).await
}

#[tokio::test]
async fn the_sign_in_page_reveals_little_to_strangers_and_limits_their_guesses() {
    let node = node_with_catalogues();
    let token_path = "/var/lib/dela/token";
    let wrong_token = "hemligt";

    let remote_page = get(&node, "/share?lang=sv").await;
    assert_eq!(remote_page.header("cache-control"), "no-store");
    assert_contains(&remote_page.text(), "Fråga den som sköter webbplatsen");
    assert_lacks(&remote_page.text(), token_path);
    let local_page = get_from_localhost(&node, "/share?lang=en").await;
    assert_contains(&local_page.text(), token_path);

    let refused = try_sign_in(&node, wrong_token).await;
    assert_status(&refused, StatusCode::FORBIDDEN);
    assert_eq!(refused.header("set-cookie"), "");
    assert_contains(&refused.text(), "Nyckeln stämmer inte");
    assert_lacks(&refused.text(), wrong_token);

    for _ in 0..20 {
        try_sign_in(&node, wrong_token).await;
    }
    let with_right_token = try_sign_in(&node, TOKEN).await;
    assert_status(&with_right_token, StatusCode::TOO_MANY_REQUESTS);
}

#[tokio::test]
async fn a_session_opens_only_the_staff_pages_and_only_until_sign_out() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "badplatser").await;

    let without_session = get(&node, "/share/datasets?q=luft&lang=sv").await;
    assert_status(&without_session, StatusCode::SEE_OTHER);
    let sign_in_page = "/share?to=%2Fshare%2Fdatasets%3Fq%3Dluft%26lang%3Dsv&lang=sv";
    assert_eq!(without_session.header("location"), sign_in_page);

    let browser = Browser::sign_in(&node).await;
    assert_contains(&browser.page("/share?lang=sv").await, "Logga ut");

    let cookie = [("cookie", browser.cookie.as_str())];
    let dataset = format!("/api/v1/datasets/{id}");
    for (method, api_path) in [("DELETE", dataset.as_str()), ("GET", "/api/v1/sources")] {
        let refused = request_with_headers(&node, method, api_path, &cookie).await;
        assert_status(&refused, StatusCode::UNAUTHORIZED);
    }

    let signed_out = browser.post("/share/sign-out", &[]).await;
    assert_contains(signed_out.header("set-cookie"), "Max-Age=0");
    assert_contains(&browser.page_after(&signed_out).await, "name=\"token\"");
    assert_status(&browser.get("/share/datasets").await, StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn with_an_https_public_url_only_that_origin_signs_in_and_gets_a_secure_cookie() {
    let node = node_with_public_url("https://oppna.sjovik.example/data");

    let accepted = post_sign_in(&node, TOKEN, &[("origin", "https://oppna.sjovik.example")]).await;
    assert_status(&accepted, StatusCode::SEE_OTHER);
    assert!(accepted.header("set-cookie").ends_with("; Path=/; Secure"));

    // These only share a prefix with the node's origin.
    for origin in ["https://oppna.sjovik", "https://oppna.sjovik.example.evil.example", "https://"]
    {
        let refused = post_sign_in(&node, TOKEN, &[("origin", origin)]).await;
        assert_eq!(refused.status, StatusCode::FORBIDDEN, "{origin}");
    }
}

#[tokio::test]
async fn signing_in_again_ends_the_previous_session() {
    let node = node_with_catalogues();
    let first_session = Browser::sign_in(&node).await;

    let second_sign_in = post_sign_in(&node, TOKEN, &[("cookie", &first_session.cookie)]).await;

    assert_status(&second_sign_in, StatusCode::SEE_OTHER);
    assert_status(&first_session.get("/share/datasets").await, StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn forms_of_other_pages_change_nothing() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let id = find_dataset_id(&node, "badplatser").await;
    let csrf_token = browser.secret().await;
    let valid_form = [("secret", csrf_token.as_str()), ("id", &id)];

    // The CSRF token is missing or wrong.
    let missing = browser.post_bare("/share/withdraw", &[("id", &id)], &[]).await;
    let wrong = browser.post_bare("/share/withdraw", &[("secret", "0"), ("id", &id)], &[]).await;
    let wrong_in_upload = browser.import_with_secret("0", "x.ttl", OWN).await;
    for refused in [missing, wrong, wrong_in_upload] {
        assert_status(&refused, StatusCode::FORBIDDEN);
    }

    // The form is valid, but comes from another site.
    for foreign_header in [
        ("origin", "https://evil.example"),
        ("origin", "null"),
        ("origin", "http://localhost:9999"),
        ("sec-fetch-site", "cross-site"),
        ("sec-fetch-site", "same-site"),
    ] {
        let refused = browser.post_bare("/share/withdraw", &valid_form, &[foreign_header]).await;
        assert_eq!(refused.status, StatusCode::FORBIDDEN, "{foreign_header:?}");
    }
    assert_status(&get_dataset(&node, &id).await, StatusCode::OK);

    let same_origin = [("origin", "http://localhost:4800"), ("sec-fetch-site", "same-origin")];
    let accepted = browser.post_bare("/share/withdraw", &valid_form, &same_origin).await;
    assert_status(&accepted, StatusCode::SEE_OTHER);
    assert_status(&get_dataset(&node, &id).await, StatusCode::GONE);

    let foreign_sign_in = post_sign_in(&node, TOKEN, &[("origin", "https://evil.example")]).await;
    assert_status(&foreign_sign_in, StatusCode::FORBIDDEN);
    assert_eq!(foreign_sign_in.header("set-cookie"), "");
}
