//! Tests of exporting descriptions as one document.

use dela_protocol::id::AgencyId;
use serde_json::{Value, json};

use super::*;
use crate::import::{Form, ImportOptions, read};

fn import_turtle(turtle: &str) -> Vec<Description> {
    let agency = AgencyId::of_inception(b"a fictional agency");
    let options = ImportOptions { format: Some(Format::Turtle.into()), ..ImportOptions::default() };
    let text = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix : <https://example.org/> .\n{turtle}"
    );
    let imported = read(text.as_bytes(), &options, &agency).unwrap();
    imported.entries.into_iter().map(|entry| entry.description).collect()
}

#[test]
fn shared_resources_are_written_once() {
    let descriptions = import_turtle(
        ":a a dcat:Dataset ; dcat:contactPoint :c . :b a dcat:Dataset ; dcat:contactPoint :c .
         :c :telephone [ :number \"1\" ] , [ :number \"2\" ] .",
    );

    let text = String::from_utf8(catalogue(&descriptions, Format::NTriples)).unwrap();

    assert_eq!(text.matches("\"1\"").count(), 1, "{text}");
    assert_eq!(text.matches("\"2\"").count(), 1, "{text}");
}

#[test]
fn blank_nodes_of_different_datasets_stay_apart() {
    let descriptions = import_turtle(
        ":a a dcat:Dataset ; dcat:contactPoint [ :name \"x\" ] .
         :b a dcat:Dataset ; dcat:contactPoint [ :name \"x\" ] .",
    );

    let text = String::from_utf8(catalogue(&descriptions, Format::NTriples)).unwrap();

    assert_eq!(text.matches("\"x\"").count(), 2, "{text}");
}

#[test]
fn values_from_peers_cannot_break_out_of_a_term() {
    let hostile_iri = "https://example.org/x> <y";
    let subject = Node::Iri(hostile_iri.to_owned());
    let triples = [
        (subject.clone(), "p q".to_owned(), Object::in_language("text\u{0}", "not a tag")),
        (subject, "http://p/1".to_owned(), Object::Iri("\"quote".to_owned())),
    ];
    let description = Description::new(hostile_iri, triples).unwrap();

    for format in Format::ALL {
        let exported = catalogue([&description], format);

        // RDF/XML has no name for a property that ends in a digit, so it omits `http://p/1`.
        let expected_triples = if format == Format::RdfXml { 1 } else { 2 };
        let graph = rdf::parse(&exported, format, None).unwrap();
        assert_eq!(graph.len(), expected_triples, "{format}");
    }
}

#[test]
fn cycles_and_deep_chains_of_blank_nodes_lose_no_triples() {
    let link = |from, to| (Node::Blank(from), "urn:p".to_owned(), Object::Blank(to));
    let root = (Node::Iri("urn:d".to_owned()), "urn:p".to_owned(), Object::Blank(0));
    let cycle = [link(0, 1), link(1, 0)];
    let chain = (2..5_000).map(|number| link(number, number + 1));
    let triples: Vec<_> = [root].into_iter().chain(cycle).chain(chain).collect();
    let description = Description::new("urn:d", triples.clone()).unwrap();

    let exported = catalogue([&description], Format::NTriples);

    let graph = rdf::parse(&exported, Format::NTriples, None).unwrap();
    assert_eq!(graph.len(), triples.len());
}

const DATASETS_THAT_SHARE_AN_IDENTIFIER: &str = r#"
    @prefix dcterms: <http://purl.org/dc/terms/> .
    :a a dcat:Dataset ; dcterms:identifier "1" ; dcat:distribution [ dcterms:identifier "1" ] .
    :b a dcat:Dataset ; dcterms:identifier "1" , "https://example.org/b" .
    :c a dcat:Dataset ."#;

/// Returns N-Triples in which each entry has its IRI as its identifier.
fn export_identified_by_iri(turtle: &str) -> String {
    let descriptions = import_turtle(turtle);
    let iris = descriptions.iter().map(Description::iri);
    let document = Document::of(&descriptions).identified_by_iri(iris);
    String::from_utf8(document.write(Format::NTriples)).unwrap()
}

#[test]
fn the_iri_of_a_dataset_becomes_its_only_identifier() {
    let exported = export_identified_by_iri(DATASETS_THAT_SHARE_AN_IDENTIFIER);

    for iri in ["https://example.org/a", "https://example.org/b", "https://example.org/c"] {
        let prefix = format!("<{iri}> <http://purl.org/dc/terms/identifier>");
        let lines: Vec<_> = exported.lines().filter(|line| line.starts_with(&prefix)).collect();
        assert_eq!(lines, [format!("{prefix} \"{iri}\" .")], "{exported}");
    }
}

#[test]
fn a_replaced_identifier_is_kept_as_a_notation() {
    // Two datasets and one distribution have the identifier "1". Only the datasets' are replaced.
    let exported = export_identified_by_iri(DATASETS_THAT_SHARE_AN_IDENTIFIER);

    assert_eq!(exported.matches("core#notation> \"1\"").count(), 2, "{exported}");
    assert_eq!(exported.matches("terms/identifier> \"1\"").count(), 1, "{exported}");
}

fn datasets_in_data_json(bytes: &[u8]) -> Vec<Value> {
    let file: Value = serde_json::from_slice(bytes).unwrap();
    file["dataset"].as_array().unwrap().clone()
}

/// Returns the datasets of a `data.json` after an import and an export.
fn import_and_export_data_json(file: &Value) -> Vec<Value> {
    let options = ImportOptions { format: Some(Form::DcatUs), ..ImportOptions::default() };
    let agency = AgencyId::of_inception(b"a fictional agency");
    let imported = read(file.to_string().as_bytes(), &options, &agency).unwrap();
    let descriptions: Vec<_> =
        imported.entries.into_iter().map(|entry| entry.description).collect();

    let url = "https://data.saltmarsh.example/data.json";
    datasets_in_data_json(&data_json(&descriptions, "Pond Office", url))
}

#[test]
fn a_data_json_round_trips() {
    let dataset = json!({
        "@type": "dcat:Dataset",
        "identifier": "SC-1",
        "title": "Herons by Pond",
        "description": "Herons that stood still long enough to be counted.",
        "accessLevel": "restricted public",
        "rights": "Ask the herons.",
        "bureauCode": ["999:01"],
        "programCode": ["999:001"],
        "dataQuality": true,
        "primaryITInvestmentUII": "021-006227212",
        "keyword": ["heron", "pond"],
        "modified": "2024-05-06",
        "issued": "2011",
        "accrualPeriodicity": "R/P1Y",
        "conformsTo": "https://data.saltmarsh.example/standard",
        "describedBy": "https://data.saltmarsh.example/words",
        "language": ["en-US"],
        "license": "https://creativecommons.org/publicdomain/zero/1.0/",
        "landingPage": "https://data.saltmarsh.example/herons",
        "references": ["https://data.saltmarsh.example/counting"],
        "spatial": "-75.5,38.1,-75.1,38.4",
        "temporal": "2011-01-01/2023-12-31",
        "theme": ["birds"],
        "isPartOf": "SC-0",
        "publisher": {
            "@type": "org:Organization",
            "name": "Pond Office",
            "subOrganizationOf": { "@type": "org:Organization", "name": "Saltmarsh County" },
        },
        "contactPoint": {
            "@type": "vcard:Contact",
            "fn": "Ardea Reed",
            "hasEmail": "mailto:ponds@saltmarsh.example",
        },
        "distribution": [{
            "@type": "dcat:Distribution",
            "title": "herons.csv",
            "description": "One line for each heron.",
            "downloadURL": "https://data.saltmarsh.example/herons.csv",
            "mediaType": "text/csv",
            "format": "CSV",
            "describedBy": "https://data.saltmarsh.example/columns",
            "describedByType": "application/schema+json",
        }],
    });
    let collection = json!({
        "@type": "dcat:Dataset", "identifier": "SC-0", "title": "Birds", "accessLevel": "public",
        "publisher": { "@type": "org:Organization", "name": "Pond Office" },
    });

    let exported = import_and_export_data_json(&json!({ "dataset": [dataset, collection] }));

    assert_eq!(exported.len(), 2);
    assert!(exported.contains(&dataset), "{exported:#?}");
    assert!(exported.contains(&collection), "{exported:#?}");
}

/// Returns the datasets of a Turtle file, as the agency Provby exports them in a `data.json`.
fn data_json_of_provby(turtle: &str) -> Vec<Value> {
    let descriptions = import_turtle(&format!(
        "@prefix dcterms: <http://purl.org/dc/terms/> .
         @prefix language: <http://publications.europa.eu/resource/authority/language/> .
         @prefix frequency: <http://publications.europa.eu/resource/authority/frequency/> .
         @prefix access: <http://publications.europa.eu/resource/authority/access-right/> .
         {turtle}"
    ));
    let url = "https://data.provby.example/data.json";
    datasets_in_data_json(&data_json(&descriptions, "Provby", url))
}

#[test]
fn dcat_ap_values_are_translated_for_a_data_json() {
    let turtle = r#":a a dcat:Dataset ; dcterms:title "Luft"@sv , "Air"@en ; dcterms:issued "2024" ;
        dcterms:language language:SWE ; dcterms:accrualPeriodicity frequency:DAILY ."#;

    let dataset = &data_json_of_provby(turtle)[0];

    assert_eq!(dataset["title"], "Air");
    assert_eq!(dataset["modified"], "2024");
    assert_eq!(dataset["language"][0], "sv");
    assert_eq!(dataset["accrualPeriodicity"], "R/P1D");
    assert_eq!(dataset["accessLevel"], "public");
    assert_eq!(dataset["publisher"]["name"], "Provby");
}

#[test]
fn a_data_json_invents_no_values() {
    let with_two_licences_and_no_contact = r#":a a dcat:Dataset ;
        dcat:distribution [ dcterms:license "CC0" ] , [ dcterms:license "CC BY 4.0" ] ."#;

    let dataset = &data_json_of_provby(with_two_licences_and_no_contact)[0];

    assert_eq!(dataset.get("license"), None);
    assert_eq!(dataset.get("contactPoint"), None);
}

#[test]
fn a_data_json_replaces_a_shared_identifier_with_the_iri() {
    let datasets = data_json_of_provby(
        r#":a a dcat:Dataset ; dcterms:identifier "1" .
           :b a dcat:DatasetSeries ; dcterms:identifier "1" ."#,
    );

    assert_eq!(datasets[0]["identifier"], "https://example.org/a");
    assert_eq!(datasets[1]["identifier"], "https://example.org/b");
}

#[test]
fn sensitive_data_is_non_public_in_a_data_json() {
    let turtle = ":b a dcat:DatasetSeries ; dcterms:accessRights access:SENSITIVE .";

    assert_eq!(data_json_of_provby(turtle)[0]["accessLevel"], "non-public");
}

#[test]
fn a_data_json_omits_data_services() {
    let turtle = ":a a dcat:Dataset . :b a dcat:DatasetSeries . :c a dcat:DataService .";

    assert_eq!(data_json_of_provby(turtle).len(), 2);
}
