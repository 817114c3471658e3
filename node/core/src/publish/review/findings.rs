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
    let report = new.file.redacted().map(|redacted| &redacted.report);
    if let Some(misfit) = report.and_then(|report| report.misfit.as_ref()) {
        // The other checks would only see an empty file.
        let mut findings = Vec::new();
        if let Some(failure) = concerns::failure(new.content) {
            findings.push(Doubt::FailedExport.because(failure));
        }
        findings.push(Doubt::Misfit.because(concerns::redaction(misfit)));
        return findings;
    }

    let mut found = new.about_privacy(history);
    if let Some(report) = report {
        let doubts = report.doubts.iter().map(concerns::redaction);
        found.extend(doubts.map(|concern| Doubt::MissedRows.because(concern)));
        found.extend(report.idle.iter().map(|idle| {
            let doubt = if idle.has_nothing_to_hide { Doubt::NoPersons } else { Doubt::IdleRule };
            doubt.because(concerns::redaction(&idle.message))
        }));
    }
    found.extend(new.about_rules(history).map(|concern| Doubt::IdleRule.because(concern)));

    match &history.public {
        Some(_) if !new.is_submitted || history.is_same_as(&new.file.edition) => return found,
        Some(public) => found.extend(new.about_replacement(public, history)),
        None => found.extend(new.about_addition(history)),
    }
    found.extend(new.about_series(history));
    found
}

/// Returns the findings about an edition's place in its table's calendar.
fn about_period(history: &History) -> Vec<Finding> {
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

    /// Explains what a change of rules would leave public.
    fn about_rules(self, history: &History) -> impl Iterator<Item = Concern> {
        let rules = &self.file.rules;
        let mut found: Vec<_> = rules.ended.iter().map(concerns::ended_rule).collect();

        let mut idle = self.file.redacted().into_iter().flat_map(|redacted| &redacted.report.idle);
        let has_untested =
            history.public.as_ref().is_some_and(|public| public.has_unredacted_editions);
        if has_untested && rules.rewrites.is_some() && idle.any(|rule| !rule.has_nothing_to_hide) {
            found.push(concerns::untested_editions());
        }
        found.into_iter()
    }

    fn about_privacy(self, history: &History) -> Vec<Finding> {
        let is_known = history.is_same_as(&self.file.edition)
            || history.contract.contract.accepts_privacy_findings(self.profile);
        let doubt = if self.file.rules.rewrites.is_some() {
            Doubt::MissedRows
        } else if !self.is_submitted {
            return Vec::new();
        } else if is_known {
            Doubt::AcceptedPrivacy
        } else {
            Doubt::Privacy
        };
        let concerns = concerns::privacy(&self.file.contents.findings).into_iter();
        concerns.map(|concern| doubt.because(concern)).collect()
    }

    /// Checks the next edition of a shared file.
    fn about_replacement(self, public: &PublicEdition, history: &History) -> Vec<Finding> {
        let old = Shape { outlines: &public.edition.tables, schemas: &public.schemas };
        let approved = Shape { outlines: &[], schemas: &public.approved_schemas };
        let new = self.shape();
        let contract = &history.contract.contract;

        let mut found = Vec::from_iter(self.failure(Some(&old), history));
        found.extend(
            concerns::partial(Some(&old), &new).map(|concern| Doubt::Partial.because(concern)),
        );
        let left = concerns::left_specifications(&approved, &new, self.specifications);
        let changes = concerns::broken_off(&new, self.content).into_iter().chain(left);
        found.extend(changes.map(|concern| Doubt::Change.because(concern)));
        found.extend(self.deviations(contract.check(self.profile), Doubt::Change, history));
        if !contract.has_table() && new.has_rows() && !self.is_public_link {
            found.push(Doubt::Unverified.because(concerns::not_comparable()));
        }
        found
    }

    /// Checks a file that has no public edition.
    fn about_addition(self, history: &History) -> Vec<Finding> {
        let contract = &history.contract.contract;
        let mut found = Vec::from_iter(self.failure(None, history));
        if found.iter().all(|finding| finding.doubt != Doubt::FailedExport) {
            let partial = concerns::partial(None, &self.shape());
            found.extend(partial.map(|concern| Doubt::Partial.because(concern)));
        }
        if self.file.lacks_total {
            found.push(Doubt::UnlikeSeries.because(concerns::missing_total()));
        }

        found.extend(if history.is_next_file {
            let others: Vec<_> = history.series.iter().map(|other| &other.contract).collect();
            let mut deviations = contract.check_next_file(self.profile, &others);
            // The first days of a period have few rows.
            deviations
                .retain(|deviation| !(history.dating.is_running && deviation.rule == Rule::Rows));
            self.deviations(deviations, Doubt::UnlikeSeries, history)
        } else {
            self.deviations(contract.check(self.profile), Doubt::Change, history)
        });
        found
    }

    /// Checks that sums over its series would not count rows twice.
    fn about_series(self, history: &History) -> Vec<Finding> {
        // `a.csv` and `a.json` are meant to have the same rows.
        let is_other_table = |other: &&Sibling| stem(&other.name) != stem(&self.file.name);
        let others: Vec<&Sibling> = history.series.iter().filter(is_other_table).collect();

        let own = &history.contract.contract;
        let copy = history.copy_of.as_deref().map(concerns::copy_of);
        let overlap = || {
            let is_known =
                |other: &Sibling| history.public.is_some() && own.overlaps(&other.contract);
            let mut new = others.iter().filter(|other| !is_known(other) && !other.has_moved_on);
            let is_first_edition = history.public.is_none();
            let check = |other: &&Sibling| {
                let most = own.check_overlap(&other.contract, &other.name, self.profile);
                if most.is_none() && history.dating.adds_up && is_first_edition {
                    return own.check_shared_rows(&other.contract, &other.name, self.profile);
                }
                most
            };
            new.find_map(check).map(Concern::from)
        };

        let mut found = about_period(history);
        if !history.dating.has_calendar {
            let period = self.repeated_period(&others, history);
            found.extend(period.map(|concern| Doubt::SharedPeriod.because(concern)));
        }
        // A doubled period explains the repeated rows.
        if history.dating.doubles.is_empty()
            && let Some(concern) = copy.or_else(overlap)
        {
            found.push(Doubt::UnlikeSeries.because(concern));
        }
        found
    }

    /// Returns a concern if it newly covers days of another file, in a series without a calendar. Their
    /// rows may all differ, as in a correction.
    fn repeated_period(self, others: &[&Sibling], history: &History) -> Option<Concern> {
        let own = self.file.contents.about.period.as_ref()?;
        let dated = others.iter().filter_map(|other| Some((other.period.as_ref()?, &*other.name)));
        let replaced = history.public.as_ref().and_then(|public| public.period.as_ref());
        let mut published: Vec<_> =
            dated.clone().map(|(period, _)| period).chain(replaced).collect();
        published.sort();

        // Ledgers with late entries always intersect, and files for different places are always nested.
        [intersect, are_nested].into_iter().find_map(|overlap| {
            let mut neighbours = published.iter().zip(published.iter().skip(1));
            let is_usual = neighbours.any(|(period, next)| overlap(period, next));
            let covered = dated.clone().filter(|(period, _)| !is_usual && overlap(own, period));
            let names: Vec<&str> = covered.map(|(_, name)| name).collect();
            (!names.is_empty()).then(|| concerns::repeated_period(&names.join(", ")))
        })
    }

    /// Returns a finding if the file looks like the result of a failed export.
    fn failure(self, old: Option<&Shape<'_>>, history: &History) -> Option<Finding> {
        let new = self.shape();
        let contract = &history.contract;
        let failure = concerns::failure(self.content);
        let mut expected = old.map_or_default(|old| old.columns(0));
        expected.extend(contract.contract.column_names().map(concerns::folded));
        if expected.is_empty() {
            return self.failure_without_table(contract.is_table);
        }

        let is_renamed = self.file.replaces.is_some();
        if new.has_any_column(&expected) {
            let columns = new.columns(0);
            let mut known = contract.contract.column_names().map(concerns::folded);
            let has_other_header = !known.all(|name| columns.contains(&name));
            if old.is_some_and(Shape::has_rows)
                && !new.has_rows()
                && has_other_header
                && !is_renamed
            {
                return Some(Doubt::FailedExport.because(concerns::only_another_header()));
            }
            // Some systems export their tables as HTML.
            let is_page = self.content == ContentKind::WebPage;
            return if is_page { None } else { Some(Doubt::Unverified.because(failure?)) };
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

    /// Like [`Self::failure`], if no columns are known. `was_table` is true if they have been erased.
    fn failure_without_table(self, was_table: bool) -> Option<Finding> {
        let new = self.shape();
        if let Some(failure) = concerns::failure(self.content) {
            let is_html_table = self.content == ContentKind::WebPage && new.has_rows();
            let is_certain = (was_table && !is_html_table)
                || concerns::is_misnamed_page(&self.file.name, &new, self.content);
            let doubt = if is_certain { Doubt::FailedExport } else { Doubt::Unverified };
            return Some(doubt.because(failure));
        }

        if self.content != ContentKind::Other || new.outlines.is_empty() || new.has_rows() {
            None
        } else if was_table && new.columns(0).len() == 1 {
            Some(Doubt::FailedExport.because(concerns::only_a_line()))
        } else {
            (!self.is_declared).then(|| Doubt::OneLine.because(concerns::only_a_line()))
        }
    }

    /// Turns the deviations that are not known to be intended into findings. Most get the `usual` doubt.
    fn deviations(self, found: Vec<Deviation>, usual: Doubt, history: &History) -> Vec<Finding> {
        let is_restated = self.has_schema && !history.contract.confirmed.is_empty();
        let is_redacted_unseen = self.file.redacted.is_some() && !self.file.rules.is_changed;
        let doubt = |rule: Rule| match rule {
            Rule::Columns | Rule::NewColumns | Rule::Types | Rule::Wording if is_restated => {
                if is_redacted_unseen && rule == Rule::NewColumns {
                    Doubt::MovedCells
                } else {
                    Doubt::Restated
                }
            }
            Rule::NewColumns | Rule::Swaps | Rule::Damage | Rule::Encoding
                if is_redacted_unseen =>
            {
                Doubt::MovedCells
            }
            _ => usual,
        };

        let unintended =
            found.into_iter().filter(|deviation| !self.is_intended(deviation, history));
        unintended.map(|deviation| doubt(deviation.rule).because(deviation.into())).collect()
    }

    fn is_intended(self, deviation: &Deviation, history: &History) -> bool {
        let contract = &history.contract;
        let rules = &self.file.rules;
        let hides_more = rules.hides_more() && (rules.is_changed || contract.approved.is_some());
        let submitted = self.file.submitted().file;
        let delivery = history.delivery.filter(|delivery| delivery.fetched == submitted);
        let is_same_original =
            contract.approved == Some(delivery.map_or(submitted, |delivery| delivery.edition));
        if hides_more && is_same_original {
            return true;
        }

        // The first line of a document is read as the name of its only column.
        let extension = self.file.name.rsplit('.').next().unwrap_or_default().to_lowercase();
        let is_prose = ["txt", "md"].contains(&extension.as_str())
            && contract.contract.column_names().count() == 1
            && self.shape().columns(0).len() == 1;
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
}
