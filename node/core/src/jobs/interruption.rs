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

impl Jobs {
    /// Notes that a person has published a job's held file, or another before the job's first. Returns
    /// the shared editions, newest first. Reads the disk.
    pub(super) fn follow_editions(&self, job: &mut JobEntry) -> Result<Vec<Edition>, JobError> {
        let editions = self.editions(job)?;
        if let Some(accepted) = self.accepted_hold(job, &editions)? {
            job.delivered = Some(accepted);
            job.held = None;
            job.interruption = None;
        }
        job.first_editions.take_if(|_| job.delivered.is_some());
        let public = editions.first().map(|edition| &edition.file);
        if job.first_editions.as_ref().is_some_and(|first| first.first() != public) {
            job.interruption = job.interruption.max(Some(Interruption::Change));
        }
        Ok(editions)
    }

    /// Returns a job's held file, if it has been published since.
    fn accepted_hold(
        &self,
        job: &JobEntry,
        editions: &[Edition],
    ) -> Result<Option<Delivery>, JobError> {
        let Some(held) = job.held else { return Ok(None) };
        // The contract remembers an edition that has expired.
        let contract = self.0.publisher.stored_contract(job.dataset, &job.definition.file)?;
        let remembered = (contract.job_edition == job.held).then_some(contract.job_edition_at);
        let listed = editions.iter().find(|edition| edition.file == held);
        let published_at = listed.map(|edition| edition.issued_at).or(remembered);
        // An older edition may have had the same bytes.
        let hold = job.runs.iter().find(|run| run.known_outcome() == Some(JobOutcome::Held));
        let is_accepted = editions.first().is_some_and(|public| public.file == held)
            || hold.is_some_and(|run| published_at >= Some(run.started_at));
        Ok(published_at.filter(|_| is_accepted).map(|at| Delivery::reviewed(held, at)))
    }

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
