//! Notes on datasets: writing and finding them, and the life cycle of a request.

use axum::http::StatusCode;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{ChangeKind, NoteList, NoteReport, NoteView, SearchPage, SubjectKind};
use dela_protocol::dcat::Text;
use dela_protocol::note::{Note, NoteKind, RequestState};

use serde_json::json;

use super::fixture::{Node, OWN, node_with_catalogues};
use super::share::{Browser, encode_form, post};
use super::{Answer, find_dataset_id, get, send, send_as_operator};

const BATHING: &str = "https://data.sjovik.example/bad";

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

async fn notes(node: &Node, query: &str) -> NoteList {
    let answer = get(node, &format!("/api/v1/notes{query}")).await;
    assert_eq!(answer.status, StatusCode::OK, "{query}: {}", answer.text());
    answer.json()
}

/// Returns the names of the notes that are found.
async fn found(node: &Node, query: &str) -> Vec<String> {
    let list = notes(node, query).await.notes.into_iter();
    let mut names: Vec<String> =
        list.map(|one| one.note.iri.trim_start_matches("urn:dela:note:").to_owned()).collect();
    names.sort();
    names
}

#[tokio::test]
async fn notes_are_found_by_kind_and_subject() {
    let node = node_with_catalogues();
    let bathing = find_dataset_id(&node, "badplatser").await;
    let about = |note: Note, about: &[&str]| Note {
        about: about.iter().map(|iri| (*iri).to_owned()).collect(),
        ..note
    };
    let environment = "http://publications.europa.eu/resource/authority/data-theme/ENVI";
    sign_notes(
        &node,
        false,
        &[
            about(note("app", NoteKind::Use, "Badappen"), &[BATHING]),
            about(note("cc0", NoteKind::Lesson, "Så valde vi CC0"), &[environment]),
        ],
    );
    sign_notes(
        &node,
        true,
        &[about(
            note("fel", NoteKind::Question, "Varför saknas juli?"),
            &[BATHING, &profile_iri(&node.other)],
        )],
    );

    assert_eq!(found(&node, "").await, ["app", "cc0", "fel"]);
    assert_eq!(found(&node, "?kind=use&kind=lesson").await, ["app", "cc0"]);
    for dataset in [&bathing, BATHING] {
        assert_eq!(found(&node, &format!("?about={dataset}")).await, ["app", "fel"]);
    }
    assert_eq!(found(&node, "?about=ENVI").await, ["cc0"]);
    assert_eq!(found(&node, &format!("?about={}", node.other)).await, ["fel"]);
    assert_eq!(found(&node, &format!("?agency={}", node.own)).await, ["fel"]);
    assert_eq!(found(&node, "?q=cc0").await, ["cc0"]);
    assert_eq!(get(&node, "/api/v1/notes?kind=dataset").await.status, StatusCode::BAD_REQUEST);

    let first = notes(&node, "?limit=2").await;
    let next = first.next.unwrap();
    assert_eq!((first.total, first.notes.len()), (Some(3), 2));
    assert_eq!(notes(&node, &format!("?limit=2&after={next}")).await.notes.len(), 1);

    // A dataset search returns only datasets, but the page mentions matching notes.
    let data: SearchPage = get(&node, "/api/v1/datasets?q=cc0").await.json();
    assert_eq!(data.total, 0);
    let everything: SearchPage = get(&node, "/api/v1/datasets").await.json();
    // The fixture has four datasets and one data service.
    assert_eq!(everything.total, 5);
    let page = get(&node, "/search?q=badappen&lang=sv").await.text();
    assert!(page.contains("1 inlägg om det här"), "{page}");
    for (path, title) in [
        (format!("/dataset/{bathing}?lang=sv"), "Badappen"),
        (format!("/agency/{}?lang=sv", node.other), "Varför saknas juli?"),
        (format!("/agency/{}?lang=sv", node.other), "Så valde vi CC0"),
        ("/notes?lang=sv".to_owned(), "Varför saknas juli?"),
        ("/notes?lang=sv&kind=lesson".to_owned(), "Så valde vi CC0"),
        ("/feeds/search.atom?kind=note".to_owned(), "Badappen"),
        (format!("/api/v1/agencies/{}/catalogue", node.other), "Badappen"),
    ] {
        let page = get(&node, &path).await.text();
        assert!(page.contains(title), "{title} is not at {path}: {page}");
    }
    for path in ["/catalog.ttl", "/datasets/dcat", "/api/v1/datasets.csv", "/data.json"] {
        let answer = get(&node, path).await.text();
        assert!(!answer.contains("urn:dela:note"), "{path} is for data: {answer}");
    }
}

#[tokio::test]
async fn the_addressed_agency_sets_the_state_of_a_request() {
    let node = node_with_catalogues();
    let wish = Note {
        about: vec![profile_iri(&node.own)],
        creator: Some("En seglare".to_owned()),
        ..note("djup", NoteKind::Request, "Sjödjup i Sjövik")
    };
    let open = note("alla", NoteKind::Request, "Isar");
    sign_notes(&node, false, &[wish.clone(), open.clone()]);
    assert_eq!(found(&node, "?unanswered=true").await, ["alla", "djup"]);

    // Neither refusal comes from an agency that the request addresses.
    let declined = Some(RequestState::Declined);
    sign_notes(&node, false, &[answer("annan", &wish, declined)]);
    sign_notes(&node, true, &[answer("avvisar", &open, declined)]);
    let too = Note { about: vec![wish.iri.clone()], ..note("med", NoteKind::Request, "Jag med") };
    sign_notes(&node, true, &[too]);
    assert_eq!(found(&node, "?unanswered").await, ["alla", "djup"], "nobody declines for others");

    let planned = answer("planerat", &wish, Some(RequestState::Planned));
    let published = Note {
        dataset: vec![BATHING.to_owned()],
        ..answer("finns", &wish, Some(RequestState::Published))
    };
    sign_notes(&node, true, &[planned]);
    assert_eq!(found(&node, "?state=planned").await, ["djup"]);
    sign_notes(&node, true, &[published]);
    assert_eq!(found(&node, "?state=published").await, ["djup"]);
    assert_eq!(found(&node, "?unanswered").await, ["alla"]);

    let id = notes(&node, "?state=published").await.notes.remove(0).id;
    let view: NoteView = get(&node, &format!("/api/v1/notes/{id}")).await.json();
    assert_eq!((view.answers.len(), view.joined.len()), (3, 1));
    assert_eq!((view.summary.answer_count, view.summary.joined_count), (3, 1));
    let with: Vec<_> = view.answers.iter().flat_map(|answer| &answer.answered_with).collect();
    assert_eq!((with.len(), with[0].kind), (1, SubjectKind::Dataset));

    let page = get(&node, &format!("/note/{id}?lang=sv")).await.text();
    for text in
        ["En seglare, genom", "Uppgifterna finns här", "✓ Publicerat", "Väntar på samma sak"]
    {
        assert!(page.contains(text), "{text}: {page}");
    }
    let bathing = find_dataset_id(&node, "badplatser").await;
    let page = get(&node, &format!("/dataset/{bathing}?lang=sv")).await.text();
    assert!(page.contains("Svarar på") && page.contains("Sjödjup i Sjövik"), "{page}");
    let no_note = get(&node, &format!("/api/v1/notes/{bathing}")).await;
    assert_eq!(no_note.status, StatusCode::NOT_FOUND);
}

/// Writes a note with the token.
async fn write_note(node: &Node, query: &str, body: &serde_json::Value) -> Answer {
    let path = format!("/api/v1/notes{query}");
    send_as_operator(node, "POST", &path, "application/json", &body.to_string()).await
}

#[tokio::test]
async fn a_new_note_is_shown_similar_ones_and_published_once() {
    let node = node_with_catalogues();
    let title = |text: &str| json!([{ "text": text, "language": "sv" }]);
    let wish =
        json!({ "kind": "request", "title": title("Luftkvalitet i realtid"), "about": ["ENVI"] });
    // The title is that of a dataset in the fixture.
    let foreseen: NoteReport = write_note(&node, "?dry_run=true", &wish).await.json();
    let mut titles = foreseen.datasets.iter().flat_map(|one| &one.title);
    assert!(titles.any(|title| title.text == "Luftkvalitet i realtid"));
    assert_eq!((notes(&node, "").await.total, node.world().commands), (Some(0), 0));

    let first: NoteReport = write_note(&node, "", &wish).await.json();
    assert_eq!(first.change, Some(ChangeKind::Created));
    assert!(first.note.created.is_some());
    let again: NoteReport = write_note(&node, "", &wish).await.json();
    assert_eq!((again.id, again.change), (first.id, None));
    let like = json!({ "kind": "request", "title": title("Luftkvalitet per timme") });
    let like: NoteReport = write_note(&node, "?dry_run=true", &like).await.json();
    assert_eq!(like.similar.iter().map(|one| one.id).collect::<Vec<_>>(), [first.id]);

    // A note about a dataset also gets the dataset's agency and theme as subjects.
    let bathing = find_dataset_id(&node, "badplatser").await;
    let about = json!({ "kind": "question", "title": title("När?"), "about": [bathing] });
    let about: NoteReport = write_note(&node, "", &about).await.json();
    assert_eq!(about.note.about[..2], [BATHING.to_owned(), profile_iri(&node.own)]);

    for (wrong, field) in [
        (json!({ "kind": "lesson" }), "title"),
        (json!({ "kind": "answer", "text": title("Ja") }), "about"),
        (json!({ "kind": "lesson", "title": title("X"), "state": "seen" }), "state"),
        (json!({ "kind": "lesson", "title": title("X"), "iri": BATHING }), "note"),
    ] {
        let refused = write_note(&node, "", &wrong).await;
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{wrong}");
        assert!(refused.text().contains(field), "{}", refused.text());
    }
    // An import replaces only datasets, and leaves the notes alone.
    let import = send_as_operator(&node, "POST", "/api/v1/imports", "text/turtle", OWN).await;
    assert_eq!(import.status, StatusCode::OK, "{}", import.text());
    assert_eq!(notes(&node, "").await.total, Some(2));
    let path = format!("/api/v1/datasets/{}?reason=x", first.id);
    assert_eq!(send_as_operator(&node, "DELETE", &path, "", "").await.status, StatusCode::OK);
    assert_eq!(get(&node, &format!("/api/v1/notes/{}", first.id)).await.status, StatusCode::GONE);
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

#[tokio::test]
async fn public_submissions_wait_for_moderation() {
    let node = node_with_catalogues();
    let nothing = submit_question(&node, &[("kind", "request"), ("text", "Finns kvar")]).await;
    assert_eq!(nothing.status, StatusCode::UNPROCESSABLE_ENTITY);
    assert!(nothing.text().contains("Finns kvar") && nothing.text().contains("med några ord"));

    let wish = [("kind", "request"), ("title", "Sjödjup"), ("text", "<b>Till</b> rodden")];
    let sent = submit_question(&node, &wish).await;
    assert_eq!(sent.status, StatusCode::SEE_OTHER, "{}", sent.text());
    let address = sent.header("location").to_owned();
    let status_page = get(&node, &address).await;
    assert!(
        status_page.text().contains("Väntar på att läsas")
            && status_page.text().contains("noindex")
    );
    assert_eq!(status_page.header("cache-control"), "no-store");
    assert_eq!(notes(&node, "").await.total, Some(0));

    // A clerk publishes the request as the agency's own.
    let desk = Browser::sign_in(&node).await;
    let home = desk.get("/share?lang=sv").await.text();
    assert!(home.contains("Fråga</span> Sjödjup"), "{home}");
    let page = desk.get("/share/notes?lang=sv").await.text();
    assert!(page.contains("&lt;b&gt;Till&lt;/b&gt; rodden"), "{page}");
    let id = address.trim_start_matches("/ask/").split('?').next().unwrap();
    let done = desk.post("/share/notes?lang=sv", &[("id", id), ("deed", "own")]).await;
    assert_eq!(done.status, StatusCode::SEE_OTHER, "{}", done.text());
    assert!(desk.get("/share/notes?lang=sv").await.text().contains("Väntar på ert svar"));
    let asked = notes(&node, &format!("?about={}&unanswered", node.own)).await.notes.remove(0);
    assert!(get(&node, &address).await.text().contains(&format!("/note/{}", asked.id)));

    // The answer is also written in the web UI, and appears on the sender's status page.
    let form = desk.get(&format!("/share/note?lang=sv&answers={}", asked.id)).await.text();
    assert!(form.contains("Vad blir det av önskemålet?"), "{form}");
    let answers = asked.id.to_string();
    let declined = [("answers", answers.as_str()), ("state", "declined")];
    let why = desk.post("/share/note?lang=sv", &declined).await.text();
    assert!(why.contains("Det går inte att publicera så här"), "{why}");
    let declined = [declined[0], declined[1], ("text", "Skyddsobjekt")];
    let done = desk.post("/share/note?lang=sv", &declined).await;
    assert_eq!(done.status, StatusCode::SEE_OTHER, "{}", done.text());
    let status_page = get(&node, &address).await.text();
    assert!(
        status_page.contains("Avböjt") && status_page.contains("Skyddsobjekt"),
        "{status_page}"
    );

    // A message is published and answered in one step, and the sender can follow further answers.
    let sent = submit_question(&node, &[("kind", "question"), ("title", "Isar")]).await;
    let address = sent.header("location");
    let id = address.trim_start_matches("/ask/").split('?').next().unwrap();
    let fields = [("id", id), ("deed", "own"), ("answer", "Mäts i januari & februari")];
    let page = desk.follow(&desk.post("/share/notes?lang=sv", &fields).await).await.text();
    assert!(page.contains("Isar") && page.contains("januari &amp; februari"), "{page}");
    let status_page = get(&node, address).await.text();
    assert!(status_page.contains("januari &amp; februari"), "{status_page}");
    let (_, feed) =
        status_page.split_once("href=\"/feeds/search.atom?lang=sv&amp;kind=note").unwrap();
    let query = feed.split('"').next().unwrap().replace("&amp;", "&");
    let feed = get(&node, &format!("/feeds/search.atom?kind=note{query}")).await.text();
    assert!(feed.contains("januari") && !feed.contains("Skyddsobjekt"), "{feed}");

    // One message is dismissed with a reason, and another is deleted without a trace.
    for (title, deed, left) in [("Klockor", "pass", "Reklam"), ("Mer", "delete", "finns inte")] {
        let sent = submit_question(&node, &[("kind", "question"), ("title", title)]).await;
        let address = sent.header("location").to_owned();
        let id = address.trim_start_matches("/ask/").split('?').next().unwrap();
        let fields = [("id", id), ("deed", deed), ("reason", "Reklam")];
        assert_eq!(desk.post("/share/notes", &fields).await.status, StatusCode::SEE_OTHER);
        assert!(get(&node, &address).await.text().contains(left), "{deed}");
    }
}

#[tokio::test]
async fn the_note_form_shows_existing_notes_first() {
    let node = node_with_catalogues();
    let desk = Browser::sign_in(&node).await;
    // The title is that of a dataset in the fixture.
    let fields = [("kind", "question"), ("title", "Luftkvalitet i realtid"), ("text", "Hur?")];
    let known = desk.post("/share/note?lang=sv", &fields).await;
    assert_eq!(known.status, StatusCode::OK);
    assert!(known.text().contains("Finns det redan?") && known.text().contains("Hur?"));
    assert_eq!(notes(&node, "").await.total, Some(0));
    let meant = [fields[0], fields[1], fields[2], ("anyway", "yes")];
    let done = desk.post("/share/note?lang=sv", &meant).await;
    assert_eq!(done.status, StatusCode::SEE_OTHER, "{}", done.text());
    assert_eq!(notes(&node, "").await.total, Some(1));
}

#[tokio::test]
async fn a_request_stops_waiting_when_its_addressee_answers_also_without_a_status() {
    let node = node_with_catalogues();
    let wish =
        Note { about: vec![profile_iri(&node.own)], ..note("djup", NoteKind::Request, "Djup") };
    sign_notes(&node, false, &[wish.clone(), answer("tips", &wish, None)]);
    assert_eq!(found(&node, "?unanswered").await, ["djup"]);
    sign_notes(&node, true, &[answer("svar", &wish, None)]);
    assert_eq!(found(&node, "?unanswered").await, [""; 0]);
    assert!(get(&node, "/report/requests_answered?lang=en").await.text().contains("requests: 1"));
}

#[tokio::test]
async fn words_also_find_an_answer() {
    let node = super::fixture::empty_node();
    let question = note("fraga", NoteKind::Question, "Vilken licens?");
    let reply = Note {
        title: note("", NoteKind::Answer, "Vi valde Creative Commons").title,
        ..answer("svar", &question, None)
    };
    sign_notes(&node, false, &[question, reply]);
    assert_eq!(found(&node, "?q=creative").await, ["svar"]);
    assert_eq!(found(&node, "").await, ["fraga"]);
}
