//! Requests to one node. Responses stay untyped, so that the test also runs against other releases.

use std::fmt;
use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};
use ureq::Agent;
use ureq::http::Request;

use crate::cluster::Member;

/// The most characters of a response in a message.
const QUOTED_CHARS_MAX: usize = 400;

/// The most redirects of one request: to a successor, to its successor, and from a file to its table.
const REDIRECTS_MAX: usize = 3;

/// The HTTP server of a node.
#[derive(Debug)]
pub struct Api {
    node: &'static str,
    pub url: String,
    token_file: PathBuf,
    agent: Agent,
    patience: Duration,
}

/// A response with any status.
#[derive(Debug)]
pub struct Response {
    request: String,
    pub status: u16,
    pub location: Option<String>,
    pub body: Vec<u8>,
}

impl Api {
    pub(super) fn new(node: &'static str, member: &Member, patience: Duration) -> Self {
        let config = Agent::config_builder()
            .proxy(None)
            .http_status_as_error(false)
            .max_redirects(0)
            .max_redirects_will_error(false)
            // A node may have restarted since the last request.
            .max_idle_connections(0)
            .timeout_global(Some(patience.max(crate::cluster::PATIENCE)));
        Self {
            node,
            url: member.http.clone(),
            token_file: member.data.join("token"),
            agent: config.build().into(),
            patience,
        }
    }

    /// Returns the API of a copy of this node, which has another address and data folder.
    pub(super) fn of_copy(&self, url: String, data: &std::path::Path) -> Self {
        Self { url, token_file: data.join("token"), agent: self.agent.clone(), ..*self }
    }

    /// Sends a visitor's request, and follows redirects within the node.
    pub fn get(&self, path: &str) -> anyhow::Result<Response> {
        let mut response = self.send("GET", path, &[], b"")?;
        for _ in 0..REDIRECTS_MAX {
            let location = response.location.as_deref().map(|url| self.path_of(url));
            let Some(path) = location.filter(|path| path.starts_with('/')) else { break };
            response = self.send("GET", path, &[], b"")?;
        }
        Ok(response)
    }

    /// Returns the path of one of this node's URLs.
    pub fn path_of<'a>(&self, url: &'a str) -> &'a str {
        url.strip_prefix(&self.url).unwrap_or(url)
    }

    /// Calls a tool as an assistant does, and returns its result.
    pub fn call_tool(&self, name: &str, arguments: &Value) -> anyhow::Result<Value> {
        let params = json!({"name": name, "arguments": arguments});
        let call = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params});
        let headers = [
            ("content-type", "application/json"),
            ("accept", "application/json, text/event-stream"),
        ];
        let response = self.send("POST", "/mcp", &headers, call.to_string().as_bytes())?;
        let mut reply = response.json()?;
        ensure!(reply["result"]["isError"] != true, "{response}");
        Ok(reply["result"]["structuredContent"]["untrusted_data"].take())
    }

    /// Returns the JSON at a path, as staff see it.
    pub fn read(&self, path: &str) -> anyhow::Result<Value> {
        self.send_as_staff("GET", path, "application/json", b"")?.json()
    }

    /// Makes a change with a JSON body, or with none if it is `null`.
    pub(super) fn change(&self, method: &str, path: &str, body: &Value) -> anyhow::Result<Value> {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        self.send_patiently(method, path, "application/json", body.as_bytes())?.json()
    }

    /// Repeats a request of staff while the node is temporarily unavailable, as a script would.
    pub(super) fn send_patiently(
        &self,
        method: &str,
        path: &str,
        media_type: &str,
        body: &[u8],
    ) -> anyhow::Result<Response> {
        super::poll(self.patience, || {
            let response = self.send_as_staff(method, path, media_type, body)?;
            ensure!(response.status != 503, "{response}");
            Ok(response)
        })
    }

    pub(super) fn send_as_staff(
        &self,
        method: &str,
        path: &str,
        media_type: &str,
        body: &[u8],
    ) -> anyhow::Result<Response> {
        let token = fs::read_to_string(&self.token_file).context("could not read the token")?;
        let bearer = format!("Bearer {}", token.trim());
        self.send(method, path, &[("authorization", &bearer), ("content-type", media_type)], body)
    }

    pub(super) fn send(
        &self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> anyhow::Result<Response> {
        let label = format!("{method} {path} at {}", self.node);
        let mut request = Request::builder().method(method).uri(format!("{}{path}", self.url));
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let mut response = self.agent.run(request.body(body)?).with_context(|| label.clone())?;
        let location = response.headers().get("location").and_then(|value| value.to_str().ok());
        Ok(Response {
            status: response.status().as_u16(),
            location: location.map(str::to_owned),
            body: response.body_mut().read_to_vec().with_context(|| label.clone())?,
            request: label,
        })
    }
}

impl Response {
    pub const fn is_success(&self) -> bool {
        self.status < 300
    }

    /// Returns the body of a successful response, which is `null` if it is empty.
    pub fn json(&self) -> anyhow::Result<Value> {
        ensure!(self.is_success(), "{self}");
        if self.body.is_empty() {
            return Ok(Value::Null);
        }
        serde_json::from_slice(&self.body).with_context(|| self.to_string())
    }
}

impl fmt::Display for Response {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let body = String::from_utf8_lossy(&self.body).replace('\n', " ");
        write!(formatter, "{} gives {}: {body:.QUOTED_CHARS_MAX$}", self.request, self.status)
    }
}

/// Returns the items of a list. The API omits empty lists.
pub fn items(list: &Value) -> &[Value] {
    list.as_array().map_or_default(Vec::as_slice)
}

/// Returns a string, or an empty one for any other value.
pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
