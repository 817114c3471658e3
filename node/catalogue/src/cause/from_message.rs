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
    let (place, message) = line.strip_prefix(BEFORE_ROW)?.split_once(BEFORE_MESSAGE)?;
    let (row, column) = match place.split_once(BEFORE_COLUMN) {
        Some((row, column)) => (row, Some(column)),
        None => (place, None),
    };
    let (value, why) = match message.strip_prefix('"').and_then(|rest| rest.rsplit_once("\" ")) {
        Some((value, why)) => (Some(value), why),
        None => (None, message),
    };

    let fault = CellFault::ALL.iter().copied().find(|fault| fits(fault.template(), why));
    Some(CellError { row: row.parse().ok()?, column, value, fault })
}

/// Returns whether a whole message is a template with some details.
fn fits(template: &str, message: &str) -> bool {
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
    const URL: &str = "https://a.example/PxWeb/robots.txt";

    #[test]
    fn an_error_keeps_its_cause_whatever_its_url() {
        let address = || URL.to_owned();
        let reason = || "why".to_owned();
        let fetch = HarvestError::Fetch;
        let import = |error| HarvestError::Import { address: address(), error };
        let status = FetchError::Status { address: address(), status: 404, retry_after: None };
        let refused = FetchError::Refused { address: address(), reason: reason() };
        let unreachable = FetchError::Unreachable { address: address(), reason: reason() };

        for (error, cause) in [
            (fetch(status), ReadingCause::Status(404)),
            (fetch(refused), ReadingCause::Refused),
            (fetch(unreachable), ReadingCause::Unreachable),
            (HarvestError::TooManyDocuments { address: address() }, ReadingCause::TooLarge),
            (HarvestError::Circle { address: address() }, ReadingCause::Incomplete),
            (import(ImportError::OnePage { next: address() }), ReadingCause::OnePage),
            (import(ImportError::NoDatasets { found: reason() }), ReadingCause::NoDatasets),
        ] {
            assert_eq!(reading_cause(&error.to_string()), Some(cause), "{error}");
        }
        assert_eq!(reading_cause(&format!("{URL}: unexpected text")), None);
    }

    #[test]
    fn a_failed_request_keeps_its_cause() {
        let refused =
            |reason: &str| FetchError::Refused { address: URL.into(), reason: reason.into() };
        let failed =
            |reason: &str| FetchError::Unreachable { address: URL.into(), reason: reason.into() };

        assert_eq!(fetch_cause(&failed(phrase::CHECK_PROXY)), Some(FetchCause::ProxyDown));
        assert_eq!(fetch_cause(&refused(phrase::CHECK_PROXY)), Some(FetchCause::OutboundSetting));
        assert_eq!(fetch_cause(&refused(phrase::NOT_SAVED)), Some(FetchCause::NotSaved));
        assert_eq!(fetch_cause(&failed("the connection failed")), None);
    }

    #[test]
    fn every_fault_of_a_cell_is_recovered_whatever_its_value() {
        let value = CellFault::NoTitle.to_string();
        for fault in CellFault::ALL.iter().copied() {
            let message = format!("\"{value}\" {}", fault.with(&[&1, &2, &3]));
            let line = CellError::line(7, Some("Licens"), message);
            let expected = CellError {
                row: 7,
                column: Some("Licens"),
                value: Some(&value),
                fault: Some(fault),
            };
            assert_eq!(cell_error(&line), Some(expected));
        }
    }

    #[test]
    fn only_a_replaced_key_is_taken_for_one() {
        assert!(is_key_replaced(&PublishError::<Infallible>::KeyReplaced.to_string()));
        assert!(!is_key_replaced(&PublishError::<Infallible>::Recovering.to_string()));
    }
}
