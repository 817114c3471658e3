//! Redaction in a node: every submitter is bound by the rules, and no original gets out.

use super::*;
use crate::http::share::encode_form;

/// Every private cell has this word.
const SECRET: &str = "Zyx";

/// Only the suppliers of the unit "Social" have this word in their names.
const SOCIAL_SUPPLIER: &str = "Vård";

/// Returns a ledger in which every fifth row is a private person's, and another fifth belongs to
/// the unit "Social".
fn ledger_with_rows(rows: u64) -> String {
    let row = |row: u64| match row % 5 {
        0 => format!("Berit {SECRET};121212-1212;Skola;{};ring {SECRET}\n", 100 + row),
        1 => format!("{SOCIAL_SUPPLIER} {row} AB;556036-0793;Social;{};\n", 100 + row),
        _ => format!("Bygg {row} AB;556036-0793;Skola;{};\n", 100 + row),
    };
    format!("namn;orgnr;enhet;belopp;notering\n{}", (0..rows).map(row).collect::<String>())
}

/// Returns a change that replaces all rules: persons are masked, and `notering` is dropped.
fn full_rules_masking(name_column: &str) -> Value {
    let mask = json!({"action": "mask", "columns": [name_column, "orgnr"]});
    json!({"replace": true, "rules": [mask, {"action": "drop-columns", "columns": ["notering"]}]})
}

fn rule_dropping_rows(column: &str, value: &str) -> Value {
    json!({"rules": [{"action": "drop-rows", "filter": {column: value}}]})
}

fn rule_dropping_social_rows() -> Value {
    rule_dropping_rows("enhet", "Social")
}

/// Asserts a response's status, and that its body has `text` and no private cell.
#[track_caller]
fn assert_safe_response(answer: &Answer, status: u16, text: &str) {
    let body = answer.text();
    assert_eq!(answer.status, status, "{body}");
    assert_contains_all(&body, &[text]);
    assert_contains_none(&body, &[SECRET]);
}

impl FileJob {
    /// Returns a job that has published `ledger_with_rows(rows)` under [`full_rules_masking`].
    async fn with_redacted_ledger_rows(rows: u64) -> Self {
        let job = Self::with_published_rows(20).await;
        job.run_with_source(&ledger_with_rows(rows)).await.assert_held();
        job.accept_held_edition_with(&full_rules_masking("namn")).await;
        job
    }

    async fn accept_held_edition_with(&self, rules: &Value) {
        let action = format!("/accept?{}", encode_form(&[("redact", &rules.to_string())]));
        let accepted = decide_on_held_edition(&self.node, "POST", &action).await;
        assert_safe_response(&accepted, 200, JOB_FILE);
    }

    async fn download_held_edition(&self) -> Answer {
        decide_on_held_edition(&self.node, "GET", "/file").await
    }

    async fn change_rules(&self, change: &Value) -> Answer {
        self.change_rules_with("", change).await
    }

    async fn change_rules_with(&self, query: &str, change: &Value) -> Answer {
        let path = self.api_path(&format!("/redaction?language=en&{query}"));
        send_json(&self.node, "PATCH", &path, change).await
    }

    /// Uploads a file with `anyway=true`. Options may follow its name.
    async fn force_upload(&self, name: &str, content: &str) -> Answer {
        self.try_upload_with(&format!("name={name}&anyway=true"), content).await
    }

    async fn all_rows(&self) -> Answer {
        self.query_rows("").await
    }
}

#[tokio::test]
async fn stored_rules_redact_the_editions_of_jobs_and_scripts() {
    let job = FileJob::with_redacted_ledger_rows(40).await;

    job.run_with_source(&ledger_with_rows(41)).await.assert_published();
    let changed_only_in_dropped_column = ledger_with_rows(41).replace(";ring", ";mejla");
    job.run_with_source(&changed_only_in_dropped_column).await.assert_unchanged();
    job.run_with_source(&ledger_with_rows(42)).await.assert_published();

    // Every fifth row is a person's, so 9 of 43 are masked. The amounts 100 to 142 sum to 5,203.
    let uploaded = job.try_upload(&ledger_with_rows(43)).await;
    assert_safe_response(&uploaded, 200, r#""rows":9"#);
    assert_safe_response(&job.all_rows().await, 200, r#""redacted""#);
    assert_safe_response(&job.query_rows("belopp__sum").await, 200, "5203");
    let public = job.public_content().await;
    assert_contains_all(&public, &["***;***;Skola;100\n"]);
    assert_contains_none(&public, &[SECRET]);

    let uploaded_redacted_form = job.try_upload(&public).await;
    assert_safe_response(&uploaded_redacted_form, 200, r#""is_new":false"#);
}

async fn assert_uploads_are_stopped_for_missing_name_column(job: &FileJob, content: &str) {
    let by_person = job.try_upload_with("name=natt.csv&anyway=true&ask=true", content).await;
    assert_safe_response(&by_person, 422, "“namn”");

    let by_script = job.force_upload(JOB_FILE, content).await;
    assert_safe_response(&by_script, 409, "“namn”");

    // A login page also lacks the column, but it has a more useful message.
    let login_page = job.try_upload("<!DOCTYPE html><title>Logga in</title>").await;
    assert_safe_response(&login_page, 422, "failed-export");
}

#[tokio::test]
async fn a_renamed_column_stops_everybody_until_the_rules_are_replaced() {
    let job = FileJob::with_redacted_ledger_rows(40).await;
    let renamed_ledger = |rows| ledger_with_rows(rows).replace("namn;", "firma;");

    assert_uploads_are_stopped_for_missing_name_column(&job, &renamed_ledger(41)).await;
    job.run_with_source(&renamed_ledger(41)).await.assert_held();
    assert_eq!(rule_of_held_edition(&job.node).await, "redaction");

    // Staff can review the held edition, but can neither download nor force it.
    let (held, _) = only_held_edition(&job.node).await;
    let review = request_as_operator(&job.node, "GET", &held).await;
    assert_safe_response(&review, 200, "firma");
    assert_safe_response(&job.download_held_edition().await, 422, "namn");
    let forced = decide_on_held_edition(&job.node, "POST", "/accept?anyway=true").await;
    assert_safe_response(&forced, 422, "namn");

    job.accept_held_edition_with(&full_rules_masking("firma")).await;
    job.run_with_source(&renamed_ledger(42)).await.assert_published();
}

#[tokio::test]
async fn a_scripts_new_column_waits_for_review_in_redacted_form() {
    let job = FileJob::with_redacted_ledger_rows(40).await;
    let with_new_column = ledger_with_rows(41).replace('\n', ";x\n");

    let as_new_edition = job.force_upload(JOB_FILE, &with_new_column).await;
    assert_safe_response(&as_new_edition, 409, "nobody has reviewed");
    assert_safe_response(&job.download_held_edition().await, 200, "***;***");

    let as_new_file = job.try_upload_with("name=maj.csv", &with_new_column).await;
    assert_safe_response(&as_new_file, 409, "nobody has reviewed");
}

async fn assert_edition_waits_until_all_rules_are_stated(job: &FileJob, content: &str) {
    let uploaded = job.force_upload(JOB_FILE, content).await;
    assert_safe_response(&uploaded, 409, "State all rules");

    let added_rule = job.change_rules(&rule_dropping_social_rows()).await;
    assert_safe_response(&added_rule, 422, "--replace-rules");

    job.run_with_source(content).await.assert_held();
    job.accept_held_edition_with(&full_rules_masking("namn")).await;
}

#[tokio::test]
async fn outdated_lost_or_damaged_rules_stop_every_edition() {
    let job = FileJob::with_redacted_ledger_rows(40).await;
    let rules_file = job.dataset_state_file();
    let outdated_rules = fs::read(&rules_file).unwrap();
    let added_rule = job.change_rules(&rule_dropping_social_rows()).await;
    // Every fifth of the 40 rows is dropped.
    assert_safe_response(&added_rule, 200, r#""rows":8"#);

    fs::write(&rules_file, outdated_rules).unwrap();
    assert_edition_waits_until_all_rules_are_stated(&job, &ledger_with_rows(41)).await;

    fs::remove_file(&rules_file).unwrap();
    assert_edition_waits_until_all_rules_are_stated(&job, &ledger_with_rows(42)).await;

    // A damaged file is set aside, and nothing is even held until the operator deletes it.
    fs::write(&rules_file, "trasig").unwrap();
    let while_damaged = job.force_upload(JOB_FILE, &ledger_with_rows(43)).await;
    assert_safe_response(&while_damaged, 422, "damaged");
    let run_while_damaged = job.run_with_source(&ledger_with_rows(43)).await;
    assert_eq!(run_while_damaged.state, "failed");
    fs::remove_file(rules_file.with_extension("damaged")).unwrap();
    assert_edition_waits_until_all_rules_are_stated(&job, &ledger_with_rows(43)).await;

    job.run_with_source(&ledger_with_rows(44)).await.assert_published();
}

async fn assert_edition_cannot_be_downloaded_or_reverted_to(job: &FileJob, edition: &str) {
    let download = job.download(&format!("{JOB_FILE}?edition={edition}")).await;
    assert_eq!(download.status, 410);

    let path =
        job.api_path(&format!("/files/current?language=en&name={JOB_FILE}&edition={edition}"));
    let revert = request_as_operator(&job.node, "POST", &path).await;
    assert_safe_response(&revert, 422, "later editions");
}

#[tokio::test]
async fn an_added_rule_hides_its_rows_in_every_edition() {
    let job = FileJob::with_redacted_ledger_rows(40).await;

    let report: Value = job.change_rules(&rule_dropping_social_rows()).await.json();

    assert_contains_none(&job.public_content().await, &[SOCIAL_SUPPLIER]);
    assert_safe_response(&job.query_rows("belopp__sum").await, 200, "rows-redacted");

    let earlier_editions = report["file"]["editions_with_findings"].as_array().unwrap();
    assert_eq!(earlier_editions.len(), 2, "the job's first table, and the ledger before the rule");
    for edition in earlier_editions {
        let edition = edition.as_str().unwrap();
        assert_edition_cannot_be_downloaded_or_reverted_to(&job, edition).await;
        // Release 0.4.0's client does this for `--remove-earlier`.
        job.remove_edition(&edition).await;
    }

    let trash = request_as_operator(&job.node, "GET", "/api/v1/trash").await;
    assert_safe_response(&trash, 200, r#""files":[]"#);
    job.run_with_source(&ledger_with_rows(45)).await.assert_published();
}

#[tokio::test]
async fn the_rules_reach_every_file_with_the_same_columns() {
    let job = FileJob::with_redacted_ledger_rows(40).await;

    let similar = job.force_upload("maj.csv", &ledger_with_rows(41)).await;
    assert_safe_response(&similar, 200, r#""inherited_from":"natt.csv""#);

    let renamed = job.force_upload("juni.csv&replaces=maj.csv", &ledger_with_rows(42)).await;
    assert_safe_response(&renamed, 200, "***");

    let other_columns = job.try_upload_with("name=koder.csv", "namn;kod\nSkola;1\n").await;
    assert_contains_none(&other_columns.text(), &["redacted"]);

    // The rules outlast the removal of all files that have them.
    job.remove_file_for_personal_data("natt.csv").await;
    job.remove_file_for_personal_data("juni.csv").await;
    for name in ["juli.csv", "juni.csv"] {
        let after_removal = job.force_upload(name, &ledger_with_rows(43)).await;
        assert_safe_response(&after_removal, 200, "***");
    }
}

#[tokio::test]
async fn the_redaction_notice_outlasts_a_new_schema_but_not_the_rules() {
    let job = FileJob::with_redacted_ledger_rows(40).await;
    let original = ledger_with_rows(41);

    let confirmed = job.confirm_schema(&job.schema().await).await;
    assert_safe_response(&confirmed, 200, "redacted");
    assert_safe_response(&job.all_rows().await, 200, "redacted");
    job.run_with_source(&original).await.assert_published();

    let ended = job.change_rules(&json!({"rules": [], "replace": true})).await;
    assert_safe_response(&ended, 200, r#""rules":[]"#);
    job.run_on_request().await.assert_held();
    job.force_accept_held_edition().await;
    assert_eq!(job.public_content().await, original);
    assert_contains_none(&job.all_rows().await.text(), &["redacted"]);
}

#[tokio::test]
async fn a_mistyped_rule_or_a_dry_run_changes_nothing() {
    let job = FileJob::with_redacted_ledger_rows(40).await;
    let rules_before = fs::read(job.dataset_state_file()).unwrap();
    let correct_rule = rule_dropping_rows("enhet", "Social");

    let wrong_file = job.change_rules_with("name=nat.csv", &correct_rule).await;
    let wrong_column =
        job.change_rules_with("anyway=true", &rule_dropping_rows("enhed", "Social")).await;
    let wrong_value = job.change_rules(&rule_dropping_rows("enhet", "Sosial")).await;
    let dry_run = job.change_rules_with("dry_run=true", &correct_rule).await;

    assert_safe_response(&wrong_file, 422, "--future");
    assert_safe_response(&wrong_column, 422, "enhed");
    assert_safe_response(&wrong_value, 422, "matches no row");
    assert_safe_response(&dry_run, 200, "Social");
    assert_eq!(fs::read(job.dataset_state_file()).unwrap(), rules_before);
    assert_contains_all(&job.public_content().await, &[SOCIAL_SUPPLIER]);
    assert_eq!(job.held_edition_count().await, 0);
}

/// A clerk's review of an uploaded file in the web UI.
struct Review<'a> {
    clerk: Browser<'a>,
    dataset: String,
}

impl<'a> Review<'a> {
    async fn of_new_file(job: &'a FileJob, name: &str, content: &str) -> Self {
        let clerk = Browser::sign_in(&job.node).await;
        let review = Self { clerk, dataset: job.dataset.to_string() };
        review.clerk.send_file(&review.dataset, name, content).await;
        review.submit("review", &[("do", "place"), ("placement", "adds")]).await;
        review
    }

    async fn submit(&self, form: &str, fields: &[(&str, &str)]) -> Answer {
        let fields = [&[("dataset", self.dataset.as_str())], fields].concat();
        let submitted = self.clerk.post(&format!("/share/files/{form}?lang=en"), &fields).await;
        self.clerk.follow(&submitted).await
    }

    async fn leave_out_columns(&self, columns: &[&str]) {
        let mut fields = vec![("do", "leave-out")];
        fields.extend(columns.iter().map(|column| ("personal", *column)));
        self.submit("review", &fields).await;
    }

    async fn press_publish(&self) -> Answer {
        self.submit("share", &[("anyway", "yes")]).await
    }
}

#[tokio::test]
async fn a_review_of_a_new_file_gets_the_rule_that_a_colleague_adds_meanwhile() {
    let job = FileJob::with_redacted_ledger_rows(40).await;
    let review = Review::of_new_file(&job, "maj.csv", &ledger_with_rows(41)).await;
    review.leave_out_columns(&["notering", "orgnr"]).await;

    let colleagues_change = job.change_rules(&rule_dropping_rows("enhet", "Social")).await;
    assert_safe_response(&colleagues_change, 200, "Social");

    // The first attempt shows the new rule instead of publishing.
    let first_attempt = review.press_publish().await;
    assert_safe_response(&first_attempt, 200, "Leave out rows where enhet");

    review.press_publish().await;
    let public = job.download("maj.csv").await;
    assert_safe_response(&public, 200, "namn;enhet;belopp\n");
    assert_contains_none(&public.text(), &[SOCIAL_SUPPLIER]);
}

#[tokio::test]
async fn a_guarded_upload_does_not_store_a_rule_that_the_public_edition_lacks() {
    let job = FileJob::with_redacted_ledger_rows(40).await;
    let rule = rule_dropping_social_rows();
    let guarded_with_rule =
        encode_form(&[("name", JOB_FILE), ("guard", "true"), ("redact", &rule.to_string())]);
    let shrunk_ledger = ledger_with_rows(10);

    let while_rule_is_new = job.try_upload_with(&guarded_with_rule, &shrunk_ledger).await;
    assert_safe_response(&while_rule_is_new, 422, "cannot also add redaction rules");

    let added_rule = job.change_rules(&rule).await;
    assert_safe_response(&added_rule, 200, r#""is_new":true"#);
    assert_contains_none(&job.public_content().await, &[SOCIAL_SUPPLIER]);

    let once_rule_is_known = job.try_upload_with(&guarded_with_rule, &shrunk_ledger).await;
    assert_safe_response(&once_rule_is_known, 409, "held");
}
