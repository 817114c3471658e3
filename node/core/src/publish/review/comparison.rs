//! Compares a planned edition with its file's contract, and works out the contract after it.

use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_tables::contract::{Approval, Contract, Deviation, Profile, Rule};

use super::concerns::{self, Shape};
use super::content_kind::ContentKind;
use super::contracts::FileContract;
use super::guards::{Baseline, DoubtfulFile, Guard};
use crate::publish::review::Review;
use crate::publish::{Concern, ConcernKind, EditionPlan, PublishError, Submitter};
use crate::query::similar_files::{are_nested, intersect, period_of, series_of};

/// The result of comparing a file with its contract and its public editions.
#[derive(Debug, Clone, Default)]
pub(crate) struct Comparison {
    /// All concerns except the findings of the privacy check.
    pub(crate) concerns: Vec<Concern>,
    /// Whether the file has the bytes of the newest edition.
    pub(crate) is_same: bool,
    /// Whether the dataset's guard holds uploads.
    pub(crate) holds_uploads: bool,
    /// The state of the guard if the file is published without a review of its concerns.
    pub(crate) doubtful: Option<DoubtfulFile>,
    pub(crate) contract: FileContract,
    /// Whether the contract is that of the previous file in its series.
    is_next_file: bool,
    /// The edition that it would replace.
    pub(crate) public: Option<FileId>,
    /// The concern that comes from its job's history, and not from its content.
    pub(crate) review: Option<Concern>,
}

impl Review {
    /// Compares a planned edition with the contract of its file. Reads the disk.
    pub(crate) fn compare_plan(
        &self,
        plan: &EditionPlan,
        dataset: Option<EntityId>,
    ) -> Result<Comparison, PublishError> {
        let mut result = Comparison::default();
        let Some(dataset) = dataset else {
            result.concerns = plan.first_concerns(&result.contract);
            return Ok(result);
        };
        let name = plan.file.replaces.as_ref().unwrap_or(&plan.file.name);
        let guard = self.guards.read(&dataset)?;
        let files = self.own_files.signed(&dataset)?;
        let signed = files.iter().find(|file| file.name == *name);
        let public = signed.and_then(DataFile::newest).map(|newest| newest.file);
        result.public = public;
        result.is_same = public == Some(plan.file.edition.file);
        result.holds_uploads = guard.settings.holds_uploads;
        if let Some(signed) = signed {
            result.contract = self.current_contract(dataset, signed, &guard)?;
            result.doubtful = guard.doubtful.get(name).cloned();
            if result.is_same || !plan.is_submitted {
                return Ok(result);
            }
            result.concerns =
                self.later_concerns(plan, dataset, signed, &guard, &result.contract)?;
            let is_doubtful =
                result.concerns.iter().any(|concern| concern.kind != ConcernKind::PartialTable);
            result.doubtful =
                public.filter(|_| is_doubtful).map(|public| plan.doubtful(signed, public, &guard));
        } else {
            self.compare_addition(plan, dataset, &files, &guard, &mut result)?;
        }
        let similar = plan.similar_files(&files);
        result.concerns.extend(self.repeated_period(plan, signed, &similar));
        if result.is_next_file || plan.options.series.is_some() || !similar.is_empty() {
            let others = files.iter().filter(|file| file.name != *name);
            result.concerns.extend(self.overlap(plan, dataset, others, &guard, &result)?);
        }
        let from_job =
            result.contract.job_edition.filter(|_| plan.options.submitter == Submitter::Job);
        let is_overruled = plan
            .options
            .succeeds
            .or(from_job)
            .is_some_and(|own| public != Some(result.contract.published_form(own)));
        result.review =
            plan.options.review.clone().or_else(|| is_overruled.then(concerns::overruled));
        result.concerns.splice(..0, result.review.clone());
        Ok(result)
    }

    /// Compares a file that has no public edition with the previous file of its series.
    fn compare_addition(
        &self,
        plan: &EditionPlan,
        dataset: EntityId,
        files: &[DataFile],
        guard: &Guard,
        result: &mut Comparison,
    ) -> Result<(), PublishError> {
        let name = plan.file.replaces.as_ref().unwrap_or(&plan.file.name);
        result.contract = self.stored_contract(dataset, name)?;

        let inherited = plan.file.redacted().and_then(|redacted| redacted.inherited_from.as_ref());
        let find = |name: &String| files.iter().find(|file| file.name == *name);
        let stated = plan.options.series.iter().chain(inherited).find_map(find);
        let previous = stated.or_else(|| plan.similar_files(files).first().copied());
        if let Some(previous) = previous.filter(|_| !result.contract.contract.has_table()) {
            result.contract.contract = self.current_contract(dataset, previous, guard)?.contract;
            result.is_next_file = true;
        }
        result.concerns = plan.first_concerns(&result.contract);
        if result.is_next_file {
            result.concerns.extend(plan.deviations(
                Contract::check_next_file,
                &result.contract,
                guard,
            ));
        } else if plan.options.submitter.is_unattended() {
            // The file may have left with its dataset, which a job must not use to change it.
            result.concerns.extend(plan.deviations(Contract::check, &result.contract, guard));
        }

        Ok(())
    }

    /// Returns a concern if a file newly covers days of another in a series that is split by period.
    /// Their rows may all differ, as in a correction.
    fn repeated_period(
        &self,
        plan: &EditionPlan,
        replaced: Option<&DataFile>,
        series: &[&DataFile],
    ) -> Option<Concern> {
        let own = plan.file.contents.about.period.as_ref()?;
        let dated = |file: &DataFile| Some((period_of(file, &self.files)?, file.name.clone()));
        let others: Vec<_> = series.iter().copied().filter_map(dated).collect();
        let mut published: Vec<_> =
            others.iter().cloned().chain(replaced.and_then(dated)).collect();
        published.sort();
        // Ledgers with late entries always intersect, and files for different places are always nested.
        [intersect, are_nested].into_iter().find_map(|overlap| {
            let mut neighbours = published.iter().zip(published.iter().skip(1));
            let is_usual = neighbours.any(|((one, _), (next, _))| overlap(one, next));
            let covered = others.iter().filter(|(period, _)| !is_usual && overlap(own, period));
            let names: Vec<&str> = covered.map(|(_, name)| name.as_str()).collect();
            (!names.is_empty()).then(|| concerns::repeated_period(&names.join(", ")))
        })
    }

    /// Returns a concern if an edition newly repeats the rows of another file in its series.
    fn overlap<'a>(
        &self,
        plan: &EditionPlan,
        dataset: EntityId,
        others: impl Iterator<Item = &'a DataFile>,
        guard: &Guard,
        comparison: &Comparison,
    ) -> Result<Option<Concern>, PublishError> {
        let own = &comparison.contract.contract;
        for other in others {
            let other = self.current_contract(dataset, other, guard)?.contract;
            let is_known = comparison.public.is_some() && own.overlaps(&other);
            if let Some(deviation) = own.check_overlap(&other, &plan.profile).filter(|_| !is_known)
            {
                return Ok(Some(deviation.into()));
            }
        }
        Ok(None)
    }

    /// Returns the concerns about the next edition of a shared file.
    fn later_concerns(
        &self,
        plan: &EditionPlan,
        dataset: EntityId,
        signed: &DataFile,
        guard: &Guard,
        contract: &FileContract,
    ) -> Result<Vec<Concern>, PublishError> {
        let Some((newest, approved)) = signed.newest().zip(guard.approved_editions(signed).first())
        else {
            return Ok(Vec::new());
        };
        let schemas = self.own_files.signed_schemas(dataset, &signed.name, &newest.file)?;
        let old = Shape { outlines: &newest.tables, schemas: &schemas };
        let new = plan.shape();
        let mut found = Vec::from_iter(plan.failure(Some(&old), contract));
        found.extend(concerns::partial(Some(&old), &new));
        found.extend(concerns::broken_off(&new, plan.content));
        let schemas = self.own_files.signed_schemas(dataset, &signed.name, &approved.file)?;
        let approved = Shape { outlines: &[], schemas: &schemas };
        found.extend(concerns::left_specifications(&approved, &new, &plan.joining.specifications));
        found.extend(plan.deviations(Contract::check, contract, guard));
        let is_unapproved = !contract.contract.has_table() && new.has_rows();
        if is_unapproved && plan.options.submitter.is_unattended() && !plan.options.is_public_link {
            found.push(concerns::not_comparable());
        }
        Ok(found)
    }
}

impl EditionPlan {
    /// Returns the other files that a person's upload resembles, even if some columns differ.
    fn similar_files<'a>(&self, files: &'a [DataFile]) -> Vec<&'a DataFile> {
        if self.options.submitter != Submitter::Person {
            return Vec::new();
        }
        let upload =
            DataFile { name: self.file.name.clone(), editions: vec![self.file.edition.clone()] };
        let mut similar = series_of(&upload, files);
        similar.retain(|file| file.name != *self.file.replaces.as_ref().unwrap_or(&upload.name));
        similar
    }

    fn shape(&self) -> Shape<'_> {
        Shape { outlines: &self.file.edition.tables, schemas: self.file.schemas() }
    }

    /// Returns whether it would replace a table with which it has no column in common.
    pub(crate) fn replaces_other_table(&self, files: &[DataFile]) -> bool {
        let new = self.shape();
        let newest =
            files.iter().find(|file| file.name == self.file.name).and_then(DataFile::newest);
        newest.filter(|newest| newest.file != self.file.edition.file).is_some_and(|newest| {
            let old = Shape { outlines: &newest.tables, schemas: &[] };
            old.has_rows() && new.has_rows() && !new.has_any_column(&old.columns(0))
        })
    }

    /// Returns the concerns about a file that has no public edition.
    fn first_concerns(&self, contract: &FileContract) -> Vec<Concern> {
        let failure = self.failure(None, contract);
        Vec::from_iter(failure.or_else(|| concerns::partial(None, &self.shape())))
    }

    /// Returns a concern if the file looks like the result of a failed export.
    fn failure(&self, old: Option<&Shape<'_>>, contract: &FileContract) -> Option<Concern> {
        let new = self.shape();
        let is_unattended = self.options.submitter.is_unattended();
        let mut expected = old.map(|old| old.columns(0)).unwrap_or_default();
        expected.extend(contract.contract.column_names().map(concerns::folded));
        let failure = concerns::failure(self.content);
        if new.has_any_column(&expected) {
            // Some systems export their tables as HTML.
            return failure.filter(|_| is_unattended && self.content != ContentKind::WebPage);
        }
        if !expected.is_empty() {
            let is_replacement = self.file.replaces.is_some() && !is_unattended;
            let is_intended =
                new.has_rows() || is_replacement || self.content == ContentKind::EmptyList;
            return failure.or_else(|| (!is_intended).then(concerns::nothing_left));
        }
        let is_exported =
            self.options.submitter == Submitter::Job && self.options.declared.is_none();
        let is_one_line =
            self.content == ContentKind::Other && !new.outlines.is_empty() && !new.has_rows();
        let is_message =
            is_one_line && (is_exported || (contract.is_table && new.columns(0).len() == 1));
        let is_html_table = self.content == ContentKind::WebPage && new.has_rows();
        failure
            .filter(|_| is_unattended || (contract.is_table && !is_html_table))
            .or_else(|| concerns::misnamed_page(&self.file.name, &new, self.content))
            .or_else(|| is_message.then(concerns::only_a_line))
    }

    /// Returns the deviations from a contract that are not known to be intended.
    fn deviations(
        &self,
        check: fn(&Contract, &Profile) -> Vec<Deviation>,
        contract: &FileContract,
        guard: &Guard,
    ) -> Vec<Concern> {
        let options = &self.options;
        let is_restated = options.submitter == Submitter::Person
            && options.file.schemas.is_some()
            && !contract.confirmed.is_empty();
        // The first line of a document is read as the name of its only column.
        let extension = self.file.name.rsplit('.').next().unwrap_or_default().to_lowercase();
        let is_prose = ["txt", "md"].contains(&extension.as_str())
            && contract.contract.column_names().count() == 1
            && self.shape().columns(0).len() == 1;
        let rules = &self.file.rules;
        let hides_more = rules.hides_more() && (rules.is_changed || contract.approved.is_some());
        let is_same_original =
            contract.approved == Some(contract.published_form(self.file.submitted().file));
        let is_intended = |rule: Rule| match rule {
            _ if hides_more && is_same_original => true,
            Rule::Columns | Rule::NewColumns | Rule::Wording | Rule::Damage if is_prose => true,
            Rule::Columns | Rule::Wording if hides_more => true,
            Rule::Columns | Rule::Types | Rule::Wording => is_restated,
            Rule::NewColumns => is_restated || options.is_public_link,
            Rule::Contacts => options.is_public_link,
            _ => guard.settings.relaxes(rule),
        };
        let found = check(&contract.contract, &self.profile).into_iter();
        found.filter(|deviation| !is_intended(deviation.rule)).map(Concern::from).collect()
    }

    /// Returns the state of a file's guard if this edition is published despite a concern.
    fn doubtful(&self, signed: &DataFile, public: FileId, guard: &Guard) -> DoubtfulFile {
        let is_signed = |hash: &FileId| signed.editions.iter().any(|edition| edition.file == *hash);
        let earlier = guard.doubtful.get(&signed.name).map(|doubtful| doubtful.last_good);
        let first = Baseline { edition: public, since: self.file.edition.issued_at };
        DoubtfulFile {
            last_good: earlier.filter(is_signed).unwrap_or(public),
            baseline: Some(guard.baseline(signed).cloned().unwrap_or(first)),
        }
    }

    /// Returns the hash of the edition that it would replace.
    pub fn replaced_edition(&self) -> Option<FileId> {
        self.comparison.public
    }

    /// Returns whether it has privacy findings that no published edition had.
    pub(crate) fn has_new_privacy_findings(&self) -> bool {
        !self.comparison.is_same
            && !self.file.contents.findings.is_empty()
            && !self.comparison.contract.contract.accepts_privacy_findings(&self.profile)
    }

    /// Returns the file's contract once this edition is published.
    pub(crate) fn next_contract(&self) -> FileContract {
        let Comparison { concerns, is_same, doubtful, contract, .. } = &*self.comparison;
        let mut next = contract.clone();
        let hash = self.file.edition.file;
        // A held edition does not say whether a job or a guarded script sent it.
        if self.options.is_from_job || self.is_held {
            next.job_edition = Some(hash);
            next.job_edition_at = self.file.edition.issued_at;
            next.job_originals =
                Vec::from_iter(self.file.redacted().map(|redacted| redacted.original.file));
        } else if let Some(source) = self
            .file
            .rules
            .rewrites
            .filter(|source| next.job_edition.is_none_or(|own| own == *source))
        {
            // The job applies the same rules, so its next edition undoes nothing.
            next.job_edition = Some(hash);
            next.job_originals.push(source);
        }
        if self.options.file.schemas.is_some() {
            next.confirmed.clear();
        }
        next.keep_confirmed(self.file.schemas());
        let is_program = matches!(self.options.submitter, Submitter::Program { .. });
        if *is_same {
            if self.file.has_new_schema && next.approved == Some(hash) {
                next.learn(hash, &self.profile, Approval::Reread);
            }
        } else if is_program && doubtful.as_ref().is_some_and(|file| file.baseline.is_some()) {
            next.unreviewed = self.concerns();
        } else if next.approved == Some(hash) {
            next.unreviewed.clear();
        } else if self.has(ConcernKind::FailedExport)
            && self.content.is_failure()
            && !self.shape().has_rows()
        {
            // Later editions are compared with the last real table.
            next.learn(hash, &Profile::default(), Approval::Reviewed);
        } else {
            let is_other_format =
                self.file.edition.tables.is_empty() && self.content != ContentKind::EmptyList;
            // Going back disowns the editions in between.
            if is_other_format || !self.is_submitted {
                next.contract.forget_content();
                next.contract.forget_habits();
                next.is_table = false;
            }
            if !self.options.submitter.is_unattended() && !self.is_held {
                next.contract.forget_personal_data();
            }
            let approval = if concerns.is_empty()
                && !(self.file.rules.hides_more() && contract.approved.is_some())
            {
                Approval::Automatic
            } else {
                Approval::Reviewed
            };
            next.learn(hash, &self.profile, approval);
            if self.comparison.is_next_file {
                next.contract.begin_next_file();
            }
        }
        next
    }
}
