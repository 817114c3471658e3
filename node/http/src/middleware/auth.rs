//! Authentication and authorisation: host validation, API tokens, roles and the audit log.
//!
//! Invariants:
//! - A page on another site can read open data and do nothing else. Unknown host names are
//!   rejected, so that a site cannot point its own name at this node and pass for its web UI (DNS
//!   rebinding). To prevent CSRF, an API write needs a token, which browsers never send by
//!   themselves, and a write in the web UI needs a session (`session`, `dela-web`) and a secret
//!   in every form.
//! - The role that an API request needs is declared only in the endpoint's OpenAPI annotation.
//!   `authorise` enforces that published description.
//! - Every change that a token holder makes or is denied is recorded in the audit log, even if the
//!   client disconnects early.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{FromRequestParts as _, MatchedPath, RawPathParams, Request, State};
use axum::http::header::{HOST, ORIGIN};
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use dela_core::identity::tokens::TokenHolder;
use dela_protocol::api::{Deed, Role};
use dela_protocol::time::Timestamp;

pub use super::audit::About;
use super::audit::PendingAuditEntry;
use super::dataset_token;
use super::signed_in::signed_in_user;
use crate::access::{ClientAddress, is_forwarded, lacks, without_port};
use crate::app::App;
use crate::error::{ApiError, Kind};
use crate::paths;
use crate::public_url::PublicAddress;
use crate::request::writes::{self, DeclaredParameter};
use crate::request::{Parameters, shown};

/// Middleware that rejects requests for an unknown host name. A request without `Host` is allowed,
/// because browsers always send one.
pub(crate) async fn check_host(State(app): State<App>, request: Request, next: Next) -> Response {
    let named = request.uri().host().or_else(|| {
        let host = request.headers().get(HOST)?;
        // A header that is not ASCII matches no configured name.
        Some(host.to_str().unwrap_or("?"))
    });
    if let Some(host) = named
        && !app.access.is_known_host(host)
    {
        let name = shown(without_port(host));
        return ApiError::new(
            Kind::WrongHost,
            format!("{name} is not a configured host name of this node"),
            format!("to allow it, add {name} to `hosts` in the node's configuration"),
        )
        .into_response();
    }
    next.run(request).await
}

/// Returns whether a request is same-origin, judging by `Sec-Fetch-Site` and `Origin`. Every
/// current browser sends one of them with a form.
pub async fn is_same_origin(parts: &mut Parts, app: &App) -> bool {
    let header = |name: &str| parts.headers.get(name).map(|value| value.to_str().unwrap_or("?"));
    if header("sec-fetch-site").is_some_and(|site| !matches!(site, "same-origin" | "none")) {
        return false;
    }

    let Some(origin) = header(ORIGIN.as_str()).map(str::to_owned) else { return true };
    let host = header(HOST.as_str()).unwrap_or_default().to_owned();
    let authority = origin.split_once("://").map(|(_, authority)| authority.to_owned());
    if !host.is_empty() && authority.as_deref() == Some(host.as_str()) {
        return true;
    }

    let Ok(public) = PublicAddress::from_request_parts(parts, app).await else { return false };
    let public = public.of("");
    // The public URL may have a path, but an origin has none.
    public == origin || public.strip_prefix(&origin).is_some_and(|rest| rest.starts_with('/'))
}

/// The requirements of an API route that needs a token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RouteRequirement {
    /// The minimum role.
    pub role: Role,
    /// Whether the route has a `dry_run` parameter.
    pub(crate) has_dry_run: bool,
    /// All its parameters, including headers.
    pub(crate) parameters: Vec<DeclaredParameter>,
}

/// The requirements of all API routes. The router supplies them, because only it knows all routes.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Requirements(BTreeMap<String, Vec<(Method, RouteRequirement)>>);

impl Requirements {
    pub(crate) fn insert(&mut self, method: Method, path: &str, requirement: RouteRequirement) {
        self.0.entry(path.to_owned()).or_default().push((method, requirement));
    }

    /// Returns a route's requirement, or `None` if the route is public.
    pub(crate) fn of(&self, method: &Method, path: &str) -> Option<&RouteRequirement> {
        match self.0.get(path)?.iter().find(|(declared, _)| declared == method) {
            Some((_, requirement)) => Some(requirement),
            // The handler of GET also serves HEAD.
            None if method == Method::HEAD => self.of(&Method::GET, path),
            None => None,
        }
    }
}

/// Middleware that enforces the role of an API route, and records authenticated changes in the
/// audit log.
pub(crate) async fn authorise(
    State((app, requirements)): State<(App, Arc<Requirements>)>,
    mut request: Request,
    next: Next,
) -> Response {
    let path = request.extensions().get::<MatchedPath>().map(|path| path.as_str().to_owned());
    let path = path.unwrap_or_default();
    let requirement = requirements.of(request.method(), &path);
    let headers = request.headers();
    let limited = requirement.and_then(|_| app.access.dataset_token(headers));
    let holder = match (requirement, &limited) {
        (_, Some(token)) => Some(TokenHolder { name: token.name.clone(), role: Role::Publish }),
        (Some(_), None) => match app.access.authenticate(headers) {
            Ok(holder) => Some(holder),
            Err(refusal) => return refusal.into_response(),
        },
        // A sign-in is recorded under the new user, by its handler.
        _ if path.starts_with("/share/sign-in/") => None,
        _ if paths::is_audited_form(&path) => signed_in_user(&app, headers),
        _ => None,
    };

    let about = About::default();
    request.extensions_mut().insert(about.clone());
    let (mut parts, body) = request.into_parts();
    let named = RawPathParams::from_request_parts(&mut parts, &app).await;
    let named: Vec<&str> = named.iter().flatten().map(|(_, value)| value).collect();
    let mut audit_entry = None;
    if !parts.method.is_safe()
        && let Some(holder) = holder.as_ref()
    {
        let deed = Deed {
            number: 0,
            at: Timestamp::default(),
            who: holder.name.clone(),
            method: parts.method.to_string(),
            path: path.clone(),
            about: Some(named.join(" ")),
            dry_run: requirement.is_some_and(|required| required.has_dry_run && is_dry_run(&parts)),
            status: None,
        };
        audit_entry = Some(PendingAuditEntry::new(&app, &about, deed));
        about.read_parameters(parts.uri.query().unwrap_or_default());
        about.find_title(&app).await;
    }

    let permitted = match (&limited, holder, requirement) {
        (Some(token), ..) => {
            let first = named.first().copied().unwrap_or_default();
            Box::pin(dataset_token::authorise(&app, token, &parts, &path, first)).await
        }
        (None, Some(holder), Some(route)) if holder.role < route.role => {
            Err(lacks(&holder, route.role))
        }
        _ => Ok(()),
    };
    let checked = permitted.and_then(|()| match requirement {
        Some(route) if !parts.method.is_safe() => writes::check(&parts, &route.parameters),
        _ => Ok(()),
    });
    let response = match checked {
        Ok(()) => next.run(Request::from_parts(parts, body)).await,
        Err(refusal) => refusal.into_response(),
    };
    if let Some(audit_entry) = audit_entry {
        audit_entry.set_result(&response);
        // A new target has a title only now.
        about.find_title(&app).await;
    }
    response
}

fn is_dry_run(parts: &Parts) -> bool {
    let parameters = Parameters::read(parts.uri.query().unwrap_or_default());
    parameters.and_then(|mut parameters| parameters.flag("dry_run")).unwrap_or(false)
}

/// Returns whether the client is on this machine, and not behind a proxy that
/// is.
pub fn is_local(client: Option<ClientAddress>, headers: &HeaderMap) -> bool {
    client.is_some_and(|ClientAddress(address)| address.ip().to_canonical().is_loopback())
        && !is_forwarded(headers)
}
