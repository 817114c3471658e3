//! The to-do list at `/share`: problems, decisions, messages and suggestions.
//!
//! Invariant: each row links to the control that completes it, and a list that is cut says so.

use axum::response::Response;
use dela_catalogue::language::{Words, words};
use dela_core::query::NotesRequest;
use dela_http::app::App;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{CouncilReport, MotionProgress};
use dela_protocol::note::NoteKind;
use maud::{Html, html};

use super::auth::SignedIn;
use super::files::UploadTarget;
use super::{AdminUi, govern, health, notes, places, setup, sign_in, suggestions, tokens};
use super::{entrance, unpublished};
use crate::components::text::shorten_trimmed;

use crate::i18n::notes::moderation;
use crate::i18n::{council, files, setup as steps};
use crate::page::{PageRequest, PageResult};

mod first_steps;

/// The most rows of the list and the most questions among them, so that it fits in two screens.
const ROWS_MAX: usize = 8;
const QUESTIONS_MAX: usize = 3;
/// The most characters of a question's title, which a stranger has written.
const TITLE_CHARS_MAX: usize = 90;

const NOTHING: Words = words("Inget väntar på er.", "Nothing is waiting for you.");
const QUESTION: Words = words("Fråga", "Question");
const PUBLIC_QUESTION: Words =
    words("Publicerad fråga, alla ser svaret", "Public question, public answer");
const DECISION: Words = words("Beslut", "Decision");
const DECIDE: Words = words("Ta ställning", "Decide");

/// Shows the overview, or the sign-in page.
pub(super) async fn page(
    app: App,
    signed: PageResult<SignedIn>,
    client: sign_in::ClientInfo,
    request: PageRequest,
) -> Response {
    let Ok(signed) = signed else { return sign_in::page(app, request, client, None).await };
    let done = signed.param("done");
    let open_uploads = unpublished::open_uploads(&app, &signed);
    signed
        .show(app.clone(), move |_, ui| {
            Ok(overview(&app, ui, unpublished::rows(&app, ui, &open_uploads)?, &done))
        })
        .await
}

fn overview(app: &App, ui: &AdminUi<'_>, uploads: Vec<Html>, done: &str) -> Html {
    let may_govern = ui.may_open(govern::PATH);
    let council = if may_govern { app.council.as_ref() } else { None };
    let council = council.map(|council| (council, council.report()));

    let details = if ui.may_open(setup::PATH) { app.own_details.as_ref() } else { None };
    let has_sources = app.reporter().sources_status().total > 0;
    let steps = details.and_then(|details| details.first_steps(has_sources));
    let file_form =
        entrance::form(ui.frame, ui.csrf_token, UploadTarget::Draft(""), done == "none");

    let problems = app.reporter().problems(ui.language()).ok().map(|report| report.list);
    let known_problems = problems.as_deref().unwrap_or_default();
    let mut tasks = council
        .as_ref()
        .map_or_default(|(council, report)| decision_rows(ui, report, council.awaiting_own()));
    tasks.extend(uploads);

    let questions = question_rows(app, ui);
    let questions_shown = questions.len();
    tasks.extend(questions);
    let suggested = suggestions::for_overview(app, ui, known_problems);
    tasks.extend(suggestions::messages(ui, &suggested));
    let unanswered = app.reporter().unanswered_since(ui.holder.role).len();
    let rows_used = tasks.len() + known_problems.len().min(health::problems::ON_OVERVIEW_MAX);

    // Until there is data, the first steps come first and have the file chooser.
    let is_new_site = steps.is_some_and(|steps| !steps.has_data);
    let guide = if let (Some(details), Some(steps)) = (details, steps) {
        first_steps::guide(ui, details, steps, &file_form)
    } else {
        html! {}
    };

    let is_all_done = rows_used + unanswered == 0 && problems.is_some() && !is_new_site;
    let room_for_suggestions = ROWS_MAX.saturating_sub(rows_used);
    let main = html! {
        h1 { (ui.text(places::TO_DO)) }
        (tokens::reminder(ui))
        @if done == setup::DONE { (ui.success(steps::SAVED)) }
        @if let Some((council, report)) = &council { (govern::join::progress(ui, council, report)) }
        div.desk.new[is_new_site] {
            @if is_new_site { (guide) }
            div.to-do {
                @if is_all_done { (ui.success(NOTHING)) }
                (health::problems::first(ui, problems.as_deref()))
                @if !tasks.is_empty() { ul.own #waiting { @for row in &tasks { (row) } } }
                @if unanswered > questions_shown {
                    p { a href=(ui.path(notes::PATH)) { (ui.text(moderation::ASKED)) ": " (unanswered) } }
                }
                (suggestions::first(ui, &suggested, known_problems, room_for_suggestions, is_new_site))
                @if let Some((_, report)) = &council { (membership(ui, report)) }
            }
            @if !is_new_site { div {
                @if ui.may_open("/share/dataset") {
                    section.first { h2 { (ui.text(files::I_HAVE_A_FILE)) } (file_form) }
                }
                (guide)
            } }
        }
    };
    ui.in_layout(ui.text(places::TO_DO), "/share", &main)
}

/// Returns the first messages from the public, and then the newest published question to the
/// agency. Published requests are among the suggestions, where the members take turns.
fn question_rows(app: &App, ui: &AdminUi<'_>) -> Vec<Html> {
    let messages = app.reporter().submissions_for(ui.holder.role);
    let messages = messages.iter().map(|message| {
        (QUESTION, &*message.letter.title, ui.path_with(notes::PATH, [("id", &*message.id)]))
    });

    // While the index is unavailable, that is among the problems.
    let newest_question =
        NotesRequest::newest(&[NoteKind::Question], 1).about([profile_iri(&app.index.own())]);
    let unanswered =
        app.index.notes(&newest_question.unanswered()).map_or_default(|list| list.notes);
    let public_questions = unanswered.iter().map(|question| {
        let (title, _) = ui.frame.title(&question.note.title);
        let href = ui.path_with("/share/note", [("answers", &*question.id.to_string())]);
        (PUBLIC_QUESTION, title, href)
    });

    let row = |(tag, title, href): (Words, &str, String)| {
        let title = shorten_trimmed(title, TITLE_CHARS_MAX);
        html! { li {
            div { span.tag { (ui.text(tag)) } " " (title) }
            @if ui.may_open("/share/note") { (ui.link_button(&href, moderation::ANSWER, &title)) }
        } }
    };
    messages.chain(public_questions).take(QUESTIONS_MAX).map(row).collect()
}

/// Returns the rows for applications, and for the motions that await the agency's vote.
fn decision_rows(ui: &AdminUi<'_>, report: &CouncilReport, motions: usize) -> Vec<Html> {
    let kinds = [
        (
            "applications-waiting",
            "applications",
            council::APPLICATIONS_WAITING,
            new_applications(report),
        ),
        ("votes-waiting", "motions", council::AWAITING_OWN, motions),
    ];
    let row = |(id, fragment, text, count): (&str, &str, Words, usize)| {
        html! { li id=(id) {
            div { span.tag { (ui.text(DECISION)) } " " (ui.text(text)) ": " (count) }
            (ui.link_button(&ui.path(&format!("{}#{fragment}", govern::PATH)), DECIDE, &ui.text(text)))
        } }
    };
    kinds.into_iter().filter(|(.., count)| *count > 0).map(row).collect()
}

fn membership(ui: &AdminUi<'_>, report: &CouncilReport) -> Html {
    html! {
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
    if !report.own.has_seat {
        return 0;
    }

    let has_motion = |agency| {
        let mut motions = report.motions.iter();
        motions
            .any(|motion| motion.progress == MotionProgress::Open && motion.agency == Some(agency))
    };
    report
        .applications
        .iter()
        .filter(|application| application.refused.is_none() && !has_motion(application.agency))
        .count()
}
