//! The page that hands out the agency's recovery key.
//!
//! Invariants: the node never stores the key. It registers one only when the saved file is sent back,
//! so a download that is lost or repeated changes nothing.

use axum::extract::Request;
use axum::http::StatusCode;
use axum::http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::{IntoResponse as _, Response};
use dela_catalogue::language::{Words, words};
use dela_core::federation::council::Council;
use dela_core::identity::key_file;
use dela_http::app::App;
use dela_http::error::ApiError;
use dela_os::clock::now;
use dela_protocol::api::NewKey;
use maud::{Html, html};

use super::AdminUi;
use super::auth::{SignedIn, begin_upload};
use super::layout::{redirect, reject_with};
use super::setup::read_part;
use crate::page::{PageResult, page_not_found};

pub(super) const PATH: &str = "/share/recovery-key";
pub(super) const DOWNLOAD_PATH: &str = "/share/recovery-key/new";

/// The most bytes of the chosen file that are read. A key has 119.
const FILE_BYTES_MAX: usize = 1_024;

pub(super) const TITLE: Words = words("Återställningsnyckel", "Recovery key");
const LEAD: Words = words(
    "Med den får ni tillbaka organisationens identitet om serverns disk går sönder. Den som har \
     nyckeln kan också ta över identiteten, så förvara den inlåst och inte på servern.",
    "It gets the agency's identity back if the server's disk fails. Whoever has the key can also \
     take over that identity, so keep it locked away, and not on the server.",
);
const DOWNLOAD: Words = words("Hämta en ny nyckel", "Download a new key");
const CHOOSE: Words =
    words("Välj filen där du har sparat den", "Choose the file where you have saved it");
const REGISTER: Words = words("Använd nyckeln", "Use this key");
const HAS_KEY: Words =
    words("Organisationen har en återställningsnyckel.", "The agency has a recovery key.");
const REPLACE: Words = words("Ersätt den om den är borta", "Replace it if it is lost");
const HAS_SEVERAL: Words = words(
    "Organisationen har flera återställningsnycklar. Den som sköter servern kan byta ut dem.",
    "The agency has several recovery keys. The server's operator can replace them.",
);
const NOT_A_KEY: Words = words(
    "Filen är ingen återställningsnyckel. Välj filen dela-recovery-key.pem, som du hämtade i det \
     första steget.",
    "The file is not a recovery key. Choose the file dela-recovery-key.pem, which you downloaded \
     in the first step.",
);

fn council(app: &App) -> Result<Council, ApiError> {
    app.council.clone().ok_or_else(page_not_found)
}

pub(super) async fn page(app: App, signed: SignedIn) -> Response {
    let node = app.clone();
    let render = move |_: &_, ui: &AdminUi<'_>| {
        let main =
            html! { h1 { (ui.text(TITLE)) } (section(ui, council(&node)?.recovery_key_count())) };
        Ok(ui.in_layout(ui.text(TITLE), super::setup::PATH, &main))
    };
    signed.show(app, render).await
}

/// Returns the text and the steps for an agency with `count` recovery keys.
pub(super) fn section(ui: &AdminUi<'_>, count: usize) -> Html {
    let steps = html! {
        p { a.button.second #download-key href=(DOWNLOAD_PATH) download { (ui.text(DOWNLOAD)) } }
        form method="post" enctype="multipart/form-data" action=(ui.path(PATH)) {
            (ui.csrf_field())
            div.field {
                label for="recovery-key-file" { (ui.text(CHOOSE)) }
                input #recovery-key-file type="file" name="key" required;
            }
            p { button.button #use-key { (ui.text(REGISTER)) } }
        }
    };
    html! {
        @if count == 1 { (ui.success(HAS_KEY)) }
        p { (ui.text(LEAD)) }
        @match count {
            0 => (steps),
            1 => details { summary { (ui.text(REPLACE)) } (steps) },
            _ => p { (ui.text(HAS_SEVERAL)) },
        }
    }
}

/// Returns a new key, which is worth nothing until it is registered.
pub(super) async fn download(_: SignedIn) -> PageResult {
    let key = key_file::draw().and_then(|key| key_file::to_pem(&key, None));
    let key = key.map_err(|error| ApiError::internal(&error))?;
    let headers = [
        (CONTENT_TYPE, "application/x-pem-file"),
        (CONTENT_DISPOSITION, "attachment; filename=\"dela-recovery-key.pem\""),
        (CACHE_CONTROL, "no-store"),
    ];
    Ok((headers, key.to_string()).into_response())
}

/// Makes the key in the chosen file the agency's only recovery key.
pub(super) async fn register(app: App, request: Request) -> PageResult {
    let (signed, mut parts) = begin_upload(&app, request).await?;
    let language = signed.language();
    let council = council(&app)?;
    if council.recovery_key_count() > 1 {
        return Err(reject_with(language, StatusCode::CONFLICT, TITLE, HAS_SEVERAL));
    }

    let mut bytes = Vec::new();
    let is_read = match parts.next_field().await {
        Ok(Some(mut part)) => read_part(&mut part, &mut bytes, FILE_BYTES_MAX).await.is_ok(),
        _ => false,
    };
    let key = key_file::from_plain_text(&String::from_utf8_lossy(&bytes)).filter(|_| is_read);
    let Some(key) = key else {
        return Err(reject_with(language, StatusCode::UNPROCESSABLE_ENTITY, TITLE, NOT_A_KEY));
    };

    let recovery_keys = Some(vec![key.public().to_string()]);
    council.rotate(NewKey { recovery_keys, recovery_threshold: None }, now()).await?;
    redirect(language, PATH, [])
}
