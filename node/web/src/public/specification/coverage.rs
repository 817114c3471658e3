//! The coverage of a combined table: who takes part, who is missing, the licences and a citation.
//!
//! Invariant: a list that is cut states how much it leaves out.

use std::collections::{BTreeMap, BTreeSet};

use dela_catalogue::calendar::Day;
use dela_catalogue::municipalities::{self, Municipality};
use dela_catalogue::vocabulary::{self, Permission};
use dela_core::combined::{CombinedTable, IncludedFile, MissingData, SkippedFile};
use dela_core::query::specifications::Participant;
use dela_http::url;
use dela_tables::specification::columns;
use maud::{Html, html};

use super::{Layout, Tab, and_more, deviating_filter, lead, publishers, rows_link};
use crate::components::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, specification as msg};
use crate::public::dataset::files::rows;
use crate::public::dataset::{date, reading};
use crate::public::table::combined::page_warnings;
use crate::public::table::{number, pages, truncate};

/// The number of datasets on a page, which keeps it below 100 kB.
const DATASETS: usize = 100;

/// The most datasets that are named for each reason to be missing, and the most skipped files.
const NAMED_MAX: usize = 60;

/// The digits of a table's version that a citation has.
const VERSION_DIGITS: usize = 16;

/// Returns the page of a table's coverage, without its first `after` datasets.
pub(crate) fn page(frame: &Frame, source: &CombinedTable, after: usize, today: Day) -> Html {
    let specification = &*source.specification;
    let content = html! {
        (key_figures(frame, source))
        (reading::warnings(frame, &page_warnings(source.warnings.clone(), false)))
        (missing_datasets(frame, source))
        (included_datasets(frame, source, after))
        @if !source.skipped.is_empty() {
            details.remarks #skipped {
                summary { (frame.text(msg::SKIPPED)) " (" (number(frame, source.skipped.len())) ")" }
                (skipped(frame, &source.skipped.iter().collect::<Vec<_>>()))
            }
        }
        @if let Some(absent) = source.absent_municipalities() { (by_county(frame, &absent)) }
        @if !source.sources.is_empty() {
            div.halves { (licences(frame, source)) (citation(frame, source, today)) }
        }
    };
    let lead = lead(frame, source);
    Layout { specification, tab: Tab::Coverage, lead, sheet: None }.in_layout(frame, &content)
}

fn key_figures(frame: &Frame, source: &CombinedTable) -> Html {
    let deviating: u64 = source.sources.iter().map(|file| file.report.deviating_rows).sum();
    let duplicates: u64 = source.sources.iter().map(|file| file.duplicates).sum();
    let count_with_link = |count: u64, filter: (&str, &str)| {
        let link = rows_link(frame, &source.specification, &[filter]);
        html! {
            strong { (frame.language.number(count)) }
            @if count > 0 { span { a href=(link) rel="nofollow" { (frame.text(msg::SHOW_ROWS)) } } }
        }
    };
    html! {
        dl.figures {
            div { dt { (frame.text(msg::PUBLISHERS_INCLUDED)) } dd { strong { (number(frame, publishers(source).len())) } } }
            div { dt { (frame.text(msg::ROWS)) } dd { strong { (number(frame, source.table.rows())) } } }
            div { dt { (frame.text(msg::DEVIATING_ROWS)) } dd { (count_with_link(deviating, (&deviating_filter(), ""))) } }
            @if !source.specification.definition.key.is_empty() {
                div { dt { (frame.text(msg::DUPLICATES)) } dd { (count_with_link(duplicates, (columns::DUPLICATE, "true"))) } }
            }
        }
    }
}

/// Links to the page about one dataset's part in the table.
fn participant_link(frame: &Frame, source: &CombinedTable, participant: &Participant) -> Html {
    let path =
        format!("{}/{}", Tab::Coverage.path(&source.specification), participant.named.dataset);
    html! { a href=(frame.path(&path)) { (truncate(&participant.publisher)) } }
}

/// Lists the datasets whose rows are missing, under each reason.
fn missing_datasets(frame: &Frame, source: &CombinedTable) -> Html {
    let mut by_reason: BTreeMap<_, Vec<&MissingData>> = BTreeMap::new();
    for file in &source.missing {
        // The reasons that make the table partial are sorted first.
        by_reason.entry((!file.reason.makes_partial(), file.reason.code())).or_default().push(file);
    }

    html! {
        @if !by_reason.is_empty() {
            section #missing {
                h2 { (frame.text(msg::MISSING)) }
                dl { @for files in by_reason.values() { (reason_with_datasets(frame, source, files)) } }
            }
        }
    }
}

/// States the reason that some files share, and names their datasets.
fn reason_with_datasets(frame: &Frame, source: &CombinedTable, files: &[&MissingData]) -> Html {
    let by_dataset: Vec<_> =
        files.chunk_by(|a, b| a.participant.named == b.participant.named).collect();
    html! {
        dt { @if let Some(first) = files.first() { (reading::message(frame, &first.reason.message())) } }
        dd {
            @for (index, files) in by_dataset.iter().take(NAMED_MAX).enumerate() {
                @if index > 0 { ", " }
                (dataset_with_missing_files(frame, source, files))
            }
            (and_more(frame, by_dataset.len().saturating_sub(NAMED_MAX)))
        }
    }
}

fn dataset_with_missing_files(
    frame: &Frame,
    source: &CombinedTable,
    files: &[&MissingData],
) -> Html {
    let Some(first) = files.first() else { return html! {} };
    html! {
        (participant_link(frame, source, &first.participant))
        @if files.len() > 1 {
            " (" (number(frame, files.len())) " " (frame.text(msg::FILES)) ")"
        } @else if let Some(file) = &first.file {
            " (" (truncate(file)) ")"
        }
    }
}

/// Lists a page of the datasets that have rows in the table.
fn included_datasets(frame: &Frame, source: &CombinedTable, after: usize) -> Html {
    let datasets = source.sources.chunk_by(|a, b| a.participant.named == b.participant.named);
    let datasets: Vec<&[IncludedFile]> = datasets.collect();
    let after = after.min(datasets.len());
    let shown = after..datasets.len().min(after + DATASETS);
    let page_url = |after: usize| {
        let pairs = [("lang", frame.language.tag()), ("after", &after.to_string())];
        format!("{}#included", url::with_query(&Tab::Coverage.path(&source.specification), pairs))
    };

    html! {
        @if !datasets.is_empty() {
            section #included {
                h2 { (frame.text(msg::INCLUDED)) }
                ul.participants {
                    @for files in datasets.iter().skip(after).take(DATASETS) { li { (dataset_line(frame, source, files)) } }
                }
                @if datasets.len() > DATASETS { (pages(frame, shown, datasets.len(), DATASETS, page_url)) }
            }
        }
    }
}

/// Names the agency that signed a dataset if that is not its publisher, and says who attached it.
pub(super) fn signer(frame: &Frame, participant: &Participant) -> Html {
    let named = participant.named;
    html! {
        @if !participant.is_agency {
            ", " (frame.via(&named.agency, &named.dataset)) " " (truncate(&participant.agency_name))
        }
        @if participant.is_attached { ". " (frame.text(crate::i18n::listings::ATTACHED)) }
    }
}

/// Shows the files of one dataset in a line.
fn dataset_line(frame: &Frame, source: &CombinedTable, files: &[IncludedFile]) -> Html {
    let Some(IncludedFile { participant, .. }) = files.first() else { return html! {} };
    let title = frame.language.choose_text(&participant.title);
    let findings = count_findings(frame, files);
    html! {
        div {
            (participant_link(frame, source, participant))
            small {
                @if let Some((title, lang)) = title { span lang=[lang] { (truncate(title)) } }
                (signer(frame, participant))
            }
        }
        div { (extent(frame, files)) }
        @if findings.is_empty() {
            div.good { "✓ " (frame.text(msg::FOLLOWS)) }
        } @else {
            div.bad { (findings.join(", ")) }
        }
    }
}

/// States the rows, the newest edition and the period of some files.
pub(super) fn extent(frame: &Frame, files: &[IncludedFile]) -> Html {
    let periods = || files.iter().filter_map(|file| file.report.period.as_ref());
    let first_day = periods().map(|(first, _)| first).min();
    let last_day = periods().map(|(_, last)| last).max();
    html! {
        (rows(frame, files.iter().map(|file| file.report.rows).sum()))
        @if files.len() > 1 { ", " (number(frame, files.len())) " " (frame.text(msg::FILES)) }
        @if let Some(newest) = files.iter().map(|file| file.issued_at).max() {
            ", " (frame.text(if files.len() > 1 { msg::NEWEST_OF } else { msg::EDITION_OF })) " "
            (date(&newest.to_string()))
        }
        @if let (Some(first), Some(last)) = (first_day, last_day) {
            " " small { (frame.text(msg::PERIOD)) " " (date(first)) " – " (date(last)) }
        }
    }
}

/// Counts each kind of finding in some files.
fn count_findings(frame: &Frame, files: &[IncludedFile]) -> Vec<String> {
    let reports = || files.iter().map(|file| &file.report);
    let coordinates = || reports().filter_map(|report| report.coordinates.as_ref());

    let deviating_rows = reports().map(|report| report.deviating_rows).sum();
    let absent_columns =
        reports().map(|report| report.missing_required.len() as u64).max().unwrap_or(0);
    let duplicates = files.iter().map(|file| file.duplicates).sum();
    let swapped = coordinates().map(|summary| summary.swapped).sum();
    let unplaced = coordinates()
        .map(|summary| summary.unsupported + summary.implausible + summary.missing)
        .sum();
    let warnings = reports().map(|report| report.warnings.len() as u64).sum();

    let counts = [
        (deviating_rows, [msg::ONE_DEVIATES, msg::DEVIATE]),
        (absent_columns, [msg::ONE_REQUIRED_ABSENT, msg::REQUIRED_ABSENT]),
        (duplicates, [msg::ONE_DUPLICATE, msg::SOME_DUPLICATES]),
        (swapped, [msg::ONE_TURNED, msg::TURNED]),
        (unplaced, [msg::ONE_UNPLACED, msg::UNPLACED]),
        (warnings, [msg::ONE_WARNING, msg::WARNINGS]),
    ];
    let present = counts.into_iter().filter(|(count, _)| *count > 0);
    present.map(|(count, noun)| frame.counted(count, noun)).collect()
}

/// Lists files that are left out without loss.
pub(super) fn skipped(frame: &Frame, files: &[&SkippedFile]) -> Html {
    html! {
        ul {
            @for file in files.iter().take(NAMED_MAX) {
                li {
                    (truncate(&file.participant.publisher)) ": " (truncate(&file.file))
                    @if let Some(table) = file.table { " (" (frame.text(msg::TABLE)) " " (table + 1) ")" } " "
                    @match &file.same_as {
                        Some(other) => { (frame.text(msg::SAME_ROWS_AS)) " " (truncate(other)) },
                        None => { (frame.text(msg::OTHER_KIND)) },
                    }
                    "."
                }
            }
            @if files.len() > NAMED_MAX { li { "…" (and_more(frame, files.len() - NAMED_MAX)) } }
        }
    }
}

/// Lists the municipalities that have no rows in the table, folded.
fn by_county(frame: &Frame, absent: &[&Municipality]) -> Html {
    html! {
        @if absent.is_empty() {
            p.good { "✓ " (frame.text(msg::ALL_MUNICIPALITIES)) }
        } @else {
            details.remarks #municipalities {
                summary {
                    (frame.text(msg::ABSENT_MUNICIPALITIES)) " (" (absent.len()) " "
                    (frame.text(general::OF)) " " (municipalities::all().len()) ")"
                }
                (counties(absent))
            }
        }
    }
}

/// Lists municipalities under their counties.
pub(crate) fn counties(absent: &[&Municipality]) -> Html {
    let names = |county: &str| -> Vec<&str> {
        absent
            .iter()
            .filter(|municipality| municipality.county == county)
            .map(|municipality| municipality.name)
            .collect()
    };
    html! {
        dl lang="sv" {
            @for county in municipalities::counties() {
                @let names = names(county.code);
                @if !names.is_empty() { dt { (county.name) } dd { (names.join(", ")) } }
            }
        }
    }
}

/// Shows the licence with this key, and its permissions.
pub(super) fn licence(frame: &Frame, key: &str) -> Html {
    let label = truncate(&vocabulary::licence_label(key, frame.language));
    html! {
        @match vocabulary::licence_iri(key) {
            Some(address) => a href=(address) rel="external noopener license" { (label) },
            None => (label),
        }
        @if let Some(permission) = Permission::of(key) { " – " (frame.text(permission.short())) }
    }
}

fn licences(frame: &Frame, source: &CombinedTable) -> Html {
    let mut publishers_by_licence: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for IncludedFile { participant, .. } in &source.sources {
        let unstated = participant.licences.is_empty().then_some("none");
        for key in participant.licences.iter().map(String::as_str).chain(unstated) {
            publishers_by_licence.entry(key).or_default().insert(&participant.publisher);
        }
    }
    html! {
        section #licences {
            h2 { (frame.text(general::LICENCES)) }
            p { (frame.text(msg::LICENCES_TEXT)) }
            dl {
                @for (key, publishers) in publishers_by_licence.iter().take(NAMED_MAX) {
                    dt { (licence(frame, key)) }
                    dd { (super::names(frame, publishers)) }
                }
            }
        }
    }
}

fn citation(frame: &Frame, source: &CombinedTable, today: Day) -> Html {
    let specification = &*source.specification;
    let path = Tab::Rows.path(specification);
    let incomplete_note = if source.is_partial() {
        format!(", {}", frame.text(msg::INCOMPLETE))
    } else {
        String::new()
    };
    let text = format!(
        "{} ({}). {} [{}{}], {} {}. {} {today}. {}",
        super::names(frame, &publishers(source)),
        today.year(),
        specification.title,
        frame.text(msg::COMBINED_TABLE),
        incomplete_note,
        frame.text(msg::VERSION),
        source.version.get(..VERSION_DIGITS).unwrap_or(&source.version),
        frame.text(msg::RETRIEVED),
        frame.absolute(&path).unwrap_or(path),
    );

    html! {
        section #cite {
            h2 { (frame.text(msg::CITE)) }
            p { (frame.text(msg::CITE_TEXT)) }
            p {
                a.download href=(format!("/api/v1/specifications/{}/coverage", specification.id)) download="coverage.json" {
                    (frame.text(msg::EDITION_LIST))
                }
            }
            details {
                summary { (frame.text(msg::CITATION)) }
                p { (text) }
                button.small type="button" hidden data-copy=(text) data-copied=(frame.text(general::COPIED)) { (frame.text(msg::COPY)) }
            }
        }
    }
}
