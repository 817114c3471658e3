//! The last edition of a year, after a year-to-date file has started again.

use super::periods::{ledger, problems_of, strip};
use super::*;
use crate::http::held::{held_editions, only_held_edition};
use crate::http::share::Browser;

const MONTH_ROWS: u32 = 56;
const YEAR_ROWS: u32 = 12 * MONTH_ROWS;

/// Returns one file with the first `months` months of a year.
fn year_to_date(year: u32, months: u32) -> String {
    let rows = (1..=months).map(|month| ledger(month, 28).replace(HEADER, ""));
    HEADER.to_owned() + &rows.collect::<String>().replace("2025-", &format!("{year}-"))
}

/// Shares a whole year, and then the first month of the next.
async fn start_again(dataset: Dataset<'_>, year: u32) -> Value {
    dataset.put("ytd.csv", year_to_date(year, 12)).await;
    let report = dataset.put("ytd.csv", year_to_date(year + 1, 1)).await;
    for change in held_editions(dataset.node).await.iter().filter(|it| it["is_published"] == true) {
        let path = format!("/api/v1/held/{}/accept", change["id"].as_str().unwrap());
        expect_json(&request_as_operator(dataset.node, "POST", &path).await);
    }
    report
}

/// Returns a dataset whose file has started on 2023, while 2022 waits for review.
async fn with_closed_year(node: &Node) -> Dataset<'_> {
    let dataset = Dataset::new(node, "ledger").await;
    start_again(dataset, 2022).await;
    dataset
}

async fn accept(node: &Node) {
    let (held, _) = only_held_edition(node).await;
    expect_json(&request_as_operator(node, "POST", &format!("{held}/accept")).await);
}

/// Sets what happens to later closed periods.
async fn answer_for_later(dataset: Dataset<'_>, answer: &str) {
    let change = json!({ "closed_periods": answer }).to_string();
    expect_json(
        &send_as_operator(
            dataset.node,
            "PATCH",
            &dataset.path("/guard"),
            "application/json",
            &change,
        )
        .await,
    );
}

#[tokio::test]
async fn a_closed_year_outlasts_its_edition_and_joins_the_table_at_the_same_address() {
    let node = empty_node();
    let dataset = with_closed_year(&node).await;
    let address = crate::http::requests::address_of("ytd.csv");
    // Twelve more editions push the one with 2022 out of the file's history.
    for months in 2..=13 {
        let content = year_to_date(2023, 2).replace("Inköp", &format!("Inköp {months}"));
        dataset.put("ytd.csv", content).await;
    }
    assert_contains_all(&problems_of(&node, "edition").await.concat(), &["kept as ytd-2022.csv"]);
    assert_eq!(held_editions(&node).await[0]["closed_file"], "ytd.csv");
    assert_eq!(dataset.count().await, 2 * MONTH_ROWS);

    accept(&node).await;
    let rows = dataset.rows(&format!("_file={address}")).await;
    assert_eq!(rows["total"], YEAR_ROWS + 2 * MONTH_ROWS);
    assert_contains_all(&strip(dataset, "calendar").await, &["2022 whole"]);
    assert!(held_editions(&node).await.is_empty());
}

#[tokio::test]
async fn every_later_year_is_kept_although_the_checks_have_learnt_the_restart() {
    let node = empty_node();
    let dataset = with_closed_year(&node).await;
    accept(&node).await;
    let report = start_again(dataset, 2023).await;
    assert_contains_all(&report["warnings"].to_string(), &["no longer has 2023"]);
    assert_eq!(held_editions(&node).await[0]["name"], "ytd-2023.csv");
}

#[tokio::test]
async fn the_answer_on_the_page_can_hold_for_later_years() {
    let node = empty_node();
    let dataset = with_closed_year(&node).await;
    let clerk = Browser::sign_in(&node).await;
    assert_contains_all(
        &clerk.get("/share/held?lang=en").await.text(),
        &["Publish as a part of the table"],
    );
    let id = held_editions(&node).await[0]["id"].as_str().unwrap().to_owned();
    clerk.post("/share/held/accept", &[("id", &id), ("always", "yes")]).await;

    start_again(dataset, 2023).await;
    assert!(held_editions(&node).await.is_empty());
    assert_eq!(dataset.count().await, 2 * YEAR_ROWS + MONTH_ROWS);

    // From now on closed years are discarded, so 2024 is not added.
    answer_for_later(dataset, "discard").await;
    start_again(dataset, 2024).await;
    assert!(held_editions(&node).await.is_empty());
    assert_eq!(dataset.count().await, 2 * YEAR_ROWS + MONTH_ROWS);
}

#[tokio::test]
async fn a_restart_that_was_published_unexamined_is_found_at_the_next_edition() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.put("ytd.csv", year_to_date(2022, 12)).await;
    let other = Dataset::new(&node, "other").await;
    other.put("ytd.csv", year_to_date(2023, 1)).await;

    // An earlier release has signed both editions, and has noted nothing.
    let view = async |it: Dataset<'_>| it.get("").await.json::<dela_protocol::api::DatasetView>();
    let mut files = view(other).await.files;
    files[0].editions.extend(view(dataset).await.files.remove(0).editions);
    let list = dela_protocol::edition::Editions { dataset: dataset.id, files };
    node.world().publish(true, &[list.statement()]);

    dataset.put("ytd.csv", year_to_date(2023, 2)).await;
    assert_eq!(held_editions(&node).await[0]["name"], "ytd-2022.csv");
}

#[tokio::test]
async fn a_discarded_year_is_not_asked_about_again() {
    let node = empty_node();
    let dataset = with_closed_year(&node).await;
    let (held, _) = only_held_edition(&node).await;
    expect_json(&request_as_operator(&node, "DELETE", &held).await);
    dataset.put("ytd.csv", year_to_date(2023, 2)).await;
    assert!(held_editions(&node).await.is_empty());
}

#[tokio::test]
async fn undoing_the_restart_opens_the_year_again() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.put("ytd.csv", year_to_date(2022, 12)).await;
    dataset.put("ytd.csv", year_to_date(2023, 1)).await;
    // Discarding the published change undoes the restart.
    let change = held_editions(&node).await.pop().unwrap();
    expect_json(
        &request_as_operator(
            &node,
            "DELETE",
            &format!("/api/v1/held/{}", change["id"].as_str().unwrap()),
        )
        .await,
    );

    assert!(held_editions(&node).await.is_empty());
    assert_eq!(dataset.count().await, YEAR_ROWS);
}

#[tokio::test]
async fn a_closed_year_has_its_masks_and_those_that_its_file_gets_later() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.put("ytd.csv", year_to_date(2022, 11)).await;
    dataset.mask_supplier("ytd.csv", "Bolag 1 AB").await;
    start_again(dataset, 2022).await;
    dataset.mask_supplier("ytd.csv", "Bolag 2 AB").await;

    let (held, _) = only_held_edition(&node).await;
    let download = request_as_operator(&node, "GET", &format!("{held}/file")).await.text();
    assert!(download.contains("Bolag 3") && !download.contains("Bolag 2"), "{download}");

    accept(&node).await;
    assert_eq!(dataset.count().await, YEAR_ROWS + MONTH_ROWS);
    let public = dataset.get("/rows.csv").await.text();
    assert!(!public.contains("Bolag 1") && !public.contains("Bolag 2"));
}

#[tokio::test]
async fn a_closed_year_is_erased_with_its_edition_or_its_file() {
    for is_whole_file in [false, true] {
        let node = empty_node();
        let dataset = with_closed_year(&node).await;
        let edition = held_editions(&node).await[0]["edition"].as_str().unwrap().to_owned();
        let which = if is_whole_file { String::new() } else { format!("&edition={edition}") };
        dataset.remove(&format!("ytd.csv{which}")).await;
        assert!(held_editions(&node).await.is_empty(), "{which}");
    }
}

#[tokio::test]
async fn a_ledger_without_dates_is_kept_when_it_loses_all_its_rows() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    let rows = |year: u32, count: u32| {
        let row =
            |number: u32| format!("V{year}-{number};Bolag {} AB;{}\n", number % 7, 100 + number);
        "Nummer;Leverantör;Belopp\n".to_owned() + &(0..count).map(row).collect::<String>()
    };
    dataset.put("ytd.csv", rows(2025, 300)).await;
    dataset.put("ytd.csv", rows(2026, 30)).await;
    accept(&node).await;
    let report = dataset.put("ytd.csv", rows(2026, 40)).await;
    assert_contains_all(&report["warnings"].to_string(), &["no longer has its earlier rows"]);

    // The closed file has 300 rows, and the current one has 40.
    accept(&node).await;
    assert_eq!(dataset.count().await, 340);
}

#[tokio::test]
async fn a_restart_waits_for_the_decision_on_the_last_export_of_the_year() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.put("ytd.csv", year_to_date(2022, 11)).await;
    let renamed = |year, months| year_to_date(year, months).replace("Konto", "Slag");
    assert_eq!(dataset.try_put("ytd.csv&guard=true", renamed(2022, 12)).await.status, 409);
    let refused = dataset.try_put("ytd.csv&guard=true", renamed(2023, 1)).await;
    assert_contains_all(&refused.text(), &["its last period has a held edition"]);

    accept(&node).await;
    assert_eq!(dataset.count().await, YEAR_ROWS);
}

#[tokio::test]
async fn late_invoices_in_the_new_year_do_not_double_the_closed_one() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    answer_for_later(dataset, "publish").await;
    dataset.put("ytd.csv", year_to_date(2022, 12)).await;
    let late =
        (1..=30).map(|number| format!("2022-12-2{};Sen {number} AB;Inköp;5,25\n", number % 9));
    dataset.put("ytd.csv", year_to_date(2023, 1) + &late.collect::<String>()).await;

    assert_eq!(dataset.count().await, YEAR_ROWS + MONTH_ROWS + 30);
    assert_eq!(strip(dataset, "calendar").await, "2022 whole, 2023 partial");
}

#[tokio::test]
async fn an_export_of_two_years_is_kept_when_it_drops_the_first() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    let two_years =
        |year, months| year_to_date(year, 12) + &year_to_date(year + 1, months).replace(HEADER, "");
    dataset.put("ytd.csv", two_years(2022, 12)).await;
    dataset.try_put("ytd.csv&guard=true", two_years(2023, 1)).await;
    accept(&node).await;
    assert_eq!(held_editions(&node).await[0]["closed_file"], "ytd.csv");
}

#[tokio::test]
async fn a_closed_year_outlasts_the_trash_and_a_file_that_takes_its_name() {
    let node = empty_node();
    let dataset = with_closed_year(&node).await;
    let edition = held_editions(&node).await[0]["edition"].as_str().unwrap().to_owned();
    dataset.remove(&format!("ytd.csv&edition={edition}&trash=true")).await;
    dataset.put("ytd-2022.csv", "Notering\nÅret är stängt\n").await;
    assert_eq!(held_editions(&node).await[0]["name"], "ytd-2022 (2).csv");

    accept(&node).await;
    assert_eq!(dataset.count().await, YEAR_ROWS + MONTH_ROWS);
}

#[tokio::test]
async fn a_month_that_the_next_replaces_is_kept_although_the_dataset_may_shrink() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    let change = json!({ "allow_shrink": true }).to_string();
    expect_json(
        &send_as_operator(&node, "PATCH", &dataset.path("/guard"), "application/json", &change)
            .await,
    );
    dataset.put("month.csv", ledger(3, 28)).await;
    dataset.put("month.csv", ledger(4, 28)).await;
    assert!(held_editions(&node).await.iter().any(|held| held["name"] == "month-2025-03.csv"));
}
