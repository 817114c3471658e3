//! Validates a catalogue against DCAT-AP-SE 3.0.1 or DCAT-AP 3.0.1, for `dela check`.
//!
//! A missing mandatory property is an error, and a missing recommended one is a warning. Neither
//! blocks publishing: existing portals accept whatever they can parse, and so does Dela.
//!
//! Invariant: the rules are data (`check/rules` for the Swedish profile, `check/shapes` for the
//! EU's shapes). This file only applies them, in a fixed order.

use std::collections::BTreeSet;

use dela_protocol::api::{CheckReport, Finding, Severity};
use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::record::RecordKind;

use crate::export::Profile;
use crate::import::{self, Imported};
use crate::language::Language;
use crate::rdf::{FINDINGS_MAX, Remark, decode, lines, shown};
use crate::text::truncated;
use crate::triples::{DescriptionExt as _, tag_of};

mod forms;
mod nodes;
#[doc(hidden)]
pub mod plain;
mod rules;
mod shapes;
mod words;

pub(crate) use forms::{CC0, HIGH_VALUE_REGULATION};
use nodes::Nodes;
use rules::{Class, Rule, Test};
use shapes::Violation;
use words::FindingText;

/// Validation options.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CheckOptions {
    /// The profile to validate against. DCAT-AP-SE includes the high-value datasets regulation and
    /// the national portal's requirements, and reports violations of DCAT-AP alone as warnings.
    pub profile: Profile,
    /// The language of the findings.
    pub language: Language,
}

impl Default for CheckOptions {
    fn default() -> Self {
        Self { profile: Profile::default(), language: Language::English }
    }
}

/// Validates a catalogue that was imported from `source`.
///
/// Returns at most [`FINDINGS_MAX`] findings, including the import's warnings, sorted by severity
/// (errors first), rule and subject.
pub fn check(imported: &Imported, source: &[u8], options: CheckOptions) -> Vec<Finding> {
    let noticed = imported.warnings.iter().map(|remark| noticed(remark, options.language));
    let mut findings: BTreeSet<Finding> = noticed.collect();
    for entry in &imported.entries {
        findings.extend(description(entry.kind, &entry.description, options));
    }
    findings.extend(empty_catalogues(imported, options.language));
    let mut findings: Vec<Finding> = findings.into_iter().take(FINDINGS_MAX).collect();
    lines::locate(
        decode::text(source, None).unwrap_or_default().as_bytes(),
        findings.iter_mut().map(|finding| (&*finding.subject, &mut finding.line)),
    );
    findings
}

/// Validates a catalogue like [`check`], and adds its format and summary counts.
pub fn report(imported: &Imported, source: &[u8], options: CheckOptions) -> CheckReport {
    let findings = check(imported, source, options);
    let count = |severity| {
        let with_severity = findings.iter().filter(|finding| finding.severity == severity);
        import::count(with_severity.count())
    };
    let datasets = imported.entries.iter().filter(|entry| entry.kind == RecordKind::Dataset);
    CheckReport {
        format: imported.format.name().to_owned(),
        triples: imported.triples,
        datasets: import::count(datasets.count()),
        errors: count(Severity::Error),
        warnings: count(Severity::Warning),
        findings,
    }
}

/// Converts a parser or import warning to a finding in `language`.
pub fn noticed(remark: &Remark, language: Language) -> Finding {
    words::reading::finding(remark, language)
}

/// Validates one description. The findings have no line numbers.
pub fn description(
    kind: RecordKind,
    description: &Description,
    options: CheckOptions,
) -> Vec<Finding> {
    let nodes = Nodes::of(kind, description);
    let validator = Validator { description, nodes: &nodes, language: options.language };
    let mut findings = BTreeSet::new();
    if options.profile == Profile::DcatApSe {
        findings.extend(rules::all().flat_map(|rule| validator.check_rule(rule)));
        findings.extend(validator.check_portal_requirements());
        findings.extend(validator.check_high_value(kind));
    }

    // A property that already has a finding by the Swedish rules gets no second one.
    let location = |finding: &Finding| (finding.subject.clone(), finding.path.clone());
    let reported: BTreeSet<_> = findings.iter().map(location).collect();
    let dcat_ap_findings = shapes::violations(description)
        .filter(|violation| options.profile == Profile::DcatAp || !violation.is_swedish_usage())
        .map(|violation| validator.shape_finding(violation, options.profile));
    let is_new = |finding: &Finding| !reported.contains(&location(finding));
    findings.extend(dcat_ap_findings.filter(is_new));
    findings.into_iter().collect()
}

/// Returns whether a description satisfies the DCAT-AP shapes.
pub fn conforms_to_dcat_ap(description: &Description) -> bool {
    shapes::violations(description).next().is_none()
}

/// Applies rules to one description.
struct Validator<'a> {
    description: &'a Description,
    nodes: &'a Nodes,
    language: Language,
}

impl Validator<'_> {
    /// Returns a finding for each node that violates a DCAT-AP-SE rule.
    fn check_rule(&self, rule: Rule) -> Vec<Finding> {
        let nodes = self.nodes.of_class(rule.class).iter();
        let to_finding = |node| {
            let objects = self.description.objects(node, rule.property);
            let mut text = words::sentences(rule.class, rule.property, rule.test, self.language);
            text.message = with_offending_value(text.message, rule.test, objects);
            self.finding(rule.severity, rule.id.to_owned(), node, Some(rule.property), text)
        };
        nodes.filter(|node| self.violates(rule, node)).map(to_finding).collect()
    }

    fn violates(&self, rule: Rule, node: &Node) -> bool {
        let objects = self.description.objects(node, rule.property);
        match rule.test {
            Test::Present => !objects.iter().any(has_value),
            Test::PresentForHighValue => {
                is_high_value(self.description, node) && !objects.iter().any(has_value)
            }
            Test::Languages => objects
                .iter()
                .any(|object| matches!(object, Object::Literal(_)) && tag_of(object).is_none()),
            Test::HasForm(form) => !objects.iter().all(|object| form.fits(object)),
            Test::AtMostOne => objects.len() > 1,
            Test::Named => node.iri().is_none(),
        }
    }

    /// Converts a DCAT-AP violation to a finding. Under DCAT-AP-SE it is only a warning, because
    /// the Swedish portal accepts it.
    fn shape_finding(&self, violation: Violation<'_>, profile: Profile) -> Finding {
        let Violation { class, node, property, test } = violation;
        let severity = match profile {
            Profile::DcatApSe => Severity::Warning,
            Profile::DcatAp => Severity::Error,
        };
        let mut text = words::sentences(class, property, test, self.language);
        text.message =
            with_offending_value(text.message, test, self.description.objects(node, property));
        self.finding(severity, violation.rule(), node, Some(property), text)
    }

    /// Finds constructs that the national portal's harvester rejects.
    fn check_portal_requirements(&self) -> Vec<Finding> {
        let mut findings = Vec::new();
        let record = Object::Iri(term::DCAT_CATALOG_RECORD.to_owned());
        for subject in self.description.subjects() {
            let node = &subject.name;
            if self.description.objects(node, term::RDF_TYPE).contains(&record) {
                let text = words::CATALOGUE_RECORD.sentences(self.language);
                let rule = "catalogue-record".to_owned();
                findings.push(self.finding(Severity::Warning, rule, node, None, text));
            }
        }

        let publishers = self.nodes.of_class(Class::Agent);
        for contact in self.nodes.of_class(Class::Contact) {
            if publishers.contains(contact) {
                let text = words::SHARED_CONTACT.sentences(self.language);
                let rule = "contact-publisher".to_owned();
                findings.push(self.finding(Severity::Error, rule, contact, None, text));
            }
        }
        findings
    }

    /// Checks the high-value dataset requirements that span several properties.
    fn check_high_value(&self, kind: RecordKind) -> Vec<Finding> {
        let entity = self.description.entity();
        let cites_regulation = is_high_value(self.description, &entity);
        let has_category = !self.description.objects(&entity, term::DCATAP_HVD_CATEGORY).is_empty();
        let distributions = self.nodes.of_class(Class::Distribution);
        let no_distribution_cites_it = kind == RecordKind::Dataset
            && !distributions.is_empty()
            && !distributions
                .iter()
                .any(|distribution| is_high_value(self.description, distribution));
        let property = Some(term::DCATAP_APPLICABLE_LEGISLATION);

        let mut findings = Vec::new();
        if cites_regulation && no_distribution_cites_it {
            let text = words::NO_HIGH_VALUE_DISTRIBUTION.sentences(self.language);
            let rule = "dataset-hvd-distribution".to_owned();
            findings.push(self.finding(Severity::Warning, rule, &entity, property, text));
        }
        if has_category && !cites_regulation {
            let text = words::CATEGORY_WITHOUT_LAW.sentences(self.language);
            let rule = "hvd-legislation".to_owned();
            findings.push(self.finding(Severity::Warning, rule, &entity, property, text));
        }
        findings
    }

    fn finding(
        &self,
        severity: Severity,
        rule: String,
        node: &Node,
        property: Option<&str>,
        text: FindingText,
    ) -> Finding {
        let path = self.nodes.path(node, property);
        Finding {
            severity,
            rule,
            subject: shown(node.iri().unwrap_or(self.description.iri())).into_owned(),
            path: Some(shown(&path).into_owned()).filter(|path| !path.is_empty()),
            line: None,
            message: shown(&text.message).into_owned(),
            why: text.why,
            remedy: text.remedy,
        }
    }
}

/// Appends the offending value, if there is one, to a message.
fn with_offending_value(message: String, test: Test, objects: &[Object]) -> String {
    /// Enough to recognise the value.
    const QUOTED_CHARS_MAX: usize = 80;
    let Test::HasForm(form) = test else { return message };
    match objects.iter().find(|object| !form.fits(object)).and_then(Object::text) {
        Some(text) => format!("{message}: {}", truncated(text, QUOTED_CHARS_MAX)),
        None => message,
    }
}

/// Returns whether a node cites the high-value datasets regulation.
pub(crate) fn is_high_value(description: &Description, node: &Node) -> bool {
    let legislation = description.objects(node, term::DCATAP_APPLICABLE_LEGISLATION);
    legislation.iter().any(|law| law.text() == Some(forms::HIGH_VALUE_REGULATION))
}

fn has_value(object: &Object) -> bool {
    object.text().is_none_or(|text| !text.trim().is_empty())
}

/// Finds catalogues that list nothing. The membership triples are in the members' descriptions.
fn empty_catalogues(imported: &Imported, language: Language) -> Vec<Finding> {
    let membership_properties =
        [term::DCAT_DATASET, term::DCAT_SERVICE, term::DCAT_CATALOG, term::DCTERMS_HAS_PART];
    let with_members: BTreeSet<&str> = imported
        .entries
        .iter()
        .flat_map(|entry| entry.description.triples())
        .filter(|(_, predicate, _)| membership_properties.contains(predicate))
        .filter_map(|(subject, ..)| subject.iri())
        .collect();

    let FindingText { message, why, remedy } = words::EMPTY_CATALOGUE.sentences(language);
    imported
        .entries
        .iter()
        .filter(|entry| entry.kind == RecordKind::Catalogue)
        .map(|entry| entry.description.iri())
        .filter(|iri| !with_members.contains(iri))
        .map(|iri| Finding {
            severity: Severity::Error,
            rule: "catalogue-dataset".to_owned(),
            subject: shown(iri).into_owned(),
            path: Some("dcat:dataset".to_owned()),
            line: None,
            message: message.clone(),
            why: why.clone(),
            remedy: remedy.clone(),
        })
        .collect()
}

#[cfg(test)]
mod tests;
