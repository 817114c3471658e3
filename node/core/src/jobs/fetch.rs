//! Fetches a job's file from any source, on a thread of its own and within the time limit.

use std::io::{self, Write as _};
use std::time::{Duration, Instant};

use dela_catalogue::fetch::{Answer, Request, Validators};
use dela_files::Received;
use dela_protocol::api::{JobProgress, NewJob};
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_protocol::time::Timestamp;
use dela_tables::collect::{Collected, Ending, FileFormat};
use dela_tables::schema::TableSchema;
use tokio_util::sync::CancellationToken;

use super::file_names::require_fitting_name;
use super::folder::{Folder, Listing};
use super::source::{Source, not_a_folder, url_of};
use super::{JobError, Jobs, Reason, command, postgres};
use crate::fetch::spool::{Progress, Spool};
use crate::fetch::{Limits, PageQuery, Web};
use crate::links::paging::is_paged;
use crate::publish::review::content_kind::ContentKind;
use crate::sandbox::collect::{Download, flattened_if, require_only_page};
use crate::sandbox::on_thread;

/// Follows or stops a run. Clones share it.
#[derive(Debug, Clone)]
pub struct RunHandle {
    progress: Progress,
    /// Cancels the run.
    pub stop: CancellationToken,
}

impl RunHandle {
    /// Returns how much has been fetched.
    pub fn progress(&self) -> JobProgress {
        self.progress.lock().clone()
    }
}

/// The file that a source has delivered.
#[derive(Debug)]
pub struct Fetched {
    /// Its bytes.
    pub received: Received,
    /// The layout and the types, if the node has written the file.
    pub declared: Option<TableSchema>,
    /// Whether it may be one page of an unknown API.
    pub is_paged: bool,
    /// Its name in a folder.
    pub name: Option<String>,
    /// How its end was recognised, if it comes from a URL.
    pub(super) ending: Option<Ending>,
    /// Whether it has pages that nothing announced, which releases up to 0.5.0 left out.
    pub(super) has_unannounced_rows: bool,
    pub(super) validators: Validators,
    pub(super) digest: Option<u64>,
    /// When a folder's file was last modified.
    pub(super) modified_at: Option<Timestamp>,
}

impl Fetched {
    pub(super) fn new(received: Received) -> Self {
        Self {
            received,
            declared: None,
            is_paged: false,
            name: None,
            ending: None,
            has_unannounced_rows: false,
            validators: Validators::default(),
            digest: None,
            modified_at: None,
        }
    }

    fn from_pages(
        spool: Spool,
        mut table: Collected,
        previous: &Previous,
    ) -> Result<Self, JobError> {
        table.or_columns(&previous.columns);
        Self::from_table(spool, &table, table.schema())
    }

    fn from_table(spool: Spool, table: &Collected, schema: TableSchema) -> Result<Self, JobError> {
        Ok(Self {
            declared: Some(schema),
            digest: table.digest,
            is_paged: table.ending == Some(Ending::Unknown),
            ending: table.ending,
            has_unannounced_rows: table.has_unannounced_rows,
            ..Self::new(spool.assemble(table)?)
        })
    }
}

/// The state of the public edition.
#[derive(Default)]
pub(super) struct Previous {
    pub(super) validators: Option<Validators>,
    pub(super) columns: Vec<String>,
    /// Whether nested objects stay in one cell, as in a job from release 0.5.0 or earlier.
    pub(super) keeps_nesting: bool,
}

pub(super) fn cancelled() -> JobError {
    Reason::Node.because("the run was cancelled")
}

impl Jobs {
    /// Returns the handle for a new run.
    pub fn handle(&self) -> RunHandle {
        RunHandle { progress: Progress::default(), stop: self.0.tasks.token().child_token() }
    }

    /// Fetches the file of a job that is not yet added, for a review.
    pub async fn preview(&self, job: NewJob, run: RunHandle) -> Result<Fetched, JobError> {
        let _permit = run.stop.run_until_cancelled(self.0.previews.acquire()).await;
        let previous = Previous { keeps_nesting: self.keeps_nesting(&job), ..Previous::default() };
        self.fetch(job, previous, run).await?.ok_or_else(cancelled)
    }

    /// Returns whether a definition is that of a job which leaves nested objects in one cell.
    pub(super) fn keeps_nesting(&self, job: &NewJob) -> bool {
        self.0.entries.lock().values().any(|entry| {
            let known = &entry.definition;
            !entry.flattens && known.dataset == job.dataset && known.file == job.file
        })
    }

    fn timeout(&self) -> Duration {
        Duration::from_secs(self.0.access.settings.timeout_seconds.into())
    }

    /// Returns `None` if the server reports that the file is unchanged.
    pub(super) async fn fetch(
        &self,
        job: NewJob,
        previous: Previous,
        run: RunHandle,
    ) -> Result<Option<Fetched>, JobError> {
        self.run_isolated(run, |jobs, run| async move {
            jobs.fetch_on_this_thread(&job, &previous, &run).await
        })
        .await
    }

    /// Lists the files that match the pattern of a folder's job.
    pub(super) async fn list_folder(
        &self,
        job: &NewJob,
        run: RunHandle,
    ) -> Result<Listing, JobError> {
        let folder = self.folder_of(job)?;
        self.run_isolated(run, |jobs, _| async move { folder.list(&jobs.0.access) }).await
    }

    /// Fetches one of those files. Returns `None` if it still has the `known` validators.
    pub(super) async fn fetch_named(
        &self,
        job: &NewJob,
        name: String,
        known: Option<Validators>,
        run: RunHandle,
    ) -> Result<Option<Fetched>, JobError> {
        let folder = self.folder_of(job)?;
        self.run_isolated(run, |jobs, run| async move {
            let spool = jobs.spool(&run)?;
            folder.copy(name.as_ref(), known.as_ref(), &jobs.0.access, spool).await
        })
        .await
    }

    fn folder_of(&self, job: &NewJob) -> Result<Folder, JobError> {
        match Source::parse(job, &self.0.access)? {
            Source::Folder(folder) => Ok(folder),
            _ => Err(not_a_folder()),
        }
    }

    /// Runs `work` on a thread of its own, within the time limit.
    async fn run_isolated<T: Send + 'static, F: Future<Output = Result<T, JobError>>>(
        &self,
        mut run: RunHandle,
        work: impl FnOnce(Self, RunHandle) -> F + Send + 'static,
    ) -> Result<T, JobError> {
        if dela_os::data_folder::is_rehearsal(&self.0.access.data) {
            return Err(Reason::Forbidden.because("this node is a rehearsal, which runs no jobs"));
        }

        // The thread may be stuck in a read, so it is cancelled and not awaited.
        let jobs = self.clone();
        let caller_stop = run.stop;
        run.stop = caller_stop.child_token();
        let _stop = run.stop.clone().drop_guard();
        let thread = on_thread(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            let fetching = run.stop.run_until_cancelled(work(jobs, run.clone()));
            runtime.block_on(fetching).ok_or_else(cancelled)?
        });

        let result =
            tokio::time::timeout(self.timeout(), caller_stop.run_until_cancelled(thread)).await;
        let seconds = self.timeout().as_secs();
        let timeout_error = |_| {
            Reason::Unreachable
                .because(format!("the run exceeded `jobs.timeout_seconds`, {seconds} s"))
        };
        let finished = result.map_err(timeout_error)?.flatten();
        finished.ok_or_else(cancelled)?
    }

    async fn fetch_on_this_thread(
        &self,
        job: &NewJob,
        previous: &Previous,
        run: &RunHandle,
    ) -> Result<Option<Fetched>, JobError> {
        let access = &self.0.access;
        let web = self.web_client(url_of(&job.from), run)?;

        let mut spool = self.spool(run)?;
        let fetched = match Source::parse(job, access)? {
            Source::Pages(task) => {
                let task = flattened_if(!previous.keeps_nesting, task);
                let table =
                    self.0.publisher.readers().collect(&task, &web, Duration::ZERO, &mut spool);
                Some(Fetched::from_pages(spool, with_server_explanation(table, &web)?, previous)?)
            }
            Source::File(url) => self.download(&url, Some(&job.file), &web, previous, spool)?,
            Source::Download(url) => self.download(&url, None, &web, previous, spool)?,
            Source::Database { database, is_defined, query, format } => {
                let client = postgres::connect(&database, is_defined, access).await?;
                let (table, schema) = postgres::copy(&client, &query, format, &mut spool).await?;
                Some(Fetched::from_table(spool, &table, schema)?)
            }
            Source::Folder(folder) => {
                let listing = folder.list(access)?;
                folder.copy(&listing.newest()?.stored_name, None, access, spool).await?
            }
            Source::Command(name, command) => {
                Some(Fetched::new(command::run(&name, &command, access, spool).await?))
            }
        };

        if let Some(Fetched { received, declared: None, .. }) = &fetched {
            require_fitting_name(&job.file, received.draft.path())?;
        }
        Ok(fetched)
    }

    /// Returns the HTTP client for one run, with its deadline and the credentials for `url`.
    fn web_client(&self, url: &str, run: &RunHandle) -> Result<Web, JobError> {
        let access = &self.0.access;
        let limits = Limits { document: self.timeout(), ..Limits::default() };
        let deadline = Instant::now() + self.timeout();
        let contact = access.contact.as_deref();
        let web =
            Web::new(url, access.networks.clone(), limits, deadline, run.stop.clone(), contact);
        Ok(web.with_outbound(&access.outbound_for(url)?).for_source())
    }

    fn spool(&self, run: &RunHandle) -> io::Result<Spool> {
        Spool::new(self.0.publisher.files(), SHARED_FILE_BYTES_MAX, run.progress.clone())
    }

    /// Downloads a URL. With `table_name`, a first page is completed, in the format of that name.
    fn download(
        &self,
        url: &str,
        table_name: Option<&str>,
        web: &Web,
        previous: &Previous,
        mut spool: Spool,
    ) -> Result<Option<Fetched>, JobError> {
        let has_paging_url = is_paged(url);
        let validators = if has_paging_url { None } else { previous.validators.as_ref() };
        let bytes_max = usize::try_from(SHARED_FILE_BYTES_MAX).unwrap_or(usize::MAX);
        let request = Request { address: url, accept: "*/*", bytes_max, known: validators };
        let answer = web.save_page(&request, PageQuery::default(), &mut spool);
        spool.flush()?;
        let (Answer::Found(document), links) = with_server_explanation(answer, web)? else {
            return Ok(None);
        };

        // The response may be the first page of a table, whose other pages are then fetched too.
        let mut ending = None;
        if let Some(name) = table_name {
            let download = Download {
                url,
                served_url: &document.address,
                path: spool.draft.path(),
                links: &links,
                format: FileFormat::of_name(name),
                converts: true,
                flattens: !previous.keeps_nesting,
            };
            let publisher = &self.0.publisher;
            let mut rows =
                Spool::new(publisher.files(), SHARED_FILE_BYTES_MAX, spool.progress.clone())?;
            let table = publisher.readers().complete(&download, web, Duration::ZERO, &mut rows);
            ending = match with_server_explanation(table, web)? {
                Some(table) if table.is_download => table.ending,
                Some(table) => return Fetched::from_pages(rows, table, previous).map(Some),
                None if has_paging_url || links.headers.range_unit.is_some() => {
                    Some(Ending::Unknown)
                }
                None => Some(Ending::Unpaged),
            };
        }
        require_only_page(&links)?;

        // With `download:`, a person has chosen these rows. JSON shows by itself if there are more.
        let is_paged = match ending {
            Some(ending) => ending == Ending::Unknown,
            None => {
                has_paging_url && ContentKind::from_file(spool.draft.path())?.hides_other_pages()
            }
        };
        let mut fetched = Fetched { is_paged, ending, ..Fetched::new(spool.finish()?) };
        // A first page may stay the same while the table grows.
        if ending.is_none_or(|ending| ending == Ending::Unpaged) {
            fetched.validators = document.validators;
        }
        Ok(Some(fetched))
    }
}

/// Adds the server's own words to an error.
fn with_server_explanation<T>(
    result: Result<T, impl Into<JobError>>,
    web: &Web,
) -> Result<T, JobError> {
    result.map_err(|error| error.into().quoting(web.explanation()))
}
