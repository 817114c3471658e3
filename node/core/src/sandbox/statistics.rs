//! Parses the responses of PxWeb servers in a sandboxed worker. The worker receives its task as an
//! argument and one or two documents on stdin. It writes a file, or else a result in JSON.
//!
//! Invariant: a response that crashes the worker is treated as empty.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Write};
use std::path::Path;
use std::process::ExitCode;

use dela_os::subprocess::Role;
use dela_tables::pxweb::{self, Identity, Plan, ServerLimits};
use serde::{Deserialize, Serialize};

use super::contents::{run_on_thread, run_worker, serve_file};
use super::{ReadError, Sandbox};

/// The worker's task. Each variant names its documents and its result.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum StatisticsTask {
    /// A configuration gives its [`ServerLimits`].
    Limits,
    /// Any file gives whether it only describes a table.
    IsDescription,
    /// A table's description gives its counting queries. Anything else gives nothing.
    CountingQueries,
    /// A description and the response to the counting query with this index give the count.
    Count(usize),
    /// A description gives the number of cells in the whole table.
    Cells(TableSelection),
    /// A description gives the query for the numbers.
    Query(TableSelection),
    /// A description and the response to that query give the file for the table at this URL.
    File(TableSelection, String),
    /// The last file of a table gives its [`pxweb::Leads`].
    Leads(TableHints),
    /// A search result gives the identifiers of its tables.
    SearchHits,
    /// The last file and the description of the table with this identifier give their
    /// [`pxweb::Likeness`].
    Compare(TableHints, String),
}

/// The arguments of [`Plan::with_counts`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct TableSelection {
    pub(crate) cells_max: u64,
    pub(crate) counts: Vec<Option<usize>>,
}

/// The arguments of [`Identity::new`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct TableHints {
    pub(crate) title: String,
    pub(crate) ids: Vec<String>,
}

impl StatisticsTask {
    /// Runs the task on `input`, of which `first_bytes` are the first document.
    fn run(&self, input: &[u8], first_bytes: usize, to: &mut dyn Write) -> io::Result<()> {
        let Some((document, second_document)) = input.split_at_checked(first_bytes) else {
            return Ok(());
        };
        let plan = |selection: &TableSelection| {
            Plan::with_counts(document, selection.cells_max, &selection.counts)
        };
        let identity = |hints: &TableHints| Identity::new(document, &hints.title, &hints.ids);
        match self {
            Self::Limits => reply(to, Some(ServerLimits::parse(document))),
            Self::IsDescription => reply(to, Some(pxweb::is_description(document))),
            Self::CountingQueries => reply(
                to,
                Plan::with_counts(document, 1, &[]).map(|_| pxweb::counting_queries(document)),
            ),
            Self::Count(query) => reply(to, pxweb::count_values(document, *query, second_document)),
            Self::Cells(selection) => reply(to, plan(selection).map(|plan| plan.table_cells())),
            Self::Query(selection) => reply(to, plan(selection).map(|plan| plan.question())),
            Self::File(selection, address) => {
                let file = plan(selection).and_then(|plan| plan.file(second_document, address));
                to.write_all(&file.unwrap_or_default())
            }
            Self::Leads(hints) => reply(to, Some(identity(hints).leads())),
            Self::SearchHits => reply(to, Some(pxweb::search_hits(document))),
            Self::Compare(hints, id) => {
                reply(to, Some(identity(hints).compare(id, second_document)))
            }
        }
    }
}

fn reply(to: &mut dyn Write, result: Option<impl Serialize>) -> io::Result<()> {
    result.map_or(Ok(()), |result| serde_json::to_writer(to, &result).map_err(io::Error::other))
}

/// Runs the worker that parses the responses of PxWeb servers.
pub fn serve_statistics(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let argument = arguments.next().unwrap_or_default();
    let parsed = serde_json::from_str::<(StatisticsTask, usize)>(&argument.to_string_lossy());
    let Ok((task, first_bytes)) = parsed else { return ExitCode::FAILURE };
    serve_file(|input, to| task.run(input, first_bytes, to))
}

impl Sandbox {
    /// Runs a task on `file`, of which `first_bytes` are the first document, and writes the result
    /// to `to`. Returns whether there is a result.
    pub(crate) async fn statistics(
        &self,
        (file, first_bytes): (&Path, usize),
        task: StatisticsTask,
        to: &Path,
    ) -> Result<bool, ReadError> {
        let not_started = ReadError::NotStarted;
        let input = File::open(file).map_err(not_started)?;
        let mut output = File::create(to).map_err(not_started)?;

        if let Some(program) = self.program {
            let argument = serde_json::to_string(&(task, first_bytes));
            let arguments = [argument.map_err(io::Error::other).map_err(not_started)?];
            let crash =
                run_worker(program, Role::StatisticsReader, &arguments, (input, output)).await?;
            if crash.is_some() {
                return Ok(false);
            }
        } else {
            run_on_thread(input, move |bytes| task.run(&bytes, first_bytes, &mut output)).await?;
        }
        let has_result = to.metadata().map_err(not_started)?.len() > 0;
        Ok(has_result)
    }
}
