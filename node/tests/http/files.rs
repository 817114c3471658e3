//! Shared files: uploading, listing, querying, downloading and removing them.

use std::fmt::Write as _;

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_protocol::api::{DatasetView, EditionReport, Problem};
use dela_protocol::edition::DataFile;
use dela_protocol::id::AgencyId;

use super::datastore::px_file_that_expands_to_80_mb;
use super::downloads::form_without_link;
use super::fixture::{Node, node_with_catalogues};
use super::requests::{
    assert_contains_all, expect_json, get_page, get_with_headers, put_csv, try_put_csv,
};
use super::share::{Browser, hidden_field};
use super::{
    assert_contains, assert_lacks, find_dataset_id, get, remove_file, search_datasets, send,
    withdraw_dataset,
};

const SAMPLES: &str = "Badplats;Datum;E. coli\nÅviken;2026-06-01;1 200\nAlsjön;2026-06-01;15\n";

/// Returns the id of an agency's first dataset.
async fn dataset_of(node: &Node, agency: AgencyId) -> String {
    search_datasets(node, &format!("agency={agency}&kind=dataset")).await.datasets[0].id.to_string()
}

async fn files_of(node: &Node, id: &str) -> Vec<DataFile> {
    get(node, &format!("/api/v1/datasets/{id}")).await.json::<DatasetView>().files
}

/// Submits a form, and returns the page that it redirects to.
pub(super) async fn submit(browser: &Browser<'_>, path: &str, form: &[(&str, &str)]) -> String {
    browser.follow(&browser.post(path, form).await).await.text()
}

#[tokio::test]
async fn a_shared_file_is_served_until_its_dataset_is_withdrawn() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    let download = format!("/dataset/{id}/file/prover.csv");

    let first: EditionReport = put_csv(&node, &id, "prover.csv", SAMPLES).await.json();
    assert!(first.is_new);
    assert!(first.no_table.is_none());
    let repeated: EditionReport = put_csv(&node, &id, "prover.csv", SAMPLES).await.json();
    assert!(!repeated.is_new);

    assert_samples_are_previewed_and_filtered_on_pages(&node, &id).await;
    assert_samples_are_queried_in_the_api(&node, &id).await;
    assert_samples_are_downloaded_whole_or_in_part(&node, &download).await;

    withdraw_dataset(&node, &id).await;
    assert_eq!(get(&node, &download).await.status, StatusCode::GONE);
    assert_eq!(node.files_in("files"), 0);
    assert_eq!(node.files_in("trash"), 1);
}

async fn assert_samples_are_previewed_and_filtered_on_pages(node: &Node, id: &str) {
    let preview = &files_of(node, id).await[0].editions[0].tables[0];
    assert_eq!(preview.rows, 2);
    assert_eq!(preview.first_rows[0][0], "Åviken");

    let dataset_page = get(node, &format!("/dataset/{id}?lang=sv")).await.text();
    assert_contains_all(&dataset_page, &["Åviken</td>", "Visa och filtrera"]);

    let path = format!("/dataset/{id}/table?lang=sv&_file=prover.csv&E.+coli__greater=100");
    let filtered = get(node, &path).await.text();
    assert_contains_all(&filtered, &["1 rad<", "Åviken</td>"]);
    assert_lacks(&filtered, "Alsjön</td>");
}

async fn assert_samples_are_queried_in_the_api(node: &Node, id: &str) {
    let rows = format!("/api/v1/datasets/{id}/rows");
    let lowest = expect_json(&get(node, &format!("{rows}?_sort=E.+coli&_limit=1")).await);
    assert_eq!(lowest["total"], 2);
    assert_eq!(lowest["rows"][0]["Badplats"], "Alsjön");
    assert!(lowest["next"].as_str().unwrap().ends_with("&_after=1"), "{lowest}");

    let csv = get(node, &format!("{rows}?_format=csv")).await.text();
    assert_eq!(csv, "Badplats,Datum,E. coli\r\nÅviken,2026-06-01,1200\r\nAlsjön,2026-06-01,15\r\n");
}

async fn assert_samples_are_downloaded_whole_or_in_part(node: &Node, download: &str) {
    let whole = get(node, download).await;
    assert_eq!(whole.status, StatusCode::OK);
    assert_eq!(whole.text(), SAMPLES);
    assert!(whole.header("content-disposition").starts_with("attachment"));

    let part = get_with_headers(node, download, &[("range", "bytes=0-7")]).await;
    assert_eq!(part.status, StatusCode::PARTIAL_CONTENT);
    assert_eq!(part.text(), "Badplats");

    let cached = get_with_headers(node, download, &[("if-none-match", whole.header("etag"))]).await;
    assert_eq!(cached.status, StatusCode::NOT_MODIFIED);

    let resuming_other_edition = [("range", "bytes=8-"), ("if-range", "\"other\"")];
    let resumed = get_with_headers(node, download, &resuming_other_edition).await;
    assert_eq!(resumed.text(), SAMPLES, "the rest of another edition would be no file");
}

#[tokio::test]
async fn a_chart_covers_all_rows_or_the_filtered_ones() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    // These are more rows than the signed preview has.
    let mut csv = "Punkt;Månad;Antal;lat;lon\n".to_owned();
    for month in 1..=12 {
        writeln!(csv, "Torget;2025-{month:02};{};57,5;12,1", 1_000 * month).unwrap();
        writeln!(csv, "Hamnen;2025-{month:02};500;57,6;12,2").unwrap();
    }
    put_csv(&node, &id, "antal.csv", &csv).await;
    let table = format!("/dataset/{id}/table?lang=sv");

    let with_map = get_page(&node, &format!("/dataset/{id}?lang=sv")).await;
    assert_contains(&with_map, "<figcaption>2 platser</figcaption>");

    let all = get_page(&node, &table).await;
    assert_contains_all(&all, &["Antal efter Månad och Punkt", "Räknat på 24 rader."]);
    assert_contains(
        &all,
        "Torget. 2025-01: 1\u{a0}000. 2025-12: 12\u{a0}000. Hamnen. 2025-01: 500.",
    );

    let filtered = get_page(&node, &format!("{table}&Punkt=Hamnen&_by=-&_how=mean")).await;
    assert_contains_all(&filtered, &["Antal efter Månad<", "Räknat på 12 rader."]);
    // The chart options survive a change of filters, and vice versa.
    assert_contains(&filtered, r#"<input type="hidden" name="_how" value="mean">"#);
    assert_contains(&filtered, r#"<input type="hidden" name="Punkt" value="Hamnen">"#);

    // A coordinate is no measure, so the chart counts rows instead.
    let of_latitude = get_page(&node, &format!("{table}&_along=Punkt&_measure=lat")).await;
    assert_contains(&of_latitude, "Antal rader efter Punkt");
}

#[tokio::test]
async fn a_dataset_is_found_by_the_columns_of_its_tables_as_long_as_it_has_them() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    let hits_for =
        async |word| search_datasets(&node, &format!("match=all&q={word}")).await.datasets;
    assert!(hits_for("syrehalt").await.is_empty());

    put_csv(&node, &id, "sjo.csv", "Sjö;syrehalt_mg\nAlsjön;8,1\n").await;
    let hits = hits_for("syrehalt").await;
    assert_eq!(hits.len(), 1);
    assert_eq!(hits[0].id.to_string(), id);
    assert_eq!(hits[0].columns, ["Sjö", "syrehalt_mg"]);
    let page = get(&node, "/search?lang=sv&q=syrehalt").await.text();
    assert_contains(&page, "kolumn <mark>syrehalt_mg</mark>");

    put_csv(&node, &id, "sjo.csv", "Sjö;Djup\nAlsjön;8,1\n").await;
    assert!(hits_for("syrehalt").await.is_empty());

    remove_file(&node, &id, "sjo.csv").await;
    assert!(hits_for("djup").await.is_empty());
}

#[tokio::test]
async fn a_file_with_privacy_findings_needs_confirmation() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    let with_identity_number = "Namn;Personnummer\nEva Provperson;19121212-1212\n";

    let refused = try_put_csv(&node, &id, "name=a.csv&language=sv", with_identity_number).await;
    assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{}", refused.text());
    assert_eq!(refused.json::<Problem>().findings.len(), 1);
    assert_lacks(&refused.text(), "1212-1212");

    let confirmed = try_put_csv(&node, &id, "name=a.csv&anyway=true", with_identity_number).await;
    assert_eq!(confirmed.status, StatusCode::OK, "{}", confirmed.text());
}

#[tokio::test]
async fn an_upload_needs_a_valid_request_but_no_table() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;

    for invalid_query in ["", "name=../key", "name=a.csv&nme=b"] {
        let refused = try_put_csv(&node, &id, invalid_query, SAMPLES).await;
        assert_eq!(refused.status, StatusCode::BAD_REQUEST, "{invalid_query}: {}", refused.text());
        assert!(refused.json::<Problem>().hint.is_some());
    }

    let foreign_dataset = dataset_of(&node, node.other).await;
    let to_foreign = try_put_csv(&node, &foreign_dataset, "name=a.csv", SAMPLES).await;
    assert_eq!(to_foreign.status, StatusCode::FORBIDDEN);

    let without_token = Request::post(format!("/api/v1/datasets/{id}/files?name=a.csv"));
    let anonymous = send(&node.router, without_token.body(Body::from(SAMPLES)).unwrap()).await;
    assert_eq!(anonymous.status, StatusCode::UNAUTHORIZED);

    assert_files_without_a_table_are_shared(&node, &id).await;
}

async fn assert_files_without_a_table_are_shared(node: &Node, id: &str) {
    let empty: EditionReport = put_csv(node, &id, "tom.csv", "").await.json();
    assert_eq!(empty.edition.bytes, 0);
    assert!(empty.no_table.is_some());

    let document: EditionReport = put_csv(node, &id, "a.pdf", "%PDF-1.7 \u{1}").await.json();
    assert!(document.no_table.is_some());

    let rows = get(node, &format!("/api/v1/datasets/{id}/rows")).await;
    assert_eq!(rows.status, StatusCode::NOT_FOUND, "{}", rows.text());
}

#[tokio::test]
async fn harvesters_find_a_shared_file_as_a_distribution() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    put_csv(&node, &id, "prover%202026.csv", SAMPLES).await;

    for export in ["/datasets/dcat?format=turtle", "/catalog.ttl"] {
        let turtle = get(&node, export).await.text();
        assert_contains(&turtle, &format!("/dataset/{id}/file/prover%202026.csv>"));
        assert_contains(&turtle, "media-types/text/csv");
    }
}

#[tokio::test]
async fn a_clerk_decides_whether_an_uploaded_file_becomes_and_stays_public() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    let browser = Browser::sign_in(&node).await;
    let with_identity_number = "Personnummer;Namn\n19121212-1212;Eva\n";
    let share = "/share/files/share?lang=en";
    let dataset = ("dataset", id.as_str());

    let upload = browser.send_file(&id, "a.csv", with_identity_number).await;
    let preview = browser.follow(&upload).await.text();
    assert_contains_all(&preview, &["Nothing has been published yet", "Check this before"]);

    let discarded = submit(&browser, share, &[dataset, ("do", "give-up")]).await;
    assert_contains(&discarded, "Nobody else has seen it");
    assert_eq!(node.files_in("files"), 0);

    browser.send_file(&id, "a.csv", with_identity_number).await;
    let unconfirmed = submit(&browser, share, &[dataset]).await;
    assert_contains(&unconfirmed, "or tick the box");
    assert!(files_of(&node, &id).await.is_empty());

    let confirmed = submit(&browser, share, &[dataset, ("anyway", "yes")]).await;
    assert_contains(&confirmed, "The file has been published.");
    assert_eq!(files_of(&node, &id).await.len(), 1);
    assert_only_staff_get_the_upload_form(&node, &browser, &id).await;

    let removed =
        submit(&browser, "/share/files/take-back?lang=en", &[dataset, ("name", "a.csv")]).await;
    assert_contains(&removed, "is in the trash");
    assert_eq!(node.files_in("files"), 0);
}

async fn assert_only_staff_get_the_upload_form(node: &Node, browser: &Browser<'_>, id: &str) {
    let page = format!("/dataset/{id}?lang=en");
    let for_staff = browser.get(&page).await;
    assert_contains(&for_staff.text(), "/share/files/send");
    assert_eq!(for_staff.header("cache-control"), "no-store");
    assert_eq!(for_staff.header("referrer-policy"), "same-origin");

    assert_lacks(&get(node, &page).await.text(), "/share/files/send");
}

#[tokio::test]
async fn a_dataset_that_starts_from_a_file_is_published_with_it() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let draft = start_draft_that_is_filled_in_from_its_file(&browser).await;

    // The title was not typed, so it follows the name of a replacing file.
    let with_identity_number = "Namn;Personnummer\nEva Provperson;19121212-1212\n";
    let replaced = browser.begin_with_file(&draft, "prover.csv", with_identity_number).await;
    assert_contains(&browser.follow(&replaced).await.text(), "value=\"Prover\"");

    let mut form_about_bicycles = form_without_link();
    form_about_bicycles.push(("draft", &draft));
    let preview = submit(&browser, "/share/dataset?lang=sv", &form_about_bicycles).await;
    assert_contains(&preview, "har personnummer i 1 rad");

    let publish = "/share/dataset/publish?lang=sv";
    let unconfirmed = submit(&browser, publish, &[("draft", &draft)]).await;
    assert_contains(&unconfirmed, "eller kryssa i rutan");
    assert_eq!(search_datasets(&node, "q=cyklar").await.total, 0);

    let confirmed = submit(&browser, publish, &[("draft", &draft), ("anyway", "yes")]).await;
    assert_contains(&confirmed, "Publicerad.");
    let files = files_of(&node, &find_dataset_id(&node, "cyklar").await).await;
    assert_eq!(files.len(), 1);
    assert_eq!(files[0].name, "prover.csv");
}

/// Starts a dataset from [`SAMPLES`], checks that the form has a title and a period, and returns
/// the id of the draft.
async fn start_draft_that_is_filled_in_from_its_file(browser: &Browser<'_>) -> String {
    assert_contains(&browser.get("/share?lang=sv").await.text(), "Publicera eller uppdatera data");
    let upload = browser.begin_with_file("", "badvatten_2024.csv", SAMPLES).await;
    let form = browser.follow(&upload).await.text();
    assert_contains_all(
        &form,
        &["value=\"Badvatten 2024\"", "value=\"2026-06-01\"", "Åviken</td>"],
    );
    hidden_field(&form, "draft")
}

#[tokio::test]
async fn a_short_file_with_a_huge_response_does_not_exhaust_memory() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    let upload = put_csv(&node, &id, "prov.px", &px_file_that_expands_to_80_mb()).await;
    assert_eq!(upload.json::<EditionReport>().edition.tables[0].rows, 40_000);

    let all_rows = get(&node, &format!("/api/v1/datasets/{id}/rows?_format=csv")).await;

    assert_eq!(all_rows.status, StatusCode::BAD_REQUEST);
    assert_contains(&all_rows.json::<Problem>().hint.unwrap(), "_limit");
}
