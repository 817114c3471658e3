//! Rules that meet renamed columns, back months, earlier editions and the trash.

use super::rules::{
    SOLE_TRADER, SUPPLIER, assert_supplier_is_hidden, invoices, only_initial_rules_for,
    rule_hiding_supplier, rule_masking,
};
use super::*;

/// Returns [`invoices`] that can be published without any rules.
fn invoices_without_identity_number(month: &str) -> String {
    invoices(month).replace("121212-", "")
}

#[tokio::test]
async fn a_month_with_a_renamed_column_is_accepted_only_if_it_keeps_all_rules() {
    let series = Series::with_masked_invoices(&[JANUARY, FEBRUARY]).await;
    series.change_rules(&rule_hiding_supplier()).await;
    series.export(APRIL, &invoices(APRIL).replace("namn", "firma"));
    series.run_job().await;
    let renaming_to_firma = |old: &str| json!({"rules": [], "renamed_columns": {old: "firma"}});

    let replaced = series.try_accept_with_rules(&only_initial_rules_for("firma")).await;
    assert_contains_all(&replaced.text(), &["was not shared", "lack this one", SUPPLIER]);

    let mistyped = series.try_accept_with_rules(&renaming_to_firma("namnet")).await;
    assert_contains_all(&mistyped.text(), &["No rule names the column"]);

    expect_json(&series.try_accept_with_rules(&renaming_to_firma("namn")).await);
    series.export(JUNE, &invoices(JUNE).replace("namn", "firma"));
    series.run_job().await.assert_are(&[
        (JANUARY, "unchanged"),
        (FEBRUARY, "unchanged"),
        (APRIL, "unchanged"),
        (JUNE, "published"),
    ]);
    let public = series.everything_public().await;
    assert_supplier_is_hidden(&public);
    assert_contains_none(&public, &[SOLE_TRADER]);
}

#[tokio::test]
async fn back_months_are_published_if_a_rule_hides_something_in_one_of_them() {
    let series = Series::with_masked_invoices(&[]).await;
    let matches_only_february = rule_masking(&json!({"namn": SUPPLIER}), &["namn"]);
    series.change_rules_of(EVERY_FILE, &matches_only_february).await;

    for month in [JANUARY, FEBRUARY, MARCH] {
        series.export(month, &invoices(month));
    }

    series.run_job().await.assert_all_are(&[JANUARY, FEBRUARY, MARCH], "published");
}

#[tokio::test]
async fn back_months_are_held_if_a_rule_hides_nothing_in_any() {
    let series = Series::with_masked_invoices(&[]).await;
    let misspelt_rule = rule_masking(&json!({"namn": "Hemlit AB"}), &["namn"]);
    series.change_rules_of(EVERY_FILE, &misspelt_rule).await;

    for month in [JANUARY, FEBRUARY, MARCH] {
        series.export(month, &invoices(month));
    }

    series.run_job().await.assert_file_is(JANUARY, "held");
}

/// Returns [`invoices`] with a column `enhet`, which is "Social", `unit` or "Skola".
fn invoices_with_unit(month: &str, unit: &str) -> String {
    let content =
        invoices(month).replace(";N;", ";N;Skola;").replacen("sekretess", "sekretess;enhet", 1);
    content.replacen("Skola", "Social", 2).replacen("Skola", unit, 5)
}

#[tokio::test]
async fn a_late_rule_knows_the_values_of_all_months() {
    let series = Series::with_masked_invoices(&[]).await;
    for (month, unit) in [(JANUARY, "Fritid"), (FEBRUARY, "Gata"), (MARCH, "Gata")] {
        series.export(month, &invoices_with_unit(month, unit));
    }
    series.run_job().await;
    let rule_on_unit = json!({"rules": [{"action": "drop-rows", "filter": {"enhet": "Social"}}]});
    series.change_rules(&rule_on_unit).await;

    // Only January has had "Fritid", and no month has had "Omsorg".
    series.export(APRIL, &invoices_with_unit(APRIL, "Fritid"));
    series.export(MAY, &invoices_with_unit(MAY, "Omsorg"));
    let states = series.run_job().await;

    states.assert_file_is(APRIL, "published");
    states.assert_file_is(MAY, "held");
}

#[tokio::test]
async fn a_mask_that_cannot_tell_two_suppliers_apart_says_so() {
    let series = Series::with_masked_invoices(&[JANUARY, FEBRUARY]).await;
    series.change_rules(&rule_hiding_supplier()).await;

    let filter_on_masked_name = json!({"namn": SUPPLIER});
    let answer = series.try_change_rules(&rule_masking(&filter_on_masked_name, &["belopp"])).await;

    assert_contains_all(&answer.text(), &["also masks rows that other rules have masked"]);
}

#[tokio::test]
async fn a_rule_that_matches_no_row_says_that_earlier_editions_may_have_some() {
    let series = Series::without_job().await;
    let edition_with_supplier = invoices_without_identity_number(FEBRUARY);
    let edition_without_supplier = invoices_without_identity_number(MARCH);
    series.upload_by_hand("a.csv&anyway=true", &edition_with_supplier).await;
    series.upload_by_hand("a.csv&anyway=true", &edition_without_supplier).await;

    let unforced = series.try_change_rules(&rule_hiding_supplier()).await;
    assert_contains_all(&unforced.text(), &["earlier editions"]);

    series.change_rules_with("anyway=true", &rule_hiding_supplier()).await;
    assert_supplier_is_hidden(&series.everything_public().await);
}

impl Series {
    /// Restricts the dataset, which trashes its files, and makes it public again.
    async fn move_all_files_to_trash(&self) {
        let path = format!("/api/v1/datasets/{}", self.dataset);
        for rights in ["restricted", "public"] {
            let patch = json!({"access_rights": rights});
            expect_json(&send_json(&self.node, "PATCH", &path, &patch).await);
        }
    }

    /// Restores a file from the trash, and returns the report.
    async fn restore(&self, name: &str) -> String {
        expect_json(&self.try_restore(name, "language=en").await).to_string()
    }
}

#[tokio::test]
async fn a_month_returns_from_the_trash_under_the_rules_that_its_series_has_now() {
    let series = Series::with_masked_invoices(&[JANUARY, FEBRUARY, MARCH, APRIL]).await;
    series.move_all_files_to_trash().await;

    for month in [JANUARY, FEBRUARY] {
        let under_same_rules = series.restore(month).await;
        assert_contains_none(&under_same_rules, &["today's rules"]);
    }
    assert_eq!(series.redaction_problem_count().await, 0);

    series.change_rules(&rule_hiding_supplier()).await;
    for month in [MARCH, APRIL] {
        let under_new_rule = series.restore(month).await;
        assert_contains_all(&under_new_rule, &["today's rules"]);
    }

    let last_invoice_of_april = "V4-29";
    let public = series.everything_public().await;
    assert_contains_all(&public, &[last_invoice_of_april]);
    assert_supplier_is_hidden(&public);
    assert_eq!(series.redaction_problem_count().await, 0);
}

#[tokio::test]
async fn a_replacement_that_ends_a_suppliers_rule_needs_a_confirmation() {
    let series = Series::with_masked_invoices(&[JANUARY, FEBRUARY]).await;
    series.change_rules(&rule_hiding_supplier()).await;
    let replacement =
        json!({"replace": true, "rules": [{"action": "mask", "columns": ["namn", "orgnr"]}]});

    let unconfirmed = series.try_change_rules(&replacement).await;
    assert_contains_all(&unconfirmed.text(), &["lack this one", SUPPLIER]);

    let confirmed = series.change_rules_with("anyway=true", &replacement).await;
    assert_eq!(confirmed["rules"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn a_rule_reaches_months_that_were_uploaded_beside_another_table() {
    let series = Series::without_job().await;
    series.upload_by_hand(FEBRUARY, &invoices_without_identity_number(FEBRUARY)).await;
    series.upload_by_hand(APRIL, &invoices_without_identity_number(APRIL)).await;
    series.upload_by_hand("konton.csv", "konto;text\n1;Hyra\n").await;

    // The accounts lack the column that the rule needs.
    let for_every_file = series.try_change_rules_with("name=*", &rule_hiding_supplier()).await;
    assert_contains_all(&for_every_file.text(), &["there is none"]);

    let for_files_that_fit = series.change_rules(&rule_hiding_supplier()).await;
    assert_eq!(for_files_that_fit["other_files"], json!(["konton.csv"]));
    assert_supplier_is_hidden(&series.everything_public().await);
}
