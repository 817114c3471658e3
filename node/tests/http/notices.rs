//! Notifications of pending items, delivered as a feed and through the operator's webhook.

use core::time::Duration;
use std::collections::VecDeque;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::thread;

use dela_node::webhook::{Notice, Teller, Webhook, WebhookSettings};
use dela_protocol::time::Timestamp;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::council::{agency_card, node_with_one_of_two_seats, post_to_council};
use super::fixture::council_key;
use super::get;

#[tokio::test]
async fn open_votes_and_applications_are_a_feed() {
    let (node, id, _) = node_with_one_of_two_seats();
    let empty = get(&node, "/feeds/council.atom").await;
    assert_eq!(empty.header("content-type"), "application/atom+xml; charset=utf-8");
    assert!(!empty.text().contains("<entry"), "{}", empty.text());
    let ekby = agency_card(3, "Ekby <b>stad</b>", id, &council_key());
    node.hears_of(ekby.clone());
    let motion = json!({ "kind": "admit", "card": dela_node::belonging::card_to_text(&ekby) });
    let (status, moved) =
        post_to_council(&node, "/api/v1/federation/motions", &motion.to_string()).await;
    assert_eq!(status, 201, "{}", moved.text());

    let feed = get(&node, "/feeds/council.atom?lang=en").await;
    let text = feed.text();
    // One entry is the motion, and the other is the application.
    assert_eq!(text.matches("<entry").count(), 2, "{text}");
    assert!(text.contains("To vote on: Admit Ekby &lt;b&gt;stad"), "{text}");
    assert!(text.contains("stad&lt;/b&gt; applies for membership"), "{text}");
    assert_ne!(feed.header("etag"), empty.header("etag"));
    assert!(get(&node, "/feeds/council.atom").await.text().contains("Att rösta om: Anta Ekby"));
    let waiting = node.app.waiting(dela_catalogue::language::Language::English).unwrap();
    assert_eq!(waiting.iter().filter(|one| !["health", "problem"].contains(&one.kind)).count(), 2);
}

/// A mock webhook receiver. It responds with the given statuses in order, and then with 204.
pub(super) struct Program {
    address: String,
    answers: Arc<Mutex<VecDeque<u16>>>,
    taken: Arc<Mutex<Vec<(String, String)>>>,
}

impl Program {
    pub(super) fn start(answers: &[u16]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = format!("http://{}/hooks/hemlig", listener.local_addr().unwrap());
        let answers = Arc::new(Mutex::new(answers.iter().copied().collect::<VecDeque<u16>>()));
        let taken = Arc::new(Mutex::new(Vec::new()));
        let told = Arc::clone(&answers);
        let log = Arc::clone(&taken);
        thread::spawn(move || {
            for stream in listener.incoming().map_while(Result::ok) {
                let mut lines = BufReader::new(&stream);
                let mut head = String::new();
                let mut line = String::new();
                while lines.read_line(&mut line).unwrap_or(0) > 2 {
                    head.push_str(&line.to_lowercase());
                    line.clear();
                }
                let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
                let mut body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
                lines.read_exact(&mut body).unwrap();
                log.lock().unwrap().push((head, String::from_utf8(body).unwrap()));
                let status = told.lock().unwrap().pop_front().unwrap_or(204);
                let answer = format!(
                    "HTTP/1.1 {status} X\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
                );
                (&stream).write_all(answer.as_bytes()).unwrap();
            }
        });
        Self { address, answers, taken }
    }

    /// Returns a dispatcher for this receiver, as after a start with this data folder.
    pub(super) fn teller(&self, data: &Path) -> Teller {
        let settings = WebhookSettings {
            url: Some(self.address.clone()),
            networks: vec!["127.0.0.1".to_owned()],
            language: Some("en".to_owned()),
            ..WebhookSettings::default()
        };
        let webhook = Webhook::read(&settings, data).unwrap().unwrap();
        Teller::open(webhook, data, CancellationToken::new())
    }

    /// Returns the bodies of the messages so far.
    pub(super) fn bodies(&self) -> Vec<Value> {
        let taken = self.taken.lock().unwrap();
        taken.iter().map(|(_, body)| serde_json::from_str(body).unwrap()).collect()
    }

    /// Returns the ids of the messages so far.
    fn ids(&self) -> Vec<String> {
        let taken = self.taken.lock().unwrap();
        let id = |head: &str| {
            head.lines().find_map(|line| line.strip_prefix("webhook-id: ").map(str::to_owned))
        };
        taken.iter().map(|(head, _)| id(head).unwrap()).collect()
    }
}

fn notice(id: &str) -> Notice {
    Notice {
        id: id.to_owned(),
        kind: "motion",
        title: "Att rösta om: Anta Ekby".to_owned(),
        text: String::new(),
        since: Timestamp::from_millis(1_790_000_000_000),
        data: json!({ "name": "Ekby" }),
    }
}

/// Returns the time that is this many minutes after the start of the notices.
fn at(minutes: u64) -> Timestamp {
    Timestamp::from_millis(1_790_000_000_000).after(Duration::from_secs(minutes * 60))
}

#[test]
fn a_message_is_retried_until_it_is_accepted_and_then_never_sent_again() {
    let folder = tempfile::tempdir().unwrap();
    // The first two deliveries fail, since a redirect is not followed.
    let program = Program::start(&[500, 302]);
    let open = |networks: &[&str]| {
        let settings = WebhookSettings {
            url: Some(program.address.clone()),
            networks: networks.iter().map(|network| (*network).to_owned()).collect(),
            ..WebhookSettings::default()
        };
        let webhook = Webhook::read(&settings, folder.path()).unwrap().unwrap();
        Teller::open(webhook, folder.path(), CancellationToken::new())
    };
    let one = [notice("motion-1")];
    // A private address is refused unless it is allowed.
    open(&[]).tell(&one, at(0)).unwrap();
    assert!(program.ids().is_empty());

    let mut teller = open(&["127.0.0.1"]);
    teller.tell(&one, at(1)).unwrap();
    teller.tell(&one, at(1)).unwrap();
    assert_eq!(program.ids().len(), 1, "it waits after a failure");
    teller.tell(&one, at(2)).unwrap();
    teller.tell(&one, at(3)).unwrap();
    assert_eq!(program.ids().len(), 2, "and longer after the next");
    // As after a restart.
    let mut teller = open(&["127.0.0.1"]);
    teller.tell(&one, at(4)).unwrap();
    let ids = program.ids();
    assert_eq!(ids.len(), 3);
    assert!(ids.iter().all(|id| *id == ids[0]), "{ids:?}");
    assert!(program.answers.lock().unwrap().is_empty());
    let body: Value = serde_json::from_str(&program.taken.lock().unwrap()[2].1).unwrap();
    assert_eq!((&body["type"], &body["data"]["name"]), (&json!("motion"), &json!("Ekby")));
    assert_eq!(body["text"], "Att rösta om: Anta Ekby");
    teller.tell(&one, at(5)).unwrap();
    open(&["127.0.0.1"]).tell(&one, at(6)).unwrap();
    assert_eq!(program.ids().len(), 3, "it was taken");

    // A notice that returns soon is not sent again, but one that returns later is.
    for (minute, waits, messages) in
        [(10, false, 3), (20, true, 3), (30, false, 3), (95, false, 3), (96, true, 4)]
    {
        teller.tell(if waits { &one } else { &[] }, at(minute)).unwrap();
        assert_eq!(program.ids().len(), messages, "{minute}");
    }
    assert_ne!(program.ids()[3], ids[0]);
}

#[test]
fn a_flood_of_applications_is_limited_per_hour() {
    let folder = tempfile::tempdir().unwrap();
    let program = Program::start(&[]);
    let mut teller = program.teller(folder.path());
    for round in 0..20 {
        let many: Vec<Notice> =
            (0..256).map(|number| notice(&format!("application-{round}-{number}"))).collect();
        teller.tell(&many, at(0)).unwrap();
    }
    // At most 30 messages are sent in an hour.
    assert_eq!(program.ids().len(), 30);
    // The record of what was sent stays small too.
    let kept = std::fs::metadata(folder.path().join("told")).unwrap().len();
    assert!(kept < 200_000, "{kept}");
}

#[test]
fn a_problem_is_announced_at_its_start_when_it_worsens_and_at_its_end_but_not_while_it_flaps() {
    let folder = tempfile::tempdir().unwrap();
    let program = Program::start(&[204, 204, 500]);
    for (minute, state, sent) in [
        (0, Some("warning"), Some("health")),
        (1, Some("warning"), None),
        (2, Some("bad"), Some("health")),
        (3, Some("bad"), None),
        // The first delivery of the end fails, and the retry comes hours later.
        (4, None, Some("resolved")),
        (200, None, Some("resolved")),
        (201, None, None),
        (300, Some("bad"), Some("health")),
        (301, None, Some("resolved")),
        (302, Some("bad"), Some("health")),
        // The problem flaps, so its end is announced only after an hour without it.
        (303, None, None),
        (304, Some("bad"), None),
        (305, None, None),
        (364, None, None),
        (365, None, Some("resolved")),
        (366, None, None),
    ] {
        let data = |state| json!({ "state": state, "cause": "The disk is full." });
        let disk =
            state.map(|it| Notice { kind: "health", data: data(it), ..notice("health-disk") });
        let before = program.ids().len();

        // A new dispatcher each time, as after a restart.
        program.teller(folder.path()).tell(disk.as_slice(), at(minute)).unwrap();
        let kinds: Vec<_> =
            program.bodies()[before..].iter().map(|it| it["type"].clone()).collect();
        assert_eq!(kinds, sent.as_slice(), "minute {minute}");
    }

    let mut ids = program.ids();
    assert_eq!(ids.remove(2), ids[2], "a retry has the same id");
    assert_eq!(std::collections::BTreeSet::from_iter(&ids).len(), ids.len(), "{ids:?}");
}
