//! The public charter and council page: members, motions, votes and the invitation to join.

use dela_catalogue::language::Words;
use dela_core::reports::notices::motion_name;
use dela_protocol::api::{
    ApplicationView, CharterView, CouncilReport, DomainCheck, EndedView, InvitationText,
    MemberView, MotionOutcomes, MotionProgress, MotionView, StandingView, VoteView,
};
use dela_protocol::federation::decision::Disposition;
use dela_protocol::time::Timestamp;
use maud::{Html, html};
use qrcode::QrCode;
use qrcode::render::svg;

use super::statistics::{View, tabs};
use crate::components::headings::Heading::Plain;
use crate::components::headings::scrolling_table;
use crate::components::layout::Frame;
use crate::components::time::local_day;
use crate::i18n::language::Localised as _;
use crate::i18n::{council as msg, general};

/// The most motions of one kind that a page shows in full. An admission in bulk makes hundreds.
pub(crate) const SHOWN_MAX: usize = 20;

/// Returns the page of the council.
pub(crate) fn page(
    frame: &Frame,
    report: &CouncilReport,
    outcomes: &MotionOutcomes,
    invitation: &InvitationText,
) -> Html {
    let title = frame.text(msg::TITLE);
    let feed = frame.path("/feeds/council.atom");

    let main = html! {
        div.wide {
            h1 { (title) }
            (tabs(frame, View::Council, None))
            (state(frame, report))
            @if let Some(charter) = &report.charter {
                section { h2 { (frame.text(msg::CHARTER)) } (self::charter(frame, charter)) }
                section #motions {
                    h2 { (frame.text(msg::MOTIONS)) }
                    (open_motions(frame, report))
                    p { a href=(frame.path("/share/federation")) { (frame.text(msg::GOVERN_LINK)) } }
                }
                (applicants(frame, &report.applications))
                section { (members(frame, report, charter)) }
                (decided_motions(frame, report, outcomes))
            }
            section #invite {
                h2 { (frame.text(msg::INVITE)) }
                (self::invitation(frame, &invitation.invitation, &html! {}))
            }
            p.quiet {
                a href=(feed) rel="nofollow" { (frame.text(msg::FOLLOW)) } ", "
                a href="/api/v1/federation/council" { (frame.text(msg::AS_JSON)) }
            }
        }
    };

    let head = html! {
        link rel="alternate" type="application/atom+xml" title=(title) href=(feed);
    };
    frame.in_layout(title, &head, &main)
}

/// States whether the federation is open or has a charter, and warns if it is unfounded or has
/// rival charters.
pub(crate) fn state(frame: &Frame, report: &CouncilReport) -> Html {
    let text = match (&report.charter, report.is_open) {
        (_, true) => msg::OPEN,
        (None, false) => msg::UNKNOWN,
        (Some(_), false) => msg::LEDE,
    };
    html! {
        p.lede { (frame.text(text)) }
        @if report.charter.is_some() && !report.is_founded {
            p.warning role="note" { "⚠ " (frame.text(msg::NOT_FOUNDED)) }
        }
        @if !report.rivals.is_empty() {
            p.warning role="note" { "⚠ " (frame.text(msg::RIVALS)) }
        }
    }
}

fn charter(frame: &Frame, charter: &CharterView) -> Html {
    let seats = charter.seats.len();
    let unit = frame.text(if seats == 1 { msg::OF_ONE_SEAT } else { msg::OF_SEATS });
    let votes_of_seats =
        |needed: u16| format!("{needed} {} {seats} {unit}", frame.text(general::OF));
    let readers = if charter.guests_read { msg::ANYBODY } else { msg::MEMBERS_ONLY };

    html! {
        p { strong { (charter.name) } }
        @if !charter.purpose.is_empty() {
            p { (frame.text(msg::PURPOSE)) ": " (charter.purpose) }
        }
        dl.counts {
            (labelled_value(frame, general::VERSION, &format!("{} {} {}", charter.number, frame.text(general::FROM), day(frame, charter.issued_at))))
            (labelled_value(frame, msg::ADMITS, &votes_of_seats(charter.admit)))
            (labelled_value(frame, msg::REVOKES, &votes_of_seats(charter.revoke)))
            (labelled_value(frame, msg::AMENDS, &votes_of_seats(charter.amend)))
            (labelled_value(frame, msg::READERS, frame.text(readers)))
            (labelled_value(frame, msg::RECORDS, &frame.language.number(charter.records_max)))
            (labelled_value(frame, msg::REVIEW, &day(frame, charter.review_by)))
        }
        p { (frame.text(msg::COUNCIL)) ":" }
        ul {
            @for seat in &charter.seats {
                li {
                    (agency_link(frame, &seat.agency.to_string(), &seat.name))
                    @match seat.has_founded {
                        Some(true) => { " · " (frame.text(msg::SIGNED)) },
                        Some(false) => { " · " (frame.text(msg::NOT_SIGNED)) },
                        None => {},
                    }
                }
            }
        }
    }
}

fn labelled_value(frame: &Frame, name: Words, value: &str) -> Html {
    html! { div { dt { (frame.text(name)) } dd { (value) } } }
}

fn agency_link(frame: &Frame, id: &str, name: &str) -> Html {
    html! { a href=(frame.path(&format!("/agency/{id}"))) { (name) } }
}

fn members(frame: &Frame, report: &CouncilReport, charter: &CharterView) -> Html {
    let columns = [general::AGENCY, msg::IS, general::ORGANISATION_NUMBER, general::DOMAIN];
    html! {
        h2 { (frame.text(msg::MEMBERS)) }
        (scrolling_table(frame, columns.map(Plain), &html! {
            @for member in &report.members {
                tr {
                    th scope="row" { (agency_link(frame, &member.agency.to_string(), &member.name)) }
                    td {
                        (standing(frame, member))
                        @if charter.seats.iter().any(|seat| seat.agency == member.agency) {
                            ", " (frame.text(msg::SEAT))
                        }
                    }
                    td { (number(frame, &member.organisation_number, member.organisation_number_is_sound)) }
                    td { (domain(frame, &member.domain, member.domain_check.as_ref())) }
                }
            }
        }))
    }
}

/// Shows a member's current standing.
pub(crate) fn standing(frame: &Frame, member: &MemberView) -> Html {
    let (label, fate_of_records) = match (member.standing, member.disposition) {
        (StandingView::Member, _) => (msg::MEMBER, None),
        (StandingView::Suspended, _) => (msg::SUSPENDED, None),
        (StandingView::Resigned, _) => (msg::RESIGNED, None),
        (StandingView::Revoked, disposition) => (msg::REVOKED, disposition.map(of_records)),
    };
    html! {
        (frame.text(label))
        @if let Some(fate_of_records) = fate_of_records { span.quiet { ". " (frame.text(fate_of_records)) } }
        @if let Some(at) = member.resigned_at { " " (day(frame, at)) }
    }
}

/// Describes the effect of a disposition on an expelled agency's records.
pub(crate) const fn of_records(disposition: Disposition) -> Words {
    match disposition {
        Disposition::Keep => msg::KEEP,
        Disposition::Hide => msg::HIDE,
        Disposition::Purge => msg::PURGE,
    }
}

pub(crate) fn number(frame: &Frame, text: &str, is_sound: bool) -> Html {
    html! {
        (text)
        @if !text.is_empty() && !is_sound { " (" (frame.text(msg::UNSOUND)) ")" }
    }
}

/// Shows a domain, with the result of this node's last verification.
pub(crate) fn domain(frame: &Frame, text: &str, check: Option<&DomainCheck>) -> Html {
    html! {
        (text)
        @if let Some(check) = check {
            @let verdict = if check.holds() { msg::DOMAIN_HOLDS } else { msg::DOMAIN_FAILS };
            span.quiet {
                @if check.holds() { " ✓ " } @else { " – " }
                (frame.text(verdict)) " " (day(frame, check.at))
            }
        }
    }
}

fn applicants(frame: &Frame, applications: &[ApplicationView]) -> Html {
    let waiting: Vec<_> =
        applications.iter().filter(|application| application.refused.is_none()).collect();
    html! {
        @if !waiting.is_empty() {
            section #applicants {
                h2 { (frame.text(msg::APPLICANTS)) }
                ul { @for application in waiting { li { (applicant(frame, application)) } } }
            }
        }
    }
}

/// Shows an applicant's self-declared details.
fn applicant(frame: &Frame, application: &ApplicationView) -> Html {
    html! {
        strong { (application.name) } " "
        (number(frame, &application.organisation_number, application.organisation_number_is_sound)) " "
        (domain(frame, &application.domain, application.domain_check.as_ref()))
        span.quiet { " " (frame.text(general::SINCE)) " " (day(frame, application.since)) }
    }
}

fn open_motions(frame: &Frame, report: &CouncilReport) -> Html {
    let open = || report.motions.iter().filter(|entry| entry.progress == MotionProgress::Open);
    html! {
        @if open().next().is_none() { p { (frame.text(msg::NO_MOTIONS)) } }
        @for entry in open().rev().take(SHOWN_MAX) { (motion(frame, entry, None)) }
        (more_motions(frame, open().count()))
    }
}

/// Shows a motion, its state and its votes.
pub(crate) fn motion(frame: &Frame, motion: &MotionView, outcome: Option<&str>) -> Html {
    let label = motion_name(motion.kind);
    let progress = match (outcome, motion.progress) {
        (Some("superseded"), _) => msg::SUPERSEDED,
        (Some("withdrawn"), _) => msg::WITHDRAWN,
        (Some("expired"), _) => msg::EXPIRED,
        (_, MotionProgress::Open) => msg::WAITS,
        (_, MotionProgress::Passed) => msg::PASSED,
        (_, MotionProgress::Refused) => msg::REFUSED,
    };

    html! {
        div.motion {
            h3 { (frame.text(label)) " " (motion.name) }
            p {
                span.tag { (frame.text(progress)) } " "
                span.quiet { (day(frame, motion.issued_at)) }
            }
            @if let Some(disposition) = motion.disposition { p { (frame.text(of_records(disposition))) } }
            @if let Some(records) = motion.records_max {
                p { (frame.text(msg::MOST_RECORDS)) ": " (frame.language.number(records)) }
            }
            @if !motion.reason.is_empty() { blockquote { (motion.reason) } }
            @if !motion.ends.is_empty() { (ends(frame, &motion.ends)) }
            (votes(frame, msg::FOR, &motion.votes_for, Some(motion.needed)))
            @if let Some(needed) = motion.needed_of_next {
                (votes(frame, msg::NEXT_COUNCIL, &motion.votes_of_next, Some(needed)))
            }
            @if !motion.votes_against.is_empty() {
                (votes(frame, msg::AGAINST, &motion.votes_against, None))
            }
            @if !motion.awaited.is_empty() { p { (awaited(frame, motion)) } }
            details.checkers {
                summary { (frame.text(general::TECHNICAL)) }
                p {
                    (frame.text(msg::MOTION_ID)) ": " code { (motion.id.short()) }
                    @if let Some(agency) = motion.agency { ", " (frame.text(msg::AGENCY_ID)) ": " code { (agency.short()) } }
                }
            }
            @if let Some(next) = &motion.charter {
                details {
                    summary { (frame.text(msg::CHARTER)) }
                    (charter(frame, next))
                }
            }
        }
    }
}

/// Lists the decisions that an amendment would end.
pub(crate) fn ends(frame: &Frame, ends: &[EndedView]) -> Html {
    html! {
        div.errors {
            p { (frame.text(msg::ENDS)) ":" }
            ul { @for ended in ends { li { (frame.text(motion_name(ended.kind))) " " (ended.name) } } }
        }
    }
}

/// States how many more votes a motion needs, and who has yet to vote.
pub(crate) fn awaited(frame: &Frame, motion: &MotionView) -> Html {
    let names: Vec<&str> = motion.awaited.iter().map(|seat| seat.name.as_str()).collect();
    html! {
        (frame.text(msg::VOTES_MISSING)) ": " (motion.missing()) ". "
        (frame.text(msg::CAN_VOTE)) ": " (names.join(", ")) "."
    }
}

fn votes(frame: &Frame, name: Words, votes: &[VoteView], needed: Option<u64>) -> Html {
    let names: Vec<&str> = votes.iter().map(|vote| vote.name.as_str()).collect();
    html! {
        p {
            (frame.text(name)) ": " (votes.len())
            @if let Some(needed) = needed { " (" (needed) " " (frame.text(msg::NEEDED)) ")" }
            @if !names.is_empty() { ". " (names.join(", ")) }
        }
    }
}

fn decided_motions(frame: &Frame, report: &CouncilReport, outcomes: &MotionOutcomes) -> Html {
    let ended = || report.motions.iter().filter(|entry| entry.progress != MotionProgress::Open);
    html! {
        @if ended().next().is_some() {
            section {
                h2 { (frame.text(msg::DECIDED)) }
                @for entry in ended().rev().take(SHOWN_MAX) { (motion(frame, entry, outcomes.of(entry))) }
                (more_motions(frame, ended().count()))
            }
        }
    }
}

/// Links to the motions beyond [`SHOWN_MAX`], out of `count`.
fn more_motions(frame: &Frame, count: usize) -> Html {
    html! {
        @if count > SHOWN_MAX {
            p { a href="/api/v1/federation/council" { (frame.text(msg::MORE_MOTIONS)) ": " (count - SHOWN_MAX) } }
        }
    }
}

/// Shows an invitation as text to copy and as a QR code, with further ways to send it.
pub(crate) fn invitation(frame: &Frame, text: &str, more: &Html) -> Html {
    html! {
        p { (frame.text(msg::INVITE_TEXT)) }
        pre.line #invitation-text { code { (text) } }
        p.buttons {
            button.button #copy-invitation type="button" hidden data-copy=(text) data-copied=(frame.text(general::COPIED)) {
                (frame.text(msg::COPY))
            }
            (more)
        }
        @if let Some(drawn) = qr_code(text) {
            figure.square role="img" aria-label=(frame.text(msg::QR_CODE)) { (Html::from_already_escaped(drawn)) }
        }
    }
}

/// Formats the date of a timestamp.
pub(crate) fn day(frame: &Frame, at: Timestamp) -> String {
    local_day(at).long(frame.language)
}

/// Renders an invitation as an SVG QR code, in the black and white that scanners expect.
fn qr_code(text: &str) -> Option<String> {
    let code = QrCode::new(text).ok()?;
    let drawn = code.render::<svg::Color<'_>>().min_dimensions(240, 240).build();
    // Inline SVG must not have an XML declaration.
    drawn.find("<svg").and_then(|start| drawn.get(start..)).map(str::to_owned)
}
