//! The audit log on the access page: one sentence for each entry, newest first.

use dela_core::identity::actor::Actor;
use dela_core::identity::audit_log::AuditEntry;
use dela_http::access::audit_sentence::sentence;
use maud::{Html, html};

use super::{PATH, moment};
use crate::admin::AdminUi;
use crate::i18n::audit as msg;

/// Shows one page of the log. `next` is the cursor of the older entries.
pub(super) fn section(
    ui: &AdminUi<'_>,
    entries: &[AuditEntry],
    has_newer: bool,
    next: Option<u64>,
) -> Html {
    let older = next.map(|next| ui.path_with(PATH, [("after", next.to_string().as_str())]));
    html! {
        section #audit-log {
            h2 { (ui.text(msg::TITLE)) }
            @if entries.is_empty() { p { (ui.text(msg::EMPTY)) } } @else {
                ul.plain { @for entry in entries { li { (item(ui, entry)) } } }
            }
            @if has_newer || older.is_some() {
                p.buttons {
                    @if has_newer { a href={ (ui.path(PATH)) "#audit-log" } { (ui.text(msg::NEWEST)) } }
                    @if let Some(older) = older { a href={ (older) "#audit-log" } { (ui.text(msg::OLDER)) } }
                }
            }
        }
    }
}

fn item(ui: &AdminUi<'_>, entry: &AuditEntry) -> Html {
    html! {
        p {
            (sentence(entry, ui.language()))
            br;
            small.quiet {
                (moment(entry.at))
                @if let Actor::Person { subject, .. } = Actor::parse(&entry.who) {
                    " · " (ui.text(msg::ACCOUNT)) " " code { (subject) }
                }
            }
        }
    }
}
