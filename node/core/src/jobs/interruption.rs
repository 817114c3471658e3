//! Follows what people do to a job's file.
//!
//! Invariant: a job replaces only its own edition. After a correction, a revert or a removal, its
//! next new file is held, whatever its rows and their order.

use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::EntityId;
use dela_protocol::removal::{Removal, name_hash};
use serde::{Deserialize, Serialize};

use super::Jobs;
use super::entry::JobEntry;
use super::target::{Delivery, Target};
use crate::publish::review::concerns;
use crate::publish::{Concern, PublishError};

/// An event after which a job's next file needs a review. The most serious comes last.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Interruption {
    /// Release 0.4.0 also stored a restore, after which a person may have changed the file.
    #[serde(alias = "restore")]
    Change,
    PersonalData,
}

impl Interruption {
    pub(super) fn concern(self) -> Concern {
        match self {
            Self::Change => concerns::overruled(),
            Self::PersonalData => concerns::after_personal_data(),
        }
    }
}

/// Returns the editions of one of a dataset's files, newest first.
pub(super) fn editions_of<'a>(files: &'a [DataFile], name: &str) -> &'a [Edition] {
    files.iter().find(|file| file.name == name).map_or(&[], |file| &file.editions)
}

/// Returns how many editions are newer than the job's last delivery, if that is still listed.
pub(super) fn delivery_age(target: &Target, files: &[DataFile]) -> Option<usize> {
    let delivery = target.state.delivered.as_ref()?;
    editions_of(files, &target.name).iter().position(|edition| edition.file == delivery.file)
}

/// Returns whether a removal only tidied a file's history, and left a later edition public.
fn is_of_old_edition(removal: &Removal, editions: &[Edition]) -> bool {
    let later = removal.through..removal.removed_at;
    !removal.is_personal_data && editions.iter().any(|edition| later.contains(&edition.issued_at))
}

impl Jobs {
    /// Returns the shared files of one of the agency's datasets. Reads the disk.
    pub(super) fn public_files(&self, dataset: EntityId) -> Result<Vec<DataFile>, PublishError> {
        Ok(self.0.index.public_files(&self.0.index.own(), &dataset)?)
    }

    /// Notes the changes that people have made to a job's files. Returns the dataset's shared files.
    /// Reads the disk.
    pub(super) fn follow_editions(
        &self,
        job: &mut JobEntry,
    ) -> Result<Vec<DataFile>, PublishError> {
        let files = self.public_files(job.dataset)?;
        for mut target in job.targets() {
            let editions = editions_of(&files, &target.name);
            if let Some(accepted) = self.accepted_hold(&target, editions)? {
                target.state.delivered = Some(accepted);
                target.state.held = None;
                let reviewed = target.state.interruption.take();
                if let Some(series) = &mut job.series {
                    series.interruption.take_if(|cause| Some(*cause) <= reviewed);
                }
            }
            self.follow_redaction(&mut target, editions)?;
            let removals = self.new_removals(&target);
            let state = &mut target.state;
            if removals.iter().all(|removal| is_of_old_edition(removal, editions)) {
                let last = removals.iter().map(|removal| removal.removed_at).max();
                state.known_removal = state.known_removal.max(last);
            }
            state.first_editions.take_if(|_| state.delivered.is_some());
            let public = editions.first().map(|edition| &edition.file);
            if state.first_editions.as_ref().is_some_and(|first| first.first() != public) {
                state.interruption = state.interruption.max(Some(Interruption::Change));
            }
            job.store(target);
        }
        Ok(files)
    }

    /// Notes that a person has redacted a job's edition, which leaves it the job's own.
    fn follow_redaction(
        &self,
        target: &mut Target,
        editions: &[Edition],
    ) -> Result<(), PublishError> {
        let public = editions.first().map(|edition| edition.file);
        if let Some(last) = target.state.delivered.as_mut().filter(|last| Some(last.file) != public)
        {
            let contract =
                self.0.publisher.review().stored_contract(target.dataset, &target.name)?;
            let file = contract.published_form(last.file);
            if contract.job_edition == Some(file) {
                last.original = last.original.or(contract.job_originals.first().copied());
                last.file = file;
            }
        }
        Ok(())
    }

    /// Returns a job's held file, if it has been published since.
    fn accepted_hold(
        &self,
        target: &Target,
        editions: &[Edition],
    ) -> Result<Option<Delivery>, PublishError> {
        let Some(fetched) = target.state.held else { return Ok(None) };
        // The contract remembers an edition that has expired.
        let contract = self.0.publisher.review().stored_contract(target.dataset, &target.name)?;
        // The same original may have been published before, under other rules.
        let is_since = Some(contract.job_edition_at) >= target.state.held_at;
        let held = if is_since { contract.published_form(fetched) } else { fetched };
        let remembered = (contract.job_edition == Some(held)).then_some(contract.job_edition_at);
        let listed = editions.iter().find(|edition| edition.file == held);
        let published_at = listed.map(|edition| edition.issued_at).or(remembered);
        // An older edition may have had the same bytes.
        let is_accepted = editions.first().is_some_and(|public| public.file == held)
            || target.state.held_at.is_some_and(|held_at| published_at >= Some(held_at));
        Ok(published_at
            .filter(|_| is_accepted)
            .map(|at| Delivery::reviewed(fetched, at).published_as(held)))
    }

    /// Returns the removals in one of the agency's datasets.
    pub(super) fn removals(&self, dataset: EntityId) -> Vec<Removal> {
        let set = self.0.index.reader().removals().of(&self.0.index.own());
        let all = set.iter().flat_map(|set| set.removals());
        all.filter(|removal| removal.dataset == dataset).copied().collect()
    }

    fn new_removals(&self, target: &Target) -> Vec<Removal> {
        let name = name_hash(&target.name);
        let mut removals = self.removals(target.dataset);
        removals.retain(|removal| {
            removal.name == name && Some(removal.removed_at) > target.state.known_removal
        });
        removals
    }

    /// Returns whether a file has a removal that its job has not acknowledged.
    pub(super) fn is_removed(&self, target: &Target) -> bool {
        self.0.publisher.own_files().last_removal(target.dataset, &target.name)
            > target.state.known_removal
    }

    /// Lets a job fetch a file again after its removals, but not publish it without a review.
    pub(super) fn acknowledge_removals(&self, target: &mut Target) {
        for removal in self.new_removals(target) {
            let cause = if removal.is_personal_data {
                Interruption::PersonalData
            } else {
                Interruption::Change
            };
            let state = &mut target.state;
            state.interruption = state.interruption.max(Some(cause));
            state.known_removal = state.known_removal.max(Some(removal.removed_at));
        }
    }
}
