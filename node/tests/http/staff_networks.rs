//! The setting `staff_networks`, on every route of the API and with every kind of credential.

use axum::body::Body;
use axum::http::request::Builder;
use axum::http::{Request, header};
use dela_core::identity::sign_in_links::SignInLinks;
use dela_node::clock::now;
use dela_node::http::{ClientAddress, api_description};
use dela_protocol::api::Problem;

use super::fixture::{Node, TOKEN, empty_node, node_with_config};
use super::share::{encode_form, post};
use super::{Answer, send};

const INSIDE: &str = "192.0.2.7";
const OUTSIDE: &str = "198.51.100.7";

fn confined_node() -> Node {
    node_with_config(|config| config.staff_networks = Some(vec!["192.0.2.0/24".to_owned()]))
}

/// Sends a request as a reverse proxy on the node's machine does for `client`.
async fn from(client: &str, node: &Node, request: Builder, body: &str) -> Answer {
    let request = request
        .extension(ClientAddress("127.0.0.1:50000".parse().unwrap()))
        .header("x-forwarded-for", client);
    send(&node.router, request.body(Body::from(body.to_owned())).unwrap()).await
}

fn with_token(method: &str, path: &str, token: &str) -> Builder {
    let request = Request::builder().method(method).uri(path);
    request.header(header::AUTHORIZATION, format!("Bearer {token}"))
}

#[tokio::test]
async fn no_protected_operation_accepts_a_token_from_outside() {
    let node = confined_node();
    let description = serde_json::to_value(api_description()).unwrap();
    let mut refused = 0;
    for (route, operations) in description["paths"].as_object().unwrap() {
        for (method, operation) in operations.as_object().unwrap() {
            if operation["security"][0]["token"].is_null() {
                continue;
            }
            let path = route.replace(['{', '}'], "");
            let request = with_token(&method.to_uppercase(), &path, TOKEN);
            let answer = from(OUTSIDE, &node, request, "").await;
            assert_eq!(answer.status, 403, "{method} {route}");
            assert!(method == "head" || answer.text().contains(OUTSIDE), "{method} {route}");
            refused += 1;
        }
    }
    assert!(refused > 100, "{refused}");
}

#[tokio::test]
async fn a_refusal_says_why_but_not_whether_the_token_is_valid() {
    let node = confined_node();
    let ask =
        async |client, path, token| from(client, &node, with_token("GET", path, token), "").await;
    assert_eq!(ask(INSIDE, "/api/v1/token", TOKEN).await.status, 200);

    let refusal = ask(OUTSIDE, "/api/v1/token", TOKEN).await;
    assert!(refusal.json::<Problem>().hint.unwrap().contains("`staff_networks`"));
    assert_eq!(ask(OUTSIDE, "/api/v1/token", "wrong").await.text(), refusal.text());

    for public in ["/", "/api/v1/datasets", "/healthz", "/readyz"] {
        assert_eq!(ask(OUTSIDE, public, TOKEN).await.status, 200, "{public}");
    }
}

#[tokio::test]
async fn nobody_signs_in_from_outside_and_a_session_does_not_travel() {
    let node = confined_node();
    let code = SignInLinks::new(node.dir.path()).create(now()).unwrap();
    for (path, field) in
        [("/share/sign-in", ("token", TOKEN)), ("/share/sign-in/link", ("code", code.as_str()))]
    {
        let refused = from(OUTSIDE, &node, post(path), &encode_form(&[field])).await;
        assert_eq!((refused.status.as_u16(), refused.header("set-cookie")), (403, ""));

        // The refusal has not used up the link.
        let accepted = from(INSIDE, &node, post(path), &encode_form(&[field])).await;
        let cookie = accepted.header("set-cookie").split(';').next().unwrap();
        let page = || Request::get("/share/datasets?lang=en").header(header::COOKIE, cookie);
        assert_eq!(from(INSIDE, &node, page(), "").await.status, 200);

        let away = from(OUTSIDE, &node, page(), "").await;
        assert_eq!(away.status, 403);
        assert!(away.text().contains("Only from your organisation"), "{}", away.text());
    }

    for path in ["/share", "/share/sign-in/oidc", "/share/sign-in/callback?code=a&state=b"] {
        assert_eq!(from(OUTSIDE, &node, Request::get(path), "").await.status, 403, "{path}");
    }
}

#[tokio::test]
async fn the_operators_paths_are_not_for_outsiders_or_the_public_site() {
    let confined = confined_node();
    let open = empty_node();
    for path in ["/metrics", "/api/v1/peers", "/api/v1/nodes"] {
        assert_eq!(from(INSIDE, &confined, Request::get(path), "").await.status, 200);
        assert_eq!(from(OUTSIDE, &confined, Request::get(path), "").await.status, 403);

        assert_eq!(from(OUTSIDE, &open, Request::get(path), "").await.status, 200);
        // A reverse proxy marks the requests to the public site with this header.
        let marked = Request::get(path).header("x-dela-public", "1");
        assert_eq!(from(OUTSIDE, &open, marked, "").await.status, 404);
    }
}

#[tokio::test]
async fn without_the_setting_a_token_works_from_anywhere() {
    let request = with_token("GET", "/api/v1/token", TOKEN).header("x-dela-public", "1");
    assert_eq!(from(OUTSIDE, &empty_node(), request, "").await.status, 200);
}
