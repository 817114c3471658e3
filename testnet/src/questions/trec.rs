//! Reads the files of a test collection in TREC's formats.

use std::collections::BTreeMap;

use anyhow::{Context as _, bail, ensure};
use dela_catalogue::import::{self, ImportOptions};
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::id::AgencyId;
use dela_protocol::record::RecordKind;

/// The grade of each judged document, by its identifier.
pub(super) type Grades = BTreeMap<String, u32>;

/// Returns the contents of each element with this name.
fn elements<'a>(text: &'a str, name: &str) -> Vec<&'a str> {
    let end = format!("</{name}>");
    let after_start = text.split(&format!("<{name}>")).skip(1).collect::<Vec<_>>();
    // The fields of a topic have no end tags.
    let content = |rest: &'a str| {
        rest.split_once(&end).or_else(|| rest.split_once('<')).map_or(rest, |it| it.0)
    };
    after_start.into_iter().map(content).map(str::trim).collect()
}

/// Reads `<DOC>` elements, or else the datasets of any catalogue that Dela can import.
pub(super) fn documents(bytes: &[u8], agency: &AgencyId) -> anyhow::Result<Vec<Resource>> {
    let text = String::from_utf8_lossy(bytes);
    if !text.trim_start().starts_with("<DOC>") {
        let entries = import::read(bytes, &ImportOptions::default(), agency)?.entries;
        let datasets = entries.iter().filter(|entry| entry.kind == RecordKind::Dataset);
        return Ok(datasets.map(|entry| Resource::of(&entry.description)).collect());
    }

    let parse_document = |document: &str| {
        let number = *elements(document, "DOCNO").first().context("a <DOC> has no <DOCNO>")?;
        let texts_of_elements = |names: &[&str]| {
            let contents = names.iter().flat_map(|name| elements(document, name));
            contents.map(|text| Text { text: text.to_owned(), language: None }).collect()
        };
        Ok(Resource {
            iri: format!("urn:trec:{number}"),
            identifier: vec![number.to_owned()],
            title: texts_of_elements(&["TITLE", "HEADLINE"]),
            description: texts_of_elements(&["TEXT"]),
            ..Resource::default()
        })
    };
    elements(&text, "DOC").into_iter().map(parse_document).collect()
}

/// Reads the id and the text of each query: from `<top>` elements, or from lines with a tab.
pub(super) fn queries(text: &str) -> anyhow::Result<Vec<(&str, &str)>> {
    let mut queries = Vec::new();
    for topic in elements(text, "top") {
        let field =
            |name, label| Some(elements(topic, name).first()?.trim_start_matches(label).trim());
        let (Some(id), Some(title)) = (field("num", "Number:"), field("title", "Topic:")) else {
            bail!("a <top> has no <num> or no <title>");
        };
        queries.push((id, title));
    }
    if queries.is_empty() {
        for (number, line) in numbered_lines(text) {
            let Some((id, words)) = line.split_once('\t') else {
                bail!("line {number} has no tab after the query's id");
            };
            queries.push((id.trim(), words));
        }
    }
    Ok(queries)
}

/// Reads a qrels file, and returns the grades for each query. A negative grade counts as 0.
pub(super) fn judgments(text: &str) -> anyhow::Result<BTreeMap<&str, Grades>> {
    let mut judgments: BTreeMap<&str, Grades> = BTreeMap::new();
    for (number, line) in numbered_lines(text) {
        let [query, _, document, grade] = line.split_whitespace().collect::<Vec<_>>()[..] else {
            bail!("line {number} is not of the form `QUERY 0 DOCUMENT GRADE`");
        };
        let grade: i32 =
            grade.parse().with_context(|| format!("invalid grade on line {number}"))?;
        judgments
            .entry(query)
            .or_default()
            .insert(document.to_owned(), grade.max(0).unsigned_abs());
    }
    ensure!(!judgments.is_empty(), "it has no judgments");
    Ok(judgments)
}

fn numbered_lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    (1..)
        .zip(text.trim_start_matches('\u{feff}').lines())
        .filter(|(_, line)| !line.trim().is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topics_and_lines_give_the_same_queries() {
        let topic =
            "<top>\n<num> Number: 301\n<title> Radon in homes\n\n<desc> Description:\nAny.\n</top>";
        let line = "301\tRadon in homes\r\n\r\n";

        assert_eq!(queries(topic).unwrap(), [("301", "Radon in homes")]);
        assert_eq!(queries(line).unwrap(), [("301", "Radon in homes")]);
    }

    #[test]
    fn the_error_for_a_malformed_line_has_its_number() {
        assert!(queries("301 Radon").unwrap_err().to_string().contains("line 1"));
        assert!(judgments("301 0 a 1\n301 b 1").unwrap_err().to_string().contains("line 2"));
    }
}
