//! Decides what an edition's findings mean for its submitter.
//!
//! Invariant: [`VERDICTS`] is the only place where submitters differ. `docs/reference/editions.md` has
//! the same table.

use dela_protocol::api::{Finding as ReportedFinding, Severity};
use dela_tables::contract::Rule;

use self::Action::{Ask, Hold, Pass, Refuse, Warn};
use super::findings::Finding;
use crate::publish::{
    CommitError, Concern, ConcernKind, EditionPlan, PublishError, Submitter, refused,
};

/// The kinds of finding, in the order in which they decide.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Doubt {
    /// Its redaction rules are lost, or do not fit it.
    Misfit,
    /// A new rule hides nothing, or a replacement ends a rule with a filter.
    IdleRule,
    /// A rule may miss rows that it is meant for.
    MissedRows,
    /// A redacted file has new, swapped or damaged columns, so private cells may have moved.
    MovedCells,
    /// It has identity numbers or hidden content.
    Privacy,
    /// The same, but only those that an earlier edition was accepted with.
    AcceptedPrivacy,
    /// It is empty, a web page or an error, or has lost its rows and its header.
    FailedExport,
    /// A new mask finds nobody, and the file shows that all its parties are organisations.
    NoPersons,
    /// It is one page of an API.
    Partial,
    /// It differs sharply from the file's accepted editions.
    Change,
    /// It differs sharply from the other files of its series, or repeats their rows.
    UnlikeSeries,
    /// It has days in common with another file of its series.
    SharedPeriod,
    /// Its columns have changed, and it came with a new schema.
    Restated,
    /// It may be a failed export, or there is no accepted table to compare it with.
    Unverified,
    /// A first edition has only one line, which may be a header or an error message.
    OneLine,
}

/// The effect of a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Action {
    /// The edition is published, and the finding is not shown.
    Pass,
    /// It is published with a warning.
    Warn,
    /// It is refused, unless the submitter confirms it with `anyway`.
    Ask,
    /// It waits for a person, even with `anyway`.
    Hold,
    /// It is refused, even with `anyway`.
    Refuse,
}

/// The effect of each kind of finding for each kind of submitter.
#[rustfmt::skip]
const VERDICTS: [(Doubt, [Action; 7]); 15] = [
    //                        Person  Reviewer Script Guarded Job   Link  Listed
    (Doubt::Misfit,          [Refuse, Refuse,  Hold,  Hold,   Hold, Hold, Refuse]),
    (Doubt::IdleRule,        [Ask,    Ask,     Hold,  Hold,   Hold, Hold, Refuse]),
    (Doubt::MissedRows,      [Ask,    Ask,     Hold,  Hold,   Hold, Hold, Refuse]),
    (Doubt::MovedCells,      [Ask,    Warn,    Hold,  Hold,   Hold, Hold, Refuse]),
    (Doubt::Privacy,         [Ask,    Ask,     Ask,   Ask,    Hold, Hold, Refuse]),
    (Doubt::AcceptedPrivacy, [Ask,    Ask,     Ask,   Ask,    Pass, Pass, Refuse]),
    (Doubt::FailedExport,    [Ask,    Ask,     Ask,   Ask,    Hold, Hold, Refuse]),
    (Doubt::NoPersons,       [Ask,    Warn,    Warn,  Warn,   Hold, Hold, Warn]),
    (Doubt::Partial,         [Ask,    Warn,    Warn,  Warn,   Hold, Hold, Refuse]),
    (Doubt::Change,          [Ask,    Warn,    Warn,  Hold,   Hold, Hold, Warn]),
    (Doubt::UnlikeSeries,    [Ask,    Warn,    Warn,  Hold,   Hold, Warn, Warn]),
    (Doubt::SharedPeriod,    [Ask,    Warn,    Warn,  Warn,   Pass, Pass, Pass]),
    (Doubt::Restated,        [Pass,   Warn,    Warn,  Hold,   Hold, Hold, Warn]),
    (Doubt::Unverified,      [Pass,   Pass,    Pass,  Pass,   Hold, Hold, Refuse]),
    (Doubt::OneLine,         [Pass,   Pass,    Pass,  Pass,   Hold, Pass, Pass]),
];

/// The columns of [`VERDICTS`], in order.
#[derive(Clone, Copy)]
enum VerdictColumn {
    Person,
    Reviewer,
    Script,
    Guarded,
    Job,
    Link,
    Listed,
}

/// The outcome for a plan that is not refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// It is signed.
    Publish,
    /// It waits for a person.
    Hold,
}

impl EditionPlan {
    /// Looks up the effect of a kind of finding on this edition.
    fn action(&self, doubt: Doubt) -> Action {
        let column = match self.options.submitter {
            Submitter::Person => VerdictColumn::Person,
            Submitter::Reviewer => VerdictColumn::Reviewer,
            // Somebody has written the rules that a script sends, and sees its error.
            Submitter::Program { .. }
                if self.file.rules.is_changed && doubt <= Doubt::MissedRows =>
            {
                VerdictColumn::Reviewer
            }
            Submitter::Program { is_guarded }
                if is_guarded || self.history.settings.holds_uploads =>
            {
                VerdictColumn::Guarded
            }
            Submitter::Program { .. } => VerdictColumn::Script,
            Submitter::Job => VerdictColumn::Job,
            Submitter::Link => VerdictColumn::Link,
            Submitter::ListedLink => VerdictColumn::Listed,
        };

        let row = VERDICTS.iter().find(|(listed, _)| *listed == doubt);
        let (_, actions) = row.expect("the table has every kind of finding");
        actions[column as usize]
    }

    /// Returns the findings that its submitter is shown.
    pub(crate) fn shown_findings(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| self.action(finding.doubt) != Pass)
    }

    /// Applies the table of verdicts to the plan's findings.
    pub fn verdict(&self) -> Result<Verdict, CommitError> {
        let blocking_findings =
            self.findings.iter().filter_map(|finding| match self.action(finding.doubt) {
                Pass | Warn => None,
                Ask if self.options.anyway => None,
                action => Some((finding.doubt, action)),
            });
        // The kinds of doubt are declared in the order in which they decide.
        let decisive = blocking_findings.min_by_key(|(doubt, _)| *doubt);

        // Mistyped rules are refused before a hold could store them.
        let has_wrong_rules = decisive.is_some_and(|(doubt, _)| doubt <= Doubt::IdleRule);
        if !has_wrong_rules && self.has_unseen_findings() {
            return Ok(Verdict::Hold);
        }

        let Some((doubt, action)) = decisive else {
            self.require_schema_fit()?;
            return Ok(Verdict::Publish);
        };

        let is_about_redaction = doubt <= Doubt::MovedCells;
        if is_about_redaction {
            let can_be_held = doubt != Doubt::Misfit || self.can_wait_for_rules();
            return if action == Hold && can_be_held {
                Ok(Verdict::Hold)
            } else {
                Err(self.refusal())
            };
        }

        let is_about_privacy = matches!(doubt, Doubt::Privacy | Doubt::AcceptedPrivacy);
        if is_about_privacy && action == Ask && !self.asks_all_at_once() {
            let findings = self.file.contents.findings.clone();
            return Err(
                PublishError::Sensitive { findings, language: self.options.language }.into()
            );
        }

        self.require_schema_fit()?;
        if action == Hold { self.hold_unless_rules_are_added() } else { Err(self.refusal()) }
    }

    /// Refuses a file that does not fit the schemas that its submitter requires it to.
    fn require_schema_fit(&self) -> Result<(), PublishError> {
        match self.options.must_fit {
            Some(schema_count) => self.file.demand_fit(schema_count),
            None => Ok(()),
        }
    }

    /// Returns whether a held edition has findings that its hold did not show. They appear once
    /// corrected rules fit the file, and accepting the hold must not accept them too.
    fn has_unseen_findings(&self) -> bool {
        let Some(shown) = &self.options.accepted else { return false };
        let was_shown = |new: &Concern| shown.iter().any(|old| old.includes(new));
        let listed = self.all_concerns();

        self.shown_findings().any(|Finding { doubt, concern }| {
            let is_harmless = matches!(
                doubt,
                Doubt::IdleRule | Doubt::NoPersons | Doubt::SharedPeriod | Doubt::AcceptedPrivacy
            );
            // Corrected rules usually follow a renaming, after which the old name is missing.
            let is_renaming = self.file.redacted.is_some() && concern.rule == Some(Rule::Columns);
            // A closed period has been public, so only its place in the calendar is new.
            let was_public = self.is_closed_period
                && *doubt >= Doubt::MissedRows
                && !matches!(concern.rule, Some(Rule::Rows | Rule::Repeats));
            let needs_review = !is_harmless && !is_renaming && !was_public;
            needs_review && listed.contains(concern) && !was_shown(concern)
        })
    }

    /// Returns whether corrected rules could make a file that does not fit publishable.
    fn can_wait_for_rules(&self) -> bool {
        let is_failed_upload = self.content.is_failure() && !self.options.submitter.is_unattended();
        self.is_submitted && !self.options.dry_run && !is_failed_upload
    }

    /// Returns whether privacy findings are listed together with the others, for one answer.
    fn asks_all_at_once(&self) -> bool {
        self.options.submitter == Submitter::Person && !self.concerns().is_empty()
    }

    /// A script that adds a rule expects the public edition to have it afterwards.
    fn hold_unless_rules_are_added(&self) -> Result<Verdict, CommitError> {
        let adds_rules = self.file.rules.is_changed && self.file.rules.hides_more();
        if adds_rules && self.history.public.is_some() {
            let reason = "the edition needs a review, so it cannot also add redaction rules";
            let hint = "nothing was changed; add the rules with `dela redact` and repeat the upload, \
                        or upload the file in the web UI";
            return Err(refused(reason, hint).into());
        }
        Ok(Verdict::Hold)
    }

    pub(crate) fn refusal(&self) -> CommitError {
        let name = self.file.name.clone();
        match self.redaction_misfit() {
            Some(_) => CommitError::NotRedacted { name, findings: self.errors() },
            None => CommitError::Refused { name, findings: self.errors() },
        }
    }

    /// Returns the concerns that its submitter is shown, other than those of the privacy check.
    pub fn concerns(&self) -> Vec<Concern> {
        let is_listed = |finding: &&Finding| {
            finding.concern.kind != ConcernKind::Privacy || finding.doubt == Doubt::Change
        };
        let listed = self.shown_findings().filter(is_listed);
        let mut concerns: Vec<_> = listed.map(|finding| finding.concern.clone()).collect();

        // A failed export also lacks rows and columns, so those concerns are redundant.
        if concerns.iter().any(|concern| concern.kind == ConcernKind::FailedExport) {
            concerns.retain(|concern| concern.kind != ConcernKind::SharpChange);
        }
        concerns
    }

    /// Returns all concerns, beginning with the reason that the edition is stopped.
    pub(crate) fn all_concerns(&self) -> Vec<Concern> {
        let privacy = super::concerns::privacy(&self.file.contents.findings);
        let has_accepted_privacy = self.action(Doubt::AcceptedPrivacy) == Pass
            && self.findings.iter().all(|finding| finding.doubt != Doubt::Privacy);
        if has_accepted_privacy {
            [self.concerns(), privacy].concat()
        } else {
            [privacy, self.concerns()].concat()
        }
    }

    pub(crate) fn errors(&self) -> Vec<ReportedFinding> {
        let error = |concern: &Concern| ReportedFinding {
            severity: Severity::Error,
            ..concern.finding(&self.file.name, self.options.language)
        };
        self.all_concerns().iter().map(error).collect()
    }

    /// Like [`Self::warnings`], with the privacy findings, for an edition that nobody has confirmed.
    pub fn review_warnings(&self) -> Vec<ReportedFinding> {
        let privacy = super::concerns::privacy(&self.file.contents.findings);
        let privacy =
            privacy.iter().map(|concern| concern.finding(&self.file.name, self.options.language));
        privacy.chain(self.warnings()).collect()
    }

    /// Returns the warnings for the report of the edition.
    pub fn warnings(&self) -> Vec<ReportedFinding> {
        let language = self.options.language;
        let mut concerns = self.concerns();
        // The warning about a partial table is among those of the file.
        concerns.retain(|concern| concern.kind != ConcernKind::PartialTable);
        concerns.extend(self.file.redaction_details().iter().map(super::concerns::redaction));

        let mut warnings = self.file.warnings(language);
        warnings.extend(self.joining.warnings.clone());
        warnings.extend(concerns.iter().map(|concern| concern.finding(&self.file.name, language)));
        warnings
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the cells of each row in the first table after a heading.
    fn table_after<'a>(page: &'a str, heading: &str) -> Vec<Vec<&'a str>> {
        let (_, section) = page.split_once(heading).unwrap();
        let rows = section.lines().skip_while(|line| !line.starts_with("| ---")).skip(1);
        let rows = rows.take_while(|line| line.starts_with('|'));
        rows.map(|row| row.trim_matches('|').split('|').map(str::trim).collect()).collect()
    }

    #[test]
    fn the_reference_documents_the_actions_for_each_doubt() {
        let page = include_str!("../../../../../docs/reference/editions.md");
        let rows = table_after(page, "## Verdicts");

        // The first column describes the doubt.
        let documented: Vec<_> = rows.iter().map(|cells| &cells[1..]).collect();
        let actual = VERDICTS.map(|(_, actions)| actions.map(|action| format!("{action:?}")));
        assert_eq!(documented, actual);
    }

    #[test]
    fn the_verdicts_are_sorted_by_doubt() {
        assert!(VERDICTS.is_sorted_by_key(|(doubt, _)| *doubt));
    }
}
