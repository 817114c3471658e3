//! A citizen's request, end to end: it is submitted on one agency's web UI and answered by another
//! agency.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::ops::Range;

use dela_protocol::api::{HealthPart, HealthState, NewNote};
use dela_protocol::note::{NoteKind, RequestState};
use ureq::Agent;
use ureq::http::header::{COOKIE, HOST, LOCATION, SET_COOKIE};

use crate::nodes::{Node, start_open_federation, swedish};
use crate::outcome::assert_contains_all;

const SPAM_TITLE: &str = "Billiga klockor";

/// A dataset in the second agency's sample catalogue.
const BICYCLES_ON_TRAINS: &str = "https://data.tallmarkstrafiken.example/dataset/cykel-pa-tag";

/// A visitor to a node's web UI, with an IP address and a cookie.
struct Person<'a> {
    node: &'a Node,
    agent: Agent,
    from: String,
    cookie: String,
}

impl<'a> Person<'a> {
    fn at(node: &'a Node, from: &str) -> Self {
        let config = Agent::config_builder().max_redirects(0).max_redirects_will_error(false);
        let agent = config.http_status_as_error(false).build().into();
        Self { node, agent, from: from.to_owned(), cookie: String::new() }
    }

    /// Returns a page.
    fn open(&self, path: &str) -> String {
        let request = self.agent.get(format!("{}{path}", self.node.url));
        let request = request.header("x-forwarded-for", &self.from).header(COOKIE, &self.cookie);
        request.call().unwrap().body_mut().read_to_string().unwrap()
    }

    /// Submits a form with the page's hidden fields, and returns the redirect's location and the
    /// cookie that was set.
    fn send(&self, page: &str, path: &str, fields: &[(&str, &str)]) -> (String, String) {
        let shown = self.open(page);
        let hidden = ["form", "secret", "id"].into_iter().filter_map(|name| {
            let (_, rest) = shown.split_once(&format!("name=\"{name}\" value=\""))?;
            Some((name, rest.split('"').next()?))
        });
        let all: Vec<(&str, &str)> = hidden.chain(fields.iter().copied()).collect();
        let request = self.agent.post(format!("{}{path}", self.node.url));
        let request = request.header("x-forwarded-for", &self.from).header(COOKIE, &self.cookie);
        let host = self.node.url.trim_start_matches("http://");
        let answer = request.header(HOST, host).send_form(all).unwrap();
        let header = |name| {
            let value = answer.headers().get(name).and_then(|value| value.to_str().ok());
            value.unwrap_or_default().to_owned()
        };
        (header(LOCATION), header(SET_COOKIE))
    }

    /// Submits a message, and returns the path of its status page. The path is empty if the message
    /// was refused.
    fn ask(&self, kind: &str, title: &str, text: &str) -> String {
        self.send("/ask", "/ask", &[("kind", kind), ("title", title), ("text", text)]).0
    }

    /// Signs in as the agency's staff.
    fn signed_in(node: &'a Node) -> Self {
        let person = Self::at(node, "127.0.0.1");
        let (_, cookie) =
            person.send("/share", "/share/sign-in", &[("token", &node.operator_token())]);
        let (cookie, _) = cookie.split_once(';').unwrap();
        Self { cookie: cookie.to_owned(), ..person }
    }

    /// Publishes the first message of the inbox, and returns the path to which the node redirects.
    fn publish_first_message(&self) -> String {
        self.send("/share/notes?lang=sv", "/share/notes", &[("deed", "open")]).0
    }
}

#[test]
fn a_citizen_asks_at_one_agency_and_another_one_answers() {
    let [asked, data_owner] = start_open_federation();
    let datasets = data_owner.import_sample_catalogue().datasets;
    asked.wait_until_all_agree_on_datasets(datasets);
    let citizen = Person::at(&asked, "203.0.113.7");
    let request = "Cykelplatser på tågen";

    send_spam_from_different_networks(&asked, 0..500);
    let status_page = citizen.ask("request", request, "Jag pendlar med lastcykel.");
    send_spam_from_different_networks(&asked, 500..1_000);
    assert!(status_page.starts_with("/ask/"), "{status_page}");
    assert!(citizen.open(&status_page).contains("Väntar på att läsas"));
    assert_inbox_is_bounded_and_lists_first(&asked, request);
    assert_nothing_is_published_unread([&asked, &data_owner]);

    let note_page = Person::signed_in(&asked).publish_first_message();
    assert!(note_page.starts_with("/note/"), "{note_page}");
    let statuses = asked.wait_until_all_agree_on_datasets(datasets);
    assert_eq!(statuses[0].root, statuses[1].root);

    let request_id = answer_the_only_request_with(&data_owner, BICYCLES_ON_TRAINS);
    report_and_publish_use(&data_owner, BICYCLES_ON_TRAINS, "Artikel om lastcyklar");
    asked.wait_until_all_agree_on_datasets(datasets);

    let answered = asked.client.note(&request_id).unwrap().value;
    assert_eq!(answered.summary.state, Some(RequestState::Published));
    assert_contains_all(&citizen.open(&status_page), &["✓ Publicerat", "/note/"]);
    let dataset = answered.answers[0].answered_with[0].id.as_ref().unwrap();
    let dataset_page = citizen.open(&format!("/dataset/{dataset}?lang=sv"));
    assert_contains_all(&dataset_page, &["Artikel om lastcyklar", request]);
    assert_health_check_ignores_pending_spam(&asked);
}

fn send_spam_from_different_networks(node: &Node, senders: Range<u32>) {
    for number in senders {
        let [.., high, low] = number.to_be_bytes();
        let sender = Person::at(node, &format!("{}.{low}.0.1", 11 + high));
        sender.ask("question", SPAM_TITLE, "Se https://klockor.example/");
    }
}

fn assert_inbox_is_bounded_and_lists_first(node: &Node, title: &str) {
    let letters = std::fs::read_dir(node.data.join("inbox")).unwrap().count();
    assert!(letters <= 201, "the inbox has {letters} files");

    let inbox = Person::signed_in(node).open("/share/notes?lang=sv");
    let place_of = |text: &str| inbox.find(text).unwrap_or(usize::MAX);
    assert!(place_of(title) < place_of(SPAM_TITLE), "{inbox}");
}

fn assert_nothing_is_published_unread(nodes: [&Node; 2]) {
    for node in nodes {
        assert_eq!(node.client.notes(&[]).unwrap().value.notes.len(), 0);
    }
}

/// Returns the id of the request.
fn answer_the_only_request_with(node: &Node, dataset: &str) -> String {
    let unanswered = node.client.notes(&[("unanswered", "true")]).unwrap().value.notes;
    assert_eq!(unanswered.len(), 1, "{unanswered:?}");
    let request = unanswered[0].id.to_string();

    let answer = NewNote {
        text: swedish("Här är de."),
        about: vec![request.clone()],
        state: Some(RequestState::Published),
        dataset: vec![dataset.to_owned()],
        ..NewNote::new(NoteKind::Answer)
    };
    node.client.write_note(&answer, false).unwrap();
    request
}

/// A journalist reports a use of a dataset, and the staff publish the report.
fn report_and_publish_use(node: &Node, dataset: &str, title: &str) {
    let journalist = Person::at(node, "198.51.100.4");
    let fields = [("kind", "use"), ("title", title), ("about", dataset)];
    let (status_page, _) = journalist.send("/ask", "/ask", &fields);
    assert!(status_page.starts_with("/ask/"));

    Person::signed_in(node).publish_first_message();
}

fn assert_health_check_ignores_pending_spam(node: &Node) {
    let health = node.client.health("sv").unwrap().value.parts;
    let questions = health.iter().find(|part| part.part == HealthPart::Questions).unwrap();
    assert_eq!(questions.state, HealthState::Good, "{}", questions.message);
}
