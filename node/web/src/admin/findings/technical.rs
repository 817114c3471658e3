//! Keeps technical text out of a clerk's way: RDF terms, commands, settings, status codes and the
//! English messages of the API.
//!
//! Invariant: such text is folded under "Technical details", never dropped, and a sentence in the
//! language of the page says what it means.

use dela_catalogue::cause::{CellError, from_message};
use dela_catalogue::language::{Language, Words};
use maud::{Html, html};

use crate::components::text;
use crate::i18n::admin::failures as msg;
use crate::i18n::general;

/// Returns the start of a message, up to the sentence or clause with its first command.
pub(in crate::admin) fn before_commands(text: &str) -> &str {
    let Some((start, _)) = text.split_once('`') else { return text };
    let end = start.rfind(". ").max(start.rfind(": ")).unwrap_or_default();
    start.get(..end).unwrap_or_default()
}

/// Folds markup under "Technical details".
pub(in crate::admin) fn folded(language: Language, inside: &Html) -> Html {
    html! { details.technical { summary { (general::TECHNICAL.text(language)) } (inside) } }
}

/// Shows a message in which commands and settings are between backticks.
pub(in crate::admin) fn with_code(message: &str) -> Html {
    html! { p { (text::with_code(message)) } }
}

/// Folds English messages of the API, with a paragraph for each line.
pub(in crate::admin) fn english<'a>(
    language: Language,
    messages: impl IntoIterator<Item = &'a str>,
) -> Html {
    let lines = messages.into_iter().flat_map(str::lines);
    folded(language, &html! { div lang="en" { @for line in lines { (with_code(line)) } } })
}

/// Explains why a catalogue or a link could not be read, if its reason has a known cause.
pub(in crate::admin) fn explanation(reason: &str) -> Option<Words> {
    from_message::reading_cause(reason).map(msg::of_reading)
}

/// Explains an error in a spreadsheet's cell.
pub(in crate::admin) fn cell_error(language: Language, error: &CellError<'_>) -> Html {
    html! {
        strong {
            (general::ROW_HEADING.text(language)) " " (error.row)
            @if let Some(column) = error.column { ", " (general::COLUMN.text(language)) " " (column) }
        }
        @if let Some(value) = error.value.filter(|value| !value.is_empty()) { " (" q { (value) } ")" }
        ": " (error.fault.map_or(msg::CELL_ERROR, msg::of_cell).text(language))
    }
}

#[cfg(test)]
mod tests {
    use dela_catalogue::cause::CellFault;
    use dela_catalogue::fetch::FetchError;

    use super::*;

    #[test]
    fn a_message_is_cut_before_its_first_command() {
        assert_eq!(
            before_commands("Två saknas. Det gick inte: `no space`."),
            "Två saknas. Det gick inte"
        );
        assert_eq!(before_commands("Kör `dela doctor`."), "");
    }

    #[test]
    fn every_fault_of_a_cell_has_an_explanation() {
        for fault in CellFault::ALL {
            assert_ne!(msg::of_cell(*fault).swedish, msg::CELL_ERROR.swedish, "{fault:?}");
        }
    }

    #[test]
    fn every_kind_of_fetch_error_has_its_own_explanation() {
        let address = || "https://a.example/".to_owned();
        let reason = || "why".to_owned();
        let status = |status| FetchError::Status { address: address(), status, retry_after: None };
        let errors = [
            FetchError::Refused { address: address(), reason: reason() },
            FetchError::Unreachable { address: address(), reason: reason() },
            FetchError::TooLong { address: address(), bytes_max: 1 },
            status(403),
            status(404),
            status(429),
            status(500),
        ];

        let distinct_explanations: std::collections::BTreeSet<_> =
            errors.iter().map(|error| explanation(&error.to_string()).unwrap().swedish).collect();

        assert_eq!(distinct_explanations.len(), errors.len());
    }
}
