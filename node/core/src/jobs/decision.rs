//! Decides whether a job's source has changed, so that its file must be submitted.
//!
//! Invariant: while a person's edition is public, an unchanged source is submitted only on request.

use std::time::Duration;

use dela_catalogue::fetch::Validators;
use dela_protocol::id::FileId;
use dela_protocol::time::Timestamp;

use super::target::Fetch;

/// How long conditional requests are used, in case a server's validators are wrong.
const CACHED_FOR: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// The state that a run compares its source with.
#[derive(Debug, Clone, Copy)]
pub(super) struct Baseline<'a> {
    /// The fetch of the last file that the job published.
    pub(super) delivered: Option<&'a Fetch>,
    /// Whether that file is the public edition, and is on the disk.
    pub(super) is_public: bool,
    /// Whether a later file of the job was held for review.
    pub(super) was_held: bool,
    /// Whether a person requested the run.
    pub(super) is_requested: bool,
    /// When the file's redaction rules were last changed.
    pub(super) rules_changed_at: Option<Timestamp>,
}

/// The decision about a fetched file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Decision {
    /// It has the rows of this file, which the job has already delivered.
    SameAs(FileId),
    /// It is submitted as an edition, which may still be held or refused.
    Submit,
}

impl<'a> Baseline<'a> {
    /// Returns the last delivery, unless a person wants it published again, or under other rules.
    fn valid_delivery(self) -> Option<&'a Fetch> {
        let delivery = self.delivered?;
        let is_valid = if self.is_public {
            delivery.rules_changed_at == self.rules_changed_at
        } else {
            !self.is_requested
        };
        is_valid.then_some(delivery)
    }

    /// Returns the validators for a conditional request, or `None` if the whole file is needed.
    pub(super) fn validators(self, now: Timestamp) -> Option<&'a Validators> {
        let delivery = self.valid_delivery()?;
        if self.was_held || now.since(delivery.fetched_at) >= CACHED_FOR {
            return None;
        }
        // A date has whole seconds and may be copied with a file, so a person's request ignores it.
        if self.is_requested && delivery.validators.etag.is_none() {
            return None;
        }
        Some(&delivery.validators)
    }

    pub(super) fn decide(self, fetched: &Fetch) -> Decision {
        match self.valid_delivery() {
            Some(delivery) if delivery.has_same_rows(fetched) => Decision::SameAs(delivery.same_as),
            _ => Decision::Submit,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Decision::{SameAs, Submit};
    use super::*;

    const OLD: FileId = FileId::from_bytes([1; 32]);
    const NEW: FileId = FileId::from_bytes([2; 32]);
    const DAY: Duration = Duration::from_secs(24 * 60 * 60);
    const START: Timestamp = Timestamp::from_millis(0);

    fn delivery(file: FileId, digest: Option<u64>) -> Fetch {
        Fetch { digest, fetched_at: START, ..Fetch::reviewed(file) }
    }

    fn scheduled(delivered: &Fetch) -> Baseline<'_> {
        Baseline {
            delivered: Some(delivered),
            was_held: false,
            is_public: true,
            is_requested: false,
            rules_changed_at: None,
        }
    }

    #[test]
    fn only_other_rows_are_a_change() {
        for (case, digest, fetched, expected) in [
            ("the same bytes", None, delivery(OLD, None), SameAs(OLD)),
            ("other bytes", None, delivery(NEW, None), Submit),
            ("the rows in another order", Some(7), delivery(NEW, Some(7)), SameAs(OLD)),
            ("other rows", Some(7), delivery(NEW, Some(8)), Submit),
        ] {
            assert_eq!(scheduled(&delivery(OLD, digest)).decide(&fetched), expected, "{case}");
        }
    }

    #[test]
    fn an_unchanged_source_is_submitted_only_where_a_person_expects_it() {
        let old = delivery(OLD, None);
        let usual = scheduled(&old);
        let requested = Baseline { is_requested: true, ..usual };
        for (case, baseline, expected) in [
            ("the first run", Baseline { delivered: None, ..usual }, Submit),
            ("a request", requested, SameAs(OLD)),
            ("a correction or a lost file", Baseline { is_public: false, ..usual }, SameAs(OLD)),
            ("the same and a request", Baseline { is_public: false, ..requested }, Submit),
            ("other rules", Baseline { rules_changed_at: Some(START), ..usual }, Submit),
            ("a hold", Baseline { was_held: true, ..usual }, SameAs(OLD)),
        ] {
            assert_eq!(baseline.decide(&old), expected, "{case}");
        }
    }

    #[test]
    fn a_conditional_request_is_made_only_while_its_response_can_be_trusted() {
        let dated = delivery(OLD, None);
        let mut tagged = dated.clone();
        tagged.validators.etag = Some("\"1\"".to_owned());
        let requested = |delivery| Baseline { is_requested: true, ..scheduled(delivery) };
        for (case, baseline, days, expected) in [
            ("within a week", scheduled(&dated), 6, true),
            ("after a week", scheduled(&tagged), 7, false),
            ("during a hold", Baseline { was_held: true, ..scheduled(&tagged) }, 0, false),
            ("a request with an ETag", requested(&tagged), 0, true),
            ("a request with only a date", requested(&dated), 0, false),
            (
                "a request for a lost file",
                Baseline { is_public: false, ..requested(&tagged) },
                0,
                false,
            ),
        ] {
            assert_eq!(baseline.validators(START.after(DAY * days)).is_some(), expected, "{case}");
        }
    }
}
