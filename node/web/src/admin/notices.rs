//! The page on which staff post and withdraw notices to all members.

use axum::Router;
use axum::http::StatusCode;
use axum::response::Response;
use axum::routing::{get, post};
use dela_catalogue::language::{Words, words};
use dela_core::publish::PublishError;
use dela_core::query::Index;
use dela_http::App;
use dela_http::error::ApiError;
use dela_protocol::api::{NewNotice, NoticeSummary};
use maud::{Html, html};

use super::AdminUi;
use super::auth::{SignedIn, Submitted};
use super::field::{Fields, Input};
use super::layout::redirect;
use crate::page::{PageResult, with_status};

pub(super) const PATH: &str = "/share/notices";
const WITHDRAW_PATH: &str = "/share/notices/withdraw";

pub(super) const NAME: Words = words("Anslag", "Notices");
const LEAD: Words = words(
    "Ett anslag, till exempel om nästa möte, visas under Att göra hos alla medlemmar tills dagen har \
     passerat. Det är offentligt.",
    "A notice, for example about the next meeting, is on every member's To do until its day has \
     passed. It is public.",
);
const POST: Words = words("Sätt upp anslaget", "Post the notice");
const NEW: Words = words("Nytt anslag", "New notice");
const NOT_POSTED: Words = words("Anslaget sattes inte upp", "The notice was not posted");
const IS_POSTED: Words = words("Anslaget är uppsatt.", "The notice has been posted.");
const WITHDRAW: Words = words("Ta ner", "Withdraw");
const TITLE: Words = words("Rubrik", "Title");
const TITLE_HINT: Words = words(
    "Ett tidigare anslag från er med samma rubrik ersätts.",
    "An earlier notice of yours with the same title is replaced.",
);
const DAY: Words = words("Dag", "Day");
const TEXT: Words = words("Tid, plats och annat", "Time, place and other details");

pub(super) fn routes() -> Router<App> {
    Router::new().route(PATH, get(form).post(submit)).route(WITHDRAW_PATH, post(withdraw))
}

async fn form(app: App, signed: SignedIn) -> Response {
    let is_posted = signed.param("done") == "posted";
    let render = move |index: &Index, ui: &AdminUi<'_>| {
        let result = html! { @if is_posted { (ui.success(IS_POSTED)) } };
        page(index, ui, &NewNotice::default(), &result)
    };
    signed.show(app, render).await
}

fn page(
    index: &Index,
    ui: &AdminUi<'_>,
    entered: &NewNotice,
    result: &Html,
) -> Result<Html, ApiError> {
    let own_agency = index.own().to_string();
    let fields = Fields { language: ui.language(), faults: &[], kept: &[] };
    let main = html! {
        h1 { (ui.text(NAME)) }
        (result)
        p { (ui.text(LEAD)) }
        ul.own {
            @for notice in index.notices()?.iter().filter(|notice| notice.agency == own_agency) {
                li { (own_notice(ui, notice)) }
            }
        }
        h2 { (ui.text(NEW)) }
        (ui.form(PATH, &[], &html! {
            (fields.input(Input::new("title", TITLE, &entered.title).hint(TITLE_HINT).required()))
            (fields.input(Input::new("day", DAY, &entered.day).kind("date").required()))
            (fields.textarea(Input::new("text", TEXT, &entered.text), 3))
            p.buttons { button.button type="submit" { (ui.text(POST)) } }
        }))
    };
    Ok(ui.in_layout(ui.text(NAME), PATH, &main))
}

fn own_notice(ui: &AdminUi<'_>, notice: &NoticeSummary) -> Html {
    let NoticeSummary { id, title, day, text, .. } = notice;
    html! {
        div { strong { (day) ": " (title) } div.quiet { (text) } }
        (ui.form(WITHDRAW_PATH, &[("notice", id)], &ui.button(WITHDRAW, title)))
    }
}

async fn submit(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let mut entered = NewNotice::default();
    fields.value("title").clone_into(&mut entered.title);
    fields.value("day").clone_into(&mut entered.day);
    fields.value("text").clone_into(&mut entered.text);

    let language = signed.language();
    let (message, hint) = match app.publisher.post_notice(entered.clone(), language).await {
        Ok(_) => return redirect(language, PATH, [("done", "posted")]),
        Err(PublishError::Dataset { message, hint }) => (message, hint),
        Err(error) => return Err(error.into()),
    };
    let rendering = signed.show(app, move |index, ui| {
        let error = html! {
            p.error role="alert" { "⚠ " (ui.text(NOT_POSTED)) ": " (message) "; " (hint) "." }
        };
        page(index, ui, &entered, &error)
    });
    Ok(with_status(rendering.await, StatusCode::UNPROCESSABLE_ENTITY))
}

async fn withdraw(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    app.withdraw_notice(fields.value("notice")).await?;
    redirect(signed.language(), PATH, [])
}
