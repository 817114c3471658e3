//! Completes removals: those that could not be published at once, and those that peers return to a
//! restored node.
//!
//! Invariant: no bytes are deleted that a shared file uses, or that were uploaded again after their
//! removal.

use std::collections::BTreeSet;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_protocol::edition::Editions;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::record::{RecordKind, Statement};
use tokio::time::{Instant, sleep};

use crate::publish::editions::without_files;
use crate::publish::storage::own_files::OwnFiles;
use crate::publish::{PublishError, PublishGuard, Publisher};
use crate::tasks::{Backoff, Work};

/// How often the node looks for removals that are not complete.
const CHECK_EVERY: Duration = Duration::from_millis(500);

/// The wait after a failure, unless something changes before.
const RETRY: Duration = Duration::from_secs(10);

static SETTLING: Work = Work {
    id: "removals",
    what: words("slutföra borttagningen av filer", "complete the removal of files"),
    backoff: Backoff::new(RETRY, Duration::from_secs(60)),
};

impl Publisher {
    /// Completes removals whenever they, or the node's ability to publish, change. Never returns.
    pub(in crate::publish) async fn settle_removals(&self) {
        let live = self.index.live();
        let reporter = SETTLING.reporter();
        let mut last_state = None;
        let mut retry_at = None::<Instant>;

        loop {
            let revision = self.index.reader().removals().revision_of(&self.index.own());
            let may_publish = live.borrow().is_whole();
            let state = (revision, may_publish, self.own_files.is_complete());
            let has_changed = last_state != Some(state);
            last_state = Some(state);

            let is_due = has_changed || retry_at.is_some_and(|at| at <= Instant::now());
            if is_due && self.own_files.own_removals().is_some() {
                let pause = match Box::pin(self.settle()).await {
                    Err(error) if error.is_not_ready() => Some(RETRY),
                    result => reporter.record(result),
                };
                retry_at = pause.map(|pause| Instant::now() + pause);
            }
            sleep(CHECK_EVERY).await;
        }
    }

    async fn settle(&self) -> Result<(), PublishError> {
        let locked = self.lock().await;
        let purged = self.blocking(|this| this.own_files.purge()).await;
        locked.publish_removals().await.and(purged)
    }
}

impl Publisher {
    /// Returns the lists of files without the removed editions, their calendars, and the withdrawals of
    /// retracted entries. Reads the disk.
    fn statements_after_removals(&self) -> Result<Vec<Statement>, PublishError> {
        let Some(set) = self.own_files.own_removals() else { return Ok(Vec::new()) };
        let mut affected_datasets = self.index.reader().covered_records(&set)?;

        // Only the newest edition is signed with its tables, and that may be another one now.
        let files = affected_datasets.iter_mut().flat_map(|affected| &mut affected.remaining.files);
        for newest in files.filter_map(|file| file.editions.first_mut()) {
            if newest.tables.is_empty() {
                newest.tables = self.files.contents(&newest.file).unwrap_or_default().tables;
            }
        }

        let mut statements = Vec::new();
        for affected in &mut affected_datasets {
            self.own_files.trim_list(&mut affected.remaining, &[])?;
            let mut lists =
                affected.records.iter().filter(|record| record.kind() == RecordKind::Editions);
            let signed_list = lists.find_map(|record| Editions::decode(record.body()).ok());
            if let Some(signed_list) = signed_list {
                statements
                    .extend(self.calendars_after_removal(&signed_list.files, &affected.remaining)?);
            }
            statements.push(without_files(&affected.remaining));
        }

        for record in self.index.reader().retracted_entries(&set)? {
            let iri = record.iri().ok().flatten();
            statements.extend(iri.map(|iri| Statement::withdraw(&iri, "")));
        }
        Ok(statements)
    }
}

impl OwnFiles {
    /// Gives the signed removals their consequences in every state that they may concern.
    pub(in crate::publish) fn purge(&self) -> Result<(), PublishError> {
        let Some(set) = self.own_removals() else { return Ok(()) };
        let mut datasets: BTreeSet<EntityId> =
            set.removals().map(|removal| removal.dataset).collect();
        datasets.extend(set.retractions().map(|retraction| retraction.dataset));
        // Any dataset may have a private copy of personal data.
        datasets.extend(self.states.find(|summary| {
            let (held_count, _) = summary.held;
            held_count > 0 || !summary.trash.is_empty()
        })?);

        for dataset in datasets.into_iter().filter(|dataset| !self.is_proposing(*dataset)) {
            self.follow(dataset)?;
        }
        self.finish_all().and(self.purge_strays())
    }

    /// Deletes personal data among the bytes that no state describes.
    pub(in crate::publish) fn purge_strays(&self) -> Result<(), PublishError> {
        let Some(set) = self.own_removals() else { return Ok(()) };
        let personal_data = set.removals().filter(|removal| removal.is_personal_data);
        let personal_data: BTreeSet<FileId> = personal_data.map(|removal| removal.file).collect();

        for stray in self.strays()? {
            for hash in stray.editions.iter().filter(|hash| personal_data.contains(hash)) {
                self.trash.delete_last(&stray.id, *hash)?;
            }
        }
        self.forget_check();
        Ok(self.delete_stray_holds(|_, _, hash| {
            hash.is_some_and(|hash| personal_data.contains(&hash))
        })?)
    }
}

impl PublishGuard {
    /// Replaces the records that still list removed editions.
    pub(super) async fn publish_removals(&self) -> Result<(), PublishError> {
        let statements = self.blocking(Publisher::statements_after_removals).await?;
        if statements.is_empty() {
            return Ok(());
        }
        self.publisher.refuse_while_recovering()?;
        self.send(statements).await.map(drop)
    }
}
