//! Filter values, identifiers and published values in the spellings that people type.

use axum::http::StatusCode;
use serde_json::{Value, json};

use super::fixture::{Node, empty_node, node_with_catalogues};
use super::requests::{
    assert_contains, assert_contains_all, assert_status, expect_json, get_json, get_page,
    post_turtle, send_json, url_encode,
};
use super::{Answer, find_dataset_id, get};

const ALFA_BETA_GAMMA: &str = r#"
@prefix dcat: <http://www.w3.org/ns/dcat#> .
@prefix dct: <http://purl.org/dc/terms/> .
@prefix foaf: <http://xmlns.com/foaf/0.1/> .
@prefix eu: <http://publications.europa.eu/resource/authority/> .
@prefix : <https://data.aby.example/> .
: a dcat:Catalog ; dct:title "Katalog" ;
  dct:publisher <http://dataportal.se/organisation/SE9999999999> .
<http://dataportal.se/organisation/SE9999999999> a foaf:Agent ;
  foaf:name "Åby kommun"@sv, "Aby Municipality"@en .
:a a dcat:Dataset ; dct:title "Alfa" ; dct:identifier "DNR-2026-17", "KS 2026/4" ;
  dct:description "<p style='font-family:Arial'>Prover i sj&ouml;ar</p>" ;
  dct:publisher <http://dataportal.se/organisation/SE9999999999> ;
  dcat:theme eu:data-theme\/ENVI ; dct:language eu:language\/SWE ;
  dct:accrualPeriodicity eu:frequency\/MONTHLY ; dct:accessRights eu:access-right\/PUBLIC ;
  dcat:distribution [ a dcat:Distribution ; dct:format "text/csv" ;
    dct:license <http://creativecommons.org/licenses/by/4.0/> ] .
:b a dcat:Dataset ; dct:title "Beta" ;
  dcat:distribution [ a dcat:Distribution ; dct:format "csv" ;
    dct:license <http://creativecommons.org/licenses/by/3.0/> ] .
:c a dcat:Dataset ; dct:title "Gamma" ;
  dcat:distribution [ a dcat:Distribution ; dct:format "XLSX", "Egen Databas" ;
    dct:license <http://creativecommons.org/licenses/by-sa/4.0/> ] .
"#;

async fn node_with_alfa_beta_and_gamma() -> Node {
    let node = empty_node();
    expect_json(&post_turtle(&node, "/api/v1/imports", ALFA_BETA_GAMMA).await);
    node
}

/// Returns the titles of the fixture's datasets that a search with one parameter finds.
async fn titles_found(node: &Node, path: &str, parameter: &str, value: &str) -> String {
    let results = get_page(node, &format!("{path}?{parameter}={}", url_encode(value))).await;
    let titles = ["Alfa", "Beta", "Gamma"].into_iter().filter(|title| results.contains(title));
    titles.collect::<Vec<_>>().join(" ")
}

#[tokio::test]
async fn filters_and_identifiers_are_accepted_in_any_spelling() {
    // Alfa is CSV under CC BY 4.0. It is Swedish, monthly, public, and about the environment, has
    // two identifiers, and is published by Åby kommun. Beta is CSV under CC BY 3.0. Gamma is XLSX
    // and "Egen Databas" under CC BY-SA. The agency's organisation number is 9999999999.
    let node = node_with_alfa_beta_and_gamma().await;

    for (parameter, value, expected_titles) in [
        ("format", "csv", "Alfa Beta"),
        ("format", "text/CSV", "Alfa Beta"),
        ("format", "Excel", "Gamma"),
        ("format", "egen databas", "Gamma"),
        ("licence", "cc-by-4.0", "Alfa"),
        ("licence", "https://creativecommons.org/licenses/by/4.0/deed.sv", "Alfa"),
        ("licence", "CC BY", "Alfa Beta"),
        ("theme", "miljö", "Alfa"),
        ("language", "sv", "Alfa"),
        ("frequency", "Månadsvis", "Alfa"),
        ("access_rights", "offentlig", "Alfa"),
        // This is "å" as a letter and a combining ring.
        ("publisher", "a\u{30a}by KOMMUN", "Alfa"),
        ("publisher", "aby municipality", "Alfa"),
        ("publisher", "999999-9999", "Alfa"),
        ("publisher", "Aby kommun", ""),
        ("agency", "999999-9999", "Alfa Beta Gamma"),
        ("kind", "Dataset", "Alfa Beta Gamma"),
        ("q", "dnr-2026-17", "Alfa"),
        ("q", "KS 2026/4", "Alfa"),
        ("q", "999999-9999", "Alfa"),
        ("q", "sjöar", "Alfa"),
        // The word is only in the description's markup.
        ("q", "Arial", ""),
    ] {
        for path in ["/api/v1/datasets", "/api/v1/datasets.csv", "/search", "/feeds/search.atom"] {
            let titles = titles_found(&node, path, parameter, value).await;
            assert_eq!(titles, expected_titles, "{path} {parameter}={value}");
        }
    }
}

#[tokio::test]
async fn a_filter_value_that_matches_nothing_gets_a_suggestion() {
    // The fixture has the formats CSV and XLSX, and the publisher Åby kommun.
    let node = node_with_alfa_beta_and_gamma().await;

    let suggestion = json!([{ "filter": "format", "value": "cvs", "suggestions": ["CSV"] }]);
    for query in ["format=cvs", "format=cvs&format=xlsx"] {
        let results = get_json(&node, &format!("/api/v1/datasets?{query}")).await;
        assert_eq!(results["unmatched_filters"], suggestion, "{query}");
    }

    // Each of these values matches some dataset, although none matches both.
    let disjoint = get_json(&node, "/api/v1/datasets?format=xlsx&theme=ENVI").await;
    assert_eq!(disjoint["total"], 0);
    assert_eq!(disjoint.get("unmatched_filters"), None);

    let page = get_page(&node, "/search?lang=en&publisher=Aby+komun").await;
    assert_contains_all(&page, &["Did you mean", "publisher=%C3%85by"]);
}

async fn search_by_agency(node: &Node, agency: &str) -> Answer {
    get(node, &format!("/api/v1/datasets?agency={}", url_encode(agency))).await
}

#[tokio::test]
async fn an_agency_is_found_by_its_name_and_suggested_for_a_misspelling() {
    let node = node_with_catalogues();
    let agency = get_json(&node, &format!("/api/v1/agencies/{}", node.own)).await;
    let name = agency["name"].as_str().unwrap();

    let by_id = expect_json(&search_by_agency(&node, &node.own.to_string()).await);
    let by_name = expect_json(&search_by_agency(&node, &name.to_uppercase()).await);
    assert_eq!(by_name["total"], by_id["total"]);

    let misspelt = search_by_agency(&node, &format!("{name}x")).await;
    assert_status(&misspelt, StatusCode::NOT_FOUND);
    assert_contains(&misspelt.text(), &format!("did you mean {name}?"));
}

#[tokio::test]
async fn meta_tags_contain_no_html() {
    // Alfa's description is "<p style='font-family:Arial'>Prover i sj&ouml;ar</p>".
    let node = node_with_alfa_beta_and_gamma().await;
    let id = find_dataset_id(&node, "Alfa").await;

    let page = get_page(&node, &format!("/dataset/{id}")).await;

    assert_contains(&page, r#"<meta name="description" content="Prover i sjöar">"#);
}

#[tokio::test]
async fn typed_names_and_urls_are_published_as_iris_unless_they_are_ambiguous() {
    let node = empty_node();
    let mut dataset = json!({
        "title": [{ "text": "Karta", "language": "sv" }],
        "description": [{ "text": "Karta", "language": "sv" }],
        "theme": ["Miljö"],
        "distribution": [{ "access_url": "https://aby.example/bad vatten.csv" }],
    });

    dataset["licence"] = "CC BY".into();
    let refused = send_json(&node, "POST", "/api/v1/datasets", &dataset).await;
    assert_contains(&refused.text(), "add its version");

    dataset["licence"] = "CC BY 4.0".into();
    let published = send_json(&node, "POST", "/api/v1/datasets", &dataset).await;
    assert_status(&published, StatusCode::OK);
    let catalogue = get_page(&node, "/catalog.ttl").await;
    assert_contains_all(&catalogue, &["licenses/by/4.0/", "ENVI", "bad%20vatten.csv"]);
}

#[tokio::test]
async fn a_word_that_is_too_different_to_be_corrected_is_only_suggested() {
    let node = empty_node();
    let dataset = json!({"title": "Flyktingar", "description": "Mottagna per kommun"});
    send_json(&node, "POST", "/api/v1/datasets", &dataset).await;
    let similar_word = url_encode("släktingar");

    let results = get_json(&node, &format!("/api/v1/datasets?q=mottagna+{similar_word}")).await;
    assert_eq!(results["total"], 1);
    assert_eq!(results["corrected"], Value::Null);
    assert_eq!(results["unmatched_words"], json!(["släktingar"]));
    assert_eq!(results["did_you_mean"], "mottagna flyktingar");

    let page = get_page(&node, &format!("/search?lang=en&q={similar_word}")).await;
    assert_contains_all(&page, &["Did you mean", "q=flyktingar"]);
}
