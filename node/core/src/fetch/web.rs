//! The HTTP client: implements [`Fetch`] with ureq, with SSRF protection and timeouts.
//!
//! IP addresses are checked in the resolver, so the address that was checked is the one that is
//! connected to, even if DNS returns another one later (DNS rebinding). A proxy resolves the name
//! again; the threat model describes that risk. This module follows redirects itself, instead of
//! ureq, and validates each one like the original request.
//!
//! Invariants, in addition to those of the trait:
//! - A private address is connected to only if the operator has listed it and its host is the one
//!   in the source's URL. Neither a redirect nor a link in a catalogue can lead to a private
//!   network.
//! - No proxy, cookie or credential is taken from the environment or from a response.
//! - There is a timeout on the DNS lookup, the connection, the response, each read, and the request
//!   as a whole.

use core::net::IpAddr;
use core::time::Duration;
use std::io::{self, Read as _, Write};
use std::sync::OnceLock;
use std::time::{Instant, SystemTime};

use dela_catalogue::cause::phrase::{CLOSED_EARLY, NOT_PUBLIC, NOT_SAVED, RESPONSE_TIMED_OUT};
use dela_catalogue::fetch::{Answer, Document, Fetch, FetchError, Request, Validators};
use dela_catalogue::import::adjacent_pages;
use dela_outbound::{ConnectError, Credential, Guard};
use dela_tables::collect::PageHeaders;
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;
use ureq::http::{HeaderMap, Response, StatusCode, header};
use ureq::{Agent, Body, Timeout};

use super::robots::Robots;
use super::url_check::CheckedUrl;
use super::{Networks, Outbound, explanation, is_public, outbound, rate_limit, robots};

/// The most redirects. Browsers follow 20, but catalogues need 2: to HTTPS, and to a new location.
const REDIRECTS_MAX: usize = 5;

/// The size limit of the response headers. Sites with many cookies send 16 KB.
const HEADER_BYTES_MAX: usize = 64 * 1024;

/// The longest validator kept: an `ETag` is a hash, a few are two.
const VALIDATOR_BYTES_MAX: usize = 1024;

/// The longest `Retry-After` that is honoured. A longer one is a mistake, and would suspend the
/// source indefinitely.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// The bytes read between two checks of the deadline.
const CHUNK_BYTES: usize = 64 * 1024;

/// How often a pause checks whether the run was cancelled.
const CANCEL_POLL: Duration = Duration::from_millis(100);

/// The content codings that cannot be decoded here. Any other name, such as `UTF-8`, is a server's
/// mistake for an unencoded body, and is ignored as browsers do.
const CODINGS: [&str; 9] =
    ["aes128gcm", "br", "bzip2", "compress", "deflate", "gzip", "x-compress", "x-gzip", "zstd"];

/// The timeouts of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// For the DNS lookup, and for connecting, including TLS.
    pub connect: Duration,
    /// For the first bytes of the response, and for each later read. Portals that generate a whole
    /// catalogue on demand take a minute or two.
    pub pause: Duration,
    /// For a whole document, including redirects. The default allows 64 MiB at 2 Mbit/s.
    pub document: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            connect: Duration::from_secs(20),
            pause: Duration::from_secs(2 * 60),
            document: Duration::from_secs(5 * 60),
        }
    }
}

/// An HTTP client for one run of one source.
#[derive(Debug)]
pub struct Web {
    /// Built for the first request, on the thread that may block.
    agent: OnceLock<Agent>,
    outbound: Outbound,
    purpose: Purpose,
    /// The URL that the operator or publisher named, if it is valid.
    named: Option<CheckedUrl>,
    networks: Networks,
    user_agent: String,
    limits: Limits,
    deadline: Instant,
    stop: CancellationToken,
    /// The released [`FetchError`] has no room for it.
    explanation: Mutex<Option<String>>,
}

/// The paging information in the headers of a response.
#[derive(Debug, Clone, Default)]
pub(crate) struct PageLinks {
    pub(crate) next: Option<String>,
    pub(crate) has_previous: bool,
    pub(crate) headers: PageHeaders,
}

/// The parts of a request for a page other than its URL.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct PageQuery<'a> {
    /// The JSON to post. Without it, the request is a GET.
    pub(crate) json_body: Option<&'a str>,
    /// Whether the caller can get further pages, so that a part of the rows is an answer.
    pub(crate) is_page: bool,
    /// The `Range` header, for a range of rows.
    pub(crate) range: Option<&'a str>,
}

/// The kind of the requests, which decides the rules that apply to them.
#[derive(Debug)]
enum Purpose {
    /// A harvest or a job, which sends the source's credential and waits out rate limits.
    Source,
    /// A link check, which obeys `robots.txt`.
    Link(Robots),
    Other,
}

impl Web {
    /// Creates a client for the source at `address`, whose host may be private if it is in
    /// `networks`. Requests fail after `deadline`, or once `stop` is cancelled. `contact` is a URL
    /// for the `User-Agent` header, which identifies this node to servers.
    pub fn new(
        address: &str,
        networks: Networks,
        limits: Limits,
        deadline: Instant,
        stop: CancellationToken,
        contact: Option<&str>,
    ) -> Self {
        let version = env!("CARGO_PKG_VERSION");
        Self {
            agent: OnceLock::new(),
            outbound: Outbound::default(),
            purpose: Purpose::Other,
            named: CheckedUrl::read(address).ok(),
            networks,
            user_agent: match contact {
                Some(contact) => format!("Dela/{version} (+{contact})"),
                None => format!("Dela/{version} (open data catalogue)"),
            },
            limits,
            deadline,
            stop,
            explanation: Mutex::default(),
        }
    }

    /// Uses the operator's proxy and certificate authorities.
    pub(crate) fn with_outbound(self, outbound: &Outbound) -> Self {
        Self { outbound: outbound.clone(), ..self }
    }

    /// Sends the source's credential, and pauses when its server limits requests.
    pub(crate) fn for_source(self) -> Self {
        Self { purpose: Purpose::Source, ..self }
    }

    /// Obeys `robots.txt`, also after redirects.
    pub(crate) fn for_link(self, robots: Robots) -> Self {
        Self { purpose: Purpose::Link(robots), ..self }
    }

    fn agent(&self) -> &Agent {
        self.agent.get_or_init(|| {
            // `follow` handles redirects, so that it can validate each URL.
            let config = Agent::config_builder()
                .user_agent(self.user_agent.as_str())
                .http_status_as_error(false)
                .max_redirects(0)
                .max_redirects_will_error(false)
                .max_response_header_size(HEADER_BYTES_MAX)
                .timeout_resolve(Some(self.limits.connect))
                .timeout_connect(Some(self.limits.connect))
                .timeout_recv_response(Some(self.limits.pause))
                .timeout_per_read(Some(self.limits.pause));
            let named = self.named.as_ref().map_or_default(CheckedUrl::host);
            self.outbound.web.guarded_agent(config, address_guard(self.networks.clone(), named))
        })
    }

    /// Streams a response body to a file, because it may not fit in memory. Sends `json_body` as a
    /// JSON POST if it is given, and otherwise a GET. The returned document has an empty body.
    pub(crate) fn save(
        &self,
        request: &Request<'_>,
        json_body: Option<&str>,
        to: &mut dyn Write,
    ) -> Result<Answer, FetchError> {
        Ok(self
            .follow_with_retries(request, PageQuery { json_body, ..PageQuery::default() }, to)?
            .0)
    }

    /// Like [`Self::save`], and also returns the response's place among pages.
    pub(crate) fn save_page(
        &self,
        request: &Request<'_>,
        query: PageQuery<'_>,
        to: &mut dyn Write,
    ) -> Result<(Answer, PageLinks), FetchError> {
        let query = PageQuery { is_page: true, ..query };
        let (mut answer, headers) = self.follow_with_retries(request, query, to)?;
        let (next, has_previous) = adjacent_pages(&link_headers(&headers));
        let headers = PageHeaders::read(|name| headers.get(name)?.to_str().ok());
        // A first page and its validators may stay the same while the table grows.
        if headers.is_paged()
            && let Answer::Found(document) = &mut answer
        {
            document.validators = Validators::default();
        }
        Ok((answer, PageLinks { next, has_previous, headers }))
    }

    /// Returns the server's own words about the last response, if that was a source's error.
    pub(crate) fn explanation(&self) -> Option<String> {
        self.explanation.lock().clone()
    }

    /// Like [`Self::follow`], but waits out a source's rate limit. An error response writes nothing.
    fn follow_with_retries(
        &self,
        request: &Request<'_>,
        query: PageQuery<'_>,
        to: &mut dyn Write,
    ) -> Result<(Answer, HeaderMap), FetchError> {
        let mut retries = 0;
        loop {
            let error = match self.follow(request, query, self.robots(), to) {
                Err(error) if matches!(self.purpose, Purpose::Source) => error,
                result => return result,
            };
            let time_left = self.deadline.saturating_duration_since(Instant::now());
            let Some(pause) = rate_limit::pause(&error, retries, time_left) else {
                return Err(error);
            };
            tracing::info!(%error, seconds = pause.as_secs(), "pausing for a server's rate limit");
            self.wait(pause);
            retries += 1;
        }
    }

    /// Posts a JSON message. Redirects are not followed, because the message is for this URL alone.
    pub(crate) fn post_json(
        &self,
        address: &str,
        headers: &[(&str, String)],
        message: &str,
    ) -> Result<(), FetchError> {
        let address = CheckedUrl::read(address)?;
        let time_left = self.time_left(&address, self.deadline)?;
        let mut builder = self.agent().post(address.uri().clone()).content_type("application/json");
        for (name, value) in headers {
            builder = builder.header(*name, value);
        }
        let answer = builder.config().timeout_global(Some(time_left)).build().send(message);
        let answer = answer.map_err(|error| failure(&address, 0, error))?;

        let status = answer.status();
        if status.is_success() {
            Ok(())
        } else {
            Err(self.status_error(&address, status, answer.headers()))
        }
    }

    fn robots(&self) -> Option<&Robots> {
        match &self.purpose {
            Purpose::Link(robots) => Some(robots),
            Purpose::Source | Purpose::Other => None,
        }
    }

    /// Downloads a `robots.txt` file, and leaves its server a pause before the next request.
    fn fetch_robots(&self, url: &str, pause: Duration) -> Result<Vec<u8>, FetchError> {
        let bytes_max = robots::FILE_BYTES_MAX;
        let request = Request { address: url, accept: "*/*", bytes_max, known: None };
        let mut body = Vec::new();
        let fetched = self.follow(&request, PageQuery::default(), None, &mut body);
        self.wait(pause);
        fetched.map(|_| body)
    }

    /// Sleeps until the time has passed or the run is cancelled.
    pub(crate) fn wait(&self, pause: Duration) {
        let pause = pause.min(self.deadline.saturating_duration_since(Instant::now()));
        let begun = Instant::now();
        while !self.stop.is_cancelled() && begun.elapsed() < pause {
            std::thread::sleep(pause.saturating_sub(begun.elapsed()).min(CANCEL_POLL));
        }
    }

    /// Converts an error response, which may be the proxy's own.
    fn status_error(
        &self,
        address: &CheckedUrl,
        status: StatusCode,
        headers: &HeaderMap,
    ) -> FetchError {
        if self.outbound.web.proxy.is_some()
            && let Some(error) = ConnectError::of_response(status, headers)
        {
            return outbound::fetch_error(address.shown(), &error);
        }
        let retry_after =
            header_text(headers, header::RETRY_AFTER).and_then(|text| parse_retry_after(&text));
        FetchError::Status { address: address.shown(), status: status.as_u16(), retry_after }
    }

    /// Sends a request, follows its redirects, and writes the body to `to`. Returns the response
    /// and its headers.
    fn follow(
        &self,
        request: &Request<'_>,
        mut query: PageQuery<'_>,
        robots: Option<&Robots>,
        to: &mut dyn Write,
    ) -> Result<(Answer, HeaderMap), FetchError> {
        let deadline = self.deadline.min(Instant::now() + self.limits.document);
        let first = CheckedUrl::read(request.address)?;
        let mut address = first.clone();
        for _ in 0..=REDIRECTS_MAX {
            if let Some(robots) = robots {
                robots.check(&address, |url| self.fetch_robots(url, robots.pause))?;
            }
            match self.fetch_once(&address, request, query, deadline, to)? {
                RequestOutcome::Answered(answer, headers) => return Ok((answer, headers)),
                RequestOutcome::Redirect(next) => address = next,
                RequestOutcome::SeeOther(next) => {
                    // After a "See Other" response, the next request is a GET without a body.
                    address = next;
                    query.json_body = None;
                }
            }
        }
        Err(FetchError::Refused {
            address: first.shown(),
            reason: format!("it redirects more than {REDIRECTS_MAX} times"),
        })
    }

    /// Sends one request, and returns the response with its body unread.
    fn send(
        &self,
        address: &CheckedUrl,
        request: &Request<'_>,
        query: PageQuery<'_>,
        time_left: Duration,
    ) -> Result<Response<Body>, ureq::Error> {
        let source =
            if matches!(self.purpose, Purpose::Source) { self.named.as_ref() } else { None };
        let credential = source.and_then(|source| {
            Credential::header_for(&self.outbound.credentials, source.as_str(), address.as_str())
        });

        if let Some(json_body) = query.json_body {
            let builder = self.agent().post(address.uri().clone()).content_type("application/json");
            let mut builder = builder.header(header::ACCEPT, request.accept);
            if let Some((name, value)) = credential {
                builder = builder.header(name, value);
            }
            return builder.config().timeout_global(Some(time_left)).build().send(json_body);
        }

        let mut builder =
            self.agent().get(address.uri().clone()).header(header::ACCEPT, request.accept);
        if let Some((name, value)) = credential {
            builder = builder.header(name, value);
        }
        if let Some(range) = query.range {
            builder = builder.header(header::RANGE, range);
        }
        if let Some(known) = request.known {
            if let Some(etag) = &known.etag {
                builder = builder.header(header::IF_NONE_MATCH, etag);
            }
            if let Some(modified) = &known.last_modified {
                builder = builder.header(header::IF_MODIFIED_SINCE, modified);
            }
        }
        builder.config().timeout_global(Some(time_left)).build().call()
    }

    /// Fetches one URL, without following a redirect.
    fn fetch_once(
        &self,
        address: &CheckedUrl,
        request: &Request<'_>,
        query: PageQuery<'_>,
        deadline: Instant,
        to: &mut dyn Write,
    ) -> Result<RequestOutcome, FetchError> {
        *self.explanation.lock() = None;
        let time_left = self.time_left(address, deadline)?;
        let mut response = self
            .send(address, request, query, time_left)
            .map_err(|error| failure(address, request.bytes_max, error))?;

        let status = response.status();
        match status {
            StatusCode::OK => {}
            StatusCode::PARTIAL_CONTENT
                if query.is_page && has_range_of_rows(response.headers()) => {}
            StatusCode::NOT_MODIFIED if request.known.is_some() => {
                return Ok(RequestOutcome::Answered(Answer::NotModified, HeaderMap::new()));
            }
            _ if is_redirect(status) => return self.redirect(address, status, response.headers()),
            _ => {
                if matches!(self.purpose, Purpose::Source) {
                    *self.explanation.lock() = explanation::read(&mut response, address.as_str());
                }
                return Err(self.status_error(address, status, response.headers()));
            }
        }

        let document = document_without_body(address, response.headers());
        require_decoded(address, response.headers())?;
        self.copy_body(address, response.body_mut(), request.bytes_max, deadline, to)?;
        let (head, _) = response.into_parts();
        Ok(RequestOutcome::Answered(Answer::Found(document), head.headers))
    }

    /// Validates the target of a response that redirects.
    fn redirect(
        &self,
        address: &CheckedUrl,
        status: StatusCode,
        headers: &HeaderMap,
    ) -> Result<RequestOutcome, FetchError> {
        let Some(location) = headers.get(header::LOCATION) else {
            return Err(self.status_error(address, status, headers));
        };
        let next = address.redirect_to(location.as_bytes())?;
        Ok(match status {
            StatusCode::SEE_OTHER => RequestOutcome::SeeOther(next),
            _ => RequestOutcome::Redirect(next),
        })
    }

    /// Copies a response body to `to`, within the size limit and the deadline.
    fn copy_body(
        &self,
        address: &CheckedUrl,
        body: &mut Body,
        bytes_max: usize,
        deadline: Instant,
        to: &mut dyn Write,
    ) -> Result<(), FetchError> {
        let too_long = || FetchError::TooLong { address: address.shown(), bytes_max };
        let declared_bytes = body.content_length().and_then(|length| usize::try_from(length).ok());
        if declared_bytes.is_some_and(|length| length > bytes_max) {
            return Err(too_long());
        }

        let mut bytes = 0;
        let mut chunk = vec![0; CHUNK_BYTES];
        // The loop enforces the size limit itself.
        let mut reader = body.with_config().limit(u64::MAX).reader();
        loop {
            self.time_left(address, deadline)?;
            let read = match reader.read(&mut chunk) {
                Ok(0) => return Ok(()),
                Ok(read) => read,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                Err(error) => return Err(failure(address, bytes_max, error.into())),
            };
            bytes += read;
            if bytes > bytes_max {
                return Err(too_long());
            }
            to.write_all(chunk.get(..read).unwrap_or_default()).map_err(|error| {
                let reason = format!("{NOT_SAVED}: {error}");
                FetchError::Refused { address: address.shown(), reason }
            })?;
        }
    }

    /// Returns the time until the deadline. Fails if it has passed or the run is cancelled.
    fn time_left(&self, address: &CheckedUrl, deadline: Instant) -> Result<Duration, FetchError> {
        if self.stop.is_cancelled() {
            return Err(unreachable(address, "the run was cancelled"));
        }
        let remaining = deadline.saturating_duration_since(Instant::now());
        if remaining.is_zero() {
            return Err(unreachable(address, "the request timed out"));
        }
        Ok(remaining)
    }
}

impl Fetch for Web {
    fn get(&self, request: &Request<'_>) -> Result<Answer, FetchError> {
        Ok(self.get_with_links(request)?.0)
    }

    fn get_with_links(&self, request: &Request<'_>) -> Result<(Answer, Vec<String>), FetchError> {
        let mut body = Vec::new();
        Ok(match self.follow_with_retries(request, PageQuery::default(), &mut body)? {
            (Answer::Found(document), headers) => {
                (Answer::Found(Document { body, ..document }), link_headers(&headers))
            }
            (Answer::NotModified, _) => (Answer::NotModified, Vec::new()),
        })
    }
}

/// The result of one request: a response or a redirect.
enum RequestOutcome {
    Answered(Answer, HeaderMap),
    Redirect(CheckedUrl),
    /// A redirect that is followed with GET, whatever the request's method was.
    SeeOther(CheckedUrl),
}

/// Returns whether a status is a redirect. The national portal does not follow 302, but many
/// servers send it in place of 307, and following it is harmless.
fn is_redirect(status: StatusCode) -> bool {
    matches!(status.as_u16(), 301 | 302 | 303 | 307 | 308)
}

fn document_without_body(address: &CheckedUrl, headers: &HeaderMap) -> Document {
    let validator = |name| header_text(headers, name).filter(|text| is_short_validator(text));
    Document {
        address: address.as_str().to_owned(),
        media_type: header_text(headers, header::CONTENT_TYPE),
        validators: Validators {
            etag: validator(header::ETAG),
            last_modified: validator(header::LAST_MODIFIED),
        },
        body: Vec::new(),
    }
}

/// Fails if a body is still encoded. ureq removes the header for a coding that it has decoded.
fn require_decoded(address: &CheckedUrl, headers: &HeaderMap) -> Result<(), FetchError> {
    let Some(coding) = header_text(headers, header::CONTENT_ENCODING) else { return Ok(()) };
    let is_known_coding = |name: &str| CODINGS.contains(&name.trim().to_ascii_lowercase().as_str());
    if !coding.split(',').any(is_known_coding) {
        return Ok(());
    }

    let coding: String = coding.chars().take(40).collect();
    let reason = format!("the response has the content encoding {coding}, which was not requested");
    Err(unreachable(address, reason))
}

fn has_range_of_rows(headers: &HeaderMap) -> bool {
    PageHeaders::read(|name| headers.get(name)?.to_str().ok()).range_unit.is_some()
}

fn link_headers(headers: &HeaderMap) -> Vec<String> {
    let links = headers.get_all(header::LINK).iter();
    links.map(|link| String::from_utf8_lossy(link.as_bytes()).into_owned()).collect()
}

fn is_short_validator(text: &str) -> bool {
    text.len() <= VALIDATOR_BYTES_MAX
}

fn header_text(headers: &HeaderMap, name: header::HeaderName) -> Option<String> {
    headers.get(name)?.to_str().ok().map(str::to_owned)
}

/// Parses `Retry-After`, which is a number of seconds or a date.
fn parse_retry_after(text: &str) -> Option<u64> {
    let text = text.trim();
    let wait = if let Ok(seconds) = text.parse() {
        Duration::from_secs(seconds)
    } else {
        let until = httpdate::parse_http_date(text).ok()?;
        until.duration_since(SystemTime::now()).unwrap_or_default()
    };
    Some(wait.min(RETRY_AFTER_MAX).as_secs())
}

fn unreachable(address: &CheckedUrl, reason: impl Into<String>) -> FetchError {
    FetchError::Unreachable { address: address.shown(), reason: reason.into() }
}

/// Converts a client error to one with a readable message.
pub(super) fn failure(address: &CheckedUrl, bytes_max: usize, error: ureq::Error) -> FetchError {
    let unreachable_because = |text: &str| unreachable(address, text);
    if let Some(error) = ConnectError::of(&error) {
        return outbound::fetch_error(address.shown(), error);
    }
    match error {
        ureq::Error::BodyExceedsLimit(_) => {
            FetchError::TooLong { address: address.shown(), bytes_max }
        }
        ureq::Error::Timeout(Timeout::RecvResponse | Timeout::RecvBody | Timeout::PerRead) => {
            unreachable_because(RESPONSE_TIMED_OUT)
        }
        ureq::Error::Timeout(_) => unreachable_because("the request timed out"),
        ureq::Error::HostNotFound => unreachable_because("the host name could not be resolved"),
        ureq::Error::ConnectionFailed => unreachable_because("the connection failed"),
        ureq::Error::Decompress(_, error) => {
            unreachable_because(&format!("the response cannot be decompressed: {error}"))
        }
        ureq::Error::Io(error) => match error.kind() {
            io::ErrorKind::ConnectionRefused => unreachable_because("the connection was refused"),
            io::ErrorKind::UnexpectedEof
            | io::ErrorKind::ConnectionReset
            | io::ErrorKind::ConnectionAborted
            | io::ErrorKind::BrokenPipe => unreachable_because(CLOSED_EARLY),
            _ => unreachable(address, error.to_string()),
        },
        other => unreachable(address, other.to_string()),
    }
}

/// Returns the SSRF guard: a private address must be listed, and belong to the host `named`.
fn address_guard(networks: Networks, source_host: String) -> Guard {
    Box::new(move |host: &str, address: IpAddr| {
        let is_listed = networks.contains(address);
        if is_public(address) || (is_listed && host == source_host) {
            return Ok(());
        }

        let objection = if is_listed {
            ", and it is not the host in the source's own URL".to_owned()
        } else {
            format!(" and is not listed in `{}`", networks.setting())
        };
        Err(format!("the host resolves to {address}, {NOT_PUBLIC}{objection}"))
    })
}

#[cfg(test)]
mod tests;
