//! Pending withdrawals, which wait so that they can be undone.
//!
//! The web UI withdraws at once. A node only lists the withdrawals that a release up to 0.4.0 left
//! unsigned, for staff to confirm or cancel. The rest of this module is released API.
//!
//! Invariants:
//! - A pending withdrawal is saved to disk before it is reported as pending.
//! - The user always gets the full undo period, also if the clock jumps. After a restart, pending
//!   withdrawals are stopped and must be confirmed again, as must any that could not be signed.
//! - A withdrawal that is being signed cannot be undone, and is never reported as undone.

use core::time::Duration;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use dela_catalogue::language::Language;
use dela_os::clock::{JumpDetector, now};
use dela_os::state_file::StateFile;
use dela_os::{atomic_file, disk};
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::publish::{PublishError, Publisher};
use crate::query::{DatasetName, IndexError};
use crate::tasks::spawn_blocking;

/// How long a withdrawal can be undone: long enough to notice a mistake, and short enough that the
/// user still has the page open.
pub const UNDO_WITHIN: Duration = Duration::from_secs(30);

/// The maximum number of pending withdrawals. Larger changes belong in an import.
pub const POSTPONED_MAX: usize = 100;

/// The name of the file in the data folder.
pub const FILE_NAME: &str = "withdrawals";

/// The maximum size of the file: a hundred titles and reasons of a thousand characters.
const FILE_BYTES_MAX: u64 = 1024 * 1024;

const FILE: StateFile<Vec<Postponed>> = StateFile::declared(FILE_NAME).limited_to(FILE_BYTES_MAX);

/// How many characters of a title are stored for display.
const TITLE_CHARS_MAX: usize = 300;

/// A pending withdrawal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Postponed {
    /// The entry to withdraw.
    pub id: EntityId,
    /// Its title.
    pub title: String,
    /// The reason that is given with the withdrawal.
    pub reason: String,
    /// When it was requested.
    pub asked_at: Timestamp,
    /// Its state.
    pub state: PostponedState,
}

/// The state of a pending withdrawal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PostponedState {
    /// It will be signed at this time, unless it is undone first.
    Due(Timestamp),
    /// It is being signed.
    Signing,
    /// The node restarted before it was signed. It must be confirmed again.
    Interrupted,
    /// Signing failed for this reason. It must be confirmed again.
    Failed(String),
}

/// The reason that the pending withdrawals cannot be changed.
#[derive(Debug, thiserror::Error)]
pub enum PostponeError {
    /// The limit on pending withdrawals has been reached.
    #[error("{POSTPONED_MAX} withdrawals are already pending")]
    TooMany,
    /// The list cannot be saved.
    #[error("cannot save the pending withdrawal: {0}")]
    File(#[from] io::Error),
}

/// The pending withdrawals. Clones share their state.
#[derive(Debug, Clone)]
pub struct Withdrawals {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    file: PathBuf,
    publisher: Publisher,
    waiting: Mutex<Vec<Postponed>>,
    jumps: Mutex<JumpDetector>,
    pub(crate) changed: Notify,
}

impl Withdrawals {
    /// Loads the withdrawals that were pending when the node stopped. Each must be confirmed again.
    /// A damaged file is set aside, so its entries stay published.
    pub fn open(file: PathBuf, publisher: Publisher) -> Self {
        let mut waiting = FILE.load(&file).unwrap_or_default();
        waiting.truncate(POSTPONED_MAX);
        for pending in &mut waiting {
            if !matches!(pending.state, PostponedState::Failed(_)) {
                pending.state = PostponedState::Interrupted;
            }
        }
        let waiting = Mutex::new(waiting);
        let jumps = Mutex::new(JumpDetector::new(now()));
        let inner = Inner { file, publisher, waiting, jumps, changed: Notify::new() };
        Self { inner: Arc::new(inner) }
    }

    /// Returns the pending withdrawals, in the order of their requests.
    pub fn list(&self) -> Vec<Postponed> {
        self.waiting().clone()
    }

    /// Returns the withdrawals that must be confirmed again, each with its error if signing failed.
    /// Entries that have since been withdrawn in another way are left out.
    pub(crate) fn stopped(&self) -> Vec<(Postponed, Option<String>)> {
        let mut stopped = Vec::new();
        for pending in self.list() {
            let error = match &pending.state {
                PostponedState::Due(_) | PostponedState::Signing => continue,
                PostponedState::Interrupted => None,
                PostponedState::Failed(error) => Some(error.clone()),
            };
            let record = self.inner.publisher.index.record(&DatasetName::Id(pending.id));
            let is_gone =
                matches!(record, Err(IndexError::Withdrawn { .. } | IndexError::NotFound(_)));
            if !is_gone {
                stopped.push((pending, error));
            }
        }
        stopped
    }

    /// Saves the list, also on a full disk.
    fn save(&self, waiting: &Vec<Postponed>) -> io::Result<()> {
        let file = &self.inner.file;
        disk::with_reserve(atomic_file::folder_of(file), || FILE.write(file, waiting))
    }

    /// Locks the list, with its deadlines by the system clock as it is now.
    fn waiting(&self) -> MutexGuard<'_, Vec<Postponed>> {
        let mut waiting = self.inner.waiting.lock();
        adjust_for_clock_jump(&mut waiting, &mut self.inner.jumps.lock());
        waiting
    }

    /// Schedules the withdrawal of an entry for the end of the undo period. Writes to the disk.
    pub fn postpone(
        &self,
        id: EntityId,
        title: &str,
        reason: &str,
        now: Timestamp,
    ) -> Result<(), PostponeError> {
        self.update_and_save(|waiting| {
            // A new request restarts the undo period, unless the withdrawal is already being
            // signed.
            waiting.retain(|pending| pending.id != id || pending.state == PostponedState::Signing);
            if waiting.iter().any(|pending| pending.id == id) {
                return Ok(());
            }
            if waiting.len() >= POSTPONED_MAX {
                return Err(PostponeError::TooMany);
            }

            waiting.push(Postponed {
                id,
                title: title.chars().take(TITLE_CHARS_MAX).collect(),
                reason: reason.to_owned(),
                asked_at: now,
                state: PostponedState::Due(now.after(UNDO_WITHIN)),
            });
            Ok(())
        })
    }

    /// Reschedules an interrupted or failed withdrawal, with a new undo period. Writes to the disk.
    pub fn resume(&self, id: &EntityId, now: Timestamp) -> Result<(), PostponeError> {
        self.update_and_save(|waiting| {
            let stopped = waiting.iter_mut().find(|pending| {
                let state = &pending.state;
                pending.id == *id
                    && matches!(state, PostponedState::Interrupted | PostponedState::Failed(_))
            });
            if let Some(pending) = stopped {
                pending.state = PostponedState::Due(now.after(UNDO_WITHIN));
            }
            Ok(())
        })
    }

    /// Cancels a pending withdrawal. Returns `false` if there is none, or it is already being
    /// signed. Writes to the disk.
    pub fn undo(&self, id: &EntityId) -> Result<bool, PostponeError> {
        self.update_and_save(|waiting| {
            let before = waiting.len();
            waiting.retain(|pending| pending.id != *id || pending.state == PostponedState::Signing);
            Ok(waiting.len() < before)
        })
    }

    /// Signs the withdrawals that are due.
    pub async fn carry_out_due(&self, now: Timestamp) {
        for pending in self.take_due(now) {
            let name = DatasetName::Id(pending.id);
            let result =
                self.inner.publisher.withdraw(name, pending.reason, Language::English).await;
            let failure = match result {
                // An entry that is already gone needs no withdrawal.
                Ok(_)
                | Err(PublishError::Index(
                    IndexError::Withdrawn { .. } | IndexError::NotFound(_),
                )) => None,
                Err(error) => {
                    tracing::error!(dataset = %pending.id, %error, "could not sign a withdrawal");
                    Some(PostponedState::Failed(error.to_string()))
                }
            };
            self.record_signing_result(pending.id, failure).await;
        }
    }

    fn take_due(&self, now: Timestamp) -> Vec<Postponed> {
        let mut due = Vec::new();
        for pending in self.waiting().iter_mut() {
            if matches!(pending.state, PostponedState::Due(at) if at <= now) {
                pending.state = PostponedState::Signing;
                due.push(pending.clone());
            }
        }
        due
    }

    /// Records the result of signing. Memory is updated even if saving fails; the withdrawal then
    /// shows as interrupted after a restart.
    async fn record_signing_result(&self, id: EntityId, failure: Option<PostponedState>) {
        let withdrawals = self.clone();
        let saved = spawn_blocking(move || {
            // The lock is held during the write, to exclude concurrent changes.
            let mut waiting = withdrawals.inner.waiting.lock();
            match failure {
                None => waiting.retain(|pending| pending.id != id),
                Some(failure) => {
                    for pending in waiting.iter_mut().filter(|pending| pending.id == id) {
                        pending.state = failure.clone();
                    }
                }
            }
            withdrawals.save(&waiting)
        });

        if let Ok(Err(error)) = saved.await {
            tracing::error!(%error, "could not save the result of a withdrawal");
        }
    }

    /// Signs withdrawals as they become due by `clock`, until `stop` is cancelled.
    pub async fn follow(
        self,
        stop: CancellationToken,
        clock: impl Fn() -> Timestamp + Send + Sync + 'static,
    ) {
        while !stop.is_cancelled() {
            self.carry_out_due(clock()).await;
            let due_times = self.list().into_iter().filter_map(|pending| match pending.state {
                PostponedState::Due(at) => Some(at),
                _ => None,
            });
            // The wait is capped, so that a change of the clock is noticed soon.
            let wait = match due_times.min() {
                Some(next_due) => next_due.since(clock()).min(UNDO_WITHIN),
                None => UNDO_WITHIN,
            };
            stop.run_until_cancelled(timeout(wait, self.inner.changed.notified())).await;
        }
    }

    /// Changes the pending withdrawals. The change takes effect only after it has been saved.
    fn update_and_save<T>(
        &self,
        change: impl FnOnce(&mut Vec<Postponed>) -> Result<T, PostponeError>,
    ) -> Result<T, PostponeError> {
        let mut waiting = self.waiting();
        let mut changed = waiting.clone();
        let result = change(&mut changed)?;
        self.save(&changed)?;
        *waiting = changed;
        drop(waiting);
        self.inner.changed.notify_one();
        Ok(result)
    }
}

/// Keeps the remaining undo periods as they were before a jump of the system clock.
fn adjust_for_clock_jump(waiting: &mut [Postponed], jumps: &mut JumpDetector) {
    jumps.adjust(waiting.iter_mut().filter_map(|pending| match &mut pending.state {
        PostponedState::Due(at) => Some(at),
        _ => None,
    }));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn withdrawal_requested_at(asked_at: Timestamp) -> Postponed {
        Postponed {
            id: EntityId::from_bytes([1; 16]),
            title: String::new(),
            reason: String::new(),
            asked_at,
            state: PostponedState::Due(asked_at.after(UNDO_WITHIN)),
        }
    }

    #[test]
    fn a_jump_of_the_clock_neither_shortens_nor_prolongs_the_undo_period() {
        let long_ago = Timestamp::from_millis(1_000);
        let tomorrow = now().after(Duration::from_hours(24));

        for time_before_jump in [long_ago, tomorrow] {
            let mut waiting = [withdrawal_requested_at(time_before_jump)];
            let earliest = now().after(UNDO_WITHIN);

            adjust_for_clock_jump(&mut waiting, &mut JumpDetector::new(time_before_jump));

            let latest = now().after(UNDO_WITHIN + Duration::from_secs(1));
            let PostponedState::Due(due_at) = waiting[0].state else { panic!("it is not due") };
            assert!((earliest..=latest).contains(&due_at));
        }
    }
}
