//! A mock identity provider whose responses a test can change, and a browser that signs in at it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, Request, StatusCode, Uri, header};
use axum::{Json, Router};
use data_encoding::BASE64URL_NOPAD;
use dela_core::fetch::OutboundSettings;
use dela_core::oidc::{ClientRejection, OidcSettings, Provider};
use dela_node::http::router;
use dela_os::atomic_file;
use dela_os::clock::now;
use libp2p::identity::ed25519::{Keypair, SecretKey};
use serde_json::{Value, json};

use crate::http::fixture::{Node, node_with_catalogues};
use crate::http::requests::cookie_of;
use crate::http::share::{encode_form, hidden_field, post};
use crate::http::{Answer, get, send};

/// The provider's behaviour. The fields of each object replace those of an ordinary response.
#[derive(Default)]
pub(super) struct Script {
    pub(super) claims: Value,
    pub(super) token_response: Value,
    pub(super) token_status: StatusCode,
    pub(super) userinfo: Value,
    /// Whether the signing key is listed only for a discovery URL with `?appid=dela`.
    pub(super) lists_key_only_for_app_id: bool,
    /// Whether the secret must be in the request's body, although the metadata lists both methods.
    pub(super) needs_secret_in_body: bool,
    /// For each request to the token endpoint, whether the secret was in its body.
    pub(super) sent_in_body: Vec<bool>,
    nonce: String,
}

type Shared = (String, Arc<Mutex<Script>>);

pub(super) struct MockProvider {
    pub(super) url: String,
    script: Arc<Mutex<Script>>,
}

impl MockProvider {
    pub(super) async fn start() -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let script = Arc::default();
        let routes = Router::new().fallback(respond).with_state((url.clone(), Arc::clone(&script)));
        tokio::spawn(axum::serve(listener, routes).into_future());
        Self { url, script }
    }

    pub(super) fn script(&self) -> MutexGuard<'_, Script> {
        self.script.lock().unwrap()
    }

    /// Makes this the node's provider, as at a start.
    pub(super) fn connect(&self, node: &mut Node) -> ClientRejection {
        self.connect_with(node, &Value::Null)
    }

    /// Makes this the node's provider, as at a start with these further settings.
    pub(super) fn connect_with(&self, node: &mut Node, more: &Value) -> ClientRejection {
        let settings = json!({
            "issuer": self.url, "client_id": "dela", "client_secret_file": "secret",
            "govern_groups": ["it"],
        });
        let settings: OidcSettings = serde_json::from_value(with(settings, more)).unwrap();
        atomic_file::replace_private(&node.dir.path().join("secret"), b"fictional").unwrap();
        let public_url = Some("http://localhost:4800");
        let outbound = OutboundSettings::default();
        let provider = Provider::new(&settings, node.dir.path(), public_url, &outbound).unwrap();
        let rejection = provider.as_ref().unwrap().client_rejection();
        node.router = router(node.app.clone().with_oidc(provider));
        rejection
    }

    /// Begins a sign-in, and returns to the node with these parameters.
    pub(super) async fn return_from_provider(&self, node: &Node, parameters: &str) -> Answer {
        let begun = get(node, "/share/sign-in/oidc?lang=en").await;
        let (_, query) = begun.header("location").split_once('?').expect("a redirect");
        let asked: BTreeMap<_, _> = form_urlencoded::parse(query.as_bytes()).collect();
        self.script().nonce = asked["nonce"].to_string();
        let path = format!("/share/sign-in/callback?{parameters}&state={}", asked["state"]);
        Session::from_response(&begun).get(node, &path).await
    }

    /// Signs in as the person with this name and subject.
    pub(super) async fn sign_in(&self, node: &Node, name: &str, subject: &str) -> Session {
        self.script().claims = json!({"name": name, "sub": subject});
        let answer = self.return_from_provider(node, "code=1").await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
        Session::from_response(&answer)
    }
}

/// Starts a mock provider, and a node that signs in at it.
pub(super) async fn node_with_provider() -> (Node, MockProvider) {
    let provider = MockProvider::start().await;
    let mut node = node_with_catalogues();
    provider.connect(&mut node);
    (node, provider)
}

/// A browser's cookie.
pub(super) struct Session(String);

impl Session {
    pub(super) fn from_response(answer: &Answer) -> Self {
        Self(cookie_of(answer))
    }

    pub(super) async fn get(&self, node: &Node, path: &str) -> Answer {
        let request = Request::get(path).header(header::COOKIE, &self.0);
        send(&node.router, request.body(Body::empty()).unwrap()).await
    }

    pub(super) async fn is_open(&self, node: &Node) -> bool {
        self.get(node, "/share/sources").await.status == StatusCode::OK
    }

    /// Submits a form with the session's CSRF token.
    pub(super) async fn post(&self, node: &Node, path: &str, fields: &[(&str, &str)]) -> Answer {
        let secret = hidden_field(&self.get(node, "/share").await.text(), "secret");
        let body = encode_form(&[&[("secret", secret.as_str())], fields].concat());
        let request = post(&format!("{path}?lang=en")).header(header::COOKIE, &self.0);
        send(&node.router, request.body(body.into()).unwrap()).await
    }

    /// Submits a form, and returns the page that follows.
    pub(super) async fn submit(&self, node: &Node, path: &str, fields: &[(&str, &str)]) -> String {
        let answer = self.post(node, path, fields).await;
        if answer.status != StatusCode::SEE_OTHER {
            return answer.text();
        }
        self.get(node, answer.header("location").split('#').next().unwrap()).await.text()
    }
}

/// Adds the fields of `more` to `object`, replacing those with the same name.
fn with(mut object: Value, more: &Value) -> Value {
    object.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap_or_default());
    object
}

async fn respond(
    State((url, script)): State<Shared>,
    uri: Uri,
    headers: HeaderMap,
    body: String,
) -> (StatusCode, Json<Value>) {
    let mut script = script.lock().unwrap();
    let key = Keypair::from(SecretKey::try_from_bytes([7; 32]).unwrap());
    let encode = |part: Value| BASE64URL_NOPAD.encode(part.to_string().as_bytes());

    let query = uri.query().unwrap_or_default();
    let is_post =
        body.contains("client_secret=fictional") && !headers.contains_key(header::AUTHORIZATION);
    if uri.path() == "/token" {
        script.sent_in_body.push(is_post);
    }

    let response = match uri.path() {
        "/.well-known/openid-configuration" => json!({
            "issuer": url,
            "authorization_endpoint": format!("{url}/authorize"),
            "token_endpoint": format!("{url}/token"),
            "userinfo_endpoint": format!("{url}/userinfo"),
            "jwks_uri": format!("{url}/keys?{query}"),
            "response_types_supported": ["code"],
            "subject_types_supported": ["pairwise"],
            "id_token_signing_alg_values_supported": ["EdDSA"],
            "token_endpoint_auth_methods_supported": ["client_secret_basic", "client_secret_post"],
        }),
        "/keys" if script.lists_key_only_for_app_id && query != "appid=dela" => json!({"keys": []}),
        "/keys" => {
            let x = BASE64URL_NOPAD.encode(&key.public().to_bytes());
            json!({"keys": [{"kty": "OKP", "crv": "Ed25519", "use": "sig", "x": x}]})
        }
        "/token" if script.needs_secret_in_body != is_post => {
            return (StatusCode::UNAUTHORIZED, Json(json!({"error": "invalid_client"})));
        }
        "/token" => {
            let seconds = now().as_millis() / 1_000;
            let claims = json!({
                "iss": url, "aud": "dela", "sub": "7", "iat": seconds, "exp": seconds + 3_600,
                "nonce": script.nonce, "name": "Prov Person", "groups": ["it"],
            });
            let parts = [json!({"alg": "EdDSA"}), with(claims, &script.claims)];
            let signed = parts.map(encode).join(".");
            let token =
                format!("{signed}.{}", BASE64URL_NOPAD.encode(&key.sign(signed.as_bytes())));
            let response = json!({"access_token": "a", "token_type": "Bearer", "id_token": token});
            return (script.token_status, Json(with(response, &script.token_response)));
        }
        "/userinfo" => with(json!({"sub": "7"}), &script.userinfo),
        _ => return (StatusCode::NOT_FOUND, Json(Value::Null)),
    };
    (StatusCode::OK, Json(response))
}
