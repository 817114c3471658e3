//! Stating the periods of a table, and what its calendar shows staff.

use super::*;

/// Returns two payments for each day of a month of 2025, up to a day.
pub(super) fn ledger(month: u32, last_day: u32) -> String {
    let row = |number: u32| {
        let day = number / 2 + 1;
        let amount = month * 1000 + number;
        format!("2025-{month:02}-{day:02};Bolag {} AB;Inköp;{amount},25\n", number % 7)
    };
    format!("{HEADER}{}", (0..last_day * 2).map(row).collect::<String>())
}

pub(super) async fn with_ledgers<'a>(node: &'a Node, months: &[u32]) -> Dataset<'a> {
    let dataset = Dataset::new(node, "ledger").await;
    for month in months {
        dataset.add(&format!("export-{month}.csv"), ledger(*month, 28)).await;
    }
    dataset
}

/// Returns each period of the first table with its state. `field` names the calendar.
pub(super) async fn strip(dataset: Dataset<'_>, field: &str) -> String {
    let tables = expect_json(&dataset.get("/tables").await);
    let periods = tables["tables"][0][field]["periods"].as_array().cloned().unwrap_or_default();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let periods =
        periods.iter().map(|it| format!("{} {}", text(&it["period"]), text(&it["state"])));
    periods.collect::<Vec<_>>().join(", ")
}

async fn problems(node: &Node) -> Vec<String> {
    problems_of(node, "periods").await
}

/// Returns the causes of the problems of a kind.
pub(super) async fn problems_of(node: &Node, kind: &str) -> Vec<String> {
    let all = expect_json(&request_as_operator(node, "GET", "/api/v1/problems?language=en").await);
    let own = all["problems"].as_array().unwrap().iter().filter(|it| it["kind"] == kind);
    own.map(|problem| problem["cause"].as_str().unwrap().to_owned()).collect()
}

#[tokio::test]
async fn periods_are_proposed_until_staff_answer() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2, 3, 5]).await;
    let expected = "2025-01 whole, 2025-02 whole, 2025-03 whole, 2025-04 missing, 2025-05 whole";
    assert_eq!(strip(dataset, "proposed_calendar").await, expected);
    assert_eq!(strip(dataset, "calendar").await, "");
    assert_eq!(
        problems(&node).await,
        ["\"Fakturor 2025\" is missing 2025-04, so sums are too low."]
    );

    dataset.change(json!({ "periods": "none" })).await;
    assert_eq!(strip(dataset, "proposed_calendar").await, "");
    assert!(problems(&node).await.is_empty());

    dataset.change(json!({ "periods": "month" })).await;
    assert_eq!(strip(dataset, "calendar").await, expected);
    let report = dataset.put("april.csv&part_of=year", ledger(4, 28)).await;
    assert_eq!(report["period"], "2025-04");
    assert!(problems(&node).await.is_empty());
}

#[tokio::test]
async fn the_page_asks_once_and_then_shows_the_calendar() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2, 4]).await;
    let clerk = crate::http::share::Browser::sign_in(&node).await;
    let id = dataset.id.to_string();
    let asked = clerk.get(&format!("/share/files?dataset={id}&lang=en")).await.text();
    assert_contains_all(&asked, &["Yes, and they add up", "missing"]);

    let fields = [("dataset", &*id), ("table", "year"), ("length", "month"), ("do", "adds-up")];
    let answer = clerk.post("/share/files/tables?lang=en", &fields).await;
    assert!(!clerk.follow(&answer).await.text().contains("Yes, and they add up"));
    assert_contains_all(&strip(dataset, "calendar").await, &["2025-03 missing"]);
}

#[tokio::test]
async fn half_a_month_is_held_and_stays_partial_until_it_is_replaced() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2]).await;
    let held = dataset.try_put("march.csv&part_of=year&guard=true", ledger(3, 12)).await;
    assert_contains_all(&held.text(), &["only a part of 2025-03", "2025-03-12"]);
    // January and February have 56 rows each.
    assert_eq!(dataset.count().await, 112);

    // Accepting it states the periods, since readers could not be told otherwise.
    let id = expect_json(&request_as_operator(&node, "GET", "/api/v1/held").await).to_string();
    let id = id.split("\"id\":\"").nth(1).unwrap().split('"').next().unwrap();
    assert!(
        request_as_operator(&node, "POST", &format!("/api/v1/held/{id}/accept"))
            .await
            .status
            .is_success()
    );
    assert_eq!(strip(dataset, "calendar").await, "2025-01 whole, 2025-02 whole, 2025-03 partial");
    assert!(problems(&node).await.is_empty(), "a person has seen it");

    dataset.put("mars.csv&replaces=march.csv", ledger(3, 28)).await;
    assert_eq!(strip(dataset, "calendar").await, "2025-01 whole, 2025-02 whole, 2025-03 whole");
}

#[tokio::test]
async fn removing_a_correction_makes_its_period_partial_again() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2]).await;
    dataset.change(json!({ "periods": "month" })).await;
    let report = dataset.put("march.csv&part_of=year", ledger(3, 12)).await;
    assert_contains_all(&report["warnings"].to_string(), &["only a part of 2025-03"]);
    assert_eq!(problems(&node).await.len(), 1);

    let whole = dataset.put("march.csv", ledger(3, 28)).await;
    assert!(problems(&node).await.is_empty());
    dataset
        .remove(&format!("march.csv&edition={}", whole["edition"]["file"].as_str().unwrap()))
        .await;
    assert!(strip(dataset, "calendar").await.ends_with("2025-03 partial"));

    dataset.change(json!({ "whole": ["march.csv"] })).await;
    assert!(strip(dataset, "calendar").await.ends_with("2025-03 whole"));
    assert!(problems(&node).await.is_empty());
}

#[tokio::test]
async fn a_second_file_for_a_month_doubles_it_unless_it_adds_to_the_first() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2, 3]).await;
    dataset.change(json!({ "periods": "month" })).await;
    let other = ledger(2, 28).replace("Bolag", "Firma");
    let report = dataset.put("cards.csv&part_of=year", other).await;
    assert_contains_all(&report["warnings"].to_string(), &["already has 2025-02, in export-2.csv"]);
    assert_eq!(strip(dataset, "calendar").await, "2025-01 whole, 2025-02 doubled, 2025-03 whole");
    assert_contains_all(&problems(&node).await.concat(), &["several files for 2025-02"]);

    dataset.change(json!({ "whole": ["cards.csv"] })).await;
    assert_eq!(strip(dataset, "calendar").await, "2025-01 whole, 2025-02 whole, 2025-03 whole");
}

#[tokio::test]
async fn a_stated_period_outlasts_a_correction_and_a_wrong_one_is_refused() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 3]).await;
    // January's file is stated to cover February too.
    let change = json!({ "periods": "month", "period_of": { "export-1.csv": "2025-01/2025-02" }, "whole": ["export-1.csv"] });
    dataset.change(change).await;
    dataset.put("export-1.csv", ledger(1, 28).replace("Inköp", "Varor")).await;
    assert_eq!(strip(dataset, "calendar").await, "2025-01 whole, 2025-02 whole, 2025-03 whole");

    for wrong in
        [json!({ "period_of": { "export-1.csv": "mars" } }), json!({ "periods": "decade" })]
    {
        assert_eq!(dataset.try_change(wrong).await.status, StatusCode::UNPROCESSABLE_ENTITY);
    }
    let alone = dataset.try_put("other.csv&period=2025-04", "a;b\n1;2\n").await;
    assert_contains_all(&alone.text(), &["a part of no table"]);
}

#[tokio::test]
async fn snapshots_are_separate_files_for_earlier_releases() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "pupils").await;
    for year in [2023, 2024] {
        let pupils = format!("Skola;Elever\nÅskolan;{}\nÖskolan;80\n", year - 1900);
        dataset.add(&format!("elever-{year}.csv"), pupils).await;
    }
    let tables = dataset.change(json!({ "snapshots": true })).await;
    assert_eq!(tables["tables"][0]["files"], json!(["elever-2023.csv", "elever-2024.csv"]));
    assert_eq!(strip(dataset, "calendar").await, "2023 whole, 2024 whole");

    let entity = dela_protocol::file_grouping::FileGrouping::entity(&node.own, &dataset.id);
    let record = node.index.reader().newest(&entity).unwrap().unwrap();
    let signed = dela_protocol::file_grouping::FileGrouping::of(&record).unwrap();
    assert!(signed.is_separate("elever-2023.csv") && signed.table_of("elever-2024.csv").is_none());
}

#[tokio::test]
async fn months_whose_rows_are_mostly_older_go_by_their_names() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "cards").await;
    dataset.change(json!({ "table": "year", "add": ["*.csv"], "periods": "month" })).await;
    for (month, own_days) in [(3, 3), (4, 20), (5, 2), (6, 12)] {
        // Each file has all of the previous month, and only some days of its own.
        let own = ledger(month, own_days).replace(HEADER, "");
        let content = (ledger(month - 1, 28) + &own).replace("Inköp", &format!("Kort {month}"));
        dataset.put(&format!("2025-{month:02}.csv"), content).await;
    }
    let expected = "2025-03 whole, 2025-04 whole, 2025-05 whole, 2025-06 whole";
    assert_eq!(strip(dataset, "calendar").await, expected);
}

#[tokio::test]
async fn a_file_with_many_months_doubles_them_all() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2, 3, 4]).await;
    dataset.change(json!({ "periods": "month" })).await;
    let rows = [1, 2, 3, 4].map(|month| ledger(month, 28).replace(HEADER, "")).concat();
    dataset.add("all.csv", HEADER.to_owned() + &rows.replace("Inköp", "Varor")).await;
    assert_eq!(strip(dataset, "calendar").await.matches("doubled").count(), 4);
}

#[tokio::test]
async fn years_without_dates_are_a_problem_until_staff_say_whether_they_add_up() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "pupils").await;
    for year in [2023, 2024] {
        let pupils = format!("Skola;Elever\nÅskolan;{}\nÖskolan;80\n", year - 1900);
        dataset.add(&format!("elever-{year}.csv"), pupils).await;
    }
    assert_contains_all(&problems(&node).await.concat(), &["look like snapshots"]);
    dataset.change(json!({ "periods": "year" })).await;
    assert!(problems(&node).await.is_empty());
}

#[tokio::test]
async fn the_first_rows_of_a_running_period_are_published_as_partial() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.change(json!({ "table": "year", "add": ["*.csv"], "periods": "year" })).await;
    let today = dela_os::clock::now().to_string();
    let year: u32 = today[..4].parse().unwrap();
    for earlier in year - 3..year {
        let rows = (1..=12).map(|month| ledger(month, 28).replace(HEADER, "")).collect::<String>();
        let content = HEADER.to_owned() + &rows.replace("2025-", &format!("{earlier}-"));
        dataset.put(&format!("{earlier}.csv"), content).await;
    }

    // A period that is stated to last longer is running on any day of this year.
    let first = ledger(1, 1).replace("2025-", &format!("{year}-"));
    dataset.put(&format!("{year}.csv&guard=true&period={year}-01/{}-12", year + 1), first).await;
    assert!(!strip(dataset, "calendar").await.ends_with("whole"));
}

#[tokio::test]
async fn a_month_or_a_year_with_a_gap_in_the_middle_is_held() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2, 3]).await;
    let without = |content: String, days: &str| -> String {
        content.split_inclusive('\n').filter(|row| !row.starts_with(days)).collect()
    };
    let april = without(without(ledger(4, 28), "2025-04-1"), "2025-04-20");
    let held = dataset.try_put("april.csv&part_of=year&guard=true", april).await;
    assert_contains_all(&held.text(), &["no rows from 2025-04-10 to 2025-04-20"]);

    let years = Dataset::new(&node, "years").await;
    let year = |year: u32| {
        let rows: String = (1..=12).map(|month| ledger(month, 28).replace(HEADER, "")).collect();
        HEADER.to_owned() + &rows.replace("2025-", &format!("{year}-"))
    };
    years.add("2022.csv", year(2022)).await;
    years.add("2023.csv", year(2023)).await;
    let held =
        years.try_put("2024.csv&part_of=year&guard=true", without(year(2024), "2024-06")).await;
    // The months of `ledger` end on the 28th.
    assert_contains_all(&held.text(), &["no rows from 2024-05-29 to 2024-06-30"]);
    years.put("2024.csv&part_of=year&guard=true", year(2024)).await;
}

#[tokio::test]
async fn a_month_that_repeats_the_last_days_of_the_one_before_is_held() {
    let node = empty_node();
    let dataset = with_ledgers(&node, &[1, 2, 3]).await;
    dataset.change(json!({ "periods": "month" })).await;
    // These are the rows of 27 and 28 March.
    let repeated = ledger(3, 28).replace(&ledger(3, 26), "");
    let held =
        dataset.try_put("april.csv&part_of=year&guard=true", ledger(4, 28) + &repeated).await;
    assert_contains_all(&held.text(), &["Some of the rows are already in export-3.csv"]);
}
