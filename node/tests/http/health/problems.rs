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
use dela_protocol::federation::Act;
use dela_protocol::federation::decision::Vote;
use dela_protocol::time::Timestamp;
use serde_json::json;

use crate::http::council::{council_report, node_with_one_of_two_seats, post_to_council};
use crate::http::fixture::{Node, council_key, empty_node};
use crate::http::notices::Program;
use crate::http::share::Browser;
use crate::http::site::Site;
use crate::http::{get, send_as_operator};

const JSON: &str = "application/json";
const FREQUENCY: &str = "http://publications.europa.eu/resource/authority/frequency";
const DAY: Duration = Duration::from_secs(24 * 60 * 60);

async fn problems(node: &Node, kind: &str) -> Vec<NodeProblem> {
    let list: NodeProblemList =
        send_as_operator(node, "GET", "/api/v1/problems", JSON, "").await.json();
    list.problems.into_iter().filter(|problem| problem.kind == kind).collect()
}

/// Imports one dataset for each string of Turtle properties.
async fn import(node: &Node, datasets: &[String]) {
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

fn monthly(modified: &str) -> String {
    format!("dct:accrualPeriodicity <{FREQUENCY}/MONTHLY> ; dct:modified \"{modified}\"")
}

/// Runs a new webhook dispatcher once, and returns the texts of all messages that mention `word`.
fn announced(node: &Node, program: &Program, word: &str) -> Vec<String> {
    let pending = node.app.notifications(Language::English).unwrap();
    program.teller(node.dir.path()).dispatch(&pending, now()).unwrap();
    let texts = program.bodies().into_iter().map(|it| it["text"].as_str().unwrap().to_owned());
    texts.filter(|text| text.contains(word)).collect()
}

#[tokio::test]
async fn a_broken_link_reaches_every_view_and_is_announced_once_at_each_end() {
    let node = empty_node();
    // The site serves nothing yet, so the link gives 404.
    let site = Site::start();
    let program = Program::start(&[]);
    let address = site.address("/bad.csv");
    import(&node, &[format!("dcat:distribution [ dcat:downloadURL <{address}> ]")]).await;
    send_as_operator(&node, "PUT", "/api/v1/links", JSON, r#"{"is_on": true}"#).await;
    let begin = Timestamp::parse_rfc3339("2026-01-05T08:00:00Z").unwrap();
    for (day, messages) in [(0, 0), (2, 0), (4, 1), (6, 1)] {
        // A step returns `None` as long as there is more to do at that time.
        while node.link_reader.step(begin.after(DAY * day)).await.is_none() {}
        assert_eq!(announced(&node, &program, &address).len(), messages, "day {day}");
    }
    let link = problems(&node, "link").await.remove(0);
    assert_eq!((link.state, link.since), (HealthState::Bad, begin));
    assert!(link.dataset.is_some() && link.detail.as_ref().unwrap().contains("404"), "{link:?}");
    let health: HealthChecks =
        send_as_operator(&node, "GET", "/api/v1/health", JSON, "").await.json();
    assert!(health.problems.contains(&link));
    assert_eq!(get(&node, "/api/v1/problems").await.status, 401);
    let metrics = get(&node, "/metrics").await.text();
    assert!(metrics.contains("dela_problems{kind=\"link\",state=\"bad\"} 1"), "{metrics}");
    let page = Browser::sign_in(&node).await.get("/share?lang=sv").await.text();
    assert!(page.contains("”Besök 0” är trasig") && page.contains("Rätta adressen"), "{page}");

    site.serve("/bad.csv", "text/csv", "Bad;Besök\nÅviken;120\n");
    while node.link_reader.step(begin.after(DAY * 8)).await.is_none() {}
    // Dispatching twice shows that the resolution is sent only once.
    announced(&node, &program, &address);
    let texts = announced(&node, &program, &address);
    assert!(texts.len() == 2 && texts[1].starts_with("No longer a problem: The link"), "{texts:?}");
    let metrics = get(&node, "/metrics").await.text();
    assert!(metrics.contains("dela_problems{kind=\"link\",state=\"bad\"} 0"), "{metrics}");
}

#[tokio::test]
async fn a_failing_source_becomes_urgent_and_its_url_stays_out_of_the_webhook() {
    let node = empty_node();
    let site = Site::start();
    let program = Program::start(&[]);
    let new = json!({ "address": site.address("/dcat?key=hemlig") }).to_string();
    let id =
        send_as_operator(&node, "POST", "/api/v1/sources", JSON, &new).await.json::<Source>().id;
    let mut starts = Vec::new();

    // A source becomes urgent with its third failure in a row.
    for state in [HealthState::Warning, HealthState::Warning, HealthState::Bad] {
        node.keeper.run(&id, false).await.unwrap();
        let source = problems(&node, "source").await.remove(0);
        assert_eq!((source.id, source.state), (format!("source-{id}"), state));
        assert_eq!(announced(&node, &program, &id).len(), 1);
        starts.push(source.since);
    }
    assert_eq!(starts, [starts[0]; 3]);
    assert!(program.bodies().iter().all(|body| !body.to_string().contains("hemlig")));
    send_as_operator(&node, "PATCH", &format!("/api/v1/sources/{id}"), JSON, r#"{"paused": true}"#)
        .await;
    assert_eq!(problems(&node, "source").await, []);
}

#[tokio::test]
async fn an_overdue_dataset_is_marked_until_it_is_updated() {
    let node = empty_node();
    let program = Program::start(&[]);
    import(&node, &[monthly("2023-01-15")]).await;
    let overdue = problems(&node, "overdue").await.remove(0);
    assert_eq!(overdue.state, HealthState::Warning);
    let browser = Browser::sign_in(&node).await;
    let id = overdue.dataset.unwrap();
    for path in ["/share", "/share/health"] {
        let page = browser.get(&format!("{path}?lang=en")).await.text();
        assert!(page.contains("is overdue: an update was expected by 2023-02-15"), "{page}");
    }
    let path = format!("/dataset/{id}?lang=en");
    assert!(get(&node, &path).await.text().contains("Update overdue since"));
    assert_eq!(announced(&node, &program, "overdue").len(), 1);

    // Without its catalogue, the node does not know whether the dataset is still overdue.
    node.world().arrive(Arrival::Waiting);
    assert_eq!(announced(&node, &program, "overdue").len(), 1);
    node.world().arrive(Arrival::Complete);
    assert_eq!(announced(&node, &program, "overdue").len(), 1);

    import(&node, &[monthly(&now().to_string())]).await;
    assert!(!get(&node, &path).await.text().contains("Update overdue"));
    assert_eq!(announced(&node, &program, "overdue").len(), 2);
}

#[test]
fn a_dataset_is_overdue_only_by_its_stated_frequency_and_dates() {
    let at = Timestamp::parse_rfc3339("2026-06-20T12:00:00Z").unwrap();
    let is_missed =
        |resource: &Resource| UpdateDeadline::of(resource, &[]).map(|it| it.is_missed(at));
    let resource = |frequencies: &[&str], modified: &str| Resource {
        accrual_periodicity: frequencies.iter().map(|it| format!("{FREQUENCY}/{it}")).collect(),
        modified: Some(modified.to_owned()),
        ..Resource::default()
    };

    // The grace period is half the interval, but at least 3 days and at most 90.
    for (frequencies, modified, expected) in [
        (&["DAILY"][..], "2026-06-17", Some(false)),
        (&["DAILY"], "2026-06-16", Some(true)),
        (&["MONTHLY"], "2026-05-06", Some(false)),
        (&["MONTHLY"], "2026-05-05", Some(true)),
        (&["MONTHLY"], "2026-05", Some(false)),
        (&["ANNUAL"], "2025", Some(false)),
        (&["ANNUAL"], "2024", Some(true)),
        (&["DAILY", "ANNUAL"], "2026-01-01", Some(false)),
        (&["DAILY", "IRREG"], "2020-01-01", None),
        (&["DAILY"], "i våras", None),
        (&[], "2020-01-01", None),
    ] {
        assert_eq!(
            is_missed(&resource(frequencies, modified)),
            expected,
            "{frequencies:?} {modified}"
        );
    }

    let mut old = resource(&["DAILY"], "2020-01-01");
    let modified = Some("2026-06-19".to_owned());
    old.distribution.push(Distribution { modified, ..Distribution::default() });
    assert_eq!(is_missed(&old), Some(false), "a distribution has changed");
}

#[tokio::test]
async fn problems_beyond_the_limit_are_counted_and_displace_none() {
    let node = empty_node();
    // At most 100 problems of one kind are listed.
    let mut datasets = vec![monthly("2023-01-15"); 100];
    import(&node, &datasets).await;
    let listed = problems(&node, "overdue").await;
    datasets.resize(103, monthly("2020-01-15"));
    import(&node, &datasets).await;
    let mut all = problems(&node, "overdue").await;
    let more = all.remove(0);
    assert!(more.cause.starts_with("More problems of the same kind: 3."), "{more:?}");
    assert_eq!(all, listed);
    let metrics = get(&node, "/metrics").await.text();
    assert!(metrics.contains("dela_problems{kind=\"overdue\",state=\"warning\"} 103"), "{metrics}");
}

#[tokio::test]
async fn a_failing_check_keeps_its_start_and_its_notice_across_a_restart() {
    let mut node = empty_node();
    let program = Program::start(&[]);
    node.make_keys();
    node.reopen_data_folder();
    let message = "the clock is skewed".to_owned();
    let hint = "set it".to_owned();
    let skew = vec![Trouble { kind: TroubleKind::Clock, message, hint, since: now() }];
    let clock = async |node: &Node| {
        problems(node, "health").await.into_iter().find(|problem| problem.id == "health-clock")
    };
    node.world().alert(skew.clone());
    let first = clock(&node).await.unwrap();
    assert_eq!(announced(&node, &program, "skewed").len(), 1);
    let body = program.bodies().into_iter().find(|it| it["data"]["id"] == "health-clock").unwrap();
    assert_eq!((&body["type"], &body["data"]["part"]), (&json!("health"), &json!("clock")));
    assert_eq!(body["data"]["hint"], "set it");

    // After a restart, the node needs its peers to detect the skew again.
    node.world().alert(Vec::new());
    node.reopen_data_folder();
    assert_eq!(clock(&node).await, None);
    assert_eq!(announced(&node, &program, "skewed").len(), 1);
    node.world().alert(skew);
    assert_eq!(clock(&node).await, Some(first));
    assert_eq!(announced(&node, &program, "skewed").len(), 1);
}

#[tokio::test]
async fn a_suspension_is_an_urgent_problem() {
    let (node, id, other) = node_with_one_of_two_seats();
    assert_eq!(problems(&node, "membership").await, []);
    let motion = json!({ "kind": "suspend", "agency": node.own, "reason": "En läcka" });
    let (status, answer) =
        post_to_council(&node, "/api/v1/federation/motions", &motion.to_string()).await;
    assert_eq!(status, 201, "{}", answer.text());
    let motion =
        council_report(&node).await.motions.into_iter().find(|it| it.reason == "En läcka").unwrap();
    let mut federation = (*node.index.live_federation()).clone();
    for key in [council_key(), other] {
        let vote = Act::Vote(Vote::sign(&key, &id, motion.id, true, now()));
        federation.take(&[vote.encode()]).unwrap();
    }
    node.govern(federation);
    let found = problems(&node, "membership").await.remove(0);
    assert_eq!((&*found.id, found.state), ("membership-suspended", HealthState::Bad));
}

#[tokio::test]
async fn a_backup_is_missing_stale_dated_in_the_future_or_good() {
    let mut node = empty_node();
    node.make_keys();
    node.reopen_data_folder();
    let ids =
        async || problems(&node, "backup").await.into_iter().map(|it| it.id).collect::<Vec<_>>();
    assert_eq!(ids().await, ["backup-missing"]);
    for (made_at, expected) in [
        ("2026-01-02T00:00:00Z".to_owned(), &["backup-stale"][..]),
        (now().after(Duration::from_secs(400 * 86_400)).to_string(), &["backup-future"]),
        (now().to_string(), &[]),
    ] {
        std::fs::write(node.dir.path().join("backed-up"), made_at).unwrap();
        assert_eq!(ids().await, expected);
    }
}

#[tokio::test]
async fn an_interrupted_withdrawal_is_urgent_until_the_dataset_is_withdrawn() {
    let mut node = empty_node();
    import(&node, &[monthly("2023-01-15")]).await;
    let id = crate::http::find_dataset_id(&node, "Besök").await;
    node.withdrawals.postpone(id.parse().unwrap(), "Besök", "", now()).unwrap();
    assert_eq!(problems(&node, "withdrawal").await, []);

    // After a restart, the pending withdrawal counts as interrupted.
    node.app = node.app.clone().with_withdrawals(node.withdrawals_again());
    node.reopen_data_folder();
    let problem = problems(&node, "withdrawal").await.remove(0);
    assert_eq!(problem.state, HealthState::Bad);
    assert!(problem.cause.contains("\"Besök\" is still published"), "{problem:?}");

    node.publisher.withdraw(id.parse().unwrap(), String::new(), Language::English).await.unwrap();
    assert_eq!(problems(&node, "withdrawal").await, []);
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn an_unwritable_folder_is_urgent() {
    let mut node = empty_node();
    node.reopen_data_folder();
    assert_eq!(problems(&node, "state").await, []);
    // Permissions do not stop root, but nobody can create a file in a process's own folder.
    std::os::unix::fs::symlink("/proc/self", node.dir.path().join("command-errors")).unwrap();
    let problem = problems(&node, "state").await.remove(0);
    assert_eq!(
        (&*problem.id, problem.state),
        ("state-unwritable-command-errors", HealthState::Bad)
    );
}

#[tokio::test]
async fn an_hour_without_peers_is_a_problem_only_if_there_are_other_members() {
    for (node, expected) in
        [(crate::http::fixture::node_with_catalogues(), 1), (governed_alone(), 0)]
    {
        node.world().change_status(|live| live.peers.clear());
        assert_eq!(problems(&node, "membership").await, []);
        tokio::time::pause();
        tokio::time::advance(Duration::from_secs(61 * 60)).await;
        tokio::time::resume();
        assert_eq!(problems(&node, "membership").await.len(), expected);
    }
}

fn governed_alone() -> Node {
    crate::http::council::found_federation(empty_node(), "Provet").0
}

#[tokio::test]
async fn a_token_in_use_is_a_problem_before_it_expires() {
    let node = empty_node();
    // A token is a problem in its last 28 days, but only if it has been used.
    let until = format!("{:.10}", now().after(7 * DAY).to_string());
    let new = json!({"name": "natt", "role": "read", "until": until}).to_string();
    let made: serde_json::Value =
        send_as_operator(&node, "POST", "/api/v1/tokens", JSON, &new).await.json();
    assert!(problems(&node, "token").await.is_empty());

    crate::http::roles::send_with_token(
        &node,
        made["token"].as_str().unwrap(),
        "GET",
        "/api/v1/token",
        "",
    )
    .await;
    let found = problems(&node, "token").await;
    assert!(found.len() == 1 && found[0].cause.contains(&until), "{found:?}");
}

#[tokio::test]
async fn an_impaired_node_lists_only_the_cause() {
    let node = empty_node();
    node.world().alert(vec![Trouble {
        kind: TroubleKind::Disk,
        message: "the disk is full".to_owned(),
        hint: "free some space".to_owned(),
        since: now(),
    }]);
    let ids: Vec<String> = problems(&node, "health").await.into_iter().map(|it| it.id).collect();
    assert_eq!(ids, ["health-disk"]);
}
