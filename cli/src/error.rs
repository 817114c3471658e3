//! The CLI's error type, with its exit codes and hints.
//!
//! Invariant: every failure is converted to an [`Error`] once, either here or in a command that has
//! more context. Only [`Error::report`] prints it.

use std::io;
use std::path::Path;

use dela_catalogue::reading::Unreadable;
use dela_protocol::api::{Finding, Problem};
use dela_tables::Refusal;

use crate::client::from_message::{self, Cause};
use crate::client::{ClientError, TokenError};
use crate::output::{Output, localised};

/// The class of a failure, which determines the exit code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum ErrorKind {
    /// The node refused the request, or nothing was found.
    #[default]
    Refused,
    /// The command line or the configuration is invalid.
    Usage,
    /// No node can be reached.
    Unreachable,
    /// The reader of stdout closed the pipe. This counts as success, and nothing is printed.
    ClosedPipe,
}

impl ErrorKind {
    pub(crate) const fn exit_code(self) -> u8 {
        match self {
            Self::ClosedPipe => 0,
            Self::Refused => 1,
            Self::Usage => 2,
            Self::Unreachable => 3,
        }
    }
}

/// A failure to report to the user, with its location, findings and hints.
#[derive(Debug, Default)]
pub(crate) struct Error {
    pub(crate) kind: ErrorKind,
    /// Whether the node has no entry with the given name.
    pub(crate) is_not_found: bool,
    message: String,
    /// The location in a file: `catalogue.ttl:12`, or only the line until [`Self::in_file`] is
    /// called.
    place: Option<String>,
    /// The validation findings, which refer to `file`.
    findings: Box<[Finding]>,
    file: Option<Box<str>>,
    hints: Vec<String>,
    /// The type and the status of the node's response, if the node refused the request.
    response: Option<Box<(String, u16)>>,
}

impl Error {
    fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into(), ..Self::default() }
    }

    /// Creates an error for a request that was refused or found nothing (exit code 1).
    pub(crate) fn refused(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Refused, message)
    }

    /// Creates an error for a name that the node does not know (exit code 1).
    pub(crate) fn not_found(message: impl Into<String>) -> Self {
        Self { is_not_found: true, ..Self::refused(message) }
    }

    /// Creates an error for an invalid command line (exit code 2).
    pub(crate) fn usage(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Usage, message)
    }

    /// Creates the error for a local file that cannot be read.
    pub(crate) fn cannot_read(name: &str, error: &io::Error) -> Self {
        Self::refused(format!("{name} cannot be read: {error}"))
    }

    /// Converts a failure to save a download, which is either the node's or a write error. Only a
    /// write error gets `hint`.
    pub(crate) fn cannot_save(path: &Path, error: io::Error, hint: &str) -> Self {
        match error.downcast::<ClientError>() {
            Ok(node_error) => node_error.into(),
            Err(error) => {
                Self::refused(format!("{} cannot be written: {error}", path.display())).hint(hint)
            }
        }
    }

    /// Converts the reason why a table or schema in the file `name` was rejected.
    pub(crate) fn from_refusal(name: &str, refusal: &Refusal, language: &str) -> Self {
        let hint = refusal.hint.as_ref().map(|hint| localised(hint, language));
        Self::refused(format!("{name}: {}", localised(&refusal.message, language))).hints(hint)
    }

    /// Converts a client error. A missing route means that the node is too old to `action`.
    pub(crate) fn or_too_old(error: ClientError, action: &str) -> Self {
        if !from_message::older_node_lacks_route(&error) {
            return error.into();
        }
        Self::refused(format!("this node is too old to {action}"))
            .hint("upgrade the node; `dela status` shows its version")
    }

    /// Converts a client error that has a specific cause.
    fn from_cause(cause: Cause, message: String) -> Self {
        let hint = match cause {
            Cause::Tls => {
                "check the URL and the server's certificate; to trust your organisation's \
                 certificate authority, use `--ca-file FILE` or DELA_CA_FILE"
            }
            Cause::Proxy => {
                "check the proxy in https_proxy or http_proxy, which has the form \
                 http://user:password@host:port, or list the node's host in no_proxy"
            }
            Cause::RequestTooLarge => {
                "a reverse proxy in front of the node probably limits the size of requests; \
                 for nginx, its operator must raise `client_max_body_size`"
            }
            Cause::Moved(id) => {
                return Self::refused("the dataset has been handed over to another agency")
                    .hint(format!("its id is now {id}"));
            }
        };
        Self::new(ErrorKind::Unreachable, message).hint(hint)
    }

    /// Returns what went wrong, without the hints.
    pub(crate) fn message(&self) -> &str {
        &self.message
    }

    /// Adds any number of hints.
    pub(crate) fn hints(mut self, hints: impl IntoIterator<Item = String>) -> Self {
        self.hints.extend(hints);
        self
    }

    /// Adds a hint on how to proceed.
    #[must_use]
    pub(crate) fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }

    /// Removes the hints, for output that must fit on one line.
    #[must_use]
    pub(crate) fn without_hints(mut self) -> Self {
        self.hints.clear();
        self
    }

    /// Attaches validation findings.
    #[must_use]
    pub(crate) fn with_findings(mut self, findings: Vec<Finding>) -> Self {
        self.findings = findings.into_boxed_slice();
        self
    }

    /// Names the file that the error concerns, and prefixes the line number with it, if there is
    /// one.
    #[must_use]
    pub(crate) fn in_file(mut self, name: &str) -> Self {
        self.file = Some(name.into());
        self.place = self.place.map(|line| format!("{name}:{line}"));
        self
    }

    /// Returns the error as a problem of the HTTP API. One that the node did not send has no status.
    pub(crate) fn to_json(&self) -> String {
        let (problem_type, status) = match self.response.as_deref() {
            Some((problem_type, status)) => (problem_type.as_str(), Some(status)),
            None => (self.local_problem_type(), None),
        };
        let problem = serde_json::json!({
            "type": problem_type,
            "status": status,
            "detail": self.message,
            "hint": self.hints.join("; "),
            "place": self.place,
            "findings": self.findings,
        });
        crate::output::escape_json(&problem.to_string()).to_string()
    }

    /// Returns the problem type of an error that the node did not send.
    const fn local_problem_type(&self) -> &'static str {
        match self.kind {
            ErrorKind::Usage => "/problems/usage",
            ErrorKind::Unreachable => "/problems/unreachable",
            _ if self.is_not_found => "/problems/not-found",
            _ => "/problems/refused",
        }
    }

    /// Prints the error to stderr.
    pub(crate) fn report(&self, output: &mut Output) {
        if self.kind == ErrorKind::ClosedPipe {
            return;
        }
        if output.has_json_errors() {
            return output.error_json(&self.to_json());
        }

        // An inventory's errors follow a summary, one on each line.
        let (summary, details) = self.message.split_once(":\n").unwrap_or((&self.message, ""));
        output.error(summary);
        for line in details.lines() {
            output.detail(line);
        }
        if let Some(place) = &self.place {
            let names_file = place.contains(':');
            let place = if names_file { place.clone() } else { format!("line {place}") };
            output.detail(&format!("at {place}"));
        }

        for finding in &self.findings {
            self.print_finding(finding, output);
        }
        for hint in &self.hints {
            output.hint(hint);
        }
    }

    fn print_finding(&self, finding: &Finding, output: &mut Output) {
        let place = match (&self.file, finding.line) {
            (Some(file), Some(line)) => format!("{file}:{line}: "),
            (None, Some(line)) => format!("line {line}: "),
            (_, None) => String::new(),
        };
        output.detail(&format!("{place}{} [{}]", finding.message, finding.rule));

        let details = [
            ("about", finding.subject.as_str()),
            ("where", finding.path.as_deref().unwrap_or_default()),
            ("why", &finding.why),
            ("remedy", &finding.remedy),
        ];
        for (label, text) in details {
            if !text.is_empty() {
                output.detail(&format!("{label}: {text}"));
            }
        }
    }
}

impl From<ClientError> for Error {
    fn from(error: ClientError) -> Self {
        let message = error.to_string();
        if let Some(cause) = from_message::cause(&error) {
            return Self::from_cause(cause, message);
        }

        let unreachable = |hint| Self::new(ErrorKind::Unreachable, &message).hint(hint);
        match error {
            ClientError::Address(_) => Self::usage(message).hint(SELECT_NODE_HINT),
            ClientError::Unreachable { .. } => {
                unreachable("start a node with `delad`, or several with `dela-testnet up`")
                    .hint("select another node with `--node URL` or DELA_NODE")
            }
            ClientError::NotANode { .. } => unreachable(SELECT_NODE_HINT),
            ClientError::BrokenOff { .. } => unreachable(
                "check with `dela status` that the node is still running, then try again",
            ),
            ClientError::Unknown { .. } => Self::refused(message).hint(
                "use the same version of dela as the node; compare `dela status` with \
                 `dela --version`",
            ),
            ClientError::Refused { problem, token_from } => {
                Self::from_problem(*problem, token_from)
            }
            ClientError::Token(error) => {
                let hint = match error {
                    TokenError::Unreadable { .. } => {
                        "run dela as the user who runs the node, or pass a readable copy of the \
                         token with `--token-file FILE`"
                    }
                    TokenError::NotAToken { .. } => {
                        "the token is in the file `token` in the node's data folder; pass it with \
                         `--token-file FILE`"
                    }
                    TokenError::NotGiven { .. } => {
                        "get a token from the node's operator, and save it with `dela login` or pass it with \
                         `--token-file FILE` or DELA_TOKEN_FILE"
                    }
                    TokenError::NotFound { .. } => {
                        "pass the node's data folder with `--data DIR`, or the token with \
                         `--token-file FILE`"
                    }
                };
                Self::usage(message).hint(hint)
            }
        }
    }
}

const SELECT_NODE_HINT: &str = "select the node with `--node URL` or DELA_NODE; by default a node \
    listens at http://127.0.0.1:4800";

impl Error {
    /// Converts a catalogue parsing error.
    pub(crate) fn unreadable(error: Unreadable) -> Self {
        let mut converted = Self::refused(error.message);
        converted.place = error.line.map(|line| line.to_string());
        if error.hint.is_empty() { converted } else { converted.hint(error.hint) }
    }

    /// Converts the node's error response.
    fn from_problem(problem: Problem, token_from: Option<String>) -> Self {
        let Problem { problem_type, status, detail, hint, line, findings, .. } = problem;
        let mut error = Self::refused(detail).with_findings(findings);
        error.place = line.map(|line| line.to_string());
        // A problem type is a path such as `/problems/not-found`.
        let kind = problem_type.rsplit('/').next().unwrap_or_default();
        error.is_not_found = kind == "not-found";
        error.response = Some(Box::new((problem_type.clone(), status)));

        // The node's own hint refers to HTTP parameters, so hints about flags replace it.
        let has_privacy_finding =
            error.findings.iter().any(|finding| finding.rule == "file-content");
        match (kind, token_from) {
            ("unauthorized", Some(token_origin)) => error
                .hint(format!("the token that was sent is from {token_origin}"))
                .hint("pass this node's token with `--token-file FILE` or `--data DIR`"),
            ("shrink", _) => error
                .hint("if the file is complete, import it again with `--allow-shrink`")
                .hint("`--dry-run --allow-shrink` lists what would be withdrawn"),
            ("faulty", _) if has_privacy_finding => {
                error.hint(
                    "nothing was shared; correct the file, or share it as it is with `--force`",
                ).hint("`--mask COLUMNS` masks the name and the number in each row that has an identity number")
            }
            ("faulty", _) => error
                .hint("nothing was changed; fix the errors, which `dela check FILE` lists in full")
                .hint("omit `--strict` to publish despite the errors"),
            ("unsupported-media-type", _) => error.hint(
                "specify the format with `--format`: turtle, rdf-xml, json-ld, n-triples, n-quads \
                 or trig",
            ),
            _ => error.hints(hint),
        }
    }
}

/// Converts a failure to copy data to stdout. It is either the node's, wrapped in the I/O error, or
/// a write error.
impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        if error.kind() == io::ErrorKind::BrokenPipe {
            return Self::new(ErrorKind::ClosedPipe, "");
        }
        let error = match error.downcast::<ClientError>() {
            Ok(node_error) => return node_error.into(),
            Err(error) => error,
        };
        Self::refused(format!("the output cannot be written: {error}"))
            .hint("check whether the disk is full")
    }
}
