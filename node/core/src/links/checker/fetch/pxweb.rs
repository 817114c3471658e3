//! Fetches a table from a PxWeb server, within the limits that the server publishes.
//!
//! Invariants:
//! - A table's description is never returned as a file.
//! - On average, requests stay within the server's rate limit.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use dela_catalogue::fetch::{FetchError, Request, Validators};
use dela_catalogue::vocabulary::{TableAddresses, pxweb_config_address, table_of_version_2};
use dela_files::{Draft, Files, Received};
use dela_tables::pxweb::{ANSWER_BYTES_MAX, METADATA_BYTES_MAX, ServerLimits};
use serde::de::DeserializeOwned;

use super::{FetchedFile, LinkContent, LinkRequest, beginning, on_detached_thread};
use crate::publish::review::content_kind::ContentKind;
use crate::sandbox::collect::pxweb_task;
use crate::sandbox::{Sandbox, StatisticsTask, TableSelection};

/// The most cells that are requested, whatever a server allows. They take about 10 MB.
const CELLS_MAX: u64 = 1_000_000;

/// The cells that are requested if a server publishes no limit: the default of version 1.
const CELLS_USUAL: u64 = 100_000;

/// The smaller requests that follow a refusal. 10,000 is the default of version 2.
const CELL_STEPS: [u64; 3] = [CELLS_USUAL, 10_000, 1_000];

/// The longest wait between two requests for one table, during which all other links wait too. A
/// stricter rate limit is met by pausing the host afterwards.
const PAUSE_MAX: Duration = Duration::from_secs(10);

/// The longest time between requests that a server can demand. More is probably a mistake.
const INTERVAL_MAX: Duration = Duration::from_secs(60 * 60);

/// The most requests in which a link's table is fetched whole. A job allows more.
const BLOCKS_MAX: u16 = 50;

/// The media type of a table.
const PC_AXIS: &str = "text/x-px";

/// What a PxWeb server returned in place of a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NoTableCause {
    Folder,
    WebPage,
    Other,
    NoNumbers,
    OnlyDescription,
}

impl NoTableCause {
    /// Classifies a response that is not the description of a table.
    fn of_response(response: &Draft) -> io::Result<Self> {
        let kind = ContentKind::from_file(response.path())?;
        let is_json_list = beginning(response)?.starts_with('[');
        Ok(match kind {
            _ if is_json_list => Self::Folder,
            ContentKind::Empty | ContentKind::WebPage => Self::WebPage,
            _ => Self::Other,
        })
    }

    pub(crate) const fn message(self) -> &'static str {
        match self {
            Self::Folder => "the URL is a folder of a PxWeb database, not a table",
            Self::WebPage => "the URL returns a web page instead of a PxWeb table",
            Self::Other => "the URL does not return a PxWeb table",
            Self::NoNumbers => {
                "the PxWeb server describes the table, but does not return it as PC-Axis"
            }
            Self::OnlyDescription => {
                "the URL returns only the description of a PxWeb table, without its numbers; link \
                 to the table's URL in the server's API"
            }
        }
    }
}

/// The requests of one link check.
pub(super) struct PxWebClient<'a> {
    pub(super) visit: Arc<LinkRequest>,
    readers: &'a Sandbox,
    /// The time between requests that the server demands.
    interval: Duration,
    requests: u32,
}

impl<'a> PxWebClient<'a> {
    pub(super) const fn new(visit: Arc<LinkRequest>, readers: &'a Sandbox) -> Self {
        Self { visit, readers, interval: Duration::ZERO, requests: 0 }
    }

    /// Fetches the table, or as much of it as its server allows. The numbers are requested only if
    /// the table's description has changed.
    pub(super) async fn table(&mut self) -> io::Result<Result<LinkContent, FetchError>> {
        let config = pxweb_config_address(&self.visit.address);
        if let Some(server) = self.visit.links.server(&config, self.visit.now) {
            self.interval = server.limits.interval().min(INTERVAL_MAX);
        }
        let content = self.describe_and_query(&config).await;
        let LinkRequest { links, entry, now, .. } = &*self.visit;
        // The host rests for as long as its rate limit demands for all these requests.
        if !self.interval.is_zero() {
            links.rest(entry.host(), now.after(self.interval.saturating_mul(self.requests)));
        }
        content
    }

    /// Returns whether a download with this beginning is the description of a table.
    pub(super) async fn is_description(&self, file: &Draft, beginning: &str) -> io::Result<bool> {
        let keys = ["\"variables\"", "\"dataset\"", "\"dimension\""];
        let is_small = usize::try_from(file.path().metadata()?.len())
            .is_ok_and(|bytes| bytes <= METADATA_BYTES_MAX);
        let resembles_description =
            beginning.starts_with('{') && keys.iter().any(|key| beginning.contains(key));
        if !is_small || !resembles_description {
            return Ok(false);
        }

        let parsed = self.parse::<bool>(StatisticsTask::IsDescription, &[file.path()]).await?;
        Ok(parsed.unwrap_or_default())
    }

    /// Fetches a table whose URL was not recognised, but which returned a description.
    pub(super) async fn unrecognised_table(
        &mut self,
    ) -> io::Result<Result<LinkContent, FetchError>> {
        self.requests += 1;
        let name = Path::new(&self.visit.entry.wanted.file_name);
        if name.extension().is_some_and(|end| end.eq_ignore_ascii_case("json")) {
            return Ok(Ok(LinkContent::NoTable(NoTableCause::OnlyDescription)));
        }
        Ok(match self.table().await? {
            Ok(content @ (LinkContent::Same | LinkContent::File(..))) => Ok(content),
            Err(error) if error.may_pass() => Err(error),
            _ => Ok(LinkContent::NoTable(NoTableCause::OnlyDescription)),
        })
    }

    async fn describe_and_query(
        &mut self,
        config: &str,
    ) -> io::Result<Result<LinkContent, FetchError>> {
        let TableAddresses { metadata, numbers } = TableAddresses::of(&self.visit.address);
        let description = match self.request(&metadata, None).await? {
            Ok(description) => description,
            Err(error) => return Ok(Err(error)),
        };
        // The hash of the description stands in for a validator of the table.
        let etag = Some(blake3::hash(&fs::read(description.path())?).to_hex().to_string());
        let validators = Validators { etag, last_modified: None };
        if self.visit.known.as_ref() == Some(&validators) {
            return Ok(Ok(LinkContent::Same));
        }

        let task = StatisticsTask::CountingQueries;
        let Some(mut queries) = self.parse::<Vec<String>>(task, &[description.path()]).await?
        else {
            return Ok(Ok(LinkContent::NoTable(NoTableCause::of_response(&description)?)));
        };

        let limits = match self.limits(config).await? {
            Ok(limits) => limits,
            Err(error) => return Ok(Err(error)),
        };
        if !limits.can_list_omitted_values() {
            queries.clear();
        }
        let counts = match self.count_values(&numbers, &description, queries).await? {
            Ok(counts) => counts,
            Err(error) => return Ok(Err(error)),
        };

        let cells_max = limits.cells_max().map_or(CELLS_USUAL, |cells| cells.min(CELLS_MAX));
        let selection = TableSelection { cells_max, counts };
        let received = self.fetch_numbers(&numbers, &description, selection).await?;
        Ok(received.map(|received| match received {
            Some(received) => {
                let media_type = Some(PC_AXIS.to_owned());
                LinkContent::File(Box::new(FetchedFile {
                    received,
                    media_type,
                    validators,
                    joined: None,
                }))
            }
            None => LinkContent::NoTable(NoTableCause::NoNumbers),
        }))
    }

    /// Sends the queries that count the values which a description omits. A refused one has no count.
    async fn count_values(
        &mut self,
        address: &str,
        description: &Draft,
        queries: Vec<String>,
    ) -> io::Result<Result<Vec<Option<usize>>, FetchError>> {
        let mut counts = Vec::new();
        for (index, query) in queries.into_iter().enumerate() {
            counts.push(match self.request(address, Some(query)).await? {
                Ok(response) => {
                    let documents = [description.path(), response.path()];
                    self.parse::<usize>(StatisticsTask::Count(index), &documents).await?
                }
                Err(error) if self.is_too_much(&error, 0) => None,
                Err(error) => return Ok(Err(error)),
            });
        }
        Ok(Ok(counts))
    }

    /// Fetches the whole table in blocks if it needs a few requests, and otherwise what one request gives.
    async fn fetch_numbers(
        &mut self,
        address: &str,
        description: &Draft,
        selection: TableSelection,
    ) -> io::Result<Result<Option<Received>, FetchError>> {
        let task = StatisticsTask::Cells(selection.clone());
        let table_cells = self.parse::<u64>(task, &[description.path()]).await?;
        let cells_in_blocks_max = CELLS_MAX.min(selection.cells_max * u64::from(BLOCKS_MAX));
        let needs_blocks = table_cells
            .is_some_and(|cells| cells > selection.cells_max && cells <= cells_in_blocks_max);

        if needs_blocks && self.interval <= PAUSE_MAX {
            let task = pxweb_task(&self.visit.address, BLOCKS_MAX.into(), None);
            match self.visit.collect(task, self.readers).await? {
                Ok(LinkContent::File(file)) => return Ok(Ok(Some(file.received))),
                Err(error) if error.may_pass() => return Ok(Err(error)),
                // A part that is marked as such is better than no table.
                _ => {}
            }
        }
        self.query(address, description, selection).await
    }

    /// Requests the numbers, and fewer of them for as long as the server refuses.
    async fn query(
        &mut self,
        address: &str,
        description: &Draft,
        largest: TableSelection,
    ) -> io::Result<Result<Option<Received>, FetchError>> {
        let TableSelection { cells_max: largest_cells_max, counts } = largest;
        let mut refused: Option<(String, FetchError)> = None;
        for cells_max in [largest_cells_max]
            .into_iter()
            .chain(CELL_STEPS.map(|cells| cells.min(largest_cells_max)))
        {
            let selection = TableSelection { cells_max, counts: counts.clone() };
            let task = StatisticsTask::Query(selection.clone());
            let Some(query) = self.parse::<String>(task, &[description.path()]).await? else {
                return Ok(Ok(None));
            };
            // A lower limit may give the same query, which the server has just refused.
            if refused.as_ref().is_some_and(|(refused_query, _)| *refused_query == query) {
                continue;
            }
            match self.request(address, Some(query.clone())).await? {
                Ok(response) => {
                    let task = StatisticsTask::File(selection, self.visit.address.clone());
                    let file = self.run(task, &[description.path(), response.path()]).await?;
                    let received =
                        on_detached_thread(move || file.map(Files::received).transpose());
                    return Ok(Ok(received.await?));
                }
                Err(error) if self.is_too_much(&error, cells_max) => refused = Some((query, error)),
                Err(error) => return Ok(Err(error)),
            }
        }

        match refused {
            Some((_, error)) => Ok(Err(error)),
            None => Ok(Ok(None)),
        }
    }

    /// Returns whether an error means that a query for up to `cells` selected too many.
    fn is_too_much(&self, error: &FetchError, cells: u64) -> bool {
        match error {
            FetchError::Status { status: 403, .. } | FetchError::TooLong { .. } => true,
            FetchError::Status { status: 400, .. } => {
                table_of_version_2(&self.visit.address).is_some()
            }
            // A server may allow more than it can deliver.
            FetchError::Status { status: 500 | 502 | 504, .. } => cells > CELLS_USUAL,
            _ => false,
        }
    }

    /// Returns the limits at a configuration's URL, and keeps to its rate limit from then on. Fails
    /// only if the server demands a pause.
    pub(super) async fn limits(
        &mut self,
        config: &str,
    ) -> io::Result<Result<ServerLimits, FetchError>> {
        let limits = if let Some(server) = self.visit.links.server(config, self.visit.now) {
            server.limits
        } else {
            let limits = match self.request(config, None).await? {
                Ok(file) => self.parse(StatisticsTask::Limits, &[file.path()]).await?,
                Err(error @ FetchError::Status { status: 429, .. }) => return Ok(Err(error)),
                Err(_) => None,
            };
            let limits: ServerLimits = limits.unwrap_or_default();
            self.visit.links.remember_server(config, limits, self.visit.now);
            limits
        };
        self.interval = self.interval.max(limits.interval().min(INTERVAL_MAX));
        Ok(Ok(limits))
    }

    /// Gets a JSON document, or posts a query, and returns the response.
    pub(super) async fn request(
        &mut self,
        address: &str,
        query: Option<String>,
    ) -> io::Result<Result<Draft, FetchError>> {
        if self.requests > 0 {
            tokio::time::sleep(self.visit.pause.max(self.interval.min(PAUSE_MAX))).await;
        }
        self.requests += 1;

        let visit = Arc::clone(&self.visit);
        let address = address.to_owned();
        on_detached_thread(move || {
            let (accept, bytes_max) = if query.is_some() {
                ("*/*", ANSWER_BYTES_MAX)
            } else {
                ("application/json", METADATA_BYTES_MAX)
            };
            let request = Request { address: &address, accept, bytes_max, known: None };
            let draft = visit.files.draft();
            let answer =
                visit.web.save(&request, query.as_deref(), &mut File::create(draft.path())?);
            Ok(answer.map(|_| draft))
        })
        .await
    }

    /// Runs a task in the sandbox, and decodes its result if there is one.
    pub(super) async fn parse<T: DeserializeOwned>(
        &self,
        task: StatisticsTask,
        documents: &[&Path],
    ) -> io::Result<Option<T>> {
        let Some(result) = self.run(task, documents).await? else { return Ok(None) };
        Ok(serde_json::from_slice(&fs::read(result.path())?).ok())
    }

    /// Runs a task on the documents in the sandbox, and returns its output if it has any.
    async fn run(&self, task: StatisticsTask, documents: &[&Path]) -> io::Result<Option<Draft>> {
        let input = self.visit.files.draft();
        let output = self.visit.files.draft();

        // The sandbox takes one input file, so the documents are concatenated. The length of the
        // first tells it where to split them.
        let paths: Vec<_> = documents.iter().copied().map(Path::to_path_buf).collect();
        let mut joined = File::create(input.path())?;
        let first_bytes = on_detached_thread(move || {
            let mut first_bytes = None;
            for path in paths {
                first_bytes.get_or_insert(io::copy(&mut File::open(path)?, &mut joined)?);
            }
            usize::try_from(first_bytes.unwrap_or_default()).map_err(io::Error::other)
        });

        let documents = (input.path(), first_bytes.await?);
        let has_result = self.readers.statistics(documents, task, output.path()).await;
        Ok(has_result.map_err(io::Error::other)?.then_some(output))
    }
}
