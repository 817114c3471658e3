//! Tests of the HTTP client against servers that stall, disconnect, send invalid responses or
//! redirect to private addresses.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader};
use std::net::TcpListener;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;

use super::*;

#[derive(Debug, Clone)]
struct RecordedRequest {
    path: String,
    /// The names are in lower case.
    headers: BTreeMap<String, String>,
}

/// A server that responds to each path with fixed bytes. Unless they include `Connection: close`,
/// it keeps the connection open until the client closes it.
struct Server {
    url: String,
    requests: Arc<Mutex<Vec<RecordedRequest>>>,
}

impl Server {
    fn start(respond: impl Fn(&str) -> Vec<u8> + Send + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let requests = Arc::new(Mutex::new(Vec::new()));
        let log = Arc::clone(&requests);
        thread::spawn(move || {
            for mut stream in listener.incoming().map_while(Result::ok) {
                let mut lines = BufReader::new(stream.try_clone().unwrap()).lines();
                let Some(Ok(first)) = lines.next() else { continue };
                let path = first.split(' ').nth(1).unwrap_or_default().to_owned();
                let headers = lines
                    .map_while(|line| line.ok().filter(|line| !line.is_empty()))
                    .filter_map(|line| {
                        let (name, value) = line.split_once(':')?;
                        Some((name.to_ascii_lowercase(), value.trim().to_owned()))
                    });
                log.lock()
                    .unwrap()
                    .push(RecordedRequest { path: path.clone(), headers: headers.collect() });
                let bytes = respond(&path);
                let closes = bytes.windows(18).any(|part| part == b"Connection: close\r");
                drop(stream.write_all(&bytes));
                if !closes {
                    drop(stream.read(&mut [0; 1]));
                }
            }
        });
        Self { url, requests }
    }

    fn requests(&self) -> Vec<RecordedRequest> {
        self.requests.lock().unwrap().clone()
    }

    fn get_with_limits(&self, path: &str, limits: Limits) -> Result<Answer, FetchError> {
        fetch(&self.client(limits), &format!("{}{path}", self.url))
    }

    fn client(&self, limits: Limits) -> Web {
        let networks = Networks::read(&["127.0.0.1".to_owned()]).unwrap();
        let deadline = Instant::now() + Duration::from_secs(60);
        Web::new(&self.url, networks, limits, deadline, CancellationToken::new(), None)
    }

    fn get(&self, path: &str) -> Result<Answer, FetchError> {
        self.get_with_limits(path, Limits::default())
    }
}

const BYTES_MAX: usize = 100_000;

fn fetch(web: &Web, address: &str) -> Result<Answer, FetchError> {
    fetch_if_changed(web, address, None)
}

fn fetch_if_changed(
    web: &Web,
    address: &str,
    known: Option<&Validators>,
) -> Result<Answer, FetchError> {
    web.get(&Request { address, accept: "text/turtle", bytes_max: BYTES_MAX, known })
}

/// Builds a response. The `head` is the status, followed by any extra header lines.
fn response(head: &str, body: &[u8]) -> Vec<u8> {
    let length = body.len();
    let head = format!("HTTP/1.1 {head}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n");
    [head.as_bytes(), body].concat()
}

fn expect_document(answer: Result<Answer, FetchError>) -> Document {
    match answer {
        Ok(Answer::Found(document)) => document,
        other => panic!("{other:?}"),
    }
}

fn redirect(status: u16, to: &str) -> Vec<u8> {
    response(&format!("{status} Elsewhere\r\nLocation: {to}"), b"")
}

const NOT_MODIFIED: &[u8] = b"HTTP/1.1 304 Not Modified\r\nConnection: close\r\n\r\n";

#[test]
fn a_document_comes_with_the_metadata_of_its_response() {
    let head = "200 OK\r\nContent-Type: text/turtle; charset=utf-8\r\nETag: \"a\"\r\n\
        Last-Modified: Mon, 02 Nov 2026 10:00:00 GMT";
    let server = Server::start(move |_| response(head, b"<a:b> a <c:d> ."));

    let document = expect_document(server.get("/dcat"));

    assert_eq!(document.body, b"<a:b> a <c:d> .");
    assert_eq!(document.media_type.as_deref(), Some("text/turtle; charset=utf-8"));
    assert_eq!(document.address, format!("{}/dcat", server.url));
    assert_eq!(document.validators.etag.as_deref(), Some("\"a\""));
}

#[test]
fn a_first_request_has_the_usual_headers_and_no_condition() {
    let server = Server::start(|_| response("200 OK", b"here"));

    server.get("/dcat").unwrap();

    let headers = &server.requests()[0].headers;
    assert!(headers["user-agent"].starts_with("Dela/"), "{headers:?}");
    assert_eq!(headers["accept"], "text/turtle");
    assert!(!headers.contains_key("if-none-match"), "{headers:?}");
}

#[test]
fn a_known_document_is_requested_conditionally() {
    let server = Server::start(|_| NOT_MODIFIED.into());
    let client = server.client(Limits::default());
    let known = Validators {
        etag: Some("\"a\"".to_owned()),
        last_modified: Some("Mon, 02 Nov 2026 10:00:00 GMT".to_owned()),
    };

    let answer = fetch_if_changed(&client, &server.url, Some(&known)).unwrap();

    assert_eq!(answer, Answer::NotModified);
    let headers = &server.requests()[0].headers;
    assert_eq!(headers["if-none-match"], "\"a\"");
    assert_eq!(headers["if-modified-since"], "Mon, 02 Nov 2026 10:00:00 GMT");
}

#[test]
fn not_modified_is_an_error_for_an_unconditional_request() {
    let server = Server::start(|_| NOT_MODIFIED.into());
    assert!(matches!(server.get("/"), Err(FetchError::Status { status: 304, .. })));
}

#[test]
fn every_kind_of_redirect_is_followed() {
    for status in [301, 302, 303, 307, 308] {
        let server = Server::start(move |path| match path {
            "/old" => redirect(status, "new"),
            _ => response("200 OK", b"here"),
        });

        let document = expect_document(server.get("/old"));

        assert_eq!(document.address, format!("{}/new", server.url), "{status}");
    }
}

#[test]
fn a_redirect_loop_is_a_permanent_error() {
    let server = Server::start(|_| redirect(301, "/again"));

    let error = server.get("/").unwrap_err();

    assert!(matches!(error, FetchError::Refused { .. }), "{error}");
    assert!(!error.may_pass(), "a loop does not pass by itself");
    assert_eq!(server.requests().len(), REDIRECTS_MAX + 1);
}

/// Returns a client for a source at `url` that may reach no private network.
fn client_without_listed_networks(url: &str) -> Web {
    let deadline = Instant::now() + Duration::from_secs(60);
    Web::new(url, Networks::default(), Limits::default(), deadline, CancellationToken::new(), None)
}

#[test]
fn a_private_address_is_refused_where_it_is_not_listed() {
    let server = Server::start(|_| response("200 OK", b"secret"));
    let port = server.url.rsplit(':').next().unwrap();

    // Each of these names the local machine, and the last is 127.0.0.1 as one number.
    for host in ["127.0.0.1", "localhost", "[::ffff:127.0.0.1]", "0.0.0.0", "2130706433"] {
        let url = format!("http://{host}:{port}/");
        let error = fetch(&client_without_listed_networks(&url), &url).unwrap_err();
        // A bare number may not resolve at all. If it does, the guard checks the result.
        assert!(
            matches!(error, FetchError::Refused { .. } | FetchError::Unreachable { .. }),
            "{error}"
        );
    }

    assert!(server.requests().is_empty());
}

#[test]
fn neither_a_redirect_nor_another_host_reaches_a_private_address() {
    let server = Server::start(|path| match path {
        "/metadata" => redirect(302, "http://169.254.169.254/latest/meta-data/"),
        "/file" => redirect(302, "file:///etc/passwd"),
        _ => redirect(307, "http://localhost/"),
    });

    for (path, reason) in [
        ("/metadata", "not listed in `source_networks`"),
        ("/file", "it is not a valid URL"),
        // The address is listed, but the host is not the source's.
        ("/other", "localhost"),
    ] {
        let error = server.get(path).unwrap_err();
        assert!(matches!(error, FetchError::Refused { .. }), "{path}: {error}");
        assert!(error.to_string().contains(reason), "{path}: {error}");
    }

    assert_eq!(server.requests().len(), 3);
}

#[test]
fn a_broken_response_is_a_transient_error() {
    let short_body = b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\nConnection: close\r\n\r\nhalf";
    let no_last_chunk = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\
        Connection: close\r\n\r\n4\r\nhalf\r\n";
    let cut_gzip = response("200 OK\r\nContent-Encoding: gzip", &gzip(&[7; 5_000])[..20]);
    let short_pause = Limits { pause: Duration::from_millis(200), ..Limits::default() };

    for (case, bytes) in [
        ("a short body", short_body.to_vec()),
        ("no last chunk", no_last_chunk.to_vec()),
        ("a cut gzip stream", cut_gzip),
        ("nothing", Vec::new()),
        ("garbage", b"\x16\x03\x01 this is not HTTP\r\n\r\nConnection: close\r\n".to_vec()),
        ("a cut header", b"HTTP/1.1 200 OK\r\nContent-Len".to_vec()),
    ] {
        let server = Server::start(move |_| bytes.clone());
        let error = server.get_with_limits("/", short_pause).unwrap_err();
        assert!(error.may_pass(), "{case}: {error}");
    }
}

#[test]
fn a_stalled_response_times_out() {
    let server = Server::start(|path| match path {
        "/stalls-in-body" => b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nhalf".into(),
        _ => b"HTTP/1.1 200 OK\r\n".into(),
    });
    let short_pause = Limits { pause: Duration::from_millis(100), ..Limits::default() };
    let short_total = Limits { document: Duration::from_millis(100), ..Limits::default() };

    for (path, limits) in [
        ("/stalls-in-body", short_pause),
        ("/stalls-in-head", short_pause),
        ("/stalls-in-body", short_total),
    ] {
        let error = server.get_with_limits(path, limits).unwrap_err();
        assert!(error.to_string().contains("the request timed out"), "{error}");
    }
}

#[test]
fn the_size_limit_applies_to_the_decompressed_body() {
    let gzipped = |body: &[u8]| response("200 OK\r\nContent-Encoding: gzip", &gzip(body));
    let server = Server::start(move |path| match path {
        "/bomb" => gzipped(&vec![0; 50_000_000]),
        "/at-the-limit" => gzipped(&vec![b'x'; BYTES_MAX]),
        _ => response("200 OK", &vec![b' '; BYTES_MAX + 1]),
    });

    assert!(matches!(server.get("/bomb"), Err(FetchError::TooLong { .. })));
    assert!(matches!(server.get("/one-byte-over"), Err(FetchError::TooLong { .. })));
    assert_eq!(expect_document(server.get("/at-the-limit")).body.len(), BYTES_MAX);
}

#[test]
fn an_unsupported_content_encoding_is_named() {
    let server = Server::start(|_| response("200 OK\r\nContent-Encoding: br", b"brotli"));
    let error = server.get("/").unwrap_err();
    assert!(error.to_string().contains("content encoding br"), "{error}");
}

#[test]
fn an_error_response_carries_its_retry_after() {
    let in_3000_seconds = httpdate::fmt_http_date(SystemTime::now() + Duration::from_secs(3_000));
    let server = Server::start(move |path| match path {
        "/seconds" => response("503 Later\r\nRetry-After: 120", b""),
        "/date" => response(&format!("429 Later\r\nRetry-After: {in_3000_seconds}"), b""),
        _ => response("503 Later\r\nRetry-After: 99999999999", b""),
    });
    let retry_after = |path| server.get(path).unwrap_err().retry_after().unwrap();

    assert_eq!(retry_after("/seconds"), 120);
    assert!((2_900..=3_000).contains(&retry_after("/date")));
    assert_eq!(retry_after("/huge"), RETRY_AFTER_MAX.as_secs());
}

#[test]
fn an_invalid_retry_after_is_ignored() {
    let server = Server::start(|_| response("404 Not Found\r\nRetry-After: soon", b"gone"));

    let error = server.get("/gone").unwrap_err();

    assert_eq!(error.retry_after(), None);
    assert!(!error.may_pass(), "{error}");
}

#[test]
fn a_cancelled_run_sends_no_more_requests() {
    let server = Server::start(|_| response("200 OK", b"here"));
    let client = server.client(Limits::default());
    client.stop.cancel();

    let error = fetch(&client, &server.url).unwrap_err();

    assert!(error.to_string().contains("cancelled"));
    assert!(server.requests().is_empty());
}

#[test]
fn a_run_past_its_deadline_sends_no_more_requests() {
    let server = Server::start(|_| response("200 OK", b"here"));
    let mut client = server.client(Limits::default());
    client.deadline = Instant::now();

    let result = fetch(&client, &server.url);

    assert!(result.is_err());
    assert!(server.requests().is_empty());
}

#[test]
fn iris_are_encoded_in_requests_and_redirects() {
    let redirect_to_latin1 = b"HTTP/1.1 302 Found\r\nLocation: /\xe5\r\nContent-Length: 0\r\n\
        Connection: close\r\n\r\n";
    // Each path in the chain matches only if the client has percent-encoded it.
    let server = Server::start(move |path| match path {
        "/%C3%A5%20r" => redirect(302, "/ä r?ö"),
        "/%C3%A4%20r?%C3%B6" => redirect_to_latin1.into(),
        "/%E5" => response("200 OK\r\nContent-Encoding: UTF-8", b"here"),
        _ => response("400 Bad Request", b""),
    });

    let document = expect_document(server.get("/å r"));

    assert_eq!(document.body, b"here");
}

/// Returns outbound settings with a bearer token for each of the servers.
fn outbound_with_credentials_for(servers: &[&Server]) -> Outbound {
    let credential =
        |server: &&Server| Credential::new(&server.url, None, Some("Bearer"), "secret").unwrap();
    let mut outbound = Outbound::default();
    outbound.credentials = Arc::new(servers.iter().map(credential).collect());
    outbound
}

fn credential_sent_per_request(server: &Server) -> Vec<bool> {
    let requests = server.requests();
    requests.iter().map(|request| request.headers.contains_key("authorization")).collect()
}

#[test]
fn a_credential_goes_only_to_its_source() {
    let other = Server::start(|_| response("200 OK", b"here"));
    let other_url = other.url.clone();
    let source = Server::start(move |path| match path {
        "/a" => redirect(302, "/b"),
        _ => redirect(302, &other_url),
    });
    let outbound = outbound_with_credentials_for(&[&source, &other]);
    let client = || source.client(Limits::default()).with_outbound(&outbound);
    let url = format!("{}/a", source.url);

    // Each fetch requests `/a`, `/b` and then the other server. Only the first is for a source.
    expect_document(fetch(&client().for_source(), &url));
    expect_document(fetch(&client(), &url));

    assert_eq!(credential_sent_per_request(&source), [true, true, false, false]);
    assert_eq!(credential_sent_per_request(&other), [false, false]);
}

#[test]
fn a_rate_limited_source_is_asked_for_the_same_page_again() {
    let is_first_request = AtomicBool::new(true);
    let server = Server::start(move |_| {
        if is_first_request.swap(false, Ordering::Relaxed) {
            response("429 Later\r\nRetry-After: 1", b"slow down")
        } else {
            response("200 OK", b"here")
        }
    });
    let client = server.client(Limits::default()).for_source();

    let document = expect_document(fetch(&client, &format!("{}/?page=31", server.url)));

    assert_eq!(document.body, b"here");
    let paths: Vec<_> = server.requests().into_iter().map(|request| request.path).collect();
    assert_eq!(paths, ["/?page=31", "/?page=31"]);
}

#[test]
fn cancelling_ends_the_wait_for_a_rate_limit() {
    let stop = CancellationToken::new();
    let stop_from_server = stop.clone();
    let server = Server::start(move |_| {
        stop_from_server.cancel();
        response("429 Later\r\nRetry-After: 50", b"")
    });
    let client = Web { stop, ..server.client(Limits::default()).for_source() };

    let started_at = Instant::now();
    let error = fetch(&client, &server.url).unwrap_err();

    assert!(error.to_string().contains("cancelled"));
    assert!(started_at.elapsed() < Duration::from_secs(50));
}

#[test]
fn a_proxy_that_wants_a_password_is_named_with_its_setting() {
    let proxy = Server::start(|_| response("407 Login", b""));
    let server = Server::start(|_| response("200 OK", b"here"));
    let mut outbound = Outbound::default();
    Arc::make_mut(&mut outbound.web).proxy = Some(dela_outbound::Proxy::parse(&proxy.url).unwrap());
    let client = server.client(Limits::default()).with_outbound(&outbound);

    let error = fetch(&client, &server.url).unwrap_err();

    assert!(error.to_string().contains("`outbound.proxy_credentials_file`"), "{error}");
    assert!(error.hint().contains("delad config --check"));
    assert!(!error.may_pass());
    assert_eq!(proxy.requests()[0].path, format!("{}/", server.url));
    assert!(server.requests().is_empty());
}

/// Compresses bytes with gzip.
fn gzip(bytes: &[u8]) -> Vec<u8> {
    use flate2::Compression;
    use flate2::write::GzEncoder;
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    packed.write_all(bytes).unwrap();
    packed.finish().unwrap()
}
