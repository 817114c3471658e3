//! Fetches a link and classifies the result as a file, a table behind an API, or other content.
//!
//! Invariants: a download is complete and on disk before it is inspected. Responses from statistics
//! servers are parsed in a sandboxed worker, like files.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::sync::Arc;
use std::time::Duration;

use dela_catalogue::fetch::{Answer, FetchError, Request, Validators};
use dela_catalogue::vocabulary::TableAddresses;
use dela_files::{Draft, Files, Received};
use dela_tables::pxweb::{ANSWER_BYTES_MAX, METADATA_BYTES_MAX};

use crate::fetch::Web;
use crate::sandbox::{Sandbox, StatisticsTask, on_thread};

/// How many numbers are asked of a table, and how many where its server finds that too many:
/// Statistics Sweden gives out 100,000 at a time, and a server that was set up and left alone
/// 10,000 or 1,000.
const CELLS_MAX: [u64; 3] = [100_000, 10_000, 1_000];

/// How much of a file tells that it is a web page.
const BEGINNING_BYTES: u64 = 1024;

/// The media type of a table of statistics.
const PC_AXIS: &str = "text/x-px";

/// One visit to one link.
#[derive(Debug)]
pub(crate) struct LinkRequest {
    pub(crate) web: Web,
    pub(crate) address: String,
    /// What to recognise the last answer by.
    pub(crate) known: Option<Validators>,
    /// The most bytes that a file may have.
    pub(crate) bytes_max: u64,
    /// How long to wait between two questions to one server.
    pub(crate) pause: Duration,
    /// Where to put what is there.
    pub(crate) files: Files,
}

/// What is there.
#[derive(Debug)]
pub(crate) enum LinkContent {
    /// What was there before.
    Same,
    /// A file, and what it is as its server says.
    File(Received, Option<String>, Validators),
    /// Something else, to be recognised by this.
    NoFile(Validators),
}

/// Does what waits for a server on a thread that nobody waits for: not the end of the process
/// either.
async fn apart<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let died = || Err(io::Error::other("the download thread ended unexpectedly"));
    on_thread(work).await.unwrap_or_else(died)
}

impl LinkRequest {
    fn request(&self, accept: &'static str, bytes_max: usize) -> Request<'_> {
        Request { address: &self.address, accept, bytes_max, known: None }
    }

    /// Gets a file.
    pub(crate) async fn file(self) -> io::Result<Result<LinkContent, FetchError>> {
        apart(move || self.save()).await
    }

    fn save(&self) -> io::Result<Result<LinkContent, FetchError>> {
        let bytes_max = usize::try_from(self.bytes_max).unwrap_or(usize::MAX);
        let request = Request { known: self.known.as_ref(), ..self.request("*/*", bytes_max) };
        let draft = self.files.draft();
        let document = match self.web.save(&request, None, &mut File::create(draft.path())?) {
            Ok(Answer::Found(document)) => document,
            Ok(Answer::NotModified) => return Ok(Ok(LinkContent::Same)),
            Err(error) => return Ok(Err(error)),
        };
        if is_page(&draft)? {
            return Ok(Ok(LinkContent::NoFile(document.validators)));
        }
        let media_type = document.media_type.as_deref().unwrap_or_default();
        let media_type = media_type.split(';').next().unwrap_or_default().trim().to_owned();
        let media_type = Some(media_type).filter(|media_type| media_type.contains('/'));
        Ok(Ok(LinkContent::File(Files::received(draft)?, media_type, document.validators)))
    }

    /// Gets a table of statistics, or as much of it as its server gives out. It is asked for
    /// numbers only where it tells something else of the table than what is known.
    pub(crate) async fn table(
        self,
        readers: &Sandbox,
    ) -> io::Result<Result<LinkContent, FetchError>> {
        let visit = Arc::new(self);
        let heard = visit.files.draft();
        if let Err(error) = visit.hear(None, &heard).await? {
            return Ok(Err(error));
        }
        let metadata = fs::read(heard.path())?;
        let etag = Some(blake3::hash(&metadata).to_hex().to_string());
        let validators = Validators { etag, last_modified: None };
        if visit.known.as_ref() == Some(&validators) {
            return Ok(Ok(LinkContent::Same));
        }
        let mut refused: Option<(String, FetchError)> = None;
        for cells_max in CELLS_MAX {
            let said =
                StatisticsTask { cells_max, address: visit.address.clone(), metadata_bytes: None };
            let made = visit.files.draft();
            if !made_of(readers, &heard, said.clone(), &made).await? {
                return Ok(Ok(LinkContent::NoFile(validators)));
            }
            let question = fs::read_to_string(made.path())?;
            if refused.as_ref().is_some_and(|(before, _)| *before == question) {
                continue;
            }
            tokio::time::sleep(visit.pause).await;
            match visit.hear(Some(question.clone()), &heard).await? {
                Ok(()) => {}
                // So it says that these are too many numbers.
                Err(error @ FetchError::Status { status: 403, .. }) => {
                    refused = Some((question, error));
                    continue;
                }
                Err(error) => return Ok(Err(error)),
            }
            let said = StatisticsTask { metadata_bytes: Some(metadata.len()), ..said };
            if !made_of(readers, &heard, said, &made).await? {
                return Ok(Ok(LinkContent::NoFile(validators)));
            }
            let received = apart(move || Files::received(made)).await?;
            return Ok(Ok(LinkContent::File(received, Some(PC_AXIS.to_owned()), validators)));
        }
        Ok(refused.map_or(Ok(LinkContent::NoFile(validators)), |(_, error)| Err(error)))
    }

    /// Asks the server of a table what it has, or for numbers, and adds what it says to what was
    /// heard of it.
    async fn hear(
        self: &Arc<Self>,
        question: Option<String>,
        heard: &Draft,
    ) -> io::Result<Result<(), FetchError>> {
        let (visit, heard) = (Arc::clone(self), heard.path().to_owned());
        apart(move || {
            let TableAddresses { metadata, numbers } = TableAddresses::of(&visit.address);
            let request = match question {
                None => Request {
                    address: &metadata,
                    ..visit.request("application/json", METADATA_BYTES_MAX)
                },
                Some(_) => Request { address: &numbers, ..visit.request("*/*", ANSWER_BYTES_MAX) },
            };
            let mut to = File::options().create(true).append(true).open(heard)?;
            Ok(visit.web.save(&request, question.as_deref(), &mut to).map(drop))
        })
        .await
    }
}

/// Makes something of what was heard of a table; returns whether there is anything.
async fn made_of(
    readers: &Sandbox,
    heard: &Draft,
    said: StatisticsTask,
    to: &Draft,
) -> io::Result<bool> {
    readers.statistics(heard.path(), said, to.path()).await.map_err(io::Error::other)
}

/// Returns whether a file is a web page, or nothing: servers call many things by wrong names.
fn is_page(draft: &Draft) -> io::Result<bool> {
    let mut beginning = Vec::new();
    File::open(draft.path())?.take(BEGINNING_BYTES).read_to_end(&mut beginning)?;
    let text = String::from_utf8_lossy(&beginning).to_lowercase();
    let text = text.trim_start_matches(|c: char| c.is_whitespace() || c == '\u{feff}');
    let is_html =
        text.starts_with('<') && ["<!doctype html", "<html"].iter().any(|tag| text.contains(tag));
    Ok(text.is_empty() || is_html)
}
