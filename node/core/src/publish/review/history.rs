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
            let own = state.job_file(job, name, &self.own_files.removals(dataset));
            history.is_overruled = own.is_overruled();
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

        let listed = DataFile { name: new.name.clone(), editions: vec![new.edition.clone()] };
        let candidate = Candidate::new(&plan.options, Appearance::of(&listed));
        for file in series_of(&self.index, dataset, &files, &candidate)? {
            let mut known = self.current_contract(dataset, file, &state)?;
            if history.series.is_empty() {
                self.learn_nested_fields(&mut known, dataset, file, plan)?;
            }
            let submitted = Some(new.submitted().file);
            let newest = file.newest().map(|edition| edition.file);
            history.series.push(Sibling {
                has_moved_on: known.approved == submitted && newest != submitted,
                name: file.name.clone(),
                period: period_of(file, &self.files),
                contract: known.contract,
            });
        }

        if history.public.is_none()
            && let Some(predecessor) = history.series.first()
        {
            let has_bytes = |file: &&DataFile| {
                file.newest().is_some_and(|edition| edition.file == new.edition.file)
            };
            history.copy_of = files.iter().find(has_bytes).map(|file| file.name.clone());
            if !history.contract.contract.has_table() {
                history.contract.contract = predecessor.contract.clone();
                history.is_next_file = true;

                let key = DatasetKey { agency: self.index.own(), dataset };
                let table = self.index.groups_among(key, &files)?.table_of(&predecessor.name);
                let renamed = table.map_or_default(|table| table.renamed);
                let others: Vec<_> = history.series.iter().map(|other| &other.contract).collect();
                history.contract.contract.follow_headings(&plan.profile, &renamed);
                history.contract.contract.follow_series(&plan.profile, &others);
            }
        }
        Ok(history)
    }

    /// Lets a contract from an earlier release learn the nested fields of its last edition, if the new
    /// edition has any.
    fn learn_nested_fields(
        &self,
        known: &mut FileContract,
        dataset: EntityId,
        file: &DataFile,
        plan: &EditionPlan,
    ) -> Result<(), PublishError> {
        let approved = file.editions.iter().find(|edition| Some(edition.file) == known.approved);
        let is_needed = plan.profile.has_nested_fields() && known.contract.lacks_nested_fields();
        if let Some(edition) = approved
            && is_needed
        {
            self.restore_tables(dataset, &file.name, edition)?;
            known.contract.learn_nested_fields(&self.shared_profile(edition).unwrap_or_default());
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
        let last_good = file.and_then(File::last_good);
        let first = Baseline { edition: newest.file, since: new.issued_at };
        let next_doubtful = DoubtfulFile {
            last_good: last_good.map_or(newest.file, |doubtful| doubtful.last_good),
            baseline: Some(file.and_then(File::baseline).cloned().unwrap_or(first)),
            is_private: last_good.is_some_and(|doubtful| doubtful.is_private),
        };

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

impl History {
    /// Returns whether the public edition has the same bytes.
    pub(crate) fn is_same_as(&self, new: &Edition) -> bool {
        self.public.as_ref().is_some_and(|public| public.edition.file == new.file)
    }
}
