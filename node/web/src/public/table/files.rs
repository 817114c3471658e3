//! The links between a multi-file table and its files, and between files that are alike.
//!
//! Invariant: a page that shows one of several such files says so, even if its URL names the file.

use dela_core::basis::period_names;
use dela_core::query::file_groups::{FileGroups, MultiFileTable};
use dela_core::tables::Origin;
use dela_http::request::table::EDITION;
use dela_tables::Warning;
use maud::{Html, html};

use super::sheet::TableView;
use crate::components::layout::Frame;
use crate::i18n::multi_file as msg;

/// How many like files are named. The dataset's page lists all.
const NAMED_MAX: usize = 3;

/// How many of a table's latest files have a link. The dataset's page has all.
const LINKED_MAX: usize = 64;

/// Shows which files the rows of a table page are from, and leads to the others.
pub(crate) fn switch(frame: &Frame, groups: &FileGroups<'_>, sheet: &TableView) -> Html {
    match sheet.table.origin() {
        Origin::Edition(shared, _) => {
            about_others(frame, groups, &shared.name, |name| other_table(frame, sheet, name))
        }
        Origin::MultiFile(merged) => html! {
            details #parts {
                summary { (count(frame, merged.description())) " " (frame.text(msg::CHOOSE_FILE)) }
                @let files = &merged.description().files;
                @let earlier = files.len().saturating_sub(LINKED_MAX);
                @if earlier > 0 {
                    @let dataset = frame.path(&format!("/dataset/{}", merged.description().named.dataset));
                    p { a href={ (dataset) "#files" } { (frame.text(msg::EARLIER_FILES)) " (" (earlier) ")" } }
                }
                ul { @for name in &files[earlier..] {
                    li { a href=(frame.url(sheet.path(), [("_file", name.as_str())])) { (name) } }
                } }
            }
        },
        Origin::Combined(_) | Origin::Sql(_) => html! {},
    }
}

/// Returns the URL of the same query on another table. A whole table has all the columns of its parts.
pub(crate) fn other_table(frame: &Frame, sheet: &TableView, name: &str) -> String {
    let mut pairs = vec![("_file", name)];
    for pair in sheet.non_empty_pairs().chain(sheet.chart.pairs()) {
        if ![EDITION, "_after"].contains(&pair.0) {
            pairs.push(pair);
        }
    }
    frame.url(sheet.path(), pairs)
}

/// Removes the warning about other files, since [`switch`] has the same with links to them.
pub(crate) fn drop_repeated_notice(sheet: &TableView, warnings: &mut Vec<Warning>) {
    if let Origin::Edition(shared, _) = sheet.table.origin()
        && sheet.name() == shared.name
    {
        warnings.retain(|warning| Some(warning) != sheet.table.notices().files.as_ref());
    }
}

/// States how many files a table has, and which periods they cover.
pub(crate) fn count(frame: &Frame, table: &MultiFileTable) -> String {
    let files = frame.counted(table.files.len() as u64, msg::FILES);
    let text = format!("{} {files}.", frame.text(msg::ONE_TABLE));
    match table.calendar.as_ref().filter(|calendar| calendar.undated.is_empty()) {
        Some(calendar) => {
            format!(
                "{text} {} {}.",
                frame.text(msg::PERIODS),
                period_names(&calendar.covered_days())
            )
        }
        None => text,
    }
}

/// Says that a file is only one of several, if it is. `table_url` returns the URL for a table's
/// name.
pub(crate) fn about_others(
    frame: &Frame,
    groups: &FileGroups<'_>,
    name: &str,
    table_url: impl Fn(&str) -> String,
) -> Html {
    if let Some(table) = groups.larger_table(name) {
        return html! { p.warning role="note" {
            (frame.text(msg::ONLY)) " " (name) ". "
            a href=(table_url(&table.address)) {
                (frame.text(msg::WHOLE_TABLE)) " (" (frame.counted(table.files.len() as u64, msg::FILES)) ")"
            }
        } };
    }
    let similar_files = groups.like(&[name]);
    if similar_files.is_empty() {
        return html! {};
    }

    let undecided = groups.undecided();
    let is_undecided = similar_files.iter().chain([&name]).any(|file| undecided.contains(file));
    html! { p.warning[is_undecided].quiet[!is_undecided] role="note" {
        (frame.text(msg::ONLY)) " " (name) ". " (frame.text(msg::LEFT_OUT)) " "
        (similar_files[..similar_files.len().min(NAMED_MAX)].join(", "))
        @if similar_files.len() > NAMED_MAX { " … (" (frame.counted(similar_files.len() as u64, msg::FILES)) ")" }
        ". "
        @if is_undecided && let Some(together) = groups.together(name) {
            a href=(table_url(&together.name)) rel="nofollow" { (frame.text(msg::TOGETHER)) }
        }
    } }
}
