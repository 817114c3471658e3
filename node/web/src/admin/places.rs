//! The five places for staff, and the pages of each.

use dela_catalogue::language::{Words, words};
use maud::{Html, html};

use super::{
    AdminUi, campaigns, entrance, govern, health, held, jobs, links, notes, notices, organisations,
    replicas, setup, specifications, suggestions, tokens, trash,
};
use crate::i18n::{self, admin, general};

pub(super) const TO_DO: Words = words("Att göra", "To do");
pub(super) const FETCHING: Words = words("Hämta automatiskt", "Automatic fetching");
const SETTINGS: Words = words("Inställningar", "Settings");
const PAGES: Words = words("Sidor här", "Pages in this section");

/// A page's path and name.
type Page = (&'static str, Words);

const PLACES: [(Words, &[Page]); 5] = [
    (TO_DO, &[("/share", general::OVERVIEW), (notes::PATH, i18n::notes::moderation::NAME)]),
    (
        admin::OWN,
        &[
            ("/share/datasets", general::DATASETS),
            (entrance::PATH, general::NEW_DATASET),
            ("/share/import", admin::IMPORT),
            (trash::PATH, trash::NAME),
        ],
    ),
    (
        FETCHING,
        &[
            (jobs::PATH, i18n::jobs::NAME),
            ("/share/sources", admin::SOURCES),
            (organisations::PATH, i18n::listings::NAME),
            (links::PATH, i18n::links::LINKS),
        ],
    ),
    (
        general::NETWORK,
        &[
            (govern::PATH, i18n::federation::MEMBERSHIP),
            (specifications::PATH, i18n::own_specifications::NAME),
            (campaigns::PATH, i18n::network::CAMPAIGNS),
            (notices::PATH, notices::NAME),
        ],
    ),
    (
        SETTINGS,
        &[
            (setup::PATH, i18n::setup::TITLE),
            (tokens::PATH, tokens::NAME),
            (health::PATH, health::NAME),
            (replicas::PATH, general::COPIES_OF_FILES),
        ],
    ),
];

fn is_among(pages: &[Page], here: &str) -> bool {
    // These continue the to-do list.
    let here = if [held::PATH, suggestions::PATH].contains(&here) { "/share" } else { here };
    pages.iter().any(|(path, _)| *path == here)
}

/// Links to the first page of each place that the user may open.
pub(super) fn menu(ui: &AdminUi<'_>, here: &str) -> Html {
    html! {
        nav aria-label=(ui.text(admin::MENU)) {
            @for (name, pages) in PLACES {
                @if let Some((path, _)) = pages.iter().find(|(path, _)| ui.may_open(path)) {
                    a href=(ui.path(path)) aria-current=[is_among(pages, here).then_some("true")] { (ui.text(name)) }
                }
            }
        }
    }
}

/// Links to the pages of the current place.
pub(super) fn pages(ui: &AdminUi<'_>, here: &str) -> Html {
    html! {
        @if let Some((_, pages)) = PLACES.iter().find(|(_, pages)| is_among(pages, here)) {
            nav.options.within aria-label=(ui.text(PAGES)) {
                @for (path, name) in pages.iter().filter(|(path, _)| ui.may_open(path)) {
                    a href=(ui.path(path)) aria-current=[(*path == here).then_some("true")] { (ui.text(*name)) }
                }
            }
        }
    }
}
