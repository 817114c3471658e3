//! Shows how a file conforms to a specification: its columns, deviating cells and coordinates.

use dela_core::query::specifications::Specification;
use dela_tables::locate::Summary;
use dela_tables::specification::{Deviation, Report};
use maud::{Html, html};

use super::check::Check;
use super::matched_columns;
use crate::admin::AdminUi;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, joining as msg};
use crate::public::dataset::reading;
use crate::public::table::truncate;

/// How many kinds of deviation are listed before the rest are folded.
const DEVIATIONS_SHOWN: usize = 6;

/// How many columns a sentence names.
const NAMES_SHOWN: usize = 20;

pub(super) fn show(ui: &AdminUi<'_>, specification: &Specification, check: &Check) -> Html {
    match check {
        Check::Done(report) => conformance_details(ui, specification, report),
        Check::Running => html! { p.warning role="note" { (ui.text(msg::CHECK_RUNNING)) } },
        Check::Failed => html! { p.warning role="note" { (ui.text(msg::CHECK_FAILED)) } },
    }
}

fn conformance_details(ui: &AdminUi<'_>, specification: &Specification, report: &Report) -> Html {
    let mapping = &report.mapping;
    let number = |count| ui.language().number(count);
    if !mapping.is_usable(&specification.definition) {
        return html! {
            p { (matched_columns(ui, mapping.matched.len(), specification)) }
            p.warning role="note" { (ui.text(msg::NOT_USABLE)) }
        };
    }

    let mut deviations: Vec<&Deviation> = report.deviations.iter().collect();
    deviations.sort_by_key(|deviation| core::cmp::Reverse(deviation.cells));
    let (most_common, folded) = deviations.split_at(deviations.len().min(DEVIATIONS_SHOWN));

    html! {
        p { (matched_columns(ui, mapping.matched.len(), specification)) }
        @if !report.missing_required.is_empty() {
            p.warning role="note" { (ui.text(msg::MISSING_REQUIRED)) " " (names(&report.missing_required)) }
        }
        @if !mapping.unmatched.is_empty() {
            p.quiet { (ui.text(msg::UNMATCHED)) " " (names(&mapping.unmatched)) }
        }
        (reading::warnings(ui.frame, &report.warnings))
        @if let Some(summary) = &report.coordinates { (coordinates(ui, summary, report.rows)) }
        @if deviations.is_empty() {
            p.good { "✓ " (ui.text(msg::NO_DEVIATIONS)) }
        } @else {
            p {
                strong {
                    (ui.text(msg::DEVIATING_ROWS)) " " (number(report.deviating_rows)) " "
                    (ui.text(general::OF)) " " (number(report.rows)) "."
                }
                " " (ui.text(msg::DEVIATIONS_ARE_KEPT))
            }
            (deviation_list(ui, most_common))
            @if !folded.is_empty() {
                details {
                    summary { (ui.text(msg::MORE_DEVIATIONS)) " (" (folded.len()) ")" }
                    (deviation_list(ui, folded))
                }
            }
            p.hint { (ui.text(msg::ROW_NUMBERS)) }
        }
    }
}

fn deviation_list(ui: &AdminUi<'_>, deviations: &[&Deviation]) -> Html {
    let number = |count| ui.language().number(count);
    html! {
        ul.deviations { @for deviation in deviations { li {
            strong { (truncate(&deviation.column)) } ": " (reading::message(ui.frame, &deviation.message)) " "
            span.quiet {
                "(" (number(deviation.cells)) " "
                (ui.text(if deviation.cells == 1 { msg::CELL } else { msg::CELLS })) ")"
            }
            ul { @for example in &deviation.examples { li {
                (ui.text(general::ROW_HEADING)) " " (number(example.row)) ": "
                @if example.text.is_empty() { em { (ui.text(msg::EMPTY_CELL)) } }
                @else { mark.odd { (example.text) } }
            } } }
        } } }
    }
}

/// States how many rows are on the map, and why the others are not.
fn coordinates(ui: &AdminUi<'_>, summary: &Summary, rows: u64) -> Html {
    let number = |count| ui.language().number(count);
    let counts = [
        (msg::SWAPPED, summary.swapped),
        (msg::UNSUPPORTED, summary.unsupported),
        (msg::IMPLAUSIBLE, summary.implausible),
        (msg::NO_POSITION, summary.missing),
    ];
    html! {
        p {
            (ui.text(msg::PLACED)) " " (number(summary.placed)) " " (ui.text(general::OF)) " " (number(rows)) "."
            @if !["", "WGS 84"].contains(&&*summary.system) { " " (ui.text(msg::CONVERTED)) }
            @for (text, count) in counts.into_iter().filter(|(_, count)| *count > 0) {
                " " (ui.text(text)) " " (number(count)) "."
            }
        }
    }
}

fn names(names: &[String]) -> String {
    let shown: Vec<String> = names.iter().take(NAMES_SHOWN).map(|name| truncate(name)).collect();
    format!("{}{}", shown.join(", "), if names.len() > NAMES_SHOWN { " …" } else { "." })
}
