//! Notes on datasets: writing and finding them, and the life cycle of a request.

use axum::http::StatusCode;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{ChangeKind, NoteList, NoteReport, NoteView, SearchPage, SubjectKind};
use dela_protocol::dcat::Text;
use dela_protocol::note::{Note, NoteKind, RequestState};
use serde_json::{Value, json};

use super::fixture::{Node, OWN, empty_node, node_with_catalogues};
use super::requests::{
    assert_contains_all, expect_json, get_page, request_as_operator, text_between,
};
use super::share::{Browser, encode_form, post};
use super::{Answer, find_dataset_id, get, send, send_as_operator};

/// The IRI of the own dataset that a search for "badplatser" finds.
const BATHING_IRI: &str = "https://data.sjovik.example/bad";

pub(super) fn note(name: &str, kind: NoteKind, title: &str) -> Note {
    let swedish = |text: &str| Text { text: text.to_owned(), language: Some("sv".to_owned()) };
    Note {
        title: vec![swedish(title)],
        text: vec![swedish("Vi mätte och skrev ner hur det gick.")],
        ..Note::new(format!("urn:dela:note:{name}"), kind)
    }
}

pub(super) fn answer(name: &str, to: &Note, state: Option<RequestState>) -> Note {
    let about = vec![to.iri.clone()];
    Note { about, state, ..note(name, NoteKind::Answer, "Svar") }
}

/// Signs notes as the node's own agency or as the other one.
pub(super) fn sign_notes(node: &Node, of_own: bool, notes: &[Note]) {
    let statements: Vec<_> = notes.iter().map(|note| note.statement().unwrap()).collect();
    node.world().publish(of_own, &statements);
}

pub(super) fn own_agency_signs(node: &Node, notes: &[Note]) {
    sign_notes(node, true, notes);
}

pub(super) fn other_agency_signs(node: &Node, notes: &[Note]) {
    sign_notes(node, false, notes);
}

pub(super) fn answer_without_state(name: &str, to: &Note) -> Note {
    answer(name, to, None)
}

pub(super) fn with_subjects(note: Note, iris: &[&str]) -> Note {
    Note { about: iris.iter().map(|iri| (*iri).to_owned()).collect(), ..note }
}

pub(super) fn request_to_own_agency(node: &Node, name: &str, title: &str) -> Note {
    with_subjects(note(name, NoteKind::Request, title), &[&profile_iri(&node.own)])
}

async fn list_notes(node: &Node, query: &str) -> NoteList {
    let answer = get(node, &format!("/api/v1/notes?{query}")).await;
    assert_eq!(answer.status, StatusCode::OK, "{query}: {}", answer.text());
    answer.json()
}

async fn note_count(node: &Node) -> u64 {
    list_notes(node, "").await.total.unwrap()
}

/// Returns the sorted names of the notes that a query finds.
async fn find_notes(node: &Node, query: &str) -> Vec<String> {
    let list = list_notes(node, query).await.notes.into_iter();
    let mut names: Vec<String> =
        list.map(|found| found.note.iri.trim_start_matches("urn:dela:note:").to_owned()).collect();
    names.sort();
    names
}

async fn assert_three_notes_come_in_pages(node: &Node) {
    let first_page = list_notes(node, "limit=2").await;
    assert_eq!(first_page.total, Some(3));
    assert_eq!(first_page.notes.len(), 2);

    let last_page = list_notes(node, &format!("limit=2&after={}", first_page.next.unwrap())).await;
    assert_eq!(last_page.notes.len(), 1);
}

async fn assert_notes_are_not_taken_for_datasets(node: &Node) {
    let by_word_in_note: SearchPage = get(node, "/api/v1/datasets?q=cc0").await.json();
    assert_eq!(by_word_in_note.total, 0);
    let everything: SearchPage = get(node, "/api/v1/datasets").await.json();
    assert_eq!(everything.total, 5, "the fixture's four datasets and one data service");

    for path in ["/catalog.ttl", "/datasets/dcat", "/api/v1/datasets.csv", "/data.json"] {
        let export = get(node, path).await.text();
        assert!(!export.contains("urn:dela:note"), "{path} is for data: {export}");
    }
    assert_eq!(get(node, "/api/v1/notes?kind=dataset").await.status, StatusCode::BAD_REQUEST);
}

async fn assert_pages_show_the_notes_that_concern_them(node: &Node, bathing_id: &str) {
    for (path, text) in [
        ("/search?q=badappen&lang=sv", "1 inlägg om det här"),
        (&format!("/dataset/{bathing_id}?lang=sv"), "Badappen"),
        (&format!("/agency/{}?lang=sv", node.other), "Varför saknas juli?"),
        (&format!("/agency/{}?lang=sv", node.other), "Så valde vi CC0"),
        ("/notes?lang=sv", "Varför saknas juli?"),
        ("/notes?lang=sv&kind=lesson", "Så valde vi CC0"),
        ("/feeds/search.atom?kind=note", "Badappen"),
        (&format!("/api/v1/agencies/{}/catalogue", node.other), "Badappen"),
    ] {
        let page = get_page(node, path).await;
        assert!(page.contains(text), "{text} is not at {path}: {page}");
    }
}

#[tokio::test]
async fn notes_are_found_by_kind_subject_author_or_words() {
    let node = node_with_catalogues();
    let bathing_id = find_dataset_id(&node, "badplatser").await;
    let environment = "http://publications.europa.eu/resource/authority/data-theme/ENVI";
    let app = with_subjects(note("app", NoteKind::Use, "Badappen"), &[BATHING_IRI]);
    let lesson = with_subjects(note("cc0", NoteKind::Lesson, "Så valde vi CC0"), &[environment]);
    let question = note("fel", NoteKind::Question, "Varför saknas juli?");
    other_agency_signs(&node, &[app, lesson]);
    own_agency_signs(&node, &[with_subjects(question, &[BATHING_IRI, &profile_iri(&node.other)])]);

    assert_eq!(find_notes(&node, "").await, ["app", "cc0", "fel"]);
    assert_eq!(find_notes(&node, "kind=use&kind=lesson").await, ["app", "cc0"]);
    assert_eq!(find_notes(&node, &format!("about={bathing_id}")).await, ["app", "fel"]);
    assert_eq!(find_notes(&node, &format!("about={BATHING_IRI}")).await, ["app", "fel"]);
    assert_eq!(find_notes(&node, "about=ENVI").await, ["cc0"]);
    assert_eq!(find_notes(&node, &format!("about={}", node.other)).await, ["fel"]);
    assert_eq!(find_notes(&node, &format!("agency={}", node.own)).await, ["fel"]);
    assert_eq!(find_notes(&node, "q=cc0").await, ["cc0"]);

    assert_three_notes_come_in_pages(&node).await;
    assert_notes_are_not_taken_for_datasets(&node).await;
    assert_pages_show_the_notes_that_concern_them(&node, &bathing_id).await;
}

async fn assert_published_request_shows_its_answers_and_supporter(node: &Node) {
    let id = list_notes(node, "state=published").await.notes.remove(0).id;
    let view: NoteView = get(node, &format!("/api/v1/notes/{id}")).await.json();
    assert_eq!(view.answers.len(), 3);
    assert_eq!(view.summary.answer_count, 3);
    assert_eq!(view.joined.len(), 1);
    assert_eq!(view.summary.joined_count, 1);
    let offered = view.answers.iter().flat_map(|answer| &answer.answered_with);
    assert_eq!(offered.map(|subject| subject.kind).collect::<Vec<_>>(), [SubjectKind::Dataset]);

    let page = get_page(node, &format!("/note/{id}?lang=sv")).await;
    assert_contains_all(
        &page,
        &["En seglare, genom", "Uppgifterna finns här", "✓ Publicerat", "Väntar på samma sak"],
    );
}

async fn assert_bathing_dataset_names_the_request_that_it_answers(node: &Node, title: &str) {
    let dataset = find_dataset_id(node, "badplatser").await;
    let page = get_page(node, &format!("/dataset/{dataset}?lang=sv")).await;
    assert_contains_all(&page, &["Svarar på", title]);

    let dataset_as_note = get(node, &format!("/api/v1/notes/{dataset}")).await;
    assert_eq!(dataset_as_note.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn only_the_addressed_agency_sets_the_state_of_a_request() {
    let node = node_with_catalogues();
    let mut to_us = request_to_own_agency(&node, "djup", "Sjödjup i Sjövik");
    to_us.creator = Some("En seglare".to_owned());
    let to_everybody = note("alla", NoteKind::Request, "Isar");
    other_agency_signs(&node, &[to_us.clone(), to_everybody.clone()]);
    assert_eq!(find_notes(&node, "unanswered=true").await, ["alla", "djup"]);

    // Neither refusal comes from an agency that the request addresses, and support is no answer.
    other_agency_signs(&node, &[answer("annan", &to_us, Some(RequestState::Declined))]);
    own_agency_signs(&node, &[answer("avvisar", &to_everybody, Some(RequestState::Declined))]);
    let support = with_subjects(note("med", NoteKind::Request, "Jag med"), &[&to_us.iri]);
    own_agency_signs(&node, &[support]);
    assert_eq!(find_notes(&node, "unanswered").await, ["alla", "djup"]);

    own_agency_signs(&node, &[answer("planerat", &to_us, Some(RequestState::Planned))]);
    assert_eq!(find_notes(&node, "state=planned").await, ["djup"]);

    let mut with_dataset = answer("finns", &to_us, Some(RequestState::Published));
    with_dataset.dataset = vec![BATHING_IRI.to_owned()];
    own_agency_signs(&node, &[with_dataset]);
    assert_eq!(find_notes(&node, "state=published").await, ["djup"]);
    assert_eq!(find_notes(&node, "unanswered").await, ["alla"]);
    assert_published_request_shows_its_answers_and_supporter(&node).await;
    assert_bathing_dataset_names_the_request_that_it_answers(&node, "Sjödjup i Sjövik").await;
}

/// The title of a dataset in the fixture.
const EXISTING_DATASET_TITLE: &str = "Luftkvalitet i realtid";

fn swedish(text: &str) -> Value {
    json!([{ "text": text, "language": "sv" }])
}

async fn post_json(node: &Node, path: &str, body: &Value) -> Answer {
    send_as_operator(node, "POST", path, "application/json", &body.to_string()).await
}

async fn publish_note(node: &Node, note: &Value) -> NoteReport {
    post_json(node, "/api/v1/notes", note).await.json()
}

async fn preview_note(node: &Node, note: &Value) -> NoteReport {
    post_json(node, "/api/v1/notes?dry_run=true", note).await.json()
}

async fn assert_note_about_a_dataset_is_also_about_its_agency(node: &Node) {
    let bathing_id = find_dataset_id(node, "badplatser").await;
    let question = json!({ "kind": "question", "title": swedish("När?"), "about": [bathing_id] });

    let report = publish_note(node, &question).await;

    assert_eq!(report.note.about[..2], [BATHING_IRI.to_owned(), profile_iri(&node.own)]);
}

async fn assert_invalid_notes_are_refused(node: &Node) {
    for (invalid, named_field) in [
        (json!({ "kind": "lesson" }), "title"),
        (json!({ "kind": "answer", "text": swedish("Ja") }), "about"),
        (json!({ "kind": "lesson", "title": swedish("X"), "state": "seen" }), "state"),
        (json!({ "kind": "lesson", "title": swedish("X"), "iri": BATHING_IRI }), "note"),
    ] {
        let refused = post_json(node, "/api/v1/notes", &invalid).await;
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{invalid}");
        assert_contains_all(&refused.text(), &[named_field]);
    }
}

async fn assert_an_import_leaves_both_notes_alone(node: &Node) {
    expect_json(&send_as_operator(node, "POST", "/api/v1/imports", "text/turtle", OWN).await);
    assert_eq!(note_count(node).await, 2);
}

#[tokio::test]
async fn a_note_goes_from_preview_to_withdrawal_through_the_api() {
    let node = node_with_catalogues();
    let request =
        json!({ "kind": "request", "title": swedish(EXISTING_DATASET_TITLE), "about": ["ENVI"] });

    let preview = preview_note(&node, &request).await;
    let mut suggested_titles = preview.datasets.iter().flat_map(|dataset| &dataset.title);
    assert!(suggested_titles.any(|title| title.text == EXISTING_DATASET_TITLE));
    assert_eq!(note_count(&node).await, 0);
    assert_eq!(node.world().commands, 0);

    let published = publish_note(&node, &request).await;
    assert_eq!(published.change, Some(ChangeKind::Created));
    assert!(published.note.created.is_some());
    let repeated = publish_note(&node, &request).await;
    assert_eq!(repeated.id, published.id);
    assert_eq!(repeated.change, None);

    let similar_request = json!({ "kind": "request", "title": swedish("Luftkvalitet per timme") });
    let [similar] = preview_note(&node, &similar_request).await.similar.try_into().unwrap();
    assert_eq!(similar.id, published.id);

    assert_note_about_a_dataset_is_also_about_its_agency(&node).await;
    assert_invalid_notes_are_refused(&node).await;
    assert_an_import_leaves_both_notes_alone(&node).await;

    let id = published.id;
    expect_json(
        &request_as_operator(&node, "DELETE", &format!("/api/v1/datasets/{id}?reason=x")).await,
    );
    assert_eq!(get(&node, &format!("/api/v1/notes/{id}")).await.status, StatusCode::GONE);
}

/// Submits the public form for questions, and returns the response.
pub(super) async fn submit_question(node: &Node, fields: &[(&str, &str)]) -> Answer {
    let page = get(node, "/ask?lang=sv").await;
    assert_eq!(page.header("cache-control"), "no-store");
    let page = page.text();
    let (_, rest) = page.split_once("name=\"form\" value=\"").expect("the page has a form");
    let mut all = vec![("form", rest.split('"').next().unwrap())];
    all.extend_from_slice(fields);
    let request = post("/ask?lang=sv").body(encode_form(&all).into()).unwrap();
    send(&node.router, request).await
}

/// A visitor's message from the public form.
struct Submission<'a> {
    node: &'a Node,
    status_path: String,
}

impl<'a> Submission<'a> {
    async fn send(node: &'a Node, fields: &[(&str, &str)]) -> Self {
        let sent = submit_question(node, fields).await;
        assert_eq!(sent.status, StatusCode::SEE_OTHER, "{}", sent.text());
        Self { node, status_path: sent.header("location").to_owned() }
    }

    async fn status_page(&self) -> Answer {
        get(self.node, &self.status_path).await
    }

    /// Submits a clerk's decision on the message, and returns the redirect.
    async fn moderate(&self, clerk: &Browser<'_>, fields: &[(&str, &str)]) -> Answer {
        let id = self.status_path.trim_start_matches("/ask/").split('?').next().unwrap();
        let done = clerk.post("/share/notes?lang=sv", &[&[("id", id)], fields].concat()).await;
        assert_eq!(done.status, StatusCode::SEE_OTHER, "{}", done.text());
        done
    }
}

const PUBLISH_AS_OWN: (&str, &str) = ("deed", "own");

async fn assert_form_without_a_title_returns_with_its_text(node: &Node) {
    let refused = submit_question(node, &[("kind", "request"), ("text", "Finns kvar")]).await;

    assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY);
    assert_contains_all(&refused.text(), &["Finns kvar", "med några ord"]);
}

async fn assert_request_is_declined_only_with_a_reason(
    clerk: &Browser<'_>,
    note_id: &str,
    request: &Submission<'_>,
) {
    let form = clerk.get(&format!("/share/note?lang=sv&answers={note_id}")).await.text();
    assert_contains_all(&form, &["Vad blir det av önskemålet?"]);

    let mut fields = vec![("answers", note_id), ("state", "declined")];
    let without_reason = clerk.post("/share/note?lang=sv", &fields).await.text();
    assert_contains_all(&without_reason, &["Det går inte att publicera så här"]);

    fields.push(("text", "Skyddsobjekt"));
    let with_reason = clerk.post("/share/note?lang=sv", &fields).await;
    assert_eq!(with_reason.status, StatusCode::SEE_OTHER, "{}", with_reason.text());
    assert_contains_all(&request.status_page().await.text(), &["Avböjt", "Skyddsobjekt"]);
}

async fn assert_question_can_be_published_with_its_answer(node: &Node, clerk: &Browser<'_>) {
    let question = Submission::send(node, &[("kind", "question"), ("title", "Isar")]).await;

    let done =
        question.moderate(clerk, &[PUBLISH_AS_OWN, ("answer", "Mäts i januari & februari")]).await;

    assert_contains_all(&clerk.follow(&done).await.text(), &["Isar", "januari &amp; februari"]);
    let status_page = question.status_page().await.text();
    assert_contains_all(&status_page, &["januari &amp; februari"]);

    // The sender's feed has only the answers to this question.
    let query = text_between(&status_page, "href=\"/feeds/search.atom?lang=sv&amp;kind=note", "\"");
    let feed_path = format!("/feeds/search.atom?kind=note{}", query.replace("&amp;", "&"));
    let feed = get_page(node, &feed_path).await;
    assert_contains_all(&feed, &["januari"]);
    assert!(!feed.contains("Skyddsobjekt"), "{feed}");
}

async fn assert_sender_sees_the_reason_for_a_dismissal_but_not_for_a_deletion(
    node: &Node,
    clerk: &Browser<'_>,
) {
    for (title, decision, status_text) in
        [("Klockor", "pass", "Reklam"), ("Mer", "delete", "finns inte")]
    {
        let question = Submission::send(node, &[("kind", "question"), ("title", title)]).await;
        question.moderate(clerk, &[("deed", decision), ("reason", "Reklam")]).await;
        assert_contains_all(&question.status_page().await.text(), &[status_text]);
    }
}

#[tokio::test]
async fn public_submissions_wait_for_moderation() {
    let node = node_with_catalogues();
    let clerk = Browser::sign_in(&node).await;
    assert_form_without_a_title_returns_with_its_text(&node).await;

    let fields = [("kind", "request"), ("title", "Sjödjup"), ("text", "<b>Till</b> rodden")];
    let request = Submission::send(&node, &fields).await;
    let while_waiting = request.status_page().await;
    assert_contains_all(&while_waiting.text(), &["Väntar på att läsas", "noindex"]);
    assert_eq!(while_waiting.header("cache-control"), "no-store");
    assert_eq!(note_count(&node).await, 0);

    let to_do_list = clerk.get("/share?lang=sv").await.text();
    assert_contains_all(&to_do_list, &["Fråga</span> Sjödjup"]);
    let inbox = clerk.get("/share/notes?lang=sv").await.text();
    assert_contains_all(&inbox, &["&lt;b&gt;Till&lt;/b&gt; rodden"]);

    request.moderate(&clerk, &[PUBLISH_AS_OWN]).await;
    let inbox_afterwards = clerk.get("/share/notes?lang=sv").await.text();
    assert_contains_all(&inbox_afterwards, &["Väntar på ert svar"]);
    let unanswered = list_notes(&node, &format!("about={}&unanswered", node.own)).await;
    let note_id = unanswered.notes[0].id.to_string();
    assert_contains_all(&request.status_page().await.text(), &[&format!("/note/{note_id}")]);

    assert_request_is_declined_only_with_a_reason(&clerk, &note_id, &request).await;
    assert_question_can_be_published_with_its_answer(&node, &clerk).await;
    assert_sender_sees_the_reason_for_a_dismissal_but_not_for_a_deletion(&node, &clerk).await;
}

#[tokio::test]
async fn the_note_form_asks_for_confirmation_if_something_similar_exists() {
    let node = node_with_catalogues();
    let clerk = Browser::sign_in(&node).await;
    let mut fields =
        vec![("kind", "question"), ("title", EXISTING_DATASET_TITLE), ("text", "Hur?")];

    let unconfirmed = clerk.post("/share/note?lang=sv", &fields).await;
    assert_eq!(unconfirmed.status, StatusCode::OK);
    assert_contains_all(&unconfirmed.text(), &["Finns det redan?", "Hur?"]);
    assert_eq!(note_count(&node).await, 0);

    fields.push(("anyway", "yes"));
    let confirmed = clerk.post("/share/note?lang=sv", &fields).await;
    assert_eq!(confirmed.status, StatusCode::SEE_OTHER, "{}", confirmed.text());
    assert_eq!(note_count(&node).await, 1);
}

#[tokio::test]
async fn a_request_stops_waiting_when_its_addressee_answers_even_without_a_state() {
    let node = node_with_catalogues();
    let request = request_to_own_agency(&node, "djup", "Djup");

    other_agency_signs(&node, &[request.clone(), answer_without_state("tips", &request)]);
    assert_eq!(find_notes(&node, "unanswered").await, ["djup"]);

    own_agency_signs(&node, &[answer_without_state("svar", &request)]);
    assert!(find_notes(&node, "unanswered").await.is_empty());
    let report = get_page(&node, "/report/requests_answered?lang=en").await;
    assert_contains_all(&report, &["requests: 1"]);
}

#[tokio::test]
async fn an_answer_is_listed_only_in_a_search_for_words() {
    let node = empty_node();
    let question = note("fraga", NoteKind::Question, "Vilken licens?");
    let reply = note("svar", NoteKind::Answer, "Vi valde Creative Commons");
    let reply_to_question = with_subjects(reply, &[&question.iri]);

    other_agency_signs(&node, &[question, reply_to_question]);

    assert_eq!(find_notes(&node, "q=creative").await, ["svar"]);
    assert_eq!(find_notes(&node, "").await, ["fraga"]);
}
