//! Reads the licence and the terms of use from a record's constraints.
//!
//! Invariant: a licence is never inferred. It must be linked, or named with its version. "No
//! conditions apply" is not a licence.

use std::collections::{BTreeMap, BTreeSet};

use super::record::{Record, Text};
use crate::vocabulary::{self, LicenceName};

const STATEMENTS: &str = "resourceConstraints/*/useLimitation|otherConstraints";

/// The labels that Swedish editors put before a licence in parentheses, in lower case.
const OPEN_DATA: [&str; 3] = ["öppen data (", "öppna data (", "open data ("];

/// Returns the IRIs of all licences that the record states.
pub(super) fn licences(record: &Record<'_>) -> BTreeSet<String> {
    let mut iris = BTreeSet::new();
    let references = record.about.all("resourceConstraints/*/reference/*/title");
    for statement in record.about.all(STATEMENTS).into_iter().chain(references) {
        if let Some(licence) = statement.anchor().and_then(linked_licence) {
            iris.insert(licence);
            continue;
        }
        for (text, _) in record.texts(statement) {
            iris.extend(text.lines().filter_map(named_licence));
            iris.extend(text.lines().filter_map(link_on_line));
        }
    }
    let links =
        record.about.values_at("resourceConstraints/*/reference/*/onlineResource/*/linkage");
    iris.extend(links.into_iter().filter_map(linked_licence));
    iris
}

/// Returns the IRI of a well-known licence. A name without a version could be any of several, and
/// one with further words may have further conditions.
fn well_known_licence(name: &str) -> Option<String> {
    if !name.contains(|c: char| c.is_ascii_digit()) && !name.contains("/licenses/") {
        return None;
    }
    // The Swedish code lists name the licence in the fragment.
    let code = name.split_once(".xml#").map_or(name, |(_, code)| code);
    match vocabulary::licence_name(code) {
        LicenceName::Key(key) => vocabulary::licence_iri(&key),
        LicenceName::Unversioned(_) => None,
        LicenceName::Unknown => vocabulary::licence_iri(name).filter(|iri| iri == name),
    }
}

/// Returns the licence that a link leads to: a well-known one, or the agency's own document.
fn linked_licence(target: &str) -> Option<String> {
    well_known_licence(target).or_else(|| {
        let lower = target.to_lowercase();
        let is_code = ["codelist", "kodlist", ".xml#"].iter().any(|sign| lower.contains(sign));
        let is_licence = ["licens", "licenc", "lizenz"].iter().any(|sign| lower.contains(sign));
        (is_licence && !is_code).then(|| super::web_address(target))?
    })
}

/// Returns the licence of a line that has only its URL, after a label or its own name. A sentence
/// may deny the licence, or add conditions.
fn link_on_line(line: &str) -> Option<String> {
    const LABELS: [&str; 6] = ["", "se", "see", "licens", "licence", "license"]; // typos: svenska
    let (label, link) = line.split_at(line.find("http")?);
    let is_punctuation =
        |character: char| character.is_whitespace() || "()<>\".,;:-".contains(character);
    let label = label.trim_matches(is_punctuation).to_lowercase();
    let link = link.trim_matches(is_punctuation);
    if link.contains(char::is_whitespace) {
        return None;
    }

    let licence = well_known_licence(link)?;
    // Any other words before the link may deny the licence, or add conditions.
    let is_plain_label =
        LABELS.contains(&&*label) || named_licence(&label).as_ref() == Some(&licence);
    is_plain_label.then_some(licence)
}

/// Returns the licence of a line that consists of its name.
fn named_licence(line: &str) -> Option<String> {
    let line = line.trim().to_lowercase();
    let name = OPEN_DATA.iter().find_map(|label| line.strip_prefix(label)?.strip_suffix(')'));
    well_known_licence(Some(name.unwrap_or(&line)).filter(|name| !name.contains(['/', '#']))?)
}

/// Returns the wording of the constraints, as one text in each language.
pub(super) fn wording(record: &Record<'_>) -> Vec<Text> {
    let mut seen = BTreeSet::new();
    let mut by_language: BTreeMap<Option<String>, Vec<String>> = BTreeMap::new();
    for statement in record.about.all(STATEMENTS) {
        for (text, language) in record.texts(statement) {
            let text = match statement.anchor() {
                Some(link) if !link.contains('#') && !link.contains("codelist") => {
                    format!("{text} ({link})")
                }
                _ => text,
            };
            if seen.insert((text.clone(), language.clone())) {
                by_language.entry(language).or_default().push(text);
            }
        }
    }
    by_language.into_iter().map(|(language, texts)| (texts.join("\n\n"), language)).collect()
}
