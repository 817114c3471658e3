//! Personal identity numbers block the sharing of a file, and the signing of any text.

use axum::http::StatusCode;
use dela_protocol::api::{Finding, ImportReport, NoteList, Problem, Severity};
use serde_json::json;

use super::fixture::{Node, OWN, node_with_catalogues};
use super::requests::try_put_file;
use super::share::{Browser, bicycle_dataset_form};
use super::{
    assert_contains, assert_lacks, find_dataset_id, get, import_turtle, publication_count,
    send_as_operator,
};

const TEXT_WITH_NUMBER: &str = "Gäller Tolvan, 19121212-1212.";

fn assert_warns_without_repeating_the_number(warnings: &[Finding]) {
    assert_eq!(warnings[0].rule, "personal-identity-number");
    assert_eq!(warnings[0].severity, Severity::Warning);
    assert!(!format!("{warnings:?}").contains("1212"), "{warnings:?}");
}

#[tokio::test]
async fn a_file_without_a_table_is_refused_if_it_has_a_number_or_is_damaged() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "badplatser").await;
    let upload = async |query, content| {
        try_put_file(&node, &id, query, "application/octet-stream", content).await
    };

    let with_number = upload("name=case.xml", "<case>19121212-1212</case>").await;
    let damaged = upload("name=cut.zip", "PK\x03\x04").await;
    let harmless = upload("name=logo.gif", "GIF89a").await;

    for refused in [with_number, damaged] {
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{}", refused.text());
        assert_eq!(refused.json::<Problem>().findings.len(), 1);
    }
    assert_eq!(harmless.status, StatusCode::OK, "{}", harmless.text());
}

#[tokio::test]
async fn an_import_leaves_out_a_description_with_an_identity_number() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "badplatser").await;

    let one_title_changed = OWN.replace("Badplatser </script><b>norr</b>", TEXT_WITH_NUMBER);
    let imported: ImportReport = import_turtle(&node, &one_title_changed).await.json();

    assert_eq!((imported.changed, imported.withdrawn), (0, 0));
    assert_warns_without_repeating_the_number(&imported.warnings);
    assert_contains(&get(&node, &format!("/api/v1/datasets/{id}")).await.text(), "Badplatser");
}

#[tokio::test]
async fn the_api_refuses_an_identity_number_in_any_text() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "badplatser").await;
    let published = publication_count(&node);
    let text = json!([{ "text": TEXT_WITH_NUMBER }]);
    let dataset = json!({ "title": [{ "text": "Beslut" }], "description": text });
    let note = json!({ "kind": "lesson", "title": [{ "text": "Råd" }], "text": text });

    for (method, path, body) in [
        ("POST", "/api/v1/datasets".to_owned(), dataset.to_string()),
        ("POST", "/api/v1/notes".to_owned(), note.to_string()),
        ("PATCH", format!("/api/v1/datasets/{id}"), json!({ "description": text }).to_string()),
        ("DELETE", format!("/api/v1/datasets/{id}?reason=Pnr+121212-1212"), String::new()),
    ] {
        let refused = send_as_operator(&node, method, &path, "application/json", &body).await;
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{path}: {}", refused.text());
        assert_contains(&refused.text(), "personal identity number");
    }
    assert_eq!(publication_count(&node), published);
}

#[tokio::test]
async fn the_page_refuses_a_description_or_a_note_with_an_identity_number() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let warning = "innehåller ett personnummer";

    assert_lacks(&preview_description(&browser, "Antal cyklar.").await, warning);
    assert_contains(&preview_description(&browser, TEXT_WITH_NUMBER).await, warning);

    let note = [
        ("kind", "lesson"),
        ("title", "Råd"),
        ("text", TEXT_WITH_NUMBER),
        ("anyway", "yes"),
        ("warned", "yes"),
    ];
    let refused = browser.post("/share/note?lang=sv", &note).await.text();
    assert_contains(&refused, warning);
    assert_lacks(&refused, "name=\"warned\"");
    assert_eq!(note_count(&node).await, 0);
}

/// Submits a dataset form with this description, and returns its preview.
async fn preview_description(browser: &Browser<'_>, description: &str) -> String {
    let mut form = bicycle_dataset_form();
    // The second field is the description.
    form[1] = ("description_sv", description);
    let answer = browser.post("/share/dataset?lang=sv", &form).await;
    browser.follow(&answer).await.text()
}

async fn note_count(node: &Node) -> u64 {
    get(node, "/api/v1/notes").await.json::<NoteList>().total.unwrap()
}
