//! Displays the validation findings and quality score of a description.
//!
//! Invariant: problems that stop others from using the data are listed first, and every link points
//! to a field that exists on the page.

use dela_catalogue::check::plain::{Field, Medium, PlainFinding, rank};
use dela_catalogue::check::{self, CheckOptions};
use dela_catalogue::language::Words;
use dela_catalogue::quality::{Marks, Outcome, POINTS_MAX};
use dela_protocol::api::{Finding, Severity};
use dela_protocol::dcat::Resource;
use dela_protocol::description::Description;
use dela_protocol::edition::DataFile;
use dela_protocol::record::RecordKind;
use maud::{Html, html};

use super::draft::ReadOnlyFields;
use crate::components::text::capitalised;
use crate::i18n::admin::form as field;
use crate::i18n::language::Language;
use crate::i18n::{admin as msg, general};

pub(super) mod technical;

/// How many findings of each severity are shown. Nobody fixes more than that at once.
const FINDINGS_SHOWN: usize = 50;

/// How many of the missed quality indicators are listed.
const GAINS_SHOWN: usize = 5;

/// Returns the default validation options, with messages in `language`.
pub(super) fn options(language: Language) -> CheckOptions {
    CheckOptions { language, ..CheckOptions::default() }
}

/// The dataset form that findings link to.
pub(super) struct Form<'a> {
    /// Its URL, or an empty string if the findings are shown inside it.
    pub(super) address: &'a str,
    /// The fields that it cannot edit.
    pub(super) read_only: ReadOnlyFields,
    /// The files that the dataset will share, which count in its score.
    pub(super) files: &'a [DataFile],
}

impl Form<'_> {
    /// Returns the id and the label of the editable field that fixes a rule or an indicator.
    fn field(&self, language: Language, rule_or_indicator: &str) -> Option<(String, Words)> {
        let (field, label) = field_for(language, rule_or_indicator)?;
        (!self.read_only.has(&field)).then_some((field, label))
    }
}

/// Returns the id and the label of the field that fixes a rule or an indicator.
pub(super) fn field_for(language: Language, rule_or_indicator: &str) -> Option<(String, Words)> {
    let (field, label) = field_id_and_label(Field::of(rule_or_indicator)?);
    let is_in_a_language = field.ends_with('_');
    Some((format!("{field}{}", if is_in_a_language { language.tag() } else { "" }), label))
}

/// Shows a dataset's findings and its quality score.
pub(super) fn dataset(language: Language, description: &Description, form: &Form<'_>) -> Html {
    let findings = check::description(RecordKind::Dataset, description, options(language));
    html! {
        h2 { (msg::CHECKED.text(language)) }
        (listed_by_severity(language, &findings, Some(form)))
        (score(language, description, form))
    }
}

/// Warns that a text which is about to be published has a personal identity number.
pub(super) fn identity_number(language: Language) -> Html {
    html! { p.warning role="alert" { (msg::IDENTITY_NUMBER.text(language)) } }
}

/// Lists findings in a file, the errors first.
pub(super) fn findings(language: Language, findings: &[Finding]) -> Html {
    listed_by_severity(language, findings, None)
}

/// Lists the findings of a description that is already published.
pub(super) fn published(language: Language, description: &Description, form: &Form<'_>) -> Html {
    let findings = check::description(RecordKind::Dataset, description, options(language));
    html! { @if !findings.is_empty() { (listed_by_severity(language, &findings, Some(form))) } }
}

fn listed_by_severity(language: Language, findings: &[Finding], form: Option<&Form<'_>>) -> Html {
    let ranked = |severity| {
        let mut matching: Vec<&Finding> =
            findings.iter().filter(|finding| finding.severity == severity).collect();
        matching.sort_by_key(|finding| rank(&finding.rule));
        matching
    };
    let errors = ranked(Severity::Error);
    let warnings = ranked(Severity::Warning);

    html! {
        @if findings.is_empty() { p.done { "✓ " (msg::NO_FINDINGS.text(language)) } }
        @if !errors.is_empty() {
            h3.bad { "⚠ " (msg::TO_FIX.text(language)) " (" (errors.len()) ")" }
            (finding_list(language, &errors, form))
        }
        @if !warnings.is_empty() {
            details open[form.is_none()] {
                summary { (msg::TO_IMPROVE.text(language)) " (" (warnings.len()) ")" }
                (finding_list(language, &warnings, form))
            }
        }
    }
}

fn finding_list(language: Language, findings: &[&Finding], form: Option<&Form<'_>>) -> Html {
    html! {
        ul.findings {
            @for finding in findings.iter().take(FINDINGS_SHOWN) {
                @let link = form.and_then(|form| {
                    let field = form.field(language, &finding.rule)?;
                    Some(fix_link(language, form, &field))
                });
                li { (remark(language, finding, link)) }
            }
            @if findings.len() > FINDINGS_SHOWN {
                li.quiet {
                    "+ " (findings.len() - FINDINGS_SHOWN) " " (msg::MORE_FINDINGS.text(language))
                }
            }
        }
    }
}

/// Shows a finding in plain words, and folds its technical parts. A `link` to a field of the form
/// takes the place of the remedy.
pub(super) fn remark(language: Language, finding: &Finding, link: Option<Html>) -> Html {
    let sentence = |text: &str| format!("{}.", capitalised(text.trim_end_matches('.')));
    let plain = PlainFinding::new(finding, language, Medium::Page);
    let (remedy, plain_remedy) =
        if link.is_some() { ("", "") } else { (finding.remedy.as_str(), plain.remedy) };
    let technical_parts = [finding.message.as_str(), remedy, finding.why.as_str()];
    let has_details = technical_parts != [plain.message, plain_remedy, plain.why];

    html! {
        strong { (sentence(plain.message)) }
        @if let Some(link) = link { " " (link) }
        @if !plain_remedy.is_empty() { " " (sentence(plain_remedy)) }
        @if let Some(line) = finding.line { " " span.quiet { (msg::LINE.text(language)) " " (line) } }
        @if !plain.why.is_empty() { br; span.quiet { (sentence(plain.why)) } }
        @if has_details {
            (technical::folded(language, &html! {
                @for part in technical_parts.into_iter().filter(|part| !part.is_empty()) { p { (sentence(part)) } }
                p { code.id { (finding.subject) " " (finding.path.as_deref().unwrap_or_default()) } }
            }))
        }
    }
}

/// Links to the field in which something can be fixed.
fn fix_link(language: Language, form: &Form<'_>, (anchor, label): &(String, Words)) -> Html {
    // On another page, `open` unfolds the field's section.
    let query = if form.address.is_empty() { String::new() } else { format!("&open={anchor}") };
    html! {
        (msg::FILL_IN.text(language)) " "
        a href={ (form.address) (query) "#" (anchor) } { (label.text(language)) }
        // Some labels are questions.
        @if !label.text(language).ends_with('?') { "." }
    }
}

/// Returns a field's id on the form, and its label. An id that ends in `_` continues with the
/// language of the page.
const fn field_id_and_label(form_field: Field) -> (&'static str, Words) {
    match form_field {
        Field::Licence => ("licence", general::LICENCE),
        Field::Contact => ("contact_email", field::CONTACT_EMAIL),
        // A finding names its distribution only by an IRI, so these lead to all of them.
        Field::AccessUrl => ("where", field::ACCESS_URL),
        Field::DownloadUrl => ("where", field::DOWNLOAD_URL),
        Field::Format => ("where", general::FORMAT),
        Field::DistributionDescription => ("where", field::D_DESCRIPTION),
        Field::Availability => ("where", field::AVAILABILITY),
        Field::Title => ("title_", field::TITLE),
        Field::Description => ("description_", general::DESCRIPTION),
        Field::PublisherName => ("publisher_name", field::PUBLISHER_NAME),
        Field::PublisherType => ("publisher_type", field::PUBLISHER_TYPE),
        Field::PublisherNumber => ("publisher_number", general::ORGANISATION_NUMBER),
        Field::AccessRights => ("access_rights", field::ACCESS),
        Field::Themes => ("themes", general::THEMES),
        Field::Keywords => ("keywords_", general::KEYWORDS),
        Field::Modified => ("modified", field::MODIFIED),
        Field::Issued => ("issued", field::ISSUED),
        Field::Period => ("period_start", field::PERIOD),
        Field::Places => ("place_other", field::PLACES),
        Field::ContactTelephone => ("contact_telephone", field::CONTACT_TELEPHONE),
        Field::HighValue => ("high_value", field::HIGH_VALUE),
        Field::ConformsTo => ("conforms_to", field::CONFORMS_TO),
    }
}

/// Shows the quality score, and the fields that would raise it most.
fn score(language: Language, description: &Description, form: &Form<'_>) -> Html {
    let text = |words: Words| words.text(language);
    let score = Marks::with_files(description, &Resource::of(description), form.files).score();

    let missed = score.outcomes().filter(|(_, outcome)| *outcome == Outcome::Missed);
    let (mut gains, without_field): (Vec<_>, Vec<_>) = missed
        .map(|(indicator, _)| (indicator, form.field(language, indicator.name)))
        .partition(|(_, field)| field.is_some());
    gains.sort_by_key(|(indicator, _)| core::cmp::Reverse(indicator.points));

    // A format that is stated cannot be filled in. The data is needed in another one as well.
    let has_format = score
        .outcomes()
        .any(|(indicator, outcome)| indicator.name == "format" && outcome == Outcome::Met);
    let needs_other_format =
        |name: &str| has_format && ["machine_readable", "non_proprietary"].contains(&name);
    let points_without_field: u32 =
        without_field.iter().map(|(indicator, _)| indicator.points).sum();

    html! {
        h2 { (text(msg::SCORE)) }
        p.score {
            strong { (score.points) } " " (text(general::OUT_OF)) " " (POINTS_MAX) " " (text(general::POINTS))
            " – " (score.rating().words().text(language))
        }
        p { meter min="0" max=(POINTS_MAX) value=(score.points) aria-label=(text(msg::SCORE)) {} }
        details {
            summary { (text(msg::GAINS)) }
            ul.findings {
                @for (indicator, field) in gains.iter().take(GAINS_SHOWN) {
                    li {
                        strong { "+" (indicator.points) " " (indicator.label.text(language)) } ". "
                        @if needs_other_format(indicator.name) {
                            (text(msg::OTHER_FORMAT))
                        } @else if let Some(field) = field {
                            (fix_link(language, form, field))
                        }
                    }
                }
            }
            @if score.unchecked > 0 { p.quiet { (score.unchecked) " " (text(msg::UNCHECKED)) "." } }
            @if points_without_field > 0 { p.quiet { (points_without_field) " " (text(msg::REST)) "." } }
        }
    }
}

#[cfg(test)]
mod tests {
    use dela_catalogue::quality::INDICATORS;

    use super::*;

    #[test]
    fn only_some_indicators_link_to_a_field() {
        let linked = INDICATORS.iter().filter(|indicator| Field::of(indicator.name).is_some());
        assert_eq!(linked.count(), 15);
        assert!(Field::of("dcat_ap_compliance").is_none());
    }

    #[test]
    fn the_first_letter_is_capitalised() {
        assert_eq!(capitalised("åtgärda det"), "Åtgärda det");
        assert_eq!(capitalised(""), "");
    }

    #[test]
    fn findings_that_block_reuse_rank_first() {
        let mut rules =
            ["dataset-conforms-to", "contact-iri", "distribution-format", "distribution-licence"];
        rules.sort_by_key(|rule| rank(rule));
        let expected =
            ["distribution-licence", "distribution-format", "contact-iri", "dataset-conforms-to"];
        assert_eq!(rules, expected);
    }
}
