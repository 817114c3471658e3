//! Uploaded files count as distributions, and new editions count as changes, in search, statistics,
//! reports, exports and feeds.

use dela_catalogue::calendar::Day;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{
    DatasetView, EditionReport, HealthPart, HealthReport, IndicatorOutcome, InsightReport,
    SearchPage,
};
use dela_protocol::dcat::Text;
use dela_protocol::edition::{DataFile, Edition, Editions, TableOutline};
use dela_protocol::id::{EntityId, FileId, Sha256};
use dela_protocol::note::{Note, NoteKind};
use dela_protocol::record::Statement;
use dela_protocol::time::Timestamp;
use serde_json::Value;

use super::ckan::{ckan_result, first_resource_id, url_encode};
use super::combined::field_of_each;
use super::downloads::{
    form_without_link, outcome_of, quality_of, review_form, start_draft_with_file,
};
use super::fixture::{Node, empty_node};
use super::requests::{assert_contains_all, put_csv, request_as_operator, text_between};
use super::share::Browser;
use super::{assert_contains, assert_lacks, get, remove_file, search_datasets, send_as_operator};

const SAMPLES: &str = "Badplats;E. coli\nÅviken;15\nAlsjön;20\n";
const CORRECTED: &str = "Badplats;E. coli\nÅviken;15\nAlsjön;2000\n";
const PC_AXIS: &str = "MATRIX=\"X\";\nTITLE=\"Prov\";\nCONTENTS=\"Antal\";\nSTUB=\"Ort\";\n\
    VALUES(\"Ort\")=\"Aby\",\"Beby\";\nDATA=\n1 2;\n";

const LINK: &str = "https://data.sjovik.example/prover.csv";
/// The name of the file that is read from [`LINK`].
const NAME_OF_LINKS_COPY: &str = "data.sjovik.example_prover.csv";

const LINK_TO_URL_AND_FORMAT_FIELDS: &str = "#where";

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

async fn hit_count(node: &Node, query: &str) -> u64 {
    search_datasets(node, query).await.total
}

async fn page_text(node: &Node, path: &str) -> String {
    get(node, path).await.text()
}

/// Uploads [`PC_AXIS`] as `folk.px`, without a telling media type.
async fn upload_px_file(node: &Node, id: &str) {
    upload_file(node, id, "folk.px", "application/octet-stream", PC_AXIS).await;
}

async fn titles(node: &Node, query: &str) -> Vec<String> {
    search_datasets(node, query)
        .await
        .datasets
        .iter()
        .map(|hit| hit.title[0].text.clone())
        .collect()
}

pub(super) fn facet_counts<'a>(page: &'a SearchPage, name: &str) -> Vec<(&'a str, u64)> {
    let facet = page.facets.iter().find(|facet| facet.name == name).unwrap();
    facet.values.iter().map(|one| (one.value.as_str(), one.count)).collect()
}

/// Starts a node with an uploaded table, an uploaded document and a dataset with an API.
async fn node_with_csv_pdf_and_wms() -> Node {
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
async fn an_uploaded_file_has_a_format_in_searches_until_it_is_removed() {
    let node = node_with_csv_pdf_and_wms().await;

    let all = search_datasets(&node, "").await;
    assert_eq!(facet_counts(&all, "format"), [("CSV", 1), ("PDF", 1), ("WMS", 1)]);
    let csv = search_datasets(&node, "format=CSV").await;
    assert_eq!(csv.total, 1);
    assert_eq!(csv.datasets[0].formats, ["CSV"]);
    assert_eq!(ckan_result(&node, "package_search?fq=res_format:PDF").await["count"], 1);
    assert_eq!(hit_count(&node, "address=file").await, 0, "a placeholder URL is not indexed");

    let id = csv.datasets[0].id.to_string();
    let view: DatasetView = get(&node, &format!("/api/v1/datasets/{id}")).await.json();
    assert!(view.resource.distribution.is_empty(), "the description stays as published");

    remove_file(&node, &id, "prover.csv").await;
    assert_eq!(hit_count(&node, "format=CSV").await, 0);
    assert_eq!(hit_count(&node, "has_table=true").await, 0);
}

#[tokio::test]
async fn the_table_filter_is_independent_of_the_other_filters() {
    // The CSV dataset "prover" has a table, and the WMS dataset "karta" has an API.
    let node = node_with_csv_pdf_and_wms().await;

    let all = search_datasets(&node, "").await;
    assert_eq!(facet_counts(&all, "has_table"), [("true", 1)]);
    assert_eq!(facet_counts(&all, "api"), [("true", 1)]);
    assert_eq!(titles(&node, "api=true").await, ["karta"]);

    for query in ["has_table=true", "has_table=true&q=m%C3%A4tv%C3%A4rden"] {
        assert_eq!(titles(&node, query).await, ["prover"], "{query}");
        let found = search_datasets(&node, query).await;
        assert_eq!(facet_counts(&found, "format"), [("CSV", 1)], "{query}");
        assert_eq!(facet_counts(&found, "api"), [], "{query}");
    }

    assert_eq!(hit_count(&node, "has_table=true&api=true").await, 0);
    let documents = search_datasets(&node, "format=PDF").await;
    assert_eq!(facet_counts(&documents, "has_table"), []);

    for invalid in ["/api/v1/datasets?has_table=false", "/api/v1/datasets?api=table"] {
        assert_eq!(get(&node, invalid).await.status, 400, "{invalid}");
    }
    assert_feed_and_export_have_the_table_filter(&node).await;
}

async fn assert_feed_and_export_have_the_table_filter(node: &Node) {
    let feed = page_text(node, "/feeds/search.atom?has_table=true").await;
    assert_eq!(feed.matches("<entry").count(), 1, "{feed}");
    assert_contains(&feed, "<title>Har tabell – Dela</title>");

    let csv = page_text(node, "/api/v1/datasets.csv?has_table=true").await;
    assert_eq!(csv.lines().count(), 2, "{csv}");
}

#[tokio::test]
async fn the_search_page_marks_tables_and_offers_the_filter() {
    let node = node_with_csv_pdf_and_wms().await;

    let all = page_text(&node, "/search?lang=en").await;
    assert_eq!(all.matches("<strong>Table</strong>").count(), 1, "{all}");
    assert_contains(&all, "<span class=\"tag\">PDF</span>");
    assert_contains(&all, "href=\"/search?lang=en&amp;has_table=true\"");

    let filtered = page_text(&node, "/search?lang=en&has_table=true").await;
    assert_eq!(filtered.matches("<article class=\"hit\">").count(), 1, "{filtered}");
    assert_contains(&filtered, "Table: <strong>Has a table</strong>");
    // The search form keeps the filter for the next search.
    assert_contains(&filtered, "name=\"has_table\" value=\"true\"");
}

#[tokio::test]
async fn an_uploaded_table_counts_as_machine_readable() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "folk").await;
    let annual_report = format!("/agency/{}?lang=sv", node.own);
    let advice_to_publish_tables = "Publicera uppgifterna som tabeller";
    assert_contains(&page_text(&node, &annual_report).await, advice_to_publish_tables);

    upload_px_file(&node, &id).await;

    let quality = quality_of(&node, &id).await;
    for name in ["download_url", "format", "media_type", "machine_readable", "non_proprietary"] {
        assert_eq!(outcome_of(&quality, name), IndicatorOutcome::Met, "{name}");
    }
    let insight: InsightReport = get(&node, "/api/v1/insight").await.json();
    assert_eq!(insight.distributions, 1);
    assert_eq!(insight.machine_readable, 1);
    assert_eq!(insight.without_format, 0);
    assert_eq!(insight.formats.values[0].value, "PC-Axis");
    assert_lacks(&page_text(&node, &annual_report).await, advice_to_publish_tables);
}

#[tokio::test]
async fn the_review_does_not_ask_for_the_url_or_format_of_an_attached_file() {
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;
    let mut form = form_without_link();
    assert_contains(&review_form(&browser, &form).await, LINK_TO_URL_AND_FORMAT_FIELDS);

    let draft = start_draft_with_file(&browser, "prover.csv", SAMPLES).await;
    form.push(("draft", &draft));

    let review = review_form(&browser, &form).await;
    assert_contains(&review, "class=\"score\"");
    assert_lacks(&review, LINK_TO_URL_AND_FORMAT_FIELDS);
}

#[tokio::test]
async fn exports_list_an_uploaded_file_and_count_the_copy_of_a_link_once() {
    let node = empty_node();
    let distribution =
        format!("dcat:distribution [ dcat:accessURL <{LINK}> ; dct:format \"CSV\" ]");
    let id = publish_dataset(&node, "prover", &distribution).await;
    put_csv(&node, &id, NAME_OF_LINKS_COPY, "Badplats;E. coli\nÅviken;15\nAlsjön;20\n").await;
    upload_px_file(&node, &id).await;

    let insight: InsightReport = get(&node, "/api/v1/insight").await.json();
    assert_eq!(insight.distributions, 2);

    let csv = page_text(&node, "/api/v1/datasets.csv").await;
    assert_contains(&csv, &format!(",CSV; PC-Axis,2,{LINK} http"));
    assert!(csv.trim_end().ends_with(&format!("/dataset/{id}/file/folk.px,")), "{csv}");

    let resources = &ckan_result(&node, &format!("package_show?id={id}")).await["resources"];
    assert_eq!(field_of_each(resources, "format"), ["CSV", "PC-Axis"]);
    assert_eq!(resources[0]["url"], LINK);
    assert_eq!(resources[0]["datastore_active"], true);
    assert_eq!(resources[1]["datastore_active"], true);

    let link_id = resources[0]["id"].as_str().unwrap();
    let rows = ckan_result(&node, &format!("datastore_search?resource_id={link_id}")).await;
    assert_eq!(rows["records"][0]["Badplats"], "Åviken");
}

#[tokio::test]
async fn rdf_and_data_json_state_the_format_of_an_uploaded_file() {
    let node = node_with_csv_pdf_and_wms().await;
    upload_px_file(&node, &publish_empty_dataset(&node, "folk").await).await;
    let media_type = "<https://www.iana.org/assignments/media-types/text/csv>";
    let european_term = "<http://publications.europa.eu/resource/authority/file-type/CSV>";

    for (export, format) in [
        ("/datasets/dcat?format=n-triples", "\"text/csv\""),
        ("/catalog.nt", "\"text/csv\""),
        ("/catalog.nt?profile=dcat-ap", european_term),
    ] {
        let rdf = page_text(&node, export).await;
        assert_contains(
            &rdf,
            &format!("/prover.csv> <http://purl.org/dc/terms/format> {format} ."),
        );
        assert_contains(
            &rdf,
            &format!("/prover.csv> <http://www.w3.org/ns/dcat#mediaType> {media_type} ."),
        );
        assert_contains(&rdf, "/prover.csv> <http://purl.org/dc/terms/modified> ");
        assert_contains(&rdf, "/folk.px> <http://purl.org/dc/terms/format> ");
    }

    let data_json: Value = get(&node, "/data.json").await.json();
    let datasets = data_json["dataset"].as_array().unwrap();
    for (title, format) in [("prover", "CSV"), ("rapport", "PDF"), ("folk", "PC-Axis")] {
        let dataset = datasets.iter().find(|dataset| dataset["title"] == title).unwrap();
        assert_eq!(dataset["distribution"][0]["format"], format, "{dataset}");
    }
}

#[tokio::test]
async fn the_review_of_a_document_advises_another_format_instead_of_a_field() {
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;
    let draft = start_draft_with_file(&browser, "rapport.pdf", "%PDF-1.7\n\0\u{1}\u{2}").await;
    let mut form = form_without_link();
    form.push(("draft", &draft));

    let review = review_form(&browser, &form).await;

    assert_contains(&review, "Also share the data in an open format");
    assert_lacks(&review, LINK_TO_URL_AND_FORMAT_FIELDS);
}

#[tokio::test]
async fn the_sitemap_follows_editions_and_the_ldes_feed_only_descriptions() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "prover").await;

    for edition in [SAMPLES, CORRECTED] {
        let before = get(&node, "/sitemap/0.xml").await;
        let issued_at = upload_file(&node, &id, "prover.csv", "text/csv", edition).await;
        let after = get(&node, "/sitemap/0.xml").await;

        assert_contains(
            &after.text(),
            &format!("/dataset/{id}</loc><lastmod>{issued_at}</lastmod>"),
        );
        assert_ne!(before.header("etag"), after.header("etag"));
    }

    let feed = first_page_of_ldes_feed(&node).await;
    assert_contains_all(&feed, &["sjovik.example/prover>", "Create"]);
    assert_lacks(&feed, "prover.csv");
    assert_lacks(&feed, "Update");
}

async fn first_page_of_ldes_feed(node: &Node) -> String {
    // The root links to the stretch `{log}.s0`, and the first page is `{log}.p0`.
    let root = page_text(node, "/feed").await;
    let (up_to_log, _) = root.split_once(".s0>").unwrap();
    let (_, log) = up_to_log.rsplit_once('/').unwrap();
    page_text(node, &format!("/feed/{log}.p0")).await
}

#[tokio::test]
async fn the_start_page_distinguishes_a_new_edition_from_other_changes() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "prover").await;

    put_csv(&node, &id, "prover.csv", SAMPLES).await;
    let after_first_file = page_text(&node, "/?lang=en").await;
    assert_contains(&after_first_file, "has updated");
    assert_lacks(&after_first_file, "new edition");

    put_csv(&node, &id, "prover.csv", CORRECTED).await;
    assert_contains(&page_text(&node, "/?lang=en").await, "has published a new edition of <a");
    assert_contains(&page_text(&node, "/?lang=sv").await, "en ny utgåva av <a");
}

#[tokio::test]
async fn the_ckan_id_of_a_file_still_resolves_when_it_is_listed_as_its_link() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "prover").await;
    let two_rows = SAMPLES;
    put_csv(&node, &id, NAME_OF_LINKS_COPY, two_rows).await;
    let resource = first_resource_id(&node, &id).await;

    let distribution = format!("dcat:distribution [ dcat:accessURL <{LINK}> ]");
    publish_dataset(&node, "prover", &distribution).await;

    assert_eq!(ckan_result(&node, &format!("package_show?id={id}")).await["num_resources"], 1);
    assert_eq!(ckan_result(&node, &format!("resource_show?id={resource}")).await["url"], LINK);
    let rows = ckan_result(&node, &format!("datastore_search?resource_id={resource}")).await;
    assert_eq!(rows["total"], 2);
}

/// Makes the other agency sign a list with one CSV table, for its dataset with this name.
fn other_agency_lists_a_csv(node: &Node, name: &str, issued_at: &str) {
    let dataset = EntityId::of(&node.other, &format!("https://data.sjovik.example/{name}"));
    let edition = Edition {
        file: FileId::from_bytes([1; 32]),
        sha256: Sha256::from_bytes([1; 32]),
        bytes: 12,
        media_type: "text/csv".to_owned(),
        issued_at: Timestamp::parse_rfc3339(issued_at).unwrap(),
        tables: vec![TableOutline::default()],
    };
    let files = vec![DataFile { name: "a.csv".to_owned(), editions: vec![edition] }];
    node.world().publish_as_other(&[Editions { dataset, files }.statement()]);
}

#[tokio::test]
async fn the_signed_files_of_a_restricted_dataset_do_not_count() {
    let node = empty_node();
    let described_at = "2024-05-06";
    let file_issued_at = "2026-02-01T08:00:00Z";
    other_agency_lists_a_csv(&node, "hemlig", file_issued_at);

    for (access, counted_files, modified) in
        [("PUBLIC", 1, file_issued_at), ("NON_PUBLIC", 0, described_at)]
    {
        let properties = format!("dct:modified \"{described_at}\" ; dct:accessRights \"{access}\"");
        node.world().other_publishes(&dataset_turtle("hemlig", &properties));

        assert_eq!(hit_count(&node, "has_table=true").await, counted_files, "{access}");
        assert_eq!(hit_count(&node, "format=CSV").await, counted_files, "{access}");
        assert_eq!(search_datasets(&node, "").await.datasets[0].modified, modified);
        let insight: InsightReport = get(&node, "/api/v1/insight").await.json();
        assert_eq!(insight.distributions, counted_files, "{access}");
    }
}

#[tokio::test]
async fn a_new_edition_makes_its_dataset_recently_modified() {
    let node = empty_node();
    let id = publish_dataset(&node, "prover", "dct:modified \"2024-05-06\"").await;
    publish_dataset(&node, "nyare", "dct:modified \"2025-05-06\"").await;
    assert_eq!(titles(&node, "sort=modified").await, ["nyare", "prover"]);
    assert_lacks(&page_text(&node, "/?lang=en").await, "New in the last week");

    put_csv(&node, &id, "prover.csv", SAMPLES).await;
    let issued_at = upload_file(&node, &id, "prover.csv", "text/csv", CORRECTED).await;

    assert_eq!(titles(&node, "sort=modified").await, ["prover", "nyare"]);
    assert_eq!(
        search_datasets(&node, "q=prover").await.datasets[0].modified,
        issued_at.to_string()
    );
    assert_contains_all(&page_text(&node, "/?lang=en").await, &["New in the last week", &id]);

    let view: DatasetView = get(&node, &format!("/api/v1/datasets/{id}")).await.json();
    assert_eq!(view.summary.modified, issued_at.to_string());
    assert_eq!(view.resource.modified.as_deref(), Some("2024-05-06"), "as it was described");

    let last_day = url_encode("metadata_modified:[NOW-1DAY TO *]");
    let in_ckan = ckan_result(&node, &format!("package_search?fq={last_day}")).await;
    assert_eq!(in_ckan["count"], 1);
    let time_without_zone = in_ckan["results"][0]["metadata_modified"].as_str().unwrap();
    assert_eq!(Timestamp::parse_rfc3339(&format!("{time_without_zone}Z")), Some(issued_at));
}

#[tokio::test]
async fn feeds_announce_a_new_file_and_a_new_edition() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "prover").await;
    publish_empty_dataset(&node, "annat").await;
    let description = "Mätvärden.";
    let feed = "/feeds/dataset.atom?lang=en";
    let before = get(&node, feed).await;
    assert_lacks(&before.text(), "New ");

    let added_on = Day::of(upload_file(&node, &id, "prover.csv", "text/csv", SAMPLES).await);
    let added = get(&node, feed).await;
    assert_contains(&added.text(), &format!("New file: prover.csv ({added_on}). {description}"));
    assert_ne!(added.header("etag"), before.header("etag"));

    let replaced_on = Day::of(upload_file(&node, &id, "prover.csv", "text/csv", CORRECTED).await);
    let replaced = get(&node, feed).await;
    let first_entry = text_between(&replaced.text(), "<entry", "</entry>").to_owned();
    assert_contains(
        &first_entry,
        &format!("New edition of prover.csv ({replaced_on}). {description}"),
    );
    assert_contains(&first_entry, &format!("<updated>{replaced_on}"));
    assert_ne!(replaced.header("etag"), added.header("etag"));

    let swedish = page_text(&node, "/feeds/search.atom?q=prover").await;
    assert_contains(&swedish, "Ny utgåva av prover.csv");
}

/// Returns a note with the IRI `urn:dela:note:{name}`.
fn note_about(kind: NoteKind, name: &str, subject: &str) -> Statement {
    let text = vec![Text { text: name.to_owned(), language: None }];
    let note = Note::new(format!("urn:dela:note:{name}"), kind);
    Note { title: text.clone(), text, about: vec![subject.to_owned()], ..note }.statement().unwrap()
}

async fn assert_both_reports_count_unanswered(node: &Node, count: usize) {
    let annual_report = page_text(node, &format!("/agency/{}?lang=sv", node.own)).await;
    assert_contains(&annual_report, &format!("Väntar: {count}."));

    let health: HealthReport = request_as_operator(node, "GET", "/api/v1/health").await.json();
    let questions = health.parts.iter().find(|it| it.part == HealthPart::Questions).unwrap();
    assert_contains(&questions.message, &format!("reply: {count}."));
}

#[tokio::test]
async fn the_annual_report_and_the_health_report_count_every_unanswered_question() {
    let node = empty_node();
    publish_empty_dataset(&node, "prover").await;
    let own_agency = profile_iri(&node.own);

    let question = |n| note_about(NoteKind::Question, &format!("q{n}"), &own_agency);
    let questions: Vec<_> = (0..60).map(question).collect();
    node.world().publish_as_other(&questions);
    assert_both_reports_count_unanswered(&node, 60).await;

    let answer = note_about(NoteKind::Answer, "a", "urn:dela:note:q7");
    node.world().publish_as_own(&[answer]);
    assert_both_reports_count_unanswered(&node, 59).await;
}
