//! Reports on the planner's state: the holders of a file, and this node's own copies.
//!
//! Invariant: a count is computed from the latest audits each time that it is requested.

use super::Planner;
use super::copies::State;
use super::watch::{Check, Outcome, Watch};
use crate::file_replicas::wire::Reply;
use crate::file_replicas::{FileKey, FileStatus, HeldCopy, HolderState, Shortfall};
use crate::id::{AgencyId, EntityId, FileId};
use crate::limits::REPLICAS_TARGET;
use crate::time::Timestamp;

impl Planner {
    /// Returns the datasets that have listed files.
    pub fn datasets(&self) -> impl Iterator<Item = (AgencyId, EntityId)> {
        self.listings.datasets()
    }

    /// Returns the listed files of this node's agency.
    pub fn own_files(&self) -> impl Iterator<Item = FileKey> {
        self.listings.files_of(&self.own).into_iter().map(|file| FileKey { file, agency: self.own })
    }

    /// Returns a dataset that shares a file, and the file's size.
    pub fn listing(&self, key: &FileKey) -> Option<(EntityId, u64)> {
        self.listings.get(key).map(|listing| (listing.dataset, listing.bytes))
    }

    /// Returns the agencies' listings of a file.
    #[doc(hidden)]
    pub fn keys_of(&self, file: FileId) -> impl Iterator<Item = FileKey> {
        self.listings.keys_of(file)
    }

    /// Returns whether a file is listed, but only as an earlier edition.
    #[doc(hidden)]
    pub fn is_earlier_edition(&self, file: &FileId) -> bool {
        let listings = self.listings.keys_of(*file).filter_map(|key| self.listings.get(&key));
        listings.map(|listing| listing.is_newest).max() == Some(false)
    }

    /// Returns whether some agency shares a file that the operator has not excluded.
    pub fn may_serve(&self, file: &FileId) -> bool {
        self.listings.keys_of(*file).any(|key| {
            key.agency == self.own
                || self.listings.get(&key).is_some_and(|it| !self.is_excluded(&key, &it))
        })
    }

    /// Returns the copies on this node's disk.
    pub fn copies(&self) -> impl Iterator<Item = HeldCopy> {
        self.copies.iter().filter(|(_, copy)| copy.is_stored()).map(|(key, copy)| HeldCopy {
            key: *key,
            dataset: self.listings.get(key).map(|listing| listing.dataset),
            bytes: copy.bytes,
            role: copy.role,
            is_leaving: copy.state == State::Leaving,
        })
    }

    /// Schedules a check of a file's holders for a visitor, unless that was done recently.
    pub fn inspect(&mut self, key: &FileKey, now: Timestamp) {
        self.now = now;
        if self.listings.get(key).is_some() {
            self.watches.inspect(*key, now, now.after(self.timing.audit_every));
        }
    }

    /// Returns whether this node has a copy that is not counted for lack of a recent check, as
    /// after a restart. The caller may check it and call [`Self::checked`].
    pub fn needs_check(&self, key: &FileKey) -> bool {
        self.own_state(key) == Some(Err(HolderState::Unchecked))
    }

    /// Records that this node has verified its own copy.
    pub fn checked(&mut self, key: &FileKey, now: Timestamp) {
        self.now = now;
        if self.needs_check(key) {
            self.copies.mark_checked(key, now);
        }
    }

    /// Returns this node's audit results for the holders of a file, if it is listed.
    pub fn status(&self, key: &FileKey) -> Option<FileStatus> {
        let listing = self.listings.get(key)?;
        let watch = self.watches.get(key);
        let reviewed_at = watch.and_then(|watch| watch.reviewed_at);
        let (Some(watch), Some(reviewed_at)) = (watch, reviewed_at) else {
            let is_checking = watch.is_some();
            let shortfall = Some(Shortfall::InProgress);
            return Some(FileStatus { is_checking, shortfall, ..FileStatus::default() });
        };

        let mut status = self.classify_holders(key, watch, listing.bytes);
        let is_first_check = status.is_checking && status.holders.is_empty();
        if !is_first_check {
            // The count is only as recent as the oldest audit behind it.
            let oldest_proof = status.holders.iter().map(|(_, passed_at)| *passed_at).min();
            let reply_times =
                watch.checks.iter().filter_map(|(_, check)| check.map(|check| check.at));
            status.checked_at =
                Some(oldest_proof.or_else(|| reply_times.min()).unwrap_or(reviewed_at));
        }
        status.is_checking |= self.watches.is_due(key, self.now);

        let missing = REPLICAS_TARGET.saturating_sub(status.holders.len());
        status.shortfall = (missing > 0).then(|| Shortfall::of(missing, &status.others));
        Some(status)
    }

    /// Divides the audited agencies and this node into those that count as holders and the others.
    fn classify_holders(&self, key: &FileKey, watch: &Watch, bytes: u64) -> FileStatus {
        let audited = watch
            .checks
            .iter()
            .filter(|(agency, _)| *agency != key.agency && self.offers.get(agency).is_some());
        let audited_states =
            audited.map(|(agency, check)| (*agency, self.holder_state(agency, *check, bytes)));
        let own_state = self.own_state(key).map(|state| (self.own, state));

        let mut status = FileStatus { is_exhaustive: watch.is_exhaustive, ..FileStatus::default() };
        let mut counts_as_replica = self.offers.counting(&key.agency);
        for (agency, state) in audited_states.chain(own_state) {
            match state {
                // A leaf cannot be dialled, and only one holder on each host counts as a replica.
                Ok(_) if !counts_as_replica(&agency) => {}
                Err(_) if self.offers.is_leaf(&agency) => {}
                Ok(checked_at) => status.holders.push((agency, checked_at)),
                Err(state) => {
                    let is_unchecked = state == HolderState::Unchecked;
                    status.is_checking |= is_unchecked && agency != self.own;
                    status.is_exhaustive &= !is_unchecked;
                    status.others.push((agency, state));
                }
            }
        }
        status
    }

    /// Returns when an agency passed its last audit of a file, or why it is not counted.
    pub(super) fn holder_state(
        &self,
        agency: &AgencyId,
        check: Option<Check>,
        bytes: u64,
    ) -> Result<Timestamp, HolderState> {
        let peer = self.peers.get(agency).ok_or(HolderState::Unchecked)?;
        // A wrong proof or piece voids all of the agency's earlier results.
        if peer.failed_at.is_some_and(|failed_at| check.is_none_or(|check| check.at <= failed_at)) {
            return Err(HolderState::FailedAudit);
        }
        if peer.away_since.is_some() {
            return Err(HolderState::Unreachable);
        }

        let check = check.ok_or(HolderState::Unchecked)?;
        match check.outcome {
            Outcome::Passed => Ok(check.at),
            Outcome::Unconfirmed => Err(HolderState::Unchecked),
            Outcome::Refused(state) => Err(state),
            Outcome::Fetching | Outcome::Unlisted => {
                let is_within_promise =
                    check.promised_until(peer, bytes).is_some_and(|until| until > self.now);
                Err(if is_within_promise {
                    HolderState::Fetching
                } else {
                    HolderState::Unobtainable
                })
            }
        }
    }

    /// Returns this node's own state as a holder, or `None` if it is not a candidate.
    fn own_state(&self, key: &FileKey) -> Option<Result<Timestamp, HolderState>> {
        if key.agency == self.own {
            return None;
        }

        let listing = self.listings.get(key)?;
        let reply = match self.copies.get(key) {
            Some(copy) if copy.state == State::Held => {
                let is_recent = |checked_at: &Timestamp| {
                    self.now.since(*checked_at) <= 2 * self.timing.audit_every
                };
                return Some(copy.checked_at.filter(is_recent).ok_or(HolderState::Unchecked));
            }
            Some(copy) if !copy.is_stored() => self.progress(copy),
            _ => {
                let is_candidate =
                    self.offers.get(&self.own).is_some_and(|offer| offer.accepts(&key.agency));
                if !is_candidate {
                    return None;
                }
                self.refusal(key, &listing).unwrap_or(Reply::Absent)
            }
        };
        // Without a held copy, this node's state follows from the reply that it would give to an audit.
        let state = match Outcome::of(&reply) {
            Outcome::Refused(state) => state,
            Outcome::Passed | Outcome::Unconfirmed | Outcome::Fetching | Outcome::Unlisted => {
                HolderState::Fetching
            }
        };
        Some(Err(state))
    }
}
