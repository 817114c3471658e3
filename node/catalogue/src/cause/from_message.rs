//! Recovers causes from the messages of released error types, and from stored reasons.
//!
//! An error type that is not released needs nothing here. Give it a variant or a field instead.

use core::convert::Infallible;

use dela_protocol::api::AgencyThrottled;
use dela_protocol::replica::{PublishError, Quota};

use super::cell::{BEFORE_COLUMN, BEFORE_MESSAGE, BEFORE_ROW, DETAIL};
use super::{CellError, CellFault, FetchCause, ReadingCause, phrase};
use crate::fetch::FetchError;

/// The start of the name of any `outbound` setting.
const OUTBOUND_SETTING: &str = "`outbound.";

/// The product's name as a word, which no URL contains.
const PXWEB: &str = " PxWeb ";

/// The phrases of each cause. A message can have several, and then the first applies.
const READING_CAUSES: [(&[&str], ReadingCause); 13] = [
    (&[phrase::MAYBE_NOT_PUBLIC], ReadingCause::MaybeNotPublic),
    (&[phrase::NO_ROW_MARKED], ReadingCause::NoRowMarked),
    (&[phrase::ROBOTS], ReadingCause::Robots),
    (&[phrase::UNREACHABLE], ReadingCause::Unreachable),
    (&[phrase::REFUSED], ReadingCause::Refused),
    (
        &[phrase::LARGER_THAN_LIMIT, phrase::MORE_THAN_LIMIT, phrase::EXCEEDS_LIMIT],
        ReadingCause::TooLarge,
    ),
    (&[phrase::ONE_PAGE], ReadingCause::OnePage),
    (&[phrase::FEWER_ENTRIES, phrase::PAGE_LOOP, phrase::CHANGING], ReadingCause::Incomplete),
    (&[phrase::NOT_AN_INVENTORY], ReadingCause::NotAnInventory),
    (&[phrase::NO_DATASETS, phrase::NO_ROWS], ReadingCause::NoDatasets),
    (&[phrase::SEVERAL_SHEETS], ReadingCause::SeveralSheets),
    (&[phrase::PARTLY_READ], ReadingCause::PartlyRead),
    (&[PXWEB], ReadingCause::NoPxWebTable),
];

/// Returns the cause in the message of an import, or in the reason of a source or a link.
pub fn reading_cause(message: &str) -> Option<ReadingCause> {
    // The status of `robots.txt` is not that of the link.
    if !message.contains(phrase::ROBOTS)
        && let Some(status) = returned_status(message)
    {
        return Some(ReadingCause::Status(status));
    }

    let has_any = |phrases: &[&str]| phrases.iter().any(|phrase| message.contains(phrase));
    READING_CAUSES.iter().find(|(phrases, _)| has_any(phrases)).map(|(_, cause)| *cause)
}

fn returned_status(message: &str) -> Option<u16> {
    let (_, rest) = message.split_once(phrase::RETURNED_STATUS)?;
    rest.trim_start().get(..3)?.parse().ok()
}

/// Returns the cause of a failed request, if it has one beyond its variant.
pub fn fetch_cause(error: &FetchError) -> Option<FetchCause> {
    match error {
        FetchError::Unreachable { reason, .. } if reason.ends_with(phrase::CHECK_PROXY) => {
            Some(FetchCause::ProxyDown)
        }
        FetchError::Unreachable { reason, .. }
            if reason == phrase::RESPONSE_TIMED_OUT || reason == phrase::CLOSED_EARLY =>
        {
            Some(FetchCause::NoResponse)
        }
        FetchError::Refused { reason, .. } if reason.starts_with(phrase::NOT_SAVED) => {
            Some(FetchCause::NotSaved)
        }
        FetchError::Refused { reason, .. } if reason.ends_with(phrase::RULES_UNKNOWN) => {
            Some(FetchCause::RulesUnknown)
        }
        FetchError::Refused { reason, .. } | FetchError::Unreachable { reason, .. }
            if reason.contains(OUTBOUND_SETTING) =>
        {
            Some(FetchCause::OutboundSetting)
        }
        FetchError::Refused { reason, .. } if reason.contains(phrase::NOT_PUBLIC) => {
            Some(FetchCause::NotPublic)
        }
        _ => None,
    }
}

/// Returns the error in one line of the message about an inventory's cells.
pub fn cell_error(line: &str) -> Option<CellError<'_>> {
    // A line reads `row 7, column Licence: "value" reason`, where the column and value are
    // optional.
    let (location, message) = line.strip_prefix(BEFORE_ROW)?.split_once(BEFORE_MESSAGE)?;
    let (row, column) = match location.split_once(BEFORE_COLUMN) {
        Some((row, column)) => (row, Some(column)),
        None => (location, None),
    };
    let (value, reason) = match message.strip_prefix('"').and_then(|rest| rest.rsplit_once("\" ")) {
        Some((value, reason)) => (Some(value), reason),
        None => (None, message),
    };

    let fault =
        CellFault::ALL.iter().copied().find(|fault| matches_template(fault.template(), reason));
    Some(CellError { row: row.parse().ok()?, column, value, fault })
}

/// Returns whether a whole message is a template with some details.
fn matches_template(template: &str, message: &str) -> bool {
    let Some((start, _)) = template.split_once(DETAIL) else { return message == template };
    let end = template.rsplit(DETAIL).next().unwrap_or_default();
    message.starts_with(start) && message.ends_with(end)
}

/// Returns whether the reason in `PublishRefused::Recovering` is that the key has been replaced.
pub fn is_key_replaced(reason: &str) -> bool {
    reason == PublishError::<Infallible>::KeyReplaced.to_string()
}

/// Returns whether the reason in `SourceFault::BadAddress` is that the source has been restored.
pub fn is_source_restored(reason: &str) -> bool {
    reason == phrase::SOURCE_RESTORED
}

/// Returns whether an agency is throttled because this node's disk is nearly full.
pub fn is_low_on_disk(throttled: &AgencyThrottled) -> bool {
    throttled.reason == Quota::Disk.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::import::{HarvestError, ImportError};

    /// A URL with words that occur in messages.
    const MISLEADING_URL: &str = "https://a.example/PxWeb/robots.txt";

    fn misleading_url() -> String {
        MISLEADING_URL.to_owned()
    }

    fn refused(reason: &str) -> FetchError {
        FetchError::Refused { address: misleading_url(), reason: reason.to_owned() }
    }

    fn unreachable(reason: &str) -> FetchError {
        FetchError::Unreachable { address: misleading_url(), reason: reason.to_owned() }
    }

    fn cause_in_message_of(error: &HarvestError) -> Option<ReadingCause> {
        reading_cause(&error.to_string())
    }

    #[test]
    fn the_cause_of_a_fetch_error_is_recovered_from_its_message() {
        let not_found =
            FetchError::Status { address: misleading_url(), status: 404, retry_after: None };

        for (fetch_error, cause) in [
            (not_found, ReadingCause::Status(404)),
            (refused("why"), ReadingCause::Refused),
            (unreachable("why"), ReadingCause::Unreachable),
        ] {
            let error = HarvestError::Fetch(fetch_error);
            assert_eq!(cause_in_message_of(&error), Some(cause), "{error}");
        }
    }

    #[test]
    fn the_cause_of_a_paging_error_is_recovered_from_its_message() {
        let too_many_pages = HarvestError::TooManyDocuments { address: misleading_url() };
        let page_loop = HarvestError::Circle { address: misleading_url() };

        assert_eq!(cause_in_message_of(&too_many_pages), Some(ReadingCause::TooLarge));
        assert_eq!(cause_in_message_of(&page_loop), Some(ReadingCause::Incomplete));
    }

    #[test]
    fn the_cause_of_an_import_error_is_recovered_from_its_message() {
        for (import_error, cause) in [
            (ImportError::OnePage { next: misleading_url() }, ReadingCause::OnePage),
            (ImportError::NoDatasets { found: "why".to_owned() }, ReadingCause::NoDatasets),
        ] {
            let error = HarvestError::Import { address: misleading_url(), error: import_error };
            assert_eq!(cause_in_message_of(&error), Some(cause), "{error}");
        }
    }

    #[test]
    fn words_in_a_url_are_not_taken_for_a_cause() {
        assert_eq!(reading_cause(&format!("{MISLEADING_URL}: unexpected text")), None);
    }

    #[test]
    fn a_failed_request_keeps_its_cause() {
        assert_eq!(fetch_cause(&unreachable(phrase::CHECK_PROXY)), Some(FetchCause::ProxyDown));
        assert_eq!(fetch_cause(&refused(phrase::CHECK_PROXY)), Some(FetchCause::OutboundSetting));
        assert_eq!(fetch_cause(&refused(phrase::NOT_SAVED)), Some(FetchCause::NotSaved));
        assert_eq!(fetch_cause(&unreachable("the connection failed")), None);
    }

    #[test]
    fn every_fault_of_a_cell_is_recovered_whatever_its_value() {
        let row = 7;
        let column = Some("Licens");
        // The cell itself contains the text of a fault, which must not confuse the parser.
        let cell = CellFault::NoTitle.to_string();

        for fault in CellFault::ALL.iter().copied() {
            let fault_text = fault.with(&[&1, &2, &3]);
            let line = CellError::line(row, column, format!("\"{cell}\" {fault_text}"));

            let expected = CellError { row, column, value: Some(&cell), fault: Some(fault) };
            assert_eq!(cell_error(&line), Some(expected));
        }
    }

    #[test]
    fn only_a_replaced_key_is_taken_for_one() {
        assert!(is_key_replaced(&PublishError::<Infallible>::KeyReplaced.to_string()));
        assert!(!is_key_replaced(&PublishError::<Infallible>::Recovering.to_string()));
    }
}
