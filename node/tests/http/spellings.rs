//! Filter values, identifiers and published values in the spellings that people type.

use serde_json::{Value, json};

use super::fixture::{Node, empty_node, node_with_catalogues};
use super::{get, send_as_operator};

const CATALOGUE: &str = r#"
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

async fn filled() -> Node {
    let node = empty_node();
    let imported =
        send_as_operator(&node, "POST", "/api/v1/imports", "text/turtle", CATALOGUE).await;
    assert!(imported.status.is_success(), "{}", imported.text());
    node
}

/// Returns the body of a successful response to a path with one query parameter.
async fn text(node: &Node, path: &str, name: &str, value: &str) -> String {
    let query = form_urlencoded::Serializer::new(String::new()).append_pair(name, value).finish();
    let answer = get(node, &format!("{path}?{query}")).await;
    assert!(answer.status.is_success(), "{path}?{query}: {}", answer.text());
    answer.text()
}

#[tokio::test]
async fn filters_and_identifiers_are_accepted_in_any_spelling() {
    let node = filled().await;
    for (name, value, expected) in [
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
            let text = text(&node, path, name, value).await;
            let found: Vec<_> =
                ["Alfa", "Beta", "Gamma"].into_iter().filter(|it| text.contains(it)).collect();
            assert_eq!(found.join(" "), expected, "{path} {name}={value}");
        }
    }
}

#[tokio::test]
async fn a_value_that_matches_nothing_gets_a_suggestion() {
    let node = filled().await;
    let expected = json!([{ "filter": "format", "value": "cvs", "suggestions": ["CSV"] }]);
    for query in ["format=cvs", "format=cvs&format=xlsx"] {
        let page: Value = get(&node, &format!("/api/v1/datasets?{query}")).await.json();
        assert_eq!(page["unmatched_filters"], expected, "{query}");
    }

    // Each value matches some dataset, although none matches both.
    let page: Value = get(&node, "/api/v1/datasets?format=xlsx&theme=ENVI").await.json();
    assert_eq!((&page["total"], page.get("unmatched_filters")), (&json!(0), None));
    let page = get(&node, "/search?lang=en&publisher=Aby+komun").await.text();
    assert!(page.contains("Did you mean") && page.contains("publisher=%C3%85by"), "{page}");
}

#[tokio::test]
async fn an_agency_is_found_by_its_name() {
    let node = node_with_catalogues();
    let own: Value = get(&node, &format!("/api/v1/agencies/{}", node.own)).await.json();
    let name = own["name"].as_str().unwrap();
    let total = |text: &str| serde_json::from_str::<Value>(text).unwrap()["total"].clone();
    let by_id = text(&node, "/api/v1/datasets", "agency", &node.own.to_string()).await;
    let by_name = text(&node, "/api/v1/datasets", "agency", &name.to_uppercase()).await;
    assert_eq!(total(&by_name), total(&by_id));
    let misspelt: String = form_urlencoded::byte_serialize(format!("{name}x").as_bytes()).collect();
    let refused = get(&node, &format!("/api/v1/datasets?agency={misspelt}")).await;
    assert_eq!(refused.status, 404);
    assert!(refused.text().contains(&format!("did you mean {name}?")), "{}", refused.text());
}

#[tokio::test]
async fn meta_tags_contain_no_html() {
    let node = filled().await;
    let found: Value = get(&node, "/api/v1/datasets?q=Alfa").await.json();
    let id = found["datasets"][0]["id"].as_str().unwrap();
    let page = get(&node, &format!("/dataset/{id}")).await.text();
    assert!(page.contains(r#"<meta name="description" content="Prover i sjöar">"#), "{page}");
}

#[tokio::test]
async fn a_dataset_is_published_with_names_and_a_space_in_its_url() {
    let node = empty_node();
    let body = |licence: &str| {
        let texts = json!([{ "text": "Karta", "language": "sv" }]);
        let distribution = json!([{ "access_url": "https://aby.example/bad vatten.csv" }]);
        json!({ "title": texts, "description": texts, "licence": licence, "theme": ["Miljö"],
            "distribution": distribution })
        .to_string()
    };
    let vague = body("CC BY");
    let exact = body("CC BY 4.0");
    let refused =
        send_as_operator(&node, "POST", "/api/v1/datasets", "application/json", &vague).await;
    assert!(refused.text().contains("add its version"), "{}", refused.text());
    let published =
        send_as_operator(&node, "POST", "/api/v1/datasets", "application/json", &exact).await;
    assert!(published.status.is_success(), "{}", published.text());
    let catalogue = get(&node, "/catalog.ttl").await.text();
    for part in ["licenses/by/4.0/", "ENVI", "bad%20vatten.csv"] {
        assert!(catalogue.contains(part), "{part}: {catalogue}");
    }
}

#[tokio::test]
async fn a_distant_word_is_offered_in_the_api_and_on_the_page() {
    let node = empty_node();
    let dataset = json!({"title": "Flyktingar", "description": "Mottagna per kommun"}).to_string();
    send_as_operator(&node, "POST", "/api/v1/datasets", "application/json", &dataset).await;

    let page: Value = get(&node, "/api/v1/datasets?q=mottagna+sl%C3%A4ktingar").await.json();
    assert_eq!((&page["total"], &page["corrected"]), (&json!(1), &Value::Null));
    assert_eq!(page["unmatched_words"], json!(["släktingar"]));
    assert_eq!(page["did_you_mean"], "mottagna flyktingar");
    let html = get(&node, "/search?lang=en&q=sl%C3%A4ktingar").await.text();
    assert!(html.contains("Did you mean") && html.contains("q=flyktingar"), "{html}");
}
