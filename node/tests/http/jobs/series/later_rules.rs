//! Rules that meet renamed columns, back months, earlier editions and the trash.

use super::rules::{SUPPLIER, hide_supplier, mask, month};
use super::*;
use crate::http::requests::expect_json;
use crate::http::share::encode_form;

#[tokio::test]
async fn a_renamed_column_keeps_all_rules_and_a_replacement_names_those_that_it_ends() {
    let ledger = Ledger::masked(2).await;
    expect_json(&ledger.redact("", &hide_supplier()).await);
    ledger.export(4, &month(4).replace("namn", "firma"));
    ledger.run().await;
    let (held, _) = only_held_edition(&ledger.node).await;
    let accept = async |change: Value| {
        let query = encode_form(&[("redact", &change.to_string()), ("language", "en")]);
        request_as_operator(&ledger.node, "POST", &format!("{held}/accept?{query}")).await
    };

    let replaced = accept(json!({"replace": true, "rules": [
        {"action": "mask", "columns": ["firma", "orgnr"]},
        {"action": "drop-columns", "columns": ["sekretess"]},
    ]}));
    assert_contains_all(&replaced.await.text(), &["was not shared", "lack this one", SUPPLIER]);
    let mistyped = accept(json!({"rules": [], "renamed_columns": {"namnet": "firma"}})).await;
    assert_contains_all(&mistyped.text(), &["No rule names the column"]);
    expect_json(&accept(json!({"rules": [], "renamed_columns": {"namn": "firma"}})).await);

    ledger.export(6, &month(6).replace("namn", "firma"));
    assert_eq!(ledger.run().await, ["unchanged", "unchanged", "unchanged", "published"]);
    let public = ledger.everything().await;
    assert!(!public.contains("Hemligt") && !public.contains("Zyx"));
}

#[tokio::test]
async fn back_months_are_held_only_if_a_rule_hides_nothing_in_any() {
    // The second name is misspelt, so it occurs in no month.
    for (name, expected) in [(SUPPLIER, &["published"; 3][..]), ("Hemlit AB", &["held"])] {
        let ledger = Ledger::masked(0).await;
        expect_json(&ledger.redact("name=*", &mask(&json!({"namn": name}), &["namn"])).await);
        for number in 1..=3 {
            ledger.export(number as _, &month(number));
        }
        assert_eq!(ledger.run().await[..expected.len()], *expected);
    }
}

#[tokio::test]
async fn a_late_rule_knows_the_values_of_all_months() {
    let ledger = Ledger::masked(0).await;
    let with_unit = |number: u32, unit: &str| {
        let content =
            month(number).replace(";N;", ";N;Skola;").replacen("sekretess", "sekretess;enhet", 1);
        content.replacen("Skola", "Social", 2).replacen("Skola", unit, 5)
    };
    for (number, unit) in [(1, "Fritid"), (2, "Gata"), (3, "Gata")] {
        ledger.export(number as _, &with_unit(number, unit));
    }
    ledger.run().await;
    let rule = json!({"rules": [{"action": "drop-rows", "filter": {"enhet": "Social"}}]});
    expect_json(&ledger.redact("", &rule).await);

    // Only January has had "Fritid", and no month has had "Omsorg".
    ledger.export(4, &with_unit(4, "Fritid"));
    ledger.export(5, &with_unit(5, "Omsorg"));
    assert_eq!(ledger.run().await[3..], ["published", "held"]);
}

#[tokio::test]
async fn a_mask_that_cannot_tell_two_suppliers_apart_says_so() {
    let ledger = Ledger::masked(2).await;
    expect_json(&ledger.redact("", &hide_supplier()).await);
    let wider = ledger.redact("", &mask(&json!({"namn": SUPPLIER}), &["belopp"])).await;
    assert_contains_all(&wider.text(), &["also masks rows that other rules have masked"]);
}

#[tokio::test]
async fn a_rule_that_matches_no_row_says_that_earlier_editions_may_have_some() {
    let ledger = Ledger::without_job().await;
    let path = ledger.api("files?name=a.csv&anyway=true");
    for content in [month(2), month(3)] {
        expect_json(
            &send_as_operator(
                &ledger.node,
                "POST",
                &path,
                "text/csv",
                &content.replace("121212-", ""),
            )
            .await,
        );
    }
    assert_contains_all(&ledger.redact("", &hide_supplier()).await.text(), &["earlier editions"]);
    expect_json(&ledger.redact("anyway=true", &hide_supplier()).await);
    assert!(!ledger.everything().await.contains("Hemligt"));
}

#[tokio::test]
async fn a_month_returns_from_the_trash_under_the_rules_that_its_series_has_now() {
    let ledger = Ledger::masked(4).await;
    // A restriction moves all files to the trash.
    for rights in ["restricted", "public"] {
        let patch = json!({"access_rights": rights}).to_string();
        let path = format!("/api/v1/datasets/{}", ledger.dataset);
        expect_json(
            &send_as_operator(&ledger.node, "PATCH", &path, "application/json", &patch).await,
        );
    }
    let restore = async |number: u32| {
        let path = format!("/api/v1/trash/m-0{number}.csv/restore?language=en");
        expect_json(&request_as_operator(&ledger.node, "POST", &path).await).to_string()
    };
    for number in [1, 2] {
        assert!(!restore(number).await.contains("today's rules"));
    }
    assert_eq!(ledger.redaction_problems().await, 0);

    expect_json(&ledger.redact("", &hide_supplier()).await);
    for number in [3, 4] {
        assert_contains_all(&restore(number).await, &["today's rules"]);
    }
    let public = ledger.everything().await;
    assert!(public.contains("V4-29") && !public.contains("Hemligt"));
    assert_eq!(ledger.redaction_problems().await, 0);
}

#[tokio::test]
async fn a_replacement_that_ends_a_suppliers_rule_needs_a_confirmation() {
    let ledger = Ledger::masked(2).await;
    expect_json(&ledger.redact("", &hide_supplier()).await);
    let rules =
        json!({"replace": true, "rules": [{"action": "mask", "columns": ["namn", "orgnr"]}]});
    assert_contains_all(&ledger.redact("", &rules).await.text(), &["lack this one", SUPPLIER]);
    let changed = expect_json(&ledger.redact("anyway=true", &rules).await);
    assert_eq!(changed["rules"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn a_rule_reaches_months_that_were_uploaded_beside_another_table() {
    let ledger = Ledger::without_job().await;
    let months = [2, 4].map(|number| month(number).replace("121212-", ""));
    let [february, april] = months.each_ref().map(String::as_str);
    for (name, content) in
        [("m-02.csv", february), ("m-04.csv", april), ("konton.csv", "konto;text\n1;Hyra\n")]
    {
        let path = ledger.api(&format!("files?name={name}"));
        expect_json(&send_as_operator(&ledger.node, "POST", &path, "text/csv", content).await);
    }

    assert_contains_all(
        &ledger.redact("name=*", &hide_supplier()).await.text(),
        &["there is none"],
    );
    let changed = expect_json(&ledger.redact("", &hide_supplier()).await);
    assert_eq!(changed["other_files"], json!(["konton.csv"]));
    assert!(!ledger.everything().await.contains("Hemligt"));
}
