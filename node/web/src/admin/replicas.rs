//! The admin pages for replicas: the agency's files at other agencies, its removals, and the copies
//! that this node holds for others.

use axum::extract::State;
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
use maud::{Markup, html};

use super::FormPage;
use super::auth::SignedIn;
use super::findings::technical;
use crate::i18n::language::Localised as _;
use crate::i18n::{files, replicas as say};
use crate::public::dataset::{holders, size};
use crate::public::sources::moment;

pub(super) mod rules;

pub(super) const PATH: &str = "/share/replicas";
pub(super) const COPIES_PATH: &str = "/share/replicas/copies";

/// How many files each list shows. With the next limit, the page stays near 100 kB.
const FILES_SHOWN: usize = 20;

/// How many agencies are named for one file, and how many copies are on one page.
const AGENCIES_SHOWN: usize = 20;
const COPIES_SHOWN: usize = 50;

/// Shows the overview.
pub(super) async fn page(State(app): State<App>, signed: SignedIn) -> Response {
    let (services, outcome) = (app.clone(), rules::Outcome::of(&app, &signed));
    let make = move |sheet: &FormPage<'_>| {
        let mut reporter = services.replica_reporter(sheet.language())?;
        let (overview, short) =
            (reporter.overview(now())?, reporter.worst_shortfalls(FILES_SHOWN)?);
        let request = PageRequest { after: None, limit: FILES_SHOWN };
        let filter = RemovalFilter { dataset: None, is_unconfirmed: true };
        // Unconfirmed removals are listed even if newer, confirmed ones would fill the list.
        let unconfirmed = reporter.removals(filter, &request)?.removals;
        let mut removed = reporter.removals(RemovalFilter::default(), &request)?;
        removed.removals.retain(|it| unconfirmed.iter().all(|other| other.edition != it.edition));
        removed.removals = unconfirmed.into_iter().chain(removed.removals).collect();
        let main = html! {
            h1 { (sheet.text(say::NAME)) }
            (outcome.notice(sheet))
            (own_files(sheet, &overview, &short))
            (removals(sheet, &removed))
            (held(sheet, &overview))
            (rules::section(sheet, &overview, &outcome))
        };
        Ok(sheet.around(sheet.text(say::NAME), PATH, &main))
    };
    Box::pin(signed.show(app, move |_, sheet| make(sheet))).await
}

fn bytes(language: Language, bytes: u64) -> String {
    size(language, &bytes.to_string()).unwrap_or_else(|| "0 B".to_owned())
}

fn figure(sheet: &FormPage<'_>, name: Words, value: u64) -> Markup {
    html! { div { dt { (sheet.text(name)) } dd { (sheet.language().number(value)) } } }
}

fn dataset_link(sheet: &FormPage<'_>, dataset: EntityId, title: &str) -> Markup {
    html! {
        a href=(sheet.path(&format!("/dataset/{dataset}"))) {
            @if title.is_empty() { (dataset.short()) } @else { (title) }
        }
    }
}

/// States how many items a list omits, and names the command that lists them all.
fn the_rest(sheet: &FormPage<'_>, (shown, total): (usize, u64), command: &str) -> Markup {
    let left_out = total.saturating_sub(u64::try_from(shown).unwrap_or(u64::MAX));
    html! {
        @if left_out > 0 {
            p {
                (sheet.language().number(left_out)) " " (sheet.text(say::MORE)) ". "
                (sheet.text(say::THE_REST))
            }
            (technical::folded(sheet.language(), &html! { p { code { (command) } } }))
        }
    }
}

fn own_files(sheet: &FormPage<'_>, overview: &ReplicaOverview, short: &ShortfallList) -> Markup {
    let own = &overview.own;
    let reasons = Shortfall::ALL.into_iter().filter(|it| own.shortfalls.contains_key(it.word()));
    html! {
        section #ours {
            h2 { (sheet.text(say::OURS)) }
            @if own.files == 0 { p { (sheet.text(say::NO_FILES)) } } @else {
                dl.counts {
                    (figure(sheet, say::EDITIONS, own.files))
                    (figure(sheet, say::TARGET, overview.target))
                    (figure(sheet, say::BELOW, own.below_target))
                    (figure(sheet, say::WITHOUT, own.without_replica))
                }
                @if own.below_target == 0 { p.done { "✓ " (sheet.text(say::ALL_KEPT)) } }
            }
            @for reason in reasons { (advice(sheet, reason)) }
            @if !short.files.is_empty() {
                ul.own { @for file in &short.files { li { (shortfall(sheet, file)) } } }
            }
            (the_rest(sheet, (short.files.len(), short.total), "dela replicas shortfalls"))
        }
    }
}

/// Suggests how the publisher can resolve a shortfall, and folds the commands and settings.
fn advice(sheet: &FormPage<'_>, shortfall: Shortfall) -> Markup {
    let Some(remedy) = remedy(shortfall).map(|remedy| sheet.text(remedy)) else { return html! {} };
    let plain = match shortfall {
        Shortfall::TooFewOffers => say::ASK_TO_KEEP,
        Shortfall::NoRoom => say::ASK_FOR_SPACE,
        Shortfall::Unreachable => say::CONTACT_UNREACHABLE,
        _ => return technical::with_code(remedy),
    };
    html! {
        p { (sheet.text(plain)) }
        (technical::folded(sheet.language(), &technical::with_code(remedy)))
    }
}

fn shortfall(sheet: &FormPage<'_>, file: &FileReplicas) -> Markup {
    html! {
        div {
            strong { (file.name) } " · " (dataset_link(sheet, file.dataset, &file.title))
            @if !file.is_newest {
                span.quiet { " · " (sheet.text(files::EARLIER)) " " (file.edition.short()) }
            }
            div { (holders::summary(sheet.language(), file)) }
            @for other in file.others.iter().take(AGENCIES_SHOWN) {
                div.quiet { (other.name) ": " (sheet.text(say::candidate_state(&other.state))) }
            }
            @if file.others.len() > AGENCIES_SHOWN {
                div.quiet { (file.others.len() - AGENCIES_SHOWN) " " (sheet.text(say::MORE)) }
            }
        }
    }
}

fn removals(sheet: &FormPage<'_>, list: &RemovalList) -> Markup {
    html! {
        section #removals tabindex="-1" {
            h2 { (sheet.text(say::REMOVALS)) }
            @if list.removals.is_empty() { p { (sheet.text(say::NO_REMOVALS)) } } @else {
                p { (sheet.text(say::REMOVALS_TEXT)) }
                ul.own { @for removed in &list.removals { li { (removal(sheet, removed)) } } }
            }
            (the_rest(sheet, (list.removals.len(), list.total), "dela replicas removals"))
        }
    }
}

const FORMER_REACHED: Words = words(
    "En federation som ni har lämnat har fått veta det. Dess medlemmar bekräftar inte.",
    "A federation that you have left has been told. Its members do not confirm.",
);
const FORMER_WAITING: Words = words(
    "En federation som ni har lämnat har inte gått att nå än, och kan fortfarande visa filen.",
    "A federation that you have left has not been reached yet, and may still show the file.",
);

fn removal(sheet: &FormPage<'_>, removal: &FileRemoval) -> Markup {
    let groups = [
        (say::UNCONFIRMED, &removal.waiting),
        (say::STILL_KEPT, &removal.kept),
        (say::CONFIRMED, &removal.confirmed),
    ];
    html! {
        div {
            strong { (removal.name) } " · " (dataset_link(sheet, removal.dataset, &removal.title))
            div.quiet {
                (sheet.text(say::REMOVED)) " " (moment(removal.removed_at)) " · "
                (removal.edition.short()) " · " (bytes(sheet.language(), removal.bytes))
            }
            @for (name, agencies) in groups.iter().filter(|(_, agencies)| !agencies.is_empty()) {
                div { (sheet.text(*name)) " (" (agencies.len()) "): " (parties(sheet, agencies)) }
            }
            @for former in &removal.former_federations {
                div { (sheet.text(if former.is_delivered { FORMER_REACHED } else { FORMER_WAITING })) }
            }
            @if removal.former_federations.is_empty() && groups.iter().all(|(_, it)| it.is_empty()) {
                div { (sheet.text(say::NOBODY_TO_ASK)) }
            }
        }
    }
}

fn parties(sheet: &FormPage<'_>, agencies: &[RemovalParty]) -> Markup {
    let names: Vec<&str> = agencies.iter().take(AGENCIES_SHOWN).map(|it| &*it.name).collect();
    html! {
        (names.join(", "))
        @if agencies.len() > names.len() {
            ", " (agencies.len() - names.len()) " " (sheet.text(say::MORE))
        }
    }
}

fn held(sheet: &FormPage<'_>, overview: &ReplicaOverview) -> Markup {
    let (language, shown) = (sheet.language(), overview.agencies.iter().take(COPIES_SHOWN));
    let agencies = u64::try_from(overview.agencies.len()).unwrap_or(u64::MAX);
    html! {
        section #theirs {
            h2 { (sheet.text(say::THEIRS)) }
            dl.counts {
                (figure(sheet, say::FILES, overview.files))
                div {
                    dt { (sheet.text(say::SPACE)) }
                    dd {
                        (bytes(language, overview.used_bytes)) " " (sheet.text(files::OF)) " "
                        (bytes(language, overview.room_bytes))
                    }
                }
                @if overview.waiting > 0 { (figure(sheet, say::TO_FETCH, overview.waiting)) }
                @if overview.leaving > 0 { (figure(sheet, say::LEAVING, overview.leaving)) }
            }
            @if overview.is_disk_full { p.warning { (sheet.text(say::DISK_FULL)) } }
            @if overview.room_bytes == 0 {
                p { (sheet.text(say::NO_ROOM)) }
                (technical::folded(language, &html! { p { code { "replicas.room_bytes" } } }))
            } @else if !overview.is_for_everyone {
                p { (sheet.text(say::ONLY_PINS)) }
            }
            @if !overview.agencies.is_empty() {
                ul.own { @for agency in shown {
                    @let id = agency.agency.to_string();
                    li {
                        div {
                            a href=(sheet.path_with(COPIES_PATH, [("agency", id.as_str())])) { (agency.name) }
                            div.quiet {
                                (sheet.text(say::FILES)) ": " (language.number(agency.files)) " · "
                                (bytes(language, agency.bytes))
                            }
                        }
                        (rules::exclude_form(sheet, say::EXCLUDE, ("agency", &id), &agency.name))
                    }
                } }
            }
            (the_rest(sheet, (COPIES_SHOWN, agencies), "dela replicas"))
        }
    }
}

/// Lists the copies that this node holds, for one agency or for all.
pub(super) async fn copies(State(app): State<App>, signed: SignedIn) -> Response {
    let (services, agency, after) = (app.clone(), signed.asked("agency"), signed.asked("after"));
    let shown = signed.show(app, move |index, sheet| {
        let id = (!agency.is_empty()).then(|| index.agency_named(&agency)).transpose()?;
        let after = (!after.is_empty()).then(|| after.parse::<Cursor>()).transpose()?;
        let request = PageRequest { after, limit: COPIES_SHOWN };
        let list = services.replica_reporter(sheet.language())?.copies(id, &request)?;
        Ok(copies_page(sheet, &list, &agency))
    });
    Box::pin(shown).await
}

fn copies_page(sheet: &FormPage<'_>, list: &ReplicaCopyList, agency: &str) -> Markup {
    let main = html! {
        p.by { a href=(sheet.path(PATH)) { (sheet.text(say::NAME)) } }
        h1 { (sheet.text(say::THEIRS)) }
        section {
            @if list.copies.is_empty() { p { (sheet.text(say::NO_COPIES)) } } @else {
                dl.counts { (figure(sheet, say::FILES, list.total)) }
                ul.own {
                    @for of_dataset in list.copies.chunk_by(|a, b| (a.agency, a.dataset) == (b.agency, b.dataset)) {
                        li { (dataset_copies(sheet, of_dataset)) }
                    }
                }
            }
            @if let Some(next) = &list.next {
                p { a rel="next" href=(sheet.path_with(COPIES_PATH, [("agency", agency), ("after", next.as_str())])) {
                    (sheet.text(say::NEXT))
                } }
            }
        }
    };
    sheet.around(sheet.text(say::THEIRS), PATH, &main)
}

fn dataset_copies(sheet: &FormPage<'_>, copies: &[ReplicaCopy]) -> Markup {
    let Some(first) = copies.first() else { return html! {} };
    html! {
        div {
            @if let Some(dataset) = first.dataset { (dataset_link(sheet, dataset, &first.title)) " · " }
            (first.agency_name)
            @for copy in copies {
                div.quiet {
                    @if !copy.name.is_empty() { (copy.name) " · " }
                    (copy.edition.short()) " · " (bytes(sheet.language(), copy.bytes))
                    @if copy.role == Role::Pinned.word() { " · " (sheet.text(say::PINNED)) }
                    @if copy.is_leaving { " · " (sheet.text(say::LEAVING)) }
                }
            }
        }
        @if let Some(dataset) = first.dataset {
            (rules::exclude_form(sheet, say::EXCLUDE_DATASET, ("dataset", &dataset.to_string()), &first.title))
        }
    }
}
