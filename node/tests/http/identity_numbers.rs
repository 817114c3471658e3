//! Personal identity numbers block the sharing of a file, and cause a warning in descriptions and
//! notes.

use axum::http::StatusCode;
use dela_protocol::api::{
    ChangeKind, Extended, Finding, ImportReport, NoteList, NoteReport, NoteWarnings, Problem,
    PublishReport, Severity,
};
use serde_json::json;

use super::files::submit;
use super::fixture::{Node, OWN, node_with_catalogues};
use super::requests::{assert_contains_all, try_put_file};
use super::share::{Browser, bicycle_dataset_form};
use super::{
    assert_contains, assert_lacks, find_dataset_id, get, import_turtle, post_dataset,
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
    let harmless = upload("name=report.pdf", "%PDF-1.7").await;

    for refused in [with_number, damaged] {
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{}", refused.text());
        assert_eq!(refused.json::<Problem>().findings.len(), 1);
    }
    assert_eq!(harmless.status, StatusCode::OK, "{}", harmless.text());
}

#[tokio::test]
async fn the_api_publishes_a_text_with_an_identity_number_but_warns() {
    let node = node_with_catalogues();

    let one_title_changed = OWN.replace("Badplatser </script><b>norr</b>", TEXT_WITH_NUMBER);
    let imported: ImportReport = import_turtle(&node, &one_title_changed).await.json();
    assert_eq!(imported.changed, 1);
    assert_warns_without_repeating_the_number(&imported.warnings);

    let text = json!([{ "text": TEXT_WITH_NUMBER }]);
    let dataset = json!({ "title": [{ "text": "Beslut" }], "description": text }).to_string();
    let published: PublishReport = post_dataset(&node, "application/json", &dataset).await.json();
    assert_eq!(published.change, Some(ChangeKind::Created));
    assert_warns_without_repeating_the_number(&published.warnings);

    let note = json!({ "kind": "lesson", "title": [{ "text": "Råd" }], "text": text }).to_string();
    let answer = send_as_operator(&node, "POST", "/api/v1/notes", "application/json", &note).await;
    let posted: Extended<NoteReport, NoteWarnings> = answer.json();
    assert_eq!(posted.change, Some(ChangeKind::Created));
    assert_warns_without_repeating_the_number(&posted.more.warnings);
}

#[tokio::test]
async fn the_page_warns_before_a_description_or_a_note_is_signed() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let warning = "Texten innehåller ett personnummer";

    assert_lacks(&preview_description(&browser, "Antal cyklar.").await, warning);
    assert_contains(&preview_description(&browser, TEXT_WITH_NUMBER).await, warning);

    let mut note =
        vec![("kind", "lesson"), ("title", "Råd"), ("text", TEXT_WITH_NUMBER), ("anyway", "yes")];
    let unconfirmed = browser.post("/share/note?lang=sv", &note).await;
    assert_contains_all(&unconfirmed.text(), &[warning, "name=\"warned\""]);
    assert_eq!(note_count(&node).await, 0);

    note.push(("warned", "yes"));
    let confirmed = browser.post("/share/note?lang=sv", &note).await;
    assert_eq!(confirmed.status, StatusCode::SEE_OTHER);
    assert_eq!(note_count(&node).await, 1);
}

/// Submits a dataset form with this description, and returns its preview.
async fn preview_description(browser: &Browser<'_>, description: &str) -> String {
    let mut form = bicycle_dataset_form();
    // The second field is the description.
    form[1] = ("description_sv", description);
    submit(browser, "/share/dataset?lang=sv", &form).await
}

async fn note_count(node: &Node) -> u64 {
    get(node, "/api/v1/notes").await.json::<NoteList>().total.unwrap()
}
