//! Tests of validation: which findings are reported, at which location and in which order.

#![expect(clippy::format_collect, reason = "speed does not matter for generated test input")]

use dela_protocol::id::AgencyId;

use super::*;
use crate::import::{ImportOptions, read};
use crate::rdf::Format;

fn findings(turtle: &str) -> Vec<Finding> {
    findings_with(turtle, CheckOptions::default())
}

fn findings_with(turtle: &str, options: CheckOptions) -> Vec<Finding> {
    let agency = AgencyId::of_inception(b"a fictional agency");
    let text = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> .\n\
         @prefix dcatap: <http://data.europa.eu/r5r/> . @prefix foaf: <http://xmlns.com/foaf/0.1/> .\n\
         {turtle}"
    );
    let file = ImportOptions { format: Some(Format::Turtle.into()), ..ImportOptions::default() };
    let imported = read(text.as_bytes(), &file, &agency).unwrap();
    check(&imported, text.as_bytes(), options)
}

const HIGH_VALUE_LAW: &str =
    "dcatap:applicableLegislation <http://data.europa.eu/eli/reg_impl/2023/138/oj>";
const HIGH_VALUE_CATEGORY: &str = "dcatap:hvdCategory <http://data.europa.eu/bna/c_e1da4e07>";

fn broken_rules(turtle: &str, severity: Severity) -> Vec<String> {
    let findings = findings(turtle).into_iter().filter(|finding| finding.severity == severity);
    findings.map(|finding| finding.rule).collect()
}

fn has_error(turtle: &str, rule: &str) -> bool {
    broken_rules(turtle, Severity::Error).iter().any(|broken| broken == rule)
}

fn has_warning(turtle: &str, rule: &str) -> bool {
    broken_rules(turtle, Severity::Warning).iter().any(|broken| broken == rule)
}

fn has_finding(turtle: &str, rule: &str) -> bool {
    findings(turtle).iter().any(|finding| finding.rule == rule)
}

fn finding_for_rule(findings: Vec<Finding>, rule: &str) -> Finding {
    findings.into_iter().find(|finding| finding.rule == rule).unwrap()
}

#[test]
fn missing_mandatory_properties_are_errors() {
    let bare_resources = r#"
        <urn:c> a dcat:Catalog .
        <urn:d> a dcat:Dataset ; dct:title "  " ; dcat:distribution <urn:x> ; dct:publisher <urn:p> .
        <urn:s> a dcat:DataService ."#;

    let errors = broken_rules(bare_resources, Severity::Error);

    let expected = [
        "catalogue-dataset",
        "catalogue-description",
        "catalogue-licence",
        "catalogue-publisher",
        "catalogue-title",
        "data-service-endpoint",
        "data-service-title",
        "dataset-description",
        "dataset-title",
        "distribution-access-url",
        "publisher-name",
        "publisher-type",
    ];
    assert_eq!(errors, expected);
}

#[test]
fn values_others_cannot_use_are_warnings() {
    let turtle = r#"
        <urn:d> a dcat:Dataset ; dct:title "A" ; dcat:theme "Miljö" ; dcat:distribution <urn:x> .
        <urn:x> dcat:byteSize "5 MB" ;
            dct:license <https://creativecommons.org/licenses/by/4.0/deed.sv> ."#;

    assert!(has_warning(turtle, "dataset-title-language"));
    assert!(has_warning(turtle, "dataset-theme-vocabulary"));
    assert!(has_warning(turtle, "distribution-licence-form"));
    assert!(has_warning(turtle, "distribution-byte-size"));
}

#[test]
fn the_swedish_profile_accepts_a_format_as_text() {
    let turtle = r#"
        <urn:d> a dcat:Dataset ; dcat:distribution <urn:x> .
        <urn:x> dct:format "text/csv" ."#;

    assert!(!has_warning(turtle, "distribution-format"));
    assert!(!has_finding(turtle, "dcat-ap-dcterms-format"));
}

#[test]
fn a_finding_locates_the_invalid_value() {
    let lines_of_prefixes = 2;
    let turtle = r#"<urn:d> a dcat:Dataset ; dcat:distribution <urn:x> .
                    <urn:x> dcat:accessURL "https://example.org/" ."#;

    let finding = finding_for_rule(findings(turtle), "distribution-access-url-form");

    assert_eq!(finding.subject, "urn:x");
    assert_eq!(finding.line, Some(lines_of_prefixes + 2));
    assert!(finding.message.ends_with(": https://example.org/"), "{}", finding.message);
}

#[test]
fn high_value_datasets_need_a_category() {
    let without_category = format!("<urn:d> a dcat:Dataset ; {HIGH_VALUE_LAW} .");
    let with_category =
        format!("<urn:d> a dcat:Dataset ; {HIGH_VALUE_LAW} ; {HIGH_VALUE_CATEGORY} .");
    let ordinary = "<urn:d> a dcat:Dataset .";

    assert!(has_error(&without_category, "dataset-hvd-category"));
    assert!(!has_error(&with_category, "dataset-hvd-category"));
    assert!(!has_error(ordinary, "dataset-hvd-category"));
}

#[test]
fn too_many_findings_are_cut_to_the_limit_in_a_stable_order() {
    // Each bare dataset has several findings, which together exceed the limit.
    let bare_datasets: String =
        (0..400).map(|n| format!("<urn:d{n}> a dcat:Dataset .\n")).collect();

    let first_run = findings(&bare_datasets);
    let second_run = findings(&bare_datasets);

    assert_eq!(first_run.len(), FINDINGS_MAX);
    assert!(first_run.is_sorted_by_key(|finding| (finding.severity, finding.rule.clone())));
    assert_eq!(first_run, second_run);
}

#[test]
fn every_rule_has_a_unique_id() {
    let mut ids = BTreeSet::new();
    for rule in rules::all() {
        let is_new = ids.insert(rule.id);
        assert!(is_new, "{} twice", rule.id);
    }
}

#[test]
fn the_property_of_every_rule_is_a_full_iri() {
    for rule in rules::all() {
        assert!(rule.property.starts_with("http"), "{}", rule.property);
    }
}

#[test]
fn every_rule_has_text_in_both_languages() {
    for rule in rules::all() {
        let swedish = words::sentences(rule.class, rule.property, rule.test, Language::Swedish);
        let english = words::sentences(rule.class, rule.property, rule.test, Language::English);

        for sentences in [&swedish, &english] {
            assert_ne!(sentences.message.trim(), "", "{}", rule.id);
            assert_ne!(sentences.why.trim(), "", "{}", rule.id);
            assert_ne!(sentences.remedy.trim(), "", "{}", rule.id);
        }
        assert_ne!(swedish.message, english.message, "{}", rule.id);
        assert_ne!(swedish.why, english.why, "{}", rule.id);
    }
}

#[test]
fn a_finding_explains_which_value_is_wrong() {
    let turtle = r#"
        <urn:d> a dcat:Dataset ; dcat:distribution <urn:x>, <urn:y> .
        <urn:x> dcat:accessURL <https://data.example/> .
        <urn:y> dcat:accessURL <https://data.example/> ; dct:license "fri" ."#;

    let finding = finding_for_rule(findings(turtle), "distribution-licence-form");

    assert_eq!(finding.path.as_deref(), Some("dcat:distribution[2]/dcterms:license"));
    assert_eq!(finding.message, "a licence with an unrecognised value: fri");
    assert!(finding.why.starts_with("portals compare licence IRIs"), "{}", finding.why);
}

#[test]
fn a_finding_is_in_the_requested_language() {
    let turtle = r#"<urn:d> a dcat:Dataset ; dcat:distribution [ dct:license "fri" ] ."#;
    let in_swedish = CheckOptions { language: Language::Swedish, ..CheckOptions::default() };

    let finding = finding_for_rule(findings_with(turtle, in_swedish), "distribution-licence-form");

    assert_eq!(finding.message, "licens som andra inte känner igen: fri");
}

#[test]
fn the_european_profile_reports_only_its_own_rules() {
    let turtle = r#"
        <urn:d> a dcat:Dataset ; dct:title "A"@sv ; dct:description "B"@sv ;
            dct:issued "i fjol" ; dcat:distribution <urn:x> .
        <urn:x> a dcat:Distribution ; dcat:accessURL <https://data.example/> ;
            dct:format "text/csv" ; dct:license <urn:l1>, <urn:l2> ."#;
    let european = CheckOptions { profile: Profile::DcatAp, ..CheckOptions::default() };

    let findings = findings_with(turtle, european);

    let rules: Vec<_> = findings.iter().map(|finding| finding.rule.as_str()).collect();
    assert_eq!(rules, ["dcat-ap-dcterms-format", "dcat-ap-dcterms-license"]);
    assert_eq!(findings[0].message, "a format given as text where an IRI is required: text/csv");
}

#[test]
fn the_swedish_profile_has_rules_that_the_european_lacks() {
    let turtle = r#"<urn:d> a dcat:Dataset ; dct:issued "i fjol" ."#;

    assert!(has_finding(turtle, "dataset-publisher"));
    assert!(has_finding(turtle, "dataset-issued-form"));
}

#[test]
fn a_high_value_dataset_needs_a_distribution_that_cites_the_law() {
    let dataset = format!(
        "<urn:d> a dcat:Dataset ; {HIGH_VALUE_LAW} ; {HIGH_VALUE_CATEGORY} ;
            dcat:distribution <urn:x> ."
    );
    let without_law = format!("{dataset} <urn:x> dct:title \"x\"@sv .");
    let with_law = format!("{dataset} <urn:x> {HIGH_VALUE_LAW} .");

    assert!(has_warning(&without_law, "dataset-hvd-distribution"));
    assert!(!has_warning(&with_law, "dataset-hvd-distribution"));
}

#[test]
fn a_high_value_category_needs_the_law() {
    let dataset = format!("<urn:d> a dcat:Dataset ; {HIGH_VALUE_CATEGORY} .");

    assert!(has_warning(&dataset, "hvd-legislation"));
}

#[test]
fn a_high_value_service_has_more_mandatory_properties() {
    let service =
        format!("<urn:s> a dcat:DataService ; {HIGH_VALUE_LAW} ; {HIGH_VALUE_CATEGORY} .");

    assert!(has_error(&service, "data-service-hvd-contact"));
    assert!(has_error(&service, "data-service-hvd-documentation"));
    assert!(has_error(&service, "data-service-hvd-dataset"));
}

#[test]
fn a_catalogue_record_is_reported() {
    let turtle = "
        <urn:c> a dcat:Catalog ; dcat:record <urn:r> ; dcat:dataset <urn:d> .
        <urn:r> a dcat:CatalogRecord ; foaf:primaryTopic <urn:d> .
        <urn:d> a dcat:Dataset .";

    assert!(has_finding(turtle, "catalogue-record"));
}

#[test]
fn a_contact_that_is_also_the_publisher_is_reported() {
    let turtle = r#"
        <urn:d> a dcat:Dataset ; dct:publisher <urn:p> ; dcat:contactPoint <urn:p> .
        <urn:p> foaf:name "Exempelby" ."#;

    assert!(has_finding(turtle, "contact-publisher"));
}

#[test]
fn only_a_resource_without_an_iri_is_reported_as_lacking_one() {
    let turtle = r#"
        <urn:d> a dcat:Dataset ; dct:publisher <urn:p> ;
            dcat:distribution [ dcat:accessURL <https://data.example/> ] .
        <urn:p> foaf:name "Exempelby" ."#;

    assert!(has_finding(turtle, "distribution-iri"));
    assert!(!has_finding(turtle, "publisher-iri"));
}
