//! One list of redaction rules for all months, and the earlier editions that they make private.

use super::*;
use crate::http::Answer;
use crate::http::requests::expect_json;
use crate::http::share::encode_form;

pub(super) const SUPPLIER: &str = "Hemligt Boende AB";

/// Returns a month with a sole trader. The supplier has ten invoices in even months.
pub(super) fn month(number: u32) -> String {
    let row = |row: u32| {
        let name = match row {
            0 => "Berit Zyx;121212-1212".to_owned(),
            1..=10 if number.is_multiple_of(2) => format!("{SUPPLIER};556036-0793"),
            _ => format!("Bygg {} AB;556000-0001", row % 7),
        };
        format!("V{number}-{row};{name};N;{}\n", 100 + 7 * row + number)
    };
    format!("ver;namn;orgnr;sekretess;belopp\n{}", (0..30).map(row).collect::<String>())
}

pub(super) fn mask(filter: &Value, columns: &[&str]) -> Value {
    json!({"rules": [{"action": "mask", "filter": filter, "columns": columns}]})
}

pub(super) fn hide_supplier() -> Value {
    mask(&json!({"namn": SUPPLIER}), &["namn", "orgnr"])
}

fn without_secret_rows() -> Value {
    json!({"rules": [{"action": "drop-rows", "filter": {"sekretess": "J"}}]})
}

fn column(list: &Value, field: &str) -> Vec<Value> {
    list.as_array().unwrap().iter().map(|item| item[field].clone()).collect()
}

impl Ledger {
    /// Publishes the first months, with masks for sole traders and without the column `sekretess`.
    pub(super) async fn masked(months: u32) -> Self {
        let ledger = Self::new().await;
        let rules = json!({"rules": [
            {"action": "mask", "columns": ["namn", "orgnr"]},
            {"action": "drop-columns", "columns": ["sekretess"]},
        ]});
        expect_json(&ledger.redact("name=*", &rules).await);
        for number in 1..=months {
            ledger.export(number as _, &month(number));
        }
        if months > 0 {
            assert_eq!(ledger.run().await, vec!["published"; months as usize]);
        }
        ledger
    }

    pub(super) fn api(&self, rest: &str) -> String {
        format!("/api/v1/datasets/{}/{rest}", self.dataset)
    }

    pub(super) async fn redact(&self, query: &str, change: &Value) -> Answer {
        let path = self.api(&format!("redaction?language=en&{query}"));
        send_as_operator(&self.node, "PATCH", &path, "application/json", &change.to_string()).await
    }

    /// Returns everything that visitors can download or compare.
    pub(super) async fn everything(&self) -> String {
        let mut all = get(&self.node, &self.api("files")).await.text();
        for file in serde_json::from_str::<Value>(&all).unwrap()["files"].as_array().unwrap() {
            let name = file["name"].as_str().unwrap();
            all += &get(&self.node, &self.api(&format!("changes?_file={name}"))).await.text();
            for edition in column(&file["editions"], "file") {
                let edition = edition.as_str().unwrap();
                let path = format!("/dataset/{}/file/{name}?edition={edition}", self.dataset);
                all += &get(&self.node, &path).await.text();
            }
        }
        all
    }

    pub(super) async fn redaction_problems(&self) -> usize {
        let listed = expect_json(&request_as_operator(&self.node, "GET", "/api/v1/problems").await);
        column(&listed["problems"], "kind").iter().filter(|kind| *kind == "redaction").count()
    }

    async fn trash(&self) -> Value {
        expect_json(&request_as_operator(&self.node, "GET", "/api/v1/trash").await)["files"].take()
    }
}

#[tokio::test]
async fn one_request_hides_a_supplier_in_every_month_and_holds_none() {
    let ledger = Ledger::masked(4).await;
    let preview = expect_json(&ledger.redact("dry_run=true", &hide_supplier()).await);
    assert_eq!(column(&preview["files"], "rows"), [0, 10, 0, 10]);
    assert!(ledger.everything().await.contains(SUPPLIER));

    let changed = expect_json(&ledger.redact("", &hide_supplier()).await);
    assert_eq!(
        column(&changed["files"], "outcome"),
        ["unchanged", "redacted", "unchanged", "redacted"]
    );
    assert!(column(&changed["rules"], "rows").contains(&json!(20)), "{changed}");

    ledger.export(5, &month(5));
    ledger.export(6, &month(6));
    let outcomes = ledger.run().await;
    assert_eq!(
        outcomes,
        ["unchanged", "unchanged", "unchanged", "unchanged", "published", "published"]
    );
    let public = ledger.everything().await;
    assert!(public.contains("Bygg 3 AB") && !public.contains("Hemligt") && !public.contains("Zyx"));
    assert_eq!(ledger.redaction_problems().await, 0);
    assert_eq!(column(&ledger.trash().await, "reason"), ["superseded"; 2]);
}

#[tokio::test]
async fn a_rule_that_hides_nothing_in_any_month_changes_nothing() {
    let ledger = Ledger::masked(2).await;
    let refused = ledger.redact("", &mask(&json!({"namn": "Hemlit AB"}), &["namn"])).await;
    assert_eq!(refused.status, 422);
    assert_contains_all(&refused.text(), &["matches no row"]);
    let listed =
        expect_json(&request_as_operator(&ledger.node, "GET", &ledger.api("redaction")).await);
    assert_eq!(listed["rules"].as_array().unwrap().len(), 2);
}

#[tokio::test]
async fn a_rule_for_one_file_stays_there_and_reaches_later_months() {
    let ledger = Ledger::masked(4).await;
    let changed = expect_json(&ledger.redact("name=m-02.csv", &hide_supplier()).await);
    assert_eq!(changed["other_files"], json!(["m-01.csv", "m-03.csv", "m-04.csv"]));

    ledger.export(6, &month(6));
    ledger.run().await;
    let listed =
        expect_json(&request_as_operator(&ledger.node, "GET", &ledger.api("redaction")).await);
    assert_eq!(column(&listed["partial_rules"], "not_in"), [changed["other_files"].clone()]);
    // Only April still shows the supplier.
    assert_eq!(ledger.everything().await.matches(&format!(";{SUPPLIER};")).count(), 10);
}

#[tokio::test]
async fn a_rule_takes_both_names_of_a_renamed_column() {
    let ledger = Ledger::masked(2).await;
    ledger.export(4, &month(4).replace("namn", "firma"));
    ledger.run().await;
    let (held, _) = only_held_edition(&ledger.node).await;
    let rules = json!({"replace": true, "rules": [
        {"action": "mask", "columns": ["firma", "orgnr"]},
        {"action": "drop-columns", "columns": ["sekretess"]},
    ]});
    let accept = format!("{held}/accept?{}", encode_form(&[("redact", &rules.to_string())]));
    expect_json(&request_as_operator(&ledger.node, "POST", &accept).await);
    assert_eq!(ledger.redaction_problems().await, 0);

    let refused = ledger.redact("", &hide_supplier()).await;
    assert_contains_all(&refused.text(), &["m-04.csv", "old|new"]);
    expect_json(&ledger.redact("", &mask(&json!({"namn|firma": SUPPLIER}), &["namn|firma"])).await);
    assert!(!ledger.everything().await.contains("Hemligt"));
    assert_eq!(ledger.run().await, ["unchanged"; 3]);
}

#[tokio::test]
async fn a_rule_on_a_column_that_is_left_out_waits_for_the_originals() {
    let ledger = Ledger::masked(1).await;
    // The supplier's ten rows are marked as secret, in a column that the public edition lacks.
    ledger.export(2, &month(2).replacen("0793;N", "0793;J", 10));
    ledger.run().await;
    let changed = expect_json(&ledger.redact("", &without_secret_rows()).await);
    assert_eq!(column(&changed["files"], "outcome"), ["awaits-original"; 2]);
    assert_eq!(ledger.redaction_problems().await, 1);

    // The next run reads the original files, and can apply the rule.
    assert_eq!(ledger.run().await, ["unchanged", "published"]);
    assert!(!ledger.everything().await.contains("Hemligt"));
    assert_eq!(ledger.redaction_problems().await, 0);
}

#[tokio::test]
async fn a_rule_that_has_waited_and_hides_nothing_holds_the_last_month() {
    let ledger = Ledger::masked(3).await;
    expect_json(&ledger.redact("", &without_secret_rows()).await);
    assert_eq!(ledger.run().await, ["unchanged", "unchanged", "held"]);
}

#[tokio::test]
async fn an_earlier_edition_stays_public_only_while_the_newest_has_all_its_rows() {
    let ledger = Ledger::masked(2).await;
    let grown = format!("{}V2-99;Bygg 1 AB;556000-0001;N;150\n", month(2));
    ledger.export(2, &grown);
    ledger.run().await;
    assert_eq!(ledger.trash().await, json!([]));

    ledger.export(2, &grown.replace("V2-20;", "V2-77;"));
    assert_eq!(ledger.run().await, ["unchanged", "published"]);
    assert!(!ledger.everything().await.contains("V2-20"));
    let trash = ledger.trash().await;
    assert_eq!(trash.as_array().unwrap().len(), 2);

    // Going back is a privacy finding, and applies the rules that have come since.
    expect_json(&ledger.redact("", &hide_supplier()).await);
    let restore = format!("/api/v1/trash/{}/restore", trash[0]["id"].as_str().unwrap());
    assert_eq!(request_as_operator(&ledger.node, "POST", &restore).await.status, 422);
    let elsewhere = format!("{restore}?anyway=true&name=copy.csv");
    assert_eq!(request_as_operator(&ledger.node, "POST", &elsewhere).await.status, 422);
    expect_json(
        &request_as_operator(&ledger.node, "POST", &format!("{restore}?anyway=true")).await,
    );
    let public = ledger.everything().await;
    assert!(public.contains("V2-20") && !public.contains("Hemligt"));

    request_as_operator(&ledger.node, "DELETE", &ledger.api("files?name=m-02.csv")).await;
    assert_eq!(ledger.trash().await, json!([]));
}

#[tokio::test]
async fn a_scripts_sharp_change_is_listed_although_the_good_edition_is_private() {
    let ledger = Ledger::masked(1).await;
    // Only the header and three of the 30 rows are left.
    let cut = month(1).split_inclusive('\n').take(4).collect::<String>();
    expect_json(
        &send_as_operator(
            &ledger.node,
            "POST",
            &ledger.api("files?name=m-01.csv"),
            "text/csv",
            &cut,
        )
        .await,
    );

    let (change, rule) = only_held_edition(&ledger.node).await;
    assert_eq!(rule, "sharp-change");
    assert_contains_all(
        &request_as_operator(&ledger.node, "DELETE", &change).await.text(),
        &["dela trash restore"],
    );
    expect_json(
        &request_as_operator(&ledger.node, "POST", "/api/v1/trash/m-01.csv/restore?anyway=true")
            .await,
    );
    assert!(
        held_editions(&ledger.node).await.is_empty() && ledger.everything().await.contains("V1-29")
    );
}

#[tokio::test]
async fn accepting_corrected_rules_does_not_accept_a_column_that_nobody_has_seen() {
    let ledger = Ledger::masked(1).await;
    let wider = month(2).replace('\n', ";Qwv\n").replacen("Qwv", "notering", 1);
    ledger.export(2, &wider.replace("namn", "firma"));
    ledger.run().await;
    let (held, _) = only_held_edition(&ledger.node).await;
    let rules = json!({"replace": true, "rules": [
        {"action": "mask", "columns": ["firma", "orgnr"]},
        {"action": "drop-columns", "columns": ["sekretess"]},
    ]});

    let accept =
        format!("{held}/accept?anyway=true&{}", encode_form(&[("redact", &rules.to_string())]));
    let again = request_as_operator(&ledger.node, "POST", &accept).await;
    assert_eq!(again.status, 409);
    assert_contains_all(&again.text(), &["notering"]);
    assert!(!ledger.everything().await.contains("Qwv"));
    expect_json(&request_as_operator(&ledger.node, "POST", &format!("{held}/accept")).await);
}

#[tokio::test]
async fn a_review_names_a_new_value_and_lists_the_names_that_are_shown() {
    let ledger = Ledger::masked(1).await;
    ledger.export(2, &month(2).replacen("0793;N", "0793;J", 2));
    ledger.run().await;
    expect_json(&ledger.redact("", &without_secret_rows()).await);
    ledger.run().await;
    ledger.export(4, &month(4).replacen("0793;N", "0793;Kanske", 2));
    ledger.run().await;

    let (held, _) = only_held_edition(&ledger.node).await;
    let review = expect_json(
        &request_as_operator(&ledger.node, "GET", &format!("{held}?language=en")).await,
    );
    assert_contains_all(&review["warnings"].to_string(), &["new values: Kanske"]);
    let names = review["redaction"]["visible_values"][0].to_string();
    assert!(
        names.contains(SUPPLIER) && !names.contains("Zyx") && !names.contains("***"),
        "{names}"
    );

    let problems =
        request_as_operator(&ledger.node, "GET", "/api/v1/problems?language=en").await.text();
    assert!(problems.contains("Reason: the redaction rules") && !problems.contains("Kanske"));
}

#[tokio::test]
async fn next_years_job_is_previewed_and_gets_all_rules() {
    let ledger = Ledger::masked(2).await;
    expect_json(&ledger.redact("", &hide_supplier()).await);
    let job = expect_json(&request_as_operator(&ledger.node, "GET", "/api/v1/jobs").await)["jobs"]
        [0]["id"]
        .take();
    let query = format!("?rules_of={}", job.as_str().unwrap());
    let new = r#"{"title":[{"text":"Nästa år"}],"description":[{"text":"Fakturor."}]}"#;
    let dataset = expect_json(
        &send_as_operator(&ledger.node, "POST", "/api/v1/datasets", "application/json", new).await,
    );
    let copy =
        json!({"dataset": dataset["id"], "file": "*", "from": "folder:ut/m-02.csv"}).to_string();
    let post = async |path: &str| {
        send_as_operator(&ledger.node, "POST", path, "application/json", &copy).await
    };

    let unmasked = expect_json(&post("/api/v1/job-previews").await);
    assert_eq!(unmasked["would_publish"], false);
    assert_contains_all(&unmasked["warnings"].to_string(), &["file-content"]);
    let preview = expect_json(&post(&format!("/api/v1/job-previews{query}")).await);
    assert_eq!(preview["would_publish"], true, "{preview}");
    assert_eq!(preview["edition"]["tables"][0]["first_rows"][1][1], "***");

    let rules = format!("/api/v1/datasets/{}/redaction?name=*", dataset["id"].as_str().unwrap());
    assert_eq!(
        expect_json(&request_as_operator(&ledger.node, "GET", &rules).await)["rules"],
        json!([])
    );
    let table = json!({"table": "inköp", "add": ["m-01.csv", "m-02.csv"]}).to_string();
    expect_json(
        &send_as_operator(&ledger.node, "PATCH", &ledger.api("tables"), "application/json", &table)
            .await,
    );
    assert_eq!(post(&format!("/api/v1/jobs{query}")).await.status, 201);
    let tables = rules.replace("redaction?name=*", "tables");
    assert_contains_all(
        &request_as_operator(&ledger.node, "GET", &tables).await.text(),
        &["inköp"],
    );
    // The new dataset has the two rules from `masked`, and the supplier's.
    assert_eq!(
        expect_json(&request_as_operator(&ledger.node, "GET", &rules).await)["rules"]
            .as_array()
            .unwrap()
            .len(),
        3
    );
}

#[tokio::test]
async fn a_clerk_hides_a_supplier_with_one_form() {
    let ledger = Ledger::masked(2).await;
    let clerk = Browser::sign_in(&ledger.node).await;
    let dataset = ledger.dataset.to_string();
    let page = clerk.get(&format!("/share/files?dataset={dataset}&lang=en")).await.text();
    assert_contains_all(&page, &["Hide data in m-02.csv and the files like it"]);
    let submit = async |value: &str| {
        let fields = [
            ("dataset", dataset.as_str()),
            ("name", "m-02.csv"),
            ("column", "namn"),
            ("value", value),
            ("masked", "namn"),
            ("do", "mask"),
        ];
        clerk.post("/share/files/rules?lang=en", &fields).await.text()
    };

    assert_contains_all(
        &submit("Hemlit AB").await,
        &["Nothing was changed", "Add the rule anyway"],
    );
    assert_contains_all(&submit(SUPPLIER).await, &["m-02.csv</strong>: rows hidden: 10"]);
    assert!(!ledger.everything().await.contains("Hemligt"));
}
