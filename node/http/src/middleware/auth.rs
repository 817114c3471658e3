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
use dela_core::identity::tokens::{DatasetToken, TokenHolder};
use dela_protocol::api::{Deed, Role};
use dela_protocol::time::Timestamp;

pub use super::audit::About;
use super::audit::PendingAuditEntry;
use super::dataset_token;
use super::signed_in::signed_in_user;
use crate::access::{ClientAddress, is_forwarded, lacks, without_port};
use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::paths;
use crate::public_url::PublicAddress;
use crate::request::writes::{self, DeclaredParameter};
use crate::request::{Parameters, shown};

/// Middleware that rejects requests for an unknown host name. A request without `Host` is allowed,
/// because browsers always send one.
pub(crate) async fn check_host(State(app): State<App>, request: Request, next: Next) -> Response {
    let requested_host = request.uri().host().or_else(|| {
        let host = request.headers().get(HOST)?;
        // A header that is not ASCII matches no configured name.
        Some(host.to_str().unwrap_or("?"))
    });
    if let Some(host) = requested_host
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
    let route = request.extensions().get::<MatchedPath>().map(|path| path.as_str().to_owned());
    let route = route.unwrap_or_default();
    let requirement = requirements.of(request.method(), &route);
    let caller = match Caller::identify(&app, request.headers(), &route, requirement) {
        Ok(caller) => caller,
        Err(refusal) => return refusal.into_response(),
    };

    let audit = About::default();
    request.extensions_mut().insert(audit.clone());
    let (mut parts, body) = request.into_parts();
    let path_parameters = RawPathParams::from_request_parts(&mut parts, &app).await;
    let segments: Vec<&str> = path_parameters.iter().flatten().map(|(_, value)| value).collect();

    // The entry is opened before the checks, so that a refused change is recorded too.
    let mut audit_entry = None;
    if !parts.method.is_safe()
        && let Some(user) = caller.name()
    {
        let deed = unfinished_deed(user, &parts, &route, &segments, requirement);
        audit_entry = Some(PendingAuditEntry::new(&app, &audit, deed));
        audit.read_parameters(parts.uri.query().unwrap_or_default());
        audit.find_title(&app).await;
    }

    let mut permitted = match (&caller, requirement) {
        (Caller::DatasetToken(token), _) => {
            let dataset = segments.first().copied().unwrap_or_default();
            Box::pin(dataset_token::authorise(&app, token, &parts, &route, dataset)).await
        }
        (Caller::User(holder), Some(required)) if holder.role < required.role => {
            Err(lacks(holder, required.role))
        }
        _ => Ok(()),
    };
    if permitted.is_ok()
        && !parts.method.is_safe()
        && let Some(required) = requirement
    {
        permitted = writes::check(&parts, &required.parameters);
    }

    let response = match permitted {
        Ok(()) => next.run(Request::from_parts(parts, body)).await,
        Err(refusal) => refusal.into_response(),
    };
    if let Some(audit_entry) = audit_entry {
        audit_entry.set_result(&response);
        // A new target has a title only now.
        audit.find_title(&app).await;
    }
    response
}

/// The sender of a request, as far as its route needs to know.
enum Caller {
    Anonymous,
    User(TokenHolder),
    DatasetToken(DatasetToken),
}

impl Caller {
    /// Fails if the route needs a token, and the request has no valid one.
    fn identify(
        app: &App,
        headers: &HeaderMap,
        route: &str,
        requirement: Option<&RouteRequirement>,
    ) -> ApiResult<Self> {
        if requirement.is_some() {
            return match app.access.dataset_token(headers) {
                Some(token) => Ok(Self::DatasetToken(token)),
                None => app.access.authenticate(headers).map(Self::User),
            };
        }

        // A sign-in is recorded under the new user, by its handler.
        let is_audited = !route.starts_with("/share/sign-in/") && paths::is_audited_form(route);
        let user = if is_audited { signed_in_user(app, headers) } else { None };
        Ok(user.map_or(Self::Anonymous, Self::User))
    }

    /// Returns the name for the audit log.
    fn name(&self) -> Option<&str> {
        match self {
            Self::Anonymous => None,
            Self::User(holder) => Some(&holder.name),
            Self::DatasetToken(token) => Some(&token.name),
        }
    }
}

/// Returns the audit entry of a request. It gets its number, time and status when it is written.
fn unfinished_deed(
    user: &str,
    request: &Parts,
    route: &str,
    segments: &[&str],
    requirement: Option<&RouteRequirement>,
) -> Deed {
    Deed {
        number: 0,
        at: Timestamp::default(),
        who: user.to_owned(),
        method: request.method.to_string(),
        path: route.to_owned(),
        about: Some(segments.join(" ")),
        dry_run: requirement.is_some_and(|required| required.has_dry_run && is_dry_run(request)),
        status: None,
    }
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
