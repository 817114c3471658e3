//! RDF export: the whole index in pages, single datasets, and this agency's catalogue in the
//! profiles that portals require.

use std::collections::BTreeSet;
use std::ops::Range;

use dela_catalogue::rdf::{self, Format};

use super::combined::field_of_each;
use super::fixture::{Node, empty_node, node_with_catalogues, node_without_search};
use super::requests::{expect_json, get_page, get_with_headers, request_with_headers};
use super::{Answer, assert_contains, assert_lacks, find_dataset_id, get};

const DCAT_DATASET: &str = "<http://www.w3.org/ns/dcat#dataset>";

/// Returns the URL that a page links to with a Hydra property, if any.
fn hydra_link(page: &str, property: &str) -> Option<String> {
    let wanted = format!("<http://www.w3.org/ns/hydra/core#{property}> <");
    let (_, rest) = page.split_once(&wanted)?;
    rest.split_once('>').map(|(address, _)| address.to_owned())
}

/// Returns the datasets that a page lists under the combined catalogue.
fn listed_datasets(page: &str) -> Vec<String> {
    let whole = "<http://localhost/catalog> ";
    let of_whole = page.lines().filter_map(|line| line.strip_prefix(whole));
    let lists = of_whole.filter_map(|line| line.strip_prefix(DCAT_DATASET));
    lists.map(|rest| rest.trim_end_matches(" .").trim().to_owned()).collect()
}

/// Returns the path of one of this node's URLs.
pub(super) fn path_of(address: &str) -> &str {
    address.strip_prefix("http://localhost").unwrap()
}

pub(super) fn dataset(number: usize) -> String {
    format!(
        "<urn:x:{number}> a <http://www.w3.org/ns/dcat#Dataset> ;
         <http://purl.org/dc/terms/title> \"Nummer {number}\"@sv .\n"
    )
}

/// Describes a dataset with the IRI `urn:x:{number}` for each of these numbers.
pub(super) fn numbered_datasets(numbers: Range<usize>) -> String {
    numbers.map(dataset).collect()
}

#[tokio::test]
async fn paging_returns_every_dataset_exactly_once_while_the_catalogue_changes() {
    let node = empty_node();
    node.world().other_publishes(&numbered_datasets(0..40));

    let mut seen = Vec::new();
    let mut next = Some("http://localhost/catalog.nt?limit=7&kind=dataset".to_owned());
    let mut pages = 0;
    while let Some(url) = next {
        let page = get_page(&node, path_of(&url)).await;
        seen.extend(listed_datasets(&page));
        next = hydra_link(&page, "next");
        assert_eq!(next, hydra_link(&page, "nextPage"));

        let added = dataset(100 + pages);
        let retitled = dataset(pages).replace("Nummer", "Ny");
        node.world().other_publishes(&(added + &retitled));
        pages += 1;
        assert!(pages < 20, "the pages do not end");
    }

    let distinct: BTreeSet<_> = seen.iter().collect();
    assert_eq!(distinct.len(), seen.len(), "{seen:?}");
    for number in 0..40 {
        assert!(seen.contains(&format!("<urn:x:{number}>")), "{number}: {seen:?}");
    }
}

#[tokio::test]
async fn a_page_states_its_position_in_both_hydra_vocabularies() {
    // The fixture has six entries: four datasets, a data service and a catalogue.
    let node = node_with_catalogues();
    let second_page = "/catalog.nt?limit=1&page=2";

    let page = get(&node, second_page).await.text();

    assert_contains(&page, &hydra_type_statement(second_page, "PartialCollectionView"));
    assert_contains(&page, &hydra_type_statement(second_page, "PagedCollection"));
    for (new_name, old_name) in [
        ("first", "firstPage"),
        ("previous", "previousPage"),
        ("next", "nextPage"),
        ("last", "lastPage"),
    ] {
        assert!(hydra_link(&page, new_name).is_some(), "{new_name}: {page}");
        assert_eq!(hydra_link(&page, new_name), hydra_link(&page, old_name), "{new_name}");
    }
    assert_eq!(hydra_link(&page, "first").unwrap(), "http://localhost/catalog.nt?limit=1");

    let only_page = get(&node, "/catalog.nt").await.text();
    assert_eq!(hydra_link(&only_page, "next"), None);
    assert_contains(&only_page, "totalItems> \"6\"");

    for number in 1..=6 {
        let numbered = get(&node, &format!("/catalog.nt?limit=1&page={number}")).await.text();
        assert_eq!(entry_count(&numbered), 1, "page {number}");
    }
}

fn hydra_type_statement(path: &str, class: &str) -> String {
    format!(
        "<http://localhost{path}> <http://www.w3.org/1999/02/22-rdf-syntax-ns#type> \
         <http://www.w3.org/ns/hydra/core#{class}> ."
    )
}

/// Returns how many entries of any kind a page lists under the combined catalogue.
fn entry_count(page: &str) -> usize {
    let listing = "<http://localhost/catalog> <http://www.w3.org/ns/dcat#";
    page.lines().filter(|line| line.starts_with(listing)).count()
}

#[tokio::test]
async fn a_format_is_chosen_by_extension_or_by_accept_header() {
    let node = node_with_catalogues();

    for (extension, format) in [
        ("rdf", Format::RdfXml),
        ("xml", Format::RdfXml),
        ("ttl", Format::Turtle),
        ("jsonld", Format::JsonLd),
        ("nt", Format::NTriples),
        ("nq", Format::NQuads),
        ("trig", Format::TriG),
    ] {
        let by_extension = get(&node, &format!("/catalog.{extension}")).await;
        let by_header =
            get_with_headers(&node, "/catalog", &[("accept", format.media_type())]).await;

        assert_eq!(by_extension.status, 200);
        assert!(
            by_extension.header("content-type").starts_with(format.media_type()),
            "{extension}"
        );
        let statement_count =
            |answer: &Answer| rdf::parse(&answer.body, format, None).unwrap().len();
        assert_eq!(statement_count(&by_extension), statement_count(&by_header), "{extension}");
        assert_eq!(by_header.header("vary"), "accept");
    }

    let as_image = get_with_headers(&node, "/catalog", &[("accept", "image/png")]).await;
    assert_eq!(as_image.status, 406);
}

#[tokio::test]
async fn an_export_is_not_sent_again_until_something_changes() {
    let node = node_with_catalogues();
    let one_dataset = format!("/dataset/{}.ttl", find_dataset_id(&node, "realtid").await);
    let one_agency = format!("/api/v1/agencies/{}/catalogue", node.own);

    for export in ["/catalog.rdf", "/datasets/dcat", &one_dataset, &one_agency] {
        assert_head_has_the_headers_of_get(&node, export).await;
        assert_validators_match_only_the_same_profile(&node, export).await;
    }

    let before = get(&node, "/catalog.rdf").await;
    node.world().other_publishes(&dataset(1));
    let after =
        get_with_headers(&node, "/catalog.rdf", &[("if-none-match", before.header("etag"))]).await;
    assert_eq!(after.status, 200);
}

async fn assert_head_has_the_headers_of_get(node: &Node, path: &str) {
    let whole = get(node, path).await;
    let head = request_with_headers(node, "HEAD", path, &[]).await;

    assert_eq!(head.status, 200, "{path}");
    assert!(head.body.is_empty(), "{path}");
    for name in ["etag", "content-type", "last-modified", "vary", "cache-control"] {
        assert!(!whole.header(name).is_empty(), "{path}: {name}");
        assert_eq!(head.header(name), whole.header(name), "{path}: {name}");
    }
}

async fn assert_validators_match_only_the_same_profile(node: &Node, path: &str) {
    let first = get(node, path).await;
    let tag = [("if-none-match", first.header("etag"))];
    let date = [("if-modified-since", first.header("last-modified"))];

    let by_tag = get_with_headers(node, path, &tag).await;
    assert_eq!(by_tag.status, 304, "{path}");
    assert!(by_tag.body.is_empty(), "{path}");
    assert_eq!(by_tag.header("etag"), first.header("etag"));
    assert_eq!(get_with_headers(node, path, &date).await.status, 304, "{path}");

    let other_profile = get_with_headers(node, &format!("{path}?profile=dcat-ap"), &tag).await;
    assert_eq!(other_profile.status, 200, "{path}");
}

#[tokio::test]
async fn the_list_can_be_limited_to_changes_since_a_time() {
    // All six entries of the fixture were signed at 2026-01-01T08:00:00Z.
    let node = node_with_catalogues();

    for (since, entries) in [
        ("2026-01-01", "6"),
        ("2026-01-01T08:00:00Z", "6"),
        ("2026-01-01T08:00:00.001Z", "0"),
        ("2030-01-01", "0"),
    ] {
        let page = get(&node, &format!("/catalog.nt?modified_since={since}")).await.text();
        assert!(page.contains(&format!("totalItems> \"{entries}\"")), "{since}: {page}");
    }

    assert_eq!(get(&node, "/catalog?modified_since=nyss").await.status, 400);
}

#[tokio::test]
async fn the_pages_are_refused_while_the_index_is_incomplete() {
    let node = node_without_search(1_100);
    let answer = get(&node, "/catalog.rdf").await;
    assert_eq!(answer.status, 503);
    assert!(!answer.header("retry-after").is_empty());
}

#[tokio::test]
async fn formats_are_vocabulary_terms_in_the_european_profile() {
    let node = node_with_catalogues();
    let export = format!("/dataset/{}.nt", find_dataset_id(&node, "realtid").await);

    let as_published = get(&node, &export).await.text();
    assert_contains(&as_published, "/format> \"text/csv\"");

    let european = get(&node, &format!("{export}?profile=dcat-ap")).await.text();
    assert_contains(&european, "authority/file-type/CSV>");
    assert_contains(&european, "assignments/media-types/text/csv>");
    assert_lacks(&european, "\"text/csv\"");

    let unknown_profile = get(&node, &format!("{export}?profile=marc21")).await;
    assert_eq!(unknown_profile.status, 400);
    assert_contains(&unknown_profile.text(), "dcat-ap-se, dcat-ap");
}

#[tokio::test]
async fn links_use_the_host_name_of_the_request() {
    let node = node_with_catalogues();

    let page =
        get_with_headers(&node, "/catalog.nt?limit=1", &[("host", "data.example.org")]).await;

    let next = hydra_link(&page.text(), "next").unwrap();
    assert!(next.starts_with("http://data.example.org/catalog.nt?limit=1&page=2&after="), "{next}");
}

#[tokio::test]
async fn a_crawler_gets_from_robots_txt_to_the_page_of_every_entry() {
    // The fixture has six entries, all signed at 2026-01-01T08:00:00Z.
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "realtid").await;

    let robots = get(&node, "/robots.txt").await.text();
    assert_contains(&robots, "\nSitemap: http://localhost/sitemap.xml\n");

    let index = get(&node, "/sitemap.xml").await;
    assert!(index.header("content-type").starts_with("application/xml"));
    assert_contains(&index.text(), "<loc>http://localhost/sitemap/0.xml</loc>");

    let sitemap = get(&node, "/sitemap/0.xml").await.text();
    let entry = format!("<loc>http://localhost/dataset/{id}</loc><lastmod>2026-01-01T08:00:00Z<");
    assert_contains(&sitemap, &entry);
    assert_eq!(sitemap.matches("/dataset/").count(), 6, "{sitemap}");
    assert_eq!(get(&node, "/sitemap/1.xml").await.status, 404);
}

#[tokio::test]
async fn the_sitemap_is_refused_while_the_index_is_incomplete() {
    let node = node_without_search(1_100);
    assert_eq!(get(&node, "/sitemap.xml").await.status, 503);
}

#[tokio::test]
async fn pages_offer_their_content_in_machine_readable_form() {
    let node = node_with_catalogues();

    let search_page = get(&node, "/search?q=luft&theme=ENVI").await.text();
    assert_contains(&search_page, "href=\"/catalog.ttl?q=luft&amp;theme=ENVI\"");
    assert_contains(&search_page, "type=\"application/trig\" href=\"/feed\"");

    // The page embeds JSON-LD about this dataset, which has a CSV file of 1,234,567 bytes.
    let id = find_dataset_id(&node, "realtid").await;
    let dataset_page = get(&node, &format!("/dataset/{id}")).await.text();
    assert_contains(&dataset_page, r#""sameAs":"#);
    assert_contains(&dataset_page, r#""encodingFormat":"text/csv""#);
    assert_contains(&dataset_page, r#""contentSize":"1234567 B""#);
}

/// Returns the IRI and the `dct:identifier` of each entry of an export that has one.
async fn identifiers_in(node: &Node, export: &str) -> Vec<(String, String)> {
    let triples = get(node, export).await.text();
    let property = "> <http://purl.org/dc/terms/identifier> \"";
    let pairs = triples.lines().filter_map(|line| line.split_once(property));
    pairs.map(|(iri, identifier)| (iri[1..].to_owned(), identifier.replace("\" .", ""))).collect()
}

#[tokio::test]
async fn the_combined_european_export_replaces_colliding_identifiers_by_iris() {
    let node = node_with_catalogues();
    node.world().other_publishes(
        r#"<https://data.alvar.example/floden> a <http://www.w3.org/ns/dcat#Dataset> ;
             <http://purl.org/dc/terms/identifier> "1" .
           <https://data.alvar.example/floden-2> a <http://www.w3.org/ns/dcat#Dataset> ;
             <http://purl.org/dc/terms/identifier> "1" ."#,
    );

    let published = identifiers_in(&node, "/catalog.nt").await;
    assert_eq!(published.len(), 2);
    assert!(published.iter().all(|(_, identifier)| identifier == "1"));

    let european = identifiers_in(&node, "/catalog.nt?profile=dcat-ap").await;
    assert_eq!(european.len(), 6, "every dataset and service has one: {european:?}");
    assert!(european.iter().all(|(iri, identifier)| iri == identifier), "{european:?}");

    let of_one_agency =
        format!("/api/v1/agencies/{}/catalogue?format=n-triples&profile=dcat-ap", node.other);
    assert_eq!(identifiers_in(&node, &of_one_agency).await, published);
}

#[tokio::test]
async fn a_data_json_has_the_own_datasets() {
    let node = node_with_catalogues();

    let answer = get(&node, "/data.json").await;

    let datasets = &expect_json(&answer)["dataset"];
    let own = ["https://data.sjovik.example/bad", "https://data.sjovik.example/luft"];
    assert_eq!(field_of_each(datasets, "identifier"), own);
    assert_eq!(datasets[1]["contactPoint"]["hasEmail"], "mailto:miljo@sjovik.example");
    assert_eq!(datasets[1]["distribution"][0]["mediaType"], "text/csv");

    let again =
        get_with_headers(&node, "/data.json", &[("if-none-match", answer.header("etag"))]).await;
    assert_eq!(again.status, 304);
}
