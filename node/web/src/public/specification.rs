//! The pages of a specification: its combined table, a comparison, its coverage and its columns.
//!
//! Invariant: every page that shows rows or figures of a partial table states that it is partial,
//! above them.

pub(crate) mod about;
pub(crate) mod comparison;
pub(crate) mod coverage;
pub(crate) mod list;
pub(crate) mod participant;
pub(crate) mod related;

use std::collections::BTreeSet;

use dela_catalogue::language::Words;
use dela_core::combined::{Absence, CombinedTable};
use dela_core::query::specifications::Specification;
use dela_tables::specification::columns;
pub(crate) use list::hits;
use maud::{Html, html};

use super::dataset::files::rows;
use super::dataset::{beginning, reading};
use super::table::combined::is_municipal;
use super::table::sheet::TableView;
use super::table::{self, Contents, number, truncate};
use crate::components::layout::Frame;
use crate::i18n::{general, specification as msg};

/// The most publishers that a sentence names.
const NAMED_MAX: usize = 5;

/// The most bytes of the description below the table. The page of columns has all of it.
const DESCRIPTION_BYTES_MAX: usize = 300;

/// One of the pages of a specification.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tab {
    Rows,
    Comparison,
    Coverage,
    Columns,
}

impl Tab {
    const ALL: [Self; 4] = [Self::Rows, Self::Comparison, Self::Coverage, Self::Columns];

    /// Returns its path for a specification.
    pub(crate) fn path(self, specification: &Specification) -> String {
        let end = match self {
            Self::Rows => "",
            Self::Comparison => "/compare",
            Self::Coverage => "/coverage",
            Self::Columns => "/columns",
        };
        format!("/specification/{}{end}", specification.id)
    }

    const fn name(self) -> Words {
        match self {
            Self::Rows => msg::ROWS,
            Self::Comparison => msg::COMPARE,
            Self::Coverage => msg::COVERAGE,
            Self::Columns => general::COLUMNS,
        }
    }
}

/// The parts that every page of a specification has around its own content.
struct Layout<'a> {
    specification: &'a Specification,
    tab: Tab,
    /// The text between the title and the tabs.
    lead: Html,
    /// The query whose filters the rows and the comparison share.
    sheet: Option<&'a TableView>,
}

impl Layout<'_> {
    fn link(&self, frame: &Frame, tab: Tab) -> String {
        let path = tab.path(self.specification);
        let shares_filters = matches!(tab, Tab::Rows | Tab::Comparison);
        match self.sheet {
            Some(sheet) if shares_filters => {
                sheet.link_to(&path, frame, |name, _| sheet.selects_rows(name), None)
            }
            _ => frame.path(&path),
        }
    }

    fn in_layout(&self, frame: &Frame, content: &Html) -> Html {
        let specification = self.specification;
        let title = &specification.title;
        let description = specification.description.as_deref();

        let main = html! {
            div.wide.sheet.specification {
                p.by {
                    a href=(frame.path("/specifications")) { (frame.text(msg::TITLE)) } " · "
                    (list::author(frame, specification))
                }
                h1 { (title) }
                (self.lead)
                nav.tabs aria-label=(frame.text(msg::PAGES)) {
                    @for tab in Tab::ALL {
                        a href=(self.link(frame, tab)) aria-current=[(tab == self.tab).then_some("page")] {
                            (frame.text(tab.name()))
                        }
                    }
                }
                (content)
                @if self.tab != Tab::Columns && let Some(text) = description {
                    div.measure { (beginning(text, DESCRIPTION_BYTES_MAX)) }
                }
            }
        };

        let frame =
            frame.with_preview(description.unwrap_or_default(), &self.tab.path(specification));
        frame.in_layout(&format!("{title} – {}", frame.text(self.tab.name())), &html! {}, &main)
    }
}

/// Returns the page with the rows and the map.
pub(crate) fn page(
    frame: &Frame,
    source: &CombinedTable,
    sheet: &TableView,
    contents: &Contents,
) -> Html {
    let specification = &*source.specification;
    let lead = lead(frame, source);
    let content = html! {
        @if source.table.rows() == 0 {
            (invitation(frame, specification))
        } @else {
            (table::body(frame, sheet, contents))
        }
    };
    Layout { specification, tab: Tab::Rows, lead, sheet: Some(sheet) }
        .in_layout(&contents.picture.previewed(frame, sheet), &content)
}

/// Leads from a table without rows to the instructions for joining.
fn invitation(frame: &Frame, specification: &Specification) -> Html {
    let link = frame.path(&format!("{}#join", Tab::Columns.path(specification)));
    html! { p { a.button href=(link) { (frame.text(msg::JOIN)) } } }
}

/// The publishers that a combined table does not have all rows of.
struct IncompletePublishers<'a> {
    /// Those whose shared rows are missing.
    rows_lost: BTreeSet<&'a str>,
    /// Those that share only some of their data.
    sharing_some: BTreeSet<&'a str>,
    /// Those that share none.
    sharing_none: BTreeSet<&'a str>,
}

impl<'a> IncompletePublishers<'a> {
    fn of(source: &'a CombinedTable) -> Self {
        let partial_files = source.missing.iter().filter(|file| file.reason.makes_partial());
        let rows_lost: BTreeSet<&str> =
            partial_files.map(|file| file.participant.publisher.as_str()).collect();

        let included = publishers(source);
        let with_missing_files =
            source.missing.iter().map(|file| file.participant.publisher.as_str());
        let (sharing_some, sharing_none) = with_missing_files
            .filter(|name| !rows_lost.contains(name))
            .partition(|name| included.contains(name));
        Self { rows_lost, sharing_some, sharing_none }
    }
}

/// Names the publishers whose rows are missing, and the agencies whose records are.
fn why_partial(frame: &Frame, source: &CombinedTable, lost: &BTreeSet<&str>) -> String {
    let rows = (!lost.is_empty())
        .then(|| format!("{} {}.", frame.text(msg::PARTIAL_FROM), names(frame, lost)));
    let records = source.gap_message.as_ref().map(|message| reading::message(frame, message));
    records.into_iter().chain(rows).collect::<Vec<_>>().join(" ")
}

/// Returns the warnings of [`lead`] as text, for a figure that is shown away from its page.
pub(crate) fn gaps(frame: &Frame, source: &CombinedTable) -> Vec<String> {
    let IncompletePublishers { rows_lost, sharing_some, .. } = IncompletePublishers::of(source);
    let mut warnings = Vec::new();
    if source.is_partial() {
        warnings.push(format!(
            "{} {}",
            frame.text(msg::PARTIAL),
            why_partial(frame, source, &rows_lost)
        ));
    }
    if !sharing_some.is_empty() {
        warnings.push(format!(
            "{} {}.",
            frame.text(msg::NOT_ALL_SHARED),
            names(frame, &sharing_some)
        ));
    }
    warnings
}

/// Names the participants, and states whose rows are missing.
fn lead(frame: &Frame, source: &CombinedTable) -> Html {
    let included = publishers(source);
    let IncompletePublishers { rows_lost, sharing_some, sharing_none } =
        IncompletePublishers::of(source);
    let missing_url = frame.path(&format!("{}#missing", Tab::Coverage.path(&source.specification)));

    html! {
        p.lede {
            @if included.is_empty() {
                (frame.text(msg::NO_ROWS))
            } @else {
                (rows(frame, source.table.rows() as u64)) " " (frame.text(general::FROM)) " "
                @if included.len() > 1 {
                    (number(frame, included.len())) " "
                    (frame.text(if is_municipal(source) { msg::MUNICIPALITIES } else { msg::PUBLISHERS })) ": "
                }
                (names(frame, &included)) "."
            }
            @if !sharing_none.is_empty() {
                " " a href=(missing_url) { (frame.text(msg::NO_ROWS_FROM)) " " (names(frame, &sharing_none)) } "."
            }
        }
        @if !sharing_some.is_empty() {
            p.warning.doubts role="note" {
                span aria-hidden="true" { "⚠ " } (frame.text(msg::NOT_ALL_SHARED)) " "
                (names(frame, &sharing_some)) ". " a href=(missing_url) { (frame.text(msg::SEE_WHY)) }
            }
        }
        @if source.is_partial() {
            p.warning.doubts #partial role="note" {
                strong { span aria-hidden="true" { "⚠ " } (frame.text(msg::PARTIAL)) } " "
                (why_partial(frame, source, &rows_lost))
                @if !rows_lost.is_empty() {
                    " " (frame.text(msg::PARTIAL_EFFECT)) " "
                    @if source.lacks(Absence::Pending) { (frame.text(msg::RELOAD)) " " }
                    a href=(missing_url) { (frame.text(msg::SEE_WHY)) }
                }
            }
        }
    }
}

/// Returns the names of the publishers that have a table in the combined one.
fn publishers(source: &CombinedTable) -> BTreeSet<&str> {
    source.sources.iter().map(|file| file.participant.publisher.as_str()).collect()
}

/// Names a few publishers, and counts the others.
pub(crate) fn names(frame: &Frame, publishers: &BTreeSet<&str>) -> String {
    let named_count = if publishers.len() > NAMED_MAX { 3 } else { NAMED_MAX };
    let mut parts: Vec<String> =
        publishers.iter().take(named_count).copied().map(truncate).collect();
    if publishers.len() > named_count {
        parts.push(format!(
            "{} {}",
            number(frame, publishers.len() - named_count),
            frame.text(msg::MORE)
        ));
    }
    let last = parts.pop().unwrap_or_default();
    if parts.is_empty() {
        last
    } else {
        format!("{} {} {last}", parts.join(", "), frame.text(general::AND))
    }
}

/// Joins the first `max` texts with commas, and counts the others.
fn listed<'a>(frame: &Frame, texts: impl ExactSizeIterator<Item = &'a str>, max: usize) -> String {
    let more = texts.len().saturating_sub(max);
    let shown = texts.take(max).map(truncate).collect::<Vec<_>>().join(", ");
    format!("{shown}{}", and_more(frame, more))
}

/// Returns the end of a list that leaves out `count` items.
pub(super) fn and_more(frame: &Frame, count: usize) -> String {
    if count == 0 {
        return String::new();
    }
    format!(" {} {} {}", frame.text(general::AND), number(frame, count), frame.text(msg::MORE))
}

/// Returns the URL of the rows that pass some filters.
fn rows_link(frame: &Frame, specification: &Specification, filters: &[(&str, &str)]) -> String {
    format!("{}#result", frame.url(&Tab::Rows.path(specification), filters.iter().copied()))
}

/// Returns the name of the filter that selects the rows with deviations.
fn deviating_filter() -> String {
    format!("{}__isnotnull", columns::DEVIATIONS)
}
