//! Filters on licences and formats that have no key of their own, and the kinds of events.

use dela_protocol::api::{DatasetKind, Event, EventDetails, EventList, Extended};
use serde_json::Value;

use super::file_distributions::facet_counts;
use super::fixture::{Node, empty_node};
use super::{get, import_turtle, search_datasets};

const OWN_TERMS: &str = "https://data.sjovik.example/villkor";

const CATALOGUE: &str = r#"
@prefix dcat: <http://www.w3.org/ns/dcat#> .
@prefix dct: <http://purl.org/dc/terms/> .
@prefix : <https://data.sjovik.example/> .
: a dcat:Catalog ; dct:title "Katalog" .
:a a dcat:Dataset ; dct:title "Alfa" ;
  dcat:distribution [ a dcat:Distribution ; dct:license :villkor ; dct:format "Lokal Databas (egen)" ] .
:b a dcat:Dataset ; dct:title "Beta" ;
  dcat:distribution [ a dcat:Distribution ; dct:license "Fri  användning" ;
    dcat:mediaType <https://www.iana.org/assignments/media-types/application/x-prov> ] .
:c a dcat:Dataset ; dct:title "Gamma" ;
  dcat:distribution [ a dcat:Distribution ; dct:format "text/csv" ;
    dct:license <http://creativecommons.org/publicdomain/zero/1.0/> ] .
"#;

async fn node_with_alfa_beta_and_gamma() -> Node {
    let node = empty_node();
    let imported = import_turtle(&node, CATALOGUE).await;
    assert!(imported.status.is_success(), "{}", imported.text());
    node
}

/// Returns the titles that occur in a response.
async fn titles_in(node: &Node, path: &str, pairs: &[(&str, &str)]) -> String {
    let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish();
    let answer = get(node, &format!("{path}?{query}")).await;
    assert!(answer.status.is_success(), "{path}?{query}: {}", answer.text());
    let found = ["Alfa", "Beta", "Gamma"].into_iter().filter(|title| answer.text().contains(title));
    found.collect::<Vec<_>>().join(" ")
}

#[tokio::test]
async fn an_own_licence_and_an_unknown_format_can_be_filtered_by() {
    // Alfa and Beta each have their own licence and format. Gamma is a CSV file under CC0.
    let node = node_with_alfa_beta_and_gamma().await;

    for (parameter, ckan_field, value, expected) in [
        ("licence", "license_id", OWN_TERMS, "Alfa"),
        ("licence", "license_id", "Fri användning", "Beta"),
        ("licence", "license_id", "other", "Alfa Beta"),
        ("licence", "license_id", "CC0-1.0", "Gamma"),
        ("licence", "license_id", "https://data.sjovik.example/inga", ""),
        ("format", "res_format", "Lokal Databas (egen)", "Alfa"),
        ("format", "res_format", "application/x-prov", "Beta"),
        ("format", "res_format", "other", "Alfa Beta"),
        ("format", "res_format", "CSV", "Gamma"),
        ("format", "res_format", "Inget alls", ""),
    ] {
        for path in ["/api/v1/datasets", "/api/v1/datasets.csv", "/catalog.ttl"] {
            let found = titles_in(&node, path, &[(parameter, value)]).await;
            assert_eq!(found, expected, "{path} {value}");
        }

        let filter = format!("{ckan_field}:\"{value}\"");
        let found = titles_in(&node, "/api/3/action/package_search", &[("fq", &filter)]).await;
        assert_eq!(found, expected, "{filter}");
    }

    let either = [("licence", OWN_TERMS), ("licence", "CC0-1.0")];
    assert_eq!(titles_in(&node, "/api/v1/datasets", &either).await, "Alfa Gamma");
}

#[tokio::test]
async fn facets_count_an_own_licence_and_format_as_other() {
    let node = node_with_alfa_beta_and_gamma().await;

    let alfa = search_datasets(&node, &format!("licence={OWN_TERMS}")).await;

    assert_eq!(alfa.total, 1);
    assert_eq!(facet_counts(&alfa, "format"), [("other", 1)]);
    assert_eq!(facet_counts(&alfa, "licence"), [("other", 1)]);
}

#[tokio::test]
async fn events_state_the_kind_of_record() {
    let node = node_with_alfa_beta_and_gamma().await;

    let answer = get(&node, "/api/v1/events/latest").await;

    let events: Vec<Extended<Event, EventDetails>> =
        serde_json::from_value(answer.json::<Value>()["events"].take()).unwrap();
    let kind_of = |title| events.iter().find(|event| event.title == title).unwrap().more.kind;
    assert_eq!(kind_of("Alfa"), Some(DatasetKind::Dataset));
    assert_eq!(kind_of("Katalog"), Some(DatasetKind::Catalogue));

    let as_released_clients_read_it: EventList = answer.json();
    assert_eq!(as_released_clients_read_it.events.len(), events.len());
}
