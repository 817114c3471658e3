//! The operator's local block list and, in an open federation, allow list. They apply only to this
//! node.
//!
//! Only the newest head of a blocked agency is kept. That head is forwarded, and counts in
//! reconciliation as if its records were stored. Nodes that block different agencies can therefore
//! still see immediately whether they agree on all others, and a blocking node does not cause
//! endless reconciliation rounds.
//!
//! Invariants: a policy can only be stricter than the council's decisions. A blocked agency's
//! records are never stored, requested, accepted, served or forwarded, and its node gets no more
//! than an outsider without read access. This node's own agency is never blocked.

use std::collections::BTreeSet;

use super::{Output, Replica};
use crate::catalogue::Catalogue;
use crate::federation::Admittance;
use crate::fork::Fork;
use crate::head::Head;
use crate::id::AgencyId;
use crate::store::{Batch, Store};
use crate::time::Timestamp;

/// An operator's block list and allow list for one node.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Policy {
    /// Agencies whose records are not shown, stored or forwarded.
    pub blocked: BTreeSet<AgencyId>,
    /// In an open federation, the only agencies that are accepted besides our own. `None` accepts
    /// all. The block list takes precedence.
    pub allowed: Option<BTreeSet<AgencyId>>,
}

impl Policy {
    /// Returns whether the policy excludes an agency. The replica never applies this to its own
    /// agency.
    pub fn blocks(&self, agency: &AgencyId) -> bool {
        let is_allowed = self.allowed.as_ref().is_none_or(|allowed| allowed.contains(agency));
        self.blocked.contains(agency) || !is_allowed
    }
}

/// Why a policy was rejected. The previous policy stays in force.
#[derive(Debug, thiserror::Error)]
pub enum PolicyError<E> {
    /// The policy has an allow list, but in a federation with a charter the council decides on
    /// membership. A node can only block.
    #[error(
        "an allow list only applies to open federations, and here the council decides on \
         membership; block the agencies whose records you do not want"
    )]
    CouncilDecides,
    /// The policy blocks our own agency.
    #[error("a node cannot block its own agency")]
    OwnAgency,
    /// The store failed.
    #[error(transparent)]
    Store(E),
}

impl<S: Store> Replica<S> {
    /// Replaces the policy, and returns the actions to perform.
    ///
    /// The records of newly blocked agencies are deleted before this returns, and those of
    /// unblocked agencies are fetched again. The policy is not persisted, so the caller must set it
    /// straight after opening the replica.
    pub fn set_policy(
        &mut self,
        policy: Policy,
        now: Timestamp,
    ) -> Result<Vec<Output>, PolicyError<S::Error>> {
        self.now = now;
        if policy.allowed.is_some() && !self.council.is_open() {
            return Err(PolicyError::CouncilDecides);
        }
        if self.own_agency().is_some_and(|own| policy.blocked.contains(&own)) {
            return Err(PolicyError::OwnAgency);
        }
        self.policy = policy;
        self.apply_policy().map_err(PolicyError::Store)?;
        Ok(core::mem::take(&mut self.outputs))
    }

    fn apply_policy(&mut self) -> Result<(), S::Error> {
        self.enforce()?;
        let claimed = self.catalogues.iter().filter(|held| held.claimed.is_some());
        let mut wanted: Vec<AgencyId> = claimed.map(Catalogue::id).collect();
        wanted.retain(|agency| !self.is_blocked(agency));
        for agency in wanted {
            self.fetches.begin(agency);
        }

        self.save()?;
        self.begin_rounds();
        self.advance_fetches();
        Ok(())
    }

    /// Returns the policy in force.
    pub fn policy(&self) -> &Policy {
        &self.policy
    }

    /// Returns whether the local policy blocks an agency, regardless of the council's decisions.
    pub fn is_blocked(&self, agency: &AgencyId) -> bool {
        self.own_agency() != Some(*agency) && self.policy.blocks(agency)
    }

    /// Deletes an agency's records, and keeps only its newest known head.
    pub(super) fn keep_head_only(&mut self, agency: AgencyId) -> Result<(), S::Error> {
        let Some(held) = self.catalogues.get(&agency) else { return Ok(()) };
        let newest = match self.council.admittance(&agency) {
            Admittance::Full | Admittance::Frozen => {
                held.head.iter().chain(&held.claimed).max_by_key(|head| head.rank()).cloned()
            }
            Admittance::Pinned(head) => Some(head.clone()),
            Admittance::Hidden | Admittance::None => None,
        };
        let is_authentic = |head: &Head| head.verify(&held.agency, &self.federation).is_ok();
        let newest = newest.filter(is_authentic);

        self.fetches.remove(&agency);
        let is_done = held.head.is_none() && held.claimed == newest && held.bytes == 0;
        if is_done {
            return Ok(());
        }
        let catalogue = Catalogue { head: None, claimed: newest, ..held.clone() };
        self.commit(Batch::of(catalogue, self.now), None)?;
        self.remove_all(agency)
    }

    /// Returns the heads that count as held and as claimed, in digests and in responses to peers.
    pub(super) fn counted_heads<'a>(
        &'a self,
        catalogue: &'a Catalogue,
    ) -> (Option<&'a Head>, Option<&'a Head>) {
        let agency = catalogue.id();
        let held = catalogue.head.as_ref();
        let claimed = catalogue.claimed.as_ref();
        match self.council.admittance(&agency) {
            _ if self.is_blocked(&agency) => (claimed.or(held), None),
            // Anything that our pinned agency signs later does not concern other nodes.
            Admittance::Pinned(pin) if self.own_agency() == Some(agency) => (Some(pin), None),
            Admittance::Pinned(pin) if self.retains(catalogue) => (Some(pin), None),
            // Our own head from before a key recovery is fetched but not advertised, because it may
            // be a thief's.
            _ if self.own_agency() == Some(agency) => {
                let key_index = catalogue.agency.key_index();
                (held, claimed.filter(|head| head.key_index() == key_index))
            }
            Admittance::Full
            | Admittance::Frozen
            | Admittance::Pinned(_)
            | Admittance::Hidden
            | Admittance::None => (held, claimed),
        }
    }

    /// Returns an agency's fork proof, unless the head that counts as held has resolved the fork.
    pub(super) fn open_fork<'a>(&self, catalogue: &'a Catalogue) -> Option<&'a Fork> {
        if matches!(self.council.admittance(&catalogue.id()), Admittance::Pinned(_)) {
            return None; // Not all nodes know of the fork, and it no longer spreads.
        }
        let (held, _) = self.counted_heads(catalogue);
        let epoch = held.map_or(0, |head| head.position().epoch);
        catalogue.fork.as_ref().filter(|fork| fork.position().epoch >= epoch)
    }
}
