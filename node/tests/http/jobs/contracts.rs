//! A file's contract in a node: what it learns from, how long it lasts, and how staff change it.

use dela_protocol::api::NewJob;

use super::*;
use crate::http::share::hidden_field;

/// The number of editions that a file keeps.
const KEPT_EDITIONS: u64 = 12;

/// Adds the column `anteckning` to a table with the usual columns.
fn with_note_column(table: &str) -> String {
    table.replace('\n', ";klar\n").replace("besok;klar", "besok;anteckning")
}

/// Like [`table_with_rows`], with one more column, `anteckning`.
fn wider_table_with_rows(rows: u64) -> String {
    with_note_column(&table_with_rows(rows))
}

impl FileJob {
    fn contracts_folder(&self) -> PathBuf {
        self.node.dir.path().join("contracts")
    }

    fn contract_file(&self) -> PathBuf {
        fs::read_dir(self.contracts_folder()).unwrap().next().unwrap().unwrap().path()
    }

    pub(super) fn stored_contract(&self) -> String {
        fs::read_to_string(self.contract_file()).unwrap()
    }

    fn contract_path(&self, name: &str) -> String {
        self.api_path(&format!("/contract?name={name}&language=en"))
    }

    async fn change_contract(&self, change: Value) -> Answer {
        send_json(&self.node, "PATCH", &self.contract_path(JOB_FILE), &change).await
    }

    async fn relaxed_rule_count(&self, name: &str) -> usize {
        let contract = request_as_operator(&self.node, "GET", &self.contract_path(name)).await;
        contract.text().matches(r#""is_relaxed":true"#).count()
    }

    async fn revert_to(&self, content: &str) {
        let path = format!("/files/current?name={JOB_FILE}&edition={}", file_id(content));
        self.send("POST", &path, "").await;
    }

    /// Deletes the job, and returns its definition.
    fn delete(&self) -> NewJob {
        self.jobs.remove(&self.id).unwrap().definition
    }

    /// Continues with a new job for the same dataset.
    async fn add_new_job(&mut self, definition: NewJob) {
        self.id = self.jobs.add(definition, self.dataset, false).await.unwrap().id;
    }
}

#[tokio::test]
async fn a_new_column_is_held_every_night_until_it_is_accepted() {
    let job = FileJob::with_published_rows(20).await;

    job.run_with_source(&with_note_column(&table_with_rows(21))).await.assert_held();
    job.run_with_source(&with_note_column(&table_with_rows(22))).await.assert_held();
    assert_eq!(held_editions(&job.node).await[0]["broken_rules"], json!(["new-columns"]));

    let findings = job.force_accept_held_edition().await;
    assert_contains_all(&findings, &["nobody has reviewed: anteckning"]);
    job.run_with_source(&with_note_column(&table_with_rows(23))).await.assert_published();

    // The accepted column is part of the contract, so its absence is held.
    job.run_with_source(&table_with_rows(24)).await.assert_held();
}

#[tokio::test]
async fn a_missing_or_damaged_contract_is_learnt_from_the_kept_editions() {
    let job = FileJob::with_published_rows(20).await;

    fs::remove_dir_all(job.contracts_folder()).unwrap();
    job.run_with_source(&wider_table_with_rows(21)).await.assert_held();
    job.run_with_source(&table_with_rows(21)).await.assert_published();

    fs::write(job.contract_file(), "trasig").unwrap();
    job.run_with_source(&wider_table_with_rows(22)).await.assert_held();
    job.run_with_source(&table_with_rows(22)).await.assert_published();
}

#[tokio::test]
async fn a_scripts_new_column_is_published_with_a_warning_until_it_is_accepted() {
    let job = FileJob::with_published_rows(20).await;

    for rows in [21, 22] {
        let unreviewed = job.try_upload(&with_note_column(&table_with_rows(rows))).await;
        assert_eq!(unreviewed.status, 200);
        assert_contains_all(&unreviewed.text(), &["nobody has reviewed"]);
    }

    let findings = job.force_accept_held_edition().await;
    assert_contains_all(&findings, &["anteckning"]);

    let reviewed = job.try_upload(&with_note_column(&table_with_rows(23))).await;
    assert_contains_none(&reviewed.text(), &["sharp-change"]);
}

#[tokio::test]
async fn an_accepted_identity_number_passes_until_a_person_takes_it_out() {
    let job = FileJob::with_published_rows(20).await;
    let with_number = |rows| table_with_rows(rows).replace("Strand 7;", "121212-1212;");
    job.run_with_source(&with_number(20)).await.assert_held();

    job.force_accept_held_edition().await;
    job.run_with_source(&with_number(21)).await.assert_published();
    let contract_without_hyphens = job.stored_contract().replace('-', "");
    assert_contains_none(&contract_without_hyphens, &["1212121212"]);

    let with_second_number = with_number(22).replace("Strand 8;", "101010-1010;");
    job.run_with_source(&with_second_number).await.assert_held();

    let without_number = table_with_rows(22);
    job.upload_by_hand(&without_number).await;
    job.run_with_source(&without_number).await.assert_unchanged();
    job.run_with_source(&with_number(23)).await.assert_held();
}

#[tokio::test]
async fn a_confirmed_unit_outlives_the_kept_editions() {
    let job = FileJob::with_published_rows(20).await;
    let mut schema = job.schema().await;
    schema["fields"][2]["dela:unit"] = "tusental".into();
    job.confirm_schema(&schema).await;

    // The columns change, and later editions push out the one whose schema was confirmed.
    job.run_with_source(&wider_table_with_rows(20)).await.assert_held();
    job.force_accept_held_edition().await;
    for extra_rows in 1..=KEPT_EDITIONS + 2 {
        job.run_with_source(&wider_table_with_rows(20 + extra_rows)).await.assert_published();
    }

    let newest_schema = job.schema().await;
    assert_eq!(newest_schema["fields"][2]["dela:unit"], "tusental");
}

#[tokio::test]
async fn a_failed_export_is_noticed_even_without_a_table_to_compare_it_with() {
    let job = FileJob::with_published_rows(20).await;
    let error_message = "Åtkomst nekad\n";

    // The public edition is an empty list.
    job.run_with_source("[]").await.assert_held();
    job.force_accept_held_edition().await;
    job.run_with_source(error_message).await.assert_held();
    job.run_with_source(&table_with_rows(21)).await.assert_published();

    // There is no public edition.
    job.remove_file(JOB_FILE).await;
    for failed_export in ["", error_message, r#"{"error":"nej"}"#] {
        let refused = job.try_upload(failed_export).await;
        assert_eq!(refused.status, 422, "{failed_export}");
    }
    let other_table = job.try_upload("ort;antal\nA;1\n").await;
    assert_eq!(other_table.status, 200);
}

#[tokio::test]
async fn no_run_undoes_a_revert_without_a_review() {
    let job = FileJob::with_published_rows(20).await;
    let original = table_with_rows(20);
    let accepted = with_note_column(&original);
    job.run_with_source(&accepted).await.assert_held();
    job.force_accept_held_edition().await;

    job.revert_to(&original).await;

    job.run_with_source(&accepted).await.assert_held();
    job.run_with_source(&table_with_rows(21)).await.assert_held();
    assert_eq!(job.public_content().await, original);
}

/// Moves the last row of a table to the top.
fn with_last_row_first(table: &str) -> String {
    let mut lines: Vec<&str> = table.split_inclusive('\n').collect();
    lines[1..].rotate_right(1);
    lines.concat()
}

#[tokio::test]
async fn a_new_job_does_not_bring_back_removed_rows_in_another_order() {
    let mut job = FileJob::with_published_rows(20).await;
    job.remove_file_for_personal_data(JOB_FILE).await;
    job.serve_source(&with_last_row_first(&table_with_rows(20)));

    let definition = job.delete();
    job.add_new_job(definition).await;

    job.run_on_request().await.assert_held();
    let findings = job.force_accept_held_edition().await;
    assert_contains_all(&findings, &["because of personal data"]);
}

async fn assert_invalid_contract_requests_are_refused(job: &FileJob) {
    let unknown_rule = job.change_contract(json!({ "relax": ["rader"] })).await;
    let contradiction =
        job.change_contract(json!({ "relax": ["rows"], "enforce": ["rows"] })).await;
    let without_token = get(&job.node, &job.contract_path(JOB_FILE)).await;

    assert_eq!(unknown_rule.status, 422);
    assert_eq!(contradiction.status, 422);
    assert_eq!(without_token.status, 401);
}

#[tokio::test]
async fn a_relaxed_rule_lasts_through_a_removal_and_a_new_name() {
    let job = FileJob::with_published_rows(20).await;
    assert_invalid_contract_requests_are_refused(&job).await;

    // The rule `rows` would require 15 of the 20 rows.
    let contract = job.change_contract(json!({ "relax": ["rows"] })).await.text();
    assert_contains_all(&contract, &[r#"at least 15.","is_relaxed":true"#]);
    job.run_with_source(&table_with_rows(5)).await.assert_published();

    job.remove_file(JOB_FILE).await;
    job.upload_by_hand(&corrected_table_with_rows(20)).await;
    job.upload_under_new_name("dag.csv", &twice_corrected_table_with_rows(20)).await;
    assert_eq!(job.relaxed_rule_count("dag.csv").await, 1);
    assert_eq!(job.node.files_in("contracts"), 1);
}

/// Submits the contract's form with every rule ticked but one, and returns the next page.
async fn untick_rule(clerk: &Browser<'_>, dataset: EntityId, unticked: &str) -> String {
    let dataset = dataset.to_string();
    let rules = dela_tables::contract::Rule::ALL.iter().map(|rule| (rule.name(), "yes"));
    let mut fields: Vec<_> = rules.filter(|(rule, _)| *rule != unticked).collect();
    fields.extend([("dataset", dataset.as_str()), ("name", JOB_FILE)]);

    let saved = clerk.post("/share/files/contract?lang=en", &fields).await;
    clerk.follow(&saved).await.text()
}

#[tokio::test]
async fn a_clerk_turns_off_one_rule_of_the_contract() {
    let job = FileJob::with_published_rows(20).await;
    let clerk = Browser::sign_in(&job.node).await;
    let files_page = clerk.get(&format!("/share/files?dataset={}&lang=en", job.dataset)).await;
    assert_contains_all(&files_page.text(), &["Contract of natt.csv"]);

    let saved_page = untick_rule(&clerk, job.dataset, "new-columns").await;
    assert_contains_all(&saved_page, &["All columns are still there (id, badplats, besok)."]);

    // A new column passes, but too few rows are still held.
    job.run_with_source(&wider_table_with_rows(20)).await.assert_published();
    job.run_with_source(&wider_table_with_rows(5)).await.assert_held();
}

#[tokio::test]
async fn a_job_that_has_yet_to_publish_does_not_undo_a_correction() {
    let mut job = FileJob::with_published_rows(20).await;
    let correction = corrected_table_with_rows(20);

    // The job is added after the correction.
    let mut definition = job.delete();
    job.upload_by_hand(&correction).await;
    job.add_new_job(definition.clone()).await;
    job.run_on_request().await.assert_held();

    // A job for another file is added before the correction, but its first run fails.
    definition.file = "dag.csv".to_owned();
    definition.from = job.site.address("/later");
    job.add_new_job(definition).await;
    job.run_on_request().await.assert_failed_with_reason("address");
    job.upload_named("dag.csv", &correction).await;
    job.site.serve("/later", "text/csv", table_with_rows(20));
    job.run_on_request().await.assert_held();
}

/// Returns the rows of [`table_with_rows`] as an OData page in which `besok` is a string.
fn odata_page_with_quoted_visits(rows: u32) -> String {
    let row = |id| format!(r#"{{"id":{id},"badplats":"Strand {id}","besok":"{}"}}"#, 100 + id);
    let rows = (1..=rows).map(row).collect::<Vec<_>>().join(",");
    format!(r#"{{"@odata.context":"","value":[{rows}]}}"#)
}

#[tokio::test]
async fn amounts_that_an_api_sends_as_strings_stay_numbers_in_an_existing_file() {
    let job = FileJob::with_published_rows(20).await;
    let source_with_any_query = format!("{SOURCE_PATH}?*");

    for rows in [21, 22] {
        let page = odata_page_with_quoted_visits(rows);
        job.site.serve(&source_with_any_query, "application/json", &page);
        job.run_with_source(&page).await.assert_published();
    }

    let sum_of_visits = job.query_rows("besok__sum").await;
    assert_eq!(sum_of_visits.status, 200, "only a numeric column has a sum");
}

async fn open_review_of_held_edition(clerk: &Browser<'_>) -> String {
    let id = hidden_field(&clerk.get("/share/held?lang=en").await.text(), "id");
    let opened = clerk.post("/share/held/review?lang=en", &[("id", &id)]).await;
    clerk.follow(&opened).await.text()
}

async fn press_publish_anyway(clerk: &Browser<'_>, dataset: EntityId) {
    let fields = [("dataset", &*dataset.to_string()), ("anyway", "yes")];
    clerk.post("/share/files/share?lang=en", &fields).await;
}

#[tokio::test]
async fn a_review_undoes_no_correction_without_a_warning() {
    let job = FileJob::with_published_rows(20).await;
    let clerk = Browser::sign_in(&job.node).await;
    let fetched = table_with_rows(21);
    job.upload_by_hand(&corrected_table_with_rows(20)).await;
    job.run_with_source(&fetched).await.assert_held();

    let review = open_review_of_held_edition(&clerk).await;
    assert_contains_all(&review, &["may undo"]);

    // A correction that arrives during the review stops the first attempt, but not the second.
    let later_correction = twice_corrected_table_with_rows(20);
    job.upload_by_hand(&later_correction).await;
    press_publish_anyway(&clerk, job.dataset).await;
    assert_eq!(job.public_content().await, later_correction);
    press_publish_anyway(&clerk, job.dataset).await;
    assert_eq!(job.public_content().await, fetched);
}

#[tokio::test]
async fn an_accepted_file_is_not_held_again_after_it_has_expired() {
    let mut job = FileJob::with_published_rows(20).await;
    job.run_with_source(&wider_table_with_rows(20)).await.assert_held();
    job.force_accept_held_edition().await;

    // These editions push out the accepted one, which the source still serves.
    for extra_rows in 1..=KEPT_EDITIONS {
        job.upload_by_hand(&wider_table_with_rows(20 + extra_rows)).await;
    }
    job.restart_overdue().await;

    job.wait_for_scheduled_run().await.assert_unchanged();
}
