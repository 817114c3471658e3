//! Follows what people do to a job's file.
//!
//! Invariant: a job replaces only its own edition. After a correction, a revert, a removal or a
//! restore, its next new file is held, whatever its rows and their order.

use dela_protocol::api::JobOutcome;
use dela_protocol::edition::Edition;
use dela_protocol::removal::name_hash;
use serde::{Deserialize, Serialize};

use super::entry::{Delivery, JobEntry};
use super::{JobError, Jobs};
use crate::publish::review::concerns;
use crate::publish::{Concern, PublishError};

/// An event after which a job's next file needs a review. The most serious comes last.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Interruption {
    Restore,
    Change,
    PersonalData,
}

impl Interruption {
    pub(super) fn concern(self) -> Concern {
        match self {
            Self::Restore => concerns::after_restore(),
            Self::Change => concerns::overruled(),
            Self::PersonalData => concerns::after_personal_data(),
        }
    }
}

impl JobEntry {
    /// Notes that a person has published the held file, or another before the job's first. `editions`
    /// are the shared ones, newest first.
    pub(super) fn follow_editions(&mut self, editions: &[Edition]) {
        let hold = self.runs.iter().find(|run| run.known_outcome() == Some(JobOutcome::Held));
        // An older edition may have had the same bytes.
        let accepted = editions.iter().enumerate().find(|(age, edition)| {
            Some(edition.file) == self.held
                && (*age == 0 || hold.is_some_and(|run| edition.issued_at >= run.started_at))
        });
        if let Some((_, edition)) = accepted {
            self.delivered = Some(Delivery::reviewed(edition));
            self.held = None;
            self.interruption = None;
        }
        self.first_editions.take_if(|_| self.delivered.is_some());
        let public = editions.first().map(|edition| &edition.file);
        if self.first_editions.as_ref().is_some_and(|first| first.first() != public) {
            self.interruption = self.interruption.max(Some(Interruption::Change));
        }
    }
}

impl Jobs {
    /// Returns the shared editions of a job's file, newest first. Reads the disk.
    pub(super) fn editions(&self, job: &JobEntry) -> Result<Vec<Edition>, JobError> {
        let files = self.0.index.public_files(&self.0.index.own(), &job.dataset);
        let mut files = files.map_err(PublishError::from)?.into_iter();
        Ok(files
            .find(|file| file.name == job.definition.file)
            .map(|file| file.editions)
            .unwrap_or_default())
    }

    /// Lets a job run again after the removals of its file, but not publish without a review.
    pub(super) fn acknowledge_removals(&self, job: &mut JobEntry) {
        let set = self.0.index.reader().removals().of(&self.0.index.own());
        let file = (job.dataset, name_hash(&job.definition.file));
        let known = job.known_removal;
        for removal in set.iter().flat_map(|set| set.removals()) {
            if (removal.dataset, removal.name) == file && Some(removal.removed_at) > known {
                let cause = if removal.is_personal_data {
                    Interruption::PersonalData
                } else {
                    Interruption::Change
                };
                job.interruption = job.interruption.max(Some(cause));
                job.known_removal = job.known_removal.max(Some(removal.removed_at));
            }
        }
    }
}
