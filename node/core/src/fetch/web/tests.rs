//! Tests of the HTTP client against servers that stall, disconnect, send invalid responses or
//! redirect to private addresses.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader};
use std::net::TcpListener;
use std::sync::{Arc, Mutex};
use std::thread;

use super::*;

/// A request's path and headers, with the header names in lower case.
type RecordedRequest = (String, BTreeMap<String, String>);

/// A server that responds to each path with fixed bytes. Unless they include `Connection: close`,
/// it keeps the connection open until the client closes it.
struct Server {
    url: String,
    asked: Arc<Mutex<Vec<RecordedRequest>>>,
}

impl Server {
    fn start(answer: impl Fn(&str) -> Vec<u8> + Send + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let asked = Arc::new(Mutex::new(Vec::new()));
        let log = Arc::clone(&asked);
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
                log.lock().unwrap().push((path.clone(), headers.collect()));
                let bytes = answer(&path);
                let closes = bytes.windows(18).any(|part| part == b"Connection: close\r");
                drop(stream.write_all(&bytes));
                if !closes {
                    drop(stream.read(&mut [0; 1]));
                }
            }
        });
        Self { url, asked }
    }

    fn web(&self, limits: Limits) -> Web {
        let networks = Networks::read(&["127.0.0.1".to_owned()]).unwrap();
        let deadline = Instant::now() + Duration::from_secs(60);
        Web::new(&self.url, networks, limits, deadline, CancellationToken::new(), None)
    }

    fn get(&self, path: &str) -> Result<Answer, FetchError> {
        get(&self.web(Limits::default()), &format!("{}{path}", self.url), None)
    }
}

const BYTES_MAX: usize = 100_000;

fn get(web: &Web, address: &str, known: Option<&Validators>) -> Result<Answer, FetchError> {
    web.get(&Request { address, accept: "text/turtle", bytes_max: BYTES_MAX, known })
}

/// Builds a response. The `head` is the status, followed by any extra header lines.
fn answer(head: &str, body: &[u8]) -> Vec<u8> {
    let length = body.len();
    let head = format!("HTTP/1.1 {head}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n");
    [head.as_bytes(), body].concat()
}

fn found(answer: Result<Answer, FetchError>) -> Document {
    match answer {
        Ok(Answer::Found(document)) => document,
        other => panic!("{other:?}"),
    }
}

fn redirect(status: u16, to: &str) -> Vec<u8> {
    answer(&format!("{status} Elsewhere\r\nLocation: {to}"), b"")
}

#[test]
fn a_document_comes_with_its_validators() {
    let head = "200 OK\r\nContent-Type: text/turtle; charset=utf-8\r\nETag: \"a\"\r\n\
                Last-Modified: Mon, 02 Nov 2026 10:00:00 GMT";
    let server = Server::start(move |_| answer(head, b"<a:b> a <c:d> ."));
    let document = found(server.get("/dcat"));
    assert_eq!(document.body, b"<a:b> a <c:d> .");
    assert_eq!(document.media_type.as_deref(), Some("text/turtle; charset=utf-8"));
    assert_eq!(document.address, format!("{}/dcat", server.url));
    assert_eq!(document.validators.etag.as_deref(), Some("\"a\""));

    let asked = server.asked.lock().unwrap().clone();
    let (_, headers) = &asked[0];
    assert!(headers["user-agent"].starts_with("Dela/"), "{headers:?}");
    assert_eq!(headers["accept"], "text/turtle");
    assert!(!headers.contains_key("if-none-match"), "{headers:?}");
}

#[test]
fn a_known_document_is_requested_conditionally() {
    let server =
        Server::start(|_| b"HTTP/1.1 304 Not Modified\r\nConnection: close\r\n\r\n".into());
    let known = Validators {
        etag: Some("\"a\"".to_owned()),
        last_modified: Some("Mon, 02 Nov 2026 10:00:00 GMT".to_owned()),
    };
    let web = server.web(Limits::default());
    assert_eq!(get(&web, &server.url, Some(&known)).unwrap(), Answer::NotModified);
    let asked = server.asked.lock().unwrap().clone();
    assert_eq!(asked[0].1["if-none-match"], "\"a\"");
    assert_eq!(asked[0].1["if-modified-since"], "Mon, 02 Nov 2026 10:00:00 GMT");

    // A 304 to an unconditional request is an error.
    assert!(matches!(server.get("/"), Err(FetchError::Status { status: 304, .. })));
}

#[test]
fn redirects_are_followed_a_few_times() {
    for status in [301, 302, 303, 307, 308] {
        let server = Server::start(move |path| match path {
            "/old" => redirect(status, "new"),
            _ => answer("200 OK", b"here"),
        });
        let document = found(server.get("/old"));
        assert_eq!(document.address, format!("{}/new", server.url), "{status}");
    }

    let server = Server::start(|_| redirect(301, "/again"));
    let error = server.get("/").unwrap_err();
    assert!(matches!(error, FetchError::Refused { .. }), "{error}");
    assert!(!error.may_pass(), "a loop does not pass by itself");
    assert_eq!(server.asked.lock().unwrap().len(), REDIRECTS_MAX + 1);
}

#[test]
fn a_private_address_is_refused_where_it_is_not_listed() {
    let server = Server::start(|_| answer("200 OK", b"secret"));
    let open = |address: &str| {
        let deadline = Instant::now() + Duration::from_secs(60);
        let limits = Limits::default();
        Web::new(address, Networks::default(), limits, deadline, CancellationToken::new(), None)
    };
    let port = server.url.rsplit(':').next().unwrap();
    // Each of these names the local machine, and the last is 127.0.0.1 as one number.
    for host in ["127.0.0.1", "localhost", "[::ffff:127.0.0.1]", "0.0.0.0", "2130706433"] {
        let address = format!("http://{host}:{port}/");
        let error = get(&open(&address), &address, None).unwrap_err();
        // A bare number may not resolve at all. If it does, the guard checks the result.
        assert!(
            matches!(error, FetchError::Refused { .. } | FetchError::Unreachable { .. }),
            "{error}"
        );
    }
    assert!(server.asked.lock().unwrap().is_empty(), "nothing was asked");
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
    assert_eq!(server.asked.lock().unwrap().len(), 3);
}

#[test]
fn an_answer_that_ends_early_is_an_error() {
    let server = Server::start(|path| match path {
        "/length" => {
            b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\nConnection: close\r\n\r\nhalf".into()
        }
        "/chunked" => b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n\
                        4\r\nhalf\r\n"
            .into(),
        "/gzip" => {
            let half = &gzip(&[7; 5_000])[..20];
            answer("200 OK\r\nContent-Encoding: gzip", half)
        }
        "/nothing" => Vec::new(),
        "/garbage" => b"\x16\x03\x01 this is not HTTP\r\n\r\nConnection: close\r\n".into(),
        _ => b"HTTP/1.1 200 OK\r\nContent-Len".into(),
    });
    let short = Limits { pause: Duration::from_millis(200), ..Limits::default() };
    for path in ["/length", "/chunked", "/gzip", "/nothing", "/garbage", "/head"] {
        let error = get(&server.web(short), &format!("{}{path}", server.url), None).unwrap_err();
        assert!(error.may_pass(), "{path}: {error}");
    }
}

#[test]
fn a_stalled_response_times_out() {
    let server = Server::start(|path| match path {
        "/body" => b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nhalf".into(),
        _ => b"HTTP/1.1 200 OK\r\n".into(),
    });
    let short = Limits { pause: Duration::from_millis(100), ..Limits::default() };
    for path in ["/body", "/head"] {
        let error = get(&server.web(short), &format!("{}{path}", server.url), None).unwrap_err();
        assert!(error.to_string().contains("the request timed out"), "{error}");
    }

    let total = Limits { document: Duration::from_millis(100), ..Limits::default() };
    let error = get(&server.web(total), &format!("{}/body", server.url), None).unwrap_err();
    assert!(error.to_string().contains("the request timed out"), "{error}");
}

#[test]
fn a_body_that_decompresses_beyond_the_limit_is_rejected() {
    let server = Server::start(|path| match path {
        "/bomb" => answer("200 OK\r\nContent-Encoding: gzip", &gzip(&vec![0; 50_000_000])),
        "/long" => answer("200 OK", &vec![b' '; BYTES_MAX + 1]),
        "/packed" => answer("200 OK\r\nContent-Encoding: gzip", &gzip(&vec![b'x'; BYTES_MAX])),
        _ => answer("200 OK\r\nContent-Encoding: br", b"brotli"),
    });
    for path in ["/bomb", "/long"] {
        assert!(matches!(server.get(path), Err(FetchError::TooLong { .. })), "{path}");
    }
    assert_eq!(found(server.get("/packed")).body.len(), BYTES_MAX);
    let error = server.get("/other").unwrap_err();
    assert!(error.to_string().contains("content encoding br"), "{error}");
}

#[test]
fn an_error_response_carries_its_retry_after() {
    let date = httpdate::fmt_http_date(SystemTime::now() + Duration::from_secs(3_000));
    let server = Server::start(move |path| match path {
        "/seconds" => answer("503 Later\r\nRetry-After: 120", b""),
        "/date" => answer(&format!("429 Later\r\nRetry-After: {date}"), b""),
        "/never" => answer("503 Later\r\nRetry-After: 99999999999", b""),
        _ => answer("404 Not Found\r\nRetry-After: soon", b"gone"),
    });
    let wait = |path: &str| server.get(path).unwrap_err().retry_after();
    assert_eq!(wait("/seconds"), Some(120));
    assert!(wait("/date").is_some_and(|wait| (2_900..=3_000).contains(&wait)));
    assert_eq!(wait("/never"), Some(RETRY_AFTER_MAX.as_secs()));
    let error = server.get("/gone").unwrap_err();
    assert_eq!(error.retry_after(), None);
    assert!(!error.may_pass(), "{error}");
}

#[test]
fn a_cancelled_run_sends_no_more_requests() {
    let server = Server::start(|_| answer("200 OK", b"here"));
    let web = server.web(Limits::default());
    web.stop.cancel();
    assert!(get(&web, &server.url, None).unwrap_err().to_string().contains("cancelled"));

    let mut web = server.web(Limits::default());
    web.deadline = Instant::now();
    assert!(get(&web, &server.url, None).is_err());
    assert!(server.asked.lock().unwrap().is_empty());
}

#[test]
fn iris_are_encoded_in_requests_and_redirects() {
    // The first redirect has raw UTF-8, and the second has a raw Latin-1 byte.
    let server = Server::start(|path| match path {
        "/%C3%A5%20r" => redirect(302, "/ä r?ö"),
        "/%C3%A4%20r?%C3%B6" => b"HTTP/1.1 302 Found\r\nLocation: /\xe5\r\nContent-Length: 0\r\n\
              Connection: close\r\n\r\n"
            .into(),
        "/%E5" => answer("200 OK\r\nContent-Encoding: UTF-8", b"here"),
        _ => answer("400 Bad Request", b""),
    });
    assert_eq!(found(server.get("/å r")).body, b"here");
}

#[test]
fn a_credential_goes_only_to_its_source() {
    let other = Server::start(|_| answer("200 OK", b"here"));
    let elsewhere = other.url.clone();
    let server = Server::start(move |path| match path {
        "/a" => redirect(302, "/b"),
        _ => redirect(302, &elsewhere),
    });
    let mut outbound = Outbound::default();
    let credential = |url: &str| Credential::new(url, None, Some("Bearer"), "secret").unwrap();
    outbound.credentials = Arc::new(vec![credential(&server.url), credential(&other.url)]);
    let web = || server.web(Limits::default()).with_outbound(&outbound);

    // Both fetches go to `/a`, `/b` and then the other server. Only the first is for a source.
    found(get(&web().for_source(), &format!("{}/a", server.url), None));
    found(get(&web(), &format!("{}/a", server.url), None));

    let sent = |server: &Server| -> Vec<bool> {
        let asked = server.asked.lock().unwrap();
        asked.iter().map(|(_, headers)| headers.contains_key("authorization")).collect()
    };
    assert_eq!(sent(&server), [true, true, false, false]);
    assert_eq!(sent(&other), [false, false]);
}

#[test]
fn a_rate_limited_source_is_asked_for_the_same_page_again() {
    let is_first = Mutex::new(true);
    let server = Server::start(move |_| {
        // Only the first request is refused.
        if core::mem::take(&mut *is_first.lock().unwrap()) {
            answer("429 Later\r\nRetry-After: 1", b"slow down")
        } else {
            answer("200 OK", b"here")
        }
    });
    let web = server.web(Limits::default()).for_source();
    assert_eq!(found(get(&web, &format!("{}/?page=31", server.url), None)).body, b"here");
    let asked = server.asked.lock().unwrap();
    assert_eq!(asked.iter().map(|(path, _)| path).collect::<Vec<_>>(), ["/?page=31"; 2]);
}

#[test]
fn cancelling_ends_a_pause() {
    let stop = CancellationToken::new();
    let cancel = stop.clone();
    let server = Server::start(move |_| {
        cancel.cancel();
        answer("429 Later\r\nRetry-After: 50", b"")
    });
    let web = Web { stop, ..server.web(Limits::default()).for_source() };
    let begun = Instant::now();
    assert!(get(&web, &server.url, None).unwrap_err().to_string().contains("cancelled"));
    assert!(begun.elapsed() < Duration::from_secs(50));
}

#[test]
fn a_proxy_that_wants_a_password_is_named_with_its_setting() {
    let proxy = Server::start(|_| answer("407 Login", b""));
    let server = Server::start(|_| answer("200 OK", b"here"));
    let mut outbound = Outbound::default();
    Arc::make_mut(&mut outbound.web).proxy = Some(dela_outbound::Proxy::parse(&proxy.url).unwrap());
    let web = server.web(Limits::default()).with_outbound(&outbound);
    let error = get(&web, &server.url, None).unwrap_err();
    assert!(error.to_string().contains("`outbound.proxy_credentials_file`"), "{error}");
    assert!(!error.may_pass() && error.hint().contains("delad config --check"));
    assert_eq!(proxy.asked.lock().unwrap()[0].0, format!("{}/", server.url));
    assert!(server.asked.lock().unwrap().is_empty());
}

/// Compresses bytes with gzip.
fn gzip(bytes: &[u8]) -> Vec<u8> {
    use flate2::Compression;
    use flate2::write::GzEncoder;
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    packed.write_all(bytes).unwrap();
    packed.finish().unwrap()
}
