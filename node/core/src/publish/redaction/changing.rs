//! Changes the redaction rules of a file or a whole series, without a new upload.
//!
//! Invariant: a series is checked whole before anything changes. Its rules are then stored before its
//! files are signed, so an interrupted change is a problem until somebody repeats it.

use dela_catalogue::language::Language;
use dela_protocol::api::{Finding, NewJob, Severity};
use dela_protocol::id::EntityId;
use dela_tables::Sentence;
use dela_tables::redaction::Rule;

use super::rules::StoredRules;
use super::{PlannedRules, RedactionChange, lost_rules};
use crate::publish::review::concerns;
use crate::publish::series::{Scope, Series};
use crate::publish::{
    CommitError, EditionOptions, EditionPlan, EditionSource, PublishError, Publisher, Submitter,
    UploadReport, in_language, refused,
};

/// The effect of changed rules on one file of a series.
#[derive(Debug)]
#[non_exhaustive]
pub struct ChangedFile {
    /// Its name.
    pub name: String,
    /// The rules that have just selected rows in it, with their numbers.
    pub rows: Vec<(Rule, usize)>,
    /// Whether it has got the rules.
    pub outcome: FileOutcome,
}

/// Whether a file has got the changed rules.
#[derive(Debug)]
pub enum FileOutcome {
    /// Its public edition follows them.
    Redacted(Box<UploadReport>),
    /// They need a column that only its original has, and apply when that is submitted again.
    AwaitsOriginal,
    /// It keeps its old rules, for this reason.
    Skipped(Sentence),
}

impl ChangedFile {
    /// Describes a file before its plan is signed.
    pub fn planned(plan: &EditionPlan) -> Self {
        let outcome = match plan.redaction_misfit() {
            Some(reason) if !plan.awaits_original() => FileOutcome::Skipped(reason.clone()),
            _ => FileOutcome::AwaitsOriginal,
        };
        Self { name: plan.file.name.clone(), rows: plan.counted_rows(), outcome }
    }

    /// Returns how many rows the new rules have hidden. A row that two of them select counts twice.
    pub fn hidden_rows(&self) -> Option<usize> {
        self.rows.iter().map(|(_, rows)| *rows).reduce(usize::saturating_add)
    }
}

impl EditionPlan {
    /// Returns whether its rules do not fit only because an earlier redaction has left out a column.
    fn awaits_original(&self) -> bool {
        let PlannedRules { before, after, .. } = &*self.file.rules;
        let public = self.file.source_tables();
        let new = before.unapplied(&after.redaction.rules);
        let misfits: Vec<_> = new.filter(|rule| !rule.fits(&public)).collect();
        !misfits.is_empty() && misfits.iter().all(|rule| before.redaction.had_columns_of(rule))
    }

    fn is_skipped(&self) -> bool {
        self.redaction_misfit().is_some() && !self.awaits_original()
    }

    /// Returns the new rules that hide nothing in its file.
    pub(crate) fn idle_rules(&self) -> Vec<Rule> {
        let idle = self.file.redacted().into_iter().flat_map(|redacted| &redacted.report.idle);
        idle.map(|idle| idle.rule.clone()).collect()
    }

    /// Returns whether a rule selects rows in its file.
    pub(crate) fn needs(&self, rule: &Rule) -> bool {
        self.counted_rows().iter().any(|(counted, rows)| counted == rule && *rows > 0)
    }

    fn counted_rows(&self) -> Vec<(Rule, usize)> {
        let Some(redacted) = self.file.redacted() else { return Vec::new() };
        let counts = self.file.rules.after.redaction.rules.iter().zip(&redacted.report.rows);
        counts.filter_map(|(rule, rows)| Some((rule.clone(), (*rows)?))).collect()
    }

    /// Returns the rules that its file has after a change to its series.
    fn rules_in_series(&self) -> StoredRules {
        let PlannedRules { before, after, .. } = &*self.file.rules;
        if !self.is_skipped() {
            return after.clone();
        }
        // Otherwise a folder's job would give it the rules that do not fit.
        let mut old_rules = before.clone();
        old_rules.changed_at = after.changed_at;
        old_rules.settled_at = Some(old_rules.next_time());
        old_rules
    }
}

/// Fails if the rules fit no file of a series, or only some without `anyway`.
fn require_fit(plans: &[EditionPlan], anyway: bool, language: Language) -> Result<(), CommitError> {
    let skipped: Vec<_> = plans.iter().filter(|plan| plan.is_skipped()).collect();
    let Some(first) = skipped.first() else { return Ok(()) };
    if skipped.len() == plans.len() {
        return Err(first.refusal());
    }
    if anyway {
        return Ok(());
    }

    let remedy = match language {
        Language::Swedish => "om kolumnen har bytt namn, ange båda namnen som gammalt|nytt",
        Language::English => "if the column was renamed, give both names, as in old|new",
    };
    let findings = skipped.iter().filter_map(|plan| {
        let finding =
            concerns::redaction(plan.redaction_misfit()?).finding(&plan.file.name, language);
        Some(Finding { severity: Severity::Error, remedy: remedy.to_owned(), ..finding })
    });
    Err(CommitError::Refused { name: first.file.name.clone(), findings: findings.collect() })
}

/// Keeps the finding about a rule that hides nothing only if that is so in every file.
fn forget_idle_rules(plans: &mut [EditionPlan]) {
    let fitting = || plans.iter().filter(|plan| !plan.is_skipped());
    let mut idle_everywhere: Vec<Rule> = fitting().flat_map(EditionPlan::idle_rules).collect();
    idle_everywhere.retain(|rule| fitting().all(|plan| plan.idle_rules().contains(rule)));

    for plan in plans.iter_mut().filter(|plan| plan.redaction_misfit().is_none()) {
        if let Some(redacted) = &mut plan.file.redacted {
            redacted.report.idle.retain(|idle| idle_everywhere.contains(&idle.rule));
            // One finding is enough, so only the first file reports these rules.
            idle_everywhere.clear();
        }
    }
}

impl Publisher {
    /// Plans the public edition of a file under changed rules. Returns `None` if it has none.
    #[doc(hidden)]
    pub async fn prepare_redaction(
        &self,
        options: EditionOptions,
    ) -> Result<Option<EditionPlan>, CommitError> {
        if self.planned_rules(&options).await?.after.is_lost {
            let hint = "replace the rules instead of adding to them: `dela redact --replace-rules`";
            return Err(refused(in_language(&lost_rules(), options.language), hint).into());
        }
        match Box::pin(self.prepare(EditionSource::Current, options)).await {
            Err(PublishError::NoFile(_)) => Ok(None),
            plan => Ok(Some(plan?)),
        }
    }

    /// Commits a plan, and adds the rules that it brings to the other files of its series.
    pub async fn commit_for_series(
        &self,
        plan: EditionPlan,
        mut series: Series,
    ) -> Result<UploadReport, CommitError> {
        let rules = &plan.file.rules;
        let mut added = rules.after.redaction.rules.clone();
        added.retain(|rule| !rules.before.redaction.rules.contains(rule));
        series.files.retain(|name| name != plan.present_name());
        let language = plan.language();

        let report = Box::pin(self.commit(plan)).await?;
        if !added.is_empty() {
            let mut options =
                EditionOptions::new(Some(report.dataset), "", Submitter::Reviewer, language);
            options.redaction = Some(RedactionChange::Add(added));
            // A file that the rules do not fit must not keep the others public. It becomes a problem.
            options.anyway = true;
            Box::pin(self.redact_series(report.dataset, &series, options)).await?;
        }
        Ok(report)
    }

    /// Changes the rules of all files in a series, and redacts their public editions. The name in
    /// `options` is ignored.
    #[doc(hidden)]
    pub async fn redact_series(
        &self,
        dataset: EntityId,
        series: &Series,
        options: EditionOptions,
    ) -> Result<Vec<ChangedFile>, CommitError> {
        let options_for = |name: &str| EditionOptions { name: name.to_owned(), ..options.clone() };
        let mut folder_rules = None;
        if series.is_folder {
            folder_rules = Some(self.planned_rules(&options_for(NewJob::EVERY_FILE)).await?.after);
        }
        let mut plans = Vec::new();
        for name in &series.files {
            plans.extend(Box::pin(self.prepare_redaction(options_for(name))).await?);
        }
        require_fit(&plans, options.anyway, options.language)?;
        forget_idle_rules(&mut plans);

        let locked = self.lock_for_publishing().await?;
        let dry_run = options.dry_run;
        let checked_plans = self.blocking(move |this| {
            let _locked = locked;
            Ok(this.store_series_rules(dataset, plans, folder_rules.as_ref(), dry_run))
        });

        let mut changed = Vec::new();
        for plan in checked_plans.await?? {
            let mut file = ChangedFile::planned(&plan);
            if plan.redaction_misfit().is_none() {
                let report = Box::pin(self.commit(plan)).await.map_err(|error| {
                    let name = &file.name;
                    let reason =
                        format!("the rules are stored, but {name} was not redacted: {error}");
                    refused(reason, "repeat the request to redact the remaining files")
                })?;
                file.outcome = FileOutcome::Redacted(Box::new(report));
            }
            changed.push(file);
        }
        Ok(changed)
    }

    /// Stores the rules of a series if all its plans can be signed. The caller holds the publishing lock.
    fn store_series_rules(
        &self,
        dataset: EntityId,
        mut plans: Vec<EditionPlan>,
        folder_rules: Option<&StoredRules>,
        dry_run: bool,
    ) -> Result<Vec<EditionPlan>, CommitError> {
        for plan in &mut plans {
            plan.check(&self.review, Some(dataset))?;
            self.redactor.check_rules(dataset, plan)?;
            if plan.redaction_misfit().is_none() {
                plan.verdict()?;
            }
        }

        if !dry_run {
            let rules: Vec<_> = plans.iter().map(EditionPlan::rules_in_series).collect();
            let mut rules_by_file: Vec<_> =
                plans.iter().map(|plan| plan.file.name()).zip(&rules).collect();
            rules_by_file.extend(folder_rules.map(|rules| (NewJob::EVERY_FILE, rules)));
            self.redactor.save_rules(dataset, &rules_by_file)?;
        }
        Ok(plans)
    }

    /// Reviews a plan again, in which only the rules in `idle` still count as hiding nothing.
    pub(crate) async fn with_idle_rules(
        &self,
        mut plan: EditionPlan,
        idle: Vec<Rule>,
    ) -> Result<EditionPlan, PublishError> {
        self.blocking(move |this| {
            if let Some(redacted) = &mut plan.file.redacted {
                redacted.report.idle.retain(|reported| idle.contains(&reported.rule));
            }
            let dataset = plan.options.dataset;
            plan.check(&this.review, dataset)?;
            Ok(plan)
        })
        .await
    }

    /// Returns the change that gives a file the rules of another file or series.
    #[doc(hidden)]
    pub async fn rules_like(
        &self,
        dataset: EntityId,
        scope: Scope,
    ) -> Result<RedactionChange, PublishError> {
        let rules = self.blocking(move |this| this.redactor.next_rules(dataset, &scope)).await?;
        Ok(RedactionChange::Copy(Box::new(rules.redaction)))
    }

    /// Changes the rules for a file that is not shared yet, such as that of a new job. A name that
    /// the node does not know may be mistyped, and is refused unless it `is_meant`.
    #[doc(hidden)]
    pub async fn redact_future_file(
        &self,
        dataset: EntityId,
        options: EditionOptions,
        is_meant: bool,
    ) -> Result<StoredRules, PublishError> {
        let _lock = self.lock().await;
        let PlannedRules { before, after: rules, .. } = self.planned_rules(&options).await?;
        let EditionOptions { name, dry_run, .. } = options;

        self.blocking(move |this| {
            if this.own_files.signed(&dataset)?.iter().any(|file| file.name == name) {
                return Err(refused(format!("\"{name}\" was shared meanwhile"), "repeat the request"));
            }
            let may_be_mistyped = !is_meant
                && before.are_unset()
                && this.own_files.state(dataset)?.hold_named(&name).is_none();
            if may_be_mistyped {
                return Err(refused(
                    format!("the dataset has no file \"{name}\""),
                    "check the name; for a file that is not shared yet, add --future (?future=true)",
                ));
            }
            if !dry_run {
                this.redactor.save_rules(dataset, &[(&name, &rules)])?;
            }
            Ok(rules)
        })
        .await
    }
}
