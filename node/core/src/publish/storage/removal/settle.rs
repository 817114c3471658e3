//! Completes removals: those that could not be published at once, and those that peers return to a
//! restored node.
//!
//! Invariant: no bytes are deleted that a shared file uses, or that were uploaded again after their
//! removal.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::removal::{Removal, RemovalSet, name_hash};
use tokio::time::{Instant, sleep};

use crate::publish::editions::without_files;
use crate::publish::storage::Storage;
use crate::publish::storage::own_files::{FileIntent, TrashEntry};
use crate::publish::{HeldEdition, PublishError, PublishGuard, Publisher};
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
        let mut seen = None;
        let mut retry_at = None::<Instant>;
        loop {
            let revision = self.index.reader().removals().revision_of(&self.index.own());
            let may_publish = live.borrow().is_whole();
            let state = (revision, may_publish, self.storage.is_incomplete());
            let is_due = seen.replace(state) != Some(state)
                || retry_at.is_some_and(|at| at <= Instant::now());
            if is_due && self.own_files.own_removals().is_some() {
                let pause = match Box::pin(self.settle()).await {
                    Err(error) if error.is_not_ready() => Some(RETRY),
                    settled => reporter.record(settled),
                };
                retry_at = pause.map(|pause| Instant::now() + pause);
            }
            sleep(CHECK_EVERY).await;
        }
    }

    async fn settle(&self) -> Result<(), PublishError> {
        let locked = self.lock().await;
        let purged = self.blocking(|this| this.storage.purge()).await;
        locked.publish_removals(FileIntent::default()).await.and(purged)
    }
}

impl Storage {
    /// Returns whether the store lacks some of the agency's records.
    pub(super) fn is_incomplete(&self) -> bool {
        let live = self.index.driver_status();
        live.is_recovering() || live.lacks_its_own().is_some()
    }

    /// Deletes the removed editions that are still on the disk. They pass through the trash, where
    /// their labels distinguish them from later uploads of the same bytes.
    fn purge(&self) -> Result<(), PublishError> {
        if let Some(set) = self.own_files.own_removals()
            && !self.is_incomplete()
        {
            let present = set.removals().filter(|removal| self.files.find(&removal.file).is_some());
            let mut datasets: BTreeSet<EntityId> = present.map(|removal| removal.dataset).collect();
            let covered = self.index.reader().covered_records(&set)?;
            datasets.extend(covered.iter().map(|covered| covered.remaining.dataset));
            let mut lost = BTreeSet::new();
            for dataset in &datasets {
                lost.extend(self.own_files.update(dataset, &FileIntent::default())?);
            }
            self.own_files.delete_unused(&lost)?;
        }
        self.purge_trash()
    }

    /// Deletes the removed editions in the trash, the held editions that would bring them back, and
    /// their traces in contracts.
    pub(in crate::publish) fn purge_trash(&self) -> Result<(), PublishError> {
        let Some(set) = self.own_files.own_removals() else { return Ok(()) };
        let purge = || -> io::Result<()> {
            for entry in self.own_files.trash().entries()? {
                let editions = entry.editions.iter().copied();
                let removed: Vec<_> = editions
                    .filter(|edition| {
                        is_removed(&set, &entry, edition) || is_retracted(&set, &entry, edition)
                    })
                    .collect();
                if removed.len() == entry.editions.len() {
                    entry.delete()?;
                } else {
                    entry.delete_editions(&removed)?;
                }
            }
            for held in self.held.all()? {
                if set.removals().any(|removal| ends_hold(removal, &held)) {
                    self.held.delete(&held.dataset, &held.name)?;
                }
            }
            Ok(())
        };
        let purged = purge();
        self.own_files.forget_check();
        purged.map_err(PublishError::Disk).and(self.review.purge_contracts())
    }
}

impl PublishGuard {
    /// Replaces the records that still list removed editions.
    pub(super) async fn publish_removals(&self, intent: FileIntent) -> Result<(), PublishError> {
        let statements = self.blocking(move |this| {
            let Some(set) = this.own_files.own_removals() else { return Ok(Vec::new()) };
            let mut all = this.index.reader().covered_records(&set)?;
            // Only the newest edition is signed with its tables, and that may be another one now.
            let files = all.iter_mut().flat_map(|covered| &mut covered.remaining.files);
            for newest in files.filter_map(|file| file.editions.first_mut()) {
                if newest.tables.is_empty() {
                    newest.tables = this.files.contents(&newest.file).unwrap_or_default().tables;
                }
            }
            Ok(all.iter().map(|covered| without_files(&covered.remaining)).collect())
        });
        let statements = statements.await?;
        if statements.is_empty() {
            return Ok(());
        }
        self.publisher.refuse_while_recovering()?;
        self.send_with(statements, intent).await.map(drop)
    }
}

/// Returns whether a removal also deletes a held edition: a copy of personal data, or a successor of
/// the removed file that has personal data too or that its link can deliver again.
fn ends_hold(removal: &Removal, held: &HeldEdition) -> bool {
    let mut names = held.replaces.iter().chain([&held.name]);
    let is_later = match held.known_removal {
        Some(known) => known < removal.removed_at,
        None => held.since <= removal.removed_at,
    };
    let is_successor = removal.dataset == held.dataset
        && is_later
        && names.any(|name| name_hash(name) == removal.name);
    (removal.is_personal_data && (is_successor || removal.file == held.edition))
        || (held.is_linked && is_successor)
}

/// Returns whether an edition in the trash was removed. A backup may have it under a former name.
fn is_removed(set: &RemovalSet, entry: &TrashEntry, file: &FileId) -> bool {
    let covers = |removal: &Removal| {
        let Some(origin) = entry.origin() else { return removal.is_personal_data };
        origin.file.editions.iter().filter(|edition| edition.file == *file).all(|edition| {
            let is_named = name_hash(&origin.file.name) == removal.name;
            let is_same = origin.dataset == removal.dataset
                && (edition.issued_at == removal.through
                    || (is_named && edition.issued_at < removal.through));
            is_same || (removal.is_personal_data && edition.issued_at <= removal.removed_at)
        })
    };
    // The removal that put an entry here may return from a peer at any time.
    let applies = |removal: &&Removal| removal.is_personal_data || !entry.is_kept_by_removal();
    set.removals().filter(|removal| removal.file == *file).filter(applies).any(covers)
}

/// Returns whether an edition in the trash belongs to the past of a removed file, as after a restore.
/// An ordinary removal covers only entries that lost their record after it. It spares those that a
/// person has put there, whatever the clock showed.
fn is_retracted(set: &RemovalSet, entry: &TrashEntry, file: &FileId) -> bool {
    let Some(origin) = entry.origin() else { return false };
    let editions = origin.file.editions.iter().filter(|edition| edition.file == *file);
    editions.map(|edition| edition.issued_at).max().is_some_and(|issued_at| {
        set.retracting(origin.dataset, &origin.file.name, issued_at).any(|retraction| {
            retraction.is_personal_data() || Some(retraction.stated_at) < entry.unlisted_at()
        })
    })
}
