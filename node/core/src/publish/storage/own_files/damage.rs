//! Connects the places that notice a missing or damaged file with the task that recovers it.
//!
//! Invariant: a file raises the alarm once, and again only after it was found intact or its dataset
//! was published. Requests for a lost or unknown file therefore cause no work.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::id::FileId;
use parking_lot::Mutex;
use tokio::sync::Notify;

/// Why an edition was not recovered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum RecoveryFailure {
    /// No reachable node has it.
    NoSource,
    /// Its dataset is hidden on this node, which therefore does not fetch its files.
    Hidden,
    /// This node could not read or store it.
    Local(String),
}

/// The state of the automatic recovery of one edition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum RecoveryState {
    /// This node does not fetch files from others.
    Off,
    /// It is being fetched, or is waiting for its turn.
    InProgress,
    /// The last attempt failed, and it will be tried again.
    Failed(RecoveryFailure),
}

/// The editions that are expected on the disk, and the failures to recover those that are not.
#[derive(Debug, Default)]
pub(crate) struct DamageWatch {
    state: Mutex<WatchState>,
    alarm: Notify,
}

#[derive(Debug, Default)]
struct WatchState {
    expected: BTreeSet<FileId>,
    /// `None` unless files are fetched from other nodes.
    failures: Option<BTreeMap<FileId, RecoveryFailure>>,
}

impl DamageWatch {
    /// Notes that these editions are signed, and should be intact.
    pub(crate) fn track(&self, files: impl IntoIterator<Item = FileId>) {
        self.state.lock().expected.extend(files);
    }

    /// Forgets editions that are no longer signed.
    pub(crate) fn untrack(&self, files: &BTreeSet<FileId>) {
        let mut state = self.state.lock();
        for file in files {
            state.expected.remove(file);
        }
    }

    /// Reports that a file is not intact. Raises the alarm if it was expected to be.
    pub(crate) fn report(&self, file: &FileId) {
        if self.state.lock().expected.remove(file) {
            self.alarm.notify_one();
        }
    }

    /// Waits for the alarm. One that was raised while nobody waited counts too.
    pub(crate) async fn alarm(&self) {
        self.alarm.notified().await;
    }

    /// Notes that files are fetched from other nodes, and forgets all earlier failures.
    pub(crate) fn start_recovery(&self) {
        self.state.lock().failures = Some(BTreeMap::new());
    }

    /// Records the result of an attempt to recover a file.
    pub(crate) fn record(&self, file: FileId, failure: Option<RecoveryFailure>) {
        let mut state = self.state.lock();
        if failure.is_none() {
            state.expected.insert(file);
        }
        let Some(failures) = &mut state.failures else { return };
        match failure {
            Some(failure) => failures.insert(file, failure),
            None => failures.remove(&file),
        };
    }

    /// Returns the state of the recovery of a file that is not intact.
    pub(crate) fn recovery_of(&self, file: &FileId) -> RecoveryState {
        match self.state.lock().failures.as_ref().map(|failures| failures.get(file)) {
            None => RecoveryState::Off,
            Some(None) => RecoveryState::InProgress,
            Some(Some(failure)) => RecoveryState::Failed(failure.clone()),
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    const FILE: FileId = FileId::from_bytes([1; 32]);

    /// Reports damage to a file, and returns whether that raises the alarm.
    fn report_raises_alarm(watch: &DamageWatch, file: FileId) -> bool {
        watch.report(&file);
        watch.alarm().now_or_never().is_some()
    }

    #[test]
    fn damage_raises_the_alarm_once_until_the_file_is_recovered() {
        let watch = DamageWatch::default();
        watch.track([FILE]);

        assert!(report_raises_alarm(&watch, FILE));
        assert!(!report_raises_alarm(&watch, FILE));

        let no_failure = None;
        watch.record(FILE, no_failure);
        assert!(report_raises_alarm(&watch, FILE), "it was recovered, and is damaged again");
    }

    #[test]
    fn only_a_tracked_file_raises_the_alarm() {
        let watch = DamageWatch::default();
        let other_file = FileId::from_bytes([2; 32]);

        watch.track([FILE]);
        assert!(!report_raises_alarm(&watch, other_file));

        watch.untrack(&BTreeSet::from([FILE]));
        assert!(!report_raises_alarm(&watch, FILE));
    }

    #[test]
    fn a_recovery_is_in_progress_until_an_attempt_fails() {
        let watch = DamageWatch::default();
        let file = FileId::from_bytes([1; 32]);
        assert_eq!(watch.recovery_of(&file), RecoveryState::Off);

        watch.start_recovery();
        assert_eq!(watch.recovery_of(&file), RecoveryState::InProgress);

        watch.record(file, Some(RecoveryFailure::NoSource));
        assert_eq!(watch.recovery_of(&file), RecoveryState::Failed(RecoveryFailure::NoSource));

        watch.start_recovery();
        assert_eq!(watch.recovery_of(&file), RecoveryState::InProgress);
    }
}
