//! Access rules: the host names, API tokens, trusted reverse proxies and staff networks of this node.
//!
//! The authentication middleware applies these rules to each request.

use core::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;

use axum::http::header::{AUTHORIZATION, WWW_AUTHENTICATE};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use dela_core::fetch::Networks;
use dela_core::identity::audit_log::AuditLog;
use dela_core::identity::tokens::{DatasetToken, OPERATOR, TokenHolder, Tokens};
use dela_os::clock::now;
use dela_protocol::api::{Deed, Role};

use self::staff_networks::{Outside, StaffNetworks};
use crate::connection::{Remote, SOCKET_PEER};
use crate::error::{ApiError, ApiResult, HINT_TOKEN, Kind};
use crate::session::Credential;

mod audit_actions;
pub mod audit_sentence;
pub mod staff_networks;
pub mod users;

/// The address of the peer of a connection.
#[derive(Debug, Clone, Copy)]
pub struct ClientAddress(pub SocketAddr);

/// The rules for authenticating and authorising requests.
#[derive(Debug, Clone)]
pub struct Access {
    inner: Arc<Inner>,
}

#[derive(Debug, Clone)]
struct Inner {
    token: blake3::Hash,
    token_file: PathBuf,
    tokens: Tokens,
    audit_log: AuditLog,
    hosts: Vec<String>,
    public_url: Option<String>,
    proxies: Networks,
    staff_networks: Option<StaffNetworks>,
}

impl Access {
    /// Creates the rules. `token` is the operator's token, which has every permission and is stored
    /// in `token_file`. `hosts` are the accepted host names, without ports, in addition to IP
    /// addresses and `localhost`.
    pub fn new(token: &str, token_file: PathBuf, hosts: Vec<String>) -> Self {
        let inner = Inner {
            token: hash(token),
            token_file,
            tokens: Tokens::default(),
            audit_log: AuditLog::default(),
            hosts: hosts.into_iter().map(|host| host.to_ascii_lowercase()).collect(),
            public_url: None,
            proxies: Networks::default(),
            staff_networks: None,
        };
        Self { inner: Arc::new(inner) }
    }

    /// Also accepts these named tokens, and records the use of any token in the audit log.
    #[must_use]
    pub fn shared_by(mut self, tokens: Tokens, audit_log: AuditLog) -> Self {
        let inner = Arc::make_mut(&mut self.inner);
        inner.tokens = tokens;
        inner.audit_log = audit_log;
        self
    }

    /// Sets the node's public URL, such as `https://data.example.org`, and adds its host to the
    /// accepted host names.
    #[must_use]
    pub fn at_public_url(mut self, url: Option<String>) -> Self {
        let uri: Option<axum::http::Uri> = url.as_ref().and_then(|url| url.parse().ok());
        let inner = Arc::make_mut(&mut self.inner);
        let host = uri.as_ref().and_then(axum::http::Uri::host);
        inner.hosts.extend(host.map(str::to_ascii_lowercase));
        inner.public_url = url;
        self
    }

    /// Trusts the reverse proxies at these addresses to report the client's IP address.
    #[must_use]
    pub fn behind(mut self, proxies: Networks) -> Self {
        Arc::make_mut(&mut self.inner).proxies = proxies;
        self
    }

    /// Accepts credentials only from the staff networks, if there are any.
    #[doc(hidden)]
    #[must_use]
    pub fn confined_to(mut self, staff_networks: Option<StaffNetworks>) -> Self {
        Arc::make_mut(&mut self.inner).staff_networks = staff_networks;
        self
    }

    /// Checks whether credentials are accepted in a request on a connection from `peer`.
    pub(crate) fn check_staff_network(
        &self,
        peer: Option<Remote>,
        request: &Parts,
    ) -> Result<(), Outside> {
        let Some(staff_networks) = &self.inner.staff_networks else { return Ok(()) };
        staff_networks.check(peer, request, self.proxies())
    }

    /// Returns the addresses of the trusted reverse proxies.
    pub fn proxies(&self) -> &Networks {
        &self.inner.proxies
    }

    /// Returns the node's public URL, if it is configured.
    pub fn public_url(&self) -> Option<&str> {
        self.inner.public_url.as_deref()
    }

    /// Returns the path of the operator's token file.
    pub fn token_file(&self) -> String {
        self.inner.token_file.display().to_string()
    }

    /// Returns the named tokens.
    pub fn tokens(&self) -> &Tokens {
        &self.inner.tokens
    }

    /// Returns the audit log.
    pub(crate) fn audit_log(&self) -> &AuditLog {
        &self.inner.audit_log
    }

    /// Returns the holder of the token with this hash. Hashes are compared in constant time, to
    /// prevent timing attacks.
    pub fn holder(&self, hash: &blake3::Hash) -> Option<TokenHolder> {
        if *hash == self.inner.token {
            return Some(TokenHolder { name: OPERATOR.to_owned(), role: Role::Govern });
        }
        self.inner.tokens.holder(hash, now())
    }

    /// Returns the user of a session, unless its token has expired or been revoked.
    pub(crate) fn user_of(&self, credential: Credential) -> Option<TokenHolder> {
        match credential {
            Credential::Token(hash) => self.holder(&hash),
            Credential::Grant { holder, .. } => Some(holder),
        }
    }

    /// Records a sign-in to the web UI, or its refusal, in the audit log.
    pub fn record_sign_in(&self, who: &str, method: &Method, path: &str, status: StatusCode) {
        self.audit_log().note(Deed {
            number: 0,
            at: now(),
            who: who.to_owned(),
            method: method.to_string(),
            path: path.to_owned(),
            about: None,
            dry_run: false,
            status: Some(status.as_u16()),
        });
    }

    /// Returns the request's token, if it is a valid one for one dataset.
    pub(crate) fn dataset_token(&self, headers: &HeaderMap) -> Option<DatasetToken> {
        self.inner.tokens.dataset_token(&hash(bearer_token(headers).ok()?), now())
    }

    /// Authenticates a request by its bearer token. A token for one dataset is refused.
    pub fn authenticate(&self, headers: &HeaderMap) -> ApiResult<TokenHolder> {
        let token = bearer_token(headers)?;
        self.holder(&hash(token)).ok_or_else(|| {
            if let Some(dataset_token) = self.dataset_token(headers) {
                return only_for_dataset(&dataset_token);
            }
            if self.inner.tokens.has_disabled(&hash(token)) {
                let detail = "the token is disabled, because the node has gone back in time";
                let hint = "ask the node's operator to run `dela token enable NAME`";
                return ApiError::new(Kind::Forbidden, detail, hint);
            }
            let detail = "the token is unknown, expired or revoked";
            ApiError::new(Kind::Forbidden, detail, HINT_TOKEN)
        })
    }

    /// Authenticates a request, and checks that its token has at least this role.
    pub(crate) fn authorise(&self, headers: &HeaderMap, role: Role) -> ApiResult<TokenHolder> {
        let holder = self.authenticate(headers)?;
        if holder.role >= role { Ok(holder) } else { Err(lacks(&holder, role)) }
    }

    /// Returns whether `host`, with or without a port, is an accepted host name. Every IP address
    /// is accepted, because DNS rebinding needs a name.
    pub(crate) fn is_known_host(&self, host: &str) -> bool {
        is_address_or_localhost(host) || self.inner.hosts.contains(&host_name(host))
    }
}

/// Returns a host without its port and its final dot, in lower case.
fn host_name(host: &str) -> String {
    without_port(host).trim_end_matches('.').to_ascii_lowercase()
}

fn is_address_or_localhost(host: &str) -> bool {
    let name = without_port(host);
    let bare = name.strip_prefix('[').and_then(|name| name.strip_suffix(']')).unwrap_or(name);
    let name = host_name(host);
    bare.parse::<IpAddr>().is_ok() || name == "localhost" || name.ends_with(".localhost")
}

/// Returns whether a connection's peer may report the client's address. On a Unix socket, the file's
/// permissions have already decided that.
pub(crate) fn is_trusted_proxy(peer: IpAddr, proxies: &Networks) -> bool {
    peer == SOCKET_PEER || proxies.contains(peer)
}

/// Returns whether a request has a header that proxies add.
pub(crate) fn is_forwarded(headers: &HeaderMap) -> bool {
    ["forwarded", "x-forwarded-for", "x-forwarded-host", "x-real-ip", "via"]
        .iter()
        .any(|name| headers.contains_key(*name))
}

/// Returns the client's address in a request from a trusted proxy: the last one in `X-Forwarded-For`
/// that is not a trusted proxy, or the first if all are. The client may have forged earlier ones.
pub(crate) fn reported_client_ip(headers: &HeaderMap, proxies: &Networks) -> Option<IpAddr> {
    // Each proxy appends its peer's address, and the client may have forged the earliest ones. So the
    // list is read backwards, as far as the first address that is not a trusted proxy.
    let lines = headers.get_all("x-forwarded-for").iter().rev();
    let entries = lines.flat_map(|line| line.as_bytes().rsplit(|byte| *byte == b','));

    let mut client = None;
    for entry in entries {
        let address = parse_forwarded_address(entry)?;
        client = Some(address);
        if !proxies.contains(address) {
            break;
        }
    }
    client
}

fn parse_forwarded_address(entry: &[u8]) -> Option<IpAddr> {
    let entry = str::from_utf8(entry).ok()?.trim();
    // Some proxies, such as Microsoft's, add the client's port.
    let with_port = || entry.parse().map(|address: SocketAddr| address.ip());
    entry.parse().or_else(|_| with_port()).ok()
}

/// Returns the error for any other use of a token for one dataset.
pub(crate) fn only_for_dataset(token: &DatasetToken) -> ApiError {
    let detail = format!(
        "the token `{}` can only upload files to the dataset {}",
        token.name,
        token.dataset.short()
    );
    ApiError::new(
        Kind::Forbidden,
        detail,
        "use another token for this; public data can be read without one",
    )
}

fn bearer_token(headers: &HeaderMap) -> ApiResult<&str> {
    let missing = |detail| {
        ApiError::new(Kind::Unauthorized, detail, HINT_TOKEN)
            .with(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"))
    };

    let authorization = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok());
    let authorization = authorization.ok_or_else(|| missing("no token was sent"))?;
    match authorization.split_once(' ') {
        Some((scheme, token)) if scheme.eq_ignore_ascii_case("bearer") => Ok(token.trim()),
        _ => Err(missing("the Authorization header does not contain a Bearer token")),
    }
}

pub(crate) fn without_port(host: &str) -> &str {
    let Some((name, port)) = host.rsplit_once(':') else { return host };
    let is_number = port.bytes().all(|byte| byte.is_ascii_digit());
    // The last digit of `::1` is not a port.
    let is_bare_ipv6 = name.ends_with(':');
    if is_number && !is_bare_ipv6 { name } else { host }
}

/// Returns the hash that identifies a token.
pub fn hash(token: &str) -> blake3::Hash {
    blake3::hash(token.trim().as_bytes())
}

/// Returns the error for a token that lacks the required role.
pub fn lacks(holder: &TokenHolder, role: Role) -> ApiError {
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

    fn access_with(token: &str, host_name: &str) -> Access {
        Access::new(token, PathBuf::from("token"), vec![host_name.to_owned()])
    }

    /// Returns the name of the holder who may govern with this header, or the error's status.
    fn authorise(access: &Access, authorization: Option<&str>) -> Result<String, u16> {
        let mut headers = HeaderMap::new();
        if let Some(value) = authorization {
            headers.insert(AUTHORIZATION, value.parse().unwrap());
        }
        let holder = access.authorise(&headers, Role::Govern);
        holder.map(|holder| holder.name).map_err(|refusal| refusal.problem.status)
    }

    #[test]
    fn only_ip_addresses_and_configured_names_are_accepted_hosts() {
        let access = access_with("hemlig", "Data.Example.org");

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
            assert!(access.is_known_host(host), "{host}");
        }
        for host in ["example.org", "localhost.example.org", "", "127.0.0.1.example.org:4800"] {
            assert!(!access.is_known_host(host), "{host}");
        }
    }

    #[test]
    fn only_the_exact_token_allows_writing() {
        let token = "hemlig";
        let access = access_with(token, "Data.Example.org");

        assert_eq!(authorise(&access, Some("Bearer hemlig")).unwrap(), OPERATOR);
        assert_eq!(authorise(&access, Some("bearer  hemlig")).unwrap(), OPERATOR);
        assert_eq!(authorise(&access, Some("Bearer hemligt")), Err(403));
        assert_eq!(authorise(&access, Some("Basic aGVtbGln")), Err(401));
        assert_eq!(authorise(&access, None), Err(401));
    }
}
