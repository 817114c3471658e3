//! A file's contract in a node: what it learns from, how long it lasts, and how staff change it.

use std::fs;

use serde_json::{Value, json};

use super::Steward;
use crate::http::held::{held_editions, sample_table};
use crate::http::requests::request_as_operator;
use crate::http::share::{Browser, hidden_field};
use crate::http::{Answer, get, send_as_operator};

/// Returns the usual table with one more column, `anteckning`.
fn with_notes(rows: u64) -> String {
    sample_table(rows, 0).replace('\n', ";klar\n").replace("besok;klar", "besok;anteckning")
}

impl Steward {
    pub(super) fn stored_contract(&self) -> String {
        let mut files = fs::read_dir(self.node.dir.path().join("contracts")).unwrap();
        fs::read_to_string(files.next().unwrap().unwrap().path()).unwrap()
    }

    pub(super) fn path(&self, rest: &str) -> String {
        format!("/api/v1/datasets/{}/{rest}", self.dataset)
    }

    async fn change_contract(&self, change: Value) -> Answer {
        let path = self.path("contract?name=natt.csv&language=en");
        send_as_operator(&self.node, "PATCH", &path, "application/json", &change.to_string()).await
    }

    pub(super) async fn upload(&self, content: &str) -> Answer {
        send_as_operator(
            &self.node,
            "POST",
            &self.path("files?name=natt.csv&language=en"),
            "text/csv",
            content,
        )
        .await
    }
}

#[tokio::test]
async fn a_new_column_is_held_every_night_until_it_is_accepted() {
    let steward = Steward::new().await;
    for rows in [21, 22] {
        assert_eq!(steward.export(&with_notes(rows)).await, "held");
    }
    assert_eq!(held_editions(&steward.node).await[0]["broken_rules"], json!(["new-columns"]));
    assert!(steward.accept().await.contains("nobody has reviewed: anteckning"));
    assert_eq!(steward.export(&with_notes(23)).await, "published");
    // The accepted column is now part of the contract, so its absence is held.
    assert_eq!(steward.export(&sample_table(24, 0)).await, "held");
}

#[tokio::test]
async fn a_missing_or_damaged_contract_is_learnt_from_the_kept_editions() {
    let steward = Steward::new().await;
    let folder = steward.node.dir.path().join("contracts");
    fs::remove_dir_all(&folder).unwrap();
    assert_eq!(steward.export(&with_notes(21)).await, "held");
    assert_eq!(steward.export(&sample_table(21, 0)).await, "published");
    fs::write(fs::read_dir(&folder).unwrap().next().unwrap().unwrap().path(), "trasig").unwrap();
    assert_eq!(steward.export(&with_notes(22)).await, "held");
    assert_eq!(steward.export(&sample_table(22, 0)).await, "published");
}

#[tokio::test]
async fn a_change_by_a_script_is_published_but_not_learnt_until_it_is_accepted() {
    let steward = Steward::new().await;
    for rows in [21, 22] {
        let answer = steward.upload(&with_notes(rows)).await;
        assert!(answer.status == 200 && answer.text().contains("nobody has reviewed"));
    }
    assert!(steward.accept().await.contains("anteckning"));
    assert!(!steward.upload(&with_notes(23)).await.text().contains("sharp-change"));
}

#[tokio::test]
async fn an_accepted_identity_number_passes_until_a_person_takes_it_out() {
    let steward = Steward::new().await;
    let ledger = |rows| sample_table(rows, 0).replace("Strand 7;", "121212-1212;");
    assert_eq!(steward.export(&ledger(20)).await, "held");
    steward.accept().await;
    assert_eq!(steward.export(&ledger(21)).await, "published");
    assert!(!steward.stored_contract().replace('-', "").contains("1212121212"));
    // Only the number that was reviewed passes.
    assert_eq!(steward.export(&ledger(22).replace("Strand 8;", "101010-1010;")).await, "held");

    steward.upload(&sample_table(22, 0)).await;
    assert_eq!(steward.export(&sample_table(22, 0)).await, "unchanged");
    assert_eq!(steward.export(&ledger(23)).await, "held");
}

#[tokio::test]
async fn a_confirmed_unit_outlives_the_kept_editions() {
    let steward = Steward::new().await;
    let path = steward.path("schema");
    let mut schema: Value = get(&steward.node, &path).await.json();
    schema["fields"][2]["dela:unit"] = "tusental".into();
    send_as_operator(&steward.node, "PUT", &path, "application/json", &schema.to_string()).await;
    assert_eq!(steward.export(&with_notes(20)).await, "held");
    steward.accept().await;
    // A file keeps 12 editions, so the one with the confirmed schema expires.
    for rows in 21..35 {
        assert_eq!(steward.export(&with_notes(rows)).await, "published");
    }
    assert_eq!(
        get(&steward.node, &path).await.json::<Value>()["fields"][2]["dela:unit"],
        "tusental"
    );
}

#[tokio::test]
async fn failed_exports_are_refused_after_a_removal_and_after_an_empty_list() {
    let steward = Steward::new().await;
    assert_eq!(steward.export("[]").await, "held");
    steward.accept().await;
    assert_eq!(steward.export("Åtkomst nekad\n").await, "held");
    assert_eq!(steward.export(&sample_table(21, 0)).await, "published");
    steward.send("DELETE", "/files?name=natt.csv", "").await;
    for failed in ["", "Åtkomst nekad\n", r#"{"error":"nej"}"#] {
        assert_eq!(steward.upload(failed).await.status, 422, "{failed}");
    }
    assert_eq!(steward.upload("ort;antal\nA;1\n").await.status, 200);
}

#[tokio::test]
async fn a_revert_outlasts_the_next_run_also_of_an_edition_that_was_accepted() {
    let steward = Steward::new().await;
    assert_eq!(steward.export(&with_notes(20)).await, "held");
    steward.accept().await;
    let first = blake3::hash(sample_table(20, 0).as_bytes());
    steward.send("POST", &format!("/files/current?name=natt.csv&edition={first}"), "").await;
    for export in [with_notes(20), sample_table(21, 0)] {
        assert_eq!(steward.export(&export).await, "held");
    }
    assert_eq!(steward.public().await, sample_table(20, 0));
}

#[tokio::test]
async fn a_new_job_does_not_bring_back_removed_rows_in_another_order() {
    let mut steward = Steward::new().await;
    steward.send("DELETE", "/files?name=natt.csv&personal_data=true", "").await;
    let last = "20;Strand 20;120\n";
    let reordered = sample_table(19, 0).replace("besok\n", &format!("besok\n{last}"));
    steward.site.serve("/export", "text/csv", reordered);
    let definition = steward.jobs.remove(&steward.id).unwrap().definition;
    steward.id = steward.jobs.add(definition, steward.dataset, false).await.unwrap().id;
    assert_eq!(steward.run().await.state, "held");
    assert!(steward.accept().await.contains("because of personal data"));
}

#[tokio::test]
async fn a_relaxed_rule_lasts_through_a_removal_and_a_new_name() {
    let steward = Steward::new().await;
    for wrong in [json!({ "relax": ["rader"] }), json!({ "relax": ["rows"], "enforce": ["rows"] })]
    {
        assert_eq!(steward.change_contract(wrong).await.status, 422);
    }
    assert_eq!(get(&steward.node, &steward.path("contract?name=natt.csv")).await.status, 401);
    let shown = steward.change_contract(json!({ "relax": ["rows"] })).await.text();
    assert!(shown.contains(r#"at least 15.","is_relaxed":true"#), "{shown}");
    assert_eq!(steward.export(&sample_table(5, 0)).await, "published");

    steward.send("DELETE", "/files?name=natt.csv", "").await;
    steward.upload(&sample_table(20, 1)).await;
    steward.send("POST", "/files?name=dag.csv&replaces=natt.csv", &sample_table(20, 2)).await;
    let renamed =
        request_as_operator(&steward.node, "GET", &steward.path("contract?name=dag.csv")).await;
    assert_eq!(renamed.text().matches(r#""is_relaxed":true"#).count(), 1);
    assert_eq!(steward.node.files_in("contracts"), 1);
}

#[tokio::test]
async fn a_clerk_reads_the_contract_and_turns_off_a_rule() {
    let steward = Steward::new().await;
    let browser = Browser::sign_in(&steward.node).await;
    let dataset = steward.dataset.to_string();
    let files = browser.get(&format!("/share/files?dataset={dataset}&lang=en")).await.text();
    assert!(files.contains("Contract of natt.csv"), "{files}");
    let rules = dela_tables::contract::Rule::ALL.iter().map(|rule| (rule.name(), "yes"));
    let mut fields: Vec<_> = rules.filter(|(rule, _)| *rule != "new-columns").collect();
    fields.extend([("dataset", dataset.as_str()), ("name", "natt.csv")]);
    let page = browser.follow(&browser.post("/share/files/contract?lang=en", &fields).await).await;
    assert!(page.text().contains("All columns are still there (id, badplats, besok)."));
    assert_eq!(steward.export(&with_notes(20)).await, "published");
    assert_eq!(steward.export(&with_notes(5)).await, "held");
}

#[tokio::test]
async fn a_job_that_has_yet_to_publish_does_not_undo_a_correction() {
    let mut steward = Steward::new().await;
    let mut definition = steward.jobs.remove(&steward.id).unwrap().definition;
    steward.upload(&sample_table(20, 1)).await;
    steward.id = steward.jobs.add(definition.clone(), steward.dataset, false).await.unwrap().id;
    assert_eq!(steward.run().await.state, "held", "it was added again");

    definition.file = "dag.csv".to_owned();
    definition.from = steward.site.address("/later");
    steward.id = steward.jobs.add(definition, steward.dataset, false).await.unwrap().id;
    assert_eq!(steward.failure().await, "address");
    steward.send("POST", "/files?name=dag.csv", &sample_table(20, 1)).await;
    steward.site.serve("/later", "text/csv", sample_table(20, 0));
    assert_eq!(steward.run().await.state, "held", "its first run failed");
}

#[tokio::test]
async fn amounts_that_an_api_sends_as_strings_stay_numbers_in_an_existing_file() {
    let steward = Steward::new().await;
    for count in [21, 22] {
        let row = |id| format!(r#"{{"id":{id},"badplats":"Strand {id}","besok":"{}"}}"#, 100 + id);
        let rows = (1..=count).map(row).collect::<Vec<_>>().join(",");
        let page = format!(r#"{{"@odata.context":"","value":[{rows}]}}"#);
        steward.site.serve("/export?*", "application/json", page.clone());
        assert_eq!(steward.export(&page).await, "published");
    }
    assert_eq!(get(&steward.node, &steward.path("rows?besok__sum")).await.status, 200);
}

#[tokio::test]
async fn a_review_warns_of_an_earlier_correction_and_does_not_undo_a_later_one() {
    let steward = Steward::new().await;
    steward.upload(&sample_table(20, 1)).await;
    assert_eq!(steward.export(&sample_table(21, 0)).await, "held");
    let browser = Browser::sign_in(&steward.node).await;
    let id = hidden_field(&browser.get("/share/held?lang=en").await.text(), "id");
    let opened = browser.post("/share/held/review?lang=en", &[("id", &id)]).await;
    assert!(browser.follow(&opened).await.text().contains("may undo"));

    steward.upload(&sample_table(20, 2)).await;
    let dataset = steward.dataset.to_string();
    // The first attempt meets the later correction and publishes nothing. The second one does.
    for expected in [sample_table(20, 2), sample_table(21, 0)] {
        browser
            .post("/share/files/share?lang=en", &[("dataset", &dataset), ("anyway", "yes")])
            .await;
        assert_eq!(steward.public().await, expected);
    }
}

#[tokio::test]
async fn an_accepted_file_is_not_held_again_after_it_has_expired() {
    let mut steward = Steward::new().await;
    assert_eq!(steward.export(&with_notes(20)).await, "held");
    steward.accept().await;
    // A file keeps 12 editions, so these push out the accepted one.
    for rows in 21..33 {
        steward.upload(&with_notes(rows)).await;
    }
    steward.restart_overdue().await;
    assert_eq!(steward.scheduled_run().await, "unchanged");
}
