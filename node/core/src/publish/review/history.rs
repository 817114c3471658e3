//! Reads everything that a new edition is compared with.

use dela_dataset::{Baseline, Delivery, DoubtfulFile, File, GuardSettings, Origin, State};
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::EntityId;
use dela_tables::contract::Contract;
use dela_tables::redaction::is_redacted;
use dela_tables::schema::TableSchema;

use super::Review;
use super::contracts::{FileContract, approved_editions};
use crate::publish::grouping::{self, Dating};
use crate::publish::series::{Candidate, series_of};
use crate::publish::{EditionPlan, PublishError};
use crate::query::similar_files::{Appearance, Period, period_of};
use crate::query::specifications::DatasetKey;

/// The accepted past of a file and its series.
#[derive(Debug, Clone, Default)]
pub(crate) struct History {
    pub(crate) settings: GuardSettings,
    /// The edition that the new one would replace.
    pub(crate) public: Option<PublicEdition>,
    /// The file's contract. A new file starts from its predecessor's.
    pub(crate) contract: FileContract,
    /// Whether the contract is its predecessor's.
    pub(crate) is_next_file: bool,
    /// The other files of its series.
    pub(crate) series: Vec<Sibling>,
    /// What the calendar of its table shows about it.
    pub(crate) dating: Dating,
    /// The last file that a job has published as the file.
    pub(crate) delivery: Option<Delivery>,
    /// Whether a job sends the edition, and a person has changed its file.
    pub(crate) is_overruled: bool,
    /// The name of another file that has the same bytes.
    pub(crate) copy_of: Option<String>,
}

#[derive(Debug, Clone)]
pub(crate) struct PublicEdition {
    pub(crate) edition: Edition,
    pub(crate) schemas: Vec<TableSchema>,
    /// The schemas of the last edition that awaits no review.
    pub(crate) approved_schemas: Vec<TableSchema>,
    pub(crate) period: Option<Period>,
    /// Whether it is not redacted, so that its earlier editions may have any rows.
    pub(crate) has_unredacted_editions: bool,
    /// The file's state now, if this edition was published despite a concern.
    pub(crate) doubtful: Option<DoubtfulFile>,
    /// Its state if the new edition is published despite one.
    pub(crate) next_doubtful: DoubtfulFile,
}

/// Another file of a series.
#[derive(Debug, Clone)]
pub(crate) struct Sibling {
    pub(crate) name: String,
    pub(crate) period: Option<Period>,
    pub(crate) contract: Contract,
    /// Whether that contract describes the new edition's own bytes, which the file no longer has.
    pub(crate) has_moved_on: bool,
}

impl Review {
    /// Reads the history of a planned edition's file.
    pub(crate) fn history(
        &self,
        dataset: EntityId,
        plan: &EditionPlan,
    ) -> Result<History, PublishError> {
        let new = &plan.file;
        let name = new.replaces.as_ref().unwrap_or(&new.name);
        let state = self.own_files.state(dataset)?;
        let files = self.own_files.signed(&dataset)?;
        let mut history = History { settings: state.guard, ..History::default() };
        history.delivery = state.file(name).and_then(|file| file.job.as_ref()?.delivered);
        if let Origin::Job { job, name, .. } = &plan.options.origin {
            let job_file = state.job_file(job, name, &self.own_files.removals(dataset));
            history.is_overruled = job_file.is_overruled();
        }

        if let Some(signed) = files.iter().find(|file| file.name == *name) {
            history.contract = self.current_contract(dataset, signed, &state)?;
            self.learn_nested_fields(&mut history.contract, dataset, signed, plan)?;
            history.public = self.public_edition(dataset, signed, &state, &new.edition)?;
        } else {
            // The file may have left with its dataset, and is then compared with its own past.
            history.contract = self.stored_contract(dataset, &state, name)?;
        }
        if !plan.is_submitted || history.is_same_as(&new.edition) {
            return Ok(history);
        }

        history.dating = grouping::dating(self, dataset, &files, plan)?;
        history.series = self.siblings(dataset, &files, &state, plan)?;
        if history.public.is_none() {
            self.start_from_predecessor(&mut history, dataset, &files, plan)?;
        }
        Ok(history)
    }

    /// Reads the other files of a planned edition's series, its predecessor first.
    fn siblings(
        &self,
        dataset: EntityId,
        files: &[DataFile],
        state: &State,
        plan: &EditionPlan,
    ) -> Result<Vec<Sibling>, PublishError> {
        let new = &plan.file;
        let new_file = DataFile { name: new.name.clone(), editions: vec![new.edition.clone()] };
        let candidate = Candidate::new(&plan.options, Appearance::of(&new_file));
        let submitted = Some(new.submitted().file);

        let mut siblings = Vec::new();
        for file in series_of(&self.index, dataset, files, &candidate)? {
            let mut stored = self.current_contract(dataset, file, state)?;
            let is_predecessor = siblings.is_empty();
            if is_predecessor {
                self.learn_nested_fields(&mut stored, dataset, file, plan)?;
            }

            let newest = file.newest().map(|edition| edition.file);
            siblings.push(Sibling {
                has_moved_on: stored.approved == submitted && newest != submitted,
                name: file.name.clone(),
                period: period_of(file, &self.files),
                contract: stored.contract,
            });
        }
        Ok(siblings)
    }

    /// Completes the history of a new file in a series: notes whether it copies another file, and
    /// gives it its predecessor's contract unless it has one of its own.
    fn start_from_predecessor(
        &self,
        history: &mut History,
        dataset: EntityId,
        files: &[DataFile],
        plan: &EditionPlan,
    ) -> Result<(), PublishError> {
        let Some(predecessor) = history.series.first() else { return Ok(()) };
        let has_same_bytes = |file: &&DataFile| {
            file.newest().is_some_and(|edition| edition.file == plan.file.edition.file)
        };
        history.copy_of = files.iter().find(has_same_bytes).map(|file| file.name.clone());

        let contract = &mut history.contract.contract;
        if contract.has_table() {
            return Ok(());
        }
        contract.clone_from(&predecessor.contract);
        history.is_next_file = true;

        let key = DatasetKey { agency: self.index.own(), dataset };
        let table = self.index.groups_among(key, files)?.table_of(&predecessor.name);
        let renamed_columns = table.map_or_default(|table| table.renamed);
        let others: Vec<_> = history.series.iter().map(|other| &other.contract).collect();
        contract.follow_headings(&plan.profile, &renamed_columns);
        contract.follow_series(&plan.profile, &others);
        Ok(())
    }

    /// Lets a contract from an earlier release learn the nested fields of its last edition, if the new
    /// edition has any.
    fn learn_nested_fields(
        &self,
        stored: &mut FileContract,
        dataset: EntityId,
        file: &DataFile,
        plan: &EditionPlan,
    ) -> Result<(), PublishError> {
        let approved = file.editions.iter().find(|edition| Some(edition.file) == stored.approved);
        let is_needed = plan.profile.has_nested_fields() && stored.contract.lacks_nested_fields();
        if let Some(edition) = approved
            && is_needed
        {
            self.restore_tables(dataset, &file.name, edition)?;
            stored.contract.learn_nested_fields(&self.shared_profile(edition).unwrap_or_default());
        }
        Ok(())
    }

    fn public_edition(
        &self,
        dataset: EntityId,
        signed: &DataFile,
        state: &State,
        new: &Edition,
    ) -> Result<Option<PublicEdition>, PublishError> {
        let Some(newest) = signed.newest() else { return Ok(None) };
        let approved = approved_editions(state, signed).first().unwrap_or(newest);

        let file = state.file(&signed.name);
        let doubtful = file.and_then(|file| file.doubtful.clone());
        let next_doubtful = doubtful_after(file, newest, new);

        let schemas = self.own_files.signed_schemas(dataset, &signed.name, &newest.file)?;
        let approved_schemas =
            self.own_files.signed_schemas(dataset, &signed.name, &approved.file)?;
        Ok(Some(PublicEdition {
            edition: newest.clone(),
            has_unredacted_editions: signed.editions.len() > 1 && !is_redacted(&schemas),
            schemas,
            approved_schemas,
            period: period_of(signed, &self.files),
            doubtful,
            next_doubtful,
        }))
    }
}

/// Returns a file's state if a `new` edition is published despite a concern. Whatever an earlier
/// doubtful edition has recorded stays, and otherwise `newest` is the edition to go back to.
fn doubtful_after(file: Option<&File>, newest: &Edition, new: &Edition) -> DoubtfulFile {
    let earlier = file.and_then(File::last_good);
    let new_baseline = Baseline { edition: newest.file, since: new.issued_at };
    DoubtfulFile {
        last_good: earlier.map_or(newest.file, |doubtful| doubtful.last_good),
        baseline: Some(file.and_then(File::baseline).cloned().unwrap_or(new_baseline)),
        is_private: earlier.is_some_and(|doubtful| doubtful.is_private),
    }
}

impl History {
    /// Returns whether the public edition has the same bytes.
    pub(crate) fn is_same_as(&self, new: &Edition) -> bool {
        self.public.as_ref().is_some_and(|public| public.edition.file == new.file)
    }
}
