//! Ends the wait of a node that has gone back in time.
//!
//! Invariant: an old copy of the data folder waits like a restored one, once a peer has revealed
//! it.

use std::io;

use dela_os::data_folder::went_back::{self, WentBack};
use dela_protocol::api::Resumed;

use crate::reports::health::HealthReporter;

/// Returns what [`resume`] would do. Reads the disk.
pub fn preview(services: &HealthReporter<'_>) -> io::Result<Resumed> {
    let mut resumed = Resumed::default();
    let Some(data) = services.folder.path() else { return Ok(resumed) };
    let flag = WentBack::read(data)?;

    resumed.had_gone_back = flag.since.is_some();
    resumed.disabled_tokens.extend(flag.disabled_tokens);
    resumed.silent_members = services.index.silent_members().map_or_default(|silent| silent.names);
    resumed.withheld = services.index.withheld_files().map_err(io::Error::other)?;
    Ok(resumed)
}

/// Lets the node's jobs, sources, link checks and automatic votes continue, and clears the flag. Its
/// files are served after [`Publisher::take_turn`](crate::publish::Publisher::take_turn). Writes to the disk.
pub fn resume(services: &HealthReporter<'_>) -> io::Result<Resumed> {
    let Some(data) = services.folder.path() else { return Ok(Resumed::default()) };
    let resumed = preview(services)?;
    if let Some(jobs) = services.jobs {
        jobs.stop_waiting().map_err(io::Error::other)?;
    }
    if let Some(scheduler) = services.scheduler {
        scheduler.sources().stop_waiting().map_err(io::Error::other)?;
    }
    went_back::clear(data)?;
    services.index.links().stop_waiting();
    if let Some(council) = services.council {
        council.look_for_expected();
    }
    Ok(resumed)
}

/// No peer has answered, so the node does not know what it has lost.
#[derive(Debug, thiserror::Error)]
#[error("no peer has answered yet, so the node has nothing to continue from")]
#[non_exhaustive]
pub struct NoAnswer;

/// Lets a node that has lost data publish again without the members that have not answered. Everything
/// else that waits for a person goes on waiting.
pub fn accept_loss(services: &HealthReporter<'_>) -> Result<Resumed, NoAnswer> {
    let mut resumed = Resumed::default();
    let wait = services.index.answer_wait();
    let Some(missing) = wait.missing() else { return Ok(resumed) };
    if missing.answered.is_empty() {
        return Err(NoAnswer);
    }

    resumed.silent_members = services.index.silent_members().map_or_default(|silent| silent.names);
    wait.accept();
    Ok(resumed)
}
