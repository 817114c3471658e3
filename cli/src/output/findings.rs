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
        // Warnings about privacy and about lost changes precede the gaps in the description.
        findings.sort_by_key(|finding| {
            is_gap(finding).then(|| (finding.severity, rank(&finding.rule)))
        });
        for finding in findings.iter().take(shown_max) {
            let severity = self.severity(finding, Verdict::Accepted);
            let plain = PlainFinding::new(finding, language, Medium::Terminal);
            let message = clean(plain.message);
            let rule = clean(&finding.rule);
            self.line(&format!("dataset: {severity}: {message} [{rule}]"))?;
            self.field("why", plain.why)?;
            let remedy = remedy(finding, report, language);
            self.field("remedy", remedy.as_deref().unwrap_or(plain.remedy))?;
        }
        self.omitted_findings(findings.len(), shown_max)
    }

    /// Prints a report's warnings, and one line about the gaps in its description.
    pub(crate) fn summarise_findings(&mut self, report: &PublishReport) {
        let language = Language::of_tag(self.language()).unwrap_or(Language::English);
        let message = |finding| PlainFinding::new(finding, language, Medium::Terminal).message;
        let (gaps, warnings): (Vec<_>, Vec<_>) =
            report.warnings.iter().partition(|finding| is_gap(finding));
        for warning in warnings {
            let text =
                if is_about_description(warning) { message(warning) } else { &warning.message };
            self.warning(&clean(text));
        }

        if let Some(first) = gaps.iter().min_by_key(|gap| (gap.severity, rank(&gap.rule))) {
            let gaps = count(gaps.len() as u64, "gap", "gaps");
            let id = report.id.short();
            self.suggest(&format!(
                "the description has {gaps} ({}); `dela export {id} | dela check -` lists them",
                message(first)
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
        self.label(finding, "severity", known)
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

/// Returns the flag or the page with which a finding is fixed, if it concerns a field.
fn remedy(finding: &Finding, report: &PublishReport, language: Language) -> Option<String> {
    let flags = match finding.rule.as_str() {
        "dataset-title-language" => Some("--title 'TEXT@sv'"),
        "dataset-description-language" => Some("--description 'TEXT@sv'"),
        "dataset-keyword-language" => Some("--keyword 'TEXT@sv'"),
        rule => {
            let field = Field::of(rule)?;
            let is_agency = agency_of_profile(&finding.subject).is_some();
            if is_agency && matches!(field, Field::PublisherType | Field::PublisherNumber) {
                return Some(IN_SETUP.text(language).to_owned());
            }
            flags(field)
        }
    };
    Some(match flags {
        Some(flags) => format!("{} {flags}", WITH_FLAG.text(language)),
        None => format!("{} /share/dataset?of={}", IN_FORM.text(language), report.id),
    })
}

fn flags(field: Field) -> Option<&'static str> {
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
