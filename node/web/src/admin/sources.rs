//! The admin page for harvest sources: their URLs, their status and the forms to manage them.

use axum::extract::State;
use axum::response::Response;
use dela_catalogue::compose::address_meant;
use dela_catalogue::import::{is_unfiltered_geodata, with_owner};
use dela_core::harvest::source::SourceFault;
use dela_http::App;
use dela_os::clock::now;
use dela_protocol::api::{Extended, NewSource, Source, SourceChange, SourceError, SourceFiles};
use maud::{Markup, html};

use super::auth::{Fields, SignedIn, Submitted, run_blocking};
use super::files::by_dataset;
use super::findings::technical;
use super::layout::go;
use super::{FormPage, TYPED_CHARS_MAX, Typed};
use crate::admin::Workspaces as _;
use crate::i18n::admin::{self as say, failures};
use crate::i18n::files::KEPT_FOR_FILES;
use crate::i18n::language::Localised as _;
use crate::page::PageResult;
use crate::public::sources as shown;

const PATH: &str = "/share/sources";

/// Lists the sources.
pub(super) async fn list(State(app): State<App>, signed: SignedIn) -> Response {
    let listed = app
        .scheduler
        .as_ref()
        .map(|keeper| {
            let all = keeper.sources();
            let listed = |source: Source| {
                let is_incomplete = all.is_incomplete(&source.id);
                (all.with_files(source), is_incomplete)
            };
            all.list().into_iter().map(listed).collect()
        })
        .unwrap_or_default();
    let (done, fault) = (signed.asked("done"), signed.asked("fault"));
    let typed = app.with_workspace(&signed.key, |workspace| workspace.typed.clone());
    let typed = typed.filter(|_| !fault.is_empty()).unwrap_or_default();
    let shown = SourcesView { listed, done, fault, typed };
    signed.show(app, move |_, sheet| Ok(page(sheet, &shown))).await
}

struct SourcesView {
    /// Each source, and whether its last harvest was incomplete.
    listed: Vec<(Extended<Source, SourceFiles>, bool)>,
    done: String,
    fault: String,
    typed: Typed,
}

fn page(sheet: &FormPage<'_>, shown: &SourcesView) -> Markup {
    let SourcesView { listed: sources, fault, typed, .. } = shown;
    let text = |words| sheet.text(words);
    let told = match shown.done.as_str() {
        "added" => Some(say::SOURCE_ADDED),
        "runs" => Some(say::SOURCE_RUNS),
        "saved" => Some(say::SOURCE_SAVED),
        "removed" => Some(say::SOURCE_REMOVED),
        _ => None,
    };
    let wrong = match fault.as_str() {
        "address" => Some(say::NO_ADDRESS),
        "number" => Some(say::NUMBER_NEEDED),
        _ => None,
    };
    let main = html! {
        h1 { (text(say::SOURCES)) }
        @if let Some(told) = told { (sheet.success(told)) }
        @if let Some(wrong) = wrong { div.errors role="alert" { p { (text(wrong)) } } }
        p { (text(say::SOURCES_LEAD)) }
        @if sources.is_empty() { p { (text(say::NO_SOURCES)) } }
        @for (source, is_incomplete) in sources { (one(sheet, source, *is_incomplete)) }
        section {
            h2 { (text(say::ADD_SOURCE)) }
            (sheet.form(PATH, &[], &html! {
                (sheet.field("address", say::ADDRESS, Some(say::ADDRESS_HINT), &html! {
                    input #address inputmode="url" name="address" value=(typed.address) autocomplete="off"
                        aria-describedby="address-hint"
                        aria-invalid=[(fault == "address").then_some("true")];
                }))
                (sheet.field("owner", say::SOURCE_OWNER, Some(say::SOURCE_OWNER_HINT), &html! {
                    input #owner name="owner" value=(typed.owner) autocomplete="off"
                        aria-describedby="owner-hint";
                }))
                (times(sheet, "new", or(&typed.every, "360"), or(&typed.grace, "72")))
                p { button.button type="submit" { (text(say::ADD)) } }
            }))
        }
    };
    sheet.around(text(say::SOURCES), PATH, &main)
}

fn or<'a>(typed: &'a str, usual: &'a str) -> &'a str {
    if typed.is_empty() { usual } else { typed }
}

/// Shows the fields for the harvest interval and for the grace period of vanished records.
fn times(sheet: &FormPage<'_>, id: &str, minutes: &str, hours: &str) -> Markup {
    let fields = [
        ("every", say::EVERY, say::EVERY_UNIT, minutes),
        ("grace", say::GRACE, say::GRACE_UNIT, hours),
    ];
    html! {
        div.pair {
            @for (name, label, unit, value) in fields {
                div.field {
                    @let field = format!("{id}-{name}");
                    label for=(field) { (sheet.text(label)) }
                    p.hint id=(format!("{field}-hint")) { (sheet.text(unit)) }
                    input.short id=(field) name=(name) inputmode="numeric" autocomplete="off"
                        value=(value) aria-describedby=(format!("{field}-hint"));
                }
            }
        }
    }
}

fn one(
    sheet: &FormPage<'_>,
    source: &Extended<Source, SourceFiles>,
    is_incomplete: bool,
) -> Markup {
    let language = sheet.language();
    let text = |words| sheet.text(words);
    html! {
        section.source id=(format!("s-{}", source.id)) {
            h2 { (source.address) }
            p { (shown::state(language, source)) }
            @if is_unfiltered_geodata(&source.address) { p.hint { (text(say::SOURCE_ALL_OWNERS)) } }
            dl.counts {
                div { dt { (text(say::RECORDS)) } dd { (language.number(source.records)) } }
                div {
                    dt { (text(say::LAST_READ)) }
                    dd { @match source.succeeded_at { Some(at) => (shown::moment(at)), None => (text(say::NEVER)) } }
                }
                div {
                    dt { (text(say::NEXT_READ)) }
                    dd { @match source.next_run_at { Some(at) => (shown::moment(at)), None => (text(say::BY_HAND)) } }
                }
            }
            @if let Some(error) = &source.error { (failure(sheet, error)) }
            @if is_incomplete { p.warning { (text(say::SOURCE_INCOMPLETE)) } }
            (by_dataset(sheet, KEPT_FOR_FILES, &source.more.kept_for_files))
            @if let Some(waiting) = &source.waiting {
                p.warning[waiting.suspicion.is_some()] { (shown::waiting(language, waiting)) }
            }
            (buttons(sheet, source))
            (settings(sheet, source))
        }
    }
}

/// Explains why the last harvest failed, and folds the English reason.
fn failure(sheet: &FormPage<'_>, error: &SourceError) -> Markup {
    let language = sheet.language();
    let explanation = if error.findings.is_empty() {
        let unknown =
            if error.line.is_some() { failures::NOT_A_CATALOGUE } else { failures::SOURCE_FAILED };
        technical::explanation(&error.reason).unwrap_or(unknown)
    } else {
        failures::SOURCE_REJECTED
    };
    let findings = error.findings.iter().map(|found| found.message.as_str());
    let messages = [error.reason.as_str()].into_iter().chain(findings).chain(error.hint.as_deref());
    html! {
        div.warning {
            strong { (sheet.text(say::LAST_ERROR)) ". " }
            (sheet.text(explanation))
            @if let Some(line) = error.line { " " (sheet.text(failures::AT_LINE)) " " (line) "." }
            (technical::english(language, messages))
        }
    }
}

fn buttons(sheet: &FormPage<'_>, source: &Source) -> Markup {
    let button = |path: &str, name, class: &str| {
        let content = html! {
            button class=(class) type="submit" {
                (sheet.text(name)) span.hidden { ": " (source.address) }
            }
        };
        sheet.form(path, &[("id", &source.id)], &content)
    };
    html! {
        div.actions {
            @if source.running_since.is_none() {
                (button("/share/sources/run", say::RUN, "button second"))
            }
            @if source.waiting.is_some() {
                (button("/share/sources/accept", say::ACCEPT, "button second"))
            }
        }
    }
}

fn settings(sheet: &FormPage<'_>, source: &Source) -> Markup {
    let text = |words| sheet.text(words);
    let (paused, sure) = (format!("{}-paused", source.id), format!("{}-sure", source.id));
    html! {
        details {
            summary { (text(say::SOURCE_SETTINGS)) span.hidden { ": " (source.address) } }
            (sheet.form("/share/sources/change", &[("id", &source.id)], &html! {
                (times(sheet, &source.id, &source.every_minutes.to_string(), &source.grace_hours.to_string()))
                (sheet.checkbox(&paused, "paused", say::PAUSED, source.paused))
                p { button.button type="submit" { (text(say::SAVE)) } }
            }))
            (sheet.form("/share/sources/remove", &[("id", &source.id)], &html! {
                p { (text(say::REMOVE_TEXT)) }
                div.choice {
                    input id=(sure) type="checkbox" name="sure" value="yes" required;
                    label for=(sure) { (text(say::REMOVE_SURE)) }
                }
                p { button.button.second type="submit" { (text(say::REMOVE)) } }
            }))
        }
    }
}

/// Parses a number field, ignoring spaces.
fn number(fields: &Fields, name: &str) -> Option<u32> {
    let digits: String = fields.one(name).chars().filter(|c| !c.is_whitespace()).collect();
    digits.parse().ok()
}

/// Adds a source.
pub(super) async fn add(State(app): State<App>, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let new = NewSource {
        address: with_owner(&address_meant(fields.one("address")), fields.one("owner")),
        every_minutes: number(&fields, "every"),
        grace_hours: number(&fields, "grace"),
        ..NewSource::default()
    };
    let typed = |name: &str| fields.one(name).chars().take(TYPED_CHARS_MAX).collect();
    let typed = Typed {
        address: typed("address"),
        owner: typed("owner"),
        every: typed("every"),
        grace: typed("grace"),
    };
    // The input is shown again only if it is rejected.
    app.with_workspace(&signed.key, |workspace| workspace.typed = typed);
    if new.every_minutes.is_none() || new.grace_hours.is_none() {
        return go(signed.language(), PATH, [("fault", "number")], "");
    }
    let added = run_blocking(move || Ok(app.scheduler()?.sources().add(&new, now())));
    answer(&signed, added.await?, "added")
}

/// Redirects to the list, with the outcome of a change.
fn answer(signed: &SignedIn, done: Result<Source, SourceFault>, told: &'static str) -> PageResult {
    let language = signed.language();
    match done {
        Ok(source) => {
            signed.about.is(&source.id);
            let place = if told == "removed" { String::new() } else { format!("s-{}", source.id) };
            go(language, PATH, [("done", told)], &place)
        }
        Err(SourceFault::BadAddress(_)) => go(language, PATH, [("fault", "address")], "address"),
        Err(SourceFault::OutOfRange { .. }) => go(language, PATH, [("fault", "number")], ""),
        Err(fault) => Err(fault.into()),
    }
}

/// Changes a source's interval and grace period, and pauses or resumes it.
pub(super) async fn change(State(app): State<App>, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let (every, grace) = (number(&fields, "every"), number(&fields, "grace"));
    if every.is_none() || grace.is_none() {
        return go(signed.language(), PATH, [("fault", "number")], "");
    }
    let change = SourceChange {
        every_minutes: every,
        grace_hours: grace,
        paused: Some(fields.one("paused") == "yes"),
        ..SourceChange::default()
    };
    let id = fields.one("id").to_owned();
    let changed = run_blocking(move || Ok(app.scheduler()?.sources().change(&id, &change, now())));
    answer(&signed, changed.await?, "saved")
}

/// Removes a source.
pub(super) async fn remove(State(app): State<App>, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    if fields.one("sure") != "yes" {
        return go(signed.language(), PATH, [], "");
    }
    let id = fields.one("id").to_owned();
    let removed = run_blocking(move || Ok(app.scheduler()?.sources().remove(&id)));
    answer(&signed, removed.await?, "removed")
}

/// Starts a harvest in the background, because it may take half an hour. The list shows its state.
pub(super) async fn run(State(app): State<App>, submitted: Submitted) -> PageResult {
    begin(&app, &submitted, false)
}

/// Confirms that the records which vanished from a source should be withdrawn.
pub(super) async fn accept(State(app): State<App>, submitted: Submitted) -> PageResult {
    begin(&app, &submitted, true)
}

fn begin(app: &App, submitted: &Submitted, accepts: bool) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let keeper = app.scheduler()?.clone();
    let source = keeper.sources().source(fields.one("id"))?;
    if accepts && source.waiting.is_none() {
        return Err(SourceFault::NothingWaits(source.id).into());
    }
    let id = source.id.clone();
    tokio::spawn(async move {
        let ended = if accepts { keeper.accept(&id).await } else { keeper.run(&id, false).await };
        // A run's outcome is stored with its source, but a failure to start is not.
        if let Err(fault) = ended {
            tracing::warn!(source = id, error = %fault, "could not start harvesting a source");
        }
    });
    answer(signed, Ok(source), "runs")
}
