//! The federation's status as seen from this node.

use std::sync::Arc;

use dela_protocol::api::{AgencyState, AgencyStates, FederationReport, FederationStatus};
use dela_protocol::catalogue::Catalogue;
use dela_protocol::federation::card::Card;
use dela_protocol::federation::{Admittance, Federation};
use dela_protocol::head::Head;
use dela_protocol::id::AgencyId;
use dela_protocol::replica::Policy;
use dela_protocol::time::Timestamp;

use super::{Index, IndexError};
use crate::membership::Membership;

impl Index {
    /// Returns the federation's id and name. The name comes from the charter, if one is known.
    pub fn federation_status(&self) -> FederationStatus {
        let council = self.live_federation();
        let charter = council.charter().or(council.first_charter());
        let name = match (charter, &self.parts.federation) {
            (Some(charter), _) => charter.statement().name.clone(),
            (None, Membership::Open(name)) => name.clone(),
            (None, Membership::Chartered(id)) => id.short(),
        };
        FederationStatus { id: council.id(), name }
    }

    /// Returns this node's current view of the federation's council.
    pub fn live_federation(&self) -> Arc<Federation> {
        Arc::clone(&self.parts.live.borrow().council)
    }

    /// Returns the cards of the agencies that apply for membership, each with the time when it was
    /// first received.
    pub fn applications(&self) -> Arc<Vec<(Card, Timestamp)>> {
        Arc::clone(&self.parts.live.borrow().applications)
    }

    /// Returns the visible catalogues. This excludes agencies that this node blocks, and those that
    /// the council has revoked without keeping their records.
    pub(crate) fn catalogues(&self) -> Vec<Arc<Catalogue>> {
        let council = self.live_federation();
        let policy = self.policy();
        let is_shown =
            |catalogue: &Arc<Catalogue>| self.is_shown(&catalogue.id(), &council, &policy);
        self.parts.reader.catalogues().into_iter().filter(is_shown).collect()
    }

    /// Returns whether this node knows no other agency.
    #[doc(hidden)]
    pub fn is_alone(&self) -> bool {
        let own = self.own();
        self.live_federation().members().all(|(agency, _)| *agency == own)
            && self.catalogues().iter().all(|catalogue| catalogue.id() == own)
    }

    /// Returns whether an agency and its records are visible on this node.
    fn is_shown(&self, agency: &AgencyId, council: &Federation, policy: &Policy) -> bool {
        let is_hidden = matches!(council.admittance(agency), Admittance::Hidden | Admittance::None);
        *agency == self.parts.own || !(is_hidden || policy.blocks(agency))
    }

    /// Returns an agency's catalogue if it is visible on this node.
    pub(super) fn shown_catalogue(&self, agency: &AgencyId) -> Option<Arc<Catalogue>> {
        let council = self.live_federation();
        let policy = self.policy();
        let found = self.parts.reader.catalogue(agency)?;
        self.is_shown(agency, &council, &policy).then_some(found)
    }

    /// Returns the operator's policy on which agencies to accept.
    pub fn policy(&self) -> Arc<Policy> {
        Arc::clone(&self.parts.live.borrow().policy)
    }

    /// Returns the latest head of a visible agency for which this node holds all records.
    pub fn head_of(&self, agency: &AgencyId) -> Option<Head> {
        self.shown_catalogue(agency)?.head.clone()
    }

    /// Returns summary statistics for the federation.
    pub fn federation(&self) -> Result<FederationReport, IndexError> {
        self.demand_ready()?;
        let catalogues = self.catalogues();
        let mut states = AgencyStates::default();
        for catalogue in &catalogues {
            match self.state_of(catalogue) {
                AgencyState::Complete => states.complete += 1,
                AgencyState::CatchingUp => states.catching_up += 1,
                AgencyState::Stale => states.stale += 1,
                AgencyState::Withheld => states.withheld += 1,
                AgencyState::Conflicting => states.conflicting += 1,
            }
        }

        let nodes = self.parts.known.borrow().len() as u64;
        let live = self.parts.live.borrow().clone();
        let same_root = live.peers.iter().filter(|peer| peer.same_root == Some(true)).count();
        Ok(FederationReport {
            federation: self.federation_status(),
            root: live.root,
            agencies: catalogues.len() as u64,
            datasets: self.dataset_count()?,
            records: catalogues.iter().map(|catalogue| catalogue.live_count).sum(),
            states,
            forks: catalogues.iter().filter(|catalogue| catalogue.fork.is_some()).count() as u64,
            peers: live.peers.len() as u64,
            peers_same_root: same_root as u64,
            nodes,
            changed_at: self.parts.reader.changed_at()?,
        })
    }
}
