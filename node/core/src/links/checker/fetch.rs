//! Fetches a link and classifies the result as a file, a table behind an API, or other content.
//!
//! Invariants: a download is complete and on disk before it is inspected. Responses from statistics
//! servers are parsed in a sandboxed worker, like files.

mod pxweb;
mod successor;

use std::fs::File;
use std::io::{self};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use dela_catalogue::fetch::{Answer, Document, FetchError, Request, Validators};
use dela_catalogue::links::LeadsTo;
use dela_files::{Draft, Files};
use dela_os::atomic_file::read_prefix;
use dela_protocol::id::FileId;
use dela_protocol::time::Timestamp;
use dela_tables::collect::{Collected, Task};

use self::pxweb::PxWebClient;
use super::share::FetchedFile;
use crate::fetch::spool::{Progress, Spool};
use crate::fetch::{PageLinks, PageQuery, Web};
use crate::links::Links;
use crate::links::entry::LinkEntry;
use crate::links::paging::{is_paged, joinable, joined_format};
use crate::publish::review::content_kind::ContentKind;
use crate::sandbox::collect::{self, CollectError, require_only_page};
use crate::sandbox::{Sandbox, on_thread};

/// How much of a file shows whether it describes a PxWeb table.
const BEGINNING_BYTES: u64 = 1024;

/// The inputs of one link check.
#[derive(Debug)]
pub(crate) struct LinkRequest {
    pub(crate) web: Web,
    pub(crate) address: String,
    /// The validators of the last response, for a conditional request.
    pub(crate) known: Option<Validators>,
    /// The most bytes that a file may have.
    pub(crate) bytes_max: u64,
    /// The pause between two requests to one server.
    pub(crate) pause: Duration,
    /// The folder for downloads.
    pub(crate) files: Files,
    /// The link's state before this check.
    pub(crate) entry: LinkEntry,
    /// Its last file that was published.
    pub(crate) delivered: Option<FileId>,
    pub(crate) links: Links,
    pub(crate) now: Timestamp,
    /// Receives the number of bytes that were downloaded.
    pub(crate) downloaded: Arc<AtomicU64>,
}

/// The content that a link returned.
#[derive(Debug)]
pub(crate) enum LinkContent {
    /// It has not changed since the last check.
    Same,
    /// A file, with the media type and validators that its server sent.
    File(Box<FetchedFile>),
    /// Something other than a file, such as a web page, with its validators.
    NoFile(Validators),
    /// An error document with a successful status, or pages that are no whole table.
    Failed(String),
    /// A PxWeb server did not return a table, for this reason.
    NoTable(pxweb::NoTableCause),
}

/// A downloaded file, and the headers that came with it.
type Download = (Draft, Document, PageLinks);

/// Runs blocking network I/O on a detached thread, so that it cannot delay the end of the process.
async fn on_detached_thread<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let died = || Err(io::Error::other("the download thread ended unexpectedly"));
    on_thread(work).await.unwrap_or_else(died)
}

impl LinkRequest {
    /// Fetches the link: a file, or a PxWeb table. If a version 1 table cannot be fetched, it also
    /// looks for the table in version 2, and records the result in the link's state.
    pub(crate) async fn fetch(
        self,
        readers: &Sandbox,
    ) -> io::Result<Result<LinkContent, FetchError>> {
        let visit = Arc::new(self);
        let mut client = PxWebClient::new(Arc::clone(&visit), readers);
        if visit.entry.wanted.leads_to == LeadsTo::Table {
            let content = client.table().await?;
            // Only a dataset's publisher can replace its link.
            if !visit.entry.is_listed() {
                successor::record_if_closed(&mut client, &content).await?;
            }
            return Ok(content);
        }

        let address = &visit.address;
        let name = &visit.entry.wanted.file_name;
        // If the pages of an API cannot be joined, a plain download may still work.
        let mut paging_failure = None;
        if let Some((api, format)) = joinable(address, name) {
            match visit.collect(Task::Pages(api, address.clone(), format), readers).await? {
                failed @ (Ok(LinkContent::Failed(_))
                | Err(FetchError::Status { status: 400..=406, .. })) => {
                    paging_failure = Some(failed);
                }
                collected => return Ok(collected),
            }
        }

        let request = Arc::clone(&visit);
        let (draft, document, links) = match on_detached_thread(move || request.download()).await? {
            Ok(Some(downloaded)) => downloaded,
            Ok(None) => return Ok(Ok(LinkContent::Same)),
            Err(error) => return Ok(Err(error)),
        };

        // A server that returns only CSV cannot be paged. Its file is held as a possible part.
        let is_csv = document
            .media_type
            .as_ref()
            .is_some_and(|media_type| media_type.starts_with("text/csv"));
        if let Some(paging_failure) = paging_failure
            && !(is_csv && is_paged(address))
        {
            return Ok(paging_failure);
        }
        if let Some(completed) = visit.complete(&draft, &document, &links, readers).await? {
            return Ok(completed);
        }

        visit.classify((draft, document, links), &mut client).await
    }

    /// Decides what a download without further pages is: a file, a PxWeb table, or neither.
    async fn classify(
        &self,
        (draft, document, links): Download,
        client: &mut PxWebClient<'_>,
    ) -> io::Result<Result<LinkContent, FetchError>> {
        let beginning = beginning(&draft)?;
        let kind = ContentKind::from_file(draft.path())?;
        // In place of a shared file, an error page goes on and is held for review.
        if kind.is_failure() && !self.entry.has_file() {
            return Ok(Ok(match kind {
                ContentKind::ErrorDocument => {
                    let reason = "the server returned an error message instead of data";
                    LinkContent::Failed(reason.to_owned())
                }
                _ => LinkContent::NoFile(document.validators),
            }));
        }
        if let Err(error) = require_only_page(&links) {
            return Ok(Ok(LinkContent::Failed(error.to_string())));
        }
        if client.is_description(&draft, &beginning).await? {
            return client.unrecognised_table().await;
        }

        let media_type = document.media_type.as_deref().and_then(bare_media_type);
        let received = on_detached_thread(move || Files::received(draft)).await?;
        let file =
            FetchedFile { received, media_type, validators: document.validators, joined: None };
        Ok(Ok(LinkContent::File(Box::new(file))))
    }

    /// Fetches all parts of a table. The host's other links wait meanwhile, so the pauses are short.
    async fn collect(
        self: &Arc<Self>,
        task: Task,
        readers: &Sandbox,
    ) -> io::Result<Result<LinkContent, FetchError>> {
        let readers = readers.clone();
        let joined = self.join(move |visit, pause, spool| {
            readers.collect(&task, &visit.web, pause, spool).map(Some)
        });
        joined.await?.ok_or_else(|| io::Error::other("the collector returned no table"))
    }

    /// Fetches the other pages of a download. Returns `None` if the download is the file.
    async fn complete(
        self: &Arc<Self>,
        draft: &Draft,
        document: &Document,
        links: &PageLinks,
        readers: &Sandbox,
    ) -> io::Result<Option<Result<LinkContent, FetchError>>> {
        let readers = readers.clone();
        let path = draft.path().to_owned();
        let served_url = document.address.clone();
        let links = links.clone();
        self.join(move |visit, pause, spool| {
            let download = collect::Download {
                url: &visit.address,
                served_url: &served_url,
                path: &path,
                links: &links,
                format: joined_format(&visit.entry.wanted.file_name),
                converts: false,
                flattens: false,
            };
            let table = readers.complete(&download, &visit.web, pause, spool)?;
            Ok(table.filter(|table| !table.is_download))
        })
        .await
    }

    /// Makes one file of the rows that `write` collects, if it collects any.
    async fn join(
        self: &Arc<Self>,
        collect_rows: impl FnOnce(
            &Self,
            Duration,
            &mut Spool,
        ) -> Result<Option<Collected>, CollectError>
        + Send
        + 'static,
    ) -> io::Result<Option<Result<LinkContent, FetchError>>> {
        let visit = Arc::clone(self);
        let fetch_file = move || {
            let mut spool = Spool::new(&visit.files, visit.bytes_max, Progress::default())?;
            // The host's other links wait meanwhile, so the pauses between pages are short.
            let page_pause = visit.pause / 10;
            let Some(table) = collect_rows(&visit, page_pause, &mut spool)? else {
                return Ok(None);
            };
            Ok(Some(FetchedFile {
                received: spool.assemble(&table)?,
                media_type: Some(table.media_type().to_owned()),
                validators: Validators::default(),
                joined: Some(table.schema()),
            }))
        };
        Ok(Some(match on_detached_thread(move || Ok(fetch_file())).await? {
            Ok(None) => return Ok(None),
            Ok(Some(file)) => Ok(LinkContent::File(Box::new(file))),
            Err(CollectError::Incomplete(reason)) => Ok(LinkContent::Failed(reason)),
            Err(CollectError::Fetch(error)) => Err(error),
            Err(CollectError::Local(error)) if error.kind() == io::ErrorKind::FileTooLarge => {
                let bytes_max = usize::try_from(self.bytes_max).unwrap_or(usize::MAX);
                Err(FetchError::TooLong { address: self.address.clone(), bytes_max })
            }
            Err(CollectError::Local(error)) => return Err(error),
        }))
    }

    /// Downloads the file, unless it has not changed.
    fn download(&self) -> io::Result<Result<Option<Download>, FetchError>> {
        let bytes_max = usize::try_from(self.bytes_max).unwrap_or(usize::MAX);
        let known = self.known.as_ref();
        let request = Request { address: &self.address, accept: "*/*", bytes_max, known };
        let draft = self.files.draft();
        let mut file = File::create(draft.path())?;
        let answer = self.web.save_page(&request, PageQuery::default(), &mut file);
        self.downloaded.fetch_add(file.metadata()?.len(), Ordering::Relaxed);
        Ok(answer.map(|(answer, links)| match answer {
            Answer::Found(document) => Some((draft, document, links)),
            Answer::NotModified => None,
        }))
    }
}

/// Returns the media type in a `Content-Type` header without its parameters, if it is well formed.
fn bare_media_type(content_type: &str) -> Option<String> {
    let media_type = content_type.split(';').next()?.trim();
    media_type.contains('/').then(|| media_type.to_owned())
}

/// Returns the beginning of a file, in lower case and without leading white space.
fn beginning(draft: &Draft) -> io::Result<String> {
    let beginning = read_prefix(draft.path(), BEGINNING_BYTES)?;
    let text = String::from_utf8_lossy(&beginning).to_lowercase();
    Ok(text.trim_start_matches(|c: char| c.is_whitespace() || c == '\u{feff}').to_owned())
}
