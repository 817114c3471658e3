//! The page about one dataset's part in a combined table: its files, and how each deviates.

use dela_catalogue::language::Words;
use dela_core::combined::{CombinedTable, IncludedFile};
use dela_core::query::specifications::Participant;
use dela_protocol::id::EntityId;
use dela_tables::locate::Summary;
use dela_tables::specification::{Definition, Deviation, MatchedBy, columns};
use maud::{Html, html};

use super::coverage::signer;
use super::coverage::{extent, licence, skipped};
use super::{Layout, Tab, and_more, deviating_filter, lead, listed, rows_link};
use crate::components::layout::Frame;
use crate::i18n::files::CHECKSUMS;
use crate::i18n::language::Localised as _;
use crate::i18n::reading::EMPTY;
use crate::i18n::{general, specification as msg};
use crate::public::dataset::files::rows;
use crate::public::dataset::reading;
use crate::public::table::combined::source_link;
use crate::public::table::{pages, truncate};

/// The number of files on a page: a year of monthly ones.
const FILES: usize = 12;

/// The most columns, deviations or missing files in one list.
const LISTED_MAX: usize = 40;

/// The most examples of one deviation.
const EXAMPLES_MAX: usize = 3;

/// Returns the page of a dataset without its first `after` files, if it has joined the table.
pub(crate) fn page(
    frame: &Frame,
    source: &CombinedTable,
    dataset: EntityId,
    after: usize,
) -> Option<Html> {
    let is_of_dataset = |participant: &Participant| participant.named.dataset == dataset;
    let files: Vec<_> =
        source.sources.iter().filter(|file| is_of_dataset(&file.participant)).collect();
    let missing: Vec<_> =
        source.missing.iter().filter(|file| is_of_dataset(&file.participant)).collect();
    let unneeded: Vec<_> =
        source.skipped.iter().filter(|file| is_of_dataset(&file.participant)).collect();

    let participant = files
        .first()
        .map(|file| &file.participant)
        .or_else(|| missing.first().map(|file| &file.participant))
        .or_else(|| unneeded.first().map(|file| &file.participant))?;

    let specification = &*source.specification;
    let coverage = Tab::Coverage.path(specification);
    let after = after.min(files.len());
    let page_url = |after: usize| {
        frame.url(&format!("{coverage}/{dataset}"), [("after", after.to_string().as_str())])
    };

    let content = html! {
        p.back { a href=(frame.path(&coverage)) { (frame.text(msg::ALL_PARTICIPANTS)) } }
        (heading(frame, participant))
        @if !missing.is_empty() {
            div.warning.doubts role="note" { ul {
                @for absent in missing.iter().take(LISTED_MAX) {
                    li {
                        @if let Some(file) = &absent.file { (truncate(file)) ": " }
                        (reading::message(frame, &absent.reason.message()))
                    }
                }
                @if missing.len() > LISTED_MAX { li { "…" (and_more(frame, missing.len() - LISTED_MAX)) } }
            } }
        }
        @for file in files.iter().skip(after).take(FILES) { (file_report(frame, source, file)) }
        @if files.len() > FILES { (pages(frame, after..files.len().min(after + FILES), files.len(), FILES, page_url)) }
        @if !unneeded.is_empty() {
            h3 { (frame.text(msg::SKIPPED)) }
            (skipped(frame, &unneeded))
        }
    };

    let lead = lead(frame, source);
    Some(Layout { specification, tab: Tab::Coverage, lead, sheet: None }.in_layout(frame, &content))
}

fn heading(frame: &Frame, participant: &Participant) -> Html {
    let (title, lang) = frame.title(&participant.title);
    html! {
        h2 { (truncate(&participant.publisher)) }
        p {
            a href=(frame.path(&format!("/dataset/{}", participant.named.dataset))) { span lang=[lang] { (truncate(title)) } }
            (signer(frame, participant))
            @for key in participant.licences.iter().take(EXAMPLES_MAX) { " · " (licence(frame, key)) }
        }
    }
}

/// Returns the title of a specification's column, or else its name.
fn column_title<'a>(definition: &'a Definition, name: &'a str) -> &'a str {
    definition.term(name).and_then(|term| term.title.as_deref()).unwrap_or(name)
}

/// Shows how one file follows the specification.
fn file_report(frame: &Frame, source: &CombinedTable, file: &IncludedFile) -> Html {
    let specification = &*source.specification;
    let report = &*file.report;
    let dataset = file.participant.named.dataset.to_string();

    let filtered_rows_link = |text: Words, filter: Option<(&str, &str)>| {
        let mut filters =
            vec![(columns::DATASET, dataset.as_str()), (columns::FILE, file.file.as_str())];
        filters.extend(filter);
        html! {
            a href=(rows_link(frame, specification, &filters)) rel="nofollow" {
                (frame.text(text)) span.hidden { ": " (truncate(&file.file)) }
            }
        }
    };

    html! {
        article.file.measure {
            h3 {
                (truncate(&file.file))
                @if file.table > 0 { " (" (frame.text(msg::TABLE)) " " (file.table + 1) ")" }
            }
            p.quiet { (extent(frame, core::slice::from_ref(file))) }
            p.shortcuts {
                (filtered_rows_link(msg::SHOW_ROWS, None))
                @if report.deviating_rows > 0 { (filtered_rows_link(msg::SHOW_DEVIATING, Some((&deviating_filter(), "")))) }
                @if file.duplicates > 0 {
                    span { (filtered_rows_link(msg::DUPLICATES, Some((columns::DUPLICATE, "true")))) " (" (frame.language.number(file.duplicates)) ")" }
                }
            }
            (reading::warnings(frame, &report.warnings))
            @if !report.deviations.is_empty() {
                ul.findings {
                    @for entry in report.deviations.iter().take(LISTED_MAX) {
                        li { (deviation(frame, &specification.definition, file, entry)) }
                    }
                    @if report.deviations.len() > LISTED_MAX {
                        li { "…" (and_more(frame, report.deviations.len() - LISTED_MAX)) }
                    }
                }
            }
            dl {
                (column_differences(frame, &specification.definition, file))
                @if let Some(summary) = &report.coordinates {
                    (frame.fact(msg::MAP, placement_summary(frame, summary)))
                }
            }
            details.rests {
                summary { (frame.text(CHECKSUMS)) }
                p { "BLAKE3 " code.id { (file.edition) } }
            }
        }
    }
}

fn deviation(
    frame: &Frame,
    definition: &Definition,
    file: &IncludedFile,
    deviation: &Deviation,
) -> Html {
    html! {
        strong { (truncate(column_title(definition, &deviation.column))) } ", " (rows(frame, deviation.cells)) ": "
        (reading::message(frame, &deviation.message))
        @if !deviation.examples.is_empty() {
            div.quiet.rests {
                (frame.text(msg::EXAMPLES))
                @for (number, example) in deviation.examples.iter().take(EXAMPLES_MAX).enumerate() {
                    @if number > 0 { ", " } @else { " " }
                    @if example.text.is_empty() { (frame.text(EMPTY)) } @else { q { (truncate(&example.text)) } }
                    " (" a href=(source_link(frame, file, example.row)) rel="nofollow" { (frame.text(general::ROW)) " " (example.row) } ")"
                }
            }
        }
    }
}

/// Lists the columns that are missing, renamed or left out.
fn column_differences(frame: &Frame, definition: &Definition, file: &IncludedFile) -> Html {
    let mapping = &file.report.mapping;
    let required = &file.report.missing_required;
    let title = |name: &String| column_title(definition, name).to_owned();
    let renamed = mapping.matched.iter().filter(|pair| pair.by != MatchedBy::Name);
    let renamed = renamed.filter(|pair| pair.column != title(&pair.term));

    let lists: [(Words, Vec<String>); 4] = [
        (msg::REQUIRED_MISSING, required.iter().map(title).collect()),
        (
            msg::OPTIONAL_MISSING,
            mapping.absent.iter().filter(|term| !required.contains(term)).map(title).collect(),
        ),
        (msg::UNMATCHED, mapping.unmatched.clone()),
        (
            msg::RENAMED,
            renamed.map(|pair| format!("{} → {}", pair.column, title(&pair.term))).collect(),
        ),
    ];

    html! {
        @for (name, list) in lists.iter().filter(|(_, list)| !list.is_empty()) {
            (frame.fact(*name, listed(frame, list.iter().map(String::as_str), LISTED_MAX)))
        }
    }
}

/// States how many rows are on the map, and why the others are not.
fn placement_summary(frame: &Frame, summary: &Summary) -> String {
    let mut text = format!("{} {}", rows(frame, summary.placed), frame.text(msg::PLACED));
    if !summary.system.is_empty() {
        text = format!("{text} ({})", summary.system);
    }
    let counts = [
        (summary.swapped, msg::WERE_TURNED),
        (summary.unsupported, msg::OTHER_GRID),
        (summary.implausible, msg::IMPLAUSIBLE),
        (summary.missing, msg::WITHOUT_POSITION),
    ];
    let mut parts = vec![text];
    for (count, cause) in counts {
        if count > 0 {
            parts.push(format!("{} {}", frame.language.number(count), frame.text(cause)));
        }
    }
    parts.join("; ")
}
