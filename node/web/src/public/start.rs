//! The home page: a search field, the agency's own data, themes, other tables and updates.
//!
//! Invariant: a visitor can verify every number on the page, and every date comes from an agency.

mod previews;

use dela_catalogue::calendar::Day;
use dela_catalogue::vocabulary;
use dela_core::query::{AgencyNews, Index, IndexError, News, SearchRequest, StartPage};
use dela_core::tables::Tables;
use dela_http::url;
use dela_protocol::api::{FacetValue, Sort};
use dela_search::{Filters, Term};
use maud::{Html, html};

use self::previews::Previews;
use super::agency::in_words;
use super::specification;
use crate::components::layout::Frame;
use crate::components::theme_icon;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, start as msg};

/// How many agencies have a row in the news, so that it fits on a screen.
const NEWS_SHOWN: usize = 6;

/// How many of the agency's own datasets are named, beside those with a preview.
const OWN_NAMED: usize = 6;

/// Returns the start page.
pub(crate) fn page(
    frame: &Frame,
    index: &Index,
    tables: &Tables,
    today: Day,
) -> Result<Html, IndexError> {
    let front = &index.front(today)?;
    let shown = front.news.agencies.iter().take(NEWS_SHOWN);
    let news_items = shown.map(|news| {
        let is_edition = index.is_new_edition(news)?;
        Ok(news_item(frame, news, is_edition, front.news.is_cut, today))
    });
    let news_items: Vec<Html> = news_items.collect::<Result<_, IndexError>>()?;

    let specifications = specification::list::featured(frame, index)?;
    let previews = Previews::find(frame, index, tables, today, front.own > 0)?;
    let combined = index.specifications()?.len() as u64;

    let main = html! {
        div.front {
            div.wide {
                h1 { (heading(frame, front)) }
                @if front.datasets == 0 {
                    p.lede { (frame.text(general::EMPTY)) ". " (frame.text(msg::COME_BACK)) }
                    (for_staff(frame))
                } @else {
                    p.lede { (frame.site().welcome().unwrap_or_else(|| frame.text(msg::LEDE))) }
                    (search_form(frame))
                    (shortcuts(frame, front))
                    (key_figures(frame, front, previews.total, combined))
                }
            }
        }
        div.wide {
            (own_data(frame, index, front, &previews)?)
            (themes(frame, &front.themes))
            (recent_tables(frame, &previews))
            (specifications)
            (news(frame, &front.news, &news_items))
        }
    };

    let teaser = (front.datasets > 0).then(|| description(frame, front));
    Ok(frame.with_preview(&teaser.unwrap_or_default(), "/").in_layout(
        &frame.site_name(),
        &html! {},
        &main,
    ))
}

/// Returns the heading. The default name of a site credits one agency, so it is adjusted if the
/// data is from others. A name that the agency chose is kept.
fn heading(frame: &Frame, front: &StartPage) -> String {
    let name = frame.site_name();
    let from = frame.text(msg::OPEN_DATA_FROM);
    let has_own_data = front.own > 0;
    let other_agencies = front.agencies.saturating_sub(u64::from(has_own_data));
    let has_default_name = frame.agency().is_some_and(|agency| name == format!("{from} {agency}"));
    if other_agencies == 0 || !has_default_name {
        return name;
    }

    let count = frame.language.number(other_agencies);
    match (has_own_data, other_agencies) {
        (true, 1) => format!("{name} {}", frame.text(msg::AND_ONE_OTHER)),
        (true, _) => {
            format!(
                "{name} {} {count} {}",
                frame.text(general::AND),
                frame.text(general::OTHER_AGENCIES)
            )
        }
        (false, 1) => frame.text(general::OPEN_DATA).to_owned(),
        (false, _) => format!("{from} {count} {}", frame.text(msg::AGENCIES)),
    }
}

/// Invites the agency's staff to publish, on a site without data.
pub(super) fn for_staff(frame: &Frame) -> Html {
    html! {
        div.for-staff {
            p { (frame.text(msg::FOR_STAFF)) }
            p { a.button href=(frame.path("/share")) { (frame.text(msg::GET_STARTED)) } }
        }
    }
}

/// Shows the totals that are not zero, each as a link to the list that it counts.
fn key_figures(frame: &Frame, front: &StartPage, tables: u64, combined: u64) -> Html {
    // A figure that would add nothing is set to zero, which hides it.
    let agencies = if front.agencies > 1 { front.agencies } else { 0 };
    let tables = if tables == front.datasets { 0 } else { tables };
    let figures = [
        (front.datasets, msg::DATASET, msg::DATASETS, "/search?kind=dataset"),
        (agencies, msg::AGENCIES_PUBLISH, msg::AGENCIES_PUBLISH, super::organisations::PATH),
        (tables, msg::WITH_TABLE, msg::WITH_TABLES, "/search?has_table=true"),
        (combined, msg::COMBINED_TABLE, msg::COMBINED_TABLES, "/specifications"),
    ];
    html! {
        ul.totals {
            @for (count, one, many, path) in figures.into_iter().filter(|(count, ..)| *count > 0) {
                li {
                    a href=(url::in_language(path, frame.language.tag())) {
                        strong { (frame.language.number(count)) } " "
                        span { (frame.text(if count == 1 { one } else { many })) }
                    }
                }
            }
        }
    }
}

/// Shows the newest datasets of the site's own agency.
fn own_data(
    frame: &Frame,
    index: &Index,
    front: &StartPage,
    previews: &Previews,
) -> Result<Html, IndexError> {
    if front.own == 0 {
        return Ok(html! {});
    }

    let agency = front.agency.to_string();
    let newest = index.search(&SearchRequest {
        filters: Filters::default().with(Term::Agency, [agency.clone()]),
        sort: Sort::Modified,
        limit: OWN_NAMED + previews.own.len(),
        ..SearchRequest::default()
    })?;
    let mut without_preview = newest.datasets;
    without_preview.retain(|dataset| previews.own.iter().all(|(id, _)| *id != dataset.id));
    without_preview.truncate(OWN_NAMED);

    Ok(html! {
        section #own {
            h2 { (frame.text(msg::OWN_DATA)) }
            @if !previews.own.is_empty() { ul.previews { @for (_, card) in &previews.own { li { (card) } } } }
            @if !without_preview.is_empty() {
                ul.named { @for dataset in &without_preview { li { (frame.dataset_link(dataset.id, &dataset.title)) } } }
            }
            @if newest.total > (without_preview.len() + previews.own.len()) as u64 {
                p { a href=(agency_search_url(frame, &agency)) { (frame.text(msg::ALL_OWN)) " (" (frame.language.number(newest.total)) ")" } }
            }
        }
    })
}

fn recent_tables(frame: &Frame, previews: &Previews) -> Html {
    let all = url::in_language("/search?has_table=true&sort=modified", frame.language.tag());
    html! {
        @if !previews.cards.is_empty() {
            section #tables {
                h2 { (frame.text(if previews.own.is_empty() { msg::RECENT_TABLES } else { msg::OTHER_TABLES })) }
                ul.previews { @for card in &previews.cards { li { (card) } } }
                p { a href=(all) { (frame.text(msg::ALL_TABLES)) } }
            }
        }
    }
}

/// Returns the page's description for search engines and link previews.
fn description(frame: &Frame, front: &StartPage) -> String {
    let text = |words| frame.text(words);
    let name = text(if front.datasets == 1 { msg::DATASET } else { msg::DATASETS });
    let datasets = frame.language.number(front.datasets);
    let from = match front.agencies {
        0 | 1 => String::new(),
        many => {
            let from = text(general::FROM);
            let agencies = text(msg::AGENCIES);
            format!(" {from} {} {agencies}", frame.language.number(many))
        }
    };
    let lead = text(if front.datasets == 1 { msg::THERE_IS } else { msg::SEARCH_AMONG });
    format!("{lead} {datasets} {name}{from}, {}.", text(msg::AT_SOURCE))
}

fn search_form(frame: &Frame) -> Html {
    html! {
        form.search role="search" action="/search" method="get" {
            input type="hidden" name="lang" value=(frame.language.tag());
            label.hidden for="q" { (frame.text(general::SEARCH_LABEL)) }
            input #q type="search" name="q" autocomplete="off" placeholder=(frame.text(msg::PLACEHOLDER));
            button type="submit" { (frame.text(general::SEARCH_BUTTON)) }
        }
    }
}

/// Links to all datasets, and to those of the site's own agency.
fn shortcuts(frame: &Frame, front: &StartPage) -> Html {
    let has_own_and_others = front.own > 0 && front.agencies > 1;
    html! {
        p.shortcuts {
            a href=(frame.path("/search")) { (frame.text(msg::EVERYTHING)) }
            @if has_own_and_others && let Some(name) = frame.agency() {
                a href=(agency_search_url(frame, &front.agency.to_string())) {
                    (frame.text(msg::ONLY_OWN)) " " (name)
                }
            }
        }
    }
}

fn agency_search_url(frame: &Frame, id: &str) -> String {
    frame.url("/search", [("sort", "modified"), ("agency", id)])
}

fn themes(frame: &Frame, themes: &[FacetValue]) -> Html {
    let label = |theme: &FacetValue| {
        let concept = vocabulary::theme(&theme.value);
        concept.map_or("", |concept| concept.label(frame.language.tag()))
    };
    // Alphabetical order keeps the list stable as the counts change.
    let mut themes: Vec<(&str, &FacetValue)> =
        themes.iter().map(|theme| (label(theme), theme)).collect();
    themes.sort_by_key(|(label, _)| *label);
    html! {
        @if !themes.is_empty() {
            section {
                h2 { (frame.text(general::THEMES)) }
                ul.themes {
                    @for (label, theme) in themes {
                        li {
                            a href=(frame.url("/search", [("theme", &*theme.value)])) {
                                (theme_icon::picture(&theme.value))
                                span { (label) }
                                span.number { (frame.language.number(theme.count)) }
                            }
                        }
                    }
                }
            }
        }
    }
}

fn news(frame: &Frame, news: &News, rows: &[Html]) -> Html {
    html! {
        @if !news.agencies.is_empty() {
            section.news {
                h2 { (frame.text(if news.is_fresh { msg::NEWS } else { msg::LATEST })) }
                ul.plain { @for row in rows { li { (row) } } }
                p.quiet {
                    (frame.text(msg::NEWS_NOTE)) " "
                    a href=(frame.url("/search", [("sort", "modified")])) {
                        (frame.text(msg::ALL_NEWS))
                    }
                }
            }
        }
    }
}

/// Shows an agency's latest change. With `is_cut`, the number of its other changes is a lower
/// bound.
fn news_item(frame: &Frame, news: &AgencyNews, is_edition: bool, is_cut: bool, today: Day) -> Html {
    let others = news.datasets - 1;
    html! {
        time datetime=(news.on) { (in_words(frame.language, news.on, today)) }
        div {
            strong { (news.name) } " "
            (frame.text(if is_edition { msg::NEW_EDITION } else { msg::CHANGED })) " "
            (frame.dataset_link(news.latest, &news.title))
            @if others > 0 {
                " " (frame.text(if is_edition { msg::AND_CHANGED } else { general::AND })) " "
                a href=(agency_search_url(frame, &news.agency.to_string())) {
                    @if is_cut { (frame.text(general::AT_LEAST)) " " }
                    (frame.language.number(others)) " " (frame.text(msg::OTHER))
                }
            }
        }
    }
}
