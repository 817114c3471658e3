//! A result names the days, rows and publishers that it lacks or repeats.

use std::ops::RangeInclusive;

use oorandom::Rand32;

use super::{HEADER, Ledgers, csv, expect_json, field_of_each, get, send_as_operator, year};

/// Returns a ledger with one invoice on each of some days in January.
fn january(year: u32, days: RangeInclusive<u32>, supplier: &str) -> String {
    let line = |day| format!("F{year}{day};{year}-01-{day:02};{supplier};{}\n", 100 + day);
    format!("{HEADER}\n{}", days.map(line).collect::<String>())
}

#[tokio::test]
async fn a_pause_of_some_days_between_two_files_is_no_gap() {
    let ledgers = Ledgers::in_kronor().await;
    ledgers.join("Aby", "").await;
    ledgers.put("Aby", "a.csv", january(2025, 1..=10, "Alm")).await;
    ledgers.put("Aby", "c.csv", january(2025, 21..=31, "Alm")).await;
    assert_eq!(ledgers.codes("").await, [""; 0]);
}

#[tokio::test]
async fn a_combined_table_uses_the_stated_periods_of_a_member() {
    let ledgers = Ledgers::in_kronor().await;
    ledgers.join("Aby", "").await;
    let in_month =
        |month: &str| january(2025, 1..=28, month).replace("-01-", &format!("-{month}-"));
    // One late invoice in January's file makes February look covered until the periods are stated.
    ledgers.put("Aby", "a.csv&part_of=t", in_month("01") + "F1;2025-02-03;Alm;5\n").await;
    ledgers.put("Aby", "c.csv&part_of=t", in_month("03")).await;
    let before = expect_json(&ledgers.get("rows?belopp__sum").await);
    assert_eq!(field_of_each(&before["warnings"], "code"), [""; 0]);

    let tables = format!("/api/v1/datasets/{}/tables", ledgers.dataset("Aby"));
    let periods = r#"{"periods": "month", "period_of": {"a.csv": "2025-01", "c.csv": "2025-03"}}"#;
    expect_json(
        &send_as_operator(&ledgers.node, "PATCH", &tables, "application/json", periods).await,
    );
    let after = expect_json(&ledgers.get("rows?belopp__sum").await);
    assert_eq!(field_of_each(&after["warnings"], "code"), ["missing-months"]);
    assert_eq!(after["version"], before["version"]);
    assert_eq!(ledgers.codes("datum=2025-03").await, [""; 0]);
}

#[tokio::test]
async fn a_change_falls_to_zero_only_if_the_later_year_is_covered() {
    let ledgers = Ledgers::in_kronor().await;
    // All three paid Alm in 2024. In 2025 Beby paid only Ek, and Ceby has no file.
    for (name, supplier) in [("Aby", Some("Alm")), ("Beby", Some("Ek")), ("Ceby", None)] {
        ledgers.join(name, "").await;
        ledgers.put(name, "2024.csv", january(2024, 1..=31, "Alm").replace('F', name)).await;
        if let Some(supplier) = supplier {
            ledgers.put(name, "2025.csv", january(2025, 1..=31, supplier)).await;
        }
    }
    for filter in ["", "&datum=2025"] {
        let result = expect_json(
            &ledgers.get(&format!("comparison?_as=change&leverant%C3%B6r=Alm{filter}")).await,
        );
        assert_eq!(field_of_each(&result["figures"], "publisher"), ["Aby", "Beby"]);
        assert_eq!(result["figures"][1]["value"], -100.0);
        assert!(
            result["warnings"].to_string().contains("from Ceby cover other periods"),
            "{result}"
        );
    }
}

#[tokio::test]
async fn a_search_cannot_judge_a_file_that_lacks_the_column() {
    let ledgers = Ledgers::in_kronor().await;
    ledgers.join("Aby", "").await;
    ledgers.put("Aby", "a.csv", january(2025, 1..=15, "Alm")).await;
    ledgers
        .put("Aby", "b.csv", january(2025, 16..=31, "Alm").replace("leverantör", "övrigt"))
        .await;
    assert_eq!(ledgers.codes("_search=alm").await, ["rows-unjudged"]);
}

#[tokio::test]
async fn a_single_table_counts_its_repeated_rows() {
    let ledgers = Ledgers::in_kronor().await;
    let invoices = year(&mut Rand32::new(1));
    ledgers.join("Aby", "").await;
    // The ten repeated invoices are from 1 to 5 March, two on each day. They are a warning only
    // where they are at least a fifth of the selected rows.
    ledgers.put("Aby", "a.csv", csv(HEADER, &[&invoices, &invoices[40..50]].concat(), 1)).await;
    for (filter, repeated, place) in
        [("", 10, "notes"), ("datum=2025-03-01", 2, "warnings"), ("datum=2025-04", 0, "")]
    {
        let path = format!("/api/v1/datasets/{}/rows?belopp__sum&{filter}", ledgers.dataset("Aby"));
        let result = expect_json(&get(&ledgers.node, &path).await);
        assert_eq!(result["basis"][0]["repeated"], repeated);
        for list in ["warnings", "notes"] {
            assert_eq!(
                result[list].to_string().contains("repeated-rows"),
                list == place,
                "{filter}"
            );
        }
    }
}
