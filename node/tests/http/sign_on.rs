//! Sign-in with a one-time link, and single sign-on with a mock provider. `scripts/try-oidc` signs
//! in at a real one.

mod leaving;
mod provider;
mod quirks;

use std::net::TcpListener;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use dela_core::fetch::OutboundSettings;
use dela_core::identity::sign_in_links::SignInLinks;
use dela_core::oidc::{OidcSettings, Provider};
use dela_node::http::router;
use dela_os::clock::now;

use super::fixture::{Node, node_with_catalogues};
use super::share::{Browser, encode_form, hidden_field, post};
use super::{Answer, get, send};

async fn redeem(node: &Node, code: &str) -> Answer {
    let request = post("/share/sign-in/link?lang=en").body(encode_form(&[("code", code)]).into());
    send(&node.router, request.unwrap()).await
}

#[tokio::test]
async fn a_link_signs_in_once_and_leads_to_a_personal_token() {
    let node = node_with_catalogues();
    let links = SignInLinks::new(node.dir.path());
    let code = links.create(now()).unwrap();
    let spare = links.create(now()).unwrap();
    let link = format!("/share/sign-in/link?code={code}&lang=en");

    // Opening the link does not use it up.
    for _ in 0..2 {
        let page = get(&node, &link).await;
        assert_eq!(hidden_field(&page.text(), "code"), code);
        assert_eq!(
            (page.header("set-cookie"), page.header("referrer-policy")),
            ("", "strict-origin")
        );
    }

    // Nor can another site redeem it.
    let foreign = post("/share/sign-in/link").header("origin", "https://evil.example");
    let foreign = foreign.body(encode_form(&[("code", &code)]).into()).unwrap();
    assert_eq!(send(&node.router, foreign).await.status, StatusCode::FORBIDDEN);

    let signed_in = redeem(&node, &code).await;
    assert_eq!(signed_in.header("location"), "/share?lang=en");
    let cookie = signed_in.header("set-cookie").split(';').next().unwrap();
    for used in [get(&node, &link).await, redeem(&node, &code).await] {
        assert_eq!((used.status, used.header("set-cookie")), (StatusCode::GONE, ""));
        assert!(used.text().contains("for a new link") && !used.text().contains(&code));
    }

    let open = async |path: &str| {
        let request = Request::get(path).header(header::COOKIE, cookie).body(Body::empty());
        send(&node.router, request.unwrap()).await.text()
    };
    let overview = open("/share?lang=en").await;
    assert!(overview.contains("so that you can sign in tomorrow"), "{overview}");
    let secret = hidden_field(&overview, "secret");
    let submit = async |path: &str, fields: &[(&str, &str)]| {
        let body = encode_form(&[&[("secret", secret.as_str())], fields].concat());
        let request = post(path).header(header::COOKIE, cookie).body(body.into());
        assert_eq!(send(&node.router, request.unwrap()).await.status, StatusCode::SEE_OTHER);
    };

    // The user creates a personal token, and revokes the spare link.
    submit("/share/access", &[("own", "yes"), ("role", "govern"), ("name", "Eva Ek")]).await;
    submit("/share/access/revoke-links", &[]).await;
    let page = open("/share/access?lang=en").await;
    assert!(page.contains("The user of one-time link"), "{page}");
    assert!(page.contains("Eva Ek (token) revoked the unused one-time links."), "{page}");
    assert!(!open("/share?lang=en").await.contains("sign in tomorrow"));
    let (_, token) = page.split_once("id=\"made\"").unwrap().1.split_once("<code>").unwrap();
    Browser::sign_in_with(&node, &token[..64]).await;
    assert!(!std::fs::read_to_string(node.dir.path().join("trace")).unwrap().contains(&code));

    // Two attempts have failed above, and the limit is ten.
    for _ in 0..8 {
        assert_eq!(redeem(&node, &spare).await.status, StatusCode::GONE);
    }
    assert_eq!(redeem(&node, &spare).await.status, StatusCode::TOO_MANY_REQUESTS);
    Browser::sign_in(&node).await;
}

#[tokio::test]
async fn tokens_and_public_pages_work_while_the_provider_is_down() {
    // The provider closes every connection without a response.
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

    assert_eq!(get(&node, "/").await.status, StatusCode::OK);
    for (path, status) in [
        ("/share?lang=en", StatusCode::OK),
        ("/share/sign-in/oidc?lang=en", StatusCode::SERVICE_UNAVAILABLE),
    ] {
        let page = get(&node, path).await;
        assert_eq!(page.status, status);
        assert!(page.text().contains("is not working right now"), "{}", page.text());
        assert!(!page.text().contains("127.0.0.1"), "the provider's address is not public");
    }
    let forged = get(&node, "/share/sign-in/callback?code=1&state=2&lang=en").await;
    assert_eq!((forged.status, forged.header("set-cookie")), (StatusCode::FORBIDDEN, ""));
    assert!(forged.text().contains("the state is unknown"));
    Browser::sign_in(&node).await;
}
