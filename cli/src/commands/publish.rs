//! `dela publish`: publishes or updates one dataset.

use clap::Args;
use dela_protocol::agency::agency_of_profile;
use dela_protocol::api::{
    ChangeKind, DescriptionChanges, Extended, Finding, NewDataset, NewDatasetDetails, PublishReport,
};
use dela_protocol::dcat::Text;
use distribution::{DistributionArgument, parse_distribution, parse_download, parse_url};
use serde_json::{Map, Value};

use super::spec::joining::JoiningArgs;
use crate::args::{Global, TokenArgs};
use crate::client::{Answer, PublishOptions};
use crate::error::Error;
use crate::format::InputFormat;
use crate::lookup;
use crate::output::{Output, Verdict, clean};
use crate::source::{self, Source};

pub(super) mod distribution;

/// Publish or update one dataset, from flags or from a file
///
/// With flags, --title and --description are required. A file must contain either RDF that
/// describes one dataset, or the JSON body of `POST /api/v1/datasets`. The rest of the catalogue is
/// not changed.
///
/// An existing dataset with the same IRI is updated, and the removed values are listed. RDF replaces
/// its whole description. Flags and JSON replace its texts, keywords, themes, licence, contact and
/// links, even if you omit them, and keep everything else. To change single fields, use `dela edit`.
#[derive(Debug, Args)]
pub(crate) struct PublishArgs {
    /// A file that describes the dataset, or - for stdin; use this instead of the metadata flags
    #[arg(
        value_name = "FILE|-",
        conflicts_with_all = [
            "iri", "title", "description", "keyword", "theme", "licence", "contact_name",
            "contact_email", "landing_page", "distribution", "download", "conforms_to",
            "publisher", "publisher_iri", "publisher_type", "access_rights", "frequency",
        ]
    )]
    file: Option<String>,
    /// Set the title; a suffix such as @sv gives the language (can be repeated)
    #[arg(long, value_name = "TEXT[@LANG]", value_parser = parse_text)]
    title: Vec<Text>,
    /// Describe the dataset in a few sentences (can be repeated, once per language)
    #[arg(long, value_name = "TEXT[@LANG]", value_parser = parse_text)]
    description: Vec<Text>,
    /// Add a keyword (can be repeated)
    #[arg(long, value_name = "TEXT[@LANG]", value_parser = parse_text)]
    keyword: Vec<Text>,
    /// Add a theme: an EU code or label such as ENVI or Environment, or an IRI (can be repeated)
    #[arg(long)]
    theme: Vec<String>,
    /// Set the licence of all distributions: a name such as CC0 or 'CC BY 4.0', or an IRI
    #[arg(long, alias = "license")]
    licence: Option<String>,
    /// Set the access rights: public, restricted or non-public [default: unchanged]
    #[arg(long, alias = "access", value_name = "RIGHTS")]
    access_rights: Option<String>,
    /// Set how often the data are updated, such as daily, monthly or annual [default: unchanged]
    #[arg(long)]
    frequency: Option<String>,
    /// Set the name of the contact point
    #[arg(long, value_name = "NAME")]
    contact_name: Option<String>,
    /// Set the e-mail address of the contact point
    #[arg(long, value_name = "EMAIL", value_parser = parse_email)]
    contact_email: Option<String>,
    /// Set the URL of a web page about the dataset
    #[arg(long, value_name = "URL", value_parser = parse_url)]
    landing_page: Option<String>,
    /// Add a distribution by its access URL, such as a web page or an API, with an optional format
    /// (can be repeated)
    #[arg(long, value_name = "URL[,FORMAT]", value_parser = parse_distribution)]
    distribution: Vec<DistributionArgument>,
    /// Add a distribution by its direct download URL, with an optional format (can be repeated)
    #[arg(long, value_name = "URL[,FORMAT]", value_parser = parse_download)]
    download: Vec<DistributionArgument>,
    #[command(flatten)]
    joining: JoiningArgs,
    /// Set the dataset's IRI [default: derived from the agency and the title]
    #[arg(long, value_parser = parse_iri)]
    iri: Option<String>,
    /// Refuse to publish if `dela check` reports errors
    #[arg(long)]
    strict: bool,
    /// Show the changes without publishing them
    #[arg(long)]
    dry_run: bool,
    /// Parse the file in this format instead of detecting it from the name or content
    #[arg(long, requires = "file")]
    format: Option<InputFormat>,
    /// Resolve relative IRIs in the file against this base IRI
    #[arg(long, value_name = "IRI", requires = "file", value_parser = super::import::parse_base)]
    base: Option<String>,
    #[command(flatten)]
    token: TokenArgs,
}

impl PublishArgs {
    pub(crate) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let is_described_by_flags = self.file.is_none();
        let options = PublishOptions { strict: self.strict, language: output.request_language() };
        let answer = match &self.file {
            Some(file) => self.publish_file(file, options, global, output)?,
            None => self.publish_flags(options, global, output)?,
        };

        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        show_described(&answer.value, &answer.extension(), is_described_by_flags, output)?;
        super::status::warn_of_alerts(global, output);
        Ok(())
    }

    fn publish_file(
        &self,
        file: &str,
        options: PublishOptions,
        global: &Global,
        output: &mut Output,
    ) -> Result<Answer<PublishReport>, Error> {
        let source = Source::read(file)?;
        let client = global.writing_client(&self.token, output);
        if self.format.is_none()
            && let Some(dataset) = parse_json_dataset(file, source.bytes())
        {
            return Ok(client.publish_as(&dataset?, options, self.dry_run_query())?);
        }
        source.send(output, self.format, self.base.as_deref(), |upload| {
            client.publish_rdf_with(upload, options, self.dry_run_query())
        })
    }

    fn publish_flags(
        mut self,
        options: PublishOptions,
        global: &Global,
        output: &mut Output,
    ) -> Result<Answer<PublishReport>, Error> {
        if self.title.is_empty() || self.description.is_empty() {
            return Err(Error::usage("a dataset needs at least a title and a description")
                .hint("`dela publish --title 'Badvatten@sv' --description 'Prover@sv'`")
                .hint("or pass a file that describes it: `dela publish FILE`"));
        }
        for argument in self.distribution.iter().chain(&self.download) {
            if let Some(warning) = &argument.warning {
                output.warning(warning);
            }
        }

        let client = global.writing_client(&self.token, output);
        let query = self.dry_run_query();
        let mut details = self.joining.details();
        details.access_rights = self.access_rights.take();
        details.frequency = self.frequency.take();
        let dataset = Extended { base: self.dataset(), more: details };
        Ok(client.publish_as(&dataset, options, query)?)
    }

    fn dry_run_query(&self) -> Vec<(&'static str, &'static str)> {
        if self.dry_run { vec![("dry_run", "true")] } else { Vec::new() }
    }

    fn dataset(self) -> NewDataset {
        let distributions = self.distribution.into_iter().chain(self.download);
        NewDataset {
            iri: self.iri,
            title: self.title,
            description: self.description,
            keyword: self.keyword,
            theme: self.theme,
            licence: self.licence,
            contact_name: self.contact_name,
            contact_email: self.contact_email,
            landing_page: self.landing_page,
            distribution: distributions.map(|argument| argument.distribution).collect(),
        }
    }
}

/// Parses the JSON body of `POST /api/v1/datasets`. Returns `None` if the input is not a JSON
/// object, or is JSON-LD, which has a key that starts with `@` or contains a colon.
fn parse_json_dataset(
    name: &str,
    bytes: &[u8],
) -> Option<Result<Extended<NewDataset, NewDatasetDetails>, Error>> {
    let Ok(Value::Object(fields)) = serde_json::from_slice(bytes) else { return None };
    let is_json_ld = fields.keys().any(|key| key.starts_with('@') || key.contains(':'));
    if is_json_ld {
        return None;
    }
    Some(decode_dataset(fields).map_err(|error| {
        Error::refused(format!("{name} is JSON, but does not describe a dataset: {error}"))
            .hint("its fields must be named like the flags of `dela publish`: title, description, ...")
            .hint("if it is JSON-LD, it needs an @context")
    }))
}

fn decode_dataset(
    fields: Map<String, Value>,
) -> serde_json::Result<Extended<NewDataset, NewDatasetDetails>> {
    // The released struct rejects unknown fields, so the later ones are decoded separately.
    let mut released_fields = fields.clone();
    released_fields.retain(|name, _| !NewDatasetDetails::has_field(name));
    Ok(Extended {
        base: serde_json::from_value(released_fields.into())?,
        more: serde_json::from_value(fields.into())?,
    })
}

/// The most findings shown. Errors come first, and a minimal dataset lacks a dozen recommended
/// properties.
const FINDINGS_SHOWN_MAX: usize = 3;

/// Prints the result of publishing or withdrawing an entry.
pub(super) fn show(report: &PublishReport, output: &mut Output) -> Result<(), Error> {
    show_described(report, &DescriptionChanges::default(), false, output)
}

/// Prints what a write did to an entry.
pub(super) fn show_outcome(
    report: &PublishReport,
    changes: &DescriptionChanges,
    output: &mut Output,
) -> Result<(), Error> {
    let title = clean(if report.title.is_empty() { &report.iri } else { &report.title });
    let headline = if let Some(change) = output.unknown_variant(report, "change") {
        format!("\"{title}\": {change}")
    } else {
        match report.change {
            Some(ChangeKind::Created) if changes.dry_run => format!("Would publish \"{title}\""),
            Some(ChangeKind::Changed) if changes.dry_run => format!("Would update \"{title}\""),
            Some(ChangeKind::Created) => format!("Published \"{title}\""),
            Some(ChangeKind::Changed) => format!("Updated \"{title}\""),
            Some(ChangeKind::Withdrawn) => format!("Withdrew \"{title}\""),
            None => format!("\"{title}\" is already up to date; nothing has changed"),
        }
    };
    output.done(&headline)?;
    output.field("id", &report.id.to_string())?;

    for (label, values) in [("removed", &changes.removed), ("added", &changes.added)] {
        for changed in values {
            let language = changed.language.as_ref().map_or_default(|tag| format!("@{tag}"));
            output.field(label, &format!("{}: {}{language}", changed.property, changed.value))?;
        }
    }
    Ok(())
}

/// Prints a report with its findings. If flags described the dataset, the remedies name flags.
fn show_described(
    report: &PublishReport,
    changes: &DescriptionChanges,
    is_described_by_flags: bool,
    output: &mut Output,
) -> Result<(), Error> {
    show_outcome(report, changes, output)?;
    output.field("iri", &report.iri)?;

    let findings = &report.warnings;
    if !findings.is_empty() {
        output.line("")?;
        output.heading("To fix")?;
        if is_described_by_flags {
            output.plain_findings(report, FINDINGS_SHOWN_MAX)?;
        } else {
            source::print_findings(
                output,
                "dataset",
                findings,
                FINDINGS_SHOWN_MAX,
                Verdict::Accepted,
            )?;
            if findings.iter().any(is_about_agency_type) {
                output.suggest(
                    "set your agency's type of organisation on the node's page /share/setup",
                );
            }
        }
        if findings.len() > FINDINGS_SHOWN_MAX {
            output.suggest("`--json` lists all findings");
        }
    }

    if changes.dry_run {
        output.suggest("nothing was changed; repeat the command without --dry-run to publish");
    } else if matches!(report.change, Some(ChangeKind::Created | ChangeKind::Changed)) {
        output.suggest(&format!("`dela show {}` shows it as others see it", report.id.short()));
    }
    Ok(())
}

/// Returns whether a finding reports that the agency itself has no type, which no flag can fix.
fn is_about_agency_type(finding: &Finding) -> bool {
    finding.rule == "publisher-type" && agency_of_profile(&finding.subject).is_some()
}

/// Parses `TEXT[@LANG]`. A text that itself ends like a language tag (`me@se`) needs a trailing
/// `@`.
pub(super) fn parse_text(argument: &str) -> Result<Text, String> {
    let (text, language) = match argument.rsplit_once('@') {
        Some((text, "")) => (text, None),
        Some((text, tag)) if is_language(tag) => (text, Some(tag.to_owned())),
        _ => (argument, None),
    };
    let text = text.trim();
    if text.is_empty() {
        return Err("the text is empty; expected a value such as 'Badvatten@sv'".to_owned());
    }
    Ok(Text { text: text.to_owned(), language })
}

/// Returns whether the text has the form of a language tag (BCP 47).
fn is_language(tag: &str) -> bool {
    let mut parts = tag.split('-');
    let first = parts.next().unwrap_or_default();
    (2..=3).contains(&first.len())
        && first.bytes().all(|byte| byte.is_ascii_alphabetic())
        && parts.all(|part| {
            (1..=8).contains(&part.len()) && part.bytes().all(|byte| byte.is_ascii_alphanumeric())
        })
}

fn parse_iri(text: &str) -> Result<String, String> {
    lookup::parse_iri(text, "https://data.example.org/dataset/1")
}

pub(super) fn parse_email(text: &str) -> Result<String, String> {
    let text = text.strip_prefix("mailto:").unwrap_or(text).trim();
    let is_address = text.split_once('@').is_some_and(|(mailbox, host)| {
        !mailbox.is_empty() && !host.is_empty() && !host.contains('@')
    });
    if is_address && !text.contains(|c: char| c.is_whitespace() || c.is_control()) {
        return Ok(text.to_owned());
    }
    Err("expected an e-mail address such as oppnadata@example.org".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_language_suffix_is_split_from_the_text() {
        for (argument, text, language) in [
            ("Badvatten@sv", "Badvatten", Some("sv")),
            ("Bathing water @en-GB", "Bathing water", Some("en-GB")),
            ("Badvatten", "Badvatten", None),
            ("ask me@home", "ask me@home", None),
            ("ask me@se@", "ask me@se", None),
            ("a@b@sv", "a@b", Some("sv")),
        ] {
            let parsed = parse_text(argument).unwrap();

            assert_eq!(parsed.text, text);
            assert_eq!(parsed.language.as_deref(), language, "{argument}");
        }
    }

    #[test]
    fn an_empty_text_is_refused() {
        for empty in ["", "  ", "@sv", "@"] {
            assert!(parse_text(empty).is_err(), "{empty:?}");
        }
    }

    fn finding(rule: &str, subject: &str) -> Finding {
        let fields = serde_json::json!({
            "severity": "error", "rule": rule, "subject": subject, "message": "", "remedy": "",
        });
        serde_json::from_value(fields).unwrap()
    }

    #[test]
    fn only_the_agencys_own_missing_type_leads_to_the_setup_page() {
        let agency = format!("urn:dela:agency:{}", "ab".repeat(32));

        assert!(is_about_agency_type(&finding("publisher-type", &agency)));
        assert!(!is_about_agency_type(&finding("publisher-type", "https://provby.example")));
        assert!(!is_about_agency_type(&finding("dataset-title", &agency)));
    }

    #[test]
    fn a_file_is_a_dataset_of_the_api_or_json_ld() {
        let dataset = br#"{"title":[{"text":"T"}],"description":[{"text":"D"}]}"#;
        assert!(parse_json_dataset("x", dataset).unwrap().is_ok());
        assert!(parse_json_dataset("x", br#"{"titel":[]}"#).unwrap().is_err());
        assert!(parse_json_dataset("x", br#"{"@context":{},"title":"T"}"#).is_none());
        assert!(parse_json_dataset("x", br#"{"dct:title":"T"}"#).is_none());
        assert!(parse_json_dataset("x", b"<urn:x> a <urn:y> .").is_none());
    }
}
