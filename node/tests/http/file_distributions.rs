//! Uploaded files count as distributions, and new editions count as changes, in search, statistics,
//! reports, exports and feeds.

use dela_catalogue::calendar::Day;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{
    DatasetQuality, DatasetView, EditionReport, HealthPart, HealthReport, IndicatorOutcome,
    InsightReport, SearchPage,
};
use dela_protocol::dcat::Text;
use dela_protocol::edition::{DataFile, Edition, Editions, TableOutline};
use dela_protocol::id::{EntityId, FileId, Sha256};
use dela_protocol::note::{Note, NoteKind};
use dela_protocol::time::Timestamp;
use serde_json::Value;

use super::fixture::{Node, empty_node};
use super::share::{Browser, bicycle_dataset_form, hidden_field};
use super::{get, send_as_operator};

const SAMPLES: &str = "Badplats;E. coli\nÅviken;15\nAlsjön;20\n";
const CORRECTED: &str = "Badplats;E. coli\nÅviken;15\nAlsjön;2000\n";
const PC_AXIS: &str = "MATRIX=\"X\";\nTITLE=\"Prov\";\nCONTENTS=\"Antal\";\nSTUB=\"Ort\";\n\
    VALUES(\"Ort\")=\"Aby\",\"Beby\";\nDATA=\n1 2;\n";

const LINK: &str = "https://data.sjovik.example/prover.csv";
/// The name of the file that is read from [`LINK`].
const LINKED_NAME: &str = "data.sjovik.example_prover.csv";

pub(super) fn dataset_turtle(name: &str, properties: &str) -> String {
    format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> .
         <https://data.sjovik.example/{name}> a dcat:Dataset ; dct:title \"{name}\"@sv ;
           dct:description \"Mätvärden.\"@sv ; {properties} ."
    )
}

/// Publishes a dataset and returns its id.
pub(super) async fn publish_dataset(node: &Node, name: &str, properties: &str) -> String {
    let turtle = dataset_turtle(name, properties);
    let answer = send_as_operator(node, "POST", "/api/v1/datasets", "text/turtle", &turtle).await;
    assert!(answer.status.is_success(), "{}", answer.text());
    EntityId::of(&node.own, &format!("https://data.sjovik.example/{name}")).to_string()
}

/// Publishes a dataset from 2024 without distributions.
pub(super) async fn publish_empty_dataset(node: &Node, name: &str) -> String {
    publish_dataset(node, name, "dct:modified \"2024-05-06\"").await
}

/// Uploads a file, and returns the time of the edition.
pub(super) async fn upload_file(
    node: &Node,
    id: &str,
    name: &str,
    media_type: &str,
    content: &str,
) -> Timestamp {
    let path = format!("/api/v1/datasets/{id}/files?name={name}");
    let answer = send_as_operator(node, "POST", &path, media_type, content).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    answer.json::<EditionReport>().edition.issued_at
}

async fn search(node: &Node, query: &str) -> SearchPage {
    get(node, &format!("/api/v1/datasets?{query}")).await.json()
}

async fn titles(node: &Node, query: &str) -> Vec<String> {
    search(node, query).await.datasets.iter().map(|hit| hit.title[0].text.clone()).collect()
}

fn counts<'a>(page: &'a SearchPage, name: &str) -> Vec<(&'a str, u64)> {
    let facet = page.facets.iter().find(|facet| facet.name == name).unwrap();
    facet.values.iter().map(|one| (one.value.as_str(), one.count)).collect()
}

async fn ckan(node: &Node, action: &str) -> Value {
    let answer = get(node, &format!("/api/3/action/{action}")).await;
    assert_eq!(answer.status, 200, "{action}: {}", answer.text());
    answer.json::<Value>()["result"].take()
}

/// Starts a node with an uploaded table, an uploaded document and a dataset with an API.
async fn mixed_node() -> Node {
    let node = empty_node();
    let table = publish_empty_dataset(&node, "prover").await;
    // Browsers on Windows send CSV files with this media type.
    upload_file(&node, &table, "prover.csv", "application/vnd.ms-excel", SAMPLES).await;
    let document = publish_empty_dataset(&node, "rapport").await;
    upload_file(&node, &document, "rapport.pdf", "application/pdf", "%PDF-1.7\n\0\u{1}\u{2}").await;
    let service = "dcat:distribution [ dcat:accessURL <https://sjovik.example/karta> ; \
        dct:format \"WMS\" ]";
    publish_dataset(&node, "karta", service).await;
    node
}

#[tokio::test]
async fn an_uploaded_file_has_a_format_in_hits_facets_and_filters_until_it_is_removed() {
    let node = mixed_node().await;
    assert_eq!(counts(&search(&node, "").await, "format"), [("CSV", 1), ("PDF", 1), ("WMS", 1)]);
    let found = search(&node, "format=CSV").await;
    assert_eq!((found.total, &found.datasets[0].formats), (1, &vec!["CSV".to_owned()]));
    assert_eq!(ckan(&node, "package_search?fq=res_format:PDF").await["count"], 1);
    assert_eq!(search(&node, "address=file").await.total, 0, "a placeholder URL is not indexed");

    let id = found.datasets[0].id;
    let view: DatasetView = get(&node, &format!("/api/v1/datasets/{id}")).await.json();
    assert!(view.resource.distribution.is_empty(), "the description stays as published");

    let path = format!("/api/v1/datasets/{id}/files?name=prover.csv");
    assert_eq!(send_as_operator(&node, "DELETE", &path, "", "").await.status, 204);
    assert_eq!(search(&node, "format=CSV").await.total, 0);
    assert_eq!(search(&node, "has_table=true").await.total, 0);
}

#[tokio::test]
async fn the_table_filter_is_independent_of_the_other_filters() {
    let node = mixed_node().await;
    let all = search(&node, "").await;
    assert_eq!(counts(&all, "has_table"), [("true", 1)]);
    assert_eq!(counts(&all, "api"), [("true", 1)]);
    assert_eq!(titles(&node, "api=true").await, ["karta"]);
    for query in ["has_table=true", "has_table=true&q=m%C3%A4tv%C3%A4rden"] {
        assert_eq!(titles(&node, query).await, ["prover"], "{query}");
        let found = search(&node, query).await;
        assert_eq!(counts(&found, "format"), [("CSV", 1)], "{query}");
        assert!(counts(&found, "api").is_empty(), "{query}");
    }
    assert_eq!(search(&node, "has_table=true&api=true").await.total, 0);
    assert!(counts(&search(&node, "format=PDF").await, "has_table").is_empty());
    for query in ["has_table=false", "api=table"] {
        assert_eq!(get(&node, &format!("/api/v1/datasets?{query}")).await.status, 400, "{query}");
    }

    let feed = get(&node, "/feeds/search.atom?has_table=true").await.text();
    assert_eq!(feed.matches("<entry").count(), 1, "{feed}");
    assert!(feed.contains("<title>Har tabell – Dela</title>"), "{feed}");
    let csv = get(&node, "/api/v1/datasets.csv?has_table=true").await.text();
    assert_eq!(csv.lines().count(), 2, "{csv}");
}

#[tokio::test]
async fn the_search_page_marks_tables_and_offers_the_filter() {
    let node = mixed_node().await;
    let page = get(&node, "/search?lang=en").await.text();
    assert_eq!(page.matches("<strong>Table</strong>").count(), 1, "{page}");
    assert!(page.contains("<span class=\"tag\">PDF</span>"), "{page}");
    assert!(page.contains("href=\"/search?lang=en&amp;has_table=true\""), "{page}");

    let page = get(&node, "/search?lang=en&has_table=true").await.text();
    assert_eq!(page.matches("<article class=\"hit\">").count(), 1, "{page}");
    assert!(page.contains("Table: <strong>Has a table</strong>"), "{page}");
    assert!(page.contains("name=\"has_table\" value=\"true\""), "a new search keeps it: {page}");
}

#[tokio::test]
async fn an_uploaded_table_is_machine_readable_in_scores_statistics_and_the_annual_report() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "folk").await;
    let report = format!("/agency/{}?lang=sv", node.own);
    let advice = "Publicera uppgifterna som tabeller";
    assert!(get(&node, &report).await.text().contains(advice));

    upload_file(&node, &id, "folk.px", "application/octet-stream", PC_AXIS).await;
    let quality: DatasetQuality =
        get(&node, &format!("/api/v1/datasets/{id}/quality")).await.json();
    for name in ["download_url", "format", "media_type", "machine_readable", "non_proprietary"] {
        let indicator = quality.indicators.iter().find(|one| one.name == name).unwrap();
        assert_eq!(indicator.outcome, IndicatorOutcome::Met, "{name}");
    }
    let insight: InsightReport = get(&node, "/api/v1/insight").await.json();
    assert_eq!(
        (insight.distributions, insight.machine_readable, insight.without_format),
        (1, 1, 0)
    );
    assert_eq!(insight.formats.values[0].value, "PC-Axis");
    assert!(!get(&node, &report).await.text().contains(advice));
}

#[tokio::test]
async fn the_review_does_not_ask_for_the_url_or_format_of_an_attached_file() {
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;
    let mut fields = bicycle_dataset_form();
    // The fields that begin with `d0.` describe a link to the data.
    fields.retain(|(name, _)| !name.starts_with("d0."));
    let without = browser.post("/share/dataset/check?lang=en", &fields).await.text();
    // Advice about the URL or the format links to the section `#where`.
    assert!(without.contains("#where"), "{without}");

    let sent = browser.begin_with_file("", "prover.csv", SAMPLES).await;
    let draft = hidden_field(&browser.follow(&sent).await.text(), "draft");
    fields.push(("draft", &draft));
    let with = browser.post("/share/dataset/check?lang=en", &fields).await.text();
    assert!(with.contains("class=\"score\"") && !with.contains("#where"), "{with}");
}

#[tokio::test]
async fn exports_list_an_uploaded_file_and_count_the_copy_of_a_link_once() {
    let node = empty_node();
    let link = format!("dcat:distribution [ dcat:accessURL <{LINK}> ; dct:format \"CSV\" ]");
    let id = publish_dataset(&node, "prover", &link).await;
    upload_file(&node, &id, LINKED_NAME, "text/csv", SAMPLES).await;
    upload_file(&node, &id, "folk.px", "application/octet-stream", PC_AXIS).await;

    let insight: InsightReport = get(&node, "/api/v1/insight").await.json();
    assert_eq!(insight.distributions, 2);
    let csv = get(&node, "/api/v1/datasets.csv").await.text();
    assert!(csv.contains(&format!(",CSV; PC-Axis,2,{LINK} http")), "{csv}");
    assert!(csv.trim_end().ends_with(&format!("/dataset/{id}/file/folk.px,")), "{csv}");

    let package = ckan(&node, &format!("package_show?id={id}")).await;
    let resources = package["resources"].as_array().unwrap();
    let formats: Vec<_> = resources.iter().map(|one| &one["format"]).collect();
    assert_eq!(formats, ["CSV", "PC-Axis"]);
    assert_eq!(resources[0]["url"], LINK);
    assert!(resources.iter().all(|one| one["datastore_active"] == true), "{package}");
    let rows = format!("datastore_search?resource_id={}", resources[0]["id"].as_str().unwrap());
    assert_eq!(ckan(&node, &rows).await["records"][0]["Badplats"], "Åviken");
}

#[tokio::test]
async fn rdf_and_data_json_state_the_format_of_an_uploaded_file() {
    let node = mixed_node().await;
    let id = publish_empty_dataset(&node, "folk").await;
    upload_file(&node, &id, "folk.px", "application/octet-stream", PC_AXIS).await;
    let media_type = "<https://www.iana.org/assignments/media-types/text/csv>";
    let file_type = "<http://publications.europa.eu/resource/authority/file-type/CSV>";
    for (path, csv) in [
        ("/datasets/dcat?format=n-triples", "\"text/csv\""),
        ("/catalog.nt", "\"text/csv\""),
        ("/catalog.nt?profile=dcat-ap", file_type),
    ] {
        let text = get(&node, path).await.text();
        for triple in [
            format!("/prover.csv> <http://purl.org/dc/terms/format> {csv} ."),
            format!("/prover.csv> <http://www.w3.org/ns/dcat#mediaType> {media_type} ."),
            "/prover.csv> <http://purl.org/dc/terms/modified> ".to_owned(),
            "/folk.px> <http://purl.org/dc/terms/format> ".to_owned(),
        ] {
            assert!(text.contains(&triple), "{path} lacks {triple}: {text}");
        }
    }
    let catalogue: Value = get(&node, "/data.json").await.json();
    let datasets = catalogue["dataset"].as_array().unwrap();
    for (title, format) in [("prover", "CSV"), ("rapport", "PDF"), ("folk", "PC-Axis")] {
        let dataset = datasets.iter().find(|one| one["title"] == title).unwrap();
        assert_eq!(dataset["distribution"][0]["format"], format, "{dataset}");
    }
}

#[tokio::test]
async fn the_review_of_a_document_advises_another_format_instead_of_a_field() {
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;
    let mut fields = bicycle_dataset_form();
    fields.retain(|(name, _)| !name.starts_with("d0."));
    let sent = browser.begin_with_file("", "rapport.pdf", "%PDF-1.7\n\0\u{1}\u{2}").await;
    let draft = hidden_field(&browser.follow(&sent).await.text(), "draft");
    fields.push(("draft", &draft));
    let advice = browser.post("/share/dataset/check?lang=en", &fields).await.text();
    assert!(advice.contains("Also share the data in an open format"), "{advice}");
    assert!(!advice.contains("#where"), "{advice}");
}

#[tokio::test]
async fn the_sitemap_follows_editions_and_the_ldes_feed_only_descriptions() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "prover").await;
    for content in [SAMPLES, CORRECTED] {
        let before = get(&node, "/sitemap/0.xml").await;
        let at = upload_file(&node, &id, "prover.csv", "text/csv", content).await;
        let after = get(&node, "/sitemap/0.xml").await;
        let entry = format!("/dataset/{id}</loc><lastmod>{at}</lastmod>");
        assert!(after.text().contains(&entry), "{}", after.text());
        assert_ne!(before.header("etag"), after.header("etag"));
    }

    // The root links to the stretch `{log}.s0`, and the first page is `{log}.p0`.
    let root = get(&node, "/feed").await.text();
    let (log, _) = root.split_once(".s0>").unwrap();
    let (_, log) = log.rsplit_once('/').unwrap();
    let page = get(&node, &format!("/feed/{log}.p0")).await.text();
    assert!(page.contains("sjovik.example/prover>") && page.contains("Create"), "{page}");
    assert!(!page.contains("prover.csv") && !page.contains("Update"), "{page}");
}

#[tokio::test]
async fn the_start_page_distinguishes_a_new_edition_from_other_changes() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "prover").await;
    upload_file(&node, &id, "prover.csv", "text/csv", SAMPLES).await;
    let start = get(&node, "/?lang=en").await.text();
    assert!(start.contains("has updated") && !start.contains("new edition"), "{start}");

    upload_file(&node, &id, "prover.csv", "text/csv", CORRECTED).await;
    let start = get(&node, "/?lang=en").await.text();
    assert!(start.contains("has published a new edition of <a"), "{start}");
    assert!(get(&node, "/?lang=sv").await.text().contains("en ny utgåva av <a"));
}

#[tokio::test]
async fn the_ckan_id_of_a_file_still_resolves_when_it_is_listed_as_its_link() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "prover").await;
    upload_file(&node, &id, LINKED_NAME, "text/csv", SAMPLES).await;
    let package = ckan(&node, &format!("package_show?id={id}")).await;
    let of_file = package["resources"][0]["id"].as_str().unwrap();

    publish_dataset(&node, "prover", &format!("dcat:distribution [ dcat:accessURL <{LINK}> ]"))
        .await;
    assert_eq!(ckan(&node, &format!("package_show?id={id}")).await["num_resources"], 1);
    assert_eq!(ckan(&node, &format!("resource_show?id={of_file}")).await["url"], LINK);
    assert_eq!(ckan(&node, &format!("datastore_search?resource_id={of_file}")).await["total"], 2);
}

#[tokio::test]
async fn the_signed_files_of_a_restricted_dataset_do_not_count() {
    let node = empty_node();
    let dataset = EntityId::of(&node.other, "https://data.sjovik.example/hemlig");
    let edition = Edition {
        file: FileId::from_bytes([1; 32]),
        sha256: Sha256::from_bytes([1; 32]),
        bytes: 12,
        media_type: "text/csv".to_owned(),
        issued_at: Timestamp::parse_rfc3339("2026-02-01T08:00:00Z").unwrap(),
        tables: vec![TableOutline::default()],
    };
    let files = vec![DataFile { name: "a.csv".to_owned(), editions: vec![edition] }];
    node.world().publish(false, &[Editions { dataset, files }.statement()]);
    for (access, count, modified) in
        [("PUBLIC", 1, "2026-02-01T08:00:00Z"), ("NON_PUBLIC", 0, "2024-05-06")]
    {
        let properties = format!("dct:modified \"2024-05-06\" ; dct:accessRights \"{access}\"");
        node.world().other_publishes(&dataset_turtle("hemlig", &properties));
        assert_eq!(search(&node, "has_table=true").await.total, count, "{access}");
        assert_eq!(search(&node, "format=CSV").await.total, count, "{access}");
        assert_eq!(search(&node, "").await.datasets[0].modified, modified);
        let insight: InsightReport = get(&node, "/api/v1/insight").await.json();
        assert_eq!(insight.distributions, count, "{access}");
    }
}

#[tokio::test]
async fn a_new_edition_moves_the_date_of_change_and_shows_on_the_start_page() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "prover").await;
    publish_dataset(&node, "nyare", "dct:modified \"2025-05-06\"").await;
    assert_eq!(titles(&node, "sort=modified").await, ["nyare", "prover"]);
    assert!(!get(&node, "/?lang=en").await.text().contains("New in the last week"));

    upload_file(&node, &id, "prover.csv", "text/csv", SAMPLES).await;
    let at = upload_file(&node, &id, "prover.csv", "text/csv", CORRECTED).await;
    assert_eq!(titles(&node, "sort=modified").await, ["prover", "nyare"]);
    assert_eq!(search(&node, "q=prover").await.datasets[0].modified, at.to_string());
    let view: DatasetView = get(&node, &format!("/api/v1/datasets/{id}")).await.json();
    assert_eq!(view.summary.modified, at.to_string());
    assert_eq!(view.resource.modified.as_deref(), Some("2024-05-06"));
    let start = get(&node, "/?lang=en").await.text();
    assert!(start.contains("New in the last week") && start.contains(&id), "{start}");

    let changed = ckan(&node, "package_search?fq=metadata_modified:%5BNOW-1DAY+TO+*%5D").await;
    assert_eq!(changed["count"], 1);
    let stated = changed["results"][0]["metadata_modified"].as_str().unwrap();
    assert_eq!(Timestamp::parse_rfc3339(&format!("{stated}Z")), Some(at));
}

#[tokio::test]
async fn feeds_announce_a_new_file_and_a_new_edition() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "prover").await;
    publish_empty_dataset(&node, "annat").await;
    let path = "/feeds/dataset.atom?lang=en";
    let before = get(&node, path).await;
    assert!(!before.text().contains("New "), "{}", before.text());

    let at = upload_file(&node, &id, "prover.csv", "text/csv", SAMPLES).await;
    let added = get(&node, path).await;
    let notice = format!("New file: prover.csv ({}). Mätvärden.", Day::of(at));
    assert!(added.text().contains(&notice), "{}", added.text());

    let at = upload_file(&node, &id, "prover.csv", "text/csv", CORRECTED).await;
    let replaced = get(&node, path).await;
    let feed = replaced.text();
    let first = feed.split("<entry").nth(1).unwrap();
    let notice = format!("New edition of prover.csv ({}). Mätvärden.", Day::of(at));
    assert!(first.contains(&notice), "{feed}");
    assert!(first.contains(&format!("<updated>{}", Day::of(at))), "{feed}");
    assert_ne!(before.header("etag"), added.header("etag"));
    assert_ne!(added.header("etag"), replaced.header("etag"));
    let swedish = get(&node, "/feeds/search.atom?q=prover").await.text();
    assert!(swedish.contains("Ny utgåva av prover.csv"), "{swedish}");
}

#[tokio::test]
async fn the_annual_report_and_the_health_report_count_every_unanswered_question() {
    let node = empty_node();
    publish_empty_dataset(&node, "prover").await;
    let note = |name: String, kind, about: String| {
        let text = vec![Text { text: name.clone(), language: None }];
        let note = Note::new(format!("urn:dela:note:{name}"), kind);
        Note { title: text.clone(), text, about: vec![about], ..note }.statement().unwrap()
    };
    let assert_waiting = async |count: usize| {
        let report = get(&node, &format!("/agency/{}?lang=sv", node.own)).await.text();
        assert!(report.contains(&format!("Väntar: {count}.")), "{report}");
        let health: HealthReport =
            send_as_operator(&node, "GET", "/api/v1/health", "", "").await.json();
        let part = health.parts.iter().find(|one| one.part == HealthPart::Questions).unwrap();
        assert!(part.message.contains(&format!("reply: {count}.")), "{}", part.message);
    };

    let question = |n| note(format!("q{n}"), NoteKind::Question, profile_iri(&node.own));
    let questions: Vec<_> = (0..60).map(question).collect();
    node.world().publish(false, &questions);
    assert_waiting(60).await;

    let answer = note("a".to_owned(), NoteKind::Answer, "urn:dela:note:q7".to_owned());
    node.world().publish(true, &[answer]);
    assert_waiting(59).await;
}
