//! Redaction in a node: every submitter is bound by the rules, and no original gets out.

use std::fs;
use std::path::PathBuf;

use serde_json::{Value, json};

use super::Steward;
use crate::http::held::{held_editions, only_held_edition};
use crate::http::requests::request_as_operator;
use crate::http::share::{Browser, encode_form};
use crate::http::{Answer, get, send_as_operator};

/// Every private cell has this word.
const SECRET: &str = "Zyx";

/// Returns a ledger in which every fifth row is a private person's, and another fifth belongs to
/// the unit "Social".
fn ledger(rows: u64) -> String {
    let row = |row: u64| match row % 5 {
        0 => format!("Berit {SECRET};121212-1212;Skola;{};ring {SECRET}\n", 100 + row),
        1 => format!("Vård {row} AB;556036-0793;Social;{};\n", 100 + row),
        _ => format!("Bygg {row} AB;556036-0793;Skola;{};\n", 100 + row),
    };
    format!("namn;orgnr;enhet;belopp;notering\n{}", (0..rows).map(row).collect::<String>())
}

fn all_rules(name: &str) -> Value {
    let mask = json!({"action": "mask", "columns": [name, "orgnr"]});
    json!({"replace": true, "rules": [mask, {"action": "drop-columns", "columns": ["notering"]}]})
}

fn without_social() -> Value {
    json!({"rules": [{"action": "drop-rows", "filter": {"enhet": "Social"}}]})
}

/// Checks a response's status, and that its body has `text` and no private cell.
#[track_caller]
fn expect(answer: &Answer, status: u16, text: &str) {
    let body = answer.text();
    assert!(answer.status == status && body.contains(text) && !body.contains(SECRET), "{body}");
}

impl Steward {
    /// Returns a steward whose job has published a redacted ledger of 40 rows.
    async fn with_redaction() -> Self {
        let steward = Self::new().await;
        assert_eq!(steward.export(&ledger(40)).await, "held");
        steward.accept_under(&all_rules("namn")).await;
        steward
    }

    async fn accept_under(&self, rules: &Value) {
        let (held, _) = only_held_edition(&self.node).await;
        let path = format!("{held}/accept?{}", encode_form(&[("redact", &rules.to_string())]));
        expect(&request_as_operator(&self.node, "POST", &path).await, 200, "natt.csv");
    }

    async fn redact(&self, query: &str, change: &Value) -> Answer {
        let path = self.path(&format!("redaction?language=en&{query}"));
        send_as_operator(&self.node, "PATCH", &path, "application/json", &change.to_string()).await
    }

    async fn put(&self, query: &str, content: &str) -> Answer {
        send_as_operator(
            &self.node,
            "POST",
            &self.path(&format!("files?language=en&{query}")),
            "text/csv",
            content,
        )
        .await
    }

    async fn rows(&self, query: &str) -> Answer {
        get(&self.node, &self.path(&format!("rows?{query}"))).await
    }

    fn rules_file(&self) -> PathBuf {
        self.node.dir.path().join(format!("datasets/{}", self.dataset))
    }
}

#[tokio::test]
async fn jobs_and_scripts_are_redacted_without_being_told() {
    let steward = Steward::with_redaction().await;
    assert_eq!(steward.export(&ledger(41)).await, "published");
    // Only a column that is left out has changed.
    assert_eq!(steward.export(&ledger(41).replace(";ring", ";mejla")).await, "unchanged");
    assert_eq!(steward.export(&ledger(42)).await, "published");

    // Nine of the 43 rows are masked. The amounts 100 to 142 are all kept, and sum to 5,203.
    expect(&steward.upload(&ledger(43)).await, 200, r#""rows":9"#);
    expect(&steward.rows("").await, 200, r#""redacted""#);
    expect(&steward.rows("belopp__sum").await, 200, "5203");
    let public = steward.public().await;
    assert!(public.contains("***;***;Skola;100\n") && !public.contains(SECRET));
    expect(&steward.upload(&public).await, 200, r#""is_new":false"#);
}

#[tokio::test]
async fn a_renamed_column_stops_everybody_until_the_rules_are_replaced() {
    let steward = Steward::with_redaction().await;
    let renamed = |rows| ledger(rows).replace("namn;", "firma;");
    expect(&steward.put("name=natt.csv&anyway=true&ask=true", &renamed(41)).await, 422, "“namn”");
    expect(&steward.put("name=natt.csv&anyway=true", &renamed(41)).await, 409, "“namn”");
    expect(&steward.upload("<!DOCTYPE html><title>Logga in</title>").await, 422, "failed-export");
    assert_eq!(steward.export(&renamed(41)).await, "held");
    let (held, rule) = only_held_edition(&steward.node).await;
    assert_eq!(rule, "redaction");
    expect(&request_as_operator(&steward.node, "GET", &held).await, 200, "firma");
    expect(&request_as_operator(&steward.node, "GET", &format!("{held}/file")).await, 422, "namn");
    expect(
        &request_as_operator(&steward.node, "POST", &format!("{held}/accept?anyway=true")).await,
        422,
        "namn",
    );
    steward.accept_under(&all_rules("firma")).await;
    assert_eq!(steward.export(&renamed(42)).await, "published");
}

#[tokio::test]
async fn a_script_cannot_add_a_column_and_staff_download_only_the_redacted_form() {
    let steward = Steward::with_redaction().await;
    let wider = ledger(41).replace('\n', ";x\n");
    expect(&steward.put("name=natt.csv&anyway=true", &wider).await, 409, "nobody has reviewed");
    let (held, _) = only_held_edition(&steward.node).await;
    expect(
        &request_as_operator(&steward.node, "GET", &format!("{held}/file")).await,
        200,
        "***;***",
    );
    expect(&steward.put("name=maj.csv", &wider).await, 409, "nobody has reviewed");
}

#[tokio::test]
async fn lost_damaged_and_outdated_rules_stop_every_edition() {
    let steward = Steward::with_redaction().await;
    let path = steward.rules_file();
    let outdated = fs::read(&path).unwrap();
    // Eight of the 40 rows belong to "Social".
    expect(&steward.redact("", &without_social()).await, 200, r#""rows":8"#);

    // The rules are in turn outdated, lost and damaged. The round with 43 rows is the last.
    for (rows, content) in (41..).zip([Some(outdated), None, Some(b"trasig".to_vec())]) {
        content.map_or_else(|| fs::remove_file(&path), |bytes| fs::write(&path, bytes)).unwrap();
        if rows == 43 {
            expect(&steward.put("name=natt.csv&anyway=true", &ledger(rows)).await, 422, "damaged");
            assert_eq!(steward.export(&ledger(rows)).await, "failed");
            fs::remove_file(path.with_extension("damaged")).unwrap();
        }
        expect(
            &steward.put("name=natt.csv&anyway=true", &ledger(rows)).await,
            409,
            "State all rules",
        );
        expect(&steward.redact("", &without_social()).await, 422, "--replace-rules");
        assert_eq!(steward.export(&ledger(rows)).await, "held");
        steward.accept_under(&all_rules("namn")).await;
    }
    assert_eq!(steward.export(&ledger(44)).await, "published");
}

#[tokio::test]
async fn an_added_rule_rewrites_the_public_edition_and_the_job_goes_on() {
    let steward = Steward::with_redaction().await;
    let changed: Value = steward.redact("", &without_social()).await.json();
    assert!(!steward.public().await.contains("Vård"));
    expect(&steward.rows("belopp__sum").await, 200, "rows-redacted");
    let earlier = changed["file"]["editions_with_findings"].as_array().unwrap();
    // These are the job's first table and the ledger from before the new rule.
    assert_eq!(earlier.len(), 2);
    for hash in earlier.iter().map(|hash| hash.as_str().unwrap()) {
        let download = format!("/dataset/{}/file/natt.csv?edition={hash}", steward.dataset);
        assert_eq!(get(&steward.node, &download).await.status, 410);
        let revert =
            steward.path(&format!("files/current?language=en&name=natt.csv&edition={hash}"));
        expect(&request_as_operator(&steward.node, "POST", &revert).await, 422, "later editions");

        // Release 0.4.0's client does this for `--remove-earlier`.
        steward.send("DELETE", &format!("/files?name=natt.csv&edition={hash}"), "").await;
    }
    expect(&request_as_operator(&steward.node, "GET", "/api/v1/trash").await, 200, r#""files":[]"#);
    assert_eq!(steward.export(&ledger(45)).await, "published");
}

#[tokio::test]
async fn the_rules_follow_a_new_name_reach_a_similar_file_and_outlast_a_removal() {
    let steward = Steward::with_redaction().await;
    expect(
        &steward.put("name=maj.csv&anyway=true", &ledger(41)).await,
        200,
        r#""inherited_from":"natt.csv""#,
    );
    expect(
        &steward.put("name=juni.csv&replaces=maj.csv&anyway=true", &ledger(42)).await,
        200,
        "***",
    );
    assert!(
        !steward.put("name=koder.csv", "namn;kod\nSkola;1\n").await.text().contains("redacted")
    );
    for name in ["natt.csv", "juni.csv"] {
        steward.send("DELETE", &format!("/files?name={name}&personal_data=true"), "").await;
    }
    for name in ["juli.csv", "juni.csv"] {
        expect(&steward.put(&format!("name={name}&anyway=true"), &ledger(43)).await, 200, "***");
    }
}

#[tokio::test]
async fn a_new_schema_keeps_the_notice_and_ending_the_redaction_drops_it() {
    let steward = Steward::with_redaction().await;
    let path = steward.path("schema");
    let schema = get(&steward.node, &path).await.text();
    expect(
        &send_as_operator(&steward.node, "PUT", &path, "application/json", &schema).await,
        200,
        "redacted",
    );
    expect(&steward.rows("").await, 200, "redacted");
    assert_eq!(steward.export(&ledger(41)).await, "published");
    expect(&steward.redact("", &json!({"rules": [], "replace": true})).await, 200, r#""rules":[]"#);
    assert_eq!(steward.run().await.state, "held");
    steward.accept().await;
    assert_eq!(steward.public().await, ledger(41));
    assert!(!steward.rows("").await.text().contains("redacted"));
}

#[tokio::test]
async fn a_mistyped_file_column_or_value_changes_nothing() {
    let steward = Steward::with_redaction().await;
    let before = fs::read(steward.rules_file()).unwrap();
    let misspelt = |from, to| without_social().to_string().replace(from, to).parse().unwrap();
    expect(&steward.redact("name=nat.csv", &without_social()).await, 422, "--future");
    expect(&steward.redact("anyway=true", &misspelt("enhet", "enhed")).await, 422, "enhed");
    expect(&steward.redact("", &misspelt("Social", "Sosial")).await, 422, "matches no row");
    expect(&steward.redact("dry_run=true", &without_social()).await, 200, "Social");
    assert_eq!(fs::read(steward.rules_file()).unwrap(), before);
    assert!(
        steward.public().await.contains("Vård") && held_editions(&steward.node).await.is_empty()
    );
}

#[tokio::test]
async fn a_review_of_a_new_file_gets_the_rule_that_a_colleague_adds_meanwhile() {
    let steward = Steward::with_redaction().await;
    let dataset = steward.dataset.to_string();
    let browser = Browser::sign_in(&steward.node).await;
    let post = async |path: &str, fields: &[(&str, &str)]| {
        let fields = [&[("dataset", dataset.as_str())], fields].concat();
        browser.follow(&browser.post(&format!("/share/files/{path}?lang=en"), &fields).await).await
    };
    browser.send_file(&dataset, "maj.csv", &ledger(41)).await;
    post("review", &[("do", "place"), ("placement", "adds")]).await;
    post("review", &[("do", "leave-out"), ("personal", "notering"), ("personal", "orgnr")]).await;
    expect(&steward.redact("", &without_social()).await, 200, "Social");
    // The first attempt shows the new rule instead of publishing.
    expect(&post("share", &[("anyway", "yes")]).await, 200, "Leave out rows where enhet");
    post("share", &[("anyway", "yes")]).await;
    let public = get(&steward.node, &format!("/dataset/{dataset}/file/maj.csv")).await;
    expect(&public, 200, "namn;enhet;belopp\n");
    assert!(!public.text().contains("Vård"));
}

#[tokio::test]
async fn a_guarded_upload_does_not_store_a_rule_that_the_public_edition_lacks() {
    let steward = Steward::with_redaction().await;
    let rule = without_social().to_string();
    let query = encode_form(&[("name", "natt.csv"), ("guard", "true"), ("redact", &rule)]);
    expect(&steward.put(&query, &ledger(10)).await, 422, "cannot also add redaction rules");
    expect(&steward.redact("", &without_social()).await, 200, r#""is_new":true"#);
    assert!(!steward.public().await.contains("Vård"));
    expect(&steward.put(&query, &ledger(10)).await, 409, "held");
}
