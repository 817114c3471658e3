//! Error responses in CKAN's format.
//!
//! Clients check `__type` before the HTTP status, so each error has the type and status that CKAN
//! gives it.

use axum::http::StatusCode;
use axum::http::header::{CONTENT_TYPE, RETRY_AFTER};
use axum::response::{IntoResponse as _, Response};
use dela_core::query::IndexError;
use serde_json::{Value, json};

use super::lucene::LuceneError;
use crate::error::{ApiError, SelfExplained};

/// The media type of responses other than JSONP.
pub(crate) const JSON: &str = "application/json;charset=utf-8";

/// The reason that an action failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Failure {
    /// The request is malformed. CKAN responds with a bare string.
    BadRequest(String),
    /// The action is not allowed.
    Denied(String),
    /// The requested object does not exist.
    NotFound(String),
    /// The name of an invalid parameter, and the reason.
    Validation(&'static str, String),
    /// The search query is invalid.
    Query(String),
    /// The node cannot serve the request: the status and the message.
    Server(u16, String),
}

impl Failure {
    /// Returns the error for a missing parameter.
    pub(crate) fn missing(name: &'static str) -> Self {
        Self::Validation(name, "Missing value".to_owned())
    }

    /// Converts it to a response. `help` is the URL of the action's help.
    pub(crate) fn respond(self, help: &str) -> Response {
        let (status, error) = match self {
            Self::BadRequest(message) => {
                let body = json!(format!("Bad request: {message}"));
                return json_response(StatusCode::BAD_REQUEST, &body);
            }
            Self::Denied(message) => (
                StatusCode::FORBIDDEN,
                error_object("Authorization Error", &format!("Access denied: {message}")),
            ),
            Self::NotFound(message) => (
                StatusCode::NOT_FOUND,
                error_object("Not Found Error", &format!("Not found: {message}")),
            ),
            Self::Validation(field, message) => {
                (StatusCode::CONFLICT, json!({ "__type": "Validation Error", field: [message] }))
            }
            Self::Query(message) => (
                StatusCode::BAD_REQUEST,
                error_object("Search Query Error", &format!("Search Query is invalid: {message}")),
            ),
            Self::Server(status, message) => (
                StatusCode::from_u16(status).unwrap_or(StatusCode::SERVICE_UNAVAILABLE),
                error_object("Search Error", &format!("Search error: {message}")),
            ),
        };

        let mut response =
            json_response(status, &json!({ "help": help, "success": false, "error": error }));
        if status == StatusCode::SERVICE_UNAVAILABLE {
            response.headers_mut().insert(RETRY_AFTER, crate::error::RETRY_AFTER_SECONDS);
        }
        response
    }
}

fn error_object(kind: &str, message: &str) -> Value {
    json!({ "__type": kind, "message": message })
}

/// Returns a JSON response that the middleware does not convert to a problem.
fn json_response(status: StatusCode, body: &Value) -> Response {
    let mut response = (status, [(CONTENT_TYPE, JSON)], body.to_string()).into_response();
    response.extensions_mut().insert(SelfExplained);
    response
}

impl From<ApiError> for Failure {
    fn from(refusal: ApiError) -> Self {
        let problem = &refusal.problem;
        match problem.status {
            404 | 410 => Self::NotFound(problem.detail.clone()),
            400 => Self::Query(problem.detail.clone()),
            status => Self::Server(status, problem.detail.clone()),
        }
    }
}

impl From<IndexError> for Failure {
    fn from(error: IndexError) -> Self {
        match &error {
            // No object has such a name, which CKAN reports as not found.
            IndexError::BadName(_) | IndexError::Ambiguous { .. } => {
                Self::NotFound(error.to_string())
            }
            _ => ApiError::from(error).into(),
        }
    }
}

impl From<LuceneError> for Failure {
    fn from(error: LuceneError) -> Self {
        Self::Query(error.to_string())
    }
}
