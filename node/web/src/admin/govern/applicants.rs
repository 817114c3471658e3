//! The table of applicants, and the form that admits any number of them.
//!
//! Invariant: the seat votes only for the agencies that the confirmation page has listed.

use std::time::Duration;

use dela_http::App;
use dela_os::clock::now;
use dela_protocol::api::{
    ApplicationView, CouncilReport, MotionKind, MotionProgress, MotionView, NewAdmissions,
};
use dela_protocol::id::AgencyId;
use maud::{Html, html};

use super::{PATH, button, choose_agency, confirmation_form, reason_field};
use crate::admin::auth::{Fields, Submitted};
use crate::admin::layout::redirect;
use crate::admin::{AdminUi, TYPED_CHARS_MAX};
use crate::components::headings::Heading::Plain;
use crate::components::headings::scrolling_table;
use crate::i18n::{admin, council as msg, general};
use crate::page::PageResult;
use crate::public::council as shown;

/// How long one click checks domains. The next continues with those that were checked longest ago.
const CHECK_FOR: Duration = Duration::from_secs(25);

/// Lists the applicants by name, with the actions of a seat.
pub(super) fn section(
    ui: &AdminUi<'_>,
    report: &CouncilReport,
    duplicates: &[AgencyId],
    may_move: bool,
) -> Html {
    let others =
        report.applications.iter().filter(|application| application.agency != report.own.agency);
    let (refused, mut pending): (Vec<_>, Vec<_>) =
        others.partition(|application| application.refused.is_some());
    pending.sort_by_key(|application| &application.name);
    let refused: Vec<_> =
        refused.iter().map(|application| (application.name.as_str(), application.agency)).collect();

    let columns =
        [general::AGENCY, general::ORGANISATION_NUMBER, general::DOMAIN, msg::APPLIED, msg::VOTES];
    // Only a seat gets checkboxes, and a sole applicant is ticked in advance.
    let is_ticked = may_move.then_some(pending.len() == 1);
    let rows = html! {
        @for application in &pending {
            @let is_duplicate = duplicates.contains(&application.agency);
            (applicant_row(ui, report, application, is_duplicate, is_ticked))
        }
    };

    let admission_fields = html! {
        (scrolling_table(ui.frame, columns.map(Plain), &rows))
        @if may_move { p.hint { (ui.text(msg::ASK_FIRST)) } (reason_field(ui, "applicants", None)) }
        p.buttons {
            @if may_move { (button(ui, msg::ADMIT_SELECTED, "", "button")) }
            @if may_move && pending.len() > 1 {
                button.button.second #admit-all name="all" value="yes" { (ui.text(msg::ADMIT_ALL)) }
            }
            @if pending.iter().any(|application| !application.domain.is_empty()) {
                button.button.second name="check" value="yes" { (ui.text(msg::CHECK_DOMAINS)) }
            }
        }
    };

    let waiting: Vec<_> =
        pending.iter().map(|application| (application.name.as_str(), application.agency)).collect();
    html! {
        @if !pending.is_empty() {
            section #applications {
                h2 { (ui.text(msg::APPLICANTS)) " (" (pending.len()) ")" }
                (ui.form(&format!("{PATH}/admit-review"), &[], &admission_fields))
                @if may_move { (refusal_form(ui, waiting)) }
            }
        }
        @if may_move && !refused.is_empty() { (reconsider(ui, refused)) }
    }
}

fn refusal_form(ui: &AdminUi<'_>, applicants: Vec<(&str, AgencyId)>) -> Html {
    html! {
        details {
            summary { (ui.text(msg::REFUSE_ONE)) }
            (confirmation_form(ui, "refuse", &[], &html! {
                (choose_agency(ui, "agency", applicants))
                (ui.field("refusal", msg::REFUSE_REASON, Some(msg::REASON_IS_PUBLIC), &html! {
                    input #refusal type="text" name="reason" autocomplete="off" maxlength="500" required;
                }))
                p { (button(ui, msg::REFUSE_ONE, "", "button second")) }
            }))
        }
    }
}

/// Lets a seat admit an applicant that the council has refused.
fn reconsider(ui: &AdminUi<'_>, refused: Vec<(&str, AgencyId)>) -> Html {
    html! {
        details #refused {
            summary { (ui.text(msg::ADMIT_REFUSED)) }
            (confirmation_form(ui, "admit", &[], &html! {
                (ui.field("refused-agency", general::AGENCY, None, &html! {
                    select #refused-agency name="agency" {
                        @for (name, id) in refused { option value=(id) { (name) " (" (id.short()) ")" } }
                    }
                }))
                p { (button(ui, msg::ADMIT_SELECTED, "", "button second")) }
            }))
        }
    }
}

/// Returns an applicant's row. It has a checkbox unless `is_ticked` is `None`.
fn applicant_row(
    ui: &AdminUi<'_>,
    report: &CouncilReport,
    application: &ApplicationView,
    is_duplicate: bool,
    is_ticked: Option<bool>,
) -> Html {
    let open_admissions = report.motions.iter().filter(|motion| {
        motion.agency == Some(application.agency)
            && motion.kind == MotionKind::Admit
            && motion.progress == MotionProgress::Open
    });
    let leading_motion = open_admissions.max_by_key(|motion| motion.votes_for.len());

    html! {
        tr {
            th scope="row" {
                @if let Some(is_ticked) = is_ticked {
                    label { input type="checkbox" name="agency" value=(application.agency) checked[is_ticked]; " " (application.name) }
                } @else { (application.name) }
                " " code.quiet { (application.agency.short()) }
                @if is_duplicate { br; strong { (ui.text(msg::DUPLICATE)) } }
            }
            td { (shown::number(ui.frame, &application.organisation_number, application.organisation_number_is_sound)) }
            td { (domain_with_check(ui, application)) }
            td { (shown::day(ui.frame, application.since)) }
            td {
                @if let Some(motion) = leading_motion {
                    a href=(ui.path(&format!("{PATH}?open={}#motions", application.agency.short()))) {
                        (motion.votes_for.len()) " " (ui.text(general::OF)) " " (motion.needed)
                    }
                    @if motion.votes_for.iter().any(|vote| vote.agency == report.own.agency) { ", " (ui.text(msg::YOU_VOTED)) }
                }
            }
        }
    }
}

fn domain_with_check(ui: &AdminUi<'_>, one: &ApplicationView) -> Html {
    html! {
        (shown::domain(ui.frame, &one.domain, one.domain_check.as_ref()))
        @if !one.domain.is_empty() && one.domain_check.is_none() { span.quiet { " – " (ui.text(msg::NOT_CHECKED)) } }
    }
}

fn selected_admissions(fields: &Fields) -> NewAdmissions {
    let mut new = NewAdmissions::default();
    new.agencies =
        fields.pairs().filter(|(name, _)| *name == "agency").map(|(_, id)| id.to_owned()).collect();
    new.reason = fields.trimmed("reason", TYPED_CHARS_MAX);
    new
}

/// Checks the applicants' domains, or shows the selected applicants for confirmation.
pub(in crate::admin) async fn review(
    app: App,
    Submitted { signed, fields }: Submitted,
) -> PageResult {
    let council = app.council()?;
    let mut admissions = selected_admissions(&fields);
    let mut report = council.report();

    if fields.value("check") == "yes" {
        // Domains that were never checked come first, then the oldest checks, because the timeout
        // may cut the run short.
        report
            .applications
            .sort_by_key(|application| application.domain_check.as_ref().map(|check| check.at));
        let agencies =
            report.applications.iter().map(|application| application.agency.to_string()).collect();
        tokio::time::timeout(CHECK_FOR, council.check_domains(agencies, now())).await.ok();
        return redirect(signed.language(), PATH, [("done", "domains")]);
    }

    admissions.all = fields.value("all") == "yes";
    let mut motions: Vec<MotionView> = Vec::new();
    let mut held_back = Vec::new();
    if admissions.all || !admissions.agencies.is_empty() {
        let is_dry_run = true;
        let preview = council.admit(admissions.clone(), is_dry_run, now()).await?;
        motions = preview.motions;
        held_back = preview.held_back;
    }
    if motions.is_empty() && held_back.is_empty() {
        return redirect(signed.language(), PATH, [("fault", "applicants")]);
    }

    let render = move |_: &_, ui: &AdminUi<'_>| {
        let duplicates = council.duplicate_applicants();
        let (passed, open): (Vec<_>, Vec<_>) =
            motions.iter().partition(|motion| motion.progress == MotionProgress::Passed);
        let inside = html! {
            @for (heading, group) in [(msg::MEMBERS_AT_ONCE, passed), (msg::NEED_MORE_VOTES, open)] {
                @if !group.is_empty() {
                    h2 { (ui.text(heading)) " (" (group.len()) ")" }
                    ul {
                        @for motion in group { li { (selected_applicant(ui, &report, motion, &duplicates)) } }
                    }
                }
            }
            @if !held_back.is_empty() {
                h2 { (ui.text(msg::HELD_BACK)) }
                p { (ui.text(msg::DUPLICATE)) }
                ul { @for applicant in report.applications.iter().filter(|candidate| held_back.contains(&candidate.agency)) {
                    li { strong { (applicant.name) } " " code { (applicant.agency.short()) } }
                } }
            }
            p.buttons {
                @if !motions.is_empty() { button.button #confirm type="submit" { (ui.text(msg::DO)) } " " }
                a href=(ui.path(PATH)) { (ui.text(admin::CANCEL)) }
            }
        };

        let form =
            ui.form(&format!("{PATH}/admit-selected"), &[("reason", &admissions.reason)], &inside);
        let title = ui.text(msg::ADMIT_THESE);
        Ok(ui.in_layout(title, PATH, &html! { h1 { (title) } (form) }))
    };
    Ok(signed.show(app, render).await)
}

fn selected_applicant(
    ui: &AdminUi<'_>,
    report: &CouncilReport,
    motion: &MotionView,
    duplicates: &[AgencyId],
) -> Html {
    let application =
        report.applications.iter().find(|application| Some(application.agency) == motion.agency);
    html! {
        input type="hidden" name="agency" value=[motion.agency];
        strong { (motion.name) }
        @if let Some(application) = application {
            " " (application.organisation_number) " " (domain_with_check(ui, application))
            br; code.id { (application.agency) }
            @if duplicates.contains(&application.agency) { br; strong { (ui.text(msg::DUPLICATE)) } }
        }
    }
}

/// Proposes or votes for the confirmed applicants.
pub(in crate::admin) async fn admit(
    app: App,
    Submitted { signed, fields }: Submitted,
) -> PageResult {
    let is_dry_run = false;
    let admitted = app.council()?.admit(selected_admissions(&fields), is_dry_run, now()).await?;
    let done = match admitted.motions.as_slice() {
        [only] => only.id.to_string(),
        _ => "supported".to_owned(),
    };
    redirect(signed.language(), PATH, [("done", done.as_str())])
}
