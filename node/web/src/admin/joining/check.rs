//! Checks the file under review against a specification, once for each way that it is read.

use core::time::Duration;
use std::sync::{Arc, Mutex, PoisonError};

use dela_core::query::specifications::Specification;
use dela_core::tasks::spawn;
use dela_http::App;
use dela_tables::specification::Report;
use tokio::sync::OnceCell;

use crate::admin::waiting::WaitingFile;

/// How long a page waits for a check. The check then continues, and a later page shows it.
const WAIT_MAX: Duration = Duration::from_secs(10);

/// How many reports are kept for one file: those of a page, and a few that were tried.
const CACHED_MAX: usize = 8;

type Slot = Arc<OnceCell<Arc<Report>>>;

/// The reports on one reading of a file, by the digest of the definition.
#[derive(Debug, Default)]
pub(in crate::admin) struct ReportCache(Mutex<Vec<([u8; 32], Slot)>>);

impl ReportCache {
    /// Returns the cache slot for a specification's digest. A new slot may evict the oldest.
    fn slot(&self, digest: [u8; 32]) -> Slot {
        let mut slots = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, slot)) = slots.iter().find(|(cached, _)| *cached == digest) {
            return Arc::clone(slot);
        }
        let slot = Slot::default();
        slots.insert(0, (digest, Arc::clone(&slot)));
        slots.truncate(CACHED_MAX);
        slot
    }
}

/// The outcome of a check.
pub(super) enum Check {
    Done(Arc<Report>),
    Running,
    Failed,
}

/// Checks the main table of a file.
pub(super) async fn run(app: &App, file: &WaitingFile, specification: &Specification) -> Check {
    let slot = file.reports.slot(specification.digest);
    let app = app.clone();
    let file = file.clone();
    let definition = specification.definition.clone();
    let conform = async move {
        let reports = Box::pin(app.combiner().conformance(&definition, &file.read)).await.map_err(|error| {
            let error = dela_http::error::ApiError::from(error);
            tracing::info!(detail = %error.problem.detail, "could not check a file under review");
        })?;
        reports.into_iter().next().map(Arc::new).ok_or(())
    };

    // The task outlives the wait, and leaves its report in the cache for a later page.
    let task = spawn(async move { slot.get_or_try_init(|| conform).await.cloned() });
    match tokio::time::timeout(WAIT_MAX, task).await {
        Ok(Ok(Ok(report))) => Check::Done(report),
        Ok(_) => Check::Failed,
        Err(_timed_out) => Check::Running,
    }
}
