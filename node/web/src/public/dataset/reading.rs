//! Shows how a table was parsed: its warnings and remarks, the status of its schema, and its odd
//! cells.
//!
//! Invariant: warnings are never folded away, and appear above the table that they concern.

use std::collections::BTreeSet;

use dela_core::publish::in_language;
use dela_tables::schema::Status;
use dela_tables::{Refusal, Sentence, Table, Warning, WarningCode};
use maud::{Html, html};

use crate::components::layout::Frame;
use crate::components::text::shorten;
use crate::i18n::reading as msg;

/// The most characters of a message. Another agency may have signed a longer one.
const MESSAGE_CHARS_MAX: usize = 600;

/// Returns a message of the reader in the language of the page.
pub(crate) fn message(frame: &Frame, sentence: &Sentence) -> String {
    shorten(&in_language(sentence, frame.language), MESSAGE_CHARS_MAX)
}

/// Returns whether a warning only states that the publisher has hidden something on purpose.
pub(crate) fn is_about_masking(warning: &Warning) -> bool {
    warning.is_any_of(&[WarningCode::Redacted, WarningCode::RowsRedacted])
}

/// Lists the reasons to doubt a table, and states plainly what its publisher has hidden.
pub(crate) fn warnings(frame: &Frame, warnings: &[Warning]) -> Html {
    html! { (doubts(frame, warnings)) (masking(frame, warnings)) }
}

/// States in a short line that the publisher has hidden something, and folds the details. That rows are
/// missing changes every sum, so it is never folded.
pub(crate) fn masking(frame: &Frame, warnings: &[Warning]) -> Html {
    let messages = |code| -> BTreeSet<String> {
        warnings
            .iter()
            .filter(|warning| warning.is(code))
            .map(|warning| message(frame, &warning.message))
            .collect()
    };
    let details = messages(WarningCode::Redacted);
    html! {
        @if !details.is_empty() { details.remarks.masking {
            summary { (frame.text(msg::MASKED)) }
            @for text in details { p.quiet.rests { (text) } }
        } }
        @for text in messages(WarningCode::RowsRedacted) { p.quiet.rests.masking { (text) } }
    }
}

/// Returns the text of a warning beside a quoted figure, which has no room for the details of masking.
pub(crate) fn brief(frame: &Frame, warning: &Warning) -> String {
    if warning.is(WarningCode::Redacted) {
        frame.text(msg::MASKED).to_owned()
    } else {
        message(frame, &warning.message)
    }
}

/// Lists only the reasons to doubt a table.
pub(crate) fn doubts(frame: &Frame, warnings: &[Warning]) -> Html {
    let doubts: Vec<&Warning> =
        warnings.iter().filter(|warning| !is_about_masking(warning)).collect();
    html! {
        @if !doubts.is_empty() {
            div.warning.doubts role="note" {
                strong { span aria-hidden="true" { "⚠ " } (frame.text(msg::WARNINGS)) }
                ul { @for warning in doubts { li { (message(frame, &warning.message)) } } }
            }
        }
    }
}

/// Lists a table's footnotes and other remarks, folded.
pub(crate) fn remarks(frame: &Frame, table: &Table) -> Html {
    let remarks: Vec<&Sentence> = table.remarks().collect();
    html! {
        @if !remarks.is_empty() {
            details.remarks {
                summary { (frame.text(msg::REMARKS)) " (" (remarks.len()) ")" }
                ul { @for remark in remarks { li { (message(frame, remark)) } } }
            }
        }
    }
}

/// States whether a table's schema was confirmed by the publisher, declared by the file, or
/// inferred.
pub(crate) fn status(frame: &Frame, status: Status) -> Html {
    html! {
        @match status {
            Status::Confirmed => p.quiet.rests.confirmed { (frame.text(msg::CONFIRMED)) },
            Status::Declared => p.quiet.rests { (frame.text(msg::DECLARED)) },
            _ => p.quiet.rests { (frame.text(msg::INFERRED)) },
        }
    }
}

/// Explains why a file has no table. The hint is left out, because it is for the publisher.
pub(crate) fn no_table(frame: &Frame, refusal: &Refusal) -> Html {
    html! { p.quiet { (frame.text(msg::NO_TABLE)) " " (message(frame, &refusal.message)) } }
}

/// Shows a cell's value, with a mark if it is not of its column's type.
pub(crate) fn cell(frame: &Frame, value: &str, is_odd: bool) -> Html {
    html! {
        @if is_odd {
            mark.odd { (value) span aria-hidden="true" { " †" } }
            span.hidden { " (" (frame.text(msg::ODD)) ")" }
        } @else {
            (value)
        }
    }
}

/// Explains the mark of odd cells.
pub(crate) fn odd_legend(frame: &Frame) -> Html {
    html! { p.quiet.rests { "† " (frame.text(msg::ODD_TEXT)) } }
}
