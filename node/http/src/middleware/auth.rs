//! Authentication and authorisation: host validation, API tokens, roles and the audit log.
//!
//! Invariants:
//! - A page on another site can read open data and do nothing else. Unknown host names are
//!   rejected, so that a site cannot point its own name at this node and pass for its web UI (DNS
//!   rebinding). To prevent CSRF, an API write needs a token, which browsers never send by
//!   themselves, and a write in the web UI needs a session (`session`, `page/share`) and a secret
//!   in every form.
//! - The role that an API request needs is declared only in the endpoint's OpenAPI annotation.
//!   [`within_role`] enforces that published description.
//! - Every change that a token holder makes or is denied is recorded in the audit log, even if the
//!   client disconnects early.

use core::fmt::Display;
use core::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use axum::extract::{FromRequestParts as _, MatchedPath, RawPathParams, Request, State};
use axum::http::header::{AUTHORIZATION, HOST, ORIGIN, WWW_AUTHENTICATE};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use dela_core::fetch::Networks;
use dela_core::identity::audit_log::{ABOUT_CHARS_MAX, AuditLog};
use dela_core::identity::tokens::{OPERATOR, TokenHolder, Tokens};
use dela_os::clock::now;
use dela_protocol::api::{Deed, Role};
use dela_protocol::time::Timestamp;

use crate::api::openapi;
use crate::error::{HINT_TOKEN, Kind, Refusal};
use crate::public_url::PublicAddress;
use crate::request::{Parameters, shown};
use crate::{App, ui};

/// The address of the peer of a connection.
#[derive(Debug, Clone, Copy)]
pub struct ClientAddress(pub SocketAddr);

/// What decides who may ask what.
#[derive(Debug, Clone)]
pub struct Access {
    inner: Arc<Inner>,
}

#[derive(Debug, Clone)]
struct Inner {
    token: blake3::Hash,
    token_file: PathBuf,
    tokens: Tokens,
    trace: AuditLog,
    hosts: Vec<String>,
    public_url: Option<String>,
    proxies: Networks,
}

impl Access {
    /// Makes the rule: `token` opens everything and lies in `token_file`; `hosts`
    /// are the names, without port, by which the node may be called beside its
    /// addresses and `localhost`.
    pub fn new(token: &str, token_file: PathBuf, hosts: Vec<String>) -> Self {
        let inner = Inner {
            token: hash(token),
            token_file,
            tokens: Tokens::default(),
            trace: AuditLog::default(),
            hosts: hosts.into_iter().map(|host| host.to_ascii_lowercase()).collect(),
            public_url: None,
            proxies: Networks::default(),
        };
        Self { inner: Arc::new(inner) }
    }

    /// Lets in who holds one of these tokens, too, and keeps what is done with any.
    #[must_use]
    pub fn shared_by(mut self, tokens: Tokens, trace: AuditLog) -> Self {
        let inner = Arc::make_mut(&mut self.inner);
        (inner.tokens, inner.trace) = (tokens, trace);
        self
    }

    /// Sets the address by which clients outside reach the node, where that is
    /// not what they call it by: `https://data.example.org`. Its host becomes a
    /// name of the node.
    #[must_use]
    pub fn at_public_url(mut self, url: Option<String>) -> Self {
        let uri: Option<axum::http::Uri> = url.as_ref().and_then(|url| url.parse().ok());
        let inner = Arc::make_mut(&mut self.inner);
        let host = uri.as_ref().and_then(axum::http::Uri::host);
        inner.hosts.extend(host.map(str::to_ascii_lowercase));
        inner.public_url = url;
        self
    }

    /// Believes proxies at these addresses who it is that asks.
    #[must_use]
    pub fn behind(mut self, proxies: Networks) -> Self {
        Arc::make_mut(&mut self.inner).proxies = proxies;
        self
    }

    /// Returns whose word it is that counts for who asks.
    pub(crate) fn proxies(&self) -> &Networks {
        &self.inner.proxies
    }

    /// Returns the address by which clients outside reach the node, if it was
    /// configured.
    pub(crate) fn public_url(&self) -> Option<&str> {
        self.inner.public_url.as_deref()
    }

    /// Returns where the token lies.
    pub(crate) fn token_file(&self) -> String {
        self.inner.token_file.display().to_string()
    }

    /// Returns the tokens with a name.
    pub(crate) fn tokens(&self) -> &Tokens {
        &self.inner.tokens
    }

    /// Returns what was done with tokens.
    pub(crate) fn trace(&self) -> &AuditLog {
        &self.inner.trace
    }

    /// Returns who holds the token with that hash. Hashes are compared, in constant time,
    /// so the answer's time tells nothing about a token.
    pub(crate) fn holder(&self, hash: &blake3::Hash) -> Option<TokenHolder> {
        if *hash == self.inner.token {
            return Some(TokenHolder { name: OPERATOR.to_owned(), role: Role::Govern });
        }
        self.inner.tokens.holder(hash, now())
    }

    /// Notes that somebody has signed in on the page.
    pub(crate) fn note_sign_in(&self, holder: TokenHolder) {
        self.trace().note(Deed {
            number: 0,
            at: now(),
            who: holder.name,
            method: Method::POST.to_string(),
            path: "/share/sign-in".to_owned(),
            about: None,
            dry_run: false,
            status: Some(StatusCode::SEE_OTHER.as_u16()),
        });
    }

    /// Finds who asks by the token that the request carries.
    pub(crate) fn who(&self, headers: &HeaderMap) -> Result<TokenHolder, Refusal> {
        let sent = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok());
        let Some(sent) = sent else {
            return Err(Refusal::new(Kind::Unauthorized, "no token was sent", HINT_TOKEN)
                .with(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer")));
        };
        let token = sent
            .split_once(' ')
            .filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"))
            .map(|(_, token)| token.trim());
        let Some(token) = token else {
            return Err(Refusal::new(
                Kind::Unauthorized,
                "the Authorization header does not contain a Bearer token",
                HINT_TOKEN,
            )
            .with(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer")));
        };
        self.holder(&hash(token)).ok_or_else(|| {
            let detail = "the token is unknown, expired or revoked";
            Refusal::new(Kind::Forbidden, detail, HINT_TOKEN)
        })
    }

    /// Finds who asks, and whether they may.
    pub(crate) fn demand(&self, headers: &HeaderMap, role: Role) -> Result<TokenHolder, Refusal> {
        let holder = self.who(headers)?;
        if holder.role >= role { Ok(holder) } else { Err(lacks(&holder, role)) }
    }

    /// Returns whether `host`, with or without a port, is a name of this node.
    /// An address is one: what a browser reaches by address, no name can have
    /// been rebound to.
    pub(crate) fn is_known(&self, host: &str) -> bool {
        let name = without_port(host);
        let bare = name.strip_prefix('[').and_then(|name| name.strip_suffix(']')).unwrap_or(name);
        if bare.parse::<IpAddr>().is_ok() {
            return true;
        }
        let name = name.trim_end_matches('.').to_ascii_lowercase();
        name == "localhost" || name.ends_with(".localhost") || self.inner.hosts.contains(&name)
    }
}

fn without_port(host: &str) -> &str {
    match host.rsplit_once(':') {
        Some((name, port))
            if port.bytes().all(|byte| byte.is_ascii_digit()) && !name.ends_with(':') =>
        {
            name
        }
        _ => host,
    }
}

/// Refuses requests under a name that is not the node's. A request without
/// `Host` passes: browsers always send one.
pub(crate) async fn check_host(State(app): State<App>, request: Request, next: Next) -> Response {
    let named = request.uri().host().or_else(|| {
        let host = request.headers().get(HOST)?;
        // What is not text is no name of ours.
        Some(host.to_str().unwrap_or("?"))
    });
    if let Some(host) = named
        && !app.access.is_known(host)
    {
        let name = shown(without_port(host));
        return Refusal::new(
            Kind::WrongHost,
            format!("{name} is not a configured host name of this node"),
            format!("to allow it, add {name} to `hosts` in the node's configuration"),
        )
        .into_response();
    }
    next.run(request).await
}

/// Returns whether a request comes from a page of this site, as far as its
/// browser says: every browser of today says where a form was sent from.
pub(crate) async fn is_own(parts: &mut Parts, app: &App) -> bool {
    let header = |name: &str| parts.headers.get(name).map(|value| value.to_str().unwrap_or("?"));
    if header("sec-fetch-site").is_some_and(|site| !matches!(site, "same-origin" | "none")) {
        return false;
    }
    let Some(origin) = header(ORIGIN.as_str()).map(str::to_owned) else { return true };
    let host = header(HOST.as_str()).unwrap_or_default().to_owned();
    let authority = origin.split_once("://").map(|(_, authority)| authority.to_owned());
    if authority.as_deref().is_some_and(|found| !found.is_empty() && found == host) {
        return true;
    }
    let Ok(public) = PublicAddress::from_request_parts(parts, app).await else { return false };
    let public = public.of("");
    // The public address may have a path; an origin has none.
    public == origin || public.strip_prefix(&origin).is_some_and(|rest| rest.starts_with('/'))
}

/// Returns the hash by which a token is known.
pub(crate) fn hash(token: &str) -> blake3::Hash {
    blake3::hash(token.trim().as_bytes())
}

/// Says what somebody's token does not let do, and who can change that.
fn lacks(holder: &TokenHolder, role: Role) -> Refusal {
    Refusal::new(
        Kind::Forbidden,
        format!(
            "the token `{}` has the role `{}`, but this request needs `{role}`",
            holder.name, holder.role
        ),
        format!(
            "the node's operator, or anyone with the role `govern`, can create another token: \
            `dela token add NAME --role {role}`"
        ),
    )
}

/// What something was done to, for the trace: whoever does it says so where the path does not.
#[derive(Debug, Clone, Default)]
pub(crate) struct About(Arc<OnceLock<String>>);

impl About {
    /// Names it; the first name counts.
    pub(crate) fn is(&self, name: impl Display) {
        self.0.get_or_init(|| name.to_string());
    }
}

/// Lets a request of the API do what its token may, and notes what is done with any.
pub(crate) async fn within_role(
    State(app): State<App>,
    mut request: Request,
    next: Next,
) -> Response {
    let path = request.extensions().get::<MatchedPath>().map(|path| path.as_str().to_owned());
    let path = path.unwrap_or_default();
    let demanded = openapi::demand(request.method(), &path);
    let headers = request.headers();
    let holder = match demanded {
        Some(_) => match app.access.who(headers) {
            Ok(holder) => Some(holder),
            Err(refusal) => return refusal.into_response(),
        },
        None if ui::changes_something(&path) => ui::who_is_signed_in(&app, headers),
        None => None,
    };
    let about = About::default();
    request.extensions_mut().insert(about.clone());
    let (mut parts, body) = request.into_parts();
    let mut noting = None;
    if let Some(holder) = holder.as_ref().filter(|_| !parts.method.is_safe()) {
        let named = RawPathParams::from_request_parts(&mut parts, &app).await;
        let named: Vec<&str> = named.iter().flatten().map(|(_, value)| value).collect();
        let deed = Deed {
            number: 0,
            at: Timestamp::default(),
            who: holder.name.clone(),
            method: parts.method.to_string(),
            path,
            about: Some(named.join(" ")),
            dry_run: demanded.is_some_and(|one| one.has_dry_run && is_dry_run(&parts)),
            status: None,
        };
        noting = Some(Noting { trace: app.access.trace().clone(), about, deed });
    }
    let response = match (holder, demanded) {
        (Some(holder), Some(one)) if holder.role < one.role => {
            lacks(&holder, one.role).into_response()
        }
        _ => next.run(Request::from_parts(parts, body)).await,
    };
    if let Some(noting) = &mut noting {
        noting.deed.status = Some(response.status().as_u16());
    }
    response
}

fn is_dry_run(parts: &Parts) -> bool {
    let asked = Parameters::read(parts.uri.query().unwrap_or_default());
    asked.and_then(|mut asked| asked.flag("dry_run")).unwrap_or(false)
}

/// Notes what was done when it has ended, or when nobody waits for the end any more.
struct Noting {
    trace: AuditLog,
    about: About,
    deed: Deed,
}

impl Drop for Noting {
    fn drop(&mut self) {
        let named = [self.deed.about.take(), self.about.0.get().cloned()];
        let named: Vec<String> =
            named.into_iter().flatten().filter(|one| !one.is_empty()).collect();
        let about = Some(without_secrets(&named.join(" "))).filter(|about| !about.is_empty());
        self.trace.note(Deed { at: now(), about, ..self.deed.clone() });
    }
}

/// Shortens a name for the trace, and takes out what addresses carry as secrets: questions, and
/// who asks.
fn without_secrets(name: &str) -> String {
    let name = name.split('?').next().unwrap_or_default();
    let plain = match name.split_once("://") {
        Some((scheme, rest)) => {
            let end = rest.find('/').unwrap_or(rest.len());
            let (host, path) = rest.split_at(end);
            format!("{scheme}://{}{path}", host.rsplit('@').next().unwrap_or_default())
        }
        None => name.to_owned(),
    };
    plain.chars().filter(|c| !c.is_control()).take(ABOUT_CHARS_MAX).collect()
}

/// Returns whether the client is on this machine, and not behind a proxy that
/// is.
pub(crate) fn is_local(client: Option<ClientAddress>, headers: &HeaderMap) -> bool {
    let proxied = ["forwarded", "x-forwarded-for", "x-forwarded-host", "x-real-ip", "via"]
        .iter()
        .any(|name| headers.contains_key(*name));
    client.is_some_and(|ClientAddress(address)| address.ip().to_canonical().is_loopback())
        && !proxied
}

#[cfg(test)]
mod tests {
    use super::*;

    fn access() -> Access {
        Access::new("hemlig", PathBuf::from("token"), vec!["Data.Example.org".to_owned()])
    }

    #[test]
    fn addresses_and_configured_names_are_the_nodes_and_nothing_else_is() {
        for host in [
            "localhost",
            "LOCALHOST:4800",
            "127.0.0.1:4800",
            "[::1]:4800",
            "[::1]",
            "192.0.2.7",
            "data.example.org",
            "data.example.org.:80",
        ] {
            assert!(access().is_known(host), "{host}");
        }
        for host in ["example.org", "localhost.example.org", "", "127.0.0.1.example.org:4800"] {
            assert!(!access().is_known(host), "{host}");
        }
    }

    #[test]
    fn only_the_token_itself_opens_writing() {
        let status = |value: Option<&str>| {
            let mut headers = HeaderMap::new();
            if let Some(value) = value {
                headers.insert(AUTHORIZATION, value.parse().unwrap());
            }
            let holder = access().demand(&headers, Role::Govern);
            holder.map(|holder| holder.name).map_err(|refusal| refusal.problem.status)
        };
        assert_eq!(status(Some("Bearer hemlig")).unwrap(), OPERATOR);
        assert_eq!(status(Some("bearer  hemlig")).unwrap(), OPERATOR);
        assert_eq!(status(Some("Bearer hemligt")), Err(403));
        assert_eq!(status(Some("Basic aGVtbGln")), Err(401));
        assert_eq!(status(None), Err(401));
    }

    #[test]
    fn no_secret_of_an_address_is_noted() {
        for (name, noted) in [
            ("3fa4b21c", "3fa4b21c"),
            ("https://data.example.org/d/1", "https://data.example.org/d/1"),
            ("https://anna:hemlig@data.example.org/a@b?key=7", "https://data.example.org/a@b"),
            ("https://hemlig@data.example.org", "https://data.example.org"),
            ("ett\nnamn", "ettnamn"),
        ] {
            assert_eq!(without_secrets(name), noted);
        }
        assert_eq!(without_secrets(&"ö".repeat(1_000)).chars().count(), ABOUT_CHARS_MAX);
    }
}
