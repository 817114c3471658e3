//! Tests of exporting descriptions as one document.

use dela_protocol::id::AgencyId;

use super::*;
use crate::import::{Form, ImportOptions, read};

fn description_of(turtle: &str) -> Vec<Description> {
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
    let descriptions = description_of(
        ":a a dcat:Dataset ; dcat:contactPoint :c . :b a dcat:Dataset ; dcat:contactPoint :c .
         :c :telephone [ :number \"1\" ] , [ :number \"2\" ] .",
    );
    let text = String::from_utf8(catalogue(&descriptions, Format::NTriples)).unwrap();
    assert_eq!(text.matches("\"1\"").count(), 1, "{text}");
    assert_eq!(text.matches("\"2\"").count(), 1, "{text}");
}

#[test]
fn blank_nodes_of_different_datasets_stay_apart() {
    let descriptions = description_of(
        ":a a dcat:Dataset ; dcat:contactPoint [ :name \"x\" ] .
         :b a dcat:Dataset ; dcat:contactPoint [ :name \"x\" ] .",
    );
    let text = String::from_utf8(catalogue(&descriptions, Format::NTriples)).unwrap();
    assert_eq!(text.matches("\"x\"").count(), 2, "{text}");
}

#[test]
fn values_from_peers_cannot_break_out_of_a_term() {
    let iri = "https://example.org/x> <y";
    let triples = [
        (Node::Iri(iri.to_owned()), "p q", Object::in_language("text\u{0}", "not a tag")),
        (Node::Iri(iri.to_owned()), "http://p/1", Object::Iri("\"quote".to_owned())),
    ];
    let description = Description::new(iri, triples.map(|(s, p, o)| (s, p.to_owned(), o))).unwrap();
    for format in Format::ALL {
        let bytes = catalogue([&description], format);
        let graph = rdf::parse(&bytes, format, None).unwrap();
        // RDF/XML has no name for a property that ends in a digit.
        assert_eq!(graph.len(), if format == Format::RdfXml { 1 } else { 2 }, "{format}");
    }
}

#[test]
fn a_cycle_and_a_deep_chain_of_blank_nodes_are_written() {
    let blank = |number| Node::Blank(number);
    let mut triples = vec![
        (Node::Iri("urn:d".to_owned()), "urn:p".to_owned(), Object::Blank(0)),
        (blank(0), "urn:p".to_owned(), Object::Blank(1)),
        (blank(1), "urn:p".to_owned(), Object::Blank(0)),
    ];
    for number in 2..5_000 {
        triples.push((blank(number), "urn:p".to_owned(), Object::Blank(number + 1)));
    }
    let description = Description::new("urn:d", triples.clone()).unwrap();
    let bytes = catalogue([&description], Format::NTriples);
    assert_eq!(rdf::parse(&bytes, Format::NTriples, None).unwrap().len(), triples.len());
}

#[test]
fn the_iri_becomes_the_identifier_and_the_original_is_kept() {
    let descriptions = description_of(
        "@prefix dcterms: <http://purl.org/dc/terms/> .
         :a a dcat:Dataset ; dcterms:identifier \"1\" ; dcat:distribution [ dcterms:identifier \"1\" ] .
         :b a dcat:Dataset ; dcterms:identifier \"1\" , \"https://example.org/b\" .
         :c a dcat:Dataset .",
    );
    let iris = descriptions.iter().map(Description::iri);
    let document = Document::of(&descriptions).identified_by_iri(iris);
    let text = String::from_utf8(document.write(Format::NTriples)).unwrap();
    for name in ["a", "b", "c"] {
        let subject = format!("<https://example.org/{name}> <http://purl.org/dc/terms/identifier>");
        let found: Vec<&str> = text.lines().filter(|line| line.starts_with(&subject)).collect();
        assert_eq!(found, [format!("{subject} \"https://example.org/{name}\" .")], "{text}");
    }

    // Datasets `:a` and `:b` keep their original identifier as a notation.
    assert_eq!(text.matches("core#notation> \"1\"").count(), 2, "{text}");
    assert_eq!(text.matches("terms/identifier> \"1\"").count(), 1, "of the distribution: {text}");
}

#[test]
fn a_data_json_round_trips() {
    let dataset = serde_json::json!({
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
    let whole = serde_json::json!({
        "@type": "dcat:Dataset", "identifier": "SC-0", "title": "Birds", "accessLevel": "public",
        "publisher": { "@type": "org:Organization", "name": "Pond Office" },
    });

    let file = serde_json::json!({ "dataset": [dataset, whole] });
    let options = ImportOptions { format: Some(Form::DcatUs), ..ImportOptions::default() };
    let agency = AgencyId::of_inception(b"a fictional agency");
    let imported = read(file.to_string().as_bytes(), &options, &agency).unwrap();
    let descriptions: Vec<_> = imported.entries.into_iter().map(|one| one.description).collect();
    let written =
        data_json(&descriptions, "Pond Office", "https://data.saltmarsh.example/data.json");

    let written: serde_json::Value = serde_json::from_slice(&written).unwrap();
    let datasets = written["dataset"].as_array().unwrap();
    assert_eq!(datasets.len(), 2);
    for expected in [dataset, whole] {
        let found = datasets.iter().find(|one| one["identifier"] == expected["identifier"]);
        assert_eq!(found, Some(&expected));
    }
}

#[test]
fn a_data_json_from_dcat_ap_invents_no_values() {
    let descriptions = description_of(
        "@prefix dcterms: <http://purl.org/dc/terms/> .
         :a a dcat:Dataset ; dcterms:title \"Luft\"@sv , \"Air\"@en ; dcterms:identifier \"1\" ;
           dcterms:issued \"2024\" ; dcterms:language <http://publications.europa.eu/resource/authority/language/SWE> ;
           dcterms:accrualPeriodicity <http://publications.europa.eu/resource/authority/frequency/DAILY> ;
           dcat:distribution [ dcterms:license \"CC0\" ] , [ dcterms:license \"CC BY 4.0\" ] .
         :b a dcat:DatasetSeries ; dcterms:identifier \"1\" ;
           dcterms:accessRights <http://publications.europa.eu/resource/authority/access-right/SENSITIVE> .
         :c a dcat:DataService .",
    );
    let written = data_json(&descriptions, "Provby", "https://data.provby.example/data.json");
    let written: serde_json::Value = serde_json::from_slice(&written).unwrap();
    let [a, b] = written["dataset"].as_array().unwrap().as_slice() else { panic!("{written}") };
    // Both entries have the identifier "1", so their IRIs are used. The data service is left out.
    let found = ["identifier", "title", "modified", "accrualPeriodicity", "accessLevel"];
    let iri = "https://example.org/a";
    assert_eq!(
        found.map(|name| a[name].as_str().unwrap()),
        [iri, "Air", "2024", "R/P1D", "public"]
    );
    assert_eq!((&a["language"][0], &a["publisher"]["name"]), (&"sv".into(), &"Provby".into()));
    // The two distributions have different licences, so the dataset has none.
    assert_eq!((a.get("license"), a.get("contactPoint")), (None, None));
    assert_eq!(
        (&b["identifier"], &b["accessLevel"]),
        (&"https://example.org/b".into(), &"non-public".into())
    );
}
