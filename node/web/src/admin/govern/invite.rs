//! The page with this node's invitation: as text to copy, as an email and as a QR code.

use axum::response::Response;
use dela_core::membership::Reach;
use dela_http::app::App;
use dela_http::url;
use dela_protocol::api::InvitationText;
use maud::{Html, html};

use crate::admin::auth::SignedIn;
use crate::admin::{AdminUi, setup};
use crate::i18n::{council as msg, setup as details};
use crate::public::council as shown;

pub(in crate::admin) const PATH: &str = "/share/federation/invite";

pub(in crate::admin) async fn page(app: App, signed: SignedIn) -> Response {
    let node = app.clone();
    let render = move |_: &_, ui: &AdminUi<'_>| {
        let invitation = node.council()?.invitation();
        let warning = match Reach::of(&invitation.peers) {
            Reach::Nowhere => Some(msg::OWN_REACH_NOWHERE),
            Reach::Machine => Some(msg::OWN_REACH_MACHINE),
            Reach::Network => Some(msg::OWN_REACH_NETWORK),
            Reach::Internet => None,
        };
        let main = html! {
            h1 { (ui.text(msg::INVITE_TO)) " " (invitation.name) }
            (unnamed(ui, &node))
            @if let Some(warning) = warning {
                p.warning #unreachable role="note" {
                    "⚠ " (ui.text(warning)) " " (ui.text(msg::OWN_REACH_REMEDY)) " "
                    code { "external_addresses" }
                }
            }
            section {
                (shown::invitation(ui.frame, &invitation.invitation, &mail_link(ui, &invitation)))
                p { (ui.text(msg::AFTER_INVITING)) }
            }
        };
        Ok(ui.in_layout(ui.text(msg::INVITE), super::PATH, &main))
    };
    signed.show(app, render).await
}

/// Points out that others would meet the agency without a name, if it has none.
pub(in crate::admin) fn unnamed(ui: &AdminUi<'_>, app: &App) -> Html {
    html! {
        @if app.own_details.as_ref().is_some_and(|details| !details.is_named()) {
            p.notice #unnamed role="note" {
                (ui.text(msg::UNNAMED)) " "
                a href=(ui.path(setup::PATH)) { (ui.text(details::STEP_AGENCY)) }
            }
        }
    }
}

fn mail_link(ui: &AdminUi<'_>, invitation: &InvitationText) -> Html {
    let subject = format!("{} {}", ui.text(msg::MAIL_SUBJECT), invitation.name);
    let body = format!("{}\r\n\r\n{}\r\n\r\n", ui.text(msg::MAIL_BODY), invitation.invitation);
    let href = format!("mailto:?subject={}&body={}", url::segment(&subject), url::segment(&body));
    html! { a.button.second #mail-invitation href=(href) { (ui.text(msg::SEND_MAIL)) } }
}
