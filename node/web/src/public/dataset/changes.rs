//! Shows the difference between two editions of a table, in a preview and on a page of its own.
//!
//! Invariant: if rows or columns of the difference are not listed, the page states how many are.

use dela_http::tables::Compared;
use dela_http::url;
use dela_protocol::api::DatasetView;
use dela_protocol::edition::Edition;
use dela_protocol::id::FileId;
use dela_tables::diff::{Counts, Difference, RowChange};
use maud::{Html, html};

use crate::components::data_table::{Cell, Column, DataTable, Flow};
use crate::components::layout::Frame;
use crate::components::time;
use crate::i18n::{general, reading as msg};
use crate::public::table::{number, truncate};

/// How many columns are listed. Those that identify a row or have changed are chosen first.
const COLUMNS_SHOWN: usize = 12;

/// How many rows the page lists, so that it stays below 100 kB for ordinary tables.
const ROWS_SHOWN: usize = 100;

/// How many column names are listed in a sentence.
const NAMES_SHOWN: usize = 20;

/// Returns the address of the page that compares an edition with the one before it.
pub(super) fn address(frame: &Frame, view: &DatasetView, name: &str, edition: FileId) -> String {
    let hash = edition.to_string();
    let path = format!("/dataset/{}/changes", view.summary.id);
    frame.url(&path, [("_file", name), ("_edition", hash.as_str())])
}

/// Returns the page.
pub(crate) fn page(frame: &Frame, view: &DatasetView, compared: &Compared) -> Html {
    let Compared { name, old, new, difference, notices } = compared;
    let (title, lang) = frame.title(&view.summary.title);
    let heading = format!("{} {name}", frame.text(msg::CHANGES));
    let dataset = format!("/dataset/{}", view.summary.id);
    let download = |edition: &Edition| {
        format!("{dataset}/file/{}?edition={}", url::segment(name), edition.file)
    };

    let main = html! {
        div.wide.sheet {
            p.by { a href=(frame.path(&dataset)) lang=[lang] { (title) } }
            h1 { (heading) }
            p {
                (frame.text(msg::NEW_EDITION)) " " (time::day(new.issued_at)) " "
                (frame.text(msg::OLD_EDITION)) " " (time::day(old.issued_at)) ": "
                strong { (counts(frame, difference.counts)) } "."
            }
            (super::reading::warnings(frame, notices))
            (caveats(frame, difference))
            (rows(frame, difference, ROWS_SHOWN))
            p.buttons {
                a.button.second href=(download(new)) { (frame.text(msg::DOWNLOAD_NEW)) }
                a.button.second href=(download(old)) { (frame.text(msg::DOWNLOAD_OLD)) }
            }
        }
    };
    frame.in_layout(&format!("{heading} – {title}"), &html! {}, &main)
}

/// Returns the numbers of rows that differ, such as "1 row changed, 2 rows added".
pub(crate) fn counts(frame: &Frame, counts: Counts) -> String {
    let kinds = [
        (counts.changed, [msg::ONE_CHANGED, msg::CHANGED]),
        (counts.added, [msg::ONE_ADDED, msg::ADDED]),
        (counts.removed, [msg::ONE_REMOVED, msg::REMOVED]),
    ];
    let parts = kinds.into_iter().filter(|(count, _)| *count > 0);
    let parts: Vec<_> = parts.map(|(count, noun)| frame.counted(count as u64, noun)).collect();
    if parts.is_empty() { frame.text(msg::NO_CHANGES).to_owned() } else { parts.join(", ") }
}

/// States the limits of the counts: added and removed columns, and rows that were not read.
pub(crate) fn caveats(frame: &Frame, difference: &Difference) -> Html {
    let columns = [
        (general::NEW_COLUMNS, &difference.columns_added),
        (msg::COLUMNS_REMOVED, &difference.columns_removed),
    ];
    html! {
        @if difference.is_partial { p.warning role="note" { (frame.text(msg::PARTIAL)) } }
        @for (label, columns) in columns {
            @if !columns.is_empty() { p { (frame.text(label)) " " (column_names(columns)) } }
        }
    }
}

fn column_names(columns: &[String]) -> String {
    let mut names: Vec<String> =
        columns.iter().take(NAMES_SHOWN).map(|name| truncate(name)).collect();
    if columns.len() > NAMES_SHOWN {
        names.push(format!("… ({})", columns.len()));
    }
    names.join(", ")
}

/// Lists at most `limit` of the rows that differ.
pub(crate) fn rows(frame: &Frame, difference: &Difference, limit: usize) -> Html {
    let listed = rows_to_list(&difference.rows, limit);
    let columns = columns_shown(difference, &listed);
    let names_shown = columns.iter().map(|(_, name)| truncate(name));
    let headings = [frame.text(msg::CHANGE).to_owned()].into_iter().chain(names_shown);
    let table = DataTable::new(
        frame.text(msg::CHANGED_ROWS),
        headings.map(|name| Column::new(name, Flow::Text)).collect(),
        listed.iter().map(|change| change_cells(frame, change, &columns)).collect(),
    );

    let counts = difference.counts;
    let count_if_partial = |label, shown: usize, total: usize| {
        let label = frame.text(label);
        let of = frame.text(general::OF);
        html! { @if shown < total { " " (label) " " (shown) " " (of) " " (number(frame, total)) "." } }
    };

    html! {
        @if !listed.is_empty() && !columns.is_empty() {
            (table.show())
            p.quiet.rests {
                @if !difference.key.is_empty() {
                    (frame.text(msg::MATCHED_BY)) " " (column_names(&difference.key)) "."
                } @else if counts.added > 0 && counts.removed > 0 {
                    (frame.text(msg::MATCHED_WHOLE))
                }
                (count_if_partial(msg::ROWS_LISTED, listed.len(), counts.changed + counts.added + counts.removed))
                (count_if_partial(msg::COLUMNS_LISTED, columns.len(), difference.columns.len()))
            }
        }
    }
}

/// Chooses rows to list. If not all fit, changed, added and removed rows get equal room.
fn rows_to_list(changes: &[RowChange], limit: usize) -> Vec<&RowChange> {
    let kind = |change: &RowChange| (change.old_row.is_some(), change.new_row.is_some());
    let groups: Vec<&[RowChange]> = changes.chunk_by(|one, next| kind(one) == kind(next)).collect();
    let rows_per_kind = if changes.len() <= limit { limit } else { limit / groups.len().max(1) };
    groups.into_iter().flat_map(|group| group.iter().take(rows_per_kind)).collect()
}

/// Returns the positions and names of the columns to list.
fn columns_shown<'a>(difference: &'a Difference, listed: &[&RowChange]) -> Vec<(usize, &'a str)> {
    let mut columns: Vec<_> = difference.columns.iter().map(String::as_str).enumerate().collect();
    columns.sort_by_cached_key(|(place, name)| {
        let is_key = difference.key.iter().any(|key| key == name);
        let has_changed = listed.iter().any(|change| changed_cell(change, *place).is_some());
        // False sorts first, so the keys lead and the changed columns follow.
        (!is_key, !has_changed)
    });
    columns.truncate(COLUMNS_SHOWN);
    // The chosen columns return to the order of the table.
    columns.sort_unstable();
    columns
}

/// Returns the old and the new value of a cell, if it has both and they differ.
fn changed_cell(change: &RowChange, place: usize) -> Option<(&String, &String)> {
    change.old.get(place).zip(change.new.get(place)).filter(|(old, new)| old != new)
}

fn change_cells(frame: &Frame, change: &RowChange, columns: &[(usize, &str)]) -> Vec<Cell> {
    let (label, values) = match (change.old_row, change.new_row) {
        (Some(_), Some(_)) => (general::CHANGED, &change.new),
        (None, _) => (msg::IS_ADDED, &change.new),
        (Some(_), None) => (msg::IS_REMOVED, &change.old),
    };
    let display_text = |value: &str| {
        if value.is_empty() { frame.text(msg::EMPTY).to_owned() } else { truncate(value) }
    };
    let cell = |place: usize| {
        let Some((old, new)) = changed_cell(change, place) else {
            return Cell::new(values.get(place).map_or_default(|value| truncate(value)));
        };
        let old = display_text(old);
        let new = display_text(new);
        let content = html! {
            span.hidden { (frame.text(msg::BEFORE)) " " } del { (old) }
            span aria-hidden="true" { " → " }
            span.hidden { ", " (frame.text(msg::NOW)) " " } ins { (new) }
        };
        Cell::new(content)
    };
    let heading = Cell::new(frame.text(label)).heading();
    [heading].into_iter().chain(columns.iter().map(|(place, _)| cell(*place))).collect()
}
