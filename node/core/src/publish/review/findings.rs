//! Compares a new edition with its history, and lists the reasons to doubt it.
//!
//! Invariant: this reads no disk, and does not know who submits the edition. `verdict` decides what each
//! finding means for its submitter.

use dela_tables::contract::{Deviation, Profile, Rule};

use super::concerns::{self, Shape};
use super::content_kind::ContentKind;
use super::history::{History, PublicEdition, Sibling};
use super::verdict::Doubt;
use crate::publish::{Concern, ReadFile};
use crate::query::similar_files::{are_nested, intersect, stem};
use crate::query::specifications::Specification;

/// A reason to doubt an edition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Finding {
    pub(crate) doubt: Doubt,
    pub(crate) concern: Concern,
}

impl Doubt {
    pub(crate) const fn because(self, concern: Concern) -> Finding {
        Finding { doubt: self, concern }
    }
}

/// A new edition, and the facts about its origin.
#[derive(Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Submission<'a> {
    pub(crate) file: &'a ReadFile,
    pub(crate) content: ContentKind,
    pub(crate) profile: &'a Profile,
    /// The specifications of its dataset.
    pub(crate) specifications: &'a [std::sync::Arc<Specification>],
    /// Whether its bytes are not already public as an edition of the file.
    pub(crate) is_submitted: bool,
    /// Whether it came with a schema.
    pub(crate) has_schema: bool,
    /// Whether its source has declared its columns, as a database does.
    pub(crate) is_declared: bool,
    /// Whether anybody can already read it at its source.
    pub(crate) is_public_link: bool,
}

/// Returns all findings about an edition.
pub(crate) fn find(new: Submission<'_>, history: &History) -> Vec<Finding> {
    if let Some(redacted) = new.file.redacted()
        && let Some(misfit) = &redacted.report.misfit
    {
        // The other checks would only see an empty file.
        let mut findings = Vec::new();
        if let Some(failure) = concerns::failure(new.content) {
            findings.push(Doubt::FailedExport.because(failure));
        }
        findings.push(Doubt::Misfit.because(concerns::redaction(misfit)));
        return findings;
    }

    let mut findings = new.privacy_findings(history);
    findings.extend(new.redaction_findings());
    findings
        .extend(new.rule_change_concerns(history).map(|concern| Doubt::IdleRule.because(concern)));

    match &history.public {
        Some(_) if !new.is_submitted || history.is_same_as(&new.file.edition) => return findings,
        Some(public) => findings.extend(new.replacement_findings(public, history)),
        None => findings.extend(new.new_file_findings(history)),
    }
    findings.extend(new.series_findings(history));
    findings
}

/// Returns the findings about an edition's place in its table's calendar.
fn period_findings(history: &History) -> Vec<Finding> {
    let dating = &history.dating;
    let mut found = Vec::new();
    if let Some(part) = &dating.part {
        if !dating.doubles.is_empty() {
            found.push(concerns::doubled_period(part, &dating.doubles));
        }
        if dating.is_short {
            found.push(concerns::short_period(part));
        }
        if let Some(gap) = dating.gap {
            found.push(concerns::gap_in_period(gap));
        }
    } else if dating.is_undated {
        found.push(concerns::unknown_period());
    }

    let is_relaxed =
        |rule| history.settings.relaxes(rule) || history.contract.contract.relaxed.contains(&rule);
    found.retain(|concern| !concern.rule.is_some_and(is_relaxed));
    found.into_iter().map(|concern| Doubt::UnlikeSeries.because(concern)).collect()
}

impl Submission<'_> {
    fn shape(&self) -> Shape<'_> {
        Shape::of(self.file)
    }

    /// Returns the doubts that have come up while it was redacted.
    fn redaction_findings(self) -> Vec<Finding> {
        let Some(redacted) = self.file.redacted() else { return Vec::new() };
        let mut findings = Vec::new();
        for message in &redacted.report.doubts {
            findings.push(Doubt::MissedRows.because(concerns::redaction(message)));
        }
        for idle in &redacted.report.idle {
            let doubt = if idle.has_nothing_to_hide { Doubt::NoPersons } else { Doubt::IdleRule };
            findings.push(doubt.because(concerns::redaction(&idle.message)));
        }
        findings
    }

    /// Explains what a change of rules would leave public.
    fn rule_change_concerns(self, history: &History) -> impl Iterator<Item = Concern> {
        let rules = &self.file.rules;
        let mut found: Vec<_> = rules.ended.iter().map(concerns::ended_rule).collect();

        // A rule that hides nothing in the public edition may still match rows of the earlier ones.
        let has_idle_rule = self.file.redacted().is_some_and(|redacted| {
            redacted.report.idle.iter().any(|rule| !rule.has_nothing_to_hide)
        });
        let has_untested_editions =
            history.public.as_ref().is_some_and(|public| public.has_unredacted_editions);
        let redacts_public_edition = rules.rewrites.is_some();
        if redacts_public_edition && has_idle_rule && has_untested_editions {
            found.push(concerns::untested_editions());
        }
        found.into_iter()
    }

    fn privacy_findings(self, history: &History) -> Vec<Finding> {
        let was_accepted = history.is_same_as(&self.file.edition)
            || history.contract.contract.accepts_privacy_findings(self.profile);
        let doubt = if self.file.rules.rewrites.is_some() {
            Doubt::MissedRows
        } else if !self.is_submitted {
            return Vec::new();
        } else if was_accepted {
            Doubt::AcceptedPrivacy
        } else {
            Doubt::Privacy
        };
        let concerns = concerns::privacy(&self.file.contents.findings).into_iter();
        concerns.map(|concern| doubt.because(concern)).collect()
    }

    /// Checks the next edition of a shared file.
    fn replacement_findings(self, public: &PublicEdition, history: &History) -> Vec<Finding> {
        let old = Shape { outlines: &public.edition.tables, schemas: &public.schemas };
        let approved = Shape { outlines: &[], schemas: &public.approved_schemas };
        let new = self.shape();
        let contract = &history.contract.contract;

        let mut findings = Vec::from_iter(self.check_failed_export(Some(&old), history));
        findings.extend(
            concerns::partial(Some(&old), &new).map(|concern| Doubt::Partial.because(concern)),
        );
        let left_specifications =
            concerns::left_specifications(&approved, &new, self.specifications);
        let changes =
            concerns::broken_off(&new, self.content).into_iter().chain(left_specifications);
        findings.extend(changes.map(|concern| Doubt::Change.because(concern)));
        findings.extend(self.deviation_findings(
            contract.check(self.profile),
            Doubt::Change,
            history,
        ));
        if !contract.has_table() && new.has_rows() && !self.is_public_link {
            findings.push(Doubt::Unverified.because(concerns::not_comparable()));
        }
        findings
    }

    /// Checks a file that has no public edition.
    fn new_file_findings(self, history: &History) -> Vec<Finding> {
        let contract = &history.contract.contract;
        let mut findings = Vec::from_iter(self.check_failed_export(None, history));
        if findings.iter().all(|finding| finding.doubt != Doubt::FailedExport) {
            let partial = concerns::partial(None, &self.shape());
            findings.extend(partial.map(|concern| Doubt::Partial.because(concern)));
        }
        if self.file.lacks_total {
            findings.push(Doubt::UnlikeSeries.because(concerns::missing_total()));
        }

        if history.is_next_file {
            let others: Vec<_> = history.series.iter().map(|other| &other.contract).collect();
            let mut deviations = contract.check_next_file(self.profile, &others);
            // The first days of a period have few rows.
            if history.dating.is_running {
                deviations.retain(|deviation| deviation.rule != Rule::Rows);
            }
            findings.extend(self.deviation_findings(deviations, Doubt::UnlikeSeries, history));
        } else {
            findings.extend(self.deviation_findings(
                contract.check(self.profile),
                Doubt::Change,
                history,
            ));
        }
        findings
    }

    /// Checks that sums over its series would not count rows twice.
    fn series_findings(self, history: &History) -> Vec<Finding> {
        // `a.csv` and `a.json` are meant to have the same rows.
        let is_other_table = |other: &&Sibling| stem(&other.name) != stem(&self.file.name);
        let others: Vec<&Sibling> = history.series.iter().filter(is_other_table).collect();

        let mut findings = period_findings(history);
        if !history.dating.has_calendar {
            let period = self.repeated_period(&others, history);
            findings.extend(period.map(|concern| Doubt::SharedPeriod.because(concern)));
        }
        // A doubled period explains the repeated rows.
        if history.dating.doubles.is_empty() {
            let repeated_rows = match &history.copy_of {
                Some(original) => Some(concerns::copy_of(original)),
                None => self.repeated_rows(&others, history),
            };
            findings.extend(repeated_rows.map(|concern| Doubt::UnlikeSeries.because(concern)));
        }
        findings
    }

    /// Returns a concern if it newly repeats the rows of another file.
    fn repeated_rows(self, others: &[&Sibling], history: &History) -> Option<Concern> {
        let contract = &history.contract.contract;
        let is_first_edition = history.public.is_none();
        for other in others {
            let overlapped_before = !is_first_edition && contract.overlaps(&other.contract);
            if overlapped_before || other.has_moved_on {
                continue;
            }

            let mut deviation = contract.check_overlap(&other.contract, &other.name, self.profile);
            // Where the periods add up, no row belongs in two parts.
            if deviation.is_none() && history.dating.adds_up && is_first_edition {
                deviation = contract.check_shared_rows(&other.contract, &other.name, self.profile);
            }
            if let Some(deviation) = deviation {
                return Some(deviation.into());
            }
        }
        None
    }

    /// Returns a concern if it newly covers days of another file, in a series without a calendar. Their
    /// rows may all differ, as in a correction.
    fn repeated_period(self, others: &[&Sibling], history: &History) -> Option<Concern> {
        let new_period = self.file.contents.about.period.as_ref()?;
        let dated_files =
            others.iter().filter_map(|other| Some((other.period.as_ref()?, &*other.name)));
        let replaced = history.public.as_ref().and_then(|public| public.period.as_ref());
        let mut published: Vec<_> =
            dated_files.clone().map(|(period, _)| period).chain(replaced).collect();
        published.sort();

        // Ledgers with late entries always intersect, and files for different places are always nested.
        for overlaps in [intersect, are_nested] {
            let is_usual_in_series =
                published.array_windows().any(|[period, next]| overlaps(period, next));
            if is_usual_in_series {
                continue;
            }

            let overlapping =
                dated_files.clone().filter(|(period, _)| overlaps(new_period, period));
            let names: Vec<&str> = overlapping.map(|(_, name)| name).collect();
            if !names.is_empty() {
                return Some(concerns::repeated_period(&names.join(", ")));
            }
        }
        None
    }

    /// Returns a finding if the file looks like the result of a failed export.
    fn check_failed_export(self, old: Option<&Shape<'_>>, history: &History) -> Option<Finding> {
        let new = self.shape();
        let contract = &history.contract;
        let failure = concerns::failure(self.content);
        let mut expected_columns = old.map_or_default(|old| old.columns(0));
        expected_columns.extend(contract.contract.column_names().map(concerns::folded));
        if expected_columns.is_empty() {
            return self.check_export_without_columns(contract.is_table);
        }

        let is_renamed = self.file.replaces.is_some();
        if new.has_any_column(&expected_columns) {
            let columns = new.columns(0);
            let mut contract_columns = contract.contract.column_names().map(concerns::folded);
            let has_other_header = !contract_columns.all(|name| columns.contains(&name));
            let has_lost_rows = old.is_some_and(Shape::has_rows) && !new.has_rows();
            if has_lost_rows && has_other_header && !is_renamed {
                return Some(Doubt::FailedExport.because(concerns::only_another_header()));
            }
            // Some systems export their tables as HTML.
            if self.content == ContentKind::WebPage {
                return None;
            }
            return failure.map(|failure| Doubt::Unverified.because(failure));
        }

        if let Some(failure) = failure {
            return Some(Doubt::FailedExport.because(failure));
        }
        if new.has_rows() || is_renamed || self.content == ContentKind::EmptyList {
            return None;
        }
        // An added file replaces nothing, so no data are lost.
        let doubt = if history.is_next_file { Doubt::UnlikeSeries } else { Doubt::FailedExport };
        Some(doubt.because(concerns::nothing_left()))
    }

    /// Like [`Self::check_failed_export`], if no columns are known. `was_table` is true if they
    /// have been erased.
    fn check_export_without_columns(self, was_table: bool) -> Option<Finding> {
        let new = self.shape();
        if let Some(failure) = concerns::failure(self.content) {
            let is_html_table = self.content == ContentKind::WebPage && new.has_rows();
            let is_certain = (was_table && !is_html_table)
                || concerns::is_misnamed_page(&self.file.name, &new, self.content);
            let doubt = if is_certain { Doubt::FailedExport } else { Doubt::Unverified };
            return Some(doubt.because(failure));
        }

        let is_only_header =
            self.content == ContentKind::Other && !new.outlines.is_empty() && !new.has_rows();
        if !is_only_header {
            return None;
        }
        if was_table && new.columns(0).len() == 1 {
            return Some(Doubt::FailedExport.because(concerns::only_a_line()));
        }
        (!self.is_declared).then(|| Doubt::OneLine.because(concerns::only_a_line()))
    }

    /// Turns the deviations that are not known to be intended into findings. Most get the
    /// `default_doubt`.
    fn deviation_findings(
        self,
        deviations: Vec<Deviation>,
        default_doubt: Doubt,
        history: &History,
    ) -> Vec<Finding> {
        let has_new_schema = self.has_schema && !history.contract.confirmed.is_empty();
        let is_redacted_by_old_rules = self.file.redacted.is_some() && !self.file.rules.is_changed;
        let doubt_for = |rule: Rule| match rule {
            // Private cells may have moved to where the old rules do not hide them.
            Rule::NewColumns | Rule::Swaps | Rule::Damage | Rule::Encoding
                if is_redacted_by_old_rules =>
            {
                Doubt::MovedCells
            }
            Rule::Columns | Rule::NewColumns | Rule::Types | Rule::Wording if has_new_schema => {
                Doubt::Restated
            }
            _ => default_doubt,
        };

        let unintended =
            deviations.into_iter().filter(|deviation| !self.is_intended(deviation, history));
        unintended.map(|deviation| doubt_for(deviation.rule).because(deviation.into())).collect()
    }

    fn is_intended(self, deviation: &Deviation, history: &History) -> bool {
        let contract = &history.contract;
        let rules = &self.file.rules;
        let hides_more = rules.hides_more() && (rules.is_changed || contract.approved.is_some());
        if hides_more && self.is_approved_original(history) {
            return true;
        }

        let is_prose = self.is_prose(history);
        // Whoever has just written a rule for a column has seen that column.
        let has_rule =
            |name: &String| rules.after.redaction.rules.iter().any(|rule| rule.names_column(name));
        let are_in_new_rules = rules.is_changed
            && !deviation.columns.is_empty()
            && deviation.columns.iter().all(has_rule);

        match deviation.rule {
            Rule::Columns | Rule::NewColumns | Rule::Wording | Rule::Damage if is_prose => true,
            Rule::Columns | Rule::Wording => hides_more,
            Rule::NewColumns => self.is_public_link || are_in_new_rules,
            Rule::Contacts => self.is_public_link,
            rule => history.settings.relaxes(rule),
        }
    }

    /// Returns whether the approved edition was made from the same submitted bytes.
    fn is_approved_original(self, history: &History) -> bool {
        let submitted = self.file.submitted().file;
        let published_as = match history.delivery {
            Some(delivery) if delivery.fetched == submitted => delivery.edition,
            _ => submitted,
        };
        history.contract.approved == Some(published_as)
    }

    /// Returns whether it is a text document, whose first line is read as the name of its only column.
    fn is_prose(self, history: &History) -> bool {
        let extension = self.file.name.rsplit('.').next().unwrap_or_default().to_lowercase();
        ["txt", "md"].contains(&extension.as_str())
            && history.contract.contract.column_names().count() == 1
            && self.shape().columns(0).len() == 1
    }
}
