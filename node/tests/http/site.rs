//! A mock web server with scripted responses and failures.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;

/// A mock server on loopback, which runs until the test ends.
pub(crate) struct Site {
    pub(crate) url: String,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    answers: BTreeMap<String, Answer>,
    asked: Vec<String>,
}

#[derive(Clone)]
struct Answer {
    bytes: Vec<u8>,
    etag: Option<String>,
    /// Whether the connection is held open afterwards.
    stalls: bool,
}

impl Site {
    /// Starts a server without any routes.
    pub(crate) fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let state = Arc::new(Mutex::new(State::default()));
        let shared = Arc::clone(&state);
        thread::spawn(move || {
            for stream in listener.incoming().map_while(Result::ok) {
                let state = Arc::clone(&shared);
                thread::spawn(move || answer(stream, &state));
            }
        });
        Self { url, state }
    }

    /// Returns the URL of a path.
    pub(crate) fn address(&self, path: &str) -> String {
        format!("{}{path}", self.url)
    }

    /// Serves a document with an `ETag` derived from its bytes. The query `?*` matches any query.
    pub(crate) fn serve(&self, path: &str, media_type: &str, body: impl AsRef<[u8]>) {
        let body = body.as_ref();
        let etag = format!("\"{}\"", etag_of(body));
        let head = format!(
            "HTTP/1.1 200 OK\r\nContent-Type: {media_type}\r\nETag: {etag}\r\n\
             Content-Length: {}\r\nConnection: close\r\n\r\n",
            body.len()
        );
        let bytes = [head.as_bytes(), body].concat();
        self.set(path, Answer { bytes, etag: Some(etag), stalls: false });
    }

    /// Serves these raw bytes, and then closes the connection or, if `stalls`, keeps it open.
    pub(crate) fn raw(&self, path: &str, bytes: impl Into<Vec<u8>>, stalls: bool) {
        self.set(path, Answer { bytes: bytes.into(), etag: None, stalls });
    }

    /// Responds with a head that announces a body, which never comes.
    pub(crate) fn stall_before_body(&self, path: &str) {
        self.raw(path, "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", true);
    }

    /// Serves these raw bytes, and then closes the connection.
    pub(crate) fn send_and_close(&self, path: &str, bytes: impl Into<Vec<u8>>) {
        self.raw(path, bytes, false);
    }

    /// Waits until a path has been requested this many times in all.
    pub(crate) async fn wait_for_requests(&self, path: &str, count: usize) {
        while self.asked(path) < count {
            tokio::task::yield_now().await;
        }
    }

    fn set(&self, path: &str, answer: Answer) {
        self.state.lock().unwrap().answers.insert(path.to_owned(), answer);
    }

    /// Returns the number of requests for a path.
    pub(crate) fn asked(&self, path: &str) -> usize {
        self.state.lock().unwrap().asked.iter().filter(|asked| *asked == path).count()
    }
}

/// Returns an `ETag` value for these bytes. Any hash will do.
fn etag_of(bytes: &[u8]) -> String {
    use std::hash::{DefaultHasher, Hash as _, Hasher as _};
    let mut hasher = DefaultHasher::new();
    bytes.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

fn answer(mut stream: TcpStream, state: &Mutex<State>) {
    let mut lines = BufReader::new(stream.try_clone().unwrap()).lines();
    let Some(Ok(first)) = lines.next() else { return };
    let path = first.split(' ').nth(1).unwrap_or_default().to_owned();
    let head: Vec<String> =
        lines.map_while(|line| line.ok().filter(|line| !line.is_empty())).collect();
    let known = head.iter().find_map(|line| {
        let (name, value) = line.split_once(':')?;
        name.eq_ignore_ascii_case("if-none-match").then(|| value.trim().to_owned())
    });

    let found = {
        let mut state = state.lock().unwrap();
        state.asked.push(path.clone());
        let any_query = path.split_once('?').map(|(base, _)| format!("{base}?*"));
        state.answers.get(&path).or_else(|| state.answers.get(&any_query?)).cloned()
    };

    let same = |found: &Answer| found.etag.is_some() && found.etag == known;
    let bytes = match &found {
        Some(found) if same(found) => {
            b"HTTP/1.1 304 Not Modified\r\nConnection: close\r\n\r\n".to_vec()
        }
        Some(found) => found.bytes.clone(),
        None => {
            b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".to_vec()
        }
    };

    // The client may have disconnected.
    drop(stream.write_all(&bytes));
    if found.is_some_and(|found| found.stalls) {
        drop(stream.read(&mut [0; 1]));
    }
}
