//! Per-agency quotas and rate limits on the storage and processing time that an agency can use.
//!
//! An agency over its quota is throttled and shown as such, whichever peer relays its data. Its
//! newest head stays recorded as claimed, but is not forwarded by gossip, and is fetched once the
//! quota allows.
//!
//! # Invariants
//!
//! - A fetch in progress is always finished, so a catalogue is complete up to some head before its
//!   agency has to wait.
//! - Throttling ends automatically, unless the agency publishes more than its quota. In that case
//!   it ends with a head that is within the quota. While the disk is full, all other agencies wait.
//! - This node's own agency is never throttled here.

use core::time::Duration;
use std::collections::BTreeMap;

use super::Replica;
use crate::bucket::Bucket;
use crate::catalogue::Catalogue;
use crate::head::Head;
use crate::id::AgencyId;
use crate::limits::{
    AGENCIES_MAX, BYTES_PER_AGENCY_MAX, CHANGES_PER_AGENCY_A_DAY, CHANGES_PER_AGENCY_BURST,
    HEAD_PER_AGENCY_EVERY, HEADS_PER_AGENCY_BURST, RECORDS_PER_AGENCY_MAX,
};
use crate::store::Store;
use crate::time::Timestamp;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// The number of scanned records that is charged as one change. Finding an agency's pruned
/// withdrawals scans all its records.
const SCANNED_RECORDS_PER_CHANGE: u64 = 1_000;

/// The end of time, for a quota that waiting does not restore.
pub(super) const NEVER: Timestamp = Timestamp::from_millis(u64::MAX);

/// Why an agency is throttled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Quota {
    /// Its newest head commits to more records than its quota.
    #[error("the agency has {offered} records, but its quota is {records_max}")]
    Records {
        /// The number of records in the head.
        offered: u64,
        /// The quota: the global limit, or the one that the council has set.
        records_max: u64,
    },
    /// Its newest head commits to more bytes than one agency may have.
    #[error("the agency has {0} bytes of records, but the limit is {BYTES_PER_AGENCY_MAX}")]
    Bytes(u64),
    /// It signs heads faster than they are fetched.
    #[error("the agency signs more than one head every two seconds; only the newest is fetched")]
    Heads,
    /// Disk space is low, as set by [`Replica::set_short_of_room`].
    #[error("this node is low on disk space")]
    Disk,
    /// It has changed or withdrawn more records than it may in a day.
    #[error("the agency has changed more than {CHANGES_PER_AGENCY_A_DAY} records per day")]
    Changes,
}

/// An agency whose fetch is delayed by a quota.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ThrottledAgency {
    /// The agency.
    pub agency: AgencyId,
    /// The exceeded quota.
    pub quota: Quota,
    /// When the throttling began.
    pub since: Timestamp,
    /// When fetching resumes, or `None` if waiting alone will not help.
    pub until: Option<Timestamp>,
}

#[derive(Debug)]
struct Usage {
    /// The budget for heads forwarded by gossip.
    gossiped_heads: Bucket,
    /// The budget for completed heads. It is separate so that gossip at the full rate cannot starve
    /// fetching.
    completed_heads: Bucket,
    /// The budget for changed or withdrawn records.
    changes: Bucket,
    throttled_since: Option<Timestamp>,
}

impl Default for Usage {
    fn default() -> Self {
        let heads = Bucket::new(HEADS_PER_AGENCY_BURST, 1, HEAD_PER_AGENCY_EVERY);
        Self {
            gossiped_heads: heads,
            completed_heads: heads,
            changes: Bucket::new(CHANGES_PER_AGENCY_BURST, CHANGES_PER_AGENCY_A_DAY, DAY),
            throttled_since: None,
        }
    }
}

impl Usage {
    fn is_idle(&self, now: Timestamp) -> bool {
        let buckets = [&self.gossiped_heads, &self.completed_heads, &self.changes];
        self.throttled_since.is_none() && buckets.into_iter().all(|bucket| bucket.is_full(now))
    }
}

/// Each agency's recent use of its budgets.
#[derive(Debug, Default)]
pub(super) struct Quotas(BTreeMap<AgencyId, Usage>);

impl Quotas {
    fn usage(&mut self, agency: AgencyId, now: Timestamp) -> &mut Usage {
        if !self.0.contains_key(&agency) && self.0.len() >= AGENCIES_MAX {
            self.0.retain(|_, usage| !usage.is_idle(now));
        }
        self.0.entry(agency).or_default()
    }
}

impl<S: Store> Replica<S> {
    /// Sets whether disk space is low. While it is, no records of other agencies are accepted.
    /// Stored records are still served, and our own agency can still publish.
    pub fn set_short_of_room(&mut self, is_short_of_room: bool) {
        if core::mem::replace(&mut self.is_short_of_room, is_short_of_room) != is_short_of_room {
            self.fetches.unpark();
        }
    }

    /// Returns the agencies whose fetch is delayed by a quota.
    pub fn throttled_agencies(&self) -> Vec<ThrottledAgency> {
        let mut throttled = Vec::new();
        for catalogue in self.catalogues.iter() {
            let Some((quota, ends_at)) = self.quota_delay(catalogue) else { continue };
            let agency = catalogue.id();
            let usage = self.quotas.0.get(&agency);
            let since = usage.and_then(|usage| usage.throttled_since).unwrap_or(self.now);
            let until = (ends_at < NEVER).then_some(ends_at);
            throttled.push(ThrottledAgency { agency, quota, since, until });
        }
        throttled
    }

    /// Returns when an agency's claimed head may be fetched, which is now unless it exceeds a
    /// quota.
    pub(super) fn may_fetch_at(&self, agency: &AgencyId) -> Timestamp {
        let catalogue = self.catalogues.get(agency);
        let over = catalogue.and_then(|catalogue| self.quota_delay(catalogue));
        over.map_or(self.now, |(_, at)| at)
    }

    /// Charges an agency for a new gossiped head. Returns whether the head may be forwarded and its
    /// records applied.
    pub(super) fn try_spend_head_budget(&mut self, agency: AgencyId) -> bool {
        let now = self.now;
        if self.own_agency() == Some(agency) {
            return true;
        }
        let Some(catalogue) = self.catalogues.get(&agency) else { return true };
        let is_over_quota = self.quota_delay(catalogue).is_some();
        let usage = self.quotas.usage(agency, now);
        let may_forward = !is_over_quota && usage.gossiped_heads.take(1, now);
        if may_forward {
            usage.throttled_since = None;
        } else {
            usage.throttled_since.get_or_insert(now);
        }
        may_forward
    }

    /// Charges a commit to its agency's budgets.
    pub(super) fn charge_commit(
        &mut self,
        catalogue: &Catalogue,
        changes: usize,
        has_new_head: bool,
    ) {
        let agency = catalogue.id();
        let now = self.now;
        if self.own_agency() == Some(agency) || (changes == 0 && !has_new_head) {
            return;
        }

        // Finding the withdrawals that a head prunes scans all the agency's records.
        let previous_floor = self.catalogues.get(&agency).map_or(0, Catalogue::held_floor);
        let is_pruned = catalogue.held_floor() > previous_floor;
        let scan_cost =
            if is_pruned { catalogue.record_count() / SCANNED_RECORDS_PER_CHANGE } else { 0 };
        let changes = u64::try_from(changes).unwrap_or(u64::MAX).saturating_add(scan_cost);

        let usage = self.quotas.usage(agency, now);
        usage.changes.charge(changes, now);
        if has_new_head {
            usage.completed_heads.charge(1, now);
            if catalogue.claimed.is_none() {
                usage.throttled_since = None;
            }
        }
    }

    /// Returns the quota that delays fetching an agency's claimed head, and when the delay ends.
    fn quota_delay(&self, catalogue: &Catalogue) -> Option<(Quota, Timestamp)> {
        let agency = catalogue.id();
        let now = self.now;
        let claimed = catalogue.claimed.as_ref()?;
        if self.own_agency() == Some(agency) || self.is_blocked(&agency) {
            return None;
        }

        if self.is_short_of_room {
            return Some((Quota::Disk, NEVER));
        }
        if let Some(quota) = exceeded_size_quota(claimed, self.records_max(catalogue)) {
            return Some((quota, NEVER));
        }

        let held_head = catalogue.head.as_ref()?;
        let usage = self.quotas.0.get(&agency)?;
        let changes_delay = (Quota::Changes, usage.changes.ready_at(1, now));
        let heads_delay = (Quota::Heads, usage.completed_heads.ready_at(1, now));
        let delays =
            [changes_delay, heads_delay].into_iter().filter(|(_, ready_at)| *ready_at > now);
        let longest_delay = delays.max_by_key(|(_, ready_at)| *ready_at)?;

        // A fetch in progress is always finished. This is checked last because it computes a hash.
        catalogue.fulfils(held_head).then_some(longest_delay)
    }

    /// Returns whether an agency's claimed head exceeds its quota, so that its records are not
    /// expected.
    pub(super) fn exceeds_size_quota(&self, catalogue: &Catalogue) -> bool {
        let records_max = self.records_max(catalogue);
        let claimed = catalogue.claimed.as_ref();
        claimed.is_some_and(|claimed| exceeded_size_quota(claimed, records_max).is_some())
    }

    /// Returns the most records that an agency's next head may have, including withdrawals. An agency
    /// whose quota was lowered below its held head cannot add records, but can replace and withdraw them.
    pub(super) fn records_max(&self, catalogue: &Catalogue) -> u64 {
        let member = self.federation().member(&catalogue.id());
        let quota = member.map_or(RECORDS_PER_AGENCY_MAX, |member| member.records_max);
        quota.max(catalogue.head.as_ref().map_or(0, record_count))
    }
}

fn record_count(head: &Head) -> u64 {
    let commitment = head.commitment();
    commitment.live_count.saturating_add(commitment.withdrawal_count)
}

fn exceeded_size_quota(head: &Head, records_max: u64) -> Option<Quota> {
    let commitment = head.commitment();
    let offered = record_count(head);
    if offered > records_max {
        Some(Quota::Records { offered, records_max })
    } else if commitment.bytes > BYTES_PER_AGENCY_MAX {
        Some(Quota::Bytes(commitment.bytes))
    } else {
        None
    }
}
