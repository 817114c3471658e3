//! The admin pages for replicas: the agency's files at other agencies, its removals, and the copies
//! that this node holds for others.

use axum::response::Response;
use dela_catalogue::language::{Language, Words, words};
use dela_core::ops::health::replicas::remedy;
use dela_core::reports::replicas::{Cursor, PageRequest, RemovalFilter};
use dela_http::App;
use dela_os::clock::now;
use dela_protocol::api::{
    FileRemoval, FileReplicas, RemovalList, RemovalParty, ReplicaCopy, ReplicaCopyList,
    ReplicaOverview, ShortfallList,
};
use dela_protocol::file_replicas::{Role, Shortfall};
use dela_protocol::id::EntityId;
use maud::{Html, html};

use super::AdminUi;
use super::auth::SignedIn;
use super::findings::technical;
use crate::components::time::moment;
use crate::i18n::language::Localised as _;
use crate::i18n::{files, general, replicas as msg};
use crate::public::dataset::{holders, size};

pub(super) mod rules;

pub(super) const PATH: &str = "/share/replicas";
pub(super) const COPIES_PATH: &str = "/share/replicas/copies";

/// How many files each list shows. With the next limit, the page stays near 100 kB.
const FILES_SHOWN: usize = 20;

/// How many agencies are named for one file, and how many copies are on one page.
const AGENCIES_SHOWN: usize = 20;
const COPIES_SHOWN: usize = 50;

/// Shows the overview.
pub(super) async fn page(app: App, signed: SignedIn) -> Response {
    let services = app.clone();
    let outcome = rules::Outcome::of(&app, &signed);
    let render = move |ui: &AdminUi<'_>| {
        let mut reporter = services.replica_reporter(ui.language())?;
        let overview = reporter.overview(now())?;
        let shortfalls = reporter.worst_shortfalls(FILES_SHOWN)?;

        let request = PageRequest { after: None, limit: FILES_SHOWN };
        let filter = RemovalFilter { dataset: None, is_unconfirmed: true };
        // Unconfirmed removals are listed even if newer, confirmed ones would fill the list.
        let unconfirmed = reporter.removals(filter, &request)?.removals;
        let mut removed = reporter.removals(RemovalFilter::default(), &request)?;
        let is_unconfirmed = |removal: &FileRemoval| {
            unconfirmed.iter().any(|other| other.edition == removal.edition)
        };
        removed.removals.retain(|removal| !is_unconfirmed(removal));
        removed.removals = unconfirmed.into_iter().chain(removed.removals).collect();

        let main = html! {
            h1 { (ui.text(general::COPIES_OF_FILES)) }
            (outcome.notice(ui))
            (own_files(ui, &overview, &shortfalls))
            (removals(ui, &removed))
            (copies_for_others(ui, &overview))
            (rules::section(ui, &overview, &outcome))
        };
        Ok(ui.in_layout(ui.text(general::COPIES_OF_FILES), PATH, &main))
    };
    Box::pin(signed.show(app, move |_, ui| render(ui))).await
}

fn format_bytes(language: Language, bytes: u64) -> String {
    size(language, &bytes.to_string()).unwrap_or_else(|| "0 B".to_owned())
}

fn figure(ui: &AdminUi<'_>, name: Words, value: u64) -> Html {
    html! { div { dt { (ui.text(name)) } dd { (ui.language().number(value)) } } }
}

fn dataset_link(ui: &AdminUi<'_>, dataset: EntityId, title: &str) -> Html {
    html! {
        a href=(ui.path(&format!("/dataset/{dataset}"))) {
            @if title.is_empty() { (dataset.short()) } @else { (title) }
        }
    }
}

/// States how many items a list omits, and names the command that lists them all.
fn omitted_note(ui: &AdminUi<'_>, (shown, total): (usize, u64), command: &str) -> Html {
    let left_out = total.saturating_sub(u64::try_from(shown).unwrap_or(u64::MAX));
    html! {
        @if left_out > 0 {
            p {
                (ui.language().number(left_out)) " " (ui.text(msg::MORE)) ". "
                (ui.text(msg::THE_REST))
            }
            (technical::folded(ui.language(), &html! { p { code { (command) } } }))
        }
    }
}

fn own_files(ui: &AdminUi<'_>, overview: &ReplicaOverview, shortfalls: &ShortfallList) -> Html {
    let own = &overview.own;
    let reasons =
        Shortfall::ALL.into_iter().filter(|reason| own.shortfalls.contains_key(reason.word()));
    html! {
        section #ours {
            h2 { (ui.text(msg::OURS)) }
            @if own.files == 0 { p { (ui.text(msg::NO_FILES)) } } @else {
                dl.counts {
                    (figure(ui, msg::EDITIONS, own.files))
                    (figure(ui, msg::TARGET, overview.target))
                    (figure(ui, msg::BELOW, own.below_target))
                    (figure(ui, msg::WITHOUT, own.without_replica))
                }
                @if own.below_target == 0 { p.done { "✓ " (ui.text(msg::ALL_KEPT)) } }
            }
            @for reason in reasons { (shortfall_advice(ui, reason)) }
            @if !shortfalls.files.is_empty() {
                ul.own { @for file in &shortfalls.files { li { (shortfall(ui, file)) } } }
            }
            (omitted_note(ui, (shortfalls.files.len(), shortfalls.total), "dela replicas shortfalls"))
        }
    }
}

/// Suggests how the publisher can resolve a shortfall, and folds the commands and settings.
fn shortfall_advice(ui: &AdminUi<'_>, shortfall: Shortfall) -> Html {
    let Some(remedy) = remedy(shortfall).map(|remedy| ui.text(remedy)) else { return html! {} };
    let plain = match shortfall {
        Shortfall::TooFewOffers => msg::ASK_TO_KEEP,
        Shortfall::NoRoom => msg::ASK_FOR_SPACE,
        Shortfall::Unreachable => msg::CONTACT_UNREACHABLE,
        _ => return technical::with_code(remedy),
    };
    html! {
        p { (ui.text(plain)) }
        (technical::folded(ui.language(), &technical::with_code(remedy)))
    }
}

/// Shows a file that has too few copies, and the state of the agencies that could hold one.
fn shortfall(ui: &AdminUi<'_>, file: &FileReplicas) -> Html {
    html! {
        div {
            strong { (file.name) } " · " (dataset_link(ui, file.dataset, &file.title))
            @if !file.is_newest {
                span.quiet { " · " (ui.text(files::EARLIER)) " " (file.edition.short()) }
            }
            div { (holders::summary(ui.language(), file)) }
            @for other in file.others.iter().take(AGENCIES_SHOWN) {
                div.quiet { (other.name) ": " (ui.text(msg::candidate_state(&other.state))) }
            }
            @if file.others.len() > AGENCIES_SHOWN {
                div.quiet { (file.others.len() - AGENCIES_SHOWN) " " (ui.text(msg::MORE)) }
            }
        }
    }
}

fn removals(ui: &AdminUi<'_>, list: &RemovalList) -> Html {
    html! {
        section #removals tabindex="-1" {
            h2 { (ui.text(msg::REMOVALS)) }
            @if list.removals.is_empty() { p { (ui.text(msg::NO_REMOVALS)) } } @else {
                p { (ui.text(msg::REMOVALS_TEXT)) }
                ul.own { @for removed in &list.removals { li { (removal(ui, removed)) } } }
            }
            (omitted_note(ui, (list.removals.len(), list.total), "dela replicas removals"))
        }
    }
}

const FORMER_REACHED: Words = words(
    "Ett nätverk som ni har lämnat har fått veta det. Dess medlemmar bekräftar inte.",
    "A federation that you have left has been told. Its members do not confirm.",
);
const FORMER_WAITING: Words = words(
    "Ett nätverk som ni har lämnat har inte gått att nå än, och kan fortfarande visa filen.",
    "A federation that you have left has not been reached yet, and may still show the file.",
);
const ERASURE_PENDING: Words = words(
    "Er egen webbplats har inte raderat filens första rader än.",
    "Your own server has not erased the first rows of the file yet.",
);

fn removal(ui: &AdminUi<'_>, removal: &FileRemoval) -> Html {
    let groups = [
        (msg::UNCONFIRMED, &removal.waiting),
        (msg::STILL_KEPT, &removal.kept),
        (msg::CONFIRMED, &removal.confirmed),
    ];
    html! {
        div {
            strong { (removal.name) } " · " (dataset_link(ui, removal.dataset, &removal.title))
            div.quiet {
                (ui.text(msg::REMOVED)) " " (moment(removal.removed_at)) " · "
                (removal.edition.short()) " · " (format_bytes(ui.language(), removal.bytes))
            }
            @for (name, agencies) in groups.iter().filter(|(_, agencies)| !agencies.is_empty()) {
                div { (ui.text(*name)) " (" (agencies.len()) "): " (parties(ui, agencies)) }
            }
            @if removal.is_erasure_pending { div { (ui.text(ERASURE_PENDING)) } }
            @for former in &removal.former_federations {
                div { (ui.text(if former.is_delivered { FORMER_REACHED } else { FORMER_WAITING })) }
            }
            @if removal.former_federations.is_empty() && groups.iter().all(|(_, agencies)| agencies.is_empty()) {
                div { (ui.text(msg::NOBODY_TO_ASK)) }
            }
        }
    }
}

fn parties(ui: &AdminUi<'_>, agencies: &[RemovalParty]) -> Html {
    let names: Vec<&str> = agencies.iter().take(AGENCIES_SHOWN).map(|party| &*party.name).collect();
    html! {
        (names.join(", "))
        @if agencies.len() > names.len() {
            ", " (agencies.len() - names.len()) " " (ui.text(msg::MORE))
        }
    }
}

/// Shows the copies that this node holds for other agencies.
fn copies_for_others(ui: &AdminUi<'_>, overview: &ReplicaOverview) -> Html {
    let language = ui.language();
    let shown = overview.agencies.iter().take(COPIES_SHOWN);
    let agencies = u64::try_from(overview.agencies.len()).unwrap_or(u64::MAX);

    html! {
        section #theirs {
            h2 { (ui.text(msg::THEIRS)) }
            dl.counts {
                (figure(ui, general::FILES, overview.files))
                div {
                    dt { (ui.text(msg::SPACE)) }
                    dd {
                        (format_bytes(language, overview.used_bytes)) " " (ui.text(general::OF)) " "
                        (format_bytes(language, overview.room_bytes))
                    }
                }
                @if overview.waiting > 0 { (figure(ui, msg::TO_FETCH, overview.waiting)) }
                @if overview.leaving > 0 { (figure(ui, msg::LEAVING, overview.leaving)) }
            }
            @if overview.is_disk_full { p.warning { (ui.text(msg::DISK_FULL)) } }
            @if overview.room_bytes == 0 {
                p { (ui.text(msg::NO_ROOM)) }
                (technical::folded(language, &html! { p { code { "replicas.room_bytes" } } }))
            } @else if !overview.is_for_everyone {
                p { (ui.text(msg::ONLY_PINS)) }
            }
            @if !overview.agencies.is_empty() {
                ul.own { @for agency in shown {
                    @let id = agency.agency.to_string();
                    li {
                        div {
                            a href=(ui.path_with(COPIES_PATH, [("agency", id.as_str())])) { (agency.name) }
                            div.quiet {
                                (ui.text(general::FILES)) ": " (language.number(agency.files)) " · "
                                (format_bytes(language, agency.bytes))
                            }
                        }
                        (rules::exclude_form(ui, msg::EXCLUDE, ("agency", &id), &agency.name))
                    }
                } }
            }
            (omitted_note(ui, (COPIES_SHOWN, agencies), "dela replicas"))
        }
    }
}

/// Lists the copies that this node holds, for one agency or for all.
pub(super) async fn copies(app: App, signed: SignedIn) -> Response {
    let services = app.clone();
    let agency = signed.param("agency");
    let after = signed.param("after");
    let rendering = signed.show(app, move |index, ui| {
        let id = if agency.is_empty() { None } else { Some(index.agency_named(&agency)?) };
        let after = if after.is_empty() { None } else { Some(after.parse::<Cursor>()?) };
        let request = PageRequest { after, limit: COPIES_SHOWN };
        let list = services.replica_reporter(ui.language())?.copies(id, &request)?;
        Ok(copies_page(ui, &list, &agency))
    });
    Box::pin(rendering).await
}

fn copies_page(ui: &AdminUi<'_>, list: &ReplicaCopyList, agency: &str) -> Html {
    let main = html! {
        p.by { a href=(ui.path(PATH)) { (ui.text(general::COPIES_OF_FILES)) } }
        h1 { (ui.text(msg::THEIRS)) }
        section {
            @if list.copies.is_empty() { p { (ui.text(msg::NO_COPIES)) } } @else {
                dl.counts { (figure(ui, general::FILES, list.total)) }
                ul.own {
                    @for of_dataset in list.copies.chunk_by(|a, b| (a.agency, a.dataset) == (b.agency, b.dataset)) {
                        li { (dataset_copies(ui, of_dataset)) }
                    }
                }
            }
            @if let Some(next) = &list.next {
                p { a rel="next" href=(ui.path_with(COPIES_PATH, [("agency", agency), ("after", next.as_str())])) {
                    (ui.text(general::NEXT_PAGE))
                } }
            }
        }
    };
    ui.in_layout(ui.text(msg::THEIRS), PATH, &main)
}

fn dataset_copies(ui: &AdminUi<'_>, copies: &[ReplicaCopy]) -> Html {
    let Some(first) = copies.first() else { return html! {} };
    html! {
        div {
            @if let Some(dataset) = first.dataset { (dataset_link(ui, dataset, &first.title)) " · " }
            (first.agency_name)
            @for copy in copies {
                div.quiet {
                    @if !copy.name.is_empty() { (copy.name) " · " }
                    (copy.edition.short()) " · " (format_bytes(ui.language(), copy.bytes))
                    @if copy.role == Role::Pinned.word() { " · " (ui.text(msg::PINNED)) }
                    @if copy.is_leaving { " · " (ui.text(msg::LEAVING)) }
                }
            }
        }
        @if let Some(dataset) = first.dataset {
            (rules::exclude_form(ui, msg::EXCLUDE_DATASET, ("dataset", &dataset.to_string()), &first.title))
        }
    }
}
