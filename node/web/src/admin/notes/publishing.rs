//! The step in which staff edit a message from the public, and publish it.

use dela_catalogue::compose::address_meant;
use dela_core::publish::community::inbox::{Inbox, Received};
use dela_core::publish::community::messages::{PersonalData, PublicMessage};
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::run_to_completion;
use dela_protocol::note::NoteKind;
use maud::{Html, html};

use super::{PATH, refusal, state_field, state_of};
use crate::admin::AdminUi;
use crate::admin::auth::{Fields, SignedIn};
use crate::admin::field::{Fields as Form, Input};
use crate::admin::layout::redirect;
use crate::i18n::notes::moderation as msg;
use crate::page::PageResult;

/// Applies the fields of a form to a message.
fn edited_message(received: &Received, fields: &Fields) -> PublicMessage {
    let mut letter = received.letter.clone();
    let texts = [
        ("title", &mut letter.title),
        ("text", &mut letter.text),
        ("creator", &mut letter.creator),
    ];
    for (name, text) in texts {
        if let Some(typed) = fields.sent(name) {
            *text = typed.trim().replace('\r', "");
        }
    }
    if let Some(typed) = fields.sent("page") {
        letter.page = address_meant(typed);
    }
    let mut message = PublicMessage::new(letter, fields.value("answer").trim().replace('\r', ""));
    message.state = state_of(fields);
    message.asks_all = fields.value("deed") == "open" || fields.value("all") == "yes";
    message.is_confirmed = fields.value("anyway") == "yes";
    message
}

/// Publishes a message, or shows the form in which it is edited.
pub(super) async fn submit(
    app: App,
    signed: SignedIn,
    fields: &Fields,
    inbox: Inbox,
    received: Received,
) -> PageResult {
    let message = edited_message(&received, fields);
    let mut error_to_show = None;
    // The inbox's "review" button only opens the form.
    if fields.value("deed") != "review" {
        let publisher = app.publisher.clone();
        let id = received.id.clone();
        let sent = message.clone();
        let publish = async move { publisher.publish_message(inbox, id, sent).await };
        match run_to_completion(Box::pin(publish)).await {
            Ok(Some(note)) => {
                return redirect(signed.language(), &format!("/note/{note}"), []);
            }
            Ok(None) => {}
            Err(error) if error.status().is_client_error() => error_to_show = Some(error),
            Err(error) => return Err(error.into()),
        }
    }
    signed.about.changed_nothing();
    Ok(signed
        .show(app, move |_, ui| Ok(page(ui, &received.id, &message, error_to_show.as_ref())))
        .await)
}

fn page(ui: &AdminUi<'_>, id: &str, message: &PublicMessage, error: Option<&ApiError>) -> Html {
    let form = Form { language: ui.language(), faults: &[], kept: &[] };
    let letter = &message.letter;
    let signs = message.personal_data();
    let main = html! {
        h1 { (ui.text(msg::PUBLISH_MESSAGE)) }
        (refusal(ui, error))
        (personal_data(ui, &signs))
        p { (ui.text(msg::IS_PUBLIC)) " " (ui.text(msg::EDIT_FIRST)) }
        (ui.form(PATH, &[("id", &id), ("deed", &"own")], &html! {
            (form.input(Input::new("title", msg::TITLE, &letter.title).required()))
            (form.textarea(Input::new("text", msg::TEXT, &letter.text), 6))
            (form.input(Input::new("creator", msg::CREATOR, &letter.creator).hint(msg::SENDER_HINT)))
            (form.input(Input::new("page", msg::PAGE, &letter.page).kind("url")))
            @if letter.kind != NoteKind::Use {
                (form.textarea(Input::new("answer", msg::PUBLIC_ANSWER, &message.answer), 4))
            }
            @if letter.kind == NoteKind::Request { (state_field(&form, message.state)) }
            @if message.is_unaddressed() { (ui.checkbox("all", "all", msg::ASK_ALL, message.asks_all)) }
            (consent(ui, &signs))
            (ui.submit_or_cancel(msg::PUBLISH, PATH))
        }))
    };
    ui.in_layout(ui.text(msg::PUBLISH_MESSAGE), PATH, &main)
}

/// Names the signs of personal data, above a form.
pub(super) fn personal_data(ui: &AdminUi<'_>, found: &[PersonalData]) -> Html {
    html! {
        @if !found.is_empty() { div.errors role="alert" {
            @if found.contains(&PersonalData::IdentityNumber) {
                p { (ui.text(msg::HAS_NUMBER)) }
            } @else {
                p { (ui.text(msg::HAS_CONTACT)) }
                p { (ui.text(msg::REMOVE_OR_CONFIRM)) }
            }
        } }
    }
}

/// Asks whether contact details may be public. The box is never ticked in advance.
pub(super) fn consent(ui: &AdminUi<'_>, found: &[PersonalData]) -> Html {
    html! { @if found == [PersonalData::ContactDetails] { (ui.checkbox("anyway", "anyway", msg::MAY_BE_PUBLIC, false)) } }
}
