//! The setting `staff_networks`, on every route of the API and with every kind of credential.

use axum::body::Body;
use axum::http::request::Builder;
use axum::http::{Request, StatusCode, header};
use dela_core::identity::sign_in_links::SignInLinks;
use dela_node::clock::now;
use dela_node::http::{ClientAddress, api_description};

use super::fixture::{Node, TOKEN, empty_node, node_with_config};
use super::requests::{assert_contains, assert_status, cookie_of, problem_hint};
use super::share::{encode_form, post};
use super::{Answer, send};

const INSIDE_ADDRESS: &str = "192.0.2.7";
const OUTSIDE_ADDRESS: &str = "198.51.100.7";

fn node_with_staff_networks() -> Node {
    node_with_config(|config| config.staff_networks = Some(vec!["192.0.2.0/24".to_owned()]))
}

/// Sends a request as a reverse proxy on the node's machine does for `client`.
async fn send_with_body_from(client: &str, node: &Node, request: Builder, body: Body) -> Answer {
    let request = request
        .extension(ClientAddress("127.0.0.1:50000".parse().unwrap()))
        .header("x-forwarded-for", client);
    send(&node.router, request.body(body).unwrap()).await
}

async fn send_from(client: &str, node: &Node, request: Builder) -> Answer {
    send_with_body_from(client, node, request, Body::empty()).await
}

async fn get_from(client: &str, node: &Node, path: &str) -> Answer {
    send_from(client, node, Request::get(path)).await
}

async fn post_form_from(client: &str, node: &Node, path: &str, field: (&str, &str)) -> Answer {
    send_with_body_from(client, node, post(path), encode_form(&[field]).into()).await
}

fn request_with_token(method: &str, path: &str, token: &str) -> Builder {
    let request = Request::builder().method(method).uri(path);
    request.header(header::AUTHORIZATION, format!("Bearer {token}"))
}

/// Returns the method and a path of each operation in the API's description that needs a token.
fn operations_that_need_a_token() -> Vec<(String, String)> {
    let description = serde_json::to_value(api_description()).unwrap();
    let mut protected = Vec::new();
    for (route, operations) in description["paths"].as_object().unwrap() {
        for (method, operation) in operations.as_object().unwrap() {
            if !operation["security"][0]["token"].is_null() {
                protected.push((method.to_uppercase(), route.replace(['{', '}'], "")));
            }
        }
    }
    protected
}

#[tokio::test]
async fn no_protected_operation_accepts_a_token_from_outside() {
    let node = node_with_staff_networks();
    let operations = operations_that_need_a_token();
    assert!(operations.len() > 100, "only {} operations", operations.len());

    for (method, path) in operations {
        let request = request_with_token(&method, &path, TOKEN);
        let refusal = send_from(OUTSIDE_ADDRESS, &node, request).await;

        assert_eq!(refusal.status, 403, "{method} {path}");
        if method != "HEAD" {
            assert!(refusal.text().contains(OUTSIDE_ADDRESS), "{method} {path}");
        }
    }
}

#[tokio::test]
async fn a_refusal_says_why_but_not_whether_the_token_is_valid() {
    let node = node_with_staff_networks();
    let check_token = |token| request_with_token("GET", "/api/v1/token", token);

    let inside = send_from(INSIDE_ADDRESS, &node, check_token(TOKEN)).await;
    assert_status(&inside, StatusCode::OK);

    let with_valid_token = send_from(OUTSIDE_ADDRESS, &node, check_token(TOKEN)).await;
    let with_wrong_token = send_from(OUTSIDE_ADDRESS, &node, check_token("wrong")).await;
    assert_contains(&problem_hint(&with_valid_token), "`staff_networks`");
    assert_eq!(with_wrong_token.text(), with_valid_token.text());

    // Public paths are not refused, even with a token.
    for path in ["/", "/api/v1/datasets", "/healthz", "/readyz"] {
        let answer =
            send_from(OUTSIDE_ADDRESS, &node, request_with_token("GET", path, TOKEN)).await;
        assert_eq!(answer.status, 200, "{path}");
    }
}

#[tokio::test]
async fn a_session_can_be_neither_started_nor_used_from_outside() {
    let node = node_with_staff_networks();
    let code = SignInLinks::new(node.dir.path()).create(now()).unwrap();
    let by_token = ("/share/sign-in", ("token", TOKEN));
    let by_one_time_link = ("/share/sign-in/link", ("code", code.as_str()));

    for (path, credential) in [by_token, by_one_time_link] {
        let refused = post_form_from(OUTSIDE_ADDRESS, &node, path, credential).await;
        assert_status(&refused, StatusCode::FORBIDDEN);
        assert_eq!(refused.header("set-cookie"), "");

        let signed_in = post_form_from(INSIDE_ADDRESS, &node, path, credential).await;
        let cookie = cookie_of(&signed_in);
        let staff_page = || Request::get("/share/datasets?lang=en").header(header::COOKIE, &cookie);
        assert_status(&send_from(INSIDE_ADDRESS, &node, staff_page()).await, StatusCode::OK);

        let from_outside = send_from(OUTSIDE_ADDRESS, &node, staff_page()).await;
        assert_status(&from_outside, StatusCode::FORBIDDEN);
        assert_contains(&from_outside.text(), "Only from your organisation");
    }

    for path in ["/share", "/share/sign-in/oidc", "/share/sign-in/callback?code=a&state=b"] {
        assert_eq!(get_from(OUTSIDE_ADDRESS, &node, path).await.status, 403, "{path}");
    }
}

#[tokio::test]
async fn the_operators_paths_are_only_for_the_staff_networks() {
    let node = node_with_staff_networks();

    for path in ["/metrics", "/api/v1/peers", "/api/v1/nodes"] {
        assert_status(&get_from(INSIDE_ADDRESS, &node, path).await, StatusCode::OK);
        assert_status(&get_from(OUTSIDE_ADDRESS, &node, path).await, StatusCode::FORBIDDEN);
    }
}

#[tokio::test]
async fn without_staff_networks_the_operators_paths_are_hidden_only_from_the_public_site() {
    let node = empty_node();

    for path in ["/metrics", "/api/v1/peers", "/api/v1/nodes"] {
        assert_status(&get_from(OUTSIDE_ADDRESS, &node, path).await, StatusCode::OK);

        // A reverse proxy marks the requests to the public site with this header.
        let marked = Request::get(path).header("x-dela-public", "1");
        assert_status(&send_from(OUTSIDE_ADDRESS, &node, marked).await, StatusCode::NOT_FOUND);
    }
}

#[tokio::test]
async fn without_staff_networks_a_token_works_from_anywhere() {
    let request = request_with_token("GET", "/api/v1/token", TOKEN).header("x-dela-public", "1");
    assert_status(&send_from(OUTSIDE_ADDRESS, &empty_node(), request).await, StatusCode::OK);
}
