//! The page on which staff let a node continue after it has gone back in time.

use axum::response::Response;
use dela_catalogue::language::{Words, words};
use dela_core::ops::problems::went_back::{describe, describe_silence};
use dela_core::resume;
use dela_http::App;
use dela_http::error::ApiError;
use dela_os::data_folder::went_back::WentBack;
use maud::html;

use super::auth::{SignedIn, Submitted, run_blocking};
use super::findings::technical::before_commands;
use super::layout::redirect;
use super::{jobs, sources, tokens, twin};
use crate::page::PageResult;

pub(super) const PATH: &str = "/share/went-back";

pub(super) const TITLE: Words = words("Efter en återställning", "After a restore");
const NOTHING_WAITS: Words = words("Ingenting väntar.", "Nothing is waiting.");
const SEE_JOBS: Words = words("Kontrollera hämtningarna", "Check the jobs");
const SEE_SOURCES: Words = words("Kontrollera källorna", "Check the sources");
const SEE_TOKENS: Words = words("Aktivera eller ta bort nycklar", "Enable or revoke tokens");
const WITHHELD: Words = words(
    "De här filerna blir offentliga när webbplatsen fortsätter. Ta först bort dem som har \
     avpublicerats eller raderats efter säkerhetskopian.",
    "These files become public when the node continues. First remove those that were withdrawn or \
     deleted after the backup.",
);
const CONTINUE: Words = words("Låt webbplatsen fortsätta", "Let the node continue");
const ACCEPT_LOSS: Words = words("Fortsätt utan dem", "Continue without them");

pub(super) async fn page(app: App, signed: SignedIn) -> Response {
    let data_folder = app.reporter().folder.path().map(ToOwned::to_owned);
    let index = app.index.clone();
    let rendering = signed.show(app, move |_, ui| {
        let stored = data_folder.as_deref().map(WentBack::read).transpose();
        let went_back = stored.map_err(|error| ApiError::internal(&error))?.unwrap_or_default();
        let [cause, remedy] = describe(&went_back, ui.language());
        let silence = describe_silence(&index, ui.language());
        let is_held_for_twin = index.live().borrow().is_held_for_twin();

        let withheld = index.withheld_files()?;

        let link = |path, label| html! { a href=(ui.path(path)) { (ui.text(label)) } };
        let main = html! {
            h1 { (ui.text(TITLE)) }
            @if is_held_for_twin { (twin::confirmation(ui)) }
            @if let Some([cause, remedy]) = &silence {
                p { (cause) }
                p { (before_commands(remedy)) "." }
                @let button = html! { p { button.button { (ui.text(ACCEPT_LOSS)) } } };
                (ui.form(PATH, &[("accept_loss", &"yes")], &button))
            }
            @if went_back.since.is_some() {
                p { (cause) }
                p { (before_commands(&remedy)) "." }
                @if !withheld.is_empty() {
                    p { (ui.text(WITHHELD)) }
                    ul { @for dataset in &withheld { li {
                        @let id = dataset.id.to_string();
                        a href=(ui.path_with(super::files::PATH, [("dataset", id.as_str())])) { (dataset.title) }
                        ": " (dataset.files.join(", "))
                    } } }
                }
                p.actions { (link(jobs::PATH, SEE_JOBS)) (link(sources::PATH, SEE_SOURCES)) }
                (ui.form(PATH, &[], &html! { p { button.button { (ui.text(CONTINUE)) } } }))
            } @else if silence.is_none() && !is_held_for_twin {
                (ui.success(NOTHING_WAITS))
            }
            @if !went_back.disabled_tokens.is_empty() { p { (link(tokens::PATH, SEE_TOKENS)) } }
        };
        Ok(ui.in_layout(ui.text(TITLE), "/share/health", &main))
    });
    rendering.await
}

pub(super) async fn resume(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let accepts_loss = fields.value("accept_loss") == "yes";
    let publisher = app.publisher.clone();
    run_blocking(move || {
        if accepts_loss {
            // The node may have restarted since the page was shown, which then shows its new state.
            return Ok(resume::accept_loss(&app.reporter()).unwrap_or_default());
        }
        resume::resume(&app.reporter()).map_err(|error| ApiError::internal(&error))
    })
    .await?;
    publisher.take_turn().await?;
    redirect(signed.language(), PATH, [])
}
