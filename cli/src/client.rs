//! The blocking HTTP client of a node: timeouts, authentication and response handling. The
//! submodules add one method per endpoint.
//!
//! Invariant: a method returns either the endpoint's complete response or a [`ClientError`] that
//! shows which side failed. Redirects are never followed, so the token is sent only to the node.

mod address;
mod agencies;
mod contract;
mod datasets;
mod decode;
mod error;
mod events;
mod federation;
mod files;
pub(crate) mod from_message;
mod gaps;
mod held;
mod jobs;
mod links;
mod listings;
mod multi_file;
mod network;
mod notes;
mod own_agency;
mod publishing;
mod redaction;
mod removals;
mod replicas;
mod rows;
mod schemas;
mod sources;
mod specifications;
mod sql;
mod statistics;
mod status;
mod token;
mod tokens;
mod trash;
mod unknown;
mod uploads;
mod waiting;

use std::io::{self, Read};
use std::time::Duration;

pub use address::NodeAddress;
pub(crate) use contract::{ContractChange, FileContract};
pub use datasets::{Rdf, SearchQuery};
pub use decode::UnknownValue;
use dela_outbound::{ConnectError, Policy, Proxy, ProxyError, Roots};
use dela_protocol::api::Problem;
pub use error::ClientError;
pub use events::{Events, ServerEvent};
use from_message::{REDIRECTS_TO, RETURNED};
pub(crate) use gaps::GapLog;
pub(crate) use held::{GuardChange, HeldQuestion, WaitingEdition, WaitingEditions};
pub(crate) use own_agency::Suggestion;
pub use publishing::{CheckOptions, ImportOptions, PublishOptions, Withdrawing};
pub(crate) use redaction::{FileRedaction, RedactedFile};
pub use replicas::RuleSubject;
pub use rows::{RowColumn, RowFormat, RowPage, RowStream};
pub(crate) use rows::{RowDownload, TableName, in_short_form};
pub(crate) use schemas::{ListedFile, TableChanges, TableNotices, UploadedFile};
use serde::Serialize;
use serde::de::DeserializeOwned;
pub(crate) use specifications::{
    Coverage, CoveredDataset, CoveredEdition, NewSpecification, SourceTable,
};
pub(crate) use sql::SqlRows;
use token::Token;
pub use token::{TokenError, TokenSource};
pub use trash::RestoreOptions;
pub(crate) use unknown::UnknownValueLog;
pub use uploads::{Begun, PutOptions};
use ureq::config::ConfigBuilder;
use ureq::http::request::Builder;
use ureq::http::{Method, Request, Response, StatusCode, header};
use ureq::typestate::AgentScope;
use ureq::{Agent, AsSendBody, Body, RequestExt as _, SendBody};
pub(crate) use waiting::Waiting;

use crate::format::InputFormat;

/// The result of a request whose response is JSON.
#[doc(hidden)]
pub type ApiResult<T> = Result<Answer<T>, ClientError>;

/// A JSON response body. It is serialised again to locate its unknown enum values.
trait ApiBody: DeserializeOwned + Serialize {}

impl<T: DeserializeOwned + Serialize> ApiBody for T {}

/// The connect timeout. Even an intercontinental connection takes only half a second.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The timeout for the start of a response. A node normally responds in milliseconds, so a request
/// that takes a minute has failed.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// The timeout for importing a whole catalogue or reading a shared file. The largest take a few
/// minutes, and the node itself returns an error after fifty.
const IMPORT_TIMEOUT: Duration = Duration::from_secs(60 * 60);

/// The timeout for a workbook or a Parquet file that the node writes before it responds. A full
/// sheet with many columns can take minutes.
const PREPARE_TIMEOUT: Duration = Duration::from_secs(15 * 60);

/// The timeout between two reads of a response.
const READ_TIMEOUT: Duration = Duration::from_secs(60);

/// The maximum size of a JSON response. A page of 100 datasets with full descriptions is about 2
/// MiB, and a proof with all its statements 1 MiB.
const JSON_BYTES_MAX: u64 = 64 * 1024 * 1024;

/// Bodies of at least this size are sent with `Expect: 100-continue`, so that the client receives
/// an early error response instead of a broken connection.
const EXPECT_CONTINUE_BYTES_MIN: u64 = 1024 * 1024;

/// The body of a POST or PUT that has none. It is sent with `Content-Length: 0`, whereas `()` is
/// sent chunked, and a server that answers without reading it closes the connection.
const EMPTY_BODY: &[u8] = &[];

/// Marks a request for a file that the node writes completely before it responds.
#[derive(Debug, Clone, Copy)]
struct PreparedFirst;

/// A client of one node.
///
/// A method that decodes JSON returns `ApiResult<T>`, short for `Result<Answer<T>, ClientError>`.
#[derive(Debug, Clone)]
pub struct Client {
    node: NodeAddress,
    agent: Agent,
    token: TokenSource,
    unknown: Option<UnknownValueLog>,
    gaps: GapLog,
    waiting: Waiting,
}

/// A decoded response, with the original JSON.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer<T> {
    /// The decoded response. An enum value that this version does not know is replaced by a
    /// placeholder: check [`Answer::unknown_values`] before relying on one.
    pub value: T,
    /// The JSON as the node sent it, including fields that later versions have added.
    pub json: String,
}

impl<T: DeserializeOwned> Answer<T> {
    /// Returns the enum values in `json` that this version does not know, and for which `value`
    /// holds a placeholder.
    pub fn unknown_values(&self) -> Vec<UnknownValue> {
        decode::decode::<T>(&self.json).map_or_default(|(_, unknown)| unknown)
    }
}

impl<T> Answer<T> {
    /// Returns the fields that were added to the response after its release, such as
    /// [`ImportFiles`](dela_protocol::api::ImportFiles). They are empty if the node is older.
    pub fn extension<More: DeserializeOwned + Default>(&self) -> More {
        serde_json::from_str(&self.json).unwrap_or_default()
    }
}

/// An RDF document to upload.
pub struct Upload<'a> {
    /// The request body.
    pub body: &'a mut dyn Read,
    /// The length in bytes.
    pub bytes: u64,
    /// The media type.
    pub media_type: &'a str,
    /// The format, if the user specified it.
    pub format: Option<InputFormat>,
    /// The base for resolving relative IRIs.
    pub base: Option<&'a str>,
}

impl core::fmt::Debug for Upload<'_> {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("Upload")
            .field("bytes", &self.bytes)
            .field("media_type", &self.media_type)
            .finish_non_exhaustive()
    }
}

/// A reader of a response body that marks its errors as the node's, so that code that copies the
/// body does not report them as write errors.
struct ResponseReader<R> {
    body: R,
    node: String,
}

impl<R: Read> Read for ResponseReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.body.read(buffer).map_err(|error| {
            let reason = describe_network_error(&ureq::Error::from(error));
            io::Error::other(ClientError::BrokenOff { node: self.node.clone(), reason })
        })
    }
}

impl Client {
    /// Creates a client for the node at `node`, without connecting to it. It uses the proxy in the
    /// usual environment variables, and trusts the system's and Mozilla's certificate authorities.
    pub fn new(node: NodeAddress) -> Self {
        Self::with_roots(node, Roots::default())
    }

    /// Like [`Self::new`], with these certificate authorities.
    pub(crate) fn with_roots(node: NodeAddress, roots: Roots) -> Self {
        let config = Agent::config_builder()
            .user_agent(concat!("dela/", env!("CARGO_PKG_VERSION")))
            .http_status_as_error(false)
            .max_redirects(0)
            .max_redirects_will_error(false)
            .timeout_connect(Some(CONNECT_TIMEOUT))
            .timeout_recv_response(Some(RESPONSE_TIMEOUT));
        let agent = agent_for(&node, config, roots);
        Self {
            node,
            agent,
            token: TokenSource::default(),
            unknown: None,
            gaps: GapLog::default(),
            waiting: Waiting::Never,
        }
    }

    /// Records the unknown enum values of all responses in `log`.
    pub(crate) fn with_unknown_value_log(mut self, log: UnknownValueLog) -> Self {
        self.unknown = Some(log);
        self
    }

    /// Records in `log` which records the node lacks.
    pub(crate) fn with_gap_log(mut self, log: GapLog) -> Self {
        self.gaps = log;
        self
    }

    /// Sets the source of the token, instead of finding it automatically.
    #[must_use]
    pub fn with_token(mut self, token: TokenSource) -> Self {
        self.token = token;
        self
    }

    /// Returns the node's address.
    pub const fn node(&self) -> &NodeAddress {
        &self.node
    }

    fn api_url(&self, path: &[&str], query: &[(&str, &str)]) -> String {
        self.node.url(&[&["api", "v1"], path].concat(), query)
    }

    /// Sends a GET request to the API, without a token.
    fn get<T: ApiBody>(&self, path: &[&str], query: &[(&str, &str)]) -> ApiResult<T> {
        self.get_url(&self.api_url(path, query))
    }

    fn get_url<T: ApiBody>(&self, url: &str) -> ApiResult<T> {
        let request = Request::get(url).header(header::ACCEPT, "application/json");
        self.read_json(self.send(request, (), None)?, None)
    }

    /// Sends a request to the API with the token, and without a body.
    fn call<T: ApiBody>(
        &self,
        method: Method,
        path: &[&str],
        query: &[(&str, &str)],
    ) -> ApiResult<T> {
        self.call_url(method, &self.api_url(path, query), None)
    }

    /// Sends a request to the API with the token and a JSON body.
    fn call_with<T: ApiBody>(
        &self,
        method: Method,
        path: &[&str],
        query: &[(&str, &str)],
        body: &impl Serialize,
    ) -> ApiResult<T> {
        let json = serde_json::to_vec(body).expect("request bodies serialise without errors");
        self.call_url(method, &self.api_url(path, query), Some(&json))
    }

    fn call_url<T: ApiBody>(&self, method: Method, url: &str, json: Option<&[u8]>) -> ApiResult<T> {
        let token = Some(&self.token.find(self)?);
        // Without a body, a POST or PUT would be sent chunked, and the server might close the connection.
        let needs_body = method == Method::POST || method == Method::PUT;
        let request = Request::builder().method(method).uri(url);
        let request = request.header(header::ACCEPT, "application/json");
        let response = match json {
            Some(json) => {
                self.send(request.header(header::CONTENT_TYPE, "application/json"), json, token)
            }
            None if needs_body => self.send(request, EMPTY_BODY, token),
            None => self.send(request, (), token),
        };
        self.read_json(response?, token)
    }

    /// Starts a download, and returns an error unless the response has the status 200.
    fn download(
        &self,
        request: Builder,
        token: Option<&Token>,
    ) -> Result<Response<Body>, ClientError> {
        self.require_status(self.send(request, (), token)?, StatusCode::OK, token)
    }

    fn download_file(
        &self,
        url: &str,
        token: Option<&Token>,
    ) -> Result<Box<dyn Read>, ClientError> {
        Ok(self.body_reader(self.download(Request::get(url), token)?))
    }

    fn body_reader(&self, response: Response<Body>) -> Box<dyn Read + Send> {
        let body = response.into_body().into_reader();
        Box::new(ResponseReader { body, node: self.node.to_string() })
    }

    fn require_status(
        &self,
        mut response: Response<Body>,
        status: StatusCode,
        token: Option<&Token>,
    ) -> Result<Response<Body>, ClientError> {
        if response.status() == status {
            Ok(response)
        } else {
            Err(self.error_from_response(&mut response, token))
        }
    }

    /// Posts an upload with the token.
    fn post<'a, T: ApiBody>(
        &self,
        path: &[&str],
        query: Vec<(&'a str, &'a str)>,
        upload: Upload<'a>,
    ) -> ApiResult<T> {
        self.post_upload(path, query, upload, Some(&self.token.find(self)?))
    }

    fn post_upload<'a, T: ApiBody>(
        &self,
        path: &[&str],
        mut query: Vec<(&'a str, &'a str)>,
        upload: Upload<'a>,
        token: Option<&Token>,
    ) -> ApiResult<T> {
        let Upload { body, bytes, media_type, format, base } = upload;
        query.extend(format.map(|format| ("format", format.name())));
        query.extend(base.map(|base| ("base", base)));

        let mut request = Request::post(self.api_url(path, &query))
            .header(header::ACCEPT, "application/json")
            .header(header::CONTENT_TYPE, media_type)
            .header(header::CONTENT_LENGTH, bytes);
        if bytes >= EXPECT_CONTINUE_BYTES_MIN {
            request = request.header(header::EXPECT, "100-continue");
        }
        let response = self.send(request, SendBody::from_reader(body), token)?;
        self.read_json(response, token)
    }

    fn send(
        &self,
        mut request: Builder,
        body: impl AsSendBody,
        token: Option<&Token>,
    ) -> Result<Response<Body>, ClientError> {
        if let Some(token) = token {
            request = request.header(header::AUTHORIZATION, format!("Bearer {}", token.value));
        }
        let request = request.body(body).map_err(|error| ClientError::Unreachable {
            node: self.node.to_string(),
            reason: error.to_string(),
        })?;

        if self.waiting == Waiting::Never || request.method() != Method::GET {
            return self.send_once(request);
        }
        // A GET request has no body, and without one it can be cloned and repeated.
        let request = request.map(drop);
        self.wait_for_file(&request, self.send_once(request.clone())?)
    }

    /// Sends a request once, with the timeouts for its kind.
    fn send_once(&self, request: Request<impl AsSendBody>) -> Result<Response<Body>, ClientError> {
        let path = request.uri().path();
        let is_upload = matches!(*request.method(), Method::POST | Method::PUT);
        // New redaction rules rewrite every file of a series.
        let is_redaction = request.method() == Method::PATCH && path.ends_with("/redaction");
        let is_event_stream = path.ends_with("/api/v1/events");
        let is_prepared_download = request.extensions().get::<PreparedFirst>().is_some();

        let mut request = request.with_agent(&self.agent).configure();
        if is_upload || is_redaction {
            request = request.timeout_recv_response(Some(IMPORT_TIMEOUT));
        } else if is_prepared_download {
            request = request
                .timeout_recv_response(Some(PREPARE_TIMEOUT))
                .timeout_per_read(Some(PREPARE_TIMEOUT));
        } else if !is_event_stream {
            request = request.timeout_per_read(Some(READ_TIMEOUT));
        }

        let response = request.run().map_err(|error| self.transport_error(&error))?;
        self.gaps.record(response.headers());
        match ConnectError::of_response(response.status(), response.headers()) {
            Some(proxy_error) => Err(self.transport_error(&proxy_error.into())),
            None => Ok(response),
        }
    }

    /// Classifies a transport error: unreachable, not a node, or interrupted.
    fn transport_error(&self, error: &ureq::Error) -> ClientError {
        let node = self.node.to_string();
        match error {
            ureq::Error::Protocol(_) | ureq::Error::LargeResponseHeader(..) => {
                ClientError::NotANode { node, found: "it does not speak HTTP".to_owned() }
            }
            ureq::Error::Io(io) if is_broken_off(io.kind()) => self.interruption_error(error),
            _ => ClientError::Unreachable { node, reason: describe_network_error(error) },
        }
    }

    fn interruption_error(&self, error: &ureq::Error) -> ClientError {
        ClientError::BrokenOff {
            node: self.node.to_string(),
            reason: describe_network_error(error),
        }
    }

    fn read_json<T: ApiBody>(
        &self,
        mut response: Response<Body>,
        token: Option<&Token>,
    ) -> ApiResult<T> {
        if !response.status().is_success() || media_type(&response) != "application/json" {
            return Err(self.error_from_response(&mut response, token));
        }
        let body = response.body_mut().with_config().limit(JSON_BYTES_MAX);
        let json = body.read_to_string().map_err(|error| self.interruption_error(&error))?;
        match self.decode(&json) {
            Ok(value) => Ok(Answer { value, json }),
            Err(error) => {
                Err(ClientError::Unknown { node: self.node.to_string(), reason: error.to_string() })
            }
        }
    }

    fn decode<T: ApiBody>(&self, json: &str) -> serde_json::Result<T> {
        let (value, unknown) = decode::decode(json)?;
        if let Some(log) = &self.unknown {
            log.record(&value, unknown);
        }
        Ok(value)
    }

    /// Sends a GET request, and returns an error unless it succeeds with the `accepted` media type.
    fn get_as(&self, url: &str, accepted: &str) -> Result<Response<Body>, ClientError> {
        let mut response =
            self.send(Request::get(url).header(header::ACCEPT, accepted), (), None)?;
        if response.status().is_success() && media_type(&response) == accepted {
            return Ok(response);
        }
        Err(self.error_from_response(&mut response, None))
    }

    /// Converts an unexpected response to the node's problem, or reports that this is not a node.
    fn error_from_response(
        &self,
        response: &mut Response<Body>,
        token: Option<&Token>,
    ) -> ClientError {
        if media_type(response) == "application/problem+json" {
            let body = response.body_mut().with_config().limit(JSON_BYTES_MAX);
            if let Ok(json) = body.read_to_string()
                && let Ok(problem) = self.decode::<Problem>(&json)
            {
                let token_from = token.map(|token| token.origin.clone());
                return ClientError::Refused { problem: Box::new(problem), token_from };
            }
        }
        ClientError::NotANode { node: self.node.to_string(), found: describe_response(response) }
    }
}

/// Describes a response that is not from the API.
fn describe_response(response: &Response<Body>) -> String {
    let status = response.status();
    let location = response.headers().get(header::LOCATION).and_then(|url| url.to_str().ok());
    if status.is_redirection()
        && let Some(location) = location
    {
        return format!("{REDIRECTS_TO} {location}");
    }
    match media_type(response).as_str() {
        "" => format!("{RETURNED} {status}"),
        "text/html" => format!("{RETURNED} {status} with a web page"),
        media_type => format!("{RETURNED} {status} with {media_type}"),
    }
}

fn agent_for(node: &NodeAddress, config: ConfigBuilder<AgentScope>, roots: Roots) -> Agent {
    #[cfg(unix)]
    if let Some(socket) = node.socket() {
        return dela_outbound::socket_agent(config, socket);
    }
    let mut policy = Policy::default();
    policy.proxy = proxy_for(node).unwrap_or_default();
    policy.roots = roots;
    policy.agent(config, node.is_encrypted())
}

/// Returns the proxy that the environment names for a node. Loopback never has one.
pub(crate) fn proxy_for(node: &NodeAddress) -> Result<Option<Proxy>, ProxyError> {
    if node.is_loopback() {
        return Ok(None);
    }
    Proxy::from_environment(node.is_encrypted(), |name| std::env::var(name).ok())
}

/// Returns a boolean query parameter, which is omitted unless it is set.
fn flag_parameter(name: &'static str, is_set: bool) -> Option<(&'static str, &'static str)> {
    is_set.then_some((name, "true"))
}

/// Returns the query parameters that have a value.
pub(crate) fn build_query<'a>(
    parameters: &[(&'a str, Option<&'a str>)],
) -> Vec<(&'a str, &'a str)> {
    parameters.iter().filter_map(|&(name, value)| Some((name, value?))).collect()
}

/// Returns the media type of a response, without parameters.
fn media_type(response: &Response<Body>) -> String {
    response.body().mime_type().unwrap_or_default().to_ascii_lowercase()
}

const fn is_broken_off(kind: std::io::ErrorKind) -> bool {
    use io::ErrorKind::{BrokenPipe, ConnectionAborted, ConnectionReset, UnexpectedEof};
    matches!(kind, BrokenPipe | ConnectionAborted | ConnectionReset | UnexpectedEof)
}

/// Describes a network error in plain words.
pub(crate) fn describe_network_error(error: &ureq::Error) -> String {
    match error {
        ureq::Error::Io(io) => match io.kind() {
            io::ErrorKind::ConnectionRefused => "connection refused".to_owned(),
            io::ErrorKind::ConnectionReset
            | io::ErrorKind::BrokenPipe
            | io::ErrorKind::UnexpectedEof => "the server closed the connection".to_owned(),
            _ => io.to_string(),
        },
        ureq::Error::HostNotFound => "host not found".to_owned(),
        ureq::Error::Timeout(_) => "the request timed out".to_owned(),
        ureq::Error::ConnectionFailed => "the connection failed".to_owned(),
        ureq::Error::TooManyRedirects => "too many redirects".to_owned(),
        ureq::Error::BodyExceedsLimit(limit) => {
            format!("the response is larger than {limit} bytes")
        }
        ureq::Error::Other(other) => other.to_string(),
        other => other.to_string(),
    }
}
