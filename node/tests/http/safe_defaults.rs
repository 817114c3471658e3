//! Requests with default options neither overwrite nor leak anything, and are applied as written.

use std::io::{Cursor, Read as _};

use axum::http::StatusCode;
use dela_protocol::api::{ImportReport, PublishReport};
use serde_json::{Value, json};

use super::fixture::{Node, OWN, node_with_catalogues};
use super::requests::try_put_file;
use super::share::Browser;
use super::{
    assert_contains, assert_lacks, find_dataset_id, get, import_with, post_dataset,
    send_as_operator, withdraw_dataset,
};

const JSON: &str = "application/json";

fn budget(description: &str) -> String {
    json!({ "title": [{ "text": "Budget" }], "description": [{ "text": description }] }).to_string()
}

async fn with_table(content: &str) -> (Node, String) {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "badplatser").await;
    let shared = try_put_file(&node, &id, "name=a.csv", "text/csv", content).await;
    assert_eq!(shared.status, StatusCode::OK, "{}", shared.text());
    (node, id)
}

#[tokio::test]
async fn a_taken_title_is_a_conflict_unless_nothing_would_change() {
    let node = node_with_catalogues();
    let first: PublishReport = post_dataset(&node, JSON, &budget("Skolans")).await.json();

    assert_eq!(post_dataset(&node, JSON, &budget("Skolans")).await.status, StatusCode::OK);
    assert_eq!(post_dataset(&node, JSON, &budget("Vårdens")).await.status, StatusCode::CONFLICT);
    assert_contains(&get(&node, &format!("/api/v1/datasets/{}", first.id)).await.text(), "Skolans");
}

#[tokio::test]
async fn an_import_withdraws_only_what_an_import_created() {
    let node = node_with_catalogues();
    let by_hand: PublishReport = post_dataset(&node, JSON, &budget("Skolans")).await.json();
    import_with(&node, "", OWN).await;
    let other = "<https://provby.example/ny> a <http://www.w3.org/ns/dcat#Dataset>; \
                 <http://purl.org/dc/terms/title> \"Ny\"@sv.";

    let report: ImportReport = import_with(&node, "", other).await.json();

    assert!(report.withdrawn > 0);
    let kept = get(&node, &format!("/api/v1/datasets/{}", by_hand.id)).await;
    assert_eq!(kept.status, StatusCode::OK);
}

#[tokio::test]
async fn the_form_creates_a_new_dataset_beside_a_withdrawn_namesake() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let create = async || {
        let form = super::share::bicycle_dataset_form();
        let preview = browser.submit("/share/dataset?lang=sv", &form).await;
        browser.publish_preview(&preview).await;
        find_dataset_id(&node, &form[0].1.replace(' ', "+")).await
    };

    let first = create().await;
    withdraw_dataset(&node, &first).await;

    assert_ne!(create().await, first);
}

#[tokio::test]
async fn a_workbook_loses_its_authors_under_any_name() {
    let mut workbook = rust_xlsxwriter::Workbook::new();
    let properties = rust_xlsxwriter::DocProperties::new()
        .set_author("Testsson")
        .set_custom_property("_AuthorEmail", "Testsson@provby.example");
    workbook.set_properties(&properties);
    workbook.add_worksheet().write_column(0, 0, ["Plats", "Alsjön", "Viken"]).unwrap();
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "badplatser").await;

    let bytes = workbook.save_to_buffer().unwrap();
    let path = format!("/api/v1/datasets/{id}/files?name=export");
    send_as_operator(&node, "POST", &path, "application/octet-stream", &bytes).await;

    let public = get(&node, &format!("/dataset/{id}/file/export")).await;
    let mut archive = zip::ZipArchive::new(Cursor::new(public.body)).unwrap();
    for name in ["docProps/core.xml", "docProps/custom.xml"] {
        let mut part = String::new();
        archive.by_name(name).unwrap().read_to_string(&mut part).unwrap();
        assert_lacks(&part, "Testsson");
    }
}

#[tokio::test]
async fn a_parameter_that_cannot_be_applied_is_refused() {
    let (node, id) = with_table("ort,not,belopp\nAlvik,x,100\nBerga,,200\n").await;
    let rows =
        async |query: &str| get(&node, &format!("/api/v1/datasets/{id}/rows.csv?{query}")).await;

    for query in ["ort=", "ort__in=", "not__isnull=no", "ort__sort=down", "_sort=ort&_sort=belopp"]
    {
        assert_eq!(rows(query).await.status, StatusCode::BAD_REQUEST, "{query}");
    }
    assert_eq!(rows("not__isnull=0&belopp__sum").await.text().lines().nth(1), Some("100"));
    let page = get(&node, &format!("/dataset/{id}/table?ort=")).await;
    assert!(!page.status.is_client_error(), "a form sends its unused fields empty");
}

#[tokio::test]
async fn plain_csv_escapes_only_the_cells_that_can_call_a_function() {
    let cells = ["=A1", "@SUM(5)", "-cmd|x", "+Blad!A1", "+46 8", "@provby", "-5 grader"];
    let (node, id) = with_table(&format!("text,nr\n{},1\n", cells.join(",1\n"))).await;

    let csv = get(&node, &format!("/api/v1/datasets/{id}/rows.csv")).await.text();

    let written: Vec<_> = csv.lines().skip(1).map(|line| line.trim_end_matches(",1")).collect();
    assert_eq!(
        written,
        ["'=A1", "'@SUM(5)", "'-cmd|x", "'+Blad!A1", "+46 8", "@provby", "-5 grader"]
    );
}

#[tokio::test]
async fn revoking_a_token_ends_those_that_were_created_with_it() {
    let node = node_with_catalogues();
    let new = json!({ "name": "admin", "role": "govern" }).to_string();
    let made: Value = send_as_operator(&node, "POST", "/api/v1/tokens", JSON, &new).await.json();
    let administrator = Browser::sign_in_with(&node, made["token"].as_str().unwrap()).await;
    administrator.post("/share/access", &[("name", "egen"), ("role", "govern")]).await;
    let list = async || send_as_operator(&node, "GET", "/api/v1/tokens", JSON, "").await.text();
    assert_contains(&list().await, "egen");

    send_as_operator(&node, "DELETE", "/api/v1/tokens/admin", JSON, "").await;

    assert_lacks(&list().await, "egen");
}
