//! The findings about a dataset that was described with flags have no RDF terms.

use dela_catalogue::check::{self, CheckOptions};
use dela_catalogue::compose::{self, Publisher};
use dela_catalogue::language::Language;
use dela_protocol::api::{Finding, NewDataset};
use dela_protocol::dcat::Text;
use dela_protocol::id::AgencyId;
use dela_protocol::record::RecordKind;
use serde_json::json;

use crate::node::{CannedResponse, FakeNode, ID, TOKEN, dela};

/// Returns the findings about a minimal dataset of an agency that has entered no details.
fn findings(language: Language) -> Vec<Finding> {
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
fn publish(warnings: Vec<Finding>, language: Language) -> String {
    let node = FakeNode::answering(move |_| {
        CannedResponse::json(&json!({
            "id": ID, "iri": "", "title": "Prover", "warnings": warnings,
            "position": {"epoch": 0, "seq": 1},
        }))
    });
    let flags =
        ["--node", &node.url, "publish", "--title=Prover", "--description=D", "--token", TOKEN];
    let printed = dela(&flags, &[("LANG", language.tag().as_ref())]).done();
    printed.split_once("To fix\n").unwrap().1.to_owned()
}

#[test]
fn every_finding_of_publish_has_plain_words_and_a_remedy() {
    for language in [Language::Swedish, Language::English] {
        // The command lists at most three findings at a time.
        for some in findings(language).chunks(3) {
            let list = publish(some.to_vec(), language);
            for term in ["dcterms:", "dcat:", "foaf:", "IRI", "urn:", "http", "techn", "teknisk"] {
                assert!(!list.contains(term), "{term}: {list}");
            }
            assert_eq!(list.matches("  remedy ").count(), some.len(), "{list}");
        }
    }
}

#[test]
fn a_warning_about_privacy_comes_first_and_a_remedy_names_a_flag_or_a_page() {
    let mut all = findings(Language::English);
    let remedy = "remove the number".to_owned();
    let privacy = Finding {
        rule: "personal-identity-number".to_owned(),
        remedy,
        ..all[all.len() - 1].clone()
    };
    all.retain(|one| ["publisher-type", "dataset-contact", "dataset-theme"].contains(&&*one.rule));
    all.push(privacy);

    let list = publish(all, Language::English);
    let remedies = list.lines().filter_map(|line| Some(line.strip_prefix("  remedy")?.trim()));
    let expected = [
        "remove the number",
        "enter it in your agency's details on the node's page /share/setup",
        "repeat the command with --contact-name NAME --contact-email EMAIL",
    ];
    assert_eq!(remedies.collect::<Vec<_>>(), expected, "{list}");
    // The list ends after three of the four findings.
    assert!(list.ends_with("and 1 more finding\n"), "{list}");
}

#[test]
fn a_doubt_about_a_column_is_shown_and_not_counted_as_a_gap() {
    let mut all = findings(Language::English);
    let gaps = all.len();

    // This finding is about a column of the file, and not about the description.
    let message = "1,250 can mean 1.25 or 1250".to_owned();
    let path = Some("Halt: mg".to_owned());
    all.push(Finding { subject: "a.csv".to_owned(), path, message, ..all[0].clone() });

    let node = FakeNode::answering(move |request| {
        if request.line.starts_with("POST /api/v1/uploads") {
            let begun =
                CannedResponse::new(201, "text/plain", "").with("Location", "/api/v1/uploads/a-4");
            return begun.with("Upload-Offset", "4");
        }
        CannedResponse::json(&json!({
            "id": ID, "iri": "", "title": "Prover", "warnings": all, "position": {"epoch": 0, "seq": 1},
        }))
    });

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("a.csv");
    std::fs::write(&file, "a\n1\n").unwrap();
    let flags = [
        "--node",
        &node.url,
        "put",
        file.to_str().unwrap(),
        "--new",
        "--description=D",
        "--token",
        TOKEN,
    ];

    let messages = dela(&flags, &[]).stderr;
    assert!(messages.contains("warning: 1,250 can mean"), "{messages}");
    assert!(messages.contains(&format!("has {gaps} gaps")), "{messages}");
}
