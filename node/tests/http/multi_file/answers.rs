//! A reviewer's answers about a held part, and the problems that published faults cause.

use super::periods::{WHOLE_MONTH_ROWS, month_until_day, whole_month};
use super::*;

/// Each of the seven suppliers has this many rows in a [`whole_month`].
const ROWS_PER_SUPPLIER_AND_MONTH: u32 = WHOLE_MONTH_ROWS / 7;

impl Dataset<'_> {
    /// Uploads a part that the node must hold, and returns the questions about it.
    async fn upload_held_part(self, name: &str, content: String) -> Value {
        let answer = self.try_upload_guarded_part(name, content).await;
        assert_eq!(answer.status, StatusCode::CONFLICT, "{}", answer.text());
        held_editions(self.node).await[0]["questions"].take()
    }

    async fn rows_of_supplier(self, supplier: &str) -> Value {
        self.query(&format!("Leverantör={}", supplier.replace(' ', "+"))).await["total"].take()
    }
}

/// Accepts the only held edition with these answers, after which nothing may be held.
async fn accept_held_with(node: &Node, answers: &str) {
    expect_json(&try_accept_held_with(node, answers).await);
    assert_eq!(held_editions(node).await, [] as [Value; 0]);
}

/// Returns the query parameter that answers that the column `known` now has this heading.
fn column_renamed(known: &str, heading: &str) -> String {
    let change = json!({ "rules": [], "renamed_columns": { known: heading } });
    dela_http::url::query([("redact", change.to_string().as_str())])
}

fn sum_of_whole_months(months: &[u32]) -> f64 {
    months.iter().map(|month| f64::from(56_000 * month) + 1_554.0).sum()
}

/// Returns a month whose last row is its exact total.
fn month_with_total_row(month: u32) -> String {
    let total = sum_of_whole_months(&[month]).to_string().replace('.', ",");
    format!("{};Summa;;{total}\n", whole_month(month))
}

async fn table_problems(node: &Node) -> String {
    problems_of_kind(node, "table").await.concat()
}

#[tokio::test]
async fn each_correction_under_a_new_name_can_replace_its_month() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY, MARCH]).await;

    for month in [FEBRUARY, MARCH] {
        let original = format!("export-{month}.csv");
        let correction = whole_month(month).replace("Bolag 1", "Firma 1");
        let questions = dataset.upload_held_part(&format!("ny-{month}.csv"), correction).await;
        assert_eq!(questions, json!([{ "parameter": "replaces", "about": original }]));
        accept_held_with(&node, &format!("replaces={original}")).await;
    }

    assert_eq!(dataset.sum_of_amounts().await, sum_of_whole_months(&[JANUARY, FEBRUARY, MARCH]));
    assert_eq!(dataset.rows_of_supplier("Firma 1 AB").await, 2 * ROWS_PER_SUPPLIER_AND_MONTH);
    let files = dataset.files_of_first_table().await;
    assert_eq!(files, json!(["export-1.csv", "export-2.csv", "export-3.csv"]));
}

#[tokio::test]
async fn a_wrong_answer_changes_nothing() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY]).await;
    dataset.upload_held_part("march.csv", whole_month(MARCH).replace("Belopp", "Summa")).await;

    for (wrong_answer, error) in [
        ("replaces=other.csv", "other.csv"),
        ("last_row_is_total=true", "does not look like a total"),
        (&column_renamed("Belopp", "Okänd"), "has no column"),
        (&column_renamed("Konto", "Summa"), "has both"),
        (&column_renamed("Belop", "Summa"), "no file of the dataset has it"),
        ("period=mars", "is not a period"),
    ] {
        let refused = try_accept_held_with(&node, wrong_answer).await;
        assert!(refused.status.is_client_error(), "{wrong_answer}");
        assert_contains_all(&refused.text(), &[error]);
    }

    assert_eq!(dataset.row_count().await, 2 * WHOLE_MONTH_ROWS);
    assert_eq!(held_editions(&node).await.len(), 1);
}

#[tokio::test]
async fn a_short_month_can_be_called_whole() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY]).await;

    let questions = dataset.upload_held_part("march.csv", month_until_day(MARCH, 12)).await;
    assert_eq!(questions, json!([{ "parameter": "whole", "about": "2025-03" }]));

    accept_held_with(&node, "whole=true").await;
    assert_eq!(dataset.calendar().await, "2025-01 whole, 2025-02 whole, 2025-03 whole");
}

#[tokio::test]
async fn either_heading_passes_once_a_renamed_column_is_answered() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY]).await;
    let with_new_heading = |month| whole_month(month).replace("Belopp", "Netto");
    let questions = dataset.upload_held_part("3.csv", with_new_heading(MARCH)).await;
    assert_eq!(
        questions,
        json!([{ "parameter": "redact", "about": "Netto", "columns": ["Belopp"] }])
    );
    accept_held_with(&node, &column_renamed("Belopp", "Netto")).await;

    dataset.upload_guarded_part("4.csv", with_new_heading(APRIL)).await;
    dataset.upload_guarded_part("5.csv", whole_month(MAY)).await;
    dataset.upload_guarded_part("6.csv", with_new_heading(JUNE)).await;

    let all_months = [JANUARY, FEBRUARY, MARCH, APRIL, MAY, JUNE];
    assert_eq!(dataset.sum_of_amounts().await, sum_of_whole_months(&all_months));
    assert_eq!(table_problems(&node).await, "");
}

#[tokio::test]
async fn a_lone_file_keeps_the_name_of_a_renamed_column() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    let first_edition = month_until_day(JANUARY, 27);
    dataset.upload("a.csv", first_edition.clone()).await;
    let held =
        dataset.try_upload("a.csv&guard=true", first_edition.replace("Belopp", "Netto")).await;
    assert_eq!(held.status, StatusCode::CONFLICT);
    accept_held_with(&node, &column_renamed("Belopp", "Netto")).await;

    dataset.upload("a.csv&guard=true", whole_month(JANUARY).replace("Belopp", "Netto")).await;

    let under_old_name = dataset.query("Belopp__sum").await;
    assert_eq!(under_old_name["rows"][0]["Belopp__sum"], sum_of_whole_months(&[JANUARY]));
}

#[tokio::test]
async fn a_garbled_byte_order_mark_is_no_new_heading() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY]).await;

    dataset.upload_guarded_part("3.csv", format!("ï»¿{}", whole_month(MARCH))).await;

    assert_eq!(dataset.query("Datum=2025-03").await["total"], WHOLE_MONTH_ROWS);
}

#[tokio::test]
async fn a_mask_follows_its_column_to_a_new_heading() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY]).await;
    dataset.mask_supplier("year", "Bolag 1 AB").await;
    let with_new_heading = |month| whole_month(month).replace("Leverantör", "Mottagare");

    dataset.upload_held_part("3.csv", with_new_heading(MARCH)).await;
    accept_held_with(&node, &column_renamed("Leverantör", "Mottagare")).await;
    dataset.upload_guarded_part("4.csv", with_new_heading(APRIL)).await;

    assert_eq!(dataset.rows_of_supplier("Bolag 2 AB").await, 4 * ROWS_PER_SUPPLIER_AND_MONTH);
    assert!(!dataset.get("/rows.csv").await.text().contains("Bolag 1"));
}

#[tokio::test]
async fn a_row_of_totals_is_answered_once_for_earlier_and_later_months() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY]).await;
    dataset.upload_held_part("3.csv", month_with_total_row(MARCH)).await;
    // January is replaced without the guard, so its total is published as a row.
    dataset.upload("export-1.csv", month_with_total_row(JANUARY)).await;
    assert_contains_all(&table_problems(&node).await, &["last row of export-1.csv is a total"]);

    let held_march = held_editions(&node).await.remove(0);
    assert_eq!(held_march["questions"], json!([{ "parameter": "last_row_is_total" }]));
    let accept = format!("{}/accept?last_row_is_total=true", held_path(&held_march));
    expect_json(&request_as_operator(&node, "POST", &accept).await);
    dataset.upload_guarded_part("4.csv", month_with_total_row(APRIL)).await;

    assert_eq!(dataset.sum_of_amounts().await, sum_of_whole_months(&[JANUARY, MARCH, APRIL]));
    assert_eq!(table_problems(&node).await, "");
}

#[tokio::test]
async fn a_row_of_totals_is_left_out_of_a_masked_table() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY]).await;
    dataset.mask_supplier("year", "Bolag 1 AB").await;

    dataset.upload_held_part("3.csv", month_with_total_row(MARCH)).await;
    accept_held_with(&node, "last_row_is_total=true").await;
    dataset.upload_guarded_part("4.csv", month_with_total_row(APRIL)).await;

    let all_months = [JANUARY, FEBRUARY, MARCH, APRIL];
    assert_eq!(dataset.sum_of_amounts().await, sum_of_whole_months(&all_months));
    assert!(!dataset.get("/rows.csv").await.text().contains("Bolag 1"));
}

#[tokio::test]
async fn an_amount_that_is_split_by_its_headings_is_a_problem_until_staff_answer() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY]).await;
    dataset.upload_part("3.csv", whole_month(MARCH).replace("Belopp", "Netto")).await;
    assert_contains_all(&table_problems(&node).await, &["column Belopp and the others Netto"]);

    let keep_apart = json!({ "Netto": "Netto" });
    let join = json!({ "Netto": "Belopp" });
    for answer in [keep_apart, join] {
        dataset.change_tables(json!({ "rename": answer })).await;
        assert_eq!(table_problems(&node).await, "");
    }
}

#[tokio::test]
async fn a_part_that_may_be_misread_is_a_problem_until_it_is_corrected() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY]).await;
    let with_one_cell_too_many = whole_month(FEBRUARY).replacen("Inköp", "Inköp;varor", 1);

    dataset.upload_part("2.csv", with_one_cell_too_many).await;
    assert_contains_all(&table_problems(&node).await, &["rows of 2.csv may be misread"]);

    dataset.upload_part("2.csv", whole_month(FEBRUARY)).await;
    assert_eq!(table_problems(&node).await, "");
}

#[tokio::test]
async fn the_page_asks_all_questions_at_once() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY]).await;
    let correction = whole_month(FEBRUARY).replace("Belopp", "Netto").replace("Bolag 1", "Firma 1");
    dataset.upload_held_part("ny.csv", correction).await;
    let clerk = Browser::sign_in(&node).await;

    let form = clerk.get("/share/held?lang=en").await.text();
    assert_contains_all(&form, &["It replaces export-2.csv", "the same as “Belopp”"]);
    for preselected in [" checked", " selected"] {
        assert!(!form.contains(preselected));
    }

    let held = held_editions(&node).await.remove(0);
    let answers = [
        ("id", held["id"].as_str().unwrap()),
        ("place", "replaces:export-2.csv"),
        ("column:Netto", "same:Belopp"),
    ];
    let accepted = clerk.post("/share/held/accept?lang=en", &answers).await;
    let receipt = clerk.follow(&accepted).await.text();

    assert_contains_all(&receipt, &["has been accepted", "No edition is waiting"]);
    assert_eq!(dataset.sum_of_amounts().await, sum_of_whole_months(&[JANUARY, FEBRUARY]));
    assert_eq!(dataset.rows_of_supplier("Firma 1 AB").await, ROWS_PER_SUPPLIER_AND_MONTH);
}

#[tokio::test]
async fn a_correction_cannot_replace_another_month_than_its_own() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY, MARCH]).await;
    dataset.upload_held_part("ny.csv", whole_month(MARCH).replace("Bolag 1", "Firma 1")).await;

    let in_place_of_february = try_accept_held_with(&node, "replaces=export-2.csv").await;
    assert_eq!(in_place_of_february.status, StatusCode::UNPROCESSABLE_ENTITY);

    accept_held_with(&node, "replaces=export-3.csv").await;
    assert_eq!(dataset.sum_of_amounts().await, sum_of_whole_months(&[JANUARY, FEBRUARY, MARCH]));
}

#[tokio::test]
async fn a_held_edition_of_one_file_can_replace_another() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY, MARCH]).await;
    let corrected_february = whole_month(FEBRUARY).replace("Bolag 1", "Firma 1");
    let name_of_march = "export-3.csv";
    dataset.upload_held_part(name_of_march, corrected_february).await;

    accept_held_with(&node, "replaces=export-2.csv").await;

    assert_eq!(dataset.sum_of_amounts().await, sum_of_whole_months(&[JANUARY, FEBRUARY, MARCH]));
    assert_eq!(dataset.rows_of_supplier("Firma 1 AB").await, ROWS_PER_SUPPLIER_AND_MONTH);
}

#[tokio::test]
async fn a_month_is_held_if_its_usual_total_is_not_found() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY]).await;
    dataset.upload_held_part("2.csv", month_with_total_row(FEBRUARY)).await;
    accept_held_with(&node, "last_row_is_total=true").await;

    let with_unlabelled_rounded_total = format!("{};;;170000,00\n", whole_month(MARCH));
    let questions = dataset.upload_held_part("3.csv", with_unlabelled_rounded_total).await;
    assert_eq!(questions, json!([{ "parameter": "last_row_is_total" }]));

    accept_held_with(&node, "last_row_is_total=true").await;
    assert_eq!(dataset.sum_of_amounts().await, sum_of_whole_months(&[JANUARY, FEBRUARY, MARCH]));
}
