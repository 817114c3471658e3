//! One list of redaction rules for all months, and the earlier editions that they make private.

use super::*;

pub(super) const SUPPLIER: &str = "Hemligt Boende AB";

/// The number of the supplier's invoices in each even month. Odd months have none.
const SUPPLIER_ROWS_PER_EVEN_MONTH: u32 = 10;

/// The surname of the sole trader who has an invoice in every month.
pub(super) const SOLE_TRADER: &str = "Zyx";

/// The number of rules that [`Series::with_masked_invoices`] begins with.
const INITIAL_RULE_COUNT: usize = 2;

/// Returns 30 invoices, with numbers such as `V2-29` for the last of February.
pub(super) fn invoices(month: &str) -> String {
    let number = month_number(month);
    let row = |row: u32| {
        let name = match row {
            0 => format!("Berit {SOLE_TRADER};121212-1212"),
            1..=SUPPLIER_ROWS_PER_EVEN_MONTH if number.is_multiple_of(2) => {
                format!("{SUPPLIER};556036-0793")
            }
            _ => format!("Bygg {} AB;556000-0001", row % 7),
        };
        format!("V{number}-{row};{name};N;{}\n", 100 + 7 * row + number)
    };
    format!("ver;namn;orgnr;sekretess;belopp\n{}", (0..30).map(row).collect::<String>())
}

/// Sets `sekretess` to `value` instead of "N" in the first `rows` of the supplier.
fn with_secrecy_value(invoices: &str, value: &str, rows: usize) -> String {
    invoices.replacen("0793;N", &format!("0793;{value}"), rows)
}

pub(super) fn rule_masking(filter: &Value, columns: &[&str]) -> Value {
    json!({"rules": [{"action": "mask", "filter": filter, "columns": columns}]})
}

pub(super) fn rule_hiding_supplier() -> Value {
    rule_masking(&json!({"namn": SUPPLIER}), &["namn", "orgnr"])
}

fn rule_dropping_secret_rows() -> Value {
    json!({"rules": [{"action": "drop-rows", "filter": {"sekretess": "J"}}]})
}

/// Returns rules that mask sole traders in this column and in `orgnr`, and drop `sekretess`.
fn initial_rules(name_column: &str) -> Value {
    json!([
        {"action": "mask", "columns": [name_column, "orgnr"]},
        {"action": "drop-columns", "columns": ["sekretess"]},
    ])
}

/// Returns a change that replaces all rules with the initial ones for another name column.
pub(super) fn only_initial_rules_for(name_column: &str) -> Value {
    json!({"replace": true, "rules": initial_rules(name_column)})
}

/// Returns one field of every item in a JSON array.
fn field_of_each(list: &Value, field: &str) -> Vec<Value> {
    list.as_array().unwrap().iter().map(|item| item[field].clone()).collect()
}

#[track_caller]
pub(super) fn assert_supplier_is_hidden(public: &str) {
    assert_contains_none(public, &["Hemligt"]);
}

impl Series {
    /// Publishes the [`invoices`] of these months under the [`initial_rules`].
    pub(super) async fn with_masked_invoices(months: &[&str]) -> Self {
        let series = Self::with_job_and_empty_folder().await;
        series.change_rules_of(EVERY_FILE, &json!({"rules": initial_rules("namn")})).await;
        for month in months {
            series.export(month, &invoices(month));
        }
        if !months.is_empty() {
            series.run_job().await.assert_all_are(months, "published");
        }
        series
    }

    /// Returns everything that visitors can download or compare.
    pub(super) async fn everything_public(&self) -> String {
        let mut all = get(&self.node, &self.api_path("files")).await.text();
        for file in serde_json::from_str::<Value>(&all).unwrap()["files"].as_array().unwrap() {
            let name = file["name"].as_str().unwrap();
            all += &get(&self.node, &self.api_path(&format!("changes?_file={name}"))).await.text();
            for edition in field_of_each(&file["editions"], "file") {
                let edition = edition.as_str().unwrap();
                let path = format!("/dataset/{}/file/{name}?edition={edition}", self.dataset);
                all += &get(&self.node, &path).await.text();
            }
        }
        all
    }

    async fn get_json_as_operator(&self, path: &str) -> Value {
        expect_json(&request_as_operator(&self.node, "GET", path).await)
    }

    pub(super) async fn redaction_problem_count(&self) -> usize {
        let listed = self.get_json_as_operator("/api/v1/problems").await;
        field_of_each(&listed["problems"], "kind")
            .iter()
            .filter(|kind| *kind == "redaction")
            .count()
    }

    async fn redaction_settings(&self) -> Value {
        self.get_json_as_operator(&self.api_path("redaction")).await
    }

    async fn trash(&self) -> Value {
        self.get_json_as_operator("/api/v1/trash").await["files"].take()
    }

    /// Restores an entry of the trash, given by its id or its file name.
    pub(super) async fn try_restore(&self, entry: &str, query: &str) -> Answer {
        let path = format!("/api/v1/trash/{entry}/restore?{query}");
        request_as_operator(&self.node, "POST", &path).await
    }

    async fn review_of_held_edition(&self) -> Value {
        expect_json(&decide_on_held_edition(&self.node, "GET", "?language=en").await)
    }
}

async fn assert_dry_run_only_counts_the_suppliers_rows(series: &Series) {
    let preview = series.change_rules_with("dry_run=true", &rule_hiding_supplier()).await;

    assert_eq!(field_of_each(&preview["files"], "rows"), [0, 10, 0, 10]);
    assert_contains_all(&series.everything_public().await, &[SUPPLIER]);
}

#[tokio::test]
async fn one_request_hides_a_supplier_in_every_month_without_holding_any() {
    let series = Series::with_masked_invoices(&[JANUARY, FEBRUARY, MARCH, APRIL]).await;
    assert_dry_run_only_counts_the_suppliers_rows(&series).await;

    let report = series.change_rules(&rule_hiding_supplier()).await;
    let outcomes = field_of_each(&report["files"], "outcome");
    assert_eq!(outcomes, ["unchanged", "redacted", "unchanged", "redacted"]);
    let rows_per_rule = field_of_each(&report["rules"], "rows");
    assert!(rows_per_rule.contains(&json!(2 * SUPPLIER_ROWS_PER_EVEN_MONTH)), "{report}");

    series.export(MAY, &invoices(MAY));
    series.export(JUNE, &invoices(JUNE));
    series.run_job().await.assert_are(&[
        (JANUARY, "unchanged"),
        (FEBRUARY, "unchanged"),
        (MARCH, "unchanged"),
        (APRIL, "unchanged"),
        (MAY, "published"),
        (JUNE, "published"),
    ]);

    let public = series.everything_public().await;
    assert_supplier_is_hidden(&public);
    assert_contains_none(&public, &[SOLE_TRADER]);
    assert_contains_all(&public, &["Bygg 3 AB"]);
    assert_eq!(series.redaction_problem_count().await, 0);
    assert_eq!(field_of_each(&series.trash().await, "reason"), ["superseded"; 2]);
}

#[tokio::test]
async fn a_rule_that_hides_nothing_in_any_month_is_refused() {
    let series = Series::with_masked_invoices(&[JANUARY, FEBRUARY]).await;
    let misspelt_rule = rule_masking(&json!({"namn": "Hemlit AB"}), &["namn"]);

    let refused = series.try_change_rules(&misspelt_rule).await;

    assert_eq!(refused.status, 422);
    assert_contains_all(&refused.text(), &["matches no row"]);
    let settings = series.redaction_settings().await;
    assert_eq!(settings["rules"].as_array().unwrap().len(), INITIAL_RULE_COUNT);
}

#[tokio::test]
async fn a_rule_for_one_file_reaches_new_months_but_not_the_other_published_ones() {
    let series = Series::with_masked_invoices(&[JANUARY, FEBRUARY, MARCH, APRIL]).await;
    let files_without_rule = json!([JANUARY, MARCH, APRIL]);

    let report = series.change_rules_of(FEBRUARY, &rule_hiding_supplier()).await;
    assert_eq!(report["other_files"], files_without_rule);

    series.export(JUNE, &invoices(JUNE));
    series.run_job().await;
    let settings = series.redaction_settings().await;
    assert_eq!(field_of_each(&settings["partial_rules"], "not_in"), [files_without_rule]);

    // Of the three even months, only April still shows the supplier.
    let visible_rows = series.everything_public().await.matches(&format!(";{SUPPLIER};")).count();
    assert_eq!(visible_rows, SUPPLIER_ROWS_PER_EVEN_MONTH as usize);
}

#[tokio::test]
async fn a_rule_takes_both_names_of_a_renamed_column() {
    let series = Series::with_masked_invoices(&[JANUARY, FEBRUARY]).await;
    series.export(APRIL, &invoices(APRIL).replace("namn", "firma"));
    series.run_job().await;
    expect_json(&series.try_accept_with_rules(&only_initial_rules_for("firma")).await);
    assert_eq!(series.redaction_problem_count().await, 0);

    let with_old_name_only = series.try_change_rules(&rule_hiding_supplier()).await;
    assert_contains_all(&with_old_name_only.text(), &[APRIL, "old|new"]);

    series.change_rules(&rule_masking(&json!({"namn|firma": SUPPLIER}), &["namn|firma"])).await;
    assert_supplier_is_hidden(&series.everything_public().await);
    series.run_job().await.assert_all_are(&[JANUARY, FEBRUARY, APRIL], "unchanged");
}

#[tokio::test]
async fn a_rule_on_a_column_that_is_left_out_waits_for_the_originals() {
    let series = Series::with_masked_invoices(&[JANUARY]).await;
    // The supplier's ten rows are marked as secret, in a column that the public edition lacks.
    series.export(FEBRUARY, &with_secrecy_value(&invoices(FEBRUARY), "J", 10));
    series.run_job().await;

    let report = series.change_rules(&rule_dropping_secret_rows()).await;
    assert_eq!(field_of_each(&report["files"], "outcome"), ["awaits-original"; 2]);
    assert_eq!(series.redaction_problem_count().await, 1);

    // The next run reads the original files, and can apply the rule.
    series.run_job().await.assert_are(&[(JANUARY, "unchanged"), (FEBRUARY, "published")]);
    assert_supplier_is_hidden(&series.everything_public().await);
    assert_eq!(series.redaction_problem_count().await, 0);
}

#[tokio::test]
async fn a_waiting_rule_that_hides_nothing_holds_the_last_month() {
    let series = Series::with_masked_invoices(&[JANUARY, FEBRUARY, MARCH]).await;
    series.change_rules(&rule_dropping_secret_rows()).await;

    let states = series.run_job().await;

    states.assert_are(&[(JANUARY, "unchanged"), (FEBRUARY, "unchanged"), (MARCH, "held")]);
}

/// Going back to an edition is a privacy finding, and applies the rules that have come since.
async fn assert_only_force_restores_edition_under_current_rules(series: &Series, entry: &Value) {
    let id = entry["id"].as_str().unwrap();
    series.change_rules(&rule_hiding_supplier()).await;

    let unforced = series.try_restore(id, "").await;
    assert_eq!(unforced.status, 422);
    let under_other_name = series.try_restore(id, "anyway=true&name=copy.csv").await;
    assert_eq!(under_other_name.status, 422);

    expect_json(&series.try_restore(id, "anyway=true").await);
    assert_supplier_is_hidden(&series.everything_public().await);
}

#[tokio::test]
async fn an_earlier_edition_stays_public_only_while_the_newest_has_all_its_rows() {
    let series = Series::with_masked_invoices(&[JANUARY, FEBRUARY]).await;
    let invoice_number = "V2-20";

    let with_added_row = format!("{}V2-99;Bygg 1 AB;556000-0001;N;150\n", invoices(FEBRUARY));
    series.export(FEBRUARY, &with_added_row);
    series.run_job().await;
    assert_eq!(series.trash().await, json!([]));

    let with_changed_row = with_added_row.replace(invoice_number, "V2-77");
    series.export(FEBRUARY, &with_changed_row);
    series.run_job().await.assert_are(&[(JANUARY, "unchanged"), (FEBRUARY, "published")]);
    assert_contains_none(&series.everything_public().await, &[invoice_number]);
    let trash = series.trash().await;
    assert_eq!(trash.as_array().unwrap().len(), 2, "both earlier editions");

    assert_only_force_restores_edition_under_current_rules(&series, &trash[0]).await;
    assert_contains_all(&series.everything_public().await, &[invoice_number]);

    series.unpublish(FEBRUARY).await;
    assert_eq!(series.trash().await, json!([]));
}

#[tokio::test]
async fn a_scripts_sharp_change_is_undone_from_the_trash_if_the_good_edition_is_private() {
    let series = Series::with_masked_invoices(&[JANUARY]).await;
    let header_and_three_rows: String = invoices(JANUARY).split_inclusive('\n').take(4).collect();
    let last_invoice_number = "V1-29";

    series.upload_by_hand(JANUARY, &header_and_three_rows).await;
    assert_eq!(rule_of_held_edition(&series.node).await, "sharp-change");

    let attempt_to_discard = decide_on_held_edition(&series.node, "DELETE", "").await;
    assert_contains_all(&attempt_to_discard.text(), &["dela trash restore"]);

    expect_json(&series.try_restore(JANUARY, "anyway=true").await);
    assert!(held_editions(&series.node).await.is_empty());
    assert_contains_all(&series.everything_public().await, &[last_invoice_number]);
}

#[tokio::test]
async fn accepting_corrected_rules_does_not_accept_a_column_that_nobody_has_seen() {
    let series = Series::with_masked_invoices(&[JANUARY]).await;
    let note = "Qwv";
    let with_note_column =
        invoices(FEBRUARY).replace('\n', &format!(";{note}\n")).replacen(note, "notering", 1);
    series.export(FEBRUARY, &with_note_column.replace("namn", "firma"));
    series.run_job().await;

    let corrected_rules = only_initial_rules_for("firma").to_string();
    let held_again =
        series.try_accept_with(&[("anyway", "true"), ("redact", &corrected_rules)]).await;
    assert_eq!(held_again.status, 409);
    assert_contains_all(&held_again.text(), &["notering"]);
    assert_contains_none(&series.everything_public().await, &[note]);

    let second_review = decide_on_held_edition(&series.node, "POST", "/accept").await;
    assert_eq!(second_review.status, 200, "{}", second_review.text());
}

#[tokio::test]
async fn only_the_review_shows_the_values_of_a_month_that_the_rules_have_held() {
    let series = Series::with_masked_invoices(&[JANUARY]).await;
    series.export(FEBRUARY, &with_secrecy_value(&invoices(FEBRUARY), "J", 2));
    series.run_job().await;
    series.change_rules(&rule_dropping_secret_rows()).await;
    series.run_job().await;

    // The rule knows the values "J" and "N".
    series.export(APRIL, &with_secrecy_value(&invoices(APRIL), "Kanske", 2));
    series.run_job().await;

    let review = series.review_of_held_edition().await;
    assert_contains_all(&review["warnings"].to_string(), &["new values: Kanske"]);
    let visible_names = review["redaction"]["visible_values"][0].to_string();
    assert_contains_all(&visible_names, &[SUPPLIER]);
    assert_contains_none(&visible_names, &[SOLE_TRADER, "***"]);

    let problems = series.get_json_as_operator("/api/v1/problems?language=en").await.to_string();
    assert_contains_all(&problems, &["Reason: the redaction rules"]);
    assert_contains_none(&problems, &["Kanske"]);
}

/// A second dataset, with the definition of a job that would publish February in it.
struct NextYear<'a> {
    series: &'a Series,
    dataset: String,
}

impl<'a> NextYear<'a> {
    async fn beside(series: &'a Series) -> Self {
        let form = json!({"title": [{"text": "Nästa år"}], "description": [{"text": "Fakturor."}]});
        let created =
            expect_json(&send_json(&series.node, "POST", "/api/v1/datasets", &form).await);
        Self { series, dataset: created["id"].as_str().unwrap().to_owned() }
    }

    async fn post_job(&self, path: &str) -> Answer {
        let job =
            json!({"dataset": self.dataset, "file": EVERY_FILE, "from": "folder:ut/m-02.csv"});
        send_json(&self.series.node, "POST", path, &job).await
    }

    async fn preview_job(&self, query: &str) -> Value {
        expect_json(&self.post_job(&format!("/api/v1/job-previews?{query}")).await)
    }

    async fn get_json(&self, resource: &str) -> Value {
        let path = format!("/api/v1/datasets/{}/{resource}", self.dataset);
        self.series.get_json_as_operator(&path).await
    }

    async fn rule_count(&self) -> usize {
        self.get_json("redaction?name=*").await["rules"].as_array().unwrap().len()
    }
}

#[tokio::test]
async fn next_years_job_can_copy_the_rules_of_this_years() {
    let series = Series::with_masked_invoices(&[JANUARY, FEBRUARY]).await;
    series.change_rules(&rule_hiding_supplier()).await;
    let next_year = NextYear::beside(&series).await;
    let copying_rules = format!("rules_of={}", series.job_id());

    let without_rules = next_year.preview_job("").await;
    assert_eq!(without_rules["would_publish"], false);
    assert_contains_all(&without_rules["warnings"].to_string(), &["file-content"]);

    let with_rules = next_year.preview_job(&copying_rules).await;
    assert_eq!(with_rules["would_publish"], true, "{with_rules}");
    let supplier_name = &with_rules["edition"]["tables"][0]["first_rows"][1][1];
    assert_eq!(supplier_name, "***");
    assert_eq!(next_year.rule_count().await, 0, "a preview stores nothing");

    // Adding the job copies the rules, and this year's table too.
    series.change_tables(&json!({"table": "inköp", "add": [JANUARY, FEBRUARY]})).await;
    let added = next_year.post_job(&format!("/api/v1/jobs?{copying_rules}")).await;
    assert_eq!(added.status, 201);
    assert_contains_all(&next_year.get_json("tables").await.to_string(), &["inköp"]);
    assert_eq!(next_year.rule_count().await, INITIAL_RULE_COUNT + 1);
}

impl Series {
    /// Submits February's form for a rule that masks this name, and returns the page.
    async fn submit_mask_form(&self, clerk: &Browser<'_>, name: &str) -> String {
        let fields = [
            ("dataset", &*self.dataset.to_string()),
            ("name", FEBRUARY),
            ("column", "namn"),
            ("value", name),
            ("masked", "namn"),
            ("do", "mask"),
        ];
        clerk.post("/share/files/rules?lang=en", &fields).await.text()
    }
}

#[tokio::test]
async fn a_clerk_hides_a_supplier_with_one_form() {
    let series = Series::with_masked_invoices(&[JANUARY, FEBRUARY]).await;
    let clerk = Browser::sign_in(&series.node).await;
    let files_page = clerk.get(&format!("/share/files?dataset={}&lang=en", series.dataset)).await;
    assert_contains_all(&files_page.text(), &["Hide data in m-02.csv and the files like it"]);

    let for_misspelt_name = series.submit_mask_form(&clerk, "Hemlit AB").await;
    assert_contains_all(&for_misspelt_name, &["Nothing was changed", "Add the rule anyway"]);

    let for_supplier = series.submit_mask_form(&clerk, SUPPLIER).await;
    let summary = format!("m-02.csv</strong>: rows hidden: {SUPPLIER_ROWS_PER_EVEN_MONTH}");
    assert_contains_all(&for_supplier, &[&summary]);
    assert_supplier_is_hidden(&series.everything_public().await);
}
