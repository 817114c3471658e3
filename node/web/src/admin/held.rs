//! The page of editions that wait for review, and the guard on a dataset's page of files.

use axum::Router;
use axum::extract::Request;
use axum::response::Response;
use axum::routing::{get, post};
use dela_catalogue::language::{Words, words};
use dela_core::publish::{ClosedPeriods, CommitError, PendingEdition, Publisher, in_language};
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::run_to_completion;
use dela_protocol::api::DatasetView;
use maud::{Html, html};

use super::AdminUi;
use super::auth::{Fields, SignedIn, Submitted};
use super::contract;
use super::files::{self, begin_review, own_dataset};
use super::layout::redirect;
use super::waiting::{Arrival, Placement, WaitingFile};
use crate::components::time::moment;
use crate::i18n::general;
use crate::page::PageResult;

mod answers;

pub(super) const PATH: &str = "/share/held";

/// How many editions the page lists, so that it stays below 100 kB.
const LISTED: usize = 50;

pub(super) const NAME: Words = words("Utgåvor att granska", "Editions to review");
const NONE: Words =
    words("Ingen utgåva väntar på granskning.", "No edition is waiting for review.");
pub(super) const MORE: Words = words(
    "Fler visas när de här är hanterade.",
    "More will be shown when these have been dealt with.",
);
const FETCHED: Words = words("Hämtad från en länk", "Fetched from a link");
const UPLOADED: Words = words("Från en hämtning eller ett program", "From a job or a program");
const SINCE: Words = words("väntar sedan", "waiting since");
const IS_HELD: Words = words(
    "Den nya utgåvan är inte publicerad. Besökare ser samma sak som förut.",
    "The new edition is not published. Visitors see the same as before.",
);
const IS_CLOSED: Words = words(
    "Perioden är avslutad. Dess rader är inte med i tabellen förrän de publiceras.",
    "The period has ended. Its rows are not in the table until they are published.",
);
const DISCARD_CLOSED: Words = words("Radera perioden", "Delete the period");
const CLOSED_PERIODS: Words = words(
    "När en fil börjar om för en ny period ska den förra",
    "When a file starts again for a new period, the last one is",
);
const CLOSED_ANSWERS: [Words; 3] = [
    words("vänta på beslut", "held for a decision"),
    words("publiceras som en del av tabellen", "published as a part of the table"),
    words("inte sparas", "not kept"),
];
const IS_PUBLISHED: Words = words(
    "Den nya utgåvan är publicerad, men ingen har granskat ändringen.",
    "The new edition is published, but nobody has reviewed the change.",
);
const NOT_STORED: Words = words(
    "Filen fick inte plats. Hantera de andra utgåvorna, och hämta eller ladda upp den igen.",
    "There was no room for the file. Deal with the other editions, then fetch or upload it again.",
);
const REVIEW: Words = words("Jämför och granska", "Compare and review");
const DISCARD: Words = words("Radera den nya utgåvan", "Delete the new edition");
const SHOW_CHANGES: Words = words("Visa ändringarna", "Show the changes");
const KEEP: Words = words("Behåll", "Keep it");
const UNDO: Words = words("Gå tillbaka till utgåvan före", "Go back to the edition before it");
const KEPT: Words = words("Utgåvan är godkänd.", "The edition has been accepted.");
const DISCARDED: Words = words("Den nya utgåvan är raderad.", "The new edition has been deleted.");
pub(super) const IS_CURRENT: Words =
    words("Den tidigare utgåvan gäller igen.", "The earlier edition is current again.");
const SUPERSEDED: Words = words(
    "Ingenting ändrades. Utgåvan är redan hanterad, eller så har en nyare kommit.",
    "Nothing was changed. The edition has already been dealt with, or a newer one has arrived.",
);
const HELD_AGAIN: Words = words(
    "Utgåvan är inte publicerad. Svaren visade något mer som behöver granskas.",
    "The edition is not published. The answers have revealed something else that needs a review.",
);
const GUARD: Words = words("Kontroll av nya utgåvor", "Checks on new editions");
const GUARD_TEXT: Words = words(
    "En fil från en schemalagd hämtning eller en länk stoppas om den inte klarar kontrollerna.",
    "A file from a job or a link is held if it breaks its contract.",
);
const HOLD_UPLOADS: Words = words(
    "Stoppa också sådana filer när ett program laddar upp dem",
    "Also hold such files when a program uploads them",
);
const MAY_SHRINK: Words = words(
    "Antalet rader får minska kraftigt, som i en lista över pågående vägarbeten",
    "The number of rows may drop sharply, as in a list of current road works",
);
const SAVE: Words = words("Spara", "Save");
pub(super) const GUARD_SAVED: Words = words("Inställningen är sparad.", "The setting is saved.");

pub(super) fn routes() -> Router<App> {
    Router::new()
        .route(PATH, get(list))
        .route("/share/held/file", get(download))
        .route("/share/held/review", post(review))
        .route("/share/held/accept", post(accept))
        .route("/share/held/discard", post(discard))
        .route("/share/files/guard", post(set_guard))
}

async fn list(app: App, signed: SignedIn) -> Response {
    let done = signed.param("done");
    let publisher = app.publisher.clone();
    let page = move |ui: &AdminUi<'_>| -> Result<Html, ApiError> {
        let pending = publisher.review().pending_editions()?;
        let result = match done.as_str() {
            "kept" => Some(KEPT),
            "discarded" => Some(DISCARDED),
            "current" => Some(IS_CURRENT),
            _ => None,
        };
        let main = html! {
            h1 { (ui.text(NAME)) }
            @if let Some(text) = result { (ui.success(text)) }
            @if done == "too-late" { p.warning role="alert" { (ui.text(SUPERSEDED)) } }
            @if done == "held-again" { p.warning role="alert" { (ui.text(HELD_AGAIN)) } }
            @if pending.is_empty() { p { (ui.text(NONE)) } }
            @for edition in pending.iter().take(LISTED) {
                @let (dataset, _) = edition.file();
                (pending_edition(ui, edition, Some(&publisher.dataset_title(dataset))))
            }
            @if pending.len() > LISTED { p { (ui.text(MORE)) } }
        };
        Ok(ui.in_layout(ui.text(NAME), PATH, &main))
    };
    signed.show(app, move |_, ui| page(ui)).await
}

/// Shows an edition that awaits a decision. It is either held back, or already published and can be
/// kept or undone. `title` is that of its dataset.
fn pending_edition(ui: &AdminUi<'_>, pending: &PendingEdition, title: Option<&str>) -> Html {
    let id = pending.id();
    let (dataset, name) = pending.file();
    let held = match pending {
        PendingEdition::Held(held) => Some(held),
        PendingEdition::Published(_) => None,
    };

    let is_closed = held.is_some_and(|held| held.closed_file.is_some());
    let state = match held {
        Some(_) if is_closed => IS_CLOSED,
        Some(_) => IS_HELD,
        None => IS_PUBLISHED,
    };
    html! {
        section.preview {
            h2 { (name) }
            @if let Some(title) = title {
                p { a href=(ui.path(&format!("/dataset/{dataset}"))) { (title) } }
            }
            p.quiet {
                (ui.text(if held.is_some_and(|held| held.is_linked) { FETCHED } else { UPLOADED }))
                " · " (ui.text(SINCE)) " " (moment(pending.since()))
            }
            p { strong { (ui.text(state)) } }
            ul { @for concern in pending.concerns() {
                li { (in_language(&concern.message, ui.language())) }
            } }
            @if held.is_some_and(|held| !held.is_stored) { p.warning { (ui.text(NOT_STORED)) } }
            (ui.form("/share/held/review", &[("id", &id)], &html! {
                @if let Some(held) = held { (answers::form(ui, held)) }
                (decision_buttons(ui, pending))
            }))
        }
    }
}

fn decision_buttons(ui: &AdminUi<'_>, pending: &PendingEdition) -> Html {
    let (dataset, name) = pending.file();
    let button = |action: &str, class: &str, label: Words| {
        html! {
            button class=(class) type="submit" formnovalidate formaction=(ui.path(&format!("{PATH}/{action}"))) {
                (ui.text(label)) span.hidden { " " (name) }
            } " "
        }
    };
    let link = |href: String, label: Words| {
        html! { (ui.link_button(&href, label, &name)) " " }
    };

    html! {
        p.buttons {
            @if let PendingEdition::Held(held) = pending {
                @if held.is_stored {
                    // If there are questions, the button that answers them is the main one.
                    @let review_class = if held.questions().is_empty() { "button" } else { "button second" };
                    (button("review", review_class, REVIEW))
                    (link(ui.path_with("/share/held/file", [("id", pending.id().as_str())]), general::DOWNLOAD))
                }
                (button("discard", "button second", if held.closed_file.is_some() { DISCARD_CLOSED } else { DISCARD }))
            } @else {
                (link(ui.path_with(&format!("/dataset/{dataset}/changes"), [("_file", name)]), SHOW_CHANGES))
                (button("accept", "button second", KEEP))
                (button("discard", "button second", UNDO))
            }
        }
    }
}

/// The parts of a dataset's page of files that concern doubtful editions.
pub(super) struct Sections {
    /// Its editions that wait for review.
    pub(super) pending: Html,
    /// The form for its guard.
    pub(super) guard: Html,
}

/// Returns a dataset's pending editions, and the settings of the guard that holds new editions for
/// review. Reads the disk.
pub(super) fn of_dataset(
    ui: &AdminUi<'_>,
    publisher: &Publisher,
    view: &DatasetView,
) -> Result<Sections, ApiError> {
    let dataset = view.summary.id;
    let pending_editions = publisher.review().pending_editions()?;
    let settings = publisher.guard_settings(&dataset)?;
    let choices = [
        ("hold", HOLD_UPLOADS, settings.holds_uploads),
        ("shrink", MAY_SHRINK, settings.may_shrink),
    ];

    let pending = html! {
        @for edition in &pending_editions {
            @let (its_dataset, _) = edition.file();
            @if its_dataset == dataset { (pending_edition(ui, edition, None)) }
        }
    };

    let guard = html! {
        @if !view.files.is_empty() { details {
            summary { (ui.text(GUARD)) }
            (ui.form("/share/files/guard", &[("dataset", &dataset)], &html! {
                p { (ui.text(GUARD_TEXT)) }
                ul { @for file in &view.files { li { (contract::link(ui, dataset, &file.name)) } } }
                @for (name, label, is_on) in choices {
                    (ui.checkbox(&format!("guard-{name}"), name, label, is_on))
                }
                div.field {
                    label for="guard-closed" { (ui.text(CLOSED_PERIODS)) }
                    select #guard-closed name="closed" {
                        @for ((name, answer), label) in ClosedPeriods::NAMED.into_iter().zip(CLOSED_ANSWERS) {
                            option value=(name) selected[answer == settings.closed_periods] { (ui.text(label)) }
                        }
                    }
                }
                p { button.button.second type="submit" { (ui.text(SAVE)) } }
            }))
        } }
    };
    Ok(Sections { pending, guard })
}

async fn set_guard(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let dataset = fields.value("dataset");
    let id = own_dataset(&app, dataset, language).await?;
    let [hold, shrink] = ["hold", "shrink"].map(|name| Some(fields.value(name) == "yes"));
    app.publisher.set_guard(id, hold, shrink).await?;

    let mut answers = ClosedPeriods::NAMED.into_iter();
    if let Some((_, answer)) = answers.find(|(name, _)| *name == fields.value("closed")) {
        app.publisher.answer_closed_periods(id, answer).await?;
    }
    redirect(language, files::PATH, [("dataset", dataset), ("done", "guard")])
}

async fn download(app: App, signed: SignedIn, request: Request) -> PageResult {
    Ok(app.send_held(&signed.param("id"), request).await?)
}

/// Opens a held edition in the review that uploads get.
async fn review(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let publisher = &app.publisher;
    let reopen = async {
        let (received, held) = publisher.reopen_held(fields.value("id"), language).await?;
        let placement = match held.file.replaces {
            Some(former) => Placement::Replaces(former),
            None => Placement::by_name(app.index.clone(), held.dataset, &held.name).await?,
        };
        let name_and_arrival = (
            held.name.as_str(),
            Arrival {
                media_type: held.media_type,
                declared: held.declared,
                series: held.series,
                ..Arrival::default()
            },
        );

        let mut file = WaitingFile::from_upload(
            publisher,
            received,
            name_and_arrival,
            held.dataset,
            placement,
        )
        .await?;
        if let Some(schemas) = held.file.schemas {
            file = file.corrected(publisher, schemas).await?;
        }
        file.joins = held.conforms_to.into_iter().next();
        Ok((held.dataset.map_or_default(|id| id.to_string()), file))
    };

    match Box::pin(reopen).await {
        Ok((dataset, file)) => {
            begin_review(&app, &signed, &dataset, &file);
            redirect(language, super::review::PATH, [("dataset", dataset.as_str())])
        }
        Err(error) => redirect_after_failure(&signed, error),
    }
}

async fn accept(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let id = fields.value("id").to_owned();
    let language = signed.language();
    let answers = answers::read(&fields)?;
    let work = async move {
        let outcome = app.publisher.accept_answered(&id, answers, language).await;
        remember_if_always(&app, &fields, outcome, ClosedPeriods::Publish).await
    };
    redirect_after_decision(&signed, run_to_completion(Box::pin(work)).await?, |_| "kept")
}

async fn discard(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let id = fields.value("id").to_owned();
    let work = async move {
        let outcome = app.publisher.discard_edition(&id).await;
        remember_if_always(&app, &fields, outcome, ClosedPeriods::Discard).await
    };
    redirect_after_decision(&signed, run_to_completion(Box::pin(work)).await?, |pending| {
        match pending {
            PendingEdition::Held(_) => "discarded",
            PendingEdition::Published(_) => "current",
        }
    })
}

/// Makes a decision on a closed period hold for later ones, if the form asks for that.
async fn remember_if_always(
    app: &App,
    fields: &Fields,
    outcome: Result<PendingEdition, CommitError>,
    answer: ClosedPeriods,
) -> Result<Result<PendingEdition, CommitError>, ApiError> {
    if let Ok(pending) = &outcome
        && fields.value(answers::ALWAYS_FIELD) == "yes"
    {
        let (dataset, _) = pending.file();
        app.publisher.answer_closed_periods(dataset, answer).await?;
    }
    Ok(outcome)
}

/// Redirects to the list after a decision. `done` returns the key of the message to show there.
fn redirect_after_decision(
    signed: &SignedIn,
    outcome: Result<PendingEdition, CommitError>,
    done: fn(&PendingEdition) -> &'static str,
) -> PageResult {
    match outcome {
        Ok(pending) => {
            let (_, name) = pending.file();
            signed.about.file(name);
            redirect(signed.language(), PATH, [("done", done(&pending))])
        }
        Err(error) => redirect_after_failure(signed, error),
    }
}

fn redirect_after_failure(signed: &SignedIn, error: CommitError) -> PageResult {
    match error {
        CommitError::NotPending(_) => redirect(signed.language(), PATH, [("done", "too-late")]),
        CommitError::Held { .. } => redirect(signed.language(), PATH, [("done", "held-again")]),
        error => Err(error.into()),
    }
}
