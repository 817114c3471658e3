//! The descriptions of the datasets, and the sources from which the nodes harvest some of them.

use std::collections::BTreeMap;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};

use super::{Step, System, items, text};
use crate::model::operation::NODES;

pub(super) const SPECIFICATION: &str = "https://specifications.example/grants";

/// A word in every title, by which a search finds all datasets.
pub const TITLE_WORD: &str = "Provdata";

/// Returns the title with a serial number.
pub fn title(serial: usize) -> String {
    format!("{TITLE_WORD} {serial}")
}

/// Returns a dataset as Turtle. `more` has further properties, each followed by a semicolon.
pub(super) fn describe(node: usize, name: &str, serial: usize, more: &str) -> String {
    format!(
        "@prefix dct: <http://purl.org/dc/terms/> .\n\
         <https://{}.example/{name}> a <http://www.w3.org/ns/dcat#Dataset> ; {more}\n\
         dct:title \"{}\"@sv ; dct:description \"Ett prov.\"@sv .\n",
        NODES[node],
        title(serial)
    )
}

type Documents = Mutex<BTreeMap<String, String>>;

/// A web server on loopback with one catalogue for each node. Dropping it stops it.
#[derive(Debug)]
pub(super) struct CatalogueServer {
    address: SocketAddr,
    documents: Arc<Documents>,
}

impl CatalogueServer {
    pub(super) fn start() -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let server = Self { address: listener.local_addr()?, documents: Arc::default() };
        let documents = Arc::downgrade(&server.documents);
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let Some(documents) = documents.upgrade() else { break };
                // A node that is killed during a request closes its connection.
                respond(&stream, &documents).ok();
            }
        });
        Ok(server)
    }

    /// Replaces a node's catalogue, and returns its URL.
    fn serve(&self, node: usize, catalogue: String) -> String {
        let path = format!("/{}.ttl", NODES[node]);
        let url = format!("http://{}{path}", self.address);
        self.documents.lock().unwrap_or_else(PoisonError::into_inner).insert(path, catalogue);
        url
    }
}

impl Drop for CatalogueServer {
    fn drop(&mut self) {
        // The thread ends at its first connection after the documents are gone.
        self.documents = Arc::default();
        TcpStream::connect(self.address).ok();
    }
}

fn respond(mut stream: &TcpStream, documents: &Documents) -> io::Result<()> {
    let lines = BufReader::new(stream).lines().map_while(Result::ok);
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    let path = head.first().and_then(|line| line.split(' ').nth(1)).unwrap_or_default();
    let document = documents.lock().unwrap_or_else(PoisonError::into_inner).get(path).cloned();
    let status = if document.is_some() { "200 OK" } else { "404 Not Found" };
    let body = document.unwrap_or_default();
    write!(
        stream,
        "HTTP/1.1 {status}\r\nContent-Type: text/turtle\r\nContent-Length: {}\r\n\
         Connection: close\r\n\r\n{body}",
        body.len()
    )
}

impl System {
    pub(super) fn harvest(&self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        let api = &self.apis[node];
        self.wait_until_ready(node)?;
        let url = self.catalogues.serve(node, describe(node, "harvested", step.after.serial, ""));
        if step.before.nodes[node].local.source.is_none() {
            api.change("POST", "/api/v1/sources", &json!({"address": url, "every_minutes": 60}))?;
        }
        let source = self.source_path(node)?;
        api.change("PATCH", &source, &json!({"paused": false}))?;
        // A request is refused while a scheduled harvest runs.
        self.wait(|| {
            let report = api.change("POST", &format!("{source}/run"), &Value::Null)?;
            ensure!(report["source"]["state"] == "in_step", "the harvest failed: {report}");
            Ok(())
        })
    }

    pub(super) fn drop_source(&self, node: usize) -> anyhow::Result<()> {
        let api = &self.apis[node];
        self.wait_until_ready(node)?;
        api.change("DELETE", &self.source_path(node)?, &Value::Null)?;
        let dataset = format!("/api/v1/datasets/https%3A%2F%2F{}.example%2Fharvested", NODES[node]);
        api.change("DELETE", &dataset, &Value::Null).map(drop)
    }

    fn source_path(&self, node: usize) -> anyhow::Result<String> {
        let list = self.apis[node].read("/api/v1/sources")?;
        let source = items(&list["sources"]).first().context("the source is gone")?;
        Ok(format!("/api/v1/sources/{}", text(&source["id"])))
    }
}
