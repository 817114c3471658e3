//! Stating, changing and undoing a table, and the warnings where nobody has.

use super::*;
use crate::http::combined::zip_archive;
use crate::http::held::only_held_edition;

/// Returns the number of open questions about whether similar files are one table.
async fn questions(node: &Node) -> usize {
    let problems = expect_json(&request_as_operator(node, "GET", "/api/v1/problems").await);
    field_of_each(&problems["problems"], "kind").iter().filter(|kind| *kind == "like-files").count()
}

#[tokio::test]
async fn twelve_snapshots_are_never_added_unasked() {
    let node = empty_node();
    let register = Dataset::new(&node, "register").await;
    let snapshot = |number| format!("Skola;Elever\nÅskolan;{}\nÖskolan;80\n", 100 + number);
    for number in 1..=12 {
        let report = register.put(&format!("2025-{number:02}.csv"), snapshot(number)).await;
        assert_eq!(report.to_string().contains("like-files"), number > 1, "{report}");
    }
    let first = register.rows("").await;
    assert_eq!((&first["total"], &first["file"]), (&json!(2), &json!("2025-01.csv")));
    assert_warns(&first, "one-of-several", &["2025-01.csv", "2025-02.csv", "6 more"]);
    assert_eq!(register.status("_strict=true").await, StatusCode::CONFLICT);
    assert!(codes(&register.rows("_strict=true&_file=2025-01.csv").await).is_empty());
    assert_eq!(questions(&node).await, 1);

    let together = register.rows("_file=*").await;
    assert_eq!(together["total"], 24);
    assert_warns(&together, "files-unconfirmed", &["versions of one register"]);

    register.change(json!({ "separate": ["*"] })).await;
    register.put("2026-01.csv", snapshot(13)).await;
    let separate = register.rows("_strict=true").await;
    assert_eq!(separate["rows"], first["rows"]);
    assert_eq!(codes(&separate), ["other-tables"]);
    assert_eq!(questions(&node).await, 0, "staff are asked once");
}

#[tokio::test]
async fn a_code_list_or_another_format_is_no_like_file() {
    let node = empty_node();
    let ledger = Dataset::with_months(&node, 1, "").await;
    ledger.put("01.xlsx", ledger.get("/rows?_format=xlsx").await.body).await;
    ledger.put("konton.csv", "Konto;Leverantör\nInköp;Taxi AB\nHyra;Hus AB\n").await;
    assert!(codes(&ledger.rows("_strict=true").await).is_empty());
    assert_eq!(questions(&node).await, 0);
}

#[tokio::test]
async fn the_first_of_several_like_sheets_says_so() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;
    ledger
        .put(
            "a.zip",
            zip_archive(&[("jan.csv", month(1).as_bytes()), ("feb.csv", month(2).as_bytes())]),
        )
        .await;
    assert_warns(&ledger.rows("_file=a.zip").await, "one-of-several", &["a.zip", ".csv"]);
    assert_eq!(ledger.status("_strict=true").await, StatusCode::CONFLICT);
    assert_eq!(ledger.rows("_strict=true&_table=0").await["total"], 3);
    assert_eq!(ledger.rows("_file=*").await["total"], 6);

    ledger.change(json!({ "separate": ["a.zip"] })).await;
    assert_eq!(codes(&ledger.rows("_strict=true").await), ["other-tables"]);
    ledger.change(json!({ "add": ["a.zip"] })).await;
    assert_eq!(ledger.rows("_strict=true").await["total"], 6);
}

#[tokio::test]
async fn a_table_is_stated_changed_and_undone_without_changing_a_file() {
    let node = empty_node();
    let ledger = Dataset::with_months(&node, 3, "").await;
    let files = expect_json(&ledger.get("").await)["files"].take();
    let before = ledger.rows("").await;

    let stated = ledger.change(json!({ "add": ["01.csv", "02.csv"] })).await;
    // The table is named after the dataset's title.
    assert_eq!(stated["tables"][0]["name"], "fakturor-2025");
    assert_eq!(stated["undecided"], json!(["03.csv"]));
    assert_warns(&ledger.rows("").await, "one-of-several", &["03.csv"]);
    assert_warns(
        &ledger.rows("_file=fakturor-2025&_strict=true").await,
        "other-tables",
        &["03.csv"],
    );

    ledger.change(json!({ "add": ["03.csv"], "separate": ["01.csv"] })).await;
    assert_eq!(
        field_of_each(&ledger.rows("_strict=true").await["parts"], "file"),
        ["02.csv", "03.csv"]
    );

    ledger.change(json!({ "add": ["01.csv"] })).await;
    ledger.change(json!({ "dissolve": true })).await;
    assert_eq!(ledger.rows("").await, before);
    assert_eq!(expect_json(&ledger.get("").await)["files"], files);
}

#[tokio::test]
async fn a_change_that_does_not_fit_is_refused_whole() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    ledger.put("om.pdf", "%PDF-1.4\n").await;
    let before = expect_json(&ledger.get("/tables").await);
    for (change, reason) in [
        (json!({ "separate": ["01.csv", "nope.csv"] }), "nope.csv"),
        (json!({ "add": ["om.pdf"] }), "has no table"),
        (json!({ "add": ["[a"] }), "not a pattern"),
        (json!({ "table": "a/b", "add": ["01.csv"] }), "cannot be the name"),
        (json!({ "table": "other", "dissolve": true }), "one of: year"),
        (json!({ "rename": { "Summa": "Belopp" } }), "has a column"),
        (json!({ "rename": { "Belopp": "x".repeat(40_000) } }), "too many"),
        (json!({ "drop_patterns": ["*"] }), "no pattern"),
    ] {
        let answer = ledger.try_change(change).await;
        assert!(answer.status.is_client_error(), "{reason}");
        assert_contains_all(&answer.text(), &[reason, "hint"]);
    }
    assert_contains_all(
        &ledger.try_put("year", month(3)).await.text(),
        &["multi-file table named"],
    );
    assert_contains_all(
        &ledger.try_put("03.csv&part_of=2.csv", month(3)).await.text(),
        &["no file of"],
    );
    ledger.put("03.csv&part_of=year&dry_run=true", month(3)).await;
    assert_eq!(expect_json(&ledger.get("/tables").await), before);
}

#[tokio::test]
async fn a_pattern_adds_later_tables_but_never_overrules_a_person() {
    let node = empty_node();
    let ledger = Dataset::with_months(&node, 2, "").await;
    ledger.change(json!({ "table": "year", "add": ["*"], "separate": ["02.csv"] })).await;
    assert_eq!(ledger.put("03.csv", month(3)).await["part_of"], "year");
    ledger.put("om.pdf", "%PDF-1.4\n").await;
    ledger.put("02.csv", month(2).replace("Taxi", "Buss")).await;
    ledger.change(json!({ "drop_patterns": ["*"] })).await;
    // Without the pattern, a later file is not added.
    ledger.put("04.csv", month(4)).await;
    assert_eq!(
        expect_json(&ledger.get("/tables").await)["tables"][0]["files"],
        json!(["01.csv", "03.csv"])
    );
}

#[tokio::test]
async fn a_part_keeps_its_place_under_a_new_name_and_through_a_hold() {
    let node = empty_node();
    let ledger = Dataset::with_months(&node, 2, "").await;
    ledger.put("03.csv&part_of=02.csv", month(3)).await;
    ledger.put("mars.csv&replaces=03.csv", month(3).replace("Taxi", "Buss")).await;
    assert_eq!(
        field_of_each(&ledger.rows("").await["parts"], "file"),
        ["01.csv", "02.csv", "mars.csv"]
    );

    // April is published with another heading, so its corrected edition is held.
    ledger.put("04.csv", month(4).replace("Belopp", "Summa")).await;
    let held = ledger.try_put("04.csv&guard=true&part_of=01.csv", month(4)).await;
    assert_eq!((held.status, ledger.count().await), (StatusCode::CONFLICT, json!(9)));
    let (held, _) = only_held_edition(&node).await;
    expect_json(&request_as_operator(&node, "POST", &format!("{held}/accept")).await);
    assert_eq!(ledger.count().await, 12);
}
