//! The findings about a dataset that was described with flags have no RDF terms.

use dela_catalogue::check::{self, CheckOptions};
use dela_catalogue::compose::{self, Publisher};
use dela_catalogue::language::Language;
use dela_protocol::api::{Finding, NewDataset};
use dela_protocol::dcat::Text;
use dela_protocol::id::AgencyId;
use dela_protocol::record::RecordKind;
use serde_json::json;

use crate::node::{CannedResponse, FakeNode, ID, TOKEN, dela, temporary_file};

/// Returns the findings about a minimal dataset of an agency that has entered no details.
fn findings_of_minimal_dataset(language: Language) -> Vec<Finding> {
    let text = vec![Text { text: "Prover".to_owned(), language: None }];
    let new =
        NewDataset { title: text.clone(), description: text.clone(), ..NewDataset::default() };
    let agency: AgencyId = "ab".repeat(32).parse().unwrap();
    let publisher = Publisher { iri: format!("urn:dela:agency:{agency}"), name: text, kind: None };
    let description = compose::description(&new, &agency, Some(&publisher)).unwrap();
    check::description(
        RecordKind::Dataset,
        &description,
        CheckOptions { language, ..CheckOptions::default() },
    )
}

/// Returns the list that `dela publish` prints if the node sends these findings.
fn list_printed_by_publish(warnings: Vec<Finding>, language: Language) -> String {
    let node = FakeNode::answering(move |_| {
        CannedResponse::json(&json!({
            "id": ID, "iri": "", "title": "Prover", "warnings": warnings,
            "position": {"epoch": 0, "seq": 1},
        }))
    });
    let flags =
        ["--node", &node.url, "publish", "--title=Prover", "--description=D", "--token", TOKEN];
    let printed = dela(&flags, &[("LANG", language.tag().as_ref())]).expect_success();
    printed.split_once("To fix\n").unwrap().1.to_owned()
}

#[test]
fn every_finding_of_publish_is_shown_with_a_remedy_and_without_jargon() {
    let listed_at_most = 3;
    let jargon = ["dcterms:", "dcat:", "foaf:", "IRI", "urn:", "http", "techn", "teknisk"];

    for language in [Language::Swedish, Language::English] {
        for findings in findings_of_minimal_dataset(language).chunks(listed_at_most) {
            let list = list_printed_by_publish(findings.to_vec(), language);

            assert_eq!(list.matches("  remedy ").count(), findings.len(), "{list}");
            for term in jargon {
                assert!(!list.contains(term), "{term}: {list}");
            }
        }
    }
}

/// Returns the findings of the minimal dataset that have these rules, in the order of the check.
fn findings_of_rules(rules: &[&str]) -> Vec<Finding> {
    let mut findings = findings_of_minimal_dataset(Language::English);
    findings.retain(|finding| rules.contains(&finding.rule.as_str()));
    findings
}

fn privacy_warning(remedy: &str) -> Finding {
    let any_warning = findings_of_minimal_dataset(Language::English).pop().unwrap();
    Finding {
        rule: "personal-identity-number".to_owned(),
        remedy: remedy.to_owned(),
        ..any_warning
    }
}

fn remedies_in(list: &str) -> Vec<&str> {
    list.lines().filter_map(|line| Some(line.strip_prefix("  remedy")?.trim())).collect()
}

#[test]
fn publish_lists_three_findings_with_the_one_about_privacy_first() {
    let mut findings = findings_of_rules(&["publisher-type", "dataset-contact", "dataset-theme"]);
    findings.push(privacy_warning("remove the number"));

    let list = list_printed_by_publish(findings, Language::English);

    let expected = [
        "remove the number",
        "enter it in your agency's details on the node's page /share/setup",
        "repeat the command with --contact-name NAME --contact-email EMAIL",
    ];
    assert_eq!(remedies_in(&list), expected, "{list}");
    assert!(list.ends_with("and 1 more finding\n"), "{list}");
}

/// Starts a node that already has any file of four bytes, and reports these findings about it.
fn node_that_reports(findings: Vec<Finding>) -> FakeNode {
    FakeNode::answering(move |request| {
        if request.line.starts_with("POST /api/v1/uploads") {
            return CannedResponse::new(201, "text/plain", "")
                .with("Location", "/api/v1/uploads/a-4")
                .with("Upload-Offset", "4");
        }
        CannedResponse::json(&json!({
            "id": ID, "iri": "", "title": "Prover", "warnings": findings,
            "position": {"epoch": 0, "seq": 1},
        }))
    })
}

#[test]
fn a_doubt_about_a_column_is_shown_but_not_counted_as_a_gap() {
    let gaps = findings_of_minimal_dataset(Language::English);
    let doubt = Finding {
        subject: "a.csv".to_owned(),
        path: Some("Halt: mg".to_owned()),
        message: "1,250 can mean 1.25 or 1250".to_owned(),
        ..gaps[0].clone()
    };
    let node = node_that_reports([gaps.clone(), vec![doubt]].concat());
    let (_folder, file) = temporary_file("a.csv", "a\n1\n");

    let result = node.dela_with_token(&["put", &file, "--new", "--description=D"]);

    result.assert_stderr_contains("warning: 1,250 can mean");
    result.assert_stderr_contains(&format!("has {} gaps", gaps.len()));
}
