//! The state of one source: its settings, the entries that it manages, and its latest results.
//!
//! Invariant: the stored error belongs to the last run, and a successful run clears it. A run
//! counts as failed from its start until it ends. A source that crashes the process is therefore
//! not harvested again at every start, and no manual reset is needed.

use core::time::Duration;
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use dela_catalogue::fetch::Validators;
use dela_protocol::api::{
    DatasetFiles, ListingSettings, Source, SourceError, SourceKind, SourcePublishers, SourceRun,
    SourceState, Waiting,
};
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::choice::Meanings;
use super::shrink_guard::GuardState;
use crate::publish::{ShareKind, Shares};

/// How many runs are kept in the history: five days at the default interval.
const RUNS_MAX: usize = 20;

/// How long conditional requests are used after a full harvest. The source is then fetched in full,
/// in case its validators are wrong or its entries were changed manually.
const FULL_HARVEST_EVERY: Duration = Duration::from_secs(24 * 60 * 60);

/// A dataset that was attached to a specification, and that has gone from its source.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LostAttachment {
    pub(crate) dataset: EntityId,
    pub(crate) title: String,
    /// The name of its organisation, if it was listed.
    pub(crate) publisher: Option<String>,
    pub(crate) lost_at: Timestamp,
}

/// The stored state of one source.
#[expect(clippy::struct_excessive_bools, reason = "independent fields of a stored record")]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SourceEntry {
    pub(crate) id: String,
    pub(super) address: String,
    #[serde(default)]
    pub(super) kind: SourceKind,
    pub(super) every_minutes: u32,
    pub(super) grace_hours: u32,
    /// Whether a validation error rejects the whole harvest.
    #[serde(default)]
    pub(super) strict: bool,
    /// Whether a vanished dataset is withdrawn even if it has uploaded files.
    #[serde(default)]
    pub(super) withdraw_files: bool,
    /// The vanished datasets that stay published for their uploaded files.
    #[serde(default)]
    pub(super) kept_for_files: Vec<DatasetFiles>,
    /// Whether the last successful harvest lacked some records, and so withdrew nothing.
    #[serde(default)]
    pub(super) incomplete: bool,
    /// Whose catalogue it is, and which of its publishers are wanted.
    #[serde(default)]
    pub(super) listing: ListingSettings,
    /// The publishers in its last harvest.
    #[serde(default)]
    pub(super) publishers: SourcePublishers,
    /// The organisations and datasets that its selected and excluded names have meant.
    #[serde(default)]
    pub(super) meanings: Meanings,
    #[serde(default)]
    pub(super) lost_attachments: Vec<LostAttachment>,
    pub(super) paused: bool,
    /// Whether it was restored from a backup, and no person has resumed or paused it since.
    #[serde(skip)]
    pub(super) is_restored: bool,
    pub(super) added_at: Timestamp,
    pub(super) attempted_at: Option<Timestamp>,
    pub(super) succeeded_at: Option<Timestamp>,
    pub(super) next_run_at: Timestamp,
    pub(super) failures: u32,
    /// The number of consecutive runs that started but did not finish.
    #[serde(default)]
    pub(super) unended: u32,
    pub(super) error: Option<SourceError>,
    /// The validators of the last full response, and when it was received.
    pub(super) validators: Option<(Validators, Timestamp)>,
    /// The entries that it has supplied and not withdrawn.
    pub(super) share: BTreeSet<EntityId>,
    pub(super) memory: GuardState,
    pub(super) waiting: Option<Waiting>,
    /// The latest runs, newest first.
    pub(super) runs: VecDeque<SourceRun>,
}

impl SourceEntry {
    pub(super) const fn is_scheduled(&self) -> bool {
        !self.paused && !self.is_restored
    }

    pub(super) fn is_listed(&self) -> bool {
        self.listing.listed == Some(true)
    }

    /// Makes its entries and its kind known to the publisher.
    pub(super) fn register(&self, shares: &Shares) {
        let kind = if !self.is_listed() {
            ShareKind::Own
        } else if self.listing.copy_files == Some(false) {
            ShareKind::Described
        } else if self.is_restored {
            ShareKind::Waiting
        } else {
            ShareKind::Copied
        };
        shares.set(&self.id, Arc::new(self.share.clone()));
        shares.set_kind(&self.id, kind);
    }

    /// Makes it due for a full harvest, because an unchanged response would now have another result.
    pub(super) fn repeat_harvest(&mut self, now: Timestamp) {
        self.validators = None;
        self.next_run_at = self.next_run_at.min(now);
    }

    pub(super) fn every(&self) -> Duration {
        Duration::from_secs(u64::from(self.every_minutes) * 60)
    }

    pub(super) fn grace(&self) -> Duration {
        Duration::from_secs(u64::from(self.grace_hours) * 60 * 60)
    }

    /// Returns the validators for a conditional request, unless they have expired or missing
    /// entries need another full harvest.
    pub(super) fn known(&self, now: Timestamp) -> Option<&Validators> {
        let (validators, received_at) = self.validators.as_ref()?;
        let is_fresh = now >= *received_at && now.since(*received_at) < FULL_HARVEST_EVERY;
        (is_fresh && self.memory.missing.is_empty()).then_some(validators)
    }

    /// Adds a run to the history.
    pub(super) fn remember(&mut self, run: SourceRun) {
        self.runs.push_front(run);
        self.runs.truncate(RUNS_MAX);
    }

    /// Returns the error of the last run. A run that never finished counts as an error.
    fn error(&self, is_running: bool) -> Option<SourceError> {
        if self.unended == 0 || is_running {
            return self.error.clone();
        }
        Some(SourceError {
            reason: "the node stopped while it was harvesting this source".to_owned(),
            hint: Some(
                "if it happens again, look for the cause in the node's log, and remove or pause \
                 the source"
                    .to_owned(),
            ),
            line: None,
            findings: Vec::new(),
        })
    }

    fn state(&self, error: Option<&SourceError>) -> SourceState {
        let suspicion = self.waiting.as_ref().and_then(|waiting| waiting.suspicion);
        if let Some(error) = error {
            if error.findings.is_empty() { SourceState::Failing } else { SourceState::Refused }
        } else if suspicion.is_some() {
            SourceState::Suspicious
        } else if self.waiting.is_some() {
            SourceState::Waiting
        } else if !self.is_scheduled() {
            SourceState::Paused
        } else if self.attempted_at.is_none() {
            SourceState::New
        } else {
            SourceState::InStep
        }
    }

    /// Returns the API's view of the source.
    pub(super) fn view(&self, running_since: Option<Timestamp>) -> Source {
        let error = self.error(running_since.is_some());
        Source {
            id: self.id.clone(),
            address: self.address.clone(),
            kind: self.kind,
            every_minutes: self.every_minutes,
            grace_hours: self.grace_hours,
            strict: self.strict,
            paused: !self.is_scheduled(),
            added_at: self.added_at,
            state: self.state(error.as_ref()),
            records: self.share.len() as u64,
            running_since,
            attempted_at: self.attempted_at,
            succeeded_at: self.succeeded_at,
            next_run_at: self.is_scheduled().then_some(self.next_run_at),
            error,
            failures: self.failures.saturating_add(self.unended),
            waiting: self.waiting.clone(),
            runs: self.runs.iter().cloned().collect(),
        }
    }
}
