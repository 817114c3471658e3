//! A result names the days, rows and publishers that it lacks or repeats.

use std::ops::RangeInclusive;

use oorandom::Rand32;
use serde_json::json;

use super::{
    HEADER, Ledgers, NO_WARNINGS, assert_contains, expect_json, field_of_each, in_months,
    ledger_csv, random_year, warning_codes,
};

/// Returns a ledger with one invoice on each of some days in January.
fn january(year: u32, days: RangeInclusive<u32>, supplier: &str) -> String {
    let line = |day| format!("F{year}{day};{year}-01-{day:02};{supplier};{}\n", 100 + day);
    format!("{HEADER}\n{}", days.map(line).collect::<String>())
}

#[tokio::test]
async fn a_pause_of_some_days_between_two_files_is_no_gap() {
    let ledgers = Ledgers::in_kronor().await;
    ledgers.add_publisher("Aby").await;
    ledgers.upload("Aby", "a.csv", january(2025, 1..=10, "Alm")).await;
    ledgers.upload("Aby", "c.csv", january(2025, 21..=31, "Alm")).await;

    assert_eq!(ledgers.warnings_of_total().await, NO_WARNINGS);
}

#[tokio::test]
async fn a_combined_table_uses_the_stated_periods_of_a_member() {
    let ledgers = Ledgers::in_kronor().await;
    ledgers.add_publisher("Aby").await;
    let january = whole_month("01") + "F1;2025-02-03;Alm;5\n";
    ledgers.upload("Aby", "a.csv&part_of=t", january).await;
    ledgers.upload("Aby", "c.csv&part_of=t", whole_month("03")).await;

    // One late invoice in January's file makes February look covered.
    let before = ledgers.sum().await;
    assert_eq!(warning_codes(&before), NO_WARNINGS);

    let periods =
        json!({"periods": "month", "period_of": {"a.csv": "2025-01", "c.csv": "2025-03"}});
    ledgers.patch_dataset("Aby", "tables", &periods).await;

    let after = ledgers.sum().await;
    assert_eq!(warning_codes(&after), ["missing-months"]);
    assert_eq!(after["version"], before["version"]);
    assert_eq!(ledgers.warnings_of_sum("datum=2025-03").await, NO_WARNINGS);
}

/// Returns a ledger with one invoice a day in a month of 2025, which is given as two digits.
fn whole_month(month: &str) -> String {
    january(2025, 1..=28, month).replace("-01-", &format!("-{month}-"))
}

#[tokio::test]
async fn a_change_falls_to_zero_only_if_the_later_year_is_covered() {
    let ledgers = Ledgers::in_kronor().await;
    // All three paid Alm in 2024. In 2025 Beby paid only Ek, and Ceby has no file.
    for name in ["Aby", "Beby", "Ceby"] {
        let with_unique_ids = january(2024, 1..=31, "Alm").replace('F', name);
        ledgers.add_publisher(name).await;
        ledgers.upload(name, "2024.csv", with_unique_ids).await;
    }
    ledgers.upload("Aby", "2025.csv", january(2025, 1..=31, "Alm")).await;
    ledgers.upload("Beby", "2025.csv", january(2025, 1..=31, "Ek")).await;
    let change_for_alm = "comparison?_as=change&leverant%C3%B6r=Alm";

    for query in [change_for_alm, &format!("{change_for_alm}&datum=2025")] {
        let change = ledgers.get_json(query).await;

        assert_eq!(field_of_each(&change["figures"], "publisher"), ["Aby", "Beby"]);
        assert_eq!(change["figures"][1]["value"], -100.0);
        assert_contains(&change["warnings"].to_string(), "from Ceby cover other periods");
    }
}

#[tokio::test]
async fn a_search_cannot_judge_a_file_that_lacks_the_column() {
    let ledgers = Ledgers::in_kronor().await;
    let without_supplier_column = january(2025, 16..=31, "Alm").replace("leverantör", "övrigt");
    ledgers.add_publisher_with_file("Aby", january(2025, 1..=15, "Alm")).await;
    ledgers.upload("Aby", "b.csv", without_supplier_column).await;

    assert_eq!(ledgers.warnings_of_sum("_search=alm").await, ["rows-unjudged"]);
}

#[tokio::test]
async fn a_single_table_counts_its_repeated_rows() {
    let ledgers = Ledgers::in_kronor().await;
    let invoices = random_year(&mut Rand32::new(1));
    // These are two invoices a day, from 1 to 5 March.
    let repeated = &in_months(&invoices, 3..=3)[..10];
    ledgers.add_publisher_with_file("Aby", ledger_csv(&[&invoices, repeated].concat())).await;

    // Repeats are a warning only where they are at least a fifth of the selected rows.
    for (filter, repeats, is_noted, is_warned) in [
        ("", 10, true, false),
        ("datum=2025-03-01", 2, false, true),
        ("datum=2025-04", 0, false, false),
    ] {
        let sum =
            expect_json(&ledgers.query_dataset("Aby", &format!("belopp__sum&{filter}")).await);

        assert_eq!(sum["basis"][0]["repeated"], repeats);
        assert_eq!(sum["notes"].to_string().contains("repeated-rows"), is_noted, "{filter}");
        assert_eq!(sum["warnings"].to_string().contains("repeated-rows"), is_warned, "{filter}");
    }
}
