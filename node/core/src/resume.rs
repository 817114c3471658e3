//! Ends the wait of a node that has gone back in time.

use std::io;

use dela_os::data_folder::went_back::{self, WentBack};
use dela_protocol::api::Resumed;

use crate::reports::health::HealthReporter;

/// Lets the node's jobs, sources, link checks and automatic votes continue, and clears the flag.
/// Writes to the disk.
pub fn resume(services: &HealthReporter<'_>) -> io::Result<Resumed> {
    let Some(data) = services.folder.path() else { return Ok(Resumed::default()) };
    let (flag, mut resumed) = (WentBack::read(data)?, Resumed::default());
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
    resumed.had_gone_back = flag.since.is_some();
    resumed.disabled_tokens.extend(flag.disabled_tokens);
    Ok(resumed)
}
