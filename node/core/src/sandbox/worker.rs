//! The sandboxed worker process, which parses one document, or all documents from one URL, and
//! exits.
//!
//! Invariant: it drops the privileges that it does not need before it reads any untrusted input,
//! and it holds no secrets.

use core::cell::RefCell;
use std::io::{self, BufWriter, Read as _, StdinLock, StdoutLock, Write as _};
use std::process::ExitCode;

use dela_catalogue::fetch::{Answer, Document, Fetch, FetchError, Request};
use dela_catalogue::reading::{self, Place, Task};
use dela_os::subprocess::{EXIT_PANICKED, confine};

use super::frame;
use super::frame::{Answered, Kind, Wanted};

/// Does what a reader is started for.
pub fn serve() -> ExitCode {
    std::panic::set_hook(Box::new(end));
    // Whoever asked is gone, or says what makes no sense: there is nobody to tell.
    Pipes::new().serve().map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}

/// Ends the process before a panic aborts it, so that a bug is told from a stack
/// that is full.
#[expect(clippy::exit, reason = "a panic must not look like another death")]
pub(super) fn end(panic: &std::panic::PanicHookInfo<'_>) {
    drop(writeln!(io::stderr(), "{panic}"));
    std::process::exit(i32::from(EXIT_PANICKED));
}

/// The reader's end of the pipes.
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
        // The node's own words.
        let task: Task = serde_json::from_slice(&self.hear(Kind::Task)?)?;
        confine(super::limits(&task))?;
        let file = match task.place {
            Place::File { .. } => self.hear(Kind::Body)?,
            Place::Address { .. } => Vec::new(),
        };
        let web = Asking(RefCell::new(self));
        let read = reading::read(&task, &file, &web);
        let Asking(pipes) = web;
        let mut pipes = pipes.into_inner();
        match read {
            Ok(None) => pipes.send(Kind::Unchanged, &[])?,
            Ok(Some(reading)) => {
                for statement in &reading.statements {
                    let body = [&[statement.kind.number()], statement.body.as_slice()].concat();
                    pipes.send(Kind::Statement, &body)?;
                }
                pipes.send(Kind::Done, &serde_json::to_vec(&reading.account)?)?;
            }
            Err(error) => pipes.send(Kind::Unreadable, &serde_json::to_vec(&error)?)?,
        }
        pipes.to.flush()
    }

    fn send(&mut self, kind: Kind, body: &[u8]) -> io::Result<()> {
        self.to.write_all(&frame::header(kind, body))?;
        self.to.write_all(body)
    }

    fn hear(&mut self, expected: Kind) -> io::Result<Vec<u8>> {
        let mut header = [0; frame::HEADER_BYTES];
        self.from.read_exact(&mut header)?;
        match frame::read_header(header) {
            Some((kind, length)) if kind == expected => {
                let mut body = vec![0; length];
                self.from.read_exact(&mut body)?;
                Ok(body)
            }
            _ => Err(io::ErrorKind::InvalidData.into()),
        }
    }

    fn ask(
        &mut self,
        request: &Request<'_>,
    ) -> io::Result<Result<(Answer, Vec<String>), FetchError>> {
        let wanted = Wanted {
            address: request.address.to_owned(),
            accept: request.accept.to_owned(),
            bytes_max: request.bytes_max,
            known: request.known.cloned(),
        };
        self.send(Kind::Want, &serde_json::to_vec(&wanted)?)?;
        self.to.flush()?;
        Ok(match serde_json::from_slice(&self.hear(Kind::Answer)?)? {
            Answered::NotModified => Ok((Answer::NotModified, Vec::new())),
            Answered::Failed(error) => Err(error),
            Answered::Found(document, links) => {
                Ok((Answer::Found(Document { body: self.hear(Kind::Body)?, ..document }), links))
            }
        })
    }
}

/// The web, as the node lets a reader see it.
struct Asking(RefCell<Pipes>);

impl Fetch for Asking {
    fn get(&self, request: &Request<'_>) -> Result<Answer, FetchError> {
        Ok(self.get_with_links(request)?.0)
    }

    fn get_with_links(&self, request: &Request<'_>) -> Result<(Answer, Vec<String>), FetchError> {
        let answered = self.0.borrow_mut().ask(request);
        answered.unwrap_or_else(|error| {
            Err(FetchError::Unreachable {
                address: request.address.to_owned(),
                reason: error.to_string(),
            })
        })
    }
}
