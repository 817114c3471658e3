//! A reviewer's answers about a held part, and the problems that published faults cause.

use super::periods::{ledger, problems_of, strip, with_ledgers};
use super::*;
use crate::http::held::{held_editions, only_held_edition};
use crate::http::share::Browser;

/// Submits a part that the node must hold, and returns the questions about it.
async fn hold(dataset: Dataset<'_>, name: &str, content: String) -> Value {
    let response = dataset.try_put(&format!("{name}&part_of=year&guard=true"), content).await;
    assert_eq!(response.status, StatusCode::CONFLICT, "{}", response.text());
    held_editions(dataset.node).await[0]["questions"].take()
}

async fn try_accept(node: &Node, answers: &str) -> Answer {
    let (held, _) = only_held_edition(node).await;
    request_as_operator(node, "POST", &format!("{held}/accept?{answers}")).await
}

async fn accept(node: &Node, answers: &str) {
    expect_json(&try_accept(node, answers).await);
    assert_eq!(held_editions(node).await, [] as [Value; 0]);
}

/// Returns the query parameter that answers that `heading` is the column `known`.
fn renaming(known: &str, heading: &str) -> String {
    let change = json!({ "rules": [], "renamed_columns": { known: heading } });
    dela_http::url::query([("redact", change.to_string().as_str())])
}

/// Returns the sum of [`ledger`] for some whole months.
fn sum_of(months: &[u32]) -> f64 {
    months.iter().map(|month| f64::from(56_000 * month) + 1_554.0).sum()
}

/// Returns a month whose last row is its exact total.
fn with_total(month: u32) -> String {
    let total = sum_of(&[month]).to_string().replace('.', ",");
    format!("{};Summa;;{total}\n", ledger(month, 28))
}

#[tokio::test]
async fn a_correction_replaces_its_month_and_so_does_the_next() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2, 3]).await;
    for month in [2, 3] {
        let original = format!("export-{month}.csv");
        let corrected = ledger(month, 28).replace("Bolag 1", "Firma 1");
        let questions = hold(dataset, &format!("ny-{month}.csv"), corrected).await;
        assert_eq!(questions, json!([{ "parameter": "replaces", "about": original }]));
        accept(&node, &format!("replaces={original}")).await;
    }

    assert_eq!(dataset.sum().await, sum_of(&[1, 2, 3]));
    // Each of the seven suppliers has 8 of a month's 56 rows.
    assert_eq!(dataset.rows("Leverantör=Firma+1+AB").await["total"], 16);
    let files = expect_json(&dataset.get("/tables").await)["tables"][0]["files"].take();
    assert_eq!(files, json!(["export-1.csv", "export-2.csv", "export-3.csv"]));
}

#[tokio::test]
async fn a_wrong_answer_changes_nothing() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2]).await;
    hold(dataset, "march.csv", ledger(3, 28).replace("Belopp", "Summa")).await;
    for (answer, error) in [
        ("replaces=other.csv".to_owned(), "other.csv"),
        ("last_row_is_total=true".to_owned(), "does not look like a total"),
        (renaming("Belopp", "Okänd"), "has no column"),
        (renaming("Konto", "Summa"), "has both"),
        (renaming("Belop", "Summa"), "no file of the dataset has it"),
        ("period=mars".to_owned(), "is not a period"),
    ] {
        let refused = try_accept(&node, &answer).await;
        assert!(refused.status.is_client_error(), "{answer}");
        assert_contains_all(&refused.text(), &[error]);
    }

    // The two published months have 56 rows each.
    assert_eq!(dataset.count().await, 112);
    assert_eq!(held_editions(&node).await.len(), 1);
}

#[tokio::test]
async fn a_short_month_can_be_called_whole() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2]).await;
    // The file ends on the 12th.
    let questions = hold(dataset, "march.csv", ledger(3, 12)).await;
    assert_eq!(questions, json!([{ "parameter": "whole", "about": "2025-03" }]));
    accept(&node, "whole=true").await;
    assert_eq!(strip(dataset, "calendar").await, "2025-01 whole, 2025-02 whole, 2025-03 whole");
}

#[tokio::test]
async fn a_renamed_column_is_answered_once_and_either_heading_may_follow() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2]).await;
    let renamed = |month| ledger(month, 28).replace("Belopp", "Netto");
    let questions = hold(dataset, "3.csv", renamed(3)).await;
    assert_eq!(
        questions,
        json!([{ "parameter": "redact", "about": "Netto", "columns": ["Belopp"] }])
    );
    accept(&node, &renaming("Belopp", "Netto")).await;

    dataset.put("4.csv&part_of=year&guard=true", renamed(4)).await;
    dataset.put("5.csv&part_of=year&guard=true", ledger(5, 28)).await;
    dataset.put("6.csv&part_of=year&guard=true", renamed(6)).await;
    assert_eq!(dataset.sum().await, sum_of(&[1, 2, 3, 4, 5, 6]));
    assert!(problems_of(&node, "table").await.is_empty());
}

#[tokio::test]
async fn a_lone_file_keeps_the_name_of_a_renamed_column() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.put("a.csv", ledger(1, 27)).await;
    let renamed = |last_day| ledger(1, last_day).replace("Belopp", "Netto");
    assert_eq!(dataset.try_put("a.csv&guard=true", renamed(27)).await.status, 409);
    accept(&node, &renaming("Belopp", "Netto")).await;

    dataset.put("a.csv&guard=true", renamed(28)).await;
    assert_eq!(dataset.sum().await, sum_of(&[1]));
}

#[tokio::test]
async fn a_garbled_byte_order_mark_is_no_new_heading() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2]).await;
    dataset.put("3.csv&part_of=year&guard=true", format!("ï»¿{}", ledger(3, 28))).await;
    assert_eq!(dataset.rows("Datum=2025-03").await["total"], 56);
}

#[tokio::test]
async fn a_mask_follows_its_column_to_a_new_heading() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2]).await;
    dataset.mask_supplier("year", "Bolag 1 AB").await;
    let renamed = |month| ledger(month, 28).replace("Leverantör", "Mottagare");
    hold(dataset, "3.csv", renamed(3)).await;
    accept(&node, &renaming("Leverantör", "Mottagare")).await;
    dataset.put("4.csv&part_of=year&guard=true", renamed(4)).await;

    // Each supplier has 8 rows in each of the four months.
    assert_eq!(dataset.rows("Leverantör=Bolag+2+AB").await["total"], 32);
    assert!(!dataset.get("/rows.csv").await.text().contains("Bolag 1"));
}

#[tokio::test]
async fn a_row_of_totals_is_answered_once_for_earlier_and_later_months() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1]).await;
    hold(dataset, "3.csv", with_total(3)).await;
    // January is replaced without the guard, so its total is published as a row.
    let earlier = dataset.try_put("export-1.csv", with_total(1)).await;
    assert!(earlier.status.is_success());
    assert_contains_all(
        &problems_of(&node, "table").await.concat(),
        &["last row of export-1.csv is a total"],
    );

    let held = held_editions(&node).await.remove(0);
    assert_eq!(held["questions"], json!([{ "parameter": "last_row_is_total" }]));
    let path =
        format!("/api/v1/held/{}/accept?last_row_is_total=true", held["id"].as_str().unwrap());
    expect_json(&request_as_operator(&node, "POST", &path).await);
    dataset.put("4.csv&part_of=year&guard=true", with_total(4)).await;

    assert_eq!(dataset.sum().await, sum_of(&[1, 3, 4]));
    assert!(problems_of(&node, "table").await.is_empty());
}

#[tokio::test]
async fn a_row_of_totals_is_left_out_of_a_masked_table() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2]).await;
    dataset.mask_supplier("year", "Bolag 1 AB").await;
    hold(dataset, "3.csv", with_total(3)).await;
    accept(&node, "last_row_is_total=true").await;
    dataset.put("4.csv&part_of=year&guard=true", with_total(4)).await;

    assert_eq!(dataset.sum().await, sum_of(&[1, 2, 3, 4]));
    assert!(!dataset.get("/rows.csv").await.text().contains("Bolag 1"));
}

#[tokio::test]
async fn an_amount_that_is_split_by_its_headings_is_a_problem_until_staff_answer() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2]).await;
    dataset.add("3.csv", ledger(3, 28).replace("Belopp", "Netto")).await;
    assert_contains_all(
        &problems_of(&node, "table").await.concat(),
        &["column Belopp and the others Netto"],
    );

    for answer in [json!({ "Netto": "Netto" }), json!({ "Netto": "Belopp" })] {
        dataset.change(json!({ "rename": answer })).await;
        assert!(problems_of(&node, "table").await.is_empty());
    }
}

#[tokio::test]
async fn a_part_that_may_be_misread_is_a_problem_until_it_is_corrected() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1]).await;
    // One row gets a cell too many.
    dataset.add("2.csv", ledger(2, 28).replacen("Inköp", "Inköp;varor", 1)).await;
    assert_contains_all(
        &problems_of(&node, "table").await.concat(),
        &["rows of 2.csv may be misread"],
    );
    dataset.add("2.csv", ledger(2, 28)).await;
    assert!(problems_of(&node, "table").await.is_empty());
}

#[tokio::test]
async fn the_page_asks_all_questions_at_once() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2]).await;
    let correction = ledger(2, 28).replace("Belopp", "Netto").replace("Bolag 1", "Firma 1");
    hold(dataset, "ny.csv", correction).await;

    let clerk = Browser::sign_in(&node).await;
    let asked = clerk.get("/share/held?lang=en").await.text();
    assert_contains_all(&asked, &["It replaces export-2.csv", "the same as “Belopp”"]);
    assert!(!asked.contains(" checked") && !asked.contains(" selected"));

    let id = held_editions(&node).await[0]["id"].as_str().unwrap().to_owned();
    let fields =
        [("id", &*id), ("place", "replaces:export-2.csv"), ("column:Netto", "same:Belopp")];
    let done = clerk.follow(&clerk.post("/share/held/accept?lang=en", &fields).await).await.text();
    assert_contains_all(&done, &["has been accepted", "No edition is waiting"]);
    assert_eq!(dataset.sum().await, sum_of(&[1, 2]));
    assert_eq!(dataset.rows("Leverantör=Firma+1+AB").await["total"], 8);
}

#[tokio::test]
async fn naming_the_wrong_month_changes_nothing() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2, 3]).await;
    hold(dataset, "ny.csv", ledger(3, 28).replace("Bolag 1", "Firma 1")).await;
    // The held file has the dates of March.
    let refused = try_accept(&node, "replaces=export-2.csv").await;
    assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY);

    accept(&node, "replaces=export-3.csv").await;
    assert_eq!(dataset.sum().await, sum_of(&[1, 2, 3]));
}

#[tokio::test]
async fn a_held_edition_of_one_file_can_replace_another() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2, 3]).await;
    hold(dataset, "export-3.csv", ledger(2, 28).replace("Bolag 1", "Firma 1")).await;
    accept(&node, "replaces=export-2.csv").await;
    assert_eq!(dataset.sum().await, sum_of(&[1, 2, 3]));
    assert_eq!(dataset.rows("Leverantör=Firma+1+AB").await["total"], 8);
}

#[tokio::test]
async fn a_month_is_held_if_its_usual_total_is_not_found() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1]).await;
    hold(dataset, "2.csv", with_total(2)).await;
    accept(&node, "last_row_is_total=true").await;

    // The last row has no label, and is not the exact sum, which is 169,554.
    let inexact = format!("{};;;170000,00\n", ledger(3, 28));
    assert_eq!(
        hold(dataset, "3.csv", inexact).await,
        json!([{ "parameter": "last_row_is_total" }])
    );
    accept(&node, "last_row_is_total=true").await;
    assert_eq!(dataset.sum().await, sum_of(&[1, 2, 3]));
}
