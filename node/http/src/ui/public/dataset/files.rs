//! The shared files on a dataset page, with the first rows of their tables.
//!
//! Everything shown comes from records that the agency signed, so no request to another node is
//! needed.

use dela_catalogue::language::Words;
use dela_catalogue::links::Link;
use dela_protocol::api::DatasetView;
use dela_protocol::edition::{ColumnOutline, DataFile, Edition, TableOutline};
use dela_protocol::id::FileId;
use dela_protocol::limits::FILES_PER_DATASET_MAX;
use dela_tables::Table;
use maud::{Markup, html};

use super::code_samples::examples;
use super::distributions::size;
use super::origin::{Origins, lacking, own_name};
use super::{date, url};
use crate::ui::components::layout::Frame;
use crate::ui::components::visualisation;
use crate::ui::i18n::files as say;
use crate::ui::i18n::language::Localised as _;
use crate::ui::i18n::links::{FROM, READ};

/// How many tables are shown with their rows: the page stays below 100 kB.
const TABLES_SHOWN: usize = 3;

/// How many columns of a table are shown; its own page has more.
const COLUMNS_SHOWN: usize = 12;

/// How many rows are shown: what an honest node signs. Others may have signed more.
const ROWS_SHOWN: usize = 10;

/// How many tables and columns of one file are listed.
const LISTED: usize = 40;

/// Returns the address of a file, which stays when its bytes change.
pub(crate) fn address(view: &DatasetView, file: &DataFile) -> String {
    format!("/dataset/{}/file/{}", view.summary.id, url::segment(&file.name))
}

/// Returns the address of the page of a table.
pub(crate) fn table_page(frame: &Frame, view: &DatasetView, name: &str, table: usize) -> String {
    let number = table.to_string();
    let mut pairs = vec![("lang", frame.language.tag()), ("_file", name)];
    if table > 0 {
        pairs.push(("_table", &number));
    }
    url::with_query(&format!("/dataset/{}/table", view.summary.id), pairs)
}

/// Returns the file with the first table.
pub(crate) fn first_table(view: &DatasetView) -> Option<FileId> {
    let mut editions = view.files.iter().filter_map(DataFile::newest);
    editions.find(|edition| !edition.tables.is_empty()).map(|edition| edition.file)
}

/// Shows the files of a dataset; the first table with a picture, if it is at hand.
pub(super) fn files(frame: &Frame, view: &DatasetView, table: Option<&Table>) -> Markup {
    let mut tables_left = TABLES_SHOWN;
    let pictured = first_table(view);
    let origins = Origins::of(view);
    html! {
        @if !view.files.is_empty() {
            section.files aria-labelledby="files" {
                h2 #files { (frame.text(say::IN_SHORT)) }
                @for file in view.files.iter().take(FILES_PER_DATASET_MAX) {
                    @if let Some(edition) = file.newest() {
                        @let table = table.filter(|_| pictured == Some(edition.file));
                        (shared(frame, view, (file, edition), (origins.of_file(&file.name), table), &mut tables_left))
                    }
                }
            }
        }
    }
}

fn shared(
    frame: &Frame,
    view: &DatasetView,
    (file, edition): (&DataFile, &Edition),
    (origin, table): (Option<&Link<'_>>, Option<&Table>),
    tables_left: &mut usize,
) -> Markup {
    let shown = if *tables_left > 0 { edition.tables.first() } else { None };
    *tables_left -= usize::from(shown.is_some());
    let address = address(view, file);
    html! {
        article.file {
            h3 { (origin.map_or(&*file.name, |_| own_name(file))) }
            p.tags {
                @if let Some(table) = edition.tables.first() {
                    span.tag { (rows(frame, table.rows)) }
                }
                @if let Some(size) = size(frame.language, &edition.bytes.to_string()) { span.quiet { (size) } }
                span.quiet {
                    (frame.text(if origin.is_some() { READ } else { say::SHARED })) " "
                    (date(&edition.issued_at.to_string()))
                    @if let Some(origin) = origin { " " (frame.text(FROM)) " " (url::address(&origin.address)) }
                }
            }
            @if let Some(picture) = table.and_then(|table| visualisation::small(frame, table)) { (picture) }
            @if let Some((origin, table)) = origin.zip(shown) { (lacking(frame, origin, table)) }
            @if let Some(table) = shown { (preview(frame, file, table)) }
            div.buttons {
                @if !edition.tables.is_empty() {
                    a.button href=(table_page(frame, view, &file.name, 0)) {
                        (frame.text(say::SHOW_ALL)) span.hidden { ": " (file.name) }
                    }
                }
                a.button.second[!edition.tables.is_empty()] href=(address) download=(file.name) {
                    (frame.text(say::DOWNLOAD)) span.hidden { ": " (file.name) }
                }
            }
            @if edition.tables.len() > 1 {
                details {
                    summary { (frame.text(say::SHEETS)) " (" (edition.tables.len()) ")" }
                    ul {
                        @for (number, table) in edition.tables.iter().take(LISTED).enumerate() {
                            li {
                                a href=(table_page(frame, view, &file.name, number)) {
                                    @if table.title.is_empty() { (number + 1) } @else { (table.title) }
                                }
                                " – " (rows(frame, table.rows))
                            }
                        }
                    }
                }
            }
            @if let Some(table) = shown { (meanings(frame, &table.columns)) }
            (for_programs(frame, view, file, edition))
            (proof(frame, view, file, edition))
        }
    }
}

/// Says how many rows there are.
pub(crate) fn rows(frame: &Frame, count: u64) -> String {
    let word = if count == 1 { say::ROW } else { say::ROWS };
    format!("{} {}", frame.language.number(count), frame.text(word))
}

/// Shows the first rows of a table, without outlines: those are for a map.
pub(crate) fn preview(frame: &Frame, file: &DataFile, table: &TableOutline) -> Markup {
    let is_alone = table.columns.len() == 1;
    let columns = table.columns.iter().enumerate();
    let columns = columns.filter(|(_, column)| column.kind != "geometry" || is_alone);
    let columns: Vec<(usize, &ColumnOutline)> = columns.take(COLUMNS_SHOWN).collect();
    html! {
        div.rows role="region" tabindex="0" aria-label=(format!("{} {}", frame.text(say::FIRST_ROWS), file.name)) {
            table {
                @if !table.title.is_empty() { caption { (table.title) } }
                thead {
                    tr {
                        @for (_, column) in &columns {
                            th class=[alignment(&column.kind)] scope="col" {
                                (column.name)
                                @if !column.unit.is_empty() { " " span.quiet { "(" (column.unit) ")" } }
                            }
                        }
                    }
                }
                tbody {
                    @for row in table.first_rows.iter().take(ROWS_SHOWN) {
                        tr {
                            @for (place, column) in &columns {
                                td class=[alignment(&column.kind)] { @if let Some(value) = row.get(*place) { (value) } }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Returns how the cells of a column stand: amounts to the right, and what is short on one
/// line.
pub(crate) fn alignment(kind: &str) -> Option<&'static str> {
    match kind {
        "number" => Some("amount"),
        "date" | "code" | "boolean" => Some("brief"),
        _ => None,
    }
}

/// Returns what the values of a column are, for people.
pub(crate) fn kind(name: &str) -> Words {
    match name {
        "number" => say::NUMBER,
        "date" => say::DATE,
        "boolean" => say::BOOLEAN,
        "code" => say::CODE,
        "geometry" => say::GEOMETRY,
        _ => say::TEXT,
    }
}

/// Explains the columns that the file explains.
fn meanings(frame: &Frame, columns: &[ColumnOutline]) -> Markup {
    let explained: Vec<_> =
        columns.iter().filter(|one| !one.description.is_empty()).take(LISTED).collect();
    html! {
        @if !explained.is_empty() {
            details {
                summary { (frame.text(say::COLUMNS)) }
                dl {
                    @for column in explained {
                        dt { (column.name) ", " (frame.text(kind(&column.kind))) }
                        dd { (column.description) }
                    }
                }
            }
        }
    }
}

/// Shows how a program reads the file, from this node or any other.
fn for_programs(frame: &Frame, view: &DatasetView, file: &DataFile, edition: &Edition) -> Markup {
    let rows = format!("/api/v1/datasets/{}/rows", view.summary.id);
    let rows = url::with_query(&rows, [("_file", file.name.as_str()), ("_format", "csv")]);
    let has_table = !edition.tables.is_empty();
    let address = frame.absolute(&if has_table { rows } else { address(view, file) });
    let format = dela_catalogue::vocabulary::format(&edition.media_type).key;
    html! {
        @if let Some(address) = address {
            (examples(frame, &address, if has_table { "CSV" } else { &format }))
        }
    }
}

/// Shows by what others can check the bytes, and what they were before.
fn proof(frame: &Frame, view: &DatasetView, file: &DataFile, edition: &Edition) -> Markup {
    let address = address(view, file);
    let cited = |edition: &Edition| format!("{address}?edition={}", edition.file);
    html! {
        details {
            summary { (frame.text(say::CHECKSUMS)) }
            dl {
                dt { "BLAKE3" }
                dd { code.id { (edition.file) } }
                dt { "SHA-256" }
                dd { code.id { (edition.sha256) } }
                dt { (frame.text(say::CITE)) }
                dd { a href=(cited(edition)) { (frame.absolute(&cited(edition)).unwrap_or_else(|| cited(edition))) } }
                @if file.editions.len() > 1 {
                    dt { (frame.text(say::EARLIER)) }
                    dd {
                        ul.plain {
                            @for former in file.editions.iter().skip(1) {
                                li { a href=(cited(former)) { (date(&former.issued_at.to_string())) } }
                            }
                        }
                    }
                }
            }
        }
    }
}
