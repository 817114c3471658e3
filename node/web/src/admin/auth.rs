//! Authentication, authorisation and CSRF protection for the admin pages.
//!
//! Invariants:
//! - Handlers that change state get their form fields only from [`Submitted`], which requires a
//!   same-origin request, a session and that session's CSRF token.
//! - A request counts as signed in only if its user has the role that the route requires
//!   ([`required_role`]).

use axum::body::Body;
use axum::extract::{FromRequest, FromRequestParts, Multipart, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method, StatusCode};
use axum::response::Response;
use dela_core::identity::actor::Actor;
use dela_core::identity::tokens::TokenHolder;
use dela_core::query::Index;
use dela_http::app::App;
use dela_http::error::ApiError;
use dela_http::middleware::auth::{About, is_same_origin};
use dela_http::middleware::signed_in::session_of;
use dela_http::paths::required_role;
use dela_http::request::{blocking, body};
use dela_http::session::{Secret, SessionKey};
use dela_protocol::api::Role;
use maud::Html;

use super::AdminUi;
use super::layout::{redirect, reject_with};
use crate::components::layout::Frame;
use crate::i18n::language::Language;
use crate::i18n::{admin as msg, sign_in};
use crate::page::{PageRequest, PageResult, Rejection};

/// The size of the largest form: a dataset with long descriptions in two languages and forty
/// distributions.
const FORM_BYTES_MAX: usize = 512 * 1024;

/// The most fields a form has: twice those of the largest review, or of every applicant ticked.
const FIELDS_MAX: usize = 4_096;

/// An extractor for a request from a signed-in user who has the role that the route requires.
pub(super) struct SignedIn {
    pub(super) key: SessionKey,
    pub(super) csrf_token: Secret,
    /// The user's role, and the name that pages show.
    pub(super) holder: TokenHolder,
    /// The user's name in the audit log.
    pub(super) who: String,
    pub(super) request: PageRequest,
    /// The subject of the request, which handlers fill in for the audit log.
    pub(super) about: About,
}

impl SignedIn {
    /// Finds the session that a request belongs to.
    #[allow(clippy::result_large_err, reason = "a session contains the same request")]
    async fn find(parts: &mut Parts, app: &App) -> Result<Self, PageRequest> {
        let Ok(request) = PageRequest::from_request_parts(parts, app).await;
        let about = parts.extensions.get::<About>().cloned().unwrap_or_default();
        let Some((key, csrf_token, TokenHolder { name: who, role })) =
            session_of(app, &parts.headers)
        else {
            return Err(request);
        };
        let name = match Actor::parse(&who) {
            Actor::Person { name, .. } => name,
            Actor::Link(_) => sign_in::LINK_USER.text(request.language),
            Actor::Operator | Actor::Token(_) => &who,
        };
        let holder = TokenHolder { name: name.to_owned(), role };
        Ok(Self { key, csrf_token, holder, who, request, about })
    }

    /// Returns a 403 page if the user lacks the role that the route requires.
    fn require_role(self, parts: &Parts) -> PageResult<Self> {
        let required = required_role(&parts.method, parts.uri.path());
        if self.holder.role >= required {
            return Ok(self);
        }
        let text = match required {
            Role::Read | Role::Publish => sign_in::TAKES_PUBLISH,
            Role::Govern => sign_in::TAKES_GOVERN,
        };
        Err(reject_with(self.language(), StatusCode::FORBIDDEN, sign_in::LACKS_ROLE, text))
    }

    pub(super) fn language(&self) -> Language {
        self.request.language
    }

    /// Returns a query parameter, or an empty string if it is absent.
    pub(super) fn param(&self, name: &'static str) -> String {
        param(&self.request, name)
    }

    /// Renders an admin page on the blocking thread pool.
    pub(super) async fn show(
        self,
        app: App,
        render: impl FnOnce(&Index, &AdminUi<'_>) -> Result<Html, ApiError> + Send + 'static,
    ) -> Response {
        let Self { csrf_token, holder, request, .. } = self;
        let show = move |index: &Index, frame: &Frame| {
            render(index, &AdminUi { frame, csrf_token: &csrf_token, holder: &holder })
        };
        request.show(app, show).await
    }
}

/// Returns the first value of a query parameter, or an empty string if it is absent.
pub(super) fn param(request: &PageRequest, name: &str) -> String {
    let mut pairs = form_urlencoded::parse(request.query.as_bytes());
    pairs.find(|(key, _)| key == name).map_or_default(|(_, value)| value.into_owned())
}

impl FromRequestParts<App> for SignedIn {
    type Rejection = Rejection;

    /// Without a session, redirects a GET or HEAD request to the sign-in page, which later returns
    /// to it. Other requests get a 403 page.
    async fn from_request_parts(parts: &mut Parts, app: &App) -> PageResult<Self> {
        let here = parts.uri.path_and_query().map_or_default(ToString::to_string);
        match Self::find(parts, app).await {
            Ok(signed) => signed.require_role(parts),
            Err(request) if parts.method == Method::GET || parts.method == Method::HEAD => {
                let to_sign_in = redirect(request.language, "/share", [("to", here.as_str())]);
                Err(Rejection::with(to_sign_in))
            }
            Err(request) => Err(signed_out(request.language)),
        }
    }
}

fn signed_out(language: Language) -> Rejection {
    reject_with(language, StatusCode::FORBIDDEN, msg::SIGNED_OUT, msg::SIGNED_OUT_TEXT)
}

/// Returns the 403 page for a form that fails the CSRF checks or is malformed.
pub(super) fn csrf_failure(language: Language) -> Rejection {
    reject_with(language, StatusCode::FORBIDDEN, msg::FOREIGN, msg::FOREIGN_TEXT)
}

/// An extractor for a form that a signed-in user submitted, and that passed the CSRF checks.
pub(super) struct Submitted {
    pub(super) signed: SignedIn,
    pub(super) fields: Fields,
}

impl FromRequest<App> for Submitted {
    type Rejection = Rejection;

    async fn from_request(request: Request, app: &App) -> PageResult<Self> {
        let (mut parts, stream) = request.into_parts();
        let signed = authorise_form(&mut parts, app).await?;
        let fields = Fields::read(&parts.headers, stream).await?;
        if !signed.csrf_token.is(fields.value("secret")) {
            return Err(csrf_failure(signed.language()));
        }
        // The session may have been ended while the form was being sent.
        if !app.sessions.is_open(&signed.key) {
            return Err(signed_out(signed.language()));
        }

        // The audit log names the subject of the form.
        let names = ["id", "dataset", "motion", "agency"].map(|name| fields.value(name));
        if let Some(name) = names.into_iter().find(|name| !name.is_empty()) {
            signed.about.set_target(name);
        }
        signed.about.read_fields(|name| fields.value(name));
        signed.about.find_title(app).await;
        Ok(Self { signed, fields })
    }
}

/// Checks the origin, the session and the role of a submitted form. The caller must still check its
/// CSRF token.
pub(super) async fn authorise_form(parts: &mut Parts, app: &App) -> PageResult<SignedIn> {
    let is_from_this_site = is_same_origin(parts, app).await;
    match SignedIn::find(parts, app).await {
        Ok(signed) if is_from_this_site => signed.require_role(parts),
        Ok(signed) => Err(csrf_failure(signed.language())),
        Err(request) if is_from_this_site => Err(signed_out(request.language)),
        Err(request) => Err(csrf_failure(request.language)),
    }
}

/// Authorises a multipart form. The CSRF token must be its first field, so that nothing is stored
/// for an unauthorised client.
pub(super) async fn begin_upload(app: &App, request: Request) -> PageResult<(SignedIn, Multipart)> {
    let (mut parts, stream) = request.into_parts();
    let signed = authorise_form(&mut parts, app).await?;
    let request = Request::from_parts(parts, stream);
    let mut form =
        Multipart::from_request(request, app).await.map_err(|_| csrf_failure(signed.language()))?;
    let secret = match form.next_field().await {
        Ok(Some(field)) if field.name() == Some("secret") => field.text().await.ok(),
        _ => None,
    };
    if secret.is_some_and(|secret| signed.csrf_token.is(&secret)) {
        Ok((signed, form))
    } else {
        Err(csrf_failure(signed.language()))
    }
}

/// The fields of a form, in the order they were sent.
#[derive(Debug, Default, Clone)]
pub(super) struct Fields(Vec<(String, String)>);

impl Fields {
    /// Parses a query string, as submitted by a GET form.
    pub(super) fn from_query(query: &str) -> Self {
        Self::of_pairs(form_urlencoded::parse(query.as_bytes()))
    }

    fn of_pairs(pairs: form_urlencoded::Parse<'_>) -> Self {
        let pairs = pairs.take(FIELDS_MAX);
        Self(pairs.map(|(name, value)| (name.into_owned(), value.into_owned())).collect())
    }

    /// Reads a URL-encoded body. Fields beyond [`FIELDS_MAX`] are ignored.
    pub(super) async fn read(headers: &HeaderMap, stream: Body) -> PageResult<Self> {
        let bytes = body(headers, stream, FORM_BYTES_MAX).await?;
        Ok(Self::of_pairs(form_urlencoded::parse(&bytes)))
    }

    /// Returns the value of a field, or an empty string if it was not sent.
    pub(super) fn value(&self, name: &str) -> &str {
        self.sent(name).unwrap_or_default()
    }

    /// Returns the value of a field, if it was sent.
    pub(super) fn sent(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Returns the value of a field, trimmed and cut to `chars_max` characters.
    pub(super) fn trimmed(&self, name: &str, chars_max: usize) -> String {
        self.value(name).trim().chars().take(chars_max).collect()
    }

    /// Returns every value of a field.
    pub(super) fn all(&self, name: &str) -> Vec<String> {
        self.0.iter().filter(|(key, _)| key == name).map(|(_, value)| value.clone()).collect()
    }

    /// Returns the fields with these names.
    pub(super) fn only(&self, names: &[String]) -> Self {
        Self(self.0.iter().filter(|(key, _)| names.contains(key)).cloned().collect())
    }

    /// Returns all fields.
    pub(super) fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }
}

/// Returns the session's CSRF token, if the request is from a signed-in user who may publish.
pub(crate) fn csrf_token_of(app: &App, headers: &HeaderMap) -> Option<Secret> {
    let (_, secret, holder) = session_of(app, headers)?;
    (holder.role >= Role::Publish).then_some(secret)
}

/// Runs `work` on the blocking thread pool. The fixed error type lets the closure use `?`.
pub(super) async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, ApiError> + Send + 'static,
) -> Result<T, ApiError> {
    blocking(work).await
}
