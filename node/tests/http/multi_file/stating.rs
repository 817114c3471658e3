//! Stating, changing and undoing a table, and the warnings where nobody has.

use super::*;
use crate::http::combined::zip_archive;

/// Returns the number of open questions about whether similar files are one table.
async fn open_questions(node: &Node) -> usize {
    problems_of_kind(node, "like-files").await.len()
}

#[tokio::test]
async fn similar_files_are_never_combined_unasked() {
    let node = empty_node();
    let register = Dataset::new(&node, "register").await;
    let two_schools = |month| format!("Skola;Elever\nÅskolan;{}\nÖskolan;80\n", 100 + month);
    for month in 1..=12 {
        let report = register.upload(&format!("2025-{month:02}.csv"), two_schools(month)).await;
        assert_eq!(report.to_string().contains("like-files"), month > 1, "{report}");
    }

    let undecided = register.all_rows().await;
    assert_eq!(undecided["file"], "2025-01.csv");
    assert_eq!(undecided["total"], 2);
    assert_warns(&undecided, "one-of-several", &["2025-01.csv", "2025-02.csv", "6 more"]);
    assert_eq!(register.query_status("_strict=true").await, StatusCode::CONFLICT);
    assert_no_warnings(&register.query("_strict=true&_file=2025-01.csv").await);
    assert_eq!(open_questions(&node).await, 1);

    let combined_on_request = register.query("_file=*").await;
    assert_eq!(combined_on_request["total"], 12 * 2);
    assert_warns(&combined_on_request, "files-unconfirmed", &["versions of one register"]);

    register.change_tables(json!({ "separate": ["*"] })).await;
    register.upload("2026-01.csv", two_schools(13)).await;
    let decided = register.query("_strict=true").await;
    assert_eq!(decided["rows"], undecided["rows"]);
    assert_eq!(warning_codes(&decided), ["other-tables"]);
    assert_eq!(open_questions(&node).await, 0, "staff are asked once");
}

#[tokio::test]
async fn a_code_list_or_another_format_is_not_taken_for_a_part() {
    let node = empty_node();
    let ledger = Dataset::with_ungrouped_files(&node, &["01.csv"]).await;
    let same_rows_as_workbook = ledger.get("/rows?_format=xlsx").await.body;
    let code_list = "Konto;Leverantör\nInköp;Taxi AB\nHyra;Hus AB\n";

    ledger.upload("01.xlsx", same_rows_as_workbook).await;
    ledger.upload("konton.csv", code_list).await;

    assert_no_warnings(&ledger.query("_strict=true").await);
    assert_eq!(open_questions(&node).await, 0);
}

#[tokio::test]
async fn similar_tables_in_one_archive_cause_a_warning_until_staff_decide() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;
    let january = three_payments(JANUARY);
    let february = three_payments(FEBRUARY);
    let archive = zip_archive(&[("jan.csv", january.as_bytes()), ("feb.csv", february.as_bytes())]);

    ledger.upload("a.zip", archive).await;
    assert_warns(&ledger.query("_file=a.zip").await, "one-of-several", &["a.zip", ".csv"]);
    assert_eq!(ledger.query_status("_strict=true").await, StatusCode::CONFLICT);
    assert_eq!(ledger.query("_strict=true&_table=0").await["total"], 3);
    assert_eq!(ledger.query("_file=*").await["total"], 6);

    ledger.change_tables(json!({ "separate": ["a.zip"] })).await;
    assert_eq!(warning_codes(&ledger.query("_strict=true").await), ["other-tables"]);

    ledger.change_tables(json!({ "add": ["a.zip"] })).await;
    assert_eq!(ledger.query("_strict=true").await["total"], 6);
}

#[tokio::test]
async fn regrouping_files_can_be_undone_without_a_trace() {
    let node = empty_node();
    let ledger = Dataset::with_ungrouped_files(&node, &["01.csv", "02.csv", "03.csv"]).await;
    let files_before = ledger.description().await["files"].take();
    let rows_before = ledger.all_rows().await;

    let stated = ledger.change_tables(json!({ "add": ["01.csv", "02.csv"] })).await;
    assert_eq!(stated["tables"][0]["name"], "fakturor-2025", "from the dataset's title");
    assert_eq!(stated["undecided"], json!(["03.csv"]));
    assert_warns(&ledger.all_rows().await, "one-of-several", &["03.csv"]);
    let by_name = ledger.query("_file=fakturor-2025&_strict=true").await;
    assert_warns(&by_name, "other-tables", &["03.csv"]);

    ledger.change_tables(json!({ "add": ["03.csv"], "separate": ["01.csv"] })).await;
    let regrouped = ledger.query("_strict=true").await;
    assert_eq!(field_of_each(&regrouped["parts"], "file"), ["02.csv", "03.csv"]);

    ledger.change_tables(json!({ "add": ["01.csv"] })).await;
    ledger.change_tables(json!({ "dissolve": true })).await;
    assert_eq!(ledger.all_rows().await, rows_before);
    assert_eq!(ledger.description().await["files"], files_before);
}

#[tokio::test]
async fn an_invalid_request_or_a_dry_run_leaves_the_tables_unchanged() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    ledger.upload("om.pdf", "%PDF-1.4\n").await;
    let tables_before = ledger.get_json("/tables").await;

    for (invalid_change, reason) in [
        (json!({ "separate": ["01.csv", "nope.csv"] }), "nope.csv"),
        (json!({ "add": ["om.pdf"] }), "has no table"),
        (json!({ "add": ["[a"] }), "not a pattern"),
        (json!({ "table": "a/b", "add": ["01.csv"] }), "cannot be the name"),
        (json!({ "table": "other", "dissolve": true }), "one of: year"),
        (json!({ "rename": { "Summa": "Belopp" } }), "has a column"),
        (json!({ "rename": { "Belopp": "x".repeat(40_000) } }), "too many"),
        (json!({ "drop_patterns": ["*"] }), "no pattern"),
    ] {
        let refused = ledger.try_change_tables(invalid_change).await;
        assert!(refused.status.is_client_error(), "{reason}");
        assert_contains_all(&refused.text(), &[reason, "hint"]);
    }

    let named_like_the_table = ledger.try_upload("year", three_payments(MARCH)).await;
    assert_contains_all(&named_like_the_table.text(), &["multi-file table named"]);
    let part_of_unknown_file =
        ledger.try_upload("03.csv&part_of=2.csv", three_payments(MARCH)).await;
    assert_contains_all(&part_of_unknown_file.text(), &["no file of"]);
    ledger.upload_part("03.csv&dry_run=true", three_payments(MARCH)).await;

    assert_eq!(ledger.get_json("/tables").await, tables_before);
}

#[tokio::test]
async fn a_pattern_adds_later_tables_but_never_overrules_a_person() {
    let node = empty_node();
    let ledger = Dataset::with_ungrouped_files(&node, &["01.csv", "02.csv"]).await;
    ledger.change_tables(json!({ "table": "year", "add": ["*"], "separate": ["02.csv"] })).await;

    let later_table = ledger.upload("03.csv", three_payments(MARCH)).await;
    assert_eq!(later_table["part_of"], "year");

    // None of these joins: a document, the separate file, and a file after the pattern has gone.
    ledger.upload("om.pdf", "%PDF-1.4\n").await;
    ledger.upload("02.csv", three_payments(FEBRUARY).replace("Taxi", "Buss")).await;
    ledger.change_tables(json!({ "drop_patterns": ["*"] })).await;
    ledger.upload("04.csv", three_payments(APRIL)).await;
    assert_eq!(ledger.files_of_first_table().await, json!(["01.csv", "03.csv"]));
}

#[tokio::test]
async fn a_part_keeps_its_place_under_a_new_name_and_through_a_hold() {
    let node = empty_node();
    let ledger = Dataset::with_ungrouped_files(&node, &["01.csv", "02.csv"]).await;
    ledger.upload("03.csv&part_of=02.csv", three_payments(MARCH)).await;

    ledger.upload("mars.csv&replaces=03.csv", three_payments(MARCH).replace("Taxi", "Buss")).await;
    let parts = field_of_each(&ledger.all_rows().await["parts"], "file");
    assert_eq!(parts, ["01.csv", "02.csv", "mars.csv"]);

    // April is published with another heading, so its corrected edition is held.
    ledger.upload("04.csv", three_payments(APRIL).replace("Belopp", "Summa")).await;
    let held = ledger.try_upload("04.csv&guard=true&part_of=01.csv", three_payments(APRIL)).await;
    assert_eq!(held.status, StatusCode::CONFLICT);
    assert_eq!(ledger.row_count().await, 3 * ROWS_PER_MONTH);

    accept_held(&node).await;
    assert_eq!(ledger.row_count().await, 4 * ROWS_PER_MONTH);
}
