//! Corrects or takes down a note that the agency has published.

use dela_catalogue::compose::address_meant;
use dela_core::publish::PublishError;
use dela_core::publish::community::messages::PersonalData;
use dela_core::query::DatasetName;
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::run_to_completion;
use dela_protocol::api::{NewNote, NoteSummary};
use dela_protocol::dcat::Text;
use dela_protocol::id::EntityId;
use dela_protocol::note::{Note, NoteKind};
use maud::{Html, html};

use super::publishing::{consent, personal_data};
use super::{refusal, state_field, state_of};
use crate::admin::AdminUi;
use crate::admin::auth::{Fields, SignedIn, Submitted, run_blocking};
use crate::admin::field::{Fields as Form, Input};
use crate::admin::layout::redirect;
use crate::i18n::general;
use crate::i18n::language::Language;
use crate::i18n::notes::moderation as msg;
use crate::page::PageResult;

pub(in crate::admin) const PATH: &str = "/share/note/edit";
pub(in crate::admin) const WITHDRAW_PATH: &str = "/share/note/withdraw";

async fn own_note(app: &App, id: &str) -> PageResult<NoteSummary> {
    let name = id.parse::<DatasetName>()?;
    let index = app.index.clone();
    let found = run_blocking(move || Ok(index.note(&name)?.summary)).await?;
    if found.agency == app.index.own() {
        Ok(found)
    } else {
        Err(PublishError::NotOwn(found.id).into())
    }
}

/// Applies the fields of a form to a note. Each translation and each link has a numbered field.
fn apply_edits(mut note: Note, fields: &Fields, language: Language) -> NewNote {
    if note.text.is_empty() {
        note.text.push(Text { text: String::new(), language: Some(language.tag().to_owned()) });
    }
    for (name, texts) in [("title", &mut note.title), ("text", &mut note.text)] {
        for (number, translation) in texts.iter_mut().enumerate() {
            if let Some(typed) = fields.sent(&format!("{name}{number}")) {
                translation.text = typed.replace('\r', "");
            }
        }
    }
    for (number, page) in note.page.iter_mut().enumerate() {
        if let Some(typed) = fields.sent(&format!("page{number}")) {
            *page = address_meant(typed);
        }
    }
    note.creator = fields.sent("creator").map(str::to_owned).or(note.creator);
    note.cost = fields.sent("cost").map(str::to_owned).or(note.cost);
    if fields.sent("state").is_some() {
        note.state = state_of(fields);
    }
    note.into()
}

pub(in crate::admin) async fn form(app: App, signed: SignedIn) -> PageResult {
    let found = own_note(&app, &signed.param("id")).await?;
    let note = apply_edits(found.note, &Fields::default(), signed.language());
    Ok(signed.show(app, move |_, ui| Ok(page(ui, found.id, &note, None))).await)
}

pub(in crate::admin) async fn save(
    app: App,
    Submitted { signed, fields }: Submitted,
) -> PageResult {
    let published = own_note(&app, fields.value("id")).await?;
    let note = apply_edits(published.note, &fields, signed.language());

    let mut refusal = None;
    if fields.value("anyway") == "yes" || PersonalData::in_note(&note).is_empty() {
        let publisher = app.publisher.clone();
        let sent = note.clone();
        let is_dry_run = false;
        let publish = async move { publisher.publish_note(sent, is_dry_run).await };
        match run_to_completion(Box::pin(publish)).await {
            Ok(_) => {
                // An answer is shown below its question.
                let is_answer = note.kind == NoteKind::Answer;
                let question = if is_answer { published.subjects.first() } else { None };
                let question_id = question.and_then(|question| question.id.clone());
                let path =
                    format!("/note/{}", question_id.unwrap_or_else(|| published.id.to_string()));
                return redirect(signed.language(), &path, []);
            }
            Err(error) if error.status().is_client_error() => refusal = Some(error),
            Err(error) => return Err(error.into()),
        }
    }

    signed.about.changed_nothing();
    Ok(signed.show(app, move |_, ui| Ok(page(ui, published.id, &note, refusal.as_ref()))).await)
}

pub(in crate::admin) async fn withdraw(
    app: App,
    Submitted { signed, fields }: Submitted,
) -> PageResult {
    let id = own_note(&app, fields.value("id")).await?.id;
    let publisher = app.publisher.clone();
    run_to_completion(Box::pin(async move { publisher.withdraw_note(id).await })).await?;
    redirect(signed.language(), super::PATH, [("done", "withdrawn")])
}

fn page(ui: &AdminUi<'_>, id: EntityId, note: &NewNote, error: Option<&ApiError>) -> Html {
    let form = Form { language: ui.language(), faults: &[], kept: &[] };
    let personal_data_signs = PersonalData::in_note(note);

    let main = html! {
        h1 { (ui.text(msg::EDIT)) }
        (refusal(ui, error))
        (personal_data(ui, &personal_data_signs))
        p { (ui.text(msg::IS_PUBLIC)) }
        (ui.form(PATH, &[("id", &id)], &html! {
            @for (number, title) in note.title.iter().enumerate() {
                (form.input(Input::new(&format!("title{number}"), msg::TITLE, &title.text)))
            }
            @for (number, text) in note.text.iter().enumerate() {
                (form.textarea(Input::new(&format!("text{number}"), msg::TEXT, &text.text), 6))
            }
            @for (number, page) in note.page.iter().enumerate() {
                (form.input(Input::new(&format!("page{number}"), msg::PAGE, page).kind("url")))
            }
            @if let Some(creator) = &note.creator {
                (form.input(Input::new("creator", msg::CREATOR, creator).hint(msg::SENDER_HINT)))
            }
            @if let Some(cost) = &note.cost { (form.input(Input::new("cost", msg::COST, cost))) }
            @if note.kind == NoteKind::Answer { (state_field(&form, note.state)) }
            (consent(ui, &personal_data_signs))
            (ui.submit_or_cancel(general::SAVE, super::PATH))
        }))
        section {
            h2 { (ui.text(msg::TAKE_DOWN)) }
            p { (ui.text(msg::TAKE_DOWN_TEXT)) }
            (ui.form(WITHDRAW_PATH, &[("id", &id)], &ui.button(msg::TAKE_DOWN, &"")))
        }
    };
    ui.in_layout(ui.text(msg::EDIT), super::PATH, &main)
}
