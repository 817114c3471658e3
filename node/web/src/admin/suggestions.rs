//! What to do next: the first suggestions on the overview, and a page with the others.

use axum::Router;
use axum::response::Response;
use axum::routing::{get, post};
use dela_catalogue::language::{Language, Words, words};
use dela_core::reports::suggestions::{Action, Suggestion};
use dela_http::App;
use dela_http::error::ApiError;
use dela_protocol::api::NodeProblem;
use maud::{Html, html};

use super::AdminUi;
use super::auth::{SignedIn, Submitted, run_blocking};
use super::entrance;
use super::files::{self, UploadTarget};
use super::health::problems;
use super::joining::{combined_link, template_link};
use super::layout::redirect_to_fragment;
use crate::i18n::notes::moderation;
use crate::i18n::{admin, general};
use crate::page::PageResult;

pub(super) const PATH: &str = "/share/suggestions";
pub(super) const START_PATH: &str = "/share/suggestions/start";
const DISMISS_PATH: &str = "/share/suggestions/dismiss";
const RESTORE_PATH: &str = "/share/suggestions/restore";

const ON_OVERVIEW: usize = 3;
const MESSAGES_ON_OVERVIEW: usize = 5;
const PER_PAGE: usize = 20;

const TITLE: Words = words("Att göra härnäst", "What to do next");
const KIND: Words = words("Förslag", "Suggestion");
const NOTICE: Words = words("Anslag", "Notice");
const QUESTION: Words = words("Fråga från en medlem", "A member's question");
const ANSWER: Words = words("Svar på er fråga", "Answer to your question");
const ALL: Words = words("Alla förslag", "All suggestions");
const MORE: Words = words("Fler förslag", "More suggestions");
const NONE: Words =
    words("Det finns inga förslag just nu.", "There are no suggestions at the moment.");
const DISMISS: Words = words("Dölj", "Dismiss");
const DISMISSED: Words = words("Dolda förslag", "Dismissed suggestions");
const RESTORE: Words = words("Föreslå igen", "Suggest again");
const HOW: Words = words(
    "Fyll i mallen eller använd en fil som ni redan har. I nästa steg visar du vilka av era \
     kolumner som motsvarar mallens.",
    "Fill in the template, or use a file that you already have. In the next step you match \
     your columns with those of the template.",
);

pub(super) fn routes() -> Router<App> {
    Router::new()
        .route(PATH, get(list))
        .route(START_PATH, get(start))
        .route(DISMISS_PATH, post(|app, form| set_dismissed(app, form, true)))
        .route(RESTORE_PATH, post(|app, form| set_dismissed(app, form, false)))
}

/// Returns all messages and suggestions. The page that lists them all explains a failure.
pub(super) fn for_overview(
    app: &App,
    ui: &AdminUi<'_>,
    problems: &[NodeProblem],
) -> Vec<Suggestion> {
    app.reporter().suggestions(problems, ui.language()).unwrap_or_default()
}

/// Returns the rows for the first of the other members' messages.
pub(super) fn messages(ui: &AdminUi<'_>, all: &[Suggestion]) -> Vec<Html> {
    let open = all.iter().filter(|one| one.action.is_message() && !one.is_dismissed);
    open.take(MESSAGES_ON_OVERVIEW).map(|message| suggestion_item(ui, message, "/share")).collect()
}

/// Shows the first suggestions, apart from those that the overview already has as problems, or as
/// the first steps of a node without data.
pub(super) fn first(
    ui: &AdminUi<'_>,
    suggestions: &[Suggestion],
    problems: &[NodeProblem],
    room: usize,
    has_first_steps: bool,
) -> Html {
    let is_beyond_first_steps = |suggestion: &&Suggestion| {
        let is_first_step =
            has_first_steps && matches!(suggestion.action, Action::Import | Action::Share);
        !is_first_step
    };
    let is_shown_as_problem = |id: &String| {
        problems.iter().take(problems::ON_OVERVIEW_MAX).any(|problem| problem.id == *id)
    };
    let is_open_advice = |suggestion: &&Suggestion| {
        !suggestion.action.is_message()
            && !suggestion.is_dismissed
            && !suggestion.problem.as_ref().is_some_and(is_shown_as_problem)
    };
    let shown = suggestions
        .iter()
        .filter(is_open_advice)
        .take(ON_OVERVIEW.min(room))
        .filter(is_beyond_first_steps);

    html! {
        @if suggestions.iter().any(|suggestion| is_beyond_first_steps(&suggestion)) {
            ul.own #suggestions {
                @for suggestion in shown { (suggestion_item(ui, suggestion, "/share")) }
            }
            p { a href=(ui.path(PATH)) { (ui.text(ALL)) } }
        }
    }
}

fn all_suggestions(app: &App, language: Language) -> Result<Vec<Suggestion>, ApiError> {
    let reporter = app.reporter();
    Ok(reporter.suggestions(&reporter.problems(language)?.list, language)?)
}

async fn list(app: App, signed: SignedIn) -> Response {
    let from: usize = signed.param("from").parse().unwrap_or_default();
    let rendering = signed.show(app.clone(), move |_, ui| {
        let suggestions = all_suggestions(&app, ui.language())?;
        let on_page = suggestions.iter().skip(from).take(PER_PAGE);
        let (dismissed, open): (Vec<_>, Vec<_>) = on_page.partition(|entry| entry.is_dismissed);
        let next = from.saturating_add(PER_PAGE);
        let main = html! {
            h1 { (ui.text(TITLE)) }
            @if suggestions.iter().all(|entry| entry.is_dismissed) { p { (ui.text(NONE)) } }
            ul.own #suggestions { @for suggestion in open { (suggestion_item(ui, suggestion, PATH)) } }
            @if !dismissed.is_empty() {
                h2 { (ui.text(DISMISSED)) }
                ul.own #dismissed { @for suggestion in dismissed { (suggestion_item(ui, suggestion, PATH)) } }
            }
            @if next < suggestions.len() {
                p { a href=(ui.path_with(PATH, [("from", &*next.to_string())])) { (ui.text(MORE)) } }
            }
        };
        Ok(ui.in_layout(ui.text(TITLE), PATH, &main))
    });
    rendering.await
}

/// Returns the link and the label of a suggestion's first step, if it has one.
fn first_step(ui: &AdminUi<'_>, action: Action) -> Option<(String, Words)> {
    Some(match action {
        Action::Attend => return None,
        Action::Read(id) => {
            (ui.path(&format!("/note/{id}")), words("Läs svaret", "Read the answer"))
        }
        Action::Follow(id) => (
            ui.path_with(START_PATH, [("id", &*id.to_string())]),
            words("Börja publicera", "Start publishing"),
        ),
        Action::Answer(id) | Action::Reply(id) => {
            (ui.path_with("/share/note", [("answers", &*id.to_string())]), moderation::ANSWER)
        }
        Action::Update(id) => {
            (ui.path_with(files::PATH, [("dataset", &*id.to_string())]), problems::DATASET)
        }
        Action::Improve(indicator) => {
            (ui.path_with("/share/datasets", [("lacks", indicator)]), words("Fyll i", "Fill in"))
        }
        Action::ReadLinks => (ui.path(super::links::PATH), general::CONTINUE),
        Action::Deliver | Action::GiveAddress => (ui.path(super::setup::PATH), general::CONTINUE),
        Action::Import => (ui.path("/share/import"), admin::IMPORT),
        _ => (ui.path(entrance::PATH), general::NEW_DATASET),
    })
}

fn suggestion_item(ui: &AdminUi<'_>, suggestion: &Suggestion, back: &str) -> Html {
    let Suggestion { id, title, reason, action, .. } = suggestion;
    // Screen readers announce this with each button, and repairs share their title.
    let subject = if suggestion.problem.is_some() { reason } else { title };
    let kind = match action {
        Action::Attend => NOTICE,
        Action::Reply(_) => QUESTION,
        Action::Read(_) => ANSWER,
        _ => KIND,
    };
    let (path, change) =
        if suggestion.is_dismissed { (RESTORE_PATH, RESTORE) } else { (DISMISS_PATH, DISMISS) };
    html! {
        li {
            div { span.tag { (ui.text(kind)) } " " strong { (title) } div.quiet { (reason) } }
            @if ui.may_open(path) {
                @if let Some((href, label)) = first_step(ui, *action) { (ui.link_button(&href, label, subject)) }
                (ui.form(path, &[("suggestion", id), ("back", &back)], &html! {
                    button.plain type="submit" { (ui.text(change)) span.hidden { " " (subject) } }
                }))
            }
        }
    }
}

/// Offers the template of a specification, an upload and a job.
async fn start(app: App, signed: SignedIn) -> PageResult {
    let specification = app.specification(&signed.param("id")).await?;
    let lacks_file = signed.param("done") == "none";
    let rendering = signed.show(app, move |index, ui| {
        // A dataset that only describes such data gets the file.
        let dataset_without_rows =
            index.own_without_rows(&specification)?.map_or_default(|id| id.to_string());
        let target = UploadTarget::from_fields(&dataset_without_rows, "");
        let id = specification.id.to_string();
        let main = html! {
            h1 { (specification.title) }
            p { (ui.text(HOW)) }
            p { (template_link(ui, &specification)) " · " (combined_link(ui, &specification)) }
            (entrance::form_for(ui.frame, ui.csrf_token, target, Some(&id), lacks_file))
        };
        Ok(ui.in_layout(&specification.title, PATH, &main))
    });
    Ok(rendering.await)
}

async fn set_dismissed(app: App, submitted: Submitted, is_dismissed: bool) -> PageResult {
    let language = submitted.signed.language();
    let id = submitted.fields.value("suggestion").to_owned();
    let saved = run_blocking(move || {
        // It may have ended since the page was shown.
        let Some(suggestion) =
            all_suggestions(&app, language)?.into_iter().find(|entry| entry.id == id)
        else {
            return Ok(());
        };
        app.reporter()
            .set_dismissed(&suggestion, is_dismissed)
            .map_err(|error| ApiError::internal_for_operator(&error))
    });
    saved.await?;
    let back = if submitted.fields.value("back") == PATH { PATH } else { "/share" };
    redirect_to_fragment(language, back, [], "suggestions")
}
