//! Passes the driver's failures to the monitor of background work.
//!
//! Each is a condition that lasts until its cause ends, so it is reported at intervals.

use std::time::{Duration, Instant};

use dela_catalogue::language::words;

use super::Driver;
use crate::tasks::{Backoff, TaskMonitor, Work};

const REPORT_EVERY: Duration = Duration::from_secs(60);

static LISTENING: Work = Work {
    id: "listeners",
    what: words(
        "ta emot anslutningar från andra webbplatser",
        "accept connections from other nodes",
    ),
    backoff: Backoff::NONE,
};

static PUBLISHING: Work = Work {
    id: "startup-publication",
    what: words(
        "publicera organisationens väntande poster",
        "publish the agency's pending records",
    ),
    backoff: Backoff::NONE,
};

static APPLICATIONS: Work = Work {
    id: "applications",
    what: words("spara ansökningarna om medlemskap", "store the applications for membership"),
    backoff: Backoff::NONE,
};

/// The driver's failures that do not stop the node.
#[derive(Debug, Default)]
pub(super) struct DriverFailures {
    monitor: TaskMonitor,
    reported_at: Option<Instant>,
    /// The reason why a listener has closed.
    pub(super) closed_listener: Option<String>,
    /// Whether the file of applications is outdated.
    pub(super) has_unsaved_applications: bool,
}

impl Driver {
    /// Reports the driver's failures to this monitor.
    #[doc(hidden)]
    #[must_use]
    pub fn with_task_monitor(mut self, monitor: TaskMonitor) -> Self {
        self.failures.monitor = monitor;
        self
    }

    /// Retries and reports the failed work, if that is due.
    pub(super) fn report_failures(&mut self) {
        if self.failures.reported_at.is_some_and(|at| at.elapsed() < REPORT_EVERY) {
            return;
        }
        self.failures.reported_at = Some(Instant::now());

        let saved =
            if self.failures.has_unsaved_applications { self.save_applications() } else { Ok(()) };
        self.failures.has_unsaved_applications = saved.is_err();

        let DriverFailures { monitor, closed_listener, .. } = &self.failures;
        let listening = match closed_listener {
            Some(reason) => Err(format!("{reason}; restart the node")),
            None => Ok(()),
        };
        let publishing = self.startup.refusal().map_or(Ok(()), Err);
        monitor.reporter(&APPLICATIONS).record(saved);
        monitor.reporter(&LISTENING).record(listening);
        monitor.reporter(&PUBLISHING).record(publishing);
    }
}
