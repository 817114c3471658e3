//! A small web server on loopback, which stands in for an organisation's own site.

use std::collections::BTreeMap;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

/// The response at one path.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Page {
    /// Its status code.
    pub status: u16,
    /// How long the server waits before it responds.
    pub delay: Duration,
    media_type: &'static str,
    body: Arc<[u8]>,
}

impl Page {
    /// Creates a successful response.
    pub fn new(media_type: &'static str, body: impl AsRef<[u8]>) -> Self {
        Self { status: 200, delay: Duration::ZERO, media_type, body: body.as_ref().into() }
    }

    /// Creates an empty response with this status.
    pub fn failure(status: u16) -> Self {
        Self { status, ..Self::new("text/plain", "") }
    }
}

type Pages = Mutex<BTreeMap<String, Page>>;

fn lock(pages: &Pages) -> MutexGuard<'_, BTreeMap<String, Page>> {
    pages.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The server. Dropping it stops it.
#[derive(Debug)]
pub struct WebServer {
    address: SocketAddr,
    pages: Arc<Pages>,
}

impl WebServer {
    /// Starts a server without pages on this port, or on a free one if it is 0.
    pub fn start(port: u16) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
        let server = Self { address: listener.local_addr()?, pages: Arc::default() };
        let pages = Arc::downgrade(&server.pages);
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let Some(pages) = pages.upgrade() else { break };
                // A node that is killed during a request closes its connection.
                thread::spawn(move || respond(&stream, pages).ok());
            }
        });
        Ok(server)
    }

    /// Returns its port.
    pub const fn port(&self) -> u16 {
        self.address.port()
    }

    /// Returns the URL of a path.
    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }

    /// Sets the response at a path, and returns its URL. Other paths have status 404.
    pub fn serve(&self, path: &str, page: Page) -> String {
        lock(&self.pages).insert(path.to_owned(), page);
        self.url(path)
    }
}

impl Drop for WebServer {
    fn drop(&mut self) {
        // The thread ends at its first connection after the pages are gone.
        self.pages = Arc::default();
        TcpStream::connect(self.address).ok();
    }
}

fn respond(mut stream: &TcpStream, pages: Arc<Pages>) -> io::Result<()> {
    let lines = BufReader::new(stream).lines().map_while(Result::ok);
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    let path = head.first().and_then(|line| line.split(' ').nth(1)).unwrap_or_default();
    let page = lock(&pages).get(path).cloned().unwrap_or_else(|| Page::failure(404));
    drop(pages);

    thread::sleep(page.delay);
    write!(
        stream,
        "HTTP/1.1 {} Status\r\nContent-Type: {}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n",
        page.status,
        page.media_type,
        page.body.len()
    )?;
    stream.write_all(&page.body)
}
