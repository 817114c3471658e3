//! Notifications of pending items, delivered as a feed and through the operator's webhook.

use core::time::Duration;
use std::collections::{BTreeSet, VecDeque};
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::thread;

use dela_node::webhook::{Notice, Teller, Webhook, WebhookSettings};
use dela_protocol::federation::card::Card;
use dela_protocol::time::Timestamp;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::council::{agency_card, node_with_one_of_two_seats, post_to_council};
use super::fixture::{Node, council_key};
use super::get;
use super::requests::assert_contains_all;

async fn move_to_admit(node: &Node, card: &Card) {
    let motion = json!({ "kind": "admit", "card": dela_node::belonging::card_to_text(card) });
    let (status, moved) =
        post_to_council(node, "/api/v1/federation/motions", &motion.to_string()).await;
    assert_eq!(status, 201, "{}", moved.text());
}

/// Returns the number of pending items that are not about the node's own health.
fn pending_council_items(node: &Node) -> usize {
    let waiting = node.app.waiting(dela_catalogue::language::Language::English).unwrap();
    waiting.iter().filter(|item| !["health", "problem"].contains(&item.kind)).count()
}

#[tokio::test]
async fn the_council_feed_has_an_entry_for_each_open_vote_and_application() {
    let (node, federation, _other_seat) = node_with_one_of_two_seats();
    let empty_feed = get(&node, "/feeds/council.atom").await;
    assert_eq!(empty_feed.header("content-type"), "application/atom+xml; charset=utf-8");
    assert_eq!(empty_feed.text().matches("<entry").count(), 0);

    let key_seed = 3;
    let applicant = agency_card(key_seed, "Ekby <b>stad</b>", federation, &council_key());
    node.hears_of(applicant.clone());
    move_to_admit(&node, &applicant).await;

    let english = get(&node, "/feeds/council.atom?lang=en").await;
    let vote = "To vote on: Admit Ekby &lt;b&gt;stad";
    let application = "stad&lt;/b&gt; applies for membership";
    assert_contains_all(&english.text(), &[vote, application]);
    assert_eq!(english.text().matches("<entry").count(), 2);
    assert_ne!(english.header("etag"), empty_feed.header("etag"));
    assert_eq!(pending_council_items(&node), 2);

    let swedish = get(&node, "/feeds/council.atom").await;
    assert_contains_all(&swedish.text(), &["Att rösta om: Anta Ekby"]);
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

    pub(super) fn accepting_everything() -> Self {
        Self::start(&[])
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

    /// Returns a dispatcher that may reach these private networks.
    fn dispatcher_allowed_on(&self, networks: &[&str], data: &Path) -> Teller {
        let settings = WebhookSettings {
            url: Some(self.address.clone()),
            networks: networks.iter().map(|network| (*network).to_owned()).collect(),
            ..WebhookSettings::default()
        };
        let webhook = Webhook::read(&settings, data).unwrap().unwrap();
        Teller::open(webhook, data, CancellationToken::new())
    }

    fn message_count(&self) -> usize {
        self.taken.lock().unwrap().len()
    }

    /// Returns the bodies of the messages so far.
    pub(super) fn bodies(&self) -> Vec<Value> {
        let taken = self.taken.lock().unwrap();
        taken.iter().map(|(_, body)| serde_json::from_str(body).unwrap()).collect()
    }

    /// Returns the ids of the messages so far.
    fn message_ids(&self) -> Vec<String> {
        let taken = self.taken.lock().unwrap();
        let id = |head: &str| {
            head.lines().find_map(|line| line.strip_prefix("webhook-id: ").map(str::to_owned))
        };
        taken.iter().map(|(head, _)| id(head).unwrap()).collect()
    }
}

fn motion_notice(id: &str) -> Notice {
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
fn minute(minutes: u64) -> Timestamp {
    Timestamp::from_millis(1_790_000_000_000).after(Duration::from_secs(minutes * 60))
}

/// A mock receiver, and a dispatcher that sends to it.
struct Delivery {
    receiver: Program,
    dispatcher: Teller,
    folder: tempfile::TempDir,
}

impl Delivery {
    /// The receiver responds with these statuses in order, and then with 204.
    fn with_responses(statuses: &[u16]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let receiver = Program::start(statuses);
        let dispatcher = receiver.dispatcher_allowed_on(&["127.0.0.1"], folder.path());
        Self { receiver, dispatcher, folder }
    }

    fn accepting_everything() -> Self {
        Self::with_responses(&[])
    }

    fn restart(&mut self) {
        self.restart_allowed_on(&["127.0.0.1"]);
    }

    fn restart_allowed_on(&mut self, networks: &[&str]) {
        self.dispatcher = self.receiver.dispatcher_allowed_on(networks, self.folder.path());
    }

    /// Runs the dispatcher while these notices are pending, and returns the messages that it sent.
    fn dispatch(&mut self, pending: &[Notice], time: Timestamp) -> Vec<Value> {
        let count_before = self.receiver.message_count();
        self.dispatcher.tell(pending, time).unwrap();
        self.receiver.bodies().split_off(count_before)
    }
}

#[test]
fn a_private_address_gets_messages_only_once_it_is_allowed() {
    let mut delivery = Delivery::accepting_everything();
    let pending = [motion_notice("motion-1")];

    delivery.restart_allowed_on(&[]);
    delivery.dispatch(&pending, minute(0));
    assert_eq!(delivery.receiver.message_count(), 0);

    delivery.restart_allowed_on(&["127.0.0.1"]);
    delivery.dispatch(&pending, minute(1));
    assert_eq!(delivery.receiver.message_count(), 1);
}

#[test]
fn a_failed_message_is_retried_with_backoff_under_the_same_id() {
    // A redirect is a failure too.
    let mut delivery = Delivery::with_responses(&[500, 302]);
    let pending = [motion_notice("motion-1")];

    for (now, attempts) in [(1, 1), (1, 1), (2, 2), (3, 2)] {
        delivery.dispatch(&pending, minute(now));
        assert_eq!(delivery.receiver.message_count(), attempts, "minute {now}");
    }
    delivery.restart();
    delivery.dispatch(&pending, minute(4));

    let ids = delivery.receiver.message_ids();
    assert_eq!(ids, [&*ids[0]; 3]);
    assert!(delivery.receiver.answers.lock().unwrap().is_empty());

    // The third attempt was accepted.
    delivery.dispatch(&pending, minute(5));
    delivery.restart();
    delivery.dispatch(&pending, minute(6));
    assert_eq!(delivery.receiver.message_count(), 3);
}

#[test]
fn a_message_has_the_kind_title_and_data_of_its_notice() {
    let mut delivery = Delivery::accepting_everything();
    let notice = Notice {
        kind: "motion",
        title: "Att rösta om: Anta Ekby".to_owned(),
        data: json!({ "name": "Ekby" }),
        ..motion_notice("motion-1")
    };

    let [message] = delivery.dispatch(&[notice], minute(0)).try_into().unwrap();

    assert_eq!(message["type"], "motion");
    assert_eq!(message["text"], "Att rösta om: Anta Ekby");
    assert_eq!(message["data"]["name"], "Ekby");
}

#[test]
fn a_notice_that_returns_is_sent_again_only_after_a_long_absence() {
    let mut delivery = Delivery::accepting_everything();
    let pending = [motion_notice("motion-1")];
    delivery.dispatch(&pending, minute(4));

    delivery.dispatch(&[], minute(10));
    delivery.dispatch(&pending, minute(20));
    assert_eq!(delivery.receiver.message_count(), 1);

    delivery.dispatch(&[], minute(30));
    delivery.dispatch(&[], minute(95));
    assert_eq!(delivery.receiver.message_count(), 1);

    delivery.dispatch(&pending, minute(96));
    let [first_id, second_id] = delivery.receiver.message_ids().try_into().unwrap();
    assert_ne!(first_id, second_id);
}

#[test]
fn a_flood_of_applications_is_limited_per_hour() {
    let mut delivery = Delivery::accepting_everything();
    let messages_per_hour_max = 30;

    for round in 0..20 {
        let application = |number| motion_notice(&format!("application-{round}-{number}"));
        let flood: Vec<Notice> = (0..256).map(application).collect();
        delivery.dispatch(&flood, minute(0));
    }

    assert_eq!(delivery.receiver.message_count(), messages_per_hour_max);
    let state_file_bytes = std::fs::metadata(delivery.folder.path().join("told")).unwrap().len();
    assert!(state_file_bytes < 200_000, "{state_file_bytes}");
}

/// Restarts the dispatcher, runs it while the disk is in this state, and returns the types of the
/// messages that it sent.
fn message_types_for_disk(delivery: &mut Delivery, state: &str, time: Timestamp) -> Vec<Value> {
    let data = json!({ "state": state, "cause": "The disk is full." });
    let notice = Notice { kind: "health", data, ..motion_notice("health-disk") };
    let pending = if state == "healthy" { Vec::new() } else { vec![notice] };

    delivery.restart();
    delivery.dispatch(&pending, time).iter().map(|body| body["type"].clone()).collect()
}

#[test]
fn each_change_of_a_problem_is_announced_unless_the_problem_flaps() {
    let mut delivery = Delivery::with_responses(&[204, 204, 500]);

    for (now, disk_state, expected_message) in [
        (0, "warning", Some("health")),
        (1, "warning", None),
        (2, "bad", Some("health")),
        (3, "bad", None),
        // This third message gets the status 500, and is retried hours later.
        (4, "healthy", Some("resolved")),
        (200, "healthy", Some("resolved")),
        (201, "healthy", None),
        (300, "bad", Some("health")),
        (301, "healthy", Some("resolved")),
        (302, "bad", Some("health")),
        // The problem flaps, so its end is announced only after an hour without it.
        (303, "healthy", None),
        (304, "bad", None),
        (305, "healthy", None),
        (364, "healthy", None),
        (365, "healthy", Some("resolved")),
        (366, "healthy", None),
    ] {
        let sent = message_types_for_disk(&mut delivery, disk_state, minute(now));
        assert_eq!(sent, expected_message.as_slice(), "minute {now}");
    }

    let ids = delivery.receiver.message_ids();
    assert_eq!(ids[2], ids[3], "a retry has the same id");
    assert_eq!(BTreeSet::from_iter(&ids).len(), ids.len() - 1, "all others differ: {ids:?}");
}
