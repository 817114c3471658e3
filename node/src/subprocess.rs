//! The entry point of the node's sandboxed subprocesses.

use std::process::ExitCode;

use dela_core::sandbox;
pub use dela_os::subprocess::Program;
use dela_os::subprocess::{self, Role};

/// Carries out the role that this process was started in and returns its exit code. A process
/// without a role gets the [`Program`], which can start subprocesses.
///
/// Call it first in `main`: a subprocess must not read settings, log or start threads.
pub fn begin() -> Result<Program, ExitCode> {
    subprocess::begin().map_err(|(role, arguments)| {
        // The storage engine may panic on a thread of its own, which must end the subprocess too.
        dela_os::panics::install_hook();
        match role {
            Role::Reader => sandbox::serve(),
            Role::TableReader => sandbox::serve_contents(arguments),
            Role::StatisticsReader => sandbox::serve_statistics(arguments),
            Role::RobotsReader => sandbox::serve_robots(arguments),
            Role::Conformer => sandbox::serve_conforming(arguments),
            Role::Redactor => sandbox::serve_redaction(arguments),
            Role::AuthorRemover => sandbox::serve_author_removal(arguments),
            Role::Collector => sandbox::serve_collector(),
            #[cfg(feature = "sql")]
            Role::Sql => sandbox::serve_staged_sql(dela_sql::run_staged),
            // The node refuses a query before it starts a worker.
            #[cfg(not(feature = "sql"))]
            Role::Sql => ExitCode::FAILURE,
            Role::Command => subprocess::command::serve(arguments),
            Role::Examiner => dela_store::examine(arguments),
            Role::Compactor => dela_store::serve_compaction(arguments),
        }
    })
}
