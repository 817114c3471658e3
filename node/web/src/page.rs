//! The request for an HTML page, and the response that carries the page or its error.

use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::header::{ACCEPT, CONTENT_TYPE, VARY};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use dela_core::query::Index;
use dela_core::site::Site;
use dela_http::app::App;
use dela_http::error::{ApiError, HINT_PATHS, Kind};
use dela_http::middleware::security_headers::{STREETS, asks_for_streets, names_streets};
use dela_http::public_url::PublicAddress;
use dela_http::request::table::TableRequest;
use dela_http::request::{Parameters, Segment, blocking};
use dela_protocol::id::AgencyId;
use maud::Html;

use crate::components::layout::{Frame, Masthead};
use crate::error_page;
use crate::i18n::language::{Language, Localised as _};

/// The parts of a request that every page needs.
#[derive(Debug)]
pub(crate) struct PageRequest {
    pub language: Language,
    /// Path and query, for the link to the other language.
    pub here: String,
    pub query: String,
    pub headers: HeaderMap,
    pub address: PublicAddress,
    pub site: Arc<Site>,
}

impl FromRequestParts<App> for PageRequest {
    type Rejection = core::convert::Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Self::Rejection> {
        let mut query = parts.uri.query().unwrap_or_default().to_owned();
        let requested_language =
            Parameters::read(&query).and_then(|mut parameters| parameters.one("lang"));
        let requested_language = requested_language.ok().flatten();

        let mut here = parts.uri.path_and_query().map_or("/", |path| path.as_str()).to_owned();
        // Street tiles come from a third party, so a link from another site must not turn them on.
        if names_streets(&query) && !asks_for_streets(&query, &parts.headers) {
            query = without_parameter(&query, STREETS.0);
            here = format!("{}?{query}", parts.uri.path());
        }
        Ok(Self {
            language: Language::choose(requested_language.as_deref(), &parts.headers),
            here,
            query,
            headers: parts.headers.clone(),
            address: PublicAddress::from_parts(parts, app),
            site: app.current_site(),
        })
    }
}

fn without_parameter(query: &str, name: &str) -> String {
    let is_other =
        |pair: &&str| form_urlencoded::parse(pair.as_bytes()).all(|(key, _)| key != name);
    query.split('&').filter(is_other).collect::<Vec<_>>().join("&")
}

impl PageRequest {
    /// Removes a parameter from its query, and returns the value.
    pub(crate) fn take(&mut self, name: &str) -> Option<String> {
        let (_, value) =
            form_urlencoded::parse(self.query.as_bytes()).find(|(key, _)| key == name)?;
        let value = value.into_owned();
        self.query = without_parameter(&self.query, name);
        let (path, _) = self.here.split_once('?').unwrap_or((&self.here, ""));
        self.here = format!("{path}?{}", self.query);
        Some(value)
    }

    /// Parses the query string.
    pub(crate) fn parse<T>(
        &self,
        read: impl FnOnce(&mut Parameters) -> Result<T, ApiError>,
    ) -> Result<T, ApiError> {
        read(&mut Parameters::read(&self.query)?)
    }

    /// Parses the query string as a request for a table.
    pub(crate) fn table_request(&self) -> Result<TableRequest, ApiError> {
        let mut table_request = TableRequest::read(&self.query)?;
        table_request.take("lang");
        Ok(table_request)
    }

    /// Renders a page on the blocking thread pool, with access to the index.
    pub(crate) async fn show(
        self,
        app: App,
        render: impl FnOnce(&Index, &Frame) -> Result<Html, ApiError> + Send + 'static,
    ) -> Response {
        let masthead = Masthead::from(&self);
        let frame_masthead = masthead.clone();
        let page = blocking(move || {
            let frame = Frame::new(&app.index, frame_masthead)?;
            render(&app.index, &frame.with_sources(app.reporter().sources_status()))
        });
        respond(page.await, masthead)
    }

    /// Like [`Self::show`], with a parsed parameter. If parsing failed, it responds with that
    /// error.
    pub(crate) async fn show_parsed<T: Send + 'static>(
        self,
        app: App,
        parsed: Result<T, ApiError>,
        render: impl FnOnce(&Index, &Frame, T) -> Result<Html, ApiError> + Send + 'static,
    ) -> Response {
        self.show(app, move |index, frame| render(index, frame, parsed?)).await
    }

    /// Renders a page for the agency in the `agency` parameter, or for all agencies without it.
    pub(crate) async fn show_for_agency(
        self,
        app: App,
        render: impl FnOnce(&Index, &Frame, Option<&AgencyId>) -> Result<Html, ApiError>
        + Send
        + 'static,
    ) -> Response {
        let agency = self.parse(|parameters| parameters.one("agency"));
        self.show_parsed(app, agency, move |index, frame, agency| {
            let agency = agency.map(|name| index.agency_named(&name)).transpose()?;
            render(index, frame, agency.as_ref())
        })
        .await
    }
}

/// Responds with a page. An error is marked so that [`error_page::render`] turns it into one.
pub(crate) fn respond(rendered: Result<Html, ApiError>, masthead: impl Into<Masthead>) -> Response {
    match rendered {
        Ok(page) => {
            let mut response = visible(page.into_string()).into_response();
            mark_as_html(&mut response);
            response
        }
        Err(error) => error_response(error, Some(masthead.into().language)),
    }
}

fn error_response(error: ApiError, language: Option<Language>) -> Response {
    let mut response = error.into_response();
    response.extensions_mut().insert(error_page::AsPage(language));
    response
}

/// The id in a route's path. Handlers take its error too, in order to show it as a page.
pub(crate) type PathId = Result<Segment, ApiError>;

/// The result of a handler, or of one of its steps.
pub(crate) type PageResult<T = Response> = Result<T, Rejection>;

/// A response that ends a handler early. With `?`, any API error becomes an error page.
#[derive(Debug)]
pub(crate) struct Rejection(Box<Response>);

impl Rejection {
    /// Ends the handler with this response, such as a redirect back to a form.
    pub(crate) fn with(response: impl IntoResponse) -> Self {
        Self(Box::new(response.into_response()))
    }
}

impl<E: Into<ApiError>> From<E> for Rejection {
    fn from(error: E) -> Self {
        Self::with(error_response(error.into(), None))
    }
}

impl IntoResponse for Rejection {
    fn into_response(self) -> Response {
        *self.0
    }
}

/// Sets the status of a rendered page. If rendering failed, the error keeps its own status.
pub(crate) fn with_status(mut response: Response, status: StatusCode) -> Response {
    if response.status().is_success() {
        *response.status_mut() = status;
    }
    response
}

pub(crate) fn mark_as_html(response: &mut Response) {
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    headers.insert(VARY, HeaderValue::from_static("accept, accept-language"));
}

/// Replaces control characters and bidirectional overrides with U+FFFD. They are invisible, and
/// could disguise one text as another.
pub(crate) fn visible(page: String) -> String {
    let is_hidden = |c: char| {
        (c.is_control() && !matches!(c, '\n' | '\r' | '\t'))
            || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    if page.contains(is_hidden) { page.replace(is_hidden, "\u{fffd}") } else { page }
}

/// Responds with 404: as a page if the client accepts HTML, and otherwise without a body.
pub(crate) fn not_found(request: &PageRequest) -> Response {
    let accept = request.headers.get(ACCEPT).and_then(|accept| accept.to_str().ok());
    if accept.is_some_and(|accept| accept.contains("text/html")) {
        return respond(Err(page_not_found()), request);
    }
    StatusCode::NOT_FOUND.into_response()
}

pub(crate) fn page_not_found() -> ApiError {
    ApiError::new(Kind::NotFound, "page not found", HINT_PATHS)
}
