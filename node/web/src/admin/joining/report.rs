//! Shows how a file conforms to a specification: its columns, deviating cells and coordinates.

use dela_core::query::specifications::Specification;
use dela_tables::locate::Summary;
use dela_tables::specification::{Deviation, Report};
use maud::{Markup, html};

use super::check::Check;
use super::matched_columns;
use crate::admin::FormPage;
use crate::i18n::joining as say;
use crate::i18n::language::Localised as _;
use crate::public::dataset::reading;
use crate::public::table::cut;

/// How many kinds of deviation are listed before the rest are folded.
const DEVIATIONS_SHOWN: usize = 6;

/// How many columns a sentence names.
const NAMES_SHOWN: usize = 20;

pub(super) fn show(sheet: &FormPage<'_>, specification: &Specification, check: &Check) -> Markup {
    match check {
        Check::Done(report) => details(sheet, specification, report),
        Check::Running => html! { p.warning role="note" { (sheet.text(say::CHECK_RUNNING)) } },
        Check::Failed => html! { p.warning role="note" { (sheet.text(say::CHECK_FAILED)) } },
    }
}

fn details(sheet: &FormPage<'_>, specification: &Specification, report: &Report) -> Markup {
    let (mapping, number) = (&report.mapping, |count| sheet.language().number(count));
    if !mapping.is_usable(&specification.definition) {
        return html! {
            p { (matched_columns(sheet, mapping.matched.len(), specification)) }
            p.warning role="note" { (sheet.text(say::NOT_USABLE)) }
        };
    }
    let mut deviations: Vec<&Deviation> = report.deviations.iter().collect();
    deviations.sort_by_key(|deviation| core::cmp::Reverse(deviation.cells));
    let (first, rest) = deviations.split_at(deviations.len().min(DEVIATIONS_SHOWN));
    html! {
        p { (matched_columns(sheet, mapping.matched.len(), specification)) }
        @if !report.missing_required.is_empty() {
            p.warning role="note" { (sheet.text(say::MISSING_REQUIRED)) " " (names(&report.missing_required)) }
        }
        @if !mapping.unmatched.is_empty() {
            p.quiet { (sheet.text(say::UNMATCHED)) " " (names(&mapping.unmatched)) }
        }
        (reading::warnings(sheet.frame, &report.warnings))
        @if let Some(summary) = &report.coordinates { (coordinates(sheet, summary, report.rows)) }
        @if deviations.is_empty() {
            p.good { "✓ " (sheet.text(say::NO_DEVIATIONS)) }
        } @else {
            p {
                strong {
                    (sheet.text(say::DEVIATING_ROWS)) " " (number(report.deviating_rows)) " "
                    (sheet.text(say::OF)) " " (number(report.rows)) "."
                }
                " " (sheet.text(say::DEVIATIONS_ARE_KEPT))
            }
            (list(sheet, first))
            @if !rest.is_empty() {
                details {
                    summary { (sheet.text(say::MORE_DEVIATIONS)) " (" (rest.len()) ")" }
                    (list(sheet, rest))
                }
            }
            p.hint { (sheet.text(say::ROW_NUMBERS)) }
        }
    }
}

fn list(sheet: &FormPage<'_>, deviations: &[&Deviation]) -> Markup {
    let number = |count| sheet.language().number(count);
    html! {
        ul.deviations { @for deviation in deviations { li {
            strong { (cut(&deviation.column)) } ": " (reading::message(sheet.frame, &deviation.message)) " "
            span.quiet {
                "(" (number(deviation.cells)) " "
                (sheet.text(if deviation.cells == 1 { say::CELL } else { say::CELLS })) ")"
            }
            ul { @for example in &deviation.examples { li {
                (sheet.text(say::ROW)) " " (number(example.row)) ": "
                @if example.text.is_empty() { em { (sheet.text(say::EMPTY_CELL)) } }
                @else { mark.odd { (example.text) } }
            } } }
        } } }
    }
}

/// States how many rows are on the map, and why the others are not.
fn coordinates(sheet: &FormPage<'_>, summary: &Summary, rows: u64) -> Markup {
    let number = |count| sheet.language().number(count);
    let counts = [
        (say::SWAPPED, summary.swapped),
        (say::UNSUPPORTED, summary.unsupported),
        (say::IMPLAUSIBLE, summary.implausible),
        (say::NO_POSITION, summary.missing),
    ];
    html! {
        p {
            (sheet.text(say::PLACED)) " " (number(summary.placed)) " " (sheet.text(say::OF)) " " (number(rows)) "."
            @if summary.system.contains("SWEREF") { " " (sheet.text(say::CONVERTED)) }
            @for (text, count) in counts.into_iter().filter(|(_, count)| *count > 0) {
                " " (sheet.text(text)) " " (number(count)) "."
            }
        }
    }
}

fn names(names: &[String]) -> String {
    let shown: Vec<String> = names.iter().take(NAMES_SHOWN).map(|name| cut(name)).collect();
    format!("{}{}", shown.join(", "), if names.len() > NAMES_SHOWN { " …" } else { "." })
}
