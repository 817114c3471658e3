//! Erases the messages in the logs of jobs after a removal for personal data.
//!
//! A message can name a file's columns, and in a file without a header those are cells.

use std::io;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_os::disk;

use super::{JOB, Jobs};
use crate::tasks::{Backoff, Work};

/// How often the removals are checked. The erasure in the store takes longer than this.
const CHECK_EVERY: Duration = Duration::from_secs(1);

static ERASING: Work = Work {
    id: "job-logs",
    what: words("rensa hämtningarnas loggar", "erase removed data from the logs of its jobs"),
    backoff: Backoff::new(Duration::from_secs(10), Duration::from_secs(60)),
};

impl Jobs {
    /// Follows the agency's removals, including those that peers return, until the node stops.
    pub(super) async fn follow_removals(self) {
        let stop = self.0.tasks.token();
        let mut erased_revision = None;
        let step = move || -> io::Result<Duration> {
            let revision = self.0.index.reader().removals().revision_of(&self.0.index.own());
            if erased_revision != Some(revision) {
                // A run that began before the removal has yet to add its message.
                let is_idle = self.0.running.lock().is_empty();
                self.erase_messages()?;
                erased_revision = is_idle.then_some(revision);
            }
            Ok(CHECK_EVERY)
        };
        ERASING.repeat(&stop, step).await;
    }

    fn erase_messages(&self) -> io::Result<()> {
        let Some(set) = self.0.index.reader().removals().of(&self.0.index.own()) else {
            return Ok(());
        };
        let _saving = self.0.saving.lock();
        let entries: Vec<_> = self.0.entries.lock().values().cloned().collect();
        for mut entry in entries {
            let removed_at = set
                .removals()
                .filter(|removal| removal.is_personal_data && removal.dataset == entry.dataset)
                .map(|removal| removal.removed_at)
                .max();

            let members = entry.series.iter_mut().flat_map(|series| series.members.values_mut());
            let runs = members.filter_map(|member| member.last_run.as_mut()).chain(&mut entry.runs);
            let earlier = runs.filter(|run| Some(run.started_at) <= removed_at);
            let mut has_erased = false;
            for run in earlier {
                has_erased |= run.message.take().is_some();
            }

            if has_erased {
                let path = self.0.folder.join(&entry.id);
                disk::with_reserve(&self.0.access.data, || JOB.write(&path, &entry))?;
                self.insert(entry);
            }
        }
        Ok(())
    }
}
