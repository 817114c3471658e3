//! Stating the periods of a table, and what its calendar shows staff.

use dela_protocol::file_grouping::FileGrouping;

use super::*;

pub(super) const WHOLE_MONTH_ROWS: u32 = 2 * 28;

/// Returns two payments for each day of a month of 2025, up to a day.
pub(super) fn month_until_day(month: u32, last_day: u32) -> String {
    let row = |number: u32| {
        let day = number / 2 + 1;
        let amount = month * 1000 + number;
        format!("2025-{month:02}-{day:02};Bolag {} AB;Inköp;{amount},25\n", number % 7)
    };
    format!("{HEADER}{}", (0..last_day * 2).map(row).collect::<String>())
}

/// Returns payments up to the 28th, which is enough for any month to count as whole.
pub(super) fn whole_month(month: u32) -> String {
    month_until_day(month, 28)
}

/// Returns one file with the whole months of a year, up to a month.
pub(super) fn year_until(year: u32, last_month: u32) -> String {
    let rows: String =
        (1..=last_month).map(|month| whole_month(month).replace(HEADER, "")).collect();
    HEADER.to_owned() + &rows.replace("2025-", &format!("{year}-"))
}

pub(super) fn whole_year(year: u32) -> String {
    year_until(year, DECEMBER)
}

fn pupils_per_school(year: u32) -> String {
    format!("Skola;Elever\nÅskolan;{}\nÖskolan;80\n", year - 1900)
}

impl<'a> Dataset<'a> {
    /// Uploads whole months as parts of the table `year`, with names such as `export-1.csv`.
    pub(super) async fn with_monthly_exports(node: &'a Node, months: &[u32]) -> Self {
        let dataset = Self::new(node, "ledger").await;
        for month in months {
            dataset.upload_part(&format!("export-{month}.csv"), whole_month(*month)).await;
        }
        dataset
    }

    /// Returns each stated period of the first table, with its state.
    pub(super) async fn calendar(self) -> String {
        self.periods_in("calendar").await
    }

    async fn proposed_calendar(self) -> String {
        self.periods_in("proposed_calendar").await
    }

    async fn periods_in(self, calendar: &str) -> String {
        let tables = self.get_json("/tables").await;
        let periods =
            tables["tables"][0][calendar]["periods"].as_array().cloned().unwrap_or_default();
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        let periods =
            periods.iter().map(|it| format!("{} {}", text(&it["period"]), text(&it["state"])));
        periods.collect::<Vec<_>>().join(", ")
    }
}

async fn period_problems(node: &Node) -> Vec<String> {
    problems_of_kind(node, "periods").await
}

#[tokio::test]
async fn periods_are_proposed_until_staff_answer() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY, MARCH, MAY]).await;
    let months = "2025-01 whole, 2025-02 whole, 2025-03 whole, 2025-04 missing, 2025-05 whole";
    assert_eq!(dataset.proposed_calendar().await, months);
    assert_eq!(dataset.calendar().await, "");
    assert_eq!(
        period_problems(&node).await,
        ["\"Fakturor 2025\" is missing 2025-04, so sums are too low."]
    );

    dataset.change_tables(json!({ "periods": "none" })).await;
    assert_eq!(dataset.proposed_calendar().await, "");
    assert!(period_problems(&node).await.is_empty());

    dataset.change_tables(json!({ "periods": "month" })).await;
    assert_eq!(dataset.calendar().await, months);

    let report = dataset.upload_part("april.csv", whole_month(APRIL)).await;
    assert_eq!(report["period"], "2025-04");
    assert!(period_problems(&node).await.is_empty());
}

#[tokio::test]
async fn a_clerk_confirms_the_proposed_periods_on_the_page() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY, APRIL]).await;
    let clerk = Browser::sign_in(&node).await;
    let button = "Yes, and they add up";
    assert_contains_all(&dataset.staff_page(&clerk).await, &[button, "missing"]);

    let answer = [("table", "year"), ("length", "month"), ("do", "adds-up")];
    let next_page = dataset.submit_form(&clerk, "tables", &answer).await;

    assert!(!next_page.contains(button));
    assert_contains_all(&dataset.calendar().await, &["2025-03 missing"]);
}

#[tokio::test]
async fn an_accepted_half_month_stays_partial_until_it_is_replaced() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY]).await;
    let held = dataset.try_upload_guarded_part("march.csv", month_until_day(MARCH, 12)).await;
    assert_contains_all(&held.text(), &["only a part of 2025-03", "2025-03-12"]);
    assert_eq!(dataset.row_count().await, 2 * WHOLE_MONTH_ROWS);

    // Accepting it states the periods, since readers could not be told otherwise.
    accept_held(&node).await;
    assert_eq!(dataset.calendar().await, "2025-01 whole, 2025-02 whole, 2025-03 partial");
    assert!(period_problems(&node).await.is_empty(), "a person has seen it");

    dataset.upload("mars.csv&replaces=march.csv", whole_month(MARCH)).await;
    assert_eq!(dataset.calendar().await, "2025-01 whole, 2025-02 whole, 2025-03 whole");
}

#[tokio::test]
async fn removing_a_correction_makes_its_period_partial_again() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY]).await;
    dataset.change_tables(json!({ "periods": "month" })).await;
    let half_month = dataset.upload_part("march.csv", month_until_day(MARCH, 12)).await;
    assert_contains_all(&half_month["warnings"].to_string(), &["only a part of 2025-03"]);
    assert_eq!(period_problems(&node).await.len(), 1);

    let correction = dataset.upload("march.csv", whole_month(MARCH)).await;
    assert!(period_problems(&node).await.is_empty());

    dataset.remove_edition("march.csv", &correction["edition"]["file"]).await;
    assert_eq!(dataset.calendar().await, "2025-01 whole, 2025-02 whole, 2025-03 partial");

    // Staff can still state that the half month is all there is.
    dataset.change_tables(json!({ "whole": ["march.csv"] })).await;
    assert_eq!(dataset.calendar().await, "2025-01 whole, 2025-02 whole, 2025-03 whole");
    assert!(period_problems(&node).await.is_empty());
}

#[tokio::test]
async fn a_second_file_for_a_month_doubles_it_until_staff_say_that_it_belongs() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY, MARCH]).await;
    dataset.change_tables(json!({ "periods": "month" })).await;

    let other_suppliers = whole_month(FEBRUARY).replace("Bolag", "Firma");
    let report = dataset.upload_part("cards.csv", other_suppliers).await;
    assert_contains_all(&report["warnings"].to_string(), &["already has 2025-02, in export-2.csv"]);
    assert_eq!(dataset.calendar().await, "2025-01 whole, 2025-02 doubled, 2025-03 whole");
    assert_contains_all(&period_problems(&node).await.concat(), &["several files for 2025-02"]);

    dataset.change_tables(json!({ "whole": ["cards.csv"] })).await;
    assert_eq!(dataset.calendar().await, "2025-01 whole, 2025-02 whole, 2025-03 whole");
}

async fn assert_invalid_periods_are_refused(dataset: Dataset<'_>) {
    for invalid in
        [json!({ "period_of": { "export-1.csv": "mars" } }), json!({ "periods": "decade" })]
    {
        let refused = dataset.try_change_tables(invalid).await;
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY);
    }

    let outside_any_table = dataset.try_upload("other.csv&period=2025-04", "a;b\n1;2\n").await;
    assert_contains_all(&outside_any_table.text(), &["a part of no table"]);
}

#[tokio::test]
async fn a_stated_period_outlasts_a_correction() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, MARCH]).await;
    let january_covers_february = json!({
        "periods": "month",
        "period_of": { "export-1.csv": "2025-01/2025-02" },
        "whole": ["export-1.csv"],
    });
    dataset.change_tables(january_covers_february).await;

    dataset.upload("export-1.csv", whole_month(JANUARY).replace("Inköp", "Varor")).await;

    assert_eq!(dataset.calendar().await, "2025-01 whole, 2025-02 whole, 2025-03 whole");
    assert_invalid_periods_are_refused(dataset).await;
}

/// Returns the signed record of how a dataset's files are grouped.
fn signed_grouping(dataset: Dataset<'_>) -> FileGrouping {
    let entity = FileGrouping::entity(&dataset.node.own, &dataset.id);
    FileGrouping::of(&dataset.node.index.reader().newest(&entity).unwrap().unwrap()).unwrap()
}

#[tokio::test]
async fn a_table_of_snapshots_is_signed_as_separate_files_for_earlier_releases() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "pupils").await;
    dataset.upload_part("elever-2023.csv", pupils_per_school(2023)).await;
    dataset.upload_part("elever-2024.csv", pupils_per_school(2024)).await;

    let tables = dataset.change_tables(json!({ "snapshots": true })).await;

    assert_eq!(tables["tables"][0]["files"], json!(["elever-2023.csv", "elever-2024.csv"]));
    assert_eq!(dataset.calendar().await, "2023 whole, 2024 whole");
    let signed = signed_grouping(dataset);
    assert!(signed.is_separate("elever-2023.csv"));
    assert!(signed.table_of("elever-2024.csv").is_none());
}

#[tokio::test]
async fn months_whose_rows_are_mostly_older_go_by_their_names() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "cards").await;
    dataset.change_tables(json!({ "table": "year", "add": ["*.csv"], "periods": "month" })).await;

    for (month, own_days) in [(MARCH, 3), (APRIL, 20), (MAY, 2), (JUNE, 12)] {
        let previous_month = whole_month(month - 1);
        let rows = previous_month + without_header(&month_until_day(month, own_days));
        let with_own_account = rows.replace("Inköp", &format!("Kort {month}"));
        dataset.upload(&format!("2025-{month:02}.csv"), with_own_account).await;
    }

    let calendar = dataset.calendar().await;
    assert_eq!(calendar, "2025-03 whole, 2025-04 whole, 2025-05 whole, 2025-06 whole");
}

#[tokio::test]
async fn a_file_with_many_months_doubles_them_all() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY, MARCH, APRIL]).await;
    dataset.change_tables(json!({ "periods": "month" })).await;

    dataset.upload_part("all.csv", year_until(2025, APRIL).replace("Inköp", "Varor")).await;

    assert_eq!(dataset.calendar().await.matches("doubled").count(), 4);
}

#[tokio::test]
async fn years_without_dates_are_a_problem_until_staff_say_whether_they_add_up() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "pupils").await;

    dataset.upload_part("elever-2023.csv", pupils_per_school(2023)).await;
    dataset.upload_part("elever-2024.csv", pupils_per_school(2024)).await;
    assert_contains_all(&period_problems(&node).await.concat(), &["look like snapshots"]);

    dataset.change_tables(json!({ "periods": "year" })).await;
    assert!(period_problems(&node).await.is_empty());
}

fn current_year() -> u32 {
    dela_os::clock::now().to_string()[..4].parse().unwrap()
}

#[tokio::test]
async fn the_first_rows_of_a_running_period_are_published_as_partial() {
    let node = empty_node();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.change_tables(json!({ "table": "year", "add": ["*.csv"], "periods": "year" })).await;
    let year = current_year();
    for earlier in year - 3..year {
        dataset.upload(&format!("{earlier}.csv"), whole_year(earlier)).await;
    }

    // A period that lasts into next year is running on any day of this one.
    let running_period = format!("{year}-01/{}-12", year + 1);
    let first_day = month_until_day(JANUARY, 1).replace("2025-", &format!("{year}-"));
    dataset.upload(&format!("{year}.csv&guard=true&period={running_period}"), first_day).await;

    let calendar = dataset.calendar().await;
    assert!(!calendar.ends_with("whole"), "{calendar}");
}

fn without_dates_starting_with(file: &str, prefixes: &[&str]) -> String {
    let is_kept = |row: &&str| !prefixes.iter().any(|prefix| row.starts_with(prefix));
    file.split_inclusive('\n').filter(is_kept).collect()
}

#[tokio::test]
async fn a_month_or_a_year_with_a_gap_in_the_middle_is_held() {
    let node = empty_node();
    let months = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY, MARCH]).await;
    let april_with_gap =
        without_dates_starting_with(&whole_month(APRIL), &["2025-04-1", "2025-04-20"]);
    let held_month = months.try_upload_guarded_part("april.csv", april_with_gap).await;
    assert_contains_all(&held_month.text(), &["no rows from 2025-04-10 to 2025-04-20"]);

    // The gap begins in May, because the rows of each month end on the 28th.
    let years = Dataset::new(&node, "years").await;
    years.upload_part("2022.csv", whole_year(2022)).await;
    years.upload_part("2023.csv", whole_year(2023)).await;
    let without_june = without_dates_starting_with(&whole_year(2024), &["2024-06"]);
    let held_year = years.try_upload_guarded_part("2024.csv", without_june).await;
    assert_contains_all(&held_year.text(), &["no rows from 2024-05-29 to 2024-06-30"]);

    let without_gap = years.try_upload_guarded_part("2024.csv", whole_year(2024)).await;
    assert_eq!(without_gap.status, StatusCode::OK);
}

#[tokio::test]
async fn a_month_that_repeats_the_last_days_of_the_one_before_is_held() {
    let node = empty_node();
    let dataset = Dataset::with_monthly_exports(&node, &[JANUARY, FEBRUARY, MARCH]).await;
    dataset.change_tables(json!({ "periods": "month" })).await;
    let march_after_the_26th = whole_month(MARCH).replace(&month_until_day(MARCH, 26), "");

    let held = dataset
        .try_upload_guarded_part("april.csv", whole_month(APRIL) + &march_after_the_26th)
        .await;

    assert_contains_all(&held.text(), &["Some of the rows are already in export-3.csv"]);
}
