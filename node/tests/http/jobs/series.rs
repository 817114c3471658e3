//! Jobs that publish every matching file of a folder.

use std::fs;
use std::path::PathBuf;

use dela_catalogue::language::Language;
use dela_core::jobs::{Jobs, Reason};
use dela_core::tasks::Tasks;
use dela_node::FullConfig;
use dela_protocol::api::{NodeProblem, PublishReport};
use dela_protocol::id::EntityId;
use dela_protocol::limits::DATASET_FILES_MAX;
use serde_json::{Value, from_value, json};
use tempfile::TempDir;

use super::{TIMEOUT, poll_until};
use crate::http::fixture::{Node, empty_node};
use crate::http::held::{held_editions, only_held_edition, sample_table};
use crate::http::many_files::add_copies;
use crate::http::requests::{assert_contains_all, request_as_operator};
use crate::http::share::Browser;
use crate::http::{get, send_as_operator};

mod later_rules;
mod rules;
mod submitters;

/// A dataset, and a folder with files such as `m-01.csv`.
struct Ledger {
    node: Node,
    folder: TempDir,
    tasks: Tasks,
    dataset: EntityId,
}

impl Ledger {
    async fn without_job() -> Self {
        let node = empty_node();
        let new = r#"{"title":[{"text":"Bad"}],"description":[{"text":"Besök."}]}"#;
        let PublishReport { id: dataset, .. } =
            send_as_operator(&node, "POST", "/api/v1/datasets", "application/json", new)
                .await
                .json();
        let mut ledger =
            Self { node, folder: TempDir::new().unwrap(), tasks: Tasks::default(), dataset };
        ledger.restart().await;
        ledger
    }

    /// Adds a job, whose first run finds the folder empty.
    async fn new() -> Self {
        let ledger = Self::without_job().await;
        ledger.add("*", "m-*.csv").await.unwrap();
        ledger.run().await;
        ledger
    }

    async fn with_two_months() -> Self {
        let ledger = Self::new().await;
        ledger.export(1, &sample_table(20, 1));
        ledger.export(2, &sample_table(20, 2));
        assert_eq!(ledger.run().await, ["published", "published"]);
        ledger
    }

    async fn restart(&mut self) {
        self.tasks.shut_down().await;
        self.tasks = Tasks::default();
        let mut config = FullConfig::default();
        config.base.data = self.node.dir.path().into();
        let settings = json!({ "settle_seconds": 0, "folders": { "ut": self.folder.path() } });
        config.jobs = from_value(settings).unwrap();
        let Node { index, publisher, .. } = &self.node;
        let jobs = Jobs::start(
            config.job_access().unwrap(),
            index.clone(),
            publisher.clone(),
            &self.tasks,
        );
        self.node.use_jobs(jobs.unwrap());
    }

    fn jobs(&self) -> Jobs {
        self.node.app.jobs().unwrap()
    }

    fn id(&self) -> String {
        self.jobs().list().jobs.remove(0).id
    }

    /// Adds a job for the files that match `pattern`. With `*` as `file`, each is published under
    /// its own name; otherwise the newest is published as `file`.
    async fn add(&self, file: &str, pattern: &str) -> Result<String, Reason> {
        let from = format!("folder:ut/{pattern}");
        let job =
            json!({ "dataset": "", "file": file, "from": from, "every_minutes": 7 * 24 * 60 });
        let added = self.jobs().add(from_value(job).unwrap(), self.dataset, false).await;
        added.map(|job| job.id).map_err(|error| error.reason)
    }

    fn path(&self, month: usize) -> PathBuf {
        self.folder.path().join(format!("m-{month:02}.csv"))
    }

    fn export(&self, month: usize, content: &str) {
        fs::write(self.path(month), content).unwrap();
    }

    fn states(&self) -> Vec<String> {
        self.jobs().get(&self.id()).unwrap().files.into_iter().map(|file| file.state).collect()
    }

    /// Runs the job, and returns the states of its files.
    async fn run(&self) -> Vec<String> {
        self.jobs().run_now(&self.id(), TIMEOUT).await.unwrap();
        self.states()
    }

    /// Changes the job, and returns the states after the run that this schedules.
    async fn change(&self, change: Value) -> Vec<String> {
        let runs = || self.jobs().log(&self.id()).unwrap().runs.len();
        let before = runs();
        self.jobs().change(&self.id(), from_value(change).unwrap()).unwrap();
        poll_until(|| runs() > before).await;
        self.states()
    }

    async fn public(&self, month: usize) -> Option<String> {
        let path = format!("/dataset/{}/file/m-{month:02}.csv", self.dataset);
        let response = get(&self.node, &path).await;
        response.status.is_success().then(|| response.text())
    }

    async fn send(&self, method: &str, query: &str, body: &str) {
        let path = format!("/api/v1/datasets/{}/files?{query}", self.dataset);
        let response = send_as_operator(&self.node, method, &path, "text/csv", body).await;
        assert!(response.status.is_success(), "{}", response.text());
    }

    /// Accepts the held edition, and returns the reasons why it was held.
    async fn accept(&self) -> String {
        let reasons = held_editions(&self.node).await[0]["findings"].to_string();
        let (held, _) = only_held_edition(&self.node).await;
        let response =
            request_as_operator(&self.node, "POST", &format!("{held}/accept?anyway=true")).await;
        assert_eq!(response.status, 200);
        reasons
    }

    fn problems(&self) -> Vec<NodeProblem> {
        let problems = self.node.app.reporter().problems(Language::English).unwrap().list;
        problems.into_iter().filter(|problem| problem.kind == "job").collect()
    }

    fn only_problem(&self) -> String {
        let [problem] = self.problems().try_into().unwrap();
        format!("{} {}", problem.cause, problem.remedy)
    }
}

#[tokio::test]
async fn a_month_that_a_person_has_renamed_is_not_published_twice() {
    let ledger = Ledger::with_two_months().await;
    let content = ledger.public(1).await.unwrap();
    let name = ledger.path(1).file_name().unwrap().to_string_lossy().into_owned();
    ledger.send("POST", &format!("name=januari.csv&replaces={name}"), &content).await;

    assert_eq!(ledger.run().await, ["unchanged", "unchanged"]);
    let files = ledger.jobs().folder_files(ledger.dataset);
    assert!(files.len() == 2 && files.contains(&"januari.csv".to_owned()), "{files:?}");
}

#[tokio::test]
async fn each_month_has_its_own_editions_and_outlasts_its_source() {
    let mut ledger = Ledger::with_two_months().await;
    ledger.restart().await;
    ledger.export(1, &sample_table(21, 1));
    ledger.export(3, &sample_table(20, 3));
    // A file that is still being written matches the wider pattern, but is ignored.
    fs::write(ledger.path(4).with_extension("csv.part"), "id;bad").unwrap();
    let states = ledger.change(json!({ "from": "folder:ut/m-*" })).await;
    assert_eq!(states, ["published", "unchanged", "published"]);

    (1..=3).for_each(|month| fs::remove_file(ledger.path(month)).unwrap());
    assert!(ledger.run().await.is_empty());
    assert_eq!(ledger.public(1).await, Some(sample_table(21, 1)));
    assert_eq!(ledger.public(2).await, Some(sample_table(20, 2)));
    assert_eq!(ledger.problems(), []);
}

#[tokio::test]
async fn a_held_or_broken_file_is_a_problem_and_stops_no_other() {
    let ledger = Ledger::with_two_months().await;
    // January loses most of its rows, and March is a link that leads out of the folder.
    ledger.export(1, &sample_table(2, 1));
    let outside = tempfile::NamedTempFile::new().unwrap();
    std::os::unix::fs::symlink(outside.path(), ledger.path(3)).unwrap();
    ledger.export(4, &sample_table(20, 4));
    assert_eq!(ledger.run().await, ["held", "unchanged", "failed", "published"]);
    assert_contains_all(&ledger.only_problem(), &["m-03.csv", "may not read"]);
    drop(outside);
    assert_eq!(ledger.run().await, ["held", "unchanged", "failed", "unchanged"]);

    fs::remove_file(ledger.path(3)).unwrap();
    ledger.run().await;
    request_as_operator(&ledger.node, "DELETE", &only_held_edition(&ledger.node).await.0).await;
    assert_contains_all(&ledger.only_problem(), &["m-01.csv", "was discarded"]);
    fs::remove_dir_all(&ledger.folder).unwrap();
    ledger.run().await;
    assert_contains_all(&ledger.only_problem(), &["m-*.csv"]);
}

#[tokio::test]
async fn no_file_is_added_while_the_first_waits_for_review() {
    let ledger = Ledger::new().await;
    assert_contains_all(&ledger.only_problem(), &["matches the pattern"]);
    ledger.export(2, &sample_table(20, 2).replace("Strand 7", "19121212-1212"));
    ledger.export(3, &sample_table(20, 3));
    assert_eq!(ledger.run().await, ["held", "new"]);
    ledger.export(1, &sample_table(20, 1));
    ledger.export(2, &sample_table(21, 2).replace("Strand 7", "19121212-1212"));
    assert_eq!(ledger.run().await, ["new", "held", "new"]);
    ledger.accept().await;
    assert_eq!(ledger.states(), ["new", "published", "new"]);
    assert_eq!(ledger.run().await, ["published", "unchanged", "published"]);
}

#[tokio::test]
async fn a_correction_and_an_upload_outlast_the_job() {
    let ledger = Ledger::with_two_months().await;
    ledger.send("POST", "name=m-01.csv", &sample_table(20, 7)).await;
    ledger.send("POST", "name=m-03.csv", &sample_table(20, 8)).await;
    assert_eq!(ledger.run().await, ["unchanged", "unchanged"]);
    ledger.export(1, &sample_table(21, 1));
    ledger.export(3, &sample_table(20, 3));
    assert_eq!(ledger.run().await, ["held", "unchanged", "held"]);

    ledger.jobs().remove(&ledger.id()).unwrap();
    ledger.add("*", "m-*.csv").await.unwrap();
    assert_eq!(ledger.run().await, ["held", "unchanged", "held"]);
    assert_eq!(ledger.public(1).await, Some(sample_table(20, 7)));
    assert_eq!(ledger.public(3).await, Some(sample_table(20, 8)));
}

#[tokio::test]
async fn a_removed_file_returns_under_no_name_without_a_review() {
    let ledger = Ledger::with_two_months().await;
    ledger.send("DELETE", "name=m-01.csv", "").await;
    ledger.export(3, &sample_table(20, 3));
    assert_eq!(ledger.run().await, ["removed", "unchanged", "published"]);
    assert_contains_all(&ledger.only_problem(), &["m-01.csv", "still in the folder"]);

    // The removed bytes return as April.
    fs::rename(ledger.path(1), ledger.path(4)).unwrap();
    assert_eq!(ledger.run().await, ["unchanged", "unchanged", "held"]);
    assert_eq!(ledger.problems(), []);

    // New bytes under the removed name wait until a person resumes the job, and are then held.
    ledger.export(1, &sample_table(21, 1));
    assert_eq!(ledger.run().await[0], "removed");
    assert_eq!(ledger.change(json!({ "is_paused": false })).await[0], "held");
    assert_eq!(ledger.public(1).await, None);
}

#[tokio::test]
async fn the_month_after_a_removal_of_personal_data_is_reviewed() {
    let ledger = Ledger::with_two_months().await;
    ledger.send("DELETE", "name=m-02.csv&personal_data=true", "").await;
    fs::remove_file(ledger.path(2)).unwrap();
    ledger.export(3, &sample_table(20, 3));
    assert_eq!(ledger.run().await, ["unchanged", "held"]);
    assert_contains_all(&ledger.accept().await, &["personal data"]);
    ledger.export(4, &sample_table(20, 4));
    assert_eq!(ledger.run().await, ["unchanged", "unchanged", "published"]);
}

#[tokio::test]
async fn the_month_after_a_restore_needs_one_approval() {
    let mut ledger = Ledger::with_two_months().await;
    // This marks the data folder as restored from a backup, which pauses the job.
    dela_os::data_folder::went_back::set(ledger.node.dir.path(), None).unwrap();
    ledger.restart().await;
    ledger.export(3, &sample_table(20, 3));
    assert_eq!(ledger.run().await.len(), 2);
    let states = ledger.change(json!({ "is_paused": false })).await;
    assert_eq!(states, ["unchanged", "unchanged", "published"]);
    ledger.export(4, &sample_table(20, 4));
    assert_eq!(ledger.run().await[3], "published");
    assert_eq!(ledger.problems(), []);
}

#[tokio::test]
async fn a_correction_that_replaces_a_month_is_followed_and_the_original_stays_out() {
    let ledger = Ledger::with_two_months().await;
    let correction = ledger.folder.path().join("m-02-ny.csv");
    fs::write(&correction, sample_table(21, 2)).unwrap();
    assert!(ledger.run().await.contains(&"held".to_owned()));
    let (held, _) = only_held_edition(&ledger.node).await;
    let accepted =
        request_as_operator(&ledger.node, "POST", &format!("{held}/accept?replaces=m-02.csv"))
            .await;
    assert_eq!(accepted.status, 200, "{}", accepted.text());

    assert_eq!(ledger.run().await, ["unchanged"; 3]);
    assert_eq!(ledger.public(2).await, Some(sample_table(21, 2)));
    fs::write(&correction, sample_table(22, 2)).unwrap();
    ledger.run().await;
    assert_eq!(ledger.public(2).await, Some(sample_table(22, 2)));
    assert_eq!(ledger.problems(), []);
}

#[tokio::test]
async fn a_confirmed_table_takes_a_known_heading_and_another_layout_but_no_other_type() {
    let ledger = Ledger::without_job().await;
    let month = |number: usize, top: &str| {
        let rows =
            (1..=28).map(|day| format!("2025-{number:02}-{day:02};Firma {day};{}\n", 90 + day));
        top.to_owned() + &rows.collect::<String>()
    };
    let api = |rest: &str| format!("/api/v1/datasets/{}/{rest}", ledger.dataset);
    ledger.export(1, &month(1, "Datum;Namn;Belopp\n"));
    ledger.add("*", "m-*.csv").await.unwrap();
    ledger.run().await;
    let table = json!({ "add": ["m-*.csv"] }).to_string();
    send_as_operator(&ledger.node, "PATCH", &api("tables"), "application/json", &table).await;
    let schema = get(&ledger.node, &api("schema?_file=m-01.csv")).await.text();
    send_as_operator(
        &ledger.node,
        "PUT",
        &api("schema?_file=m-01.csv"),
        "application/json",
        &schema,
    )
    .await;

    // February renames a column, and the review records the new heading.
    ledger.export(2, &month(2, "Datum;Namn;Netto\n"));
    assert_eq!(ledger.run().await[1], "held");
    let change = json!({ "rules": [], "renamed_columns": { "Belopp": "Netto" } }).to_string();
    let query = dela_http::url::query([("redact", change.as_str())]);
    let (held, _) = only_held_edition(&ledger.node).await;
    assert_eq!(
        request_as_operator(&ledger.node, "POST", &format!("{held}/accept?{query}")).await.status,
        200
    );

    // March has the old heading, April another delimiter, and May has text among its amounts.
    ledger.export(3, &month(3, "Datum;Namn;Belopp\n"));
    ledger.export(4, &month(4, "DATUM;Namn;Netto\n").replace(';', ","));
    ledger.export(5, &month(5, "Datum;Namn;Netto\n").replace(";1", ";cirka 1"));
    assert_eq!(ledger.run().await[2..], ["published", "published", "held"]);
    let sum = get(&ledger.node, &api("rows?Belopp__sum")).await.json::<Value>();
    // Four months are public, and each has 28 × 90 + (1 + … + 28).
    assert_eq!(sum["rows"][0]["Belopp__sum"], 4 * (90 * 28 + 406));
}

#[tokio::test]
async fn a_full_dataset_is_one_problem_and_its_files_are_still_updated() {
    let ledger = Ledger::with_two_months().await;
    ledger.send("POST", "name=annan.csv", "kod;namn\n1;Åby\n").await;
    // Indexing so many files would take most of the test's time.
    ledger.node.world().stop_notifying_indexer();
    // With its three files, the dataset then has room for one more.
    add_copies(&ledger.node, ledger.dataset, DATASET_FILES_MAX - 4).await;
    for month in 2..=5_u8 {
        ledger.export(month.into(), &sample_table(21, month.into()));
    }
    assert_eq!(ledger.run().await, ["unchanged", "published", "published", "failed", "failed"]);
    assert_contains_all(&ledger.only_problem(), &["m-*.csv", "no room for more files"]);
}

#[tokio::test]
async fn a_file_has_one_job() {
    let ledger = Ledger::with_two_months().await;
    assert_eq!(ledger.add("*", "m-*.csv").await, Err(Reason::Exists));
    assert_eq!(ledger.add("m-01.csv", "annan.csv").await, Err(Reason::Exists));
    let overlapping = ledger.add("*", "*-01.csv").await.unwrap();
    let job = ledger.jobs().run_now(&overlapping, TIMEOUT).await.unwrap();
    assert_eq!(Reason::of_run(&job.last_run.unwrap()), Some(Reason::Exists));
}

/// Submits the form for a new job, and returns the review of its first file.
async fn review_first_run(browser: &Browser<'_>, form: &[(&str, &str)]) -> String {
    let started = browser.post("/share/jobs/new?lang=en", form).await;
    let mut progress = browser.follow(&started).await;
    // The progress page redirects once the fetch has ended.
    while progress.status == 200 {
        progress = browser.follow(&started).await;
    }
    browser.follow(&progress).await.text()
}

#[tokio::test]
async fn a_clerk_reviews_the_newest_file_and_the_others_follow() {
    let ledger = Ledger::without_job().await;
    ledger.send("POST", "name=annan.csv", &sample_table(2, 0)).await;
    ledger.export(1, &sample_table(20, 1));
    ledger.export(2, &sample_table(20, 2));
    let browser = Browser::sign_in(&ledger.node).await;
    assert_contains_all(
        &browser.get("/share/jobs/new?lang=en").await.text(),
        &["Publish all of them"],
    );
    let dataset = ledger.dataset.to_string();
    let form =
        [("dataset", &*dataset), ("source", "folder:ut"), ("from", "m-*.csv"), ("files", "all")];
    assert_contains_all(
        &review_first_run(&browser, &form).await,
        &["m-02.csv", "all other matching files"],
    );
    assert_eq!(ledger.public(1).await, None);

    browser.post("/share/files/share?lang=en", &[("dataset", &dataset)]).await;
    poll_until(|| !ledger.states().is_empty()).await;
    let page = browser.get(&format!("/share/jobs?id={}&lang=en", ledger.id())).await.text();
    assert_contains_all(&page, &["m-01.csv: Published", "m-02.csv: Unchanged"]);
}

#[tokio::test]
async fn an_export_that_has_stopped_is_a_problem_until_it_is_written_again() {
    for file in ["*", "senaste.csv"] {
        let ledger = Ledger::without_job().await;
        ledger.export(1, &sample_table(20, 1));
        let written = std::time::UNIX_EPOCH + std::time::Duration::from_secs(1_700_000_000);
        fs::File::open(ledger.path(1)).unwrap().set_modified(written).unwrap();
        ledger.add(file, "m-*.csv").await.unwrap();
        ledger.run().await;
        assert_contains_all(&ledger.only_problem(), &["No new export", "since 2023-11-14"]);
        ledger.export(1, &sample_table(20, 1));
        ledger.run().await;
        assert_eq!(ledger.problems(), []);
    }
}

#[tokio::test]
async fn the_job_for_the_next_year_waits_for_its_first_export_and_answers_for_the_last() {
    let ledger = Ledger::without_job().await;
    let export = ledger.folder.path().join("2023-11.csv");
    fs::write(&export, sample_table(20, 1)).unwrap();
    let run = async |pattern| {
        let id = ledger.add("*", pattern).await.unwrap();
        ledger.jobs().run_now(&id, TIMEOUT).await.unwrap()
    };
    let earlier = run("2023-*.csv").await;
    let later = run("2024-*.csv").await;
    assert_eq!((earlier.changed_at.is_some(), later.changed_at), (true, None));
    assert_eq!(ledger.problems(), []);

    let written = std::time::UNIX_EPOCH + std::time::Duration::from_secs(1_700_000_000);
    fs::File::open(export).unwrap().set_modified(written).unwrap();
    ledger.jobs().remove(&earlier.id).unwrap();
    run("2023-*.csv").await;
    let problems = ledger.problems().into_iter();
    let [stopped] = &problems.filter(|it| it.cause.contains("No new")).collect::<Vec<_>>()[..]
    else {
        panic!("{:?}", ledger.problems())
    };
    assert_contains_all(&stopped.cause, &["2024-*.csv", "since 2023-11-14"]);
}

#[tokio::test]
async fn a_job_shows_when_new_data_last_arrived() {
    let ledger = Ledger::with_two_months().await;
    let changed_at = || ledger.jobs().get(&ledger.id()).unwrap().changed_at.unwrap();
    let first = changed_at();
    ledger.export(2, &sample_table(20, 2));
    ledger.run().await;
    assert_eq!(changed_at(), first, "the same rows are no new data");

    ledger.export(3, &sample_table(20, 3).replace('\n', ";x\n"));
    assert_eq!(ledger.run().await[2], "held");
    let held = changed_at();
    ledger.run().await;
    assert!(first < held && held == changed_at());
    let page = Browser::sign_in(&ledger.node).await.get("/share/jobs?lang=en").await.text();
    assert_contains_all(&page, &["New data last arrived"]);
}

#[tokio::test]
async fn a_new_month_must_follow_the_contract_and_gets_the_schema_of_the_last() {
    let ledger = Ledger::with_two_months().await;
    let path = |month| format!("/api/v1/datasets/{}/schema?_file=m-0{month}.csv", ledger.dataset);
    let mut schema: Value = get(&ledger.node, &path(2)).await.json();
    schema["fields"][2]["dela:unit"] = json!("tusental");
    assert_eq!(
        send_as_operator(&ledger.node, "PUT", &path(2), "application/json", &schema.to_string())
            .await
            .status,
        200
    );

    // March has in turn a new column, far larger numbers, February's rows and too few rows.
    for (content, rule) in [
        (sample_table(20, 3).replace('\n', ";x\n"), "new-columns"),
        (sample_table(20, 300_000), "magnitudes"),
        (sample_table(21, 2), "repeats"),
        (sample_table(4, 3), "rows"),
    ] {
        ledger.export(3, &content);
        assert_eq!(ledger.run().await[2], "held", "{rule}");
        assert_eq!(held_editions(&ledger.node).await[0]["broken_rules"], json!([rule]));
    }
    ledger.export(3, &sample_table(10, 3));
    assert_eq!(ledger.run().await[2], "published");
    assert!(get(&ledger.node, &path(3)).await.text().contains("tusental"));
}

#[tokio::test]
async fn every_month_is_redacted_by_the_rules_for_every_file() {
    let ledger = Ledger::new().await;
    let path = format!("/api/v1/datasets/{}/redaction?name=*&future=true", ledger.dataset);
    let rules = r#"{"rules": [{"action": "drop-columns", "columns": ["badplats"]}]}"#;
    assert_eq!(
        send_as_operator(&ledger.node, "PATCH", &path, "application/json", rules).await.status,
        200
    );
    ledger.export(1, &sample_table(20, 1));
    ledger.export(2, &sample_table(20, 2));
    ledger.export(3, &sample_table(20, 3).replace("badplats", "plats"));
    assert_eq!(ledger.run().await, ["published", "published", "held"]);
    assert!(!ledger.public(2).await.unwrap().contains("Strand"));
    assert_eq!(ledger.run().await, ["unchanged", "unchanged", "held"]);
}

#[tokio::test]
async fn a_rule_for_any_month_reaches_the_next_and_one_for_every_file_reaches_all() {
    let ledger = Ledger::with_two_months().await;
    let drop_row = async |name: &str, id: &str| {
        let path = format!("/api/v1/datasets/{}/redaction?name={name}", ledger.dataset);
        let rules = json!({"rules": [{"action": "drop-rows", "filter": {"id": id}}]}).to_string();
        assert_eq!(
            send_as_operator(&ledger.node, "PATCH", &path, "application/json", &rules).await.status,
            200
        );
    };
    let rows = async |month| ledger.public(month).await.unwrap().lines().count() - 1;
    drop_row("m-02.csv", "2").await;
    drop_row("m-01.csv", "1").await;
    ledger.export(3, &sample_table(20, 3));
    assert_eq!(ledger.run().await, ["unchanged", "unchanged", "published"]);
    drop_row("*", "3").await;
    ledger.export(4, &sample_table(20, 1));
    assert_eq!(ledger.run().await, ["unchanged", "unchanged", "unchanged", "held"], "a copy");
    // Each month had 20 rows. March has both earlier rules, and all have the last.
    assert_eq!([rows(1).await, rows(2).await, rows(3).await], [18, 18, 17]);
}

#[tokio::test]
async fn a_column_that_is_left_out_of_every_file_holds_none() {
    let ledger = Ledger::with_two_months().await;
    let path = format!("/api/v1/datasets/{}/redaction?name=*", ledger.dataset);
    let rules = r#"{"rules": [{"action": "drop-columns", "columns": ["badplats"]}]}"#;
    assert_eq!(
        send_as_operator(&ledger.node, "PATCH", &path, "application/json", rules).await.status,
        200
    );
    assert!(!ledger.public(1).await.unwrap().contains("Strand"));
    ledger.export(2, &sample_table(21, 2));
    assert_eq!(ledger.run().await, ["unchanged", "published"]);
}

#[tokio::test]
async fn a_month_that_is_exported_with_another_month_in_it_is_held() {
    let ledger = Ledger::with_two_months().await;
    let january = sample_table(20, 1);
    for month in [2, 3] {
        ledger.export(
            month,
            &(sample_table(100, month as u64) + january.split_once('\n').unwrap().1),
        );
    }
    assert_eq!(ledger.run().await, ["unchanged", "held", "held"]);
}

#[tokio::test]
async fn the_review_says_that_a_new_job_replaces_that_of_its_file() {
    let ledger = Ledger::without_job().await;
    ledger.export(1, &sample_table(20, 1));
    ledger.export(2, &sample_table(20, 2));
    ledger.add("senaste.csv", "m-01.csv").await.unwrap();
    ledger.run().await;
    let browser = Browser::sign_in(&ledger.node).await;
    let dataset = ledger.dataset.to_string();
    let form = [
        ("dataset", &*dataset),
        ("source", "folder:ut"),
        ("from", "m-02.csv"),
        ("file", "senaste.csv"),
    ];
    let review = review_first_run(&browser, &form).await;
    assert_contains_all(&review, &["it will be fetched from the new source"]);
}

#[tokio::test]
async fn a_job_adds_each_month_to_its_table() {
    let ledger = Ledger::without_job().await;
    let dataset = format!("/api/v1/datasets/{}", ledger.dataset);
    for (folder, tables) in [("unknown", 0), ("ut", 1)] {
        let from = format!("folder:{folder}/m-*.csv");
        let job = json!({ "dataset": ledger.dataset, "file": "*", "from": from }).to_string();
        send_as_operator(
            &ledger.node,
            "POST",
            "/api/v1/jobs?part_of=year",
            "application/json",
            &job,
        )
        .await;
        let listed: Value = get(&ledger.node, &format!("{dataset}/tables")).await.json();
        assert_eq!(listed["tables"].as_array().unwrap().len(), tables, "{folder}");
    }

    ledger.run().await;
    for month in 1..=3 {
        ledger.export(month, &sample_table(20, month as u64));
        ledger.run().await;
        let rows: Value = get(&ledger.node, &format!("{dataset}/rows")).await.json();
        assert_eq!(rows["total"], 20 * month);
    }
}

#[tokio::test]
async fn an_old_export_that_is_saved_again_does_not_replace_the_newest() {
    let ledger = Ledger::without_job().await;
    let export = |name: &str, rows| {
        fs::write(ledger.folder.path().join(name), sample_table(rows, 0)).unwrap()
    };
    export("lista_20250302.csv", 21);
    ledger.add("m-01.csv", "lista_*.csv").await.unwrap();
    export("lista_20250301.csv", 20);
    ledger.run().await;
    assert_eq!(ledger.public(1).await, Some(sample_table(21, 0)));

    // Nor does it when the newest is deleted.
    fs::remove_file(ledger.folder.path().join("lista_20250302.csv")).unwrap();
    ledger.run().await;
    assert_eq!(ledger.public(1).await, Some(sample_table(21, 0)));
    only_held_edition(&ledger.node).await;
}
