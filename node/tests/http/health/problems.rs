//! The list of problems: its sources, and its views in the API, the pages, the metrics and the
//! webhook.

use core::time::Duration;

use dela_catalogue::language::Language;
use dela_core::ops::problems::overdue::UpdateDeadline;
use dela_node::clock::now;
use dela_node::live::Arrival;
use dela_protocol::api::{
    HealthChecks, HealthState, NodeProblem, NodeProblemList, Source, Trouble, TroubleKind,
};
use dela_protocol::dcat::{Distribution, Resource};
use dela_protocol::federation::decision::Vote;
use dela_protocol::federation::{Act, Federation};
use dela_protocol::time::Timestamp;
use serde_json::{Value, json};

use crate::http::council::{found_federation, node_with_one_of_two_seats, propose};
use crate::http::fixture::{Node, council_key, empty_node, node_with_catalogues};
use crate::http::notices::Program;
use crate::http::requests::{assert_contains_all, request_as_operator};
use crate::http::roles::send_with_token;
use crate::http::share::Browser;
use crate::http::site::Site;
use crate::http::{assert_contains, assert_lacks, find_dataset_id, get, send_as_operator};

const JSON: &str = "application/json";
const FREQUENCY: &str = "http://publications.europa.eu/resource/authority/frequency";
const DAY: Duration = Duration::from_secs(24 * 60 * 60);

async fn problems_of_kind(node: &Node, kind: &str) -> Vec<NodeProblem> {
    let list: NodeProblemList =
        send_as_operator(node, "GET", "/api/v1/problems", JSON, "").await.json();
    list.problems.into_iter().filter(|problem| problem.kind == kind).collect()
}

/// Imports one dataset for each string of Turtle properties.
async fn import_datasets(node: &Node, datasets: &[String]) {
    let described = datasets.iter().enumerate().map(|(number, properties)| {
        format!(
            "<https://provby.example/{number}> a dcat:Dataset ; dct:title \"Besök {number}\"@sv ; \
             {properties} .\n"
        )
    });
    let turtle = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> .\n{}",
        described.collect::<Vec<_>>().concat()
    );
    let answer = send_as_operator(node, "POST", "/api/v1/imports", "text/turtle", &turtle).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
}

fn monthly_last_modified(modified: &str) -> String {
    format!("dct:accrualPeriodicity <{FREQUENCY}/MONTHLY> ; dct:modified \"{modified}\"")
}

/// A mock of the operator's webhook.
struct Webhook(Program);

impl Webhook {
    fn start() -> Self {
        Self(Program::start(&[]))
    }

    /// Runs a new dispatcher once, and returns the texts of all messages so far that mention `word`.
    fn messages_about(&self, node: &Node, word: &str) -> Vec<String> {
        let pending = node.app.notifications(Language::English).unwrap();
        self.0.teller(node.dir.path()).dispatch(&pending, now()).unwrap();
        let texts = self.bodies().into_iter().map(|it| it["text"].as_str().unwrap().to_owned());
        texts.filter(|text| text.contains(word)).collect()
    }

    fn bodies(&self) -> Vec<Value> {
        self.0.bodies()
    }
}

async fn problem_ids(node: &Node, kind: &str) -> Vec<String> {
    problems_of_kind(node, kind).await.into_iter().map(|problem| problem.id).collect()
}

async fn metrics(node: &Node) -> String {
    get(node, "/metrics").await.text()
}

async fn check_links_at(node: &Node, time: Timestamp) {
    // A step returns `None` as long as there is more to do at that time.
    while node.link_reader.step(time).await.is_none() {}
}

fn alert(kind: TroubleKind, message: &str, hint: &str) -> Trouble {
    Trouble { kind, message: message.to_owned(), hint: hint.to_owned(), since: now() }
}

#[tokio::test]
async fn a_broken_link_is_announced_once_when_it_breaks_and_once_when_it_works_again() {
    let node = empty_node();
    let webhook = Webhook::start();
    let site = Site::start();
    let url = site.address("/bad.csv");
    import_datasets(&node, &[format!("dcat:distribution [ dcat:downloadURL <{url}> ]")]).await;
    send_as_operator(&node, "PUT", "/api/v1/links", JSON, r#"{"is_on": true}"#).await;
    let start = Timestamp::parse_rfc3339("2026-01-05T08:00:00Z").unwrap();

    // The site serves nothing yet, and the third failure is announced.
    for (day, messages) in [(0, 0), (2, 0), (4, 1), (6, 1)] {
        check_links_at(&node, start.after(DAY * day)).await;
        assert_eq!(webhook.messages_about(&node, &url).len(), messages, "day {day}");
    }
    assert_every_view_shows_a_link_broken_since(&node, start).await;

    site.serve("/bad.csv", "text/csv", "Bad;Besök\nÅviken;120\n");
    check_links_at(&node, start.after(DAY * 8)).await;

    // Dispatching twice shows that the resolution is sent only once.
    webhook.messages_about(&node, &url);
    let messages = webhook.messages_about(&node, &url);
    assert_eq!(messages.len(), 2, "{messages:?}");
    assert!(messages[1].starts_with("No longer a problem: The link"), "{messages:?}");
    assert_contains(&metrics(&node).await, "dela_problems{kind=\"link\",state=\"bad\"} 0");
}

#[tokio::test]
async fn every_kind_of_problem_in_the_manual_has_a_metric_before_it_occurs() {
    let manual = include_str!("../../../../docs/reference/problems.md");
    let (_, from_table) = manual.split_once("| Kind | Urgent | Not urgent |").unwrap();
    let (table, _) = from_table.split_once("\n\n").unwrap();
    let kinds: Vec<_> = table.lines().filter_map(|row| row.split('`').nth(1)).collect();
    assert!(kinds.contains(&"campaign"), "{kinds:?}");

    let metrics = metrics(&empty_node()).await;

    for kind in kinds {
        assert_contains(&metrics, &format!("dela_problems{{kind=\"{kind}\",state=\"bad\"}}"));
    }
}

async fn assert_every_view_shows_a_link_broken_since(node: &Node, since: Timestamp) {
    let problem = problems_of_kind(node, "link").await.remove(0);
    assert_eq!(problem.state, HealthState::Bad);
    assert_eq!(problem.since, since);
    assert!(problem.dataset.is_some(), "{problem:?}");
    assert_contains(problem.detail.as_ref().unwrap(), "404");
    assert_eq!(get(node, "/api/v1/problems").await.status, 401);

    let health: HealthChecks = request_as_operator(node, "GET", "/api/v1/health").await.json();
    assert!(health.problems.contains(&problem));
    assert_contains(&metrics(node).await, "dela_problems{kind=\"link\",state=\"bad\"} 1");
    let page = Browser::sign_in(node).await.get("/share?lang=sv").await.text();
    assert_contains_all(&page, &["”Besök 0” är trasig", "Rätta adressen"]);
}

#[tokio::test]
async fn a_failing_source_is_one_problem_that_becomes_urgent_on_its_third_failure() {
    let node = empty_node();
    let webhook = Webhook::start();
    let empty_site = Site::start();
    let source = json!({ "address": empty_site.address("/dcat?key=hemlig") }).to_string();
    let added = send_as_operator(&node, "POST", "/api/v1/sources", JSON, &source).await;
    let id = added.json::<Source>().id;

    let mut start_times = Vec::new();
    for state in [HealthState::Warning, HealthState::Warning, HealthState::Bad] {
        node.keeper.run(&id, false).await.unwrap();

        let problem = problems_of_kind(&node, "source").await.remove(0);
        assert_eq!(problem.id, format!("source-{id}"));
        assert_eq!(problem.state, state);
        assert_eq!(webhook.messages_about(&node, &id).len(), 1);
        start_times.push(problem.since);
    }
    assert_eq!(start_times, [start_times[0]; 3]);
    // The key in the source's URL stays secret.
    assert_lacks(&json!(webhook.bodies()).to_string(), "hemlig");

    let pause = r#"{"paused": true}"#;
    send_as_operator(&node, "PATCH", &format!("/api/v1/sources/{id}"), JSON, pause).await;
    assert_eq!(problems_of_kind(&node, "source").await, []);
}

#[tokio::test]
async fn an_overdue_dataset_is_marked_until_it_is_updated() {
    let node = empty_node();
    let webhook = Webhook::start();
    import_datasets(&node, &[monthly_last_modified("2023-01-15")]).await;

    let problem = problems_of_kind(&node, "overdue").await.remove(0);
    assert_eq!(problem.state, HealthState::Warning);
    let browser = Browser::sign_in(&node).await;
    for staff_page in ["/share?lang=en", "/share/health?lang=en"] {
        let page = browser.get(staff_page).await.text();
        assert_contains(&page, "is overdue: an update was expected by 2023-02-15");
    }
    let public_page = format!("/dataset/{}?lang=en", problem.dataset.unwrap());
    assert_contains(&get(&node, &public_page).await.text(), "Update overdue since");
    assert_eq!(webhook.messages_about(&node, "overdue").len(), 1);

    // While the node waits for its catalogue, the problem is neither resolved nor repeated.
    for arrival in [Arrival::Waiting, Arrival::Complete] {
        node.world().arrive(arrival);
        assert_eq!(webhook.messages_about(&node, "overdue").len(), 1);
    }

    import_datasets(&node, &[monthly_last_modified(&now().to_string())]).await;
    assert_lacks(&get(&node, &public_page).await.text(), "Update overdue");
    assert_eq!(webhook.messages_about(&node, "overdue").len(), 2);
}

/// Returns a dataset with these update frequencies and this date of modification.
fn dataset_updated(frequencies: &[&str], modified: &str) -> Resource {
    Resource {
        accrual_periodicity: frequencies.iter().map(|it| format!("{FREQUENCY}/{it}")).collect(),
        modified: Some(modified.to_owned()),
        ..Resource::default()
    }
}

/// Returns whether a dataset is overdue at noon on a day, or `None` if it has no deadline.
fn is_overdue_on(day: &str, dataset: &Resource) -> Option<bool> {
    let noon = Timestamp::parse_rfc3339(&format!("{day}T12:00:00Z")).unwrap();
    UpdateDeadline::of(dataset, &[]).map(|deadline| deadline.is_missed(noon))
}

#[test]
fn a_dataset_is_overdue_after_its_interval_and_a_grace_period() {
    // The grace period is half the interval, but at least 3 days and at most 90.
    for (frequency, modified, is_overdue) in [
        ("DAILY", "2026-06-17", false),
        ("DAILY", "2026-06-16", true),
        ("MONTHLY", "2026-05-06", false),
        ("MONTHLY", "2026-05-05", true),
        ("MONTHLY", "2026-05", false),
        ("ANNUAL", "2025", false),
        ("ANNUAL", "2024", true),
    ] {
        let dataset = dataset_updated(&[frequency], modified);
        assert_eq!(
            is_overdue_on("2026-06-20", &dataset),
            Some(is_overdue),
            "{frequency} {modified}"
        );
    }
}

#[test]
fn the_longest_of_several_intervals_decides() {
    let dataset = dataset_updated(&["DAILY", "ANNUAL"], "2026-01-01");
    assert_eq!(is_overdue_on("2026-06-20", &dataset), Some(false));
}

#[test]
fn a_dataset_has_no_deadline_without_a_regular_frequency_and_a_date() {
    let irregular = dataset_updated(&["DAILY", "IRREG"], "2020-01-01");
    let without_frequency = dataset_updated(&[], "2020-01-01");
    let with_unreadable_date = dataset_updated(&["DAILY"], "i våras");

    assert_eq!(is_overdue_on("2026-06-20", &irregular), None);
    assert_eq!(is_overdue_on("2026-06-20", &without_frequency), None);
    assert_eq!(is_overdue_on("2026-06-20", &with_unreadable_date), None);
}

#[test]
fn a_changed_distribution_counts_as_an_update() {
    let mut dataset = dataset_updated(&["DAILY"], "2020-01-01");
    let modified = Some("2026-06-19".to_owned());
    dataset.distribution.push(Distribution { modified, ..Distribution::default() });

    assert_eq!(is_overdue_on("2026-06-20", &dataset), Some(false));
}

#[tokio::test]
async fn problems_beyond_the_limit_are_counted_and_displace_none() {
    let node = empty_node();
    let listed_max = 100;
    let mut overdue_datasets = vec![monthly_last_modified("2023-01-15"); listed_max];
    import_datasets(&node, &overdue_datasets).await;
    let before = problems_of_kind(&node, "overdue").await;

    overdue_datasets.extend(vec![monthly_last_modified("2020-01-15"); 3]);
    import_datasets(&node, &overdue_datasets).await;

    let after = problems_of_kind(&node, "overdue").await;
    let (summary, listed) = after.split_first().unwrap();
    assert!(summary.cause.starts_with("More problems of the same kind: 3."), "{summary:?}");
    assert_eq!(listed, before);
    assert_contains(&metrics(&node).await, "dela_problems{kind=\"overdue\",state=\"warning\"} 103");
}

#[tokio::test]
async fn a_problem_that_returns_after_a_restart_is_not_announced_again() {
    let mut node = empty_node();
    let webhook = Webhook::start();
    node.make_keys();
    node.reopen_data_folder();
    let skew = alert(TroubleKind::Clock, "the clock is skewed", "set it");

    node.world().alert(vec![skew.clone()]);
    let original = clock_problem(&node).await.unwrap();
    assert_eq!(webhook.messages_about(&node, "skewed").len(), 1);
    let notice =
        webhook.bodies().into_iter().find(|it| it["data"]["id"] == "health-clock").unwrap();
    assert_eq!(notice["type"], "health");
    assert_eq!(notice["data"]["part"], "clock");
    assert_eq!(notice["data"]["hint"], "set it");

    // After a restart, the node needs its peers to detect the skew again.
    node.world().alert(Vec::new());
    node.reopen_data_folder();
    assert_eq!(clock_problem(&node).await, None);
    assert_eq!(webhook.messages_about(&node, "skewed").len(), 1);

    node.world().alert(vec![skew]);
    assert_eq!(clock_problem(&node).await, Some(original));
    assert_eq!(webhook.messages_about(&node, "skewed").len(), 1);
}

async fn clock_problem(node: &Node) -> Option<NodeProblem> {
    problems_of_kind(node, "health").await.into_iter().find(|it| it.id == "health-clock")
}

#[tokio::test]
async fn a_suspension_is_an_urgent_problem() {
    let (node, federation, other_seat) = node_with_one_of_two_seats();
    assert_eq!(problems_of_kind(&node, "membership").await, []);

    let suspension = json!({ "kind": "suspend", "agency": node.own, "reason": "En läcka" });
    let motion = propose(&node, &suspension).await;
    let mut council = Federation::clone(&node.index.live_federation());
    for seat in [council_key(), other_seat] {
        let vote_for = Vote::sign(&seat, &federation, motion.id, true, now());
        council.take(&[Act::Vote(vote_for).encode()]).unwrap();
    }
    node.govern(council);

    let problem = problems_of_kind(&node, "membership").await.remove(0);
    assert_eq!(problem.id, "membership-suspended");
    assert_eq!(problem.state, HealthState::Bad);
}

#[tokio::test]
async fn only_a_recent_backup_is_no_problem() {
    let mut node = empty_node();
    node.make_keys();
    node.reopen_data_folder();
    let record_backup_at = |time| std::fs::write(node.dir.path().join("backed-up"), time).unwrap();
    assert_eq!(problem_ids(&node, "backup").await, ["backup-missing"]);

    record_backup_at("2026-01-02T00:00:00Z".to_owned());
    assert_eq!(problem_ids(&node, "backup").await, ["backup-stale"]);

    record_backup_at(now().after(400 * DAY).to_string());
    assert_eq!(problem_ids(&node, "backup").await, ["backup-future"]);

    record_backup_at(now().to_string());
    assert_eq!(problems_of_kind(&node, "backup").await, []);
}

#[tokio::test]
async fn an_interrupted_withdrawal_is_urgent_until_the_dataset_is_withdrawn() {
    let mut node = empty_node();
    import_datasets(&node, &[monthly_last_modified("2023-01-15")]).await;
    let id = find_dataset_id(&node, "Besök").await;
    let no_reason = String::new();
    node.withdrawals.postpone(id.parse().unwrap(), "Besök", &no_reason, now()).unwrap();
    assert_eq!(problems_of_kind(&node, "withdrawal").await, []);

    // After a restart, the pending withdrawal counts as interrupted.
    node.app = node.app.clone().with_withdrawals(node.withdrawals_again());
    node.reopen_data_folder();
    let problem = problems_of_kind(&node, "withdrawal").await.remove(0);
    assert_eq!(problem.state, HealthState::Bad);
    assert_contains(&problem.cause, "\"Besök\" is still published");

    node.publisher.withdraw(id.parse().unwrap(), no_reason, Language::English).await.unwrap();
    assert_eq!(problems_of_kind(&node, "withdrawal").await, []);
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn an_unwritable_folder_is_urgent() {
    let mut node = empty_node();
    node.reopen_data_folder();
    assert_eq!(problems_of_kind(&node, "state").await, []);

    // Permissions do not stop root, but nobody can create a file in a process's own folder.
    std::os::unix::fs::symlink("/proc/self", node.dir.path().join("command-errors")).unwrap();

    let problem = problems_of_kind(&node, "state").await.remove(0);
    assert_eq!(problem.id, "state-unwritable-command-errors");
    assert_eq!(problem.state, HealthState::Bad);
}

#[tokio::test]
async fn an_hour_without_peers_is_a_problem() {
    let node = node_with_catalogues();
    lose_all_peers_for_over_an_hour(&node).await;
    assert_eq!(problems_of_kind(&node, "membership").await.len(), 1);
}

#[tokio::test]
async fn an_hour_without_peers_is_no_problem_for_the_only_member() {
    let (node, _) = found_federation(empty_node(), "Provet");
    lose_all_peers_for_over_an_hour(&node).await;
    assert_eq!(problems_of_kind(&node, "membership").await, []);
}

async fn lose_all_peers_for_over_an_hour(node: &Node) {
    node.world().change_status(|live| live.peers.clear());
    assert_eq!(problems_of_kind(node, "membership").await, [], "no time has passed");
    tokio::time::pause();
    tokio::time::advance(Duration::from_secs(61 * 60)).await;
    tokio::time::resume();
}

#[tokio::test]
async fn a_token_that_expires_soon_is_a_problem_once_it_has_been_used() {
    let node = empty_node();
    let next_week = format!("{:.10}", now().after(7 * DAY).to_string());
    let request = json!({"name": "natt", "role": "read", "until": next_week}).to_string();
    let created: Value =
        send_as_operator(&node, "POST", "/api/v1/tokens", JSON, &request).await.json();
    let token = created["token"].as_str().unwrap();
    assert_eq!(problems_of_kind(&node, "token").await, []);

    send_with_token(&node, token, "GET", "/api/v1/token", "").await;

    let problems = problems_of_kind(&node, "token").await;
    assert_eq!(problems.len(), 1, "{problems:?}");
    assert_contains(&problems[0].cause, &next_week);
}

#[tokio::test]
async fn an_impaired_node_lists_only_the_cause() {
    let node = empty_node();

    node.world().alert(vec![alert(TroubleKind::Disk, "the disk is full", "free some space")]);

    assert_eq!(problem_ids(&node, "health").await, ["health-disk"]);
}
