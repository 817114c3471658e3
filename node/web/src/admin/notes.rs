//! The form for the agency's own notes and answers.

use axum::response::Response;
use dela_catalogue::compose::address_meant;
use dela_catalogue::language::{Language, Words};
use dela_core::publish::NoteOutcome;
use dela_core::publish::community::messages::PersonalData;
use dela_core::query::Index;
use dela_http::App;
use dela_http::error::{ApiError, Cause};
use dela_http::request::run_to_completion;
use dela_protocol::api::{NewNote, NoteList, NoteReport};
use dela_protocol::dcat::Text;
use dela_protocol::id::EntityId;
use dela_protocol::note::{NoteKind, RequestState};
use dela_search::note_words;
use maud::{Html, html};

use super::auth::{Fields, SignedIn, Submitted};
use super::field::{Fields as Form, Input};
use super::findings::technical;
use super::layout::redirect;
use super::{AdminUi, findings};
use crate::i18n::language::Localised as _;
use crate::i18n::notes as words;
use crate::i18n::notes::moderation as msg;
use crate::page::PageResult;
use crate::public::notes::{rows, subject};

pub(super) mod edit;
pub(super) mod inbox;
mod publishing;

pub(super) const PATH: &str = "/share/notes";

/// The kinds of note that staff can start. An answer always belongs to another note.
const KINDS: [NoteKind; 5] =
    [NoteKind::Lesson, NoteKind::Use, NoteKind::Tool, NoteKind::Question, NoteKind::Request];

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

/// The result of trying to publish a note.
enum Attempt {
    Published(NoteOutcome),
    /// A dry run has found similar entries or personal data.
    NeedsConfirmation(NoteOutcome),
}

/// Publishes a note, or shows its form again with the warnings or the reason that it was refused.
async fn publish(app: App, signed: SignedIn, fields: Fields) -> PageResult {
    let language = signed.language();
    let note = new_note(&fields, language);
    let accepts_similar = fields.value("anyway") == "yes" || note.kind == NoteKind::Answer;
    let was_warned = fields.value("warned") == "yes";

    let publisher = app.publisher.clone();
    let attempt = run_to_completion(async move {
        let is_dry_run = true;
        let impact = publisher.publish_note(note.clone(), is_dry_run).await?;
        let has_identity_number = !impact.more.warnings.is_empty();
        let has_personal_data = !PersonalData::in_note(&note).is_empty();
        let may_be_duplicate = has_similar_entries(&impact) && !accepts_similar;
        if may_be_duplicate || has_identity_number || (has_personal_data && !was_warned) {
            return Ok::<_, ApiError>(Attempt::NeedsConfirmation(impact));
        }

        let is_dry_run = false;
        Ok(Attempt::Published(publisher.publish_note(note, is_dry_run).await?))
    });

    let (dry_run, rejection) = match attempt.await {
        Ok(Attempt::Published(report)) => {
            // An answer is shown below its question.
            let page_id: EntityId = fields.value("answers").parse().unwrap_or(report.id);
            return redirect(language, &format!("/note/{page_id}"), []);
        }
        Ok(Attempt::NeedsConfirmation(impact)) => (Some(impact), None),
        Err(error) if error.status().is_client_error() => (None, Some(error)),
        Err(error) => return Err(error.into()),
    };

    let rendering = signed.show(app, move |index, ui| {
        note_form(index, ui, &fields, dry_run.as_ref(), rejection.as_ref())
    });
    Ok(rendering.await)
}

fn has_similar_entries(report: &NoteReport) -> bool {
    !report.similar.is_empty() || !report.datasets.is_empty()
}

fn new_note(fields: &Fields, language: Language) -> NewNote {
    let in_language = |name| {
        vec![Text {
            text: fields.value(name).to_owned(),
            language: Some(language.tag().to_owned()),
        }]
    };
    let non_empty =
        |name| Some(fields.value(name).to_owned()).filter(|text| !text.trim().is_empty());

    let answers = non_empty("answers");
    let kind = match &answers {
        Some(_) => NoteKind::Answer,
        None => kind_of(fields),
    };
    let state = state_of(fields);
    let address = non_empty("page").map(|address| address_meant(&address));
    // The form has one address field, which for a tool is its code repository.
    let (page, code_repository) =
        if kind == NoteKind::Tool { (None, address) } else { (address, None) };

    NewNote {
        title: in_language("title"),
        text: in_language("text"),
        about: answers.or_else(|| non_empty("about")).into_iter().collect(),
        creator: non_empty("creator"),
        page: page.into_iter().collect(),
        code_repository,
        cost: non_empty("cost"),
        state,
        dataset: non_empty("dataset").into_iter().collect(),
        ..NewNote::new(kind)
    }
}

fn kind_of(fields: &Fields) -> NoteKind {
    KINDS.into_iter().find(|kind| kind.name() == fields.value("kind")).unwrap_or(NoteKind::Lesson)
}

/// Shows the form for a note, with its values, any similar notes and any error.
fn note_form(
    index: &Index,
    ui: &AdminUi<'_>,
    fields: &Fields,
    dry_run: Option<&NoteOutcome>,
    error: Option<&ApiError>,
) -> Result<Html, ApiError> {
    let text = |words| ui.text(words);

    let answers = fields.value("answers");
    let answered = match answers {
        "" => None,
        name => Some(index.subject_of(&index.subject_named(name)?)?),
    };
    let answered_name = answered.as_ref().and_then(|subject| subject.id.as_ref()?.parse().ok());
    let answered_note = answered_name.and_then(|name| index.note(&name).ok());
    let question =
        answered_note.as_ref().and_then(|view| ui.language().choose_text(&view.summary.note.text));

    let form = Form { language: ui.language(), faults: &[], kept: &[] };
    let main = html! {
        h1 { (text(if answered.is_some() { msg::ANSWER } else { msg::WRITE })) }
        @if let Some(answered) = &answered { p { (subject(ui.frame, answered)) } }
        @if let Some((text, lang)) = question { p.description lang=[lang] { (text) } }
        p { (text(msg::IS_PUBLIC)) }
        (refusal(ui, error))
        (ui.form("/share/note", &[], &html! {
            @if let Some(dry_run) = dry_run {
                input type="hidden" name="anyway" value="yes";
                @let signs = PersonalData::in_note(&new_note(fields, ui.language()));
                @if dry_run.more.warnings.is_empty() { (publishing::personal_data(ui, &signs)) }
                @else { (findings::identity_number(ui.language())) }
                @if dry_run.more.warnings.is_empty() && !signs.is_empty() {
                    (ui.checkbox("warned", "warned", msg::MAY_BE_PUBLIC, false))
                }
                @if has_similar_entries(dry_run) { (similar_entries(ui, dry_run)) }
            }
            @if answered.is_some() {
                input type="hidden" name="answers" value=(answers);
                (answer_fields(&form, fields))
            } @else {
                (note_fields(ui, &form, fields))
            }
            p {
                button.button type="submit" {
                    (text(if dry_run.is_some() { msg::ANYWAY } else { msg::PUBLISH }))
                }
            }
        }))
    };
    Ok(ui.in_layout(text(msg::NAME), PATH, &main))
}

fn refusal(ui: &AdminUi<'_>, why: Option<&ApiError>) -> Html {
    html! {
        @if let Some(why) = why {
            div.errors role="alert" {
                p { strong { (ui.text(msg::CANNOT)) } " " (ui.text(explanation(why))) }
                (technical::english(ui.language(), [why.problem.detail.as_str()]))
            }
        }
    }
}

fn state_of(fields: &Fields) -> Option<RequestState> {
    RequestState::ALL.into_iter().find(|state| state.name() == fields.value("state"))
}

fn state_field(form: &Form<'_>, chosen: Option<RequestState>) -> Html {
    let mut states = vec![("", form.text(msg::NO_STATE))];
    states.extend(RequestState::ALL.map(|state| (state.name(), form.text(words::state(state)))));
    form.select(Input::new("state", msg::STATE, chosen.map_or("", RequestState::name)), &states)
}

/// Explains why a note was refused.
fn explanation(error: &ApiError) -> Words {
    let Some(Cause::Field { name, is_missing }) = error.cause.as_deref() else {
        return msg::UNKNOWN_SUBJECT;
    };
    match *name {
        "title" if *is_missing => msg::TITLE_MISSING,
        "text" if *is_missing => msg::TEXT_MISSING,
        "title" | "text" | "creator" | "cost" => msg::TOO_LONG,
        "page" | "code_repository" => msg::BAD_ADDRESS,
        _ => msg::UNKNOWN_SUBJECT,
    }
}

fn note_fields(ui: &AdminUi<'_>, form: &Form<'_>, fields: &Fields) -> Html {
    let line = |name, label| Input::new(name, label, fields.value(name));
    let kinds = KINDS.map(|kind| (kind.name(), ui.text(note_words(kind))));
    html! {
        (form.select(Input::new("kind", msg::KIND, kind_of(fields).name()), &kinds))
        (form.input(line("title", msg::TITLE).required()))
        (form.textarea(line("text", msg::TEXT).hint(msg::TEXT_HINT), 8))
        (form.input(line("about", msg::ABOUT).hint(msg::ABOUT_HINT)))
        (form.input(line("creator", msg::CREATOR).hint(msg::CREATOR_HINT)))
        (form.input(line("page", msg::PAGE).kind("url")))
        (form.input(line("cost", msg::COST).hint(msg::COST_HINT)))
    }
}

fn answer_fields(form: &Form<'_>, fields: &Fields) -> Html {
    let line = |name, label| Input::new(name, label, fields.value(name));

    html! {
        (form.textarea(line("text", msg::TEXT).required(), 8))
        (state_field(form, state_of(fields)))
        (form.input(line("dataset", msg::DATASET).hint(msg::DATASET_HINT)))
    }
}

/// Lists the similar notes and datasets that already exist.
fn similar_entries(ui: &AdminUi<'_>, dry_run: &NoteReport) -> Html {
    let notes = NoteList { total: None, notes: dry_run.similar.clone(), next: None };
    html! {
        section.warning {
            h2 { (ui.text(msg::SIMILAR)) }
            p { (ui.text(msg::SIMILAR_TEXT)) }
            ul.plain {
                @for dataset in &dry_run.datasets {
                    @let title = Text::in_languages(&dataset.title, &["sv", "en"]).unwrap_or(&dataset.iri);
                    li { a href=(ui.path(&format!("/dataset/{}", dataset.id))) { (title) } " – " (dataset.publisher_name()) }
                }
            }
            (rows(ui.frame, &notes))
        }
    }
}
