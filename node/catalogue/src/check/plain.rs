//! Rewords findings for a clerk, who describes a dataset in a form or with flags and sees no RDF.
//!
//! The web UI and the client share these rules. The findings themselves are not changed, because
//! people who write RDF need its terms.

use dela_protocol::api::Finding;

use crate::language::{Language, Words, words};

/// The message of a finding that cannot be put in plain words.
const TECHNICAL_FINDING: Words = words(
    "en teknisk detalj i beskrivningen behöver ses över",
    "a technical detail of the description needs attention",
);

/// Substrings that indicate RDF terminology, apart from prefixed names.
const RDF_MARKS: [&str; 4] = ["IRI", "<http", "RDF", "xml:lang"];

/// Substrings that indicate a command, a setting, a flag or a vocabulary's URL.
const COMMAND_MARKS: [&str; 3] = ["`", " --", "http://"];

/// The place where a finding is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Medium {
    /// A web page, where commands and settings are as foreign as RDF.
    Page,
    /// A terminal.
    Terminal,
}

/// The parts of a finding that a clerk can read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct PlainFinding<'a> {
    /// The problem, or a general sentence if its message is technical.
    pub message: &'a str,
    /// Why it matters; empty if that is technical.
    pub why: &'a str,
    /// How to fix it; empty if that is technical.
    pub remedy: &'a str,
}

impl<'a> PlainFinding<'a> {
    /// Selects the plain parts of a finding.
    pub fn new(finding: &'a Finding, language: Language, medium: Medium) -> Self {
        let has_property = finding.path.is_some();
        let if_plain = |text: &'a str| is_plain(text, has_property, medium).then_some(text);

        // The message about a property ends with the faulty value, and makes sense without it.
        let without_value = match finding.message.split_once(": ") {
            Some((message, _value)) if has_property => Some(message),
            _ => None,
        };
        let message = if_plain(&finding.message).or_else(|| without_value.and_then(if_plain));
        Self {
            message: message.unwrap_or(TECHNICAL_FINDING.text(language)),
            why: if_plain(&finding.why).unwrap_or_default(),
            remedy: if_plain(&finding.remedy).unwrap_or_default(),
        }
    }
}

/// Returns whether a text has nothing that a clerk would not understand.
fn is_plain(text: &str, is_about_property: bool, medium: Medium) -> bool {
    let mut after_schemes = text.split("://").skip(1);
    let has_url = after_schemes.any(|rest| rest.starts_with(char::is_alphanumeric));
    // In a finding about a property, a URL is an IRI of the description or a vocabulary.
    let has_iri = is_about_property && has_url;
    let has_command =
        medium == Medium::Page && COMMAND_MARKS.iter().any(|mark| text.contains(mark));

    !text.is_empty() && !has_rdf_term(text) && !has_iri && !has_command
}

fn has_rdf_term(text: &str) -> bool {
    let is_prefixed_name = |word: &str| {
        word.split_once(':').is_some_and(|(prefix, name)| {
            prefix.ends_with(|c: char| c.is_ascii_lowercase())
                && name.starts_with(|c: char| c.is_ascii_alphabetic())
        })
    };
    RDF_MARKS.iter().any(|mark| text.contains(mark)) || text.split(' ').any(is_prefixed_name)
}

/// A field of the form that describes a dataset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Field {
    Licence,
    Contact,
    AccessUrl,
    DownloadUrl,
    Format,
    Title,
    Description,
    PublisherName,
    PublisherType,
    AccessRights,
    Themes,
    Keywords,
    Modified,
    Issued,
    Period,
    Places,
    DistributionDescription,
    Availability,
    PublisherNumber,
    ContactTelephone,
    HighValue,
    ConformsTo,
}

/// The rules and quality indicators that each field satisfies. The fields without which others
/// cannot use the data come first.
const FIELDS: &[(Field, &[&str])] = &[
    (
        Field::Licence,
        &["distribution-licence", "distribution-licence-form", "licence", "licence_vocabulary"],
    ),
    (
        Field::Contact,
        &[
            "dataset-contact",
            "contact_point",
            "contact-email",
            "contact-email-form",
            "contact-name",
        ],
    ),
    (Field::AccessUrl, &["distribution-access-url", "distribution-access-url-form"]),
    (Field::DownloadUrl, &["download_url"]),
    (Field::Format, &["distribution-format", "format", "machine_readable", "non_proprietary"]),
    (Field::Title, &["dataset-title"]),
    (Field::Description, &["dataset-description"]),
    (Field::PublisherName, &["dataset-publisher", "publisher-name"]),
    (Field::PublisherType, &["publisher-type", "publisher-type-vocabulary"]),
    (Field::AccessRights, &["dataset-access-rights", "access_rights", "access_rights_vocabulary"]),
    (Field::Themes, &["dataset-theme", "categories"]),
    (Field::Keywords, &["dataset-keyword", "keyword_usage"]),
    (Field::Modified, &["modified"]),
    (Field::Issued, &["dataset-issued", "issued"]),
    (Field::Period, &["dataset-temporal", "time_based_search"]),
    (Field::Places, &["dataset-spatial", "geo_search"]),
    (Field::DistributionDescription, &["distribution-description"]),
    (Field::Availability, &["distribution-availability"]),
    (Field::PublisherNumber, &["publisher-identifier", "dataset-publisher-iri"]),
    (Field::ContactTelephone, &["contact-telephone"]),
    (Field::HighValue, &["dataset-hvd-category"]),
    (Field::ConformsTo, &["dataset-conforms-to"]),
];

impl Field {
    /// Returns the field that satisfies a rule or a quality indicator.
    pub fn of(rule_or_indicator: &str) -> Option<Self> {
        let found = FIELDS.iter().find(|(_, names)| names.contains(&rule_or_indicator));
        found.map(|(field, _)| *field)
    }
}

/// Returns a rule's place in a list of findings. Rules without a field precede only the last field,
/// which few datasets have.
pub fn rank(rule: &str) -> usize {
    match FIELDS.iter().position(|(_, names)| names.contains(&rule)) {
        Some(last) if last + 1 == FIELDS.len() => FIELDS.len(),
        Some(place) => place,
        None => FIELDS.len() - 1,
    }
}
