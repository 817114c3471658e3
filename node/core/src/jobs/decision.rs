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

    fn fetch_of(file: FileId, digest: Option<u64>) -> Fetch {
        Fetch { digest, fetched_at: START, ..Fetch::reviewed(file) }
    }

    fn scheduled_run_after(delivered: &Fetch) -> Baseline<'_> {
        Baseline {
            delivered: Some(delivered),
            was_held: false,
            is_public: true,
            is_requested: false,
            rules_changed_at: None,
        }
    }

    #[test]
    fn without_a_row_digest_other_bytes_are_a_change() {
        let published = fetch_of(OLD, None);
        let run = scheduled_run_after(&published);

        assert_eq!(run.decide(&fetch_of(OLD, None)), SameAs(OLD));
        assert_eq!(run.decide(&fetch_of(NEW, None)), Submit);
    }

    #[test]
    fn with_a_row_digest_only_other_rows_are_a_change() {
        let (same_rows, other_rows) = (Some(7), Some(8));
        let published = fetch_of(OLD, same_rows);
        let run = scheduled_run_after(&published);

        assert_eq!(run.decide(&fetch_of(NEW, same_rows)), SameAs(OLD));
        assert_eq!(run.decide(&fetch_of(NEW, other_rows)), Submit);
    }

    #[test]
    fn an_unchanged_source_is_submitted_only_where_a_person_expects_it() {
        let unchanged = fetch_of(OLD, None);
        let scheduled = scheduled_run_after(&unchanged);
        let requested = Baseline { is_requested: true, ..scheduled };

        for (case, baseline, expected) in [
            ("the first run", Baseline { delivered: None, ..scheduled }, Submit),
            ("new rules", Baseline { rules_changed_at: Some(START), ..scheduled }, Submit),
            ("a requested run for a lost file", Baseline { is_public: false, ..requested }, Submit),
            ("a requested run", requested, SameAs(OLD)),
            ("a lost file", Baseline { is_public: false, ..scheduled }, SameAs(OLD)),
            ("a hold", Baseline { was_held: true, ..scheduled }, SameAs(OLD)),
        ] {
            assert_eq!(baseline.decide(&unchanged), expected, "{case}");
        }
    }

    /// Returns a fetch at [`START`] whose response had an entity tag.
    fn fetch_with_etag() -> Fetch {
        let mut fetch = fetch_of(OLD, None);
        fetch.validators.etag = Some("\"1\"".to_owned());
        fetch
    }

    #[test]
    fn a_scheduled_run_sends_validators_for_a_week() {
        let (without_etag, with_etag) = (fetch_of(OLD, None), fetch_with_etag());

        assert!(scheduled_run_after(&without_etag).validators(START.after(6 * DAY)).is_some());
        assert!(scheduled_run_after(&with_etag).validators(START.after(7 * DAY)).is_none());
    }

    #[test]
    fn no_validators_are_sent_while_a_file_is_held() {
        let with_etag = fetch_with_etag();
        let run = Baseline { was_held: true, ..scheduled_run_after(&with_etag) };
        assert!(run.validators(START).is_none());
    }

    #[test]
    fn a_requested_run_trusts_only_an_etag_of_a_public_file() {
        let (without_etag, with_etag) = (fetch_of(OLD, None), fetch_with_etag());
        let requested_run_after =
            |fetch| Baseline { is_requested: true, ..scheduled_run_after(fetch) };
        let for_lost_file = Baseline { is_public: false, ..requested_run_after(&with_etag) };

        assert!(requested_run_after(&with_etag).validators(START).is_some());
        assert!(requested_run_after(&without_etag).validators(START).is_none());
        assert!(for_lost_file.validators(START).is_none());
    }
}
