//! The dataset page: related resources, the responsible agency, and earlier versions.

use dela_protocol::api::{DatasetView, Relation, SearchPage};
use dela_protocol::id::EntityId;

use super::fixture::{Node, node_with_catalogues};
use super::{get, send_as_operator};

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

/// Returns an entry by its IRI, and its page.
async fn entry_and_page(node: &Node, iri: &str) -> (DatasetView, String) {
    let id = EntityId::of(&node.other, iri);
    let view: DatasetView = get(node, &format!("/api/v1/datasets/{id}")).await.json();
    let page = get(node, &format!("/dataset/{id}")).await.text();
    (view, page)
}

#[tokio::test]
async fn related_resources_are_listed_and_linked() {
    let node = node_with_catalogues();
    node.world().other_publishes(SERIES);
    let related = |view: &DatasetView| -> Vec<(Relation, String)> {
        let titles = view.related.iter().map(|one| (one.relation, one.title[0].text.clone()));
        titles.collect()
    };
    let (series, page) = entry_and_page(&node, "https://data.alvar.example/serie").await;
    let members = ["Året 2024", "Året 2025"].map(|title| (Relation::Member, title.to_owned()));
    assert_eq!(related(&series), members);
    assert!(page.contains("I serien") && page.contains("Året 2025"), "{page}");

    let (year, page) = entry_and_page(&node, "https://data.alvar.example/2024").await;
    assert_eq!(
        related(&year),
        [(Relation::Series, "Årsserien".to_owned()), (Relation::Service, "Års-API".to_owned())]
    );
    assert!(page.contains("<svg class=\"map\"") && page.contains("59,00–60,00 °N"), "{page}");

    // The service also names a dataset that does not exist, which is left out.
    let (service, _) = entry_and_page(&node, "https://data.alvar.example/tjanst").await;
    assert_eq!(related(&service), [(Relation::Served, "Året 2024".to_owned())]);
    let (_, page) = entry_and_page(&node, "https://data.alvar.example/2025").await;
    assert!(page.contains("<svg class=\"map\"") && page.contains("40,00–40,00 °N"), "{page}");
}

/// A statistical table that one agency produces and another publishes, described like real ones.
const TABLE: &str = r#"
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

#[tokio::test]
async fn a_page_shows_the_publisher_and_the_links_and_invents_nothing() {
    let node = node_with_catalogues();
    node.world().other_publishes(TABLE);
    let (_, page) = entry_and_page(&node, "https://data.alvar.example/tabell").await;
    for shown in [
        "<span>Fårverket</span>, genom <a",
        "<p>Antal får.</p><ul><li>Per län</li></ul>",
        "Datum saknas",
        "Öppna tabellen hos tabeller.example",
        "href=\"https://www.tabeller.example/far\"",
        "Egna villkor",
        ">YAML<",
        "requests.post(",
    ] {
        assert!(page.contains(shown), "{shown}: {page}");
    }
    assert!(!page.contains("relative.invalid") && !page.contains("1970-01"), "{page}");
}

#[tokio::test]
async fn earlier_versions_of_an_entry_are_listed() {
    let node = node_with_catalogues();
    node.world().other_publishes(SERIES);
    let (first, page) = entry_and_page(&node, "https://data.alvar.example/2024").await;
    assert_eq!(first.earlier, []);
    assert!(!page.contains("Tidigare versioner"));

    let changed = SERIES.replace("Året 2024", "Hela året 2024");
    node.world().other_publishes(&changed);
    let (second, page) = entry_and_page(&node, "https://data.alvar.example/2024").await;
    assert_eq!(second.earlier.len(), 1);
    assert_eq!(second.earlier[0].record, first.summary.provenance.record);
    assert!(page.contains("Tidigare versioner"), "{page}");

    // Ids, keys and epochs appear only in the folded technical section.
    let (before, rest) = page.split_once(" id=\"technical\">").unwrap();
    let (folded, after) = rest.split_once("</article>").unwrap();
    assert!(folded.contains("Myndigheten för älvar") && !page.contains("erifierad"), "{folded}");
    let old = &first.summary.provenance;
    let new = &second.summary.provenance;
    for technical in [old.record.short(), new.record.short(), new.key.clone(), "epok".to_owned()] {
        assert!(folded.contains(&technical), "{technical}: {folded}");
        assert!(!before.contains(&technical) && !after.contains(&technical), "{technical}: {page}");
    }
}

#[tokio::test]
async fn a_dataset_with_a_thousand_distributions_still_has_a_page() {
    let node = node_with_catalogues();
    let forms: Vec<String> = (0..1_000)
        .map(|n| {
            format!(
                "[ a dcat:Distribution ; dcat:accessURL <https://alvar.example/{n}> ; \
                 dcterms:description \"{}\"@sv ]",
                "lång ".repeat(20)
            )
        })
        .collect();
    let turtle = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dcterms: \
         <http://purl.org/dc/terms/> . <urn:x:many> a dcat:Dataset ; dcat:distribution {}  .",
        forms.join(", ")
    );
    node.world().other_publishes(&turtle);
    let (view, page) = entry_and_page(&node, "urn:x:many").await;
    assert_eq!(view.resource.distribution.len(), 1_000);
    assert!(page.len() < 100_000, "{}", page.len());
    assert!(page.contains("till finns i den fullständiga"), "{page}");
}

#[tokio::test]
async fn the_own_agency_comes_first_among_equally_good_hits_only() {
    let node = node_with_catalogues();
    let dataset = |name: &str, title: &str| {
        format!(
            "<https://data.example/{name}> a <http://www.w3.org/ns/dcat#Dataset> ;
               <http://purl.org/dc/terms/title> \"{title}\"@sv ."
        )
    };
    let others: Vec<String> = (0..5).map(|it| dataset(&format!("n{it}"), "Grillplatser")).collect();
    let others = others.concat() + &dataset("vindskydd", "Grillplatser vindskydd");
    node.world().other_publishes(&others);
    send_as_operator(
        &node,
        "POST",
        "/api/v1/datasets",
        "text/turtle",
        &dataset("egen", "Grillplatser"),
    )
    .await;
    for (words, first) in [("grillplatser", node.own), ("grillplatser+vindskydd", node.other)] {
        let found: SearchPage = get(&node, &format!("/api/v1/datasets?q={words}")).await.json();
        assert_eq!((found.total, found.datasets[0].agency), (7, first), "{words}");
    }
}
