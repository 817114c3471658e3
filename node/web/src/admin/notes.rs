//! The admin pages for moderating submissions from the public, answering requests and writing the
//! agency's own notes.

use axum::response::Response;
use dela_catalogue::compose::address_meant;
use dela_catalogue::language::{Language, Words};
use dela_core::publish::NoteOutcome;
use dela_core::publish::community::inbox::{Outcome, Received, Submission};
use dela_core::query::{Index, NotesRequest};
use dela_core::reports::health::SEES_SUBMISSIONS;
use dela_core::tasks::spawn_blocking;
use dela_http::App;
use dela_http::error::{ApiError, Kind};
use dela_http::request::run_to_completion;
use dela_os::clock::now;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{NewNote, NoteList, NoteReport, Problem};
use dela_protocol::dcat::Text;
use dela_protocol::id::EntityId;
use dela_protocol::note::{NoteKind, RequestState};
use dela_search::note_words;
use dela_tables::has_identity_number;
use maud::{Markup, html};

use super::auth::{Fields, SignedIn, Submitted};
use super::dataset::wait_until_searchable;
use super::field::{Fields as Form, Line};
use super::findings::technical;
use super::layout::redirect;
use super::{AdminUi, findings};
use crate::components::external_link;
use crate::i18n::notes as words;
use crate::i18n::notes::moderation as msg;
use crate::page::PageResult;
use crate::public::dataset::date;
use crate::public::notes::{rows, subject};

pub(super) const PATH: &str = "/share/notes";

/// How many submissions, requests and notes the page shows, so that it stays below 100 kB.
const SUBMISSIONS_SHOWN: usize = 20;
const NOTES_SHOWN: usize = 10;

/// The kinds of note that staff can start. An answer always belongs to another note.
const KINDS: [NoteKind; 5] =
    [NoteKind::Lesson, NoteKind::Use, NoteKind::Tool, NoteKind::Question, NoteKind::Request];

/// Lists the pending submissions, the requests to the agency, and its own notes.
pub(super) async fn list(app: App, signed: SignedIn) -> Response {
    let submissions = app.reporter().submissions_for(signed.holder.role);
    let done = !signed.param("done").is_empty();
    signed
        .show(app, move |index, ui| {
            let requests = index.asked_of_own(NOTES_SHOWN)?;
            let own = NotesRequest::newest(&NoteKind::ALL, NOTES_SHOWN).signed_by(&index.own());
            let own = index.notes(&own)?;
            let mut shown = Vec::new();
            for submission in submissions.iter().take(SUBMISSIONS_SHOWN) {
                let about = submission.letter.about.first().map(|iri| index.subject_of(iri));
                shown.push(row(ui, submission, about.transpose()?.as_ref()));
            }
            let more = submissions.len().saturating_sub(SUBMISSIONS_SHOWN);
            Ok(page(ui, &shown, more, &requests, &own, done))
        })
        .await
}

fn page(
    ui: &AdminUi<'_>,
    submissions: &[Markup],
    more: usize,
    requests: &NoteList,
    own: &NoteList,
    done: bool,
) -> Markup {
    let text = |words| ui.text(words);
    let main = html! {
        h1 { (text(msg::NAME)) }
        @if done { (ui.success(msg::DONE)) }
        p { a.button href=(ui.path("/share/note")) { (text(msg::WRITE)) } }
        @if ui.holder.role >= SEES_SUBMISSIONS {
            section {
                h2 { (text(msg::LETTERS)) }
                @if submissions.is_empty() { p { (text(msg::NO_SUBMISSIONS)) } } @else {
                    p { (text(msg::SUBMISSIONS_TEXT)) }
                }
                @for submission in submissions { (submission) }
                @if more > 0 { p { "+ " (more) " " (text(msg::WAITING)) } }
            }
        }
        section {
            h2 { (text(msg::ASKED)) }
            @if requests.notes.is_empty() { p { (text(msg::NOT_ASKED)) } }
            (rows(ui.frame, requests))
        }
        @if !own.notes.is_empty() {
            section { h2 { (text(msg::OWN)) } (rows(ui.frame, own)) }
        }
    };
    ui.around(text(msg::NAME), PATH, &main)
}

/// Shows a submission, with a button for each way to handle it.
fn row(
    ui: &AdminUi<'_>,
    received: &Received,
    about: Option<&dela_protocol::api::Subject>,
) -> Markup {
    let Received { id, at, letter: submission, .. } = received;
    // A request that has a subject is already addressed to that subject's agency.
    let is_unaddressed = submission.about.is_empty() && submission.kind != NoteKind::Use;
    let actions: &[(&str, Words)] = if is_unaddressed {
        &[("own", msg::PUBLISH_OWN), ("open", msg::PUBLISH_OPEN)]
    } else {
        &[("open", msg::PUBLISH)]
    };
    let (reason, answer) = (format!("reason-{id}"), format!("answer-{id}"));
    let hidden = html! { (ui.csrf_field()) input type="hidden" name="id" value=(id); };
    let texts = [&submission.title, &submission.text, &submission.creator];
    let is_private = texts.into_iter().any(|text| has_identity_number(text));
    html! {
        article.hit {
            h3 { (submission.title) }
            p.by {
                (ui.text(note_words(submission.kind))) " · " (date(&at.to_string()))
                @if !submission.creator.is_empty() { " · " (submission.creator) }
                @if let Some(about) = about { " · " (subject(ui.frame, about)) }
            }
            @if !submission.text.is_empty() { p.description lang=(submission.language) { (submission.text) } }
            @if !submission.page.is_empty() { p { (external_link::address(&submission.page)) } }
            @if is_private { (findings::identity_number(ui.language())) }
            form.letter method="post" action=(ui.path(PATH)) {
                (hidden)
                @if submission.kind != NoteKind::Use {
                    (ui.field(&answer, msg::OWN_ANSWER, Some(msg::OWN_ANSWER_HINT), &html! {
                        textarea id=(answer) name="answer" rows="3" aria-describedby={ (answer) "-hint" } {}
                    }))
                }
                div.actions {
                    @for (action, name) in actions {
                        button.button type="submit" name="deed" value=(action) { (ui.text(*name)) }
                    }
                }
            }
            // In a form of its own, so that Enter in the reason does not publish the message.
            form.letter method="post" action=(ui.path(PATH)) {
                (hidden)
                (ui.field(&reason, msg::REASON, None, &html! {
                    input type="text" id=(reason) name="reason" autocomplete="off";
                }))
                div.actions {
                    button.button.second type="submit" name="deed" value="pass" { (ui.text(msg::PASS_OVER)) }
                    button.button.second type="submit" name="deed" value="delete" { (ui.text(msg::DELETE)) }
                }
            }
        }
    }
}

/// Publishes, declines or deletes a submission. A published one can be answered at the same time.
pub(super) async fn settle(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let (id, action) = (fields.one("id").to_owned(), fields.one("deed").to_owned());
    let reason = fields.trimmed("reason", 1_000);
    let services = app.clone();
    let done = run_to_completion(async move {
        let (detail, hint) =
            ("the submission has already been handled", "go back to the list of messages");
        let gone = || ApiError::new(Kind::NotFound, detail, hint);
        let inbox = services.inbox.clone().ok_or_else(gone)?;
        let waits = |one: &Received| one.outcome.is_none();
        let received = inbox.find(&id).filter(waits).ok_or_else(gone)?;
        let outcome = match action.as_str() {
            "delete" => None,
            "pass" => Some(Outcome::PassedOver(reason)),
            _ => {
                let own = (action == "own").then(|| profile_iri(&services.index.own()));
                let new = note_of(received.letter, own);
                Some(Outcome::Published(
                    services.publisher.note_with_warnings(new, false).await?.id,
                ))
            }
        };
        let published =
            if let Some(Outcome::Published(note)) = &outcome { Some(*note) } else { None };
        let settled = spawn_blocking(move || {
            if let Some(outcome) = outcome {
                return inbox.settle(&id, outcome, now());
            }
            inbox.try_delete(&id)
        });
        let settled = settled.await.map_err(|error| ApiError::internal(&error))?;
        settled.map(|()| published).map_err(|error| ApiError::internal(&error))
    });
    let answer = fields.one("answer").trim();
    match done.await? {
        Some(note) if !answer.is_empty() => {
            let note = note.to_string();
            let query = dela_http::url::query([("answers", note.as_str()), ("text", answer)]);
            Box::pin(publish(app, signed, Fields::from_query(&query))).await
        }
        _ => {
            wait_until_searchable(&app).await;
            redirect(language, PATH, [("done", "yes")], "")
        }
    }
}

/// Converts a submission to a note. `own` is the agency's IRI, if the note is addressed to it.
fn note_of(submission: Submission, own: Option<String>) -> NewNote {
    let Submission { kind, title, text, creator, page, about, language } = submission;
    let in_language = |text: String| vec![Text { text, language: Some(language.clone()) }];
    NewNote {
        title: in_language(title),
        text: in_language(text),
        creator: Some(creator),
        page: vec![page],
        about: about.into_iter().chain(own).collect(),
        ..NewNote::new(kind)
    }
}

/// Shows the form for a note, or for an answer to one.
pub(super) async fn form(app: App, signed: SignedIn) -> Response {
    let fields = Fields::from_query(&signed.request.query);
    signed.show(app, move |index, ui| note_form(index, ui, &fields, None, None)).await
}

/// Handles the form for a note. If the form is shown again, the audit log records no change.
pub(super) async fn submit(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let about = signed.about.clone();
    let response = Box::pin(publish(app, signed, fields)).await;
    if !response.as_ref().is_ok_and(|response| response.status().is_redirection()) {
        about.changed_nothing();
    }
    response
}

/// Publishes a note, or shows its form again with the warnings or the reason that it was refused.
async fn publish(app: App, signed: SignedIn, fields: Fields) -> PageResult {
    let language = signed.language();
    let new = new_note(&fields, language);
    let is_meant = fields.one("anyway") == "yes" || new.kind == NoteKind::Answer;
    let was_warned = fields.one("warned") == "yes";
    let publisher = app.publisher.clone();
    let done = run_to_completion(async move {
        let impact = publisher.note_with_warnings(new.clone(), true).await?;
        if (is_known(&impact) && !is_meant) || (!impact.more.warnings.is_empty() && !was_warned) {
            return Ok::<_, ApiError>((impact, false));
        }
        Ok((publisher.note_with_warnings(new, false).await?, true))
    });
    let (known, why) = match done.await {
        Ok((report, true)) => {
            wait_until_searchable(&app).await;
            // An answer is shown below its question.
            let shown: EntityId = fields.one("answers").parse().unwrap_or(report.id);
            return redirect(language, &format!("/note/{shown}"), [], "");
        }
        Ok((report, false)) => (Some(report), None),
        Err(error) if error.status().is_client_error() => (None, Some(error.problem)),
        Err(error) => return Err(error.into()),
    };
    let shown = signed
        .show(app, move |index, ui| note_form(index, ui, &fields, known.as_ref(), why.as_deref()));
    Ok(shown.await)
}

fn is_known(report: &NoteReport) -> bool {
    !report.similar.is_empty() || !report.datasets.is_empty()
}

fn new_note(fields: &Fields, language: Language) -> NewNote {
    let in_language = |name| {
        vec![Text { text: fields.one(name).to_owned(), language: Some(language.tag().to_owned()) }]
    };
    let some = |name| Some(fields.one(name).to_owned()).filter(|text| !text.trim().is_empty());
    let answers = some("answers");
    let kind = match &answers {
        Some(_) => NoteKind::Answer,
        None => kind_of(fields),
    };
    let state = RequestState::ALL.into_iter().find(|state| state.name() == fields.one("state"));
    let address = |name| some(name).map(|address| address_meant(&address));
    let is_tool = kind == NoteKind::Tool;
    NewNote {
        title: in_language("title"),
        text: in_language("text"),
        about: answers.or_else(|| some("about")).into_iter().collect(),
        creator: some("creator"),
        page: address("page").filter(|_| !is_tool).into_iter().collect(),
        code_repository: address("page").filter(|_| is_tool),
        cost: some("cost"),
        state,
        dataset: some("dataset").into_iter().collect(),
        ..NewNote::new(kind)
    }
}

fn kind_of(fields: &Fields) -> NoteKind {
    KINDS.into_iter().find(|kind| kind.name() == fields.one("kind")).unwrap_or(NoteKind::Lesson)
}

/// Shows the form for a note, with its values, any similar notes and any error.
fn note_form(
    index: &Index,
    ui: &AdminUi<'_>,
    fields: &Fields,
    known: Option<&NoteOutcome>,
    why: Option<&Problem>,
) -> Result<Markup, ApiError> {
    let text = |words| ui.text(words);
    let answers = fields.one("answers");
    let answered = match answers {
        "" => None,
        name => Some(index.subject_of(&index.subject_named(name)?)?),
    };
    let form = Form { language: ui.language(), faults: &[], kept: &[] };
    let main = html! {
        h1 { (text(if answered.is_some() { msg::ANSWER } else { msg::WRITE })) }
        @if let Some(answered) = &answered { p { (subject(ui.frame, answered)) } }
        @if let Some(why) = why {
            div.errors role="alert" {
                p { strong { (text(msg::CANNOT)) } " " (text(explanation(why))) }
                (technical::english(ui.language(), [why.detail.as_str()]))
            }
        }
        (ui.form("/share/note", &[], &html! {
            @if let Some(known) = known {
                input type="hidden" name="anyway" value="yes";
                @if !known.more.warnings.is_empty() {
                    input type="hidden" name="warned" value="yes";
                    (findings::identity_number(ui.language()))
                }
                @if is_known(known) { (similar_entries(ui, known)) }
            }
            @if answered.is_some() {
                input type="hidden" name="answers" value=(answers);
                (answer_fields(ui, &form, fields))
            } @else {
                (note_fields(ui, &form, fields))
            }
            p {
                button.button type="submit" {
                    (text(if known.is_some() { msg::ANYWAY } else { msg::PUBLISH }))
                }
            }
        }))
    };
    Ok(ui.around(text(msg::NAME), PATH, &main))
}

/// Explains why a note was refused. The hint of the problem names the field.
fn explanation(problem: &Problem) -> Words {
    let field = problem.hint.as_deref().and_then(|hint| hint.strip_prefix("correct the field `"));
    let field = field.and_then(|rest| rest.split('`').next());
    match (field, problem.detail.ends_with("is missing")) {
        (Some("title"), true) => msg::TITLE_MISSING,
        (Some("text"), true) => msg::TEXT_MISSING,
        (Some("title" | "text" | "creator" | "cost"), _) => msg::TOO_LONG,
        (Some("page" | "code_repository"), _) => msg::BAD_ADDRESS,
        _ => msg::UNKNOWN_SUBJECT,
    }
}

fn note_fields(ui: &AdminUi<'_>, form: &Form<'_>, fields: &Fields) -> Markup {
    let line = |name, label| Line::new(name, label, fields.one(name));
    let kinds = KINDS.map(|kind| (kind.name(), ui.text(note_words(kind))));
    html! {
        (form.select(Line::new("kind", msg::KIND, kind_of(fields).name()), &kinds))
        (form.line(line("title", msg::TITLE).required()))
        (form.area(line("text", msg::TEXT).hint(msg::TEXT_HINT), 8))
        (form.line(line("about", msg::ABOUT).hint(msg::ABOUT_HINT)))
        (form.line(line("creator", msg::CREATOR).hint(msg::CREATOR_HINT)))
        (form.line(line("page", msg::PAGE).kind("url")))
        (form.line(line("cost", msg::COST).hint(msg::COST_HINT)))
    }
}

fn answer_fields(ui: &AdminUi<'_>, form: &Form<'_>, fields: &Fields) -> Markup {
    let line = |name, label| Line::new(name, label, fields.one(name));
    let mut states = vec![("", ui.text(msg::NO_STATE))];
    states.extend(RequestState::ALL.map(|state| (state.name(), ui.text(words::state(state)))));
    html! {
        (form.area(line("text", msg::TEXT).required(), 8))
        (form.select(line("state", msg::STATE), &states))
        (form.line(line("dataset", msg::DATASET).hint(msg::DATASET_HINT)))
    }
}

/// Lists the similar notes and datasets that already exist.
fn similar_entries(ui: &AdminUi<'_>, known: &NoteReport) -> Markup {
    let notes = NoteList { total: None, notes: known.similar.clone(), next: None };
    html! {
        section.warning {
            h2 { (ui.text(msg::SIMILAR)) }
            p { (ui.text(msg::SIMILAR_TEXT)) }
            ul.plain {
                @for dataset in &known.datasets {
                    @let title = Text::in_languages(&dataset.title, &["sv", "en"]).unwrap_or(&dataset.iri);
                    li { a href=(ui.path(&format!("/dataset/{}", dataset.id))) { (title) } " – " (dataset.agency_name) }
                }
            }
            (rows(ui.frame, &notes))
        }
    }
}
