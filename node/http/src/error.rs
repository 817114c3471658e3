//! Error responses: the one place where errors are converted to [`Problem`]s.
//!
//! Invariant: every response with a status of 400 or above is an `application/problem+json` with a
//! hint, or an HTML page or CKAN error with the same information. Internal errors are logged here,
//! once, and their details are not sent to the client.

mod cause;
mod io_hint;
mod services;
mod tables;

use axum::extract::Request;
use axum::http::header::{CONTENT_TYPE, RETRY_AFTER};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use dela_catalogue::cause::from_message;
use dela_catalogue::language::Language;
use dela_core::control::command::PublishRefused;
use dela_core::files::cache::CacheError;
use dela_core::files::uploads::UploadError;
use dela_core::publish::{
    CommitError, HINT_CLOCK, HINT_DISK, NoteError, PublishError, in_language,
};
use dela_core::query::IndexError;
use dela_protocol::api::{Finding, Problem, Severity};
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use tokio::task::JoinError;

pub use self::cause::{Cause, ParameterFault, Situation};
use self::io_hint::{io_hint, parser_hint};
pub(crate) use self::tables::refused;

/// The media type of a [`Problem`].
const PROBLEM_JSON: HeaderValue = HeaderValue::from_static("application/problem+json");

/// The `Retry-After` value of a busy node. It processes thousands of changes a second, so a few
/// seconds are enough.
pub(crate) const RETRY_AFTER_SECONDS: HeaderValue = HeaderValue::from_static("5");

/// Marks a 503 response for a file that is still being fetched or read, so that clients keep
/// retrying.
const FILE_PENDING: HeaderName = HeaderName::from_static("x-file-pending");

/// Marks an error response that is already in its protocol's own format, and must not be converted
/// to a [`Problem`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct SelfExplained;

/// The problem types. Their names are part of the API.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(missing_docs, reason = "`Kind::name` has the title of each")]
pub enum Kind {
    BadRequest,
    Unauthorized,
    Forbidden,
    NotFound,
    MethodNotAllowed,
    NotAcceptable,
    Timeout,
    Ambiguous,
    Shrink,
    Exists,
    Busy,
    Partial,
    Held,
    Gone,
    Precondition,
    TooLarge,
    UnsupportedMediaType,
    WrongHost,
    BadContent,
    Faulty,
    BadSource,
    NoSay,
    Internal,
    Recovering,
    Unavailable,
    SqlUnavailable,
}

impl Kind {
    const fn status(self) -> StatusCode {
        match self {
            Self::BadRequest => StatusCode::BAD_REQUEST,
            Self::Unauthorized => StatusCode::UNAUTHORIZED,
            Self::Forbidden => StatusCode::FORBIDDEN,
            Self::NotFound => StatusCode::NOT_FOUND,
            Self::MethodNotAllowed => StatusCode::METHOD_NOT_ALLOWED,
            Self::NotAcceptable => StatusCode::NOT_ACCEPTABLE,
            Self::Timeout => StatusCode::REQUEST_TIMEOUT,
            Self::Ambiguous
            | Self::Shrink
            | Self::Exists
            | Self::Busy
            | Self::Partial
            | Self::Held
            | Self::NoSay => StatusCode::CONFLICT,
            Self::Gone => StatusCode::GONE,
            Self::Precondition => StatusCode::PRECONDITION_FAILED,
            Self::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
            Self::UnsupportedMediaType => StatusCode::UNSUPPORTED_MEDIA_TYPE,
            Self::WrongHost => StatusCode::MISDIRECTED_REQUEST,
            Self::BadContent | Self::Faulty => StatusCode::UNPROCESSABLE_ENTITY,
            Self::BadSource => StatusCode::BAD_GATEWAY,
            Self::SqlUnavailable => StatusCode::NOT_IMPLEMENTED,
            Self::Internal => StatusCode::INTERNAL_SERVER_ERROR,
            Self::Recovering | Self::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
        }
    }

    const fn name(self) -> (&'static str, &'static str) {
        match self {
            Self::BadRequest => ("/problems/bad-request", "Invalid request"),
            Self::Unauthorized => ("/problems/unauthorized", "Authentication required"),
            Self::Forbidden => ("/problems/forbidden", "Not allowed"),
            Self::NotFound => ("/problems/not-found", "Not found"),
            Self::MethodNotAllowed => ("/problems/method-not-allowed", "Method not allowed"),
            Self::NotAcceptable => ("/problems/not-acceptable", "Format not available"),
            Self::Timeout => ("/problems/timeout", "Request timed out"),
            Self::Ambiguous => ("/problems/ambiguous", "More than one match"),
            Self::Shrink => ("/problems/shrink", "The catalogue would lose many datasets"),
            Self::Exists => ("/problems/exists", "Already exists"),
            Self::Busy => ("/problems/busy", "Already in progress"),
            Self::Partial => ("/problems/partial", "The table is partial"),
            Self::Held => ("/problems/held", "The edition is held for review"),
            Self::Gone => ("/problems/gone", "No longer available"),
            Self::Precondition => ("/problems/precondition-failed", "Precondition failed"),
            Self::TooLarge => ("/problems/too-large", "Request too large"),
            Self::UnsupportedMediaType => {
                ("/problems/unsupported-media-type", "Unsupported format")
            }
            Self::WrongHost => ("/problems/wrong-host", "Unknown host name"),
            Self::BadContent => ("/problems/bad-content", "Invalid content"),
            Self::Faulty => ("/problems/faulty", "The description has errors"),
            Self::NoSay => ("/problems/no-say", "This node cannot make that decision"),
            Self::BadSource => ("/problems/bad-source", "The URL could not be read"),
            Self::Internal => ("/problems/internal", "Internal error"),
            Self::Recovering => ("/problems/recovering", "The node is recovering its catalogue"),
            Self::Unavailable => ("/problems/unavailable", "Temporarily unavailable"),
            Self::SqlUnavailable => ("/problems/sql-unavailable", "Built without SQL"),
        }
    }

    /// Returns the error for a bare status code, as returned by axum or a middleware layer.
    pub fn of_status(status: StatusCode) -> ApiError {
        let (kind, detail, hint) = match status {
            StatusCode::UNAUTHORIZED => (Self::Unauthorized, "no token was sent", HINT_TOKEN),
            StatusCode::FORBIDDEN => (Self::Forbidden, "this request is not allowed", HINT_TOKEN),
            StatusCode::NOT_FOUND => (Self::NotFound, "no such path", HINT_PATHS),
            StatusCode::METHOD_NOT_ALLOWED => (
                Self::MethodNotAllowed,
                "this path does not support the method",
                "the Allow header lists the supported methods",
            ),
            StatusCode::REQUEST_TIMEOUT | StatusCode::GATEWAY_TIMEOUT => (
                Self::Timeout,
                "the response was not ready in time",
                "request less at a time, or retry when the node is less busy",
            ),
            StatusCode::PAYLOAD_TOO_LARGE => {
                (Self::TooLarge, "the request body exceeds the limit for this path", HINT_SPLIT)
            }
            StatusCode::UNSUPPORTED_MEDIA_TYPE => {
                (Self::UnsupportedMediaType, "the format is not supported", HINT_FORMATS)
            }
            StatusCode::SERVICE_UNAVAILABLE => {
                (Self::Unavailable, "the node is overloaded", "retry in a few seconds")
            }
            client if client.is_client_error() => {
                (Self::BadRequest, "the request is invalid", HINT_API)
            }
            _ => (Self::Internal, "an internal error occurred", HINT_LOG),
        };
        ApiError::new(kind, detail, hint).with_status(status)
    }
}

/// The hint that points to the API's description.
pub(crate) const HINT_API: &str = "GET /api/v1/openapi.json describes every path and parameter";
/// The hint for an unknown path.
pub const HINT_PATHS: &str = "the API starts at /api/v1/status and the web UI at /; \
    GET /api/v1/openapi.json lists every path";
pub(crate) const HINT_LOG: &str =
    "for details, search the node's log for the X-Request-Id of this response";
pub(crate) const HINT_RECOVERING: &str =
    "wait until a peer that has the catalogue is connected; GET /api/v1/status shows the progress";
const HINT_WITHHELD: &str =
    "wait until the other members have answered, or until its staff have run `dela resume`";
pub(crate) const HINT_SPLIT: &str =
    "split the file: the limit is 64 MiB for an import and 1 MiB for a JSON body";
pub(crate) const HINT_TOKEN: &str = "send `Authorization: Bearer TOKEN`; the operator's token is \
    in the file `token` in the node's data folder, and anyone with the role `govern` can create \
    others with `dela token add`";
pub(crate) const HINT_ANSWER_FORMATS: &str =
    "use Accept or ?format= to request one of turtle, rdf-xml, json-ld, n-triples, n-quads, trig";
pub(crate) const HINT_FORMATS: &str = "set the format with Content-Type or ?format=: turtle, \
    rdf-xml, json-ld, n-triples, n-quads or trig";

const HINT_WITHDRAWN: &str = "this node knows of no replacement, so contact the agency; `dela \
    agencies` (GET /api/v1/agencies) lists all agencies";
const HINT_HIDDEN: &str = "the operator has hidden it on this node only; contact the operator, or \
    try another node in the federation";

/// The result of a handler, or of work on its behalf.
pub type ApiResult<T> = Result<T, ApiError>;

/// An error response: a problem with its headers.
#[derive(Debug, Clone)]
pub struct ApiError {
    /// The body of the response.
    pub problem: Box<Problem>,
    /// The problem type.
    pub kind: Kind,
    /// The specific cause, for the error page. It is not part of the JSON body.
    pub cause: Option<Box<Cause>>,
    headers: HeaderMap,
}

impl ApiError {
    /// Creates an error. `detail` describes the failure, and `hint` the remedy.
    pub fn new(kind: Kind, detail: impl Into<String>, hint: impl Into<String>) -> Self {
        let (problem_type, title) = kind.name();
        let problem = Problem {
            problem_type: problem_type.to_owned(),
            title: title.to_owned(),
            status: kind.status().as_u16(),
            detail: detail.into(),
            hint: Some(hint.into()),
            line: None,
            findings: Vec::new(),
        };
        let refusal =
            Self { problem: Box::new(problem), kind, cause: None, headers: HeaderMap::new() };
        match kind {
            Kind::Unavailable | Kind::Recovering => {
                refusal.with(RETRY_AFTER, RETRY_AFTER_SECONDS.clone())
            }
            _ => refusal,
        }
    }

    /// Creates an error with status 400.
    pub(crate) fn bad_request(detail: impl Into<String>, hint: impl Into<String>) -> Self {
        Self::new(Kind::BadRequest, detail, hint)
    }

    /// Creates an error with status 503 and a `Retry-After` header.
    pub(crate) fn unavailable(detail: impl Into<String>, hint: impl Into<String>) -> Self {
        Self::new(Kind::Unavailable, detail, hint)
    }

    /// Returns the error for a file that was deleted between its lookup and its use.
    pub(crate) fn file_removed() -> Self {
        Self::unavailable("the file was just removed from this node", "retry the request")
    }

    /// Overrides the status code of the problem type.
    pub(crate) fn with_status(mut self, status: StatusCode) -> Self {
        self.problem.status = status.as_u16();
        self
    }

    fn with_findings(mut self, findings: Vec<Finding>) -> Self {
        self.problem.findings = findings;
        self
    }

    /// Adds the specific cause, which the error page explains.
    #[must_use]
    pub fn because(mut self, cause: impl Into<Cause>) -> Self {
        self.cause = Some(Box::new(cause.into()));
        self
    }

    /// Returns the error for a file that this node is still fetching or reading.
    pub(crate) fn file_pending(detail: impl Into<String>) -> Self {
        let hint = "retry in a few seconds; a large file can take several minutes";
        Self::new(Kind::Unavailable, detail, hint)
            .with(FILE_PENDING, HeaderValue::from_static("true"))
            .because(Situation::FilePending)
    }

    /// Adds a header to the response.
    #[must_use]
    pub fn with(mut self, name: HeaderName, value: HeaderValue) -> Self {
        self.headers.insert(name, value);
        self
    }

    /// Sets the line of the submitted file at which the error occurred.
    pub(crate) fn at_line(mut self, line: Option<u64>) -> Self {
        self.problem.line = line;
        self
    }

    /// Returns the response's status code.
    pub fn status(&self) -> StatusCode {
        StatusCode::from_u16(self.problem.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    /// Like [`Self::internal`], but includes the error's causes. Use it only for the node's
    /// operator, because they may reveal file paths.
    pub fn internal_for_operator(error: &dyn std::error::Error) -> Self {
        let mut logged = Self::internal(error);
        logged.problem.detail = with_causes(error);
        logged
    }

    /// Logs an internal error, and returns a response without its details.
    pub fn internal(error: &dyn std::error::Error) -> Self {
        tracing::error!(error = %with_causes(error), "a request failed with an internal error");
        Self::new(Kind::Internal, "an internal error occurred", HINT_LOG)
    }
}

/// Truncates untrusted text to 80 characters and removes its control characters, for use in a
/// message.
pub fn shown(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).take(80).collect()
}

/// Formats an error with all its causes, for the log.
fn with_causes(error: &dyn std::error::Error) -> String {
    let chain = core::iter::successors(Some(error), |&error| error.source());
    chain.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let status = self.status();
        let body = serde_json::to_vec(&self.problem).unwrap_or_default();
        let mut response = (status, self.headers.clone(), body).into_response();
        response.headers_mut().insert(CONTENT_TYPE, PROBLEM_JSON.clone());
        // The web UI renders it as a page if the request was for one.
        response.extensions_mut().insert(self);
        response
    }
}

/// The hint for requests that arrive while the index is being rebuilt.
const HINT_REBUILDING: &str = "retry in a few seconds; GET /readyz reports when the node is ready";

/// A task panicked or was cancelled.
impl From<JoinError> for ApiError {
    fn from(error: JoinError) -> Self {
        Self::internal(&error)
    }
}

impl From<IndexError> for ApiError {
    fn from(error: IndexError) -> Self {
        let detail = error.to_string();
        let (kind, hint) = match &error {
            IndexError::Rebuilding { .. } => (Kind::Unavailable, HINT_REBUILDING),
            IndexError::OutOfStep(_) => (Kind::Unavailable, HINT_CLOCK),
            IndexError::Recovering { .. } => (Kind::Recovering, HINT_RECOVERING),
            IndexError::Withheld => (Kind::Recovering, HINT_WITHHELD),
            IndexError::NotFound(_) => (
                Kind::NotFound,
                "search with GET /api/v1/datasets?q=, or look up an IRI with ?iri=",
            ),
            IndexError::NoNote(_) => (Kind::NotFound, "GET /api/v1/notes lists the notes"),
            IndexError::NotHidden => {
                (Kind::NotFound, "GET /api/v1/hidden lists the hidden entries")
            }
            IndexError::NotScored(_) => (
                Kind::NotFound,
                "search with kind=dataset, or use GET /api/v1/quality for an agency's score",
            ),
            IndexError::NoAgency(_) => {
                (Kind::NotFound, "GET /api/v1/agencies lists the known agencies")
            }
            IndexError::Withdrawn { .. } => (Kind::Gone, HINT_WITHDRAWN),
            IndexError::Hidden { .. } => (Kind::Gone, HINT_HIDDEN),
            IndexError::Ambiguous { .. } => (Kind::Ambiguous, "give more digits of the id"),
            IndexError::BadName(_) => (
                Kind::BadRequest,
                "identify a dataset by its id (32 hexadecimal digits), the first 8 or more digits \
                 of its id, or its percent-encoded IRI",
            ),
            IndexError::BadSearch(_) => (Kind::BadRequest, "use fewer search terms"),
            IndexError::BadCursor => (
                Kind::BadRequest,
                "pass the `next` value of the previous page, and keep the other parameters \
                 unchanged",
            ),
            IndexError::CursorTooOld { .. } | IndexError::CursorUnknown { .. } => (
                Kind::Gone,
                "start again: get a new position from GET /api/v1/events/batch, list the datasets \
                 with sort=id, and follow the events from that position",
            ),
            IndexError::Unproven(_) | IndexError::Incomplete(_) => {
                (Kind::Unavailable, "retry in a few seconds")
            }
            IndexError::Storage(_) | IndexError::Search(_) | IndexError::Unreadable { .. } => {
                return Self::internal(&error);
            }
        };
        let cause = Cause::from_index_error(error).map(Box::new);
        Self { cause, ..Self::new(kind, detail, hint) }
    }
}

impl From<PublishError> for ApiError {
    fn from(error: PublishError) -> Self {
        let detail = error.to_string();
        match error {
            PublishError::Import { line, hint, .. } => {
                let hint = hint.unwrap_or_else(|| {
                    "fix the file at that position; `dela check FILE` lists all its problems"
                        .to_owned()
                });
                Self::new(Kind::BadContent, detail, hint).at_line(line)
            }
            PublishError::Dataset { hint, .. } => Self::new(Kind::BadContent, detail, hint),
            PublishError::Shrink { .. } => Self::new(
                Kind::Shrink,
                detail,
                "nothing was changed; if the file is complete, repeat with --allow-shrink \
                 (?allow_shrink=true)",
            ),
            PublishError::Faulty { findings, .. } => {
                let hint = "nothing was changed; fix the errors in `findings` (POST /api/v1/check \
                            lists them all), or repeat without `strict`";
                Self::new(Kind::Faulty, detail, hint).with_findings(findings)
            }
            PublishError::NotOne { .. } => Self::new(
                Kind::BadContent,
                detail,
                "to publish a whole catalogue, use POST /api/v1/imports (`dela import`)",
            ),
            PublishError::NotOwn(_) => Self::new(
                Kind::Forbidden,
                detail,
                "only the agency that published it can withdraw it, on its own node",
            ),
            PublishError::Sensitive { findings, language, .. } => {
                let hint = "nothing was shared; review `findings`, and repeat with --force \
                            (?anyway=true) to share the file regardless";
                let findings =
                    findings.iter().map(|finding| privacy_finding(finding, language)).collect();
                Self::new(Kind::Faulty, detail, hint).with_findings(findings)
            }
            PublishError::FileName(_) => Self::bad_request(
                detail,
                "rename it, for example to prover-2026.csv: use letters, digits, spaces and \
                 punctuation, without control or text-direction characters",
            ),
            PublishError::NoFile(_) => Self::new(
                Kind::NotFound,
                detail,
                "the dataset's `files` field lists its shared files",
            ),
            PublishError::TooManyFiles => Self::new(
                Kind::BadContent,
                detail,
                "remove some files, combine several tables in one workbook, or split the dataset",
            ),
            PublishError::NoDataset(_) | PublishError::OtherFile => {
                Self::new(Kind::BadContent, detail, "name one of your agency's datasets")
            }
            PublishError::Disk(cause) => Self::unavailable(detail, io_hint(&cause)),
            PublishError::Upload(error) => error.into(),
            PublishError::Index(index) => index.into(),
            PublishError::Refused(refused) => refused.into(),
            PublishError::Reader(cause) => Self::unavailable(detail, parser_hint(&cause)),
            PublishError::Stopped => Self::unavailable(detail, "retry when the node has started"),
        }
    }
}

impl From<NoteError> for ApiError {
    fn from(error: NoteError) -> Self {
        let NoteError::Form(form) = &error else { return PublishError::from(error).into() };
        let cause = Cause::from_form_error(form).map(Box::new);
        Self { cause, ..PublishError::from(error).into() }
    }
}

impl From<CommitError> for ApiError {
    fn from(error: CommitError) -> Self {
        let detail = error.to_string();
        let (kind, hint, findings) = match error {
            CommitError::Publish(error) => return error.into(),
            CommitError::Refused { findings, .. } => {
                let hint = "nothing was changed; review `findings`, and repeat with --force \
                            (?anyway=true) if the file is right";
                (Kind::BadContent, hint.to_owned(), findings)
            }
            CommitError::NotRedacted { findings, .. } => {
                let hint = "nothing was changed; correct the file, or state all its rules with \
                            --replace-rules (?redact=) when you upload the original or accept its held edition";
                (Kind::BadContent, hint.to_owned(), findings)
            }
            CommitError::Held { held, findings } => {
                let id = held.id();
                let hint = format!(
                    "see the difference with `dela held show {id}` (GET /api/v1/held/{id}), then \
                     accept or discard it"
                );
                (Kind::Held, hint, findings)
            }
            CommitError::Changed(_) | CommitError::Exists(_) => {
                let hint = "nothing was changed; read it again, and if your change is still \
                            needed, repeat it with the new ETag in If-Match";
                (Kind::Precondition, hint.to_owned(), Vec::new())
            }
            CommitError::Taken { id, .. } => {
                let hint = format!(
                    "nothing was changed; choose another title, change that dataset with `dela edit \
                     {id}` (PATCH), or add a file to it with `dela put FILE --dataset {id}`",
                    id = id.short()
                );
                (Kind::Exists, hint, Vec::new())
            }
            CommitError::NotPending(_) => {
                let hint = "a later edition may have replaced it; `dela held` (GET /api/v1/held) \
                            lists the current ones";
                (Kind::NotFound, hint.to_owned(), Vec::new())
            }
        };
        Self::new(kind, detail, hint).with_findings(findings)
    }
}

impl From<UploadError> for ApiError {
    fn from(error: UploadError) -> Self {
        let (kind, hint) = match &error {
            UploadError::TooLarge => (
                Kind::TooLarge,
                "split it into several files, for example one for each year; or host it on a web \
                 server and put its URL in the dataset's description",
            ),
            UploadError::Full => (
                Kind::Unavailable,
                "share the pending uploads, or wait: an upload that has been idle for an hour is \
                 dropped to make room",
            ),
            UploadError::NotFound => (
                Kind::NotFound,
                "start a new upload; one ends when it is shared or held, or after an idle day",
            ),
            UploadError::Elsewhere(_) => {
                (Kind::Exists, "get the current offset with HEAD, and resume from there")
            }
            UploadError::NotWhole { .. } => {
                (Kind::BadContent, "upload the rest, then share the file")
            }
            UploadError::Others => {
                (Kind::BadContent, "the file changed during the upload; start a new upload")
            }
            UploadError::Disk(cause) => (Kind::Unavailable, io_hint(cause)),
        };
        let refusal = Self::new(kind, error.to_string(), hint);
        match error {
            UploadError::TooLarge => refusal.because(Cause::BodyLimit(SHARED_FILE_BYTES_MAX)),
            _ => refusal,
        }
    }
}

/// Converts a privacy finding in a file to an API finding.
fn privacy_finding(finding: &dela_tables::Finding, language: Language) -> Finding {
    Finding {
        severity: Severity::Error,
        rule: "file-content".to_owned(),
        subject: finding.column.clone().unwrap_or_default(),
        path: None,
        line: None,
        message: in_language(&finding.message, language),
        why: String::new(),
        remedy: in_language(&finding.remedy, language),
    }
}

impl From<CacheError> for ApiError {
    fn from(error: CacheError) -> Self {
        let hint = match &error {
            CacheError::Nowhere(_) => {
                let hint = "retry later; the node of the agency that shares the file may be down";
                return Self::new(Kind::Unavailable, error.to_string(), hint)
                    .because(Situation::FileUnreachable);
            }
            CacheError::TakenBack => {
                let hint = "the dataset's page lists its current files";
                return Self::new(Kind::Gone, error.to_string(), hint)
                    .because(Situation::FileRemoved);
            }
            CacheError::Coming => return Self::file_pending(error.to_string()),
            CacheError::Disk(cause) if cause.kind() == std::io::ErrorKind::FileTooLarge => {
                "download the file from its agency's node, which has a higher limit than this one"
            }
            CacheError::Disk(cause) => io_hint(cause),
            CacheError::Stopped => "retry when the node has started",
        };
        Self::new(Kind::Unavailable, error.to_string(), hint)
    }
}

impl From<PublishRefused> for ApiError {
    fn from(refused: PublishRefused) -> Self {
        let detail = refused.to_string();
        match &refused {
            PublishRefused::Recovering { reason } if from_message::is_key_replaced(reason) => {
                let hint = "waiting does not help: `dela doctor` shows the remedy";
                Self::new(Kind::Recovering, reason.clone(), hint)
            }
            PublishRefused::Recovering { .. } => {
                Self::new(Kind::Recovering, detail, HINT_RECOVERING)
            }
            PublishRefused::TooMany { .. } | PublishRefused::TooMuch { .. } => Self::new(
                Kind::BadContent,
                detail,
                "divide the catalogue between several agencies, each with a node",
            ),
            PublishRefused::Clock(_) => Self::new(Kind::Unavailable, detail, HINT_CLOCK),
            PublishRefused::NoRoom => Self::new(Kind::Unavailable, detail, HINT_DISK),
            PublishRefused::Store(_) => Self::internal(&refused),
        }
    }
}

/// Middleware that converts the bare error responses of axum and other layers to [`Problem`]s.
pub(crate) async fn explain(request: Request, next: Next) -> Response {
    let path = request.uri().path().to_owned();
    let method = request.method().clone();
    let response = next.run(request).await;
    let status = response.status();
    let is_error = status.is_client_error() || status.is_server_error();
    if !is_error || is_explained(&response) {
        return response;
    }

    let mut error = Kind::of_status(status);
    if matches!(status, StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED) {
        let short_path: String = path.chars().take(200).collect();
        error.problem.detail = format!("{}: {method} {short_path}", error.problem.detail);
    }

    // The other headers are kept, such as `Allow`.
    let mut explained = error.into_response();
    for (name, value) in response.headers() {
        if name != CONTENT_TYPE && name != axum::http::header::CONTENT_LENGTH {
            explained.headers_mut().insert(name, value.clone());
        }
    }
    explained
}

/// Returns whether a response is a web page.
pub(crate) fn is_html(response: &Response) -> bool {
    response
        .headers()
        .get(CONTENT_TYPE)
        .is_some_and(|value| value.as_bytes().starts_with(b"text/html"))
}

fn is_explained(response: &Response) -> bool {
    response.extensions().get::<SelfExplained>().is_some()
        || response.headers().get(CONTENT_TYPE).is_some_and(|found| *found == PROBLEM_JSON)
        || is_html(response)
}
