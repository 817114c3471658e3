//! The one entrance for new data: a form that takes a file or an address.

use axum::response::Response;
use dela_http::App;
use dela_http::session::Secret;
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use maud::{Html, html};

use super::auth::SignedIn;
use super::files::UploadTarget;
use super::layout::csrf_field;
use super::{AdminUi, jobs, review};
use crate::components::layout::Frame;
use crate::i18n::{admin, files as msg, general};

/// The page, for a new dataset or for another file in a draft.
pub(super) const PATH: &str = "/share/dataset/new";

pub(super) async fn page(app: App, signed: SignedIn) -> Response {
    let draft = signed.param("draft");
    let lacks_file = signed.param("done") == "none";
    let render = move |_: &_, ui: &AdminUi<'_>| {
        let title =
            ui.text(if draft.is_empty() { general::NEW_DATASET } else { msg::CHOOSE_OTHER });
        let main = html! {
            h1 { (title) }
            (form(ui.frame, ui.csrf_token, UploadTarget::Draft(&draft), lacks_file))
            @if draft.is_empty() {
                p { a #describe href=(ui.path("/share/dataset")) { (ui.text(msg::DESCRIBE_ONLY)) } }
            } @else {
                p { a href=(ui.path_with(review::PATH, [("draft", draft.as_str())])) { (ui.text(admin::CANCEL)) } }
            }
        };
        Ok(ui.in_layout(title, PATH, &main))
    };
    signed.show(app, render).await
}

/// Shows the form, which also takes a file that is dropped on the page. `lacks_file` is set if it
/// was sent without one.
pub(super) fn form(
    frame: &Frame,
    secret: &Secret,
    chosen: UploadTarget<'_>,
    lacks_file: bool,
) -> Html {
    form_for(frame, secret, chosen, None, lacks_file)
}

/// Like [`form`], for a file that is to follow the specification with this id.
pub(super) fn form_for(
    frame: &Frame,
    secret: &Secret,
    chosen: UploadTarget<'_>,
    specification: Option<&str>,
    lacks_file: bool,
) -> Html {
    let (field, id) = chosen.pair();
    let specification_parameter = specification.map(|id| ("specification", id));
    let fetch_url = frame.url(jobs::address::PATH, specification_parameter);
    let other_sources =
        frame.url(jobs::connect::PATH, [chosen.pair()].into_iter().chain(specification_parameter));
    let urlencoded = "application/x-www-form-urlencoded";

    html! {
        form.drop method="post" enctype="multipart/form-data" action=(frame.url("/share/files/send", specification_parameter))
            data-drop data-bytes-max=(SHARED_FILE_BYTES_MAX) data-too-large=(frame.text(msg::TOO_LARGE_TEXT)) {
            (csrf_field(secret))
            input type="hidden" name=(field) value=(id);
            // Enter in the field for the address activates the form's first button.
            button.hidden formaction=(fetch_url) formenctype=(urlencoded) tabindex="-1" aria-hidden="true" {
                (frame.text(msg::FETCH))
            }
            div.field {
                label for="file" { (frame.text(msg::CHOOSE_OR_DROP)) }
                p.hint #file-hint { (frame.text(msg::FILE_HINT)) }
                @if lacks_file { p.error #file-error { "⚠ " (frame.text(msg::CHOOSE)) } }
                div.with-button {
                    input #file type="file" name="file" aria-invalid=[lacks_file.then_some("true")]
                        aria-describedby=(if lacks_file { "file-hint file-error" } else { "file-hint" });
                    button.button #upload { (frame.text(general::CONTINUE)) }
                }
            }
            p role="status" hidden {
                progress aria-label=(frame.text(msg::IS_SENT)) {} " " (frame.text(msg::IS_SENT))
            }
            div.field {
                label for="address" { (frame.text(msg::OR_ADDRESS)) }
                p.hint #address-hint { (frame.text(msg::ADDRESS_HINT)) }
                div.with-button {
                    input #address type="text" name="address" inputmode="url" autocomplete="off" aria-describedby="address-hint";
                    button.button.second #fetch formaction=(fetch_url) formenctype=(urlencoded) { (frame.text(msg::FETCH)) }
                }
            }
            p { a href=(other_sources) { (frame.text(msg::OTHER_SOURCES)) } }
        }
    }
}
