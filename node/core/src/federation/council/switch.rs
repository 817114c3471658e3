//! Inviting other agencies to this node's federation, and switching to another federation.

use std::cmp::Reverse;
use std::path::PathBuf;
use std::slice;

use dela_protocol::api::{InvitationText, Moving, NewFederation};
use dela_protocol::record::Position;
use dela_protocol::replica::GateState;
use dela_protocol::time::Timestamp;
use tokio_util::sync::CancellationToken;

use super::{Council, CouncilError};
use crate::config::Config;
use crate::control::status::Arrival;
use crate::membership::moving::Carry;
use crate::membership::{
    CurrentFederation, INVITED_TO_MAX, Invitation, Membership, MembershipError, Reach, moving,
};
use crate::site::details::{Details, Field};

/// The settings that matter for a move to another federation, and the signal that starts one.
/// Clones share the signal.
#[derive(Debug, Clone)]
pub struct SwitchSettings {
    folder: PathBuf,
    /// The `federation` setting.
    setting: Option<String>,
    /// Whether the settings name the agency.
    is_named: bool,
    /// The peers from the settings and from invitations.
    peers: Vec<String>,
    federation: Membership,
    left: CancellationToken,
}

impl SwitchSettings {
    /// Collects the values from a node's settings and its current federation.
    pub fn new(config: &Config, home: &CurrentFederation) -> Self {
        Self {
            folder: config.data.clone(),
            setting: config.federation.clone(),
            is_named: config.agency.is_some(),
            peers: config.peers.iter().chain(&home.peers).cloned().collect(),
            federation: home.federation.clone(),
            left: CancellationToken::new(),
        }
    }

    /// Waits until a move has been requested.
    pub async fn left(&self) {
        self.left.cancelled().await;
    }

    fn leave(&self, to: &CurrentFederation) -> Result<Moving, MembershipError> {
        moving::ask(&self.folder, self.setting.as_deref(), to)?;
        self.left.cancel();
        Ok(Moving { from: self.federation.to_string(), to: to.federation.to_string() })
    }
}

/// Chooses the addresses of an invitation: the node's best one, and then other hubs. The peers that
/// it joined through and its other addresses fill the rest, with the most widely reachable first.
fn addresses_to_invite_to(
    own: Vec<String>,
    hubs: Vec<String>,
    configured: Vec<String>,
) -> Vec<String> {
    let mut chosen = dela_p2p::widest_first(own);
    // Loopback addresses only mislead when there is one that others can reach.
    if chosen.first().is_some_and(|first| !dela_p2p::stays_on_this_machine(first)) {
        chosen.retain(|address| !dela_p2p::stays_on_this_machine(address));
    }

    // A new member knows no hub yet, and may have many private addresses.
    let mut others = configured;
    let all_but_best = chosen.split_off(chosen.len().min(1));
    others.extend(all_but_best);
    others.sort_by_key(|address| Reverse(Reach::of(slice::from_ref(address))));

    for address in hubs.into_iter().chain(others) {
        if !chosen.contains(&address) {
            chosen.push(address);
        }
    }
    chosen.truncate(INVITED_TO_MAX);
    chosen
}

impl Council {
    /// Returns an invitation to this federation.
    pub fn invitation(&self) -> InvitationText {
        let hubs = self.other_hub_addresses();

        // Nobody can dial a leaf, so its addresses are only a last resort.
        let mut own_addresses = self.index.driver_status().addresses.clone();
        if self.index.topology().is_hub == Some(false) && !hubs.is_empty() {
            own_addresses.clear();
        }

        // A node may have moved, stopped or become a leaf since it was configured.
        let topology = self.index.topology();
        let mut configured = self.place.peers.clone();
        configured.retain(|peer| hubs.is_empty() || !topology.knows(peer));

        let peers = addresses_to_invite_to(own_addresses, hubs, configured);
        let federation = self.place.federation.clone();
        let name = self.index.federation_status().name;
        let home = CurrentFederation { federation: federation.clone(), peers: peers.clone() };
        let invitation = Invitation { home, name: name.clone() }.to_string();
        InvitationText { invitation, federation: federation.to_string(), name, peers }
    }

    /// Returns the proven addresses of other members' nodes, with those that are down last.
    fn other_hub_addresses(&self) -> Vec<String> {
        let mut nodes = self.index.member_nodes();
        let own_node = self.index.driver_status().node;
        nodes.retain(|(id, _, view)| *id != own_node && view.is_proven);
        nodes.sort_by_key(|(.., view)| view.is_down);
        nodes.into_iter().filter_map(|(.., view)| view.address).collect()
    }

    /// Requests a move to the federation in an invitation.
    ///
    /// # Errors
    ///
    /// Fails if the text is not an invitation, or the node cannot move now.
    pub fn join(&self, invitation: &str) -> Result<Moving, CouncilError> {
        let invitation = Invitation::parse(invitation)?;
        self.check_join(&invitation)?;
        self.leave(&invitation.home)
    }

    /// Checks that the node could accept an invitation now, without changing anything.
    pub fn check_join(&self, invitation: &Invitation) -> Result<(), CouncilError> {
        let destination = &invitation.home.federation;
        let is_current_federation = *destination == self.place.federation;
        // A node with peers discovers others through them, and need not restart for that.
        if is_current_federation && !self.index.driver_status().peers.is_empty() {
            return Err(MembershipError::There(destination.clone()).into());
        }

        // Records that have not been republished here are still in the previous federation.
        let pending = Carry::pending(&self.place.folder)?;
        let goes_back = pending.as_ref().is_some_and(|carry| carry.from() == destination);
        let moves_on = !is_current_federation && !goes_back;
        if moves_on {
            self.ensure_complete()?;
        }
        moving::demand_unset(self.place.setting.as_deref(), Some(destination))?;
        if moves_on && let Some(pending) = pending {
            return Err(MembershipError::Carrying(pending.from().clone()).into());
        }
        Ok(())
    }

    /// Returns whether an invitation is this node's own, and would lead it nowhere.
    pub fn is_own_invitation(&self, invitation: &Invitation) -> bool {
        let known = self.invitation().peers;
        invitation.home.federation == self.place.federation
            && invitation.home.peers.iter().all(|peer| known.contains(peer))
    }

    /// Returns whether the node is connected to another one.
    pub fn is_connected(&self) -> bool {
        !self.index.driver_status().peers.is_empty()
    }

    /// Returns an invitation to the previous federation, while the agency's records wait there to
    /// be republished. Reads the disk.
    pub fn way_back(&self) -> Option<Invitation> {
        if self.index.driver_status().arrival == Arrival::Complete {
            return None;
        }
        let carry = Carry::pending(&self.place.folder).ok().flatten()?;
        Some(Invitation { home: CurrentFederation::new(carry.from().clone()), name: String::new() })
    }

    fn leave(&self, to: &CurrentFederation) -> Result<Moving, CouncilError> {
        // A name that only the published profile has would stay behind with the store.
        let folder = &self.place.folder;
        let name = self.keys().card.name.clone();
        let mut saved = Details::load(folder);
        let is_name_stored = self.place.is_named || saved.get(Field::Name).is_some();
        if name.is_some() && !is_name_stored {
            saved.set(Field::Name, name);
            let failed = |source| MembershipError::File { path: folder.clone(), source };
            saved.save(folder).map_err(failed)?;
        }
        Ok(self.place.leave(to)?)
    }

    /// Founds a federation, and requests a move to it.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::join`], or if the charter is invalid.
    pub fn found(&self, new: &NewFederation, now: Timestamp) -> Result<Moving, CouncilError> {
        moving::demand_unset(self.place.setting.as_deref(), None)?;
        self.ensure_complete()?;
        let home = self.keys().found(new, now)?;
        self.leave(&home)
    }

    /// Fails if the agency's catalogue may be incomplete, because missing records would be left
    /// behind. An agency with no known publications need not wait for confirmation.
    fn ensure_complete(&self) -> Result<(), CouncilError> {
        let status = self.index.driver_status();
        let has_never_published = status.recovery.is_some_and(|recovery| {
            recovery.state == GateState::Confirming
                && [recovery.held, recovery.newest] == [Position::START; 2]
        });
        if has_never_published {
            return Ok(());
        }

        match status.reason() {
            Some(reason) => Err(CouncilError::NotWhole(reason)),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_member_with_many_private_addresses_invites_to_those_that_it_joined_through() {
        let own = (1..=5).map(|network| format!("/ip4/10.0.{network}.1/tcp/4801")).collect();
        let joined = ["/dns4/nav.example/tcp/443/wss", "/ip4/10.9.9.9/tcp/4801"].map(str::to_owned);

        let chosen = addresses_to_invite_to(own, Vec::new(), joined.to_vec());

        assert_eq!(chosen.len(), INVITED_TO_MAX);
        assert_eq!(chosen[1..3], joined);
    }
}
