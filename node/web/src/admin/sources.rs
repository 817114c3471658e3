//! The admin page for harvest sources: their URLs, their status and the forms to manage them.

use axum::response::Response;
use dela_catalogue::compose::address_meant;
use dela_catalogue::import::{is_unfiltered_geodata, with_owner};
use dela_core::harvest::source::{Scheduler, SourceFault};
use dela_http::App;
use dela_os::clock::now;
use dela_protocol::api::ListingSettings;
use dela_protocol::api::{Extended, NewSource, Source, SourceChange, SourceError, SourceFiles};
use maud::{Html, html};

use super::auth::{Fields, SignedIn, Submitted, run_blocking};
use super::dataset_page::by_dataset;
use super::findings::technical;
use super::layout::{redirect, redirect_to_fragment};
use super::{AdminUi, RejectedInput, TYPED_CHARS_MAX};
use crate::admin::Workspaces as _;
use crate::components::time;
use crate::i18n::admin::{self as msg, failures};
use crate::i18n::files::KEPT_FOR_FILES;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, listings};
use crate::page::PageResult;
use crate::public::sources as shown;
use crate::public::table::pages;

mod listing;

pub(super) const PATH: &str = "/share/sources";

/// The number of sources on a page. Each has its own forms.
const PAGE_SOURCES: usize = 15;

/// A source with everything that the page shows about it.
struct ShownSource {
    source: Extended<Source, SourceFiles>,
    is_incomplete: bool,
    listing: listing::Listing,
}

/// One page of the sources.
struct SourcePage {
    shown: Vec<ShownSource>,
    after: usize,
    total: usize,
}

/// Lists the sources.
pub(super) async fn list(app: App, signed: SignedIn) -> Response {
    let mut listed = SourcePage { shown: Vec::new(), after: 0, total: 0 };
    if let Some(registry) = app.scheduler.as_ref().map(Scheduler::sources) {
        let sources = registry.list();
        let linked_id = signed.param("id");
        let position = sources.iter().position(|source| source.id == linked_id);
        // A link to one source opens the page of the list that contains it.
        let after = position.map(|position| position - position % PAGE_SOURCES);
        listed.after = after.unwrap_or_else(|| signed.param("after").parse().unwrap_or_default());
        listed.total = sources.len();
        for source in sources.into_iter().skip(listed.after).take(PAGE_SOURCES) {
            listed.shown.push(ShownSource {
                is_incomplete: registry.is_incomplete(&source.id),
                listing: registry.listing(&source.id),
                source: registry.with_files(source),
            });
        }
    }

    let done = signed.param("done");
    let fault = signed.param("fault");
    let typed = app.with_workspace(&signed.key, |workspace| workspace.typed.clone());
    let typed = match typed {
        Some(typed) if !fault.is_empty() => typed,
        _ => RejectedInput::default(),
    };
    signed.show(app, move |_, ui| Ok(page(ui, &listed, &done, &fault, &typed))).await
}

fn page(
    ui: &AdminUi<'_>,
    sources: &SourcePage,
    done: &str,
    fault: &str,
    typed: &RejectedInput,
) -> Html {
    let text = |words| ui.text(words);
    let notice = match done {
        "added" => Some(msg::SOURCE_ADDED),
        "runs" => Some(msg::SOURCE_RUNS),
        "saved" => Some(msg::SOURCE_SAVED),
        "removed" => Some(msg::SOURCE_REMOVED),
        _ => None,
    };
    let error = match fault {
        "address" => Some(msg::NO_ADDRESS),
        "number" => Some(msg::NUMBER_NEEDED),
        "whose" => Some(listings::ANSWER_WHOSE),
        "publishers" => Some(listings::BAD_PUBLISHERS),
        _ => None,
    };

    let SourcePage { shown, after, total } = sources;
    let page_url = |after: usize| ui.path_with(PATH, [("after", &*after.to_string())]);
    let main = html! {
        h1 { (text(msg::SOURCES)) }
        @if let Some(notice) = notice { (ui.success(notice)) }
        @if let Some(error) = error { div.errors role="alert" { p { (text(error)) } } }
        p { (text(msg::SOURCES_LEAD)) }
        @if *total == 0 { p { (text(msg::NO_SOURCES)) } }
        @for source in shown { (source_section(ui, source)) }
        @if *total > PAGE_SOURCES {
            (pages(ui.frame, *after..after.saturating_add(shown.len()), *total, PAGE_SOURCES, page_url))
        }
        details open[error.is_some()] {
            summary { (text(msg::ADD_SOURCE)) }
            (form(ui, typed, fault))
        }
    };
    ui.in_layout(text(msg::SOURCES), PATH, &main)
}

/// Returns the form that adds a source.
pub(super) fn form(ui: &AdminUi<'_>, typed: &RejectedInput, fault: &str) -> Html {
    ui.form(PATH, &[], &html! {
        (ui.field("address", msg::ADDRESS, Some(msg::ADDRESS_HINT), &html! {
            input #address inputmode="url" name="address" value=(typed.address) autocomplete="off"
                aria-describedby="address-hint"
                aria-invalid=[(fault == "address").then_some("true")];
        }))
        (listing::fields(ui, "new", &typed.listing, &typed.others))
        (ui.field("owner", msg::SOURCE_OWNER, Some(msg::SOURCE_OWNER_HINT), &html! {
            input #owner name="owner" value=(typed.owner) autocomplete="off"
                aria-describedby="owner-hint";
        }))
        (interval_fields(ui, "new", typed_or(&typed.every, "360"), typed_or(&typed.grace, "72")))
        p { button.button type="submit" { (ui.text(msg::ADD)) } }
    })
}

fn typed_or<'a>(typed: &'a str, usual: &'a str) -> &'a str {
    if typed.is_empty() { usual } else { typed }
}

/// Shows the fields for the harvest interval and for the grace period of vanished records.
fn interval_fields(ui: &AdminUi<'_>, id: &str, minutes: &str, hours: &str) -> Html {
    let fields = [
        ("every", msg::EVERY, msg::EVERY_UNIT, minutes),
        ("grace", msg::GRACE, msg::GRACE_UNIT, hours),
    ];
    html! {
        div.pair {
            @for (name, label, unit, value) in fields {
                div.field {
                    @let field = format!("{id}-{name}");
                    label for=(field) { (ui.text(label)) }
                    p.hint id=(format!("{field}-hint")) { (ui.text(unit)) }
                    input.short id=(field) name=(name) inputmode="numeric" autocomplete="off"
                        value=(value) aria-describedby=(format!("{field}-hint"));
                }
            }
        }
    }
}

fn source_section(
    ui: &AdminUi<'_>,
    ShownSource { source, is_incomplete, listing }: &ShownSource,
) -> Html {
    let language = ui.language();
    let text = |words| ui.text(words);

    html! {
        section.source id=(format!("s-{}", source.id)) {
            h2 { (source.address) }
            p { (shown::state(language, source)) }
            @if is_unfiltered_geodata(&source.address) && listing.listed != Some(true) { p.hint { (text(msg::SOURCE_ALL_OWNERS)) } }
            dl.counts {
                div { dt { (text(general::RECORDS)) } dd { (language.number(source.records)) } }
                div {
                    dt { (text(msg::LAST_READ)) }
                    dd { @match source.succeeded_at { Some(at) => (time::moment(at)), None => (text(msg::NEVER)) } }
                }
                div {
                    dt { (text(msg::NEXT_READ)) }
                    dd { @match source.next_run_at { Some(at) => (time::moment(at)), None => (text(msg::BY_HAND)) } }
                }
            }
            (listing::figures(ui, listing))
            @if let Some(error) = &source.error { (failure(ui, error)) }
            @if *is_incomplete { p.warning { (text(msg::SOURCE_INCOMPLETE)) } }
            (by_dataset(ui, KEPT_FOR_FILES, &source.more.kept_for_files))
            @if let Some(waiting) = &source.waiting {
                p.warning[waiting.suspicion.is_some()] { (shown::waiting(language, waiting)) }
            }
            (buttons(ui, source))
            (settings(ui, source, listing))
        }
    }
}

/// Explains why the last harvest failed, and folds the English reason.
fn failure(ui: &AdminUi<'_>, error: &SourceError) -> Html {
    let language = ui.language();
    let explanation = if error.findings.is_empty() {
        let unknown =
            if error.line.is_some() { failures::NOT_A_CATALOGUE } else { failures::SOURCE_FAILED };
        technical::explanation(&error.reason).unwrap_or(unknown)
    } else {
        failures::SOURCE_REJECTED
    };
    let findings = error.findings.iter().map(|finding| finding.message.as_str());
    let messages = [error.reason.as_str()].into_iter().chain(findings).chain(error.hint.as_deref());
    html! {
        div.warning {
            strong { (ui.text(msg::LAST_ERROR)) ". " }
            (ui.text(explanation))
            @if let Some(line) = error.line { " " (ui.text(general::ON_LINE)) " " (line) "." }
            (technical::english(language, messages))
        }
    }
}

fn buttons(ui: &AdminUi<'_>, source: &Source) -> Html {
    let button = |path: &str, name, class: &str| {
        let content = html! {
            button class=(class) type="submit" {
                (ui.text(name)) span.hidden { ": " (source.address) }
            }
        };
        ui.form(path, &[("id", &source.id)], &content)
    };
    html! {
        div.actions {
            @if source.running_since.is_none() {
                (button("/share/sources/run", msg::RUN, "button second"))
            }
            @if source.waiting.is_some() {
                (button("/share/sources/accept", msg::ACCEPT, "button second"))
            }
        }
    }
}

fn settings(ui: &AdminUi<'_>, source: &Source, listing: &ListingSettings) -> Html {
    let text = |words| ui.text(words);
    let paused = format!("{}-paused", source.id);
    let sure = format!("{}-sure", source.id);
    html! {
        details {
            summary { (text(msg::SOURCE_SETTINGS)) span.hidden { ": " (source.address) } }
            (ui.form("/share/sources/change", &[("id", &source.id)], &html! {
                (listing::fields(ui, &source.id, listing, &[]))
                (interval_fields(ui, &source.id, &source.every_minutes.to_string(), &source.grace_hours.to_string()))
                (ui.checkbox(&paused, "paused", msg::PAUSED, source.paused))
                p { button.button type="submit" { (text(general::SAVE)) } }
            }))
            (ui.form("/share/sources/remove", &[("id", &source.id)], &html! {
                @if listing.listed == Some(true) {
                    p { (text(listings::REMOVE_TEXT)) }
                } @else {
                    p { (text(msg::REMOVE_TEXT)) }
                    (ui.checkbox(&format!("withdraw-{}", source.id), "withdraw", msg::WITHDRAW_TOO, false))
                }
                div.choice {
                    input id=(sure) type="checkbox" name="sure" value="yes" required;
                    label for=(sure) { (text(msg::REMOVE_SURE)) }
                }
                p { button.button.second type="submit" { (text(msg::REMOVE)) } }
            }))
        }
    }
}

/// Parses a number field, ignoring spaces.
fn parse_number(fields: &Fields, name: &str) -> Option<u32> {
    let digits: String = fields.value(name).chars().filter(|c| !c.is_whitespace()).collect();
    digits.parse().ok()
}

/// Adds a source.
pub(super) async fn add(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let source = NewSource {
        address: with_owner(&address_meant(fields.value("address")), fields.value("owner")),
        every_minutes: parse_number(&fields, "every"),
        grace_hours: parse_number(&fields, "grace"),
        ..NewSource::default()
    };

    let listing = listing::read(&fields);
    let mut others = Vec::new();
    if listing.listed.is_none() {
        // The first harvest reports why a catalogue cannot be read.
        let preview = Box::pin(app.scheduler()?.find_catalogue(&source.address)).await?;
        others = preview.map_or_default(|preview| preview.other_publishers);
    }
    let is_unanswered = !others.is_empty();

    let as_typed = |name: &str| fields.value(name).chars().take(TYPED_CHARS_MAX).collect();
    let typed = RejectedInput {
        address: as_typed("address"),
        owner: as_typed("owner"),
        every: as_typed("every"),
        grace: as_typed("grace"),
        listing: listing::as_entered(&fields),
        others,
    };
    // The input is shown again only if it is rejected.
    app.with_workspace(&signed.key, |workspace| workspace.typed = typed);

    if source.every_minutes.is_none() || source.grace_hours.is_none() {
        return redirect(signed.language(), PATH, [("fault", "number")]);
    }
    if is_unanswered {
        return redirect_to_fragment(signed.language(), PATH, [("fault", "whose")], "new-whose");
    }

    let added =
        run_blocking(move || Ok(app.scheduler()?.sources().add_with(&source, &listing, now())));
    redirect_to_list(&signed, added.await?, "added")
}

/// Redirects to the list, with the outcome of a change.
fn redirect_to_list(
    signed: &SignedIn,
    result: Result<Source, SourceFault>,
    notice: &'static str,
) -> PageResult {
    let language = signed.language();
    match result {
        Ok(source) => {
            signed.about.set_target(&source.id);
            let anchor =
                if notice == "removed" { String::new() } else { format!("s-{}", source.id) };
            redirect_to_fragment(language, PATH, [("done", notice), ("id", &source.id)], &anchor)
        }
        Err(SourceFault::BadAddress(_)) => {
            redirect_to_fragment(language, PATH, [("fault", "address")], "address")
        }
        Err(SourceFault::OutOfRange { name: "every_minutes" | "grace_hours", .. }) => {
            redirect(language, PATH, [("fault", "number")])
        }
        Err(SourceFault::OutOfRange { .. }) => redirect(language, PATH, [("fault", "publishers")]),
        Err(fault) => Err(fault.into()),
    }
}

/// Changes a source's interval and grace period, and pauses or resumes it.
pub(super) async fn change(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let every = parse_number(&fields, "every");
    let grace = parse_number(&fields, "grace");
    if every.is_none() || grace.is_none() {
        return redirect(signed.language(), PATH, [("fault", "number")]);
    }
    let change = SourceChange {
        every_minutes: every,
        grace_hours: grace,
        paused: Some(fields.value("paused") == "yes"),
        ..SourceChange::default()
    };
    let id = fields.value("id").to_owned();
    let listing = listing::read(&fields);
    let changed = run_blocking(move || app.change_source(&id, &change, &listing));
    redirect_to_list(&signed, changed.await?, "saved")
}

/// Removes a source.
pub(super) async fn remove(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    if fields.value("sure") != "yes" {
        return redirect(signed.language(), PATH, []);
    }
    let removal =
        app.remove_source(fields.value("id").to_owned(), fields.value("withdraw") == "yes");
    redirect_to_list(&signed, Ok(Box::pin(removal).await?), "removed")
}

/// Starts a harvest in the background, because it may take half an hour. The list shows its state.
pub(super) async fn run(app: App, submitted: Submitted) -> PageResult {
    start_harvest(&app, &submitted, false)
}

/// Confirms that the records which vanished from a source should be withdrawn.
pub(super) async fn accept(app: App, submitted: Submitted) -> PageResult {
    start_harvest(&app, &submitted, true)
}

/// Starts a harvest in the background. With `accepts_changes`, it applies the changes that await
/// approval.
fn start_harvest(app: &App, submitted: &Submitted, accepts_changes: bool) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let scheduler = app.scheduler()?.clone();
    let source = scheduler.sources().source(fields.value("id"))?;
    scheduler.sources().refuse_if_restored(&source.id)?;
    if accepts_changes && source.waiting.is_none() {
        return Err(SourceFault::NothingWaits(source.id).into());
    }
    let id = source.id.clone();
    tokio::spawn(async move { scheduler.run_unattended(&id, accepts_changes).await });
    redirect_to_list(signed, Ok(source), "runs")
}
