//! Prints the findings about a dataset that was described with flags, in plain words without RDF
//! terms.

use std::io;

use dela_catalogue::check::plain::{Field, Medium, PlainFinding, rank};
use dela_catalogue::language::{Language, Words, words};
use dela_protocol::agency::agency_of_profile;
use dela_protocol::api::{Finding, PublishReport, Severity};

use super::{Output, clean, count};

const WITH_FLAG: Words = words("kör kommandot igen med", "repeat the command with");
const IN_FORM: Words = words("fyll i uppgiften på nodens sida", "fill it in on the node's page");
const IN_SETUP: Words = words(
    "ange det bland organisationens uppgifter på nodens sida /share/setup",
    "enter it in your agency's details on the node's page /share/setup",
);

/// What has become of a description with findings. Only a refused one has errors.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Verdict {
    Accepted,
    Refused,
}

impl Output {
    /// Prints at most `shown_max` of a report's findings, the most important first.
    pub(crate) fn plain_findings(
        &mut self,
        report: &PublishReport,
        shown_max: usize,
    ) -> io::Result<()> {
        let language = Language::of_tag(self.language()).unwrap_or(Language::English);
        let mut findings: Vec<&Finding> = report.warnings.iter().collect();
        // Warnings about privacy and about lost changes have the key `None`, so they precede the
        // gaps in the description.
        findings.sort_by_key(|finding| is_gap(finding).then(|| gap_priority(finding)));

        for finding in findings.iter().take(shown_max) {
            let severity = self.severity(finding, Verdict::Accepted);
            let wording = PlainFinding::new(finding, language, Medium::Terminal);
            let message = clean(wording.message);
            let rule = clean(&finding.rule);
            self.line(&format!("dataset: {severity}: {message} [{rule}]"))?;
            self.field("why", wording.why)?;
            let specific_remedy = remedy_for(finding, report, language);
            self.field("remedy", specific_remedy.as_deref().unwrap_or(wording.remedy))?;
        }
        self.omitted_findings(findings.len(), shown_max)
    }

    /// Prints a report's warnings, and one line about the gaps in its description.
    pub(crate) fn summarise_findings(&mut self, report: &PublishReport) {
        let language = Language::of_tag(self.language()).unwrap_or(Language::English);
        let plain_message =
            |finding| PlainFinding::new(finding, language, Medium::Terminal).message;
        let (gaps, warnings): (Vec<_>, Vec<_>) =
            report.warnings.iter().partition(|finding| is_gap(finding));

        for warning in warnings {
            let message = if is_about_description(warning) {
                plain_message(warning)
            } else {
                &warning.message
            };
            self.warning(&clean(message));
        }

        if let Some(worst_gap) = gaps.iter().min_by_key(|gap| gap_priority(gap)) {
            let gap_count = count(gaps.len() as u64, "gap", "gaps");
            let id = report.id.short();
            self.suggest(&format!(
                "the description has {gap_count} ({}); `dela export {id} | dela check -` lists them",
                plain_message(worst_gap)
            ));
        }
    }

    /// Returns the label of a finding's severity.
    pub(crate) fn severity(&self, finding: &Finding, verdict: Verdict) -> String {
        let known = match (finding.severity, verdict) {
            (Severity::Error, Verdict::Refused) => "error",
            (Severity::Error, Verdict::Accepted) => "required",
            (Severity::Warning, _) => "warning",
        };
        self.enum_label(finding, "severity", known)
    }

    /// Prints how many findings exceed `shown_max`, if any do.
    pub(crate) fn omitted_findings(&mut self, total: usize, shown_max: usize) -> io::Result<()> {
        match total.saturating_sub(shown_max) as u64 {
            0 => Ok(()),
            more => self.line(&format!("and {}", count(more, "more finding", "more findings"))),
        }
    }
}

/// Returns whether a finding is about what a description lacks, and not about privacy, a file or lost values.
fn is_gap(finding: &Finding) -> bool {
    is_about_description(finding)
        && !["personal-identity-number", "unknown-specification"].contains(&&*finding.rule)
}

/// The path of a finding about a file is a column, and not a property.
fn is_about_description(finding: &Finding) -> bool {
    let prefix = finding.path.as_deref().and_then(|path| path.split_once(':'));
    prefix
        .is_some_and(|(prefix, _)| ["dcat", "dcatap", "dcterms", "adms", "foaf"].contains(&prefix))
}

/// Returns a sort key that puts the most important gap first.
fn gap_priority(gap: &Finding) -> impl Ord + use<> {
    (gap.severity, rank(&gap.rule))
}

/// Returns the flag or the page with which a finding is fixed, if it concerns a field.
fn remedy_for(finding: &Finding, report: &PublishReport, language: Language) -> Option<String> {
    let with_flags = |flags: &str| format!("{} {flags}", WITH_FLAG.text(language));
    if let Some(flags) = flags_for_language_rule(&finding.rule) {
        return Some(with_flags(flags));
    }

    let field = Field::of(&finding.rule)?;
    let is_about_agency = agency_of_profile(&finding.subject).is_some();
    if is_about_agency && matches!(field, Field::PublisherType | Field::PublisherNumber) {
        return Some(IN_SETUP.text(language).to_owned());
    }
    Some(match flags_for_field(field) {
        Some(flags) => with_flags(flags),
        None => format!("{} /share/dataset?of={}", IN_FORM.text(language), report.id),
    })
}

fn flags_for_language_rule(rule: &str) -> Option<&'static str> {
    match rule {
        "dataset-title-language" => Some("--title 'TEXT@sv'"),
        "dataset-description-language" => Some("--description 'TEXT@sv'"),
        "dataset-keyword-language" => Some("--keyword 'TEXT@sv'"),
        _ => None,
    }
}

fn flags_for_field(field: Field) -> Option<&'static str> {
    Some(match field {
        Field::Licence => "--licence LICENCE",
        Field::PublisherType => "--publisher-type TYPE",
        Field::Contact => "--contact-name NAME --contact-email EMAIL",
        Field::AccessRights => "--access-rights public|restricted|non-public",
        Field::Themes => "--theme THEME",
        Field::Keywords => "--keyword 'TEXT@sv'",
        _ => return None,
    })
}
