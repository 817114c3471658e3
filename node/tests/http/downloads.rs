//! The headers, names and score of shared files.

use axum::http::StatusCode;
use dela_protocol::api::{DatasetQuality, EditionReport, IndicatorOutcome, Problem, PublishReport};
use serde_json::Value;

use super::fixture::{Node, node_with_catalogues};
use super::requests::{put_csv, try_put_csv, try_put_file};
use super::share::{Browser, bicycle_dataset_form, hidden_field};
use super::{
    assert_contains, assert_lacks, find_dataset_id, get, search_datasets, send_as_operator,
};

const SAMPLES: &str = "Badplats;Halt\nÅviken;12\nAlsjön;15\n";

/// Publishes a dataset without distributions, as `dela put --new` does.
async fn publish_bare_dataset(node: &Node) -> String {
    let dataset = r#"{"title": [{"text": "Siktdjup"}], "description": [{"text": "Per sjö"}],
        "licence": "CC0-1.0"}"#;
    let published =
        send_as_operator(node, "POST", "/api/v1/datasets", "application/json", dataset).await;
    published.json::<PublishReport>().id.to_string()
}

#[tokio::test]
async fn a_shared_html_file_is_served_sandboxed_and_revalidated() {
    let node = node_with_catalogues();
    let id = publish_bare_dataset(&node).await;
    let upload = try_put_file(&node, &id, "name=a.html", "text/html", "<p>Hej</p>").await;
    let edition = upload.json::<EditionReport>().edition.file;

    let file = get(&node, &format!("/dataset/{id}/file/a.html?edition={edition}")).await;
    assert_eq!(file.header("content-type"), "text/html");
    assert_eq!(file.header("cache-control"), "no-cache");
    assert_eq!(file.header("content-security-policy"), "sandbox; default-src 'none'");

    let own_page = get(&node, &format!("/dataset/{id}?lang=sv")).await;
    assert_contains(own_page.header("content-security-policy"), "script-src 'self'");
}

#[tokio::test]
async fn a_name_that_changes_the_text_direction_is_refused() {
    let node = node_with_catalogues();
    let id = publish_bare_dataset(&node).await;

    for (name, shown_as) in [
        ("a%E2%80%AEvsc.exe", r"a\u{202e}vsc.exe"),
        ("a%E2%81%A7vsc.exe", r"a\u{2067}vsc.exe"),
        ("a%D8%9Cvsc.exe", r"a\u{61c}vsc.exe"),
    ] {
        let refused = try_put_csv(&node, &id, &format!("name={name}"), SAMPLES).await;

        assert_eq!(refused.status, StatusCode::BAD_REQUEST, "{name}");
        let problem: Problem = refused.json();
        assert_contains(&problem.detail, shown_as);
        assert_contains(&problem.hint.unwrap(), "text-direction");
    }

    let hebrew = try_put_csv(&node, &id, "name=%D7%90%D7%91.csv", SAMPLES).await;
    assert_eq!(hebrew.status, StatusCode::OK, "right-to-left letters are no controls");
}

#[tokio::test]
async fn a_shared_file_counts_as_a_distribution_in_the_score() {
    let node = node_with_catalogues();
    let id = publish_bare_dataset(&node).await;
    let with_sufficient_quality = "q=siktdjup&quality=sufficient";
    let before = quality_of(&node, &id).await;
    assert_eq!(search_datasets(&node, with_sufficient_quality).await.total, 0);

    put_csv(&node, &id, "a.csv", SAMPLES).await;

    let after = quality_of(&node, &id).await;
    assert_eq!(outcome_of(&after, "download_url"), IndicatorOutcome::Met);
    assert_eq!(outcome_of(&after, "download_url_status"), IndicatorOutcome::Unchecked);
    // Download URL 20, format and media type 40, open and machine-readable 40, licence 30, size 5,
    // modification date 5.
    assert_eq!(after.points, before.points + 140);
    assert_eq!(search_datasets(&node, with_sufficient_quality).await.total, 1);
}

pub(super) async fn quality_of(node: &Node, dataset: &str) -> DatasetQuality {
    get(node, &format!("/api/v1/datasets/{dataset}/quality")).await.json()
}

pub(super) fn outcome_of(quality: &DatasetQuality, indicator: &str) -> IndicatorOutcome {
    quality.indicators.iter().find(|found| found.name == indicator).unwrap().outcome
}

/// Returns a filled-in dataset form without the `d0.` fields, which describe a link to the data.
pub(super) fn form_without_link<'a>() -> Vec<(&'a str, &'a str)> {
    let mut fields = bicycle_dataset_form();
    fields.retain(|(name, _)| !name.starts_with("d0."));
    fields
}

/// Starts a new dataset by uploading a file, and returns the id of the draft.
pub(super) async fn start_draft_with_file(
    browser: &Browser<'_>,
    name: &str,
    content: &str,
) -> String {
    let sent = browser.begin_with_file("", name, content).await;
    hidden_field(&browser.follow(&sent).await.text(), "draft")
}

/// Returns the review of a dataset form, in English.
pub(super) async fn review_form(browser: &Browser<'_>, form: &[(&str, &str)]) -> String {
    browser.post("/share/dataset/check?lang=en", form).await.text()
}

#[tokio::test]
async fn the_form_of_a_dataset_with_a_file_does_not_ask_for_a_download_address() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let mut form = form_without_link();
    assert_contains(&review_form(&browser, &form).await, "+20 Download URL");

    let draft = start_draft_with_file(&browser, "a.csv", SAMPLES).await;
    form.push(("draft", &draft));
    let review = review_form(&browser, &form).await;
    assert_contains(&review, "of 405");
    assert_lacks(&review, "+20 Download URL");

    // The page of the published dataset's files shows neither a score nor that advice.
    browser.post("/share/dataset?lang=en", &form).await;
    browser.post("/share/dataset/publish", &[("draft", &draft)]).await;
    let id = find_dataset_id(&node, "cyklar").await;
    let files_page = browser.get(&format!("/share/files?lang=en&dataset={id}")).await.text();
    assert_lacks(&files_page, "of 405");
    assert_lacks(&files_page, "Download URL");
}

#[tokio::test]
async fn the_api_description_defines_every_schema_and_lets_files_have_any_media_type() {
    let answer = get(&node_with_catalogues(), "/api/v1/openapi.json").await;
    let description: Value = answer.json();

    let referenced = referenced_schemas(&answer.text());
    assert!(referenced.iter().any(|name| name == "AgencySort"));
    for name in referenced {
        assert!(description["components"]["schemas"].get(&name).is_some(), "{name} is not defined");
    }

    let download = &description["paths"]["/dataset/{id}/file/{name}"]["get"]["responses"]["200"];
    assert!(download["content"].get("*/*").is_some(), "{download}");
}

fn referenced_schemas(description: &str) -> Vec<String> {
    let references = description.split("#/components/schemas/").skip(1);
    references.filter_map(|rest| rest.split('"').next()).map(str::to_owned).collect()
}
