//! The audit log on the access page: one sentence for each entry, newest first.

use dela_core::identity::actor::Actor;
use dela_core::identity::audit_log::AuditEntry;
use dela_http::access::audit_sentence::sentence;
use maud::{Markup, html};

use super::{PATH, moment};
use crate::admin::FormPage;
use crate::i18n::audit as say;

/// Shows one page of the log. `next` is the cursor of the older entries.
pub(super) fn section(
    sheet: &FormPage<'_>,
    entries: &[AuditEntry],
    has_newer: bool,
    next: Option<u64>,
) -> Markup {
    let older = next.map(|next| sheet.path_with(PATH, [("after", next.to_string().as_str())]));
    html! {
        section #audit-log {
            h2 { (sheet.text(say::TITLE)) }
            @if entries.is_empty() { p { (sheet.text(say::EMPTY)) } } @else {
                ul.plain { @for entry in entries { li { (item(sheet, entry)) } } }
            }
            @if has_newer || older.is_some() {
                p.buttons {
                    @if has_newer { a href={ (sheet.path(PATH)) "#audit-log" } { (sheet.text(say::NEWEST)) } }
                    @if let Some(older) = older { a href={ (older) "#audit-log" } { (sheet.text(say::OLDER)) } }
                }
            }
        }
    }
}

fn item(sheet: &FormPage<'_>, entry: &AuditEntry) -> Markup {
    html! {
        p {
            (sentence(entry, sheet.language()))
            br;
            small.quiet {
                (moment(entry.at))
                @if let Actor::Person { subject, .. } = Actor::parse(&entry.who) {
                    " · " (sheet.text(say::ACCOUNT)) " " code { (subject) }
                }
            }
        }
    }
}
