//! The short guide for clerks. It needs no sign-in, so that it can be sent to a new colleague.

use axum::response::Response;
use dela_catalogue::language::{Words, words};
use dela_http::App;
use maud::html;

use super::places::TO_DO;
use crate::i18n::guide as msg;
use crate::page::PageRequest;

pub(super) const PATH: &str = "/guide";
pub(super) const NAME: Words = words("Hjälp", "Help");

pub(super) async fn page(app: App, request: PageRequest) -> Response {
    let rendering = request.show(app, |_, frame| {
        let main = html! {
            div.wide.narrow.prose {
                h1 { (frame.text(msg::TITLE)) }
                p { (frame.text(msg::LEAD)) }
                p { a.button href=(frame.path("/share")) { (frame.text(TO_DO)) } }
                @for (task, steps) in msg::TASKS {
                    h2 { (frame.text(*task)) }
                    ol { @for step in *steps { li { (frame.text(*step)) } } }
                }
                h2 { (frame.text(msg::WORDS)) }
                dl.terms { @for (word, meaning) in msg::TERMS { (frame.fact(*word, frame.text(*meaning))) } }
            }
        };
        Ok(frame.in_layout(frame.text(msg::TITLE), &html! {}, &main))
    });
    rendering.await
}
