//! The sandboxed worker process, which parses one document, or all documents from one URL, and
//! exits.
//!
//! Invariant: it drops the privileges that it does not need before it reads any untrusted input,
//! and it holds no secrets.

use core::cell::RefCell;
use std::io::{self, BufWriter, StdinLock, StdoutLock, Write as _};
use std::process::ExitCode;

use dela_catalogue::fetch::{Answer, Document, Fetch, FetchError, Request};
use dela_catalogue::reading::{self, Place, Task};
use dela_os::subprocess::{EXIT_PANICKED, confine};

use super::frame;
use super::frame::{FetchRequest, FetchResponse, FrameKind};

/// Runs the worker that parses catalogues.
pub fn serve() -> ExitCode {
    std::panic::set_hook(Box::new(exit_on_panic));
    // An error means that the node is gone or broke the protocol, so it cannot be reported.
    Pipes::new().serve().map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}

/// The panic hook. Exits with its own code before the panic aborts, so that the node can
/// distinguish a bug from a stack overflow.
#[expect(clippy::exit, reason = "a panic needs its own exit code")]
pub(super) fn exit_on_panic(panic: &std::panic::PanicHookInfo<'_>) {
    drop(writeln!(io::stderr(), "{panic}"));
    std::process::exit(i32::from(EXIT_PANICKED));
}

/// The worker's end of the pipes.
struct Pipes {
    from: StdinLock<'static>,
    to: BufWriter<StdoutLock<'static>>,
}

impl Pipes {
    fn new() -> Self {
        Self {
            from: io::stdin().lock(),
            to: BufWriter::with_capacity(super::PIPE_BYTES, io::stdout().lock()),
        }
    }

    fn serve(mut self) -> io::Result<()> {
        // The task comes from the node, so it is safe to parse before confinement.
        let task: Task = serde_json::from_slice(&self.receive(FrameKind::Task)?)?;
        confine(super::limits(&task))?;
        let file = match task.place {
            Place::File { .. } => self.receive(FrameKind::Body)?,
            Place::Address { .. } => Vec::new(),
        };

        let web = ProxiedWeb(RefCell::new(self));
        let read = reading::read_skipping(&task, &file, &web);
        let ProxiedWeb(pipes) = web;
        let mut pipes = pipes.into_inner();

        match read {
            Ok(None) => pipes.send(FrameKind::Unchanged, &[])?,
            Ok(Some(reading)) => {
                for statement in &reading.statements {
                    let body = [&[statement.kind.number()], statement.body.as_slice()].concat();
                    pipes.send(FrameKind::Statement, &body)?;
                }
                pipes.send(FrameKind::Done, &serde_json::to_vec(&reading.account)?)?;
            }
            Err(error) => pipes.send(FrameKind::Unreadable, &serde_json::to_vec(&error)?)?,
        }
        pipes.to.flush()
    }

    fn send(&mut self, kind: FrameKind, body: &[u8]) -> io::Result<()> {
        frame::send(&mut self.to, kind, body)
    }

    fn receive(&mut self, expected: FrameKind) -> io::Result<Vec<u8>> {
        match frame::receive(&mut self.from)? {
            (kind, body) if kind == expected => Ok(body),
            _ => Err(io::ErrorKind::InvalidData.into()),
        }
    }

    fn fetch_through_node(
        &mut self,
        request: &Request<'_>,
    ) -> io::Result<Result<(Answer, Vec<String>), FetchError>> {
        let forwarded = FetchRequest {
            address: request.address.to_owned(),
            accept: request.accept.to_owned(),
            bytes_max: request.bytes_max,
            known: request.known.cloned(),
        };
        self.send(FrameKind::Want, &serde_json::to_vec(&forwarded)?)?;
        self.to.flush()?;
        Ok(match serde_json::from_slice(&self.receive(FrameKind::Answer)?)? {
            FetchResponse::NotModified => Ok((Answer::NotModified, Vec::new())),
            FetchResponse::Failed(error) => Err(error),
            FetchResponse::Found(document, links) => Ok((
                Answer::Found(Document { body: self.receive(FrameKind::Body)?, ..document }),
                links,
            )),
        })
    }
}

/// An HTTP client that forwards the worker's requests to the node.
struct ProxiedWeb(RefCell<Pipes>);

impl Fetch for ProxiedWeb {
    fn get(&self, request: &Request<'_>) -> Result<Answer, FetchError> {
        Ok(self.get_with_links(request)?.0)
    }

    fn get_with_links(&self, request: &Request<'_>) -> Result<(Answer, Vec<String>), FetchError> {
        let answered = self.0.borrow_mut().fetch_through_node(request);
        answered.unwrap_or_else(|error| {
            Err(FetchError::Unreachable {
                address: request.address.to_owned(),
                reason: error.to_string(),
            })
        })
    }
}
