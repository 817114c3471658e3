//! The headers, names and score of shared files.

use axum::http::StatusCode;
use dela_protocol::api::{
    DatasetQuality, EditionReport, IndicatorOutcome, Problem, PublishReport, SearchPage,
};
use serde_json::Value;

use super::fixture::{Node, node_with_catalogues};
use super::requests::try_put_file;
use super::share::{Browser, bicycle_dataset_form, hidden_field};
use super::{get, send_as_operator};

const SAMPLES: &str = "Badplats;Halt\nÅviken;12\nAlsjön;15\n";

/// Publishes a dataset without distributions, as `dela put --new` does.
async fn bare_dataset(node: &Node) -> String {
    let dataset = r#"{"title": [{"text": "Siktdjup"}], "description": [{"text": "Per sjö"}],
        "licence": "CC0-1.0"}"#;
    let published =
        send_as_operator(node, "POST", "/api/v1/datasets", "application/json", dataset).await;
    published.json::<PublishReport>().id.to_string()
}

#[tokio::test]
async fn caches_revalidate_an_edition_and_shared_html_stays_in_a_sandbox() {
    let node = node_with_catalogues();
    let id = bare_dataset(&node).await;
    let report: EditionReport =
        try_put_file(&node, &id, "name=a.html", "text/html", "<p>Hej</p>").await.json();
    let path = format!("/dataset/{id}/file/a.html?edition={}", report.edition.file);
    let file = get(&node, &path).await;
    assert_eq!(file.header("content-type"), "text/html");
    assert_eq!(file.header("cache-control"), "no-cache");
    assert_eq!(file.header("content-security-policy"), "sandbox; default-src 'none'");
    let page = get(&node, &format!("/dataset/{id}?lang=sv")).await;
    assert!(page.header("content-security-policy").contains("script-src 'self'"));
}

#[tokio::test]
async fn a_name_that_changes_the_text_direction_is_refused() {
    let node = node_with_catalogues();
    let id = bare_dataset(&node).await;
    for (encoded, shown) in [("%E2%80%AE", "202e"), ("%E2%81%A7", "2067"), ("%D8%9C", "61c")] {
        let refused =
            try_put_file(&node, &id, &format!("name=a{encoded}vsc.exe"), "text/csv", SAMPLES).await;
        assert_eq!(refused.status, StatusCode::BAD_REQUEST, "{encoded}");
        let problem: Problem = refused.json();
        assert!(problem.detail.contains(&format!("a\\u{{{shown}}}vsc.exe")), "{problem:?}");
        assert!(problem.hint.unwrap().contains("text-direction"));
    }
    let hebrew = try_put_file(&node, &id, "name=%D7%90%D7%91.csv", "text/csv", SAMPLES).await;
    assert_eq!(hebrew.status, StatusCode::OK, "right-to-left letters are no controls");
}

#[tokio::test]
async fn a_shared_file_counts_as_a_distribution_in_the_score() {
    let node = node_with_catalogues();
    let id = bare_dataset(&node).await;
    let path = format!("/api/v1/datasets/{id}/quality");
    let without: DatasetQuality = get(&node, &path).await.json();
    let is_sufficient = async || {
        let found = get(&node, "/api/v1/datasets?q=siktdjup&quality=sufficient").await;
        found.json::<SearchPage>().total == 1
    };
    assert!(!is_sufficient().await);

    try_put_file(&node, &id, "name=a.csv", "text/csv", SAMPLES).await;
    let with: DatasetQuality = get(&node, &path).await.json();
    let outcome = |name| with.indicators.iter().find(|one| one.name == name).unwrap().outcome;
    assert_eq!(outcome("download_url"), IndicatorOutcome::Met);
    assert_eq!(outcome("download_url_status"), IndicatorOutcome::Unchecked);
    // Download URL 20, format and media type 40, open and machine-readable 40, licence 30, size 5,
    // modification date 5.
    assert_eq!(with.points, without.points + 140);
    assert!(is_sufficient().await, "the search index agrees");
}

#[tokio::test]
async fn the_form_of_a_dataset_with_a_file_does_not_ask_for_a_download_address() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let mut fields = bicycle_dataset_form();
    // The fields that begin with `d0.` describe a link to the data.
    fields.retain(|(name, _)| !name.starts_with("d0."));
    let without = browser.post("/share/dataset/check?lang=en", &fields).await.text();
    assert!(without.contains("+20 Download URL"), "{without}");

    let sent = browser.begin_with_file("", "a.csv", SAMPLES).await;
    let draft = hidden_field(&browser.follow(&sent).await.text(), "draft");
    fields.push(("draft", &draft));
    let checked = browser.post("/share/dataset/check?lang=en", &fields).await.text();
    browser.post("/share/dataset?lang=en", &fields).await;
    browser.post("/share/dataset/publish", &[("draft", &draft)]).await;
    let published =
        format!("/share/files?lang=en&dataset={}", super::find_dataset_id(&node, "cyklar").await);
    assert!(checked.contains("of 405") && !checked.contains("+20 Download URL"), "{checked}");
    let page = browser.get(&published).await.text();
    assert!(!page.contains("of 405") && !page.contains("Download URL"), "{page}");
}

#[tokio::test]
async fn the_api_description_defines_every_schema_and_lets_files_have_any_media_type() {
    let described = get(&node_with_catalogues(), "/api/v1/openapi.json").await;
    let text = described.text();
    let api = described.json::<Value>();
    let names = text.split("#/components/schemas/").skip(1);
    let names: Vec<&str> = names.filter_map(|rest| rest.split('"').next()).collect();
    assert!(names.contains(&"AgencySort"));
    for name in names {
        assert!(api["components"]["schemas"].get(name).is_some(), "{name} is not defined");
    }
    let file = &api["paths"]["/dataset/{id}/file/{name}"]["get"]["responses"]["200"];
    assert!(file["content"].get("*/*").is_some(), "{file}");
}
