//! A read-only implementation of CKAN's Action API, for existing CKAN clients.
//!
//! Datasets map to packages, agencies to organisations, themes to groups and keywords to tags.
//! `docs/reference/ckan.md` lists the supported features.
//!
//! Invariants:
//! - There are no writes and no login. An action that would change a site is rejected with
//!   instructions for publishing.
//! - An unsupported action, parameter or query returns an error in CKAN's format, never the result
//!   of a different query.
//! - These paths are not part of the native API or its OpenAPI document, because CKAN accepts any
//!   argument in any form and the native API rejects such requests.

use axum::Router;
use axum::body::Body;
use axum::http::header::CONTENT_TYPE;
use axum::http::request::Parts;
use axum::http::{Method, Request};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{MethodRouter, get};
use dela_core::query::IndexError;
use dela_search::LIMIT_MAX;

use crate::app::App;
use crate::middleware::gaps::is_ckan_listing;
use crate::public_url::PublicAddress;
use crate::request::{Segment, blocking, blocking_large, blocking_query, shown};

mod actions;
mod area;
mod arguments;
mod datastore;
mod list;
mod organization;
mod package;
mod parameters;
mod resource_search;
mod search;
mod tags;

use actions::{Action, Context};
use arguments::Arguments;

use crate::ckan_query::failure::{Failure, JSON};

/// The CKAN version that this API reports. Clients choose their parameters by it.
const CKAN_VERSION: &str = "2.11.5";

/// The maximum size of a request body: enough for the longest query and a list of filters.
const ARGUMENTS_BYTES_MAX: usize = 256 * 1024;

/// A page with more rows counts as a large response. Harvesters request a hundred.
const LARGE_ROWS: usize = 100;

/// The maximum length of a JSONP callback name. jQuery's names have about 40 characters.
const CALLBACK_CHARS_MAX: usize = 100;

/// The OpenAPI document of this API.
const DESCRIPTION: &str = include_str!("ckan/openapi.json");

/// Returns the routes.
pub(crate) fn routes() -> Router<App> {
    let action = || -> MethodRouter<App> { get(act).post(act) };
    Router::new()
        .route("/api/3", get(version))
        .route("/api/3/", get(version))
        .route("/api/3/openapi.json", get(description))
        .route("/api/3/action/{name}", action())
        .route("/api/action/{name}", action())
        .route("/datastore/dump/{id}", get(datastore::dump::dump))
}

async fn version() -> Response {
    ([(CONTENT_TYPE, JSON)], "{\"version\": 3}").into_response()
}

async fn description() -> Response {
    ([(CONTENT_TYPE, "application/json")], DESCRIPTION).into_response()
}

/// Handles a request for an action.
async fn act(
    app: App,
    address: PublicAddress,
    Segment(name): Segment,
    request: Request<Body>,
) -> Response {
    let (parts, body) = request.into_parts();
    let help = help_url(&address, &name);
    match run_action(app, address, &name, &parts, body).await {
        Err(failure) => failure.respond(&help),
        Ok(success) => success_response(&help, &success),
    }
}

/// Returns the URL of an action's help.
fn help_url(address: &PublicAddress, name: &str) -> String {
    let mut query = form_urlencoded::Serializer::new(String::new());
    query.append_pair("name", &shown(name));
    address.of(&format!("/api/3/action/help_show?{}", query.finish()))
}

/// The outcome of an action that succeeded.
struct Success {
    /// The result, as JSON.
    result: Vec<u8>,
    /// A sentence about the records that the node lacks.
    warning: Option<String>,
    /// The JSONP callback.
    callback: Option<String>,
}

/// Runs an action.
async fn run_action(
    app: App,
    address: PublicAddress,
    name: &str,
    parts: &Parts,
    body: Body,
) -> Result<Success, Failure> {
    // An unread body closes the connection, on which the client may already send its next request.
    let body = axum::body::to_bytes(body, ARGUMENTS_BYTES_MAX).await;
    let action = Action::named(name)?;
    let body = body.map_err(|_| {
        Failure::BadRequest(format!("the request body is larger than {ARGUMENTS_BYTES_MAX} bytes"))
    })?;

    let query = parts.uri.query().unwrap_or_default();
    let arguments = Arguments::read(&parts.headers, query, &body)?;
    parameters::check(action, &arguments)?;
    let callback = jsonp_callback(&arguments, &parts.method)?;

    let is_large = is_large(action, &arguments)?;
    let table = match action {
        Action::DatastoreInfo | Action::DatastoreSearch => {
            let id = arguments.text_or_alias("resource_id", "id")?;
            let id = id.ok_or_else(|| Failure::missing("resource_id"))?;
            Some(datastore::find_resource_table(&app, &address, id, &arguments).await?)
        }
        _ => None,
    };

    let gaps = if is_ckan_listing(name) { app.index.gaps() } else { Vec::new() };
    let work = move || {
        let warning = app.index.gap_message(&gaps)?.map(|message| message.english);
        let context = Context { index: &app.index, address: &address, table: table.as_ref() };
        Ok::<_, IndexError>((context.answer(action, &arguments), warning))
    };

    let outcome = if is_large {
        blocking_large(work).await
    } else if matches!(action, Action::DatastoreSearch) {
        blocking_query(work).await
    } else {
        blocking(work).await
    };
    let (result, warning) = outcome?;
    Ok(Success { result: result?, warning, callback })
}

/// Returns the JSONP callback of a request. It is ignored in a POST.
fn jsonp_callback(arguments: &Arguments, method: &Method) -> Result<Option<String>, Failure> {
    let Some(name) = arguments.text("callback")? else { return Ok(None) };
    if method == Method::POST {
        return Ok(None);
    }
    if !is_callback(&name) {
        return Err(Failure::BadRequest("callback is not a valid function name".to_owned()));
    }
    Ok(Some(name))
}

/// Returns whether a request is costly enough to run under the limit for large responses.
fn is_large(action: Action, arguments: &Arguments) -> Result<bool, Failure> {
    let size_in_packages = match action {
        Action::ResourceSearch => return Ok(true),
        Action::DatastoreSearch if arguments.flag("distinct", false)? => return Ok(true),
        Action::CurrentPackages | Action::GroupPackageShow => {
            arguments.natural_number("limit")?.unwrap_or(LIMIT_MAX)
        }
        // A row is much smaller than a package.
        Action::DatastoreSearch => arguments.natural_number("limit")?.unwrap_or(0) / 10,
        _ => arguments.natural_number("rows")?.unwrap_or(0),
    };
    Ok(size_in_packages > LARGE_ROWS || arguments.flag("include_datasets", false)?)
}

/// Returns whether a JSONP callback is a plain function name. The browser runs the response as a
/// script, so anything else would allow script injection.
pub(crate) fn is_callback(name: &str) -> bool {
    let is_part = |part: &str| {
        let letter = |c: char| c.is_ascii_alphabetic() || matches!(c, '_' | '$');
        part.starts_with(letter) && part.chars().all(|c| letter(c) || c.is_ascii_digit())
    };
    name.len() <= CALLBACK_CHARS_MAX && name.split('.').all(is_part)
}

/// Returns a JSONP response.
pub(crate) fn jsonp_response(callback: &str, mut json: Vec<u8>) -> Response {
    // The leading comment prevents the response from being sniffed as another file type.
    json.splice(0..0, format!("/**/{callback}(").into_bytes());
    json.extend_from_slice(b");");
    ([(CONTENT_TYPE, "application/javascript;charset=utf-8")], json).into_response()
}

/// Wraps a result in CKAN's success envelope.
fn success_response(help: &str, Success { result, warning, callback }: &Success) -> Response {
    let mut body = Vec::with_capacity(result.len() + help.len() + 100);
    body.extend_from_slice(b"{\"help\": ");
    body.extend_from_slice(serde_json::json!(help).to_string().as_bytes());
    body.extend_from_slice(b", \"success\": true, \"result\": ");
    body.extend_from_slice(result);
    if let Some(warning) = warning {
        body.extend_from_slice(b", \"warning\": ");
        body.extend_from_slice(serde_json::json!(warning).to_string().as_bytes());
    }
    body.push(b'}');
    match callback {
        Some(callback) => jsonp_response(callback, body),
        None => ([(CONTENT_TYPE, JSON)], body).into_response(),
    }
}

/// Checks the parsers of arguments and queries on arbitrary text. See the `fuzz` module.
#[cfg(feature = "fuzz")]
pub(crate) fn fuzz(text: &str) {
    let body = axum::body::Bytes::copy_from_slice(text.as_bytes());
    for (query, body) in [(text, axum::body::Bytes::new()), ("", body)] {
        if let Ok(arguments) = Arguments::read(&axum::http::HeaderMap::new(), query, &body) {
            drop((arguments.natural_number("rows"), arguments.list("fl"), arguments.texts("fq")));
            drop((parameters::check(Action::PackageSearch, &arguments), area::read(&arguments)));
            datastore::fuzz(&arguments);
        }
    }
    if crate::ckan_query::lucene::parse(text).is_ok() {
        assert!(text.len() <= crate::ckan_query::lucene::QUERY_BYTES_MAX);
    }
    drop(crate::ckan_query::fields::parse_sort(text));
    crate::ckan_query::date_math::fuzz(text);
    let is_sign = |c: char| !c.is_ascii_alphanumeric() && !"_$.".contains(c);
    assert!(!is_callback(text) || !text.contains(is_sign));
    drop(Action::named(text));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_callback_is_the_name_of_a_function() {
        for name in ["cb", "jQuery123_456", "$", "a.b.c"] {
            assert!(is_callback(name), "{name}");
        }
        for name in ["", "alert(1)", "a;b", "1a", "a..b", "å", "a b", &"a".repeat(101)] {
            assert!(!is_callback(name), "{name}");
        }
    }
}
