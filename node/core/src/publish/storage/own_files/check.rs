//! Checks that every file the agency has signed is on the disk and intact.

use std::io;
use std::time::{Duration, Instant};

use dela_dataset::TrashReason;
use dela_files::Condition;
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::EntityId;

use super::{DatasetVisibility, OwnFiles, RecoveryState, Trashed};
use crate::publish::PublishError;

/// How long a hash counts for a file whose metadata are unchanged. Every file is therefore read
/// about once a day.
const HASHED_EVERY: Duration = Duration::from_secs(24 * 60 * 60);

/// How long a check is reused for metrics and notifications.
const REUSED_FOR: Duration = Duration::from_secs(60);

/// How much work a check may do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Depth {
    /// For metrics: reuses a recent check, and hashes for half a second at most.
    Quick,
    /// For an interactive request: hashes for up to 20 seconds, well within the request's timeout.
    Thorough,
    /// In the background: hashes for two seconds, so that a node that stops need not wait.
    Step,
}

/// A signed edition that cannot be served.
#[derive(Debug, Clone)]
pub struct BadFile {
    pub(crate) dataset: EntityId,
    pub(crate) name: String,
    pub(crate) edition: Edition,
    pub(crate) is_newest: bool,
    pub(crate) condition: Condition,
    pub(crate) recovery: RecoveryState,
}

/// The result of a check.
#[derive(Debug, Clone)]
pub struct FileCheck {
    at: Instant,
    /// How many editions are signed.
    pub(crate) editions: usize,
    /// How many of them there was no time to hash.
    pub(crate) unchecked: usize,
    pub(crate) bad: Vec<BadFile>,
    /// How many files are in the trash.
    pub(crate) trashed: usize,
    pub(crate) trashed_bytes: u64,
    /// How many earlier editions of redacted files are there too. They need no decision.
    pub(crate) superseded: usize,
}

impl OwnFiles {
    /// Discards the cached check, after a change.
    pub(crate) fn forget_check(&self) {
        *self.last_check.lock() = None;
    }

    /// Checks the agency's files. Newly found damage starts a recovery.
    pub fn check(&self, depth: Depth) -> Result<FileCheck, PublishError> {
        let recent = self.last_check.lock().clone().filter(|last| last.at.elapsed() < REUSED_FOR);
        let hashing_max = match (depth, recent) {
            (Depth::Quick, Some(recent)) => return Ok(recent),
            (Depth::Quick, None) => Duration::from_millis(500),
            (Depth::Thorough, _) => Duration::from_secs(20),
            (Depth::Step, _) => Duration::from_secs(2),
        };

        let mut check = self.start_check()?;

        for (dataset, files) in self.all_signed()? {
            if !matches!(self.standing(&dataset)?, DatasetVisibility::Public) {
                continue;
            }
            for file in files {
                self.check_file(dataset, file, hashing_max, &mut check);
            }
        }

        // A file may have been removed while the others were hashed.
        check.bad.retain(|bad| match self.signed(&bad.dataset) {
            Ok(files) => super::hashes(&files).contains(&bad.edition.file),
            Err(_) => true,
        });
        *self.last_check.lock() = Some(check.clone());
        Ok(check)
    }

    /// Returns a check that has counted the trash, but no edition yet.
    fn start_check(&self) -> io::Result<FileCheck> {
        let needs_no_decision = |entry: &Trashed| {
            matches!(entry.reason(), TrashReason::Superseded | TrashReason::Removed)
        };
        let (superseded, trash): (Vec<_>, Vec<_>) =
            self.trashed()?.into_iter().partition(needs_no_decision);
        Ok(FileCheck {
            at: Instant::now(),
            editions: 0,
            unchecked: 0,
            bad: Vec::new(),
            trashed: trash.len(),
            superseded: superseded.len(),
            trashed_bytes: trash.iter().map(Trashed::bytes).sum(),
        })
    }

    /// Adds a file's editions to a check. Once that has run for `hashing_max`, nothing is hashed.
    fn check_file(
        &self,
        dataset: EntityId,
        file: DataFile,
        hashing_max: Duration,
        check: &mut FileCheck,
    ) {
        for (position, edition) in file.editions.into_iter().enumerate() {
            check.editions += 1;
            let condition = if check.at.elapsed() < hashing_max {
                Some(self.files.condition_within(&edition.file, HASHED_EVERY))
            } else {
                self.files.known_condition(&edition.file, HASHED_EVERY)
            };

            match condition {
                None => check.unchecked += 1,
                Some(Condition::Intact) => self.damage.record(edition.file, None),
                Some(condition) => {
                    self.damage.report(&edition.file);
                    let recovery = self.damage.recovery_of(&edition.file);
                    let name = file.name.clone();
                    let is_newest = position == 0;
                    check.bad.push(BadFile {
                        dataset,
                        name,
                        edition,
                        is_newest,
                        condition,
                        recovery,
                    });
                }
            }
        }
    }
}
