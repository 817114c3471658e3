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

/// The heads of one agency that count in digests and in responses to peers.
#[derive(Debug, Clone, Copy)]
pub(super) struct AdvertisedHeads<'a> {
    pub(super) held: Option<&'a Head>,
    pub(super) claimed: Option<&'a Head>,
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
        self.enforce_decisions()?;
        let claimed = self.catalogues.iter().filter(|catalogue| catalogue.claimed.is_some());
        let mut agencies_to_fetch: Vec<AgencyId> = claimed.map(Catalogue::id).collect();
        agencies_to_fetch.retain(|agency| !self.is_blocked(agency));
        for agency in agencies_to_fetch {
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
        let Some(catalogue) = self.catalogues.get(&agency) else { return Ok(()) };
        let newest_head = match self.council.admittance(&agency) {
            Admittance::Full | Admittance::Frozen => {
                catalogue.known_heads().max_by_key(|head| head.rank()).cloned()
            }
            Admittance::Pinned(head) => Some(head.clone()),
            Admittance::Hidden | Admittance::None => None,
        };
        let is_authentic = |head: &Head| head.verify(&catalogue.agency, &self.federation).is_ok();
        let newest_head = newest_head.filter(is_authentic);

        self.fetches.remove(&agency);
        let is_already_reduced =
            catalogue.head.is_none() && catalogue.claimed == newest_head && catalogue.bytes == 0;
        if is_already_reduced {
            return Ok(());
        }
        let head_only = Catalogue { head: None, claimed: newest_head, ..catalogue.clone() };
        self.commit(Batch::of(head_only, self.now), None)?;
        self.remove_all(agency)
    }

    /// Returns the heads that count as held and as claimed, in digests and in responses to peers.
    pub(super) fn advertised_heads<'a>(&'a self, catalogue: &'a Catalogue) -> AdvertisedHeads<'a> {
        let agency = catalogue.id();
        let is_own = self.own_agency() == Some(agency);
        let held = catalogue.head.as_ref();
        let claimed = catalogue.claimed.as_ref();

        // A blocked agency's newest head counts as if its records were stored.
        if self.is_blocked(&agency) {
            return AdvertisedHeads { held: claimed.or(held), claimed: None };
        }
        // Whatever this node has beyond a pinned head does not concern other nodes.
        if let Admittance::Pinned(pin) = self.council.admittance(&agency)
            && (is_own || self.retains(catalogue))
        {
            return AdvertisedHeads { held: Some(pin), claimed: None };
        }
        // Our own head from before a key recovery is fetched but not advertised, because it may be a
        // thief's.
        if is_own {
            let key_index = catalogue.agency.key_index();
            return AdvertisedHeads {
                held,
                claimed: claimed.filter(|head| head.key_index() == key_index),
            };
        }
        AdvertisedHeads { held, claimed }
    }

    /// Returns an agency's fork proof, unless the head that counts as held has resolved the fork.
    pub(super) fn open_fork<'a>(&self, catalogue: &'a Catalogue) -> Option<&'a Fork> {
        if matches!(self.council.admittance(&catalogue.id()), Admittance::Pinned(_)) {
            return None; // Not all nodes know of the fork, and it no longer spreads.
        }
        let held = self.advertised_heads(catalogue).held;
        let epoch = held.map_or(0, |head| head.position().epoch);
        catalogue.fork.as_ref().filter(|fork| fork.position().epoch >= epoch)
    }
}
