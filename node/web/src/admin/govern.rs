//! The admin page for federation governance: motions awaiting this agency's vote, and a form for
//! each action. Each form leads to a confirmation page in [`confirm`](super::confirm).

use axum::extract::State;
use dela_catalogue::language::Words;
use dela_core::federation::council::Council;
use dela_core::query::{DatasetName, Index};
use dela_core::reports::notices::motion_name;
use dela_http::App;
use dela_os::clock::now;
use dela_protocol::api::{
    ApplicationView, CharterView, CouncilReport, HiddenEntry, MemberView, MotionKind,
    MotionProgress, MotionView, StandingView,
};
use maud::{Markup, html};

use super::FormPage;
use super::auth::{SignedIn, Submitted, run_blocking};
use super::confirm::{DISPOSITIONS, named};
use super::layout::go;
use crate::i18n::council as say;
use crate::i18n::language::Localised as _;
use crate::page::PageResult;
use crate::public::council as shown;

pub(super) mod invite;
pub(super) mod join;

pub(super) const PATH: &str = "/share/federation";

/// Shows the governance page.
pub(super) async fn page(State(app): State<App>, signed: SignedIn) -> PageResult {
    let council = app.council()?;
    let (done, fault) = (signed.asked("done"), signed.asked("fault"));
    if done == "moved" && app.stop.is_cancelled() {
        // The browser still had another connection to the node that is stopping.
        return join::redirect_to_restarted(signed.language());
    }
    let make = move |index: &Index, sheet: &FormPage<'_>| {
        let hidden = index.hidden().list().hidden;
        Ok(all(sheet, &council, &hidden, &done, &fault))
    };
    Ok(signed.show(app, make).await)
}

fn all(
    sheet: &FormPage<'_>,
    council: &Council,
    hidden: &[HiddenEntry],
    done: &str,
    fault: &str,
) -> Markup {
    let (text, report) = (|words| sheet.text(words), &council.report());
    let open = report.motions.iter().filter(|one| one.progress == MotionProgress::Open);
    let open: Vec<&MotionView> = open.collect();
    // An amendment that was refused can still pass, so it counts as a rival.
    let present = report.charter.as_ref().map(|charter| charter.number);
    let may_follow = |one: &&MotionView| {
        let is_open = one.progress != MotionProgress::Passed;
        one.kind == MotionKind::Amend && is_open && Some(one.charter_number) == present
    };
    let amendments = report.motions.iter().filter(may_follow).count();
    let may_move = report.own.has_seat && report.is_founded;
    let main = html! {
        @let is_known = report.is_open || report.charter.is_some();
        h1 { (text(say::GOVERN)) @if is_known { ": " (report.federation.name) } }
        @if !done.is_empty() { p.done role="status" { "✓ " (self::done(sheet, report, done)) } }
        @if fault == "number" { div.errors role="alert" { p { (text(say::NUMBER_NEEDED)) } } }
        @if fault == "records" { div.errors role="alert" { p { (text(say::WHAT_OF_RECORDS)) } } }
        (join::progress(sheet, council, report))
        @if is_known { (shown::state(sheet.frame, report)) }
        @if !report.is_open && !join::is_applying(report) { p #own-standing { (text(own(report))) } }
        p.buttons {
            a.button #go-invite href=(sheet.path(invite::PATH)) { (text(say::INVITE_OTHERS)) }
            a href=(sheet.path("/federation/council")) { (text(say::SEE_COUNCIL)) }
        }
        @if report.own.has_seat && !report.is_founded { (founding(sheet, report)) }
        @let own_agency = report.own.agency;
        @let applicants: Vec<_> = report.applications.iter().filter(|one| one.agency != own_agency).collect();
        @if !applicants.is_empty() {
            section #applications {
                h2 { (text(say::APPLICANTS)) }
                @for one in applicants { (applicant(sheet, one, may_move)) }
            }
        }
        section #motions {
            h2 { (text(say::MOTIONS)) }
            @if open.is_empty() { p { (text(say::NO_MOTIONS)) } }
            @for one in open { (motion(sheet, report, one, amendments > 1)) }
        }
        @if may_move {
            section {
                h2 { (text(say::MEMBERS)) }
                @for one in &report.members { (member(sheet, one)) }
            }
        }
        section.more-tasks {
            h2 { (text(say::MORE_TASKS)) }
            @if let Some(charter) = report.charter.as_ref().filter(|_| may_move) {
                (amend(sheet, report, charter, amendments > 0))
            }
            (hiding(sheet, hidden))
            (folded(sheet, say::KEY, &plain_action(sheet, "key", say::KEY_TEXT, say::ROTATE)))
            (folded(sheet, say::ELSEWHERE, &join::form(sheet, "", None)))
            @if !report.is_open && report.own.is_member {
                @let form = plain_action(sheet, "resign", say::RESIGN_TEXT, say::RESIGN);
                (folded(sheet, say::RESIGN, &form))
            }
        }
    };
    sheet.around(text(say::GOVERN), PATH, &main)
}

/// Confirms the last action: the state of the motion whose id is `done`, or else a fixed message.
fn done(sheet: &FormPage<'_>, report: &CouncilReport, done: &str) -> Markup {
    let plain = match done {
        "charter" => say::HAS_SIGNED,
        "key" => say::HAS_NEW_KEY,
        "moved" => say::HAS_MOVED,
        "hidden" => say::IS_HIDDEN,
        "shown" => say::IS_SHOWN,
        "domain" => say::DOMAIN_AGREES,
        "no-domain" => say::DOMAIN_DISAGREES,
        _ => say::DONE,
    };
    let text = |words| sheet.text(words);
    let Some(one) = report.motions.iter().find(|one| one.id.to_string() == done) else {
        return html! { (text(plain)) };
    };
    let now = match one.kind {
        MotionKind::Admit => say::IS_ADMITTED,
        MotionKind::Refuse => say::IS_TURNED_DOWN,
        MotionKind::Suspend => say::IS_SUSPENDED,
        MotionKind::Revoke => say::IS_EXPELLED,
        MotionKind::Quota => say::HAS_QUOTA,
        MotionKind::Amend => say::HAS_CHARTER,
    };
    html! {
        @match one.progress {
            MotionProgress::Passed => {
                (one.name) " " (text(now))
                @if let Some(records) = one.records_max { " " (sheet.language().number(records)) "." }
            },
            MotionProgress::Open => {
                (text(say::HAS_VOTED)) " " (text(motion_name(one.kind))) " " (one.name) ". "
                (shown::awaited(sheet.frame, one))
            },
            MotionProgress::Refused => {
                (text(say::HAS_VOTED)) " " (text(motion_name(one.kind))) " " (one.name) ". "
                (text(say::IS_REFUSED))
            },
        }
    }
}

fn own(report: &CouncilReport) -> Words {
    let own = report.members.iter().find(|one| one.agency == report.own.agency);
    if own.is_some_and(|own| own.standing == StandingView::Resigned) {
        return say::HAS_LEFT;
    }
    match (report.own.has_seat, report.own.is_member) {
        (true, _) => say::HAS_SEAT,
        (false, true) if report.motions.iter().any(|one| has_vote(report, one)) => say::GETS_SEAT,
        (false, true) => say::IS_MEMBER,
        (false, false) => say::IS_STRANGER,
    }
}

/// Returns whether the agency can vote on a motion: it has a seat, or the motion gives it one.
fn has_vote(report: &CouncilReport, motion: &MotionView) -> bool {
    let mut proposed = motion.charter.iter().flat_map(|charter| &charter.seats);
    motion.progress == MotionProgress::Open
        && (report.own.has_seat || proposed.any(|seat| seat.agency == report.own.agency))
}

/// Returns a GET form that opens the confirmation page of an action.
fn ask(sheet: &FormPage<'_>, path: &str, pairs: &[(&str, &str)], inside: &Markup) -> Markup {
    html! {
        form action=(format!("{PATH}/{path}")) {
            input type="hidden" name="lang" value=(sheet.language().tag());
            @for (name, value) in pairs { input type="hidden" name=(name) value=(value); }
            (inside)
        }
    }
}

/// Returns a POST form for a harmless action, which is executed without confirmation.
fn form(sheet: &FormPage<'_>, path: &str, (name, value): (&str, &str), inside: &Markup) -> Markup {
    sheet.form(&format!("{PATH}/{path}"), &[(name, &value)], inside)
}

fn button(sheet: &FormPage<'_>, name: Words, about: &str, class: &str) -> Markup {
    html! {
        button class=(class) type="submit" {
            (sheet.text(name)) @if !about.is_empty() { span.hidden { ": " (about) } }
        }
    }
}

fn founding(sheet: &FormPage<'_>, report: &CouncilReport) -> Markup {
    let seats = report.charter.iter().flat_map(|charter| &charter.seats);
    let has_signed = seats
        .filter(|seat| seat.agency == report.own.agency)
        .any(|seat| seat.has_founded == Some(true));
    let pairs = [("motion", "charter"), ("for", "yes")];
    html! {
        @if !has_signed {
            (ask(sheet, "vote", &pairs, &button(sheet, say::SIGN, "", "button")))
        }
    }
}

/// Shows a motion, with buttons if the agency can vote on it.
fn motion(
    sheet: &FormPage<'_>,
    report: &CouncilReport,
    one: &MotionView,
    has_rivals: bool,
) -> Markup {
    let is_doubtful = one.kind == MotionKind::Amend && (has_rivals || !one.ends.is_empty());
    let id = one.id.to_string();
    html! {
        (shown::motion(sheet.frame, one))
        @if one.awaits(&report.own.agency) { p { strong { (sheet.text(say::AWAITS_OWN)) } } }
        @if has_vote(report, one) {
            div.actions {
                (ask(sheet, "vote", &[("motion", &id), ("for", "yes")], &html! {
                    @if is_doubtful { (anyway(sheet, &id)) }
                    (button(sheet, say::VOTE_FOR, &one.name, "button"))
                }))
                (form(sheet, "vote", ("motion", &id),
                    &button(sheet, say::VOTE_AGAINST, &one.name, "button second")))
            }
        }
    }
}

/// Returns the checkbox that overrides a warning about an amendment.
fn anyway(sheet: &FormPage<'_>, id: &str) -> Markup {
    let field = format!("anyway-{id}");
    html! {
        p.check {
            input #(field) type="checkbox" name="anyway" value="yes";
            " " label for=(field) { (sheet.text(say::ANYWAY)) }
        }
    }
}

fn reason(sheet: &FormPage<'_>, id: &str) -> Markup {
    let field = format!("reason-{id}");
    let content = html! {
        input #(field) type="text" name="reason" autocomplete="off" maxlength="500";
    };
    sheet.field(&field, say::REASON, None, &content)
}

fn applicant(sheet: &FormPage<'_>, one: &ApplicationView, may_move: bool) -> Markup {
    let id = one.agency.to_string();
    let admit = html! {
        p.hint { (sheet.text(say::ASK_FIRST)) }
        (reason(sheet, &id))
        p { (button(sheet, say::ADMIT, &one.name, "button")) }
    };
    html! {
        h3 { (one.name) }
        p { (shown::applicant(sheet.frame, one)) " " span.quiet { code { (one.agency.short()) } } }
        (ask_domain(sheet, &id, &one.domain, &one.name))
        @if may_move { (ask(sheet, "admit", &[("agency", &id)], &admit)) }
        @if may_move && one.refused.is_none() { (refuse(sheet, one, &id)) }
    }
}

fn refuse(sheet: &FormPage<'_>, one: &ApplicationView, id: &str) -> Markup {
    let inside = html! {
        @let field = format!("refuse-{id}");
        (sheet.field(&field, say::REFUSE_REASON, None, &html! {
            input #(field) type="text" name="reason" autocomplete="off" maxlength="500" required;
        }))
        p { (button(sheet, say::REFUSE, &one.name, "button second")) }
    };
    html! {
        details {
            summary { (sheet.text(say::REFUSE)) " " (one.name) }
            (ask(sheet, "refuse", &[("agency", id)], &inside))
        }
    }
}

fn ask_domain(sheet: &FormPage<'_>, id: &str, domain: &str, name: &str) -> Markup {
    let ask = button(sheet, say::CHECK_DOMAIN, name, "button second");
    html! { @if !domain.is_empty() { (form(sheet, "domain", ("agency", id), &ask)) } }
}

fn member(sheet: &FormPage<'_>, one: &MemberView) -> Markup {
    let id = one.agency.to_string();
    let text = |words| sheet.text(words);
    let is_member = matches!(one.standing, StandingView::Member | StandingView::Suspended);
    let readmit = html! { (reason(sheet, &format!("admit-{id}"))) p { (button(sheet, say::ADMIT, &one.name, "button second")) } };
    html! {
        details {
            summary {
                (one.name) " · " (shown::standing(sheet.frame, one)) " "
                span.quiet { code { (one.agency.short()) } } " "
                (shown::domain(sheet.frame, &one.domain, one.domain_check.as_ref()))
            }
            h3 { (text(say::ABOUT_MEMBER)) " " (one.name) " " span.quiet { code { (one.agency.short()) } } }
            (ask_domain(sheet, &id, &one.domain, &one.name))
            @if matches!(one.standing, StandingView::Suspended | StandingView::Revoked) {
                (ask(sheet, "admit", &[("agency", &id)], &readmit))
            }
            @if one.standing == StandingView::Member { (suspend(sheet, one, &id)) }
            @if is_member { (quota(sheet, one, &id)) (revoke(sheet, one, &id)) }
        }
    }
}

fn suspend(sheet: &FormPage<'_>, one: &MemberView, id: &str) -> Markup {
    let inside = html! {
        h4 { (sheet.text(say::SUSPEND)) }
        (reason(sheet, &format!("suspend-{id}")))
        p { (button(sheet, say::SUSPEND, &one.name, "button second")) }
    };
    ask(sheet, "suspend", &[("agency", id)], &inside)
}

fn quota(sheet: &FormPage<'_>, one: &MemberView, id: &str) -> Markup {
    let field = format!("records-{id}");
    let inside = html! {
        h4 { (sheet.text(say::MOST_RECORDS)) }
        (sheet.field(&field, say::MOST_RECORDS, None, &html! {
            input.short #(field) name="records" inputmode="numeric" autocomplete="off"
                value=(one.records_max);
        }))
        (reason(sheet, &format!("quota-{id}")))
        p { (button(sheet, say::MOVE, &one.name, "button second")) }
    };
    ask(sheet, "quota", &[("agency", id)], &inside)
}

fn revoke(sheet: &FormPage<'_>, one: &MemberView, id: &str) -> Markup {
    let inside = html! {
        fieldset.field {
            legend { (sheet.text(say::REVOKE)) ": " (sheet.text(say::WHAT_OF_RECORDS)) }
            @for (key, disposition) in DISPOSITIONS {
                @let field = format!("{key}-{id}");
                div.choice {
                    input #(field) type="radio" name="records" value=(key) required;
                    label for=(field) { (sheet.text(shown::of_records(disposition))) }
                }
            }
        }
        (reason(sheet, &format!("revoke-{id}")))
        p { (button(sheet, say::REVOKE, &one.name, "button second")) }
    };
    ask(sheet, "revoke", &[("agency", id)], &inside)
}

fn amend(
    sheet: &FormPage<'_>,
    report: &CouncilReport,
    charter: &CharterView,
    has_rivals: bool,
) -> Markup {
    let text = |words| sheet.text(words);
    // Current seat holders are ticked, so they keep their seats by default.
    let sits = |one: &MemberView| charter.seats.iter().any(|seat| seat.agency == one.agency);
    let may_sit = |one: &&MemberView| one.standing == StandingView::Member || sits(one);
    let members = report.members.iter().filter(may_sit);
    let inside = html! {
        p { (text(say::AMEND_TEXT)) }
        (sheet.field("charter-name", say::FEDERATION_NAME, None, &html! {
            input #charter-name type="text" name="name" value=(charter.name) autocomplete="off";
        }))
        (sheet.field("charter-purpose", say::PURPOSE, None, &html! {
            input #charter-purpose type="text" name="purpose" value=(charter.purpose) autocomplete="off";
        }))
        fieldset.field {
            legend { (text(say::SEATS)) }
            @for one in members {
                @let field = format!("seat-{}", one.agency);
                div.choice {
                    input #(field) type="checkbox" name="seat" value=(one.agency)
                        checked[sits(one)];
                    label for=(field) { (one.name) " " span.quiet { code { (one.agency.short()) } } }
                }
            }
        }
        (reason(sheet, "amend"))
        @if has_rivals { (anyway(sheet, "amendment")) }
        p { (button(sheet, say::MOVE, text(say::AMEND_HEAD), "button")) }
    };
    folded(sheet, say::AMEND_HEAD, &ask(sheet, "amend", &[], &inside))
}

/// Lists the entries that are hidden on this node, with the form that hides another.
fn hiding(sheet: &FormPage<'_>, hidden: &[HiddenEntry]) -> Markup {
    let text = |words| sheet.text(words);
    let inside = html! {
        p { (text(say::HIDE_ENTRY_MEANS)) }
        (sheet.field("hide-dataset", say::HIDE_WHICH, None, &html! {
            input #hide-dataset type="text" name="dataset" autocomplete="off" required;
        }))
        (sheet.field("hide-reason", say::HIDE_REASON, None, &html! {
            input #hide-reason type="text" name="reason" autocomplete="off" maxlength="500" required;
        }))
        p { (button(sheet, say::HIDE_ENTRY, "", "button second")) }
    };
    html! {
        section #hidden {
            details open[!hidden.is_empty()] {
                summary { (text(say::HIDE_HEAD)) }
                @for one in hidden {
                    div.actions {
                        p { strong { (named(one)) } ". " (one.reason) }
                        (form(sheet, "show", ("dataset", &one.id.to_string()),
                            &button(sheet, say::SHOW_AGAIN, named(one), "button second")))
                    }
                }
                (ask(sheet, "hide", &[], &inside))
            }
        }
    }
}

fn folded(sheet: &FormPage<'_>, title: Words, content: &Markup) -> Markup {
    html! { section { details { summary { (sheet.text(title)) } (content) } } }
}

/// Returns the form for an action that has no fields.
fn plain_action(sheet: &FormPage<'_>, path: &str, explanation: Words, label: Words) -> Markup {
    let inside = html! {
        p { (sheet.text(explanation)) }
        p { (button(sheet, label, "", "button second")) }
    };
    ask(sheet, path, &[], &inside)
}

/// Unhides an entry on this node.
pub(super) async fn unhide(State(app): State<App>, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let name = fields.one("dataset").parse::<DatasetName>()?;
    app.council()?.show_again(&name).await?;
    go(signed.language(), PATH, [("done", "shown")], "")
}

/// Verifies an agency's domain.
pub(super) async fn domain(State(app): State<App>, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let agency = fields.one("agency").to_owned();
    let check = run_blocking(move || Ok(app.council()?.check_domain(&agency, now())?)).await?;
    go(signed.language(), PATH, [("done", if check.holds() { "domain" } else { "no-domain" })], "")
}
