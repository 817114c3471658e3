//! The admin page for federation governance: motions awaiting this agency's vote, and a form for
//! each action. Each form leads to a confirmation page in [`confirm`](super::confirm).

use axum::response::Response;
use dela_catalogue::language::Words;
use dela_core::federation::council::Council;
use dela_core::query::{DatasetName, Index};
use dela_core::reports::notices::motion_name;
use dela_http::App;
use dela_http::error::ApiError;
use dela_os::clock::now;
use dela_protocol::api::{
    CharterView, CouncilReport, HiddenEntry, MemberView, MotionKind, MotionProgress, MotionView,
    StandingView,
};
use dela_protocol::id::AgencyId;
use maud::{Html, html};

use super::AdminUi;
use super::auth::{Fields, SignedIn, Submitted, run_blocking};
use super::confirm::{DISPOSITIONS, named};
use super::field::WHOLE_NUMBER;
use super::layout::redirect;
use crate::error_page;
use crate::i18n::language::Localised as _;
use crate::i18n::{council as msg, general};
use crate::page::PageResult;
use crate::page::with_status;
use crate::public::council as shown;

pub(super) mod applicants;
pub(super) mod invite;
pub(super) mod join;

pub(super) const PATH: &str = "/share/federation";

/// Shows the governance page.
pub(super) async fn page(app: App, signed: SignedIn) -> PageResult {
    let council = app.council()?;
    let done = signed.param("done");
    let fault = signed.param("fault");
    if done == "moved" && app.stop.is_cancelled() {
        // The browser still had another connection to the node that is stopping.
        return join::redirect_to_restarted(signed.language());
    }
    let state = State { done, fault, opened: signed.param("open"), ..State::default() };
    Ok(signed.show(app, move |index, ui| Ok(governance_page(ui, index, &council, &state))).await)
}

/// Shows the page again with the reason that the form of an action was refused, and with what was
/// entered in it.
pub(super) async fn refused(
    app: App,
    signed: SignedIn,
    council: Council,
    (action, typed): (String, Fields),
    error: ApiError,
) -> Response {
    let status = error.status();
    let opened = typed.value("agency").parse::<AgencyId>().map_or_default(|agency| agency.short());
    let state = State { opened, error: Some(error), action, typed, ..State::default() };
    let response =
        signed.show(app, move |index, ui| Ok(governance_page(ui, index, &council, &state))).await;
    with_status(response, status)
}

/// The page's content, apart from the council.
#[derive(Default)]
struct State {
    done: String,
    fault: String,
    /// The short id of an agency whose forms are unfolded. A long list has no others.
    opened: String,
    error: Option<ApiError>,
    /// The action that was refused, and the fields of its form.
    action: String,
    typed: Fields,
}

impl State {
    /// Returns what was entered in the form of an action, if it was refused.
    fn typed(&self, action: &str, agency: &str) -> Option<&Fields> {
        Some(&self.typed).filter(|typed| self.action == action && typed.value("agency") == agency)
    }
}

/// Returns what was entered in a field, or else `usual`.
fn entered<'a>(typed: Option<&'a Fields>, name: &str, usual: &'a str) -> &'a str {
    typed.map_or(usual, |typed| typed.value(name))
}

fn governance_page(ui: &AdminUi<'_>, index: &Index, council: &Council, state: &State) -> Html {
    let done = &*state.done;
    let fault = &*state.fault;
    let text = |words| ui.text(words);
    let report = &council.report();

    let open_amendments = report
        .motions
        .iter()
        .filter(|motion| motion.progress == MotionProgress::Open && motion.charter.is_some())
        .count();

    let may_move = report.own.has_seat && report.is_founded;
    let main = html! {
        @let is_known = report.is_open || report.charter.is_some();
        h1 { (text(general::FEDERATION)) @if is_known { ": " (report.federation.name) } }
        @if !done.is_empty() { p.done role="status" { "✓ " (action_result(ui, report, done)) } }
        @if let Some(error) = &state.error { (error_page::above_form(ui.language(), error)) }
        @if fault == "number" { div.errors role="alert" { p { (text(msg::NUMBER_NEEDED)) } } }
        @if fault == "records" { div.errors role="alert" { p { (text(msg::CHOOSE_DISPOSITION)) } } }
        @if fault == "applicants" { div.errors role="alert" { p { (text(msg::SELECT_APPLICANTS)) } } }
        (join::progress(ui, council, report))
        @if is_known { (shown::state(ui.frame, report)) }
        @if !report.is_open && !join::is_applying(report) { p #own-standing { (text(own_standing(report))) } }
        (crate::public::federation::roles(ui.frame, &index.roles()))
        p.buttons {
            a.button #go-invite href=(ui.path(invite::PATH)) { (text(msg::INVITE_OTHERS)) }
            a href=(ui.path("/federation/council")) { (text(msg::SEE_COUNCIL)) }
        }
        @if report.own.has_seat && !report.is_founded { (sign_charter_form(ui, report)) }
        (applicants::section(ui, report, &council.duplicate_applicants(), may_move))
        (open_motions(ui, council, report, &state.opened, open_amendments > 1))
        @if may_move {
            section #members {
                h2 { (text(msg::MEMBERS)) }
                (member_forms(ui, &report.members, state))
            }
        }
        section.more-tasks {
            h2 { (text(msg::MORE_TASKS)) }
            @if may_move && let Some(charter) = report.charter.as_ref() {
                (amendment_form(ui, report, charter, open_amendments > 0, state.typed("amend", "")))
            }
            (hidden_entries(ui, &index.hidden().list().hidden, state.typed("hide", "")))
            (folded(ui, msg::KEY, &plain_action(ui, "key", msg::KEY_TEXT, msg::ROTATE)))
            (folded(ui, msg::ELSEWHERE, &join::form(ui, "", None)))
            @if !report.is_open && report.own.is_member {
                @let form = plain_action(ui, "resign", msg::RESIGN_TEXT, msg::RESIGN);
                (folded(ui, msg::RESIGN, &form))
            }
        }
    };
    ui.in_layout(text(general::FEDERATION), PATH, &main)
}

/// Lists the open motions. `opened` is the short id of an applicant whose motions are always shown.
fn open_motions(
    ui: &AdminUi<'_>,
    council: &Council,
    report: &CouncilReport,
    opened: &str,
    has_rival_amendments: bool,
) -> Html {
    let mut motions: Vec<&MotionView> =
        report.motions.iter().filter(|motion| motion.progress == MotionProgress::Open).collect();
    let open_count = motions.len();

    // A long list leaves out admissions, since the table of applicants shows their votes and links
    // to them.
    if open_count > shown::SHOWN_MAX {
        let is_left_to_table = |motion: &MotionView| {
            motion.kind == MotionKind::Admit
                && report.applications.iter().any(|application| {
                    Some(application.agency) == motion.agency
                        && application.agency.short() != opened
                })
        };
        motions.retain(|motion| !is_left_to_table(motion));
    }
    let left_out = open_count - motions.len();

    html! {
        section #motions {
            h2 { (ui.text(msg::MOTIONS)) }
            @if open_count == 0 { p { (ui.text(msg::NO_MOTIONS)) } }
            @if left_out > 0 {
                p { a href="#applications" { (ui.text(msg::APPLICANTS)) ": " (left_out) } }
            }
            @for motion in motions {
                (motion_with_buttons(ui, council, report, motion, has_rival_amendments))
            }
        }
    }
}

/// Confirms the last action: the state of the motion whose id is `done`, or else a fixed message.
fn action_result(ui: &AdminUi<'_>, report: &CouncilReport, done: &str) -> Html {
    let fixed_message = match done {
        "charter" => msg::HAS_SIGNED,
        "key" => msg::HAS_NEW_KEY,
        "moved" => msg::HAS_MOVED,
        "hidden" => msg::IS_HIDDEN,
        "shown" => msg::IS_SHOWN,
        "supported" => msg::HAS_SUPPORTED,
        "domains" => msg::DOMAINS_CHECKED,
        "withdrawn" => msg::IS_WITHDRAWN,
        "domain" => msg::DOMAIN_AGREES,
        "no-domain" => msg::DOMAIN_DISAGREES,
        _ => msg::DONE,
    };

    let text = |words| ui.text(words);
    let Some(motion) = report.motions.iter().find(|motion| motion.id.to_string() == done) else {
        return html! { (text(fixed_message)) };
    };

    let effect = match motion.kind {
        MotionKind::Admit => msg::IS_ADMITTED,
        MotionKind::Refuse => msg::IS_TURNED_DOWN,
        MotionKind::Suspend => msg::IS_SUSPENDED,
        MotionKind::Revoke => msg::IS_EXPELLED,
        MotionKind::Quota => msg::HAS_QUOTA,
        MotionKind::Amend => msg::HAS_CHARTER,
    };
    html! {
        @match motion.progress {
            MotionProgress::Passed => {
                (motion.name) " " (text(effect))
                @if let Some(records) = motion.records_max { " " (ui.language().number(records)) "." }
            },
            MotionProgress::Open | MotionProgress::Refused => {
                (text(msg::HAS_VOTED)) " " (text(motion_name(motion.kind))) " " (motion.name) ". "
                @if motion.progress == MotionProgress::Open { (shown::awaited(ui.frame, motion)) }
                @else { (text(msg::IS_REFUSED)) }
            },
        }
    }
}

/// Describes this agency's standing in the federation.
fn own_standing(report: &CouncilReport) -> Words {
    let own = report.members.iter().find(|member| member.agency == report.own.agency);
    if own.is_some_and(|own| own.standing == StandingView::Resigned) {
        return msg::HAS_LEFT;
    }
    match (report.own.has_seat, report.own.is_member) {
        (true, _) => msg::HAS_SEAT,
        (false, true) if report.motions.iter().any(|motion| has_vote(report, motion)) => {
            msg::GETS_SEAT
        }
        (false, true) => msg::IS_MEMBER,
        (false, false) => msg::IS_STRANGER,
    }
}

/// Returns whether the agency can vote on a motion: it has a seat, or the motion gives it one.
fn has_vote(report: &CouncilReport, motion: &MotionView) -> bool {
    let mut proposed = motion.charter.iter().flat_map(|charter| &charter.seats);
    motion.progress == MotionProgress::Open
        && (report.own.has_seat || proposed.any(|seat| seat.agency == report.own.agency))
}

/// Returns a GET form that opens the confirmation page of an action.
fn confirmation_form(ui: &AdminUi<'_>, path: &str, pairs: &[(&str, &str)], inside: &Html) -> Html {
    html! {
        form action=(format!("{PATH}/{path}")) {
            input type="hidden" name="lang" value=(ui.language().tag());
            @for (name, value) in pairs { input type="hidden" name=(name) value=(value); }
            (inside)
        }
    }
}

/// Returns a POST form for a harmless action, which is executed without confirmation.
fn immediate_form(
    ui: &AdminUi<'_>,
    path: &str,
    (name, value): (&str, &str),
    inside: &Html,
) -> Html {
    ui.form(&format!("{PATH}/{path}"), &[(name, &value)], inside)
}

fn button(ui: &AdminUi<'_>, name: Words, about: &str, class: &str) -> Html {
    html! {
        button class=(class) type="submit" {
            (ui.text(name)) @if !about.is_empty() { span.hidden { ": " (about) } }
        }
    }
}

/// Offers to sign the charter, unless this agency has signed it.
fn sign_charter_form(ui: &AdminUi<'_>, report: &CouncilReport) -> Html {
    let seats = report.charter.iter().flat_map(|charter| &charter.seats);
    let has_signed = seats
        .filter(|seat| seat.agency == report.own.agency)
        .any(|seat| seat.has_founded == Some(true));
    let pairs = [("motion", "charter"), ("for", "yes")];
    html! {
        @if !has_signed {
            (confirmation_form(ui, "vote", &pairs, &button(ui, msg::SIGN, "", "button")))
        }
    }
}

/// Shows a motion, with buttons if the agency can vote on it.
fn motion_with_buttons(
    ui: &AdminUi<'_>,
    council: &Council,
    report: &CouncilReport,
    motion: &MotionView,
    has_rivals: bool,
) -> Html {
    let is_doubtful = motion.kind == MotionKind::Amend && (has_rivals || !motion.ends.is_empty());
    let id = motion.id.to_string();
    html! {
        (shown::motion(ui.frame, motion, None))
        @if motion.awaits(&report.own.agency) { p { strong { (ui.text(msg::AWAITS_OWN)) } } }
        @if council.has_moved(&motion.id) {
            (immediate_form(ui, "withdraw", ("motion", &id), &button(ui, msg::WITHDRAW, &motion.name, "button second")))
        } @else if has_vote(report, motion) {
            div.actions {
                (confirmation_form(ui, "vote", &[("motion", &id), ("for", "yes")], &html! {
                    @if is_doubtful { (override_checkbox(ui, &id)) }
                    (button(ui, msg::VOTE_FOR, &motion.name, "button"))
                }))
                (immediate_form(ui, "vote", ("motion", &id),
                    &button(ui, msg::VOTE_AGAINST, &motion.name, "button second")))
            }
        }
    }
}

/// Returns the checkbox that overrides a warning about an amendment.
fn override_checkbox(ui: &AdminUi<'_>, id: &str) -> Html {
    let field = format!("anyway-{id}");
    html! {
        p.check {
            input #(field) type="checkbox" name="anyway" value="yes";
            " " label for=(field) { (ui.text(msg::ANYWAY)) }
        }
    }
}

fn reason_field(ui: &AdminUi<'_>, id: &str, typed: Option<&Fields>) -> Html {
    let field = format!("reason-{id}");
    let content = html! {
        input #(field) type="text" name="reason" value=(entered(typed, "reason", "")) autocomplete="off" maxlength="500";
    };
    ui.field(&field, msg::REASON, Some(msg::REASON_IS_PUBLIC), &content)
}

fn check_domain_form(ui: &AdminUi<'_>, id: &str, domain: &str, name: &str) -> Html {
    let ask = button(ui, msg::CHECK_DOMAIN, name, "button second");
    html! { @if !domain.is_empty() { (immediate_form(ui, "domain", ("agency", id), &ask)) } }
}

/// Shows the forms for each member, or in a large federation for the one that is chosen.
fn member_forms(ui: &AdminUi<'_>, members: &[MemberView], state: &State) -> Html {
    let is_few = members.len() <= shown::SHOWN_MAX;
    let names = members.iter().map(|member| (member.name.as_str(), member.agency));
    html! {
        @if !is_few {
            form action={ (PATH) "#members" } {
                input type="hidden" name="lang" value=(ui.language().tag());
                (choose_agency(ui, "open", names.collect()))
                p { (button(ui, msg::MAKE_PROPOSAL, "", "button second")) }
            }
        }
        @for member in members.iter().filter(|member| is_few || member.agency.short() == state.opened) {
            (member_motions(ui, member, state))
        }
    }
}

/// Returns the field that selects one of these agencies, by a prefix of its id.
fn choose_agency(ui: &AdminUi<'_>, name: &str, mut agencies: Vec<(&str, AgencyId)>) -> Html {
    agencies.sort_unstable();
    let id = format!("choose-{name}");
    ui.field(&id, general::AGENCY, None, &html! {
        select #(id) name=(name) {
            @for (name, agency) in agencies { option value=(agency.short()) { (name) " (" (agency.short()) ")" } }
        }
    })
}

/// Shows a member, with a form for each motion that its standing allows.
fn member_motions(ui: &AdminUi<'_>, member: &MemberView, state: &State) -> Html {
    let id = member.agency.to_string();
    let text = |words| ui.text(words);
    let is_member = matches!(member.standing, StandingView::Member | StandingView::Suspended);
    let typed = |action| state.typed(action, &id);
    let readmit = html! { (reason_field(ui, &format!("admit-{id}"), typed("admit"))) p { (button(ui, msg::ADMIT, &member.name, "button second")) } };

    html! {
        details open[member.agency.short() == state.opened] {
            summary {
                (member.name) " · " (shown::standing(ui.frame, member)) " "
                span.quiet { code { (member.agency.short()) } } " "
                (shown::domain(ui.frame, &member.domain, member.domain_check.as_ref()))
            }
            h3 { (text(msg::ABOUT_MEMBER)) " " (member.name) " " span.quiet { code { (member.agency.short()) } } }
            (check_domain_form(ui, &id, &member.domain, &member.name))
            @if matches!(member.standing, StandingView::Suspended | StandingView::Revoked) {
                (confirmation_form(ui, "admit", &[("agency", &id)], &readmit))
            }
            @if member.standing == StandingView::Member { (suspend_form(ui, member, &id, typed("suspend"))) }
            @if is_member { (quota_form(ui, member, &id, typed("quota"))) (revoke_form(ui, member, &id, typed("revoke"))) }
        }
    }
}

fn suspend_form(ui: &AdminUi<'_>, member: &MemberView, id: &str, typed: Option<&Fields>) -> Html {
    let inside = html! {
        h4 { (ui.text(msg::SUSPEND)) }
        (reason_field(ui, &format!("suspend-{id}"), typed))
        p { (button(ui, msg::SUSPEND, &member.name, "button second")) }
    };
    confirmation_form(ui, "suspend", &[("agency", id)], &inside)
}

fn quota_form(ui: &AdminUi<'_>, member: &MemberView, id: &str, typed: Option<&Fields>) -> Html {
    let field = format!("records-{id}");
    let inside = html! {
        h4 { (ui.text(msg::MOST_RECORDS)) }
        (ui.field(&field, msg::MOST_RECORDS, None, &html! {
            input.short #(field) name="records" inputmode="numeric" pattern=(WHOLE_NUMBER) required
                autocomplete="off" value=(entered(typed, "records", &member.records_max.to_string()));
        }))
        (reason_field(ui, &format!("quota-{id}"), typed))
        p { (button(ui, msg::MOVE, &member.name, "button second")) }
    };
    confirmation_form(ui, "quota", &[("agency", id)], &inside)
}

fn revoke_form(ui: &AdminUi<'_>, member: &MemberView, id: &str, typed: Option<&Fields>) -> Html {
    let inside = html! {
        fieldset.field {
            legend { (ui.text(msg::REVOKE)) ": " (ui.text(msg::CHOOSE_DISPOSITION)) }
            @for (key, disposition) in DISPOSITIONS {
                @let field = format!("{key}-{id}");
                div.choice {
                    input #(field) type="radio" name="records" value=(key) required checked[entered(typed, "records", "") == key];
                    label for=(field) { (ui.text(shown::of_records(disposition))) }
                }
            }
        }
        (reason_field(ui, &format!("revoke-{id}"), typed))
        p { (button(ui, msg::REVOKE, &member.name, "button second")) }
    };
    confirmation_form(ui, "revoke", &[("agency", id)], &inside)
}

fn amendment_form(
    ui: &AdminUi<'_>,
    report: &CouncilReport,
    charter: &CharterView,
    has_rivals: bool,
    typed: Option<&Fields>,
) -> Html {
    let text = |words| ui.text(words);

    // Current seat holders are ticked, so they keep their seats by default.
    let has_seat =
        |member: &MemberView| charter.seats.iter().any(|seat| seat.agency == member.agency);
    let may_sit =
        |member: &&MemberView| member.standing == StandingView::Member || has_seat(member);
    let typed_seats = typed.map(|typed| typed.all("seat"));
    let is_ticked = |member: &MemberView| match &typed_seats {
        Some(seats) => seats.contains(&member.agency.to_string()),
        None => has_seat(member),
    };
    let members = report.members.iter().filter(may_sit);

    let inside = html! {
        p { (text(msg::AMEND_TEXT)) }
        (ui.field("charter-name", general::FEDERATION_NAME, None, &html! {
            input #charter-name type="text" name="name" value=(entered(typed, "name", &charter.name)) autocomplete="off";
        }))
        (ui.field("charter-purpose", msg::PURPOSE, None, &html! {
            input #charter-purpose type="text" name="purpose" value=(entered(typed, "purpose", &charter.purpose)) autocomplete="off";
        }))
        fieldset.field {
            legend { (text(msg::SEATS)) }
            @for member in members {
                @let field = format!("seat-{}", member.agency);
                div.choice {
                    input #(field) type="checkbox" name="seat" value=(member.agency)
                        checked[is_ticked(member)];
                    label for=(field) { (member.name) " " span.quiet { code { (member.agency.short()) } } }
                }
            }
        }
        (reason_field(ui, "amend", typed))
        @if has_rivals { (override_checkbox(ui, "amendment")) }
        p { (button(ui, msg::MOVE, text(msg::AMEND_HEAD), "button")) }
    };

    html! {
        section { details open[typed.is_some()] {
            summary { (text(msg::AMEND_HEAD)) }
            (confirmation_form(ui, "amend", &[], &inside))
        } }
    }
}

/// Lists the entries that are hidden on this node, with the form that hides another.
fn hidden_entries(ui: &AdminUi<'_>, hidden: &[HiddenEntry], typed: Option<&Fields>) -> Html {
    let text = |words| ui.text(words);
    let inside = html! {
        p { (text(msg::HIDE_ENTRY_MEANS)) }
        (ui.field("hide-dataset", msg::HIDE_WHICH, None, &html! {
            input #hide-dataset type="text" name="dataset" value=(entered(typed, "dataset", "")) autocomplete="off" required;
        }))
        (ui.field("hide-reason", msg::HIDE_REASON, None, &html! {
            input #hide-reason type="text" name="reason" value=(entered(typed, "reason", ""))
                autocomplete="off" maxlength="500" required;
        }))
        p { (button(ui, msg::HIDE_ENTRY, "", "button second")) }
    };
    html! {
        section #hidden {
            details open[!hidden.is_empty() || typed.is_some()] {
                summary { (text(msg::HIDE_HEAD)) }
                @for entry in hidden {
                    div.actions {
                        p { strong { (named(entry)) } ". " (entry.reason) }
                        (immediate_form(ui, "show", ("dataset", &entry.id.to_string()),
                            &button(ui, msg::SHOW_AGAIN, named(entry), "button second")))
                    }
                }
                (confirmation_form(ui, "hide", &[], &inside))
            }
        }
    }
}

fn folded(ui: &AdminUi<'_>, title: Words, content: &Html) -> Html {
    html! { section { details { summary { (ui.text(title)) } (content) } } }
}

/// Returns the form for an action that has no fields.
fn plain_action(ui: &AdminUi<'_>, path: &str, explanation: Words, label: Words) -> Html {
    let inside = html! {
        p { (ui.text(explanation)) }
        p { (button(ui, label, "", "button second")) }
    };
    confirmation_form(ui, path, &[], &inside)
}

/// Unhides an entry on this node.
pub(super) async fn unhide(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let name = fields.value("dataset").parse::<DatasetName>()?;
    app.council()?.show_again(&name).await?;
    redirect(signed.language(), PATH, [("done", "shown")])
}

/// Verifies an agency's domain.
pub(super) async fn domain(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let agency = fields.value("agency").to_owned();
    let check = run_blocking(move || Ok(app.council()?.check_domain(&agency, now())?)).await?;
    let done = if check.holds() { "domain" } else { "no-domain" };
    redirect(signed.language(), PATH, [("done", done)])
}

/// Withdraws one of the agency's own motions.
pub(super) async fn withdraw(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    app.council()?.withdraw(fields.value("motion"), now()).await?;
    redirect(signed.language(), PATH, [("done", "withdrawn")])
}
