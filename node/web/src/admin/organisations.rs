//! The page on which staff manage listed organisations: members that take over their datasets, the
//! copies of their files, attachments to specifications, and names.

use axum::Router;
use axum::http::StatusCode;
use axum::routing::{get, post};
use dela_core::query::Index;
use dela_http::App;
use dela_http::error::{ApiError, ApiResult};
use dela_http::request::run_to_completion;
use dela_protocol::api::{
    AttachmentCandidate, DatasetView, ListedFiles, MemberClaim, MemberConfirmation, NewAttachment,
    OrganisationAlias,
};
use maud::{Html, html};

use super::auth::{Fields, SignedIn, Submitted};
use super::field::{Fields as Form, Input};
use super::findings::technical;
use super::joining::membership::Membership;
use super::layout::redirect;
use super::{AdminUi, files};
use crate::i18n::language::Localised as _;
use crate::i18n::{admin, general, joining, listings as msg};
use crate::page::{PageResult, with_status};
use crate::public::dataset::size;
use crate::public::organisations as public;
use crate::public::table::truncate;

pub(super) const PATH: &str = "/share/organisations";
const ALIAS_PATH: &str = "/share/organisations/alias";
const CONFIRM_PATH: &str = "/share/organisations/confirm";
const EXCLUDE_PATH: &str = "/share/organisations/exclude";
const TAKE_OVER_PATH: &str = "/share/organisations/take-over";
const ATTACH_PATH: &str = "/share/organisations/attach";

/// The most claims, and the most candidates, on the page. The next ones appear as these are handled.
const SHOWN_MAX: usize = 30;

pub(super) fn routes() -> Router<App> {
    Router::new()
        .route(PATH, get(show))
        .route(ALIAS_PATH, post(set_alias))
        .route(CONFIRM_PATH, post(confirm))
        .route(EXCLUDE_PATH, post(exclude))
        .route(TAKE_OVER_PATH, post(take_over))
        .route(ATTACH_PATH, post(attach))
}

/// The messages above the page's forms, and the forms' initial values.
#[derive(Default)]
struct Outcome {
    done: String,
    error: Option<ApiError>,
    typed: Fields,
}

async fn show(app: App, signed: SignedIn) -> PageResult {
    let outcome = Outcome { done: signed.param("done"), ..Outcome::default() };
    Ok(respond(app, signed, outcome).await)
}

async fn respond(app: App, signed: SignedIn, outcome: Outcome) -> axum::response::Response {
    let publisher = app.publisher.clone();
    let render = move |index: &Index, ui: &AdminUi<'_>| {
        page(index, ui, &publisher.attachment_candidates()?.candidates, &outcome)
    };
    signed.show(app, render).await
}

/// Returns to the page after a change, or shows it with the reason why the change was refused.
async fn redirect_or_show_error(
    app: App,
    Submitted { signed, fields }: Submitted,
    result: ApiResult<&str>,
) -> PageResult {
    match result {
        Ok(done) => redirect(signed.language(), PATH, [("done", done)]),
        Err(error) if error.status().is_client_error() => {
            signed.about.changed_nothing();
            let outcome = Outcome { error: Some(error), typed: fields, ..Outcome::default() };
            Ok(with_status(respond(app, signed, outcome).await, StatusCode::UNPROCESSABLE_ENTITY))
        }
        Err(error) => Err(error.into()),
    }
}

async fn set_alias(app: App, submitted: Submitted) -> PageResult {
    let mut alias = OrganisationAlias::default();
    submitted.fields.value("name").clone_into(&mut alias.name);
    alias.same_as = submitted.fields.sent("same_as").map(str::to_owned);
    let publisher = app.publisher.clone();
    let result = run_to_completion(async move { publisher.set_alias(alias).await }).await;
    redirect_or_show_error(app, submitted, result.map(|()| "saved")).await
}

async fn confirm(app: App, submitted: Submitted) -> PageResult {
    let mut answer = MemberConfirmation::default();
    submitted.fields.value("member").clone_into(&mut answer.member);
    answer.organisation = Some(submitted.fields.value("listed").to_owned());
    answer.deny = submitted.fields.value("answer") != "same";

    let publisher = app.publisher.clone();
    let result = run_to_completion(async move { publisher.confirm_member(answer).await }).await;
    let done = result.map(|report| {
        let has_without_rows = report.waiting + report.without_rows > 0;
        let has_unmatched = report.unmatched > 0;
        match (has_without_rows, has_unmatched) {
            (false, false) => "saved",
            (true, false) => "without-rows",
            (false, true) => "unmatched",
            (true, true) => "without-rows unmatched",
        }
    });
    redirect_or_show_error(app, submitted, done).await
}

async fn exclude(app: App, submitted: Submitted) -> PageResult {
    let scheduler = app.scheduler()?.clone();
    let name = submitted.fields.value("organisation").to_owned();
    let result = run_to_completion(async move { scheduler.exclude::<ApiError>(&name).await }).await;
    redirect_or_show_error(app, submitted, result.map(|_| "saved")).await
}

async fn take_over(app: App, submitted: Submitted) -> PageResult {
    let address = submitted.fields.value("address").trim();
    let address = (!address.is_empty()).then(|| address.to_owned());
    let node = app.clone();
    let result = run_to_completion(Box::pin(async move { node.take_over(address).await })).await;
    let done =
        result.map(|report| if report.unmatched > 0 { "taken-over-partly" } else { "taken-over" });
    redirect_or_show_error(app, submitted, done).await
}

async fn attach(app: App, submitted: Submitted) -> PageResult {
    let specification = app.specification(submitted.fields.value("specification")).await?;
    let mut attachment = NewAttachment::default();
    submitted.fields.value("dataset").clone_into(&mut attachment.dataset);
    let publisher = app.publisher.clone();
    let attach = async move { publisher.attach(attachment, specification).await };
    match run_to_completion(Box::pin(attach)).await {
        Ok(report) if !report.missing_columns.is_empty() => {
            let pairs = [("dataset", &*report.dataset), ("done", "missing-columns")];
            redirect(submitted.signed.language(), files::PATH, pairs)
        }
        result => redirect_or_show_error(app, submitted, result.map(|_| "saved")).await,
    }
}

fn page(
    index: &Index,
    ui: &AdminUi<'_>,
    candidates: &[AttachmentCandidate],
    Outcome { done, error, typed }: &Outcome,
) -> ApiResult<Html> {
    let list = index.organisations()?;
    let files = index.listed_files()?;
    let form = Form { language: ui.language(), faults: &[], kept: &[] };

    let main = html! {
        h1 { (ui.text(msg::NAME)) }
        @if !done.is_empty() { (ui.success(msg::SAVED)) }
        @if done.contains("without-rows") { p.warning { (ui.text(msg::WITHOUT_ROWS)) } }
        @if done.contains("unmatched") { p.warning { (ui.text(msg::SOME_STAY)) } }
        @if done.starts_with("taken-over") { p { (ui.text(msg::TAKEN_OVER)) } }
        @if done == "taken-over-partly" { p.warning { (ui.text(msg::NOT_ALL_TAKEN)) } }
        @if let Some(error) = error {
            div.errors role="alert" {
                p { (ui.text(msg::NOT_DONE)) ": " span lang="en" { (error.problem.detail) } }
                (technical::english(ui.language(), error.problem.hint.as_deref()))
            }
        }
        p { (ui.text(msg::STAFF_LEAD)) }
        p.actions {
            a.button.second href=(ui.path("/share/sources")) { (ui.text(admin::SOURCES)) }
            @if !list.organisations.is_empty() {
                a.button.second href=(ui.path(public::PATH)) { (ui.text(msg::SEE_ALL)) }
            }
        }
        @if !index.own_listed_names()?.is_empty() {
            section #take-over {
                h2 { (ui.text(msg::YOURS_ARE_LISTED)) }
                p { (ui.text(msg::TAKE_OVER_TEXT)) }
                (ui.form(TAKE_OVER_PATH, &[], &html! {
                    (form.input(Input::new("address", msg::CATALOGUE_URL, typed.value("address")).hint(msg::CATALOGUE_URL_HINT)))
                    p { (ui.button(msg::TAKE_OVER, &"")) }
                }))
            }
        }
        (claims(ui, &list.claims))
        @if files.links > 0 { (file_progress(ui, &files)) }
        (suggestions(ui, candidates))
        section {
            h2 { (ui.text(msg::MERGE)) }
            (aliases(ui, &list.aliases))
            (ui.form(ALIAS_PATH, &[], &html! {
                (form.input(Input::new("name", msg::OTHER_NAME, typed.value("name")).required()))
                (form.input(Input::new("same_as", msg::MAIN_NAME, typed.value("same_as")).required()))
                p { (ui.button(msg::DO_MERGE, &"")) }
            }))
        }
        @if index.own_marks()?.has_entries() {
            section {
                h2 { (ui.text(msg::EXCLUDE)) }
                (ui.form(EXCLUDE_PATH, &[], &html! {
                    (form.input(Input::new("organisation", msg::ORGANISATION, typed.value("organisation")).hint(msg::EXCLUDE_HINT).required()))
                    p { (ui.button(msg::DO_EXCLUDE, &"")) }
                }))
            }
        }
    };
    Ok(ui.in_layout(ui.text(msg::NAME), PATH, &main))
}

/// Asks whether each of these members is the same as an organisation that the agency lists.
fn claims(ui: &AdminUi<'_>, claims: &[MemberClaim]) -> Html {
    html! {
        @if !claims.is_empty() {
            section #claims {
                h2 { (ui.text(msg::CLAIMS)) }
                p { (ui.text(msg::CLAIMS_TEXT)) }
                ul.own { @for claim in claims.iter().take(SHOWN_MAX) { li {
                    div {
                        (ui.text(msg::MEMBER)) " "
                        a href=(ui.path(&format!("/agency/{}", claim.member))) { (truncate(&claim.member_name)) }
                        " " (ui.text(msg::PUBLISHES)) " " strong { (truncate(&claim.organisation)) }
                        div.quiet {
                            (ui.text(general::DATASETS)) ": " (ui.language().number(claim.datasets)) ". "
                            @if !claim.is_likely { (ui.text(msg::UNLIKELY)) }
                        }
                    }
                    @for (answer, label) in [("same", msg::IS_SAME), ("other", msg::IS_OTHER)] {
                        (ui.form(
                            CONFIRM_PATH,
                            &[("member", &claim.member), ("listed", &claim.organisation), ("answer", &answer)],
                            &ui.button(label, &claim.member_name),
                        ))
                    }
                } } }
            }
        }
    }
}

fn file_progress(ui: &AdminUi<'_>, files: &ListedFiles) -> Html {
    let bytes = |bytes: u64| size(ui.language(), &bytes.to_string()).unwrap_or_else(|| "0".into());
    let counts = [
        (msg::COPIED, files.copied),
        (msg::SEARCHABLE, files.searchable),
        (msg::WAITING, files.waiting),
        (msg::BROKEN, files.broken),
        (msg::NOT_OPEN, files.not_open),
        (msg::NOT_COPIED, files.not_copied),
        (msg::NO_ROOM, files.no_room),
    ];
    let budgets = [
        (msg::DISK, files.bytes, files.bytes_max),
        (msg::TRAFFIC, files.daily_bytes, files.daily_bytes_max),
    ];
    html! {
        section #files {
            h2 { (ui.text(msg::FILES)) }
            dl.counts {
                @for (label, count) in counts {
                    div { dt { (ui.text(label)) } dd { (ui.language().number(count)) } }
                }
                @for (label, used, limit) in budgets {
                    div { dt { (ui.text(label)) } dd { (bytes(used)) " " (ui.text(general::OF)) " " (bytes(limit)) } }
                }
            }
        }
    }
}

fn suggestions(ui: &AdminUi<'_>, candidates: &[AttachmentCandidate]) -> Html {
    html! {
        @if !candidates.is_empty() {
            section #candidates {
                h2 { (ui.text(msg::CANDIDATES)) }
                p { (ui.text(msg::CANDIDATES_TEXT)) }
                ul.own { @for candidate in candidates.iter().take(SHOWN_MAX) { li {
                    @let subject = format!("{}, {}", truncate(&candidate.title), truncate(&candidate.publisher));
                    div {
                        a href=(ui.path(&format!("/dataset/{}", candidate.dataset))) { (subject) }
                        div.quiet {
                            (truncate(&candidate.specification_title)) ": " (candidate.matched) " " (ui.text(general::OF)) " "
                            (candidate.columns) " " (ui.text(msg::COLUMNS))
                        }
                    }
                    (ui.form(
                        ATTACH_PATH,
                        &[("dataset", &candidate.dataset), ("specification", &candidate.specification)],
                        &ui.button(msg::ATTACH, &subject),
                    ))
                    (ui.link_button(&ui.path_with(files::PATH, [("dataset", candidate.dataset.as_str())]), msg::MAP, &subject))
                } } }
            }
        }
    }
}

fn aliases(ui: &AdminUi<'_>, aliases: &[OrganisationAlias]) -> Html {
    html! {
        @if !aliases.is_empty() {
            ul.own { @for alias in aliases { li {
                div { (alias.name) " " (ui.text(msg::COUNTS_AS)) " " (alias.same_as.as_deref().unwrap_or_default()) }
                (ui.form(ALIAS_PATH, &[("name", &alias.name)], &ui.button(msg::SPLIT, &alias.name)))
            } } }
        }
    }
}

/// Returns the page for staff about a dataset that the agency only lists.
pub(super) fn dataset_page(
    index: &Index,
    ui: &AdminUi<'_>,
    view: &DatasetView,
    done: &str,
) -> ApiResult<Html> {
    let (title, lang) = ui.frame.title(&view.summary.title);
    let id = view.summary.id.to_string();
    let is_kept_by_source = true;
    let main = html! {
        h1 lang=[lang] { (title) }
        @match done {
            "" => {},
            "left" => (ui.success(joining::HAS_LEFT)),
            "missing-columns" => p.warning role="status" { (ui.text(msg::MISSING_COLUMNS)) },
            _ => (ui.success(msg::SAVED)),
        }
        p { (ui.text(msg::BELONGS_TO)) " " strong { (view.summary.publisher_name()) } ". " (ui.text(msg::ONLY_LISTED)) }
        p.actions { a.button.second href=(ui.path(&format!("/dataset/{id}"))) { (ui.text(admin::VIEW)) } }
        (Membership::load(index, view, is_kept_by_source)?.section(ui))
        (super::dataset_page::list(ui, view, &[]))
        details {
            summary { (ui.text(msg::EXCLUDE_DATASET)) }
            p { (ui.text(msg::EXCLUDE_DATASET_TEXT)) }
            (ui.form(EXCLUDE_PATH, &[("organisation", &id)], &html! { p { (ui.button(msg::DO_EXCLUDE, &title)) } }))
        }
    };
    Ok(ui.in_layout(title, PATH, &main))
}
