//! Whole runs of a job: which files it publishes, holds and leaves alone.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use dela_catalogue::language::Language;
use dela_core::jobs::{Jobs, without_parameters};
use dela_core::tasks::Tasks;
use dela_node::FullConfig;
use dela_protocol::api::{Job, JobRun, NodeProblem, PublishReport};
use dela_protocol::id::EntityId;
use serde_json::{Value, from_value, json};

use super::fixture::{Node, empty_node};
use super::held::{held_editions, only_held_edition, sample_table};
use super::requests::{
    assert_contains_all, expect_json, file_id, put_csv, request_as_operator, try_put_csv,
};
use super::share::Browser;
use super::site::Site;
use super::{Answer, get, send_as_operator};

mod apis;
mod contracts;
mod freshness;
mod notifications;
mod redaction;
mod renaming;
mod replacing;
mod restores;
mod searching;
mod series;

/// Only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(300);

/// The name under which a [`FileJob`] publishes its source.
const JOB_FILE: &str = "natt.csv";

/// The path on the mock site from which a [`FileJob`] fetches.
const SOURCE_PATH: &str = "/export";

/// Returns a table with the columns `id`, `badplats` and `besok`.
fn table_with_rows(rows: u64) -> String {
    sample_table(rows, 0)
}

/// Like [`table_with_rows`], with other values in the column `besok`.
fn corrected_table_with_rows(rows: u64) -> String {
    sample_table(rows, 1)
}

/// Like [`corrected_table_with_rows`], with a third set of values.
fn twice_corrected_table_with_rows(rows: u64) -> String {
    sample_table(rows, 2)
}

/// A yearly job that fetches one file from a mock site, with its node.
struct FileJob {
    node: Node,
    site: Site,
    tasks: Tasks,
    jobs: Jobs,
    dataset: EntityId,
    id: String,
}

/// The result of one run of a [`FileJob`].
#[derive(Debug)]
struct Run {
    state: String,
    log_entry: JobRun,
}

impl Run {
    #[track_caller]
    fn assert_published(&self) {
        assert_eq!(self.state, "published", "{self:?}");
    }

    #[track_caller]
    fn assert_unchanged(&self) {
        assert_eq!(self.state, "unchanged", "{self:?}");
    }

    #[track_caller]
    fn assert_held(&self) {
        assert_eq!(self.state, "held", "{self:?}");
    }

    /// Asserts that the run failed for this reason, and that the log has a message and a hint.
    #[track_caller]
    fn assert_failed_with_reason(&self, reason: &str) {
        assert_eq!(self.log_entry.outcome, "failed", "{self:?}");
        assert_eq!(self.log_entry.reason.as_deref(), Some(reason), "{self:?}");
        assert!(self.log_entry.message.is_some(), "{self:?}");
        assert!(self.log_entry.hint.is_some(), "{self:?}");
    }
}

/// Returns the settings of a node whose jobs may fetch from loopback.
fn config_of(node: &Node) -> FullConfig {
    let mut config = FullConfig::default();
    config.base.data = node.dir.path().into();
    config.base.link_networks = vec!["127.0.0.1".to_owned()];
    config
}

fn start_jobs(node: &Node, config: &FullConfig, tasks: &Tasks) -> Jobs {
    let access = config.job_access().unwrap();
    Jobs::start(access, node.index.clone(), node.publisher.clone(), tasks).unwrap()
}

async fn send_json(node: &Node, method: &str, path: &str, body: &Value) -> Answer {
    send_as_operator(node, method, path, "application/json", &body.to_string()).await
}

async fn create_dataset(node: &Node) -> EntityId {
    let form = json!({"title": [{"text": "Bad"}], "description": [{"text": "Besök."}]});
    send_json(node, "POST", "/api/v1/datasets", &form).await.json::<PublishReport>().id
}

/// Sends a decision about the only held edition. `action` follows the edition's path.
async fn decide_on_held_edition(node: &Node, method: &str, action: &str) -> Answer {
    let (path, _) = only_held_edition(node).await;
    request_as_operator(node, method, &format!("{path}{action}")).await
}

/// Accepts the only held edition in spite of its findings, and returns them.
async fn force_accept_held_edition(node: &Node) -> String {
    let findings = held_editions(node).await[0]["findings"].to_string();
    expect_json(&decide_on_held_edition(node, "POST", "/accept?anyway=true").await);
    findings
}

async fn discard_held_edition(node: &Node) {
    assert_eq!(decide_on_held_edition(node, "DELETE", "").await.status, 200);
}

/// Returns the rule of the first finding of the only held edition.
async fn rule_of_held_edition(node: &Node) -> String {
    only_held_edition(node).await.1
}

fn mark_as_restored_from_backup(node: &Node) {
    dela_os::data_folder::went_back::set(node.dir.path(), None).unwrap();
}

#[track_caller]
fn assert_contains_none(text: &str, unwanted: &[&str]) {
    for part in unwanted {
        assert!(!text.contains(part), "{part} is in {text}");
    }
}

async fn poll_until(is_done: impl Fn() -> bool) {
    let mut ticks = tokio::time::interval(Duration::from_millis(10));
    let polling = async {
        while !is_done() {
            ticks.tick().await;
        }
    };
    tokio::time::timeout(TIMEOUT, polling).await.unwrap();
}

impl FileJob {
    /// Returns a job whose first run has published `table_with_rows(rows)`.
    async fn with_published_rows(rows: u64) -> Self {
        let node = empty_node();
        let site = Site::start();
        let tasks = Tasks::default();
        let jobs = start_jobs(&node, &config_of(&node), &tasks);
        let dataset = create_dataset(&node).await;

        let definition = json!({
            "dataset": "",
            "file": JOB_FILE,
            "from": site.address(SOURCE_PATH),
            "every_minutes": 365 * 24 * 60,
        });
        let added = jobs.add(from_value(definition).unwrap(), dataset, true).await.unwrap();
        assert_eq!(added.state, "new");

        let job = Self { node, site, tasks, jobs, dataset, id: added.id };
        job.run_with_source(&table_with_rows(rows)).await.assert_published();
        job
    }

    fn serve_source(&self, content: &str) {
        self.site.serve(SOURCE_PATH, "text/csv", content);
    }

    /// Makes the source respond with this status, these header lines and this body.
    fn serve_response(&self, status: u16, headers: &[&str], body: &str) {
        let length = format!("Content-Length: {}", body.len());
        let headers = [&["Connection: close", &length], headers].concat().join("\r\n");
        self.site.raw(
            SOURCE_PATH,
            format!("HTTP/1.1 {status} X\r\n{headers}\r\n\r\n{body}"),
            false,
        );
    }

    /// Makes the source close the connection before the body has its stated length.
    fn serve_truncated_response(&self, status: u16) {
        let body = corrected_table_with_rows(20);
        let response = format!("HTTP/1.1 {status} X\r\nContent-Length: 999\r\n\r\n{body}");
        self.site.raw(SOURCE_PATH, response, false);
    }

    fn serve_response_that_never_ends(&self) {
        self.site.raw(SOURCE_PATH, "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", true);
    }

    /// Returns the number of requests for the source, without that of the first run.
    fn fetches_since_first_run(&self) -> usize {
        self.site.asked(SOURCE_PATH) - 1
    }

    /// Runs the job at a person's request.
    async fn run_on_request(&self) -> Run {
        let job = self.jobs.run_now(&self.id, TIMEOUT).await.unwrap();
        Run { state: job.state, log_entry: job.last_run.unwrap() }
    }

    /// Changes the source, and runs the job at a person's request.
    async fn run_with_source(&self, content: &str) -> Run {
        self.serve_source(content);
        self.run_on_request().await
    }

    async fn wait_for_scheduled_run(&self) -> Run {
        let runs_before = self.logged_runs().len();
        poll_until(|| self.logged_runs().len() > runs_before).await;

        let log_entry = self.logged_runs().remove(0);
        Run { state: log_entry.outcome.clone(), log_entry }
    }

    /// Returns the runs in the log, newest first.
    fn logged_runs(&self) -> Vec<JobRun> {
        self.jobs.log(&self.id).unwrap().runs
    }

    fn status(&self) -> Job {
        self.jobs.get(&self.id).unwrap()
    }

    fn time_until_next_run(&self) -> Duration {
        let status = self.status();
        status.next_at.unwrap().since(status.last_run.unwrap().ended_at)
    }

    fn change(&self, change: Value) {
        self.jobs.change(&self.id, from_value(change).unwrap()).unwrap();
    }

    fn pause(&self) {
        self.change(json!({ "is_paused": true }));
    }

    fn resume(&self) {
        self.change(json!({ "is_paused": false }));
    }

    /// Points the job at another path of the mock site, which schedules a run.
    fn change_source_path(&self, path: &str) {
        self.change(json!({ "from": self.site.address(path) }));
    }

    fn state_file(&self) -> PathBuf {
        self.node.dir.path().join("jobs").join(&self.id)
    }

    fn dataset_state_file(&self) -> PathBuf {
        self.node.dir.path().join(format!("datasets/{}", self.dataset))
    }

    async fn restart_with(&mut self, config: &FullConfig) {
        self.tasks.shut_down().await;
        self.tasks = Tasks::default();
        self.jobs = start_jobs(&self.node, config, &self.tasks);
    }

    /// Restarts the service with the job overdue, as after a long stop.
    async fn restart_overdue(&mut self) {
        self.tasks.shut_down().await;
        let mut stored: Value =
            dela_os::state_file::read(&self.state_file(), "dela job 1").unwrap();
        stored["next_at"] = stored["runs"][0]["started_at"].clone();
        dela_os::state_file::write(&self.state_file(), "dela job 1", &stored).unwrap();

        self.tasks = Tasks::default();
        self.jobs = start_jobs(&self.node, &config_of(&self.node), &self.tasks);
    }

    fn show_in_web_ui(&mut self) {
        self.node.use_jobs(self.jobs.clone());
    }

    /// Returns the API path of the dataset, followed by `rest`.
    fn api_path(&self, rest: &str) -> String {
        format!("/api/v1/datasets/{}{rest}", self.dataset)
    }

    /// Sends a request about the dataset that must succeed.
    async fn send(&self, method: &str, rest: &str, body: &str) {
        let answer =
            send_as_operator(&self.node, method, &self.api_path(rest), "text/csv", body).await;
        assert!(answer.status.is_success(), "{}", answer.text());
    }

    /// Uploads an edition of the job's file through the API, which must publish it.
    async fn upload_by_hand(&self, content: &str) {
        self.upload_named(JOB_FILE, content).await;
    }

    async fn upload_named(&self, name: &str, content: &str) {
        put_csv(&self.node, &self.dataset, name, content).await;
    }

    /// Uploads an edition that gives the job's file a new name.
    async fn upload_under_new_name(&self, name: &str, content: &str) {
        self.upload_named(&format!("{name}&replaces={JOB_FILE}"), content).await;
    }

    /// Uploads an edition of the job's file through the API, with messages in English.
    async fn try_upload(&self, content: &str) -> Answer {
        self.try_upload_with(&format!("name={JOB_FILE}"), content).await
    }

    async fn try_upload_with(&self, query: &str, content: &str) -> Answer {
        try_put_csv(&self.node, &self.dataset, &format!("language=en&{query}"), content).await
    }

    async fn remove_file(&self, name: &str) {
        self.send("DELETE", &format!("/files?name={name}&trash=false"), "").await;
    }

    async fn remove_file_for_personal_data(&self, name: &str) {
        self.remove_file(&format!("{name}&personal_data=true")).await;
    }

    async fn remove_edition(&self, edition: &impl std::fmt::Display) {
        self.remove_file(&format!("{JOB_FILE}&edition={edition}")).await;
    }

    async fn withdraw_dataset(&self) {
        self.send("DELETE", "?reason=Fel", "").await;
    }

    /// Accepts the only held edition, whose findings must not need force.
    async fn accept_held_edition(&self) {
        expect_json(&decide_on_held_edition(&self.node, "POST", "/accept").await);
    }

    /// Accepts the only held edition in spite of its findings, and returns them.
    async fn force_accept_held_edition(&self) -> String {
        force_accept_held_edition(&self.node).await
    }

    async fn held_edition_count(&self) -> usize {
        held_editions(&self.node).await.len()
    }

    /// Returns the public edition of the job's file.
    async fn public_content(&self) -> String {
        self.download(JOB_FILE).await.text()
    }

    async fn download(&self, name: &str) -> Answer {
        get(&self.node, &format!("/dataset/{}/file/{name}", self.dataset)).await
    }

    async fn query_rows(&self, query: &str) -> Answer {
        get(&self.node, &self.api_path(&format!("/rows?{query}"))).await
    }

    async fn schema(&self) -> Value {
        get(&self.node, &self.api_path("/schema")).await.json()
    }

    async fn confirm_schema(&self, schema: &Value) -> Answer {
        send_json(&self.node, "PUT", &self.api_path("/schema"), schema).await
    }

    fn problems_of_kinds(&self, kinds: &[&str]) -> Vec<NodeProblem> {
        let app = self.node.app.clone().with_jobs(self.jobs.clone());
        let problems = app.reporter().problems(Language::English).unwrap().list;
        problems.into_iter().filter(|problem| kinds.contains(&problem.kind.as_str())).collect()
    }

    /// Returns the node's problems with jobs.
    fn problems(&self) -> Vec<NodeProblem> {
        self.problems_of_kinds(&["job"])
    }

    fn only_problem(&self) -> NodeProblem {
        let [problem] = self.problems().try_into().unwrap();
        problem
    }
}

#[tokio::test]
async fn only_a_changed_file_is_signed() {
    let job = FileJob::with_published_rows(20).await;
    let publication_count = || job.node.world().commands;

    let publications_before = publication_count();
    job.run_with_source(&table_with_rows(20)).await.assert_unchanged();
    assert_eq!(publication_count(), publications_before);

    job.run_with_source(&table_with_rows(21)).await.assert_published();
    assert_eq!(job.public_content().await, table_with_rows(21));
    let rows_per_run: Vec<_> = job.logged_runs().iter().map(|run| run.rows).collect();
    assert_eq!(rows_per_run, [Some(21), None, Some(20)], "the newest run is first");

    // A file is no change if a person has already published it.
    job.upload_by_hand(&table_with_rows(22)).await;
    job.run_with_source(&table_with_rows(22)).await.assert_unchanged();
}

#[tokio::test]
async fn a_doubtful_file_is_held_until_the_source_is_healthy_again() {
    let job = FileJob::with_published_rows(20).await;
    let healthy = table_with_rows(20);
    let too_few_rows = table_with_rows(2);
    let empty = "";
    let login_page = "<!DOCTYPE html><title>Logga in</title>";
    let with_identity_number = healthy.replace("Strand 7", "19121212-1212");

    for doubtful in [&too_few_rows, empty, login_page, &with_identity_number] {
        for _night in 0..2 {
            job.run_with_source(doubtful).await.assert_held();
            assert_eq!(job.held_edition_count().await, 1, "{doubtful}");
        }
        assert_eq!(job.public_content().await, healthy);

        job.run_with_source(&healthy).await.assert_unchanged();
        assert_eq!(job.held_edition_count().await, 0);
    }
}

#[tokio::test]
async fn a_return_to_the_old_rows_replaces_an_accepted_hold() {
    let mut job = FileJob::with_published_rows(20).await;
    let old = table_with_rows(20);
    let shrunk = table_with_rows(2);
    job.run_with_source(&shrunk).await.assert_held();
    job.accept_held_edition().await;

    job.serve_source(&old);
    job.restart_overdue().await;
    job.wait_for_scheduled_run().await.assert_published();
    assert_eq!(job.public_content().await, old);

    // The hold is forgotten, so the job leaves the same file alone when a person uploads it.
    job.upload_by_hand(&shrunk).await;
    job.restart_overdue().await;
    job.wait_for_scheduled_run().await.assert_unchanged();
}

#[tokio::test]
async fn a_job_replaces_a_correction_only_after_a_review() {
    let mut job = FileJob::with_published_rows(20).await;
    let correction = corrected_table_with_rows(20);
    job.upload_by_hand(&correction).await;

    job.restart_overdue().await;
    job.wait_for_scheduled_run().await.assert_unchanged();
    assert_eq!(job.public_content().await, correction);

    job.run_on_request().await.assert_held();
    assert_eq!(job.public_content().await, correction);

    let findings = job.force_accept_held_edition().await;
    assert_contains_all(&findings, &["may undo"]);
    assert_eq!(job.public_content().await, table_with_rows(20));
    job.run_with_source(&table_with_rows(21)).await.assert_published();
}

#[tokio::test]
async fn a_held_edition_makes_a_problem_for_its_job_only_if_it_is_discarded() {
    let job = FileJob::with_published_rows(20).await;

    job.run_with_source(&table_with_rows(2)).await.assert_held();
    assert_eq!(job.problems(), []);

    discard_held_edition(&job.node).await;
    assert_contains_all(&job.only_problem().remedy, &["was discarded"]);

    job.run_with_source(&table_with_rows(3)).await.assert_held();
    job.accept_held_edition().await;
    assert_eq!(job.problems(), []);
}

#[test]
fn a_reader_sees_the_names_of_parameters_but_not_their_values() {
    let shown = without_parameters("https://a.example/x?code=hemlig&year=2026&b4re");

    assert_eq!(shown, "https://a.example/x?code=…&year=…&…");
}

#[test]
fn a_question_mark_in_a_folder_pattern_starts_no_parameters() {
    let shown = without_parameters("folder:ut/faktura-??.csv");

    assert_eq!(shown, "folder:ut/faktura-??.csv");
}

#[tokio::test]
async fn a_missing_secret_stops_only_the_source_that_needs_it() {
    let mut job = FileJob::with_published_rows(20).await;
    job.site.serve("/locked", "text/csv", table_with_rows(22));
    let mut config = config_of(&job.node);
    let credential = json!({ "url": job.site.address("/locked"), "file": "key" });
    config.jobs = from_value(json!({ "credentials": [credential] })).unwrap();
    assert!(config.check_job_secrets().is_err(), "the file `key` does not exist");

    job.restart_with(&config).await;
    job.run_with_source(&table_with_rows(21)).await.assert_published();

    job.change_source_path("/locked");
    job.run_on_request().await.assert_failed_with_reason("secret");

    dela_os::atomic_file::replace_private(&config.base.data.join("key"), b"hemlig").unwrap();
    job.run_on_request().await;
    assert_eq!(job.public_content().await, table_with_rows(22));
}

#[tokio::test]
async fn a_request_brings_back_a_file_that_the_disk_has_lost() {
    let job = FileJob::with_published_rows(20).await;
    let content = table_with_rows(20);
    let stored_file = job.node.publisher.files().find(&file_id(&content)).unwrap();
    fs::remove_file(stored_file).unwrap();

    job.run_on_request().await;

    assert_eq!(job.public_content().await, content);
}

#[tokio::test]
async fn a_failure_is_retried_within_the_hour_only_if_it_is_temporary() {
    let job = FileJob::with_published_rows(20).await;
    let one_hour = Duration::from_secs(60 * 60);

    for (status, reason, is_retried_soon) in [
        (503, "unreachable", true),
        (200, "unreachable", true),
        (404, "address", false),
        (403, "forbidden", false),
    ] {
        // The body is cut off, so even the status 200 is a failure.
        job.serve_truncated_response(status);

        job.run_on_request().await.assert_failed_with_reason(reason);

        let wait = job.time_until_next_run();
        assert_eq!(wait < one_hour, is_retried_soon, "{status}: {wait:?}");
        assert_eq!(job.public_content().await, table_with_rows(20));
    }
}

#[tokio::test]
async fn a_removal_stops_the_job_until_a_person_resumes_it() {
    let mut job = FileJob::with_published_rows(20).await;
    let new_source = twice_corrected_table_with_rows(20);
    job.serve_source(&new_source);

    // The job stays stopped although a person uploads the file again.
    job.remove_file(JOB_FILE).await;
    job.upload_by_hand(&corrected_table_with_rows(20)).await;
    job.restart_overdue().await;
    let_scheduler_run().await;
    assert_eq!(job.status().state, "removed");
    assert_eq!(job.status().next_at, None);
    job.run_on_request().await.assert_failed_with_reason("removed");
    assert_eq!(job.fetches_since_first_run(), 0);

    // Resuming works even after a second removal, and the first file needs a review.
    job.remove_file(JOB_FILE).await;
    job.resume();
    job.wait_for_scheduled_run().await.assert_held();
    job.force_accept_held_edition().await;
    assert_eq!(job.public_content().await, new_source);
}

/// Gives the scheduler, which shares the test's thread, its turn.
async fn let_scheduler_run() {
    tokio::task::yield_now().await;
}

#[tokio::test]
async fn a_job_does_not_bring_back_a_withdrawn_dataset() {
    let job = FileJob::with_published_rows(20).await;
    job.withdraw_dataset().await;

    job.run_on_request().await.assert_failed_with_reason("dataset");

    assert_eq!(job.fetches_since_first_run(), 0);
}

#[tokio::test]
async fn a_recovering_node_fetches_nothing() {
    let job = FileJob::with_published_rows(20).await;
    job.node.world().recover();

    job.run_on_request().await.assert_failed_with_reason("node");

    assert_eq!(job.fetches_since_first_run(), 0);
}

#[tokio::test]
async fn a_pause_during_a_run_cancels_it_and_outlasts_a_restart() {
    let mut job = FileJob::with_published_rows(20).await;
    job.serve_response_that_never_ends();

    let pause_during_fetch = async {
        poll_until(|| job.fetches_since_first_run() == 1).await;
        job.pause();
    };
    let (cancelled, ()) = tokio::join!(job.run_on_request(), pause_during_fetch);
    assert_eq!(cancelled.log_entry.outcome, "published", "the log still ends with the first run");

    job.restart_overdue().await;
    let_scheduler_run().await;
    assert_eq!(job.status().state, "paused");
}

#[tokio::test]
async fn a_removal_for_personal_data_erases_the_messages_in_the_log() {
    let job = FileJob::with_published_rows(20).await;
    let log_has_name = || fs::read_to_string(job.state_file()).unwrap().contains("Berit Zyx");

    // The first row is taken for headings, so the message about changed columns quotes the name.
    job.upload_by_hand("Berit Zyx;Storgatan\nArne;Lillgatan\nBo;Nygatan\n").await;
    job.accept_held_edition().await;
    job.run_with_source(&table_with_rows(21)).await.assert_held();
    assert!(log_has_name());

    job.remove_file_for_personal_data(JOB_FILE).await;

    poll_until(|| !log_has_name()).await;
    assert_contains_none(&job.stored_contract(), &["Berit Zyx"]);
}

#[tokio::test]
async fn resuming_a_job_whose_source_is_unchanged_keeps_a_correction() {
    let job = FileJob::with_published_rows(20).await;
    let correction = corrected_table_with_rows(20);
    job.upload_by_hand(&correction).await;

    job.pause();
    job.resume();

    job.wait_for_scheduled_run().await.assert_unchanged();
    assert_eq!(job.public_content().await, correction);
}

#[tokio::test]
async fn a_link_header_gives_the_whole_table_or_a_failure() {
    let job = FileJob::with_published_rows(20).await;
    let first_page = table_with_rows(20);
    let last_page = "id;badplats;besok\n21;Strand 21;121\n";
    job.site.serve("/rest", "text/csv", last_page);

    job.serve_response(200, &["Link: </rest>; rel=next"], &first_page);
    job.run_on_request().await.assert_published();
    assert_eq!(job.public_content().await, table_with_rows(21).replace(';', ","));

    // The two pages have 21 rows, not 22.
    job.serve_response(200, &["Link: </rest>; rel=next", "X-Total-Count: 22"], &first_page);
    job.run_on_request().await.assert_failed_with_reason("incomplete");

    // A link to a previous page shows that this is not the first.
    job.serve_response(200, &["Link: </rest>; rel=prev"], &first_page);
    job.run_on_request().await.assert_failed_with_reason("incomplete");

    job.serve_response(400, &["Link: </rest>; rel=help"], "<Report>No such layer</Report>");
    let message = job.run_on_request().await.log_entry.message.unwrap();
    assert!(message.ends_with("the server says: No such layer"), "{message}");
}

#[tokio::test]
async fn the_download_prefix_fetches_the_url_of_a_service_as_it_is() {
    let job = FileJob::with_published_rows(20).await;
    let wfs_query = "/wfs?service=WFS&request=GetFeature&typeName=bad&outputFormat=csv";
    job.site.serve(wfs_query, "text/csv", table_with_rows(21));

    job.change(json!({ "from": format!("download:{}", job.site.address(wfs_query)) }));
    job.run_on_request().await;

    assert_eq!(job.public_content().await, table_with_rows(21));
}

#[tokio::test]
async fn removing_an_earlier_edition_does_not_stop_the_job() {
    let mut job = FileJob::with_published_rows(20).await;
    let earlier = table_with_rows(20);
    job.run_with_source(&table_with_rows(10)).await.assert_held();
    job.force_accept_held_edition().await;

    job.remove_edition(&file_id(&earlier)).await;
    assert_eq!(job.status().state, "published");
    assert_eq!(job.problems(), []);

    job.serve_source(&table_with_rows(11));
    job.restart_overdue().await;
    job.wait_for_scheduled_run().await.assert_published();

    // Only the removed edition itself needs a review.
    job.run_with_source(&earlier).await.assert_held();
    let findings = job.force_accept_held_edition().await;
    assert_contains_all(&findings, &["may undo"]);
}

/// Submits the form that starts a job or an import from an address.
async fn submit_address(clerk: &Browser<'_>, address: &str) -> Answer {
    clerk.post("/share/jobs/address?lang=en", &[("address", address)]).await
}

#[tokio::test]
async fn the_address_form_tells_a_catalogue_from_a_file_without_publishing() {
    let mut job = FileJob::with_published_rows(20).await;
    job.show_in_web_ui();
    job.site.serve("/catalogue", "text/turtle", super::fixture::OWN);
    let clerk = Browser::sign_in(&job.node).await;
    let position_before = job.node.index.own_position().unwrap();

    let for_catalogue = submit_address(&clerk, &job.site.address("/catalogue")).await;
    let for_file = submit_address(&clerk, &job.site.address(SOURCE_PATH)).await;
    let for_nothing = submit_address(&clerk, "").await;

    assert_contains_all(&for_catalogue.text(), &["leads to a catalogue"]);
    assert_eq!(for_file.header("location"), "/share/jobs/fetching?lang=en");
    assert_eq!(for_nothing.status, 422);
    assert_eq!(job.node.index.own_position().unwrap(), position_before);

    let files_page = clerk.get(&format!("/share/files?dataset={}", job.dataset)).await.text();
    let link_to_existing_job = format!("/share/jobs?id={}", job.id);
    assert_contains_all(&files_page, &[&link_to_existing_job]);
}
