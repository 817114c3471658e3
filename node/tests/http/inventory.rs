//! A spreadsheet as the catalogue: import, export and the round trip between them.

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use dela_protocol::api::{CheckReport, ImportReport, Problem};

use super::fixture::{Node, OWN, TOKEN, empty_node};
use super::share::Browser;
use super::site::Site;
use super::{Answer, get, send, send_as_operator};

const INVENTORY: &str = "Titel;Beskrivning;Licens;Adress;Format;Handläggare
Badplatser;Prover.;CC0;https://aby.example/bad.csv;CSV;Bo
Skolor;=1+1;CC0;https://aby.example/skol.csv;CSV;Bo
";

async fn import(node: &Node, query: &str, file: impl Into<Vec<u8>>) -> Answer {
    let request = Request::post(format!("/api/v1/imports{query}"))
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

/// Returns how many records were created, changed and withdrawn.
fn changes(answer: &Answer) -> (u64, u64, u64) {
    let report: ImportReport = answer.json();
    assert_eq!(report.format, "inventory");
    (report.created, report.changed, report.withdrawn)
}

#[tokio::test]
async fn rows_are_published_and_a_removed_row_is_withdrawn() {
    let node = empty_node();
    let answer = send_as_operator(&node, "POST", "/api/v1/imports", "text/csv", INVENTORY).await;
    assert_eq!(changes(&answer), (2, 0, 0));
    // "Handläggare" is not a column of the inventory.
    assert_eq!(answer.json::<ImportReport>().warnings[0].rule, "inventory-unknown-column");
    assert_eq!(changes(&import(&node, "", INVENTORY).await), (0, 0, 0));
    let workbook = export(&node, "format=xlsx").await.body;
    assert_eq!(changes(&import(&node, "", workbook).await), (0, 0, 0));

    let shorter = INVENTORY.split("Skolor").next().unwrap();
    assert_eq!(changes(&import(&node, "?add_only=true", shorter).await), (0, 0, 0));
    assert_eq!(changes(&import(&node, "", shorter).await), (0, 0, 1));
}

#[tokio::test]
async fn an_export_changes_only_what_was_edited() {
    let node = empty_node();
    assert_eq!(import(&node, "", OWN).await.status, StatusCode::OK);
    let commands = node.world().commands;
    for query in ["format=xlsx&language=sv", "language=en", "format=csv&language=sv"] {
        let file = export(&node, query).await.body;
        assert_eq!(changes(&import(&node, "", file).await), (0, 0, 0), "{query}");
    }
    assert_eq!(node.world().commands, commands, "nothing was signed");
    let edited = export(&node, "format=csv").await.text().replacen("\r\nLuft", "\r\nStadsluft", 1);
    assert_eq!(changes(&import(&node, "", edited).await), (0, 1, 0));
}

#[tokio::test]
async fn errors_name_the_cell_and_change_nothing() {
    let node = empty_node();
    let problem: Problem = import(&node, "", INVENTORY.replace("CC0", "Fri")).await.json();
    for place in ["row 2, column C (Licens)", "row 3, column C (Licens)"] {
        assert!(problem.detail.contains(place), "{}", problem.detail);
    }
    let template = export(&node, "template=true").await.body;
    assert!(import(&node, "", template).await.json::<Problem>().detail.contains("no rows"));
    let data: Problem = import(&node, "", "År;Antal\n2024;5\n2025;6\n").await.json();
    assert!(data.hint.unwrap().contains("dela put"));
    let one = send_as_operator(&node, "POST", "/api/v1/datasets", "text/csv", INVENTORY).await;
    assert!(one.json::<Problem>().detail.contains("inventory"));
    let strict = import(&node, "?strict=true", "Titel;Licens\nBad;CC0\n").await;
    assert!(strict.json::<Problem>().findings.iter().all(|finding| finding.line == Some(2)));
    assert_eq!(strict.status, StatusCode::UNPROCESSABLE_ENTITY);
    assert_eq!(node.world().commands, 0);
    assert_eq!(get(&node, "/api/v1/inventory").await.status, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn an_inventory_is_checked_and_fetched_from_a_url() {
    let node = empty_node();
    let site = Site::start();
    let report: CheckReport =
        send_as_operator(&node, "POST", "/api/v1/check", "text/csv", INVENTORY).await.json();
    assert_eq!((report.format.as_str(), report.datasets, report.errors), ("inventory", 2, 0));
    site.serve("/lista.csv", "text/csv", INVENTORY);
    let query = format!("?address={}", site.address("/lista.csv"));
    assert_eq!(changes(&import(&node, &query, "").await), (2, 0, 0));
}

#[tokio::test]
async fn the_import_page_offers_the_template_and_the_export() {
    let node = empty_node();
    import(&node, "", INVENTORY).await;
    let browser = Browser::sign_in(&node).await;
    assert!(
        browser.get("/share/import").await.text().contains("/share/import/inventory?file=template")
    );
    let csv = browser.get("/share/import/inventory?file=csv&lang=sv").await;
    // The apostrophe keeps a spreadsheet from running the description as a formula.
    assert!(csv.text().contains("\r\nSkolor;'=1+1;"), "{}", csv.text());
    let template = browser.get("/share/import/inventory?file=template&lang=sv").await;
    assert_eq!(template.header("content-disposition"), "attachment; filename=\"mall.xlsx\"");
}

#[tokio::test]
async fn marked_rows_are_left_out_and_renumbered_rows_are_refused() {
    let node = empty_node();
    let file = |rows: &str| format!("ID;Titel;Beskrivning;Status\n{rows}");
    let rows = "1;Bad;Text;Publicerad\n2;Skolor;Text;Utkast\n3;Brunnar;Text;Sekretess\n\
                4;Utegym;Text;Hos jurist\n";
    let report: ImportReport = import(&node, "", file(rows)).await.json();
    assert_eq!((report.datasets, report.created), (1, 1));
    let held = report.warnings.iter().skip(1).map(|it| (it.rule.as_str(), it.line.unwrap()));
    let expected =
        [("inventory-marked", 3), ("inventory-marked", 4), ("inventory-unclear-status", 5)];
    assert_eq!(held.collect::<Vec<_>>(), expected);

    // A new first row has pushed "Bad" from number 1 to number 2.
    let shifted = import(&node, "", file("1;Avfall;Text;Klar\n2;Bad;Text;Klar\n")).await;
    let detail = shifted.json::<Problem>().detail;
    assert!(detail.contains("row 3, column B (Titel): \"Bad\" is published with the identifier 1"));
    assert_eq!(node.world().commands, 1);
}
