//! Tests of the export for national portals.

use super::*;
use crate::import::{ImportOptions, read};
use crate::rdf::{self, Format};

fn agency() -> Agency {
    let id = AgencyId::of_inception(b"a fictional agency");
    Agency {
        id,
        iri: format!("urn:dela:agency:{id}"),
        name: vec![Text {
            text: "Provköpings kommun".to_owned(), language: Some("sv".to_owned())
        }],
        kind: None,
        address: "https://data.example.org/datasets/dcat".to_owned(),
    }
}

fn import_turtle(turtle: &str) -> Vec<Description> {
    let options = ImportOptions { format: Some(Format::Turtle.into()), ..ImportOptions::default() };
    let text = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix : <https://example.org/> .
         @prefix dcterms: <http://purl.org/dc/terms/> . @prefix foaf: <http://xmlns.com/foaf/0.1/> .
         @prefix vcard: <http://www.w3.org/2006/vcard/ns#> .\n{turtle}"
    );
    let imported = read(text.as_bytes(), &options, &agency().id).unwrap();
    imported.entries.into_iter().map(|entry| entry.description).collect()
}

/// Returns the export of a Turtle file as N-Triples.
fn export(turtle: &str) -> String {
    let bytes = catalogue(&import_turtle(turtle), &agency()).write(Format::NTriples);
    String::from_utf8(bytes).unwrap()
}

/// Returns an N-Triples line. A name that starts with a colon is expanded as in the input.
fn triple(subject: &str, predicate: &str, object: &str) -> String {
    let expand = |name: &str| match name.strip_prefix(':') {
        Some(local) => format!("https://example.org/{local}"),
        None => name.to_owned(),
    };
    format!("<{}> <{predicate}> <{}> .", expand(subject), expand(object))
}

#[track_caller]
fn assert_triple(exported: &str, subject: &str, predicate: &str, object: &str) {
    let expected = triple(subject, predicate, object);
    assert!(exported.lines().any(|line| line == expected), "no {expected} in\n{exported}");
}

fn generated_iris(exported: &str) -> BTreeSet<&str> {
    exported.split(['<', '>']).filter(|part| part.starts_with("urn:dela:")).collect()
}

fn contact_iri(exported: &str) -> &str {
    let (_, rest) = exported.split_once("contactPoint> <").unwrap();
    rest.split_once('>').unwrap().0
}

#[test]
fn the_main_catalogue_has_every_non_empty_catalogue_as_a_direct_part() {
    let exported = export(
        ":main a dcat:Catalog ; dcterms:hasPart :part , :elsewhere ; dcat:dataset :a , :b .
         :part a dcat:Catalog ; dcterms:hasPart :deep ; dcat:dataset :c .
         :deep a dcat:Catalog ; dcat:service :s .
         :empty a dcat:Catalog ; dcterms:title \"Tom\"@sv ; dcterms:isPartOf :main .
         :a a dcat:Dataset . :b a dcat:Dataset . :c a dcat:Dataset . :s a dcat:DataService .",
    );

    assert_triple(&exported, ":main", term::DCTERMS_HAS_PART, ":part");
    assert_triple(&exported, ":main", term::DCTERMS_HAS_PART, ":deep");
    assert_triple(&exported, ":deep", term::DCAT_SERVICE, ":s");
    assert_eq!(exported.matches("hasPart").count(), 2, "{exported}");
    assert!(!exported.contains("empty"), "{exported}");
    assert!(!exported.contains("elsewhere"), "{exported}");
}

#[test]
fn the_main_catalogue_adopts_a_dataset_that_is_in_no_catalogue() {
    let exported = export(
        ":main a dcat:Catalog ; dcterms:hasPart :part ; dcat:dataset :a , :b .
         :part a dcat:Catalog ; dcat:dataset :c .
         :a a dcat:Dataset . :b a dcat:Dataset . :c a dcat:Dataset . :lone a dcat:Dataset .",
    );

    assert_triple(&exported, ":main", term::DCAT_DATASET, ":lone");
}

#[test]
fn a_missing_catalogue_is_generated_without_a_licence() {
    let exported = export(":a a dcat:Dataset ; dcterms:publisher :kommunen .");

    let catalogue = agency().address;
    assert_triple(&exported, &catalogue, term::RDF_TYPE, term::DCAT_CLASS_CATALOG);
    assert_triple(&exported, &catalogue, term::DCAT_DATASET, ":a");
    assert_triple(&exported, &catalogue, term::DCTERMS_PUBLISHER, ":kommunen");
    assert!(!exported.contains("license"), "{exported}");
}

#[test]
fn blank_nodes_get_the_same_iris_whatever_else_is_exported() {
    let first = r#":a a dcat:Dataset ;
        dcat:contactPoint [ a vcard:Organization ; vcard:fn "Arkivet" ] ;
        dcterms:publisher [ a foaf:Agent ; foaf:name "Provköping" ] ;
        dcat:distribution [ a dcat:Distribution ; dcat:accessURL :csv ] , [ dcat:accessURL :x ] ."#;
    let second = r#":b a dcat:Dataset ;
        dcterms:publisher [ foaf:name "Provköping" ; a foaf:Agent ] ;
        dcat:contactPoint [ vcard:fn "Arkivet" ; a vcard:Organization ] ."#;

    let first_alone = export(first);
    let second_alone = export(second);
    let together = export(&format!("{first}\n{second}"));

    for exported in [&first_alone, &second_alone, &together] {
        assert!(!exported.contains("_:"), "a blank node remains: {exported}");
    }
    let all_iris = generated_iris(&together);
    assert_eq!(all_iris.len(), 4, "a contact, a publisher and two distributions: {all_iris:#?}");
    assert_eq!(generated_iris(&first_alone), all_iris);
    assert!(generated_iris(&second_alone).is_subset(&all_iris));
}

#[test]
fn a_contact_that_is_also_the_publisher_becomes_a_separate_resource() {
    let exported = export(
        ":a a dcat:Dataset ; dcterms:publisher :kommunen ; dcat:contactPoint :kommunen .
         :kommunen a foaf:Agent , vcard:Organization ; foaf:name \"Provköping\"@sv ;
           vcard:hasEmail <mailto:arkivet@example.org> .",
    );
    let email = "mailto:arkivet@example.org";

    let contact = contact_iri(&exported);
    assert!(contact.starts_with("urn:dela:"), "{contact}");
    assert_triple(&exported, contact, term::RDF_TYPE, term::VCARD_ORGANIZATION);
    assert_triple(&exported, contact, term::VCARD_HAS_EMAIL, email);
    let contact_name = format!("<{contact}> <{}>", term::VCARD_FN);
    assert!(exported.contains(&contact_name), "{exported}");

    assert_triple(&exported, ":kommunen", term::RDF_TYPE, term::FOAF_AGENT);
    let publisher_email = triple(":kommunen", term::VCARD_HAS_EMAIL, email);
    assert!(!exported.contains(&publisher_email), "{exported}");
}

#[test]
fn catalogue_records_are_left_out() {
    let exported = export(
        ":c a dcat:Catalog ; dcat:record :r ; dcat:dataset :a . :a a dcat:Dataset .
         :r a dcat:CatalogRecord ; foaf:primaryTopic :a ; dcterms:modified \"2026-01-01\" .",
    );

    assert!(!exported.contains("/r>"), "{exported}");
    assert!(!exported.to_lowercase().contains("record"), "{exported}");
}

#[test]
fn a_blank_node_in_a_cycle_is_still_named() {
    let triples = [
        (Node::Iri("urn:d".to_owned()), term::DCTERMS_PUBLISHER.to_owned(), Object::Blank(0)),
        (Node::Blank(0), "urn:p".to_owned(), Object::Blank(1)),
        (Node::Blank(1), "urn:p".to_owned(), Object::Blank(0)),
    ];
    let input_triples = triples.len();
    let dataset = Description::new("urn:d", triples).unwrap();

    let exported = catalogue(&[dataset], &agency()).write(Format::NTriples);

    let text = str::from_utf8(&exported).unwrap();
    assert!(text.contains("publisher> <urn:dela:"), "{text}");
    let graph = rdf::parse(&exported, Format::NTriples, None).unwrap();
    assert!(graph.len() > input_triples);
}
