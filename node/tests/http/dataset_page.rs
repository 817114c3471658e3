//! The dataset page: related resources, the responsible agency, and earlier versions.

use dela_protocol::api::DatasetView;
use dela_protocol::api::Relation::{self, Member, Series, Served, Service};
use dela_protocol::id::EntityId;

use super::fixture::{Node, node_with_catalogues};
use super::requests::assert_contains_all;
use super::{assert_contains, assert_lacks, get, post_dataset, search_datasets};

const SERIES: &str = r#"
@prefix dcat: <http://www.w3.org/ns/dcat#> .
@prefix dcterms: <http://purl.org/dc/terms/> .
<https://data.alvar.example/serie> a dcat:DatasetSeries ; dcterms:title "Årsserien"@sv .
<https://data.alvar.example/2024> a dcat:Dataset ; dcterms:title "Året 2024"@sv ;
  dcat:inSeries <https://data.alvar.example/serie> ;
  dcterms:spatial [ a dcterms:Location ; dcat:bbox "POLYGON((17 59, 18.5 60, 17 60, 17 59))" ] .
<https://data.alvar.example/2025> a dcat:Dataset ; dcterms:title "Året 2025"@sv ;
  dcat:inSeries <https://data.alvar.example/serie> ;
  dcterms:spatial [ a dcterms:Location ; dcat:centroid "POINT(-70 40)" ] .
<https://data.alvar.example/tjanst> a dcat:DataService ; dcterms:title "Års-API"@sv ;
  dcat:endpointURL <https://alvar.example/ar> ;
  dcat:servesDataset <https://data.alvar.example/2024>, <https://data.alvar.example/borta> .
"#;

/// Returns an entry of the other agency, as the API gives it.
async fn view_of(node: &Node, iri: &str) -> DatasetView {
    get(node, &format!("/api/v1/datasets/{}", EntityId::of(&node.other, iri))).await.json()
}

/// Returns the page of an entry of the other agency.
async fn page_of(node: &Node, iri: &str) -> String {
    get(node, &format!("/dataset/{}", EntityId::of(&node.other, iri))).await.text()
}

fn related_titles(view: &DatasetView) -> Vec<(Relation, &str)> {
    view.related.iter().map(|related| (related.relation, &*related.title[0].text)).collect()
}

#[tokio::test]
async fn an_entry_shows_its_related_entries_and_its_area() {
    // The series "Årsserien" has two years. "Års-API" serves 2024, and a dataset that does not exist.
    let node = node_with_catalogues();
    node.world().other_publishes(SERIES);

    let series = view_of(&node, "https://data.alvar.example/serie").await;
    let year = view_of(&node, "https://data.alvar.example/2024").await;
    let service = view_of(&node, "https://data.alvar.example/tjanst").await;
    assert_eq!(related_titles(&series), [(Member, "Året 2024"), (Member, "Året 2025")]);
    assert_eq!(related_titles(&year), [(Series, "Årsserien"), (Service, "Års-API")]);
    assert_eq!(related_titles(&service), [(Served, "Året 2024")]);

    let series_page = page_of(&node, "https://data.alvar.example/serie").await;
    assert_contains_all(&series_page, &["I serien", "Året 2025"]);

    // The area of 2024 spans 59 to 60 °N, and that of 2025 is a point at 40 °N.
    let page_with_box = page_of(&node, "https://data.alvar.example/2024").await;
    let page_with_point = page_of(&node, "https://data.alvar.example/2025").await;
    assert_contains_all(&page_with_box, &["<svg class=\"map\"", "59,00–60,00 °N"]);
    assert_contains_all(&page_with_point, &["<svg class=\"map\"", "40,00–40,00 °N"]);
}

#[tokio::test]
async fn an_untidy_description_gets_a_tidy_page() {
    // One agency produces this statistical table, and another publishes it.
    let untidy = r#"
        @prefix dcat: <http://www.w3.org/ns/dcat#> .
        @prefix dcterms: <http://purl.org/dc/terms/> .
        @prefix foaf: <http://xmlns.com/foaf/0.1/> .
        <https://data.alvar.example/tabell> a dcat:Dataset ; dcterms:title "Får och lamm"@sv ;
          dcterms:description "<p style='color:red'>Antal&nbsp;får.</p><ul><li>Per län</li></ul>"@sv ;
          dcterms:modified "1970-01-01T00:00:00Z" ;
          dcterms:publisher [ a foaf:Organization ; foaf:name "Fårverket"@sv ] ;
          dcat:landingPage <www.tabeller.example/far> ;
          dcat:distribution [ a dcat:Distribution ; dcterms:title "Metadata (sv)"@sv ;
            dcat:accessURL <https://api.tabeller.example/v1/doris/sv/ssd/far> ;
            dcterms:format <application/x.yaml> ; dcterms:license <https://tabeller.example/villkor> ] .
    "#;
    let node = node_with_catalogues();
    node.world().other_publishes(untidy);

    let page = page_of(&node, "https://data.alvar.example/tabell").await;

    assert_contains(&page, "<p>Antal får.</p><ul><li>Per län</li></ul>");
    assert_contains(&page, "Datum saknas");
    assert_lacks(&page, "1970-01");
    assert_contains(&page, "<span>Fårverket</span>, genom <a");
    assert_contains(&page, "href=\"https://www.tabeller.example/far\"");
    assert_lacks(&page, "relative.invalid");
    assert_contains_all(&page, &["Öppna tabellen hos tabeller.example", "requests.post("]);
    assert_contains_all(&page, &[">YAML<", "Egna villkor"]);
}

#[tokio::test]
async fn earlier_versions_of_an_entry_are_listed() {
    let node = node_with_catalogues();
    let iri = "https://data.alvar.example/2024";
    node.world().other_publishes(SERIES);
    let first = view_of(&node, iri).await;
    assert_eq!(first.earlier, []);
    assert_lacks(&page_of(&node, iri).await, "Tidigare versioner");

    node.world().other_publishes(&SERIES.replace("Året 2024", "Hela året 2024"));

    let second = view_of(&node, iri).await;
    assert_eq!(second.earlier.len(), 1);
    assert_eq!(second.earlier[0].record, first.summary.provenance.record);
    let page = page_of(&node, iri).await;
    assert_contains(&page, "Tidigare versioner");
    assert_ids_appear_only_in_the_technical_section(&page, &first, &second);
}

fn assert_ids_appear_only_in_the_technical_section(
    page: &str,
    old: &DatasetView,
    new: &DatasetView,
) {
    let (before, rest) = page.split_once(" id=\"technical\">").unwrap();
    let (section, after) = rest.split_once("</article>").unwrap();
    assert_contains(section, "Myndigheten för älvar");
    assert_lacks(page, "erifierad");

    let old = &old.summary.provenance;
    let new = &new.summary.provenance;
    for technical in [old.record.short(), new.record.short(), new.key.clone(), "epok".to_owned()] {
        assert_contains(section, &technical);
        assert_lacks(before, &technical);
        assert_lacks(after, &technical);
    }
}

fn dataset_with_distributions(iri: &str, count: usize) -> String {
    let description = "lång ".repeat(20);
    let distribution = |n| {
        format!(
            "[ a dcat:Distribution ; dcat:accessURL <https://alvar.example/{n}> ; \
             dcterms:description \"{description}\"@sv ]"
        )
    };
    let distributions: Vec<String> = (0..count).map(distribution).collect();
    format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dcterms: \
         <http://purl.org/dc/terms/> . <{iri}> a dcat:Dataset ; dcat:distribution {} .",
        distributions.join(", ")
    )
}

#[tokio::test]
async fn a_dataset_with_a_thousand_distributions_still_has_a_short_page() {
    let node = node_with_catalogues();
    node.world().other_publishes(&dataset_with_distributions("urn:x:many", 1_000));

    let view = view_of(&node, "urn:x:many").await;
    let page = page_of(&node, "urn:x:many").await;

    assert_eq!(view.resource.distribution.len(), 1_000);
    assert!(page.len() < 100_000, "{}", page.len());
    assert_contains(&page, "till finns i den fullständiga");
}

fn titled_dataset(name: &str, title: &str) -> String {
    format!(
        "<https://data.example/{name}> a <http://www.w3.org/ns/dcat#Dataset> ;
           <http://purl.org/dc/terms/title> \"{title}\"@sv ."
    )
}

#[tokio::test]
async fn the_own_agency_comes_first_among_equally_good_hits_only() {
    let node = node_with_catalogues();
    let five_alike: String =
        (0..5).map(|n| titled_dataset(&format!("n{n}"), "Grillplatser")).collect();
    let with_shelter = titled_dataset("vindskydd", "Grillplatser vindskydd");
    node.world().other_publishes(&(five_alike + &with_shelter));
    post_dataset(&node, "text/turtle", &titled_dataset("egen", "Grillplatser")).await;

    let tied = search_datasets(&node, "q=grillplatser").await;
    assert_eq!(tied.total, 7);
    assert_eq!(tied.datasets[0].agency, node.own);

    let with_best_hit = search_datasets(&node, "q=grillplatser+vindskydd").await;
    assert_eq!(with_best_hit.total, 7);
    assert_eq!(with_best_hit.datasets[0].agency, node.other);
}
