//! Jobs that publish every matching file of a folder.

use dela_core::jobs::Reason;
use dela_protocol::limits::DATASET_FILES_MAX;
use dela_protocol::time::Timestamp;
use tempfile::TempDir;

use super::*;
use crate::http::many_files::add_copies;
use crate::http::share::encode_form;

mod later_rules;
mod rules;
mod submitters;

// The names of the months' files, in the folder and in the dataset.
const JANUARY: &str = "m-01.csv";
const FEBRUARY: &str = "m-02.csv";
const MARCH: &str = "m-03.csv";
const APRIL: &str = "m-04.csv";
const MAY: &str = "m-05.csv";
const JUNE: &str = "m-06.csv";

/// The `file` of a job that publishes each matching file under its own name.
const EVERY_FILE: &str = "*";

fn month_number(month: &str) -> u32 {
    month["m-".len()..][..2].parse().unwrap()
}

/// Returns a table with the columns `id`, `badplats` and `besok`, whose values are the month's own.
fn table_of(month: &str, rows: u64) -> String {
    sample_table(rows, month_number(month).into())
}

fn with_extra_column(table: &str) -> String {
    table.replace('\n', ";x\n")
}

fn rule_dropping_column(column: &str) -> Value {
    json!({"rules": [{"action": "drop-columns", "columns": [column]}]})
}

/// The name and state of each file of a job.
#[derive(Debug)]
struct FileStates(Vec<(String, String)>);

impl FileStates {
    /// Asserts that the job has exactly these files, in these states.
    #[track_caller]
    fn assert_are(&self, expected: &[(&str, &str)]) {
        let found: Vec<_> = self.0.iter().map(|(name, state)| (&**name, &**state)).collect();
        assert_eq!(found, expected);
    }

    #[track_caller]
    fn assert_file_is(&self, name: &str, state: &str) {
        assert!(self.0.contains(&(name.to_owned(), state.to_owned())), "{self:?}");
    }

    /// Asserts that the job has exactly these files, all in one state.
    #[track_caller]
    fn assert_all_are(&self, names: &[&str], state: &str) {
        self.assert_are(&names.iter().map(|name| (*name, state)).collect::<Vec<_>>());
    }
}

/// A dataset, a folder with files such as `m-01.csv`, and usually a job that publishes them.
struct Series {
    node: Node,
    folder: TempDir,
    tasks: Tasks,
    dataset: EntityId,
}

impl Series {
    async fn without_job() -> Self {
        let node = empty_node();
        let dataset = create_dataset(&node).await;
        let folder = TempDir::new().unwrap();
        let mut series = Self { node, folder, tasks: Tasks::default(), dataset };
        series.restart().await;
        series
    }

    /// Adds a job for `m-*.csv`, whose first run finds the folder empty.
    async fn with_job_and_empty_folder() -> Self {
        let series = Self::without_job().await;
        series.add_job(EVERY_FILE, "m-*.csv").await.unwrap();
        series.run_job().await;
        series
    }

    /// Returns a series whose job has published `table_of(month, 20)` for each month.
    async fn with_published(months: &[&str]) -> Self {
        let series = Self::with_job_and_empty_folder().await;
        for month in months {
            series.export_rows(month, 20);
        }
        series.run_job().await.assert_all_are(months, "published");
        series
    }

    async fn restart(&mut self) {
        self.tasks.shut_down().await;
        self.tasks = Tasks::default();
        let mut config = FullConfig::default();
        config.base.data = self.node.dir.path().into();
        let settings = json!({ "settle_seconds": 0, "folders": { "ut": self.folder.path() } });
        config.jobs = from_value(settings).unwrap();
        let jobs = start_jobs(&self.node, &config, &self.tasks);
        self.node.use_jobs(jobs);
    }

    fn jobs(&self) -> Jobs {
        self.node.app.jobs().unwrap()
    }

    fn job_id(&self) -> String {
        self.jobs().list().jobs.remove(0).id
    }

    /// Adds a job for the files that match `pattern`, and returns its id. Unless `file` is
    /// [`EVERY_FILE`], only the newest match is published, under that name.
    async fn add_job(&self, file: &str, pattern: &str) -> Result<String, Reason> {
        let from = format!("folder:ut/{pattern}");
        let job =
            json!({ "dataset": "", "file": file, "from": from, "every_minutes": 7 * 24 * 60 });
        let added = self.jobs().add(from_value(job).unwrap(), self.dataset, false).await;
        added.map(|job| job.id).map_err(|error| error.reason)
    }

    async fn add_and_run_job(&self, file: &str, pattern: &str) -> Job {
        let id = self.add_job(file, pattern).await.unwrap();
        self.jobs().run_now(&id, TIMEOUT).await.unwrap()
    }

    fn export_path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Writes a file into the folder.
    fn export(&self, name: &str, content: &str) {
        fs::write(self.export_path(name), content).unwrap();
    }

    fn export_rows(&self, month: &str, rows: u64) {
        self.export(month, &table_of(month, rows));
    }

    fn delete_export(&self, name: &str) {
        fs::remove_file(self.export_path(name)).unwrap();
    }

    /// Sets the modification time of a file in the folder to a time on this day.
    fn backdate_export(&self, name: &str, day: &str) {
        let time = Timestamp::parse_rfc3339(&format!("{day}T22:13:20Z")).unwrap();
        let modified = std::time::UNIX_EPOCH + time.since(Timestamp::default());
        fs::File::open(self.export_path(name)).unwrap().set_modified(modified).unwrap();
    }

    fn file_states(&self) -> FileStates {
        let files = self.jobs().get(&self.job_id()).unwrap().files;
        FileStates(files.into_iter().map(|file| (file.name, file.state)).collect())
    }

    async fn run_job(&self) -> FileStates {
        self.jobs().run_now(&self.job_id(), TIMEOUT).await.unwrap();
        self.file_states()
    }

    /// Changes the job, and waits for the run that this schedules.
    async fn change_and_run_job(&self, change: Value) -> FileStates {
        let run_count = || self.jobs().log(&self.job_id()).unwrap().runs.len();
        let runs_before = run_count();
        self.jobs().change(&self.job_id(), from_value(change).unwrap()).unwrap();
        poll_until(|| run_count() > runs_before).await;
        self.file_states()
    }

    async fn resume_and_run_job(&self) -> FileStates {
        self.change_and_run_job(json!({ "is_paused": false })).await
    }

    /// Returns the public edition of a file, if it has one.
    async fn public_content(&self, name: &str) -> Option<String> {
        let answer = get(&self.node, &format!("/dataset/{}/file/{name}", self.dataset)).await;
        answer.status.is_success().then(|| answer.text())
    }

    async fn public_row_count(&self, name: &str) -> usize {
        self.public_content(name).await.unwrap().lines().count() - 1
    }

    /// Returns the API path of a resource of the dataset.
    fn api_path(&self, resource: &str) -> String {
        format!("/api/v1/datasets/{}/{resource}", self.dataset)
    }

    async fn get_json(&self, resource: &str) -> Value {
        expect_json(&get(&self.node, &self.api_path(resource)).await)
    }

    /// Uploads a file through the API, which must publish it. Options may follow its name.
    async fn upload_by_hand(&self, name: &str, content: &str) {
        put_csv(&self.node, &self.dataset, name, content).await;
    }

    /// Removes a file from the dataset. Options may follow its name.
    async fn unpublish(&self, name: &str) {
        let path = self.api_path(&format!("files?trash=false&name={name}"));
        let answer = request_as_operator(&self.node, "DELETE", &path).await;
        assert!(answer.status.is_success(), "{}", answer.text());
    }

    async fn unpublish_for_personal_data(&self, name: &str) {
        self.unpublish(&format!("{name}&personal_data=true")).await;
    }

    async fn schema_of(&self, name: &str) -> Value {
        self.get_json(&format!("schema?_file={name}")).await
    }

    async fn confirm_schema_of(&self, name: &str, schema: &Value) {
        let path = self.api_path(&format!("schema?_file={name}"));
        expect_json(&send_json(&self.node, "PUT", &path, schema).await);
    }

    async fn change_tables(&self, change: &Value) {
        expect_json(&send_json(&self.node, "PATCH", &self.api_path("tables"), change).await);
    }

    /// Accepts the only held edition with these options.
    async fn try_accept_with(&self, options: &[(&str, &str)]) -> Answer {
        let action = format!("/accept?{}", encode_form(options));
        decide_on_held_edition(&self.node, "POST", &action).await
    }

    /// Accepts the only held edition together with a change of the redaction rules.
    async fn try_accept_with_rules(&self, change: &Value) -> Answer {
        self.try_accept_with(&[("redact", &change.to_string()), ("language", "en")]).await
    }

    /// Changes the redaction rules without naming a file.
    async fn try_change_rules(&self, change: &Value) -> Answer {
        self.try_change_rules_with("", change).await
    }

    async fn try_change_rules_with(&self, query: &str, change: &Value) -> Answer {
        let path = self.api_path(&format!("redaction?language=en&{query}"));
        send_json(&self.node, "PATCH", &path, change).await
    }

    /// Like [`Self::try_change_rules`], but the status must be 200. Returns the report.
    async fn change_rules(&self, change: &Value) -> Value {
        expect_json(&self.try_change_rules(change).await)
    }

    async fn change_rules_with(&self, query: &str, change: &Value) -> Value {
        expect_json(&self.try_change_rules_with(query, change).await)
    }

    async fn change_rules_of(&self, name: &str, change: &Value) -> Value {
        self.change_rules_with(&format!("name={name}"), change).await
    }

    fn job_problems(&self) -> Vec<NodeProblem> {
        let problems = self.node.app.reporter().problems(Language::English).unwrap().list;
        problems.into_iter().filter(|problem| problem.kind == "job").collect()
    }

    /// Returns the cause and the remedy of the only problem with a job.
    fn only_problem(&self) -> String {
        let [problem] = self.job_problems().try_into().unwrap();
        format!("{} {}", problem.cause, problem.remedy)
    }
}

#[tokio::test]
async fn a_month_that_a_person_has_renamed_is_not_published_twice() {
    let series = Series::with_published(&[JANUARY, FEBRUARY]).await;
    let january = series.public_content(JANUARY).await.unwrap();
    series.upload_by_hand(&format!("januari.csv&replaces={JANUARY}"), &january).await;

    series.run_job().await.assert_all_are(&[JANUARY, FEBRUARY], "unchanged");

    let published_names = series.jobs().folder_files(series.dataset);
    assert_eq!(published_names.len(), 2, "{published_names:?}");
    assert!(published_names.contains(&"januari.csv".to_owned()), "{published_names:?}");
}

#[tokio::test]
async fn each_month_keeps_its_newest_edition_when_its_export_is_deleted() {
    let mut series = Series::with_published(&[JANUARY, FEBRUARY]).await;
    series.restart().await;
    series.export_rows(JANUARY, 21);
    series.export_rows(MARCH, 20);
    // A file that is still being written matches the wider pattern, but is ignored.
    series.export("m-04.csv.part", "id;bad");

    let states = series.change_and_run_job(json!({ "from": "folder:ut/m-*" })).await;
    states.assert_are(&[(JANUARY, "published"), (FEBRUARY, "unchanged"), (MARCH, "published")]);

    for month in [JANUARY, FEBRUARY, MARCH] {
        series.delete_export(month);
    }
    series.run_job().await.assert_are(&[]);
    assert_eq!(series.public_content(JANUARY).await, Some(table_of(JANUARY, 21)));
    assert_eq!(series.public_content(FEBRUARY).await, Some(table_of(FEBRUARY, 20)));
    assert_eq!(series.job_problems(), []);
}

#[tokio::test]
async fn a_held_or_unreadable_month_is_reported_without_stopping_the_others() {
    let series = Series::with_published(&[JANUARY, FEBRUARY]).await;
    let file_outside_folder = tempfile::NamedTempFile::new().unwrap();
    series.export_rows(JANUARY, 2);
    std::os::unix::fs::symlink(file_outside_folder.path(), series.export_path(MARCH)).unwrap();
    series.export_rows(APRIL, 20);
    let first_quarter = [(JANUARY, "held"), (FEBRUARY, "unchanged"), (MARCH, "failed")];

    series.run_job().await.assert_are(&[&first_quarter[..], &[(APRIL, "published")]].concat());
    assert_contains_all(&series.only_problem(), &[MARCH, "may not read"]);

    // A dangling link fails too.
    file_outside_folder.close().unwrap();
    series.run_job().await.assert_are(&[&first_quarter[..], &[(APRIL, "unchanged")]].concat());

    series.delete_export(MARCH);
    series.run_job().await;
    discard_held_edition(&series.node).await;
    assert_contains_all(&series.only_problem(), &[JANUARY, "was discarded"]);

    // Without the folder, the problem is the whole job's.
    fs::remove_dir_all(&series.folder).unwrap();
    series.run_job().await;
    assert_contains_all(&series.only_problem(), &["m-*.csv"]);
}

#[tokio::test]
async fn no_file_is_added_while_the_first_waits_for_review() {
    let series = Series::with_job_and_empty_folder().await;
    assert_contains_all(&series.only_problem(), &["matches the pattern"]);
    let with_identity_number = |rows| table_of(FEBRUARY, rows).replace("Strand 7", "19121212-1212");

    series.export(FEBRUARY, &with_identity_number(20));
    series.export_rows(MARCH, 20);
    series.run_job().await.assert_are(&[(FEBRUARY, "held"), (MARCH, "new")]);

    // An earlier month waits too.
    series.export_rows(JANUARY, 20);
    series.export(FEBRUARY, &with_identity_number(21));
    series.run_job().await.assert_are(&[(JANUARY, "new"), (FEBRUARY, "held"), (MARCH, "new")]);

    force_accept_held_edition(&series.node).await;
    series.file_states().assert_are(&[(JANUARY, "new"), (FEBRUARY, "published"), (MARCH, "new")]);
    let states = series.run_job().await;
    states.assert_are(&[(JANUARY, "published"), (FEBRUARY, "unchanged"), (MARCH, "published")]);
}

#[tokio::test]
async fn no_job_replaces_a_month_that_a_person_has_uploaded() {
    let series = Series::with_published(&[JANUARY, FEBRUARY]).await;
    let persons_january = sample_table(20, 7);
    let persons_march = sample_table(20, 8);
    series.upload_by_hand(JANUARY, &persons_january).await;
    series.upload_by_hand(MARCH, &persons_march).await;
    series.run_job().await.assert_all_are(&[JANUARY, FEBRUARY], "unchanged");

    series.export_rows(JANUARY, 21);
    series.export_rows(MARCH, 20);
    let both_held = [(JANUARY, "held"), (FEBRUARY, "unchanged"), (MARCH, "held")];
    series.run_job().await.assert_are(&both_held);

    series.jobs().remove(&series.job_id()).unwrap();
    series.add_job(EVERY_FILE, "m-*.csv").await.unwrap();
    series.run_job().await.assert_are(&both_held);
    assert_eq!(series.public_content(JANUARY).await, Some(persons_january));
    assert_eq!(series.public_content(MARCH).await, Some(persons_march));
}

#[tokio::test]
async fn a_removed_file_does_not_return_under_any_name_without_a_review() {
    let series = Series::with_published(&[JANUARY, FEBRUARY]).await;
    series.unpublish(JANUARY).await;
    series.export_rows(MARCH, 20);

    let same_name = series.run_job().await;
    same_name.assert_are(&[(JANUARY, "removed"), (FEBRUARY, "unchanged"), (MARCH, "published")]);
    assert_contains_all(&series.only_problem(), &[JANUARY, "still in the folder"]);

    fs::rename(series.export_path(JANUARY), series.export_path(APRIL)).unwrap();
    let other_name = series.run_job().await;
    other_name.assert_are(&[(FEBRUARY, "unchanged"), (MARCH, "unchanged"), (APRIL, "held")]);
    assert_eq!(series.job_problems(), []);

    // New rows under the removed name wait until a person resumes the job, and are then held.
    series.export_rows(JANUARY, 21);
    series.run_job().await.assert_file_is(JANUARY, "removed");
    series.resume_and_run_job().await.assert_file_is(JANUARY, "held");
    assert_eq!(series.public_content(JANUARY).await, None);
}

#[tokio::test]
async fn only_the_month_after_a_removal_of_personal_data_is_reviewed() {
    let series = Series::with_published(&[JANUARY, FEBRUARY]).await;
    series.unpublish_for_personal_data(FEBRUARY).await;
    series.delete_export(FEBRUARY);

    series.export_rows(MARCH, 20);
    series.run_job().await.assert_are(&[(JANUARY, "unchanged"), (MARCH, "held")]);
    let findings = force_accept_held_edition(&series.node).await;
    assert_contains_all(&findings, &["personal data"]);

    series.export_rows(APRIL, 20);
    let states = series.run_job().await;
    states.assert_are(&[(JANUARY, "unchanged"), (MARCH, "unchanged"), (APRIL, "published")]);
}

#[tokio::test]
async fn new_months_after_a_restore_wait_only_until_the_job_is_resumed() {
    let mut series = Series::with_published(&[JANUARY, FEBRUARY]).await;
    mark_as_restored_from_backup(&series.node);
    series.restart().await;
    series.export_rows(MARCH, 20);

    let FileStates(files_while_paused) = series.run_job().await;
    assert_eq!(files_while_paused.len(), 2, "March is not read");

    let resumed = series.resume_and_run_job().await;
    resumed.assert_are(&[(JANUARY, "unchanged"), (FEBRUARY, "unchanged"), (MARCH, "published")]);

    series.export_rows(APRIL, 20);
    series.run_job().await.assert_file_is(APRIL, "published");
    assert_eq!(series.job_problems(), []);
}

#[tokio::test]
async fn a_job_follows_the_export_that_has_replaced_a_month() {
    let series = Series::with_published(&[JANUARY, FEBRUARY]).await;
    let correction = "m-02-ny.csv";
    series.export(correction, &table_of(FEBRUARY, 21));
    series.run_job().await.assert_file_is(correction, "held");

    let accepted = series.try_accept_with(&[("replaces", FEBRUARY)]).await;
    assert_eq!(accepted.status, 200, "{}", accepted.text());

    // The original export is still in the folder, and does not come back.
    series.run_job().await.assert_all_are(&[JANUARY, correction, FEBRUARY], "unchanged");
    assert_eq!(series.public_content(FEBRUARY).await, Some(table_of(FEBRUARY, 21)));

    series.export(correction, &table_of(FEBRUARY, 22));
    series.run_job().await;
    assert_eq!(series.public_content(FEBRUARY).await, Some(table_of(FEBRUARY, 22)));
    assert_eq!(series.job_problems(), []);
}

/// The sum of the amounts in [`payments`].
const PAYMENTS_SUM_PER_MONTH: u32 = 90 * 28 + 406;

/// Returns 28 payments under this header. Their amounts are 91 to 118.
fn payments(month: &str, header: &str) -> String {
    let number = month_number(month);
    let rows = (1..=28).map(|day| format!("2025-{number:02}-{day:02};Firma {day};{}\n", 90 + day));
    format!("{header}\n{}", rows.collect::<String>())
}

impl Series {
    /// Returns a series with a table of all months, whose schema is confirmed for January.
    async fn with_confirmed_table(january: &str) -> Self {
        let series = Self::without_job().await;
        series.export(JANUARY, january);
        series.add_and_run_job(EVERY_FILE, "m-*.csv").await;
        series.change_tables(&json!({ "add": ["m-*.csv"] })).await;
        series.confirm_schema_of(JANUARY, &series.schema_of(JANUARY).await).await;
        series
    }
}

#[tokio::test]
async fn a_confirmed_table_takes_any_known_heading_or_delimiter_but_no_other_type() {
    let series = Series::with_confirmed_table(&payments(JANUARY, "Datum;Namn;Belopp")).await;
    series.export(FEBRUARY, &payments(FEBRUARY, "Datum;Namn;Netto"));
    series.run_job().await.assert_file_is(FEBRUARY, "held");
    let renaming = json!({ "rules": [], "renamed_columns": { "Belopp": "Netto" } });
    expect_json(&series.try_accept_with_rules(&renaming).await);

    let old_heading = payments(MARCH, "Datum;Namn;Belopp");
    let comma_separated = payments(APRIL, "DATUM;Namn;Netto").replace(';', ",");
    let text_among_amounts = payments(MAY, "Datum;Namn;Netto").replace(";1", ";cirka 1");
    series.export(MARCH, &old_heading);
    series.export(APRIL, &comma_separated);
    series.export(MAY, &text_among_amounts);
    let states = series.run_job().await;

    states.assert_file_is(MARCH, "published");
    states.assert_file_is(APRIL, "published");
    states.assert_file_is(MAY, "held");
    let sum = series.get_json("rows?Belopp__sum").await;
    assert_eq!(sum["rows"][0]["Belopp__sum"], 4 * PAYMENTS_SUM_PER_MONTH);
}

#[tokio::test]
async fn a_full_dataset_stops_only_new_months() {
    let series = Series::with_published(&[JANUARY, FEBRUARY]).await;
    series.upload_by_hand("annan.csv", "kod;namn\n1;Åby\n").await;
    let files_so_far = 3;
    let free_places = 1;
    // Indexing so many files would take most of the test's time.
    series.node.world().stop_notifying_indexer();
    add_copies(&series.node, series.dataset, DATASET_FILES_MAX - files_so_far - free_places).await;

    for month in [FEBRUARY, MARCH, APRIL, MAY] {
        series.export_rows(month, 21);
    }

    series.run_job().await.assert_are(&[
        (JANUARY, "unchanged"),
        (FEBRUARY, "published"),
        (MARCH, "published"),
        (APRIL, "failed"),
        (MAY, "failed"),
    ]);
    assert_contains_all(&series.only_problem(), &["m-*.csv", "no room for more files"]);
}

#[tokio::test]
async fn a_file_cannot_have_a_second_job() {
    let series = Series::with_published(&[JANUARY, FEBRUARY]).await;

    let same_pattern = series.add_job(EVERY_FILE, "m-*.csv").await;
    assert_eq!(same_pattern, Err(Reason::Exists));

    let same_file = series.add_job(JANUARY, "annan.csv").await;
    assert_eq!(same_file, Err(Reason::Exists));

    // Two patterns that overlap are noticed only by a run.
    let overlapping = series.add_and_run_job(EVERY_FILE, "*-01.csv").await;
    assert_eq!(Reason::of_run(&overlapping.last_run.unwrap()), Some(Reason::Exists));
}

impl Series {
    /// Submits the form for a new job from the folder, and returns the review of its first file.
    async fn submit_job_form(&self, clerk: &Browser<'_>, fields: &[(&str, &str)]) -> String {
        let dataset = self.dataset.to_string();
        let form = [&[("dataset", dataset.as_str()), ("source", "folder:ut")], fields].concat();
        let started = clerk.post("/share/jobs/new?lang=en", &form).await;

        // The progress page redirects once the fetch has ended.
        let mut progress = clerk.follow(&started).await;
        while progress.status == 200 {
            progress = clerk.follow(&started).await;
        }
        clerk.follow(&progress).await.text()
    }

    async fn publish_review_and_wait_for_first_run(&self, clerk: &Browser<'_>) {
        clerk.post("/share/files/share?lang=en", &[("dataset", &self.dataset.to_string())]).await;
        poll_until(|| !self.file_states().0.is_empty()).await;
    }
}

#[tokio::test]
async fn a_clerks_review_of_the_newest_file_publishes_all_matching_files() {
    let series = Series::without_job().await;
    series.upload_by_hand("annan.csv", &table_with_rows(2)).await;
    series.export_rows(JANUARY, 20);
    series.export_rows(FEBRUARY, 20);
    let clerk = Browser::sign_in(&series.node).await;

    let form = clerk.get("/share/jobs/new?lang=en").await.text();
    assert_contains_all(&form, &["Publish all of them"]);

    let review = series.submit_job_form(&clerk, &[("from", "m-*.csv"), ("files", "all")]).await;
    assert_contains_all(&review, &[FEBRUARY, "all other matching files"]);
    assert_eq!(series.public_content(JANUARY).await, None);

    series.publish_review_and_wait_for_first_run(&clerk).await;
    let job_page = clerk.get(&format!("/share/jobs?id={}&lang=en", series.job_id())).await.text();
    assert_contains_all(&job_page, &["m-01.csv: Published", "m-02.csv: Unchanged"]);
}

#[tokio::test]
async fn an_export_that_has_stopped_is_a_problem_until_it_is_written_again() {
    for published_as in [EVERY_FILE, "senaste.csv"] {
        let series = Series::without_job().await;
        series.export_rows(JANUARY, 20);
        series.backdate_export(JANUARY, "2023-11-14");

        series.add_and_run_job(published_as, "m-*.csv").await;
        assert_contains_all(&series.only_problem(), &["No new export", "since 2023-11-14"]);

        series.export_rows(JANUARY, 20);
        series.run_job().await;
        assert_eq!(series.job_problems(), []);
    }
}

#[tokio::test]
async fn next_years_job_is_a_problem_only_when_last_years_exports_have_stopped() {
    let series = Series::without_job().await;
    series.export("2023-11.csv", &table_of(JANUARY, 20));

    let job_for_2023 = series.add_and_run_job(EVERY_FILE, "2023-*.csv").await;
    let job_for_2024 = series.add_and_run_job(EVERY_FILE, "2024-*.csv").await;
    assert!(job_for_2023.changed_at.is_some());
    assert_eq!(job_for_2024.changed_at, None);
    assert_eq!(series.job_problems(), []);

    // The job for 2023 is added again, so that it reads the old date.
    series.backdate_export("2023-11.csv", "2023-11-14");
    series.jobs().remove(&job_for_2023.id).unwrap();
    series.add_and_run_job(EVERY_FILE, "2023-*.csv").await;

    let mut stopped_exports = series.job_problems();
    stopped_exports.retain(|problem| problem.cause.contains("No new"));
    assert_eq!(stopped_exports.len(), 1, "{:?}", series.job_problems());
    assert_contains_all(&stopped_exports[0].cause, &["2024-*.csv", "since 2023-11-14"]);
}

#[tokio::test]
async fn a_job_shows_when_new_data_last_arrived() {
    let series = Series::with_published(&[JANUARY, FEBRUARY]).await;
    let changed_at = || series.jobs().get(&series.job_id()).unwrap().changed_at.unwrap();
    let first_arrival = changed_at();

    series.export(FEBRUARY, &series.public_content(FEBRUARY).await.unwrap());
    series.run_job().await;
    assert_eq!(changed_at(), first_arrival, "the same rows are no new data");

    series.export(MARCH, &with_extra_column(&table_of(MARCH, 20)));
    series.run_job().await.assert_file_is(MARCH, "held");
    let second_arrival = changed_at();
    assert!(second_arrival > first_arrival, "a held file is new data");

    series.run_job().await;
    assert_eq!(changed_at(), second_arrival);

    let clerk = Browser::sign_in(&series.node).await;
    let jobs_page = clerk.get("/share/jobs?lang=en").await.text();
    assert_contains_all(&jobs_page, &["New data last arrived"]);
}

#[tokio::test]
async fn a_new_month_inherits_the_contract_and_schema_of_the_last() {
    let series = Series::with_published(&[JANUARY, FEBRUARY]).await;
    let mut schema = series.schema_of(FEBRUARY).await;
    schema["fields"][2]["dela:unit"] = json!("tusental");
    series.confirm_schema_of(FEBRUARY, &schema).await;
    let far_larger_numbers = sample_table(20, 300_000);

    for (march, broken_rule) in [
        (with_extra_column(&table_of(MARCH, 20)), "new-columns"),
        (far_larger_numbers, "magnitudes"),
        (table_of(FEBRUARY, 21), "repeats"),
        (table_of(MARCH, 4), "rows"),
    ] {
        series.export(MARCH, &march);
        series.run_job().await.assert_file_is(MARCH, "held");
        assert_eq!(held_editions(&series.node).await[0]["broken_rules"], json!([broken_rule]));
    }

    series.export(MARCH, &table_of(MARCH, 10));
    series.run_job().await.assert_file_is(MARCH, "published");
    assert_contains_all(&series.schema_of(MARCH).await.to_string(), &["tusental"]);
}

#[tokio::test]
async fn every_month_is_redacted_by_the_rules_for_every_file() {
    let series = Series::with_job_and_empty_folder().await;
    series.change_rules_with("name=*&future=true", &rule_dropping_column("badplats")).await;
    series.export_rows(JANUARY, 20);
    series.export_rows(FEBRUARY, 20);
    let with_column_renamed = table_of(MARCH, 20).replace("badplats", "plats");
    series.export(MARCH, &with_column_renamed);

    let first_run = series.run_job().await;
    first_run.assert_are(&[(JANUARY, "published"), (FEBRUARY, "published"), (MARCH, "held")]);
    let february = series.public_content(FEBRUARY).await.unwrap();
    assert!(!february.contains("Strand"), "the values of `badplats` are public: {february}");

    let second_run = series.run_job().await;
    second_run.assert_are(&[(JANUARY, "unchanged"), (FEBRUARY, "unchanged"), (MARCH, "held")]);
}

#[tokio::test]
async fn a_rule_for_one_month_reaches_new_months_but_one_for_every_file_reaches_all() {
    let series = Series::with_published(&[JANUARY, FEBRUARY]).await;
    let drop_row = |id: &str| json!({"rules": [{"action": "drop-rows", "filter": {"id": id}}]});
    series.change_rules_of(FEBRUARY, &drop_row("2")).await;
    series.change_rules_of(JANUARY, &drop_row("1")).await;

    series.export_rows(MARCH, 20);
    let states = series.run_job().await;
    states.assert_are(&[(JANUARY, "unchanged"), (FEBRUARY, "unchanged"), (MARCH, "published")]);

    // A copy of January is still recognised under the rules.
    series.change_rules_of(EVERY_FILE, &drop_row("3")).await;
    series.export(APRIL, &table_of(JANUARY, 20));
    series.run_job().await.assert_are(&[
        (JANUARY, "unchanged"),
        (FEBRUARY, "unchanged"),
        (MARCH, "unchanged"),
        (APRIL, "held"),
    ]);

    assert_eq!(series.public_row_count(JANUARY).await, 18, "20 rows without 1 and 3");
    assert_eq!(series.public_row_count(FEBRUARY).await, 18, "20 rows without 2 and 3");
    assert_eq!(series.public_row_count(MARCH).await, 17, "20 rows without 1, 2 and 3");
}

#[tokio::test]
async fn dropping_a_column_from_every_file_holds_no_later_export() {
    let series = Series::with_published(&[JANUARY, FEBRUARY]).await;

    series.change_rules_of(EVERY_FILE, &rule_dropping_column("badplats")).await;
    let january = series.public_content(JANUARY).await.unwrap();
    assert!(!january.contains("Strand"), "the values of `badplats` are public: {january}");

    series.export_rows(FEBRUARY, 21);
    series.run_job().await.assert_are(&[(JANUARY, "unchanged"), (FEBRUARY, "published")]);
}

#[tokio::test]
async fn a_month_that_is_exported_with_another_month_in_it_is_held() {
    let series = Series::with_published(&[JANUARY, FEBRUARY]).await;
    let january = table_of(JANUARY, 20);
    let (_header, january_rows) = january.split_once('\n').unwrap();

    series.export(FEBRUARY, &(table_of(FEBRUARY, 100) + january_rows));
    series.export(MARCH, &(table_of(MARCH, 100) + january_rows));

    let states = series.run_job().await;
    states.assert_are(&[(JANUARY, "unchanged"), (FEBRUARY, "held"), (MARCH, "held")]);
}

#[tokio::test]
async fn the_review_says_that_a_new_job_replaces_that_of_its_file() {
    let series = Series::without_job().await;
    let published_as = "senaste.csv";
    series.export_rows(JANUARY, 20);
    series.export_rows(FEBRUARY, 20);
    series.add_and_run_job(published_as, JANUARY).await;
    let clerk = Browser::sign_in(&series.node).await;

    let review =
        series.submit_job_form(&clerk, &[("from", FEBRUARY), ("file", published_as)]).await;

    assert_contains_all(&review, &["it will be fetched from the new source"]);
}

impl Series {
    /// Adds a job through the API, whose files are parts of one table.
    async fn try_add_job_with_table(&self, source: &str) {
        let job = json!({ "dataset": self.dataset, "file": EVERY_FILE, "from": source });
        send_json(&self.node, "POST", "/api/v1/jobs?part_of=year", &job).await;
    }

    async fn table_count(&self) -> usize {
        self.get_json("tables").await["tables"].as_array().unwrap().len()
    }
}

#[tokio::test]
async fn a_job_adds_each_month_to_its_table() {
    let series = Series::without_job().await;

    series.try_add_job_with_table("folder:unknown/m-*.csv").await;
    assert_eq!(series.table_count().await, 0, "a refused job creates no table");

    series.try_add_job_with_table("folder:ut/m-*.csv").await;
    assert_eq!(series.table_count().await, 1);

    series.run_job().await;
    for (month, total_rows) in [(JANUARY, 20), (FEBRUARY, 40), (MARCH, 60)] {
        series.export_rows(month, 20);
        series.run_job().await;
        assert_eq!(series.get_json("rows").await["total"], total_rows);
    }
}

#[tokio::test]
async fn an_old_export_that_is_saved_again_does_not_replace_the_newest() {
    let series = Series::without_job().await;
    let published_as = "m-01.csv";
    let newest = table_with_rows(21);
    series.export("lista_20250302.csv", &newest);
    series.add_job(published_as, "lista_*.csv").await.unwrap();

    series.export("lista_20250301.csv", &table_with_rows(20));
    series.run_job().await;
    assert_eq!(series.public_content(published_as).await.unwrap(), newest);

    // Without the newest export, the old one is held.
    series.delete_export("lista_20250302.csv");
    series.run_job().await;
    assert_eq!(series.public_content(published_as).await.unwrap(), newest);
    assert_eq!(held_editions(&series.node).await.len(), 1);
}
