//! The overview at `/share`: problems, pending decisions, the first steps of a new node, and all
//! tasks.

use axum::extract::State;
use axum::response::Response;
use dela_catalogue::language::Words;
use dela_core::federation::council::Council;
use dela_http::app::App;
use dela_protocol::api::{CouncilReport, MotionProgress};
use maud::{Markup, html};

use super::auth::SignedIn;
use super::files::{Chosen, chooser};
use super::{
    FormPage, govern, health, links, notes, replicas, setup, sign_in, specifications, tokens, trash,
};
use crate::i18n::notes::desk;
use crate::i18n::{
    admin as say, council, files as words, links as linked, own_specifications as specified,
    replicas as copies, setup as steps, year,
};
use crate::page::{PageRequest, PageResult};

mod first_steps;

/// Shows the overview, or the sign-in page.
pub(super) async fn page(
    State(app): State<App>,
    signed: PageResult<SignedIn>,
    place: sign_in::Place,
    visit: PageRequest,
) -> Response {
    let Ok(signed) = signed else { return sign_in::page(app, visit, place, None).await };
    let (done, shown) = (signed.asked("done"), app.clone());
    signed.show(app, move |_, sheet| Ok(overview(&shown, sheet, &done))).await
}

fn overview(app: &App, sheet: &FormPage<'_>, done: &str) -> Markup {
    let council = app.council.as_ref().filter(|_| sheet.opens(govern::PATH));
    let details = app.own_details.as_ref().filter(|_| sheet.opens(setup::PATH));
    let steps = details.and_then(|it| it.first_steps(app.reporter().sources_status().total > 0));
    let asked = app.reporter().unanswered_since(sheet.holder.role).len();
    let file = chooser(sheet.frame, sheet.csrf_token, Chosen::Draft(""), done == "none");
    let problems = app.reporter().problems(sheet.language());
    let main = html! {
        h1 { (sheet.text(say::NAME)) }
        (tokens::reminder(sheet))
        @if done == setup::DONE { (sheet.success(steps::SAVED)) }
        @if let Some(council) = council { (federation(sheet, council)) }
        @if asked > 0 && sheet.opens(notes::PATH) {
            p.warning { a href=(sheet.path(notes::PATH)) { (sheet.text(desk::ASKED)) ": " (asked) } }
        }
        (health::problems::first(sheet, problems.as_ref().ok().map(|it| it.list.as_slice())))
        @if let Some((details, steps)) = details.zip(steps) {
            (first_steps::guide(sheet, details, steps, &file))
        }
        // Until there is data, the first steps have the file chooser.
        @if sheet.opens("/share/dataset") && steps.is_none_or(|steps| steps.has_data) {
            section.first {
                h2 { (sheet.text(words::I_HAVE_A_FILE)) }
                p { (sheet.text(words::I_HAVE_A_FILE_TEXT)) }
                (file)
            }
        }
        (tasks(sheet))
        p {
            a href=(sheet.path(&format!("/agency/{}/year", app.index.own()))) { (sheet.text(year::LINK)) }
        }
    };
    sheet.around(sheet.text(say::NAME), "/share", &main)
}

/// Announces applications and motions, and the state of the agency's own application.
fn federation(sheet: &FormPage<'_>, council: &Council) -> Markup {
    let report = council.report();
    let notice = |id: &str, fragment: &str, text: Words, count: usize| {
        let href = sheet.path(&format!("{}#{fragment}", govern::PATH));
        html! { @if count > 0 { p.warning id=(id) { a href=(href) { (sheet.text(text)) ": " (count) } } } }
    };
    html! {
        (notice("applications-waiting", "applications", council::APPLICATIONS_WAITING, new_applications(&report)))
        (notice("votes-waiting", "motions", council::AWAITING_OWN, council.awaiting_own()))
        (govern::join::progress(sheet, council, &report))
        @if report.own.is_member && report.members.len() > 1 {
            p.quiet #membership {
                (sheet.text(council::MEMBER_OF)) " "
                a href=(sheet.path(govern::PATH)) { (report.federation.name) }
            }
        }
    }
}

/// Counts the applications that this agency could take up, and that no council member has yet.
fn new_applications(report: &CouncilReport) -> usize {
    let has_motion = |agency| {
        let mut motions = report.motions.iter();
        motions.any(|one| one.progress == MotionProgress::Open && one.agency == Some(agency))
    };
    let waiting = report.applications.iter().filter(|_| report.own.has_seat);
    waiting.filter(|one| one.refused.is_none() && !has_motion(one.agency)).count()
}

fn tasks(sheet: &FormPage<'_>) -> Markup {
    let tasks = [
        ("/share/dataset", say::NEW, say::NEW_TEXT),
        ("/share/datasets", say::OWN, say::OWN_TEXT),
        ("/share/import", say::IMPORT, say::IMPORT_TEXT),
        ("/share/sources", say::SOURCES, say::SOURCES_TEXT),
        (specifications::PATH, specified::NAME, specified::TEXT),
        (links::PATH, linked::LINKS, linked::LINKS_TEXT),
        (trash::PATH, trash::NAME, trash::TEXT),
        (replicas::PATH, copies::NAME, copies::TEXT),
        (notes::PATH, desk::NAME, desk::NAME_TEXT),
        (govern::PATH, council::GOVERN, council::GOVERN_TASK),
        (setup::PATH, steps::TITLE, steps::TASK),
        (health::PATH, health::NAME, health::TEXT),
        (tokens::PATH, tokens::NAME, tokens::TEXT),
    ];
    html! {
        ul.tasks {
            @for (path, name, text) in tasks.into_iter().filter(|(path, ..)| sheet.opens(path)) {
                li {
                    h2 { a href=(sheet.path(path)) { (sheet.text(name)) } }
                    p { (sheet.text(text)) }
                }
            }
        }
    }
}
