//! The copies that this node holds or wants: admits them to its room, schedules their downloads and
//! deletes them.
//!
//! Invariant: every copy that is not leaving has its space in the room, from the moment that it is
//! wanted. A download starts only if the copies on the disk leave space for it, in the room
//! and in its agency's share.

mod earlier;

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};

use super::listings::Listing;
use super::{Action, Deletion, FetchOutcome, Flaw, MINUTE, Planner};
use crate::file_replicas::offer::Verdict;
use crate::file_replicas::room::{NoRoom, Room, cost};
use crate::file_replicas::wire::Reply;
use crate::file_replicas::{FileKey, Role, Scope, Usage};
use crate::id::{AgencyId, FileId};
use crate::limits::{REPLICAS_TARGET, SHARED_FILE_BYTES_MAX};
use crate::time::Timestamp;

/// The maximum number of downloads in flight.
const FETCHES_AT_ONCE: usize = 4;

/// The maximum for one agency's files, whose sources may be slow on purpose.
const FETCHES_PER_AGENCY: usize = 3;

/// The backoff after a failed download. It grows fourfold each time, because an attempt contacts
/// every node that might have the file.
const RETRY_MIN: Duration = Duration::from_secs(5);

/// The number of failed downloads after which the node reports the file as unobtainable.
const FAILURES_REPORTED: u32 = 3;

/// How long nothing is fetched after the disk was full.
const DISK_FULL_PAUSE: Duration = Duration::from_secs(10 * 60);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    /// It is fetched at this time or later.
    Wanted(Timestamp),
    Fetching,
    Held,
    /// It is on the disk, but has no space in the room.
    Leaving,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct LocalCopy {
    pub(super) bytes: u64,
    pub(super) role: Role,
    pub(super) state: State,
    /// The last time that the publisher asked this node to hold it.
    pub(super) requested_at: Option<Timestamp>,
    /// The last time that it was fetched or proved, or that a download failed.
    pub(super) checked_at: Option<Timestamp>,
    failures: u32,
}

impl LocalCopy {
    const fn new(bytes: u64, role: Role, state: State) -> Self {
        Self { bytes, role, state, requested_at: None, checked_at: None, failures: 0 }
    }

    fn share_cost(&self) -> u64 {
        if self.role == Role::Pinned { 0 } else { cost(self.bytes) }
    }

    pub(super) const fn is_stored(&self) -> bool {
        matches!(self.state, State::Held | State::Leaving)
    }

    pub(super) fn is_stored_small_copy(&self) -> bool {
        self.role == Role::SmallCopy && self.is_stored()
    }

    /// Brings a postponed download forward, because a source has appeared. The backoff still grows
    /// with the failures, since that source may be the one that does not deliver.
    fn retry(&mut self, now: Timestamp) {
        if let (State::Wanted(at), Some(failed_at)) = (self.state, self.checked_at) {
            let pause = MINUTE.saturating_mul(self.failures.saturating_sub(2).saturating_pow(2));
            self.state = State::Wanted(at.min(failed_at.after(pause.max(RETRY_MIN)).max(now)));
        }
    }
}

#[derive(Debug)]
pub(super) struct Copies {
    files: BTreeMap<FileKey, LocalCopy>,
    room: Room,
    /// The number of agencies among which the room is divided.
    agencies: usize,
    /// Whether the room must be divided again.
    pub(super) is_unbalanced: bool,
    /// The disk space of the copies that are stored or being fetched.
    disk_bytes: u64,
    /// The part of it that counts towards each agency's share, which includes leaving copies.
    agency_bytes: BTreeMap<AgencyId, u64>,
    queues: BTreeMap<AgencyId, BTreeSet<(Timestamp, FileId)>>,
    /// The downloads in flight, each with the role that the caller stores with it.
    in_flight: BTreeMap<FileKey, Role>,
    /// The pinned files that fit only if other copies leave.
    displacing: BTreeSet<FileKey>,
    /// The pinned files that have failed, and then given their room to another pin. They keep their
    /// place in the backoff.
    set_aside: BTreeMap<FileKey, LocalCopy>,
    /// The copies without a listing, which are deleted once that is known to be a removal.
    unlisted: BTreeSet<FileKey>,
    /// The copies of earlier editions, each with the time at which a newer one was listed.
    earlier: BTreeMap<FileKey, Timestamp>,
    paused_until: Timestamp,
    /// Whether a copy was refused for lack of room since the last sweep.
    has_refused: bool,
}

impl Copies {
    pub(super) fn new(room_bytes: u64) -> Self {
        Self {
            files: BTreeMap::new(),
            room: Room::new(room_bytes, 0),
            agencies: 0,
            is_unbalanced: false,
            disk_bytes: 0,
            agency_bytes: BTreeMap::new(),
            queues: BTreeMap::new(),
            in_flight: BTreeMap::new(),
            displacing: BTreeSet::new(),
            set_aside: BTreeMap::new(),
            unlisted: BTreeSet::new(),
            earlier: BTreeMap::new(),
            paused_until: Timestamp::default(),
            has_refused: false,
        }
    }

    pub(super) fn get(&self, key: &FileKey) -> Option<&LocalCopy> {
        self.files.get(key)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&FileKey, &LocalCopy)> {
        self.files.iter()
    }

    pub(super) fn mark_checked(&mut self, key: &FileKey, now: Timestamp) {
        self.update(key, |copy| copy.checked_at = Some(now));
    }

    /// Adds a copy, which has its space in the room unless it is leaving.
    fn insert(&mut self, key: FileKey, copy: LocalCopy) {
        match copy.state {
            State::Wanted(at) => {
                self.queues.entry(key.agency).or_default().insert((at, key.file));
            }
            State::Fetching | State::Held | State::Leaving => {
                self.disk_bytes = self.disk_bytes.saturating_add(cost(copy.bytes));
                let used = self.agency_bytes.entry(key.agency).or_default();
                *used = used.saturating_add(copy.share_cost());
            }
        }
        self.files.insert(key, copy);
    }

    /// Undoes [`Self::insert`].
    fn remove(&mut self, key: &FileKey) -> Option<LocalCopy> {
        let copy = self.files.remove(key)?;
        match copy.state {
            State::Wanted(due_at) => {
                let queue = self.queues.entry(key.agency).or_default();
                queue.remove(&(due_at, key.file));
                if queue.is_empty() {
                    self.queues.remove(&key.agency);
                }
            }
            State::Fetching | State::Held | State::Leaving => {
                self.disk_bytes = self.disk_bytes.saturating_sub(cost(copy.bytes));
                let used_before = self.agency_bytes.remove(&key.agency).unwrap_or(0);
                let used = used_before.saturating_sub(copy.share_cost());
                if used > 0 {
                    self.agency_bytes.insert(key.agency, used);
                }
            }
        }
        Some(copy)
    }

    fn update(&mut self, key: &FileKey, change: impl FnOnce(&mut LocalCopy)) {
        if let Some(mut copy) = self.remove(key) {
            change(&mut copy);
            self.insert(*key, copy);
        }
    }

    /// Removes a copy and frees its space.
    fn forget(&mut self, key: &FileKey) {
        self.unlisted.remove(key);
        self.earlier.remove(key);
        if let Some(copy) = self.remove(key).filter(|copy| copy.state != State::Leaving) {
            self.room.release(copy.role, &key.agency, copy.bytes);
        }
    }
}

impl Planner {
    /// Records a copy that was found on the disk at startup.
    pub fn restore(&mut self, key: FileKey, bytes: u64, role: Role) {
        self.copies.forget(&key);
        self.copies.insert(key, LocalCopy::new(bytes, role, State::Leaving));
        self.copies.is_unbalanced = true;
        self.changed.insert(key);
    }

    pub(super) fn is_excluded(&self, key: &FileKey, listing: &Listing) -> bool {
        self.rules.verdict(&key.agency, &listing.datasets) == Verdict::Excluded
    }

    pub(super) const fn is_over_room(&self) -> bool {
        self.copies.disk_bytes > self.rules.room_bytes
    }

    /// Returns the role that the rules give a copy, or `None` if they leave no place for it.
    fn allowed_role(&self, key: &FileKey, listing: &Listing, role: Role) -> Option<Role> {
        match (self.rules.verdict(&key.agency, &listing.datasets), role) {
            _ if listing.bytes > SHARED_FILE_BYTES_MAX || key.agency == self.own => None,
            (Verdict::Pinned, _) => Some(Role::Pinned),
            (Verdict::Accepted, Role::Pinned) => Some(Role::Replica),
            (Verdict::Accepted, role) => Some(role),
            (Verdict::Excluded | Verdict::NotOffered, _) => None,
        }
    }

    /// Returns the reason why this node would not take on a file now.
    pub(super) fn refusal(&self, key: &FileKey, listing: &Listing) -> Option<Reply> {
        let Some(role) = self.allowed_role(key, listing, Role::Replica) else {
            return Some(Reply::Declined);
        };
        if let Err(no_room) = self.copies.room.check(role, &key.agency, listing.bytes)
            && self.displaced_by(key, listing).is_none()
        {
            return Some(match no_room {
                NoRoom::Full => Reply::Full,
                NoRoom::OverShare => Reply::OverShare,
            });
        }
        (self.copies.paused_until > self.now).then_some(Reply::Full)
    }

    /// Returns the reply about a file that has not arrived yet.
    pub(super) fn progress(&self, copy: &LocalCopy) -> Reply {
        if self.copies.paused_until > self.now {
            Reply::Full
        } else if copy.failures >= FAILURES_REPORTED {
            Reply::Unobtainable
        } else {
            Reply::Fetching
        }
    }

    /// Takes on a file in a role, or in the one that the rules give it. Does nothing if the file is
    /// wanted or stored already.
    pub(super) fn want(
        &mut self,
        key: &FileKey,
        listing: &Listing,
        role: Role,
    ) -> Result<(), NoRoom> {
        if self.copies.get(key).is_some() {
            return Ok(());
        }

        let role = self.allowed_role(key, listing, role).ok_or(NoRoom::Full)?;
        if role == Role::Replica
            && self.copies.room.check(role, &key.agency, listing.bytes).is_err()
        {
            self.displace_for(key, listing);
        }

        let admitted = self.copies.room.admit(role, &key.agency, listing.bytes);
        // A pin displaces other copies, which the next division of the room decides.
        if admitted.is_err() && role == Role::Pinned {
            self.copies.displacing.insert(*key);
        }
        self.copies.has_refused |= admitted.is_err();
        admitted?;

        self.copies.set_aside.remove(key);
        // Small copies wait for the replicas that are needed.
        let due_at = if role == Role::SmallCopy { self.now } else { Timestamp::default() };
        self.copies.insert(*key, LocalCopy::new(listing.bytes, role, State::Wanted(due_at)));
        self.note_age(key);
        Ok(())
    }

    /// Records that a node with the file relies on this node's copy.
    pub(super) fn note_request(&mut self, key: &FileKey, is_by_publisher: bool) {
        let now = self.now;
        if self.copies.get(key).is_some_and(|copy| copy.role == Role::SmallCopy) {
            self.reassign(key, Role::Replica);
        }
        self.copies.update(key, |copy| {
            if is_by_publisher {
                copy.requested_at = Some(now);
            }
            copy.retry(now);
        });
    }

    /// Tries again to fetch the files of an agency whose node has connected.
    pub(super) fn retry_fetches_of(&mut self, agency: &AgencyId) {
        let now = self.now;
        let queue = self.copies.queues.get(agency).into_iter().flatten();
        let postponed: Vec<_> = queue.rev().take_while(|(at, _)| *at > now).copied().collect();
        for (_, file) in postponed {
            self.copies.update(&FileKey { file, agency: *agency }, |copy| copy.retry(now));
        }
    }

    /// Gives a copy another role if it fits there, and returns whether it does.
    pub(super) fn reassign(&mut self, key: &FileKey, role: Role) -> bool {
        let copy = self.copies.get(key).copied().filter(|copy| copy.state != State::Leaving);
        let Some(copy) = copy else { return false };
        if copy.role == role || !self.copies.room.reassign(copy.role, role, &key.agency, copy.bytes)
        {
            return false;
        }

        self.copies.update(key, |copy| copy.role = role);
        if copy.is_stored() {
            self.actions.push(Action::Reassign { key: *key, role });
            self.watches.review(*key, self.now);
        }
        true
    }

    pub(super) fn delete(&mut self, key: &FileKey, reason: Deletion) {
        self.copies.forget(key);
        let is_last = self.copies.files.range(FileKey::all_of(key.file)).next().is_none();
        self.actions.push(Action::Delete { key: *key, reason, is_last });
        if self.copies.has_refused {
            self.sweep_at = self.sweep_at.min(self.now.after(self.timing.probe_every));
        }
    }

    /// Acts on a file whose listing has changed.
    pub(super) fn on_listing_changed(&mut self, key: &FileKey) {
        let listing = self.listings.get(key);
        let copy = self.copies.get(key).copied();
        self.copies.set_aside.remove(key);
        if key.agency == self.own || copy.is_some_and(|copy| copy.is_stored()) {
            self.watches.review(*key, self.now);
        } else {
            self.watches.review_if_watched(*key, self.now);
        }

        let Some(listing) = listing else {
            if copy.is_some() {
                self.copies.unlisted.insert(*key);
            }
            return;
        };
        self.copies.unlisted.remove(key);

        if let Some(copy) = copy {
            self.revalidate_copy(key, &copy, &listing);
        }
        self.take_on_if_placed(key, &listing);
    }

    /// Deletes a copy that its new listing rules out, or notes that it needs another role.
    fn revalidate_copy(&mut self, key: &FileKey, copy: &LocalCopy, listing: &Listing) {
        let is_pending_small_copy = copy.role == Role::SmallCopy && !copy.is_stored();
        if self.is_excluded(key, listing) {
            self.delete(key, Deletion::Excluded);
        } else if copy.bytes != listing.bytes {
            self.delete(key, Deletion::Removed);
        } else if is_pending_small_copy && !listing.is_small() {
            self.delete(key, Deletion::Released);
        } else if self.allowed_role(key, listing, copy.role) != Some(copy.role) {
            self.copies.is_unbalanced = true;
        }
    }

    /// Takes on a file that is pinned, placed here or small, without being asked.
    fn take_on_if_placed(&mut self, key: &FileKey, listing: &Listing) {
        let Some(role) = self.allowed_role(key, listing, Role::Replica) else { return };
        // Until the offers have settled, this node would rank itself too high.
        let are_offers_settled = self.settled_at <= self.now;
        let is_placed = role == Role::Pinned
            || (are_offers_settled && self.offers.is_among_first(REPLICAS_TARGET, key, &self.own));
        if is_placed && self.copies.get(key).is_some_and(|copy| copy.role == Role::SmallCopy) {
            self.reassign(key, role);
        }

        let is_taken_on = is_placed && self.want(key, listing, role).is_ok();
        if !is_taken_on && listing.is_small() {
            self.want(key, listing, Role::SmallCopy).ok();
        }
    }

    /// Considers every listed file for this node.
    pub(super) fn sweep(&mut self) {
        let is_settled = self.settled_at <= self.now;
        self.sweep_at =
            if is_settled { self.now.after(self.timing.audit_every) } else { self.settled_at };
        self.copies.has_refused = false;
        let accepts_files = self.rules.is_for_everyone || !self.rules.pins.is_empty();
        if self.rules.room_bytes == 0 || !accepts_files {
            return;
        }

        let mut next = self.listings.next_key(None);
        while let Some(key) = next {
            if let Some(listing) = self.listings.get(&key) {
                self.take_on_if_placed(&key, &listing);
                self.watch_if_orphaned(&key);
            }
            next = self.listings.next_key(next);
        }
    }

    /// Checks the replicas of a small copy whose publisher is gone. They may be gone too, and then
    /// no other node watches the file.
    fn watch_if_orphaned(&mut self, key: &FileKey) {
        let has_small_copy = self.copies.get(key).is_some_and(LocalCopy::is_stored_small_copy);
        if !has_small_copy || self.offers.get(&key.agency).is_none() {
            return;
        }

        let publisher_away_since = self.peer(key.agency).away_since;
        if publisher_away_since
            .is_some_and(|since| self.now.since(since) >= self.timing.replace_after)
        {
            self.propose(*key);
        }
    }

    /// Deletes the copies that no dataset lists. A stored copy stays until its publisher's listing
    /// is complete, unless that agency is excluded.
    pub(super) fn delete_unlisted(&mut self, is_complete: &impl Fn(&AgencyId) -> bool) {
        let mut completeness = BTreeMap::new();
        let unlisted: Vec<FileKey> = self.copies.unlisted.iter().copied().collect();
        for key in unlisted {
            if self.listings.get(&key).is_some() {
                continue;
            }
            let is_stored = self.copies.get(&key).is_some_and(LocalCopy::is_stored);
            // A stored copy may be missing from the listing only because that is still being filled.
            let mut is_listing_complete =
                || *completeness.entry(key.agency).or_insert_with(|| is_complete(&key.agency));
            if !is_stored || is_listing_complete() {
                self.delete(&key, Deletion::Removed);
            } else if self.rules.exclusions.contains(&Scope::Agency(key.agency)) {
                self.delete(&key, Deletion::Excluded);
            }
        }
    }

    /// Divides the room again if the rules or the number of agencies have changed. Pins come first,
    /// then newest editions, then stored copies, then the downloads that are due first. A stored copy
    /// that no longer fits becomes leaving.
    pub(super) fn rebalance(&mut self) {
        let agencies = self.agencies_sharing_room();
        let waiting_pins = core::mem::take(&mut self.copies.displacing);
        let was_unbalanced = core::mem::take(&mut self.copies.is_unbalanced);
        if !was_unbalanced && agencies == self.copies.agencies && waiting_pins.is_empty() {
            return;
        }

        for key in waiting_pins {
            self.add_waiting_pin(key);
        }
        let copies = self.copies_by_priority();

        self.copies.agencies = agencies;
        self.copies.room = Room::new(self.rules.room_bytes, agencies);
        for (key, role) in copies {
            self.readmit_copy(key, role);
        }
    }

    /// Returns the number of other agencies that get a share of the room.
    fn agencies_sharing_room(&self) -> usize {
        if self.has(Flaw::IgnoresShares) {
            return 0;
        }
        let offering = self.offers.len() - usize::from(self.offers.get(&self.own).is_some());
        offering.max(self.listings.publishers(&self.own))
    }

    /// Adds a pinned file that did not fit, so that it competes for the room.
    fn add_waiting_pin(&mut self, key: FileKey) {
        if self.copies.get(&key).is_none()
            && let Some(listing) = self.listings.get(&key)
        {
            let new_copy =
                LocalCopy::new(listing.bytes, Role::Pinned, State::Wanted(Timestamp::default()));
            let copy = self.copies.set_aside.remove(&key).unwrap_or(new_copy);
            self.copies.insert(key, copy);
        }
    }

    /// Returns the copies in the order in which they get room, each with the role that the rules allow.
    fn copies_by_priority(&self) -> Vec<(FileKey, Option<Role>)> {
        let mut ranked = Vec::new();
        for (key, copy) in self.copies.iter() {
            let listing = self.listings.get(key);
            let role = match &listing {
                Some(listing) => self.allowed_role(key, listing, copy.role),
                None => Some(copy.role),
            };

            // `false` sorts first, so pins lead, then newest editions, and then stored copies.
            let is_earlier_edition = listing.is_some_and(|listing| !listing.is_newest);
            let priority = (role != Some(Role::Pinned), is_earlier_edition, !copy.is_stored());
            let due_at = if let State::Wanted(due_at) = copy.state { Some(due_at) } else { None };
            ranked.push((priority, role, due_at, copy.state == State::Leaving, *key));
        }
        ranked.sort_unstable();
        ranked.into_iter().map(|(_, role, .., key)| (key, role)).collect()
    }

    /// Gives a copy its space in a room that is being divided again.
    fn readmit_copy(&mut self, key: FileKey, allowed_role: Option<Role>) {
        let Some(before) = self.copies.remove(&key) else { return };
        let fits = allowed_role
            .is_some_and(|role| self.copies.room.admit(role, &key.agency, before.bytes).is_ok());
        let after = match allowed_role {
            Some(role) if fits && before.is_stored() => {
                LocalCopy { role, state: State::Held, ..before }
            }
            Some(role) if fits => LocalCopy { role, ..before },
            Some(_) | None => LocalCopy { state: State::Leaving, ..before },
        };
        self.copies.insert(key, after);
        self.copies.has_refused |= !fits;

        if self.listings.get(&key).is_some_and(|listing| self.is_excluded(&key, &listing)) {
            self.delete(&key, Deletion::Excluded);
        } else if before.is_stored() {
            self.follow_readmission(key, &before, &after);
        } else if !fits {
            self.drop_download(key, before);
        }
    }

    /// Acts on a change in a stored copy's role or state.
    fn follow_readmission(&mut self, key: FileKey, before: &LocalCopy, after: &LocalCopy) {
        if after.role != before.role {
            self.actions.push(Action::Reassign { key, role: after.role });
        }
        if after.role != before.role || after.state != before.state {
            self.watches.review(key, self.now).release_at = None;
        }
    }

    /// Gives up a download that no longer fits. A failing pin keeps its backoff for its next attempt.
    fn drop_download(&mut self, key: FileKey, copy: LocalCopy) {
        self.delete(&key, Deletion::Released);
        let is_failing_pin = copy.role == Role::Pinned && copy.failures > 0;
        if is_failing_pin && copy.state != State::Fetching {
            self.copies.set_aside.insert(key, copy);
        }
    }

    /// Returns the download that is next in turn, and its earliest time.
    fn next_download(&self) -> Option<(Timestamp, FileKey)> {
        let Copies { in_flight, queues, paused_until, .. } = &self.copies;
        if in_flight.len() >= FETCHES_AT_ONCE {
            return None;
        }

        let candidates = queues.iter().filter_map(|(agency, queue)| {
            let &(due_at, file) = queue.first()?;
            let key = FileKey { file, agency: *agency };
            let running = in_flight.keys().filter(|other| other.agency == *agency).count();
            let may_start = running < FETCHES_PER_AGENCY
                && self.has_space_for_download(&key)
                && !self.is_downloading(file);
            // Among the downloads that are due, the agency with the fewest in flight goes first.
            may_start.then_some((due_at.max(self.now), running, due_at, key))
        });
        let (start_at, .., key) = candidates.min()?;
        Some((start_at.max(*paused_until), key))
    }

    /// Returns whether a wanted copy fits beside all that is on the disk, including leaving copies.
    fn has_space_for_download(&self, key: &FileKey) -> bool {
        let Some(copy) = self.copies.get(key) else { return false };
        let fits_in_room =
            self.copies.disk_bytes.saturating_add(cost(copy.bytes)) <= self.rules.room_bytes;

        let used_by_agency = self.copies.agency_bytes.get(&key.agency).copied().unwrap_or(0);
        let fits_in_share =
            used_by_agency.saturating_add(copy.share_cost()) <= self.copies.room.share_bytes();
        fits_in_room && (fits_in_share || copy.role == Role::Pinned)
    }

    /// Returns whether these bytes are being fetched for any agency.
    fn is_downloading(&self, file: FileId) -> bool {
        self.copies.in_flight.range(FileKey::all_of(file)).next().is_some()
    }

    pub(super) fn next_fetch(&self) -> Option<Timestamp> {
        self.next_download().map(|(at, _)| at)
    }

    pub(super) fn start_fetches(&mut self) {
        while let Some((start_at, key)) = self.next_download()
            && start_at <= self.now
        {
            let (Some(listing), Some(copy)) = (self.listings.get(&key), self.copies.get(&key))
            else {
                self.delete(&key, Deletion::Removed);
                continue;
            };
            let dataset = listing.dataset;
            let bytes = copy.bytes;
            let role = copy.role;
            self.actions.push(Action::Fetch { key, dataset, bytes, role });
            self.copies.update(&key, |copy| copy.state = State::Fetching);
            self.copies.in_flight.insert(key, role);
        }
    }

    /// Records the result of an [`Action::Fetch`].
    pub fn fetched(&mut self, key: &FileKey, outcome: FetchOutcome, now: Timestamp) {
        self.now = now;
        let Some(role_at_start) = self.copies.in_flight.remove(key) else { return };
        let Some(copy) = self.copies.get(key).copied() else {
            // It was deleted meanwhile, perhaps before its last bytes were written.
            return self.delete(key, Deletion::Removed);
        };
        if copy.state != State::Fetching {
            return;
        }

        let (state, failures) = match outcome {
            FetchOutcome::Stored => (State::Held, 0),
            FetchOutcome::NoSource => {
                let backoff = RETRY_MIN.saturating_mul(4_u32.saturating_pow(copy.failures));
                let retry_at = now.after(backoff.min(self.timing.audit_every));
                (State::Wanted(retry_at), copy.failures.saturating_add(1))
            }
            FetchOutcome::DiskFull => {
                self.copies.paused_until = now.after(DISK_FULL_PAUSE.min(self.timing.probe_every));
                // Smaller files behind it in the queue may still fit.
                (State::Wanted(self.copies.paused_until), copy.failures.saturating_add(1))
            }
        };

        let updated = LocalCopy { state, failures, checked_at: Some(now), ..copy };
        self.copies.update(key, |copy| *copy = updated);
        if state == State::Held {
            if role_at_start != copy.role {
                self.actions.push(Action::Reassign { key: *key, role: copy.role });
            }
            self.watches.review(*key, now);
        }
    }

    /// Records that a stored file was damaged or missing, and that the caller has deleted it.
    pub fn lost(&mut self, file: &FileId, now: Timestamp) {
        self.now = now;
        let copies = self.copies.files.range(FileKey::all_of(*file));
        let stored: Vec<_> = copies
            .filter(|(_, copy)| copy.is_stored())
            .map(|(key, copy)| (*key, copy.state))
            .collect();

        for (key, state) in stored {
            if state == State::Leaving {
                self.copies.forget(&key);
            } else {
                self.copies.update(&key, |copy| copy.state = State::Wanted(Timestamp::default()));
            }
            self.watches.review_if_watched(key, now);
        }
    }

    /// Returns the use of the room.
    pub fn usage(&self) -> Usage {
        let copies = &self.copies;
        let queued = copies.queues.values().map(BTreeSet::len).sum::<usize>();
        let is_fetching =
            |key: &&FileKey| copies.get(key).is_some_and(|copy| copy.state == State::Fetching);
        let waiting = queued + copies.in_flight.keys().filter(is_fetching).count();
        Usage {
            room_bytes: self.rules.room_bytes,
            used_bytes: copies.disk_bytes,
            share_bytes: copies.room.share_bytes(),
            files: (copies.files.len() - waiting) as u64,
            waiting: waiting as u64,
            is_disk_full: copies.paused_until > self.now,
        }
    }
}
