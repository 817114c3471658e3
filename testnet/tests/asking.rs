//! A citizen's request, end to end: it is submitted on one agency's web UI and answered by another
//! agency.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::path::Path;

use dela_protocol::api::{HealthPart, HealthState, NewNote, NoteView};
use dela_protocol::dcat::Text;
use dela_protocol::note::{NoteKind, RequestState};
use dela_testnet::cluster::{Cluster, Member};
use dela_testnet::{sample, up};
use ureq::Agent;
use ureq::http::header::{COOKIE, HOST, LOCATION, SET_COOKIE};

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

/// A visitor to a node's web UI, with an IP address and a cookie.
struct Person<'a> {
    node: &'a Member,
    agent: Agent,
    from: String,
    cookie: String,
}

impl<'a> Person<'a> {
    fn at(node: &'a Member, from: &str) -> Self {
        let config = Agent::config_builder().max_redirects(0).max_redirects_will_error(false);
        let agent = config.http_status_as_error(false).build().into();
        Self { node, agent, from: from.to_owned(), cookie: String::new() }
    }

    /// Returns a page.
    fn open(&self, path: &str) -> String {
        let request = self.agent.get(format!("{}{path}", self.node.http));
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
        let request = self.agent.post(format!("{}{path}", self.node.http));
        let request = request.header("x-forwarded-for", &self.from).header(COOKIE, &self.cookie);
        let host = self.node.http.trim_start_matches("http://");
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
    fn signed_in(node: &'a Member) -> Self {
        let token = std::fs::read_to_string(node.data.join("token")).unwrap();
        let person = Self::at(node, "127.0.0.1");
        let (_, cookie) = person.send("/share", "/share/sign-in", &[("token", token.trim())]);
        let (cookie, _) = cookie.split_once(';').unwrap();
        Self { cookie: cookie.to_owned(), ..person }
    }
}

#[test]
fn a_citizen_asks_at_one_agency_and_another_one_answers() {
    let agencies = sample::agencies(2);
    let mut cluster = Cluster::start(Path::new(PROGRAM), agencies.clone(), None).unwrap();
    let datasets = up::import(&cluster.members[1].client, agencies[1].catalogue.unwrap()).unwrap();
    cluster.wait_for_agreement(datasets.datasets).unwrap();

    // A thousand spammers, each from a different network.
    let [first, second, ..] = cluster.members.as_slice() else { panic!("two nodes") };
    let citizen = Person::at(first, "203.0.113.7");
    let rubbish = |from: core::ops::Range<u32>| {
        for number in from {
            let [.., high, low] = number.to_be_bytes();
            let sender = Person::at(first, &format!("{}.{low}.0.1", 11 + high));
            sender.ask("question", "Billiga klockor", "Se https://klockor.example/");
        }
    };

    // The citizen's request arrives in the middle of the spam.
    rubbish(0..500);
    let address = citizen.ask("request", "Cykelplatser på tågen", "Jag pendlar med lastcykel.");
    assert!(address.starts_with("/ask/"), "{address}");
    rubbish(500..1_000);
    let letters = std::fs::read_dir(first.data.join("inbox")).unwrap().count();
    assert!(letters <= 201, "the inbox has {letters} files");
    assert!(citizen.open(&address).contains("Väntar på att läsas"));
    let heard = |node: &Member| node.client.notes(&[]).unwrap().value.notes.len();
    assert_eq!((heard(first), heard(second)), (0, 0), "nothing leaves the node unread");

    // The genuine request is listed first.
    let reader = Person::signed_in(first);
    let desk = reader.open("/share/notes?lang=sv");
    let place = |text: &str| desk.find(text).unwrap_or(usize::MAX);
    assert!(place("Cykelplatser på tågen") < place("Billiga klockor"), "{desk}");
    let (done, _) = reader.send("/share/notes?lang=sv", "/share/notes", &[("deed", "open")]);
    assert!(done.starts_with("/note/"), "{done}");
    let agreed = cluster.wait_for_agreement(datasets.datasets).unwrap();
    assert_eq!(agreed[0].root, agreed[1].root);

    // The other agency, which has the data, sees it among the unanswered requests.
    let second = &cluster.members[1];
    let asked = second.client.notes(&[("unanswered", "true")]).unwrap().value.notes;
    assert_eq!(asked.len(), 1, "{asked:?}");
    let dataset = "https://data.tallmarkstrafiken.example/dataset/cykel-pa-tag";
    let answer = NewNote {
        text: vec![Text { text: "Här är de.".to_owned(), language: Some("sv".to_owned()) }],
        about: vec![asked[0].id.to_string()],
        state: Some(RequestState::Published),
        dataset: vec![dataset.to_owned()],
        ..NewNote::new(NoteKind::Answer)
    };
    second.client.write_note(&answer, false).unwrap();

    // A journalist reports a use of the data on the dataset's page.
    let journalist = Person::at(second, "198.51.100.4");
    let used = [("kind", "use"), ("title", "Artikel om lastcyklar"), ("about", dataset)];
    assert!(journalist.send("/ask", "/ask", &used).0.starts_with("/ask/"));
    let editor = Person::signed_in(second);
    editor.send("/share/notes?lang=sv", "/share/notes", &[("deed", "open")]);
    cluster.wait_for_agreement(datasets.datasets).unwrap();

    // Both notes appear on both nodes.
    let first = &cluster.members[0];
    let view: NoteView = first.client.note(&asked[0].id.to_string()).unwrap().value;
    assert_eq!(view.summary.state, Some(RequestState::Published));
    let citizen = Person::at(first, "203.0.113.7");
    let status_page = citizen.open(&address);
    assert!(
        status_page.contains("✓ Publicerat") && status_page.contains("/note/"),
        "{status_page}"
    );
    let id = view.answers[0].answered_with[0].id.clone().unwrap();
    let page = citizen.open(&format!("/dataset/{id}?lang=sv"));
    for text in ["Artikel om lastcyklar", "Cykelplatser på tågen"] {
        assert!(page.contains(text), "{text}: {page}");
    }

    // The health check warns only about old unanswered requests, and ignores the pending spam.
    let health = first.client.health("sv").unwrap().value.parts;
    let questions = health.iter().find(|part| part.part == HealthPart::Questions).unwrap();
    assert_eq!(questions.state, HealthState::Good, "{}", questions.message);
}
