//! Personal identity numbers block the sharing of a file, and cause a warning in descriptions and
//! notes.

use axum::http::StatusCode;
use dela_protocol::api::{
    ChangeKind, Extended, Finding, ImportReport, NoteList, NoteReport, NoteWarnings, Problem,
    PublishReport, Severity,
};
use serde_json::json;

use super::fixture::{OWN, node_with_catalogues};
use super::share::{Browser, bicycle_dataset_form};
use super::{find_dataset_id, get, send_as_operator};

const TEXT: &str = "Gäller Tolvan, 19121212-1212.";

fn assert_warned(warnings: &[Finding]) {
    assert_eq!(warnings[0].rule, "personal-identity-number");
    assert_eq!(warnings[0].severity, Severity::Warning);
    assert!(!format!("{warnings:?}").contains("1212"), "{warnings:?}");
}

#[tokio::test]
async fn a_file_without_a_table_is_held_if_it_has_a_number_or_is_damaged() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "badplatser").await;
    for (name, content, status) in [
        ("case.xml", "<case>19121212-1212</case>", StatusCode::UNPROCESSABLE_ENTITY),
        ("cut.zip", "PK\x03\x04", StatusCode::UNPROCESSABLE_ENTITY),
        ("report.pdf", "%PDF-1.7", StatusCode::OK),
    ] {
        let path = format!("/api/v1/datasets/{id}/files?name={name}");
        let response =
            send_as_operator(&node, "POST", &path, "application/octet-stream", content).await;
        assert_eq!(response.status, status, "{name}: {}", response.text());
        if status != StatusCode::OK {
            assert_eq!(response.json::<Problem>().findings.len(), 1);
        }
    }
}

#[tokio::test]
async fn the_api_publishes_descriptions_and_notes_with_a_warning() {
    let node = node_with_catalogues();
    let catalogue = OWN.replace("Badplatser </script><b>norr</b>", TEXT);
    let response =
        send_as_operator(&node, "POST", "/api/v1/imports", "text/turtle", &catalogue).await;
    let report: ImportReport = response.json();
    assert_eq!(report.changed, 1);
    assert_warned(&report.warnings);

    let dataset = json!({ "title": [{ "text": "Beslut" }], "description": [{ "text": TEXT }] });
    let body = dataset.to_string();
    let report: PublishReport =
        send_as_operator(&node, "POST", "/api/v1/datasets", "application/json", &body).await.json();
    assert_eq!(report.change, Some(ChangeKind::Created));
    assert_warned(&report.warnings);

    let body =
        json!({ "kind": "lesson", "title": [{ "text": "Råd" }], "text": [{ "text": TEXT }] });
    let report: Extended<NoteReport, NoteWarnings> =
        send_as_operator(&node, "POST", "/api/v1/notes", "application/json", &body.to_string())
            .await
            .json();
    assert_eq!(report.change, Some(ChangeKind::Created));
    assert_warned(&report.more.warnings);
}

#[tokio::test]
async fn the_page_warns_before_a_description_or_a_note_is_signed() {
    const WARNING: &str = "Texten innehåller ett personnummer";
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    for (text, is_warned) in [("Antal cyklar.", false), (TEXT, true)] {
        let mut fields = bicycle_dataset_form();
        // The second field is the description.
        fields[1] = ("description_sv", text);
        let sent = browser.post("/share/dataset?lang=sv", &fields).await;
        assert_eq!(browser.follow(&sent).await.text().contains(WARNING), is_warned);
    }

    let mut note = vec![("kind", "lesson"), ("title", "Råd"), ("text", TEXT), ("anyway", "yes")];
    let page = browser.post("/share/note?lang=sv", &note).await.text();
    assert!(page.contains(WARNING) && page.contains("name=\"warned\""), "{page}");
    assert_eq!(get(&node, "/api/v1/notes").await.json::<NoteList>().total, Some(0));
    note.push(("warned", "yes"));
    assert_eq!(browser.post("/share/note?lang=sv", &note).await.status, StatusCode::SEE_OTHER);
    assert_eq!(get(&node, "/api/v1/notes").await.json::<NoteList>().total, Some(1));
}
