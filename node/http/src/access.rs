//! Access rules: the host names, API tokens and trusted reverse proxies of this node.
//!
//! The authentication middleware applies these rules to each request.

use core::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;

use axum::http::header::{AUTHORIZATION, WWW_AUTHENTICATE};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use dela_core::fetch::Networks;
use dela_core::identity::audit_log::AuditLog;
use dela_core::identity::tokens::{OPERATOR, TokenHolder, Tokens};
use dela_os::clock::now;
use dela_protocol::api::{Deed, Role};

use crate::error::{ApiError, HINT_TOKEN, Kind};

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
    pub(crate) fn who(&self, headers: &HeaderMap) -> Result<TokenHolder, ApiError> {
        let sent = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok());
        let Some(sent) = sent else {
            return Err(ApiError::new(Kind::Unauthorized, "no token was sent", HINT_TOKEN)
                .with(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer")));
        };
        let token = sent
            .split_once(' ')
            .filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"))
            .map(|(_, token)| token.trim());
        let Some(token) = token else {
            return Err(ApiError::new(
                Kind::Unauthorized,
                "the Authorization header does not contain a Bearer token",
                HINT_TOKEN,
            )
            .with(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer")));
        };
        self.holder(&hash(token)).ok_or_else(|| {
            let detail = "the token is unknown, expired or revoked";
            ApiError::new(Kind::Forbidden, detail, HINT_TOKEN)
        })
    }

    /// Finds who asks, and whether they may.
    pub(crate) fn demand(&self, headers: &HeaderMap, role: Role) -> Result<TokenHolder, ApiError> {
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

pub(crate) fn without_port(host: &str) -> &str {
    match host.rsplit_once(':') {
        Some((name, port))
            if port.bytes().all(|byte| byte.is_ascii_digit()) && !name.ends_with(':') =>
        {
            name
        }
        _ => host,
    }
}

/// Returns the hash by which a token is known.
pub(crate) fn hash(token: &str) -> blake3::Hash {
    blake3::hash(token.trim().as_bytes())
}

/// Says what somebody's token does not let do, and who can change that.
pub(crate) fn lacks(holder: &TokenHolder, role: Role) -> ApiError {
    ApiError::new(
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
}
