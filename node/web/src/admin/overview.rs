//! The overview at `/share`: problems, pending decisions, the first steps of a new node,
//! suggestions and all tasks.

use axum::response::Response;
use dela_catalogue::language::Words;
use dela_core::federation::council::Council;
use dela_http::app::App;
use dela_protocol::api::{CouncilReport, HealthState, MotionProgress};
use maud::{Markup, html};

use super::auth::SignedIn;
use super::files::{Chosen, chooser};
use super::{
    AdminUi, govern, health, links, notes, replicas, setup, sign_in, specifications, suggestions,
    tokens, trash,
};
use crate::i18n::jobs;
use crate::i18n::notes::moderation;
use crate::i18n::{
    admin as msg, council, files as words, general, links as linked,
    own_specifications as specified, replicas as copies, setup as steps, year,
};
use crate::page::{PageRequest, PageResult};

mod first_steps;

/// Shows the overview, or the sign-in page.
pub(super) async fn page(
    app: App,
    signed: PageResult<SignedIn>,
    place: sign_in::ClientInfo,
    request: PageRequest,
) -> Response {
    let Ok(signed) = signed else { return sign_in::page(app, request, place, None).await };
    let (done, shown) = (signed.param("done"), app.clone());
    signed.show(app, move |_, ui| Ok(overview(&shown, ui, &done))).await
}

fn overview(app: &App, ui: &AdminUi<'_>, done: &str) -> Markup {
    let council = app.council.as_ref().filter(|_| ui.may_open(govern::PATH));
    let details = app.own_details.as_ref().filter(|_| ui.may_open(setup::PATH));
    let steps = details.and_then(|it| it.first_steps(app.reporter().sources_status().total > 0));
    let unanswered = app.reporter().unanswered_since(ui.holder.role).len();
    let file = chooser(ui.frame, ui.csrf_token, Chosen::Draft(""), done == "none");
    let problems = app.reporter().problems(ui.language());
    let found: &[_] = problems.as_ref().map_or(&[], |it| &it.list);
    let suggested = suggestions::first(app, ui, found);
    let suggests_first = steps.is_none() && found.iter().all(|it| it.state != HealthState::Bad);
    let main = html! {
        h1 { (ui.text(msg::NAME)) }
        (tokens::reminder(ui))
        @if done == setup::DONE { (ui.success(steps::SAVED)) }
        @if let Some(council) = council { (federation(ui, council)) }
        @if unanswered > 0 && ui.may_open(notes::PATH) {
            p.warning { a href=(ui.path(notes::PATH)) { (ui.text(moderation::ASKED)) ": " (unanswered) } }
        }
        @if suggests_first { (suggested) }
        (health::problems::first(ui, problems.as_ref().ok().map(|it| it.list.as_slice())))
        @if let Some((details, steps)) = details.zip(steps) {
            (first_steps::guide(ui, details, steps, &file))
        }
        @if !suggests_first { (suggested) }
        // Until there is data, the first steps have the file chooser.
        @if ui.may_open("/share/dataset") && steps.is_none_or(|steps| steps.has_data) {
            section.first {
                h2 { (ui.text(words::I_HAVE_A_FILE)) }
                p { (ui.text(words::I_HAVE_A_FILE_TEXT)) }
                (file)
            }
        }
        (tasks(ui))
        p {
            a href=(ui.path(&format!("/agency/{}/year", app.index.own()))) { (ui.text(year::LINK)) }
        }
    };
    ui.around(ui.text(msg::NAME), "/share", &main)
}

/// Announces applications and motions, and the state of the agency's own application.
fn federation(ui: &AdminUi<'_>, council: &Council) -> Markup {
    let report = council.report();
    let notice = |id: &str, fragment: &str, text: Words, count: usize| {
        let href = ui.path(&format!("{}#{fragment}", govern::PATH));
        html! { @if count > 0 { p.warning id=(id) { a href=(href) { (ui.text(text)) ": " (count) } } } }
    };
    html! {
        (notice("applications-waiting", "applications", council::APPLICATIONS_WAITING, new_applications(&report)))
        (notice("votes-waiting", "motions", council::AWAITING_OWN, council.awaiting_own()))
        (govern::join::progress(ui, council, &report))
        @if report.own.is_member && report.members.len() > 1 {
            p.quiet #membership {
                (ui.text(council::MEMBER_OF)) " "
                a href=(ui.path(govern::PATH)) { (report.federation.name) }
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

fn tasks(ui: &AdminUi<'_>) -> Markup {
    let tasks = [
        ("/share/dataset", general::NEW_DATASET, msg::NEW_TEXT),
        ("/share/datasets", msg::OWN, msg::OWN_TEXT),
        ("/share/import", msg::IMPORT, msg::IMPORT_TEXT),
        ("/share/sources", msg::SOURCES, msg::SOURCES_TEXT),
        (super::jobs::PATH, jobs::NAME, jobs::TEXT),
        (specifications::PATH, specified::NAME, specified::TEXT),
        (links::PATH, linked::LINKS, linked::LINKS_TEXT),
        (trash::PATH, trash::NAME, trash::TEXT),
        (replicas::PATH, general::COPIES_OF_FILES, copies::TEXT),
        (notes::PATH, moderation::NAME, moderation::NAME_TEXT),
        (govern::PATH, general::FEDERATION, council::GOVERN_TASK),
        (setup::PATH, steps::TITLE, steps::TASK),
        (health::PATH, health::NAME, health::TEXT),
        (tokens::PATH, tokens::NAME, tokens::TEXT),
    ];
    html! {
        ul.tasks {
            @for (path, name, text) in tasks.into_iter().filter(|(path, ..)| ui.may_open(path)) {
                li {
                    h2 { a href=(ui.path(path)) { (ui.text(name)) } }
                    p { (ui.text(text)) }
                }
            }
        }
    }
}
