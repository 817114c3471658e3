//! Removes cached files that may no longer be served.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_protocol::edition::Editions;
use dela_protocol::id::EntityId;
use tokio_util::sync::CancellationToken;

use super::withdrawal::{Revision, is_shared};
use super::{DatasetRef, FileCache, notes};
use crate::files::blocking;
use crate::tasks::{Backoff, Work};

/// How often all copies are checked, for those whose state was unknown before.
const TIDIED_EVERY: Duration = Duration::from_secs(60 * 60);

/// How long changes gather after a check: they come by the thousand when a catalogue arrives.
const BURST: Duration = Duration::from_secs(1);

/// How many changes are checked one by one. After more, all copies are checked.
const CHANGES_MAX: usize = 1_000;

static TIDYING: Work = Work {
    id: "file-cache",
    what: words("radera avpublicerade filer ur cachen", "delete withdrawn files from the cache"),
    backoff: Backoff::new(BURST, Duration::from_secs(10 * 60)),
};

impl FileCache {
    /// Removes copies as soon as they may no longer be served, until `stop` is cancelled.
    pub async fn tidy(self, stop: CancellationToken) {
        let mut status = self.index.live();
        let mut since = None;
        let reporter = TIDYING.reporter();
        loop {
            let revision = Revision::of(&status.borrow_and_update());
            let cache = self.clone();
            let checked = blocking(move || cache.remove_withdrawn(since)).await;
            let are_all_known = matches!(checked, Ok(true));
            let pause = reporter.record(checked).unwrap_or(TIDIED_EVERY);

            let changed = async {
                tokio::time::sleep(BURST).await;
                let status = status.wait_for(|status| !revision.is_current(status)).await;
                status.map(|status| revision.has_same_rules(&status))
            };
            // The next check covers only later changes, or everything if this is `None`.
            since = tokio::select! {
                () = stop.cancelled() => return,
                () = tokio::time::sleep(pause) => None,
                changed = changed => match changed {
                    Ok(same_rules) => (are_all_known && same_rules).then_some(revision.last_change),
                    Err(_) => return,
                },
            };
        }
    }

    /// Checks the copies whose datasets have changed after `since`, or else all. Returns whether
    /// the state of each is known.
    fn remove_withdrawn(&self, since: Option<u64>) -> io::Result<bool> {
        let mut changed: Option<BTreeSet<EntityId>> = None;
        if let Some(since) = since {
            let changes =
                self.index.reader().changes_after(since, CHANGES_MAX).map_err(io::Error::other)?;
            if changes.len() < CHANGES_MAX {
                changed = Some(changes.into_iter().map(|change| change.entity).collect());
            }
        }

        let is_unchanged = |named: &DatasetRef| {
            let editions = EntityId::of(&named.agency, &Editions::iri(&named.dataset));
            // A change of the dataset may have restricted its access.
            changed.as_ref().is_some_and(|entities| {
                !entities.contains(&editions) && !entities.contains(&named.dataset)
            })
        };

        let mut withdrawn = BTreeSet::new();
        let mut are_all_known = true;
        for (file, note) in self.files.notes()? {
            let datasets = notes::parse(&note);
            if !datasets.is_empty() && datasets.iter().all(is_unchanged) {
                continue;
            }
            // Each dataset shares the file, does not share it, or is unknown for now.
            let states: Vec<_> =
                datasets.into_iter().map(|named| is_shared(&self.index, named, &file)).collect();
            are_all_known &= !states.contains(&None);
            if states.iter().all(|state| *state == Some(false)) {
                withdrawn.insert(file);
            }
        }

        self.files.remove(&withdrawn)?;
        Ok(are_all_known)
    }
}
