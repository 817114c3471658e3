//! A spreadsheet as the catalogue: import, export and the round trip between them.

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use dela_protocol::api::{CheckReport, ImportReport, Problem};

use super::fixture::{Node, OWN, TOKEN, empty_node};
use super::requests::expect_json;
use super::share::Browser;
use super::site::Site;
use super::{
    Answer, assert_contains, get, post_dataset, publication_count, send, send_as_operator,
};

const TWO_ROWS: &str = "Titel;Beskrivning;Licens;Adress;Format;Handläggare
Badplatser;Prover.;CC0;https://aby.example/bad.csv;CSV;Bo
Skolor;=1+1;CC0;https://aby.example/skol.csv;CSV;Bo
";

async fn import(node: &Node, file: impl Into<Vec<u8>>) -> Answer {
    import_with(node, "", file).await
}

/// Imports a file without stating its media type, with this query string.
async fn import_with(node: &Node, query: &str, file: impl Into<Vec<u8>>) -> Answer {
    let request = Request::post(format!("/api/v1/imports?{query}"))
        .header(header::AUTHORIZATION, format!("Bearer {TOKEN}"))
        .body(Body::from(file.into()));
    send(&node.router, request.unwrap()).await
}

async fn export(node: &Node, query: &str) -> Answer {
    let answer =
        send_as_operator(node, "GET", &format!("/api/v1/inventory?{query}"), "text/plain", "")
            .await;
    assert_eq!(answer.status, StatusCode::OK);
    answer
}

/// How many records an import created, changed and withdrew.
#[derive(Debug, PartialEq, Eq)]
struct Changes {
    created: u64,
    changed: u64,
    withdrawn: u64,
}

const NO_CHANGES: Changes = Changes { created: 0, changed: 0, withdrawn: 0 };

fn changes_of(import: &Answer) -> Changes {
    let ImportReport { format, created, changed, withdrawn, .. } = import.json();
    assert_eq!(format, "inventory");
    Changes { created, changed, withdrawn }
}

#[tokio::test]
async fn the_datasets_follow_the_rows_of_the_inventory() {
    let node = empty_node();

    let first = send_as_operator(&node, "POST", "/api/v1/imports", "text/csv", TWO_ROWS).await;
    assert_eq!(changes_of(&first), Changes { created: 2, ..NO_CHANGES });
    // The file has a column "Handläggare", which an inventory does not have.
    assert_eq!(first.json::<ImportReport>().warnings[0].rule, "inventory-unknown-column");

    let repeated = import(&node, TWO_ROWS).await;
    assert_eq!(changes_of(&repeated), NO_CHANGES);
    let as_workbook = import(&node, export(&node, "format=xlsx").await.body).await;
    assert_eq!(changes_of(&as_workbook), NO_CHANGES);

    let (without_second_row, _) = TWO_ROWS.split_once("Skolor").unwrap();
    let adding_only = import_with(&node, "add_only=true", without_second_row).await;
    assert_eq!(changes_of(&adding_only), NO_CHANGES);
    let replacing = import(&node, without_second_row).await;
    assert_eq!(changes_of(&replacing), Changes { withdrawn: 1, ..NO_CHANGES });
}

#[tokio::test]
async fn a_reimported_export_changes_only_what_was_edited() {
    let node = empty_node();
    expect_json(&import(&node, OWN).await);
    let publications_before = publication_count(&node);

    for options in ["format=xlsx&language=sv", "language=en", "format=csv&language=sv"] {
        let unedited = export(&node, options).await.body;
        let reimport = import(&node, unedited).await;
        assert_eq!(changes_of(&reimport), NO_CHANGES, "{options}");
    }
    assert_eq!(publication_count(&node), publications_before);

    let csv = export(&node, "format=csv").await.text();
    let one_title_edited = import(&node, csv.replacen("\r\nLuft", "\r\nStadsluft", 1)).await;
    assert_eq!(changes_of(&one_title_edited), Changes { changed: 1, ..NO_CHANGES });
}

#[tokio::test]
async fn a_refused_inventory_is_explained_and_changes_nothing() {
    let node = empty_node();

    let unknown_licence: Problem = import(&node, TWO_ROWS.replace("CC0", "Fri")).await.json();
    assert_contains(&unknown_licence.detail, "row 2, column C (Licens)");
    assert_contains(&unknown_licence.detail, "row 3, column C (Licens)");

    let template = export(&node, "template=true").await.body;
    let unfilled: Problem = import(&node, template).await.json();
    assert_contains(&unfilled.detail, "no rows");

    let data_file: Problem = import(&node, "År;Antal\n2024;5\n2025;6\n").await.json();
    assert_contains(&data_file.hint.unwrap(), "dela put");

    let as_one_dataset: Problem = post_dataset(&node, "text/csv", TWO_ROWS).await.json();
    assert_contains(&as_one_dataset.detail, "inventory");

    let incomplete_row = import_with(&node, "strict=true", "Titel;Licens\nBad;CC0\n").await;
    assert_eq!(incomplete_row.status, StatusCode::UNPROCESSABLE_ENTITY);
    assert!(incomplete_row.json::<Problem>().findings.iter().all(|it| it.line == Some(2)));

    let export_without_token = get(&node, "/api/v1/inventory").await;
    assert_eq!(export_without_token.status, StatusCode::UNAUTHORIZED);
    assert_eq!(publication_count(&node), 0);
}

#[tokio::test]
async fn an_inventory_is_checked_and_then_imported_from_a_url() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/lista.csv", "text/csv", TWO_ROWS);

    let check = send_as_operator(&node, "POST", "/api/v1/check", "text/csv", TWO_ROWS).await;
    let report: CheckReport = check.json();
    assert_eq!(report.format, "inventory");
    assert_eq!(report.datasets, 2);
    assert_eq!(report.errors, 0);

    let no_body = "";
    let fetched =
        import_with(&node, &format!("address={}", site.address("/lista.csv")), no_body).await;
    assert_eq!(changes_of(&fetched), Changes { created: 2, ..NO_CHANGES });
}

#[tokio::test]
async fn the_import_page_offers_the_template_and_the_export() {
    let node = empty_node();
    import(&node, TWO_ROWS).await;
    let browser = Browser::sign_in(&node).await;

    let page = browser.get("/share/import").await.text();
    assert_contains(&page, "/share/import/inventory?file=template");
    let template = browser.get("/share/import/inventory?file=template&lang=sv").await;
    assert_eq!(template.header("content-disposition"), "attachment; filename=\"mall.xlsx\"");

    // An apostrophe keeps a spreadsheet from running the description "=1+1" as a formula.
    let csv = browser.get("/share/import/inventory?file=csv&lang=sv").await.text();
    assert_contains(&csv, "\r\nSkolor;'=1+1;");
}

#[tokio::test]
async fn marked_rows_are_left_out_and_renumbered_rows_are_refused() {
    let node = empty_node();
    let one_published_row = "ID;Titel;Beskrivning;Status\n\
                             1;Bad;Text;Publicerad\n\
                             2;Skolor;Text;Utkast\n\
                             3;Brunnar;Text;Sekretess\n\
                             4;Utegym;Text;Hos jurist\n";

    let report: ImportReport = import(&node, one_published_row).await.json();
    assert_eq!(report.datasets, 1);
    assert_eq!(report.created, 1);
    let rules_and_lines: Vec<_> =
        report.warnings[1..].iter().map(|it| (it.rule.as_str(), it.line.unwrap())).collect();
    assert_eq!(
        rules_and_lines,
        [("inventory-marked", 3), ("inventory-marked", 4), ("inventory-unclear-status", 5)]
    );

    let renumbered = "ID;Titel;Beskrivning;Status\n1;Avfall;Text;Klar\n2;Bad;Text;Klar\n";
    let problem: Problem = import(&node, renumbered).await.json();
    let reason = "row 3, column B (Titel): \"Bad\" is published with the identifier 1";
    assert_contains(&problem.detail, reason);
    assert_eq!(publication_count(&node), 1);
}

#[tokio::test]
async fn a_hidden_row_is_neither_published_nor_withdrawn() {
    let workbook_hiding = |row| {
        let mut workbook = rust_xlsxwriter::Workbook::new();
        let sheet = workbook.add_worksheet();
        sheet.write_row_matrix(0, 0, TWO_ROWS.lines().map(|line| line.split(';'))).unwrap();
        sheet.set_row_hidden(row).unwrap();
        workbook.save_to_buffer().unwrap()
    };
    let node = super::fixture::empty_node();
    let titles = async || super::get(&node, "/api/v1/datasets").await.text();

    import_with(&node, "", workbook_hiding(2)).await;
    let published = titles().await;
    assert!(published.contains("Badplatser") && !published.contains("Skolor"), "{published}");

    import_with(&node, "", workbook_hiding(1)).await;
    let published = titles().await;
    assert!(published.contains("Badplatser") && published.contains("Skolor"), "{published}");
}
