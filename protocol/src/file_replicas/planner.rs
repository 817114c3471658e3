//! The state machine that decides which files one node holds, audits and releases.
//!
//! The caller reports catalogues, offers and the results of earlier actions, and then calls
//! [`Planner::step`] for the next actions. `copies` manages this node's own disk, `walk` manages
//! the other holders of a file, and `audits` exchanges the messages.
//!
//! Invariant: nothing here has to be stored. After a restart, the copies on the disk are restored
//! and every holder is audited again.

mod audits;
mod copies;
mod listings;
mod peer;
mod report;
mod schedule;
#[cfg(test)]
mod tests;
mod walk;
mod watch;

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use copies::Copies;
use listings::Listings;
use peer::Peer;
use schedule::Schedules;
use watch::Watches;

use super::wire::Challenge;
use super::{FileKey, Offers, Role, Rules};
use crate::id::{AgencyId, EntityId, FileId, NodeId};
use crate::time::Timestamp;

const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(60 * 60);
const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// The intervals of audit and repair.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Timing {
    /// Each holder is audited for each file once in every such interval, at a random time.
    pub audit_every: Duration,
    /// How often a holder with no audit due gets a liveness probe.
    pub probe_every: Duration,
    /// How long a holder may be offline before it is replaced, if enough other copies are
    /// reachable.
    pub replace_after: Duration,
}

impl Default for Timing {
    fn default() -> Self {
        Self { audit_every: DAY, probe_every: HOUR, replace_after: DAY }
    }
}

impl Timing {
    /// Returns how long to wait for a node that may only be restarting, or for offers that may
    /// still be arriving.
    fn short_grace(&self) -> Duration {
        self.replace_after.min(MINUTE)
    }

    /// Returns how long a holder that has lied, or keeps losing a file, does not count towards a
    /// target. One audit proves little about such a node, because a replayed proof is valid for one
    /// chunk.
    fn probation(&self) -> Duration {
        self.audit_every.saturating_mul(30)
    }
}

/// An edition that a dataset shares.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ListedFile {
    /// The hash of the content.
    pub file: FileId,
    /// The signed size.
    pub bytes: u64,
    /// Whether it is the newest edition of its file.
    pub is_newest: bool,
}

/// Work for the caller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// Send an audit, and report its result with [`Planner::answered`].
    Ask {
        /// The agency that is audited.
        agency: AgencyId,
        /// Its node.
        node: NodeId,
        /// The challenges. There are none in a liveness probe.
        challenges: Vec<Challenge>,
    },
    /// Download and store a file, and report the result with [`Planner::fetched`].
    Fetch {
        /// The file. Its bytes may be on the disk already, for another publisher.
        key: FileKey,
        /// A dataset that shares it.
        dataset: EntityId,
        /// The signed size.
        bytes: u64,
        /// The role to store with it.
        role: Role,
    },
    /// Store a new role for a copy.
    Reassign {
        /// The file.
        key: FileKey,
        /// The new role.
        role: Role,
    },
    /// Delete a copy, or the part of it that has arrived.
    Delete {
        /// The file.
        key: FileKey,
        /// The reason.
        reason: Deletion,
        /// Whether the bytes are not held for another publisher as well.
        is_last: bool,
    },
}

/// Why a copy is deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Deletion {
    /// The file may no longer be served.
    Removed,
    /// The operator has excluded it.
    Excluded,
    /// It is not needed here, or does not fit.
    Released,
}

/// The result of an [`Action::Fetch`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FetchOutcome {
    /// The file is verified and stored.
    Stored,
    /// No node delivered it.
    NoSource,
    /// The disk has no space for it.
    DiskFull,
}

/// The results of the proofs in one response.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Audited {
    /// The number of valid proofs.
    pub passed: u64,
    /// The number of invalid proofs.
    pub failed: u64,
}

/// A planted bug, which the simulator must find.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(not(feature = "sim"), expect(unreachable_pub, reason = "only the simulator plants one"))]
pub enum Flaw {
    /// A wrong proof leaves the earlier result in place.
    CountsFailedHolders,
    /// Proofs are not verified.
    TrustsClaims,
    /// Removed files stay listed.
    IgnoresRemovals,
    /// Copies are released without audits of the other copies.
    ReleasesUnchecked,
    /// One agency can fill the whole room.
    IgnoresShares,
}

/// The replica decisions of one node.
#[derive(Debug)]
pub struct Planner {
    own: AgencyId,
    rules: Rules,
    timing: Timing,
    offers: Arc<Offers>,
    /// The time from which the known offers are assumed to be complete.
    settled_at: Timestamp,
    listings: Listings,
    copies: Copies,
    watches: Watches,
    peers: BTreeMap<AgencyId, Peer>,
    /// The keys whose listing has changed since the last step.
    changed: BTreeSet<FileKey>,
    /// The next time that all listed files are considered for this node.
    sweep_at: Timestamp,
    actions: Vec<Action>,
    challenges: audits::ChunkPicker,
    schedules: Schedules,
    /// The time of the latest input.
    now: Timestamp,
    flaw: Option<Flaw>,
}

impl Planner {
    /// Creates a planner without files. The `seed` must be secret, or holders can predict audits.
    pub fn new(
        own: AgencyId,
        rules: Rules,
        timing: Timing,
        seed: [u8; 32],
        now: Timestamp,
    ) -> Self {
        let settled_at = now.after(timing.short_grace());
        Self {
            own,
            copies: Copies::new(rules.room_bytes),
            rules,
            timing,
            offers: Arc::default(),
            settled_at,
            listings: Listings::default(),
            watches: Watches::default(),
            peers: BTreeMap::new(),
            changed: BTreeSet::new(),
            sweep_at: settled_at,
            actions: Vec::new(),
            challenges: audits::ChunkPicker::new(seed),
            schedules: Schedules::new(&seed),
            now,
            flaw: None,
        }
    }

    /// Plants a bug.
    #[cfg(feature = "sim")]
    pub const fn plant(&mut self, flaw: Flaw) {
        self.flaw = Some(flaw);
    }

    fn has(&self, flaw: Flaw) -> bool {
        self.flaw == Some(flaw)
    }

    /// Returns the operator's rules.
    pub const fn rules(&self) -> &Rules {
        &self.rules
    }

    /// Replaces the operator's rules.
    pub fn set_rules(&mut self, rules: Rules) {
        if rules != self.rules {
            self.rules = rules;
            self.copies.is_unbalanced = true;
            self.sweep_at = self.sweep_at.min(self.now);
        }
    }

    /// Replaces the offers. Only those of agencies in good standing belong here.
    pub fn set_offers(&mut self, offers: Arc<Offers>, now: Timestamp) {
        self.now = now;
        if offers == self.offers {
            return;
        }

        let before = core::mem::replace(&mut self.offers, offers);
        self.peers.retain(|agency, peer| {
            let offer = self.offers.get(agency);
            if offer != before.get(agency) {
                peer.offer_changed(now);
            }
            offer.is_some() || peer.must_be_remembered(now, &self.timing)
        });

        // A new node learns the offers one by one, and would at first rank itself high for every
        // file. Later changes must not postpone placement for ever.
        let have_offers_doubled = before.len() * 2 <= self.offers.len();
        if self.settled_at <= now || have_offers_doubled {
            self.settled_at = now.after(self.timing.short_grace());
        }
        self.sweep_at = self.sweep_at.min(self.settled_at);
        self.watches.review_all(now, |_, _| true);
    }

    /// Replaces the editions of a dataset that may be served. Returns the keys that no dataset
    /// lists any more.
    pub fn list(
        &mut self,
        agency: AgencyId,
        dataset: EntityId,
        files: &[ListedFile],
        now: Timestamp,
    ) -> Vec<FileKey> {
        self.now = now;
        if self.has(Flaw::IgnoresRemovals) && files.is_empty() {
            return Vec::new();
        }
        let is_exempt = |key: &FileKey| agency == self.own || self.copies.get(key).is_some();
        let changed = self.listings.replace(agency, dataset, files, is_exempt);
        self.changed.extend(&changed);
        changed.into_iter().filter(|key| self.listings.get(key).is_none()).collect()
    }

    /// Unlists all files of an agency.
    pub fn unlist_agency(&mut self, agency: &AgencyId, now: Timestamp) {
        for dataset in self.listings.datasets_of(agency) {
            self.list(*agency, dataset, &[], now);
        }
    }

    /// Returns the next actions. An unlisted copy is deleted only if `is_complete` confirms that
    /// all its publisher's files are listed, so that nothing is deleted while a store is being
    /// refilled.
    pub fn step(&mut self, now: Timestamp, is_complete: impl Fn(&AgencyId) -> bool) -> Vec<Action> {
        self.now = now;
        for key in self.changed.clone() {
            self.note_age(&key);
        }
        self.rebalance();
        self.delete_unlisted(&is_complete);

        for key in core::mem::take(&mut self.changed) {
            self.on_listing_changed(&key);
        }
        self.delete_unlisted(&is_complete);

        if self.sweep_at <= now {
            self.sweep();
        }
        self.rebalance();
        while let Some(key) = self.watches.pop_due(now) {
            self.review(&key);
        }

        self.start_fetches();
        self.start_audits();
        core::mem::take(&mut self.actions)
    }

    /// Returns when [`Planner::step`] has work, unless another input comes first.
    pub fn next_wake(&self) -> Option<Timestamp> {
        let times =
            [Some(self.sweep_at), self.watches.next_due(), self.next_fetch(), self.next_audit()];
        times.into_iter().flatten().min()
    }
}
