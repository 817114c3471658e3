//! The messages around the spreadsheet: the result of the last button, the privacy findings, and the
//! differences from the previous edition.

use dela_core::publish::in_language;
use dela_protocol::edition::DataFile;
use dela_tables::redaction::{Action, Rule};
use maud::{Html, html};

use super::form::{Form, button};
use super::saving::FINDING;
use super::view::View;
use super::{LOOK_AGAIN, columns, range, redaction};
use crate::admin::series_rules;
use crate::admin::waiting::{WaitingFile, is_misfit};
use crate::i18n::{files as words, reading as changed, redaction as rules, review as msg};
use crate::public::dataset::{changes, reading};
use crate::public::table::truncate;

/// How many privacy findings, and how many warnings about the file, are listed.
const LISTED: usize = 20;

/// How many of the rows that differ from the previous edition are listed.
const CHANGES_SHOWN: usize = 12;

/// Shows the result of the last button.
pub(super) fn outcome(form: &Form<'_>, done: &str) -> Html {
    let fault = match done {
        LOOK_AGAIN => msg::LOOK_AGAIN,
        "no-table" => msg::NO_TABLE_LEFT,
        "unpublished" => msg::SEE_RESULT,
        range::BAD_RANGE => msg::BAD_RANGE,
        columns::NAME_TAKEN => msg::NAME_TAKEN,
        columns::UNKNOWN_TOTAL => msg::UNKNOWN_TOTAL,
        redaction::INVALID => rules::INVALID,
        redaction::TOO_MANY => rules::TOO_MANY,
        redaction::PENDING => rules::PENDING,
        "saved" => return form.ui.success(msg::IS_SAVED),
        _ => return html! {},
    };
    html! { p.errors role="alert" { (form.text(fault)) } }
}

/// Lists the identity numbers, the hidden content and the sharp changes of an upload.
pub(super) fn findings(form: &Form<'_>) -> Html {
    let file = form.file;
    let language = form.ui.language();
    html! {
        @if file.has_findings() && !file.is_unredactable() {
            div.errors #findings {
                div role="alert" {
                    h2 { (form.text(words::LOOK_FIRST)) }
                    ul {
                        @for (number, finding) in file.read.contents.findings.iter().enumerate().take(LISTED) { li {
                            (in_language(&finding.message, language)) " "
                            @if finding.column.is_some() {
                                (button(form.ui, "plain", &format!("{FINDING}{number}"), &html! {
                                    (form.text(msg::SHOW_IN_TABLE)) span.hidden { " (" (number + 1) ")" }
                                }))
                            } @else {
                                (in_language(&finding.remedy, language))
                            }
                        } }
                        @for concern in &file.concerns { li { (in_language(&concern.message, language)) } }
                    }
                }
                @if redaction::has_identity_numbers(file) { (redaction::offer(form)) }
            }
        }
    }
}

/// Explains why a file that does not fit its schema or its rules cannot be published.
pub(super) fn misfit(form: &Form<'_>) -> Html {
    html! {
        @if form.file.is_unredactable() { (redaction::misfit(form)) }
        @else if form.file.is_misfit() {
            div.errors #misfit tabindex="-1" {
                h2 { (form.text(msg::MISFIT)) }
                p { (form.text(msg::MISFIT_TEXT)) }
                @if form.is_editable() {
                    p { (button(form.ui, "button", "reread", &form.text(msg::USE_NEW_READING))) }
                }
            }
        }
    }
}

/// Lists the doubts about the file and about the sheet in view, and leads to the other sheets that
/// do not fit their schemas.
pub(super) fn warnings(form: &Form<'_>) -> Html {
    let frame = form.ui.frame;
    let contents = &form.file.read.contents;
    let signed = form.schema().map(|schema| schema.warnings.as_slice());
    let warnings = form.table.map(|table| table.outline().warnings()).or(signed);

    let others =
        form.sheets.iter().enumerate().filter(|(position, _)| *position != form.view.sheet);
    let misfits = others.filter_map(|(position, sheet)| {
        let schema = form.file.schemas.get(sheet.table?).filter(|schema| is_misfit(schema))?;
        Some((position, sheet, schema))
    });

    html! {
        @if let Some(refusal) = contents.refusal.as_ref() && !form.file.is_unredactable() {
            (reading::no_table(frame, refusal))
            p { (form.text(words::CAN_BE_DOWNLOADED)) }
        }
        (reading::doubts(frame, warnings.unwrap_or_default()))
        (super::total_row::button(form))
        @for (position, sheet, schema) in misfits.take(LISTED) {
            p { (form.link(View::of_sheet(position), &sheet.label(position))) }
            (reading::doubts(frame, &schema.warnings))
        }
        @for warning in contents.warnings.iter().take(LISTED) {
            p.warning { (in_language(warning, frame.language)) }
        }
    }
}

/// States how many rows differ from the previous edition.
pub(super) fn difference(form: &Form<'_>) -> Html {
    let frame = form.ui.frame;
    let read = &form.file.read;
    html! {
        @if read.is_too_large_to_compare { p.quiet { (frame.text(msg::NOT_COMPARED)) } }
        @if let Some(difference) = &read.difference {
            p {
                (frame.text(changed::SINCE_PREVIOUS)) " "
                strong { (changes::counts(frame, difference.counts)) } ". "
                a href="#changes" { (frame.text(changed::SHOW_CHANGES)) }
            }
        }
    }
}

/// Shows the first of those rows.
pub(super) fn changed_rows(form: &Form<'_>) -> Html {
    let frame = form.ui.frame;
    html! {
        @if let Some(difference) = &form.file.read.difference {
            div #changes tabindex="-1" {
                h2 { (frame.text(changed::CHANGED_ROWS)) }
                (changes::caveats(frame, difference))
                @if difference.rows.is_empty() { p { (changes::counts(frame, difference.counts)) "." } }
                @else { (changes::rows(frame, difference, CHANGES_SHOWN)) }
            }
        }
    }
}

/// Asks the publisher to confirm the privacy findings, and explains the effect of publishing.
pub(super) fn consent(form: &Form<'_>, is_answer_missing: bool) -> Html {
    let file = form.file;
    html! {
        @if file.has_findings() {
            @if is_answer_missing { p.error #anyway-error { "⚠ " (form.text(words::YES_NEEDED)) } }
            div.choice {
                input #anyway type="checkbox" name="anyway" value="yes"
                    checked[file.unapplied.sent("anyway").is_some()]
                    aria-invalid=[is_answer_missing.then_some("true")]
                    aria-describedby=[is_answer_missing.then_some("anyway-error")];
                div {
                    label for="anyway" { (form.text(words::PUBLISH_ANYWAY)) } " "
                    a href="#findings" { (form.text(msg::READ_FINDINGS)) }
                }
            }
        }
        @if file.upload().is_some() { p #access-rule { (form.text(crate::i18n::admin::form::OPEN_TO_ALL)) } }
        @if !file.schemas.is_empty() { p.hint { (form.text(msg::CONFIRMS)) } }
    }
}

/// Returns the columns that a file leaves out, each with the dataset's other `files` that show it.
/// A file that `is_covered` by the same change does not count.
pub(super) fn still_public(
    file: &WaitingFile,
    files: &[DataFile],
    is_covered: impl Fn(&str) -> bool,
) -> Vec<(String, String)> {
    let replaced = file.placement.replaced();
    let dropped = file.rules().iter().filter(|rule| rule.action == Action::DropColumns);
    let with_other_files = |rule: &Rule| {
        let mut names = series_rules::files_that_show(files, rule);
        names.retain(|name| *name != file.name() && Some(*name) != replaced.as_deref());
        names.retain(|name| !is_covered(name));
        (!names.is_empty()).then(|| (rule.columns.join(", "), truncate(&names.join(", "))))
    };
    dropped.filter_map(with_other_files).collect()
}
