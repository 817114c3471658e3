//! The last edition of a year, after a year-to-date file has started again.

use dela_protocol::api::DatasetView;
use dela_protocol::edition::Editions;

use super::periods::{WHOLE_MONTH_ROWS as MONTH_ROWS, whole_month, whole_year, year_until};
use super::*;
use crate::http::requests::address_of;

const NOVEMBER: u32 = 11;
const YEAR_ROWS: u32 = 12 * MONTH_ROWS;

impl<'a> Dataset<'a> {
    /// Returns a dataset whose `ytd.csv` has January of the next year, while `year` waits for review.
    async fn with_closed_year_held(node: &'a Node, year: u32) -> Self {
        let dataset = Self::new(node, "ledger").await;
        dataset.close_year(year).await;
        dataset
    }

    /// Uploads a whole year as `ytd.csv`, and then January of the next. Accepts that the file has
    /// shrunk, and returns the report of the last upload.
    async fn close_year(self, year: u32) -> Value {
        self.upload("ytd.csv", whole_year(year)).await;
        let report = self.upload("ytd.csv", year_until(year + 1, JANUARY)).await;
        for change in held_editions(self.node).await.iter().filter(|it| it["is_published"] == true)
        {
            let path = format!("{}/accept", held_path(change));
            expect_json(&request_as_operator(self.node, "POST", &path).await);
        }
        report
    }

    async fn change_guard(self, change: Value) {
        expect_json(&self.send_json("PATCH", "/guard", &change).await);
    }
}

async fn first_held_edition(node: &Node) -> Value {
    held_editions(node).await.remove(0)
}

async fn discard(node: &Node, held_edition: &Value) {
    expect_json(&request_as_operator(node, "DELETE", &held_path(held_edition)).await);
}

#[tokio::test]
async fn a_closed_year_can_join_the_table_after_its_edition_has_expired() {
    let node = empty_node();
    let dataset = Dataset::with_closed_year_held(&node, 2022).await;

    // Twelve more editions push the one with 2022 out of the file's history.
    for edition in 2..=13 {
        let content = year_until(2023, FEBRUARY).replace("Inköp", &format!("Inköp {edition}"));
        dataset.upload("ytd.csv", content).await;
    }
    let problems = problems_of_kind(&node, "edition").await.concat();
    assert_contains_all(&problems, &["kept as ytd-2022.csv"]);
    assert_eq!(first_held_edition(&node).await["closed_file"], "ytd.csv");
    assert_eq!(dataset.row_count().await, 2 * MONTH_ROWS);

    accept_held(&node).await;
    let at_same_address = dataset.query(&format!("_file={}", address_of("ytd.csv"))).await;
    assert_eq!(at_same_address["total"], YEAR_ROWS + 2 * MONTH_ROWS);
    assert_contains_all(&dataset.calendar().await, &["2022 whole"]);
    assert!(held_editions(&node).await.is_empty());
}

#[tokio::test]
async fn every_later_year_is_kept_although_the_checks_have_learnt_the_restart() {
    let node = empty_node();
    let dataset = Dataset::with_closed_year_held(&node, 2022).await;
    accept_held(&node).await;

    let report = dataset.close_year(2023).await;

    assert_contains_all(&report["warnings"].to_string(), &["no longer has 2023"]);
    assert_eq!(first_held_edition(&node).await["name"], "ytd-2023.csv");
}

#[tokio::test]
async fn the_answer_on_the_page_can_hold_for_later_years() {
    let node = empty_node();
    let dataset = Dataset::with_closed_year_held(&node, 2022).await;
    let clerk = Browser::sign_in(&node).await;
    let form = clerk.get("/share/held?lang=en").await.text();
    assert_contains_all(&form, &["Publish as a part of the table"]);
    let held = first_held_edition(&node).await;
    clerk
        .post("/share/held/accept", &[("id", held["id"].as_str().unwrap()), ("always", "yes")])
        .await;

    dataset.close_year(2023).await;
    assert!(held_editions(&node).await.is_empty());
    assert_eq!(dataset.row_count().await, 2 * YEAR_ROWS + MONTH_ROWS);

    dataset.change_guard(json!({ "closed_periods": "discard" })).await;
    dataset.close_year(2024).await;
    assert!(held_editions(&node).await.is_empty());
    assert_eq!(dataset.row_count().await, 2 * YEAR_ROWS + MONTH_ROWS, "2024 is not added");
}

/// Signs a new edition of `ytd.csv` without examining it, as an earlier release did.
async fn sign_edition_unexamined(dataset: Dataset<'_>, content: String) {
    let other = Dataset::new(dataset.node, "other").await;
    other.upload("ytd.csv", content).await;

    let mut files = other.get_description().await.json::<DatasetView>().files;
    let earlier = dataset.get_description().await.json::<DatasetView>().files.remove(0);
    files[0].editions.extend(earlier.editions);
    dataset.node.world().publish(true, &[Editions { dataset: dataset.id, files }.statement()]);
}

#[tokio::test]
async fn a_restart_that_was_published_unexamined_is_found_at_the_next_edition() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.upload("ytd.csv", whole_year(2022)).await;
    sign_edition_unexamined(dataset, year_until(2023, JANUARY)).await;

    dataset.upload("ytd.csv", year_until(2023, FEBRUARY)).await;

    assert_eq!(first_held_edition(&node).await["name"], "ytd-2022.csv");
}

#[tokio::test]
async fn a_discarded_year_is_not_asked_about_again() {
    let node = empty_node();
    let dataset = Dataset::with_closed_year_held(&node, 2022).await;
    let [closed_year] = held_editions(&node).await.try_into().unwrap();
    discard(&node, &closed_year).await;

    dataset.upload("ytd.csv", year_until(2023, FEBRUARY)).await;

    assert!(held_editions(&node).await.is_empty());
}

#[tokio::test]
async fn undoing_the_restart_opens_the_year_again() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.upload("ytd.csv", whole_year(2022)).await;
    dataset.upload("ytd.csv", year_until(2023, JANUARY)).await;

    let published_restart = held_editions(&node).await.pop().unwrap();
    discard(&node, &published_restart).await;

    assert!(held_editions(&node).await.is_empty());
    assert_eq!(dataset.row_count().await, YEAR_ROWS);
}

#[tokio::test]
async fn a_closed_year_gets_the_masks_from_before_and_after_its_closing() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.upload("ytd.csv", year_until(2022, NOVEMBER)).await;
    dataset.mask_supplier("ytd.csv", "Bolag 1 AB").await;
    dataset.close_year(2022).await;
    dataset.mask_supplier("ytd.csv", "Bolag 2 AB").await;

    let (held, _) = only_held_edition(&node).await;
    let while_held = request_as_operator(&node, "GET", &format!("{held}/file")).await.text();
    assert_contains_all(&while_held, &["Bolag 3"]);
    assert!(!while_held.contains("Bolag 2"), "{while_held}");

    accept_held(&node).await;
    assert_eq!(dataset.row_count().await, YEAR_ROWS + MONTH_ROWS);
    let public = dataset.get("/rows.csv").await.text();
    assert!(!public.contains("Bolag 1"));
    assert!(!public.contains("Bolag 2"));
}

#[tokio::test]
async fn a_closed_year_is_erased_with_its_edition() {
    let node = empty_node();
    let dataset = Dataset::with_closed_year_held(&node, 2022).await;
    let closed_year = first_held_edition(&node).await;

    dataset.remove_edition("ytd.csv", &closed_year["edition"]).await;

    assert!(held_editions(&node).await.is_empty());
}

#[tokio::test]
async fn a_closed_year_is_erased_with_its_file() {
    let node = empty_node();
    let dataset = Dataset::with_closed_year_held(&node, 2022).await;
    assert_eq!(held_editions(&node).await.len(), 1);

    dataset.remove_file("ytd.csv").await;

    assert!(held_editions(&node).await.is_empty());
}

/// Returns invoices without dates, whose numbers begin with the year.
fn undated_invoices(year: u32, count: u32) -> String {
    let row = |number: u32| format!("V{year}-{number};Bolag {} AB;{}\n", number % 7, 100 + number);
    "Nummer;Leverantör;Belopp\n".to_owned() + &(0..count).map(row).collect::<String>()
}

#[tokio::test]
async fn a_ledger_without_dates_is_kept_when_it_loses_all_its_rows() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.upload("ytd.csv", undated_invoices(2025, 300)).await;
    dataset.upload("ytd.csv", undated_invoices(2026, 30)).await;
    accept_held(&node).await;

    let report = dataset.upload("ytd.csv", undated_invoices(2026, 40)).await;
    assert_contains_all(&report["warnings"].to_string(), &["no longer has its earlier rows"]);

    accept_held(&node).await;
    assert_eq!(dataset.row_count().await, 300 + 40);
}

#[tokio::test]
async fn a_restart_waits_for_the_decision_on_the_last_export_of_the_year() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.upload("ytd.csv", year_until(2022, NOVEMBER)).await;
    let with_renamed_column = |file: String| file.replace("Konto", "Slag");
    let last_export =
        dataset.try_upload("ytd.csv&guard=true", with_renamed_column(whole_year(2022))).await;
    assert_eq!(last_export.status, StatusCode::CONFLICT);

    let new_year = with_renamed_column(year_until(2023, JANUARY));
    let restart = dataset.try_upload("ytd.csv&guard=true", new_year).await;
    assert_contains_all(&restart.text(), &["its last period has a held edition"]);

    accept_held(&node).await;
    assert_eq!(dataset.row_count().await, YEAR_ROWS);
}

#[tokio::test]
async fn late_invoices_in_the_new_year_do_not_double_the_closed_one() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.change_guard(json!({ "closed_periods": "publish" })).await;
    dataset.upload("ytd.csv", whole_year(2022)).await;
    let late_invoice = |number| format!("2022-12-2{};Sen {number} AB;Inköp;5,25\n", number % 9);
    let late_invoices: String = (1..=30).map(late_invoice).collect();

    dataset.upload("ytd.csv", year_until(2023, JANUARY) + &late_invoices).await;

    assert_eq!(dataset.row_count().await, YEAR_ROWS + MONTH_ROWS + 30);
    assert_eq!(dataset.calendar().await, "2022 whole, 2023 partial");
}

#[tokio::test]
async fn an_export_of_two_years_is_kept_when_it_drops_the_first() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.upload("ytd.csv", whole_year(2022) + without_header(&whole_year(2023))).await;

    let without_2022 = whole_year(2023) + without_header(&year_until(2024, JANUARY));
    dataset.try_upload("ytd.csv&guard=true", without_2022).await;
    accept_held(&node).await;

    assert_eq!(first_held_edition(&node).await["closed_file"], "ytd.csv");
}

#[tokio::test]
async fn a_closed_year_outlasts_the_trash_and_a_file_that_takes_its_name() {
    let node = empty_node();
    let dataset = Dataset::with_closed_year_held(&node, 2022).await;
    let closed_year = first_held_edition(&node).await;

    dataset.remove_edition("ytd.csv&trash=true", &closed_year["edition"]).await;
    dataset.upload("ytd-2022.csv", "Notering\nÅret är stängt\n").await;
    assert_eq!(first_held_edition(&node).await["name"], "ytd-2022 (2).csv");

    accept_held(&node).await;
    assert_eq!(dataset.row_count().await, YEAR_ROWS + MONTH_ROWS);
}

#[tokio::test]
async fn a_month_that_the_next_replaces_is_kept_although_the_dataset_may_shrink() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.change_guard(json!({ "allow_shrink": true })).await;

    dataset.upload("month.csv", whole_month(MARCH)).await;
    dataset.upload("month.csv", whole_month(APRIL)).await;

    let held = held_editions(&node).await;
    assert!(held.iter().any(|edition| edition["name"] == "month-2025-03.csv"));
}
