//! The questions for staff when a peer has seen a second node with this node's identity.

use axum::response::Response;
use dela_catalogue::language::{Words, words};
use dela_core::ops::problems::went_back::describe_twin;
use dela_http::App;
use maud::{Html, html};

use super::auth::{Fields, SignedIn, Submitted};
use super::findings::technical::before_commands;
use super::layout::redirect;
use super::{AdminUi, went_back};
use crate::page::PageResult;

pub(super) const CONFIRM_PATH: &str = "/share/went-back/only-node";

/// The field with which a removal is repeated after the question.
const ANSWER: &str = "despite_twin";

const ONLY_NODE: Words = words(
    "Den andra är avstängd för gott. Fortsätt här",
    "The other is stopped for good. Continue here",
);
const QUESTION: Words = words("Är det här originalet?", "Is this the original?");
const CONSEQUENCE: Words = words(
    "En andra webbplats med samma identitet har setts i nätverket. Det du tar bort här raderas också \
     där. Om det här är en kopia förlorar originalet filen.",
    "A second node with the same identity has been seen in the federation. What you remove here is \
     also deleted there. If this is a copy, the original loses the file.",
);
const REMOVE_ANYWAY: Words = words("Ja, ta bort", "Yes, remove it");

/// The form that ends the wait of a restored or copied node.
pub(super) fn confirmation(ui: &AdminUi<'_>) -> Html {
    let [cause, remedy] = describe_twin(ui.language());
    html! {
        p.warning { (cause) }
        p { (before_commands(&remedy)) "." }
        (ui.form(CONFIRM_PATH, &[], &html! { p { button.button { (ui.text(ONLY_NODE)) } } }))
    }
}

pub(super) async fn confirm(app: App, Submitted { signed, .. }: Submitted) -> PageResult {
    app.publisher.confirm_only_node().await?;
    redirect(signed.language(), went_back::PATH, [])
}

/// Returns whether a person must be asked before the removal in this form. A node that is held
/// refuses it instead.
pub(super) fn must_ask(app: &App, fields: &Fields) -> bool {
    let live = app.index.live();
    let status = live.borrow();
    status.has_twin() && !status.is_held_for_twin() && fields.value(ANSWER) != "yes"
}

/// Shows the question, with a form that repeats the removal at `path`.
pub(super) async fn ask(
    app: App,
    signed: SignedIn,
    path: &'static str,
    fields: Fields,
) -> Response {
    let rendering = signed.show(app, move |_, ui| {
        let form = html! {
            @for (name, value) in fields.pairs().filter(|(name, _)| *name != "secret") {
                input type="hidden" name=(name) value=(value);
            }
            (ui.submit_or_cancel(REMOVE_ANYWAY, "/share/datasets"))
        };
        let main = html! {
            h1 { (ui.text(QUESTION)) }
            p.warning { (ui.text(CONSEQUENCE)) }
            (ui.form(path, &[(ANSWER, &"yes")], &form))
        };
        Ok(ui.in_layout(ui.text(QUESTION), "/share/datasets", &main))
    });
    rendering.await
}
