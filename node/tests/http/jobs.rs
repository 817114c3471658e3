//! Whole runs of a job: which files it publishes, holds and leaves alone.

use std::time::Duration;

use dela_catalogue::language::Language;
use dela_core::jobs::Jobs;
use dela_core::tasks::Tasks;
use dela_node::FullConfig;
use dela_protocol::api::{Job, PublishReport};
use dela_protocol::id::EntityId;
use serde_json::{Value, from_value, json};

use super::fixture::{Node, empty_node};
use super::held::{held_editions, only_held_edition, sample_table};
use super::notices::Program;
use super::requests::request_as_operator;
use super::site::Site;
use super::{get, send_as_operator};

mod apis;
mod contracts;
mod freshness;
mod redaction;
mod renaming;
mod replacing;
mod series;

/// Only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(300);

/// A yearly job that has published `table(20, 0)`.
struct Steward {
    node: Node,
    site: Site,
    tasks: Tasks,
    jobs: Jobs,
    dataset: EntityId,
    id: String,
}

fn start_jobs(node: &Node, tasks: &Tasks) -> Jobs {
    let mut config = FullConfig::default();
    config.base.data = node.dir.path().into();
    config.base.link_networks = vec!["127.0.0.1".to_owned()];
    Jobs::start(config.job_access().unwrap(), node.index.clone(), node.publisher.clone(), tasks)
        .unwrap()
}

impl Steward {
    async fn new() -> Self {
        let node = empty_node();
        let site = Site::start();
        let tasks = Tasks::default();
        let jobs = start_jobs(&node, &tasks);
        let new = r#"{"title":[{"text":"Bad"}],"description":[{"text":"Besök."}]}"#;
        let PublishReport { id: dataset, .. } =
            send_as_operator(&node, "POST", "/api/v1/datasets", "application/json", new)
                .await
                .json();
        let job = json!({ "dataset": "", "file": "natt.csv", "from": site.address("/export"), "every_minutes": 365 * 24 * 60 });
        let job = jobs.add(from_value(job).unwrap(), dataset, true).await.unwrap();
        assert_eq!(job.state, "new");
        let steward = Self { node, site, tasks, jobs, dataset, id: job.id };
        assert_eq!(steward.export(&sample_table(20, 0)).await, "published");
        steward
    }

    async fn run(&self) -> Job {
        self.jobs.run_now(&self.id, TIMEOUT).await.unwrap()
    }

    /// Changes the source, runs the job and returns its state.
    async fn export(&self, content: &str) -> String {
        self.site.serve("/export", "text/csv", content);
        self.run().await.state
    }

    /// Accepts the held edition, and returns the reasons why it was held.
    async fn accept(&self) -> String {
        let reasons = held_editions(&self.node).await[0]["findings"].to_string();
        let (held, _) = only_held_edition(&self.node).await;
        assert_eq!(
            request_as_operator(&self.node, "POST", &format!("{held}/accept?anyway=true"))
                .await
                .status,
            200
        );
        reasons
    }

    /// Runs the job, which must fail, and returns the reason.
    async fn failure(&self) -> String {
        let run = self.run().await.last_run.unwrap();
        assert!(run.outcome == "failed" && run.hint.is_some() && run.message.is_some(), "{run:?}");
        run.reason.unwrap()
    }

    /// Returns the text of the public file.
    async fn public(&self) -> String {
        get(&self.node, &format!("/dataset/{}/file/natt.csv", self.dataset)).await.text()
    }

    /// Sends a request that must succeed, as a person would. `path` follows that of the dataset.
    async fn send(&self, method: &str, path: &str, body: &str) {
        let path = format!("/api/v1/datasets/{}{path}", self.dataset);
        let response = send_as_operator(&self.node, method, &path, "text/csv", body).await;
        assert!(response.status.is_success(), "{}", response.text());
    }

    fn change(&self, change: Value) -> Job {
        self.jobs.change(&self.id, from_value(change).unwrap()).unwrap()
    }

    /// Returns the remedies of the problems with jobs.
    fn problems(&self) -> Vec<String> {
        let app = self.node.app.clone().with_jobs(self.jobs.clone());
        let problems = app.reporter().problems(Language::English).unwrap().list.into_iter();
        problems.filter(|problem| problem.kind == "job").map(|problem| problem.remedy).collect()
    }

    fn only_problem(&self) -> String {
        let [remedy] = self.problems().try_into().unwrap();
        remedy
    }

    /// Restarts the service with the job overdue, as after a long stop.
    async fn restart_overdue(&mut self) {
        self.tasks.shut_down().await;
        let path = self.node.dir.path().join("jobs").join(&self.id);
        let mut stored: Value = dela_os::state_file::read(&path, "dela job 1").unwrap();
        stored["next_at"] = stored["runs"][0]["started_at"].clone();
        dela_os::state_file::write(&path, "dela job 1", &stored).unwrap();
        self.tasks = Tasks::default();
        self.jobs = start_jobs(&self.node, &self.tasks);
    }

    /// Waits for a run that the schedule starts, and returns its outcome.
    async fn scheduled_run(&self) -> String {
        let runs = || self.jobs.log(&self.id).unwrap().runs;
        let before = runs().len();
        poll_until(|| runs().len() > before).await;
        runs().remove(0).outcome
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

#[tokio::test]
async fn only_a_changed_file_is_signed() {
    let steward = Steward::new().await;
    let signed = || steward.node.world().commands;
    let before = signed();
    assert_eq!(steward.run().await.state, "unchanged");
    assert_eq!(signed(), before);
    assert_eq!(steward.export(&sample_table(21, 0)).await, "published");
    assert_eq!(steward.public().await, sample_table(21, 0));
    let runs = steward.jobs.log(&steward.id).unwrap().runs;
    assert_eq!(runs.iter().map(|run| run.rows).collect::<Vec<_>>(), [Some(21), None, Some(20)]);

    steward.send("POST", "/files?name=natt.csv", &sample_table(22, 0)).await;
    assert_eq!(steward.export(&sample_table(22, 0)).await, "unchanged", "a person was first");
}

#[tokio::test]
async fn a_doubtful_file_is_held_until_the_source_is_healthy_again() {
    let steward = Steward::new().await;
    for doubtful in [
        sample_table(2, 0),
        String::new(),
        "<!DOCTYPE html><title>Logga in</title>".to_owned(),
        sample_table(20, 0).replace("Strand 7", "19121212-1212"),
    ] {
        for _ in 0..2 {
            assert_eq!(steward.export(&doubtful).await, "held", "{doubtful}");
            only_held_edition(&steward.node).await;
        }
        assert_eq!(steward.public().await, sample_table(20, 0));
        assert_eq!(steward.export(&sample_table(20, 0)).await, "unchanged");
        assert!(held_editions(&steward.node).await.is_empty());
    }
}

#[tokio::test]
async fn a_return_to_the_old_rows_replaces_an_accepted_hold() {
    let mut steward = Steward::new().await;
    assert_eq!(steward.export(&sample_table(2, 0)).await, "held");
    let (held, _) = only_held_edition(&steward.node).await;
    assert_eq!(
        request_as_operator(&steward.node, "POST", &format!("{held}/accept")).await.status,
        200
    );
    steward.site.serve("/export", "text/csv", sample_table(20, 0));
    steward.restart_overdue().await;
    assert_eq!(steward.scheduled_run().await, "published");
    assert_eq!(steward.public().await, sample_table(20, 0));

    // The hold is forgotten, so the same file is now an ordinary correction.
    steward.send("POST", "/files?name=natt.csv", &sample_table(2, 0)).await;
    steward.restart_overdue().await;
    assert_eq!(steward.scheduled_run().await, "unchanged");
}

#[tokio::test]
async fn a_correction_outlasts_the_schedule_and_a_request() {
    let mut steward = Steward::new().await;
    // A person's correction stays through a scheduled run, and a requested run needs a review.
    steward.send("POST", "/files?name=natt.csv", &sample_table(20, 1)).await;
    steward.restart_overdue().await;
    assert_eq!(steward.scheduled_run().await, "unchanged");
    assert_eq!(steward.public().await, sample_table(20, 1));
    assert_eq!(steward.run().await.state, "held");
    assert_eq!(steward.public().await, sample_table(20, 1));
    assert!(steward.accept().await.contains("may undo"));
    assert_eq!(steward.public().await, sample_table(20, 0));
    assert_eq!(steward.export(&sample_table(21, 0)).await, "published");
}

#[tokio::test]
async fn a_restored_job_fetches_nothing_until_a_person_resumes_it() {
    let mut steward = Steward::new().await;
    steward.site.serve("/export", "text/csv", sample_table(21, 0));
    // This marks the data folder as restored from a backup.
    dela_os::data_folder::went_back::set(steward.node.dir.path(), None).unwrap();
    for _ in 0..2 {
        steward.restart_overdue().await;
        let job = steward.jobs.get(&steward.id).unwrap();
        assert_eq!((job.state.as_str(), job.next_at), ("paused", None));
        assert_eq!(steward.failure().await, "restored", "a script must not run it either");
        assert_eq!(steward.public().await, sample_table(20, 0));
        assert!(steward.problems().is_empty(), "the node has one problem for all that waits");
    }
    steward.change(json!({ "is_paused": false }));
    assert_eq!(steward.scheduled_run().await, "published");
    assert_eq!(steward.public().await, sample_table(21, 0));
    steward.restart_overdue().await;
    assert_eq!(steward.scheduled_run().await, "unchanged");
}

#[tokio::test]
async fn a_node_that_went_back_has_one_problem_which_one_command_ends() {
    let mut steward = Steward::new().await;
    steward.site.serve("/export", "text/csv", sample_table(21, 0));
    dela_os::data_folder::went_back::set(steward.node.dir.path(), None).unwrap();
    steward.restart_overdue().await;
    steward.node.reopen_data_folder();
    let app = steward.node.app.clone().with_jobs(steward.jobs.clone());
    let problems = || {
        let all = app.reporter().problems(Language::English).unwrap().list.into_iter();
        all.filter(|it| ["restore", "job"].contains(&&*it.kind))
            .map(|it| it.cause)
            .collect::<Vec<_>>()
    };
    assert!(matches!(&problems()[..], [cause] if cause.contains("jobs (1)")), "{:?}", problems());

    assert!(dela_core::resume::resume(&app.reporter()).unwrap().had_gone_back);
    assert_eq!(steward.scheduled_run().await, "published");
    assert_eq!((steward.public().await, problems()), (sample_table(21, 0), vec![]));
}

#[tokio::test]
async fn a_discarded_file_is_a_problem_until_the_next_run_and_an_accepted_one_is_not() {
    let steward = Steward::new().await;
    assert_eq!(steward.export(&sample_table(2, 0)).await, "held");
    assert!(steward.problems().is_empty(), "the held edition is the problem");
    let (held, _) = only_held_edition(&steward.node).await;
    assert_eq!(request_as_operator(&steward.node, "DELETE", &held).await.status, 200);
    assert!(steward.only_problem().contains("was discarded"));

    assert_eq!(steward.export(&sample_table(3, 0)).await, "held");
    let (held, _) = only_held_edition(&steward.node).await;
    assert_eq!(
        request_as_operator(&steward.node, "POST", &format!("{held}/accept")).await.status,
        200
    );
    assert!(steward.problems().is_empty());
}

#[test]
fn a_reader_sees_the_names_of_parameters_and_no_values() {
    use dela_core::jobs::without_parameters as hide;
    assert_eq!(
        hide("https://a.example/x?code=hemlig&year=2026&b4re"),
        "https://a.example/x?code=…&year=…&…"
    );
    assert_eq!(hide("folder:ut/faktura-??.csv"), "folder:ut/faktura-??.csv");
}

#[tokio::test]
async fn a_missing_secret_stops_only_its_job_and_only_while_it_is_missing() {
    let mut steward = Steward::new().await;
    steward.tasks.shut_down().await;
    let mut config = FullConfig::default();
    config.base.data = steward.node.dir.path().into();
    config.base.link_networks = vec!["127.0.0.1".to_owned()];
    let credential = json!({ "url": steward.site.address("/locked"), "file": "key" });
    config.jobs = from_value(json!({ "credentials": [credential] })).unwrap();
    assert!(config.check_job_secrets().is_err());
    let Node { index, publisher, .. } = &steward.node;
    steward.tasks = Tasks::default();
    let access = config.job_access().unwrap();
    steward.jobs = Jobs::start(access, index.clone(), publisher.clone(), &steward.tasks).unwrap();
    assert_eq!(steward.export(&sample_table(21, 0)).await, "published");

    steward.site.serve("/locked", "text/csv", sample_table(22, 0));
    steward.change(json!({ "from": steward.site.address("/locked") }));
    assert_eq!(steward.failure().await, "secret");
    dela_os::atomic_file::replace_private(&config.base.data.join("key"), b"hemlig").unwrap();
    steward.run().await;
    assert_eq!(steward.public().await, sample_table(22, 0));
}

#[tokio::test]
async fn a_request_brings_back_a_file_that_the_disk_has_lost() {
    let steward = Steward::new().await;
    let hash =
        dela_protocol::id::FileId::from_bytes(blake3::hash(sample_table(20, 0).as_bytes()).into());
    std::fs::remove_file(steward.node.publisher.files().find(&hash).unwrap()).unwrap();
    steward.run().await;
    assert_eq!(steward.public().await, sample_table(20, 0));
}

#[tokio::test]
async fn the_same_rows_from_an_api_in_another_order_are_no_change() {
    let steward = Steward::new().await;
    let serve = |ids: Vec<u32>| {
        let row = |id: &u32| format!(r#"{{"id":{id},"badplats":"Vik {id}","besok":{id}0}}"#);
        let rows = ids.iter().map(row).collect::<Vec<_>>().join(",");
        let page = format!(r#"{{"result":{{"total":20,"records":[{rows}]}}}}"#);
        steward.site.serve("/datastore_search?*", "application/json", page);
    };
    serve((1..=20).collect());
    steward.change(json!({ "from": steward.site.address("/datastore_search") }));
    assert_eq!(steward.scheduled_run().await, "published");
    serve((1..=20).rev().collect());
    for _ in 0..2 {
        assert_eq!(steward.run().await.state, "unchanged");
    }

    // The response states a total of 20, but has 19 rows.
    serve((1..=19).collect());
    assert_eq!(steward.failure().await, "incomplete");
}

#[tokio::test]
async fn a_failure_keeps_the_public_file_and_is_retried_soon_only_if_it_is_temporary() {
    let steward = Steward::new().await;
    for (status, reason, is_retried) in [
        (503, "unreachable", true),
        (200, "unreachable", true),
        (404, "address", false),
        (403, "forbidden", false),
    ] {
        // The body is shorter than its stated length, so even the status 200 is a temporary
        // failure.
        let cut_off =
            format!("HTTP/1.1 {status} X\r\nContent-Length: 999\r\n\r\n{}", sample_table(20, 1));
        steward.site.raw("/export", cut_off, false);
        assert_eq!(steward.failure().await, reason);
        let job = steward.jobs.get(&steward.id).unwrap();
        let wait = job.next_at.unwrap().since(job.last_run.unwrap().ended_at);
        assert_eq!(wait < Duration::from_secs(60 * 60), is_retried, "{status}: {wait:?}");
        assert_eq!(steward.public().await, sample_table(20, 0));
    }
}

#[tokio::test]
async fn a_removal_stops_the_job_until_a_person_resumes_it() {
    let mut steward = Steward::new().await;
    steward.send("DELETE", "/files?name=natt.csv", "").await;
    steward.send("POST", "/files?name=natt.csv", &sample_table(20, 1)).await;
    steward.site.serve("/export", "text/csv", sample_table(20, 2));
    steward.restart_overdue().await;
    tokio::task::yield_now().await;
    let job = steward.jobs.get(&steward.id).unwrap();
    assert_eq!((job.state.as_str(), job.next_at), ("removed", None));
    assert_eq!(steward.failure().await, "removed");
    // The only request was that of the first run, in `Steward::new`.
    assert_eq!(steward.site.asked("/export"), 1);

    steward.send("DELETE", "/files?name=natt.csv", "").await;
    steward.change(json!({ "is_paused": false }));
    assert_eq!(steward.scheduled_run().await, "held");
    steward.accept().await;
    assert_eq!(steward.public().await, sample_table(20, 2));
}

#[tokio::test]
async fn a_job_does_not_bring_back_a_withdrawn_dataset() {
    let steward = Steward::new().await;
    steward.send("DELETE", "?reason=Fel", "").await;
    assert_eq!(steward.failure().await, "dataset");
    // The only request was that of the first run, in `Steward::new`.
    assert_eq!(steward.site.asked("/export"), 1);
}

#[tokio::test]
async fn a_recovering_node_fetches_nothing() {
    let steward = Steward::new().await;
    steward.node.world().recover();
    assert_eq!(steward.failure().await, "node");
    // The only request was that of the first run, in `Steward::new`.
    assert_eq!(steward.site.asked("/export"), 1);
}

#[tokio::test]
async fn a_pause_cancels_the_current_run_and_outlasts_a_restart() {
    let mut steward = Steward::new().await;
    // The body never arrives, so the run is still going on when the job is paused.
    steward.site.raw("/export", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", true);
    let (job, _) = tokio::join!(steward.run(), async {
        poll_until(|| steward.site.asked("/export") == 2).await;
        steward.change(json!({ "is_paused": true }))
    });
    assert_eq!(job.last_run.unwrap().outcome, "published", "a cancelled run is not logged");
    steward.restart_overdue().await;
    // The scheduler shares this thread, and now has its turn.
    tokio::task::yield_now().await;
    assert_eq!(steward.jobs.get(&steward.id).unwrap().state, "paused");
}

#[tokio::test]
async fn a_removal_for_personal_data_erases_the_messages_in_the_log() {
    let steward = Steward::new().await;
    // The first row is taken for headings, so a message about changed columns quotes the name.
    let headerless = "Berit Zyx;Storgatan\nArne;Lillgatan\nBo;Nygatan\n";
    steward.send("POST", "/files?name=natt.csv", headerless).await;
    let (change, _) = only_held_edition(&steward.node).await;
    request_as_operator(&steward.node, "POST", &format!("{change}/accept")).await;
    assert_eq!(steward.export(&sample_table(21, 0)).await, "held");
    let path = steward.node.dir.path().join("jobs").join(&steward.id);
    let has_cell = || std::fs::read_to_string(&path).unwrap().contains("Berit Zyx");
    assert!(has_cell());

    steward.send("DELETE", "/files?name=natt.csv&personal_data=true", "").await;
    poll_until(|| !has_cell()).await;
    assert!(!steward.stored_contract().contains("Berit Zyx"));
}

#[tokio::test]
async fn resuming_a_job_whose_source_is_unchanged_keeps_a_correction() {
    let steward = Steward::new().await;
    steward.send("POST", "/files?name=natt.csv", &sample_table(20, 1)).await;
    steward.change(json!({ "is_paused": true }));
    steward.change(json!({ "is_paused": false }));
    assert_eq!(steward.scheduled_run().await, "unchanged");
    assert_eq!(steward.public().await, sample_table(20, 1));
}

#[tokio::test]
async fn a_resumed_job_does_not_replace_an_edition_from_after_the_backup() {
    let mut steward = Steward::new().await;
    steward.send("POST", "/files?name=natt.csv", &sample_table(20, 1)).await;
    dela_os::data_folder::went_back::set(steward.node.dir.path(), None).unwrap();
    steward.restart_overdue().await;
    steward.change(json!({ "is_paused": false }));
    poll_until(|| steward.jobs.get(&steward.id).unwrap().state == "unchanged").await;
    assert_eq!(steward.public().await, sample_table(20, 1));

    assert_eq!(steward.run().await.state, "held");
    steward.accept().await;
    assert!(steward.problems().is_empty());
}

#[tokio::test]
async fn a_restore_does_not_bring_back_a_superseded_held_edition() {
    let steward = Steward::new().await;
    let Node { dir, publisher, stop, .. } = &steward.node;
    assert_eq!(steward.export(&sample_table(2, 0)).await, "held");
    let state = dir.path().join(format!("datasets/{}", steward.dataset));
    let backup = std::fs::read(&state).unwrap();
    assert_eq!(steward.export(&sample_table(21, 0)).await, "published");
    std::fs::write(&state, backup).unwrap();
    assert!(publisher.review().pending_editions().unwrap().is_empty());

    tokio::spawn(publisher.clone().tidy(stop.clone()));
    poll_until(|| !std::fs::read_to_string(&state).unwrap().contains("\"hold\"")).await;
}

#[tokio::test]
async fn a_link_header_gives_the_whole_table_or_a_failure() {
    let steward = Steward::new().await;
    let first = sample_table(20, 0);
    let respond = |status: u16, link: &str, body: &str| {
        let head = format!("HTTP/1.1 {status} X\r\nConnection: close\r\nLink: </rest>; rel={link}");
        let response = format!("{head}\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        steward.site.raw("/export", response, false);
    };
    steward.site.serve("/rest", "text/csv", "id;badplats;besok\n21;Strand 21;121\n");
    respond(200, "next", &first);
    assert_eq!(steward.run().await.state, "published");
    assert_eq!(steward.public().await, sample_table(21, 0).replace(';', ","));

    // The two pages have only 21 rows.
    respond(200, "next\r\nX-Total-Count: 22", &first);
    assert_eq!(steward.failure().await, "incomplete");

    // A link to a previous page shows that this is not the first.
    respond(200, "prev", &first);
    assert_eq!(steward.failure().await, "incomplete");

    respond(400, "help", "<Report>No such layer</Report>");
    let message = steward.run().await.last_run.unwrap().message.unwrap();
    assert!(message.ends_with("the server says: No such layer"), "{message}");
}

#[tokio::test]
async fn any_url_can_be_fetched_as_it_is() {
    let steward = Steward::new().await;
    let path = "/wfs?service=WFS&request=GetFeature&typeName=bad&outputFormat=csv";
    steward.site.serve(path, "text/csv", sample_table(21, 0));
    steward.change(json!({ "from": format!("download:{}", steward.site.address(path)) }));
    steward.run().await;
    assert_eq!(steward.public().await, sample_table(21, 0));
}

#[tokio::test]
async fn an_accepted_edition_ends_the_hold_and_removing_the_old_one_stops_nothing() {
    let mut steward = Steward::new().await;
    assert_eq!(steward.export(&sample_table(10, 0)).await, "held");
    steward.accept().await;
    let old = blake3::hash(sample_table(20, 0).as_bytes());
    steward.send("DELETE", &format!("/files?name=natt.csv&edition={old}"), "").await;
    assert_eq!(steward.jobs.get(&steward.id).unwrap().state, "published");
    assert!(steward.problems().is_empty());

    steward.site.serve("/export", "text/csv", sample_table(11, 0));
    steward.restart_overdue().await;
    assert_eq!(steward.scheduled_run().await, "published");
    assert_eq!(steward.export(&sample_table(20, 0)).await, "held");
    assert!(steward.accept().await.contains("may undo"));
}

#[tokio::test]
async fn neither_a_pause_nor_a_discard_is_announced_as_a_resolution() {
    let steward = Steward::new().await;
    let program = Program::start(&[]);
    let app = steward.node.app.clone().with_jobs(steward.jobs.clone());
    let resolved = || {
        let pending = app.notifications(Language::English).unwrap();
        program.teller(steward.node.dir.path()).dispatch(&pending, dela_os::clock::now()).unwrap();
        program.bodies().iter().filter(|body| body["type"] == "resolved").count()
    };
    steward.site.raw("/export", "HTTP/1.1 404 X\r\nContent-Length: 0\r\n\r\n", false);
    steward.failure().await;
    assert_eq!(resolved(), 0);
    steward.change(json!({ "is_paused": true }));
    assert!(steward.problems().is_empty());
    assert_eq!(resolved(), 0);

    steward.change(json!({ "is_paused": false }));
    for _ in 0..2 {
        assert_eq!(steward.export(&sample_table(2, 0)).await, "held");
        assert_eq!(resolved(), 0);
        request_as_operator(&steward.node, "DELETE", &only_held_edition(&steward.node).await.0)
            .await;
        assert_eq!(resolved(), 0);
    }
    assert_eq!(steward.export(&sample_table(21, 0)).await, "published");
    assert_eq!(resolved(), 2);
}

#[tokio::test]
async fn the_webhook_gets_a_weekly_reminder_of_a_held_edition() {
    let steward = Steward::new().await;
    let program = Program::start(&[]);
    assert_eq!(steward.export(&sample_table(2, 0)).await, "held");
    let pending = steward.node.app.notifications(Language::English).unwrap();
    let start = dela_os::clock::now();
    for (day, expected) in [(0, 0), (6, 0), (7, 1), (13, 1), (14, 2)] {
        let at = start.after(Duration::from_secs(day * 24 * 60 * 60));
        program.teller(steward.node.dir.path()).dispatch(&pending, at).unwrap();
        let is_reminder = |body: &&Value| body["text"].as_str().unwrap().starts_with("Reminder");
        assert_eq!(program.bodies().iter().filter(is_reminder).count(), expected, "day {day}");
    }
}

#[tokio::test]
async fn one_field_tells_a_catalogue_from_a_file_and_publishes_neither() {
    let Steward { mut node, site, jobs, dataset, id, tasks: _tasks } = Steward::new().await;
    node.router = dela_node::http::router(node.app.clone().with_jobs(jobs));
    site.serve("/catalogue", "text/turtle", super::fixture::OWN);
    let clerk = super::share::Browser::sign_in(&node).await;
    let position = node.index.own_position().unwrap();
    let send = async |address: &str| {
        clerk.post("/share/jobs/address?lang=en", &[("address", address)]).await
    };
    assert!(send(&site.address("/catalogue")).await.text().contains("leads to a catalogue"));
    assert_eq!(
        send(&site.address("/export")).await.header("location"),
        "/share/jobs/fetching?lang=en"
    );
    assert_eq!(send("").await.status, 422);
    assert_eq!(node.index.own_position().unwrap(), position);
    let page = clerk.get(&format!("/share/files?dataset={dataset}")).await.text();
    assert!(page.contains(&format!("/share/jobs?id={id}")), "{page}");
}
