//! Joining another federation: the field for an invitation, the move, and the application's state.
//!
//! Invariant: pasted text is sent in a request body. Only the invitation in it reaches a URL,
//! because the rest may be a private email.

use core::time::Duration;

use axum::http::header::CONNECTION;
use axum::http::{HeaderValue, StatusCode};
use axum::response::Response;
use dela_catalogue::language::Words;
use dela_core::federation::council::{Council, CouncilError};
use dela_core::membership::{Invitation, InvitationError, MembershipError, Reach};
use dela_http::app::App;
use dela_protocol::api::CouncilReport;
use maud::{Html, html};

use crate::admin::AdminUi;
use crate::admin::auth::{SignedIn, Submitted, run_blocking};
use crate::admin::layout::{redirect, reject_with};
use crate::i18n::language::Language;
use crate::i18n::{council as msg, general};
use crate::page::{PageResult, Rejection, with_status};

pub(in crate::admin) const PATH: &str = "/share/federation/invitation";

/// How long a move waits for the node to stop accepting requests, which takes milliseconds. A
/// program that embeds the node may not restart it at all.
const STOPS_WITHIN: Duration = Duration::from_secs(2);

/// Shows the empty field.
pub(in crate::admin) async fn page(app: App, signed: SignedIn) -> Response {
    signed.show(app, |_, ui| Ok(invitation_page(ui, "", None))).await
}

/// Finds the invitation in a pasted text, and leads to the confirmation.
pub(in crate::admin) async fn check(app: App, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let (signed, invitation) = accept(&app, signed, fields.value("invitation")).await?;
    let path = format!("{}/join", super::PATH);
    let text = invitation.to_string();
    redirect(signed.language(), &path, [("invitation", text.as_str())])
}

/// Returns the invitation in a text if the node can accept it, or else the form with the error.
pub(in crate::admin) async fn accept(
    app: &App,
    signed: SignedIn,
    text: &str,
) -> PageResult<(SignedIn, Invitation)> {
    let node = app.clone();
    let pasted = text.to_owned();
    let examined = run_blocking(move || Ok(find_acceptable_invitation(&node.council()?, &pasted)?));
    match examined.await? {
        Ok(invitation) => Ok((signed, invitation)),
        Err(error) => {
            let text = text.to_owned();
            let rendering =
                signed.show(app.clone(), move |_, ui| Ok(invitation_page(ui, &text, Some(error))));
            Err(Rejection::with(with_status(rendering.await, StatusCode::UNPROCESSABLE_ENTITY)))
        }
    }
}

/// The inner error is a message for the field. The outer one is a failure of the node.
fn find_acceptable_invitation(
    council: &Council,
    text: &str,
) -> Result<Result<Invitation, Words>, CouncilError> {
    let invitation = match Invitation::find(text) {
        Ok(invitation) => invitation,
        Err(InvitationError::Missing) => return Ok(Err(msg::NO_INVITATION)),
        Err(InvitationError::Truncated { .. } | InvitationError::Address(_)) => {
            return Ok(Err(msg::DAMAGED_INVITATION));
        }
        Err(InvitationError::Several) => return Ok(Err(msg::SEVERAL_INVITATIONS)),
    };
    Ok(match council.check_join(&invitation) {
        Ok(()) if !council.is_own_invitation(&invitation) => Ok(invitation),
        Ok(()) | Err(CouncilError::Belonging(MembershipError::There(_))) => Err(msg::ALREADY_THERE),
        Err(CouncilError::Belonging(MembershipError::Set(_))) => Err(msg::FEDERATION_FIXED),
        Err(CouncilError::Belonging(MembershipError::Carrying(_))) => Err(msg::STILL_MOVING),
        Err(CouncilError::NotWhole(_)) if council.way_back().is_some() => Err(msg::STILL_MOVING),
        Err(CouncilError::NotWhole(_)) => Err(msg::NOT_WHOLE),
        Err(error) => return Err(error),
    })
}

fn invitation_page(ui: &AdminUi<'_>, text: &str, error: Option<Words>) -> Html {
    let main = html! { h1 { (ui.text(msg::ELSEWHERE)) } (form(ui, text, error)) };
    ui.in_layout(ui.text(msg::ELSEWHERE), super::PATH, &main)
}

/// Returns the form in which an invitation is pasted.
pub(super) fn form(ui: &AdminUi<'_>, text: &str, error: Option<Words>) -> Html {
    let described_by =
        if error.is_some() { "invitation-hint invitation-error" } else { "invitation-hint" };
    ui.form(PATH, &[], &html! {
        (ui.field("invitation", msg::INVITATION, Some(msg::INVITATION_HINT), &html! {
            @if let Some(error) = error {
                p.error #invitation-error role="alert" { span aria-hidden="true" { "⚠ " } (ui.text(error)) }
            }
            // Browsers drop the first line break of a text area.
            textarea #invitation name="invitation" rows="5" autocomplete="off" spellcheck="false"
                aria-required="true" aria-invalid=[error.map(|_| "true")]
                aria-describedby=(described_by) { "\n" (text) }
        }))
        p { button.button #check-invitation type="submit" { (ui.text(general::CONTINUE)) } }
    })
}

/// Warns if the addresses in a received invitation may be unreachable.
pub(in crate::admin) fn reach_warning(ui: &AdminUi<'_>, invitation: &Invitation) -> Html {
    let warning = match Reach::of(&invitation.home.peers) {
        Reach::Nowhere => msg::THEIR_REACH_NOWHERE,
        Reach::Machine => msg::THEIR_REACH_MACHINE,
        Reach::Network => msg::THEIR_REACH_NETWORK,
        Reach::Internet => return html! {},
    };
    html! { p.warning #unreachable role="note" { "⚠ " (ui.text(warning)) } }
}

/// Moves the node, and sends the browser to the federation page of the restarted node.
pub(in crate::admin) async fn execute(app: App, signed: SignedIn, text: &str) -> PageResult {
    let language = signed.language();
    let (_, invitation) = accept(&app, signed, text).await?;
    let invitation = invitation.to_string();
    let stop = app.stop.clone();
    run_blocking(move || Ok(app.council()?.join(&invitation)?)).await?;
    if tokio::time::timeout(STOPS_WITHIN, stop.cancelled()).await.is_err() {
        return Err(reject_with(language, StatusCode::ACCEPTED, msg::MOVING, msg::MOVING_TEXT));
    }
    redirect_to_restarted(language)
}

/// Redirects to the federation page, and closes the connection. The listening socket stays open,
/// so the browser's next connection waits for the restart.
pub(super) fn redirect_to_restarted(language: Language) -> PageResult {
    let mut response = redirect(language, super::PATH, [("done", "moved")])?;
    response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    Ok(response)
}

/// Returns whether the agency applies to a federation of which it has never been a member.
pub(super) fn is_applying(report: &CouncilReport) -> bool {
    let is_listed = report.members.iter().any(|one| one.agency == report.own.agency);
    !(report.is_open || report.own.is_member || report.own.has_seat || is_listed)
}

/// Reports on the agency's own application and on an unfinished move. Reads the disk.
pub(in crate::admin) fn progress(
    ui: &AdminUi<'_>,
    council: &Council,
    report: &CouncilReport,
) -> Html {
    let way_back = council.way_back().map(|invitation| invitation.to_string());
    if !is_applying(report) && way_back.is_none() {
        return html! {};
    }

    let is_in_touch = council.is_connected() && (report.is_open || report.charter.is_some());
    html! {
        div.notice #own-application role="status" {
            @if let Some(reason) = &report.own.refused {
                p { strong { (ui.text(msg::OWN_TURNED_DOWN)) } " " (reason) }
            } @else if !is_in_touch {
                p { (ui.text(msg::CONNECTING)) }
            } @else if is_applying(report) {
                p { strong { (ui.text(msg::APPLIED_TO)) " " (report.federation.name) "." } " " (ui.text(msg::APPLIED_TEXT)) }
            }
            @if way_back.is_some() { p { (ui.text(msg::DATASETS_WAIT)) } }
            p { (ui.text(msg::NOT_LIVE)) }
            p.buttons {
                a.button.second #refresh-application href=(ui.path(super::PATH)) { (ui.text(msg::REFRESH)) }
                @if let Some(text) = &way_back {
                    @let path = format!("{}/join", super::PATH);
                    a #move-back href=(ui.path_with(&path, [("invitation", text.as_str())])) { (ui.text(msg::MOVE_BACK)) }
                }
            }
        }
    }
}
