//! The marks of the agencies whose removed editions still have cells in the store's files.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::id::{AgencyId, FileId};
use dela_protocol::limits::REMOVALS_PER_AGENCY_MAX;
use dela_protocol::removal::Exposure;

/// The content of the marker file of a routine erasure. Any other content is urgent, because
/// release 0.3.0 wrote an empty file for every removal.
const ROUTINE: &[u8] = b"routine\n";

/// How soon an erasure is needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Urgency {
    /// It shares the day's rewrite of the store with others.
    Routine,
    /// It is for personal data, and does not wait.
    Prompt,
}

impl Urgency {
    pub(super) fn from_marker(content: &[u8]) -> Self {
        if content == ROUTINE { Self::Routine } else { Self::Prompt }
    }

    pub(super) const fn marker(self) -> &'static [u8] {
        match self {
            Self::Routine => ROUTINE,
            Self::Prompt => b"",
        }
    }
}

/// The editions of one agency that await erasure.
#[derive(Debug, Clone)]
pub(super) struct Mark {
    urgency: Urgency,
    /// `None` stands for all removed editions: after a restart, and if there are too many to list.
    files: Option<BTreeSet<FileId>>,
}

impl Mark {
    pub(super) const fn for_all_files(urgency: Urgency) -> Self {
        Self { urgency, files: None }
    }

    pub(super) fn from_exposure(exposure: Exposure) -> Self {
        let urgency = if exposure.is_personal_data { Urgency::Prompt } else { Urgency::Routine };
        Self { urgency, files: Some(exposure.files) }
    }
}

/// The marks of all agencies.
#[derive(Debug, Default)]
pub(super) struct Marks(BTreeMap<AgencyId, Mark>);

impl Marks {
    pub(super) fn add(&mut self, agency: AgencyId, mut mark: Mark) {
        if let Some(held) = self.0.remove(&agency) {
            mark.urgency = mark.urgency.max(held.urgency);
            mark.files = mark.files.zip(held.files).map(|(new, held)| &new | &held);
        }
        mark.files.take_if(|files| files.len() > REMOVALS_PER_AGENCY_MAX);
        self.0.insert(agency, mark);
    }

    /// Moves all marks from `other` to these.
    pub(super) fn take_from(&mut self, other: &mut Self) {
        for (agency, mark) in core::mem::take(&mut other.0) {
            self.add(agency, mark);
        }
    }

    pub(super) fn agencies(&self) -> impl Iterator<Item = AgencyId> {
        self.0.keys().copied()
    }

    pub(super) fn urgency(&self, agency: &AgencyId) -> Option<Urgency> {
        self.0.get(agency).map(|mark| mark.urgency)
    }

    pub(super) fn contains(&self, agency: &AgencyId, file: &FileId) -> bool {
        let mark = self.0.get(agency);
        mark.is_some_and(|mark| mark.files.as_ref().is_none_or(|files| files.contains(file)))
    }
}
