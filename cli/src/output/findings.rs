//! Prints the findings about a dataset that was described with flags, in plain words without RDF
//! terms.

use std::io;

use dela_catalogue::check::plain::{Field, Medium, PlainFinding, rank};
use dela_catalogue::language::{Language, Words, words};
use dela_protocol::agency::agency_of_profile;
use dela_protocol::api::{Finding, PublishReport, Severity};

use super::{Output, clean, count};

/// The command that described the dataset. Its flags are the remedies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DescribedBy {
    Put,
    Publish,
}

const WITH_FLAG: Words = words("kör kommandot igen med", "repeat the command with");
const IN_FORM: Words = words("fyll i uppgiften på nodens sida", "fill it in on the node's page");
const IN_SETUP: Words = words(
    "ange det bland organisationens uppgifter på nodens sida /share/setup",
    "enter it in your agency's details on the node's page /share/setup",
);

impl Output {
    /// Prints at most `shown_max` of a report's findings, the most important first.
    pub(crate) fn plain_findings(
        &mut self,
        report: &PublishReport,
        command: DescribedBy,
        shown_max: usize,
    ) -> io::Result<()> {
        let language = Language::of_tag(self.language()).unwrap_or(Language::English);
        let mut findings: Vec<&Finding> = report.warnings.iter().collect();
        // Warnings about privacy and about lost changes precede the gaps in the description.
        let is_gap = |one: &Finding| one.path.is_some() && one.rule != "personal-identity-number";
        findings.sort_by_key(|one| is_gap(one).then(|| (one.severity, rank(&one.rule))));
        for finding in findings.iter().take(shown_max) {
            let severity = self.severity(finding);
            let plain = PlainFinding::new(finding, language, Medium::Terminal);
            let (message, rule) = (clean(plain.message), clean(&finding.rule));
            self.line(&format!("dataset: {severity}: {message} [{rule}]"))?;
            self.field("why", plain.why)?;
            let remedy = remedy(finding, report, command, language);
            self.field("remedy", remedy.as_deref().unwrap_or(plain.remedy))?;
        }
        self.omitted_findings(findings.len(), shown_max)
    }

    /// Returns the label of a finding's severity.
    pub(crate) fn severity(&self, finding: &Finding) -> String {
        let known = match finding.severity {
            Severity::Error => "error",
            Severity::Warning => "warning",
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

/// Returns the flag or the page with which a finding is fixed, if it concerns a field.
fn remedy(
    finding: &Finding,
    report: &PublishReport,
    command: DescribedBy,
    language: Language,
) -> Option<String> {
    let flags = match (finding.rule.as_str(), command) {
        ("dataset-title-language", _) => Some("--title 'TEXT@sv'"),
        ("dataset-description-language", _) => Some("--description 'TEXT@sv'"),
        ("dataset-keyword-language", DescribedBy::Publish) => Some("--keyword 'TEXT@sv'"),
        (rule, _) => {
            let field = Field::of(rule)?;
            let is_agency = agency_of_profile(&finding.subject).is_some();
            if is_agency && matches!(field, Field::PublisherType | Field::PublisherNumber) {
                return Some(IN_SETUP.text(language).to_owned());
            }
            flags(field, command)
        }
    };
    Some(match flags {
        Some(flags) => format!("{} {flags}", WITH_FLAG.text(language)),
        None => format!("{} /share/dataset?of={}", IN_FORM.text(language), report.id),
    })
}

fn flags(field: Field, command: DescribedBy) -> Option<&'static str> {
    Some(match (field, command) {
        (Field::Licence, _) => "--licence LICENCE",
        (Field::PublisherType, _) => "--publisher-type TYPE",
        (Field::Contact, DescribedBy::Publish) => "--contact-name NAME --contact-email EMAIL",
        (Field::AccessRights, DescribedBy::Publish) => {
            "--access-rights public|restricted|non-public"
        }
        (Field::Themes, DescribedBy::Publish) => "--theme THEME",
        (Field::Keywords, DescribedBy::Publish) => "--keyword 'TEXT@sv'",
        _ => return None,
    })
}
