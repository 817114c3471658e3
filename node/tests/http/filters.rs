//! Filters on licences and formats that have no key of their own, and the kinds of events.

use dela_protocol::api::{DatasetKind, Event, EventDetails, EventList, Extended, SearchPage};
use serde_json::Value;

use super::fixture::{Node, empty_node};
use super::{get, send_as_operator};

const TERMS: &str = "https://data.sjovik.example/villkor";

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

async fn node() -> Node {
    let node = empty_node();
    let imported =
        send_as_operator(&node, "POST", "/api/v1/imports", "text/turtle", CATALOGUE).await;
    assert!(imported.status.is_success(), "{}", imported.text());
    node
}

/// Returns the titles that occur in a response.
async fn titles(node: &Node, path: &str, pairs: &[(&str, &str)]) -> String {
    let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish();
    let answer = get(node, &format!("{path}?{query}")).await;
    assert!(answer.status.is_success(), "{path}?{query}: {}", answer.text());
    let found = ["Alfa", "Beta", "Gamma"].into_iter().filter(|title| answer.text().contains(title));
    found.collect::<Vec<_>>().join(" ")
}

#[tokio::test]
async fn an_own_licence_and_an_unknown_format_can_be_filtered_by() {
    let node = node().await;
    for (name, field, value, expected) in [
        ("licence", "license_id", TERMS, "Alfa"),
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
            assert_eq!(titles(&node, path, &[(name, value)]).await, expected, "{path} {value}");
        }
        let filter = format!("{field}:\"{value}\"");
        let found = titles(&node, "/api/3/action/package_search", &[("fq", &filter)]).await;
        assert_eq!(found, expected, "{filter}");
    }
    let either = [("licence", TERMS), ("licence", "CC0-1.0")];
    assert_eq!(titles(&node, "/api/v1/datasets", &either).await, "Alfa Gamma");
}

#[tokio::test]
async fn facets_count_the_hits_of_a_filter_on_an_own_licence() {
    let node = node().await;
    let page: SearchPage = get(&node, &format!("/api/v1/datasets?licence={TERMS}")).await.json();
    assert_eq!(page.total, 1);
    for name in ["format", "licence"] {
        let facet = page.facets.iter().find(|facet| facet.name == name).unwrap();
        let counts: Vec<_> = facet.values.iter().map(|one| (&*one.value, one.count)).collect();
        assert_eq!(counts, [("other", 1)], "{name}");
    }
}

#[tokio::test]
async fn events_state_the_kind_of_record() {
    let node = node().await;
    let answer = get(&node, "/api/v1/events/latest").await;
    let events: Vec<Extended<Event, EventDetails>> =
        serde_json::from_value(answer.json::<Value>()["events"].take()).unwrap();
    let kind = |title: &str| events.iter().find(|event| event.title == title).unwrap().more.kind;
    assert_eq!(kind("Alfa"), Some(DatasetKind::Dataset));
    assert_eq!(kind("Katalog"), Some(DatasetKind::Catalogue));
    assert_eq!(
        answer.json::<EventList>().events.len(),
        events.len(),
        "as released clients read it"
    );
}
